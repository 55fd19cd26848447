//! Runs a call flow (IVR) for a call: Tandem answers the caller and executes steps until a phone takes the call.
//! [`tandem_callflow`] defines the steps. This file feeds them events, and `actions` performs their actions.

mod actions;
mod agent_drop;
mod answer;
mod decisions;
pub(super) mod fax;
mod overflows;
pub(super) mod position;
pub(super) mod queue;
mod redirect;
mod survey;
pub(super) mod targets;
pub(super) mod trunk_test;
mod voicemail;
pub(super) mod webhook;

use std::collections::VecDeque;

use fax::T38Policy;
use position::FlowPosition;
use position::phone_test::TestStage;
use tandem_callflow::{Action, Event, MailboxAction, MonitorMode, Prompt, QueueDecision, Span};
use tandem_media::plan::{
    AudioSegment, Clip, ConferenceId, EndId, EndPlan, ListenMode, MediaPlan, ProcessorPlan, SpeakMode,
};
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::sdp::own::Preference;
use tandem_sip::transaction::ServerKey;
use tandem_state as state;
use tandem_state::bounds::truncate_party;
use tandem_state::config::{StoredAudio, VoicemailMessage as VoiceMessage};
use tandem_state::{CallId, Cause, LegId, LegRecord, NodeId, Party};

use super::features::confirmation::name_recording_id;
use super::features::monitoring::monitoring_conference;
use super::leg::Leg;
use super::leg::SignallingPath;
use super::legs::{Due, Legs};
use super::{Call, CheckpointState, Creation, Effect, Output, Phase};
use crate::features::Request;
use crate::machine::Now;
use crate::routing::caller_id::Identity;

/// A call's place in its call flow, if it is in one.
#[derive(Debug, Clone, Default)]
pub(super) struct FlowRunner {
    running: Option<Box<FlowState>>,
    /// The language in which call flows speak numbers.
    language: tandem_callflow::Language,
    left_queue: Option<Box<agent_drop::LeftQueue>>,
    survey: Option<Box<survey::Survey>>,
    /// The number of [`Effect::ResolveTargets`] that have no result yet.
    resolving: u8,
    /// The consultation call whose step the caller has taken over.
    consultation: Option<tandem_state::CallId>,
    /// A dial has failed or lost its node, or a transfer has reached a call flow, and the next targets are not known
    /// yet.
    is_between_legs: bool,
    /// The current step waits for the answer to [`Action::LookUp`] or [`Action::RequestTurn`].
    awaits_fact: bool,
}

/// The call's part in a step's action.
enum FlowOutput {
    Answer,
    Dial {
        to: Vec<String>,
        ring_ms: u64,
    },
    CancelDial,
    Fax(tandem_callflow::Fax),
    ReplaceLeg(LegId),
    /// The flow has ended, and this is why its last dial failed.
    End(Option<Cause>),
}

/// The state of a running call flow.
#[derive(Debug, Clone)]
struct FlowState {
    position: FlowPosition,
    /// The caller ID that is presented to the phones that the flow rings.
    caller_identity: Identity,
    domain: String,
    clip: Option<Clip>,
    clips: u32,
    /// The targets of the current dial need answer confirmation.
    needs_confirmation: bool,
    /// The members of the current ring group that need it.
    confirming: Vec<String>,
    /// The caller hears ringback during the dial. Otherwise the previous audio continues.
    plays_ringback: bool,
    /// The step has set a ring time for the current dial.
    has_ring_time: bool,
    /// A queue event that arrived before the caller was answered.
    pending_queue_event: Option<(String, QueueDecision)>,
    /// The question of the last queue's survey.
    survey: Option<Prompt>,
    /// The caller's membership of a conference.
    participant: Option<ConferenceMembership>,
    /// Set while a fax is in progress.
    t38_policy: Option<T38Policy>,
    /// The current fax has asked a wideband caller to change to G.711.
    has_offered_g711: bool,
    /// The node that hosts the caller's conference, if it is not this one.
    conference_node: Option<NodeId>,
    /// Loop detection: the start of the current window, and the jumps to other call flows in it.
    jumps: (u64, u32),
    overflows: overflows::Overflows,
    /// The number of webhook requests made.
    webhook_requests: u32,
    /// When the step's timer fires.
    wake_ms: Option<u64>,
    /// The media session with the caller is established, so prompts can be played.
    has_media: bool,
    /// The flow's progress has not been checkpointed yet.
    needs_checkpoint: bool,
    /// Why the last dial failed.
    cause: Option<Cause>,
    /// The ID of the recording of the caller that is in progress.
    recording: Option<u128>,
    /// The caller has reached nobody, and has heard no prompt since.
    is_failure_untold: bool,
    /// The number of finished recordings.
    recordings_done: u32,
    /// The caller's remaining voicemail messages, once they are loaded.
    messages: Option<VecDeque<String>>,
    /// The current voicemail message.
    message: Option<String>,
    /// The next event for the step.
    event: Option<Event>,
    /// A dial that waits until the caller is answered and has sent its SDP, with its ring time.
    pending_dial: Option<(Vec<String>, u64)>,
    /// Since when call control holds the caller, which suspends the step's timer.
    held_since_ms: Option<u64>,
    /// The extension for which a message is being recorded, and since when.
    mailbox: Option<(String, u64)>,
    /// The last message was too short to be kept.
    has_discarded_message: bool,
    /// The extensions that have rejected this emergency callback. The DID's normal route finds them busy.
    rejected_by: Vec<String>,
}

/// How the caller takes part in a conference.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct ConferenceMembership {
    conference: ConferenceId,
    says: SpeakMode,
    chimes: bool,
}

/// The prefix of a voicemail message's audio source name in media plans. The message ID follows.
pub const VOICEMAIL_SOURCE_PREFIX: &str = "message ";
/// The prefix of a text-to-speech source name in media plans. The text follows.
pub const SPEECH_SOURCE_PREFIX: &str = "speech ";
/// Like [`SPEECH_SOURCE_PREFIX`], for a text with variables, which must not be stored or logged.
pub const PRIVATE_SPEECH_SOURCE_PREFIX: &str = "private-speech ";
/// The most jumps between call flows within `JUMP_WINDOW_MS`.
const JUMPS_MAX: u32 = 10;
const JUMP_WINDOW_MS: u64 = 10_000;

/// The attempt number of a call flow that has not answered, so that a target that it rings can be attempt 1.
pub(super) const UNNUMBERED: u32 = 0;

/// The prompt name of the ringback tone.
pub(super) const RINGBACK: &str = "ringing";

impl FlowState {
    fn new(position: FlowPosition, caller_identity: Identity, domain: String) -> FlowState {
        let recordings_done = position.recordings_done;

        FlowState {
            position,
            caller_identity,
            domain,
            clip: None,
            clips: 0,
            needs_confirmation: false,
            confirming: Vec::new(),
            plays_ringback: true,
            has_ring_time: false,
            pending_queue_event: None,
            survey: None,
            participant: None,
            t38_policy: None,
            has_offered_g711: false,
            conference_node: None,
            jumps: (0, 0),
            overflows: overflows::Overflows::default(),
            webhook_requests: 0,
            wake_ms: None,
            has_media: false,
            needs_checkpoint: false,
            cause: None,
            recording: None,
            is_failure_untold: false,
            recordings_done,
            messages: None,
            message: None,
            event: None,
            pending_dial: None,
            held_since_ms: None,
            mailbox: None,
            has_discarded_message: false,
            rejected_by: Vec::new(),
        }
    }

    /// The state with which the same caller starts another flow. The counters continue, so that no ID is used twice.
    fn restarted_at(&self, position: FlowPosition) -> FlowState {
        let FlowState { clips, recordings_done, webhook_requests, has_media, .. } = *self;
        let fresh = FlowState::new(position, self.caller_identity.clone(), self.domain.clone());
        FlowState { clips, recordings_done, webhook_requests, has_media, needs_checkpoint: true, ..fresh }
    }

    /// Counts a jump to another call flow. Returns false if the jumps are so frequent that they must be a loop.
    fn count_jump(&mut self, now: Now) -> bool {
        let (first_ms, count) = self.jumps;
        let is_late = now.steady_ms.saturating_sub(first_ms) > JUMP_WINDOW_MS;
        self.jumps = if is_late { (now.steady_ms, 1) } else { (first_ms, count + 1) };
        self.jumps.1 <= JUMPS_MAX
    }

    fn next_message(&mut self) {
        self.message = self.messages.as_mut().and_then(VecDeque::pop_front);
        self.event = Some(Event::NextMessage(self.message.is_some()));
    }

    /// The parts of the state that affect the media plan.
    fn media_state(&self) -> (Option<u32>, Option<u128>, Option<ConferenceMembership>, bool) {
        (
            self.clip.as_ref().map(|clip| clip.id),
            self.recording,
            self.participant.clone(),
            self.t38_policy.is_some(),
        )
    }

    fn play(&mut self, names: impl Iterator<Item = String>, repeats: bool) {
        self.clips = self.clips.wrapping_add(1);
        self.is_failure_untold &= repeats;
        let sources = names.map(|name| AudioSegment { name, samples: None }).collect();
        self.clip = Some(Clip { id: self.clips, segments: sources, repeats });
    }
}

impl FlowRunner {
    pub(super) fn at(position: FlowPosition, caller_identity: Identity, domain: String) -> FlowRunner {
        FlowRunner {
            running: Some(Box::new(FlowState::new(position, caller_identity, domain))),
            ..FlowRunner::default()
        }
    }

    /// Starts a flow for a caller whose media session is already established.
    pub(super) fn start_with_media(
        &mut self,
        position: FlowPosition,
        caller_identity: Identity,
        domain: String,
    ) {
        let fresh = FlowState::new(position, caller_identity, domain);
        self.running = Some(Box::new(FlowState { has_media: true, ..fresh }));
    }

    /// Replaces the running flow with another for the same caller.
    pub(super) fn restart_at(&mut self, position: FlowPosition) {
        self.running = self.running.take().map(|running| Box::new(running.restarted_at(position)));
    }

    /// Ends the flow, and returns the tenant's domain if one was running.
    pub(super) fn stop(&mut self) -> Option<String> {
        self.running.take().map(|running| running.domain)
    }

    pub(super) fn is_running(&self) -> bool {
        self.running.is_some()
    }

    pub(super) fn position(&self) -> Option<&FlowPosition> {
        self.running.as_ref().map(|running| &running.position)
    }

    pub(super) fn program(&self) -> Option<state::Program> {
        self.running.as_deref().map(|running| running.position.to_program(running.recordings_done))
    }

    /// Whether further targets are about to ring.
    pub(super) fn is_resolving(&self) -> bool {
        self.resolving > 0
    }

    /// Whether the step waits for targets or a fact, and so may have put off its checkpoint.
    pub(super) fn awaits_node(&self) -> bool {
        self.is_resolving() || self.awaits_fact
    }

    pub(super) fn has_media(&self) -> bool {
        self.running.as_ref().is_some_and(|running| running.has_media)
    }

    /// Keeps the step from ringing further targets.
    pub(super) fn stop_timer(&mut self) {
        self.running.iter_mut().for_each(|running| running.wake_ms = None);
    }

    /// Notes that the flow's progress needs a checkpoint.
    pub(super) fn mark_changed(&mut self) {
        self.running.iter_mut().for_each(|running| running.needs_checkpoint = true);
    }

    /// Presents this leg's party to the phones that ring from now on.
    pub(super) fn present_caller(&mut self, caller: &Leg) {
        self.running
            .iter_mut()
            .for_each(|running| running.caller_identity = caller.party.identity(&running.domain));
    }

    pub(super) fn rename_caller(&mut self, name: &str) {
        self.running.iter_mut().for_each(|running| name.clone_into(&mut running.caller_identity.name));
    }

    /// The node that hosts the caller's conference, if it is not this one.
    pub(super) fn conference_node(&self) -> Option<NodeId> {
        self.running.as_ref()?.conference_node
    }

    pub(super) fn set_conference_node(&mut self, node: Option<NodeId>) {
        // A step that restarts after a takeover has not joined its conference again yet.
        let is_member = |running: &&mut Box<FlowState>| running.participant.is_some() || !running.has_media;
        let running = self.running.as_mut().filter(|running| is_member(running) || node.is_none());
        running.into_iter().for_each(|running| running.conference_node = node);
    }
}

impl FlowRunner {
    /// The caller's conference, if any.
    pub(super) fn conference(&self, legs: &Legs) -> Option<&ConferenceId> {
        let running = self.running.as_deref().filter(|_| legs.is_in_flow())?;
        running.participant.as_ref().map(|participant| &participant.conference)
    }

    pub(super) fn wake_ms(&self, legs: &Legs) -> Option<u64> {
        let is_running = matches!(legs.phase, Phase::InFlow { .. } | Phase::Dialling { .. });
        self.running.as_ref().filter(|running| is_running && running.held_since_ms.is_none())?.wake_ms
    }

    /// Suspends the step's timer while call control holds the caller.
    pub(super) fn follow_hold(&mut self, legs: &Legs, now: Now) {
        let Some(running) = &mut self.running else { return };
        if legs.caller.control.is_on_hold {
            running.held_since_ms.get_or_insert(now.steady_ms);
        } else if let Some(since_ms) = running.held_since_ms.take() {
            running.wake_ms =
                running.wake_ms.map(|at_ms| at_ms.saturating_add(now.steady_ms.saturating_sub(since_ms)));
        }
    }

    /// Notes that the proposal being made includes the flow's progress.
    pub(super) fn mark_progress_proposed(&mut self) {
        self.running.iter_mut().for_each(|running| running.needs_checkpoint = false);
    }
}

impl Call {
    /// Starts the call flow, or resumes it at the previous owner's position.
    pub(super) fn enter_flow(&mut self, now: Now) {
        let output_count = self.legs.outputs.len();
        self.legs.emit(Output::RegisterLeg(self.legs.caller.id));
        self.legs.wait_for_targets(now, self.legs.ring_ms());
        self.run_step(now, Event::Started);
        if self.legs.creation != Creation::Pending {
            self.flow.mark_changed();
            return self.checkpoint_progress();
        }
        let command = self.record().create_command();
        let propose = Effect::Propose { kind: super::Proposal::Create, command: Box::new(command) };
        self.legs.outputs.insert(output_count, propose.into());
        if let Phase::AnsweringLocally { is_proposed } = &mut self.legs.phase {
            *is_proposed = true;
        }
        self.flow.mark_progress_proposed();
    }

    /// Resumes an answered caller's flow after a takeover. The current step restarts, and the legs that the previous
    /// owner rang are cancelled.
    pub(super) fn resume_flow(&mut self, now: Now, ringing_legs: Vec<(LegRecord, SignallingPath)>) {
        let Some(running) = &mut self.flow.running else { return };
        running.needs_checkpoint = true;

        self.attempts.end_unanswered(now, Cause::NodeLost);
        self.flow.is_between_legs = !ringing_legs.is_empty();
        self.legs.cancel_previous_legs(now, ringing_legs);
        self.run_step(now, Event::Started);
    }

    /// Takes the tenant's settings. A flow's first step may have started already, but it speaks no number.
    pub fn follow_tenant(&mut self, view: &state::State) {
        let tenant = self.legs.info.tenant;
        self.flow.language = view.language_of(tenant);
        let code = state::config::CodeTable::of(view, tenant).code(state::config::Feature::AttendedTransfer);
        self.transfers.set_attended_code(code.unwrap_or_default().to_owned());
        self.recorder.set_announces(view.tenant(tenant).is_some_and(|own| own.announce_recording.is_some()));
    }

    /// Passes an event to the current step and performs the resulting actions.
    pub(super) fn run_step(&mut self, now: Now, mut event: Event) {
        let Some(running) = &mut self.flow.running else { return };
        if matches!(event, Event::RingTurn(_)) {
            running.overflows.end_loop(running.position.current_group().as_deref(), &mut event);
        }
        let before = running.media_state();
        self.flow.awaits_fact &= !matches!(event, Event::Fact(_) | Event::RingTurn(_) | Event::Started);
        running.event = Some(event);
        while let Some((running, event)) = self.flow.running.as_mut().and_then(|running| {
            let event = running.event.take()?;
            Some((running, event))
        }) {
            let FlowPosition { flow, progress, .. } = &mut running.position;
            progress.set_language(self.flow.language);
            let (first, is_start) = (progress.step().to_owned(), event == Event::Started);
            let actions = progress.handle_event(&flow.steps, event);
            for decision in running.position.decisions(&first, is_start, &actions) {
                self.legs.note(now, decision);
            }
            for action in actions {
                self.perform_action(now, action);
                if matches!(self.legs.phase, Phase::Ending { .. } | Phase::Over) {
                    return;
                }
            }
        }
        if self.legs.is_in_flow() && self.flow.running.as_deref().map(FlowState::media_state) != Some(before)
        {
            self.set_media();
        }
        self.checkpoint_progress();
    }

    fn perform_action(&mut self, now: Now, action: Action) {
        if matches!(action, Action::Play(_) | Action::Speak(_)) {
            self.complete_transfer_at_voicemail(now);
        }
        match self.flow.perform(&mut self.legs, now, action) {
            None => {}
            Some(FlowOutput::Answer)
                if self.flow.position().and_then(FlowPosition::test_side)
                    == Some(trunk_test::TestSide::Ringing) =>
            {
                self.legs.send_provisional(now, 180, None)
            }
            Some(FlowOutput::Answer) => self.answer_locally(now),
            Some(FlowOutput::Dial { to, ring_ms }) => self.resolve_targets(now, to, ring_ms),
            Some(FlowOutput::CancelDial) => self.legs.request(Due::DialFailed(Cause::Cancelled)),
            Some(FlowOutput::Fax(fax)) => self.begin_fax(now, fax),
            Some(FlowOutput::ReplaceLeg(leg)) => self.replace_in_other_call(now, leg),
            Some(FlowOutput::End(cause)) if self.transfers.is_active() => {
                self.on_transfer_failed(now, cause.unwrap_or(Cause::NoAnswer));
            }
            // An answered caller gets no SIP status, so it returns to its transferor or a prompt tells of the failure.
            Some(FlowOutput::End(cause)) if self.legs.caller.dialog.is_confirmed() => {
                let has_failed = self.flow.running.as_ref().is_some_and(|running| running.is_failure_untold);
                match FlowPosition::failure_announcement().filter(|_| has_failed) {
                    Some(_) if self.transfers.reopen() => {
                        self.on_transfer_failed(now, cause.unwrap_or(Cause::NoAnswer))
                    }
                    Some(announcement) => self.restart_flow_at(now, announcement),
                    None => self.finish(now, Cause::NormalClearing),
                }
            }
            Some(FlowOutput::End(cause)) => self.finish(now, cause.unwrap_or(Cause::Declined)),
        }
    }

    /// Routes a DTMF digit to answer confirmation, the call flow or the in-call feature codes.
    pub(super) fn on_dtmf(&mut self, now: Now, end: EndId, digit: char, is_withheld: bool) {
        if self.transfers.on_consultation_key(&mut self.legs, end, digit) {
            return;
        }
        if let Some(confirming) = self.legs.confirming_leg_at(end) {
            return self.on_confirmation_dtmf(now, confirming, digit);
        }
        if self.flow.position().and_then(FlowPosition::test_side).is_some() {
            return self.legs.emit(Effect::TestDigit(digit));
        }
        if self.legs.is_in_flow() && end == self.legs.caller.media.end {
            let callee =
                self.flow.early_callee(&self.legs, &self.dialling).filter(|callee| callee.has_own_codec());
            if let Some(id) =
                callee.map(|callee| callee.id).filter(|_| !self.dialling.is_early_audio_one_way())
            {
                self.legs.send_dtmf_in_media(id, digit);
            }
            if let Some(running) = &mut self.flow.running {
                running.position.allow_return(self.legs.info.tenant);
                running.overflows.forget();
            }
            return self.run_step(now, Event::Digit(digit));
        }
        let mut legs = self.legs.confirmed_legs();
        if let Some(id) = legs.find(|leg| leg.media.end == end).map(|leg| leg.id) {
            drop(legs);
            let is_converted = self.legs.converts_dtmf_of(id, self.monitoring.as_ref());
            self.on_in_call_dtmf(now, id, digit, !is_converted && !is_withheld);
        }
    }

    /// A clip has played to its end.
    pub(super) fn on_played(&mut self, now: Now, clip: u32) {
        if self.recorder.on_announcement_played(&mut self.legs, clip)
            || self.control.on_playback_ended(&mut self.legs, clip)
        {
            return;
        }
        self.follow_up(now);
        let is_present =
            |running: &FlowState| running.clip.as_ref().is_some_and(|present| present.id == clip);
        if self.legs.is_in_flow() && self.flow.running.as_deref().is_some_and(is_present) {
            if let Some(running) =
                self.flow.running.as_mut().filter(|one| one.position.test_stage() == Some(TestStage::Echo))
            {
                running.clip = None;
                self.legs.request(Due::Media);
            }
            self.run_step(now, Event::Played);
        }
    }

    pub(super) fn on_step_timer(&mut self, now: Now) {
        if self.flow.wake_ms(&self.legs).is_some_and(|at| now.steady_ms >= at) {
            self.flow.running.iter_mut().for_each(|running| running.wake_ms = None);
            self.run_step(now, Event::TimerExpired);
        }
    }

    /// Checkpoints the flow's progress, if it has changed and the call is in the replicated state.
    pub(super) fn checkpoint_progress(&mut self) {
        let can_checkpoint = self.legs.creation == Creation::Created
            && matches!(self.legs.phase, Phase::InFlow { .. } | Phase::Dialling { .. });
        // A party whom the next step rings again must not be idle in between, or a queue would ring too.
        self.flow.is_between_legs &= self.flow.is_resolving() || self.flow.awaits_fact;
        if can_checkpoint
            && !self.flow.is_between_legs
            && self.flow.running.as_ref().is_some_and(|running| running.needs_checkpoint)
        {
            self.flow.mark_progress_proposed();
            self.checkpoint(None);
        }
    }
}
