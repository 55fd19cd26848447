//! Brute-force protection: throttles failed SIP logins, and reports them to the replicated state for troubleshooting
//! and bans.
//!
//! After a few wrong passwords from one host or for one account, only one attempt per second gets a response; the rest
//! are dropped. The replicated state counts failures across nodes and bans a host that persists ([`State::is_banned`]).
//! Two kinds of sender are exempt, whatever others do:
//! - A registered phone. Neither devices behind the same NAT nor attacks on its account from elsewhere slow it down.
//! - A host that has not yet failed for this account and has tried few accounts. This admits a new phone next to
//!   misconfigured ones, or during a distributed attack.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::net::{IpAddr, SocketAddr};

use tandem_fair_slots::network;
use tandem_state::bounds::BAN_MS;
use tandem_state::{ClusterTime, RefusedFor, RefusedPhone, State, TenantId};

/// Failures per host or account before throttling starts.
const FREE: u32 = 5;
/// While throttled, one attempt per interval gets a response.
const PACE_MS: u64 = 1_000;
/// A failure count resets after this time without a failure.
const KEPT_MS: u64 = 60_000;
/// How many accounts a host may fail for before its new phones are throttled too; an office may have that many
/// misconfigured phones. The count lasts as long as a ban, so a banned host gets no further free attempts.
const ACCOUNTS: u32 = 50;
/// Each table is cleared when it reaches this size.
const MAX: usize = 20_000;
/// A phone is reported again after this many failures, or after `REPORT_INTERVAL_MS`.
const TOLD_AGAIN: u32 = 5;
const TOLD_AGAIN_MS: u64 = 10_000;
const TOLD_PER_SECOND: u32 = 20;

/// A node's failed logins. Unauthenticated input is stored as hashes, to bound memory.
#[derive(Debug, Default)]
pub(crate) struct Guesses {
    paces: BTreeMap<u64, Pace>,
    refused: BTreeMap<u64, Told>,
    /// The start of the current second, and the number of reports in it.
    told: (u64, u32),
}

#[derive(Debug, Clone, Copy)]
struct Pace {
    wrong: u32,
    last_ms: u64,
}

#[derive(Debug, Clone, Copy, Default)]
struct Told {
    at_ms: Option<u64>,
    since: u32,
}

/// The source address, Call-ID and claimed account of a request.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Asker<'a> {
    pub(crate) from: SocketAddr,
    pub(crate) call_id: &'a str,
    pub(crate) account: Option<(TenantId, &'a str)>,
}

/// How the sender relates to the account's bindings.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Acquaintance {
    /// A registered phone, recognised by its source port or by the Call-ID of its registration, which only it knows.
    Phone,
    /// Another device at the IP address of a registered phone.
    Neighbour,
    Stranger,
}

impl Asker<'_> {
    fn acquaintance(&self, state: &State) -> Acquaintance {
        let Some((tenant, number)) = self.account else { return Acquaintance::Stranger };
        let seen = state.bindings_of(tenant, number).map(|binding| &binding.spec).filter_map(|spec| {
            let is_itself = spec.flow.remote == self.from || spec.call_id == self.call_id;
            let is_near = spec.flow.remote.ip() == self.from.ip();
            is_near.then_some(if is_itself { Acquaintance::Phone } else { Acquaintance::Neighbour })
        });
        seen.min_by_key(|seen| *seen == Acquaintance::Neighbour).unwrap_or(Acquaintance::Stranger)
    }

    fn host(&self) -> u64 {
        hash_of(network(self.from.ip()))
    }

    /// The key for this host and account together.
    fn here(&self) -> u64 {
        hash_of((self.host(), self.account))
    }

    /// The key for the number of accounts that this host has tried.
    fn accounts(&self) -> u64 {
        hash_of((self.host(), "accounts"))
    }
}

impl Guesses {
    /// Whether to drop the request without a response.
    pub(crate) fn is_dropped(
        &self,
        state: &State,
        now: (u64, ClusterTime),
        asker: Asker<'_>,
        tries: bool,
    ) -> bool {
        let is_early = |key| self.is_early(now.0, key);
        match asker.acquaintance(state) {
            Acquaintance::Phone => false,
            Acquaintance::Neighbour => tries && is_early(asker.here()),
            Acquaintance::Stranger if self.is_new(now.0, asker) => false,
            Acquaintance::Stranger if state.is_banned(asker.from.ip(), now.1) => true,
            Acquaintance::Stranger => {
                tries
                    && (is_early(asker.host())
                        || asker.account.is_some_and(|account| is_early(hash_of(account))))
            }
        }
    }

    fn is_early(&self, now_ms: u64, key: u64) -> bool {
        let pace = self.paces.get(&key);
        pace.is_some_and(|pace| pace.wrong >= FREE && now_ms.saturating_sub(pace.last_ms) < PACE_MS)
    }

    /// Whether this host has not yet failed for this account, nor for many others.
    fn is_new(&self, now_ms: u64, asker: Asker<'_>) -> bool {
        self.wrongs(now_ms, asker.here(), KEPT_MS) == 0
            && self.wrongs(now_ms, asker.accounts(), BAN_MS) < ACCOUNTS
    }

    fn wrongs(&self, now_ms: u64, key: u64, kept_ms: u64) -> u32 {
        let pace = self.paces.get(&key).filter(|pace| now_ms.saturating_sub(pace.last_ms) < kept_ms);
        pace.map_or(0, |pace| pace.wrong)
    }

    /// Records a wrong password.
    pub(crate) fn wrong(&mut self, now_ms: u64, asker: Asker<'_>) {
        if self.paces.len() >= MAX {
            self.paces.clear();
        }
        let is_first = self.wrongs(now_ms, asker.here(), KEPT_MS) == 0;
        let accounts = is_first.then(|| (asker.accounts(), BAN_MS));
        let account = asker.account.map(|account| (hash_of(account), KEPT_MS));
        let here = [(asker.host(), KEPT_MS), (asker.here(), KEPT_MS)];
        for (key, kept_ms) in here.into_iter().chain(account).chain(accounts) {
            let wrong = self.wrongs(now_ms, key, kept_ms).saturating_add(1);
            self.paces.insert(key, Pace { wrong, last_ms: now_ms });
        }
    }

    /// Records a rejected phone. Returns a report to propose, if one is due.
    pub(crate) fn refused(
        &mut self,
        now_ms: u64,
        (from, user): (IpAddr, String),
        tenant: Option<TenantId>,
        why: RefusedFor,
        user_agent: &str,
    ) -> Option<RefusedPhone> {
        if self.refused.len() >= MAX {
            self.refused.clear();
        }
        let told = self.refused.entry(hash_of((from, &user))).or_default();
        told.since = told.since.saturating_add(1);
        let is_due = told.since >= TOLD_AGAIN
            || told.at_ms.is_none_or(|at_ms| now_ms.saturating_sub(at_ms) >= TOLD_AGAIN_MS);
        if now_ms.saturating_sub(self.told.0) >= 1_000 {
            self.told = (now_ms, 0);
        }
        if !is_due || self.told.1 >= TOLD_PER_SECOND {
            return None;
        }
        self.told.1 += 1;
        let count = std::mem::take(&mut told.since);
        told.at_ms = Some(now_ms);
        Some(RefusedPhone { from, user, tenant, why, user_agent: user_agent.to_owned(), count })
    }
}

fn hash_of(what: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    what.hash(&mut hasher);
    hasher.finish()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture;
    use tandem_state::{Command, NodeEpoch};

    fn asker(host: u8, account: &str) -> Asker<'_> {
        Asker { from: ([192, 0, 2, host], 5060).into(), call_id: "x", account: Some((TenantId(1), account)) }
    }

    fn is_dropped(guesses: &Guesses, state: &State, ms: u64, asker: Asker<'_>) -> bool {
        guesses.is_dropped(state, (ms, ClusterTime(ms)), asker, true)
    }

    #[test]
    fn who_tries_passwords_is_answered_once_a_second_whatever_he_changes() {
        let (state, mut guesses) = (fixture::state(), Guesses::default());
        let (mut answered, mut last_ms) = (0, 0);
        for tried in 0..1_800 {
            let now_ms = tried * 1_000 / 180;
            if !is_dropped(&guesses, &state, now_ms, asker(7, "101")) {
                (answered, last_ms) = (answered + 1, now_ms);
                guesses.wrong(now_ms, asker(7, "101"));
            }
        }
        assert!((10..=u64::from(FREE) + 10).contains(&answered), "{answered} in ten seconds");
        let is_dropped = |guesses: &Guesses, asker| is_dropped(guesses, &state, last_ms + 100, asker);
        assert!(!is_dropped(&guesses, asker(7, "102")), "another phone on the same host");
        assert!(!is_dropped(&guesses, asker(8, "101")), "the account's owner on another host");
        assert!(!is_dropped(&guesses, asker(8, "102")), "an unrelated phone");
        guesses.wrong(last_ms, asker(8, "101"));
        assert!(is_dropped(&guesses, asker(8, "101")), "a second attacking host");
        assert!(
            !guesses.is_dropped(&state, (last_ms + 100, ClusterTime(0)), asker(7, "101"), false),
            "a request without credentials is still challenged"
        );
    }

    #[test]
    fn who_tries_one_password_for_each_account_gets_as_far_as_an_office_has_phones() {
        let (state, mut guesses) = (fixture::state(), Guesses::default());
        let numbers: Vec<String> = (0..1_800).map(|number: u32| number.to_string()).collect();
        let mut answered = 0;
        for (number, ms) in numbers.iter().zip((0..).step_by(5)) {
            if !is_dropped(&guesses, &state, ms, asker(7, number)) {
                answered += 1;
                guesses.wrong(ms, asker(7, number));
            }
        }
        assert!((ACCOUNTS..ACCOUNTS + 10).contains(&answered), "{answered} in nine seconds");
        let minutes = |count: u64| count * 60_000;
        assert!(!guesses.is_new(minutes(10), asker(7, "new")), "the count lasts as long as a ban");
        assert!(guesses.is_new(minutes(16), asker(7, "new")));
    }

    #[test]
    fn who_guesses_beside_a_phone_is_slowed_and_the_phone_is_not() {
        let (mut state, mut guesses) = (fixture::state(), Guesses::default());
        let spec = fixture::binding();
        let bind = Command::Bind { node_epoch: NodeEpoch(1), binding: spec.clone(), replaces: None };
        fixture::apply(&mut state, 1_000, bind);
        let at = |port, call_id| {
            let from = SocketAddr::new(spec.flow.remote.ip(), port);
            Asker { from, call_id, account: Some((TenantId(1), "101")) }
        };
        for _ in 0..FREE {
            assert!(!is_dropped(&guesses, &state, 1_000, at(9, "x")));
            guesses.wrong(1_000, at(9, "x"));
        }
        assert!(is_dropped(&guesses, &state, 1_000, at(9, "x")));
        assert!(
            !is_dropped(&guesses, &state, 1_000, at(spec.flow.remote.port(), "x")),
            "recognised by its port"
        );
        assert!(!is_dropped(&guesses, &state, 1_000, at(9, &spec.call_id)), "recognised by its Call-ID");
    }

    #[test]
    fn the_log_hears_of_a_phone_at_once_and_then_now_and_then() {
        let mut guesses = Guesses::default();
        let mut refused = |ms, host: u32| {
            let who = (IpAddr::from(host.to_be_bytes()), "101@pbx".to_owned());
            guesses.refused(ms, who, None, RefusedFor::UnknownDomain, "").map(|phone| phone.count)
        };
        assert_eq!([0, 1, 2, 3, 4, 5].map(|ms| refused(ms, 1)), [Some(1), None, None, None, None, Some(5)]);
        assert_eq!(refused(5_000, 1), None);
        assert_eq!(refused(10_005, 1), Some(2));
        let told = (0..1_000).filter_map(|host| refused(20_000, 100 + host)).count();
        assert_eq!(told, TOLD_PER_SECOND as usize, "a flood does not fill the Raft log");
    }
}
