//! The differences of a leg whose phone is Microsoft Teams ([`crate::routing::teams`]).

use std::sync::Arc;

use tandem_sip::message::Message;
use tandem_state::Flow;

use super::messages::ALLOW;
use crate::call::leg::{Feature, Leg};
use crate::endpoint::relay;
use crate::routing::caller_id::Identity;
use crate::routing::teams::{self, TeamsLine};

impl Leg {
    /// Writes From and To of a call to Teams.
    pub(in crate::call) fn address_teams(&mut self, line: Arc<TeamsLine>, caller: &Identity) {
        let called = self.dialog.remote_target.trim_end_matches(";transport=tls").to_owned();
        self.dialog.present(self.id, &caller.name, &line.caller_uri(&caller.uri), Some(&called));
        self.path.set_teams(Some(line));
    }

    /// Continues on the flow of the peer's latest request. Teams sends to whichever cluster has the SBC name, and a
    /// flow of that path is of no use to a dialog that has the other one.
    pub(in crate::call) fn follow_flow(&mut self, flow: Flow, request: &Message) {
        if !(self.is_teams() && relay::has_other_path(request, &self.dialog.route_set)) {
            self.path.detect_nat(&flow, request);
            self.path.follow(flow);
        }
    }

    pub fn is_teams(&self) -> bool {
        self.path.is_teams()
    }

    /// The value of `Allow`.
    pub(in crate::call) fn allowed_methods(&self) -> &'static str {
        if self.is_teams() { teams::ALLOW } else { ALLOW }
    }

    /// Teams refuses an INVITE without SDP, so it gets Tandem's offer. The ACK of that INVITE then has no SDP,
    /// and neither has one whose offer Tandem has answered in a PRACK.
    pub(in crate::call) fn got_offer_in_place_of_none(&self) -> bool {
        let is_answered_in_prack = self.media.local.text().is_some()
            && self.invite.message().is_some_and(|invite| invite.body().is_empty());
        (self.is_teams() || is_answered_in_prack)
            && self.route.has(Feature::OwnCodecs)
            && self.acks.owed() == Some(self.invite.cseq())
    }
}
