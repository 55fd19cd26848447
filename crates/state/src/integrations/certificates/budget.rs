//! Limits the tenants' orders, so that they cannot use up the rate limits of the provider's account or domain. The
//! numbers stay below those of Let's Encrypt: 300 orders in three hours, and 50 new names of a domain in a week.

use tandem_encoding::Record;

use super::{CertificateKey, Certificates};
use crate::bounds::DAY_MS;
use crate::config::Common;
use crate::ids::{ClusterTime, TenantId};
use crate::outcome::Refusal;

const WEEK_MS: u64 = 7 * DAY_MS;
const BURST_MS: u64 = 3 * 3_600_000;
/// The orders of all tenants within `BURST_MS`. The second half is kept for renewals that are due.
const BURST_MAX: usize = 200;
/// The orders of one tenant in a week, besides renewals that are due.
const PER_TENANT_MAX: usize = 10;
/// The first certificates in a week for tenants' names in a domain of the provider.
const IN_OWN_DOMAIN_MAX: usize = 40;

/// An order for a tenant's name.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct PlacedOrder {
    #[n(1)]
    pub at: ClusterTime,
    /// The tenant whose own limit it counts towards. `None` for a due renewal that nobody has asked for, and once the
    /// tenant is deleted.
    #[n(2)]
    pub by: Option<TenantId>,
    /// Whether it is for the first certificate of a name in a domain of the provider.
    #[n(3)]
    pub is_new_in_own_domain: bool,
}

/// The last two labels. Under a suffix such as `co.uk` this joins unrelated domains, which errs on the safe side.
fn domain_of(name: &str) -> impl Iterator<Item = &str> {
    name.rsplit('.').take(2)
}

impl Certificates {
    /// The entry that an order for this name would add, or the limit that forbids it. The provider has no limit.
    pub fn check_budget(
        &self,
        common: &Common,
        key: &CertificateKey,
    ) -> Result<Option<PlacedOrder>, Refusal> {
        let (owner, name) = key;
        if *owner == TenantId::PROVIDER {
            return Ok(None);
        }
        let (now, row) = (common.time, self.by_name.get(key));
        let is_routine = row.is_some_and(|row| row.is_aged(now));
        let is_new_in_own_domain = row.is_none_or(|row| row.issued.is_none())
            && self.of_owner(TenantId::PROVIDER).any(|((_, own), _)| domain_of(own).eq(domain_of(name)));
        let within = |ms: u64| self.orders.values().rev().take_while(move |one| now.since_ms(one.at) < ms);
        let burst_max = if is_routine { BURST_MAX } else { BURST_MAX / 2 };
        check(within(BURST_MS).count(), burst_max, "orders of all tenants in three hours")?;
        if !is_routine {
            self.check_own_orders(now, *owner)?;
        }
        if is_new_in_own_domain {
            let new = within(WEEK_MS).filter(|one| one.is_new_in_own_domain);
            check(new.count(), IN_OWN_DOMAIN_MAX, "new names in the provider's domain in a week")?;
        }
        // A request ends the back-off, which is all that limits the attempts at a renewal that fails.
        let is_own = !is_routine || row.is_some_and(|row| row.is_renewal_requested);
        Ok(Some(PlacedOrder { at: now, by: is_own.then_some(*owner), is_new_in_own_domain }))
    }

    /// Refuses a tenant that has placed its orders for the week.
    pub(super) fn check_own_orders(&self, now: ClusterTime, owner: TenantId) -> Result<(), Refusal> {
        let own = self.orders.values().filter(|one| one.by == Some(owner) && now.since_ms(one.at) < WEEK_MS);
        check(own.count(), PER_TENANT_MAX, "orders of one tenant in a week")
    }

    pub(super) fn count_order(&mut self, order: PlacedOrder) {
        let next = self.orders.get_max().map_or(1, |(last, _)| last.saturating_add(1));
        let old = self.orders.iter().take_while(|(_, one)| order.at.since_ms(one.at) >= WEEK_MS);
        let old: Vec<u64> = old.map(|(number, _)| *number).collect();
        for number in old {
            self.orders.remove(&number);
        }
        self.orders.insert(next, order);
    }

    /// A deleted tenant's orders still count for the cluster.
    pub(super) fn forget_orderer(&mut self, tenant: TenantId) {
        let own = self.orders.iter().filter(|(_, one)| one.by == Some(tenant));
        let own: Vec<(u64, PlacedOrder)> =
            own.map(|(number, one)| (*number, PlacedOrder { by: None, ..one.clone() })).collect();
        self.orders.extend(own);
    }
}

fn check(count: usize, max: usize, name: &str) -> Result<(), Refusal> {
    if count < max {
        return Ok(());
    }
    Err(Refusal::LimitReached { name: name.to_owned(), limit: u32::try_from(max).unwrap_or(u32::MAX) })
}
