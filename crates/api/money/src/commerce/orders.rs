//! Orders of numbers, handsets, add-ons and plans.

pub(crate) mod lines;
mod shipments;

use serde::Deserialize;
use tandem_api_core::api::Shared;
use tandem_api_core::change::{JsonRequest, WriteRequest};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query};
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::commerce::order::{OrderBody, OrderItemBody, OrderView};
use tandem_state::commerce::{ItemKind, Order, OrderState, TenantAction};
use tandem_state::config::{Callflow, Conference, Extension, NumberTarget, PostalAddress, Queue};
use tandem_state::{State, TenantId, message};
use utoipa::IntoParams;

use crate::commerce::{act, provider_page, record_id, tenant_page};
use crate::numbers::inventory::available::Buyer;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list_all), Access::RESELLER, BodyLimit::None, ListKind::Paged);
    table.route(handler!(list), Access::TENANT_ADMIN, BodyLimit::None, ListKind::Paged);
    table.route(handler!(show), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(place), Access::TENANT_ADMIN, BodyLimit::JSON, ListKind::No);
    table.route(handler!(cancel), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    shipments::add_to(table);
}

fn view_of(session: &Session, tenant: TenantId, order: &Order) -> OrderView {
    OrderView::of(&session.view, tenant, order, session.is_operator())
}

fn find(session: &Session, tenant: TenantId, id: u64) -> Result<&Order, Problem> {
    session.view.commerce.order(tenant, id).ok_or_else(|| Problem::not_found(format!("no order {id}")))
}

/// List all orders
///
/// Returns the orders of all tenants, newest first. A reseller gets those of its customers.
#[utoipa::path(get, path = "/v1/orders", tag = "orders", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<OrderView>)))]
async fn list_all(list: Listing) -> Listed {
    list.read(move |session, page| {
        let view = |tenant, order: &Order| view_of(session, tenant, order);
        provider_page(session, session.view.commerce.orders(), page, view)
    })
    .await
}

/// List a tenant's orders
///
/// Returns the orders, newest first.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/orders", tag = "orders",
    params(("tenant" = String, Path), PageQuery, ReadConsistency), responses((status = 200, body = List<OrderView>)))]
async fn list(list: Listing, Path(tenant): Path<String>) -> Listed {
    list.read(move |session, page| {
        let (tenant, _) = session.tenant(&tenant)?;
        let view = |order: &Order| view_of(session, tenant, order);
        tenant_page(session.view.commerce.orders(), tenant, page, view)
    })
    .await
}

/// Get an order
#[utoipa::path(get, path = "/v1/tenants/{tenant}/orders/{id}", tag = "orders",
    params(("tenant" = String, Path), ("id" = String, Path), ReadConsistency),
    responses((status = 200, body = OrderView)))]
async fn show(
    session: Session,
    Path((tenant, id)): Path<(String, String)>,
) -> Result<JsonResponse<OrderView>, Problem> {
    let (tenant, _) = session.tenant(&tenant)?;
    Ok(session.respond(view_of(&session, tenant, find(&session, tenant, record_id("order", &id)?)?)))
}

/// Place an order
///
/// An order from the provider's own stock is `completed` at once. With a supplier's number, it is `pending` until the
/// supplier delivers. The set-up fees are charged on completion, and the monthly fees with each month's invoice. An
/// order that fails costs nothing. The account needs credit for the set-up fees and a whole month. A plan that costs
/// less than the present one needs none, and starts with the next month.
///
/// Fails with 409 if a number is taken or a handset is out of stock, with 402 if the credit is too low or the tenant is
/// restricted, and with 503 if a supplier does not answer. Send an `Idempotency-Key` header, so that a repeated request
/// orders only once.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/orders", tag = "orders", params(("tenant" = String, Path)),
    request_body = OrderBody, responses((status = 201, body = OrderView)))]
async fn place(
    api: Shared,
    Path(tenant): Path<String>,
    JsonRequest { mut session, key, body }: JsonRequest<OrderBody>,
) -> Result<JsonResponse<OrderView>, Problem> {
    // A stale view could miss a new product, or new handsets in stock.
    session.view = api.consistent_view().await?;
    let (tenant, config) = session.tenant(&tenant)?;
    let lines = match check_destinations(&session.view, tenant, &body.items) {
        Ok(()) => lines::order_lines(&api, &Buyer::of(&session.view, tenant, config), &body.items).await,
        Err(problem) => Err(problem),
    };
    let lines = lines.map(|mut lines| {
        if let Some(first) = lines.first_mut() {
            first.delivery_address =
                body.delivery_address.clone().filter(|given| *given != PostalAddress::default());
        }
        lines
    });
    let id = act(&api, &mut session, key, tenant, lines.map(TenantAction::PlaceOrder)).await;
    let id = id.map_err(|problem| lines::locate(problem, &body.items))?;
    let order = find(&session, tenant, id.ok_or_else(Problem::internal)?)?;
    Ok(JsonResponse::created(session.view.position, view_of(&session, tenant, order)))
}

fn check_destinations(state: &State, tenant: TenantId, items: &[OrderItemBody]) -> Result<(), Problem> {
    for (at, item) in items.iter().enumerate() {
        item.to.iter().try_for_each(|to| check_destination(state, tenant, &format!("items[{at}].to"), to))?;
        if !item.extension.is_empty() {
            check_destination(
                state,
                tenant,
                &format!("items[{at}].extension"),
                &NumberTarget::Extension(item.extension.clone()),
            )?;
        }
    }
    Ok(())
}

/// Fails with 422 for `field` unless the tenant has the destination.
pub(crate) fn check_destination(
    state: &State,
    tenant: TenantId,
    field: &str,
    to: &NumberTarget,
) -> Result<(), Problem> {
    let (noun, key, exists) = match to {
        NumberTarget::Extension(key) => ("extension", key, state.find::<Extension>(tenant, key).is_some()),
        NumberTarget::Mailbox(key) => ("mailbox", key, state.mailbox(tenant, key).is_some()),
        NumberTarget::Flow(key) => ("call flow", key, state.find::<Callflow>(tenant, key).is_some()),
        NumberTarget::Queue(key) => ("queue", key, state.find::<Queue>(tenant, key).is_some()),
        NumberTarget::RingGroup(key) => {
            ("ring group", key, state.find::<tandem_state::config::RingGroup>(tenant, key).is_some())
        }
        NumberTarget::Rota(key) => {
            ("rota", key, state.find::<tandem_state::config::Rota>(tenant, key).is_some())
        }
        NumberTarget::Room(key) => ("conference room", key, state.find::<Conference>(tenant, key).is_some()),
    };
    let key = tandem_state::bounds::truncate(key, 64);
    let missing = || {
        Problem::invalid(
            field,
            message!(missing(name = key), "the {noun} {key} does not exist; create it, or choose another"),
        )
    };
    if exists { Ok(()) } else { Err(missing()) }
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct CancelOptions {
    /// Also take back a completed order: release its numbers, remove its handsets and add-ons, and refund its set-up
    /// fees. Only operators and the tenant's reseller may do this, and only operators for handsets.
    #[serde(default)]
    undo: bool,
}

/// Cancel an order
///
/// Cancels a pending order, which then costs nothing, or the order of a plan that has not started yet. Any other
/// completed order gets 409, unless staff `undo` it.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/orders/{id}/cancel", tag = "orders",
    params(("tenant" = String, Path), ("id" = String, Path), CancelOptions),
    responses((status = 200, body = OrderView)))]
async fn cancel(
    api: Shared,
    Path((tenant, id)): Path<(String, String)>,
    Query(CancelOptions { undo }): Query<CancelOptions>,
    WriteRequest { mut session, key }: WriteRequest,
) -> Result<JsonResponse<OrderView>, Problem> {
    let ((tenant, _), order) = (session.tenant(&tenant)?, record_id("order", &id)?);
    if undo {
        session.require_reseller(tenant)?;
        session.view = api.consistent_view().await?;
        check_undo(&session, find(&session, tenant, order)?)?;
    }
    act(&api, &mut session, key, tenant, Ok(TenantAction::CancelOrder { order, undo })).await?;
    Ok(session.respond(view_of(&session, tenant, find(&session, tenant, order)?)))
}

/// Undoing an order also refunds the reseller, and only the provider knows whether a handset has come back.
fn check_undo(session: &Session, order: &Order) -> Result<(), Problem> {
    let has_handset = order.items.iter().any(|item| item.kind == ItemKind::Hardware);
    if has_handset && order.state <= OrderState::Completed && !session.is_operator() {
        return Err(Problem::forbidden(message!(
            ask_provider,
            "only the provider can take back an order with a handset; ask your provider"
        )));
    }
    Ok(())
}
