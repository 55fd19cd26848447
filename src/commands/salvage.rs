//! `tandem salvage`: imports the CDRs that exist only in a lost node's data directory.

use std::path::PathBuf;

use serde_json::json;
use tandem_api::views::{SalvageView, StatusView};
use tandem_cluster::{DataDirectory, KeyLocation, StartError};

use crate::cli::Format;
use crate::client::Client;
use crate::failure::refused;
use crate::output::show;

/// The number of CDRs per request.
const BATCH: usize = 100;

/// Sends the CDRs of a stopped node's data directory to the cluster.
pub(super) async fn run(
    client: Client,
    path: PathBuf,
    key: Option<PathBuf>,
    format: Format,
) -> anyhow::Result<()> {
    let storage_key = key.map_or(KeyLocation::Unspecified, KeyLocation::Required);
    let found = tandem_cluster::salvage(&DataDirectory { path, storage_key }).await;
    let found = found.map_err(|error| refused(error.to_string(), advice(&error)))?;
    let status: StatusView = client.get("/v1/cluster", &[]).await?;
    let ours = found.cluster_id.to_string();
    if status.cluster_id != ours {
        let what = format!("the directory belongs to cluster {ours}, the API to {}", status.cluster_id);
        return Err(refused(what, "point --api at the lost node's cluster"));
    }
    let mut totals = SalvageView::default();
    for batch in found.cdrs.chunks(BATCH) {
        let cdrs: Vec<String> = batch.iter().map(tandem_cluster::cdr_to_text).collect();
        let body = json!({ "cdrs": cdrs });
        let one: SalvageView = client.post("/v1/cluster/salvage", &[], &body).await?;
        totals.imported += one.imported;
        totals.known += one.known;
        totals.different.extend(one.different);
        totals.of_no_tenant.extend(one.of_no_tenant);
    }
    show(format, &totals, format_totals)?;
    if let Some(why) = found.key_error {
        let hint =
            "only archived CDRs were read, so the node's last ones may be missing: repeat with --storage-key";
        return Err(refused(why, hint));
    }
    match totals.different.is_empty() && totals.of_no_tenant.is_empty() {
        true => Ok(()),
        false => Err(refused("not all CDRs could be imported", "compare the listed CDRs manually")),
    }
}

fn advice(error: &StartError) -> &'static str {
    match error {
        StartError::Format0(_) => "salvage its CDRs with the old release, before the backup",
        StartError::Newer(_) => "",
        _ => "give the data directory (node.data) of a stopped node",
    }
}

fn format_totals(totals: &SalvageView) -> String {
    let list =
        |what: &str, ids: &[String]| ids.iter().map(|id| format!("{what}  {id}\n")).collect::<String>();
    format!("{} CDRs brought over, {} were known\n", totals.imported, totals.known)
        + &list("differs from the cluster's CDR:", &totals.different)
        + &list("belongs to a deleted tenant:", &totals.of_no_tenant)
}
