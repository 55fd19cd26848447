//! Each attempt of an ended or refused call has one CDR, and there are no others. A CDR's timestamps are in order, and
//! its durations match them.

use std::collections::{BTreeMap, BTreeSet};

use tandem_state::{CallChange, CallId, Cdr, Command};

use super::CheckResult;
use crate::world::history::History;
use crate::world::replica::Replica;

pub(super) fn one_per_attempt(history: &History, replicas: &[&Replica]) -> CheckResult {
    let mut expected = attempts(history);
    if let Some(replica) = replicas.first() {
        expected.retain(|call, _| !replica.state.calls.active().contains_key(call));
    }
    let mut written: BTreeMap<CallId, BTreeSet<u32>> = BTreeMap::new();
    for cdr in history.cdrs() {
        times_are_in_order(cdr)?;
        if !written.entry(cdr.call).or_default().insert(cdr.attempt) {
            return Err(format!("CDR {} is duplicated", cdr.id));
        }
    }
    for (call, attempts) in &expected {
        if written.get(call) != Some(attempts) {
            return Err(format!("call {call} has attempts {attempts:?} but CDRs {:?}", written.get(call)));
        }
    }
    match written.keys().find(|call| !expected.contains_key(*call)) {
        Some(call) => Err(format!("call {call} has a CDR but did not end")),
        None => Ok(()),
    }
}

/// The attempts of each call according to the accepted proposals, counted independently of `apply`.
fn attempts(history: &History) -> BTreeMap<CallId, BTreeSet<u32>> {
    let mut calls: BTreeMap<CallId, BTreeSet<u32>> = BTreeMap::new();
    let mut accepted: Vec<_> = history.first_outcomes().into_values().filter(|(_, _, o)| o.is_ok()).collect();
    accepted.sort_by_key(|(position, _, _)| *position);
    let mut add = |call: CallId, change: &CallChange| {
        calls.entry(call).or_default().extend(change.attempts.iter().map(|attempt| attempt.number));
    };
    for (_, proposal, _) in accepted {
        match &proposal.command {
            Command::CreateCall { call, .. } => add(call.id, &call.change),
            Command::Checkpoint { call, change, .. }
            | Command::MoveCall { call, change, .. }
            | Command::EndCall { call, change, .. } => add(*call, change),
            Command::RefuseCall { refused, .. } => add(refused.id, &CallChange::default()),
            Command::Tick
            | Command::StepTime { .. }
            | Command::RaiseApplyVersion { .. }
            | Command::NodeStarted { .. }
            | Command::NodeRemoved { .. }
            | Command::Configure { .. }
            | Command::ConfigureIf(_)
            | Command::StoreResponse(_)
            | Command::LockKey { .. }
            | Command::Bind { .. }
            | Command::Unbind { .. }
            | Command::Audit { .. }
            | Command::Renew { .. }
            | Command::ExpireLease { .. }
            | Command::EndLease { .. }
            | Command::Salvage { .. }
            | Command::Drain { .. }
            | Command::ServeSip { .. }
            | Command::ReportAuthFailures { .. }
            | Command::OfferCalls { .. }
            | Command::RingGroup(..)
            | Command::LiftBan { .. }
            | Command::Time(_)
            | Command::Emergency(_)
            | Command::RegisterAddress(_)
            | Command::Alerts(_)
            | Command::Trash(_)
            | Command::Import(_)
            | Command::Move(_)
            | Command::Survival(_)
            | Command::Queue(..)
            | Command::SetTrunkRegistration { .. }
            | Command::JoinInteraction { .. }
            | Command::Privacy(_)
            | Command::PostEntry { .. }
            | Command::LiftBlock { .. }
            | Command::Rerate { .. }
            | Command::SetAgentStatus { .. }
            | Command::Moderate { .. }
            | Command::SetRecording { .. }
            | Command::OpenPeriods { .. }
            | Command::Invoice { .. }
            | Command::AdvanceFeed { .. }
            | Command::Advance(_)
            | Command::Commerce(_)
            | Command::Integration(_)
            | Command::UseClusterKey { .. } => {}
        }
    }
    for attempts in calls.values_mut().filter(|attempts| attempts.is_empty()) {
        attempts.insert(1);
    }
    calls
}

fn times_are_in_order(cdr: &Cdr) -> CheckResult {
    let answer = cdr.answer.unwrap_or(cdr.start);
    let ordered = cdr.start <= answer && answer <= cdr.end;
    let billed = match cdr.answer {
        Some(answer) => ((cdr.end.since_ms(answer) + 500) / 1000).max(1),
        None => 0,
    };
    if ordered && u64::from(cdr.billed_s) == billed && cdr.duration_s >= cdr.billed_s {
        return Ok(());
    }
    Err(format!("{}: {:?} {:?} {:?}, billed {}", cdr.id, cdr.start, cdr.answer, cdr.end, cdr.billed_s))
}
