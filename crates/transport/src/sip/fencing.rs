//! Resets connections that have unacknowledged data when this node's lease epoch ends, so that the data is never
//! delivered.
//!
//! The gate is checked before each write, but the kernel retransmits TCP data until the peer acknowledges it. At each
//! lapse the send queue sizes are read from the kernel's TCP table. Healthy connections have empty queues and stay
//! open.

use std::collections::HashSet;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use tokio::time::{MissedTickBehavior, interval};

use super::Gate;
use super::connections::Connections;

/// How often the gate's epoch is polled while there are connections.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// Expired unauthenticated connections are closed once per this many polls.
const POLLS_PER_EXPIRY: u32 = 20;
/// The TCP tables of this process's network namespace.
const TABLES: [&str; 2] = ["/proc/self/net/tcp", "/proc/self/net/tcp6"];

/// The local and remote address of a connection.
pub(super) type AddressPair = (SocketAddr, SocketAddr);

/// Resets connections at each lapse, until the transport stops.
pub(super) async fn watch(gate: Arc<dyn Gate>, connections: Connections) {
    super::restart::restarting(connections.counters(), || poll_epoch(&*gate, &connections)).await;
}

async fn poll_epoch(gate: &dyn Gate, connections: &Connections) {
    let mut polls = interval(POLL_INTERVAL);
    polls.set_missed_tick_behavior(MissedTickBehavior::Skip);
    let mut before = gate.epoch();
    for poll in 0_u32.. {
        if connections.len() == 0 {
            before = connections.occupied().await;
        }
        polls.tick().await;
        if poll % POLLS_PER_EXPIRY == 0 {
            connections.close_expired_unauthenticated();
        }
        let now = gate.epoch();
        if before.is_some() && now != before {
            let held = tokio::task::spawn_blocking(unacknowledged).await.unwrap_or_default();
            let count = connections.reset(&held);
            if count > 0 {
                tracing::warn!(
                    count,
                    "this node's lease lapsed: connections with unacknowledged data were reset"
                );
            }
        }
        before = now;
    }
}

/// The connections in this network namespace that have unacknowledged data.
fn unacknowledged() -> HashSet<AddressPair> {
    let tables = TABLES.map(|path| std::fs::read_to_string(path).unwrap_or_default());
    tables.iter().flat_map(|table| table.lines().skip(1)).filter_map(parse_unacknowledged).collect()
}

/// Parses a row of `/proc/net/tcp` (proc(5)), and returns its addresses if its send queue is not empty.
fn parse_unacknowledged(row: &str) -> Option<AddressPair> {
    let mut columns = row.split_whitespace().skip(1);
    let (local, remote) = (address(columns.next()?)?, address(columns.next()?)?);
    let (queued, _) = columns.nth(1)?.split_once(':')?;
    (u32::from_str_radix(queued, 16).ok()? > 0).then_some((local, remote))
}

/// Parses a hexadecimal address. Each 32-bit word of the IP address is in host byte order; the port is a plain number.
fn address(text: &str) -> Option<SocketAddr> {
    let (ip, port) = text.split_once(':')?;
    let word = |at: usize| Some(u32::from_str_radix(ip.get(at..at + 8)?, 16).ok()?.to_ne_bytes());
    let ip = match ip.len() {
        8 => IpAddr::V4(Ipv4Addr::from(word(0)?)),
        32 => {
            let bytes = [word(0)?, word(8)?, word(16)?, word(24)?].concat();
            IpAddr::V6(Ipv6Addr::from(<[u8; 16]>::try_from(bytes).ok()?)).to_canonical()
        }
        _ => return None,
    };
    Some(SocketAddr::new(ip, u16::from_str_radix(port, 16).ok()?))
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use super::*;
    use crate::sip::{Path, SipConfig, SipTransport, Transport};

    /// Counts how often its epoch is read.
    #[derive(Debug, Default)]
    struct Counting(AtomicUsize);

    impl Gate for Counting {
        fn may_send(&self, _: &Path, _: &[u8]) -> bool {
            true
        }

        fn epoch(&self) -> Option<u64> {
            self.0.fetch_add(1, Ordering::SeqCst);
            Some(1)
        }
    }

    #[tokio::test]
    async fn the_epoch_is_polled_only_while_there_is_a_connection() {
        let config = SipConfig { tcp: vec!["127.0.0.14:0".parse().unwrap()], ..SipConfig::default() };
        let gate = Arc::new(Counting::default());
        let (node, _incoming) = SipTransport::bind_gated(config, gate.clone()).unwrap();
        tokio::time::sleep(4 * POLL_INTERVAL).await;
        assert_eq!(gate.0.load(Ordering::SeqCst), 1);
        let _phone = std::net::TcpStream::connect(node.locals(Transport::Tcp)[0]).unwrap();
        let polled = async {
            while gate.0.load(Ordering::SeqCst) < 5 {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        };
        tokio::time::timeout(Duration::from_secs(20), polled).await.unwrap();
    }

    #[test]
    #[cfg(target_endian = "little")]
    fn rows_with_bytes_in_the_send_queue_are_found() {
        let row = |queued: &str| {
            format!(
                "   1: 0100007F:13C4 0200007F:E0A1 01 {queued}:00000000 01:00000014 00000000     0        0 7 1"
            )
        };
        let ends = ("127.0.0.1:5060".parse().unwrap(), "127.0.0.2:57505".parse().unwrap());
        assert_eq!(parse_unacknowledged(&row("0000002A")), Some(ends));
        assert_eq!(parse_unacknowledged(&row("00000000")), None);
        let six = "  0: B80D01200000000000000000010000000:13C4 x 01 0:0";
        assert_eq!(parse_unacknowledged(six), None, "a digit too many");
        assert_eq!(
            address("B80D0120000000000000000001000000:13C4"),
            Some("[2001:db8::1]:5060".parse().unwrap())
        );
        assert_eq!(
            address("0000000000000000FFFF00000100007F:0050"),
            Some("127.0.0.1:80".parse().unwrap()),
            "an IPv4 address in an IPv6 socket"
        );
        for broken in ["", "x", "0100007F", "0100007F:xyz12", "01000:1", "é100007F:13C4"] {
            assert_eq!(address(broken), None, "{broken}");
        }
    }
}
