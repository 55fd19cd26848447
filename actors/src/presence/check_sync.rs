//! Desk phones whose settings have changed: each node tells those that it reaches. What is told is in [`tandem_switching::presence::check_sync`].

use std::time::Duration;

use tandem_state::config::{Device, Rows};
use tandem_switching::presence::check_sync;
use tandem_switching::routing;

use crate::node::random;
use crate::sip::client::Client;

/// A change is told so often, after these times: it goes over UDP, and nobody repeats it.
const TOLD: [Duration; 2] = [Duration::ZERO, Duration::from_secs(4)];

pub(crate) fn follow(client: &Client, before: &Rows<Device>, now: &Rows<Device>) {
    for phone in check_sync::changed(before, now) {
        let client = client.clone();
        tokio::spawn(async move {
            for wait in TOLD {
                tokio::time::sleep(wait).await;
                tell(&client, &phone);
            }
        });
    }
}

fn tell(client: &Client, phone: &check_sync::Outdated) {
    let view = client.node.cluster.view();
    for binding in view.bindings_of(phone.tenant, &phone.extension).filter(|binding| phone.has(binding)) {
        let flow = &binding.spec.flow;
        if view.holder_of(flow) != client.node.id || !client.node.lease.holds() {
            continue;
        }
        let (sent_by, token) = (routing::sent_by(&view, flow), random());
        if let Some(notice) = check_sync::notice(binding, &sent_by, &client.product, token) {
            // A phone that can't be reached fetches its settings when it starts.
            let _ = client.sockets.send_here(flow, notice.bytes().clone());
        }
    }
}
