//! The payment operations of the provider and of resellers: the list of all payments, bank transfers and refunds.

use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{JsonRequest, execute};
use tandem_api_core::freshness::{ReadConsistency, wait_until};
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::commerce::payment::{BankTransferBody, PaymentView, RefundBody};
use tandem_state::billing::money::Money;
use tandem_state::commerce::{Action, NewPayment, Payment, PaymentMethod, PaymentState, TenantAction};
use tandem_state::{Refusal, TenantId};

use super::bank::link_entered;
use super::{PaymentResult, find, invoice_number, open_amount, parse_id, sealed, start_with_amount};

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list_all), Access::RESELLER, BodyLimit::None, ListKind::Paged);
    table.route(handler!(enter_transfer), Access::RESELLER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(refund), Access::RESELLER, BodyLimit::JSON, ListKind::No);
}

/// List all payments
///
/// Returns the payments of all tenants, newest first. A reseller gets those of its customers.
#[utoipa::path(get, path = "/v1/payments", tag = "money", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<PaymentView>)))]
pub(crate) async fn list_all(api: Shared, list: Listing) -> Listed {
    let pages = sealed::Pages::of(&api, &list);
    list.read(move |session, page| pages.read(session, None, page)).await
}

/// Enter a bank transfer
///
/// Books money that has arrived in the bank account. It settles invoices and lifts dunning at once. Only operators and
/// the tenant's reseller may do this. A `reference` that was entered before gets 409.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/bank-transfers", tag = "money", params(("tenant" = String, Path)),
    request_body = BankTransferBody, responses((status = 201, body = PaymentView)))]
pub(crate) async fn enter_transfer(
    api: Shared,
    Path(tenant): Path<String>,
    JsonRequest { session, key, body }: JsonRequest<BankTransferBody>,
) -> PaymentResult {
    let (tenant, _) = session.tenant(&tenant)?;
    session.require_reseller(tenant)?;
    let request = NewPayment {
        method: PaymentMethod::BankTransfer,
        invoice: invoice_number(body.invoice),
        reference: body.reference.unwrap_or_default().trim().to_owned(),
        value_date: body.value_date.unwrap_or_default(),
        ..NewPayment::default()
    };
    if sealed::has_reference(&api, &session.view, tenant, &request.reference).await? {
        return Err(Refusal::Exists(format!("a payment with the reference {}", request.reference)).into());
    }
    let amount = match body.amount {
        Some(amount) => Ok(amount),
        None => open_amount(&api, tenant, &request.invoice).await,
    };
    let entered = start_with_amount(&api, &session, key, (tenant, request), amount).await?;
    link_to_statements(&api, &session, tenant).await;
    Ok(entered)
}

/// The money may be on a statement already. The payment stands even if this fails, and the next import repeats it.
async fn link_to_statements(api: &Api, session: &Session, tenant: TenantId) {
    let seller = session.view.reseller(tenant).unwrap_or(TenantId::PROVIDER);
    let _ = link_entered(api, session, (seller, Some(tenant))).await;
}

/// Refund a payment
///
/// Sends all or part of a card payment back, and debits the account when the gateway confirms it. The response waits up
/// to 10 seconds for that. For a bank transfer, it only books the refund. Only operators and the tenant's reseller may
/// do this. Send an `Idempotency-Key` header, so that a repeated request refunds only once.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/payments/{id}/refunds", tag = "money",
    params(("tenant" = String, Path),
        ("id" = String, Path, description = "The payment's ID.", example = "1768469400000")),
    request_body = RefundBody, responses((status = 201, body = PaymentView)))]
pub(crate) async fn refund(
    api: Shared,
    Path((tenant, id)): Path<(String, String)>,
    JsonRequest { session, key, body }: JsonRequest<RefundBody>,
) -> PaymentResult {
    let (tenant, _) = session.tenant(&tenant)?;
    session.require_reseller(tenant)?;
    let id = parse_id(&id)?;
    let view = sealed::unseal(&api, session.principal(), (tenant, id)).await?;
    let amount = body.amount.or(view.commerce.payment(tenant, id).map(Payment::refundable));
    let is_exhausted = body.amount.is_none() && amount == Some(Money(0));
    let action =
        TenantAction::RefundPayment { payment: id, amount: amount.unwrap_or_default(), reason: body.reason };
    // The command is proposed even so, because a repeated request must get its first answer.
    let explain =
        |problem| if is_exhausted { Problem::conflict("the payment has nothing to refund") } else { problem };
    execute(&api, &session, key, Action::Tenant(tenant, action).into()).await.map_err(explain)?;
    link_to_statements(&api, &session, tenant).await;
    let is_settled = |payment: &Payment| payment.refunds.iter().all(|one| one.state != PaymentState::Pending);
    let view = wait_until(&api, tenant, id, is_settled).await;
    Ok(JsonResponse::created(view.position, find(&session, &view, tenant, id)?))
}
