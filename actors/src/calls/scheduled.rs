//! Originates scheduled calls when the Raft log says that they are due. [`tandem_switching::features::scheduled_call`]
//! builds the call.

use std::sync::Arc;

use tandem_state::TenantId;
use tandem_switching::features::scheduled_call;

use crate::calls::ports::CallPorts;
use crate::calls::{Calls, node_share};
use crate::media::ends;

/// Originates one scheduled call. If it cannot start here, another node tries later.
pub(crate) fn call(calls: &Arc<Calls>, tenant: TenantId, id: &str) {
    let view = calls.node.cluster.view();
    let ctx = calls.env.context(&view);
    let Some(new) = scheduled_call::call(&ctx, tenant, id) else {
        tracing::warn!(%tenant, id, "a scheduled call has no valid destination");
        return;
    };
    if !node_share::admits(calls, &new) {
        return;
    }
    let Some(media) = node_share::open_media(calls, (tenant, &new.route.to.number), new.ends()) else {
        return;
    };
    let (call, _) = calls.tasks.admission.with_machine(|reception| reception.begin(&ctx, new, &ends(&media)));
    let Some(call) = call else { return drop(media.close()) };
    tracing::info!(call = %call.id(), %tenant, id, "originating a scheduled call");
    let ports = CallPorts::new(Arc::clone(calls), &call, media);
    calls.start_call(call, ports);
}
