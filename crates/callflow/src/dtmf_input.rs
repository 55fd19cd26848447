//! DTMF input with retries, shared by the `menu`, `directory`, `collect` and `room` steps.

use tandem_encoding::Record;

use crate::duration::Span;
use crate::graph::Then;
use crate::prompt::Prompt;
use crate::step::{Action, Event};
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
    /// The extension that the caller has chosen, while it rings.
    #[n(150, since = 5)]
    ringing: String,
}

/// Validates the settings that `menu` and `collect` share.
pub(crate) fn check(prompt: &Prompt, tries: u32, timeout: Span) -> Result<(), Reason> {
    if prompt.name().is_empty() {
        return Err(reason!(Required, "has no prompt"));
    }
    if !(1..=10).contains(&tries) {
        return Err(reason!(
            OutOfRange as out_of_range(least = 1, most = 10),
            "`tries` must be {least} to {most}",
            was = "tries are 1 to 10"
        ));
    }
    let is_valid = (Span::seconds(1)..=Span::seconds(60)).contains(&timeout);
    if is_valid {
        Ok(())
    } else {
        Err(reason!(
            OutOfRange as out_of_range(least = "1s", most = "60s"),
            "`timeout` must be {least} to {most}",
            was = "the timeout is 1s to 60s"
        ))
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

    pub(crate) fn is_ringing(&self) -> bool {
        !self.ringing.is_empty()
    }

    /// Rings the extension that the caller has chosen.
    pub(crate) fn ring(&mut self, extension: String) -> Vec<Action> {
        self.take();
        self.ringing.clone_from(&extension);
        vec![Action::Dial { to: vec![extension], ring: None, is_screened: false, plays_ringback: true }]
    }

    /// Handles an event while the chosen extension rings. `None` if none does.
    pub(crate) fn follow_ringing(
        &mut self,
        event: &Event,
        prompt: &Prompt,
        then: &Then,
    ) -> Option<Vec<Action>> {
        if !self.is_ringing() {
            return None;
        }
        Some(match event {
            // After a takeover nothing rings.
            Event::Started => self.ring(self.ringing.clone()),
            Event::Unanswered(_) if then.contains_key("no_answer") => {
                vec![Action::End("no_answer".to_owned())]
            }
            Event::Unanswered(_) => {
                self.ringing.clear();
                vec![
                    Action::Checkpoint,
                    Action::Play(vec![Prompt::built_in("not-available"), prompt.clone()]),
                ]
            }
            _ => Vec::new(),
        })
    }

    /// Counts a failed try. Plays `again`, or ends the step with `outcome` after the last try.
    pub(crate) fn missed(&mut self, tries: u32, outcome: &str, again: Vec<Prompt>) -> Vec<Action> {
        self.missed += 1;
        self.take();
        if self.missed < tries { vec![Action::Play(again)] } else { vec![Action::End(outcome.to_owned())] }
    }
}
