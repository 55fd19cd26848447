//! The provider's STIR/SHAKEN profiles: its credentials, the CAs that it trusts, and the trunks that use them.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use sha2::{Digest, Sha256};
use tandem_callflow::{Reason, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::VerificationResult;
use crate::CounterpartError;
use crate::config::credentials::{check_url, keep_secret};
use crate::config::{Kind, LiveField, Reference, Resource, ResourceEnv, Secret, ValidationError, check_name};
use crate::ids::{ClusterTime, TenantId};
use crate::tables::State;

/// The path under which every node serves the certificates.
pub const CERTIFICATE_PATH: &str = "/v1/stir-certificates/";

const PROFILES_MAX: usize = 32;
const TRUNKS_MAX: usize = 1_000;
/// Each signed INVITE has the URL twice.
const URL_MAX: usize = 200;

/// A STIR/SHAKEN profile, usually one for each country. It signs outbound calls with the provider's certificate, and
/// verifies inbound calls against the country's certificate authorities (STI-CAs).
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct StirShaken {
    /// Name. Identifies the profile. Example: `"us"`.
    #[n(1)]
    pub name: String,
    /// Signing trunks. Outbound calls on these trunks are signed. Example: `["carrier-a"]`.
    #[n(2)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub sign_trunks: Vec<String>,
    /// Certificate. The provider's STI certificate in PEM, followed by its intermediate certificates. Required for
    /// signing. Example: `"-----BEGIN CERTIFICATE-----\nMIIC..."`.
    #[n(3)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub certificate: String,
    /// Private key. The certificate's P-256 key in PEM, without a passphrase. If omitted, the stored key stays, provided
    /// that there is a certificate. Example: `"-----BEGIN EC PRIVATE KEY-----\nMHcC..."`.
    #[n(4)]
    #[field(secret)]
    #[serde(skip_serializing_if = "Secret::is_none")]
    #[schema(write_only)]
    pub private_key: Secret,
    /// Certificate URL. Where the CA or the provider publishes the certificate. Signing needs this or `public_url`.
    /// Example: `"https://cr.example.com/1234.pem"`.
    #[n(5)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub certificate_url: String,
    /// Public URL. The address at which other providers reach the nodes' HTTP API. With it, the nodes serve the
    /// certificate themselves. Example: `"https://voice.example.com"`.
    #[n(6)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub public_url: String,
    /// Verifying trunks. Inbound calls on these trunks are verified. Example: `["carrier-a"]`.
    #[n(7)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub verify_trunks: Vec<String>,
    /// Trusted roots. The root certificates of the approved STI-CAs in PEM. Required for verification.
    /// Example: `"-----BEGIN CERTIFICATE-----\nMIIB..."`.
    #[n(8)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub trusted_roots: String,
    /// CRL signers. Certificates in PEM that may sign revocation lists for all CAs, such as the policy administrator's.
    /// Example: `"-----BEGIN CERTIFICATE-----\nMIIB..."`.
    #[n(9)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub crl_signers: String,
    /// Trusted trunks. The carriers of these trunks verify calls, and Tandem takes their `verstat` as the result.
    /// Example: `["carrier-b"]`.
    #[n(10)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub trusted_trunks: Vec<String>,
    /// Reject failed calls. Rejects a call whose signature or certificate has a fault. Default: the call goes on.
    #[n(11)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub reject_failed: bool,
    /// Reject unsigned calls. Rejects a call without a signature for its destination, or whose certificate arrives too
    /// late. Default: the call goes on.
    #[n(12)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub reject_unsigned: bool,
    /// The end of the certificate's validity.
    #[n(13)]
    #[serde(skip)]
    pub expires: Option<ClusterTime>,
}

impl StirShaken {
    /// Operators are warned this long before the certificate expires.
    pub const RENEW_WITHIN_S: u64 = 14 * 86_400;

    /// The seconds until the certificate expires. `None` if the profile signs nothing.
    pub fn signing_left_s(&self, now: ClusterTime) -> Option<u64> {
        self.expires
            .filter(|_| !self.sign_trunks.is_empty())
            .map(|expires| expires.since_ms(now).div_ceil(1_000))
    }

    /// The file name under which the nodes serve the certificate. It changes with the certificate, because verifiers
    /// cache by URL.
    pub fn certificate_file(&self) -> String {
        let hash = Sha256::digest(self.certificate.as_bytes());
        format!("{:012x}.pem", hash.iter().take(6).fold(0_u64, |all, byte| (all << 8) | u64::from(*byte)))
    }

    /// The certificate's URL in signed calls. `None` without a certificate.
    pub fn x5u(&self) -> Option<String> {
        if self.certificate.is_empty() {
            return None;
        }
        Some(match self.public_url.trim_end_matches('/') {
            "" => self.certificate_url.clone(),
            base => format!("{base}{CERTIFICATE_PATH}{}", self.certificate_file()),
        })
    }

    /// Whether the policy rejects a call with this result.
    pub fn rejects(&self, result: VerificationResult) -> bool {
        result != VerificationResult::Passed
            && if result.is_failure() { self.reject_failed } else { self.reject_unsigned }
    }

    pub fn signs(&self, trunk: &str) -> bool {
        self.sign_trunks.iter().any(|one| one == trunk)
    }

    /// Whether the trunk's inbound calls get a result, from Tandem or from the carrier.
    pub fn verifies(&self, trunk: &str) -> bool {
        self.verify_trunks.iter().chain(&self.trusted_trunks).any(|one| one == trunk)
    }

    fn trunk_lists(&self) -> [(&'static str, &Vec<String>); 3] {
        [
            ("sign_trunks", &self.sign_trunks),
            ("verify_trunks", &self.verify_trunks),
            ("trusted_trunks", &self.trusted_trunks),
        ]
    }

    fn check_sizes(&self) -> Result<(), ValidationError> {
        let texts = [
            ("certificate", &self.certificate, 16),
            ("private_key", &self.private_key.0, 4),
            ("trusted_roots", &self.trusted_roots, 128),
            ("crl_signers", &self.crl_signers, 16),
        ];
        for (field, text, kib) in texts {
            require(
                field,
                text.len() <= kib * 1_024,
                reason!(TooLong as too_large(most = kib, unit = "KiB"), "is longer than {kib} {unit}"),
            )?;
        }
        for (field, trunks) in self.trunk_lists() {
            require(
                field,
                trunks.len() <= TRUNKS_MAX,
                reason!(BadList as at_most(most = TRUNKS_MAX), "has more than {TRUNKS_MAX} trunks"),
            )?;
        }
        Ok(())
    }

    /// An expired certificate must not replace one that signs. The stored one may stay while other fields change.
    fn check_expiry(&self, former: Option<&Self>, now: ClusterTime) -> Result<(), ValidationError> {
        let is_new = former.is_none_or(|former| former.certificate != self.certificate);
        let Some(expired) = self.expires.filter(|expires| is_new && *expires <= now) else { return Ok(()) };
        let why = reason!(
            BadCertificate,
            "or its chain expired at {}; get a new one from the STI-CA",
            expired.rfc3339()
        );
        Err(ValidationError::new("certificate", why))
    }

    fn check_signing(&self) -> Result<(), ValidationError> {
        for (field, url) in [("certificate_url", &self.certificate_url), ("public_url", &self.public_url)] {
            check_url(field, url)?;
            let is_plain = url.len() <= URL_MAX && !url.contains(['?', '#', ';', ',', '<', '>', '"']);
            require(
                field,
                is_plain,
                reason!(BadUrl, "must have at most 200 characters, and no query, fragment or parameter"),
            )?;
        }
        if self.certificate.is_empty() {
            let is_needed = !self.sign_trunks.is_empty() || !self.private_key.is_none();
            return require(
                "certificate",
                !is_needed,
                reason!(Required as required, "is required for signing; give the STI certificate in PEM"),
            );
        }
        let why = reason!(
            Required as required,
            "is required with a certificate; give its key in PEM, or export with --with-secrets"
        );
        require("private_key", !self.private_key.is_none(), why)?;
        let has_one_url = self.certificate_url.is_empty() != self.public_url.is_empty();
        require(
            "certificate_url",
            has_one_url,
            reason!(Required, "or `public_url` is required with a certificate, but not both"),
        )
    }
}

fn require(field: &'static str, holds: bool, why: Reason) -> Result<(), ValidationError> {
    if holds { Ok(()) } else { Err(ValidationError::new(field, why)) }
}

fn live(state: &State, name: &str, value: fn(&StirShaken) -> Option<String>) -> Value {
    state.find::<StirShaken>(TenantId::PROVIDER, name).and_then(value).into()
}

impl Resource for StirShaken {
    const NOUN: &'static str = "STIR/SHAKEN profile";
    const KEY: &'static str = "name";
    const COMPLETES_SECRETS: bool = true;
    const LIVE_FIELDS: &'static [LiveField] = &[
        LiveField {
            name: "x5u",
            description: "Published URL. The certificate's URL in signed calls, or null without a certificate. \
                Example: `\"https://cr.example.com/1234.pem\"`.",
            value: |state, _, name| live(state, name, StirShaken::x5u),
        },
        LiveField {
            name: "certificate_expires_at",
            description: "Certificate expiry. After this time, calls go out unsigned. Null without a certificate. \
                Example: `\"2027-11-22T13:16:22.000Z\"`.",
            value: |state, _, name| live(state, name, |profile| profile.expires.map(ClusterTime::rfc3339)),
        },
        CounterpartError::field::<Self>(),
    ];
    const LISTS_LIVE_FIELDS: bool = true;
    const PROVIDER_OWNED: bool = true;
    const MAX: usize = PROFILES_MAX;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        self.check_sizes()?;
        self.check_signing()?;
        let has_roots = self.verify_trunks.is_empty() || !self.trusted_roots.is_empty();
        require(
            "trusted_roots",
            has_roots,
            reason!(Required as required, "is required for verification; give the STI-CAs' roots in PEM"),
        )?;
        let is_apart = self.trusted_trunks.iter().all(|trunk| !self.verify_trunks.contains(trunk));
        require(
            "trusted_trunks",
            is_apart,
            reason!(Duplicate, "has a trunk that is also in `verify_trunks`; keep it in one list"),
        )
    }

    fn prepare(
        &mut self,
        former: Option<&Self>,
        _: &str,
        edge: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        let former = former.filter(|_| !self.certificate.is_empty());
        keep_secret(&mut self.private_key, former.map(|former| &former.private_key));
        self.check()?;
        self.expires = edge.check_stir_certificates(self)?;
        self.check_expiry(former, edge.now())
    }

    fn refers_to(&self) -> Vec<Reference> {
        let trunks = self.trunk_lists().into_iter().flat_map(|(_, trunks)| trunks);
        let trunks: std::collections::BTreeSet<&String> = trunks.collect();
        trunks.into_iter().map(|key| Reference { kind: Kind::Trunk, key: key.clone() }).collect()
    }

    fn check_against_state(&self, state: &State, _: TenantId) -> Result<(), ValidationError> {
        for other in state.all_of::<StirShaken>(TenantId::PROVIDER).filter(|other| other.name != self.name) {
            for (field, trunks) in self.trunk_lists() {
                let uses = if field == "sign_trunks" { StirShaken::signs } else { StirShaken::verifies };
                if let Some(trunk) = trunks.iter().find(|trunk| uses(other, trunk)) {
                    let why =
                        reason!(Duplicate, "has the trunk {trunk}, which the profile {} has too", other.name);
                    return Err(ValidationError::new(field, why));
                }
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_expired_certificate_may_stay_but_not_be_added() {
        let profile = |certificate: &str| StirShaken {
            certificate: certificate.into(),
            expires: Some(ClusterTime(10)),
            ..StirShaken::default()
        };
        let (old, new) = (profile("old"), profile("new"));
        assert_eq!(new.check_expiry(Some(&old), ClusterTime(9)), Ok(()));
        assert_eq!(old.check_expiry(Some(&old), ClusterTime(10)), Ok(()));
        for former in [None, Some(&old)] {
            assert_eq!(new.check_expiry(former, ClusterTime(10)).unwrap_err().field, "certificate");
        }
    }
}
