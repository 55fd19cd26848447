//! JSON types for imported bank transfers.

use serde::{Deserialize, Serialize};
use tandem_billing::accounting::bank::{Unmatched, UnmatchedReason};
use tandem_state::billing::money::Money;
use tandem_state::commerce::bank::{
    BankCredit, BankTransfer, Purpose, TransferKey, TransferPart, id_of, is_outgoing,
};
use tandem_state::{State, TenantId};
use utoipa::ToSchema;

use crate::views::{ImportColumnView, non_empty};

/// The state of an imported transfer.
///
/// - `unassigned`: it waits for staff.
/// - `booked`: it has become one or more payments, or is a payment or a refund that staff have entered.
/// - `refunded`: all of its payments were refunded, so it can be assigned again.
/// - `ignored`: it becomes no payment, and has another `purpose`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum BankTransferState {
    Unassigned,
    Booked,
    Refunded,
    Ignored,
}

/// The purpose of a line that becomes no payment.
///
/// - `entered`: money that staff have entered by hand.
/// - `payout`: a payment gateway's payout.
/// - `fee`: a fee of the bank.
/// - `other`: business that Tandem does not book, such as rent or interest.
/// - `duplicate`: an earlier file has the same line in other words.
/// - `collection`: the credit of a collection file, or of one of its direct debits.
/// - `returned_debit`: the return of a direct debit. To say so of a line, assign it to the customer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum LinePurpose {
    Entered,
    Payout,
    Fee,
    Other,
    Duplicate,
    Collection,
    ReturnedDebit,
}

/// A line of an imported bank statement.
#[derive(Debug, Clone, Serialize, ToSchema)]
pub struct BankTransferView {
    /// ID. The booking date, and the transfer's number within that day. That of an outgoing line begins with `out-`.
    /// Example: `"2026-01-15-3"`.
    id: String,
    /// State. Whether the transfer is booked.
    state: BankTransferState,
    /// Booking date. The day on which the bank booked it. Example: `"2026-01-15"`.
    date: String,
    /// Value date. The day on which the money arrived. Example: `"2026-01-14"`.
    value_date: String,
    /// Amount. The amount that arrived, or that left the account. Example: `"28.45"`.
    amount: String,
    /// Currency. The ISO 4217 code of the amount. Example: `"GBP"`.
    currency: String,
    /// Payer. The name of the sender's account. Example: `"ACME LTD"`.
    payer: Option<String>,
    /// Text. The remittance information. Example: `"Invoice 00000017"`.
    text: String,
    /// Bank reference. The bank's ID of the transaction. Example: `"FP-20260115-0042"`.
    reference: Option<String>,
    /// Payments. The payments that the transfer has become.
    payments: Vec<TransferPaymentView>,
    /// Reason. Why an unassigned transfer matches no invoice. A list has the present reason, or null if the transfer
    /// matches by now or was held as a possible duplicate.
    reason: Option<UnmatchedReason>,
    /// Suggested tenant. For an unassigned transfer, the tenant of the invoice that its text names, or else the one
    /// that its payer and its amount suggest. Example: `"acme"`.
    suggested_tenant: Option<String>,
    /// Suggested invoice. The number of that invoice. Example: `"00000017"`.
    suggested_invoice: Option<String>,
    /// Similar transfer. For an unassigned transfer, an earlier one with the same date, amount and payer. Two files may
    /// describe one transfer differently, so compare with the statement before you assign it.
    /// Example: `"2026-01-15-2"`.
    similar_to: Option<String>,
    /// Outgoing. The money has left the account.
    outgoing: bool,
    /// Account. The bank account in whose books the line is. Example: `"main"`.
    account: Option<String>,
    /// Purpose. The purpose of the line, if it has not become a new payment.
    purpose: Option<LinePurpose>,
    /// Gateway. For a payout, the gateway that has made it. Example: `"card"`.
    gateway: Option<String>,
    /// Fee. The fees that a gateway has kept of a payout, or that the banks have added to a returned debit.
    /// Example: `"1.20"`.
    fee: Option<String>,
    /// Taken back. A debit has returned the transfer to its payer.
    taken_back: bool,
}

/// A payment from an imported transfer.
#[derive(Debug, Clone, Serialize, ToSchema)]
pub(crate) struct TransferPaymentView {
    /// Tenant. The tenant that is credited. Example: `"acme"`.
    tenant: String,
    /// Payment. The payment's ID. Null in the response to an import. Example: `"1768469400000"`.
    id: Option<String>,
    /// Invoice. The invoice that is paid first. Example: `"00000017"`.
    invoice: Option<String>,
    /// Amount. Null if the payment is no longer kept. Example: `"28.45"`.
    amount: Option<String>,
}

impl BankTransferView {
    fn of(key: &TransferKey, credit: &BankCredit, state: BankTransferState) -> BankTransferView {
        BankTransferView {
            id: id_of(key),
            state,
            date: credit.date.clone(),
            value_date: credit.value_date.clone(),
            amount: credit.amount.in_currency(&credit.currency),
            currency: credit.currency.clone(),
            payer: non_empty(&credit.payer),
            text: credit.text.clone(),
            reference: non_empty(&credit.reference),
            payments: Vec::new(),
            reason: None,
            suggested_tenant: None,
            suggested_invoice: None,
            similar_to: None,
            outgoing: is_outgoing(key),
            account: None,
            purpose: None,
            gateway: None,
            fee: None,
            taken_back: false,
        }
    }

    #[must_use]
    pub fn in_account(self, name: Option<&str>) -> BankTransferView {
        BankTransferView { account: name.map(str::to_owned), ..self }
    }

    /// A transfer that waits for staff, with what matching makes of it.
    pub fn unassigned(
        state: &State,
        (key, credit): (&TransferKey, &BankCredit),
        matched: Result<Vec<TransferPart>, Unmatched<'_>>,
        similar_to: Option<u32>,
    ) -> BankTransferView {
        let (tenant, suggested_invoice) = match &matched {
            Ok(parts) => parts.first().map(|part| (part.tenant, part.invoice.clone())).unzip(),
            Err(Unmatched { invoice: Some(one), .. }) => (Some(one.tenant), Some(one.number.clone())),
            Err(unmatched) => (unmatched.tenant, None),
        };
        let reason = matched.err().map(|unmatched| unmatched.reason);
        BankTransferView {
            reason,
            taken_back: reason == Some(UnmatchedReason::Reversed),
            suggested_tenant: tenant.map(|tenant| state.tenant_name(tenant)),
            suggested_invoice,
            similar_to: similar_to.map(|other| format!("{}-{other}", credit.date)),
            ..BankTransferView::of(key, credit, BankTransferState::Unassigned)
        }
    }

    /// A transfer that an import books.
    pub fn matched(
        state: &State,
        (key, credit): (&TransferKey, &BankCredit),
        parts: &[TransferPart],
    ) -> BankTransferView {
        let payment = |part: &TransferPart| TransferPaymentView {
            tenant: state.tenant_name(part.tenant),
            id: None,
            invoice: non_empty(&part.invoice),
            amount: Some(part.amount.in_currency(&credit.currency)),
        };
        let payments = parts.iter().map(payment).collect();
        BankTransferView { payments, ..BankTransferView::of(key, credit, BankTransferState::Booked) }
    }

    /// A line that becomes no new payment.
    pub fn explained(
        state: &State,
        (key, credit): (&TransferKey, &BankCredit),
        purpose: &Purpose,
    ) -> BankTransferView {
        let mut view = BankTransferView::of(key, credit, BankTransferState::Ignored);
        view.purpose = Some(match purpose {
            Purpose::Payment(tenant, id) => {
                view.state = BankTransferState::Booked;
                view.payments.push(TransferPaymentView::of(state, &(*tenant, *id)));
                LinePurpose::Entered
            }
            Purpose::Payout(gateway, fee) => {
                (view.gateway, view.fee) = (Some(gateway.clone()), Some(fee.in_currency(&credit.currency)));
                LinePurpose::Payout
            }
            Purpose::Collection(_) => {
                view.state = BankTransferState::Booked;
                LinePurpose::Collection
            }
            Purpose::Debit(tenant, id) | Purpose::Return(tenant, id, _) => {
                view.state = BankTransferState::Booked;
                view.payments.push(TransferPaymentView::of(state, &(*tenant, *id)));
                if let Purpose::Return(.., fee) = purpose {
                    view.fee = Some(fee.in_currency(&credit.currency));
                }
                if view.outgoing { LinePurpose::ReturnedDebit } else { LinePurpose::Collection }
            }
            Purpose::Entered => LinePurpose::Entered,
            Purpose::Fee => LinePurpose::Fee,
            Purpose::Other => LinePurpose::Other,
            Purpose::Duplicate => LinePurpose::Duplicate,
        });
        view
    }

    /// A stored line, without suggestions.
    pub fn stored(state: &State, key: &TransferKey, transfer: &BankTransfer) -> BankTransferView {
        let stage = match state.commerce.is_booked(transfer) {
            true => BankTransferState::Booked,
            false if transfer.payments.is_empty() => BankTransferState::Unassigned,
            false => BankTransferState::Refunded,
        };
        let payments = transfer.payments.iter().map(|key| TransferPaymentView::of(state, key)).collect();
        let view = match &transfer.purpose {
            Some(purpose) => BankTransferView::explained(state, (key, &transfer.credit), purpose),
            None => BankTransferView { payments, ..BankTransferView::of(key, &transfer.credit, stage) },
        };
        let books = state.commerce.account_books(key.0, transfer.account);
        let state = if transfer.is_ignored { BankTransferState::Ignored } else { view.state };
        let view = BankTransferView { state, taken_back: transfer.is_reversed, ..view };
        view.in_account(books.map(|books| books.account().name.as_str()))
    }
}

impl TransferPaymentView {
    fn of(state: &State, (tenant, id): &(TenantId, u64)) -> TransferPaymentView {
        let payment = state.commerce.payment(*tenant, *id);
        TransferPaymentView {
            tenant: state.billing.account_name(&state.common, *tenant),
            id: Some(id.to_string()),
            invoice: payment.and_then(|one| non_empty(&one.request.invoice)),
            amount: payment.map(|one| one.request.amount.in_currency(&one.currency)),
        }
    }
}

/// The result of importing a bank statement, or of a dry run.
#[derive(Debug, Clone, Default, Serialize, ToSchema)]
pub struct BankImportView {
    /// Booked. The new transfers that match invoices. Example: `118`.
    pub booked: usize,
    /// Unassigned. The new transfers that are left for staff. Example: `3`.
    pub unassigned: usize,
    /// Explained. The new transfers that are payments which staff have entered, or payouts. Example: `2`.
    pub explained: usize,
    /// Unassigned debits. The new outgoing lines that may be refunds or returns, and are left for staff. Example: `1`.
    pub unassigned_debits: usize,
    /// Known. The transfers that an earlier import had. Example: `40`.
    pub known: usize,
    /// Outgoing. The debits of the file. Example: `12`.
    pub debits: usize,
    /// Pending. The transactions that the bank has not booked, which are not read. Example: `1`.
    pub pending: usize,
    /// Transfers. Up to 1,000 of the new transfers, the unassigned ones first.
    pub transfers: Vec<BankTransferView>,
    /// Columns. How each column of a table was understood.
    pub columns: Vec<ImportColumnView>,
    /// Notes. Omitted rows and assumptions. Example: `["rows that state a balance are left out: line 2"]`.
    pub notes: Vec<String>,
}

/// A request to book an imported transfer.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AssignmentBody {
    /// Parts. One payment for each, whose amounts add up to the transfer's.
    pub parts: Vec<AssignedPart>,
    /// New payment. Books the transfer although staff have entered one like it.
    #[serde(default)]
    pub new_payment: bool,
}

/// A request to say what a line is.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ClassificationBody {
    /// Purpose. The purpose of the line. Example: `"payout"`.
    pub purpose: LinePurpose,
    /// Gateway. For a payout. If omitted, it is the gateway for the line's currency. Example: `"card"`.
    pub gateway: Option<String>,
    /// Fee. For a payout, the fees that the gateway has kept of the payments in it. Example: `"1.20"`.
    #[schema(value_type = Option<String>)]
    pub fee: Option<Money>,
}

/// The part of a transfer that one tenant gets.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AssignedPart {
    /// Tenant. The tenant that is credited. Example: `"acme"`.
    pub tenant: String,
    /// Invoice. The invoice that is paid first. If omitted, the oldest unpaid invoices are paid, and the rest is
    /// credit. Example: `"17"`.
    pub invoice: Option<String>,
    /// Amount. If omitted, it is what the other parts leave of the transfer. Example: `"28.45"`.
    #[schema(value_type = Option<String>)]
    pub amount: Option<Money>,
}
