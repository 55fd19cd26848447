//! Reads the TURN secret, and probes the TURN servers for `tandem doctor`, a metric and an alert.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use tandem_cluster::Cluster;
use tandem_integrations::turn::Turn;
use tandem_state::alerts::{Alert, AlertKind};

use super::secret_file;
use crate::config::Config;

const CHECK: &str = "TURN";
const INTERVAL: Duration = Duration::from_secs(60);
/// An operator who has corrected a fault should not wait long for the result.
const INTERVAL_WHILE_FAILING: Duration = Duration::from_secs(5);

pub(super) fn load(config: &Config) -> anyhow::Result<Option<Arc<Turn>>> {
    let Some(turn) = &config.turn else { return Ok(None) };
    let secret = secret_file::read("turn.secret_file", "secret", &turn.secret_file)?;
    Ok(Some(Arc::new(Turn::new(turn.urls.clone(), &secret, turn.lifetime_s))))
}

/// `rtp` is the address in this node's ICE candidates.
pub(super) async fn serve(cluster: Cluster, turn: Arc<Turn>, rtp: IpAddr) {
    loop {
        let faults = probe_all(&turn, rtp).await;
        let alert = (!faults.is_empty()).then(|| {
            let node = cluster.node_name();
            let message = format!("Node {node} cannot use a TURN server. {}.", faults.join("; "));
            Alert::warning(AlertKind::IntegrationFailing, &format!("TURN at {node}"), message)
        });
        cluster.alert_board().set(CHECK, alert);
        if faults.is_empty() {
            cluster
                .confirm(CHECK, format!("each server accepts this node's credentials, and relays to {rtp}"));
            tokio::time::sleep(INTERVAL).await;
        } else {
            let advice = "browsers without UDP may have no audio: see docs/guide/turn.md";
            cluster.warn(CHECK, faults.into_iter(), advice);
            tokio::time::sleep(INTERVAL_WHILE_FAILING).await;
        }
    }
}

async fn probe_all(turn: &Turn, rtp: IpAddr) -> Vec<String> {
    let mut faults = Vec::new();
    for url in turn.urls() {
        let probed = turn.probe(url, rtp).await;
        metrics::gauge!("tandem_turn_up", "url" => url.to_string()).set(f64::from(u8::from(probed.is_ok())));
        faults.extend(probed.err().map(|fault| format!("{url}: {fault}")));
    }
    faults
}
