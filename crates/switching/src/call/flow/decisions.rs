//! The entries that a call flow's steps add to the call's timeline.

use tandem_callflow::{Action, MailboxAction, ResourceRef, Step, StepState};
use tandem_state::calls::{Decision, DecisionKind};
use tandem_state::config::VOICEMAIL;

use super::position::FlowPosition;

impl FlowPosition {
    /// The decisions behind the `actions` with which the step `first` has answered an event. The position is already
    /// that after the event.
    pub(super) fn decisions(&self, first: &str, is_start: bool, actions: &[Action]) -> Vec<Decision> {
        let mut decisions = Vec::new();
        if is_start && first == self.flow.start && !self.is_built_in() {
            decisions.push(Decision::at(DecisionKind::Flow, self.name()));
        }
        let (mut current, mut is_entered) = (first, is_start);
        for action in actions {
            let (Action::Enter { outcome, .. } | Action::End(outcome)) = action else { continue };
            let step = self.flow.steps.get(current).filter(|_| !self.is_built_in());
            decisions.extend(step.and_then(|step| exit(current, step, outcome)));
            if let Action::Enter { step, .. } = action {
                (current, is_entered) = (step.as_str(), true);
            }
        }
        if let Some(extension) = self.mailbox_owner().filter(|_| is_entered) {
            let forward = |(_, reason): (&str, tandem_state::calls::DiversionReason)| {
                Decision::by(DecisionKind::Forward, extension)
                    .with_target(VOICEMAIL)
                    .with_result(reason.rule())
            };
            decisions.extend(self.diverter().map(forward));
            decisions.push(Decision::by(DecisionKind::Mailbox, extension));
        }
        decisions.extend(actions.contains(&Action::Checkpoint).then(|| self.received_fax()).flatten());
        decisions.extend(actions.iter().filter_map(mailbox_login));
        decisions.extend(actions.iter().flat_map(in_group_or_queue));
        decisions
            .extend(actions.iter().filter(|_| !is_start).find_map(|action| self.chosen_extension(action)));
        if let StepState::QueueStep(queued) = self.progress.step_state()
            && queued.wants_callback
        {
            decisions.push(Decision::at(DecisionKind::Callback, &queued.queue));
        }
        decisions
    }

    /// The extension that the caller has found in a directory, or has dialled in a menu.
    fn chosen_extension(&self, action: &Action) -> Option<Decision> {
        let Action::Dial { to, .. } = action else { return None };
        let kind = match Some(self.progress.step_state()).filter(|state| state.rings_chosen_extension())? {
            StepState::Menu(_) => DecisionKind::DirectDial,
            _ => DecisionKind::Directory,
        };
        let step = if self.is_built_in() { "" } else { self.progress.step() };
        Some(Decision::at(kind, step).with_target(to.first()?))
    }

    /// A `fax` step asks for a checkpoint when it has all pages.
    fn received_fax(&self) -> Option<Decision> {
        let mailbox = self.mailbox_of("fax").filter(|_| !self.is_built_in())?;
        Some(Decision::by(DecisionKind::Message, mailbox).with_result("fax"))
    }

    /// The mailbox that the current step records for.
    pub(in crate::call) fn mailbox_owner(&self) -> Option<&str> {
        self.mailbox_of("voicemail")
    }

    fn mailbox_of(&self, kind: &str) -> Option<&str> {
        let step = self.flow.steps.get(self.progress.step()).filter(|step| step.kind() == kind)?;
        step.references().into_iter().find_map(|named| match named {
            ResourceRef::Mailbox(number) => Some(number),
            _ => None,
        })
    }
}

/// A login by PIN. An extension opens its own mailbox without one, under an empty number.
fn mailbox_login(action: &Action) -> Option<Decision> {
    let Action::Mailbox(MailboxAction::Open(mailbox)) = action else { return None };
    (!mailbox.is_empty()).then(|| Decision::by(DecisionKind::Mailbox, mailbox).with_result("login"))
}

/// A call's arrival at a ring group, the members that it passes over, and the overflow of a group or a queue.
fn in_group_or_queue(action: &Action) -> Vec<Decision> {
    match action {
        Action::RequestTurn(request) if request.cursor.passed == 0 => {
            vec![Decision::at(DecisionKind::RingGroup, &request.group)]
        }
        Action::NoteMembers { logged_out, .. } => logged_out
            .iter()
            .map(|member| Decision::by(DecisionKind::Skipped, member).with_result("logged_out"))
            .collect(),
        Action::Overflow { group, to } => {
            vec![Decision::at(DecisionKind::RingGroup, group).with_target(to).with_result("overflow")]
        }
        Action::LeaveQueue { queue, outcome, to } => {
            vec![Decision::at(DecisionKind::Queue, queue).with_target(to).with_result(outcome)]
        }
        _ => Vec::new(),
    }
}

/// The exit that a branching step has taken. Several digits may be a PIN, and an exit that is not configured may be
/// the data of a webhook, so neither is named.
fn exit(name: &str, step: &Step, outcome: &str) -> Option<Decision> {
    let kind = match step.kind() {
        "schedule" => DecisionKind::Schedule,
        "night_mode" => DecisionKind::NightMode,
        "caller" => return Some(Decision::at(DecisionKind::Caller, name).with_result(outcome)),
        "menu" => DecisionKind::Menu,
        _ if step.then.len() > 1 => DecisionKind::Step,
        _ => return None,
    };
    let is_harmless = outcome.len() == 1 || !outcome.contains(|c: char| c.is_ascii_digit());
    let is_known = kind != DecisionKind::Step || step.then.contains_key(outcome);
    Some(Decision::at(kind, name).with_result(if is_harmless && is_known { outcome } else { "" }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mailbox_that_a_pin_has_opened_is_a_login() {
        let position = FlowPosition::mailbox_login("290").unwrap();
        let opening = |mailbox: &str| {
            position.decisions("login/290", false, &[Action::Mailbox(MailboxAction::Open(mailbox.into()))])
        };
        assert_eq!(opening("290"), [Decision::by(DecisionKind::Mailbox, "290").with_result("login")]);
        assert!(opening("").is_empty());
    }
}
