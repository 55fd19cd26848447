//! JSON types for prepaid accounts, ledger entries and fraud blocks.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use tandem_state::commerce::Standing;
use tandem_state::config::{Forward, Pricing, VOICEMAIL};
use tandem_state::{CallerCounters, LedgerEntry, State, TenantId};
use utoipa::ToSchema;

use crate::time::rfc3339;
use crate::views::{principal, tenant_name, variant_name};

/// A tenant's prepaid account. Amounts are decimal strings with up to six places.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AccountView {
    /// Balance. The account's balance, including the reserved amount. Example: `"25.00"`.
    pub balance: String,
    /// Reserved. Credit that active calls have reserved. Unused credit returns when a call ends. Example: `"0.012"`.
    pub reserved: String,
    /// Credit limit. How far the balance may go below zero. Example: `"0.00"`.
    pub credit_limit: String,
    /// Currency. The ISO 4217 code of all amounts. Example: `"GBP"`.
    pub currency: String,
    /// Rate deck. The rate deck that prices the tenant's outbound calls. Example: `"retail-gbp"`.
    pub rate_deck: String,
    /// Spent today. The cost of today's calls, in the tenant's time zone. Example: `"1.20"`.
    pub spent_today: String,
    /// Spent this month. The cost of this month's calls, in the tenant's time zone. Example: `"18.45"`.
    pub spent_this_month: String,
    /// Held by orders. Credit that pending orders have reserved for their set-up fees. Example: `"2.00"`.
    #[serde(default)]
    pub held: String,
    /// Held for outages. Credit that the nodes have reserved for calls in survival mode. Example: `"15.00"`.
    #[serde(default)]
    pub survival_reserved: String,
    /// Standing. Whether the tenant is active, restricted, suspended or terminated.
    #[serde(default)]
    pub standing: Standing,
    /// Customer number. The number on its invoices. Null if it gets none. Example: `"C10001"`.
    #[serde(default)]
    pub customer_number: Option<String>,
    /// Last day. The day with which a notice ends the service. Example: `"2028-06-30"`.
    #[serde(default)]
    #[schema(format = Date)]
    pub last_day: Option<String>,
}

impl AccountView {
    /// `None` if the tenant has no account.
    pub fn of(state: &State, id: TenantId) -> Option<AccountView> {
        let tenant = state.tenant(id)?;
        let settings = tenant.account.as_ref()?;
        let account = state.billing.accounts().get(&id).cloned().unwrap_or_default();
        Some(AccountView {
            balance: account.balance.to_string(),
            reserved: state.billing.reserved_by(id).credit.to_string(),
            credit_limit: settings.credit_limit.to_string(),
            currency: tenant.currency.clone(),
            rate_deck: settings.rate_deck.clone(),
            spent_today: account.day.spent.to_string(),
            spent_this_month: account.month.spent.to_string(),
            held: state.commerce.holds().get(&id).copied().unwrap_or_default().to_string(),
            survival_reserved: state.billing.held_by_nodes(id).to_string(),
            standing: state.commerce.standing(&state.common, id),
            customer_number: settings.invoices.as_ref().map(|own| own.customer_number(id)),
            last_day: state.billing.notice(id).map(|notice| notice.last_day.to_string()),
        })
    }
}

/// A prepaid account, with the name of its tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BalanceView {
    /// Tenant. The tenant that owns the account. Example: `"acme"`.
    pub tenant: String,
    /// Account. The balance, credit limit and spend.
    #[serde(flatten)]
    pub account: AccountView,
}

impl BalanceView {
    /// `None` if the tenant has no account.
    pub fn of(state: &State, id: TenantId) -> Option<BalanceView> {
        Some(BalanceView { tenant: tenant_name(state, id), account: AccountView::of(state, id)? })
    }
}

/// A ledger entry: one change of an account's balance. Entries are never changed or deleted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LedgerEntryView {
    /// Entry ID. A unique ID. Its last part counts up from 1 in each account. Example: `"1-42"`.
    pub id: String,
    /// Time. When the entry was posted.
    #[schema(format = DateTime)]
    pub time: String,
    /// Kind. `opening`, `call`, `top_up`, `refund`, `adjustment`, `invoice`, `order`, `tax`, `rounding`, `credit_note`,
    /// `payment_reversal`, `sms`, `charge`, `write_off`, `included_tax`, `surcharge` or `issuer_transfer`.
    /// Example: `"top_up"`.
    pub kind: String,
    /// Amount. Positive for a credit, and negative for a charge. Example: `"25.00"`.
    pub amount: String,
    /// Contra account. The provider's account for the other side of the entry: `opening_balances`, `call_revenue`,
    /// `payments`, `refunds`, `adjustments`, `plan_revenue`, `order_revenue`, `tax`, `rounding`, `credit_notes`,
    /// `sms_revenue`, `other_revenue`, `bad_debts`, `included_tax`, `surcharges` or `issuer_transfers`.
    /// Example: `"payments"`.
    #[serde(default)]
    pub contra_account: String,
    /// Balance. The balance after this entry. Example: `"31.55"`.
    pub balance: String,
    /// CDR ID. The call that the entry refers to, if any. Example: `"5f0c1d2e3a4b49c8a7d6e5f403122130-1"`.
    pub cdr: Option<String>,
    /// Author. The origin of the entry: `user:<email>`, `token:<id>` or `node:<name>`. Example: `"token:admin"`.
    pub author: String,
    /// Reason. The text given with a manual entry. Empty for automatic entries.
    /// Example: `"bank transfer 4711"`.
    pub reason: String,
    /// Issuer. The issuer that the entry was booked for. It is null if the tenant got no invoices. Example: `"us"`.
    pub issuer: Option<String>,
    /// Document. The invoice or credit note that the entry was booked with, or that it writes off. A charge has none.
    /// Example: `"00000017"`.
    pub invoice: Option<String>,
    /// Tax rate. For a charge, the sum of the rates that it was booked with, in percent. Example: `"20.00"`.
    pub tax_percent: Option<String>,
    /// Pricing. For a charge, whether its amount includes the tax.
    pub pricing: Option<Pricing>,
    /// Reversed. Staff have reversed the entry, or a payment has reversed the write-off.
    #[serde(default)]
    pub reversed: bool,
    /// Reversible. Staff can reverse an entry of this sort, unless it is reversed already.
    #[serde(default)]
    pub reversible: bool,
}

impl LedgerEntryView {
    pub fn of(state: &State, entry: &LedgerEntry) -> LedgerEntryView {
        let reversed =
            state.billing.accounts().get(&entry.tenant).is_some_and(|one| one.books.is_reversed(entry));
        let reversible = entry.is_reversible();
        let LedgerEntry { tenant, number, at, entry, balance, author, booking } = entry;
        let named = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());
        let booking = booking.as_deref();
        let taxed = booking.and_then(|booking| Some((&booking.treatment, booking.product?)));
        LedgerEntryView {
            id: format!("{tenant}-{number}"),
            time: rfc3339(*at),
            kind: variant_name(entry.kind),
            amount: entry.amount.to_string(),
            contra_account: entry.kind.contra_account().to_owned(),
            balance: balance.to_string(),
            cdr: Some(entry.cdr.clone()).filter(|cdr| !cdr.is_empty()),
            author: principal(state, author),
            reason: entry.reason.clone(),
            reversed,
            reversible,
            issuer: booking.and_then(|booking| named(&booking.treatment.issuer)),
            invoice: booking.and_then(|booking| named(&booking.invoice)),
            tax_percent: taxed.map(|(treatment, product)| treatment.percent_on(product).to_string()),
            pricing: taxed.map(|(treatment, _)| treatment.pricing),
        }
    }
}

/// The result of adding a ledger entry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = EnteredView)]
pub struct NewLedgerEntryView {
    /// Entry ID. The ID of the new entry. Example: `"1-42"`.
    pub id: String,
    /// Balance. The balance after the entry. Example: `"31.55"`.
    pub balance: String,
}

/// An extension whose outbound calls fraud detection has blocked. It can still call extensions and emergency numbers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = BlockView)]
pub struct FraudBlockView {
    /// Tenant. The tenant of the extension. Example: `"acme"`.
    pub tenant: String,
    /// Extension. The number of the blocked extension. Example: `"101"`.
    pub extension: String,
    /// Reason. The threshold that was reached: `many_calls`, `calls_at_once`, `high_cost`, `new_countries` or
    /// `barred_numbers`. Example: `"many_calls"`.
    pub why: String,
    /// Blocked since. When the block began.
    #[schema(format = DateTime)]
    pub since: String,
    /// Forwarding targets. The extension's call forwarding targets, other than extensions and voicemail. Check them
    /// before you lift the block, because an attacker may have set them. Example: `["+442079460999"]`.
    #[serde(default)]
    pub forwards: Vec<String>,
}

impl FraudBlockView {
    /// `None` if the extension is not blocked.
    pub fn of(
        state: &State,
        tenant: TenantId,
        extension: &str,
        caller: &CallerCounters,
    ) -> Option<FraudBlockView> {
        let block = caller.blocked?;
        let forward = state.extension(tenant, extension).and_then(|own| own.forward.as_deref());
        let is_external = |to: &&String| *to != VOICEMAIL && state.extension(tenant, to).is_none();
        let external: BTreeSet<&String> =
            forward.into_iter().flat_map(Forward::targets).filter(is_external).collect();
        let forwards = external.into_iter().cloned().collect();
        let (tenant, extension) = (tenant_name(state, tenant), extension.to_owned());
        Some(FraudBlockView {
            tenant,
            extension,
            why: variant_name(block.why),
            since: rfc3339(block.since),
            forwards,
        })
    }
}
