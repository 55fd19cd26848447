//! The handle by which a new machine gets its actor, and by which supervisors find all machines after a restart.

use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, PoisonError, RwLock};

use ractor::ActorRef;

use crate::node::LocalNode;
use crate::supervision::machine_actor::Ports;
use crate::supervision::registry::{Child, Children, Member};

/// Panicking inputs kept on disk at most, so that a flood of them can't fill it.
const FIXTURES_MAX: u64 = 100;

/// What both supervisors are told: start an actor for this machine.
pub(crate) struct Adopt(pub(crate) Arc<dyn Child>);

pub(crate) struct Supervision {
    pub(crate) node: Arc<LocalNode>,
    /// One for each kind of machine.
    pub(crate) registries: Vec<Arc<dyn Children>>,
    tenants: RwLock<Option<ActorRef<Adopt>>>,
    fixtures: PathBuf,
    fixtures_kept: AtomicU64,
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
            fixtures_kept: AtomicU64::new(0),
        }
    }

    pub(crate) fn set_tenants(&self, actor: ActorRef<Adopt>) {
        *self.tenants.write().unwrap_or_else(PoisonError::into_inner) = Some(actor);
    }

    /// Has a member of a registry given an actor.
    pub(crate) fn adopt<P: Ports>(&self, member: Member<P>) {
        if let Some(tenants) = self.tenants.read().unwrap_or_else(PoisonError::into_inner).as_ref() {
            let _ = tenants.cast(Adopt(Arc::new(member)));
        }
    }

    /// Every machine that should have an actor.
    pub(crate) fn all_children(&self) -> Vec<Arc<dyn Child>> {
        self.registries.iter().flat_map(|registry| registry.all()).collect()
    }

    /// Keeps a panicking input for the developers, as text; phones' credentials are not in it (they are answered by
    /// the endpoint, before any machine).
    pub(crate) fn keep_fixture(&self, kind: &str, name: &str, poison: String) {
        let count = self.fixtures_kept.fetch_add(1, Ordering::Relaxed);
        if count >= FIXTURES_MAX {
            return;
        }
        let path = self.fixtures.join(format!("{kind}-{name}-{count}.txt"));
        let directory = self.fixtures.clone();
        tokio::task::spawn_blocking(move || {
            let kept = std::fs::create_dir_all(directory).and_then(|()| std::fs::write(&path, poison));
            match kept {
                Ok(()) => tracing::error!(file = %path.display(), "the input of the panic was kept"),
                Err(error) => tracing::error!(%error, "the input of the panic could not be kept"),
            }
        });
    }
}
