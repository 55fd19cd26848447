//! Port pairs: an even port for RTP and the next odd port for RTCP (RFC 3550 section 11).
//!
//! With dual stack, a pair is bound in both address families. A party can therefore use either, or change between them,
//! and only the address in the SDP differs.

use std::collections::{HashMap, VecDeque};
use std::io;
use std::net::{IpAddr, Ipv6Addr, SocketAddr, UdpSocket};
use std::ops::RangeInclusive;
use std::sync::Mutex;
use std::time::Duration;

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::net::{AddressFamily, SocketFlags, SocketType, sockopt};
use rustix::process::{Resource, getrlimit};

use super::spares::{KEEP_US, Spare, Spares};
use super::{Engine, OpenError, lock};
use crate::dscp::Dscp;

/// Pairs to try before giving up. Another program may have bound part of the range.
const TRIES: usize = 32;

/// When no pair is free, a fifth of the cool-down suffices. Otherwise 10,000 ports would allow only 500 calls per
/// second, however short the calls are.
const SHORT_COOL_DOWN_DIVISOR: u64 = 5;

/// Pairs are kept as spares only while all RTP sockets take less than this share of the open-files limit. It is the
/// share of a node's calls, so spare pairs take nothing from connections and files.
const FILES_PERCENT: u64 = 40;
/// The most expired pairs that a worker closes at once.
const EXPIRED_MAX: usize = 32;

/// The address to bind to, and with dual stack the IPv6 address beside it.
type Listen = (IpAddr, Option<Ipv6Addr>);

/// Whether a session may use the reserve of ports.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Priority {
    /// It is refused while only the reserve is left.
    Ordinary,
    /// It gets any pair that is not in use.
    Emergency,
}

/// The free port pairs, in random order so that the next one is unpredictable.
#[derive(Debug)]
pub(super) struct PortPool {
    listen: Listen,
    dscp: Dscp,
    free: VecDeque<u16>,
    /// Released pairs with the end of their cool-down, earliest first.
    cooling_down: VecDeque<(u64, u16)>,
    cool_down_us: u64,
    /// The last free pairs, which only emergency calls get.
    reserve: usize,
    /// The unused pairs that are still bound. They are in neither of the queues.
    spares: Spares,
    /// The pairs of the range.
    pairs: usize,
    /// The most pairs that may be bound before spare ones are closed.
    bound_max: usize,
}

/// The sockets of one port pair.
#[derive(Debug)]
pub(super) struct EndSockets {
    pub(super) rtp: UdpSocket,
    rtcp: UdpSocket,
    /// With dual stack, the IPv6 sockets for RTP and RTCP.
    ipv6: Option<[UdpSocket; 2]>,
    port: u16,
    dscp: Dscp,
    /// They are in a worker's `epoll` set.
    pub(super) is_watched: bool,
}

impl PortPool {
    pub(super) fn new(listen: Listen, ports: RangeInclusive<u16>, cool_down: Duration, random: u64) -> Self {
        let last = *ports.end();
        let mut free: Vec<u16> = ports.filter(|port| port % 2 == 0 && *port != 0 && *port < last).collect();
        shuffle(&mut free, random);
        let cool_down_us = u64::try_from(cool_down.as_micros()).unwrap_or(u64::MAX);
        let (dscp, cooling_down, spares) = Default::default();
        let files = getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX) / 100 * FILES_PERCENT;
        let bound_max = usize::try_from(files / if listen.1.is_some() { 4 } else { 2 }).unwrap_or(usize::MAX);
        let (pairs, free) = (free.len(), free.into());
        Self { listen, dscp, free, cooling_down, cool_down_us, reserve: 0, spares, pairs, bound_max }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.free_len() == 0
    }

    /// Pairs that are not in use.
    pub(super) fn free_len(&self) -> usize {
        self.free.len() + self.cooling_down.len() + self.spares.len()
    }

    /// Pairs that are in use or spare.
    fn bound_len(&self) -> usize {
        self.pairs.saturating_sub(self.free.len() + self.cooling_down.len())
    }

    /// Takes a spare pair of this worker that has cooled down.
    fn reuse(&mut self, worker: usize, now_us: u64) -> Option<EndSockets> {
        if self.free_len() <= self.reserve || !self.spares.has_plenty(worker) {
            return None;
        }
        self.end_cool_downs(now_us);
        let divisor = if self.free.is_empty() { SHORT_COOL_DOWN_DIVISOR } else { 1 };
        Some(self.spares.take_aged(worker, now_us, self.cool_down_us / divisor)?.sockets)
    }

    fn allocate_for(&mut self, priority: Priority, now_us: u64) -> Option<u16> {
        match priority {
            Priority::Ordinary if self.free_len() <= self.reserve => None,
            Priority::Ordinary => self.allocate(now_us),
            Priority::Emergency => self.allocate(now_us).or_else(|| Some(self.cooling_down.pop_front()?.1)),
        }
    }

    /// Allocates a pair that has cooled down, or else the one that has cooled longest.
    pub(super) fn allocate(&mut self, now_us: u64) -> Option<u16> {
        self.end_cool_downs(now_us);
        let spare = match self.free.is_empty() {
            true => self.spares.take_oldest(),
            // Closing the oldest would let none of them last through its cool-down.
            false if self.bound_len() >= self.bound_max => self.spares.take_newest(),
            false => None,
        };
        spare.into_iter().for_each(|spare| self.close_spare(spare));
        self.free.pop_front().or_else(|| self.end_cool_down_early(now_us))
    }

    fn end_cool_downs(&mut self, now_us: u64) {
        while let Some((_, port)) = self.cooling_down.front().copied().filter(|(until, _)| *until <= now_us) {
            self.cooling_down.pop_front();
            self.free.push_back(port);
        }
    }

    fn end_cool_down_early(&mut self, now_us: u64) -> Option<u16> {
        let waived_us = self.cool_down_us - self.cool_down_us / SHORT_COOL_DOWN_DIVISOR;
        self.cooling_down.front().filter(|(until, _)| *until <= now_us.saturating_add(waived_us))?;
        self.cooling_down.pop_front().map(|(_, port)| port)
    }

    /// Moves these pairs behind all other free ones, in the given order.
    fn postpone(&mut self, ports: impl IntoIterator<Item = u16>) {
        let rank: HashMap<u16, usize> = ports.into_iter().zip(1..).collect();
        self.close_spares();
        self.free.make_contiguous().sort_by_key(|port| rank.get(port));
    }

    /// Releases a pair and starts its cool-down.
    fn release(&mut self, now_us: u64, port: u16) {
        let until_us = now_us.saturating_add(self.cool_down_us);
        let at = self.cooling_down.partition_point(|(other_us, _)| *other_us <= until_us);
        self.cooling_down.insert(at, (until_us, port));
    }

    /// Closes a pair and starts its cool-down.
    pub(super) fn close(&mut self, now_us: u64, sockets: EndSockets) {
        let port = sockets.port;
        // Close the sockets first, because the next user of a pair binds it immediately.
        drop(sockets);
        self.release(now_us, port);
    }

    /// Keeps the pair of a worker's closed session as a spare, or else closes it.
    pub(super) fn keep(&mut self, worker: usize, now_us: u64, sockets: EndSockets) {
        let has_room = !self.spares.is_full() && self.bound_len() <= self.bound_max;
        match has_room && sockets.is_watched && sockets.dscp == self.dscp {
            true => self.spares.add(worker, now_us, sockets),
            false => self.close(now_us, sockets),
        }
    }

    /// Discards a datagram at a worker's spare port. If a party goes on sending, the pair waits behind all others.
    pub(super) fn discard(&mut self, worker: usize, now_us: u64, (port, is_ipv6): (u16, bool)) {
        if let Some(spare) = self.spares.discard(worker, now_us, port, is_ipv6) {
            self.close(now_us, spare.sockets);
        }
    }

    /// Closes some of a worker's expired spare pairs, and returns when the next one expires.
    pub(super) fn expire(&mut self, worker: usize, now_us: u64) -> Option<u64> {
        for _ in 0..EXPIRED_MAX {
            let Some(spare) = self.spares.take_aged(worker, now_us, KEEP_US) else { break };
            self.close_spare(spare);
        }
        self.spares.oldest_us(worker).map(|since_us| since_us + KEEP_US)
    }

    /// Its cool-down counts from the end of its call.
    fn close_spare(&mut self, spare: Spare) {
        self.close(spare.since_us, spare.sockets);
    }

    fn close_spares(&mut self) {
        while let Some(spare) = self.spares.take_oldest() {
            self.close_spare(spare);
        }
    }

    fn set_dscp(&mut self, dscp: Dscp) {
        self.dscp = dscp;
        self.close_spares();
    }
}

impl Engine {
    /// Marks the RTP and RTCP of the sessions that are opened from now on.
    pub fn set_dscp(&self, dscp: Dscp) {
        lock(&self.shared.ports).set_dscp(dscp);
    }

    /// Uses these RTP ports last, because parties of an earlier process still send to them.
    pub fn postpone_ports(&self, ports: impl IntoIterator<Item = u16>) {
        lock(&self.shared.ports).postpone(ports);
    }

    /// Keeps this many pairs for sessions with [`Priority::Emergency`].
    pub fn set_reserve(&self, pairs: usize) {
        lock(&self.shared.ports).reserve = pairs;
    }
}

impl EndSockets {
    /// A pair for a session of this worker: a spare one at which nothing is queued, or else a new one.
    pub(super) fn for_worker(
        pool: &Mutex<PortPool>,
        worker: usize,
        priority: Priority,
        now_us: u64,
    ) -> Result<Self, OpenError> {
        let spare = lock(pool).reuse(worker, now_us);
        match spare {
            Some(sockets) if sockets.is_silent() => return Ok(sockets),
            Some(sockets) => lock(pool).close(now_us, sockets),
            None => {}
        }
        Self::bind(pool, priority, now_us)
    }

    /// Whether no socket has a datagram or an error. The worker may not have read the latest ones yet.
    fn is_silent(&self) -> bool {
        let kinds = [(false, false), (true, false), (false, true), (true, true)];
        let mut sockets = kinds.map(|(rtcp, ipv6)| PollFd::new(self.socket(rtcp, ipv6), PollFlags::IN));
        poll(&mut sockets, Some(&Timespec::default())) == Ok(0)
    }

    /// Allocates and binds a pair. A pair that another program has bound goes into cool-down.
    pub(super) fn bind(pool: &Mutex<PortPool>, priority: Priority, now_us: u64) -> Result<Self, OpenError> {
        for _ in 0..TRIES {
            let (listen, dscp, port) = {
                let mut pool = lock(pool);
                (pool.listen, pool.dscp, pool.allocate_for(priority, now_us).ok_or(OpenError::NoPorts)?)
            };
            match Self::bind_pair(listen, dscp, port) {
                Ok(sockets) => return Ok(sockets),
                Err(error) => {
                    lock(pool).release(now_us, port);
                    if error.kind() != io::ErrorKind::AddrInUse {
                        return Err(OpenError::Io(error.raw_os_error().unwrap_or_default()));
                    }
                }
            }
        }
        Err(OpenError::NoPorts)
    }

    fn bind_pair((listen, listen_ipv6): Listen, dscp: Dscp, port: u16) -> io::Result<Self> {
        let bind_both = |at: IpAddr| -> io::Result<[UdpSocket; 2]> {
            Ok([bind_socket(at, dscp, port)?, bind_socket(at, dscp, port + 1)?])
        };
        let [rtp, rtcp] = bind_both(listen)?;
        let ipv6 = listen_ipv6.map(|at| bind_both(at.into())).transpose()?;
        Ok(Self { rtp, rtcp, ipv6, port, dscp, is_watched: false })
    }

    /// The RTP or RTCP socket for peers of an address family. With a single family, it is the one that there is.
    pub(super) fn socket(&self, is_rtcp: bool, is_ipv6: bool) -> &UdpSocket {
        let (rtp, rtcp) = match &self.ipv6 {
            Some([rtp, rtcp]) if is_ipv6 => (rtp, rtcp),
            _ => (&self.rtp, &self.rtcp),
        };
        if is_rtcp { rtcp } else { rtp }
    }

    /// Each socket, with the `is_rtcp` and `is_ipv6` that select it.
    pub(super) fn all(&self) -> impl Iterator<Item = (&UdpSocket, bool, bool)> {
        let ipv6 = self.ipv6.iter().flat_map(|[rtp, rtcp]| [(rtp, false, true), (rtcp, true, true)]);
        [(&self.rtp, false, false), (&self.rtcp, true, false)].into_iter().chain(ipv6)
    }

    /// The even port.
    pub(super) fn port(&self) -> u16 {
        self.port
    }
}

fn bind_socket(listen: IpAddr, dscp: Dscp, port: u16) -> io::Result<UdpSocket> {
    let family = if listen.is_ipv4() { AddressFamily::INET } else { AddressFamily::INET6 };
    let flags = SocketFlags::CLOEXEC | SocketFlags::NONBLOCK;
    let socket = rustix::net::socket_with(family, SocketType::DGRAM, flags, None)?;
    if listen.is_ipv6() {
        // Otherwise `::` would take the IPv4 port too.
        sockopt::set_ipv6_v6only(&socket, true)?;
    }
    rustix::net::bind(&socket, &SocketAddr::new(listen, port))?;
    dscp.mark(&socket, listen);
    Ok(socket.into())
}

/// A Fisher-Yates shuffle with xorshift, which is unpredictable enough for port order.
fn shuffle(ports: &mut [u16], random: u64) {
    let mut state = random | 1;
    for last in (1..ports.len()).rev() {
        state ^= state << 13;
        state ^= state >> 7;
        state ^= state << 17;
        let other = usize::try_from(state % (last as u64 + 1)).unwrap_or(0);
        ports.swap(last, other);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rtp::spares::PAIRS_MIN;

    const SECOND: u64 = 1_000_000;

    /// A pool of 100 pairs, and the ports of the spare ones of worker 0, whose calls ended at time 0.
    fn with_spares(host: u8, count: usize) -> (Mutex<PortPool>, Vec<u16>) {
        let pool =
            Mutex::new(PortPool { listen: ([127, 0, 10, host].into(), None), ..pool(20_000..=20_199) });
        let ports = (0..count).map(|_| {
            let sockets = EndSockets { is_watched: true, ..take(&pool, 0, 0) };
            let port = sockets.port;
            lock(&pool).keep(0, 0, sockets);
            port
        });
        let ports = ports.collect();
        (pool, ports)
    }

    fn take(pool: &Mutex<PortPool>, worker: usize, now_us: u64) -> EndSockets {
        EndSockets::for_worker(pool, worker, Priority::Ordinary, now_us).unwrap()
    }

    fn send(host: u8, port: u16) {
        let to = SocketAddr::from(([127, 0, 10, host], port));
        UdpSocket::bind("127.0.0.1:0").unwrap().send_to(b"late", to).unwrap();
    }

    #[test]
    fn a_spare_pair_is_reused_by_its_worker_after_the_cool_down_and_only_among_many() {
        let (pool, ports) = with_spares(1, PAIRS_MIN);
        assert_eq!(lock(&pool).free_len(), 100);
        assert!(!ports.contains(&take(&pool, 0, 5 * SECOND - 1).port));
        assert!(!ports.contains(&take(&pool, 1, 5 * SECOND).port));
        let reused = take(&pool, 0, 5 * SECOND);
        assert_eq!((reused.port, reused.is_watched), (ports[0], true));
        assert!(!ports.contains(&take(&pool, 0, 5 * SECOND).port));
    }

    #[test]
    fn a_spare_pair_is_not_reused_if_a_party_still_sends_to_it() {
        let (pool, ports) = with_spares(2, PAIRS_MIN + 2);
        // The first gets a packet too late, the second one that nobody reads, and the third a late one.
        [ports[0], ports[1] + 1, ports[2]].into_iter().for_each(|port| send(2, port));
        lock(&pool).discard(0, SECOND, (ports[0], false));
        lock(&pool).discard(0, SECOND - 1, (ports[2], false));
        assert!(!ports.contains(&take(&pool, 0, 9 * SECOND).port));
        assert_eq!(take(&pool, 0, 9 * SECOND).port, ports[2]);
        assert_eq!(lock(&pool).free_len(), 98);
    }

    #[test]
    fn a_flood_closes_a_spare_pair_at_once() {
        let (pool, ports) = with_spares(3, 1);
        for _ in 0..100 {
            send(3, ports[0]);
            lock(&pool).discard(0, 0, (ports[0], false));
        }
        assert_eq!(lock(&pool).bound_len(), 0);
    }

    #[test]
    fn spare_pairs_give_way_when_ports_or_files_run_out() {
        let (pool, ports) = with_spares(4, 60);
        lock(&pool).bound_max = 60;
        let mut taken: Vec<EndSockets> = (0..30).map(|_| take(&pool, 1, SECOND)).collect();
        assert_eq!(lock(&pool).bound_len(), 60);
        let oldest = lock(&pool).spares.take_oldest().unwrap().sockets;
        assert_eq!(oldest.port, ports[0]);
        lock(&pool).close(0, oldest);
        lock(&pool).bound_max = usize::MAX;
        taken.extend((0..70).map(|_| take(&pool, 1, SECOND)));
        assert!(lock(&pool).is_empty());
    }

    #[test]
    fn an_ordinary_call_gets_no_spare_pair_of_the_reserve() {
        let (pool, _) = with_spares(5, 100);
        lock(&pool).reserve = 100;
        let take = |priority| EndSockets::for_worker(&pool, 0, priority, 9 * SECOND).err();
        assert_eq!([take(Priority::Ordinary), take(Priority::Emergency)], [Some(OpenError::NoPorts), None]);
    }

    #[test]
    fn spare_pairs_expire_and_do_not_outlast_their_dscp() {
        let (pool, _) = with_spares(6, 40);
        let in_use = EndSockets { is_watched: true, ..take(&pool, 0, 0) };
        let mut pool = lock(&pool);
        assert_eq!((pool.expire(0, KEEP_US - 1), pool.spares.len()), (Some(KEEP_US), 40));
        assert_eq!((pool.expire(0, KEEP_US), pool.spares.len()), (Some(KEEP_US), 40 - EXPIRED_MAX));
        pool.set_dscp(Dscp::EF);
        pool.keep(0, KEEP_US, in_use);
        assert_eq!((pool.expire(0, KEEP_US), pool.bound_len(), pool.free_len()), (None, 0, 100));
    }

    fn pool(ports: RangeInclusive<u16>) -> PortPool {
        PortPool::new((IpAddr::from([127, 0, 0, 1]), None), ports, Duration::from_secs(5), 42)
    }

    #[test]
    fn a_range_gives_only_whole_pairs() {
        let mut pool = pool(20_001..=20_006);
        let mut taken: Vec<u16> = std::iter::from_fn(|| pool.allocate(0)).collect();
        taken.sort_unstable();
        assert_eq!(taken, [20_002, 20_004]);
    }

    #[test]
    fn a_pair_that_has_cooled_down_is_preferred() {
        let mut pool = pool(20_000..=20_003);
        let first = pool.allocate(0).unwrap();
        pool.release(0, first);
        assert_ne!(pool.allocate(4_999_999), Some(first));
    }

    #[test]
    fn postponed_pairs_are_used_last_and_need_no_cool_down() {
        let mut pool = pool(20_000..=20_019);
        pool.postpone([20_008, 30_000, 20_002]);
        let taken: Vec<u16> = std::iter::from_fn(|| pool.allocate(0)).collect();
        assert_eq!((taken.len(), &taken[8..]), (10, [20_008, 20_002].as_slice()));
    }

    #[test]
    fn the_last_pair_cools_down_for_a_second_before_reuse() {
        let mut pool = pool(20_000..=20_001);
        assert_eq!(pool.allocate(0), Some(20_000));
        assert!(pool.is_empty());
        pool.release(1_000_000, 20_000);
        assert_eq!((pool.allocate(1_999_999), pool.free_len()), (None, 1));
        assert_eq!(pool.allocate(2_000_000), Some(20_000));
    }

    #[test]
    fn ten_thousand_ports_give_five_thousand_shuffled_pairs() {
        let mut pool = pool(20_000..=29_999);
        assert_eq!(pool.free_len(), 5_000);
        let first: Vec<_> = (0..3).filter_map(|_| pool.allocate(0)).collect();
        assert_ne!(first, [20_000, 20_002, 20_004]);
    }

    #[test]
    fn only_an_emergency_gets_the_reserve_and_it_waits_for_no_cool_down() {
        let mut pool = PortPool { reserve: 2, ..pool(20_000..=20_007) };
        let taken: Vec<u16> = std::iter::from_fn(|| pool.allocate_for(Priority::Ordinary, 0)).collect();
        assert_eq!(taken.len(), 2);
        pool.release(0, taken[0]);
        assert_eq!(std::iter::from_fn(|| pool.allocate_for(Priority::Emergency, 0)).count(), 3);
    }
}
