//! The running switch, as the API and the binary use it.

mod start;

pub use start::{Config, StartError, start};

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use ractor::ActorRef;
use tandem_state::billing::money::Money;
use tandem_state::{Binding, CallId, Cause, Cdr, PhoneStatus, State, TenantId};
use tandem_switching::call;
use tandem_switching::routing::explain::{self, Explanation};
use tandem_switching::routing::impact;
use tandem_switching::routing::rating;
use tandem_switching::routing::rating::below_cost::Loss;
use tandem_transport::sip::Stream;

use crate::calls::Calls;
use crate::calls::control::{self, CallControlError};
use crate::calls::drain;
use crate::calls::hangup::{CallHangupError, hang_up_on_owner};
use crate::follower::Followers;
use crate::registrations::phone_status;
use crate::sip::tasks;
use crate::sip::trace::{self, TraceEntry, TraceFilter};
use crate::supervision::registry::Children;
use crate::supervision::root::FromMedia;

/// A handle to the running switch. Clones refer to the same switch.
#[derive(Clone)]
pub struct Switch {
    handles: Arc<Followers>,
    /// The calls of the node's private copy of the state.
    lone: Arc<Calls>,
    /// The supervision trees of both.
    roots: [ActorRef<FromMedia>; 2],
}

impl Switch {
    /// Ends a call on any node. Returns when the owner has accepted the request.
    pub async fn hang_up(&self, call: CallId) -> Result<(), CallHangupError> {
        if let Some(slot) = self.handles.calls.call(call) {
            return slot.send(call::Input::HangUp(Cause::AdminHangup)).map_err(|_| CallHangupError::Refused);
        }
        hang_up_on_owner(&self.handles.client.node, call, Cause::AdminHangup).await
    }

    /// Gives an order of call control to a call on any node. Returns when the owner has accepted it.
    pub async fn control(
        &self,
        call: CallId,
        order: tandem_state::calls::ControlOrder,
    ) -> Result<(), CallControlError> {
        match self.handles.calls.call(call) {
            Some(slot) => control::deliver(&slot, order).map_err(CallControlError::Refused),
            None => control::send_to_owner(&self.handles.client.node, call, order).await,
        }
    }

    /// Returns `Ok` if this node may accept calls, or else the reason why not.
    pub fn readiness(&self) -> Result<(), String> {
        if self.handles.client.node.is_draining() {
            return Err("the node is draining".to_owned());
        }
        if self.handles.client.node.cluster.is_in_place_of_member() {
            return Err("this cluster is a restored copy that has found its original running".to_owned());
        }
        if let Some(why) = self.handles.client.node.cluster.stepped_back() {
            return Err(format!("the node leaves its calls to the others: {why}"));
        }
        if !self.handles.client.node.lease.holds() && !self.handles.client.node.cluster.is_surviving() {
            return Err("the node holds no lease: it cannot reach a quorum, or was declared down".to_owned());
        }
        if !self.handles.client.node.lease.holds() && self.handles.client.node.cluster.is_journal_failing() {
            return Err("the node has no quorum, and its disk takes no writes".to_owned());
        }
        Ok(())
    }

    /// The status of each binding according to its flow node; `None` if that node does not respond within half a
    /// second.
    pub async fn phone_status(&self, bindings: &[Binding]) -> Vec<Option<PhoneStatus>> {
        phone_status::phone_status(&self.handles.client.env, bindings).await
    }

    /// The recent SIP messages of all nodes that match the filter, in time order.
    pub async fn trace(&self, filter: TraceFilter) -> Vec<TraceEntry> {
        trace::trace(&self.handles.client.node, &self.handles.client.sockets.trace, filter).await
    }

    /// Explains how a call from a tenant's extension would be routed, without placing it.
    pub fn explain(&self, tenant: TenantId, from: &str, dialled: &str) -> Explanation {
        let is_alone = self.handles.client.node.cluster.is_surviving();
        let env = if is_alone { &self.lone.env } else { &self.handles.client.env };
        env.decide(|ctx| explain::explain(ctx, tenant, from, dialled))
    }

    /// The media workers.
    pub fn media_engine(&self) -> tandem_transport::rtp::Engine {
        self.handles.calls.media.engine.clone()
    }

    /// The local addresses of the SIP sockets for UDP.
    pub fn udp_addresses(&self) -> Vec<std::net::SocketAddr> {
        self.handles.client.env.decide(|ctx| ctx.here.udp.clone())
    }

    /// Explains a call from an extension or an external caller, in another state than the cluster's.
    pub fn rehearse(
        &self,
        view: &State,
        tenant: TenantId,
        (from, to): (&str, &str),
        is_inbound: bool,
    ) -> Explanation {
        let ctx = self.handles.client.env.context(view);
        if is_inbound {
            explain::explain_inbound(&ctx, tenant, from, to)
        } else {
            explain::explain(&ctx, tenant, from, to)
        }
    }

    /// Replays the calls of `cdrs` in `before`, and after a change.
    pub fn impact(
        &self,
        before: &State,
        change: &impact::Change<'_>,
        cdrs: &mut dyn Iterator<Item = Cdr>,
        is_over: &dyn Fn() -> bool,
    ) -> impact::Impact {
        impact::of_change(&self.handles.client.env.context(before), change, cdrs, is_over)
    }

    /// The first destinations that a change puts below cost.
    pub fn new_losses(
        &self,
        before: &State,
        change: &impact::Change<'_>,
        is_over: &dyn Fn() -> bool,
    ) -> Vec<Loss> {
        impact::new_losses(&self.handles.client.env.context(before), change, is_over)
    }

    /// Visits the destinations that are sold below cost at a time, while `visit` returns true.
    pub fn visit_losses(
        &self,
        view: &State,
        at: tandem_state::ClusterTime,
        visit: &mut dyn FnMut(Loss) -> bool,
    ) {
        let mut ctx = self.handles.client.env.context(view);
        ctx.now.cluster = at;
        rating::below_cost::visit_losses(&ctx, visit);
    }

    /// Re-rates a CDR with the rate decks as of the time `version`, for the tenant and each reseller above it.
    pub fn rerate(&self, cdr: &Cdr, version: tandem_state::ClusterTime) -> Option<Vec<(TenantId, Money)>> {
        self.handles.client.env.decide(|ctx| rating::rerate(ctx, cdr, version))
    }

    /// Replaces a CDR's carrier cost with that of the rates that applied at its start. `call` reads all CDRs of its
    /// call.
    pub fn correct_carrier_cost(&self, cdr: &mut Cdr, call: &dyn Fn() -> Vec<Cdr>) {
        self.handles.client.env.decide(|ctx| rating::correct_carrier_cost(ctx, cdr, call));
    }

    /// Serves SIP on a WebSocket whose handshake is complete. `read` holds the bytes already received after the
    /// handshake.
    pub fn serve_websocket(
        &self,
        stream: impl Stream,
        read: Vec<u8>,
        client: Option<(std::net::IpAddr, bool)>,
    ) {
        self.handles.client.sockets.transport.adopt(stream, read, client);
    }

    /// A new responder for line tests, which takes its ports from the media engine.
    pub fn line_responder(&self) -> tandem_transport::rtp::line_test::LineResponder {
        tandem_transport::rtp::line_test::LineResponder::new(self.handles.calls.media.engine.clone())
    }

    /// The number of calls that this node owns.
    pub fn calls(&self) -> usize {
        self.handles.calls.registry.len() + self.lone.registry.len()
    }

    /// The number of bindings whose flows this node holds.
    pub fn registrations(&self) -> usize {
        self.handles.registrations.registry.len()
    }

    /// Updates the gauges, and the counters of the SIP and RTP sockets.
    #[expect(clippy::cast_precision_loss, reason = "gauges are floats; counts stay far below 2^52")]
    pub fn refresh_gauges(&self) {
        let rtp = self.handles.calls.media.engine.counters();
        let sip = self.handles.client.sockets.transport.counters();
        tasks::refresh_gauges(&self.handles.calls.tasks);
        metrics::gauge!("tandem_qualify_open").set(self.handles.registrations.pings.len() as f64);
        metrics::gauge!("tandem_calls_active").set(self.calls() as f64);
        metrics::gauge!("tandem_registrations_active").set(self.registrations() as f64);
        for registry in &self.handles.calls.supervision.registries {
            metrics::gauge!("tandem_actors", "kind" => registry.kind()).set(registry.counted() as f64);
        }
        metrics::gauge!("tandem_mailbox_depth", "kind" => "endpoint")
            .set(self.handles.client.endpoints.queued() as f64);
        metrics::gauge!("tandem_sip_connections").set(sip.connections as f64);
        metrics::counter!("tandem_sip_dropped_total").absolute(sip.dropped);
        metrics::counter!("tandem_sip_congested_total").absolute(sip.congested);
        metrics::counter!("tandem_sip_unframed_total").absolute(sip.malformed);
        metrics::counter!("tandem_sip_partial_total").absolute(sip.partial);
        metrics::counter!("tandem_sip_connections_refused_total").absolute(sip.connections_refused);
        metrics::counter!("tandem_service_restarts_total", "service" => "sip-sockets").absolute(sip.restarts);
        metrics::gauge!("tandem_rtp_sessions").set(rtp.sessions as f64);
        metrics::gauge!("tandem_rtp_kernel_streams").set(rtp.kernel_streams as f64);
        metrics::counter!("tandem_rtp_kernel_packets_total").absolute(rtp.in_kernel);
        metrics::gauge!("tandem_rtp_port_pairs_free").set(rtp.ports_free as f64);
        metrics::counter!("tandem_rtp_packets_total", "dir" => "in").absolute(rtp.received);
        metrics::counter!("tandem_rtp_packets_total", "dir" => "out").absolute(rtp.sent);
        metrics::counter!("tandem_rtp_octets_total", "dir" => "in").absolute(rtp.received_octets);
        metrics::counter!("tandem_rtp_octets_total", "dir" => "out").absolute(rtp.sent_octets);
        metrics::counter!("tandem_rtp_dropped_total").absolute(rtp.dropped);
    }

    /// Refuses new calls and registrations from now on.
    pub fn refuse_new_work(&self) {
        [&self.handles.calls, &self.lone]
            .iter()
            .for_each(|calls| calls.node.draining.store(true, Ordering::Relaxed));
    }

    /// Stops the switch. If another node can take calls, hands them over; calls that have not moved after a few seconds
    /// fail over when this node announces its exit. Otherwise ends all calls and waits up to `wait` for their CDRs to
    /// be committed. Then stops the actors and closes the sockets.
    pub async fn shutdown(&self, wait: Duration) {
        self.refuse_new_work();
        let has_calls = !self.handles.client.node.cluster.view().calls.active().is_empty();
        let has_successor = has_calls && drain::drain_for_shutdown(&self.handles.calls).await;
        let until = Instant::now() + wait;
        // No node can take over a call of survival mode.
        let ending = [Some(&self.lone), Some(&self.handles.calls).filter(|_| !has_successor)];
        for calls in ending.iter().flatten() {
            for slot in calls.registry.ids().into_iter().filter_map(|id| calls.call(id)) {
                let _ = slot.send(call::Input::HangUp(Cause::NodeShutdown));
            }
        }
        let node = &self.handles.client.node;
        let is_booking = || node.lease.holds() && node.cluster.has_unbooked_calls();
        let is_ending = || ending.iter().flatten().any(|calls| calls.registry.len() > 0);
        while (is_ending() || is_booking()) && Instant::now() < until {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        drain::wait_for_other_nodes(&self.handles.calls, until).await;
        self.roots.iter().for_each(|root| root.stop(None));
        self.handles.client.sockets.transport.shutdown();
    }

    /// Test builds: makes the follower panic at its next item.
    #[cfg(feature = "faults")]
    pub fn inject_follower_fault(&self) {
        self.handles.fault.store(true, Ordering::Relaxed);
    }

    /// Test builds: makes a call's actor panic. Returns false if the call is not on this node.
    #[cfg(feature = "faults")]
    pub fn inject_fault(&self, call: CallId) -> bool {
        self.handles.calls.call(call).is_some_and(|slot| slot.send(call::Input::Fault).is_ok())
    }
}
