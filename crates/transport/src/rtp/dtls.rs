//! DTLS-SRTP handshakes (RFC 5764), which establish the SRTP keys for WebRTC.
//!
//! Handshakes run on a dedicated thread, because each takes milliseconds of CPU that would delay a media worker.
//! Workers forward DTLS datagrams from addresses that ICE has validated, and send the responses.

#[cfg(test)]
mod tests;

use std::collections::HashMap;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, SyncSender};
use std::time::{Duration, Instant};

use dimpl::crypto::{NamedGroup, rust_crypto};
use dimpl::{Config, Dtls, DtlsCertificate, Output, SrtpProfile};
use sha2::{Digest, Sha256};
use tandem_media::plan::EndId;
use tandem_media::srtp::{Keys, Suite};
use tokio::sync::mpsc::Sender;

use super::identity::Identity;
use super::worker::{Control, WorkerHandle};
use super::{Event, SessionId};

/// Capacity of the datagram queue. The peer retransmits what is dropped.
const QUEUE_MAX: usize = 1_024;
/// Maximum number of concurrent handshakes.
const HANDSHAKES_MAX: usize = 1_000;
/// Handshake state is discarded after this time, whether or not the handshake has completed.
const LIFETIME: Duration = Duration::from_secs(30);
/// Initial size of the output buffer.
const FLIGHT_MAX: usize = 2_048;

/// The queue through which workers pass DTLS datagrams to the handshake thread.
#[derive(Clone)]
pub(super) struct DtlsQueue(SyncSender<DtlsDatagram>);

/// A received DTLS datagram.
pub(super) struct DtlsDatagram {
    session: SessionId,
    end: EndId,
    from: SocketAddr,
    datagram: Vec<u8>,
    uses_second_certificate: bool,
}

pub(super) fn open() -> (DtlsQueue, Receiver<DtlsDatagram>) {
    let (sender, datagrams) = mpsc::sync_channel(QUEUE_MAX);
    (DtlsQueue(sender), datagrams)
}

impl DtlsQueue {
    /// Queues a datagram. Returns false if it is dropped.
    pub(super) fn push(
        &self,
        (session, end): (SessionId, EndId),
        from: SocketAddr,
        datagram: &[u8],
        uses_second_certificate: bool,
    ) -> bool {
        self.0
            .try_send(DtlsDatagram {
                session,
                end,
                from,
                datagram: datagram.to_vec(),
                uses_second_certificate,
            })
            .is_ok()
    }
}

/// Starts the handshake thread, which exits when the workers do.
pub(super) fn start(
    identities: [Identity; 2],
    datagrams: Receiver<DtlsDatagram>,
    workers: Vec<WorkerHandle>,
    events: Sender<Event>,
) -> io::Result<()> {
    let mut server = DtlsServer::new(identities)?;
    let deliver = move |action| match action {
        Action::Send { key: (session, end), packet, to } => {
            if let Some(worker) = workers.get(session.worker(workers.len())) {
                worker.send(Control::Send { session, end, packet, to });
            }
        }
        Action::Report(event) => {
            if events.try_send(event).is_err() {
                // The browser is expected to start again when it receives no media.
                tracing::warn!("the keys of a DTLS handshake were dropped: the event queue is full");
            }
        }
    };
    std::thread::Builder::new()
        .name("dtls".to_owned())
        .spawn(move || server.run(&datagrams, deliver))
        .map(drop)
}

/// A request of the handshakes to their thread.
enum Action {
    Send { key: (SessionId, EndId), packet: Vec<u8>, to: SocketAddr },
    Report(Event),
}

struct DtlsServer {
    config: Arc<Config>,
    certificates: [DtlsCertificate; 2],
    open: HashMap<(SessionId, EndId), Handshake>,
    actions: Vec<Action>,
}

/// The state of one handshake.
struct Handshake {
    dtls: Dtls,
    to: SocketAddr,
    /// SHA-256 of the browser's certificate.
    certificate: Option<[u8; 32]>,
    /// The browser's random value, which tells a new handshake from a repeated ClientHello.
    random: Option<[u8; 32]>,
    is_done: bool,
    until: Instant,
    due: Instant,
}

impl DtlsServer {
    fn new(identities: [Identity; 2]) -> io::Result<DtlsServer> {
        let groups = [NamedGroup::X25519, NamedGroup::Secp256r1];
        let config =
            Config::builder().kx_groups(&groups).with_crypto_provider(rust_crypto::default_provider());
        let config = Arc::new(config.build().map_err(io::Error::other)?);
        let certificates =
            identities.map(|one| DtlsCertificate { certificate: one.certificate, private_key: one.key });
        Ok(DtlsServer { config, certificates, open: HashMap::new(), actions: Vec::new() })
    }

    fn run(&mut self, datagrams: &Receiver<DtlsDatagram>, deliver: impl Fn(Action)) {
        loop {
            let now = Instant::now();
            let due = self.open.values().map(|open| open.due.min(open.until)).min();
            let wait = due.map_or(Duration::MAX, |due| due.saturating_duration_since(now));
            match datagrams.recv_timeout(wait) {
                Ok(datagram) => self.on_datagram(Instant::now(), datagram),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return,
            }
            self.on_timeout(Instant::now());
            self.actions.drain(..).for_each(&deliver);
        }
    }

    fn on_datagram(&mut self, now: Instant, received: DtlsDatagram) {
        let DtlsDatagram { session, end, from, datagram, uses_second_certificate } = received;
        let key = (session, end);
        let random = client_random(&datagram);
        if self.open.get(&key).is_some_and(|open| open.is_done && random.is_some() && random != open.random) {
            self.open.remove(&key);
        }
        if !self.open.contains_key(&key) && (self.open.len() >= HANDSHAKES_MAX || !is_client_hello(&datagram))
        {
            return;
        }
        let [first, second] = &self.certificates;
        let certificate = if uses_second_certificate { second } else { first };
        let open = self.open.entry(key).or_insert_with(|| Handshake {
            dtls: Dtls::new_auto(Arc::clone(&self.config), certificate.clone(), now),
            to: from,
            certificate: None,
            random,
            is_done: false,
            until: now + LIFETIME,
            due: now,
        });
        (open.to, open.random) = (from, open.random.or(random));
        let result = open.dtls.handle_timeout(now).and_then(|()| open.dtls.handle_packet(&datagram));
        self.drain_output(key, result);
    }

    fn on_timeout(&mut self, now: Instant) {
        self.open.retain(|_, open| open.until > now);
        let due = self.open.iter().filter(|(_, open)| open.due <= now).map(|(key, _)| *key);
        let due: Vec<(SessionId, EndId)> = due.collect();
        for key in due {
            let result = self.open.get_mut(&key).map_or(Ok(()), |open| open.dtls.handle_timeout(now));
            self.drain_output(key, result);
        }
    }

    /// Processes a handshake's output. A failed handshake is removed, and the browser may start another.
    fn drain_output(&mut self, key: (SessionId, EndId), result: Result<(), dimpl::Error>) {
        let (session, end) = key;
        let Some(open) = self.open.get_mut(&key) else { return };
        let mut out = vec![0; FLIGHT_MAX];
        loop {
            match open.dtls.poll_output(&mut out) {
                Output::Packet(packet) => {
                    self.actions.push(Action::Send { key, packet: packet.to_vec(), to: open.to })
                }
                Output::BufferTooSmall { needed } => out.resize(needed, 0),
                Output::Timeout(due) => {
                    open.due = due;
                    break;
                }
                Output::PeerCert(certificate) => open.certificate = Some(Sha256::digest(certificate).into()),
                Output::KeyingMaterial(material, profile) => {
                    open.is_done = true;
                    let keys = srtp_keys(&material, profile);
                    let Some((keys, certificate)) = keys.zip(open.certificate) else {
                        tracing::warn!(%profile, "a browser negotiated an unsupported SRTP profile");
                        continue;
                    };
                    self.actions.push(Action::Report(Event::Handshake { session, end, certificate, keys }));
                }
                _ => {}
            }
        }
        if let Err(error) = result {
            tracing::debug!(session = session.0, %error, "a DTLS handshake failed");
            self.open.remove(&key);
        }
    }
}

/// Whether this is a ClientHello: record type 22, epoch 0, handshake type 1 (RFC 6347 section 4.2.2).
pub(super) fn is_client_hello(datagram: &[u8]) -> bool {
    datagram.first() == Some(&22) && datagram.get(3..5) == Some(&[0, 0]) && datagram.get(13) == Some(&1)
}

/// The random value of a ClientHello, if this is its first fragment. It follows the headers of the record and of the
/// message, and the version.
fn client_random(datagram: &[u8]) -> Option<[u8; 32]> {
    let is_first = is_client_hello(datagram) && datagram.get(19..22) == Some(&[0; 3]);
    datagram.get(27..).filter(|_| is_first)?.first_chunk().copied()
}

/// Derives the SRTP keys. The browser is always the DTLS client.
fn srtp_keys(material: &[u8], profile: SrtpProfile) -> Option<Keys> {
    let suite = match profile {
        SrtpProfile::AES128_CM_SHA1_80 => Suite::AesCm80,
        SrtpProfile::AEAD_AES_128_GCM => Suite::Gcm128,
        SrtpProfile::AEAD_AES_256_GCM => Suite::Gcm256,
        _ => return None,
    };
    Keys::from_dtls(material, suite, false)
}
