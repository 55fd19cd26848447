//! The supervisors of tenants' machines: `Tenants` -> `Tenant` -> calls and registrations.
//!
//! No packet passes through them; they only start, count and restart actors. If a `Tenant` fails, its children's actors
//! stop too, and its replacement restarts them from their slots.

use std::collections::HashMap;
use std::sync::Arc;

use ractor::{Actor, ActorCell, ActorId, ActorProcessingErr, ActorRef, SupervisionEvent};
use tandem_state::TenantId;

use crate::supervision::handle::{Adopt, Supervision};
use crate::supervision::intensity::Intensity;
use crate::supervision::machine_actor::HIBERNATES;
use crate::supervision::registry::Child;

/// The maximum number of restarts of one child within ten seconds.
const RESTARTS_MAX: usize = 5;
const SPAN_MS: u64 = 10_000;

/// The supervisor of all tenants.
pub(crate) struct Tenants;

pub(crate) struct TenantsState {
    supervision: Arc<Supervision>,
    by_id: HashMap<TenantId, ActorRef<Adopt>>,
}

impl Actor for Tenants {
    type Msg = Adopt;
    type State = TenantsState;
    type Arguments = Arc<Supervision>;

    async fn pre_start(
        &self,
        myself: ActorRef<Adopt>,
        supervision: Arc<Supervision>,
    ) -> Result<Self::State, ActorProcessingErr> {
        supervision.set_tenants(myself.clone());
        // After a restart of this supervisor, start an actor for every existing machine.
        for child in supervision.all_children() {
            myself.cast(Adopt(child))?;
        }
        Ok(TenantsState { supervision, by_id: HashMap::new() })
    }

    async fn handle(
        &self,
        myself: ActorRef<Adopt>,
        adopt: Adopt,
        state: &mut Self::State,
    ) -> Result<(), ActorProcessingErr> {
        let tenant = adopt.0.tenant();
        let actor = match state.by_id.get(&tenant) {
            Some(actor) => actor.clone(),
            None => {
                let args = (tenant, Arc::clone(&state.supervision));
                let (actor, _) = Actor::spawn_linked(None, Tenant, args, myself.get_cell()).await?;
                state.by_id.insert(tenant, actor.clone());
                state.supervision.set_tenant(tenant, actor.clone());
                actor
            }
        };
        actor.cast(adopt)?;
        Ok(())
    }

    async fn handle_supervisor_evt(
        &self,
        myself: ActorRef<Adopt>,
        event: SupervisionEvent,
        state: &mut Self::State,
    ) -> Result<(), ActorProcessingErr> {
        let gone = match event {
            SupervisionEvent::ActorFailed(cell, error) => {
                tracing::error!(%error, "a tenant's supervisor failed and will be restarted");
                metrics::counter!("tandem_actor_restarts_total", "kind" => "tenant").increment(1);
                cell.get_id()
            }
            SupervisionEvent::ActorTerminated(cell, ..) => cell.get_id(),
            _ => return Ok(()),
        };
        let lost: Vec<TenantId> =
            state.by_id.iter().filter(|(_, actor)| actor.get_id() == gone).map(|(id, _)| *id).collect();
        for tenant in lost {
            state.by_id.remove(&tenant);
            // This comes before the search, which must find every machine that was sent to the failed supervisor.
            state.supervision.remove_tenant(tenant);
            for child in state.supervision.all_children().into_iter().filter(|child| child.tenant() == tenant)
            {
                myself.cast(Adopt(child))?;
            }
        }
        Ok(())
    }
}

/// The supervisor of one tenant's machines.
pub(crate) struct Tenant;

pub(crate) struct TenantState {
    tenant: TenantId,
    supervision: Arc<Supervision>,
    children: HashMap<ActorId, (Arc<dyn Child>, Intensity)>,
}

impl Actor for Tenant {
    type Msg = Adopt;
    type State = TenantState;
    type Arguments = (TenantId, Arc<Supervision>);

    async fn pre_start(
        &self,
        _myself: ActorRef<Adopt>,
        (tenant, supervision): Self::Arguments,
    ) -> Result<Self::State, ActorProcessingErr> {
        Ok(TenantState { tenant, supervision, children: HashMap::new() })
    }

    async fn handle(
        &self,
        myself: ActorRef<Adopt>,
        Adopt(child): Adopt,
        state: &mut Self::State,
    ) -> Result<(), ActorProcessingErr> {
        // After a supervisor's restart, the search of the registries also finds machines that have asked by themselves.
        if child.actor().is_some_and(|actor| state.children.contains_key(&actor)) {
            return Ok(());
        }
        state.start(&myself, child, Intensity::new(RESTARTS_MAX, SPAN_MS)).await
    }

    async fn handle_supervisor_evt(
        &self,
        myself: ActorRef<Adopt>,
        event: SupervisionEvent,
        state: &mut Self::State,
    ) -> Result<(), ActorProcessingErr> {
        match event {
            SupervisionEvent::ActorTerminated(cell, _, Some(reason)) if reason == HIBERNATES => {
                state.children.remove(&cell.get_id());
                // Most tenants have no running actor most of the time.
                if state.children.is_empty() {
                    state.children.shrink_to_fit();
                }
            }
            SupervisionEvent::ActorTerminated(cell, ..) => state.on_child_finished(&cell),
            SupervisionEvent::ActorFailed(cell, error) => {
                state.on_child_failed(&myself, &cell, &error).await?
            }
            _ => {}
        }
        Ok(())
    }
}

impl TenantState {
    async fn start(
        &mut self,
        myself: &ActorRef<Adopt>,
        child: Arc<dyn Child>,
        intensity: Intensity,
    ) -> Result<(), ActorProcessingErr> {
        let id = child.start(myself.get_cell(), Arc::clone(&self.supervision)).await?;
        self.children.insert(id, (child, intensity));
        Ok(())
    }

    /// Cleans up after a machine that has finished.
    fn on_child_finished(&mut self, cell: &ActorCell) {
        if let Some((child, _)) = self.children.remove(&cell.get_id()) {
            child.on_finished();
        }
    }

    /// Handles a panic: drops the input, saves it as a fixture, and starts a new actor from the previous step. Gives up
    /// after too many panics.
    async fn on_child_failed(
        &mut self,
        myself: &ActorRef<Adopt>,
        cell: &ActorCell,
        error: &ActorProcessingErr,
    ) -> Result<(), ActorProcessingErr> {
        let Some((child, mut intensity)) = self.children.remove(&cell.get_id()) else { return Ok(()) };
        let (kind, name) = (child.kind(), child.name());
        tracing::error!(call = %name, kind, tenant = %self.tenant, %error, "an actor panicked");
        metrics::counter!("tandem_actor_restarts_total", "kind" => kind).increment(1);
        if let Some(poison) = child.take_poison() {
            self.supervision.save_fixture(kind, &name, poison);
        }
        if !intensity.allow(self.supervision.node.now().steady_ms) {
            tracing::error!(alert = "calls_lost", call = %name, kind, "too many panics: giving up on the actor");
            metrics::counter!("tandem_actor_given_up_total").increment(1);
            child.on_given_up();
            return Ok(());
        }
        self.start(myself, child, intensity).await
    }
}
