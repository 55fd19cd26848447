//! Counts the resources of each share, so that admitting one scans no table.

use imbl::OrdMap;

use super::Share;
use super::bound::{Bound, of_resource};
use crate::config::{DynResource, Token};
use crate::ids::{ClusterTime, TenantId};
use crate::tables::Counts;

/// A part of the configuration's index.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Usage {
    per_owner: OrdMap<(TenantId, Share), u32>,
    totals: OrdMap<Share, u32>,
    /// The tokens that expire, by that time.
    expiries: OrdMap<(ClusterTime, TenantId, String), ()>,
    /// Each owner's console sessions, by expiry.
    sessions: OrdMap<(TenantId, ClusterTime, String), ()>,
}

/// The token and its expiry, if the resource is a token that expires.
pub(super) fn expiring(one: &DynResource) -> Option<(&Token, ClusterTime)> {
    let token = one.downcast::<Token>()?;
    Some((token, token.until?))
}

impl Usage {
    pub(crate) fn add(&mut self, owner: TenantId, one: &DynResource) {
        let Bound::Share(share) = of_resource(one.kind()) else { return };
        self.per_owner.increment((owner, share));
        self.totals.increment(share);
        if let Some((token, until)) = expiring(one) {
            self.expiries.insert((until, owner, token.id.clone()), ());
            if token.is_session() && !token.is_for_phones() {
                self.sessions.insert((owner, until, token.id.clone()), ());
            }
        }
    }

    pub(crate) fn remove(&mut self, owner: TenantId, one: &DynResource) {
        let Bound::Share(share) = of_resource(one.kind()) else { return };
        self.per_owner.decrement((owner, share));
        self.totals.decrement(share);
        if let Some((token, until)) = expiring(one) {
            self.expiries.remove(&(until, owner, token.id.clone()));
            self.sessions.remove(&(owner, until, token.id.clone()));
        }
    }

    pub(crate) fn of(&self, owner: TenantId, share: Share) -> usize {
        self.per_owner.count(&(owner, share)) as usize
    }

    pub(super) fn total(&self, share: Share) -> usize {
        self.totals.count(&share) as usize
    }

    /// Each owner's use of each share of which it holds anything.
    pub(super) fn all(&self) -> impl Iterator<Item = (TenantId, Share, u32)> {
        self.per_owner.iter().map(|((owner, share), used)| (*owner, *share, *used))
    }

    /// The owners and IDs of the tokens that have expired.
    pub(super) fn expired(&self, now: ClusterTime) -> impl Iterator<Item = (TenantId, String)> {
        let expired = self.expiries.keys().take_while(move |(until, _, _)| *until <= now);
        expired.map(|(_, owner, id)| (*owner, id.clone()))
    }

    pub(super) fn oldest_session(&self, owner: TenantId) -> Option<String> {
        let ((of, _, id), ()) = self.sessions.range((owner, ClusterTime(0), String::new())..).next()?;
        (*of == owner).then(|| id.clone())
    }
}
