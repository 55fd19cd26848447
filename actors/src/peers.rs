//! Handles messages from other nodes that bypass the Raft log: relayed SIP, hangups, traces and recording pieces.

pub(crate) mod messages;

use std::sync::Arc;

use bytes::Bytes;
use tandem_cluster::{PeerFuture, PeerHandler};
use tandem_state::{CallId, Cause, Flow, NodeId};
use tandem_switching::call;
use tandem_switching::endpoint::Input;
use tandem_switching::failover::authority::is_stale_invite;
use tandem_switching::registrar::registration::BindingId;

use crate::media::recordings::Recordings;
use crate::sip::client::Client;
use crate::sip::receive::incoming;
use crate::sip::service_addresses;
use messages::{Ask, Tell, Told, decode, encode};

/// The handler for messages from other nodes.
pub(crate) struct Peers {
    pub(crate) client: Client,
    pub(crate) recordings: Arc<Recordings>,
}

impl PeerHandler for Peers {
    fn call(&self, _from: NodeId, payload: Bytes) -> PeerFuture {
        let told = match decode::<Ask>(&payload) {
            Some(Ask::HangUp { call }) => self.end(call, Cause::AdminHangup),
            Some(Ask::End { call, cause }) => self.end(call, cause),
            Some(Ask::PhoneStatus { bindings }) => {
                let ids = bindings.into_iter().map(|(tenant, number, key)| BindingId { tenant, number, key });
                Told::PhoneStatus(ids.map(|id| self.client.env.phone_status(&id)).collect())
            }
            Some(Ask::Trace { wanted }) => {
                Told::Trace(self.client.sockets.trace.find(self.client.node.id, &wanted))
            }
            None => Told::Refused,
        };
        Box::pin(std::future::ready(encode(&told)))
    }

    fn tell(&self, from: NodeId, payload: Bytes) {
        match decode::<Tell>(&payload) {
            Some(Tell::Send { bytes, under: Some(under), .. })
                if is_stale_invite(&self.client.node.cluster.view(), from, under, &bytes) =>
            {
                metrics::counter!("tandem_sip_fenced_total").increment(1);
            }
            Some(Tell::Send { flow, bytes, .. }) => self.send(from, flow, bytes),
            Some(Tell::Received { flow, bytes }) => incoming(&self.client, flow, Bytes::from(bytes)),
            Some(Tell::FlowLost { flow }) => self.client.endpoints.tell(Input::FlowLost { flow }),
            Some(Tell::Recorded(piece)) => self.recordings.write(&piece),
            Some(Tell::Kept(name)) => self.recordings.forget(&name),
            None => tracing::warn!(%from, "cannot decode a message from another node"),
        }
    }
}

impl Peers {
    fn end(&self, call: CallId, cause: Cause) -> Told {
        let Some(slot) = self.client.env.calls.slot(&call) else { return Told::NotFound };
        if slot.send(call::Input::HangUp(cause)).is_ok() { Told::Done } else { Told::Refused }
    }

    /// Relays a message from a call's owner to a phone whose flow this node holds. The gate drops late messages from a
    /// previous owner.
    fn send(&self, from: NodeId, flow: Flow, bytes: Vec<u8>) {
        let (client, bytes) = (self.client.clone(), Bytes::from(bytes));
        let address = flow.local.ip();
        if client.sockets.has(&flow) {
            send_for(&client, from, flow, bytes);
        } else if !flow.is_connection() {
            // The owner may learn before this node does that the service address has moved here.
            tokio::spawn(async move {
                if service_addresses::is_ready(&client.sockets.service, address).await {
                    send_for(&client, from, flow, bytes);
                }
            });
        }
    }
}

fn send_for(client: &Client, owner: NodeId, flow: Flow, bytes: Bytes) {
    if client.sockets.send_here(&flow, bytes).is_err() {
        // This lets the owner fail its transaction now, without waiting for the timeout.
        let _ = client.node.cluster.tell_peer(owner, encode(&Tell::FlowLost { flow }));
    }
}
