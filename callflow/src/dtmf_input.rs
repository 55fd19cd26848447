//! DTMF input with retries, shared by the `menu`, `collect` and `room` steps.

use tandem_encoding::Record;

use crate::duration::Span;
use crate::prompt::Prompt;
use crate::step::Action;
use crate::variables::MaskedDigits;
use crate::{Reason, reason};

/// The longest entry of a secret. Further digits are dropped.
pub(crate) const SECRET_DIGITS_MAX: usize = 40;

/// The progress of a caller's DTMF input.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct DtmfInput {
    /// Tries that ended with a timeout or invalid input.
    #[n(1)]
    missed: u32,
    #[n(2)]
    digits: MaskedDigits,
}

/// Validates the settings that `menu` and `collect` share.
pub(crate) fn check(prompt: &Prompt, tries: u32, timeout: Span) -> Result<(), Reason> {
    if prompt.name().is_empty() {
        return Err(reason!(Required, "has no prompt"));
    }
    if !(1..=10).contains(&tries) {
        return Err(reason!(OutOfRange, "`tries` must be 1 to 10", was = "tries are 1 to 10"));
    }
    let is_valid = (Span::seconds(1)..=Span::seconds(60)).contains(&timeout);
    if is_valid {
        Ok(())
    } else {
        Err(reason!(OutOfRange, "`timeout` must be 1s to 60s", was = "the timeout is 1s to 60s"))
    }
}

impl DtmfInput {
    pub(crate) fn digits(&self) -> &str {
        &self.digits.0
    }

    pub(crate) fn push(&mut self, digit: char) {
        self.digits.0.push(digit);
    }

    /// Adds a digit of a secret, and waits for the next. The actions do not depend on the secret, so that they reveal
    /// neither its digits nor its length.
    pub(crate) fn push_secret(&mut self, digit: char, timeout: Span) -> Vec<Action> {
        let stop_playback = self.digits().is_empty().then_some(Action::StopPlayback);
        // One digit beyond the limit keeps an overlong entry wrong.
        if self.digits().len() <= SECRET_DIGITS_MAX {
            self.push(digit);
        }
        stop_playback.into_iter().chain([Action::SetTimer(timeout)]).collect()
    }

    /// Returns the digits entered so far, and clears them.
    pub(crate) fn take(&mut self) -> String {
        std::mem::take(&mut self.digits.0)
    }

    /// Counts a failed try. Plays `again`, or ends the step with `outcome` after the last try.
    pub(crate) fn missed(&mut self, tries: u32, outcome: &str, again: Vec<Prompt>) -> Vec<Action> {
        self.missed += 1;
        self.take();
        if self.missed < tries { vec![Action::Play(again)] } else { vec![Action::End(outcome.to_owned())] }
    }
}
