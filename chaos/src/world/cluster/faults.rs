//! Injects crashes, leader changes, clock jumps and slow replicas, and ends them for the fault-free period.

use tandem_state::{Command, Incarnation, NodeId};

use super::{SimEvent, Violation, World, record};
use crate::world::Workload;
use crate::world::client::Client;

impl<W: Workload> World<W> {
    pub(super) fn fault(&mut self) {
        if self.faults_have_stopped() {
            return;
        }
        let ids: Vec<NodeId> = self.nodes.keys().copied().collect();
        let Some(id) = self.random.pick(&ids).copied() else { return };
        match self.random.between(0, 9) {
            0..=2 => self.crash(id),
            3 => {
                if let Some(leader) = self.leadership.leader() {
                    self.crash(leader);
                }
            }
            4 | 5 => self.depose(),
            6 | 7 => self.jump_clock(id),
            _ => self.slow_down(id),
        }
        self.schedule(100, 900, SimEvent::Fault);
    }

    fn crash(&mut self, id: NodeId) {
        if !self.node(id).up {
            return;
        }
        self.trace.line(self.scheduler.now_ms(), format_args!("n{} crashes", id.0));
        self.crashes += 1;
        let node = self.node(id);
        (node.up, node.has_lease) = (false, false);
        node.client = Client::default();
        self.workload.died(id);
        if self.leadership.leader() == Some(id) {
            self.depose();
        }
        self.schedule(50, 2_500, SimEvent::Restart(id));
    }

    /// Removes the leader. Its uncommitted proposals are lost.
    fn depose(&mut self) {
        let Some(lost) = self.leadership.depose() else { return };
        self.trace.line(self.scheduler.now_ms(), format_args!("leader deposed, {lost} proposals lost"));
        self.schedule(20, 700, SimEvent::Elect(self.leadership.term()));
    }

    fn jump_clock(&mut self, id: NodeId) {
        let by = i64::try_from(self.random.between(0, 6_000)).unwrap_or(0) - 3_000;
        self.node(id).clock_offset_ms = by;
        self.trace.line(self.scheduler.now_ms(), format_args!("the clock of n{} is off by {by:+} ms", id.0));
    }

    fn slow_down(&mut self, id: NodeId) {
        let until = self.scheduler.now_ms() + self.random.between(500, 3_000);
        self.node(id).slow_until_ms = until;
        self.trace
            .line(self.scheduler.now_ms(), format_args!("the replica of n{} is slow until {until}", id.0));
    }

    pub(super) fn restart(&mut self, id: NodeId) -> Result<(), Violation> {
        if self.node(id).up {
            return Ok(());
        }
        if self.node(id).incarnation > Incarnation(0) {
            if self.random.chance(250) {
                self.install(id);
            }
            self.node(id).replica.restart()?;
        }
        let node = self.node(id);
        node.incarnation.0 += 1;
        node.up = true;
        let (incarnation, position) = (node.incarnation, node.replica.state.position);
        let what = format_args!("n{} starts as incarnation {incarnation} at position {position}", id.0);
        self.trace.line(self.scheduler.now_ms(), what);
        self.propose(id, Command::NodeStarted { node: record(id, incarnation) });
        self.schedule(1, 20, SimEvent::Advance(id, incarnation));
        self.schedule(1, 60, SimEvent::Turn(id, incarnation));
        Ok(())
    }

    /// Installs the snapshot of a more advanced node on a lagging one, as if the log had been compacted.
    fn install(&mut self, id: NodeId) {
        let ahead = self.nodes.values().filter(|node| node.up).max_by_key(|node| node.replica.state.position);
        let Some(ahead) = ahead else { return };
        let (from, snapshot, archive) =
            (ahead.id, ahead.replica.state.encode_snapshot(), ahead.replica.archive.clone());
        if ahead.replica.state.position <= self.nodes.get(&id).map_or(0, |node| node.replica.state.position) {
            return;
        }
        self.trace
            .line(self.scheduler.now_ms(), format_args!("n{} installs the snapshot of n{}", id.0, from.0));
        self.node(id).replica.install(snapshot, archive);
    }

    /// Restarts all nodes that are down, and resets clocks and slow replicas.
    pub(super) fn stop_faults(&mut self) {
        self.trace.line(self.scheduler.now_ms(), format_args!("faults stop"));
        let down: Vec<NodeId> = self.nodes.values().filter(|node| !node.up).map(|node| node.id).collect();
        for id in down {
            self.schedule(0, 10, SimEvent::Restart(id));
        }
        for node in self.nodes.values_mut() {
            (node.slow_until_ms, node.clock_offset_ms) = (0, 0);
        }
        let term = self.leadership.term();
        self.schedule(100, 200, SimEvent::Elect(term));
    }
}
