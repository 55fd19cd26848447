//! SIP digest authentication: maps a request to a tenant's user, or to a challenge or rejection. Also holds the
//! calls-per-second (CPS) limiter.

mod accounts;
mod claim;

use std::collections::BTreeMap;
use std::net::IpAddr;

use tandem_sip::digest::{Credentials, DigestResult, NonceKey, NonceState, StoredHa1, UsedNonces};
use tandem_sip::message::{Contacts, Message};
use tandem_sip::method::Method;
use tandem_sip::uri::Uri;
use tandem_state::config::{Device, Extension, Token};
use tandem_state::{AuthFailureReason, Binding, NodeId, Party, State, TenantId};

use crate::endpoint::quirks;
use crate::machine::Now;
pub(crate) use accounts::{addressed_extension, is_login_of};
pub use claim::Claim;
use claim::Secrets;

/// The lifetime of a nonce.
pub const NONCE_MS: u64 = 5 * 60_000;

/// An authenticated user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct User {
    pub tenant: TenantId,
    /// The tenant's SIP domain.
    pub domain: String,
    /// The extension's number and name.
    pub party: Party,
}

/// The result of checking a request's credentials.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum AuthResult {
    Authenticated(User),
    /// Respond with 401.
    Challenged {
        realm: String,
        /// The nonce was not acceptable: too old, not ours, already used with this count, or for another login.
        stale: bool,
    },
    /// The password is right, but only the node that has issued the nonce knows whether this is a replay.
    Unconfirmed(NonceUse),
    /// Reject the request. The phone never learns which part was wrong.
    Refused {
        /// Usually 403.
        status: u16,
        /// The value of `reason` in `tandem_auth_failures_total`.
        reason: &'static str,
        /// The reason that administrators see.
        why: Option<AuthFailureReason>,
    },
}

/// The state for validating nonces.
#[derive(Debug)]
pub struct Nonces<'a> {
    /// Verifies the nonces of every node.
    pub key: &'a NonceKey,
    /// The nonces that were used at this node.
    pub used: &'a mut UsedNonces,
    /// This node. It cannot know whether another node's nonce was already used there.
    pub node: NodeId,
    pub issuer: IssuerSays,
}

/// One use of a nonce.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NonceUse {
    pub issuer: NodeId,
    pub issued_ms: u64,
    pub nonce: String,
    pub username: String,
    pub count: u32,
}

impl NonceUse {
    /// Records the use. False if it is a replay.
    pub(super) fn record(&self, used: &mut UsedNonces, now: Now) -> bool {
        let stale_before_ms = now.timestamp().0.saturating_sub(NONCE_MS);
        used.accept(stale_before_ms, self.issued_ms, &self.nonce, &self.username, self.count)
    }
}

/// The issuing node's reply about the use of its nonce.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum IssuerSays {
    #[default]
    NotAsked,
    First,
    Replay,
    /// The node is down, or did not respond in time.
    Nothing,
    /// An emergency call waits for no other node, so only this node's own record counts.
    Irrelevant,
}

/// The capacity for used nonces: several times the number of phones that register at one node within [`NONCE_MS`].
pub const USED_NONCES_MAX: usize = 400_000;

/// A nonce's salt: the low bits of the issuing node's ID, followed by random bits.
pub fn salt(node: NodeId, random: u64) -> u64 {
    (node.0 << NODE_BITS) | (random >> (64 - NODE_BITS))
}

/// The node that has issued a nonce with this salt. One that has left the cluster gets an ID that no node has.
pub(super) fn issuer_of(state: &State, own: NodeId, salted: u64) -> NodeId {
    let mut nodes = std::iter::once(own).chain(state.nodes.records().keys().copied());
    nodes
        .find(|node| salt(*node, 0) >> NODE_BITS == salted >> NODE_BITS)
        .unwrap_or(NodeId(salted >> NODE_BITS))
}

/// The number of random bits in a salt.
const NODE_BITS: u32 = 48;

/// Checks the digest credentials of a request from the host `from`.
pub fn authenticate(
    state: &State,
    nonces: Nonces<'_>,
    now: Now,
    from: IpAddr,
    claim: &Claim<'_>,
) -> AuthResult {
    let request = claim.request;
    let Some(offer) = claim.offer(state, nonces.key) else {
        return refused(403, "unknown_domain", Some(AuthFailureReason::UnknownDomain));
    };
    let challenged = |stale| AuthResult::Challenged { realm: offer.realm.to_owned(), stale };
    let key = nonces.key;
    let check = |realm: &str, nonce: &str| key.check((realm, from), nonce, now.timestamp().0, NONCE_MS);
    let Some(credentials) = &claim.credentials_for(&offer) else {
        // Only the credentials have named the login. Most phones answer a second challenge only if it is stale.
        let has_answered = |given: &Credentials<'_>| check(given.realm, given.nonce) != NonceState::Forged;
        // The tenant's former cluster may have sent the first challenge, with a nonce that is unknown here.
        let is_forwarded = crate::endpoint::relay::is_forwarded(state, request);
        let is_second = claim.credentials().is_some_and(|given| is_forwarded || has_answered(given));
        return challenged(claim.has_several_offers(state) && is_second);
    };
    if !quirks::digest_uri_matches(credentials.uri, request.request_uri()) {
        return refused(400, "wrong_uri", Some(AuthFailureReason::WrongDigestUri));
    }
    let nonce = check(offer.realm, credentials.nonce);
    if nonce == NonceState::Forged {
        return challenged(true);
    }
    let known = claim.known();
    let is_valid =
        verify_digest(credentials, request, known.map(|(_, _, secrets)| secrets).unwrap_or_default());
    let Some((tenant, extension, _)) = known else {
        return refused(403, "wrong_credentials", Some(AuthFailureReason::UnknownExtension));
    };
    if !is_valid {
        return refused(403, "wrong_credentials", Some(AuthFailureReason::WrongPassword));
    }
    let (NonceState::Fresh { issued_ms }, Some(count)) = (nonce, credentials.nonce_count()) else {
        return challenged(true);
    };
    let issuer = issuer_of(state, nonces.node, NonceKey::salt_of(credentials.nonce).unwrap_or_default());
    let (nonce, username) = (credentials.nonce.to_owned(), credentials.username.to_owned());
    let used = NonceUse { issuer, issued_ms, nonce, username, count };
    let is_first = match nonces.issuer {
        _ if issuer == nonces.node => used.record(nonces.used, now),
        IssuerSays::NotAsked if !state.nodes.is_down(issuer) => return AuthResult::Unconfirmed(used),
        IssuerSays::NotAsked | IssuerSays::Nothing => {
            has_failed_over(state, (tenant, extension), from, request) && used.record(nonces.used, now)
        }
        IssuerSays::First => {
            // This record counts once the issuer is lost.
            used.record(nonces.used, now);
            true
        }
        IssuerSays::Replay => false,
        IssuerSays::Irrelevant => used.record(nonces.used, now),
    };
    if is_first { AuthResult::Authenticated(user(state, tenant, extension)) } else { challenged(true) }
}

/// Whether the request has credentials that no nonce would make valid.
pub(crate) fn has_wrong_credentials(claim: &Claim<'_>) -> bool {
    claim.credentials().is_some_and(|given| {
        claim.known().is_none_or(|(_, _, secrets)| !verify_digest(given, claim.request, secrets))
    })
}

fn refused(status: u16, reason: &'static str, why: Option<AuthFailureReason>) -> AuthResult {
    AuthResult::Refused { status, reason, why }
}

/// The tenant and extension that a request claims, without authentication.
pub fn claimed_account(state: &State, request: &Message) -> Option<(TenantId, String)> {
    let claim = Claim::of(state, request);
    let (tenant, number) = claim.account()?;
    Some((tenant, number.to_owned()))
}

/// The provisioned device that has this user name.
pub(crate) fn device_of<'a>(state: &'a State, tenant: TenantId, username: &str) -> Option<&'a Device> {
    state.find::<Device>(tenant, username).filter(|_| state.extension(tenant, username).is_none())
}

/// The browser session that has this user name.
pub(crate) fn session_of<'a>(state: &'a State, tenant: TenantId, username: &str) -> Option<&'a Token> {
    let is_other =
        state.extension(tenant, username).is_some() || device_of(state, tenant, username).is_some();
    state.browser_session(tenant, username).filter(|_| !is_other)
}

/// The request's address of record for display: in lower case, without the scheme.
pub fn display_aor(request: &Message) -> String {
    let record = address_of_record(request);
    record.split_once(':').map_or(record, |(_, rest)| rest).to_ascii_lowercase()
}

/// A lost node's nonce is good only from a phone that is registered from this host, with the same Contact host. An
/// eavesdropper who replays the credentials is challenged again.
fn has_failed_over(
    state: &State,
    (tenant, extension): (TenantId, &Extension),
    from: IpAddr,
    request: &Message,
) -> bool {
    let host = |uri: &str| Uri::parse(uri).ok().map(|uri| uri.host.to_ascii_lowercase());
    let contact = match request.contacts() {
        Contacts::Star => None,
        Contacts::List(contacts) => contacts.first().and_then(|contact| host(contact.uri)),
    };
    state.registrations.bindings_of(tenant, &extension.number).any(|Binding { spec, .. }| {
        let is_there = contact.is_none() || host(&spec.contact) == contact;
        is_there && spec.phone_address().unwrap_or(spec.flow.remote).ip() == from
    })
}

/// Verifies the digest. An unknown user is checked against dummy digests, so that both cases take the same work.
fn verify_digest(credentials: &Credentials<'_>, request: &Message, secrets: Secrets<'_>) -> bool {
    let [first, second] = secrets.map(|secret| {
        secret.map(|secret| StoredHa1 { md5: non_empty(&secret.md5), sha256: non_empty(&secret.sha256) })
    });
    let method = request.method().as_str();
    let is_valid = |stored: StoredHa1<'_>| credentials.verify(method, stored) == DigestResult::Valid;
    // Anybody can sign with the dummy digests.
    (is_valid(first.unwrap_or(DUMMY_HA1)) && first.is_some()) || second.is_some_and(is_valid)
}

const DUMMY_HA1: StoredHa1<'static> = StoredHa1 {
    md5: Some("--------------------------------"),
    sha256: Some("----------------------------------------------------------------"),
};

fn non_empty(digest: &str) -> Option<&str> {
    (!digest.is_empty()).then_some(digest)
}

fn user(state: &State, tenant: TenantId, extension: &Extension) -> User {
    let party = Party { number: extension.number.clone(), name: extension.name.clone() };
    User {
        tenant,
        domain: state.tenant(tenant).map(|config| config.domain.clone()).unwrap_or_default(),
        party,
    }
}

/// The request's first well-formed credentials, not yet verified.
pub(crate) fn credentials(request: &Message) -> Option<Credentials<'_>> {
    claim::all_credentials(request).next()
}

/// The request's address of record: To for a REGISTER, otherwise From.
fn address_of_record(request: &Message) -> &str {
    if *request.method() == Method::Register { request.to().uri } else { request.from().uri }
}

/// Calls-per-second limits for each tenant (`limits.calls_per_second`) and extension. Each node enforces them on the
/// calls that it receives.
#[derive(Debug, Clone, Default)]
pub struct CallRates {
    buckets: BTreeMap<(TenantId, Option<String>), Bucket>,
    /// Each extension's half of its tenant's rate.
    halves: BTreeMap<(TenantId, String), Bucket>,
}

/// A token bucket, in thousandths of a call.
#[derive(Debug, Clone, Copy)]
struct Bucket {
    milli: u64,
    at_ms: u64,
}

impl Bucket {
    /// The bucket of `key`, refilled. It holds the calls of one second.
    fn of<K: Ord>(buckets: &mut BTreeMap<K, Bucket>, key: K, now_ms: u64, per_second: u64) -> &mut Bucket {
        let full = per_second * 1_000;
        let bucket = buckets.entry(key).or_insert(Bucket { milli: full, at_ms: now_ms });
        let refill = now_ms.saturating_sub(bucket.at_ms).saturating_mul(per_second);
        *bucket = Bucket { milli: bucket.milli.saturating_add(refill).min(full), at_ms: now_ms };
        bucket
    }

    /// Takes one call, if `kept` calls then remain.
    fn take(&mut self, kept: u64) -> bool {
        let is_enough = self.milli >= (kept + 1) * 1_000;
        if is_enough {
            self.milli -= 1_000;
        }
        is_enough
    }
}

impl CallRates {
    /// Takes an extension's call from its tenant's bucket. Beyond half of the tenant's rate, the extension leaves half
    /// of the bucket to the others, so it gets only what they do not use.
    pub fn try_acquire_shared(
        &mut self,
        now_ms: u64,
        (tenant, extension): (TenantId, &str),
        per_second: Option<u32>,
    ) -> bool {
        let Some(rate) = per_second.map(u64::from) else { return true };
        let own = Bucket::of(&mut self.halves, (tenant, extension.to_owned()), now_ms, rate.div_ceil(2));
        let kept = if own.milli >= 1_000 { 0 } else { rate / 2 };
        let is_admitted = Bucket::of(&mut self.buckets, (tenant, None), now_ms, rate).take(kept);
        if is_admitted {
            own.take(0);
        }
        is_admitted
    }

    /// Takes one call from the bucket of a tenant or extension. False if the bucket is empty.
    pub fn try_acquire(
        &mut self,
        now_ms: u64,
        of: (TenantId, Option<&str>),
        per_second: Option<u32>,
    ) -> bool {
        let Some(per_second) = per_second.map(u64::from) else { return true };
        Bucket::of(&mut self.buckets, (of.0, of.1.map(str::to_owned)), now_ms, per_second).take(0)
    }
}

#[cfg(test)]
mod tests;
