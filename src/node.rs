//! The lifecycle of a node, which is two processes: a [`watchdog`] and the worker that it starts.
//!
//! The worker starts in this order: logging, open-files limit, cluster (which locks the data directory), PID file,
//! switch, API. Shutdown is the reverse: refuse new work, hand over or end calls, close files.

mod buffer_check;
mod certificate;
mod config_check;
mod descriptor_table;
mod family_check;
#[cfg(feature = "faults")]
mod faults;
mod fax_check;
pub(crate) mod first_token;
mod g729_check;
mod importer;
mod last_addresses;
mod limits;
mod logs;
pub(crate) mod mailer;
mod metrics_access;
mod nat_check;
mod notify;
pub(crate) mod pid;
mod public_side;
pub(crate) mod requests;
mod rtp_check;
pub(crate) mod rtp_kernel;
mod secret_file;
pub(crate) mod signals;
mod suppliers;
mod switch;
mod turn;
mod watchdog;

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use metrics_exporter_prometheus::{Matcher, PrometheusBuilder, PrometheusHandle};
use tandem_actors::{ServiceAddresses, Services};
use tandem_api::{Api, Limits};
use tandem_cluster::{Cluster, NodeConfig, Reach, StartError, Timing, bind_with_retry};
use tandem_integrations::Egress;
use tandem_state::Role;
use tandem_transport::outside;
use tokio::net::TcpListener;

use crate::config::{Config, Mover};
use crate::failure::{for_good, refused};
use crate::node::limits::FileBudget;
use crate::node::signals::Signals;

/// The interval of the Prometheus recorder's upkeep.
const UPKEEP_INTERVAL: Duration = Duration::from_secs(5);

/// Runs a node until a signal stops it. This process is the watchdog, or the worker if `guarded_by` is set.
pub(crate) fn run(config: &Path, log_json: bool, guarded_by: Option<u32>) -> anyhow::Result<()> {
    // The kernel would fill the gaps that the allocator has released (decision 0141). The worker inherits this.
    let _ = rustix::thread::disable_transparent_huge_pages(true);
    let Some(watchdog_pid) = guarded_by else { return watchdog::run(config, log_json) };
    watchdog::bind_to_watchdog(watchdog_pid)?;
    check_unwinding();
    let config = Config::load(config)?;
    logs::start(log_json)?;
    let files = limits::raise_open_files();
    descriptor_table::grow(files);
    tracing::info!(
        node = config.name,
        site = config.site,
        files,
        version = env!("CARGO_PKG_VERSION"),
        commit = crate::version::commit(),
        "starting"
    );
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
    let done = runtime.block_on(serve(&config, FileBudget::of(files, config.rtp_addresses().len())));
    runtime.shutdown_timeout(Duration::from_secs(1));
    logs::flush();
    done
}

/// Supervision depends on catching panics. A binary whose unwind tables were damaged after linking aborts here, and
/// not at the first panic in a call.
fn check_unwinding() {
    let _ = std::panic::catch_unwind(|| std::panic::resume_unwind(Box::new(())));
}

/// The histogram buckets for durations in seconds, from a disk flush to a slow request.
const BUCKETS_S: [f64; 13] = [0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1.0, 2.5, 10.0];

async fn serve(config: &Config, shares: FileBudget) -> anyhow::Result<()> {
    let incidents = logs::incidents::collect();
    let mut signals = Signals::listen()?;
    signals::ignore_reloads()?;
    let prometheus = PrometheusBuilder::new()
        .set_buckets_for_metric(Matcher::Suffix("_seconds".to_owned()), &BUCKETS_S)
        .context("metrics")?;
    let prometheus = prometheus.install_recorder().context("metrics")?;
    crate::metric_catalogue::describe();
    let metrics_access = metrics_access::load(config)?;
    let turn = turn::load(config)?;
    let api_listener = bind_with_retry(|| TcpListener::bind(config.api))
        .await
        .with_context(|| format!("api.listen {}", config.api))?;
    let cluster = Cluster::start(node_config(config)).await;
    let cluster = cluster.map_err(|error| match error {
        StartError::Removed(_) | StartError::Refused(_) => {
            for_good(error.to_string(), start_hint(config, &error))
        }
        _ => refused(error.to_string(), start_hint(config, &error)),
    })?;
    logs::incidents::raise_alerts(cluster.clone(), incidents);
    last_addresses::load(&config.data);
    let pid_file = pid::PidFile::write(config);
    if let Some(warning) = config.role_warning(cluster.role()) {
        tracing::warn!("{warning}");
    }
    close_outside_during_drill(&cluster);
    let egress = Egress::new(cluster.clone());
    tandem_integrations::buckets::MovedFileReader::install(&egress);
    let service = service(config);
    let services = Services::start().await.context("cannot start the service supervisor")?;
    let (watchdog_link, wanted) = (watchdog::WatchdogLink::new(cluster.clone())?, service.wanted.subscribe());
    services.spawn_urgent("guard", move || watchdog_link.clone().report_loop(wanted.clone()));
    start_services(&services, config, &egress, prometheus.clone());
    if let Some(turn) = turn.clone().filter(|_| cluster.role() == Role::Full) {
        let (node, rtp) = (cluster.clone(), config.rtp_advertise);
        services.spawn("turn-check", move || turn::serve(node.clone(), Arc::clone(&turn), rtp));
    }
    let certificates = certificate::reloadable(config, &cluster, &services)?;
    let switch = switch::Switch::new(&egress, services, service.clone(), shares, certificates.clone());
    let limits = Limits { connections_max: shares.api, pools: config.shares.pools, ..Limits::default() };
    let mailer = Arc::new(mailer::RelayMailer(egress.clone()));
    let api = Api::new(egress.clone(), switch.for_api(), mailer, prometheus, limits);
    let api = api.with_suppliers(Arc::new(suppliers::SupplierApis(egress.http().clone())));
    let api = api.with_importer(Arc::new(importer::ChildImporter));
    let api = api.with_metrics_access(metrics_access).with_turn(turn).with_manual(config.manual.clone());
    let api = api.with_trusted_proxies(&config.trusted_proxies);
    let https = config.has_https().then_some(certificates.server);
    let serving = tokio::spawn(tandem_api::serve(api.clone(), api_listener, https));
    let serving = tokio::spawn(async {
        // The panic has closed the listener. Abort, so that the whole node is restarted.
        if serving.await.is_err_and(|error| error.is_panic()) {
            std::process::abort();
        }
    });
    notify::ready();
    tracing::info!(node = %cluster.node_id(), api = %config.api, "running");

    let ended = run_until_ended(config, &cluster, &switch, &mut signals).await;
    match &ended {
        Ok(()) => tracing::info!(
            "stopping: calls move to other nodes, or end if none takes them; a second signal stops at once"
        ),
        Err(error) => tracing::error!(%error, "this node stops after a fatal error"),
    }
    notify::stopping();
    tokio::spawn(signals.exit_on_next());
    api.stop();
    switch.stop().await;
    let _ = serving.await;
    // Release the service addresses, so that they are free for the next holder.
    service.wanted.send_replace(Vec::new());
    logs::note_raft_stops();
    cluster.shutdown().await;
    drop(pid_file);
    tracing::info!("stopped");
    ended
}

fn close_outside_during_drill(cluster: &Cluster) {
    outside::set_closed(cluster.reach() == Reach::Nothing);
    let cluster = cluster.clone();
    tokio::spawn(async move {
        cluster.until_reach(Reach::Urgent).await;
        outside::set_closed(false);
    });
}

/// The background services that a witness runs too. The switch starts its own.
fn start_services(services: &Services, config: &Config, egress: &Egress, prometheus: PrometheusHandle) {
    let cluster = egress.cluster();
    let node = cluster.clone();
    services.spawn("log-names", move || logs::name_nodes(node.clone()));
    let webhooks = tandem_jobs::webhooks(egress, tandem_api::views::integrations::webhook::render_event);
    let alerts = tandem_jobs::alerts(egress, tandem_api::views::render_alert);
    let invitations = tandem_jobs::invitations(egress, mailer::invitation);
    let exports = tandem_jobs::cdr_exports(egress, config.data.clone());
    for job in exports.into_iter().chain(webhooks).chain(alerts).chain([invitations]) {
        services.spawn(job.name, job.start);
    }
    if cluster.role() == Role::Full {
        let (node, config) = (cluster.clone(), config.clone());
        services.spawn("family-check", move || family_check::serve(node.clone(), config.clone()));
    }
    if cluster.role() == Role::Full {
        let (node, config) = (cluster.clone(), config.clone());
        services.spawn("config-check", move || config_check::serve(node.clone(), config.clone()));
    }
    if cluster.role() == Role::Full && !config.rtp_listen.is_loopback() {
        let (node, config) = (cluster.clone(), config.clone());
        services.spawn("nat-check", move || nat_check::serve(node.clone(), config.clone()));
    }
    let (node, data) = (cluster.clone(), config.data.clone());
    services.spawn("local-requests", move || requests::serve(node.clone(), data.clone()));
    let (node, data) = (cluster.clone(), config.data.clone());
    services.spawn("last-addresses", move || last_addresses::serve(node.clone(), data.clone()));
    if !config.cluster.ip().is_loopback() || !config.rtp_advertise.is_loopback() {
        let node = cluster.clone();
        services.spawn("peer-probes", move || {
            let node = node.clone();
            async move { node.probe_peers_publicly().await }
        });
    }
    let (sip_host, rtp) = (config.sip_advertise.clone(), config.rtp_addresses());
    let (node, config) = (cluster.clone(), config.clone());
    services.spawn("first-token", move || first_token::commit(config.clone(), node.clone()));
    if cluster.role() == Role::Full {
        let node = cluster.clone();
        services.spawn("fax-check", move || fax_check::serve(node.clone()));
        let (node, is_transcoded) = (cluster.clone(), tandem_actors::has_g729_program());
        services.spawn("g729-check", move || g729_check::serve(node.clone(), is_transcoded));
    }
    if cluster.role() == Role::Full && !rtp.iter().all(std::net::IpAddr::is_loopback) {
        let node = cluster.clone();
        services.spawn("rtp-check", move || rtp_check::serve(node.clone(), sip_host.clone(), rtp.clone()));
        let node = cluster.clone();
        services.spawn("buffer-check", move || buffer_check::serve(node.clone()));
    }
    services.spawn("metrics", move || upkeep(prometheus.clone()));
}

/// Starts SIP once the cluster has committed this node's start, or has no quorum. Runs until a signal or a fatal
/// error, such as a disk failure.
async fn run_until_ended(
    config: &Config,
    cluster: &Cluster,
    switch: &switch::Switch,
    signals: &mut Signals,
) -> anyhow::Result<()> {
    let serve_phones = async {
        while !cluster.announced(ANNOUNCED_WAIT).await {
            // Without a lease, the switch takes only emergency calls. A node that has never run has nothing to route by.
            let has_run = cluster.view().nodes.records().contains_key(&cluster.node_id());
            if has_run && !cluster.has_quorum() {
                tracing::warn!("no quorum has committed this node's start: it takes only emergency calls");
                break;
            }
            tracing::warn!("waiting for a quorum to commit this node's start: phones are not served");
        }
        if cluster.role() == Role::Full {
            switch.start(config, cluster).await?;
            tracing::info!(udp = ?config.sip_udp, tcp = ?config.sip_tcp, "phones are served");
        }
        #[cfg(feature = "faults")]
        if cluster.role() == Role::Witness {
            switch.serve_faults(config, cluster, None);
        }
        std::future::pending::<anyhow::Result<()>>().await
    };
    tokio::select! {
        () = signals.next() => Ok(()),
        reason = cluster.failed() => {
            let fail = if cluster.is_out_for_good() { for_good } else { refused };
            Err(fail(reason, "see deploy/runbooks/node-lost.md"))
        }
        served = serve_phones => served,
    }
}

/// How long a node waits for a quorum before it serves emergency calls from its last state.
const ANNOUNCED_WAIT: Duration = Duration::from_secs(4);

fn service(config: &Config) -> ServiceAddresses {
    let own = config.service.as_ref().map(|service| service.addresses.clone());
    let is_in_cloud = config.service.as_ref().is_some_and(|one| matches!(one.mover, Mover::Command(_)));
    ServiceAddresses::new(own.unwrap_or_default(), is_in_cloud)
}

pub(crate) fn node_config(config: &Config) -> NodeConfig {
    NodeConfig {
        name: config.name.clone(),
        site: config.site.clone(),
        data: config.data.clone(),
        storage_key: config.storage_key.clone(),
        listen: config.cluster,
        advertise: String::new(),
        sip_advertise: config.sip_advertise.clone(),
        api_url: config.api_url(),
        public_url: config.public_url.clone(),
        phone_access: config.phone_access(),
        version: env!("CARGO_PKG_VERSION").to_owned(),
        holds_version: std::env::var("TANDEM_HOLD_VERSION")
            .is_ok_and(|value| !matches!(value.as_str(), "" | "0")),
        timing: Timing {
            lease: config.lease,
            has_fast_detection: config.has_fast_detection,
            ..Timing::default()
        },
    }
}

/// The hint for a startup error whose own message has none.
fn start_hint(config: &Config, error: &StartError) -> String {
    let file = config.path.display();
    match error {
        StartError::NotPrepared(_) => format!(
            "new cluster: tandem cluster init --config {file}; new node: tandem cluster join TOKEN --config {file}"
        ),
        StartError::Secrets(_) => {
            "restore this node's own secrets.json with mode 0600; if it is lost, join the machine as a \
             new node with an empty directory, and remove this one with `tandem cluster remove`"
                .to_owned()
        }
        StartError::StorageKey(_) => format!(
            "the data is intact: put the key in place, readable by the node's user, or set node.storage_key in \
             {file}; for a lost key, see docs/operations/security.md"
        ),
        StartError::InUse(_) => {
            format!("its pid is in tandem.pid: in /run/tandem if systemd started it, else beside {file}")
        }
        StartError::Refused(why) if why.contains("tandem runbook") => String::new(),
        StartError::Refused(_) => "see `tandem runbook state-diverged`".to_owned(),
        StartError::Listen { .. } => format!("free the address, or change cluster.listen in {file}"),
        StartError::Format0(_) | StartError::Newer(_) => "see docs/operations/upgrades.md".to_owned(),
        // Raft passes on the state machine's refusal only as text.
        StartError::Raft(why) if why.contains("install a newer one") => {
            "the data is not damaged: see docs/operations/upgrades.md".to_owned()
        }
        StartError::Moved { .. } => {
            format!("set node.data in {file} to the new directory; if the move was interrupted, run it again")
        }
        StartError::MoveIncomplete(_) => String::new(),
        _ => "see deploy/runbooks/node-lost.md".to_owned(),
    }
}

async fn upkeep(prometheus: PrometheusHandle) {
    loop {
        tokio::time::sleep(UPKEEP_INTERVAL).await;
        prometheus.run_upkeep();
    }
}
