//! Reads webhook events, which may repeat and come in any order.

use serde_json::Value;
use tandem_state::commerce::{GatewayReport, Payment, PaymentState};
use tandem_state::{State, TenantId};

use super::object::{Reading, WrongAmount, amount, paid, withdrawal};
use super::{PAYMENT_KEY, TENANT_KEY, failure, read_dispute, read_intent, read_refund, read_session, text};

/// The tenant, the payment's ID and the report that follow from an event of the named gateway. `None` if the event
/// says nothing new about a payment that Tandem started there.
pub fn read_event(state: &State, gateway: &str, event: &Value) -> Option<(TenantId, u64, GatewayReport)> {
    let object = event.pointer("/data/object")?;
    let (tenant, payment) = find_payment(state, object).filter(|(_, payment)| payment.gateway == gateway)?;
    Some((tenant, payment.id, report_of(payment, text(event, "/type"), object)?))
}

/// The sealed payment that an event is about. It must return to the state before the event can be read.
pub fn sealed_payment_of(state: &State, event: &Value) -> Option<(TenantId, u64)> {
    let object = event.pointer("/data/object")?;
    ["/id", "/payment_intent"]
        .iter()
        .find_map(|field| state.commerce.sealed_by_reference(text(object, field)))
}

fn find_payment<'a>(state: &'a State, object: &Value) -> Option<(TenantId, &'a Payment)> {
    let by_reference = |field: &str| state.commerce.payment_by_reference(text(object, field));
    by_reference("/id").or_else(|| by_reference("/payment_intent")).or_else(|| {
        let metadata = |key: &str| text(object, &format!("/metadata/{key}"));
        let tenant = TenantId(metadata(TENANT_KEY).parse().ok()?);
        Some((tenant, state.commerce.payment(tenant, metadata(PAYMENT_KEY).parse().ok()?)?))
    })
}

pub(super) fn report_of(payment: &Payment, kind: &str, object: &Value) -> Option<GatewayReport> {
    let Ok(report) = read(payment, kind, object) else {
        return Some(GatewayReport { recheck: true, ..GatewayReport::default() });
    };
    // The job reads what no event has: the saved card, and a dispute whose event came before the payment was known.
    let has_failed = |report: &GatewayReport| report.state > Some(PaymentState::Succeeded);
    let is_new = payment.state != PaymentState::Succeeded || payment.intent.is_empty();
    report
        .map(|report| GatewayReport { recheck: report.recheck || (is_new && !has_failed(&report)), ..report })
}

fn read(payment: &Payment, kind: &str, object: &Value) -> Reading {
    let id = text(object, "/id").to_owned();
    let is_setup = payment.request.method.is_setup();
    match kind {
        "checkout.session.async_payment_failed" => {
            Ok(Some(GatewayReport { session: id, ..failure("The bank refused the payment.") }))
        }
        "checkout.session.completed"
        | "checkout.session.async_payment_succeeded"
        | "checkout.session.expired" => read_session(payment, object),
        "payment_intent.succeeded" | "payment_intent.payment_failed" | "payment_intent.canceled" => {
            read_intent(payment, object)
        }
        "setup_intent.succeeded" if is_setup => {
            Ok(Some(GatewayReport { intent: id, ..GatewayReport::default() }))
        }
        "charge.refunded" => read_charge(payment, object).map(Some),
        _ => Ok(read_reversal(payment, kind, object)),
    }
}

/// A charge has only the sum of its refunds, so the job reads them.
fn read_charge(payment: &Payment, charge: &Value) -> Result<GatewayReport, WrongAmount> {
    Ok(GatewayReport {
        intent: text(charge, "/payment_intent").to_owned(),
        refunded: amount(payment, charge, "amount_refunded").ok_or(WrongAmount)?,
        recheck: true,
        ..paid(payment, charge, "amount")?
    })
}

fn read_reversal(payment: &Payment, kind: &str, object: &Value) -> Option<GatewayReport> {
    let mut report =
        GatewayReport { intent: text(object, "/payment_intent").to_owned(), ..GatewayReport::default() };
    match kind {
        "refund.created" | "refund.updated" | "refund.failed" | "charge.refund.updated" => {
            report.refunds.push(read_refund(payment, object)?);
        }
        "charge.dispute.funds_withdrawn" => report.disputes.push(withdrawal(payment, object, false)?),
        "charge.dispute.funds_reinstated" if text(object, "/status") == "won" => {
            report.disputes.push(withdrawal(payment, object, true)?)
        }
        "charge.dispute.created" | "charge.dispute.closed" | "charge.dispute.funds_reinstated" => {
            report.disputes.push(read_dispute(payment, object)?)
        }
        _ => return None,
    }
    Some(report)
}
