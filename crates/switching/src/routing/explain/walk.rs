//! Takes an explained call through its call flows. Each number is resolved by the code that resolves it for a real
//! call, and the first party that rings answers.

use std::cell::Cell;

use tandem_callflow::simulation::{AGENT_ANSWERS, TranscriptLine, ringing_text};
use tandem_callflow::{Progress, TurnRequest};
use tandem_state::calls::{Decision, DecisionKind};
use tandem_state::config::{Extension, Queue};
use tandem_state::hours::Circumstances;
use tandem_state::{CallDirection, Cause, Message, Party, TenantId, message};

use super::{ANONYMOUS, Steps};
use crate::call::{FlowPosition, ResolveRequest};
use crate::context::NodeContext;
use crate::routing::handling::Approach;
use crate::routing::targets::{Destination, Resolver};
use crate::{refusal, routing};

/// The most steps that are listed of a call flow. Some call flows loop until the caller hangs up.
const FLOW_STEPS_MAX: usize = 20;
/// The most call flows that a call is followed through.
const FLOWS_MAX: usize = 12;

/// A party that a call would ring or pass over.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Member {
    pub number: String,
    pub ring: Ring,
    /// The extension whose forward leads to it.
    pub forwarded_by: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Ring {
    Rings,
    /// An idle agent. The queue's strategy chooses among them.
    Available,
    /// With the reason, which is part of the API.
    Skipped(String),
}

/// Where a call goes, in a form that tells two routes apart.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CallDestination {
    /// Each party, queue, conference or mailbox that a call flow sends it to.
    pub steps: Vec<Message>,
    /// The numbers that it rings or passes over, after forwards.
    pub parties: Vec<String>,
}

pub(super) struct Walk<'a> {
    pub(super) ctx: &'a NodeContext<'a>,
    pub(super) tenant: TenantId,
    pub(super) caller: &'a Party,
    pub(super) direction: CallDirection,
    members: Vec<Member>,
    flows: usize,
    /// The DTMF that the caller has yet to send.
    keys: &'a str,
    /// How many of the next rings nobody answers.
    rings_out: Cell<usize>,
    /// The steps at which the call has come to a party, a queue, a conference or a mailbox, in all its flows.
    arrivals: Vec<Message>,
    last_prompt: Option<Message>,
}

impl<'a> Walk<'a> {
    pub(super) fn new(
        ctx: &'a NodeContext<'a>,
        tenant: TenantId,
        caller: &'a Party,
        direction: CallDirection,
    ) -> Self {
        let (members, arrivals, rings_out) = Default::default();
        Walk {
            ctx,
            tenant,
            caller,
            direction,
            members,
            flows: 0,
            keys: "",
            rings_out,
            arrivals,
            last_prompt: None,
        }
    }

    pub(super) fn repeating(self, keys: &'a str, rings_out: usize) -> Self {
        Walk { keys, rings_out: Cell::new(rings_out), ..self }
    }

    /// Where the call has gone. A call that reaches nobody ends with the last prompt that the caller hears.
    pub(super) fn into_destination(self) -> CallDestination {
        let steps = if self.arrivals.is_empty() { Vec::from_iter(self.last_prompt) } else { self.arrivals };
        CallDestination { steps, parties: self.members.into_iter().map(|one| one.number).collect() }
    }

    fn note_arrival(&mut self, line: &TranscriptLine) {
        match &*line.text.code {
            "hears" | "hears_speech" => self.last_prompt = Some(line.text.clone()),
            "presses" => self.keys = self.keys.get(1..).unwrap_or_default(),
            "rings" => self.arrivals.push(ringing_text(&line.dialled, false)),
            "waits_in_queue" | "asks_to_join" | "leaves_voicemail" | "receives_fax" | "continues_in" => {
                self.arrivals.push(line.text.clone());
            }
            _ => {}
        }
    }

    pub(super) fn into_members(self) -> Vec<Member> {
        self.members
    }

    pub(super) fn note(&mut self, number: &str, ring: Ring, forwarded_by: Option<&Party>) {
        let forwarded_by = forwarded_by.map(|by| by.number.clone());
        let member = Member { number: number.to_owned(), ring, forwarded_by };
        if !self.members.contains(&member) {
            self.members.push(member);
        }
    }

    /// Lists the steps of this flow. Of the flows to which it leads, only the members are noted.
    pub(super) fn follow(&mut self, start: &FlowPosition, payer: &Party, steps: &mut Steps) {
        self.flows += 1;
        let (view, tenant) = (self.ctx.view, self.tenant);
        let unanswered = |to: &[String], progress: &Progress| {
            let position = start.with_progress(progress);
            let found = self.resolve(&position, payer, to);
            failure(&position, &found).or_else(|| {
                let is_ringing = !to.is_empty() && jump(&position, &found).is_none();
                self.rings_out.set(self.rings_out.get().checked_sub(1).filter(|_| is_ringing)?);
                Some(position.outcome_of(Cause::NoAnswer))
            })
        };
        let ring_group = |request: &TurnRequest| view.ring_groups.next_turn(view, tenant, request);
        let call =
            Circumstances { state: view, tenant, now: self.ctx.now.cluster, caller: &self.caller.number };
        let transcript = start
            .dry_run((self.ctx.now, self.keys), &unanswered, &ring_group, &|lookup| call.look_up(lookup));
        let mut queue: Option<FlowPosition> = None;
        for line in transcript.into_iter().take(FLOW_STEPS_MAX) {
            self.note_arrival(&line);
            line.logged_out
                .iter()
                .for_each(|one| self.note(one, Ring::Skipped("logged_out".to_owned()), None));
            let (position, mut details) = (start.with_progress(&line.progress), Steps::new());
            if let Some(left) = queue.take_if(|_| position.current_queue().is_none()) {
                self.offer(&left, payer, steps);
            }
            let text = self.dial(&position, payer, &line.dialled, &mut details).unwrap_or(line.text);
            steps.push(("flow", text.with("step", &line.step).between(&format!("{}: ", line.step), "")));
            steps.append(&mut details);
            queue = position.current_queue().is_some().then_some(position).or(queue);
        }
        let Some(position) = queue else { return };
        let (told, known) = (steps.len(), self.members.len());
        self.offer(&position, payer, steps);
        if self.members.iter().skip(known).all(|one| one.ring != Ring::Available) {
            let texts = steps.iter_mut().take(told).map(|(_, found)| &mut found.text);
            texts.for_each(|text| *text = text.replace(AGENT_ANSWERS, ", but no agent is available now"));
        }
    }

    /// The number to which an extension's own flow forwards this caller before any phone rings.
    pub(super) fn forwards_to(&self, flow: &FlowPosition, own: &Extension) -> Option<String> {
        let (view, tenant, call) = (self.ctx.view, self.tenant, Approach::direct(&self.caller.number));
        let is_reachable =
            routing::is_reachable(self.ctx, tenant, own) || call.reaches_mobile(view, tenant, own);
        flow.forwards_to(&call.with_its_forwards(view, tenant, own), is_reachable).map(str::to_owned)
    }

    /// Names an extension's mobile and its forward of all calls, where they do not apply to this call.
    pub(super) fn note_unused_rules(&self, number: &str, steps: &mut Steps) {
        let (view, tenant) = (self.ctx.view, self.tenant);
        let Some((own, config)) = view.extension(tenant, number).zip(view.tenant(tenant)) else { return };
        let always = |own: &Extension| Some(own.forward.as_ref()?.always.clone()).filter(|to| !to.is_empty());
        let for_caller = Approach::direct(&self.caller.number).with_its_forwards(view, tenant, own);
        let forward = always(own).filter(|_| always(&for_caller).is_none());
        steps.extend(forward.map(|to| {
            (
                "forward",
                message!(does_not_forward(number, to), "{number} does not forward this caller to {to}"),
            )
        }));
        if own.rings_mobile() && !own.rings_mobile_at(view.time, &config.timezone) {
            steps.push(("target", skipped(&own.mobile, "outside_hours", "it is outside its hours")));
        }
    }

    fn resolve(&self, position: &FlowPosition, payer: &Party, to: &[String]) -> Vec<Destination> {
        let request = ResolveRequest {
            from: payer.clone(),
            original_caller: Some(self.caller.clone()),
            is_private: self.caller.number == ANONYMOUS,
            calling_extension: Some(self.caller.number.clone()),
            to: to.to_vec(),
            ..position.whereabouts()
        };
        let request = position.dialling(request, Some(self.caller.number.clone()));
        Resolver { ctx: self.ctx, tenant: self.tenant, request: &request }.resolve_all()
    }

    /// Notes the parties behind these numbers. Returns the step's text, unless the call goes on in another flow.
    fn dial(
        &mut self,
        position: &FlowPosition,
        payer: &Party,
        to: &[String],
        steps: &mut Steps,
    ) -> Option<Message> {
        let found = self.resolve(position, payer, to);
        if let Some((destination, next)) = jump(position, &found) {
            self.enter(destination, next, payer, to.first()?, steps);
            return None;
        }
        let mut ringing = Vec::new();
        for destination in &found {
            let dialled = self.note_destination(destination, Ring::Rings, steps);
            // An extension's own forward rings its target.
            let target = position.diverter().map(|_| destination.resolved.to.number.clone());
            ringing.extend(dialled.map(|dialled| target.unwrap_or(dialled)));
        }
        ringing.dedup();
        (!to.is_empty()).then(|| ringing_text(&ringing, true))
    }

    /// Returns the dialled number, if anything rings for it.
    fn note_destination(&mut self, found: &Destination, ring: Ring, steps: &mut Steps) -> Option<String> {
        let (resolved, by) = (&found.resolved, found.resolved.forwarded_by.as_ref());
        let of_kind = |kind| resolved.decisions.iter().filter(move |one: &&Decision| one.kind == kind);
        let forwards = of_kind(DecisionKind::Forward).filter(|one| one.party != one.to);
        steps.extend(forwards.map(|one| ("forward", forwarding_text(&one.party, &one.to))));
        let number = &resolved.to.number;
        self.note_unused_rules(number, steps);
        let (own, mobile): (Vec<&Decision>, Vec<&Decision>) =
            of_kind(DecisionKind::Skipped).partition(|one| one.result != "refused");
        steps.extend(
            mobile.iter().map(|one| ("target", skipped(&one.party, "refused", "a call to it is refused"))),
        );
        if !found.targets.is_empty() {
            self.note(number, ring, by);
            return Some(of_kind(DecisionKind::Forward).next().map_or(number, |first| &first.party).clone());
        }
        let is_extension = self.ctx.view.extension(self.tenant, number).is_some();
        let reason = match own.last() {
            Some(_) if *number == self.caller.number && resolved.cause == Cause::Busy => "caller",
            Some(skipped) => &skipped.result,
            None if is_extension || resolved.position.is_some() => "leads_elsewhere",
            None => "refused",
        };
        steps.push(("target", skipped_text(number, reason, resolved.cause)));
        self.note(number, Ring::Skipped(reason.to_owned()), by);
        None
    }

    fn enter(
        &mut self,
        found: &Destination,
        next: &FlowPosition,
        payer: &Party,
        number: &str,
        steps: &mut Steps,
    ) {
        let (ctx, to) = (self.ctx, &found.resolved.to);
        if let Some(own) = ctx.view.extension(self.tenant, &to.number).filter(|_| next.is_paid_by_callee()) {
            let onward = self.forwards_to(next, own);
            steps.extend(onward.map(|onward| ("forward", forwarding_text(&own.number, &onward))));
        } else if !number.contains(':') {
            let text = message!(
                routes_to(number),
                "{number} routes to {}; explain a call to {number} for details",
                to.name
            );
            steps.push(("target", text));
        }
        let payer =
            next.payer_after_jump(to, found.resolved.forwarded_by.clone()).unwrap_or_else(|| payer.clone());
        if self.flows < FLOWS_MAX {
            self.follow(next, &payer, &mut Steps::new());
        }
    }

    /// Notes the agents of the position's queue.
    fn offer(&mut self, position: &FlowPosition, payer: &Party, steps: &mut Steps) {
        let (view, tenant) = (self.ctx.view, self.tenant);
        let queue = position.current_queue().and_then(|(name, _)| view.find::<Queue>(tenant, name));
        let Some(queue) = queue else { return };
        for number in queue.agents.iter().map(|agent| &agent.extension) {
            let reason = match queue.why_unavailable(view, tenant, number) {
                Some(reason) => reason,
                None if *number == self.caller.number => "busy",
                None => {
                    for found in self.resolve(position, payer, std::slice::from_ref(number)) {
                        let available = self.note_destination(&found, Ring::Available, steps);
                        let step = available.map(|agent| {
                            ("target", message!(agent_available(agent), "the agent {agent} is available"))
                        });
                        steps.extend(step.filter(|step| !steps.contains(step)));
                    }
                    continue;
                }
            };
            steps.push(("target", skipped_text(number, reason, Cause::Busy)));
            self.note(number, Ring::Skipped(reason.to_owned()), None);
        }
    }
}

/// The flow in which the call goes on. A member's number that leads to one does not take a group's call.
fn jump<'d>(
    position: &FlowPosition,
    found: &'d [Destination],
) -> Option<(&'d Destination, &'d FlowPosition)> {
    let [only] = found else { return None };
    Some((only, only.resolved.position.as_ref().filter(|_| !position.rings_members())?))
}

/// The outcome of a step whose numbers ring nobody.
fn failure(position: &FlowPosition, found: &[Destination]) -> Option<&'static str> {
    let rings = found.iter().any(|one| !one.targets.is_empty()) || jump(position, found).is_some();
    let cause = found.iter().map(|one| one.resolved.cause).max_by_key(|cause| refusal::weight(*cause));
    cause.filter(|_| !rings).map(|cause| position.outcome_of(cause))
}

fn skipped_text(number: &str, reason: &str, cause: Cause) -> Message {
    let why = match reason {
        "caller" => {
            return message!(skipped(number, reason), "{number} is the caller, so the group skips it");
        }
        "refused" => {
            return message!(
                call_refused(number, cause = refusal::response_for(cause).metric),
                "a call to {number} is refused: {cause}"
            );
        }
        "dnd" => "it is on DND",
        "blocked" => "it blocks this caller",
        "unreachable" => "it has no registered phone",
        "leads_elsewhere" => "its calls go to a mailbox or a call flow",
        "wrap_up" => "it is in wrap-up",
        "paused" => "it is paused",
        "logged_out" => "it is logged out",
        _ => "it is busy",
    };
    skipped(number, reason, why)
}

fn skipped(number: &str, reason: &str, why: &str) -> Message {
    message!(skipped(number, reason), "{number} is skipped: {why}")
}

fn forwarding_text(from: &str, to: &str) -> Message {
    message!(forwards(from, to), "{from} forwards the call to {to}")
}
