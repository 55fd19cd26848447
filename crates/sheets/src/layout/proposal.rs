//! Asks once. A reader stops at its first questions, so it is run again with their likeliest answers, until no new
//! question comes. The refusal then has all questions, and the mapping that those answers make.

use serde_json::Value;
use tandem_state::{Message, message};

use super::{Layout, Role, Schema};
use crate::Answer;
use crate::errors::{ImportError, excerpt};
use crate::mapping::Mapping;
use crate::table::Table;

const PASSES_MAX: usize = 8;
/// The most rows of all passes together, which bounds the time for a large file.
const ROWS_READ_MAX: usize = 2_000_000;
const ROWS_SHOWN: usize = 2;
/// The questions whose first answer the cells favour. Any other answer overrules what the file says, so it is only
/// tried, to reach the questions behind it.
const PROPOSED: [&str; 8] = [
    "cents_suspected",
    "national_codes",
    "rival_columns",
    "unclear_column",
    "unclear_date",
    "unclear_decimal_mark",
    "unclear_unit",
    "unread_column",
];

type Settings = Vec<(String, String)>;

/// How a pass has understood the table.
#[derive(Default)]
struct Reading {
    columns: Vec<String>,
    rows: Vec<String>,
}

impl<F: Copy + PartialEq> Schema<F> {
    /// Reads a table in two steps: `settle` gives the columns their fields, and `read` interprets the rows.
    pub(crate) fn ask_once<T>(
        &self,
        (table, mapping): (&Table, &Mapping),
        settle: impl Fn(&mut Layout<'_, F>) -> Result<(), ImportError>,
        read: impl Fn(Layout<'_, F>) -> Result<T, ImportError>,
    ) -> Result<T, ImportError> {
        let pass = |mapping: &Mapping, reading: &mut Reading| {
            let mut layout = Layout::as_mapped(table, self, mapping)?;
            let settled = settle(&mut layout);
            *reading = Reading { columns: layout.reading(|_| true), rows: layout.sample_rows() };
            settled.and_then(|()| read(layout))
        };
        let (mut reading, mut tried, mut proposed) = (Reading::default(), mapping.clone(), Settings::new());
        let mut latest = match pass(mapping, &mut reading) {
            Ok(result) => return Ok(result),
            Err(ImportError(causes)) => causes,
        };
        let mut all = Vec::new();
        for passes_left in (0..(ROWS_READ_MAX / table.rows().len().max(1)).clamp(1, PASSES_MAX)).rev() {
            let (answered, others): (Vec<Message>, Vec<Message>) =
                latest.into_iter().partition(|cause| !answer_of(cause).is_empty());
            let before = tried.clone();
            for question in answered {
                let new: Settings =
                    answer_of(&question).into_iter().filter(|setting| tried.try_out(setting)).collect();
                proposed.extend(new.into_iter().filter(|_| PROPOSED.contains(&&*question.code)));
                all.extend((!all.contains(&question)).then_some(question));
            }
            // The next pass finds the other causes again, unless an answer removes them.
            latest = others;
            if tried == before || passes_left == 0 {
                break;
            }
            latest = pass(&tried, &mut reading).err().map_or_else(Vec::new, |ImportError(causes)| causes);
        }
        all.extend(latest);
        let is_about_columns = !proposed.is_empty() || all.iter().any(|cause| cause.code == "missing_column");
        all.extend(reading.proposal(&proposed).filter(|_| is_about_columns));
        Err(ImportError(all))
    }
}

/// A question's first answer. Empty if the user has to supply a value, or the meaning of a word.
fn answer_of(question: &Message) -> Settings {
    let setting = |pair: &Value| Some((pair.get(0)?.as_str()?.to_owned(), pair.get(1)?.as_str()?.to_owned()));
    let first = question.params.get("answers").and_then(|answers| answers.get(0)?.as_array());
    let first = first.filter(|_| !["unknown_word", "required"].contains(&&*question.code));
    first.and_then(|settings| settings.iter().map(setting).collect()).unwrap_or_default()
}

impl Reading {
    fn proposal(&self, settings: &Settings) -> Option<Message> {
        let Reading { columns, rows } = self;
        let proposal = message!(
            proposed_mapping(columns, rows),
            "the proposed mapping is {}{}",
            columns.join(", "),
            rows.iter().map(|row| format!("; line {row}")).collect::<String>()
        );
        let answer = settings.iter().map(|(name, value)| Answer::text(name, value)).reduce(Answer::and);
        (!columns.is_empty()).then(|| match answer {
            Some(answer) => Answer::offer(proposal, format!("; if that is right, add {answer}"), &[answer]),
            None => proposal,
        })
    }
}

impl<F: Copy + PartialEq> Layout<'_, F> {
    fn read_columns(&self) -> impl Iterator<Item = (usize, &'static str)> {
        self.roles.iter().enumerate().filter_map(|(column, role)| match role {
            Role::Read(field) => Some((column, self.name_of(*field))),
            Role::Unknown | Role::Skipped => None,
        })
    }

    /// The fields of these columns, as a mapping names them.
    pub(super) fn reading(&self, is_wanted: impl Fn(usize) -> bool) -> Vec<String> {
        let wanted = self.read_columns().filter(|(column, _)| is_wanted(*column));
        wanted.map(|(column, name)| format!("{name}={:?}", self.label(column))).collect()
    }

    /// The line and the fields of each of the first rows.
    fn sample_rows(&self) -> Vec<String> {
        let rows = self.rows.iter().take(ROWS_SHOWN).map(|row| {
            let filled = self.read_columns().filter(|(column, _)| !row.cell(*column).is_empty());
            let cells = filled.map(|(column, name)| format!("{name} {:?}", excerpt(row.cell(column))));
            format!("{}: {}", row.line(), cells.collect::<Vec<_>>().join(", "))
        });
        rows.collect()
    }
}
