//! The API's interface to call control, for operations and data that the replicated state alone cannot provide.

use std::future::Future;
use std::net::{IpAddr, SocketAddr};
use std::pin::Pin;

use tandem_state::billing::money::Money;
use tandem_state::calls::{ControlOrder, ControlRefusal};
use tandem_state::{Binding, CallId, Cdr, ClusterTime, Flow, NodeId, Principal, State, TenantId};
use tokio::net::TcpStream;
use tokio_rustls::server::TlsStream;

use crate::impact::Trial;
use crate::views::{BelowCostView, ExplanationView, ImpactView};

/// The result of [`Switch::hangup`].
pub type HangupFuture<'a> = Pin<Box<dyn Future<Output = Result<(), HangupError>> + Send + 'a>>;

/// The result of [`Switch::binding_statuses`]. It may have fewer entries than were requested.
pub type BindingsFuture<'a> = Pin<Box<dyn Future<Output = Vec<Option<BindingStatus>>> + Send + 'a>>;

/// A binding's live status, from its flow node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BindingStatus {
    /// When the binding expires unless it is refreshed.
    pub expires: ClusterTime,
    /// The phone did not answer the last OPTIONS ping.
    pub unreachable: bool,
}

/// The result of [`Switch::control`].
pub type ControlFuture<'a> = Pin<Box<dyn Future<Output = Result<(), ControlError>> + Send + 'a>>;

/// Why a call did not take an order of call control.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ControlError {
    /// No such call, or it has ended.
    NotFound,
    /// The call's owner node does not respond.
    Unreachable(String),
    Refused(ControlRefusal),
}

/// Why a hang-up failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum HangupError {
    /// No such call, or it has ended.
    NotFound,
    /// The call's owner node does not respond.
    Unreachable(String),
    Overloaded,
    /// The call's owner node refused the request.
    Refused(String),
}

/// The node's call control, as the API uses it. No method may block, unless it says so.
pub trait Switch: Send + Sync {
    /// Hangs up a call on any node. Completes when the owner node has accepted the request.
    fn hangup(&self, call: CallId, by: Principal) -> HangupFuture<'_>;

    /// Gives an order to a call on any node. Completes when the owner node has accepted it.
    fn control(&self, _call: CallId, _order: ControlOrder) -> ControlFuture<'_> {
        Box::pin(std::future::ready(Err(ControlError::NotFound)))
    }

    /// `Ok` if this node can take calls, or else the reason.
    fn readiness(&self) -> Result<(), String>;

    /// Fetches the bindings' statuses from their flow nodes, in the same order. Waits only briefly for them.
    fn binding_statuses(&self, bindings: Vec<Binding>) -> BindingsFuture<'_>;

    /// Collects the recent SIP messages that match from all nodes, in chronological order.
    fn trace(&self, filter: TraceSelection) -> TraceFuture<'_>;

    /// Explains how a call from a tenant's extension would be routed. `None` if this node does not handle calls.
    fn explain(&self, tenant: TenantId, from: &str, to: &str) -> Option<ExplanationView>;

    /// Like [`Switch::explain`], in another state. `parties` are the caller, who may be external, and the dialled number.
    fn rehearse(
        &self,
        _view: &State,
        _tenant: TenantId,
        _parties: (&str, &str),
        _is_inbound: bool,
    ) -> Option<ExplanationView> {
        None
    }

    /// Replays recent calls before and after a change. It blocks for seconds. `None` if this node does not handle calls.
    fn impact(&self, _trial: Trial<'_>) -> Option<ImpactView> {
        None
    }

    /// The first `limit` destinations that are sold below cost at a time. It blocks for seconds. `None` if this node does
    /// not handle calls.
    fn below_cost(&self, _view: &State, _at: ClusterTime, _limit: usize) -> Option<Vec<BelowCostView>> {
        None
    }

    /// Rates a CDR with the rate decks as of the time `version`, for the tenant and its reseller. `None` if its price
    /// is not known.
    fn rerate(&self, cdr: &Cdr, version: tandem_state::ClusterTime) -> Option<Vec<(TenantId, Money)>>;

    /// Replaces a CDR's carrier cost with that of the rates that applied at its start, as far as this node has loaded
    /// them. `call` reads all CDRs of its call.
    fn correct_carrier_cost(&self, _cdr: &mut Cdr, _call: &dyn Fn() -> Vec<Cdr>) {}

    /// Hands a phone's WebSocket over to the SIP transport.
    /// `client` is what a trusted proxy says: the address of its client, and whether that uses TLS.
    fn serve_phone(&self, socket: PhoneSocket, client: Option<(IpAddr, bool)>);

    /// The responder of line tests. `None` if this node handles no media.
    fn line_responder(&self) -> Option<std::sync::Arc<dyn tandem_media::line_test::Responder>> {
        None
    }

    /// The local addresses of this node's SIP sockets for UDP.
    fn udp_addresses(&self) -> Vec<SocketAddr> {
        Vec::new()
    }

    /// Updates the gauges before a scrape.
    fn refresh_gauges(&self);
}

/// A WebSocket after its handshake, with any bytes that were read beyond the handshake.
#[derive(Debug)]
pub enum PhoneSocket {
    Plain(TcpStream, Vec<u8>),
    Secure(Box<TlsStream<TcpStream>>, Vec<u8>),
}

/// Selects the SIP messages of a trace.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TraceSelection {
    pub call: Option<CallId>,
    /// The number of a caller, a callee or a registering extension.
    pub number: Option<String>,
    /// The IP address of a phone.
    pub host: Option<IpAddr>,
}

/// A SIP message that a node sent or received.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TracedMessage {
    pub at: ClusterTime,
    pub node: NodeId,
    /// `true` if the node sent the message, and `false` if it received it.
    pub is_sent: bool,
    pub flow: Flow,
    /// The full message, with credentials masked.
    pub text: String,
}

/// The result of [`Switch::trace`].
pub type TraceFuture<'a> = Pin<Box<dyn Future<Output = Vec<TracedMessage>> + Send + 'a>>;

/// The [`Switch`] of a node without call control. It has no calls and accepts none.
#[derive(Debug, Clone, Copy)]
pub struct NoSwitch;

impl Switch for NoSwitch {
    fn hangup(&self, _call: CallId, _by: Principal) -> HangupFuture<'_> {
        Box::pin(std::future::ready(Err(HangupError::NotFound)))
    }

    fn readiness(&self) -> Result<(), String> {
        Err("this node does not handle calls".to_owned())
    }

    fn binding_statuses(&self, _bindings: Vec<Binding>) -> BindingsFuture<'_> {
        Box::pin(std::future::ready(Vec::new()))
    }

    fn trace(&self, _filter: TraceSelection) -> TraceFuture<'_> {
        Box::pin(std::future::ready(Vec::new()))
    }

    fn explain(&self, _tenant: TenantId, _from: &str, _to: &str) -> Option<ExplanationView> {
        None
    }

    fn rerate(&self, _cdr: &Cdr, _version: tandem_state::ClusterTime) -> Option<Vec<(TenantId, Money)>> {
        None
    }

    fn serve_phone(&self, _socket: PhoneSocket, _client: Option<(IpAddr, bool)>) {}

    fn refresh_gauges(&self) {}
}
