//! Keeps the [last known addresses](last_known) of the provider's servers in the data directory, so that a node that
//! restarts while DNS fails still reaches its carriers, and delivers its alerts.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use tandem_cluster::Cluster;
use tandem_state::config::{MailRelay, Webhook};
use tandem_state::{State, TenantId};
use tandem_transport::dns::last_known;

const FILE: &str = "last-addresses.json";
const SCAN_INTERVAL: Duration = Duration::from_secs(2);
const REFRESH_INTERVAL: Duration = Duration::from_secs(300);

pub(super) fn load(data: &Path) {
    last_known::load(&std::fs::read(data.join(FILE)).unwrap_or_default());
}

/// Resolves the hosts that alerts go to before any alert needs them, and stores what has changed.
pub(super) async fn serve(cluster: Cluster, data: PathBuf) {
    let (mut resolved, mut refreshed) = (Vec::new(), Instant::now());
    loop {
        let hosts = alert_hosts(&cluster.view());
        if hosts != resolved || refreshed.elapsed() >= REFRESH_INTERVAL {
            for host in &hosts {
                let host = host.clone();
                tokio::spawn(async move { last_known::lookup(&host).await });
            }
            (resolved, refreshed) = (hosts, Instant::now());
        }
        cluster.polls().pause(SCAN_INTERVAL).await;
        if let Some(table) = last_known::changed()
            && let Err(error) = store(&data.join(FILE), &table).await
        {
            tracing::warn!(%error, "cannot store the last known addresses");
        }
    }
}

fn alert_hosts(view: &State) -> Vec<String> {
    let relays =
        view.all_of::<MailRelay>(TenantId::PROVIDER).filter_map(|relay| Some(relay.endpoint()?.1.to_owned()));
    let host = |hook: &Webhook| Some(reqwest::Url::parse(&hook.url).ok()?.host_str()?.to_owned());
    relays.chain(view.all_of::<Webhook>(TenantId::PROVIDER).filter_map(host)).collect()
}

async fn store(path: &Path, table: &[u8]) -> std::io::Result<()> {
    let partial = path.with_extension("new");
    tokio::fs::write(&partial, table).await?;
    tokio::fs::File::open(&partial).await?.sync_all().await?;
    tokio::fs::rename(&partial, path).await
}
