//! Console authentication: Argon2id passwords, two-factor authentication (TOTP), and brute-force protection. Failed
//! logins cause an exponential back-off. Other people's failures do not delay a browser that has logged in to the
//! account before.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use argon2::Argon2;
use argon2::password_hash::phc::PasswordHash;
use argon2::password_hash::{PasswordHasher as _, PasswordVerifier as _};
use subtle::ConstantTimeEq as _;
use tandem_cluster::Cluster;
use tandem_state::config::{User, is_password_hash};
use tokio::sync::Semaphore;
use totp_rs::{Builder, Secret};

use crate::problem::Problem;
use crate::token::hex;

/// A password check takes a core for tens of milliseconds, and 19 MiB. Trusted clients have their own permit, so they
/// never wait behind unknown ones.
static KNOWN: Semaphore = Semaphore::const_new(1);
static STRANGERS: Semaphore = Semaphore::const_new(1);
static QUEUE: Queue = Queue(Mutex::new(BTreeMap::new()));
/// Maximum number of unknown clients that wait for a password check, in total and per network. Further ones get 429.
const WAITING_MAX: usize = 64;
const OF_ONE_MAX: usize = 8;

/// Counts the unknown clients that wait for a password check, by network.
struct Queue(Mutex<BTreeMap<IpAddr, usize>>);

/// A slot in the queue, released on drop.
struct Waiting<'a>(&'a Queue, IpAddr);

impl Queue {
    fn enter(&self, from: IpAddr) -> Option<Waiting<'_>> {
        let mut waiting = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let (all, own) = (waiting.values().sum::<usize>(), waiting.entry(from).or_default());
        if all >= WAITING_MAX || *own >= OF_ONE_MAX {
            return None;
        }
        *own += 1;
        Some(Waiting(self, from))
    }
}

impl Drop for Waiting<'_> {
    fn drop(&mut self) {
        let mut waiting = self.0.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(own) = waiting.get_mut(&self.1) {
            *own = own.saturating_sub(1);
        }
        waiting.retain(|_, own| *own > 0);
    }
}

/// Hashes a password, or returns `known` if that is a hash of the same password. Hashing is slow, so the runtime moves
/// other tasks, such as call setup, off this thread.
pub(crate) fn hashed(password: &str, known: &str) -> String {
    tokio::task::block_in_place(|| hash(password, known))
}

fn hash(password: &str, known: &str) -> String {
    if is_right(password, known) {
        return known.to_owned();
    }
    let mut salt = [0_u8; 16];
    let salted = getrandom::fill(&mut salt).ok();
    let hash =
        salted.and_then(|()| Argon2::default().hash_password_with_salt(password.as_bytes(), &salt).ok());
    hash.map(|hash| hash.to_string()).unwrap_or_default()
}

fn is_right(password: &str, hash: &str) -> bool {
    if !is_password_hash(hash) {
        return false;
    }
    let hash = PasswordHash::new(hash);
    hash.is_ok_and(|hash| Argon2::default().verify_password(password.as_bytes(), &hash).is_ok())
}

/// The hash that is checked for an unknown user, so that the response time does not reveal which accounts exist.
const NOBODYS: &str =
    "$argon2id$v=19$m=19456,t=2,p=1$bm9ib2R5cyBzYWx0$RYKqVeYXdWSpqHVpVh6Zl2rJ3yTDm1ZkQ3sm0YtUFCk";

/// Checks a user's password. For an unknown user it returns `false`, and takes as long. `from` is the network of an
/// unknown client, and `None` for a trusted one.
pub(crate) async fn knows_password(
    user: Option<&User>,
    password: String,
    from: Option<IpAddr>,
) -> Result<bool, Problem> {
    let busy = || Problem::too_many("too many logins are in progress; try again shortly", 1);
    let _waiting = from.map(|from| QUEUE.enter(from).ok_or_else(busy)).transpose()?;
    let lane = if from.is_some() { &STRANGERS } else { &KNOWN };
    let hash = user.map(|user| user.password_hash.0.clone()).filter(|hash| !hash.is_empty());
    let is_known = hash.is_some();
    let hash = hash.unwrap_or_else(|| NOBODYS.to_owned());
    let _place = lane.acquire().await.map_err(|_| Problem::internal())?;
    let found = tokio::task::spawn_blocking(move || is_right(&password, &hash)).await;
    Ok(found.unwrap_or(false) && is_known)
}

/// Generates a TOTP secret, and its `otpauth://` URI for an authenticator app.
pub(crate) fn second_factor(email: &str) -> Option<(String, String)> {
    let mut secret = [0_u8; 20];
    getrandom::fill(&mut secret).ok()?;
    let secret = Secret::new_stack(secret).to_base32();
    let address = format!("otpauth://totp/Tandem:{email}?secret={secret}&issuer=Tandem");
    Some((secret, address))
}

/// The TOTP time step.
const STEP_S: u64 = 30;

/// Verifies a TOTP code and returns its time step. The step must be the current or an adjacent one (RFC 6238 section
/// 5.2), and later than the last `used` step, which prevents replay.
pub(crate) fn step_of_code(secret: &str, code: &str, now_s: u64, used: u64) -> Option<u64> {
    let secret = Secret::try_from_base32(secret).ok()?;
    let factor = Builder::new().with_secret(secret).with_skew(0).with_step_duration(STEP_S).build().ok()?;
    let now = now_s / STEP_S;
    let mut steps = now.saturating_sub(1)..=now + 1;
    steps.find(|step| *step > used && factor.check(code, step * STEP_S).is_some())
}

/// A key under which failed logins are counted.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Party {
    /// One network and one account.
    Stranger(IpAddr, String),
    /// One network and any account. An office may have many users who mistype behind one NAT address.
    Network(IpAddr),
    /// One account, from any unknown client.
    Strangers(String),
    /// A browser that has logged in to this account before.
    Friend(String),
}

impl Party {
    /// The keys for a login from an unknown browser.
    pub(crate) fn unknown(from: IpAddr, email: &str) -> Vec<Party> {
        vec![
            Party::Stranger(from, email.to_owned()),
            Party::Network(from),
            Party::Strangers(email.to_owned()),
        ]
    }
}

/// Counts the failed logins at this node, and computes the back-off.
#[derive(Debug, Default)]
pub(crate) struct Guesses(Mutex<BTreeMap<Party, Failed>>);

#[derive(Debug, Clone, Copy)]
struct Failed {
    times: u32,
    last: Instant,
}

/// Failed logins that are allowed before the back-off starts.
const FREE: u32 = 5;
/// The same for a whole network or account. A single client reaches its own back-off much earlier.
const FREE_OF_ALL: u32 = 100;
const WAIT_MAX: Duration = Duration::from_secs(900);
const KNOWN_MAX: usize = 100_000;

impl Party {
    fn free(&self) -> u32 {
        match self {
            Party::Stranger(..) | Party::Friend(_) => FREE,
            Party::Network(_) | Party::Strangers(_) => FREE_OF_ALL,
        }
    }
}

impl Failed {
    fn wait(self, free: u32) -> Duration {
        match self.times.checked_sub(free) {
            None => Duration::ZERO,
            Some(more) => Duration::from_secs(1 << more.min(10)).min(WAIT_MAX),
        }
    }
}

impl Guesses {
    /// The remaining back-off: the longest of these keys.
    pub(crate) fn wait(&self, parties: &[Party], now: Instant) -> Duration {
        let failed = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let wait = |party: &Party| {
            let failed = failed.get(party)?;
            Some((failed.last + failed.wait(party.free())).saturating_duration_since(now))
        };
        parties.iter().filter_map(wait).max().unwrap_or_default()
    }

    /// Counts a failed login under each key.
    pub(crate) fn failed(&self, parties: &[Party], now: Instant) {
        let mut failed = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if failed.len() >= KNOWN_MAX {
            failed.retain(|_, failed| now.saturating_duration_since(failed.last) < WAIT_MAX);
        }
        if failed.len() >= KNOWN_MAX {
            failed.clear();
        }
        for party in parties {
            let one = failed.entry(party.clone()).or_insert(Failed { times: 0, last: now });
            // The count restarts after `WAIT_MAX` without a failure.
            let before = if now.saturating_duration_since(one.last) > WAIT_MAX { 0 } else { one.times };
            *one = Failed { times: before.saturating_add(1), last: now };
        }
    }

    /// Takes back the last attempt, which was counted in advance but did not fail.
    pub(crate) fn was_right(&self, parties: &[Party]) {
        let mut failed = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        for party in parties {
            match (party, failed.get_mut(party)) {
                (Party::Friend(_), _) => drop(failed.remove(party)),
                (_, Some(one)) => one.times = one.times.saturating_sub(1),
                (_, None) => {}
            }
        }
    }
}

/// The cookie value that marks a browser as trusted for an account. Any node can verify it.
pub(crate) fn friend(cluster: &Cluster, email: &str) -> String {
    hex(&cluster.derived_key(&format!("browser of {email}")))
}

/// Verifies a trusted browser's cookie, in constant time.
pub(crate) fn is_friend(cluster: &Cluster, email: &str, shown: &str) -> bool {
    friend(cluster, email).as_bytes().ct_eq(shown.as_bytes()).into()
}

/// The 429 response for a client in back-off.
pub(crate) fn wait_for(wait: Duration) -> Problem {
    Problem::too_many(
        "too many failed logins for this account or from this address; try again later",
        u32::try_from(wait.as_secs()).unwrap_or(u32::MAX) + 1,
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_password_is_known_by_its_hash() {
        let hash = hashed("a-long-one-please", "");
        assert!(is_right("a-long-one-please", &hash) && !is_right("another", &hash));
        assert_eq!(hashed("a-long-one-please", &hash), hash);
        assert!(PasswordHash::new(NOBODYS).is_ok() && !is_right("", NOBODYS));
    }

    #[test]
    fn codes_are_those_of_rfc_6238() {
        // The last six digits of the test vectors in appendix B. The secret is 12345678901234567890.
        let secret = "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ";
        let step = |code: &str, now_s: u64, used: u64| step_of_code(secret, code, now_s, used);
        assert_eq!(step("287082", 59, 0), Some(1));
        assert_eq!(step("081804", 1_111_111_109, 0), Some(37_037_036));
        assert_eq!([step("287082", 200, 0), step("", 59, 0), step("287082", 59, 1)], [None; 3]);
        assert_eq!(step_of_code("?", "287082", 59, 0), None);
        let (drawn, _) = second_factor("ann@acme.example").unwrap();
        assert_eq!(drawn.len(), 32);
    }

    #[test]
    fn one_network_takes_no_more_than_its_places_in_the_queue() {
        let queue = Queue(Mutex::new(BTreeMap::new()));
        let enter = |last: u8| queue.enter([192, 0, 2, last].into());
        let flood: Vec<_> = (0..20).filter_map(|_| enter(1)).collect();
        assert!(flood.len() == OF_ONE_MAX && enter(2).is_some());
        let many: Vec<_> = (2..100).flat_map(|host| [enter(host), enter(host)]).flatten().collect();
        assert_eq!(flood.len() + many.len(), WAITING_MAX);
        drop((flood, many));
        assert!(enter(1).is_some());
    }

    #[test]
    fn a_stranger_waits_and_the_owner_does_not() {
        let (guesses, now) = (Guesses::default(), Instant::now());
        let [stranger, elsewhere] = [1, 2].map(|last| Party::unknown([192, 0, 2, last].into(), "ann"));
        let colleague = Party::unknown([192, 0, 2, 1].into(), "ben");
        let friend = [Party::Friend("ann".into())];
        for _ in 0..FREE {
            assert_eq!(guesses.wait(&stranger, now), Duration::ZERO);
            guesses.failed(&stranger, now);
        }
        assert_eq!(guesses.wait(&stranger, now), Duration::from_secs(1));
        (0..20).for_each(|_| guesses.failed(&stranger, now));
        assert_eq!(guesses.wait(&stranger, now), WAIT_MAX);
        for others in [&elsewhere[..], &colleague, &friend] {
            assert_eq!(guesses.wait(others, now), Duration::ZERO, "{others:?}");
        }
        (0..FREE_OF_ALL).for_each(|_| guesses.failed(&elsewhere[2..], now));
        assert!(
            guesses.wait(&elsewhere, now) > Duration::ZERO,
            "distributed failures delay the whole account"
        );
        assert_eq!(guesses.wait(&friend, now), Duration::ZERO);
        assert_eq!(guesses.wait(&stranger, now + 2 * WAIT_MAX), Duration::ZERO);
    }
}
