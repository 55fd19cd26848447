//! Carriers' rate sheets. Where a price depends on something that the sheet leaves open, the import is refused with a
//! message that says how to decide it.

pub(crate) mod amount;
mod columns;
pub(crate) mod currency;
mod identifiers;
mod judged;
mod origins;
mod plausible;
mod prefix;
mod prices;
mod remarks;
mod row;
mod status;
mod terms;
mod unread;
mod versions;

use tandem_state::billing::rates::Rates;
use tandem_state::{ClusterTime, Message};

pub(crate) use self::currency::{is_hundredth, is_money};
use crate::errors::ImportError;
use crate::mapping::Mapping;
use crate::report::{Report, RowNotes};
use crate::table::Table;

/// The deck that a sheet is imported into.
#[derive(Debug, Clone, Copy)]
pub struct Target<'a> {
    pub currency: &'a str,
    /// When the import takes effect.
    pub since: ClusterTime,
    /// The rates at `since` without this import. A prefix whose rows all start later keeps its rate until then.
    pub previous: &'a Rates,
}

/// The rates that apply from a certain time.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Version {
    pub since: ClusterTime,
    pub rates: Rates,
}

/// The content of a rate sheet.
#[derive(Debug)]
pub struct RateSheet {
    pub first: Version,
    /// One version for each later date at which rows start or end, in order.
    pub later: Vec<Version>,
    pub report: Report,
}

/// Reads a rate sheet. One invalid row rejects it.
pub fn read(bytes: &[u8], mapping: &Mapping, target: Target<'_>) -> Result<RateSheet, ImportError> {
    read_within(bytes, mapping, target, crate::Limits::OPERATOR)
}

/// Like [`read`], with other limits than an operator's.
pub fn read_within(
    bytes: &[u8],
    mapping: &Mapping,
    target: Target<'_>,
    limits: crate::Limits,
) -> Result<RateSheet, ImportError> {
    let table = columns::SCHEMA.read(bytes, mapping, limits)?;
    columns::SCHEMA.ask_once((&table, mapping), columns::settle, |layout| read_rows(layout, &table, target))
}

fn read_rows(
    layout: columns::Sheet<'_>,
    table: &Table,
    target: Target<'_>,
) -> Result<RateSheet, ImportError> {
    let remarks = remarks::of(&layout, table);
    let terms = terms::read(&layout, &remarks, target.since);
    let questions: Vec<Message> = remarks::check_other_parts(&layout, table)
        .chain(currency::check(&layout, &remarks, target.currency))
        .chain(identifiers::check(&layout))
        .chain(identifiers::check_grouped(&layout, table))
        .chain(unread::check(&layout, target.currency))
        .chain(terms.refusals)
        .collect();
    if !questions.is_empty() {
        return Err(ImportError(questions));
    }
    let mut layout = layout;
    columns::assign_name(&mut layout);
    let country = plausible::country(&mut layout)?;
    layout.require(&[])?;
    layout.defaults = terms.defaults.as_slice();
    layout.remarks.retain(|row| !terms.applied.contains(&format!("line {}", row.line())));
    let mut notes = RowNotes::default();
    let (entries, mut errors) = row::read_all(&layout, (target, country), &mut notes)?;
    let entries = versions::resolve(entries, &mut errors, &mut notes);
    errors.check()?;
    let cents = plausible::check(&layout, &entries, target.previous, &mut notes);
    if let Some(question) = cents.as_ref().filter(|_| !layout.mapping.is_given()) {
        return Err(question.clone().into());
    }
    let mut versions = versions::build(&entries, target, &mut notes)?.into_iter();
    let first = versions.next().ok_or_else(|| "no row has a price that applies now or later".to_owned())?;
    let mut report = layout.report();
    report
        .notes
        .extend(terms.notes.into_iter().chain(cents).chain(unread::flags(&layout)).chain(notes.texts()));
    Ok(RateSheet { first, later: versions.collect(), report })
}
