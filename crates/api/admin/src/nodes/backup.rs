//! Streams an encrypted backup of the cluster while the node runs.

use std::io::{self, Write};
use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, Bytes};
use axum::http::header;
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{JsonRequest, write_audit_record};
use tandem_api_core::problem::Problem;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_cluster::MissingFiles;
use tokio::runtime::Handle;
use tokio::sync::{OwnedSemaphorePermit, mpsc};
use utoipa::ToSchema;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(backup), Access::OPERATOR, BodyLimit::JSON, ListKind::No);
}

/// A request for a backup.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Backup)]
pub(crate) struct BackupBody {
    /// Passphrase. Encrypts the backup, and must have at least 12 characters. The backup cannot be restored without it.
    /// Example: `"correct-horse-battery-staple"`.
    passphrase: String,
    /// Skip damaged files. Go on without a file or a record that no reachable node has intact. The restore lists them.
    #[serde(default)]
    skip_damaged: bool,
}

/// Minimum passphrase length, against brute-force attacks.
pub const PASSPHRASE_MIN: usize = 12;
/// Chunks that are buffered for a slow client.
const CHUNKS_MAX: usize = 4;
/// A backup is aborted if its client reads nothing for this long, so that it does not keep others from starting.
const STALL_TIMEOUT: Duration = Duration::from_secs(300);
/// The `Retry-After` while too many backups are running.
const RETRY_S: u32 = 60;

/// Starts the last line of a backup that has failed. The reason follows, up to a line feed.
pub const BACKUP_FAILED: &str = "\ntandem backup failed: ";
/// The time in which a client can read that line. Aborting the stream discards what is still buffered.
const REASON_WAIT: Duration = Duration::from_secs(5);

/// Download a backup
///
/// Streams the replicated state at one Raft log position and the archive up to that position, encrypted with the
/// passphrase. Restore the file with `tandem restore`. If the backup fails on the way, the node sends the line
/// `tandem backup failed: REASON`, and aborts the response. A repetition with the same `Idempotency-Key` gets a new
/// backup, without a second audit record.
#[utoipa::path(post, path = "/v1/cluster/backup", tag = "cluster", request_body = BackupBody,
    responses((status = 200, description = "The encrypted backup", content_type = "application/octet-stream")))]
pub(crate) async fn backup(api: Shared, change: JsonRequest<BackupBody>) -> Result<Response, Problem> {
    let passphrase = change.body.passphrase;
    check_passphrase(&passphrase).map_err(|why| Problem::invalid("passphrase", why))?;
    let permit = encryption_permit(&api)?;
    let missing = |file| {
        let name = tandem_state::alerts::files::name(&api.cluster.view(), file).unwrap_or_default();
        Problem::unavailable(format!(
            "file {file} ({name}) is damaged or missing, and no reachable node has an intact copy; start the nodes \
             that are down, go on without it with --skip-damaged, or else see `tandem runbook disk-rot`"
        ))
    };
    let files = if change.body.skip_damaged { MissingFiles::Skip } else { MissingFiles::Fail };
    if files == MissingFiles::Fail {
        api.cluster.fetch_missing_files().await.map_err(missing)?;
    }
    write_audit_record(&api, &change.session, change.key, "take a backup".to_owned()).await?;
    let cluster = api.cluster.clone();
    Ok(stream_file(permit, move |to| {
        let head = cluster.backup(&passphrase, files, to).map_err(|error| error.to_string())?;
        tracing::info!(position = head.position, "backup completed");
        Ok(())
    }))
}

pub(crate) fn check_passphrase(passphrase: &str) -> Result<(), String> {
    if passphrase.chars().count() < PASSPHRASE_MIN {
        return Err(format!("the passphrase must have at least {PASSPHRASE_MIN} characters"));
    }
    Ok(())
}

/// A slot for a backup or a tenant archive. Each needs 64 MiB to derive its key.
pub(crate) fn encryption_permit(api: &Api) -> Result<OwnedSemaphorePermit, Problem> {
    let busy =
        |_| Problem::too_many("this node is busy with other backups; wait, or use another node", RETRY_S);
    Arc::clone(&api.backups).try_acquire_owned().map_err(busy)
}

/// Responds with what `write` writes on a blocking thread.
pub(crate) fn stream_file(
    permit: OwnedSemaphorePermit,
    write: impl FnOnce(ChunkWriter) -> Result<(), String> + Send + 'static,
) -> Response {
    let (chunks, receiver) = mpsc::channel(CHUNKS_MAX);
    tokio::task::spawn_blocking(move || {
        let outcome = write(ChunkWriter(chunks.clone()));
        drop(permit);
        if let Err(error) = outcome {
            tracing::warn!(%error, "backup failed");
            Handle::current().spawn(abort(chunks, error));
        }
    });
    let stream = futures_util::stream::unfold(receiver, |mut receiver| async move {
        Some((receiver.recv().await?, receiver))
    });
    ([(header::CONTENT_TYPE, "application/octet-stream")], Body::from_stream(stream)).into_response()
}

/// Sends the reason, and aborts the stream, so that no client takes it for a complete backup.
async fn abort(chunks: mpsc::Sender<io::Result<Bytes>>, why: String) {
    let line = format!("{BACKUP_FAILED}{}\n", why.replace('\n', " "));
    if chunks.send(Ok(Bytes::from(line))).await.is_ok() {
        let _ = tokio::time::timeout(REASON_WAIT, chunks.closed()).await;
        let _ = chunks.send(Err(io::Error::other(why))).await;
    }
}

/// Sends each write to the response as one chunk, and blocks while the client is slow.
pub(crate) struct ChunkWriter(pub(crate) mpsc::Sender<io::Result<Bytes>>);

impl Write for ChunkWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let broken_pipe = |_| io::Error::from(io::ErrorKind::BrokenPipe);
        let sent = self.0.send_timeout(Ok(Bytes::copy_from_slice(bytes)), STALL_TIMEOUT);
        Handle::current().block_on(sent).map_err(broken_pipe)?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
