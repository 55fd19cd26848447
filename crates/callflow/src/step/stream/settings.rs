//! The settings of an audio stream, in a call flow or in the API.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::{Reason, reason};

/// Connects the caller to a voice agent (a bot) over a WebSocket, in the Twilio Media Streams protocol: audio in both
/// directions, DTMF, marks and `clear`. The bot can transfer the caller or hang up. With `listen_only`, the step
/// instead forks the audio of the rest of the call, and ends at once.
///
/// Outcomes:
///
/// - `done`: the bot closed the WebSocket normally, or the fork has started.
/// - `failed`: the bot could not be reached, died or sent an invalid message, or the account has no credit for it.
/// - `hangup`: the bot asked to end the call.
/// - `no_answer`: nobody took the bot's transfer. Without a next step, it uses that of `failed`.
///
/// Example: `{"url": "wss://bot.example.com/ws", "parameters": {"lang": "en"}}`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
#[schema(as = StreamStep)]
pub struct Stream {
    /// URL. A `wss://` or `ws://` URL of up to 500 characters, without credentials. Private addresses are refused
    /// unless the operator allows them in `inner_networks`. Required. Example: `"wss://bot.example.com/ws"`.
    #[n(1)]
    pub url: String,
    /// Parameters. Up to 20 texts for `customParameters` in the `start` message. Tandem adds `from_number`,
    /// `to_number` and, after a takeover, `resumed`. Example: `{"lang": "en"}`.
    #[n(2)]
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub parameters: BTreeMap<String, String>,
    /// Audio format. If omitted, it is `mulaw`.
    #[n(3)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub format: Option<StreamFormat>,
    /// Stream token. The name of the stream token that signs the request in `X-Twilio-Signature`. If omitted, the
    /// request is not signed. Example: `"bot"`.
    #[n(4)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub token: String,
    /// Listen only. The server gets a copy of the audio until the call ends, and the call flow continues.
    #[n(5)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub listen_only: bool,
    /// Tracks. The audio that a listen-only stream carries. If omitted, it is `both`.
    #[n(6)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tracks: Option<StreamTracks>,
    /// Allow external transfers. The bot may also transfer to PSTN numbers. Otherwise it can reach only the tenant's
    /// extensions, numbers and queues.
    #[n(7)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub external_transfers: bool,
}

/// The audio format of a stream: `mulaw` is G.711 mu-law at 8 kHz, as at Twilio; `pcm16` is 16-bit little-endian PCM
/// at 16 kHz.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum StreamFormat {
    #[default]
    #[n(1)]
    Mulaw,
    #[n(2)]
    Pcm16,
}

/// The audio of a listen-only stream: `inbound` comes from the caller, `outbound` goes to the caller, and `both` has
/// the two as separate tracks.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum StreamTracks {
    #[default]
    #[n(1)]
    Both,
    #[n(2)]
    Inbound,
    #[n(3)]
    Outbound,
}

const URL_MAX: usize = 500;
const PARAMETERS_MAX: usize = 20;
/// The most bytes of a parameter's name and value together, as at Twilio.
const PARAMETER_BYTES_MAX: usize = 500;

impl Stream {
    /// Validates the settings. The error has the field and the reason.
    pub fn validate(&self) -> Result<(), (&'static str, Reason)> {
        let is_plain =
            self.url.len() <= URL_MAX && self.url.bytes().all(|b| b.is_ascii_graphic() && b != b'#');
        if self.host().is_empty() || !is_plain {
            return Err((
                "url",
                reason!(
                    BadUrl as expects(example = "wss://bot.example.com/ws"),
                    "must be a WebSocket URL, such as {example}"
                ),
            ));
        }
        if self.host().contains('@') {
            return Err((
                "url",
                reason!(
                    BadUrl as password_in_url,
                    "must have no password, which would be shown; use `token`"
                ),
            ));
        }
        let fits = |(name, value): (&String, &String)| {
            !name.is_empty() && name.len() + value.len() <= PARAMETER_BYTES_MAX
        };
        if self.parameters.len() > PARAMETERS_MAX || !self.parameters.iter().all(fits) {
            let why = reason!(
                BadList as bad_entries(most = PARAMETERS_MAX, longest = PARAMETER_BYTES_MAX),
                "must be at most {PARAMETERS_MAX} named texts of up to {PARAMETER_BYTES_MAX} bytes"
            );
            return Err(("parameters", why));
        }
        if !self.listen_only && self.tracks.is_some_and(|tracks| tracks != StreamTracks::Inbound) {
            return Err((
                "tracks",
                reason!(NotApplicable, "needs `listen_only`: a bot hears only the caller"),
            ));
        }
        Ok(())
    }

    /// The URL's host, with its port if it has one.
    pub fn host(&self) -> &str {
        let rest = self.url.strip_prefix("wss://").or_else(|| self.url.strip_prefix("ws://"));
        rest.and_then(|rest| rest.split(['/', '?']).next()).unwrap_or_default()
    }

    /// The tracks that the server gets.
    pub fn sent_tracks(&self) -> StreamTracks {
        if self.listen_only { self.tracks.unwrap_or_default() } else { StreamTracks::Inbound }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refused_field(settings: &str) -> Option<&'static str> {
        serde_json::from_str::<Stream>(settings).unwrap().validate().err().map(|(field, _)| field)
    }

    #[test]
    fn an_error_names_the_field() {
        assert_eq!(refused_field(r#"{"url": "ws://bot.example:8080/ws?a=b", "format": "pcm16"}"#), None);
        for url in ["", "https://bot.example", "wss://", "wss:///x", "wss://a b", "wss://me:pw@bot.example"] {
            assert_eq!(refused_field(&format!(r#"{{"url": "{url}"}}"#)), Some("url"), "{url}");
        }
        assert_eq!(refused_field(r#"{"url": "ws://a", "parameters": {"": "x"}}"#), Some("parameters"));
        assert_eq!(refused_field(r#"{"url": "ws://a", "tracks": "both"}"#), Some("tracks"));
    }
}
