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
use tandem_state::TenantId;
use tandem_state::config::{User, is_password_hash};
use tokio::sync::Semaphore;
use totp_rs::{Builder, Secret};

use crate::problem::Problem;
use crate::token::hex;

/// A password check takes a core for tens of milliseconds, and 19 MiB. Trusted clients have their own permit, so they
/// never wait behind unknown ones.
static TRUSTED_PERMITS: Semaphore = Semaphore::const_new(1);
static UNKNOWN_PERMITS: Semaphore = Semaphore::const_new(1);
static QUEUE: PasswordCheckQueue = PasswordCheckQueue(Mutex::new(BTreeMap::new()));
/// Maximum number of unknown clients that wait for a password check, in total and per network. Further ones get 429.
const WAITING_MAX: usize = 64;
const WAITING_PER_NETWORK_MAX: usize = 8;

/// Counts the unknown clients that wait for a password check, by network.
struct PasswordCheckQueue(Mutex<BTreeMap<IpAddr, usize>>);

/// A slot in the queue, released on drop.
struct QueueSlot<'a>(&'a PasswordCheckQueue, IpAddr);

impl PasswordCheckQueue {
    fn enter(&self, from: IpAddr) -> Option<QueueSlot<'_>> {
        let mut waiting = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let (all, of_network) = (waiting.values().sum::<usize>(), waiting.entry(from).or_default());
        if all >= WAITING_MAX || *of_network >= WAITING_PER_NETWORK_MAX {
            return None;
        }
        *of_network += 1;
        Some(QueueSlot(self, from))
    }
}

impl Drop for QueueSlot<'_> {
    fn drop(&mut self) {
        let mut waiting = self.0.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(of_network) = waiting.get_mut(&self.1) {
            *of_network = of_network.saturating_sub(1);
        }
        waiting.retain(|_, of_network| *of_network > 0);
    }
}

/// Hashes a password, or returns `known` if that is a hash of the same password. Hashing is slow, so the runtime moves
/// other tasks, such as call setup, off this thread.
pub(crate) fn hash_password(password: &str, known: &str) -> String {
    tokio::task::block_in_place(|| hash(password, known))
}

fn hash(password: &str, known: &str) -> String {
    if matches_hash(password, known) {
        return known.to_owned();
    }
    let mut salt = [0_u8; 16];
    let salted = getrandom::fill(&mut salt).ok();
    let hash =
        salted.and_then(|()| Argon2::default().hash_password_with_salt(password.as_bytes(), &salt).ok());
    hash.map(|hash| hash.to_string()).unwrap_or_default()
}

fn matches_hash(password: &str, hash: &str) -> bool {
    if !is_password_hash(hash) {
        return false;
    }
    let hash = PasswordHash::new(hash);
    hash.is_ok_and(|hash| Argon2::default().verify_password(password.as_bytes(), &hash).is_ok())
}

/// The hash that is checked for an unknown user, so that the response time does not reveal which accounts exist.
const DUMMY_HASH: &str =
    "$argon2id$v=19$m=19456,t=2,p=1$bm9ib2R5cyBzYWx0$RYKqVeYXdWSpqHVpVh6Zl2rJ3yTDm1ZkQ3sm0YtUFCk";

/// Checks a user's password. For an unknown user it returns `false`, and takes as long. `from` is the network of an
/// unknown client, and `None` for a trusted one.
pub async fn verify_password(
    user: Option<&User>,
    password: String,
    from: Option<IpAddr>,
) -> Result<bool, Problem> {
    let busy = || Problem::too_many("too many logins are in progress; try again shortly", 1);
    let _waiting = from.map(|from| QUEUE.enter(from).ok_or_else(busy)).transpose()?;
    let permits = if from.is_some() { &UNKNOWN_PERMITS } else { &TRUSTED_PERMITS };
    let hash = user.map(|user| user.password_hash.0.clone()).filter(|hash| !hash.is_empty());
    let is_known = hash.is_some();
    let hash = hash.unwrap_or_else(|| DUMMY_HASH.to_owned());
    let _permit = permits.acquire().await.map_err(|_| Problem::internal())?;
    let found = tokio::task::spawn_blocking(move || matches_hash(&password, &hash)).await;
    Ok(found.unwrap_or(false) && is_known)
}

/// Generates a TOTP secret, and its `otpauth://` URI for an authenticator app.
pub fn generate_totp(email: &str) -> Option<(String, String)> {
    let mut secret = [0_u8; 20];
    getrandom::fill(&mut secret).ok()?;
    let secret = Secret::new_stack(secret).to_base32();
    let address = format!("otpauth://totp/Tandem:{email}?secret={secret}&issuer=Tandem");
    Some((secret, address))
}

/// The TOTP time step.
const TOTP_STEP_S: u64 = 30;

/// Verifies a TOTP code and returns its time step. The step must be the current or an adjacent one (RFC 6238 section
/// 5.2), and later than the last `used` step, which prevents replay.
pub fn verify_totp(secret: &str, code: &str, now_s: u64, used: u64) -> Option<u64> {
    let secret = Secret::try_from_base32(secret).ok()?;
    let factor =
        Builder::new().with_secret(secret).with_skew(0).with_step_duration(TOTP_STEP_S).build().ok()?;
    let now = now_s / TOTP_STEP_S;
    let mut steps = now.saturating_sub(1)..=now + 1;
    steps.find(|step| *step > used && factor.check(code, step * TOTP_STEP_S).is_some())
}

/// A key under which failed logins, or requests for password links, are counted.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum ThrottleKey {
    /// One network and one account.
    NetworkAndAccount(IpAddr, String),
    /// One network and any account. An office may have many users who mistype behind one NAT address.
    Network(IpAddr),
    /// One account, from any unknown client.
    Account(String),
    /// A browser that has logged in to this account before.
    TrustedBrowser(String),
    /// One tenant's invitations to one e-mail address.
    Recipient(String),
    /// The invitations from one tenant.
    Sender(TenantId),
    /// The single sign-ons from one network. An identity provider's outage must not delay password logins.
    SingleSignOn(IpAddr),
}

impl ThrottleKey {
    /// The keys for a login from an unknown browser.
    pub fn for_unknown_browser(from: IpAddr, email: &str) -> Vec<ThrottleKey> {
        vec![
            ThrottleKey::NetworkAndAccount(from, email.to_owned()),
            ThrottleKey::Network(from),
            ThrottleKey::Account(email.to_owned()),
        ]
    }
}

/// Counts the failed logins at this node, and computes the back-off.
#[derive(Debug, Default)]
pub struct LoginThrottle(Mutex<BTreeMap<ThrottleKey, LoginFailures>>);

#[derive(Debug, Clone, Copy)]
struct LoginFailures {
    count: u32,
    last: Instant,
}

/// Failed logins that are allowed before the back-off starts.
const FREE_FAILURES: u32 = 5;
/// The same for a whole network or account. A single client reaches its own back-off much earlier.
const FREE_FAILURES_SHARED: u32 = 100;
const BACKOFF_MAX: Duration = Duration::from_secs(900);
const KEYS_MAX: usize = 100_000;

impl ThrottleKey {
    fn free_failures(&self) -> u32 {
        match self {
            ThrottleKey::NetworkAndAccount(..)
            | ThrottleKey::TrustedBrowser(_)
            | ThrottleKey::Recipient(_) => FREE_FAILURES,
            ThrottleKey::Network(_)
            | ThrottleKey::Account(_)
            | ThrottleKey::Sender(_)
            | ThrottleKey::SingleSignOn(_) => FREE_FAILURES_SHARED,
        }
    }
}

impl LoginFailures {
    fn backoff(self, free: u32) -> Duration {
        match self.count.checked_sub(free) {
            None => Duration::ZERO,
            Some(more) => Duration::from_secs(1 << more.min(10)).min(BACKOFF_MAX),
        }
    }
}

impl LoginThrottle {
    /// The remaining back-off: the longest of these keys.
    pub fn backoff(&self, keys: &[ThrottleKey], now: Instant) -> Duration {
        let failed = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let wait = |key: &ThrottleKey| {
            let failed = failed.get(key)?;
            Some((failed.last + failed.backoff(key.free_failures())).saturating_duration_since(now))
        };
        keys.iter().filter_map(wait).max().unwrap_or_default()
    }

    /// Counts a failed login under each key.
    pub fn record_failure(&self, keys: &[ThrottleKey], now: Instant) {
        let mut failed = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if failed.len() >= KEYS_MAX {
            failed.retain(|_, failed| now.saturating_duration_since(failed.last) < BACKOFF_MAX);
        }
        if failed.len() >= KEYS_MAX {
            failed.clear();
        }
        for key in keys {
            let one = failed.entry(key.clone()).or_insert(LoginFailures { count: 0, last: now });
            // The count restarts after `BACKOFF_MAX` without a failure.
            let before = if now.saturating_duration_since(one.last) > BACKOFF_MAX { 0 } else { one.count };
            *one = LoginFailures { count: before.saturating_add(1), last: now };
        }
    }

    /// Counts a request like a failed login. Returns `false`, and counts nothing, during the back-off.
    pub fn admit(&self, keys: &[ThrottleKey], now: Instant) -> bool {
        let is_admitted = self.backoff(keys, now).is_zero();
        if is_admitted {
            self.record_failure(keys, now);
        }
        is_admitted
    }

    /// Takes back the last attempt, which was counted in advance but did not fail.
    pub fn record_success(&self, keys: &[ThrottleKey]) {
        let mut failed = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        for key in keys {
            match (key, failed.get_mut(key)) {
                (ThrottleKey::TrustedBrowser(_), _) => drop(failed.remove(key)),
                (_, Some(one)) => one.count = one.count.saturating_sub(1),
                (_, None) => {}
            }
        }
    }
}

/// The cookie value that marks a browser as trusted for an account. Any node can verify it.
pub(crate) fn trusted_cookie(cluster: &Cluster, email: &str) -> String {
    hex(&cluster.derived_key(&format!("browser of {email}")))
}

/// Verifies a trusted browser's cookie, in constant time.
pub fn is_trusted_cookie(cluster: &Cluster, email: &str, presented: &str) -> bool {
    trusted_cookie(cluster, email).as_bytes().ct_eq(presented.as_bytes()).into()
}

/// The 429 response for a client in back-off.
pub(crate) fn backoff_problem(wait: Duration) -> Problem {
    Problem::too_many(
        "too many failed logins for this account or from this address; try again later",
        u32::try_from(wait.as_secs()).unwrap_or(u32::MAX) + 1,
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_password_is_verified_against_its_hash() {
        let hash = hash_password("a-long-one-please", "");
        assert!(matches_hash("a-long-one-please", &hash) && !matches_hash("another", &hash));
        assert_eq!(hash_password("a-long-one-please", &hash), hash);
        assert!(PasswordHash::new(DUMMY_HASH).is_ok() && !matches_hash("", DUMMY_HASH));
    }

    #[test]
    fn totp_codes_match_rfc_6238() {
        // The last six digits of the test vectors in appendix B. The secret is 12345678901234567890.
        let secret = "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ";
        let step = |code: &str, now_s: u64, used: u64| verify_totp(secret, code, now_s, used);
        assert_eq!(step("287082", 59, 0), Some(1));
        assert_eq!(step("081804", 1_111_111_109, 0), Some(37_037_036));
        assert_eq!([step("287082", 200, 0), step("", 59, 0), step("287082", 59, 1)], [None; 3]);
        assert_eq!(verify_totp("?", "287082", 59, 0), None);
        let (generated, _) = generate_totp("ann@acme.example").unwrap();
        assert_eq!(generated.len(), 32);
    }

    #[test]
    fn one_network_takes_only_its_share_of_the_queue() {
        let queue = PasswordCheckQueue(Mutex::new(BTreeMap::new()));
        let enter = |last: u8| queue.enter([192, 0, 2, last].into());
        let flood: Vec<_> = (0..20).filter_map(|_| enter(1)).collect();
        assert!(flood.len() == WAITING_PER_NETWORK_MAX && enter(2).is_some());
        let many: Vec<_> = (2..100).flat_map(|host| [enter(host), enter(host)]).flatten().collect();
        assert_eq!(flood.len() + many.len(), WAITING_MAX);
        drop((flood, many));
        assert!(enter(1).is_some());
    }

    #[test]
    fn a_refused_request_does_not_extend_the_backoff() {
        let (throttle, now) = (LoginThrottle::default(), Instant::now());
        let keys = [ThrottleKey::Recipient("ann".into())];
        assert_eq!((0..20).filter(|_| throttle.admit(&keys, now)).count(), 5);
        assert!(throttle.admit(&keys, now + Duration::from_secs(1)));
    }

    #[test]
    fn backoff_delays_an_unknown_client_but_not_a_trusted_browser() {
        let (throttle, now) = (LoginThrottle::default(), Instant::now());
        let [attacker, elsewhere] =
            [1, 2].map(|last| ThrottleKey::for_unknown_browser([192, 0, 2, last].into(), "ann"));
        let colleague = ThrottleKey::for_unknown_browser([192, 0, 2, 1].into(), "ben");
        let trusted_cookie = [ThrottleKey::TrustedBrowser("ann".into())];
        for _ in 0..FREE_FAILURES {
            assert_eq!(throttle.backoff(&attacker, now), Duration::ZERO);
            throttle.record_failure(&attacker, now);
        }
        assert_eq!(throttle.backoff(&attacker, now), Duration::from_secs(1));
        (0..20).for_each(|_| throttle.record_failure(&attacker, now));
        assert_eq!(throttle.backoff(&attacker, now), BACKOFF_MAX);
        for others in [&elsewhere[..], &colleague, &trusted_cookie] {
            assert_eq!(throttle.backoff(others, now), Duration::ZERO, "{others:?}");
        }
        (0..FREE_FAILURES_SHARED).for_each(|_| throttle.record_failure(&elsewhere[2..], now));
        assert!(
            throttle.backoff(&elsewhere, now) > Duration::ZERO,
            "distributed failures delay the whole account"
        );
        assert_eq!(throttle.backoff(&trusted_cookie, now), Duration::ZERO);
        assert_eq!(throttle.backoff(&attacker, now + 2 * BACKOFF_MAX), Duration::ZERO);
    }
}
