//! A reseller's own issuers, plans and rate decks, under the same routes as the provider's.

use std::any::Any;

use tandem_state::billing::money::Money;
use tandem_state::commerce::ownership::owner_of;
use tandem_state::config::{DynResource, Issuer, Plan, RateDeck, Tenant, UserRole};
use tandem_state::{State, TenantId, message};

use super::is_deck_offered;
use crate::problem::Problem;
use crate::session::Session;

/// The tenant of a reseller's session.
pub fn seller(session: &Session) -> Result<&Tenant, Problem> {
    let seller =
        session.view.tenant(session.identity.owner).filter(|_| session.identity.role == UserRole::Reseller);
    seller.ok_or_else(|| Problem::forbidden("this operation requires the role reseller"))
}

/// Whether the session manages this issuer, plan or rate deck.
pub fn manages(session: &Session, one: &DynResource) -> bool {
    session.is_operator() || seller(session).is_ok_and(|seller| seller.name == owner_of(one))
}

/// Checks what a reseller submits, and adds the fields that it cannot choose.
///
/// All names are unique in the cluster. A new one starts with the reseller's, so that it reveals and blocks no other.
pub fn admit(session: &Session, one: &mut DynResource, former: Option<&DynResource>) -> Result<(), Problem> {
    let (view, seller) = (&*session.view, seller(session)?);
    if seller.account.is_none() || !seller.reseller.is_empty() {
        return Err(Problem::conflict(message!(
            ask_provider,
            "your own tenant needs an account directly with the provider; ask your provider"
        )));
    }
    if !former.is_some_and(|former| manages(session, former)) {
        let prefix = format!("{}.", seller.name);
        if !one.key().starts_with(&prefix) {
            let why = format!("the name of your own {} must start with `{prefix}`", one.kind().noun());
            return Err(Problem::invalid("name", why));
        }
        if former.is_some() {
            return Err(Problem::conflict("the name is already in use; choose another name"));
        }
    }
    if !["", seller.name.as_str()].contains(&owner_of(&*one)) {
        return Err(Problem::invalid("reseller", "reseller must be your own tenant; leave it out"));
    }
    let one: &mut dyn Any = one;
    if let Some(issuer) = one.downcast_mut::<Issuer>() {
        issuer.reseller.clone_from(&seller.name);
    }
    if let Some(plan) = one.downcast_mut::<Plan>() {
        admit_plan(view, seller, plan)?;
    }
    one.downcast_mut::<RateDeck>().map_or(Ok(()), |deck| admit_deck(view, seller, deck))
}

fn check_currency(seller: &Tenant, currency: &str) -> Result<(), Problem> {
    if currency == seller.currency {
        return Ok(());
    }
    Err(Problem::invalid("currency", format!("currency must be your own, {}", seller.currency)))
}

fn admit_plan(view: &State, seller: &Tenant, plan: &mut Plan) -> Result<(), Problem> {
    check_currency(seller, &plan.currency)?;
    plan.reseller.clone_from(&seller.name);
    keep_wholesale_terms(view.find(TenantId::PROVIDER, &plan.name), plan)?;
    let base = view.find::<Plan>(TenantId::PROVIDER, &plan.base);
    let base = base.filter(|base| base.reseller.is_empty() && base.currency == seller.currency);
    if base.is_none() && !plan.base.is_empty() {
        return Err(Problem::invalid(
            "base",
            "base must be one of the provider's plans that are offered to you",
        ));
    }
    match plan.features.iter().find(|feature| base.is_none_or(|base| !base.features.contains(feature))) {
        Some(feature) => {
            let feature = tandem_state::bounds::truncate(feature, 64);
            Err(Problem::invalid("features", format!("{feature} needs a base plan that includes it")))
        }
        None => Ok(()),
    }
}

/// An operator may have priced the reseller's plan. The fields that decide what the reseller owes then stay.
fn keep_wholesale_terms(former: Option<&Plan>, plan: &mut Plan) -> Result<(), Problem> {
    let kept = |field: &str, given: Money, stored: Option<Money>| {
        let stored = stored.unwrap_or_default();
        let refused = || Problem::invalid(field, format!("only your provider can change {field}"));
        if given.is_zero() || given == stored { Ok(stored) } else { Err(refused()) }
    };
    plan.reseller_monthly =
        kept("reseller_monthly", plan.reseller_monthly, former.map(|one| one.reseller_monthly))?;
    let each = former.map(|one| one.reseller_per_extension);
    plan.reseller_per_extension = kept("reseller_per_extension", plan.reseller_per_extension, each)?;
    let includes_more = former.is_some_and(|former| plan.included_extensions > former.included_extensions);
    if includes_more && !plan.reseller_per_extension.is_zero() {
        let why = "you pay for each further extension of this plan, so only your provider can include more";
        return Err(Problem::invalid("included_extensions", why));
    }
    Ok(())
}

/// A markup reveals the prices of its base, so the base must be a deck that is offered to the reseller.
fn admit_deck(view: &State, seller: &Tenant, deck: &mut RateDeck) -> Result<(), Problem> {
    check_currency(seller, &deck.currency)?;
    deck.reseller.clone_from(&seller.name);
    let find = |name: &str| view.find::<RateDeck>(TenantId::PROVIDER, name);
    let Some(markup) = &deck.markup else { return Ok(()) };
    let stored = find(&deck.name).and_then(|former| former.markup.as_ref());
    if stored.is_some_and(|stored| stored.on == markup.on)
        || find(&markup.on).is_some_and(|base| is_deck_offered(view, seller, base))
    {
        return Ok(());
    }
    Err(Problem::invalid("markup", "markup must be based on a rate deck that is offered to you"))
}
