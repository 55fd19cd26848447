//! A codec as a phone uses it, for programs that play the other end of a call.

use super::{Coding, Decoded, Decoder, ENCODED_MAX, Encoder};
use crate::band::{Band, Pcm};

/// Encodes one stream of 8 kHz audio, and decodes another.
#[derive(Debug)]
pub struct Endpoint {
    encoder: Encoder,
    decoder: Decoder,
    decoded: Decoded,
}

impl Endpoint {
    /// Creates the codec's state for a new call.
    pub fn new(coding: Coding) -> Endpoint {
        Endpoint { encoder: Encoder::new(coding), decoder: Decoder::new(coding), decoded: Decoded::default() }
    }

    /// The payload for 20 ms of audio. Missing samples are silent.
    pub fn encode(&mut self, samples: &[i16]) -> Vec<u8> {
        let mut payload = vec![0; ENCODED_MAX];
        let length = self.encoder.encode(&Pcm::new(Band::Narrow, samples.iter().copied()), &mut payload);
        payload.truncate(length);
        payload
    }

    /// The samples of a payload.
    pub fn decode(&mut self, payload: &[u8]) -> &[i16] {
        self.decoder.decode(payload, &mut self.decoded);
        &self.decoded.narrow
    }
}
