//! The bounded transaction table: matches messages to transactions and owns their state machines.

use std::collections::VecDeque;
use std::hash::BuildHasher;

use bytes::Bytes;

use super::Peer;
use super::client_invite::ClientInvite;
use super::client_non_invite::ClientNonInvite;
use super::key::{ClientKey, Key, ServerKey, USUAL_KEY_LEN, write_client, write_client_as, write_server};
use super::machine::{ClientInput, Output as MachineOutput, ServerInput, Timers};
use super::server_invite::ServerInvite;
use super::server_non_invite::ServerNonInvite;
use super::slots::{Machine, SeededHasher, Slot, Slots};
use crate::build::{ResponseBuilder, cancel_for};
use crate::header::Header;
use crate::message::Message;
use crate::method::Method;
use crate::text::hex;

/// An output of the table. Outputs must be handled in order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output<P> {
    /// Send these bytes.
    Send {
        peer: P,
        /// A complete message.
        bytes: Bytes,
    },
    /// A new request. Respond with [`Table::respond`].
    Request { key: ServerKey, message: Message, peer: P },
    /// A response to one of our requests. Every 2xx to an INVITE is delivered, including retransmissions (RFC 6026).
    Response { key: ClientKey, message: Message },
    /// An ACK for a 2xx, which no transaction absorbs.
    Ack { message: Message, peer: P },
    /// The peer cancels an INVITE that has no final response yet. The CANCEL has already got its 200; respond to the
    /// INVITE with 487.
    Cancel {
        /// The INVITE's transaction.
        invite: ServerKey,
        /// The CANCEL, for its Reason.
        message: Message,
    },
    /// No response arrived in time (client), or no ACK for a non-2xx (server).
    Timeout {
        /// The transaction, which is over.
        key: Key,
    },
    /// The peer can't be reached.
    TransportError { key: Key, peer: P },
    /// A response that matches no transaction: late, forged, or meant for a failed node. Handle a 2xx to the INVITE of
    /// a call that was taken over, and drop the rest.
    Stray { message: Message, peer: P },
}

/// The maximum numbers of transactions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Beyond this, requests get 503.
    pub server_max: usize,
    /// Beyond this, [`Table::send_request`] fails.
    pub client_max: usize,
}

impl Default for Limits {
    fn default() -> Self {
        Self { server_max: 200_000, client_max: 100_000 }
    }
}

/// Why a request was not sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SendError {
    /// [`Limits::client_max`] is reached.
    #[error("too many client transactions")]
    Full,
    /// A transaction with this branch and method exists.
    #[error("the branch is in use")]
    BranchInUse,
    /// The message is a response, an ACK, or a request without an RFC 3261 branch.
    #[error("the message cannot start a client transaction")]
    InvalidRequest,
}

/// The transaction has terminated or never existed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("no such transaction")]
pub struct NoTransaction;

/// Retry-After of a 503, in seconds.
const RETRY_AFTER_S: &str = "2";

/// All transactions of one endpoint shard. `P` is a flow or an address.
#[derive(Debug)]
pub struct Table<P> {
    slots: Slots<P>,
    outputs: VecDeque<Output<P>>,
    timers: Timers,
    limits: Limits,
    seed: SeededHasher,
    /// A reused buffer for keys, so that matching does not allocate.
    scratch: String,
    refused: u64,
}

impl<P: Peer> Table<P> {
    /// An empty table. The seed (random, secret) keeps peers from choosing branches that collide.
    pub fn new(limits: Limits, timers: Timers, seed: u64) -> Self {
        Self {
            slots: Slots::new(seed),
            outputs: VecDeque::new(),
            timers,
            limits,
            seed: SeededHasher(seed),
            scratch: String::with_capacity(USUAL_KEY_LEN),
            refused: 0,
        }
    }

    /// Handles a message from a peer. Responses to it go to the same peer.
    pub fn receive(&mut self, now_ms: u64, peer: P, message: Message) {
        if message.is_request() {
            self.receive_request(now_ms, peer, message);
        } else {
            self.receive_response(now_ms, peer, message);
        }
    }

    /// Starts a client transaction for a request that has our Via on top. A CANCEL also makes its INVITE time out if no
    /// final response arrives within 64 x T1.
    pub fn send_request(&mut self, now_ms: u64, request: Message, peer: P) -> Result<ClientKey, SendError> {
        let is_valid =
            request.is_request() && request.method() != &Method::Ack && request.via_top().has_magic_cookie();
        if !is_valid {
            return Err(SendError::InvalidRequest);
        }
        if self.slots.clients >= self.limits.client_max {
            return Err(SendError::Full);
        }
        write_client(&mut self.scratch, &request);
        if self.slots.find(&self.scratch).is_some() {
            return Err(SendError::BranchInUse);
        }
        let key = ClientKey(self.scratch.as_str().into());
        if request.method() == &Method::Cancel {
            write_client_as(&mut self.scratch, &request, &Method::Invite);
            if let Some(invite) = self.slots.find(&self.scratch) {
                self.client_input(now_ms, invite, ClientInput::Cancelled);
            }
        }
        let (reliable, timers) = (peer.is_reliable(), self.timers);
        let machine = match request.method() {
            Method::Invite => {
                Machine::ClientInvite(Box::new(ClientInvite::new(now_ms, request, reliable, timers)))
            }
            _ => Machine::ClientNonInvite(ClientNonInvite::new(now_ms, request, reliable, timers)),
        };
        let at = self.slots.insert(key.0.clone(), machine, peer);
        self.drain_outputs(now_ms, at);
        Ok(key)
    }

    /// Sends a message without a transaction: the ACK for a 2xx, or a stateless response.
    pub fn send_stateless(&mut self, message: &Message, peer: P) {
        self.outputs.push_back(Output::Send { peer, bytes: message.bytes().clone() });
    }

    /// Responds to a request. The call passes a 2xx to INVITE here again to retransmit it until the ACK arrives.
    pub fn respond(&mut self, now_ms: u64, key: &ServerKey, response: Message) -> Result<(), NoTransaction> {
        let at = self.slots.find(&key.0).filter(|_| response.is_response()).ok_or(NoTransaction)?;
        self.server_input(now_ms, at, ServerInput::Respond(response));
        Ok(())
    }

    /// Sends a final response and drops the transaction, like a stateless server (RFC 3261 section 8.2.7). Use it for
    /// responses that are cheaper to rebuild than to store. A retransmission counts as a new request, and the ACK for a
    /// non-2xx matches nothing.
    pub fn respond_once(
        &mut self,
        now_ms: u64,
        key: &ServerKey,
        response: Message,
    ) -> Result<(), NoTransaction> {
        let at = self.slots.find(&key.0).filter(|_| response.is_response()).ok_or(NoTransaction)?;
        if let Some(slot) = self.slots.get_mut(at) {
            slot.machine.server_input(now_ms, ServerInput::Respond(response));
            while let Some(output) = slot.machine.poll_output() {
                self.outputs.extend(to_table_output(slot, output));
            }
        }
        self.slots.remove(at);
        Ok(())
    }

    /// Cancels one of our INVITEs: at once, or after its first provisional response; not at all after a final one.
    /// `reason` is the value of a Reason header (RFC 3326). The CANCEL's response arrives as an [`Output::Response`]
    /// with that method, and needs no action.
    pub fn cancel(
        &mut self,
        now_ms: u64,
        key: &ClientKey,
        reason: Option<&str>,
    ) -> Result<(), NoTransaction> {
        let at = self.slots.find(&key.0).ok_or(NoTransaction)?;
        let machine =
            self.slots.get(at).and_then(|slot| slot.machine.client_invite()).ok_or(NoTransaction)?;
        let Some(invite) = machine.request() else { return Ok(()) };
        let cancel =
            cancel_for(invite, reason).or_else(|_| cancel_for(invite, None)).map_err(|_| NoTransaction)?;
        self.client_input(now_ms, at, ClientInput::Cancel(cancel));
        Ok(())
    }

    /// Moves the INVITEs that ring at a peer to the one that `replacement` returns, which is only called if there are
    /// any.
    pub fn move_ringing_invites(&mut self, peer: &P, replacement: impl FnOnce() -> Option<P>) {
        let is_ringing = |at: &usize| match self.slots.get(*at).map(|slot| &slot.machine) {
            Some(Machine::ClientInvite(invite)) => invite.is_ringing(),
            Some(Machine::ServerInvite(invite)) => invite.is_proceeding(),
            _ => false,
        };
        let ringing: Vec<usize> = self.slots.of_peer(peer).into_iter().filter(is_ringing).collect();
        if let Some(other) = ringing.first().and_then(|_| replacement()) {
            ringing.into_iter().for_each(|at| self.slots.set_peer(at, other.clone()));
        }
    }

    /// Reports a transport error to every transaction with this peer.
    pub fn transport_error(&mut self, now_ms: u64, peer: &P) {
        for at in self.slots.of_peer(peer) {
            if let Some(slot) = self.slots.get_mut(at) {
                slot.machine.on_transport_error(now_ms);
            }
            self.drain_outputs(now_ms, at);
        }
    }

    /// Silently drops the client transactions whose branch matches `is_gone`.
    pub fn abandon(&mut self, is_gone: impl Fn(&str) -> bool) {
        for at in self.slots.clients_of(is_gone) {
            self.slots.remove(at);
        }
    }

    /// Silently drops the INVITE server transactions whose response has a To tag that matches `is_gone`. An
    /// unacknowledged non-2xx is not retransmitted.
    pub fn abandon_invites(&mut self, is_gone: impl Fn(&str) -> bool) {
        for at in self.slots.invites_of(is_gone) {
            self.slots.remove(at);
        }
    }

    /// Silently drops a server transaction. A retransmission of its request counts as a new request.
    pub fn forget(&mut self, key: &ServerKey) {
        if let Some(at) = self.slots.find(&key.0) {
            self.slots.remove(at);
        }
    }

    /// Fires all expired transaction timers.
    pub fn handle_timeout(&mut self, now_ms: u64) {
        while let Some(at) = self.slots.due(now_ms) {
            if let Some(slot) = self.slots.get_mut(at) {
                slot.machine.on_timeout(now_ms);
            }
            self.drain_outputs(now_ms, at);
        }
    }

    /// When to call [`Table::handle_timeout`] next.
    pub fn poll_timeout(&self) -> Option<u64> {
        self.slots.next_deadline()
    }

    /// The next output.
    pub fn poll_output(&mut self) -> Option<Output<P>> {
        self.outputs.pop_front()
    }

    /// Whether this server transaction exists.
    pub fn contains(&self, key: &ServerKey) -> bool {
        self.slots.find(&key.0).is_some()
    }

    /// Whether this response belongs to a client transaction.
    pub fn awaits(&self, response: &Message) -> bool {
        self.slots.find(&ClientKey::of(response).0).is_some()
    }

    /// Whether this INVITE has no final response yet, or has got a 2xx within the last 64 x T1.
    pub fn is_live_invite(&self, key: &ServerKey) -> bool {
        let machine = self.slots.find(&key.0).and_then(|at| self.slots.get(at)).map(|slot| &slot.machine);
        matches!(machine, Some(Machine::ServerInvite(invite)) if invite.is_proceeding_or_accepted())
    }

    /// For an INVITE without a final response, a message from which to build one.
    pub fn unanswered_invite(&self, key: &ServerKey) -> Option<&Message> {
        match &self.slots.get(self.slots.find(&key.0)?)?.machine {
            Machine::ServerInvite(invite) => invite.unanswered(),
            Machine::ClientInvite(_) | Machine::ClientNonInvite(_) | Machine::ServerNonInvite(_) => None,
        }
    }

    /// The number of transactions.
    pub fn len(&self) -> usize {
        self.slots.len()
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The total number of requests that got 503 because the table was full.
    pub fn refused_total(&self) -> u64 {
        self.refused
    }

    fn receive_request(&mut self, now_ms: u64, peer: P, request: Message) {
        let method = match request.method() {
            Method::Ack => &Method::Invite,
            method => method,
        };
        write_server(&mut self.scratch, &request, method);
        match (self.slots.find(&self.scratch), request.method()) {
            (Some(at), _) => self.server_input(now_ms, at, ServerInput::Request(request)),
            (None, Method::Ack) => self.outputs.push_back(Output::Ack { message: request, peer }),
            (None, Method::Cancel) => self.receive_cancel(now_ms, peer, request),
            (None, _) => self.begin_server(now_ms, peer, request),
        }
    }

    fn begin_server(&mut self, now_ms: u64, peer: P, request: Message) {
        if self.is_server_full() {
            self.refuse(peer, &request);
            return;
        }
        let (reliable, timers) = (peer.is_reliable(), self.timers);
        let machine = match request.method() {
            Method::Invite => {
                Machine::ServerInvite(Box::new(ServerInvite::new(now_ms, request, reliable, timers)))
            }
            _ => Machine::ServerNonInvite(ServerNonInvite::new(request, reliable, timers)),
        };
        let at = self.slots.insert(self.scratch.as_str().into(), machine, peer);
        self.drain_outputs(now_ms, at);
    }

    fn is_server_full(&self) -> bool {
        self.slots.len().saturating_sub(self.slots.clients) >= self.limits.server_max
    }

    fn refuse(&mut self, peer: P, request: &Message) {
        self.refused = self.refused.saturating_add(1);
        let tag = self.stateless_tag(request);
        let response =
            ResponseBuilder::to(request, 503, &tag).header(Header::RetryAfter, RETRY_AFTER_S).build();
        if let Ok(response) = response {
            self.send_stateless(&response, peer);
        }
    }

    /// Answers a CANCEL (RFC 3261 section 9.2): 481 when the INVITE is unknown, else 200, also when it comes too late.
    fn receive_cancel(&mut self, now_ms: u64, peer: P, cancel: Message) {
        write_server(&mut self.scratch, &cancel, &Method::Invite);
        let invite = self.slots.find(&self.scratch).and_then(|at| self.slots.get(at));
        let Some((key, machine)) = invite.map(|slot| (slot.key.clone(), &slot.machine)) else {
            self.answer_cancel(now_ms, peer, cancel, 481, None);
            return;
        };
        let (proceeding, tag) = match machine {
            Machine::ServerInvite(invite) => {
                let tag = invite.response_tag().map(str::to_owned);
                (invite.is_proceeding(), tag)
            }
            Machine::ClientInvite(_) | Machine::ClientNonInvite(_) | Machine::ServerNonInvite(_) => {
                (false, None)
            }
        };
        self.answer_cancel(now_ms, peer.clone(), cancel.clone(), 200, tag);
        if proceeding {
            // The INVITE's NAT mapping may be gone, so the 487 goes where the CANCEL came from.
            let has_moved =
                |slot: &Slot<P>| slot.peer != peer && slot.peer.is_reliable() == peer.is_reliable();
            if let Some(at) = self.slots.find(&key).filter(|at| self.slots.get(*at).is_some_and(has_moved)) {
                self.slots.set_peer(at, peer);
            }
            self.outputs.push_back(Output::Cancel { invite: ServerKey(key), message: cancel });
        }
    }

    fn answer_cancel(&mut self, now_ms: u64, peer: P, cancel: Message, status: u16, tag: Option<String>) {
        let tag = tag.unwrap_or_else(|| self.stateless_tag(&cancel));
        let Ok(response) = ResponseBuilder::to(&cancel, status, &tag).build() else { return };
        if self.is_server_full() {
            self.send_stateless(&response, peer);
            return;
        }
        write_server(&mut self.scratch, &cancel, &Method::Cancel);
        let mut machine = ServerNonInvite::new(cancel, peer.is_reliable(), self.timers);
        let _delivered_by_output_cancel = machine.poll_output();
        machine.handle_input(now_ms, ServerInput::Respond(response));
        let machine = Machine::ServerNonInvite(machine);
        let at = self.slots.insert(self.scratch.as_str().into(), machine, peer);
        self.drain_outputs(now_ms, at);
    }

    /// A To tag that is the same for every retransmission of a request (RFC 3261 section 8.2.7).
    pub fn stateless_tag(&self, request: &Message) -> String {
        let names = (request.call_id(), request.via_top().branch, request.from().tag());
        hex(&self.seed.hash_one(names).to_be_bytes())
    }

    fn receive_response(&mut self, now_ms: u64, peer: P, response: Message) {
        write_client(&mut self.scratch, &response);
        // A response with more than one Via was misrouted (RFC 3261 section 8.1.3.3).
        let ours = response.values(Header::Via).nth(1).is_none();
        match self.slots.find(&self.scratch).filter(|_| ours) {
            Some(at) => self.client_input(now_ms, at, ClientInput::Response(response)),
            None => self.outputs.push_back(Output::Stray { message: response, peer }),
        }
    }

    fn client_input(&mut self, now_ms: u64, at: usize, input: ClientInput) {
        if let Some(slot) = self.slots.get_mut(at) {
            slot.machine.client_input(now_ms, input);
        }
        self.drain_outputs(now_ms, at);
    }

    fn server_input(&mut self, now_ms: u64, at: usize, input: ServerInput) {
        if let Some(slot) = self.slots.get_mut(at) {
            slot.machine.server_input(now_ms, input);
        }
        self.drain_outputs(now_ms, at);
    }

    /// Drains a transaction's outputs and reschedules its timer.
    fn drain_outputs(&mut self, now_ms: u64, at: usize) {
        let mut cancel = None;
        while let Some(slot) = self.slots.get_mut(at) {
            match slot.machine.poll_output() {
                None => break,
                Some(MachineOutput::Terminated) => self.slots.remove(at),
                Some(MachineOutput::SendCancel(message)) => cancel = Some((message, slot.peer.clone())),
                Some(output) => self.outputs.extend(to_table_output(slot, output)),
            }
        }
        self.slots.reschedule(at);
        if let Some((cancel, peer)) = cancel {
            // If the table is full, the INVITE ends at its own deadline.
            let _refused = self.send_request(now_ms, cancel, peer);
        }
    }
}

/// Converts a state machine's output to a table output.
fn to_table_output<P: Peer>(slot: &Slot<P>, output: MachineOutput) -> Option<Output<P>> {
    let peer = || slot.peer.clone();
    Some(match output {
        MachineOutput::Send(message) => Output::Send { peer: peer(), bytes: message.bytes().clone() },
        MachineOutput::Deliver(message) => match slot.key() {
            Key::Client(key) => Output::Response { key, message },
            Key::Server(_) if message.method() == &Method::Ack => Output::Ack { message, peer: peer() },
            Key::Server(key) => Output::Request { key, message, peer: peer() },
        },
        MachineOutput::Timeout => Output::Timeout { key: slot.key() },
        MachineOutput::TransportError => Output::TransportError { key: slot.key(), peer: peer() },
        MachineOutput::SendCancel(_) | MachineOutput::Terminated => return None,
    })
}

#[cfg(test)]
mod tests;
