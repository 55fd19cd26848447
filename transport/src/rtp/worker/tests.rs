//! Tests a worker whose process freezes at a chosen moment. Sockets and thread are real; the clock simulates the
//! freeze.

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
struct Scene {
    time: ManualClock,
    phone: UdpSocket,
    sequence: Mutex<u16>,
    /// The number of clock reads until the freeze, and the address that the phone sends to during it.
    freeze: Mutex<Option<(u32, SocketAddr)>>,
}

impl Scene {
    fn say(&self, sound: u8, to: SocketAddr) {
        let mut sequence = lock(&self.sequence);
        *sequence += 1;
        let header = RtpPacketBuilder::new().payload_type(8).ssrc(1).sequence((*sequence).into());
        let packet = header.timestamp(u32::from(*sequence) * 160).payload(&[sound; 160]).build().unwrap();
        self.phone.send_to(&packet, to).unwrap();
    }
}

impl Clock for Scene {
    fn monotonic_us(&self) -> u64 {
        self.time.advance_us(5_000);
        let now_us = self.time.monotonic_us();
        let mut freeze = lock(&self.freeze);
        if let Some((_, to)) = freeze.take_if(|(readings, _)| *readings == 0) {
            (0..5).for_each(|_| self.say(DURING, to));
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
fn hear(phone: &UdpSocket) -> Option<u8> {
    let mut packet = [0; 2_048];
    phone.recv(&mut packet).ok().map(|len| packet[len - 1])
}

#[tokio::test]
async fn sound_that_waited_during_a_freeze_is_dropped_wherever_the_worker_stood() {
    let (time, sequence, freeze) = (ManualClock::default(), Mutex::default(), Mutex::default());
    let (scene, listener) = (Arc::new(Scene { time, phone: phone(), sequence, freeze }), phone());
    let (listen, silence) = (IpAddr::from(HOST), Duration::from_secs(3_600));
    let ports = 21_000..=21_099;
    let config = RtpConfig { listen, advertise: listen, ports, workers: 1, silence, identity: [7; 32] };
    let (engine, _events) = Engine::start_with(config, scene.clone()).unwrap();
    let session = engine.open(2).unwrap();
    let end = |number, phone: &UdpSocket| EndPlan::symmetric(EndId(number), phone.local_addr().ok());
    session.apply(MediaPlan::bridge(end(0, &scene.phone), end(1, &listener))).unwrap();
    session.counters().await.unwrap();
    let to = session.local_rtp(EndId(0)).unwrap();

    // Relaying a packet reads the clock five times, so this tries each point in several loop iterations.
    for readings in 0..20 {
        *lock(&scene.freeze) = Some((readings, to));
        let is_over = (0..1_000).any(|_| {
            let sound = if lock(&scene.freeze).is_some() { BEFORE } else { AFTER };
            scene.say(sound, to);
            let heard = hear(&listener);
            assert_ne!(heard, Some(DURING), "frozen after {readings} readings of the clock");
            heard == Some(AFTER) && sound == AFTER
        });
        assert!(is_over, "nothing is relayed after the freeze");
    }
}
