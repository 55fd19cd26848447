//! The handle that starts an actor for a new machine, and that lets supervisors find all machines after a restart.

use std::collections::HashMap;
use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, PoisonError, RwLock};

use ractor::ActorRef;
use tandem_state::TenantId;

use crate::node::LocalNode;
use crate::supervision::machine_actor::Ports;
use crate::supervision::registry::{Child, Children, Member};

/// The maximum number of panicking inputs saved, so that a flood of them cannot fill the disk.
const FIXTURES_MAX: u64 = 100;

/// Asks a `Tenant` to start an actor for this machine. It goes through `Tenants` if that `Tenant` is not running.
pub(crate) struct Adopt(pub(crate) Arc<dyn Child>);

pub(crate) struct Supervision {
    pub(crate) node: Arc<LocalNode>,
    /// One for each kind of machine.
    pub(crate) registries: Vec<Arc<dyn Children>>,
    tenants: RwLock<Option<ActorRef<Adopt>>>,
    /// The latest supervisor of each tenant, which may have stopped.
    by_tenant: RwLock<HashMap<TenantId, ActorRef<Adopt>>>,
    fixtures: PathBuf,
    fixtures_saved: AtomicU64,
}

impl Supervision {
    /// Inputs that cause a panic are saved in `fixtures`.
    pub(crate) fn new(
        node: Arc<LocalNode>,
        registries: Vec<Arc<dyn Children>>,
        fixtures: PathBuf,
    ) -> Supervision {
        Supervision {
            node,
            registries,
            tenants: RwLock::default(),
            by_tenant: RwLock::default(),
            fixtures,
            fixtures_saved: AtomicU64::new(0),
        }
    }

    pub(crate) fn set_tenants(&self, actor: ActorRef<Adopt>) {
        *self.tenants.write().unwrap_or_else(PoisonError::into_inner) = Some(actor);
        self.by_tenant.write().unwrap_or_else(PoisonError::into_inner).clear();
    }

    pub(crate) fn set_tenant(&self, tenant: TenantId, actor: ActorRef<Adopt>) {
        self.by_tenant.write().unwrap_or_else(PoisonError::into_inner).insert(tenant, actor);
    }

    pub(crate) fn remove_tenant(&self, tenant: TenantId) {
        self.by_tenant.write().unwrap_or_else(PoisonError::into_inner).remove(&tenant);
    }

    /// Starts an actor for a member of a registry. If its supervisor has failed, the replacement finds it there.
    pub(crate) fn adopt<P: Ports>(&self, member: Member<P>) {
        let tenant = member.ports.tenant();
        if let Some(supervisor) = self.by_tenant.read().unwrap_or_else(PoisonError::into_inner).get(&tenant) {
            let _ = supervisor.cast(Adopt(Arc::new(member)));
            return;
        }
        if let Some(tenants) = self.tenants.read().unwrap_or_else(PoisonError::into_inner).as_ref() {
            let _ = tenants.cast(Adopt(Arc::new(member)));
        }
    }

    /// Every machine that should have an actor.
    pub(crate) fn all_children(&self) -> Vec<Arc<dyn Child>> {
        self.registries.iter().flat_map(|registry| registry.all()).collect()
    }

    /// Saves a panicking input as text, for debugging. It contains no credentials, because the endpoint authenticates a
    /// request before any machine sees it.
    pub(crate) fn save_fixture(&self, kind: &str, name: &str, poison: String) {
        let count = self.fixtures_saved.fetch_add(1, Ordering::Relaxed);
        if count >= FIXTURES_MAX {
            return;
        }
        let path = self.fixtures.join(format!("{kind}-{name}-{count}.txt"));
        let directory = self.fixtures.clone();
        tokio::task::spawn_blocking(move || {
            let saved = std::fs::create_dir_all(directory).and_then(|()| std::fs::write(&path, poison));
            match saved {
                Ok(()) => tracing::error!(file = %path.display(), "saved the input that caused the panic"),
                Err(error) => tracing::error!(%error, "cannot save the input that caused the panic"),
            }
        });
    }
}
