//! Measures the cost of relaying: `cargo run --release -p tandem-transport --example relay_load -- CALLS SECONDS
//! WORKERS MODE`. MODE is `worker`, `kernel` (as root), `direct`, which has no relay, or `g722`, in which one phone of
//! each call has G.722. The transcoder destroys the send times, so `g722` has no delay figures.
//!
//! Two phones per call send G.711 every 20 ms through an engine in this process. The program prints the CPU time of the
//! media workers and of the sender per packet, the loss, and the delay from the send at one phone to the read at the
//! other. The kernel forwards on the sender's time, so a packet costs what both times exceed those of `direct` by.

#![allow(clippy::print_stdout, reason = "a benchmark prints its results")]

use std::fs;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, UdpSocket};
use std::os::unix::net::UnixStream;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use rtp_rs::RtpPacketBuilder;
use rustix::buffer::spare_capacity;
use rustix::event::{Timespec, epoll};
use tandem_kernel_relay::Request;
use tandem_kernel_relay::loader::{self, Hook};
use tandem_media::plan::{EndId, EndPlan, MediaPlan, PayloadType, ProcessorPlan};
use tandem_transport::rtp::{Engine, RtpConfig, Session};

/// Send times are spread over this many phases of the 20 ms interval, so that the phones are not synchronized.
const PHASES: usize = 20;
const WORKER_PREFIX: &str = "rtp-";
const LISTEN: Ipv4Addr = Ipv4Addr::new(127, 0, 5, 1);
const SENDER: &str = "sender";

struct Phone {
    socket: UdpSocket,
    relay: SocketAddr,
    payload_type: u8,
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let mut arguments = std::env::args().skip(1);
    let calls: usize = arguments.next().map_or(Ok(400), |text| text.parse())?;
    let seconds: u64 = arguments.next().map_or(Ok(10), |text| text.parse())?;
    let workers: usize = arguments.next().map_or(Ok(1), |text| text.parse())?;
    let mode = arguments.next().unwrap_or_else(|| "worker".to_owned());
    let listen = IpAddr::from(LISTEN);
    let media_timeout = Duration::from_secs(60);
    let config = RtpConfig {
        listen,
        advertise: listen,
        listen_ipv6: None,
        ports: 20_000..=29_999,
        workers,
        media_timeout,
        identity: [7; 32],
    };
    let (engine, _events) = Engine::start(config)?;
    let _loader = (mode == "kernel").then(|| use_kernel(&engine)).transpose()?;
    let (mut phones, mut sessions) = (Vec::new(), Vec::new());
    for _ in 0..calls {
        let (session, mut pair) = call(&engine, mode == "g722")?;
        if let ("direct", [a, b]) = (mode.as_str(), &mut pair) {
            (a.relay, b.relay) = (b.socket.local_addr()?, a.socket.local_addr()?);
        }
        sessions.push(session);
        phones.extend(pair);
    }
    let phones: Arc<[Phone]> = phones.into();
    let began = Instant::now();
    let (stop, sent) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicU64::new(0)));
    let sender = {
        let (phones, stop, sent) = (Arc::clone(&phones), Arc::clone(&stop), Arc::clone(&sent));
        thread::Builder::new().name(SENDER.to_owned()).spawn(move || send(&phones, began, &stop, &sent))?
    };
    let receiver = {
        let (phones, stop) = (Arc::clone(&phones), Arc::clone(&stop));
        thread::spawn(move || receive(&phones, began, &stop))
    };
    thread::sleep(Duration::from_secs(1));
    let reading =
        || Ok::<_, std::io::Error>([cpu_ns(WORKER_PREFIX)?, cpu_ns(SENDER)?, sent.load(Ordering::SeqCst)]);
    let before = reading()?;
    thread::sleep(Duration::from_secs(seconds));
    let after = reading()?;
    let [worker_ns, sender_ns, packets] = [after[0] - before[0], after[1] - before[1], after[2] - before[2]];
    stop.store(true, Ordering::SeqCst);
    sender.join().map_err(|_| "the sender failed")?;
    let mut delays_us = receiver.join().map_err(|_| "the receiver failed")??;
    delays_us.sort_unstable();
    let at = |per_mille: usize| delays_us.get(delays_us.len() * per_mille / 1000).copied().unwrap_or(0);
    println!("calls {calls}, workers {workers}, {mode}: {} packets/s", packets / seconds);
    let per_packet_us = |ns: u64| ns as f64 / 1e3 / packets as f64;
    println!(
        "CPU, us a packet: workers {:.2}, sender {:.2}",
        per_packet_us(worker_ns),
        per_packet_us(sender_ns)
    );
    println!("sent {}, received {}", sent.load(Ordering::SeqCst), delays_us.len());
    if mode != "g722" {
        println!("added delay p50 {} us, p99 {} us, max {} us", at(500), at(990), at(999));
    }
    Ok(())
}

/// The programs stay attached while the result lives.
fn use_kernel(engine: &Engine) -> Result<UnixStream, Box<dyn std::error::Error>> {
    let (ours, theirs) = UnixStream::pair()?;
    thread::spawn(move || loader::serve(&theirs, Hook::of_this_kernel()));
    let request = Request { ports: 20_000..=29_999, ipv4: Some(LISTEN), ipv6: None, has_loopback: true };
    engine.use_kernel(&request.ask(&ours)?, Arc::new(|| Duration::MAX))?;
    Ok(ours)
}

fn call(engine: &Engine, is_transcoded: bool) -> Result<(Session, [Phone; 2]), Box<dyn std::error::Error>> {
    let session = engine.open(2)?;
    let phone = |end| -> Result<Phone, Box<dyn std::error::Error>> {
        let socket = UdpSocket::bind((IpAddr::from([127, 0, 6, 1]), 0))?;
        socket.set_nonblocking(true)?;
        let payload_type = if is_transcoded && end == 1 { 9 } else { 8 };
        Ok(Phone { socket, payload_type, relay: session.local_rtp(EndId(end)).ok_or("no such end")? })
    };
    let (a, b) = (phone(0)?, phone(1)?);
    let end = |n, phone: &Phone| {
        Ok::<_, std::io::Error>(EndPlan::symmetric(EndId(n), Some(phone.socket.local_addr()?)))
    };
    let mut plan = MediaPlan::bridge(end(0, &a)?, end(1, &b)?);
    if is_transcoded {
        for ((end, (number, name)), to) in plan.ends.iter_mut().zip([(8, "PCMA"), (9, "G722")]).zip([1, 0]) {
            end.payloads = vec![PayloadType::new(number, name, 8_000)];
            plan.processors.push(ProcessorPlan::Transcoder { from: end.end, to: EndId(to) });
        }
    }
    session.apply(plan)?;
    Ok((session, [a, b]))
}

/// The same number of phones has each phase. The shift by the group mixes the two kinds of phone in each.
fn phase(phone: usize) -> usize {
    (phone + phone / PHASES) % PHASES
}

fn send(phones: &[Phone], began: Instant, stop: &AtomicBool, sent: &AtomicU64) {
    let mut payload = [0xd5; 160];
    for tick in 0u32.. {
        if stop.load(Ordering::Relaxed) {
            break;
        }
        let due = began + Duration::from_millis(u64::from(tick));
        thread::sleep(due.saturating_duration_since(Instant::now()));
        let sequence = tick / 20;
        for (n, phone) in phones.iter().enumerate().filter(|(n, _)| phase(*n) == tick as usize % PHASES) {
            let now_us = began.elapsed().as_micros() as u64;
            payload[..8].copy_from_slice(&now_us.to_be_bytes());
            let packet = RtpPacketBuilder::new()
                .payload_type(phone.payload_type)
                .ssrc(n as u32)
                .sequence((sequence as u16).into())
                .timestamp(sequence.wrapping_mul(160))
                .payload(&payload)
                .build();
            if packet.is_ok_and(|packet| phone.socket.send_to(&packet, phone.relay).is_ok()) {
                sent.fetch_add(1, Ordering::Relaxed);
            }
        }
    }
}

/// Returns the delay of every received packet.
fn receive(phones: &[Phone], began: Instant, stop: &AtomicBool) -> std::io::Result<Vec<u32>> {
    let epoll = epoll::create(epoll::CreateFlags::CLOEXEC)?;
    for (n, phone) in phones.iter().enumerate() {
        epoll::add(&epoll, &phone.socket, epoll::EventData::new_u64(n as u64), epoll::EventFlags::IN)?;
    }
    let mut ready = Vec::with_capacity(256);
    let mut delays_us = Vec::new();
    let mut buffer = [0; 2048];
    let wait = Timespec { tv_sec: 0, tv_nsec: 100_000_000 };
    while !stop.load(Ordering::Relaxed) {
        ready.clear();
        epoll::wait(&epoll, spare_capacity(&mut ready), Some(&wait))?;
        for event in &ready {
            let Some(phone) = phones.get(event.data.u64() as usize) else { continue };
            let Ok((len, _)) = phone.socket.recv_from(&mut buffer) else { continue };
            if let Some(stamp) = buffer.get(12..len).and_then(<[u8]>::first_chunk) {
                let now_us = began.elapsed().as_micros() as u64;
                delays_us.push(now_us.saturating_sub(u64::from_be_bytes(*stamp)) as u32);
            }
        }
    }
    Ok(delays_us)
}

/// The CPU time that the threads with such a name have used so far, by the scheduler's clock.
fn cpu_ns(prefix: &str) -> std::io::Result<u64> {
    let mut total = 0;
    for task in fs::read_dir("/proc/self/task")? {
        let path = task?.path();
        if fs::read_to_string(path.join("comm"))?.starts_with(prefix) {
            let times = fs::read_to_string(path.join("schedstat"))?;
            total += times.split(' ').next().and_then(|ns| ns.parse::<u64>().ok()).unwrap_or(0);
        }
    }
    Ok(total)
}
