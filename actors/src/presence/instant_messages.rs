//! Texts for phones: each node gives them to those that it reaches. What is said is in [`tandem_switching::presence::instant_message`].

use std::time::Duration;

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::name_addr::NameAddr;
use tandem_state::config::{Rows, Text};
use tandem_state::{State, TenantId};
use tandem_switching::endpoint::Input;
use tandem_switching::presence::instant_message;

use crate::sip::client::Client;

/// Between two looks for texts that nobody fetched.
const LOOK: Duration = Duration::from_secs(60);
/// They are kept for a week.
const KEPT_MS: u64 = 7 * 24 * 3_600_000;
/// That are removed by one entry of the log.
const REMOVED_MAX: usize = 500;

/// The log has new ones.
pub(crate) fn follow(client: &Client, view: &State, before: &Rows<Text>, now: &Rows<Text>) {
    for (tenant, number) in instant_message::addressees(before, now) {
        give(client, view, tenant, &number);
    }
}

/// Gives an extension's phones what waits for them, as far as this node holds their flows.
pub(crate) fn give(client: &Client, view: &State, tenant: TenantId, number: &str) {
    let known = client.env.known(view);
    let Some(under) = known.lease.epoch.filter(|_| known.lease.holds) else { return };
    for waiting in instant_message::waiting(view, tenant, number) {
        for binding in view.bindings_of(tenant, number) {
            let flow = binding.spec.flow.clone();
            let message = instant_message::to_phone(&known, waiting, binding, &client.product);
            if let Some(message) = message.filter(|_| view.holder_of(&flow) == client.node.id) {
                client.endpoints.tell(Input::Request { message, flow, under });
            }
        }
    }
}

/// What a phone says to one. The first that takes it has it; one that takes no texts at all will not later.
pub(crate) fn answered(client: &Client, answer: &Message) {
    let is_done = answer.status().is_some_and(|status| matches!(status, 200..=299 | 405 | 415 | 501));
    let id =
        answer.header(Header::From).and_then(|from| NameAddr::parse(from).ok()?.tag().map(str::to_owned));
    let Some(id) = id.filter(|_| is_done) else { return };
    let view = client.node.cluster.view();
    let rows = view.config.texts.iter().filter(|(_, text)| text.id == id).map(|(row, _)| row.clone());
    client.node.remove::<Text>(rows.collect());
}

/// The leader removes those that nobody fetched.
pub(crate) async fn serve(client: Client) {
    loop {
        tokio::time::sleep(LOOK).await;
        if client.node.cluster.is_leader() {
            let (view, now) = (client.node.cluster.view(), client.node.cluster.now());
            let old = view.config.texts.iter().filter(|(_, text)| now.since_ms(text.time) > KEPT_MS);
            client.node.remove::<Text>(old.take(REMOVED_MAX).map(|(row, _)| row.clone()).collect());
        }
    }
}
