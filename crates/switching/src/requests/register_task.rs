//! The task that commits a REGISTER. It proposes the planned changes in order, plans again if the state has changed in
//! the meantime, and responds with the current bindings.

use std::collections::VecDeque;

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_state::{Binding, ClusterTime, Command, Outcome, PhoneStatus, Refusal};

use crate::context::NodeContext;
use crate::endpoint::Request;
use crate::registrar::registration::BindingId;
use crate::registrar::{self, Change, Plan, RegistrarLimits, Source, push};
use crate::requests::authentication::User;
use crate::requests::response::Answer;
use crate::requests::task::{Input, Output, RequestTask};

/// How often a REGISTER is planned before the phone is told to retry.
const PLANS_MAX: u32 = 3;

/// A binding and its granted expiry in seconds. The response uses this value because the binding's machine may not have
/// it yet.
pub(super) type Granted = (BindingId, u32);

pub(super) fn granted(changes: &[Change]) -> Vec<Granted> {
    let granted = |change: &Change| match change {
        Change::Refresh { id, expires_s } | Change::Bind { id, expires_s, .. } => {
            Some((id.clone(), *expires_s))
        }
        Change::Unbind { .. } | Change::Push { .. } => None,
    };
    changes.iter().filter_map(granted).collect()
}

/// Whether an unregistration found nothing to remove. The phone may have just registered at another node, in an entry
/// that this node has not applied yet; a 200 would then wrongly say that the binding is gone.
pub(super) fn may_be_outdated(request: &Message, changes: &[Change]) -> bool {
    changes.is_empty() && request.values(Header::Contact).next().is_some()
}

/// 200 with every binding of the address of record (RFC 3261 section 10.3 step 8).
pub(super) fn accepted(ctx: &NodeContext<'_>, user: &User, request: &Request, granted: &[Granted]) -> Answer {
    let now = ctx.now.cluster;
    let expires = |binding: &Binding| {
        let now_granted = granted.iter().find(|(id, _)| id.key == binding.spec.key);
        let granted = now_granted.map(|(_, seconds)| now.plus_ms(u64::from(*seconds) * 1_000));
        let exact = || ctx.local.exact_expiry(&BindingId::of(binding));
        granted.or_else(exact).unwrap_or(binding.spec.expires)
    };
    let bound = ctx.view.registrations.bindings_of(user.tenant, &user.party.number);
    let mut bindings: Vec<(&Binding, ClusterTime)> = bound.map(|b| (b, expires(b))).collect();
    registrar::put_own_first(&mut bindings, |binding| {
        granted.iter().any(|(id, _)| id.key == binding.spec.key)
    });
    let contacts = registrar::contact_values(&bindings, now).into_iter();
    let answer = contacts.fold(Answer::of(200), |answer, contact| answer.with(Header::Contact, contact));
    let more = registrar::accepted_headers(&request.message, &request.flow).into_iter();
    let answer = more.fold(answer, |answer, (name, value)| answer.with(name, value));
    with_capabilities(answer, push::accepted_capabilities(ctx.view, &request.message))
}

pub(super) fn with_capabilities(answer: Answer, values: Vec<String>) -> Answer {
    values.into_iter().fold(answer, |answer, value| answer.with(push::FEATURE_CAPS, value))
}

#[derive(Debug)]
pub struct RegisterTask {
    limits: RegistrarLimits,
    user: User,
    request: Request,
    changes: VecDeque<Change>,
    granted: Vec<Granted>,
    plans: u32,
    /// The eviction candidates, and how many of them must go.
    eviction_candidates: Option<(Vec<Binding>, usize)>,
    /// The change that was proposed last.
    proposed: Option<Change>,
    is_answered: bool,
    outputs: VecDeque<Output>,
}

impl RegisterTask {
    pub(super) fn new(
        limits: RegistrarLimits,
        user: User,
        request: Request,
        changes: Vec<Change>,
    ) -> RegisterTask {
        RegisterTask {
            limits,
            user,
            request,
            granted: granted(&changes),
            changes: changes.into(),
            plans: 1,
            eviction_candidates: None,
            proposed: None,
            is_answered: false,
            outputs: VecDeque::new(),
        }
    }

    fn begin(&mut self, ctx: &NodeContext<'_>) {
        match may_be_outdated(&self.request.message, self.changes.make_contiguous()) {
            true => self.outputs.push_back(Output::CatchUp),
            false => self.start_eviction(ctx),
        }
    }

    /// Starts an eviction if the extension would exceed its contact limit.
    fn start_eviction(&mut self, ctx: &NodeContext<'_>) {
        let changes = self.changes.make_contiguous();
        self.eviction_candidates =
            registrar::eviction_candidates(ctx.view, &self.limits, &self.user, changes);
        match &self.eviction_candidates {
            Some((eviction_candidates, _)) => {
                self.outputs.push_back(Output::QueryPhones(eviction_candidates.clone()))
            }
            None => self.propose_next(ctx),
        }
    }

    fn evict(&mut self, ctx: &NodeContext<'_>, statuses: &[Option<PhoneStatus>]) {
        let source = Source { user: &self.user, flow: &self.request.flow, node_epoch: ctx.epoch() };
        let leave = self
            .eviction_candidates
            .take()
            .map(|eviction_candidates| registrar::evict(&eviction_candidates, statuses, &source));
        leave.into_iter().flatten().rev().for_each(|change| self.changes.push_front(change));
        self.propose_next(ctx);
    }

    /// Proposes the next change. The first failure ends the task; earlier changes stay, because bindings are
    /// independent.
    fn propose_next(&mut self, ctx: &NodeContext<'_>) {
        while let Some(change) = self.changes.pop_front() {
            match &change {
                Change::Refresh { id, expires_s } => {
                    self.outputs.push_back(Output::Refreshed(id.clone(), *expires_s));
                }
                Change::Bind { command, .. }
                | Change::Unbind { command, .. }
                | Change::Push { command, .. } => {
                    self.outputs.push_back(Output::Propose(command.clone()));
                    self.proposed = Some(change);
                    return;
                }
            }
        }
        self.answer(accepted(ctx, &self.user, &self.request, &self.granted));
    }

    fn proposed(&mut self, ctx: &NodeContext<'_>, outcome: Option<Outcome>) {
        match (self.proposed.take(), outcome) {
            (_, None) => return self.fail(None),
            (Some(Change::Bind { expires_s, command, .. }), Some(Ok(reply))) => {
                if let (Command::Bind { binding: spec, .. }, Some(revision)) =
                    (*command, registrar::bound_revision(&reply))
                {
                    let binding = Binding { spec, revision, since: ctx.now.cluster };
                    self.outputs.push_back(Output::Bound(Box::new(binding), expires_s));
                }
            }
            (Some(Change::Unbind { .. }), Some(Err(Refusal::NoBinding))) => {}
            (_, Some(Err(Refusal::NoBinding | Refusal::StaleRevision { .. }))) => {
                return self.replan(ctx);
            }
            (_, Some(Err(refusal))) => return self.fail(Some(&refusal)),
            (_, Some(Ok(_))) => {}
        }
        self.propose_next(ctx);
    }

    /// Plans again, because the previous plan was based on an outdated view.
    fn replan(&mut self, ctx: &NodeContext<'_>) {
        if self.plans >= PLANS_MAX {
            return self.fail(None);
        }
        self.plans += 1;
        let source = Source { user: &self.user, flow: &self.request.flow, node_epoch: ctx.epoch() };
        match registrar::plan(ctx.view, ctx.now, &self.limits, &source, &self.request.message) {
            Plan::Changes(changes) => {
                (self.granted, self.changes) = (granted(&changes), changes.into());
                self.start_eviction(ctx);
            }
            Plan::Refused { .. } | Plan::Unsupported { .. } => self.fail(Some(&Refusal::OutOfOrder)),
        }
    }

    /// Responds with an error. `None` means that the outcome is unknown.
    fn fail(&mut self, refusal: Option<&Refusal>) {
        let (status, retry) = match refusal {
            Some(Refusal::StaleRevision { .. } | Refusal::OutOfOrder) => (500, Some("1")),
            Some(Refusal::LimitReached { .. }) => (503, Some("60")),
            Some(Refusal::NoExtension(_) | Refusal::NoTenant(_)) => (403, None),
            Some(Refusal::Invalid { .. }) => (400, None),
            Some(_) => (503, Some("5")),
            None => (503, Some("2")),
        };
        self.answer(Answer::of(status).with_optional(Header::RetryAfter, retry));
    }

    fn answer(&mut self, answer: Answer) {
        self.is_answered = true;
        self.outputs.push_back(Output::Answer(Box::new(self.request.clone()), answer));
    }
}

impl RequestTask for RegisterTask {
    fn handle_input(&mut self, ctx: &NodeContext<'_>, input: Input) {
        match input {
            Input::Start => self.begin(ctx),
            Input::CaughtUp(true) => {
                self.plans = 0;
                self.replan(ctx);
            }
            Input::CaughtUp(false) => self.fail(None),
            Input::Phones(statuses) => self.evict(ctx, &statuses),
            Input::Proposed(outcome) => self.proposed(ctx, outcome),
        }
    }

    fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    fn is_finished(&self) -> bool {
        self.is_answered && self.outputs.is_empty()
    }
}
