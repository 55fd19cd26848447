//! Counts the resources of each share, so that admitting one scans no table.

use super::Share;
use super::bound::{Bound, of_resource};
use crate::bundles::BundleContents;
use crate::config::{DynResource, Object, Recording, Token, VoicemailMessage};
use crate::ids::{ClusterTime, TenantId};
use crate::tables::{Counts, OrdMap};

/// A part of the configuration's index.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Usage {
    per_owner: OrdMap<(TenantId, Share), u32>,
    totals: OrdMap<Share, u32>,
    /// The bytes of each owner's prompts, voicemail and recordings.
    storage: OrdMap<TenantId, u64>,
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

/// A second of mu-law on one channel. A recording has two.
const BYTES_PER_S: u64 = 8_000;

pub(crate) fn stored_bytes(one: &DynResource) -> u64 {
    let of_message = || one.downcast::<VoicemailMessage>().map(|one| u64::from(one.seconds) * BYTES_PER_S);
    let of_recording = || one.downcast::<Recording>().map(|one| u64::from(one.seconds) * 2 * BYTES_PER_S);
    one.downcast::<Object>().map(|one| one.bytes).or_else(of_message).or_else(of_recording).unwrap_or(0)
}

impl Usage {
    pub(crate) fn add(&mut self, owner: TenantId, one: &DynResource) {
        let Bound::Share(share) = of_resource(one.kind()) else { return };
        self.per_owner.increment((owner, share));
        self.totals.increment(share);
        self.change_storage(owner, 0, stored_bytes(one));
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
        self.change_storage(owner, stored_bytes(one), 0);
        if let Some((token, until)) = expiring(one) {
            self.expiries.remove(&(until, owner, token.id.clone()));
            self.sessions.remove(&(owner, until, token.id.clone()));
        }
    }

    /// A row of a bundle counts for its tenant, but takes no room in the cluster's table.
    pub(crate) fn follow_bundle(
        &mut self,
        row: (TenantId, Share),
        old: Option<&BundleContents>,
        new: Option<&BundleContents>,
    ) {
        let [old, new] = [old, new].map(|one| one.map_or((0, 0), |one| (one.count, one.storage)));
        match self.per_owner.count(&row).saturating_sub(old.0).saturating_add(new.0) {
            0 => self.per_owner.remove(&row),
            count => self.per_owner.insert(row, count),
        };
        self.change_storage(row.0, old.1, new.1);
    }

    /// The sum wraps, so that it returns to zero whatever sizes the rows claim.
    fn change_storage(&mut self, owner: TenantId, old: u64, new: u64) {
        if old != new {
            match self.storage_of(owner).wrapping_sub(old).wrapping_add(new) {
                0 => self.storage.remove(&owner),
                bytes => self.storage.insert(owner, bytes),
            };
        }
    }

    pub(crate) fn storage_of(&self, owner: TenantId) -> u64 {
        self.storage.get(&owner).copied().unwrap_or(0)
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
