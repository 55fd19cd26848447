//! Records failed SIP authentications for troubleshooting, and bans brute-forcing hosts on all nodes.

use std::net::IpAddr;

use tandem_fair_slots::{network, written};

use crate::apply::{Effect, Step};
use crate::bounds::*;
use crate::event::EventKind;
use crate::ids::*;
use crate::outcome::{Outcome, Refusal, Reply};
use crate::registrations::{Guesser, Refused, RefusedFor, RefusedPhone, RefusedRow};
use crate::tables::State;

/// The window in which failed logins count towards [`FAILED_LOGINS_MAX`].
const MINUTE_MS: u64 = 60_000;

impl State {
    pub(crate) fn phones_refused(
        &mut self,
        step: &mut Step<'_>,
        node_epoch: NodeEpoch,
        phones: &[RefusedPhone],
    ) -> Outcome {
        let node = self.acting_node(step, node_epoch)?.id;
        if phones.len() > REFUSED_PER_COMMAND_MAX {
            return Err(invalid("phones", format!("are more than {REFUSED_PER_COMMAND_MAX}")));
        }
        for phone in phones {
            self.phone_refused(step, node, phone);
        }
        Ok(Reply::Done)
    }

    fn phone_refused(&mut self, step: &mut Step<'_>, node: NodeId, said: &RefusedPhone) {
        let phone = RefusedPhone {
            user: cut(&said.user, URI_MAX).to_owned(),
            user_agent: cut(&said.user_agent, USER_AGENT_MAX).to_owned(),
            tenant: said.tenant.filter(|tenant| self.tenant(*tenant).is_some()),
            ..said.clone()
        };
        let (row, now) = ((phone.from, phone.user.clone()), step.now);
        let former = self.registrations.failures.get(&row);
        if former.is_none_or(|former| now.since_ms(former.last) >= REFUSED_NEWS_MS) {
            step.event(phone.tenant, EventKind::PhoneRefused(Box::new(phone.clone())));
        }
        let (since, count) = former.map_or((now, 0), |former| (former.since, former.phone.count));
        let is_new = former.is_none();
        if phone.why != RefusedFor::UnknownDomain {
            self.guessed(step, phone.from, phone.count);
        }
        if is_new && self.registrations.failures.len() >= REFUSED_MAX {
            self.forget_oldest_refused();
        }
        let phone = RefusedPhone { count: count.saturating_add(phone.count), ..phone };
        self.registrations.failures.insert(row, Refused { phone, node, since, last: now });
    }

    fn guessed(&mut self, step: &mut Step<'_>, from: IpAddr, count: u32) {
        let (now, host) = (step.now, network(from));
        let known = self
            .registrations
            .failing_hosts
            .get(&host)
            .copied()
            .filter(|known| now.since_ms(known.since) < MINUTE_MS);
        let banned_until =
            self.registrations.failing_hosts.get(&host).map_or(ClusterTime(0), |known| known.banned_until);
        let begun = Guesser { guesses: 0, since: now, banned_until };
        let mut guesser = known.unwrap_or(begun);
        guesser.guesses = guesser.guesses.saturating_add(count);
        if guesser.guesses >= GUESSES_MAX {
            if guesser.banned_until <= now {
                step.event(None, EventKind::BanAdded(host));
            }
            guesser.banned_until = now.plus_ms(BAN_MS);
        }
        if self.registrations.failing_hosts.len() < REFUSED_MAX
            || self.registrations.failing_hosts.contains_key(&host)
        {
            self.registrations.failing_hosts.insert(host, guesser);
        }
    }

    /// Evicts the oldest tenth of the rows at once, because each eviction scans the whole table.
    fn forget_oldest_refused(&mut self) {
        let mut all: Vec<(ClusterTime, RefusedRow)> =
            self.registrations.failures.iter().map(|(row, refused)| (refused.last, row.clone())).collect();
        all.sort_unstable();
        for (_, row) in all.iter().take(REFUSED_MAX / 10) {
            self.registrations.failures.remove(row);
        }
    }

    pub(crate) fn forget_refused(&mut self, step: &mut Step<'_>) {
        let now = step.now;
        let over: Vec<(IpAddr, bool)> = (self.registrations.failing_hosts.iter())
            .filter(|(_, known)| known.banned_until <= now && now.since_ms(known.since) >= MINUTE_MS)
            .map(|(host, known)| (*host, known.banned_until > ClusterTime(0)))
            .collect();
        for (host, was_banned) in over {
            self.registrations.failing_hosts.remove(&host);
            if was_banned {
                step.event(None, EventKind::BanLifted(host));
            }
        }
        let is_old = |refused: &Refused| now.since_ms(refused.last) >= REFUSED_KEPT_MS;
        let old: Vec<RefusedRow> = self
            .registrations
            .failures
            .iter()
            .filter(|(_, one)| is_old(one))
            .map(|(row, _)| row.clone())
            .collect();
        for row in old {
            self.registrations.failures.remove(&row);
        }
    }

    pub(crate) fn lift_ban(&mut self, step: &mut Step<'_>, address: IpAddr) -> Outcome {
        if !self.is_banned(address, step.now) {
            return Err(Refusal::NoSuch(format!("ban of {address}")));
        }
        let host = network(address);
        self.registrations.failing_hosts.remove(&host);
        step.event(None, EventKind::BanLifted(host));
        step.effects.push(Effect::Audit(format!("lift ban {}", written(host))));
        Ok(Reply::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::command::Command;
    use crate::config::{ConfigChange, DialRules, Limits, Tenant};
    use crate::fixture::*;

    fn phone(host: u8, user: &str, why: RefusedFor, count: u32) -> RefusedPhone {
        let (tenant, user_agent) = (Some(TenantId(1)), "x".repeat(500));
        RefusedPhone { from: [192, 0, 2, host].into(), user: user.into(), tenant, why, user_agent, count }
    }

    fn ready() -> State {
        let mut state = started();
        state.apply_version = crate::tables::NEWEST_APPLY_VERSION;
        state
    }

    fn refuse(state: &mut State, stamp: u64, phones: Vec<RefusedPhone>) -> Vec<&'static str> {
        let seq = state.position + 100;
        let refused = Command::Refused { node_epoch: NodeEpoch(1), phones };
        let applied = run_at(state, stamp, propose(1, seq, refused));
        assert_eq!(applied.outcomes, [Ok(Reply::Done)]);
        applied.events.iter().map(|event| event.kind.name()).collect()
    }

    #[test]
    fn a_refused_phone_is_news_once_and_is_shown_with_its_count() {
        let mut state = ready();
        let lost = || vec![phone(7, "101@pbx.local", RefusedFor::UnknownDomain, 2)];
        assert_eq!(refuse(&mut state, 2_000, lost()), ["registration.refused"]);
        assert_eq!(refuse(&mut state, 5_000, lost()), [""; 0]);
        let shown = state.registrations.failures.values().next().unwrap();
        assert_eq!((shown.phone.count, shown.since, shown.last), (4, ClusterTime(2_000), ClusterTime(5_000)));
        assert_eq!(shown.phone.user_agent.len(), USER_AGENT_MAX);
        assert!(state.registrations.failing_hosts.is_empty(), "an unknown domain is not a failed login");
        run_at(&mut state, 5_000 + REFUSED_KEPT_MS, propose(1, 900, Command::Tick));
        assert!(state.registrations.failures.is_empty());
    }

    #[test]
    fn who_tries_many_passwords_in_a_minute_is_banned_until_its_time_or_an_operator_says_so() {
        let mut state = ready();
        let host: IpAddr = [192, 0, 2, 7].into();
        let wrong = |count| vec![phone(7, "101@acme.example", RefusedFor::WrongPassword, count)];
        refuse(&mut state, 2_000, wrong(GUESSES_MAX - 1));
        refuse(&mut state, 63_000, wrong(GUESSES_MAX - 1));
        assert!(!state.is_banned(host, state.time), "the failures were in different minutes");
        assert_eq!(refuse(&mut state, 64_000, wrong(1)), ["ban.added"]);
        assert!(state.is_banned(host, state.time) && !state.is_banned([192, 0, 2, 8].into(), state.time));
        let lift = |seq| propose(1, seq, Command::LiftBan { address: host });
        assert_eq!(run(&mut state, lift(900)).events[0].kind.name(), "ban.lifted");
        assert!(matches!(run(&mut state, lift(901)).outcomes[0], Err(Refusal::NoSuch(_))));
        refuse(&mut state, 65_000, wrong(GUESSES_MAX));
        let over = run_at(&mut state, 65_000 + BAN_MS, propose(1, 902, Command::Tick));
        assert_eq!(over.events[0].kind.name(), "ban.lifted");
    }

    #[test]
    fn an_ipv6_host_is_banned_with_all_the_addresses_that_it_can_take() {
        let mut state = ready();
        let from = |address: &str| address.parse::<IpAddr>().unwrap();
        for (tried, last) in (0..GUESSES_MAX).zip(1..) {
            let wrong = phone(7, "101@acme.example", RefusedFor::WrongPassword, 1);
            let from = from(&format!("2001:db8:0:1::{last:x}"));
            refuse(&mut state, 2_000 + u64::from(tried), vec![RefusedPhone { from, ..wrong }]);
        }
        assert_eq!(state.registrations.failing_hosts.len(), 1);
        assert!(state.is_banned(from("2001:db8:0:1:ffff::1"), state.time));
        assert!(!state.is_banned(from("2001:db8:0:2::1"), state.time));
        let lift = Command::LiftBan { address: from("2001:db8:0:1::9") };
        assert_eq!(run(&mut state, propose(1, 900, lift)).events[0].kind.name(), "ban.lifted");
        assert!(!state.is_banned(from("2001:db8:0:1::1"), state.time));
    }

    #[test]
    fn a_flood_of_names_takes_bounded_room_and_the_newest_stay() {
        let mut state = ready();
        for batch in 0..(REFUSED_MAX / REFUSED_PER_COMMAND_MAX + 20) {
            let user = |n| format!("{n}@{batch}");
            let phones =
                (0..REFUSED_PER_COMMAND_MAX).map(|n| phone(9, &user(n), RefusedFor::UnknownDomain, 1));
            let refused = Command::Refused { node_epoch: NodeEpoch(1), phones: phones.collect() };
            let proposal = propose(1, 200 + batch as u64, refused);
            state.apply_unchecked(100 + batch as u64, &self::batch(2_000 + batch as u64, vec![proposal]));
        }
        assert!(state.registrations.failures.len() <= REFUSED_MAX);
        assert!(state.registrations.failures.keys().any(|(_, user)| user.ends_with("@175")));
    }

    #[test]
    fn an_extension_makes_ten_calls_at_once_or_as_many_as_it_may() {
        let mut state = ready();
        for call in 11..11 + u64::from(EXTENSION_CALLS) {
            assert!(run(&mut state, propose(1, 100 + call, create_call(call))).outcomes[0].is_ok());
        }
        let refused = run(&mut state, propose(1, 200, create_call(99)));
        assert!(matches!(refused.outcomes[0], Err(Refusal::LimitReached { .. })));
        assert_eq!(state.calls.per_extension.values().copied().collect::<Vec<_>>(), [EXTENSION_CALLS]);
    }

    #[test]
    fn no_limit_stands_in_the_way_of_an_emergency_call() {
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
