//! Tests that a node behind 1:1 NAT gives its local RTP address only to the parties in its local networks.

use std::sync::Arc;

use tandem_state::nodes::nat::{AddressPair, Nat};

use super::harness::Harness;

/// Plays transcript events, and returns the address of each SDP that the call sends.
fn addresses(harness: &mut Harness, events: &str) -> Vec<String> {
    let outputs = events.lines().flat_map(|line| harness.line(line)).collect::<Vec<_>>().join("\n");
    outputs.lines().filter_map(|line| Some(line.split_once("| c=IN IP4 ")?.1.trim().to_owned())).collect()
}

#[test]
fn only_the_party_inside_gets_the_local_address_also_after_a_takeover() {
    let pair = |host| AddressPair { local: [10, 0, 0, host].into(), public: [198, 51, 100, host].into() };
    let caller = "192.0.2.1".parse().unwrap();
    let mut harness = Harness::new();
    harness.settings.nat =
        Some(Arc::new(Nat { pairs: vec![pair(1), pair(2)], local_networks: vec![caller] }));
    let talking = "0 start sdp\n5 log create ok\n100 102a > 200 sdp\n110 log answer ok\n120 101 > ACK";
    assert_eq!(addresses(&mut harness, talking), ["198.51.100.1", "10.0.0.1"]);
    assert_eq!(addresses(&mut harness, "5000 moved proven"), ["10.0.0.2", "198.51.100.2"]);
}
