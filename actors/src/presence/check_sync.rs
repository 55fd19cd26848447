//! Desk phones whose settings have changed: each node tells those that it reaches. What is told is in [`tandem_switching::presence::check_sync`].

use std::sync::Arc;
use std::time::Duration;

use tandem_state::config::{Device, Rows};
use tandem_switching::presence::check_sync;
use tandem_switching::routing;

use crate::shared::Shared;

/// A change is told so often, after these times: it goes over UDP, and nobody repeats it.
const TOLD: [Duration; 2] = [Duration::ZERO, Duration::from_secs(4)];

pub(crate) fn follow(shared: &Arc<Shared>, before: &Rows<Device>, now: &Rows<Device>) {
    for phone in check_sync::changed(before, now) {
        let shared = Arc::clone(shared);
        tokio::spawn(async move {
            for wait in TOLD {
                tokio::time::sleep(wait).await;
                tell(&shared, &phone);
            }
        });
    }
}

fn tell(shared: &Shared, phone: &check_sync::Outdated) {
    let view = shared.cluster.view();
    for binding in view.bindings_of(phone.tenant, &phone.extension).filter(|binding| phone.has(binding)) {
        let flow = &binding.spec.flow;
        if view.holder_of(flow) != shared.node || !shared.lease.holds() {
            continue;
        }
        let (sent_by, token) = (routing::sent_by(&view, flow), shared.draw());
        if let Some(notice) = check_sync::notice(binding, &sent_by, &shared.settings.product, token) {
            // A phone that can't be reached fetches its settings when it starts.
            let _ = shared.send_here(flow, notice.bytes().clone());
        }
    }
}
