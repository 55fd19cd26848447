//! Checks a sheet's prefixes against the numbering plans and its own names, and its prices against the deck's.

use tandem_state::billing::money::Money;
use tandem_state::billing::rates::Rates;
use tandem_state::{Message, message};

use super::columns::{Field, Sheet};
use super::prefix;
use super::versions::Entry;
use crate::cells::{self, number, plans};
use crate::judge::Column;
use crate::report::RowNotes;
use crate::table::SAMPLE_ROWS;
use crate::{Answer, advise};

/// The factor by which a price must change to be noted.
const JUMP: i64 = 10;
/// The fewest prices that show a sheet to be in cents.
const TELLING_PRICES: usize = 5;

/// How a sheet writes the codes of one country.
#[derive(Debug, Clone, Copy)]
pub(super) struct National<'a> {
    country: &'a str,
    /// They have kept their leading zeros.
    has_zeros: bool,
}

impl National<'_> {
    pub(super) fn is_international(cell: &str) -> bool {
        cell.starts_with("00") || cell.contains('+')
    }

    pub(super) fn prefixes(self, cell: &str) -> Result<Vec<String>, &'static str> {
        if self.has_zeros
            && !cell.starts_with('0')
            && plans::of(self.country).is_some_and(|plan| plan.has_trunk_prefix)
        {
            return Err("is neither national nor international; start it with 0 or +, or remove the row");
        }
        let join = |code: &String| match code.as_str() {
            "0" => Ok(self.country.to_owned()),
            code => prefix::join(self.country, code).map(|(joined, _)| joined),
        };
        prefix::area_codes(cell)?.iter().map(join).collect()
    }
}

/// The country of a sheet whose prefixes are national. A spreadsheet drops their zeros, and `020` then prices Egypt.
pub(super) fn country<'a>(sheet: &mut Sheet<'a>) -> Result<Option<National<'a>>, Message> {
    let given = number::mapped_country(sheet.mapping)?;
    let Some(column) = sheet.column(Field::Prefix).filter(|_| !sheet.has(Field::Country)) else {
        return Ok(None);
    };
    let rows = sheet.rows.iter().step_by(sheet.rows.len() / SAMPLE_ROWS + 1);
    let is_names = |column: &&Column<'_>| column.distinct() > 1 && column.holds(cells::is_text);
    let names = sheet.column(Field::Name).or_else(|| Some(sheet.unread().find(is_names)?.at));
    let rows = rows.map(|row| (row.cell(column), names.and_then(|at| plans::country_named(row.cell(at)))));
    let rows: Vec<(&str, Option<&str>)> =
        rows.filter(|(code, _)| !National::is_international(code)).collect();
    let count = |test: &dyn Fn(&str) -> bool| rows.iter().filter(|(code, _)| test(code)).count();
    let zeros = count(&|code| code.starts_with('0') && !code.starts_with("011"));
    let is_usual =
        |named: &&str| 2 * rows.iter().filter(|(_, other)| *other == Some(named)).count() > rows.len();
    let named = rows.iter().filter_map(|(_, named)| *named).find(is_usual);
    let has_zeros = zeros > 0;
    if let Some(country) = given.or(named.filter(|_| 2 * zeros > rows.len())) {
        sheet.notes.extend(given.is_none().then(|| number::assumed(country)));
        return Ok(Some(National { country, has_zeros }));
    }
    let label = sheet.label(column);
    let doubt = message!(national_codes(label), "{label:?} may hold national codes, without their country");
    let answer = || named.map_or(Answer::open("country", "44"), |country| Answer::word("country", country));
    if 2 * zeros > rows.len() {
        return Err(advise!(doubt, "; give its calling code, as in {}", answer()));
    }
    let foreign = named.map_or(0, |country| count(&|code| !prefix::digits(code).starts_with(country)));
    let impossible =
        count(&|code| prefix::single(code).is_ok_and(|digits| !plans::is_possible_prefix(&digits)));
    if sheet.mapping.get("prefix").is_some() {
        return Ok(None);
    }
    let doubt =
        advise!(doubt, "; if it does, use {}, and otherwise {}", answer(), Answer::text("prefix", &label));
    if foreign > 1 && 2 * foreign > rows.len() {
        sheet.ask_or_note(doubt);
    } else if impossible > 2 && 4 * impossible > rows.len() {
        sheet.notes.push(doubt);
    }
    Ok(None)
}

/// Notes impossible prefixes and large changes of price. Returns a question if the prices seem to be in cents.
pub(super) fn check(
    sheet: &Sheet<'_>,
    entries: &[Entry<'_>],
    deck: &Rates,
    notes: &mut RowNotes,
) -> Option<Message> {
    let (mut compared, mut hundredfold) = (0, 0);
    let impossible = message!(impossible_numbers, "no numbering plan has these");
    let jumps = message!(price_jumps(factor = JUMP), "prices change by a factor of {factor} or more");
    for entry in entries {
        let (prefix, line) = (format!("+{}", entry.prefix), entry.line);
        if !plans::is_possible_prefix(prefix.trim_start_matches('+')) {
            notes.add_message(impossible.clone(), || format!("{prefix} (line {line})"));
        }
        let old = deck.rate(&prefix).filter(|old| old.prefix == prefix).map(|old| old.per_minute);
        let new = entry.rate.as_ref().map(|new| new.per_minute).filter(|_| entry.origins.is_empty());
        let Some((old, new)) = old.zip(new).filter(|(old, new)| *old.min(new) > Money(0)) else { continue };
        compared += 1;
        hundredfold += usize::from((40..250).contains(&(new.0 / old.0)));
        if old.max(new).0 / old.min(new).0 >= JUMP {
            notes.add_message(jumps.clone(), || format!("{prefix} from {old} to {new} (line {line})"));
        }
    }
    let is_in_cents = hundredfold >= TELLING_PRICES && 4 * hundredfold >= 3 * compared;
    (is_in_cents && sheet.mapping.get("unit").is_none()).then(|| {
        let doubt = message!(
            cents_suspected,
            "most prices are about 100 times those of the deck, so they may be in cents"
        );
        advise!(doubt, "; use {} or {}", Answer::word("unit", "cents"), Answer::word("unit", "whole"))
    })
}
