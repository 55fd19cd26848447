//! Acknowledged commands are applied exactly once. Each acknowledged call was created once, and has one CDR if its end
//! was acknowledged too. No call was created twice or has two CDRs.

use std::collections::BTreeMap;

use tandem_state::{CallId, EventKind, State};

use super::CheckResult;
use super::replicas::Archived;
use crate::record::Recorder;

pub(crate) fn applied_once(record: &Recorder, archived: &Archived, state: &State) -> CheckResult {
    let mut created: BTreeMap<CallId, usize> = BTreeMap::new();
    for event in &archived.events {
        if let EventKind::CallCreated(call) = &event.kind {
            *created.entry(call.id).or_default() += 1;
        }
    }
    let mut written: BTreeMap<CallId, usize> = BTreeMap::new();
    for cdr in &archived.cdrs {
        *written.entry(cdr.call).or_default() += 1;
    }
    let recorded = record.recorded();
    if let Some((call, times)) = created.iter().find(|(_, times)| **times > 1) {
        return Err(format!("{call:?} was created {times} times"));
    }
    if let Some((call, times)) = written.iter().find(|(_, times)| **times > 1) {
        return Err(format!("{call:?} has {times} CDRs"));
    }
    if let Some(lost) = recorded.created.iter().find(|call| !created.contains_key(*call)) {
        return Err(format!("{lost:?} was acknowledged and is lost"));
    }
    if let Some(lost) = recorded.ended.iter().find(|call| !written.contains_key(*call)) {
        return Err(format!("the end of {lost:?} was acknowledged and it has no CDR"));
    }
    let gone =
        created.keys().find(|call| !written.contains_key(*call) && !state.calls.active().contains_key(*call));
    gone.map_or(Ok(()), |call| Err(format!("{call:?} is not active and has no CDR")))
}
