//! Calls that the log gave to this node: their media gets ports here, and their machine, made by
//! [`tandem_switching::failover::takeover`], gets an actor.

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

/// Goes on with a call that is this node's since the log said so; `is_proven`: its former owner's process has ended.
pub(crate) fn take_over(calls: &Arc<Calls>, id: CallId, is_proven: bool) {
    let view = calls.node.cluster.view();
    let Some(record) = view.calls.active.get(&id).filter(|call| call.owner == calls.node.id) else { return };
    if let Some(slot) = calls.call(id) {
        if slot.with(Call::epoch) == record.epoch {
            return;
        }
        // The call was this node's, then another's, and is this node's again, before the former machine has ended.
        calls.let_go(&slot);
    }
    let known = calls.env.known(&view);
    let succession = Succession::new(&known, record, is_proven);
    let is_talking = succession.as_ref().is_some_and(Succession::is_up);
    let Some((call, media)) = succession.and_then(|succession| begin(calls, &known, succession)) else {
        tracing::error!(call = %id, "this node can't go on with a call of a lost node: it is ended");
        metrics::counter!("tandem_calls_not_taken_over_total").increment(1);
        return calls.end_in_log(id);
    };
    tracing::info!(call = %id, epoch = %call.epoch(), is_proven, "this node goes on with the call");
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

/// `None` when there are no ports, or the call can't go on.
fn begin(calls: &Calls, known: &Known<'_>, succession: Succession) -> Option<(Call, Session)> {
    let media = calls.media.engine.open(succession.ends()).ok()?;
    let call = succession.begin(known, &ends(&media), &calls.settings);
    if call.is_none() {
        drop(media.close());
    }
    Some((call?, media))
}

/// How often is looked, at first and later, and for how long.
const LOOKS: [(Duration, u32); 2] = [(Duration::from_millis(100), 30), (Duration::from_secs(1), 60)];

/// Measures a takeover: how long until both phones knew of it, and until each was heard here. A phone that holds is never heard;
/// one that can't be told in all this time is counted.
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

/// Since when all ends are heard.
fn heard_since(counters: &SessionCounters) -> Option<u64> {
    let firsts: Option<Vec<u64>> = counters.ends.iter().map(|end| end.received.first_us).collect();
    firsts?.into_iter().max()
}

/// A node is lost: calls of this node that reach a phone by it try other ways.
pub(crate) fn flow_node_lost(calls: &Calls, node: NodeId) {
    for (id, slot) in calls.registry.ids().into_iter().filter_map(|id| Some((id, calls.call(id)?))) {
        let inputs = calls.env.decide(|known| slot.with(|call| takeover::flow_node_lost(known, call, node)));
        for input in inputs {
            calls.adrift.insert(id);
            let _ = slot.send(input);
        }
    }
}

/// A lost node's sockets are open again: phones that it reached and nobody could tell where their calls are, are told by it.
pub(crate) fn flow_node_back(calls: &Calls, node: NodeId) {
    tell_adrift(calls, |known, call| takeover::flow_node_back(known, call, node));
}

/// A phone registered: if it talks in a call that it was not told of yet, it is told by this way.
pub(crate) fn came_back(calls: &Calls, binding: &Binding) {
    tell_adrift(calls, |known, call| takeover::came_back(known, call, binding));
}

/// Tells something to each call of which a phone was not told yet where it is.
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
