//! A position's terms for the numbers that it dials. A call and `explain` both ask with this.

use tandem_callflow::Progress;
use tandem_state::{Cause, Party};

use super::FlowPosition;
use crate::call::ResolveRequest;

impl FlowPosition {
    /// The parts of a request that say where the call is.
    pub(crate) fn whereabouts(&self) -> ResolveRequest {
        ResolveRequest {
            diversions: self.diversions.clone(),
            flow: self.name().to_owned(),
            is_at_queue: self.is_at_queue(),
            queue: self.current_queue().map(|(name, _)| name.to_owned()),
            ring_group: self.current_group(),
            ..ResolveRequest::default()
        }
    }

    /// Makes `request` that of the current step. `member` is the number under which the caller could be in a group.
    pub(crate) fn dialling(&self, request: ResolveRequest, member: Option<String>) -> ResolveRequest {
        ResolveRequest {
            forwarding: self.step_forwarding(),
            diverter: self.diverter().map(|(number, reason)| (number.to_owned(), reason)),
            is_callers_choice: self.progress.step_state().rings_chosen_extension(),
            // A user may call the own number to reach the extension's other phones.
            calling_extension: request.calling_extension.clone().filter(|_| self.forwarder().is_none()),
            calling_member: member.filter(|_| self.rings_members()),
            is_pin_verified: self.is_pin_protected(),
            ..request
        }
    }

    /// The exit that the current step takes if its targets have failed with this cause.
    pub(crate) fn outcome_of(&self, cause: Cause) -> &'static str {
        match cause {
            // A PBX that rejects the number is not down.
            Cause::UnknownNumber if self.pbx().is_some() => "declined",
            Cause::Busy => "busy",
            Cause::NoAnswer => "no_answer",
            Cause::Declined => "declined",
            _ => "unreachable",
        }
    }

    /// Whether this built-in flow only rings phones, in one or more rounds: a forward or a ring group.
    pub(in crate::call) fn rings_in_turn(&self) -> bool {
        self.forwarder().is_some() || self.name() == super::RING_GROUP
    }

    /// The same flow at another step.
    pub(crate) fn with_progress(&self, progress: &Progress) -> FlowPosition {
        FlowPosition { progress: progress.clone(), ..self.clone() }
    }

    /// The payer in this flow if a step has dialled it as `to`, on behalf of `payer`.
    pub(crate) fn payer_after_jump(&self, to: &Party, payer: Option<Party>) -> Option<Party> {
        if self.is_paid_by_callee() { Some(to.clone()) } else { payer }
    }
}
