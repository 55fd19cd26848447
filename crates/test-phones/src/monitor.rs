//! Records a call run while it is in progress:
//!
//! - every 100 ms, the number of connected calls and of phones that receive audio;
//! - each SIP message that a phone receives, including retransmissions;
//! - each call from start to end;
//! - each audio gap.
//!
//! All times are milliseconds since the monitor started. Nothing is discarded, so a monitor suits runs of minutes.

use crate::message::{Message, audio_address};
use std::net::SocketAddrV4;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

/// The sampling interval.
const SAMPLE_MS: u64 = 100;
/// A phone that has received no RTP for this long does not count as receiving audio.
pub(crate) const AUDIBLE_MS: u64 = 150;
/// A longer time without RTP is recorded as a silence. A packet is due every 20 ms.
const SILENCE_MS: u64 = 30;

/// A handle to the observations. Clones share them.
#[derive(Debug, Clone)]
pub struct Monitor {
    began: Instant,
    seen: Arc<Mutex<Observations>>,
}

/// Everything recorded so far.
#[derive(Debug, Clone, Default)]
pub struct Observations {
    /// The samples in time order.
    pub samples: Vec<Sample>,
    /// The received messages in time order.
    pub received: Vec<ReceivedMessage>,
    /// The calls, ordered by start.
    pub calls: Vec<Call>,
    /// The silences, ordered by end.
    pub silences: Vec<Silence>,
    /// The times, in ms, in which the phones sent no RTP because the machine did not run them.
    pub stalls: Vec<std::ops::Range<u64>>,
    /// RTP packets that a phone received from a sender other than its peer in the call.
    pub crossed: u64,
}

/// The counts at one instant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Sample {
    /// The time of the sample.
    pub at_ms: u64,
    /// Calls that are answered on both sides.
    pub up: usize,
    /// Phones that are in a call and receive audio.
    pub audible: usize,
}

/// A SIP message that a phone received.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReceivedMessage {
    /// The time of arrival.
    pub at_ms: u64,
    /// The source address.
    pub from: SocketAddrV4,
    /// The Call-ID.
    pub call_id: String,
    /// Request or response.
    pub kind: Kind,
    /// The CSeq number.
    pub cseq: u32,
    /// The CSeq method.
    pub method: String,
    /// The audio address in the SDP.
    pub media: Option<SocketAddrV4>,
    /// Whether the message has a Retry-After header.
    pub retry_after: bool,
    /// The host in From.
    pub from_host: String,
    /// The user parts of From and To.
    pub parties: (String, String),
}

/// The kind of a SIP message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// A request; its method is the one in CSeq.
    Request,
    /// A response with this status.
    Response(u16),
}

/// One call, as both its phones saw it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Call {
    /// The index of the pair of phones.
    pub pair: usize,
    /// The caller's number.
    pub from: String,
    /// The called number.
    pub to: String,
    /// The tenant's domain.
    pub domain: String,
    /// The Call-ID of the caller's dialog.
    pub caller_id: String,
    /// The Call-ID of the callee's dialog, once the callee has received the INVITE.
    pub callee_id: Option<String>,
    /// When the caller dialled.
    pub dialled_ms: u64,
    /// When the callee last answered an initial INVITE.
    pub callee_answered_ms: Option<u64>,
    /// When the caller received the 200 OK.
    pub answered_ms: Option<u64>,
    /// When a phone hung up.
    pub hung_up_ms: Option<u64>,
    /// When both legs had ended.
    pub ended_ms: Option<u64>,
    /// Why the call failed or the server ended it. `None` for a normal call.
    pub failure: Option<String>,
}

/// An audio gap: a phone in a call received no RTP.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Silence {
    /// The index of the pair of phones.
    pub pair: usize,
    /// Whether the gap was at the caller.
    pub caller: bool,
    /// The time of the last packet before the gap.
    pub from_ms: u64,
    /// The time of the first packet after the gap, or the end of the call.
    pub until_ms: u64,
}

impl ReceivedMessage {
    /// Whether the message belongs to a dialog of this call.
    pub fn is_of(&self, call: &Call) -> bool {
        self.call_id == call.caller_id || Some(&self.call_id) == call.callee_id.as_ref()
    }
}

impl Silence {
    /// The duration of the gap.
    pub fn length_ms(&self) -> u64 {
        self.until_ms.saturating_sub(self.from_ms)
    }
}

impl Monitor {
    /// Creates a monitor. Monitors with the same `began` have comparable times.
    pub fn since(began: Instant) -> Monitor {
        Monitor { began, seen: Arc::default() }
    }

    /// The time since the monitor started.
    pub fn now_ms(&self) -> u64 {
        u64::try_from(self.began.elapsed().as_millis()).unwrap_or(u64::MAX)
    }

    /// A copy of everything recorded so far.
    pub fn seen(&self) -> Observations {
        self.lock().clone()
    }

    /// The latest sample.
    pub fn last(&self) -> Option<Sample> {
        self.lock().samples.last().copied()
    }

    pub(crate) fn is_due(&self) -> bool {
        let last = self.last().map_or(0, |sample| sample.at_ms);
        self.now_ms() >= last + SAMPLE_MS
    }

    pub(crate) fn record_sample(&self, up: usize, audible: usize) {
        let at_ms = self.now_ms();
        self.lock().samples.push(Sample { at_ms, up, audible });
    }

    pub(crate) fn record_message(&self, message: &Message, from: SocketAddrV4) {
        let heard = heard(message, from, self.now_ms());
        self.lock().received.push(heard);
    }

    pub(crate) fn record_silence(&self, side: usize, since: Instant, until: Instant) {
        let ms = |at: Instant| {
            let passed = at.saturating_duration_since(self.began).as_millis();
            u64::try_from(passed).unwrap_or(u64::MAX)
        };
        let (from_ms, until_ms) = (ms(since), ms(until));
        let silence = Silence { pair: side / 2, caller: side.is_multiple_of(2), from_ms, until_ms };
        if silence.length_ms() > SILENCE_MS {
            self.lock().silences.push(silence);
        }
    }

    /// Records that the phones' sender has not run for this long, if that is a stall.
    pub(crate) fn record_sender_pause(&self, pause: std::time::Duration) {
        let pause_ms = u64::try_from(pause.as_millis()).unwrap_or(u64::MAX);
        if pause_ms > SILENCE_MS {
            let now_ms = self.now_ms();
            self.lock().stalls.push(now_ms.saturating_sub(pause_ms)..now_ms);
        }
    }

    pub(crate) fn record_crossed_packet(&self) {
        self.lock().crossed += 1;
    }

    /// Records the start of a call.
    pub(crate) fn record_call(&self, call: Call) {
        let dialled_ms = self.now_ms();
        self.lock().calls.push(Call { dialled_ms, ..call });
    }

    /// Updates the current call of a pair.
    pub(crate) fn update_call(&self, pair: usize, note: impl FnOnce(&mut Call, u64)) {
        let now = self.now_ms();
        let mut seen = self.lock();
        if let Some(call) = seen.calls.iter_mut().rev().find(|call| call.pair == pair) {
            note(call, now);
        }
    }

    fn lock(&self) -> MutexGuard<'_, Observations> {
        self.seen.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn heard(message: &Message, from: SocketAddrV4, at_ms: u64) -> ReceivedMessage {
    let text = |name: &str| message.get(name).unwrap_or_default();
    let user = |name: &str| crate::message::user_of(crate::message::uri_of(text(name))).to_owned();
    let (cseq, method) = message.cseq().unwrap_or_default();
    ReceivedMessage {
        at_ms,
        from,
        call_id: text("Call-ID").to_owned(),
        kind: message.status().map_or(Kind::Request, Kind::Response),
        cseq,
        method: method.to_owned(),
        media: audio_address(&message.body),
        retry_after: message.get("Retry-After").is_some(),
        from_host: host_of(crate::message::uri_of(text("From"))).to_owned(),
        parties: (user("From"), user("To")),
    }
}

/// The host of a SIP URI, without port and parameters.
fn host_of(uri: &str) -> &str {
    let rest = uri.split_once(':').map_or(uri, |(_, rest)| rest);
    let host = rest.rsplit_once('@').map_or(rest, |(_, host)| host);
    host.split([':', ';', '?']).next().unwrap_or(host)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_monitor_records_the_source_call_id_cseq_and_media_address() {
        let text = "INVITE sip:2001-x@127.0.0.9:5060 SIP/2.0\r\nVia: SIP/2.0/UDP 127.0.0.2;branch=z9hG4bK7\r\n\
            From: <sip:1001@town.example;user=phone>;tag=a\r\nTo: <sip:2001@town.example>;tag=b\r\nCall-ID: c1\r\n\
            CSeq: 131073 INVITE\r\nContact: <sip:token@127.0.0.2:5060>\r\nContent-Length: 0\r\n\r\n\
            v=0\r\nc=IN IP4 127.0.0.2\r\nm=audio 20000 RTP/AVP 0\r\n";
        let message = Message::parse(text.as_bytes()).unwrap();
        let from = "127.0.0.3:5060".parse().unwrap();
        let heard = heard(&message, from, 7);
        assert_eq!((heard.at_ms, heard.from, heard.kind, heard.cseq), (7, from, Kind::Request, 131_073));
        assert_eq!((heard.call_id.as_str(), heard.method.as_str()), ("c1", "INVITE"));
        assert_eq!(heard.media, "127.0.0.2:20000".parse().ok());
        assert_eq!(heard.from_host, "town.example");
    }

    #[test]
    fn scheduling_jitter_is_not_recorded_as_silence() {
        let began = Instant::now();
        let monitor = Monitor::since(began);
        let at = |ms| began + std::time::Duration::from_millis(ms);
        monitor.record_silence(3, at(100), at(125));
        monitor.record_silence(3, at(200), at(700));
        let silence = Silence { pair: 1, caller: false, from_ms: 200, until_ms: 700 };
        assert_eq!(monitor.seen().silences, [silence]);
    }

    #[test]
    fn an_update_applies_to_the_latest_call_of_the_pair() {
        let monitor = Monitor::since(Instant::now());
        monitor.record_call(Call { pair: 1, caller_id: "one".into(), ..Call::default() });
        monitor.record_call(Call { pair: 1, caller_id: "two".into(), ..Call::default() });
        monitor.update_call(1, |call, _| call.failure = Some("lost".into()));
        let calls = monitor.seen().calls;
        let failures: Vec<_> = calls.iter().map(|call| call.failure.as_deref()).collect();
        assert_eq!(failures, [None, Some("lost")]);
    }
}
