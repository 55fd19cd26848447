//! Random fault injection.

use tandem_state::NodeId;

use super::{SimEvent, Work, World};
use crate::leases::Faults;

impl<W: Work> World<W> {
    pub(super) fn fault(&mut self) {
        if self.faults_have_stopped() {
            return;
        }
        let (low, high) = match self.options.faults {
            Faults::Elections => {
                self.depose();
                (1_500, 4_000)
            }
            Faults::FullDisk => {
                let ids: Vec<NodeId> = self.nodes.keys().copied().collect();
                let until_ms = self.options.length_ms;
                if let Some(id) = self.random.pick(&ids).copied() {
                    self.node(id).disk_full_until_ms = until_ms;
                }
                (until_ms, until_ms)
            }
            Faults::All => {
                if !W::fault(self) {
                    self.any_fault();
                }
                (200, 2_500)
            }
        };
        self.schedule(low, high, SimEvent::Fault);
    }

    fn any_fault(&mut self) {
        let ids: Vec<NodeId> = self.nodes.keys().copied().collect();
        let Some(id) = self.random.pick(&ids).copied() else { return };
        let now_ms = self.scheduler.now_ms();
        match self.random.between(0, if self.options.has_fast_detection { 19 } else { 9 }) {
            10.. => self.disturb_links(id),
            0 => self.crash(id),
            1 => self.shut_down(id),
            2..=4 => self.depose(),
            5 | 6 => {
                let until = now_ms + self.random.between(200, 5_000);
                self.pause(id, until);
            }
            _ => {
                let until = now_ms + self.random.between(500, 6_000);
                self.node(id).slow_until_ms = until;
            }
        }
    }

    pub(crate) fn crash(&mut self, id: NodeId) {
        (self.node(id).up, self.node(id).held_lease) = (false, false);
        W::died(self, id);
        if self.leadership.leader() == Some(id) {
            self.depose();
        }
        // A quick restart is what could make an observer forget its promise.
        let most = if self.options.has_fast_detection && self.random.chance(500) { 100 } else { 6_000 };
        self.schedule(50, most, SimEvent::Restart(id));
    }

    /// Pauses a node's process.
    pub(crate) fn pause(&mut self, id: NodeId, until_ms: u64) {
        self.node(id).paused_until_ms = until_ms;
        if self.leadership.leader() == Some(id) && self.random.chance(700) {
            self.depose();
        }
    }

    /// Partitions a node from the Raft log. Its phones still reach it.
    pub(crate) fn partition(&mut self, id: NodeId, until_ms: u64) {
        self.node(id).partitioned_until_ms = until_ms;
        if self.leadership.leader() == Some(id) {
            self.depose();
        }
    }

    fn shut_down(&mut self, id: NodeId) {
        if !self.node(id).up {
            return;
        }
        if let Some(end_lease) = self.node(id).leave() {
            self.send_own(id, end_lease);
        }
        self.crash(id);
    }
}
