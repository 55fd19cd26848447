//! What other nodes say about calls, and the pump from the sockets to the endpoint.

pub(crate) mod messages;

use std::sync::Arc;

use bytes::Bytes;
use tandem_cluster::{PeerFuture, PeerHandler};
use tandem_sip::message::Message;
use tandem_state::{CallId, Cause, Flow, NodeId};
use tandem_switching::call;
use tandem_switching::endpoint::Input;
use tandem_switching::failover::authority::is_stale_invite;
use tandem_switching::registrar::registration::BindingId;
use tandem_transport::sip::Incoming;
use tokio::sync::{Mutex, mpsc};

use crate::shared::Shared;
use crate::sip::service_addresses;
use messages::{Ask, Tell, Told, decode, encode};

/// Takes messages of other nodes.
pub(crate) struct Peers(pub(crate) Arc<Shared>);

impl PeerHandler for Peers {
    fn call(&self, _from: NodeId, payload: Bytes) -> PeerFuture {
        let told = match decode::<Ask>(&payload) {
            Some(Ask::HangUp { call }) => self.end(call, Cause::AdminHangup),
            Some(Ask::End { call, cause }) => self.end(call, cause),
            Some(Ask::PhoneStatus { bindings }) => {
                let ids = bindings.into_iter().map(|(tenant, number, key)| BindingId { tenant, number, key });
                Told::PhoneStatus(ids.map(|id| self.0.phone_status(&id)).collect())
            }
            Some(Ask::Trace { wanted }) => Told::Trace(self.0.trace.find(self.0.node, &wanted)),
            None => Told::Refused,
        };
        Box::pin(std::future::ready(encode(&told)))
    }

    fn tell(&self, from: NodeId, payload: Bytes) {
        match decode::<Tell>(&payload) {
            Some(Tell::Send { bytes, under: Some(under), .. })
                if is_stale_invite(&self.0.cluster.view(), from, under, &bytes) =>
            {
                metrics::counter!("tandem_sip_fenced_total").increment(1);
            }
            Some(Tell::Send { flow, bytes, .. }) => self.send(from, flow, bytes),
            Some(Tell::Received { flow, bytes }) => incoming(&self.0, flow, Bytes::from(bytes)),
            Some(Tell::FlowLost { flow }) => self.0.endpoints.tell(Input::FlowLost { flow }),
            Some(Tell::Recorded(piece)) => self.0.recordings.write(&self.0, &piece),
            Some(Tell::Kept(name)) => self.0.recordings.forget(&name),
            None => tracing::warn!(%from, "a node said something that is not understood"),
        }
    }
}

impl Peers {
    fn end(&self, call: CallId, cause: Cause) -> Told {
        let Some(slot) = self.0.call(call) else { return Told::NotFound };
        if slot.send(call::Input::HangUp(cause)).is_ok() { Told::Done } else { Told::Refused }
    }

    /// A call's owner speaks to its phone through this node. What a former owner said and comes too late is stopped at the
    /// gate.
    fn send(&self, from: NodeId, flow: Flow, bytes: Vec<u8>) {
        let (shared, bytes) = (Arc::clone(&self.0), Bytes::from(bytes));
        let address = flow.local.ip();
        if shared.has(&flow) {
            send_for(&shared, from, flow, bytes);
        } else if !flow.is_connection() {
            // The owner may have heard sooner that this node holds the address from now on.
            tokio::spawn(async move {
                if service_addresses::is_ready(&shared, address).await {
                    send_for(&shared, from, flow, bytes);
                }
            });
        }
    }
}

fn send_for(shared: &Shared, owner: NodeId, flow: Flow, bytes: Bytes) {
    if shared.send_here(&flow, bytes).is_err() {
        // The owner's transaction ends now instead of by its timer, if it hears this.
        let _ = shared.cluster.tell_peer(owner, encode(&Tell::FlowLost { flow }));
    }
}

/// Reads a message and hands it to its endpoint.
fn incoming(shared: &Shared, flow: Flow, bytes: Bytes) {
    let is_known = shared.hosts.knows(flow.remote.ip());
    let input = match Message::parse(bytes.clone()) {
        Ok(message) => Input::Received { flow, message },
        Err(error) => {
            tracing::debug!(%error, remote = %flow.remote, "not a SIP message");
            Input::Unreadable { flow, bytes, error }
        }
    };
    shared.endpoints.receive(input, is_known);
}

/// Carries what the sockets receive to the endpoint, until they are closed. The receiver outlives a panic, so only
/// the message that caused it is lost.
pub(crate) async fn pump(shared: Arc<Shared>, sockets: Arc<Mutex<mpsc::Receiver<Incoming>>>) {
    let mut sockets = sockets.lock().await;
    while let Some(arrived) = sockets.recv().await {
        match arrived {
            Incoming::Message { path, bytes } => {
                let flow = shared.flow(&path);
                shared.trace.passed(shared.cluster.now(), false, &flow, &bytes);
                incoming(&shared, flow, bytes);
            }
            Incoming::Closed { path, .. } => shared.endpoints.closed(&shared, shared.flow(&path)),
        }
    }
}
