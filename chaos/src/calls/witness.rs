//! Notes what becomes of the callers from the PSTN, from the devices alone, and compares the call history with that.

use std::collections::BTreeMap;

use tandem_reports::history::{CallOutcome, Interaction, decisions, is_accepted_outbound};
use tandem_state::calls::DecisionKind;
use tandem_state::{CallDirection, ClusterTime};

use super::scenario::{Action, Party, Step, Target, Tenant, tenant_of};
use super::system::{LineState, Observation};

/// A call that a carrier's subscriber has placed.
#[derive(Debug, Clone)]
struct Placed {
    caller: Party,
    tenant: Tenant,
    during: std::ops::RangeInclusive<ClusterTime>,
    /// Another device was in a call at some time, so the caller may have talked with it.
    may_have_talked: bool,
    /// The caller and another party heard each other until the step that ended the call.
    talked_to_the_end: bool,
}

#[derive(Debug, Default)]
pub(super) struct Witness {
    seen: Observation,
    /// The last step is a user's hang-up, without a fault.
    is_hanging_up: bool,
    open: BTreeMap<Party, Placed>,
    ended: Vec<Placed>,
}

impl Witness {
    pub(super) fn begin(&mut self, now: ClusterTime, step: &Step) {
        self.is_hanging_up = step.fault.is_none() && matches!(step.action, Action::HangUp { .. });
        if let Action::Dial { by: caller, to: Target::Did(did) } = step.action
            && caller.carrier().is_some()
            && !self.seen.lines.contains_key(&caller)
        {
            let (tenant, during) = (tenant_of(did), now..=now);
            let placed = Placed { caller, tenant, during, may_have_talked: false, talked_to_the_end: false };
            self.open.insert(caller, placed);
        }
    }

    pub(super) fn observe(&mut self, now: ClusterTime, seen: &Observation) {
        for (caller, mut placed) in std::mem::take(&mut self.open) {
            let is_up = |line: &super::system::SeenLine| line.state >= LineState::Connected;
            let mut others = seen.lines.iter().filter(|(party, _)| **party != caller);
            placed.may_have_talked |= others.any(|(_, lines)| lines.iter().any(is_up));
            placed.during = *placed.during.start()..=now;
            // The observations cannot tell a party's two lines apart.
            match seen.lines.get(&caller).map_or(0, Vec::len) {
                _ if seen.invited.contains(&caller) => {}
                0 => {
                    let hears = &self.seen.hears;
                    let talks =
                        hears.iter().any(|(one, other)| *one == caller && hears.contains(&(*other, *one)));
                    self.ended.push(Placed { talked_to_the_end: talks && self.is_hanging_up, ..placed });
                }
                1 => drop(self.open.insert(caller, placed)),
                _ => {}
            }
        }
        self.seen = seen.clone();
    }

    /// The calls that a tenant's history lacks, doubles or tells wrongly.
    pub(super) fn misrecorded(&self, tenant: Tenant, history: &[Interaction]) -> Vec<String> {
        let wrong = self.ended.iter().filter(|placed| placed.tenant == tenant).filter_map(|placed| {
            let is_own = |call: &&Interaction| {
                call.direction == CallDirection::Inbound
                    && call.from.number == placed.caller.number()
                    && placed.during.contains(&call.start)
            };
            let first = history.iter().filter(is_own).filter(|call| call.outcome != CallOutcome::Failed);
            let first = first.min_by_key(|call| call.start).or_else(|| history.iter().find(is_own));
            let fault = first.map_or(Some("is not in the history"), |call| placed.fault(call))?;
            Some(format!("the call of {} at {} {fault}", placed.caller, placed.during.start().rfc3339()))
        });
        wrong.collect()
    }
}

impl Placed {
    fn fault(&self, call: &Interaction) -> Option<&'static str> {
        // A conference and another tenant's call flow answer without a device.
        let is_in_room =
            call.cdrs.iter().flat_map(decisions).any(|(_, one)| one.kind == DecisionKind::Conference);
        let may_be_answered =
            self.may_have_talked || is_in_room || call.cdrs.iter().any(is_accepted_outbound);
        match call.outcome == CallOutcome::Answered {
            true if !may_be_answered => Some("counts as answered, but no device took it"),
            false if self.talked_to_the_end => {
                Some("ended in a conversation, but does not count as answered")
            }
            _ => None,
        }
    }
}
