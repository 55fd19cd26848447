//! Tests that video follows a call to the phone that takes it.

use super::harness::Harness;

const RINGING: &str = "0 start targets=102a beside=103a,102b sdp=video\n5 log create ok";
const TALKING: &str = "100 102a > 200 sdp=video\n110 log answer ok\n120 101 > ACK";

/// Plays transcript events, and returns all their outputs.
fn play(harness: &mut Harness, events: &str) -> String {
    events.lines().flat_map(|line| harness.line(line)).collect::<Vec<_>>().join("\n")
}

fn relays_video(outputs: &str) -> bool {
    outputs.lines().any(|line| line.starts_with("media ") && line.matches(":4002").count() == 2)
}

#[test]
fn both_parties_of_a_picked_up_call_are_offered_video_if_both_have_offered_it() {
    for (kind, has_video) in [("video", true), ("sendrecv", false)] {
        let mut harness = Harness::new();
        play(&mut harness, &format!("{RINGING}\n1000 103a takes the call sdp={kind}\n1010 log answer ok"));
        let offers = play(&mut harness, "1020 101 > ACK\n1030 103a > ACK\n1040 wait");
        assert_eq!(
            [offers.contains("101 < INVITE"), offers.contains("103a < INVITE")],
            [has_video; 2],
            "{offers}"
        );
        if has_video {
            let outputs = play(&mut harness, "1050 101 > 200 sdp=video\n1060 103a > 200 sdp=video");
            assert!(relays_video(&outputs), "{outputs}");
        }
    }
}

#[test]
fn only_the_new_phone_of_a_video_call_is_offered_video_and_it_may_refuse() {
    for (response, has_video) in [("200 sdp=video", true), ("488", false)] {
        let mut harness = Harness::new();
        let pull = "1000 102b takes the call sdp=video of=102a\n1010 log answer ok";
        play(&mut harness, &format!("{RINGING}\n{TALKING}\n{pull}"));
        let offers = play(&mut harness, "1020 102b > ACK\n1030 wait");
        assert!(offers.contains("102b < INVITE") && !offers.contains("101 < INVITE"), "{offers}");
        let outputs = play(&mut harness, &format!("1040 102b > {response}"));
        assert_eq!((relays_video(&outputs), outputs.contains("BYE")), (has_video, false), "{outputs}");
    }
}

#[test]
fn video_returns_when_a_call_is_handed_back_from_the_mobile() {
    let mut harness = Harness::new();
    let start = "0 start targets=102a beside=102b,103a,102m sdp=video moves\n5 log create ok";
    let to_mobile = "1000 api 102a mobile +447700900102\n1005 found +447700900102=102m paid\n1010 log pay ok\n\
                     1015 log shape ok\n5000 102m > 200 sdp\n5010 log shape ok\n7000 pressed 1 by 102m\n\
                     7310 log shape ok\n7320 log shape ok";
    let outputs = play(&mut harness, &format!("{start}\n{TALKING}\n{to_mobile}"));
    assert_eq!(outputs.matches("102m < INVITE").count(), 1, "{outputs}");
    let back = "20000 api 102m phones\n20210 found 102=102b\n20220 log shape ok\n22000 102b > 200 sdp\n\
                22010 log shape ok\n22020 wait\n22030 102b > 200 sdp=video";
    let outputs = play(&mut harness, back);
    assert!(relays_video(&outputs) && !outputs.contains("101 < INVITE"), "{outputs}");
}

#[test]
fn the_link_of_an_attended_transfer_is_offered_video_if_the_transferee_has_it() {
    for (kind, has_video) in [("video", true), ("sendrecv", false)] {
        let mut harness = Harness::new();
        let link = format!("1000 102b takes the call sdp={kind} of=102a linked\n1010 log answer ok");
        play(&mut harness, &format!("{RINGING}\n{TALKING}\n{link}"));
        let offers = play(&mut harness, "1020 102b > ACK\n1030 wait");
        assert_eq!(offers.contains("102b < INVITE"), has_video, "{offers}");
        if has_video {
            let outputs = play(&mut harness, "1040 102b > 200 sdp=video");
            assert!(relays_video(&outputs), "{outputs}");
        }
    }
}

#[test]
fn the_link_of_a_semi_attended_transfer_is_offered_video_if_both_parties_have_it() {
    let cases = [("video", "video", true), ("sendrecv", "video", false), ("video", "no_video", false)];
    for (transferee, target, has_video) in cases {
        let mut harness = Harness::new();
        let link = format!("100 102a > 180\n200 103a takes the call sdp={transferee} of=101 linked");
        let answer = format!("210 log shape ok\n300 102a > 200 sdp={target}\n310 log answer ok");
        play(&mut harness, &format!("{RINGING}\n{link}\n{answer}"));
        let offers = play(&mut harness, "320 103a > ACK\n330 wait");
        assert_eq!(
            [offers.contains("103a < INVITE"), offers.contains("102a < INVITE")],
            [has_video, false],
            "{offers}"
        );
        if has_video {
            let outputs = play(&mut harness, "340 103a > 200 sdp=video");
            assert!(relays_video(&outputs), "{outputs}");
        }
    }
}

/// A video call whose callee is a link that has answered with this kind of SDP.
fn linked(answer: &str) -> Harness {
    let mut harness = Harness::new();
    play(&mut harness, "0 start targets=102a sdp=video joined\n5 log create ok");
    play(&mut harness, &format!("100 102a > 200 sdp={answer}\n110 log answer ok\n120 101 > ACK"));
    harness
}

#[test]
fn video_that_a_link_adds_is_offered_to_the_transferee() {
    let mut harness = linked("no_video");
    let offers = play(&mut harness, "1000 102a > INVITE sdp=video");
    assert!(offers.contains("101 < INVITE"), "{offers}");
    let outputs = play(&mut harness, "1010 101 > 200 sdp=video");
    assert!(relays_video(&outputs), "{outputs}");
}

#[test]
fn a_retarget_of_a_link_keeps_its_video() {
    let outputs = play(&mut linked("video"), "1000 102a > INVITE sdp=video");
    assert!(outputs.contains("102a < SIP/2.0 200") && !outputs.contains("101 < INVITE"), "{outputs}");
    assert!(relays_video(&outputs), "{outputs}");
}
