//! INVITEs that were abandoned for another target after a timeout. A late response gets CANCEL, or ACK and BYE (RFC
//! 3261 sections 9.1 and 13.2.2.4). Otherwise a phone would keep ringing, or a carrier would bill for an orphaned call.

use tandem_sip::message::Message;
use tandem_sip::name_addr::NameAddr;
use tandem_state::{Cause, Flow, LegId};

use crate::call::leg::{Leg, Stage};
use crate::call::legs::Legs;
use crate::call::{Effect, Output};

#[derive(Debug, Clone)]
pub(in crate::call) struct AbandonedInvite {
    invite: Message,
    flow: Flow,
    sent_by: String,
    /// Its CANCEL, until a provisional response has arrived.
    cancel: Option<Message>,
    is_bye_sent: bool,
}

impl Leg {
    /// Abandons the current INVITE. Returns its CANCEL if a provisional response has arrived.
    pub(in crate::call) fn abandon_invite(&mut self) -> Option<Message> {
        let Stage::Inviting { provisional, .. } = *self.dialog.stage() else { return None };
        let (invite, mut cancel) = (self.invite.message()?.clone(), self.invite.cancel(Cause::Cancelled));
        let (flow, sent_by) = (self.path.flow().clone(), self.path.sent_by().to_owned());
        let due = cancel.take_if(|_| provisional);
        self.abandoned_invites.push(AbandonedInvite { invite, flow, sent_by, cancel, is_bye_sent: false });
        due
    }

    /// The index of the abandoned INVITE with this CSeq.
    fn abandoned_index(&self, cseq: u32) -> Option<usize> {
        self.abandoned_invites.iter().position(|one| one.invite.cseq().number == cseq)
    }
}

impl Legs {
    /// Handles a response to an abandoned INVITE. Returns false if it belongs to another request.
    pub(in crate::call) fn handle_abandoned_response(&mut self, id: LegId, message: &Message) -> bool {
        let Some(leg) = self.leg_mut(id) else { return false };
        let Some(nth) = leg.abandoned_index(message.cseq().number) else { return false };
        // A phone that had already answered may take the next INVITE for a re-INVITE of that dialog.
        let is_in_use = leg.dialog.is_confirmed()
            && NameAddr::parse(&leg.dialog.remote).is_ok_and(|remote| remote.tag() == message.to().tag());
        let Some(one) = leg.abandoned_invites.get_mut(nth) else { return false };
        match message.status().unwrap_or(500) {
            ..=199 => {
                let cancel =
                    one.cancel.take().map(|message| Output::Request { message, flow: one.flow.clone() });
                self.outputs.extend(cancel);
            }
            200..=299 => {
                let AbandonedInvite { invite, flow, sent_by, is_bye_sent, .. } = one.clone();
                one.is_bye_sent = true;
                let left = leg.fork_ack_and_bye(&invite, &sent_by, message, nth, Cause::Cancelled);
                if let Some((ack, bye)) = left {
                    let flow = leg.flow_for(&ack, &flow);
                    self.emit(Effect::Send { message: ack, flow: flow.clone() });
                    if !is_bye_sent && !is_in_use {
                        self.emit(Output::Request { message: bye, flow });
                    }
                }
            }
            _ => {}
        }
        true
    }
}
