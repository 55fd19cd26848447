//! Records failed SIP authentications for troubleshooting, and bans brute-forcing hosts on all nodes.

use std::net::IpAddr;

use tandem_callflow::reason;
use tandem_fair_slots::{format_network, network};

use crate::apply::{ApplyStep, Publication};
use crate::bounds::*;
use crate::config::Common;
use crate::event::EventKind;
use crate::ids::*;
use crate::nodes::Nodes;
use crate::outcome::{Outcome, Refusal, Reply};
use crate::registrations::{AuthFailure, AuthFailureKey, AuthFailureReport, FailingHost, Registrations};

/// The window in which failed logins count towards [`FAILED_LOGINS_MAX`].
const MINUTE_MS: u64 = 60_000;

impl Registrations {
    pub(crate) fn record_auth_failures(
        &mut self,
        common: &Common,
        nodes: &Nodes,
        step: &mut ApplyStep<'_>,
        node_epoch: NodeEpoch,
        phones: &[AuthFailureReport],
    ) -> Outcome {
        let node = nodes.acting_node(step, node_epoch)?.id;
        if phones.len() > AUTH_FAILURES_PER_COMMAND_MAX {
            return Err(invalid("phones", reason!(BadList, "are more than {AUTH_FAILURES_PER_COMMAND_MAX}")));
        }
        for phone in phones {
            self.record_auth_failure(common, step, node, phone);
        }
        Ok(Reply::Done)
    }

    fn record_auth_failure(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        node: NodeId,
        report: &AuthFailureReport,
    ) {
        let phone = AuthFailureReport {
            user: truncate(&report.user, URI_MAX).to_owned(),
            user_agent: truncate(&report.user_agent, USER_AGENT_MAX).to_owned(),
            tenant: report.tenant.filter(|tenant| common.tenant(*tenant).is_some()),
            ..report.clone()
        };
        let (row, now) = ((phone.from, phone.user.clone()), step.now);
        let former = self.failures.get(&row);
        if former.is_none_or(|former| now.since_ms(former.last) >= AUTH_FAILURE_EVENT_GAP_MS) {
            step.event(phone.tenant, EventKind::AuthFailed(Box::new(phone.clone())));
        }
        let (since, count) = former.map_or((now, 0), |former| (former.since, former.report.count));
        let is_new = former.is_none();
        if phone.why.is_guess() && crate::config::SipProxy::at(common, phone.from).is_none() {
            self.count_failed_logins(step, phone.from, phone.count);
        }
        if is_new && self.failures.len() >= AUTH_FAILURES_MAX {
            self.evict_oldest_auth_failures();
        }
        let report = AuthFailureReport { count: count.saturating_add(phone.count), ..phone };
        self.failures.insert(row, AuthFailure { report, node, since, last: now });
    }

    fn count_failed_logins(&mut self, step: &mut ApplyStep<'_>, from: IpAddr, count: u32) {
        let (now, host) = (step.now, network(from));
        let known =
            self.failing_hosts.get(&host).copied().filter(|known| now.since_ms(known.since) < MINUTE_MS);
        let banned_until = self.failing_hosts.get(&host).map_or(ClusterTime(0), |known| known.banned_until);
        let begun = FailingHost { failed_logins: 0, since: now, banned_until };
        let mut failing_host = known.unwrap_or(begun);
        failing_host.failed_logins = failing_host.failed_logins.saturating_add(count);
        if failing_host.failed_logins >= FAILED_LOGINS_MAX {
            if failing_host.banned_until <= now {
                step.event(None, EventKind::BanAdded(host));
            }
            failing_host.banned_until = now.plus_ms(BAN_MS);
        }
        if self.failing_hosts.len() < AUTH_FAILURES_MAX || self.failing_hosts.contains_key(&host) {
            self.failing_hosts.insert(host, failing_host);
        }
    }

    /// Evicts the oldest tenth of the rows at once, because each eviction scans the whole table.
    fn evict_oldest_auth_failures(&mut self) {
        let mut all: Vec<(ClusterTime, AuthFailureKey)> =
            self.failures.iter().map(|(row, refused)| (refused.last, row.clone())).collect();
        all.sort_unstable();
        for (_, row) in all.iter().take(AUTH_FAILURES_MAX / 10) {
            self.failures.remove(row);
        }
    }

    pub(crate) fn expire_auth_failures(&mut self, step: &mut ApplyStep<'_>) {
        let now = step.now;
        let over: Vec<(IpAddr, bool)> = (self.failing_hosts.iter())
            .filter(|(_, known)| known.banned_until <= now && now.since_ms(known.since) >= MINUTE_MS)
            .map(|(host, known)| (*host, known.banned_until > ClusterTime(0)))
            .collect();
        for (host, was_banned) in over {
            self.failing_hosts.remove(&host);
            if was_banned {
                step.event(None, EventKind::BanLifted(host));
            }
        }
        let is_old = |refused: &AuthFailure| now.since_ms(refused.last) >= AUTH_FAILURE_KEPT_MS;
        let old: Vec<AuthFailureKey> =
            self.failures.iter().filter(|(_, one)| is_old(one)).map(|(row, _)| row.clone()).collect();
        for row in old {
            self.failures.remove(&row);
        }
    }

    pub(crate) fn lift_ban(&mut self, step: &mut ApplyStep<'_>, address: IpAddr) -> Outcome {
        if !self.is_banned(address, step.now) {
            return Err(Refusal::NoSuch(format!("ban of {address}")));
        }
        let host = network(address);
        self.failing_hosts.remove(&host);
        step.event(None, EventKind::BanLifted(host));
        step.effects.push(Publication::Audit(format!("lift ban {}", format_network(host))));
        Ok(Reply::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::command::Command;
    use crate::config::{ConfigChange, DialRules, Limits, Tenant};
    use crate::fixture::*;
    use crate::registrations::AuthFailureReason;
    use crate::tables::State;

    fn phone(host: u8, user: &str, why: AuthFailureReason, count: u32) -> AuthFailureReport {
        let (tenant, user_agent) = (Some(TenantId(1)), "x".repeat(500));
        AuthFailureReport {
            from: [192, 0, 2, host].into(),
            user: user.into(),
            tenant,
            why,
            user_agent,
            count,
        }
    }

    fn ready() -> State {
        let mut state = started();
        state.common.apply_version = crate::tables::NEWEST_APPLY_VERSION;
        state
    }

    fn refuse(state: &mut State, stamp: u64, phones: Vec<AuthFailureReport>) -> Vec<&'static str> {
        let seq = state.position + 100;
        let refused = Command::ReportAuthFailures { node_epoch: NodeEpoch(1), phones };
        let applied = run_at(state, stamp, propose(1, seq, refused));
        assert_eq!(applied.outcomes, [Ok(Reply::Done)]);
        applied.events.iter().map(|event| event.kind.name()).collect()
    }

    #[test]
    fn an_auth_failure_emits_one_event_and_is_listed_with_its_count() {
        let mut state = ready();
        let lost = || vec![phone(7, "101@pbx.local", AuthFailureReason::UnknownDomain, 2)];
        assert_eq!(refuse(&mut state, 2_000, lost()), ["registration.refused"]);
        assert_eq!(refuse(&mut state, 5_000, lost()), [""; 0]);
        let shown = state.registrations.failures.values().next().unwrap();
        assert_eq!(
            (shown.report.count, shown.since, shown.last),
            (4, ClusterTime(2_000), ClusterTime(5_000))
        );
        assert_eq!(shown.report.user_agent.len(), USER_AGENT_MAX);
        assert!(state.registrations.failing_hosts.is_empty(), "an unknown domain is not a failed login");
        run_at(&mut state, 5_000 + AUTH_FAILURE_KEPT_MS, propose(1, 900, Command::Tick));
        assert!(state.registrations.failures.is_empty());
    }

    #[test]
    fn a_denied_phone_is_listed_but_never_gets_its_site_banned() {
        let mut state = ready();
        let denied = phone(7, "101@acme.example", AuthFailureReason::PhoneDenied, FAILED_LOGINS_MAX);
        assert_eq!(refuse(&mut state, 2_000, vec![denied]), ["registration.refused"]);
        assert_eq!(state.registrations.failures.len(), 1);
        assert!(!state.registrations.is_banned([192, 0, 2, 7].into(), state.time));
    }

    #[test]
    fn a_brute_forcing_host_is_banned_until_expiry_or_an_operator_lifts_the_ban() {
        let mut state = ready();
        let host: IpAddr = [192, 0, 2, 7].into();
        let wrong = |count| vec![phone(7, "101@acme.example", AuthFailureReason::WrongPassword, count)];
        refuse(&mut state, 2_000, wrong(FAILED_LOGINS_MAX - 1));
        refuse(&mut state, 63_000, wrong(FAILED_LOGINS_MAX - 1));
        assert!(!state.registrations.is_banned(host, state.time), "the failures were in different minutes");
        assert_eq!(refuse(&mut state, 64_000, wrong(1)), ["ban.added"]);
        assert!(
            state.registrations.is_banned(host, state.time)
                && !state.registrations.is_banned([192, 0, 2, 8].into(), state.time)
        );
        let lift = |seq| propose(1, seq, Command::LiftBan { address: host });
        assert_eq!(run(&mut state, lift(900)).events[0].kind.name(), "ban.lifted");
        assert!(matches!(run(&mut state, lift(901)).outcomes[0], Err(Refusal::NoSuch(_))));
        refuse(&mut state, 65_000, wrong(FAILED_LOGINS_MAX));
        let over = run_at(&mut state, 65_000 + BAN_MS, propose(1, 902, Command::Tick));
        assert_eq!(over.events[0].kind.name(), "ban.lifted");
    }

    #[test]
    fn an_ipv6_host_is_banned_with_its_whole_64() {
        let mut state = ready();
        let from = |address: &str| address.parse::<IpAddr>().unwrap();
        for (tried, last) in (0..FAILED_LOGINS_MAX).zip(1..) {
            let wrong = phone(7, "101@acme.example", AuthFailureReason::WrongPassword, 1);
            let from = from(&format!("2001:db8:0:1::{last:x}"));
            refuse(&mut state, 2_000 + u64::from(tried), vec![AuthFailureReport { from, ..wrong }]);
        }
        assert_eq!(state.registrations.failing_hosts.len(), 1);
        assert!(state.registrations.is_banned(from("2001:db8:0:1:ffff::1"), state.time));
        assert!(!state.registrations.is_banned(from("2001:db8:0:2::1"), state.time));
        let lift = Command::LiftBan { address: from("2001:db8:0:1::9") };
        assert_eq!(run(&mut state, propose(1, 900, lift)).events[0].kind.name(), "ban.lifted");
        assert!(!state.registrations.is_banned(from("2001:db8:0:1::1"), state.time));
    }

    #[test]
    fn a_flood_of_user_names_is_bounded_and_the_newest_rows_stay() {
        let mut state = ready();
        for batch in 0..(AUTH_FAILURES_MAX / AUTH_FAILURES_PER_COMMAND_MAX + 20) {
            let user = |n| format!("{n}@{batch}");
            let phones = (0..AUTH_FAILURES_PER_COMMAND_MAX)
                .map(|n| phone(9, &user(n), AuthFailureReason::UnknownDomain, 1));
            let refused = Command::ReportAuthFailures { node_epoch: NodeEpoch(1), phones: phones.collect() };
            let proposal = propose(1, 200 + batch as u64, refused);
            state.apply_unchecked(100 + batch as u64, &self::batch(2_000 + batch as u64, vec![proposal]));
        }
        assert!(state.registrations.failures.len() <= AUTH_FAILURES_MAX);
        assert!(state.registrations.failures.keys().any(|(_, user)| user.ends_with("@175")));
    }

    #[test]
    fn an_extension_is_limited_to_ten_concurrent_calls_or_its_own_limit() {
        let mut state = ready();
        for call in 11..11 + u64::from(EXTENSION_CALLS) {
            assert!(run(&mut state, propose(1, 100 + call, create_call(call))).outcomes[0].is_ok());
        }
        let refused = run(&mut state, propose(1, 200, create_call(99)));
        assert!(matches!(refused.outcomes[0], Err(Refusal::LimitReached { .. })));
        assert_eq!(state.calls.per_extension().values().copied().collect::<Vec<_>>(), [EXTENSION_CALLS]);
    }

    #[test]
    fn emergency_calls_bypass_call_limits() {
        let mut state = ready();
        let rules = DialRules { emergency: vec!["102".into()], ..DialRules::default() };
        let limits = Limits { calls: Some(1), ..Limits::default() };
        let known = state.tenant(TenantId(1)).unwrap().clone();
        let strict = Tenant { limits, dial_rules: Some(rules), ..known };
        run(&mut state, propose(1, 90, configure(vec![ConfigChange::tenant(strict)])));
        for call in 11..15 {
            assert!(run(&mut state, propose(1, 100 + call, create_call(call))).outcomes[0].is_ok());
        }
    }
}
