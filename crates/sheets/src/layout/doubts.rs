//! The rule that all imports share: what is not understood, and could change a result, stops the import with a question
//! that a mapping can answer.

use tandem_state::{Message, message};

use super::{Layout, Role, SKIP};
use crate::cells;
use crate::errors::{Examples, ImportError, LISTED_MAX, excerpt, in_cell};
use crate::judge::Test;
use crate::table::Row;
use crate::{Answer, advise};

/// The starts of the texts that a spreadsheet shows in place of a value.
const ERROR_CELLS: [&str; 12] =
    ["#DIV/0", "#N/A", "#NAME", "#NULL", "#NUM", "#REF", "#VALUE", "#WERT", "#BEZUG", "#NV", "####", "Err:5"];

/// The values that no text is mistaken for.
const ANCHORS: [Test; 5] = [
    |cell| crate::phones::mac(cell).is_some(),
    cells::is_email,
    cells::is_amount,
    cells::is_phone,
    cells::is_time,
];

/// In place of a field: the column names the unit of the calls' lengths.
pub(crate) const UNIT: &str = "unit of lengths";

/// A reason not to leave a column unread.
pub(crate) struct Doubt<'a> {
    /// A row whose cell shows it.
    pub(crate) row: Row<'a>,
    /// Continues "could change".
    pub(crate) subject: &'static str,
    /// The fields that could read the column, which spaces separate, or else [`SKIP`] or [`UNIT`].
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
            let ignore = || Answer::text("ignore", &label);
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
                _ if field.is_empty() || field.contains(' ') => {
                    let offer = |question, name| advise!(question, ", or use {}", Answer::text(name, &label));
                    return Some(
                        field
                            .split_whitespace()
                            .fold(advise!(question, "; skip it with {}", ignore()), offer),
                    );
                }
                _ => advise!(question, "; map it with {}", Answer::text(field, &label)),
            };
            Some(advise!(question, ", or skip it with {}", ignore()))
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
        let all: Vec<Message> =
            self.open.iter().cloned().chain(errors).chain(self.questions(doubt)).collect();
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

    /// Whether a CSV row has values beyond the header's last column.
    pub(crate) fn is_long(&self, row: Row<'_>) -> bool {
        self.header.and_then(Row::fields).is_some_and(|fields| row.width() > fields)
    }

    /// Asks about [shifted rows](Layout::shifted_rows), unless the cells that are read seem to be in their places.
    pub(crate) fn check_lengths(&mut self) {
        let Some((doubt, is_harmless)) = self.shifted_rows() else { return };
        let last_column = || Answer::word("ignore", &self.roles.len().to_string());
        match (is_harmless || self.mapping.is_given(), self.rows.iter().any(|row| self.is_long(*row))) {
            (true, _) => self.notes.push(doubt),
            (false, true) => {
                self.open.push(advise!(doubt, "; correct it, or skip the surplus with {}", last_column()))
            }
            (false, false) => self.open.push(doubt.between("", "; add its missing separator")),
        }
    }

    /// Names the rows whose cells a stray or a missing separator may have shifted, and tells whether that is harmless.
    pub(crate) fn shifted_rows(&self) -> Option<(Message, bool)> {
        let mut lines = Examples::default();
        let odd = || self.rows.iter().copied().filter(|row| self.is_long(*row) || self.has_moved_left(*row));
        odd().for_each(|row| lines.add(|| row.line().to_string()));
        let first = odd().next()?;
        let is_belied = |at: usize| {
            let named = self.schema.recognize(self.header_of(at));
            named.is_some_and(|(field, _)| self.has_only(at, |cell| !(self.schema.fits)(field, cell)))
        };
        // A value in the last column that is read shows that the surplus comes after it.
        let last = self.roles.iter().rposition(|role| matches!(role, Role::Read(_))).unwrap_or(0);
        let is_anchored = |row: Row<'_>| self.is_long(row) && ANCHORS.iter().any(|fits| fits(row.cell(last)));
        let is_harmless = !self.unknown().any(is_belied) && odd().all(is_anchored);
        let doubt = message!(
            shifted_rows(lines = lines.to_param()),
            "the row's length differs from the header's, so its cells may be shifted"
        );
        Some((in_cell(first.line(), "", "", doubt), is_harmless))
    }

    /// Whether a short row ends with a kind of value that belongs into a later column.
    fn has_moved_left(&self, row: Row<'_>) -> bool {
        let is_short =
            row.fields().zip(self.header.and_then(Row::fields)).is_some_and(|(own, usual)| own < usual);
        let Some([own, later @ ..]) = self.columns.get(row.width().saturating_sub(1)..).filter(|_| is_short)
        else {
            return false;
        };
        let is_misplaced = |fits: Test| {
            fits(row.cell(own.at)) && !own.holds(fits) && later.iter().any(|other| other.holds(fits))
        };
        [cells::is_email, cells::is_time].into_iter().any(is_misplaced)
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
