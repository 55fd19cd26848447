//! Saved cards, and the settings of automatic payments.

use tandem_api_core::api::Shared;
use tandem_api_core::change::{JsonRequest, WriteRequest, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::commerce::payment::{
    CardBody, PaymentSettingsBody, PaymentSettingsView, PaymentView,
};
use tandem_state::commerce::{Action, NewPayment, PaymentMethod, TenantAction};

use super::{PaymentResult, return_url, start};

type Settings = Result<JsonResponse<PaymentSettingsView>, Problem>;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(show), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(put), Access::PAYER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(add_card), Access::PAYER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(remove_card), Access::PAYER, BodyLimit::None, ListKind::No);
}

/// Get a tenant's payment settings
///
/// Returns whether the tenant can pay by card, its saved cards, and its automatic payments.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/payment-settings", tag = "money",
    params(("tenant" = String, Path), ReadConsistency), responses((status = 200, body = PaymentSettingsView)))]
pub(crate) async fn show(session: Session, Path(tenant): Path<String>) -> Settings {
    let (tenant, _) = session.tenant(&tenant)?;
    Ok(session.respond(PaymentSettingsView::of(&session.view, tenant)))
}

/// Change a tenant's payment settings
///
/// Sets the automatic top-up, the collection of invoices and the default card. It also ends a pause of automatic
/// payments.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/payment-settings", tag = "money", params(("tenant" = String, Path)),
    request_body = PaymentSettingsBody, responses((status = 200, body = PaymentSettingsView)))]
pub(crate) async fn put(
    api: Shared,
    Path(tenant): Path<String>,
    JsonRequest { session, key, body }: JsonRequest<PaymentSettingsBody>,
) -> Settings {
    let (tenant, _) = session.tenant(&tenant)?;
    let pays_manually = match body.auto_pay {
        Some(auto_pay) => !auto_pay,
        None => api.consistent_view().await?.commerce.customer(tenant).pays_manually,
    };
    let (auto_top_up, default_card) = (body.auto_top_up, body.default_card.unwrap_or_default());
    let action = TenantAction::SetPaymentSettings { auto_top_up, pays_manually, default_card };
    let done = execute(&api, &session, key, Action::Tenant(tenant, action).into()).await?;
    Ok(JsonResponse::ok(done.position, PaymentSettingsView::of(&api.cluster.view(), tenant)))
}

/// Save a card
///
/// Starts a payment of zero. The customer enters the card at its `checkout_url`, and it becomes the default card.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/cards", tag = "money", params(("tenant" = String, Path)),
    request_body = CardBody, responses((status = 201, body = PaymentView)))]
pub(crate) async fn add_card(
    api: Shared,
    Path(tenant): Path<String>,
    JsonRequest { session, key, body }: JsonRequest<CardBody>,
) -> PaymentResult {
    let (tenant, _) = session.tenant(&tenant)?;
    let return_url = return_url(&api, &session, tenant, body.return_url)?;
    let request = NewPayment { method: PaymentMethod::CardSetup, return_url, ..NewPayment::default() };
    start(&api, &session, key, tenant, request).await
}

/// Remove a saved card
///
/// Tandem stops using the card at once, and has the gateway delete it.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/cards/{id}", tag = "money",
    params(("tenant" = String, Path),
        ("id" = String, Path, description = "The card's ID.", example = "pm_1NVChw2eZvKYlo2C")),
    responses((status = 204, description = "The card is removed")))]
pub(crate) async fn remove_card(
    api: Shared,
    Path((tenant, card)): Path<(String, String)>,
    WriteRequest { session, key }: WriteRequest,
) -> Result<NoContent, Problem> {
    let (tenant, _) = session.tenant(&tenant)?;
    let done =
        execute(&api, &session, key, Action::Tenant(tenant, TenantAction::RemoveCard(card)).into()).await?;
    Ok(NoContent { position: done.position })
}
