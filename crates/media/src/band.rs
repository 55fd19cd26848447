//! The two sample rates of calls, and the conversion of a stream between them.
//!
//! Audio keeps the band of its source until it meets a party with the other band. A session between G.711 parties
//! therefore never resamples.

use std::ops::{Deref, DerefMut};

use crate::processor::FRAME;

/// The sample rate of audio.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Band {
    /// 8 kHz, as in G.711.
    #[default]
    Narrow,
    /// 16 kHz, as in G.722.
    Wide,
}

/// Samples in a wideband frame of 20 ms.
pub(crate) const WIDE_FRAME: usize = 2 * FRAME;

impl Band {
    /// The band that keeps most of the audio at this sample rate.
    pub fn for_rate(rate: u32) -> Band {
        if rate > Band::Narrow.rate() { Band::Wide } else { Band::Narrow }
    }

    /// The sample rate in Hz.
    pub const fn rate(self) -> u32 {
        match self {
            Band::Narrow => 8_000,
            Band::Wide => 16_000,
        }
    }

    /// Samples in a frame of 20 ms.
    pub(crate) const fn frame_len(self) -> usize {
        match self {
            Band::Narrow => FRAME,
            Band::Wide => WIDE_FRAME,
        }
    }
}

/// The samples of 20 ms, in either band.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Pcm {
    band: Band,
    samples: [i16; WIDE_FRAME],
}

impl Pcm {
    pub(crate) fn silence(band: Band) -> Pcm {
        Pcm { band, samples: [0; WIDE_FRAME] }
    }

    /// Takes one frame of samples. Missing ones are silent.
    pub(crate) fn new(band: Band, samples: impl IntoIterator<Item = i16>) -> Pcm {
        let mut frame = Pcm::silence(band);
        frame.iter_mut().zip(samples).for_each(|(to, from)| *to = from);
        frame
    }

    pub(crate) fn band(&self) -> Band {
        self.band
    }
}

impl Deref for Pcm {
    type Target = [i16];

    fn deref(&self) -> &[i16] {
        self.samples.get(..self.band.frame_len()).unwrap_or_default()
    }
}

impl DerefMut for Pcm {
    fn deref_mut(&mut self) -> &mut [i16] {
        self.samples.get_mut(..self.band.frame_len()).unwrap_or_default()
    }
}

/// Interpolates halfway between two samples: a sinc with a Kaiser window (beta 6.5), scaled by 2^14. Together with the
/// samples themselves it forms a half-band filter, which is flat up to 3.5 kHz and attenuates by 58 dB at 4.5 kHz.
const HALFWAY: [i16; TAPS] = [
    -6, 14, -27, 47, -76, 117, -173, 248, -348, 480, -660, 911, -1290, 1939, -3387, 10403, 10403, -3387,
    1939, -1290, 911, -660, 480, -348, 248, -173, 117, -76, 47, -27, 14, -6,
];
const TAPS: usize = 32;

/// The latest samples of an 8 kHz stream: a block of up to one frame, and those before it that the filter needs.
#[derive(Debug, Clone)]
struct History([i16; TAPS - 1 + FRAME]);

impl Default for History {
    fn default() -> Self {
        History([0; TAPS - 1 + FRAME])
    }
}

impl History {
    /// Replaces the block, and returns the filter's window for each new sample. Call `advance` afterwards.
    fn windows(&mut self, block: impl ExactSizeIterator<Item = i16>) -> impl Iterator<Item = &[i16; TAPS]> {
        let len = block.len();
        self.0.iter_mut().skip(TAPS - 1).zip(block).for_each(|(to, from)| *to = from);
        self.0.windows(TAPS).take(len).filter_map(<[i16]>::first_chunk)
    }

    fn advance(&mut self, len: usize) {
        let len = len.min(FRAME);
        self.0.copy_within(len..len + TAPS - 1, 0);
    }
}

/// The value in the middle of a window. The sum cannot overflow; wrapping arithmetic lets the compiler vectorise it.
fn halfway(window: &[i16; TAPS]) -> i32 {
    let products = window.iter().zip(HALFWAY).map(|(sample, weight)| i32::from(*sample) * i32::from(weight));
    products.fold(1 << 13, i32::wrapping_add) >> 14
}

/// Limits a value to the range of a sample.
pub(crate) fn clamped(sample: i32) -> i16 {
    i16::try_from(sample.clamp(i16::MIN.into(), i16::MAX.into())).unwrap_or_default()
}

/// Converts one stream from one band to the other, with a delay of 2 ms.
#[derive(Debug, Clone, Default)]
pub(crate) struct Resampler {
    /// A narrowband input uses only `even`.
    even: History,
    odd: History,
}

impl Resampler {
    /// Passes two wideband samples to `emit` for each narrowband sample.
    pub(crate) fn widen(&mut self, narrow: &[i16], mut emit: impl FnMut([i16; 2])) {
        for block in narrow.chunks(FRAME) {
            let windows = self.even.windows(block.iter().copied());
            windows.for_each(|window| emit([window[TAPS / 2 - 1], clamped(halfway(window))]));
            self.even.advance(block.len());
        }
    }

    /// Passes one narrowband sample to `emit` for each two wideband samples.
    pub(crate) fn narrow(&mut self, wide: &[i16], mut emit: impl FnMut(i16)) {
        for block in wide.as_chunks::<2>().0.chunks(FRAME) {
            let even = self.even.windows(block.iter().map(|[even, _]| *even));
            let odd = self.odd.windows(block.iter().map(|[_, odd]| *odd));
            even.zip(odd)
                .for_each(|(even, odd)| emit(clamped((i32::from(even[TAPS / 2]) + halfway(odd)) >> 1)));
            self.even.advance(block.len());
            self.odd.advance(block.len());
        }
    }

    /// The next frame of the stream, in the other band.
    pub(crate) fn convert(&mut self, frame: &Pcm) -> Pcm {
        let band = if frame.band == Band::Narrow { Band::Wide } else { Band::Narrow };
        let mut converted = Pcm::silence(band);
        let mut slots = converted.iter_mut();
        let mut put = |sample| slots.next().into_iter().for_each(|slot| *slot = sample);
        match band {
            Band::Wide => self.widen(frame, |pair| pair.into_iter().for_each(&mut put)),
            Band::Narrow => self.narrow(frame, put),
        }
        converted
    }
}

/// Passes a frame's samples in `band` to `consume`. The resampler exists only while frames need it.
pub(crate) fn in_band(
    band: Band,
    frame: &Pcm,
    resampler: &mut Option<Box<Resampler>>,
    consume: impl FnOnce(&[i16]),
) {
    if frame.band() == band {
        *resampler = None;
        return consume(frame);
    }
    consume(&resampler.get_or_insert_default().convert(frame));
}

#[cfg(test)]
pub(crate) mod tests {
    use std::f64::consts::TAU;

    use super::*;

    /// One second of a sine with an amplitude of 8,000.
    pub(crate) fn tone(band: Band, hertz: f64) -> Vec<i16> {
        let phase = |at: u32| TAU * hertz * f64::from(at) / f64::from(band.rate());
        (0..band.rate()).map(|at| (phase(at).sin() * 8_000.0) as i16).collect()
    }

    /// The amplitude at one frequency in the last half second, relative to that of [`tone`].
    pub(crate) fn level(samples: &[i16], band: Band, hertz: f64) -> f64 {
        let samples = &samples[samples.len() - 25 * band.frame_len()..];
        let turn = 2.0 * (TAU * hertz / f64::from(band.rate())).cos();
        let (a, b) = samples.iter().fold((0.0, 0.0), |(a, b), s| (f64::from(*s) + turn * a - b, a));
        (a * a + b * b - turn * a * b).abs().sqrt() * 2.0 / samples.len() as f64 / 8_000.0
    }

    #[test]
    fn widening_keeps_the_level_and_adds_no_mirror_image() {
        for hertz in [300.0, 1_000.0, 3_400.0] {
            let (mut resampler, mut wide) = (Resampler::default(), Vec::new());
            for packet in tone(Band::Narrow, hertz).chunks(250) {
                resampler.widen(packet, |pair| wide.extend(pair));
            }
            assert_eq!(wide.len(), 16_000);
            assert!((level(&wide, Band::Wide, hertz) - 1.0).abs() < 0.01, "{hertz}");
            assert!(level(&wide, Band::Wide, 8_000.0 - hertz) < 0.002, "{hertz}");
        }
    }

    #[test]
    fn narrowing_keeps_the_telephone_band_and_does_not_alias() {
        let narrowed = |hertz| {
            let (mut resampler, mut narrow) = (Resampler::default(), Vec::new());
            for packet in tone(Band::Wide, hertz).chunks(500) {
                resampler.narrow(packet, |sample| narrow.push(sample));
            }
            narrow
        };
        for hertz in [300.0, 1_000.0, 3_400.0] {
            assert!((level(&narrowed(hertz), Band::Narrow, hertz) - 1.0).abs() < 0.01, "{hertz}");
            assert!(level(&narrowed(8_000.0 - hertz), Band::Narrow, hertz) < 0.002, "{hertz}");
        }
    }

    #[test]
    fn the_loudest_input_is_clipped() {
        let worst = HALFWAY.map(|weight| if weight < 0 { i16::MIN } else { i16::MAX });
        assert_eq!(clamped(halfway(&worst)), i16::MAX);
    }
}
