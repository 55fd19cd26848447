//! `fax`: a machine sends a fax, or takes one.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Event, Kind, Named, Wish};
use crate::duration::Span;
use crate::graph::Then;

/// Takes a fax for an extension, which has it among its messages, and by e-mail where it has an address.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Fax {
    /// For whom it is.
    #[n(1)]
    pub of: String,
    /// Instead: this document goes to whom the switch has called for that.
    #[n(2)]
    #[serde(skip)]
    pub sends: String,
    /// T.38 is neither offered nor accepted: for carriers whose T.38 does not work.
    #[n(3, since = 2)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub g711_only: bool,
}

/// What the log keeps of a fax. One that was under way at a lost node begins anew.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct Stand {
    /// All pages are there.
    #[n(1)]
    pub is_done: bool,
}

/// The machines say goodbye, and the log hears of it, before the call ends.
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
