//! Provides what configuration input needs and the deterministic state cannot do: password hashes, SIP digests, random
//! secrets, the clock and time zones.

use std::time::SystemTime;

use tandem_state::ClusterTime;
use tandem_state::config::{Digests, PushKeys, PushKind, ResourceEnv, Secret};

use crate::login;
use crate::token::hex;

/// The [`ResourceEnv`] that uses this host's randomness, clock and time zone database.
#[derive(Debug)]
pub struct HostEnv;

impl ResourceEnv for HostEnv {
    fn digests(&self, user: &str, domain: &str, password: &str) -> Digests {
        digests(user, domain, password)
    }

    fn push_keys(&self, kind: PushKind, private_key: &Secret) -> Result<PushKeys, String> {
        tandem_integrations::push::prepare_keys(kind, private_key).map_err(|error| error.to_string())
    }

    fn check_stir_certificates(
        &self,
        profile: &tandem_state::config::StirShaken,
    ) -> Result<Option<ClusterTime>, tandem_state::config::ValidationError> {
        tandem_integrations::stir::check_certificates(profile, self.now())
    }

    fn generate_secret(&self) -> String {
        let mut bits = [0_u8; 16];
        getrandom::fill(&mut bits).map_or_else(|_| String::new(), |()| hex(&bits))
    }

    fn derive_secret(&self, secret: &str) -> String {
        use sha2::Digest as _;
        let digest = sha2::Sha256::digest(format!("the phone of {secret}"));
        hex(digest.get(..16).unwrap_or_default())
    }

    fn now(&self) -> ClusterTime {
        let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        ClusterTime(u64::try_from(since.as_millis()).unwrap_or(u64::MAX))
    }

    fn hash_password(&self, password: &str, known: &str) -> String {
        login::hash_password(password, known)
    }

    fn is_time_zone(&self, name: &str) -> bool {
        jiff::tz::TimeZone::get(name).is_ok()
    }
}

/// Computes the HA1 digests of a SIP password (RFC 7616 section 3.4.2).
fn digests(number: &str, domain: &str, password: &str) -> Digests {
    use sha2::Digest as _;
    let secret = format!("{number}:{domain}:{password}");
    Digests {
        md5: hex(&md5::Md5::digest(secret.as_bytes())),
        sha256: hex(&sha2::Sha256::digest(secret.as_bytes())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn digests_match_rfc_7616() {
        // The example of RFC 7616 section 3.9.1. The expected values come from md5sum and sha256sum.
        let computed = digests("Mufasa", "http-auth@example.org", "Circle of Life");
        assert_eq!(computed.md5, "3d78807defe7de2157e2b0b6573a855f");
        assert_eq!(computed.sha256, "7987c64c30e25f1b74be53f966b49b90f2808aa92faf9a00262392d7b4794232");
    }
}
