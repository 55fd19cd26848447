//! Records one remote party as mu-law, in chunks of one second. A wideband party is recorded in both bands.

use std::collections::VecDeque;

use super::{DecodedPacket, Event, PayloadKind, Processor};
use crate::audio::SECONDS_MAX;
use crate::g711::Law;
use crate::plan::{EndId, ProcessorPlan};
use crate::track::Track;

/// Chunk size in narrowband octets: one second.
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
    audio: Track,
    /// The next expected timestamp, once a packet has arrived.
    next: Option<u32>,
    /// Octets left until the length limit. It stops a sender from inflating the recording with timestamp jumps.
    left: usize,
}

impl Recorder {
    pub(super) fn new(of: EndId, recording: u128) -> Self {
        Recorder { of, recording, audio: Track::default(), next: None, left: SECONDS_MAX * CHUNK_LEN }
    }

    /// Adds narrowband octets, each with its two wideband octets if the party has a wideband codec.
    fn add(&mut self, octets: impl Iterator<Item = (u8, Option<[u8; 2]>)>, events: &mut VecDeque<Event>) {
        for (narrow, wide) in octets {
            let Some(left) = self.left.checked_sub(1) else { return };
            self.left = left;
            self.audio.narrow.push(narrow);
            wide.into_iter().for_each(|pair| self.audio.wide.extend(pair));
            if self.audio.narrow.len() == CHUNK_LEN {
                self.emit_chunk(false, events);
            }
        }
    }

    fn emit_chunk(&mut self, is_last: bool, events: &mut VecDeque<Event>) {
        let mut audio = std::mem::take(&mut self.audio);
        // A chunk during which the codec changed is complete only in narrowband.
        if audio.wide.len() != 2 * audio.narrow.len() {
            audio.wide = Vec::new();
        }
        events.push_back(Event::Recorded { recording: self.recording, audio, is_last });
    }
}

impl Processor for Recorder {
    fn update(&mut self, plan: &ProcessorPlan) -> bool {
        *plan == ProcessorPlan::Recorder { of: self.of, recording: self.recording }
    }

    /// Places each packet by its timestamp. Lost or suppressed audio becomes silence, and late packets are dropped.
    fn on_packet(&mut self, packet: DecodedPacket<'_>, events: &mut VecDeque<Event>) {
        if packet.end != self.of || packet.kind != PayloadKind::Audio || packet.samples.is_empty() {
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
        let wide_silence = (!packet.wide.is_empty()).then_some([SILENCE; 2]);
        self.add(std::iter::repeat_n((SILENCE, wide_silence), pause), events);
        let encode = |sample: i16| Law::Mu.encode(sample);
        let mut pairs = packet.wide.as_chunks::<2>().0.iter().map(|pair| pair.map(encode));
        self.add(packet.samples.iter().map(|sample| (encode(*sample), pairs.next())), events);
    }

    fn finish(&mut self, events: &mut VecDeque<Event>) {
        self.emit_chunk(true, events);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lost_packets_become_silence_late_ones_are_dropped_and_all_chunks_are_emitted() {
        let (mut recorder, mut events) = (Recorder::new(EndId(0), 7), VecDeque::new());
        let mut send = |time: u32, octet: u8| {
            let samples = [Law::Mu.decode(octet); 160];
            recorder.on_packet(DecodedPacket::narrowband(EndId(0), time, &samples), &mut events);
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
                Event::Recorded { recording: 7, audio, is_last } => (audio.narrow, is_last),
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
    fn only_a_chunk_that_is_wideband_throughout_has_both_bands() {
        let (mut recorder, mut events) = (Recorder::new(EndId(0), 7), VecDeque::new());
        // The codec changes in the second chunk, and a packet is lost in the third.
        for number in (0..150).filter(|number| *number != 120) {
            let wide: &[i16] = if number < 75 { &[] } else { &[1; 320] };
            let packet = DecodedPacket::narrowband(EndId(0), number * 160, &[1; 160]);
            recorder.on_packet(DecodedPacket { wide, ..packet }, &mut events);
        }
        let lengths = events.into_iter().map(|event| match event {
            Event::Recorded { audio, .. } => (audio.narrow.len(), audio.wide.len()),
            other => panic!("{other:?}"),
        });
        assert_eq!(lengths.collect::<Vec<_>>(), [(8_000, 0), (8_000, 0), (8_000, 16_000)]);
    }

    #[test]
    fn repeated_timestamp_jumps_cannot_exceed_the_one_hour_limit() {
        let (mut recorder, mut events) = (Recorder::new(EndId(0), 7), VecDeque::new());
        for leap in 0..100 {
            let packet = DecodedPacket::narrowband(EndId(0), leap * PAUSE_MAX, &[1; 160]);
            recorder.on_packet(packet, &mut events);
        }
        assert_eq!(events.len(), SECONDS_MAX);
    }
}
