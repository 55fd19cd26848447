//! A blind transfer that call control orders. It works like a phone's, and also takes a caller out of a call flow.

use tandem_callflow::Event;
use tandem_state::calls::MoveKind;
use tandem_state::{CallDirection, Cause, LegId, Party};

use super::Transfer;
use crate::call::flow::position::FlowPosition;
use crate::call::leg::Leg;
use crate::call::{Call, Phase};
use crate::machine::Now;

impl Call {
    /// Transfers the party on leg `id` to the target `to`.
    pub(in crate::call) fn transfer_party(&mut self, now: Now, id: LegId, to: &str, domain: String) {
        let Some(position) = FlowPosition::transfer(to) else { return };
        self.leg_mut(id).into_iter().for_each(|leg| leg.begin_move(MoveKind::Transfer, to));
        let peer = self.peer_of(id).and_then(|peer| self.find_leg(peer));
        let Some((peer, transferor)) = peer.map(|peer| (peer.id, peer.party.clone())) else {
            return self.transfer_out_of_flow(now, position);
        };
        // An outside party never pays: an extension in the call does, or else the party that has paid so far.
        let own = [peer, id]
            .into_iter()
            .filter_map(|id| self.find_leg(id))
            .find(|leg| Leg::may_use_feature_codes(leg));
        let payer = own.map_or_else(|| self.responsible_party(), |leg| leg.party.clone());
        self.transfer = Some(Transfer::by(peer, transferor).paid_by(payer));
        if peer == self.caller.id {
            self.swap_with_caller(id);
        }
        self.transfer_to_flow(now, position, domain);
        self.end_transferee_hold();
        self.checkpoint(None);
    }

    /// The party that pays for the call's onward legs, if no extension is asked to.
    fn responsible_party(&self) -> Party {
        let first = if self.direction == CallDirection::Inbound { &self.to } else { &self.from };
        let forwarder = self.attempt.by.clone().filter(|_| self.flow_state.is_none());
        forwarder.or_else(|| self.payer()).unwrap_or_else(|| first.clone())
    }

    /// The call flow takes the transferor's place: it gets the caller back if the target does not answer.
    fn transfer_out_of_flow(&mut self, now: Now, position: FlowPosition) {
        let payer = self.responsible_party();
        self.stop_voicemail_recording();
        self.release_callees(now, None, Cause::Cancelled);
        self.end_unanswered_attempts(now, Cause::Cancelled);
        // In an originated call, the current attempt is the caller's own, and must not end with the flow.
        let flow = Some(self.attempt.to.clone()).filter(|to| to.number != self.caller.party.number);
        let origin = self.flow_state.as_ref().map(|running| Box::new(running.position.clone()));
        let transfer = Transfer { origin, ..Transfer::by(LegId(0), flow.unwrap_or_default()) };
        self.transfer = Some(transfer.paid_by(payer.clone()));
        self.restart_flow_at(now, position.paid_by(Some(&payer)));
        self.end_transferee_hold();
    }

    /// Starts the current step of `position` for a caller who is in a call flow.
    pub(super) fn restart_flow_at(&mut self, now: Now, position: FlowPosition) {
        self.flow_state = self.flow_state.take().map(|running| Box::new(running.restarted_at(position)));
        self.phase = Phase::InFlow { until_ms: self.max_duration_deadline_ms(now) };
        self.run_step(now, Event::Started);
        if self.is_in_flow() {
            self.set_media();
        }
    }

    /// A transfer ends the hold and the playback that call control has put on the transferee.
    pub(super) fn end_transferee_hold(&mut self) {
        if self.is_in_flow() && (self.caller.control.is_on_hold || self.caller.control.playback.is_some()) {
            self.change_controls(&[self.caller.id], |control| {
                (control.is_on_hold, control.playback) = (false, None)
            });
        }
    }
}
