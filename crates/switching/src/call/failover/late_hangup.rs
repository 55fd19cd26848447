//! Hang-ups that a failover has delayed (decision 0148). A BYE cannot pass a lost node or a moving service address, and
//! does not say when it was first sent. So the call ends at the earliest time at which a party can have hung up.

use tandem_media::relay::EndCounters;
use tandem_state::{Cause, ClusterTime, EventKind, NodeId, State};

use crate::call::Phase;
use crate::call::attempts::Attempts;
use crate::call::leg::Leg;
use crate::call::legs::Legs;
use crate::machine::Now;

/// A shorter silence is jitter, or the way of a BYE that nothing has delayed.
const SILENT_MIN_MS: u64 = 400;
/// The longest interval between the retransmissions of a BYE (T2 in RFC 3261). The third one comes after 3.5 s.
const RETRANSMISSION_MS: u64 = 4_000;
const THIRD_RETRANSMISSION_MS: u64 = 3_500;
/// A phone repeats its BYE for this long (Timer F).
const DELAY_MAX_MS: u64 = 32_000;
/// The time that a cloud may take to move a service address.
const CLOUD_MS: u64 = 10_000;

/// The last change of the nodes or service addresses that carry SIP. The times are those of the monotonic clock.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Outage {
    /// No BYE was lost before this time.
    began_ms: u64,
    changed_ms: u64,
    /// The longest delay of a BYE.
    delay_ms: u64,
}

impl Outage {
    /// The last outage after this event.
    pub fn after(former: Option<Outage>, view: &State, now: Now, event: &EventKind) -> Option<Outage> {
        let lost_ms = match event {
            EventKind::NodeDown(node, _) => Outage::since_renewal_ms(view, now, node.id),
            EventKind::NodeReturned(..) | EventKind::AddressMoved(_) => 0,
            _ => return former,
        };
        let mut outage = Outage::of_loss(now, lost_ms);
        if let Some(former) = former.filter(|former| former.is_recent(now)) {
            outage.began_ms = outage.began_ms.min(former.began_ms);
            outage.delay_ms = outage.delay_ms.max(former.delay_ms);
        } else if let (Some(former), EventKind::NodeReturned(..)) = (former, event) {
            outage.began_ms = former.began_ms;
        }
        Some(outage)
    }

    /// The outage of a node that was last known to be up `lost_ms` ago.
    pub(in crate::call) fn of_loss(now: Now, lost_ms: u64) -> Outage {
        let lost_attempt_ms = if lost_ms > THIRD_RETRANSMISSION_MS { lost_ms } else { 0 };
        Outage {
            began_ms: now.steady_ms.saturating_sub(lost_ms),
            changed_ms: now.steady_ms,
            delay_ms: lost_attempt_ms.saturating_add(RETRANSMISSION_MS),
        }
    }

    /// The same outage in a cloud, which takes an unknown time to move a service address.
    pub fn in_cloud(self) -> Outage {
        Outage { delay_ms: DELAY_MAX_MS, ..self }
    }

    /// How long ago a node was last known to be up.
    pub(crate) fn since_renewal_ms(view: &State, now: Now, node: NodeId) -> u64 {
        view.nodes.leases().get(&node).map_or(0, |lease| now.cluster.since_ms(lease.renewed))
    }

    /// Whether it may have delayed a BYE that arrives now, in a call that this node has had since `since_ms`.
    pub fn affects(&self, now: Now, since_ms: u64) -> bool {
        self.changed_ms > since_ms && self.is_recent(now)
    }

    fn is_recent(&self, now: Now) -> bool {
        now.steady_ms.saturating_sub(self.changed_ms) <= CLOUD_MS + RETRANSMISSION_MS
    }

    /// The longest delay of a BYE from a party that has sent no RTP for this long. RTP that stopped during the outage
    /// marks the hang-up. A party that was on hold or muted before it gives no such evidence.
    fn longest_delay_ms(self, now: Now, silent_ms: u64) -> u64 {
        let outage_ms = now.steady_ms.saturating_sub(self.began_ms);
        let delay_ms = if silent_ms <= outage_ms { silent_ms } else { outage_ms.min(self.delay_ms) };
        if self.is_recent(now) { delay_ms.min(DELAY_MAX_MS) } else { 0 }
    }
}

/// How long ago the leg's party may have hung up.
fn hangup_ago_ms(leg: &Leg, now: Now, ends: &[EndCounters], outage: Option<Outage>) -> u64 {
    let end = usize::try_from(leg.media.end.0).ok().and_then(|at| ends.get(at));
    let silent_ms = end.and_then(|end| end.silent_ms);
    // RTCP shows that the party is still there, but may go on while its BYE is unanswered.
    let idle_ms = end.and_then(|end| end.idle_ms).unwrap_or(u64::MAX).max(RETRANSMISSION_MS);
    let cut_off_ms = leg.refresh.cut_off_at_ms().map_or(0, |at_ms| now.steady_ms.saturating_sub(at_ms));
    let delay_ms = outage.zip(silent_ms).map_or(0, |(outage, ms)| outage.longest_delay_ms(now, ms));
    cut_off_ms.max(delay_ms).min(silent_ms.unwrap_or(u64::MAX)).min(idle_ms)
}

impl Attempts {
    /// Moves the end of the attempts that a hangup has just ended back to the earliest time at which it was sent.
    pub(in crate::call) fn backdate_hangup(
        &mut self,
        legs: &Legs,
        now: Now,
        ends: &[EndCounters],
        outage: Option<Outage>,
    ) {
        let parties = std::iter::once(&legs.caller).chain(self.last_peer.and_then(|id| legs.find_leg(id)));
        let ago_ms = parties.map(|leg| hangup_ago_ms(leg, now, ends, outage)).max().unwrap_or(0);
        if self.current.end.as_ref().is_some_and(|end| end.cause == Cause::NormalClearing) {
            self.backdate_end(legs, now, ago_ms);
        }
    }

    /// Takes off the last part of a call in which a fault of this node has kept a party's packets away.
    pub(in crate::call) fn drop_own_silence(
        &mut self,
        legs: &Legs,
        now: Now,
        ends: &[EndCounters],
        fault_ms: u64,
    ) {
        let parties = std::iter::once(&legs.caller).chain(self.last_peer.and_then(|id| legs.find_leg(id)));
        let idle_ms = |leg: &Leg| ends.get(usize::try_from(leg.media.end.0).ok()?)?.idle_ms;
        let longest_ms = parties.map(|leg| idle_ms(leg).unwrap_or(u64::MAX)).max().unwrap_or(0);
        self.backdate_end(legs, now, longest_ms.min(fault_ms));
    }

    fn backdate_end(&mut self, legs: &Legs, now: Now, ago_ms: u64) {
        let is_due = matches!(legs.phase, Phase::Ending { has_stats: false, .. }) && ago_ms >= SILENT_MIN_MS;
        let Some(ended) = self.current.end.as_ref().filter(|_| is_due).map(|end| end.at) else { return };
        let sent = ClusterTime(now.cluster.0.saturating_sub(ago_ms));
        for attempt in self.all_mut() {
            if let (Some(answer), Some(end)) = (attempt.answer, &mut attempt.end)
                && end.at == ended
            {
                end.at = sent.max(answer).min(ended);
            }
        }
    }
}
