//! Why a file was refused. Invalid rows are grouped by cause, so that one fault in 100,000 rows is one message.

use std::fmt;

use tandem_state::Message;
use tandem_state::bounds::truncate;

/// Why a file was refused: one message for each cause.
#[derive(Debug, PartialEq, Eq)]
pub struct ImportError(pub Vec<Message>);

impl From<String> for ImportError {
    fn from(why: String) -> ImportError {
        ImportError(vec![why.into()])
    }
}

impl From<Message> for ImportError {
    fn from(why: Message) -> ImportError {
        ImportError(vec![why])
    }
}

impl fmt::Display for ImportError {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&Message::texts(&self.0).join("; "))
    }
}

impl std::error::Error for ImportError {}

/// The most bytes of a cell that a message quotes.
const EXCERPT_BYTES_MAX: usize = 80;
/// The most items that a message lists.
pub(crate) const LISTED_MAX: usize = 10;
/// The most causes that an error reports.
const CAUSES_MAX: usize = 50;

pub(crate) fn excerpt(text: &str) -> &str {
    truncate(text, EXCERPT_BYTES_MAX)
}

/// The first few of any number of items, for a message.
#[derive(Debug, Default)]
pub(crate) struct Examples {
    first: Vec<String>,
    pub(crate) count: usize,
}

impl Examples {
    pub(crate) fn add(&mut self, item: impl FnOnce() -> String) {
        self.count += 1;
        if self.first.len() < LISTED_MAX {
            self.first.push(item());
        }
    }

    /// A note with these examples, unless there is none.
    pub(crate) fn after(&self, note: Message) -> Option<Message> {
        (self.count > 0).then(|| note.with("examples", &self.to_param()).between("", &format!(": {self}")))
    }

    /// The form in a message's parameters.
    pub(crate) fn to_param(&self) -> serde_json::Value {
        serde_json::json!({"first": self.first, "more": self.count - self.first.len()})
    }
}

impl fmt::Display for Examples {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.first.join(", "))?;
        match self.count - self.first.len() {
            0 => Ok(()),
            more => write!(out, " and {more} more"),
        }
    }
}

/// Puts the line, the column and the cell's value before a cause. `column` and `cell` may be empty.
pub(crate) fn in_cell(line: usize, column: &str, cell: &str, cause: Message) -> Message {
    let place = if column.is_empty() { String::new() } else { format!(", column {column}") };
    let value = if cell.is_empty() { String::new() } else { format!("{cell:?} ") };
    let cause = cause.with("line", &line).with("column", &column).with("cell", &cell);
    cause.between(&format!("line {line}{place}: {value}"), "")
}

/// The invalid rows of a file.
#[derive(Debug, Default)]
pub struct RowErrors(Vec<Group>);

#[derive(Debug)]
struct Group {
    column: String,
    cause: String,
    /// The message for the first row with this cause.
    message: Message,
    other_lines: Examples,
}

impl RowErrors {
    /// Records an invalid row. `cause` continues a sentence that starts with `value`, and is the same text for all rows
    /// with that fault. `column` and `value` may be empty.
    pub fn add(&mut self, line: usize, column: &str, value: &str, cause: impl Into<Message>) {
        self.add_to_group(line, column, cause.into(), |cause| {
            in_cell(line, excerpt(column), excerpt(value), cause)
        });
    }

    /// Records an invalid row whose message starts with details that differ from row to row.
    pub(crate) fn add_message(&mut self, line: usize, details: &str, cause: &str) {
        self.add_to_group(line, "", cause.into(), |cause| {
            in_cell(line, "", "", cause.between(&format!("{details} "), ""))
        });
    }

    fn add_to_group(
        &mut self,
        line: usize,
        column: &str,
        cause: Message,
        place: impl FnOnce(Message) -> Message,
    ) {
        if let Some(group) =
            self.0.iter_mut().find(|group| group.cause == cause.text && group.column == column)
        {
            group.other_lines.add(|| line.to_string());
        } else if self.0.len() < CAUSES_MAX {
            let (column, other_lines) = (column.to_owned(), Examples::default());
            self.0.push(Group { column, cause: cause.text.clone(), message: place(cause), other_lines });
        }
    }

    /// Fails if any row is invalid.
    pub fn check(self) -> Result<(), ImportError> {
        let describe = |Group { message, other_lines, .. }: Group| match other_lines.count {
            0 => message,
            count => {
                let plural = if count == 1 { "" } else { "s" };
                let also = format!(" (also line{plural} {other_lines})");
                message.with("other_lines", &other_lines.to_param()).between("", &also)
            }
        };
        if self.0.is_empty() { Ok(()) } else { Err(ImportError(self.0.into_iter().map(describe).collect())) }
    }
}
