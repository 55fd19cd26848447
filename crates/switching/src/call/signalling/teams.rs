//! The differences of a leg whose phone is Microsoft Teams ([`crate::routing::teams`]).

use std::sync::Arc;

use tandem_sip::message::Message;
use tandem_state::{Flow, LegId};

use super::messages::{ALLOW, name_addr};
use crate::call::attempts::Attempts;
use crate::call::legs::Legs;
use crate::call::signalling::dial::Dialling;
use crate::call::{Effect, Leg};
use crate::endpoint::relay;
use crate::machine::Now;
use crate::routing::caller_id::Identity;
use crate::routing::teams::{self, TeamsLine};

impl Leg {
    pub(in crate::call) fn set_teams(&mut self, line: Option<Arc<TeamsLine>>) {
        self.teams = line;
        self.use_teams_name();
    }

    /// Puts Tandem's FQDN into Via and Contact, in place of the node's address.
    pub(in crate::call) fn use_teams_name(&mut self) {
        if let Some(line) = &self.teams {
            self.path.rename(line.sent_by(self.path.flow()));
        }
    }

    /// Writes From and To of a call to Teams.
    pub(in crate::call) fn address_teams(&mut self, line: Arc<TeamsLine>, caller: &Identity) {
        self.dialog.local = name_addr(&caller.name, &line.caller_uri(&caller.uri), Some(self.id));
        self.dialog.remote =
            name_addr("", self.dialog.remote_target.trim_end_matches(";transport=tls"), None);
        self.set_teams(Some(line));
    }

    /// Continues on the flow of the peer's latest request. Teams sends to whichever cluster has the SBC name, and a
    /// flow of that path is of no use to a dialog that has the other one.
    pub(in crate::call) fn follow_flow(&mut self, flow: Flow, request: &Message) {
        if !(self.is_teams() && relay::has_other_path(request, &self.dialog.route_set)) {
            self.path.follow(flow);
        }
    }

    pub fn is_teams(&self) -> bool {
        self.teams.is_some()
    }

    /// The value of `Allow`.
    pub(in crate::call) fn allowed_methods(&self) -> &'static str {
        if self.is_teams() { teams::ALLOW } else { ALLOW }
    }

    /// Teams refuses an INVITE without SDP, so it gets Tandem's offer. The ACK of that INVITE then has no SDP.
    pub(in crate::call) fn got_offer_in_place_of_none(&self) -> bool {
        self.is_teams() && self.offers_own_codecs && self.acks.owed() == Some(self.invite.cseq())
    }
}

impl Dialling {
    /// Tries Microsoft's next host after a 503. Returns false for any other leg, and if no host is left.
    pub(in crate::call) fn dial_next_teams_host(
        &mut self,
        legs: &mut Legs,
        attempts: &mut Attempts,
        now: Now,
        id: LegId,
    ) -> bool {
        let Some(address) = legs.leg_mut(id).filter(|leg| leg.is_teams()).map(|leg| leg.path.flow().remote)
        else {
            return false;
        };
        legs.emit(Effect::AvoidAddress(address));
        self.dial_next_flow(legs, attempts, now, id)
    }
}
