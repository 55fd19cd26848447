//! INVITEs that were given up for another way, because nothing was heard of them. What still comes of one is told to stop (RFC 3261 sections
//! 9.1 and 13.2.2.4): else a phone rings on, or a carrier charges for a talk that nobody has.

use tandem_sip::message::Message;
use tandem_state::{Cause, Flow, LegId};

use crate::call::leg::{Leg, Stage};
use crate::call::{Call, Chore, Output};

/// One of them.
#[derive(Debug, Clone)]
pub(in crate::call) struct GivenUp {
    invite: Message,
    flow: Flow,
    sent_by: String,
    is_cancelled: bool,
    is_left: bool,
}

impl Leg {
    /// Turns from the way by which it was rung; gives the CANCEL where one may go already.
    pub(in crate::call) fn give_up_way(&mut self) -> Option<(Message, Flow)> {
        let Stage::Inviting { invite, provisional, .. } = &self.stage else { return None };
        let cancel = if *provisional { super::messages::cancel(invite, Cause::Cancelled) } else { None };
        let (invite, flow, sent_by) = (invite.clone(), self.flow.clone(), self.sent_by.clone());
        let is_cancelled = cancel.is_some();
        self.given_up.push(GivenUp { invite, flow: flow.clone(), sent_by, is_cancelled, is_left: false });
        cancel.map(|cancel| (cancel, flow))
    }

    /// Which of them this is about.
    fn given_up(&self, cseq: u32) -> Option<usize> {
        self.given_up.iter().position(|one| one.invite.cseq().number == cseq)
    }
}

impl Call {
    /// Whether a response is about an INVITE that was given up; then its sender is told.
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
