//! Call queues (ACD): callers, agents, distribution and statistics.

pub(crate) mod distribution;
pub(crate) mod members;
pub(crate) mod queue;
pub(crate) mod statistics;

use imbl::OrdMap;

use crate::calls::Call;
use crate::config::{Common, Kind, ScheduledCall};
use crate::ids::{CallId, ClusterTime, TenantId};
use crate::privacy::Person;
use crate::tables::{Owner, ResourceChange, State, Subject, subject_tables};
use tandem_encoding::Record;

pub use members::{Absence, Agent, AgentState, QueueStage, QueueStats, Queued, StatsSubject};

subject_tables! {
    /// The replicated tables of queues.
    pub struct Queues {
        stored {
            /// Agent status, by tenant and extension.
            16 agents: OrdMap<(TenantId, String), Agent> => Owner::Key(|tenant| (tenant, String::new())),
            /// Hourly queue and agent statistics, by tenant and start of the hour.
            17 statistics: OrdMap<(TenantId, ClusterTime, StatsSubject), QueueStats>
                => Owner::Key(|tenant| (tenant, ClusterTime(0), StatsSubject::FIRST)),
        }
        derived {
            /// Waiting callers that are not currently offered to an agent, by tenant, queue and position.
            waiting: OrdMap<(TenantId, String, u64), CallId>,
            /// The call that is offered to each ringing agent.
            offers: OrdMap<(TenantId, String), CallId>,
        }
        head {
            /// The last position assigned in any queue. Positions are never reused.
            last_position: u64,
        }
    }
}

impl Subject for Queues {
    fn follow_resource(&mut self, _: &Common, change: ResourceChange<'_>) {
        if change.removes(Kind::Extension) {
            self.agents.remove(&(change.owner, change.key.to_owned()));
        }
    }

    fn removal_blocker(&self, _: &State, _: TenantId, _: Kind, _: &str) -> Option<String> {
        None
    }

    fn erase(&mut self, _: &Common, _: &Person) {}

    fn shift_times(&mut self, _: &Common, by_ms: i64) {
        self.agents.shift_times(by_ms);
    }
}

impl Common {
    /// The tenant's pending queue callbacks: callers who hung up and keep their positions.
    pub fn callbacks(&self, tenant: TenantId) -> impl Iterator<Item = &ScheduledCall> {
        let first = (tenant, ScheduledCall::CALLBACK_MARK.to_string());
        let rows = self.config().appointments.range(first..).take_while(move |((of, _), _)| *of == tenant);
        rows.map(|(_, one)| &**one)
    }
}

impl Queues {
    /// Adds a queued call to the `waiting` or `offers` index.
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
            QueueStage::Served(..) | QueueStage::TurnedAway(_) => {}
        }
    }

    pub(crate) fn unindex_queued(&mut self, call: &Call) {
        let Some(queued) = &call.queued else { return };
        self.waiting.remove(&(call.tenant, queued.queue.clone(), queued.position));
        if let QueueStage::Offered(to) = &queued.stage {
            for one in to {
                self.offers.remove(&(call.tenant, one.clone()));
            }
        }
    }
}

impl Queues {
    pub(crate) fn clear_index(&mut self) {
        (self.waiting, self.offers) = (OrdMap::new(), OrdMap::new());
    }
}
