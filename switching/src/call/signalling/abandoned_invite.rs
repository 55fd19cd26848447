//! INVITEs that were abandoned for another target after a timeout. A late response gets CANCEL, or ACK and BYE (RFC
//! 3261 sections 9.1 and 13.2.2.4). Otherwise a phone would keep ringing, or a carrier would bill for an orphaned call.

use tandem_sip::message::Message;
use tandem_state::{Cause, Flow, LegId};

use crate::call::leg::{Leg, Stage};
use crate::call::{Call, Chore, Output};

#[derive(Debug, Clone)]
pub(in crate::call) struct GivenUp {
    invite: Message,
    flow: Flow,
    sent_by: String,
    is_cancelled: bool,
    is_left: bool,
}

impl Leg {
    /// Abandons the current INVITE. Returns its CANCEL if a provisional response has arrived.
    pub(in crate::call) fn give_up_way(&mut self) -> Option<(Message, Flow)> {
        let Stage::Inviting { invite, provisional, .. } = &self.stage else { return None };
        let cancel = if *provisional { super::messages::cancel(invite, Cause::Cancelled) } else { None };
        let (invite, flow, sent_by) = (invite.clone(), self.flow.clone(), self.sent_by.clone());
        let is_cancelled = cancel.is_some();
        self.given_up.push(GivenUp { invite, flow: flow.clone(), sent_by, is_cancelled, is_left: false });
        cancel.map(|cancel| (cancel, flow))
    }

    /// The index of the abandoned INVITE with this CSeq.
    fn given_up(&self, cseq: u32) -> Option<usize> {
        self.given_up.iter().position(|one| one.invite.cseq().number == cseq)
    }
}

impl Call {
    /// Handles a response to an abandoned INVITE. Returns false if it belongs to another request.
    pub(in crate::call) fn is_of_given_up(&mut self, id: LegId, message: &Message) -> bool {
        let product = self.settings.product.clone();
        let Some(leg) = self.leg(id) else { return false };
        let Some(nth) = leg.given_up(message.cseq().number) else { return false };
        let Some(one) = leg.given_up.get_mut(nth) else { return false };
        match message.status().unwrap_or(500) {
            ..=199 if !std::mem::replace(&mut one.is_cancelled, true) => {
                let (cancel, flow) =
                    (super::messages::cancel(&one.invite, Cause::Cancelled), one.flow.clone());
                cancel
                    .into_iter()
                    .for_each(|message| self.put(Output::Request { message, flow: flow.clone() }));
            }
            200..=299 => {
                let GivenUp { invite, flow, sent_by, is_left, .. } = one.clone();
                one.is_left = true;
                let left = leg.leave_fork(&invite, &sent_by, message, nth, Cause::Cancelled, &product);
                if let Some((ack, bye)) = left {
                    self.put(Chore::Send { message: ack, flow: flow.clone() });
                    if !is_left {
                        self.put(Output::Request { message: bye, flow });
                    }
                }
            }
            _ => {}
        }
        true
    }
}
