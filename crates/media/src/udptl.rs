//! UDPTL (ITU-T T.38 section 9.1): the datagrams that carry the IFP packets of a fax.
//!
//! Each datagram has a sequence number, a primary packet, and redundant copies of earlier packets, so losing a few
//! datagrams loses no data. Tandem never negotiates FEC, but accepts the primary packet of a datagram that has it.
//!
//! Media workers use only [`is_valid`]. [`Sender`] and [`Receiver`] allocate, and run alongside the fax process.

use std::collections::VecDeque;

/// The number of earlier packets that each datagram repeats, space permitting.
const REDUNDANCY: usize = 3;
/// A datagram up to this far from the expected one can belong to the same sequence.
const LATE_MAX: u16 = 128;
/// The two choices of `error-recovery`.
const SECONDARIES: u8 = 0x00;
const PARITY: u8 = 0x80;

/// Wraps IFP packets in datagrams.
#[derive(Debug, Default)]
pub struct Sender {
    sequence: u16,
    /// The most recent packets with their length prefixes, newest first.
    sent: VecDeque<Vec<u8>>,
}

/// Extracts IFP packets from datagrams, in order and without duplicates.
///
/// Some gateways restart their sequence numbers, as after a re-INVITE. The packets then get numbers that continue the
/// former ones, because the T.38 terminal would discard them as late.
#[derive(Debug, Default)]
pub struct Receiver {
    expected: Option<u16>,
    /// Added to the sender's sequence numbers.
    offset: u16,
    /// The latest packets with the sender's numbers, newest first.
    seen: VecDeque<(u16, Vec<u8>)>,
}

impl Sender {
    /// Builds the datagram for the next packet, adding redundancy while it stays within `len_max` octets.
    pub fn wrap(&mut self, packet: &[u8], len_max: usize) -> Vec<u8> {
        let primary = with_length(packet);
        let mut datagram = [&self.sequence.to_be_bytes()[..], &primary, &[SECONDARIES]].concat();
        let (mut count, mut secondaries) = (0, Vec::new());
        for earlier in &self.sent {
            if datagram.len() + 1 + secondaries.len() + earlier.len() > len_max {
                break;
            }
            secondaries.extend_from_slice(earlier);
            count += 1;
        }
        datagram.push(count);
        datagram.extend(secondaries);
        self.sent.push_front(primary);
        self.sent.truncate(REDUNDANCY);
        self.sequence = self.sequence.wrapping_add(1);
        datagram
    }
}

impl Receiver {
    /// Returns a datagram's new packets with their sequence numbers, oldest first. A malformed datagram yields none.
    pub fn take<'a>(&mut self, datagram: &'a [u8]) -> Vec<(u16, &'a [u8])> {
        let mut packets = Vec::new();
        let Some(sequence) = read(datagram, |number, packet| packets.push((number, packet))) else {
            return Vec::new();
        };
        let expected = self.expected.unwrap_or(0);
        let missed = sequence.wrapping_sub(expected);
        let is_behind = self.expected.is_some() && (1..=LATE_MAX).contains(&missed.wrapping_neg());
        if is_behind && !packets.first().is_some_and(|(_, primary)| self.contradicts(sequence, primary)) {
            return Vec::new();
        }
        let has_restarted = self.expected.is_some() && missed > LATE_MAX;
        packets.truncate(usize::from(missed) + 1);
        if has_restarted {
            // Any redundancy from before number 0 belongs to the former sequence.
            packets.truncate(usize::from(sequence) + 1);
            let first = packets.last().map_or(sequence, |(number, _)| *number);
            self.offset = self.offset.wrapping_add(expected).wrapping_sub(first);
        }
        self.expected = Some(sequence.wrapping_add(1));
        packets.reverse();
        packets.iter().for_each(|(number, packet)| self.seen.push_front((*number, packet.to_vec())));
        self.seen.truncate(LATE_MAX.into());
        packets.into_iter().map(|(number, packet)| (number.wrapping_add(self.offset), packet)).collect()
    }

    /// Whether another packet has arrived under this number, so that this one is neither late nor a duplicate.
    fn contradicts(&self, sequence: u16, packet: &[u8]) -> bool {
        let seen = self.seen.iter().find(|(number, _)| *number == sequence);
        seen.is_some_and(|(_, seen)| !seen.is_empty() && seen != packet)
    }
}

/// Whether this is a well-formed UDPTL datagram.
pub fn is_valid(datagram: &[u8]) -> bool {
    read(datagram, |_, _| {}).is_some()
}

/// Calls `each` for every packet, newest first, and returns the datagram's sequence number.
fn read<'a>(datagram: &'a [u8], mut each: impl FnMut(u16, &'a [u8])) -> Option<u16> {
    let (sequence, mut rest) = datagram.split_first_chunk()?;
    let sequence = u16::from_be_bytes(*sequence);
    each(sequence, octets(&mut rest).filter(|primary| !primary.is_empty())?);
    match *rest.split_off_first()? {
        SECONDARIES => {
            for back in 1..=length(&mut rest)? {
                each(sequence.wrapping_sub(back), octets(&mut rest)?);
            }
        }
        PARITY => {
            octets(&mut rest)?;
            (0..length(&mut rest)?).try_for_each(|_| octets(&mut rest).map(drop))?;
        }
        _ => return None,
    }
    // Some gateways pad their datagrams.
    rest.iter().all(|octet| *octet == 0).then_some(sequence)
}

fn octets<'a>(rest: &mut &'a [u8]) -> Option<&'a [u8]> {
    let len = length(rest)?;
    rest.split_off(..usize::from(len))
}

/// A length determinant (ITU-T X.691 section 11.9). No datagram is long enough to need fragmentation.
fn length(rest: &mut &[u8]) -> Option<u16> {
    match *rest.split_off_first()? {
        short @ ..0x80 => Some(short.into()),
        high @ 0x80..0xc0 => Some(u16::from_be_bytes([high & 0x3f, *rest.split_off_first()?])),
        0xc0.. => None,
    }
}

fn with_length(packet: &[u8]) -> Vec<u8> {
    match packet.len().to_be_bytes() {
        [.., 0, short @ ..0x80] => [&[short], packet].concat(),
        [.., high, low] => [&[0x80 | high, low], packet].concat(),
    }
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_datagram_repeats_as_many_packets_as_fit() {
        let mut sender = Sender::default();
        assert_eq!(sender.wrap(&[2], 100), [0, 0, 1, 2, 0, 0]);
        assert_eq!(sender.wrap(&[4, 5], 100), [0, 1, 2, 4, 5, 0, 1, 1, 2]);
        assert_eq!(sender.wrap(&[6], 9), [0, 2, 1, 6, 0, 1, 2, 4, 5]);
        assert_eq!(sender.wrap(&[7], 0), [0, 3, 1, 7, 0, 0]);
    }

    #[test]
    fn fec_is_skipped_and_rtp_is_not_valid_udptl() {
        let mut receiver = Receiver::default();
        assert_eq!(receiver.take(&[0, 9, 1, 6, PARITY, 1, 3, 1, 2, 7, 7]), [(9, &[6][..])]);
        for sequence in 0..=u16::MAX {
            assert!(!is_valid(&[&[0x80, 8][..], &sequence.to_be_bytes(), &[0xd5; 168]].concat()));
        }
    }

    #[test]
    fn a_restart_of_the_sequence_loses_no_packet_and_continues_the_numbers() {
        for before in [5, 100, 1_000, 40_000] {
            // Both sequences begin with the indicator `no-signal`.
            let packets = |count: u16, fill: u8| (0..count).map(move |n| vec![if n == 0 { 0 } else { fill }]);
            let (mut receiver, mut received) = (Receiver::default(), Vec::new());
            for (count, fill) in [(before, 1), (20, 2)] {
                let mut sender = Sender::default();
                for datagram in packets(count, fill).map(|packet| sender.wrap(&packet, 100)) {
                    received
                        .extend(receiver.take(&datagram).into_iter().map(|(n, packet)| (n, packet.to_vec())));
                    assert!(receiver.take(&datagram).is_empty(), "a duplicate");
                }
            }
            let sent: Vec<(u16, Vec<u8>)> = (0..).zip(packets(before, 1).chain(packets(20, 2))).collect();
            assert!(received == sent, "a restart after {before} packets");
        }
    }

    proptest! {
        #[test]
        fn redundancy_recovers_three_lost_datagrams_without_duplicates(
            bursts in vec(vec(vec(any::<u8>(), 1..300), 1..=REDUNDANCY + 1), 1..20),
            first in 65_500..=u16::MAX,
        ) {
            let mut sender = Sender { sequence: first, ..Sender::default() };
            let mut receiver = Receiver { expected: Some(first), ..Receiver::default() };
            for burst in bursts {
                let sent: Vec<_> = burst.iter().map(|packet| sender.wrap(packet, 1_400)).collect();
                let received = receiver.take(sent.last().unwrap());
                prop_assert_eq!(received.into_iter().map(|(_, packet)| packet).collect::<Vec<_>>(), burst);
                prop_assert!(sent.iter().all(|late| receiver.take(late).is_empty()));
            }
        }

        #[test]
        fn no_datagram_makes_the_receiver_panic(datagram in vec(prop_oneof![0..4_u8, any::<u8>()], 0..40)) {
            prop_assert_eq!(Receiver::default().take(&datagram).is_empty(), !is_valid(&datagram));
        }
    }
}
