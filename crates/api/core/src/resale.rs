//! A reseller's rights over its customers. The API checks this, because the replicated state does not know who made
//! a change.
//!
//! A reseller pays for each call of its customers by its own account. Their prices and credit are therefore its own
//! risk, and [`terms`] restricts only the settings that could cost the provider something.

pub mod owned;
mod terms;

use serde_json::{Map, Value};
use tandem_state::config::{ConfigChange, Kind, Number, Plan, RateDeck, Reference, Tenant, UserRole};
use tandem_state::{State, TenantId, message};

use crate::problem::Problem;
use crate::session::Session;

/// A customer's CDRs reveal its deck's prices. A deck is therefore offered only if the reseller, one of its customers or
/// a direct customer pays by it: never a trunk's deck, another reseller's, or one that is not in use yet. A deck
/// that a reseller owns is offered to it alone, and a direct customer's special prices to nobody.
pub fn is_deck_offered(view: &State, seller: &Tenant, deck: &RateDeck) -> bool {
    if !deck.reseller.is_empty() {
        return deck.reseller == seller.name;
    }
    let own = Reference { kind: Kind::RateDeck, key: deck.name.clone() };
    let users = || view.referring_to(TenantId::PROVIDER, &own);
    let tenants = users().filter(|by| by.kind == Kind::Tenant).filter_map(|by| view.tenant_by_name(&by.key));
    let is_direct =
        |tenant: &Tenant| tenant.reseller.is_empty() && view.resold_by(&tenant.name).next().is_none();
    let is_own = |tenant: &Tenant| tenant.name == seller.name || tenant.reseller == seller.name;
    deck.currency == seller.currency
        && users().all(|by| by.kind != Kind::Trunk)
        && tenants
            .map(|(_, tenant)| tenant)
            .any(|tenant| is_own(tenant) || is_direct(tenant) && deck.special_for.is_none())
}

pub fn is_plan_offered(seller: &Tenant, plan: &Plan) -> bool {
    plan.currency == seller.currency && plan.is_sold_by(&seller.name)
}

/// The tenant that a reseller's `PUT` with this body would store.
pub fn admit_customer(
    session: &Session,
    name: &str,
    mut body: Map<String, Value>,
) -> Result<Tenant, Problem> {
    let customer = Customer::of(session, name)?;
    customer.fill_defaults(&mut body);
    let submitted = crate::resources::parse_body(Kind::Tenant, body, name.to_owned())?;
    let wanted = customer.admit(submitted.typed::<Tenant>().clone())?;
    if wanted.speech.as_ref().is_some_and(|speech| !speech.service.is_empty()) {
        crate::guards::speech::check_selection(session, &wanted)?;
    }
    Ok(wanted)
}

/// A tenant that a reseller creates or changes.
pub struct Customer<'a> {
    view: &'a State,
    seller: &'a Tenant,
    /// `None` for a new customer.
    former: Option<&'a Tenant>,
}

impl<'a> Customer<'a> {
    /// Fails with 403 unless `name` is unused, or a customer of the session's reseller.
    pub fn of(session: &'a Session, name: &str) -> Result<Customer<'a>, Problem> {
        let (view, seller) = (&*session.view, owned::seller(session)?);
        let former = view.tenant_by_name(name).map(|(_, tenant)| tenant);
        if name == seller.name {
            return Err(Problem::forbidden("only the provider can change the settings of your own tenant"));
        }
        if former.is_some_and(|former| former.reseller != seller.name) {
            return Err(Problem::forbidden(format!(
                "the name {name} is already in use; choose another name"
            )));
        }
        if seller.account.is_none() || !seller.reseller.is_empty() {
            return Err(Problem::conflict(message!(
                ask_provider,
                "to have customers, your own tenant needs an account directly with the provider; ask your provider"
            )));
        }
        Ok(Customer { view, seller, former })
    }

    /// Gives an omitted currency or time zone the customer's current value, or else the reseller's.
    fn fill_defaults(&self, body: &mut Map<String, Value>) {
        let like = self.former.unwrap_or(self.seller);
        for (field, value) in [("currency", &like.currency), ("timezone", &like.timezone)] {
            body.entry(field).or_insert_with(|| value.as_str().into());
        }
    }

    /// Checks the submitted settings, and adds those that the reseller cannot choose.
    pub fn admit(&self, mut wanted: Tenant) -> Result<Tenant, Problem> {
        if !wanted.reseller.is_empty() && wanted.reseller != self.seller.name {
            return Err(Problem::invalid(
                "reseller",
                "only the provider can move a customer to another reseller",
            ));
        }
        wanted.reseller.clone_from(&self.seller.name);
        wanted.brand = self.former.and_then(|former| former.brand.clone());
        self.apply_terms(&mut wanted)?;
        Ok(wanted)
    }
}

/// The change that frees a DID which a reseller moves from its own tenant to the customer `to`, or back from a
/// customer. Any other new DID needs an operator. The DID's new `body` gets its product and emergency address.
pub(crate) fn release_did(
    session: &Session,
    to: TenantId,
    number: &str,
    body: &mut Map<String, Value>,
) -> Result<ConfigChange, Problem> {
    let own = session.identity.owner;
    let may_move =
        |from: &TenantId| (*from == own && session.sells_to(to)) || (to == own && session.sells_to(*from));
    let (from, did) = session.view.find_did(number).filter(|(from, _)| may_move(from)).ok_or_else(|| {
        Problem::forbidden(format!("{number} is not a DID of your own tenant; ask your provider to add it"))
    })?;
    keep_fields(did, body)?;
    Ok(ConfigChange::remove::<Number>(session.view.tenant_name(from), number))
}

fn keep_fields(did: &Number, body: &mut Map<String, Value>) -> Result<(), Problem> {
    let product = Value::from(did.product.clone().unwrap_or_default());
    if body
        .insert("product".to_owned(), product.clone())
        .is_some_and(|given| !given.is_null() && given != product)
    {
        return Err(Problem::forbidden("only the provider can change a number's product; leave out product"));
    }
    let address = body.entry("emergency_address").or_insert(Value::Null);
    if address.is_null() {
        *address = serde_json::to_value(&did.emergency_address).map_err(|_| Problem::internal())?;
    }
    Ok(())
}

/// Fails with 403 unless the session may write the `prices` of this tenant: an operator, or the reseller that owns it.
pub fn check_price_owner(session: &Session, tenant: TenantId) -> Result<(), Problem> {
    if session.is_operator()
        || (session.identity.role == UserRole::Reseller && session.identity.owner == tenant)
    {
        return Ok(());
    }
    Err(Problem::forbidden(
        "a reseller sets its prices in its own tenant, and they apply to all of its customers",
    ))
}
