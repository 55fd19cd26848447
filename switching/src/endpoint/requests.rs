//! Dispatches requests that created a server transaction, and sends the responses that the endpoint generates itself:
//! 481, 501, and 503 while the node is fenced.

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::transaction::ServerKey;
use tandem_state::{Flow, Transport};

use super::{Endpoint, Output, Request};
use crate::context::Known;
use crate::endpoint::dialog::{DialogId, Event};
use crate::metric::Count;
use crate::requests;
use crate::requests::response::Answer;

/// How many BYEs a fenced node keeps for the owners of their calls.
const BYES_MAX: usize = 4_000;

/// A stateless UDP response is at most this many times the size of its request. This limits amplification attacks with
/// spoofed source addresses. No real phone sends a request that short.
const ANSWER_FACTOR_MAX: usize = 3;

/// The minimum `Retry-After` of a node without a lease or a quorum (an election takes about one second). The phone
/// should preferably try another node.
const UNREADY_RETRY_S: u64 = 2;

/// The 503 of a node that is not ready. `Retry-After` is random, from 2 to 4 s, so that the retries are spread out.
pub(crate) fn unready(known: &Known<'_>) -> Answer {
    Answer::later(UNREADY_RETRY_S + known.around.chance() % (UNREADY_RETRY_S + 1))
}

impl Endpoint {
    pub(super) fn new_request(&mut self, known: &Known<'_>, key: ServerKey, message: Message, flow: Flow) {
        let is_alone = || DialogId::named_by(&message).map(DialogId::is_alone);
        if !known.lease.holds && !is_alone().unwrap_or_else(|| requests::wants_help(known, &message)) {
            return self.fenced(known, &key, message, flow);
        }
        // Check the method first (RFC 3261 section 8.2.1), then the dialog.
        if matches!(message.method(), Method::Other(_)) {
            return self.answer(
                known,
                &key,
                &message,
                &Answer::of(501).with(Header::Allow, requests::allow()).forgotten(),
            );
        }
        // Subscription dialogs have no state machine: all their state is replicated.
        let is_watch = *message.method() == Method::Subscribe && DialogId::named_by(&message).is_none();
        if message.to().tag().is_some() && !is_watch {
            return self.in_dialog(known, key, message, flow);
        }
        self.put(Output::New(Request { key, message, flow }));
    }

    /// Handles a request without a lease. A BYE gets 200, which stops media and charging here at once; the call may
    /// have moved, and its owner gets the BYE later. Other requests get 503.
    fn fenced(&mut self, known: &Known<'_>, key: &ServerKey, message: Message, flow: Flow) {
        match message.method() {
            Method::Ack => {}
            Method::Bye if message.to().tag().is_some() => {
                self.answer(known, key, &message, &Answer::of(200));
                let event = Event::Request { key: key.clone(), message: message.clone(), flow: flow.clone() };
                self.tell_named(&message, event);
                if self.byes.len() < BYES_MAX {
                    self.byes.push((flow, message));
                }
            }
            _ => {
                self.count(Count::of("tandem_sip_no_lease_total"));
                self.answer(known, key, &message, &unready(known));
            }
        }
    }

    fn in_dialog(&mut self, known: &Known<'_>, key: ServerKey, message: Message, flow: Flow) {
        match DialogId::named_by(&message).filter(|dialog| known.around.has_dialog(*dialog)) {
            Some(dialog) => {
                self.put(Output::Tell { dialog, event: Event::Request { key, message, flow } });
            }
            // Drop it as a lossy link would: the phone retransmits.
            None if self.is_on_its_way(known, &message) && flow.transport == Transport::Udp => {
                self.table.forget(&key);
            }
            None if self.is_on_its_way(known, &message) => {
                self.answer(known, &key, &message, &Answer::later(1))
            }
            None => self.answer(known, &key, &message, &Answer::of(481).forgotten()),
        }
    }

    pub(super) fn not_taken(&mut self, known: &Known<'_>, key: ServerKey, message: Message, flow: Flow) {
        match DialogId::named_by(&message).is_some_and(|dialog| known.around.has_dialog(dialog)) {
            true => self.answer(known, &key, &message, &Answer::of(503).with(Header::RetryAfter, "1")),
            false => self.in_dialog(known, key, message, flow),
        }
    }

    /// Sends a response that belongs to no dialog's state machine.
    pub(super) fn answer(&mut self, known: &Known<'_>, key: &ServerKey, request: &Message, answer: &Answer) {
        let now_ms = known.now.steady_ms;
        let tag = match (&answer.tag, answer.is_forgotten) {
            (Some(tag), _) => tag.clone(),
            (None, true) => self.table.stateless_tag(request),
            (None, false) => known.draw_leg().to_string(),
        };
        let Some(response) = answer.response(request, &tag, &self.product) else { return };
        let (asked, said) = (request.bytes().len(), response.bytes().len());
        if answer.is_forgotten && said > asked * ANSWER_FACTOR_MAX && request.via_top().transport == "UDP" {
            self.count(Count::of("tandem_sip_too_short_total"));
            return self.table.forget(key);
        }
        self.give(key, response, |table, response| match answer.is_forgotten {
            true => table.respond_once(now_ms, key, response),
            false => table.respond(now_ms, key, response),
        });
    }
}
