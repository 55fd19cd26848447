//! A node's real decision machines, and the context that the simulation gives them.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::net::SocketAddr;

use tandem_state::config::Proxy;
use tandem_state::nodes::lease::LeaseValidity;
use tandem_state::{CallId, ClusterTime, FileHash, Flow, NodeEpoch, NodeId};
use tandem_switching::Call;
use tandem_switching::context::{DecisionContext, Lease, Load, NodeContext};
use tandem_switching::endpoint::Endpoint;
use tandem_switching::endpoint::dialog::DialogId;
use tandem_switching::registrar::registration::BindingId;
use tandem_switching::requests::RequestHandler;
use tandem_switching::requests::task::RequestTask;
use tandem_switching::routing::ThisNode;
use tandem_switching::routing::rating::LoadedRates;
use tandem_switching::routing::trunks::Hop;

use super::Mutant;
use super::process::OwnedCall;
use super::work::{Sim, flow};
use crate::world::Random;

/// The decision machines of a node.
pub(super) struct Deciders<'a> {
    pub(super) endpoint: &'a mut Endpoint,
    pub(super) request_handler: &'a mut RequestHandler,
    pub(super) tasks: &'a mut BTreeMap<u64, Box<dyn RequestTask>>,
}

/// The rest of the process, as the machines see it. It always reports a quorum: a node that loses the quorum loses its
/// lease soon after.
struct ProcessContext<'a> {
    calls: &'a BTreeMap<CallId, OwnedCall>,
    dialogs: &'a BTreeMap<DialogId, CallId>,
    is_draining: bool,
    random: &'a RefCell<Random>,
}

impl DecisionContext for ProcessContext<'_> {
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
        self.has_quorum()
    }

    fn random(&self) -> u64 {
        self.random.borrow_mut().number()
    }

    fn connect(&self, _: SocketAddr, _: Option<&str>) -> Option<Flow> {
        None
    }

    fn hops(&self, _: &Proxy<'_>) -> Vec<Hop> {
        Vec::new()
    }

    fn rate_deck(&self, _: FileHash) -> Option<LoadedRates> {
        None
    }

    fn is_avoided(&self, _: SocketAddr) -> bool {
        false
    }
}

impl Sim {
    /// Runs a closure with a node's decision machines and its current context.
    pub(super) fn decide<T>(
        &mut self,
        id: NodeId,
        decide: impl FnOnce(&mut Deciders<'_>, &NodeContext<'_>) -> T,
    ) -> T {
        let (now, lease) = (self.now(id), self.lease(id));
        let here = ThisNode {
            node: id,
            udp: vec![flow(id, ([192, 0, 2, 1], 5060).into()).local],
            rtp: [198, 51, 100, 1].into(),
            rtp_ipv6: None,
        };
        let node = self.nodes.get(&id).expect("unknown node id");
        let process = self.work.processes.get_mut(&id).expect("the node is not running");
        let (calls, dialogs, random) = (&process.calls, &process.dialogs, &process.random);
        let process_context = ProcessContext { calls, dialogs, is_draining: process.draining, random };
        let ctx = NodeContext { now, view: &node.state, here: &here, lease, local: &process_context };
        let (endpoint, request_handler) = (&mut process.endpoint, &mut process.request_handler);
        let mut deciders = Deciders { endpoint, request_handler, tasks: &mut process.tasks };
        decide(&mut deciders, &ctx)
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

    /// The lease epoch under which a node owns a call.
    pub(super) fn lease_of(&self, id: NodeId, call: &Call) -> NodeEpoch {
        match self.work.mutant {
            Mutant::FencingSkipped => self.lease_epoch(id).unwrap_or(call.node_epoch()),
            _ => call.node_epoch(),
        }
    }
}
