//! Parses the input as a UDPTL datagram, and sends it as a fax packet, which must arrive unchanged.
#![no_main]

use libfuzzer_sys::fuzz_target;
use tandem_media::udptl::{self, Receiver, Sender};

/// The size of a typical datagram's limit, `T38FaxMaxDatagram`.
const DATAGRAM_MAX: usize = 400;

fuzz_target!(|input: &[u8]| {
    receive(input);
    round_trip(input);
});

fn receive(datagram: &[u8]) {
    let mut receiver = Receiver::default();
    assert_eq!(receiver.take(datagram).is_empty(), !udptl::is_valid(datagram));
    assert!(receiver.take(datagram).is_empty(), "a duplicate yields no packet");
}

fn round_trip(input: &[u8]) {
    let (mut sender, mut receiver) = (Sender::default(), Receiver::default());
    for (sequence, packet) in (0_u16..).zip(input.chunks(DATAGRAM_MAX / 2)) {
        let datagram = sender.wrap(packet, DATAGRAM_MAX);
        assert_eq!(receiver.take(&datagram), [(sequence, packet)]);
    }
}
