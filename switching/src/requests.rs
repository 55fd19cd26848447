//! Reception: takes requests outside of dialogs. Who asks, whether there is room for it, and what begins by it.
//!
//! A method that is taken is one row of [`METHODS`]; what it begins is a call, or an [errand](crate::requests::task).
//!
//! It must never know: transactions, sockets, media. There is one for each node, as it counts what all phones ask.

pub mod authentication;
pub(crate) mod challenges;
pub(crate) mod failed_logins;
mod invite;
mod message;
mod register;
pub mod register_pacing;
mod register_task;
pub mod response;
mod subscribe;
pub mod task;

use std::collections::VecDeque;

use tandem_sip::digest::{Algorithm, NonceKey, UsedNonces, challenge, challenges};
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::uri::{Uri, UriError};
use tandem_state::{ClusterTime, Command, RefusedCall, RefusedFor};

use crate::call::{self, Settings};
use crate::context::Known;
use crate::endpoint::quirks::takes_sha256;
use crate::endpoint::{Request, unready};
use crate::metric::Count;
use crate::registrar;
use crate::registrar::registration::BindingId;
use authentication::{
    Admission, CallRates, Nonces, USED_NONCES_MAX, User, authenticate, claimed, salt, spoken_for, wants_md5,
};
use challenges::Challenged;
use failed_logins::{Asker, Guesses};
use register_pacing::Intake;
use response::Answer;
use task::Errand;

pub use invite::{Joins, NewCall};
pub use register_task::Registering;

/// How a method is taken outside of dialogs.
struct Row {
    method: Method,
    /// It begins something new, which a node without a quorum can't do.
    is_new_work: bool,
    take: fn(&mut Reception, &Known<'_>, Request),
}

/// Every method that is taken outside of dialogs.
static METHODS: [Row; 5] = [
    Row { method: Method::Invite, is_new_work: true, take: Reception::invite },
    Row { method: Method::Register, is_new_work: true, take: Reception::register },
    Row { method: Method::Subscribe, is_new_work: true, take: Reception::subscribe },
    Row { method: Method::Message, is_new_work: true, take: Reception::message },
    Row { method: Method::Options, is_new_work: false, take: Reception::options },
];

/// `Allow`: what this switch takes, in dialogs and outside.
pub fn allow() -> String {
    let in_calls = call::ALLOW.split(", ");
    let outside = METHODS.iter().map(|row| row.method.as_str());
    let outside = outside.filter(|method| call::ALLOW.split(", ").all(|other| other != *method));
    in_calls.chain(outside).collect::<Vec<&str>>().join(", ")
}

/// What a node's reception goes by.
#[derive(Debug, Clone)]
pub struct Terms {
    /// Any node's nonces are checked with it.
    pub nonces: NonceKey,
    /// Of calls.
    pub settings: Settings,
    /// Of registrations.
    pub bounds: registrar::Bounds,
    /// Of registrations that need the log.
    pub intake: register_pacing::Bounds,
    /// Calls that the node has at most.
    pub calls_max: usize,
}

/// What reception asks for.
#[derive(Debug)]
pub enum Output {
    /// Answer a request.
    Answer(Request, Answer),
    /// Open a media session for this call, and give both to [`Reception::begin`].
    Begin(Box<NewCall>),
    /// Let this user take a call that is up, by [`Reception::join`].
    Join(Box<Joins>),
    /// This call is refused: run [`task::WriteCdr`] for it.
    Refused(Box<RefusedCall>),
    /// Run this: it has a place in the line for the log, is told its turn, and gives the place back by [`Intake::done`].
    Enlist(Box<dyn Errand>),
    /// A binding is refreshed for so many seconds.
    Refreshed(BindingId, u32),
    /// Put this to the log; nobody waits for it.
    Propose(Box<Command>),
    /// Say nothing to this request.
    Drop(Request),
    /// Count this.
    Count(Count),
}

/// Whether somebody dials what reaches help in the tenant that he names.
pub(crate) fn wants_help(known: &Known<'_>, request: &Message) -> bool {
    let dialled = || Some(Uri::parse(request.request_uri()).ok()?.number()?.into_owned());
    let tenant = || claimed(known.view, request).map(|(tenant, _)| tenant);
    let is_emergency = |(tenant, dialled): (_, String)| known.view.is_emergency(tenant, &dialled);
    *request.method() == Method::Invite && tenant().zip(dialled()).is_some_and(is_emergency)
}

/// See the module.
#[derive(Debug)]
pub struct Reception {
    terms: Terms,
    rates: CallRates,
    used_nonces: UsedNonces,
    challenged: Challenged,
    guesses: Guesses,
    /// Of registrations that need the log.
    pub intake: Intake,
    outputs: VecDeque<Output>,
}

impl Reception {
    /// Opens at `now`: what a predecessor took is not known, so older nonces are asked anew.
    pub fn new(terms: Terms, now: ClusterTime) -> Reception {
        Reception {
            rates: CallRates::default(),
            used_nonces: UsedNonces::since(now.0, USED_NONCES_MAX),
            challenged: Challenged::default(),
            guesses: Guesses::default(),
            intake: Intake::new(terms.intake),
            terms,
            outputs: VecDeque::new(),
        }
    }

    /// Takes a request outside of dialogs, at a node that holds its lease, or a call for help.
    pub fn receive(&mut self, known: &Known<'_>, request: Request) {
        let Some(row) = METHODS.iter().find(|row| row.method == *request.message.method()) else {
            return self.refuse_method(request);
        };
        match Uri::parse(request.message.request_uri()) {
            Err(UriError::Scheme) => return self.answer(request, Answer::of(416).forgotten()),
            Err(UriError::Host) => return self.answer(request, Answer::of(400).forgotten()),
            // What is dialled is judged with the call.
            Ok(_) | Err(_) => {}
        }
        if row.is_new_work && !known.around.has_quorum() && !wants_help(known, &request.message) {
            self.count(Count::of("tandem_sip_no_quorum_total"));
            return self.answer(request, unready(known));
        }
        (row.take)(self, known, request);
    }

    /// The next thing to carry out, in order.
    pub fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    fn put(&mut self, output: Output) {
        self.outputs.push_back(output);
    }

    fn count(&mut self, count: Count) {
        self.put(Output::Count(count));
    }

    fn answer(&mut self, request: Request, answer: Answer) {
        self.put(Output::Answer(request, answer));
    }

    fn refuse_method(&mut self, request: Request) {
        match request.message.method() {
            Method::Ack => {}
            // These are of dialogs alone, and this is none.
            Method::Cancel | Method::Bye => self.answer(request, Answer::of(481).forgotten()),
            _ => self.answer(request, Answer::of(405).with(Header::Allow, allow()).forgotten()),
        }
    }

    fn options(&mut self, _: &Known<'_>, request: Request) {
        self.answer(request, Answer::of(200).with(Header::Allow, allow()).forgotten());
    }

    /// Who asks, if they prove it; else they are answered.
    fn admit(&mut self, known: &Known<'_>, request: Request) -> Option<(User, Request)> {
        let from = request.flow.remote;
        let account = claimed(known.view, &request.message);
        let account = account.as_ref().map(|(tenant, number)| (*tenant, number.as_str()));
        let (asker, now) = (
            Asker { from, call_id: request.message.call_id(), account },
            (known.now.steady_ms, known.now.cluster),
        );
        let tries = request.message.header(Header::Authorization).is_some();
        // Whoever calls for help is heard, whatever his neighbours did.
        if !wants_help(known, &request.message) && self.guesses.is_dropped(known.view, now, asker, tries) {
            self.count(Count::of("tandem_auth_dropped_total"));
            self.put(Output::Drop(request));
            return None;
        }
        if tries {
            self.challenged.answered(from.ip(), &request.message);
        }
        let nonces = Nonces { key: &self.terms.nonces, used: &mut self.used_nonces, node: known.node() };
        match authenticate(known.view, nonces, known.now, from.ip(), &request.message) {
            Admission::Admitted(user) => return Some((user, request)),
            Admission::Challenged { realm, stale } => {
                if stale {
                    self.count(Count::of("tandem_auth_stale_total"));
                }
                let challenge = self.challenge(known, &request, &realm, stale);
                self.answer(request, challenge);
            }
            Admission::Refused { status, reason, why } => {
                self.count(Count::of("tandem_auth_failures_total").by("reason", reason));
                if let Some(why) = why {
                    self.refused(known, asker, &request, why);
                }
                self.answer(request, Answer::of(status).forgotten());
            }
        }
        None
    }

    /// Nobody tells a phone why, but who looks after it is told.
    fn refused(&mut self, known: &Known<'_>, asker: Asker<'_>, request: &Request, why: RefusedFor) {
        let now_ms = known.now.steady_ms;
        if why != RefusedFor::UnknownDomain {
            self.guesses.wrong(now_ms, asker);
        }
        let who = (asker.from.ip(), spoken_for(&request.message));
        let tenant = asker.account.map(|(tenant, _)| tenant);
        let user_agent = request.message.header(Header::UserAgent).unwrap_or_default();
        if let Some(phone) = self.guesses.refused(now_ms, who, tenant, why, user_agent) {
            let command = Command::Refused { node_epoch: known.epoch(), phones: vec![phone] };
            self.put(Output::Propose(Box::new(command)));
        }
    }

    /// 401, SHA-256 first; MD5 alone for who is known to need that.
    fn challenge(&mut self, known: &Known<'_>, request: &Request, realm: &str, stale: bool) -> Answer {
        let salt = salt(known.node(), known.around.chance());
        let nonce = self.terms.nonces.issue((realm, request.flow.remote.ip()), known.now.cluster.0, salt);
        let Request { message, flow, .. } = request;
        let gave_up = message.header(Header::Authorization).is_none()
            && self.challenged.gave_up(known.now.steady_ms, flow.remote.ip(), message);
        let is_old = !takes_sha256(message.header(Header::UserAgent).unwrap_or_default());
        let offered = match gave_up || is_old || wants_md5(known.view, message) {
            true => vec![challenge(realm, &nonce, Algorithm::Md5, stale)],
            false => challenges(realm, &nonce, stale).to_vec(),
        };
        let unauthorized = Answer::of(401).forgotten();
        offered.into_iter().fold(unauthorized, |answer, one| answer.with(Header::WwwAuthenticate, one))
    }
}

#[cfg(test)]
mod tests;
