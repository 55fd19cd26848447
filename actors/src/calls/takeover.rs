//! Takeover of calls that the Raft log assigned to this node. Opens their RTP ports, and starts an actor for the
//! machine that [`tandem_switching::failover::takeover`] rebuilds.

use std::sync::Arc;

use tandem_state::{Binding, CallId, NodeId};
use tandem_switching::Call;
use tandem_switching::call::Input;
use tandem_switching::context::NodeContext;
use tandem_switching::failover::takeover::{self, TakeoverPlan};
use tandem_transport::clock::{Clock, SystemClock};
use tandem_transport::rtp::Session;

use crate::calls::ports::CallPorts;
use crate::calls::{Calls, takeover_metrics};
use crate::media::ends;

/// Resumes a call that the Raft log assigned to this node. `is_proven`: the previous owner's process is known to have
/// exited.
pub(crate) fn take_over(calls: &Arc<Calls>, id: CallId, is_proven: bool) {
    let view = calls.node.cluster.view();
    let Some(record) = view.calls.active().get(&id).filter(|call| call.owner == calls.node.id) else {
        return;
    };
    if let Some(slot) = calls.call(id) {
        if slot.with(Call::epoch) == record.epoch {
            return;
        }
        if slot.with(Call::outlives_its_lease) {
            // The record says that the call still rings, but its parties are talking here.
            return calls.write_final_cdr(id);
        }
        // The call moved away and came back before its previous machine here had ended.
        calls.remove_call(&slot);
    }
    let ctx = calls.env.context(&view);
    let is_prompt = takeover_metrics::is_prompt(record.owner_lost_at, ctx.now.cluster);
    let takeover = TakeoverPlan::new(&ctx, record, is_proven);
    let is_answered = takeover.as_ref().is_some_and(TakeoverPlan::is_answered);
    let Some((call, media)) = takeover.and_then(|takeover| resume(calls, &ctx, takeover)) else {
        tracing::error!(alert = "calls_lost", call = %id, "cannot take over a call from a failed node; ending it");
        metrics::counter!("tandem_calls_not_taken_over_total").increment(1);
        return calls.write_final_cdr(id);
    };
    tracing::info!(call = %id, epoch = %call.epoch(), is_proven, "took over the call");
    metrics::counter!("tandem_calls_taken_over_total").increment(1);
    calls.unnotified.insert(id);
    let takeover_us = SystemClock.monotonic_us();
    let session = media.clone();
    let ports = CallPorts::new(Arc::clone(calls), &call, media);
    calls.start_call(call, ports);
    crate::media::streams::sync(calls, id);
    if is_answered && is_prompt {
        tokio::spawn(takeover_metrics::measure(Arc::clone(calls), id, session, takeover_us));
    }
}

/// Returns `None` if no RTP ports are free or the call cannot be resumed.
fn resume(calls: &Calls, ctx: &NodeContext<'_>, takeover: TakeoverPlan) -> Option<(Call, Session)> {
    let record = &takeover.record;
    let media = super::node_share::open_media(calls, (record.tenant, &record.to.number), takeover.ends())?;
    let call = takeover.begin(ctx, &ends(&media), &calls.settings);
    if call.is_none() {
        drop(media.close());
    }
    Some((call?, media))
}

/// Finds other routes for the legs of this node's calls whose flow node has failed.
pub(crate) fn on_flow_node_lost(calls: &Calls, node: NodeId) {
    for (id, slot) in calls.registry.ids().into_iter().filter_map(|id| Some((id, calls.call(id)?))) {
        let inputs = calls.env.decide(|ctx| slot.with(|call| takeover::on_flow_node_lost(ctx, call, node)));
        for input in inputs {
            calls.unnotified.insert(id);
            let _ = slot.send(input);
        }
    }
}

/// The service that tells this node's calls when the source of their trunk has moved.
pub(crate) async fn follow_trunk_sources(calls: Arc<Calls>) {
    let mut known = calls.node.cluster.view().trunks.registered_flows().clone();
    loop {
        tokio::time::sleep(std::time::Duration::from_millis(200)).await;
        let flows = calls.node.cluster.view().trunks.registered_flows().clone();
        for (trunk, _) in flows.iter().filter(|(trunk, flow)| known.get(*trunk) != Some(flow)) {
            for slot in calls.registry.ids().into_iter().filter_map(|id| calls.call(id)) {
                let inputs = calls
                    .env
                    .decide(|ctx| slot.with(|call| takeover::on_trunk_source_moved(ctx, call, trunk)));
                inputs.into_iter().for_each(|input| slot.answer(input));
            }
        }
        known = flows;
    }
}

/// A failed flow node is serving SIP again: notifies the phones that only it can reach of their calls' new owner.
pub(crate) fn on_flow_node_back(calls: &Calls, node: NodeId) {
    send_to_unnotified(calls, |ctx, call| takeover::on_flow_node_back(ctx, call, node));
}

/// A phone has registered: its calls continue over the new flow. If it does not know a call's new owner, it is notified.
pub(crate) fn on_phone_registered(calls: &Calls, binding: &Binding) {
    let (own, unnotified) =
        (takeover::calls_of_phone(&calls.node.cluster.view(), binding), calls.unnotified.all());
    for slot in own.into_iter().filter(|id| !unnotified.contains(id)).filter_map(|id| calls.call(id)) {
        let inputs =
            calls.env.decide(|ctx| slot.with(|call| takeover::on_phone_registered(ctx, call, binding)));
        for input in inputs {
            let _ = slot.send(input);
        }
    }
    send_to_unnotified(calls, |ctx, call| takeover::on_phone_registered(ctx, call, binding));
}

/// Sends inputs to each call that may still have a leg to notify of the takeover.
fn send_to_unnotified(calls: &Calls, inputs: impl Fn(&NodeContext<'_>, &Call) -> Vec<Input>) {
    for id in calls.unnotified.all() {
        let Some(slot) = calls.call(id) else { continue };
        if slot.with(|call| call.legs_awaiting_refresh().next().is_none()) {
            calls.unnotified.remove(id);
        }
        let inputs = calls.env.decide(|ctx| slot.with(|call| inputs(ctx, call)));
        for input in inputs {
            let _ = slot.send(input);
        }
    }
}
