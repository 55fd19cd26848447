//! Decodes G.729. Its encoder is a program of its own (decision 0053).

use std::panic::{AssertUnwindSafe, catch_unwind};

use oxideav_core::{Decoder as _, Frame, Packet, TimeBase};
use oxideav_g729::annex_b::dequant_sid_energy_db;
use oxideav_g729::codec::G729Decoder;

use crate::audio::round_to_i16;

/// The octets of 10 ms.
const FRAME_OCTETS: usize = 10;
/// The longest audio that is decoded from one packet: 120 ms.
const PAYLOAD_MAX: usize = 12 * FRAME_OCTETS;

#[derive(Debug, Default)]
pub(crate) struct Decoder(Box<G729Decoder>);

/// The level of the noise that a payload's last frame describes, if that is a SID of Annex B (RFC 3551 section 4.5.6).
pub(super) fn comfort_noise(payload: &[u8]) -> Option<u16> {
    let (_, [_, last]) = payload.as_chunks::<FRAME_OCTETS>() else { return None };
    let decibels = dequant_sid_energy_db((last >> 1) & 0x1f);
    Some(round_to_i16(10_f32.powf(decibels / 20.0)).unsigned_abs())
}

impl Decoder {
    /// Appends the speech. A shorter frame at the end is left out.
    pub(super) fn decode(&mut self, payload: &[u8], samples: &mut Vec<i16>) {
        let whole = payload.len().min(PAYLOAD_MAX) / FRAME_OCTETS * FRAME_OCTETS;
        let packet =
            Packet::new(0, TimeBase::new(1, 8_000), payload.get(..whole).unwrap_or_default().to_vec());
        // The payload is the peer's choice, and this thread relays other calls too.
        let decode = || self.0.send_packet(&packet).and_then(|()| self.0.receive_frame());
        match catch_unwind(AssertUnwindSafe(decode)) {
            Ok(Ok(Frame::Audio(audio))) => {
                let pairs = audio.data.iter().flat_map(|plane| plane.as_chunks::<2>().0);
                samples.extend(pairs.map(|pair| i16::from_le_bytes(*pair)));
            }
            Ok(_) => {}
            Err(_) => *self = Decoder::default(),
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(40))]
        #[test]
        fn any_payload_gives_the_samples_of_its_whole_frames(
            payloads in prop::collection::vec(prop::collection::vec(any::<u8>(), 0..140), 1..8),
        ) {
            let mut decoder = Decoder::default();
            for payload in payloads {
                let mut samples = Vec::new();
                decoder.decode(&payload, &mut samples);
                prop_assert_eq!(samples.len(), (payload.len() / FRAME_OCTETS).min(12) * 80);
            }
        }
    }
}
