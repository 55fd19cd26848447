//! Passes the evidence of media faults to a call, and counts the faults that it names.

use tandem_media::relay::Evidence;
use tandem_state::Command;
use tandem_switching::call::Input;
use tandem_transport::rtp::SessionCounters;

/// The input for a call whose media session has closed. A call that is too short for any evidence needs none.
pub(super) fn evidence(counters: &SessionCounters, stores_refused: bool) -> Option<Input> {
    let storable = |evidence: Evidence| match stores_refused {
        true => evidence,
        false => Evidence { refused_ms: 0, ..evidence },
    };
    let ends = || counters.ends.iter().map(|end| storable(end.evidence));
    let has_any = ends().any(|end| end.expected_ms >= 2_000 || end.unconfirmed.packets >= 100);
    has_any.then(|| Input::MediaEvidence(ends().collect()))
}

/// The codes of the faults in the CDRs that a command writes.
pub(crate) fn codes(command: &Command) -> Vec<&'static str> {
    match command {
        Command::EndCall { change, .. } => {
            change.faults.values().flatten().map(|fault| fault.finding.code()).collect()
        }
        Command::RefuseCall { refused, .. } => {
            refused.faults.iter().map(|fault| fault.finding.code()).collect()
        }
        _ => Vec::new(),
    }
}

pub(crate) fn count(code: &'static str) {
    metrics::counter!("tandem_media_faults_total", "fault" => code).increment(1);
}
