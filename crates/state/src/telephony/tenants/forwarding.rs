//! Call forwarding of an extension: unconditional, on busy, on no answer and when unreachable.

use serde::{Deserialize, Serialize};
use tandem_callflow::{Span, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::config::ValidationError;

/// An extension's call forwarding. Each target is a number as the extension would dial it, or `voicemail` for its own
/// mailbox. Forwarding goes one hop: the target rings even if it has a forward of its own. The forwarding extension
/// pays for a PSTN leg.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Forward {
    /// Forward always. The target for all calls; the extension's own phones do not ring. If empty, this forward is off.
    /// Example: `"+442079460123"`.
    #[n(1)]
    #[field(dialled = Destination)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub always: String,
    /// Forward on busy. The target when the extension is busy or declines the call, and for all calls during do not
    /// disturb. If empty, this forward is off. Example: `"102"`.
    #[n(2)]
    #[field(dialled = Destination)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub busy: String,
    /// Forward on no answer. The target when the extension does not answer within `after`. If empty, this forward is
    /// off. Example: `"voicemail"`.
    #[n(3)]
    #[field(dialled = Destination)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub no_answer: String,
    /// Forward when unreachable. The target when the extension has no reachable phone. If empty, this forward is off.
    /// Example: `"+442079460123"`.
    #[n(4)]
    #[field(dialled = Destination)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub unreachable: String,
    /// No-answer timeout. How long the extension rings before `no_answer` applies, as a duration from `5s` to `2m`. If
    /// omitted, it is 20 seconds. Example: `"15s"`.
    #[n(5)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub after: Option<Span>,
}

/// The forwarding target that means the extension's own mailbox.
pub const VOICEMAIL: &str = "voicemail";

impl Forward {
    /// All configured forwarding targets.
    pub fn targets(&self) -> impl Iterator<Item = &String> {
        [&self.always, &self.busy, &self.no_answer, &self.unreachable].into_iter().filter(|to| !to.is_empty())
    }

    /// Whether no forward is set.
    pub fn is_none(&self) -> bool {
        self.targets().next().is_none()
    }

    pub(crate) fn check(&self, own: &str) -> Result<(), ValidationError> {
        let to = [&self.always, &self.busy, &self.no_answer, &self.unreachable];
        let is_number = |text: &str| {
            let digits = text.strip_prefix('+').unwrap_or(text);
            (1..=20).contains(&digits.len()) && digits.bytes().all(|b| b.is_ascii_digit())
        };
        for to in to.into_iter().filter(|to| !to.is_empty() && *to != VOICEMAIL) {
            if !is_number(to) {
                return Err(ValidationError::new(
                    "forward",
                    reason!(
                        BadNumber as needs_number,
                        "must forward to a number or to `voicemail`",
                        was = "leads to what is neither a number nor voicemail"
                    ),
                ));
            }
            if to == own {
                return Err(ValidationError::new(
                    "forward",
                    reason!(Loop, "forwards to the extension itself", was = "leads to the extension itself"),
                ));
            }
        }
        let fits = |after: Span| (Span::seconds(5)..=Span::seconds(120)).contains(&after);
        if self.after.is_none_or(fits) {
            Ok(())
        } else {
            Err(ValidationError::new(
                "forward",
                reason!(
                    OutOfRange as out_of_range(least = "5s", most = "2m"),
                    "has an `after` that is not {least} to {most}"
                ),
            ))
        }
    }
}
