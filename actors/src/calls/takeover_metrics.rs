//! Watches a call for a minute after its takeover: when its phones know the new owner, and whether their audio follows.

use std::sync::Arc;
use std::time::Duration;

use tandem_media::EndCounters;
use tandem_media::plan::EndId;
use tandem_state::{CallId, ClusterTime};
use tandem_transport::clock::{Clock, SystemClock};
use tandem_transport::rtp::{Session, SessionCounters};

use crate::calls::Calls;

/// The polling phases: interval and number of polls.
const POLL_SCHEDULE: [(Duration, u32); 2] = [(Duration::from_millis(100), 30), (Duration::from_secs(1), 60)];
/// A call without RTP counts as silent after this many seconds. By then each offer of a new port has had its chance.
const SILENT_S: f64 = 10.0;
/// The same for a call that ends first, because its parties have given up.
const SILENT_UNTIL_END_S: f64 = 3.0;
/// The same for a party whose next sender report will show whether it is muted. Reports are up to 7.5 s apart.
const SECOND_REPORT_S: f64 = 20.0;
/// After an outage of this length, the parties have probably given up, and their silence says nothing about failover.
const OUTAGE_MAX_MS: u64 = 30_000;

/// Whether a takeover follows the loss of the call's node closely enough to be measured.
pub(super) fn is_prompt(owner_lost_at: Option<ClusterTime>, now: ClusterTime) -> bool {
    owner_lost_at.is_none_or(|lost| now.since_ms(lost) < OUTAGE_MAX_MS)
}

/// Records the time until all phones know the new owner, and the time until RTP from all has arrived. Counts a call
/// for which either does not happen.
pub(super) async fn measure(calls: Arc<Calls>, id: CallId, session: Session, takeover_us: u64) {
    // Prometheus sees no increase in a series that begins at 1.
    metrics::counter!("tandem_takeover_silent_total").increment(0);
    let (mut is_notified, mut audio) = (false, Audio::default());
    let seconds = |until_us: u64| until_us.saturating_sub(takeover_us) as f64 / 1e6;
    let pauses = POLL_SCHEDULE.into_iter().flat_map(|(pause, times)| (0..times).map(move |_| pause));
    for pause in pauses {
        tokio::time::sleep(pause).await;
        let elapsed_s = seconds(SystemClock.monotonic_us());
        let slot = calls.call(id).filter(|_| !session.is_closed());
        if let Some(slot) = &slot {
            audio.senders = slot.with(|call| call.sending_ends());
        }
        match audio.poll(&session.last_counters(), elapsed_s, slot.is_none()) {
            Some(Finding::Heard { at_us }) => {
                metrics::histogram!("tandem_takeover_audio_seconds").record(seconds(at_us));
            }
            Some(Finding::Silent) => {
                tracing::warn!(alert = "takeover_silent", call = %id, "a party has sent no RTP since the takeover of its call");
                metrics::counter!("tandem_takeover_silent_total").increment(1);
            }
            None => {}
        }
        let Some(slot) = slot else { return };
        if !is_notified && slot.with(|call| call.legs_awaiting_refresh().next().is_none()) {
            is_notified = true;
            metrics::histogram!("tandem_takeover_seconds").record(elapsed_s);
        }
        if is_notified && audio.is_heard {
            return;
        }
    }
    if !is_notified {
        metrics::counter!("tandem_takeover_untold_total").increment(1);
    }
}

/// The state of a call's audio after its takeover.
#[derive(Debug, Default)]
struct Audio {
    /// The ends whose parties are expected to send.
    senders: Vec<EndId>,
    is_heard: bool,
    is_silent: bool,
}

#[derive(Debug, PartialEq, Eq)]
enum Finding {
    /// By this time each party had sent its first packet.
    Heard {
        at_us: u64,
    },
    Silent,
}

impl Audio {
    /// Returns each finding at most once.
    fn poll(&mut self, counters: &SessionCounters, elapsed_s: f64, has_ended: bool) -> Option<Finding> {
        if self.is_heard || self.senders.is_empty() {
            return None;
        }
        let end = |end: &EndId| counters.ends.get(usize::try_from(end.0).ok()?).copied();
        let ends = self.senders.iter().map(|id| end(id).unwrap_or_default());
        // A muted phone may send only RTCP.
        let is_missing =
            |end: &EndCounters| end.received.first_us.is_none() && end.reports_sending != Some(false);
        let missing: Vec<EndCounters> = ends.clone().filter(is_missing).collect();
        if missing.is_empty() {
            self.is_heard = true;
            return ends.filter_map(|end| end.received.first_us).max().map(|at_us| Finding::Heard { at_us });
        }
        let may_be_muted = missing.iter().all(|end| end.has_sender_report && end.reports_sending.is_none());
        let limit_s = match (may_be_muted, has_ended) {
            (true, _) => SECOND_REPORT_S,
            (false, true) => SILENT_UNTIL_END_S,
            (false, false) => SILENT_S,
        };
        let is_overdue = elapsed_s >= limit_s;
        (is_overdue && !std::mem::replace(&mut self.is_silent, true)).then_some(Finding::Silent)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn counters(firsts: [Option<u64>; 3]) -> SessionCounters {
        let end = |first_us| {
            let mut end = EndCounters::default();
            end.received.first_us = first_us;
            end
        };
        SessionCounters { ends: firsts.map(end).into(), former: Vec::new() }
    }

    fn two_parties() -> Audio {
        Audio { senders: vec![EndId(0), EndId(1)], ..Audio::default() }
    }

    #[test]
    fn a_takeover_long_after_the_loss_is_not_measured() {
        let lost = [None, Some(ClusterTime(98_000)), Some(ClusterTime(60_000))];
        assert_eq!(lost.map(|lost| is_prompt(lost, ClusterTime(100_000))), [true, true, false]);
    }

    #[test]
    fn a_call_with_one_silent_party_is_counted_once_and_still_measured_if_audio_comes() {
        let (mut audio, one_way) = (two_parties(), counters([Some(5), None, None]));
        let findings = [9.0, 10.0, 11.0].map(|elapsed_s| audio.poll(&one_way, elapsed_s, false));
        assert_eq!(findings, [None, Some(Finding::Silent), None]);
        let both = counters([Some(5), Some(12), None]);
        assert_eq!(audio.poll(&both, 12.0, false), Some(Finding::Heard { at_us: 12 }));
    }

    #[test]
    fn a_party_without_rtp_is_muted_unless_its_rtcp_says_that_it_sends() {
        let heard = Some(Finding::Heard { at_us: 5 });
        for (reports_sending, expected) in
            [(Some(false), heard), (Some(true), Some(Finding::Silent)), (None, None)]
        {
            let mut counters = counters([Some(5), None, None]);
            for end in &mut counters.ends {
                (end.has_sender_report, end.reports_sending) = (true, reports_sending);
            }
            assert_eq!(two_parties().poll(&counters, 10.0, false), expected);
        }
    }

    #[test]
    fn a_silent_call_that_ends_is_counted_unless_it_ends_at_once_or_is_on_hold() {
        let silence = counters([None; 3]);
        assert_eq!(two_parties().poll(&silence, 4.0, true), Some(Finding::Silent));
        assert_eq!(two_parties().poll(&silence, 1.0, true), None);
        assert_eq!(Audio::default().poll(&silence, 60.0, true), None);
    }
}
