//! Runs simulated calls through a real relay, and judges the evidence that it collects.

mod scene;

use self::scene::{Packet, Scene, seconds};
use super::FaultFinding::*;
use super::*;

fn address(text: &str) -> SocketAddr {
    text.parse().unwrap()
}

fn private() -> Addressing {
    Addressing::Private { sdp: address("192.168.1.2:4000"), source: address("192.0.2.1:5060") }
}

fn rewritten() -> Addressing {
    Addressing::Rewritten {
        sdp: address("192.0.2.1:9"),
        own: [192, 168, 1, 2].into(),
        field: "the SDP origin",
    }
}

/// A delay of up to `max_ms` that looks random.
fn scattered(number: u64, max_ms: u64) -> u64 {
    let mixed = (number + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    ((mixed ^ (mixed >> 31)).wrapping_mul(0xbf58_476d_1ce4_e5b9) >> 32) % (max_ms * 1_000)
}

fn sends(change: fn(&mut Packet)) -> Scene {
    Scene { sends: change, ..Scene::default() }
}

fn receives(change: fn(&mut Packet)) -> Scene {
    Scene { receives: change, ..Scene::default() }
}

/// The findings on the first party's leg. The other party's leg must have none.
#[track_caller]
fn findings(scene: Scene) -> Vec<FaultFinding> {
    let [own, other] = scene.run();
    assert_eq!(other, [], "the other party is blamed");
    own.into_iter().map(|fault| fault.finding).collect()
}

#[test]
fn a_clean_call_has_no_fault_even_without_rtcp_or_with_a_wrong_sdp_address() {
    assert_eq!(findings(Scene::default()), []);
    assert_eq!(findings(Scene { has_rtcp: false, ..Scene::default() }), []);
    for addressing in [private(), rewritten()] {
        assert_eq!(findings(Scene { addressing, ..Scene::default() }), []);
    }
}

#[test]
fn missing_rtp_is_named_by_its_cause() {
    let blocked = || sends(|packet| packet.is_lost = true);
    let unheard = || Scene { has_rtcp: false, ..blocked() };
    assert_eq!(findings(blocked()), [NoRtp]);
    assert_eq!(findings(unheard()), [NoRtp]);
    assert_eq!(findings(Scene { addressing: private(), ..unheard() }), [PrivateAddress]);
    assert_eq!(
        findings(Scene { addressing: private(), ..blocked() }),
        [NoRtp],
        "its RTCP shows that it sends"
    );
    assert_eq!(findings(Scene { addressing: rewritten(), ..unheard() }), [SipAlg]);
    assert_eq!(findings(sends(|packet| packet.is_lost = packet.at_us > seconds(4))), [RtpStopped]);
}

#[test]
fn a_party_that_reports_no_reception_is_named() {
    let deaf = || receives(|packet| packet.is_lost = true);
    assert_eq!(findings(deaf()), [RtpNotReceived]);
    assert_eq!(findings(receives(|packet| packet.is_lost = packet.at_us > seconds(4))), [RtpNotReceived]);
    assert_eq!(findings(Scene { addressing: rewritten(), ..deaf() }), [SipAlg]);
    assert_eq!(findings(Scene { seconds: 70, ..deaf() }), [], "a gateway that never sends report blocks");
}

#[test]
fn a_new_nat_binding_explains_the_loss_that_it_causes() {
    let [faults, _] = sends(|packet| packet.port += u16::from(packet.at_us > seconds(5))).run();
    let addresses = [address("192.0.2.1:4000"), address("192.0.2.1:4001")];
    let scene = Scene { seconds: 7, ..sends(|packet| packet.port += u16::from(packet.at_us > seconds(5))) };
    assert_eq!(faults, [MediaFault::new(NatRebinding, 1, 0).with_addresses(addresses)]);
    assert_eq!(findings(scene), [NatRebinding]);
}

#[test]
fn loss_and_jitter_are_named_on_the_leg_and_in_the_direction_that_has_them() {
    let loss: fn(&mut Packet) = |packet| packet.is_lost = packet.number % 20 == 7;
    let jitter: fn(&mut Packet) = |packet| packet.at_us += scattered(packet.number, 60);
    assert_eq!(findings(sends(loss)), [LossFrom]);
    assert_eq!(findings(receives(loss)), [LossTo]);
    assert_eq!(findings(sends(jitter)), [JitterFrom]);
    assert_eq!(findings(receives(|packet| packet.at_us += scattered(packet.number, 120))), [JitterTo]);
    let [faults, _] = sends(loss).run();
    assert_eq!((faults[0].amount * 100 + faults[0].total / 2) / faults[0].total, 5);
}

#[test]
fn slight_loss_and_jitter_and_packets_in_bursts_are_no_faults() {
    let slight: fn(&mut Packet) = |packet| {
        packet.is_lost = packet.number % 100 == 7;
        packet.at_us += scattered(packet.number, 20);
    };
    assert_eq!(findings(Scene { sends: slight, receives: slight, ..Scene::default() }), []);
    assert_eq!(findings(sends(|packet| packet.at_us += (2 - packet.number % 3) * 19_990)), []);
    let stall: fn(&mut Packet) =
        |packet| packet.at_us = packet.at_us.max(packet.at_us / seconds(2) * seconds(2) + 90_000);
    assert_eq!(findings(sends(stall)), []);
}

#[test]
fn a_clock_drifts_steadily_and_a_new_route_does_not() {
    let [faults, _] = sends(|packet| packet.at_us += packet.at_us / 100).run();
    assert_eq!((faults[0].finding, (faults[0].amount + 500) / 1_000, faults.len()), (ClockSlow, 10, 1));
    assert_eq!(findings(sends(|packet| packet.at_us -= packet.at_us / 100)), [ClockFast]);
    assert_eq!(findings(sends(|packet| packet.at_us += packet.at_us / 10_000)), []);
    assert_eq!(findings(sends(|packet| packet.at_us += u64::from(packet.number > 300) * 100_000)), []);
}

#[test]
fn wrong_payload_types_and_keys_take_the_place_of_their_symptoms() {
    let [faults, _] = sends(|packet| packet.header.payload_type = 18).run();
    assert_eq!((faults[0].finding, faults[0].total, faults.len()), (WrongPayloadType, 18, 1));
    assert_eq!(findings(Scene { expects_srtp: true, ..Scene::default() }), [SrtpAuthentication]);
    let transition: fn(&mut Packet) =
        |packet| packet.header.payload_type = if packet.number < 40 { 0 } else { 8 };
    assert_eq!(findings(sends(transition)), []);
}

#[test]
fn mute_silence_suppression_and_dtmf_are_no_faults() {
    let mute: fn(&mut Packet) = |packet| packet.is_suppressed = packet.at_us > seconds(2);
    for has_rtcp in [true, false] {
        assert_eq!(findings(Scene { seconds: 30, has_rtcp, ..sends(mute) }), []);
    }
    assert_eq!(findings(sends(|packet| packet.is_suppressed = true)), [], "muted from the start");
    let comfort_noise: fn(&mut Packet) = |packet| match packet.number % 150 {
        50 => (packet.header.payload_type, packet.payload_len) = (13, 1),
        51.. => packet.is_suppressed = true,
        step => packet.header.marker = step == 0,
    };
    assert_eq!(findings(sends(comfort_noise)), []);
    let dtmf: fn(&mut Packet) = |packet| {
        if packet.number % 25 < 12 {
            packet.header.timestamp -= u32::try_from(packet.number % 25).unwrap() * 160;
            (packet.header.payload_type, packet.payload_len) = (96, 4);
        }
    };
    assert_eq!(findings(sends(dtmf)), []);
}

#[test]
fn jumps_of_ssrc_sequence_number_and_timestamp_are_no_faults() {
    let jumps: [fn(&mut Packet); 4] = [
        |packet| packet.header.ssrc += u32::from(packet.number > 300),
        |packet| packet.header.sequence += 200 * u16::from(packet.number > 300),
        |packet| packet.header.timestamp += 80_000 * u32::from(packet.number > 240),
        |packet| packet.header.timestamp += 800 * u32::from(packet.number > 300),
    ];
    for (nth, jump) in jumps.into_iter().enumerate() {
        assert_eq!(findings(sends(jump)), [], "jump {nth}");
    }
}

#[test]
fn a_codec_with_another_clock_rate_has_neither_jitter_nor_drift() {
    let opus: fn(&mut Packet) = |packet| {
        (packet.header.payload_type, packet.header.timestamp) = (111, packet.header.timestamp * 6);
    };
    assert_eq!(findings(Scene { has_rtcp: false, ..sends(opus) }), []);
}

#[test]
fn nothing_is_judged_in_short_calls_on_hold_in_fax_calls_or_during_a_takeover() {
    let unheard = || Scene { has_rtcp: false, ..sends(|packet| packet.is_lost = true) };
    assert_eq!(findings(Scene { seconds: 3, ..unheard() }), []);
    assert_eq!(findings(Scene { change: (2, |plan| plan.detect_media_timeout = false), ..unheard() }), []);
    let fax = (6, scene::switch_to_t38 as fn(&mut _));
    assert_eq!(findings(Scene { change: fax, ..unheard() }), []);
    assert_eq!(findings(Scene { is_taken_over: true, ..unheard() }), [], "it may be muted");
    let settling: fn(&mut Packet) =
        |packet| packet.is_lost = packet.at_us < seconds(5) && packet.number % 4 > 0;
    assert_eq!(findings(Scene { is_taken_over: true, receives: settling, ..sends(settling) }), []);
}

#[test]
fn an_end_that_is_given_to_another_party_starts_without_evidence() {
    let lossy = sends(|packet| packet.is_lost = packet.at_us < seconds(8) && packet.number % 5 == 0);
    assert_eq!(findings(Scene { change: (9, |plan| plan.ends[0].expected.party = 9), ..lossy }), []);
}

#[test]
fn the_wait_of_a_host_that_signalling_does_not_name_is_a_fault() {
    let latched = Some(address("198.51.100.7:4000"));
    let faults = |refused_ms| {
        let evidence = Evidence { has_sent_rtp: true, latched, refused_ms, ..Evidence::default() };
        judge(&evidence, &Circumstances::default())
    };
    assert_eq!(faults(3_220), [MediaFault::new(UnsignalledSource, 3_220, 0).with_addresses(latched)]);
    assert_eq!(faults(220), []);
}
