//! Cancels the order and the payments of a sign-up that was never paid, so that its tenant can be deleted.

use tandem_state::commerce::{Action, OrderState, Payment, PaymentState, TenantAction};

use crate::api::Api;
use crate::change::execute;
use crate::freshness::wait_until;
use crate::problem::Problem;
use crate::session::Session;

/// Does nothing for any other tenant. It waits until the gateway has closed each payment page, because money that
/// arrives after the deletion could not be booked. While a page is open, the deletion is refused.
pub(crate) async fn cancel_unpaid(api: &Api, session: &Session, name: &str) -> Result<(), Problem> {
    let view = &*session.view;
    let Some((tenant, _)) = view.tenant_by_name(name) else { return Ok(()) };
    if view.commerce.customer(tenant).signed_up.is_none()
        || view.commerce.payments_of(tenant).any(|one| one.state == PaymentState::Succeeded)
    {
        return Ok(());
    }
    let is_open = |one: &&Payment| one.state == PaymentState::Pending && !one.request.method.is_off_session();
    let payments: Vec<u64> = view.commerce.payments_of(tenant).filter(is_open).map(|one| one.id).collect();
    let actions: Vec<TenantAction> = view
        .commerce
        .orders_of(tenant)
        .filter(|order| order.state == OrderState::Pending && order.awaits_payment_until.is_some())
        .map(|order| TenantAction::CancelOrder { order: order.id, undo: false })
        .chain(payments.iter().copied().map(TenantAction::CancelPayment))
        .collect();
    for action in actions {
        execute(api, session, None, Action::Tenant(tenant, action).into()).await?;
    }
    for id in payments {
        if !wait_until(api, tenant, id, has_ended).await.commerce.payment(tenant, id).is_none_or(has_ended) {
            break;
        }
    }
    Ok(())
}

fn has_ended(payment: &Payment) -> bool {
    payment.state != PaymentState::Pending
}
