//! The credit that a node may spend without a quorum. It is reserved like a call's, within the balance, the spend
//! limits and the spend cap, so the rest of the cluster cannot spend it too.

use std::collections::BTreeMap;

use tandem_encoding::Record;

use super::money::Money;
use super::{Billing, Charge, WHOLE_TENANT};
use crate::apply::ApplyStep;
use crate::calls::{Cdr, Initiator};
use crate::commerce::Commerce;
use crate::config::{Common, Tenant};
use crate::ids::{NodeId, TenantId};

/// A smaller allowance is not worth keeping from its tenant.
const AMOUNT_MIN: Money = Money(10_000);

/// The credit that one node holds of one tenant.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct NodeAllowance {
    #[n(1)]
    pub amount: Money,
    /// The currency of the spend cap towards which it counts. Empty if the tenant pays a reseller.
    #[n(2)]
    pub cap: String,
}

fn cap_of(tenant: &Tenant) -> &str {
    if tenant.reseller.is_empty() { &tenant.currency } else { "" }
}

impl Cdr {
    /// The amounts that the tenant and each reseller pay for a settled CDR.
    pub fn costs(&self) -> impl Iterator<Item = (TenantId, Money)> {
        let resold =
            self.charge.iter().flat_map(Charge::reseller_charges).map(|one| (one.reseller, one.cost));
        std::iter::once((self.tenant, self.cost))
            .chain(resold)
            .filter_map(|(payer, cost)| Some((payer, cost?)))
    }
}

impl Billing {
    pub fn allowance(&self, tenant: TenantId, node: NodeId) -> Money {
        self.allowances.get(&(tenant, node)).map_or(Money(0), |one| one.amount)
    }

    /// A node's allowances. This scans the table.
    pub fn allowances_at(&self, node: NodeId) -> impl Iterator<Item = (TenantId, Money)> {
        let own = self.allowances.iter().filter(move |((_, holder), _)| *holder == node);
        own.map(|((tenant, _), one)| (*tenant, one.amount))
    }

    fn allowances_of(&self, tenant: TenantId) -> impl Iterator<Item = (&(TenantId, NodeId), &NodeAllowance)> {
        self.allowances.range((tenant, NodeId(0))..=(tenant, NodeId(u64::MAX)))
    }

    /// The sum of a tenant's allowances.
    pub fn held_by_nodes(&self, tenant: TenantId) -> Money {
        self.allowances_of(tenant).map(|(_, one)| one.amount).sum()
    }

    pub(super) fn held_under_cap(&self, currency: &str) -> Money {
        self.allowances_by_cap.get(currency).copied().unwrap_or_default()
    }

    fn put_allowance(&mut self, row: (TenantId, NodeId), allowance: Option<NodeAllowance>) {
        if let Some(former) = self.allowances.remove(&row) {
            self.count_under_cap(former.cap, former.amount.negated());
        }
        if let Some(allowance) = allowance.filter(|one| one.amount > Money(0)) {
            self.count_under_cap(allowance.cap.clone(), allowance.amount);
            self.allowances.insert(row, allowance);
        }
    }

    fn count_under_cap(&mut self, cap: String, more: Money) {
        let sum = self.allowances_by_cap.remove(&cap).unwrap_or_default().plus(more);
        self.allowances_by_cap.extend((!sum.is_zero()).then_some((cap, sum)));
    }

    pub(crate) fn reindex_allowances(&mut self) {
        self.allowances_by_cap = Default::default();
        self.allowances.clone().values().for_each(|one| self.count_under_cap(one.cap.clone(), one.amount));
    }

    pub(super) fn remove_allowances_of(&mut self, tenant: TenantId) {
        let rows: Vec<(TenantId, NodeId)> = self.allowances_of(tenant).map(|(row, _)| *row).collect();
        rows.into_iter().for_each(|row| self.put_allowance(row, None));
    }

    /// Returns whether the node had any.
    pub(crate) fn release_allowances(&mut self, node: NodeId) -> bool {
        let tenants: Vec<TenantId> = self.allowances_at(node).map(|(tenant, _)| tenant).collect();
        tenants.iter().for_each(|tenant| self.put_allowance((*tenant, node), None));
        !tenants.is_empty()
    }

    /// Sets an allowance. It grows only by what the tenant can spend.
    pub(crate) fn reserve_allowance(
        &mut self,
        common: &Common,
        commerce: &Commerce,
        (tenant, node): (TenantId, NodeId),
        wanted: Money,
    ) {
        let Some(config) = common.tenant(tenant) else { return };
        let free = self.spendable(common, commerce, tenant, WHOLE_TENANT);
        let amount = wanted.min(self.allowance(tenant, node).plus(free));
        self.put_allowance((tenant, node), Some(NodeAllowance { amount, cap: cap_of(config).to_owned() }));
    }

    /// Books a CDR that a node has written alone. That node gives no free minutes, because the others may use them too.
    pub(crate) fn settle_from_allowances(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        node: NodeId,
        cdr: &mut Cdr,
    ) {
        self.use_free_minutes(common, cdr);
        self.settle(common, step, cdr, Initiator::Payer);
        for (payer, cost) in cdr.costs() {
            let former = self.allowances.get(&(payer, node)).cloned();
            let left = former.map(|one| NodeAllowance { amount: one.amount.minus(cost), ..one });
            self.put_allowance((payer, node), left);
        }
    }

    /// The allowances of a node that differ from what they should be. `holders` is the number of nodes that each hold
    /// one, or `None` if none should.
    pub(crate) fn allowance_changes(
        &self,
        common: &Common,
        commerce: &Commerce,
        node: NodeId,
        holders: Option<usize>,
    ) -> Vec<(TenantId, Money)> {
        let mut amounts: BTreeMap<TenantId, Money> =
            self.allowances_at(node).map(|(tenant, _)| (tenant, Money(0))).collect();
        if let Some(holders) = holders {
            amounts.extend(self.fitting_allowances(common, commerce, node, holders));
        }
        let differs = |(tenant, amount): &(TenantId, Money)| {
            let cap = self.allowances.get(&(*tenant, node)).map(|one| one.cap.as_str());
            let has_other_cap = cap.is_some_and(|cap| Some(cap) != common.tenant(*tenant).map(cap_of));
            *amount != self.allowance(*tenant, node) || has_other_cap
        };
        amounts.into_iter().filter(differs).collect()
    }

    /// The allowances of all nodes together take about half of what a tenant can spend, and of what a spend cap leaves.
    fn fitting_allowances(
        &self,
        common: &Common,
        commerce: &Commerce,
        node: NodeId,
        holders: usize,
    ) -> Vec<(TenantId, Money)> {
        let mut by_cap: BTreeMap<&str, Vec<(TenantId, Money)>> = BTreeMap::new();
        for ((id, _), tenant) in common.config().tenants.iter() {
            let wanted = tenant.account.as_ref().and_then(|terms| terms.survival_allowance);
            if let Some(wanted) = wanted.filter(|wanted| *wanted > Money(0) && !common.is_moving(*id)) {
                by_cap.entry(cap_of(tenant)).or_default().push((*id, wanted));
            }
        }
        let part =
            |whole: Money, parts: usize| Money(whole.0 / i64::try_from(parts.max(1)).unwrap_or(i64::MAX));
        let mut amounts = Vec::new();
        for (cap, tenants) in by_cap {
            let left = tenants.first().and_then(|(first, _)| self.spend_cap_left(common, *first));
            let share = left.map(|left| part(left.plus(self.held_under_cap(cap)), tenants.len()));
            amounts.extend(tenants.into_iter().map(|(id, wanted)| {
                let own = self.spendable(common, commerce, id, WHOLE_TENANT).plus(self.held_by_nodes(id));
                let room = part(share.map_or(own, |share| own.min(share)), 2 * holders);
                (id, fitting(wanted, room, self.allowance(id, node)))
            }));
        }
        amounts
    }
}

/// Halves the wanted amount until it fits. The present one stays if it nearly fits, so that calls do not move it.
fn fitting(wanted: Money, room: Money, present: Money) -> Money {
    let halves = std::iter::successors(Some(wanted), |last| {
        Some(Money(last.0 / 2)).filter(|half| *half >= AMOUNT_MIN)
    });
    let amount = halves.into_iter().find(|half| *half <= room).unwrap_or_default();
    if (amount..=wanted.min(room.plus(Money(room.0 / 4)))).contains(&present) { present } else { amount }
}
