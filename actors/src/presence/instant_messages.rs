//! Delivers stored instant messages as SIP MESSAGE. Each node serves the phones whose flows it holds.
//! [`tandem_switching::presence::instant_message`] builds the request.

use std::time::Duration;

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::name_addr::NameAddr;
use tandem_state::config::{InstantMessage, Rows};
use tandem_state::{State, TenantId};
use tandem_switching::endpoint::Input;
use tandem_switching::presence::instant_message;

use crate::sip::client::Client;

/// The interval between scans for expired messages.
const SCAN_INTERVAL: Duration = Duration::from_secs(60);
/// An undelivered message is kept for a week.
const RETENTION_MS: u64 = 7 * 24 * 3_600_000;
/// The maximum number of messages that one Raft log entry removes.
const REMOVED_MAX: usize = 500;

/// Delivers the messages that were just committed.
pub(crate) fn on_texts_changed(
    client: &Client,
    view: &State,
    before: &Rows<InstantMessage>,
    now: &Rows<InstantMessage>,
) {
    for (tenant, number) in instant_message::recipients(before, now) {
        deliver(client, view, tenant, &number);
    }
}

/// Sends an extension's pending messages to those of its phones whose flows this node holds.
pub(crate) fn deliver(client: &Client, view: &State, tenant: TenantId, number: &str) {
    let ctx = client.env.context(view);
    let Some(lease_epoch) = ctx.lease.epoch.filter(|_| ctx.lease.is_valid) else { return };
    for pending in instant_message::undelivered(view, tenant, number) {
        for binding in view.bindings_of(tenant, number) {
            let flow = binding.spec.flow.clone();
            let message = instant_message::build_message(&ctx, pending, binding, &client.product);
            if let Some(message) = message.filter(|_| view.holder_of(&flow) == client.node.id) {
                client.endpoints.send(Input::Request { message, flow, under: lease_epoch });
            }
        }
    }
}

/// Handles the response to a MESSAGE. The message is deleted once any phone accepts it, or reports that it does not
/// support it (405, 415, 501).
pub(crate) fn on_response(client: &Client, response: &Message) {
    let is_done = response.status().is_some_and(|status| matches!(status, 200..=299 | 405 | 415 | 501));
    let id =
        response.header(Header::From).and_then(|from| NameAddr::parse(from).ok()?.tag().map(str::to_owned));
    let Some(id) = id.filter(|_| is_done) else { return };
    let view = client.node.cluster.view();
    let rows = view.config.texts.iter().filter(|(_, text)| text.id == id).map(|(row, _)| row.clone());
    client.node.remove::<InstantMessage>(rows.collect());
}

/// The service that removes expired messages. Only the leader acts.
pub(crate) async fn serve(client: Client) {
    loop {
        tokio::time::sleep(SCAN_INTERVAL).await;
        if client.node.cluster.is_leader() {
            let (view, now) = (client.node.cluster.view(), client.node.cluster.now());
            let expired = view.config.texts.iter().filter(|(_, text)| now.since_ms(text.time) > RETENTION_MS);
            client
                .node
                .remove::<InstantMessage>(expired.take(REMOVED_MAX).map(|(row, _)| row.clone()).collect());
        }
    }
}
