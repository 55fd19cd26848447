//! The `supervise` step: monitor, whisper and barge, like Asterisk's ChanSpy.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Event, Kind, Wish};
use crate::graph::Then;
use crate::prompt::Prompt;

/// Lets a supervisor monitor the current call of the extension with this number. The supervisor starts by listening,
/// and switches modes by DTMF: 1 to monitor, 2 to whisper to the extension, 3 to barge in and speak to both parties,
/// and 4 to take over the call from the extension.
///
/// Outcome:
///
/// - `done`: the monitored call has ended, or there is no call that the caller may monitor.
///
/// Example: `"101"`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(transparent)]
pub struct Supervise(#[n(1)] pub String);

/// How a supervisor takes part in a call, ordered from least to most intrusive.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Record)]
pub enum Joins {
    /// Neither party hears the supervisor.
    #[default]
    #[n(1)]
    Listens,
    /// Only the agent hears the supervisor.
    #[n(2)]
    Whispers,
    /// Both parties hear the supervisor.
    #[n(3)]
    Speaks,
}

/// The call that a supervisor monitors.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct Observed {
    #[n(1)]
    pub call: u128,
    /// The monitored agent's leg.
    #[n(2)]
    pub leg: u128,
}

/// The replicated state of a `supervise` step. The monitored call learns of the supervisor through it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct Stand {
    /// `None` until the call has been found.
    #[n(1)]
    pub observed: Option<Observed>,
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
        assert_eq!(take(Event::Digit('3')), [], "no call is monitored yet");
        let join = |joins| [Wish::Join { call: 7, joins }, Wish::Note];
        assert_eq!(take(Event::Observed(Some(Observed { call: 7, leg: 8 }))), join(Joins::Listens));
        assert_eq!(take(Event::Digit('2')), join(Joins::Whispers));
        assert_eq!(take(Event::Digit('3')), join(Joins::Speaks));
        assert_eq!(take(Event::Digit('4')), [Wish::TakeOver(8)]);
        assert_eq!(take(Event::Gone), [Wish::End("done".into())]);
    }
}
