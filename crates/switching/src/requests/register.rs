//! Handles REGISTER. A request that needs no Raft log entry gets its response at once; any other becomes a task, if the
//! pacer has room.

use tandem_sip::header::Header;
use tandem_state::AuthFailureReason;

use super::authentication::User;
use super::register_task::{Granted, RegisterTask, accepted, may_be_outdated, with_capabilities};
use super::{Output, RequestHandler};
use crate::context::NodeContext;
use crate::endpoint::Request;
use crate::endpoint::sender::Sender;
use crate::metric::Count;
use crate::registrar::{self, Change, Login, Plan, Source, push};
use crate::requests::register_pacing::PacerDecision;
use crate::requests::response::Answer;

/// The `Retry-After` of a draining node, which leaves registrations to the other nodes.
const DRAINING_RETRY_S: u64 = 2;

impl RequestHandler {
    pub(super) fn on_register(&mut self, ctx: &NodeContext<'_>, request: Request) {
        if ctx.local.is_draining() {
            return self.answer(request, Answer::retry_later(DRAINING_RETRY_S));
        }
        if let Err(retry_after_s) = self.pace_before_authentication(ctx, &request) {
            return self.answer(request, Answer::retry_later(retry_after_s));
        }
        let admitted =
            self.admit_with(ctx, request, |user, claim| Login::of(ctx.view, user, claim.credentials()));
        let Some((user, request, login)) = admitted else { return };
        let source = Source { user: &user, flow: &request.flow, node_epoch: ctx.epoch() };
        let changes = match registrar::plan_with_login(
            ctx.view,
            ctx.now,
            &self.config.registrar_limits,
            &source,
            &request.message,
            login,
        ) {
            Plan::Changes(changes) => changes,
            Plan::Unsupported { tags } => {
                return self.refuse_registration(
                    ctx,
                    &user,
                    request,
                    Answer::of(420).with(Header::Unsupported, tags),
                );
            }
            Plan::Refused { status, min_expires_s } => {
                let answer = match status {
                    push::UNSUPPORTED_SERVICE => {
                        with_capabilities(Answer::of(status), push::capabilities(ctx.view, |_| true))
                    }
                    // This may be the retransmission of a request that a lost node has committed, but not answered.
                    500 => Answer::of(500).with(Header::RetryAfter, "1"),
                    _ => Answer::of(status)
                        .with_optional(Header::MinExpires, min_expires_s.map(|min| min.to_string())),
                };
                return self.refuse_registration(ctx, &user, request, answer);
            }
        };
        self.setbacks
            .forget(Sender::of(ctx.view, &request.flow, &request.message).address().ip(), &request.message);
        // A denied phone may still remove its bindings.
        if changes.iter().any(|change| matches!(change, Change::Bind { .. } | Change::Refresh { .. }))
            && let Some(answer) = self.denial(ctx, &user, &request.message)
        {
            self.answer(request.clone(), answer);
            return self.list_refusal(ctx, Some(user.tenant), &request, AuthFailureReason::PhoneDenied);
        }
        if registrar::exceeds_tenants_limit(ctx.view, &self.config.registrar_limits, &user, &changes) {
            self.list_refusal(ctx, Some(user.tenant), &request, AuthFailureReason::RegistrationLimit);
        }
        let is_refresh = |change: &Change| matches!(change, Change::Refresh { .. });
        if !may_be_outdated(&request.message, &changes) && changes.iter().all(is_refresh) {
            let refreshed = changes.into_iter().filter_map(|change| match change {
                Change::Refresh { id, expires_s } => Some((id, expires_s)),
                Change::Bind { .. } | Change::Unbind { .. } | Change::Push { .. } => None,
            });
            let granted: Vec<Granted> = refreshed.collect();
            let answer = accepted(ctx, &user, &request, &granted);
            granted.into_iter().for_each(|(id, seconds)| self.emit(Output::Refreshed(id, seconds)));
            return self.answer(request, answer);
        }
        match self.ask_pacer(|intake| intake.acquire(ctx.now.steady_ms, ctx.local.random())) {
            Ok(()) => {
                self.count(Count::of("tandem_register_admitted_total"));
                let task = RegisterTask::new(self.config.registrar_limits, user, request, changes);
                self.emit(Output::QueueTask(Box::new(task)));
            }
            Err(retry_after_s) => self.answer(request, Answer::retry_later(retry_after_s)),
        }
    }

    fn refuse_registration(&mut self, ctx: &NodeContext<'_>, user: &User, request: Request, answer: Answer) {
        let (why, is_final) = match answer.status {
            403 => (AuthFailureReason::WrongAddress, true),
            420 | push::UNSUPPORTED_SERVICE => (AuthFailureReason::UnsupportedExtension, true),
            423 => (AuthFailureReason::IntervalTooBrief, false),
            500 => (AuthFailureReason::OutOfOrder, false),
            _ => (AuthFailureReason::BadContact, true),
        };
        if is_final {
            self.setbacks.forget(
                Sender::of(ctx.view, &request.flow, &request.message).address().ip(),
                &request.message,
            );
            self.list_refusal(ctx, Some(user.tenant), &request, why);
        } else {
            self.note_setback(ctx, (user.tenant, &user.party.number), &request, why);
        }
        self.answer(request, answer);
    }

    /// Under overload, defers a REGISTER that needs a Raft log entry before spending work on authentication. Requests
    /// without credentials are challenged at the commit rate; those with credentials pass if there is room. The error
    /// is `Retry-After` in seconds.
    fn pace_before_authentication(&mut self, ctx: &NodeContext<'_>, request: &Request) -> Result<(), u64> {
        let now_ms = ctx.now.steady_ms;
        if !self.pacer.is_overloaded(now_ms) {
            return Ok(());
        }
        let (limits, message) = (&self.config.registrar_limits, &request.message);
        if !registrar::needs_commit(ctx.view, ctx.now, limits, &request.flow, ctx.epoch(), message) {
            return Ok(());
        }
        let random = ctx.local.random();
        match message.header(Header::Authorization) {
            Some(_) => self.ask_pacer(|intake| intake.check(now_ms, random)),
            None => self.ask_pacer(|intake| intake.challenge(now_ms, random)),
        }
    }

    /// Asks the pacer and counts a deferral. The error is `Retry-After` in seconds.
    pub(super) fn ask_pacer(
        &mut self,
        ask: impl FnOnce(&mut crate::requests::register_pacing::RegisterPacer) -> PacerDecision,
    ) -> Result<(), u64> {
        match ask(&mut self.pacer) {
            PacerDecision::Admitted => Ok(()),
            PacerDecision::Deferred { retry_after_s } => {
                self.count(Count::of("tandem_register_deferred_total"));
                Err(retry_after_s)
            }
        }
    }
}
