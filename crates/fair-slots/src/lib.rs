//! A bounded table of unauthenticated connections with fair eviction, against connection floods (slowloris).
//!
//! An attacker can connect and then stay idle, so the table always admits a new connection. When it is full, it evicts
//! the oldest connection of the *source* (an address or a token) that holds the most slots. A flooding source therefore
//! evicts only its own connections.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv6Addr};

/// `P` identifies a source. `T` is the handle that closes an evicted connection.
#[derive(Debug)]
pub struct FairSlots<P, T> {
    slots: usize,
    next: u64,
    occupied: BTreeMap<u64, (P, T)>,
    by_source: BTreeMap<P, BTreeSet<u64>>,
    /// Sources, ordered by the number of their slots and then by the age of their oldest one.
    by_load: BTreeSet<(usize, Reverse<u64>, P)>,
}

impl<P: Ord + Clone, T> FairSlots<P, T> {
    pub fn new(slots: usize) -> FairSlots<P, T> {
        let (occupied, by_source, by_load) = (BTreeMap::new(), BTreeMap::new(), BTreeSet::new());
        FairSlots { slots, next: 0, occupied, by_source, by_load }
    }

    /// Admits a connection. Returns its slot number, and the handle of the evicted connection if the table was full.
    pub fn admit(&mut self, source: P, with: T) -> (u64, Option<T>) {
        let number = self.next;
        self.next += 1;
        self.change(&source, |numbers| numbers.insert(number));
        self.occupied.insert(number, (source, with));
        let evicted = (self.occupied.len() > self.slots).then(|| self.evict()).flatten();
        (number, evicted)
    }

    /// Evicts the oldest connection of the source with the most slots, counting the new one. Among equal sources, the
    /// oldest connection overall is evicted.
    fn evict(&mut self) -> Option<T> {
        let Reverse(number) = self.by_load.last()?.1;
        self.release(number)
    }

    /// Frees a slot. Returns `None` if it was already freed or evicted.
    pub fn release(&mut self, number: u64) -> Option<T> {
        let (source, with) = self.occupied.remove(&number)?;
        self.change(&source, |numbers| numbers.remove(&number));
        Some(with)
    }

    fn change(&mut self, source: &P, change: impl FnOnce(&mut BTreeSet<u64>) -> bool) {
        let mut numbers = self.by_source.remove(source).unwrap_or_default();
        if let Some(first) = numbers.first() {
            self.by_load.remove(&(numbers.len(), Reverse(*first), source.clone()));
        }
        change(&mut numbers);
        if let Some(first) = numbers.first() {
            self.by_load.insert((numbers.len(), Reverse(*first), source.clone()));
            self.by_source.insert(source.clone(), numbers);
        }
    }

    /// The oldest connection of a source.
    pub fn oldest_of(&self, source: &P) -> Option<&T> {
        let number = self.by_source.get(source)?.first()?;
        self.occupied.get(number).map(|(_, with)| with)
    }

    /// The oldest connection of all.
    pub fn oldest(&self) -> Option<&T> {
        self.occupied.values().next().map(|(_, with)| with)
    }

    /// The number of occupied slots.
    pub fn len(&self) -> usize {
        self.occupied.len()
    }

    pub fn is_empty(&self) -> bool {
        self.occupied.is_empty()
    }
}

/// The key that identifies one host: its IPv4 address, or its IPv6 /64 network.
pub fn network(from: IpAddr) -> IpAddr {
    match from.to_canonical() {
        IpAddr::V4(address) => IpAddr::V4(address),
        IpAddr::V6(address) => IpAddr::V6(Ipv6Addr::from_bits(address.to_bits() >> 64 << 64)),
    }
}

/// Formats a result of [`network`]: `192.0.2.7` or `2001:db8::/64`.
pub fn format_network(network: IpAddr) -> String {
    if network.is_ipv6() { format!("{network}/64") } else { network.to_string() }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Admits a connection from each host into four slots. Returns the slot number that each admission evicts.
    fn evictions(hosts: &[u8]) -> Vec<Option<u64>> {
        let mut slots = FairSlots::new(4);
        hosts.iter().zip(0..).map(|(host, number)| slots.admit(*host, number).1).collect()
    }

    #[test]
    fn a_flooding_source_evicts_only_its_own_connections() {
        let evicted = evictions(&[1, 2, 1, 1, 1, 1, 3, 1]);
        assert_eq!(evicted, [None, None, None, None, Some(0), Some(2), Some(3), Some(4)]);
    }

    #[test]
    fn among_equal_sources_the_oldest_connection_is_evicted() {
        assert_eq!(evictions(&[1, 2, 3, 4, 5, 6]), [None, None, None, None, Some(0), Some(1)]);
        assert_eq!(evictions(&[1, 2, 3, 4, 3, 3]), [None, None, None, None, Some(2), Some(4)]);
    }

    #[test]
    fn a_released_slot_is_reused_without_eviction() {
        let mut slots = FairSlots::new(1);
        let (number, _) = slots.admit(1, 'a');
        assert_eq!((slots.release(number), slots.release(number), slots.is_empty()), (Some('a'), None, true));
        assert_eq!(slots.admit(2, 'b').1, None);
        assert_eq!((slots.oldest_of(&2), slots.oldest_of(&3)), (Some(&'b'), None));
        assert_eq!(slots.admit(3, 'c').1, Some('b'));
        assert_eq!((slots.len(), slots.by_source.len(), slots.by_load.len()), (1, 1, 1));
    }

    #[test]
    fn addresses_in_one_ipv6_64_are_one_source() {
        let [one, other, elsewhere] =
            ["2001:db8::1", "2001:db8::ffff:2", "2001:db8:0:1::1"].map(|text| network(text.parse().unwrap()));
        assert_eq!(one, other);
        assert_ne!(one, elsewhere);
        let four = IpAddr::from([192, 0, 2, 1]);
        assert_eq!((network(four), network("::ffff:192.0.2.1".parse().unwrap())), (four, four));
    }
}
