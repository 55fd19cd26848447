//! Admits a phone's request: throttles guesses, authenticates, checks `allowed_networks`, and lists each refusal under
//! the failed registrations.

use tandem_sip::digest::challenge;
use tandem_sip::header::Header;
use tandem_sip::method::Method;
use tandem_state::{AuthFailureReason, Binding, Command, TenantId};

use super::authentication::{
    AuthResult, Claim, IssuerSays, NonceUse, Nonces, User, authenticate, display_aor, salt,
};
use super::failed_logins::LoginSource;
use super::response::Answer;
use super::{Output, RequestHandler, dials_emergency};
use crate::context::NodeContext;
use crate::endpoint::Request;
use crate::endpoint::quirks::supports_sha256;
use crate::endpoint::sender::Sender;
use crate::machine::Now;
use crate::metric::Count;

impl RequestHandler {
    /// Handles the request of an [`Output::AskIssuer`] again.
    pub fn receive_confirmed(&mut self, ctx: &NodeContext<'_>, request: Request, issuer: IssuerSays) {
        self.issuer = issuer;
        self.receive(ctx, request);
        self.issuer = IssuerSays::NotAsked;
    }

    /// Records that another node has got credentials with this node's nonce. False if they are a replay.
    pub fn confirm_nonce(&mut self, now: Now, used: &NonceUse) -> bool {
        used.record(&mut self.used_nonces, now)
    }

    /// Authenticates the request. On failure, responds to it or drops it, and returns `None`.
    pub(super) fn admit(&mut self, ctx: &NodeContext<'_>, request: Request) -> Option<(User, Request)> {
        self.admit_with(ctx, request, |_, _| ()).map(|(user, request, ())| (user, request))
    }

    /// Like [`Self::admit`], and also returns what `read` takes from the verified claim.
    pub(super) fn admit_with<T>(
        &mut self,
        ctx: &NodeContext<'_>,
        request: Request,
        read: impl FnOnce(&User, &Claim<'_>) -> T,
    ) -> Option<(User, Request, T)> {
        let (message, now) = (&request.message, (ctx.now.steady_ms, ctx.now.cluster));
        let sender = Sender::of(ctx.view, &request.flow, message);
        let claim = Claim::of(ctx.view, message).sent_over(ctx.view, &request.flow);
        let (from, is_shared) = (sender.address(), sender.phone().is_none());
        let source = LoginSource { from, is_shared, call_id: message.call_id(), account: claim.account() };
        let has_credentials = message.header(Header::Authorization).is_some();
        // Another device on the same address may have caused the throttling or the ban.
        let is_emergency = || claim.any_tenant(ctx.view, |tenant| dials_emergency(ctx, tenant, message));
        if self.failed_logins.is_dropped(ctx.view, now, source, has_credentials) && !is_emergency() {
            self.count(Count::of("tandem_auth_dropped_total"));
            self.emit(Output::Drop(request));
            return None;
        }
        if has_credentials {
            self.challenged.answered(from.ip(), message);
        }
        let mut check = |issuer| {
            let nonces =
                Nonces { key: &self.config.nonces, used: &mut self.used_nonces, node: ctx.node(), issuer };
            authenticate(ctx.view, nonces, ctx.now, from.ip(), &claim)
        };
        let result = match check(self.issuer) {
            AuthResult::Unconfirmed(_) | AuthResult::Challenged { stale: true, .. } if is_emergency() => {
                check(IssuerSays::Irrelevant)
            }
            result => result,
        };
        let (status, reason, why) = match result {
            AuthResult::Authenticated(user)
                if tandem_state::registrations::allows_phone_at(
                    ctx.view,
                    user.tenant,
                    &user.party.number,
                    from.ip(),
                ) || is_emergency() =>
            {
                if claim.uses_sha256() {
                    self.challenged.note_sha256(from.ip(), message);
                }
                let taken = read(&user, &claim);
                return Some((user, request, taken));
            }
            // The thief gets the response to a wrong password.
            AuthResult::Authenticated(_) => {
                (403, "network_not_allowed", Some(AuthFailureReason::NetworkNotAllowed))
            }
            AuthResult::Refused { status, reason, why } => (status, reason, why),
            AuthResult::Unconfirmed(used) => {
                self.emit(Output::AskIssuer(request, Box::new(used)));
                return None;
            }
            AuthResult::Challenged { realm, stale } => {
                if stale {
                    self.count(Count::of("tandem_auth_stale_total"));
                }
                if let Some((tenant, number)) = source.account.filter(|_| claim.names_extension()) {
                    let why = match (stale, has_credentials) {
                        (true, _) => AuthFailureReason::StaleCredentials,
                        (false, true) => AuthFailureReason::UnusableCredentials,
                        (false, false) => AuthFailureReason::NoCredentials,
                    };
                    self.note_setback(ctx, (tenant, number), &request, why);
                }
                let challenge = self.challenge(ctx, &request, &claim, &realm, stale);
                self.answer(request, challenge);
                return None;
            }
        };
        self.count(Count::of("tandem_auth_failures_total").by("reason", reason));
        if let Some(why) = why {
            if why.is_guess() || why == AuthFailureReason::NetworkNotAllowed {
                self.failed_logins.record_failure(ctx.now.steady_ms, source);
            }
            self.setbacks.forget(from.ip(), message);
            self.list_refusal(ctx, source.account.map(|(tenant, _)| tenant), &request, why);
        }
        self.answer(request, Answer::of(status).stateless());
        None
    }

    /// Notes a response from which a phone usually recovers by itself. One whose REGISTERs keep getting it is listed.
    pub(super) fn note_setback(
        &mut self,
        ctx: &NodeContext<'_>,
        (tenant, number): (TenantId, &str),
        request: &Request,
        why: AuthFailureReason,
    ) {
        let message = &request.message;
        if *message.method() != Method::Register {
            return;
        }
        let from = Sender::of(ctx.view, &request.flow, message).address().ip();
        // The phone may be sending its credentials to another node. One that repeats a CSeq has its earlier binding.
        let is_own =
            |Binding { spec, .. }: &Binding| spec.phone_address().unwrap_or(spec.flow.remote).ip() == from;
        let is_registered = why != AuthFailureReason::OutOfOrder
            && ctx.view.registrations.bindings_of(tenant, number).any(is_own);
        if !is_registered && self.setbacks.is_persistent(ctx.now.steady_ms, from, message, why) {
            self.list_refusal(ctx, Some(tenant), request, why);
        }
    }

    /// Reports a refused phone, whose reason administrators then see.
    pub(super) fn list_refusal(
        &mut self,
        ctx: &NodeContext<'_>,
        tenant: Option<TenantId>,
        request: &Request,
        why: AuthFailureReason,
    ) {
        let message = &request.message;
        let sender = (Sender::of(ctx.view, &request.flow, message).address().ip(), display_aor(message));
        let user_agent = message.header(Header::UserAgent).unwrap_or_default();
        if let Some(phone) = self.failed_logins.refused(ctx.now.steady_ms, sender, tenant, why, user_agent) {
            let command = Command::ReportAuthFailures { node_epoch: ctx.epoch(), phones: vec![phone] };
            self.emit(Output::Propose(Box::new(command)));
        }
    }

    /// Builds a 401 that offers what can be verified: SHA-256 first, or only MD5 to a client known to need that.
    fn challenge(
        &mut self,
        ctx: &NodeContext<'_>,
        request: &Request,
        claim: &Claim<'_>,
        realm: &str,
        stale: bool,
    ) -> Answer {
        let salt = salt(ctx.node(), ctx.local.random());
        let (message, from) =
            (&request.message, Sender::of(ctx.view, &request.flow, &request.message).address().ip());
        let nonce = self.config.nonces.issue((realm, from), ctx.now.timestamp().0, salt);
        let gave_up = message.header(Header::Authorization).is_none()
            && self.challenged.gave_up(ctx.now.steady_ms, from, message);
        let is_old = !supports_sha256(message.header(Header::UserAgent).unwrap_or_default());
        let has_used_sha256 = || {
            self.challenged.has_used_sha256(from, message) || claim.is_registered_with_sha256(ctx.view, from)
        };
        let needs_md5 = (gave_up || is_old) && !has_used_sha256();
        let offered = claim.offer(ctx.view, &self.config.nonces).map(|offer| offer.algorithms(needs_md5));
        offered.unwrap_or_default().iter().fold(Answer::of(401).stateless(), |answer, algorithm| {
            answer.with(Header::WwwAuthenticate, challenge(realm, &nonce, *algorithm, stale))
        })
    }
}
