//! The comparison of a carrier's CDRs with Tandem's.

use serde::{Deserialize, Serialize};
use tandem_sheets::carrier_cdrs::{Basis, Difference, Kind, Sums};
use tandem_state::Message;
use tandem_state::billing::money::Money;
use utoipa::ToSchema;

use crate::time::rfc3339;
use crate::views::ImportColumnView;

/// How a carrier's CDR file differs from Tandem's CDRs of the trunk.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReconciliationView {
    /// Start. The start of the period in which Tandem's calls must be in the file.
    #[schema(format = DateTime)]
    pub since: String,
    /// End. The end of that period.
    #[schema(format = DateTime)]
    pub until: String,
    /// Currency. That of the trunk's rate deck, or empty if it has none. Example: `"USD"`.
    pub currency: String,
    /// Basis of the seconds. `talk` if the file lists talk time, or `charged` if it lists the time rounded up to the
    /// increments. Tandem's seconds have the same basis. Example: `"talk"`.
    pub seconds_basis: String,
    /// Total. The sums of all destinations.
    pub total: ReconciledSumsView,
    /// Destinations. The sums of each country, with the largest difference in price first.
    pub destinations: Vec<ReconciledSumsView>,
    /// Number of differences. The calls that differ, whether or not `differences` lists them. Example: `3`.
    pub difference_count: usize,
    /// Differences. The calls that differ, with the largest difference in price first.
    pub differences: Vec<CallDifferenceView>,
    /// Columns. How each column of the file was understood.
    pub columns: Vec<ImportColumnView>,
    /// Notes. Omitted rows and assumptions. Example: `["lines without a number and a time are left out: 912"]`.
    pub notes: Vec<String>,
    /// Note messages. `notes`, each with its code and parameters.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub note_messages: Vec<Message>,
}

/// Both sides' sums for one destination, or for all.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReconciledSumsView {
    /// Destination. The country's prefix. Empty for short codes, and in the total. Example: `"+44"`.
    pub destination: String,
    /// Carrier's calls. The answered calls in the file. Example: `911`.
    pub carrier_calls: u64,
    /// Tandem's calls. The answered calls in Tandem's CDRs. Example: `910`.
    pub tandem_calls: u64,
    /// Only at the carrier. The calls that Tandem has no answered CDR for. Example: `1`.
    pub only_carrier: u64,
    /// Only in Tandem. The calls that the file lacks. Example: `0`.
    pub only_tandem: u64,
    /// Different seconds. The calls whose seconds differ by more than the tolerance. Example: `2`.
    pub seconds_differ: u64,
    /// Different price. The calls whose seconds agree, but whose prices do not. Example: `0`.
    pub price_differs: u64,
    /// Without a cost. Tandem's calls that have no carrier cost, and whose prices are not compared. Example: `0`.
    pub uncosted: u64,
    /// Carrier's seconds. The sum of the file's seconds. Example: `81240`.
    pub carrier_s: u64,
    /// Tandem's seconds. The sum of Tandem's seconds. Example: `81100`.
    pub tandem_s: u64,
    /// Carrier's price. The sum of the file's prices, or `null` if it has none. Example: `"16.248"`.
    pub carrier_price: Option<String>,
    /// Tandem's cost. The sum of the carrier costs in Tandem's CDRs. Example: `"16.22"`.
    pub tandem_cost: String,
    /// Difference. The carrier's extra charge, leaving out the calls without a cost. `null` if the file has no
    /// prices. Example: `"0.028"`.
    pub difference: Option<String>,
}

/// One call on which the carrier and Tandem disagree. The values of a side that lacks the call are `null`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CallDifferenceView {
    /// Kind. `only_carrier`, `only_tandem`, `seconds`, or `price` if only the price differs. Example: `"seconds"`.
    pub kind: String,
    /// Time. The time in the file, or else the start of Tandem's call.
    #[schema(format = DateTime)]
    pub time: String,
    /// Called number. In E.164 format, unless it is a short code. Example: `"+442079460000"`.
    pub to: String,
    /// Line. The call's line in the file. Example: `17`.
    pub line: Option<usize>,
    /// CDR ID. The ID of Tandem's CDR. Example: `"5f0c2a9e7b1d4c38a6e2f91b03d7c845-1"`.
    pub cdr: Option<String>,
    /// Carrier's seconds. The seconds in the file. Example: `130`.
    pub carrier_s: Option<u32>,
    /// Tandem's seconds. The seconds in Tandem's CDR. Example: `60`.
    pub tandem_s: Option<u32>,
    /// Carrier's price. The price in the file, or `null` if the row has none. Example: `"0.026"`.
    pub carrier_price: Option<String>,
    /// Tandem's cost. The carrier cost in Tandem's CDR. Example: `"0.012"`.
    pub tandem_cost: Option<String>,
    /// Difference. The carrier's extra charge, or `null` if a price is unknown. Example: `"0.014"`.
    pub difference: Option<String>,
}

impl ReconciledSumsView {
    pub fn of(destination: String, sums: &Sums, has_prices: bool) -> ReconciledSumsView {
        ReconciledSumsView {
            destination,
            carrier_calls: sums.carrier_calls,
            tandem_calls: sums.own_calls,
            only_carrier: sums.only_carrier,
            only_tandem: sums.only_own,
            seconds_differ: sums.seconds_differ,
            price_differs: sums.price_differs,
            uncosted: sums.uncosted,
            carrier_s: sums.carrier_s,
            tandem_s: sums.own_s,
            carrier_price: has_prices.then(|| Money(sums.carrier_price).to_string()),
            tandem_cost: Money(sums.own_cost).to_string(),
            difference: has_prices.then(|| Money(sums.excess).to_string()),
        }
    }
}

impl CallDifferenceView {
    pub fn of(difference: &Difference<'_>, basis: Basis) -> CallDifferenceView {
        let Difference { kind, billed, own, excess } = *difference;
        let kind = match kind {
            Kind::OnlyCarrier => "only_carrier",
            Kind::OnlyTandem => "only_tandem",
            Kind::Seconds => "seconds",
            Kind::Price => "price",
        };
        let call = billed.map(|call| (call.time, call.to)).or(own.map(|call| (call.start, call.to)));
        let (time, to) = call.map(|(time, to)| (rfc3339(time), to.to_string())).unwrap_or_default();
        CallDifferenceView {
            kind: kind.to_owned(),
            time,
            to,
            line: billed.map(|call| call.line),
            cdr: own.map(|call| format!("{}-{}", call.call, call.attempt)),
            carrier_s: billed.map(|call| call.seconds),
            tandem_s: own.map(|call| basis.seconds(call)),
            carrier_price: billed.and_then(|call| call.price).map(|price| price.to_string()),
            tandem_cost: own.and_then(|call| call.cost).map(|cost| cost.to_string()),
            difference: excess.map(|excess| excess.to_string()),
        }
    }
}
