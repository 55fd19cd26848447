//! Records one remote party as mu-law, in chunks of one second.

use std::collections::VecDeque;

use super::{Event, Heard, HeardKind, Node};
use crate::audio::SECONDS_MAX;
use crate::g711::Law;
use crate::plan::{EndId, NodePlan};

/// Chunk size in octets: one second.
const PIECE: usize = 8_000;
/// Timestamp gaps up to this length are recorded as silence. A larger one is treated as a jump of the sender's clock.
const PAUSE_MAX: u32 = 8_000 * 60;
/// Silence in mu-law.
const SILENCE: u8 = 0xff;

/// Records one end.
#[derive(Debug)]
pub(super) struct Recorder {
    of: EndId,
    recording: u128,
    sound: Vec<u8>,
    /// The next expected timestamp, once a packet has arrived.
    next: Option<u32>,
    /// Octets left until the length limit. It stops a sender from inflating the recording with timestamp jumps.
    left: usize,
}

impl Recorder {
    pub(super) fn new(of: EndId, recording: u128) -> Self {
        Recorder { of, recording, sound: Vec::with_capacity(PIECE), next: None, left: SECONDS_MAX * PIECE }
    }

    fn add(&mut self, octets: impl IntoIterator<Item = u8>, events: &mut VecDeque<Event>) {
        for octet in octets {
            let Some(left) = self.left.checked_sub(1) else { return };
            self.left = left;
            self.sound.push(octet);
            if self.sound.len() == PIECE {
                let sound = std::mem::replace(&mut self.sound, Vec::with_capacity(PIECE));
                events.push_back(Event::Recorded { recording: self.recording, sound, is_last: false });
            }
        }
    }
}

impl Node for Recorder {
    fn follow(&mut self, plan: &NodePlan) -> bool {
        *plan == NodePlan::Recorder { of: self.of, recording: self.recording }
    }

    /// Places each packet by its timestamp. Lost or suppressed audio becomes silence, and late packets are dropped.
    fn hear(&mut self, heard: Heard<'_>, events: &mut VecDeque<Event>) {
        if heard.end != self.of || heard.kind != HeardKind::Sound {
            return;
        }
        let begins = heard.time;
        let pause = begins.wrapping_sub(self.next.unwrap_or(begins));
        if pause.wrapping_neg() < PAUSE_MAX && pause != 0 {
            return;
        }
        let length = u32::try_from(heard.samples.len()).unwrap_or(0);
        self.next = Some(begins.wrapping_add(length));
        let pause = usize::try_from(if pause > PAUSE_MAX { 0 } else { pause }).unwrap_or(0);
        self.add(std::iter::repeat_n(SILENCE, pause), events);
        self.add(heard.samples.iter().map(|sample| Law::Mu.encode(*sample)), events);
    }

    fn end(&mut self, events: &mut VecDeque<Event>) {
        let sound = std::mem::take(&mut self.sound);
        events.push_back(Event::Recorded { recording: self.recording, sound, is_last: true });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lost_packets_are_silence_late_ones_are_left_out_and_all_seconds_are_handed_over() {
        let (mut recorder, mut events) = (Recorder::new(EndId(0), 7), VecDeque::new());
        let mut send = |time: u32, octet: u8| {
            let (end, samples, kind) = (EndId(0), [Law::Mu.decode(octet); 160], HeardKind::Sound);
            recorder.hear(Heard { end, time, payload: &[], samples: &samples, kind }, &mut events);
        };
        send(u32::MAX - 159, 1);
        send(160, 3);
        send(0, 2);
        (2..50).for_each(|number| send(number * 160, 4));
        send(7_000_000, 5);
        recorder.end(&mut events);
        let pieces: Vec<(Vec<u8>, bool)> = events
            .into_iter()
            .map(|event| match event {
                Event::Recorded { recording: 7, sound, is_last } => (sound, is_last),
                other => panic!("{other:?}"),
            })
            .collect();
        assert_eq!(
            pieces.iter().map(|(sound, is_last)| (sound.len(), *is_last)).collect::<Vec<_>>(),
            [(8_000, false), (320, true)]
        );
        let first = &pieces[0].0;
        assert_eq!([first[0], first[160], first[320], first[480]], [1, SILENCE, 3, 4]);
        assert_eq!(pieces[1].0[319], 5, "a large timestamp jump inserts no silence");
    }

    #[test]
    fn a_clock_that_leaps_again_and_again_makes_an_hour_at_most() {
        let (mut recorder, mut events) = (Recorder::new(EndId(0), 7), VecDeque::new());
        for leap in 0..100 {
            let (end, time, kind) = (EndId(0), leap * PAUSE_MAX, HeardKind::Sound);
            let heard = Heard { end, time, payload: &[], samples: &[1; 160], kind };
            recorder.hear(heard, &mut events);
        }
        assert_eq!(events.len(), SECONDS_MAX);
    }
}
