//! The context of a decision: time, replicated state, lease and node-local facts. The code that drives a state machine
//! builds a fresh one for each input.

use std::net::SocketAddr;

use tandem_state::config::Proxy;
use tandem_state::{CallId, ClusterTime, FileHash, Flow, InteractionId, LegId, NodeEpoch, NodeId, State};

use crate::endpoint::dialog::DialogId;
use crate::machine::Now;
use crate::registrar::registration::BindingId;
use crate::routing::Here;
use crate::routing::rating::PriceList;
use crate::routing::trunks::Hop;

/// Everything that a node knows at the moment of a decision.
#[derive(Clone, Copy)]
pub struct Known<'a> {
    pub now: Now,
    /// The replicated state, as far as this node has applied it.
    pub view: &'a State,
    pub here: &'a Here,
    pub lease: Lease,
    /// Node-local facts that are looked up on demand.
    pub around: &'a dyn Surroundings,
}

/// Queries about the rest of the node. None of them blocks.
pub trait Surroundings {
    /// Whether a state machine on this node owns the dialog.
    fn has_dialog(&self, dialog: DialogId) -> bool;

    /// Whether this node runs the call's state machine.
    fn has_call(&self, call: CallId) -> bool;

    /// A binding's exact expiry, which only its flow node knows.
    fn exact_expiry(&self, binding: &BindingId) -> Option<ClusterTime>;

    /// The number of calls on this node.
    fn calls(&self) -> usize;

    fn is_draining(&self) -> bool;

    fn has_quorum(&self) -> bool;

    /// A stricter check: whether the node was in contact with a quorum just now. Emergency calls use it, because they
    /// cannot wait for an election.
    fn hears_quorum(&self) -> bool;

    /// An unpredictable random number.
    fn chance(&self) -> u64;

    /// A flow over a connection to this address. With `name`, it uses TLS and verifies the peer's certificate for that
    /// name.
    fn connect(&self, to: SocketAddr, name: Option<&str>) -> Option<Flow>;

    /// The DNS-resolved addresses of a trunk's proxy, in the order to try them. Empty while unresolved.
    fn hops(&self, proxy: &Proxy<'_>) -> Vec<Hop>;

    /// The rates of an imported rate deck file, once this node has loaded it.
    fn price_list(&self, file: FileHash) -> Option<PriceList>;

    /// Whether a call to this address failed recently, so that it should be tried last.
    fn is_avoided(&self, address: SocketAddr) -> bool;
}

/// A node's local view of its own lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Lease {
    /// The epoch of the current lease, or of the last one if that may still be renewed. `None` before the first lease,
    /// and once the node learns that its lease has ended.
    pub epoch: Option<NodeEpoch>,
    /// The lease is valid, so the node may act.
    pub holds: bool,
}

impl Lease {
    /// Whether no other epoch has replaced `epoch`. A later epoch means that the node lost all its calls.
    pub fn is_of(&self, epoch: NodeEpoch) -> bool {
        self.epoch.is_none_or(|current| current == epoch)
    }
}

impl Known<'_> {
    pub fn node(&self) -> NodeId {
        self.here.node
    }

    /// The epoch under which the node acts, or would act if it held a lease.
    pub fn epoch(&self) -> NodeEpoch {
        let recorded = || self.view.nodes.records.get(&self.here.node).map(|record| record.epoch);
        self.lease.epoch.or_else(recorded).unwrap_or_default()
    }

    /// An ID has the node ID in its upper half and random bits in its lower half (decision 0002).
    fn draw(&self) -> u128 {
        (u128::from(self.here.node.0) << 64) | u128::from(self.around.chance())
    }

    pub fn draw_call(&self) -> CallId {
        CallId(self.draw())
    }

    /// Leg IDs appear in SIP tags, and knowing a tag is enough to send requests in its dialog, so they must be
    /// unpredictable.
    pub fn draw_leg(&self) -> LegId {
        DialogId(self.draw()).among_others().into()
    }

    pub fn draw_interaction(&self) -> InteractionId {
        InteractionId(self.draw())
    }
}
