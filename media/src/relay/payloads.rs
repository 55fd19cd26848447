//! The payload types of a leg and their mapping between legs. The mapping is built when a plan is applied, so each
//! packet costs one table lookup.

use crate::codec::Coding;
use crate::plan::PayloadType;
use crate::processor::HeardKind;

/// The clock rate assumed if no payload types were negotiated.
const CLOCK_RATE: u32 = 8000;

/// The payload types of one leg.
#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct Payloads {
    agreed: Vec<PayloadType>,
}

/// Maps the payload type numbers of a source leg to those of a sink leg.
#[derive(Debug, Clone)]
pub(super) struct Translation {
    /// 255: no counterpart.
    numbers: Box<[u8; 128]>,
}

impl Payloads {
    pub(super) fn new(agreed: &[PayloadType]) -> Self {
        Self { agreed: agreed.to_vec() }
    }

    /// The clock rate of a payload type, or `None` if it was not negotiated.
    pub(super) fn clock_rate(&self, number: u8) -> Option<u32> {
        if self.agreed.is_empty() {
            return Some(CLOCK_RATE);
        }
        self.agreed.iter().find(|agreed| agreed.number == number).map(|agreed| agreed.codec.clock_rate)
    }

    /// Classifies a payload type that is not decodable audio.
    pub(super) fn kind(&self, number: u8) -> HeardKind {
        let agreed = self.agreed.iter().find(|agreed| agreed.number == number);
        match agreed.map(|agreed| &agreed.codec) {
            Some(codec) if codec.is_event() => HeardKind::TelephoneEvent,
            _ => HeardKind::Other,
        }
    }

    /// The codec of a payload type, if Tandem can decode it.
    pub(super) fn sound(&self, number: u8) -> Option<Coding> {
        Coding::of(&self.agreed.iter().find(|agreed| agreed.number == number)?.codec)
    }

    /// The payload type for generated audio: the first negotiated one that Tandem can encode.
    pub(super) fn voice(&self) -> Option<(u8, Coding)> {
        self.agreed.iter().find_map(|agreed| Some((agreed.number, Coding::of(&agreed.codec)?)))
    }

    fn counterpart(&self, theirs: &Self, number: u8) -> Option<u8> {
        if self.agreed.is_empty() || theirs.agreed.is_empty() {
            return Some(number);
        }
        let mine = self.agreed.iter().find(|mine| mine.number == number)?;
        let same = |their: &&PayloadType| their.codec == mine.codec;
        // Prefer the same number: a codec may be negotiated twice with different parameters.
        let number_too = theirs.agreed.iter().filter(same).find(|their| their.number == number);
        number_too.or_else(|| theirs.agreed.iter().find(same)).map(|their| their.number)
    }
}

impl Translation {
    pub(super) fn new(from: &Payloads, to: &Payloads) -> Self {
        let mut numbers = Box::new([255; 128]);
        for (number, entry) in (0..).zip(numbers.iter_mut()) {
            *entry = from.counterpart(to, number).filter(|number| *number < 128).unwrap_or(255);
        }
        Self { numbers }
    }

    /// The sink's payload type, or `None` if it did not negotiate that codec.
    pub(super) fn number(&self, number: u8) -> Option<u8> {
        self.numbers.get(usize::from(number)).copied().filter(|number| *number != 255)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_translated_by_codec_and_unknown_ones_have_no_counterpart() {
        let from = Payloads::new(&[
            PayloadType::new(8, "PCMA", 8000),
            PayloadType::new(96, "telephone-event", 8000),
        ]);
        let to = Payloads::new(&[
            PayloadType::new(8, "pcma", 8000),
            PayloadType::new(101, "telephone-event", 8000),
        ]);
        let translation = Translation::new(&from, &to);
        assert_eq!([8, 96, 101, 0].map(|n| translation.number(n)), [Some(8), Some(101), None, None]);
        assert_eq!((from.clock_rate(96), from.clock_rate(0)), (Some(8000), None));
    }

    #[test]
    fn without_an_agreement_numbers_pass() {
        let translation =
            Translation::new(&Payloads::default(), &Payloads::new(&[PayloadType::new(8, "PCMA", 8000)]));
        assert_eq!([0, 127].map(|n| translation.number(n)), [Some(0), Some(127)]);
        assert_eq!(Payloads::default().clock_rate(3), Some(8000));
    }
}
