//! Mixes decoded audio to mono and resamples it, in blocks, so that memory holds little more than the result.

use std::ops::RangeInclusive;

use tandem_media::audio;
use tandem_media::band::Band;

use super::{FileError, MINUTES_MAX};

/// The supported sample rates in Hz.
const RATES: RangeInclusive<u32> = 4_000..=384_000;
/// The seconds that are resampled at once. The filter also gets the second before them and the second after them.
const BLOCK_S: usize = 2;
/// Sample rates are rounded to a multiple of this, as all usual ones are. The filter of any other rate can take 50 MB.
const RATE_STEP: u32 = 25;
const HEADER_BYTES: usize = 44;

#[derive(Clone, Copy)]
pub(super) enum Mix {
    AllChannels,
    FirstChannel,
}

pub(super) struct Mono {
    mix: Mix,
    /// The sample rate of the input. 0 before the first samples.
    rate: u32,
    frames: usize,
    /// Input on the scale of 16-bit samples. Once there is output, the first second has already been resampled.
    pending: Vec<f32>,
    /// The WAV file, with room for its header. Empty before the first resampled block.
    output: Vec<u8>,
    /// The energy of the first channel, and of the sum of all channels.
    energy: (f64, f64),
}

impl Mono {
    pub(super) fn new(mix: Mix) -> Mono {
        Mono { mix, rate: 0, frames: 0, pending: Vec::new(), output: Vec::new(), energy: (0.0, 0.0) }
    }

    /// Adds interleaved samples between -1 and 1.
    pub(super) fn push(&mut self, rate: u32, channels: usize, samples: &[f32]) -> Result<(), FileError> {
        let rate = rate.saturating_add(RATE_STEP / 2) / RATE_STEP * RATE_STEP;
        let count = u16::try_from(channels).unwrap_or(0);
        if count == 0 || !RATES.contains(&rate) || (self.rate != 0 && self.rate != rate) {
            return Err(FileError::Unsupported);
        }
        self.rate = rate;
        self.frames += samples.len() / channels;
        if self.frames > MINUTES_MAX * 60 * second(rate) {
            return Err(FileError::TooLong);
        }
        for frame in samples.chunks_exact(channels) {
            self.push_frame(frame, f32::from(count));
        }
        while self.pending.len() >= (BLOCK_S + 2) * second(rate) {
            self.resample_block();
        }
        Ok(())
    }

    fn push_frame(&mut self, frame: &[f32], channels: f32) {
        let (first, sum) = (frame.first().copied().unwrap_or(0.0), frame.iter().sum::<f32>());
        self.energy.0 += f64::from(first * first);
        self.energy.1 += f64::from(sum * sum);
        let mixed = match self.mix {
            Mix::AllChannels => sum / channels,
            Mix::FirstChannel => first,
        };
        self.pending.push(mixed * 32_768.0);
    }

    /// Whether the channels are in opposite phase, so that their sum is much quieter than one of them.
    pub(super) fn has_cancelled(&self) -> bool {
        self.energy.1 * 10.0 < self.energy.0
    }

    fn output_rate(&self) -> u32 {
        Band::for_rate(self.rate).rate()
    }

    /// Resamples the pending input, and outputs the result up to the index `end`.
    fn resample(&mut self, end: usize) {
        let done = if self.output.is_empty() { 0 } else { second(self.output_rate()) };
        let resampled = audio::resample(&self.pending, self.rate, self.output_rate());
        if self.output.is_empty() {
            // Growing would copy the file, and pages that are never written take no memory.
            self.output.reserve_exact(HEADER_BYTES + 2 * MINUTES_MAX * 60 * second(self.output_rate()));
            self.output.resize(HEADER_BYTES, 0);
        }
        self.output.extend(resampled.into_iter().take(end).skip(done).flat_map(i16::to_le_bytes));
    }

    fn resample_block(&mut self) {
        self.resample((BLOCK_S + 1) * second(self.output_rate()));
        self.pending.drain(..BLOCK_S * second(self.rate));
    }

    /// A WAV file of 16-bit PCM.
    pub(super) fn into_wav(mut self) -> Result<Vec<u8>, FileError> {
        if self.frames > 0 {
            self.resample(usize::MAX);
        }
        let length = self.output.len().saturating_sub(HEADER_BYTES);
        if length == 0 {
            return Err(FileError::DamagedAudio);
        }
        let header = wav_header(self.output_rate(), u32::try_from(length).map_err(|_| FileError::TooLong)?);
        self.output.iter_mut().zip(header).for_each(|(byte, value)| *byte = value);
        self.output.shrink_to_fit();
        Ok(self.output)
    }
}

/// The samples in one second.
fn second(rate: u32) -> usize {
    usize::try_from(rate).unwrap_or(0)
}

fn wav_header(rate: u32, data_length: u32) -> Vec<u8> {
    let mut header = b"RIFF".to_vec();
    header.extend((data_length + 36).to_le_bytes());
    // The format chunk: 16 bytes, PCM, one channel, sample rate, byte rate, block alignment, bits per sample.
    header.extend(b"WAVEfmt \x10\0\0\0\x01\0\x01\0");
    header.extend(rate.to_le_bytes());
    header.extend((2 * rate).to_le_bytes());
    header.extend(b"\x02\0\x10\0data");
    header.extend(data_length.to_le_bytes());
    header
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_buffers_for_the_longest_audio_take_under_32_mb_and_never_move() {
        let (mut mono, mut places) = (Mono::new(Mix::AllChannels), Vec::new());
        for _ in 0..200 {
            mono.push(48_001, 1, &[0.1; 2_400]).unwrap();
            places.extend((!mono.output.is_empty()).then_some(mono.output.as_ptr()));
        }
        places.dedup();
        assert_eq!((places.len(), mono.rate), (1, 48_000));
        assert!(mono.output.capacity() >= 2 * MINUTES_MAX * 60 * 16_000);
        assert!(mono.output.capacity() + 4 * mono.pending.capacity() < 31_000_000);
    }
}
