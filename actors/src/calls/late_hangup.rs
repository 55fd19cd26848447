//! Finds the hang-ups that a failover has delayed. A BYE cannot pass a lost node or a service address that is moving,
//! but the RTP of its sender stops at once (decision 0148).

use std::hash::{DefaultHasher, Hash, Hasher};
use std::time::Duration;

use tandem_media::relay::EndCounters;
use tandem_state::State;
use tandem_switching::call::Input;
use tandem_transport::rtp::SessionCounters;

/// A shorter silence is jitter, or the way of a BYE that nothing has delayed.
const SILENT_MIN_MS: u64 = 400;
/// The most silence that counts for a party whose RTCP goes on, and that is therefore only muted.
const MUTED_MAX_MS: u64 = 4_000;

/// A digest of the nodes' leases and the holders of the service addresses, as of a call's start on this node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct SignallingPaths(u64);

impl SignallingPaths {
    pub(super) fn of(view: &State) -> SignallingPaths {
        let mut digest = DefaultHasher::new();
        view.nodes.records().values().for_each(|node| node.epoch.0.hash(&mut digest));
        view.nodes.leases().values().for_each(|lease| lease.is_active.hash(&mut digest));
        view.nodes.service_addresses().values().for_each(|address| address.holder.0.hash(&mut digest));
        SignallingPaths(digest.finish())
    }

    /// The input for a call whose media session has closed, if the paths have changed and a party had fallen silent.
    pub(super) fn late_hangup(self, view: &State, counters: &SessionCounters) -> Option<Input> {
        let silent_ms = counters.ends.iter().map(gone_ms).max()?;
        (silent_ms >= SILENT_MIN_MS && self != SignallingPaths::of(view))
            .then_some(Input::LateHangup { silent_ms })
    }
}

/// The input for a call in which a party has been silent while this node has had a call fault.
pub(super) fn own_silence(fault_age: Duration, counters: &SessionCounters) -> Option<Input> {
    let fault_ms = u64::try_from(fault_age.as_millis()).unwrap_or(u64::MAX);
    let silent_ms = counters.ends.iter().map(gone_ms).max()?.min(fault_ms);
    (silent_ms >= SILENT_MIN_MS).then_some(Input::OwnSilence { silent_ms })
}

/// How long ago a party may have hung up.
fn gone_ms(end: &EndCounters) -> u64 {
    end.silent_ms.min(end.evidence.rtcp_silent_ms.map_or(u64::MAX, |ms| ms.max(MUTED_MAX_MS)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_party_has_not_hung_up_while_its_rtcp_goes_on() {
        let gone = |rtcp_silent_ms| {
            let mut end = EndCounters { silent_ms: 7_500, ..EndCounters::default() };
            end.evidence.rtcp_silent_ms = rtcp_silent_ms;
            gone_ms(&end)
        };
        assert_eq!([None, Some(9_000), Some(1_000)].map(gone), [7_500, 7_500, 4_000]);
    }

    #[test]
    fn silence_counts_only_after_a_failover() {
        let view = State::default();
        let is_late = |paths: SignallingPaths, silent_ms| {
            let ends = vec![EndCounters::default(), EndCounters { silent_ms, ..EndCounters::default() }];
            paths.late_hangup(&view, &SessionCounters { ends, former: Vec::new() }).is_some()
        };
        let (same, other) = (SignallingPaths::of(&view), SignallingPaths(0));
        assert_eq!([is_late(other, 1_500), is_late(other, 40), is_late(same, 1_500)], [true, false, false]);
    }
}
