//! Responses with stored files, and the refusal of an upload.

use std::io;

use axum::body::{Body, Bytes};
use axum::http::header;
use axum::response::{IntoResponse, Response};
use tandem_state::bounds::FILE_MAX;
use tandem_state::bundles::FileRef;
use tandem_state::message;

use crate::api::Api;
use crate::media_file::{FileError, MINUTES_MAX, UPLOAD_MAX, is_document};
use crate::problem::Problem;

pub fn refusal(error: FileError) -> Problem {
    match error {
        FileError::TooLarge => {
            Problem::too_large(message!(too_large(most = UPLOAD_MAX >> 20, unit = "MiB"), "{error}"))
        }
        FileError::DocumentTooLarge => {
            Problem::too_large(message!(too_large(most = FILE_MAX >> 20, unit = "MiB"), "{error}"))
        }
        FileError::TooLong => {
            Problem::invalid("body", message!(audio_too_long(minutes = MINUTES_MAX), "{error}"))
        }
        FileError::TooManyPages(_) => Problem::invalid("body", message!(at_most(most = 200), "{error}")),
        _ => Problem::invalid("body", error.to_string()),
    }
}

/// Streams a WAV or PDF file in chunks, so that a slow client holds only one chunk in memory.
pub async fn file(api: &Api, file: impl Into<FileRef>) -> Result<Response, Problem> {
    let file @ FileRef { hash, .. } = file.into();
    let unreadable = |error: io::Error| {
        tracing::error!(%hash, %error, "cannot read a stored file");
        Problem::internal()
    };
    let first = api.cluster.file_part(file, 0).await.map_err(unreadable)?;
    let (length, first) =
        first.ok_or_else(|| Problem::unavailable("no reachable node or object store has the file"))?;
    let media_type = if is_document(&first) { "application/pdf" } else { "audio/wav" };
    let cluster = api.cluster.clone();
    let parts = futures_util::stream::try_unfold(
        (cluster, 0, Some(first)),
        move |(cluster, offset, part)| async move {
            let part = match part {
                Some(part) => part,
                None if offset >= length => return Ok(None),
                None => cluster.file_part(file, offset).await?.map(|(_, part)| part).unwrap_or_default(),
            };
            if part.is_empty() && offset < length {
                return Err(io::Error::from(io::ErrorKind::UnexpectedEof));
            }
            let next = offset + u64::try_from(part.len()).unwrap_or(u64::MAX);
            Ok(Some((Bytes::from(part), (cluster, next, None))))
        },
    );
    let head = [(header::CONTENT_TYPE, media_type.to_owned()), (header::CONTENT_LENGTH, length.to_string())];
    Ok((head, Body::from_stream(parts)).into_response())
}
