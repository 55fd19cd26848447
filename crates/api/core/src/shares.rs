//! Permits of a node, such as memory or worker threads, divided so that no tenant can take what another needs.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, PoisonError, Weak};

use metrics::{Gauge, counter, gauge};
use tandem_state::TenantId;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::problem::Problem;

/// The owner of a share.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Client {
    Operator,
    Tenant(TenantId),
    /// A request without a token. Each host has the share of a tenant.
    Host(IpAddr),
}

/// The sizes of a pool, in its own unit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Sizes {
    /// The share of one tenant.
    pub each_tenant: u32,
    /// The most that all tenants hold together.
    pub all_tenants: u32,
    /// The operators' reserve, in addition to `all_tenants`.
    pub operators: u32,
}

/// A pool of permits. A tenant queues for its own share first, so its backlog never stands in another tenant's way.
#[derive(Debug)]
pub struct Shares {
    /// The label `pool` of the metrics.
    name: &'static str,
    sizes: Sizes,
    common: Arc<Semaphore>,
    /// The shares that are in use.
    own: Mutex<BTreeMap<Client, Weak<Semaphore>>>,
}

/// Returns its amount to the pool when it is dropped.
#[derive(Debug)]
pub struct Permit {
    /// The client's own share comes first.
    held: Vec<OwnedSemaphorePermit>,
    used: Gauge,
    amount: u32,
}

impl Permit {
    /// Whether another request of the same client holds or awaits a permit.
    pub(crate) fn has_backlog(&self) -> bool {
        self.held.first().is_some_and(|own| Arc::strong_count(own.semaphore()) > 1)
    }

    /// Returns the part that other clients compete for.
    pub(crate) fn into_own_share(mut self) -> Permit {
        self.held.truncate(1);
        self
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        self.used.decrement(self.amount);
    }
}

impl Shares {
    pub(crate) fn new(name: &'static str, sizes: Sizes) -> Shares {
        Shares { name, sizes, common: semaphore(sizes.all_tenants), own: Mutex::default() }
    }

    /// Waits for `amount`. More than the client's share takes the whole share, so such requests run one at a time. The
    /// connection limit and the request timeout bound the waiters.
    pub async fn take(&self, client: Client, amount: u32) -> Result<Permit, Problem> {
        if let Some(permit) = self.take_at_once(client, amount) {
            return Ok(permit);
        }
        counter!("tandem_api_share_waits_total", "pool" => self.name).increment(1);
        let mut held = Vec::new();
        for (semaphore, needed) in self.needs(client, amount) {
            held.push(semaphore.acquire_many_owned(needed).await.map_err(|_| Problem::internal())?);
        }
        Ok(self.permit(held, amount))
    }

    /// Takes one permit, or refuses.
    pub fn try_take(&self, client: Client) -> Option<Permit> {
        let permit = self.take_at_once(client, 1);
        if permit.is_none() {
            counter!("tandem_api_share_refusals_total", "pool" => self.name).increment(1);
        }
        permit
    }

    pub(crate) fn take_at_once(&self, client: Client, amount: u32) -> Option<Permit> {
        let taken = self.needs(client, amount).map(|(from, needed)| from.try_acquire_many_owned(needed).ok());
        Some(self.permit(taken.collect::<Option<_>>()?, amount))
    }

    /// The semaphores to acquire, in order, each with its amount.
    fn needs(&self, client: Client, amount: u32) -> impl Iterator<Item = (Arc<Semaphore>, u32)> + use<> {
        let Sizes { each_tenant, all_tenants, operators } = self.sizes;
        let (share, common) = match client {
            Client::Operator => (operators, None),
            Client::Tenant(_) | Client::Host(_) => {
                (each_tenant, Some((Arc::clone(&self.common), amount.min(all_tenants))))
            }
        };
        std::iter::once((self.share_of(client, share), amount.min(share))).chain(common)
    }

    fn share_of(&self, client: Client, size: u32) -> Arc<Semaphore> {
        let mut own = self.own.lock().unwrap_or_else(PoisonError::into_inner);
        own.get(&client).and_then(Weak::upgrade).unwrap_or_else(|| {
            own.retain(|_, share| share.strong_count() > 0);
            let share = semaphore(size);
            own.insert(client, Arc::downgrade(&share));
            share
        })
    }

    fn permit(&self, held: Vec<OwnedSemaphorePermit>, amount: u32) -> Permit {
        let used = gauge!("tandem_api_share_used", "pool" => self.name);
        used.increment(amount);
        Permit { held, used, amount }
    }
}

fn semaphore(size: u32) -> Arc<Semaphore> {
    Arc::new(Semaphore::new(usize::try_from(size).unwrap_or(Semaphore::MAX_PERMITS)))
}

/// Declares each pool with its default [`Sizes`]. The pool of `workers` is in [`crate::workers`], as it belongs to the
/// process.
macro_rules! pools {
    ($($(#[$doc:meta])* $name:ident: $sizes:expr,)*) => {
        /// The sizes of a node's pools.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub struct PoolSizes {
            $($(#[$doc])* pub $name: Sizes,)*
            /// Threads that read files and convert uploads.
            pub workers: Sizes,
        }

        impl Default for PoolSizes {
            fn default() -> PoolSizes {
                PoolSizes { $($name: $sizes,)* workers: sizes(2, 8, 4) }
            }
        }

        /// The pools of one node.
        #[derive(Debug)]
        pub struct Pools {
            $(pub $name: Shares,)*
        }

        impl Pools {
            pub(crate) fn new(sizes: &PoolSizes) -> Pools {
                Pools { $($name: Shares::new(stringify!($name), sizes.$name),)* }
            }
        }
    };
}

pools! {
    /// The memory that request bodies take while they are read and processed, in KiB.
    body_memory: sizes(96 << 10, 512 << 10, 256 << 10),
    /// Threads that handle a request with a large JSON body.
    large_json: sizes(1, 4, 4),
    /// Threads that read a page of a list.
    list_pages: sizes(4, 16, 8),
    /// Threads that search, sort or export a list.
    list_searches: sizes(1, 4, 2),
    /// Requests to speech services.
    speech: sizes(4, 16, 4),
    /// Requests to number suppliers.
    suppliers: sizes(16, 48, 16),
    /// Searches of the whole archive for a person's data.
    personal_data: sizes(1, 2, 1),
}

fn sizes(each_tenant: u32, all_tenants: u32, operators: u32) -> Sizes {
    Sizes { each_tenant, all_tenants, operators }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;

    fn shares() -> Shares {
        Shares::new("test", Sizes { each_tenant: 2, all_tenants: 5, operators: 1 })
    }

    fn tenant(number: u32) -> Client {
        Client::Tenant(TenantId(number))
    }

    #[test]
    fn a_tenant_at_its_share_leaves_the_others_theirs() {
        let shares = shares();
        let held = [shares.try_take(tenant(1)).unwrap(), shares.try_take(tenant(1)).unwrap()];
        assert!(shares.try_take(tenant(1)).is_none());
        let mut waiting = Box::pin(shares.take(tenant(1), 1));
        assert!((&mut waiting).now_or_never().is_none());
        assert!(shares.take(tenant(2), 2).now_or_never().is_some(), "the waiter is not in the way");
        drop(held);
        assert!(waiting.now_or_never().is_some());
    }

    #[test]
    fn operators_have_a_reserve_when_tenants_have_taken_everything() {
        let shares = shares();
        let _held =
            [(1, 2), (2, 2), (3, 1)].map(|(id, amount)| shares.take_at_once(tenant(id), amount).unwrap());
        assert!(shares.try_take(tenant(4)).is_none());
        let _reserve = shares.try_take(Client::Operator).unwrap();
        assert!(shares.try_take(Client::Operator).is_none());
    }

    #[test]
    fn an_amount_above_the_share_runs_alone_and_counts_in_full() {
        let shares = shares();
        let large = shares.take_at_once(tenant(1), 4).unwrap();
        assert!(shares.try_take(tenant(1)).is_none());
        assert!(shares.take_at_once(tenant(2), 2).is_none() && shares.try_take(tenant(2)).is_some());
        drop(large);
        assert!(shares.try_take(tenant(3)).is_some());
        assert_eq!(shares.own.lock().unwrap().len(), 1, "unused shares are forgotten");
    }
}
