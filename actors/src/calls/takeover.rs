//! Takeover of calls that the Raft log assigned to this node. Opens their RTP ports, and starts an actor for the
//! machine that [`tandem_switching::failover::takeover`] rebuilds.

use std::sync::Arc;
use std::time::Duration;

use tandem_state::{Binding, CallId, NodeId};
use tandem_switching::Call;
use tandem_switching::call::Input;
use tandem_switching::context::Known;
use tandem_switching::failover::takeover::{self, Succession};
use tandem_transport::clock::{Clock, SystemClock};
use tandem_transport::rtp::{Session, SessionCounters, SessionId};

use crate::calls::Calls;
use crate::calls::ports::CallPorts;
use crate::media::ends;

/// Resumes a call that the Raft log assigned to this node. `is_proven`: the previous owner's process is known to have
/// exited.
pub(crate) fn take_over(calls: &Arc<Calls>, id: CallId, is_proven: bool) {
    let view = calls.node.cluster.view();
    let Some(record) = view.calls.active.get(&id).filter(|call| call.owner == calls.node.id) else { return };
    if let Some(slot) = calls.call(id) {
        if slot.with(Call::epoch) == record.epoch {
            return;
        }
        // The call moved away and came back before its previous machine here had ended.
        calls.let_go(&slot);
    }
    let known = calls.env.known(&view);
    let succession = Succession::new(&known, record, is_proven);
    let is_talking = succession.as_ref().is_some_and(Succession::is_up);
    let Some((call, media)) = succession.and_then(|succession| begin(calls, &known, succession)) else {
        tracing::error!(call = %id, "cannot take over a call from a failed node; ending it");
        metrics::counter!("tandem_calls_not_taken_over_total").increment(1);
        return calls.end_in_log(id);
    };
    tracing::info!(call = %id, epoch = %call.epoch(), is_proven, "took over the call");
    metrics::counter!("tandem_calls_taken_over_total").increment(1);
    calls.adrift.insert(id);
    let taken_us = SystemClock.monotonic_us();
    let session = media.id();
    let ports = CallPorts::new(Arc::clone(calls), &call, media);
    calls.start_call(call, ports);
    if is_talking {
        tokio::spawn(measured(Arc::clone(calls), id, session, taken_us));
    }
}

/// Returns `None` if no RTP ports are free or the call cannot be resumed.
fn begin(calls: &Calls, known: &Known<'_>, succession: Succession) -> Option<(Call, Session)> {
    let media = calls.media.engine.open(succession.ends()).ok()?;
    let call = succession.begin(known, &ends(&media), &calls.settings);
    if call.is_none() {
        drop(media.close());
    }
    Some((call?, media))
}

/// The polling phases of `measure_takeover`: interval and number of polls.
const LOOKS: [(Duration, u32); 2] = [(Duration::from_millis(100), 30), (Duration::from_secs(1), 60)];

/// Records the time until both phones know the new owner, and the time until RTP from both has arrived. A phone on hold
/// may send no RTP. A call whose phones are never notified is counted separately.
async fn measured(calls: Arc<Calls>, id: CallId, session: SessionId, taken_us: u64) {
    let (mut is_told, mut is_heard) = (false, false);
    let pauses = LOOKS.into_iter().flat_map(|(pause, times)| (0..times).map(move |_| pause));
    for pause in pauses {
        tokio::time::sleep(pause).await;
        let Some(slot) = calls.call(id) else { return };
        let now_us = SystemClock.monotonic_us();
        if !is_told && slot.with(|call| call.legs_adrift().next().is_none()) {
            is_told = true;
            metrics::histogram!("tandem_takeover_seconds").record(seconds(taken_us, now_us));
        }
        let heard =
            calls.media.engine.session(session).and_then(|session| heard_since(&session.last_counters()));
        if let Some(heard_us) = heard.filter(|_| !is_heard) {
            is_heard = true;
            metrics::histogram!("tandem_takeover_audio_seconds").record(seconds(taken_us, heard_us));
        }
        if is_told && is_heard {
            return;
        }
    }
    if !is_told {
        metrics::counter!("tandem_takeover_untold_total").increment(1);
    }
}

fn seconds(from_us: u64, until_us: u64) -> f64 {
    until_us.saturating_sub(from_us) as f64 / 1e6
}

/// The time by which every end had sent its first packet.
fn heard_since(counters: &SessionCounters) -> Option<u64> {
    let firsts: Option<Vec<u64>> = counters.ends.iter().map(|end| end.received.first_us).collect();
    firsts?.into_iter().max()
}

/// Finds other routes for the legs of this node's calls whose flow node has failed.
pub(crate) fn flow_node_lost(calls: &Calls, node: NodeId) {
    for (id, slot) in calls.registry.ids().into_iter().filter_map(|id| Some((id, calls.call(id)?))) {
        let inputs = calls.env.decide(|known| slot.with(|call| takeover::flow_node_lost(known, call, node)));
        for input in inputs {
            calls.adrift.insert(id);
            let _ = slot.send(input);
        }
    }
}

/// A failed flow node is serving SIP again: notifies the phones that only it can reach of their calls' new owner.
pub(crate) fn flow_node_back(calls: &Calls, node: NodeId) {
    tell_adrift(calls, |known, call| takeover::flow_node_back(known, call, node));
}

/// A phone has registered: if it is in a call whose new owner it does not know, notifies it over the new flow.
pub(crate) fn came_back(calls: &Calls, binding: &Binding) {
    tell_adrift(calls, |known, call| takeover::came_back(known, call, binding));
}

/// Sends inputs to each call that may still have a leg to notify of the takeover.
fn tell_adrift(calls: &Calls, inputs: impl Fn(&Known<'_>, &Call) -> Vec<Input>) {
    for id in calls.adrift.all() {
        let Some(slot) = calls.call(id) else { continue };
        if slot.with(|call| call.legs_adrift().next().is_none()) {
            calls.adrift.remove(id);
        }
        let inputs = calls.env.decide(|known| slot.with(|call| inputs(known, call)));
        for input in inputs {
            let _ = slot.send(input);
        }
    }
}
