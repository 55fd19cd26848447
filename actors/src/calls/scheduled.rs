//! Calls that this node makes itself, when the log says that it is time. What they are is [`tandem_switching::features::scheduled_call`]'s.

use std::sync::Arc;

use tandem_state::TenantId;
use tandem_switching::features::scheduled_call;

use crate::calls::Calls;
use crate::calls::ports::CallPorts;
use crate::media::ends;

/// One that can't begin is another node's to make after a while.
pub(crate) fn call(calls: &Arc<Calls>, tenant: TenantId, id: &str) {
    let view = calls.node.cluster.view();
    let known = calls.env.known(&view);
    let Some(new) = scheduled_call::call(&known, tenant, id) else {
        tracing::warn!(%tenant, id, "an appointment leads nowhere");
        return;
    };
    let Ok(media) = calls.media.engine.open(new.ends()) else { return };
    let (call, _) = calls.tasks.admission.receive(|reception| reception.begin(&known, new, &ends(&media)));
    let Some(call) = call else { return drop(media.close()) };
    tracing::info!(call = %call.id(), %tenant, id, "the switch calls somebody itself");
    let ports = CallPorts::new(Arc::clone(calls), &call, media);
    calls.start_call(call, ports);
}
