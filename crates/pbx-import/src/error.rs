//! Why an import fails as a whole.

use std::fmt;

pub type Result<T> = std::result::Result<T, Error>;

/// A damaged or unknown file. Its text never quotes the file, which holds passwords.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Error {
    pub file: String,
    /// From 1. `None` if the fault is not in one line.
    pub line: Option<usize>,
    pub why: String,
}

impl Error {
    pub fn at(file: &str, line: usize, why: impl fmt::Display) -> Error {
        Error { line: Some(line), ..Error::of(file, why) }
    }

    pub fn of(file: &str, why: impl fmt::Display) -> Error {
        Error { file: file.to_owned(), line: None, why: why.to_string() }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let line = self.line.map(|line| format!(":{line}")).unwrap_or_default();
        write!(f, "{}{line}: {}", self.file.escape_debug(), self.why)
    }
}

impl std::error::Error for Error {}
