//! How a call reaches its target: forwards, redirects, groups and loops (`docs/guide/calling-features.md`).

use super::history::Hop;
use super::time::{ORIGINATE_RING_S, PARK_RECALL_S, PARKED_S, RING_S};
use super::*;

/// One of the ways in which a call looks for somebody to answer it.
#[derive(Debug, Clone)]
pub(super) struct Branch {
    pub(super) history: History,
    pub(super) payer: Payer,
    pub(super) agent: Option<Number>,
}

impl Branch {
    pub(super) fn of(call: &Call) -> Branch {
        Branch { history: call.history.clone(), payer: call.payer, agent: None }
    }

    fn diverted(&self, by: Number, hop: Hop) -> Branch {
        Branch { history: self.history.with(hop), payer: Payer::Forwarder(by), agent: self.agent }
    }
}

impl Model {
    /// Sends the caller to this target alone, so that all forwards apply.
    pub(super) fn dial(&mut self, call: &mut Call, to: Target) {
        self.stop_ringing(call);
        call.restart = None;
        call.dialled.get_or_insert(to);
        match (to, to.within(call.tenant)) {
            (_, Some(number)) if is_extension(number) => self.dial_extension(call, number),
            (_, Some(number)) => self.enter_flow(call, number),
            (Target::Voicemail(_), _) => {
                call.features.add("voicemail");
                self.answer_locally(call);
                call.stage = Stage::Voicemail;
            }
            (Target::Slot, _) if self.parked_call(call.tenant).is_some() => self.give_up(call, Failure::Busy),
            (Target::Slot, _) => {
                self.answer_locally(call);
                self.park(call, call.payer.extension());
            }
            _ => {
                call.stage = Stage::Outside(to);
                self.ring_outside(call, to, Branch::of(call), Confirmation::None);
                self.await_answer(call, RING_S);
            }
        }
    }

    fn dial_extension(&mut self, call: &mut Call, number: Number) {
        call.stage = Stage::Extension(number);
        if self.follow_forward(call, number, &Condition::Always) {
            return;
        }
        // "DND and disabled call waiting follow only `busy`."
        if self.is_busy(call, number) {
            if !self.follow_forward(call, number, &Condition::Busy) {
                self.give_up(call, Failure::Busy);
            }
            return;
        }
        self.ring_free_phones(call, number, &Branch::of(call));
        let has_forward =
            self.setup.forward(number, &Condition::NoAnswer).is_some() && !call.rings.is_empty();
        let is_short =
            has_forward && self.forward(call, &call.history.clone(), number, &Condition::NoAnswer).is_some();
        self.await_answer(call, if is_short { FORWARD_AFTER_S } else { RING_S });
    }

    /// The target of the extension's forward, if that applies to this call.
    fn forward(
        &mut self,
        call: &mut Call,
        history: &History,
        of: Number,
        when: &Condition,
    ) -> Option<Target> {
        let to = self.setup.forward(of, when)?;
        call.features.add("forward");
        let has_forwarded = history.0.contains(&Hop::Forward(of));
        if history.certain().contains(&Hop::Forward(of)) || (has_forwarded && history.has_passed(to)) {
            call.features.add("loop");
            return None;
        }
        // "A call from the forward's own target is not forwarded."
        if call.caller.numbers == [to] {
            return None;
        }

        let is_near = |to: Target| {
            let is_own = |number| to.within(call.tenant) == Some(number);
            let callers = call.caller.extension().into_iter().chain(call.payer.extension());
            callers.chain(history.forwarders()).any(is_own)
                || to.within(call.tenant).is_some_and(|number| history.count(Hop::Transfer(number)) > 0)
                || history.is_guessed()
                || call.caller.numbers.is_empty()
                || call.caller.numbers.contains(&to)
                || history.has_passed(to)
        };
        let is_open = history.forwarders().contains(&of) || is_near(to);
        (!(is_open && self.may())).then_some(to)
    }

    fn follow_forward(&mut self, call: &mut Call, of: Number, when: &Condition) -> bool {
        let Some(to) = self.forward(call, &call.history.clone(), of, when) else { return false };
        (call.history, call.payer) = (call.history.with(Hop::Forward(of)), Payer::Forwarder(of));
        call.redirectors.clear();
        self.dial(call, to);
        true
    }

    /// Without a forward for this very failure, that for no answer applies.
    fn forward_after(&mut self, call: &mut Call, of: Number, why: Failure) -> bool {
        let when = condition_of(why);
        self.follow_forward(call, of, &when)
            || (when != Condition::NoAnswer && self.follow_forward(call, of, &Condition::NoAnswer))
    }

    /// DND, or a call without call waiting.
    fn is_busy(&mut self, call: &mut Call, of: Number) -> bool {
        call.features
            .add_any(&self.setup, &[Setting::Dnd { of }, Setting::OneCall { of }, Setting::Offline { of }]);
        // "DND does not apply to the extension's own calls."
        let is_dnd = self.setup.has(&Setting::Dnd { of }) && call.caller.extension() != Some(of);
        if !(is_dnd || self.setup.has(&Setting::OneCall { of })) {
            return false;
        }
        let is_own = |leg: &Leg| leg.extension() == Some(of);
        let talks = self.calls.values().filter(|other| other.is_answered).flat_map(Call::parties).any(is_own);
        let is_involved = |leg: &Leg| is_own(leg) || leg.forwarders.contains(&of);
        let is_open = self.calls.values().chain([&*call]).flat_map(Call::legs).any(is_involved);
        is_dnd || talks || ((is_open || self.notes.released.contains(&of)) && self.may())
    }

    fn ring_phones(&mut self, call: &mut Call, number: Number, branch: &Branch) {
        if self.is_busy(call, number) {
            call.failure = call.failure.max(Failure::Busy);
        } else {
            self.ring_free_phones(call, number, branch);
        }
    }

    fn ring_free_phones(&mut self, call: &mut Call, number: Number, branch: &Branch) {
        if call.rings.iter().any(|ring| ring.leg.extension() == Some(number)) {
            return;
        }
        self.notes.rung.push((number, call.id));
        for phone in Party::phones_of(number) {
            if self.setup.is_offline(phone) {
                continue;
            }
            let leg = Leg { caller_ids: call.caller.numbers.clone(), ..self.leg_of(phone) };
            if let Some(to) = self.setup.redirect(phone) {
                call.features.add("redirects");
                *self.notes.diversions.entry(phone).or_default() += 1;
                self.events.push_back(Event::Redirects(leg.id, to));
            }
            add_ring(call, leg, branch, Confirmation::None);
        }
    }

    /// Rings a PSTN number, or a DID of the other tenant.
    fn ring_outside(&mut self, call: &mut Call, to: Target, branch: Branch, confirmation: Confirmation) {
        if call.rings.iter().any(|ring| ring.leg.numbers == [to]) {
            return;
        }
        let (via, did) = match to {
            Target::Outside(party) => (Some(party), self.setup.forwards_back(party)),
            Target::Did(number) => (None, Some(number)),
            _ => return,
        };
        let carrier = via.and_then(Party::carrier);
        let shows_caller = carrier.is_none_or(|carrier| self.setup.has(&Setting::ShowsCaller { carrier }));
        let mut leg = self.new_leg(via.map_or(End::Nobody, End::Party), vec![to]);
        let withheld = office::withheld_caller_id(call, branch.payer, carrier.is_some());
        leg.caller_ids =
            withheld.map_or_else(|| caller_ids(call, branch.payer, shows_caller), |one| vec![one]);
        if let Some((of, carrier)) = via.zip(carrier) {
            let trunk = [Setting::ShowsCaller { carrier }, Setting::CarrierRedirects { carrier }];
            call.features.add_any(&self.setup, &trunk);
            if did.is_none() && self.setup.has(&Setting::Mailbox { of }) {
                call.features.add("mailbox");
                self.events.push_back(Event::Answers(leg.id));
            }
        }
        if let Some(did) = did {
            call.features.add(if via.is_some() { "forwards-back" } else { "on-net" });
            via.into_iter().for_each(|mobile| *self.notes.diversions.entry(mobile).or_default() += 1);
            let caller = self.new_leg(End::Link { other: leg.id, via }, leg.caller_ids.clone());
            leg.end = End::Link { other: caller.id, via };
            let history =
                via.map_or(branch.history.clone(), |mobile| branch.history.with(Hop::Mobile(mobile)));
            // "A call that comes back to the DID of a call flow or a queue gets busy there." Its first round may
            // have come by the internal number.
            let rounds = history.count(Hop::Flow(did));
            let is_open = rounds == 1 || history.count(Hop::FormerFlow(did)) > 0;
            if rounds > 1 || (is_open && self.may()) {
                call.features.add("loop");
                self.events.push_back(Event::Leaves(
                    leg.id,
                    if via.is_some() { Failure::Loop } else { Failure::Busy },
                ));
            } else {
                let onward = self.new_call(tenant_of(did), caller);
                let onward = Call { history, features: call.features, ..onward };
                self.events.push_back(Event::Begins(Box::new(onward), Target::Did(did)));
            }
        }
        add_ring(call, leg, &branch, confirmation);
    }

    /// Rings a member of a group or an agent. Only forwards to a phone or an outside number apply.
    pub(super) fn ring_member(&mut self, call: &mut Call, number: Number, branch: Branch) {
        let is_busy = self.is_busy(call, number);
        let is_offline = self.setup.is_offline(Party::Phone(number));
        let failure =
            if is_busy { Some(Condition::Busy) } else { is_offline.then_some(Condition::Unreachable) };
        let (mut always, mut other) = (None, None);
        if !self.ignores_forwarding(call) {
            always = self.forward(call, &branch.history, number, &Condition::Always);
            always = always.filter(|to| !self.is_own_flow(call, *to));
            // If `always` does not apply, "the extension's other forwards still do".
            let when = failure.filter(|_| always.is_none());
            other = when.and_then(|when| self.forward(call, &branch.history, number, &when));
        }
        let onward = branch.diverted(number, Hop::Forward(number));
        if always.or(other).is_some_and(|to| self.ring_instead(call, to, onward)) {
            return;
        }
        match is_busy || always.is_some() {
            true => call.failure = call.failure.max(Failure::Busy),
            false => {
                let first = call.rings.len();
                self.ring_free_phones(call, number, &branch);
                let forward = self.forward_on_no_answer(call, number, &branch);
                call.rings.iter_mut().skip(first).for_each(|ring| ring.forward = forward);
            }
        }
    }

    /// Whether the target is the call flow that is ringing. "An agent who forwards all calls to a queue still gets the
    /// calls of queues."
    fn is_own_flow(&self, call: &Call, to: Target) -> bool {
        let (Stage::Group { number: own, .. } | Stage::Queue { number: own, .. }) = call.stage else {
            return false;
        };
        to.within(call.tenant).is_some_and(|number| {
            let has_overflowed = self.setup.overflow(number) == Some(Target::Internal(own))
                // The overflow of a ring group leaves it, whereas a call flow goes on.
                && !self.setup.has(&Setting::RingGroup { group: number })
                && call.history.count(Hop::Flow(number)) > 0;
            own == number || has_overflowed || [own, number].map(kind_of) == [Kind::Queue; 2]
        })
    }

    /// "A member's `no_answer` applies if its `after` is shorter than the step's ring time." A queue's is longer only
    /// while a mobile confirms.
    fn forward_on_no_answer(
        &mut self,
        call: &mut Call,
        of: Number,
        branch: &Branch,
    ) -> Option<(Timer, Target)> {
        if !matches!(call.stage, Stage::Group { .. } | Stage::Queue { .. }) || self.ignores_forwarding(call) {
            return None;
        }
        let to = self.forward(call, &branch.history, of, &Condition::NoAnswer)?;
        let is_phone = to.within(call.tenant).map_or(!matches!(to, Target::Voicemail(_)), is_extension);
        is_phone.then_some((self.timer(FORWARD_AFTER_S), to))
    }

    pub(super) fn forward_unanswered(&mut self, call: &mut Call, leg: Id) {
        let Some(ring) = call.rings.iter().find(|ring| ring.leg.id == leg).cloned() else { return };
        let (Some(by), Some((_, to))) = (ring.leg.extension(), ring.forward) else { return };
        let is_own = |ring: &Ring| ring.leg.extension() == Some(by);
        call.rings.iter_mut().filter(|ring| is_own(ring)).for_each(|ring| ring.forward = None);
        // The phones may ring on if the target is not simply free.
        if to.within(call.tenant).is_some_and(|number| !self.is_plain(number)) && self.may() {
            return;
        }
        call.rings.retain(|ring| !is_own(ring));
        let branch = Branch { history: ring.history, payer: ring.payer, agent: ring.leg.agent };
        self.ring_instead(call, to, branch.diverted(by, Hop::Forward(by)));
        self.decide_confirmations(call);
        self.on_ring_failed(call, Failure::NoAnswer);
    }

    /// Whether the extension's phones ring for every call.
    fn is_plain(&self, number: Number) -> bool {
        use Setting::{Dnd, Forward, Offline, OneCall};
        let is_about = |setting: &Setting| match setting {
            Dnd { of } | Offline { of } | OneCall { of } | Forward { of, .. } => *of == number,
            _ => false,
        };
        !self.setup.0.iter().any(is_about)
    }

    /// Rings the target to which a member has diverted the call. False if that is voicemail or a call flow.
    fn ring_instead(&mut self, call: &mut Call, to: Target, branch: Branch) -> bool {
        match (to, to.within(call.tenant)) {
            (_, Some(number)) if is_extension(number) => self.ring_member(call, number, branch),
            (Target::Outside(_) | Target::Did(_), None) => {
                self.ring_outside(call, to, branch, Confirmation::Undecided)
            }
            _ => return false,
        }
        true
    }

    fn ignores_forwarding(&self, call: &Call) -> bool {
        let Stage::Group { number: group, .. } = call.stage else { return false };
        self.setup.has(&Setting::IgnoreForwarding { group })
    }

    /// Whenever others can take the call, an outside party that it was forwarded to must press 1.
    fn decide_confirmations(&mut self, call: &mut Call) {
        let is_shared =
            matches!(call.stage, Stage::Queue { .. } | Stage::Group { .. } | Stage::Parked { .. });
        if call.rings.iter().all(|ring| ring.confirmation != Confirmation::Undecided) {
            return;
        }
        // An extension's other phone is nobody else.
        let has_others = call.rings.len() > 1 && !matches!(call.stage, Stage::Extension(_));
        let is_required = is_shared || has_others;
        for ring in call.rings.iter_mut().filter(|ring| ring.confirmation == Confirmation::Undecided) {
            ring.confirmation = if is_required { Confirmation::Required } else { Confirmation::None };
        }
        if is_required {
            call.features.add("confirmation");
        }
    }

    pub(super) fn await_answer(&mut self, call: &mut Call, seconds: u64) {
        self.decide_confirmations(call);
        call.timer = Some(self.timer(seconds));
        self.on_ring_failed(call, Failure::Unreachable);
    }

    /// A call flow answers. It takes the caller over from a transferor.
    fn answer_locally(&mut self, call: &mut Call) {
        self.answer_caller(call);
        self.complete_transfer(call);
    }

    fn enter_flow(&mut self, call: &mut Call, number: Number) {
        let kind = kind_of(number);
        self.begin_round(call, number);
        (call.history, call.redirectors) = (call.history.with(Hop::Flow(number)), Vec::new());
        call.features.add_any(&self.setup, &[Setting::Hours { of: number }]);
        let has_greeting = self.setup.has(&Setting::Greeting { group: number });
        if kind != Kind::Group || has_greeting {
            self.answer_locally(call);
        } else if !call.transfer.as_ref().is_some_and(|transfer| transfer.is_semi_attended) {
            // A group that only rings takes the caller over too, unless it rings for the consultation call.
            self.complete_transfer(call);
        }
        match kind {
            Kind::Queue => self.join_queue(call, number),
            Kind::Menu => {
                call.features.add("menu");
                (call.stage, call.timer) = (Stage::Menu(number), Some(self.menu_timer()));
            }
            Kind::Room => {
                call.features.add("conference");
                call.features.add_any(&self.setup, &[Setting::Record { of: number }]);
                call.stage = Stage::Room(number);
            }
            _ if has_greeting => {
                call.stage = Stage::Group { number, member: 0 };
                self.events.push_back(Event::Greeted(call.id, number));
            }
            _ => self.ring_group(call, number, 0),
        }
    }

    /// The timeout counts from the end of the prompt.
    pub(super) fn menu_timer(&self) -> Timer {
        self.timer(MENU_TIMEOUT_S).or(self.timer(MENU_TIMEOUT_S + 2))
    }

    pub(super) fn ring_group(&mut self, call: &mut Call, group: Number, member: usize) {
        call.features.add("group");
        call.features.add_members(&self.setup, group);
        call.features.add_any(&self.setup, &[Setting::RingGroup { group }, Setting::Label { group }]);
        let options =
            [Setting::InTurn { group }, Setting::IgnoreForwarding { group }, Setting::Greeting { group }];
        call.features.add_any(&self.setup, &options);
        self.ring_turn(call, group, member);
    }

    pub(super) fn parked_call(&self, tenant: Tenant) -> Option<&Call> {
        self.calls.values().find(|call| call.tenant == tenant && matches!(call.stage, Stage::Parked { .. }))
    }

    fn park(&mut self, call: &mut Call, by: Option<Number>) {
        (call.stage, call.timer) = (Stage::Parked { by, is_recalling: false }, Some(self.timer(PARKED_S)));
    }

    /// Rings the extension that parked the call, as a step with next steps does.
    pub(super) fn recall_parker(&mut self, call: &mut Call, by: Number) {
        call.stage = Stage::Parked { by: Some(by), is_recalling: true };
        self.ring_member(call, by, Branch::of(call));

        self.await_answer(call, PARK_RECALL_S);
    }

    pub(super) fn originate(&mut self, call: &mut Call, from: Number, to: Target) {
        call.stage = Stage::Originating { from, to };
        self.ring_phones(call, from, &Branch::of(call));
        self.await_answer(call, ORIGINATE_RING_S);
    }

    /// A phone's 302 counts as a forward of its extension.
    pub(super) fn on_redirect(&mut self, call: &mut Call, leg: Id, to: Target) {
        let Some(Ring { leg, history, payer, .. }) = call.take_ring(leg) else { return };
        let Some(by) = leg.extension() else { return };
        self.notes.released.push(by);
        // "An extension diverts a call only once", but a carrier may have dropped the history.
        let has_diverted =
            [Hop::Forward(by), Hop::Redirect(by)].iter().any(|hop| history.certain().contains(hop));
        let may_have_diverted = history.is_guessed() || history.forwarders().contains(&by);
        if self.ignores_forwarding(call) {
            return self.on_ring_failed(call, Failure::Unreachable);
        }
        if has_diverted || history.count(Hop::Redirect(by)) > 1 || (may_have_diverted && self.may()) {
            call.features.add("loop");
            return self.on_ring_failed(call, Failure::Loop);
        }
        let branch = Branch { history, payer, agent: leg.agent }.diverted(by, Hop::Redirect(by));
        let is_direct = matches!(call.stage, Stage::Extension(_));
        // "The extension's other phones ring on, unless it leads to voicemail or a call flow."
        let is_phone =
            to.within(call.tenant).map_or(matches!(to, Target::Outside(_) | Target::Did(_)), is_extension);
        if is_direct && (call.rings.is_empty() || !is_phone) {
            call.redirectors.push(by);
            let has_ring_time = |of: &Number| self.setup.forward(*of, &Condition::NoAnswer).is_some();
            let timer = call.timer.filter(|_| call.redirectors.iter().any(has_ring_time));
            let former = (Target::Internal(by), call.history.clone(), call.payer);
            (call.history, call.payer) = (branch.history, branch.payer);
            self.dial(call, to);
            call.restart = Some(former);
            call.timer =
                call.timer.map(|new| timer.filter(|_| !call.rings.is_empty()).map_or(new, |own| own.or(new)));
            return;
        }
        call.restart = is_direct.then(|| (to, branch.history.clone(), branch.payer));
        if self.ring_instead(call, to, branch) {
            self.decide_confirmations(call);
            // The new target may get a ring time of its own.
            let seconds = match call.stage {
                Stage::Queue { .. } => AGENT_RING_S,
                Stage::Group { .. } => GROUP_RING_S,
                _ => RING_S,
            };
            call.timer = call.timer.map(|timer| timer.or(self.timer(seconds)));
        } else if matches!(call.stage, Stage::Group { .. }) {
            // As for a member who forwards all calls to voicemail or to a call flow.
            call.failure = call.failure.max(Failure::Busy);
        }
        self.on_ring_failed(call, Failure::Unreachable);
    }

    /// Goes on to what comes next, unless somebody still rings.
    pub(super) fn on_ring_failed(&mut self, call: &mut Call, why: Failure) {
        // The manual does not say what counts if one target is busy and another does not answer.
        let is_mixed = call.failure.min(why) == Failure::Busy && call.failure != why;
        call.failure = if is_mixed && self.may() { Failure::Busy } else { call.failure.max(why) };
        if !call.rings.is_empty() {
            return;
        }
        let why = call.failure;
        self.stop_ringing(call);
        match call.stage.clone() {
            Stage::Extension(number) if self.forward_after(call, number, why) => {}
            Stage::Queue { .. } => self.withdraw_offer(call),
            Stage::Parked { by, .. } => self.park(call, by),
            Stage::Group { number, member } if self.ring_next_turn(call, number, member) => {}
            Stage::Group { number, .. } => match self.overflow_once(call, number) {
                Some(to) => {
                    call.features.add("overflow");
                    self.dial(call, to);
                }
                None => {
                    // The manual names no status. It decides which forward of a calling tenant applies.
                    let is_on_net = matches!(call.caller.end, End::Link { via: None, .. });
                    let is_told = is_on_net && why != Failure::NoAnswer && self.may();
                    self.give_up(call, if is_told { why } else { Failure::NoAnswer });
                }
            },
            _ => self.give_up(call, why),
        }
    }

    /// "If the target does not answer, the call returns to the transferor."
    fn give_up(&mut self, call: &mut Call, why: Failure) {
        if self.return_to_prompt(call) {
            return;
        }
        while let Some(by) = call.redirectors.pop() {
            if self.may() && self.forward_after(call, by, why) {
                return;
            }
        }
        // A successor hangs up on the transferor before the target fails.
        if self.notes.has_kill && call.transfer.as_ref().is_some_and(|one| one.leg.is_some()) && self.may() {
            self.drop_transferor(call);
        }
        match call.transfer.take() {
            Some(Transfer { leg: Some(transferor), .. }) => self.connect(call, transferor),
            Some(Transfer { origin: Some(origin), .. }) => {
                let (step, diversions) = *origin;
                call.history = History([call.history.after_transfer(None).0, diversions.0].concat());
                self.resume_step(call, step);
            }
            Some(Transfer { recalls: Some(by), .. }) => {
                call.features.add("recall");
                call.transfer =
                    Some(Transfer { leg: None, recalls: None, origin: None, is_semi_attended: false });
                (call.history, call.payer) = (History::default(), Payer::Transferor(by));
                self.dial(call, Target::Internal(by));
            }
            _ => self.end(call, why),
        }
    }

    /// Starts a step of a call flow for a caller who has been answered.
    pub(super) fn resume_step(&mut self, call: &mut Call, step: Stage) {
        match step {
            Stage::Group { number, .. } => {
                self.begin_round(call, number);
                self.ring_group(call, number, 0);
            }
            Stage::Queue { number, .. } | Stage::Menu(number) | Stage::Room(number) => {
                self.enter_flow(call, number)
            }
            Stage::Parked { by, .. } => self.park(call, by),
            Stage::FreeSlot => self.dial(call, Target::Slot),
            step => call.stage = step,
        }
    }
}

fn add_ring(call: &mut Call, leg: Leg, branch: &Branch, confirmation: Confirmation) {
    let leg = Leg { forwarders: branch.history.forwarders(), agent: branch.agent, ..leg };
    call.rings.push(Ring {
        leg,
        history: branch.history.clone(),
        payer: branch.payer,
        confirmation,
        forward: None,
    });
}

fn condition_of(failure: Failure) -> Condition {
    match failure {
        Failure::Busy | Failure::Limit => Condition::Busy,
        Failure::NoAnswer => Condition::NoAnswer,
        Failure::Unreachable | Failure::Loop => Condition::Unreachable,
    }
}

/// The numbers that a call may present outside its tenant (`docs/guide/trunks.md`, "Caller ID").
fn caller_ids(call: &Call, payer: Payer, shows_caller: bool) -> Vec<Target> {
    let caller = || call.caller.extension().map_or(call.caller.numbers.clone(), |own| vec![Target::Did(own)]);
    match payer {
        Payer::Tenant => Vec::new(),
        Payer::Caller(own) => vec![Target::Did(own)],
        // The manual names the number only for a PSTN caller.
        Payer::Forwarder(own) | Payer::Transferor(own)
            if !shows_caller && call.caller.extension().is_none() =>
        {
            vec![Target::Did(own)]
        }
        _ if call.caller.numbers.is_empty() => Vec::new(),
        Payer::Forwarder(_) if call.caller.extension().is_none() => caller(),
        Payer::Forwarder(own) | Payer::Transferor(own) => [caller(), vec![Target::Did(own)]].concat(),
    }
}
