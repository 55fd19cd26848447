//! The rule that all imports share: what is not understood, and could change a result, stops the import with a question
//! that a mapping can answer.

use tandem_state::{Message, message};

use super::{Layout, Role, SKIP};
use crate::errors::{ImportError, LISTED_MAX, excerpt, in_cell};
use crate::table::Row;
use crate::{Answer, advise};

/// The starts of the texts that a spreadsheet shows in place of a value.
const ERROR_CELLS: [&str; 12] =
    ["#DIV/0", "#N/A", "#NAME", "#NULL", "#NUM", "#REF", "#VALUE", "#WERT", "#BEZUG", "#NV", "####", "Err:5"];

/// In place of a field: the column names the unit of the calls' lengths.
pub(crate) const UNIT: &str = "unit of lengths";

/// A reason not to leave a column unread.
pub(crate) struct Doubt<'a> {
    /// A row whose cell shows it.
    pub(crate) row: Row<'a>,
    /// Continues "could change".
    pub(crate) subject: &'static str,
    /// The field that would read the column, [`SKIP`] or [`UNIT`].
    pub(crate) field: &'static str,
}

impl<'a, F: Copy + PartialEq> Layout<'a, F> {
    /// One question for each unread column about which `doubt` has one.
    pub(crate) fn questions(
        &self,
        doubt: impl Fn(usize) -> Option<Doubt<'a>>,
    ) -> impl Iterator<Item = Message> {
        // Cells beyond the header are a fault of their row.
        let width = self.header.and_then(Row::fields).unwrap_or(usize::MAX);
        let questions = self.unknown().filter(move |column| *column < width).filter_map(move |column| {
            let (Doubt { row, subject, field }, label) = (doubt(column)?, self.label(column));
            let (line, cell) = (row.line(), excerpt(row.cell(column)));
            let question = message!(
                unread_column(label, at_line = line, value = cell),
                "the column {label:?} is not read but could change {subject} (line {line}: {cell:?})"
            );
            let question = match field {
                SKIP => advise!(
                    question,
                    "; leave out such rows with {}",
                    Answer::text(SKIP, &format!("{label}:{cell}"))
                ),
                UNIT => advise!(
                    question,
                    "; say what the lengths are in, as in {} or {}",
                    Answer::open("minutes", "COLUMN"),
                    Answer::open("seconds", "COLUMN")
                ),
                _ => advise!(question, "; map it with {}", Answer::text(field, &label)),
            };
            Some(advise!(question, ", or skip it with {}", Answer::text("ignore", &label)))
        });
        questions.take(LISTED_MAX)
    }

    /// Refuses a table with [questions](Layout::questions), or with a spreadsheet's error in place of a value.
    pub(crate) fn refuse_doubts(
        &self,
        doubt: impl Fn(usize) -> Option<Doubt<'a>>,
    ) -> Result<(), ImportError> {
        let read = self.roles.iter().enumerate().filter(|(_, role)| matches!(role, Role::Read(_)));
        let errors = read.filter_map(|(column, _)| {
            let row = self.first_with(column, is_error)?;
            let (line, label, cell) = (row.line(), self.label(column), excerpt(row.cell(column)));
            Some(in_cell(
                line,
                &label,
                cell,
                message!(error_cell, "is a spreadsheet's error; correct the cell"),
            ))
        });
        let all: Vec<Message> = errors.chain(self.questions(doubt)).collect();
        if all.is_empty() { Ok(()) } else { Err(ImportError(all)) }
    }

    /// The first row whose cell in this column is not empty, and passes the test.
    pub(crate) fn first_with(&self, column: usize, test: impl Fn(&str) -> bool) -> Option<Row<'a>> {
        self.rows.iter().copied().find(|row| !row.cell(column).is_empty() && test(row.cell(column)))
    }

    /// Whether a column has cells, and all of them pass the test.
    pub(crate) fn has_only(&self, column: usize, test: impl Fn(&str) -> bool) -> bool {
        self.values(column).next().is_some() && self.values(column).all(test)
    }

    /// Whether the header has one of these words, which spaces separate.
    pub(crate) fn header_has(&self, column: usize, list: &str) -> bool {
        let mut words = self.header_of(column).split(|c: char| !c.is_alphanumeric());
        words.any(|word| is_among(list, word))
    }

    /// Gives a field to the only unknown column that passes the test.
    pub(crate) fn infer(&mut self, field: F, test: impl Fn(&Self, usize) -> bool) {
        let found: Vec<usize> = self.unknown().filter(|column| test(self, *column)).collect();
        if let ([only], false) = (found.as_slice(), self.has(field)) {
            self.assign(*only, Role::Read(field));
        }
    }
}

fn is_error(cell: &str) -> bool {
    ERROR_CELLS.iter().any(|start| cell.starts_with(start))
}

/// Whether a list of lower-case words has this text, in which case, spaces, hyphens and underscores do not count.
pub(crate) fn is_among(list: &str, text: &str) -> bool {
    let letters = || text.chars().filter(|c| !" -_".contains(*c)).flat_map(char::to_lowercase);
    list.split_whitespace().any(|word| word.chars().eq(letters()))
}

/// The two meanings that the words of a column can have, such as incoming and outgoing. Each has the name under which a
/// mapping adds a word, and the known words.
pub(crate) struct Words(pub(crate) [(&'static str, &'static str); 2]);

impl Words {
    /// Whether a known word has the first meaning.
    pub(crate) fn known(&self, cell: &str) -> Option<bool> {
        self.0.iter().position(|(_, list)| is_among(list, cell)).map(|at| at == 0)
    }

    /// Like [`Words::known`], but the mapping decides first.
    pub(crate) fn read(&self, mapping: &crate::Mapping, cell: &str) -> Option<bool> {
        let is_given = |name: &str| mapping.all(name).any(|word| super::same_header(word, cell));
        self.0.iter().position(|(name, _)| is_given(name)).map(|at| at == 0).or_else(|| self.known(cell))
    }

    /// Continues a sentence about a word that has neither meaning.
    pub(crate) fn question(&self, cell: &str) -> Message {
        let ([(one, _), (other, _)], word) = (self.0, excerpt(cell));
        advise!(
            message!(unknown_word, "is an unknown word"),
            "; use {} or {}",
            Answer::text(one, word),
            Answer::text(other, word)
        )
    }
}
