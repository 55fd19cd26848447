//! The end: every leg is left as its stage demands, the media session closes, the CDR goes to the log.

use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::transaction::ServerKey;
use tandem_state::{Cause, ClusterTime, Command, LegId, NodeEpoch, Quality, Refusal, RefusedCall, Reply};

use super::failover::retarget::Refresh;
use super::leg::Stage;
use super::{Call, Chore, Creation, Output, Phase, Proposal};
use crate::machine::Now;
use crate::refusal;

/// Wait before an end with an unknown outcome is proposed again.
const RETRY_MS: u64 = 2_000;
/// The longest wait for the media's figures.
const FIGURES_MS: u64 = 5_000;

impl Call {
    /// A party hung up (RFC 3261 section 15.1.2).
    pub(super) fn bye_received(&mut self, now: Now, id: LegId, key: ServerKey, message: &Message) {
        let is_caller = id == self.caller.id;
        if self.has_transferred(id) {
            self.refuse(id, key, message, 200, None);
            return self.transferor_left(now, id);
        }
        let Some(leg) = self.leg(id) else { return };
        if leg.is_asked() {
            self.refuse(id, key, message, 200, None);
            self.end_asked(now, id, Cause::Declined);
            self.leg_over(id);
            return self.not_taken(now, id, Cause::Declined);
        }
        if matches!(leg.stage, Stage::Leaving { .. } | Stage::Over) {
            // It was left already, and both BYEs crossed: that ends nothing but the leg.
            self.refuse(id, key, message, 200, None);
            self.leg_over(id);
            return self.over_when_done();
        }
        let cause = match leg.stage {
            Stage::Invited { .. } => Cause::Cancelled,
            // A callee may not leave a dialog that is not confirmed (section 15).
            Stage::Inviting { .. } | Stage::Cancelling { .. } => {
                return self.refuse(id, key, message, 481, None);
            }
            Stage::Confirmed if is_caller => Cause::NormalClearing,
            Stage::Confirmed | Stage::Leaving { .. } | Stage::Over => self.cause_of_bye(),
        };
        self.refuse(id, key, message, 200, None);
        if cause != Cause::Cancelled {
            self.leg_over(id);
        }
        self.finish(now, cause);
        self.over_when_done();
    }

    /// A callee that leaves before the caller heard of its answer was never reached.
    fn cause_of_bye(&self) -> Cause {
        match self.phase {
            Phase::Dialling { .. } | Phase::Answering { .. } => Cause::Unreachable,
            Phase::Greeting { .. }
            | Phase::Served { .. }
            | Phase::Talking { .. }
            | Phase::Ending { .. }
            | Phase::Over => Cause::NormalClearing,
        }
    }

    /// No media: the end of a call that talks. On hold or before the answer silence is no sign; a report may cross them. Who hears the
    /// switch may say nothing.
    pub(super) fn silent(&mut self, now: Now, since_ms: u64) {
        if matches!(self.phase, Phase::Talking { .. }) && !self.is_held() {
            self.finish_as_of(now, since_ms, Cause::NoMedia);
        }
    }

    /// Ends the call for `cause`; the first cause stands.
    pub(super) fn finish(&mut self, now: Now, cause: Cause) {
        self.finish_as_of(now, 0, cause);
    }

    /// The same of a call that was over some time ago. Nobody pays for that, but where a carrier has had the line open, who wants to be paid.
    pub(super) fn finish_as_of(&mut self, now: Now, ago_ms: u64, cause: Cause) {
        if matches!(self.phase, Phase::Ending { .. } | Phase::Over) {
            return;
        }
        if matches!(self.caller.stage, Stage::Invited { .. }) {
            // What the caller never heard of is no answer.
            self.forget_answer();
        }
        if self.attempts().next().is_none() {
            self.attempt.number = 1;
        }
        let answered = self.attempt.answer.unwrap_or(self.attempt.start);
        let is_paid = self.attempts().any(|attempt| attempt.end.is_none() && attempt.charge.is_some());
        // A call that ends as its node wakes had its last proof of life before the stall.
        let ago_ms = self.outage_ms.max(now.stalled_ms).max(if is_paid { 0 } else { ago_ms });
        let ended = ClusterTime(now.cluster.0.saturating_sub(ago_ms)).max(answered);
        self.end_attempt(ended, cause);
        self.end_tries(now, Cause::Cancelled);
        self.end_all_talks(ended, cause);
        for (from, key, request) in self.open_requests() {
            self.refuse(from, key, &request, 487, None);
        }
        let ids: Vec<LegId> = self.leg_ids().collect();
        for id in ids {
            self.leave(now, id, cause);
        }
        let retry_ms = Some(now.steady_ms.saturating_add(FIGURES_MS));
        self.phase = Phase::Ending { figures: false, retry_ms };
        self.stop_recording();
        self.end_recording_part();
        self.put(Chore::CloseMedia);
    }

    /// Requests that were passed on and have no answer yet.
    fn open_requests(&mut self) -> Vec<(LegId, ServerKey, Message)> {
        self.open_exchange().into_iter().chain(self.open_infos()).collect()
    }

    /// Leaves one leg as its stage demands.
    pub(super) fn leave(&mut self, now: Now, id: LegId, cause: Cause) {
        let (product, direction) = (self.settings.product.clone(), self.direction);
        self.end_asked(now, id, cause);
        if self.credit.discard(id) {
            return self.leg_over(id);
        }
        let Some(leg) = self.leg(id) else { return };
        match leg.stage.clone() {
            Stage::Invited { key, invite } => {
                let answer = refusal::answer_in(direction, cause);
                let message = leg.response(&invite, answer.status, answer.retry_after_s, None, &product);
                let verdict = self.verdict.as_ref().filter(|verdict| verdict.cause() == cause);
                let message = verdict.map_or(message, |verdict| verdict.passed_on(&invite, id, &product));
                if let Some(message) = message {
                    self.put(Output::Respond { key, message });
                }
                self.leg_over(id);
            }
            Stage::Inviting { invite, provisional: false, .. } => {
                leg.stage = Stage::Inviting { invite, provisional: false, cancel: Some(cause) };
            }
            Stage::Inviting { .. } => self.cancel(id, cause),
            Stage::Confirmed if leg.awaits_ack() => leg.stage = Stage::Leaving { cause },
            Stage::Confirmed => {
                if leg.ack_due.is_some() {
                    self.acknowledge(id, None);
                }
                self.bye(id, cause);
            }
            Stage::Cancelling { .. } | Stage::Leaving { .. } | Stage::Over => {}
        }
    }

    /// CANCEL, once the target has been heard (section 9.1).
    pub(super) fn cancel(&mut self, id: LegId, cause: Cause) {
        let Some(leg) = self.leg(id) else { return };
        let Stage::Inviting { invite, .. } = &leg.stage else { return };
        let Some(message) = super::signalling::messages::cancel(invite, cause) else { return };
        leg.stage = Stage::Cancelling { cause };
        let flow = leg.flow.clone();
        self.put(Output::Request { message, flow });
    }

    /// BYE; the leg is over with it, whatever is answered.
    pub(super) fn bye(&mut self, id: LegId, cause: Cause) {
        let product = self.settings.product.clone();
        let Some(leg) = self.leg(id) else { return };
        let reason = super::signalling::messages::reason(cause);
        let message = leg.request(&Method::Bye, None, Some(&reason), &product);
        let flow = leg.flow.clone();
        leg.parting = (leg.line.is_some() && message.is_some()).then_some(cause);
        if let Some(message) = message {
            self.put(Output::Request { message, flow });
        }
        self.leg_over(id);
    }

    /// A carrier that wants the BYE proved goes on charging until it has that.
    pub(super) fn bye_response(&mut self, id: LegId, message: &Message) {
        let Some(leg) = self.leg(id).filter(|_| message.status().is_some_and(|status| status >= 200)) else {
            return;
        };
        let Some(cause) = leg.parting else { return };
        if leg.takes_challenge(message) { self.bye(id, cause) } else { self.parted(id) }
    }

    pub(super) fn parted(&mut self, id: LegId) {
        if self.leg(id).and_then(|leg| leg.parting.take()).is_some() {
            self.over_when_done();
        }
    }

    pub(super) fn leg_over(&mut self, id: LegId) {
        let Some(leg) = self.leg(id) else { return };
        if leg.is_over() {
            return;
        }
        leg.stage = Stage::Over;
        leg.unacknowledged = None;
        leg.refresh = Refresh::Done;
    }

    /// The lease ended under which everything was asked: the transactions went with it, and no answer will come any more.
    fn leave_all_legs(&mut self) {
        let ids: Vec<LegId> = self.leg_ids().collect();
        for id in ids {
            self.leg_over(id);
            self.leg(id).into_iter().for_each(|leg| leg.parting = None);
        }
    }

    /// A call that has ended waits for no answer that can't come any more. Of one that has not, the log says what becomes of it.
    pub(super) fn leased(&mut self, epoch: NodeEpoch) {
        if epoch > self.node_epoch && matches!(self.phase, Phase::Ending { .. }) {
            self.leave_all_legs();
            self.over_when_done();
        }
    }

    /// The call is somebody else's, or nobody's: no leg is left, nobody is told, and its CDR is written already.
    pub(super) fn lost(&mut self) {
        if self.phase == Phase::Over {
            return;
        }
        let wanted = self.unrecorded_wish();
        self.outputs.clear();
        self.leave_to_successor();
        wanted.into_iter().for_each(|cause| self.put(Chore::PassOnHangUp(cause)));
        self.forget_all();
    }

    /// Somebody ended the call, and the log has not heard of it.
    fn unrecorded_wish(&self) -> Option<Cause> {
        let ends = matches!(self.phase, Phase::Ending { .. }) && !self.recorded;
        let cause = self.attempt.end.as_ref().filter(|_| ends)?.cause;
        matches!(cause, Cause::Cancelled | Cause::NormalClearing | Cause::AdminHangup).then_some(cause)
    }

    /// As [`Call::lost`], heard from the log's answer to a proposal before anybody else here knows: what was asked and answered
    /// for this call would go on being repeated.
    pub(super) fn lost_by_outcome(&mut self) {
        if self.phase == Phase::Over {
            return;
        }
        self.lost();
        self.outputs.push_front(Output::Abandon);
    }

    /// The media session's figures are the last thing that the CDR waits for.
    pub(super) fn figures(&mut self, now: Now, quality: Quality) {
        let Phase::Ending { figures: figures @ false, retry_ms } = &mut self.phase else { return };
        (*figures, *retry_ms) = (true, None);
        self.forget_unheard_answer(now, quality);
        if self.attempt.answer.is_some() {
            self.attempt.quality = Some(quality);
        }
        self.propose_end_when_ready();
    }

    /// The end follows the creation in the log, never the other way round.
    pub(super) fn propose_end_when_ready(&mut self) {
        if self.create != Creation::Pending && matches!(self.phase, Phase::Ending { figures: true, .. }) {
            self.propose_end();
        }
    }

    /// The media's figures did not come in time, or the end is to be proposed again.
    pub(super) fn end_is_due(&mut self) {
        self.phase = Phase::Ending { figures: true, retry_ms: None };
        self.propose_end_when_ready();
    }

    fn propose_end(&mut self) {
        self.phase = Phase::Ending { figures: true, retry_ms: None };
        let command = match self.create {
            Creation::Created => {
                Command::EndCall { call: self.id, epoch: self.epoch, change: self.final_change() }
            }
            Creation::Pending | Creation::Missing => {
                Command::RefuseCall { node_epoch: self.node_epoch, refused: self.refused() }
            }
        };
        self.put(Chore::Propose { what: Proposal::End, command: Box::new(command) });
    }

    fn refused(&self) -> RefusedCall {
        RefusedCall {
            id: self.id,
            tenant: self.tenant,
            direction: self.direction,
            from: self.from.clone(),
            to: self.to.clone(),
            start: self.start,
            cause: self.attempt.end.as_ref().map_or(Cause::Internal, |end| end.cause),
            answer: self.attempt.answer.filter(|_| self.is_help),
            end: self.attempt.end.as_ref().map(|end| end.at).filter(|_| self.is_help),
        }
    }

    /// The CDR is in the log, or has to be proposed again, under the next lease if this one ended: none is ever given up.
    pub(super) fn end_recorded(&mut self, now: Now, outcome: Option<Result<Reply, Refusal>>) {
        let Phase::Ending { figures: true, retry_ms } = &mut self.phase else { return };
        let again_ms = Some(now.steady_ms.saturating_add(RETRY_MS));
        if let Some(Err(refused)) = &outcome
            && let Some(epoch) = refusal::next_epoch(refused)
        {
            (self.node_epoch, *retry_ms) = (epoch, again_ms);
            return self.leave_all_legs();
        }
        match (outcome, self.create) {
            (Some(Err(Refusal::OutcomeForgotten)) | None, _) => *retry_ms = again_ms,
            // Its creation was carried out, and nobody heard of it.
            (Some(Err(Refusal::Exists(_))), Creation::Missing) => {
                self.create = Creation::Created;
                self.propose_end();
            }
            (Some(_), _) => {
                self.recorded = true;
                self.over_when_done();
            }
        }
    }

    /// The call is over when its CDR is recorded and no leg can still surprise us.
    pub(super) fn over_when_done(&mut self) {
        if !self.recorded || !self.leg_ids_over() || self.phase == Phase::Over {
            return;
        }
        self.forget_all();
    }

    fn forget_all(&mut self) {
        let ids: Vec<LegId> = self.leg_ids().collect();
        for id in ids {
            self.put(Chore::Forget(id));
        }
        self.phase = Phase::Over;
    }

    fn leg_ids_over(&self) -> bool {
        let mut legs = std::iter::once(&self.caller).chain(&self.callees);
        legs.all(|leg| leg.is_over() && leg.parting.is_none())
    }
}
