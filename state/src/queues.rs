//! Call queues (ACD): callers, agents, distribution and statistics.

pub(crate) mod distribution;
pub(crate) mod members;
pub(crate) mod queue;
pub(crate) mod statistics;

use imbl::OrdMap;

use crate::calls::Call;
use crate::config::Appointment;
use crate::ids::{CallId, ClusterTime, TenantId};
use crate::tables::State;

pub use members::{Absence, Agent, AgentState, QueueFigures, QueueStage, Queued, Subject};

/// The replicated tables of queues.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct QueueTables {
    /// Who serves queues, and what is known of him, by tenant and extension.
    pub agents: OrdMap<(TenantId, String), Agent>,
    /// What queues and agents did, by tenant and the hour's beginning.
    pub statistics: OrdMap<(TenantId, ClusterTime, Subject), QueueFigures>,
    /// Places in queues are never given twice.
    pub last_position: u64,
    /// Derived: callers for whom nobody has had time yet, by tenant, queue and place.
    pub waiting: OrdMap<(TenantId, String, u64), CallId>,
    /// Derived: whom queues ring, and for which call.
    pub offers: OrdMap<(TenantId, String), CallId>,
}

impl State {
    /// Those who have left a queue of a tenant and keep their places.
    pub fn callbacks(&self, tenant: TenantId) -> impl Iterator<Item = &Appointment> {
        let first = (tenant, Appointment::IN_QUEUE.to_string());
        let rows = self.config.appointments.range(first..).take_while(move |((of, _), _)| *of == tenant);
        rows.map(|(_, one)| &**one)
    }

    /// Makes of a caller in a queue what the queue's agents and its other callers have to know.
    pub(crate) fn queue(&mut self, call: &Call) {
        let Some(queued) = &call.queued else { return };
        match &queued.stage {
            QueueStage::Waits => {
                self.queues.waiting.insert((call.tenant, queued.queue.clone(), queued.place), call.id);
            }
            QueueStage::Offered(to) => {
                for one in to {
                    self.queues.offers.insert((call.tenant, one.clone()), call.id);
                }
            }
            QueueStage::Served(..) | QueueStage::Over(_) => {}
        }
    }

    pub(crate) fn queue_no_more(&mut self, call: &Call) {
        let Some(queued) = &call.queued else { return };
        self.queues.waiting.remove(&(call.tenant, queued.queue.clone(), queued.place));
        if let QueueStage::Offered(to) = &queued.stage {
            for one in to {
                self.queues.offers.remove(&(call.tenant, one.clone()));
            }
        }
    }
}
