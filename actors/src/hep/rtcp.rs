//! RTCP sender and receiver reports in the JSON form that Homer reads.

use serde_json::{Value, json};
use tandem_media::rtcp::{self, Packet, ReportBlock};

const SENDER_REPORT: u8 = 200;
const RECEIVER_REPORT: u8 = 201;

/// The first report of a compound packet, or `None` if it has none.
pub(super) fn report_as_json(datagram: &[u8]) -> Option<String> {
    rtcp::read(datagram).ok()?.find_map(|packet| report(&packet)).map(|report| report.to_string())
}

fn report(packet: &Packet<'_>) -> Option<Value> {
    let (kind, ssrc, (ntp, timestamp, packets, octets)) = match *packet {
        Packet::SenderReport { ssrc, ntp, timestamp, packets, octets, .. } => {
            (SENDER_REPORT, ssrc, (ntp, timestamp, packets, octets))
        }
        Packet::ReceiverReport { ssrc, .. } => (RECEIVER_REPORT, ssrc, (0, 0, 0, 0)),
        _ => return None,
    };
    let blocks: Vec<Value> = packet.blocks().map(block).collect();
    Some(json!({
        "type": kind,
        "ssrc": ssrc,
        "sender_information": {
            "ntp_timestamp_sec": ntp >> 32,
            // Despite its name, this field holds the NTP fraction.
            "ntp_timestamp_usec": ntp & 0xffff_ffff,
            "rtp_timestamp": timestamp,
            "packets": packets,
            "octets": octets,
        },
        "report_count": blocks.len(),
        "report_blocks": blocks,
    }))
}

fn block(block: ReportBlock) -> Value {
    json!({
        "source_ssrc": block.ssrc,
        "fraction_lost": block.fraction_lost,
        // Duplicates can make the count negative, and collectors read it as unsigned.
        "packets_lost": block.lost.max(0),
        "highest_seq_no": block.highest_sequence,
        "ia_jitter": block.jitter,
        "lsr": block.last_report,
        "dlsr": block.delay,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sender_report_keeps_its_figures_and_other_packets_are_skipped() {
        let words: [u32; 13] = [0x81c8_000c, 1, 2, 3, 4, 5, 6, 7, 0x0800_0009, 10, 11, 12, 13];
        let datagram: Vec<u8> = words.into_iter().flat_map(u32::to_be_bytes).collect();
        let expected = json!({
            "type": 200, "ssrc": 1, "report_count": 1,
            "sender_information":
                {"ntp_timestamp_sec": 2, "ntp_timestamp_usec": 3, "rtp_timestamp": 4, "packets": 5, "octets": 6},
            "report_blocks": [{"source_ssrc": 7, "fraction_lost": 8, "packets_lost": 9, "highest_seq_no": 10,
                "ia_jitter": 11, "lsr": 12, "dlsr": 13}],
        });
        assert_eq!(serde_json::from_str::<Value>(&report_as_json(&datagram).unwrap()).unwrap(), expected);
        assert_eq!(report_as_json(b"\x81\xcb\x00\x01\0\0\0\x01"), None, "a BYE");
        assert_eq!(report_as_json(&datagram[..20]), None);
    }
}
