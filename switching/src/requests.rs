//! Handles out-of-dialog requests: authenticates the sender, checks limits, and starts a call or a
//! [task](crate::requests::task). Each supported method is one row of `METHODS`.
//!
//! A node has one handler, because its rate limits cover all phones. The handler knows nothing about transactions,
//! sockets or media.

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

/// The handler for one method.
struct Row {
    method: Method,
    /// The method starts new work, which needs a quorum.
    is_new_work: bool,
    take: fn(&mut Reception, &Known<'_>, Request),
}

/// The methods that are accepted outside a dialog.
static METHODS: [Row; 5] = [
    Row { method: Method::Invite, is_new_work: true, take: Reception::invite },
    Row { method: Method::Register, is_new_work: true, take: Reception::register },
    Row { method: Method::Subscribe, is_new_work: true, take: Reception::subscribe },
    Row { method: Method::Message, is_new_work: true, take: Reception::message },
    Row { method: Method::Options, is_new_work: false, take: Reception::options },
];

/// The `Allow` value: all in-dialog and out-of-dialog methods.
pub fn allow() -> String {
    let in_calls = call::ALLOW.split(", ");
    let outside = METHODS.iter().map(|row| row.method.as_str());
    let outside = outside.filter(|method| call::ALLOW.split(", ").all(|other| other != *method));
    in_calls.chain(outside).collect::<Vec<&str>>().join(", ")
}

#[derive(Debug, Clone)]
pub struct Terms {
    /// Verifies the nonces of every node.
    pub nonces: NonceKey,
    /// The settings for new calls.
    pub settings: Settings,
    pub bounds: registrar::Bounds,
    /// Limits for requests that need a Raft log entry.
    pub intake: register_pacing::Bounds,
    /// The maximum number of calls on this node.
    pub calls_max: usize,
}

#[derive(Debug)]
pub enum Output {
    /// Respond to a request.
    Answer(Request, Answer),
    /// Open a media session for this call, and pass both to [`RequestHandler::begin`].
    Begin(Box<NewCall>),
    /// Connect a user to an existing call, through [`RequestHandler::join`].
    Join(Box<Joins>),
    /// The call was refused: run [`task::WriteCdr`] for it.
    Refused(Box<RefusedCall>),
    /// Queue this task. It holds a slot in the pacer, starts on [`task::Input::Start`], and must release the slot with
    /// [`RegisterPacer::release`].
    Enlist(Box<dyn Errand>),
    /// A binding was refreshed for this many seconds.
    Refreshed(BindingId, u32),
    /// Propose this command without waiting for the outcome.
    Propose(Box<Command>),
    /// Drop the request without a response.
    Drop(Request),
    Count(Count),
}

/// Whether the request is an INVITE to an emergency number of the tenant that it claims.
pub(crate) fn wants_help(known: &Known<'_>, request: &Message) -> bool {
    let dialled = || Some(Uri::parse(request.request_uri()).ok()?.number()?.into_owned());
    let tenant = || claimed(known.view, request).map(|(tenant, _)| tenant);
    let is_emergency = |(tenant, dialled): (_, String)| known.view.is_emergency(tenant, &dialled);
    *request.method() == Method::Invite && tenant().zip(dialled()).is_some_and(is_emergency)
}

/// A node's handler for out-of-dialog requests.
#[derive(Debug)]
pub struct Reception {
    terms: Terms,
    rates: CallRates,
    used_nonces: UsedNonces,
    challenged: Challenged,
    guesses: Guesses,
    /// Paces the requests that need a Raft log entry.
    pub intake: Intake,
    outputs: VecDeque<Output>,
}

impl Reception {
    /// Nonces issued before `now` count as stale, because their earlier uses are unknown.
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

    /// Handles an out-of-dialog request. The node must hold its lease, unless the request is an emergency call.
    pub fn receive(&mut self, known: &Known<'_>, request: Request) {
        let Some(row) = METHODS.iter().find(|row| row.method == *request.message.method()) else {
            return self.refuse_method(request);
        };
        match Uri::parse(request.message.request_uri()) {
            Err(UriError::Scheme) => return self.answer(request, Answer::of(416).forgotten()),
            Err(UriError::Host) => return self.answer(request, Answer::of(400).forgotten()),
            // The dialled number is validated later, with the call.
            Ok(_) | Err(_) => {}
        }
        if row.is_new_work && !known.around.has_quorum() && !wants_help(known, &request.message) {
            self.count(Count::of("tandem_sip_no_quorum_total"));
            return self.answer(request, unready(known));
        }
        (row.take)(self, known, request);
    }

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
            // These methods need an existing transaction or dialog.
            Method::Cancel | Method::Bye => self.answer(request, Answer::of(481).forgotten()),
            _ => self.answer(request, Answer::of(405).with(Header::Allow, allow()).forgotten()),
        }
    }

    fn options(&mut self, _: &Known<'_>, request: Request) {
        self.answer(request, Answer::of(200).with(Header::Allow, allow()).forgotten());
    }

    /// Authenticates the request. On failure, responds to it or drops it, and returns `None`.
    fn admit(&mut self, known: &Known<'_>, request: Request) -> Option<(User, Request)> {
        let from = request.flow.remote;
        let account = claimed(known.view, &request.message);
        let account = account.as_ref().map(|(tenant, number)| (*tenant, number.as_str()));
        let (asker, now) = (
            Asker { from, call_id: request.message.call_id(), account },
            (known.now.steady_ms, known.now.cluster),
        );
        let tries = request.message.header(Header::Authorization).is_some();
        // Emergency calls are exempt from throttling and bans, which another device on the same address may have
        // caused.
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

    /// Records a failed login. The phone never learns the reason, but administrators can see it.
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

    /// Builds a 401 that offers SHA-256 first, or only MD5 to a client that is known to need that.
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
