//! Takes in-band DTMF out of a party's audio, so that the other party gets each digit once, by its own method.
//!
//! This needs no processor, and so no clock: only the packets of this one party are decoded.

use crate::codec::{Coding, Decoded, Decoder};
use crate::packet::Header;
use crate::processor::ToneDetector;

/// The detector of one end.
#[derive(Debug, Default)]
pub(super) struct ToneFilter {
    decoder: Option<(Coding, Decoder)>,
    audio: Decoded,
    detector: ToneDetector,
    was_tone: bool,
}

/// The in-band DTMF in one packet.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Filtered {
    /// A digit that this packet confirms.
    pub(super) digit: Option<char>,
    /// The packet is part of a tone, and must not be passed on.
    pub(super) is_tone: bool,
    /// The packet before it was.
    pub(super) follows_tone: bool,
}

impl ToneFilter {
    pub(super) fn push(&mut self, coding: Coding, header: Header, payload: &[u8]) -> Filtered {
        // With silence suppression, no packet carries the pause between two digits.
        if header.marker {
            self.detector = ToneDetector::default();
        }
        self.decoder.take_if(|(known, _)| *known != coding);
        let (_, decoder) = self.decoder.get_or_insert_with(|| (coding, Decoder::new(coding)));
        decoder.decode(payload, &mut self.audio);
        let digit =
            self.audio.narrow.iter().fold(None, |found, sample| self.detector.push(*sample).or(found));
        let is_tone = self.detector.hears_tone();
        Filtered { digit, is_tone, follows_tone: std::mem::replace(&mut self.was_tone, is_tone) }
    }
}
