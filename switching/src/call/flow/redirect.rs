//! Call forwarding by 3xx redirect (RFC 3261 section 8.1.3.4), as desk phones do it. The new target is dialled with the
//! permissions of the forwarding phone's user, and billed to that user.

use tandem_callflow::{Event, Forwarding};
use tandem_sip::message::Message;
use tandem_sip::name_addr::NameAddr;
use tandem_sip::uri::Uri;
use tandem_state::LegId;

use crate::call::flow::position::FlowPosition;
use crate::call::flow::{FlowRunner, FlowState};
use crate::call::leg::Stage;
use crate::call::legs::Legs;
use crate::call::{Call, Effect, Phase, ResolveRequest};
use crate::machine::Now;
use crate::routing::caller_id;

/// The maximum number of redirects per call, which stops forwarding loops.
const REDIRECTS_MAX: u32 = 5;

impl FlowRunner {
    /// Returns whether the redirect is allowed. Turns a plain call into a call flow that dials the new number, so that
    /// a successor can continue it.
    fn prepare_redirect(&mut self, legs: &Legs, number: &str, called: &str) -> bool {
        if let Some(running) = &self.running {
            return running.redirects() < REDIRECTS_MAX;
        }
        let Stage::Invited { invite, .. } = &legs.caller.stage else { return false };
        let domain =
            NameAddr::parse(called).ok().and_then(|called| Some(called.parse_uri().ok()?.host.to_owned()));
        let (Some(mut position), Some(domain)) = (FlowPosition::transfer(number), domain) else {
            return false;
        };
        // Mark the only step as started, or it would dial the number again after a failure.
        position.progress.handle_event(&position.flow.steps, Event::Started);
        let caller_identity = caller_id::of_caller(&legs.info.from, &domain, invite);
        self.running = Some(Box::new(FlowState::new(position, caller_identity, domain)));
        true
    }
}

impl Call {
    /// Follows a 3xx. Returns false if it cannot be followed; the response then counts as an ordinary failure.
    pub(in crate::call) fn follow_redirect(&mut self, now: Now, id: LegId, message: &Message) -> bool {
        let is_dialling = matches!(self.legs.phase, Phase::Dialling { .. });
        let Some(number) = message.contact().and_then(|contact| number_of(contact.uri)) else { return false };
        let Some(leg) = self.legs.leg_mut(id).filter(|leg| leg.is_open_attempt() && leg.trunk_line.is_none())
        else {
            return false;
        };
        let (party, called) = (leg.party.clone(), leg.dialog.remote.to_string());
        if !is_dialling || !self.flow.prepare_redirect(&self.legs, &number, &called) {
            return false;
        }
        self.legs.terminate_leg(id);
        if let Some(running) = &mut self.flow.running {
            running.redirected_by(party.clone());
        }
        let common = self.flow.resolve_request(&mut self.legs, vec![number]);
        let is_alone = common.ringing.is_empty();
        if is_alone {
            self.legs.wait_for_targets(now, self.legs.settings.ring_ms);
        }
        let is_direct =
            is_alone && self.flow.running.as_ref().is_some_and(|running| running.position.only_dials());
        let forwarding = if is_direct { Forwarding::Full } else { Forwarding::Group };
        let original_caller = Some(self.legs.caller.party.clone());
        let resolve_request = ResolveRequest { from: party, original_caller, forwarding, ..common };
        self.legs.emit(Effect::ResolveTargets(Box::new(resolve_request)));
        true
    }
}

fn number_of(uri: &str) -> Option<String> {
    Uri::parse(uri).ok()?.number().map(|number| number.into_owned())
}
