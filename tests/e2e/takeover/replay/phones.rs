//! A scenario's devices on UDP sockets. A thread carries their SIP and RTP.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::Write as _;
use std::net::{SocketAddr, UdpSocket};
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};

use tandem_chaos::calls::devices::{Datagram, Devices, Network};
use tandem_chaos::calls::scenario::{Party, Setup};
use tandem_chaos::calls::system::Observation;

use super::rtp::{Rtp, bind};
use super::tones::{self, Probe};
use crate::support::{SOON, eventually};

const FRAME_MS: u64 = 20;
/// After a stall, the devices send at most this much audio at once.
const BURST_MS: u64 = 100;
/// The length of a probe's tones, and the time that they get to arrive.
const TONE_FRAMES: u32 = 20;
const TAIL_FRAMES: u32 = 6;
pub(super) const PROBE_MS: u64 = (TONE_FRAMES + TAIL_FRAMES) as u64 * FRAME_MS;
/// Signalling is over after this long without a message.
const QUIET_MS: u64 = 300;

struct Wired {
    devices: Devices,
    sockets: BTreeMap<SocketAddr, UdpSocket>,
    rtp: Rtp,
    started: Instant,
    next_frame_ms: u64,
    /// The time of the last SIP message other than a ping.
    signalled_ms: u64,
    trace: File,
}

pub(super) struct Phones {
    wired: Arc<Mutex<Wired>>,
    /// All probes so far.
    pub(super) probes: Vec<Probe>,
}

impl Wired {
    fn now_ms(&self) -> u64 {
        self.started.elapsed().as_millis().try_into().expect("a short test")
    }

    fn note(&mut self, text: &str) {
        let line = format!("{:>6} {:.3} {text}\n", self.now_ms(), jiff::Timestamp::now());
        self.trace.write_all(line.as_bytes()).expect("a writable log");
    }

    fn note_datagram(&mut self, Datagram { from, to, message }: &Datagram) {
        if message.method().as_str() != "OPTIONS" {
            self.signalled_ms = self.now_ms();
            let text = String::from_utf8_lossy(message.bytes()).replace("\r\n", " | ");
            self.note(&format!("{} > {} {text}", from.ip(), to.ip()));
        }
    }

    fn poll(&mut self) {
        let (now_ms, mut arrived, mut buffer) = (self.now_ms(), Vec::new(), [0; 8_192]);
        for (address, socket) in &self.sockets {
            while let Ok((length, from)) = socket.recv_from(&mut buffer) {
                arrived.extend(Datagram::parse(from, *address, &buffer[..length]));
            }
        }
        for datagram in arrived {
            self.note_datagram(&datagram);
            self.devices.receive(now_ms, &datagram);
        }
        self.devices.handle_timeout(now_ms);
        self.flush();
        self.next_frame_ms = self.next_frame_ms.max(now_ms.saturating_sub(BURST_MS));
        while self.next_frame_ms <= now_ms {
            self.next_frame_ms += FRAME_MS;
            self.rtp.tick(&self.devices.streams());
        }
    }

    fn flush(&mut self) {
        for datagram in self.devices.take_datagrams() {
            self.note_datagram(&datagram);
            assert!(datagram.to.ip().is_loopback(), "a Contact names {}", datagram.to);
            self.sockets[&datagram.from]
                .send_to(datagram.message.bytes(), datagram.to)
                .expect("a message is sent");
        }
        self.devices.take_digits().iter().for_each(|digits| self.rtp.press(digits));
    }
}

impl Phones {
    /// `trace` gets each SIP message.
    pub(super) fn start(setup: &Setup, network: &Network, trace: &Path) -> Phones {
        let own = Party::all().into_iter().map(|party| network.address_of(party));
        let addresses: BTreeSet<SocketAddr> =
            own.chain(network.carrier(1)).chain(network.carrier(2)).collect();
        let wired = Arc::new(Mutex::new(Wired {
            devices: Devices::new(setup, network),
            sockets: addresses.into_iter().map(|address| (address, bind(address))).collect(),
            rtp: Rtp::default(),
            started: Instant::now(),
            next_frame_ms: 0,
            signalled_ms: 0,
            trace: File::create(trace).expect("a log"),
        }));
        let shared = Arc::downgrade(&wired);
        std::thread::spawn(move || {
            while let Some(wired) = shared.upgrade() {
                wired.lock().expect("the test runs").poll();
                std::thread::sleep(Duration::from_millis(4));
            }
        });
        Phones { wired, probes: Vec::new() }
    }

    fn lock(&self) -> MutexGuard<'_, Wired> {
        self.wired.lock().expect("the devices run")
    }

    pub(super) fn now_ms(&self) -> u64 {
        self.lock().now_ms()
    }

    pub(super) fn note(&self, text: &str) {
        self.lock().note(text);
    }

    /// Uses the devices at the present time, and sends what follows.
    pub(super) fn with<T>(&self, act: impl FnOnce(&mut Devices, u64) -> T) -> T {
        let mut wired = self.lock();
        let now_ms = wired.now_ms();
        let result = act(&mut wired.devices, now_ms);
        wired.flush();
        result
    }

    pub(super) fn await_digits(&self) {
        while self.lock().rtp.is_sending_digits() {
            std::thread::sleep(Duration::from_millis(FRAME_MS));
        }
    }

    /// The time of the last message, if no device waits for a node and that message is not recent.
    pub(super) fn quiet_since_ms(&self) -> Option<u64> {
        let wired = self.lock();
        let is_quiet = !wired.devices.is_waiting() && wired.signalled_ms + QUIET_MS <= wired.now_ms();
        is_quiet.then_some(wired.signalled_ms)
    }

    /// Lets each connected user send a tone.
    pub(super) fn probe(&mut self) {
        let used: usize = self.probes.iter().map(|probe| probe.tones.len()).sum();
        let mut wired = self.lock();
        let users = wired.devices.streams().into_iter().filter(|line| line.relays_to.is_none());
        let users: BTreeSet<Party> = users.map(|line| line.party).collect();
        let tones: BTreeMap<Party, u16> = users.into_iter().zip(tones::voices().cycle().skip(used)).collect();
        wired.note(&format!("probe {tones:?}"));
        wired.rtp.forget_audio();
        wired.rtp.tones.clone_from(&tones);
        drop(wired);
        self.probes.push(Probe { wall_ms: jiff::Timestamp::now().as_millisecond(), tones });
        self.await_frames(TONE_FRAMES);
        self.lock().rtp.tones.clear();
        self.await_frames(TAIL_FRAMES);
    }

    fn await_frames(&self, count: u32) {
        let until = self.lock().rtp.frames + count;
        eventually(SOON, "the devices send RTP", || (self.lock().rtp.frames >= until).then_some(()));
    }

    /// The devices' view, with the audio of the last probe.
    pub(super) fn observe(&self) -> Observation {
        let mut wired = self.lock();
        let mut seen = wired.devices.observe();
        if let Some(probe) = self.probes.last() {
            wired.rtp.listen(&wired.devices.streams(), &probe.tones, &mut seen);
        }
        seen
    }
}
