//! A node's process: its machines, its pending proposals and its queues.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use tandem_state::nodes::lease::LeaseValidity;
use tandem_state::{CallEpoch, CallId, LegId, NodeEpoch, NodeId};
use tandem_switching::call::Settings;
use tandem_switching::context::Lease;

use super::Mutant;
use super::wire::PeerMessage;
use super::work::{NodeEvent, Sim};
use crate::node::{Environment, Event, Node, Output, Requester, Wait};
use crate::world::client::Client;

pub(super) struct Process {
    pub(super) node: Node,
    pub(super) client: Client,
    pub(super) requesters: BTreeMap<u64, Requester>,
    /// The call and epoch under which each leg was last owned here. Used only by the observer.
    pub(super) leg_owners: BTreeMap<LegId, (CallId, CallEpoch)>,
    /// The latest epoch of each call that has moved. An entry outlives the call's record.
    pub(super) moved: BTreeMap<CallId, CallEpoch>,
    /// The node has applied its own `NodeStarted`, and handles SIP.
    pub(super) is_serving: bool,
    pub(super) timer_generation: u64,
    /// The delivery time of the latest events, which keeps deliveries in order.
    pub(super) last_events_ms: u64,
    /// The send time of the latest message to each address, which keeps messages in order.
    pub(super) last_send_ms: BTreeMap<SocketAddr, u64>,
    pub(super) last_peer_send_ms: BTreeMap<NodeId, u64>,
}

impl Sim {
    pub(super) fn start_process(&mut self, id: NodeId) {
        let settings = Settings { ring_ms: 20_000, ..Settings::default() };
        let process = Process {
            node: Node::new(
                id,
                self.random.number(),
                self.now(id).cluster,
                settings,
                Box::new(self.work.mutant),
            ),
            client: Client::default(),
            requesters: BTreeMap::new(),
            leg_owners: BTreeMap::new(),
            moved: BTreeMap::new(),
            is_serving: false,
            timer_generation: 0,
            last_events_ms: 0,
            last_send_ms: BTreeMap::new(),
            last_peer_send_ms: BTreeMap::new(),
        };
        self.work.processes.insert(id, process);
    }

    pub(super) fn lease_epoch(&self, id: NodeId) -> Option<NodeEpoch> {
        match self.nodes.get(&id)?.belief() {
            LeaseValidity::None => None,
            LeaseValidity::Until { epoch, .. } => Some(epoch),
        }
    }

    /// A node's own view of its lease.
    pub(super) fn lease(&self, id: NodeId) -> Lease {
        let is_valid = self.holds(id) || self.work.mutant == Mutant::FencingSkipped;
        Lease { epoch: self.lease_epoch(id), is_valid }
    }

    /// Carries out all that follows from an event, and then sets the timer.
    pub(super) fn handle(&mut self, id: NodeId, event: Event) {
        let (now, lease) = (self.now(id), self.lease(id));
        let mut event = Some(event);
        while let Some((process, node)) = self.work.processes.get_mut(&id).zip(self.nodes.get(&id)) {
            let at = Environment { view: &node.state, now, lease };
            event.take().into_iter().for_each(|event| process.node.handle(at, event));
            if let Some(output) = process.node.poll(at) {
                self.on_output(id, output);
                continue;
            }
            process.timer_generation += 1;
            let timer = NodeEvent::Timer(process.timer_generation);
            if let Some(wait_ms) =
                process.node.due_ms().map(|due_ms| node.real_span(due_ms.saturating_sub(now.steady_ms)))
            {
                self.schedule_for_node(wait_ms, wait_ms + 2, id, timer);
            }
            return;
        }
    }

    fn on_output(&mut self, id: NodeId, output: Output) {
        match output {
            Output::Send(flow, message) => self.send(id, flow, message),
            Output::Forward(owner, flow, message) => {
                self.send_to_peer(id, owner, PeerMessage::Received(flow, message))
            }
            Output::HangUp(call, cause) => {
                let owner = self.state(id).calls.active().get(&call).map(|call| call.owner);
                if let Some(owner) = owner.filter(|owner| *owner != id) {
                    self.send_to_peer(id, owner, PeerMessage::HangUp(call, cause));
                }
            }
            Output::Propose(command, requester) => self.propose(id, *command, requester),
            Output::Later(wait, event) => {
                let (low, high) = match wait {
                    Wait::Nothing => (0, 0),
                    Wait::MediaWorker => (1, 30),
                    Wait::CatchUp | Wait::CommitAndCatchUp => (1, 40),
                    Wait::NextHandover => (500, 500),
                };
                self.schedule_for_node(low, high, id, NodeEvent::Own(event));
            }
            Output::Owns(call) => self.note_owner(id, call),
            // The phones neither subscribe nor send RTP.
            Output::Notify(..) | Output::Plan(..) | Output::Effect(..) => {}
        }
    }

    fn note_owner(&mut self, id: NodeId, call: CallId) {
        let (now_ms, work) = (self.scheduler.now_ms(), &mut self.work);
        let Some(Process { node, leg_owners, .. }) = work.processes.get_mut(&id) else { return };
        let Some(owned) = node.owned().get(&call) else { return };
        match owned.epoch {
            CallEpoch(1) => work.observer.record_take(call, id, owned.epoch, now_ms, None),
            _ => work.report.taken_over += 1,
        }
        work.observer.register_legs(&owned.machine);
        leg_owners.extend(owned.machine.leg_ids().map(|leg| (leg, (call, owned.epoch))));
    }
}
