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
pub struct Way {
    to: SocketAddrV4,
    theirs: Credentials,
}

/// Input for the WebRTC thread.
pub(super) enum News {
    /// The server's SDP has arrived.
    Found(usize, Way),
    /// A STUN or DTLS datagram has arrived.
    Came(usize, Vec<u8>),
}

/// All phones use the same ICE credentials.
const UFRAG: &str = "phone";
const PASSWORD: &str = "a password of 22 octets";
/// The interval of ICE checks until the first response. After that, the phones use Chromium's interval.
const EAGER: Duration = Duration::from_millis(50);
const STEADY: Duration = Duration::from_millis(2_500);
const LOOK: Duration = Duration::from_millis(10);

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
pub fn description(here: SocketAddrV4, version: u32, is_answer: bool) -> String {
    let (ip, port, setup) = (here.ip(), here.port(), if is_answer { "active" } else { "actpass" });
    let digest: Vec<String> =
        Sha256::digest(&identity().certificate).iter().map(|octet| format!("{octet:02X}")).collect();
    format!(
        "v=0\r\no=- 3 {version} IN IP4 {ip}\r\ns=-\r\nt=0 0\r\na=group:BUNDLE 0\r\nm=audio {port} UDP/TLS/RTP/SAVPF 0\r\n\
         c=IN IP4 {ip}\r\na=ice-ufrag:{UFRAG}\r\na=ice-pwd:{PASSWORD}\r\na=fingerprint:sha-256 {}\r\na=setup:{setup}\r\n\
         a=mid:0\r\na=rtcp-mux\r\na=rtpmap:0 PCMU/8000\r\na=sendrecv\r\n",
        digest.join(":")
    )
}

impl Way {
    /// Reads the server's SDP.
    pub fn of(sdp: &str) -> Option<Way> {
        let said = |name: &str| {
            sdp.lines().find_map(|line| line.strip_prefix(name)).map(|value| value.trim().to_owned())
        };
        let theirs = Credentials { ufrag: said("a=ice-ufrag:")?, password: said("a=ice-pwd:")? };
        Some(Way { to: crate::message::audio_address(sdp)?, theirs })
    }
}

/// One phone's ICE and DTLS session.
struct Open {
    way: Way,
    dtls: Option<Dtls>,
    check_at: Instant,
    due: Instant,
}

pub(super) struct Browsers {
    sides: Arc<Vec<Side>>,
    news: Receiver<News>,
    config: Arc<Config>,
    open: HashMap<usize, Open>,
}

impl Browsers {
    pub(super) fn new(sides: Arc<Vec<Side>>) -> io::Result<(Browsers, Sender<News>)> {
        let (sender, news) = channel();
        let config = Config::builder().with_crypto_provider(rust_crypto::default_provider()).build();
        let config = Arc::new(config.map_err(io::Error::other)?);
        Ok((Browsers { sides, news, config, open: HashMap::new() }, sender))
    }

    pub(super) fn run(mut self, stop: &AtomicBool) {
        while !stop.load(Ordering::Relaxed) {
            match self.news.recv_timeout(LOOK) {
                Ok(News::Found(index, way)) => {
                    let now = Instant::now();
                    // A new SDP with the same ICE credentials keeps the keys.
                    let known = self.open.remove(&index).filter(|open| open.way.theirs == way.theirs);
                    if known.is_none() {
                        self.set_keys(index, None);
                    }
                    let dtls = known.and_then(|open| open.dtls);
                    self.open.insert(index, Open { way, dtls, check_at: now, due: now + STEADY });
                }
                Ok(News::Came(index, datagram)) => self.came(index, &datagram),
                Err(_) => {}
            }
            self.see_to_timers();
        }
    }

    fn set_keys(&self, index: usize, now: Option<Srtp>) {
        if let Some(mut keys) = self.sides.get(index).and_then(|side| side.keys.lock().ok()) {
            *keys = now;
        }
    }

    fn came(&mut self, index: usize, datagram: &[u8]) {
        let now = Instant::now();
        let Some(open) = self.open.get_mut(&index) else { return };
        if ice::is_check(datagram) {
            // A response to a connectivity check: the path works, so DTLS can start.
            if open.dtls.is_none() {
                let Identity { certificate, key } = identity();
                let own = DtlsCertificate { certificate: certificate.clone(), private_key: key.clone() };
                let mut dtls = Dtls::new_auto(Arc::clone(&self.config), own, now);
                dtls.set_active(true);
                let _ = dtls.handle_timeout(now);
                open.dtls = Some(dtls);
            }
        } else if let Some(dtls) = &mut open.dtls {
            let _ = dtls.handle_packet(datagram);
        }
        self.go_on(index);
    }

    fn see_to_timers(&mut self) {
        let now = Instant::now();
        let mut due = Vec::new();
        for (index, open) in &mut self.open {
            if open.check_at <= now {
                open.check_at = now + if open.dtls.is_none() { EAGER } else { STEADY };
                self.sides
                    .get(*index)
                    .map(|side| side.socket.send_to(&ice::check(&open.way.theirs, UFRAG), open.way.to));
            }
            if open.due <= now
                && let Some(dtls) = &mut open.dtls
            {
                let _ = dtls.handle_timeout(now);
                due.push(*index);
            }
        }
        due.into_iter().for_each(|index| self.go_on(index));
    }

    /// Sends pending DTLS packets, and installs the SRTP keys when the handshake is complete.
    fn go_on(&mut self, index: usize) {
        let (Some(open), Some(side)) = (self.open.get_mut(&index), self.sides.get(index)) else { return };
        let Some(dtls) = &mut open.dtls else { return };
        let mut out = vec![0; 2_048];
        loop {
            match dtls.poll_output(&mut out) {
                Output::Packet(packet) => drop(side.socket.send_to(packet, open.way.to)),
                Output::BufferTooSmall { needed } => out.resize(needed, 0),
                Output::Timeout(due) => return open.due = due,
                Output::KeyingMaterial(material, profile) => {
                    let suite = match profile {
                        SrtpProfile::AEAD_AES_128_GCM => Suite::Gcm,
                        SrtpProfile::AEAD_AES_256_GCM => Suite::Gcm256,
                        _ => Suite::Long,
                    };
                    if let Ok(mut keys) = side.keys.lock() {
                        *keys = Keys::agreed(&material, suite, true).map(Srtp::new);
                    }
                }
                _ => {}
            }
        }
    }
}
