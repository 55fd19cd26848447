//! Performs the actions of a call flow's steps.

use super::*;

impl FlowRunner {
    /// Performs the flow's own part of an action.
    pub(super) fn perform(&mut self, legs: &mut Legs, now: Now, action: Action) -> Option<FlowOutput> {
        let running = self.running.as_mut()?;
        // These serve the caller without a prompt.
        running.is_failure_untold &=
            !matches!(action, Action::JoinConference { .. } | Action::Fax(_) | Action::Stream(_));
        match action {
            Action::Play(prompts) => {
                running.wake_ms = None;
                let sources: Vec<String> =
                    prompts.iter().filter_map(|one| running.source_of(legs, one)).collect();
                running.play(sources.into_iter(), false);
                return Some(FlowOutput::Answer);
            }
            Action::PlayLoop(prompts) => {
                running.wake_ms = None;
                running.play(prompts.iter().map(Prompt::name).map(str::to_owned), true);
                return Some(FlowOutput::Answer);
            }
            Action::PlayMessage(before, after) => {
                let message = running.message.as_ref().map(|id| format!("{VOICEMAIL_SOURCE_PREFIX}{id}"));
                let names = [Some(before.name().to_owned()), message, Some(after.name().to_owned())];
                running.wake_ms = None;
                running.play(names.into_iter().flatten(), false);
                return Some(FlowOutput::Answer);
            }
            Action::Speak(utterance) => {
                let prefix =
                    if utterance.is_private { PRIVATE_SPEECH_SOURCE_PREFIX } else { SPEECH_SOURCE_PREFIX };
                running.wake_ms = None;
                running.play([format!("{prefix}{}", utterance.text)].into_iter(), false);
                return Some(FlowOutput::Answer);
            }
            Action::Mailbox(mail) => self.perform_mailbox_action(legs, now, mail),
            Action::StopPlayback => running.clip = None,
            Action::SetTimer(Span(ms)) => running.wake_ms = Some(now.steady_ms.saturating_add(ms)),
            Action::Dial { to, ring, is_screened: requires_confirmation, plays_ringback } => {
                (running.needs_confirmation, running.plays_ringback) =
                    (requires_confirmation, plays_ringback);
                running.has_ring_time = ring.is_some();
                let ring_ms = ring.map_or(legs.ring_ms(), |Span(ms)| ms);
                return Some(FlowOutput::Dial { to, ring_ms });
            }
            Action::Record(extension) => self.record_voicemail(legs, now, extension),
            Action::RecordName => {
                running.recording = Some(name_recording_id(legs.info.id));
                legs.emit(Effect::RecordName);
            }
            Action::LookUp(lookup) => {
                self.awaits_fact = true;
                // A withheld number stays so, although the carrier may have asserted it.
                let caller = if legs.caller.party.is_private() {
                    state::config::ANONYMOUS
                } else {
                    legs.caller.party.number.as_str()
                };
                let caller = caller.to_owned();
                legs.emit(Request::LookUp { lookup, caller });
            }
            Action::QueryQueue(name) => {
                let priority = running.position.current_queue().map_or(0, |(_, priority)| priority);
                legs.emit(Request::QueueStatus(name, priority));
            }
            Action::FindExtension(search) => legs.emit(Request::FindExtension(search)),
            Action::RequestTurn(wanted) => {
                // A group in which nobody is logged in ends without any dial.
                running.cause.get_or_insert(Cause::NotRegistered);
                running.is_failure_untold = true;
                self.awaits_fact = true;
                legs.emit(Request::RingTurn(wanted));
            }
            Action::NoteMembers { confirming, .. } => running.confirming.extend(confirming),
            Action::Overflow { group, .. } => {
                (running.wake_ms, running.confirming) = (None, Vec::new());
                running.overflows.note(group);
            }
            Action::LeaveQueue { queue, outcome, .. } => {
                // The agents' failures must not choose a mailbox's greeting.
                (running.wake_ms, running.cause, running.needs_checkpoint) = (None, None, true);
                running.overflows.note_queue(&queue, &outcome);
            }
            Action::StopRinging => legs.end_ring_time(now.steady_ms),
            // Targets that are being resolved would ring for the next step.
            Action::CancelDial => {
                let rings = self.resolving == 0 && legs.callees.iter().any(Leg::is_open_attempt);
                return rings.then_some(FlowOutput::CancelDial);
            }
            Action::ChangeSetting(setting) => {
                legs.emit(Request::ChangeSetting { setting, extension: legs.caller_extension() })
            }
            Action::RequestAdmission { conference, pin } => {
                legs.emit(Request::JoinConference { conference, pin, extension: legs.caller_extension() });
            }
            Action::JoinConference { conference, is_muted, chimes } => {
                let conference = ConferenceId(format!("{}/{conference}", legs.info.tenant).into());
                let says = if is_muted { SpeakMode::Nothing } else { SpeakMode::All };
                running.participant = Some(ConferenceMembership { conference, says, chimes });
                return Some(FlowOutput::Answer);
            }
            Action::LeaveConference => running.participant = None,
            Action::Fax(fax) => return Some(FlowOutput::Fax(fax)),
            Action::Stream(stream) if stream.listen_only => {}
            Action::Stream(_) => {
                running.clip = None;
                return Some(FlowOutput::Answer);
            }
            Action::StreamDigit(digit) => legs.emit(Effect::StreamDigit(digit)),
            Action::FindMonitorTarget(of) => {
                let resumes = running.position.monitored_call();
                legs.emit(Request::Monitor { target: of, extension: legs.caller_extension(), resumes });
            }
            Action::Monitor { call, mode } => {
                let says = match mode {
                    MonitorMode::Listen => SpeakMode::Nothing,
                    MonitorMode::Whisper => SpeakMode::Whisper,
                    MonitorMode::Barge => SpeakMode::All,
                };
                running.participant = Some(ConferenceMembership {
                    conference: monitoring_conference(CallId(call)),
                    says,
                    chimes: false,
                });
                return Some(FlowOutput::Answer);
            }
            Action::ReplaceLeg(leg) => return Some(FlowOutput::ReplaceLeg(LegId(leg))),
            Action::ControlConference(order) => legs.emit(Request::ControlConference(order)),
            Action::SendWebhook(question) => self.send_webhook(legs, question),
            Action::StopRecording => self.stop_voicemail_recording(legs, now),
            Action::GetLocalTime => running.event = Some(Event::LocalTime(running.position.local_time(now))),
            Action::Checkpoint => running.needs_checkpoint = true,
            Action::Enter { .. } => {
                (running.wake_ms, running.participant, running.t38_policy, running.needs_checkpoint) =
                    (None, None, None, true);
                running.pending_dial = None;
                running.confirming.clear();
                legs.caller.withdraw_t38();
                if running.position.test_stage() == Some(TestStage::Move) {
                    legs.emit(Effect::MoveElsewhere);
                }
            }
            // These have already been turned into other actions.
            Action::PrepareWebhook(..)
            | Action::Say(_)
            | Action::PrepareSpeech(_)
            | Action::SetVariable(..) => {}
            Action::End(outcome) => {
                running.is_failure_untold |= running.position.is_at_queue() && outcome != "called_back";
                return Some(FlowOutput::End(running.cause));
            }
        }
        None
    }
}
