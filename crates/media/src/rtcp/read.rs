//! Parses compound RTCP without copying. Every length is checked against the datagram before it is used.

use super::extended::{self, VoipMetrics};
use super::{
    APPLICATION, BYE, EXTENDED_REPORT, PAYLOAD_FEEDBACK, RECEIVER_REPORT, SDES, SENDER_REPORT,
    TRANSPORT_FEEDBACK,
};

/// Why a datagram is not RTCP (RFC 3550 appendix A.2).
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Malformed {
    /// A header or body extends past the end of the datagram.
    #[error("truncated")]
    Truncated,
    /// Not version 2.
    #[error("not version 2")]
    Version,
    /// The body is shorter than its header requires.
    #[error("body too short for its packet type")]
    Body,
}

/// One packet of a compound.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Packet<'a> {
    /// RFC 3550 section 6.4.1.
    SenderReport {
        /// The reporter.
        ssrc: u32,
        /// Wall clock of the sender, NTP format.
        ntp: u64,
        /// The same instant in RTP timestamp units.
        timestamp: u32,
        /// Packets sent.
        packets: u32,
        /// Payload octets sent.
        octets: u32,
        /// Report blocks of 24 octets each.
        blocks: &'a [u8],
    },
    /// RFC 3550 section 6.4.2.
    ReceiverReport {
        /// The reporter.
        ssrc: u32,
        /// Report blocks of 24 octets each.
        blocks: &'a [u8],
    },
    /// RFC 3550 section 6.5. The items are not parsed.
    SourceDescription,
    /// RFC 3550 section 6.6.
    Bye {
        /// The first SSRC that leaves, or `None` if the list is empty.
        ssrc: Option<u32>,
    },
    /// RFC 3550 section 6.7.
    Application,
    /// RFC 4585 section 6.1.
    Feedback {
        /// Payload-specific (206) rather than transport-layer (205).
        payload_specific: bool,
        /// The feedback message type (`FMT`).
        format: u8,
        /// The SSRC of the packet's sender.
        sender: u32,
        /// The SSRC of the media source.
        media: u32,
        /// Feedback control information.
        control: &'a [u8],
    },
    /// RFC 3611 section 2.
    Extended {
        /// Report blocks of any type.
        blocks: &'a [u8],
    },
    /// An unknown packet type.
    Unknown(u8),
}

/// One report block (RFC 3550 section 6.4.1).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReportBlock {
    /// The stream that is reported on.
    pub ssrc: u32,
    /// Loss since the last report, in 1/256.
    pub fraction_lost: u8,
    /// Cumulative number of packets lost: 24 bits, signed.
    pub lost: i32,
    /// Extended highest sequence number.
    pub highest_sequence: u32,
    /// Interarrival jitter in timestamp units.
    pub jitter: u32,
    /// LSR: the middle 32 bits of the last sender report's NTP time, or 0 if there was none.
    pub last_report: u32,
    /// DLSR: the time since that report, in 1/65536 s.
    pub delay: u32,
}

/// The packets of one datagram, in order.
#[derive(Debug, Clone)]
pub struct Compound<'a> {
    rest: &'a [u8],
}

/// Validates a whole datagram and returns its packets. Reduced-size RTCP (RFC 5506) is accepted.
pub fn read(datagram: &[u8]) -> Result<Compound<'_>, Malformed> {
    let mut rest = datagram;
    if rest.is_empty() {
        return Err(Malformed::Truncated);
    }
    while !rest.is_empty() {
        let (_, after) = split(rest)?;
        rest = after;
    }
    Ok(Compound { rest: datagram })
}

/// The report blocks of a sender or receiver report.
fn report_blocks(blocks: &[u8]) -> impl Iterator<Item = ReportBlock> + '_ {
    blocks.chunks_exact(ReportBlock::LEN).filter_map(ReportBlock::read)
}

impl<'a> Packet<'a> {
    /// The report blocks; empty for packets other than SR and RR.
    pub fn blocks(&self) -> impl Iterator<Item = ReportBlock> + use<'a> {
        let blocks = match *self {
            Self::SenderReport { blocks, .. } | Self::ReceiverReport { blocks, .. } => blocks,
            Self::SourceDescription | Self::Bye { .. } | Self::Application => &[],
            Self::Feedback { .. } | Self::Extended { .. } | Self::Unknown(_) => &[],
        };
        report_blocks(blocks)
    }

    /// The VoIP metrics, if this is an extended report that has them.
    pub fn voip_metrics(&self) -> Option<VoipMetrics> {
        let Self::Extended { blocks } = self else { return None };
        extended::voip_metrics(blocks)
    }
}

impl ReportBlock {
    /// Length of a block in octets.
    pub const LEN: usize = 24;

    fn read(block: &[u8]) -> Option<Self> {
        let word = |index: usize| word(block, index);
        let loss = word(1)?;
        let [fraction_lost, ..] = loss.to_be_bytes();
        Some(Self {
            ssrc: word(0)?,
            fraction_lost,
            // Sign extension of 24 bits.
            lost: (loss << 8).cast_signed() >> 8,
            highest_sequence: word(2)?,
            jitter: word(3)?,
            last_report: word(4)?,
            delay: word(5)?,
        })
    }
}

impl<'a> Iterator for Compound<'a> {
    type Item = Packet<'a>;

    fn next(&mut self) -> Option<Packet<'a>> {
        let (packet, after) = split(self.rest).ok()?;
        self.rest = after;
        Some(packet)
    }
}

/// Splits the first packet off a compound packet.
fn split(bytes: &[u8]) -> Result<(Packet<'_>, &[u8]), Malformed> {
    let [first, kind, l0, l1, ..] = *bytes else { return Err(Malformed::Truncated) };
    if first >> 6 != 2 {
        return Err(Malformed::Version);
    }
    let len = (usize::from(u16::from_be_bytes([l0, l1])) + 1) * 4;
    let whole = bytes.get(..len).ok_or(Malformed::Truncated)?;
    let body = whole.get(4..).ok_or(Malformed::Truncated)?;
    let packet = decode(first & 0x1f, kind, body).ok_or(Malformed::Body)?;
    Ok((packet, bytes.get(len..).unwrap_or_default()))
}

fn decode(count: u8, kind: u8, body: &[u8]) -> Option<Packet<'_>> {
    let blocks_len = usize::from(count) * ReportBlock::LEN;
    Some(match kind {
        SENDER_REPORT => Packet::SenderReport {
            ssrc: word(body, 0)?,
            ntp: (u64::from(word(body, 1)?) << 32) | u64::from(word(body, 2)?),
            timestamp: word(body, 3)?,
            packets: word(body, 4)?,
            octets: word(body, 5)?,
            blocks: body.get(24..24 + blocks_len)?,
        },
        RECEIVER_REPORT => {
            Packet::ReceiverReport { ssrc: word(body, 0)?, blocks: body.get(4..4 + blocks_len)? }
        }
        SDES => Packet::SourceDescription,
        BYE => {
            body.get(..usize::from(count) * 4)?;
            Packet::Bye { ssrc: if count == 0 { None } else { word(body, 0) } }
        }
        APPLICATION => Packet::Application,
        TRANSPORT_FEEDBACK | PAYLOAD_FEEDBACK => Packet::Feedback {
            payload_specific: kind == PAYLOAD_FEEDBACK,
            format: count,
            sender: word(body, 0)?,
            media: word(body, 1)?,
            control: body.get(8..)?,
        },
        EXTENDED_REPORT => Packet::Extended { blocks: body.get(4..).unwrap_or_default() },
        other => Packet::Unknown(other),
    })
}

/// The 32-bit word at an index.
fn word(body: &[u8], index: usize) -> Option<u32> {
    body.get(index * 4..)?.first_chunk().map(|bytes| u32::from_be_bytes(*bytes))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn a_receiver_report_with_a_block_and_a_bye_are_parsed() {
        let mut bytes = vec![0x81, 201, 0, 7, 0, 0, 0, 5];
        bytes.extend([0, 0, 0, 9, 0x40, 0xff, 0xff, 0xfe, 0, 1, 0, 7, 0, 0, 0, 80, 0, 0, 0, 3, 0, 1, 0, 0]);
        bytes.extend([0x81, 203, 0, 1, 0, 0, 0, 5]);
        let packets: Vec<_> = read(&bytes).expect("well-formed").collect();
        assert_eq!(packets.len(), 2);
        let block = ReportBlock {
            ssrc: 9,
            fraction_lost: 64,
            lost: -2,
            highest_sequence: 0x1_0007,
            jitter: 80,
            last_report: 3,
            delay: 65536,
        };
        assert_eq!(packets[0].blocks().collect::<Vec<_>>(), [block]);
        assert_eq!(packets[1], Packet::Bye { ssrc: Some(5) });
    }

    #[test]
    fn wrong_lengths_and_versions_are_rejected() {
        assert_eq!(read(&[]).err(), Some(Malformed::Truncated));
        assert_eq!(read(&[0x80, 200, 0]).err(), Some(Malformed::Truncated));
        assert_eq!(read(&[0x80, 201, 0, 9, 0, 0, 0, 5]).err(), Some(Malformed::Truncated));
        assert_eq!(read(&[0x9f, 201, 0, 1, 0, 0, 0, 5]).err(), Some(Malformed::Body));
        assert_eq!(read(&[0x40, 201, 0, 1, 0, 0, 0, 5]).err(), Some(Malformed::Version));
    }

    proptest! {
        #[test]
        fn any_bytes_are_read_without_panic(
            kinds in proptest::collection::vec((any::<u8>(), 196u8..212, 0u8..12), 0..4),
            noise in proptest::collection::vec(any::<u8>(), 0..200),
        ) {
            let mut bytes = Vec::new();
            for (first, kind, len) in kinds {
                bytes.extend([0x80 | (first & 0x3f), kind, 0, len]);
                bytes.extend(noise.iter().take(usize::from(len) * 4));
            }
            bytes.extend(&noise);
            for datagram in [&bytes, &noise] {
                if let Ok(compound) = read(datagram) {
                    let reports = compound.clone().filter_map(|packet| packet.voip_metrics()).count();
                    prop_assert!(reports * 44 <= datagram.len());
                    let blocks: usize = compound.map(|packet| packet.blocks().count()).sum();
                    prop_assert!(blocks * ReportBlock::LEN <= datagram.len());
                }
            }
        }
    }
}
