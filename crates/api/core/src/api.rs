//! The handlers' shared state, and the API's limits and timeouts.

use std::sync::Arc;
use std::time::Duration;

use metrics_exporter_prometheus::PrometheusHandle;
use tandem_cluster::Cluster;
use tandem_integrations::Egress;
use tandem_integrations::turn::Turn;
use tandem_state::State;
use tokio::sync::{Semaphore, watch};

use crate::audit_queue::AuditQueue;
use crate::connections::ClientPool;
use crate::freshness::ConsistentReads;
use crate::importer::Importer;
use crate::liveness::Liveness;
use crate::login::LoginThrottle;
use crate::mailer::Mailer;
use crate::manual::Manual;
use crate::password_link::LinkLimits;
use crate::problem::Problem;
use crate::proxies::TrustedProxies;
use crate::shares::{PoolSizes, Pools};
use crate::suppliers::{NoSuppliers, Suppliers};
use crate::switch::Switch;

/// Limits and timeouts of the API on one node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    /// Maximum concurrent connections. When full, the client that has the most loses one.
    pub connections_max: usize,
    /// Maximum concurrent event streams. When full, the token that has the most loses one.
    pub streams_max: usize,
    /// Time allowed for receiving a request's headers.
    pub header_timeout: Duration,
    /// Time allowed for handling a request. Does not apply to streams.
    pub request_timeout: Duration,
    /// Maximum wait for a Raft log position to be applied.
    pub wait_timeout: Duration,
    /// An event stream is closed if its client reads nothing for this long.
    pub stream_stall: Duration,
    /// Interval of the keep-alive comments on an idle event stream.
    pub heartbeat: Duration,
    /// Maximum size of an operator's request body that may hold a provider's whole configuration.
    pub operator_body_bytes_max: usize,
    /// Maximum concurrent backups. Each keeps a view of the state, and needs 64 MiB to derive its key.
    pub backups_max: usize,
    /// The tenants' shares of memory and threads.
    pub pools: PoolSizes,
}

impl Default for Limits {
    fn default() -> Limits {
        Limits {
            connections_max: 1024,
            streams_max: 256,
            header_timeout: Duration::from_secs(10),
            request_timeout: Duration::from_secs(30),
            wait_timeout: Duration::from_secs(5),
            stream_stall: Duration::from_secs(20),
            heartbeat: Duration::from_secs(10),
            operator_body_bytes_max: 512 * 1024 * 1024,
            backups_max: 2,
            pools: PoolSizes::default(),
        }
    }
}

/// The handlers' shared state. Clones share it.
#[derive(Clone)]
pub struct Api {
    pub cluster: Cluster,
    pub switch: Arc<dyn Switch>,
    pub egress: Egress,
    pub mailer: Arc<dyn Mailer>,
    pub suppliers: Arc<dyn Suppliers>,
    pub importer: Option<Arc<dyn Importer>>,
    /// One import runs at a time.
    pub imports: Arc<Semaphore>,
    pub prometheus: PrometheusHandle,
    pub metrics_access: crate::metrics_access::MetricsAccess,
    pub(crate) manual: Arc<Manual>,
    pub proxies: TrustedProxies,
    pub turn: Option<Arc<Turn>>,
    pub limits: Limits,
    pub streams: Arc<ClientPool<String>>,
    /// Each user's console has a chat stream. They have their own pool, so that they evict no other stream.
    pub chat_streams: Arc<ClientPool<String>>,
    pub liveness: Arc<Liveness>,
    pub audit_queue: Arc<AuditQueue>,
    pub login_throttle: Arc<LoginThrottle>,
    pub link_limits: Arc<LinkLimits>,
    pub backups: Arc<Semaphore>,
    pub pools: Arc<Pools>,
    consistent_reads: Arc<ConsistentReads>,
    stopping: Arc<watch::Sender<bool>>,
}

impl Api {
    /// Creates the API for a running node. `prometheus` renders `/metrics`.
    pub fn new(
        egress: Egress,
        switch: Arc<dyn Switch>,
        mailer: Arc<dyn Mailer>,
        prometheus: PrometheusHandle,
        limits: Limits,
    ) -> Api {
        let cluster = egress.cluster().clone();
        crate::workers::set_sizes(limits.pools.workers);
        Api {
            egress,
            liveness: Arc::default(),
            audit_queue: Arc::default(),
            login_throttle: Arc::default(),
            link_limits: Arc::default(),
            consistent_reads: Arc::default(),
            streams: ClientPool::new(limits.streams_max),
            chat_streams: ClientPool::new(limits.streams_max),
            backups: Arc::new(Semaphore::new(limits.backups_max)),
            pools: Arc::new(Pools::new(&limits.pools)),
            stopping: Arc::new(watch::Sender::new(false)),
            cluster,
            switch,
            mailer,
            suppliers: Arc::new(NoSuppliers),
            importer: None,
            imports: Arc::new(Semaphore::new(1)),
            metrics_access: Default::default(),
            manual: Arc::default(),
            proxies: TrustedProxies::default(),
            turn: None,
            prometheus,
            limits,
        }
    }

    /// Serves the manual's site from the first of these folders that has it.
    #[must_use]
    pub fn with_manual(self, folders: Vec<std::path::PathBuf>) -> Api {
        Api { manual: Arc::new(Manual(folders)), ..self }
    }

    /// Believes what the reverse proxies in these networks say about their clients.
    #[must_use]
    pub fn with_trusted_proxies(self, networks: &[tandem_state::config::Network]) -> Api {
        Api { proxies: TrustedProxies::new(networks), ..self }
    }

    /// Sets the token for `/metrics`.
    #[must_use]
    pub fn with_metrics_access(self, metrics_access: crate::metrics_access::MetricsAccess) -> Api {
        Api { metrics_access, ..self }
    }

    /// Sets the TURN servers that browsers get.
    #[must_use]
    pub fn with_turn(self, turn: Option<Arc<Turn>>) -> Api {
        Api { turn, ..self }
    }

    /// Lets the API search for numbers at suppliers.
    #[must_use]
    pub fn with_suppliers(self, suppliers: Arc<dyn Suppliers>) -> Api {
        Api { suppliers, ..self }
    }

    /// Lets the API import uploads from other systems.
    #[must_use]
    pub fn with_importer(self, importer: Arc<dyn Importer>) -> Api {
        Api { importer: Some(importer), ..self }
    }

    /// Closes the event streams and the listener, and makes `/readyz` fail. Requests in progress are completed.
    pub fn stop(&self) {
        self.stopping.send_replace(true);
    }

    /// Returns a view with every write that any node has acknowledged so far. Used before rejecting an unknown token or
    /// device, because this node may lag.
    pub async fn consistent_view(&self) -> Result<Arc<State>, Problem> {
        self.consistent_reads.view(self).await
    }

    pub fn is_stopping(&self) -> bool {
        *self.stopping.borrow()
    }

    /// Returns once [`Api::stop`] was called.
    pub async fn stopped(&self) {
        let _ = self.stopping.subscribe().wait_for(|stopping| *stopping).await;
    }
}

/// The extractor for the shared [`Api`] state.
pub type Shared = axum::extract::State<Api>;
