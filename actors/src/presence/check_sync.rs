//! Sends a check-sync NOTIFY to provisioned phones whose settings have changed. [`flow_from`] chooses the node for
//! each phone, and [`tandem_switching::presence::check_sync`] builds the request.

use std::time::Duration;

use tandem_state::{Binding, State};
use tandem_switching::presence::check_sync::{OutdatedPhone, PhoneSettings};
use tandem_switching::presence::flow_from;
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

/// Notifies a device at a binding that it has just lost, so that it fetches its new lines.
pub(crate) fn on_binding_removed(client: &Client, view: &State, binding: &Binding) {
    let Some(phone) = OutdatedPhone::of_removed(view, binding) else { return };
    let (client, binding) = (client.clone(), binding.clone());
    tokio::spawn(async move {
        for wait in NOTIFY_DELAYS {
            tokio::time::sleep(wait).await;
            notify_at(&client, &client.node.cluster.view(), &phone, &binding);
        }
    });
}

fn notify(client: &Client, phone: &OutdatedPhone) {
    let view = client.node.cluster.view();
    for binding in
        view.registrations.bindings_of(phone.tenant, &phone.extension).filter(|binding| phone.has(binding))
    {
        notify_at(client, &view, phone, binding);
    }
}

fn notify_at(client: &Client, view: &State, phone: &OutdatedPhone, binding: &Binding) {
    let flow = flow_from(&client.env.context(view), binding).filter(|_| client.node.lease.holds());
    let Some(flow) = &flow else { return };
    let (sent_by, token) = (routing::sent_by(view, flow), random());
    if let Some(request) = phone.notify(binding, &sent_by, &client.product, token) {
        // An unreachable phone fetches its settings when it next boots.
        let _ = client.sockets.send_local(flow, request.bytes().clone());
    }
}
