//! The SIP receive loop, from the sockets to the endpoint actors.

use std::sync::Arc;

use bytes::Bytes;
use tandem_sip::message::Message;
use tandem_state::Flow;
use tandem_switching::endpoint::Input;
use tandem_transport::sip::{CloseReason, Incoming};
use tokio::sync::{Mutex, mpsc};

use crate::registrations::Registrations;
use crate::sip::client::Client;
use crate::survival::LoneSide;

/// The most messages that the loop passes on before it yields to other tasks.
const BURST: usize = 1_024;

/// Parses a message and queues it for its endpoint.
pub(crate) fn incoming(client: &Client, flow: Flow, bytes: Bytes) {
    let is_authenticated = client.sockets.authenticated_hosts.contains(flow.remote.ip());
    let input = match Message::parse(bytes.clone()) {
        Ok(message) => Input::Received { flow, message },
        Err(error) => {
            tracing::debug!(%error, remote = %flow.remote, "not a SIP message");
            Input::Malformed { flow, bytes, error }
        }
    };
    let is_taken = |lone: &&LoneSide| match &input {
        Input::Received { flow, message } => lone.takes(flow, message, client.node.lease.holds()),
        _ => false,
    };
    let client = client.sockets.lone.get().filter(is_taken).map_or(client, |lone| &lone.calls.client);
    let now = client.node.now();
    client.endpoints.receive(input, is_authenticated, now.steady_ms.saturating_sub(now.stalled_ms));
}

/// The next message. Taking a waiting one does not use up the task's budget, so that a backlog moves on to the
/// endpoints' queues, where overload control sees it.
async fn next(sockets: &mut mpsc::Receiver<Incoming>, taken: &mut usize) -> Option<Incoming> {
    *taken = (*taken + 1) % BURST;
    if *taken == 0 {
        tokio::task::yield_now().await;
    }
    match sockets.try_recv() {
        Ok(arrived) => Some(arrived),
        Err(_) => sockets.recv().await,
    }
}

/// Passes received messages to the endpoints until the sockets close. The receiver survives a panic, so only the
/// message that caused it is lost.
pub(crate) async fn receive_loop(
    client: Client,
    registrations: Arc<Registrations>,
    sockets: Arc<Mutex<mpsc::Receiver<Incoming>>>,
) {
    let (mut sockets, mut taken) = (sockets.lock().await, 0);
    while let Some(arrived) = next(&mut sockets, &mut taken).await {
        match arrived {
            Incoming::Message { path, bytes } => {
                let flow = client.sockets.flow(&path);
                client.sockets.capture(client.node.cluster.now(), false, &flow, &bytes);
                incoming(&client, flow, bytes);
            }
            Incoming::Closed { path, reason } => {
                let flow = client.sockets.flow(&path);
                let owners = client.sockets.called_browsers.take(&flow);
                // If this node stops, the owners ring the browser again where it reconnects.
                if matches!(reason, CloseReason::ByPeer | CloseReason::Failed) {
                    crate::peers::report_lost_flow(&client, &flow, owners);
                }
                let lone = client.sockets.lone.get().filter(|_| client.node.cluster.has_lone_state());
                for side in lone.map(|lone| &lone.registrations).into_iter().chain([&registrations]) {
                    let registrations = Arc::clone(side);
                    side.client.endpoints.on_connection_closed(flow.clone(), move |flow| {
                        registrations.on_connection_closed(flow)
                    });
                }
            }
        }
    }
}
