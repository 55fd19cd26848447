//! How a file was understood, for the preview of an import.

use std::collections::BTreeMap;

use tandem_state::{Message, message};

use crate::errors::Examples;

/// How a file was understood.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Report {
    pub columns: Vec<ColumnReport>,
    /// Messages about omitted rows, rounded amounts and assumptions.
    pub notes: Vec<Message>,
}

/// How one column was understood.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ColumnReport {
    /// The position, starting at 1.
    pub number: usize,
    /// Empty if the column has no header.
    pub header: String,
    /// `None` if the column was not read.
    pub field: Option<&'static str>,
    /// The first value in the column.
    pub example: String,
}

/// Notes about rows, grouped by what they say.
#[derive(Debug, Default)]
pub(crate) struct RowNotes(BTreeMap<String, (Message, Examples)>);

impl RowNotes {
    pub(crate) fn add(&mut self, note: &'static str, example: impl FnOnce() -> String) {
        match self.0.get_mut(note) {
            Some((_, examples)) => examples.add(example),
            None => self.add_message(message!(rows_noted, "{note}"), example),
        }
    }

    pub(crate) fn add_message(&mut self, note: Message, example: impl FnOnce() -> String) {
        self.0.entry(note.text.clone()).or_insert_with(|| (note, Examples::default())).1.add(example);
    }

    pub(crate) fn texts(&self) -> impl Iterator<Item = Message> {
        self.0.values().filter_map(|(note, examples)| examples.after(note.clone()))
    }
}
