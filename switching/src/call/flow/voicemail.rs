//! Performs a call flow's mailbox actions, and records voicemail.

use tandem_state::calls::{Decision, DecisionKind};

use super::*;

/// A shorter message is discarded.
const MESSAGE_MIN_MS: u64 = 1_000;

impl FlowRunner {
    pub(super) fn perform_mailbox_action(&mut self, legs: &mut Legs, mail: MailboxAction) {
        let Some(running) = &mut self.running else { return };
        let is_deleted = match mail {
            MailboxAction::Next if running.messages.is_none() => {
                // Use the current caller, who may not be the original one. A caller on a trunk has no mailbox, whatever
                // its caller ID.
                let of = legs.caller_extension().unwrap_or_default();
                return legs.emit(Request::ListVoicemail(of));
            }
            MailboxAction::Next => return running.next_message(),
            MailboxAction::MarkHeard => false,
            MailboxAction::Delete => true,
        };
        if let Some(id) = running.message.clone() {
            legs.emit(Request::UpdateVoicemail { id, is_deleted });
        }
    }

    /// Starts recording a voicemail message for this extension.
    pub(super) fn record_voicemail(&mut self, legs: &mut Legs, now: Now, extension: String) {
        let Some(running) = &mut self.running else { return };
        let (recording, number) =
            (legs.info.id.0.wrapping_add(running.recordings_done.into()), running.recordings_done);
        (running.recording, running.mailbox) = (Some(recording), Some((extension.clone(), now.steady_ms)));
        let Party { number: from, name } = truncate_party(&legs.caller.party);
        let message = VoiceMessage {
            id: VoiceMessage::id_of(legs.info.start, legs.info.id, number),
            extension,
            from,
            name,
            time: now.cluster,
            call: legs.info.id,
            ..VoiceMessage::default()
        };
        let metadata = Box::new(StoredAudio::Message(message));
        legs.emit(Effect::Record { recording, epoch: legs.info.epoch, metadata });
    }

    /// Ends the recording. Its last second arrives after the media session has applied the new plan.
    pub(in crate::call) fn stop_voicemail_recording(&mut self, legs: &mut Legs, now: Now) {
        let Some(running) = &mut self.running else { return };
        let Some(recording) = running.recording.take() else { return };
        if let Some((extension, since_ms)) = running.mailbox.take()
            && now.steady_ms.saturating_sub(since_ms) >= MESSAGE_MIN_MS
        {
            legs.note(now, Decision::by(DecisionKind::Message, &extension));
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
