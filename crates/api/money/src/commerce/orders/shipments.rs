//! The parcels of handset orders.

use tandem_api_core::api::Shared;
use tandem_api_core::change::JsonRequest;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::views::commerce::order::{OrderView, TrackingBody};
use tandem_state::commerce::{Order, Records, TenantAction, Tracking};
use tandem_state::config::PostalAddress;

use super::{find, view_of};
use crate::commerce::{act, provider_page, record_id};

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list_to_ship), Access::OPERATOR, BodyLimit::None, ListKind::Paged);
    table.route(handler!(ship), Access::OPERATOR, BodyLimit::JSON, ListKind::No);
    table.route(handler!(set_delivery_address), Access::TENANT_ADMIN, BodyLimit::JSON, ListKind::No);
}

/// List the orders to ship
///
/// Returns the completed orders whose handsets staff have not sent yet, newest first.
#[utoipa::path(get, path = "/v1/shipments", tag = "orders", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<OrderView>)))]
async fn list_to_ship(list: Listing) -> Listed {
    list.read(move |session, page| {
        let open = session.view.commerce.orders().iter().filter(|(_, order)| order.is_to_ship());
        let open: Records<Order> = open.map(|(key, order)| (*key, order.clone())).collect();
        let view = |tenant, order: &Order| view_of(session, tenant, order);
        provider_page(session, &open, page, view)
    })
    .await
}

/// Ship an order
///
/// Records that the order's handsets have left, and sends the customer an e-mail with the tracking number. Repeat it to
/// correct that number. Fails with 409 unless the order is completed and has a handset.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/orders/{id}/ship", tag = "orders",
    params(("tenant" = String, Path), ("id" = String, Path)), request_body = TrackingBody,
    responses((status = 200, body = OrderView)))]
async fn ship(
    api: Shared,
    Path((tenant, id)): Path<(String, String)>,
    JsonRequest { mut session, key, body }: JsonRequest<TrackingBody>,
) -> Result<JsonResponse<OrderView>, Problem> {
    let ((tenant, _), order) = (session.tenant(&tenant)?, record_id("order", &id)?);
    let [courier, number, url] =
        [body.courier, body.tracking_number, body.tracking_url].map(|text| text.trim().to_owned());
    let action = TenantAction::ShipOrder(order, Tracking { courier, number, url });
    act(&api, &mut session, key, tenant, Ok(action)).await?;
    Ok(session.respond(view_of(&session, tenant, find(&session, tenant, order)?)))
}

/// Set an order's delivery address
///
/// Fails with 409 if the order has no handset, or has been shipped.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/orders/{id}/delivery-address", tag = "orders",
    params(("tenant" = String, Path), ("id" = String, Path)), request_body = PostalAddress,
    responses((status = 200, body = OrderView)))]
async fn set_delivery_address(
    api: Shared,
    Path((tenant, id)): Path<(String, String)>,
    JsonRequest { mut session, key, body }: JsonRequest<PostalAddress>,
) -> Result<JsonResponse<OrderView>, Problem> {
    let ((tenant, _), order) = (session.tenant(&tenant)?, record_id("order", &id)?);
    act(&api, &mut session, key, tenant, Ok(TenantAction::SetDeliveryAddress(order, Box::new(body)))).await?;
    Ok(session.respond(view_of(&session, tenant, find(&session, tenant, order)?)))
}
