//! The subscriptions of phones whose flow node has gone down. That node may have left NOTIFYs unsent, so each gets one.
//!
//! The same entry of the Raft log moves the node's calls. The table is therefore visited in slices, which the caller
//! can spread over time.

use tandem_state::config::Subscription;
use tandem_state::{NodeId, State, TenantId};

use super::notify::way_to;

/// The subscriptions that one slice visits.
const SLICE: usize = 100;

/// One pass over all subscriptions.
#[derive(Debug)]
pub struct Orphans {
    lost: Vec<NodeId>,
    /// The first row of the next slice. `None` after the last one.
    next: Option<(TenantId, String)>,
}

impl Orphans {
    /// Returns `None` if no node has gone down between the two views.
    pub(super) fn between(before: &State, now: &State) -> Option<Orphans> {
        let is_lost = |node: &NodeId| now.nodes.is_down(*node) && !before.nodes.is_down(*node);
        let lost: Vec<NodeId> = now.nodes.records().keys().copied().filter(is_lost).collect();
        (!lost.is_empty()).then(|| Orphans { lost, next: Some((TenantId::PROVIDER, String::new())) })
    }

    /// The orphaned subscriptions of the next slice, as tenant and ID. Returns `None` once the pass is complete.
    pub fn next_slice(&mut self, now: &State) -> Option<Vec<(TenantId, String)>> {
        let from = self.next.take()?;
        let is_orphaned = |tenant: TenantId, subscription: &Subscription| {
            way_to(now, tenant, subscription)
                .is_some_and(|(flow, _)| self.lost.contains(&now.nodes.holder_of(flow)))
        };
        let mut rows = now.config().watches.range(from..);
        let slice = rows.by_ref().take(SLICE).filter(|((tenant, _), one)| is_orphaned(*tenant, one));
        let found = slice.map(|(row, _)| row.clone()).collect();
        self.next = rows.next().map(|(row, _)| row.clone());
        Some(found)
    }
}
