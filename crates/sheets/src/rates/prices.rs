//! Sheets with several prices in a row: one for each US jurisdiction, or one for callers in the EEA and one for others.

use tandem_state::billing::origin::Jurisdiction;

use super::amount;
use super::columns::{Field, Sheet, words};
use crate::layout::Role;

pub(super) const JURISDICTIONS: [(Field, Jurisdiction); 3] = [
    (Field::Interstate, Jurisdiction::Interstate),
    (Field::Intrastate, Jurisdiction::Intrastate),
    (Field::Indeterminate, Jurisdiction::Indeterminate),
];
const CONDITIONAL: [Field; 4] = [Field::Interstate, Field::Intrastate, Field::Indeterminate, Field::Eea];

/// Words that can stand beside the condition in the header of a price per minute.
const PRICE_WORDS: &str = "rate rates price prices cost per min minute from origin origination originated originating \
    caller callers cli a number jurisdiction state in the";

/// The fields that hold a price per minute.
pub(super) const PER_MINUTE: [Field; 6] = [
    Field::PerMinute,
    Field::NewRate,
    Field::Interstate,
    Field::Intrastate,
    Field::Indeterminate,
    Field::Eea,
];

pub(super) fn first_column(sheet: &Sheet<'_>) -> Option<usize> {
    PER_MINUTE.into_iter().find_map(|field| sheet.column(field))
}

/// The field that a header such as `Rate (intra)` or `Non-EEA price` stands for.
fn field_of(header: &str) -> Option<Field> {
    let is_filler =
        |word: &String| super::is_money(word) || PRICE_WORDS.split(' ').any(|known| known == word);
    let condition: String = words(header).filter(|word| !is_filler(word)).collect();
    match condition.as_str() {
        "inter" | "interstate" | "interrate" | "interstaterate" => Some(Field::Interstate),
        "intra" | "intrastate" | "intrarate" | "intrastaterate" => Some(Field::Intrastate),
        "ij" | "indet" | "indeterminate" | "ijrate" | "indeterminaterate" => Some(Field::Indeterminate),
        "eea" | "eu" => Some(Field::Eea),
        "noneea" | "noneu" | "outsideeea" | "outsideeu" => Some(Field::PerMinute),
        _ => None,
    }
}

/// Gives the price columns for certain callers their fields. If the mapping names `per_minute` and no such field, that
/// one price applies to all callers. Two columns for the same callers are left for the user to decide.
pub(super) fn assign(sheet: &mut Sheet<'_>) {
    let has_amounts = |column: &usize| sheet.values(*column).any(amount::is_number);
    let found: Vec<(usize, Field)> = sheet
        .unknown()
        .filter(has_amounts)
        .filter_map(|at| Some((at, field_of(sheet.header_of(at))?)))
        .collect();
    let is_mapped = CONDITIONAL.into_iter().any(|field| sheet.has(field));
    let has_one_price = sheet.has(Field::PerMinute) && !is_mapped;
    let count = |field: Field| found.iter().filter(|(_, other)| *other == field).count();
    let is_unclear = found.iter().any(|(_, field)| !sheet.has(*field) && count(*field) > 1);
    let is_price = |column: usize| {
        super::columns::SCHEMA
            .recognize(sheet.header_of(column))
            .is_some_and(|(field, _)| field == Field::PerMinute)
    };
    // A sheet's only price applies to all callers, whatever its header says.
    let has_other_price = |only: usize| sheet.unknown().any(|at| at != only && is_price(at));
    let is_alone = !is_mapped && matches!(found.as_slice(), [(only, _)] if !has_other_price(*only));
    // Beside a price for callers outside the EEA, a plain `Rate` may be the one for those inside.
    let lacks_eea = count(Field::PerMinute) > 0 && count(Field::Eea) == 0 && !sheet.has(Field::Eea);
    if !has_one_price && (is_unclear || is_alone || lacks_eea) {
        return;
    }
    for (column, field) in found {
        let role = if has_one_price || sheet.has(field) { Role::Skipped } else { Role::Read(field) };
        sheet.assign(column, role);
    }
}
