//! Runs a call flow (IVR) for a call: Tandem answers the caller and executes steps until a phone takes the call.
//! [`tandem_callflow`] defines the steps. This file feeds them events and performs their actions.

pub(super) mod position;
pub(super) mod queue;
pub(super) mod targets;
pub(super) mod webhook;

use std::collections::VecDeque;
use std::sync::Arc;

use tandem_callflow::{Event, Joins, Mail, Prompt, Span, Turn, Wish};
use tandem_media::plan::{Clip, EndId, EndPlan, Hears, MediaPlan, NodePlan, RoomId, Says, Sound};
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::transaction::ServerKey;
use tandem_state as state;
use tandem_state::bounds::cut_party;
use tandem_state::config::{Message as VoiceMessage, Taken};
use tandem_state::{CallId, Cause, LegId, LegRecord, NodeId, Party};

use super::failover::retarget::{Refresh, Way};
use super::features::confirmation::name_of;
use super::features::fax::Faxing;
use super::features::monitoring::room_of;
use super::leg::{Hold, Leg, Stage};
use super::{Call, Chore, Creation, Output, Phase, Telling};
use crate::features::Request;
use crate::machine::Now;
use crate::routing::caller_id::Identity;
use position::Place;

/// The state of a running call flow.
#[derive(Debug, Clone)]
pub(super) struct Running {
    pub(super) place: Place,
    /// The caller ID that is presented to the phones that the flow rings.
    pub(super) shown: Identity,
    pub(super) domain: String,
    pub(super) clip: Option<Clip>,
    clips: u32,
    /// The targets of the current dial need answer confirmation.
    asks: bool,
    /// The caller hears ringback during the dial. Otherwise the previous audio continues.
    pub(super) is_ringing_heard: bool,
    /// A queue event that arrived before the caller was answered.
    pub(super) turn: Option<Turn>,
    /// The caller's membership of a conference.
    pub(super) seat: Option<Seat>,
    /// Set while a fax is in progress.
    pub(super) faxing: Option<Faxing>,
    /// The node that hosts the caller's conference, if it is not this one.
    pub(super) meets_at: Option<NodeId>,
    /// Loop detection: the start of the current window, and the jumps to other call flows in it.
    led: (u64, u32),
    /// The number of webhook requests made.
    pub(super) questions: u32,
    /// When the step's timer fires.
    wake_ms: Option<u64>,
    /// The media session with the caller is established, so prompts can be played.
    pub(super) is_heard: bool,
    /// The flow's progress has not been checkpointed yet.
    pub(super) is_news: bool,
    /// Why the last dial failed.
    pub(super) cause: Option<Cause>,
    /// The ID of the recording of the caller that is in progress.
    recording: Option<u128>,
    /// The number of finished recordings.
    recorded: u32,
    /// The caller's remaining voicemail messages, once they are loaded.
    messages: Option<VecDeque<String>>,
    /// The current voicemail message.
    message: Option<String>,
    /// The next event for the step.
    event: Option<Event>,
    /// The party whose phone last redirected the call with a 3xx, and the number of redirects.
    pub(super) redirected: (Option<Party>, u32),
}

/// How the caller takes part in a conference.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Seat {
    room: RoomId,
    says: Says,
    chimes: bool,
}

/// The prefix of a voicemail message's audio source name in media plans. The message ID follows.
pub const MESSAGE: &str = "message ";
/// The most jumps between call flows within `JUMP_WINDOW_MS`.
const LED_MAX: u32 = 10;
const LED_MS: u64 = 10_000;

/// The attempt number of a call flow that has not answered, so that a target that it rings can be attempt 1.
pub(super) const UNNUMBERED: u32 = 0;

/// The prompt name of the ringback tone.
pub(super) const RINGING: &str = "ringing";

impl Running {
    pub(super) fn new(place: Place, shown: Identity, domain: String) -> Running {
        let recorded = place.recorded;
        Running {
            place,
            shown,
            domain,
            clip: None,
            clips: 0,
            asks: false,
            is_ringing_heard: true,
            turn: None,
            seat: None,
            faxing: None,
            meets_at: None,
            led: (0, 0),
            questions: 0,
            wake_ms: None,
            is_heard: false,
            is_news: false,
            cause: None,
            recording: None,
            recorded,
            messages: None,
            message: None,
            event: None,
            redirected: (None, 0),
        }
    }

    /// A flow for a caller whose media session is already established.
    pub(super) fn listening(place: Place, shown: Identity, domain: String) -> Running {
        Running { is_heard: true, ..Running::new(place, shown, domain) }
    }

    /// Whether this leg needs answer confirmation. It also does if a phone that the flow rang redirected the call to
    /// the PSTN.
    pub(super) fn is_asked(&self, leg: &Leg) -> bool {
        let is_sent_on = leg.line.is_some() && self.redirected.0.is_some() && !self.place.is_put_through();
        self.asks || (is_sent_on && self.is_heard)
    }

    /// Counts a jump to another call flow. Returns false if the jumps are so frequent that they must be a loop.
    pub(super) fn may_be_led_on(&mut self, now: Now) -> bool {
        let (first_ms, count) = self.led;
        let is_late = now.steady_ms.saturating_sub(first_ms) > LED_MS;
        self.led = if is_late { (now.steady_ms, 1) } else { (first_ms, count + 1) };
        self.led.1 <= LED_MAX
    }

    pub(super) fn redirects(&self) -> u32 {
        self.redirected.1
    }

    pub(super) fn redirected_by(&mut self, party: Party) {
        self.redirected = (Some(party), self.redirected.1 + 1);
    }

    pub(super) fn domain(self) -> String {
        self.domain
    }

    /// The flow's position as the replicated state stores it.
    pub(super) fn record(&self) -> state::Program {
        let Place { flow, progress, payer, .. } = &self.place;
        let kind = state::StepKind::Named(progress.stand().clone());
        let step = state::Step { id: progress.step().to_owned(), kind };
        state::Program {
            flow: flow.name.clone(),
            path: vec![step],
            recorded: self.recorded,
            payer: payer.clone().map(Box::new),
        }
    }

    fn turn_to_next_message(&mut self) {
        self.message = self.messages.as_mut().and_then(VecDeque::pop_front);
        self.event = Some(Event::Mail(self.message.is_some()));
    }

    /// The parts of the state that affect the media plan.
    fn media(&self) -> (Option<u32>, Option<u128>, Option<Seat>, bool) {
        (self.clip.as_ref().map(|clip| clip.id), self.recording, self.seat.clone(), self.faxing.is_some())
    }

    pub(super) fn play(&mut self, names: impl Iterator<Item = String>, repeats: bool) {
        self.clips = self.clips.wrapping_add(1);
        let sounds = names.map(|name| Sound { name, samples: None }).collect();
        self.clip = Some(Clip { id: self.clips, sounds, repeats });
    }
}

impl Call {
    /// Starts the call flow, or resumes it at the previous owner's position.
    pub(super) fn enter_flow(&mut self, now: Now) {
        let said = self.outputs.len();
        self.put(Output::Listen(self.caller.id));
        self.wait_for_targets(now, self.settings.ring_ms);
        self.run(now, Event::Began);
        if self.create != Creation::Pending {
            self.running.iter_mut().for_each(|running| running.is_news = true);
            return self.tell_progress();
        }
        let command = self.create_command();
        let propose = Chore::Propose { what: super::Proposal::Create, command: Box::new(command) };
        self.outputs.insert(said, propose.into());
        if let Phase::Greeting { is_told } = &mut self.phase {
            *is_told = true;
        }
        self.is_told();
    }

    /// Resumes an answered caller's flow after a takeover. The current step restarts, and the legs that the previous
    /// owner rang are cancelled.
    pub(super) fn go_on_in_flow(&mut self, now: Now, rang: Vec<(LegRecord, Way)>) {
        let Some(running) = &mut self.running else { return };
        running.is_news = true;
        self.keeps_invite = true;
        self.end_tries(now, Cause::NodeLost);
        self.stop_ringing(rang);
        self.run(now, Event::Began);
    }

    /// Whether the caller is answered and in a call flow.
    pub(super) fn is_served(&self) -> bool {
        let is_up = matches!(self.phase, Phase::Served { .. } | Phase::Dialling { .. });
        is_up && self.running.is_some() && self.caller.stage == Stage::Confirmed
    }

    /// Whether the caller is answered, by a phone or by Tandem.
    pub(super) fn is_up(&self) -> bool {
        matches!(self.phase, Phase::Talking { .. }) || self.is_served()
    }

    /// Passes an event to the current step and performs the resulting actions.
    pub(super) fn run(&mut self, now: Now, event: Event) {
        let Some(running) = &mut self.running else { return };
        let before = running.media();
        running.event = Some(event);
        while let Some((running, event)) = self.running.as_mut().and_then(|running| {
            let event = running.event.take()?;
            Some((running, event))
        }) {
            let Place { flow, progress, .. } = &mut running.place;
            for wish in progress.take(&flow.steps, event) {
                self.grant(now, wish);
                if matches!(self.phase, Phase::Ending { .. } | Phase::Over) {
                    return;
                }
            }
        }
        if self.is_served() && self.running.as_deref().map(Running::media) != Some(before) {
            self.set_media();
        }
        self.tell_progress();
    }

    fn grant(&mut self, now: Now, wish: Wish) {
        let Some(running) = &mut self.running else { return };
        match wish {
            Wish::Play(prompts) => {
                running.wake_ms = None;
                running.play(prompts.iter().map(Prompt::name).map(str::to_owned), false);
                self.answer_here(now);
            }
            Wish::PlayOn(prompts) => {
                running.wake_ms = None;
                running.play(prompts.iter().map(Prompt::name).map(str::to_owned), true);
                self.answer_here(now);
            }
            Wish::PlayMessage(before, after) => {
                let message = running.message.as_ref().map(|id| format!("{MESSAGE}{id}"));
                let names = [Some(before.name().to_owned()), message, Some(after.name().to_owned())];
                running.wake_ms = None;
                running.play(names.into_iter().flatten(), false);
                self.answer_here(now);
            }
            Wish::Mail(mail) => self.see_to_mail(mail),
            Wish::Hush => running.clip = None,
            Wish::Wake(Span(ms)) => running.wake_ms = Some(now.steady_ms.saturating_add(ms)),
            Wish::Dial { to, ring, is_asked, is_heard } => {
                (running.asks, running.is_ringing_heard) = (is_asked, is_heard);
                let ring_ms = ring.map_or(self.settings.ring_ms, |Span(ms)| ms);
                self.seek(now, to, ring_ms);
            }
            Wish::Record(extension) => self.record(now, extension),
            Wish::RecordName => {
                running.recording = Some(name_of(self.id));
                self.put(Chore::RecordName);
            }
            Wish::Queue(name) => self.put(Request::QueueStatus(name)),
            Wish::Set(setting) => self.put(Request::ChangeSetting(setting)),
            Wish::Knock { room, pin } => {
                self.put(Request::JoinConference { room, pin, extension: self.own_number() });
            }
            Wish::Sit { room, is_muted, chimes } => {
                let room = RoomId(format!("{}/{room}", self.tenant).into());
                let says = if is_muted { Says::Nothing } else { Says::All };
                running.seat = Some(Seat { room, says, chimes });
                self.answer_here(now);
            }
            Wish::Rise => running.seat = None,
            Wish::Fax(fax) => self.begin_fax(now, fax),
            Wish::Observe(of) => {
                self.put(Request::Monitor { target: of, extension: self.own_number() });
            }
            Wish::Join { call, joins } => {
                let says = match joins {
                    Joins::Listens => Says::Nothing,
                    Joins::Whispers => Says::Aside,
                    Joins::Speaks => Says::All,
                };
                running.seat = Some(Seat { room: room_of(CallId(call)), says, chimes: false });
                self.answer_here(now);
            }
            Wish::TakeOver(leg) => self.take_place_of(now, LegId(leg)),
            Wish::Order(order) => self.put(Request::ControlConference(order)),
            Wish::Question(question) => self.ask_server(question),
            Wish::StopRecording => self.stop_recording(),
            Wish::Time => running.event = Some(Event::Time(running.place.clock(now))),
            Wish::Note => running.is_news = true,
            Wish::Enter { .. } => {
                (running.wake_ms, running.seat, running.faxing, running.is_news) = (None, None, None, true);
                // A phone that redirected the call does not pay for the next step.
                running.redirected.0 = None;
                self.caller.withdraw_t38();
            }
            // These have already been turned into other actions.
            Wish::Ask(..) | Wish::Say(_) | Wish::Keep(..) => {}
            Wish::End(_) => {
                let unanswered = running.cause.unwrap_or(Cause::Declined);
                let was_answered = self.caller.stage == Stage::Confirmed;
                self.finish(now, if was_answered { Cause::NormalClearing } else { unanswered });
            }
        }
    }

    /// The caller's conference, if any.
    pub(super) fn room(&self) -> Option<&RoomId> {
        let running = self.running.as_deref().filter(|_| self.is_served())?;
        running.seat.as_ref().map(|seat| &seat.room)
    }

    // ---- the caller ----

    /// Answers the caller locally, unless it is already answered. The 200 waits for the checkpoint to commit.
    pub(super) fn answer_here(&mut self, now: Now) {
        self.offer_switchover(now);
        if !matches!(self.caller.stage, Stage::Invited { .. }) || matches!(self.phase, Phase::Greeting { .. })
        {
            return;
        }
        if self.summons.is_some() {
            // An originated call has no caller yet to play anything to.
            return self.finish(now, Cause::NoAnswer);
        }
        let accepts_t38 = self.accepts_t38();
        if self.caller.speak().or_else(|| accepts_t38.then(|| self.caller.answer_t38())?).is_none() {
            return self.finish(now, Cause::MediaNotAcceptable);
        }
        self.caller.note_own_codec();
        self.attempt.number = self.next_attempt();
        self.answer_attempt(now);
        self.phase = Phase::Greeting { is_told: false };
        if self.create == Creation::Created && self.telling == Telling::Nothing {
            self.propose_answer();
        }
    }

    /// The media session with the caller is established: starts the playback.
    pub(super) fn is_listening(&mut self, now: Now) {
        let Some(running) = &mut self.running else { return };
        running.is_heard = true;
        if running.faxing.is_some() {
            self.offer_switchover(now);
        }
        self.set_media();
    }

    /// Handles the caller's ACK to a local 2xx. With a delayed offer, the ACK carries the SDP answer.
    pub(super) fn greeted(&mut self, now: Now, answer: Option<Arc<str>>) {
        if self.caller.media.remote.is_none() {
            if answer.is_none() {
                return self.finish(now, Cause::MediaNotAcceptable);
            }
            self.caller.media.remote = answer;
            self.caller.note_own_codec();
        } else if answer.is_some() && self.caller.t38().is_some() {
            self.caller.media.remote = answer;
        }
        self.is_listening(now);
    }

    /// Answers a re-INVITE or UPDATE locally, for a caller in a call flow or for a transcoded leg. A re-INVITE without
    /// SDP gets an offer.
    pub(super) fn offered_here(&mut self, now: Now, id: LegId, key: ServerKey, request: &Message) {
        let (product, is_invite) = (self.settings.product.clone(), *request.method() == Method::Invite);
        let accepts_t38 = self.accepts_t38();
        let Some(leg) = self.leg(id) else { return };
        if leg.awaits_ack() || matches!(leg.refresh, Refresh::Asked { .. }) {
            return self.refuse(id, key, request, 491, None);
        }
        let Some(local) = leg.reply_to(super::signalling::messages::description(request), accepts_t38) else {
            return self.refuse(id, key, request, 488, None);
        };
        leg.refresh_target(request);
        let response = leg.response(request, 200, None, Some(&local), &product);
        let Some(message) = response else { return self.refuse(id, key, request, 500, None) };
        if is_invite {
            leg.await_ack(now.steady_ms, key.clone(), message.clone(), request.cseq().number);
        }
        leg.note_own_codec();
        self.put(Output::Respond { key, message });
        let note = self.update_hold();
        self.set_media();
        self.checkpoint(note);
    }

    /// The media plan of a caller in a call flow.
    pub(super) fn plan_of_flow(&self) -> Option<MediaPlan> {
        let running = self.running.as_deref().filter(|_| self.is_served())?;
        let end = EndPlan { payloads: self.caller.payloads(), ..self.caller.end_plan() };
        let (to, clip) = (end.end, running.clip.clone().filter(|_| running.is_heard));
        let seat = running.seat.as_ref().map(|Seat { room, says, chimes }| NodePlan::Seat {
            end: to,
            room: room.clone(),
            says: *says,
            // A prompt takes precedence over the conference audio.
            hears: if clip.is_some() { Hears::Nothing } else { Hears::All },
            chimes: *chimes,
            name: Some(Sound { name: super::NAME.to_owned(), samples: None }),
        });
        // The fax modem sends continuously, so it needs no player for silence.
        let is_wired = running.faxing.is_some() && running.is_heard;
        let wired = is_wired.then(|| NodePlan::Wired { end: to, wire: None, t38: self.caller.t38() });
        let is_silent = seat.is_none() && wired.is_none();
        let player = (clip.is_some() || is_silent).then_some(NodePlan::Player { to, clip });
        let recorder = running.recording.map(|recording| NodePlan::Recorder { of: to, recording });
        let (asked, nodes_of_asked) = self.plans_of_asked();
        let nodes = player
            .into_iter()
            .chain([NodePlan::Digits { of: to }])
            .chain(seat)
            .chain(wired)
            .chain(self.conference_recorder())
            .chain(recorder)
            .chain(nodes_of_asked)
            .collect();
        let ends = [end].into_iter().chain(asked).collect();
        // The receiver of a long page is silent; a fax has timers of its own (ITU-T T.30).
        let watch_silence = self.caller.hold != Hold::Held && !is_wired;
        Some(MediaPlan { ends, nodes, watch_silence, ..MediaPlan::default() })
    }

    /// Routes a DTMF digit to answer confirmation, the call flow or the in-call feature codes.
    pub(super) fn pressed(&mut self, now: Now, end: EndId, digit: char) {
        if let Some(asked) = self.asked_at(end) {
            return self.asked_pressed(now, asked, digit);
        }
        if self.is_served() && end == self.caller.media.end {
            return self.run(now, Event::Digit(digit));
        }
        let mut legs = self.legs_that_talk();
        if let Some(id) = legs.find(|leg| leg.media.end == end).map(|leg| leg.id) {
            drop(legs);
            self.keyed(now, id, digit);
        }
    }

    /// A clip has played to its end.
    pub(super) fn played(&mut self, now: Now, clip: u32) {
        if self.announcement_played(clip) {
            return;
        }
        let is_present = |running: &Running| running.clip.as_ref().is_some_and(|present| present.id == clip);
        if self.is_served() && self.running.as_deref().is_some_and(is_present) {
            self.run(now, Event::Played);
        }
    }

    // ---- voicemail retrieval ----

    /// The caller's extension; `None` for a caller on a trunk.
    fn own_number(&self) -> Option<String> {
        Some(self.caller.party.number.clone()).filter(|_| self.caller.line.is_none())
    }

    fn see_to_mail(&mut self, mail: Mail) {
        let Some(running) = &mut self.running else { return };
        let is_deleted = match mail {
            Mail::Next if running.messages.is_none() => {
                // Use the current caller, who may not be the original one. A caller on a trunk has no mailbox, whatever
                // its caller ID.
                let of = self.own_number().unwrap_or_default();
                return self.put(Request::ListVoicemail(of));
            }
            Mail::Next => return running.turn_to_next_message(),
            Mail::Heard => false,
            Mail::Delete => true,
        };
        if let Some(id) = running.message.clone() {
            self.put(Request::UpdateVoicemail { id, is_deleted });
        }
    }

    /// Receives the IDs of the caller's voicemail messages, new ones first.
    pub(super) fn has_mail(&mut self, now: Now, messages: Vec<String>) {
        let Some(running) = self.running.as_mut().filter(|running| running.messages.is_none()) else {
            return;
        };
        running.messages = Some(messages.into());
        running.turn_to_next_message();
        if let Some(event) = running.event.take() {
            self.run(now, event);
        }
    }

    // ---- recordings ----

    /// Starts recording a voicemail message for this extension.
    fn record(&mut self, now: Now, extension: String) {
        let Some(running) = &mut self.running else { return };
        let (recording, number) = (self.id.0.wrapping_add(running.recorded.into()), running.recorded);
        running.recording = Some(recording);
        let Party { number: from, name } = cut_party(&self.from);
        let message = VoiceMessage {
            id: VoiceMessage::id_of(self.start, self.id, number),
            extension,
            from,
            name,
            time: now.cluster,
            call: self.id,
            ..VoiceMessage::default()
        };
        let taken = Box::new(Taken::Message(message));
        self.put(Chore::Record { recording, epoch: self.epoch, taken });
    }

    /// Ends the recording. Its last second arrives after the media session has applied the new plan.
    pub(super) fn stop_recording(&mut self) {
        let Some(running) = &mut self.running else { return };
        let Some(recording) = running.recording.take() else { return };
        if recording != name_of(self.id) {
            running.recorded += 1;
            self.put(Chore::Recorded(recording));
        }
    }

    // ---- timers ----

    pub(super) fn wake_ms(&self) -> Option<u64> {
        let is_running = matches!(self.phase, Phase::Served { .. } | Phase::Dialling { .. });
        self.running.as_ref().filter(|_| is_running)?.wake_ms
    }

    pub(super) fn wake_if_due(&mut self, now: Now) {
        if self.wake_ms().is_some_and(|at| now.steady_ms >= at) {
            self.running.iter_mut().for_each(|running| running.wake_ms = None);
            self.run(now, Event::Woke);
        }
    }

    /// When an answered call reaches the maximum duration.
    pub(super) fn end_ms(&self, now: Now) -> u64 {
        let answered = self.attempts().filter_map(|attempt| attempt.answer).min();
        let talked_ms = now.cluster.since_ms(answered.unwrap_or(now.cluster));
        now.steady_ms.saturating_add(self.settings.talk_max_ms.saturating_sub(talked_ms))
    }

    // ---- checkpoints ----

    /// Checkpoints the flow's progress, if it has changed and the call is in the replicated state.
    pub(super) fn tell_progress(&mut self) {
        let can_be_told = self.create == Creation::Created
            && matches!(self.phase, Phase::Served { .. } | Phase::Dialling { .. });
        if can_be_told && self.running.as_ref().is_some_and(|running| running.is_news) {
            self.is_told();
            self.checkpoint(None);
        }
    }

    /// Notes that the proposal being made includes the flow's progress.
    pub(super) fn is_told(&mut self) {
        self.running.iter_mut().for_each(|running| running.is_news = false);
    }
}
