//! WebRTC phones: ICE connectivity checks (RFC 8445) and DTLS-SRTP key agreement (RFC 5764). One thread serves all of
//! them.

use std::collections::HashMap;
use std::io;
use std::net::SocketAddrV4;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use dimpl::crypto::rust_crypto;
use dimpl::{Config, Dtls, DtlsCertificate, Output, SrtpProfile};
use sha2::{Digest, Sha256};
use tandem_media::ice::{self, Credentials};
use tandem_media::srtp::{Keys, Srtp, Suite};

use super::Side;

/// The server's media address and ICE credentials.
#[derive(Debug, Clone)]
pub struct IceRemote {
    to: SocketAddrV4,
    credentials: Credentials,
}

/// Input for the WebRTC thread.
pub(super) enum BrowserEvent {
    /// The server's SDP has arrived.
    RemoteSdp(usize, IceRemote),
    /// A STUN or DTLS datagram has arrived.
    Datagram(usize, Vec<u8>),
}

/// All phones use the same ICE credentials.
const UFRAG: &str = "phone";
const PASSWORD: &str = "a password of 22 octets";
/// The interval of ICE checks until the first response. After that, the phones use Chromium's interval.
const FIRST_CHECK_INTERVAL: Duration = Duration::from_millis(50);
const CHECK_INTERVAL: Duration = Duration::from_millis(2_500);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

struct Identity {
    certificate: Vec<u8>,
    key: Vec<u8>,
}

/// The DTLS certificate that all phones in this process share.
fn identity() -> &'static Identity {
    static IDENTITY: OnceLock<Identity> = OnceLock::new();
    IDENTITY.get_or_init(|| {
        let made = rcgen::generate_simple_self_signed(["phone".to_owned()]);
        let made = made.map(|made| (made.cert.der().to_vec(), made.signing_key.serialize_der()));
        let (certificate, key) = made.unwrap_or_default();
        Identity { certificate, key }
    })
}

/// Builds a browser-style SDP for G.711.
pub fn webrtc_sdp(local: SocketAddrV4, version: u32, is_answer: bool) -> String {
    let (ip, port, setup) = (local.ip(), local.port(), if is_answer { "active" } else { "actpass" });
    let digest: Vec<String> =
        Sha256::digest(&identity().certificate).iter().map(|octet| format!("{octet:02X}")).collect();
    format!(
        "v=0\r\no=- 3 {version} IN IP4 {ip}\r\ns=-\r\nt=0 0\r\na=group:BUNDLE 0\r\n\
         m=audio {port} UDP/TLS/RTP/SAVPF 0\r\n\
         c=IN IP4 {ip}\r\na=ice-ufrag:{UFRAG}\r\na=ice-pwd:{PASSWORD}\r\na=fingerprint:sha-256 {}\r\n\
         a=setup:{setup}\r\n\
         a=mid:0\r\na=rtcp-mux\r\na=rtpmap:0 PCMU/8000\r\na=sendrecv\r\n",
        digest.join(":")
    )
}

impl IceRemote {
    /// Reads the server's SDP.
    pub fn of(sdp: &str) -> Option<IceRemote> {
        let attribute = |name: &str| {
            sdp.lines().find_map(|line| line.strip_prefix(name)).map(|value| value.trim().to_owned())
        };
        let credentials =
            Credentials { ufrag: attribute("a=ice-ufrag:")?, password: attribute("a=ice-pwd:")? };
        Some(IceRemote { to: crate::message::audio_address(sdp)?, credentials })
    }
}

/// One phone's ICE and DTLS session.
struct WebRtcSession {
    remote: IceRemote,
    dtls: Option<Dtls>,
    check_at: Instant,
    due: Instant,
}

pub(super) struct Browsers {
    sides: Arc<Vec<Side>>,
    events: Receiver<BrowserEvent>,
    config: Arc<Config>,
    sessions: HashMap<usize, WebRtcSession>,
}

impl Browsers {
    pub(super) fn new(sides: Arc<Vec<Side>>) -> io::Result<(Browsers, Sender<BrowserEvent>)> {
        let (sender, events) = channel();
        let config = Config::builder().with_crypto_provider(rust_crypto::default_provider()).build();
        let config = Arc::new(config.map_err(io::Error::other)?);
        Ok((Browsers { sides, events, config, sessions: HashMap::new() }, sender))
    }

    pub(super) fn run(mut self, stop: &AtomicBool) {
        while !stop.load(Ordering::Relaxed) {
            match self.events.recv_timeout(POLL_INTERVAL) {
                Ok(BrowserEvent::RemoteSdp(index, remote)) => {
                    let now = Instant::now();
                    // A new SDP with the same ICE credentials keeps the keys.
                    let known = self
                        .sessions
                        .remove(&index)
                        .filter(|session| session.remote.credentials == remote.credentials);
                    if known.is_none() {
                        self.set_keys(index, None);
                    }
                    let dtls = known.and_then(|session| session.dtls);
                    self.sessions.insert(
                        index,
                        WebRtcSession { remote, dtls, check_at: now, due: now + CHECK_INTERVAL },
                    );
                }
                Ok(BrowserEvent::Datagram(index, datagram)) => self.on_datagram(index, &datagram),
                Err(_) => {}
            }
            self.run_timers();
        }
    }

    fn set_keys(&self, index: usize, now: Option<Srtp>) {
        if let Some(mut keys) = self.sides.get(index).and_then(|side| side.keys.lock().ok()) {
            *keys = now;
        }
    }

    fn on_datagram(&mut self, index: usize, datagram: &[u8]) {
        let now = Instant::now();
        let Some(session) = self.sessions.get_mut(&index) else { return };
        if ice::is_stun(datagram) {
            // A response to a connectivity check: the path works, so DTLS can start.
            if session.dtls.is_none() {
                let Identity { certificate, key } = identity();
                let own = DtlsCertificate { certificate: certificate.clone(), private_key: key.clone() };
                let mut dtls = Dtls::new_auto(Arc::clone(&self.config), own, now);
                dtls.set_active(true);
                let _ = dtls.handle_timeout(now);
                session.dtls = Some(dtls);
            }
        } else if let Some(dtls) = &mut session.dtls {
            let _ = dtls.handle_packet(datagram);
        }
        self.poll_dtls(index);
    }

    fn run_timers(&mut self) {
        let now = Instant::now();
        let mut due = Vec::new();
        for (index, session) in &mut self.sessions {
            if session.check_at <= now {
                session.check_at =
                    now + if session.dtls.is_none() { FIRST_CHECK_INTERVAL } else { CHECK_INTERVAL };
                self.sides.get(*index).map(|side| {
                    side.socket.send_to(&ice::check(&session.remote.credentials, UFRAG), session.remote.to)
                });
            }
            if session.due <= now
                && let Some(dtls) = &mut session.dtls
            {
                let _ = dtls.handle_timeout(now);
                due.push(*index);
            }
        }
        due.into_iter().for_each(|index| self.poll_dtls(index));
    }

    /// Sends pending DTLS packets, and installs the SRTP keys when the handshake is complete.
    fn poll_dtls(&mut self, index: usize) {
        let (Some(session), Some(side)) = (self.sessions.get_mut(&index), self.sides.get(index)) else {
            return;
        };
        let Some(dtls) = &mut session.dtls else { return };
        let mut out = vec![0; 2_048];
        loop {
            match dtls.poll_output(&mut out) {
                Output::Packet(packet) => drop(side.socket.send_to(packet, session.remote.to)),
                Output::BufferTooSmall { needed } => out.resize(needed, 0),
                Output::Timeout(due) => return session.due = due,
                Output::KeyingMaterial(material, profile) => {
                    let suite = match profile {
                        SrtpProfile::AEAD_AES_128_GCM => Suite::Gcm128,
                        SrtpProfile::AEAD_AES_256_GCM => Suite::Gcm256,
                        _ => Suite::AesCm80,
                    };
                    if let Ok(mut keys) = side.keys.lock() {
                        *keys = Keys::from_dtls(&material, suite, true).map(Srtp::new);
                    }
                }
                _ => {}
            }
        }
    }
}
