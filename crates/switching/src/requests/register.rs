//! Handles REGISTER. A request that needs no Raft log entry gets its response at once; any other becomes a task, if the
//! pacer has room.

use tandem_sip::header::Header;

use super::register_task::{Granted, RegisterTask, accepted, may_be_outdated, with_capabilities};
use super::{Output, RequestHandler};
use crate::context::NodeContext;
use crate::endpoint::Request;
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
                return self.answer(request, Answer::of(420).with(Header::Unsupported, tags));
            }
            Plan::Refused { status: status @ push::UNSUPPORTED_SERVICE, .. } => {
                let offered = push::capabilities(ctx.view, |_| true);
                return self.answer(request, with_capabilities(Answer::of(status), offered));
            }
            // This may be the retransmission of a request that a lost node has committed, but not answered.
            Plan::Refused { status: 500, .. } => {
                return self.answer(request, Answer::of(500).with(Header::RetryAfter, "1"));
            }
            Plan::Refused { status, min_expires_s } => {
                let min = min_expires_s.map(|seconds| seconds.to_string());
                return self.answer(request, Answer::of(status).with_optional(Header::MinExpires, min));
            }
        };
        // A denied phone may still remove its bindings.
        if changes.iter().any(|change| matches!(change, Change::Bind { .. } | Change::Refresh { .. }))
            && let Some(answer) = self.denial(ctx, &user, &request.message)
        {
            return self.deny_registration(ctx, &user, request, answer);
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
