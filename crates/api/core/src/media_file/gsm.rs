//! Decodes WAV files with GSM 06.10 audio ("WAV49"), in which many PBXs keep their prompts. The decoder uses floating
//! point, so its output is close to the standard's, but not bit-exact.

use super::FileError;
use super::mono::Mono;

const FORMAT_TAG: [u8; 2] = [0x31, 0];
/// A block holds two frames of 260 bits.
const BLOCK_BYTES: usize = 65;
/// For each log area ratio: its bits, and the offset and divisor that restore its value.
const RATIOS: [(u8, f32, f32); 8] = [
    (6, 32.0, 20.0),
    (6, 32.0, 20.0),
    (5, 20.0, 20.0),
    (5, 11.0, 20.0),
    (4, 8.184, 13.637),
    (4, 4.5, 15.0),
    (3, 3.334, 8.334),
    (3, 1.765, 8.824),
];
/// The parts of a frame: their samples, and the weight of this frame's ratios against the previous frame's.
const SEGMENTS: [(usize, f32); 4] = [(13, 0.25), (14, 0.5), (13, 0.75), (120, 1.0)];
const PITCH_GAINS: [f32; 4] = [0.1, 0.35, 0.65, 1.0];
const LAG_MAX: usize = 120;
const SUBFRAME: usize = 40;

pub(super) struct Wav<'a> {
    rate: u32,
    data: &'a [u8],
}

impl<'a> Wav<'a> {
    /// `None` if the file has another format.
    pub(super) fn parse(file: &'a [u8]) -> Option<Self> {
        let chunks = file.strip_prefix(b"RIFF")?.get(4..)?.strip_prefix(b"WAVE")?;
        let format = chunk(chunks, b"fmt ")?.strip_prefix(&FORMAT_TAG)?;
        Some(Wav {
            rate: u32::from_le_bytes(*format.get(2..)?.first_chunk()?),
            data: chunk(chunks, b"data")?,
        })
    }

    pub(super) fn decode(&self, mono: &mut Mono) -> Result<(), FileError> {
        let mut decoder = Decoder { residual: vec![0.0; LAG_MAX], lag: SUBFRAME, ..Decoder::default() };
        for block in self.data.as_chunks::<BLOCK_BYTES>().0 {
            let mut bits = Bits { block, at: 0 };
            mono.push(self.rate, 1, &decoder.frame(&mut bits))?;
            mono.push(self.rate, 1, &decoder.frame(&mut bits))?;
        }
        Ok(())
    }
}

/// The body of the first RIFF chunk with this ID.
fn chunk<'a>(mut chunks: &'a [u8], id: &[u8; 4]) -> Option<&'a [u8]> {
    loop {
        let (found, rest) = chunks.split_first_chunk::<4>()?;
        let (length, rest) = rest.split_first_chunk::<4>()?;
        let length = usize::try_from(u32::from_le_bytes(*length)).ok()?.min(rest.len());
        if found == id {
            return rest.get(..length);
        }
        chunks = rest.get(length + length % 2..)?;
    }
}

/// Reads a block's fields, least significant bit first.
struct Bits<'a> {
    block: &'a [u8; BLOCK_BYTES],
    at: usize,
}

impl Bits<'_> {
    fn read(&mut self, count: u8) -> u8 {
        let mut value = 0;
        for place in 0..count {
            let byte = self.block.get(self.at / 8).copied().unwrap_or(0);
            value |= ((byte >> (self.at % 8)) & 1) << place;
            self.at += 1;
        }
        value
    }
}

#[derive(Default)]
struct Decoder {
    /// The last [`LAG_MAX`] samples of the long-term filter.
    residual: Vec<f32>,
    lag: usize,
    /// The previous frame's log area ratios.
    ratios: [f32; 8],
    lattice: [f32; 8],
    last: f32,
}

impl Decoder {
    /// 160 samples between -1 and 1.
    fn frame(&mut self, bits: &mut Bits<'_>) -> Vec<f32> {
        let ratios = RATIOS.map(|(count, offset, divisor)| (f32::from(bits.read(count)) - offset) / divisor);
        let residual: Vec<f32> = (0..4).flat_map(|_| self.subframe(bits)).collect();
        let (mut residual, mut samples) = (residual.into_iter(), Vec::new());
        for (length, weight) in SEGMENTS {
            let mixed = self.ratios.iter().zip(ratios).map(|(old, new)| old + (new - old) * weight);
            let reflections: Vec<f32> = mixed.map(reflection).collect();
            samples.extend(residual.by_ref().take(length).map(|one| self.synthesize(one, &reflections)));
        }
        self.ratios = ratios;
        samples
    }

    /// Adds 13 evenly spaced pulses to the residual of one pitch period ago.
    fn subframe(&mut self, bits: &mut Bits<'_>) -> Vec<f32> {
        let lag = usize::from(bits.read(7));
        if (SUBFRAME..=LAG_MAX).contains(&lag) {
            self.lag = lag;
        }
        let gain = PITCH_GAINS.get(usize::from(bits.read(2))).copied().unwrap_or(0.0);
        let (grid, peak) = (usize::from(bits.read(2)), amplitude(bits.read(6)));
        let past = self.residual.iter().skip(LAG_MAX - self.lag).take(SUBFRAME);
        let mut samples: Vec<f32> = past.map(|one| one * gain).collect();
        for sample in samples.iter_mut().skip(grid).step_by(3).take(13) {
            *sample += (2.0 * f32::from(bits.read(3)) - 7.0) / 8.0 * peak;
        }
        self.residual.drain(..SUBFRAME);
        self.residual.extend(samples.iter().copied().map(saturate));
        samples
    }

    /// The short-term lattice filter, followed by de-emphasis.
    fn synthesize(&mut self, mut sample: f32, reflections: &[f32]) -> f32 {
        for (state, reflection) in self.lattice.iter_mut().zip(reflections).rev() {
            sample = saturate(sample - reflection * *state);
            *state = saturate(*state + reflection * sample);
        }
        let [a, b, c, d, e, f, g, _] = self.lattice;
        self.lattice = [sample, a, b, c, d, e, f, g];
        self.last = saturate(sample + 0.86 * self.last);
        saturate(2.0 * self.last) / 32_768.0
    }
}

/// The peak of a subframe's pulses, which is coded as a small floating-point number.
fn amplitude(code: u8) -> f32 {
    let exponent = (code / 8).saturating_sub(1);
    f32::from(code - 8 * exponent + 1) * f32::from(32_u16 << exponent)
}

/// The reflection coefficient for a log area ratio.
fn reflection(ratio: f32) -> f32 {
    let size = ratio.abs();
    size.min(0.5 * size + 0.3375).min(0.125 * size + 0.796_875).copysign(ratio)
}

fn saturate(sample: f32) -> f32 {
    sample.clamp(-32_768.0, 32_767.0)
}
