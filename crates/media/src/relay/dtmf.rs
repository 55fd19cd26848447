//! Sends DTMF digits to a party that cannot get them by relay: as RFC 4733 events, or as in-band tones. The party's
//! other audio is withheld while a digit lasts.

use std::collections::VecDeque;
use std::f32::consts::TAU;
use std::net::SocketAddr;

use super::end::End;
use super::{Forward, Relay};
use crate::band::{Band, Pcm};
use crate::codec::Coding;
use crate::packet::Header;
use crate::plan::{EndId, OutgoingDtmf, PayloadType};
use crate::processor::{FRAME_US, PayloadKind, event_code};

/// The length of a digit: 100 ms.
const FRAMES: u16 = 5;
/// The last packet of an event is sent three times (RFC 4733 section 2.5.1.4).
const REPEATS: u16 = 2;
/// The pause between two digits.
const PAUSE_US: u64 = 60_000;
/// How long a relayed event withholds generated audio. An event's packets are up to 50 ms apart.
const RELAYED_EVENT_US: u64 = 60_000;
/// Digits that may wait. Further ones are dropped.
const QUEUE_MAX: usize = 32;
/// The event's level: -10 dBm0.
const VOLUME: u8 = 10;
/// The amplitude of each of the two tones, about -10 dBm0.
const AMPLITUDE: f32 = 7_000.0;
/// The pseudo-end that identifies DTMF as the source of an outgoing stream.
const SOURCE: EndId = EndId(u32::MAX - 3);

/// The digits that one end has yet to send.
#[derive(Debug)]
pub(super) struct DtmfSender {
    payload: PayloadType,
    /// How many of the plan's digits have been queued.
    queued: u32,
    /// Event codes. The first is being sent.
    queue: VecDeque<u8>,
    /// The packets sent for the first digit.
    sent: u16,
    next_us: u64,
}

impl DtmfSender {
    /// The state under a new plan, with the digits that are new in it.
    pub(super) fn planned(before: Option<Box<Self>>, plan: Option<&OutgoingDtmf>) -> Option<Box<Self>> {
        let Some(OutgoingDtmf { total, latest, payload }) = plan else { return before };
        let idle = || DtmfSender {
            payload: payload.clone(),
            queued: 0,
            queue: VecDeque::new(),
            sent: 0,
            next_us: 0,
        };
        let mut sender = before.unwrap_or_else(|| Box::new(idle()));
        // An end that has passed to another leg starts to count again.
        let new = usize::try_from(total.checked_sub(sender.queued).unwrap_or(*total)).unwrap_or(0);
        let codes = latest.chars().skip(latest.len().saturating_sub(new)).filter_map(event_code);
        sender.queue.extend(codes.take(QUEUE_MAX.saturating_sub(sender.queue.len())));
        (sender.queued, sender.payload) = (*total, payload.clone());
        Some(sender)
    }

    pub(super) fn is_pending(&self) -> bool {
        !self.queue.is_empty()
    }

    /// The event code and the number of the packet that is due.
    fn advance(&mut self, now_us: u64) -> Option<(u8, u16)> {
        // The clock's ticks are not exact, so a packet may be half a frame early.
        let code = *self.queue.front().filter(|_| now_us + FRAME_US / 2 >= self.next_us)?;
        let packets = if self.payload.codec.is_event() { FRAMES + REPEATS } else { FRAMES };
        let number = self.sent;
        let due_us = if number == 0 { now_us } else { self.next_us };
        (self.sent, self.next_us) = ((number + 1) % packets, due_us + FRAME_US);
        if self.sent == 0 {
            self.queue.pop_front();
            self.next_us += PAUSE_US;
        }
        Some((code, number))
    }
}

impl Relay {
    /// The next DTMF packet that is due, written into `out`, with its length.
    pub(super) fn send_dtmf(&mut self, now_us: u64, out: &mut [u8]) -> Option<(Forward, usize)> {
        (0..).map(EndId).zip(&mut self.ends).find_map(|(id, end)| {
            let (to, len) = end.send_dtmf(now_us, out)?;
            Some((Forward { end: id, to }, len))
        })
    }
}

impl End {
    pub(super) fn is_sending_dtmf(&self) -> bool {
        self.dtmf.as_ref().is_some_and(|sender| sender.sent > 0)
    }

    /// Notes that a packet of this payload type is relayed to the party. Generated audio between the packets of an
    /// event would give each of them a new timestamp, and the party would count as many digits.
    pub(super) fn note_relayed(&mut self, now_us: u64, payload_type: u8) {
        if matches!(self.payloads.kind(payload_type), PayloadKind::TelephoneEvent) {
            self.relayed_event_until_us = now_us + RELAYED_EVENT_US;
        }
    }

    /// Whether generated audio must wait for a digit, relayed or generated.
    pub(super) fn withholds_audio(&self, now_us: u64) -> bool {
        self.is_sending_dtmf() || now_us < self.relayed_event_until_us
    }

    fn send_dtmf(&mut self, now_us: u64, out: &mut [u8]) -> Option<(SocketAddr, usize)> {
        let sender = self.dtmf.as_mut()?;
        let (code, number) = sender.advance(now_us)?;
        let PayloadType { number: payload_type, ref codec, .. } = sender.payload;
        let (clock_rate, is_event, coding) = (codec.clock_rate, codec.is_event(), Coding::of(codec));
        let frame_ticks = clock_rate / 50;
        if number == 0 {
            self.outgoing.source_restarted();
        }
        // All packets of an event have the timestamp of its start.
        let timestamp = if is_event { 0 } else { u32::from(number) * frame_ticks };
        let header = Header { marker: false, payload_type, sequence: number, timestamp, ssrc: 0 };
        let sent =
            self.write_packet(now_us, SOURCE, (header, clock_rate), out, |end, payload| match coding {
                Some(coding) => Some(end.encode((payload_type, coding), &tones(code, number), payload)),
                None if is_event => write_event(code, number, frame_ticks, payload),
                None => None,
            });
        if is_event && !self.is_sending_dtmf() {
            self.outgoing.skip(u32::from(number) * frame_ticks);
        }
        sent
    }
}

/// Writes a `telephone-event` payload (RFC 4733 section 2.3).
fn write_event(code: u8, number: u16, frame_ticks: u32, out: &mut [u8]) -> Option<usize> {
    let frames = (number + 1).min(FRAMES);
    let [high, low] = u16::try_from(u32::from(frames) * frame_ticks).ok()?.to_be_bytes();
    let end_bit = if frames == FRAMES { 0x80 } else { 0 };
    out.get_mut(..4)?.copy_from_slice(&[code, end_bit | VOLUME, high, low]);
    Some(4)
}

/// One frame of a digit's two tones (ITU-T Q.23).
fn tones(code: u8, frame: u16) -> Pcm {
    const KEYPAD: [u8; 16] = [1, 2, 3, 12, 4, 5, 6, 13, 7, 8, 9, 14, 10, 0, 11, 15];
    let key = KEYPAD.iter().position(|key| *key == code).unwrap_or(0);
    let row = [697.0, 770.0, 852.0, 941.0].get(key / 4).copied().unwrap_or(0.0);
    let column = [1209.0, 1336.0, 1477.0, 1633.0].get(key % 4).copied().unwrap_or(0.0);
    let mut samples = Pcm::silence(Band::Narrow);
    for (sample, at) in samples.iter_mut().zip(frame * 160..) {
        let tone = |hertz: f32| (TAU * hertz * f32::from(at) / 8_000.0).sin();
        *sample = crate::audio::round_to_i16(AMPLITUDE * (tone(row) + tone(column)));
    }
    samples
}
