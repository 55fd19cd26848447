//! Reports the calls that overload control refuses, in the log, to `tandem doctor` and as an alert. Such a call has no
//! CDR, and a log line for each would add to the load.

use std::collections::{BTreeMap, VecDeque};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use tandem_cluster::{Cluster, OVERLOAD_CHECK};
use tandem_switching::requests::{RequestHandler, ShedCalls};

use crate::sip::admission::Admission;

const SAMPLE_INTERVAL: Duration = Duration::from_secs(2);
const SAMPLES_PER_MINUTE: usize = 30;

const REMEDY: &str = "slow the source down, or add capacity: see `tandem runbook overload`";

/// The service that samples the refusals, and reports them.
pub(crate) async fn serve((cluster, admission): (Cluster, Arc<Admission>)) {
    let mut minute = LastMinute::default();
    loop {
        let line = minute.observe(admission.with_machine(RequestHandler::take_shed_calls).0);
        let summary = minute.summary();
        match (line, &summary) {
            (Some(LogLine::Overloaded), Some(summary)) => {
                tracing::warn!("this node is overloaded: {summary} (see `tandem runbook overload`)");
            }
            (Some(LogLine::Recovered), _) => tracing::info!("this node is no longer overloaded"),
            _ => {}
        }
        cluster.warn(OVERLOAD_CHECK, summary.into_iter(), REMEDY);
        cluster.polls().pause(SAMPLE_INTERVAL).await;
    }
}

#[derive(Debug, PartialEq, Eq)]
enum LogLine {
    Overloaded,
    Recovered,
}

#[derive(Default)]
struct LastMinute {
    samples: VecDeque<ShedCalls>,
    /// The number of samples since the first refusal. It is reset after a minute without one.
    age: usize,
}

impl LastMinute {
    /// Takes the next sample. A line is due at the first refusal, then once a minute, and at the end.
    fn observe(&mut self, sample: ShedCalls) -> Option<LogLine> {
        if self.samples.len() == SAMPLES_PER_MINUTE {
            self.samples.pop_front();
        }
        self.samples.push_back(sample);
        if self.total() == 0 {
            return (std::mem::take(&mut self.age) > 0).then_some(LogLine::Recovered);
        }
        let is_due = self.age.is_multiple_of(SAMPLES_PER_MINUTE);
        self.age += 1;
        is_due.then_some(LogLine::Overloaded)
    }

    fn total(&self) -> u64 {
        self.samples.iter().map(|sample| sample.total).sum()
    }

    fn summary(&self) -> Option<String> {
        let mut by_source: BTreeMap<IpAddr, u64> = BTreeMap::new();
        for (source, calls) in self.samples.iter().flat_map(|sample| &sample.by_source) {
            *by_source.entry(*source).or_default() += calls;
        }
        let (source, calls) = by_source.into_iter().max_by_key(|(_, calls)| *calls)?;
        let total = self.total();
        Some(format!(
            "new calls refused with 503 in the last minute: {total}, of which {calls} from {source}"
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shed(sources: &[(u8, u64)]) -> ShedCalls {
        let by_source = sources.iter().map(|(host, calls)| (IpAddr::from([192, 0, 2, *host]), *calls));
        ShedCalls { total: sources.iter().map(|(_, calls)| calls).sum(), by_source: by_source.collect() }
    }

    #[test]
    fn the_summary_names_the_busiest_source_of_the_last_minute() {
        let mut minute = LastMinute::default();
        minute.observe(shed(&[(1, 5), (2, 4)]));
        minute.observe(shed(&[(2, 3)]));
        assert!(minute.summary().unwrap().ends_with(": 12, of which 7 from 192.0.2.2"));
        for _ in 0..29 {
            minute.observe(shed(&[]));
        }
        assert!(minute.summary().unwrap().ends_with(": 3, of which 3 from 192.0.2.2"));
        minute.observe(shed(&[]));
        assert_eq!(minute.summary(), None);
    }

    #[test]
    fn an_overload_is_logged_at_its_start_once_a_minute_and_at_its_end() {
        let mut minute = LastMinute::default();
        let lines = (0..200).filter_map(|n| {
            let sample = if (5..20).contains(&n) || n == 100 { shed(&[(1, 1)]) } else { shed(&[]) };
            Some((n, minute.observe(sample)?))
        });
        use LogLine::{Overloaded, Recovered};
        assert_eq!(
            lines.collect::<Vec<_>>(),
            [(5, Overloaded), (35, Overloaded), (49, Recovered), (100, Overloaded), (130, Recovered)]
        );
    }
}
