//! Calls that this node makes itself, when the log says that it is time. What they are is [`tandem_switching::features::scheduled_call`]'s.

use std::sync::Arc;

use tandem_state::TenantId;
use tandem_switching::features::scheduled_call;

use crate::calls::ports::CallPorts;
use crate::shared::{Shared, ends};

/// One that can't begin is another node's to make after a while.
pub(crate) fn call(shared: &Arc<Shared>, tenant: TenantId, id: &str) {
    let view = shared.cluster.view();
    let known = shared.known(&view);
    let Some(new) = scheduled_call::call(&known, tenant, id) else {
        tracing::warn!(%tenant, id, "an appointment leads nowhere");
        return;
    };
    let Ok(media) = shared.media.open(new.ends()) else { return };
    let (call, _) = shared.receive(|reception| reception.begin(&known, new, &ends(&media)));
    let Some(call) = call else { return drop(media.close()) };
    tracing::info!(call = %call.id(), %tenant, id, "the switch calls somebody itself");
    let ports = CallPorts::new(Arc::clone(shared), &call, media);
    shared.start_call(call, ports);
}
