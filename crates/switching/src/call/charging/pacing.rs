//! A call at a trunk that is at its `calls_per_second`. It tries its other trunks first, and then waits.

use tandem_state::{Cause, LegId, Refusal};

use super::credit::Outcome;
use crate::call::Creation;
use crate::call::attempts::Attempts;
use crate::call::leg::Leg;
use crate::call::legs::Legs;
use crate::call::signalling::dial::Dialling;
use crate::machine::Now;

/// The longest time for which a call waits for its trunks' rates.
const WAIT_MAX_MS: u64 = 2_000;

#[derive(Debug, Clone, Default)]
pub(in crate::call) struct Pacing {
    /// The attempts that have left a trunk for later, each with that trunk.
    passed: Vec<(u32, String)>,
    /// The attempts that wait or have waited, each with the time at which it gives up.
    deadlines: Vec<(u32, u64)>,
    /// When the refused proposal is made again.
    retry_at_ms: Option<u64>,
}

/// The next step after a proposal that a trunk has refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::call) enum Retry {
    /// The attempts have changed, so the proposal is made again.
    Now,
    /// The same once [`Pacing::take_due`] says so.
    Later,
}

impl Pacing {
    pub(in crate::call) fn poll_timeout(&self) -> Option<u64> {
        self.retry_at_ms
    }

    pub(super) fn take_due(&mut self, now: Now) -> bool {
        self.retry_at_ms.take_if(|at_ms| *at_ms <= now.steady_ms).is_some()
    }

    /// Whether the attempt leaves the trunk for one of the leg's others, which it has not left yet.
    fn passes(&mut self, attempt: u32, trunk: &str, leg: &Leg) -> bool {
        let is_new =
            |name: &str| !self.passed.iter().any(|(number, left)| *number == attempt && left == name);
        let mut others = leg.route.fallbacks().iter().filter_map(|next| next.trunk_line.as_deref());
        let passes = is_new(trunk) && others.any(|line| line.trunk != trunk && is_new(&line.trunk));
        self.passed.extend(passes.then(|| (attempt, trunk.to_owned())));
        passes
    }

    /// Whether the attempt has this much time left.
    fn waits(&mut self, now: Now, attempt: u32, wait_ms: u64) -> bool {
        let known = self.deadlines.iter().find(|(number, _)| *number == attempt).map(|(_, at_ms)| *at_ms);
        let deadline_ms = known.unwrap_or(now.steady_ms.saturating_add(WAIT_MAX_MS));
        self.deadlines.extend(known.is_none().then_some((attempt, deadline_ms)));
        self.retry_at_ms = Some(now.steady_ms.saturating_add(wait_ms)).filter(|at_ms| *at_ms <= deadline_ms);
        self.retry_at_ms.is_some()
    }
}

impl Dialling {
    /// Handles a proposal's outcome if a trunk is at its rate. `None` if the outcome stands.
    pub(in crate::call) fn pace(
        &mut self,
        legs: &mut Legs,
        attempts: &mut Attempts,
        now: Now,
        outcome: &Outcome,
    ) -> Option<Retry> {
        let Some(Err(Refusal::TrunkAtRate { trunk, attempt, wait_ms })) = outcome else { return None };
        let called = attempts.all().find(|one| one.number == *attempt).map(|one| one.to.number.clone())?;
        let is_refused =
            |leg: &&Leg| leg.is_open_attempt() && leg.uses_trunk(trunk) && leg.party.number == called;
        let leg = legs.callees.iter().find(is_refused)?;
        let id: LegId = leg.id;
        if attempts.pacing.passes(*attempt, trunk, leg) {
            attempts.credit.discard(id);
            legs.leg_mut(id)?.try_trunk_last(trunk);
            return self.dial_next_flow(legs, attempts, now, id).then_some(Retry::Now);
        }
        // The other targets of a group ring first, and this one follows with the next proposal.
        if legs.creation == Creation::Created && attempts.credit.postpone(*attempt) {
            return Some(Retry::Now);
        }
        if attempts.pacing.waits(now, *attempt, *wait_ms) {
            return Some(Retry::Later);
        }
        let has_others = legs.callees.iter().any(|leg| leg.id != id && leg.is_open_attempt());
        has_others.then(|| {
            attempts.credit.discard(id);
            self.on_target_failed(legs, attempts, now, id, Cause::LimitReached);
            Retry::Now
        })
    }
}
