//! Media over real sockets on the loopback network.

use std::net::{IpAddr, Ipv6Addr, SocketAddr, UdpSocket};
use std::ops::RangeInclusive;
use std::sync::{Arc, Mutex, mpsc};
use std::time::Duration;

use rtp_rs::{RtpPacketBuilder, RtpReader};
use tandem_media::band::Band;
use tandem_media::codec::{Coding, Endpoint};
use tandem_media::external::{Direction, StreamLink, StreamMedia};
use tandem_media::g711::Law;
use tandem_media::plan::{
    ConferenceId, EndId, EndPlan, ListenMode, MediaPlan, PayloadType, ProcessorPlan, SpeakMode, StreamPlan,
};
use tandem_media::quality::Impairment;
use tandem_transport::rtp::{
    Engine, Event, EventReceiver, OpenError, PlanRejected, RtpConfig, Session, StartError,
};
use tokio::time::timeout;

const A: EndId = EndId(0);
const B: EndId = EndId(1);
const TIMEOUT: Duration = Duration::from_secs(5);

/// Each test uses its own address, so that port ranges do not collide.
fn engine(host: u8, ports: RangeInclusive<u16>, silence_ms: u64) -> (Engine, EventReceiver) {
    let listen = IpAddr::from([127, 0, 7, host]);
    let media_timeout = Duration::from_millis(silence_ms);
    Engine::start(RtpConfig {
        listen,
        advertise: listen,
        listen_ipv6: None,
        ports,
        workers: 1,
        media_timeout,
        identity: [7; 32],
    })
    .expect("the engine starts")
}

fn phone(host: u8) -> UdpSocket {
    let socket = UdpSocket::bind((IpAddr::from([127, 0, 8, host]), 0)).expect("a free port");
    socket.set_read_timeout(Some(TIMEOUT)).expect("set");
    socket
}

fn address(socket: &UdpSocket) -> SocketAddr {
    socket.local_addr().expect("bound")
}

fn packet(sequence: u16) -> Vec<u8> {
    RtpPacketBuilder::new()
        .payload_type(8)
        .ssrc(0x1111)
        .sequence(sequence.into())
        .timestamp(u32::from(sequence) * 160)
        .payload(&[0xd5; 160])
        .build()
        .expect("a header and 160 octets fit")
}

/// Receives a packet and returns its SSRC, sequence number, payload and source address.
fn receive(phone: &UdpSocket) -> (u32, u16, Vec<u8>, SocketAddr) {
    let mut buffer = [0; 2048];
    let (len, from) = phone.recv_from(&mut buffer).expect("a packet arrives");
    let reader = RtpReader::new(&buffer[..len]).expect("valid RTP");
    (reader.ssrc(), reader.sequence_number().into(), reader.payload().to_vec(), from)
}

fn bridge(a: SocketAddr, b: SocketAddr) -> MediaPlan {
    MediaPlan::bridge(EndPlan::symmetric(A, Some(a)), EndPlan::symmetric(B, Some(b)))
}

fn local(session: &Session, end: EndId) -> SocketAddr {
    session.local_rtp(end).expect("an end")
}

#[tokio::test]
async fn two_phones_exchange_audio_with_one_behind_nat() {
    let (engine, _events) = engine(1, 21_000..=21_099, 60_000);
    let session = engine.open(2).expect("ports are free");
    let (alice, bob) = (phone(1), phone(2));
    // Alice's SDP has an unreachable address behind NAT.
    let mut plan = bridge("127.0.9.9:9".parse().expect("a literal address"), address(&bob));
    plan.ends[0].sip_source = Some(address(&alice).ip());
    session.apply(plan).expect("taken");
    session.counters().await.expect("open");
    alice.send_to(&packet(5), local(&session, A)).expect("sent");
    let (ssrc, first, payload, from) = receive(&bob);
    assert_ne!(ssrc, 0x1111);
    assert_eq!((payload, from), (vec![0xd5; 160], local(&session, B)));
    alice.send_to(&packet(6), local(&session, A)).expect("sent");
    assert_eq!(receive(&bob).1, first.wrapping_add(1));
    bob.send_to(&packet(900), local(&session, B)).expect("sent");
    let (_, _, _, from) = receive(&alice);
    assert_eq!(from, local(&session, A));

    let counters = session.close().await.expect("closed here");
    assert_eq!((counters.ends[0].received.packets, counters.ends[0].sent.packets), (2, 1));
    assert_eq!(counters.ends[0].remote, Some(address(&alice)));
    assert_eq!(counters.quality(Impairment::G711).expect("both sent").loss_ppm, 0);
    assert_eq!(session.last_counters(), counters);
    let totals = engine.counters();
    assert_eq!(totals.pauses, 0);
    assert_eq!((totals.received, totals.sent, totals.sessions), (3, 3, 0));
}

#[tokio::test]
async fn a_session_is_found_again_by_its_id_until_it_is_closed() {
    let (engine, _events) = engine(2, 21_000..=21_099, 60_000);
    let session = engine.open(2).expect("ports are free");
    let (id, end) = (session.id(), local(&session, A));
    drop(session);
    let found = engine.session(id).expect("the session outlives its handles");
    assert_eq!(local(&found, A), end);
    assert_eq!(engine.sessions(), [id]);
    found.close().await.expect("closed here");
    assert!(engine.session(id).is_none());
    assert_eq!(found.apply(MediaPlan::default()), Err(PlanRejected::Closed));
    assert_eq!(found.close().await, None);
}

#[tokio::test]
async fn ports_are_even_and_come_back_after_the_close() {
    let (engine, _events) = engine(3, 21_000..=21_007, 60_000);
    let session = engine.open(3).expect("ports are free");
    assert_eq!(session.add_end(), Ok(EndId(3)));
    assert!((0..4).all(|end| local(&session, EndId(end)).port().is_multiple_of(2)));
    assert_eq!(session.add_end(), Err(OpenError::NoPorts));
    assert_eq!(engine.open(1).err(), Some(OpenError::NoPorts));
    assert_eq!(engine.counters().ports_free, 0);
    session.close().await.expect("closed here");
    session.counters().await.ok_or(()).expect_err("closed");
    assert_eq!(engine.counters().ports_free, 4);
}

#[tokio::test]
async fn a_session_that_is_not_opened_keeps_no_ports() {
    let (engine, _events) = engine(7, 21_000..=21_007, 60_000);
    assert_eq!(engine.open(5).err(), Some(OpenError::NoPorts));
    assert_eq!(engine.counters().ports_free, 4);
}

#[tokio::test]
async fn an_added_end_continues_the_outgoing_stream() {
    let (engine, _events) = engine(4, 21_000..=21_099, 60_000);
    let session = engine.open(2).expect("ports are free");
    let (alice, bob, carol) = (phone(1), phone(2), phone(3));
    session.apply(bridge(address(&alice), address(&bob))).expect("taken");
    session.counters().await.expect("open");
    bob.send_to(&packet(1), local(&session, B)).expect("sent");
    let (ssrc, sequence, _, _) = receive(&alice);
    let end = session.add_end().expect("ports are free");
    let mut plan = bridge(address(&alice), address(&carol));
    plan.ends[1].end = end;
    plan.links.iter_mut().for_each(|link| {
        link.from = if link.from == B { end } else { link.from };
        link.to = if link.to == B { end } else { link.to };
    });
    session.apply(plan).expect("taken");
    session.counters().await.expect("open");
    carol.send_to(&packet(5000), local(&session, end)).expect("sent");
    let heard = receive(&alice);
    assert_eq!((heard.0, heard.1), (ssrc, sequence.wrapping_add(1)));
}

#[tokio::test]
async fn a_media_timeout_is_reported_once_and_not_for_a_held_call() {
    let (engine, mut events) = engine(5, 21_000..=21_099, 300);
    let held = engine.open(2).expect("ports are free");
    let (alice, bob) = (phone(1), phone(2));
    let plan = bridge(address(&alice), address(&bob));
    held.apply(MediaPlan { detect_media_timeout: false, ..plan.clone() }).expect("taken");
    let session = engine.open(2).expect("ports are free");
    session.apply(plan).expect("taken");
    let event = timeout(TIMEOUT, next_session_event(&mut events)).await.expect("in time");
    let Event::Silent { session: id, since_ms } = event else { panic!("expected a media timeout") };
    assert_eq!(id, session.id());
    assert!((300..3000).contains(&since_ms));
    assert!(timeout(Duration::from_millis(1300), next_session_event(&mut events)).await.is_err());
}

/// The next event other than `EndSilent`.
async fn next_session_event(events: &mut EventReceiver) -> Event {
    loop {
        match events.recv().await.expect("the engine lives") {
            Event::EndSilent { .. } => {}
            other => return other,
        }
    }
}

#[tokio::test]
async fn the_silence_of_one_end_is_reported_repeatedly() {
    let (engine, mut events) = engine(8, 21_100..=21_199, 1_500);
    let session = engine.open(2).expect("ports are free");
    let (alice, bob) = (phone(1), phone(2));
    session.apply(bridge(address(&alice), address(&bob))).expect("taken");
    let speaking = async {
        for sequence in 0.. {
            alice.send_to(&packet(sequence), local(&session, A)).expect("sent");
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    let hearing = async {
        for _ in 0..2 {
            let event = events.recv().await.expect("the engine lives");
            let Event::EndSilent { session: id, end, since_ms } = event else { panic!("{event:?}") };
            assert_eq!((id, end), (session.id(), B));
            assert!(since_ms >= 500);
        }
    };
    tokio::select! {
        () = speaking => {}
        heard = timeout(TIMEOUT, hearing) => heard.expect("in time"),
    }
}

#[test]
fn a_range_without_a_pair_is_refused() {
    let listen = IpAddr::from([127, 0, 7, 6]);
    let media_timeout = Duration::from_secs(1);
    let config = RtpConfig {
        listen,
        advertise: listen,
        listen_ipv6: None,
        ports: 21_001..=21_002,
        workers: 1,
        media_timeout,
        identity: [7; 32],
    };
    assert_eq!(Engine::start(config).err(), Some(StartError::NoPorts(21_001..=21_002)));
}

#[tokio::test]
async fn conference_participants_hear_each_other_across_workers() {
    let listen = IpAddr::from([127, 0, 7, 9]);
    let config = RtpConfig {
        listen,
        advertise: listen,
        listen_ipv6: None,
        ports: 21_000..=21_099,
        workers: 2,
        media_timeout: TIMEOUT,
        identity: [7; 32],
    };
    let (engine, _events) = Engine::start(config).expect("the engine starts");
    let members: Vec<(UdpSocket, Session)> = (0..4)
        .map(|number| {
            let (phone, session) = (phone(20 + number), engine.open(1).expect("ports are free"));
            let mut end = EndPlan::symmetric(A, Some(address(&phone)));
            end.payloads = vec![PayloadType::new(8, "PCMA", 8000)];
            let (says, hears) = (SpeakMode::All, ListenMode::All);
            let processors = vec![ProcessorPlan::Participant {
                end: A,
                conference: ConferenceId("hall".into()),
                says,
                hears,
                chimes: false,
                name: None,
            }];
            session.apply(MediaPlan { ends: vec![end], processors, ..MediaPlan::default() }).expect("taken");
            (phone, session)
        })
        .collect();
    // A constant A-law sample.
    let speech = 0xaa;
    for sequence in 0..50 {
        let mut packet = packet(sequence);
        packet[12..].fill(speech);
        members[0].0.send_to(&packet, local(&members[0].1, A)).expect("sent");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    for (number, (phone, _)) in members.iter().enumerate() {
        let heard = (0..40).filter(|_| receive(phone).2.contains(&speech)).count();
        if number == 0 {
            assert_eq!(heard, 0, "the speaker's own audio is not in its mix");
        } else {
            assert!(heard > 25, "{number} heard the speaker in {heard} of 40 packets");
        }
    }
}

/// Calls between two phones each, with their plans applied.
async fn calls(engine: &Engine, count: usize) -> Vec<(Session, UdpSocket, UdpSocket)> {
    let open = |_| {
        let (session, alice, bob) = (engine.open(2).expect("ports are free"), phone(1), phone(2));
        session.apply(bridge(address(&alice), address(&bob))).expect("taken");
        (session, alice, bob)
    };
    let calls: Vec<_> = (0..count).map(open).collect();
    timeout(TIMEOUT, calls[count - 1].0.counters()).await.expect("in time").expect("open");
    calls
}

#[tokio::test]
async fn a_busy_worker_relays_bursts_in_order_and_to_the_right_phones() {
    let (engine, _events) = engine(10, 21_000..=21_399, 60_000);
    let calls = calls(&engine, 80).await;
    let payload = |call: u8, sequence: u8| [call, sequence].repeat(20 + usize::from(call));
    for sequence in 0..20 {
        for (call, (session, alice, _)) in (0..).zip(&calls) {
            let packet = [&packet(sequence.into())[..12], &payload(call, sequence)].concat();
            alice.send_to(&packet, local(session, A)).expect("sent");
        }
    }
    for (call, (session, _, bob)) in (0..).zip(&calls) {
        for sequence in 0..20 {
            let (_, _, received, from) = receive(bob);
            assert_eq!((received, from), (payload(call, sequence), local(session, B)));
        }
    }
    // A worker pauses when it has caught up. If this thread waited in `receive`, the relayed packet could wake it on the
    // worker's core, and its next packet would keep the worker busy.
    for (session, alice, bob) in &calls {
        alice.send_to(&packet(20), local(session, A)).expect("sent");
        tokio::time::sleep(Duration::from_millis(2)).await;
        receive(bob);
    }
    assert_ne!(engine.counters().pauses, 0);
}

#[tokio::test]
async fn many_g722_calls_get_the_audio_of_a_single_coder_in_order_while_calls_end() {
    let (engine, _events) = engine(14, 21_000..=21_399, 60_000);
    let codecs = [(8, "PCMA", Coding::G711(Law::A)), (9, "G722", Coding::G722)];
    let mut calls = Vec::new();
    for (session, alice, bob) in self::calls(&engine, 24).await {
        let mut plan = bridge(address(&alice), address(&bob));
        for (end, (number, name, _)) in plan.ends.iter_mut().zip(codecs) {
            end.payloads = vec![PayloadType::new(number, name, 8000)];
        }
        plan.processors = [(A, B), (B, A)].map(|(from, to)| ProcessorPlan::Transcoder { from, to }).into();
        session.apply(plan).expect("taken");
        calls.push((session, [alice, bob], codecs.map(|(.., coding)| Endpoint::new(coding)), [None; 2]));
    }
    // The worker stops collecting when 15 calls are left.
    for sequence in 0..12 {
        let payload =
            |call: u8| (0..160_u8).map(|at| at.wrapping_mul(call + 3) ^ sequence).collect::<Vec<u8>>();
        for (call, (session, phones, ..)) in (0..).zip(&calls) {
            for ((end, phone), (number, ..)) in [A, B].into_iter().zip(phones).zip(codecs) {
                let mut packet = [&packet(sequence.into())[..12], &payload(call)].concat();
                packet[1] = number;
                phone.send_to(&packet, local(session, end)).expect("sent");
            }
        }
        for (call, (_, phones, coders, lasts)) in (0..).zip(&mut calls) {
            for (from, to) in [(0, 1), (1, 0)] {
                let samples = coders[from].decode(&payload(call)).to_vec();
                let (_, number, heard, _) = receive(&phones[to]);
                // Towards G.711, the transcoder narrows with the same filter, but in its encoder.
                assert_eq!(heard, coders[to].encode(&samples), "call {call}, packet {sequence}");
                assert!(lasts[to].replace(number).is_none_or(|last: u16| number == last.wrapping_add(1)));
            }
        }
        calls.pop().expect("a call").0.close();
    }
}

#[tokio::test]
async fn a_worker_without_packets_takes_commands_while_it_is_busy_and_afterwards() {
    let (engine, _events) = engine(11, 21_000..=21_399, 60_000);
    for _ in 0..2 {
        for (session, ..) in calls(&engine, 40).await {
            timeout(TIMEOUT, session.close()).await.expect("in time").expect("closed here");
        }
        assert_eq!(engine.counters().sessions, 0);
    }
}

#[tokio::test]
async fn an_oversized_datagram_is_dropped_and_not_cut() {
    let (engine, _events) = engine(12, 21_000..=21_099, 60_000);
    let (session, alice, bob) = &calls(&engine, 1).await[0];
    alice.send_to(&[packet(1), vec![0; 5_000]].concat(), local(session, A)).expect("sent");
    alice.send_to(&packet(2), local(session, A)).expect("sent");
    assert_eq!(receive(bob).2.len(), 160);
}

/// An audio stream that reports its first frame and waits for a reply. Without a reply, it panics.
#[derive(Debug)]
struct Blocking(mpsc::Sender<()>, Mutex<mpsc::Receiver<()>>);

impl StreamMedia for Blocking {
    fn band(&self) -> Band {
        Band::Narrow
    }

    fn is_duplex(&self) -> bool {
        false
    }

    fn deliver(&self, _: Direction, frame: &[i16]) {
        if frame.iter().any(|sample| *sample != 0) {
            self.0.send(()).expect("the test waits");
            self.1.lock().expect("no earlier panic").recv().expect("the test injected this panic");
        }
    }

    fn next_frame(&self, _: &mut [i16]) {}
}

#[tokio::test]
async fn a_panic_in_one_session_loses_no_other_packet_of_its_batch() {
    let (engine, mut events) = engine(13, 21_000..=21_099, 60_000);
    let calls = calls(&engine, 3).await;
    let ((report, reported), (reply, replies)) = (mpsc::channel(), mpsc::channel());
    let (faulty, alice, bob) = &calls[1];
    let mut plan = bridge(address(alice), address(bob));
    plan.ends.iter_mut().for_each(|end| end.payloads = vec![PayloadType::new(8, "PCMA", 8000)]);
    let link = Some(StreamLink(Arc::new(Blocking(report, Mutex::new(replies)))));
    plan.processors = vec![ProcessorPlan::Stream(StreamPlan { of: A, peer: None, plays: false, link })];
    faulty.apply(plan).expect("taken");

    // While the stream holds the worker up, a packet arrives for each session. The faulty one is not the last.
    alice.send_to(&packet(1), local(faulty, A)).expect("sent");
    reported.recv_timeout(TIMEOUT).expect("the worker is in the stream");
    for (session, alice, _) in &calls {
        alice.send_to(&packet(2), local(session, A)).expect("sent");
    }
    reply.send(()).expect("the stream waits");
    drop(reply);

    let event = timeout(TIMEOUT, next_session_event(&mut events)).await.expect("in time");
    assert_eq!(event, Event::Failed { session: faulty.id() });
    for (session, _, bob) in [&calls[0], &calls[2]] {
        assert_eq!(receive(bob).3, local(session, B));
    }
}

#[tokio::test]
async fn each_port_of_a_dual_stack_engine_serves_both_families() {
    let listen = IpAddr::from([127, 0, 7, 46]);
    let config = RtpConfig {
        listen,
        advertise: listen,
        listen_ipv6: Some(Ipv6Addr::LOCALHOST),
        ports: 21_400..=21_499,
        workers: 1,
        media_timeout: TIMEOUT,
        identity: [7; 32],
    };
    let (engine, _events) = Engine::start(config).expect("the engine starts");
    let session = engine.open(2).expect("ports are free");
    let (four, six) = (phone(46), UdpSocket::bind((Ipv6Addr::LOCALHOST, 0)).expect("a free port"));
    six.set_read_timeout(Some(TIMEOUT)).expect("set");
    // In the second round, each end has changed its family.
    for (round, (end_of_four, end_of_six)) in (1_u16..).zip([(A, B), (B, A)]) {
        let ends = [(end_of_four, &four), (end_of_six, &six)];
        let [one, other] = ends.map(|(end, phone)| EndPlan::symmetric(end, Some(address(phone))));
        session.apply(MediaPlan::bridge(one, other)).expect("taken");
        session.counters().await.expect("open");
        let for_four = local(&session, end_of_four);
        let for_six = SocketAddr::from((Ipv6Addr::LOCALHOST, local(&session, end_of_six).port()));
        four.send_to(&packet(round), for_four).expect("sent");
        assert_eq!(receive(&six).3, for_six);
        six.send_to(&packet(round), for_six).expect("sent");
        assert_eq!(receive(&four).3, for_four);
    }
}
