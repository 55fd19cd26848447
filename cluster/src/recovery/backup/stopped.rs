//! A backup from a stopped node, for when no node can run.

use std::cell::RefCell;
use std::io::Write;
use std::sync::Arc;

use tandem_state::archive::{Archived, Stream};
use tandem_storage::archive::record::{STREAMS, StoredRecord};
use tandem_storage::archive::store::ArchiveStore;
use tandem_storage::files::Files;
use tandem_storage::segment::Objects;

use super::losses::{self, Loss};
use super::{BackupError, BackupHead, Source};
use crate::cluster::StartError;
use crate::membership::names;
use crate::recovery::offline::{OfflineNode, damaged, open_archive};
use crate::security::secrets::Secrets;
use crate::security::storage_key::DataDirectory;

/// Why a stopped node gave no backup.
#[derive(Debug, thiserror::Error)]
pub enum StoppedBackupError {
    /// The directory can't be used.
    #[error(transparent)]
    Directory(#[from] StartError),
    /// The backup could not be written.
    #[error(transparent)]
    Backup(#[from] BackupError),
}

/// Writes a backup of all that a stopped node has in its Raft log, up to an entry that panics, or with
/// `skips_damage` up to a damaged one. Also returns what the node lacks, and so the backup too, in words.
pub async fn backup_stopped(
    directory: &DataDirectory,
    objects: Arc<dyn Objects>,
    passphrase: &str,
    skips_damage: bool,
    to: impl Write,
) -> Result<(BackupHead, Vec<String>), StoppedBackupError> {
    let data = directory.path.as_path();
    let mut node = OfflineNode::open_with(directory, skips_damage).await?;
    node.log.close().await;
    let secrets = Secrets::open(data, node.identity.cluster, node.identity.node).map_err(StartError::from)?;
    let files = Files::open(&tandem_storage::disk::system(), data.join("files")).map_err(damaged)?;
    let mut names = names::Cache::load(data).names();
    names.extend(node.state.nodes.records().values().map(|record| (record.id, record.name.clone())));
    node.state.nodes.set_names(names);
    let archive = open_archive(directory)?;
    archive.follow(&node.state);
    archive.reader().connect(node.identity.node, objects);
    let mut lost = archive.reader().gaps_as_lost();
    archive.reader().set_lost(&lost);
    let source = Source {
        cluster_id: node.identity.cluster,
        keys: secrets.current().keys,
        state: &node.state,
        archive: &archive.reader(),
        unarchived: STREAMS
            .into_iter()
            .flat_map(|stream| unarchived(&archive, stream, &node.replayed))
            .collect(),
        read_file: &|file| files.find(file),
        omitted: Some(RefCell::default()),
        damaged: Some(RefCell::default()),
    };
    let written = source.write(passphrase, &Default::default(), to);
    lost.extend(source.damaged.iter().flat_map(RefCell::take));
    let losses = losses::describe(&node.state, &lost, source.omitted.iter().flat_map(RefCell::take), &[]);
    archive.sync_handle().close().await;
    let later = node
        .intact
        .as_ref()
        .map(|intact| format!("the changes after {}, because {}", node.state.time.rfc3339(), intact.cause));
    Ok((written?, later.into_iter().chain(losses.iter().map(Loss::to_string)).collect()))
}

/// The replayed records that the archive lacks. They are not added to it, because their entries may be uncommitted.
fn unarchived(archive: &ArchiveStore, stream: Stream, replayed: &[Archived]) -> Vec<(Stream, StoredRecord)> {
    let mut head = archive.head(stream);
    let first = head.count;
    let missing = replayed.iter().filter(|one| one.record.stream == stream && one.record.seq >= first);
    let chained = |one: &Archived| {
        head = head.after(&one.bytes);
        (stream, StoredRecord::new(head.chain, &one.bytes))
    };
    missing.map(chained).collect()
}
