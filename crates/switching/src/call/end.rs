//! Hangup: [releases](super::release) each leg, closes the media session and commits the CDR.

use tandem_sip::message::Message;
use tandem_sip::transaction::ServerKey;
use tandem_state::{Cause, ClusterTime, Command, LegId, Quality, Refusal, Reply};

use super::attempts::Attempts;
use super::leg::Stage;
use super::legs::{Due, Legs};
use super::signalling::info::InfoRelay;
use super::signalling::reinvite::OfferAnswer;
use super::{Call, Creation, Effect, FlowPosition, Output, Phase, Proposal};
use crate::machine::Now;
use crate::refusal;

/// The delay before an end with an unknown outcome is proposed again.
const RETRY_MS: u64 = 2_000;
/// The timeout for media statistics.
const STATS_TIMEOUT_MS: u64 = 5_000;

impl OfferAnswer {
    /// Responds with 487 to the relayed requests that have no final response yet.
    pub(super) fn terminate_pending_requests(&mut self, legs: &mut Legs, info_relay: &mut InfoRelay) {
        let offers = self.take_pending_exchange().into_iter().chain(self.take_deferred());
        for (from, key, request) in offers.chain(info_relay.take_pending()) {
            legs.respond_without_body(from, key, &request, 487, None);
        }
    }
}

impl Legs {
    /// Whether a successor would ring again for a call that has had no media. Its end is then proposed together with
    /// the caller's final response, without a wait for statistics: no re-INVITE would show that the caller is gone.
    fn would_ring_again(&self) -> bool {
        let is_ringing = matches!(self.phase, Phase::Dialling { .. }) && self.caller.dialog.is_invited();
        let has_had_media = self.callees.iter().any(|leg| leg.media.remote.is_known());
        is_ringing && self.info.replicates_invite && self.creation == Creation::Created && !has_had_media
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
    pub(super) fn on_media_timeout(&mut self, since_ms: u64) {
        if matches!(self.phase, Phase::Bridged { .. }) && !self.is_held() {
            self.request(Due::End { cause: Cause::NoMedia, ago_ms: since_ms });
        }
    }
}

impl Attempts {
    /// The cause of a hangup by a party or an administrator that is not committed yet.
    fn uncommitted_hangup(&self, legs: &Legs) -> Option<Cause> {
        let ends = matches!(legs.phase, Phase::Ending { .. }) && !legs.is_end_committed;
        let cause = self.current.end.as_ref().filter(|_| ends)?.cause;
        matches!(cause, Cause::Cancelled | Cause::NormalClearing | Cause::AdminHangup).then_some(cause)
    }
}

impl Call {
    /// Handles a BYE (RFC 3261 section 15.1.2).
    pub(super) fn on_bye(&mut self, now: Now, id: LegId, key: ServerKey, message: &Message) {
        let is_caller = id == self.legs.caller.id;
        self.legs.pause_after_on_net_leg(now, id);
        if self.transfers.is_transferor(id) {
            self.legs.respond_without_body(id, key, message, 200, None);
            if let Some(consulted) = self.transfers.end_consultation(&mut self.legs) {
                self.select_winner(now, consulted);
            }
            return self.transfers.on_transferor_hangup(&mut self.legs, &mut self.attempts, now, id);
        }
        if self.recall_hasty_transferor(now, id, &key, message) {
            return;
        }
        if self.mobility.has_left(id) {
            self.legs.respond_without_body(id, key, message, 200, None);
            return self.legs.terminate_leg(id);
        }
        if self.flow.is_agent_drop(&self.legs, &self.transfers, now, id) {
            self.legs.respond_without_body(id, key, message, 200, None);
            self.legs.terminate_leg(id);
            return self.legs.check_agent_drop();
        }
        let Some(leg) = self.legs.leg_mut(id) else { return };
        if leg.awaits_confirmation() {
            let cause = if self.transfers.has_consulted() { Cause::NormalClearing } else { Cause::Declined };
            self.legs.respond_without_body(id, key, message, 200, None);
            self.attempts.end_unconfirmed(&self.legs, now, id, cause);
            self.legs.terminate_leg(id);
            return self.dialling.fail_confirmation(&mut self.legs, &mut self.attempts, now, id, cause);
        }
        if matches!(leg.dialog.stage(), Stage::ByeAfterAck { .. } | Stage::Over) {
            // The BYE crossed ours, so it ends only this leg.
            self.legs.respond_without_body(id, key, message, 200, None);
            self.legs.terminate_leg(id);
            return self.legs.complete_if_done();
        }
        let cause = match *leg.dialog.stage() {
            Stage::Invited { .. } => Cause::Cancelled,
            // A callee must not send BYE on an early dialog (section 15).
            Stage::New | Stage::Inviting { .. } | Stage::Cancelling { .. } => {
                return self.legs.respond_without_body(id, key, message, 481, None);
            }
            Stage::Confirmed if is_caller => Cause::NormalClearing,
            Stage::Confirmed | Stage::ByeAfterAck { .. } | Stage::Over => self.legs.cause_of_bye(),
        };
        self.legs.respond_without_body(id, key, message, 200, None);
        if cause != Cause::Cancelled {
            self.legs.terminate_leg(id);
        }
        let is_settled = !self.transfers.is_active() && !self.mobility.is_active();
        if is_settled && let Some((survey, queue)) = self.flow.take_survey(&mut self.legs, id) {
            self.offers.terminate_pending_requests(&mut self.legs, &mut self.info_relay);
            self.attempts.return_to_queue(&self.legs, now, queue);
            self.transfer_to_flow(now, survey, self.legs.caller.domain());
            self.flow.mark_changed();
            return self.checkpoint_progress();
        }
        self.finish(now, cause);
        self.legs.complete_if_done();
    }

    /// Ends the call with `cause`. Later causes are ignored.
    pub(super) fn finish(&mut self, now: Now, cause: Cause) {
        self.finish_as_of(now, 0, cause);
    }

    /// Ends the call, backdated by `ago_ms` so that this time is not billed. `ago_ms` is ignored if an attempt is
    /// charged, because the carrier bills for the time that its leg was up. It does count after a takeover that the
    /// phones have not confirmed: the last evidence of that call is from before the outage.
    pub(super) fn finish_as_of(&mut self, now: Now, ago_ms: u64, cause: Cause) {
        if matches!(self.legs.phase, Phase::Ending { .. } | Phase::Over) {
            return;
        }
        let is_end_urgent = self.legs.would_ring_again();
        let refusal = self.flow.position().and_then(FlowPosition::refused_with);
        let cause = refusal.unwrap_or_else(|| self.legs.blame_refused_takeover(cause));
        if refusal.is_some() || self.legs.caller.dialog.is_invited() {
            // The caller has received no 200, or only one for the refusal's prompt, so the call counts as unanswered.
            self.attempts.undo_answer();
        }
        if self.attempts.all().next().is_none() {
            self.attempts.current.number = 1;
        }
        let answered = self.attempts.current.answer.unwrap_or(self.attempts.current.start);
        let is_paid = self.attempts.all().any(|attempt| attempt.end.is_none() && attempt.charge.is_some());
        let silent_ms = if is_paid && self.attempts.outage_ms == 0 { 0 } else { ago_ms };
        // The call was last known to be up before a stall of the node, and before its BYE began to wait in a queue.
        let ago_ms = self.attempts.outage_ms.saturating_add(silent_ms).max(now.stalled_ms);
        let ended = ClusterTime(now.cluster.0.saturating_sub(ago_ms)).max(answered);
        self.attempts.last_peer = self.legs.winner().map(|leg| leg.id);
        self.attempts.report_emergency_failure(&mut self.legs, now, cause);
        self.attempts.end_current(ended, cause);
        self.attempts.end_unanswered(now, Cause::Cancelled);
        self.attempts.end_all_answered(ended, cause);
        self.offers.terminate_pending_requests(&mut self.legs, &mut self.info_relay);
        let ids: Vec<LegId> = self.legs.leg_ids().collect();
        for id in ids {
            self.legs.release_leg(&mut self.attempts, now, id, cause);
        }
        let retry_ms = Some(now.steady_ms.saturating_add(STATS_TIMEOUT_MS));
        self.legs.enter(Phase::Ending { has_stats: false, retry_ms });
        self.flow.interrupt_recording(&mut self.legs, now);
        self.recorder.finish_part(&mut self.legs);
        self.legs.emit(Effect::CloseMedia);
        if is_end_urgent {
            self.propose_end();
        }
    }

    /// Drops a call that another node owns or that the cluster has ended. Sends no SIP and proposes no CDR.
    pub(super) fn on_ownership_lost(&mut self) {
        if self.legs.phase == Phase::Over {
            return;
        }
        let wanted = self.attempts.uncommitted_hangup(&self.legs);
        self.legs.outputs.clear();
        self.release_to_successor();
        wanted.into_iter().for_each(|cause| self.legs.emit(Effect::ForwardHangUp(cause)));
        self.legs.unregister_legs();
    }

    /// Like [`Call::on_ownership_lost`], when a proposal's outcome is the node's first sign of the loss. Also abandons
    /// the call's transactions, which would otherwise keep retransmitting.
    pub(super) fn on_ownership_lost_by_outcome(&mut self) {
        if self.legs.phase == Phase::Over {
            return;
        }
        self.on_ownership_lost();
        self.legs.outputs.push_front(Output::Abandon);
    }

    /// Stores the media statistics, which are the last thing that the CDR waits for.
    pub(super) fn on_media_stats(&mut self, now: Now, quality: Quality) {
        let Phase::Ending { has_stats: has_stats @ false, retry_ms } = &mut self.legs.phase else { return };
        (*has_stats, *retry_ms) = (true, None);
        self.attempts.undo_answer_without_rtp(&self.legs, now, quality);
        if self.attempts.current.answer.is_some() {
            self.attempts.current.quality = Some(quality);
        }
        self.propose_end_when_ready();
    }

    /// Proposes the end once the creation is decided, so that the end never precedes it in the Raft log.
    pub(super) fn propose_end_when_ready(&mut self) {
        if self.legs.creation != Creation::Pending
            && matches!(self.legs.phase, Phase::Ending { has_stats: true, .. })
        {
            self.propose_end();
        }
    }

    /// Handles the timeout for media statistics, or the retry timer of the end proposal.
    pub(super) fn on_end_timer(&mut self) {
        self.legs.enter(Phase::Ending { has_stats: true, retry_ms: None });
        self.propose_end_when_ready();
    }

    fn propose_end(&mut self) {
        self.legs.enter(Phase::Ending { has_stats: true, retry_ms: None });
        if self.legs.is_end_committed {
            return self.legs.complete_if_done();
        }
        let command = match self.legs.creation {
            Creation::Created => Command::EndCall {
                call: self.legs.info.id,
                epoch: self.legs.info.epoch,
                change: self.record().final_change(),
            },
            Creation::Pending | Creation::Missing => Command::RefuseCall {
                node_epoch: self.legs.info.node_epoch,
                refused: self.record().refused_call(),
            },
        };
        self.legs.emit(Effect::Propose { kind: Proposal::End, command: Box::new(command) });
    }

    /// Handles the outcome of the end proposal. An unknown outcome is retried, as is a refusal for an expired lease
    /// (under the next one), so no CDR is dropped.
    pub(super) fn on_end_outcome(&mut self, now: Now, outcome: Option<Result<Reply, Refusal>>) {
        let Phase::Ending { has_stats: true, retry_ms } = &mut self.legs.phase else { return };
        let again_ms = Some(now.steady_ms.saturating_add(RETRY_MS));
        if let Some(Err(refused)) = &outcome
            && let Some(epoch) = refusal::next_epoch(refused)
        {
            (self.legs.info.node_epoch, *retry_ms) = (epoch, again_ms);
            return self.legs.terminate_all_legs();
        }
        match (outcome, self.legs.creation) {
            (Some(Err(Refusal::OutcomeForgotten)) | None, _) => *retry_ms = again_ms,
            // The creation was committed, but its reply was lost.
            (Some(Err(Refusal::Exists(_))), Creation::Missing) => {
                self.legs.creation = Creation::Created;
                self.propose_end();
            }
            (Some(_), _) => {
                self.legs.is_end_committed = true;
                self.legs.complete_if_done();
            }
        }
    }
}
