//! STIR/SHAKEN in a call: the PASSporT for each INVITE to a carrier, `verstat` for phones, and `Reason` for a carrier
//! whose call failed verification.

use std::sync::Arc;

use tandem_sip::build::RequestBuilder;
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::status::reason_phrase;
use tandem_state::LegId;
use tandem_state::stir::{Attestation, Chain, Signature, Verification, VerificationResult};

use crate::call::Leg;
use crate::call::attempts::Attempts;
use crate::call::legs::Legs;
use crate::routing::stir::{Claims, Received};

/// The signing that the node does before it sends an INVITE.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SigningOrder {
    pub claims: Arc<Claims>,
    /// Set if the call came signed and keeps its caller. These PASSporTs go on unchanged, and a `div` PASSporT follows.
    pub diverts: Option<Arc<Received>>,
}

impl SigningOrder {
    pub fn signature(&self) -> Signature {
        let first =
            self.diverts.as_ref().and_then(|received| received.chain.as_ref().ok()?.first.attestation);
        Signature { attestation: first.unwrap_or(self.claims.attestation), is_diversion: first.is_some() }
    }
}

/// The `Reason` header for a result other than a pass (RFC 9410).
pub(crate) fn stir_reason(result: VerificationResult) -> Option<String> {
    let status = result.status()?;
    let text = if result == VerificationResult::Stale { "Stale Date" } else { reason_phrase(status) };
    Some(format!("STIR;cause={status};text=\"{text}\""))
}

impl Legs {
    /// The signing for this request, if it is the first INVITE of a leg on a signing trunk.
    pub(in crate::call) fn signing_order(&self, invite: &Message) -> Option<SigningOrder> {
        let is_sender = |leg: &&Leg| leg.invite.message().is_some_and(|own| own.bytes() == invite.bytes());
        self.signing_order_of(self.callees.iter().find(is_sender)?)
    }

    fn signing_order_of(&self, leg: &Leg) -> Option<SigningOrder> {
        let claims = leg.trunk()?.stir.claims.clone()?;
        let is_about_call = |received: &Arc<Received>| {
            let fits = |chain: &Chain| {
                chain.first.orig == claims.orig && chain.last().dest.contains(&received.called)
            };
            claims.attestation == Attestation::Gateway && received.chain.as_ref().is_ok_and(fits)
        };
        let received = self.caller.trunk().and_then(|line| line.stir.received.clone());
        let diverts = received.filter(is_about_call);
        Some(SigningOrder { claims, diverts })
    }
}

impl Attempts {
    /// Records for the CDR how the INVITE to the leg's present trunk was signed.
    pub(in crate::call) fn record_signature(&mut self, legs: &mut Legs, id: LegId) {
        let Some(order) = legs.find_leg(id).and_then(|leg| legs.signing_order_of(leg)) else { return };
        if let Some(carried) = self.of_trunk_leg(legs, id).and_then(tandem_state::Attempt::carrier) {
            carried.signature = Some(order.signature());
        }
    }
}

impl Leg {
    /// The verification of the call that came on this leg.
    pub(in crate::call) fn verification(&self) -> Option<Verification> {
        self.trunk()?.stir.verification
    }

    /// Puts the caller's `verstat` into `From`, if this leg goes to a phone or a PBX.
    pub(super) fn show_verification(&mut self, verification: Option<Verification>) {
        let is_told = !self.is_trunk() && !self.is_teams() && !self.control.is_handover_target;
        let Some(verification) = verification.filter(|_| is_told && self.connected.verification.is_none())
        else {
            return;
        };
        self.dialog.present_verstat(verification.result.verstat());
        self.connected.verification = Some(verification);
    }

    /// Repeats `verstat` in `P-Asserted-Identity`, where some phones look for it, and adds the attestation.
    pub(super) fn with_verification(&self, invite: RequestBuilder) -> RequestBuilder {
        let Some(verification) = self.connected.verification else { return invite };
        let caller = self.dialog.local.rsplit_once(";tag=").map(|(caller, _)| caller);
        invite
            .optional_header(
                Header::PAssertedIdentity,
                caller.filter(|caller| !caller.contains("<sip:anonymous@")),
            )
            .optional_header("Attestation-Info", verification.attestation.map(Attestation::letter))
    }

    /// The `Reason` in a response to the carrier's first INVITE, if its signature had a fault.
    pub(super) fn stir_reason_for(&self, request: &Message) -> Option<String> {
        let result = self.verification()?.result;
        let is_first = *request.method() == Method::Invite && request.to().tag().is_none();
        let is_reported = result.is_failure() || result == VerificationResult::CertificateLate;
        stir_reason(result).filter(|_| is_first && is_reported)
    }
}
