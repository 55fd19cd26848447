//! Verifies the PASSporTs of an inbound call (ATIS-1000074 section 5.3, RFC 8946 section 4.2).

use std::sync::Arc;

use ring::signature::{ECDSA_P256_SHA256_FIXED, UnparsedPublicKey};
use tandem_state::config::StirShaken;
use tandem_state::stir::{Chain, Passport, Verification, VerificationResult};

use super::cache::Cache;
use super::certificate::{self, Certificates, parse};
use super::crl::{self, Crl};
use super::fetch::{self, Document, Source};
use crate::der::pem_blocks;
use crate::{Egress, RemoteError};

/// The largest difference between the clock and the `iat` of a call's last PASSporT.
const FRESH_S: u64 = 60;
/// The age limit of a PASSporT that a later one diverts. A call may be transferred long after it began.
const DIVERTED_S: u64 = 3 * 3_600;
const CERTIFICATES_MAX: usize = 2_000;
const CRLS_MAX: usize = 64;
const CHAIN_MAX: usize = 5;

/// An inbound call, as its INVITE describes it. Numbers have no `+`.
#[derive(Debug, Clone, Copy)]
pub struct Inbound<'a> {
    pub chain: &'a Chain,
    pub caller: &'a str,
    /// The DID that is called.
    pub called: &'a str,
    /// The number in `To`, if that has one.
    pub to: Option<&'a str>,
    /// Seconds since 1970.
    pub now_s: u64,
}

impl Inbound<'_> {
    fn check_numbers(&self) -> Result<(), VerificationResult> {
        let names = |passport: &Passport, number: &str| passport.dest.iter().any(|dest| dest == number);
        let is_to_signed = self.to.map(|to| self.chain.all().any(|passport| names(passport, to)));
        match (is_to_signed, names(self.chain.last(), self.called)) {
            _ if self.chain.first.orig != self.caller => Err(VerificationResult::WrongNumber),
            (Some(true) | None, true) => Ok(()),
            (Some(true), false) => Err(VerificationResult::UnsignedDiversion),
            _ => Err(VerificationResult::WrongNumber),
        }
    }

    fn check_times(&self) -> Result<(), VerificationResult> {
        let allowed = self.now_s.saturating_sub(DIVERTED_S)..=self.now_s + FRESH_S;
        let is_fresh = self.chain.last().iat.abs_diff(self.now_s) <= FRESH_S
            && self.chain.all().all(|passport| allowed.contains(&passport.iat));
        is_fresh.then_some(()).ok_or(VerificationResult::Stale)
    }
}

/// A node's verifier, with its cached certificates and revocation lists.
pub struct Verifier {
    source: Arc<dyn Source>,
    certificates: Cache<Certificates>,
    crls: Cache<Crl>,
}

impl Verifier {
    pub fn new(egress: Egress) -> Verifier {
        Verifier::with_source(Arc::new(egress))
    }

    pub(super) fn with_source(source: Arc<dyn Source>) -> Verifier {
        Verifier { source, certificates: Cache::new(CERTIFICATES_MAX), crls: Cache::new(CRLS_MAX) }
    }

    /// Verifies a call. The caller bounds the time; a fetch goes on if this future is dropped.
    pub async fn verify(&self, profile: &StirShaken, call: Inbound<'_>) -> Verification {
        match self.check(profile, call).await {
            Ok(()) => Verification {
                attestation: call.chain.first.attestation,
                is_diverted: !call.chain.diversions.is_empty(),
                ..VerificationResult::Passed.into()
            },
            Err(result) => result.into(),
        }
    }

    async fn check(&self, profile: &StirShaken, call: Inbound<'_>) -> Result<(), VerificationResult> {
        call.check_numbers()?;
        call.check_times()?;
        // All fetches start before the first is awaited.
        let own_url = profile.x5u().unwrap_or_default();
        for passport in call.chain.all().filter(|one| one.x5u != own_url && fetch::is_short(&one.x5u)) {
            let (source, document) =
                (Arc::clone(&self.source), (Document::Certificate, passport.x5u.as_str()));
            self.certificates
                .refresh(&passport.x5u, || fetch::fetch(source, &profile.name, document, read_chain));
        }
        let passports: Vec<&Passport> = call.chain.all().collect();
        let mut has_all_lists = true;
        for passport in passports {
            let chain = self.chain_at(profile, &passport.x5u, &own_url).await?;
            let path = check_passport(profile, passport, &chain, call.now_s)?;
            has_all_lists &= self.check_revocation(profile, &path).await?;
        }
        // One caller's broken URL must not keep the alert on while other calls pass.
        if has_all_lists && self.source.has_error(&profile.name) {
            self.source.report(&profile.name, None);
        }
        Ok(())
    }

    async fn chain_at(
        &self,
        profile: &StirShaken,
        url: &str,
        own_url: &str,
    ) -> Result<Arc<Certificates>, VerificationResult> {
        let chain = match url {
            _ if url == own_url => certificate::read_pem(&profile.certificate).map(Arc::new),
            // Too many other fetches are running, which is not this signer's fault.
            _ if fetch::is_short(url) && !self.certificates.has(url) => {
                return Err(VerificationResult::CertificateLate);
            }
            _ => self.certificates.get(url).await,
        };
        chain.ok_or(VerificationResult::CertificateUnavailable)
    }

    /// Returns false if a list cannot be had. Such a list revokes nothing, and shows as the profile's last error.
    async fn check_revocation(
        &self,
        profile: &StirShaken,
        path: &Certificates,
    ) -> Result<bool, VerificationResult> {
        let mut has_all = true;
        for pair in path.windows(2) {
            let [subject, issuer] = pair else { continue };
            let Some(url) = parse(subject).as_ref().and_then(crl::url_of) else { continue };
            let (source, document) = (Arc::clone(&self.source), (Document::Crl, url.as_str()));
            self.crls.refresh(&url, || fetch::fetch(source, &profile.name, document, Crl::read));
            // One list serves a whole country, so waiting for each retry would make all calls late.
            let Some(list) = self.crls.get_without_retry(&url).await else {
                has_all = false;
                continue;
            };
            if !is_authentic(profile, &list, issuer) {
                has_all = false;
                let host = fetch::host(&url);
                let error =
                    format!("the revocation list from {host} has an unknown signer; add it to `crl_signers`");
                self.source.report(&profile.name, Some(&error));
            } else if parse(subject).is_some_and(|subject| list.has(&subject)) {
                return Err(VerificationResult::CertificateRevoked);
            }
        }
        Ok(has_all)
    }
}

fn read_chain(body: &[u8]) -> Result<Certificates, RemoteError> {
    let chain =
        certificate::read_pem(&String::from_utf8_lossy(body)).filter(|chain| chain.len() <= CHAIN_MAX);
    chain.ok_or_else(|| format!("the response is not 1 to {CHAIN_MAX} certificates in PEM").into())
}

/// Checks a PASSporT's signer and signature. Returns the signer's path to a root.
fn check_passport(
    profile: &StirShaken,
    passport: &Passport,
    chain: &Certificates,
    now_s: u64,
) -> Result<Certificates, VerificationResult> {
    let untrusted = |why: &str| {
        tracing::info!(host = fetch::host(&passport.x5u), why, "a caller's STIR certificate is not trusted");
        VerificationResult::CertificateUntrusted
    };
    let path = certificate::trusted_path(chain, &profile.trusted_roots, now_s)
        .map_err(|why| untrusted(&why.to_string()))?;
    let number = passport.div.as_ref().unwrap_or(&passport.orig);
    let signer =
        chain.first().and_then(|der| parse(der)).filter(|one| certificate::may_sign_for(one, number));
    let signer =
        signer.ok_or_else(|| untrusted("its TNAuthList or key usage does not allow this signature"))?;
    if !path.iter().skip(1).all(|der| parse(der).is_some_and(|ca| certificate::may_delegate(&ca, number))) {
        return Err(untrusted("the TNAuthList of one of its CAs does not cover the number"));
    }
    let key = UnparsedPublicKey::new(&ECDSA_P256_SHA256_FIXED, certificate::public_key(&signer));
    key.verify(passport.signed.as_bytes(), &passport.signature)
        .map_err(|_| VerificationResult::BadSignature)?;
    Ok(path)
}

/// Whether the certificate's own CA, or one of the profile's CRL signers, has signed the list.
fn is_authentic(profile: &StirShaken, list: &Crl, issuer: &[u8]) -> bool {
    let signers = pem_blocks(&profile.crl_signers, "CERTIFICATE").unwrap_or_default();
    let all = signers.iter().map(Vec::as_slice).chain([issuer]);
    all.filter_map(parse).any(|signer| list.is_signed_by(&signer))
}
