//! Divides the idempotency keys among tenants. A key never costs a request: an older one makes way.

use super::CachedOutcome;
use crate::command::Principal;
use crate::config::{Common, Kind};
use crate::ids::{ClusterTime, NodeId, TenantId};
use crate::shares::{Share, TenantShares, legacy};
use crate::tables::{Counts, OrdMap};

/// A key's expiry, principal and text.
type Expiry = (ClusterTime, Principal, String);

/// The keys of each tenant, and of the provider.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct KeyOwners {
    keys: OrdMap<(TenantId, Expiry), ()>,
    counts: OrdMap<TenantId, u32>,
}

/// The owner of a new key. `None` for a node, and before shares apply.
pub(super) fn owner_of(common: &Common, principal: &Principal) -> Option<TenantId> {
    let Principal::Token(name) = principal else { return None };
    (!legacy::predates_shares(common)).then(|| {
        let kind = if name.contains('@') { Kind::User } else { Kind::Token };
        common.index().claims.get(&(kind, name.clone())).map_or(TenantId::PROVIDER, |(owner, _)| *owner)
    })
}

impl KeyOwners {
    pub(super) fn add(&mut self, (principal, key): &(Principal, String), kept: &CachedOutcome) {
        let Some(owner) = kept.owner else { return };
        self.keys.insert((owner, (kept.expires, principal.clone(), key.clone())), ());
        self.counts.increment(owner);
    }

    pub(super) fn remove(&mut self, (principal, key): (Principal, String), kept: &CachedOutcome) {
        let Some(owner) = kept.owner else { return };
        self.keys.remove(&(owner, (kept.expires, principal, key)));
        self.counts.decrement(owner);
    }

    pub(super) fn count_of(&self, owner: TenantId) -> usize {
        self.counts.count(&owner) as usize
    }

    /// The key that makes way for a new one of `owner`, with `all` keys in the cluster: its own oldest at its share,
    /// and in a full table the oldest of whoever holds the most.
    pub(super) fn displaced(&self, shares: TenantShares<'_>, owner: TenantId, all: usize) -> Option<Expiry> {
        let share = Share::IdempotencyKeys;
        if shares.check(share, self.count_of(owner), all).is_ok() {
            return None;
        }
        let is_at_share = shares.check(share, self.count_of(owner), 0).is_err();
        let holder = if is_at_share { owner } else { self.largest_holder()? };
        let first = (holder, (ClusterTime(0), Principal::Node(NodeId(0)), String::new()));
        let ((of, oldest), ()) = self.keys.range(first..).next()?;
        (*of == holder).then(|| oldest.clone())
    }

    /// The provider counts only beyond its reserve.
    fn largest_holder(&self) -> Option<TenantId> {
        let reserve = Share::IdempotencyKeys.terms().reserve;
        let holders = self.counts.iter().map(|(holder, keys)| (*keys, *holder));
        let holders = holders.filter(|(keys, holder)| *holder != TenantId::PROVIDER || *keys > reserve);
        holders.max().map(|(_, holder)| holder)
    }
}
