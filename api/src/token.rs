//! API tokens: 256 random bits, shown once and stored as a SHA-256 hash.

use sha2::{Digest, Sha256};
use tandem_state::config::Token;
use tandem_state::{ClusterTime, State, TenantId};

/// The prefix of every token, so that secret scanners can find leaked ones.
const PREFIX: &str = "tandem_";

/// The system's random number generator failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NoRandomness;

/// Generates a token, and returns its secret and the record to store. The secret is never stored or logged.
pub fn generate(id: String, created: ClusterTime) -> Result<(String, Token), NoRandomness> {
    let mut bits = [0_u8; 32];
    getrandom::fill(&mut bits).map_err(|_| NoRandomness)?;
    let secret = format!("{PREFIX}{}", hex(&bits));
    let token = Token { id, hash: hash(&secret), created, ..Token::default() };
    Ok((secret, token))
}

/// Generates a random token ID.
pub fn random_id() -> Result<String, NoRandomness> {
    let mut bits = [0_u8; 6];
    getrandom::fill(&mut bits).map_err(|_| NoRandomness)?;
    Ok(format!("tok-{}", hex(&bits)))
}

/// The stored hash of a token's secret.
pub fn hash(secret: &str) -> [u8; 32] {
    Sha256::digest(secret.as_bytes()).into()
}

/// Finds an unexpired token and its owner. The lookup is by hash, so its timing reveals nothing about valid secrets.
pub(crate) fn find<'a>(state: &'a State, secret: &str) -> Option<(TenantId, &'a Token)> {
    state.token_by_hash(&hash(secret)).filter(|(_, token)| token.is_unexpired(state.time))
}

/// Encodes bytes as lower-case hexadecimal.
pub(crate) fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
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
