//! The `collect` step: reads DTMF digits, such as a PIN or an account number, into a variable.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Event, Kind, Named, Wish};
use crate::dtmf_input::{self, Typing};
use crate::duration::Span;
use crate::graph::Then;
use crate::prompt::Prompt;
use crate::variables::is_name;

/// Plays a prompt and stores the caller's DTMF digits in a variable, for later `say` and `http` steps. The input ends
/// with `#`, after `most` digits, or after a pause of `timeout`. `*` discards the digits and replays the prompt. The
/// digits are never logged or replicated.
///
/// Outcomes:
///
/// - `done`: the caller entered at least `least` digits.
/// - `timeout`: the caller entered nothing on the last try.
/// - `invalid`: the caller entered too few digits on the last try. Without a next step, it uses that of `timeout`.
///
/// Example: `{"prompt": "enter-pin", "as": "pin", "least": 4, "most": 8}`.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Collect {
    /// Prompt. The name of a shipped or uploaded prompt that asks for the digits. The first digit interrupts it.
    /// Required. Example: `"enter-pin"`.
    #[n(1)]
    #[schema(value_type = String)]
    pub prompt: Prompt,
    /// Variable. The name under which the digits are stored: 1 to 32 characters from a-z, 0-9 and `_`. Required.
    /// Example: `"pin"`.
    #[n(2)]
    #[serde(rename = "as")]
    pub name: String,
    /// Minimum digits. Shorter input counts as a failed try. From 1 to the maximum. Example: `4`.
    #[n(3)]
    pub least: u32,
    /// Maximum digits. The input ends as soon as it has this many digits. At most 40. Example: `8`.
    #[n(4)]
    pub most: u32,
    /// Timeout. How long to wait after the prompt and between digits, from 1s to 60s. Example: `"5s"`.
    #[n(5)]
    #[schema(value_type = String)]
    pub timeout: Span,
    /// Tries. How many tries the caller gets, from 1 to 10. Example: `3`.
    #[n(6)]
    pub tries: u32,
}

/// The upper limit of `most`.
const DIGITS_MAX: u32 = 40;

impl Default for Collect {
    fn default() -> Self {
        let (prompt, name) = (Prompt::default(), String::new());
        Collect { prompt, name, least: 1, most: 20, timeout: Span::seconds(5), tries: 3 }
    }
}

impl Kind for Collect {
    type Stand = Typing;

    const OUTCOMES: &'static str = "done, timeout, invalid";

    fn check(&self, _: &Then) -> Result<(), String> {
        dtmf_input::check(&self.prompt, self.tries, self.timeout)?;
        if !is_name(&self.name) {
            return Err("`as` is 1 to 32 of a-z, 0-9 and '_'".to_owned());
        }
        let fits = 1 <= self.least && self.least <= self.most && self.most <= DIGITS_MAX;
        if fits { Ok(()) } else { Err(format!("`least` and `most` are 1 to {DIGITS_MAX}, in this order")) }
    }

    fn instead_of(outcome: &str) -> Option<&'static str> {
        (outcome == "invalid").then_some("timeout")
    }

    fn names(&self) -> Vec<Named<'_>> {
        vec![Named::Prompt(&self.prompt)]
    }

    fn gives(&self) -> Vec<&str> {
        vec![&self.name]
    }

    fn take(&self, stand: &mut Typing, event: Event, _: &Then) -> Vec<Wish> {
        let again = || vec![self.prompt.clone()];
        match event {
            Event::Began | Event::Digit('*') => {
                stand.take();
                vec![Wish::Play(again())]
            }
            // A digit has already set the timer.
            Event::Played if !stand.typed().is_empty() => Vec::new(),
            Event::Played => vec![Wish::Wake(self.timeout)],
            Event::Digit('#') => self.typed(stand),
            Event::Digit(digit) => {
                let hush = stand.typed().is_empty().then_some(Wish::Hush);
                stand.press(digit);
                let is_last = u32::try_from(stand.typed().len()).is_ok_and(|typed| typed >= self.most);
                let then = if is_last { self.typed(stand) } else { vec![Wish::Wake(self.timeout)] };
                hush.into_iter().chain(then).collect()
            }
            Event::Woke if stand.typed().is_empty() => stand.missed(self.tries, "timeout", again()),
            Event::Woke => self.typed(stand),
            _ => Vec::new(),
        }
    }
}

impl Collect {
    fn typed(&self, stand: &mut Typing) -> Vec<Wish> {
        if u32::try_from(stand.typed().len()).is_ok_and(|typed| typed < self.least) {
            let again = vec![Prompt::of_product("invalid-entry"), self.prompt.clone()];
            return stand.missed(self.tries, "invalid", again);
        }
        vec![Wish::Keep(self.name.clone(), stand.take()), Wish::End("done".to_owned())]
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Event::{Began, Digit, Played, Woke};

    fn pin() -> Collect {
        let prompt = Prompt::of_product("enter-pin");
        Collect { prompt, name: "pin".into(), least: 2, most: 4, tries: 2, ..Collect::default() }
    }

    /// The actions for the last of these events.
    fn last(events: &[Event]) -> Vec<Wish> {
        let (then, mut stand) = (Then::new(), Typing::default());
        events.iter().map(|event| pin().take(&mut stand, event.clone(), &then)).last().unwrap()
    }

    fn kept(digits: &str) -> Vec<Wish> {
        vec![Wish::Keep("pin".into(), digits.into()), Wish::End("done".into())]
    }

    #[test]
    fn digits_end_with_a_key_with_their_number_or_with_a_pause() {
        let prompt = vec![Prompt::of_product("enter-pin")];
        assert_eq!(last(&[Began]), [Wish::Play(prompt.clone())]);
        assert_eq!(last(&[Began, Digit('4')]), [Wish::Hush, Wish::Wake(Span::seconds(5))]);
        assert_eq!(last(&[Began, Digit('4'), Digit('7'), Digit('#')]), kept("47"));
        assert_eq!(last(&[Began, Digit('4'), Digit('7'), Woke]), kept("47"));
        assert_eq!(last(&[Began, Digit('4'), Digit('7'), Digit('1'), Digit('1')]), kept("4711"));
        assert_eq!(last(&[Began, Digit('4'), Digit('*')]), [Wish::Play(prompt)]);
        assert_eq!(last(&[Began, Digit('4'), Digit('*'), Digit('7'), Digit('1'), Digit('#')]), kept("71"));
    }

    #[test]
    fn who_types_nothing_or_too_little_is_asked_again() {
        let sorry = vec![Prompt::of_product("invalid-entry"), Prompt::of_product("enter-pin")];
        assert_eq!(last(&[Began, Digit('4'), Digit('#')]), [Wish::Play(sorry)]);
        assert_eq!(last(&[Began, Digit('#'), Digit('#')]), [Wish::End("invalid".into())]);
        assert_eq!(last(&[Began, Played, Woke, Played, Woke]), [Wish::End("timeout".into())]);
    }

    #[test]
    fn odd_settings_are_refused() {
        let then = Then::new();
        assert_eq!(pin().check(&then), Ok(()));
        assert!(Collect { name: "my pin".into(), ..pin() }.check(&then).is_err());
        assert!(Collect { least: 5, ..pin() }.check(&then).is_err());
        assert!(Collect { least: 0, ..pin() }.check(&then).is_err());
        assert!(Collect { most: 41, ..pin() }.check(&then).is_err());
    }
}
