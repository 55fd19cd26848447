//! CDR feeds to files. Each node writes every CDR, into one file per UTC day.
//!
//! The file `place` holds a feed's cursor, and is updated after the CDR file. Bytes beyond the cursor were written just
//! before a crash and are overwritten, so each CDR appears exactly once.

pub(crate) mod cleanup;
mod owners;

use std::fs::{self, File, OpenOptions};
use std::io::{self, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::sync::{PoisonError, RwLock};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tandem_billing::cdr::CdrView;
use tandem_cluster::Cluster;
use tandem_cluster::archive::Archive;
use tandem_integrations::RemoteError;
use tandem_state::archive::Stream;
use tandem_state::config::{CdrFeed, CdrFormat};
use tandem_state::{State, TenantId};

use crate::cdr_feeds;
use crate::runner::{Failure, Job};

/// The most CDRs in one write.
const BATCH_MAX: usize = 1_000;
/// As the length of the current file: all of it is valid, because a cleanup has replaced it.
const WHOLE_FILE: u64 = u64::MAX;

/// The feeds read-lock it to write, and a cleanup write-locks it.
static FOLDERS: RwLock<()> = RwLock::new(());

/// A feed's progress, stored in the file `place`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct FeedProgress {
    /// The sequence number of the next CDR in the archive.
    next: u64,
    /// The name of the current file.
    file: String,
    /// The valid length of that file.
    bytes: u64,
}

pub(crate) struct Files {
    pub(crate) cluster: Cluster,
    /// The node's data directory.
    pub(crate) data: PathBuf,
}

impl Job for Files {
    /// The feed's name.
    type Key = String;
    const NAME: &'static str = "cdr-files";
    const INTERVAL: Duration = Duration::from_secs(1);
    const LEADER_ONLY: bool = false;

    fn keys(&self) -> Vec<String> {
        let view = self.cluster.view();
        let written = view.all_of::<CdrFeed>(TenantId::PROVIDER).filter(|feed| feed.writes_files());
        let has_history = !self.cluster.archive().lacks_history();
        written.filter(|_| has_history).map(|feed| feed.name.clone()).collect()
    }

    async fn run(&self, name: &String, _: u32) -> Result<(), RemoteError> {
        let (archive, view, folder) =
            (self.cluster.archive(), self.cluster.view(), self.data.join("cdrs").join(name));
        let feed = view.find::<CdrFeed>(TenantId::PROVIDER, name).cloned();
        let Some((feed, first)) = feed.zip(view.cursors.feed_position(name)) else {
            return Ok(());
        };
        let written = tokio::task::spawn_blocking(move || write_all(&archive, &view, &feed, &folder, first));
        written.await?.map_err(|error| error.to_string().into())
    }

    fn log_failure(&self, feed: &String, failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            tracing::warn!(feed, why = failure.error, "cannot write the CDR files; will retry");
        }
    }

    fn report(&self, failures: Vec<(&String, &Failure)>) {
        let faults = failures.iter().map(|(name, failure)| format!("{name}: {}", failure.error));
        self.cluster.warn("CDR files", faults, "check `cdrs` in the data directory; no CDR is lost");
    }
}

/// Prefixes an error with the path.
fn with_path(path: &Path, error: impl std::fmt::Display) -> io::Error {
    io::Error::other(format!("{}: {error}", path.display()))
}

fn write_all(archive: &Archive, view: &State, feed: &CdrFeed, folder: &Path, first: u64) -> io::Result<()> {
    let _no_cleanup = FOLDERS.read().unwrap_or_else(PoisonError::into_inner);
    fs::create_dir_all(folder).map_err(|error| with_path(folder, error))?;
    let mut progress =
        settled_progress(folder)?.unwrap_or(FeedProgress { next: first, file: String::new(), bytes: 0 });
    // Only the leader's files hold back retention, so another node may have missed CDRs while it was down.
    progress.next = progress.next.max(archive.first_retained(Stream::Cdrs));
    loop {
        let cdrs = archive.cdrs_from(progress.next, BATCH_MAX).map_err(io::Error::other)?;
        let (left_out, own) = cdr_feeds::next_own(cdrs);
        if left_out > 0 {
            progress.next += left_out;
            write_progress(folder, &progress)?;
            continue;
        }
        let cdrs: Vec<CdrView> = own.iter().map(|cdr| CdrView::for_operator(view, cdr)).collect();
        let Some(first) = cdrs.first() else { return Ok(()) };
        // A CDR that ended just before midnight can follow CDRs of the next day. It goes into the current file.
        let file = file_of(first, feed.format).max(progress.file.clone());
        let same_day = cdrs.iter().take_while(|cdr| file_of(cdr, feed.format) <= file).count();
        let cdrs = cdrs.get(..same_day).unwrap_or_default();
        let from = if file == progress.file { progress.bytes } else { 0 };
        let text = text(view, feed.format, cdrs.to_vec(), from == 0)?;
        if let Some(day) = file.strip_suffix(".tsv").filter(|_| feed.format == CdrFormat::Classic) {
            owners::note(folder, day, cdrs, &text).map_err(|error| with_path(folder, error))?;
        }
        append(&folder.join(&file), from, text.as_bytes())
            .map_err(|error| with_path(Path::new(&file), error))?;
        let (next, bytes) = (progress.next + same_day as u64, from + text.len() as u64);
        progress = FeedProgress { next, file, bytes };
        write_progress(folder, &progress)?;
    }
}

fn file_of(cdr: &CdrView, format: CdrFormat) -> String {
    let kind = match format {
        CdrFormat::Json => "json",
        CdrFormat::Csv => "csv",
        CdrFormat::Classic => "tsv",
    };
    format!("{}.{kind}", cdr.end.get(..10).unwrap_or_default())
}

/// Formats CDRs for a file. Only the first batch of a file has the header line.
fn text(view: &State, format: CdrFormat, cdrs: Vec<CdrView>, is_first: bool) -> io::Result<String> {
    if format == CdrFormat::Json {
        let lines = cdrs.iter().map(serde_json::to_string).collect::<Result<Vec<_>, _>>()?;
        return Ok(lines.join("\n") + "\n");
    }
    let (_, text) = cdr_feeds::format_body(view, format, cdrs).map_err(io::Error::other)?;
    let rows = text.split_once('\n').map_or("", |(_, rows)| rows).to_owned();
    Ok(if is_first { text } else { rows })
}

fn append(path: &Path, from: u64, bytes: &[u8]) -> io::Result<()> {
    let mut file = OpenOptions::new().create(true).truncate(false).write(true).open(path)?;
    file.set_len(from)?;
    file.seek(SeekFrom::Start(from))?;
    file.write_all(bytes)?;
    file.sync_data()
}

/// The cursor, with the true length of a file that a cleanup has replaced or deleted.
fn settled_progress(folder: &Path) -> io::Result<Option<FeedProgress>> {
    let Some(mut progress) = read_progress(folder)? else { return Ok(None) };
    if progress.bytes == WHOLE_FILE {
        progress.bytes = match fs::metadata(folder.join(&progress.file)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => 0,
            found => found?.len(),
        };
        write_progress(folder, &progress)?;
    }
    Ok(Some(progress))
}

fn read_progress(folder: &Path) -> io::Result<Option<FeedProgress>> {
    let path = folder.join("place");
    match fs::read(&path) {
        Ok(bytes) => Ok(Some(serde_json::from_slice(&bytes).map_err(|error| with_path(&path, error))?)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(with_path(&path, error)),
    }
}

fn write_progress(folder: &Path, progress: &FeedProgress) -> io::Result<()> {
    let (new, path) = (folder.join("place.new"), folder.join("place"));
    let mut file = File::create(&new)?;
    file.write_all(&serde_json::to_vec(progress)?)?;
    file.sync_data()?;
    fs::rename(new, path)?;
    File::open(folder)?.sync_all()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cdr() -> CdrView {
        let time = "2014-09-21T12:16:22.000Z".to_owned();
        CdrView { id: "0-1".into(), start: time.clone(), end: time, ..CdrView::default() }
    }

    #[test]
    fn a_crash_does_not_duplicate_cdrs() {
        let folder = std::env::temp_dir().join(format!("tandem-feed-{}", std::process::id()));
        fs::create_dir_all(&folder).unwrap();
        let (state, path) = (State::default(), folder.join("2014-09-21.csv"));
        let text = |is_first| text(&state, CdrFormat::Csv, vec![cdr()], is_first).unwrap();
        append(&path, 0, text(true).as_bytes()).unwrap();
        let progress = FeedProgress {
            next: 1,
            file: "2014-09-21.csv".into(),
            bytes: fs::metadata(&path).unwrap().len(),
        };
        write_progress(&folder, &progress).unwrap();
        // Simulates a crash before the cursor is updated.
        append(&path, progress.bytes, b"half a li").unwrap();
        assert_eq!(read_progress(&folder).unwrap(), Some(progress.clone()));
        append(&path, progress.bytes, text(false).as_bytes()).unwrap();
        let lines: Vec<String> = fs::read_to_string(&path).unwrap().lines().map(str::to_owned).collect();
        assert!(lines.len() == 3 && lines[0].starts_with("id,") && lines[1] == lines[2], "{lines:?}");
        assert_eq!(file_of(&cdr(), CdrFormat::Csv), "2014-09-21.csv");
        fs::remove_dir_all(folder).unwrap();
    }
}
