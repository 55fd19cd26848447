//! Dispatches requests that created a server transaction, and sends the responses that the endpoint generates itself:
//! 481, 482, 501, and 503 while the node is fenced.

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::transaction::ServerKey;
use tandem_state::{Flow, Transport};

use super::{Endpoint, Output, Request, stand_in};
use crate::context::NodeContext;
use crate::endpoint::dialog::{DialogId, Event};
use crate::metric::Count;
use crate::requests;
use crate::requests::response::Answer;

/// How many BYEs a fenced node keeps for the owners of their calls.
const BYES_MAX: usize = 4_000;

/// A stateless UDP response is at most this many times the size of its request. This limits amplification attacks with
/// spoofed source addresses. No real phone sends a request that short.
const AMPLIFICATION_MAX: usize = 3;

/// The minimum `Retry-After` of a node without a lease or a quorum (an election takes about one second). The phone
/// should preferably try another node.
const UNREADY_RETRY_S: u64 = 2;

/// The 503 of a node that is not ready. `Retry-After` is random, from 2 to 4 s, so that the retries are spread out.
pub(crate) fn not_ready_response(ctx: &NodeContext<'_>) -> Answer {
    Answer::retry_later(UNREADY_RETRY_S + ctx.local.random() % (UNREADY_RETRY_S + 1))
}

/// Whether the request starts an emergency call, belongs to an unreplicated one, or is needed to connect another one.
fn is_accepted_while_fenced(ctx: &NodeContext<'_>, request: &Message, flow: &Flow) -> bool {
    let is_prack = matches!(request.method(), Method::Prack);
    match DialogId::of_incoming(request) {
        Some(dialog) => dialog.is_unreplicated() || (dialog.outlasts_lease() && is_prack),
        None => requests::is_emergency_invite(ctx, request, flow),
    }
}

impl Endpoint {
    pub(super) fn on_new_request(
        &mut self,
        ctx: &NodeContext<'_>,
        key: ServerKey,
        message: Message,
        flow: Flow,
    ) {
        if !ctx.lease.is_valid && !is_accepted_while_fenced(ctx, &message, &flow) {
            return self.on_request_while_fenced(ctx, &key, message, flow);
        }
        // Check the method first (RFC 3261 section 8.2.1), then the dialog.
        if matches!(message.method(), Method::Other(_)) {
            return self.answer(
                ctx,
                &key,
                &message,
                &Answer::of(501).with(Header::Allow, requests::allow()).stateless(),
            );
        }
        // Subscription dialogs have no state machine: all their state is replicated.
        let is_subscription =
            *message.method() == Method::Subscribe && DialogId::of_incoming(&message).is_none();
        if message.to().tag().is_some() && !is_subscription {
            return self.on_in_dialog_request(ctx, key, message, flow);
        }
        let is_live = |first: &ServerKey| self.table.is_live_invite(first);
        if *message.method() == Method::Invite && self.first_invites.is_merged(&key, &message, is_live) {
            return self.answer(ctx, &key, &message, &Answer::of(482));
        }
        let request = Request { key, message, flow };
        // Only an emergency INVITE comes this far without a lease.
        match stand_in::is_left_out(ctx) {
            true => self.offer(ctx, request, None),
            false => self.emit(Output::New(request)),
        }
    }

    /// Handles a request without a lease. A BYE gets 200, which stops media and charging here at once; the call may
    /// have moved, and its owner gets the BYE later. Other requests get 503.
    fn on_request_while_fenced(
        &mut self,
        ctx: &NodeContext<'_>,
        key: &ServerKey,
        message: Message,
        flow: Flow,
    ) {
        match message.method() {
            Method::Ack => {}
            Method::Bye if message.to().tag().is_some() => {
                self.answer(ctx, key, &message, &Answer::of(200));
                let event = Event::Request { key: key.clone(), message: message.clone(), flow: flow.clone() };
                self.deliver_to_dialog(&message, event);
                if self.fenced_byes.len() < BYES_MAX {
                    self.fenced_byes.push((flow, message));
                }
            }
            _ => {
                self.count(Count::of("tandem_sip_no_lease_total"));
                self.answer(ctx, key, &message, &not_ready_response(ctx));
            }
        }
    }

    fn on_in_dialog_request(&mut self, ctx: &NodeContext<'_>, key: ServerKey, message: Message, flow: Flow) {
        match DialogId::of_incoming(&message).filter(|dialog| ctx.local.has_dialog(*dialog)) {
            Some(dialog) => {
                self.emit(Output::Deliver { dialog, event: Event::Request { key, message, flow } });
            }
            // Drop it as a lossy link would: the phone retransmits.
            None if self.is_takeover_pending(ctx, &message) && flow.transport == Transport::Udp => {
                self.table.forget(&key);
            }
            None if self.is_takeover_pending(ctx, &message) => {
                self.answer(ctx, &key, &message, &Answer::retry_later(1))
            }
            None => self.answer(ctx, &key, &message, &Answer::of(481).stateless()),
        }
    }

    pub(super) fn on_undelivered(
        &mut self,
        ctx: &NodeContext<'_>,
        key: ServerKey,
        message: Message,
        flow: Flow,
    ) {
        match DialogId::of_incoming(&message).is_some_and(|dialog| ctx.local.has_dialog(dialog)) {
            true => self.answer(ctx, &key, &message, &Answer::of(503).with(Header::RetryAfter, "1")),
            false => self.on_in_dialog_request(ctx, key, message, flow),
        }
    }

    /// Sends a response that belongs to no dialog's state machine.
    pub(super) fn answer(
        &mut self,
        ctx: &NodeContext<'_>,
        key: &ServerKey,
        request: &Message,
        answer: &Answer,
    ) {
        let now_ms = ctx.now.steady_ms;
        let tag = match (&answer.tag, answer.is_stateless) {
            (Some(tag), _) => tag.clone(),
            (None, true) => self.table.stateless_tag(request),
            (None, false) => ctx.generate_leg_id().to_string(),
        };
        let Some(response) = answer.response(request, &tag, &self.product) else { return };
        let (request_len, response_len) = (request.bytes().len(), response.bytes().len());
        if answer.is_stateless
            && response_len > request_len * AMPLIFICATION_MAX
            && request.via_top().transport == "UDP"
        {
            self.count(Count::of("tandem_sip_too_short_total"));
            return self.table.forget(key);
        }
        self.submit_response(key, response, |table, response| match answer.is_stateless {
            true => table.respond_once(now_ms, key, response),
            false => table.respond(now_ms, key, response),
        });
    }
}
