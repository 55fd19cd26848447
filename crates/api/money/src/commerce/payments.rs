//! Payments, saved cards and the webhooks of payment gateways.
//!
//! A request only commits a payment. A job on the leader talks to the gateway, and the response waits a while for it.

mod balances;
mod bank;
mod collections;
mod mandates;
mod sealed;
mod settings;
mod staff;
mod statements;
mod webhook;

use std::sync::Arc;

use axum::http::Uri;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::brands::console_url;
use tandem_api_core::change::{JsonRequest, WriteRequest, execute};
use tandem_api_core::freshness::{ReadConsistency, wait_until};
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::commerce::payment::{PaymentBody, PaymentView};
use tandem_state::billing::NumberSeries;
use tandem_state::billing::money::Money;
use tandem_state::command::IdempotencyKey;
use tandem_state::commerce::{Action, NewPayment, Payment, PaymentMethod, PaymentState, TenantAction};
use tandem_state::{Reply, State, TenantId, message};

type PaymentResult = Result<JsonResponse<PaymentView>, Problem>;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::TENANT_ADMIN, BodyLimit::None, ListKind::Paged);
    table.route(handler!(show), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(create), Access::PAYER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(cancel), Access::PAYER, BodyLimit::None, ListKind::No);
    statements::add_to(table);
    bank::add_to(table);
    balances::add_to(table);
    collections::add_to(table);
    mandates::add_to(table);
    settings::add_to(table);
    staff::add_to(table);
    webhook::add_to(table);
}

/// List a tenant's payments
///
/// Returns card payments, direct debits and bank transfers, newest first.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/payments", tag = "money",
    params(("tenant" = String, Path), PageQuery, ReadConsistency), responses((status = 200, body = List<PaymentView>)))]
pub(crate) async fn list(api: Shared, list: Listing, Path(tenant): Path<String>) -> Listed {
    let pages = sealed::Pages::of(&api, &list);
    list.read(move |session, page| pages.read(session, Some(session.account(&tenant)?), page)).await
}

/// Get a payment
#[utoipa::path(get, path = "/v1/tenants/{tenant}/payments/{id}", tag = "money",
    params(("tenant" = String, Path),
        ("id" = String, Path, description = "The payment's ID.", example = "1768469400000"), ReadConsistency),
    responses((status = 200, body = PaymentView)))]
pub(crate) async fn show(
    api: Shared,
    session: Session,
    Path((tenant, id)): Path<(String, String)>,
) -> PaymentResult {
    let (tenant, id) = (session.account(&tenant)?, parse_id(&id)?);
    let view = match sealed::find(&api, &session.view, (tenant, id)).await? {
        Some(one) => PaymentView::of(&session.view, tenant, &one.payment, session.sees_account(tenant)),
        None => find(&session, &session.view, tenant, id)?,
    };
    Ok(session.respond(view))
}

fn parse_id(id: &str) -> Result<u64, Problem> {
    id.parse().map_err(|_| Problem::not_found(format!("no payment {id}")))
}

fn find(session: &Session, view: &State, tenant: TenantId, id: u64) -> Result<PaymentView, Problem> {
    let payment =
        view.commerce.payment(tenant, id).ok_or_else(|| Problem::not_found(format!("no payment {id}")))?;
    Ok(PaymentView::of(view, tenant, payment, session.sees_account(tenant)))
}

/// Pay by card
///
/// Starts a top-up or the payment of an invoice. Send the customer to `checkout_url`; the account is credited when the
/// gateway reports the payment. With `card`, a saved card is charged instead. The response waits up to 10 seconds for
/// the gateway. If it is `pending` and has no URL, get the payment again later. Send an `Idempotency-Key` header, so
/// that a repeated request starts only one payment.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/payments", tag = "money", params(("tenant" = String, Path)),
    request_body = PaymentBody, responses((status = 201, body = PaymentView)))]
pub(crate) async fn create(
    api: Shared,
    Path(tenant): Path<String>,
    JsonRequest { session, key, body }: JsonRequest<PaymentBody>,
) -> PaymentResult {
    let (tenant, config) = session.tenant(&tenant)?;
    let card = body.card.unwrap_or_default();
    let request = NewPayment {
        method: if card.is_empty() { PaymentMethod::Checkout } else { PaymentMethod::SavedCard },
        invoice: invoice_number(body.invoice),
        saves_card: body.save_card && card.is_empty(),
        return_url: return_url(&api, &session, tenant, body.return_url)?,
        card,
        ..NewPayment::default()
    };
    let gateway = session.view.gateway_for(tenant);
    let collected =
        |open: Money| gateway.map_or(open, |one| one.collected(&session.view.common, open, &config.currency));
    let amount = match body.amount {
        Some(amount) => Ok(amount),
        None => open_amount(&api, tenant, &request.invoice).await.map(collected),
    };
    start_with_amount(&api, &session, key, (tenant, request), amount).await
}

/// The stored form of an invoice number, which a request may give without its leading zeros.
fn invoice_number(given: Option<String>) -> String {
    given.map(|number| NumberSeries::padded(&number)).unwrap_or_default()
}

/// The amount of a request that names none.
async fn open_amount(api: &Api, tenant: TenantId, invoice: &str) -> Result<Money, Problem> {
    if invoice.is_empty() {
        return Err(Problem::invalid("amount", "amount is required, unless the request names an invoice"));
    }
    let view = api.consistent_view().await?;
    let open = view
        .billing
        .receivables_of(tenant)
        .find(|(number, _)| *number == invoice)
        .map(|(_, unpaid)| unpaid.open);
    open.ok_or_else(|| Problem::invalid("invoice", "the account has no unpaid invoice with this number"))
}

/// Proposes the payment even without an amount. The state then refuses it, unless it repeats an earlier request.
async fn start_with_amount(
    api: &Api,
    session: &Session,
    key: Option<IdempotencyKey>,
    (tenant, request): (TenantId, NewPayment),
    amount: Result<Money, Problem>,
) -> PaymentResult {
    let request = NewPayment { amount: amount.as_ref().copied().unwrap_or_default(), ..request };
    start(api, session, key, tenant, request).await.map_err(|problem| amount.err().unwrap_or(problem))
}

async fn start(
    api: &Api,
    session: &Session,
    key: Option<IdempotencyKey>,
    tenant: TenantId,
    request: NewPayment,
) -> PaymentResult {
    let done = execute(api, session, key, Action::Tenant(tenant, TenantAction::StartPayment(request)).into())
        .await?;
    let Reply::Placed(id) = done.reply else { return Err(Problem::internal()) };
    let view = await_gateway(api, tenant, id).await;
    Ok(JsonResponse::created(view.position, find(session, &view, tenant, id)?))
}

/// Cancel a payment
///
/// Closes the payment page. The response waits up to 10 seconds for the gateway. If the customer has paid in the
/// meantime, the payment succeeds all the same. A direct debit can be cancelled until it is submitted, and its invoice
/// is then not collected again.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/payments/{id}/cancel", tag = "money",
    params(("tenant" = String, Path),
        ("id" = String, Path, description = "The payment's ID.", example = "1768469400000")),
    responses((status = 200, body = PaymentView)))]
pub(crate) async fn cancel(
    api: Shared,
    Path((tenant, id)): Path<(String, String)>,
    WriteRequest { session, key }: WriteRequest,
) -> PaymentResult {
    let ((tenant, _), id) = (session.tenant(&tenant)?, parse_id(&id)?);
    sealed::unseal(&api, session.principal(), (tenant, id)).await?;
    execute(&api, &session, key, Action::Tenant(tenant, TenantAction::CancelPayment(id)).into()).await?;
    let view = wait_until(&api, tenant, id, |payment| payment.state != PaymentState::Pending).await;
    Ok(JsonResponse::ok(view.position, find(&session, &view, tenant, id)?))
}

/// Waits a while until a payment has its Checkout URL or has ended, and returns this node's view.
pub(crate) async fn await_gateway(api: &Api, tenant: TenantId, id: u64) -> Arc<State> {
    let is_ready =
        |payment: &Payment| payment.state != PaymentState::Pending || !payment.checkout_url.is_empty();
    wait_until(api, tenant, id, is_ready).await
}

fn return_url(
    api: &Api,
    session: &Session,
    tenant: TenantId,
    requested: Option<String>,
) -> Result<String, Problem> {
    let Some(url) = requested else {
        let console = console_url(api, session.view.commerce.signup_page_of(&session.view.common, tenant));
        return Ok(format!("{console}/t/{}/billing", session.view.tenant_name(tenant)));
    };
    let is_absolute = url.parse::<Uri>().is_ok_and(|uri| matches!(uri.scheme_str(), Some("http" | "https")));
    let invalid = || {
        Problem::invalid(
            "return_url",
            message!(needs_url, "return_url must be a URL that starts with https:// or http://"),
        )
    };
    is_absolute.then_some(url).ok_or_else(invalid)
}
