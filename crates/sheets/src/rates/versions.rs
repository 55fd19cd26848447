//! Decides which row prices each prefix at each time, and builds one version of the deck for each date.

use std::collections::{BTreeMap, BTreeSet};

use tandem_state::billing::money::Money;
use tandem_state::billing::origin::Jurisdiction;
use tandem_state::billing::rates::Rates;
use tandem_state::config::Rate;
use tandem_state::{ClusterTime, Message, message};

use super::origins::Origins;
use super::row::unclear_date;
use super::{Target, Version};
use crate::errors::RowErrors;
use crate::report::RowNotes;
use crate::{Answer, advise};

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
    /// A group of callers that the mapping does not define.
    Unknown,
    /// All callers, or those that the entry's `origins` select.
    Any,
    /// The deck's callers, matched by this many digits.
    Own(usize),
}

/// One row's price and validity for one prefix.
#[derive(Debug)]
pub(super) struct Entry<'a> {
    /// The E.164 digits, which never start with zero.
    pub(super) prefix: u64,
    pub(super) origins: Origins,
    pub(super) jurisdiction: Option<Jurisdiction>,
    pub(super) name: &'a str,
    pub(super) line: usize,
    pub(super) origin: Origin,
    pub(super) since: ClusterTime,
    /// `since` is in the past, but day and month may be swapped.
    pub(super) is_since_unclear: bool,
    pub(super) until: ClusterTime,
    /// `None` if the row withdraws the prefix. The rate's own prefix, name and conditions are empty.
    pub(super) rate: Option<Rate>,
    /// The price per minute before `since`.
    pub(super) old_price: Option<Money>,
}

impl Entry<'_> {
    /// Entries with the same key price the same calls.
    fn key(&self) -> (u64, Option<Jurisdiction>, &[String]) {
        (self.prefix, self.jurisdiction, &*self.origins)
    }

    /// Gives a rate this entry's prefix, name and conditions.
    fn completed(&self, rate: Rate) -> Rate {
        let (prefix, name) = (format!("+{}", self.prefix), self.name.replace(char::is_control, " "));
        Rate { prefix, name, origins: self.origins.to_vec(), jurisdiction: self.jurisdiction, ..rate }
    }

    fn describe(&self) -> String {
        format!("+{} (line {})", self.prefix, self.line)
    }
}

fn by_key<'e, 'a>(entries: &'e [Entry<'a>]) -> impl Iterator<Item = &'e [Entry<'a>]> {
    entries.chunk_by(|one, other| one.key() == other.key())
}

/// Sorts the entries by prefix and date, drops those for other callers, and reports those that contradict each other.
pub(super) fn resolve<'a>(
    mut entries: Vec<Entry<'a>>,
    errors: &mut RowErrors,
    notes: &mut RowNotes,
) -> Vec<Entry<'a>> {
    entries.sort_unstable_by(|one, other| {
        (one.key(), one.since, one.line).cmp(&(other.key(), other.since, other.line))
    });
    entries.retain(|entry| {
        if entry.origin == Origin::Other {
            notes.add("rows for other callers are left out", || entry.describe());
        }
        entry.origin != Origin::Other
    });
    for rows in entries.chunk_by(|one, other| (one.key(), one.since) == (other.key(), other.since)) {
        check_contradictions(rows, errors);
    }
    entries.chunk_by(|one, other| one.prefix == other.prefix).for_each(|rows| check_overlaps(rows, errors));
    for rows in by_key(&entries) {
        let is_order_needed = rows.first().map(|first| first.since) != rows.last().map(|last| last.since);
        for entry in rows.iter().filter(|entry| is_order_needed && entry.is_since_unclear) {
            errors.add(entry.line, "", "", unclear_date().between("the effective date ", ""));
        }
    }
    entries
}

/// Checks rows with the same prefix and effective date.
fn check_contradictions(rows: &[Entry<'_>], errors: &mut RowErrors) {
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

/// Checks that two rows of a prefix, with different lists of origins, do not give one origin two prices at once.
fn check_overlaps(rows: &[Entry<'_>], errors: &mut RowErrors) {
    if rows.iter().filter(|entry| !entry.origins.is_empty()).nth(1).is_none() {
        return;
    }
    // The row that has come last, which among those with the same origins is the latest.
    let mut seen: BTreeMap<(Option<Jurisdiction>, &str), &Entry<'_>> = BTreeMap::new();
    for entry in rows {
        let contradicts = |first: &&Entry<'_>| {
            let is_concurrent = first.since < entry.until && entry.since < first.until;
            is_concurrent && first.origins != entry.origins && first.rate != entry.rate
        };
        let mut before = entry
            .origins
            .iter()
            .filter_map(|origin| seen.insert((entry.jurisdiction, origin.as_str()), entry));
        let rival = before.find(contradicts);
        if let Some(first) = rival {
            let pair = format!("+{} has an origin that is also on line {}", entry.prefix, first.line);
            errors.add_message(entry.line, &pair, "with another price");
        }
    }
}

/// The row that applies at a time: the most suitable origin, then the latest start, the earliest end, the top price.
fn in_force<'e, 'a>(rows: &'e [Entry<'a>], at: ClusterTime) -> Option<&'e Entry<'a>> {
    let valid = rows.iter().filter(|entry| entry.since <= at && at < entry.until);
    valid.max_by_key(|entry| {
        let cost = entry.rate.as_ref().filter(|_| rows.len() > 1).map(Rate::typical_cost);
        (entry.origin, entry.since, std::cmp::Reverse(entry.until), cost)
    })
}

fn rate_at(rows: &[Entry<'_>], at: ClusterTime, previous: &Rates) -> Option<Rate> {
    let first = rows.first()?;
    if first.since <= at {
        let entry = in_force(rows, at)?;
        return Some(entry.completed(entry.rate.clone()?));
    }
    match first.rate.clone().zip(first.old_price) {
        Some((rate, per_minute)) => Some(first.completed(Rate { per_minute, barred: false, ..rate })),
        None => previous_rate(first, previous),
    }
}

/// The rate with which the deck prices an entry's calls under the same prefix, before the entry starts.
fn previous_rate(entry: &Entry<'_>, previous: &Rates) -> Option<Rate> {
    let prefix = format!("+{}", entry.prefix);
    let mut rates = previous.rates_for(&prefix);
    rates.retain(|rate| rate.prefix == prefix);
    let is_same = |rate: &&Rate| rate.jurisdiction == entry.jurisdiction && *rate.origins == *entry.origins;
    let rate = rates.iter().find(is_same).or_else(|| rates.iter().find(|rate| !rate.has_conditions()))?;
    Some(Rate { origins: entry.origins.to_vec(), jurisdiction: entry.jurisdiction, ..rate.clone() })
}

/// The times at which the rates may change. If all rows start later, the deck stays as it is until the first one does.
fn dates(entries: &[Entry<'_>], since: ClusterTime) -> BTreeSet<ClusterTime> {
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
    entries: &[Entry<'_>],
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
    by_key(entries).for_each(|rows| note_omissions(rows, target.since, notes));
    let version = |since: ClusterTime| {
        let rates = by_key(entries).filter_map(|rows| rate_at(rows, since, target.previous)).collect();
        Version { since, rates }
    };
    let mut versions: Vec<Version> = dates.into_iter().map(version).collect();
    versions.dedup_by(|later, earlier| later.rates == earlier.rates);
    Ok(if versions.iter().all(|version| version.rates.is_empty()) { Vec::new() } else { versions })
}

fn note_omissions(rows: &[Entry<'_>], now: ClusterTime, notes: &mut RowNotes) {
    let current = in_force(rows, now);
    for entry in rows {
        let is_current = current.is_some_and(|current| std::ptr::eq(current, entry));
        let note = match entry.origin {
            _ if entry.until <= now => "rows that have ended are left out",
            _ if entry.rate.is_none() => {
                "deleted and unpriced rows give no price, so a shorter prefix applies if there is one"
            }
            _ if is_current && entry.rate.as_ref().is_some_and(|rate| rate.barred) => {
                "blocked rows bar their prefixes"
            }
            _ if entry.since > now => "rows take effect at their later dates",
            Origin::Unknown if is_current => {
                "prices for certain callers apply to all, because no row is for all"
            }
            _ if is_current => continue,
            Origin::Unknown => {
                notes.add_message(ungrouped(), || entry.describe());
                continue;
            }
            _ => "rows that another row repeats or replaces are left out",
        };
        notes.add(note, || entry.describe());
    }
}

fn ungrouped() -> Message {
    let note = message!(callers_ungrouped, "rows for a group of callers are left out");
    advise!(note, " (define it, as in {})", Answer::open("group", "\"Zone 1: 33 49\""))
}
