//! The load generator's own delays and drops. They show whether a result measures the server or the generator.

use crate::histogram::Histogram;
use serde_json::{Map, Value, json};

/// An RTP packet that is sent this late makes a gap of 100 ms.
const RTP_SEND_MAX_MS: f64 = 80.0;

/// The lag of one kind of traffic.
#[derive(Debug, Clone, Default)]
pub struct Lag {
    /// From the kernel's receive timestamp until the packet was handled.
    pub receive: Histogram,
    /// How late the timers fired that send packets.
    pub send: Histogram,
    /// Datagrams that the kernel dropped because a socket's receive buffer was full.
    pub drops: u64,
}

/// The kind of traffic, which decides how much lag a result can bear.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Traffic {
    /// SIP whose response times are measured.
    Sip,
    /// Refreshes, pings and NOTIFYs.
    Background,
    /// Audio. A late read changes no result, because the kernel has stamped the packet.
    Rtp,
}

impl Traffic {
    fn p99_limit_ms(self) -> f64 {
        match self {
            // More is a visible part of a set-up time.
            Traffic::Sip => 5.0,
            // Half of T1: the server retransmits no ping and no NOTIFY.
            Traffic::Background => 250.0,
            // One packet interval.
            Traffic::Rtp => 20.0,
        }
    }

    fn name(self) -> &'static str {
        match self {
            Traffic::Sip => "sip",
            Traffic::Background => "background",
            Traffic::Rtp => "rtp",
        }
    }
}

impl Lag {
    pub(crate) fn merge(&mut self, other: &Lag) {
        self.receive.merge(&other.receive);
        self.send.merge(&other.send);
        self.drops += other.drops;
    }

    /// The limits that this lag exceeds. Each makes the generator the bottleneck.
    fn causes(&self, traffic: Traffic) -> impl Iterator<Item = String> {
        let is_late = |lag: &Histogram| lag.percentile_ms(0.99) > traffic.p99_limit_ms();
        let is_rtp = traffic == Traffic::Rtp;
        let causes = [
            ("socket drops", self.drops > 0),
            ("late reads", !is_rtp && is_late(&self.receive)),
            ("late sends", is_late(&self.send) || is_rtp && self.send.max_ms() > RTP_SEND_MAX_MS),
        ];
        causes
            .into_iter()
            .filter(|(_, is_so)| *is_so)
            .map(move |(cause, _)| format!("{}: {cause}", traffic.name()))
    }
}

/// The field `generator` of a result: the lag of each kind of traffic, and whether the generator was the bottleneck.
pub(crate) fn report<'a>(lags: impl IntoIterator<Item = (Traffic, &'a Lag)>) -> Value {
    let (mut report, mut causes) = (Map::new(), Vec::new());
    for (traffic, lag) in lags {
        causes.extend(lag.causes(traffic));
        let fields =
            json!({"receive_lag_ms": lag.receive.json(), "send_lag_ms": lag.send.json(), "drops": lag.drops});
        report.insert(traffic.name().into(), fields);
    }
    report.insert("bottleneck".into(), json!(!causes.is_empty()));
    report.insert("causes".into(), json!(causes));
    report.into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    /// 1,000 samples, of which `count` took `ms`.
    fn late(count: usize, ms: u64) -> Histogram {
        let mut histogram = Histogram::default();
        (0..1_000)
            .for_each(|nth| histogram.add_duration(Duration::from_millis(if nth < count { ms } else { 1 })));
        histogram
    }

    fn causes(traffic: Traffic, lag: &Lag) -> Value {
        let report = report([(traffic, lag)]);
        assert_eq!(report["bottleneck"], report["causes"] != json!([]));
        report["causes"].clone()
    }

    #[test]
    fn late_reads_spoil_only_timed_sip() {
        let lag = Lag { receive: late(20, 30), ..Lag::default() };
        assert_eq!(causes(Traffic::Sip, &lag), json!(["sip: late reads"]));
        assert_eq!(causes(Traffic::Background, &lag), json!([]));
        assert_eq!(causes(Traffic::Rtp, &lag), json!([]));
    }

    #[test]
    fn one_stall_of_the_sender_spoils_the_longest_gap_but_no_p99() {
        let lag = Lag { send: late(1, 200), ..Lag::default() };
        assert_eq!(causes(Traffic::Rtp, &lag), json!(["rtp: late sends"]));
        assert_eq!(causes(Traffic::Sip, &lag), json!([]));
    }

    #[test]
    fn one_drop_makes_the_generator_the_bottleneck() {
        assert_eq!(causes(Traffic::Rtp, &Lag { drops: 1, ..Lag::default() }), json!(["rtp: socket drops"]));
    }
}
