//! The phones' RTP. Each phone has a UDP socket and sends 20 ms G.711 packets that carry a send time and a counter. The
//! receiver measures loss, delay and gaps.
//!
//! One thread sends on a 1 ms clock and one receives. Except for SRTP keys, they share only atomics. Both ends of every
//! stream are in this process, so they use the same clock.

pub mod browser;
mod receive;

use crate::arrival;
use crate::histogram::Histogram;
use crate::lag::Lag;
use crate::monitor::{AUDIBLE_MS, Monitor};
use browser::{BrowserEvent, Browsers, IceRemote};
use receive::Receiver;
use std::io;
use std::net::{Ipv4Addr, SocketAddrV4, UdpSocket};
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, mpsc};
use std::thread;
use std::time::{Duration, Instant};
use tandem_media::srtp::Srtp;

const PACKET_MS: usize = 20;
const HEADER: usize = 12;
const PACKET: usize = HEADER + 160;
/// Four quiet G.711 samples that tell a phone's packet from music, a prompt or a mix.
const SIGNATURE: [u8; 4] = [0xf1, 0x72, 0xf3, 0x74];
/// The most bytes that SRTP adds to a packet.
const SRTP_OVERHEAD: usize = 16;

/// One phone's RTP socket.
pub(crate) struct Side {
    socket: UdpSocket,
    address: SocketAddrV4,
    /// The destination's IPv4 address and port, packed. 0 means that the phone does not send.
    to: AtomicU64,
    /// When the phone's latest call began, in nanoseconds since the base time.
    call_began_at: AtomicU64,
    /// When the phone last received a packet or started to send, in nanoseconds since the base time.
    last_received_at: AtomicU64,
    /// The phone uses WebRTC and never sends unencrypted RTP.
    is_browser: AtomicBool,
    keys: Mutex<Option<Srtp>>,
}

impl Side {
    fn new(socket: UdpSocket, address: SocketAddrV4) -> io::Result<Side> {
        socket.set_nonblocking(true)?;
        arrival::enable(&socket)?;
        Ok(Side {
            socket,
            address,
            to: AtomicU64::new(0),
            call_began_at: AtomicU64::new(0),
            last_received_at: AtomicU64::new(0),
            is_browser: AtomicBool::new(false),
            keys: Mutex::new(None),
        })
    }

    /// Returns whether the phone was in a call before.
    fn set_destination(&self, to: Option<SocketAddrV4>, now: u64) -> bool {
        let packed = to.map_or(0, |to| (u64::from(u32::from(*to.ip())) << 16) | u64::from(to.port()));
        let was_in_call = self.call().is_some();
        if !was_in_call && packed != 0 {
            self.call_began_at.store(now, Ordering::Relaxed);
            self.last_received_at.store(now, Ordering::Relaxed);
        }
        // The receiver must not see the new call with the start of the previous one.
        self.to.store(packed, Ordering::Release);
        was_in_call
    }

    /// The start of the phone's call, if it is in one.
    fn call(&self) -> Option<u64> {
        (self.to.load(Ordering::Acquire) != 0).then(|| self.call_began_at.load(Ordering::Relaxed))
    }
}

/// Receive statistics since the last reset.
#[derive(Debug, Clone, Default)]
pub struct Report {
    /// Packets received.
    pub received: u64,
    /// Packets missing between the first and the last received, all streams.
    pub lost: u64,
    /// Packets received twice or out of order.
    pub late: u64,
    /// Datagrams that the other phone of the call has not sent.
    pub foreign: u64,
    /// Those of the foreign packets that a phone of another call has sent.
    pub crossed: u64,
    /// Phones that are in a call and received nothing.
    pub silent: u64,
    /// Phones with a gap above 100 ms.
    pub gaps_100_ms: u64,
    /// One-way delay, from the send system call to the kernel's receive timestamp.
    pub delay: Histogram,
    /// The longest gap of each phone.
    pub gap: Histogram,
    /// The phones' own lag.
    pub lag: Lag,
}

impl Report {
    /// The report as JSON.
    pub fn json(&self) -> serde_json::Value {
        serde_json::json!({
            "received": self.received, "lost": self.lost, "late": self.late, "foreign": self.foreign,
            "silent": self.silent, "delay_ms": self.delay.json(), "longest_gap_ms": self.gap.json(),
            "gaps_100_ms": self.gaps_100_ms, "crossed": self.crossed,
        })
    }
}

pub(crate) enum Command {
    Reset,
    Report(mpsc::Sender<Report>),
}

/// All RTP sockets and their threads.
pub struct Media {
    sides: Arc<Vec<Side>>,
    commands: mpsc::Sender<Command>,
    browser_events: mpsc::Sender<BrowserEvent>,
    base: Instant,
    monitor: Option<Monitor>,
    /// How late the send thread has sent its packets since the last reset.
    send_lag: Arc<Mutex<Histogram>>,
    stop: Arc<AtomicBool>,
    threads: Vec<thread::JoinHandle<()>>,
}

impl Media {
    /// Opens `count` sockets at `ip`, on even ports from `port`, and starts the threads.
    ///
    /// # Errors
    /// Fails if there are not enough free ports, or if epoll is unavailable.
    pub fn open(ip: Ipv4Addr, port: u16, count: usize, monitor: Option<Monitor>) -> io::Result<Media> {
        let mut sides = Vec::with_capacity(count);
        for port in (port..u16::MAX).step_by(2) {
            if sides.len() == count {
                break;
            }
            let address = SocketAddrV4::new(ip, port);
            let Ok(socket) = UdpSocket::bind(address) else { continue };
            sides.push(Side::new(socket, address)?);
        }
        if sides.len() < count {
            return Err(io::Error::other("not enough free ports for the phones' media"));
        }
        let sides = Arc::new(sides);
        let stop = Arc::new(AtomicBool::new(false));
        let base = Instant::now();
        let run = RUNS.fetch_add(1, Ordering::Relaxed);
        let (commands, inbox) = mpsc::channel();
        let (browsers, browser_events) = Browsers::new(Arc::clone(&sides))?;
        let receiver =
            Receiver::new(Arc::clone(&sides), inbox, browser_events.clone(), (base, run), monitor.clone())?;
        let send_lag = Arc::new(Mutex::default());
        let threads = vec![
            thread::spawn({
                let stop = Arc::clone(&stop);
                move || browsers.run(&stop)
            }),
            thread::spawn({
                let stop = Arc::clone(&stop);
                move || receiver.run(&stop)
            }),
            thread::spawn({
                let (sides, stop, monitor) = (Arc::clone(&sides), Arc::clone(&stop), monitor.clone());
                let lag = Arc::clone(&send_lag);
                move || send(&sides, &stop, (base, run), &lag, monitor.as_ref())
            }),
        ];
        Ok(Media { sides, commands, browser_events, base, monitor, send_lag, stop, threads })
    }

    /// The address of a phone's socket, for its SDP.
    pub fn address(&self, side: usize) -> Option<SocketAddrV4> {
        Some(self.sides.get(side)?.address)
    }

    /// Starts ICE and DTLS for a WebRTC phone. The phone sends media once the handshake has produced keys.
    pub fn start_ice(&self, index: usize, remote: IceRemote) {
        if let Some(side) = self.sides.get(index) {
            side.is_browser.store(true, Ordering::Relaxed);
            let _ = self.browser_events.send(BrowserEvent::RemoteSdp(index, remote));
        }
    }

    /// Sets the destination of a phone's RTP. `None` stops sending.
    pub fn set_destination(&self, index: usize, to: Option<SocketAddrV4>) {
        let Some(side) = self.sides.get(index) else { return };
        let was_in_call = side.set_destination(to, nanos(self.base));
        if let (Some(monitor), true, None) = (&self.monitor, was_in_call, to) {
            let since = self.base + Duration::from_nanos(side.last_received_at.load(Ordering::Relaxed));
            monitor.record_silence(index, since, Instant::now());
        }
    }

    /// The number of phones that are in a call and currently receive audio.
    pub fn audible(&self) -> usize {
        let now = nanos(self.base);
        let in_call = self.sides.iter().filter(|side| side.to.load(Ordering::Relaxed) != 0);
        let is_receiving = |side: &&Side| {
            now.saturating_sub(side.last_received_at.load(Ordering::Relaxed)) <= AUDIBLE_MS * 1_000_000
        };
        in_call.filter(is_receiving).count()
    }

    /// Resets the receive statistics.
    pub fn reset(&self) {
        let _ = self.commands.send(Command::Reset);
        *lock(&self.send_lag) = Histogram::default();
    }

    /// The receive statistics since the last reset.
    pub fn report(&self) -> Report {
        let (reply, report) = mpsc::channel();
        let _ = self.commands.send(Command::Report(reply));
        let mut report = report.recv_timeout(Duration::from_secs(5)).unwrap_or_default();
        report.lag.send = lock(&self.send_lag).clone();
        report
    }
}

impl Drop for Media {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
        for thread in self.threads.drain(..) {
            let _ = thread.join();
        }
    }
}

fn lock(lag: &Mutex<Histogram>) -> MutexGuard<'_, Histogram> {
    lag.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Numbers the runs in this process, so that a phone recognises a misrouted packet from another run too.
static RUNS: AtomicU32 = AtomicU32::new(0);

/// The sender ID, which identifies the run and the phone.
fn sender(run: u32, side: usize) -> u32 {
    (run << 16) | (u32::try_from(side).unwrap_or(u32::MAX) & 0xffff)
}

fn nanos(base: Instant) -> u64 {
    nanos_at(base, Instant::now())
}

fn nanos_at(base: Instant, at: Instant) -> u64 {
    u64::try_from(at.saturating_duration_since(base).as_nanos()).unwrap_or(u64::MAX)
}

/// The send loop. Each millisecond, one twentieth of the phones send a packet.
fn send(
    sides: &[Side],
    stop: &AtomicBool,
    (base, run): (Instant, u32),
    lag: &Mutex<Histogram>,
    monitor: Option<&Monitor>,
) {
    let mut counters = vec![0_u32; sides.len()];
    let mut tick = 0_usize;
    let began = Instant::now();
    let mut woken = began;
    while !stop.load(Ordering::Relaxed) {
        let at = began + Duration::from_millis(tick as u64);
        thread::sleep(at.saturating_duration_since(Instant::now()));
        if let Some(monitor) = monitor {
            monitor.record_sender_pause(std::mem::replace(&mut woken, Instant::now()).elapsed());
        }
        for (index, (side, counter)) in
            sides.iter().zip(&mut counters).enumerate().skip(tick % PACKET_MS).step_by(PACKET_MS)
        {
            let to = side.to.load(Ordering::Relaxed);
            if to == 0 {
                continue;
            }
            lock(lag).add_duration(at.elapsed());
            *counter = counter.wrapping_add(1);
            let to = SocketAddrV4::new(Ipv4Addr::from(low_32(to >> 16)), low_16(to));
            let packet = packet(sender(run, index), *counter, base);
            if !side.is_browser.load(Ordering::Relaxed) {
                let _ = side.socket.send_to(&packet, to);
            } else if let Ok(mut keys) = side.keys.lock()
                && let Some(keys) = &mut *keys
            {
                let mut encrypted = [0; PACKET + SRTP_OVERHEAD];
                let len = keys.protect(&packet, &mut encrypted).unwrap_or_default();
                let _ = side.socket.send_to(encrypted.get(..len).unwrap_or_default(), to);
            }
        }
        tick += 1;
    }
}

#[expect(clippy::cast_possible_truncation, reason = "the low half is wanted")]
fn low_32(value: u64) -> u32 {
    value as u32
}

#[expect(clippy::cast_possible_truncation, reason = "the low part is wanted")]
fn low_16(value: u64) -> u16 {
    value as u16
}

/// Builds a PCMU packet (RFC 3550 section 5.1). The payload has the send time, the sender ID, the counter and the
/// signature, followed by silence.
fn packet(sender: u32, counter: u32, base: Instant) -> [u8; PACKET] {
    let now = nanos(base);
    let mut bytes = [0xff_u8; PACKET];
    let fields = [0x80, 0]
        .into_iter()
        .chain(low_16(u64::from(counter)).to_be_bytes())
        .chain(counter.wrapping_mul(160).to_be_bytes())
        .chain(sender.wrapping_add(1).to_be_bytes())
        .chain(now.to_be_bytes())
        .chain(sender.to_be_bytes())
        .chain(counter.to_be_bytes())
        .chain(SIGNATURE);
    bytes.iter_mut().zip(fields).for_each(|(byte, field)| *byte = field);
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_phones_exchange_rtp_directly_without_loss() {
        let media = Media::open(Ipv4Addr::new(127, 0, 0, 1), 42_000, 2, None).unwrap();
        media.set_destination(0, media.address(1));
        media.set_destination(1, media.address(0));
        let deadline = Instant::now() + Duration::from_secs(5);
        while media.report().received < 20 && Instant::now() < deadline {
            thread::sleep(Duration::from_millis(10));
        }
        let report = media.report();
        assert!(report.received >= 20, "{report:?}");
        assert_eq!((report.lost, report.foreign, report.silent), (0, 0, 0));
        assert!(report.lag.send.count() >= 20 && report.lag.receive.count() >= 20, "{report:?}");
    }
}
