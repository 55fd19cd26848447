//! The record of the subscriptions that a node has notified: the numbers of the last NOTIFY, and the exact expiry
//! of those whose last SUBSCRIBE it has accepted (decision 0159).

use std::collections::{BTreeMap, BTreeSet};

use tandem_state::config::Subscription;
use tandem_state::{ClusterTime, NodeEpoch, State, TenantId};

use super::numbering::{Numbers, Trigger};

/// The last NOTIFY of each subscription, until that expires.
#[derive(Debug, Default)]
pub struct SentNotifies {
    by_id: BTreeMap<String, SentNotify>,
    by_expiry: BTreeSet<(ClusterTime, String)>,
}

/// One NOTIFY.
#[derive(Debug, Clone, Copy)]
pub struct SentNotify {
    tenant: TenantId,
    pub numbers: Numbers,
    pub expires: ClusterTime,
    /// This node has granted `expires`. Otherwise it is the latest possible one.
    is_exact: bool,
}

impl SentNotifies {
    /// The subscription's next NOTIFY. Another node counts as its sender, unless [`SentNotifies::record`] follows.
    pub fn next(
        &mut self,
        (tenant, subscription): (TenantId, &Subscription),
        trigger: Trigger,
        (now, lease): (ClusterTime, NodeEpoch),
    ) -> SentNotify {
        let last = self.by_id.get_mut(subscription.id());
        let numbers =
            Numbers::next(last.as_ref().map(|last| last.numbers), subscription, trigger, now, lease);
        let is_granted_now = trigger != Trigger::Changed;
        let known = last
            .as_deref()
            .filter(|last| !is_granted_now && last.is_exact && last.numbers.is_of(subscription));
        let expires = known.map_or_else(|| subscription.expiry_without_refresh(now), |last| last.expires);
        let next = SentNotify { tenant, numbers, expires, is_exact: is_granted_now || known.is_some() };
        last.into_iter().for_each(|last| last.numbers.interrupt());
        if is_granted_now {
            let mut unsent = next;
            unsent.numbers.interrupt();
            self.record(subscription.id(), unsent);
        }
        next
    }

    /// Notes that this node sends the NOTIFY.
    pub fn record(&mut self, id: &str, sent: SentNotify) {
        if let Some(known) = self.by_id.get_mut(id).filter(|known| known.expires == sent.expires) {
            *known = sent;
            return;
        }
        self.remove(id);
        self.by_id.insert(id.to_owned(), sent);
        self.by_expiry.insert((sent.expires, id.to_owned()));
    }

    /// Forgets a subscription, and returns its tenant.
    pub fn remove(&mut self, id: &str) -> Option<TenantId> {
        let (id, sent) = self.by_id.remove_entry(id)?;
        self.by_expiry.remove(&(sent.expires, id));
        Some(sent.tenant)
    }

    /// See [`crate::context::DecisionContext::is_sole_notifier`].
    pub fn is_sole_notifier(&self, subscription: &Subscription, lease: NodeEpoch) -> bool {
        self.by_id
            .get(subscription.id())
            .is_some_and(|last| last.is_exact && last.numbers.are_latest(subscription, lease))
    }

    /// Forgets up to `max` subscriptions whose time is up. Returns those that no other node has refreshed.
    pub fn take_expired(&mut self, view: &State, now: ClusterTime, max: usize) -> Vec<(TenantId, String)> {
        let due: Vec<_> =
            self.by_expiry.iter().take_while(|(expires, _)| *expires < now).take(max).cloned().collect();
        let ended = |key: (ClusterTime, String)| {
            self.by_expiry.remove(&key);
            let sent = self.by_id.remove(&key.1).filter(|sent| sent.is_exact)?;
            let stored = view.find::<Subscription>(sent.tenant, &key.1)?;
            sent.numbers.is_of(stored).then_some((sent.tenant, key.1))
        };
        due.into_iter().filter_map(ended).collect()
    }
}

#[cfg(test)]
mod tests {
    use tandem_state::Command;
    use tandem_state::config::ConfigChange;

    use super::*;
    use crate::fixture;
    use tandem_state::config::SubscriptionFields;

    const ACME: TenantId = TenantId(1);
    const LEASE: NodeEpoch = NodeEpoch(1);

    fn stored(until_s: u64) -> Subscription {
        let (id, by, of, until) = ("w1".into(), "101".into(), "102".into(), ClusterTime(until_s * 1_000));
        Subscription::from(SubscriptionFields { id, by, of, until, granted_s: 60, ..Default::default() })
    }

    /// Sends a NOTIFY at this second, and returns the second of its expiry.
    fn send(sent: &mut SentNotifies, subscription: &Subscription, trigger: Trigger, at_s: u64) -> u64 {
        let next = sent.next((ACME, subscription), trigger, (ClusterTime(at_s * 1_000), LEASE));
        sent.record(subscription.id(), next);
        next.expires.0 / 1_000
    }

    fn expired(sent: &mut SentNotifies, subscription: &Subscription, at_s: u64) -> usize {
        let (mut state, changes) = (fixture::state(), vec![ConfigChange::put("acme", subscription.clone())]);
        fixture::apply(&mut state, 1_000, Command::Configure { changes });
        sent.take_expired(&state, ClusterTime(at_s * 1_000), 10).len()
    }

    #[test]
    fn a_subscription_ends_one_period_after_its_last_refresh() {
        let (mut sent, one) = (SentNotifies::default(), stored(480));
        assert_eq!(send(&mut sent, &one, Trigger::Subscribed, 0), 60);
        assert_eq!(send(&mut sent, &one, Trigger::Refreshed(one.until), 30), 90);
        assert_eq!(send(&mut sent, &one, Trigger::Changed, 50), 90);
        assert!(sent.is_sole_notifier(&one, LEASE) && !sent.is_sole_notifier(&one, NodeEpoch(2)));
        assert_eq!([89, 91, 92].map(|at_s| expired(&mut sent, &one, at_s)), [0, 1, 0]);
        assert!(sent.by_id.is_empty() && sent.by_expiry.is_empty());
    }

    #[test]
    fn a_node_neither_ends_nor_refreshes_alone_what_another_has_granted() {
        let (mut first, mut successor, elsewhere) =
            (SentNotifies::default(), SentNotifies::default(), stored(510));
        send(&mut first, &stored(480), Trigger::Subscribed, 0);
        assert_eq!(send(&mut successor, &elsewhere, Trigger::Changed, 40), 100);
        for sent in [&mut first, &mut successor] {
            assert!(!sent.is_sole_notifier(&elsewhere, LEASE));
            assert_eq!(expired(sent, &elsewhere, 200), 0);
        }
    }

    #[test]
    fn after_a_notify_of_another_node_the_next_refresh_is_committed() {
        let (mut sent, one) = (SentNotifies::default(), stored(480));
        send(&mut sent, &one, Trigger::Subscribed, 0);
        sent.next((ACME, &one), Trigger::Changed, (ClusterTime(5_000), LEASE));
        assert!(!sent.is_sole_notifier(&one, LEASE));
        assert_eq!(expired(&mut sent, &one, 61), 1);
    }
}
