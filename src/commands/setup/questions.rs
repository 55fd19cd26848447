//! Asks questions on standard error, and reads the answers line by line.

use std::io::{self, BufRead, Write};

use crate::failure::usage;
use crate::output::progress;

/// The answer that declines a proposal.
pub(super) const NONE: &str = "none";

pub(super) struct Questions<R> {
    input: R,
    /// Otherwise every proposal is taken.
    is_interactive: bool,
}

impl<R: BufRead> Questions<R> {
    pub(super) fn new(input: R, is_interactive: bool) -> Questions<R> {
        Questions { input, is_interactive }
    }

    pub(super) fn is_interactive(&self) -> bool {
        self.is_interactive
    }

    /// Asks until `parse` accepts the answer. An empty answer takes the proposal.
    pub(super) fn ask<T>(
        &mut self,
        question: &str,
        proposal: &str,
        parse: impl Fn(&str) -> Result<T, String>,
    ) -> anyhow::Result<T> {
        if !self.is_interactive {
            return parse(proposal)
                .map_err(|why| usage(format!("{question}: {why}"), "see `tandem setup --help`"));
        }
        let prompt =
            if proposal.is_empty() { question.to_owned() } else { format!("{question} [{proposal}]") };
        self.read(&prompt, |answer| parse(if answer.is_empty() { proposal } else { answer }))
    }

    /// Like `ask`, unless a flag gives the answer. Both pass the same check.
    pub(super) fn flag_or_ask<T>(
        &mut self,
        (flag, given): (&str, Option<String>),
        question: &str,
        proposal: &str,
        parse: impl Fn(&str) -> Result<T, String>,
    ) -> anyhow::Result<T> {
        match given {
            Some(given) => parse(&given).map_err(|why| usage(format!("{flag}: {why}"), "")),
            None => self.ask(question, proposal, parse),
        }
    }

    pub(super) fn confirm(&mut self, question: &str, proposal: bool) -> anyhow::Result<bool> {
        self.ask(question, if proposal { "yes" } else { "no" }, |answer| {
            match answer.to_lowercase().as_str() {
                "y" | "yes" => Ok(true),
                "n" | "no" => Ok(false),
                _ => Err("answer yes or no".to_owned()),
            }
        })
    }

    /// Reads a value that has no proposal, even if no questions are asked.
    pub(super) fn read<T>(
        &mut self,
        prompt: &str,
        parse: impl Fn(&str) -> Result<T, String>,
    ) -> anyhow::Result<T> {
        loop {
            if self.is_interactive {
                let _ = write!(io::stderr().lock(), "{prompt}: ");
            }
            let mut line = String::new();
            if self.input.read_line(&mut line)? == 0 {
                let hint = "nothing was changed; `tandem setup --help` shows how to run it without questions";
                return Err(usage(format!("no answer on standard input: {prompt}"), hint));
            }
            match parse(line.trim()) {
                Ok(value) => return Ok(value),
                Err(why) if self.is_interactive => progress(&format!("  {why}")),
                Err(why) => return Err(usage(why, "")),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wrong_answer_is_asked_again_and_an_empty_one_takes_the_proposal() {
        let mut questions = Questions::new("maybe\nNo\n\n".as_bytes(), true);
        assert!(!questions.confirm("First?", true).unwrap());
        assert!(questions.confirm("Second?", true).unwrap());
    }

    #[test]
    fn the_end_of_the_input_is_no_consent() {
        let error = Questions::new(io::empty(), true).confirm("Accept?", true).unwrap_err();
        assert_eq!(error.to_string(), "no answer on standard input: Accept? [yes]");
    }
}
