//! Requests that made a server transaction: to whom each goes, and what the endpoint answers itself.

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

/// BYEs that are kept for the owners of their calls, of one time without a lease.
const BYES_MAX: usize = 4_000;

/// What a stranger is answered is no longer than so many times his request: its sender may be forged, and somebody else is hit by
/// the answer. No phone asks so briefly.
const ANSWER_FACTOR_MAX: usize = 3;

/// When a phone may try again at a node without a quorum (an election takes about one second) or without a lease, in
/// seconds; it had better try another one.
const UNREADY_RETRY_S: u64 = 2;

/// What somebody is told who is sent away by an unready node: to come again in two to four seconds, by chance, so that not all
/// come back in one.
pub(crate) fn unready(known: &Known<'_>) -> Answer {
    Answer::later(UNREADY_RETRY_S + known.around.chance() % (UNREADY_RETRY_S + 1))
}

impl Endpoint {
    /// A request that made a server transaction.
    pub(super) fn new_request(&mut self, known: &Known<'_>, key: ServerKey, message: Message, flow: Flow) {
        let is_alone = || DialogId::named_by(&message).map(DialogId::is_alone);
        if !known.lease.holds && !is_alone().unwrap_or_else(|| requests::wants_help(known, &message)) {
            return self.fenced(known, &key, message, flow);
        }
        // The method is looked at first (RFC 3261 section 8.2.1), then the dialog.
        if matches!(message.method(), Method::Other(_)) {
            return self.answer(
                known,
                &key,
                &message,
                &Answer::of(501).with(Header::Allow, requests::allow()).forgotten(),
            );
        }
        // Dialogs of subscriptions have no machine: the log has all that is to be known of them.
        let is_watch = *message.method() == Method::Subscribe && DialogId::named_by(&message).is_none();
        if message.to().tag().is_some() && !is_watch {
            return self.in_dialog(known, key, message, flow);
        }
        self.put(Output::New(Request { key, message, flow }));
    }

    /// What may be said without a lease: 503, and 200 to who hangs up, which ends talk and bill here at once.
    /// The call may be another node's by now, which hears of it later.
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
            // As on a lossy link: the phone says it again.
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

    /// Answers outside of any dialog.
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
