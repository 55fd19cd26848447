//! The `dial` step: rings all targets in parallel, and the first answer wins. Also handles early media and failover to
//! other flows and trunks.

use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::sdp::own;
use tandem_state::{Attempt, CallNote, Cause, Command, LegId, Refusal, Reply};

use super::carrier_rejection::Verdict;
use crate::call::failover::retarget::Way;
use crate::call::leg::Stage;
use crate::call::{Call, Chore, Creation, Output, Phase, Proposal, Ringing, Telling};
use crate::machine::Now;
use crate::refusal;
use crate::routing::on_net::HOPS_MAX;

/// 430 Flow Failed (RFC 5626 section 11.5).
const FLOW_FAILED: u16 = 430;

/// The timeout for any response to an INVITE, even 100 Trying. It allows four transmissions over UDP.
pub(in crate::call) const SILENT_MS: u64 = 5_000;
/// The timeout for a carrier that has sent only 100 Trying, if another route exists. Post-dial delay to distant mobile
/// networks is about 12 s.
const TRYING_MS: u64 = 20_000;
/// How long a target rings before that is replicated.
const RINGING_NOTE_MS: u64 = 250;

impl Call {
    /// Starts the step: proposes the call's creation and, in parallel, sends each target its INVITE. The INVITE carries
    /// `Expires`, so an orphaned one stops ringing by itself.
    pub(in crate::call) fn enter_dial(&mut self, now: Now) {
        let said = self.outputs.len();
        self.put(Output::Listen(self.caller.id));
        if self.create == Creation::Pending {
            self.pay_by_creation();
        }
        for index in 0..self.callees.len() {
            self.ring(now, index);
        }
        let (what, command) = match self.create {
            Creation::Pending | Creation::Missing => (Proposal::Create, self.create_command()),
            // A previous owner created the record. An answer waits for this checkpoint, which would otherwise undo it.
            Creation::Created => {
                let (call, epoch) = (self.id, self.epoch);
                self.telling = Telling::Once;
                (Proposal::Shape, Command::Checkpoint { call, epoch, change: self.begun() })
            }
        };
        let propose = Chore::Propose { what, command: Box::new(command) };
        self.outputs.insert(said, propose.into());
        let ring_until_ms = now.steady_ms.saturating_add(self.settings.ring_ms);
        self.phase = Phase::Dialling { ringing: Ringing::No, ring_until_ms };
        if !self.callees.iter().any(crate::call::Leg::is_open_attempt) {
            self.finish(now, self.best_cause);
        }
    }

    /// Sends the INVITE to the callee at `index`. Returns false if no INVITE can be built for it.
    pub(in crate::call) fn ring(&mut self, now: Now, index: usize) -> bool {
        let offer = self.caller.offer_for_others();
        let expires_s = u32::try_from(self.settings.ring_ms.div_ceil(1_000)).unwrap_or(u32::MAX);
        if let Some((offer, id)) = offer.as_deref().zip(self.callees.get(index).map(|leg| leg.id)) {
            self.give_lines(self.caller.id, offer);
            self.give_lines(id, offer);
        }
        let may_use_none =
            |leg: &crate::call::Leg| offer.as_deref().is_some_and(|offer| leg.may_use_none_of(offer));
        let needs_ours = self.callees.get(index).is_some_and(may_use_none) && self.can_code_for_caller();
        let Some(leg) = self.callees.get_mut(index) else { return false };
        leg.is_offered_ours |= needs_ours;
        leg.meet_browser(&self.settings);
        match leg.wants_srtp && leg.media.browser.is_none() {
            true => leg.encrypt(&self.settings.secret),
            false => leg.media.key = None,
        }
        let body = if leg.is_offered_ours {
            leg.media.remote = None;
            leg.speak()
        } else {
            offer.as_deref().and_then(|offer| leg.local_description(offer))
        };
        let hops = if leg.is_link() { self.max_forwards.min(HOPS_MAX) } else { self.max_forwards };
        if body.as_deref().is_some_and(|body| leg.may_use_none_of(body)) {
            return false;
        }
        let invite = leg.invite(body.as_deref(), expires_s, &self.settings.product, hops);
        let Some(invite) = invite else { return false };
        leg.silent_until_ms = now.steady_ms.saturating_add(SILENT_MS);
        leg.asked_ms = now.steady_ms;
        leg.rings = false;
        leg.heard.clear();
        leg.opened = Some(invite.clone());
        leg.stage = Stage::Inviting { invite: invite.clone(), provisional: false, cancel: None };
        let (id, flow) = (leg.id, leg.flow.clone());
        self.put(Output::Listen(id));
        self.open_when_paid(id, Output::Request { message: invite, flow });
        true
    }

    /// Dials the leg's next flow or outbound route after a failure. Returns false if there is none or dialling has
    /// ended. Only one flow of a phone rings at a time.
    pub(in crate::call) fn ring_by_next_flow(&mut self, now: Now, id: LegId) -> bool {
        let dialling = matches!(self.phase, Phase::Dialling { .. });
        let Some(index) = self.callees.iter().position(|leg| leg.id == id && leg.is_open_attempt()) else {
            return false;
        };
        while dialling && self.callees.get_mut(index).is_some_and(crate::call::Leg::turn_to_next_flow) {
            self.note_trunk(id);
            if self.ring(now, index) {
                self.early = self.early.filter(|early| *early != id);
                self.pay();
                return true;
            }
        }
        false
    }

    /// Cancels the INVITE and redials by another path, because responses cannot return on the lost flow.
    pub(in crate::call) fn rung_by_lost_flow(&mut self, now: Now, id: LegId, ways: Vec<Way>) {
        let Some(index) = self.callees.iter().position(|leg| leg.id == id) else { return };
        let Some(way) = ways.into_iter().next() else {
            if !self.ring_by_next_flow(now, id) {
                self.target_failed(now, id, Cause::Unreachable);
            }
            return;
        };
        let Some(leg) = self.callees.get_mut(index) else { return };
        // Send CANCEL in any case: a provisional response may have been lost with the node.
        let cancel = match &leg.stage {
            Stage::Inviting { invite, .. } => super::messages::cancel(invite, Cause::Cancelled),
            _ => None,
        };
        leg.give_up_way();
        (leg.flow, leg.sent_by) = (way.flow.clone(), way.sent_by);
        if let Some(message) = cancel {
            self.put(Chore::Send { message, flow: way.flow });
        }
        self.ring(now, index);
    }

    /// Records the trunk that was tried last for the CDR, and requests a channel on it if it has a limit.
    fn note_trunk(&mut self, id: LegId) {
        let Some(leg) = self.leg(id) else { return };
        let Some((trunk, is_counted)) = leg.line.as_ref().map(|line| (line.trunk.clone(), leg.is_counted))
        else {
            return;
        };
        let Some(attempt) = self.attempt_outside(id) else { return };
        let (number, is_new) = (attempt.number, attempt.trunk != trunk);
        attempt.trunk = trunk;
        if is_new && is_counted {
            self.credit.require(number);
        }
    }

    /// The attempt that a trunk leg belongs to.
    fn attempt_outside(&mut self, id: LegId) -> Option<&mut Attempt> {
        let leg = self.leg(id).filter(|leg| leg.line.is_some())?;
        let number = leg.party.number.clone();
        let is_it = |attempt: &&mut Attempt| attempt.end.is_none() && attempt.to.number == number;
        Some(self.tries.iter_mut().find(is_it).unwrap_or(&mut self.attempt))
    }

    /// Records the post-dial delay. A response about the callee shows that the carrier accepted the call.
    fn taken_by_carrier(&mut self, now: Now, id: LegId) {
        let asked_ms = self.leg(id).map_or(0, |leg| leg.asked_ms);
        let waited = u32::try_from(now.steady_ms.saturating_sub(asked_ms)).unwrap_or(u32::MAX);
        if let Some(carried) = self.attempt_outside(id).and_then(Attempt::carrier) {
            carried.rang_ms.get_or_insert(waited);
        }
    }

    /// Records a carrier's failure status. 408 stands for no response.
    fn refused_by_carrier(&mut self, id: LegId, status: u16) {
        if let Some(carried) = self.attempt_outside(id).and_then(Attempt::carrier) {
            carried.refused = Some(status);
        }
    }

    /// Resends the INVITE with credentials after a carrier's challenge.
    fn ring_with_proof(&mut self, now: Now, id: LegId, message: &Message) -> bool {
        let index = self.callees.iter().position(|leg| leg.id == id && leg.is_open_attempt());
        let Some(index) = index else { return false };
        self.callees.get_mut(index).is_some_and(|leg| leg.takes_challenge(message)) && self.ring(now, index)
    }

    /// If the parties share no codec, sends a new INVITE with Tandem's own codecs, and Tandem transcodes.
    fn ring_with_our_codecs(&mut self, now: Now, id: LegId) -> bool {
        let can_speak = self.can_code_for_caller();
        let is_new = |leg: &crate::call::Leg| leg.id == id && leg.is_open_attempt() && !leg.is_offered_ours;
        let Some(index) = self.callees.iter().position(is_new).filter(|_| can_speak) else { return false };
        self.callees.get_mut(index).into_iter().for_each(|leg| leg.is_offered_ours = true);
        self.ring(now, index)
    }

    /// Whether Tandem supports one of the caller's codecs.
    fn can_code_for_caller(&self) -> bool {
        match self.caller.stage {
            Stage::Invited { .. } => {
                self.caller.media.remote.is_some() && self.caller.clone().speak().is_some()
            }
            _ => true,
        }
    }

    /// Resends the INVITE with a longer session interval after a 422 (RFC 4028).
    fn ring_for_longer(&mut self, now: Now, id: LegId, message: &Message) -> bool {
        let index = self.callees.iter().position(|leg| leg.id == id && leg.is_open_attempt());
        let Some(index) = index else { return false };
        self.callees.get_mut(index).is_some_and(|leg| leg.takes_longer(message)) && self.ring(now, index)
    }

    /// Gives up on targets that have missed their response deadline, without waiting for the transaction timeout. A
    /// late response is cancelled.
    pub(in crate::call) fn give_up_silent(&mut self, now: Now) {
        let is_due = |leg: &&crate::call::Leg| leg.is_unheard() && leg.silent_until_ms <= now.steady_ms;
        let silent: Vec<LegId> = self.callees.iter().filter(is_due).map(|leg| leg.id).collect();
        for id in silent {
            self.avoid(id);
            self.refused_by_carrier(id, 408);
            let cancel =
                self.leg(id).filter(|leg| !leg.next.is_empty()).and_then(crate::call::Leg::give_up_way);
            cancel.into_iter().for_each(|(message, flow)| self.put(Output::Request { message, flow }));
            if self.ring_by_next_flow(now, id) {
                continue;
            }
            self.leave(now, id, Cause::Unreachable);
            if !self.callees.iter().any(crate::call::Leg::is_open_attempt) {
                return self.dial_over(now, self.best_cause);
            }
        }
    }

    /// Handles the outcome of the proposal that creates the call's record.
    pub(in crate::call) fn created(&mut self, now: Now, outcome: Option<Result<Reply, Refusal>>) {
        if self.create != Creation::Pending {
            return;
        }
        let is_dialling = matches!(self.phase, Phase::Dialling { .. });
        if is_dialling
            && (self.asks_for_less(outcome.as_ref()) || self.turns_from_full(now, outcome.as_ref()))
        {
            let command = Box::new(self.create_command());
            return self.put(Chore::Propose { what: Proposal::Create, command });
        }
        self.create = match &outcome {
            Some(Ok(_)) => Creation::Created,
            Some(Err(_)) | None => Creation::Missing,
        };
        if matches!(outcome, Some(Ok(_))) {
            self.pay_decided(now, outcome.clone());
        }
        match outcome {
            Some(Ok(_)) => match self.phase {
                Phase::Greeting { is_told: true } => self.answer_recorded(now, outcome),
                Phase::Greeting { .. } | Phase::Answering { .. } => self.propose_answer(),
                Phase::Talking { .. } => self.checkpoint(Some(CallNote::Answered)),
                _ => {
                    self.put_through_summoned(now);
                    self.tell_progress();
                }
            },
            refused if self.is_help => self.help_is_not_logged(now, refused),
            Some(Err(refused)) => self.finish(now, refusal::cause_of_refusal(&refused)),
            None => self.finish(now, Cause::Internal),
        }
        self.propose_end_when_ready();
    }

    /// Proposes the ringing state once the delay has passed and the call's record exists.
    pub(in crate::call) fn note_ringing(&mut self, now: Now) {
        let created = self.create == Creation::Created;
        let Phase::Dialling { ringing, .. } = &mut self.phase else { return };
        if let Ringing::Since { note_ms } = *ringing
            && created
            && now.steady_ms >= note_ms
        {
            *ringing = Ringing::Noted;
            // This may be committed after the answer's checkpoint, so it must not undo any of it.
            self.propose_checkpoint(Proposal::Note, self.ringing_change());
        }
    }

    /// Handles a response to the initial INVITE of a callee leg.
    pub(in crate::call) fn dial_response(&mut self, now: Now, id: LegId, message: Message) {
        let status = message.status().unwrap_or(500);
        if status > 100 && !refusal::another_carrier_may(status) {
            self.taken_by_carrier(now, id);
        }
        match status {
            0..=199 => self.progress(now, id, &message),
            200..=299 => self.answered(now, id, &message),
            FLOW_FAILED if self.ring_by_next_flow(now, id) => {}
            401 | 407 if self.ring_with_proof(now, id, &message) => {}
            422 if self.ring_for_longer(now, id, &message) => {}
            415 | 488 | 606 if self.ring_with_our_codecs(now, id) => {}
            // An emergency call tries the next route after any failure.
            300..=699 if self.is_help && self.ring_by_next_flow(now, id) => {}
            // A 408 from a carrier after ringing means no answer, not a route failure.
            408 if self.leg(id).is_some_and(|leg| leg.rings && leg.line.is_some()) => {
                self.target_failed(now, id, Cause::NoAnswer);
            }
            status
                if self.is_outside(id)
                    && (refusal::another_carrier_may(status) || refusal::is_congested(&message)) =>
            {
                if status == 503 {
                    self.avoid(id);
                }
                self.refused_by_carrier(id, status);
                if !self.ring_by_next_flow(now, id) {
                    self.target_failed(now, id, refusal::cause_of_status(status));
                }
            }
            // The phone does not support `Replaces`.
            300..=699 if self.is_in_place(id) && self.ring_by_next_flow(now, id) => {}
            300..=399 if self.is_redirected(now, id, &message) => {}
            status => {
                self.verdict = Verdict::of(&message).filter(|_| self.is_outside(id));
                let fails = if status < 600 { Call::target_failed } else { Call::refused_for_all };
                fails(self, now, id, refusal::cause_of_status(status));
            }
        }
    }

    fn is_in_place(&mut self, id: LegId) -> bool {
        self.leg(id).is_some_and(|leg| leg.replaces.is_some())
    }

    fn is_outside(&mut self, id: LegId) -> bool {
        self.leg(id).is_some_and(|leg| leg.line.is_some())
    }

    /// Marks a carrier's address as failed after a timeout or a 503 (RFC 3263 section 4.3).
    fn avoid(&mut self, id: LegId) {
        let address =
            self.leg(id).filter(|leg| leg.line.is_some() && !leg.is_link()).map(|leg| leg.flow.remote);
        address.into_iter().for_each(|address| self.put(Chore::Avoid(address)));
    }

    fn progress(&mut self, now: Now, id: LegId, message: &Message) {
        if !self.is_news(id, message) {
            return;
        }
        let Some(leg) = self.callees.iter_mut().find(|leg| leg.id == id) else { return };
        let Stage::Inviting { provisional, cancel, .. } = &mut leg.stage else { return };
        if !std::mem::replace(provisional, true) {
            leg.silent_until_ms = now.steady_ms.saturating_add(TRYING_MS);
        }
        leg.rings |= message.status() > Some(100);
        if let Some(cause) = *cancel {
            return self.cancel(id, cause);
        }
        let status = message.status().unwrap_or(100);
        let Phase::Dialling { ringing, .. } = &mut self.phase else { return };
        if status <= 100 {
            return;
        }
        if *ringing == Ringing::No && matches!(self.caller.stage, Stage::Invited { .. }) {
            *ringing = Ringing::Since { note_ms: now.steady_ms.saturating_add(RINGING_NOTE_MS) };
        }
        let description = self.early_media(id, message);
        self.tell_caller(now, status, description);
    }

    /// Relays early media from the first target that sends SDP in a provisional response. Returns the SDP for the
    /// caller.
    fn early_media(&mut self, id: LegId, message: &Message) -> Option<std::sync::Arc<str>> {
        let offered = self.caller.media.remote.is_some() && self.caller.stage != Stage::Confirmed;
        let description = super::messages::description(message)?;
        let is_heard = self.early == Some(id);
        let leg = self.leg(id)?;
        let is_known = is_heard && leg.media.remote.as_ref() == Some(&description);
        leg.media.remote = Some(description.clone());
        if !offered || *self.early.get_or_insert(id) != id {
            return None;
        }
        if is_known {
            return self.caller.media.local.clone();
        }
        let local = match self.keeps_what_was_told(id) {
            true => self.caller.media.local.clone(),
            false => self.caller.local_answer(&description),
        };
        self.set_media();
        local
    }

    /// Whether the caller keeps the codec of an earlier target's SDP answer, in which case Tandem transcodes. Many
    /// phones honour only the first answer.
    pub(in crate::call) fn keeps_what_was_told(&mut self, id: LegId) -> bool {
        let told = self.caller.media.local.as_ref().and_then(|_| self.caller.agreed_codec());
        let Some(leg) = self.callees.iter_mut().find(|leg| leg.id == id) else { return false };
        let both = told.and_then(|told| Some((told, leg.agreed_codec()?)));
        let both = both.filter(|(told, new)| told != new && own::speaks(told) && own::speaks(new));
        let keeps = both.is_some();
        (self.caller.media.codec, leg.media.codec) = both.unwrap_or_default();
        keeps
    }

    /// Handles a target's failure. After the last one, the most significant cause ends the step.
    pub(in crate::call) fn target_failed(&mut self, now: Now, id: LegId, cause: Cause) {
        let Some(leg) = self.leg(id) else { return };
        if !matches!(leg.stage, Stage::Inviting { .. } | Stage::Cancelling { .. }) {
            return;
        }
        let open = leg.is_open_attempt();
        leg.failed = Some(cause).filter(|_| open);
        self.leg_over(id);
        self.early = self.early.filter(|early| *early != id);
        if !open || !matches!(self.phase, Phase::Dialling { .. }) {
            return self.over_when_done();
        }
        if refusal::weight(cause) >= refusal::weight(self.best_cause) {
            self.best_cause = cause;
        }
        self.end_try_of(now, id);
        if !self.callees.iter().any(crate::call::Leg::is_open_attempt) {
            self.dial_over(now, self.best_cause);
        }
    }

    /// A 6xx applies to the user, not to one phone (RFC 3261 section 16.7 step 5), so it cancels the user's other
    /// phones. Other users keep ringing.
    fn refused_for_all(&mut self, now: Now, id: LegId, cause: Cause) {
        let dialling = matches!(self.phase, Phase::Dialling { .. });
        if !dialling || !self.leg(id).is_some_and(|leg| leg.is_open_attempt()) {
            return self.target_failed(now, id, cause);
        }
        let user = self.leg(id).map(|leg| leg.party.number.clone());
        self.target_failed(now, id, cause);
        let is_his =
            |leg: &&crate::call::Leg| leg.is_open_attempt() && Some(&leg.party.number) == user.as_ref();
        let his: Vec<LegId> = self.callees.iter().filter(is_his).map(|leg| leg.id).collect();
        if his.is_empty() {
            return;
        }
        for id in his {
            self.leave(now, id, cause);
        }
        self.end_try_of(now, id);
        if !self.callees.iter().any(crate::call::Leg::is_open_attempt) {
            self.dial_over(now, cause);
        }
    }

    /// Handles a request of ours that got no final response.
    pub(in crate::call) fn unanswered(&mut self, now: Now, id: LegId, method: &Method, cseq: u32) {
        let Some(leg) = self.leg(id) else { return };
        // The timeout of an abandoned INVITE says nothing about the current one.
        let former = *method == Method::Invite && cseq != leg.first_cseq();
        let first = !former && matches!(leg.stage, Stage::Inviting { .. } | Stage::Cancelling { .. });
        if first && *method == Method::Invite {
            self.avoid(id);
            self.refused_by_carrier(id, 408);
        }
        match method {
            Method::Invite if first && self.ring_by_next_flow(now, id) => {}
            Method::Invite | Method::Cancel if first => self.target_failed(now, id, Cause::Unreachable),
            Method::Info => self.info_unanswered(now, id, cseq),
            Method::Options => self.there_unanswered(now, id, cseq),
            Method::Bye => self.parted(id),
            Method::Invite if self.is_refresh(id, cseq) => self.refresh_unanswered(now, id),
            Method::Invite | Method::Update => self.exchange_unanswered(now, id, cseq),
            _ => {}
        }
    }

    pub(in crate::call) fn rang_out(&mut self, now: Now) {
        self.dial_over(now, Cause::NoAnswer);
    }

    /// Handles the caller's CANCEL. Also releases a callee that has answered, if the caller has no 200 yet.
    pub(in crate::call) fn cancelled(&mut self, now: Now) {
        if !matches!(self.caller.stage, Stage::Invited { .. }) {
            return;
        }
        self.finish(now, Cause::Cancelled);
    }

    /// Ends an unanswered call whose caller has lost its connection. After a takeover, the connection was lost with the
    /// node.
    pub(in crate::call) fn caller_gone(&mut self, now: Now) {
        if !matches!(self.caller.stage, Stage::Invited { .. }) {
            return;
        }
        self.finish(now, if self.has_moved() { Cause::NodeLost } else { Cause::Cancelled });
    }

    /// Releases all callees except the winner and a transferor, which the transfer releases.
    pub(in crate::call) fn leave_dial(&mut self, now: Now, winner: Option<LegId>, cause: Cause) {
        let ids: Vec<LegId> = self.callees.iter().map(|leg| leg.id).collect();
        for id in ids.into_iter().filter(|id| Some(*id) != winner) {
            if !self.has_transferred(id) {
                self.leave(now, id, cause);
            }
        }
    }

    /// Dispatches a response by the request that it belongs to.
    pub(in crate::call) fn response(&mut self, now: Now, id: LegId, message: Message) {
        let Some(leg) = self.leg(id) else { return };
        let cseq = message.cseq().number;
        let first = leg.opened.is_some() && cseq == leg.first_cseq();
        match message.method() {
            Method::Invite if !first && self.is_of_given_up(id, &message) => {}
            Method::Invite if first => self.dial_response(now, id, message),
            Method::Invite if self.is_refresh(id, cseq) => self.refresh_response(now, id, &message),
            Method::Invite | Method::Update => self.exchange_response(now, id, cseq, &message),
            Method::Info => self.info_response(now, id, cseq, &message),
            Method::Options => self.there_response(now, id, &message),
            Method::Bye => self.bye_response(id, &message),
            _ => {}
        }
    }
}
