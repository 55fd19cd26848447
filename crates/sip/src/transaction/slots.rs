//! Transaction storage: numbered slots, indexed by key, by peer and by deadline.
//!
//! The hash maps are never iterated, so their order cannot affect the output. Their hash is keyed, because peers choose
//! the branches.

use std::collections::{BTreeSet, HashMap};
use std::hash::{BuildHasher, DefaultHasher, Hasher};
use std::sync::Arc;

use super::Peer;
use super::client_invite::ClientInvite;
use super::client_non_invite::ClientNonInvite;
use super::key::{ClientKey, Key, ServerKey, branch_of};
use super::machine::{ClientInput, Output, ServerInput};
use super::server_invite::ServerInvite;
use super::server_non_invite::ServerNonInvite;

/// One of the four transaction state machines of RFC 3261.
#[allow(clippy::enum_variant_names)]
#[derive(Clone, Debug)]
pub(super) enum Machine {
    /// Both INVITE machines are boxed: they are large, and most transactions are not INVITEs.
    ClientInvite(Box<ClientInvite>),
    ClientNonInvite(ClientNonInvite),
    ServerInvite(Box<ServerInvite>),
    ServerNonInvite(ServerNonInvite),
}

/// A transaction with its peer and its next deadline.
#[derive(Debug)]
pub(super) struct Slot<P> {
    pub(super) key: Arc<str>,
    pub(super) machine: Machine,
    pub(super) peer: P,
    deadline: Option<u64>,
    /// The neighbours in the list of this peer's transactions.
    newer: Option<usize>,
    older: Option<usize>,
}

#[derive(Debug)]
pub(super) struct Slots<P> {
    /// Boxed, so that growth copies only pointers and a vacant slot takes no memory.
    slots: Vec<Option<Box<Slot<P>>>>,
    free: Vec<usize>,
    by_key: HashMap<Arc<str>, usize, SeededHasher>,
    deadlines: BTreeSet<(u64, usize)>,
    /// The newest transaction of each peer, which heads a doubly linked list. Avoids a scan for each failed peer; tens
    /// of thousands can fail at once.
    by_peer: HashMap<P, usize, SeededHasher>,
    /// The slot that was filled last. Most requests are answered at once, so `find` tries it before hashing the key.
    newest: usize,
    pub(super) clients: usize,
}

/// A seeded SipHash.
#[derive(Clone, Copy, Debug)]
pub(super) struct SeededHasher(pub(super) u64);

impl BuildHasher for SeededHasher {
    type Hasher = DefaultHasher;

    fn build_hasher(&self) -> DefaultHasher {
        let mut hasher = DefaultHasher::new();
        hasher.write_u64(self.0);
        hasher
    }
}

impl<P: Peer> Slots<P> {
    pub(super) fn new(seed: u64) -> Self {
        Self {
            slots: Vec::new(),
            free: Vec::new(),
            by_key: HashMap::with_hasher(SeededHasher(seed)),
            deadlines: BTreeSet::new(),
            by_peer: HashMap::with_hasher(SeededHasher(seed)),
            newest: 0,
            clients: 0,
        }
    }

    pub(super) fn len(&self) -> usize {
        self.by_key.len()
    }

    pub(super) fn find(&self, key: &str) -> Option<usize> {
        if self.get(self.newest).is_some_and(|slot| *slot.key == *key) {
            return Some(self.newest);
        }
        self.by_key.get(key).copied()
    }

    pub(super) fn get(&self, at: usize) -> Option<&Slot<P>> {
        self.slots.get(at)?.as_deref()
    }

    pub(super) fn get_mut(&mut self, at: usize) -> Option<&mut Slot<P>> {
        self.slots.get_mut(at)?.as_deref_mut()
    }

    pub(super) fn insert(&mut self, key: Arc<str>, machine: Machine, peer: P) -> usize {
        let at = self.free.pop().unwrap_or(self.slots.len());
        if at == self.slots.len() {
            self.slots.push(None);
        }
        self.clients = self.clients.saturating_add(usize::from(machine.is_client()));
        self.by_key.insert(key.clone(), at);
        let older = self.by_peer.insert(peer.clone(), at);
        if let Some(older) = older.and_then(|older| self.get_mut(older)) {
            older.newer = Some(at);
        }
        self.newest = at;
        if let Some(slot) = self.slots.get_mut(at) {
            *slot = Some(Box::new(Slot { key, machine, peer, deadline: None, newer: None, older }));
        }
        at
    }

    pub(super) fn remove(&mut self, at: usize) {
        let Some(slot) = self.slots.get_mut(at).and_then(Option::take) else { return };
        if let Some(wake) = slot.deadline {
            self.deadlines.remove(&(wake, at));
        }
        self.clients = self.clients.saturating_sub(usize::from(slot.machine.is_client()));
        self.by_key.remove(&slot.key);
        self.remove_from_peer(&slot);
        self.free.push(at);
    }

    /// Gives a transaction another peer.
    pub(super) fn set_peer(&mut self, at: usize, peer: P) {
        let Some(slot) = self.get(at) else { return };
        let (key, machine) = (slot.key.clone(), slot.machine.clone());
        self.remove(at);
        let at = self.insert(key, machine, peer);
        self.reschedule(at);
    }

    /// Updates the deadline index from the slot's state machine.
    pub(super) fn reschedule(&mut self, at: usize) {
        let Some(slot) = self.slots.get_mut(at).and_then(Option::as_mut) else { return };
        let next = slot.machine.poll_timeout();
        let previous = std::mem::replace(&mut slot.deadline, next);
        if previous == next {
            return;
        }
        if let Some(previous) = previous {
            self.deadlines.remove(&(previous, at));
        }
        if let Some(next) = next {
            self.deadlines.insert((next, at));
        }
    }

    pub(super) fn next_deadline(&self) -> Option<u64> {
        self.deadlines.first().map(|(wake, _)| *wake)
    }

    /// The slot with the earliest deadline, if that has passed.
    pub(super) fn due(&self, now_ms: u64) -> Option<usize> {
        self.deadlines.first().filter(|(wake, _)| *wake <= now_ms).map(|(_, at)| *at)
    }

    fn remove_from_peer(&mut self, slot: &Slot<P>) {
        if let Some(older) = slot.older.and_then(|at| self.get_mut(at)) {
            older.newer = slot.newer;
        }
        if let Some(newer) = slot.newer.and_then(|at| self.get_mut(at)) {
            newer.older = slot.older;
        } else if let Some(older) = slot.older {
            self.by_peer.insert(slot.peer.clone(), older);
        } else {
            self.by_peer.remove(&slot.peer);
        }
    }

    /// The slots of this peer's transactions, in slot order.
    pub(super) fn of_peer(&self, peer: &P) -> Vec<usize> {
        let newest = self.by_peer.get(peer).copied();
        let mut slots: Vec<usize> = std::iter::successors(newest, |at| self.get(*at)?.older).collect();
        slots.sort_unstable();
        slots
    }

    /// The client transactions whose branch matches, in slot order.
    pub(super) fn clients_of(&self, is_match: impl Fn(&str) -> bool) -> Vec<usize> {
        let occupied = self.slots.iter().enumerate();
        let ours = occupied.filter(|(_, slot)| {
            slot.as_ref().is_some_and(|slot| slot.machine.is_client() && is_match(branch_of(&slot.key)))
        });
        ours.map(|(at, _)| at).collect()
    }

    /// The INVITE server transactions whose last response has a matching To tag, in slot order.
    pub(super) fn invites_of(&self, is_match: impl Fn(&str) -> bool) -> Vec<usize> {
        let occupied = self.slots.iter().enumerate();
        let theirs = occupied.filter(|(_, slot)| {
            let tag = slot.as_ref().and_then(|slot| match &slot.machine {
                Machine::ServerInvite(invite) => invite.response_tag(),
                Machine::ServerNonInvite(_) | Machine::ClientInvite(_) | Machine::ClientNonInvite(_) => None,
            });
            tag.is_some_and(&is_match)
        });
        theirs.map(|(at, _)| at).collect()
    }
}

impl<P> Slot<P> {
    pub(super) fn key(&self) -> Key {
        match self.machine.is_client() {
            true => Key::Client(ClientKey(self.key.clone())),
            false => Key::Server(ServerKey(self.key.clone())),
        }
    }
}

impl Machine {
    pub(super) fn client_invite(&self) -> Option<&ClientInvite> {
        match self {
            Self::ClientInvite(machine) => Some(machine.as_ref()),
            Self::ClientNonInvite(_) | Self::ServerInvite(_) | Self::ServerNonInvite(_) => None,
        }
    }

    pub(super) fn is_client(&self) -> bool {
        matches!(self, Self::ClientInvite(_) | Self::ClientNonInvite(_))
    }

    pub(super) fn client_input(&mut self, now_ms: u64, input: ClientInput) {
        match self {
            Self::ClientInvite(machine) => machine.handle_input(now_ms, input),
            Self::ClientNonInvite(machine) => machine.handle_input(now_ms, input),
            Self::ServerInvite(_) | Self::ServerNonInvite(_) => {}
        }
    }

    pub(super) fn server_input(&mut self, now_ms: u64, input: ServerInput) {
        match self {
            Self::ServerInvite(machine) => machine.handle_input(now_ms, input),
            Self::ServerNonInvite(machine) => machine.handle_input(now_ms, input),
            Self::ClientInvite(_) | Self::ClientNonInvite(_) => {}
        }
    }

    pub(super) fn on_timeout(&mut self, now_ms: u64) {
        match self {
            Self::ClientInvite(_) | Self::ClientNonInvite(_) => self.client_input(now_ms, ClientInput::Time),
            Self::ServerInvite(_) | Self::ServerNonInvite(_) => self.server_input(now_ms, ServerInput::Time),
        }
    }

    pub(super) fn on_transport_error(&mut self, now_ms: u64) {
        match self {
            Self::ClientInvite(_) | Self::ClientNonInvite(_) => {
                self.client_input(now_ms, ClientInput::TransportError);
            }
            Self::ServerInvite(_) | Self::ServerNonInvite(_) => {
                self.server_input(now_ms, ServerInput::TransportError);
            }
        }
    }

    pub(super) fn poll_output(&mut self) -> Option<Output> {
        match self {
            Self::ClientInvite(machine) => machine.poll_output(),
            Self::ClientNonInvite(machine) => machine.poll_output(),
            Self::ServerInvite(machine) => machine.poll_output(),
            Self::ServerNonInvite(machine) => machine.poll_output(),
        }
    }

    fn poll_timeout(&self) -> Option<u64> {
        match self {
            Self::ClientInvite(machine) => machine.poll_timeout(),
            Self::ClientNonInvite(machine) => machine.poll_timeout(),
            Self::ServerInvite(machine) => machine.poll_timeout(),
            Self::ServerNonInvite(machine) => machine.poll_timeout(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::transaction::Timers;
    use crate::transaction::samples::request;

    #[derive(Clone, Debug, PartialEq, Eq, Hash)]
    struct Host(usize);

    impl Peer for Host {
        fn is_reliable(&self) -> bool {
            false
        }
    }

    #[test]
    fn the_indexes_follow_removals_in_any_order() {
        let machine = ServerNonInvite::new(request("REGISTER", "z9hG4bK1"), false, Timers::default());
        let mut slots = Slots::new(1);
        for at in 0..8_usize {
            slots.insert(at.to_string().into(), Machine::ServerNonInvite(machine.clone()), Host(at % 2));
        }
        for (at, left) in [(2, vec![0, 4, 6]), (6, vec![0, 4]), (0, vec![4]), (4, vec![])] {
            slots.remove(at);
            assert_eq!(slots.of_peer(&Host(0)), left);
            assert_eq!(slots.find(&at.to_string()), None);
        }
        assert_eq!(slots.insert("new".into(), Machine::ServerNonInvite(machine), Host(1)), 4);
        assert_eq!(slots.of_peer(&Host(1)), [1, 3, 4, 5, 7]);
        assert_eq!((slots.find("new"), slots.find("7"), slots.find("4")), (Some(4), Some(7), None));
        assert_eq!(slots.by_peer.len(), 1);
    }
}
