//! HEPv3, the encapsulation in which Homer and other capture servers receive copies of packets.
//!
//! A packet is `HEP3`, its total length, and chunks. A chunk has a vendor, a type and a length of 16 bits each, and a
//! value. All numbers are big-endian.

mod link;

use std::net::{IpAddr, SocketAddr};
use std::time::{SystemTime, UNIX_EPOCH};

use tandem_state::config::HepCollector;

pub use link::{Link, count_dropped};

/// The largest UDP payload. HEP's own length field ends just above it.
const PACKET_MAX: usize = 65_507;
const CHUNK_HEADER: usize = 6;
const AF_INET: u8 = 2;
const AF_INET6: u8 = 10;
const TCP: u8 = 6;
const UDP: u8 = 17;

#[derive(Clone, Copy)]
enum Chunk {
    Family = 1,
    IpProtocol = 2,
    SourceV4 = 3,
    DestinationV4 = 4,
    SourceV6 = 5,
    DestinationV6 = 6,
    SourcePort = 7,
    DestinationPort = 8,
    Seconds = 9,
    Microseconds = 10,
    PayloadKind = 11,
    AgentId = 12,
    Password = 14,
    Payload = 15,
    CorrelationId = 17,
    NodeName = 19,
}

/// The protocol of a payload.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PayloadKind {
    Sip = 1,
    RtcpJson = 5,
}

/// A captured packet.
#[derive(Debug, Clone, Copy)]
pub struct Packet<'a> {
    pub at: SystemTime,
    pub source: SocketAddr,
    pub destination: SocketAddr,
    /// It travelled over TCP, with or without TLS or WebSocket, and not over UDP.
    pub is_tcp: bool,
    pub kind: PayloadKind,
    /// The SIP Call-ID under which the collector shows the packet. Empty if there is none.
    pub correlation_id: &'a str,
    /// The name of the node that captured it.
    pub node: &'a str,
    pub payload: &'a [u8],
}

impl Packet<'_> {
    /// Encapsulates the packet for a collector. Returns `None` if it is too large.
    ///
    /// The format allows any order of chunks, but simple receivers expect this one up to the payload.
    fn encode(&self, collector: &HepCollector) -> Option<Vec<u8>> {
        let [source, destination] = addresses(self.source.ip(), self.destination.ip());
        let time = self.at.duration_since(UNIX_EPOCH).unwrap_or_default();
        let mut chunks = Chunks(Vec::with_capacity(self.payload.len() + 256));
        chunks.put(Chunk::Family, &[if source.is_ipv4() { AF_INET } else { AF_INET6 }])?;
        chunks.put(Chunk::IpProtocol, &[if self.is_tcp { TCP } else { UDP }])?;
        chunks.put(Chunk::SourcePort, &self.source.port().to_be_bytes())?;
        chunks.put(Chunk::DestinationPort, &self.destination.port().to_be_bytes())?;
        chunks.put(Chunk::Seconds, &u32::try_from(time.as_secs()).unwrap_or(u32::MAX).to_be_bytes())?;
        chunks.put(Chunk::Microseconds, &time.subsec_micros().to_be_bytes())?;
        chunks.put(Chunk::PayloadKind, &[self.kind as u8])?;
        chunks.put(Chunk::AgentId, &collector.agent_id.to_be_bytes())?;
        chunks.put_address((Chunk::SourceV4, Chunk::SourceV6), source)?;
        chunks.put_address((Chunk::DestinationV4, Chunk::DestinationV6), destination)?;
        chunks.put(Chunk::Password, collector.password.0.as_bytes())?;
        chunks.put(Chunk::Payload, self.payload)?;
        chunks.put(Chunk::CorrelationId, self.correlation_id.as_bytes())?;
        chunks.put(Chunk::NodeName, self.node.as_bytes())?;
        let total = Some(6 + chunks.0.len()).filter(|total| *total <= PACKET_MAX)?;
        Some([b"HEP3".as_slice(), &u16::try_from(total).ok()?.to_be_bytes(), &chunks.0].concat())
    }
}

struct Chunks(Vec<u8>);

impl Chunks {
    /// Appends a chunk of the generic vendor, unless its value is empty.
    fn put(&mut self, chunk: Chunk, value: &[u8]) -> Option<()> {
        if !value.is_empty() {
            let length = u16::try_from(CHUNK_HEADER + value.len()).ok()?;
            self.0.extend([0, chunk as u16, length].into_iter().flat_map(u16::to_be_bytes));
            self.0.extend_from_slice(value);
        }
        Some(())
    }

    fn put_address(&mut self, (v4, v6): (Chunk, Chunk), address: IpAddr) -> Option<()> {
        match address {
            IpAddr::V4(address) => self.put(v4, &address.octets()),
            IpAddr::V6(address) => self.put(v6, &address.octets()),
        }
    }
}

/// Both addresses in one family. A dual-stack socket reports an IPv4 peer as a mapped IPv6 address.
fn addresses(source: IpAddr, destination: IpAddr) -> [IpAddr; 2] {
    let both = [source.to_canonical(), destination.to_canonical()];
    both.map(|address| match address {
        IpAddr::V4(address) if both.iter().any(IpAddr::is_ipv6) => address.to_ipv6_mapped().into(),
        address => address,
    })
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tandem_state::config::Secret;

    use super::*;

    fn packet<'a>(source: &str, destination: &str, payload: &'a [u8]) -> Packet<'a> {
        Packet {
            at: UNIX_EPOCH + Duration::new(0x0102_0304, 5_000),
            source: source.parse().unwrap(),
            destination: destination.parse().unwrap(),
            is_tcp: false,
            kind: PayloadKind::Sip,
            correlation_id: "c",
            node: "n1",
            payload,
        }
    }

    #[test]
    fn an_ipv4_packet_has_these_chunks() {
        let collector = HepCollector { agent_id: 7, password: Secret("pw".into()), ..Default::default() };
        let expected: [&[u8]; 15] = [
            b"HEP3\x00\x7d",
            b"\0\0\0\x01\0\x07\x02",
            b"\0\0\0\x02\0\x07\x11",
            b"\0\0\0\x07\0\x08\x13\xc4",
            b"\0\0\0\x08\0\x08\x13\xc5",
            b"\0\0\0\x09\0\x0a\x01\x02\x03\x04",
            b"\0\0\0\x0a\0\x0a\0\0\0\x05",
            b"\0\0\0\x0b\0\x07\x01",
            b"\0\0\0\x0c\0\x0a\0\0\0\x07",
            b"\0\0\0\x03\0\x0a\xc0\x00\x02\x01",
            b"\0\0\0\x04\0\x0a\xc0\x00\x02\x02",
            b"\0\0\0\x0e\0\x08pw",
            b"\0\0\0\x0f\0\x09SIP",
            b"\0\0\0\x11\0\x07c",
            b"\0\0\0\x13\0\x08n1",
        ];
        let encoded = packet("[::ffff:192.0.2.1]:5060", "192.0.2.2:5061", b"SIP").encode(&collector);
        assert_eq!(encoded, Some(expected.concat()));
    }

    #[test]
    fn ipv6_addresses_have_chunks_of_their_own() {
        let encoded = packet("[::1]:1", "[::2]:2", b"SIP").encode(&HepCollector::default()).unwrap();
        let loopback = |last: u8| [[0; 15].as_slice(), &[last]].concat();
        assert_eq!(encoded[12], AF_INET6);
        assert_eq!(encoded[73..95], [b"\0\0\0\x05\0\x16".as_slice(), &loopback(1)].concat());
        assert_eq!(encoded[95..117], [b"\0\0\0\x06\0\x16".as_slice(), &loopback(2)].concat());
    }

    #[test]
    fn a_packet_that_exceeds_a_datagram_is_not_encoded() {
        let collector = HepCollector::default();
        let encode = |length| packet("192.0.2.1:1", "192.0.2.2:2", &vec![b'x'; length]).encode(&collector);
        assert_eq!([65_000, 65_500, 70_000].map(|length| encode(length).is_some()), [true, false, false]);
    }
}
