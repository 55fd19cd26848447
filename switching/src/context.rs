//! What a node knows at the moment of a decision. Whoever runs a machine that decides for a node gathers it anew for each input.

use std::net::SocketAddr;

use tandem_state::config::Proxy;
use tandem_state::{CallId, ClusterTime, FileHash, Flow, InteractionId, LegId, NodeEpoch, NodeId, State};

use crate::endpoint::dialog::DialogId;
use crate::machine::Now;
use crate::registrar::registration::BindingId;
use crate::routing::Here;
use crate::routing::rating::PriceList;
use crate::routing::trunks::Hop;

/// See the module.
#[derive(Clone, Copy)]
pub struct Known<'a> {
    /// The time on both clocks.
    pub now: Now,
    /// The replicated state, as far as this node has applied it.
    pub view: &'a State,
    /// The node itself.
    pub here: &'a Here,
    /// What it believes of its lease.
    pub lease: Lease,
    /// The rest, which is asked for only where it is wanted.
    pub around: &'a dyn Surroundings,
}

/// What can be asked about the rest of a node; each question is answered at once.
pub trait Surroundings {
    /// Whether a machine here owns this dialog.
    fn has_dialog(&self, dialog: DialogId) -> bool;

    /// Whether it has a machine of this call.
    fn has_call(&self, call: CallId) -> bool;

    /// When a binding ends exactly: known where its flow is.
    fn exact_expiry(&self, binding: &BindingId) -> Option<ClusterTime>;

    /// How many calls it has.
    fn calls(&self) -> usize;

    /// Whether it takes no new work.
    fn is_draining(&self) -> bool;

    /// Whether it hears a quorum.
    fn has_quorum(&self) -> bool;

    /// Whether it heard one just now: what can't wait for the log doesn't wait for an election either.
    fn hears_quorum(&self) -> bool;

    /// A random number that nobody can guess.
    fn chance(&self) -> u64;

    /// A way over a connection to whoever listens at this address: by TLS, if he has to prove that he is of this name.
    fn connect(&self, to: SocketAddr, name: Option<&str>) -> Option<Flow>;

    /// Where a trunk's proxy that has a name listens, in the order in which it is tried; none while nobody knows.
    fn hops(&self, proxy: &Proxy<'_>) -> Vec<Hop>;

    /// An imported price list, once this node has read it.
    fn price_list(&self, file: FileHash) -> Option<PriceList>;

    /// Whether somebody there took no call a moment ago.
    fn is_avoided(&self, address: SocketAddr) -> bool;
}

/// What a node believes of its own lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Lease {
    /// Of the lease that it holds, or held last and may hold on to; `None` before the first and once it is told of the end.
    pub epoch: Option<NodeEpoch>,
    /// It may act now.
    pub holds: bool,
}

impl Lease {
    /// Whether this is still the lease of that epoch. A later one is of a node that lost all its calls.
    pub fn is_of(&self, epoch: NodeEpoch) -> bool {
        self.epoch.is_none_or(|current| current == epoch)
    }
}

impl Known<'_> {
    /// This node.
    pub fn node(&self) -> NodeId {
        self.here.node
    }

    /// The epoch under which it acts, or would if it held a lease.
    pub fn epoch(&self) -> NodeEpoch {
        let recorded = || self.view.nodes.records.get(&self.here.node).map(|record| record.epoch);
        self.lease.epoch.or_else(recorded).unwrap_or_default()
    }

    /// Ids have the node's own id above and chance below (decision 0002).
    fn draw(&self) -> u128 {
        (u128::from(self.here.node.0) << 64) | u128::from(self.around.chance())
    }

    /// A new call's id.
    pub fn draw_call(&self) -> CallId {
        CallId(self.draw())
    }

    /// A new leg's id. It stands in tags, and who can name a tag can speak in its dialog.
    pub fn draw_leg(&self) -> LegId {
        DialogId(self.draw()).among_others().into()
    }

    /// A new interaction's id.
    pub fn draw_interaction(&self) -> InteractionId {
        InteractionId(self.draw())
    }
}
