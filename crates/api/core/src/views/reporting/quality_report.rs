//! JSON types for quality reports and the deny list.

use serde::{Deserialize, Serialize};
use tandem_billing::cdr::phones::PhoneMetricsView;
use tandem_cluster::archive::{QualityGroup, QualityTotals};
use tandem_state::State;
use utoipa::ToSchema;

use super::traffic::ratio;

/// The audio quality of one phone model, firmware, site or carrier. Tandem measures the audio that arrives from it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct QualityRowView {
    /// Key. The model, the site's public address, or the trunk. It is empty for the row that sums all groups beyond
    /// the first 20,000. Example: `"Yealink T46S"`.
    pub key: String,
    /// Firmware. The version, in a report by firmware. Example: `"66.86.0.15"`.
    pub firmware: Option<String>,
    /// Tenant. The site's tenant, in a report by site. Example: `"acme"`.
    pub tenant: Option<String>,
    /// Calls. The answered calls. A call counts once for each of its two parties that is in the group. Example: `840`.
    pub calls: u64,
    /// MOS. The average, or `null` if no audio arrived. Example: `4.31`.
    pub mos: Option<f64>,
    /// Packet loss. The average percentage of lost packets. Example: `0.42`.
    pub loss_percent: Option<f64>,
    /// Jitter. The average in milliseconds. Example: `3.5`.
    pub jitter_ms: Option<f64>,
    /// Poor calls. The calls with a MOS below 3.6. Example: `21`.
    pub poor_calls: u64,
    /// Share of poor calls. In percent of `calls`. Example: `2.5`.
    pub poor_percent: f64,
    /// Calls with a fault. The calls whose CDR names a media fault on this party's leg. Example: `42`.
    pub fault_calls: u64,
    /// Share of calls with a fault. In percent of `calls`. Example: `5.0`.
    pub fault_percent: f64,
    /// Reported MOS. The average of the parties' own scores in RTCP-XR for the audio that they received, or `null` if
    /// they sent none. Example: `4.1`.
    pub reported_mos: Option<f64>,
}

/// A quality report (RFC 6035) that a phone has published about a call.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PhoneReportView {
    /// CDR ID. The CDR that lists the phone. Example: `"5f0c2a9e7b1d4c38a6e2f91b03d7c845-1"`.
    pub cdr: String,
    /// Party. `caller`, `callee`, or `former` for a party that was replaced. Example: `"caller"`.
    pub party: String,
    /// Extension. The extension as which the phone authenticated. Example: `"101"`.
    pub extension: String,
    /// Received. When the report arrived.
    #[schema(format = DateTime)]
    pub at: String,
    /// Codec. As the phone spells it; may be empty. Example: `"G722"`.
    pub codec: String,
    /// Metrics. The phone's measurements of the audio that it received.
    pub metrics: PhoneMetricsView,
}

/// A registered phone, with the model and firmware that its `User-Agent` header names.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RegisteredPhoneView {
    /// Tenant. The tenant of the extension. Example: `"acme"`.
    pub tenant: String,
    /// Extension. The registered extension's number. Example: `"101"`.
    pub extension: String,
    /// Model. The vendor and model, or empty if the phone does not name itself. Example: `"Yealink T46S"`.
    pub model: String,
    /// Firmware. The version, or empty if it is unknown. Example: `"66.86.0.15"`.
    pub firmware: String,
    /// Source address. The IP address and port that the REGISTER came from. Example: `"192.0.2.10:5060"`.
    pub received: String,
}

impl QualityRowView {
    pub fn of(state: &State, group: QualityGroup, totals: &QualityTotals) -> QualityRowView {
        let percent = |count: u64| ratio(count * 100, totals.calls).unwrap_or_default();
        QualityRowView {
            key: group.name,
            firmware: group.firmware,
            tenant: group.tenant.map(|tenant| state.tenant_name(tenant)),
            calls: totals.calls,
            mos: ratio(totals.mos_x100, totals.measured * 100),
            loss_percent: ratio(totals.loss_ppm, totals.measured * 10_000),
            jitter_ms: ratio(totals.jitter_us, totals.measured * 1_000),
            poor_calls: totals.poor,
            poor_percent: percent(totals.poor),
            fault_calls: totals.faulty,
            fault_percent: percent(totals.faulty),
            reported_mos: ratio(totals.reported_mos_x100, totals.reported * 100),
        }
    }
}
