//! A node's startup configuration.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use tandem_state::PhoneAccess;
use tandem_state::nodes::lease::LeaseTiming;

use crate::security::storage_key::KeyLocation;

/// A node's local settings. All other configuration is replicated.
#[derive(Debug, Clone)]
pub struct NodeConfig {
    /// The node's name, unique in the cluster.
    pub name: String,
    /// The node's site.
    pub site: String,
    /// The data directory, prepared by [`crate::init`] or [`crate::join`].
    pub data: PathBuf,
    /// The place of the key that encrypts the Raft log and snapshots.
    pub storage_key: KeyLocation,
    /// The listen address of the cluster port. Port 0 picks a free port.
    pub listen: SocketAddr,
    /// The `host:port` that other nodes connect to. Empty means the listen address.
    pub advertise: String,
    /// The SIP host advertised to phones, without a port.
    pub sip_advertise: String,
    /// The base URL of the node's HTTP API.
    pub api_url: String,
    /// The base URL of links, if it is not `api_url`.
    pub public_url: Option<String>,
    /// How provisioned phones reach the node.
    pub phone_access: Option<PhoneAccess>,
    /// The release version.
    pub version: String,
    /// Holds the state machine version from this start on, until an operator ends the hold.
    pub holds_version: bool,
    /// Intervals and limits.
    pub timing: Timing,
}

impl NodeConfig {
    /// A test node with [`Timing::test`] on a free local port.
    pub fn test(name: impl Into<String>, data: impl Into<PathBuf>) -> NodeConfig {
        NodeConfig {
            name: name.into(),
            site: "east".into(),
            data: data.into(),
            storage_key: KeyLocation::Unspecified,
            listen: ([127, 0, 0, 1], 0).into(),
            advertise: String::new(),
            sip_advertise: "127.0.0.1".into(),
            api_url: "http://127.0.0.1:1".into(),
            public_url: None,
            phone_access: None,
            version: "0.1.0".into(),
            holds_version: false,
            timing: Timing::test(),
        }
    }
}

/// Intervals and limits of the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Timing {
    /// The Raft heartbeat interval.
    pub heartbeat: Duration,
    /// The lower bound of the randomised election timeout.
    pub election_min: Duration,
    /// The upper bound of the election timeout.
    pub election_max: Duration,
    /// How long a node's certificate is valid; it is renewed when less than a third of this is left.
    pub certificate: Duration,
    /// The lease duration, counted from just before the renewal was sent.
    pub lease: Duration,
    /// How often a node renews its lease.
    pub lease_renew: Duration,
    /// How long peers wait beyond a node's lease before they declare it down.
    pub lease_margin: Duration,
    /// The node lets two observers end its lease when they have not heard it for 600 ms.
    pub has_fast_detection: bool,
    /// How long a leader outside the site with most voters waits before it transfers leadership there.
    pub preferred_site_after: Duration,
    /// A proposal without an answer becomes [`crate::ProposeError::Unknown`] after this.
    pub propose_deadline: Duration,
    /// An unanswered proposal is retried after this.
    pub propose_retry: Duration,
    /// How often the leader proposes `Tick` while something can expire.
    pub tick: Duration,
    /// How often the leader proposes `Tick` while nothing can expire.
    pub tick_idle: Duration,
    /// The limit on a node's pending proposals. Further ones fail as overloaded.
    pub proposals_max: usize,
    /// A snapshot is built after this many log entries, or up to a quarter more, depending on the node's ID.
    pub snapshot_after: u64,
    /// Log entries kept before a snapshot, for followers that lag slightly.
    pub log_keep: u64,
    /// The maximum chunk size of a snapshot transfer.
    pub snapshot_part_bytes: usize,
    /// The size at which the segment store rolls over to a new file.
    pub segment_bytes: u64,
    /// A node that lacks more of a snapshot's archive records fetches them after it has installed the snapshot.
    pub history_first_max: u64,
    /// The scrub waits this long after a start, while the node catches up and phones register.
    pub scrub_delay: Duration,
    /// The scrub's longest rest. A step can take long because it has waited for a repair or a peer.
    pub scrub_rest_max: Duration,
}

impl Default for Timing {
    fn default() -> Timing {
        Timing {
            heartbeat: Duration::from_millis(75),
            election_min: Duration::from_millis(300),
            election_max: Duration::from_millis(350),
            certificate: CERTIFICATE_LIFETIME,
            lease: Duration::from_millis(1800),
            lease_renew: Duration::from_millis(400),
            lease_margin: Duration::from_millis(200),
            has_fast_detection: false,
            preferred_site_after: Duration::from_secs(30),
            propose_deadline: Duration::from_secs(10),
            propose_retry: Duration::from_millis(1500),
            tick: Duration::from_secs(1),
            tick_idle: Duration::from_secs(2),
            proposals_max: 2048,
            snapshot_after: 20_000,
            log_keep: 5_000,
            snapshot_part_bytes: 1024 * 1024,
            segment_bytes: 32 * 1024 * 1024,
            history_first_max: 20_000,
            scrub_delay: Duration::from_secs(60),
            scrub_rest_max: Duration::from_secs(30),
        }
    }
}

/// The lifetime of a node certificate.
pub(crate) const CERTIFICATE_LIFETIME: Duration = Duration::from_secs(90 * 24 * 3600);
/// The assumed 99th-percentile commit latency on supported disks and links.
const COMMIT_P99: Duration = Duration::from_millis(250);

impl Timing {
    /// The allowed lease durations. The default margin covers clock drift up to the maximum, so nodes may use different
    /// values.
    pub const LEASES_MS: std::ops::RangeInclusive<u64> = 1_800..=15_000;

    /// How long to wait for an answer that follows a flush at another node. It grows with the lease, which operators of
    /// slow disks lengthen.
    pub(crate) fn disk_wait(&self) -> Duration {
        (self.lease / 2).max(Duration::from_secs(1))
    }

    /// The intervals that leases depend on. An election takes up to two election timeouts: the dead leader's Raft
    /// leader lease, then the candidate's timeout.
    pub fn terms(&self) -> LeaseTiming {
        let ms = |span: Duration| u64::try_from(span.as_millis()).unwrap_or(u64::MAX);
        LeaseTiming {
            lease_ms: ms(self.lease),
            renew_ms: ms(self.lease_renew),
            margin_ms: ms(self.lease_margin),
            election_ms: ms(self.election_max.saturating_mul(2)),
            commit_ms: ms(COMMIT_P99),
        }
    }

    /// Timing for tests on busy machines: long election timeouts, small segments, and frequent snapshots in small
    /// chunks.
    pub fn test() -> Timing {
        Timing {
            heartbeat: Duration::from_millis(100),
            election_min: Duration::from_millis(500),
            election_max: Duration::from_millis(900),
            lease: Duration::from_millis(4000),
            snapshot_after: 200,
            log_keep: 20,
            snapshot_part_bytes: 16 * 1024,
            segment_bytes: 64 * 1024,
            scrub_delay: Duration::from_secs(3600),
            scrub_rest_max: Duration::from_millis(100),
            ..Timing::default()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lease_intervals_are_consistent_with_election_timeouts() {
        for timing in [Timing::default(), Timing::test()] {
            assert_eq!(timing.terms().check(), Ok(()));
        }
    }

    #[test]
    fn every_lease_that_an_operator_may_choose_fits_the_other_defaults() {
        for lease_ms in [*Timing::LEASES_MS.start(), *Timing::LEASES_MS.end()] {
            let timing = Timing { lease: Duration::from_millis(lease_ms), ..Timing::default() };
            assert_eq!(timing.terms().check(), Ok(()));
        }
    }

    #[test]
    fn slow_elections_require_longer_leases() {
        let slow = Timing { election_max: Duration::from_millis(500), ..Timing::default() };
        assert!(slow.terms().check().is_err());
    }
}
