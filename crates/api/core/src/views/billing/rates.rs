//! JSON types for rate deck imports, versions and re-rating.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tandem_state::billing::money::Money;
use tandem_state::billing::rates::PriceChange;
use tandem_state::config::{Rate, RateTable};
use tandem_state::{Message, State, TenantId};
use utoipa::ToSchema;

use crate::time::rfc3339;
use crate::views::ImportColumnView;

/// How an imported rate deck differs from the rates that it replaces. Prices are compared for a three-minute call.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RateImportView {
    /// Effective from. When the new rates take effect.
    #[schema(format = DateTime)]
    pub since: String,
    /// Rows. The number of prefixes in the file. Example: `5200`.
    pub rows: u32,
    /// New prefixes. The number of prefixes that had no rate before. Example: `12`.
    pub new: usize,
    /// Removed prefixes. The number of prefixes that lose their rate or are barred. Example: `3`.
    pub ending: usize,
    /// Price increases. The number of prefixes that cost more. Example: `140`.
    pub dearer: usize,
    /// Price decreases. The number of prefixes that cost less, or the same with different increments or fees.
    /// Example: `95`.
    pub cheaper: usize,
    /// Changes. The first 1,000 changed prefixes.
    pub changes: Vec<PriceChangeView>,
    /// Ignored columns. The headers of the first 20 columns that Tandem did not read. Example: `["Comment"]`.
    pub unread_columns: Vec<String>,
    /// Columns. How each column of the file was understood.
    #[serde(default)]
    pub columns: Vec<ImportColumnView>,
    /// Notes. Messages about omitted rows, rounded amounts and assumptions. Example: `["line 1 is left out"]`.
    #[serde(default)]
    pub notes: Vec<String>,
    /// Note messages. `notes`, each with its code and parameters.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub note_messages: Vec<Message>,
    /// Later versions. One version for each later date at which rows of the file start or end.
    #[serde(default)]
    pub later: Vec<LaterVersionView>,
    /// Impact. In a dry run, the effect of all these versions on recent calls. Omitted at a node that handles no calls.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub impact: Option<crate::views::ImpactView>,
}

/// One page of a rate deck's rates.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RateListView {
    /// Items. The rates on this page. All rates of a prefix are on one page, and `limit` counts prefixes.
    pub items: Vec<Rate>,
    /// Next cursor. Pass it as `cursor` to get the next page. `null` on the last page. Example: `"63313031"`.
    pub next_cursor: Option<String>,
    /// Total. The number of matching prefixes on all pages. Example: `5200`.
    pub total: usize,
}

/// A further version that an import creates for rows with a later date.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LaterVersionView {
    /// Effective from. When the version takes effect.
    #[schema(format = DateTime)]
    pub since: String,
    /// Rows. The number of prefixes in the version. Example: `5200`.
    pub rows: u32,
    /// Changed prefixes. The number of prefixes whose price differs from the version before. Example: `14`.
    pub changed: usize,
}

/// The old and the new rate of a prefix.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PriceChangeView {
    /// Prefix. The E.164 prefix. Example: `"+4420"`.
    pub prefix: String,
    /// Old rate. The rate before the import. `null` if the prefix had none.
    pub before: Option<Rate>,
    /// New rate. The rate after the import. `null` if the prefix has none, so that it cannot be called.
    pub after: Option<Rate>,
}

impl PriceChangeView {
    pub fn of(change: &PriceChange) -> PriceChangeView {
        let PriceChange { prefix, before, after } = change.clone();
        PriceChangeView { prefix, before, after }
    }
}

/// An imported version of a rate deck.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RateVersionView {
    /// Version ID. Use it to withdraw the version. Example: `"1798761600000"`.
    pub id: String,
    /// Effective from. When the version takes or took effect.
    #[schema(format = DateTime)]
    pub since: String,
    /// Rows. The number of prefixes in the version. Example: `5200`.
    pub rows: u32,
    /// State. `coming` (future), `in_force` (current) or `over` (superseded). Example: `"in_force"`.
    pub state: String,
    /// Backdated until. Set if the version was imported late. It corrects the carrier costs of calls until then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    pub backdated_until: Option<String>,
}

impl RateVersionView {
    pub fn of(table: &RateTable, is_over: bool, has_begun: bool) -> RateVersionView {
        let state = match (is_over, has_begun) {
            (true, _) => "over",
            (false, true) => "in_force",
            (false, false) => "coming",
        };
        let (id, since) = (table.since.0.to_string(), rfc3339(table.since));
        let backdated_until = table.backdated_until.map(rfc3339);
        RateVersionView { id, since, rows: table.rows, state: state.to_owned(), backdated_until }
    }
}

/// The result of re-rating calls.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RerateView {
    /// Calls examined. The number of charged, answered calls in the period. Example: `1200`.
    pub calls: u64,
    /// Calls changed. The number of calls whose price changed for the tenant or its reseller. Example: `37`.
    pub changed: u64,
    /// Calls without a price. The calls that stay as they are, because a rate deck has no rate for them, or no longer
    /// has the version of their time. Example: `2`.
    #[serde(default)]
    pub unpriced: u64,
    /// Credits reduced. The credits that are smaller or omitted, because a credit note or a write-off has cancelled the
    /// call's invoice. Example: `1`.
    #[serde(default)]
    pub reduced: u64,
    /// Difference. The total that is credited to the accounts. Negative if they are charged. Example: `"4.20"`.
    pub difference: String,
    /// Changes. The first 1,000 price changes.
    pub changes: Vec<RerateViewItem>,
    /// Accounts. The sum for each account that has a change: the tenant's, and its reseller's.
    #[serde(default)]
    pub accounts: Vec<RerateAccountView>,
}

/// The result of a re-rating for one account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RerateAccountView {
    /// Tenant. The owner of the account. Example: `"acme"`.
    pub tenant: String,
    /// Currency. The account's currency. Example: `"GBP"`.
    pub currency: String,
    /// Difference. The total that is credited to the account. Negative if it is charged. Example: `"-4.20"`.
    pub difference: String,
    /// Balance. The balance after the re-rating. Example: `"-1.20"`.
    pub balance: String,
    /// Over the credit limit. The account is charged, and its balance is then below what its credit limit allows.
    pub over_credit_limit: bool,
}

impl RerateAccountView {
    pub fn of_all(state: &State, amounts: impl Iterator<Item = (TenantId, Money)>) -> Vec<RerateAccountView> {
        let mut sums: BTreeMap<TenantId, i64> = BTreeMap::new();
        for (payer, amount) in amounts {
            let sum = sums.entry(payer).or_default();
            *sum = sum.saturating_add(amount.0);
        }
        let view = |(payer, sum): (TenantId, i64)| {
            let tenant = state.tenant(payer)?;
            let balance = state.billing.accounts().get(&payer)?.balance.0.saturating_add(sum);
            let limit = tenant.account.as_ref().map_or(0, |terms| terms.credit_limit.0);
            Some(RerateAccountView {
                tenant: tenant.name.clone(),
                currency: tenant.currency.clone(),
                difference: Money(sum).to_string(),
                balance: Money(balance).to_string(),
                over_credit_limit: sum < 0 && balance.saturating_add(limit) < 0,
            })
        };
        sums.into_iter().filter_map(view).collect()
    }
}

/// A call whose price changed for one account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RerateViewItem {
    /// CDR ID. The call's CDR. Example: `"5f0c1d2e3a4b49c8a7d6e5f403122130-1"`.
    pub cdr: String,
    /// Tenant. The owner of the account: the calling tenant or its reseller. Example: `"acme"`.
    pub tenant: String,
    /// Old cost. The amount that was charged so far. Example: `"0.36"`.
    pub before: String,
    /// New cost. The cost at the current rates. Example: `"0.24"`.
    pub after: String,
}
