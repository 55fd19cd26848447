//! Notes the decisions that a call meets, for the call history. Each checkpoint carries the whole timeline.

use tandem_sip::message::Message;
use tandem_sip::uri::Uri;
use tandem_state::calls::Decision;

use super::legs::Legs;
use crate::machine::Now;
use crate::routing::trunks::TrunkLine;

/// The DID that an inbound call has dialled. A call without a trunk comes from another tenant.
pub(crate) fn dialled_did(trunk_line: Option<&TrunkLine>, invite: &Message) -> String {
    let on_net = || Some(Uri::parse(invite.request_uri()).ok()?.number()?.into_owned());
    trunk_line.map(|line| line.called.clone()).or_else(on_net).unwrap_or_default()
}

impl Legs {
    /// Notes a decision, unless it repeats the last one, as a step does that restarts after a takeover.
    pub(super) fn note(&mut self, now: Now, decision: Decision) {
        if self.timeline.entries().last().is_none_or(|last| last.decision != decision) {
            self.timeline.note(now.cluster.since_ms(self.info.start), decision);
        }
    }
}
