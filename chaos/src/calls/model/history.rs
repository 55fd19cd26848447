//! Where a call has been, which decides whether a further diversion would be a loop.

use super::*;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Hop {
    Forward(Number),
    Redirect(Number),
    /// The mobile's carrier has forwarded the call back.
    Mobile(Party),
    /// The call has entered this call flow, queue or conference.
    Flow(Number),
    /// The same, by its DID.
    Did(Number),
    /// The extension has transferred the call.
    Transfer(Number),
    /// A program may have transferred the call in the name of this extension.
    MayPay(Number),
    /// The call had entered this call flow, queue or conference before a transfer.
    FormerFlow(Number),
}

/// The diversions of a call since a person last sent it somewhere.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct History(pub(super) Vec<Hop>);

impl History {
    pub(super) fn with(&self, hop: Hop) -> History {
        History([self.0.as_slice(), &[hop]].concat())
    }

    /// A transfer begins a new history.
    pub(super) fn after_transfer(&self, by: Option<Number>) -> History {
        let earlier = self.0.iter().filter_map(|hop| match *hop {
            Hop::FormerFlow(_) => Some(*hop),
            Hop::Forward(number) | Hop::Redirect(number) | Hop::Transfer(number) | Hop::MayPay(number)
                if by.is_none() =>
            {
                Some(Hop::MayPay(number))
            }
            Hop::Flow(number) => Some(Hop::FormerFlow(number)),
            _ => None,
        });
        History(earlier.chain(by.map(Hop::Transfer)).collect())
    }

    /// The forwards and redirects alone.
    pub(super) fn diversions(&self) -> History {
        let is_diversion = |hop: &Hop| matches!(hop, Hop::Forward(_) | Hop::Redirect(_) | Hop::Mobile(_));
        History(self.0.iter().copied().filter(is_diversion).collect())
    }

    /// After a carrier, Tandem can only guess from the caller's number who has forwarded the call.
    pub(super) fn is_guessed(&self) -> bool {
        self.certain().len() < self.0.len()
    }

    pub(super) fn count(&self, hop: Hop) -> usize {
        self.0.iter().filter(|other| **other == hop).count()
    }

    /// The hops since the last carrier, which need not pass the earlier ones on.
    pub(super) fn certain(&self) -> &[Hop] {
        self.0.rsplit(|hop| matches!(hop, Hop::Mobile(_))).next().unwrap_or_default()
    }

    pub(super) fn has_passed(&self, to: Target) -> bool {
        matches!(to, Target::Outside(mobile) if self.0.contains(&Hop::Mobile(mobile)))
    }

    /// The extension that has transferred the call, however often that has been diverted since.
    pub(super) fn transferor(&self) -> Option<Number> {
        self.0.iter().find_map(|hop| if let Hop::Transfer(by) = hop { Some(*by) } else { None })
    }

    /// The extension whose forward or redirect is the last hop.
    pub(super) fn last_forwarder(&self) -> Option<Number> {
        if let Hop::Forward(by) | Hop::Redirect(by) = self.0.last()? { Some(*by) } else { None }
    }

    pub(super) fn forwarders(&self) -> Vec<Number> {
        let extension = |hop: &Hop| match hop {
            Hop::Forward(number) | Hop::Redirect(number) => Some(*number),
            _ => None,
        };
        self.0.iter().filter_map(extension).collect()
    }
}
