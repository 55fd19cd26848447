//! Finds CDRs in the index. A stream has them in the order of their ends, so the start times of periods overlap.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use tandem_state::archive::Stream;
use tandem_state::{CallId, ClusterTime, TenantId};

use super::{Index, Order, Part, Row, keys, last_number};
use crate::archive::ArchiveError;
use crate::archive::runs::{self, Position};

/// A CDR's start time and sequence number, and its tenant if the row names it.
type CdrRow = (Position, Option<TenantId>);

/// A range of CDRs, newest first.
#[derive(Debug, Clone, Copy, Default)]
pub struct CdrRange {
    pub tenant: Option<TenantId>,
    pub since: Option<ClusterTime>,
    pub until: Option<ClusterTime>,
    /// Only CDRs whose start time and sequence number sort below these.
    pub before: Option<(ClusterTime, u64)>,
}

impl CdrRange {
    pub fn contains(&self, start: ClusterTime) -> bool {
        self.since.is_none_or(|since| start >= since) && self.until.is_none_or(|until| start < until)
    }

    fn positions(&self) -> Range<Position> {
        let until = (self.until.unwrap_or(ClusterTime(u64::MAX)), 0);
        (self.since.unwrap_or_default(), 0)..self.before.map_or(until, |before| before.min(until))
    }
}

/// The newest CDRs that a query has found so far.
struct Newest {
    wanted: Range<Position>,
    limit: usize,
    found: BTreeMap<Position, Option<TenantId>>,
}

impl Newest {
    /// No CDR below this position can change the result.
    fn least(&self) -> Position {
        let oldest = self.found.keys().next().filter(|_| self.found.len() == self.limit);
        oldest.copied().unwrap_or(self.wanted.start)
    }

    fn add(&mut self, position: Position, tenant: Option<TenantId>) {
        if self.wanted.contains(&position) {
            self.found.insert(position, tenant);
        }
        if self.found.len() > self.limit {
            self.found.pop_first();
        }
    }
}

impl Index {
    /// Start times and sequence numbers of CDRs, newest start first.
    pub fn cdrs(&self, range: &CdrRange, limit: usize) -> Result<Vec<Position>, ArchiveError> {
        let found = self.cdrs_under(&[keys::cdr_prefix(range.tenant)], range, limit)?;
        Ok(found.into_iter().map(|(position, _)| position).collect())
    }

    /// The CDRs in the range of these tenants, or of all, newest first.
    pub(crate) fn cdrs_of_tenants(
        &self,
        tenants: Option<&BTreeSet<TenantId>>,
        range: &CdrRange,
        limit: usize,
    ) -> Result<Vec<CdrRow>, ArchiveError> {
        let scopes = tenants.map_or_else(|| vec![None], |all| all.iter().copied().map(Some).collect());
        self.cdrs_under(&Vec::from_iter(scopes.into_iter().map(keys::cdr_prefix)), range, limit)
    }

    /// The CDRs in the range whose keys are `prefix start seq`, newest first.
    pub(crate) fn cdrs_under(
        &self,
        prefixes: &[Vec<u8>],
        range: &CdrRange,
        limit: usize,
    ) -> Result<Vec<CdrRow>, ArchiveError> {
        let mut newest = Newest { wanted: range.positions(), limit, found: BTreeMap::new() };
        if newest.wanted.is_empty() || limit == 0 {
            return Ok(Vec::new());
        }
        for part in self.parts(Stream::Cdrs).iter().rev() {
            for prefix in prefixes {
                if part.overlaps(&(newest.least().0..newest.wanted.end.0.plus_ms(1))) {
                    self.add_newest(part, prefix, &mut newest)?;
                }
            }
        }
        Ok(newest.found.into_iter().rev().collect())
    }

    fn add_newest(&self, part: &Part<'_>, prefix: &[u8], newest: &mut Newest) -> Result<(), ArchiveError> {
        let end = (runs::window_end(newest.wanted.end.0), u64::MAX);
        for row in part.rows(keys::cdr(prefix, newest.least())..keys::cdr(prefix, end), Order::Descending) {
            let (key, value) = row?;
            let Some(last) = key.get(prefix.len()..).and_then(runs::position) else { continue };
            if last < newest.least() {
                break;
            }
            // A row of the catalogue has one CDR, and its value is the tenant.
            let tenant = <[u8; 4]>::try_from(&*value).ok().map(|id| TenantId(u32::from_be_bytes(id)));
            self.retained_cdrs(last, &value).for_each(|position| newest.add(position, tenant));
        }
        Ok(())
    }

    fn retained_cdrs(&self, last: Position, value: &[u8]) -> impl Iterator<Item = Position> {
        let first = self.first(Stream::Cdrs);
        runs::cdrs(last, value).filter(move |(_, seq)| *seq >= first)
    }

    /// Sequence numbers of a tenant's CDRs that have a term of the catalogue and started at these times, oldest first.
    pub(crate) fn oldest_with_term(
        &self,
        prefix: &[u8],
        tenant: TenantId,
        times: Range<ClusterTime>,
        limit: usize,
    ) -> Result<Vec<u64>, ArchiveError> {
        let keys = keys::cdr(prefix, (times.start, 0))..keys::cdr(prefix, (times.end, 0));
        let (first, mut found) = (self.first(Stream::Cdrs), Vec::new());
        let is_own = |(key, value): &Row| **value == tenant.0.to_be_bytes() && last_number(key) >= first;
        for part in self.parts(Stream::Cdrs).iter().filter(|part| part.overlaps(&times)) {
            let rows = part.rows(keys.clone(), Order::Ascending);
            for row in rows.filter(|row| row.as_ref().map_or(true, is_own)).take(limit) {
                found.push(row?.0);
            }
        }
        found.sort_unstable();
        Ok(found.iter().take(limit).map(|key| last_number(key)).collect())
    }

    /// The time in which all CDRs started.
    pub(crate) fn cdr_span(&self) -> Result<Option<Range<ClusterTime>>, ArchiveError> {
        let mut first: Option<ClusterTime> = None;
        for part in self.parts(Stream::Cdrs) {
            let is_earlier = first.is_none_or(|first| part.times().start < first);
            let keys = vec![b'A']..vec![if is_earlier { b'B' } else { b'A' }];
            for row in part.rows(keys, Order::Ascending) {
                let (key, value) = row?;
                let Some(last) = key.get(1..).and_then(runs::position) else { continue };
                if first.is_some_and(|first| last.0 > runs::window_end(first)) {
                    break;
                }
                first = self.retained_cdrs(last, &value).map(|(start, _)| start).chain(first).min();
            }
        }
        let last = self.cdrs(&CdrRange::default(), 1)?.pop();
        Ok(first.zip(last).map(|(first, (last, _))| first..last.plus_ms(1)))
    }

    /// Sequence numbers of a call's CDRs, by attempt. The search ends at the first period that is older than the call.
    pub fn cdrs_of_call(&self, call: CallId) -> Result<Vec<u64>, ArchiveError> {
        let (prefix, mut found) = (keys::call(call), Vec::new());
        let keys = prefix.clone()..[&prefix[..], &[u8::MAX; 12]].concat();
        for part in self.parts(Stream::Cdrs).iter().rev() {
            let known = found.len();
            for row in part.rows(keys.clone(), Order::Ascending) {
                found.push(row?.0);
            }
            if known > 0 && found.len() == known {
                break;
            }
        }
        found.sort_unstable();
        Ok(found.iter().map(|key| last_number(key)).filter(|seq| *seq >= self.first(Stream::Cdrs)).collect())
    }
}
