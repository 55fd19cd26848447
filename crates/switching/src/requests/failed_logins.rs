//! Brute-force protection: throttles failed SIP logins, and reports them to the replicated state for troubleshooting
//! and bans.
//!
//! After a few wrong passwords from one host or for one account, only one attempt per second gets a response; the rest
//! are dropped. The replicated state counts failures across nodes and bans a host that persists ([`tandem_state::registrations::Registrations::is_banned`]).
//! Two kinds of sender are exempt, whatever others do:
//! - A registered phone. Neither devices behind the same NAT nor attacks on its account from elsewhere slow it down.
//! - A host that has not yet failed for this account and has tried few accounts. This admits a new phone next to
//!   misconfigured ones, or during a distributed attack.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::net::{IpAddr, SocketAddr};

use tandem_fair_slots::network;
use tandem_state::bounds::BAN_MS;
use tandem_state::{AuthFailureReason, AuthFailureReport, ClusterTime, State, TenantId};

/// Failures per host or account before throttling starts.
const FREE_FAILURES: u32 = 5;
/// While throttled, one attempt per interval gets a response.
const THROTTLE_INTERVAL_MS: u64 = 1_000;
/// A failure count resets after this time without a failure.
const TTL_MS: u64 = 60_000;
/// How many accounts a host may fail for before its new phones are throttled too; an office may have that many
/// misconfigured phones. The count lasts as long as a ban, so a banned host gets no further free attempts.
const ACCOUNTS_MAX: u32 = 50;
/// Each table is cleared when it reaches this size.
const ENTRIES_MAX: usize = 20_000;
/// A phone is reported again after this many failures, or after `REPORT_INTERVAL_MS`.
const REPORT_AFTER_FAILURES: u32 = 5;
const REPORT_INTERVAL_MS: u64 = 10_000;
const REPORTS_PER_SECOND: u32 = 20;

/// A node's failed logins. Unauthenticated input is stored as hashes, to bound memory.
#[derive(Debug, Default)]
pub(crate) struct FailedLogins {
    failure_counts: BTreeMap<u64, FailureCount>,
    refused: BTreeMap<u64, ReportState>,
    /// The start of the current second, and the number of reports in it.
    report_window: (u64, u32),
}

#[derive(Debug, Clone, Copy)]
struct FailureCount {
    failures: u32,
    last_ms: u64,
}

#[derive(Debug, Clone, Copy, Default)]
struct ReportState {
    at_ms: Option<u64>,
    unreported: u32,
}

/// The source address, Call-ID and claimed account of a request.
#[derive(Debug, Clone, Copy)]
pub(crate) struct LoginSource<'a> {
    pub(crate) from: SocketAddr,
    /// The address is that of a listed server for many users, so only the account tells senders apart.
    pub(crate) is_shared: bool,
    pub(crate) call_id: &'a str,
    pub(crate) account: Option<(TenantId, &'a str)>,
}

/// How the sender relates to the account's bindings.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum SourceKind {
    /// A registered phone, recognised by its source port or by the Call-ID of its registration, which only it knows.
    RegisteredPhone,
    /// Another device at the IP address of a registered phone.
    SameHost,
    Unknown,
}

impl LoginSource<'_> {
    fn kind(&self, state: &State) -> SourceKind {
        let Some((tenant, number)) = self.account else { return SourceKind::Unknown };
        let seen =
            state.registrations.bindings_of(tenant, number).map(|binding| &binding.spec).filter_map(|spec| {
                let relayed = crate::endpoint::relay::address_behind(&spec.path);
                let remote = relayed.or(spec.phone_address()).unwrap_or(spec.flow.remote);
                // All phones behind a proxy have its port.
                let has_own_port = !self.is_shared
                    && !matches!(spec.behind, Some(tandem_state::registrations::Behind::Unlisted(_)));
                let is_itself = (has_own_port && remote == self.from) || spec.call_id == self.call_id;
                let is_near = remote.ip() == self.from.ip();
                is_near.then_some(if is_itself { SourceKind::RegisteredPhone } else { SourceKind::SameHost })
            });
        seen.min_by_key(|seen| *seen == SourceKind::SameHost).unwrap_or(SourceKind::Unknown)
    }

    fn host_key(&self) -> u64 {
        hash_of(network(self.from.ip()))
    }

    /// The key for this host and account together.
    fn host_account_key(&self) -> u64 {
        hash_of((self.host_key(), self.account))
    }

    /// The key for the number of accounts that this host has tried.
    fn accounts_key(&self) -> u64 {
        hash_of((self.host_key(), "accounts"))
    }
}

impl FailedLogins {
    /// Whether to drop the request without a response.
    pub(crate) fn is_dropped(
        &self,
        state: &State,
        now: (u64, ClusterTime),
        source: LoginSource<'_>,
        has_credentials: bool,
    ) -> bool {
        if self.is_new(now.0, source) {
            return false;
        }
        let is_throttled = |key| self.is_throttled(now.0, key);
        match source.kind(state) {
            SourceKind::RegisteredPhone => false,
            SourceKind::SameHost => has_credentials && is_throttled(source.host_account_key()),
            SourceKind::Unknown if source.is_shared => {
                has_credentials && is_throttled(source.host_account_key())
            }
            SourceKind::Unknown if state.registrations.is_banned(source.from.ip(), now.1) => true,
            SourceKind::Unknown => {
                has_credentials
                    && (is_throttled(source.host_key())
                        || source.account.is_some_and(|account| is_throttled(hash_of(account))))
            }
        }
    }

    fn is_throttled(&self, now_ms: u64, key: u64) -> bool {
        let failure_count = self.failure_counts.get(&key);
        failure_count.is_some_and(|failure_count| {
            failure_count.failures >= FREE_FAILURES
                && now_ms.saturating_sub(failure_count.last_ms) < THROTTLE_INTERVAL_MS
        })
    }

    /// Whether this host has not yet failed for this account, nor for many others.
    fn is_new(&self, now_ms: u64, source: LoginSource<'_>) -> bool {
        self.failures(now_ms, source.host_account_key(), TTL_MS) == 0
            && self.failures(now_ms, source.accounts_key(), BAN_MS) < ACCOUNTS_MAX
    }

    fn failures(&self, now_ms: u64, key: u64, ttl_ms: u64) -> u32 {
        let failure_count = self
            .failure_counts
            .get(&key)
            .filter(|failure_count| now_ms.saturating_sub(failure_count.last_ms) < ttl_ms);
        failure_count.map_or(0, |failure_count| failure_count.failures)
    }

    /// Records a wrong password.
    pub(crate) fn record_failure(&mut self, now_ms: u64, source: LoginSource<'_>) {
        if self.failure_counts.len() >= ENTRIES_MAX {
            self.failure_counts.clear();
        }
        let is_first = self.failures(now_ms, source.host_account_key(), TTL_MS) == 0;
        let accounts = is_first.then(|| (source.accounts_key(), BAN_MS));
        let account = source.account.map(|account| (hash_of(account), TTL_MS));
        let here = [(source.host_key(), TTL_MS), (source.host_account_key(), TTL_MS)];
        for (key, ttl_ms) in here.into_iter().chain(account).chain(accounts) {
            let failures = self.failures(now_ms, key, ttl_ms).saturating_add(1);
            self.failure_counts.insert(key, FailureCount { failures, last_ms: now_ms });
        }
    }

    /// Records a rejected phone. Returns a report to propose, if one is due.
    pub(crate) fn refused(
        &mut self,
        now_ms: u64,
        (from, user): (IpAddr, String),
        tenant: Option<TenantId>,
        why: AuthFailureReason,
        user_agent: &str,
    ) -> Option<AuthFailureReport> {
        if self.refused.len() >= ENTRIES_MAX {
            self.refused.clear();
        }
        let reports = self.refused.entry(hash_of((from, &user, std::mem::discriminant(&why)))).or_default();
        reports.unreported = reports.unreported.saturating_add(1);
        let is_due = reports.unreported >= REPORT_AFTER_FAILURES
            || reports.at_ms.is_none_or(|at_ms| now_ms.saturating_sub(at_ms) >= REPORT_INTERVAL_MS);
        if now_ms.saturating_sub(self.report_window.0) >= 1_000 {
            self.report_window = (now_ms, 0);
        }
        if !is_due || self.report_window.1 >= REPORTS_PER_SECOND {
            return None;
        }
        self.report_window.1 += 1;
        let count = std::mem::take(&mut reports.unreported);
        reports.at_ms = Some(now_ms);
        Some(AuthFailureReport { from, user, tenant, why, user_agent: user_agent.to_owned(), count })
    }
}

pub(super) fn hash_of(what: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    what.hash(&mut hasher);
    hasher.finish()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture;
    use tandem_state::{Command, NodeEpoch};

    fn source(host: u8, account: &str) -> LoginSource<'_> {
        LoginSource {
            from: ([192, 0, 2, host], 5060).into(),
            is_shared: false,
            call_id: "x",
            account: Some((TenantId(1), account)),
        }
    }

    fn is_dropped(failed_logins: &FailedLogins, state: &State, ms: u64, source: LoginSource<'_>) -> bool {
        failed_logins.is_dropped(state, (ms, ClusterTime(ms)), source, true)
    }

    #[test]
    fn a_brute_force_attack_gets_one_response_per_second() {
        let (state, mut failed_logins) = (fixture::state(), FailedLogins::default());
        let (mut answered, mut last_ms) = (0, 0);
        for tried in 0..1_800 {
            let now_ms = tried * 1_000 / 180;
            if !is_dropped(&failed_logins, &state, now_ms, source(7, "101")) {
                (answered, last_ms) = (answered + 1, now_ms);
                failed_logins.record_failure(now_ms, source(7, "101"));
            }
        }
        assert!((10..=u64::from(FREE_FAILURES) + 10).contains(&answered), "{answered} in ten seconds");
        let is_dropped =
            |failed_logins: &FailedLogins, source| is_dropped(failed_logins, &state, last_ms + 100, source);
        assert!(!is_dropped(&failed_logins, source(7, "102")), "another phone on the same host");
        assert!(!is_dropped(&failed_logins, source(8, "101")), "the account's owner on another host");
        assert!(!is_dropped(&failed_logins, source(8, "102")), "an unrelated phone");
        failed_logins.record_failure(last_ms, source(8, "101"));
        assert!(is_dropped(&failed_logins, source(8, "101")), "a second attacking host");
        assert!(
            !failed_logins.is_dropped(&state, (last_ms + 100, ClusterTime(0)), source(7, "101"), false),
            "a request without credentials is still challenged"
        );
    }

    #[test]
    fn password_spraying_is_throttled_at_the_account_limit() {
        let (state, mut failed_logins) = (fixture::state(), FailedLogins::default());
        let numbers: Vec<String> = (0..1_800).map(|number: u32| number.to_string()).collect();
        let mut answered = 0;
        for (number, ms) in numbers.iter().zip((0..).step_by(5)) {
            if !is_dropped(&failed_logins, &state, ms, source(7, number)) {
                answered += 1;
                failed_logins.record_failure(ms, source(7, number));
            }
        }
        assert!((ACCOUNTS_MAX..ACCOUNTS_MAX + 10).contains(&answered), "{answered} in nine seconds");
        let minutes = |count: u64| count * 60_000;
        assert!(!failed_logins.is_new(minutes(10), source(7, "new")), "the count lasts as long as a ban");
        assert!(failed_logins.is_new(minutes(16), source(7, "new")));
    }

    #[test]
    fn an_attacker_at_a_phones_address_is_throttled_and_the_phone_is_not() {
        let (mut state, mut failed_logins) = (fixture::state(), FailedLogins::default());
        let spec = fixture::binding();
        let bind = Command::Bind { node_epoch: NodeEpoch(1), binding: spec.clone(), replaces: None };
        fixture::apply(&mut state, 1_000, bind);
        let at = |port, call_id| {
            let from = SocketAddr::new(spec.flow.remote.ip(), port);
            LoginSource { from, is_shared: false, call_id, account: Some((TenantId(1), "101")) }
        };
        for _ in 0..FREE_FAILURES {
            assert!(!is_dropped(&failed_logins, &state, 1_000, at(9, "x")));
            failed_logins.record_failure(1_000, at(9, "x"));
        }
        assert!(is_dropped(&failed_logins, &state, 1_000, at(9, "x")));
        assert!(
            !is_dropped(&failed_logins, &state, 1_000, at(spec.flow.remote.port(), "x")),
            "recognised by its port"
        );
        assert!(
            !is_dropped(&failed_logins, &state, 1_000, at(9, &spec.call_id)),
            "recognised by its Call-ID"
        );
    }

    #[test]
    fn a_rejected_phone_is_reported_at_once_and_then_at_intervals() {
        let mut failed_logins = FailedLogins::default();
        let mut refused = |ms, host: u32| {
            let source = (IpAddr::from(host.to_be_bytes()), "101@pbx".to_owned());
            failed_logins
                .refused(ms, source, None, AuthFailureReason::UnknownDomain, "")
                .map(|phone| phone.count)
        };
        assert_eq!([0, 1, 2, 3, 4, 5].map(|ms| refused(ms, 1)), [Some(1), None, None, None, None, Some(5)]);
        assert_eq!(refused(5_000, 1), None);
        assert_eq!(refused(10_005, 1), Some(2));
        let reports = (0..1_000).filter_map(|host| refused(20_000, 100 + host)).count();
        assert_eq!(reports, REPORTS_PER_SECOND as usize, "a flood does not fill the Raft log");
    }
}
