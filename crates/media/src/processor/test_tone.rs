//! The audio of a trunk test. Each side sends a tone of its own, so an echo does not pass for the other side.

use std::collections::VecDeque;
use std::f32::consts::TAU;

use super::player::Player;
use super::{DecodedPacket, Event, FRAME, FRAME_US, Frame, PayloadKind, Processor, TONE_LOST_MS};
use crate::audio::{Audio, round_to_i16};
use crate::band::Band;
use crate::plan::{AudioSegment, Clip, EndId, ProcessorPlan};

const AMPLITUDE: f32 = 6_000.0;
/// The part of a packet's energy that must be at the expected frequency. A low-rate codec adds noise.
const PURITY: f32 = 0.4;
/// The least mean square of a tone: 30 dB below what was sent.
const POWER_MIN: f32 = 18_000.0;
/// The samples of tone in a row from which it counts as heard.
const HEARD_SAMPLES: usize = 2 * FRAME;

#[derive(Debug)]
pub(super) struct TestTone {
    plan: (EndId, u16, u16),
    player: Player,
    /// The samples of tone in a row.
    run: usize,
    /// The frames since the last packet with the tone. `None` while it is not heard.
    missing: Option<u64>,
}

fn phases(hertz: u16) -> impl Iterator<Item = f32> {
    (0..80_u16).cycle().map(move |at| TAU * f32::from(hertz) * f32::from(at) / 8_000.0)
}

fn has_tone(samples: &[i16], hertz: u16) -> bool {
    let (mut real, mut imaginary, mut energy, mut count) = (0.0, 0.0, 0.0, 0.0);
    for (sample, phase) in samples.iter().map(|sample| f32::from(*sample)).zip(phases(hertz)) {
        (real, imaginary) = (real + sample * phase.cos(), imaginary + sample * phase.sin());
        (energy, count) = (energy + sample * sample, count + 1.0);
    }
    energy > POWER_MIN * count && 2.0 * (real * real + imaginary * imaginary) > PURITY * energy * count
}

impl TestTone {
    pub(super) fn new(to: EndId, sends_hz: u16, expects_hz: u16) -> TestTone {
        let samples =
            phases(sends_hz).take(FRAME).map(|phase| round_to_i16(AMPLITUDE * phase.sin())).collect();
        let segment =
            AudioSegment { name: String::new(), samples: Some(Audio { band: Band::Narrow, samples }) };
        let player = Player::new(to, Some(Clip { id: 0, segments: vec![segment], repeats: true }));
        TestTone { plan: (to, sends_hz, expects_hz), player, run: 0, missing: None }
    }
}

impl Processor for TestTone {
    fn update(&mut self, plan: &ProcessorPlan) -> bool {
        let (to, sends_hz, expects_hz) = self.plan;
        *plan == ProcessorPlan::TestTone { to, sends_hz, expects_hz }
    }

    fn on_packet(&mut self, packet: DecodedPacket<'_>, events: &mut VecDeque<Event>) {
        let (end, _, expects_hz) = self.plan;
        if packet.end != end || packet.kind != PayloadKind::Audio {
            return;
        }
        self.run = if has_tone(packet.samples, expects_hz) {
            self.run.saturating_add(packet.samples.len())
        } else {
            0
        };
        if self.run >= HEARD_SAMPLES && self.missing.replace(0).is_none() {
            events.push_back(Event::Tone(true));
        }
    }

    fn poll_frame(&mut self, now_us: u64, events: &mut VecDeque<Event>) -> Option<Frame> {
        let frame = self.player.poll_frame(now_us, events)?;
        self.missing.iter_mut().for_each(|frames| *frames += 1);
        if self.missing.take_if(|frames| *frames * FRAME_US > TONE_LOST_MS * 1_000).is_some() {
            self.run = 0;
            events.push_back(Event::Tone(false));
        }
        Some(frame)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The events of a side that expects 1000 Hz, and for 10 frames gets this tone.
    fn events(hertz: u16) -> Vec<Event> {
        let (mut near, mut far) = (TestTone::new(EndId(0), 600, 1_000), TestTone::new(EndId(0), hertz, 600));
        let mut events = VecDeque::new();
        for now_us in (0..30).map(|frame| frame * FRAME_US) {
            let sent = far.poll_frame(now_us, &mut VecDeque::new()).unwrap();
            if now_us < 10 * FRAME_US {
                near.on_packet(DecodedPacket::narrowband(EndId(0), 0, &sent.samples), &mut events);
            }
            near.poll_frame(now_us, &mut events);
        }
        events.into()
    }

    #[test]
    fn the_other_sides_tone_is_heard_and_lost_but_an_echo_is_not() {
        assert_eq!(events(1_000), [Event::Tone(true), Event::Tone(false)]);
        assert_eq!(events(600), []);
    }
}
