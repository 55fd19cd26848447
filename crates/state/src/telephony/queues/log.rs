//! The queue log, from which the call centre's reports come: finished queue calls, missed offers and agents' time
//! (decision 0040).
//!
//! A record waits in the state until nothing can change it any more. A tick then moves it to the archive.

use tandem_encoding::Record;

use super::{Presence, Queued, Queues};
use crate::apply::{ApplyStep, Publication};
use crate::calls::{Call, Calls};
use crate::config::Common;
use crate::event::{CallInfo, QueueEventKind};
use crate::ids::{CallId, ClusterTime, InteractionId, TenantId};
use crate::privacy::Person;

/// How long after its end an answered call takes an outcome code, a note or a score.
pub const OPEN_MS: u64 = 15 * 60_000;
/// The most records of one tenant that a tick archives.
const PER_TICK_MAX: usize = 1_000;

/// A record's tenant, the time at which it becomes final, and its place among the records of that time.
pub type OpenKey = (TenantId, ClusterTime, u32);

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct QueueRecord {
    #[n(1)]
    pub tenant: TenantId,
    /// The end of the call, the offer or the span.
    #[n(2)]
    pub at: ClusterTime,
    /// Empty for a call that nobody has answered.
    #[n(3)]
    pub agent: String,
    #[n(4)]
    pub entry: QueueEntry,
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum QueueEntry {
    #[n(1)]
    Call(#[n(1)] Box<QueueCall>),
    /// The agent has not taken an offer of this queue.
    #[n(2)]
    Missed(#[n(1)] String),
    /// The agent was logged in for this long.
    #[n(3)]
    Presence {
        #[n(1)]
        length_ms: u64,
        /// The reason, if the span was a pause.
        #[n(2)]
        pause: Option<String>,
    },
    /// A note on any call, by the record's `agent`. The record has the time of the call's start, so it lasts as long as
    /// the call's CDRs.
    #[n(4, since = 7)]
    Note(#[n(1)] Box<CallNote>),
}

/// A user's note on a call. It replaces that user's earlier note on the call, and an empty one removes it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct CallNote {
    #[n(1)]
    pub interaction: InteractionId,
    #[n(2)]
    pub written_at: ClusterTime,
    /// The author's login or extension, and the name that people see.
    #[n(3)]
    pub author: String,
    #[n(4)]
    pub author_name: String,
    /// The numbers of the call's parties, whose erasure also removes the text.
    #[n(5)]
    pub parties: Vec<String>,
    #[n(6)]
    pub outcome: String,
    #[n(7)]
    pub text: String,
}

/// One caller's stay in one queue.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct QueueCall {
    /// The caller's position, which identifies the stay.
    #[n(1)]
    pub id: u64,
    #[n(2)]
    pub call: CallId,
    #[n(3)]
    pub interaction: InteractionId,
    #[n(4)]
    pub queue: String,
    #[n(5)]
    pub caller: String,
    #[n(6)]
    pub dialled: String,
    #[n(7)]
    pub result: QueueResult,
    #[n(8)]
    pub waited_ms: u64,
    #[n(9)]
    pub talked_ms: u64,
    #[n(10)]
    pub wrap_up_ms: u64,
    /// One of the queue's `outcomes`, or empty.
    #[n(11)]
    pub outcome: String,
    #[n(12)]
    pub note: String,
    /// The caller's key in the survey.
    #[n(13)]
    pub score: Option<u8>,
}

impl QueueCall {
    /// Passes the stay to the party that an attended transfer has connected to the agent, with the number that this
    /// party has dialled.
    pub(super) fn follow_caller(&mut self, calls: &Calls, call: &Call, agent: &str) {
        let bridged = call.bridge.keys().filter_map(|leg| calls.legs().get(leg));
        let (own, peers): (Vec<_>, Vec<_>) = bridged.partition(|leg| leg.stands_for(agent));
        let ([_], [peer]) = (&own[..], &peers[..]) else { return };
        if !peer.is_transfer_link() {
            return;
        }
        self.caller.clone_from(&peer.party.number);
        let related = calls.of_tenant(call.tenant).filter(|other| other.interaction == call.interaction);
        if let Some(first) = related.filter(|other| other.start < call.start).min_by_key(|other| other.start)
        {
            self.dialled = first.dialled().to_owned();
        }
    }
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
pub enum QueueResult {
    #[default]
    #[n(1)]
    Abandoned,
    /// The caller has left for another destination, or was turned away.
    #[n(2)]
    Overflowed,
    /// Answered within the queue's `answer_within`.
    #[n(3)]
    InTime,
    #[n(4)]
    Late,
}

impl QueueResult {
    pub fn is_answered(self) -> bool {
        matches!(self, QueueResult::InTime | QueueResult::Late)
    }
}

impl QueueRecord {
    pub fn call(&self) -> Option<&QueueCall> {
        if let QueueEntry::Call(call) = &self.entry { Some(call) } else { None }
    }

    /// The time by which reports find the record. For a call, it is the arrival.
    pub fn counted_at(&self) -> ClusterTime {
        let length_ms = self.call().map_or(0, |call| call.waited_ms.saturating_add(call.talked_ms));
        ClusterTime(self.at.0.saturating_sub(length_ms))
    }
}

impl Queues {
    /// A tenant's records that are not in the archive yet.
    pub fn open_records(
        &self,
        tenant: TenantId,
    ) -> impl DoubleEndedIterator<Item = (&OpenKey, &QueueRecord)> {
        self.open.range((tenant, ClusterTime(0), 0)..=(tenant, ClusterTime(u64::MAX), u32::MAX))
    }

    /// The spans in which a tenant's agents are at present.
    pub fn open_spans(&self, tenant: TenantId, now: ClusterTime) -> impl Iterator<Item = QueueRecord> {
        self.agents_of(tenant).filter_map(move |(number, _)| self.span(tenant, number, now))
    }

    fn span(&self, tenant: TenantId, number: &str, at: ClusterTime) -> Option<QueueRecord> {
        let agent = self.agents.get(&(tenant, number.to_owned()))?;
        let pause = match agent.counted_as() {
            Presence::Away => return None,
            Presence::Paused(reason) => Some(reason),
            Presence::Available => None,
        };
        let entry = QueueEntry::Presence { length_ms: at.since_ms(agent.logged_until?), pause };
        Some(QueueRecord { tenant, at, agent: number.to_owned(), entry })
    }

    /// Logs an agent's time up to now.
    pub(super) fn end_span(&mut self, tenant: TenantId, number: &str, now: ClusterTime) {
        self.span(tenant, number, now).into_iter().for_each(|record| self.log(record));
        if let Some(agent) = self.agents.get_mut(&(tenant, number.to_owned())) {
            agent.logged_until = agent.logged_until.and(Some(now));
        }
    }

    pub(super) fn log_event(
        &mut self,
        (tenant, info): (TenantId, &CallInfo),
        queued: &Queued,
        at: ClusterTime,
        event: &QueueEventKind,
    ) {
        let Some(draft) = queued.draft.as_deref() else { return };
        let mut log =
            |agent: &str, entry| self.log(QueueRecord { tenant, at, agent: agent.to_owned(), entry });
        let (agent, result, waited_until, wrap_up_ms) = match event {
            QueueEventKind::Missed(by) => {
                return by.iter().for_each(|agent| log(agent, QueueEntry::Missed(queued.queue.clone())));
            }
            QueueEventKind::Served { by, answered, wrap_up_ms } => {
                (by.as_str(), draft.result, *answered, *wrap_up_ms)
            }
            QueueEventKind::Abandoned => ("", QueueResult::Abandoned, at, 0),
            QueueEventKind::Left => ("", QueueResult::Overflowed, at, 0),
            _ => return,
        };
        let (waited_ms, talked_ms) = (waited_until.since_ms(queued.arrival()), at.since_ms(waited_until));
        let (call, interaction) = (info.id, info.interaction);
        let call = QueueCall { call, interaction, result, waited_ms, talked_ms, wrap_up_ms, ..draft.clone() };
        log(agent, QueueEntry::Call(Box::new(call)));
    }

    fn log(&mut self, record: QueueRecord) {
        let is_open = record.call().is_some_and(|call| call.result.is_answered());
        let (tenant, due) = (record.tenant, record.at.plus_ms(if is_open { OPEN_MS } else { 0 }));
        let last = self.open.range((tenant, due, 0)..=(tenant, due, u32::MAX)).next_back();
        let place = last.map_or(0, |((_, _, place), _)| place.saturating_add(1));
        self.open.insert((tenant, due, place), record);
    }

    /// The latest answered call that is still open and matches.
    pub(super) fn open_call(
        &mut self,
        tenant: TenantId,
        matches: impl Fn(&QueueCall) -> bool,
    ) -> Option<&mut QueueCall> {
        let is_meant = |call: &QueueCall| call.result.is_answered() && matches(call);
        let key = *self.open_records(tenant).rfind(|(_, record)| record.call().is_some_and(is_meant))?.0;
        if let QueueEntry::Call(call) = &mut self.open.get_mut(&key)?.entry { Some(call) } else { None }
    }

    /// Archives the records that are final. Those of a staged tenant may still be archived by its other cluster.
    pub(super) fn archive_records(&mut self, common: &Common, step: &mut ApplyStep<'_>) {
        let first_from = |tenant| self.open.range((tenant, ClusterTime(0), 0)..).next().map(|(key, _)| key.0);
        let tenants = std::iter::successors(first_from(TenantId::PROVIDER), |tenant| {
            first_from(TenantId(tenant.0.checked_add(1)?))
        });
        // Cluster time can step back.
        let is_due = |(_, due, _): &OpenKey| !(1..=OPEN_MS).contains(&due.since_ms(step.now));
        let due = tenants.filter(|tenant| !common.is_staged(*tenant)).flat_map(|tenant| {
            self.open_records(tenant).map(|(key, _)| *key).take_while(is_due).take(PER_TICK_MAX)
        });
        for key in Vec::from_iter(due) {
            step.effects.extend(self.open.remove(&key).map(|record| Publication::Queue(Box::new(record))));
        }
    }

    pub(super) fn erase_open_records(&mut self, person: &Person) {
        for key in Vec::from_iter(self.open_records(person.tenant).map(|(key, _)| *key)) {
            self.open.get_mut(&key).map(|record| person.blank_queue_record(record));
        }
    }
}
