//! Keeps the DTMF events that may be an in-call code from the other party.
//!
//! Only the call knows the codes, and it learns of a digit too late to stop it. So the relay withholds each `*` by
//! itself. It also withholds the digits that follow, which would overtake those that the call has yet to pass on.

use crate::packet::Header;

/// How long after a withheld digit the next one is withheld too. The call keeps a digit for less than this.
const SEQUENCE_US: u64 = 6_000_000;

/// The filter of one end.
#[derive(Debug, Default)]
pub(super) struct CodeFilter {
    /// The payload type and the timestamp of the last withheld event.
    event: Option<(u8, u32)>,
    until_us: u64,
    was_withheld: bool,
}

impl CodeFilter {
    /// Decides on the event that this packet starts. `is_queued` says that earlier digits are still being generated.
    pub(super) fn begin_event(&mut self, now_us: u64, header: Header, digit: char, is_queued: bool) {
        if digit == '*' || now_us < self.until_us || is_queued {
            self.event = Some((header.payload_type, header.timestamp));
            self.until_us = now_us.saturating_add(SEQUENCE_US);
        }
    }

    /// Withholds the further packets of an event that was meant for Tandem, such as the key that accepts a call. The
    /// party may be bridged before it releases the key.
    pub(super) fn withhold_rest(&mut self, header: Header) {
        self.event = Some((header.payload_type, header.timestamp));
    }

    pub(super) fn is_withheld(&self, header: Header) -> bool {
        self.event == Some((header.payload_type, header.timestamp))
    }

    /// Returns whether this packet is withheld, and whether the one before it was.
    pub(super) fn push(&mut self, header: Header) -> (bool, bool) {
        let is_withheld = self.is_withheld(header);
        (is_withheld, std::mem::replace(&mut self.was_withheld, is_withheld))
    }
}
