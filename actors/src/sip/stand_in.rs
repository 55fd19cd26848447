//! Offers an emergency call to other nodes, and takes theirs (decision 0158).

use std::time::Duration;

use tandem_sip::message::Message;
use tandem_state::{Flow, NodeId};
use tandem_switching::endpoint::{Input, Request};

use crate::peers::messages::{CallPeerRequest, CallPeerResponse, decode, encode};
use crate::sip::client::Client;

/// A node that takes the call after this time places it a second time.
const TIMEOUT: Duration = Duration::from_millis(700);

/// Asks the nodes in turn, and reports to the endpoint which one has taken the call.
pub(crate) async fn offer(client: Client, invite: Request, nodes: Vec<NodeId>) {
    let (flow, bytes) = (invite.flow.clone(), invite.message.bytes().to_vec());
    let (request, mut taker) = (encode(&CallPeerRequest::PlaceEmergencyCall { flow, bytes }), None);
    for node in nodes {
        let response = client.node.cluster.call_peer(node, request.clone(), TIMEOUT).await;
        if response.is_ok_and(|bytes| decode(&bytes) == Some(CallPeerResponse::Done)) {
            tracing::warn!(%node, "this node has no way out for an emergency call, so another places it");
            taker = Some(node);
            break;
        }
    }
    client.endpoints.send(Input::OfferClosed { invite, taker });
}

/// Takes another node's emergency call, unless this node cannot carry calls either.
pub(crate) fn take(client: &Client, flow: Flow, bytes: Vec<u8>) -> CallPeerResponse {
    let is_fit = client.node.lease.holds() && client.node.cluster.call_fault_age().is_none();
    match Message::parse(bytes.into()) {
        Ok(message) if is_fit => {
            client.endpoints.send(Input::StandIn { flow, message });
            CallPeerResponse::Done
        }
        Ok(_) | Err(_) => CallPeerResponse::Refused,
    }
}
