//! Finds the subscriptions to an extension, and those of its phones.
//!
//! A phone has several subscriptions. In the index of references each would take two rows with two strings, and here it
//! takes two pointers.

use std::cmp::Ordering;
use std::sync::Arc;

use equivalent::{Comparable, Equivalent};

use super::subscription::Subscription;
use crate::ids::TenantId;
use crate::tables::OrdMap;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct SubscriptionIndex(OrdMap<Entry, ()>);

/// A subscription, under the number of its target or of its subscriber.
#[derive(Debug, Clone)]
struct Entry {
    tenant: TenantId,
    is_target: bool,
    subscription: Arc<Subscription>,
}

/// The order of the entries: tenant, number and ID.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Place<'a>(TenantId, &'a str, &'a str);

impl Entry {
    fn both(tenant: TenantId, subscription: &Arc<Subscription>) -> [Entry; 2] {
        [false, true].map(|is_target| Entry { tenant, is_target, subscription: Arc::clone(subscription) })
    }

    fn place(&self) -> Place<'_> {
        let one = &self.subscription;
        Place(self.tenant, if self.is_target { one.of() } else { one.by() }, one.id())
    }
}

impl SubscriptionIndex {
    pub(crate) fn add(&mut self, tenant: TenantId, subscription: &Arc<Subscription>) {
        self.0.extend(Entry::both(tenant, subscription).map(|entry| (entry, ())));
    }

    pub(crate) fn remove(&mut self, tenant: TenantId, subscription: &Subscription) {
        for number in [subscription.by(), subscription.of()] {
            self.0.remove(&Place(tenant, number, subscription.id()));
        }
    }

    /// In the order of their IDs.
    pub(crate) fn with<'a>(
        &'a self,
        tenant: TenantId,
        number: &'a str,
    ) -> impl Iterator<Item = &'a Subscription> {
        let entries = self.0.range::<_, Place<'_>>(Place(tenant, number, "")..).map(|(entry, ())| entry);
        let own = entries.take_while(move |entry| entry.tenant == tenant && entry.place().1 == number);
        own.map(|entry| &*entry.subscription)
    }
}

impl Ord for Entry {
    fn cmp(&self, other: &Entry) -> Ordering {
        self.tenant.cmp(&other.tenant).then_with(|| self.place().cmp(&other.place()))
    }
}

impl PartialOrd for Entry {
    fn partial_cmp(&self, other: &Entry) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Entry {
    fn eq(&self, other: &Entry) -> bool {
        self.cmp(other).is_eq()
    }
}

impl Eq for Entry {}

impl Equivalent<Entry> for Place<'_> {
    fn equivalent(&self, entry: &Entry) -> bool {
        self.compare(entry).is_eq()
    }
}

impl Comparable<Entry> for Place<'_> {
    fn compare(&self, entry: &Entry) -> Ordering {
        self.0.cmp(&entry.tenant).then_with(|| self.cmp(&entry.place()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::SubscriptionFields;

    #[test]
    fn a_subscription_is_found_once_under_each_of_its_numbers_and_only_in_its_tenant() {
        let mut index = SubscriptionIndex::default();
        let one = |id: &str, by: &str, of: &str| {
            let fields =
                SubscriptionFields { id: id.into(), by: by.into(), of: of.into(), ..Default::default() };
            Arc::new(Subscription::from(fields))
        };
        let (blf, mwi) = (one("b", "101", "10"), one("a", "101", "101"));
        [(1, &blf), (1, &mwi), (2, &blf)].into_iter().for_each(|(id, one)| index.add(TenantId(id), one));
        let ids = |index: &SubscriptionIndex, tenant, number| {
            String::from_iter(index.with(TenantId(tenant), number).map(Subscription::id))
        };
        assert_eq!([ids(&index, 1, "101"), ids(&index, 1, "10"), ids(&index, 1, "1")], ["ab", "b", ""]);
        index.remove(TenantId(1), &blf);
        assert_eq!([ids(&index, 1, "101"), ids(&index, 1, "10"), ids(&index, 2, "10")], ["a", "", "b"]);
    }
}
