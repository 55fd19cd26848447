//! Random actions of callers and agents.

use tandem_callflow::{QueueStand, Span, Stand};
use tandem_state::command::{Batch, Command, Origin, Principal, Proposal};
use tandem_state::config::{
    Appointment, ConfigChange, Digests, Extension, Queue, QueueAgent, QueueStrategy, Tenant,
};
use tandem_state::*;

use super::Options;
use super::observer::{Caller, Witness};
use super::records::{NODE, TENANT, flow, leg, new_call, stands, waits};
use crate::world::Random;
use crate::world::cluster::record;

pub(super) struct People {
    pub(super) state: State,
    pub(super) witness: Witness,
    random: Random,
    now: u64,
    seq: u64,
    options: Options,
    /// Scheduled calls that are due.
    due: Vec<String>,
}

impl People {
    pub(super) fn new(seed: u64, options: Options) -> People {
        People {
            state: State::default(),
            witness: Witness::default(),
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

    pub(super) fn open(&mut self) -> Result<(), String> {
        let node = NodeRecord { apply_version: 2, ..record(NODE, Incarnation(1)) };
        self.tell(Command::NodeStarted { node })?;
        let lease =
            Command::Renew { node_epoch: NodeEpoch(1), attempt: 1, lease_ms: 1_000, mark: Mark::default() };
        self.tell(lease)?;
        self.tell(Command::RaiseApplyVersion { to: 2 })?;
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
        self.tell(Command::Configure { changes })?;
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
                expires: ClusterTime(u64::MAX),
            };
            self.tell(Command::Bind { node_epoch: NodeEpoch(1), binding, replaces: None })?;
        }
        Ok(())
    }

    /// Applies a command, and passes its events to the observer.
    fn tell(&mut self, command: Command) -> Result<(), String> {
        self.seq += 1;
        let origin = Origin { node: NODE, incarnation: Incarnation(1), seq: self.seq, low_water: self.seq };
        let proposal = Proposal {
            origin,
            principal: Principal::Node(NODE),
            idempotency: None,
            command: command.clone(),
        };
        let batch = Batch { stamp: ClusterTime(self.now), proposals: vec![proposal] };
        let applied = self.state.apply_unchecked(self.state.position + 1, &batch);
        if let Some(Err(refusal)) = applied.outcomes.first() {
            return Err(format!("{command:?} is refused: {refusal}"));
        }
        for event in &applied.events {
            match &event.kind {
                EventKind::Queue(news) => {
                    self.witness.hear(self.now, news).map_err(|what| format!("at {}: {what}", self.now))?;
                }
                EventKind::AppointmentDue { id, .. } => self.due.push(id.clone()),
                _ => {}
            }
        }
        Ok(())
    }

    pub(super) fn some_caller(&mut self, fits: impl Fn(&Caller) -> bool) -> Option<(CallId, Caller, u32)> {
        let all: Vec<_> = self.witness.callers.iter().filter(|(_, (caller, _))| fits(caller)).collect();
        let at = usize::try_from(below(&mut self.random, all.len().max(1) as u64)).ok()?;
        all.get(at).map(|(id, (caller, in_vain))| (**id, caller.clone(), *in_vain))
    }

    pub(super) fn step(&mut self) -> Result<(), String> {
        self.now += below(&mut self.random, 1_500);
        if below(&mut self.random, 100) < self.options.callers_percent {
            return self.comes();
        }
        match below(&mut self.random, 10) {
            0..4 => self.is_rung(),
            4..7 => match self.some_caller(|caller| matches!(caller, Caller::Answered(_))) {
                Some((id, ..)) => self.hangs_up(id),
                None => self.tell(Command::Tick),
            },
            7 => match self.some_caller(|caller| matches!(caller, Caller::Waits | Caller::TurnedAway)) {
                Some((id, Caller::Waits, _)) if below(&mut self.random, 2) == 0 => {
                    self.wants_to_be_called(id)
                }
                Some((id, ..)) => self.hangs_up(id),
                None => self.is_called(),
            },
            8 if below(&mut self.random, 2) == 0 => self.is_called(),
            8 => self.does_something_else(),
            _ => self.tell(Command::Tick),
        }
    }

    pub(super) fn comes(&mut self) -> Result<(), String> {
        let queue = format!("q{}", below(&mut self.random, u64::from(self.options.queues)));
        let id = CallId(u128::from(self.seq) + 1_000_000);
        // Each caller gets a distinct arrival time.
        self.now += 1;
        let call = new_call(id, &format!("+44{}", self.seq), waits(&queue, 0));
        self.tell(Command::CreateCall { node_epoch: NodeEpoch(1), call, invite: None })
    }

    /// Picks an offered call, which an agent then answers or misses.
    pub(super) fn is_rung(&mut self) -> Result<(), String> {
        let Some((id, Caller::Offered(to), in_vain)) =
            self.some_caller(|one| matches!(one, Caller::Offered(_)))
        else {
            return self.tell(Command::Tick);
        };
        let change = if below(&mut self.random, 4) == 0 {
            let queue = self
                .state
                .calls
                .active
                .get(&id)
                .and_then(|call| call.queued.as_ref())
                .map(|one| one.queue.clone());
            self.witness.callers.entry(id).and_modify(|(_, count)| *count += 1);
            CallChange {
                program: Some(waits(&queue.unwrap_or_default(), in_vain + 1)),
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
            let program = Some(Program { flow: String::new(), path: Vec::new(), recorded: 0, payer: None });
            CallChange { program, legs: vec![leg], attempts: vec![attempt], ..CallChange::default() }
        };
        self.tell(Command::Checkpoint { call: id, epoch: CallEpoch(1), change })
    }

    pub(super) fn hangs_up(&mut self, id: CallId) -> Result<(), String> {
        // The same entry frees the agent.
        self.witness.callers.remove(&id);
        self.tell(Command::EndCall { call: id, epoch: CallEpoch(1), change: CallChange::default() })
    }

    fn wants_to_be_called(&mut self, id: CallId) -> Result<(), String> {
        let queued = self.state.calls.active.get(&id).and_then(|call| call.queued.as_ref());
        let Some(queued) = queued else { return self.hangs_up(id) };
        self.witness.leaves(id, Appointment::id_in_queue(&queued.queue, queued.place));
        let program = Some(stands(QueueStand::called_back(&queued.queue)));
        let change = CallChange { program, ..CallChange::default() };
        self.tell(Command::Checkpoint { call: id, epoch: CallEpoch(1), change })?;
        self.hangs_up(id)
    }

    /// Originates a callback that is due. The customer does not always answer.
    fn is_called(&mut self) -> Result<(), String> {
        let Some(appointment) = self.due.pop() else { return self.tell(Command::Tick) };
        let Some(queue) = appointment.split('~').nth(1).map(str::to_owned) else { return Ok(()) };
        let is_there =
            self.state.find::<Appointment>(TENANT, &appointment).is_some_and(|one| one.call.is_none());
        if !is_there {
            return Ok(());
        }
        let id = CallId(u128::from(self.seq) + 1_000_000);
        self.witness.is_called(&appointment, id);
        let kind = StepKind::Named(Stand::Dial(Default::default()));
        let path = vec![Step { id: appointment, kind }];
        let mut call =
            new_call(id, "700", Program { flow: APPOINTMENT.into(), path, recorded: 0, payer: None });
        call.direction = CallDirection::Outbound;
        self.tell(Command::CreateCall { node_epoch: NodeEpoch(1), call, invite: None })?;
        if below(&mut self.random, 4) == 0 {
            return self.hangs_up(id);
        }
        let change = CallChange { program: Some(waits(&queue, 0)), ..CallChange::default() };
        self.tell(Command::Checkpoint { call: id, epoch: CallEpoch(1), change })
    }

    fn does_something_else(&mut self) -> Result<(), String> {
        let agent = self.agent();
        let is_free = self.witness.has_time(self.now, &agent).is_ok();
        match below(&mut self.random, 3) {
            0 if is_free => {
                let id = CallId(u128::from(self.seq) + 1_000_000);
                let mut call = new_call(
                    id,
                    &agent,
                    Program { flow: String::new(), path: Vec::new(), recorded: 0, payer: None },
                );
                call.direction = CallDirection::Internal;
                self.witness.busy.insert(id, agent);
                self.tell(Command::CreateCall { node_epoch: NodeEpoch(1), call, invite: None })
            }
            1 => match self.witness.busy.pop_first() {
                Some((id, _)) => self.tell(Command::EndCall {
                    call: id,
                    epoch: CallEpoch(1),
                    change: CallChange::default(),
                }),
                None => Ok(()),
            },
            _ if !self.state.is_agent(TENANT, &agent) => Ok(()),
            _ => {
                let absence = (!self.witness.paused.remove(&agent)).then_some(Absence::Away);
                if absence.is_some() {
                    self.witness.paused.insert(agent.clone());
                }
                self.tell(Command::Attend { tenant: TENANT, number: agent, absence })
            }
        }
    }
}

/// A random number below `end`.
fn below(random: &mut Random, end: u64) -> u64 {
    random.between(0, end.saturating_sub(1))
}
