//! A transfer that call control orders. It works like a phone's, and also takes a caller out of a call flow.

use tandem_callflow::Event;
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_state::calls::MoveKind;
use tandem_state::{CallDirection, Cause, LegId, Party};

use super::Transfer;
use crate::call::attempts::Attempts;
use crate::call::features::transfer::Transfers;
use crate::call::flow::FlowRunner;
use crate::call::flow::position::FlowPosition;
use crate::call::leg::Leg;
use crate::call::legs::Legs;
use crate::call::{Call, Phase};
use crate::features::linked_calls::BehindLinks;
use crate::machine::Now;

/// The `Reason` (RFC 3326) of an UPDATE on a link, when a transfer of the party behind it begins.
const TRANSFER_REASON: &str = "Tandem;text=\"transfer\"";

impl FlowRunner {
    /// The party that pays for the call's onward legs, if no extension is asked to.
    fn responsible_party(&self, legs: &Legs, attempts: &Attempts, transfers: &Transfers) -> Party {
        let first =
            if legs.info.direction == CallDirection::Inbound { &legs.info.to } else { &legs.info.from };
        let forwarder = attempts.current.by.clone().filter(|_| !self.is_running());
        forwarder.or_else(|| self.payer(legs, attempts, transfers)).unwrap_or_else(|| first.clone())
    }
}

impl Legs {
    /// A transfer ends the hold and the playback that call control has put on the transferee.
    pub(super) fn end_transferee_hold(&mut self) {
        if self.is_in_flow() {
            self.end_hold_for_transfer(self.caller.id);
        }
    }

    /// Ends the hold of this call's party if the linked call reports that it is transferring that party.
    pub(in crate::call) fn read_linked_transfer(&mut self, id: LegId, request: &Message) {
        let is_reported = request.header(Header::Reason) == Some(TRANSFER_REASON)
            && self.find_leg(id).is_some_and(Leg::is_transfer_link);
        if let Some(peer) = self.peer_of(id).filter(|_| is_reported) {
            self.end_hold_for_transfer(peer);
        }
    }

    /// A party behind a link may be held in its own call, which gets an UPDATE.
    fn end_hold_for_transfer(&mut self, id: LegId) {
        self.end_control_hold(id);
        let link = self.leg_mut(id).filter(|leg| leg.is_transfer_link() && leg.dialog.is_confirmed());
        let update = link.and_then(|link| link.request(&Method::Update, None, Some(TRANSFER_REASON)));
        self.send(id, update);
    }

    /// Ends the hold and the playback that call control has put on a party whose peer leaves.
    pub(in crate::call) fn end_control_hold(&mut self, id: LegId) {
        if self.find_leg(id).is_some_and(|leg| leg.control.is_on_hold || leg.control.playback.is_some()) {
            self.change_controls(&[id], |control| control.on_peer_left());
        }
    }
}

impl Call {
    /// Transfers the party on leg `id` to the target `to`, or else to the peer of the transferor's leg `replaces`.
    pub(in crate::call) fn transfer_party(
        &mut self,
        now: Now,
        id: LegId,
        to: &str,
        domain: String,
        replaces: Option<LegId>,
        linked: BehindLinks,
    ) {
        let Some(position) = FlowPosition::transfer(to) else { return };
        self.legs.leg_mut(id).into_iter().for_each(|leg| leg.control.begin_move(MoveKind::Transfer, to));
        let peer = self.legs.peer_of(id).and_then(|peer| self.legs.find_leg(peer));
        let Some((peer, transferor)) = peer.map(|peer| (peer.id, peer.party.to_party())) else {
            return self.transfer_out_of_flow(now, position);
        };
        // An outside party never pays: an extension in the call does, or else the party that has paid so far.
        let own = [peer, id]
            .into_iter()
            .filter_map(|id| self.legs.find_leg(id))
            .find(|leg| leg.may_use_feature_codes() || linked.extensions.contains(&leg.party.number));
        let payer = own.map_or_else(
            || self.flow.responsible_party(&self.legs, &self.attempts, &self.transfers),
            |leg| leg.party.to_party(),
        );
        // The party leaves a linked call's flow at once, and returns to its step in this call.
        let is_link = self.legs.find_leg(peer).is_some_and(|leg| leg.is_transfer_link());
        let step = linked.step.filter(|step| is_link && !step.only_dials() && step.forwarder().is_none());
        let (leaves_flow, origin) = (step.is_some(), step.map(Box::new));
        self.transfers.current =
            Some(Transfer { replaces, origin, ..Transfer::by(peer, transferor) }.paid_by(payer));
        self.transfers.note_start(&mut self.legs, now, to);
        if peer == self.legs.caller.id {
            self.legs.swap_with_caller(id);
        }
        self.transfer_to_flow(now, position, domain);
        if leaves_flow {
            self.legs.release_leg(&mut self.attempts, now, peer, Cause::NormalClearing);
        }
        self.legs.end_transferee_hold();
        self.follow_up(now);
        self.checkpoint(None);
    }

    /// The call flow takes the transferor's place: it gets the caller back if the target does not answer.
    fn transfer_out_of_flow(&mut self, now: Now, position: FlowPosition) {
        let payer = self.flow.responsible_party(&self.legs, &self.attempts, &self.transfers);
        self.flow.interrupt_recording(&mut self.legs, now);
        self.transfers.release_callees(&mut self.legs, &mut self.attempts, now, None, Cause::Cancelled);
        self.attempts.end_unanswered(now, Cause::Cancelled);
        // In an originated call, the current attempt is the caller's own, and must not end with the flow.
        let flow =
            Some(self.attempts.current.to.clone()).filter(|to| to.number != self.legs.caller.party.number);
        let origin = self.flow.position().cloned().map(Box::new);
        let transfer = Transfer { origin, ..Transfer::by(LegId(0), flow.unwrap_or_default()) };
        self.transfers.current = Some(transfer.paid_by(payer.clone()));
        self.transfers.note_start(&mut self.legs, now, position.progress.step());
        self.restart_flow_at(now, position.paid_by(Some(&payer)));
        self.legs.end_transferee_hold();
    }

    /// Starts the current step of `position` for a caller who is in a call flow.
    pub(in crate::call) fn restart_flow_at(&mut self, now: Now, position: FlowPosition) {
        self.flow.restart_at(position);
        let next = Phase::InFlow { until_ms: self.attempts.max_duration_deadline_ms(&self.legs, now) };
        self.legs.enter(next);
        self.run_step(now, Event::Started);
        if self.legs.is_in_flow() {
            self.set_media();
        }
    }
}
