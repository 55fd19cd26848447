//! The money of a tenant.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use tandem_state::config::{Forward, VOICEMAIL};
use tandem_state::{Caller, LedgerEntry, State, TenantId};
use utoipa::ToSchema;

use super::{principal, tenant_name, word};
use crate::time::rfc3339;

/// What a tenant has, and can spend.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AccountView {
    /// What it has, with what is set aside.
    pub balance: String,
    /// Set aside for calls that are up; what they don't use comes back.
    pub reserved: String,
    /// How far the balance may go below zero.
    pub credit_limit: String,
    /// ISO 4217.
    pub currency: String,
    /// The price list by which it pays.
    pub rate_deck: String,
    /// What calls have cost today, in the tenant's time zone.
    pub spent_today: String,
    /// And this month.
    pub spent_this_month: String,
}

impl AccountView {
    /// `None`: nothing is charged.
    pub(crate) fn of(state: &State, id: TenantId) -> Option<AccountView> {
        let tenant = state.tenant(id)?;
        let terms = tenant.account.as_ref()?;
        let account = state.billing.accounts.get(&id).cloned().unwrap_or_default();
        Some(AccountView {
            balance: account.balance.to_string(),
            reserved: state.tenants.usage.get(&id).copied().unwrap_or_default().reserved.to_string(),
            credit_limit: terms.credit_limit.to_string(),
            currency: tenant.currency.clone(),
            rate_deck: terms.rate_deck.clone(),
            spent_today: account.day.spent.to_string(),
            spent_this_month: account.month.spent.to_string(),
        })
    }
}

/// A tenant's account in a list.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BalanceView {
    /// Whose.
    pub tenant: String,
    /// What he has, and can spend.
    #[serde(flatten)]
    pub account: AccountView,
}

impl BalanceView {
    /// `None`: nothing is charged.
    pub(crate) fn of(state: &State, id: TenantId) -> Option<BalanceView> {
        Some(BalanceView { tenant: tenant_name(state, id), account: AccountView::of(state, id)? })
    }
}

/// A change of a balance. None is ever changed or removed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LedgerEntryView {
    /// Unique; its last part counts up from 1 in each account.
    pub id: String,
    /// When.
    #[schema(format = DateTime)]
    pub time: String,
    /// `opening`, `call`, `top_up`, `refund`, `adjustment` or `invoice`.
    pub kind: String,
    /// Below zero when it was taken.
    pub amount: String,
    /// The provider's account that has the same amount with the other sign: `opening_balances`, `call_revenue`, `payments`,
    /// `refunds`, `adjustments` or `plan_revenue`.
    #[serde(default)]
    pub contra_account: String,
    /// What there was after it.
    pub balance: String,
    /// The CDR that it is about.
    pub cdr: Option<String>,
    /// Who did it: `token:<id>` or `node:<name>`.
    pub author: String,
    /// Why; empty for what the switch does by itself.
    pub reason: String,
}

impl LedgerEntryView {
    pub(crate) fn of(state: &State, entry: &LedgerEntry) -> LedgerEntryView {
        let LedgerEntry { tenant, number, at, entry, balance, author } = entry;
        LedgerEntryView {
            id: format!("{tenant}-{number}"),
            time: rfc3339(*at),
            kind: word(entry.kind),
            amount: entry.amount.to_string(),
            contra_account: entry.kind.contra_account().to_owned(),
            balance: balance.to_string(),
            cdr: Some(entry.cdr.clone()).filter(|cdr| !cdr.is_empty()),
            author: principal(state, author),
            reason: entry.reason.clone(),
        }
    }
}

/// What became of a new entry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct EnteredView {
    /// The entry's.
    pub id: String,
    /// What there is since then.
    pub balance: String,
}

/// An extension that calls nobody outside, but for help.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BlockView {
    /// Whose.
    pub tenant: String,
    /// Which.
    pub extension: String,
    /// `many_calls`, `calls_at_once`, `high_cost`, `new_countries` or `barred_numbers`.
    pub why: String,
    /// Since when.
    #[schema(format = DateTime)]
    pub since: String,
    /// Where it forwards calls, other than to colleagues and voicemail. A thief may have set these, and they count again when the block is
    /// lifted.
    #[serde(default)]
    pub forwards: Vec<String>,
}

impl BlockView {
    /// `None`: it is not blocked.
    pub(crate) fn of(state: &State, tenant: TenantId, extension: &str, caller: &Caller) -> Option<BlockView> {
        let block = caller.blocked?;
        let forward = state.extension(tenant, extension).and_then(|own| own.forward.as_deref());
        let leads_away = |to: &&String| *to != VOICEMAIL && state.extension(tenant, to).is_none();
        let away: BTreeSet<&String> =
            forward.into_iter().flat_map(Forward::targets).filter(leads_away).collect();
        let forwards = away.into_iter().cloned().collect();
        let (tenant, extension) = (tenant_name(state, tenant), extension.to_owned());
        Some(BlockView { tenant, extension, why: word(block.why), since: rfc3339(block.since), forwards })
    }
}
