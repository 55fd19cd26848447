//! Tests of what a call keeps across forwards, transfers and takeovers. Each checks only the outputs that matter.

use tandem_state::calls::DecisionKind;

use super::harness::Harness;

/// 101 talks to 102.
const TALKING: &str = "5 log create ok\n100 102a > 200 sdp\n110 log answer ok\n120 101 > ACK";
/// 101 hears the menu.
const IN_MENU: &str = "0 start flow sdp targets=102a,103a moves\n5 log create ok\n20 101 > ACK";

/// Plays transcript events. `+ TEXT` must be among the outputs since the last block of checks, and `- TEXT` must not.
fn play(script: &str) -> Harness {
    let (mut harness, mut outputs, mut is_checked) = (Harness::new(), Vec::<String>::new(), false);
    for line in script.lines().map(str::trim).filter(|line| !line.is_empty()) {
        if let Some((sign @ ("+" | "-"), text)) = line.split_once(' ') {
            let is_there = outputs.iter().any(|output| output.contains(text));
            assert!(is_there == (sign == "+"), "{line}\n{}", outputs.join("\n"));
            is_checked = true;
            continue;
        }
        if std::mem::take(&mut is_checked) {
            outputs.clear();
        }
        outputs.extend(harness.line(line));
    }
    harness
}

#[test]
fn a_step_that_ignores_forwarding_ignores_a_phones_redirect_too() {
    play(
        "0 start flow step=direct sdp
        5 log create ok
        10 found 102=102a
        + 102a < INVITE
        50 102a > 302 contact=sip:103@acme.example
        - seek 103",
    );
}

#[test]
fn a_carriers_redirect_is_followed_twice_at_most() {
    play(
        "0 start sdp carrier
        5 log create ok
        10 102a > 302 contact=sip:102@192.0.2.2:5070
        + 102a < INVITE sip:102@192.0.2.2:5070
        20 102a > 302 contact=sip:102@192.0.2.2:5080
        + 102a < INVITE sip:102@192.0.2.2:5080
        30 102a > 302 contact=sip:102@192.0.2.2:5090
        - 102a < INVITE
        + close media",
    );
}

#[test]
fn a_mobile_in_a_ring_group_confirms_although_the_caller_is_not_answered() {
    play(
        "0 start flow step=desk sdp targets=102m,103a
        5 log create ok
        10 found +447700900102=102m 103=103a forwarded
        20 log shape ok
        1000 102m > 183 sdp
        + 101 < SIP/2.0 180
        2000 102m > 200 sdp
        + accept-call
        - 103a < CANCEL
        - propose Answer
        2010 log shape ok
        3000 pressed 1 by 102m
        3010 log answer ok
        + 101 < SIP/2.0 200",
    );
}

#[test]
fn a_member_of_a_group_forwards_on_no_answer_while_the_others_ring() {
    play(
        "0 start flow step=desk sdp targets=102a,103a,104a
        5 log create ok
        10 found 102=102a 103=103a impatient
        20 log shape ok
        50 102a > 180
        60 103a > 180
        5100 wait
        + 102a < CANCEL
        + seek 104
        - 103a < CANCEL
        5110 found 104=104a
        + 104a < INVITE",
    );
}

#[test]
fn a_caller_without_an_offer_is_dialled_for_with_the_answer_in_its_ack() {
    play(
        "0 start flow targets=102a,103a
        5 log create ok
        20 101 > ACK sdp
        900 pressed 1
        910 found 102=102a 103=103a
        + 102a < INVITE
        + m=audio 40002",
    );
}

#[test]
fn a_queue_offers_a_caller_without_an_offer_only_after_its_ack() {
    play(
        "1000 live
        1000 102a registers
        1000 start queue=support targets=102a
        1010 commit
        + 101 < SIP/2.0 200
        - seek 102
        1020 101 > ACK sdp
        1030 commit
        + seek 102
        1040 found 102=102a
        - INVITE
        1050 commit
        + m=audio 40002",
    );
}

#[test]
fn a_caller_without_an_offer_can_be_picked_up() {
    play(
        "0 start targets=102a beside=103a
        5 log create ok
        50 102a > 180
        500 103a takes the call sdp
        510 log answer ok
        + 101 < SIP/2.0 200
        + 103a < SIP/2.0 200
        520 101 > ACK sdp
        + media 0=192.0.2.1:4000 <>",
    );
}

#[test]
fn a_pbx_hears_of_the_end_once_its_channel_is_free_or_after_a_moment() {
    let ending =
        format!("0 start sdp pbx\n{TALKING}\n+ 101 < SIP/2.0 200\n9000 101 > BYE\n9010 media figures");
    play(&format!("{ending}\n+ 102a < BYE\n- 101 < SIP/2.0 200\n9020 log end ok\n+ 101 < SIP/2.0 200"));
    play(&format!("{ending}\n9450 wait\n+ at 9400\n+ 101 < SIP/2.0 200"));
}

#[test]
fn a_menu_does_not_time_out_while_call_control_holds_the_caller() {
    play(&format!(
        "{IN_MENU}
        500 played
        1000 api 101 hold
        1010 log shape ok
        + on hold
        60000 wait
        - media
        - seek
        60000 api 101 resume
        60010 log shape ok
        + propose Checkpoint
        80000 wait
        + media"
    ));
}

#[test]
fn a_caller_returns_to_its_step_if_a_transfer_fails_after_a_takeover() {
    play(&format!(
        "{IN_MENU}
        1000 api 101 transfer 102
        1010 log shape ok
        2000 moved proven
        2010 log shape ok
        2015 101 > ACK
        + seek 102
        2030 found 102=102a
        2040 log shape ok
        2100 102a > 486
        + plays welcome
        - 101 < BYE"
    ));
}

#[test]
fn a_party_keeps_its_recording_channel_when_the_caller_transfers_it() {
    play(
        "1000 start live sdp targets=102a beside=103a
        1010 commit
        1100 102a > 200 sdp
        1110 commit
        1120 101 > ACK
        2000 pressed * by 102a
        2100 pressed 1 by 102a
        2110 commit
        + record 101 and 102
        3000 played
        6000 101 > REFER Refer-To:<sip:103@acme.example>
        6020 found 103=103a
        6030 commit
        7000 103a > 200 sdp
        7010 commit
        + record 103 and 102",
    );
}

#[test]
fn a_code_for_an_outside_party_counts_only_on_its_own() {
    play(&format!(
        "0 start sdp carrier
        {TALKING}
        3000 pressed *
        3300 pressed 1
        3600 pressed 4
        3900 pressed *
        4200 pressed 1
        10000 pressed *
        10300 pressed 1
        - toggles the recording
        11400 wait
        + 101 toggles the recording"
    ));
}

#[test]
fn the_timeline_survives_a_takeover() {
    let harness = play(&format!(
        "{IN_MENU}
        900 pressed 4
        910 log shape ok
        2000 moved proven"
    ));
    let timeline = harness.call.unwrap().record().final_change().timeline.unwrap();
    let kinds: Vec<DecisionKind> = timeline.entries().iter().map(|entry| entry.decision.kind).collect();
    assert_eq!(kinds, [DecisionKind::Flow, DecisionKind::Menu, DecisionKind::Schedule]);
}

#[test]
fn a_phone_that_is_configured_for_tones_gets_no_info() {
    for (setting, sign) in [("", '+'), ("inband", '-')] {
        play(&format!(
            "0 start sdp targets=102a {setting}
            {TALKING}
            1000 api 101 dtmf 5
            {sign} 101 < INFO"
        ));
    }
}

#[test]
fn an_invite_that_another_node_has_too_gets_482_and_no_cdr() {
    play(
        "0 start sdp targets=102a
        2 102a > 100
        5 log create merged
        + 101 < SIP/2.0 482
        + 102a < CANCEL
        10 102a > 487
        20 media figures
        + over
        - propose End",
    );
}

#[test]
fn call_control_transfers_a_party_into_a_consultation() {
    let harness = play(&format!(
        "0 start sdp targets=102a beside=103a
        {TALKING}
        1000 api 101 join 103
        + seek who talks to
        1005 found 103=103a
        1010 log shape ok
        1015 log shape ok
        1100 103a > 200 sdp
        1110 log answer ok
        + 102a < BYE"
    ));
    let entries = harness.call.as_ref().unwrap().legs.timeline.entries();
    let transfer = entries.iter().find(|entry| entry.decision.kind == DecisionKind::Transfer).unwrap();
    assert_eq!(transfer.decision.result, "attended");
}

/// 101 and 102, who both have G.711, change to G.729. Then call control plays a prompt.
const PROMPT_IN_G729: &str = "500 101 > INVITE sdp=g729
    510 102a > 200 sdp=g729
    520 log exchange ok
    530 101 > ACK
    - please-hold
    1000 api 101 play please-hold
    + 101 < INVITE
    + 102a < INVITE
    - please-hold
    1010 101 > 200 sdp";

#[test]
fn a_prompt_in_a_g729_call_plays_once_both_parties_have_taken_g711() {
    play(&format!(
        "0 start sdp targets=102a
        {TALKING}
        {PROMPT_IN_G729}
        1020 102a > 200 sdp=pcmu
        + please-hold"
    ));
}

#[test]
fn a_call_returns_to_g729_if_one_party_refuses_g711() {
    play(&format!(
        "0 start sdp targets=102a
        {TALKING}
        {PROMPT_IN_G729}
        1020 102a > 488
        + 101 < INVITE
        - < BYE
        - please-hold
        1030 101 > 200 sdp=g729
        2000 api 101 play please-hold refused RelayedCodec"
    ));
}

#[test]
fn a_recorded_g729_call_is_asked_once_to_take_g711() {
    for (response, then) in
        [("200 sdp", "- < INVITE"), ("488", "+ 101 < INVITE\n2230 101 > 200 sdp=g729\n- < INVITE")]
    {
        play(&format!(
            "1000 start live sdp targets=102a
            1010 commit
            1100 102a > 200 sdp
            1110 commit
            1120 101 > ACK
            1500 101 > INVITE sdp=g729
            1510 102a > 200 sdp=g729
            1520 commit
            1530 101 > ACK
            - < BYE
            2000 pressed * by 102a
            2100 pressed 1 by 102a
            2110 commit
            + 101 < INVITE
            + 102a < INVITE
            2210 101 > 200 sdp
            2220 102a > {response}
            - < BYE
            {then}"
        ));
    }
}
