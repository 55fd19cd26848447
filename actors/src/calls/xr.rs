//! Converts the parties' RTCP-XR reports to the form that a CDR stores.

use tandem_media::EndCounters;
use tandem_state::phones::PhoneMetrics;

/// The report from the last of these ends that has one. After a transfer, that is the party who took over.
pub(super) fn last_report<'a>(
    ends: impl DoubleEndedIterator<Item = &'a EndCounters>,
) -> Option<PhoneMetrics> {
    let report = ends.rev().find_map(|end| end.voip_metrics)?;
    let hundredths = |rate: u8| u16::try_from(u32::from(rate) * 10_000 / 256).ok();
    Some(PhoneMetrics {
        mos_lq_x100: report.mos_lq_x10.map(|mos| u16::from(mos) * 10),
        mos_cq_x100: report.mos_cq_x10.map(|mos| u16::from(mos) * 10),
        r_factor: report.r_factor,
        loss_x100: hundredths(report.loss_rate),
        discard_x100: hundredths(report.discard_rate),
        jitter_ms: None,
        round_trip_ms: Some(report.round_trip_ms).filter(|ms| *ms > 0),
        jitter_buffer_ms: Some(report.jitter_buffer_ms).filter(|ms| *ms > 0),
    })
}
