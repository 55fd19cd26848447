//! The sums of queue calls, and the one definition of each statistic that follows from them.

use std::collections::BTreeMap;

use serde::Serialize;
use tandem_encoding::Record;
use tandem_state::QueueStats;
use tandem_state::queues::log::{QueueEntry, QueueRecord, QueueResult};
use utoipa::ToSchema;

#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct QueueTotals {
    /// Its `missed` counts the callers who have hung up.
    #[n(1)]
    calls: QueueStats,
    #[n(2)]
    missed_offers: u32,
    #[n(3)]
    abandoned_ms: u64,
    #[n(4)]
    scores: u32,
    #[n(5)]
    score_sum: u32,
    /// By reason.
    #[n(6)]
    paused_ms: BTreeMap<String, u64>,
}

/// One row of a queue report. An average of nothing is `null`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, ToSchema)]
pub struct QueueReportRow {
    /// Key. The queue, extension, hour of the day, dialled number, outcome code or day. Empty for the total, for calls
    /// without an outcome code, and for erased people. Example: `"support"`.
    pub key: String,
    /// Name. The display name of the queue or the agent, or else the key. Example: `"Support"`.
    pub name: String,
    /// Offered. The calls that entered the queue. For an agent, the answered and missed ones. Example: `120`.
    pub offered: u32,
    /// Answered. The calls that an agent took. Example: `110`.
    pub answered: u32,
    /// Abandoned. The calls whose caller hung up while waiting, or never took the callback. Example: `7`.
    pub abandoned: u32,
    /// Overflowed. The calls that left unanswered by a timeout or an exit key, or found the queue full or unstaffed.
    /// Example: `3`.
    pub overflowed: u32,
    /// Missed. For an agent, the offers that the agent rejected or let ring out. Example: `2`.
    pub missed: u32,
    /// Service level. The calls that were answered within `answer_within`, as a percentage of the answered, abandoned
    /// and overflowed ones, rounded down. Example: `85`.
    pub service_level_percent: Option<u32>,
    /// Average speed of answer. The mean wait of the answered calls, with ringing, in seconds. Example: `14`.
    pub answer_speed_s: Option<u64>,
    /// Longest wait. Of an answered call, in seconds. Example: `95`.
    pub longest_wait_s: u64,
    /// Average time to abandon. The mean wait of the abandoned calls, in seconds. Example: `48`.
    pub abandon_wait_s: Option<u64>,
    /// Talk time. The sum from the answer until the agent left, with hold, in seconds. Example: `19800`.
    pub talk_s: u64,
    /// Wrap-up time. The sum in seconds. Example: `1100`.
    pub wrap_up_s: u64,
    /// Average handle time. Talk and wrap-up for each answered call, in seconds. Example: `190`.
    pub handle_s: Option<u64>,
    /// Available time. For an agent, the seconds logged in and not paused, with calls. Example: `27000`.
    pub available_s: u64,
    /// Pause time. For an agent, the seconds paused. Example: `1800`.
    pub pause_s: u64,
    /// Pauses. The same seconds by reason. Example: `{"lunch":1800}`.
    pub pauses: BTreeMap<String, u64>,
    /// Occupancy. For an agent, talk and wrap-up as a percentage of the available time. Example: `72`.
    pub occupancy_percent: Option<u64>,
    /// Survey answers. The callers who gave a score. Example: `31`.
    pub scores: u32,
    /// Average score. From 1 to 5. Example: `4.2`.
    pub score: Option<f64>,
}

impl From<QueueStats> for QueueReportRow {
    fn from(calls: QueueStats) -> QueueReportRow {
        QueueTotals { calls, ..QueueTotals::default() }.row()
    }
}

impl QueueReportRow {
    /// Rounds as the reports do.
    pub fn seconds(ms: u64) -> u64 {
        ms.saturating_add(500) / 1_000
    }
}

impl QueueTotals {
    /// The sums of one call or missed offer.
    pub(super) fn of(record: &QueueRecord) -> QueueTotals {
        let mut all = QueueTotals::default();
        let calls = &mut all.calls;
        calls.offered = 1;
        match &record.entry {
            QueueEntry::Presence { .. } | QueueEntry::Note(_) => calls.offered = 0,
            QueueEntry::Missed(_) => all.missed_offers = 1,
            QueueEntry::Call(call) if call.result == QueueResult::Overflowed => calls.left = 1,
            QueueEntry::Call(call) if call.result == QueueResult::Abandoned => {
                (calls.missed, all.abandoned_ms) = (1, call.waited_ms);
            }
            QueueEntry::Call(call) => {
                (calls.answered, calls.in_time) = (1, u32::from(call.result == QueueResult::InTime));
                (calls.waited_ms, calls.longest_ms) = (call.waited_ms, call.waited_ms);
                (calls.talked_ms, calls.wrap_up_ms) = (call.talked_ms, call.wrap_up_ms);
                (all.scores, all.score_sum) = call.score.map_or((0, 0), |score| (1, score.into()));
            }
        }
        all
    }

    /// Adds calls and missed offers.
    pub fn add(&mut self, other: &QueueTotals) {
        self.calls = self.calls.plus(other.calls);
        self.missed_offers = self.missed_offers.saturating_add(other.missed_offers);
        self.abandoned_ms = self.abandoned_ms.saturating_add(other.abandoned_ms);
        self.scores = self.scores.saturating_add(other.scores);
        self.score_sum = self.score_sum.saturating_add(other.score_sum);
    }

    pub(super) fn add_time(&mut self, ms: u64, pause: Option<&str>) {
        let sum = pause
            .map_or(&mut self.calls.available_ms, |why| self.paused_ms.entry(why.to_owned()).or_default());
        *sum = sum.saturating_add(ms);
    }

    pub(super) fn offered(&self) -> u32 {
        self.calls.offered
    }

    pub(super) fn row(&self) -> QueueReportRow {
        let (calls, seconds) = (self.calls, QueueReportRow::seconds);
        let mean = |ms: u64, count: u32| ms.checked_div(count.into()).map(seconds);
        let busy_ms = calls.talked_ms.saturating_add(calls.wrap_up_ms);
        let finished =
            calls.offered.min(calls.answered.saturating_add(calls.missed).saturating_add(calls.left));
        let service_level = (u64::from(calls.in_time) * 100).checked_div(finished.into());
        QueueReportRow {
            key: String::new(),
            name: String::new(),
            offered: calls.offered,
            answered: calls.answered,
            abandoned: calls.missed,
            overflowed: calls.left,
            missed: self.missed_offers,
            service_level_percent: service_level.and_then(|percent| percent.try_into().ok()),
            answer_speed_s: mean(calls.waited_ms, calls.answered),
            longest_wait_s: seconds(calls.longest_ms),
            abandon_wait_s: mean(self.abandoned_ms, calls.missed),
            talk_s: seconds(calls.talked_ms),
            wrap_up_s: seconds(calls.wrap_up_ms),
            handle_s: mean(busy_ms, calls.answered),
            available_s: seconds(calls.available_ms),
            pause_s: seconds(self.paused_ms.values().copied().fold(0, u64::saturating_add)),
            pauses: self.paused_ms.iter().map(|(why, ms)| (why.clone(), seconds(*ms))).collect(),
            occupancy_percent: busy_ms
                .saturating_mul(100)
                .checked_div(calls.available_ms)
                .map(|share| share.min(100)),
            scores: self.scores,
            score: (self.scores > 0)
                .then(|| (f64::from(self.score_sum) * 10.0 / f64::from(self.scores)).round() / 10.0),
        }
    }
}
