//! Recovery codes. Each one replaces a TOTP code once, for a user who has lost the authenticator.

use tandem_state::config::{RECOVERY_CODES, Secret, User};

use crate::token::{self, hex};

/// 80 random bits are too many to search, so a fast hash protects a stored code.
const CODE_BYTES: usize = 10;

/// A set of codes, as the user gets them and as the state has them.
pub struct RecoveryCodes {
    pub codes: Vec<String>,
    pub hashes: Vec<Secret>,
}

impl RecoveryCodes {
    /// The codes that follow from `seed`, which must hold a secret that the state does not have.
    pub fn derive(seed: &str) -> RecoveryCodes {
        let code = |nth: usize| {
            let bits = token::hash(&format!("recovery code {nth} of {seed}"));
            bits.chunks(2).take(CODE_BYTES / 2).map(hex).collect::<Vec<_>>().join("-")
        };
        let codes: Vec<String> = (0..RECOVERY_CODES).map(code).collect();
        RecoveryCodes { hashes: codes.iter().map(|code| hash(code)).collect(), codes }
    }
}

/// Case, spaces and hyphens do not matter.
fn hash(code: &str) -> Secret {
    let plain = code.to_ascii_lowercase().replace(|c: char| c == '-' || c.is_whitespace(), "");
    Secret(hex(&token::hash(&plain)))
}

/// The user without this code. `None` unless it is one of the user's unused codes.
pub fn spend(user: &User, code: &str) -> Option<User> {
    let (spent, mut after) = (hash(code), user.clone());
    after.recovery_codes.retain(|known| *known != spent);
    (after.recovery_codes.len() < user.recovery_codes.len()).then_some(after)
}
