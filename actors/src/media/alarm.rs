//! The audio alarm: late timers of the RTP workers, or CPU steal, endanger the audio of this node's calls.
//!
//! The alarm is a warning. It changes neither the node's readiness nor the routing of calls, because every node may
//! be equally loaded.

use std::time::Duration;

use tandem_cluster::{AUDIO_CHECK, Cluster};
use tandem_transport::rtp::Engine;

const SAMPLE_INTERVAL: Duration = Duration::from_secs(2);
/// This percentage of late 20 ms rounds is audible, as the same percentage of packet loss is.
const LATE_PERCENT: u64 = 2;
const STEAL_PERCENT: u64 = 10;
/// The alarm is raised when this many of the last five samples reach the threshold, so one pause does not raise it.
const BAD_SAMPLES: u32 = 3;
const LAST_FIVE: u8 = 0b1_1111;
/// The alarm ends after this many consecutive samples below half the threshold.
const GOOD_SAMPLES: u32 = 10;

const REMEDY: &str = "give the node dedicated cores, or drain it: see deploy/runbooks/audio-at-risk.md";

/// The service that samples both causes, and publishes the alarm.
pub(crate) async fn serve((cluster, engine): (Cluster, Engine)) {
    let (mut late, mut steal) = (Alarm::new(LATE_PERCENT), Alarm::new(STEAL_PERCENT));
    let mut was_raised = false;
    loop {
        let rtp = engine.counters();
        late.observe(Reading { bad: rtp.late_rounds, all: rtp.rounds });
        // The kernel generates this file from memory, so reading it does not block.
        let stat = std::fs::read_to_string("/proc/stat").unwrap_or_default();
        let steal_percent = steal.observe(stolen_ticks(&stat).unwrap_or_default());
        metrics::counter!("tandem_rtp_rounds_total").absolute(rtp.rounds);
        metrics::counter!("tandem_rtp_late_rounds_total").absolute(rtp.late_rounds);
        metrics::counter!("tandem_rtp_batch_pauses_total").absolute(rtp.pauses);
        metrics::gauge!("tandem_cpu_steal_ratio").set(steal_percent as f64 / 100.0);
        was_raised = publish(&cluster, (&late, &steal), was_raised);
        cluster.polls().pause(SAMPLE_INTERVAL).await;
    }
}

/// Returns whether the alarm is raised.
fn publish(cluster: &Cluster, (late, steal): (&Alarm, &Alarm), was_raised: bool) -> bool {
    let causes = [
        late.raised.map(|percent| format!("{percent} % of the media timers were late by 20 ms or more")),
        steal.raised.map(|percent| format!("the hypervisor withheld {percent} % of the CPU time (steal)")),
    ];
    let causes: Vec<String> = causes.into_iter().flatten().collect();
    let is_raised = !causes.is_empty();
    if is_raised && !was_raised {
        tracing::warn!(cause = causes.join("; "), "audio is at risk (see `tandem runbook audio-at-risk`)");
    } else if was_raised && !is_raised {
        tracing::info!("audio is no longer at risk");
    }
    cluster.warn(AUDIO_CHECK, causes.into_iter(), REMEDY);
    for (cause, alarm) in [("late_timers", late), ("cpu_steal", steal)] {
        metrics::gauge!("tandem_audio_alarm", "cause" => cause).set(u32::from(alarm.raised.is_some()));
    }
    is_raised
}

/// Two counters, of which the first counts a part of the second.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct Reading {
    bad: u64,
    all: u64,
}

/// Parses the first line of `/proc/stat` (proc(5)). Steal is the eighth column, and the later ones repeat earlier ones.
fn stolen_ticks(stat: &str) -> Option<Reading> {
    let columns = stat.lines().next()?.strip_prefix("cpu ")?.split_whitespace().take(8);
    let ticks: Vec<u64> = columns.map(|column| column.parse().ok()).collect::<Option<_>>()?;
    Some(Reading { bad: *ticks.get(7)?, all: ticks.iter().sum() })
}

/// A threshold with hysteresis.
struct Alarm {
    threshold_percent: u64,
    last: Option<Reading>,
    /// One bit for each recent sample that reached the threshold.
    recent: u8,
    good_samples: u32,
    /// The last percentage that reached the threshold, while the alarm is raised.
    raised: Option<u64>,
}

impl Alarm {
    fn new(threshold_percent: u64) -> Alarm {
        Alarm { threshold_percent, last: None, recent: 0, good_samples: 0, raised: None }
    }

    /// Takes the next reading, and returns the percentage since the previous one.
    fn observe(&mut self, now: Reading) -> u64 {
        let last = self.last.replace(now).unwrap_or(now);
        let (bad, all) = (now.bad.saturating_sub(last.bad), now.all.saturating_sub(last.all));
        let percent = bad.saturating_mul(100).checked_div(all).unwrap_or(0).min(100);
        let is_bad = percent >= self.threshold_percent;
        self.recent = ((self.recent << 1) | u8::from(is_bad)) & LAST_FIVE;
        let is_good = percent * 2 < self.threshold_percent;
        self.good_samples = if is_good { self.good_samples.saturating_add(1) } else { 0 };
        if is_bad && (self.raised.is_some() || self.recent.count_ones() >= BAD_SAMPLES) {
            self.raised = Some(percent);
        } else if self.good_samples >= GOOD_SAMPLES {
            self.raised = None;
        }
        percent
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The state of an alarm with a threshold of 10 % after samples with these percentages.
    fn after(percentages: &[u64]) -> Option<u64> {
        // The counters have a past, which must not count.
        let (mut alarm, mut reading) = (Alarm::new(10), Reading { bad: 900, all: 1_000 });
        alarm.observe(reading);
        for percent in percentages {
            reading = Reading { bad: reading.bad + percent, all: reading.all + 100 };
            assert_eq!(alarm.observe(reading), *percent);
        }
        alarm.raised
    }

    #[test]
    fn three_bad_samples_of_five_raise_the_alarm() {
        assert_eq!(after(&[100, 100]), None);
        assert_eq!(after(&[9; 20]), None);
        assert_eq!(after(&[50, 0, 0, 50, 0, 50]), None);
        assert_eq!(after(&[10, 0, 30, 0, 20]), Some(20));
    }

    #[test]
    fn the_alarm_ends_only_after_ten_samples_below_half_the_threshold() {
        let raised_then = |rest: &[u64]| after(&[&[20, 20, 20], rest].concat());
        assert_eq!(raised_then(&[5; 30]), Some(20));
        assert_eq!(raised_then(&[4; 9]), Some(20));
        assert_eq!(raised_then(&[4; 10]), None);
        assert_eq!(raised_then(&[0, 0, 0, 0, 0, 0, 0, 0, 0, 12, 0]), Some(12));
    }

    #[test]
    fn counters_that_stand_still_are_no_fault() {
        let mut alarm = Alarm::new(2);
        assert_eq!([(); 5].map(|()| alarm.observe(Reading { bad: 7, all: 7 })), [0; 5]);
    }

    #[test]
    fn steal_is_read_from_the_total_of_all_cpus() {
        let stat = "cpu  10 20 30 40 50 60 70 80 9 9\ncpu0 1 1 1 1 1 1 1 1 0 0\n";
        assert_eq!(stolen_ticks(stat), Some(Reading { bad: 80, all: 360 }));
        assert_eq!(["", "cpu  1 2 3 4", "cpu  a b c d e f g h"].map(stolen_ticks), [None; 3]);
    }
}
