//! Handles messages from other nodes that bypass the Raft log: relayed SIP, hangups, traces and recording pieces.

pub(crate) mod messages;

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tandem_cluster::{PeerFuture, PeerHandler};
use tandem_sip::message::Message;
use tandem_state::{CallId, Cause, Flow, NodeId};
use tandem_switching::call;
use tandem_switching::endpoint::Input;
use tandem_switching::failover::authority::is_stale_invite;
use tandem_switching::registrar::registration::BindingId;
use tandem_switching::requests::authentication::NonceUse;

use crate::media::recordings::Recordings;
use crate::registrations::propagation;
use crate::sip::client::Client;
use crate::sip::receive::incoming;
use crate::sip::{service_addresses, stand_in};
use messages::{CallPeerMessage, CallPeerRequest, CallPeerResponse, decode, encode};

/// How long a forwarded INVITE waits for each step of catching up with the Raft log.
const CATCH_UP_WAIT: Duration = Duration::from_secs(1);

/// The handler for messages from other nodes.
pub(crate) struct Peers {
    pub(crate) client: Client,
    pub(crate) recordings: Arc<Recordings>,
    pub(crate) calls: Arc<crate::calls::Calls>,
}

impl PeerHandler for Peers {
    fn call(&self, _from: NodeId, payload: Bytes) -> PeerFuture {
        let response = match decode::<CallPeerRequest>(&payload) {
            Some(CallPeerRequest::HangUp { call }) => self.hang_up(call, Cause::AdminHangup),
            Some(CallPeerRequest::End { call, cause }) => self.hang_up(call, cause),
            Some(CallPeerRequest::Control { call, order }) => self.control(call, order),
            Some(CallPeerRequest::PhoneStatus { bindings }) => {
                let ids = bindings.into_iter().map(|(tenant, number, key)| BindingId { tenant, number, key });
                CallPeerResponse::PhoneStatus(ids.map(|id| self.client.env.phone_status(&id)).collect())
            }
            Some(CallPeerRequest::Trace { filter }) => {
                CallPeerResponse::Trace(self.client.sockets.trace.query(&self.client.node, &filter))
            }
            Some(CallPeerRequest::PlaceEmergencyCall { flow, bytes }) => {
                stand_in::take(&self.client, flow, bytes)
            }
            Some(CallPeerRequest::TrunkTest(request)) => {
                crate::trunks::test::probe::serve(&self.calls, request)
                    .map_or(CallPeerResponse::Refused, CallPeerResponse::TrunkTest)
            }
            Some(CallPeerRequest::UseNonce { issued_ms, nonce, username, count }) => {
                let used = NonceUse { issuer: self.client.node.id, issued_ms, nonce, username, count };
                self.calls.tasks.admission.confirm_nonce(&used)
            }
            Some(CallPeerRequest::AwaitApplied { position }) => return self.await_applied(position),
            None => CallPeerResponse::Refused,
        };
        Box::pin(std::future::ready(encode(&response)))
    }

    fn on_message(&self, from: NodeId, payload: Bytes) {
        match decode::<CallPeerMessage>(&payload) {
            Some(CallPeerMessage::Send { bytes, lease_epoch: Some(under), .. })
                if is_stale_invite(&self.client.node.cluster.view(), from, under, &bytes) =>
            {
                metrics::counter!("tandem_sip_fenced_total").increment(1);
            }
            Some(CallPeerMessage::Send { flow, bytes, correlation_id, .. }) => {
                self.client.sockets.hep.link_relayed(&bytes, &correlation_id);
                self.send(from, flow, bytes);
            }
            Some(CallPeerMessage::Received { flow, bytes }) => self.receive(flow, Bytes::from(bytes)),
            Some(CallPeerMessage::FlowLost { flow }) => self.client.endpoints.send(Input::FlowLost { flow }),
            Some(CallPeerMessage::RecordingPiece(piece)) => self.recordings.write(&piece),
            Some(CallPeerMessage::RecordingCommitted(name)) => self.recordings.delete(&name),
            Some(CallPeerMessage::RecordedName { recording, audio, wideband }) => {
                self.recordings.copy_name(recording, audio, wideband);
            }
            None => tracing::warn!(%from, "cannot decode a message from another node"),
        }
    }
}

impl Peers {
    /// Another node forwards an INVITE without a dialog because of a call in its view, as for a pickup or a transfer.
    /// This node owns that call, but its own view may not show it yet.
    fn receive(&self, flow: Flow, bytes: Bytes) {
        let is_new = |invite: Message| invite.to().tag().is_none();
        if !bytes.starts_with(b"INVITE ") || !Message::parse(bytes.clone()).is_ok_and(is_new) {
            return incoming(&self.client, flow, bytes);
        }
        let client = self.client.clone();
        tokio::spawn(async move {
            let cluster = &client.node.cluster;
            if let Ok(Ok(position)) = tokio::time::timeout(CATCH_UP_WAIT, cluster.read_index()).await {
                cluster.wait_applied(position, CATCH_UP_WAIT).await;
            }
            incoming(&client, flow, bytes);
        });
    }

    fn await_applied(&self, position: u64) -> PeerFuture {
        let cluster = self.client.node.cluster.clone();
        Box::pin(async move {
            let is_applied = cluster.wait_applied(position, propagation::WAIT_MAX).await;
            encode(&if is_applied { CallPeerResponse::Done } else { CallPeerResponse::Refused })
        })
    }

    fn control(&self, call: CallId, order: tandem_state::calls::ControlOrder) -> CallPeerResponse {
        let Some(slot) = self.client.env.calls.slot(&call) else { return CallPeerResponse::NotFound };
        crate::calls::control::deliver(&slot, order)
            .map_or_else(CallPeerResponse::ControlRefused, |()| CallPeerResponse::Done)
    }

    fn hang_up(&self, call: CallId, cause: Cause) -> CallPeerResponse {
        let Some(slot) = self.client.env.calls.slot(&call) else { return CallPeerResponse::NotFound };
        if slot.send(call::Input::HangUp(cause)).is_ok() {
            CallPeerResponse::Done
        } else {
            CallPeerResponse::Refused
        }
    }

    /// Relays a message from a call's owner to a phone whose flow this node holds. The gate drops late messages from a
    /// previous owner.
    fn send(&self, from: NodeId, flow: Flow, bytes: Vec<u8>) {
        let (client, bytes) = (self.client.clone(), Bytes::from(bytes));
        let address = flow.local.ip();
        if client.sockets.holds_flow(&flow) {
            relay_for(&client, from, flow, bytes);
        } else if !flow.is_connection() {
            // The owner may learn before this node does that the service address has moved here.
            tokio::spawn(async move {
                if service_addresses::wait_until_ready(&client.sockets.service, address).await {
                    relay_for(&client, from, flow, bytes);
                }
            });
        }
    }
}

fn relay_for(client: &Client, owner: NodeId, flow: Flow, bytes: Bytes) {
    client.sockets.called_browsers.note(&flow, &bytes, owner);
    let sent = client.sockets.send_local(&flow, bytes.clone());
    if sent.is_err() {
        client.sockets.called_browsers.take(&flow);
    }
    if sent.or_else(|_| crate::sip::connections::resend(client, &flow, bytes)).is_err() {
        report_lost_flow(client, &flow, [owner]);
    }
}

/// Lets the owners of calls fail their transactions now, without waiting for the timeout.
pub(crate) fn report_lost_flow(client: &Client, flow: &Flow, owners: impl IntoIterator<Item = NodeId>) {
    for owner in owners {
        let _ = client
            .node
            .cluster
            .send_to_peer(owner, encode(&CallPeerMessage::FlowLost { flow: flow.clone() }));
    }
}
