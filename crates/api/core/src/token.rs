//! API tokens: 256 random bits, shown once and stored as a SHA-256 hash.

pub use base16ct::lower::encode_string as hex;
use sha2::{Digest, Sha256};
use tandem_state::config::{ConfigChange, Token};
use tandem_state::shares::legacy;
use tandem_state::{ClusterTime, Command, Principal, State, TenantId, message};

use crate::api::Api;
use crate::problem::{ErrorCode, Problem};
use crate::session::Session;

/// The prefix of every token, so that secret scanners can find leaked ones.
const PREFIX: &str = "tandem_";
/// Maximum number of expired tokens that each new token deletes.
const PURGED_MAX: usize = 100;
/// The number of tokens and links at which only an operator can add one to a tenant. It is less than the tenant's
/// share of tokens, which leaves room for its sessions.
const TENANT_TOKENS_MAX: usize = 500;

/// The system's random number generator failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NoRandomness;

/// Generates a token, and returns its secret and the record to store. The secret is never stored or logged.
pub fn generate(id: String, created: ClusterTime) -> Result<(String, Token), NoRandomness> {
    let mut bits = [0_u8; 32];
    getrandom::fill(&mut bits).map_err(|_| NoRandomness)?;
    let secret = secret_of(&bits);
    let token = Token { id, hash: hash(&secret), created, ..Token::default() };
    Ok((secret, token))
}

/// Writes 256 unpredictable bits as a secret.
pub(crate) fn secret_of(bits: &[u8; 32]) -> String {
    format!("{PREFIX}{}", hex(bits))
}

/// Generates a random token ID.
pub fn random_id() -> Result<String, NoRandomness> {
    let mut bits = [0_u8; 6];
    getrandom::fill(&mut bits).map_err(|_| NoRandomness)?;
    Ok(format!("tok-{}", hex(&bits)))
}

/// How a session was opened. Its ID says so, because format 5 has no field for it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LoginMethod {
    Password,
    /// A login link or single sign-on.
    Other,
}

impl LoginMethod {
    const PASSWORD_SUFFIX: &str = "-pw";

    pub fn of(session: &Token) -> LoginMethod {
        if session.id.ends_with(Self::PASSWORD_SUFFIX) { LoginMethod::Password } else { LoginMethod::Other }
    }

    pub(crate) fn session_id(self) -> Result<String, NoRandomness> {
        Ok(random_id()? + if self == LoginMethod::Password { Self::PASSWORD_SUFFIX } else { "" })
    }
}

/// The stored hash of a token's secret.
pub fn hash(secret: &str) -> [u8; 32] {
    Sha256::digest(secret.as_bytes()).into()
}

/// Finds an unexpired token and its owner. The lookup is by hash, so its timing reveals nothing about valid secrets.
pub fn find<'a>(state: &'a State, secret: &str) -> Option<(TenantId, &'a Token)> {
    state.token_by_hash(&hash(secret)).filter(|(_, token)| token.is_unexpired(state.time))
}

/// The name of a tenant in a [`ConfigChange`]. It is empty for the provider.
pub fn owner_name(view: &State, owner: TenantId) -> &str {
    view.tenant(owner).map_or("", |tenant| &tenant.name)
}

/// The changes that delete an owner's expired tokens. From version 5 the leader's tick does that, and a second removal
/// would be refused.
pub(crate) fn purge_expired(view: &State, owner: TenantId) -> impl Iterator<Item = ConfigChange> {
    let purged = if legacy::keeps_expired_tokens(view) { PURGED_MAX } else { 0 };
    let expired = view.all_of::<Token>(owner).filter(|token| !token.is_unexpired(view.time)).take(purged);
    expired.map(move |token| ConfigChange::remove::<Token>(owner_name(view, owner), &token.id))
}

/// Deletes an owner's expired tokens. This is a command of its own, because a concurrent request may delete the same
/// tokens, and that refusal must not fail a request.
pub async fn purge(api: &Api, owner: TenantId) {
    let changes: Vec<ConfigChange> = purge_expired(&api.cluster.view(), owner).collect();
    if !changes.is_empty() {
        let node = Principal::Node(api.cluster.node_id());
        let _ = api.cluster.propose(node, None, Command::Configure { changes }).await;
    }
}

/// How many more tokens and links the session may add to the tenant.
pub fn room(session: &Session, owner: TenantId) -> usize {
    let view = &session.view;
    let live =
        view.all_of::<Token>(owner).filter(|token| !token.is_session() && token.is_unexpired(view.time));
    if session.is_operator() { usize::MAX } else { TENANT_TOKENS_MAX.saturating_sub(live.count()) }
}

/// Fails with 409 if the session may not add another token or link to the tenant.
pub fn check_quota(session: &Session, owner: TenantId) -> Result<(), Problem> {
    if room(session, owner) > 0 {
        return Ok(());
    }
    let detail = message!(
        limit_reached(most = TENANT_TOKENS_MAX),
        "the tenant has reached its limit of {TENANT_TOKENS_MAX} tokens and unused links; revoke some, or wait until \
         links expire"
    );
    Err(Problem::new(ErrorCode::LimitReached, detail))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_hash_of_a_secret_is_stored() {
        let (secret, token) = generate("one".into(), ClusterTime(0)).unwrap();
        assert_eq!((secret.len(), token.hash), ("tandem_".len() + 64, hash(&secret)));
        assert_eq!(find(&State::default(), &secret), None);
    }
}
