//! Streams an encrypted backup of the cluster while the node runs.

use std::io::{self, Write};

use axum::body::{Body, Bytes};
use axum::http::header;
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use tokio::sync::mpsc;
use utoipa::ToSchema;

use super::Shared;
use crate::change::{Change, note};
use crate::problem::Problem;

/// A request for a backup.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Backup {
    /// Passphrase. Encrypts the backup, and must have at least 12 characters. The backup cannot be restored without it.
    /// Example: `"correct-horse-battery-staple"`.
    passphrase: String,
}

/// Minimum passphrase length, against brute-force attacks.
const PASSPHRASE_MIN: usize = 12;
/// Chunks that are buffered for a slow client.
const PIECES_MAX: usize = 4;

/// Download a backup
///
/// Streams the replicated state at one Raft log position and the archive up to that position, encrypted with the
/// passphrase. Restore the file with `tandem restore`.
#[utoipa::path(post, path = "/v1/cluster/backup", tag = "cluster", request_body = Backup,
    responses((status = 200, description = "The encrypted backup", content_type = "application/octet-stream")))]
pub(crate) async fn backup(api: Shared, change: Change<Backup>) -> Result<Response, Problem> {
    change.session.operator()?;
    let passphrase = change.body.passphrase;
    if passphrase.chars().count() < PASSPHRASE_MIN {
        return Err(Problem::invalid(
            "passphrase",
            format!("the passphrase must have at least {PASSPHRASE_MIN} characters"),
        ));
    }
    let missing = |file| {
        Problem::unavailable(format!(
            "file {file} is not on this node yet, and no other node could supply it; try again"
        ))
    };
    api.cluster.gather_files().await.map_err(missing)?;
    note(&api, &change.session, None, "take a backup".to_owned()).await?;
    let (pieces, taken) = mpsc::channel(PIECES_MAX);
    let cluster = api.cluster.clone();
    tokio::task::spawn_blocking(move || {
        let broken = pieces.clone();
        match cluster.backup(&passphrase, Pieces(pieces)) {
            Ok(head) => tracing::info!(position = head.position, "backup completed"),
            Err(error) => {
                tracing::warn!(%error, "backup failed");
                // Abort the stream, so that the client does not take it for a complete backup.
                let _ = broken.blocking_send(Err(io::Error::other(error)));
            }
        }
    });
    let stream =
        futures_util::stream::unfold(taken, |mut taken| async move { Some((taken.recv().await?, taken)) });
    Ok(([(header::CONTENT_TYPE, "application/octet-stream")], Body::from_stream(stream)).into_response())
}

/// Sends each write to the response as one chunk, and blocks while the client is slow.
struct Pieces(mpsc::Sender<io::Result<Bytes>>);

impl Write for Pieces {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let gone = |_| io::Error::from(io::ErrorKind::BrokenPipe);
        self.0.blocking_send(Ok(Bytes::copy_from_slice(bytes))).map_err(gone)?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
