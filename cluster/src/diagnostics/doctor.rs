//! The checks that a node runs on itself and its peers for `tandem doctor`.
//!
//! Measurement is separate from evaluation, so the thresholds are in pure functions.

mod machine;

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tandem_state::alerts::{Alert, AlertSeverity};
use tandem_state::config::{MailRelay, User, UserRole, Webhook};
use tandem_state::{Demotion, NodeRecord, State, TenantId};

use crate::diagnostics::sites;
use crate::diagnostics::status::{MemberState, NodeStatus};
use crate::leadership::clock::{wall_ms, wall_s};
use crate::membership::identity::Fork;
use crate::node::{Node, PeerProbe};
use crate::version;

/// The severity of a finding.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Level {
    /// No problem.
    Ok,
    /// Degraded, or likely to fail soon.
    Warning,
    /// Broken, or unable to survive the next fault.
    Failure,
}

/// The result of one check.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    /// The name of the check: `clock`, `disk flush`, `quorum`, ...
    pub check: String,
    /// The severity.
    pub level: Level,
    /// The observation.
    pub what: String,
    /// The remedy. Empty if no action is needed.
    pub todo: String,
}

impl Finding {
    /// A check that passed.
    pub fn ok(check: &str, what: impl Into<String>) -> Finding {
        Finding { check: check.into(), level: Level::Ok, what: what.into(), todo: String::new() }
    }

    /// A problem and its remedy.
    pub fn bad(check: &str, level: Level, what: impl Into<String>, todo: impl Into<String>) -> Finding {
        Finding { check: check.into(), level, what: what.into(), todo: todo.into() }
    }
}

/// The check under which a node warns that its audio is at risk. The cluster's status shows that warning too.
pub const AUDIO_CHECK: &str = "audio";
/// The check under which a node warns that it refuses calls. The cluster's status shows that warning too.
pub const OVERLOAD_CHECK: &str = "overload";

/// Problems reported by other parts of the node, by check name.
#[derive(Debug, Default)]
pub(crate) struct Warnings(Mutex<BTreeMap<&'static str, Finding>>);

impl Warnings {
    /// See `Cluster::warn`.
    pub(crate) fn set(&self, check: &'static str, faults: &[String], todo: &str) {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        match faults.is_empty() {
            true => all.remove(check),
            false => all.insert(check, Finding::bad(check, Level::Warning, faults.join("; "), todo)),
        };
    }

    /// See `Cluster::confirm`.
    pub(crate) fn confirm(&self, check: &'static str, what: String) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).insert(check, Finding::ok(check, what));
    }

    /// The text of a check's warning, while it is raised.
    pub(crate) fn text_of(&self, check: &str) -> Option<String> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).get(check).map(|found| found.what.clone())
    }

    fn all(&self) -> Vec<Finding> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).values().cloned().collect()
    }
}

/// The clock skew that NTP should stay within, even in poor conditions.
const CLOCK_GOOD_MS: u64 = 500;
/// Beyond this skew, a node's clock is not trusted when cluster time is stepped.
const CLOCK_BAD_MS: u64 = 2_000;

impl Node {
    /// See `Cluster::doctor`.
    pub(crate) async fn doctor(&self) -> Vec<Finding> {
        let view = self.shared.view.load_full();
        let peers: Vec<NodeRecord> =
            view.nodes.records().values().filter(|record| record.id != self.id()).cloned().collect();
        let probes = peers.iter().map(|peer| async move { (peer, self.probe(peer.id).await) });
        let answers = futures_util::future::join_all(probes).await;
        let status = self.status().await;
        let (leader, nodes) = (status.leader.as_deref(), peers.len() + 1);
        let mut found = vec![quorum(status.quorum, leader, status.survives.any_one_node, nodes)];
        found.extend(sites::findings(&status));
        found.extend(
            answers
                .iter()
                .map(|(peer, answer)| reachability(peer, answer.as_ref(), self.peers.tls_error(peer.id))),
        );
        let is_in_step = self.shared.now().0.abs_diff(wall_ms()) <= CLOCK_BAD_MS;
        found.push(clock(&clock_offsets(&answers), is_in_step));
        found.push(cluster_time(self.shared.now().0, wall_ms(), status.quorum));
        found.push(versions(&self.record.version, &answers, view.apply_version, self.version_hold.is_held()));
        found.push(self.lease_finding());
        found.extend(self.fast_detection_finding());
        found.extend(super::survival::finding(&view));
        found.extend(non_voting(&status.nodes));
        found.push(self.reconciliation.finding());
        found.extend(super::bank::finding(&view));
        found.extend(super::older_invoices::finding(&view));
        found.push(carriers(&view));
        found.extend(calendars(&view));
        found.extend(integrations(&view));
        found.push(emergency_calls(&view));
        found.push(alert_delivery(&view));
        found.extend(super::stir::findings(&view, self.shared.now()));
        found.extend(super::object_stores::findings(&view, self.shared.now()));
        found.extend(self.warnings.all());
        found.extend(self.shared.refused().map(|why| {
            let todo = "the node retries automatically: see deploy/runbooks/node-lost.md, step 4";
            Finding::bad("membership", Level::Failure, format!("the cluster refuses this node: {why}"), todo)
        }));
        found.extend(forks(self.identity.generation, self.identity.fork, &self.other_forks()));
        found.extend(status.recovery.original.as_ref().and_then(drill));
        found.extend(lost_records(&status.recovery.lost_records));
        found.push(certificate(self.secrets.current().certificate.until_s, wall_s()));
        found.push(self.encryption_finding());
        for record in peers.iter().chain([&self.record]) {
            found.push(resolves(&record.name, &record.cluster_address).await);
        }
        if !self.is_witness() {
            found.push(resolves("phones", &with_sip_port(&self.record.sip_advertise)).await);
            found.push(advertised(&self.record, &peers));
        }
        found.extend(machine::check(self.data.clone()).await);
        found.extend(of_alerts(&status.alerts));
        found
    }

    /// `None` without the setting.
    fn fast_detection_finding(&self) -> Option<Finding> {
        const CHECK: &str = "fast detection";
        (self.timing.has_fast_detection && !self.is_witness()).then(|| match self.wanted_observers() {
            Some(_) => Finding::ok(CHECK, "two other voters observe this node"),
            None if !self.has_successor_at_site() => {
                Finding::ok(CHECK, "it has no effect without three voters, and a second full one at this site")
            }
            None => Finding::bad(
                CHECK,
                Level::Warning,
                "it has no effect here: it needs two other voters that are up, and one of them a full node at this site",
                "bring them back",
            ),
        })
    }

    /// Whether fast detection has its observers while all voters are up.
    fn has_successor_at_site(&self) -> bool {
        let (view, membership) = (self.shared.view.load(), self.shared.membership.load());
        let others = Vec::from_iter(
            membership.membership().voter_ids().map(tandem_state::NodeId).filter(|id| *id != self.id()),
        );
        let is_successor =
            |other: &NodeRecord| other.site == self.record.site && other.role == tandem_state::Role::Full;
        others.len() >= 2 && others.iter().filter_map(|id| view.nodes.records().get(id)).any(is_successor)
    }

    fn lease_finding(&self) -> Finding {
        let lease = self.lease();
        match lease.holds() {
            true => Finding::ok("lease", format!("valid for {} ms", lease.remaining().as_millis())),
            false => Finding::bad(
                "lease",
                Level::Failure,
                match self.is_surviving() {
                    true => "this node holds no lease, and connects calls in survival mode",
                    false => "this node holds no lease: it answers new calls and registrations with 503",
                },
                "the node must reach a quorum: check the other findings and the network between the nodes",
            ),
        }
    }
}

/// The first alerts of each kind on which an operator has to act. A tenant's alert does not fail the check.
fn of_alerts(alerts: &[Alert]) -> impl Iterator<Item = Finding> {
    let first = alerts
        .chunk_by(|one, next| one.kind == next.kind)
        .flat_map(|of_kind| of_kind.iter().filter(|alert| alert.is_for_operators()).take(NAMED_MAX));
    first.map(|alert| {
        let fails = alert.severity == AlertSeverity::Critical && alert.tenant.is_none();
        let todo = format!("see `tandem runbook {}`", alert.kind.declaration().runbook);
        Finding::bad(
            alert.kind.name(),
            if fails { Level::Failure } else { Level::Warning },
            &alert.message,
            todo,
        )
    })
}

fn quorum(has_quorum: bool, leader: Option<&str>, survives_any_one: bool, nodes: usize) -> Finding {
    match (has_quorum, leader) {
        (true, Some(leader)) if survives_any_one => {
            Finding::ok("quorum", format!("{leader} is leader; any one node may fail"))
        }
        (true, Some(leader)) => Finding::bad(
            "quorum",
            Level::Warning,
            format!("{leader} is leader, but the next loss may stop the cluster"),
            if nodes < 3 {
                "a cluster needs three nodes to survive a failure: to add one, see docs/guide/install.md"
            } else {
                "bring the missing voters back, or add one: `tandem cluster status`, deploy/runbooks/node-lost.md"
            },
        ),
        _ => Finding::bad(
            "quorum",
            Level::Failure,
            "no leader has a quorum: changes are refused, and so are new calls outside survival mode",
            "start the nodes that are down, never on an empty data directory: deploy/runbooks/quorum-lost.md",
        ),
    }
}

/// Names the nodes that do not count towards the quorum. `None` if there are none.
fn non_voting(nodes: &[NodeStatus]) -> Option<Finding> {
    let voters = nodes.iter().filter(|node| !node.non_voting).count();
    let others = nodes.iter().filter(|node| node.non_voting && node.state != MemberState::Joining);
    let names: Vec<&str> = others.map(|node| node.name.as_str()).collect();
    let what = format!("{voters} of {} nodes vote; non-voting: {}", nodes.len(), names.join(", "));
    (!names.is_empty()).then(|| Finding::ok("voters", what))
}

/// `None` if no quorum was forced and no other fork is running.
pub(crate) fn forks(generation: u64, own: Fork, others: &[(String, Fork)]) -> Option<Finding> {
    let (check, here) = ("forks", format!("generation {generation}, fork {own}"));
    let named: Vec<String> = others.iter().map(|(name, fork)| format!("{name} (fork {fork})")).collect();
    if others.is_empty() {
        return (own != Fork::default()).then(|| Finding::ok(check, format!("{here}; no other fork seen")));
    }
    Some(Finding::bad(
        check,
        Level::Failure,
        format!("{here}; {} runs as a separate cluster", named.join(", ")),
        "two survivors were forced apart: shut one down permanently; see deploy/runbooks/quorum-lost.md",
    ))
}

fn drill(original: &crate::Original) -> Option<Finding> {
    let what = format!(
        "this copy of cluster {} does nothing outside: no trunk, mail, webhook, feed or payment",
        original.cluster
    );
    let todo = "to put it into service, stop the original, and run `tandem cluster drill --end`";
    (original.hold == crate::Hold::Drill).then(|| Finding::bad("restore drill", Level::Warning, what, todo))
}

/// An operator has accepted the loss, and nothing is left to do.
fn lost_records(lost: &[crate::archive::LostRecords]) -> Option<Finding> {
    let mut named: Vec<String> = lost.iter().take(NAMED_MAX).map(ToString::to_string).collect();
    // Two recoveries can give up the same run.
    named.dedup();
    let more = if lost.len() > NAMED_MAX { ", and more" } else { "" };
    (!lost.is_empty())
        .then(|| Finding::ok("lost history", format!("a recovery has given up {}{more}", named.join(", "))))
}

fn reachability(peer: &NodeRecord, answer: Option<&PeerProbe>, tls_error: Option<String>) -> Finding {
    let check = format!("port to {}", peer.name);
    match (answer, tls_error) {
        (Some(answer), _) => Finding::ok(
            &check,
            format!("{} answers in {:.1} ms", peer.cluster_address, answer.rtt.as_secs_f64() * 1e3),
        ),
        (None, Some(why)) => Finding::bad(
            &check,
            Level::Failure,
            format!("TLS with {} fails: {why}", peer.cluster_address),
            "check the clocks of both machines, and that the address is this node's",
        ),
        (None, None) => Finding::bad(
            &check,
            Level::Failure,
            format!("{} does not answer", peer.cluster_address),
            "is the node running, and does the firewall allow TCP to this port?",
        ),
    }
}

/// How far each peer's clock is ahead of this node's.
fn clock_offsets(answers: &[(&NodeRecord, Option<PeerProbe>)]) -> Vec<(String, i64)> {
    answers.iter().filter_map(|(peer, answer)| Some((peer.name.clone(), answer.as_ref()?.ahead_ms))).collect()
}

/// `is_in_step`: this node's clock agrees with cluster time, so the peer's clock is the one that fails.
fn clock(peers: &[(String, i64)], is_in_step: bool) -> Finding {
    let off = |(name, ahead_ms): &(String, i64)| (ahead_ms.unsigned_abs(), name.clone());
    let Some((worst_ms, name)) = peers.iter().map(off).max() else {
        return Finding::ok("clock", "no peer to compare with");
    };
    let what = format!("{worst_ms} ms off {name}'s clock");
    let todo = "run chrony or systemd-timesyncd on every node; billing uses the leader's clock";
    match worst_ms {
        0..=CLOCK_GOOD_MS => Finding::ok("clock", format!("within {worst_ms} ms of every peer")),
        ms if ms <= CLOCK_BAD_MS || is_in_step => Finding::bad("clock", Level::Warning, what, todo),
        _ => Finding::bad("clock", Level::Failure, what, todo),
    }
}

fn cluster_time(cluster_ms: u64, wall_ms: u64, has_quorum: bool) -> Finding {
    match cluster_ms.abs_diff(wall_ms) {
        // After a cold start, cluster time lacks the downtime until a leader adds it.
        _ if !has_quorum => Finding::ok("cluster time", "not checked without a quorum"),
        ms if ms <= CLOCK_BAD_MS => Finding::ok("cluster time", format!("{ms} ms off this node's clock")),
        ms => Finding::bad(
            "cluster time",
            Level::Warning,
            format!("{ms} ms off this node's clock"),
            "correct all clocks, then run `tandem cluster time --set`: deploy/runbooks/clock-wrong.md",
        ),
    }
}

fn versions(
    own: &str,
    answers: &[(&NodeRecord, Option<PeerProbe>)],
    in_force: u16,
    is_held: bool,
) -> Finding {
    let others =
        answers.iter().filter_map(|(peer, answer)| Some((&peer.name, &answer.as_ref()?.pong.version)));
    let mismatched: Vec<String> = others
        .filter(|(_, version)| *version != own)
        .map(|(name, version)| format!("{name} runs {version}"))
        .collect();
    if mismatched.is_empty() && in_force == version::newest() {
        let held = if is_held { ", and held" } else { "" };
        return Finding::ok(
            "versions",
            format!("all run {own}, state machine version {in_force} is active{held}"),
        );
    }
    let what = match mismatched.is_empty() {
        true => format!("state machine version {in_force} is active, this release has {}", version::newest()),
        false => format!("this node runs {own}, {}", mismatched.join(", ")),
    };
    let holds =
        |(_, answer): &(_, Option<PeerProbe>)| answer.as_ref().is_some_and(|one| one.pong.holds_version);
    let todo = match is_held || answers.iter().any(holds) {
        true => "the version is held: once you keep this release, run `tandem cluster version --raise`",
        false => "finish the upgrade: the new version is activated once every node runs and supports it",
    };
    Finding::bad("versions", Level::Warning, what, todo)
}

/// Lists the trunks that were automatically demoted for poor quality.
fn carriers(view: &State) -> Finding {
    let describe = |(trunk, demotion): (&str, Demotion)| format!("{trunk} {}", demotion.why.as_text());
    let all: Vec<String> = view.trunks.demoted().map(describe).collect();
    if all.is_empty() {
        return Finding::ok("carriers", "no trunk is demoted");
    }
    let todo = "contact the carrier; other trunks are preferred until this one is retried automatically";
    Finding::bad("carriers", Level::Warning, all.join(", "), todo)
}

/// The most calendars or other systems that a finding names.
const NAMED_MAX: usize = 5;

/// Lists the extensions whose calendars cannot be read, if there are any.
fn calendars(view: &State) -> Option<Finding> {
    let failures = view.config().extensions.iter().filter_map(|((tenant, number), one)| {
        let why = one.calendar.as_deref()?.failure()?;
        Some(format!("{}/{number} ({why})", view.tenant(*tenant)?.name))
    });
    let mut all: Vec<String> = failures.collect();
    let count = all.len();
    all.truncate(NAMED_MAX);
    let todo = "correct each extension's `calendar`, or add the server's network to `inner_networks`";
    let what = format!("{count} cannot be read: {}", all.join(", "));
    (count > 0).then(|| Finding::bad("calendars", Level::Warning, what, todo))
}

/// Lists the other systems whose last exchange failed, if there are any. The provider's own come first.
fn integrations(view: &State) -> Option<Finding> {
    let errors = view.counterparts.errors();
    let named = errors.iter().take(NAMED_MAX).map(|(of, error)| {
        let tenant = view.tenant(of.tenant).map(|tenant| format!("{}/", tenant.name)).unwrap_or_default();
        format!("{} {tenant}{} ({})", of.kind.noun(), of.key, error.text)
    });
    let what = format!("{} failing: {}", errors.len(), named.collect::<Vec<_>>().join(", "));
    let todo = "check the other system and its settings; the console's alerts list them all";
    (!errors.is_empty()).then(|| Finding::bad("integrations", Level::Warning, what, todo))
}

fn alert_delivery(view: &State) -> Finding {
    let is_mailed = view.all_of::<MailRelay>(TenantId::PROVIDER).next().is_some()
        && view.all_of::<User>(TenantId::PROVIDER).any(|user| user.role == UserRole::Operator);
    let is_posted =
        view.all_of::<Webhook>(TenantId::PROVIDER).any(|hook| !hook.paused && hook.wants("alert.raised"));
    if is_mailed || is_posted {
        return Finding::ok("alert delivery", "alerts go out by e-mail or webhook");
    }
    let todo = "unless Prometheus pages you, add a mail relay and an operator, or a webhook: docs/operations/monitoring.md";
    Finding::bad("alert delivery", Level::Warning, "alerts reach nobody by e-mail or webhook", todo)
}

fn emergency_calls(view: &State) -> Finding {
    let tenants = view.index().by_name.values();
    let all: Vec<String> = tenants
        .flat_map(|tenant| tandem_state::emergency::setup::warnings(view, *tenant))
        .map(|one| one.text)
        .collect();
    if all.is_empty() {
        return Finding::ok("emergency calls", "every tenant has emergency numbers, a location and a trunk");
    }
    let more =
        if all.len() > NAMED_MAX { format!("; and {} more", all.len() - NAMED_MAX) } else { String::new() };
    let what = all.into_iter().take(NAMED_MAX).collect::<Vec<_>>().join("; ") + &more;
    Finding::bad("emergency calls", Level::Warning, what, "see docs/guide/emergency-calls.md")
}

/// The certificate is renewed automatically when a third of its lifetime, 30 days, is left.
pub(crate) fn certificate(until_s: u64, now_s: u64) -> Finding {
    if let Some(ago_s) = now_s.checked_sub(until_s) {
        let what = format!(
            "the cluster certificate, for traffic between nodes, expired {} days ago",
            ago_s / 86_400
        );
        let todo = "check the clock; then restart a full node, but remove a witness and join it again: see `tandem \
                    runbook certificate-expiring`";
        return Finding::bad("certificate", Level::Failure, what, todo);
    }
    let days = until_s.saturating_sub(now_s) / 86_400;
    let what = format!("the cluster certificate, for traffic between nodes, is valid for {days} more days");
    let todo = "automatic renewal failed: see the node's log; a witness needs a reachable full node";
    match days {
        0..3 => Finding::bad("certificate", Level::Failure, what, todo),
        3..25 => Finding::bad("certificate", Level::Warning, what, todo),
        _ => Finding::ok("certificate", what),
    }
}

fn with_sip_port(host: &str) -> String {
    if host.parse::<std::net::Ipv6Addr>().is_ok() { format!("[{host}]:5060") } else { format!("{host}:5060") }
}

async fn resolves(owner: &str, address: &str) -> Finding {
    let check = format!("name of {owner}");
    match tokio::time::timeout(Duration::from_secs(3), tokio::net::lookup_host(address)).await {
        Ok(Ok(mut found)) => match found.next() {
            Some(_) => Finding::ok(&check, address),
            None => {
                Finding::bad(&check, Level::Failure, format!("{address} has no address"), "add it to the DNS")
            }
        },
        Ok(Err(error)) => Finding::bad(
            &check,
            Level::Failure,
            format!("{address}: {error}"),
            "check /etc/resolv.conf and the DNS server",
        ),
        Err(_) => Finding::bad(
            &check,
            Level::Failure,
            format!("{address}: no answer in 3 s"),
            "the DNS server does not answer: a node must be able to start without DNS",
        ),
    }
}

/// Phones on other hosts cannot reach a loopback address.
fn advertised(own: &NodeRecord, peers: &[NodeRecord]) -> Finding {
    let is_local = |address: &str| {
        address.starts_with("127.") || address.starts_with("localhost") || address.starts_with("[::1]")
    };
    let all_local = peers.iter().all(|peer| is_local(&peer.cluster_address));
    if is_local(&own.sip_advertise) && !all_local {
        return Finding::bad(
            "sip.advertise",
            Level::Failure,
            format!("the advertised address {} is a loopback address", own.sip_advertise),
            "set sip.advertise to the address at which phones reach this node",
        );
    }
    Finding::ok("sip.advertise", own.sip_advertise.clone())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_small_cluster_is_told_to_grow_and_an_ipv6_address_has_brackets() {
        assert!(quorum(true, Some("n1"), false, 1).todo.starts_with("a cluster needs three nodes"));
        assert!(quorum(true, Some("n1"), false, 3).todo.starts_with("bring the missing voters back"));
        assert_eq!(
            ["2001:db8::11", "192.0.2.1"].map(with_sip_port),
            ["[2001:db8::11]:5060", "192.0.2.1:5060"]
        );
    }

    fn levels(findings: impl IntoIterator<Item = Finding>) -> Vec<Level> {
        findings.into_iter().map(|finding| finding.level).collect()
    }

    #[test]
    fn the_clock_check_uses_the_largest_skew() {
        let peers = |ms| [("n2".to_owned(), 0), ("n3".to_owned(), ms)];
        assert_eq!(
            levels([-400, 1_000, -3_000].map(|ms| clock(&peers(ms), false))),
            [Level::Ok, Level::Warning, Level::Failure]
        );
        let in_step = clock(&peers(-3_000), true);
        assert_eq!((in_step.level, in_step.what.as_str()), (Level::Warning, "3000 ms off n3's clock"));
        assert_eq!(clock(&[], true).level, Level::Ok);
    }

    #[test]
    fn an_unrenewed_certificate_is_reported_before_it_expires() {
        let day = 86_400;
        assert_eq!(
            levels([89, 24, 2].map(|days| certificate(1_000 + days * day, 1_000))),
            [Level::Ok, Level::Warning, Level::Failure]
        );
        assert_eq!(certificate(5, 1_000).level, Level::Failure);
        assert!(certificate(day, 311 * day).what.ends_with("expired 310 days ago"));
    }

    #[test]
    fn a_cold_start_without_a_quorum_is_no_reason_to_set_the_time() {
        let findings = [false, true].map(|has_quorum| cluster_time(0, 60_000, has_quorum));
        assert_eq!(levels(findings), [Level::Ok, Level::Warning]);
    }

    #[test]
    fn a_quorum_that_cannot_lose_a_node_is_a_warning() {
        assert_eq!(
            levels([
                quorum(true, Some("n1"), true, 3),
                quorum(true, Some("n1"), false, 3),
                quorum(false, None, false, 3)
            ]),
            [Level::Ok, Level::Warning, Level::Failure]
        );
    }

    #[tokio::test]
    async fn an_ip_address_needs_no_dns_and_an_unresolvable_name_is_a_failure() {
        assert_eq!(resolves("n2", "127.0.0.2:7400").await.level, Level::Ok);
        assert_eq!(resolves("n2", "no port").await.level, Level::Failure);
    }
}
