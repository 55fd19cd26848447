//! The behaviour of calls, according to the manual. The model shares no code with Tandem, and knows neither SIP
//! nor nodes.
//!
//! Where the manual leaves something open, such as which idle agent is offered a call or the exact moment of a timeout,
//! the model calls [`Model::choose`]. [`Model::successors`] tries each combination of choices, and a run keeps those
//! that agree with what it observes.
//!
//! A [`Call`] belongs to one tenant. A call to the other tenant, and one that a carrier forwards back, is a second call
//! at the other end of a link.

mod actions;
mod call;
mod expectation;
mod groups;
mod history;
mod lines;
mod office;
mod queues;
mod routing;
mod time;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;

pub(super) use expectation::{Expectation, ExpectedLine};

use self::call::*;
use self::history::History;
use self::time::Timer;
use super::coverage::Features;
use super::scenario::*;

/// The most combinations of choices that one step tries.
const SUCCESSORS_MAX: usize = 600;

/// The order in which a step tries its combinations of choices. It matters only if there are too many, as in a loop.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Search {
    /// Varies the last choices first.
    Deep,
    /// Varies each single choice first, then each pair, and so on.
    Wide,
}

/// How long a key takes to reach its call.
const KEY_IN_FLIGHT_MS: u16 = 20;
/// How long an in-call code may take, with the pause that must follow it.
const CODE_PAUSE_MS: u64 = 1_100;

#[derive(Debug, Clone)]
enum Event {
    /// A new call dials this target.
    Begins(Box<Call>, Target),
    Answers(Id),
    /// The call has heard the greeting of this group.
    Greeted(Id, Number),
    Redirects(Id, Target),
    /// The leg hangs up, or refuses the call.
    Leaves(Id, Failure),
}

/// The choices of one run through a step, each with the number of its alternatives.
#[derive(Debug, Clone, Default)]
struct Choices {
    made: Vec<(usize, usize)>,
    next: usize,
}

/// The events of the last step.
#[derive(Debug, Clone, Default)]
struct Notes {
    refusals: Vec<(Party, Failure)>,
    diversions: BTreeMap<Party, usize>,
    calls_begun: usize,
    /// The extensions that have left a call.
    released: Vec<Number>,
    /// The transferors whom a call has released.
    transferors: Vec<(Number, Id)>,
    /// A call has ended that a mobile had forwarded back.
    has_carrier_ended: bool,
    has_kill: bool,
    /// It strikes while the messages of the action are under way.
    has_early_kill: bool,
    /// The extensions that have begun to ring, each with the call.
    rung: Vec<(Number, Id)>,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Model {
    setup: Rc<Setup>,
    /// The events of a step lie between these two times.
    since_ms: u64,
    now_ms: u64,
    calls: BTreeMap<Id, Call>,
    /// The agents in wrap-up, or skipped after a missed call.
    rests: BTreeMap<Number, Timer>,
    /// How many calls in a row each agent has missed, at most.
    misses: BTreeMap<Number, u32>,
    /// Each outside party that has answered, with the tenant and the extension that pay.
    pub(super) payers: BTreeSet<(Party, Tenant, Option<Number>)>,
    /// The features of each call that has ended.
    pub(super) combinations: Vec<Features>,
    /// A caller has reached a mailbox.
    has_messages: bool,
    groups: groups::Groups,
    last_callers: BTreeMap<Number, Target>,
    last_id: Id,
    notes: Notes,
    events: VecDeque<Event>,
    choices: Choices,
}

impl Model {
    pub(super) fn new(setup: &Setup, now_ms: u64) -> Model {
        Model { setup: Rc::new(setup.clone()), now_ms, ..Model::default() }
    }

    pub(super) fn is_like(&self, other: &Model) -> bool {
        self.calls == other.calls
            && self.setup == other.setup
            && self.rests == other.rests
            && self.payers == other.payers
            && self.groups == other.groups
            && self.last_callers == other.last_callers
    }

    pub(super) fn call_count(&self) -> usize {
        self.calls.len()
    }

    /// Each state that may follow this one by `now_ms`, as far as the search gets.
    pub(super) fn successors(&self, step: &Step, now_ms: u64, search: Search) -> Vec<Model> {
        let (mut successors, mut open) = (Vec::new(), VecDeque::from([Vec::new()]));
        while successors.len() < SUCCESSORS_MAX
            && let Some(made) = if search == Search::Deep { open.pop_back() } else { open.pop_front() }
        {
            let (mut next, given) = (self.clone(), made.len());
            (next.since_ms, next.now_ms, next.notes) = (self.now_ms, now_ms, Notes::default());
            next.choices = Choices { made, next: 0 };
            next.take_step(step);
            let made = std::mem::take(&mut next.choices.made);
            successors.push(next);
            for (at, (_, count)) in made.iter().enumerate().skip(given) {
                let with = |chosen| made.iter().take(at).copied().chain([(chosen, *count)]).collect();
                open.extend((1..*count).rev().map(with));
            }
        }
        successors
    }

    fn take_step(&mut self, step: &Step) {
        let is_kill = matches!(step.fault, Some(Fault::Kill { .. }));
        let may_be_lost = match step.action {
            Action::Dial { .. }
            | Action::DialWithheld { .. }
            | Action::Hold { .. }
            | Action::Resume { .. }
            | Action::Wait { .. } => false,
            // A party that hangs up in place of confirming rejects the call.
            Action::HangUp { by } => self.is_confirming(by),
            _ => true,
        };
        // "A drain silences each call for one commit and a round trip to its phones."
        let is_key = matches!(
            step.action,
            Action::ToggleRecording { .. } | Action::DtmfTransfer { .. } | Action::Press { .. }
        );
        let is_moved =
            matches!(step.fault, Some(Fault::Drain { after_ms, .. }) if after_ms < KEY_IN_FLIGHT_MS);
        let is_lost = ((is_kill && may_be_lost) || (is_key && is_moved)) && self.may();
        // An INVITE that the lost node has not processed reaches another node after the takeover.
        let is_late = is_kill
            && matches!(step.action, Action::Dial { .. } | Action::DialWithheld { .. })
            && !self.calls.is_empty()
            && self.may();
        self.notes.has_kill = is_kill;
        self.notes.has_early_kill =
            matches!(step.fault, Some(Fault::Kill { after_ms, .. }) if after_ms < 500);
        // An originated call begins with the next tick, so a timeout may come first.
        if matches!(step.action, Action::ApiOriginate { .. }) && self.quiet_ms() == Some(0) && self.may() {
            self.run_timers();
        }
        if matches!(step.action, Action::DtmfTransfer { .. }) {
            self.run_timers_within(CODE_PAUSE_MS);
        }
        if !is_lost && !is_late {
            self.act(&step.action);
            self.settle();
        }
        if let Some(fault) = &step.fault {
            self.survive(fault);
        }
        if is_late {
            self.act(&step.action);
            self.settle();
        }
        self.run_timers();
        self.note_last_callers(step);
        if is_kill {
            // A call that fails during a takeover may get any status.
            self.notes.refusals.clear();
        }
    }

    /// One of `0..count`.
    fn choose(&mut self, count: usize) -> usize {
        if count < 2 {
            return 0;
        }
        let Choices { made, next, .. } = &mut self.choices;
        if *next == made.len() {
            made.push((0, count));
        }
        *next += 1;
        made.get(*next - 1).map_or(0, |(chosen, _)| *chosen)
    }

    /// Something that may or may not happen.
    fn may(&mut self) -> bool {
        self.choose(2) == 1
    }

    fn one_of<T: Copy>(&mut self, all: &[T]) -> Option<T> {
        all.get(self.choose(all.len())).copied()
    }

    fn new_id(&mut self) -> Id {
        self.last_id += 1;
        self.last_id
    }

    fn new_leg(&mut self, end: End, numbers: Vec<Target>) -> Leg {
        Leg {
            id: self.new_id(),
            end,
            numbers,
            caller_ids: Vec::new(),
            holds: false,
            is_held: false,
            is_muted: false,
            has_called_in: false,
            forwarders: Vec::new(),
            stands_for: Vec::new(),
            agent: None,
            home: None,
        }
    }

    fn leg_of(&mut self, party: Party) -> Leg {
        let numbers = match party.extension() {
            Some(own) if party.is_pbx() => vec![Target::Internal(own), Target::Did(own)],
            Some(own) => vec![Target::Internal(own)],
            None => vec![Target::Outside(party)],
        };
        self.new_leg(End::Party(party), numbers)
    }

    fn new_call(&mut self, tenant: Tenant, caller: Leg) -> Call {
        let caller =
            Leg { has_called_in: caller.extension().is_none() && caller.end != End::Nobody, ..caller };
        let id = self.new_id();
        Call {
            id,
            home: Home { id },
            tenant,
            payer: caller.extension().map_or(Payer::Tenant, Payer::Caller),
            caller,
            is_answered: false,
            stage: Stage::Over,
            rings: Vec::new(),
            timer: None,
            failure: Failure::Unreachable,
            history: History::default(),
            redirector: None,
            restart: None,
            round: groups::Round::default(),
            via: None,
            transfer: None,
            left_by: None,
            recording: Recording::default(),
            features: Features::default(),
        }
    }

    fn call_of(&self, leg: Id) -> Option<&Call> {
        self.calls.values().find(|call| call.legs().any(|own| own.id == leg))
    }

    /// Changes a call, which is not in the table meanwhile.
    fn change(&mut self, id: Id, change: impl FnOnce(&mut Model, &mut Call)) {
        if let Some(mut call) = self.calls.remove(&id) {
            change(self, &mut call);
            self.put(call);
        }
    }

    fn change_at(&mut self, leg: Id, change: impl FnOnce(&mut Model, &mut Call)) {
        if let Some(id) = self.call_of(leg).map(|call| call.id) {
            self.change(id, change);
        }
    }

    fn put(&mut self, mut call: Call) {
        let parties: Vec<Party> = call.parties().filter_map(Leg::party).collect();
        parties.into_iter().for_each(|party| call.features.add_device(&self.setup, party));
        match call.stage {
            Stage::Over => {
                self.note_preset(&mut call);
                self.combinations.push(call.features);
            }
            _ => drop(self.calls.insert(call.id, call)),
        }
    }

    fn is_full(&self, tenant: Tenant) -> bool {
        self.setup.limit(tenant).is_some_and(|limit| self.slots(tenant) >= usize::from(limit))
    }

    fn slots(&self, tenant: Tenant) -> usize {
        self.calls.values().filter(|call| call.tenant == tenant).count()
    }

    /// Whether the tenant's limit lets a new call begin.
    fn admit(&mut self, call: &mut Call) -> bool {
        if self.setup.limit(call.tenant).is_some() {
            call.features.add("limit");
        }
        // A carrier's call may arrive before the end of its call of the same moment is committed.
        let is_racing = call.history.is_guessed()
            && self.notes.has_carrier_ended
            && self
                .setup
                .limit(call.tenant)
                .is_some_and(|limit| self.slots(call.tenant) + 1 == usize::from(limit));
        let is_full = self.is_full(call.tenant) || (is_racing && self.may());
        match is_full {
            true => self.end(call, Failure::Limit),
            false => self.notes.calls_begun += 1,
        }
        !is_full
    }

    /// Works off all that follows at once from what has happened.
    fn settle(&mut self) {
        loop {
            // A greeting lasts longer than anything takes to pass the links.
            let next = self.events.iter().position(|event| !matches!(event, Event::Greeted(..)));
            self.events.rotate_left(next.unwrap_or(0));
            self.let_a_queue_call_overtake();
            // A greeting, or a message on its way to a call, takes a moment in which a queue may make an offer.
            let is_slow = self.events.front().is_some_and(|event| !matches!(event, Event::Answers(..)));
            if is_slow && self.can_offer() && self.may() {
                self.make_an_offer();
            }
            match self.events.pop_front() {
                Some(Event::Begins(mut call, to)) => {
                    if self.admit(&mut call) {
                        self.dial(&mut call, to);
                    }
                    self.put(*call);
                }
                Some(Event::Answers(leg)) => self.change_at(leg, |model, call| model.on_answer(call, leg)),
                Some(Event::Greeted(id, group)) => {
                    self.change(id, |model, call| model.ring_group(call, group, 0))
                }
                Some(Event::Redirects(leg, to)) => {
                    self.change_at(leg, |model, call| model.on_redirect(call, leg, to))
                }
                Some(Event::Leaves(leg, why)) => {
                    self.change_at(leg, |model, call| model.on_leave(call, leg, why))
                }
                None if self.end_a_monitor() || self.make_an_offer() => {}
                None => return,
            }
        }
    }

    fn on_answer(&mut self, call: &mut Call, leg: Id) {
        let timer = self.timer(time::CONFIRMATION_S);
        let Some(ring) = call.rings.iter_mut().find(|ring| ring.leg.id == leg) else { return };
        let carried = match ring.leg.end {
            End::Party(party) | End::Link { via: Some(party), .. } => party.carrier().map(|_| party),
            End::Link { via: None, .. } | End::Nobody => None,
        };
        self.payers.extend(carried.map(|party| (party, call.tenant, ring.payer.extension())));
        if ring.confirmation == Confirmation::None {
            return self.accept(call, leg);
        }
        ring.confirmation = Confirmation::Pending(timer);
    }

    /// The ringing leg takes the call.
    fn accept(&mut self, call: &mut Call, leg: Id) {
        let Some(Ring { leg, .. }) = call.take_ring(leg) else { return };
        if let Stage::Originating { from, to } = call.stage {
            self.stop_ringing(call);
            (call.caller, call.is_answered, call.payer) = (leg, true, Payer::Caller(from));
            return self.dial(call, to);
        }
        self.connect(call, leg);
    }

    fn connect(&mut self, call: &mut Call, mut peer: Leg) {
        self.close_offer(call, Some(&peer));
        if let Stage::Queue { number, offered, .. } = &call.stage {
            call.recording.is_by_rule |= self.setup.has(&Setting::Record { of: *number });
            // Of several agents who forward to each other, the last one has taken the call.
            let chain = peer.forwarders.iter().copied().chain(peer.extension());
            peer.agent = chain.rev().find(|agent| offered.contains(agent)).or(peer.agent);
        }
        self.stop_ringing(call);
        self.answer_caller(call);
        self.follow_transferor(call, &mut peer);
        self.complete_transfer(call);
        (call.stage, call.via, call.left_by) = (Stage::Talking(peer), None, None);
        let records = |of: Number| self.setup.has(&Setting::Record { of });
        let is_due = call.recording.is_by_rule || call.parties().filter_map(Leg::extension).any(records);
        call.recording.is_by_rule = is_due;
        call.recording.is_on = call.recording.requested.unwrap_or(call.recording.is_by_rule);
        if is_due {
            call.features.add("record");
        }
    }

    /// "While an extension is in a call whose recording is paused, no rule records its other calls, except those of
    /// outside callers."
    fn is_recorded(&self, call: &Call) -> bool {
        let has_paused = |number: Number| {
            let mut paused = self.calls.values().filter(|other| other.recording.requested == Some(false));
            paused.any(|other| {
                let transferor = other.transfer.as_ref().and_then(|transfer| transfer.leg.as_ref());
                other.parties().chain(transferor).any(|leg| leg.extension() == Some(number))
            })
        };
        let people = call.parties().filter_map(Leg::party).filter(|party| !party.is_pbx());
        let is_covered = people.filter_map(|party| party.extension()).any(has_paused)
            && !call.parties().any(|leg| leg.has_called_in);
        call.recording.is_on && (call.recording.requested.is_some() || !is_covered)
    }

    fn answer_caller(&mut self, call: &mut Call) {
        if let (false, End::Link { other, .. }) = (call.is_answered, call.caller.end) {
            self.events.push_back(Event::Answers(other));
        }
        call.is_answered = true;
    }

    /// A transferor whose extension is in the call at another phone has not left it.
    fn follow_transferor(&mut self, call: &mut Call, peer: &mut Leg) {
        let Some(former) = call.transfer.as_mut().and_then(|transfer| transfer.leg.as_mut()) else { return };
        let is_same =
            |agent: &mut Number| peer.extension() == Some(*agent) || peer.stands_for.contains(agent);
        peer.agent = peer.agent.or(former.agent.take_if(is_same));
        for other in self.calls.values_mut() {
            if let Stage::Monitor { leg, agent, .. } = &mut other.stage
                && (*leg, Some(*agent)) == (former.id, peer.extension())
            {
                *leg = peer.id;
            }
        }
    }

    fn complete_transfer(&mut self, call: &mut Call) {
        call.left_by = call.transfer.as_ref().map_or(call.left_by, |transfer| transfer.recalls);
        if let Some(leg) = call.transfer.take().and_then(|transfer| transfer.leg) {
            self.notes.transferors.extend(leg.extension().map(|own| (own, call.id)));
            self.release(&leg, Failure::Unreachable);
        }
    }

    fn stop_ringing(&mut self, call: &mut Call) {
        (call.timer, call.round.delay, call.failure) = (None, None, Failure::Unreachable);
        for Ring { leg, .. } in std::mem::take(&mut call.rings) {
            self.release(&Leg { agent: None, ..leg }, Failure::Unreachable);
        }
    }

    /// A leg leaves its call.
    fn release(&mut self, leg: &Leg, why: Failure) {
        if let End::Link { other, via } = leg.end {
            // A mobile's carrier does not pass the reason on. Another tenant's 480 "counts as no answer".
            let is_unanswered = via.is_some() || matches!(why, Failure::Unreachable | Failure::Loop);
            self.events.push_back(Event::Leaves(other, if is_unanswered { Failure::NoAnswer } else { why }));
        }
        self.notes.released.extend(leg.extension());
        self.start_wrap_up(leg);
    }

    fn on_leave(&mut self, call: &mut Call, leg: Id, why: Failure) {
        if call.parties().any(|party| party.id == leg) {
            // A caller who gives up is not refused.
            call.is_answered = true;
            self.end(call, why);
        } else if let Some(ring) = call.take_ring(leg) {
            self.notes.released.extend(ring.leg.extension());
            // A party that hangs up in place of confirming declines the call.
            let has_answered = matches!(ring.confirmation, Confirmation::Pending(_));
            self.on_ring_failed(call, if has_answered { Failure::Declined } else { why });
        } else if let Some(transferor) = call.transfer.as_mut().and_then(|transfer| transfer.leg.take()) {
            self.release(&transferor, why);
        }
    }

    fn end(&mut self, call: &mut Call, why: Failure) {
        self.close_offer(call, None);
        self.notes.has_carrier_ended |= matches!(call.caller.end, End::Link { via: Some(_), .. });
        self.stop_ringing(call);
        call.legs().for_each(|leg| self.release(leg, why));
        self.notes
            .refusals
            .extend(call.caller.party().filter(|_| !call.is_answered).map(|party| (party, why)));
        call.stage = Stage::Over;
    }

    /// "Monitoring ends when the agent leaves the call." Returns whether it has ended for a supervisor.
    fn end_a_monitor(&mut self) -> bool {
        let is_over = |call: &&Call| match call.stage {
            Stage::Monitor { leg, .. } => self.call_of(leg).is_none(),
            _ => false,
        };
        let supervisor = self.calls.values().find(is_over).map(|call| call.caller.id);
        self.events.extend(supervisor.map(|leg| Event::Leaves(leg, Failure::Unreachable)));
        supervisor.is_some()
    }
}
