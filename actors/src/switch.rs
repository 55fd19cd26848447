//! The running switch: how it is started, asked and stopped.

use std::net::{IpAddr, SocketAddr};
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use ractor::{Actor, ActorRef};
use tandem_cluster::{Cluster, PeerError};
use tandem_media::srtp::Secret;
use tandem_sip::digest::NonceKey;
use tandem_sip::sdp::webrtc;
use tandem_state::billing::money::Money;
use tandem_state::{Binding, CallId, Cause, Cdr, PhoneStatus, TenantId};
use tandem_switching::context::Surroundings;
use tandem_switching::requests::Terms;
use tandem_switching::routing::explain::{self, Explained};
use tandem_switching::routing::rating;
use tandem_switching::{call, registrar};
use tandem_transport::rtp::{Engine, Event, RtpConfig};
use tandem_transport::sip::{Certificate, Gate, Limits, SipConfig, SipTransport, Stream};
use tokio::sync::{Mutex, mpsc};

use crate::calls::drain;
use crate::freezes;
use crate::media::prompts;
use crate::media::recordings::{self, Recordings};
use crate::peers::messages::{Ask, Told, decode, encode};
use crate::peers::{Peers, pump};
use crate::presence::{instant_messages, subscriptions};
use crate::registrations::phone_status;
use crate::shared::{Parts, Shared};
use crate::sip::gate::Authority;
use crate::sip::service_addresses::{self, Service};
use crate::sip::tasks;
use crate::sip::trace::{self, Traced, Wanted};
use crate::supervision::registry::Children;
use crate::supervision::root::{FromMedia, Node};
use crate::supervision::services::Services;
use crate::trunks::{dns, options_pings, rate_decks, registration};

/// What a switch is started with.
#[derive(Debug, Clone)]
pub struct Config {
    /// SIP over UDP listens here.
    pub udp: Vec<SocketAddr>,
    /// SIP over TCP listens here.
    pub tcp: Vec<SocketAddr>,
    /// SIP over TLS listens here.
    pub tls: Vec<SocketAddr>,
    /// By which phones know this node there.
    pub certificate: Certificate,
    /// Addresses that outlive their nodes.
    pub service: Service,
    /// RTP listens here.
    pub rtp_listen: IpAddr,
    /// What phones are told to send RTP to.
    pub rtp_advertise: IpAddr,
    /// RTP and RTCP ports.
    pub rtp_ports: RangeInclusive<u16>,
    /// Threads that carry RTP.
    pub media_workers: usize,
    /// An answered call without any media for this long is ended.
    pub no_media: Duration,
    /// Calls that this node takes at most.
    pub calls_max: usize,
    /// Connections of phones at most.
    pub connections_max: usize,
    /// Numbers that shape calls.
    pub settings: call::Settings,
    /// Bounds of registrations.
    pub bounds: registrar::Bounds,
    /// Inputs that made an actor panic are kept here.
    pub fixtures: PathBuf,
    /// What callers say is kept here until it is a message.
    pub recordings: PathBuf,
    /// 32 secret bytes, the same on all nodes: any node checks any node's nonces.
    pub nonce_key: [u8; 32],
    /// Another one: all nodes have the same certificate for browsers.
    pub browser_key: [u8; 32],
}

/// Why a switch did not start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// A SIP address can't be listened on.
    #[error("cannot listen for SIP: {0}")]
    Sip(std::io::Error),
    /// RTP can't be had.
    #[error("cannot relay RTP: {0}")]
    Rtp(#[from] tandem_transport::rtp::StartError),
    /// What callers say can't be kept.
    #[error("the directory of recordings: {0}")]
    Recordings(std::io::Error),
    /// The supervision tree did not come up.
    #[error("the supervision tree did not start: {0}")]
    Actors(#[from] ractor::SpawnErr),
}

/// Why a call was not hung up.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NotHungUp {
    /// No such call, or it has ended.
    #[error("no such call")]
    NotFound,
    /// Its owner doesn't answer.
    #[error("the call's node does not answer: {0}")]
    Unreachable(String),
    /// Its owner refused.
    #[error("the call's node refused")]
    Refused,
}

/// How long the owner of a call is waited for.
const OWNER_WAIT: Duration = Duration::from_secs(3);

/// A running switch. Clones are handles of the same.
#[derive(Clone)]
pub struct Switch {
    shared: Arc<Shared>,
    root: ActorRef<FromMedia>,
}

/// Starts SIP, RTP and the supervision tree on a node of a cluster.
pub async fn start(cluster: Cluster, services: &Services, config: Config) -> Result<Switch, StartError> {
    let rtp = RtpConfig {
        listen: config.rtp_listen,
        advertise: config.rtp_advertise,
        ports: config.rtp_ports,
        workers: config.media_workers,
        silence: config.no_media,
        identity: config.browser_key,
    };
    let (media, media_events) = Engine::start(rtp)?;
    let fingerprint = webrtc::fingerprint(&media.fingerprint()).into();
    let strangers_max = config.connections_max / 4;
    let limits = Limits { connections_max: config.connections_max, strangers_max, ..Limits::default() };
    let Config { udp, tcp, tls, certificate, .. } = config;
    let sip = SipConfig { udp, tcp, tls, certificate, limits };
    let authority = Arc::new(Authority::new(&cluster));
    let gate: Arc<dyn Gate> = Arc::<Authority>::clone(&authority);
    let (transport, sockets) = SipTransport::bind_gated(sip, gate).map_err(StartError::Sip)?;
    let terms = Terms {
        nonces: NonceKey::new(config.nonce_key),
        settings: call::Settings { secret: secret(), fingerprint, ..config.settings },
        bounds: config.bounds,
        intake: Default::default(),
        calls_max: config.calls_max,
    };
    let service = config.service;
    let recordings = Recordings::open(config.recordings).map_err(StartError::Recordings)?;
    let parts = Parts { cluster, transport, service, media, terms, fixtures: config.fixtures, recordings };
    let shared = Arc::new(Shared::new(parts));
    authority.serve(Arc::downgrade(&shared));
    let (root, _) = Actor::spawn(None, Node, Arc::clone(&shared)).await?;
    shared.cluster.serve_peers(Arc::new(Peers(Arc::clone(&shared))));
    let sockets = Arc::new(Mutex::new(sockets));
    let receiving = Arc::clone(&shared);
    services.spawn_urgent("sip-receive", move || pump(Arc::clone(&receiving), Arc::clone(&sockets)));
    let (media_events, to_root) = (Arc::new(Mutex::new(media_events)), root.clone());
    services.spawn_urgent("media-events", move || forward(Arc::clone(&media_events), to_root.clone()));
    start_services(services, &shared);
    Ok(Switch { shared, root })
}

/// The receiver outlives a panic, with the events that wait in it.
async fn forward(events: Arc<Mutex<mpsc::Receiver<Event>>>, root: ActorRef<FromMedia>) {
    let mut events = events.lock().await;
    while let Some(event) = events.recv().await {
        let _ = root.cast(FromMedia::Event(event));
    }
}

fn start_services(services: &Services, shared: &Arc<Shared>) {
    fn with<F>(shared: &Arc<Shared>, serve: fn(Arc<Shared>) -> F) -> impl Fn() -> F + use<F> {
        let shared = Arc::clone(shared);
        move || serve(Arc::clone(&shared))
    }
    // A pause of this one would be taken for a freeze of the node, which is not billed.
    services.spawn_urgent("freeze-detection", with(shared, freezes::serve));
    services.spawn("service-addresses", with(shared, service_addresses::serve));
    services.spawn("trunk-dns", with(shared, dns::serve));
    services.spawn("trunk-pings", with(shared, options_pings::serve));
    services.spawn("trunk-registrations", with(shared, registration::serve));
    services.spawn("recordings", with(shared, recordings::serve));
    services.spawn("rate-decks", with(shared, rate_decks::serve));
    services.spawn("subscriptions", with(shared, subscriptions::serve));
    services.spawn("instant-messages", with(shared, instant_messages::serve));
    services.spawn("prompts", with(shared, prompts::prepare));
}

/// Has the owner of a call, another node, end it.
pub(crate) async fn hang_up_elsewhere(shared: &Shared, call: CallId, cause: Cause) -> Result<(), NotHungUp> {
    let owner = shared.cluster.view().calls.active.get(&call).map(|call| call.owner);
    let owner = owner.filter(|owner| *owner != shared.node).ok_or(NotHungUp::NotFound)?;
    let ask = match cause {
        // What an older build understands.
        Cause::AdminHangup => Ask::HangUp { call },
        _ => Ask::End { call, cause },
    };
    let told = shared.cluster.call_peer(owner, encode(&ask), OWNER_WAIT).await;
    match told.map(|bytes| decode::<Told>(&bytes)) {
        Ok(Some(Told::Done)) => Ok(()),
        Ok(Some(Told::NotFound)) => Err(NotHungUp::NotFound),
        Ok(Some(Told::Refused | Told::PhoneStatus(_) | Told::Trace(_)) | None) => Err(NotHungUp::Refused),
        Err(PeerError::NoNode) => Err(NotHungUp::NotFound),
        Err(error) => Err(NotHungUp::Unreachable(error.to_string())),
    }
}

impl Switch {
    /// Ends a call, wherever its owner is; done when the owner has taken the order.
    pub async fn hang_up(&self, call: CallId) -> Result<(), NotHungUp> {
        if let Some(slot) = self.shared.call(call) {
            return slot.send(call::Input::HangUp(Cause::AdminHangup)).map_err(|_| NotHungUp::Refused);
        }
        hang_up_elsewhere(&self.shared, call, Cause::AdminHangup).await
    }

    /// `Ok` while this node may take calls, else why not.
    pub fn readiness(&self) -> Result<(), String> {
        if self.shared.is_draining() {
            return Err("the node is draining".to_owned());
        }
        if !self.shared.lease.holds() {
            return Err("the node holds no lease: no quorum hears it, or it was called down".to_owned());
        }
        Ok(())
    }

    /// What is known of each of these bindings by the nodes that hold their flows; `None` where such a node does not answer
    /// within half a second.
    pub async fn phone_status(&self, bindings: &[Binding]) -> Vec<Option<PhoneStatus>> {
        phone_status::phone_status(&self.shared, bindings).await
    }

    /// The last SIP messages of all nodes that belong to this, in the order of time.
    pub async fn trace(&self, wanted: Wanted) -> Vec<Traced> {
        trace::trace(&self.shared, wanted).await
    }

    /// What would become of a call by an extension of a tenant, and why.
    pub fn explain(&self, tenant: TenantId, from: &str, dialled: &str) -> Explained {
        self.shared.decide(|known| explain::explain(known, tenant, from, dialled))
    }

    /// What a call costs by the price lists of now, at each level.
    pub fn rate_anew(&self, cdr: &Cdr) -> Option<Vec<(TenantId, Money)>> {
        self.shared.decide(|known| rating::anew(known, cdr))
    }

    /// Serves the phone at the far end of a WebSocket whose handshake is done; `read` came right behind that.
    pub fn serve_phone(&self, stream: impl Stream, read: Vec<u8>) {
        self.shared.transport.adopt(stream, read);
    }

    /// Calls that this node owns.
    pub fn calls(&self) -> usize {
        self.shared.calls.len()
    }

    /// Bindings whose flow this node holds.
    pub fn registrations(&self) -> usize {
        self.shared.registrations.len()
    }

    /// Brings gauges and counters of the sockets up to date.
    #[expect(clippy::cast_precision_loss, reason = "gauges are floats; counts stay far below 2^52")]
    pub fn refresh_gauges(&self) {
        let rtp = self.shared.media.counters();
        let sip = self.shared.transport.counters();
        tasks::refresh_gauges(&self.shared);
        metrics::gauge!("tandem_qualify_open").set(self.shared.questions.len() as f64);
        metrics::gauge!("tandem_calls_active").set(self.calls() as f64);
        metrics::gauge!("tandem_registrations_active").set(self.registrations() as f64);
        for registry in self.shared.registries() {
            metrics::gauge!("tandem_actors", "kind" => registry.kind()).set(registry.len() as f64);
        }
        metrics::gauge!("tandem_mailbox_depth", "kind" => "endpoint")
            .set(self.shared.endpoints.waiting() as f64);
        metrics::gauge!("tandem_sip_connections").set(sip.connections as f64);
        metrics::counter!("tandem_sip_dropped_total").absolute(sip.dropped);
        metrics::counter!("tandem_sip_congested_total").absolute(sip.congested);
        metrics::counter!("tandem_sip_unframed_total").absolute(sip.malformed);
        metrics::counter!("tandem_sip_partial_total").absolute(sip.partial);
        metrics::counter!("tandem_sip_connections_refused_total").absolute(sip.connections_refused);
        metrics::counter!("tandem_service_restarts_total", "service" => "sip-sockets").absolute(sip.restarts);
        metrics::gauge!("tandem_rtp_sessions").set(rtp.sessions as f64);
        metrics::gauge!("tandem_rtp_port_pairs_free").set(rtp.ports_free as f64);
        metrics::counter!("tandem_rtp_packets_total", "dir" => "in").absolute(rtp.received);
        metrics::counter!("tandem_rtp_packets_total", "dir" => "out").absolute(rtp.sent);
        metrics::counter!("tandem_rtp_octets_total", "dir" => "in").absolute(rtp.received_octets);
        metrics::counter!("tandem_rtp_octets_total", "dir" => "out").absolute(rtp.sent_octets);
        metrics::counter!("tandem_rtp_dropped_total").absolute(rtp.dropped);
    }

    /// Takes no new calls and registrations from now on.
    pub fn refuse_new_work(&self) {
        self.shared.draining.store(true, Ordering::Relaxed);
    }

    /// Hands the calls over to other nodes, where there are such: what can't be moved in a few seconds goes there with this
    /// node's goodbye. Else ends all calls and waits until their CDRs are in the log, at most `wait`. Then stops the tree and
    /// the sockets.
    pub async fn shutdown(&self, wait: Duration) {
        self.refuse_new_work();
        let any = !self.shared.cluster.view().calls.active.is_empty();
        let go_on_elsewhere = any && drain::leave(&self.shared).await;
        let until = Instant::now() + wait;
        for id in self.shared.calls.ids().into_iter().filter(|_| !go_on_elsewhere) {
            if let Some(slot) = self.shared.call(id) {
                let _ = slot.send(call::Input::HangUp(Cause::NodeShutdown));
            }
        }
        while self.calls() > 0 && !go_on_elsewhere && Instant::now() < until {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        drain::stay(&self.shared, until).await;
        self.root.stop(None);
        self.shared.transport.shutdown();
    }

    /// The fault switch of test builds: the actor that follows the log panics at its next item.
    #[cfg(feature = "faults")]
    pub fn inject_follower_fault(&self) {
        self.shared.follower_fault.store(true, Ordering::Relaxed);
    }

    /// The fault switch of test builds: makes the actor of a call panic; false when it is not here.
    #[cfg(feature = "faults")]
    pub fn inject_fault(&self, call: CallId) -> bool {
        self.shared.call(call).is_some_and(|slot| slot.send(call::Input::Fault).is_ok())
    }
}

/// Keys of encrypted sound are made by it, and no other process knows it.
fn secret() -> Secret {
    let mut secret = Secret::default();
    getrandom::fill(&mut secret.0).expect("the kernel has randomness once the machine is up");
    secret
}
