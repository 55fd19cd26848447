//! Performs a call flow's mailbox actions, and records voicemail.

use tandem_callflow::{GreetingKind, Mailbox, MailboxRequest, Voicemail};
use tandem_state::calls::{Decision, DecisionKind, DiversionReason};
use tandem_state::config::{Object, RecordedGreeting};

use super::*;
use crate::features::voicemail::greeting_source;

/// A shorter message is discarded.
const MESSAGE_MIN_MS: u64 = 1_000;

/// The mailbox that a step means. The current caller may not be the original one, and a caller on a trunk has no
/// mailbox, whatever its caller ID.
fn or_own(legs: &Legs, mailbox: String) -> String {
    if mailbox.is_empty() { legs.caller_extension().unwrap_or_default() } else { mailbox }
}

impl FlowState {
    /// The audio source for a step's prompt. `None` if the prompt is not for this caller.
    pub(super) fn source_of(&self, legs: &Legs, prompt: &Prompt) -> Option<String> {
        let name = prompt.name();
        if name == Voicemail::DEFAULT_GREETING
            && let Some(mailbox) = self.position.mailbox_owner()
        {
            let is_busy = match self.position.diverter() {
                Some((_, reason)) => reason == DiversionReason::Busy,
                None => matches!(self.cause, Some(Cause::Busy | Cause::Declined)),
            };
            return Some(greeting_source(mailbox, is_busy));
        }
        if name == "message-saved" && self.has_discarded_message {
            return Some("goodbye".to_owned());
        }
        (name != Mailbox::CALL_BACK_PROMPT || legs.caller_extension().is_some()).then(|| name.to_owned())
    }

    fn ask_mailbox(&mut self, legs: &mut Legs, request: MailboxRequest) {
        let extension = legs.caller_extension();
        // The party that has transferred or forwarded the caller to the mailbox does not pay for the returned call.
        if request == MailboxRequest::CallBack && extension.is_some() {
            self.position.payer = Some(truncate_party(&legs.caller.party));
        }
        let request = match request {
            MailboxRequest::EditGreetings(mailbox) => MailboxRequest::EditGreetings(or_own(legs, mailbox)),
            MailboxRequest::ToggleAway(mailbox) => MailboxRequest::ToggleAway(or_own(legs, mailbox)),
            other => other,
        };
        legs.emit(Request::Mailbox { request, extension, message: self.message.clone() });
    }

    fn update_message(&self, legs: &mut Legs, is_deleted: bool) {
        if let Some(id) = self.message.clone() {
            legs.emit(Request::UpdateVoicemail { id, is_deleted });
        }
    }

    /// Records the caller. `metadata` gets the ID under which the audio is stored.
    fn record(&mut self, legs: &mut Legs, metadata: impl FnOnce(String) -> StoredAudio) {
        let recording = legs.info.id.0.wrapping_add(self.recordings_done.into());
        let id = VoiceMessage::id_of(legs.info.start, legs.info.id, self.recordings_done);
        self.recording = Some(recording);
        legs.emit(Effect::Record { recording, epoch: legs.info.epoch, metadata: Box::new(metadata(id)) });
    }

    fn record_greeting(&mut self, legs: &mut Legs, now: Now, mailbox: String, kind: GreetingKind) {
        let (name, call) = (Object::greeting_name(&or_own(legs, mailbox), kind), legs.info.id);
        let file = Object { name, created: now.cluster, ..Object::default() };
        self.record(legs, |id| StoredAudio::Greeting(RecordedGreeting { id, call, file }));
    }
}

impl FlowRunner {
    pub(super) fn perform_mailbox_action(&mut self, legs: &mut Legs, now: Now, action: MailboxAction) {
        let Some(running) = &mut self.running else { return };
        match action {
            MailboxAction::Open(mailbox) => {
                (running.messages, running.message) = (None, None);
                let (is_by_pin, mailbox) = (!mailbox.is_empty(), or_own(legs, mailbox));
                legs.emit(Request::ListVoicemail { mailbox, is_by_pin });
            }
            MailboxAction::Next => running.next_message(),
            MailboxAction::MarkHeard => running.update_message(legs, false),
            MailboxAction::Delete => running.update_message(legs, true),
            MailboxAction::PlayGreeting(mailbox) => {
                running.wake_ms = None;
                running.play([greeting_source(&or_own(legs, mailbox), false)].into_iter(), false);
            }
            MailboxAction::RecordGreeting(mailbox, kind) => running.record_greeting(legs, now, mailbox, kind),
            MailboxAction::Ask(request) => running.ask_mailbox(legs, request),
        }
    }

    /// Replaces the prompt that says that a recording is saved or deleted. Returns whether that prompt was playing.
    pub(in crate::call) fn withdraw_confirmation(&mut self) -> bool {
        let Some(running) = &mut self.running else { return false };
        let segments = running.clip.iter().flat_map(|clip| &clip.segments);
        let mut names: Vec<String> = segments.map(|segment| segment.name.clone()).collect();
        let is_confirmation = |name: &&mut String| {
            matches!(name.as_str(), "greeting-saved" | "message-saved" | "message-deleted")
        };
        let Some(first) = names.first_mut().filter(is_confirmation) else { return false };
        "not-possible".clone_into(first);
        running.play(names.into_iter(), false);
        true
    }

    /// Starts recording a voicemail message for this mailbox.
    pub(super) fn record_voicemail(&mut self, legs: &mut Legs, now: Now, extension: String) {
        let Some(running) = &mut self.running else { return };
        running.mailbox = Some((extension.clone(), now.steady_ms));
        let (Party { number: from, name }, call) = (truncate_party(&legs.caller.party), legs.info.id);
        let message =
            VoiceMessage { extension, from, name, time: now.cluster, call, ..VoiceMessage::default() };
        running.record(legs, |id| StoredAudio::Message(VoiceMessage { id, ..message }));
    }

    /// Ends the recording of a caller who leaves. A message is kept, but only its own end saves a greeting.
    pub(in crate::call) fn interrupt_recording(&mut self, legs: &mut Legs, now: Now) {
        let Some(running) = &mut self.running else { return };
        let is_greeting = |id: &mut u128| running.mailbox.is_none() && *id != name_recording_id(legs.info.id);
        match running.recording.take_if(is_greeting) {
            Some(recording) => {
                running.recordings_done += 1;
                legs.emit(Effect::RecordingAbandoned(recording));
            }
            None => self.stop_voicemail_recording(legs, now),
        }
    }

    /// Ends the recording. Its last second arrives after the media session has applied the new plan.
    pub(super) fn stop_voicemail_recording(&mut self, legs: &mut Legs, now: Now) {
        let Some(running) = &mut self.running else { return };
        let Some(recording) = running.recording.take() else { return };
        if let Some((extension, since_ms)) = running.mailbox.take() {
            running.has_discarded_message = now.steady_ms.saturating_sub(since_ms) < MESSAGE_MIN_MS;
            if !running.has_discarded_message {
                legs.note(now, Decision::by(DecisionKind::Message, &extension));
            }
        }
        if recording != name_recording_id(legs.info.id) {
            running.recordings_done += 1;
            legs.emit(Effect::RecordingEnded(recording));
        }
    }
}

impl Call {
    /// Receives the IDs of the caller's voicemail messages, new ones first.
    pub(in crate::call) fn on_voicemail_list(&mut self, now: Now, messages: Vec<String>) {
        let Some(running) = self.flow.running.as_mut().filter(|running| running.messages.is_none()) else {
            return;
        };
        running.messages = Some(messages.into());
        running.next_message();
        if let Some(event) = running.event.take() {
            self.run_step(now, event);
        }
    }
}
