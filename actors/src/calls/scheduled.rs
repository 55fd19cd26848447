//! Originates scheduled calls when the Raft log says that they are due. [`tandem_switching::features::scheduled_call`]
//! builds the call.

use std::sync::Arc;

use tandem_state::{LegId, TenantId};
use tandem_switching::features::scheduled_call;
use tandem_switching::requests::NewCall;

use crate::calls::ports::CallPorts;
use crate::calls::{Calls, node_share};
use crate::media::ends;

/// Originates one scheduled call. If it cannot start here, another node tries later.
pub(crate) fn call(calls: &Arc<Calls>, tenant: TenantId, id: &str) {
    let Some(new) = calls.env.decide(|ctx| scheduled_call::call(ctx, tenant, id)) else {
        tracing::warn!(%tenant, id, "a scheduled call has no valid destination");
        return;
    };
    let call = new.id;
    if originate(calls, new).is_some() {
        tracing::info!(%call, %tenant, id, "originating a scheduled call");
    }
}

/// Starts a call that has no caller, and returns its legs. `None` if this node has no room for it.
pub(crate) fn originate(calls: &Arc<Calls>, new: NewCall) -> Option<Vec<LegId>> {
    let open = || node_share::open_media(calls, (new.user.tenant, &new.route.to.number), new.ends());
    let media = node_share::admits(calls, &new).then(open).flatten()?;
    let view = calls.node.cluster.view();
    let ctx = calls.env.context(&view);
    let (call, _) = calls.tasks.admission.with_machine(|reception| reception.begin(&ctx, new, &ends(&media)));
    let Some(call) = call else {
        drop(media.close());
        return None;
    };
    let (legs, ports) = (call.leg_ids().collect(), CallPorts::new(Arc::clone(calls), &call, media));
    calls.start_call(call, ports);
    Some(legs)
}
