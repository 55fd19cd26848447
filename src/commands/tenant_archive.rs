//! `tandem tenant export` and `tandem tenant import`.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::BufReader;
use std::path::Path;
use std::time::Duration;

use serde_json::Value;
use tandem_api::views::StatusView;
use tandem_cluster::{
    TenantArchiveError, TenantArchiveReader, VerifiedArchive, abandon_part, export_tenant_of_backup,
    install_part,
};
use tandem_integrations::HttpClient;
use tandem_integrations::buckets::Bucket;
use tandem_state::config::ObjectStore;
use tandem_state::object_store::StoredObject;

use super::backup::{Download, NewFile, passphrase};
use super::backup_source::piece_beside;
use super::confirmation::confirm;
use super::scoped;
use crate::client::Client;
use crate::failure::refused;
use crate::output::{escape_controls, print, progress};

const PARTS: &str = "/v1/tenant-archives";
/// A node sends nothing while it reads the records of other tenants.
const EXPORT_TIMEOUT: Duration = Duration::from_secs(3_600);
/// A little longer than a node allows for a part.
const PART_TIMEOUT: Duration = Duration::from_secs(310);

pub(super) async fn export(client: Client, tenant: &str, file: &Path) -> anyhow::Result<()> {
    let passphrase = passphrase()?;
    // An HTTP header would lose those.
    if passphrase.trim() != passphrase || passphrase.contains(char::is_control) {
        return Err(refused(
            "the passphrase begins or ends with a space, or has a control character",
            "choose another",
        ));
    }
    let mut new = NewFile::create(file)?;
    let (client, path) = (client.with_timeout(EXPORT_TIMEOUT)?, scoped(Some(tenant), "archive"));
    client.download_with(&path, ("x-tandem-passphrase", &passphrase), &mut Download::new(&mut new)).await?;
    finish_export(new, file, &passphrase)
}

/// Needs no cluster. It downloads the audio that had moved to an object store with the backup's own credentials.
pub(super) fn export_of_backup(backup: &Path, tenant: &str, file: &Path) -> anyhow::Result<()> {
    let (passphrase, mut from) = (passphrase()?, open(backup)?);
    let mut new = NewFile::create(file)?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    // A bucket that fails as a whole is not asked again.
    let mut buckets: BTreeMap<String, Option<Bucket>> = BTreeMap::new();
    let mut download = |store: &ObjectStore, object: StoredObject| -> Option<Vec<u8>> {
        let bucket = buckets.entry(store.name.clone());
        let bucket = bucket.or_insert_with(|| Bucket::open(&HttpClient::default(), store).ok());
        match runtime.block_on(bucket.as_ref()?.file(object)) {
            Ok(bytes) => Some(bytes),
            Err(error) if error.is_about_one_object => None,
            Err(error) => {
                progress(&escape_controls(&format!("object store {}: {}", store.name, error.text)));
                *bucket = None;
                None
            }
        }
    };
    export_tenant_of_backup(
        (&mut from, &|name| piece_beside(backup, name)),
        &passphrase,
        tenant,
        &mut download,
        &mut new,
    )
    .map_err(with_hint)?;
    finish_export(new, file, &passphrase)
}

/// Reads the new file back, and only then gives it its name.
fn finish_export(new: NewFile, file: &Path, passphrase: &str) -> anyhow::Result<()> {
    let archive = verify(&new.partial, passphrase)?;
    new.keep()?;
    print(&format!("{}: {}\n", file.display(), summary(&archive)))?;
    archive.totals.notes.iter().for_each(|note| progress(&escape_controls(note)));
    Ok(())
}

pub(super) async fn import(
    client: Client,
    file: &Path,
    replaces: bool,
    is_dry_run: bool,
) -> anyhow::Result<()> {
    let passphrase = passphrase()?;
    let archive = verify(file, &passphrase)?;
    let (client, query) =
        (client.with_timeout(PART_TIMEOUT)?, [("replace", if replaces { "true" } else { "false" })]);
    let mut from = open(file)?;
    let mut reader = TenantArchiveReader::open(&mut from, &passphrase).map_err(with_hint)?;
    // The first request is not repeated, so that a wrong address fails at once.
    let begun: Value = client.post_file(PARTS, &query, reader.next_part().map_err(with_hint)?).await?;
    if begun.get("stage").and_then(Value::as_str) == Some("installed") {
        return print("this archive is imported already; nothing has changed\n");
    }
    if replaces
        && client.get::<StatusView>("/v1/cluster", &[]).await?.cluster_id
            == archive.head.id.cluster.to_string()
    {
        let warning = "The restore deletes the recordings and voicemail since the backup that are in a bundle, as a \
                       recording can be after an hour. `tandem tenant export` saves them first.";
        match is_dry_run {
            true => progress(warning),
            false => confirm(warning, "the word \"restore\"", "restore")?,
        }
    }
    for _ in 1..archive.parts {
        let part = if is_dry_run { reader.next_part_to_check() } else { reader.next_part().map(Some) };
        if let Some(part) = part.map_err(with_hint)? {
            client.post_until_done(PARTS, &query, &part).await?;
        }
    }
    let last = if is_dry_run { abandon_part(archive.head.id) } else { install_part(archive.head.id) };
    client.post_until_done(PARTS, &query, &last).await?;
    let verb = if is_dry_run { "would import" } else { "imported" };
    print(&format!("{verb} {}\n", summary(&archive)))?;
    archive.totals.notes.iter().for_each(|note| progress(&escape_controls(note)));
    if let Some(tenant) = archive.head.tenants.first().filter(|_| !is_dry_run) {
        progress(&escape_controls(&format!("it is staged; next: tandem tenant activate {}", tenant.name)));
    }
    Ok(())
}

fn open(file: &Path) -> anyhow::Result<BufReader<File>> {
    File::open(file).map(BufReader::new).map_err(|error| refused(format!("{}: {error}", file.display()), ""))
}

fn verify(file: &Path, passphrase: &str) -> anyhow::Result<VerifiedArchive> {
    let mut from = open(file)?;
    TenantArchiveReader::open(&mut from, passphrase).and_then(TenantArchiveReader::verify).map_err(with_hint)
}

fn summary(archive: &VerifiedArchive) -> String {
    let (head, totals) = (&archive.head, &archive.totals);
    let name = head.tenants.first().map(|tenant| escape_controls(&tenant.name)).unwrap_or_default();
    format!(
        "tenant {name} as of {}; customers: {}, CDRs: {}, ledger entries: {}, chat records: {}, files: {}",
        head.time.rfc3339(),
        head.tenants.len().saturating_sub(1),
        totals.cdrs,
        totals.ledger_entries,
        totals.chat_records,
        totals.files
    )
}

fn with_hint(error: TenantArchiveError) -> anyhow::Error {
    let hint = match &error {
        TenantArchiveError::Damaged(_) => "check the passphrase and the file; nothing has changed",
        TenantArchiveError::Newer(_) => "use the release that wrote it, or a later one; nothing has changed",
        _ => "",
    };
    refused(error.to_string(), hint)
}
