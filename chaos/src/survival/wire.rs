//! The calls as the carrier has seen them.

use std::collections::BTreeMap;

use tandem_state::{CallId, Cdr, ClusterTime};

use super::provider::CENT;
use super::{Report, STEP_MS};

/// The most that a crash may leave unbilled of a call.
const UNBILLED_MS_MAX: u64 = 10_000 + STEP_MS;

#[derive(Debug, Clone, Copy)]
struct WireCall {
    answer: ClusterTime,
    /// When its caller hangs up, unless it ends sooner.
    hangs_up: ClusterTime,
    is_lone: bool,
    /// The end of a lone call, and whether a crash was the cause.
    end: Option<(ClusterTime, bool)>,
}

#[derive(Debug, Default)]
pub(super) struct Wire {
    calls: BTreeMap<CallId, WireCall>,
    pub(super) refused: u32,
}

impl Wire {
    pub(super) fn answer(&mut self, call: CallId, answer: ClusterTime, seconds: u64, is_lone: bool) {
        let hangs_up = answer.plus_ms(seconds * 1_000);
        self.calls.insert(call, WireCall { answer, hangs_up, is_lone, end: None });
    }

    pub(super) fn hangs_up(&self, call: CallId) -> ClusterTime {
        self.calls.get(&call).map_or(ClusterTime(0), |call| call.hangs_up)
    }

    pub(super) fn end(&mut self, call: CallId, at: ClusterTime, by_crash: bool) {
        self.calls.entry(call).and_modify(|call| call.end = Some((at, by_crash)));
    }

    pub(super) fn check_cdrs(&self, cdrs: &BTreeMap<CallId, Vec<Cdr>>) -> Result<Report, String> {
        if let Some(call) = cdrs.keys().find(|call| !self.calls.contains_key(call)) {
            return Err(format!("call {call} has a CDR, but never took place"));
        }
        let mut report = Report { refused: self.refused, ..Report::default() };
        for (id, call) in &self.calls {
            let booked = cdrs.get(id).map_or(&[][..], Vec::as_slice);
            let [cdr] = booked else { return Err(format!("call {id} has {} CDRs", booked.len())) };
            if !call.is_lone {
                continue;
            }
            let (end, by_crash) = call.end.ok_or(format!("call {id} has never ended"))?;
            // An answered call costs at least one second.
            let talked_ms = end.since_ms(call.answer).max(1_000);
            let charged_ms = (cdr.cost.unwrap_or_default().0 / CENT).cast_unsigned() * 1_000;
            let least_ms = talked_ms.saturating_sub(if by_crash { UNBILLED_MS_MAX } else { 0 });
            if !(least_ms..=talked_ms).contains(&charged_ms) {
                return Err(format!("call {id} took {talked_ms} ms, and is charged for {charged_ms}"));
            }
            report.lone_calls += 1;
            report.interrupted += u32::from(by_crash);
        }
        Ok(report)
    }
}
