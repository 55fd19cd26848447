//! Hangup: releases each leg with BYE, CANCEL or a final response, closes the media session and commits the CDR.

use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::transaction::ServerKey;
use tandem_state::{Cause, ClusterTime, Command, LegId, NodeEpoch, Quality, Refusal, RefusedCall, Reply};

use super::failover::retarget::TargetRefresh;
use super::leg::Stage;
use super::{Call, Creation, Effect, Output, Phase, Proposal};
use crate::machine::Now;
use crate::refusal;

/// The delay before an end with an unknown outcome is proposed again.
const RETRY_MS: u64 = 2_000;
/// The timeout for media statistics.
const STATS_TIMEOUT_MS: u64 = 5_000;

impl Call {
    /// Handles a BYE (RFC 3261 section 15.1.2).
    pub(super) fn on_bye(&mut self, now: Now, id: LegId, key: ServerKey, message: &Message) {
        let is_caller = id == self.caller.id;
        if self.is_transferor(id) {
            self.respond_without_body(id, key, message, 200, None);
            return self.on_transferor_hangup(now, id);
        }
        if self.is_left_by_handover(id) {
            self.respond_without_body(id, key, message, 200, None);
            return self.terminate_leg(id);
        }
        if self.is_agent_drop(now, id) {
            self.respond_without_body(id, key, message, 200, None);
            self.terminate_leg(id);
            return self.check_agent_drop();
        }
        let Some(leg) = self.leg_mut(id) else { return };
        if leg.awaits_confirmation() {
            self.respond_without_body(id, key, message, 200, None);
            self.end_unconfirmed_attempt(now, id, Cause::Declined);
            self.terminate_leg(id);
            return self.fail_confirmation(now, id, Cause::Declined);
        }
        if matches!(leg.stage, Stage::ByeAfterAck { .. } | Stage::Over) {
            // The BYE crossed ours, so it ends only this leg.
            self.respond_without_body(id, key, message, 200, None);
            self.terminate_leg(id);
            return self.complete_if_done();
        }
        let cause = match leg.stage {
            Stage::Invited { .. } => Cause::Cancelled,
            // A callee must not send BYE on an early dialog (section 15).
            Stage::Inviting { .. } | Stage::Cancelling { .. } => {
                return self.respond_without_body(id, key, message, 481, None);
            }
            Stage::Confirmed if is_caller => Cause::NormalClearing,
            Stage::Confirmed | Stage::ByeAfterAck { .. } | Stage::Over => self.cause_of_bye(),
        };
        self.respond_without_body(id, key, message, 200, None);
        if cause != Cause::Cancelled {
            self.terminate_leg(id);
        }
        self.finish(now, cause);
        self.complete_if_done();
    }

    /// The cause for a callee's BYE. Before the caller has received the 200, the callee counts as unreachable.
    fn cause_of_bye(&self) -> Cause {
        match self.phase {
            Phase::Dialling { .. } | Phase::Answering { .. } => Cause::Unreachable,
            Phase::AnsweringLocally { .. }
            | Phase::InFlow { .. }
            | Phase::Bridged { .. }
            | Phase::Ending { .. }
            | Phase::Over => Cause::NormalClearing,
        }
    }

    /// Ends a bridged call on media timeout. Silence is normal on hold, before the answer and while the caller is
    /// connected to Tandem itself, and a report may cross a change to those states.
    pub(super) fn on_media_timeout(&mut self, now: Now, since_ms: u64) {
        if matches!(self.phase, Phase::Bridged { .. }) && !self.is_held() {
            self.finish_as_of(now, since_ms, Cause::NoMedia);
        }
    }

    /// Ends the call with `cause`. Later causes are ignored.
    pub(super) fn finish(&mut self, now: Now, cause: Cause) {
        self.finish_as_of(now, 0, cause);
    }

    /// Ends the call, backdated by `ago_ms` so that this time is not billed. `ago_ms` is ignored if an attempt is
    /// charged, because the carrier bills for the time that its leg was up.
    pub(super) fn finish_as_of(&mut self, now: Now, ago_ms: u64, cause: Cause) {
        if matches!(self.phase, Phase::Ending { .. } | Phase::Over) {
            return;
        }
        if matches!(self.caller.stage, Stage::Invited { .. }) {
            // The caller never received a 200, so the call counts as unanswered.
            self.undo_answer();
        }
        if self.attempts().next().is_none() {
            self.attempt.number = 1;
        }
        let answered = self.attempt.answer.unwrap_or(self.attempt.start);
        let is_paid = self.attempts().any(|attempt| attempt.end.is_none() && attempt.charge.is_some());
        // If the node has just resumed from a stall, the call was last known to be up before the stall.
        let ago_ms = self.outage_ms.max(now.stalled_ms).max(if is_paid { 0 } else { ago_ms });
        let ended = ClusterTime(now.cluster.0.saturating_sub(ago_ms)).max(answered);
        self.report_emergency_failure(now, cause);
        self.end_attempt(ended, cause);
        self.end_unanswered_attempts(now, Cause::Cancelled);
        self.end_all_answered_attempts(ended, cause);
        for (from, key, request) in self.take_pending_requests() {
            self.respond_without_body(from, key, &request, 487, None);
        }
        let ids: Vec<LegId> = self.leg_ids().collect();
        for id in ids {
            self.release_leg(now, id, cause);
        }
        let retry_ms = Some(now.steady_ms.saturating_add(STATS_TIMEOUT_MS));
        self.phase = Phase::Ending { has_stats: false, retry_ms };
        self.stop_voicemail_recording();
        self.end_recording_part();
        self.emit(Effect::CloseMedia);
    }

    /// Removes and returns the relayed requests that have no final response yet.
    pub(super) fn take_pending_requests(&mut self) -> Vec<(LegId, ServerKey, Message)> {
        let offers = self.take_pending_exchange().into_iter().chain(self.deferred_offer.take());
        offers.chain(self.take_pending_infos()).collect()
    }

    /// Releases a leg with a final response, CANCEL or BYE, depending on its stage.
    pub(super) fn release_leg(&mut self, now: Now, id: LegId, cause: Cause) {
        let (product, direction) = (self.settings.product.clone(), self.direction);
        self.end_unconfirmed_attempt(now, id, cause);
        if self.credit.discard(id) || self.find_leg(id).is_some_and(super::Leg::is_asleep) {
            return self.terminate_leg(id);
        }
        let Some(leg) = self.leg_mut(id) else { return };
        match leg.stage.clone() {
            Stage::Invited { key, invite } => {
                let answer = refusal::response_for_direction(direction, cause);
                let message = leg.response(&invite, answer.status, answer.retry_after_s, None, &product);
                let rejection =
                    self.carrier_rejection.as_ref().filter(|rejection| rejection.cause() == cause);
                let message =
                    rejection.map_or(message, |rejection| rejection.relayed_response(&invite, id, &product));
                if let Some(message) = message {
                    self.emit(Output::Respond { key, message });
                }
                self.terminate_leg(id);
            }
            Stage::Inviting { invite, provisional: false, .. } => {
                leg.stage = Stage::Inviting { invite, provisional: false, cancel: Some(cause) };
            }
            Stage::Inviting { .. } => self.send_cancel(id, cause),
            Stage::Confirmed if leg.awaits_ack() => leg.stage = Stage::ByeAfterAck { cause },
            Stage::Confirmed => {
                if leg.ack_due.is_some() {
                    self.send_ack(id, None);
                }
                self.send_bye(id, cause);
            }
            Stage::Cancelling { .. } | Stage::ByeAfterAck { .. } | Stage::Over => {}
        }
    }

    /// Sends CANCEL. The target must have sent a provisional response (section 9.1).
    pub(super) fn send_cancel(&mut self, id: LegId, cause: Cause) {
        let Some(leg) = self.leg_mut(id) else { return };
        let Stage::Inviting { invite, .. } = &leg.stage else { return };
        let Some(message) = super::signalling::messages::cancel(invite, cause) else { return };
        leg.stage = Stage::Cancelling { cause };
        let flow = leg.flow.clone();
        self.emit(Output::Request { message, flow });
    }

    /// Sends BYE, which ends the leg whatever the response is.
    pub(super) fn send_bye(&mut self, id: LegId, cause: Cause) {
        let product = self.settings.product.clone();
        let Some(leg) = self.leg_mut(id) else { return };
        let reason = super::signalling::messages::reason(cause);
        let message = leg.request(&Method::Bye, None, Some(&reason), &product);
        let flow = leg.flow.clone();
        leg.pending_bye = (leg.trunk_line.is_some() && message.is_some()).then_some(cause);
        if let Some(message) = message {
            self.emit(Output::Request { message, flow });
        }
        self.terminate_leg(id);
    }

    /// Resends a challenged BYE with credentials: the carrier keeps billing until it gets an authenticated one.
    pub(super) fn on_bye_response(&mut self, id: LegId, message: &Message) {
        let Some(leg) = self.leg_mut(id).filter(|_| message.status().is_some_and(|status| status >= 200))
        else {
            return;
        };
        let Some(cause) = leg.pending_bye else { return };
        if leg.accept_challenge(message) { self.send_bye(id, cause) } else { self.on_bye_completed(id) }
    }

    pub(super) fn on_bye_completed(&mut self, id: LegId) {
        if self.leg_mut(id).and_then(|leg| leg.pending_bye.take()).is_some() {
            self.complete_if_done();
        }
    }

    pub(super) fn terminate_leg(&mut self, id: LegId) {
        let Some(leg) = self.leg_mut(id) else { return };
        if leg.is_over() {
            return;
        }
        leg.stage = Stage::Over;
        leg.unacknowledged = None;
        leg.refresh = TargetRefresh::Done;
    }

    /// Terminates all legs without signalling. Their transactions ended with the lease, so no response will arrive.
    fn terminate_all_legs(&mut self) {
        let ids: Vec<LegId> = self.leg_ids().collect();
        for id in ids {
            self.terminate_leg(id);
            self.leg_mut(id).into_iter().for_each(|leg| leg.pending_bye = None);
        }
    }

    /// Handles a new lease. An ending call stops waiting for responses; the replicated state decides the fate of any
    /// other call.
    pub(super) fn on_new_lease(&mut self, epoch: NodeEpoch) {
        if epoch > self.node_epoch && matches!(self.phase, Phase::Ending { .. }) {
            self.terminate_all_legs();
            self.complete_if_done();
        }
    }

    /// Drops a call that another node owns or that the cluster has ended. Sends no SIP and proposes no CDR.
    pub(super) fn on_ownership_lost(&mut self) {
        if self.phase == Phase::Over {
            return;
        }
        let wanted = self.uncommitted_hangup();
        self.outputs.clear();
        self.release_to_successor();
        wanted.into_iter().for_each(|cause| self.emit(Effect::ForwardHangUp(cause)));
        self.unregister_legs();
    }

    /// The cause of a hangup by a party or an administrator that is not committed yet.
    fn uncommitted_hangup(&self) -> Option<Cause> {
        let ends = matches!(self.phase, Phase::Ending { .. }) && !self.is_end_committed;
        let cause = self.attempt.end.as_ref().filter(|_| ends)?.cause;
        matches!(cause, Cause::Cancelled | Cause::NormalClearing | Cause::AdminHangup).then_some(cause)
    }

    /// Like [`Call::on_ownership_lost`], when a proposal's outcome is the node's first sign of the loss. Also abandons
    /// the call's transactions, which would otherwise keep retransmitting.
    pub(super) fn on_ownership_lost_by_outcome(&mut self) {
        if self.phase == Phase::Over {
            return;
        }
        self.on_ownership_lost();
        self.outputs.push_front(Output::Abandon);
    }

    /// Stores the media statistics, which are the last thing that the CDR waits for.
    pub(super) fn on_media_stats(&mut self, now: Now, quality: Quality) {
        let Phase::Ending { has_stats: has_stats @ false, retry_ms } = &mut self.phase else { return };
        (*has_stats, *retry_ms) = (true, None);
        self.undo_answer_without_rtp(now, quality);
        if self.attempt.answer.is_some() {
            self.attempt.quality = Some(quality);
        }
        self.propose_end_when_ready();
    }

    /// Proposes the end once the creation is decided, so that the end never precedes it in the Raft log.
    pub(super) fn propose_end_when_ready(&mut self) {
        if self.creation != Creation::Pending && matches!(self.phase, Phase::Ending { has_stats: true, .. }) {
            self.propose_end();
        }
    }

    /// Handles the timeout for media statistics, or the retry timer of the end proposal.
    pub(super) fn on_end_timer(&mut self) {
        self.phase = Phase::Ending { has_stats: true, retry_ms: None };
        self.propose_end_when_ready();
    }

    fn propose_end(&mut self) {
        self.phase = Phase::Ending { has_stats: true, retry_ms: None };
        let command = match self.creation {
            Creation::Created => {
                Command::EndCall { call: self.id, epoch: self.epoch, change: self.final_change() }
            }
            Creation::Pending | Creation::Missing => {
                Command::RefuseCall { node_epoch: self.node_epoch, refused: self.refused_call() }
            }
        };
        self.emit(Effect::Propose { kind: Proposal::End, command: Box::new(command) });
    }

    fn refused_call(&self) -> RefusedCall {
        RefusedCall {
            id: self.id,
            tenant: self.tenant,
            direction: self.direction,
            from: self.from.clone(),
            to: self.to.clone(),
            start: self.start,
            cause: self.attempt.end.as_ref().map_or(Cause::Internal, |end| end.cause),
            faults: self.media_faults().into_values().flatten().collect(),
            answer: self.attempt.answer.filter(|_| self.is_emergency),
            end: self.attempt.end.as_ref().map(|end| end.at).filter(|_| self.is_emergency),
            verification: self.caller.verification(),
            trunk: String::new(),
        }
    }

    /// Handles the outcome of the end proposal. An unknown outcome is retried, as is a refusal for an expired lease
    /// (under the next one), so no CDR is dropped.
    pub(super) fn on_end_outcome(&mut self, now: Now, outcome: Option<Result<Reply, Refusal>>) {
        let Phase::Ending { has_stats: true, retry_ms } = &mut self.phase else { return };
        let again_ms = Some(now.steady_ms.saturating_add(RETRY_MS));
        if let Some(Err(refused)) = &outcome
            && let Some(epoch) = refusal::next_epoch(refused)
        {
            (self.node_epoch, *retry_ms) = (epoch, again_ms);
            return self.terminate_all_legs();
        }
        match (outcome, self.creation) {
            (Some(Err(Refusal::OutcomeForgotten)) | None, _) => *retry_ms = again_ms,
            // The creation was committed, but its reply was lost.
            (Some(Err(Refusal::Exists(_))), Creation::Missing) => {
                self.creation = Creation::Created;
                self.propose_end();
            }
            (Some(_), _) => {
                self.is_end_committed = true;
                self.complete_if_done();
            }
        }
    }

    /// Enters `Phase::Over` once the CDR is committed and all legs have terminated.
    pub(super) fn complete_if_done(&mut self) {
        if !self.is_end_committed || !self.all_legs_terminated() || self.phase == Phase::Over {
            return;
        }
        self.unregister_legs();
    }

    fn unregister_legs(&mut self) {
        let ids: Vec<LegId> = self.leg_ids().collect();
        for id in ids {
            self.emit(Effect::UnregisterLeg(id));
        }
        self.phase = Phase::Over;
    }

    fn all_legs_terminated(&self) -> bool {
        let mut legs = std::iter::once(&self.caller).chain(&self.callees);
        legs.all(|leg| leg.is_over() && leg.pending_bye.is_none())
    }
}
