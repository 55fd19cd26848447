//! Sends a check-sync NOTIFY to provisioned phones whose settings have changed. Each node notifies the phones whose
//! flows it holds. [`tandem_switching::presence::check_sync`] builds the request.

use std::time::Duration;

use tandem_switching::presence::check_sync::{OutdatedPhone, PhoneSettings};
use tandem_switching::routing;

use crate::node::random;
use crate::sip::client::Client;

/// The delay before each copy of the NOTIFY. It is sent without a transaction, so a lost datagram is not retransmitted.
const NOTIFY_DELAYS: [Duration; 2] = [Duration::ZERO, Duration::from_secs(4)];

pub(crate) fn on_settings_changed(client: &Client, before: &PhoneSettings, now: &PhoneSettings) {
    for phone in before.outdated(now) {
        let client = client.clone();
        tokio::spawn(async move {
            for wait in NOTIFY_DELAYS {
                tokio::time::sleep(wait).await;
                notify(&client, &phone);
            }
        });
    }
}

fn notify(client: &Client, phone: &OutdatedPhone) {
    let view = client.node.cluster.view();
    for binding in
        view.registrations.bindings_of(phone.tenant, &phone.extension).filter(|binding| phone.has(binding))
    {
        let flow = &binding.spec.flow;
        if view.nodes.holder_of(flow) != client.node.id || !client.node.lease.holds() {
            continue;
        }
        let (sent_by, token) = (routing::sent_by(&view, flow), random());
        if let Some(request) = phone.notify(binding, &sent_by, &client.product, token) {
            // An unreachable phone fetches its settings when it next boots.
            let _ = client.sockets.send_local(flow, request.bytes().clone());
        }
    }
}
