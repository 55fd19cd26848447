//! Tests that each leg of a dual-stack node gets the SDP address of its own family.

use super::harness::Harness;

const TALKING: &str = "5 log create ok\n100 102a > 200 sdp\n110 log answer ok\n120 101 > ACK";

fn dual_stack(over_ipv6: &[&'static str]) -> Harness {
    let mut harness = Harness::new();
    harness.settings.rtp_ipv6 = "2001:db8:1::1".parse().ok();
    harness.over_ipv6 = over_ipv6.to_vec();
    harness
}

/// Plays transcript events. Returns the phone and the family of each SDP that the call sends, such as `101 IP4`.
fn families(harness: &mut Harness, events: &str) -> Vec<String> {
    let outputs = events.lines().flat_map(|line| harness.line(line)).collect::<Vec<_>>().join("\n");
    let (mut phone, mut found) = ("", Vec::new());
    for line in outputs.lines() {
        if let Some((_, connection)) = line.split_once("| c=IN ") {
            found.push(format!("{phone} {}", &connection[..3]));
        } else if let Some((before, _)) = line.split_once(" < ") {
            phone = before.rsplit(' ').next().unwrap();
        }
    }
    found
}

#[test]
fn an_answer_has_the_family_of_the_offer_whatever_the_signalling() {
    for (over_ipv6, offer, expected) in [(&["101"][..], "sdp", "101 IP4"), (&[][..], "sdp=ipv6", "101 IP6")] {
        let sent = families(&mut dual_stack(over_ipv6), &format!("0 start {offer}\n{TALKING}"));
        assert_eq!(sent, ["102a IP4", expected]);
    }
}

#[test]
fn each_phone_that_rings_is_offered_the_family_of_its_flow() {
    let sent = families(&mut dual_stack(&["102b"]), "0 start sdp targets=102a,102b");
    assert_eq!(sent, ["102a IP4", "102b IP6"]);
}

#[test]
fn a_reinvite_changes_the_family_of_its_own_leg_and_a_takeover_keeps_it() {
    let mut harness = dual_stack(&[]);
    families(&mut harness, &format!("0 start sdp\n{TALKING}"));
    let change = "1000 101 > INVITE sdp=ipv6\n1010 102a > 200 sdp\n1020 log exchange ok\n1030 101 > ACK";
    assert_eq!(families(&mut harness, change), ["102a IP4", "101 IP6"]);
    assert_eq!(families(&mut harness, "5000 moved proven"), ["101 IP6", "102a IP4"]);
}

#[test]
fn a_hold_with_the_null_address_keeps_the_family() {
    let mut harness = dual_stack(&[]);
    families(&mut harness, &format!("0 start sdp=ipv6\n{TALKING}"));
    let hold = "1000 101 > INVITE sdp=nowhere\n1010 102a > 200 sdp=recvonly\n1020 log exchange ok";
    assert_eq!(families(&mut harness, hold), ["102a IP4", "101 IP6"]);
}

#[test]
fn a_rejected_ipv6_offer_is_repeated_with_ipv4_before_each_other_retry() {
    let rejections =
        "0 start sdp\n5 log create ok\n10 102a > 488\n20 102a > 488\n30 102a > 488\n40 102a > 488";
    let sent = families(&mut dual_stack(&["102a"]), rejections);
    assert_eq!(sent, ["102a IP6", "102a IP4", "102a IP6", "102a IP4"]);
}
