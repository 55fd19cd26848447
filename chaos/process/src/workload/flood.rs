//! A flood of unauthenticated INVITEs, as from a SIP scanner. Each INVITE is a new call from one of many source ports.

use std::net::{Ipv4Addr, SocketAddrV4, UdpSocket};
use std::time::{Duration, Instant};

use crate::world::content::TOWN;

const PORTS: usize = 64;
/// INVITEs sent between two pauses.
const BURST: u32 = 20;

/// Sends INVITEs for `duration`.
pub(crate) fn unauthenticated_flood(host: Ipv4Addr, to: SocketAddrV4, per_second: f64, duration: Duration) {
    let sockets: Vec<UdpSocket> = (0..PORTS).filter_map(|_| UdpSocket::bind((host, 0)).ok()).collect();
    let began = Instant::now();
    let mut sent = 0_u32;
    while began.elapsed() < duration && !sockets.is_empty() {
        for socket in sockets.iter().cycle().skip(sent as usize % PORTS).take(BURST as usize) {
            sent += 1;
            let port = socket.local_addr().map_or(0, |local| local.port());
            let domain = TOWN.domain;
            let invite = format!(
                "INVITE sip:1400@{domain} SIP/2.0\r\nVia: SIP/2.0/UDP {host}:{port};branch=z9hG4bKs{sent:x};rport\r\n\
                 Max-Forwards: 70\r\nFrom: <sip:{user}@{domain}>;tag=s{sent:x}\r\nTo: <sip:1400@{domain}>\r\n\
                 Call-ID: strange-{sent:x}\r\nCSeq: 1 INVITE\r\nContact: <sip:s@{host}:{port}>\r\n\
                 User-Agent: friendly-scanner\r\nContent-Length: 0\r\n\r\n",
                user = 1_000 + sent % 900,
            );
            let _ = socket.send_to(invite.as_bytes(), to);
        }
        let due = began + Duration::from_secs_f64(f64::from(sent) / per_second);
        std::thread::sleep(due.saturating_duration_since(Instant::now()));
    }
}
