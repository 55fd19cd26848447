//! The messages of fast detection. Each direction of each link loses and delays them on its own, whatever the log does.

use std::collections::BTreeMap;
use std::ops::Range;

use tandem_state::nodes::lease::{BEAT_MS, Beat, Suspicion};
use tandem_state::{Incarnation, NodeId};

use super::{SimEvent, Work, World};
use crate::leases::Mutant;

/// One process of a node.
type Process = (NodeId, Incarnation);

pub(crate) enum Message {
    /// A holder's timer.
    Due,
    /// With the time of its sending, on the holder's clock.
    Beat(Beat, u64),
    Promise(u64),
    Question(Suspicion),
    Agreement(Suspicion),
}

/// When each direction of a link is cut, and when it is slow.
#[derive(Default)]
pub(super) struct Links(BTreeMap<(NodeId, NodeId), [Range<u64>; 2]>);

impl<W: Work> World<W> {
    /// Cuts a node off from each peer for about as long as a promise holds, each at its own time, and slows the links
    /// between the peers.
    pub(super) fn disturb_links(&mut self, id: NodeId) {
        let (now_ms, ids) = (self.scheduler.now_ms(), Vec::from_iter(self.nodes.keys().copied()));
        for (from, to) in ids.iter().flat_map(|from| ids.iter().map(move |to| (*from, *to))) {
            let (cut, slow) = if from == id { (900, 100) } else { (100, 500) };
            let start_ms = now_ms + self.random.between(0, 300);
            let cut_ms = if self.random.chance(cut) { self.random.between(450, 900) } else { 0 };
            let slow_ms = if self.random.chance(slow) { 1_500 } else { 0 };
            self.links.0.insert((from, to), [start_ms..start_ms + cut_ms, now_ms..now_ms + slow_ms]);
        }
        // Any renewal would make the log refuse an expiry.
        if self.random.chance(600) {
            self.partition(id, now_ms + 1_500);
        }
    }

    fn process_of(&mut self, id: NodeId) -> Process {
        (id, self.node(id).incarnation)
    }

    fn send_fast(&mut self, from: Process, to: Process, message: Message) {
        let now_ms = self.scheduler.now_ms();
        let [cut, slow] = self.links.0.get(&(from.0, to.0)).cloned().unwrap_or_default();
        if !cut.contains(&now_ms) {
            self.schedule(
                1,
                if slow.contains(&now_ms) { 500 } else { 20 },
                SimEvent::Fast(from, to, message),
            );
        }
    }

    pub(super) fn start_beats(&mut self, id: NodeId) {
        // A restart may be an upgrade or a rollback, and may change the setting.
        (self.node(id).is_old_release, self.node(id).beats) =
            (self.random.chance(100), self.random.chance(900));
        let own = self.process_of(id);
        self.schedule(1, BEAT_MS, SimEvent::Fast(own, own, Message::Due));
    }

    pub(super) fn ask_other_observer(&mut self, id: NodeId, suspicion: Suspicion) {
        let (own, other) = (self.process_of(id), self.process_of(suspicion.other));
        match self.options.mutant {
            Mutant::OneObserver => self.receive(other, own, Message::Agreement(suspicion)),
            _ => self.send_fast(own, other, Message::Question(suspicion)),
        }
    }

    pub(super) fn receive(&mut self, from: Process, own: Process, message: Message) {
        let (now_ms, id) = (self.scheduler.now_ms(), own.0);
        let node = self.node(id);
        if !node.is_alive(own.1) || node.is_old_release {
            return;
        }
        if let Some(left) = node.paused_until_ms.checked_sub(now_ms).filter(|left| *left > 0) {
            return self.schedule(left, left + 5, SimEvent::Fast(from, own, message));
        }
        let clock_ms = node.clock(now_ms);
        match message {
            Message::Due => self.beat(own),
            Message::Beat(beat, sent_ms) => {
                node.observer.on_beat(clock_ms, from.0, beat);
                self.send_fast(own, from, Message::Promise(sent_ms));
            }
            Message::Promise(sent_ms) => {
                node.on_promise(now_ms, from.0, sent_ms);
                self.wake(id, 1);
            }
            Message::Question(suspicion) if node.observer.is_silent(clock_ms, suspicion.lease.node) => {
                self.send_fast(own, from, Message::Agreement(suspicion));
            }
            Message::Question(_) => {}
            Message::Agreement(suspicion) => {
                let confirmed = node.observer.confirm(clock_ms, suspicion);
                let wrong =
                    Some(suspicion.lease).filter(|_| self.options.mutant == Mutant::ObserversAtTwoTimes);
                if let Some(lease) = confirmed.or(wrong) {
                    self.report.observed += 1;
                    self.send_own(id, lease.into());
                }
            }
        }
    }

    /// The observers are the first two others that are up, so they change as nodes fail.
    fn beat(&mut self, own: Process) {
        let (now_ms, node) = (self.scheduler.now_ms(), self.node(own.0));
        let is_up = |id: &NodeId| *id != own.0 && !node.state.nodes.is_down(*id);
        let others: Vec<NodeId> = node.state.nodes.records().keys().copied().filter(is_up).collect();
        let wanted = others.first_chunk().copied().filter(|_| node.beats);
        let sent_ms = node.clock(now_ms);
        if let Some(beat) = node.beat(now_ms, wanted) {
            for observer in beat.observers {
                let to = self.process_of(observer);
                self.send_fast(own, to, Message::Beat(beat, sent_ms));
            }
        }
        self.wake(own.0, 1);
        self.schedule(BEAT_MS, BEAT_MS + 5, SimEvent::Fast(own, own, Message::Due));
    }
}
