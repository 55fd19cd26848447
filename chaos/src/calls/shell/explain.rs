//! Asks `explain` before a call, and compares its answer with what the devices then see.

use std::collections::BTreeSet;

use tandem_switching::routing::explain::{Explanation, Member, Outcome, Ring, explain};

use super::Simulation;
use crate::calls::scenario::{Action, Party, Step, Target, tenant_of};
use crate::calls::system::Observation;

pub(super) struct Prediction {
    caller: Party,
    explanation: Explanation,
}

impl Simulation {
    #[cfg(test)]
    pub(in crate::calls) fn without_explain(self) -> Simulation {
        Simulation { asks_explain: false, ..self }
    }

    /// The findings for a call in the first tenant.
    #[cfg(test)]
    pub(in crate::calls) fn explained(&self, from: &str, to: &str) -> Vec<String> {
        let node = *self.processes.keys().next().unwrap();
        let steps = explain(&self.context(node), self.tenant_id(1), from, to).steps;
        steps.into_iter().map(|(_, found)| found.text).collect()
    }

    /// `None` unless the step places a call while no other call could ring anybody.
    pub(super) fn predict(&self, step: &Step) -> Option<Prediction> {
        let (caller, tenant, dialled) = match step.action {
            Action::Dial { by, to: to @ Target::Did(did) } if by.carrier().is_some() => {
                (by, did, to.dialled())
            }
            Action::Dial { by, to } => (by, by.extension()?, self.devices.digits_for(by, to)?),
            _ => return None,
        };
        let is_settled = |call: &tandem_state::Call| call.bridge.len() == 2 && !call.is_in_flow();
        let is_quiet = step.fault.is_none() && self.state.calls.active().values().all(is_settled);
        let (tenant, node) = (self.tenant_id(tenant_of(tenant)), *self.processes.keys().next()?);
        let ask = || explain(&self.context(node), tenant, &caller.number(), &dialled);
        is_quiet.then(|| Prediction { caller, explanation: ask() })
    }
}

impl Prediction {
    pub(super) fn compare(&self, seen: &Observation) -> Option<String> {
        let Explanation { members, outcome, steps } = &self.explanation;
        let parties = |is_meant: fn(&Ring) -> bool| -> BTreeSet<Party> {
            let is_party =
                |party: &Party| members.iter().any(|one| is_meant(&one.ring) && one.number == party.number());
            Party::all().into_iter().filter(is_party).collect()
        };
        let (rung, available) =
            (parties(|ring| *ring == Ring::Rings), parties(|ring| *ring == Ring::Available));
        // An agent's rest may end while the caller waits.
        let rests =
            |one: &Member| matches!(&one.ring, Ring::Skipped(why) if why == "wrap_up" || why == "paused");
        // `explain` ends at a device that sends the call on or refuses it, and at another tenant.
        let leaves = |one: &Member| one.ring != Ring::Rings && one.ring != Ring::Available;
        let is_followed = seen.diversions.is_empty()
            && members.iter().all(|one| {
                !rests(one) && (leaves(one) || Party::all().iter().any(|party| party.number() == one.number))
            });
        let has_stayed = |party: &Party| seen.lines.contains_key(party);
        let is_followed = is_followed && seen.invited.iter().all(has_stayed);
        let others = seen.invited.iter().find(|party| !rung.contains(party) && !available.contains(party));
        let status = seen.refusals.iter().find(|one| one.party == self.caller).map(|one| one.status);
        let wrong = if let Some(party) = rung.difference(&seen.invited).next() {
            format!("{party} does not ring")
        } else if !available.is_empty() && is_followed && available.is_disjoint(&seen.invited) {
            "no agent rings".to_owned()
        } else if available.is_empty()
            && is_followed
            && steps.iter().any(|(_, text)| text.ends_with("an agent answers"))
        {
            "no agent is available".to_owned()
        } else if let Some(party) = others.filter(|_| is_followed) {
            format!("{party} rings")
        } else if matches!(outcome, Outcome::Refused(_, predicted) if status != Some(*predicted)) {
            format!("the caller gets {status:?}")
        } else {
            return None;
        };
        Some(format!("{wrong}, but explain says {outcome:?} with {members:?} after {steps:?}"))
    }
}
