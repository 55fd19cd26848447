//! Finds a prefix column that may hold something else: row numbers, a carrier's own IDs, or lists stored as numbers.

use std::collections::BTreeSet;

use tandem_state::{Message, message};

use super::columns::{Field, SCHEMA, Sheet};
use super::prefix;
use crate::errors::in_cell;
use crate::table::Table;
use crate::{Answer, advise};

/// The refusal of a prefix column that the import chose, if it may hold IDs.
pub(super) fn check(sheet: &Sheet<'_>) -> Option<Message> {
    let column = sheet.column(Field::Prefix).filter(|_| sheet.mapping.get("prefix").is_none())?;
    let label = sheet.label(column);
    if let Some(rival) = sheet.unknown().find(|other| is_rival(sheet, column, *other)) {
        let rival = sheet.label(rival);
        return Some(advise!(
            message!(
                rival_columns(field = "prefix"),
                "the columns {label:?} and {rival:?} may both hold the prefixes"
            ),
            "; choose one, as in {}",
            Answer::text("prefix", &rival)
        ));
    }
    let first = sheet.values(column).next()?;
    let is_first_number =
        first == "1" || first.strip_prefix("10").is_some_and(|rest| rest.trim_matches('0').len() < 2);
    (is_first_number && counts_up(sheet, column)).then(|| {
        advise!(
            message!(unclear_column(label), "the column {label:?} counts up from {first}, like row numbers"),
            "; add a column of prefixes, or if these are the prefixes, use {}",
            Answer::text("prefix", &label)
        )
    })
}

fn counts_up(sheet: &Sheet<'_>, column: usize) -> bool {
    let numbers = || sheet.values(column).map(|cell| cell.parse::<u64>().ok());
    let follows = |(one, next): (Option<u64>, Option<u64>)| {
        next.is_some() && one.and_then(|one| one.checked_add(1)) == next
    };
    numbers().nth(1).is_some() && numbers().zip(numbers().skip(1)).all(follows)
}

/// Whether another column holds prefixes, and either has a header for them or is the better match.
fn is_rival(sheet: &Sheet<'_>, chosen: usize, other: usize) -> bool {
    let is_named = SCHEMA.recognize(sheet.header_of(other)).is_some_and(|(field, _)| field == Field::Prefix);
    let is_vague = sheet.header_of(chosen).eq_ignore_ascii_case("code");
    let is_better = || {
        let mut seen = BTreeSet::new();
        counts_up(sheet, chosen)
            && !counts_up(sheet, other)
            && sheet.values(other).all(|cell| seen.insert(cell))
            && sheet.values(other).any(|cell| cell.len() > 1)
    };
    let differs = || {
        sheet
            .rows
            .iter()
            .any(|row| !prefix::digits(row.cell(chosen)).contains(&prefix::digits(row.cell(other))))
    };
    (is_named || (is_vague && is_better()))
        && sheet.values(other).all(|cell| prefix::list(cell).is_ok())
        && differs()
}

/// A spreadsheet stores the list `336,337` as one number with a thousands separator.
pub(super) fn check_grouped(sheet: &Sheet<'_>, table: &Table) -> Option<Message> {
    if sheet.mapping.get("thousands") == Some("ignore") {
        return None;
    }
    [Field::Prefix, Field::Area].into_iter().find_map(|field| {
        let column = sheet.column(field)?;
        let (line, shown) = table.grouped.get(&column)?;
        let question = advise!(
            message!(grouped_number(shown), "the number is shown as {shown:?} and may be a list"),
            "; store a list as text, or if each such number is one prefix, use {}",
            Answer::word("thousands", "ignore")
        );
        Some(in_cell(*line, &sheet.label(column), "", question))
    })
}
