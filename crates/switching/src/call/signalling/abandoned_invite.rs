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
    is_cancelled: bool,
    is_bye_sent: bool,
}

impl Leg {
    /// Abandons the current INVITE. Returns its CANCEL if a provisional response has arrived.
    pub(in crate::call) fn abandon_invite(&mut self) -> Option<(Message, Flow)> {
        let Stage::Inviting { invite, provisional, .. } = &self.stage else { return None };
        let cancel = if *provisional { super::messages::cancel(invite, Cause::Cancelled) } else { None };
        let (invite, flow, sent_by) =
            (invite.clone(), self.path.flow().clone(), self.path.sent_by().to_owned());
        let is_cancelled = cancel.is_some();
        self.abandoned_invites.push(AbandonedInvite {
            invite,
            flow: flow.clone(),
            sent_by,
            is_cancelled,
            is_bye_sent: false,
        });
        cancel.map(|cancel| (cancel, flow))
    }

    /// The index of the abandoned INVITE with this CSeq.
    fn abandoned_index(&self, cseq: u32) -> Option<usize> {
        self.abandoned_invites.iter().position(|one| one.invite.cseq().number == cseq)
    }
}

impl Legs {
    /// Handles a response to an abandoned INVITE. Returns false if it belongs to another request.
    pub(in crate::call) fn handle_abandoned_response(&mut self, id: LegId, message: &Message) -> bool {
        let product = self.settings.product.clone();
        let Some(leg) = self.leg_mut(id) else { return false };
        let Some(nth) = leg.abandoned_index(message.cseq().number) else { return false };
        // A phone that had already answered may take the next INVITE for a re-INVITE of that dialog.
        let is_in_use = leg.stage == Stage::Confirmed
            && NameAddr::parse(&leg.dialog.remote).is_ok_and(|remote| remote.tag() == message.to().tag());
        let Some(one) = leg.abandoned_invites.get_mut(nth) else { return false };
        match message.status().unwrap_or(500) {
            ..=199 if !std::mem::replace(&mut one.is_cancelled, true) => {
                let (cancel, flow) =
                    (super::messages::cancel(&one.invite, Cause::Cancelled), one.flow.clone());
                cancel
                    .into_iter()
                    .for_each(|message| self.emit(Output::Request { message, flow: flow.clone() }));
            }
            200..=299 => {
                let AbandonedInvite { invite, flow, sent_by, is_bye_sent, .. } = one.clone();
                one.is_bye_sent = true;
                let left = leg.fork_ack_and_bye(&invite, &sent_by, message, nth, Cause::Cancelled, &product);
                if let Some((ack, bye)) = left {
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
