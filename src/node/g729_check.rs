//! Makes `tandem doctor` say whether this node transcodes G.729.

use std::time::Duration;

use tandem_cluster::Cluster;
use tandem_state::TenantId;
use tandem_state::config::Trunk;

const INTERVAL: Duration = Duration::from_secs(5);
const CHECK: &str = "G.729";

/// `is_transcoded` says whether the node had `tandem-g729` at its start.
pub(super) async fn serve(cluster: Cluster, is_transcoded: bool) {
    loop {
        let view = cluster.view();
        let needs_it = |trunk: &&Trunk| {
            let is_g729 = |codec: &String| codec.to_ascii_uppercase().starts_with("G729");
            !is_transcoded && !trunk.codecs.is_empty() && trunk.codecs.iter().all(is_g729)
        };
        let trunks = view.all_of::<Trunk>(TenantId::PROVIDER).filter(needs_it);
        let faults: Vec<String> =
            trunks.map(|trunk| format!("trunk {} has only G.729, and gets no prompts", trunk.name)).collect();
        drop(view);
        match (is_transcoded, faults.is_empty()) {
            (true, _) => cluster.confirm(CHECK, "transcoded by tandem-g729".to_owned()),
            (false, true) => {
                cluster.confirm(CHECK, "only relayed; the package tandem-g729 transcodes it".to_owned())
            }
            (false, false) => cluster.warn(
                CHECK,
                faults.into_iter(),
                "install the package tandem-g729, and restart the node",
            ),
        }
        tokio::time::sleep(INTERVAL).await;
    }
}
