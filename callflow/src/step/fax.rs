//! The `fax` step: receives a fax (fax to e-mail), or sends one for a scheduled call.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Event, Kind, Named, Wish};
use crate::duration::Span;
use crate::graph::Then;

/// Receives a fax by T.38 or G.711 and stores it in an extension's mailbox. If the extension has an e-mail address,
/// Tandem also sends the fax there as a PDF.
///
/// Outcomes:
///
/// - `done`: all pages were received.
/// - `failed`: the transmission failed or was incomplete.
///
/// Example: `{"of": "101"}`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Fax {
    /// Extension. The number of the extension whose mailbox gets the fax. Required. Example: `"101"`.
    #[n(1)]
    pub of: String,
    /// Document to send. Set only for a scheduled call that sends this file instead of receiving a fax.
    /// Example: `"offer"`.
    #[n(2)]
    #[serde(skip)]
    pub sends: String,
    /// Audio only. Tandem neither offers nor accepts T.38, and the fax stays on G.711. Use it for carriers with broken
    /// T.38.
    #[n(3, since = 2)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub g711_only: bool,
}

/// The replicated state of a `fax` step. After a takeover, an unfinished fax restarts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct Stand {
    /// All pages have been transferred.
    #[n(1)]
    pub is_done: bool,
}

/// Delays the end of the step, so that the fax machines can disconnect and the result is replicated first.
const SETTLES: Span = Span::seconds(3);

impl Kind for Fax {
    type Stand = Stand;

    const OUTCOMES: &'static str = "done, failed";

    fn check(&self, _: &Then) -> Result<(), String> {
        if self.of.is_empty() { Err("`of` names the extension whose fax it is".to_owned()) } else { Ok(()) }
    }

    fn names(&self) -> Vec<Named<'_>> {
        vec![Named::Extension(&self.of)]
    }

    fn take(&self, stand: &mut Stand, event: Event, _: &Then) -> Vec<Wish> {
        match event {
            Event::Began if stand.is_done => vec![Wish::End("done".to_owned())],
            Event::Began => vec![Wish::Fax(self.clone())],
            Event::Faxed(true) => {
                stand.is_done = true;
                vec![Wish::Note, Wish::Wake(SETTLES)]
            }
            Event::Faxed(false) => vec![Wish::End("failed".to_owned())],
            Event::Woke => vec![Wish::End("done".to_owned())],
            _ => Vec::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_log_hears_that_all_pages_are_there() {
        let (fax, then, mut stand) =
            (Fax { of: "101".into(), ..Fax::default() }, Then::new(), Stand::default());
        assert_eq!(fax.take(&mut stand, Event::Began, &then), [Wish::Fax(fax.clone())]);
        assert_eq!(fax.take(&mut stand, Event::Faxed(false), &then), [Wish::End("failed".into())]);
        assert_eq!(fax.take(&mut stand, Event::Faxed(true), &then), [Wish::Note, Wish::Wake(SETTLES)]);
        assert!(stand.is_done);
        assert_eq!(fax.take(&mut stand, Event::Woke, &then), [Wish::End("done".into())]);
        assert!(Fax::default().check(&then).is_err());
    }
}
