//! Asks before a step that cannot be undone.

use std::io::{BufRead, IsTerminal};

use crate::failure::refused;
use crate::output::progress;

/// Only a person at a terminal is asked, so that scripts keep working. `what` describes the `expected` answer.
pub(super) fn confirm(warning: &str, what: &str, expected: &str) -> anyhow::Result<()> {
    let input = std::io::stdin();
    if input.is_terminal() { ask(warning, what, expected, input.lock()) } else { Ok(()) }
}

fn ask(warning: &str, what: &str, expected: &str, mut input: impl BufRead) -> anyhow::Result<()> {
    progress(&format!("{warning} To continue, type {what}:"));
    let mut answer = String::new();
    input.read_line(&mut answer)?;
    match answer.trim() == expected {
        true => Ok(()),
        false => Err(refused(format!("this is not {what}: nothing was changed"), "")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_expected_answer_confirms() {
        let confirms = |typed: &str| ask("", "its name", "n3", typed.as_bytes()).is_ok();
        assert_eq!(["n3\n", "yes\n", ""].map(confirms), [true, false, false]);
    }
}
