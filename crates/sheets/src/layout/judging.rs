//! Gives the fields that no known header stands for to the columns that the [judge](crate::judge) finds.

use tandem_state::{Message, message};

use super::{Layout, Role};
use crate::errors::ImportError;
use crate::judge::{self, Candidates, Clue, Column};

impl<'a, F: Copy + PartialEq> Layout<'a, F> {
    /// The columns that are neither read nor skipped.
    pub(crate) fn unread(&self) -> impl Iterator<Item = &Column<'a>> {
        self.unknown().filter_map(|at| self.columns.get(at))
    }

    pub(crate) fn sample(&self, field: F) -> Option<&Column<'a>> {
        self.columns.get(self.column(field)?)
    }

    pub(crate) fn candidates(&self, clue: &Clue) -> Candidates<'a> {
        Candidates::among(self.unread(), clue)
    }

    /// Gives a field that has no column to the sole candidate.
    pub(crate) fn take(&mut self, field: F, found: &Candidates<'_>) {
        if let Some(column) = found.sole().filter(|_| !self.has(field)) {
            self.judge(column, field);
        }
    }

    /// Like [`Layout::take`], if the header speaks for the field too.
    pub(crate) fn take_named(&mut self, field: F, clue: &Clue) {
        self.take(field, &self.candidates(clue).named());
    }

    /// Gives a field that has no column to the first unread one that passes the test.
    pub(crate) fn take_first(&mut self, field: F, test: impl Fn(&Self, &Column<'a>) -> bool) {
        let found =
            self.unread().find(|column| !self.has(field) && test(self, column)).map(|column| column.at);
        found.into_iter().for_each(|column| self.judge(column, field));
    }

    /// Like [`Layout::take`], but several candidates are a question, which proposes the first.
    pub(crate) fn take_or_ask(&mut self, field: F, found: &Candidates<'_>) {
        let columns: Vec<usize> = found.columns.iter().map(|column| column.at).collect();
        let Some((&first, others)) = columns.split_first().filter(|_| !self.has(field)) else { return };
        self.open.extend((!others.is_empty()).then(|| self.choice(self.name_of(field), first, others)));
        self.judge(first, field);
    }

    pub(crate) fn judge(&mut self, column: usize, field: F) {
        self.assign(column, Role::Read(field));
        self.judged.push(column);
    }

    pub(crate) fn is_judged(&self, field: F) -> bool {
        self.column(field).is_some_and(|column| self.judged.contains(&column))
    }

    /// Reads a column by its header although no cell fits, if no other column has one of these fields. The errors of
    /// its rows then say more than that a column is missing.
    pub(crate) fn fall_back(&mut self, fields: &[F]) {
        let named = |at: usize| Some((at, self.schema.recognize(self.header_of(at))?.0));
        let found = self.unknown().filter_map(named).find(|(_, field)| fields.contains(field));
        if let Some((column, field)) = found.filter(|_| !fields.iter().any(|field| self.has(*field))) {
            self.assign(column, Role::Read(field));
        }
    }

    /// Refuses a table with open questions, or one that has none of the fields of a group.
    pub(crate) fn require(&mut self, groups: &[&[F]]) -> Result<(), ImportError> {
        let lacking = groups.iter().filter(|group| !group.iter().any(|field| self.has(*field)));
        let names: Vec<&str> = lacking.filter_map(|group| Some(self.name_of(*group.first()?))).collect();
        if !names.is_empty() && self.rows.is_empty() && self.remarks.is_empty() {
            return Err(message!(no_rows, "the file has no rows").into());
        }
        // The headers follow the last one.
        let missing = (1..).zip(&names).map(|(number, name)| self.missing(name, number == names.len()));
        let mut all: Vec<Message> = missing.collect();
        all.splice(0..0, std::mem::take(&mut self.open));
        if all.is_empty() { Ok(()) } else { Err(ImportError(all)) }
    }

    /// Asks about something that is possible, but not plausible. With a mapping it is only a note, because the user has
    /// decided how the file is read, and a saved mapping must keep working.
    pub(crate) fn ask_or_note(&mut self, doubt: Message) {
        if self.mapping.is_given() { &mut self.notes } else { &mut self.open }.push(doubt);
    }

    pub(super) fn judged_note(&self) -> Option<Message> {
        let columns = self.reading(|column| self.judged.contains(&column));
        (!columns.is_empty()).then(|| judge::note(&columns))
    }
}
