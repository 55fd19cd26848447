//! Phones that send their calls elsewhere (3xx, RFC 3261 section 8.1.3.4), as desk phones do when somebody sets them to. The new target is
//! dialled for whoever has the phone: by his rights, and on his bill.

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

/// Phones that send their calls to each other do so no more often than this.
const REDIRECTS_MAX: u32 = 5;

impl Call {
    /// False when it leads nowhere: then the phone has only refused.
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

    /// A plain call becomes one that a successor can go on with: it rings the new number.
    fn can_be_led_on(&mut self, number: &str, called: &str) -> bool {
        if let Some(running) = &self.running {
            return running.redirects() < REDIRECTS_MAX;
        }
        let Stage::Invited { invite, .. } = &self.caller.stage else { return false };
        let domain =
            NameAddr::parse(called).ok().and_then(|called| Some(called.parse_uri().ok()?.host.to_owned()));
        let (Some(mut place), Some(domain)) = (Place::put_through(number), domain) else { return false };
        // Its one step has begun, or it would ring the number once more when that fails.
        place.progress.take(&place.flow.steps, Event::Began);
        let shown = caller_id::of_caller(&self.from, &domain, invite);
        self.running = Some(Box::new(Running::new(place, shown, domain)));
        true
    }
}

fn number_of(uri: &str) -> Option<String> {
    Uri::parse(uri).ok()?.number().map(|number| number.into_owned())
}
