//! Retention of imported records (decision 0068).
//!
//! A stream expires in the order in which it was written, so an imported record waits behind younger ones. Until the
//! floor reaches it, an erasure that names nobody blanks all parties in it.

use std::ops::Range;

use tandem_callflow::reason;

use super::{Erasure, Holds, Person, RetainedData};
use crate::apply::{ApplyStep, Publication};
use crate::archive::{ArchivePayload, ArchiveRecord, Stream};
use crate::bounds::DAY_MS;
use crate::calls::Cdr;
use crate::ids::{ClusterTime, TenantId};
use crate::numbers::class::country;
use crate::outcome::{Outcome, Refusal};
use crate::queues::log::{QueueEntry, QueueRecord};
use crate::tables::State;

/// Each erasure makes every node read its archive, so one follows another after this fraction of the retention time,
/// and after [`STEP_MAX_MS`] at most.
const STEPS: u64 = 20;
const STEP_MAX_MS: u64 = 30 * DAY_MS;

pub(super) fn step_ms(keep_ms: u64) -> u64 {
    (keep_ms / STEPS).min(STEP_MAX_MS)
}

/// The imported records that may have become too old.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DueImports {
    /// Each imported tenant, with the times that no earlier erasure has covered for it.
    pub tenants: Vec<(TenantId, Range<ClusterTime>)>,
    until: ClusterTime,
}

impl DueImports {
    /// `None` if no import waits for the floor, or if it is too early for another erasure.
    pub fn of(state: &State) -> Option<DueImports> {
        let keep_ms =
            state.retention_ms(RetainedData::Cdrs).filter(|_| !super::legacy::keeps_imports(state))?;
        let last = state.privacy.erasures.values().rev().find_map(|one| Some((one.at, one.imported_until?)));
        if last.is_some_and(|(at, _)| state.time.since_ms(at) < step_ms(keep_ms)) {
            return None;
        }
        let floor = state.privacy.edits(Stream::Cdrs).floor.until;
        let waiting = Vec::from_iter(state.imports.arrivals().filter(|(_, arrived)| *arrived >= floor));
        let uninvoiced =
            waiting.iter().filter_map(|(tenant, _)| super::expiry::uninvoiced_since(state, *tenant));
        let until = uninvoiced.fold(ClusterTime(state.time.0.saturating_sub(keep_ms)), ClusterTime::min);
        let since = |arrived| last.filter(|(at, _)| arrived < *at).map_or(ClusterTime(0), |(_, until)| until);
        let tenants = waiting.into_iter().map(|(tenant, arrived)| (tenant, since(arrived)..until));
        let tenants = Vec::from_iter(tenants.filter(|(_, times)| !times.is_empty()));
        (!tenants.is_empty()).then_some(DueImports { tenants, until })
    }
}

pub(super) fn expire(state: &mut State, step: &mut ApplyStep<'_>) -> Outcome {
    let due = DueImports::of(state).filter(|_| state.privacy.open_erasures().next().is_none());
    let due = due.ok_or(Refusal::Conflict(reason!(WrongState, "no imported records are due")))?;
    step.effects.push(Publication::Audit(format!("blank imported calls before {}", due.until.rfc3339())));
    let nobody = Erasure::of(step, Person::default(), Holds::of(state));
    Ok(state.privacy.add_erasure(Erasure { imported_until: Some(due.until), ..nobody }))
}

/// Blanks all parties of an imported CDR, or of a queue's record, from before `until`. Returns whether there were any.
pub(super) fn blank(record: &mut ArchiveRecord, until: ClusterTime) -> bool {
    let is_due = match &record.payload {
        ArchivePayload::Cdr(cdr) => cdr.is_imported() && cdr.start < until,
        ArchivePayload::Queue(one) => one.at < until,
        _ => false,
    };
    is_due && blank_parties(record)
}

pub(super) fn blank_parties(record: &mut ArchiveRecord) -> bool {
    let (tenant, mut numbers) = match &mut record.payload {
        ArchivePayload::Cdr(cdr) => (cdr.tenant, parties_of(cdr)),
        ArchivePayload::Queue(one) => (one.tenant, parties_in_queue(one)),
        _ => return false,
    };
    // A blanked destination keeps its country code.
    let is_blank = |number: &str| number.is_empty() || (number.starts_with('+') && country(number) == number);
    numbers.retain(|number| !is_blank(number));
    Person { tenant, numbers, ..Person::default() }.blank_all(record)
}

fn parties_of(cdr: &mut Cdr) -> Vec<String> {
    let mut numbers = vec![cdr.from.number.clone(), cdr.to.number.clone()];
    if let Some(summary) = &mut cdr.summary {
        numbers.extend(summary.from.iter().map(|from| from.number.clone()));
        numbers.extend(summary.timeline.numbers_mut().map(|number| number.clone()));
    }
    numbers.extend(cdr.carriers.iter().flat_map(|one| [one.caller_id.clone(), one.forwarded_origin.clone()]));
    numbers.extend(cdr.provenance.iter().flat_map(|one| one.numbers().map(str::to_owned)));
    numbers
}

fn parties_in_queue(record: &QueueRecord) -> Vec<String> {
    let mut numbers = vec![record.agent.clone()];
    if let QueueEntry::Call(call) = &record.entry {
        numbers.extend([call.caller.clone(), call.dialled.clone()]);
    }
    if let QueueEntry::Note(note) = &record.entry {
        numbers.extend_from_slice(&note.parties);
    }
    numbers
}
