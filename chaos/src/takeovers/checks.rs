//! Checks on the log's events, and on the final state: one CDR per call must be all that remains.

use tandem_state::archive::ArchivePayload;
use tandem_state::{Applied, EventKind, NodeId};

use super::work::Sim;
use crate::oracle::{Linearizability, Ownership, check};

impl Sim {
    /// Checks and records the result of an entry on the first replica that applies it.
    pub(super) fn observe_entry(&mut self, now_ms: u64, id: NodeId, applied: &Applied) -> Result<(), String> {
        let position = self.state(id).position;
        if position <= self.work.observer.applied_position {
            return Ok(());
        }
        self.work.observer.applied_position = position;
        for event in &applied.events {
            if let EventKind::CallAnswered(facts) = &event.kind
                && let Some(call) = self.state(id).calls.active().get(&facts.id)
            {
                let joined: Vec<_> = call.bridge.keys().copied().collect();
                self.work.observer.bridged_legs.extend(joined);
            }
            match &event.kind {
                EventKind::CallCreated(facts) => {
                    self.work.report.calls += 1;
                    self.work.observer.created.insert(facts.id);
                }
                EventKind::CallAnswered(_) => self.work.report.answered += 1,
                EventKind::CallMoved(facts, moved) => {
                    self.work.report.moved += 1;
                    self.work.report.waited += usize::from(moved.from == facts.node);
                    self.work.observer.record_take(facts.id, facts.node, moved.epoch, now_ms, Some(now_ms));
                }
                EventKind::CallEnded(facts, cause) if self.both_connected(facts.id) => {
                    return Err(format!(
                        "at {now_ms} ms the log ends call {} of n{} ({cause:?}) while both parties are connected",
                        facts.id, facts.node
                    ));
                }
                _ => {}
            }
        }
        for record in &applied.archive {
            if let ArchivePayload::Cdr(cdr) = &record.record.payload {
                self.work.observer.cdrs.entry(cdr.call).or_default().push(cdr.answer.is_some());
            }
        }
        Ok(())
    }

    /// Checks the final state after the fault-free period.
    pub(super) fn check_final_state(&self) -> Result<(), String> {
        let mut hashes = Vec::new();
        for (id, node) in &self.nodes {
            if let Some(call) = node.state.calls.active().values().next() {
                return Err(format!("after the fault-free period n{id} has a call in the log: {call:?}"));
            }
            let held = self.work.processes.get(id).and_then(|process| process.node.owned().values().next());
            if let Some(held) = held {
                return Err(format!("after the fault-free period n{id} still has {:?}", held.machine));
            }
            hashes.push((node.state.position, node.state.hash()));
        }
        // A replica may be one entry behind, so only hashes at equal positions are compared. The result of each entry
        // was already compared when it was applied.
        hashes.sort_unstable();
        hashes.dedup();
        if hashes.iter().zip(hashes.iter().skip(1)).any(|(one, other)| one.0 == other.0) {
            return Err(format!("replicas differ: {hashes:?}"));
        }
        if let Some(phone) = self.work.phones.iter().find(|phone| !phone.is_idle()) {
            return Err(format!("after the fault-free period a phone is not idle: {phone:#?}"));
        }
        self.one_cdr_each()?;
        self.ownership_is_linearizable()
    }

    fn one_cdr_each(&self) -> Result<(), String> {
        let observer = &self.work.observer;
        for call in observer.created.iter().chain(observer.cdrs.keys()) {
            let talked = observer.connected_calls.contains(call);
            match observer.cdrs.get(call).map(Vec::as_slice) {
                Some([answered]) if *answered || !talked => {}
                other => {
                    return Err(format!("call {call} (connected: {talked}) has the CDRs {other:?}"));
                }
            }
        }
        Ok(())
    }

    fn ownership_is_linearizable(&self) -> Result<(), String> {
        for (call, history) in &self.work.observer.histories {
            if check::<Ownership>(history) != Linearizability::Linearizable {
                return Err(format!("the ownership of call {call} is not linearizable: {history:?}"));
            }
        }
        Ok(())
    }
}
