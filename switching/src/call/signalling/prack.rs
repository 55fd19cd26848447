//! Reliable provisional responses (100rel and PRACK, RFC 3262). Tandem sends them to a caller that requires them, and
//! acknowledges those of any callee.

use std::sync::Arc;

use tandem_sip::dialog::Dialog;
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::transaction::ServerKey;
use tandem_state::{Cause, LegId, Reply};

use super::messages;
use crate::call::leg::{Leg, Stage};
use crate::call::{Call, Output};
use crate::machine::Now;

pub(in crate::call) const RELIABLE: &str = "100rel";

/// The state of the reliable provisional responses to a caller.
#[derive(Debug, Clone, Default)]
pub(in crate::call) struct Told {
    /// The `RSeq` of the last response.
    number: u32,
    /// The response that is waiting for its PRACK.
    open: Option<Open>,
    /// The newest response queued behind it. Only one may be pending (section 3).
    next: Option<(u16, Option<Arc<str>>)>,
    /// The 2xx waits for the PRACK too, because the pending response carries SDP.
    is_answered: bool,
}

#[derive(Debug, Clone)]
struct Open {
    key: ServerKey,
    response: Message,
    has_description: bool,
    next_ms: u64,
    wait_ms: u64,
    until_ms: u64,
}

/// T1, the round-trip estimate.
const T1_MS: u64 = 500;
/// The maximum number of forks per INVITE whose `RSeq` is tracked.
const FORKS_MAX: usize = 8;

impl Leg {
    fn wants_to_acknowledge(&self) -> bool {
        let Stage::Invited { invite, .. } = &self.stage else { return false };
        invite.has_token(Header::Require, RELIABLE)
    }

    /// The `RSeq` for the response that is being built.
    pub(in crate::call) fn rseq(&self, request: &Message, status: u16) -> Option<String> {
        let is_provisional = *request.method() == Method::Invite && (101..200).contains(&status);
        self.told.as_ref().filter(|_| is_provisional).map(|told| told.number.to_string())
    }

    /// When the pending provisional response is retransmitted or times out.
    pub(in crate::call) fn told_at(&self) -> Option<u64> {
        let open =
            self.told.as_ref()?.open.as_ref().filter(|_| matches!(self.stage, Stage::Invited { .. }))?;
        Some(open.next_ms.min(open.until_ms))
    }

    /// Builds the PRACK for a response. Returns `None` for a retransmitted or out-of-order response.
    fn pracked(&mut self, message: &Message, product: &str) -> Option<Message> {
        let Stage::Inviting { invite, .. } = &self.stage else { return None };
        let number: u32 = message.header(Header::RSeq)?.trim().parse().ok()?;
        let early = Dialog::uac(invite, message).ok()?;
        let tag = early.remote_tag().to_owned();
        let has_room = self.heard.len() < FORKS_MAX;
        match self.heard.iter_mut().find(|(known, _)| *known == tag) {
            Some((_, last)) if last.checked_add(1) == Some(number) => *last = number,
            None if has_room => self.heard.push((tag, number)),
            Some(_) | None => return None,
        }
        let acknowledges = format!("{number} {} INVITE", message.cseq().number);
        let own = self.dialog.clone();
        self.dialog = Dialog { local_cseq: own.local_cseq, ..early };
        let prack = self.prack(&acknowledges, product);
        self.dialog = Dialog { local_cseq: self.dialog.local_cseq, ..own };
        prack
    }
}

impl Call {
    /// Sends a provisional response to the caller, reliably if the caller requires that.
    pub(in crate::call) fn tell_caller(&mut self, now: Now, status: u16, description: Option<Arc<str>>) {
        let Stage::Invited { key, invite } = self.caller.stage.clone() else { return };
        let status = if matches!(status, 180..=183) { status } else { 183 };
        // A successor does not know the last `RSeq`.
        let is_reliable = self.caller.wants_to_acknowledge() && !self.has_moved();
        if is_reliable {
            let told = self.caller.told.get_or_insert_default();
            if told.open.is_some() {
                let known = told.next.take().and_then(|(_, description)| description);
                told.next = Some((status, description.or(known)));
                return;
            }
            told.number += 1;
        }
        let message =
            self.caller.response(&invite, status, None, description.as_deref(), &self.settings.product);
        let Some(message) = message else { return };
        if let Some(told) = self.caller.told.as_mut().filter(|_| is_reliable) {
            let (key, response, has_description) = (key.clone(), message.clone(), description.is_some());
            let (next_ms, until_ms) = (now.steady_ms + T1_MS, now.steady_ms + 64 * T1_MS);
            told.open = Some(Open { key, response, has_description, next_ms, wait_ms: T1_MS, until_ms });
        }
        self.put(Output::Respond { key, message });
    }

    /// Handles the caller's PRACK.
    pub(in crate::call) fn acknowledged_early(
        &mut self,
        now: Now,
        id: LegId,
        key: ServerKey,
        prack: &Message,
    ) {
        let named = prack.header(Header::RAck).unwrap_or_default();
        let names = |told: &Told| {
            let cseq = told.open.as_ref().map(|open| open.response.cseq().number);
            cseq.is_some_and(|cseq| {
                named.split_whitespace().eq([&*told.number.to_string(), &cseq.to_string(), "INVITE"])
            })
        };
        let told = self.leg(id).and_then(|leg| leg.told.as_mut());
        let Some(told) = told.filter(|told| names(told)) else {
            return self.refuse(id, key, prack, 481, None);
        };
        // An offer in a PRACK would need an answer in this response (section 5), before any callee can give one.
        let is_offer = messages::description(prack).is_some();
        told.open = None;
        let (next, is_answered) = (told.next.take(), std::mem::take(&mut told.is_answered));
        self.refuse(id, key, prack, if is_offer { 488 } else { 200 }, None);
        match next {
            _ if is_answered => self.answer_recorded(now, Some(Ok(Reply::Done))),
            Some((status, description)) => self.tell_caller(now, status, description),
            None => {}
        }
    }

    /// Defers the caller's 2xx if it must wait for a PRACK (section 3), and returns whether it does.
    pub(in crate::call) fn answer_waits(&mut self) -> bool {
        let Some(told) = self.caller.told.as_mut() else { return false };
        told.is_answered = told.open.as_ref().is_some_and(|open| open.has_description);
        told.is_answered
    }

    /// Retransmits the pending provisional response. Ends the call if no PRACK arrives within 64*T1.
    pub(in crate::call) fn repeat_provisional(&mut self, now: Now) {
        if self.caller.told_at().is_none_or(|at| at > now.steady_ms) {
            return;
        }
        let Some(open) = self.caller.told.as_mut().and_then(|told| told.open.as_mut()) else { return };
        if now.steady_ms >= open.until_ms {
            return self.finish(now, Cause::Unreachable);
        }
        open.wait_ms *= 2;
        open.next_ms = now.steady_ms + open.wait_ms;
        let (key, message) = (open.key.clone(), open.response.clone());
        self.put(Output::Respond { key, message });
    }

    /// Sends the PRACK for a callee's reliable provisional response. Returns false if the response must be ignored,
    /// such as a retransmission.
    pub(in crate::call) fn is_news(&mut self, id: LegId, message: &Message) -> bool {
        if !message.has_token(Header::Require, RELIABLE) {
            return true;
        }
        let product = self.settings.product.clone();
        let Some(leg) = self.leg(id) else { return false };
        let Some(message) = leg.pracked(message, &product) else { return false };
        let flow = leg.flow.clone();
        self.put(Output::Request { message, flow });
        true
    }
}
