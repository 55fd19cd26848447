//! ITU-T G.711: A-law and mu-law companding, one octet per sample.

use crate::plan::Codec;

/// The companding law.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Law {
    /// `PCMA`.
    A,
    /// `PCMU`.
    Mu,
}

/// The bias that mu-law adds before compression.
const BIAS: i32 = 132;
const CLIP: i32 = 32_635;

impl Law {
    /// The law of a codec, or `None` if the codec is not G.711.
    pub fn of(codec: &Codec) -> Option<Law> {
        let is_plain = codec.clock_rate == 8000 && codec.channels == 1;
        let is_named = |(name, _): &(&str, Law)| is_plain && codec.name.eq_ignore_ascii_case(name);
        [("PCMA", Law::A), ("PCMU", Law::Mu)].into_iter().find(is_named).map(|(_, law)| law)
    }

    /// Decodes one octet.
    pub fn decode(self, octet: u8) -> i16 {
        let sample = match self {
            Law::A => {
                let octet = i32::from(octet ^ 0x55);
                let (mantissa, segment) = ((octet & 0x0f) << 4, (octet >> 4) & 7);
                let magnitude = if segment == 0 { mantissa + 8 } else { (mantissa + 0x108) << (segment - 1) };
                if octet & 0x80 == 0 { -magnitude } else { magnitude }
            }
            Law::Mu => {
                let octet = i32::from(!octet);
                let magnitude = ((((octet & 0x0f) << 3) + BIAS) << ((octet >> 4) & 7)) - BIAS;
                if octet & 0x80 == 0 { magnitude } else { -magnitude }
            }
        };
        i16::try_from(sample).unwrap_or(if sample < 0 { i16::MIN } else { i16::MAX })
    }

    /// Encodes one sample.
    pub fn encode(self, sample: i16) -> u8 {
        let sample = i32::from(sample);
        let octet = match self {
            Law::A => {
                let (mask, magnitude) =
                    if sample >= 0 { (0xd5, sample >> 3) } else { (0x55, !(sample >> 3)) };
                // The first segment ends at 0x1f, and each further one has one more bit.
                let segment = (magnitude | 0x1f).ilog2().cast_signed() - 4;
                let mantissa = (magnitude >> segment.max(1)) & 0x0f;
                ((segment << 4) | mantissa) ^ mask
            }
            Law::Mu => {
                let magnitude = sample.abs().min(CLIP) + BIAS;
                // The highest set bit of the magnitude is bit 7 to 14.
                let segment = 24_i32.saturating_sub(i32::try_from(magnitude.leading_zeros()).unwrap_or(24));
                let sign = if sample < 0 { 0x80 } else { 0 };
                !(sign | (segment << 4) | ((magnitude >> (segment + 3)) & 0x0f))
            }
        };
        u8::try_from(octet & 0xff).unwrap_or(0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reference_octets_decode_to_reference_samples() {
        assert_eq!([0xff, 0x7f, 0x80, 0x00].map(|octet| Law::Mu.decode(octet)), [0, 0, 32_124, -32_124]);
        assert_eq!([0xd5, 0x55, 0xaa, 0x2a].map(|octet| Law::A.decode(octet)), [8, -8, 32_256, -32_256]);
    }

    #[test]
    fn every_octet_survives_a_round_trip() {
        for law in [Law::A, Law::Mu] {
            for octet in 0..=255 {
                let again = law.encode(law.decode(octet));
                // Mu-law has two zeros.
                assert!(again == octet || (law == Law::Mu && octet == 0x7f), "{law:?} {octet:#x} {again:#x}");
            }
        }
    }

    #[test]
    fn the_quantization_error_stays_within_the_segment_step() {
        for law in [Law::A, Law::Mu] {
            for sample in (i16::MIN..=i16::MAX).step_by(7) {
                let error = i32::from(sample) - i32::from(law.decode(law.encode(sample)));
                let allowed = i32::from(sample).abs() / 16 + 16;
                assert!(error.abs() <= allowed, "{law:?} {sample}: {error}");
            }
        }
    }
}
