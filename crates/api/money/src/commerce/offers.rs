//! The rate decks, plans and products that can be assigned to customers.

use serde::Serialize;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::resale;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::commerce::catalog::CatalogProductView;
use tandem_state::TenantId;
use tandem_state::config::{Plan, Product, RateDeck};
use utoipa::ToSchema;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::RESELLER, BodyLimit::None, ListKind::No);
}

/// The rate decks and plans that you may assign to a customer.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct OffersView {
    /// Rate decks. The decks that you may assign, without their rates.
    rate_decks: Vec<OfferedDeckView>,
    /// Plans. The plans that you may assign.
    plans: Vec<Plan>,
    /// Products. The products that customers can order, with their list prices and the prices that a reseller pays.
    products: Vec<CatalogProductView>,
}

/// A rate deck that you may assign.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct OfferedDeckView {
    /// Name. The deck's name, for an account's `rate_deck`. Example: `"retail-gbp"`.
    name: String,
    /// Currency. The ISO 4217 code of the deck's prices. Example: `"GBP"`.
    currency: String,
}

/// List what you may assign to customers
///
/// An operator gets all rate decks, plans and products. A reseller gets those in its own currency, without the decks of
/// trunks and without what other resellers own.
#[utoipa::path(get, path = "/v1/offers", tag = "money", params(ReadConsistency),
    responses((status = 200, body = OffersView)))]
pub(crate) async fn list(session: Session) -> JsonResponse<OffersView> {
    let view = &*session.view;
    let seller = view.tenant(session.identity.owner);
    let decks = view.all_of::<RateDeck>(TenantId::PROVIDER).filter(|deck| {
        session.is_operator() || seller.is_some_and(|seller| resale::is_deck_offered(view, seller, deck))
    });
    let decks =
        decks.map(|deck| OfferedDeckView { name: deck.name.clone(), currency: deck.currency.clone() });
    let plans = view.all_of::<Plan>(TenantId::PROVIDER).filter(|plan| {
        session.is_operator() || seller.is_some_and(|seller| resale::is_plan_offered(seller, plan))
    });
    let products = view.all_of::<Product>(TenantId::PROVIDER).filter(|product| {
        !product.hidden
            && (session.is_operator() || seller.is_some_and(|seller| seller.currency == product.currency))
    });
    let products = products.map(|one| CatalogProductView::of(view, None, one).with_wholesale(one)).collect();
    session.respond(OffersView { rate_decks: decks.collect(), plans: plans.cloned().collect(), products })
}
