//! The payload types of a leg and their mapping between legs. The mapping is built when a plan is applied, so each
//! packet costs one table lookup.

use crate::band::Band;
use crate::codec::Coding;
use crate::plan::{Codec, PayloadType};
use crate::processor::PayloadKind;

/// The clock rate assumed if no payload types were negotiated.
const CLOCK_RATE: u32 = 8000;

/// The payload types of one leg.
#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct Payloads {
    negotiated: Vec<PayloadType>,
}

/// Maps the payload type numbers of a source leg to those of a sink leg.
#[derive(Debug, Clone)]
pub(super) struct PayloadMap {
    /// 255: no counterpart.
    numbers: Box<[u8; 128]>,
}

impl Payloads {
    pub(super) fn new(negotiated: &[PayloadType]) -> Self {
        Self { negotiated: negotiated.to_vec() }
    }

    /// The clock rate of a payload type, or `None` if it was not negotiated.
    pub(super) fn clock_rate(&self, number: u8) -> Option<u32> {
        if self.negotiated.is_empty() {
            return Some(CLOCK_RATE);
        }
        self.negotiated
            .iter()
            .find(|negotiated| negotiated.number == number)
            .map(|negotiated| negotiated.codec.clock_rate)
    }

    /// Classifies a payload type that is not decodable audio.
    pub(super) fn kind(&self, number: u8) -> PayloadKind {
        let negotiated = self.negotiated.iter().find(|negotiated| negotiated.number == number);
        match negotiated.map(|negotiated| &negotiated.codec) {
            Some(codec) if codec.is_event() => PayloadKind::TelephoneEvent,
            _ => PayloadKind::Other,
        }
    }

    pub(super) fn codec(&self, number: u8) -> Option<&Codec> {
        Some(&self.negotiated.iter().find(|negotiated| negotiated.number == number)?.codec)
    }

    /// The codec of a payload type, if Tandem can encode and decode it.
    pub(super) fn coding(&self, number: u8) -> Option<Coding> {
        Coding::of(self.codec(number)?)
    }

    /// The payload type for generated audio: the first negotiated one that Tandem can encode, and G.729 last.
    pub(super) fn send_codec(&self) -> Option<(u8, Coding)> {
        let all = || self.negotiated.iter().filter_map(|one| Some((one.number, Coding::of(&one.codec)?)));
        all().find(|(_, coding)| *coding != Coding::G729).or_else(|| all().next())
    }

    /// The band of the codec for generated audio.
    pub(super) fn band(&self) -> Band {
        self.send_codec().map_or(Band::Narrow, |(_, coding)| coding.band())
    }

    fn counterpart(&self, theirs: &Self, number: u8) -> Option<u8> {
        if self.negotiated.is_empty() || theirs.negotiated.is_empty() {
            return Some(number);
        }
        let mine = self.negotiated.iter().find(|mine| mine.number == number)?;
        let same = |their: &&PayloadType| their.codec == mine.codec && !their.is_receive_only;
        // Prefer the same number: a codec may be negotiated twice with different parameters.
        let same_number = theirs.negotiated.iter().filter(same).find(|their| their.number == number);
        same_number.or_else(|| theirs.negotiated.iter().find(same)).map(|their| their.number)
    }
}

impl PayloadMap {
    pub(super) fn new(from: &Payloads, to: &Payloads) -> Self {
        let mut numbers = Box::new([255; 128]);
        for (number, entry) in (0..).zip(numbers.iter_mut()) {
            *entry = from.counterpart(to, number).filter(|number| *number < 128).unwrap_or(255);
        }
        Self { numbers }
    }

    /// Maps only DTMF events, for a sink whose audio comes from a transcoder.
    pub(super) fn of_events(from: &Payloads, to: &Payloads) -> Self {
        let mut map = PayloadMap::new(from, to);
        let audio = (0..)
            .zip(map.numbers.iter_mut())
            .filter(|(number, _)| from.kind(*number) != PayloadKind::TelephoneEvent);
        audio.for_each(|(_, entry)| *entry = 255);
        map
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
    fn payload_types_are_mapped_by_codec_and_unknown_ones_are_not() {
        let from = Payloads::new(&[
            PayloadType::new(8, "PCMA", 8000),
            PayloadType::new(96, "telephone-event", 8000),
        ]);
        let to = Payloads::new(&[
            PayloadType::new(8, "pcma", 8000),
            PayloadType::new(101, "telephone-event", 8000),
        ]);
        let map = PayloadMap::new(&from, &to);
        assert_eq!([8, 96, 101, 0].map(|n| map.number(n)), [Some(8), Some(101), None, None]);
        assert_eq!((from.clock_rate(96), from.clock_rate(0)), (Some(8000), None));
    }

    #[test]
    fn payload_types_are_unchanged_if_none_were_negotiated() {
        let map = PayloadMap::new(&Payloads::default(), &Payloads::new(&[PayloadType::new(8, "PCMA", 8000)]));
        assert_eq!([0, 127].map(|n| map.number(n)), [Some(0), Some(127)]);
        assert_eq!(Payloads::default().clock_rate(3), Some(8000));
    }
}
