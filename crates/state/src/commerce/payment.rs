//! Payments by card, direct debit and bank transfer. A card payment is booked once, when its gateway says that it is
//! paid. The state holds only the gateway's IDs, never card numbers.

pub(super) mod automatic;
pub(super) mod book;
pub(crate) mod gateway;
mod sealed;
pub(super) mod start;
pub(crate) mod undo;

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::billing::money::Money;
use crate::commerce::Commerce;
use crate::commerce::debit::{Debit, Mandate};
use crate::ids::{ClusterTime, TenantId};

/// The state of a payment or refund: `pending`, `succeeded`, `failed` or `cancelled`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PaymentState {
    #[n(1)]
    Pending,
    #[n(2)]
    Succeeded,
    #[n(3)]
    Failed,
    #[n(4)]
    Cancelled,
}

/// The way in which a payment is made.
///
/// - `checkout`: on the gateway's payment page.
/// - `saved_card`: with a saved card, without the customer being present.
/// - `card_setup`: no money; the gateway's page only saves a card.
/// - `bank_transfer`: entered by staff, or imported from a bank statement.
/// - `direct_debit`: collected from the customer's bank account under a mandate.
/// - `mandate_setup`: no money; the customer only gives a mandate on the gateway's page.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PaymentMethod {
    #[default]
    #[n(1)]
    Checkout,
    #[n(2)]
    SavedCard,
    #[n(3)]
    CardSetup,
    #[n(4)]
    BankTransfer,
    #[n(10, since = 7)]
    DirectDebit,
    #[n(11, since = 7)]
    MandateSetup,
}

impl PaymentMethod {
    /// Whether the gateway's page only saves a card or a mandate.
    pub fn is_setup(self) -> bool {
        matches!(self, PaymentMethod::CardSetup | PaymentMethod::MandateSetup)
    }

    /// Whether money is collected while the customer is away.
    pub fn is_off_session(self) -> bool {
        matches!(self, PaymentMethod::SavedCard | PaymentMethod::DirectDebit)
    }
}

/// A payment as it is requested. It never changes, so a repeated request to the gateway has the same parameters.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct NewPayment {
    #[n(1)]
    pub method: PaymentMethod,
    /// Zero for a card set-up.
    #[n(2)]
    pub amount: Money,
    /// The invoice that it pays first, or empty for a top-up.
    #[n(3)]
    pub invoice: String,
    /// For Checkout: the card is saved for later payments.
    #[n(4)]
    pub saves_card: bool,
    /// The page to which the browser returns from the gateway.
    #[n(5)]
    pub return_url: String,
    /// For a saved card: the gateway's ID of the card. If empty, the tenant's first card is used.
    #[n(6)]
    pub card: String,
    /// For a bank transfer: the bank's reference, which is unique among the tenant's transfers.
    #[n(7)]
    pub reference: String,
    /// For a bank transfer: the day on which the money arrived, such as `2026-01-15`. Empty if it is unknown.
    #[n(77, since = 5)]
    pub value_date: String,
    /// For an imported transfer: the seller whose statement has it, and the bank's booking date.
    #[n(78, since = 6)]
    pub statement: Option<(TenantId, crate::billing::Day)>,
}

/// A tenant's payment.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Payment {
    #[n(1)]
    pub id: u64,
    #[n(2)]
    pub request: NewPayment,
    #[n(3)]
    pub state: PaymentState,
    #[n(4)]
    pub currency: String,
    /// Empty for a bank transfer.
    #[n(5)]
    pub gateway: String,
    /// Tandem started it, as an automatic top-up or to collect an invoice.
    #[n(6)]
    pub is_automatic: bool,
    #[n(7)]
    pub created: ClusterTime,
    #[n(8)]
    pub finished: Option<ClusterTime>,
    /// The gateway's ID of the Checkout Session.
    #[n(9)]
    pub session: String,
    #[n(10)]
    pub checkout_url: String,
    /// The gateway's ID of the PaymentIntent.
    #[n(11)]
    pub intent: String,
    /// The reason for a failure, for the customer.
    #[n(12)]
    pub failure: String,
    /// The customer has cancelled it, and the gateway has not confirmed that yet.
    #[n(13)]
    pub is_cancelling: bool,
    #[n(14)]
    pub refunds: Vec<Refund>,
    /// The highest sum of refunds that the gateway has reported.
    #[n(15)]
    pub reported_refunds: Money,
    #[n(16)]
    pub disputes: Vec<Dispute>,
    /// The card or bank account that it saved, so that a repeated report does not restore that after its removal.
    #[n(17)]
    pub saved_card: String,
    /// The books that have the money. `None` until it has arrived, and before version 6.
    #[n(18, since = 6)]
    pub creditor: Option<crate::billing::Creditor>,
    /// The accounting date of its entry. `None` before version 7.
    #[n(19, since = 7)]
    pub booked_on: Option<crate::billing::Day>,
    /// For a bank transfer: the ID of its line on a statement, once that is known.
    #[n(20, since = 7)]
    pub statement_line: String,
    /// For a bank transfer: the part of its refunds that awaits no outgoing line.
    #[n(21, since = 7)]
    pub refunds_on_statement: Money,
    /// The part of its chargebacks that was refunded too, so that the customer has it twice.
    #[n(22, since = 7)]
    pub returned_twice: Money,
    #[n(27, since = 7)]
    pub debit: Option<Box<Debit>>,
}

/// A refund of a payment.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Refund {
    /// 0 for a refund that was made at the gateway.
    #[n(1)]
    pub id: u64,
    /// The gateway's ID, once it is known.
    #[n(2)]
    pub reference: String,
    #[n(3)]
    pub amount: Money,
    #[n(4)]
    pub state: PaymentState,
    /// The reason of staff, or the gateway's reason for a failure.
    #[n(5)]
    pub reason: String,
}

/// A chargeback whose amount the gateway has withdrawn.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Dispute {
    /// The gateway's ID.
    #[n(1)]
    pub reference: String,
    /// The withdrawn amount, less a part that has come back although the dispute was lost.
    #[n(2)]
    pub amount: Money,
    /// The provider won, and has the money again.
    #[n(3)]
    pub is_reinstated: bool,
}

/// A card that is saved at the gateway.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
pub struct Card {
    /// ID. The gateway's ID of the card. Example: `"pm_1NVChw2eZvKYlo2C"`.
    #[n(1)]
    pub id: String,
    /// Brand. The card network. Example: `"visa"`.
    #[n(2)]
    pub brand: String,
    /// Last digits. The last four digits of the card number. Example: `"4242"`.
    #[n(3)]
    pub last4: String,
    /// Expiry month. From 1 to 12. Example: `12`.
    #[n(4)]
    pub expiry_month: u32,
    /// Expiry year. With four digits. Example: `2030`.
    #[n(5)]
    pub expiry_year: u32,
}

/// The settings of automatic top-ups from the first saved card.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AutoTopUp {
    /// Threshold. A top-up starts when the balance is below this amount. Example: `"5.00"`.
    #[n(1)]
    #[schema(value_type = String)]
    pub below: Money,
    /// Amount. The amount of each top-up. Example: `"20.00"`.
    #[n(2)]
    #[schema(value_type = String)]
    pub amount: Money,
    /// Daily limit. The most that automatic top-ups may charge within 24 hours. Example: `"60.00"`.
    #[n(3)]
    #[schema(value_type = String)]
    pub daily_limit: Money,
}

/// Facts about a payment, from a webhook or from a job's request. Reports may repeat and come in any order: each fact
/// only ever moves a payment forward. An empty field says nothing.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct GatewayReport {
    /// The gateway's ID of the tenant. The first one stays.
    #[n(1)]
    pub customer: String,
    /// A report about another session than the payment's first is refused.
    #[n(2)]
    pub session: String,
    #[n(3)]
    pub checkout_url: String,
    /// A report about another PaymentIntent than the payment's first is refused.
    #[n(4)]
    pub intent: String,
    /// `Succeeded` also overrides an earlier failure, because the money has arrived. The reporter has compared the
    /// amount and currency with the payment's.
    #[n(5)]
    pub state: Option<PaymentState>,
    #[n(6)]
    pub failure: String,
    /// The bank demands that the customer authenticates, or has declined the card for good. Automatic payments stop.
    #[n(7)]
    pub needs_customer: bool,
    /// The card that was saved.
    #[n(8)]
    pub card: Option<Card>,
    #[n(9)]
    pub refunds: Vec<Refund>,
    /// The sum of all refunds.
    #[n(10)]
    pub refunded: Money,
    #[n(11)]
    pub disputes: Vec<Dispute>,
    /// Has the job read the payment from the gateway, because an event does not say everything.
    #[n(12)]
    pub recheck: bool,
    /// The mandate that was given. The state fills in its gateway and its date.
    #[n(18, since = 7)]
    pub mandate: Option<Box<Mandate>>,
}

impl Payment {
    /// A new payment without a gateway.
    pub(crate) fn pending(id: u64, request: NewPayment, currency: &str, created: ClusterTime) -> Payment {
        Payment {
            id,
            request,
            state: PaymentState::Pending,
            currency: currency.to_owned(),
            gateway: String::new(),
            is_automatic: false,
            created,
            finished: None,
            session: String::new(),
            checkout_url: String::new(),
            intent: String::new(),
            failure: String::new(),
            is_cancelling: false,
            refunds: Vec::new(),
            reported_refunds: Money(0),
            disputes: Vec::new(),
            saved_card: String::new(),
            creditor: None,
            booked_on: None,
            statement_line: String::new(),
            refunds_on_statement: Money(0),
            returned_twice: Money(0),
            debit: None,
        }
    }

    /// Whether its money goes straight to the seller's bank account, so that staff send a refund themselves.
    pub fn is_through_bank(&self) -> bool {
        self.request.method == PaymentMethod::BankTransfer || self.collection().is_some()
    }

    /// The sum that went back to the customer by refunds.
    pub fn refunded(&self) -> Money {
        let known =
            |state| self.refunds.iter().filter(move |one| one.state == state && !one.reference.is_empty());
        let sum = |state| known(state).map(|one| one.amount).sum::<Money>();
        sum(PaymentState::Succeeded).max(self.reported_refunds.minus(sum(PaymentState::Failed)))
    }

    /// The sum that chargebacks have withdrawn.
    pub fn disputed(&self) -> Money {
        self.disputes.iter().filter(|one| !one.is_reinstated).map(|one| one.amount).sum()
    }

    /// The amount that can still be refunded.
    pub fn refundable(&self) -> Money {
        let pending =
            self.refunds.iter().filter(|one| one.state == PaymentState::Pending).map(|one| one.amount);
        self.credit().minus(pending.sum()).max(Money(0))
    }

    /// The payment's net effect on the balance. It is negative after a chargeback of refunded money.
    pub fn credit(&self) -> Money {
        let paid = if self.state == PaymentState::Succeeded { self.request.amount } else { Money(0) };
        paid.minus(self.refunded()).minus(self.disputed()).max(Money(0)).minus(self.returned_twice)
    }

    pub(crate) fn awaits_gateway(&self) -> bool {
        self.state == PaymentState::Pending
            || self.refunds.iter().any(|one| one.state == PaymentState::Pending)
    }
}

impl Commerce {
    pub fn payment(&self, tenant: TenantId, id: u64) -> Option<&Payment> {
        self.payments.get(&(tenant, id)).map(|payment| &**payment)
    }

    /// A tenant's payments, oldest first.
    pub fn payments_of(&self, tenant: TenantId) -> impl DoubleEndedIterator<Item = &Payment> {
        super::rows_of(&self.payments, tenant)
    }

    /// The payment that has this Checkout Session or PaymentIntent of the gateway.
    pub fn payment_by_reference(&self, reference: &str) -> Option<(TenantId, &Payment)> {
        let (tenant, id) = *self.payment_references.get(reference)?;
        Some((tenant, self.payment(tenant, id)?))
    }
}
