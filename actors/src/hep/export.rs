//! The service that turns captured SIP messages and RTCP reports into HEP packets for each collector.

use std::cell::LazyCell;
use std::collections::HashMap;
use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::sync::Arc;
use std::time::Duration;

use tandem_integrations::hep::{Link, Packet, PayloadKind, count_dropped};
use tandem_sip::message::Message;
use tandem_state::Transport;
use tandem_switching::endpoint::dialog::DialogId;
use tandem_transport::rtp::{SessionId, TappedRtcp};
use tokio::time::{MissedTickBehavior, interval};

use super::{Captured, mask, rtcp};
use crate::calls::Calls;
use crate::calls::ports::CallPorts;
use crate::supervision::registry::Member;

/// The interval at which RTCP reports are collected, and a removed collector is noticed.
const TICK: Duration = Duration::from_secs(1);
/// The most peers whose route is cached.
const ROUTES_MAX: usize = 10_000;

/// Runs the export. Without a collector, nothing wakes it.
pub(crate) async fn serve(calls: Arc<Calls>) {
    let mut captured = calls.sockets.hep.receiver.lock().await;
    let mut export =
        Export { calls: Arc::clone(&calls), node: String::new(), links: Vec::new(), routes: HashMap::new() };
    let mut ticks = interval(TICK);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
    loop {
        let message = tokio::select! {
            message = captured.recv() => message,
            _ = ticks.tick(), if !export.links.is_empty() => None,
        };
        export.follow_configuration();
        match message {
            Some(message) => export.send_sip(&message),
            None => export.send_rtcp(),
        }
    }
}

struct Export {
    calls: Arc<Calls>,
    /// This node's name.
    node: String,
    links: Vec<Link>,
    /// The local address towards each peer, for sockets that listen on all addresses.
    routes: HashMap<IpAddr, IpAddr>,
}

impl Export {
    /// Opens and closes links. A link whose collector is unchanged keeps its connection and queue.
    fn follow_configuration(&mut self) {
        let view = self.calls.node.cluster.view();
        let collectors = &view.config().hep_collectors;
        let is_held = self.calls.node.cluster.reach() < tandem_cluster::Reach::Everything;
        if is_held || self.links.iter().map(|link| &**link.collector()).eq(collectors.values()) {
            return;
        }
        self.node =
            view.nodes.records().get(&self.calls.node.id).map(|own| own.name.clone()).unwrap_or_default();
        let mut former = std::mem::take(&mut self.links);
        for collector in collectors.values() {
            self.links.push(match former.iter().position(|link| **link.collector() == *collector) {
                Some(index) => former.swap_remove(index),
                None => Link::open(self.calls.egress.clone(), self.node.clone(), Arc::new(collector.clone())),
            });
        }
        self.calls.media.engine.rtcp_tap().set_open(collectors.values().any(|one| !one.skip_rtcp));
    }

    /// A message that cannot be parsed is sent too, because it is often the one that an operator looks for.
    fn send_sip(&mut self, captured: &Captured) {
        let Captured { at, is_sent, flow, bytes } = captured;
        let message = Message::parse(bytes.clone()).ok();
        let linked = message.as_ref().and_then(|message| self.correlation_id(message, *is_sent));
        let method = message.as_ref().map_or("", |message| message.cseq().method.as_str());
        let (source, destination) = oriented(self.local(flow.local, flow.remote), flow.remote, *is_sent);
        let packet = Packet {
            at: *at,
            source,
            destination,
            is_tcp: flow.transport != Transport::Udp,
            kind: PayloadKind::Sip,
            correlation_id: linked.as_deref().or(message.as_ref().map(Message::call_id)).unwrap_or_default(),
            node: &self.node,
            payload: bytes,
        };
        let masked = LazyCell::new(|| mask::masked(bytes));
        for link in
            self.links.iter().filter(|link| link.collector().skip_methods.iter().all(|one| one != method))
        {
            let payload = if link.collector().unmasked { packet.payload } else { masked.as_slice() };
            link.send(&Packet { payload, ..packet });
        }
    }

    fn correlation_id(&self, message: &Message, is_sent: bool) -> Option<Arc<str>> {
        let dialog = if is_sent { DialogId::of_outgoing(message) } else { DialogId::of_incoming(message) }?;
        self.calls.sockets.hep.correlations().get(dialog)
    }

    /// Replaces a wildcard address by the one from which the kernel would send to `remote`.
    fn local(&mut self, local: SocketAddr, remote: SocketAddr) -> SocketAddr {
        if !local.ip().is_unspecified() {
            return local;
        }
        if self.routes.len() >= ROUTES_MAX {
            self.routes.clear();
        }
        let route = || source_address(local.ip(), remote).unwrap_or(local.ip());
        SocketAddr::new(*self.routes.entry(remote.ip()).or_insert_with(route), local.port())
    }

    fn rtcp_links(&self) -> impl Iterator<Item = &Link> {
        self.links.iter().filter(|link| !link.collector().skip_rtcp)
    }

    fn send_rtcp(&self) {
        let (reports, dropped) = self.calls.media.engine.rtcp_tap().take();
        if dropped > 0 {
            self.rtcp_links().for_each(|link| count_dropped(link.collector(), "queue_full", dropped));
        }
        if reports.is_empty() {
            return;
        }
        let registry = &self.calls.registry;
        let members = registry.ids().into_iter().filter_map(|id| registry.get(&id));
        let by_session: HashMap<SessionId, Member<CallPorts>> =
            members.map(|member| (member.ports.media.id(), member)).collect();
        for report in &reports {
            by_session.get(&report.session).and_then(|call| self.send_report(call, report));
        }
    }

    /// Homer finds a report by the Call-ID of its own leg.
    fn send_report(&self, call: &Member<CallPorts>, report: &TappedRtcp) -> Option<()> {
        let call_id = call.slot.with(|call| call.sip_call_id_at(report.end).map(str::to_owned))?;
        let json = rtcp::report_as_json(&report.bytes)?;
        let mut local = call.ports.media.local_rtp(report.end)?;
        local.set_port(local.port().saturating_add(u16::from(!report.is_muxed)));
        if let Some(ipv6) = self.calls.settings.rtp_ipv6.filter(|_| report.remote.is_ipv6()) {
            local.set_ip(ipv6.into());
        }
        let (source, destination) = oriented(local, report.remote, report.is_sent);
        let packet = Packet {
            at: report.at,
            source,
            destination,
            is_tcp: false,
            kind: PayloadKind::RtcpJson,
            correlation_id: &call_id,
            node: &self.node,
            payload: json.as_bytes(),
        };
        self.rtcp_links().for_each(|link| link.send(&packet));
        Some(())
    }
}

/// The source and the destination.
fn oriented(local: SocketAddr, remote: SocketAddr, is_sent: bool) -> (SocketAddr, SocketAddr) {
    if is_sent { (local, remote) } else { (remote, local) }
}

/// Connecting a UDP socket looks up the route, and sends nothing.
fn source_address(wildcard: IpAddr, remote: SocketAddr) -> Option<IpAddr> {
    let socket = UdpSocket::bind((wildcard, 0)).ok()?;
    socket.connect(remote).ok()?;
    Some(socket.local_addr().ok()?.ip())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wildcard_address_is_replaced_by_that_of_the_route() {
        let peer = UdpSocket::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
        assert_eq!(source_address([0, 0, 0, 0].into(), peer), Some([127, 0, 0, 1].into()));
    }
}
