//! `tandem backup` and `tandem restore`.

use std::fs::File;
use std::io::{self, BufReader, IsTerminal, Read, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use serde_json::json;
use tandem_api::{BACKUP_FAILED, PASSPHRASE_MIN};
use tandem_cluster::{BackupHead, PieceName, RestoreError, Restored};
use tandem_integrations::buckets::HistoryObjects;
use tandem_integrations::buckets::PIECES;
use tandem_transport::http::HttpClient;

use super::bucket_backup::download_runtime;
use super::owner::switch_to_owner;
use crate::client::Client;
use crate::config::Config;
use crate::failure::refused;
use crate::output::{print, progress};

/// Writes a backup to a file that must not exist yet.
pub(super) async fn backup(client: Client, file: PathBuf) -> anyhow::Result<()> {
    let passphrase = passphrase()?;
    let (new, body) = (NewFile::create(&file)?, json!({ "passphrase": passphrase }));
    let bytes = client.post_download("/v1/cluster/backup", &body, &mut Download::new(&new.file)).await?;
    new.keep()?;
    print(&format!("{}: {bytes} bytes\n", file.display()))
}

/// Writes a backup of a stopped node's data directory.
pub(super) fn backup_stopped(config: &Path, file: &Path) -> anyhow::Result<()> {
    let (config, passphrase) = (Config::load(config)?, passphrase()?);
    if passphrase.chars().count() < PASSPHRASE_MIN {
        return Err(refused(format!("the passphrase must have at least {PASSPHRASE_MIN} characters"), ""));
    }
    let new = NewFile::create(file)?;
    // Only this thread becomes the data's owner, who may have no right to the backup's folder.
    let write = || {
        switch_to_owner(&config.data)?;
        let objects = Arc::new(HistoryObjects::new(HttpClient::default(), download_runtime()?));
        super::wait(async {
            let written =
                tandem_cluster::backup_stopped(&config.data_directory(), objects, &passphrase, &new.file)
                    .await;
            let hint = "the node must be stopped; for a running one, leave out --config";
            let head = written.map_err(|error| refused(error.to_string(), hint))?;
            progress(&format!("the backup has the state at Raft log position {}", head.position));
            Ok(())
        })
    };
    std::thread::scope(|scope| scope.spawn(write).join())
        .map_err(|_| refused("the backup has panicked", ""))??;
    let bytes = new.file.metadata()?.len();
    new.keep()?;
    print(&format!("{}: {bytes} bytes\n", file.display()))
}

/// A file that only its owner can read. It has another name until it is kept, and is deleted otherwise.
pub(super) struct NewFile {
    pub(super) file: File,
    pub(super) partial: PathBuf,
    name: PathBuf,
}

impl NewFile {
    pub(super) fn create(name: &Path) -> anyhow::Result<NewFile> {
        let partial = name.with_extension("part");
        let mut options = File::options();
        std::os::unix::fs::OpenOptionsExt::mode(options.write(true).create_new(true), 0o600);
        if name.exists() {
            return Err(refused(format!("{} is there already", name.display()), "choose another file name"));
        }
        let file = options.open(&partial).map_err(|error| {
            refused(format!("{}: {error}", partial.display()), creation_hint(error.kind()))
        })?;
        Ok(NewFile { file, partial, name: name.to_owned() })
    }

    pub(super) fn keep(mut self) -> io::Result<()> {
        self.file.sync_all()?;
        std::fs::rename(&self.partial, &self.name)?;
        // The two names are the same for a file that ends in `.part`.
        self.partial.clear();
        Ok(())
    }
}

impl Drop for NewFile {
    fn drop(&mut self) {
        let _ = std::fs::remove_file(&self.partial);
    }
}

/// The remedy for a file that cannot be created.
fn creation_hint(kind: io::ErrorKind) -> &'static str {
    match kind {
        io::ErrorKind::AlreadyExists => "if an earlier attempt left this file, delete it",
        io::ErrorKind::NotFound => "create the folder first, or choose another one",
        _ => "choose a folder that you may write to, on a disk with free space",
    }
}

/// Passes a backup on, and fails with the node's reason if the stream ends with one.
pub(super) struct Download<W> {
    file: W,
    /// The last bytes, because the reason may arrive in pieces.
    tail: Vec<u8>,
}

impl<W> Download<W> {
    pub(super) fn new(file: W) -> Download<W> {
        Download { file, tail: Vec::new() }
    }
}

impl<W: Write> Write for Download<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        const TAIL_MAX: usize = 8 * 1024;
        self.file.write_all(bytes)?;
        self.tail.extend_from_slice(bytes);
        self.tail.drain(..self.tail.len().saturating_sub(TAIL_MAX));
        if self.tail.ends_with(b"\n")
            && let Some((_, why)) = String::from_utf8_lossy(&self.tail).rsplit_once(BACKUP_FAILED)
        {
            return Err(io::Error::other(format!(
                "the node could not finish the backup: {}",
                why.trim_end()
            )));
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

/// Restores a backup into the configured data directory, as the first node of a new cluster.
pub(super) async fn restore(
    file: &Path,
    s3_url: Option<String>,
    s3_region: String,
    config: &Path,
) -> anyhow::Result<()> {
    let config = Config::load(config)?;
    let passphrase = passphrase()?;
    let (from, bucket): (Box<dyn Read>, _) = match file.to_str().and_then(|file| file.strip_prefix("s3://")) {
        Some(address) => {
            let (bucket, key) = super::bucket_backup::open(address, s3_url, s3_region).await?;
            (Box::new(bucket.open(&key).map_err(|error| with_hint(error.into()))?), Some(bucket))
        }
        None => {
            let opened =
                File::open(file).map_err(|error| refused(format!("{}: {error}", file.display()), ""));
            (Box::new(opened?), None)
        }
    };
    let pieces = |name: &PieceName| match &bucket {
        Some(bucket) => bucket.read(&format!("{PIECES}/{name}")),
        None => piece_beside(file, name),
    };
    super::storage_key::create_and_announce(&config)?;
    switch_to_owner(&config.data)?;
    let restored =
        tandem_cluster::restore(&config.data_directory(), BufReader::new(from), &pieces, &passphrase).await;
    let Restored { node, head, is_migrated, object_stores } = restored.map_err(with_hint)?;
    print(&format!("{}\n", node.cluster_id))?;
    if is_migrated {
        progress("migrated the backup from format 0 (commit e41f597) to the current format");
    }
    for name in object_stores {
        progress(&format!(
            "object store {name} is read-only now; set `read_only: false` once the old cluster is gone for good"
        ));
    }
    progress(&restore_summary(&head, &config));
    Ok(())
}

/// Reads a piece from beside the backup, or from beside its folder, as in a copy of the bucket.
pub(super) fn piece_beside(backup: &Path, name: &PieceName) -> io::Result<Vec<u8>> {
    let folder = backup.parent().unwrap_or(Path::new(""));
    let base = if folder.join(PIECES).exists() { folder.to_owned() } else { folder.join("..") };
    let path = base.join(PIECES).join(name.to_string());
    std::fs::read(&path).map_err(|error| io::Error::other(format!("{}: {error}", path.display())))
}

fn restore_summary(head: &BackupHead, config: &Config) -> String {
    let names = ["CDRs", "events", "audit records", "ledger entries", "chat records"];
    let records = head.records.iter().zip(names).map(|(count, name)| format!("{count} {name}"));
    let records = records.collect::<Vec<_>>().join(", ");
    format!(
        "restored cluster {} at Raft log position {} as a new cluster, with {records}.\n\
         Tokens remain valid; phones must register again. Do not run the old cluster on the same addresses.\n\
         next: tandem node run --config {}; then `tandem cluster invite` for two more nodes",
        head.cluster_id,
        head.position,
        config.path.display()
    )
}

fn with_hint(error: RestoreError) -> anyhow::Error {
    let hint = match &error {
        RestoreError::Directory(_) => "restore creates a new node: give it an empty data directory",
        RestoreError::Io(_) | RestoreError::Decryption(_) => {
            "check the passphrase and the file; nothing was restored"
        }
        RestoreError::Newer(_) => {
            "restore it with the release that wrote it, or a later one; nothing was restored"
        }
        RestoreError::Piece(_) => {
            "restore from s3://, or copy the bucket's folder backup-pieces beside the file, for the node's user to \
             read; nothing was restored"
        }
        RestoreError::Damaged(_) => "use another backup file; nothing was restored",
    };
    refused(error.to_string(), hint)
}

/// Reads the passphrase from TANDEM_PASSPHRASE, or else one line of standard input.
pub(super) fn passphrase() -> anyhow::Result<String> {
    if let Ok(passphrase) = std::env::var("TANDEM_PASSPHRASE") {
        return Ok(passphrase);
    }
    if std::io::stdin().is_terminal() {
        let _ = write!(std::io::stderr(), "passphrase (input is visible): ");
    }
    let mut line = String::new();
    std::io::stdin().read_line(&mut line)?;
    match line.trim_end_matches(['\r', '\n']) {
        "" => Err(refused("no passphrase", "set TANDEM_PASSPHRASE, or type it")),
        text => Ok(text.to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_folder_is_not_taken_for_a_leftover_file() {
        let error =
            File::create(std::env::temp_dir().join("tandem: no such folder/backup.part")).unwrap_err();
        assert!(creation_hint(error.kind()).starts_with("create the folder"));
    }

    #[test]
    fn the_reason_is_found_however_the_stream_is_cut_into_pieces() {
        let stream = [&[0xff, b'\n'].repeat(9_000)[..], BACKUP_FAILED.as_bytes(), b"no disk\n"].concat();
        for size in [7, 4_096, stream.len()] {
            let mut to = Download { file: io::sink(), tail: Vec::new() };
            let error = stream.chunks(size).try_for_each(|piece| to.write_all(piece)).unwrap_err();
            assert_eq!(error.to_string(), "the node could not finish the backup: no disk");
        }
    }
}
