//! Measures the delay that a node adds to audio streams: `tandem-bench streams NODE CALLS SECONDS PID`. One line of JSON.
//!
//! Callers on a trunk from 127.0.0.41 dial +15550100, whose call flow must stream to `ws://127.0.0.41:8765`. Each frame
//! starts with the time at which it was sent. The bot answers each frame with one of its own, and pauses for 0.2 s in
//! every 2 s, as speech does. `PID` is the node's process.

#![allow(
    clippy::print_stdout,
    clippy::indexing_slicing,
    reason = "a benchmark prints its results, and stops on a fault"
)]

use std::net::{SocketAddr, SocketAddrV4, TcpListener, TcpStream, UdpSocket};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{LazyLock, Mutex};
use std::thread::{sleep, spawn};
use std::time::{Duration, Instant};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};
use tandem_test_phones::message::{audio_address, audio_sdp};
use tungstenite::Message;

const HOST: &str = "127.0.0.41";
const FRAME: Duration = Duration::from_millis(20);

static BEGAN: LazyLock<Instant> = LazyLock::new(Instant::now);
static IS_MEASURING: AtomicBool = AtomicBool::new(false);
/// The delays in microseconds, to the bot and to the caller.
static UPSTREAM: Mutex<Vec<u64>> = Mutex::new(Vec::new());
static DOWNSTREAM: Mutex<Vec<u64>> = Mutex::new(Vec::new());
/// The node's RTP address of each call.
static CALLS: Mutex<Vec<SocketAddrV4>> = Mutex::new(Vec::new());

/// A frame that starts with the time. Digits are mu-law octets that pass unchanged.
fn stamped_frame() -> String {
    format!("{:012}{:0148}", BEGAN.elapsed().as_micros(), 0)
}

/// Notes a frame's delay. Silence has no time.
fn note_delay(frame: &[u8], delays: &Mutex<Vec<u64>>) {
    let sent = frame.get(..12).and_then(|digits| str::from_utf8(digits).ok()?.parse().ok());
    if let Some(sent) = sent.filter(|_| IS_MEASURING.load(Ordering::Relaxed)) {
        let delay = BEGAN.elapsed().saturating_sub(Duration::from_micros(sent));
        delays.lock().expect("not poisoned").push(delay.as_micros().try_into().unwrap_or(u64::MAX));
    }
}

fn serve_bot(tcp: TcpStream) {
    tcp.set_nodelay(true).expect("a socket");
    let (mut socket, mut frames) = (tungstenite::accept(tcp).expect("a handshake"), 0);
    while let Ok(message) = socket.read() {
        let rest = message.to_text().ok().and_then(|text| text.split_once(r#""payload":""#));
        let Some((payload, _)) = rest.and_then(|(_, rest)| rest.split_once('"')) else { continue };
        note_delay(&STANDARD.decode(payload).expect("base64"), &UPSTREAM);
        frames += 1;
        if frames % 100 < 90 {
            let media = json!({"event": "media", "media": {"payload": STANDARD.encode(stamped_frame())}});
            let _ = socket.send(Message::text(media.to_string()));
        }
    }
}

/// Sends each call's frames, spread over 20 phases.
fn send_rtp(socket: &UdpSocket) {
    for tick in 0_u32.. {
        sleep((FRAME / 20 * tick).saturating_sub(BEGAN.elapsed()));
        let [_, _, high, low] = (tick / 20).to_be_bytes();
        let header = [&[0x80, 0, high, low][..], &(tick / 20 * 160).to_be_bytes(), &[0, 0, 0, 1]].concat();
        for call in CALLS.lock().expect("not poisoned").iter().skip(tick as usize % 20).step_by(20) {
            socket.send_to(&[&header, stamped_frame().as_bytes()].concat(), call).expect("RTP is sent");
        }
    }
}

fn receive_rtp(socket: &UdpSocket) {
    let mut packet = [0; 172];
    while socket.recv(&mut packet).is_ok() {
        note_delay(&packet[12..], &DOWNSTREAM);
    }
}

/// Places a call, and returns the node's RTP address for it.
fn call(sip: &UdpSocket, node: SocketAddr, number: usize) -> SocketAddrV4 {
    let (local, call_id) =
        (sip.local_addr().expect("an address"), format!("{}-{number}@bench", std::process::id()));
    let send = |method: &str, to: &str, body: &str| {
        let request = format!(
            "{method} sip:+15550100@{node} SIP/2.0\r\nVia: SIP/2.0/UDP {local};branch=z9hG4bK{method}{number}\r\n\
             Max-Forwards: 70\r\nFrom: <sip:+1555020{number:04}@{HOST}>;tag={number}\r\n{to}\r\nCall-ID: {call_id}\r\n\
             CSeq: 1 {method}\r\nContact: <sip:bench@{local}>\r\nContent-Type: application/sdp\r\n\
             Content-Length: {}\r\n\r\n{body}",
            body.len()
        );
        sip.send_to(request.as_bytes(), node).expect("SIP is sent");
    };
    let offer = audio_sdp(format!("{HOST}:40000").parse().expect("an address"), 1, "sendrecv");
    send("INVITE", &format!("To: <sip:+15550100@{node}>"), &offer);
    let mut buffer = [0; 4_096];
    loop {
        let length = sip.recv(&mut buffer).expect("a response");
        let response = String::from_utf8_lossy(&buffer[..length]);
        if response.contains(&format!(" {call_id}")) && !response.starts_with("SIP/2.0 1") {
            assert!(response.starts_with("SIP/2.0 200"), "{response}");
            send("ACK", response.lines().find(|line| line.starts_with("To:")).expect("a To header"), "");
            return audio_address(&response).expect("an SDP answer");
        }
    }
}

/// The CPU time of a process, in seconds.
fn cpu_s(pid: &str) -> f64 {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).expect("the node's process");
    let fields = stat.rsplit_once(") ").expect("a name").1.split(' ');
    fields.skip(11).take(2).map(|ticks| ticks.parse::<f64>().expect("a number")).sum::<f64>() / 100.0
}

fn summary(delays: &Mutex<Vec<u64>>) -> Value {
    let mut delays = delays.lock().expect("not poisoned").clone();
    delays.sort_unstable();
    let ms = |percent: usize| delays[(delays.len() - 1) * percent / 100] as f64 / 1e3;
    json!({"frames": delays.len(), "p50_ms": ms(50), "p99_ms": ms(99), "max_ms": ms(100)})
}

pub(crate) fn main() {
    let arguments: Vec<String> = crate::arguments().collect();
    let [node, calls, seconds, pid] =
        <[String; 4]>::try_from(arguments).expect("usage: streams NODE CALLS SECONDS PID");
    let (calls, seconds): (usize, u32) = (calls.parse().expect("CALLS"), seconds.parse().expect("SECONDS"));
    let bot = TcpListener::bind((HOST, 8765)).expect("the bot's port");
    spawn(move || bot.incoming().flatten().for_each(|tcp| drop(spawn(move || serve_bot(tcp)))));
    let [sip, rtp] = [5060, 40_000].map(|port| UdpSocket::bind((HOST, port)).expect("the callers' ports"));
    sip.set_read_timeout(Some(Duration::from_secs(10))).expect("a timeout");
    let sender = rtp.try_clone().expect("a handle");
    spawn(move || send_rtp(&sender));
    spawn(move || receive_rtp(&rtp));
    for number in 0..calls {
        let address = call(&sip, node.parse().expect("NODE"), number);
        CALLS.lock().expect("not poisoned").push(address);
        sleep(2 * FRAME);
    }
    sleep(Duration::from_secs(3));
    let before = cpu_s(&pid);
    IS_MEASURING.store(true, Ordering::Relaxed);
    sleep(Duration::from_secs(seconds.into()));
    IS_MEASURING.store(false, Ordering::Relaxed);
    let cpu_percent = (cpu_s(&pid) - before) / f64::from(seconds) * 100.0;
    println!(
        "{}",
        json!({"cpu_percent": cpu_percent, "upstream": summary(&UPSTREAM), "downstream": summary(&DOWNSTREAM)})
    );
}
