//! `tandem backup`.

use std::fs::File;
use std::io::{self, IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use serde_json::json;
use tandem_api::{BACKUP_FAILED, PASSPHRASE_MIN};
use tandem_cluster::{StartError, StoppedBackupError};
use tandem_integrations::buckets::HistoryObjects;
use tandem_transport::http::HttpClient;

use super::bucket_backup::download_runtime;
use super::owner::switch_to_owner;
use crate::client::Client;
use crate::config::Config;
use crate::failure::refused;
use crate::output::{escape_controls, print, progress};

/// Writes a backup to a file that must not exist yet.
pub(super) async fn backup(client: Client, file: PathBuf, skip_damaged: bool) -> anyhow::Result<()> {
    let passphrase = passphrase()?;
    let mut new = NewFile::create(&file)?;
    // A node of release 1.0 refuses the field.
    let body = match skip_damaged {
        true => json!({ "passphrase": passphrase, "skip_damaged": true }),
        false => json!({ "passphrase": passphrase }),
    };
    let bytes = client.post_download("/v1/cluster/backup", &body, &mut Download::new(&mut new)).await?;
    new.keep()?;
    if skip_damaged {
        progress(
            "the backup lacks each file that no node has intact; the alert `data_damaged` and a restore name them",
        );
    }
    print(&format!("{}: {bytes} bytes\n", file.display()))
}

/// Writes a backup of a stopped node's data directory.
pub(super) fn backup_stopped(config: &Path, file: &Path, skip_damaged: bool) -> anyhow::Result<()> {
    let (config, passphrase) = (Config::load(config)?, passphrase()?);
    if passphrase.chars().count() < PASSPHRASE_MIN {
        return Err(refused(format!("the passphrase must have at least {PASSPHRASE_MIN} characters"), ""));
    }
    let mut new = NewFile::create(file)?;
    // Only this thread becomes the data's owner, who may have no right to the backup's folder.
    let write = || {
        switch_to_owner(&config.data)?;
        let objects = Arc::new(HistoryObjects::new(HttpClient::default(), download_runtime()?));
        super::wait(async {
            let written = tandem_cluster::backup_stopped(
                &config.data_directory(),
                objects,
                &passphrase,
                skip_damaged,
                &mut new,
            )
            .await;
            let (head, losses) = written.map_err(|error| {
                let hint = match error {
                    StoppedBackupError::Directory(StartError::Damaged(_)) if !skip_damaged => {
                        "if no node is intact, --skip-damaged takes the state from before the damage"
                    }
                    StoppedBackupError::Directory(StartError::Damaged(_)) => "try another node's directory",
                    _ => "the node must be stopped; for a running one, leave out --config",
                };
                refused(error.to_string(), hint)
            })?;
            progress(&format!("the backup has the state at Raft log position {}", head.position));
            for loss in losses {
                progress(&format!("the node lacks this, and so does the backup: {}", escape_controls(&loss)));
            }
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
    file: File,
    pub(super) partial: PathBuf,
    name: PathBuf,
    unsynced: usize,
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
        Ok(NewFile { file, partial, name: name.to_owned(), unsynced: 0 })
    }

    pub(super) fn keep(mut self) -> io::Result<()> {
        self.file.sync_all()?;
        std::fs::rename(&self.partial, &self.name)?;
        // The two names are the same for a file that ends in `.part`.
        self.partial.clear();
        Ok(())
    }
}

/// The file may be on a node's disk, where the syncs of the Raft log would wait behind one long sync at the end.
impl Write for NewFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        const UNSYNCED_MAX: usize = 2 * 1024 * 1024;
        if self.unsynced >= UNSYNCED_MAX {
            self.file.sync_data()?;
            self.unsynced = 0;
        }
        self.file.write(bytes).inspect(|written| self.unsynced += written)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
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
