//! An engine and its phones in two network namespaces, which a veth pair joins.

use std::fs::File;
use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};
use tandem_kernel_relay::Request;
use tandem_kernel_relay::loader::{self, Hook};
use tandem_media::packet::{self, Header};
use tandem_media::plan::{EndId, EndPlan, MediaPlan};
use tandem_transport::dscp::Dscp;
use tandem_transport::rtp::{Engine, EventReceiver, RtpConfig, Session};

pub(super) const A: EndId = EndId(0);
pub(super) const B: EndId = EndId(1);
const TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Debug, Clone, Copy)]
pub(super) struct Setup {
    /// `None` relays in userspace.
    pub(super) hook: Option<Hook>,
    pub(super) is_ipv6: bool,
    /// The phones leave their checksums to the interface. The node never does, so the phones verify them.
    pub(super) offloads: bool,
}

pub(super) const KERNEL: Setup = Setup { hook: Some(Hook::Clsact), is_ipv6: false, offloads: false };

struct Namespace(String);

impl Namespace {
    fn new() -> Namespace {
        static LAST: AtomicU32 = AtomicU32::new(0);
        let name = format!("tandem-rtp-{}-{}", std::process::id(), LAST.fetch_add(1, Ordering::Relaxed));
        assert!(Command::new("ip").args(["netns", "add", &name]).status().unwrap().success());
        Namespace(name)
    }

    fn shell(&self, script: &str) -> String {
        let output =
            Command::new("ip").args(["netns", "exec", &self.0, "sh", "-ec", script]).output().unwrap();
        assert!(output.status.success(), "{script}: {}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).unwrap()
    }

    fn spawn<T: Send + 'static>(&self, work: impl FnOnce() -> T + Send + 'static) -> JoinHandle<T> {
        let file = File::open(format!("/run/netns/{}", self.0)).unwrap();
        thread::spawn(move || {
            move_into_link_name_space(file.as_fd(), Some(LinkNameSpaceType::Network)).unwrap();
            work()
        })
    }
}

impl Drop for Namespace {
    fn drop(&mut self) {
        let _ = Command::new("ip").args(["netns", "del", &self.0]).status();
    }
}

pub(super) struct Rig {
    pub(super) engine: Engine,
    pub(super) events: EventReceiver,
    pub(super) session: Session,
    pub(super) alice: UdpSocket,
    pub(super) bob: UdpSocket,
    pub(super) lease_ms: Arc<AtomicU64>,
    pub(super) loader: Option<(UnixStream, JoinHandle<()>)>,
    sent: u64,
    setup: Setup,
    node: Namespace,
    phones: Namespace,
}

impl Rig {
    /// `None` without root.
    pub(super) fn new(setup: Setup) -> Option<Rig> {
        if !rustix::process::geteuid().is_root() {
            eprintln!("skipped: RTP in the kernel needs root");
            return None;
        }
        let (node, phones) = (Namespace::new(), Namespace::new());
        node.shell(&format!(
            "ip link add eth0 type veth peer name eth0 netns {}; ethtool -K eth0 tx off
             ip address add 10.9.0.1/24 dev eth0; ip address add fd09::1/64 dev eth0 nodad; ip link set eth0 up",
            phones.0
        ));
        phones.shell(&format!(
            "ethtool -K eth0 tx {}; ip link set eth0 up; for host in 2 3 4; do
             ip address add 10.9.0.$host/24 dev eth0; ip address add fd09::$host/64 dev eth0 nodad; done",
            if setup.offloads { "on" } else { "off" }
        ));
        let listen = host(setup, 1);
        let start = move || {
            let (ports, media_timeout) = (20_000..=20_019, Duration::from_secs(2));
            let config = RtpConfig {
                listen,
                advertise: listen,
                listen_ipv6: None,
                ports,
                workers: 1,
                media_timeout,
                identity: [7; 32],
            };
            let (engine, events) = Engine::start(config).unwrap();
            engine.set_dscp(Dscp::EF);
            (engine.open(2).unwrap(), engine, events)
        };
        let (session, engine, events) = node.spawn(start).join().unwrap();
        let (alice, bob) = (phone(&phones, setup, 2), phone(&phones, setup, 3));
        let lease_ms = Arc::new(AtomicU64::new(60_000));
        let mut rig =
            Rig { engine, events, session, alice, bob, lease_ms, loader: None, sent: 0, setup, node, phones };
        rig.loader = setup.hook.map(|hook| rig.start_loader(hook));
        rig.session.apply(rig.bridge()).unwrap();
        Some(rig)
    }

    pub(super) fn start_loader(&self, hook: Hook) -> (UnixStream, JoinHandle<()>) {
        let (ours, theirs) = UnixStream::pair().unwrap();
        let loader = self.node.spawn(move || loader::serve(&theirs, hook).unwrap());
        let (ipv4, ipv6) = match host(self.setup, 1) {
            IpAddr::V4(address) => (Some(address), None),
            IpAddr::V6(address) => (None, Some(address)),
        };
        let maps = Request { ports: 20_000..=20_019, ipv4, ipv6, has_loopback: false }.ask(&ours).unwrap();
        let lease_ms = Arc::clone(&self.lease_ms);
        let lease = move || Duration::from_millis(lease_ms.load(Ordering::SeqCst));
        self.engine.use_kernel(&maps, Arc::new(lease)).unwrap();
        (ours, loader)
    }

    pub(super) fn bridge(&self) -> MediaPlan {
        let end = |id, phone: &UdpSocket| EndPlan::symmetric(id, phone.local_addr().ok());
        MediaPlan::bridge(end(A, &self.alice), end(B, &self.bob))
    }

    /// A further socket on host 2 (Alice's), 3 (Bob's) or 4.
    pub(super) fn phone(&self, number: u8) -> UdpSocket {
        phone(&self.phones, self.setup, number)
    }

    pub(super) fn at_node(&self, script: &str) -> String {
        self.node.shell(script)
    }

    pub(super) fn at_phones(&self, script: &str) -> String {
        self.phones.shell(script)
    }

    pub(super) fn local(&self, end: EndId) -> SocketAddr {
        self.session.local_rtp(end).unwrap()
    }

    /// Sends a datagram, and waits until the engine has counted it. `None` is the end's own phone.
    pub(super) async fn send(&mut self, end: EndId, from: Option<&UdpSocket>, datagram: &[u8]) {
        let from = from.unwrap_or(if end == A { &self.alice } else { &self.bob });
        from.send_to(datagram, self.local(end)).unwrap();
        self.sent += 1;
        let began = Instant::now();
        while self.engine.counters().received < self.sent {
            assert!(began.elapsed() < TIMEOUT, "datagram {} is lost", self.sent);
            self.session.counters().await;
        }
    }
}

fn host(setup: Setup, number: u8) -> IpAddr {
    let text = if setup.is_ipv6 { format!("fd09::{number}") } else { format!("10.9.0.{number}") };
    text.parse().unwrap()
}

fn phone(phones: &Namespace, setup: Setup, number: u8) -> UdpSocket {
    let socket = phones.spawn(move || UdpSocket::bind((host(setup, number), 0))).join().unwrap().unwrap();
    socket.set_read_timeout(Some(TIMEOUT)).unwrap();
    rustix::net::sockopt::set_socket_recv_buffer_size_force(&socket, 8 << 20).unwrap();
    socket
}

pub(super) fn header(sequence: u16) -> Header {
    Header { marker: false, payload_type: 8, sequence, timestamp: u32::from(sequence) * 160, ssrc: 0x1111 }
}

/// The payload tells the packets apart.
pub(super) fn packet(header: Header, octets: usize) -> Vec<u8> {
    let mut packet = vec![0x80; 12];
    packet::write(header, &mut packet);
    packet.extend(header.sequence.to_be_bytes().into_iter().cycle().take(octets));
    packet
}

/// The next RTP packet, with its payload and source.
pub(super) fn receive(phone: &UdpSocket) -> (Header, Vec<u8>, SocketAddr) {
    let mut buffer = [0; 2048];
    let (len, from) = phone.recv_from(&mut buffer).expect("a packet arrives");
    (packet::read(&buffer[..len]).unwrap(), buffer[12..len].to_vec(), from)
}
