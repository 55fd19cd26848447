//! JSON types for the number inventory, its report, and the numbers that can be ordered.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tandem_state::billing::money::Money;
use tandem_state::commerce::{InventoryEntry, NumberState};
use tandem_state::config::NumberRange;
use tandem_state::{Message, State};
use utoipa::ToSchema;

use crate::time::rfc3339;
use crate::views::{ImportColumnView, non_empty};

/// A number of the provider's inventory.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct InventoryNumberView {
    /// Number. The DID in E.164 form. Example: `"+442079460100"`.
    pub number: String,
    /// State. The number's place in its life cycle.
    pub state: NumberState,
    /// Tenant. The tenant that has, reserved or released the number. Example: `"acme"`.
    pub tenant: Option<String>,
    /// Supplier. The number supplier, or null if the number has none. Example: `"telnyx"`.
    pub supplier: Option<String>,
    /// Range. The number range that contains the number, if any. Example: `"london"`.
    pub range: Option<String>,
    /// Monthly cost. The provider's cost, or null if it is unknown. Example: `"0.20"`.
    pub monthly_cost: Option<String>,
    /// Currency. The ISO 4217 code of the cost. Example: `"GBP"`.
    pub currency: Option<String>,
    /// Since. When the state began, if the number has a history.
    #[schema(format = DateTime)]
    pub since: Option<String>,
    /// Ageing until. The end of the ageing period.
    #[schema(format = DateTime)]
    pub aging_until: Option<String>,
}

impl InventoryNumberView {
    pub fn of(state: &State, entry: InventoryEntry<'_>) -> InventoryNumberView {
        let (cost, currency) = entry.cost();
        let aging = entry.held.filter(|held| held.state == NumberState::Aging);
        InventoryNumberView {
            state: entry.state,
            tenant: entry.tenant.map(|id| state.tenant_name(id)),
            supplier: non_empty(entry.supplier()),
            range: entry.range.map(|range| range.name.clone()),
            monthly_cost: (!currency.is_empty()).then(|| cost.to_string()),
            currency: non_empty(currency),
            since: entry.held.map(|held| rfc3339(held.since)),
            aging_until: aging.and_then(|held| held.until).map(rfc3339),
            number: entry.number,
        }
    }
}

/// The inventory's numbers at one supplier whose costs are in one currency.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct InventoryShareView {
    /// Supplier. The number supplier, or null for the provider's own numbers. Example: `"telnyx"`.
    pub supplier: Option<String>,
    /// Currency. The ISO 4217 code of the costs, or null if they are unknown. Example: `"GBP"`.
    pub currency: Option<String>,
    /// Numbers. The numbers in all states but `ported_out`. Example: `100`.
    pub total: u64,
    /// Share. These numbers as a percentage of the whole inventory. Example: `62.5`.
    pub share_percent: f64,
    /// Available. The numbers that any tenant can order. Example: `70`.
    pub available: u64,
    /// Reserved. The numbers of pending orders. Example: `1`.
    pub reserved: u64,
    /// In service. The numbers that tenants have. Example: `25`.
    pub in_service: u64,
    /// Porting in. The numbers that are moving to the provider. Example: `0`.
    pub porting_in: u64,
    /// Porting out. The numbers that are moving to another provider. Example: `1`.
    pub porting_out: u64,
    /// Ageing. The released numbers that are not on sale yet. Example: `3`.
    pub aging: u64,
    /// Ported out. The numbers of the provider's ranges that another provider has. Example: `2`.
    pub ported_out: u64,
    /// Monthly cost. The provider's cost of the numbers in `total`. Example: `"20.00"`.
    pub monthly_cost: String,
    /// Idle cost. The monthly cost of the available and ageing numbers. Example: `"14.60"`.
    pub idle_cost: String,
    /// Without a cost. The numbers in `total` whose cost is unknown, such as ported ones. Example: `0`.
    #[serde(default)]
    #[schema(required = true)]
    pub unpriced: u64,
}

type StateTotals = BTreeMap<NumberState, (u64, Money)>;

/// The count and cost of the numbers that the provider holds.
fn held_total(totals: &StateTotals) -> (u64, Money) {
    let held = totals.iter().filter(|(state, _)| **state != NumberState::PortedOut);
    held.fold((0, Money(0)), |sum, (_, (count, cost))| (sum.0.saturating_add(*count), sum.1.plus(*cost)))
}

impl InventoryShareView {
    /// One row for each supplier and currency. A supplier's numbers without a cost join its first row.
    pub fn all(state: &State) -> Vec<InventoryShareView> {
        let mut totals = state.numbers.inventory_totals(&state.common);
        let whole = totals.values().map(|one| held_total(one).0).fold(0, u64::saturating_add);
        let mut rows = Vec::new();
        while let Some(((supplier, mut currency), mut own)) = totals.pop_first() {
            let unpriced = if currency.is_empty() { held_total(&own).0 } else { 0 };
            let next = totals.first_entry().filter(|next| currency.is_empty() && next.key().0 == supplier);
            if let Some(((_, known), priced)) =
                next.filter(|_| !supplier.is_empty()).map(|next| next.remove_entry())
            {
                currency = known;
                for (state, (count, cost)) in priced {
                    let sum = own.entry(state).or_default();
                    *sum = (sum.0.saturating_add(count), sum.1.plus(cost));
                }
            }
            rows.push(InventoryShareView { unpriced, ..Self::of(&supplier, &currency, &own, whole) });
        }
        rows
    }

    fn of(supplier: &str, currency: &str, totals: &StateTotals, whole: u64) -> InventoryShareView {
        let of = |state| totals.get(&state).copied().unwrap_or_default();
        let (total, cost) = held_total(totals);
        let per_mille = (u128::from(total) * 2_000 / u128::from(whole.max(1))).div_ceil(2);
        InventoryShareView {
            supplier: non_empty(supplier),
            currency: non_empty(currency),
            total,
            share_percent: f64::from(u32::try_from(per_mille).unwrap_or(1_000)) / 10.0,
            available: of(NumberState::Available).0,
            reserved: of(NumberState::Reserved).0,
            in_service: of(NumberState::InService).0,
            porting_in: of(NumberState::PortingIn).0,
            porting_out: of(NumberState::PortingOut).0,
            aging: of(NumberState::Aging).0,
            ported_out: of(NumberState::PortedOut).0,
            unpriced: 0,
            monthly_cost: cost.in_currency(currency),
            idle_cost: of(NumberState::Available).1.plus(of(NumberState::Aging).1).in_currency(currency),
        }
    }
}

/// A number that can be ordered, with the customer's prices.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AvailableNumberView {
    /// Number. The DID in E.164 form. Example: `"+442079460100"`.
    pub number: String,
    /// Locality. The town or area, if it is known. Example: `"London"`.
    pub locality: Option<String>,
    /// Product. The product that prices the number. Example: `"uk-did"`.
    pub product: String,
    /// Title. The product's name for customers. Example: `"UK geographic number"`.
    pub title: String,
    /// Set-up fee. The one-time price. Example: `"2.00"`.
    pub setup: String,
    /// Monthly fee. The price of a whole month. Example: `"1.00"`.
    pub monthly: String,
    /// Currency. The ISO 4217 code of the prices. Example: `"GBP"`.
    pub currency: String,
    /// In stock. The number works as soon as it is ordered. Other numbers come from a supplier, which can take longer
    /// and can have regulatory requirements.
    pub in_stock: bool,
    /// Released recently. The tenant released the number, and nobody else can order it until its ageing ends.
    pub released: bool,
}

/// The result of a search for numbers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AvailableNumbersView {
    /// Numbers. The numbers in stock, followed by the suppliers' offers.
    pub items: Vec<AvailableNumberView>,
    /// Next cursor. Pass it as `cursor` to get further numbers in stock. `null` on the last page.
    /// Example: `"63313031"`.
    pub next_cursor: Option<String>,
    /// Incomplete. A supplier did not answer, so a later search may find more numbers.
    pub incomplete: bool,
    /// Supplier errors. The reason for each missing answer. Only operators get them.
    /// Example: `["telnyx: no answer within 6 s"]`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub supplier_errors: Vec<String>,
}

/// The information that a regulator requires with the order of a number.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NumberRequirementsView {
    /// Number. The DID in E.164 form. Example: `"+442079460100"`.
    pub number: String,
    /// Requirements. The questions to answer in the order. A number in stock has none.
    pub items: Vec<tandem_billing::offers::Requirement>,
}

/// The result of an import of DIDs, or of its dry run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NumberImportView {
    /// Added. The numbers that are new in the inventory. Example: `100`.
    pub added: u64,
    /// Known. The numbers that a range had already. Example: `0`.
    pub known: u64,
    /// Range count. The number of new ranges. Example: `1`.
    pub range_count: usize,
    /// Ranges. The first 1,000 new ranges.
    pub ranges: Vec<NumberRange>,
    /// Columns. How each column of the file was understood.
    pub columns: Vec<ImportColumnView>,
    /// Notes. The lines that were left out, and the assumptions that were made. Example: `["line 1 is left out"]`.
    pub notes: Vec<String>,
    /// Notes with codes. The same notes, each with its code and parameters.
    pub note_messages: Vec<Message>,
}
