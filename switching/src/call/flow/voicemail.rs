//! Performs a call flow's mailbox actions, and records voicemail.

use super::*;

impl Call {
    pub(super) fn perform_mailbox_action(&mut self, mail: MailboxAction) {
        let Some(running) = &mut self.flow_state else { return };
        let is_deleted = match mail {
            MailboxAction::Next if running.messages.is_none() => {
                // Use the current caller, who may not be the original one. A caller on a trunk has no mailbox, whatever
                // its caller ID.
                let of = self.caller_extension().unwrap_or_default();
                return self.emit(Request::ListVoicemail(of));
            }
            MailboxAction::Next => return running.next_message(),
            MailboxAction::MarkHeard => false,
            MailboxAction::Delete => true,
        };
        if let Some(id) = running.message.clone() {
            self.emit(Request::UpdateVoicemail { id, is_deleted });
        }
    }

    /// Receives the IDs of the caller's voicemail messages, new ones first.
    pub(in crate::call) fn on_voicemail_list(&mut self, now: Now, messages: Vec<String>) {
        let Some(running) = self.flow_state.as_mut().filter(|running| running.messages.is_none()) else {
            return;
        };
        running.messages = Some(messages.into());
        running.next_message();
        if let Some(event) = running.event.take() {
            self.run_step(now, event);
        }
    }

    /// Starts recording a voicemail message for this extension.
    pub(super) fn record_voicemail(&mut self, now: Now, extension: String) {
        let Some(running) = &mut self.flow_state else { return };
        let (recording, number) =
            (self.id.0.wrapping_add(running.recordings_done.into()), running.recordings_done);
        running.recording = Some(recording);
        let Party { number: from, name } = truncate_party(&self.caller.party);
        let message = VoiceMessage {
            id: VoiceMessage::id_of(self.start, self.id, number),
            extension,
            from,
            name,
            time: now.cluster,
            call: self.id,
            ..VoiceMessage::default()
        };
        let metadata = Box::new(StoredAudio::Message(message));
        self.emit(Effect::Record { recording, epoch: self.epoch, metadata });
    }

    /// Ends the recording. Its last second arrives after the media session has applied the new plan.
    pub(in crate::call) fn stop_voicemail_recording(&mut self) {
        let Some(running) = &mut self.flow_state else { return };
        let Some(recording) = running.recording.take() else { return };
        if recording != name_recording_id(self.id) {
            running.recordings_done += 1;
            self.emit(Effect::RecordingEnded(recording));
        }
    }
}
