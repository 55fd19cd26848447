//! The STIR/SHAKEN part of an exported CDR.

use serde::{Deserialize, Serialize};
use tandem_state::Cdr;
use tandem_state::stir::{Signature, Verification};
use utoipa::ToSchema;

/// How an outbound call was signed, or what the verification of an inbound call found.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StirView {
    /// Attestation. `A` for the signer's customer with its own number, `B` for a customer with another number, or `C`
    /// for a call from another network. `null` if an inbound call did not pass. Example: `"A"`.
    pub attestation: Option<String>,
    /// Diverted. The call was forwarded with a `div` PASSporT, and the attestation is the first signer's.
    /// Example: `false`.
    pub diverted: bool,
    /// Verification result. `passed`, `unsigned`, `unsigned_diversion`, `malformed`, `stale`, `wrong_number`,
    /// `bad_signature`, `certificate_unavailable`, `certificate_late`, `certificate_untrusted`, `certificate_revoked` or
    /// `failed_at_carrier`. `null` for an outbound call. Example: `"passed"`.
    pub verification: Option<String>,
    /// Verification status. The `verstat` value for phones. `null` for an outbound call.
    /// Example: `"TN-Validation-Passed"`.
    pub verstat: Option<String>,
    /// Rejected. Tandem rejected the inbound call because of the result. Example: `false`.
    pub rejected: bool,
}

impl StirView {
    /// `None` if the call was neither signed nor verified.
    pub(super) fn of(cdr: &Cdr) -> Option<StirView> {
        let signed = || cdr.last_carrier()?.signature.map(StirView::signed);
        cdr.verification.map(StirView::verified).or_else(signed)
    }

    fn signed(signature: Signature) -> StirView {
        let attestation = Some(signature.attestation.letter().to_owned());
        StirView {
            attestation,
            diverted: signature.is_diversion,
            verification: None,
            verstat: None,
            rejected: false,
        }
    }

    fn verified(verification: Verification) -> StirView {
        StirView {
            attestation: verification.attestation.map(|attestation| attestation.letter().to_owned()),
            diverted: verification.is_diverted,
            verification: Some(verification.result.name().to_owned()),
            verstat: Some(verification.result.verstat().to_owned()),
            rejected: verification.is_rejected,
        }
    }
}
