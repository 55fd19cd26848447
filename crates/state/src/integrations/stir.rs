//! STIR/SHAKEN: the provider's profiles, the PASSporTs in `Identity` headers, and the results that CDRs record.
//!
//! Nothing here signs or verifies. The `integrations` crate has the cryptography.

mod passport;
mod profile;

use tandem_encoding::Record;

pub use passport::{Chain, Passport};
pub use profile::{CERTIFICATE_PATH, StirShaken};

/// The signer's statement about a caller (ATIS-1000074 section 5.2.3).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum Attestation {
    /// A: the signer's customer, with a number of that customer.
    #[n(1)]
    Full,
    /// B: the signer's customer, with another number.
    #[n(2)]
    Partial,
    /// C: a call that came from another network.
    #[n(3)]
    Gateway,
}

impl Attestation {
    pub fn letter(self) -> &'static str {
        match self {
            Attestation::Full => "A",
            Attestation::Partial => "B",
            Attestation::Gateway => "C",
        }
    }

    pub fn from_letter(letter: &str) -> Option<Attestation> {
        let all = [Attestation::Full, Attestation::Partial, Attestation::Gateway];
        all.into_iter().find(|one| one.letter() == letter)
    }
}

/// The signature with which a call went to a carrier.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Signature {
    /// For a diverted call, the first signer's.
    #[n(1)]
    pub attestation: Attestation,
    /// Tandem passed the received PASSporTs on, and signed only the diversion.
    #[n(2)]
    pub is_diversion: bool,
}

/// The result of verifying an inbound call.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum VerificationResult {
    #[n(1)]
    Passed,
    /// The INVITE has no `shaken` PASSporT.
    #[n(2)]
    Unsigned,
    #[n(3)]
    Malformed,
    /// `iat` is too far in the past or the future.
    #[n(4)]
    Stale,
    /// The PASSporT names another caller or callee.
    #[n(5)]
    WrongNumber,
    /// The PASSporT fits the `To` header, but the call was forwarded here without a `div` PASSporT.
    #[n(6)]
    UnsignedDiversion,
    #[n(7)]
    CertificateUnavailable,
    /// The certificate was still being fetched when the call had to go on.
    #[n(8)]
    CertificateLate,
    #[n(9)]
    CertificateUntrusted,
    #[n(10)]
    CertificateRevoked,
    #[n(11)]
    BadSignature,
    /// A trusted carrier reported a failed verification.
    #[n(12)]
    FailedAtCarrier,
}

impl VerificationResult {
    /// The name in the API and in metrics.
    pub fn name(self) -> &'static str {
        match self {
            Self::Passed => "passed",
            Self::Unsigned => "unsigned",
            Self::Malformed => "malformed",
            Self::Stale => "stale",
            Self::WrongNumber => "wrong_number",
            Self::UnsignedDiversion => "unsigned_diversion",
            Self::CertificateUnavailable => "certificate_unavailable",
            Self::CertificateLate => "certificate_late",
            Self::CertificateUntrusted => "certificate_untrusted",
            Self::CertificateRevoked => "certificate_revoked",
            Self::BadSignature => "bad_signature",
            Self::FailedAtCarrier => "failed_at_carrier",
        }
    }

    /// The SIP status that stands for the result (RFC 8224 section 6.2.2). `None` if the call passed.
    pub fn status(self) -> Option<u16> {
        match self {
            Self::Passed => None,
            Self::Stale => Some(403),
            Self::Unsigned => Some(428),
            Self::CertificateUnavailable | Self::CertificateLate => Some(436),
            Self::CertificateUntrusted | Self::CertificateRevoked => Some(437),
            Self::Malformed
            | Self::WrongNumber
            | Self::UnsignedDiversion
            | Self::BadSignature
            | Self::FailedAtCarrier => Some(438),
        }
    }

    /// Whether the call has a signature with a fault. Otherwise it passed, or there was nothing to check in time.
    pub fn is_failure(self) -> bool {
        !matches!(self, Self::Passed | Self::Unsigned | Self::UnsignedDiversion | Self::CertificateLate)
    }

    /// The value of the `verstat` parameter (3GPP TS 24.229 section 7.2A.20).
    pub fn verstat(self) -> &'static str {
        match self {
            Self::Passed => "TN-Validation-Passed",
            // A repository that is down says nothing about the caller.
            Self::CertificateUnavailable => "No-TN-Validation",
            _ if self.is_failure() => "TN-Validation-Failed",
            _ => "No-TN-Validation",
        }
    }
}

/// The verification of an inbound call.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Verification {
    #[n(1)]
    pub result: VerificationResult,
    /// Set only if the call passed.
    #[n(2)]
    pub attestation: Option<Attestation>,
    /// The call passed with at least one `div` PASSporT.
    #[n(3)]
    pub is_diverted: bool,
    /// Tandem rejected the call because of the result.
    #[n(4)]
    pub is_rejected: bool,
}

impl From<VerificationResult> for Verification {
    fn from(result: VerificationResult) -> Verification {
        Verification { result, attestation: None, is_diverted: false, is_rejected: false }
    }
}

impl Verification {
    /// The status with which the call was rejected, if it was.
    pub fn rejection(self) -> Option<u16> {
        self.result.status().filter(|_| self.is_rejected)
    }
}
