//! Reads the VoIP metrics of an extended report (RTCP-XR, RFC 3611 section 4.7).

/// The block type of VoIP metrics.
const VOIP_METRICS: u8 = 7;
/// The value of a score that the reporter does not have.
const UNAVAILABLE: u8 = 127;

/// A party's own measurements of the audio that it has received since the call began.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct VoipMetrics {
    /// Packets lost in the network, in 1/256.
    pub loss_rate: u8,
    /// Packets that the jitter buffer discarded, in 1/256.
    pub discard_rate: u8,
    /// The round-trip time; 0 if it is unknown.
    pub round_trip_ms: u16,
    /// The R-factor, 0 to 100.
    pub r_factor: Option<u8>,
    /// The MOS for listening quality times 10.
    pub mos_lq_x10: Option<u8>,
    /// The MOS for conversational quality times 10.
    pub mos_cq_x10: Option<u8>,
    /// The nominal delay of the jitter buffer.
    pub jitter_buffer_ms: u16,
}

/// The first VoIP metrics block among the report blocks of an XR packet. Blocks of other types are skipped.
pub(super) fn voip_metrics(mut blocks: &[u8]) -> Option<VoipMetrics> {
    loop {
        let ([kind, _, l0, l1], rest) = blocks.split_first_chunk()?;
        let (body, rest) = rest.split_at_checked(usize::from(u16::from_be_bytes([*l0, *l1])) * 4)?;
        if *kind == VOIP_METRICS {
            return body.first_chunk().map(decode);
        }
        blocks = rest;
    }
}

fn decode(body: &[u8; 32]) -> VoipMetrics {
    // Some phones send 0 for a score that they do not compute.
    let score =
        |value: u8, min: u8, max: u8| (value != UNAVAILABLE && (min..=max).contains(&value)).then_some(value);
    VoipMetrics {
        loss_rate: body[4],
        discard_rate: body[5],
        round_trip_ms: u16::from_be_bytes([body[12], body[13]]),
        r_factor: score(body[20], 1, 100),
        mos_lq_x10: score(body[22], 10, 50),
        mos_cq_x10: score(body[23], 10, 50),
        jitter_buffer_ms: u16::from_be_bytes([body[26], body[27]]),
    }
}

#[cfg(test)]
mod tests {
    use super::super::read;
    use super::*;

    /// An XR packet with a receiver reference time block, followed by VoIP metrics.
    fn packet(r_factor: u8, mos: u8) -> Vec<u8> {
        let mut bytes = vec![0x80, 207, 0, 13, 0, 0, 0, 5, 4, 0, 0, 2, 1, 2, 3, 4, 5, 6, 7, 8];
        bytes.extend([7, 0, 0, 8, 0, 0, 0, 9, 13, 3, 0, 0, 0, 0, 0, 0, 1, 4, 0, 30]);
        bytes.extend([127, 127, 127, 16, r_factor, 127, mos, mos, 0, 0, 0, 60, 0, 80, 0, 200]);
        bytes
    }

    fn metrics(datagram: &[u8]) -> Option<VoipMetrics> {
        read(datagram).unwrap().find_map(|packet| packet.voip_metrics())
    }

    #[test]
    fn voip_metrics_are_found_after_other_blocks() {
        let expected = VoipMetrics {
            loss_rate: 13,
            discard_rate: 3,
            round_trip_ms: 260,
            r_factor: Some(71),
            mos_lq_x10: Some(36),
            mos_cq_x10: Some(36),
            jitter_buffer_ms: 60,
        };
        assert_eq!(metrics(&packet(71, 36)), Some(expected));
    }

    #[test]
    fn unavailable_and_impossible_scores_are_unknown() {
        for score in [127, 0, 200] {
            let read = metrics(&packet(score, score)).unwrap();
            assert_eq!((read.r_factor, read.mos_lq_x10, read.loss_rate), (None, None, 13));
        }
    }

    #[test]
    fn a_block_with_a_wrong_length_is_ignored() {
        for words in [7, 9] {
            let mut bytes = packet(71, 36);
            bytes[23] = words;
            assert_eq!(metrics(&bytes), None);
        }
        assert_eq!(metrics(&[0x80, 207, 0, 0]), None);
    }
}
