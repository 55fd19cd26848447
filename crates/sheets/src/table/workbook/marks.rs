//! The marks in a worksheet: hidden rows and columns, and struck-out cells.

use tandem_state::{Message, message};

use super::xml::Attributes;
use crate::errors::{Examples, excerpt};
use crate::table::Table;
use crate::{Answer, advise};

/// The marked rows and columns of a worksheet.
#[derive(Debug, Default)]
pub(super) struct Marks {
    hidden_lines: Vec<usize>,
    /// The first and the last number of each run of hidden columns.
    hidden_columns: Vec<(usize, usize)>,
    struck_lines: Vec<usize>,
}

impl Marks {
    pub(super) fn see_columns(&mut self, columns: &Attributes<'_>) {
        if columns.is_set("hidden") && self.hidden_columns.len() < crate::table::COLUMNS_MAX {
            self.hidden_columns.extend(columns.number("min").zip(columns.number("max")));
        }
    }

    /// Records a row that has cells.
    pub(super) fn see_row(&mut self, line: usize, is_hidden: bool, is_struck: bool) {
        self.hidden_lines.extend(is_hidden.then_some(line));
        self.struck_lines.extend(is_struck.then_some(line));
    }

    /// Names the marks in the table's notes. `struck` is the user's decision about rows with struck-out cells.
    pub(super) fn apply(mut self, table: &mut Table, struck: Option<&str>) -> Result<(), Message> {
        let width = table.rows().map(|row| row.width()).max().unwrap_or(0);
        let is_hidden = |at: &usize| self.hidden_columns.iter().any(|(min, max)| (min..=max).contains(&at));
        let columns: Vec<usize> = (1..=width).filter(is_hidden).collect();
        table.notes.extend(note("hidden columns are treated like visible ones", "column", &columns));
        table.notes.extend(note("hidden rows are read like visible ones", "line", &self.hidden_lines));
        self.struck_lines.sort_unstable();
        let what = match struck {
            Some("read") => "rows with struck-out cells are read",
            Some("skip") => {
                table.rows.retain(|row| self.struck_lines.binary_search(&row.line).is_err());
                "rows with struck-out cells are left out"
            }
            Some(other) => {
                return Err(format!("struck must be read or skip, not {:?}", excerpt(other)).into());
            }
            None => {
                let found = note("rows have struck-out cells", "line", &self.struck_lines);
                let refusal = |found| {
                    Err(advise!(
                        found,
                        "; choose {} or {}",
                        Answer::word("struck", "skip"),
                        Answer::word("struck", "read")
                    ))
                };
                return found.map_or(Ok(()), refusal);
            }
        };
        table.notes.extend(note(what, "line", &self.struck_lines));
        Ok(())
    }
}

fn note(what: &str, noun: &str, numbers: &[usize]) -> Option<Message> {
    let mut examples = Examples::default();
    numbers.iter().for_each(|number| examples.add(|| format!("{noun} {number}")));
    examples.after(message!(rows_noted, "{what}"))
}
