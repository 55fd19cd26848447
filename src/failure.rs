//! CLI errors: what failed, where, and how to fix it.

use std::fmt;

use crate::output::escape_controls;

/// The exit code for a valid command that failed or was refused.
const REFUSED: u8 = 1;
/// The exit code for an invalid command line.
const USAGE: u8 = 2;
/// The exit code of a node that can never run again (`EX_CONFIG`). The systemd unit does not restart it.
pub(crate) const FOR_GOOD: u8 = 78;

/// An error message with a hint for the user.
#[derive(Debug)]
pub(crate) struct Failure {
    message: String,
    hint: String,
    code: u8,
}

/// An error for an operation that failed or was refused.
pub(crate) fn refused(message: impl Into<String>, hint: impl Into<String>) -> anyhow::Error {
    Failure { message: message.into(), hint: hint.into(), code: REFUSED }.into()
}

/// An error for a node that no restart can help.
pub(crate) fn for_good(message: impl Into<String>, hint: impl Into<String>) -> anyhow::Error {
    Failure { message: message.into(), hint: hint.into(), code: FOR_GOOD }.into()
}

/// A usage error that clap cannot detect.
pub(crate) fn usage(message: impl Into<String>, hint: impl Into<String>) -> anyhow::Error {
    Failure { message: message.into(), hint: hint.into(), code: USAGE }.into()
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for Failure {}

/// Formats the error chain on one line, with the hint below it.
pub(crate) fn describe(error: &anyhow::Error) -> String {
    let message = escape_controls(&format!("{error:#}"));
    let hint =
        error.chain().find_map(|cause| cause.downcast_ref::<Failure>()).map(|failure| failure.hint.as_str());
    match hint {
        Some(hint) if !hint.is_empty() => format!("{message}\n  {hint}"),
        Some(_) | None => message,
    }
}

/// The exit code: 1 for a failure or refusal, 2 for a usage error, 78 for a node that can never run again.
pub(crate) fn exit_code(error: &anyhow::Error) -> u8 {
    error.chain().find_map(|cause| cause.downcast_ref::<Failure>()).map_or(REFUSED, |failure| failure.code)
}

#[cfg(test)]
mod tests {
    use anyhow::Context;

    use super::*;

    #[test]
    fn an_error_prints_its_context_and_message_and_then_the_hint() {
        let error =
            Err::<(), _>(usage("no such layout", "choose classic, json or csv")).context("cdrs").unwrap_err();
        assert_eq!(describe(&error), "cdrs: no such layout\n  choose classic, json or csv");
        assert_eq!(exit_code(&error), 2);
        assert_eq!(exit_code(&anyhow::anyhow!("disk")), 1);
    }
}
