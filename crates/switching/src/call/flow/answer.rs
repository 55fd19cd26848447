//! Answers the caller for a call flow, handles its offers, and plans its media.

use tandem_callflow::Forwarding;
use tandem_media::plan::Link;

use super::*;
use crate::call::leg::Origin;
use crate::call::media::SdpText;
use crate::call::media::plan::MediaPlanner;
use crate::call::signalling::dial::Dialling;

impl FlowRunner {
    /// The callee whose early media an answered caller gets. In a queue or a group, the caller waits for anybody, and
    /// must not hear one member's network.
    pub(in crate::call) fn early_callee<'a>(&self, legs: &'a Legs, dialling: &Dialling) -> Option<&'a Leg> {
        let is_direct = self.position().is_some_and(|position| {
            !position.is_at_queue() && position.step_forwarding() != Forwarding::Group
        });
        let mut ringing = legs.callees.iter().filter(|leg| leg.is_open_attempt());
        let only = ringing.next().filter(|_| is_direct && ringing.next().is_none())?;
        (matches!(legs.phase, Phase::Dialling { .. }) && dialling.early_media_leg() == Some(only.id))
            .then_some(only)
    }

    /// The media session with the caller is established: starts the playback.
    pub(in crate::call) fn on_media_established(&mut self, legs: &mut Legs, now: Now) {
        let Some(running) = &mut self.running else { return };
        running.has_media = true;
        if running.t38_policy.is_some() {
            self.offer_switchover(legs, now);
        }
        legs.request(Due::Media);
    }
}

impl MediaPlanner<'_> {
    /// The media plan of a caller in a call flow.
    pub(in crate::call) fn flow_media_plan(&self) -> Option<MediaPlan> {
        let running = self.flow.running.as_deref().filter(|_| self.legs.is_in_flow())?;
        let mut end = EndPlan { payloads: self.legs.caller.payloads(), ..self.legs.caller.end_plan() };
        let (to, clip) = (end.end, running.clip.clone().filter(|_| running.has_media));
        let participant =
            running.participant.as_ref().map(|ConferenceMembership { conference, says, chimes }| {
                ProcessorPlan::Participant {
                    end: to,
                    conference: conference.clone(),
                    says: *says,
                    // A prompt takes precedence over the conference audio.
                    hears: if clip.is_some() { ListenMode::Nothing } else { ListenMode::All },
                    chimes: *chimes,
                    name: Some(AudioSegment {
                        name: crate::call::CALLER_NAME_SOURCE.to_owned(),
                        samples: None,
                    }),
                }
            });
        // The fax modem sends continuously, so it needs no player for silence.
        let is_wired = running.t38_policy.is_some() && running.has_media;
        end.keepalive = self.legs.caller.keepalive().filter(|_| end.may_receive && !is_wired);
        let wired =
            is_wired.then(|| ProcessorPlan::External { end: to, link: None, t38: self.legs.caller.t38() });
        let is_silent = participant.is_none() && wired.is_none();
        let player = (clip.is_some() || is_silent).then_some(ProcessorPlan::Player { to, clip });
        let player = running.position.test_side().map(|side| side.tone(to)).or(player);
        let is_echo = running.clip.is_none() && running.position.test_stage() == Some(TestStage::Echo);
        let player = is_echo.then_some(ProcessorPlan::Transcoder { from: to, to }).or(player);
        let recorder = running.recording.map(|recording| ProcessorPlan::Recorder { of: to, recording });
        let (confirming, confirmation_processors) = self.confirmation_plans();
        let processors = player
            .into_iter()
            .chain([ProcessorPlan::DtmfDetector { of: to }])
            .chain(participant)
            .chain(wired)
            .chain(self.stream_processor())
            .chain(self.conference_recorder())
            .chain(recorder)
            .chain(confirmation_processors)
            .collect();
        let ends = [end].into_iter().chain(confirming).collect();
        // The receiver of a long page is silent; a fax has timers of its own (ITU-T T.30).
        let detect_media_timeout = !self.legs.caller.holds() && !is_wired;
        let mut plan = MediaPlan { ends, processors, detect_media_timeout, ..MediaPlan::default() };
        if !self.add_consultation(&mut plan)
            && let Some(callee) = self.flow.early_callee(self.legs, self.dialling)
        {
            self.add_early_media(&mut plan, [&self.legs.caller, callee], running.clip.clone());
        }
        Some(plan)
    }

    /// Lets an answered party hear a callee's early media in place of the ringback, and talk to it.
    pub(in crate::call) fn add_early_media(
        &self,
        plan: &mut MediaPlan,
        [own, callee]: [&Leg; 2],
        ringback: Option<Clip>,
    ) {
        let (near, far) = (own.media.end, callee.media.end);
        plan.ends.push(EndPlan { payloads: callee.payloads(), ..callee.end_plan() });
        if own.has_own_codec() && callee.has_own_codec() {
            let resumes = callee.invite.wants_local_ringback();
            plan.play(ProcessorPlan::Filler { from: far, to: near, clip: ringback, resumes });
            plan.processors.push(ProcessorPlan::Transcoder { from: near, to: far });
        } else {
            plan.processors.retain(|processor| processor.plays_to() != Some(near));
            plan.links.extend([Link { from: far, to: near }, Link { from: near, to: far }]);
        }
        if self.dialling.is_early_audio_one_way() {
            plan.unlink(far);
        }
    }
}

impl Call {
    /// Answers the caller locally, unless it is already answered. The 200 waits for the checkpoint to commit.
    pub(in crate::call) fn answer_locally(&mut self, now: Now) {
        self.flow.offer_switchover(&mut self.legs, now);
        if !self.legs.caller.dialog.is_invited() || matches!(self.legs.phase, Phase::AnsweringLocally { .. })
        {
            return;
        }
        if self.dialling.is_originating() {
            // An originated call has no caller yet to play anything to.
            return self.finish(now, Cause::NoAnswer);
        }
        let accepts_t38 = self.flow.accepts_t38();
        let preference = if self.flow.is_faxing() { Preference::Narrowband } else { Preference::Theirs };
        if self
            .legs
            .caller
            .own_sdp(preference)
            .or_else(|| accepts_t38.then(|| self.legs.caller.answer_t38())?)
            .is_none()
        {
            return self.finish(now, Cause::MediaNotAcceptable);
        }
        self.legs.caller.store_negotiated_codec();
        self.attempts.current.number = self.attempts.next_number();
        self.attempts.answer(now);
        self.legs.enter(Phase::AnsweringLocally { is_proposed: false });
        if self.legs.creation == Creation::Created && self.checkpoint_state == CheckpointState::Idle {
            self.propose_answer();
        }
    }

    /// Handles the caller's ACK to a local 2xx. With a delayed offer, the ACK carries the SDP answer.
    pub(in crate::call) fn on_local_answer_acked(&mut self, now: Now, answer: Option<SdpText>) {
        if !self.legs.caller.media.remote.is_known() {
            if self.legs.caller.is_useless_answer(answer.as_ref()) {
                return self.finish(now, Cause::MediaNotAcceptable);
            }
            self.legs.caller.media.remote.receive(answer);
            self.legs.caller.store_negotiated_codec();
            // A successor cannot get the answer again from a linked call that has moved too.
            if self.legs.caller.is_link() {
                self.checkpoint(None);
            }
        } else if self.legs.caller.t38().is_some() {
            self.legs.caller.media.remote.receive(answer);
        }
        self.flow.on_media_established(&mut self.legs, now);
        self.follow_up(now);
        self.resume_bot_input(now);
    }

    /// Answers a re-INVITE or UPDATE locally, for a caller in a call flow or for a transcoded leg. A re-INVITE without
    /// SDP gets an offer.
    pub(in crate::call) fn answer_offer_locally(
        &mut self,
        now: Now,
        id: LegId,
        key: ServerKey,
        request: &Message,
    ) {
        let is_invite = *request.method() == Method::Invite;
        let (accepts_t38, is_faxing) = (self.flow.accepts_t38(), self.flow.is_faxing());
        let Some(leg) = self.legs.leg_mut(id) else { return };
        let preference = if is_faxing { Preference::Narrowband } else { leg.band() };
        let has_held = leg.holds();
        if leg.acks.is_required() || leg.refresh.is_sent() {
            return self.legs.respond_without_body(id, key, request, 491, None);
        }
        let Some(local) = leg.own_sdp_for_reoffer(
            crate::call::signalling::messages::sdp_body(request),
            accepts_t38,
            preference,
        ) else {
            return self.legs.respond_without_body(id, key, request, 488, None);
        };
        leg.refresh_target(request);
        let response = leg.response(request, 200, None, Some(&local));
        let Some(message) = response else {
            return self.legs.respond_without_body(id, key, request, 500, None);
        };
        if is_invite {
            leg.acks.wait(now.steady_ms, key.clone(), message.clone(), Origin::ThisOwner);
        }
        leg.store_negotiated_codec();
        self.legs.emit(Output::Respond { key, message });
        let note = self.legs.update_hold();
        self.set_media();
        self.checkpoint(note);
        let is_tested = self.flow.position().and_then(FlowPosition::test_stage) == Some(TestStage::Hold);
        if is_tested && has_held && !self.legs.caller.holds() {
            TestStage::RESUMED.chars().for_each(|key| self.run_step(now, Event::Digit(key)));
        }
    }
}
