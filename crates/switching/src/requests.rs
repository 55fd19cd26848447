//! Handles out-of-dialog requests: authenticates the sender, checks limits, and starts a call or a
//! [task](crate::requests::task). Each supported method is one row of `METHODS`.
//!
//! A node has one handler, because its rate limits cover all phones. The handler knows nothing about transactions,
//! sockets or media.

mod admission;
pub mod authentication;
mod call_limits;
pub(crate) mod challenges;
mod deny;
mod dialled;
pub(crate) mod failed_logins;
mod inbound;
mod invite;
mod message;
mod overload;
mod publish;
mod register;
pub mod register_pacing;
mod register_task;
mod rejection;
pub mod response;
mod screening;
mod setbacks;
mod stir;
mod subscribe;
pub mod task;

use std::collections::VecDeque;

use tandem_sip::digest::{NonceKey, UsedNonces};
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::uri::{Uri, UriError};
use tandem_state::{ClusterTime, Command, RefusedCall, TenantId};

use crate::call::{self, Settings};
use crate::context::NodeContext;
use crate::endpoint::{Request, not_ready_response};
use crate::metric::Count;
use crate::registrar;
use crate::registrar::registration::BindingId;
use authentication::{CallRates, Claim, IssuerSays, NonceUse, USED_NONCES_MAX};
use challenges::ChallengedClients;
use failed_logins::FailedLogins;
use register_pacing::RegisterPacer;
use response::Answer;
use task::RequestTask;

pub use invite::{JoinRequest, NewCall};
pub use overload::ShedCalls;
pub use register_task::RegisterTask;

/// The handler for one method.
struct MethodHandler {
    method: Method,
    /// The method starts new work, which needs a quorum.
    is_new_work: bool,
    handle: fn(&mut RequestHandler, &NodeContext<'_>, Request),
}

/// The methods that are accepted outside a dialog.
static METHODS: [MethodHandler; 5] = [
    MethodHandler { method: Method::Invite, is_new_work: true, handle: RequestHandler::on_invite },
    MethodHandler { method: Method::Register, is_new_work: true, handle: RequestHandler::on_register },
    MethodHandler { method: Method::Subscribe, is_new_work: true, handle: RequestHandler::on_subscribe },
    MethodHandler { method: Method::Message, is_new_work: true, handle: RequestHandler::on_message },
    MethodHandler { method: Method::Options, is_new_work: false, handle: RequestHandler::on_options },
];

/// The `Allow` value: all in-dialog and out-of-dialog methods.
pub fn allow() -> String {
    let in_calls = call::ALLOW.split(", ");
    let out_of_dialog = METHODS.iter().map(|row| row.method.as_str());
    let out_of_dialog = out_of_dialog.filter(|method| call::ALLOW.split(", ").all(|other| other != *method));
    in_calls.chain(out_of_dialog).collect::<Vec<&str>>().join(", ")
}

#[derive(Debug, Clone)]
pub struct HandlerConfig {
    /// Verifies the nonces of every node.
    pub nonces: NonceKey,
    /// The settings for new calls.
    pub settings: Settings,
    pub registrar_limits: registrar::RegistrarLimits,
    /// Limits for requests that need a Raft log entry.
    pub pacer_limits: register_pacing::PacerLimits,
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
    Join(Box<JoinRequest>),
    /// The call was refused: run [`task::WriteCdr`] for it.
    Refused(Box<RefusedCall>),
    /// An emergency call was refused: report it.
    Emergency(Box<tandem_state::emergency::EmergencyCall>),
    /// Queue this task. It holds a slot in the pacer, starts on [`task::Input::Start`], and must release the slot with
    /// [`RegisterPacer::release`].
    QueueTask(Box<dyn RequestTask>),
    /// A binding was refreshed for this many seconds.
    Refreshed(BindingId, u32),
    /// Propose this command without waiting for the outcome.
    Propose(Box<Command>),
    /// Ask the node that has issued the nonce, and pass its reply to [`RequestHandler::receive_confirmed`].
    AskIssuer(Request, Box<NonceUse>),
    /// Drop the request without a response.
    Drop(Request),
    Count(Count),
}

/// Whether the request is an INVITE to an emergency number of the tenant that it claims, or whose PBX or Teams user
/// has sent it.
pub(crate) fn is_emergency_invite(
    ctx: &NodeContext<'_>,
    request: &Message,
    flow: &tandem_state::Flow,
) -> bool {
    let of_pbx = || crate::routing::pbx::caller(ctx.view, flow, request).map(|user| user.tenant);
    let dials = |tenant: TenantId| dials_emergency(ctx, tenant, request);
    let is_claimed = || Claim::of(ctx.view, request).any_tenant(ctx.view, dials);
    crate::routing::teams::is_emergency_invite(ctx.view, flow, request)
        || (*request.method() == Method::Invite && of_pbx().map_or_else(is_claimed, dials))
}

/// Whether the request is an INVITE to an emergency number of this tenant.
pub(crate) fn dials_emergency(ctx: &NodeContext<'_>, tenant: TenantId, request: &Message) -> bool {
    let dialled = || Uri::parse(request.request_uri()).ok()?.number();
    let is_emergency = |dialled: &str| {
        let (_, number) = tandem_state::config::CodeTable::of(ctx.view, tenant).call_options(dialled);
        ctx.view.is_emergency(tenant, number)
    };
    *request.method() == Method::Invite
        && dialled().is_some_and(|dialled| is_emergency(crate::routing::without_hash(&dialled)))
}

/// A node's handler for out-of-dialog requests.
#[derive(Debug)]
pub struct RequestHandler {
    config: HandlerConfig,
    rates: CallRates,
    /// Limits the quality reports that phones publish.
    report_rates: CallRates,
    used_nonces: UsedNonces,
    challenged: ChallengedClients,
    failed_logins: FailedLogins,
    setbacks: setbacks::Setbacks,
    /// About the nonce of the request that is being handled.
    issuer: IssuerSays,
    overload: overload::Overload,
    /// Paces the requests that need a Raft log entry.
    pub pacer: RegisterPacer,
    outputs: VecDeque<Output>,
}

impl RequestHandler {
    /// Nonces issued before `now` count as stale, because their earlier uses are unknown.
    pub fn new(config: HandlerConfig, now: ClusterTime) -> RequestHandler {
        RequestHandler {
            rates: CallRates::default(),
            report_rates: CallRates::default(),
            used_nonces: UsedNonces::since(now.0, USED_NONCES_MAX),
            challenged: ChallengedClients::default(),
            failed_logins: FailedLogins::default(),
            setbacks: setbacks::Setbacks::default(),
            issuer: IssuerSays::NotAsked,
            overload: overload::Overload::default(),
            pacer: RegisterPacer::new(config.pacer_limits),
            config,
            outputs: VecDeque::new(),
        }
    }

    /// Handles an out-of-dialog request. The node must hold its lease, unless the request is an emergency call.
    pub fn receive(&mut self, ctx: &NodeContext<'_>, request: Request) {
        let row = METHODS.iter().find(|row| row.method == *request.message.method());
        let Some(row) = row.or_else(|| publish::handler(ctx, &request.message)) else {
            return self.reject_method(request);
        };
        match Uri::parse(request.message.request_uri()) {
            Err(UriError::Scheme) => return self.answer(request, Answer::of(416).stateless()),
            Err(UriError::Host) => return self.answer(request, Answer::of(400).stateless()),
            // The dialled number is validated later, with the call.
            Ok(_) | Err(_) => {}
        }
        // INVITE and REGISTER check `Require` against the extensions that they support (RFC 3261 section 8.2.2.3).
        let required: Vec<&str> = request.message.values(Header::Require).collect();
        if !required.is_empty() && !matches!(row.method, Method::Invite | Method::Register) {
            let answer = Answer::of(420).with(Header::Unsupported, required.join(", "));
            return self.answer(request, answer.stateless());
        }
        if row.is_new_work
            && !ctx.local.has_quorum()
            && !is_emergency_invite(ctx, &request.message, &request.flow)
        {
            self.count(Count::of("tandem_sip_no_quorum_total"));
            return self.answer(request, not_ready_response(ctx));
        }
        (row.handle)(self, ctx, request);
    }

    /// The calls that overload control has refused since the last call of this function.
    pub fn take_shed_calls(&mut self) -> ShedCalls {
        std::mem::take(&mut self.overload.shed)
    }

    pub fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    fn emit(&mut self, output: Output) {
        self.outputs.push_back(output);
    }

    fn count(&mut self, count: Count) {
        self.emit(Output::Count(count));
    }

    fn answer(&mut self, request: Request, answer: Answer) {
        self.emit(Output::Answer(request, answer));
    }

    fn reject_method(&mut self, request: Request) {
        match request.message.method() {
            Method::Ack => {}
            // These methods need an existing transaction or dialog.
            Method::Cancel | Method::Bye => self.answer(request, Answer::of(481).stateless()),
            _ => self.answer(request, Answer::of(405).with(Header::Allow, allow()).stateless()),
        }
    }

    fn on_options(&mut self, ctx: &NodeContext<'_>, request: Request) {
        if let Some(answer) = crate::routing::teams::options_response(ctx.view, &request) {
            return self.answer(request, answer);
        }
        self.answer(request, Answer::of(200).with(Header::Allow, allow()).stateless());
    }
}

#[cfg(test)]
mod tests;
