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

use rustix::net::{AddressFamily, SocketFlags, SocketType, sockopt};

use super::{Engine, OpenError, lock};
use crate::dscp::Dscp;

/// Pairs to try before giving up. Another program may have bound part of the range.
const TRIES: usize = 32;

/// When no pair is free, a fifth of the cool-down suffices. Otherwise 10,000 ports would allow only 500 calls per
/// second, however short the calls are.
const SHORT_COOL_DOWN_DIVISOR: u64 = 5;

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
}

/// The sockets of one port pair.
#[derive(Debug)]
pub(super) struct EndSockets {
    pub(super) rtp: UdpSocket,
    rtcp: UdpSocket,
    /// With dual stack, the IPv6 sockets for RTP and RTCP.
    ipv6: Option<[UdpSocket; 2]>,
    port: u16,
}

impl PortPool {
    pub(super) fn new(listen: Listen, ports: RangeInclusive<u16>, cool_down: Duration, random: u64) -> Self {
        let last = *ports.end();
        let mut free: Vec<u16> = ports.filter(|port| port % 2 == 0 && *port != 0 && *port < last).collect();
        shuffle(&mut free, random);
        let cool_down_us = u64::try_from(cool_down.as_micros()).unwrap_or(u64::MAX);
        let (dscp, cooling_down) = Default::default();
        Self { listen, dscp, free: free.into(), cooling_down, cool_down_us, reserve: 0 }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.free_len() == 0
    }

    /// Pairs that are not in use.
    pub(super) fn free_len(&self) -> usize {
        self.free.len() + self.cooling_down.len()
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
        while let Some((_, port)) = self.cooling_down.front().copied().filter(|(until, _)| *until <= now_us) {
            self.cooling_down.pop_front();
            self.free.push_back(port);
        }
        self.free.pop_front().or_else(|| self.end_cool_down_early(now_us))
    }

    fn end_cool_down_early(&mut self, now_us: u64) -> Option<u16> {
        let waived_us = self.cool_down_us - self.cool_down_us / SHORT_COOL_DOWN_DIVISOR;
        self.cooling_down.front().filter(|(until, _)| *until <= now_us.saturating_add(waived_us))?;
        self.cooling_down.pop_front().map(|(_, port)| port)
    }

    /// Moves these pairs behind all other free ones, in the given order.
    fn postpone(&mut self, ports: impl IntoIterator<Item = u16>) {
        let rank: HashMap<u16, usize> = ports.into_iter().zip(1..).collect();
        self.free.make_contiguous().sort_by_key(|port| rank.get(port));
    }

    /// Releases a pair and starts its cool-down.
    pub(super) fn release(&mut self, now_us: u64, port: u16) {
        self.cooling_down.push_back((now_us.saturating_add(self.cool_down_us), port));
    }
}

impl Engine {
    /// Marks the RTP and RTCP of the sessions that are opened from now on.
    pub fn set_dscp(&self, dscp: Dscp) {
        lock(&self.shared.ports).dscp = dscp;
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
        Ok(Self { rtp, rtcp, ipv6, port })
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
