//! Tests that each end gets what its party negotiated: DTMF method, payload types, packet time and SRTP parameters.

use std::ops::Range;

use super::{A, B, address, alice, bob, header, plan, relayed, session};
use crate::packet::{self, HEADER_LEN, Header};
use crate::plan::{EndId, MediaPlan, OutgoingDtmf, PayloadType, ProcessorPlan};
use crate::processor::Event;
use crate::relay::Relay;
use crate::srtp::{Keys, MasterKey, Srtp, Suite};

/// A generated packet: its header and payload.
type Generated = (Header, Vec<u8>);

fn pcma() -> PayloadType {
    PayloadType::new(8, "PCMA", 8000)
}

fn events(number: u8) -> PayloadType {
    PayloadType::new(number, "telephone-event", 8000)
}

fn bytes(header: Header, payload: &[u8]) -> Vec<u8> {
    let mut bytes = [&[0x80; HEADER_LEN][..], payload].concat();
    packet::write(header, &mut bytes);
    bytes
}

/// The packets that are due at this time.
fn due(relay: &mut Relay, ms: u64) -> Vec<Generated> {
    let (mut out, mut packets) = ([0; 512], Vec::new());
    while let Some((_, len)) = relay.poll_packet(ms * 1000, &mut out) {
        packets.push((packet::read(&out[..len]).expect("a packet"), out[HEADER_LEN..len].to_vec()));
    }
    packets
}

/// The packets of a period in which the clock ticks every 20 ms.
fn generated(relay: &mut Relay, period_ms: Range<u64>) -> Vec<Generated> {
    period_ms.step_by(20).flat_map(|ms| due(relay, ms)).collect()
}

/// A bridge in which Bob is to get these digits.
fn with_digits(total: u32, latest: &str, payload: PayloadType) -> MediaPlan {
    let mut plan = plan();
    plan.ends[1].outgoing_dtmf = Some(OutgoingDtmf { total, latest: latest.to_owned(), payload });
    plan
}

/// A plan that plays silence to Alice.
fn playing(ptime_ms: u16) -> MediaPlan {
    let mut plan = plan();
    (plan.ends[0].payloads, plan.ends[0].ptime_ms) = (vec![pcma()], Some(ptime_ms));
    MediaPlan { links: Vec::new(), processors: vec![ProcessorPlan::Player { to: A, clip: None }], ..plan }
}

/// A session that transcodes Alice's PCMA to Bob's PCMU.
fn transcoding() -> Relay {
    let (mut relay, mut plan) = (session(2), plan());
    plan.ends[0].payloads = vec![pcma(), events(101)];
    plan.ends[1].payloads = vec![PayloadType::new(0, "PCMU", 8000), events(96)];
    plan.processors = vec![ProcessorPlan::Transcoder { from: A, to: B }];
    relay.apply(0, &plan);
    relay
}

/// The digits that a second session detects in these PCMA packets, which silence surrounds.
fn detected(packets: &[Generated]) -> Vec<Event> {
    let (mut relay, mut plan) = (session(2), plan());
    plan.ends[0].payloads = vec![pcma()];
    plan.processors = vec![ProcessorPlan::DtmfDetector { of: A }];
    relay.apply(0, &plan);
    let silence = || std::iter::repeat_n(vec![0xd5; 160], 5);
    let payloads = silence().chain(packets.iter().map(|(_, payload)| payload.clone())).chain(silence());
    for (sequence, payload) in (1_u16..).zip(payloads) {
        relay.handle_rtp(u64::from(sequence) * 20_000, A, alice(), &bytes(header(sequence), &payload));
    }
    std::iter::from_fn(|| relay.poll_event()).collect()
}

#[test]
fn a_digit_is_one_event_whose_end_is_sent_three_times() {
    let mut relay = session(2);
    relay.apply(0, &with_digits(1, "#", events(96)));
    assert!(relay.needs_clock());
    let expected = [(10, 160), (10, 320), (10, 480), (10, 640), (0x8a, 800), (0x8a, 800), (0x8a, 800)];
    let expected = (1000_u16..).zip(expected).map(|(sequence, (flags, duration))| {
        let (marker, [high, low]) = (sequence == 1000, u16::to_be_bytes(duration));
        let header = Header { marker, payload_type: 96, sequence, timestamp: 50_000, ssrc: 0xa001 };
        (header, vec![11, flags, high, low])
    });
    assert_eq!(generated(&mut relay, 0..400), expected.collect::<Vec<Generated>>());
    assert!(!relay.needs_clock());
}

#[test]
fn each_digit_is_sent_once_however_many_plans_have_it() {
    let mut relay = session(2);
    for (total, latest) in [(1, "7"), (1, "7"), (3, "770"), (4, "0*")] {
        relay.apply(0, &with_digits(total, latest, events(101)));
    }
    let starts = generated(&mut relay, 0..2_000).into_iter().filter(|(header, _)| header.marker);
    let starts: Vec<(u8, u32)> = starts.map(|(header, payload)| (payload[0], header.timestamp)).collect();
    assert_eq!(starts, [(7, 50_000), (7, 51_600), (0, 53_200), (10, 54_800)]);
}

#[test]
fn a_digit_keeps_its_pace_when_the_session_is_polled_between_ticks() {
    let mut relay = session(2);
    relay.apply(0, &with_digits(1, "1", events(101)));
    let sent: usize = (0..=80).step_by(10).map(|ms| due(&mut relay, ms).len()).sum();
    assert_eq!(sent, 5);
}

#[test]
fn relayed_audio_pauses_for_a_digit_and_continues_its_stream() {
    let mut relay = session(2);
    relay.apply(0, &with_digits(1, "1", events(101)));
    assert_eq!(generated(&mut relay, 0..60).len(), 3);
    assert_eq!(relayed(&mut relay, 50, A, alice(), header(1)), []);
    assert_eq!(generated(&mut relay, 60..140).len(), 4);
    let (_, next) = relayed(&mut relay, 140, A, alice(), header(2))[0];
    assert_eq!((next.payload_type, next.sequence, next.timestamp), (8, 1007, 51_120));
}

#[test]
fn a_party_without_events_gets_tones_that_a_detector_recognises() {
    for digit in "0123456789*#ABCD".chars() {
        let mut relay = session(2);
        relay.apply(0, &with_digits(1, &digit.to_string(), pcma()));
        let tones = generated(&mut relay, 0..400);
        let timestamps: Vec<u32> = tones.iter().map(|(header, _)| header.timestamp).collect();
        assert_eq!(timestamps, [50_000, 50_160, 50_320, 50_480, 50_640]);
        assert_eq!(detected(&tones), [Event::Digit(A, digit)]);
    }
}

#[test]
fn an_inband_digit_is_reported_once_and_too_little_of_its_tone_is_relayed_to_be_a_digit() {
    let mut sender = session(2);
    sender.apply(0, &with_digits(1, "5", pcma()));
    let tone: Vec<u8> = generated(&mut sender, 0..400).into_iter().flat_map(|(_, payload)| payload).collect();
    for lead in (800..1_000).step_by(25) {
        let (mut relay, mut plan) = (session(2), plan());
        plan.ends.iter_mut().for_each(|end| end.payloads = vec![pcma()]);
        plan.ends[0].extracts_tones = true;
        let (audio, mut passed) = ([vec![0xd5; lead], tone.clone(), vec![0xd5; 1_600]].concat(), Vec::new());
        for (sequence, payload) in (1_u16..).zip(audio.chunks(160)) {
            let (now_us, mut packet) = (u64::from(sequence) * 20_000, bytes(header(sequence), payload));
            // Each digit brings a new plan.
            relay.apply(now_us, &plan);
            let mut fan_out = relay.handle_rtp(now_us, A, alice(), &packet).expect("the packet is accepted");
            if relay.forward(&mut fan_out, &mut packet).is_some() {
                passed.push((packet::read(&packet).expect("a packet"), payload.to_vec()));
            }
        }
        assert_eq!(std::iter::from_fn(|| relay.poll_event()).collect::<Vec<_>>(), [Event::Digit(A, '5')]);
        assert_eq!(detected(&passed), [], "after {lead} samples");
        assert!(passed.len() > 10 && !relay.needs_clock());
        assert!(passed.iter().zip(1000_u16..).all(|((header, _), sequence)| header.sequence == sequence));
    }
}

#[test]
fn a_star_and_the_digits_after_it_are_withheld_without_a_gap_in_the_stream() {
    let (mut relay, mut plan) = (session(2), plan());
    (plan.ends[0].dtmf_payload_type, plan.ends[0].withholds_codes) = (Some(101), true);
    relay.apply(0, &plan);
    let mut passed = Vec::new();
    let events = [(0, 5), (300, 10), (300, 10), (600, 4), (7_000, 6)];
    for (sequence, (ms, code)) in (1_u16..).zip(events) {
        let event = Header { payload_type: 101, timestamp: ms * 8, ..header(sequence) };
        let mut packet = bytes(event, &[code, 10, 0, 160]);
        let mut fan_out =
            relay.handle_rtp(u64::from(ms) * 1_000, A, alice(), &packet).expect("it is accepted");
        if relay.forward(&mut fan_out, &mut packet).is_some() {
            passed.push((packet::read(&packet).expect("a packet").sequence, code));
        }
    }
    assert_eq!(passed, [(1000, 5), (1001, 6)]);
    let expected = [
        Event::Digit(A, '5'),
        Event::WithheldDigit(A, '*'),
        Event::WithheldDigit(A, '4'),
        Event::Digit(A, '6'),
    ];
    assert_eq!(std::iter::from_fn(|| relay.poll_event()).collect::<Vec<_>>(), expected);
}

#[test]
fn a_key_that_is_held_until_after_the_bridge_does_not_reach_the_other_party() {
    let (mut relay, mut bridged) = (session(2), plan());
    bridged.ends[0].dtmf_payload_type = Some(101);
    let mut alone = bridged.clone();
    alone.unlink(B);
    relay.apply(0, &alone);
    let mut passed = Vec::new();
    for (sequence, (ms, code)) in (1_u16..).zip([(0, 1), (0, 1), (0, 1), (600, 4)]) {
        let event = Header { payload_type: 101, timestamp: ms * 8, ..header(sequence) };
        let (mut packet, now_us) = (bytes(event, &[code, 10, 0, 160]), u64::from(ms) * 1_000);
        let mut fan_out = relay.handle_rtp(now_us, A, alice(), &packet).expect("it is accepted");
        passed.extend(relay.forward(&mut fan_out, &mut packet).map(|_| code));
        relay.apply(now_us, &bridged);
    }
    assert_eq!(passed, [4]);
    let reported = Vec::from_iter(std::iter::from_fn(|| relay.poll_event()));
    assert_eq!(reported, [Event::Digit(A, '1'), Event::Digit(A, '4')]);
}

#[test]
fn a_receive_only_payload_type_is_accepted_but_never_sent() {
    let (mut relay, mut plan) = (session(2), plan());
    let renumbered =
        |theirs, ours| vec![events(theirs), PayloadType { is_receive_only: true, ..events(ours) }];
    (plan.ends[0].payloads, plan.ends[1].payloads) = (renumbered(101, 96), renumbered(96, 101));
    relay.apply(0, &plan);
    for (sequence, payload_type) in [(1, 96), (2, 101)] {
        let event = Header { payload_type, ..header(sequence) };
        assert_eq!(relayed(&mut relay, 0, A, alice(), event)[0].1.payload_type, 96);
        assert_eq!(relayed(&mut relay, 0, B, bob(), event)[0].1.payload_type, 101);
    }
}

#[test]
fn generated_audio_has_the_packet_time_that_the_party_asked_for() {
    // Packet times below 20 ms and above 60 ms are not supported.
    for (ptime_ms, octets) in [(10, 160_u32), (20, 160), (30, 240), (40, 320), (60, 480), (80, 160)] {
        let mut relay = session(2);
        relay.apply(0, &playing(ptime_ms));
        let sent: Vec<(u16, u32, usize)> = generated(&mut relay, 0..240)
            .into_iter()
            .map(|(header, payload)| (header.sequence, header.timestamp, payload.len()))
            .collect();
        let len = usize::try_from(octets).expect("a small number");
        let packets = (1000_u16..).zip(0..1_920 / octets);
        let expected: Vec<_> =
            packets.map(|(sequence, nth)| (sequence, 50_000 + nth * octets, len)).collect();
        assert_eq!(sent, expected, "{ptime_ms} ms");
    }
}

#[test]
fn the_sequence_continues_when_the_packet_time_changes() {
    let (mut relay, mut sequences) = (session(2), Vec::new());
    for (from_ms, ptime_ms) in [(0, 20), (120, 30), (240, 60), (360, 20)] {
        relay.apply(from_ms * 1000, &playing(ptime_ms));
        let packets = generated(&mut relay, from_ms..from_ms + 120);
        sequences.extend(packets.iter().map(|(header, _)| header.sequence));
    }
    assert_eq!(sequences, (1000..1018).collect::<Vec<u16>>());
}

#[test]
fn transcoding_continues_when_the_sender_restarts_its_timestamps() {
    let (mut relay, mut timestamps) = (transcoding(), Vec::new());
    for (sequence, timestamp) in (1_u16..).zip([900_000, 900_160, 0, 160]) {
        let ms = u64::from(sequence) * 20;
        relayed(&mut relay, ms, A, alice(), Header { timestamp, ..header(sequence) });
        timestamps.extend(due(&mut relay, ms).iter().map(|(header, _)| header.timestamp));
    }
    assert_eq!(timestamps, [50_000, 50_160, 50_320, 50_480]);
}

#[test]
fn a_pause_in_transcoded_audio_is_no_packet_loss() {
    let (mut relay, mut sent) = (transcoding(), Vec::new());
    for (sequence, frame) in (1_u16..).zip([0, 1, 52, 53]) {
        let ms = u64::from(frame) * 20;
        relayed(&mut relay, ms, A, alice(), Header { timestamp: frame * 160, ..header(sequence) });
        sent.extend(
            due(&mut relay, ms).iter().map(|(header, _)| (header.sequence, header.timestamp, header.marker)),
        );
    }
    assert_eq!(sent[1..], [(1001, 50_160, false), (1002, 58_320, true), (1003, 58_480, false)]);
}

#[test]
fn audio_that_is_withheld_between_two_events_is_no_packet_loss() {
    let (mut relay, mut sent) = (transcoding(), Vec::new());
    for (sequence, payload_type) in (1_u16..).zip([101, 8, 8, 101]) {
        let packets = relayed(
            &mut relay,
            u64::from(sequence) * 20,
            A,
            alice(),
            Header { payload_type, ..header(sequence) },
        );
        sent.extend(packets.iter().map(|(_, header)| header.sequence));
    }
    assert_eq!(sent, [1000, 1001]);
}

#[test]
fn an_event_beside_transcoded_audio_keeps_one_timestamp() {
    let (mut relay, mut timestamps) = (transcoding(), Vec::new());
    for nth in 0..5_u16 {
        let ms = u64::from(nth) * 20;
        relayed(&mut relay, ms, A, alice(), Header { sequence: 2 * nth, ..header(nth) });
        due(&mut relay, ms);
        let event = Header { payload_type: 101, sequence: 2 * nth + 1, ..header(0) };
        timestamps.push(relayed(&mut relay, ms + 5, A, alice(), event)[0].1.timestamp);
    }
    assert_eq!(timestamps, [timestamps[0]; 5], "each new timestamp would be another digit");
    relayed(&mut relay, 200, A, alice(), header(10));
    assert!(!due(&mut relay, 200).is_empty(), "the audio resumes");
}

#[test]
fn media_from_a_trunks_network_latches_with_its_first_packet() {
    let (mut relay, mut plan) = (session(2), plan());
    let (gateway, outside) = (address("203.0.113.77:7000"), address("203.0.114.1:7000"));
    plan.ends[1].trusted_networks = vec![address("203.0.113.0:0").ip()..=address("203.0.113.255:0").ip()];
    relay.apply(0, &plan);
    assert_eq!(relayed(&mut relay, 0, B, outside, header(1)), []);
    assert_eq!(relayed(&mut relay, 0, A, gateway, header(1)), [], "only the trunk's end trusts the network");
    assert_eq!(relayed(&mut relay, 20, B, gateway, header(2)).len(), 1);
    assert_eq!(relayed(&mut relay, 20, A, alice(), header(2))[0].0.to, gateway);
}

/// Decrypts a packet that arrives at this end.
fn decrypted(relay: &mut Relay, end: EndId, mut packet: Vec<u8>) -> Option<Vec<u8>> {
    let len = relay.unprotect(end, &mut packet)?;
    packet.truncate(len);
    Some(packet)
}

#[test]
fn srtp_and_srtcp_with_an_mki_are_decrypted() {
    const MKI: [u8; 4] = [0, 0, 0, 1];
    let (rtp, rtcp) = (bytes(header(1), &[0x55; 160]), vec![0x80, 201, 0, 1, 0, 0, 0x11, 0x11]);
    // The octets after the MKI in RTP and RTCP: the authentication tag, which AES-GCM has in its ciphertext instead.
    for (suite, rtp_tag, rtcp_tag) in
        [(Suite::AesCm80, 10, 10), (Suite::AesCm32, 4, 10), (Suite::Gcm128, 0, 0)]
    {
        let (ours, theirs) = (MasterKey([7; 44]), MasterKey([9; 44]));
        let mut sender = Srtp::new(Keys { ours: theirs, theirs: ours, suite, their_mki_len: 0 });
        let (mut relay, mut plan, mut out) = (session(2), plan(), [0; 400]);
        plan.ends[0].srtp = Some(Keys { ours, theirs, suite, their_mki_len: 4 });
        relay.apply(0, &plan);
        let with_mki = |packet: &[u8], tag_len: usize| {
            let (body, tag) = packet.split_at(packet.len() - tag_len);
            [body, &MKI[..], tag].concat()
        };
        let len = sender.protect(&rtp, &mut out).expect("room enough");
        assert_eq!(decrypted(&mut relay, A, out[..len].to_vec()), None, "{suite:?} without the MKI");
        assert_eq!(
            decrypted(&mut relay, A, with_mki(&out[..len], rtp_tag)).as_ref(),
            Some(&rtp),
            "{suite:?}"
        );
        let len = sender.protect_rtcp(&rtcp, &mut out).expect("room enough");
        assert_eq!(
            decrypted(&mut relay, A, with_mki(&out[..len], rtcp_tag)).as_ref(),
            Some(&rtcp),
            "{suite:?}"
        );
        for len in 0..20 {
            assert_eq!(decrypted(&mut relay, A, vec![0x80; len]), None);
        }
    }
}

#[test]
fn a_transcoder_regroups_audio_of_a_shared_codec_and_the_link_does_not_repeat_it() {
    let (mut relay, mut plan) = (session(2), plan());
    plan.ends.iter_mut().for_each(|end| end.payloads = vec![pcma(), events(101)]);
    plan.ends[1].ptime_ms = Some(40);
    plan.processors = vec![ProcessorPlan::Transcoder { from: A, to: B }];
    relay.apply(0, &plan);
    let mut lengths = Vec::new();
    for sequence in 1..=4_u16 {
        let (ms, mut packet) = (u64::from(sequence) * 20, bytes(header(sequence), &[0xd5; 160]));
        let mut fan_out = relay.handle_rtp(ms * 1000, A, alice(), &packet).expect("the packet is accepted");
        assert_eq!(relay.forward(&mut fan_out, &mut packet), None);
        lengths.extend(due(&mut relay, ms).iter().map(|(_, payload)| payload.len()));
    }
    assert_eq!(lengths, [320, 320]);
}
