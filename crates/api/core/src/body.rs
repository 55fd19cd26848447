//! Reads a request body within its route's limit, and within the client's share of memory.

mod json_cost;

use std::time::Duration;

use axum::body::{Body, HttpBody as _};
use axum::http::{HeaderMap, header};
use http_body_util::BodyExt as _;

use tandem_state::message;

use crate::api::Api;
use crate::media_file::{FileError, UPLOAD_MAX};
use crate::problem::Problem;
use crate::shares::{Client, Permit};

const KIB: usize = 1 << 10;
const MIB: usize = 1 << 20;

/// A request may cost this much memory, or [`COST_FACTOR`] times its size if that is more.
const COST_MAX: usize = 32_000_000;
const COST_FACTOR: usize = 10;
/// The most that parsed JSON may take. The rest of [`COST_MAX`] is for the body itself and for the command.
const PARSED_JSON_MAX: usize = 24_000_000;
/// JSON of up to this size never waits for memory, so that logins and call control are not held up by uploads.
const SMALL: usize = 4 * KIB;
/// Maximum size of a tenant's table. It is small, because a compressed file can expand a thousandfold.
const TENANT_TABLE_MAX: usize = 256 * KIB;
/// How long the rest of a refused body is discarded.
const DISCARD_TIMEOUT: Duration = Duration::from_secs(2);

/// The kind and the maximum size of the body that a route accepts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BodyLimit {
    /// The route has no body. A small one, such as `{}`, is ignored.
    None,
    /// JSON or a form of up to this many bytes.
    Text(usize),
    /// An operator's JSON that may hold a provider's whole configuration. It takes as much memory as what it describes.
    Bulk,
    /// A file of up to this many bytes.
    File(usize),
    /// A prompt or a fax document. Audio may be larger than a stored file, because it is converted.
    Media,
    /// A table to import. An operator's may be far larger than a tenant's.
    Table,
}

impl BodyLimit {
    /// One resource or action. It is twice the size of the largest change that the Raft log accepts.
    pub const JSON: BodyLimit = BodyLimit::Text(2 * MIB);
    /// A few fields, as for a login.
    pub const SMALL: BodyLimit = BodyLimit::Text(SMALL);

    fn bytes_max(self, api: &Api, client: Client) -> usize {
        match self {
            BodyLimit::None => SMALL,
            BodyLimit::Text(bytes) | BodyLimit::File(bytes) => bytes,
            BodyLimit::Bulk => api.limits.operator_body_bytes_max,
            BodyLimit::Media => usize::try_from(UPLOAD_MAX).unwrap_or(usize::MAX),
            BodyLimit::Table if client == Client::Operator => tandem_sheets::BYTES_MAX,
            BodyLimit::Table => TENANT_TABLE_MAX,
        }
    }

    /// The memory to reserve for a body of `size` bytes.
    fn cost(self, client: Client, size: usize) -> usize {
        let allowed = size.saturating_mul(COST_FACTOR).max(COST_MAX);
        match self {
            BodyLimit::None | BodyLimit::Text(_) | BodyLimit::Bulk if size <= SMALL => 0,
            // A webhook is parsed only if its signature is valid. An unauthenticated source reserves no more.
            _ if matches!(client, Client::Host(_)) => size,
            BodyLimit::None | BodyLimit::Text(_) | BodyLimit::Bulk => {
                size.saturating_mul(json_cost::FACTOR).min(allowed)
            }
            BodyLimit::File(_) | BodyLimit::Media => size.saturating_add(COST_MAX),
            BodyLimit::Table => allowed,
        }
    }

    fn refusal(self, bytes_max: usize) -> Problem {
        match self {
            BodyLimit::Media => crate::files::refusal(FileError::TooLarge),
            BodyLimit::Table if bytes_max == tandem_sheets::BYTES_MAX => {
                Problem::too_large(tandem_sheets::too_large())
            }
            _ => Problem::too_large(message!(
                oversized,
                "the request body exceeds the limit of {}",
                with_unit(bytes_max)
            )),
        }
    }
}

fn with_unit(bytes: usize) -> String {
    match bytes {
        _ if bytes.is_multiple_of(MIB) => format!("{} MiB", bytes / MIB),
        _ if bytes.is_multiple_of(KIB) => format!("{} KiB", bytes / KIB),
        _ => format!("{bytes} bytes"),
    }
}

/// Returns the body, and the permit for the memory that it will take.
pub(crate) async fn read(
    api: &Api,
    limit: BodyLimit,
    client: Client,
    headers: &HeaderMap,
    mut body: Body,
) -> Result<(Vec<u8>, Option<Permit>), Problem> {
    let bytes_max = limit.bytes_max(api, client);
    let declared = body.size_hint().exact().map(|size| usize::try_from(size).unwrap_or(usize::MAX));
    if declared.is_some_and(|size| size > bytes_max) {
        // Such a client sends nothing until it is asked to.
        if !headers.contains_key(header::EXPECT) {
            discard(body);
        }
        return Err(limit.refusal(bytes_max));
    }
    let cost_kib = u32::try_from(limit.cost(client, declared.unwrap_or(bytes_max)) / KIB).unwrap_or(u32::MAX);
    let memory = if cost_kib > 0 { Some(api.pools.body_memory.take(client, cost_kib).await?) } else { None };
    let mut bytes = Vec::with_capacity(declared.unwrap_or_default());
    while let Some(frame) = body.frame().await {
        let frame = frame.map_err(|_| Problem::bad_request("the request body is incomplete"))?;
        let data = frame.into_data().unwrap_or_default();
        if bytes.len() + data.len() > bytes_max {
            discard(body);
            return Err(limit.refusal(bytes_max));
        }
        bytes.extend_from_slice(&data);
    }
    if matches!(limit, BodyLimit::Text(_)) && json_cost::estimate(&bytes) > PARSED_JSON_MAX {
        return Err(Problem::too_large(message!(
            too_large(most = COST_MAX / 1_000_000, unit = "MB"),
            "the request body has too many values for its depth; parsing it would exceed the limit of \
                 {most} {unit} of memory"
        )));
    }
    Ok((bytes, memory))
}

/// Lets the client finish sending. Many clients read the response only then, and would see a reset instead of the 413.
fn discard(mut body: Body) {
    let rest = async move { while let Some(Ok(_)) = body.frame().await {} };
    tokio::spawn(tokio::time::timeout(DISCARD_TIMEOUT, rest));
}
