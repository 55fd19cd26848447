//! Where the calls of an extension go when it does not take them.

use serde::{Deserialize, Serialize};
use tandem_callflow::Span;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::config::Unfit;

/// Each is a number as the extension would dial it, or its own `voicemail`. A phone there rings, whatever that one forwards itself.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Forward {
    /// For all calls; its own phones don't ring.
    #[n(1)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub always: String,
    /// For those that find it busy, or that it declines; with `do_not_disturb`, for all.
    #[n(2)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub busy: String,
    /// For those that it does not answer.
    #[n(3)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub no_answer: String,
    /// For those that come while it has no phone.
    #[n(4)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub unreachable: String,
    /// So long it rings before `no_answer` counts; 20 s when left out.
    #[n(5)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub after: Option<Span>,
}

/// What leads to the extension's own voicemail.
pub const VOICEMAIL: &str = "voicemail";

impl Forward {
    /// All places to which it sends calls.
    pub fn targets(&self) -> impl Iterator<Item = &String> {
        [&self.always, &self.busy, &self.no_answer, &self.unreachable].into_iter().filter(|to| !to.is_empty())
    }

    /// Whether all calls ring at the extension, and nowhere else.
    pub fn is_none(&self) -> bool {
        self.targets().next().is_none()
    }

    pub(crate) fn check(&self, own: &str) -> Result<(), Unfit> {
        let to = [&self.always, &self.busy, &self.no_answer, &self.unreachable];
        let is_number = |text: &str| {
            let digits = text.strip_prefix('+').unwrap_or(text);
            (1..=20).contains(&digits.len()) && digits.bytes().all(|b| b.is_ascii_digit())
        };
        for to in to.into_iter().filter(|to| !to.is_empty() && *to != VOICEMAIL) {
            if !is_number(to) {
                return Err(Unfit::new("forward", "leads to what is neither a number nor voicemail"));
            }
            if to == own {
                return Err(Unfit::new("forward", "leads to the extension itself"));
            }
        }
        let fits = |after: Span| (Span::seconds(5)..=Span::seconds(120)).contains(&after);
        if self.after.is_none_or(fits) {
            Ok(())
        } else {
            Err(Unfit::new("forward", "has an `after` that is not 5s to 2m"))
        }
    }
}
