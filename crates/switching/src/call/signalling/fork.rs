//! Downstream forking: a proxy may return several 2xx responses to our INVITE, each with its own To tag. The first
//! becomes the leg's dialog; the others get ACK and BYE (RFC 3261 section 13.2.2.4).

use tandem_sip::message::Message;
use tandem_state::{Cause, LegId};

use crate::call::legs::Legs;

impl Legs {
    /// Handles another 2xx to an answered INVITE: a retransmission or a fork.
    pub(in crate::call) fn on_repeated_2xx(&mut self, id: LegId, message: &Message) {
        let Some(leg) = self.leg_mut(id) else { return };
        let tag = message.to().tag().unwrap_or_default();
        if tag == leg.dialog.remote_tag() {
            return self.repeat_ack(id, message);
        }
        if let Some((nth, is_new)) = leg.invite.note_fork(tag) {
            self.release_fork(id, message, nth, is_new);
        }
    }

    fn release_fork(&mut self, id: LegId, message: &Message, nth: usize, first_time: bool) {
        let Some(leg) = self.leg_mut(id) else { return };
        let (Some(invite), sent_by) = (leg.invite.message().cloned(), leg.path.sent_by().to_owned()) else {
            return;
        };
        let left = leg.fork_ack_and_bye(&invite, &sent_by, message, nth, Cause::AnsweredElsewhere);
        let (ack, bye) = left.unzip();
        self.send_once(id, ack);
        self.send(id, bye.filter(|_| first_time));
    }
}
