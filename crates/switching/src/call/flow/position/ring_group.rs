//! The built-in flow of a ring group, and a position's place in a group or a queue.

use tandem_callflow::{Dial, DialStepState, Forwarding, ResourceRef, StepState};
use tandem_state::calls::ROTA_TARGET;

use super::FlowPosition;

/// A ring group or a rota. The step ID is the group's name, or the rota as a target.
pub(super) const RING_GROUP: &str = "(ring group)";

impl FlowPosition {
    /// A flow that rings this group, or the rota of a target such as `rota:on-call`.
    pub(crate) fn ring_group(name: &str) -> Option<FlowPosition> {
        let dial = match name.strip_prefix(ROTA_TARGET) {
            Some(rota) => Dial { rota: rota.to_owned(), ..Dial::default() },
            None => Dial { ring_group: name.to_owned(), ..Dial::default() },
        };
        FlowPosition::built_in(RING_GROUP, name, dial.into())
    }

    /// A flow that rings this rota.
    pub(crate) fn rota(name: &str) -> Option<FlowPosition> {
        FlowPosition::ring_group(&format!("{ROTA_TARGET}{name}"))
    }

    /// The ring group of the current step, or its rota as a target.
    pub(in crate::call) fn current_group(&self) -> Option<String> {
        let step = self.flow.steps.get(self.progress.step())?;
        step.references().into_iter().find_map(|named| match named {
            ResourceRef::RingGroup(name) => Some(name.to_owned()),
            ResourceRef::Rota(name) => Some(format!("{ROTA_TARGET}{name}")),
            _ => None,
        })
    }

    /// Whether this position leads back to the call flow `flow`, or to the ring group that its step rings.
    pub(crate) fn returns_to(&self, flow: &str, group: Option<&str>) -> bool {
        if self.name() == RING_GROUP { self.current_group().as_deref() == group } else { self.name() == flow }
    }

    /// The queue of the current step, and the caller's priority in it.
    pub(crate) fn current_queue(&self) -> Option<(&str, u32)> {
        match self.progress.step_state() {
            StepState::QueueStep(state) if state.is_in_queue() => {
                Some((state.queue.as_str(), state.priority))
            }
            _ => None,
        }
    }

    pub(in crate::call) fn is_at_queue(&self) -> bool {
        self.current_queue().is_some()
    }

    /// How far a group or a queue follows forwards at present, if that differs from its step's settings.
    pub(super) fn present_forwarding(&self) -> Option<Forwarding> {
        match self.progress.step_state() {
            StepState::QueueStep(state) if !state.is_in_queue() => Some(Forwarding::Full),
            _ => self.dial_state()?.group_forwarding(),
        }
    }

    pub(in crate::call) fn dial_state(&self) -> Option<&DialStepState> {
        match self.progress.step_state() {
            StepState::Dial(state) => Some(state),
            _ => None,
        }
    }

    /// Whether the current step dials the members of a ring group.
    pub(crate) fn rings_members(&self) -> bool {
        self.dial_state().is_some_and(DialStepState::rings_members)
    }
}
