//! Keeps the TCP and TLS connections of calls open, and replaces one that has closed.

use std::sync::{Arc, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use tandem_sip::message::Message;
use tandem_state::{Binding, Flow, Transport};
use tandem_switching::routing::reconnect::{self, MissedByes};

use crate::calls::Calls;
use crate::sip::client::Client;
use crate::sip::sockets::{SendFailed, Sockets};

/// Below the idle timeouts of NATs, load balancers and SBCs, of which the shortest are about a minute.
pub(crate) const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(25);

/// The CRLF keep-alive (RFC 5626 section 4.4.1). A peer that does not know it skips it (RFC 3261 section 7.5).
const PING: Bytes = Bytes::from_static(b"\r\n\r\n");

fn is_stream(flow: &Flow) -> bool {
    matches!(flow.transport, Transport::Tcp | Transport::Tls)
}

/// Sends a keep-alive on a TCP or TLS flow. Returns false if this node knows that the connection has closed.
pub(crate) fn keep_alive(sockets: &Sockets, flow: &Flow) -> bool {
    !is_stream(flow) || sockets.send(flow, PING).is_ok()
}

/// The service that sends keep-alives on the connections of this node's calls.
pub(crate) async fn serve(calls: Arc<Calls>) {
    loop {
        tokio::time::sleep(KEEP_ALIVE_INTERVAL).await;
        let mut flows = std::collections::HashSet::new();
        for slot in calls.registry.ids().into_iter().filter_map(|id| calls.call(id)) {
            slot.with(|call| {
                flows.extend(
                    call.legs_in_use().map(|leg| leg.phone().flow).filter(|flow| is_stream(flow)).cloned(),
                );
            });
        }
        for flow in flows {
            keep_alive(&calls.sockets, &flow);
        }
    }
}

/// Sends a message. If its connection has closed, a request within a dialog goes over another connection to the peer.
pub(crate) fn send(client: &Client, flow: &Flow, bytes: Bytes) -> Result<(), SendFailed> {
    // A carrier's route set leads to another of its hosts.
    if flow.transport == Transport::Tcp
        && flow.connection == 0
        && let Some(opened) = client.env.decide(|ctx| ctx.local.connect(flow.remote, None))
    {
        return client.sockets.send(&opened, bytes);
    }
    // The relay to a lost node reports no failure.
    let is_lost = || flow.node != client.node.id && !client.node.cluster.view().nodes.is_flow_up(flow);
    if is_stream(flow) && !bytes.starts_with(b"SIP/") && client.node.lease.holds() && is_lost() {
        return resend(client, flow, bytes);
    }
    client.sockets.send(flow, bytes.clone()).or_else(|_| resend(client, flow, bytes))
}

/// Sends a request whose connection has closed over another one. A BYE also waits for its phone's next registration.
pub(crate) fn resend(client: &Client, closed: &Flow, bytes: Bytes) -> Result<(), SendFailed> {
    let request = Some(bytes).filter(|_| closed.is_connection()).and_then(|bytes| Message::parse(bytes).ok());
    let request = request.ok_or(SendFailed)?;
    // The view is read under the lock, so that no registration falls between the lookup and the wait.
    let mut byes = missed_byes(client);
    if client.env.decide(|ctx| byes.keep(ctx, closed, &request)) {
        metrics::counter!("tandem_sip_byes_dropped_total").increment(1);
    }
    drop(byes);
    let flow = client.env.decide(|ctx| reconnect::other_flow(ctx, closed, &request));
    send_reconnected(client, &flow.ok_or(SendFailed)?, &request)
}

/// Sends a phone that has registered the BYEs that it missed.
pub(crate) fn on_phone_registered(client: &Client, binding: &Binding) {
    for (flow, bye) in client.env.decide(|ctx| missed_byes(client).take_for(ctx, binding)) {
        let _ = send_reconnected(client, &flow, &bye);
    }
}

fn send_reconnected(client: &Client, flow: &Flow, request: &Message) -> Result<(), SendFailed> {
    client.sockets.send(flow, reconnect::for_flow(request, flow).bytes().clone())?;
    metrics::counter!("tandem_sip_reconnected_total").increment(1);
    Ok(())
}

fn missed_byes(client: &Client) -> MutexGuard<'_, MissedByes> {
    client.sockets.missed_byes.lock().unwrap_or_else(PoisonError::into_inner)
}
