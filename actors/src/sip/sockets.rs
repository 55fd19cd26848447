//! The SIP sockets of this node. A message for a flow of another node is relayed through that node.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;

use bytes::Bytes;
use tandem_state::Flow;
use tandem_switching::failover::authority::may_be_said_without;
use tandem_switching::routing::Here;
use tandem_transport::sip::{Path, SendError, SipTransport, Transport};

use crate::node::LocalNode;
use crate::peers::messages::{Tell, encode};
use crate::sip::authenticated_hosts::Hosts;
use crate::sip::flow::{flow, path};
use crate::sip::service_addresses::{self, Service};
use crate::sip::trace::Trace;

pub(crate) struct Sockets {
    node: Arc<LocalNode>,
    pub(crate) transport: SipTransport,
    pub(crate) service: Service,
    pub(crate) hosts: Hosts,
    pub(crate) trace: Trace,
    /// This node's UDP addresses, the service addresses first.
    here: Here,
    /// The same without the service addresses.
    here_unserved: Here,
}

impl Sockets {
    pub(crate) fn new(node: Arc<LocalNode>, transport: SipTransport, service: Service) -> Sockets {
        let locals = transport.locals(Transport::Udp).to_vec();
        let ports: BTreeSet<u16> = locals.iter().map(SocketAddr::port).collect();
        let served =
            service.own.iter().flat_map(|address| ports.iter().map(|port| SocketAddr::new(*address, *port)));
        let here = Here { node: node.id, udp: served.chain(locals.iter().copied()).collect() };
        let here_unserved = Here { node: node.id, udp: locals };
        Sockets {
            node,
            transport,
            service,
            hosts: Hosts::default(),
            trace: Trace::default(),
            here,
            here_unserved,
        }
    }

    /// The addresses that new requests leave from. Without a lease no other node relays for this one, so an emergency
    /// call must leave from an address that is on this machine.
    pub(crate) fn here(&self, holds_lease: bool) -> &Here {
        let is_served =
            holds_lease || self.service.own.iter().all(|address| service_addresses::is_here(*address));
        if is_served { &self.here } else { &self.here_unserved }
    }

    /// Sends a message by the node that holds its flow.
    pub(crate) fn send(&self, flow: &Flow, bytes: Bytes) -> Result<(), SendFailed> {
        let holder = self.node.cluster.view().holder_of(flow);
        if holder == self.node.id {
            return self.send_here(flow, bytes);
        }
        if !self.node.lease.holds() && !may_be_said_without(&bytes) {
            // That node would ask for its own lease alone.
            metrics::counter!("tandem_sip_fenced_total").increment(1);
            return Ok(());
        }
        let tell = Tell::Send { flow: flow.clone(), bytes: bytes.to_vec(), under: self.node.lease.epoch() };
        self.node.cluster.tell_peer(holder, encode(&tell)).map_err(|error| {
            tracing::debug!(%error, node = %holder, "a message for a flow was not passed on");
            SendFailed
        })
    }

    /// The phone at the far end of this flow has proved who it is.
    pub(crate) fn proved(&self, flow: &Flow) {
        self.hosts.proved(flow.remote.ip());
        if flow.node == self.node.id {
            self.transport.vouch(&path(flow));
        }
    }

    /// Whether a flow leads through this node's sockets now.
    pub(crate) fn has(&self, flow: &Flow) -> bool {
        match self.node.cluster.view().nodes.service_addresses.contains_key(&flow.local.ip())
            && !flow.is_connection()
        {
            true => self.service.ready.borrow().contains(&flow.local.ip()),
            false => flow.node == self.node.id,
        }
    }

    /// The flow of a path of this node. Datagrams to a service address are of the same flow whoever holds it.
    pub(crate) fn flow(&self, path: &Path) -> Flow {
        let is_own = path.transport != Transport::Udp || self.here.udp.contains(&path.local);
        let address = || {
            self.node.cluster.view().nodes.service_addresses.get(&path.local.ip()).map(|address| address.home)
        };
        flow(if is_own { None } else { address() }.unwrap_or(self.node.id), path)
    }

    /// Sends a message by a flow of this node.
    pub(crate) fn send_here(&self, flow: &Flow, bytes: Bytes) -> Result<(), SendFailed> {
        let sent = self.transport.send(&path(flow), bytes.clone());
        if sent.is_ok() {
            self.trace.passed(self.node.cluster.now(), true, flow, &bytes);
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
        if flow.node == self.node.id && flow.is_connection() {
            self.transport.close(&path(flow));
        }
    }
}

/// A message that did not leave; its transaction hears of it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the message was not sent")]
pub(crate) struct SendFailed;
