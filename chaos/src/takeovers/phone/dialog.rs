//! One dialog of a phone.

use std::collections::BTreeMap;

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_state::NodeId;

use super::Sent;
use super::text::{MessageText, RequestFields, contact_node, media_node};
use crate::world::Random;

/// The state of a dialog.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::takeovers) enum Stage {
    /// The INVITE has no final response yet.
    Early,
    /// The caller has given up.
    Cancelled,
    /// The phone has sent 200 and waits for the ACK.
    Answered,
    /// The dialog is confirmed.
    Confirmed,
    /// The dialog has ended.
    Terminated,
}

/// A message that is retransmitted until it is answered.
#[derive(Debug, Clone)]
pub(super) struct Retransmission {
    pub(super) message: Message,
    pub(super) next_ms: u64,
    wait_ms: u64,
    pub(super) until_ms: u64,
}

impl Retransmission {
    pub(super) fn new(now_ms: u64, message: Message) -> Retransmission {
        Retransmission { message, next_ms: now_ms + 500, wait_ms: 500, until_ms: now_ms + 32_000 }
    }

    /// Returns the message if a retransmission is due.
    pub(super) fn due(&mut self, now_ms: u64) -> Option<Message> {
        if now_ms < self.next_ms {
            return None;
        }
        self.wait_ms = (self.wait_ms * 2).min(4_000);
        self.next_ms = now_ms + self.wait_ms;
        Some(self.message.clone())
    }
}

/// A dialog.
#[derive(Debug)]
pub(in crate::takeovers) struct Dialog {
    call_id: String,
    local: String,
    pub(in crate::takeovers) remote: String,
    /// The destination of the phone's requests.
    pub(in crate::takeovers) node: NodeId,
    /// The destination of the phone's media.
    pub(in crate::takeovers) media: Option<NodeId>,
    pub(in crate::takeovers) stage: Stage,
    cseq: u32,
    branch: u32,
    remote_cseq: u32,
    cached_responses: BTreeMap<String, Message>,
    /// The initial INVITE, if the phone is the callee.
    invite: Option<Message>,
    answer_at_ms: Option<u64>,
    request_at_ms: Option<u64>,
    pub(super) hangup_at_ms: Option<u64>,
    pub(super) cancel_at_ms: Option<u64>,
    got_provisional: bool,
    transaction: Option<Retransmission>,
    unacknowledged: Option<Retransmission>,
    bye_retry_ms: Option<u64>,
    /// The caller's Authorization value, for the initial INVITE only.
    pub(super) authorization: Option<String>,
}

impl Dialog {
    fn new(call_id: String, local: String, remote: String, node: NodeId) -> Dialog {
        Dialog {
            call_id,
            local,
            remote,
            node,
            media: None,
            stage: Stage::Early,
            cseq: 0,
            branch: 0,
            remote_cseq: 0,
            cached_responses: BTreeMap::new(),
            invite: None,
            answer_at_ms: None,
            request_at_ms: None,
            hangup_at_ms: None,
            cancel_at_ms: None,
            got_provisional: false,
            transaction: None,
            unacknowledged: None,
            bye_retry_ms: None,
            authorization: None,
        }
    }

    pub(super) fn calling(call_id: String, text: &MessageText, node: NodeId, callee: &str) -> Dialog {
        let local = format!("<sip:{}@acme.example>;tag=p{}", text.number, text.number);
        Dialog::new(call_id, local, format!("<sip:{callee}@acme.example>"), node)
    }

    pub(super) fn called(invite: &Message, text: &MessageText, from: NodeId) -> Dialog {
        let local = format!("{};tag=p{}", invite.header(Header::To).unwrap_or_default(), text.number);
        let remote = invite.header(Header::From).unwrap_or_default().to_owned();
        let mut dialog =
            Dialog::new(invite.call_id().to_owned(), local, remote, contact_node(invite).unwrap_or(from));
        (dialog.remote_cseq, dialog.media) = (invite.cseq().number, media_node(invite));
        dialog
    }

    /// The remote party's URI.
    pub(super) fn uri(&self) -> &str {
        self.remote.split(['<', '>']).nth(1).unwrap_or("sip:acme.example")
    }

    // ---- sending requests ----

    fn build_request(
        &mut self,
        method: &str,
        text: &MessageText,
        cseq: u32,
        sdp: Option<&str>,
    ) -> Option<Message> {
        self.branch += 1;
        let (call_id, local, remote, branch) = (&*self.call_id, &*self.local, &*self.remote, self.branch);
        let (uri, authorization) = (self.uri(), self.authorization.as_deref().filter(|_| method == "INVITE"));
        text.request(&RequestFields { method, uri, call_id, local, remote, cseq, branch, authorization, sdp })
    }

    /// Starts a client transaction.
    fn transaction(&mut self, now_ms: u64, method: &str, text: &MessageText, sdp: Option<&str>) -> Vec<Sent> {
        self.cseq += 1;
        let Some(message) = self.build_request(method, text, self.cseq, sdp) else { return Vec::new() };
        self.transaction = Some(Retransmission::new(now_ms, message.clone()));
        vec![(self.node, message)]
    }

    pub(super) fn begin_invite(&mut self, now_ms: u64, text: &MessageText) -> Vec<Sent> {
        let sdp = text.sdp(self.cseq, false);
        self.got_provisional = false;
        let sent = self.transaction(now_ms, "INVITE", text, Some(&sdp));
        self.authorization = None;
        sent
    }

    fn hang_up(&mut self, now_ms: u64, text: &MessageText) -> Vec<Sent> {
        self.stage = Stage::Terminated;
        (self.request_at_ms, self.hangup_at_ms, self.bye_retry_ms, self.unacknowledged) =
            (None, None, None, None);
        self.transaction(now_ms, "BYE", text, None)
    }

    pub(super) fn on_timer(&mut self, now_ms: u64, text: &MessageText, random: &mut Random) -> Vec<Sent> {
        let mut sent = Vec::new();
        let due = |at: Option<u64>| at.is_some_and(|at| at <= now_ms);
        let node = self.node;
        sent.extend(
            self.unacknowledged
                .as_mut()
                .and_then(|retransmission| retransmission.due(now_ms))
                .map(|m| (node, m)),
        );
        if self.unacknowledged.as_ref().is_some_and(|retransmission| retransmission.until_ms <= now_ms) {
            self.unacknowledged = None;
            if self.stage == Stage::Answered {
                sent.extend(self.hang_up(now_ms, text));
            }
        }
        let quiet = |transaction: &Retransmission, got_provisional| {
            got_provisional && *transaction.message.method() == Method::Invite
        };
        match &mut self.transaction {
            Some(transaction) if transaction.until_ms <= now_ms => {
                sent.extend(self.on_transaction_timeout(now_ms, text))
            }
            Some(transaction) if quiet(transaction, self.got_provisional) => transaction.next_ms = u64::MAX,
            Some(transaction) => sent.extend(transaction.due(now_ms).map(|m| (node, m))),
            None => {}
        }
        if due(self.answer_at_ms) {
            self.answer_at_ms = None;
            sent.extend(self.answer(now_ms, text));
        }
        if due(self.cancel_at_ms) {
            self.cancel_at_ms = None;
            sent.extend(self.cancel(text));
        }
        if due(self.hangup_at_ms) {
            sent.extend(self.hang_up(now_ms, text));
        } else if due(self.bye_retry_ms) {
            self.bye_retry_ms = None;
            sent.extend(self.hang_up(now_ms, text));
        } else if due(self.request_at_ms) {
            self.request_at_ms = Some(now_ms + random.between(200, 4_000));
            sent.extend(self.send_mid_dialog_request(now_ms, text, random));
        }
        sent
    }

    /// Sends an INFO, or a re-INVITE for hold or resume.
    fn send_mid_dialog_request(&mut self, now_ms: u64, text: &MessageText, random: &mut Random) -> Vec<Sent> {
        if self.transaction.is_some() || self.unacknowledged.is_some() || self.stage != Stage::Confirmed {
            return Vec::new();
        }
        if random.chance(600) {
            return self.transaction(now_ms, "INFO", text, None);
        }
        self.got_provisional = false;
        let sdp = text.sdp(self.cseq, random.chance(500));
        self.transaction(now_ms, "INVITE", text, Some(&sdp))
    }

    /// Handles a transaction timeout: sends a BYE again, abandons an initial INVITE, and ignores anything else.
    fn on_transaction_timeout(&mut self, now_ms: u64, text: &MessageText) -> Vec<Sent> {
        self.transaction = None;
        match self.stage {
            Stage::Terminated => self.hang_up(now_ms, text),
            Stage::Early | Stage::Cancelled if self.cancel_at_ms.is_none() || !self.got_provisional => {
                self.stage = Stage::Terminated;
                Vec::new()
            }
            Stage::Early | Stage::Cancelled | Stage::Answered | Stage::Confirmed => Vec::new(),
        }
    }

    fn cancel(&mut self, text: &MessageText) -> Vec<Sent> {
        if self.stage != Stage::Early {
            return Vec::new();
        }
        // An INVITE that has already timed out needs no CANCEL.
        self.stage = if self.transaction.is_some() { Stage::Cancelled } else { Stage::Terminated };
        let Some(transaction) = self.transaction.as_ref().filter(|_| self.got_provisional) else {
            return Vec::new();
        };
        let branch = self.branch;
        self.branch -= 1;
        let cancel = self.build_request("CANCEL", text, transaction.message.cseq().number, None);
        self.branch = branch;
        cancel.map(|cancel| (self.node, cancel)).into_iter().collect()
    }

    // ---- receiving responses ----

    pub(super) fn on_response(
        &mut self,
        now_ms: u64,
        message: &Message,
        text: &MessageText,
        talk_ms: u64,
        random: &mut Random,
    ) -> Vec<Sent> {
        let (status, method) = (message.status().unwrap_or(500), message.method().clone());
        let is_open = |transaction: &&Retransmission| transaction.message.cseq() == message.cseq();
        let request =
            self.transaction.as_ref().filter(is_open).map(|transaction| transaction.message.clone());
        if status < 200 {
            self.got_provisional |= request.is_some();
            return Vec::new();
        }
        if method == Method::Invite {
            return self.on_invite_response(now_ms, status, message, (request, text, talk_ms, random));
        }
        if request.is_none() {
            return Vec::new();
        }
        self.transaction = None;
        match (method, status) {
            (Method::Bye, 200 | 481) => {}
            (Method::Bye, _) => self.bye_retry_ms = Some(now_ms + 2_000),
            (_, 481) => self.terminate(),
            _ => {}
        }
        Vec::new()
    }

    fn terminate(&mut self) {
        self.stage = Stage::Terminated;
        (self.request_at_ms, self.hangup_at_ms, self.unacknowledged) = (None, None, None);
    }

    fn on_invite_response(
        &mut self,
        now_ms: u64,
        status: u16,
        message: &Message,
        (request, text, talk_ms, random): (Option<Message>, &MessageText, u64, &mut Random),
    ) -> Vec<Sent> {
        let cseq = message.cseq().number;
        if status >= 300 {
            let Some(request) = request else { return Vec::new() };
            self.transaction = None;
            let ack = self.ack_non_2xx(&request, message).map(|ack| (self.node, ack));
            let mut sent: Vec<Sent> = ack.into_iter().collect();
            match self.stage {
                Stage::Early if status == 401 => sent.extend(self.begin_invite(now_ms, text)),
                Stage::Early | Stage::Cancelled => self.stage = Stage::Terminated,
                Stage::Confirmed if status == 481 => self.terminate(),
                Stage::Confirmed | Stage::Answered | Stage::Terminated => {}
            }
            return sent;
        }
        let first = request.is_some();
        if first {
            self.transaction = None;
            (self.node, self.media) =
                (contact_node(message).unwrap_or(self.node), media_node(message).or(self.media));
        }
        let gave_up = self.stage == Stage::Cancelled;
        if matches!(self.stage, Stage::Early | Stage::Cancelled) {
            self.remote = message.header(Header::To).unwrap_or_default().to_owned();
            self.confirm(now_ms, talk_ms, random);
        }
        let mut sent: Vec<Sent> =
            self.build_request("ACK", text, cseq, None).map(|ack| (self.node, ack)).into_iter().collect();
        if gave_up {
            sent.extend(self.hang_up(now_ms, text));
        }
        sent
    }

    /// The ACK for a non-2xx response belongs to the INVITE transaction (RFC 3261 section 17.1.1.3).
    fn ack_non_2xx(&self, request: &Message, refusal: &Message) -> Option<Message> {
        let text = format!(
            "ACK {} SIP/2.0\r\nVia: {}\r\nFrom: {}\r\nTo: {}\r\nCall-ID: {}\r\nCSeq: {} ACK\r\nMax-Forwards: 70\r\n\
             Content-Length: 0\r\n\r\n",
            request.request_uri(),
            request.via_top_text(),
            self.local,
            refusal.header(Header::To).unwrap_or_default(),
            self.call_id,
            request.cseq().number,
        );
        Message::parse(text.into()).ok()
    }

    fn confirm(&mut self, now_ms: u64, talk_ms: u64, random: &mut Random) {
        self.stage = Stage::Confirmed;
        self.cancel_at_ms = None;
        self.request_at_ms = Some(now_ms + random.between(100, 3_000));
        self.hangup_at_ms = Some(now_ms + talk_ms);
    }

    // ---- receiving requests ----

    /// Handles the initial INVITE.
    pub(super) fn on_invite(
        &mut self,
        now_ms: u64,
        invite: &Message,
        text: &MessageText,
        random: &mut Random,
    ) -> Vec<Message> {
        self.invite = Some(invite.clone());
        match random.between(0, 19) {
            0 => {
                self.stage = Stage::Terminated;
                self.reject(now_ms, invite, text.response(invite, 486, None))
            }
            _ => {
                self.answer_at_ms = Some(now_ms + random.between(20, 2_500));
                text.response(invite, 180, None).into_iter().collect()
            }
        }
    }

    fn answer(&mut self, now_ms: u64, text: &MessageText) -> Vec<Sent> {
        let Some(invite) = self.invite.clone().filter(|_| self.stage == Stage::Early) else {
            return Vec::new();
        };
        let response = text.response(&invite, 200, Some(&text.sdp(1, false)));
        self.stage = Stage::Answered;
        self.unacknowledged = response.clone().map(|response| Retransmission::new(now_ms, response));
        let node = self.node;
        self.cache_response(&invite, response).into_iter().map(|response| (node, response)).collect()
    }

    /// Rejects the INVITE, and retransmits the response until the ACK arrives.
    fn reject(&mut self, now_ms: u64, invite: &Message, response: Option<Message>) -> Vec<Message> {
        self.unacknowledged = response.clone().map(|response| Retransmission::new(now_ms, response));
        self.cache_response(invite, response)
    }

    /// Caches a final response for retransmissions of its request.
    fn cache_response(&mut self, request: &Message, response: Option<Message>) -> Vec<Message> {
        if let Some(response) = &response {
            self.cached_responses.insert(transaction_key(request), response.clone());
        }
        response.into_iter().collect()
    }

    pub(super) fn on_request(
        &mut self,
        now_ms: u64,
        request: &Message,
        text: &MessageText,
        talk_ms: u64,
        random: &mut Random,
    ) -> Vec<Message> {
        let cseq = request.cseq().number;
        match request.method() {
            Method::Ack => {
                let fits = |retransmission: &Retransmission| retransmission.message.cseq().number == cseq;
                if self.unacknowledged.as_ref().is_some_and(fits) {
                    self.unacknowledged = None;
                }
                if self.stage == Stage::Answered {
                    self.confirm(now_ms, talk_ms, random);
                }
                return Vec::new();
            }
            Method::Cancel => return self.on_cancel(now_ms, request, text),
            _ => {}
        }
        if let Some(answer) = self.cached_responses.get(&transaction_key(request)) {
            return vec![answer.clone()];
        }
        if request.to().tag().is_none() {
            // A retransmission of the initial INVITE.
            return text.response(request, 180, None).into_iter().collect();
        }
        if cseq <= self.remote_cseq {
            return self.cache_response(request, text.response(request, 500, None));
        }
        self.remote_cseq = cseq;
        let status = match (self.stage, request.method()) {
            (_, Method::Bye) => {
                self.terminate();
                self.transaction = None;
                200
            }
            (Stage::Confirmed | Stage::Answered, Method::Invite) if self.transaction.is_some() => 491,
            (Stage::Confirmed | Stage::Answered, _) => 200,
            // After a 180, the early dialog exists before the 200 arrives.
            (Stage::Early | Stage::Cancelled, Method::Invite) => 491,
            (Stage::Early | Stage::Cancelled, _) => 200,
            (Stage::Terminated, _) => 481,
        };
        if *request.method() != Method::Invite || status != 200 {
            return self.cache_response(request, text.response(request, status, None));
        }
        (self.node, self.media) =
            (contact_node(request).unwrap_or(self.node), media_node(request).or(self.media));
        let response = text.response(request, 200, Some(&text.sdp(cseq, false)));
        self.unacknowledged = response.clone().map(|response| Retransmission::new(now_ms, response));
        if self.stage == Stage::Answered {
            self.confirm(now_ms, talk_ms, random);
        }
        self.cache_response(request, response)
    }

    fn on_cancel(&mut self, now_ms: u64, cancel: &Message, text: &MessageText) -> Vec<Message> {
        let mut responses: Vec<Message> = text.response(cancel, 200, None).into_iter().collect();
        if self.stage == Stage::Early
            && let Some(invite) = self.invite.clone()
        {
            (self.stage, self.answer_at_ms) = (Stage::Terminated, None);
            responses.extend(self.reject(now_ms, &invite, text.response(&invite, 487, None)));
        }
        responses
    }

    // ---- timers ----

    pub(super) fn poll_timeout(&self) -> Option<u64> {
        let repeats = [&self.transaction, &self.unacknowledged];
        let repeats = repeats
            .into_iter()
            .flatten()
            .map(|retransmission| retransmission.next_ms.min(retransmission.until_ms));
        let plans =
            [self.answer_at_ms, self.request_at_ms, self.hangup_at_ms, self.cancel_at_ms, self.bye_retry_ms];
        repeats.chain(plans.into_iter().flatten()).min()
    }

    pub(super) fn is_done(&self) -> bool {
        self.stage == Stage::Terminated && self.transaction.is_none() && self.bye_retry_ms.is_none()
    }
}

/// The key that matches a request with its retransmissions.
fn transaction_key(request: &Message) -> String {
    format!("{} {}", request.method().as_str(), request.via_top().branch.unwrap_or_default())
}
