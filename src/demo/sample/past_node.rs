//! The first node of a new cluster, run in this process without SIP and with its clock in the past.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use metrics_exporter_prometheus::PrometheusBuilder;
use serde_json::Value;
use tandem_api::{Api, Limits, NoSwitch};
use tandem_cluster::{Cluster, set_wall_clock_offset};
use tandem_integrations::Egress;
use tandem_state::tables::NEWEST_APPLY_VERSION;
use tandem_state::{ClusterTime, Command, Principal};
use tokio::net::TcpListener;
use tokio::task::JoinSet;

use crate::client::Client;
use crate::config::Config;
use crate::demo::layout::Layout;
use crate::demo::poll_until;
use crate::node::mailer::RelayMailer;
use crate::node::{first_token, node_config};

/// The time limit for the node's start.
const WAIT_MAX: Duration = Duration::from_secs(30);
/// A shorter gap is not worth a step.
const STEP_MIN_MS: u64 = 10_000;

#[derive(Clone)]
pub(super) struct PastNode {
    pub(super) cluster: Cluster,
}

impl PastNode {
    /// Starts the node at the time `at`, and commits the first operator token.
    pub(super) async fn start(layout: &Layout, at: ClusterTime) -> anyhow::Result<PastNode> {
        let config = Config::load(&layout.first()?.config())?;
        set_clock(at)?;
        let cluster = Cluster::start(node_config(&config)).await?;
        ensure!(cluster.announced(WAIT_MAX).await, "the node did not start");
        ensure!(cluster.view().config().tenants.is_empty(), "the cluster is not new");
        let is_current = async || (cluster.view().apply_version == NEWEST_APPLY_VERSION).then_some(());
        poll_until(Instant::now() + WAIT_MAX, "the newest state machine version is not active", is_current)
            .await?;
        first_token::commit(config, cluster.clone()).await;
        Ok(PastNode { cluster })
    }

    /// Applies configuration files through the API, which listens on a free loopback port meanwhile.
    pub(super) async fn apply(&self, layout: &Layout, token: &str, files: &[Value]) -> anyhow::Result<()> {
        let listener = TcpListener::bind((layout.host(1)?, 0)).await?;
        let client = Client::new(&format!("http://{}", listener.local_addr()?), token.to_owned())?;
        let metrics = PrometheusBuilder::new().build_recorder().handle();
        let egress = Egress::new(self.cluster.clone());
        let mailer = Arc::new(RelayMailer(egress.clone()));
        let api = Api::new(egress, Arc::new(NoSwitch), mailer, metrics, Limits::default());
        tokio::spawn(tandem_api::serve(api.clone(), listener, None));
        for file in files {
            client.post::<Value>("/v1/config", &[], file).await.context("cannot apply the configuration")?;
        }
        api.stop();
        Ok(())
    }

    /// Moves cluster time forward to `at`, unless it is nearly there.
    pub(super) async fn advance_to(&self, at: ClusterTime) -> anyhow::Result<()> {
        if at.since_ms(self.cluster.view().time) < STEP_MIN_MS {
            return Ok(());
        }
        set_clock(at)?;
        self.commit(self.principal(), Command::StepTime { to: at }).await
    }

    pub(super) fn principal(&self) -> Principal {
        Principal::Node(self.cluster.node_id())
    }

    pub(super) async fn commit(&self, principal: Principal, command: Command) -> anyhow::Result<()> {
        self.cluster.propose(principal, None, command).await?.outcome?;
        Ok(())
    }

    /// Commits the commands concurrently, so that they share Raft log entries.
    pub(super) async fn commit_all(&self, commands: Vec<Command>) -> anyhow::Result<()> {
        let mut pending = JoinSet::new();
        for command in commands {
            let node = self.clone();
            pending.spawn(async move { node.commit(node.principal(), command).await });
        }
        while let Some(committed) = pending.join_next().await {
            committed??;
        }
        Ok(())
    }
}

fn set_clock(at: ClusterTime) -> anyhow::Result<()> {
    set_wall_clock_offset(i64::try_from(at.0)? - jiff::Timestamp::now().as_millisecond());
    Ok(())
}
