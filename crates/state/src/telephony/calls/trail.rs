//! How a caller came to the current call flow: the diversion history, and the flow that a transfer has interrupted. A
//! call's owner replicates both with the flow's position, so that they survive a takeover.

use tandem_encoding::Record;

use super::Program;
use crate::ids::TenantId;

/// The most entries of a diversion history. A call that has reached it is not forwarded again.
pub const DIVERSIONS_MAX: usize = 16;

/// The part of a call flow's position that lies before the flow.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct Trail {
    /// Oldest first.
    #[n(1)]
    pub diversions: Vec<Diversion>,
    /// The step from which call control has transferred the caller, who returns there if the target does not answer.
    #[n(2)]
    pub origin: Option<Program>,
    /// The history with which the caller came to `origin`.
    #[n(3, since = 6)]
    pub origin_diversions: Vec<Diversion>,
}

/// One entry of a diversion history (RFC 5806): an extension that forwarded the call, a DID through which the call
/// entered a tenant, or a number that a carrier or PBX has reported.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct Diversion {
    /// [`TenantId::PROVIDER`] for a reported number.
    #[n(1)]
    pub tenant: TenantId,
    /// Empty unless an extension forwarded the call.
    #[n(2)]
    pub extension: String,
    /// The public number; empty if the extension has none.
    #[n(3)]
    pub number: String,
    #[n(4)]
    pub reason: DiversionReason,
    /// The diverting party withholds its number.
    #[n(5)]
    pub is_private: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub enum DiversionReason {
    #[default]
    #[n(1)]
    Unconditional,
    #[n(2)]
    Busy,
    #[n(3)]
    NoAnswer,
    #[n(4)]
    Unreachable,
    /// A phone answered with a 3xx.
    #[n(5)]
    Redirect,
}

impl DiversionReason {
    pub const ALL: [DiversionReason; 5] =
        [Self::Unconditional, Self::Busy, Self::NoAnswer, Self::Unreachable, Self::Redirect];

    /// The name of the forwarding rule, as in an extension's `forward`.
    pub fn rule(self) -> &'static str {
        match self {
            Self::Unconditional => "always",
            Self::Busy => "busy",
            Self::NoAnswer => "no_answer",
            Self::Unreachable => "unreachable",
            Self::Redirect => "redirect",
        }
    }
}
