//! The CSeq of each NOTIFY, and the version of its document (RFC 4235 section 4.1).
//!
//! Neither is replicated, which would take a Raft log entry for each NOTIFY. A phone discards a document whose version
//! is not higher than the last one, but accepts a gap, because each document has the full state. So a node counts by
//! one only while no other node can have notified the phone. Otherwise it continues with a number from the
//! subscription's age, which no node has exceeded (decision 0159).

use tandem_state::config::Subscription;
use tandem_state::{ClusterTime, NodeEpoch};

/// A CSeq must be below 2^31 (RFC 3261 section 8.1.1.5), which the numbers reach after 248 days.
const AGE_MAX_MS: u64 = 200 * 24 * 3_600_000;

/// Whether a subscription is too old to be refreshed. After a 481, its phone subscribes again (RFC 6665 section
/// 4.1.2.2).
pub fn is_used_up(subscription: &Subscription, now: ClusterTime) -> bool {
    now.since_ms(subscription.since) > AGE_MAX_MS
}

/// The reason for a NOTIFY.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Trigger {
    /// This node has accepted a new subscription.
    Subscribed,
    /// This node has accepted a refresh. It holds the expiry before that.
    Refreshed(ClusterTime),
    /// The state has changed.
    Changed,
}

/// The numbers of a NOTIFY, and the circumstances in which this node sent it.
#[derive(Debug, Clone, Copy)]
pub struct Numbers {
    pub cseq: u32,
    pub version: u32,
    /// The subscription's expiry, which a refresh at another node changes.
    until: ClusterTime,
    /// The node's lease. `None` once it has left a NOTIFY to another node.
    lease: Option<NodeEpoch>,
}

impl Numbers {
    /// The numbers that follow those of this node's last NOTIFY.
    pub fn next(
        last: Option<Numbers>,
        subscription: &Subscription,
        trigger: Trigger,
        now: ClusterTime,
        lease: NodeEpoch,
    ) -> Numbers {
        let by_age = u32::try_from(now.since_ms(subscription.since) / 10).unwrap_or(u32::MAX / 2);
        let cseq = last.map_or(0, |last| last.cseq).max(by_age) + 1;
        let has_all_refreshes =
            |last: &Numbers| last.until == subscription.until || trigger == Trigger::Refreshed(last.until);
        let version = match last {
            None if trigger == Trigger::Subscribed => 0,
            Some(last) if last.lease == Some(lease) && has_all_refreshes(&last) => last.version + 1,
            None | Some(_) => cseq,
        };
        Numbers { cseq, version, until: subscription.until, lease: Some(lease) }
    }

    /// Whether no other node can have notified the phone since these numbers.
    pub(super) fn are_latest(&self, subscription: &Subscription, lease: NodeEpoch) -> bool {
        self.lease == Some(lease) && self.is_of(subscription)
    }

    /// Whether no refresh has been committed since these numbers.
    pub(super) fn is_of(&self, subscription: &Subscription) -> bool {
        self.until == subscription.until
    }

    /// Notes that another node sends a NOTIFY.
    pub fn interrupt(&mut self) {
        self.lease = None;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tandem_state::config::SubscriptionFields;

    /// The numbers at second `at` of a subscription that expires at `until`.
    fn next(last: Option<Numbers>, trigger: Trigger, (at, until): (u64, u64), lease: u64) -> Numbers {
        let subscription =
            Subscription::from(SubscriptionFields { until: ClusterTime(until), ..Default::default() });
        Numbers::next(last, &subscription, trigger, ClusterTime(at * 1_000), NodeEpoch(lease))
    }

    #[test]
    fn one_node_counts_from_zero_by_one() {
        let first = next(None, Trigger::Subscribed, (9, 60), 1);
        let second = next(Some(first), Trigger::Changed, (10, 60), 1);
        let third = next(Some(second), Trigger::Refreshed(ClusterTime(60)), (50, 110), 1);
        assert_eq!([first, second, third].map(|numbers| numbers.version), [0, 1, 2]);
    }

    #[test]
    fn a_successor_exceeds_every_version_that_a_crashed_node_may_have_sent_and_then_counts_by_one() {
        let successor = next(None, Trigger::Changed, (1, 60), 2);
        let mut sent = next(None, Trigger::Subscribed, (0, 60), 1);
        let subscription =
            Subscription::from(SubscriptionFields { until: ClusterTime(60), ..Default::default() });
        for at_ms in (10..1_000).step_by(10) {
            sent =
                Numbers::next(Some(sent), &subscription, Trigger::Changed, ClusterTime(at_ms), NodeEpoch(1));
            assert!(successor.version > sent.version && successor.cseq > sent.cseq, "{sent:?}");
        }
        assert_eq!(sent.version, 99);
        assert_eq!(next(Some(successor), Trigger::Changed, (30, 60), 2).version, successor.version + 1);
    }

    #[test]
    fn a_subscription_ends_before_its_cseq_is_too_large() {
        let is_used_up = |day: u64| is_used_up(&Subscription::default(), ClusterTime(day * 86_400_000));
        let last_refresh = (0..1_000).take_while(|day| !is_used_up(*day)).last().unwrap();
        let expiry_s = (last_refresh + 2) * 86_400;
        assert!(next(None, Trigger::Changed, (expiry_s, 0), 1).cseq < 1 << 31);
    }

    #[test]
    fn the_version_never_falls_when_a_subscription_returns_to_a_node() {
        let mut first = next(None, Trigger::Subscribed, (0, 60), 1);
        let elsewhere = next(None, Trigger::Refreshed(ClusterTime(60)), (1, 61), 1);
        let after_a_refresh = next(Some(first), Trigger::Refreshed(ClusterTime(61)), (2, 62), 1);
        let after_a_lost_lease = next(Some(first), Trigger::Changed, (2, 60), 2);
        first.interrupt();
        let after_a_move = next(Some(first), Trigger::Changed, (2, 60), 1);
        assert!(elsewhere.version > first.version);
        for numbers in [after_a_refresh, after_a_lost_lease, after_a_move] {
            assert!(numbers.version > elsewhere.version && numbers.cseq > elsewhere.cseq, "{numbers:?}");
        }
    }
}
