//! The task that commits a REGISTER. It proposes the planned changes in order, plans again if the state has changed in
//! the meantime, and responds with the current bindings.

use std::collections::VecDeque;

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_state::{Binding, ClusterTime, Command, Outcome, PhoneStatus, Refusal};

use crate::context::Known;
use crate::endpoint::Request;
use crate::registrar::registration::BindingId;
use crate::registrar::{self, Bounds, Change, Plan, Source};
use crate::requests::authentication::User;
use crate::requests::response::Answer;
use crate::requests::task::{Errand, Input, Output};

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
        Change::Unbind { .. } => None,
    };
    changes.iter().filter_map(granted).collect()
}

/// Whether an unregistration found nothing to remove. The phone may have just registered at another node, in an entry
/// that this node has not applied yet; a 200 would then wrongly say that the binding is gone.
pub(super) fn may_be_outdated(request: &Message, changes: &[Change]) -> bool {
    changes.is_empty() && request.values(Header::Contact).next().is_some()
}

/// 200 with every binding of the address of record (RFC 3261 section 10.3 step 8).
pub(super) fn accepted(known: &Known<'_>, user: &User, request: &Request, granted: &[Granted]) -> Answer {
    let now = known.now.cluster;
    let expires = |binding: &Binding| {
        let now_granted = granted.iter().find(|(id, _)| id.key == binding.spec.key);
        let granted = now_granted.map(|(_, seconds)| now.plus_ms(u64::from(*seconds) * 1_000));
        let exact = || known.around.exact_expiry(&BindingId::of(binding));
        granted.or_else(exact).unwrap_or(binding.spec.expires)
    };
    let bound = known.view.bindings_of(user.tenant, &user.party.number);
    let bindings: Vec<(Binding, ClusterTime)> = bound.map(|b| (b.clone(), expires(b))).collect();
    let contacts = registrar::contact_values(&bindings, now).into_iter();
    let answer = contacts.fold(Answer::of(200), |answer, contact| answer.with(Header::Contact, contact));
    let more = registrar::accepted_with(&request.message, &request.flow).into_iter();
    more.fold(answer, |answer, (name, value)| answer.with(name, value))
}

#[derive(Debug)]
pub struct Registering {
    bounds: Bounds,
    user: User,
    request: Request,
    changes: VecDeque<Change>,
    granted: Vec<Granted>,
    plans: u32,
    /// The eviction candidates, and how many of them must go.
    crowd: Option<(Vec<Binding>, usize)>,
    /// The change that was proposed last.
    proposed: Option<Change>,
    is_answered: bool,
    outputs: VecDeque<Output>,
}

impl Registering {
    pub(super) fn new(bounds: Bounds, user: User, request: Request, changes: Vec<Change>) -> Registering {
        Registering {
            bounds,
            user,
            request,
            granted: granted(&changes),
            changes: changes.into(),
            plans: 1,
            crowd: None,
            proposed: None,
            is_answered: false,
            outputs: VecDeque::new(),
        }
    }

    fn begin(&mut self, known: &Known<'_>) {
        match may_be_outdated(&self.request.message, self.changes.make_contiguous()) {
            true => self.outputs.push_back(Output::CatchUp),
            false => self.find_room(known),
        }
    }

    /// Starts an eviction if the extension would exceed its contact limit.
    fn find_room(&mut self, known: &Known<'_>) {
        let changes = self.changes.make_contiguous();
        self.crowd = registrar::crowd(known.view, &self.bounds, &self.user, changes);
        match &self.crowd {
            Some((crowd, _)) => self.outputs.push_back(Output::AskPhones(crowd.clone())),
            None => self.go_on(known),
        }
    }

    fn make_room(&mut self, known: &Known<'_>, told: &[Option<PhoneStatus>]) {
        let source = Source { user: &self.user, flow: &self.request.flow, node_epoch: known.epoch() };
        let leave = self.crowd.take().map(|crowd| registrar::make_room(&crowd, told, &source));
        leave.into_iter().flatten().rev().for_each(|change| self.changes.push_front(change));
        self.go_on(known);
    }

    /// Proposes the next change. The first failure ends the task; earlier changes stay, because bindings are
    /// independent.
    fn go_on(&mut self, known: &Known<'_>) {
        while let Some(change) = self.changes.pop_front() {
            match &change {
                Change::Refresh { id, expires_s } => {
                    self.outputs.push_back(Output::Refreshed(id.clone(), *expires_s));
                }
                Change::Bind { command, .. } | Change::Unbind { command, .. } => {
                    self.outputs.push_back(Output::Propose(command.clone()));
                    self.proposed = Some(change);
                    return;
                }
            }
        }
        self.answer(accepted(known, &self.user, &self.request, &self.granted));
    }

    fn proposed(&mut self, known: &Known<'_>, outcome: Option<Outcome>) {
        match (self.proposed.take(), outcome) {
            (_, None) => return self.fail(None),
            (Some(Change::Bind { expires_s, command, .. }), Some(Ok(reply))) => {
                if let (Command::Bind { binding: spec, .. }, Some(revision)) =
                    (*command, registrar::bound_revision(&reply))
                {
                    let binding = Binding { spec, revision, since: known.now.cluster };
                    self.outputs.push_back(Output::Bound(Box::new(binding), expires_s));
                }
            }
            (Some(Change::Unbind { .. }), Some(Err(Refusal::NoBinding))) => {}
            (_, Some(Err(Refusal::NoBinding | Refusal::StaleRevision { .. }))) => {
                return self.plan_anew(known);
            }
            (_, Some(Err(refusal))) => return self.fail(Some(&refusal)),
            (_, Some(Ok(_))) => {}
        }
        self.go_on(known);
    }

    /// Plans again, because the previous plan was based on an outdated view.
    fn plan_anew(&mut self, known: &Known<'_>) {
        if self.plans >= PLANS_MAX {
            return self.fail(None);
        }
        self.plans += 1;
        let source = Source { user: &self.user, flow: &self.request.flow, node_epoch: known.epoch() };
        match registrar::plan(known.view, known.now, &self.bounds, &source, &self.request.message) {
            Plan::Changes(changes) => {
                (self.granted, self.changes) = (granted(&changes), changes.into());
                self.find_room(known);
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
        self.answer(Answer::of(status).maybe(Header::RetryAfter, retry));
    }

    fn answer(&mut self, answer: Answer) {
        self.is_answered = true;
        self.outputs.push_back(Output::Answer(Box::new(self.request.clone()), answer));
    }
}

impl Errand for Registering {
    fn handle_input(&mut self, known: &Known<'_>, input: Input) {
        match input {
            Input::Turn => self.begin(known),
            Input::CaughtUp(true) => {
                self.plans = 0;
                self.plan_anew(known);
            }
            Input::CaughtUp(false) => self.fail(None),
            Input::Phones(told) => self.make_room(known, &told),
            Input::Proposed(outcome) => self.proposed(known, outcome),
        }
    }

    fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    fn is_finished(&self) -> bool {
        self.is_answered && self.outputs.is_empty()
    }
}
