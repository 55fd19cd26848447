//! The `menu` step: an IVR menu (auto attendant) with DTMF choices.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Event, Kind, Named, Wish};
use crate::dtmf_input::{self, Typing};
use crate::duration::Span;
use crate::graph::Then;
use crate::prompt::Prompt;

/// Plays a prompt and waits for a DTMF choice (IVR menu). The choices are the keys in `then` that consist of digits,
/// `*` and `#`; at least one is required. The step ends as soon as the input matches a choice and cannot start a longer
/// one. Otherwise it waits 3 seconds for the next digit, or for `#`. After invalid input or none, it replays the
/// prompt.
///
/// Outcomes:
///
/// - a choice, such as `1` or `89`: the caller entered it.
/// - `timeout`: the caller entered nothing on the last try.
/// - `invalid`: the input on the last try was not a choice.
///
/// Example: `{"prompt": "welcome", "timeout": "5s", "tries": 3}`.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Menu {
    /// Prompt. The name of a shipped or uploaded prompt that announces the choices. The first digit interrupts it.
    /// Required. Example: `"welcome"`.
    #[n(1)]
    #[schema(value_type = String)]
    pub prompt: Prompt,
    /// Maximum digits. Validation rejects a menu with a longer choice. If omitted, it is the length of the longest
    /// choice. Example: `2`.
    #[n(2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub digits: Option<u32>,
    /// Timeout. How long to wait for the first digit after the prompt, from 1s to 60s. Example: `"5s"`.
    #[n(3)]
    #[schema(value_type = String)]
    pub timeout: Span,
    /// Tries. How many tries the caller gets, from 1 to 10. Example: `3`.
    #[n(4)]
    pub tries: u32,
}

/// The inter-digit timeout, while the input is a prefix of a longer choice.
const NEXT_DIGIT: Span = Span::seconds(3);

impl Default for Menu {
    fn default() -> Self {
        Menu { prompt: Prompt::default(), digits: None, timeout: Span::seconds(5), tries: 3 }
    }
}

impl Kind for Menu {
    type Stand = Typing;

    const OUTCOMES: &'static str = "the digits of a choice, timeout, invalid";

    fn check(&self, then: &Then) -> Result<(), String> {
        dtmf_input::check(&self.prompt, self.tries, self.timeout)?;
        let longest = choices(then).map(str::len).max();
        match (self.digits, longest) {
            (_, None) => Err("the menu has no choice: name one in `then`, such as \"1\"".to_owned()),
            (Some(digits), Some(longest)) if usize::try_from(digits).is_ok_and(|digits| digits < longest) => {
                Err(format!("a choice has {longest} digits, and `digits` allows {digits}"))
            }
            _ => Ok(()),
        }
    }

    fn ends_with(&self, outcome: &str) -> bool {
        is_choice(outcome) || matches!(outcome, "timeout" | "invalid")
    }

    fn names(&self) -> Vec<Named<'_>> {
        vec![Named::Prompt(&self.prompt)]
    }

    fn take(&self, stand: &mut Typing, event: Event, then: &Then) -> Vec<Wish> {
        match event {
            Event::Began => {
                stand.take();
                vec![Wish::Play(vec![self.prompt.clone()])]
            }
            // A digit has already set the timer.
            Event::Played if !stand.typed().is_empty() => Vec::new(),
            Event::Played => vec![Wish::Wake(self.timeout)],
            Event::Digit(digit) => {
                let mut wishes = if stand.typed().is_empty() { vec![Wish::Hush] } else { Vec::new() };
                wishes.extend(self.pressed(stand, digit, then));
                wishes
            }
            Event::Woke if stand.typed().is_empty() => {
                stand.missed(self.tries, "timeout", vec![self.prompt.clone()])
            }
            Event::Woke => self.chosen(stand, then),
            _ => Vec::new(),
        }
    }
}

impl Menu {
    /// Evaluates the input as soon as it cannot be the prefix of a longer choice.
    fn pressed(&self, stand: &mut Typing, digit: char, then: &Then) -> Vec<Wish> {
        if digit == '#' && !stand.typed().is_empty() && !begins(then, &format!("{}#", stand.typed())) {
            return self.chosen(stand, then);
        }
        stand.press(digit);
        let typed = stand.typed();
        let is_longer = choices(then).any(|choice| choice.len() > typed.len() && choice.starts_with(typed));
        if is_longer { vec![Wish::Wake(NEXT_DIGIT)] } else { self.chosen(stand, then) }
    }

    fn chosen(&self, stand: &mut Typing, then: &Then) -> Vec<Wish> {
        if choices(then).any(|choice| choice == stand.typed()) {
            return vec![Wish::End(stand.take())];
        }
        let again = vec![Prompt::of_product("invalid-choice"), self.prompt.clone()];
        stand.missed(self.tries, "invalid", again)
    }
}

fn is_choice(outcome: &str) -> bool {
    !outcome.is_empty() && outcome.bytes().all(|b| b.is_ascii_digit() || b == b'*' || b == b'#')
}

fn choices(then: &Then) -> impl Iterator<Item = &str> {
    then.keys().map(String::as_str).filter(|outcome| is_choice(outcome))
}

fn begins(then: &Then, typed: &str) -> bool {
    choices(then).any(|choice| choice.starts_with(typed))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn then(outcomes: &[&str]) -> Then {
        outcomes.iter().map(|outcome| ((*outcome).to_owned(), "next".to_owned())).collect()
    }

    fn menu() -> Menu {
        Menu { prompt: Prompt::Own("choose".into()), tries: 2, ..Menu::default() }
    }

    /// The actions for the last of these events.
    fn last(outcomes: &[&str], events: &[Event]) -> Vec<Wish> {
        let (menu, then, mut stand) = (menu(), then(outcomes), Typing::default());
        events.iter().map(|event| menu.take(&mut stand, event.clone(), &then)).last().unwrap()
    }

    use Event::{Began, Digit, Played, Woke};

    #[test]
    fn digits_during_the_prompt_count_and_the_longer_choice_is_reached() {
        assert_eq!(last(&["8", "89"], &[Began, Digit('8')]), [Wish::Hush, Wish::Wake(NEXT_DIGIT)]);
        assert_eq!(last(&["8", "89"], &[Began, Digit('8'), Digit('9')]), [Wish::End("89".into())]);
        assert_eq!(last(&["8", "89"], &[Began, Digit('8'), Woke]), [Wish::End("8".into())]);
        assert_eq!(last(&["8", "89"], &[Began, Digit('8'), Digit('#')]), [Wish::End("8".into())]);
    }

    #[test]
    fn it_acts_at_once_when_no_longer_choice_can_follow() {
        assert_eq!(last(&["1", "2"], &[Began, Digit('1')]), [Wish::Hush, Wish::End("1".into())]);
        assert_eq!(last(&["#"], &[Began, Digit('#')]), [Wish::Hush, Wish::End("#".into())]);
    }

    #[test]
    fn what_there_is_not_is_said_and_the_prompt_comes_again_until_the_tries_are_used_up() {
        let sorry = vec![Prompt::of_product("invalid-choice"), Prompt::Own("choose".into())];
        assert_eq!(last(&["1"], &[Began, Digit('7')]), [Wish::Hush, Wish::Play(sorry)]);
        let ended = [Wish::Hush, Wish::End("invalid".into())];
        assert_eq!(last(&["1"], &[Began, Digit('7'), Digit('7')]), ended);
    }

    #[test]
    fn who_says_nothing_hears_the_prompt_again() {
        assert_eq!(last(&["1"], &[Began, Played]), [Wish::Wake(Span::seconds(5))]);
        let again = [Wish::Play(vec![Prompt::Own("choose".into())])];
        assert_eq!(last(&["1"], &[Began, Played, Woke]), again);
        assert_eq!(last(&["1"], &[Began, Played, Woke, Played, Woke]), [Wish::End("timeout".into())]);
    }

    #[test]
    fn odd_settings_are_refused() {
        assert!(menu().check(&then(&["1"])).is_ok());
        assert!(menu().check(&then(&["timeout"])).unwrap_err().contains("no choice"));
        assert!(Menu { digits: Some(1), ..menu() }.check(&then(&["12"])).is_err());
        assert!(Menu { tries: 0, ..menu() }.check(&then(&["1"])).is_err());
        assert!(Menu::default().check(&then(&["1"])).is_err());
    }
}
