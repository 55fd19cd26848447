//! Tests a worker with real sockets and a real thread. A test's clock can freeze its process at a chosen moment.

use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use rtp_rs::RtpPacketBuilder;
use tandem_media::plan::{EndId, EndPlan, MediaPlan};

use crate::clock::{Clock, ManualClock};
use crate::rtp::{Engine, RtpConfig, lock};

const HOST: [u8; 4] = [127, 0, 7, 200];
const FREEZE_US: u64 = 4_000_000;
/// The payload octets sent before, during and after a freeze.
const BEFORE: u8 = 1;
const DURING: u8 = 2;
const AFTER: u8 = 3;

/// A sending phone and the clock. Each clock read advances time by 5 ms, so housekeeping rounds also fall due.
struct Fixture {
    time: ManualClock,
    phone: UdpSocket,
    sequence: Mutex<u16>,
    /// The number of clock reads until the freeze, and the address that the phone sends to during it.
    freeze: Mutex<Option<(u32, SocketAddr)>>,
}

impl Fixture {
    fn send(&self, audio: u8, to: SocketAddr) {
        let mut sequence = lock(&self.sequence);
        *sequence += 1;
        let header = RtpPacketBuilder::new().payload_type(8).ssrc(1).sequence((*sequence).into());
        let packet = header.timestamp(u32::from(*sequence) * 160).payload(&[audio; 160]).build().unwrap();
        self.phone.send_to(&packet, to).unwrap();
    }
}

impl Clock for Fixture {
    fn monotonic_us(&self) -> u64 {
        self.time.advance_us(5_000);
        let now_us = self.time.monotonic_us();
        let mut freeze = lock(&self.freeze);
        if let Some((_, to)) = freeze.take_if(|(readings, _)| *readings == 0) {
            (0..5).for_each(|_| self.send(DURING, to));
            self.time.advance_us(FREEZE_US);
        }
        freeze.iter_mut().for_each(|(readings, _)| *readings -= 1);
        now_us
    }

    fn wall_us(&self) -> u64 {
        self.time.wall_us()
    }
}

fn phone() -> UdpSocket {
    let socket = UdpSocket::bind((IpAddr::from(HOST), 0)).unwrap();
    socket.set_read_timeout(Some(Duration::from_millis(50))).unwrap();
    socket
}

/// The payload octet of the next packet, if one arrives.
fn receive(phone: &UdpSocket) -> Option<u8> {
    let mut packet = [0; 2_048];
    phone.recv(&mut packet).ok().map(|len| packet[len - 1])
}

#[tokio::test]
async fn audio_queued_during_a_freeze_is_dropped_wherever_the_worker_stopped() {
    let (time, sequence, freeze) = (ManualClock::default(), Mutex::default(), Mutex::default());
    let (fixture, listener) = (Arc::new(Fixture { time, phone: phone(), sequence, freeze }), phone());
    let (listen, media_timeout) = (IpAddr::from(HOST), Duration::from_secs(3_600));
    let ports = 21_000..=21_099;
    let config = RtpConfig {
        listen,
        advertise: listen,
        listen_ipv6: None,
        ports,
        workers: 1,
        media_timeout,
        identity: [7; 32],
    };
    let (engine, _events) = Engine::start_with(config, fixture.clone()).unwrap();
    let session = engine.open(2).unwrap();
    let end = |number, phone: &UdpSocket| EndPlan::symmetric(EndId(number), phone.local_addr().ok());
    session.apply(MediaPlan::bridge(end(0, &fixture.phone), end(1, &listener))).unwrap();
    session.counters().await.unwrap();
    let to = session.local_rtp(EndId(0)).unwrap();

    // Relaying a packet reads the clock five times, so this tries each point in several loop iterations.
    for readings in 0..20 {
        *lock(&fixture.freeze) = Some((readings, to));
        let is_over = (0..1_000).any(|_| {
            let audio = if lock(&fixture.freeze).is_some() { BEFORE } else { AFTER };
            fixture.send(audio, to);
            let received = receive(&listener);
            assert_ne!(received, Some(DURING), "frozen after {readings} readings of the clock");
            received == Some(AFTER) && audio == AFTER
        });
        assert!(is_over, "nothing is relayed after the freeze");
    }
}

#[tokio::test]
async fn an_end_receives_on_all_its_ports_and_sends_from_the_one_last_used() {
    let (listen, media_timeout) = (IpAddr::from(HOST), Duration::from_secs(3_600));
    let ports = 21_100..=21_199;
    let config = RtpConfig {
        listen,
        advertise: listen,
        listen_ipv6: None,
        ports,
        workers: 1,
        media_timeout,
        identity: [7; 32],
    };
    let (engine, _events) = Engine::start_with(config, Arc::new(ManualClock::default())).unwrap();
    let [ann, ben] = [phone(), phone()].map(|phone| {
        phone.set_read_timeout(Some(Duration::from_secs(10))).unwrap();
        Fixture { time: ManualClock::default(), phone, sequence: Mutex::default(), freeze: Mutex::default() }
    });
    let session = engine.open(2).unwrap();
    let end = |number, of: &Fixture| EndPlan::symmetric(EndId(number), of.phone.local_addr().ok());
    session.apply(MediaPlan::bridge(end(0, &ann), end(1, &ben))).unwrap();
    let [first, bens] = [0, 1].map(|end| session.local_rtp(EndId(end)).unwrap());
    let second = session.add_port(EndId(0)).unwrap();
    session.counters().await.unwrap();
    let source_for_ann = || {
        ben.send(AFTER, bens);
        ann.phone.recv_from(&mut [0; 2_048]).unwrap().1
    };

    assert_eq!(source_for_ann(), second);
    for port in [first, second] {
        ann.send(BEFORE, port);
        assert_eq!((receive(&ben.phone), source_for_ann()), (Some(BEFORE), port));
    }
    assert_eq!([(); 3].map(|()| session.add_port(EndId(0)).is_ok()), [true, true, false]);
}

#[tokio::test]
async fn a_call_on_spare_ports_gets_no_packet_of_their_former_calls() {
    let (listen, media_timeout) = (IpAddr::from(HOST), Duration::from_secs(3_600));
    let ports = 21_200..=21_599;
    let config = RtpConfig {
        listen,
        advertise: listen,
        listen_ipv6: None,
        ports,
        workers: 1,
        media_timeout,
        identity: [7; 32],
    };
    let clock = Arc::new(ManualClock::default());
    let (engine, _events) = Engine::start_with(config, clock.clone()).unwrap();
    let [ann, ben] = [phone(), phone()].map(|phone| {
        phone.set_read_timeout(Some(Duration::from_secs(10))).unwrap();
        Fixture { time: ManualClock::default(), phone, sequence: Mutex::default(), freeze: Mutex::default() }
    });
    let former = engine.open(40).unwrap();
    let spare: Vec<SocketAddr> = (0..40).filter_map(|end| former.local_rtp(EndId(end))).collect();
    former.close().await.unwrap();
    spare.iter().for_each(|port| ann.send(BEFORE, *port));
    // The worker reads the sockets between two commands. This session also keeps its clock running.
    let other = engine.open(1).unwrap();
    for _ in 0..50 {
        other.counters().await.unwrap();
        clock.advance_us(100_000);
        tokio::time::sleep(Duration::from_millis(2)).await;
    }
    ann.send(DURING, spare[0]);

    let session = engine.open(3).unwrap();
    let [_, anns, bens] = [0, 1, 2].map(|end| session.local_rtp(EndId(end)).unwrap());
    assert!(session.local_rtp(EndId(0)) != Some(spare[0]) && spare.contains(&anns) && spare.contains(&bens));
    let end = |number, of: &Fixture| EndPlan::symmetric(EndId(number), of.phone.local_addr().ok());
    session.apply(MediaPlan::bridge(end(1, &ann), end(2, &ben))).unwrap();
    ann.send(AFTER, anns);
    ben.send(AFTER, bens);
    assert_eq!([receive(&ben.phone), receive(&ann.phone)], [Some(AFTER); 2]);
    // The worker adds to the engine's counters at the end of a turn, after it has sent the packets.
    session.counters().await.unwrap();
    assert_eq!(engine.counters().received, 2);
}
