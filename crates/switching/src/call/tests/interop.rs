//! Tests of calls with peers that lack a codec or a DTMF method, require an extension, or lose their connection.

use tandem_media::plan::MediaPlan;
use tandem_sip::method::Method;

use super::harness::Harness;
use crate::call::{Effect, Input, Output};

/// Plays transcript events, and returns the outputs of the last one.
fn play(harness: &mut Harness, events: &str) -> String {
    let outputs: Vec<Vec<String>> = events.lines().map(|line| harness.line(line)).collect();
    outputs.last().unwrap().join("\n")
}

#[test]
fn a_421_that_asks_for_100rel_is_retried_once() {
    for start in ["0 start sdp whole", "0 start sdp whole carrier"] {
        let mut harness = Harness::new();
        let retry = play(&mut harness, &format!("{start}\n5 log create ok\n50 102a > 421 Require:100rel"));
        assert!(retry.contains("102a < INVITE") && retry.contains("Require: 100rel"), "{retry}");
        let second = play(&mut harness, "60 102a > 421 Require:100rel");
        assert!(second.contains("close media") && !second.contains("102a < INVITE"), "{second}");
    }
    let other = play(&mut Harness::new(), "0 start sdp\n5 log create ok\n50 102a > 421 Require:precondition");
    assert!(!other.contains("102a < INVITE"), "{other}");
}

/// The events of a call that 102a answers, with the kinds of the two phones' SDP.
fn answered(offer: &str, answer: &str) -> String {
    format!(
        "0 start beside=103a sdp={offer}\n5 log create ok\n100 102a > 200 sdp={answer}\n110 log answer ok\n\
         120 101 > ACK"
    )
}

#[test]
fn a_transport_error_fails_only_a_request_that_tandem_cannot_answer_and_keeps_the_call() {
    for (method, body, status) in
        [(Method::Invite, "sdp=sendonly", 200), (Method::Info, "body=Signal=1", 500)]
    {
        let mut harness = Harness::new();
        play(&mut harness, &format!("{}\n1000 101 > {method} {body}", answered("sendrecv", "sendrecv")));
        let leg = harness.phones[1].leg;
        harness.input(Input::TransportError { leg, method, cseq: 65_538 });
        let outputs = play(&mut harness, "1010 wait");
        assert!(
            outputs.contains(&format!("101 < SIP/2.0 {status}")) && !outputs.contains("BYE"),
            "{outputs}"
        );
    }
}

/// The media plan that one event causes.
fn plan_after(harness: &mut Harness, event: &str) -> MediaPlan {
    harness.act(&event.split(' ').collect::<Vec<_>>(), event);
    let plan = |output: Output| match output {
        Output::Effect(Effect::SetMedia(plan)) => Some(plan),
        _ => None,
    };
    std::mem::take(&mut harness.outputs).into_iter().rev().find_map(plan).expect(event)
}

fn extracts_tones(plan: &MediaPlan) -> Vec<bool> {
    plan.ends.iter().map(|end| end.extracts_tones).collect()
}

#[test]
fn tones_are_converted_only_for_a_party_without_another_dtmf_method() {
    let mut harness = Harness::new();
    play(&mut harness, "0 start sdp=events\n5 log create ok\n50 102a > 488\n100 102a > 200 sdp=g722");
    assert_eq!(extracts_tones(&plan_after(&mut harness, "log answer ok")), [false, true]);
    play(&mut harness, "120 101 > ACK");
    let to_caller = plan_after(&mut harness, "pressed 5 by 102a").ends.remove(0).outgoing_dtmf.unwrap();
    assert_eq!((to_caller.latest.as_str(), to_caller.payload.number), ("5", 101));
    let to_callee = plan_after(&mut harness, "pressed 6").ends.remove(1).outgoing_dtmf.unwrap();
    assert_eq!((to_callee.latest.as_str(), to_callee.payload.number), ("6", 9), "it gets tones, too");
    assert_eq!(extracts_tones(&plan_after(&mut harness, "102a > INFO body=Signal=7")), [false, false]);

    for kind in ["events", "sendrecv"] {
        let mut harness = Harness::new();
        play(&mut harness, &format!("0 start sdp={kind}\n5 log create ok\n100 102a > 200 sdp={kind}"));
        assert_eq!(extracts_tones(&plan_after(&mut harness, "log answer ok")), [false, false], "{kind}");
    }
}

#[test]
fn the_other_party_gets_withheld_digits_only_if_they_are_no_code() {
    for (keys, expected) in [("*1", None), ("*45", Some("*45")), ("*", Some("*"))] {
        let mut harness = Harness::new();
        play(&mut harness, "0 start sdp=events\n5 log create ok\n100 102a > 200 sdp=events");
        let caller = plan_after(&mut harness, "log answer ok").ends.remove(0);
        assert!(caller.withholds_codes);
        play(&mut harness, "120 101 > ACK");
        keys.chars().for_each(|digit| harness.input(Input::WithheldDtmf { end: caller.end, digit }));
        play(&mut harness, "2000 wait");
        let sent = harness.call.as_ref().unwrap().legs.callees[0].outgoing_dtmf();
        assert_eq!(sent.map(|dtmf| dtmf.latest).as_deref(), expected, "{keys}");
    }
}

const REFER: &str = "1000 102a > REFER Refer-To:<sip:103@acme.example>\n1020 found 103=103a\n\
                     1025 log shape ok\n1026 102a > 200 of=NOTIFY";

#[test]
fn a_transfer_of_a_caller_that_has_only_g729_to_a_party_without_it_fails() {
    let events = format!("{}\n{REFER}\n1030 103a > 488", answered("g729", "g729"));
    let outputs = play(&mut Harness::new(), &events);
    assert!(outputs.contains("SIP/2.0 488") && !outputs.contains("103a < INVITE"), "{outputs}");
    assert!(outputs.contains("media 0=192.0.2.1:4000 <> 1=192.0.2.2:4000"), "{outputs}");

    let events = format!("{}\n1000 103a takes the call sdp of=102a", answered("g729", "g729"));
    let outputs = play(&mut Harness::new(), &events);
    assert!(outputs.contains("103a < SIP/2.0 488") && !outputs.contains("BYE"), "{outputs}");
}

#[test]
fn a_callee_on_g729_is_asked_for_another_codec_and_is_not_left_in_silence() {
    let transfer = "1000 103a takes the call sdp of=101\n1010 log answer ok";
    for (response, is_ended) in [("200 sdp", false), ("488", true)] {
        let mut harness = Harness::new();
        let asked = play(&mut harness, &format!("{}\n{transfer}", answered("g729", "g729")));
        assert!(asked.contains("102a < INVITE"), "{asked}");
        let outputs = play(&mut harness, &format!("1020 103a > ACK\n1030 102a > {response}"));
        assert_eq!(outputs.contains("102a < BYE"), is_ended, "{outputs}");
    }
}

/// 103 answers a transfer with this kind of SDP, and the transferee is asked for that codec.
fn ask_transferee(harness: &mut Harness, before: &str, answer: &str) {
    let asked =
        play(harness, &format!("{before}\n{REFER}\n1030 103a > 200 sdp={answer}\n1040 log answer ok"));
    assert!(asked.contains("101 < INVITE"), "{asked}");
}

#[test]
fn a_party_that_refuses_a_codec_which_it_has_listed_gets_transcoded_audio() {
    for refusal in ["1050 101 > 488", "1050 101 > 491\n6000 101 > 488"] {
        let mut harness = Harness::new();
        ask_transferee(&mut harness, &answered("sendrecv", "sendrecv"), "pcmu");
        let outputs = play(&mut harness, refusal);
        assert!(outputs.contains("transcodes 0 to 2") && !outputs.contains("101 < BYE"), "{outputs}");
        assert_eq!(harness.call.as_ref().unwrap().legs.caller.negotiated_codec().unwrap(), "PCMA/8000");
    }
}

#[test]
fn a_held_party_that_refuses_a_codec_is_taken_off_hold_with_its_own() {
    let hold =
        "500 102a > INVITE sdp=sendonly\n510 101 > 200 sdp=recvonly\n520 log exchange ok\n530 102a > ACK";
    let mut harness = Harness::new();
    ask_transferee(&mut harness, &format!("{}\n{hold}", answered("sendrecv", "sendrecv")), "pcmu");
    let offer = play(&mut harness, "1050 101 > 488");
    assert!(offer.contains("RTP/AVP 8") && offer.contains("a=sendrecv"), "{offer}");
    let outputs = play(&mut harness, "1060 101 > 200 sdp");
    assert!(outputs.contains("transcodes 0 to 2") && !outputs.contains("only receives"), "{outputs}");
}

#[test]
fn a_handover_of_a_party_that_has_only_g729_is_shown_as_failed_and_the_call_goes_on() {
    let order = "1000 api 102a mobile +447700900102 refused RelayedCodec";
    let outputs = play(&mut Harness::new(), &format!("{}\n{order}", answered("g729", "g729")));
    assert!(outputs.contains("Handover 1 to +447700900102 Failed(MediaNotAcceptable)"), "{outputs}");
    assert!(!outputs.contains("INVITE") && !outputs.contains("BYE"), "{outputs}");
}

#[test]
fn a_name_that_arrives_late_reaches_a_phone_that_rings_or_talks() {
    const ALLOW: &str = "Allow:INVITE,ACK,BYE,UPDATE";
    let answer = format!("200 102a > 200 sdp {ALLOW}\n210 log answer ok\n220 101 > ACK");
    let rings = format!("100 102a > 180 {ALLOW}");
    for (before, after) in
        [(&*rings, "300 wait"), ("100 wait", &*rings), (&*answer, "300 wait"), ("100 102a > 180", &*answer)]
    {
        let mut harness = Harness::new();
        play(&mut harness, "0 start sdp whole\n5 log create ok");
        harness.call.as_mut().unwrap().legs.info.direction = tandem_state::CallDirection::Inbound;
        play(&mut harness, before);
        harness.input(Input::CallerNamed("Dana Reyes".into()));
        let sent: Vec<String> = after.lines().flat_map(|line| harness.line(line)).collect();
        let count = |text: &str| sent.iter().filter(|line| line.contains(text)).count();
        let parts = ["102a < UPDATE", "P-Asserted-Identity: \"Dana Reyes\" <sip:101@"];
        assert_eq!(parts.map(count), [1, 1], "{before}: {sent:#?}");
    }
}

/// An answered call whose callee is in Teams.
fn call_to_teams() -> Harness {
    let mut harness = Harness::new();
    play(&mut harness, &answered("sendrecv", "sendrecv"));
    let mut trunk = tandem_state::config::Trunk::default();
    trunk.teams.get_or_insert_default().fqdn = "sbc.example".into();
    harness.call.as_mut().unwrap().legs.callees[0]
        .path
        .set_teams(crate::routing::teams::TeamsLine::of(&trunk));
    harness
}

#[test]
fn a_teams_user_on_hold_gets_music_and_no_sendonly() {
    let mut harness = call_to_teams();
    let offer = play(&mut harness, "1000 101 > INVITE sdp=sendonly");
    assert!(offer.contains("102a < INVITE") && offer.contains("a=sendrecv"), "{offer}");
    let held = play(&mut harness, "1010 102a > 200 sdp");
    assert!(held.contains("plays hold-music") && held.contains("note Held"), "{held}");
    let answer = play(&mut harness, "1020 log exchange ok");
    assert!(answer.contains("a=recvonly"), "{answer}");
    let resumed = play(&mut harness, "1030 101 > ACK\n2000 101 > INVITE sdp\n2010 102a > 200 sdp");
    assert!(resumed.contains("note Resumed") && !resumed.contains("hold-music"), "{resumed}");
}

#[test]
fn a_direct_leg_to_teams_keeps_its_flow_when_a_former_cluster_forwards_a_request() {
    for (more, is_followed) in [(&["Tandem-Source: signed"][..], false), (&[][..], true)] {
        let (mut harness, other) = (call_to_teams(), crate::fixture::flow(77));
        let leg = &mut harness.call.as_mut().unwrap().legs.callees[0];
        leg.follow_flow(other.clone(), &crate::fixture::register("102", "acme.example", 2, more));
        assert_eq!(*leg.path.flow() == other, is_followed);
    }
}

#[test]
fn only_teams_may_send_notify_in_a_call() {
    let mut harness = call_to_teams();
    assert!(play(&mut harness, "1000 102a > NOTIFY").contains("102a < SIP/2.0 200"));
    assert!(play(&mut harness, "1010 101 > NOTIFY").contains("101 < SIP/2.0 405"));
}

#[test]
fn t38_is_refused_while_a_leg_has_srtp() {
    for (offer, by, status) in
        [("srtp", "102a", Some(488)), ("srtp", "101", Some(488)), ("sendrecv", "102a", None)]
    {
        let events = format!("{}\n1000 {by} > INVITE sdp=fax", answered(offer, "sendrecv"));
        let outputs = play(&mut Harness::new(), &events);
        assert_eq!(outputs.contains(&format!("{by} < SIP/2.0 488")).then_some(488), status, "{outputs}");
        assert_eq!(outputs.contains("< INVITE"), status.is_none(), "{outputs}");
    }
}

#[test]
fn an_offer_right_behind_the_callees_200_waits_for_the_answer() {
    for method in ["UPDATE", "INVITE"] {
        let mut harness = Harness::new();
        let events =
            format!("0 start sdp\n5 log create ok\n100 102a > 200 sdp\n101 102a > {method} sdp=moved");
        for outputs in [play(&mut harness, &events), play(&mut harness, "110 log answer ok")] {
            assert!(!outputs.contains("491"), "{outputs}");
        }
        let relayed = play(&mut harness, "120 101 > ACK");
        assert!(relayed.contains(&format!("101 < {method}")), "{relayed}");
    }
}
