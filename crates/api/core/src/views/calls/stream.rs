//! JSON types for the audio streams of a call.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tandem_callflow::{Stream, StreamFormat, StreamTracks};
use tandem_state::streams::{CallStream, StreamCause, StreamKey};
use utoipa::ToSchema;

use crate::time::rfc3339;

/// A listen-only stream to start.
#[derive(Debug, Clone, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ForkBody {
    /// URL. The `wss://` or `ws://` URL of the listener. Example: `"wss://transcribe.example.com/ws"`.
    url: String,
    /// Tracks. If omitted, it is `both`.
    #[serde(default)]
    tracks: Option<StreamTracks>,
    /// Audio format. If omitted, it is `mulaw`.
    #[serde(default)]
    format: Option<StreamFormat>,
    /// Parameters. Up to 20 texts for `customParameters` in the `start` message. Example: `{"ticket": "4711"}`.
    #[serde(default)]
    parameters: BTreeMap<String, String>,
    /// Stream token. The name of the token that signs the request. If omitted, it is not signed. Example: `"bot"`.
    #[serde(default)]
    token: String,
}

impl From<ForkBody> for Stream {
    fn from(ForkBody { url, tracks, format, parameters, token }: ForkBody) -> Stream {
        Stream { url, tracks, format, parameters, token, listen_only: true, external_transfers: false }
    }
}

/// The state of a stream: `queued` until its call is answered, then `running`, then `ended`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum StreamState {
    Queued,
    Running,
    Ended,
}

/// An audio stream of an active call.
#[derive(Debug, Clone, Serialize, ToSchema)]
pub struct StreamView {
    /// Stream ID. The `streamSid` of the stream's messages. Example: `"MZ5f0c1d2e3a4b49c8a7d6e5f403122131"`.
    id: String,
    /// State. Whether the stream runs.
    state: StreamState,
    /// URL. The server's URL, without its query. Example: `"wss://transcribe.example.com/ws"`.
    url: String,
    /// Listen only. False for the bot of a `stream` step.
    listen_only: bool,
    /// Tracks. The audio that the server gets.
    tracks: StreamTracks,
    /// Audio format. The encoding of the audio.
    format: StreamFormat,
    /// Call flow. The flow that opened the stream; `null` if the API did. Example: `"front-desk"`.
    flow: Option<String>,
    /// Start. When the stream started; `null` while it is queued.
    #[schema(format = DateTime)]
    start: Option<String>,
    /// End. When the stream ended; `null` until then.
    #[schema(format = DateTime)]
    end: Option<String>,
    /// Cause. Why the stream ended; `null` until then.
    cause: Option<StreamCause>,
    /// Error. Why the stream failed; otherwise `null`. Example: `"the server responded with 404 Not Found"`.
    error: Option<String>,
}

impl StreamView {
    pub fn of(key: StreamKey, stream: &CallStream) -> StreamView {
        let (settings, end) = (&stream.settings, stream.end.as_ref());
        let state = match (stream.start, end) {
            (_, Some(_)) => StreamState::Ended,
            (Some(_), None) => StreamState::Running,
            (None, None) => StreamState::Queued,
        };
        StreamView {
            id: key.sid(),
            state,
            url: settings.url.split('?').next().unwrap_or_default().to_owned(),
            listen_only: settings.listen_only,
            tracks: settings.sent_tracks(),
            format: settings.format.unwrap_or_default(),
            flow: Some(stream.flow.clone()).filter(|flow| !flow.is_empty()),
            start: stream.start.map(rfc3339),
            end: end.map(|end| rfc3339(end.at)),
            cause: end.map(|end| end.cause),
            error: end.map(|end| end.error.clone()).filter(|error| !error.is_empty()),
        }
    }
}
