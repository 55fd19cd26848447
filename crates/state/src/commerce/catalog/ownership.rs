//! A reseller's own issuers, plans and rate decks. They are rows of the provider's tables that name their reseller, so
//! rating and invoicing treat them like any other. Only that reseller's customers can have them.

use std::any::Any;

use tandem_callflow::reason;

use crate::apply::ApplyStep;
use crate::bounds::invalid;
use crate::config::{
    Common, DynResource, Issuer, Kind, Plan, RateDeck, Reference, ResourceTable, SignupPage, Tenant,
};
use crate::ids::TenantId;
use crate::outcome::Refusal;
use crate::shares::{Share, TenantShares, legacy};
use crate::tables::State;

/// The types that a reseller can own, with their shares.
const OWNABLE: [(Kind, Share); 3] =
    [(Kind::Issuer, Share::Issuers), (Kind::Plan, Share::Plans), (Kind::RateDeck, Share::RateDecks)];

/// Whether a reseller can own resources of this type.
pub fn is_ownable(kind: Kind) -> bool {
    OWNABLE.iter().any(|(ownable, _)| *ownable == kind)
}

/// The name of the reseller that owns a resource; empty for any other resource.
pub fn owner_of(one: &dyn Any) -> &str {
    let issuer = one.downcast_ref::<Issuer>().map(|one| &one.reseller);
    let plan = one.downcast_ref::<Plan>().map(|one| &one.reseller);
    let deck = one.downcast_ref::<RateDeck>().map(|one| &one.reseller);
    issuer.or(plan).or(deck).map_or("", String::as_str)
}

/// The reseller on whose behalf a resource refers to others.
fn seller_of(one: &dyn Any) -> &str {
    let customer = one.downcast_ref::<Tenant>().map(|one| &one.reseller);
    let page = one.downcast_ref::<SignupPage>().map(|one| &one.reseller);
    customer.or(page).map_or_else(|| owner_of(one), String::as_str)
}

/// [`seller_of`] a stored resource.
fn stored_seller<'a>(common: &'a Common, Reference { kind, key }: &Reference) -> &'a str {
    let provider = TenantId::PROVIDER;
    let seller = match kind {
        Kind::Issuer => common.find::<Issuer>(provider, key).map(|one| &one.reseller),
        Kind::Plan => common.find::<Plan>(provider, key).map(|one| &one.reseller),
        Kind::RateDeck => common.find::<RateDeck>(provider, key).map(|one| &one.reseller),
        Kind::SignupPage => common.find::<SignupPage>(provider, key).map(|one| &one.reseller),
        Kind::Tenant => common.tenant_by_name(key).map(|(_, one)| &one.reseller),
        _ => None,
    };
    seller.map_or("", String::as_str)
}

/// The name and the owner of each resource of a share's type.
fn rows(common: &Common, share: Share) -> Vec<(&str, &str)> {
    fn of<T: ResourceTable>(common: &Common) -> Vec<(&str, &str)> {
        common.all_of::<T>(TenantId::PROVIDER).map(|one| (one.key(), owner_of(one))).collect()
    }
    match share {
        Share::Issuers => of::<Issuer>(common),
        Share::Plans => of::<Plan>(common),
        Share::RateDecks => of::<RateDeck>(common),
        _ => Vec::new(),
    }
}

/// How many resources of a share's type a reseller owns, or with an empty name the provider.
pub(crate) fn count(common: &Common, share: Share, reseller: &str) -> usize {
    rows(common, share).into_iter().filter(|(_, owner)| *owner == reseller).count()
}

/// How many resources of a share's type all resellers own.
pub(crate) fn total(common: &Common, share: Share) -> usize {
    rows(common, share).into_iter().filter(|(_, owner)| !owner.is_empty()).count()
}

/// A later tenant with the reseller's name would get what it owns.
pub(crate) fn removal_blocker(common: &Common, reseller: &str) -> Option<String> {
    OWNABLE.into_iter().find_map(|(kind, share)| {
        let (name, _) = rows(common, share).into_iter().find(|(_, owner)| *owner == reseller)?;
        Some(format!("is the reseller of {} {name}", kind.noun()))
    })
}

/// Refuses a resource that uses what another reseller owns, or for which its own reseller has no room. Returns whether
/// the limit of its table is dealt with: resellers' rows do not count towards the provider's.
pub(crate) fn admit(
    state: &State,
    step: &mut ApplyStep<'_>,
    name: &str,
    one: &DynResource,
) -> Result<bool, Refusal> {
    if legacy::predates_shares(state) || !(one.kind() == Kind::Tenant || one.kind().info().provider_owned) {
        return Ok(false);
    }
    let former = state.config().get(one.kind(), TenantId::PROVIDER, one.key()).map(|former| owner_of(former));
    let seller = Some(seller_of(one)).filter(|seller| !seller.is_empty()).or(former).unwrap_or_default();
    let is_foreign =
        |to: &Reference| is_ownable(to.kind) && ![seller, ""].contains(&stored_seller(state, to));
    let foreign = one.refers_to().into_iter().find(is_foreign);
    if let Some(Reference { kind, key }) = foreign.filter(|_| !is_history(one.kind())) {
        let why =
            reason!(NotAllowed, "names {} {key}, which is only for its reseller's customers", kind.noun());
        return Err(invalid(name, why));
    }
    let Some((_, share)) = OWNABLE.into_iter().find(|(kind, _)| *kind == one.kind()) else {
        return Ok(false);
    };
    if former == Some(seller) {
        return Ok(true);
    }
    if seller.is_empty() {
        return Ok(count(state, share, "") < one.kind().info().max);
    }
    let own = Reference { kind: one.kind(), key: one.key().to_owned() };
    let mut users = state.referring_to(TenantId::PROVIDER, &own);
    if former.is_some_and(|former| !former.is_empty())
        || users.any(|by| !is_history(by.kind) && stored_seller(state, by) != seller)
    {
        let why =
            reason!(InUse, "can't be set: another reseller owns it, or others than its customers use it");
        return Err(invalid(format!("{name} reseller"), why));
    }
    // An apply file creates these resources before their reseller.
    let id = state.tenant_by_name(seller).map_or(TenantId::PROVIDER, |(id, _)| id);
    let shares = TenantShares::of(&state.common, &state.commerce, id);
    let room = shares.check(share, count(state, share, seller), total(state, share));
    room.map(|()| true).map_err(|shortage| shortage.refuse(step))
}

/// A deck's imported versions and an issuer's invoices belong to it, and do not use it.
fn is_history(kind: Kind) -> bool {
    matches!(kind, Kind::RateTable | Kind::Invoice)
}
