//! The memory of a node's process, and the context that its machines decide in.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::net::SocketAddr;

use tandem_sip::digest::NonceKey;
use tandem_state::config::Proxy;
use tandem_state::{CallId, ClusterTime, FileHash, Flow, NodeEpoch, NodeId, State, Transport};
use tandem_switching::call::Settings;
use tandem_switching::context::{DecisionContext, Lease, Load, NodeContext};
use tandem_switching::endpoint::Endpoint;
use tandem_switching::endpoint::dialog::DialogId;
use tandem_switching::registrar::registration::BindingId;
use tandem_switching::requests::task::RequestTask;
use tandem_switching::requests::{HandlerConfig, RequestHandler};
use tandem_switching::routing::ThisNode;
use tandem_switching::routing::rating::LoadedRates;
use tandem_switching::routing::trunks::Hop;
use tandem_switching::{Call, Machine, Now};

use super::address_of;
use super::media::Session;
use crate::world::Random;

pub(super) struct OwnedCall {
    pub(super) machine: Call,
    pub(super) media: Session,
}

/// The machines that take a context.
pub(super) struct Deciders {
    pub(super) endpoint: Endpoint,
    pub(super) handler: RequestHandler,
    pub(super) tasks: BTreeMap<u64, Box<dyn RequestTask>>,
}

pub(super) struct Process {
    pub(super) incarnation: u64,
    pub(super) epoch: NodeEpoch,
    here: ThisNode,
    random: RefCell<Random>,
    pub(super) deciders: RefCell<Deciders>,
    pub(super) calls: BTreeMap<CallId, OwnedCall>,
    pub(super) dialogs: BTreeMap<DialogId, CallId>,
    pub(super) is_draining: bool,
    /// The next timeout of any machine.
    pub(super) due_ms: Option<u64>,
    /// Counts the tasks and media sessions.
    last_number: u16,
}

impl Process {
    pub(super) fn new(node: NodeId, (incarnation, epoch): (u64, NodeEpoch), now: ClusterTime) -> Process {
        let seed = 1_000 * node.0 + incarnation;
        let config = HandlerConfig {
            nonces: NonceKey::new([7; 32]),
            settings: Settings::default(),
            registrar_limits: Default::default(),
            pacer_limits: Default::default(),
            calls_max: 1_000,
        };
        let endpoint = Endpoint::new(config.settings.product.clone(), seed, 1);
        let handler = RequestHandler::new(config, now);
        Process {
            incarnation,
            epoch,
            here: ThisNode { node, udp: vec![address_of(node)], rtp: address_of(node).ip(), rtp_ipv6: None },
            random: RefCell::new(Random::new(seed)),
            deciders: RefCell::new(Deciders { endpoint, handler, tasks: BTreeMap::new() }),
            calls: BTreeMap::new(),
            dialogs: BTreeMap::new(),
            is_draining: false,
            due_ms: None,
            last_number: 0,
        }
    }

    pub(super) fn context<'a>(&'a self, view: &'a State, now: Now) -> NodeContext<'a> {
        let lease = Lease { epoch: Some(self.epoch), is_valid: true };
        NodeContext { now, view, here: &self.here, lease, local: self }
    }

    pub(super) fn add_task(&mut self, task: Box<dyn RequestTask>) {
        self.last_number += 1;
        self.deciders.get_mut().tasks.insert(self.last_number.into(), task);
    }

    /// A restarted process has other ports than the former one, as it would at random.
    pub(super) fn open_session(&mut self, ends: usize) -> Session {
        self.last_number += 1;
        let block = (u64::from(self.last_number) + 97 * self.incarnation) % 480;
        Session::new(SocketAddr::new(self.here.rtp, 2_000 + 128 * u16::try_from(block).unwrap_or(0)), ends)
    }

    pub(super) fn own(&mut self, machine: Call, media: Session) {
        let id = machine.id();
        self.dialogs.extend(machine.dialogs().map(|dialog| (dialog, id)));
        self.calls.insert(id, OwnedCall { machine, media });
    }

    pub(super) fn forget(&mut self, call: CallId) {
        self.calls.remove(&call);
        self.dialogs.retain(|_, owner| *owner != call);
    }

    pub(super) fn call_timeout_ms(&self) -> Option<u64> {
        self.calls.values().filter_map(|call| call.machine.poll_timeout()).min()
    }

    /// Drops the machines that have finished, and sets the timer.
    pub(super) fn tidy(&mut self, now_ms: u64) {
        let finished = self.calls.iter().filter(|(_, call)| call.machine.is_finished()).map(|(id, _)| *id);
        finished.collect::<Vec<CallId>>().into_iter().for_each(|call| self.forget(call));
        let calls_ms = self.call_timeout_ms();
        let Deciders { endpoint, tasks, .. } = self.deciders.get_mut();
        tasks.retain(|_, task| !task.is_finished());
        let due = tasks.values().filter_map(|task| task.poll_timeout()).chain(calls_ms);
        // Like the real timer, that of transactions has a coarse grain.
        let transactions_ms = endpoint.poll_timeout(now_ms).map(|at| at.next_multiple_of(20));
        self.due_ms = due.chain(transactions_ms).min().map(|at| at.max(now_ms + 1));
    }
}

impl DecisionContext for Process {
    fn has_dialog(&self, dialog: DialogId) -> bool {
        self.dialogs.contains_key(&dialog)
    }

    fn has_call(&self, call: CallId) -> bool {
        self.calls.contains_key(&call)
    }

    fn exact_expiry(&self, _: &BindingId) -> Option<ClusterTime> {
        None
    }

    fn calls(&self) -> usize {
        self.calls.len()
    }

    fn load(&self) -> Load {
        Load::Normal
    }

    fn is_draining(&self) -> bool {
        self.is_draining
    }

    fn has_quorum(&self) -> bool {
        true
    }

    fn has_recent_quorum_contact(&self) -> bool {
        true
    }

    fn random(&self) -> u64 {
        self.random.borrow_mut().number()
    }

    fn connect(&self, _: SocketAddr, _: Option<&str>) -> Option<Flow> {
        None
    }

    fn hops(&self, proxy: &Proxy<'_>) -> Vec<Hop> {
        let address = proxy.host.parse().map(|host| SocketAddr::new(host, proxy.port.unwrap_or(5060)));
        address.into_iter().map(|address| Hop { transport: Transport::Udp, address }).collect()
    }

    fn rate_deck(&self, _: FileHash) -> Option<LoadedRates> {
        None
    }

    fn is_avoided(&self, _: SocketAddr) -> bool {
        false
    }
}
