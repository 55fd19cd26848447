//! `tandem restore`.

use std::path::Path;

use tandem_cluster::{BackupHead, Inventory, Loss, PieceName, RestoreError, RestoreOptions, Restored};

use super::backup::passphrase;
use super::backup_source::BackupSource;
use super::owner::switch_to_owner;
use crate::cli::BucketArgs;
use crate::config::Config;
use crate::failure::refused;
use crate::output::{escape_controls, print, progress};

/// Restores a backup into the configured data directory, as the first node of a new cluster.
pub(super) async fn restore(
    file: &Path,
    bucket: BucketArgs,
    config: &Path,
    options: RestoreOptions,
) -> anyhow::Result<()> {
    let config = Config::load(config)?;
    let passphrase = passphrase()?;
    let source = BackupSource::find(file, bucket).await?;
    let from = source.open()?;
    super::storage_key::create_and_announce(&config)?;
    switch_to_owner(&config.data)?;
    let pieces = |name: &PieceName| source.piece(name);
    let restored =
        tandem_cluster::restore(&config.data_directory(), from, &pieces, &passphrase, options).await;
    let Restored { node, head, is_migrated, object_stores, losses, original, older_version } =
        restored.map_err(|error| with_hint(&error, &source))?;
    print(&format!("{}\n", node.cluster_id))?;
    if is_migrated {
        progress("migrated the backup from format 0 (commit e41f597) to the current format");
    }
    if let Some(version) = older_version {
        progress(&format!(
            "the backup has state machine version {version}, which the first start raises for good; to be able to go \
             back to an older release, start with TANDEM_HOLD_VERSION=1"
        ));
    }
    for name in object_stores {
        progress(&format!(
            "object store {name} is read-only now; set `read_only: false` once the old cluster is gone for good"
        ));
    }
    for (loss, older) in with_older_backups(losses, &head, &source, &passphrase) {
        let older = older.unwrap_or_else(|| "no older backup is known to have it".to_owned());
        progress(&escape_controls(&format!("missing: {loss}; {older}")));
    }
    progress(&summary(&head, &config, options.is_drill));
    if options.is_drill {
        progress("this copy is a drill, and does nothing outside");
    } else if original.is_alive().await {
        progress(
            "the old cluster is running. If it still is when this node starts, the copy holds back all but emergency \
             calls and alerts, until `tandem cluster drill --end`",
        );
    }
    Ok(())
}

/// Gives each loss the newest older backup that has any of it, in words.
fn with_older_backups(
    losses: Vec<Loss>,
    head: &BackupHead,
    source: &BackupSource,
    passphrase: &str,
) -> Vec<(Loss, Option<String>)> {
    let mut losses: Vec<_> = losses.into_iter().map(|loss| (loss, None)).collect();
    let mut older = source.older();
    while losses.iter().any(|(_, found)| found.is_none())
        && let Some((name, backup)) = older.next()
    {
        let Some(inventory) = Inventory::of_backup(backup, passphrase)
            .ok()
            .filter(|one| one.head.cluster_id == head.cluster_id)
        else {
            continue;
        };
        for (loss, found) in losses.iter_mut().filter(|(_, found)| found.is_none()) {
            let what = if inventory.has(loss) { "it" } else { "the first of them" };
            *found = inventory.has_part_of(loss).then(|| format!("{name} has {what}"));
        }
    }
    losses
}

fn summary(head: &BackupHead, config: &Config, is_drill: bool) -> String {
    let more = if is_drill { "" } else { "; then `tandem cluster invite` for two more nodes" };
    let names = ["CDRs", "events", "audit records", "ledger entries", "chat records"];
    let records = head.records.iter().zip(names).map(|(count, name)| format!("{count} {name}"));
    let records = records.collect::<Vec<_>>().join(", ");
    format!(
        "restored cluster {} at Raft log position {} as a new cluster, with {records}.\n\
         Tokens remain valid; phones must register again.\n\
         next: `systemctl start tandem`, or `tandem node run --config {}`{more}",
        head.cluster_id,
        head.position,
        config.path.display()
    )
}

fn with_hint(error: &RestoreError, source: &BackupSource) -> anyhow::Error {
    let hint = match error {
        RestoreError::Directory(_) => {
            let hint = "restore creates a new node: give it an empty data directory";
            return refused(error.to_string(), hint);
        }
        RestoreError::Io(_) | RestoreError::Decryption(_) => "check the passphrase and the file".to_owned(),
        RestoreError::Newer(_) => "restore it with the release that wrote it, or a later one".to_owned(),
        RestoreError::Piece(_) => {
            "restore from s3://, or copy the bucket's folder backup-pieces beside the file, for the node's \
             user to read"
                .to_owned()
        }
        RestoreError::DamagedPiece(piece, _) => {
            let is_without = |backup| PieceName::listed_in(backup).is_ok_and(|list| !list.contains(piece));
            let older = source.older().find_map(|(name, backup)| is_without(backup).then_some(name));
            let older = older.map(|name| format!("; the older backup {name} does not need this piece"));
            format!(
                "--skip-damaged restores all the rest, and lists what is missing{}",
                older.unwrap_or_default()
            )
        }
        RestoreError::Damaged(_) => "use another backup file".to_owned(),
    };
    refused(error.to_string(), hint + "; nothing was restored")
}
