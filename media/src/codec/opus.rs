//! Opus (RFC 6716), by libopus. What it refuses is silence.

use std::fmt;

use opus::{Application, Bitrate, Channels};

use crate::audio::RATE;
use crate::processor::FRAME;

/// More would be heard by nobody: the sound is of a telephone.
const BITS_PER_SECOND: i32 = 20_000;
/// Of ten. A frame takes a tenth of a millisecond.
const COMPLEXITY: i32 = 2;

pub(crate) struct Decoder(Option<opus::Decoder>);

pub(crate) struct Encoder(Option<opus::Encoder>);

impl Decoder {
    pub(super) fn new() -> Decoder {
        Decoder(opus::Decoder::new(RATE, Channels::Mono).ok())
    }

    pub(super) fn decode(&mut self, payload: &[u8], samples_max: usize, samples: &mut Vec<i16>) {
        samples.resize(samples_max, 0);
        // An empty payload would ask it to make up what was lost.
        let decoder = self.0.as_mut().filter(|_| !payload.is_empty());
        let length = decoder.and_then(|decoder| decoder.decode(payload, samples, false).ok());
        samples.truncate(length.unwrap_or(0));
    }
}

impl Encoder {
    pub(super) fn new() -> Encoder {
        let encoder = opus::Encoder::new(RATE, Channels::Mono, Application::Voip).ok();
        Encoder(encoder.map(|mut encoder| {
            // It works without these too.
            let _ = encoder.set_bitrate(Bitrate::Bits(BITS_PER_SECOND));
            let _ = encoder.set_complexity(COMPLEXITY);
            encoder
        }))
    }

    pub(super) fn encode(&mut self, samples: &[i16; FRAME], to: &mut [u8]) -> usize {
        self.0.as_mut().and_then(|encoder| encoder.encode(samples, to).ok()).unwrap_or(0)
    }
}

impl fmt::Debug for Decoder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Decoder")
    }
}

impl fmt::Debug for Encoder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Encoder")
    }
}
