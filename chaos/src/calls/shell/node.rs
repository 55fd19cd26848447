//! Carries out the outputs of the nodes.

use std::net::SocketAddr;

use tandem_sip::message::Message;
use tandem_state::config::StoredAudio;
use tandem_state::shares::has_mailbox_room;
use tandem_state::{CallEpoch, CallId, Flow, NodeEpoch, NodeId, State, Transport};
use tandem_switching::Now;
use tandem_switching::call::{Effect, Input};
use tandem_switching::context::{Lease, NodeContext};
use tandem_switching::endpoint::dialog::OwnsDialogs;
use tandem_switching::failover::authority;
use tandem_switching::features::recording::store_command;
use tandem_switching::routing::reconnect;

use super::log::COMMIT_MS;
use super::{Datagram, PEER_MS, Simulation};
use crate::node::{Environment, Event, Node, Output, OwnedCall, Requester, Wait};

/// The time in which a node catches up with the Raft log.
const CATCH_UP_MS: u64 = 3;
const FAX_MS: u64 = 40_000;

pub(super) struct Process {
    pub(super) node: Node,
    pub(super) incarnation: u64,
    /// A process keeps its lease until it dies.
    pub(super) epoch: NodeEpoch,
}

impl Process {
    fn environment<'a>(&self, view: &'a State, now: Now) -> Environment<'a> {
        Environment { view, now, lease: Lease { epoch: Some(self.epoch), is_valid: true } }
    }
}

impl Simulation {
    pub(super) fn process(&mut self, node: NodeId) -> &mut Process {
        self.processes.get_mut(&node).expect("the node runs")
    }

    pub(super) fn context(&self, node: NodeId) -> NodeContext<'_> {
        let process = self.processes.get(&node).expect("the node runs");
        process.node.context(process.environment(&self.state, self.now()))
    }

    pub(super) fn call(&self, node: NodeId, call: CallId) -> Option<&OwnedCall> {
        self.processes.get(&node)?.node.owned().get(&call)
    }

    pub(super) fn on_node_event(&mut self, node: NodeId, event: Event) {
        let (now, mut event) = (self.now(), Some(event));
        while let Some(process) = self.processes.get_mut(&node) {
            let at = process.environment(&self.state, now);
            event.take().into_iter().for_each(|event| process.node.handle(at, event));
            let Some(output) = process.node.poll(at) else { return };
            self.on_output(node, output);
        }
    }

    fn on_output(&mut self, node: NodeId, output: Output) {
        match output {
            Output::Send(flow, message) => self.send(node, &flow, message),
            Output::Forward(owner, flow, message) => {
                self.later(PEER_MS, owner, Event::Received(flow, message))
            }
            Output::HangUp(call, cause) => self.send_to_owner(call, Input::HangUp(cause)),
            Output::Propose(command, requester) => self.propose(node, command, requester),
            Output::Later(wait, event) => {
                let delay_ms = match wait {
                    Wait::Nothing => 0,
                    Wait::MediaWorker => 1,
                    Wait::CatchUp => CATCH_UP_MS,
                    Wait::CommitAndCatchUp => COMMIT_MS + CATCH_UP_MS,
                    Wait::NextHandover => 500,
                };
                self.later(delay_ms, node, event);
            }
            Output::Notify(tenant, subscription, flow) => {
                self.notify(node, tenant, &subscription, Some(&flow))
            }
            Output::Owns(call) => {
                self.calls_begun +=
                    usize::from(self.call(node, call).is_some_and(|one| one.epoch == CallEpoch(1)));
            }
            Output::Plan(call, plan) => self.set_media(node, call, plan),
            Output::Effect(call, effect) => self.run_effect(node, call, effect),
        }
    }

    fn run_effect(&mut self, node: NodeId, call: CallId, effect: Effect) {
        let tenant = self.call(node, call).map(|owned| owned.machine.tenant());
        let is_message = matches!(&effect, Effect::Record { metadata, .. } if matches!(**metadata, StoredAudio::Message(_)));
        if is_message && tenant.is_some_and(|tenant| !has_mailbox_room(&self.state, tenant)) {
            let full = Input::FlowEvent(tandem_callflow::Event::MailboxFull);
            return self.later(0, node, Event::Input(call, None, Box::new(full)));
        }
        let Some((media, tenant)) = self.process(node).node.media_mut(call).zip(tenant) else { return };
        match effect {
            Effect::Record { recording, metadata, .. } => {
                media.recordings.insert(recording);
                if matches!(*metadata, StoredAudio::Message(_)) {
                    self.messages.insert(recording, (tenant, *metadata));
                }
            }
            Effect::RecordingEnded(recording) => {
                media.recordings.remove(&recording);
                let message = self.messages.remove(&recording);
                let stored = message
                    .and_then(|(tenant, one)| store_command(&self.state, tenant, one.with_duration(1, 0)));
                stored
                    .into_iter()
                    .for_each(|(.., command)| self.propose(node, Box::new(command), Requester::Nobody));
            }
            Effect::RecordingAbandoned(recording) => _ = media.recordings.remove(&recording),
            Effect::Fax(_) => {
                let finished = Input::FlowEvent(tandem_callflow::Event::FaxFinished(true));
                self.later(FAX_MS, node, Event::Input(call, None, Box::new(finished)));
            }
            _ => self.errors.push(format!("no scenario has the effect {effect:?}")),
        }
    }

    /// The flow on which a node gets the messages from this address.
    pub(super) fn flow_from(&self, node: NodeId, remote: SocketAddr) -> Option<Flow> {
        let transport = match self.devices.transport_at(remote) {
            "TCP" => Transport::Tcp,
            "TLS" => Transport::Tls,
            _ => Transport::Udp,
        };
        Some(self.processes.get(&node)?.node.flow_to(remote, transport))
    }

    /// Sends a message through the node that holds its flow.
    pub(super) fn send(&mut self, node: NodeId, flow: &Flow, message: Message) {
        let holder = self.state.nodes.holder_of(flow);
        if holder != node {
            return self.scheduler.schedule(PEER_MS, super::Event::Relay(holder, flow.clone(), message));
        }
        if flow.is_connection() && self.flow_from(node, flow.remote).as_ref() != Some(flow) {
            let other = reconnect::other_flow(&self.context(node), flow, &message);
            return match other {
                Some(other) => self.send(node, &other, reconnect::for_flow(&message, &other)),
                None => self.later(0, node, Event::Closed(flow.clone())),
            };
        }
        let is_fenced = authority::request_origin(message.bytes()).is_some_and(|request| {
            let owned =
                self.processes.get(&node).and_then(|process| process.node.owner_of(request.leg.into()));
            authority::is_outdated(&self.state, &request)
                || owned.is_some_and(|owned| owned.machine.blocks_request(&request))
        });
        if !is_fenced {
            self.transmit(Datagram { from: flow.local, to: flow.remote, message });
        }
    }
}
