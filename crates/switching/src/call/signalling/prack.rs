//! Reliable provisional responses (100rel and PRACK, RFC 3262). Tandem sends them to a caller that requires them, and
//! acknowledges those of any callee.

use tandem_sip::dialog::Dialog;
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::sdp::own::Preference;
use tandem_sip::transaction::ServerKey;
use tandem_state::{Cause, LegId, Reply};

use super::messages;
use crate::call::leg::{Feature, Leg, Stage};
use crate::call::legs::Legs;
use crate::call::media::SdpText;
use crate::call::{Call, Output};
use crate::machine::Now;

pub(in crate::call) const RELIABLE: &str = "100rel";

/// The state of the reliable provisional responses to a caller.
#[derive(Debug, Clone, Default)]
pub(in crate::call) struct ReliableProvisionals {
    /// The `RSeq` of the last response.
    rseq: u32,
    /// The response that is waiting for its PRACK.
    pending: Option<PendingProvisional>,
    /// The newest response queued behind it. Only one may be pending (section 3).
    queued: Option<(u16, Option<SdpText>)>,
    /// The 2xx waits for the PRACK too, because the pending response carries SDP.
    is_2xx_deferred: bool,
}

#[derive(Debug, Clone)]
struct PendingProvisional {
    key: ServerKey,
    response: Message,
    has_sdp: bool,
    next_ms: u64,
    wait_ms: u64,
    until_ms: u64,
}

/// T1, the round-trip estimate.
const T1_MS: u64 = 500;

impl Leg {
    fn requires_100rel(&self) -> bool {
        let Stage::Invited { invite, .. } = self.dialog.stage() else { return false };
        invite.has_token(Header::Require, RELIABLE)
    }

    /// The `RSeq` for the response that is being built.
    pub(in crate::call) fn rseq(&self, request: &Message, status: u16) -> Option<String> {
        let is_provisional = *request.method() == Method::Invite && (101..200).contains(&status);
        self.reliable_provisionals
            .as_ref()
            .filter(|_| is_provisional)
            .map(|provisionals| provisionals.rseq.to_string())
    }

    /// When the pending provisional response is retransmitted or times out.
    pub(in crate::call) fn provisional_timer_ms(&self) -> Option<u64> {
        let pending =
            self.reliable_provisionals.as_ref()?.pending.as_ref().filter(|_| self.dialog.is_invited())?;
        Some(pending.next_ms.min(pending.until_ms))
    }

    /// Builds the PRACK for a response. Returns `None` for a retransmitted or out-of-order response.
    fn prack_for(&mut self, message: &Message) -> Option<Message> {
        let invite =
            self.invite.message().filter(|_| matches!(self.dialog.stage(), Stage::Inviting { .. }))?;
        let number: u32 = message.header(Header::RSeq)?.trim().parse().ok()?;
        let early = Dialog::uac(invite, message).ok()?;
        if !self.invite.accept_rseq(early.remote_tag(), number) {
            return None;
        }
        let acknowledges = format!("{number} {} INVITE", message.cseq().number);
        let answer = self.answer_early_offer_of(message);
        self.in_fork(early, |leg| leg.prack(&acknowledges, answer.as_deref()))
    }

    /// The answer to an offer in a reliable response, which the PRACK must bring (section 5). The caller has made no
    /// offer and gives its own answer only in the ACK, so Tandem chooses the codec.
    fn answer_early_offer_of(&mut self, response: &Message) -> Option<SdpText> {
        if self.media.local.text().is_some() || self.is_encrypted() {
            return None;
        }
        self.media.remote.receive_response(response)?;
        let answer = self.own_sdp(Preference::Narrowband)?;
        self.route.add(Feature::OwnCodecs);
        Some(answer)
    }
}

impl Legs {
    /// Sends a provisional response to the caller, reliably if the caller requires that.
    pub(in crate::call) fn send_provisional(&mut self, now: Now, status: u16, sdp: Option<SdpText>) {
        let Stage::Invited { key, invite } = self.caller.dialog.stage().clone() else { return };
        let status = if matches!(status, 180..=183) { status } else { 183 };
        // A successor does not know the last `RSeq`.
        let is_reliable = self.caller.requires_100rel() && !self.has_moved();
        if is_reliable {
            let provisionals = self.caller.reliable_provisionals.get_or_insert_default();
            if provisionals.pending.is_some() {
                let queued_sdp = provisionals.queued.take().and_then(|(_, sdp)| sdp);
                provisionals.queued = Some((status, sdp.or(queued_sdp)));
                return;
            }
            provisionals.rseq += 1;
        }
        let message = self.caller.response(&invite, status, None, sdp.as_deref());
        let Some(message) = message else { return };
        if let Some(provisionals) = self.caller.reliable_provisionals.as_mut().filter(|_| is_reliable) {
            let (key, response, has_sdp) = (key.clone(), message.clone(), sdp.is_some());
            let (next_ms, until_ms) = (now.steady_ms + T1_MS, now.steady_ms + 64 * T1_MS);
            provisionals.pending =
                Some(PendingProvisional { key, response, has_sdp, next_ms, wait_ms: T1_MS, until_ms });
        }
        self.emit(Output::Respond { key, message });
    }

    /// Defers the caller's 2xx if it must wait for a PRACK (section 3), and returns whether it does.
    pub(in crate::call) fn defer_2xx_for_prack(&mut self) -> bool {
        let Some(provisionals) = self.caller.reliable_provisionals.as_mut() else { return false };
        provisionals.is_2xx_deferred = provisionals.pending.as_ref().is_some_and(|pending| pending.has_sdp);
        provisionals.is_2xx_deferred
    }

    /// Retransmits the pending provisional response. Ends the call if no PRACK arrives within 64*T1.
    pub(in crate::call) fn retransmit_provisional(&mut self, now: Now) {
        if self.caller.provisional_timer_ms().is_none_or(|at| at > now.steady_ms) {
            return;
        }
        let Some(pending) =
            self.caller.reliable_provisionals.as_mut().and_then(|provisionals| provisionals.pending.as_mut())
        else {
            return;
        };
        if now.steady_ms >= pending.until_ms {
            return self.request_end(Cause::Unreachable);
        }
        pending.wait_ms *= 2;
        pending.next_ms = now.steady_ms + pending.wait_ms;
        let (key, message) = (pending.key.clone(), pending.response.clone());
        self.emit(Output::Respond { key, message });
    }

    /// Sends the PRACK for a callee's reliable provisional response. Returns false if the response must be ignored,
    /// such as a retransmission.
    pub(in crate::call) fn accept_provisional(&mut self, id: LegId, message: &Message) -> bool {
        if !message.has_token(Header::Require, RELIABLE) {
            return true;
        }
        let Some(prack) = self.leg_mut(id).and_then(|leg| leg.prack_for(message)) else { return false };
        self.send(id, Some(prack));
        true
    }
}

impl Call {
    /// Handles the caller's PRACK.
    pub(in crate::call) fn on_prack(&mut self, now: Now, id: LegId, key: ServerKey, prack: &Message) {
        let named = prack.header(Header::RAck).unwrap_or_default();
        let names = |provisionals: &ReliableProvisionals| {
            let cseq = provisionals.pending.as_ref().map(|pending| pending.response.cseq().number);
            cseq.is_some_and(|cseq| {
                named.split_whitespace().eq([&*provisionals.rseq.to_string(), &cseq.to_string(), "INVITE"])
            })
        };
        let provisionals = self.legs.leg_mut(id).and_then(|leg| leg.reliable_provisionals.as_mut());
        let Some(provisionals) = provisionals.filter(|provisionals| names(provisionals)) else {
            return self.legs.respond_without_body(id, key, prack, 481, None);
        };
        provisionals.pending = None;
        let (next, is_answered) =
            (provisionals.queued.take(), std::mem::take(&mut provisionals.is_2xx_deferred));
        // An offer in a PRACK needs its answer in this response (section 5), as one in an UPDATE does.
        let offer = messages::sdp_body(prack);
        if !offer.as_deref().is_some_and(|offer| self.legs.answer_early_update(id, &key, prack, offer)) {
            self.legs.respond_without_body(id, key, prack, if offer.is_some() { 488 } else { 200 }, None);
        }
        self.follow_up(now);
        match next {
            _ if is_answered => self.on_answer_outcome(now, Some(Ok(Reply::Done))),
            Some((status, sdp)) => self.legs.send_provisional(now, status, sdp),
            None => {}
        }
    }
}
