//! Forwards that apply while a phone rings: its 3xx redirect (RFC 3261 section 8.1.3.4), and a group member's forward
//! on no answer. The new target is dialled with the permissions of the forwarding extension, and billed to it.

use tandem_callflow::{Event, Forwarding};
use tandem_sip::message::Message;
use tandem_sip::name_addr::NameAddr;
use tandem_sip::uri::Uri;
use tandem_state::calls::{Diversion, DiversionReason};
use tandem_state::{Cause, LegId, Party};

use crate::call::flow::position::FlowPosition;
use crate::call::flow::{FlowRunner, FlowState};
use crate::call::leg::{Leg, Stage};
use crate::call::legs::Legs;
use crate::call::{Call, Effect, Phase, ResolveRequest};
use crate::machine::Now;
use crate::routing::{caller_id, diversion};

/// An extension's forward of a call that has rung its phones.
struct LateForward {
    by: Party,
    reason: DiversionReason,
    to: String,
    /// The history with which the call reached the extension.
    diversions: Vec<Diversion>,
}

impl Leg {
    /// The diversions that have led to this phone.
    pub(in crate::call) fn diversions(&self) -> &[Diversion] {
        self.forwards.as_ref().map(|forwards| forwards.history.as_slice()).unwrap_or_default()
    }

    /// When this member of a group forwards the call on no answer.
    pub(in crate::call) fn forward_at_ms(&self) -> Option<u64> {
        let (_, after_ms) = self.forwards.as_ref()?.no_answer.as_ref().filter(|_| self.is_open_attempt())?;
        Some(self.invite.sent_at_ms().saturating_add(*after_ms))
    }

    fn late_forward(&self, reason: DiversionReason, to: String) -> LateForward {
        LateForward { by: self.party.to_party(), reason, to, diversions: self.diversions().to_vec() }
    }
}

impl FlowRunner {
    /// Returns whether the redirect is allowed. Turns a plain call into a call flow that dials the new number, so that
    /// a successor can continue it.
    fn prepare_redirect(&mut self, legs: &Legs, forward: &LateForward, called: &str) -> bool {
        if diversion::has_forwarded(&forward.diversions, legs.info.tenant, &forward.by.number) {
            return false;
        }
        if let Some(position) = self.position() {
            // As with a forward, a mobile's voicemail could take an emergency service's callback.
            return position.redirect_forwarding() != Forwarding::Ignored
                && !position.rings_emergency_callers();
        }
        let Stage::Invited { invite, .. } = legs.caller.dialog.stage() else { return false };
        let domain =
            NameAddr::parse(called).ok().and_then(|called| Some(called.parse_uri().ok()?.host.to_owned()));
        let (Some(position), Some(domain)) = (FlowPosition::transfer(&forward.to), domain) else {
            return false;
        };
        let mut position = position.following(&forward.diversions).paid_by(Some(&forward.by));
        // Mark the only step as started, or it would dial the number again after a failure.
        position.progress.handle_event(&position.flow.steps, Event::Started);
        // After a semi-attended transfer, the caller is no longer the party that made the call.
        let caller_identity = match legs.caller.is_transfer_link() {
            true => legs.caller.party.identity(&domain),
            false => caller_id::of_caller(&legs.info.from, &domain, invite),
        };
        self.running = Some(Box::new(FlowState::new(position, caller_identity, domain)));
        true
    }

    /// Adds that redirect to the flow's history, so that a successor dials the new number with it.
    pub(super) fn keep_redirect(&mut self, diversions: &[Diversion]) {
        let Some(FlowState { position, .. }) = self.running.as_deref_mut() else { return };
        let is_by_payer =
            |one: &&Diversion| position.payer.as_ref().is_some_and(|by| by.number == one.extension);
        let next = diversions.get(position.diversions.len()).filter(is_by_payer);
        if let Some(redirect) =
            next.filter(|one| one.reason == DiversionReason::Redirect && position.only_dials())
        {
            position.diversions.push(redirect.clone());
        }
    }

    /// Rings the forward's target within the current step.
    fn divert(&mut self, legs: &mut Legs, now: Now, forward: LateForward) {
        let LateForward { by, reason, to, diversions } = forward;
        let common = self.resolve_request(legs, vec![to]);
        let Some(position) = self.position() else { return };
        let is_alone = common.ringing.is_empty();
        // A group's ring time goes on, and so does one that a step has set.
        let has_ring_time = self.running.as_ref().is_some_and(|running| running.has_ring_time);
        if is_alone
            && (position.only_dials() || !(has_ring_time || position.step_forwarding() == Forwarding::Group))
        {
            legs.wait_for_targets(now, legs.ring_ms());
        }
        let forwarding = match position.redirect_forwarding() {
            // The extension's other phones go on ringing.
            Forwarding::Full if !is_alone => Forwarding::Single,
            forwarding => forwarding,
        };
        let (diverter, original_caller) =
            (Some((by.number.clone(), reason)), Some(legs.caller.party.to_party()));
        let request =
            ResolveRequest { from: by, original_caller, forwarding, diverter, diversions, ..common };
        legs.emit(Effect::ResolveTargets(Box::new(request)));
    }
}

impl Call {
    /// Follows a phone's 3xx. Returns false if it cannot be followed; the response then counts as an ordinary failure.
    pub(in crate::call) fn follow_redirect(&mut self, now: Now, id: LegId, message: &Message) -> bool {
        let is_dialling = matches!(self.legs.phase, Phase::Dialling { .. });
        let Some(number) = message.contact().and_then(|contact| number_of(contact.uri)) else { return false };
        let Some(leg) = self.legs.find_leg(id).filter(|leg| leg.is_open_attempt() && !leg.is_trunk()) else {
            return false;
        };
        let (forward, called) =
            (leg.late_forward(DiversionReason::Redirect, number), leg.dialog.remote.to_string());
        if !is_dialling || !self.flow.prepare_redirect(&self.legs, &forward, &called) {
            return false;
        }
        self.legs.terminate_leg(id);
        self.attempts.note_redirect(&forward.by);
        self.flow.divert(&mut self.legs, now, forward);
        true
    }

    /// Forwards the call for each member of a group whose phones have rung long enough.
    pub(in crate::call) fn forward_unanswered(&mut self, now: Now) {
        let is_due = |leg: &&Leg| leg.forward_at_ms().is_some_and(|at_ms| at_ms <= now.steady_ms);
        let late_forward = |leg: &Leg| {
            let (to, _) = leg.forwards.as_ref()?.no_answer.clone()?;
            Some(leg.late_forward(DiversionReason::NoAnswer, to))
        };
        while let Some(forward) = self.legs.callees.iter().find(is_due).and_then(late_forward) {
            let phones = self.legs.callees.iter().filter(|leg| leg.rings_for(&forward.by.number));
            for id in phones.map(|leg| leg.id).collect::<Vec<LegId>>() {
                self.legs.release_leg(&mut self.attempts, now, id, Cause::NoAnswer);
                self.legs.leg_mut(id).into_iter().for_each(|leg| leg.forwards = None);
            }
            self.flow.divert(&mut self.legs, now, forward);
        }
    }
}

fn number_of(uri: &str) -> Option<String> {
    Uri::parse(uri).ok()?.number().map(|number| number.into_owned())
}
