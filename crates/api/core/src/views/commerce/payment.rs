//! JSON types for payments and payment settings.

use serde::{Deserialize, Serialize};
use tandem_state::billing::money::Money;
use tandem_state::commerce::debit::{DebitScheme, Debits};
use tandem_state::commerce::{AutoTopUp, Card, Dispute, Payment, PaymentMethod, PaymentState, Refund, Work};
use tandem_state::{ClusterTime, State, TenantId};
use utoipa::ToSchema;

use super::debit::{DebitView, MandateView};
use crate::time::rfc3339;

/// A payment by card, direct debit or bank transfer, or the set-up of a card or a mandate.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PaymentView {
    /// ID. Identifies the payment. Example: `"1768469400000"`.
    pub id: String,
    /// Tenant. The tenant that pays. Example: `"acme"`.
    pub tenant: String,
    /// State. A payment is booked when it has `succeeded`. It keeps that state after a refund or dispute.
    pub state: PaymentState,
    /// Method. The way in which the payment is made.
    pub method: PaymentMethod,
    /// Amount. Zero if only a card is saved. Example: `"20.00"`.
    pub amount: String,
    /// Currency. The ISO 4217 code of all amounts. Example: `"GBP"`.
    pub currency: String,
    /// Checkout URL. The gateway's page on which the customer pays. It is null until the gateway has created the page,
    /// and after the payment has ended. Example: `"https://checkout.stripe.com/c/pay/cs_a1b2c3"`.
    pub checkout_url: Option<String>,
    /// Invoice. The number of the invoice that is paid first. Null for a top-up. Example: `"17"`.
    pub invoice: Option<String>,
    /// Bank reference. The reference of a bank transfer. Example: `"FP-20260115-0042"`.
    pub reference: Option<String>,
    /// Value date. The day on which a bank transfer arrived, if it is known. Example: `"2026-01-14"`.
    pub value_date: Option<String>,
    /// Card. The card that was charged or saved, while it is still saved.
    pub card: Option<Card>,
    /// Direct debit. Null for any other method.
    pub debit: Option<DebitView>,
    /// Automatic. Tandem started the payment, as a top-up or to collect an invoice.
    pub automatic: bool,
    /// Cancelling. The payment was cancelled, and the gateway has not confirmed that yet.
    pub cancelling: bool,
    /// Failure. The reason why the payment failed, for the customer. Example: `"Your card was declined."`.
    pub failure: Option<String>,
    /// Refunded. The sum that went back to the customer by refunds. Example: `"5.00"`.
    pub refunded: String,
    /// Disputed. The sum that chargebacks have withdrawn. Example: `"0.00"`.
    pub disputed: String,
    /// Refundable. The amount that can still be refunded. Example: `"15.00"`.
    pub refundable: String,
    /// Refunds. The payment's refunds, oldest first.
    pub refunds: Vec<RefundView>,
    /// Disputes. The payment's chargebacks, oldest first.
    pub disputes: Vec<DisputeView>,
    /// Created. When the payment was started.
    #[schema(format = DateTime)]
    pub created: String,
    /// Finished. When the payment succeeded, failed or was cancelled.
    #[schema(format = DateTime)]
    pub finished: Option<String>,
    /// Gateway. The name of the payment gateway. Only staff see it. Example: `"card"`.
    pub gateway: Option<String>,
    /// Gateway reference. The gateway's ID of the payment. Only staff see it. Example: `"pi_3MtwBwLkdIwHu7ix"`.
    pub gateway_reference: Option<String>,
    /// Error. The last failure to reach the gateway, while Tandem retries. Only staff see it.
    /// Example: `"the server did not respond in time"`.
    pub error: Option<String>,
}

/// A refund of a payment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RefundView {
    /// ID. Null for a refund that was made in the gateway's dashboard. Example: `"1768469500000"`.
    pub id: Option<String>,
    /// Amount. In the payment's currency. Example: `"5.00"`.
    pub amount: String,
    /// State. A refund is booked when it has `succeeded`.
    pub state: PaymentState,
    /// Reason. The reason of staff, or the gateway's reason for a failure. Example: `"paid twice"`.
    pub reason: String,
}

/// A chargeback whose amount the gateway has withdrawn.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DisputeView {
    /// Amount. In the payment's currency. Example: `"20.00"`.
    pub amount: String,
    /// Reinstated. The provider won the dispute, and the amount was credited again.
    pub reinstated: bool,
}

fn non_empty(text: &str) -> Option<String> {
    (!text.is_empty()).then(|| text.to_owned())
}

impl PaymentView {
    /// `is_staff` adds the fields that the tenant itself does not see.
    pub fn of(state: &State, tenant: TenantId, payment: &Payment, is_staff: bool) -> PaymentView {
        let (request, currency) = (&payment.request, payment.currency.as_str());
        let for_staff = |text: &str| non_empty(text).filter(|_| is_staff);
        let is_used = |card: &&Card| card.id == request.card || card.id == payment.saved_card;
        PaymentView {
            id: payment.id.to_string(),
            tenant: state.billing.account_name(state, tenant),
            state: payment.state,
            method: request.method,
            amount: request.amount.in_currency(currency),
            currency: currency.to_owned(),
            checkout_url: non_empty(&payment.checkout_url).filter(|_| !payment.is_cancelling),
            invoice: non_empty(&request.invoice),
            reference: non_empty(&request.reference),
            value_date: non_empty(&request.value_date),
            card: state.commerce.customer(tenant).cards.iter().find(is_used).cloned(),
            debit: DebitView::of(payment),
            automatic: payment.is_automatic,
            cancelling: payment.is_cancelling,
            failure: non_empty(&payment.failure),
            refunded: payment.refunded().in_currency(currency),
            disputed: payment.disputed().in_currency(currency),
            refundable: payment.refundable().in_currency(currency),
            refunds: payment.refunds.iter().map(|refund| RefundView::of(refund, currency)).collect(),
            disputes: payment.disputes.iter().map(|dispute| DisputeView::of(dispute, currency)).collect(),
            created: rfc3339(payment.created),
            finished: payment.finished.map(rfc3339),
            gateway: for_staff(&payment.gateway),
            gateway_reference: for_staff(&payment.intent).or_else(|| for_staff(&payment.session)),
            error: state.outbox.work_error(&Work::Payment(tenant, payment.id)).and_then(for_staff),
        }
    }
}

impl RefundView {
    fn of(refund: &Refund, currency: &str) -> RefundView {
        RefundView {
            id: (refund.id != 0).then(|| refund.id.to_string()),
            amount: refund.amount.in_currency(currency),
            state: refund.state,
            reason: refund.reason.clone(),
        }
    }
}

impl DisputeView {
    fn of(dispute: &Dispute, currency: &str) -> DisputeView {
        DisputeView { amount: dispute.amount.in_currency(currency), reinstated: dispute.is_reinstated }
    }
}

/// A tenant's saved cards and automatic payments.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PaymentSettingsView {
    /// Card payments available. The tenant has an account, and a payment gateway serves it.
    pub available: bool,
    /// Currency. The ISO 4217 code of all amounts. Example: `"GBP"`.
    pub currency: String,
    /// Minimum payment. The smallest amount that can be paid by card. Example: `"1.00"`.
    pub minimum: String,
    /// Step. A card payment is a multiple of this amount. Example: `"0.01"`.
    #[serde(default)]
    #[schema(required = true)]
    pub step: String,
    /// Cards. The saved cards. The first is the default, which automatic payments use.
    pub cards: Vec<Card>,
    /// Automatic top-up. Null if it is off.
    pub auto_top_up: Option<AutoTopUp>,
    /// Pay invoices automatically. Unpaid invoices are collected by direct debit, or else from the default card.
    pub auto_pay: bool,
    /// Paused. No automatic payment starts, because one failed or was disputed. Saving the settings or a card ends the
    /// pause.
    pub paused: bool,
    /// Paused until. The time of the next attempt. Null without a pause, or if only the customer can end it.
    #[schema(format = DateTime)]
    pub paused_until: Option<String>,
    /// Mandate. While it is usable, invoices are collected by direct debit, and not from a card.
    pub mandate: Option<MandateView>,
    /// Direct debit scheme. The scheme under which the customer can give a mandate on the gateway's page, if any.
    pub debit_scheme: Option<DebitScheme>,
    /// Signed mandates accepted. Staff can enter a signed SEPA mandate, because the tenant's issuer collects by file.
    #[serde(default)]
    #[schema(required = true)]
    pub signed_mandates: bool,
}

impl PaymentSettingsView {
    pub fn of(state: &State, tenant: TenantId) -> PaymentSettingsView {
        let (config, customer) = (state.tenant(tenant), state.commerce.customer(tenant));
        let currency = config.map(|config| config.currency.clone()).unwrap_or_default();
        let gateway =
            state.gateway_for(tenant).filter(|_| config.is_some_and(|config| config.account.is_some()));
        let pause = customer.paused_until.filter(|until| state.time < *until);
        // Cards that another gateway saved cannot be charged.
        let has_cards = gateway.is_none_or(|gateway| gateway.name == customer.gateway);
        let collected = |due: Money| gateway.map_or(due, |one| one.collected(&state.common, due, &currency));
        let minimum = collected(Money(0));
        let step = collected(minimum.plus(Money(1))).rounded_up(&currency).minus(minimum);
        PaymentSettingsView {
            available: gateway.is_some(),
            minimum: minimum.in_currency(&currency),
            step: step.in_currency(&currency),
            currency,
            cards: if has_cards { customer.cards.clone() } else { Vec::new() },
            auto_top_up: customer.auto_top_up,
            auto_pay: !customer.pays_manually,
            paused: pause.is_some(),
            mandate: MandateView::of(state, tenant),
            debit_scheme: Debits::of(state).gateway(tenant).map(|(_, scheme)| scheme),
            signed_mandates: Debits::of(state).creditor(tenant).is_some(),
            paused_until: pause.filter(|until| *until != ClusterTime(u64::MAX)).map(rfc3339),
        }
    }
}

/// A request to pay by card.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PaymentBody {
    /// Amount. A decimal in the tenant's currency. If omitted, it is the open amount of `invoice`. Example: `"20.00"`.
    #[schema(value_type = Option<String>)]
    pub amount: Option<Money>,
    /// Invoice. The number of the invoice to pay. If omitted, the payment settles the oldest unpaid invoices, and the
    /// rest is credit. Example: `"17"`.
    pub invoice: Option<String>,
    /// Save card. The card that the customer enters is saved for later payments.
    #[serde(default)]
    pub save_card: bool,
    /// Saved card. The ID of a saved card, which is charged at once, without a payment page.
    /// Example: `"pm_1NVChw2eZvKYlo2C"`.
    pub card: Option<String>,
    /// Return URL. The page to which the browser returns from the gateway, with `payment=ID` added to its query. If
    /// omitted, it is the console's billing page. Example: `"https://my.provider.example/t/acme/billing"`.
    pub return_url: Option<String>,
}

/// A request to save a card without a payment.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CardBody {
    /// Return URL. The page to which the browser returns from the gateway, with `payment=ID` added to its query. If
    /// omitted, it is the console's billing page. Example: `"https://my.provider.example/t/acme/billing"`.
    pub return_url: Option<String>,
}

/// A bank transfer that has arrived.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct BankTransferBody {
    /// Amount. A decimal in the tenant's currency. If omitted, it is the open amount of `invoice`. Example: `"28.45"`.
    #[schema(value_type = Option<String>)]
    pub amount: Option<Money>,
    /// Invoice. The number of the invoice that the transfer pays. If omitted, it settles the oldest unpaid invoices,
    /// and the rest is credit. Example: `"17"`.
    pub invoice: Option<String>,
    /// Bank reference. The reference on the bank statement. Each can be entered only once for a tenant.
    /// Example: `"FP-20260115-0042"`.
    pub reference: Option<String>,
    /// Value date. The day on which the money arrived. Example: `"2026-01-14"`.
    pub value_date: Option<String>,
}

/// A request to refund a payment.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RefundBody {
    /// Amount. If omitted, all that is still refundable is refunded. Example: `"5.00"`.
    #[schema(value_type = Option<String>)]
    pub amount: Option<Money>,
    /// Reason. The customer sees it with the payment. Example: `"paid twice"`.
    pub reason: String,
}

/// A tenant's settings for automatic payments.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PaymentSettingsBody {
    /// Automatic top-up. If omitted or null, it is off.
    pub auto_top_up: Option<AutoTopUp>,
    /// Pay invoices automatically. Unpaid invoices are collected from the default card. If omitted, the setting stays.
    pub auto_pay: Option<bool>,
    /// Default card. The ID of the saved card that automatic payments use. If omitted, it stays.
    /// Example: `"pm_1NVChw2eZvKYlo2C"`.
    pub default_card: Option<String>,
}
