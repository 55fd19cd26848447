//! Fast detection, the peers' side: two observers that find a holder silent at the same instant expire its lease early
//! (decision 0171). [`undertaking`](super::undertaking) is the holder's side.

use std::collections::BTreeMap;

use super::undertaking::{Beat, PROMISE_MS};
use super::{DRIFT_PER_MILLE, ExpiredLease};
use crate::ids::NodeId;
use crate::tables::State;

/// A holder is silent this long after its last beat has arrived.
const SILENCE_MS: u64 = PROMISE_MS + 2 * PROMISE_MS * DRIFT_PER_MILLE / 1_000;
/// After a longer gap between two polls, the beats may still be waiting in this node's sockets.
const PAUSE_MS: u64 = 250;
/// The delay before the other observer is asked again: after a denial, and after an expiry was proposed.
const ASK_AGAIN_MS: u64 = 40;
const PROPOSE_AGAIN_MS: u64 = 300;
/// A holder that has been silent this long is left to the ordinary expiry.
const KEPT_MS: u64 = 5_000;

/// A holder that this observer has found silent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Suspicion {
    pub lease: ExpiredLease,
    /// The observer to ask.
    pub other: NodeId,
    heard_ms: u64,
}

#[derive(Debug, Clone, Copy)]
struct Heard {
    at_ms: u64,
    beat: Beat,
    ask_ms: u64,
}

/// The machine that answers beats, and watches for their absence.
#[derive(Debug, Clone)]
pub struct Observer {
    me: NodeId,
    /// The start of the process, or the end of its last pause. An earlier process may have promised just before.
    awake_ms: u64,
    polled_ms: u64,
    holders: BTreeMap<NodeId, Heard>,
}

impl Observer {
    pub fn new(me: NodeId, now_ms: u64) -> Observer {
        Observer { me, awake_ms: now_ms, polled_ms: now_ms, holders: BTreeMap::new() }
    }

    /// Call this before the answer, which promises not to call the holder silent for [`PROMISE_MS`].
    pub fn on_beat(&mut self, now_ms: u64, holder: NodeId, beat: Beat) {
        self.holders.insert(holder, Heard { at_ms: now_ms, beat, ask_ms: now_ms + SILENCE_MS });
    }

    /// The answer to the other observer.
    pub fn is_silent(&self, now_ms: u64, holder: NodeId) -> bool {
        let heard_ms = self.holders.get(&holder).map_or(0, |heard| heard.at_ms).max(self.awake_ms);
        now_ms >= heard_ms + SILENCE_MS && now_ms < self.polled_ms + PAUSE_MS
    }

    /// The silent holders whose last renewal was under an undertaking to this observer. Call it every 100 ms, and at
    /// [`Observer::poll_timeout`].
    pub fn suspects(&mut self, now_ms: u64, state: &State) -> Vec<Suspicion> {
        if now_ms >= std::mem::replace(&mut self.polled_ms, now_ms) + PAUSE_MS {
            self.awake_ms = now_ms;
        }
        let due = self.holders.iter().filter(|(_, heard)| heard.ask_ms <= now_ms);
        let suspects = due.filter_map(|(node, heard)| self.suspicion(now_ms, state, *node, heard)).collect();
        self.holders.retain(|_, heard| now_ms < heard.at_ms + KEPT_MS);
        let due = self.holders.values_mut().filter(|heard| heard.ask_ms <= now_ms);
        due.for_each(|heard| heard.ask_ms = now_ms + ASK_AGAIN_MS);
        suspects
    }

    fn suspicion(&self, now_ms: u64, state: &State, node: NodeId, heard: &Heard) -> Option<Suspicion> {
        let record =
            state.nodes.records.get(&node).filter(|one| one.incarnation == heard.beat.incarnation)?;
        let lease = state.nodes.leases.get(&node).filter(|lease| lease.is_active)?;
        let other =
            heard.beat.other_observer(self.me, lease.attempt).filter(|_| self.is_silent(now_ms, node))?;
        let lease = ExpiredLease { node, epoch: record.epoch, last_renewal: lease.last_renewal };
        Some(Suspicion { lease, other, heard_ms: heard.at_ms })
    }

    /// Call this when the other observer has agreed. If no beat has come since the question, the holder had no promise
    /// of either observer at the instant of that answer.
    pub fn confirm(&mut self, now_ms: u64, suspicion: Suspicion) -> Option<ExpiredLease> {
        let heard =
            self.holders.get_mut(&suspicion.lease.node).filter(|one| one.at_ms == suspicion.heard_ms)?;
        heard.ask_ms = now_ms + PROPOSE_AGAIN_MS;
        Some(suspicion.lease)
    }

    pub fn poll_timeout(&self) -> Option<u64> {
        self.holders.values().map(|heard| heard.ask_ms).min()
    }
}
