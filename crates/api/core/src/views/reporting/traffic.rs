//! The JSON type for traffic reports.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tandem_cluster::archive::{Group, Totals};
use tandem_state::State;
use tandem_state::billing::money::Money;
use utoipa::ToSchema;

/// The traffic of one trunk, tenant, day, hour or destination, in one currency. Amounts are those of the CDRs, without
/// later refunds and re-rating.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct TrafficView {
    /// Key. The trunk's or tenant's name, the date, the start of the hour, or the called country's prefix.
    /// Example: `"carrier-a"`.
    pub key: String,
    /// Attempts. The number of CDRs, without those of streams. By trunk, a call also counts at each carrier that failed
    /// before the last. Example: `1200`.
    pub attempts: u64,
    /// Answered. The attempts that were answered. Example: `780`.
    pub answered: u64,
    /// ASR. The answer-seizure ratio: the percentage of attempts that were answered. Example: `65.0`.
    pub asr_percent: Option<f64>,
    /// ACD. The average duration of answered calls in seconds, or `null` if there are none. Example: `142.5`.
    pub acd_s: Option<f64>,
    /// Post-dial delay. The average in milliseconds, or `null` if no carrier accepted a call. Example: `1450`.
    pub pdd_ms: Option<u64>,
    /// Minutes. The talk time, before billing increments. Example: `1852.5`.
    pub minutes: f64,
    /// Media bytes. The RTP bytes that Tandem received and sent. Example: `3823560000`.
    pub media_bytes: u64,
    /// Revenue. The charges to the viewer's customers. For an operator, that is the reseller's charge where a tenant
    /// has a reseller. In a tenant's own report, it is what the tenant was charged. Example: `"22.23"`.
    pub revenue: String,
    /// Carrier cost. The carriers' charges, or for a reseller the provider's. `null` if it is unknown, or
    /// in several currencies that have no exchange rate. Example: `"11.12"`.
    pub carrier_cost: Option<String>,
    /// Carrier currency. The currency of `carrier_cost`. Example: `"GBP"`.
    pub carrier_currency: Option<String>,
    /// Carrier costs. The cost in each of the carriers' currencies, without conversion. Example: `{"GBP": "11.12"}`.
    pub carrier_costs: BTreeMap<String, String>,
    /// Margin. Revenue less carrier cost, without the `uncosted` calls. `null` if an exchange rate is missing, or no
    /// cost is known. Example: `"11.11"`.
    pub margin: Option<String>,
    /// Calls without a cost. Answered outbound calls whose trunk had no rate for them. Example: `0`.
    pub uncosted: u64,
    /// Currency. The currency of `revenue` and `margin`. Example: `"GBP"`.
    pub currency: String,
}

/// The party whose revenue and cost a report shows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Viewer {
    Operator,
    Reseller,
    Tenant,
}

/// The totals of one key and currency, with the carrier costs kept apart by currency.
#[derive(Debug, Default)]
struct Row {
    totals: Totals,
    costs: BTreeMap<String, Money>,
}

/// One view for each name and currency of the groups, in that order.
pub fn traffic_views(
    state: &State,
    viewer: Viewer,
    groups: impl Iterator<Item = (Group, Totals)>,
) -> Vec<TrafficView> {
    let mut rows = BTreeMap::<(String, String), Row>::new();
    for (Group { name, currency, carrier_currency }, totals) in groups {
        let row = rows.entry((name, currency)).or_default();
        row.totals.add(&totals);
        if !carrier_currency.is_empty() {
            let cost = row.costs.entry(carrier_currency).or_default();
            cost.0 = cost.0.saturating_add(totals.carrier_cost);
        }
    }
    rows.into_iter()
        .map(|((key, currency), row)| row.seen_by(viewer, &currency).view(state, viewer, key, currency))
        .collect()
}

impl Row {
    /// Puts the viewer's revenue into `earned`, and the viewer's cost into `costs`.
    fn seen_by(self, viewer: Viewer, currency: &str) -> Row {
        let totals = Totals { earned: self.totals.charged, uncosted: 0, uncosted_earned: 0, ..self.totals };
        match viewer {
            Viewer::Operator => self,
            Viewer::Reseller => {
                Row { totals, costs: [(currency.to_owned(), Money(self.totals.earned))].into() }
            }
            Viewer::Tenant => Row { totals, costs: BTreeMap::new() },
        }
    }

    /// All costs in one currency. `None` if they are unknown, or an exchange rate is missing.
    fn converted_cost(&self, state: &State, currency: &str) -> Option<Money> {
        if self.costs.is_empty() && self.totals.uncosted > 0 {
            return None;
        }
        let add = |sum: i64, (from, cost): (&String, &Money)| {
            sum.checked_add(state.convert(*cost, from, currency)?.0)
        };
        self.costs.iter().try_fold(0, add).map(Money)
    }

    fn view(self, state: &State, viewer: Viewer, key: String, currency: String) -> TrafficView {
        let totals = self.totals;
        let converted = self.converted_cost(state, &currency).filter(|_| viewer != Viewer::Tenant);
        let only = self.costs.first_key_value().filter(|_| self.costs.len() == 1);
        let cost = only.map(|(of, cost)| (of, *cost)).or(converted.map(|cost| (&currency, cost)));
        let costed_revenue = totals.earned.saturating_sub(totals.uncosted_earned);
        TrafficView {
            key,
            attempts: totals.attempts,
            answered: totals.answered,
            asr_percent: ratio(totals.answered * 100, totals.attempts),
            acd_s: ratio(totals.billed_s, totals.answered),
            pdd_ms: totals.pdd_ms.checked_div(totals.pdd_count),
            minutes: ratio(totals.billed_s, 60).unwrap_or_default(),
            media_bytes: totals.media_bytes,
            revenue: Money(totals.earned).to_string(),
            carrier_cost: cost.map(|(_, cost)| cost.to_string()),
            carrier_currency: cost.map(|(of, _)| of.clone()),
            carrier_costs: self.costs.iter().map(|(of, cost)| (of.clone(), cost.to_string())).collect(),
            margin: converted.map(|cost| Money(costed_revenue.saturating_sub(cost.0)).to_string()),
            uncosted: totals.uncosted,
            currency,
        }
    }
}

/// A quotient with two decimal places.
#[expect(clippy::cast_precision_loss, reason = "the counts are far below 2^53")]
pub(crate) fn ratio(sum: u64, count: u64) -> Option<f64> {
    (count > 0).then(|| (sum as f64 * 100.0 / count as f64).round() / 100.0)
}
