//! What all actors of a node share: handles to the cluster, the sockets and the media workers, and the registries that
//! find the machine of a leg, call or binding.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};

use bytes::Bytes;
use ractor::ActorRef;
use tandem_cluster::{Cluster, Lease};
use tandem_media::plan::EndId;
use tandem_sip::message::Message;
use tandem_state::config::{ConfigChange, Listed, Proxy};
use tandem_state::{
    CallId, ClusterTime, Command, FileHash, Flow, NodeEpoch, NodeId, Outcome, Principal, State, TenantId,
};
use tandem_switching::context::{self, Known, Surroundings};
use tandem_switching::endpoint::dialog::DialogId;
use tandem_switching::failover::authority::{is_still_its, may_be_said_without};
use tandem_switching::registrar::registration::BindingId;
use tandem_switching::requests::{self, Reception, Terms};
use tandem_switching::routing::Here;
use tandem_switching::routing::rating::PriceList;
use tandem_switching::routing::trunks::Hop;
use tandem_switching::{Now, call, proposal};
use tandem_transport::rtp::{Engine, Session};
use tandem_transport::sip::{Path, SendError, SipTransport, Transport};
use tokio::sync::Semaphore;

use crate::calls::Adrift;
use crate::calls::ports::{CallPorts, RegistrationPorts};
use crate::calls::webhooks::Servers;
use crate::freezes::Stalls;
use crate::media::fax::Faxes;
use crate::media::prompts::Sounds;
use crate::media::recordings::Recordings;
use crate::peers::messages::{Tell, encode};
use crate::presence::mwi::Lit;
use crate::presence::subscriptions::Watches;
use crate::registrations::Connections;
use crate::registrations::options_pings::Questions;
use crate::sip::authenticated_hosts::Hosts;
use crate::sip::dialogs::Dialogs;
use crate::sip::flow::{flow, path};
use crate::sip::mailboxes::Endpoints;
use crate::sip::service_addresses::{self, Service};
use crate::sip::trace::Trace;
use crate::supervision::machine_actor::Ports;
use crate::supervision::registry::{Child, Children, Member, Registry};
use crate::supervision::tenants::Adopt;
use crate::trunks::dns::Hops;
use crate::trunks::options_pings::Pings;
use crate::trunks::rate_decks::PriceLists;
use crate::trunks::registration::SignUps;

/// See the module.
pub(crate) struct Shared {
    pub(crate) cluster: Cluster,
    pub(crate) node: NodeId,
    /// The same, for routing.
    pub(crate) here: Here,
    /// The same without the service addresses.
    here_unserved: Here,
    /// To be asked before this node acts.
    pub(crate) lease: Lease,
    pub(crate) transport: SipTransport,
    pub(crate) service: Service,
    pub(crate) media: Engine,
    pub(crate) settings: call::Settings,
    reception: Mutex<Reception>,
    /// Of registrations that need the log: so many are on their way through it at once.
    pub(crate) turns: Semaphore,
    pub(crate) draining: AtomicBool,
    pub(crate) endpoints: Endpoints,
    /// To phones, whether they are there.
    pub(crate) questions: Questions,
    started: std::time::Instant,
    stalls: Stalls,
    fixtures: PathBuf,
    fixtures_kept: AtomicU64,
    tenants: RwLock<Option<ActorRef<Adopt>>>,
    pub(crate) dialogs: Dialogs,
    pub(crate) calls: Registry<CallId, CallPorts>,
    pub(crate) registrations: Registry<Arc<BindingId>, RegistrationPorts>,
    pub(crate) connections: Connections,
    pub(crate) adrift: Adrift,
    pub(crate) hosts: Hosts,
    pub(crate) hops: Hops,
    pub(crate) trace: Trace,
    pub(crate) recordings: Recordings,
    pub(crate) faxes: Faxes,
    pub(crate) sounds: Sounds,
    pub(crate) servers: Servers,
    pub(crate) watches: Watches,
    pub(crate) lit: Lit,
    pub(crate) pings: Pings,
    pub(crate) price_lists: PriceLists,
    pub(crate) sign_ups: SignUps,
    /// The fault switch of test builds.
    #[cfg(feature = "faults")]
    pub(crate) follower_fault: AtomicBool,
}

/// Panicking inputs kept on disk at most, so that a flood of them can't fill it.
const FIXTURES_MAX: u64 = 100;

/// What `Shared` is made of.
pub(crate) struct Parts {
    pub(crate) cluster: Cluster,
    pub(crate) transport: SipTransport,
    pub(crate) service: Service,
    pub(crate) media: Engine,
    pub(crate) terms: Terms,
    pub(crate) fixtures: PathBuf,
    pub(crate) recordings: Recordings,
}

impl Shared {
    pub(crate) fn new(parts: Parts) -> Self {
        let reception = Reception::new(parts.terms.clone(), parts.cluster.now());
        Shared {
            node: parts.cluster.node_id(),
            here: Here { node: parts.cluster.node_id(), udp: known_as(&parts) },
            here_unserved: Here {
                node: parts.cluster.node_id(),
                udp: parts.transport.locals(Transport::Udp).to_vec(),
            },
            lease: parts.cluster.lease(),
            cluster: parts.cluster,
            transport: parts.transport,
            service: parts.service,
            media: parts.media,
            settings: parts.terms.settings.clone(),
            turns: Semaphore::new(parts.terms.intake.in_flight_max),
            reception: Mutex::new(reception),
            draining: AtomicBool::new(false),
            endpoints: Endpoints::new(),
            questions: Questions::default(),
            started: std::time::Instant::now(),
            stalls: Stalls::default(),
            fixtures: parts.fixtures,
            fixtures_kept: AtomicU64::new(0),
            tenants: RwLock::default(),
            dialogs: Dialogs::default(),
            calls: Registry::default(),
            registrations: Registry::default(),
            connections: Connections::default(),
            adrift: Adrift::default(),
            hosts: Hosts::default(),
            hops: Hops::default(),
            trace: Trace::default(),
            recordings: parts.recordings,
            faxes: Faxes::default(),
            sounds: Sounds::default(),
            servers: Servers::default(),
            watches: Watches::default(),
            lit: Lit::default(),
            pings: Pings::default(),
            price_lists: PriceLists::default(),
            sign_ups: SignUps::default(),
            #[cfg(feature = "faults")]
            follower_fault: AtomicBool::new(false),
        }
    }

    /// The time on both clocks.
    pub(crate) fn now(&self) -> Now {
        let steady_ms = u64::try_from(self.started.elapsed().as_millis()).unwrap_or(u64::MAX);
        Now { steady_ms, cluster: self.cluster.now(), stalled_ms: self.stalls.note(steady_ms) }
    }

    /// A random number that nobody can guess: who can name a dialog can speak in it.
    pub(crate) fn draw(&self) -> u64 {
        getrandom::u64().expect("the kernel has randomness once the machine is up")
    }

    // ---- decisions -------------------------------------------------------------------------------------------------

    /// What those know who decide for this node, by this view of the log.
    pub(crate) fn known<'a>(&'a self, view: &'a State) -> Known<'a> {
        let lease = self.lease();
        // Without a lease no other node sends for this one: an emergency call leaves from an address that is here.
        let is_served =
            lease.holds || self.service.own.iter().all(|address| service_addresses::is_here(*address));
        let here = if is_served { &self.here } else { &self.here_unserved };
        Known { now: self.now(), view, here, lease, around: self }
    }

    /// Decides by what the node knows now.
    pub(crate) fn decide<T>(&self, decide: impl FnOnce(&Known<'_>) -> T) -> T {
        let view = self.cluster.view();
        decide(&self.known(&view))
    }

    fn lease(&self) -> context::Lease {
        context::Lease { epoch: self.lease.epoch(), holds: self.lease.holds() }
    }

    /// Lets reception do something; what it asks for then is to be carried out. Each change of it is whole, so a poisoned lock
    /// still guards whole data.
    pub(crate) fn receive<T>(&self, act: impl FnOnce(&mut Reception) -> T) -> (T, Vec<requests::Output>) {
        let mut reception = self.reception.lock().unwrap_or_else(PoisonError::into_inner);
        let done = act(&mut reception);
        (done, std::iter::from_fn(|| reception.poll_output()).collect())
    }

    /// Whether registrations that need the log were sent away a moment ago.
    pub(crate) fn is_log_short(&self) -> bool {
        let now_ms = self.now().steady_ms;
        self.receive(|reception| reception.intake.is_short(now_ms)).0
    }

    // ---- actors ----------------------------------------------------------------------------------------------------

    pub(crate) fn set_tenants(&self, actor: ActorRef<Adopt>) {
        *write(&self.tenants) = Some(actor);
    }

    /// Has a member of a registry given an actor.
    pub(crate) fn adopt<P: Ports>(&self, member: Member<P>) {
        if let Some(tenants) = read(&self.tenants).as_ref() {
            let _ = tenants.cast(Adopt(Arc::new(member)));
        }
    }

    /// Every kind of machine that has actors.
    pub(crate) fn registries(&self) -> [&dyn Children; 2] {
        [&self.calls, &self.registrations]
    }

    /// Every machine that should have an actor.
    pub(crate) fn all_children(&self) -> Vec<Arc<dyn Child>> {
        self.registries().into_iter().flat_map(Children::all).collect()
    }

    // ---- the log and the wire ------------------------------------------------------------------------------------------

    /// Has the log forget these; nobody waits for it.
    pub(crate) fn remove<T: Listed>(self: &Arc<Self>, rows: Vec<(TenantId, String)>) {
        let view = self.cluster.view();
        let change = |(tenant, key): (TenantId, String)| {
            Some(ConfigChange::remove::<T>(view.tenant(tenant)?.name.clone(), &key))
        };
        let changes: Vec<ConfigChange> = rows.into_iter().filter_map(change).collect();
        if !changes.is_empty() {
            let shared = Arc::clone(self);
            tokio::spawn(async move { shared.propose(Command::Configure { changes }).await });
        }
    }

    /// Proposes for this node; `None` when the outcome is not known.
    pub(crate) async fn propose(&self, command: Command) -> Option<Outcome> {
        if proposal::has_to_wait(&command, self.lease()) {
            return None;
        }
        let (once, call) = (proposal::once(&command), command.call());
        match self.cluster.propose(Principal::Node(self.node), once, command).await {
            Ok(committed) => Some(committed.outcome),
            Err(error) => {
                match call {
                    Some(call) => tracing::warn!(%call, %error, "a call's proposal has no outcome"),
                    None => tracing::warn!(%error, "a proposal has no outcome"),
                }
                metrics::counter!("tandem_proposals_unknown_total").increment(1);
                None
            }
        }
    }

    /// Sends a message by the node that holds its flow.
    pub(crate) fn send(&self, flow: &Flow, bytes: Bytes) -> Result<(), SendFailed> {
        let holder = self.cluster.view().holder_of(flow);
        if holder == self.node {
            return self.send_here(flow, bytes);
        }
        if !self.lease.holds() && !may_be_said_without(&bytes) {
            // That node would ask for its own lease alone.
            metrics::counter!("tandem_sip_fenced_total").increment(1);
            return Ok(());
        }
        let tell = Tell::Send { flow: flow.clone(), bytes: bytes.to_vec(), under: self.lease.epoch() };
        self.cluster.tell_peer(holder, encode(&tell)).map_err(|error| {
            tracing::debug!(%error, node = %holder, "a message for a flow was not passed on");
            SendFailed
        })
    }

    /// The phone at the far end of this flow has proved who it is.
    pub(crate) fn proved(&self, flow: &Flow) {
        self.hosts.proved(flow.remote.ip());
        if flow.node == self.node {
            self.transport.vouch(&path(flow));
        }
    }

    /// Whether a flow leads through this node's sockets now.
    pub(crate) fn has(&self, flow: &Flow) -> bool {
        match self.cluster.view().nodes.service_addresses.contains_key(&flow.local.ip())
            && !flow.is_connection()
        {
            true => self.service.ready.borrow().contains(&flow.local.ip()),
            false => flow.node == self.node,
        }
    }

    /// The flow of a path of this node. Datagrams to a service address are of the same flow whoever holds it.
    pub(crate) fn flow(&self, path: &Path) -> Flow {
        let is_own = path.transport != Transport::Udp || self.here.udp.contains(&path.local);
        let address =
            || self.cluster.view().nodes.service_addresses.get(&path.local.ip()).map(|address| address.home);
        flow(if is_own { None } else { address() }.unwrap_or(self.node), path)
    }

    /// Sends a message by a flow of this node.
    pub(crate) fn send_here(&self, flow: &Flow, bytes: Bytes) -> Result<(), SendFailed> {
        let sent = self.transport.send(&path(flow), bytes.clone());
        if sent.is_ok() {
            self.trace.passed(self.cluster.now(), true, flow, &bytes);
        }
        if sent == Err(SendError::Fenced) {
            // The far end is well: no transaction ends by it.
            metrics::counter!("tandem_sip_fenced_total").increment(1);
            return Ok(());
        }
        sent.map_err(|error| {
            tracing::debug!(%error, "a message was not sent");
            metrics::counter!("tandem_sip_send_failures_total").increment(1);
            SendFailed
        })
    }

    /// Ends a connection of this node whose bindings the log took for lost: its phone, to which it looks healthy, could not
    /// be called by it until its next REGISTER, and now makes that at once.
    pub(crate) fn close(&self, flow: &Flow) {
        if flow.node == self.node && flow.is_connection() {
            self.transport.close(&path(flow));
        }
    }

    /// Whether this node may still say this for a call that it has under a lease of this epoch.
    pub(crate) fn may_say(&self, epoch: NodeEpoch, message: &Message) -> bool {
        let may = is_still_its(self.lease(), epoch, message);
        if !may {
            metrics::counter!("tandem_sip_fenced_total").increment(1);
        }
        may
    }

    /// Keeps a panicking input for the developers, as text; phones' credentials are not in it (they are answered by
    /// the endpoint, before any machine).
    pub(crate) fn keep_fixture(&self, kind: &str, name: &str, poison: String) {
        let count = self.fixtures_kept.fetch_add(1, Ordering::Relaxed);
        if count >= FIXTURES_MAX {
            return;
        }
        let path = self.fixtures.join(format!("{kind}-{name}-{count}.txt"));
        let directory = self.fixtures.clone();
        tokio::task::spawn_blocking(move || {
            let kept = std::fs::create_dir_all(directory).and_then(|()| std::fs::write(&path, poison));
            match kept {
                Ok(()) => tracing::error!(file = %path.display(), "the input of the panic was kept"),
                Err(error) => tracing::error!(%error, "the input of the panic could not be kept"),
            }
        });
    }
}

impl Surroundings for Shared {
    fn has_dialog(&self, dialog: DialogId) -> bool {
        self.dialogs.contains(dialog)
    }

    fn has_call(&self, call: CallId) -> bool {
        self.calls.contains(&call)
    }

    fn exact_expiry(&self, binding: &BindingId) -> Option<ClusterTime> {
        Some(self.phone_status(binding)?.expires)
    }

    fn calls(&self) -> usize {
        self.calls.len()
    }

    fn is_draining(&self) -> bool {
        self.draining.load(Ordering::Relaxed)
    }

    fn has_quorum(&self) -> bool {
        self.cluster.has_quorum()
    }

    fn hears_quorum(&self) -> bool {
        self.cluster.hears_quorum()
    }

    fn chance(&self) -> u64 {
        self.draw()
    }

    fn connect(&self, to: SocketAddr, name: Option<&str>) -> Option<Flow> {
        self.transport.connect(to, name).ok().map(|path| flow(self.node, &path))
    }

    fn hops(&self, proxy: &Proxy<'_>) -> Vec<Hop> {
        self.hops.of(proxy)
    }

    fn price_list(&self, file: FileHash) -> Option<PriceList> {
        self.price_lists.get(file)
    }

    fn is_avoided(&self, address: SocketAddr) -> bool {
        self.hops.is_avoided(address)
    }
}

/// Where phones know this node over UDP: what outlives it first.
fn known_as(parts: &Parts) -> Vec<SocketAddr> {
    let locals = parts.transport.locals(Transport::Udp);
    let ports: BTreeSet<u16> = locals.iter().map(SocketAddr::port).collect();
    let service = parts.service.own.iter();
    let service = service.flat_map(|address| ports.iter().map(|port| SocketAddr::new(*address, *port)));
    service.chain(locals.iter().copied()).collect()
}

/// Our RTP address towards each end of a session.
pub(crate) fn ends(session: &Session) -> Vec<SocketAddr> {
    (0..).map_while(|end| session.local_rtp(EndId(end))).collect()
}

/// A message that did not leave; its transaction hears of it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the message was not sent")]
pub(crate) struct SendFailed;

/// Registries are whole after a panic elsewhere: each change of them is one insert or remove.
fn read<T>(lock: &RwLock<T>) -> RwLockReadGuard<'_, T> {
    lock.read().unwrap_or_else(PoisonError::into_inner)
}

fn write<T>(lock: &RwLock<T>) -> RwLockWriteGuard<'_, T> {
    lock.write().unwrap_or_else(PoisonError::into_inner)
}
