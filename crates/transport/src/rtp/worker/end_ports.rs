//! The port pairs of one end. An end has one, and gains another each time that a silent party is offered a new port.
//!
//! All of them receive, because the party may reject the offer, or turn back to the source of a late packet. The pair
//! at which the party was last heard sends, because its NAT admits only that one.

use crate::rtp::ports::EndSockets;

/// The most port pairs of an end.
pub(in crate::rtp) const PAIRS_MAX: u8 = 4;

#[derive(Debug)]
pub(super) struct EndPorts {
    first: EndSockets,
    later: Vec<EndSockets>,
    sending: u8,
}

impl EndPorts {
    pub(super) fn new(first: EndSockets) -> Self {
        EndPorts { first, later: Vec::new(), sending: 0 }
    }

    /// The number that the next added pair gets.
    pub(super) fn next_number(&self) -> u8 {
        u8::try_from(self.later.len() + 1).unwrap_or(u8::MAX)
    }

    pub(super) fn add(&mut self, sockets: EndSockets) {
        self.later.push(sockets);
    }

    pub(super) fn into_pairs(self) -> impl Iterator<Item = EndSockets> {
        std::iter::once(self.first).chain(self.later)
    }

    pub(super) fn pair(&self, number: u8) -> Option<&EndSockets> {
        match number.checked_sub(1) {
            None => Some(&self.first),
            Some(later) => self.later.get(usize::from(later)),
        }
    }

    pub(super) fn pairs(&self) -> impl Iterator<Item = &EndSockets> {
        std::iter::once(&self.first).chain(&self.later)
    }

    /// The number of the pair that sends.
    pub(super) fn sending(&self) -> u8 {
        self.sending
    }

    pub(super) fn send_from(&mut self, number: u8) {
        self.sending = number;
    }
}
