//! Random actions of callers and agents.

use tandem_callflow::{QueueStepState, Span, StepState};
use tandem_state::command::{Batch, Command, Origin, Principal, Proposal};
use tandem_state::config::{
    ConfigChange, Digests, Extension, Queue, QueueAgent, QueueStrategy, ScheduledCall, Tenant,
};
use tandem_state::*;

use super::Options;
use super::observer::{Caller, Observer};
use super::records::{NODE, TENANT, flow, leg, new_call, queue_program, waiting_in};
use crate::world::Random;
use crate::world::cluster::record;

pub(super) struct QueueSimulation {
    pub(super) state: State,
    pub(super) observer: Observer,
    random: Random,
    now: u64,
    seq: u64,
    options: Options,
    /// Scheduled calls that are due.
    due: Vec<String>,
}

impl QueueSimulation {
    pub(super) fn new(seed: u64, options: Options) -> QueueSimulation {
        QueueSimulation {
            state: State::default(),
            observer: Observer::default(),
            random: Random::new(seed),
            now: 1_000,
            seq: 0,
            options,
            due: Vec::new(),
        }
    }

    fn agent(&mut self) -> String {
        (100 + below(&mut self.random, u64::from(self.options.agents))).to_string()
    }

    pub(super) fn set_up(&mut self) -> Result<(), String> {
        let node = NodeRecord { apply_version: 2, ..record(NODE, Incarnation(1)) };
        self.apply(Command::NodeStarted { node })?;
        let lease = Command::Renew {
            node_epoch: NodeEpoch(1),
            attempt: 1,
            lease_ms: 1_000,
            mark: DiskProgress::default(),
        };
        self.apply(lease)?;
        self.apply(Command::RaiseApplyVersion { to: 2 })?;
        let (name, domain) = ("acme".to_owned(), "acme.example".to_owned());
        let mut changes =
            vec![ConfigChange::tenant(Tenant { name, domain, currency: "GBP".into(), ..Tenant::default() })];
        let agents: Vec<String> = (0..self.options.agents).map(|agent| (100 + agent).to_string()).collect();
        for number in &agents {
            let secret = Digests { md5: "0".repeat(32), sha256: String::new() };
            let extension = Extension { number: number.clone(), secret, ..Extension::default() };
            changes.push(ConfigChange::put("acme", extension));
        }
        for queue in 0..self.options.queues {
            let serves = |_: &&String| below(&mut self.random, 100) < 60;
            let agents = agents.iter().filter(serves).cloned().collect::<Vec<_>>();
            let tiers = agents
                .into_iter()
                .map(|extension| QueueAgent { extension, ..QueueAgent::default() })
                .collect();
            let strategy = match queue % 3 {
                0 => QueueStrategy::LongestIdle,
                1 => QueueStrategy::RoundRobin,
                _ => QueueStrategy::RingAll,
            };
            let places = (queue == 1).then_some(20);
            let longest_wait = Span::seconds(if queue == 0 { 600 } else { 36_000 });
            let name = format!("q{queue}");
            let wrap_up = Span::seconds(self.options.wrap_up_s);
            let queue =
                Queue { name, agents: tiers, strategy, places, longest_wait, wrap_up, ..Queue::default() };
            changes.push(ConfigChange::put("acme", queue));
        }
        self.apply(Command::Configure { changes })?;
        for number in agents {
            let contact = format!("sip:{number}@192.0.2.1");
            let binding = NewBinding {
                tenant: TENANT,
                number,
                key: BindingKey::Contact(contact.clone()),
                contact,
                flow: flow(),
                path: Vec::new(),
                call_id: "reg".into(),
                cseq: 1,
                q_milli: 1_000,
                user_agent: String::new(),
                device: String::new(),
                uses_sha256: false,
                granted_s: 0,
                session: String::new(),
                login: String::new(),
                expires: ClusterTime(u64::MAX),
                behind: None,
            };
            self.apply(Command::Bind { node_epoch: NodeEpoch(1), binding, replaces: None })?;
        }
        Ok(())
    }

    /// Applies a command, and passes its events to the observer.
    fn apply(&mut self, command: Command) -> Result<(), String> {
        self.seq += 1;
        let origin = Origin { node: NODE, incarnation: Incarnation(1), seq: self.seq, low_water: self.seq };
        let proposal = Proposal {
            origin,
            principal: Principal::Node(NODE),
            idempotency: None,
            command: command.clone(),
            client: None,
        };
        let batch = Batch { stamp: ClusterTime(self.now), proposals: vec![proposal] };
        let applied = self.state.apply_unchecked(self.state.position + 1, &batch);
        if let Some(Err(refusal)) = applied.outcomes.first() {
            return Err(format!("{command:?} is refused: {refusal}"));
        }
        for event in &applied.events {
            match &event.kind {
                EventKind::Queue(queue_event) => {
                    self.observer
                        .on_event(self.now, queue_event)
                        .map_err(|what| format!("at {}: {what}", self.now))?;
                }
                EventKind::ScheduledCallDue { id, .. } => self.due.push(id.clone()),
                _ => {}
            }
        }
        Ok(())
    }

    pub(super) fn random_caller(&mut self, fits: impl Fn(&Caller) -> bool) -> Option<(CallId, Caller, u32)> {
        let all: Vec<_> = self.observer.callers.iter().filter(|(_, (caller, _))| fits(caller)).collect();
        let at = usize::try_from(below(&mut self.random, all.len().max(1) as u64)).ok()?;
        all.get(at).map(|(id, (caller, unanswered))| (**id, caller.clone(), *unanswered))
    }

    pub(super) fn step(&mut self) -> Result<(), String> {
        self.now += below(&mut self.random, 1_500);
        if below(&mut self.random, 100) < self.options.callers_percent {
            return self.caller_arrives();
        }
        match below(&mut self.random, 10) {
            0..4 => self.resolve_offer(),
            4..7 => match self.random_caller(|caller| matches!(caller, Caller::Answered(_))) {
                Some((id, ..)) => self.hang_up(id),
                None => self.apply(Command::Tick),
            },
            7 => match self.random_caller(|caller| matches!(caller, Caller::Waiting | Caller::Rejected)) {
                Some((id, Caller::Waiting, _)) if below(&mut self.random, 2) == 0 => {
                    self.request_callback(id)
                }
                Some((id, ..)) => self.hang_up(id),
                None => self.originate_callback(),
            },
            8 if below(&mut self.random, 2) == 0 => self.originate_callback(),
            8 => self.other_agent_activity(),
            _ => self.apply(Command::Tick),
        }
    }

    pub(super) fn caller_arrives(&mut self) -> Result<(), String> {
        let queue = format!("q{}", below(&mut self.random, u64::from(self.options.queues)));
        let id = CallId(u128::from(self.seq) + 1_000_000);
        // Each caller gets a distinct arrival time.
        self.now += 1;
        let call = new_call(id, &format!("+44{}", self.seq), waiting_in(&queue, 0));
        self.apply(Command::CreateCall { node_epoch: NodeEpoch(1), call, invite: None })
    }

    /// Picks an offered call, which an agent then answers or misses.
    pub(super) fn resolve_offer(&mut self) -> Result<(), String> {
        let Some((id, Caller::Offered(to), unanswered)) =
            self.random_caller(|one| matches!(one, Caller::Offered(_)))
        else {
            return self.apply(Command::Tick);
        };
        let change = if below(&mut self.random, 4) == 0 {
            let queue = self
                .state
                .calls
                .active()
                .get(&id)
                .and_then(|call| call.queued.as_ref())
                .map(|one| one.queue.clone());
            self.observer.callers.entry(id).and_modify(|(_, count)| *count += 1);
            CallChange {
                program: Some(waiting_in(&queue.unwrap_or_default(), unanswered + 1)),
                ..CallChange::default()
            }
        } else {
            let by = to
                .get(usize::try_from(below(&mut self.random, to.len() as u64)).unwrap_or(0))
                .cloned()
                .unwrap_or_default();
            let to = Party { number: by.clone(), name: String::new() };
            let leg = leg(LegId(id.0 + (1 << 64)), id, &by);
            let attempt = Attempt {
                number: 2,
                to,
                start: ClusterTime(self.now),
                answer: Some(ClusterTime(self.now)),
                end: None,
                quality: None,
                trunk: String::new(),
                by: None,
                charge: None,
                carriers: Vec::new(),
            };
            let program =
                Some(Program { flow: String::new(), path: Vec::new(), recordings_done: 0, payer: None });
            CallChange { program, legs: vec![leg], attempts: vec![attempt], ..CallChange::default() }
        };
        self.apply(Command::Checkpoint { call: id, epoch: CallEpoch(1), change })
    }

    pub(super) fn hang_up(&mut self, id: CallId) -> Result<(), String> {
        // The same entry frees the agent.
        self.observer.callers.remove(&id);
        self.apply(Command::EndCall { call: id, epoch: CallEpoch(1), change: CallChange::default() })
    }

    fn request_callback(&mut self, id: CallId) -> Result<(), String> {
        let queued = self.state.calls.active().get(&id).and_then(|call| call.queued.as_ref());
        let Some(queued) = queued else { return self.hang_up(id) };
        self.observer.on_callback_requested(id, ScheduledCall::callback_id(&queued.queue, queued.position));
        let program = Some(queue_program(QueueStepState::awaiting_callback(&queued.queue)));
        let change = CallChange { program, ..CallChange::default() };
        self.apply(Command::Checkpoint { call: id, epoch: CallEpoch(1), change })?;
        self.hang_up(id)
    }

    /// Originates a callback that is due. The customer does not always answer.
    fn originate_callback(&mut self) -> Result<(), String> {
        let Some(scheduled_call) = self.due.pop() else { return self.apply(Command::Tick) };
        let Some(queue) = scheduled_call.split('~').nth(1).map(str::to_owned) else { return Ok(()) };
        let is_pending =
            self.state.find::<ScheduledCall>(TENANT, &scheduled_call).is_some_and(|one| one.call.is_none());
        if !is_pending {
            return Ok(());
        }
        let id = CallId(u128::from(self.seq) + 1_000_000);
        self.observer.on_callback(&scheduled_call, id);
        let kind = StepKind::Named(StepState::Dial(Default::default()));
        let path = vec![ProgramStep { id: scheduled_call, kind }];
        let mut call = new_call(
            id,
            "700",
            Program { flow: ORIGINATE_FLOW.into(), path, recordings_done: 0, payer: None },
        );
        call.direction = CallDirection::Outbound;
        self.apply(Command::CreateCall { node_epoch: NodeEpoch(1), call, invite: None })?;
        if below(&mut self.random, 4) == 0 {
            return self.hang_up(id);
        }
        let change = CallChange { program: Some(waiting_in(&queue, 0)), ..CallChange::default() };
        self.apply(Command::Checkpoint { call: id, epoch: CallEpoch(1), change })
    }

    fn other_agent_activity(&mut self) -> Result<(), String> {
        let agent = self.agent();
        let is_free = self.observer.check_available(self.now, &agent).is_ok();
        match below(&mut self.random, 3) {
            0 if is_free => {
                let id = CallId(u128::from(self.seq) + 1_000_000);
                let mut call = new_call(
                    id,
                    &agent,
                    Program { flow: String::new(), path: Vec::new(), recordings_done: 0, payer: None },
                );
                call.direction = CallDirection::Internal;
                self.observer.busy.insert(id, agent);
                self.apply(Command::CreateCall { node_epoch: NodeEpoch(1), call, invite: None })
            }
            1 => match self.observer.busy.pop_first() {
                Some((id, _)) => self.apply(Command::EndCall {
                    call: id,
                    epoch: CallEpoch(1),
                    change: CallChange::default(),
                }),
                None => Ok(()),
            },
            _ if !self.state.is_agent(TENANT, &agent) => Ok(()),
            _ => {
                let absence = (!self.observer.paused.remove(&agent)).then_some(Absence::LoggedOut);
                if absence.is_some() {
                    self.observer.paused.insert(agent.clone());
                }
                self.apply(Command::SetAgentStatus { tenant: TENANT, number: agent, absence })
            }
        }
    }
}

/// A random number below `end`.
fn below(random: &mut Random, end: u64) -> u64 {
    random.between(0, end.saturating_sub(1))
}
