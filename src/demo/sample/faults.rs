//! Media faults for the sample CDRs.

use tandem_state::{CallDirection, Cdr, FaultFinding, MediaFault, StreamQuality};

/// The faults that fit an answered CDR's quality.
pub(super) fn of(cdr: &Cdr) -> Vec<MediaFault> {
    let Some(quality) = cdr.quality else { return Vec::new() };
    let loss = |is_callee: bool, stream: Option<StreamQuality>, arrived: u64| {
        let loss_ppm = u64::from(stream?.loss_ppm);
        let sent = arrived * 1_000_000 / 1_000_000_u64.saturating_sub(loss_ppm).max(1);
        let is_carrier =
            cdr.direction == if is_callee { CallDirection::Outbound } else { CallDirection::Inbound };
        let fault = MediaFault::new(FaultFinding::LossFrom, sent - arrived, sent);
        (loss_ppm >= 25_000).then_some(MediaFault { is_callee, is_carrier, ..fault })
    };
    let caller = loss(false, quality.from_caller, quality.caller_packets);
    caller.into_iter().chain(loss(true, quality.from_callee, quality.callee_packets)).collect()
}
