//! A phone's own measurements of a call, from RTCP-XR (RFC 3611) or from a PUBLISH request (RFC 6035).
//!
//! A PUBLISH arrives at any node, before or after its call has ended. So it becomes an event that names the phone's
//! dialog, and a reader joins it with the CDR that names the same dialog. The state keeps nothing.

use tandem_encoding::Record;

use super::DialogKey;
use crate::apply::ApplyStep;
use crate::bounds::{CALL_ID_MAX, NAME_MAX, check_len};
use crate::config::Common;
use crate::event::EventKind;
use crate::ids::TenantId;
use crate::outcome::{Outcome, Refusal, Reply};

/// The audio that a party has received, as it measures it. A value is `None` if the party does not report it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct PhoneMetrics {
    /// The MOS for listening quality times 100.
    #[n(1)]
    pub mos_lq_x100: Option<u16>,
    /// The MOS for conversational quality times 100.
    #[n(2)]
    pub mos_cq_x100: Option<u16>,
    #[n(3)]
    pub r_factor: Option<u8>,
    /// Packets lost in the network, in hundredths of a percent.
    #[n(4)]
    pub loss_x100: Option<u16>,
    /// Packets that the jitter buffer discarded, in hundredths of a percent.
    #[n(5)]
    pub discard_x100: Option<u16>,
    #[n(6)]
    pub jitter_ms: Option<u16>,
    #[n(7)]
    pub round_trip_ms: Option<u16>,
    /// The nominal delay of the jitter buffer.
    #[n(8)]
    pub jitter_buffer_ms: Option<u16>,
}

/// The report that a phone publishes when a call has ended.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct PhoneReport {
    /// The extension as which the phone authenticated.
    #[n(1)]
    pub extension: String,
    /// The Call-ID of the phone's dialog.
    #[n(2)]
    pub sip_call_id: String,
    /// The codec's name as the phone spells it; may be empty.
    #[n(3)]
    pub codec: String,
    #[n(4)]
    pub metrics: PhoneMetrics,
}

impl PhoneReport {
    pub fn dialog(&self) -> DialogKey {
        DialogKey::of(&self.sip_call_id)
    }
}

impl Common {
    pub(crate) fn publish_phone_report(
        &self,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        report: &PhoneReport,
    ) -> Outcome {
        check_len("report.sip_call_id", &report.sip_call_id, CALL_ID_MAX)?;
        check_len("report.codec", &report.codec, NAME_MAX)?;
        if self.extension(tenant, &report.extension).is_none() {
            return Err(Refusal::NoSuch("extension".to_owned()));
        }
        step.event(Some(tenant), EventKind::QualityReported(Box::new(report.clone())));
        Ok(Reply::Done)
    }
}
