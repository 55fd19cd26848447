//! Call forwarding by 3xx redirect (RFC 3261 section 8.1.3.4), as desk phones do it. The new target is dialled with the
//! permissions of the forwarding phone's user, and billed to that user.

use tandem_callflow::Event;
use tandem_sip::message::Message;
use tandem_sip::name_addr::NameAddr;
use tandem_sip::uri::Uri;
use tandem_state::LegId;

use crate::call::flow::Running;
use crate::call::flow::position::Place;
use crate::call::leg::{Leg, Stage};
use crate::call::{Call, Chore, Phase, Wanted};
use crate::machine::Now;
use crate::routing::caller_id;

/// The maximum number of redirects per call, which stops forwarding loops.
const REDIRECTS_MAX: u32 = 5;

impl Call {
    /// Follows a 3xx. Returns false if it cannot be followed; the response then counts as an ordinary failure.
    pub(in crate::call) fn is_redirected(&mut self, now: Now, id: LegId, message: &Message) -> bool {
        let is_dialling = matches!(self.phase, Phase::Dialling { .. });
        let Some(number) = message.contact().and_then(|contact| number_of(contact.uri)) else { return false };
        let Some(leg) = self.leg(id).filter(|leg| leg.is_open_attempt() && leg.line.is_none()) else {
            return false;
        };
        let (party, called) = (leg.party.clone(), leg.dialog.remote.to_string());
        if !is_dialling || !self.can_be_led_on(&number, &called) {
            return false;
        }
        self.leg_over(id);
        if let Some(running) = &mut self.running {
            running.redirected_by(party.clone());
        }
        let ends = self.free_ends();
        if !self.callees.iter().any(Leg::is_open_attempt) {
            self.wait_for_targets(now, self.settings.ring_ms);
        }
        let first = Some(self.caller.party.clone());
        let wanted = Wanted {
            from: party,
            first,
            to: vec![number],
            is_proved: false,
            is_own_call: false,
            instead_of: None,
            ends,
        };
        self.put(Chore::Seek(Box::new(wanted)));
        true
    }

    /// Returns whether the redirect is allowed. Turns a plain call into a call flow that dials the new number, so that
    /// a successor can continue it.
    fn can_be_led_on(&mut self, number: &str, called: &str) -> bool {
        if let Some(running) = &self.running {
            return running.redirects() < REDIRECTS_MAX;
        }
        let Stage::Invited { invite, .. } = &self.caller.stage else { return false };
        let domain =
            NameAddr::parse(called).ok().and_then(|called| Some(called.parse_uri().ok()?.host.to_owned()));
        let (Some(mut place), Some(domain)) = (Place::put_through(number), domain) else { return false };
        // Mark the only step as started, or it would dial the number again after a failure.
        place.progress.take(&place.flow.steps, Event::Began);
        let shown = caller_id::of_caller(&self.from, &domain, invite);
        self.running = Some(Box::new(Running::new(place, shown, domain)));
        true
    }
}

fn number_of(uri: &str) -> Option<String> {
    Uri::parse(uri).ok()?.number().map(|number| number.into_owned())
}
