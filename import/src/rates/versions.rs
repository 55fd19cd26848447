//! Decides which row prices each prefix at each time, and builds one version of the deck for each date.

use std::collections::BTreeSet;

use tandem_state::ClusterTime;
use tandem_state::billing::money::Money;
use tandem_state::billing::rates::Rates;
use tandem_state::config::Rate;

use super::row::UNCLEAR_DATE;
use super::{Target, Version};
use crate::errors::RowErrors;
use crate::report::RowNotes;

/// The end of a row that has no end date.
pub(super) const FOREVER: ClusterTime = ClusterTime(u64::MAX);
/// The most versions from one sheet.
const VERSIONS_MAX: usize = 50;
/// The most rates in all versions together. Every node holds them in memory.
const RATES_MAX: usize = 10_000_000;

/// The callers that a row applies to, from the least to the most suitable for the deck.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Origin {
    /// Certain callers, who are not the deck's.
    Other,
    /// Certain callers, and the mapping does not say who the deck's callers are.
    Unknown,
    Any,
    /// The deck's callers, matched by this many digits.
    Own(usize),
}

/// One row's price and validity for one prefix.
#[derive(Debug)]
pub(super) struct Entry {
    /// The E.164 digits, which never start with zero.
    pub(super) prefix: u64,
    pub(super) line: usize,
    pub(super) origin: Origin,
    pub(super) since: ClusterTime,
    /// `since` is in the past, but day and month may be swapped.
    pub(super) is_since_unclear: bool,
    pub(super) until: ClusterTime,
    /// `None` if the row withdraws the prefix. The rate's own `prefix` is empty.
    pub(super) rate: Option<Rate>,
    /// The price per minute before `since`.
    pub(super) old_price: Option<Money>,
}

impl Entry {
    fn describe(&self) -> String {
        format!("+{} (line {})", self.prefix, self.line)
    }
}

fn by_prefix(entries: &[Entry]) -> impl Iterator<Item = &[Entry]> {
    entries.chunk_by(|one, other| one.prefix == other.prefix)
}

/// Sorts the entries by prefix and date, drops those for other callers, and reports those that contradict each other.
pub(super) fn resolve(mut entries: Vec<Entry>, errors: &mut RowErrors, notes: &mut RowNotes) -> Vec<Entry> {
    entries.sort_unstable_by_key(|entry| (entry.prefix, entry.since, entry.line));
    entries.retain(|entry| {
        if entry.origin == Origin::Other {
            notes.add("rows for other callers are left out", || entry.describe());
        }
        entry.origin != Origin::Other
    });
    for rows in entries.chunk_by(|one, other| (one.prefix, one.since) == (other.prefix, other.since)) {
        check_contradictions(rows, errors);
    }
    for rows in by_prefix(&entries) {
        let is_order_needed = rows.first().map(|first| first.since) != rows.last().map(|last| last.since);
        for entry in rows.iter().filter(|entry| is_order_needed && entry.is_since_unclear) {
            errors.add(entry.line, "", "", &format!("the effective date {UNCLEAR_DATE}"));
        }
    }
    entries
}

/// Checks rows with the same prefix and effective date.
fn check_contradictions(rows: &[Entry], errors: &mut RowErrors) {
    let best = rows.iter().map(|entry| entry.origin).max().filter(|best| *best != Origin::Unknown);
    let mut rivals = rows.iter().filter(|entry| Some(entry.origin) == best);
    let Some(first) = rivals.next() else { return };
    // Rows without an effective date follow each other if their end dates differ.
    let is_sequence = |entry: &Entry| entry.since == ClusterTime(0) && entry.until != first.until;
    for entry in rivals.filter(|entry| entry.rate != first.rate && !is_sequence(entry)) {
        let pair = format!("+{} is already on line {}", entry.prefix, first.line);
        errors.add_message(entry.line, &pair, "with another price");
    }
}

/// The row that applies at a time: the most suitable origin, then the latest start, the earliest end, the top price.
fn in_force(rows: &[Entry], at: ClusterTime) -> Option<&Entry> {
    let valid = rows.iter().filter(|entry| entry.since <= at && at < entry.until);
    valid.max_by_key(|entry| {
        let cost = entry.rate.as_ref().filter(|_| rows.len() > 1).map(Rate::typical_cost);
        (entry.origin, entry.since, std::cmp::Reverse(entry.until), cost)
    })
}

fn rate_at(rows: &[Entry], at: ClusterTime, previous: &Rates) -> Option<Rate> {
    let first = rows.first()?;
    let prefix = format!("+{}", first.prefix);
    if first.since <= at {
        return Some(Rate { prefix, ..in_force(rows, at)?.rate.clone()? });
    }
    match first.rate.clone().zip(first.old_price) {
        Some((rate, per_minute)) => Some(Rate { prefix, per_minute, ..rate }),
        None => previous.rate(&prefix).filter(|rate| rate.prefix == prefix),
    }
}

/// The times at which the rates may change. If all rows start later, the deck stays as it is until the first one does.
fn dates(entries: &[Entry], since: ClusterTime) -> BTreeSet<ClusterTime> {
    // Sheets write "no end" as a date such as 9999-12-31.
    let horizon = since.plus_ms(50 * 365 * 24 * 3_600_000);
    let ends = entries.iter().map(|entry| entry.until).filter(|until| *until < horizon);
    let bounds = entries.iter().map(|entry| entry.since).chain(ends);
    let mut dates: BTreeSet<ClusterTime> = bounds.filter(|at| since < *at).collect();
    if entries.iter().any(|entry| entry.since <= since || entry.old_price.is_some()) {
        dates.insert(since);
    }
    dates
}

/// The versions in order. Empty if no row has a price at any time.
pub(super) fn build(
    entries: &[Entry],
    target: Target<'_>,
    notes: &mut RowNotes,
) -> Result<Vec<Version>, String> {
    let dates = dates(entries, target.since);
    if dates.len() > VERSIONS_MAX || dates.len().saturating_mul(entries.len()) > RATES_MAX {
        return Err(format!(
            "the rows need {} versions of the deck; the limit is {VERSIONS_MAX} versions and {RATES_MAX} rates in all",
            dates.len()
        ));
    }
    by_prefix(entries).for_each(|rows| note_omissions(rows, target.since, notes));
    let version = |since: ClusterTime| {
        let rates = by_prefix(entries).filter_map(|rows| rate_at(rows, since, target.previous)).collect();
        Version { since, rates }
    };
    let mut versions: Vec<Version> = dates.into_iter().map(version).collect();
    versions.dedup_by(|later, earlier| later.rates == earlier.rates);
    Ok(if versions.iter().all(|version| version.rates.is_empty()) { Vec::new() } else { versions })
}

fn note_omissions(rows: &[Entry], now: ClusterTime, notes: &mut RowNotes) {
    let current = in_force(rows, now);
    for entry in rows {
        let is_current = current.is_some_and(|current| std::ptr::eq(current, entry));
        let note = match entry.origin {
            _ if entry.until <= now => "rows that have ended are left out",
            _ if entry.rate.is_none() => {
                "blocked, deleted and unpriced rows give no price, so a shorter prefix applies if there is one"
            }
            _ if entry.since > now => "rows take effect at their later dates",
            Origin::Unknown if is_current => {
                "prices for certain callers apply to all, because no row is for all"
            }
            _ if is_current => continue,
            Origin::Unknown => "rows for certain callers are left out (name yours with --map callers=PREFIX)",
            _ => "rows that another row repeats or replaces are left out",
        };
        notes.add(note, || entry.describe());
    }
}
