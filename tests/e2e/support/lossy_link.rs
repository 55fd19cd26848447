//! A lossy UDP relay between one phone and Tandem. It drops and duplicates datagrams deterministically, by count, and
//! never alters them.

use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4, UdpSocket};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

/// The faults to inject, in both directions.
#[derive(Debug, Clone, Copy, Default)]
pub struct Faults {
    /// Drops every nth datagram, or none if 0.
    pub drop_one_in: u64,
    /// Duplicates every nth datagram, or none if 0.
    pub duplicate_one_in: u64,
}

pub struct LossyLink {
    /// The address that the phone uses as its server.
    pub front: SocketAddrV4,
    stop: Arc<AtomicBool>,
    lost: Arc<AtomicU64>,
    threads: Vec<JoinHandle<()>>,
}

impl LossyLink {
    /// Starts a relay on `host` between `phone` and the node at `server`.
    pub fn start(host: Ipv4Addr, phone: SocketAddrV4, server: SocketAddrV4, faults: Faults) -> LossyLink {
        let front = UdpSocket::bind((host, 5060)).expect("the relay's phone-side socket");
        let back = UdpSocket::bind((host, 0)).expect("the relay's node-side socket");
        for socket in [&front, &back] {
            socket.set_read_timeout(Some(Duration::from_millis(50))).expect("a timeout");
        }
        let (stop, lost) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicU64::new(0)));
        let pump = |input: &UdpSocket, output: &UdpSocket, to: SocketAddrV4| {
            let (input, output) =
                (input.try_clone().expect("a socket"), output.try_clone().expect("a socket"));
            let (stop, lost) = (Arc::clone(&stop), Arc::clone(&lost));
            std::thread::spawn(move || relay(&input, &output, to, faults, &stop, &lost))
        };
        let threads = vec![pump(&front, &back, server), pump(&back, &front, phone)];
        LossyLink { front: SocketAddrV4::new(host, 5060), stop, lost, threads }
    }

    /// The number of datagrams dropped so far.
    pub fn lost(&self) -> u64 {
        self.lost.load(Ordering::Relaxed)
    }
}

impl Drop for LossyLink {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
        self.threads.drain(..).for_each(|thread| drop(thread.join()));
    }
}

fn relay(
    input: &UdpSocket,
    output: &UdpSocket,
    to: SocketAddrV4,
    faults: Faults,
    stop: &AtomicBool,
    lost: &AtomicU64,
) {
    let mut buffer = [0_u8; 65_536];
    let mut count = 0_u64;
    let hits = |every: u64, count: u64| every > 0 && count % every == every - 1;
    while !stop.load(Ordering::Relaxed) {
        let Ok((length, SocketAddr::V4(_))) = input.recv_from(&mut buffer) else { continue };
        if length < 5 {
            continue;
        }
        count += 1;
        if hits(faults.drop_one_in, count) {
            lost.fetch_add(1, Ordering::Relaxed);
            continue;
        }
        let _ = output.send_to(&buffer[..length], to);
        if hits(faults.duplicate_one_in, count) {
            let _ = output.send_to(&buffer[..length], to);
        }
    }
}
