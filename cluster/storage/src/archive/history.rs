//! Finds the CDRs of interactions, for the [call history](tandem_reports::history).
//!
//! A list walks candidate CDRs, newest first, and has each interaction at its oldest candidate. A cursor is therefore a
//! CDR's position, and no interaction comes twice.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::{Duration, Instant};

use tandem_reports::history::{
    CALLBACK_WITHIN_MS, Callback, Interaction, numbers, proves_answer, summary_numbers,
};
use tandem_reports::periods::{DAY_MS, HOUR_MS};
use tandem_state::{CallDirection, Cdr, ClusterTime, InteractionId, TenantId};

use super::catalog::{Term, plain_number, term_row};
use super::index::keys::{Rows, cdr_prefix};
use super::index::{ALWAYS, CdrRange, Index};
use super::runs::Position;
use super::{Archive, ArchiveError, parse_cursor};

/// The most CDRs of one interaction that are read.
const CDRS_MAX: usize = 1_000;
/// The candidates that are taken from the index at once.
const CHUNK: usize = 250;
/// Looking at this many rows of other tenants takes about as long as reading one interaction.
const ROWS_PER_READ: usize = 50;
/// A number's first CDR can start this long after its interaction, as for the target of a transfer.
const LATE_PARTY_MS: u64 = 4 * HOUR_MS;
/// A list looks for the other CDRs of an interaction this far before and after the one that it has found.
const INTERACTION_MS_MAX: u64 = 7 * DAY_MS;
/// The most CDRs of the caller's number that are read in search of a callback.
const CALLBACK_READS_MAX: usize = 200;

/// The interactions that a walk visits.
#[derive(Debug, Clone, Copy)]
pub enum Candidates<'a> {
    All,
    /// Those that have this number as a party, or as the dialled number.
    Number(&'a str),
    /// All unanswered ones, and some others.
    Unanswered,
    /// All unanswered inbound ones, and some others.
    UnansweredInbound,
}

impl Candidates<'_> {
    fn prefix(self, tenant: TenantId) -> Vec<u8> {
        match self {
            Candidates::All => cdr_prefix(Some(tenant)),
            Candidates::Number(number) => Term::Number(number).prefix(),
            Candidates::Unanswered => Term::Unanswered(tenant).prefix(),
            Candidates::UnansweredInbound => Term::UnansweredInbound(tenant).prefix(),
        }
    }

    /// The CDR at which an interaction is listed.
    fn anchor(self, cdrs: &[(u64, Cdr)]) -> Option<&(u64, Cdr)> {
        let is_candidate = |cdr: &Cdr| match self {
            Candidates::All | Candidates::Unanswered => true,
            Candidates::Number(wanted) => numbers(cdr).any(|one| plain_number(one) == plain_number(wanted)),
            Candidates::UnansweredInbound => cdr.direction == CallDirection::Inbound,
        };
        cdrs.iter().filter(|(_, cdr)| is_candidate(cdr)).min_by_key(|(seq, cdr)| (cdr.start, *seq))
    }
}

/// A walk through a tenant's interactions.
#[derive(Debug, Clone)]
pub struct HistoryQuery<'a> {
    pub tenant: TenantId,
    /// All interactions that started in this period are visited, and some near it.
    pub period: Range<ClusterTime>,
    pub candidates: Candidates<'a>,
    /// Where the previous walk ended.
    pub cursor: Option<&'a str>,
    /// The walk ends early once it has read `reads_min` interactions, and has taken `budget`.
    pub reads_min: usize,
    pub budget: Duration,
}

/// Receives the CDRs of one interaction. Returns false to leave it for the next walk.
type Visit<'a> = &'a mut dyn FnMut(Vec<Cdr>) -> Result<bool, ArchiveError>;

/// The catalogue's rows for consecutive CDRs and their sequence numbers. A call whose CDRs are not all among them can
/// count as unanswered although it was answered.
pub(super) fn history_rows(cdrs: &[(u64, Cdr)]) -> Rows {
    let mut rows = Rows::new();
    for call in cdrs.chunk_by(|(_, one), (_, next)| one.call == next.call) {
        for (seq, cdr) in call {
            let terms = summary_numbers(cdr).map(Term::Number).chain([Term::Interaction(cdr.interaction)]);
            rows.extend(terms.map(|term| term_row(term, *seq, cdr)));
        }
        if proves_answer(call.iter().map(|(_, cdr)| cdr)) {
            continue;
        }
        let first = Candidates::Unanswered.anchor(call);
        rows.extend(first.map(|(seq, cdr)| term_row(Term::Unanswered(cdr.tenant), *seq, cdr)));
        let inbound = Candidates::UnansweredInbound.anchor(call);
        rows.extend(inbound.map(|(seq, cdr)| term_row(Term::UnansweredInbound(cdr.tenant), *seq, cdr)));
    }
    rows
}

impl Archive {
    /// A reader of the call history, which has every CDR that was applied before the call, unless older ones are still
    /// [being added](HistoryReader::has_all_since).
    pub fn history(&self) -> Result<HistoryReader<'_>, ArchiveError> {
        let index = self.current_history()?;
        // CDRs are in the order of their ends. An interaction that has a missing one can have later ones too.
        let newest_missing =
            self.history_gap(index.open())?.next_back().map(|seq| self.cdr(seq)).transpose()?;
        let complete_since = newest_missing.map_or(ClusterTime(0), |cdr| cdr.end.plus_ms(LATE_PARTY_MS));
        Ok(HistoryReader { archive: self, index, complete_since })
    }
}

/// Reads the CDRs of interactions. Its methods block on file reads.
#[derive(Debug)]
pub struct HistoryReader<'a> {
    archive: &'a Archive,
    index: Index,
    complete_since: ClusterTime,
}

impl HistoryReader<'_> {
    /// Whether the index has all interactions that started at or after this time. A walk leaves out the others.
    pub fn has_all_since(&self, time: ClusterTime) -> bool {
        time >= self.complete_since
    }

    /// The CDRs of an interaction.
    pub fn cdrs_of(&self, tenant: TenantId, id: InteractionId) -> Result<Vec<Cdr>, ArchiveError> {
        Ok(self.numbered_cdrs(tenant, id, ALWAYS)?.into_iter().map(|(_, cdr)| cdr).collect())
    }

    /// Visits interactions, newest first. Returns the cursor from which to go on, unless it has seen all.
    pub fn walk(&self, query: &HistoryQuery<'_>, visit: Visit<'_>) -> Result<Option<String>, ArchiveError> {
        let late_ms = if matches!(query.candidates, Candidates::Number(_)) { LATE_PARTY_MS } else { 0 };
        let since = query.period.start.max(self.complete_since);
        let until = ClusterTime(query.period.end.0.saturating_add(late_ms));
        let before = query.cursor.map(parse_cursor).transpose()?;
        let mut range =
            CdrRange { tenant: Some(query.tenant), since: Some(since), until: Some(until), before };
        let prefix = [query.candidates.prefix(query.tenant)];
        let (began, mut known, mut rows) = (Instant::now(), BTreeMap::new(), 0);
        loop {
            let found = self.index.cdrs_under(&prefix, &range, CHUNK)?;
            for (position, tenant) in &found {
                let is_late =
                    rows > query.reads_min.saturating_mul(ROWS_PER_READ) && began.elapsed() > query.budget;
                let is_own = tenant.is_none_or(|tenant| tenant == query.tenant) && !is_late;
                let cdrs = if is_own { self.listed_at(*position, query, &mut known)? } else { None };
                rows += if cdrs.is_some() { ROWS_PER_READ } else { 1 };
                if is_late || !cdrs.map_or(Ok(true), &mut *visit)? {
                    return Ok(Some(cursor_at(*position)));
                }
            }
            if found.len() < CHUNK {
                return Ok(None);
            }
            range.before = found.last().map(|(position, _)| *position);
        }
    }

    /// The callback for an interaction: the first that was answered, or else the latest.
    pub fn callback(&self, tenant: TenantId, call: &Interaction) -> Result<Option<Callback>, ArchiveError> {
        let period = call.start..call.end.plus_ms(CALLBACK_WITHIN_MS);
        let mut latest = None;
        let of_caller = Term::Number(&call.from.number).prefix();
        for seq in self.index.oldest_with_term(&of_caller, tenant, period, CALLBACK_READS_MAX)? {
            match Callback::of(call, &self.archive.cdr(seq)?) {
                Some(callback) if callback.is_answered => return Ok(Some(callback)),
                found => latest = found.or(latest),
            }
        }
        Ok(latest)
    }

    /// The CDRs of the interaction that is listed at this CDR. `known` has the answer for the CDRs that were read before.
    fn listed_at(
        &self,
        (start, seq): Position,
        query: &HistoryQuery<'_>,
        known: &mut BTreeMap<u64, Option<Vec<Cdr>>>,
    ) -> Result<Option<Vec<Cdr>>, ArchiveError> {
        if !known.contains_key(&seq) {
            let near =
                ClusterTime(start.0.saturating_sub(INTERACTION_MS_MAX))..start.plus_ms(INTERACTION_MS_MAX);
            let cdrs = self.numbered_cdrs(query.tenant, self.archive.cdr(seq)?.interaction, near)?;
            let anchor = query.candidates.anchor(&cdrs).map(|(anchor, _)| *anchor);
            known.extend(cdrs.iter().map(|(other, _)| (*other, None)));
            known.extend(anchor.map(|anchor| (anchor, Some(cdrs.into_iter().map(|(_, cdr)| cdr).collect()))));
        }
        Ok(known.remove(&seq).flatten())
    }

    fn numbered_cdrs(
        &self,
        tenant: TenantId,
        id: InteractionId,
        started: Range<ClusterTime>,
    ) -> Result<Vec<(u64, Cdr)>, ArchiveError> {
        let found =
            self.index.oldest_with_term(&Term::Interaction(id).prefix(), tenant, started, CDRS_MAX)?;
        found.into_iter().map(|seq| Ok((seq, self.archive.cdr(seq)?))).collect()
    }
}

/// The cursor of a page that begins with this CDR.
fn cursor_at((start, seq): Position) -> String {
    format!("{}.{}", start.0, seq.saturating_add(1))
}

#[cfg(test)]
mod tests {
    use tandem_state::archive::{ArchivePayload, Stream};

    use super::*;
    use crate::archive::fixture::{CDRS, OTHER, Replica, cdr};

    const ACME: TenantId = TenantId(1);

    /// The number of CDRs of each interaction, through walks that have no time.
    fn sizes(node: &Replica, candidates: Candidates<'_>) -> Vec<usize> {
        let (archive, mut sizes, mut next) = (node.archive(), Vec::new(), None::<String>);
        loop {
            let (period, cursor) = (ClusterTime(0)..ClusterTime(u64::MAX), next.as_deref());
            let query = HistoryQuery {
                tenant: ACME,
                period,
                candidates,
                cursor,
                reads_min: 0,
                budget: Duration::ZERO,
            };
            let mut visit = |cdrs: Vec<Cdr>| {
                sizes.push(cdrs.len());
                Ok(true)
            };
            let rest = archive.history().unwrap().walk(&query, &mut visit).unwrap();
            if rest.is_none() {
                return sizes;
            }
            next = rest;
        }
    }

    #[test]
    fn a_history_that_is_far_behind_lists_new_calls_at_once_and_adds_the_older_ones_later() {
        let mut node = Replica::filled();
        let index = node.archive().shared.current_index().unwrap();
        node.archive().skip_history(index.open(), CDRS, 0).unwrap();
        let ArchivePayload::Cdr(mut new) = cdr(CDRS, 1, OTHER) else { panic!() };
        (new.interaction, new.start, new.end) = (InteractionId(2), ClusterTime(DAY_MS), ClusterTime(DAY_MS));
        node.add(ArchivePayload::Cdr(new), Stream::Cdrs);
        let has_all_since = |ms: u64| node.archive().history().unwrap().has_all_since(ClusterTime(ms));
        let all = [Candidates::All, Candidates::Number(OTHER), Candidates::UnansweredInbound];
        assert_eq!(all.map(|candidates| sizes(&node, candidates)), [[1]; 3]);
        assert_eq!([0, DAY_MS].map(has_all_since), [false, true]);

        while node.archive().update_catalog().unwrap() > 0 {}
        assert_eq!(all.map(|candidates| sizes(&node, candidates)), [[1, 30]; 3]);
        assert!(has_all_since(0));
    }

    #[test]
    fn walks_that_end_early_list_each_interaction_once_and_without_its_expired_cdrs() {
        let mut node = Replica::filled();
        for (seq, tenant) in [(CDRS, 1), (CDRS + 1, 2)] {
            let ArchivePayload::Cdr(mut later) = cdr(seq, tenant, OTHER) else { panic!() };
            later.interaction = InteractionId(2);
            node.add(ArchivePayload::Cdr(later), Stream::Cdrs);
        }
        let all = [Candidates::All, Candidates::Number(OTHER), Candidates::UnansweredInbound];
        assert_eq!(all.map(|candidates| sizes(&node, candidates)), [[1, 30]; 3]);
        node.expire(20);
        assert_eq!(all.map(|candidates| sizes(&node, candidates)), [[1, 10]; 3]);
        node.archive().remove_expired(&node.state).unwrap();
        assert_eq!(all.map(|candidates| sizes(&node, candidates)), [[1, 10]; 3]);
    }
}
