//! Reads Stripe's objects as reports about a payment.

use serde_json::Value;
use tandem_state::billing::money::Money;
use tandem_state::commerce::{Card, Dispute, GatewayReport, Payment, PaymentState, Refund};

use super::amount::from_units;
use super::{REFUND_KEY, text};

const NEEDS_AUTHENTICATION: &str =
    "The bank requires you to confirm this payment. Pay on the payment page, and save the card again.";
const DECLINED: &str = "The card was declined.";
/// The error, decline and advice codes after which the same card data cannot succeed.
const FINAL_CODES: [&str; 14] = [
    "card_not_supported",
    "confirm_card_data",
    "do_not_try_again",
    "expired_card",
    "fraudulent",
    "incorrect_number",
    "invalid_account",
    "lost_card",
    "pickup_card",
    "revocation_of_all_authorizations",
    "revocation_of_authorization",
    "stolen_card",
    "stop_payment_order",
    "transaction_not_allowed",
];

/// An object is paid, but not with the payment's amount and currency.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WrongAmount;

/// The news in an object, or `None` while the payment goes on.
pub type Reading = Result<Option<GatewayReport>, WrongAmount>;

/// A report that a payment has failed, with the reason for the customer.
pub fn failure(reason: &str) -> GatewayReport {
    GatewayReport { failure: reason.to_owned(), ..ended(PaymentState::Failed) }
}

/// A report that a payment has reached a final state.
pub fn ended(state: PaymentState) -> GatewayReport {
    GatewayReport { state: Some(state), ..GatewayReport::default() }
}

/// An amount field of an object, if the object is in the payment's currency.
pub(super) fn amount(payment: &Payment, object: &Value, field: &str) -> Option<Money> {
    let is_ours = text(object, "/currency").eq_ignore_ascii_case(&payment.currency);
    from_units(object.get(field)?.as_i64().filter(|_| is_ours)?, &payment.currency)
}

pub(super) fn paid(payment: &Payment, object: &Value, field: &str) -> Result<GatewayReport, WrongAmount> {
    let is_right = amount(payment, object, field) == Some(payment.request.amount);
    if is_right { Ok(ended(PaymentState::Succeeded)) } else { Err(WrongAmount) }
}

/// Reads a Checkout Session. A set-up succeeds only together with its card or mandate, so this reports just its
/// SetupIntent.
pub fn read_session(payment: &Payment, session: &Value) -> Reading {
    let is_setup = payment.request.method.is_setup();
    let (report, intent) = match (text(session, "/status"), text(session, "/payment_status")) {
        ("complete", _) if is_setup => (GatewayReport::default(), text(session, "/setup_intent")),
        (_, "paid") => (paid(payment, session, "amount_total")?, text(session, "/payment_intent")),
        ("expired", _) => (ended(PaymentState::Cancelled), ""),
        _ => return Ok(None),
    };
    Ok(Some(GatewayReport { session: text(session, "/id").to_owned(), intent: intent.to_owned(), ..report }))
}

/// Reads a PaymentIntent. On a Checkout page the customer can try again, so a declined attempt there ends nothing.
pub fn read_intent(payment: &Payment, intent: &Value) -> Reading {
    let is_off_session = payment.request.method.is_off_session();
    let received = if intent.get("amount_received").is_some() { "amount_received" } else { "amount" };
    let report = match text(intent, "/status") {
        "succeeded" => paid(payment, intent, received)?,
        "requires_action" | "requires_payment_method" if payment.debit.is_some() => {
            super::debit::refusal(intent)
        }
        "requires_action" if is_off_session => needs_customer(),
        "requires_payment_method" if is_off_session => decline(intent),
        "canceled" if is_off_session => failure("The payment was cancelled at the payment gateway."),
        _ => return Ok(None),
    };
    Ok(Some(GatewayReport { intent: text(intent, "/id").to_owned(), ..report }))
}

fn needs_customer() -> GatewayReport {
    GatewayReport { needs_customer: true, ..failure(NEEDS_AUTHENTICATION) }
}

/// The failure of a PaymentIntent's last attempt.
pub fn decline(intent: &Value) -> GatewayReport {
    let field = |name: &str| text(intent, &format!("/last_payment_error/{name}"));
    let codes = [field("code"), field("decline_code"), field("advice_code")];
    if codes.contains(&"authentication_required") {
        return needs_customer();
    }
    let message = Some(field("message")).filter(|message| !message.is_empty()).unwrap_or(DECLINED);
    GatewayReport { needs_customer: codes.iter().any(|code| FINAL_CODES.contains(code)), ..failure(message) }
}

/// Reads a PaymentMethod. `None` unless it is a card that is attached to a customer.
pub fn read_card(method: &Value) -> Option<Card> {
    let number = |field: &str| u32::try_from(method.get("card")?.get(field)?.as_u64()?).ok();
    method.get("customer")?.as_str()?;
    Some(Card {
        id: text(method, "/id").to_owned(),
        brand: text(method, "/card/brand").to_lowercase(),
        last4: text(method, "/card/last4").to_owned(),
        expiry_month: number("exp_month")?,
        expiry_year: number("exp_year")?,
    })
}

/// Reads a Refund, which Tandem requested or which was made in Stripe's dashboard.
pub fn read_refund(payment: &Payment, refund: &Value) -> Option<Refund> {
    let (state, reason) = match text(refund, "/status") {
        "succeeded" => (PaymentState::Succeeded, "/reason"),
        "failed" | "canceled" => (PaymentState::Failed, "/failure_reason"),
        _ => (PaymentState::Pending, "/reason"),
    };
    Some(Refund {
        id: text(refund, &format!("/metadata/{REFUND_KEY}")).parse().unwrap_or(0),
        reference: refund.get("id")?.as_str()?.to_owned(),
        amount: amount(payment, refund, "amount")?,
        state,
        reason: text(refund, reason).replace('_', " "),
    })
}

/// Reads a Dispute. `None` for an inquiry, which has withdrawn no money.
///
/// A lost dispute of a partly refunded payment returns the refunded part. The transactions are in the account's own
/// currency, so only their ratio counts.
pub fn read_dispute(payment: &Payment, dispute: &Value) -> Option<Dispute> {
    let transactions = dispute.get("balance_transactions")?.as_array().filter(|all| !all.is_empty())?;
    let amounts = || transactions.iter().filter_map(|one| one.get("amount")?.as_i64()).map(Money);
    let withdrawn = amounts().filter(|one| *one < Money(0)).sum::<Money>().negated();
    let returned: Money = amounts().filter(|one| *one > Money(0)).sum();
    let is_reinstated = returned > Money(0) && (text(dispute, "/status") == "won" || returned >= withdrawn);
    let whole = withdrawal(payment, dispute, is_reinstated)?;
    if is_reinstated || returned.is_zero() {
        return Some(whole);
    }
    let amount = whole.amount.share(withdrawn.minus(returned), withdrawn).rounded(&payment.currency);
    Some(Dispute { amount, ..whole })
}

pub(super) fn withdrawal(payment: &Payment, dispute: &Value, is_reinstated: bool) -> Option<Dispute> {
    let reference = dispute.get("id")?.as_str()?.to_owned();
    Some(Dispute { reference, amount: amount(payment, dispute, "amount")?, is_reinstated })
}
