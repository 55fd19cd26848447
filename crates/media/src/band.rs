//! The two sample rates of calls, and the conversion of a stream between them.
//!
//! Audio keeps the band of its source until it meets a party with the other band. A session between G.711 parties
//! therefore never resamples.

use std::ops::{Deref, DerefMut};

use wide::{i16x8, i32x4};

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
#[derive(Debug, Clone, PartialEq)]
struct History([i16; TAPS - 1 + FRAME]);

impl Default for History {
    fn default() -> Self {
        History([0; TAPS - 1 + FRAME])
    }
}

impl History {
    /// Replaces the block. Call `advance` when it has been filtered.
    fn load(&mut self, block: impl Iterator<Item = i16>) {
        self.0.iter_mut().skip(TAPS - 1).zip(block).for_each(|(to, from)| *to = from);
    }

    /// For each new sample, the one at this position in its window.
    fn delayed(&self, position: usize) -> &[i16] {
        self.0.get(position..).unwrap_or_default()
    }

    /// For each of `len` new samples, the value in the middle of its window. No sum can overflow.
    fn halfway(&self, len: usize) -> [i32; FRAME] {
        let mut values = [0; FRAME];
        let windows = self.0.windows(TAPS + 7).step_by(8).take(len.div_ceil(8));
        for (eight, window) in values.as_chunks_mut().0.iter_mut().zip(windows) {
            // A vector holds four pairs of samples, and so serves two taps of every second value.
            let four = |first: usize| {
                let taps = (first..).step_by(2).zip(HALFWAY.as_chunks().0);
                let sum = taps.fold(i32x4::new([1 << 13; 4]), |sum, (at, &[a, b])| {
                    let samples =
                        window.get(at..).and_then(<[i16]>::first_chunk).copied().unwrap_or_default();
                    sum + i16x8::new(samples).dot(i16x8::new([a, b, a, b, a, b, a, b]))
                });
                (sum >> 14_u8).to_array()
            };
            let ([a, c, e, g], [b, d, f, h]) = (four(0), four(1));
            *eight = [a, b, c, d, e, f, g, h];
        }
        values
    }

    fn advance(&mut self, len: usize) {
        let len = len.min(FRAME);
        self.0.copy_within(len..len + TAPS - 1, 0);
    }
}

/// Limits a value to the range of a sample.
pub(crate) fn clamped(sample: i32) -> i16 {
    i16::try_from(sample.clamp(i16::MIN.into(), i16::MAX.into())).unwrap_or_default()
}

/// Converts one stream from one band to the other, with a delay of 2 ms.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Resampler {
    /// A narrowband input uses only `even`.
    even: History,
    odd: History,
}

impl Resampler {
    /// Passes two wideband samples to `emit` for each narrowband sample.
    pub(crate) fn widen(&mut self, narrow: &[i16], mut emit: impl FnMut([i16; 2])) {
        let mut pairs = [[0; 2]; FRAME];
        for block in narrow.chunks(FRAME) {
            self.widen_block(block, &mut pairs);
            pairs.iter().take(block.len()).for_each(|pair| emit(*pair));
        }
    }

    /// Appends one narrowband sample for each two wideband samples.
    pub(crate) fn narrow(&mut self, wide: &[i16], narrow: &mut Vec<i16>) {
        let mut samples = [0; FRAME];
        for block in wide.as_chunks().0.chunks(FRAME) {
            self.narrow_block(block, &mut samples);
            narrow.extend_from_slice(samples.get(..block.len()).unwrap_or_default());
        }
    }

    /// The next frame of the stream, in the other band.
    pub(crate) fn convert(&mut self, frame: &Pcm) -> Pcm {
        let band = if frame.band == Band::Narrow { Band::Wide } else { Band::Narrow };
        let mut converted = Pcm::silence(band);
        match band {
            Band::Wide => self.widen_block(frame, converted.as_chunks_mut().0),
            Band::Narrow => self.narrow_block(frame.as_chunks().0, &mut converted),
        }
        converted
    }

    fn widen_block(&mut self, block: &[i16], to: &mut [[i16; 2]]) {
        self.even.load(block.iter().copied());
        let halfway = self.even.halfway(block.len());
        for (to, (sample, between)) in to.iter_mut().zip(self.even.delayed(TAPS / 2 - 1).iter().zip(&halfway))
        {
            *to = [*sample, clamped(*between)];
        }
        self.even.advance(block.len());
    }

    fn narrow_block(&mut self, block: &[[i16; 2]], to: &mut [i16]) {
        self.even.load(block.iter().map(|[even, _]| *even));
        self.odd.load(block.iter().map(|[_, odd]| *odd));
        let halfway = self.odd.halfway(block.len());
        for (to, (even, between)) in to.iter_mut().zip(self.even.delayed(TAPS / 2).iter().zip(&halfway)) {
            *to = clamped((i32::from(*even) + between) >> 1);
        }
        self.even.advance(block.len());
        self.odd.advance(block.len());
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
                resampler.narrow(packet, &mut narrow);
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
        let mut last = [0; 2];
        Resampler::default().widen(&worst, |pair| last = pair);
        assert_eq!(last[1], i16::MAX);
    }

    proptest::proptest! {
        #[test]
        fn packets_of_any_length_give_the_plain_convolution(
            samples in proptest::collection::vec(proptest::num::i16::ANY, 0..400),
            len in 1_usize..200,
        ) {
            let (mut resampler, mut wide) = (Resampler::default(), Vec::new());
            samples.chunks(len).for_each(|packet| resampler.widen(packet, |pair| wide.push(pair)));
            let padded = [&[0; TAPS - 1], &samples[..]].concat();
            let plain = padded.windows(TAPS).map(|window| {
                let sum: i32 = window.iter().zip(HALFWAY).map(|(one, tap)| i32::from(*one) * i32::from(tap)).sum();
                [window[TAPS / 2 - 1], clamped((sum + (1 << 13)) >> 14)]
            });
            proptest::prop_assert_eq!(wide, plain.collect::<Vec<_>>());
        }
    }
}
