//! How a call reaches its target: forwards, redirects, groups and loops (`docs/reference/call-rules.md`).

use super::history::Hop;
use super::time::{EARLY_MEDIA_RING_S, ORIGINATE_RING_S, PARK_RECALL_S, PARKED_S, RING_S};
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
        match (to, to.within(call.tenant)) {
            (_, Some(number)) if is_extension(number) => self.dial_extension(call, number),
            (_, Some(number)) => {
                call.history.0.extend((to == Target::Did(number)).then_some(Hop::Did(number)));
                self.enter_flow(call, number)
            }
            (Target::Voicemail(_), _) => {
                call.features.add("voicemail");
                self.answer_locally(call);
                (call.stage, self.has_messages) = (Stage::Voicemail, true);
            }
            (Target::Slot, _) if self.parked_call(call.tenant).is_some() => self.give_up(call, Failure::Busy),
            (Target::Slot, _) => {
                self.answer_locally(call);
                self.park(call, call.payer.extension());
            }
            _ => {
                call.stage = Stage::Outside(to);
                self.ring_outside(call, to, Branch::of(call), Confirmation::None);
                let seconds = if self.hears_early_media(call) { EARLY_MEDIA_RING_S } else { RING_S };
                self.await_answer(call, seconds);
            }
        }
    }

    /// "A dialled call with a carrier's early media waits 180 s. A forward or a call flow keeps its own ring time."
    fn hears_early_media(&self, call: &Call) -> bool {
        let is_dialled = call.history.0.is_empty() && !call.is_answered && call.transfer.is_none();
        let offers = matches!(call.caller.end, End::Party(of) if !self.setup.has(&Setting::LateOffer { of }));
        let carriers = call.rings.iter().filter_map(|ring| match ring.leg.end {
            End::Party(callee) => callee.carrier(),
            _ => None,
        });
        let mut habits = carriers.flat_map(|carrier| self.setup.habits(carrier));
        is_dialled && offers && habits.any(|habit| habit == Habit::Progress)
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
        if call.redirector.is_some() && self.has_forwards(call, number) {
            call.redirector = None;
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
        let has_diverted =
            |hops: &[Hop]| hops.contains(&Hop::Forward(of)) || hops.contains(&Hop::Redirect(of));
        if has_diverted(history.certain()) || (has_diverted(&history.0) && history.has_passed(to)) {
            call.features.add("loop");
            return None;
        }
        // "A forward does not apply to a call that its own target has placed or transferred."
        // The extension that has made a semi-attended transfer has also placed the call that still rings.
        let has_placed = call.transfer.as_ref().is_some_and(|transfer| transfer.is_semi_attended);
        let transferor = history.transferor().filter(|by| has_placed || !history.forwarders().contains(by));
        let mut sources = call.caller.extension().into_iter().chain(transferor);
        if call.caller.numbers == [to] || sources.any(|source| to.within(call.tenant) == Some(source)) {
            return None;
        }
        // A carrier may have dropped the history, or the caller's number is one of several.
        let may_pay = to.within(call.tenant).is_some_and(|number| history.count(Hop::MayPay(number)) > 0);
        let is_open = may_pay
            || history.is_guessed()
            || call.caller.numbers.is_empty()
            || call.caller.numbers.contains(&to);
        (!(is_open && self.may())).then_some(to)
    }

    fn follow_forward(&mut self, call: &mut Call, of: Number, when: &Condition) -> bool {
        let Some(to) = self.forward(call, &call.history.clone(), of, when) else { return false };
        (call.history, call.payer) = (call.history.with(Hop::Forward(of)), Payer::Forwarder(of));
        call.redirector = None;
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
        let transferor = call.transfer.iter().flat_map(|transfer| &transfer.leg);
        // A call that comes back to its caller, or to a transferor who has just left it, races with its own commit.
        // After a kill, a carrier's CANCEL for the former round of a loop may be late.
        let is_calling =
            is_own(&call.caller) && !matches!(call.stage, Stage::Extension(_) | Stage::Originating { .. });
        let is_first_hop = call.history.0.iter().all(|hop| matches!(hop, Hop::Did(_))) && !call.is_answered;
        let is_racing = (is_own(&call.caller) && !is_first_hop)
            || self.notes.transferors.contains(&(of, call.id))
            || (self.notes.has_kill && call.history.is_guessed() && self.notes.released.contains(&of));
        is_dnd
            || is_calling
            || self.calls.values().flat_map(Call::legs).chain(transferor).any(is_own)
            || (is_racing && self.may())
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
            // "A call that comes back to the DID of a call flow or a queue gets busy there." A carrier may have
            // dropped the history.
            let has_entered = history.certain().contains(&Hop::Did(did));
            let is_open = history.is_guessed()
                && history.0.iter().any(|hop| [Hop::Flow(did), Hop::FormerFlow(did)].contains(hop));
            if has_entered || history.count(Hop::Did(did)) > 1 || (is_open && self.may()) {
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

    /// "A member's `no_answer` applies if its `after` is shorter than the step's ring time." A queue's is not.
    fn forward_on_no_answer(
        &mut self,
        call: &mut Call,
        of: Number,
        branch: &Branch,
    ) -> Option<(Timer, Target)> {
        let has_time = match call.stage {
            Stage::Group { number, .. } => {
                FORWARD_AFTER_S < self.setup.ring_s(number) || self.setup.delayed(number).is_some()
            }
            _ => false,
        };
        if !has_time || self.ignores_forwarding(call) {
            return None;
        }
        let to = self.forward(call, &branch.history, of, &Condition::NoAnswer)?;
        // "It applies if its target could ring when the member's phones began to."
        let (mut model, mut trial) = (self.clone(), Call { rings: Vec::new(), ..call.clone() });
        model.ring_instead(&mut trial, to, branch.diverted(of, Hop::Forward(of)));
        (!trial.rings.is_empty()).then_some((self.timer(FORWARD_AFTER_S), to))
    }

    pub(super) fn forward_unanswered(&mut self, call: &mut Call, leg: Id) {
        let Some(ring) = call.rings.iter().find(|ring| ring.leg.id == leg).cloned() else { return };
        let (Some(by), Some((_, to))) = (ring.leg.extension(), ring.forward) else { return };
        let is_own = |ring: &Ring| ring.leg.extension() == Some(by);
        call.rings.iter_mut().filter(|ring| is_own(ring)).for_each(|ring| ring.forward = None);
        call.rings.retain(|ring| !is_own(ring));
        let branch = Branch { history: ring.history, payer: ring.payer, agent: ring.leg.agent };
        self.ring_instead(call, to, branch.diverted(by, Hop::Forward(by)));
        self.decide_confirmations(call);
        self.on_ring_failed(call, Failure::NoAnswer);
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
        (call.history, call.redirector) = (call.history.with(Hop::Flow(number)), None);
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

    /// Whether the target, or the end of its forwards of all calls, is a phone or an outside number.
    fn leads_to_phone(&mut self, call: &mut Call, history: &History, to: Target) -> bool {
        let Some(number) = to.within(call.tenant) else {
            return matches!(to, Target::Outside(_) | Target::Did(_));
        };
        let onward = self.forward(call, history, number, &Condition::Always);
        is_extension(number)
            && onward.is_none_or(|to| self.leads_to_phone(call, &history.with(Hop::Forward(number)), to))
    }

    /// Whether any of the extension's forwards could apply to this call.
    fn has_forwards(&mut self, call: &mut Call, of: Number) -> bool {
        let (history, all) =
            (call.history.clone(), [Condition::Busy, Condition::NoAnswer, Condition::Unreachable]);
        all.iter().any(|when| self.forward(call, &history, of, when).is_some())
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
        if is_direct && (call.rings.is_empty() || !self.leads_to_phone(call, &branch.history, to)) {
            if self.has_forwards(call, by) {
                call.redirector = Some((by, call.history.clone(), call.timer));
            }
            let former = (Target::Internal(by), call.history.clone(), call.payer);
            (call.history, call.payer) = (branch.history, branch.payer);
            self.dial(call, to);
            call.restart = Some(former);
            // "The extension's ring time goes on."
            if let Some((by, _, timer)) = call.redirector.as_ref().filter(|_| !call.rings.is_empty())
                && self.setup.forward(*by, &Condition::NoAnswer).is_some()
            {
                call.timer = *timer;
            }
            return;
        }
        call.restart = is_direct.then(|| (to, branch.history.clone(), branch.payer));
        if self.ring_instead(call, to, branch) {
            self.decide_confirmations(call);
        } else if matches!(call.stage, Stage::Group { .. }) {
            // As for a member who forwards all calls to voicemail or to a call flow.
            call.failure = call.failure.max(Failure::Busy);
        }
        self.on_ring_failed(call, Failure::Unreachable);
    }

    /// Goes on to what comes next, unless somebody still rings.
    pub(super) fn on_ring_failed(&mut self, call: &mut Call, why: Failure) {
        call.failure = call.failure.max(why);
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
                None => self.give_up(call, why),
            },
            _ => self.give_up(call, why),
        }
    }

    /// "If the target does not answer, the call returns to the transferor."
    fn give_up(&mut self, call: &mut Call, why: Failure) {
        if self.return_to_prompt(call) {
            return;
        }
        // "If the new target does not answer and has no forwards of its own, those of the extension apply."
        if let Some((by, history, _)) = call.redirector.take() {
            call.history = history;
            if self.forward_after(call, by, why) {
                return;
            }
        }
        // A successor hangs up on the transferor before the target fails.
        if self.notes.has_kill && call.transfer.as_ref().is_some_and(|one| one.leg.is_some()) && self.may() {
            self.drop_transferor(call);
        }
        // "So it does if a ring group or a call flow ends because nobody has answered."
        let left = call.left_by.take().filter(|_| call.transfer.is_none());
        let reopened =
            left.map(|by| Transfer { leg: None, recalls: Some(by), origin: None, is_semi_attended: false });
        match call.transfer.take().or(reopened) {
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
    let forwarders = branch.history.forwarders();
    let stands_for = match call.stage {
        Stage::Queue { .. } => forwarders.get(call.history.forwarders().len()..).unwrap_or_default().to_vec(),
        _ => Vec::from_iter(branch.history.last_forwarder().filter(|_| leg.extension().is_none())),
    };
    let leg = Leg { forwarders, stands_for, agent: branch.agent, ..leg };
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
        Failure::Busy | Failure::Limit | Failure::Declined => Condition::Busy,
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
