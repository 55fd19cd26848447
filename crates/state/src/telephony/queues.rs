//! Call queues (ACD): callers, agents, distribution and statistics.

mod action;
mod audience;
pub(crate) mod destinations;
pub(crate) mod distribution;
pub(crate) mod legacy;
pub mod log;
pub(crate) mod members;
mod misses;
pub mod mobiles;
mod offers;
mod old_system;
pub mod presence;
pub(crate) mod queue;
pub(crate) mod statistics;
pub(crate) mod unavailable;
mod workplace;

use std::collections::BTreeMap;

use crate::calls::{Call, Calls};
use crate::config::{Common, Kind, ScheduledCall};
use crate::ids::{CallId, ClusterTime, TenantId};
use crate::privacy::Person;
use crate::tables::{OrdMap, Owner, ResourceChange, State, Subject, subject_tables};
use tandem_callflow::QueueStep;
use tandem_encoding::Record;

pub use action::{QueueAction, QueueLogin};
pub use audience::{DisplayLink, ReportMail, ReportPeriod};
pub use members::{Absence, Agent, AgentState, Presence, QueueStage, QueueStats, Queued, StatsSubject};
pub use workplace::QueueThresholds;

/// A caller's position has the order of arrival in this many low bits, and the priority above them.
const ARRIVAL_BITS: u32 = 56;

subject_tables! {
    /// The replicated tables of queues.
    pub struct Queues {
        stored {
            /// Agent status, by tenant and extension.
            16 agents: OrdMap<(TenantId, String), Agent> =>
                Owner::Key(|tenant| (tenant, String::new())),
                Bound::Follows(Share::Extensions),
                Travel::ArchiveAndTrash(Restore::Backup);
            /// Hourly queue and agent statistics, by tenant and start of the hour.
            17 statistics: OrdMap<(TenantId, ClusterTime, StatsSubject), QueueStats> =>
                Owner::Key(|tenant| (tenant, ClusterTime(0), StatsSubject::FIRST)),
                Bound::Follows(Share::Queues),
                Travel::ArchiveAndTrash(Restore::Backup);
            /// The records of the queue log that are not in the archive yet.
            67 open: OrdMap<log::OpenKey, log::QueueRecord> =>
                Owner::Key(|tenant| (tenant, ClusterTime(0), 0)),
                Bound::Rule("a queue call stays for 15 minutes, and other records until the next tick"),
                Travel::ArchiveAndTrash(Restore::Backup);
            /// The mailed reports, by tenant and user.
            68 report_mails: OrdMap<(TenantId, String), ReportMail> =>
                Owner::Key(|tenant| (tenant, String::new())),
                Bound::Follows(Share::Users),
                Travel::ArchiveAndTrash(Restore::Backup);
            /// The wallboard's display links, by tenant and ID.
            69 displays: OrdMap<(TenantId, String), DisplayLink> =>
                Owner::Key(|tenant| (tenant, String::new())),
                Bound::Rule("a tenant has at most DISPLAYS_MAX"),
                Travel::Archive(Restore::Backup, "the rows are credentials");
        }
        derived {
            /// Waiting callers that are not currently offered to an agent, by tenant, queue and position.
            waiting: OrdMap<(TenantId, String, u64), CallId>,
            /// The call that is offered to each ringing agent.
            offers: OrdMap<(TenantId, String), CallId>,
            /// Answered callers, by tenant, agent and position.
            served: OrdMap<(TenantId, String, u64), CallId>,
        }
        head {
            /// The number of callers that have joined any queue. Positions are never reused.
            last_position: u64,
        }
    }
}

impl Subject for Queues {
    fn follow_resource(&mut self, common: &Common, change: ResourceChange<'_>) {
        if change.kind == Kind::Queue {
            self.sync_available_time(common, change.owner);
        }
        if change.removes(Kind::User) {
            self.report_mails.remove(&(change.owner, change.key.to_owned()));
        }
        if change.removes(Kind::Extension) {
            self.agents.remove(&(change.owner, change.key.to_owned()));
        }
    }

    fn removal_blocker(&self, _: &State, _: TenantId, _: Kind, _: &str) -> Option<String> {
        None
    }

    fn erase(&mut self, _: &Common, person: &Person) {
        self.erase_open_records(person);
    }

    fn shift_times(&mut self, _: &Common, by_ms: i64) {
        self.agents.shift_times(by_ms);
    }
}

impl Common {
    /// The tenant's pending queue callbacks: callers who hung up and keep their positions.
    pub fn callbacks(&self, tenant: TenantId) -> impl Iterator<Item = &ScheduledCall> {
        let first = (tenant, ScheduledCall::CALLBACK_MARK.to_string());
        let rows = self.config().appointments.range(first..).take_while(move |((of, _), _)| *of == tenant);
        rows.map(|(_, one)| one)
    }
}

impl Queues {
    /// Whether an agent of the queue has logged out neither of it nor of all queues.
    pub fn is_logged_in(&self, tenant: TenantId, queue: &str, agent: &str) -> bool {
        self.agents.get(&(tenant, agent.to_owned())).is_none_or(|status| {
            status.absence != Some(Absence::LoggedOut)
                && !status.logged_out_of.iter().any(|left| left == queue)
        })
    }

    /// The position of the caller who joins a queue next with this priority.
    pub fn next_position(&self, common: &Common, priority: u32) -> u64 {
        let rank = QueueStep::PRIORITY_MAX.saturating_sub(priority);
        let rank = if legacy::ignores_priority(common) { 0 } else { u64::from(rank) };
        (rank << ARRIVAL_BITS) | self.last_position.saturating_add(1)
    }

    /// Whether a caller has been given this position.
    pub(crate) fn has_assigned(&self, position: u64) -> bool {
        position % (1 << ARRIVAL_BITS) <= self.last_position
    }

    /// The place in line, from 1, of the caller with this position, or of one who joins next. Pending callbacks count.
    pub fn place_in_line(
        &self,
        common: &Common,
        tenant: TenantId,
        queue: &str,
        position: Option<u64>,
    ) -> u32 {
        let is_ahead =
            |other: &&Queued| other.queue == queue && position.is_none_or(|own| other.position < own);
        let callbacks = common.callbacks(tenant).filter_map(|one| Some(&one.callback.as_deref()?.queued));
        let callbacks = u32::try_from(callbacks.filter(is_ahead).count()).unwrap_or(u32::MAX);
        self.waiting_before(tenant, queue, position).saturating_add(callbacks).saturating_add(1)
    }

    /// The tenants with waiting callers in which an agent's wrap-up or backoff ends later than `after` and no later than
    /// `until`, each with the first such time. Empty until the cluster accepts [`crate::Command::OfferCalls`].
    pub fn awaiting_wrap_up(
        &self,
        common: &Common,
        after: ClusterTime,
        until: ClusterTime,
    ) -> BTreeMap<TenantId, ClusterTime> {
        if legacy::predates_offer_calls(common) {
            return BTreeMap::new();
        }
        let first_end = |tenant| {
            let ends = self.agents_of(tenant).map(|(_, agent)| agent.wrap_up_until);
            Some((tenant, ends.filter(|end| after < *end && *end <= until).min()?))
        };
        self.tenants_with_callers().filter_map(first_end).collect()
    }

    /// Gives out no position that the other tables have given out.
    pub(crate) fn continue_positions(&mut self, other: &Queues) {
        self.last_position = self.last_position.max(other.last_position);
    }

    /// The tenants that have a caller without an offer.
    fn tenants_with_callers(&self) -> impl Iterator<Item = TenantId> {
        let first_from = move |tenant: TenantId| {
            self.waiting.range((tenant, String::new(), 0)..).next().map(|((tenant, _, _), _)| *tenant)
        };
        std::iter::successors(first_from(TenantId::PROVIDER), move |tenant| {
            first_from(TenantId(tenant.0.checked_add(1)?))
        })
    }

    fn agents_of(&self, tenant: TenantId) -> impl Iterator<Item = (&String, &Agent)> {
        let rows = self.agents.range((tenant, String::new())..).take_while(move |((of, _), _)| *of == tenant);
        rows.map(|((_, number), agent)| (number, agent))
    }

    /// Adds a queued call to the index of its stage.
    pub(crate) fn index_queued(&mut self, call: &Call) {
        let Some(queued) = &call.queued else { return };
        match &queued.stage {
            QueueStage::Waiting => {
                self.waiting.insert((call.tenant, queued.queue.clone(), queued.position), call.id);
            }
            QueueStage::Offered(to) => {
                for one in to {
                    self.offers.insert((call.tenant, one.clone()), call.id);
                }
            }
            QueueStage::Served(by, _) => {
                self.served.insert((call.tenant, by.clone(), queued.position), call.id);
            }
            QueueStage::TurnedAway(_) => {}
        }
    }

    /// Whether the agent's end of a link is gone, while the caller's end has yet to start the wrap-up.
    fn is_parting(&self, calls: &Calls, tenant: TenantId, agent: &str) -> bool {
        let served = self.served.range((tenant, agent.to_owned(), 0)..=(tenant, agent.to_owned(), u64::MAX));
        served.filter_map(|(_, id)| calls.active().get(id)).any(|call| !calls.conversation(call).is_whole())
    }

    pub(crate) fn unindex_queued(&mut self, call: &Call) {
        let Some(queued) = &call.queued else { return };
        self.waiting.remove(&(call.tenant, queued.queue.clone(), queued.position));
        match &queued.stage {
            QueueStage::Offered(to) => {
                for one in to {
                    self.offers.remove(&(call.tenant, one.clone()));
                }
            }
            QueueStage::Served(by, _) => {
                self.served.remove(&(call.tenant, by.clone(), queued.position));
            }
            QueueStage::Waiting | QueueStage::TurnedAway(_) => {}
        }
    }
}

impl Queues {
    pub(crate) fn clear_index(&mut self) {
        (self.waiting, self.offers, self.served) = Default::default();
    }
}
