//! The messages of Twilio Media Streams, and Tandem's additions: 16 kHz PCM, `transfer` and `hangup`.

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use ring::hmac;
use serde_json::{Value, json};
use tandem_callflow::{StreamFormat, StreamTracks};
use tandem_media::external::Direction;
use tandem_media::g711::Law;

use super::StreamError;

const MARK_BYTES_MAX: usize = 500;

/// The contents of the upgrade request and of the `start` message.
#[derive(Debug, Clone, Default)]
pub struct Opening {
    pub url: String,
    /// The secret that signs the request.
    pub token: Option<String>,
    pub stream_sid: String,
    pub account_sid: String,
    pub call_sid: String,
    pub parameters: BTreeMap<String, String>,
}

impl Opening {
    pub(super) fn headers(&self) -> Vec<(&'static str, String)> {
        let sign = |token: &String| {
            let key = hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, token.as_bytes());
            ("x-twilio-signature", STANDARD.encode(hmac::sign(&key, self.url.as_bytes())))
        };
        let agent = ("user-agent", concat!("Tandem/", env!("CARGO_PKG_VERSION")).to_owned());
        self.token.iter().map(sign).chain([agent]).collect()
    }
}

/// The way in which a server ends its stream.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Ending {
    Closed,
    HangUp,
    TransferToNumber(String),
    TransferToQueue(String),
}

/// Something that happens once the audio before it has played.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Cue {
    Mark(String),
    End(Ending),
}

/// A message from a bot.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Request {
    /// Encoded audio.
    Media(Vec<u8>),
    Cue(Cue),
    Clear,
    /// Frameworks also send messages that are meant for their own clients.
    Unknown,
}

pub(super) fn parse(text: &str) -> Result<Request, StreamError> {
    let message = serde_json::from_str::<Value>(text).ok().filter(Value::is_object);
    let message = message.ok_or(StreamError::NotJson)?;
    let text = |pointer: &str| message.pointer(pointer).and_then(Value::as_str);
    match text("/event") {
        Some("media") => (text("/media/payload").and_then(|payload| STANDARD.decode(payload).ok()))
            .map(Request::Media)
            .ok_or(StreamError::BadMedia),
        Some("mark") => (text("/mark/name").filter(|name| name.len() <= MARK_BYTES_MAX))
            .map(|name| Request::Cue(Cue::Mark(name.to_owned())))
            .ok_or(StreamError::BadMark),
        Some("clear") => Ok(Request::Clear),
        Some("hangup") => Ok(Request::Cue(Cue::End(Ending::HangUp))),
        Some("transfer") => match (text("/transfer/to"), text("/transfer/queue")) {
            (Some(to), None) => Ok(Request::Cue(Cue::End(Ending::TransferToNumber(to.to_owned())))),
            (None, Some(queue)) => Ok(Request::Cue(Cue::End(Ending::TransferToQueue(queue.to_owned())))),
            _ => Err(StreamError::BadTransfer),
        },
        _ => Ok(Request::Unknown),
    }
}

/// Numbers and formats the messages to a server.
#[derive(Debug)]
pub(super) struct Writer {
    opening: Opening,
    format: StreamFormat,
    sequence: u64,
    /// The frames that were sent of the inbound and of the outbound track.
    chunks: (u64, u64),
}

impl Writer {
    pub(super) fn new(opening: Opening, format: StreamFormat) -> Writer {
        Writer { opening, format, sequence: 0, chunks: (0, 0) }
    }

    /// The messages `connected` and `start`.
    pub(super) fn start(&mut self, tracks: StreamTracks) -> Vec<String> {
        let tracks: &[&str] = match tracks {
            StreamTracks::Both => &["inbound", "outbound"],
            StreamTracks::Inbound => &["inbound"],
            StreamTracks::Outbound => &["outbound"],
        };
        let (encoding, rate) = match self.format {
            StreamFormat::Mulaw => ("audio/x-mulaw", 8_000),
            StreamFormat::Pcm16 => ("audio/x-l16", 16_000),
        };
        let Opening { stream_sid, account_sid, call_sid, parameters, .. } = &self.opening;
        let start = json!({
            "streamSid": stream_sid, "accountSid": account_sid, "callSid": call_sid, "tracks": tracks,
            "customParameters": parameters, "mediaFormat": {"encoding": encoding, "sampleRate": rate, "channels": 1},
        });
        let connected = json!({"event": "connected", "protocol": "Call", "version": "1.0.0"});
        vec![connected.to_string(), self.message("start", start)]
    }

    pub(super) fn media(&mut self, direction: Direction, samples: &[i16]) -> String {
        let (track, chunk) = match direction {
            Direction::Inbound => ("inbound", &mut self.chunks.0),
            Direction::Outbound => ("outbound", &mut self.chunks.1),
        };
        let timestamp = *chunk * 20;
        *chunk += 1;
        let octets: Vec<u8> = match self.format {
            StreamFormat::Mulaw => samples.iter().map(|sample| Law::Mu.encode(*sample)).collect(),
            StreamFormat::Pcm16 => samples.iter().flat_map(|sample| sample.to_le_bytes()).collect(),
        };
        let payload = STANDARD.encode(octets);
        let media = format!(
            r#"{{"track":"{track}","chunk":"{chunk}","timestamp":"{timestamp}","payload":"{payload}"}}"#
        );
        self.message("media", media)
    }

    pub(super) fn dtmf(&mut self, digit: char) -> String {
        self.message("dtmf", json!({"track": "inbound_track", "digit": digit}))
    }

    pub(super) fn mark(&mut self, name: &str) -> String {
        self.message("mark", json!({ "name": name }))
    }

    pub(super) fn stop(&mut self) -> String {
        let stop = json!({"accountSid": self.opening.account_sid, "callSid": self.opening.call_sid});
        self.message("stop", stop)
    }

    /// `body` is JSON.
    fn message(&mut self, event: &str, body: impl std::fmt::Display) -> String {
        self.sequence += 1;
        let (sequence, sid) = (self.sequence, &self.opening.stream_sid);
        format!(r#"{{"event":"{event}","sequenceNumber":"{sequence}","streamSid":"{sid}","{event}":{body}}}"#)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_signature_is_the_hmac_sha1_of_the_url() {
        // RFC 2202, test case 2.
        let (url, token) = ("what do ya want for nothing?".to_owned(), Some("Jefe".to_owned()));
        let headers = Opening { url, token, ..Opening::default() }.headers();
        assert_eq!(headers[0], ("x-twilio-signature", "7/zfauXrL6LSdBbV8YTfnCWafHk=".to_owned()));
        assert_eq!(Opening::default().headers().len(), 1);
    }

    #[test]
    fn messages_share_a_sequence_and_each_track_counts_its_chunks() {
        let mut writer =
            Writer::new(Opening { stream_sid: "MZ1".into(), ..Opening::default() }, StreamFormat::Pcm16);
        writer.start(StreamTracks::Both);
        writer.media(Direction::Inbound, &[0]);
        writer.media(Direction::Outbound, &[0]);
        let media = json!({"track": "inbound", "chunk": "2", "timestamp": "20", "payload": "AgE="});
        assert_eq!(
            serde_json::from_str::<Value>(&writer.media(Direction::Inbound, &[0x0102])).unwrap(),
            json!({"event": "media", "sequenceNumber": "4", "streamSid": "MZ1", "media": media})
        );
    }

    #[test]
    fn malformed_messages_are_errors_and_unknown_ones_are_not() {
        assert_eq!(
            parse(r#"{"event": "media", "media": {"payload": "/w=="}}"#),
            Ok(Request::Media(vec![0xff]))
        );
        assert_eq!(parse(r#"{"label": "rtvi-ai"}"#), Ok(Request::Unknown));
        let (media, transfer) =
            (r#"{"event": "media", "media": {"payload": "?"}}"#, r#"{"event": "transfer"}"#);
        for garbage in ["", "[]", "<html>", media, transfer, r#"{"event": "mark", "mark": 1}"#] {
            assert!(parse(garbage).is_err(), "{garbage}");
        }
    }
}
