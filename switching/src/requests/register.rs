//! Handles REGISTER. A request that needs no Raft log entry gets its response at once; any other becomes a task, if the
//! pacer has room.

use tandem_sip::header::Header;

use super::register_task::{Granted, Registering, accepted, granted, may_be_outdated};
use super::{Output, Reception};
use crate::context::Known;
use crate::endpoint::Request;
use crate::metric::Count;
use crate::registrar::{self, Change, Plan, Source};
use crate::requests::register_pacing::Verdict;
use crate::requests::response::Answer;

/// The `Retry-After` of a draining node, which leaves registrations to the other nodes.
const DRAINING_RETRY_S: u64 = 2;

impl Reception {
    pub(super) fn register(&mut self, known: &Known<'_>, request: Request) {
        if known.around.is_draining() {
            return self.answer(request, Answer::later(DRAINING_RETRY_S));
        }
        if let Err(retry_after_s) = self.look_before_proof(known, &request) {
            return self.answer(request, Answer::later(retry_after_s));
        }
        let Some((user, request)) = self.admit(known, request) else { return };
        let source = Source { user: &user, flow: &request.flow, node_epoch: known.epoch() };
        let changes =
            match registrar::plan(known.view, known.now, &self.terms.bounds, &source, &request.message) {
                Plan::Changes(changes) => changes,
                Plan::Unsupported { tags } => {
                    return self.answer(request, Answer::of(420).with(Header::Unsupported, tags));
                }
                Plan::Refused { status, min_expires_s } => {
                    let min = min_expires_s.map(|seconds| seconds.to_string());
                    return self.answer(request, Answer::of(status).maybe(Header::MinExpires, min));
                }
            };
        let is_refresh = |change: &Change| matches!(change, Change::Refresh { .. });
        if !may_be_outdated(&request.message, &changes) && changes.iter().all(is_refresh) {
            let granted: Vec<Granted> = granted(&changes);
            let answer = accepted(known, &user, &request, &granted);
            granted.into_iter().for_each(|(id, seconds)| self.put(Output::Refreshed(id, seconds)));
            return self.answer(request, answer);
        }
        match self.counted(|intake| intake.take(known.now.steady_ms, known.around.chance())) {
            Ok(()) => {
                self.count(Count::of("tandem_register_admitted_total"));
                let registering = Registering::new(self.terms.bounds, user, request, changes);
                self.put(Output::Enlist(Box::new(registering)));
            }
            Err(retry_after_s) => self.answer(request, Answer::later(retry_after_s)),
        }
    }

    /// Under overload, defers a REGISTER that needs a Raft log entry before spending work on authentication. Requests
    /// without credentials are challenged at the commit rate; those with credentials pass if there is room. The error
    /// is `Retry-After` in seconds.
    fn look_before_proof(&mut self, known: &Known<'_>, request: &Request) -> Result<(), u64> {
        let now_ms = known.now.steady_ms;
        if !self.intake.is_short(now_ms) {
            return Ok(());
        }
        let (bounds, message) = (&self.terms.bounds, &request.message);
        if !registrar::needs_log(known.view, known.now, bounds, &request.flow, known.epoch(), message) {
            return Ok(());
        }
        let chance = known.around.chance();
        match message.header(Header::Authorization) {
            Some(_) => self.counted(|intake| intake.look(now_ms, chance)),
            None => self.counted(|intake| intake.challenge(now_ms, chance)),
        }
    }

    /// Asks the pacer and counts a deferral. The error is `Retry-After` in seconds.
    pub(super) fn counted(
        &mut self,
        ask: impl FnOnce(&mut crate::requests::register_pacing::Intake) -> Verdict,
    ) -> Result<(), u64> {
        match ask(&mut self.intake) {
            Verdict::Taken => Ok(()),
            Verdict::Deferred { retry_after_s } => {
                self.count(Count::of("tandem_register_deferred_total"));
                Err(retry_after_s)
            }
        }
    }
}
