//! The tones that stand for voices and music.
//!
//! Each is a multiple of 50 Hz, and so has whole cycles in a packet of 20 ms. Each packet can then be judged alone,
//! and a lost or late one does not spread a tone to other frequencies.

use std::collections::BTreeMap;
use std::f64::consts::TAU;

use tandem_chaos::calls::scenario::Party;
use tandem_media::processor::FRAME;
use tandem_test_phones::signal::correlation;

/// The parties send this between probes.
pub(super) const HUM_HZ: u16 = 300;
/// The tenants' music on hold.
pub(super) const MUSIC_HZ: u16 = 1_250;
/// A tone is there if this many frames have it.
pub(super) const FRAMES_MIN: usize = 5;

const AMPLITUDE: f64 = 4_000.0;
/// The share of the amplitude that counts. The first frame of a tone has up to 1/pi of it at the next frequency.
const LEVEL_MIN: f64 = 0.4;

/// A moment at which each connected party sends a tone of its own.
#[derive(Debug, Clone)]
pub(super) struct Probe {
    /// Since the Unix epoch.
    pub(super) wall_ms: i64,
    pub(super) tones: BTreeMap<Party, u16>,
}

/// The tones of the voices. Probes take them in turn, so a tone in a recording names its probe too.
pub(super) fn voices() -> impl Iterator<Item = u16> + Clone {
    (1_650..=3_200).step_by(50)
}

fn wave(hertz: u16, nth: usize, phase: f64) -> Vec<i16> {
    let sample =
        |at: usize| (AMPLITUDE * (TAU * f64::from(hertz) * at as f64 / 8_000.0 + phase).sin()) as i16;
    (nth * FRAME..(nth + 1) * FRAME).map(sample).collect()
}

pub(super) fn frame(hertz: u16) -> Vec<i16> {
    wave(hertz, 0, 0.0)
}

/// The `nth` frame of a key's two tones (ITU-T Q.23).
pub(super) fn dtmf(key: char, nth: usize) -> Vec<i16> {
    let at = "123456789*0#".find(key).expect("a key");
    let (low, high) = ([697, 770, 852, 941][at / 3], [1_209, 1_336, 1_477][at % 3]);
    wave(low, nth, 0.0).into_iter().zip(wave(high, nth, 0.0)).map(|(low, high)| low + high).collect()
}

/// The numbers of the frames that have this tone.
pub(super) fn frames_with(hertz: u16, samples: &[i16]) -> Vec<usize> {
    let (sine, cosine) = (frame(hertz), wave(hertz, 0, TAU / 4.0));
    let least = LEVEL_MIN * correlation(&sine, &sine);
    let has_tone = |frame: &[i16]| correlation(frame, &sine).hypot(correlation(frame, &cosine)) >= least;
    samples.chunks(FRAME).enumerate().filter(|(_, frame)| has_tone(frame)).map(|(nth, _)| nth).collect()
}

pub(super) fn has(hertz: u16, samples: &[i16]) -> bool {
    frames_with(hertz, samples).len() >= FRAMES_MIN
}
