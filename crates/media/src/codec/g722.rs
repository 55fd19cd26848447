//! ITU-T G.722 at 64 kbit/s. A pair of mirror filters splits 16 kHz audio into two sub-bands, and each octet carries
//! one sample of both: two bits for the upper sub-band and six for the lower.

mod adpcm;
pub(super) mod in_step;

use self::adpcm::{LowerBand, UpperBand};
use crate::band::clamped;

/// The even coefficients of the mirror filters. The odd ones are the same in reverse order.
const QMF: [i32; 12] = [3, -11, 12, 32, -210, 951, 3876, -805, 362, -156, 53, -11];

/// The state of an encoder or of a decoder.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct G722 {
    lower: LowerBand,
    upper: UpperBand,
    /// The filters' latest input pairs, oldest first.
    history: [[i32; 2]; QMF.len()],
}

impl G722 {
    pub(super) fn encode(&mut self, samples: [i16; 2]) -> u8 {
        let [first, second] = self.filter(samples.map(i32::from));
        (self.upper.encode((second - first) >> 14) << 6) | self.lower.encode((second + first) >> 14)
    }

    pub(super) fn decode(&mut self, octet: u8) -> [i16; 2] {
        let (lower, upper) = (self.lower.decode(octet & 0x3f), self.upper.decode(octet >> 6));
        let [sums, differences] = self.filter([lower + upper, lower - upper]);
        [differences, sums].map(|sample| clamped(sample >> 11))
    }

    /// Adds a pair, and returns the filtered first and second members of the pairs.
    fn filter(&mut self, pair: [i32; 2]) -> [i32; 2] {
        self.history.copy_within(1.., 0);
        let [.., newest] = &mut self.history;
        *newest = pair;
        let weighted = self.history.iter().zip(QMF.iter().zip(QMF.iter().rev()));
        weighted.fold([0, 0], |[one, other], ([first, second], (even, odd))| {
            [one + first * even, other + second * odd]
        })
    }
}

#[cfg(test)]
mod tests {
    use sha1::{Digest, Sha1};

    use super::*;

    /// One second of noise and a rising sawtooth, which fades from loud to faint.
    pub(super) fn signal() -> Vec<i16> {
        let mut state = 1_u32;
        let sample = |at: i32| {
            state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
            let noise = (state >> 16).cast_signed() - 32_768;
            clamped(((noise >> 2) + (at * at / 64) % 32_768 - 16_384) >> (at / 2_000))
        };
        (0..16_000).map(sample).collect()
    }

    pub(super) fn digest(bytes: &[u8]) -> String {
        Sha1::digest(bytes).iter().map(|byte| format!("{byte:02x}")).collect()
    }

    /// The digests are those of FFmpeg 5.1's output for the same signal:
    /// `ffmpeg -f s16le -ar 16000 -i signal -f g722 coded`, and then `ffmpeg -f g722 -i coded -f s16le decoded`.
    pub(super) const CODED: &str = "9608314e5e7c9af729397782c34bbd8489edfc73";
    pub(super) const DECODED: &str = "5390cc92e42be96fbd9c5c3447725030b83dfb22";

    #[test]
    fn encoder_and_decoder_match_ffmpeg_bit_for_bit() {
        let (mut encoder, mut decoder) = (G722::default(), G722::default());
        let coded: Vec<u8> = signal().as_chunks().0.iter().map(|pair| encoder.encode(*pair)).collect();
        assert_eq!(digest(&coded), CODED);
        let decoded = coded.iter().flat_map(|octet| decoder.decode(*octet)).flat_map(i16::to_le_bytes);
        assert_eq!(digest(&decoded.collect::<Vec<u8>>()), DECODED);
    }

    #[test]
    fn silence_stays_silent() {
        let (mut encoder, mut decoder) = (G722::default(), G722::default());
        let mut heard = (0..4_000).flat_map(|_| decoder.decode(encoder.encode([0, 0])));
        assert!(heard.all(|sample| sample.unsigned_abs() < 32));
    }

    proptest::proptest! {
        #[test]
        fn no_input_overflows(pairs: Vec<[i16; 2]>, octets: Vec<u8>, repeats in 1_usize..200) {
            let (mut encoder, mut decoder) = (G722::default(), G722::default());
            for pair in pairs {
                (0..repeats).for_each(|_| _ = encoder.encode(pair));
            }
            for octet in octets {
                (0..repeats).for_each(|_| _ = decoder.decode(octet));
            }
        }
    }
}
