//! Queues and their agents (`docs/guide/queues.md`, `docs/reference/call-rules.md`).

use super::routing::Branch;
use super::*;
use crate::calls::system::AgentState;

/// How long an agent is skipped after a first missed call. The time doubles with each further one.
const MISSED_S: u64 = 10;

impl Model {
    pub(super) fn agents(&self) -> BTreeSet<Number> {
        let queues = TENANTS.into_iter().flat_map(|tenant| numbers(tenant, Kind::Queue));
        queues.flat_map(|queue| self.setup.members(queue)).collect()
    }

    pub(super) fn agent_state(&self, agent: Number) -> AgentState {
        let is_offered =
            |call: &Call| matches!(&call.stage, Stage::Queue { offered, .. } if offered.contains(&agent));
        let is_own = |leg: &Leg| leg.extension() == Some(agent) || leg.stands_for.contains(&agent);
        let is_away = [Setting::Dnd { of: agent }, Setting::Offline { of: agent }]
            .iter()
            .any(|one| self.setup.has(one));
        match self.calls.values().any(|call| is_offered(call) || call.legs().any(is_own)) {
            true => AgentState::OnCall,
            false if is_away || self.rests.contains_key(&agent) => AgentState::Unavailable,
            false => AgentState::Idle,
        }
    }

    pub(super) fn join_queue(&mut self, call: &mut Call, number: Number) {
        call.features.add("queue");
        // "An agent who is transferred to a queue is a caller there, so wrap-up begins at once."
        if call.caller.home.is_none_or(|home| home == call.home) {
            self.start_wrap_up(&call.caller);
            call.caller.agent = None;
        }
        call.stage = Stage::Queue { number, position: self.new_id(), offered: Vec::new() };
    }

    /// Of calls that begin together, one to a queue may get its offer before the others have rung anybody.
    pub(super) fn let_a_queue_call_overtake(&mut self) {
        let is_for_queue = |event: &Event| matches!(event, Event::Begins(_, Target::Did(did)) if kind_of(*did) == Kind::Queue);
        let is_behind_a_call = matches!(self.events.front(), Some(Event::Begins(..)));
        if let Some(at) = self.events.iter().skip(1).position(is_for_queue).filter(|_| is_behind_a_call)
            && self.may()
        {
            self.events.swap(0, at + 1);
        }
    }

    /// Whether a caller waits for an agent who may be idle.
    pub(super) fn can_offer(&self) -> bool {
        let is_idle = |agent: Number| self.agent_state(agent) == AgentState::Idle;
        self.calls.values().any(|call| match &call.stage {
            Stage::Queue { number, offered, .. } => {
                offered.is_empty() && self.setup.members(*number).into_iter().any(is_idle)
            }
            _ => false,
        })
    }

    /// Offers the first caller, by priority and then by waiting time, to an idle agent. Returns whether there was one.
    pub(super) fn make_an_offer(&mut self) -> bool {
        let waiting = self.calls.values().filter_map(|call| match &call.stage {
            Stage::Queue { number, position, offered } if offered.is_empty() => {
                Some((!self.setup.has(&Setting::Priority { queue: *number }), *position, *number, call.id))
            }
            _ => None,
        });
        for (_, _, queue, id) in waiting.collect::<BTreeSet<_>>() {
            let mut idle = self.setup.members(queue);
            let rings_all = self.setup.has(&Setting::RingAll { queue });
            for agent in idle.iter().filter(|_| rings_all) {
                if self.rests.get(agent).is_some_and(|timer| timer.may_be_over()) && self.may() {
                    self.rests.remove(agent);
                }
            }
            idle.retain(|agent| self.agent_state(*agent) == AgentState::Idle);
            let agents = if rings_all { idle } else { Vec::from_iter(self.choose_agent(queue, idle)) };
            if !agents.is_empty() {
                self.change(id, |model, call| model.offer(call, agents));
                return true;
            }
        }
        false
    }

    /// One of the idle agents, or in their place one who may have had no wrap-up at all.
    fn choose_agent(&mut self, queue: Number, mut agents: Vec<Number>) -> Option<Number> {
        if !agents.is_empty() {
            for agent in self.setup.members(queue) {
                let Some(timer) = self.rests.get(&agent).copied().filter(|timer| timer.may_be_over()) else {
                    continue;
                };
                self.rests.remove(&agent);
                agents.extend((self.agent_state(agent) == AgentState::Idle).then_some(agent));
                self.rests.insert(agent, timer);
            }
        }
        let agent = self.one_of(&agents)?;
        self.rests.remove(&agent);
        Some(agent)
    }

    fn offer(&mut self, call: &mut Call, agents: Vec<Number>) {
        if let Stage::Queue { number, offered, .. } = &mut call.stage {
            offered.clone_from(&agents);
            call.features.add_any(
                &self.setup,
                &[Setting::RingAll { queue: *number }, Setting::Priority { queue: *number }],
            );
            call.features.add_members(&self.setup, *number);
        }
        for agent in agents {
            let branch = Branch { agent: Some(agent), ..Branch::of(call) };
            self.ring_member(call, agent, branch);
        }
        self.await_answer(call, AGENT_RING_S);
    }

    /// No agent has answered. The caller keeps the position.
    pub(super) fn withdraw_offer(&mut self, call: &mut Call) {
        let Stage::Queue { offered, .. } = &mut call.stage else { return };
        for agent in std::mem::take(offered) {
            let timer = self.count_miss(agent);
            self.rest(agent, timer);
        }
    }

    /// The caller leaves the queue while agents ring. Those who have stopped ringing may have rejected the call.
    pub(super) fn close_offer(&mut self, call: &Call, taker: Option<&Leg>) {
        let Stage::Queue { offered, .. } = &call.stage else { return };
        for agent in offered {
            let legs = call.rings.iter().map(|ring| &ring.leg).chain(taker);
            if !legs.into_iter().any(|leg| leg.agent == Some(*agent)) {
                let timer = self.count_miss(*agent);
                self.rest(*agent, timer.or_never());
            }
        }
    }

    fn count_miss(&mut self, agent: Number) -> Timer {
        let misses = *self.misses.entry(agent).and_modify(|misses| *misses += 1).or_insert(0);
        self.timer(MISSED_S).or(self.timer(MISSED_S << misses.min(5)))
    }

    /// The party that took a queue's call leaves it.
    pub(super) fn start_wrap_up(&mut self, leg: &Leg) {
        leg.agent.into_iter().for_each(|agent| self.rest(agent, self.wrap_up(agent)));
    }

    fn wrap_up(&self, agent: Number) -> Timer {
        self.timer(self.setup.wrap_up_s(tenant_of(agent)))
    }

    fn rest(&mut self, agent: Number, timer: Timer) {
        if self.agents().contains(&agent) {
            self.rests.entry(agent).and_modify(|own| *own = own.and(timer)).or_insert(timer);
        }
    }
}
