//! Delivers stored instant messages as SIP MESSAGE. [`flow_from`] chooses the node for each phone.
//! [`tandem_switching::presence::instant_message`] builds the request.

use std::sync::Arc;
use std::time::Duration;

use tandem_sip::message::Message;
use tandem_state::config::{InstantMessage, Rows};
use tandem_state::messaging::chat::ChatAction;
use tandem_state::messaging::legacy;
use tandem_state::{State, TenantId};
use tandem_switching::endpoint::Input;
use tandem_switching::presence::{flow_from, instant_message};

use crate::sip::client::Client;

/// The interval between scans for expired messages.
const SCAN_INTERVAL: Duration = Duration::from_secs(60);
/// The maximum number of messages that one Raft log entry removes.
const REMOVED_MAX: usize = 500;

/// Sends the messages whose turn has come.
pub(crate) fn on_texts_changed(client: &Client, view: &State, before: &Rows<InstantMessage>) {
    for (tenant, text) in instant_message::due(view, before) {
        send(client, view, tenant, text);
    }
}

/// Sends an extension's oldest pending message. Its removal starts the next.
pub(crate) fn deliver(client: &Client, view: &State, tenant: TenantId, number: &str) {
    if let Some(oldest) = instant_message::undelivered(view, tenant, number).first() {
        send(client, view, tenant, oldest);
    }
}

/// Sends a message to those of its recipient's phones that this node serves.
fn send(client: &Client, view: &State, tenant: TenantId, text: &InstantMessage) {
    let ctx = client.env.context(view);
    let Some(lease_epoch) = ctx.lease.epoch.filter(|_| ctx.lease.is_valid) else { return };
    for binding in view.registrations.phones_of(&view.nodes, tenant, &text.to) {
        if let Some(flow) = flow_from(&ctx, binding)
            && let Some(message) =
                instant_message::build_message(&ctx, text, (binding, &flow), &client.product)
        {
            client.endpoints.send(Input::Request { message, flow, under: lease_epoch });
        }
    }
}

/// Handles the response to a MESSAGE. The message is deleted once any phone accepts it, or refuses it for good,
/// because it would block the following ones.
pub(crate) fn on_response(client: &Client, response: &Message) {
    let result = match response.status() {
        None | Some(..200) => return,
        Some(200..=299) => "accepted",
        Some(400 | 403 | 405 | 406 | 413 | 415 | 488 | 501 | 513 | 603 | 606) => "unsupported",
        Some(_) => "failed",
    };
    metrics::counter!("tandem_chat_phone_deliveries_total", "result" => result).increment(1);
    let view = client.node.cluster.view();
    let Some((tenant, id)) = instant_message::answered(&view, response).filter(|_| result != "failed") else {
        return;
    };
    if legacy::predates_chat(&view) {
        return client.node.remove::<InstantMessage>(vec![(tenant, id)]);
    }
    let node = Arc::clone(&client.node);
    tokio::spawn(async move { node.propose(ChatAction::Delivered(tenant, id).into()).await });
}

/// The service that removes expired messages. Only the leader acts.
pub(crate) async fn serve(client: Client) {
    loop {
        tokio::time::sleep(SCAN_INTERVAL).await;
        if client.node.cluster.is_leader() {
            let (view, now) = (client.node.cluster.view(), client.node.cluster.now());
            let now = view.clock.confirmed(now);
            let expired =
                view.config().texts.iter().filter(|(_, text)| instant_message::is_expired(text, now));
            client
                .node
                .remove::<InstantMessage>(expired.take(REMOVED_MAX).map(|(row, _)| row.clone()).collect());
        }
    }
}
