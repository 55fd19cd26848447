//! Keeps a node's allowances at the amounts that its tenants can spare.
//!
//! A request whose outcome is unknown may have returned credit, which other nodes then spend. So the node counts on the
//! lower amount from before it proposes a request, until its view shows that the log has come past it.

use std::collections::BTreeMap;

use super::{Serial, SurvivalAction};
use crate::billing::money::Money;
use crate::ids::{Incarnation, NodeId, TenantId};
use crate::nodes::Role;
use crate::tables::State;

/// The most tenants in one request.
const REQUESTED_MAX: usize = 500;

#[derive(Debug, Clone)]
pub(super) struct Keeper {
    node: NodeId,
    last: Serial,
    /// The least amounts in the requests that the view does not show yet.
    ceilings: BTreeMap<TenantId, Money>,
}

impl Keeper {
    pub(super) fn new(node: NodeId, incarnation: Incarnation) -> Keeper {
        Keeper { node, last: Serial { incarnation, number: 0 }, ceilings: BTreeMap::new() }
    }

    /// The request that brings the allowances up to date, apart from those that `is_in_use`.
    pub(super) fn next_request(
        &mut self,
        log: &State,
        is_in_use: impl Fn(TenantId) -> bool,
    ) -> Option<SurvivalAction> {
        if log.survival.progress_of(self.node).reserved >= self.last {
            self.ceilings.clear();
        }
        let nodes = log.nodes.records().values().filter(|node| node.role == Role::Full).count();
        let holders = log.survival.is_allowed().then_some(nodes);
        let mut amounts = log.billing.allowance_changes(&log.common, &log.commerce, self.node, holders);
        amounts.retain(|(tenant, _)| !is_in_use(*tenant));
        // Credit that a tenant needs back comes first.
        amounts.sort_by_key(|(tenant, amount)| *amount > log.billing.allowance(*tenant, self.node));
        amounts.truncate(REQUESTED_MAX);
        for (tenant, amount) in &amounts {
            self.ceilings
                .entry(*tenant)
                .and_modify(|least| *least = (*least).min(*amount))
                .or_insert(*amount);
        }
        // An empty request overtakes a lost one, and so lifts its ceilings.
        (!self.ceilings.is_empty()).then(|| SurvivalAction::Reserve(self.last.advance(), amounts))
    }

    /// The allowances that are certainly this node's. A process whose start is not in the view has none, because its
    /// disk may be an old copy.
    pub(super) fn certain<'a>(&'a self, log: &'a State) -> impl Iterator<Item = (TenantId, Money)> + 'a {
        let own = log.nodes.records().get(&self.node);
        let has_seen_quorum = own.is_some_and(|own| own.incarnation == self.last.incarnation);
        let is_settled = log.survival.progress_of(self.node).reserved >= self.last;
        log.billing.allowances_at(self.node).filter(move |_| has_seen_quorum).map(move |(tenant, amount)| {
            let ceiling = self.ceilings.get(&tenant).filter(|_| !is_settled);
            (tenant, ceiling.map_or(amount, |ceiling| amount.min(*ceiling)))
        })
    }
}
