//! JSON types for rate deck imports, versions and re-rating.

use serde::{Deserialize, Serialize};
use tandem_state::billing::rates::PriceChange;
use tandem_state::config::{Rate, RateTable};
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
    /// Removed prefixes. The number of prefixes that lose their rate and cannot be called. Example: `3`.
    pub ending: usize,
    /// Price increases. The number of prefixes that cost more. Example: `140`.
    pub dearer: usize,
    /// Price decreases. The number of prefixes that cost less, or the same with different increments or fees.
    /// Example: `95`.
    pub cheaper: usize,
    /// Changes. The first 1,000 changed prefixes.
    pub changes: Vec<PriceChangeView>,
    /// Ignored columns. The headers of the first 20 columns that Tandem did not read. Example: `["Destination"]`.
    pub unread_columns: Vec<String>,
    /// Columns. How each column of the file was understood.
    #[serde(default)]
    pub columns: Vec<ImportColumnView>,
    /// Notes. Messages about omitted rows, rounded amounts and assumptions. Example: `["line 1 is left out"]`.
    #[serde(default)]
    pub notes: Vec<String>,
    /// Later versions. One version for each later date at which rows of the file start or end.
    #[serde(default)]
    pub later: Vec<LaterVersionView>,
}

/// One page of a rate deck's rates.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RateListView {
    /// Items. The rates on this page.
    pub items: Vec<Rate>,
    /// Next cursor. Pass it as `cursor` to get the next page. `null` on the last page. Example: `"63313031"`.
    pub next_cursor: Option<String>,
    /// Total. The number of matching rates on all pages. Example: `5200`.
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
    pub(crate) fn of(change: &PriceChange) -> PriceChangeView {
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
}

impl RateVersionView {
    pub(crate) fn of(table: &RateTable, is_over: bool, has_begun: bool) -> RateVersionView {
        let state = match (is_over, has_begun) {
            (true, _) => "over",
            (false, true) => "in_force",
            (false, false) => "coming",
        };
        let (id, since) = (table.since.0.to_string(), rfc3339(table.since));
        RateVersionView { id, since, rows: table.rows, state: state.to_owned() }
    }
}

/// The result of re-rating calls.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RerateView {
    /// Calls examined. The number of charged, answered calls in the period. Example: `1200`.
    pub calls: u64,
    /// Calls changed. The number of calls whose price changed for the tenant or its reseller. Example: `37`.
    pub changed: u64,
    /// Difference. The total that is credited to the accounts. Negative if they are charged. Example: `"4.20"`.
    pub difference: String,
    /// Changes. The first 1,000 price changes.
    pub changes: Vec<RerateViewItem>,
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
