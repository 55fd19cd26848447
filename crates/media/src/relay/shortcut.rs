//! Lets another forwarder, such as the kernel, relay the regular packets of a stream. The relay hears of them
//! afterwards, and ends in the same state as if it had relayed them itself.

use std::net::SocketAddr;

use super::{FanOut, Relay, watch};
use crate::packet::{self, HEADER_LEN, Header};
use crate::plan::EndId;

/// RTP version 2 without padding, extension or CSRCs.
const PLAIN: u8 = 0x80;

/// A relayed packet whose successors need only the same offsets.
///
/// That holds for plain packets from the same address, with the same SSRC and payload type, and slightly higher
/// sequence numbers. It ends with the next plan, keep-alive or other RTP packet at this end, and when the sink's latch
/// changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Shortcut {
    pub sink: EndId,
    pub received: Header,
    pub sent: Header,
}

impl Relay {
    /// Call this after [`Relay::forward`] has rewritten the packet for a sink.
    pub fn shortcut(&self, fan_out: &FanOut, from: SocketAddr, packet: &[u8]) -> Option<Shortcut> {
        let (source, received) = (self.end(fan_out.source.end)?, fan_out.header);
        let [(sink, _)] = source.sinks.as_slice() else { return None };
        let highest = source.incoming.reception()?.highest_sequence;
        let is_regular = packet.first() == Some(&PLAIN)
            && watch::is_voice(packet)
            && highest % 0x1_0000 == u32::from(received.sequence)
            && source.latch.latched() == Some(from);
        let is_plain = !self.has_processors()
            && source.ignores_payload(received.payload_type)
            && self.end(*sink)?.only_relays();
        (is_regular && is_plain).then_some(Shortcut { sink: *sink, received, sent: packet::read(packet)? })
    }

    /// Accounts for a packet that has taken a shortcut. `packet` has its length; the content does not matter.
    pub fn replay(
        &mut self,
        at_us: u64,
        (end, from): (EndId, SocketAddr),
        header: Header,
        packet: &mut [u8],
    ) {
        let Some([first, ..]) = packet.first_chunk_mut::<HEADER_LEN>() else { return };
        *first = PLAIN;
        packet::write(header, packet);
        if let Some(mut fan_out) = self.handle_rtp(at_us, end, from, packet) {
            self.forward(&mut fan_out, packet);
        }
    }

    /// The address that an end is latched onto.
    pub fn latched(&self, end: EndId) -> Option<SocketAddr> {
        self.end(end)?.latch.latched()
    }
}
