//! `supervise`: the caller hears a colleague's call.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Event, Kind, Wish};
use crate::graph::Then;
use crate::prompt::Prompt;

/// Lets a supervisor hear the call of this extension. 1: he listens; 2: the extension alone hears him; 3: both do; 4: he takes its place.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(transparent)]
pub struct Supervise(#[n(1)] pub String);

/// How a supervisor takes part in a call; who does more comes later.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Record)]
pub enum Joins {
    /// Nobody hears him.
    #[default]
    #[n(1)]
    Listens,
    /// The one whom he supervises does.
    #[n(2)]
    Whispers,
    /// Both do.
    #[n(3)]
    Speaks,
}

/// A call that can be heard.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct Observed {
    /// Its id.
    #[n(1)]
    pub call: u128,
    /// The leg of whom it is heard for.
    #[n(2)]
    pub leg: u128,
}

/// What the log keeps of a supervisor. By this the call that he hears knows of him.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct Stand {
    /// What he hears, once that is found.
    #[n(1)]
    pub observed: Option<Observed>,
    /// How he takes part.
    #[n(2)]
    pub joins: Joins,
}

impl Kind for Supervise {
    type Stand = Stand;

    const OUTCOMES: &'static str = "done";

    fn check(&self, _: &Then) -> Result<(), String> {
        if self.0.is_empty() { Err("no extension is named".to_owned()) } else { Ok(()) }
    }

    fn take(&self, stand: &mut Stand, event: Event, _: &Then) -> Vec<Wish> {
        let over = || vec![Wish::End("done".to_owned())];
        match event {
            Event::Began => vec![Wish::Observe(self.0.clone())],
            Event::Observed(None) => vec![Wish::Play(vec![Prompt::of_product("no-call")])],
            Event::Observed(Some(observed)) => {
                stand.observed = Some(observed);
                stand.join(stand.joins)
            }
            Event::Played | Event::Gone => over(),
            Event::Digit('1') => stand.join(Joins::Listens),
            Event::Digit('2') => stand.join(Joins::Whispers),
            Event::Digit('3') => stand.join(Joins::Speaks),
            Event::Digit('4') => {
                stand.observed.map(|observed| Wish::TakeOver(observed.leg)).into_iter().collect()
            }
            _ => Vec::new(),
        }
    }
}

impl Stand {
    fn join(&mut self, joins: Joins) -> Vec<Wish> {
        let Some(Observed { call, .. }) = self.observed else { return Vec::new() };
        self.joins = joins;
        vec![Wish::Join { call, joins }, Wish::Note]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_supervisor_listens_first_and_goes_on_as_he_presses() {
        let (then, mut stand) = (Then::new(), Stand::default());
        let mut take = |event| Supervise("101".into()).take(&mut stand, event, &then);
        assert_eq!(take(Event::Began), [Wish::Observe("101".into())]);
        assert_eq!(take(Event::Digit('3')), [], "there is nothing yet");
        let join = |joins| [Wish::Join { call: 7, joins }, Wish::Note];
        assert_eq!(take(Event::Observed(Some(Observed { call: 7, leg: 8 }))), join(Joins::Listens));
        assert_eq!(take(Event::Digit('2')), join(Joins::Whispers));
        assert_eq!(take(Event::Digit('3')), join(Joins::Speaks));
        assert_eq!(take(Event::Digit('4')), [Wish::TakeOver(8)]);
        assert_eq!(take(Event::Gone), [Wish::End("done".into())]);
    }
}
