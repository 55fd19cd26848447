//! A caller who is to press something: menus and questions for digits have this in common.

use tandem_encoding::Record;

use crate::duration::Span;
use crate::prompt::Prompt;
use crate::step::Wish;
use crate::variables::Typed;

/// Where he is.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct Typing {
    /// How often he said nothing, or nothing that there is.
    #[n(1)]
    missed: u32,
    /// What he has pressed so far.
    #[n(2)]
    typed: Typed,
}

/// The settings that such steps share.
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

    /// What was pressed, which counts for nothing from now on.
    pub(crate) fn take(&mut self) -> String {
        std::mem::take(&mut self.typed.0)
    }

    /// He hears something again, until his tries are used up.
    pub(crate) fn missed(&mut self, tries: u32, outcome: &str, again: Vec<Prompt>) -> Vec<Wish> {
        self.missed += 1;
        self.take();
        if self.missed < tries { vec![Wish::Play(again)] } else { vec![Wish::End(outcome.to_owned())] }
    }
}
