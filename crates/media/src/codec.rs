//! The codecs that Tandem can encode and decode. Internal audio is mono in one of two [bands](crate::band). Decoders
//! and encoders convert between the bands, so processors are codec-independent.
//!
//! To add a codec, add a file in `codec/` and a variant to [`Coding`], [`Decoder`] and [`Encoder`].

mod batch;
mod endpoint;
mod g722;
mod g729;
mod opus;

pub use self::batch::G722Batch;
pub use self::endpoint::Endpoint;
use self::g722::G722;
use crate::band::{Band, Pcm, Resampler, WIDE_FRAME, in_band};
use crate::external::{G729Encoder, G729Link};
use crate::g711::Law;
use crate::plan::Codec;
use crate::processor::FRAME;

/// A supported audio codec.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Coding {
    /// One octet for each sample (ITU-T G.711).
    G711(Law),
    /// ITU-T G.722: one octet for two samples.
    G722,
    /// RFC 6716.
    Opus,
    /// ITU-T G.729. Only a node with the program `tandem-g729` can encode it.
    G729,
}

/// Maximum size of a generated payload, in octets: 60 ms of G.711.
pub(crate) const ENCODED_MAX: usize = 480;
/// The longest audio that is decoded from one packet: 120 ms.
const FRAMES_MAX: usize = 6;

impl Coding {
    /// Maps a negotiated codec to its implementation, if Tandem has one.
    pub fn of(codec: &Codec) -> Option<Coding> {
        if let Some(law) = Law::of(codec) {
            return Some(Coding::G711(law));
        }
        let is = |name: &str| codec.name.eq_ignore_ascii_case(name);
        match (codec.clock_rate, codec.channels) {
            // For historical reasons the RTP clock rate is half the sample rate (RFC 3551 section 4.5.2).
            (8000, 1) if is("G722") => Some(Coding::G722),
            // SDP always declares two channels for Opus (RFC 7587 section 7).
            (48_000, 2) if is("opus") => Some(Coding::Opus),
            // Annex A has the same bit stream, and some devices name it.
            (8000, 1) if is("G729") || is("G729A") => Some(Coding::G729),
            _ => None,
        }
    }

    /// The widest band that Tandem exchanges in this codec.
    pub fn band(self) -> Band {
        match self {
            Coding::G711(_) | Coding::G729 => Band::Narrow,
            Coding::G722 | Coding::Opus => Band::Wide,
        }
    }

    /// RTP clock ticks per 8 kHz sample.
    pub(crate) fn ticks_per_sample(self) -> u32 {
        if self == Coding::Opus { 6 } else { 1 }
    }
}

/// The audio of one packet.
#[derive(Debug, Default)]
pub(crate) struct Decoded {
    /// At 8 kHz, whatever the codec.
    pub(crate) narrow: Vec<i16>,
    /// At 16 kHz. Empty for a narrowband codec.
    pub(crate) wide: Vec<i16>,
    /// The packet begins a pause of the sender, with noise of this level (RMS).
    pub(crate) comfort_noise: Option<u16>,
}

/// Decodes RTP payloads to samples.
#[derive(Debug)]
pub(crate) enum Decoder {
    G711(Law),
    G722(Box<G722>, Box<Resampler>),
    Opus(opus::Decoder, Box<Resampler>),
    G729(g729::Decoder),
}

/// Encodes samples to RTP payloads. A resampler exists while the frames are in the other band.
#[derive(Debug)]
pub(crate) enum Encoder {
    G711(Law, Option<Box<Resampler>>),
    G722(Box<G722>, Option<Box<Resampler>>),
    Opus(opus::Encoder),
    /// Without the program, it encodes nothing.
    G729(Option<Box<dyn G729Encoder>>, Option<Box<Resampler>>),
}

impl Decoded {
    pub(crate) fn clear(&mut self) {
        self.narrow.clear();
        self.wide.clear();
        self.comfort_noise = None;
    }
}

impl Decoder {
    pub(crate) fn new(coding: Coding) -> Decoder {
        match coding {
            Coding::G711(law) => Decoder::G711(law),
            Coding::G722 => Decoder::G722(Box::default(), Box::default()),
            Coding::Opus => Decoder::Opus(opus::Decoder::new(), Box::default()),
            Coding::G729 => Decoder::G729(g729::Decoder::default()),
        }
    }

    /// Decodes one payload, replacing the contents of `audio`.
    pub(crate) fn decode(&mut self, payload: &[u8], audio: &mut Decoded) {
        self.decode_with(payload, audio, &G722Batch::default());
    }

    /// Like [`Decoder::decode`], but takes the result from the batch if that has it.
    pub(crate) fn decode_with(&mut self, payload: &[u8], audio: &mut Decoded, batch: &G722Batch) {
        audio.clear();
        let Decoded { narrow, wide, comfort_noise } = audio;
        let payload = payload.get(..FRAMES_MAX * FRAME).unwrap_or(payload);
        let resampler = match self {
            Decoder::G711(law) => return narrow.extend(payload.iter().map(|octet| law.decode(*octet))),
            Decoder::G729(decoder) => {
                *comfort_noise = g729::comfort_noise(payload);
                return decoder.decode(payload, narrow);
            }
            Decoder::G722(decoder, resampler) => {
                let (done, rest) = batch.take_samples(decoder, payload).unwrap_or((&[], payload));
                wide.extend_from_slice(done);
                wide.extend(rest.iter().flat_map(|octet| decoder.decode(*octet)));
                resampler
            }
            Decoder::Opus(decoder, resampler) => {
                decoder.decode(payload, FRAMES_MAX * WIDE_FRAME, wide);
                resampler
            }
        };
        resampler.narrow(wide, narrow);
    }
}

impl Encoder {
    pub(crate) fn new(coding: Coding) -> Encoder {
        match coding {
            Coding::G711(law) => Encoder::G711(law, None),
            Coding::G722 => Encoder::G722(Box::default(), None),
            Coding::Opus => Encoder::Opus(opus::Encoder::default()),
            Coding::G729 => Encoder::G729(None, None),
        }
    }

    /// Like [`Encoder::new`], with the program that encodes G.729.
    pub(crate) fn with_program(coding: Coding, g729: Option<&G729Link>) -> Encoder {
        match g729.filter(|_| coding == Coding::G729) {
            Some(program) => Encoder::G729(program.0.open(), None),
            None => Encoder::new(coding),
        }
    }

    /// Encodes one frame of either band and returns its length in octets. `to` must hold at least [`ENCODED_MAX`]
    /// octets.
    pub(crate) fn encode(&mut self, frame: &Pcm, to: &mut [u8]) -> usize {
        match self {
            Encoder::G711(law, resampler) => in_band(Band::Narrow, frame, resampler, |samples| {
                to.iter_mut().zip(samples).for_each(|(octet, sample)| *octet = law.encode(*sample));
            }),
            Encoder::G722(encoder, resampler) => in_band(Band::Wide, frame, resampler, |samples| {
                let pairs = samples.as_chunks().0;
                to.iter_mut().zip(pairs).for_each(|(octet, pair)| *octet = encoder.encode(*pair));
            }),
            Encoder::Opus(encoder) => return encoder.encode(frame, to),
            Encoder::G729(encoder, resampler) => {
                let mut encoded = None;
                in_band(Band::Narrow, frame, resampler, |samples| {
                    encoded = encoder
                        .as_mut()
                        .zip(samples.try_into().ok())
                        .and_then(|(own, frame)| own.exchange(frame));
                });
                return to
                    .iter_mut()
                    .zip(encoded.into_iter().flatten())
                    .map(|(to, octet)| *to = octet)
                    .count();
            }
        }
        FRAME
    }

    /// Like [`Encoder::encode`], but takes the result from the batch if that has it.
    pub(crate) fn encode_with(&mut self, frame: &Pcm, to: &mut [u8], batch: &G722Batch) -> usize {
        let Some(octets) = batch.take_octets(self, frame) else { return self.encode(frame, to) };
        to.iter_mut().zip(octets).for_each(|(to, octet)| *to = *octet);
        FRAME
    }

    pub(crate) fn is_g722(&self) -> bool {
        matches!(self, Encoder::G722(..))
    }

    /// Prepares to continue the stream of another encoder. A G.722 decoder tracks its encoder's state, and distorts the
    /// audio for a moment if that state jumps.
    pub(crate) fn follow(&mut self, other: &Encoder) {
        if let (Encoder::G722(own, _), Encoder::G722(other, _)) = (self, other) {
            own.clone_from(other);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::band::tests::{level, tone};

    /// Encodes and decodes one second of a tone.
    fn round_trip(coding: Coding, band: Band, hertz: f64) -> Decoded {
        let (mut encoder, mut decoder) = (Encoder::new(coding), Decoder::new(coding));
        let (mut coded, mut packet, mut all) = ([0; ENCODED_MAX], Decoded::default(), Decoded::default());
        for frame in tone(band, hertz).chunks(band.frame_len()) {
            let length = encoder.encode(&Pcm::new(band, frame.iter().copied()), &mut coded);
            decoder.decode(&coded[..length], &mut packet);
            assert_eq!(packet.narrow.len(), FRAME, "{coding:?}");
            all.narrow.extend(&packet.narrow);
            all.wide.extend(&packet.wide);
        }
        all
    }

    #[test]
    fn a_tone_of_either_band_survives_a_round_trip_through_every_codec() {
        let codec = |name: &str, clock_rate, channels| Codec { name: name.into(), clock_rate, channels };
        for codec in
            [codec("pcma", 8000, 1), codec("PCMU", 8000, 1), codec("G722", 8000, 1), codec("opus", 48_000, 2)]
        {
            for band in [Band::Narrow, Band::Wide] {
                let heard = round_trip(Coding::of(&codec).unwrap(), band, 700.0).narrow;
                let level = level(&heard, Band::Narrow, 700.0);
                assert!((0.85..1.15).contains(&level), "{codec:?} {band:?}: {level}");
            }
        }
        assert_eq!(Coding::of(&codec("iLBC", 8000, 1)), None);
    }

    #[test]
    fn wideband_codecs_carry_6_khz() {
        for coding in [Coding::G722, Coding::Opus] {
            let level = level(&round_trip(coding, Band::Wide, 6_000.0).wide, Band::Wide, 6_000.0);
            assert!((0.7..1.15).contains(&level), "{coding:?}: {level}");
        }
    }

    #[test]
    fn decoders_tolerate_invalid_payloads() {
        for coding in [Coding::G711(Law::A), Coding::G722, Coding::Opus] {
            let (mut decoder, mut audio) = (Decoder::new(coding), Decoded::default());
            for garbage in [&[][..], &[0xff; 3], &[0x55; 1_400]] {
                decoder.decode(garbage, &mut audio);
                assert!(audio.narrow.len() <= FRAMES_MAX * FRAME);
            }
        }
    }
}
