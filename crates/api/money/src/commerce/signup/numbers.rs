//! The numbers that a visitor can choose: those in stock, and the suppliers' offers.

use axum::http::HeaderMap;
use axum::{Extension, Json};
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::connections::ConnectionSlot;
use tandem_api_core::page::PageQuery;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Query;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::signup_limits::Quota;
use tandem_api_core::views::commerce::signup::SignupRequest;
use tandem_api_core::views::numbers::inventory::AvailableNumbersView;
use tandem_state::commerce::{NumberState, SupplierOffer};
use tandem_state::config::check_e164;
use tandem_state::{State, message};

use super::{admit, offer, page_at};
use crate::numbers::inventory::available::{Buyer, NumberQuery};
use crate::numbers::inventory::suppliers::{offer_of, requirements_of};

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(search), Access::Public, BodyLimit::None, ListKind::Indexed);
}

/// Search numbers for a sign-up
///
/// Returns the numbers in stock and the suppliers' offers, at the sign-up page's prices. Each node accepts 60 searches
/// a minute from one network.
#[utoipa::path(get, path = "/v1/signup/numbers", tag = "signup", security(()), params(NumberQuery, PageQuery),
    responses((status = 200, body = AvailableNumbersView)))]
pub(super) async fn search(
    api: Shared,
    Extension(connection): Extension<ConnectionSlot>,
    headers: HeaderMap,
    Query(query): Query<NumberQuery>,
    Query(paging): Query<PageQuery>,
) -> Result<Json<AvailableNumbersView>, Problem> {
    let view = api.cluster.view();
    let page = page_at(&view, &headers)?;
    admit(&api, &[Quota::Searches(connection.source())])?;
    let (reseller, rules) = (offer::reseller(&view, page), Some(&page.dial_rules));
    let buyer = Buyer { state: &view, tenant: None, reseller, currency: &page.currency, rules, domain: "" };
    buyer.available_numbers(&api, &query, &paging, false).await.map(Json)
}

pub(super) fn is_in_stock(view: &State, number: &str) -> bool {
    view.numbers
        .inventory_entry(&view.common, number)
        .is_some_and(|entry| entry.state == NumberState::Available)
}

fn about_number(problem: Problem) -> Problem {
    Problem { field: Some("number".to_owned()), ..problem }
}

pub(super) fn taken(number: &str) -> Problem {
    about_number(Problem::conflict(message!(
        number_taken(number),
        "{number} is no longer available; choose another number"
    )))
}

/// Checks that a number, if there is one, can be ordered now. Returns its supplier's offer, unless it is in stock.
pub(super) async fn source(
    api: &Api,
    view: &State,
    request: &SignupRequest,
) -> Result<Option<SupplierOffer>, Problem> {
    let number = request.number.as_str();
    if number.is_empty() || is_in_stock(view, number) {
        return Ok(None);
    }
    check_e164("number", number)?;
    if view.numbers.is_in_inventory(&view.common, number) {
        return Err(taken(number));
    }
    let offer = offer_of(api, view, number).await.map_err(about_number)?.ok_or_else(|| taken(number))?;
    let requirements = requirements_of(api, view, number).await.map_err(about_number)?;
    // A sign-up supplies an address, but no other regulatory information.
    if requirements.iter().any(|one| one.kind != "address") {
        let advice = "choose another number, or order it after signing up";
        return Err(Problem::invalid("number", format!("{number} needs regulatory details; {advice}")));
    }
    // A supplier would refuse the address only after the payment.
    if request.address.postcode.trim().is_empty() {
        let detail =
            format!("{number} needs an address with a postcode; enter one, or choose another number");
        return Err(Problem::invalid("address.postcode", detail));
    }
    Ok(Some(offer))
}
