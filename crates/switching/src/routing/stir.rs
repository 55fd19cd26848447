//! The STIR/SHAKEN facts of a carrier leg: the claims to sign on an outbound call, and the PASSporTs and numbers of an
//! inbound one. The node does the cryptography.

use std::sync::Arc;

use tandem_sip::message::Message;
use tandem_sip::params::Params;
use tandem_sip::uri::Uri;
use tandem_state::config::{FromUser, IdentityHeader, StirShaken, Trunk};
use tandem_state::stir::{Attestation, Chain, Verification, VerificationResult};
use tandem_state::{LegDirection, LegRecord, State, TenantId};

use super::caller_id::{self, Caller};
use super::numbering_plan::NumberingPlan;
use super::trunks::called_did;
use crate::context::NodeContext;

/// Further `Identity` values of an INVITE are ignored.
const IDENTITIES_MAX: usize = 8;

/// The claims that Tandem signs on one trunk. Numbers have no `+`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Claims {
    /// The profile whose key signs.
    pub profile: String,
    pub attestation: Attestation,
    pub orig: String,
    pub dest: String,
}

/// The signatures that came with an inbound call. Numbers have no `+`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Received {
    /// The values of the `Identity` headers, unchanged.
    pub identities: Vec<String>,
    pub chain: Result<Chain, VerificationResult>,
    /// The caller in `P-Asserted-Identity` or else `From`, even if it is withheld.
    pub caller: String,
    /// The DID that is called.
    pub called: String,
    /// The number in `To`, if that has one.
    pub to: Option<String>,
}

/// The STIR/SHAKEN part of a [`super::trunks::TrunkLine`]. It is empty without a profile.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct StirLine {
    /// Set on an outbound leg that is signed.
    pub claims: Option<Arc<Claims>>,
    /// Set on an inbound leg with an `Identity` header.
    pub received: Option<Arc<Received>>,
    /// Set on an inbound leg once the result is known.
    pub verification: Option<Verification>,
}

fn digits(number: &str) -> &str {
    number.trim_start_matches('+')
}

/// The profile under which the trunk's inbound calls are verified.
pub fn verifying_profile<'a>(view: &'a State, trunk: &str) -> Option<&'a StirShaken> {
    view.all_of::<StirShaken>(TenantId::PROVIDER).find(|profile| profile.verifies(trunk))
}

/// The claims of a tenant's call to `called` on this trunk. There are none once the certificate has expired, or if no
/// header has the caller's number, because verifiers would then mark the call as forged.
pub(super) fn outbound(
    ctx: &NodeContext<'_>,
    tenant: TenantId,
    trunk: &Trunk,
    called: &str,
    caller: Caller<'_>,
) -> StirLine {
    let claims = || {
        let mut profiles = ctx.view.all_of::<StirShaken>(TenantId::PROVIDER);
        let profile = profiles.find(|profile| profile.signs(&trunk.name))?;
        let forwarded = caller_id::forwarded_caller(trunk, caller);
        let number = &forwarded.or(caller.own)?.number;
        let attestation = match ctx.view.numbers.find_hosted_did(&ctx.view.common, number) {
            _ if forwarded.is_some() => Attestation::Gateway,
            Some((owner, _)) if owner == tenant => Attestation::Full,
            _ => Attestation::Partial,
        };
        let (orig, dest) = (digits(number).to_owned(), digits(called).to_owned());
        let is_valid = profile.expires.is_none_or(|expires| ctx.now.cluster < expires);
        (is_valid && presents_number(trunk, caller))
            .then(|| Arc::new(Claims { profile: profile.name.clone(), attestation, orig, dest }))
    };
    StirLine { claims: claims(), ..StirLine::default() }
}

fn presents_number(trunk: &Trunk, caller: Caller<'_>) -> bool {
    let dialect = trunk.dialect();
    let has_account = dialect.from_user == FromUser::Username && trunk.auth.is_some();
    dialect.identity_header != IdentityHeader::None || !(caller.is_private || has_account)
}

/// Reads an inbound INVITE. The result is known at once if it has no usable PASSporT, or if the carrier is trusted.
pub(super) fn inbound(view: &State, trunk: &Trunk, invite: &Message) -> StirLine {
    if view.config().stir_shaken.is_empty() {
        return StirLine::default();
    }
    let received = received(view, trunk, invite);
    let verification = verifying_profile(view, &trunk.name).and_then(|profile| match &received {
        _ if profile.trusted_trunks.contains(&trunk.name) => Some(carrier_verification(invite)),
        Some(received) => received.chain.as_ref().err().map(|result| Verification::from(*result)),
        None => Some(VerificationResult::Unsigned.into()),
    });
    StirLine { claims: None, received, verification }
}

/// The caller's part after a takeover, from the call's record.
pub(crate) fn restored(view: &State, leg: &LegRecord) -> Option<StirLine> {
    let is_wanted = leg.direction == LegDirection::In && !view.config().stir_shaken.is_empty();
    let call = view.calls.active().get(&leg.call).filter(|_| is_wanted)?;
    let trunk = view.find::<Trunk>(TenantId::PROVIDER, &leg.trunk)?;
    let invite = crate::call::invite_of(call).filter(|invite| invite.call_id() == leg.dialog.call_id);
    let received = invite.and_then(|invite| received(view, trunk, &invite));
    Some(StirLine { claims: None, received, verification: call.verification })
}

fn received(view: &State, trunk: &Trunk, invite: &Message) -> Option<Arc<Received>> {
    // `y` is the compact form.
    let values = invite.values("Identity").chain(invite.values("y"));
    let identities: Vec<String> = values.take(IDENTITIES_MAX).map(str::to_owned).collect();
    if identities.is_empty() {
        return None;
    }
    let user = |uri: &str| Some(Uri::parse(uri).ok()?.number()?.into_owned());
    let read = |user: String| {
        let number = NumberingPlan::of(&trunk.country).read(&user, trunk.dialect().inbound)?;
        Some(digits(&number).to_owned())
    };
    let is_account = |user: &String| trunk.auth.as_ref().is_some_and(|auth| auth.username == *user);
    Some(Arc::new(Received {
        chain: Chain::of(&identities),
        identities,
        caller: user(caller_uri(invite)).and_then(read).unwrap_or_default(),
        called: digits(&called_did(view, trunk, invite)?.1.number).to_owned(),
        to: user(invite.to().uri).filter(|user| !is_account(user)).and_then(read),
    }))
}

/// The URI from which phones get the caller's number.
fn caller_uri(invite: &Message) -> &str {
    let asserted = caller_id::asserted_caller(invite);
    asserted.unwrap_or_else(|| invite.from()).uri
}

/// The result that a carrier reports in `verstat`. Some carriers append the attestation to the value.
fn carrier_verification(invite: &Message) -> Verification {
    let verstat = [caller_uri(invite), invite.from().uri].into_iter().find_map(verstat_of);
    let verstat = verstat.unwrap_or_default().to_ascii_uppercase();
    let Some(suffix) = verstat.strip_prefix("TN-VALIDATION-PASSED") else {
        let has_failed = verstat.starts_with("TN-VALIDATION-FAILED");
        let result =
            if has_failed { VerificationResult::FailedAtCarrier } else { VerificationResult::Unsigned };
        return result.into();
    };
    let headers =
        ["Attestation-Info", "P-Attestation-Indicator"].into_iter().filter_map(|name| invite.header(name));
    let attestation = headers.chain(suffix.strip_prefix('-')).find_map(Attestation::from_letter);
    Verification { attestation, ..VerificationResult::Passed.into() }
}

/// The parameter may belong to the user or to the URI.
fn verstat_of(uri: &str) -> Option<&str> {
    let uri = Uri::parse(uri).ok()?;
    let of_user = uri.user.and_then(|user| Params::new(user.get(user.find(';')?..)?).get("verstat"));
    of_user.or_else(|| uri.param("verstat"))
}
