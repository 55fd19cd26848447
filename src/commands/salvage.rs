//! `tandem salvage`: imports the CDRs, payments and audio that exist only in one node's data directory.

mod audio;

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde_json::json;
use tandem_api::views::nodes::survival::SurvivalView;
use tandem_api::views::{SalvageView, StatusView};
use tandem_cluster::{DataDirectory, KeyLocation, Salvaged, StartError, salvaged_to_text};

use self::audio::SPOOL;
use super::cluster::survival::PATH as SURVIVAL;
use crate::cli::Format;
use crate::client::Client;
use crate::failure::refused;
use crate::output::{escape_controls, progress, show};

/// The number of records per request.
const BATCH: usize = 100;
/// An audit record can hold a whole resource.
const CHANGES_BATCH: usize = 10;
const PATH: &str = "/v1/cluster/salvage";

/// Sends the CDRs and payments of a stopped node's data directory to the cluster.
pub(super) async fn run(
    client: Client,
    path: PathBuf,
    key: Option<PathBuf>,
    format: Format,
) -> anyhow::Result<()> {
    let storage_key = key.map_or(KeyLocation::Unspecified, KeyLocation::Required);
    let directory = DataDirectory { path, storage_key };
    let found = tandem_cluster::salvage(&directory).await;
    let mut found = found.map_err(|error| refused(error.to_string(), advice(&error)))?;
    let status: StatusView = client.get("/v1/cluster", &[]).await?;
    let ours = found.cluster_id.to_string();
    let restore = status.recovery.as_ref().and_then(|recovery| recovery.restore.as_ref());
    let is_original = restore.is_some_and(|restore| restore.original_cluster_id == ours);
    if status.cluster_id != ours && !is_original {
        let what = format!("the directory belongs to cluster {ours}, the API to {}", status.cluster_id);
        return Err(refused(what, "point --api at the lost node's cluster"));
    }
    // A restart of the node would make writes that this salvage lacks.
    if !is_original && let Err(error) = tandem_cluster::keep_out(&directory.path, status.generation) {
        progress(&format!("cannot mark the directory, so never start its node again: {error}"));
    }
    // The balances have what the cluster's lost records have booked, although no search finds those.
    let lost = status.recovery.iter().flat_map(|recovery| &recovery.lost_records);
    let booked_until = lost.map(|records| records.position).max().unwrap_or(0);
    let mut totals = SalvageView {
        known: found.cdrs.extract_if(.., |(position, _)| *position <= booked_until).count() as u64,
        payments_known: found.payments.extract_if(.., |(position, _)| *position <= booked_until).count()
            as u64,
        ..SalvageView::default()
    };
    let mut files = audio::Files::default();
    if status.recovery.is_some() {
        totals.changes_left = changes_left(&client, &found).await?;
        files = audio::bring(&client, &directory.path, &found, &mut totals).await?;
    }
    for body in requests(&found) {
        let one: SalvageView = client.post(PATH, &[], &body).await?;
        totals.imported += one.imported;
        totals.known += one.known;
        totals.different.extend(one.different);
        totals.of_no_tenant.extend(one.of_no_tenant);
        totals.payments_imported += one.payments_imported;
        totals.payments_known += one.payments_known;
        totals.payments_left.extend(one.payments_left);
    }
    release_allowances(&client, &found).await?;
    // A receipt covers the other nodes of the generation too, one of which may have those files.
    if status.recovery.is_some() && files.lacking == 0 {
        let receipt = found.receipt.as_ref().map(salvaged_to_text).unwrap_or_default();
        let _: SalvageView = client.post(PATH, &[], &json!({ "cdrs": [], "receipt": receipt })).await?;
    }
    show(format, &totals, format_totals)?;
    if format == Format::Table {
        progress(&format!(
            "{} payments brought over, {} were known",
            totals.payments_imported, totals.payments_known
        ));
        progress(&format!(
            "{} recordings and messages brought over, and {} files",
            totals.audio_imported, files.sent
        ));
        if !totals.changes_left.is_empty() {
            progress(
                "repeat those of these changes that still apply, except payments, recordings and messages",
            );
        }
        for change in &totals.changes_left {
            progress(&format!("only that node has this audit record:  {}", escape_controls(change)));
        }
    }
    found.unfetched.iter().for_each(|what| progress(&format!("the node had yet to fetch {what}")));
    found.damaged.iter().for_each(|what| progress(&format!("cannot read {what}")));
    if files.unfinished > 0 {
        progress(&format!(
            "{} recordings or messages were unfinished, and stay in the folder {SPOOL}",
            files.unfinished
        ));
    }
    if files.lacking > 0 {
        let what = format!("this directory lacks the files of {} recordings or messages", files.lacking);
        return Err(refused(what, "the rest was salvaged; salvage the directory of a full node too"));
    }
    if let Some(why) = found.key_error {
        let hint = "only archived records were read, so the node's last ones may be missing: repeat with --storage-key";
        return Err(refused(why, hint));
    }
    if !found.damaged.is_empty() {
        return Err(refused(
            "parts of the directory are damaged; the rest was salvaged",
            "salvage another node's directory too",
        ));
    }
    match [&totals.different, &totals.of_no_tenant, &totals.payments_left, &totals.audio_left]
        .iter()
        .all(|list| list.is_empty())
    {
        true => Ok(()),
        false => Err(refused(
            "not all records could be imported",
            "see `tandem runbook state-diverged` for each listed record",
        )),
    }
}

/// Ends the alert about a lost node whose disk cannot be read.
pub(super) async fn accept_lost_writes(client: Client, node: String) -> anyhow::Result<()> {
    let _: SalvageView = client.post(PATH, &[], &json!({ "cdrs": [], "accept_lost_writes": node })).await?;
    progress(&format!("the writes that only {node} has are accepted as lost"));
    Ok(())
}

/// Two histories differ only after their last common record, so the search ends there.
async fn changes_left(client: &Client, found: &Salvaged) -> anyhow::Result<Vec<String>> {
    let (mut records, mut left) = (found.changes.iter().map(salvaged_to_text), Vec::new());
    loop {
        let changes: Vec<String> = records.by_ref().take(CHANGES_BATCH).collect();
        let one: SalvageView = client.post(PATH, &[], &json!({ "cdrs": [], "changes": changes })).await?;
        let is_last = one.changes_left.len() < CHANGES_BATCH;
        left.extend(one.changes_left);
        if is_last {
            return Ok(left);
        }
    }
}

/// Frees the credit that the node held for survival mode. All that it has spent is booked by now.
async fn release_allowances(client: &Client, found: &Salvaged) -> anyhow::Result<()> {
    let survival: SurvivalView = client.get(SURVIVAL, &[]).await?;
    if survival.nodes.iter().any(|node| node.id == found.node.to_string() && node.may_be_released()) {
        let body = json!({ "node": found.node.to_string() });
        let _: SurvivalView = client.post(&format!("{SURVIVAL}/release"), &[], &body).await?;
        progress("released the node's survival allowances");
    }
    Ok(())
}

/// Payments come first, as they did before the calls that they paid for.
fn requests(found: &Salvaged) -> impl Iterator<Item = serde_json::Value> {
    let names = |ids: &mut dyn Iterator<Item = tandem_state::TenantId>| -> BTreeMap<String, &String> {
        ids.filter_map(|id| Some((id.to_string(), found.tenants.get(&id)?))).collect()
    };
    let payments = found.payments.chunks(BATCH).map(move |batch| {
        let payments: Vec<String> = batch.iter().map(|(_, one)| salvaged_to_text(one)).collect();
        json!({ "cdrs": [], "payments": payments, "tenants": names(&mut batch.iter().map(|(_, one)| one.tenant)) })
    });
    let journal = found.journal.chunks(BATCH).map(move |batch| {
        let calls: Vec<String> = batch.iter().map(salvaged_to_text).collect();
        let tenants = names(&mut batch.iter().flat_map(|call| &call.cdrs).map(|cdr| cdr.tenant));
        json!({ "cdrs": [], "journal": calls, "node": found.node.to_string(), "tenants": tenants })
    });
    payments.chain(journal).chain(found.cdrs.chunks(BATCH).map(move |batch| {
        let cdrs: Vec<String> = batch.iter().map(|(_, one)| salvaged_to_text(one)).collect();
        json!({ "cdrs": cdrs, "tenants": names(&mut batch.iter().map(|(_, one)| one.tenant)) })
    }))
}

fn advice(error: &StartError) -> &'static str {
    match error {
        StartError::Format0(_) => "salvage its CDRs with the old release, before the backup",
        StartError::Newer(_) => "",
        _ => "give the data directory (node.data) of a stopped node",
    }
}

fn format_totals(totals: &SalvageView) -> String {
    let list = |what: &str, ids: &[String]| {
        ids.iter().map(|id| format!("{what}  {}\n", escape_controls(id))).collect::<String>()
    };
    format!("{} CDRs brought over, {} were known\n", totals.imported, totals.known)
        + &list("differs from the cluster's CDR:", &totals.different)
        + &list("belongs to a deleted tenant:", &totals.of_no_tenant)
        + &list("was not booked:", &totals.payments_left)
        + &list("was not brought over:", &totals.audio_left)
}
