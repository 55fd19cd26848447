//! The phones of a CDR, and their own measurements.

use serde::{Deserialize, Serialize};
use tandem_state::Cdr;
use tandem_state::phones::{Endpoint, EndpointRole, PhoneMetrics, PhoneModel};
use utoipa::ToSchema;

/// A phone that took part in an answered call.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CdrPhoneView {
    /// Party. `caller`, `callee`, or `former` for a party that was replaced, such as a transferor. Example: `"caller"`.
    pub party: String,
    /// Model. The vendor and model, or empty if the phone did not name itself. Example: `"Yealink T46S"`.
    pub model: String,
    /// Firmware. The version, or empty if it is unknown. Example: `"66.86.0.15"`.
    pub firmware: String,
    /// User agent. The phone's `User-Agent` header. Example: `"Yealink SIP-T46S 66.86.0.15"`.
    pub user_agent: String,
    /// Site. The public address from which the phone signalled, or its /64 network for IPv6. The role `user` does not
    /// get it. Example: `"198.51.100.7"`.
    pub site: Option<String>,
}

/// A party's own measurements of the audio that it received. A value is `null` if the party did not report it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PhoneMetricsView {
    /// Listening MOS. MOS-LQ, multiplied by 100. Example: `410`.
    pub mos_lq_x100: Option<u16>,
    /// Conversational MOS. MOS-CQ, which includes delay, multiplied by 100. Example: `400`.
    pub mos_cq_x100: Option<u16>,
    /// R-factor. The rating of the E-model (ITU-T G.107). Example: `85`.
    pub r_factor: Option<u8>,
    /// Packet loss. Packets per million that the network lost. Example: `3900`.
    pub loss_ppm: Option<u32>,
    /// Discarded packets. Packets per million that the jitter buffer discarded. Example: `0`.
    pub discard_ppm: Option<u32>,
    /// Jitter. The interarrival jitter in milliseconds. Example: `4`.
    pub jitter_ms: Option<u16>,
    /// Round-trip time. In milliseconds. Example: `38`.
    pub round_trip_ms: Option<u16>,
    /// Jitter buffer. Its nominal delay in milliseconds. Example: `60`.
    pub jitter_buffer_ms: Option<u16>,
}

/// The name of an endpoint's role.
pub fn party_name(endpoint: &Endpoint) -> &'static str {
    match endpoint.role {
        EndpointRole::Caller => "caller",
        EndpointRole::Callee => "callee",
        EndpointRole::Former => "former",
    }
}

impl CdrPhoneView {
    pub(super) fn all_of(cdr: &Cdr) -> Vec<CdrPhoneView> {
        cdr.endpoints.iter().filter(|endpoint| endpoint.trunk.is_empty()).map(CdrPhoneView::of).collect()
    }

    fn of(endpoint: &Endpoint) -> CdrPhoneView {
        let PhoneModel { name, firmware } = PhoneModel::of(&endpoint.user_agent);
        CdrPhoneView {
            party: party_name(endpoint).to_owned(),
            model: name,
            firmware,
            user_agent: endpoint.user_agent.clone(),
            site: endpoint
                .address
                .map(|site| if site.is_ipv6() { format!("{site}/64") } else { site.to_string() }),
        }
    }
}

impl PhoneMetricsView {
    pub fn of(metrics: PhoneMetrics) -> PhoneMetricsView {
        let ppm = |hundredths: u16| u32::from(hundredths) * 100;
        PhoneMetricsView {
            mos_lq_x100: metrics.mos_lq_x100,
            mos_cq_x100: metrics.mos_cq_x100,
            r_factor: metrics.r_factor,
            loss_ppm: metrics.loss_x100.map(ppm),
            discard_ppm: metrics.discard_x100.map(ppm),
            jitter_ms: metrics.jitter_ms,
            round_trip_ms: metrics.round_trip_ms,
            jitter_buffer_ms: metrics.jitter_buffer_ms,
        }
    }
}
