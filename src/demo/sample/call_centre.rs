//! Invents the working days of a support queue: its calls as CDRs, and its queue log.

use tandem_state::queues::log::{QueueCall, QueueEntry, QueueRecord, QueueResult};
use tandem_state::{Absence, CallDirection, Cdr, ClusterTime, Command, Party, TenantId};

use super::calls::{CallMaker, note_dialled};

const QUEUE: &str = "support";
const AGENTS: [&str; 3] = ["105", "106", "107"];
const DIDS: [(u32, &str); 2] = [(7, "+442079460601"), (3, "+442079460600")];
const OUTCOMES: [(u32, &str); 4] = [(58, "Solved"), (16, "Sale"), (12, "Escalated"), (14, "")];
const MINUTE_MS: u64 = 60_000;
const WRAP_UP_MS: u64 = 10_000;
/// The relative number of calls in each hour from 09:00 to 16:00.
const HOURS: [u32; 7] = [16, 20, 14, 8, 9, 14, 11];
/// The minutes of the day at which the shift begins and ends.
const SHIFT: [u64; 2] = [9 * 60, 17 * 60];
const LUNCH_MINUTES: u64 = 40;

pub(super) struct CallCentre {
    tenant: TenantId,
    /// When each agent can take the next call.
    free_at: [ClusterTime; AGENTS.len()],
    pub(super) cdrs: Vec<Cdr>,
    pub(super) log: Vec<QueueRecord>,
}

/// The minutes at which an agent's lunch begins and ends.
fn lunch(agent: usize) -> [u64; 2] {
    [0, 1].map(|end| 12 * 60 + (agent as u64 + end) * LUNCH_MINUTES)
}

impl CallCentre {
    pub(super) fn new(tenant: TenantId) -> CallCentre {
        CallCentre { tenant, free_at: Default::default(), cdrs: Vec::new(), log: Vec::new() }
    }

    pub(super) fn add_day(&mut self, maker: &mut CallMaker<'_>, midnight: ClusterTime) {
        let ([opens, closes], at) = (SHIFT, |minute: u64| midnight.plus_ms(minute * MINUTE_MS));
        for (nth, agent) in AGENTS.into_iter().enumerate() {
            let [leaves, returns] = lunch(nth);
            for (from, until, pause) in
                [(opens, leaves, None), (leaves, returns, Some("Lunch")), (returns, closes, None)]
            {
                let (length_ms, pause) = ((until - from) * MINUTE_MS, pause.map(str::to_owned));
                self.note(at(until), agent, QueueEntry::Presence { length_ms, pause });
            }
        }
        let mut arrivals = Vec::from_iter((0..maker.random.between(35, 60)).map(|_| {
            let hour = maker.random.weighted(HOURS.into_iter().zip(0_u64..)).unwrap_or(0);
            at(opens + hour * 60).plus_ms(maker.random.between(0, 3_600_000).into())
        }));
        arrivals.sort();
        for start in arrivals {
            for (nth, free_at) in self.free_at.iter_mut().enumerate() {
                let [leaves, returns] = lunch(nth).map(at);
                *free_at = if start >= leaves { returns.max(*free_at) } else { *free_at };
            }
            self.add_call(maker, start);
        }
    }

    /// The agent who is free first takes the call, unless the caller gives up before.
    fn add_call(&mut self, maker: &mut CallMaker<'_>, start: ClusterTime) -> Option<()> {
        let (agent, free_at) = AGENTS.into_iter().zip(&mut self.free_at).min_by_key(|(_, at)| **at)?;
        let (from, dialled) = (maker.outside_party()?, maker.random.weighted(DIDS.into_iter())?);
        let needed_s = u32::try_from(free_at.since_ms(start) / 1_000).ok()? + maker.random.between(3, 14);
        let wait_s = needed_s.min(maker.random.between(5, 300));
        let agent = maker.view.extension(self.tenant, agent).filter(|_| wait_s == needed_s);
        let (number, name) = agent.map_or((dialled, ""), |own| (&own.number, &own.name));
        let mut call = QueueCall {
            queue: QUEUE.to_owned(),
            caller: from.number.clone(),
            dialled: dialled.to_owned(),
            ..QueueCall::default()
        };
        let to = Party { number: number.to_owned(), name: name.to_owned() };
        let mut cdr = maker.unanswered(self.tenant, CallDirection::Inbound, (from, to), start);
        (call.id, call.call, call.interaction, call.waited_ms) =
            (start.0, cdr.call, cdr.interaction, u64::from(wait_s) * 1_000);
        (cdr.duration_s, cdr.end) = (wait_s, start.plus_ms(call.waited_ms));
        if agent.is_some() {
            let talk_s = maker.random.between(90, 1_100);
            maker.answer(&mut cdr, talk_s);
            (call.talked_ms, call.wrap_up_ms, *free_at) =
                (u64::from(talk_s) * 1_000, WRAP_UP_MS, cdr.end.plus_ms(WRAP_UP_MS));
            call.result = if wait_s <= 20 { QueueResult::InTime } else { QueueResult::Late };
            maker.random.weighted(OUTCOMES.into_iter())?.clone_into(&mut call.outcome);
            call.score = maker
                .random
                .weighted([65, 1, 2, 4, 11, 17].into_iter().zip(0..=5))
                .filter(|score| *score > 0);
        }
        self.note(cdr.end, agent.map_or("", |own| &own.number), QueueEntry::Call(Box::new(call)));
        note_dialled(&mut cdr, dialled);
        self.cdrs.push(cdr);
        Some(())
    }

    fn note(&mut self, at: ClusterTime, agent: &str, entry: QueueEntry) {
        self.log.push(QueueRecord { tenant: self.tenant, at, agent: agent.to_owned(), entry });
    }

    /// The commands that log the agents in or out.
    pub(super) fn logins(&self, is_logged_in: bool) -> Vec<Command> {
        let absence = (!is_logged_in).then_some(Absence::LoggedOut);
        let command = |agent: &str| Command::SetAgentStatus {
            tenant: self.tenant,
            number: agent.to_owned(),
            absence: absence.clone(),
        };
        AGENTS.map(command).into()
    }
}
