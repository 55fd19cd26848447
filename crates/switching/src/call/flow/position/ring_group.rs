//! The built-in flow of a ring group, and a position's place in a group or a queue.

use tandem_callflow::{Dial, DialStepState, Forwarding, ResourceRef, Step, StepState};
use tandem_state::config::RingGroup;
use tandem_state::{State, TenantId};

use super::FlowPosition;

/// A ring group. The step ID is its name.
pub(super) const RING_GROUP: &str = "(ring group)";

impl FlowPosition {
    /// A flow that rings this group.
    pub(crate) fn ring_group(name: &str) -> Option<FlowPosition> {
        FlowPosition::built_in(
            RING_GROUP,
            name,
            Dial { ring_group: name.to_owned(), ..Dial::default() }.into(),
        )
    }

    /// The ring group of the current step.
    pub(in crate::call) fn current_group(&self) -> Option<&str> {
        let step = self.flow.steps.get(self.progress.step())?;
        step.references().into_iter().find_map(|named| match named {
            ResourceRef::RingGroup(name) => Some(name),
            _ => None,
        })
    }

    /// Whether this position leads back to the call flow `flow`, or to the ring group that its step rings.
    pub(crate) fn returns_to(&self, flow: &str, group: Option<&str>) -> bool {
        if self.name() == RING_GROUP { self.current_group() == group } else { self.name() == flow }
    }

    /// How far this flow's steps and ring groups follow the call forwarding of this extension.
    pub(crate) fn forwarding_in(&self, state: &State, tenant: TenantId, number: &str) -> Forwarding {
        let mut groups =
            self.flow.steps.values().flat_map(Step::references).filter_map(|named| match named {
                ResourceRef::RingGroup(name) => state.find::<RingGroup>(tenant, name),
                _ => None,
            });
        let is_ignored = groups.any(|group| group.ignore_forwarding && group.has_member(number));
        if is_ignored { Forwarding::Ignored } else { self.forwarding_for(number) }
    }

    /// The queue of the current step, and the caller's priority in it.
    pub(in crate::call) fn current_queue(&self) -> Option<(&str, u32)> {
        match self.progress.step_state() {
            StepState::QueueStep(state) => Some((state.queue.as_str(), state.priority)),
            _ => None,
        }
    }

    pub(in crate::call) fn dial_state(&self) -> Option<&DialStepState> {
        match self.progress.step_state() {
            StepState::Dial(state) => Some(state),
            _ => None,
        }
    }

    /// Whether the current step dials the members of a ring group.
    pub(in crate::call) fn rings_members(&self) -> bool {
        self.dial_state().is_some_and(DialStepState::rings_members)
    }
}
