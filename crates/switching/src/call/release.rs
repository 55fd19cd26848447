//! Releases a leg with BYE, CANCEL or a final response.

use tandem_sip::message::Message;
use tandem_state::{CallDirection, Cause, LegId, NodeEpoch};

use super::attempts::Attempts;
use super::legs::Legs;
use crate::call::leg::{SignallingPath, Stage};
use crate::call::{Effect, Output, Phase};
use crate::endpoint::{FailedCall, Request};
use crate::machine::Now;
use crate::refusal;

impl Legs {
    /// Releases a leg with a final response, CANCEL or BYE, depending on its stage.
    pub(super) fn release_leg(&mut self, attempts: &mut Attempts, now: Now, id: LegId, cause: Cause) {
        let direction = self.info.direction;
        attempts.end_unconfirmed(self, now, id, cause);
        let is_held = attempts.credit.discard(id) || self.held_invites.discard(id);
        if is_held || self.find_leg(id).is_some_and(super::Leg::is_asleep) {
            return self.terminate_leg(id);
        }
        self.pause_after_on_net_leg(now, id);
        let Some(leg) = self.leg_mut(id) else { return };
        match leg.dialog.stage().clone() {
            Stage::Invited { key, invite } => {
                // That a forward's target does not exist must not tell a carrier that the DID does not.
                let hides_target = direction == CallDirection::Inbound
                    && matches!(cause, Cause::UnknownNumber | Cause::Unreachable)
                    && attempts.all().any(|attempt| attempt.by.is_some());
                let answer = refusal::response_for_direction(
                    direction,
                    if hides_target { Cause::Unreachable } else { cause },
                );
                let message = leg.response(&invite, answer.status, answer.retry_after_s, None);
                let flow = leg.path.flow().clone();
                let rejection = self
                    .carrier_rejection
                    .as_ref()
                    .filter(|rejection| rejection.cause() == cause && !hides_target);
                let message = rejection.map_or(message, |rejection| rejection.relayed_response(&invite, id));
                match message {
                    Some(response) if attempts.has_found_no_way_out(self, cause) => {
                        let invite = Request { key, message: invite, flow };
                        self.emit(Output::Offer(Box::new(FailedCall { invite, response })));
                    }
                    Some(message) => self.emit(Output::Respond { key, message }),
                    None => {}
                }
                self.terminate_leg(id);
            }
            Stage::Inviting { .. } => self.send_cancel(id, cause),
            Stage::Confirmed if leg.acks.is_required() => leg.dialog.defer_bye(cause),
            Stage::Confirmed => {
                if leg.acks.owed().is_some() {
                    self.send_ack(id, None);
                }
                self.send_bye(id, cause);
            }
            Stage::New | Stage::Cancelling { .. } | Stage::ByeAfterAck { .. } | Stage::Over => {}
        }
    }

    /// Sends CANCEL, at once or after the target's first provisional response (section 9.1).
    pub(super) fn send_cancel(&mut self, id: LegId, cause: Cause) {
        let cancel = self.leg_mut(id).and_then(|leg| leg.dialog.cancel(&leg.invite, cause));
        self.send(id, cancel);
    }

    pub(super) fn send_bye(&mut self, id: LegId, cause: Cause) {
        let node = self.info.node;
        let bye = self.leg_mut(id).and_then(|leg| leg.bye(cause, node));
        self.send(id, bye);
    }

    /// Repeats a CANCEL or a BYE that may be lost with its flow's node. The phone would go on ringing or talking.
    pub(super) fn repeat_release(&mut self, id: LegId, paths: Vec<SignallingPath>) {
        let Some(leg) = self.leg_mut(id).filter(|_| !paths.is_empty()) else { return };
        leg.path.replace(paths);
        if let Some(cause) = leg.dialog.pending_bye() {
            self.send_bye(id, cause);
            return self.complete_if_done();
        }
        let (Stage::Cancelling { cause } | Stage::Inviting { cancel: Some(cause), .. }) = *leg.dialog.stage()
        else {
            return;
        };
        let cancel = leg.invite.cancel(cause);
        self.send_once(id, cancel);
    }

    /// Resends a challenged BYE with credentials: the carrier keeps billing until it gets an authenticated one.
    pub(super) fn on_bye_response(&mut self, id: LegId, message: &Message) {
        let Some(leg) = self.leg_mut(id).filter(|_| message.status().is_some_and(|status| status >= 200))
        else {
            return;
        };
        let Some(cause) = leg.dialog.pending_bye() else { return };
        // The trunk's source has moved, and the carrier no longer admits the former one.
        let is_refused = leg.is_trunk() && message.status() == Some(403);
        if leg.route.accept_challenge(message) || (is_refused && leg.path.turn_for_bye(false)) {
            self.send_bye(id, cause)
        } else {
            self.on_bye_completed(id)
        }
    }

    pub(super) fn on_bye_timeout(&mut self, id: LegId) {
        let again = self.leg_mut(id).filter(|leg| leg.is_trunk()).and_then(|leg| {
            let was_routed =
                leg.ack(0, None).is_some_and(|any| leg.flow_for(&any, leg.path.flow()) != *leg.path.flow());
            leg.dialog.pending_bye().filter(|_| leg.path.turn_for_bye(was_routed))
        });
        match again {
            Some(cause) => self.send_bye(id, cause),
            None => self.on_bye_completed(id),
        }
    }

    pub(super) fn on_bye_completed(&mut self, id: LegId) {
        if self.leg_mut(id).is_some_and(|leg| leg.dialog.settle_bye()) {
            self.complete_if_done();
        }
    }

    pub(super) fn terminate_leg(&mut self, id: LegId) {
        self.leg_mut(id).into_iter().for_each(super::Leg::terminate);
    }

    /// Terminates all legs without signalling. Their transactions ended with the lease, so no response will arrive.
    pub(super) fn terminate_all_legs(&mut self) {
        for leg in self.all_mut() {
            leg.terminate();
            leg.dialog.settle_bye();
        }
    }

    /// Handles a new lease. An ending call stops waiting for responses; the replicated state decides the fate of any
    /// other call.
    pub(super) fn on_new_lease(&mut self, epoch: NodeEpoch) {
        if epoch > self.info.node_epoch && matches!(self.phase, Phase::Ending { .. }) {
            self.terminate_all_legs();
            self.complete_if_done();
        }
    }

    /// Enters `Phase::Over` once the CDR is committed and all legs have terminated.
    pub(super) fn complete_if_done(&mut self) {
        if !self.is_end_committed || !self.all_legs_terminated() || self.phase == Phase::Over {
            return;
        }
        self.unregister_legs();
    }

    pub(super) fn unregister_legs(&mut self) {
        let ids: Vec<LegId> = self.leg_ids().collect();
        for id in ids {
            self.emit(Effect::UnregisterLeg(id));
        }
        self.enter(Phase::Over);
    }

    fn all_legs_terminated(&self) -> bool {
        self.all().all(|leg| leg.is_over() && leg.dialog.pending_bye().is_none())
    }
}
