//! Opus (RFC 6716) through libopus. A frame that libopus rejects produces no audio.

use std::fmt;

use opus::{Application, Bitrate, Channels};

use crate::audio::RATE;
use crate::processor::FRAME;

/// A higher bit rate would not improve narrowband audio.
const BITS_PER_SECOND: i32 = 20_000;
/// On a scale of 0 to 10. At this setting a frame takes about 0.1 ms to encode.
const COMPLEXITY: i32 = 2;

pub(crate) struct Decoder(Option<opus::Decoder>);

pub(crate) struct Encoder(Option<opus::Encoder>);

impl Decoder {
    pub(super) fn new() -> Decoder {
        Decoder(opus::Decoder::new(RATE, Channels::Mono).ok())
    }

    pub(super) fn decode(&mut self, payload: &[u8], samples_max: usize, samples: &mut Vec<i16>) {
        samples.resize(samples_max, 0);
        // An empty payload would trigger packet loss concealment.
        let decoder = self.0.as_mut().filter(|_| !payload.is_empty());
        let length = decoder.and_then(|decoder| decoder.decode(payload, samples, false).ok());
        samples.truncate(length.unwrap_or(0));
    }
}

impl Encoder {
    pub(super) fn new() -> Encoder {
        let encoder = opus::Encoder::new(RATE, Channels::Mono, Application::Voip).ok();
        Encoder(encoder.map(|mut encoder| {
            // The encoder also works with its defaults, so errors are ignored.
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
