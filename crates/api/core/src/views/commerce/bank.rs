//! JSON types for imported bank transfers.

use serde::{Deserialize, Serialize};
use tandem_billing::accounting::bank::{Unmatched, UnmatchedReason};
use tandem_state::billing::money::Money;
use tandem_state::commerce::bank::{BankCredit, BankTransfer, TransferPart};
use tandem_state::{State, TenantId};
use utoipa::ToSchema;

use crate::views::{ImportColumnView, non_empty};

/// The state of an imported transfer.
///
/// - `unassigned`: it waits for staff.
/// - `booked`: it has become one or more payments.
/// - `refunded`: all of its payments were refunded, so it can be assigned again.
/// - `ignored`: staff have said that it is not to be booked.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum BankTransferState {
    Unassigned,
    Booked,
    Refunded,
    Ignored,
}

/// An incoming transfer of an imported bank statement.
#[derive(Debug, Clone, Serialize, ToSchema)]
pub struct BankTransferView {
    /// ID. The booking date, and the transfer's number within that day. Example: `"2026-01-15-3"`.
    id: String,
    /// State. Whether the transfer is booked.
    state: BankTransferState,
    /// Booking date. The day on which the bank booked it. Example: `"2026-01-15"`.
    date: String,
    /// Value date. The day on which the money arrived. Example: `"2026-01-14"`.
    value_date: String,
    /// Amount. The amount that arrived. Example: `"28.45"`.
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
    /// Suggested tenant. For an unassigned transfer, the tenant of the invoice that its text names. Example: `"acme"`.
    suggested_tenant: Option<String>,
    /// Suggested invoice. The number of that invoice. Example: `"00000017"`.
    suggested_invoice: Option<String>,
    /// Similar transfer. For an unassigned transfer, an earlier one with the same date, amount and payer. Two files may
    /// describe one transfer differently, so compare with the statement before you assign it.
    /// Example: `"2026-01-15-2"`.
    similar_to: Option<String>,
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
    fn of(number: u32, credit: &BankCredit, state: BankTransferState) -> BankTransferView {
        BankTransferView {
            id: format!("{}-{number}", credit.date),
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
        }
    }

    /// A transfer that waits for staff, with what matching makes of it.
    pub fn unassigned(
        state: &State,
        (number, credit): (u32, &BankCredit),
        matched: Result<Vec<TransferPart>, Unmatched<'_>>,
        similar_to: Option<u32>,
    ) -> BankTransferView {
        let suggestion = match &matched {
            Ok(parts) => parts.first().map(|part| (part.tenant, part.invoice.clone())),
            Err(unmatched) => unmatched.invoice.map(|invoice| (invoice.tenant, invoice.number.clone())),
        };
        let (suggested_tenant, suggested_invoice) =
            suggestion.map(|(tenant, invoice)| (state.tenant_name(tenant), invoice)).unzip();
        BankTransferView {
            reason: matched.err().map(|unmatched| unmatched.reason),
            suggested_tenant,
            suggested_invoice,
            similar_to: similar_to.map(|other| format!("{}-{other}", credit.date)),
            ..BankTransferView::of(number, credit, BankTransferState::Unassigned)
        }
    }

    /// A transfer that an import books.
    pub fn matched(
        state: &State,
        (number, credit): (u32, &BankCredit),
        parts: &[TransferPart],
    ) -> BankTransferView {
        let payment = |part: &TransferPart| TransferPaymentView {
            tenant: state.tenant_name(part.tenant),
            id: None,
            invoice: non_empty(&part.invoice),
            amount: Some(part.amount.in_currency(&credit.currency)),
        };
        let payments = parts.iter().map(payment).collect();
        BankTransferView { payments, ..BankTransferView::of(number, credit, BankTransferState::Booked) }
    }

    /// A stored transfer that is assigned or ignored.
    pub fn settled(state: &State, number: u32, transfer: &BankTransfer) -> BankTransferView {
        let payment = |(tenant, id): &(TenantId, u64)| {
            let payment = state.commerce.payment(*tenant, *id);
            TransferPaymentView {
                tenant: state.billing.account_name(&state.common, *tenant),
                id: Some(id.to_string()),
                invoice: payment.and_then(|one| non_empty(&one.request.invoice)),
                amount: payment.map(|one| one.request.amount.in_currency(&one.currency)),
            }
        };
        let stage = match (transfer.is_ignored, state.commerce.is_booked(transfer)) {
            (true, _) => BankTransferState::Ignored,
            (false, true) => BankTransferState::Booked,
            (false, false) => BankTransferState::Refunded,
        };
        let payments = transfer.payments.iter().map(payment).collect();
        BankTransferView { payments, ..BankTransferView::of(number, &transfer.credit, stage) }
    }
}

/// The result of importing a bank statement, or of a dry run.
#[derive(Debug, Clone, Default, Serialize, ToSchema)]
pub struct BankImportView {
    /// Booked. The new transfers that match invoices. Example: `118`.
    pub booked: usize,
    /// Unassigned. The new transfers that are left for staff. Example: `3`.
    pub unassigned: usize,
    /// Known. The transfers that an earlier import had. Example: `40`.
    pub known: usize,
    /// Outgoing. The debits, which are not read. Example: `12`.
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
