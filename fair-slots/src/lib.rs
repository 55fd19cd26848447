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
pub struct Places<P, T> {
    places: usize,
    next: u64,
    taken: BTreeMap<u64, (P, T)>,
    by_party: BTreeMap<P, BTreeSet<u64>>,
    /// Sources, ordered by the number of their slots and then by the age of their oldest one.
    most: BTreeSet<(usize, Reverse<u64>, P)>,
}

impl<P: Ord + Clone, T> Places<P, T> {
    pub fn of(places: usize) -> Places<P, T> {
        let (taken, by_party, most) = (BTreeMap::new(), BTreeMap::new(), BTreeSet::new());
        Places { places, next: 0, taken, by_party, most }
    }

    /// Admits a connection. Returns its slot number, and the handle of the evicted connection if the table was full.
    pub fn enter(&mut self, party: P, with: T) -> (u64, Option<T>) {
        let number = self.next;
        self.next += 1;
        self.change(&party, |numbers| numbers.insert(number));
        self.taken.insert(number, (party, with));
        let gone = (self.taken.len() > self.places).then(|| self.drive_out()).flatten();
        (number, gone)
    }

    /// Evicts the oldest connection of the source with the most slots, counting the new one. Among equal sources, the
    /// oldest connection overall is evicted.
    fn drive_out(&mut self) -> Option<T> {
        let Reverse(number) = self.most.last()?.1;
        self.leave(number)
    }

    /// Frees a slot. Returns `None` if it was already freed or evicted.
    pub fn leave(&mut self, number: u64) -> Option<T> {
        let (party, with) = self.taken.remove(&number)?;
        self.change(&party, |numbers| numbers.remove(&number));
        Some(with)
    }

    fn change(&mut self, party: &P, change: impl FnOnce(&mut BTreeSet<u64>) -> bool) {
        let mut numbers = self.by_party.remove(party).unwrap_or_default();
        if let Some(first) = numbers.first() {
            self.most.remove(&(numbers.len(), Reverse(*first), party.clone()));
        }
        change(&mut numbers);
        if let Some(first) = numbers.first() {
            self.most.insert((numbers.len(), Reverse(*first), party.clone()));
            self.by_party.insert(party.clone(), numbers);
        }
    }

    /// The oldest connection of a source.
    pub fn oldest_of(&self, party: &P) -> Option<&T> {
        let number = self.by_party.get(party)?.first()?;
        self.taken.get(number).map(|(_, with)| with)
    }

    /// The oldest connection of all.
    pub fn oldest(&self) -> Option<&T> {
        self.taken.values().next().map(|(_, with)| with)
    }

    /// The number of occupied slots.
    pub fn len(&self) -> usize {
        self.taken.len()
    }

    pub fn is_empty(&self) -> bool {
        self.taken.is_empty()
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
pub fn written(network: IpAddr) -> String {
    if network.is_ipv6() { format!("{network}/64") } else { network.to_string() }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Admits a connection from each host into four slots. Returns the slot number that each admission evicts.
    fn gone(hosts: &[u8]) -> Vec<Option<u64>> {
        let mut places = Places::of(4);
        hosts.iter().zip(0..).map(|(host, number)| places.enter(*host, number).1).collect()
    }

    #[test]
    fn a_flood_of_one_party_drives_out_itself_alone() {
        let asked = gone(&[1, 2, 1, 1, 1, 1, 3, 1]);
        assert_eq!(asked, [None, None, None, None, Some(0), Some(2), Some(3), Some(4)]);
    }

    #[test]
    fn of_many_parties_the_oldest_goes() {
        assert_eq!(gone(&[1, 2, 3, 4, 5, 6]), [None, None, None, None, Some(0), Some(1)]);
        assert_eq!(gone(&[1, 2, 3, 4, 3, 3]), [None, None, None, None, Some(2), Some(4)]);
    }

    #[test]
    fn who_left_costs_nobody_a_place() {
        let mut places = Places::of(1);
        let (number, _) = places.enter(1, 'a');
        assert_eq!((places.leave(number), places.leave(number), places.is_empty()), (Some('a'), None, true));
        assert_eq!(places.enter(2, 'b').1, None);
        assert_eq!((places.oldest_of(&2), places.oldest_of(&3)), (Some(&'b'), None));
        assert_eq!(places.enter(3, 'c').1, Some('b'));
        assert_eq!((places.len(), places.by_party.len(), places.most.len()), (1, 1, 1));
    }

    #[test]
    fn a_host_of_ipv6_has_one_network_whatever_address_of_it_it_takes() {
        let [one, other, elsewhere] =
            ["2001:db8::1", "2001:db8::ffff:2", "2001:db8:0:1::1"].map(|text| network(text.parse().unwrap()));
        assert_eq!(one, other);
        assert_ne!(one, elsewhere);
        let four = IpAddr::from([192, 0, 2, 1]);
        assert_eq!((network(four), network("::ffff:192.0.2.1".parse().unwrap())), (four, four));
    }
}
