//! The in-memory state of a node's process, apart from its replica: decision machines, calls and pending proposals.

use std::cell::RefCell;
use std::collections::BTreeMap;

use tandem_sip::digest::NonceKey;
use tandem_state::{CallEpoch, CallId, ClusterTime, LegId, NodeId};
use tandem_switching::call::{self, Settings};
use tandem_switching::endpoint::Endpoint;
use tandem_switching::endpoint::dialog::DialogId;
use tandem_switching::requests::task::{self, RequestTask};
use tandem_switching::requests::{HandlerConfig, RequestHandler};
use tandem_switching::{Call, Machine};

use crate::world::Random;
use crate::world::client::Client;

/// A call that this node owns.
pub(super) struct OwnedCall {
    pub(super) machine: Call,
    /// The epoch under which the node owns the call. It differs from the machine's epoch only with a mutant.
    pub(super) epoch: CallEpoch,
}

/// The recipient of a proposal's outcome.
#[derive(Debug, Clone)]
pub(super) enum OutcomeRecipient {
    /// A call machine under one epoch.
    Call(CallId, CallEpoch, call::Proposal),
    /// A call's feature request, with the inputs for success and for failure.
    Feature(CallId, CallEpoch, Box<(Option<call::Input>, Option<call::Input>)>),
    /// A request task.
    Task(u64),
    /// The outcome is discarded.
    Discard,
}

/// A node's process.
pub(super) struct Process {
    /// The process's random number generator.
    pub(super) random: RefCell<Random>,
    pub(super) endpoint: Endpoint,
    pub(super) request_handler: RequestHandler,
    pub(super) tasks: BTreeMap<u64, Box<dyn RequestTask>>,
    /// The number of tasks started so far.
    pub(super) tasks_started: u64,
    pub(super) client: Client,
    pub(super) recipients: BTreeMap<u64, OutcomeRecipient>,
    pub(super) calls: BTreeMap<CallId, OwnedCall>,
    pub(super) dialogs: BTreeMap<DialogId, CallId>,
    /// The call and epoch under which each leg was last owned here. Used only by the observer.
    pub(super) leg_owners: BTreeMap<LegId, (CallId, CallEpoch)>,
    /// The latest epoch of each call that has moved. An entry outlives the call's record.
    pub(super) moved: BTreeMap<CallId, CallEpoch>,
    /// The node has applied its own `NodeStarted`, and handles SIP.
    pub(super) is_serving: bool,
    pub(super) draining: bool,
    pub(super) timer_generation: u64,
    /// The delivery time of the latest events, which keeps deliveries in order.
    pub(super) last_events_ms: u64,
    /// The send time of the latest message to each address, which keeps messages in order.
    pub(super) last_send_ms: BTreeMap<std::net::SocketAddr, u64>,
    pub(super) last_peer_send_ms: BTreeMap<NodeId, u64>,
}

pub(super) fn settings() -> Settings {
    Settings { ring_ms: 20_000, ..Settings::default() }
}

fn terms() -> HandlerConfig {
    HandlerConfig {
        nonces: NonceKey::new([7; 32]),
        settings: settings(),
        registrar_limits: Default::default(),
        pacer_limits: Default::default(),
        calls_max: 1_000,
    }
}

impl Process {
    pub(super) fn new(seed: u64, now: ClusterTime) -> Process {
        Process {
            random: RefCell::new(Random::new(seed)),
            endpoint: Endpoint::new(settings().product, seed, 1),
            request_handler: RequestHandler::new(terms(), now),
            tasks: BTreeMap::new(),
            tasks_started: 0,
            client: Client::default(),
            recipients: BTreeMap::new(),
            calls: BTreeMap::new(),
            dialogs: BTreeMap::new(),
            leg_owners: BTreeMap::new(),
            moved: BTreeMap::new(),
            is_serving: false,
            draining: false,
            timer_generation: 0,
            last_events_ms: 0,
            last_send_ms: BTreeMap::new(),
            last_peer_send_ms: BTreeMap::new(),
        }
    }

    pub(super) fn own(&mut self, call: OwnedCall) {
        let id = call.machine.id();
        for leg in call.machine.leg_ids() {
            self.dialogs.insert(leg.into(), id);
            self.leg_owners.insert(leg, (id, call.epoch));
        }
        self.calls.insert(id, call);
    }

    /// The next output of any call.
    pub(super) fn next_call_output(&mut self) -> Option<(CallId, call::Output)> {
        self.calls.iter_mut().find_map(|(id, call)| Some((*id, call.machine.poll_output()?)))
    }

    /// The next output of any task.
    pub(super) fn next_task_output(&mut self) -> Option<(u64, task::Output)> {
        self.tasks.iter_mut().find_map(|(nth, task)| Some((*nth, task.poll_output()?)))
    }

    pub(super) fn forget_finished(&mut self) {
        self.tasks.retain(|_, task| !task.is_finished());
        let finished = self.calls.iter().filter(|(_, call)| call.machine.is_finished());
        let finished: Vec<CallId> = finished.map(|(id, _)| *id).collect();
        for id in finished {
            self.calls.remove(&id);
            self.dialogs.retain(|_, call| *call != id);
        }
    }

    pub(super) fn poll_timeout(&self, now_ms: u64) -> Option<u64> {
        let calls = self.calls.values().filter_map(|call| call.machine.poll_timeout());
        let tasks = self.tasks.values().filter_map(|task| task.poll_timeout());
        calls.chain(tasks).chain(self.endpoint.poll_timeout(now_ms)).min()
    }
}
