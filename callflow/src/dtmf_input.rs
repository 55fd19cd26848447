//! DTMF input with retries, shared by the `menu`, `collect` and `room` steps.

use tandem_encoding::Record;

use crate::duration::Span;
use crate::prompt::Prompt;
use crate::step::Wish;
use crate::variables::Typed;

/// The progress of a caller's DTMF input.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct Typing {
    /// Tries that ended with a timeout or invalid input.
    #[n(1)]
    missed: u32,
    #[n(2)]
    typed: Typed,
}

/// Validates the settings that `menu` and `collect` share.
pub(crate) fn check(prompt: &Prompt, tries: u32, timeout: Span) -> Result<(), String> {
    if prompt.name().is_empty() {
        return Err("has no prompt".to_owned());
    }
    if !(1..=10).contains(&tries) {
        return Err("tries are 1 to 10".to_owned());
    }
    let fits = (Span::seconds(1)..=Span::seconds(60)).contains(&timeout);
    if fits { Ok(()) } else { Err("the timeout is 1s to 60s".to_owned()) }
}

impl Typing {
    pub(crate) fn typed(&self) -> &str {
        &self.typed.0
    }

    pub(crate) fn press(&mut self, digit: char) {
        self.typed.0.push(digit);
    }

    /// Returns the digits entered so far, and clears them.
    pub(crate) fn take(&mut self) -> String {
        std::mem::take(&mut self.typed.0)
    }

    /// Counts a failed try. Plays `again`, or ends the step with `outcome` after the last try.
    pub(crate) fn missed(&mut self, tries: u32, outcome: &str, again: Vec<Prompt>) -> Vec<Wish> {
        self.missed += 1;
        self.take();
        if self.missed < tries { vec![Wish::Play(again)] } else { vec![Wish::End(outcome.to_owned())] }
    }
}
