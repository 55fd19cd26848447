//! What the API asks of the running switch: the things that the replicated state alone can't answer.

use std::future::Future;
use std::net::IpAddr;
use std::pin::Pin;

use tandem_state::billing::money::Money;
use tandem_state::{Binding, CallId, Cdr, ClusterTime, Flow, NodeId, Principal, TenantId};
use tokio::net::TcpStream;
use tokio_rustls::server::TlsStream;

use crate::views::ExplainedView;

/// A hang-up under way.
pub type HangupFuture<'a> = Pin<Box<dyn Future<Output = Result<(), HangupError>> + Send + 'a>>;

/// What is known of bindings, being asked for; it may be shorter than what was asked.
pub type BindingsFuture<'a> = Pin<Box<dyn Future<Output = Vec<Option<BindingStatus>>> + Send + 'a>>;

/// What the node that holds a binding's flow knows of it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BindingStatus {
    /// When it ends unless it is refreshed.
    pub expires: ClusterTime,
    /// Its phone did not answer when it was last asked.
    pub unreachable: bool,
}

/// Why a call was not hung up.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum HangupError {
    /// No such call, or it has ended.
    NotFound,
    /// Its owner doesn't answer.
    Unreachable(String),
    /// Too much is under way.
    Overloaded,
    /// Its owner refused.
    Refused(String),
}

/// The running switch as the API sees it. Nothing here may block.
pub trait Switch: Send + Sync {
    /// Ends a call, wherever its owner is; done when the owner has taken the order.
    fn hangup(&self, call: CallId, by: Principal) -> HangupFuture<'_>;

    /// `Ok` while this node may take calls, else why not.
    fn readiness(&self) -> Result<(), String>;

    /// What is known of bindings where they are held, in their order, as far as it can be had in a moment.
    fn held(&self, bindings: Vec<Binding>) -> BindingsFuture<'_>;

    /// The last SIP messages of all nodes that belong to this, in the order of time.
    fn trace(&self, wanted: TraceWanted) -> TraceFuture<'_>;

    /// What would become of a call by an extension of a tenant; `None`: this node takes no calls.
    fn explain(&self, tenant: TenantId, from: &str, to: &str) -> Option<ExplainedView>;

    /// What a call costs by the price lists of now: its tenant, and whoever resells to him. `None`: there is no price any more.
    fn rate_anew(&self, cdr: &Cdr) -> Option<Vec<(TenantId, Money)>>;

    /// Takes over the WebSocket of a phone.
    fn serve_phone(&self, socket: PhoneSocket);

    /// Brings gauges up to date, just before they are read.
    fn refresh_gauges(&self);
}

/// A WebSocket whose handshake is done, with what came right behind that.
#[derive(Debug)]
pub enum PhoneSocket {
    /// Over TCP.
    Plain(TcpStream, Vec<u8>),
    /// Over TLS.
    Secure(Box<TlsStream<TcpStream>>, Vec<u8>),
}

/// Whose SIP messages are looked for.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TraceWanted {
    /// A call's.
    pub call: Option<CallId>,
    /// Those of who calls, is called or registers under this number.
    pub number: Option<String>,
    /// Those of phones at this host.
    pub host: Option<IpAddr>,
}

/// A SIP message as it passed a node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TracedMessage {
    /// When.
    pub at: ClusterTime,
    /// Which node.
    pub node: NodeId,
    /// It left the node.
    pub is_sent: bool,
    /// By which way.
    pub flow: Flow,
    /// The whole of it, without secrets.
    pub text: String,
}

/// What comes of [`Switch::trace`].
pub type TraceFuture<'a> = Pin<Box<dyn Future<Output = Vec<TracedMessage>> + Send + 'a>>;

/// A node without a switch: it has no calls, and takes none.
#[derive(Debug, Clone, Copy)]
pub struct NoSwitch;

impl Switch for NoSwitch {
    fn hangup(&self, _call: CallId, _by: Principal) -> HangupFuture<'_> {
        Box::pin(std::future::ready(Err(HangupError::NotFound)))
    }

    fn readiness(&self) -> Result<(), String> {
        Err("this node takes no calls".to_owned())
    }

    fn held(&self, _bindings: Vec<Binding>) -> BindingsFuture<'_> {
        Box::pin(std::future::ready(Vec::new()))
    }

    fn trace(&self, _wanted: TraceWanted) -> TraceFuture<'_> {
        Box::pin(std::future::ready(Vec::new()))
    }

    fn explain(&self, _tenant: TenantId, _from: &str, _to: &str) -> Option<ExplainedView> {
        None
    }

    fn rate_anew(&self, _cdr: &Cdr) -> Option<Vec<(TenantId, Money)>> {
        None
    }

    fn serve_phone(&self, _socket: PhoneSocket) {}

    fn refresh_gauges(&self) {}
}
