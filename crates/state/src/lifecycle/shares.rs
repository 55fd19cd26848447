//! Fair shares: how much of each shared table one tenant may hold (decision 0082).
//!
//! [`Share`] is the table of shares, and [`bound`] assigns every stored table to one. [`TenantShares`] decides whether
//! a tenant may add a row. A share never removes a row or refuses a change to one, and applies from version 5.

mod admission;
pub(crate) mod alerts;
pub mod bound;
mod defaults;
pub mod legacy;
mod resale;
mod table;
#[cfg(test)]
mod tests;
mod usage;

use std::collections::BTreeMap;

use tandem_callflow::reason;

use crate::apply::ApplyStep;
use crate::bounds::excerpt;
use crate::commerce::{Commerce, ownership};
use crate::config::{Common, ValidationError};
use crate::event::EventKind;
use crate::ids::TenantId;
use crate::outcome::Refusal;
use crate::tables::State;

pub(crate) use admission::{admit, expire_tokens, is_event_of};
pub use defaults::DefaultShare;
pub use table::{Share, ShareTerms};
pub use usage::Usage;
pub(crate) use usage::stored_bytes;

/// The shares of one tenant, or of the provider.
#[derive(Debug, Clone, Copy)]
pub struct TenantShares<'a> {
    common: &'a Common,
    tenant: TenantId,
    is_on_probation: bool,
}

/// The reason why a tenant cannot add a row.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Shortage {
    tenant: TenantId,
    name: String,
    limit: u32,
}

impl Shortage {
    /// Emits `limit.hit`, and returns the refusal.
    pub(crate) fn refuse(self, step: &mut ApplyStep<'_>) -> Refusal {
        match self.tenant {
            TenantId::PROVIDER => Refusal::LimitReached { name: self.name, limit: self.limit },
            tenant => step.limit_hit(tenant, &self.name, self.limit),
        }
    }
}

impl<'a> TenantShares<'a> {
    pub fn of(common: &'a Common, commerce: &Commerce, tenant: TenantId) -> TenantShares<'a> {
        TenantShares { common, tenant, is_on_probation: commerce.customer(tenant).probation.is_some() }
    }

    /// The shares without regard to a probation, for rows that the tenant's callers add.
    pub(crate) fn standard(common: &'a Common, tenant: TenantId) -> TenantShares<'a> {
        TenantShares { common, tenant, is_on_probation: false }
    }

    /// The most that the tenant may hold. `None` for the provider, and before version 5.
    pub fn limit(self, share: Share) -> Option<u32> {
        if legacy::predates_shares(self.common) {
            return None;
        }
        let (tenant, terms) = (self.common.tenant(self.tenant)?, share.terms_in(self.common));
        let own = tenant.shares.as_ref().and_then(|shares| shares.get(terms.name)).copied();
        Some(own.unwrap_or(if self.is_on_probation { terms.probation } else { terms.standard }))
    }

    /// Whether the tenant may add a resource that counts towards this share.
    pub fn has_room(self, share: Share) -> bool {
        self.check_resources(share).is_ok()
    }

    fn check_resources(self, share: Share) -> Result<(), Shortage> {
        let usage = &self.common.index().usage;
        self.check(share, usage.of(self.tenant, share), usage.total(share))
    }

    /// Checks that there is room beside the tenant's `own` rows and `all` rows of the cluster.
    pub(crate) fn check(self, share: Share, own: usize, all: usize) -> Result<(), Shortage> {
        let (tenant, name) = (self.tenant, share.name());
        if let Some(limit) = self.limit(share).filter(|limit| own >= *limit as usize) {
            return Err(Shortage { tenant, name: name.to_owned(), limit });
        }
        match self.ceiling(share).filter(|limit| all >= *limit as usize) {
            Some(limit) => Err(Shortage { tenant, name: format!("{name} in the cluster"), limit }),
            None => Ok(()),
        }
    }

    /// The size of the cluster's table at which this owner can add no more. Tenants on probation stop first, so any
    /// number of sign-ups leaves room for customers.
    pub(crate) fn ceiling(self, share: Share) -> Option<u32> {
        let terms =
            Some(share.built_in_terms(self.common)).filter(|_| !legacy::predates_shares(self.common))?;
        match (self.tenant, self.is_on_probation) {
            (TenantId::PROVIDER, _) => terms.cluster,
            (_, false) => terms.for_tenants(),
            (_, true) => terms.for_tenants().map(|rows| rows / 10 * 9),
        }
    }
}

impl Share {
    /// How much of the share a tenant uses.
    pub fn used_by(self, state: &State, tenant: TenantId) -> usize {
        match self {
            Share::Calls => state.calls.count_of(tenant) as usize,
            Share::Customers => state.tenant(tenant).map_or(0, |one| state.resold_by(&one.name).count()),
            Share::Issuers | Share::Plans | Share::RateDecks => {
                state.tenant(tenant).map_or(0, |one| ownership::count(state, self, &one.name))
            }
            Share::IdempotencyKeys => state.nodes.keys_of(tenant),
            Share::PendingTranscripts | Share::PendingNotices | Share::SkippedDeliveries => {
                state.outbox.used_by(tenant, self)
            }
            Share::ErasuresPerDay => state.privacy.recent_erasures_of(tenant, state.time),
            Share::InboundSmsPerMinute => state.sms.received_in_minute(tenant, state.time) as usize,
            Share::IncompleteSms => state.sms.incomplete_of(tenant),
            Share::Certificates => state.certificates.of_owner(tenant).count(),
            Share::TrashMb => state.trash.mib_of(tenant),
            _ => state.index().usage.of(tenant, self),
        }
    }

    /// The rows and the limit of the cluster's table, if it has a limit and shares apply.
    pub fn in_cluster(self, state: &State) -> Option<(usize, u32)> {
        let limit = self.terms_in(state).cluster.filter(|_| !legacy::predates_shares(state))?;
        let rows = match self {
            Share::Issuers | Share::Plans | Share::RateDecks => ownership::total(state, self),
            Share::IdempotencyKeys => state.nodes.client_keys(),
            Share::PendingTranscripts | Share::PendingNotices | Share::SkippedDeliveries => {
                state.outbox.total(self)
            }
            Share::ErasuresPerDay => state.privacy.open_erasures().count(),
            Share::IncompleteSms => state.sms.fragments().len(),
            Share::Certificates => state.certificates.by_name().len(),
            Share::TrashMb => state.trash.mib(),
            _ => state.index().usage.total(self),
        };
        Some((rows, limit))
    }
}

/// Whether the tenant's storage limit and share allow another voicemail message or fax.
pub fn has_mailbox_room(state: &State, tenant: TenantId) -> bool {
    TenantShares::of(&state.common, &state.commerce, tenant).has_room(Share::Voicemail)
        && state.has_storage(tenant, 0)
}

/// Emits `limit.hit` for something that a share has dropped without a refusal.
pub(crate) fn note_hit(step: &mut ApplyStep<'_>, tenant: TenantId, share: Share) {
    step.event(Some(tenant), EventKind::LimitHit(share.name().to_owned()));
}

/// Emits `limit.hit` with the limit that keeps the tenant from getting voicemail or faxes, if one does.
pub(crate) fn note_full_mailbox(state: &State, step: &mut ApplyStep<'_>, tenant: TenantId) {
    if state.tenant(tenant).is_none() {
        return;
    }
    if !TenantShares::of(&state.common, &state.commerce, tenant).has_room(Share::Voicemail) {
        note_hit(step, tenant, Share::Voicemail);
    } else if !state.has_storage(tenant, 0) {
        step.event(Some(tenant), EventKind::LimitHit("storage".to_owned()));
    }
}

/// Validates the `shares` of a tenant.
pub(crate) fn check_overrides(shares: &BTreeMap<String, u32>) -> Result<(), ValidationError> {
    for (name, limit) in shares {
        let why = match Share::named(name).map(Share::terms) {
            None => reason!(UnknownReference, "has {:?}, which is not the name of a share", excerpt(name)),
            Some(terms) if terms.is_capped && *limit > terms.standard => {
                reason!(OutOfRange as at_most(most = terms.standard), "has {name}, which must be at most {most}")
            }
            Some(_) => continue,
        };
        return Err(ValidationError::new("shares", why));
    }
    Ok(())
}
