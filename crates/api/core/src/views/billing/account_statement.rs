//! JSON types for a statement of account.

use serde::{Deserialize, Serialize};
use tandem_billing::accounting::account_statement::{AccountRow, AccountStatement};
use tandem_state::{State, TenantId};
use utoipa::ToSchema;

use crate::views::{non_empty, variant_name};

/// A customer's invoices, credit notes and payments in a period. An amount is positive if the customer owes it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AccountStatementView {
    /// Customer number. Null if the tenant gets no invoices. Example: `"C10001"`.
    pub customer_number: Option<String>,
    /// Currency. The ISO 4217 code of all amounts. Example: `"GBP"`.
    pub currency: String,
    /// First day. The start of the period. Example: `"2028-01-01"`.
    #[schema(format = Date)]
    pub first_day: String,
    /// Last day. The end of the period. Example: `"2028-03-31"`.
    #[schema(format = Date)]
    pub last_day: String,
    /// Opening balance. The amount owed before the first day. Example: `"24.00"`.
    pub opening: String,
    /// Rows. In the order of their dates.
    pub rows: Vec<AccountRowView>,
    /// Closing balance. The amount owed after the last day. Example: `"48.00"`.
    pub closing: String,
    /// Overdue. The part of the invoices that is overdue today. Example: `"24.00"`.
    pub overdue: String,
}

/// A row of a statement of account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AccountRowView {
    /// Date. The date of the document or the payment. Example: `"2028-02-01"`.
    #[schema(format = Date)]
    pub date: String,
    /// Kind. That of a ledger entry, such as `invoice`, `credit_note` or `top_up`. Example: `"invoice"`.
    pub kind: String,
    /// Invoice number. That of the document, or of the invoice that is written off. Example: `"00000017"`.
    pub invoice: Option<String>,
    /// Description. In the tenant's language. Example: `"Invoice 00000017"`.
    pub description: String,
    /// Amount. Negative for a payment or a credit. Example: `"24.00"`.
    pub amount: String,
    /// Balance. The amount owed after this row. Example: `"48.00"`.
    pub balance: String,
}

impl AccountStatementView {
    pub fn of(state: &State, tenant: TenantId, statement: &AccountStatement) -> AccountStatementView {
        let currency = state.billing.account_currency(state, tenant);
        let row = |one: &AccountRow| AccountRowView {
            date: one.date.to_string(),
            kind: variant_name(one.kind),
            invoice: non_empty(&one.invoice),
            description: one.description.clone(),
            amount: one.amount.in_currency(currency),
            balance: one.balance.in_currency(currency),
        };
        AccountStatementView {
            customer_number: state.billing.recipient(state, tenant).map(|own| own.customer_number(tenant)),
            currency: currency.to_owned(),
            first_day: statement.first.to_string(),
            last_day: statement.last.to_string(),
            opening: statement.opening.in_currency(currency),
            rows: statement.rows.iter().map(row).collect(),
            closing: statement.closing().in_currency(currency),
            overdue: statement.overdue.in_currency(currency),
        }
    }
}
