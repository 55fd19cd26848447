//! The properties of a command that the Raft log and the API read before it is applied.

use super::{Command, IntegrationAction};
use crate::calls::{CallChange, CallEvent, LegDirection, NewCall};
use crate::config::{AnyResource, ConfigChange, Object};
use crate::ids::{CallId, FileHash};
use crate::registrations::UnbindReason;

impl Command {
    /// The changes to the configuration that the command asks for.
    pub fn config_changes(&self) -> &[ConfigChange] {
        match self {
            Command::Configure { changes } => changes,
            Command::ConfigureIf(conditional) => &conditional.changes,
            _ => &[],
        }
    }

    /// Whether it creates a call whose phones ring before the outcome is known. A charge or a trunk needs the outcome.
    pub fn rings_meanwhile(&self) -> bool {
        let Command::CreateCall { call: NewCall { change, .. }, .. } = self else { return false };
        let mut callees = change.legs.iter().filter(|leg| leg.direction == LegDirection::Out).peekable();
        callees.peek().is_some()
            && callees.all(|leg| leg.trunk.is_empty())
            && change.attempts.iter().all(|attempt| attempt.charge.is_none())
    }

    /// Whether it stores a phone's binding or subscription.
    pub fn is_for_phone(&self) -> bool {
        match self {
            Command::Configure { changes } => {
                matches!(changes[..], [ConfigChange::Put { resource: AnyResource::Subscription(_), .. }])
            }
            _ => matches!(self, Command::Bind { .. }),
        }
    }

    /// Whether anything waits for the outcome. Other commands may be delayed briefly, to be batched.
    pub fn is_awaited(&self) -> bool {
        match self {
            Command::Tick
            | Command::EndCall { .. }
            | Command::RefuseCall { .. }
            | Command::ReportAuthFailures { .. } => false,
            Command::Checkpoint { change, .. } => change.event != Some(CallEvent::Ringing),
            Command::Unbind { reason, .. } => *reason == UnbindReason::Unregistered,
            Command::StepTime { .. }
            | Command::RaiseApplyVersion { .. }
            | Command::NodeStarted { .. }
            | Command::NodeRemoved { .. }
            | Command::Configure { .. }
            | Command::ConfigureIf(_)
            | Command::StoreResponse(_)
            | Command::LockKey { .. }
            | Command::Bind { .. }
            | Command::CreateCall { .. }
            | Command::Renew { .. }
            | Command::ExpireLease { .. }
            | Command::EndLease { .. }
            | Command::Audit { .. }
            | Command::Salvage { .. }
            | Command::MoveCall { .. }
            | Command::Drain { .. }
            | Command::ServeSip { .. }
            | Command::LiftBan { .. }
            | Command::RegisterAddress(_)
            | Command::Alerts(_)
            | Command::Survival(_)
            | Command::SetTrunkRegistration { .. }
            | Command::JoinInteraction { .. }
            | Command::Commerce(_)
            | Command::Integration(_)
            | Command::PostEntry { .. }
            | Command::LiftBlock { .. }
            | Command::OpenPeriods { .. }
            | Command::Invoice { .. }
            | Command::AdvanceFeed { .. }
            | Command::Advance(_)
            | Command::Rerate { .. }
            | Command::SetAgentStatus { .. }
            | Command::OfferCalls { .. }
            | Command::RingGroup(..)
            | Command::Queue(..)
            | Command::Moderate { .. }
            | Command::SetRecording { .. }
            | Command::Privacy(_)
            | Command::Trash(_)
            | Command::Import(_)
            | Command::Move(_)
            | Command::Time(_)
            | Command::Emergency(_)
            | Command::UseClusterKey { .. } => true,
        }
    }

    /// The call that the command concerns, if any.
    pub fn call(&self) -> Option<CallId> {
        match self {
            Command::CreateCall { call, .. } => Some(call.id),
            Command::Checkpoint { call, .. }
            | Command::MoveCall { call, .. }
            | Command::EndCall { call, .. } => Some(*call),
            Command::RefuseCall { refused, .. } => Some(refused.id),
            Command::SetRecording { call, .. } => Some(*call),
            Command::Tick
            | Command::StepTime { .. }
            | Command::RaiseApplyVersion { .. }
            | Command::NodeStarted { .. }
            | Command::NodeRemoved { .. }
            | Command::Configure { .. }
            | Command::ConfigureIf(_)
            | Command::StoreResponse(_)
            | Command::LockKey { .. }
            | Command::Bind { .. }
            | Command::Unbind { .. }
            | Command::Renew { .. }
            | Command::ExpireLease { .. }
            | Command::EndLease { .. }
            | Command::Audit { .. }
            | Command::Salvage { .. }
            | Command::Drain { .. }
            | Command::ServeSip { .. }
            | Command::ReportAuthFailures { .. }
            | Command::LiftBan { .. }
            | Command::RegisterAddress(_)
            | Command::Alerts(_)
            | Command::Survival(_)
            | Command::SetTrunkRegistration { .. }
            | Command::JoinInteraction { .. }
            | Command::Commerce(_)
            | Command::Integration(_)
            | Command::PostEntry { .. }
            | Command::LiftBlock { .. }
            | Command::OpenPeriods { .. }
            | Command::Invoice { .. }
            | Command::AdvanceFeed { .. }
            | Command::Advance(_)
            | Command::Rerate { .. }
            | Command::SetAgentStatus { .. }
            | Command::OfferCalls { .. }
            | Command::RingGroup(..)
            | Command::Queue(..)
            | Command::Moderate { .. }
            | Command::Privacy(_)
            | Command::Trash(_)
            | Command::Import(_)
            | Command::Move(_)
            | Command::Time(_)
            | Command::Emergency(_)
            | Command::UseClusterKey { .. } => None,
        }
    }

    /// Whether it takes the calls' lane to the Raft log. Commands of different lanes can overtake each other.
    pub fn is_for_calls(&self) -> bool {
        let is_of_call = |action: &IntegrationAction| {
            matches!(action, IntegrationAction::Stream(_) | IntegrationAction::TryMailboxPin(_))
        };
        match self {
            Command::Integration(action) => is_of_call(action),
            Command::Tick
            | Command::JoinInteraction { .. }
            | Command::SetAgentStatus { .. }
            | Command::OfferCalls { .. }
            | Command::RingGroup(..)
            | Command::Queue(..)
            | Command::Moderate { .. }
            | Command::Drain { .. }
            | Command::Emergency(_) => true,
            _ => self.call().is_some(),
        }
    }

    /// The change that a call's owner proposes.
    pub fn call_change_mut(&mut self) -> Option<&mut CallChange> {
        match self {
            Command::CreateCall { call, .. } => Some(&mut call.change),
            Command::Checkpoint { change, .. }
            | Command::MoveCall { change, .. }
            | Command::EndCall { change, .. } => Some(change),
            _ => None,
        }
    }

    /// How far cluster time has stepped since a call's owner took the times in this command.
    pub(crate) fn missed_step_ms(&self, offset_ms: i64) -> i64 {
        match self {
            Command::CreateCall { call: NewCall { change, .. }, .. }
            | Command::Checkpoint { change, .. }
            | Command::MoveCall { change, .. }
            | Command::EndCall { change, .. } => offset_ms.saturating_sub(change.time_offset_ms),
            _ => 0,
        }
    }

    /// Whether this is a lease command. These are compare-and-set operations, and bypass the deduplication window.
    pub fn is_lease_command(&self) -> bool {
        matches!(self, Command::Renew { .. } | Command::ExpireLease { .. } | Command::EndLease { .. })
    }
}

impl ConfigChange {
    /// The file that the change stores, if a call can have made it.
    pub fn stored_audio(&self) -> Option<FileHash> {
        let ConfigChange::Put { resource, .. } = self else { return None };
        match resource {
            AnyResource::VoicemailMessage(message) => Some(message.sound),
            AnyResource::Recording(recording) => Some(recording.sound),
            AnyResource::Object(file) => Object::mailbox_in(&file.name).map(|_| file.hash),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ids::CallEpoch;

    #[test]
    fn answers_and_creations_are_awaited_but_ends_ringing_and_ticks_are_not() {
        let noted = |note| Command::Checkpoint {
            call: CallId(1),
            epoch: CallEpoch(1),
            change: CallChange { event: Some(note), ..CallChange::default() },
        };
        assert!(noted(CallEvent::Answered).is_awaited() && noted(CallEvent::Held).is_awaited());
        assert!(!noted(CallEvent::Ringing).is_awaited() && !Command::Tick.is_awaited());
        let end = Command::EndCall { call: CallId(1), epoch: CallEpoch(1), change: CallChange::default() };
        assert!(!end.is_awaited());
    }
}
