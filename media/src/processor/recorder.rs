//! Records one remote party as mu-law, in chunks of one second.

use std::collections::VecDeque;

use super::{DecodedPacket, Event, PayloadKind, Processor};
use crate::audio::SECONDS_MAX;
use crate::g711::Law;
use crate::plan::{EndId, ProcessorPlan};

/// Chunk size in octets: one second.
const CHUNK_LEN: usize = 8_000;
/// Timestamp gaps up to this length are recorded as silence. A larger one is treated as a jump of the sender's clock.
const PAUSE_MAX: u32 = 8_000 * 60;
/// Silence in mu-law.
const SILENCE: u8 = 0xff;

/// Records one end.
#[derive(Debug)]
pub(super) struct Recorder {
    of: EndId,
    recording: u128,
    audio: Vec<u8>,
    /// The next expected timestamp, once a packet has arrived.
    next: Option<u32>,
    /// Octets left until the length limit. It stops a sender from inflating the recording with timestamp jumps.
    left: usize,
}

impl Recorder {
    pub(super) fn new(of: EndId, recording: u128) -> Self {
        Recorder {
            of,
            recording,
            audio: Vec::with_capacity(CHUNK_LEN),
            next: None,
            left: SECONDS_MAX * CHUNK_LEN,
        }
    }

    fn add(&mut self, octets: impl IntoIterator<Item = u8>, events: &mut VecDeque<Event>) {
        for octet in octets {
            let Some(left) = self.left.checked_sub(1) else { return };
            self.left = left;
            self.audio.push(octet);
            if self.audio.len() == CHUNK_LEN {
                let audio = std::mem::replace(&mut self.audio, Vec::with_capacity(CHUNK_LEN));
                events.push_back(Event::Recorded { recording: self.recording, audio, is_last: false });
            }
        }
    }
}

impl Processor for Recorder {
    fn update(&mut self, plan: &ProcessorPlan) -> bool {
        *plan == ProcessorPlan::Recorder { of: self.of, recording: self.recording }
    }

    /// Places each packet by its timestamp. Lost or suppressed audio becomes silence, and late packets are dropped.
    fn on_packet(&mut self, packet: DecodedPacket<'_>, events: &mut VecDeque<Event>) {
        if packet.end != self.of || packet.kind != PayloadKind::Audio {
            return;
        }
        let begins = packet.time;
        let pause = begins.wrapping_sub(self.next.unwrap_or(begins));
        if pause.wrapping_neg() < PAUSE_MAX && pause != 0 {
            return;
        }
        let length = u32::try_from(packet.samples.len()).unwrap_or(0);
        self.next = Some(begins.wrapping_add(length));
        let pause = usize::try_from(if pause > PAUSE_MAX { 0 } else { pause }).unwrap_or(0);
        self.add(std::iter::repeat_n(SILENCE, pause), events);
        self.add(packet.samples.iter().map(|sample| Law::Mu.encode(*sample)), events);
    }

    fn finish(&mut self, events: &mut VecDeque<Event>) {
        let audio = std::mem::take(&mut self.audio);
        events.push_back(Event::Recorded { recording: self.recording, audio, is_last: true });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lost_packets_become_silence_late_ones_are_dropped_and_all_chunks_are_emitted() {
        let (mut recorder, mut events) = (Recorder::new(EndId(0), 7), VecDeque::new());
        let mut send = |time: u32, octet: u8| {
            let (end, samples, kind) = (EndId(0), [Law::Mu.decode(octet); 160], PayloadKind::Audio);
            recorder
                .on_packet(DecodedPacket { end, time, payload: &[], samples: &samples, kind }, &mut events);
        };
        send(u32::MAX - 159, 1);
        send(160, 3);
        send(0, 2);
        (2..50).for_each(|number| send(number * 160, 4));
        send(7_000_000, 5);
        recorder.finish(&mut events);
        let chunks: Vec<(Vec<u8>, bool)> = events
            .into_iter()
            .map(|event| match event {
                Event::Recorded { recording: 7, audio, is_last } => (audio, is_last),
                other => panic!("{other:?}"),
            })
            .collect();
        assert_eq!(
            chunks.iter().map(|(audio, is_last)| (audio.len(), *is_last)).collect::<Vec<_>>(),
            [(8_000, false), (320, true)]
        );
        let first = &chunks[0].0;
        assert_eq!([first[0], first[160], first[320], first[480]], [1, SILENCE, 3, 4]);
        assert_eq!(chunks[1].0[319], 5, "a large timestamp jump inserts no silence");
    }

    #[test]
    fn repeated_timestamp_jumps_cannot_exceed_the_one_hour_limit() {
        let (mut recorder, mut events) = (Recorder::new(EndId(0), 7), VecDeque::new());
        for leap in 0..100 {
            let (end, time, kind) = (EndId(0), leap * PAUSE_MAX, PayloadKind::Audio);
            let packet = DecodedPacket { end, time, payload: &[], samples: &[1; 160], kind };
            recorder.on_packet(packet, &mut events);
        }
        assert_eq!(events.len(), SECONDS_MAX);
    }
}
