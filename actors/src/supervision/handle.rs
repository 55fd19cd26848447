//! The handle that starts an actor for a new machine, and that lets supervisors find all machines after a restart.

use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, PoisonError, RwLock};

use ractor::ActorRef;

use crate::node::LocalNode;
use crate::supervision::machine_actor::Ports;
use crate::supervision::registry::{Child, Children, Member};

/// The maximum number of panicking inputs saved, so that a flood of them cannot fill the disk.
const FIXTURES_MAX: u64 = 100;

/// Asks `Tenants`, and then a `Tenant`, to start an actor for this machine.
pub(crate) struct Adopt(pub(crate) Arc<dyn Child>);

pub(crate) struct Supervision {
    pub(crate) node: Arc<LocalNode>,
    /// One for each kind of machine.
    pub(crate) registries: Vec<Arc<dyn Children>>,
    tenants: RwLock<Option<ActorRef<Adopt>>>,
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
            fixtures,
            fixtures_saved: AtomicU64::new(0),
        }
    }

    pub(crate) fn set_tenants(&self, actor: ActorRef<Adopt>) {
        *self.tenants.write().unwrap_or_else(PoisonError::into_inner) = Some(actor);
    }

    /// Starts an actor for a member of a registry.
    pub(crate) fn adopt<P: Ports>(&self, member: Member<P>) {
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
