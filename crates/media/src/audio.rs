//! Reads and writes WAV files, and converts them to the processors' audio format: mono, in one of two bands.

use std::sync::Arc;

use crate::band::Band;
use crate::g711::Law;

/// The narrowband sample rate in Hz.
pub const RATE: u32 = Band::Narrow.rate();
/// Maximum length of a recording or WAV file, in seconds.
pub const SECONDS_MAX: usize = 3_600;

/// The reason why a WAV file is rejected.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum WavError {
    /// The file has another format or is truncated.
    #[error("the file is not a valid WAV file")]
    NotWav,
    /// The file is compressed, has more than two channels, or has an unsupported sample rate.
    #[error(
        "unsupported WAV format: use 8, 16 or 24-bit PCM, A-law or mu-law, mono or stereo, at 8 to 48 kHz"
    )]
    Format,
    /// The file contains no samples.
    #[error("this WAV file is empty")]
    Empty,
    /// Longer than [`SECONDS_MAX`].
    #[error("this WAV file is longer than an hour")]
    TooLong,
}

/// The contents of a `fmt ` chunk.
struct Format {
    coding: Coding,
    channels: usize,
    rate: u32,
}

enum Coding {
    G711(Law),
    /// Linear PCM with this many octets per sample.
    Pcm(usize),
}

/// Mono audio that calls can play.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Audio {
    /// The sample rate.
    pub band: Band,
    /// The samples.
    pub samples: Arc<[i16]>,
}

impl Audio {
    /// Decodes a WAV file. A file above 8 kHz is wideband.
    pub fn from_wav(file: &[u8]) -> Result<Audio, WavError> {
        let (format, data) = parse(file)?;
        let band = Band::for_rate(format.rate);
        Ok(Audio { band, samples: samples(&format, data, band)?.into() })
    }
}

/// Decodes a WAV file to 8 kHz mono samples.
pub fn decode_wav(file: &[u8]) -> Result<Vec<i16>, WavError> {
    let (format, data) = parse(file)?;
    samples(&format, data, Band::Narrow)
}

/// The format and the audio data of a WAV file.
fn parse(file: &[u8]) -> Result<(Format, &[u8]), WavError> {
    let rest = file.strip_prefix(b"RIFF").and_then(|rest| rest.get(4..)).ok_or(WavError::NotWav)?;
    let mut chunks = rest.strip_prefix(b"WAVE").ok_or(WavError::NotWav)?;
    let mut format = None;
    while let Some((name, body, following)) = chunk(chunks) {
        match name {
            b"fmt " => format = Some(parse_format(body).ok_or(WavError::Format)?),
            b"data" => return Ok((format.ok_or(WavError::NotWav)?, body)),
            _ => {}
        }
        chunks = following;
    }
    Err(WavError::NotWav)
}

/// Splits off the first chunk as (ID, body, remainder). The length is clamped, because a file that is still being
/// written declares more than it holds.
fn chunk(bytes: &[u8]) -> Option<(&[u8; 4], &[u8], &[u8])> {
    let (name, rest) = bytes.split_first_chunk::<4>()?;
    let (length, rest) = rest.split_first_chunk::<4>()?;
    let length = usize::try_from(u32::from_le_bytes(*length)).unwrap_or(usize::MAX).min(rest.len());
    let (body, following) = rest.split_at(length);
    // A chunk of odd length is followed by a padding octet.
    Some((name, body, following.get(length % 2..).unwrap_or_default()))
}

fn parse_format(body: &[u8]) -> Option<Format> {
    let word = |at: usize| body.get(at..at + 2)?.try_into().ok().map(u16::from_le_bytes);
    let rate = u32::from_le_bytes(body.get(4..8)?.try_into().ok()?);
    // WAVE_FORMAT_EXTENSIBLE has the real format tag at the start of its subformat GUID.
    let tag = match word(0)? {
        0xfffe => word(24)?,
        tag => tag,
    };
    let coding = match (tag, word(14)?) {
        (1, bits @ (8 | 16 | 24)) => Coding::Pcm(usize::from(bits / 8)),
        (6, 8) => Coding::G711(Law::A),
        (7, 8) => Coding::G711(Law::Mu),
        _ => return None,
    };
    let channels = usize::from(word(2)?);
    let fits = (1..=2).contains(&channels) && (RATE..=48_000).contains(&rate);
    fits.then_some(Format { coding, channels, rate })
}

fn samples(format: &Format, data: &[u8], band: Band) -> Result<Vec<i16>, WavError> {
    let width = if let Coding::Pcm(octets) = format.coding { octets } else { 1 };
    let rate = usize::try_from(format.rate).unwrap_or(usize::MAX);
    if data.len() / (width * format.channels) > rate.saturating_mul(SECONDS_MAX) {
        return Err(WavError::TooLong);
    }
    let one = |octets: &[u8]| match (&format.coding, octets) {
        (Coding::G711(law), [octet]) => law.decode(*octet),
        (Coding::Pcm(_), [octet]) => (i16::from(*octet) - 128) << 8,
        (Coding::Pcm(_), [.., low, high]) => i16::from_le_bytes([*low, *high]),
        _ => 0,
    };
    let frames = data.chunks_exact(width * format.channels);
    let mixed: Vec<f32> = frames
        .map(|frame| frame.chunks_exact(width).map(|octets| f32::from(one(octets))).sum::<f32>())
        .map(|sum| if format.channels == 2 { sum / 2.0 } else { sum })
        .collect();
    let audio = resample(&mixed, format.rate, band.rate());
    if audio.is_empty() { Err(WavError::Empty) } else { Ok(audio) }
}

/// Half the length of the low-pass filter, in samples of the lower rate.
const FILTER_HALF_LEN: f64 = 16.0;

/// Converts samples on the 16-bit scale from `rate` to the rate `to`, neither of which may be 0. A Hann-windowed sinc
/// low-pass filter keeps 95% of the narrower band: 3.8 kHz at [`RATE`].
pub fn resample(audio: &[f32], rate: u32, to: u32) -> Vec<i16> {
    if rate == to {
        return audio.iter().map(|sample| round_to_i16(*sample)).collect();
    }
    let step = f64::from(rate) / f64::from(to);
    let cutoff = f64::from(rate.min(to)) * 19.0 / 20.0 / f64::from(rate);
    let half_len = FILTER_HALF_LEN * step.max(1.0);
    let len = audio.len() as f64 / step;
    let weigh = |distance: f64| {
        let at = std::f64::consts::PI * distance * cutoff;
        let window = 0.5 + 0.5 * (std::f64::consts::PI * distance / half_len).cos();
        let sinc = if at.abs() < 1e-9 { 1.0 } else { at.sin() / at };
        cutoff * sinc * window
    };
    // Polyphase filter: the fractional position between two input samples repeats, and so do the weights.
    let phases = to / gcd(rate, to);
    let around = index(half_len) + 1;
    let weights = |number: u32| -> Vec<f32> {
        let between = f64::from(number * (rate % to) % to) / f64::from(to);
        let distances = (0..=2 * around).map(|at| at as f64 - around as f64 - between);
        distances
            .map(|distance| if distance.abs() < half_len { weigh(distance) as f32 } else { 0.0 })
            .collect()
    };
    let weights: Vec<Vec<f32>> = (0..phases).map(weights).collect();
    let new = |(number, weights): (u32, &Vec<f32>)| {
        let centre =
            usize::try_from(u64::from(number) * u64::from(rate) / u64::from(to)).unwrap_or(usize::MAX);
        let old = audio.get(centre.saturating_sub(around)..).unwrap_or_default();
        round_to_i16(dot_product(old, weights.get(around.saturating_sub(centre)..).unwrap_or_default()))
    };
    (0..u32::try_from(index(len)).unwrap_or(0)).zip(weights.iter().cycle()).map(new).collect()
}

/// Sums in eight lanes, which the compiler vectorises. Speed matters: a call waits while its prompt is resampled.
fn dot_product(samples: &[f32], weights: &[f32]) -> f32 {
    let (weights, last_weights) = weights.get(..samples.len()).unwrap_or(weights).as_chunks::<8>();
    let mut lanes = [0.0; 8];
    for (samples, weights) in samples.as_chunks::<8>().0.iter().zip(weights) {
        for ((lane, sample), weight) in lanes.iter_mut().zip(samples).zip(weights) {
            *lane += sample * weight;
        }
    }
    let last_samples = samples.get(8 * weights.len()..).unwrap_or_default();
    let last = last_samples.iter().zip(last_weights).map(|(sample, weight)| sample * weight);
    lanes.into_iter().chain(last).sum()
}

fn gcd(one: u32, other: u32) -> u32 {
    if other == 0 { one } else { gcd(other, one % other) }
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "clamped to the target range")]
fn index(value: f64) -> usize {
    value.clamp(0.0, 1e15) as usize
}

#[expect(clippy::cast_possible_truncation, reason = "clamped to the target range")]
pub(crate) fn round_to_i16(sample: f32) -> i16 {
    sample.round().clamp(f32::from(i16::MIN), f32::from(i16::MAX)) as i16
}

/// Builds a WAV file from interleaved mu-law octets.
pub fn encode_wav(audio: &[u8], band: Band, channels: u8) -> Vec<u8> {
    let length = |octets: usize| u32::try_from(octets).unwrap_or(u32::MAX).to_le_bytes();
    let mut file = Vec::with_capacity(audio.len() + 60);
    file.extend(b"RIFF");
    file.extend(length(audio.len() + audio.len() % 2 + 50));
    file.extend(b"WAVEfmt ");
    file.extend(length(18));
    // Format tag (mu-law), channels, sample rate, byte rate, block alignment, 8 bits per sample, no extension.
    file.extend([7, 0, channels, 0]);
    file.extend(band.rate().to_le_bytes());
    file.extend((band.rate() * u32::from(channels)).to_le_bytes());
    file.extend([channels, 0, 8, 0, 0, 0]);
    file.extend(b"fact");
    file.extend(length(4));
    file.extend(length(audio.len() / usize::from(channels.max(1))));
    file.extend(b"data");
    file.extend(length(audio.len()));
    file.extend(audio);
    file.extend(std::iter::repeat_n(0, audio.len() % 2));
    file
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A file of 16-bit PCM.
    fn pcm(rate: u32, channels: u16, samples: &[i16]) -> Vec<u8> {
        let data: Vec<u8> = samples.iter().flat_map(|sample| sample.to_le_bytes()).collect();
        let mut file = b"RIFF\0\0\0\0WAVEfmt \x10\0\0\0\x01\0".to_vec();
        file.extend(channels.to_le_bytes());
        file.extend(rate.to_le_bytes());
        file.extend([0; 4]);
        file.extend([2, 0, 16, 0]);
        file.extend(b"LIST\x03\0\0\0abc\0data");
        file.extend(u32::try_from(data.len()).unwrap().to_le_bytes());
        file.extend(data);
        file
    }

    /// The RMS level of a tone after resampling.
    fn level(rate: u32, hz: f64) -> f64 {
        let tone = |at: u32| {
            (10_000.0 * (f64::from(at) / f64::from(rate) * hz * std::f64::consts::TAU).sin()) as i16
        };
        let audio = decode_wav(&pcm(rate, 1, &(0..rate).map(tone).collect::<Vec<i16>>())).unwrap();
        assert!(audio.len().abs_diff(8_000) <= 1, "{}", audio.len());
        let middle = &audio[1_000..7_000];
        (middle.iter().map(|sample| f64::from(*sample).powi(2)).sum::<f64>() / 6_000.0).sqrt()
    }

    #[test]
    fn downsampling_keeps_the_level_and_does_not_alias() {
        for rate in [16_000, 22_050, 44_100, 48_000] {
            assert!((level(rate, 1_000.0) - 7_071.0).abs() < 150.0, "{rate}: {}", level(rate, 1_000.0));
            assert!(level(rate, 6_000.0) < 100.0, "{rate}: {}", level(rate, 6_000.0));
        }
    }

    #[test]
    fn an_encoded_wav_file_decodes_to_the_same_samples() {
        let octets: Vec<u8> = (0..=254).collect();
        let audio = decode_wav(&encode_wav(&octets, Band::Narrow, 1)).unwrap();
        assert_eq!(audio, octets.iter().map(|octet| Law::Mu.decode(*octet)).collect::<Vec<i16>>());
        assert_eq!(decode_wav(&encode_wav(&[Law::Mu.encode(1_000); 80], Band::Narrow, 2)).unwrap().len(), 40);
    }

    #[test]
    fn decoded_audio_keeps_the_band_of_its_file() {
        for rate in [16_000, 44_100] {
            let phase = |at: u32| f64::from(at) / f64::from(rate) * 6_000.0 * std::f64::consts::TAU;
            let tone: Vec<i16> = (0..rate).map(|at| (8_000.0 * phase(at).sin()) as i16).collect();
            let Audio { band, samples } = Audio::from_wav(&pcm(rate, 1, &tone)).unwrap();
            assert_eq!((band, samples.len()), (Band::Wide, 16_000));
            assert!(crate::band::tests::level(&samples, band, 6_000.0) > 0.95, "{rate}");
        }
        for band in [Band::Narrow, Band::Wide] {
            let audio = Audio::from_wav(&encode_wav(&[0x80; 10], band, 1));
            assert_eq!(audio, Ok(Audio { band, samples: [32_124; 10].into() }));
        }
    }

    #[test]
    fn stereo_is_mixed_to_mono_and_invalid_files_are_rejected() {
        assert_eq!(decode_wav(&pcm(8_000, 2, &[100, 300, -50, 50])), Ok(vec![200, 0]));
        assert_eq!(decode_wav(b"ID3"), Err(WavError::NotWav));
        assert_eq!(decode_wav(&pcm(8_000, 1, &[])), Err(WavError::Empty));
        assert_eq!(decode_wav(&pcm(96_000, 1, &[1])), Err(WavError::Format));
        assert_eq!(decode_wav(&pcm(8_000, 6, &[1])), Err(WavError::Format));
    }

    proptest::proptest! {
        #[test]
        fn any_bytes_are_read_without_panic(at in 0_usize..60, with: u8, cut in 0_usize..80) {
            let mut file = pcm(11_025, 1, &[5; 20]);
            file[at] = with;
            file.truncate(cut);
            let _ = decode_wav(&file);
        }
    }
}
