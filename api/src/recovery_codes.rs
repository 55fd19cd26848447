//! Recovery codes. Each one replaces a TOTP code once, for a user who has lost the authenticator.

use tandem_state::config::{RECOVERY_CODES, Secret, User};

use crate::token::{self, hex};

/// 80 random bits are too many to search, so a fast hash protects a stored code.
const CODE_BYTES: usize = 10;

/// Generates a set of codes, and their hashes. `None` if the system has no randomness.
pub(crate) fn generate() -> Option<(Vec<String>, Vec<Secret>)> {
    let mut bits = [0_u8; RECOVERY_CODES * CODE_BYTES];
    getrandom::fill(&mut bits).ok()?;
    let written = |code: &[u8]| code.chunks(2).map(hex).collect::<Vec<_>>().join("-");
    let codes: Vec<String> = bits.chunks(CODE_BYTES).map(written).collect();
    let hashes = codes.iter().map(|code| hash(code)).collect();
    Some((codes, hashes))
}

/// Case, spaces and hyphens do not matter.
fn hash(code: &str) -> Secret {
    let plain = code.to_ascii_lowercase().replace(|c: char| c == '-' || c.is_whitespace(), "");
    Secret(hex(&token::hash(&plain)))
}

/// The user without this code. `None` unless it is one of the user's unused codes.
pub(crate) fn spend(user: &User, code: &str) -> Option<User> {
    let (spent, mut after) = (hash(code), user.clone());
    after.recovery_codes.retain(|known| *known != spent);
    (after.recovery_codes.len() < user.recovery_codes.len()).then_some(after)
}
