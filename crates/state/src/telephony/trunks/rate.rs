//! A trunk's `calls_per_second`. The state machine counts the calls, so several nodes together cannot exceed it.

use std::collections::BTreeMap;

use super::Trunks;
use super::channels::{is_new, new_attempts};
use crate::calls::Call;
use crate::config::{Common, Trunk};
use crate::ids::{ClusterTime, TenantId};
use crate::outcome::Refusal;

/// A little over a second, because the time from a commit to its INVITE varies.
const WINDOW_MS: u64 = 1_050;

fn rate_of(common: &Common, trunk: &str) -> Option<usize> {
    usize::try_from(common.find::<Trunk>(TenantId::PROVIDER, trunk)?.calls_per_second?).ok()
}

impl Trunks {
    fn starts_in_window(&self, trunk: &str, now: ClusterTime) -> &[ClusterTime] {
        let starts = self.recent_calls.get(trunk).map_or(&[][..], Vec::as_slice);
        starts.get(starts.partition_point(|start| now.since_ms(*start) >= WINDOW_MS)..).unwrap_or_default()
    }

    /// Checks that each trunk takes another call now. Emergency calls are exempt.
    pub(crate) fn check_call_rate(
        &self,
        common: &Common,
        former: &Call,
        call: &Call,
        now: ClusterTime,
    ) -> Result<(), Refusal> {
        let mut own: BTreeMap<&str, usize> = BTreeMap::new();
        for attempt in new_attempts(common, Some(former), call) {
            let Some(rate) = rate_of(common, &attempt.trunk) else { continue };
            let (starts, earlier) =
                (self.starts_in_window(&attempt.trunk, now), own.entry(&attempt.trunk).or_default());
            let excess = (starts.len() + *earlier).checked_sub(rate);
            if let Some(excess) = excess.filter(|_| !common.is_emergency(call.tenant, &attempt.to.number)) {
                let waited_ms = starts.get(excess).map_or(0, |start| now.since_ms(*start));
                let wait_ms = WINDOW_MS.saturating_sub(waited_ms);
                return Err(Refusal::TrunkAtRate {
                    trunk: attempt.trunk.clone(),
                    attempt: attempt.number,
                    wait_ms,
                });
            }
            *earlier += 1;
        }
        Ok(())
    }

    pub(crate) fn count_call_starts(
        &mut self,
        common: &Common,
        former: Option<&Call>,
        call: &Call,
        now: ClusterTime,
    ) {
        // The carrier also counts the calls to emergency and service numbers, which never wait.
        let attempts = call.open_outbound_attempts().chain(call.open_short_attempts());
        for attempt in attempts.filter(|attempt| is_new(former, attempt)) {
            let Some(rate) = rate_of(common, &attempt.trunk) else { continue };
            let mut starts = self.starts_in_window(&attempt.trunk, now).to_vec();
            starts.push(now);
            starts.drain(..starts.len().saturating_sub(rate));
            self.recent_calls.insert(attempt.trunk.clone(), starts);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::calls::Attempt;
    use crate::config::{ConfigChange, Tenant};
    use crate::fixture::*;

    #[test]
    fn no_second_has_more_calls_than_the_rate_but_an_emergency_call_never_waits() {
        let mut state = started().at_version(7);
        let trunk = Trunk {
            name: "slow".into(),
            proxy: "sip:192.0.2.1".into(),
            calls_per_second: Some(2),
            ..Trunk::default()
        };
        let rules = serde_json::from_str(r#"{"country":"44","emergency":["999"]}"#).unwrap();
        let changes = vec![
            ConfigChange::put("", trunk),
            ConfigChange::tenant(Tenant { dial_rules: Some(rules), ..tenant("acme") }),
        ];
        run(&mut state, propose(1, 60, configure(changes))).outcomes[0].clone().unwrap();
        let mut id = 7;
        let mut wait_ms = |at: u64, to: &str| {
            id += 3;
            let attempt = Attempt { to: party(to), trunk: "slow".into(), ..attempt(1) };
            match run_at(&mut state, at, propose(1, 100 + id, create_paid(id, attempt))).outcomes.remove(0) {
                Err(Refusal::TrunkAtRate { wait_ms, .. }) => wait_ms,
                other => other.map(|_| 0).unwrap(),
            }
        };
        assert_eq!([2_000, 2_400, 2_500, 3_050].map(|at| wait_ms(at, "+4930123")), [0, 0, 550, 0]);
        assert_eq!([wait_ms(3_100, "999"), wait_ms(3_500, "+4930123")], [0, 600]);
    }
}
