//! The codecs that Tandem can encode and decode. Internal audio is always 8 kHz mono, so processors are
//! codec-independent.
//!
//! To add a codec, add a file in `codec/` and a variant to [`Coding`], [`Decoder`] and [`Encoder`].

mod g722;
mod opus;

use crate::g711::Law;
use crate::plan::Codec;
use crate::processor::FRAME;

/// A supported audio codec.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Coding {
    /// One octet for each sample (ITU-T G.711).
    G711(Law),
    /// ITU-T G.722, lower sub-band only (4 of its 7 kHz).
    G722,
    /// RFC 6716.
    Opus,
}

/// Maximum size of a generated payload, in octets: 60 ms of G.711.
pub(crate) const ENCODED_MAX: usize = 480;
/// Maximum number of samples decoded from one packet: 120 ms.
const SAMPLES_MAX: usize = 6 * FRAME;

impl Coding {
    /// Maps a negotiated codec to its implementation, if Tandem has one.
    pub fn of(codec: &Codec) -> Option<Coding> {
        if let Some(law) = Law::of(codec) {
            return Some(Coding::G711(law));
        }
        match (codec.name.to_ascii_uppercase().as_str(), codec.clock_rate, codec.channels) {
            // For historical reasons the RTP clock rate is half the sample rate (RFC 3551 section 4.5.2).
            ("G722", 8000, 1) => Some(Coding::G722),
            // SDP always declares two channels for Opus (RFC 7587 section 7).
            ("OPUS", 48_000, 2) => Some(Coding::Opus),
            _ => None,
        }
    }

    /// RTP clock ticks per 8 kHz sample.
    pub(crate) fn ticks_per_sample(self) -> u32 {
        if self == Coding::Opus { 6 } else { 1 }
    }
}

/// Decodes RTP payloads to samples.
#[derive(Debug)]
pub(crate) enum Decoder {
    G711(Law),
    G722(g722::Band),
    Opus(opus::Decoder),
}

/// Encodes samples to RTP payloads.
#[derive(Debug)]
pub(crate) enum Encoder {
    G711(Law),
    G722(g722::Band),
    Opus(opus::Encoder),
}

impl Decoder {
    pub(crate) fn new(coding: Coding) -> Decoder {
        match coding {
            Coding::G711(law) => Decoder::G711(law),
            Coding::G722 => Decoder::G722(g722::Band::default()),
            Coding::Opus => Decoder::Opus(opus::Decoder::new()),
        }
    }

    /// Decodes one payload, replacing the contents of `samples`.
    pub(crate) fn decode(&mut self, payload: &[u8], samples: &mut Vec<i16>) {
        samples.clear();
        let payload = payload.get(..SAMPLES_MAX).unwrap_or(payload);
        match self {
            Decoder::G711(law) => samples.extend(payload.iter().map(|octet| law.decode(*octet))),
            Decoder::G722(band) => samples.extend(payload.iter().map(|octet| band.decode(*octet))),
            Decoder::Opus(decoder) => decoder.decode(payload, SAMPLES_MAX, samples),
        }
    }
}

impl Encoder {
    pub(crate) fn new(coding: Coding) -> Encoder {
        match coding {
            Coding::G711(law) => Encoder::G711(law),
            Coding::G722 => Encoder::G722(g722::Band::default()),
            Coding::Opus => Encoder::Opus(opus::Encoder::new()),
        }
    }

    /// Encodes one frame and returns its length in octets. `to` must hold at least [`ENCODED_MAX`] octets.
    pub(crate) fn encode(&mut self, samples: &[i16; FRAME], to: &mut [u8]) -> usize {
        match self {
            Encoder::G711(law) => {
                to.iter_mut().zip(samples).for_each(|(octet, sample)| *octet = law.encode(*sample));
                FRAME
            }
            Encoder::G722(band) => {
                to.iter_mut().zip(samples).for_each(|(octet, sample)| *octet = band.encode(*sample));
                FRAME
            }
            Encoder::Opus(encoder) => encoder.encode(samples, to),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tone(hertz: f64, from: usize) -> [i16; FRAME] {
        std::array::from_fn(|at| {
            let turn = std::f64::consts::TAU * hertz * (from + at) as f64 / 8000.0;
            #[expect(clippy::cast_possible_truncation, reason = "the amplitude fits in i16")]
            let sample = (turn.sin() * 8_000.0) as i16;
            sample
        })
    }

    /// The fraction of the signal's energy at one frequency.
    fn share(samples: &[i16], hertz: f64) -> f64 {
        let turn = 2.0 * (std::f64::consts::TAU * hertz / 8000.0).cos();
        let energy: f64 = samples.iter().map(|s| f64::from(*s).powi(2)).sum();
        let (a, b) = samples.iter().fold((0.0, 0.0), |(a, b), s| (f64::from(*s) + turn * a - b, a));
        (a * a + b * b - turn * a * b) / (energy * samples.len() as f64 / 2.0)
    }

    #[test]
    fn a_tone_survives_a_round_trip_through_every_codec() {
        let codec = |name: &str, clock_rate, channels| Codec { name: name.into(), clock_rate, channels };
        for codec in
            [codec("pcma", 8000, 1), codec("PCMU", 8000, 1), codec("G722", 8000, 1), codec("opus", 48_000, 2)]
        {
            let coding = Coding::of(&codec).unwrap();
            let (mut encoder, mut decoder) = (Encoder::new(coding), Decoder::new(coding));
            let (mut coded, mut samples, mut decoded) = ([0; ENCODED_MAX], Vec::new(), Vec::new());
            for frame in 0..50 {
                let length = encoder.encode(&tone(700.0, frame * FRAME), &mut coded);
                decoder.decode(&coded[..length], &mut samples);
                assert_eq!(samples.len(), FRAME, "{codec:?}");
                decoded.extend_from_slice(&samples);
            }
            let late = &decoded[4_000..];
            assert!(share(late, 700.0) > 0.95, "{codec:?}: {}", share(late, 700.0));
            let loudest = late.iter().map(|sample| sample.unsigned_abs()).max().unwrap();
            assert!((6_000..=10_000).contains(&loudest), "{codec:?}: {loudest}");
        }
        assert_eq!(Coding::of(&codec("G729", 8000, 1)), None);
    }

    #[test]
    fn decoders_tolerate_invalid_payloads() {
        for coding in [Coding::G711(Law::A), Coding::G722, Coding::Opus] {
            let (mut decoder, mut samples) = (Decoder::new(coding), Vec::new());
            for garbage in [&[][..], &[0xff; 3], &[0x55; 1_400]] {
                decoder.decode(garbage, &mut samples);
                assert!(samples.len() <= SAMPLES_MAX);
            }
        }
    }
}
