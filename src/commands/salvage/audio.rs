//! Sends a stopped node's recordings and messages, and the files that the cluster has lost.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use serde_json::json;
use tandem_api::views::SalvageView;
use tandem_cluster::{Salvaged, SalvagedAudio, salvaged_to_text};
use tandem_integrations::HttpClient;
use tandem_integrations::buckets::Bucket;
use tandem_state::ClusterTime;
use tandem_state::archive::ArchivePayload;

use super::{BATCH, PATH};
use crate::client::Client;
use crate::output::{escape_controls, progress};

/// The folder of the recordings in progress.
pub(super) const SPOOL: &str = "recordings";
/// A recording is stored when its call ends, and has the time at which it began.
const CALL_MAX_MS: u64 = 24 * 3_600_000;

#[derive(Default)]
pub(super) struct Files {
    pub(super) sent: usize,
    /// The node's recent recordings and messages of which neither it nor the cluster has the file.
    pub(super) lacking: usize,
    pub(super) unfinished: usize,
}

/// Only audio that can be younger than the last common audit record is sent, so `totals` must have the changes.
pub(super) async fn bring(
    client: &Client,
    data: &Path,
    found: &Salvaged,
    totals: &mut SalvageView,
) -> anyhow::Result<Files> {
    let common = found.changes.get(totals.changes_left.len()).and_then(|record| match &record.payload {
        ArchivePayload::Audit(audit) => Some(audit.at.0),
        _ => None,
    });
    let since = common.unwrap_or(0).saturating_sub(CALL_MAX_MS);
    let recent = found.audio_since(data, ClusterTime(since))?;
    let ends = BTreeMap::from_iter(found.cdrs.iter().map(|(_, cdr)| (cdr.call, cdr)));
    for batch in recent.chunks(BATCH) {
        let ends = Vec::from_iter(
            batch.iter().filter_map(|one| ends.get(&one.call)).map(|cdr| salvaged_to_text(*cdr)),
        );
        let audio = Vec::from_iter(batch.iter().map(|one| salvaged_to_text(&one.row)));
        let one: SalvageView =
            client.post(PATH, &[], &json!({ "cdrs": [], "audio": audio, "audio_cdrs": ends })).await?;
        totals.audio_imported += one.audio_imported;
        totals.audio_left.extend(one.audio_left);
    }
    let (sent, lost) = send_lost_files(client, data, &recent).await?;
    let lacking = recent.iter().filter(|one| lost.contains(&one.file.hash.to_string())).count();
    Ok(Files { sent, lacking, unfinished: std::fs::read_dir(data.join(SPOOL)).map_or(0, Iterator::count) })
}

/// Returns their number, and the files that the cluster still lacks.
async fn send_lost_files(
    client: &Client,
    data: &Path,
    audio: &[SalvagedAudio],
) -> anyhow::Result<(usize, BTreeSet<String>)> {
    let (mut tried, mut sent) = (BTreeSet::new(), 0);
    let mut send = async |bytes| {
        sent += 1;
        client.post_file::<SalvageView>(&format!("{PATH}/files"), &[], bytes).await
    };
    let lost = loop {
        let listed: SalvageView =
            client.post(PATH, &[], &json!({ "cdrs": [], "list_lost_files": true })).await?;
        let new = BTreeSet::from_iter(
            listed.lost_files.iter().filter(|hash| tried.insert((*hash).clone())).cloned(),
        );
        if new.is_empty() {
            break BTreeSet::from_iter(listed.lost_files);
        }
        for bytes in tandem_cluster::salvage_files(data, &new, audio)? {
            send(bytes).await?;
        }
        let moved = audio.iter().filter(|one| new.contains(&one.file.hash.to_string()));
        for (store, object) in moved.filter_map(|one| one.object.as_ref()) {
            let download = async { Bucket::open(&HttpClient::default(), store)?.file(object.clone()).await };
            match download.await {
                Ok(bytes) => drop(send(bytes).await?),
                Err(error) => {
                    progress(&escape_controls(&format!("object store {}: {}", store.name, error.text)));
                    if !error.is_about_one_object {
                        break;
                    }
                }
            }
        }
    };
    Ok((sent, lost))
}
