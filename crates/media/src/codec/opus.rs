//! Opus (RFC 6716) through libopus. A frame that libopus rejects produces no audio.

use std::fmt;

use opus::{Application, Bitrate, Channels};

use crate::band::{Band, Pcm};

/// Bits per second. A higher rate would hardly improve speech in that band.
const NARROW_BIT_RATE: i32 = 20_000;
const WIDE_BIT_RATE: i32 = 28_000;
/// On a scale of 0 to 10. At this setting a frame takes about 0.1 ms to encode.
const COMPLEXITY: i32 = 2;

pub(crate) struct Decoder(Option<opus::Decoder>);

/// Encodes each frame in its own band: narrowband audio would gain nothing from the higher cost of wideband coding.
#[derive(Default)]
pub(crate) struct Encoder(Option<(Band, opus::Encoder)>);

impl Decoder {
    pub(super) fn new() -> Decoder {
        Decoder(opus::Decoder::new(Band::Wide.rate(), Channels::Mono).ok())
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
    pub(super) fn encode(&mut self, frame: &Pcm, to: &mut [u8]) -> usize {
        if self.0.as_ref().is_none_or(|(band, _)| *band != frame.band()) {
            self.0 = new_encoder(frame.band()).map(|encoder| (frame.band(), encoder));
        }
        self.0.as_mut().and_then(|(_, encoder)| encoder.encode(frame, to).ok()).unwrap_or(0)
    }
}

fn new_encoder(band: Band) -> Option<opus::Encoder> {
    let mut encoder = opus::Encoder::new(band.rate(), Channels::Mono, Application::Voip).ok()?;
    let bit_rate = if band == Band::Wide { WIDE_BIT_RATE } else { NARROW_BIT_RATE };
    // The encoder also works with its defaults, so errors are ignored.
    let _ = encoder.set_bitrate(Bitrate::Bits(bit_rate));
    let _ = encoder.set_complexity(COMPLEXITY);
    Some(encoder)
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
