//! Imported price lists.

use serde::{Deserialize, Serialize};
use tandem_state::billing::rates::PriceChange;
use tandem_state::config::{Rate, RateTable};
use utoipa::ToSchema;

use crate::time::rfc3339;

/// What an imported price list changes, by the price of three minutes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RateImportView {
    /// From then on it counts.
    #[schema(format = DateTime)]
    pub since: String,
    /// Prefixes in it.
    pub rows: u32,
    /// Prefixes whose numbers could not be called before.
    pub new: usize,
    /// Whose can't be called any more.
    pub ending: usize,
    /// Whose cost more.
    pub dearer: usize,
    /// Whose cost less, or the same by other increments or fees.
    pub cheaper: usize,
    /// The first thousand of them.
    pub changes: Vec<PriceChangeView>,
    /// Headers of the first twenty columns that were not read.
    pub unread_columns: Vec<String>,
}

/// The price before and after.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PriceChangeView {
    /// How the numbers begin.
    pub prefix: String,
    /// `null`: they could not be called.
    pub before: Option<Rate>,
    /// `null`: they can't be called any more.
    pub after: Option<Rate>,
}

impl PriceChangeView {
    pub(crate) fn of(change: &PriceChange) -> PriceChangeView {
        let PriceChange { prefix, before, after } = change.clone();
        PriceChangeView { prefix, before, after }
    }
}

/// A version of a rate deck.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RateVersionView {
    /// By which it can be taken back.
    pub id: String,
    /// From when on it counts.
    #[schema(format = DateTime)]
    pub since: String,
    /// Prefixes in it.
    pub rows: u32,
    /// `coming`, `in_force` or `over`.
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

/// What came of rating calls anew.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RerateView {
    /// Calls that were looked at.
    pub calls: u64,
    /// How many have another price, at each level.
    pub changed: u64,
    /// What all accounts together get back; below zero: what they pay.
    pub difference: String,
    /// Those calls, a thousand at most.
    pub changes: Vec<RerateViewItem>,
}

/// A call with another price.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RerateViewItem {
    /// Its CDR.
    pub cdr: String,
    /// Who pays for it: the tenant, or his reseller.
    pub tenant: String,
    /// What it has cost so far.
    pub before: String,
    /// What it costs.
    pub after: String,
}
