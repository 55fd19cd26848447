//! How people prove who they are: by a password, and a code of their second factor. Who guesses has to wait longer each time. A stranger's
//! guesses cost an account's owner nothing at a browser that he has logged in with before.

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

/// Checking a password takes a core for some hundredths of a second, and 19 MiB. Whoever is known waits for nobody else.
static KNOWN: Semaphore = Semaphore::const_new(1);
static STRANGERS: Semaphore = Semaphore::const_new(1);
static QUEUE: Queue = Queue(Mutex::new(BTreeMap::new()));
/// Strangers that wait, in all and from one network. Others are told to come again.
const WAITING_MAX: usize = 64;
const OF_ONE_MAX: usize = 8;

/// Strangers whose passwords are to be checked, by their networks.
struct Queue(Mutex<BTreeMap<IpAddr, usize>>);

/// A place in it; given back when dropped.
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

/// The hash of a password; `known` if it was made of the same. It takes as long as a call's whole setup, which others do meanwhile.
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

/// What the password of nobody is compared with: it takes as long as any other.
const NOBODYS: &str =
    "$argon2id$v=19$m=19456,t=2,p=1$bm9ib2R5cyBzYWx0$RYKqVeYXdWSpqHVpVh6Zl2rJ3yTDm1ZkQ3sm0YtUFCk";

/// Whether this password is his. For nobody it is not, and takes as long. `from`: where a stranger is.
pub(crate) async fn knows_password(
    user: Option<&User>,
    password: String,
    from: Option<IpAddr>,
) -> Result<bool, Problem> {
    let busy = || Problem::too_many("many passwords are being checked", 1);
    let _waiting = from.map(|from| QUEUE.enter(from).ok_or_else(busy)).transpose()?;
    let lane = if from.is_some() { &STRANGERS } else { &KNOWN };
    let hash = user.map(|user| user.password_hash.0.clone()).filter(|hash| !hash.is_empty());
    let is_known = hash.is_some();
    let hash = hash.unwrap_or_else(|| NOBODYS.to_owned());
    let _place = lane.acquire().await.map_err(|_| Problem::internal())?;
    let found = tokio::task::spawn_blocking(move || is_right(&password, &hash)).await;
    Ok(found.unwrap_or(false) && is_known)
}

/// A new secret for a second factor, and the address by which an app on a phone takes it.
pub(crate) fn second_factor(email: &str) -> Option<(String, String)> {
    let mut secret = [0_u8; 20];
    getrandom::fill(&mut secret).ok()?;
    let secret = Secret::new_stack(secret).to_base32();
    let address = format!("otpauth://totp/Tandem:{email}?secret={secret}&issuer=Tandem");
    Some((secret, address))
}

/// A code counts for so long.
const STEP_S: u64 = 30;

/// Which code of this secret it is, if it is the present one or its neighbour (RFC 6238 section 5.2) and later than the one that was `used`
/// last.
pub(crate) fn step_of_code(secret: &str, code: &str, now_s: u64, used: u64) -> Option<u64> {
    let secret = Secret::try_from_base32(secret).ok()?;
    let factor = Builder::new().with_secret(secret).with_skew(0).with_step_duration(STEP_S).build().ok()?;
    let now = now_s / STEP_S;
    let mut steps = now.saturating_sub(1)..=now + 1;
    steps.find(|step| *step > used && factor.check(code, step * STEP_S).is_some())
}

/// Who tried, as far as he is known.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Party {
    /// From this network, at this account.
    Stranger(IpAddr, String),
    /// From this network, at any: an office may have one address, and many people who mistype.
    Network(IpAddr),
    /// From anywhere, at this account.
    Strangers(String),
    /// A browser that has logged in at this account before.
    Friend(String),
}

impl Party {
    /// Somebody at a browser that nobody knows.
    pub(crate) fn unknown(from: IpAddr, email: &str) -> Vec<Party> {
        vec![
            Party::Stranger(from, email.to_owned()),
            Party::Network(from),
            Party::Strangers(email.to_owned()),
        ]
    }
}

/// Guesses that failed at this node.
#[derive(Debug, Default)]
pub(crate) struct Guesses(Mutex<BTreeMap<Party, Failed>>);

#[derive(Debug, Clone, Copy)]
struct Failed {
    times: u32,
    last: Instant,
}

/// So many may fail before one has to wait.
const FREE: u32 = 5;
/// The same for all strangers together: one alone has to wait long before.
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
    /// So long these have to wait before they may try again.
    pub(crate) fn wait(&self, parties: &[Party], now: Instant) -> Duration {
        let failed = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let wait = |party: &Party| {
            let failed = failed.get(party)?;
            Some((failed.last + failed.wait(party.free())).saturating_duration_since(now))
        };
        parties.iter().filter_map(wait).max().unwrap_or_default()
    }

    /// One more has failed.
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
            // Who has been quiet for so long begins anew.
            let before = if now.saturating_duration_since(one.last) > WAIT_MAX { 0 } else { one.times };
            *one = Failed { times: before.saturating_add(1), last: now };
        }
    }

    /// The last try of these was none that failed.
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

/// What a browser keeps that has logged in at an account: any node knows it again.
pub(crate) fn friend(cluster: &Cluster, email: &str) -> String {
    hex(&cluster.derived_key(&format!("browser of {email}")))
}

/// Whether this is that.
pub(crate) fn is_friend(cluster: &Cluster, email: &str, shown: &str) -> bool {
    friend(cluster, email).as_bytes().ct_eq(shown.as_bytes()).into()
}

/// What somebody hears who has to wait.
pub(crate) fn wait_for(wait: Duration) -> Problem {
    Problem::too_many(
        "too many wrong passwords were tried, for this account or from this address",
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
        // Its appendix B, the last six digits: the secret is 12345678901234567890.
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
        assert!(guesses.wait(&elsewhere, now) > Duration::ZERO, "many strangers are slowed together");
        assert_eq!(guesses.wait(&friend, now), Duration::ZERO);
        assert_eq!(guesses.wait(&stranger, now + 2 * WAIT_MAX), Duration::ZERO);
    }
}
