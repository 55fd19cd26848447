//! Signs the INVITEs that calls send to carriers, and verifies those that come from them (STIR/SHAKEN).

use std::sync::Arc;

use tandem_integrations::stir::{self, Inbound, Signer};
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_state::config::StirShaken;
use tandem_state::stir::Verification;
use tandem_state::{CallId, State, TenantId, Transport};
use tandem_switching::Call;
use tandem_switching::call::{Output, SigningOrder};
use tandem_switching::requests::NewCall;
use tandem_switching::routing::stir::{Received, verifying_profile};

use crate::calls::Calls;
use crate::supervision::slot::Slot;

/// A larger datagram may be fragmented (RFC 3261 section 18.1.1).
const UDP_BYTES_MAX: usize = 1_300;

/// Adds `Identity` and `Date` to an output that is an INVITE to a signing trunk. A failure never stops the call.
pub(crate) fn sign(calls: &Calls, slot: &Slot<Call>, output: &mut Output) {
    let Output::Request { message, flow } = output else { return };
    if *message.method() != Method::Invite {
        return;
    }
    let order = slot.with(|call| Some((call.id(), call.signing_order(message)?)));
    let Some((call, order)) = order else { return };
    let (view, now_s) = (calls.node.cluster.view(), calls.node.now().cluster.0 / 1_000);
    let Some(signed) =
        identities(&view, &order, call, now_s).and_then(|all| with_identities(message, &all, now_s))
    else {
        tracing::warn!(alert = "internal_error", %call, profile = order.claims.profile, "cannot sign the call, so it goes out unsigned");
        return;
    };
    let kind = if order.diverts.is_some() { "div" } else { order.claims.attestation.letter() };
    metrics::counter!("tandem_stir_signatures_total", "kind" => kind).increment(1);
    if flow.transport == Transport::Udp && signed.bytes().len() > UDP_BYTES_MAX {
        metrics::counter!("tandem_stir_large_udp_invites_total").increment(1);
    }
    *message = signed;
}

fn identities(view: &State, order: &SigningOrder, call: CallId, now_s: u64) -> Option<Vec<String>> {
    let claims = &order.claims;
    let signer = Signer::of(view.find::<StirShaken>(TenantId::PROVIDER, &claims.profile)?)?;
    let numbers = (claims.orig.as_str(), claims.dest.as_str());
    let Some(received) = &order.diverts else {
        return Some(vec![signer.shaken(claims.attestation, numbers, call, now_s)?]);
    };
    let diversion = signer.diversion(&received.called, numbers, now_s)?;
    Some(received.identities.iter().cloned().chain([diversion]).collect())
}

fn with_identities(invite: &Message, identities: &[String], now_s: u64) -> Option<Message> {
    let bytes: &[u8] = invite.bytes();
    let (head, rest) = bytes.split_at_checked(bytes.windows(4).position(|four| four == b"\r\n\r\n")?)?;
    let date = invite.header(Header::Date).is_none().then(|| format!("\r\nDate: {}", stir::date(now_s)));
    let lines: String =
        date.into_iter().chain(identities.iter().map(|one| format!("\r\nIdentity: {one}"))).collect();
    Message::parse([head, lines.as_bytes(), rest].concat().into()).ok()
}

/// An inbound call whose PASSporTs still have to be verified.
pub(crate) struct Unverified {
    profile: Arc<StirShaken>,
    received: Arc<Received>,
}

impl Unverified {
    pub(crate) fn of(view: &State, new: &NewCall) -> Option<Unverified> {
        let line = new.trunk_line.as_ref().filter(|line| line.stir.verification.is_none())?;
        let received = line.stir.received.clone()?;
        let key = (TenantId::PROVIDER, verifying_profile(view, &line.trunk)?.name.clone());
        Some(Unverified { profile: view.config().stir_shaken.get_shared(&key)?, received })
    }

    pub(crate) async fn verify(&self, calls: &Calls) -> Verification {
        let Received { chain, caller, called, to, .. } = &*self.received;
        let chain = match chain {
            Ok(chain) => chain,
            Err(result) => return (*result).into(),
        };
        let now_s = calls.node.now().cluster.0 / 1_000;
        calls
            .verifier
            .verify(&self.profile, Inbound { chain, caller, called, to: to.as_deref(), now_s })
            .await
    }
}
