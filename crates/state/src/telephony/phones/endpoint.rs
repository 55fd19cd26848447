//! The endpoints of a call: the phone or carrier at the far end of each answered leg, as its CDR records them.

use std::net::IpAddr;

use tandem_encoding::Record;

use super::{PhoneMetrics, legacy};
use crate::calls::{Call, Calls, Cdr, LegDirection, LegRecord, StreamQuality};
use crate::config::Common;
use crate::ids::{CallId, LegId, TenantId};
use crate::registrations::{Flow, Registrations};

/// Audio with a lower MOS counts as poor. This is an R-factor of 70, below which many users are dissatisfied (ITU-T
/// G.109).
pub const POOR_MOS_X100: u16 = 360;
/// The most endpoints that a call remembers after they have left it.
const FORMER_MAX: usize = 8;

/// A hash (FNV-1a) of a dialog's Call-ID, which is shorter and names no host.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct DialogKey(pub u64);

impl DialogKey {
    pub fn of(call_id: &str) -> DialogKey {
        let step = |hash: u64, byte: u8| (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01b3);
        DialogKey(call_id.bytes().fold(0xcbf2_9ce4_8422_2325, step))
    }
}

/// An endpoint's part in its call.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum EndpointRole {
    #[n(1)]
    Caller,
    /// The last party that answered.
    #[n(2)]
    Callee,
    /// A party that was replaced, such as a transferor.
    #[n(3)]
    Former,
}

/// The phone or carrier at the far end of an answered leg.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Endpoint {
    #[n(1)]
    pub role: EndpointRole,
    /// The trunk of a carrier. The other fields are then empty.
    #[n(2)]
    pub trunk: String,
    #[n(3)]
    pub user_agent: String,
    /// The customer's site: the source address of the phone's signalling, or its /64 network for IPv6.
    #[n(4)]
    pub address: Option<IpAddr>,
    /// Joins the phone's [reports](super::PhoneReport) with the call.
    #[n(5)]
    pub dialog: DialogKey,
    /// Set if the call has changed its parties, because [`crate::Quality`] has only two. An active call stores only
    /// the party's key.
    #[n(340, since = 5)]
    pub media: Option<PartyMedia>,
}

/// The measurements of one party of a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct PartyMedia {
    /// See [`PartyMedia::key`].
    #[n(1)]
    pub party: u64,
    /// The audio that arrived from the party, if any did.
    #[n(2)]
    pub audio: Option<StreamQuality>,
    /// The party's last RTCP-XR report.
    #[n(3)]
    pub xr: Option<PhoneMetrics>,
    /// One of the call's CDRs names a media fault on the party's leg.
    #[n(4)]
    pub has_fault: bool,
}

impl PartyMedia {
    /// The number by which a media session knows the party of a leg.
    pub fn key(leg: LegId) -> u64 {
        u64::try_from((leg.0 ^ (leg.0 >> 64)) & u128::from(u64::MAX)).unwrap_or(0)
    }
}

impl Cdr {
    /// Stores the endpoints with their `measured` media, which also replaces the two directions of the quality.
    pub(crate) fn set_endpoints(&mut self, mut endpoints: Vec<Endpoint>, measured: &[PartyMedia]) {
        for endpoint in &mut endpoints {
            let Some(unmeasured) = endpoint.media.take().filter(|_| !measured.is_empty()) else { continue };
            let own =
                measured.iter().rfind(|one| one.party == unmeasured.party).copied().unwrap_or(unmeasured);
            endpoint.media = Some(own);
            match (endpoint.role, &mut self.quality) {
                (EndpointRole::Caller, Some(all)) => (all.from_caller, all.caller_xr) = (own.audio, own.xr),
                (EndpointRole::Callee, Some(all)) => (all.from_callee, all.callee_xr) = (own.audio, own.xr),
                (EndpointRole::Former, _) | (_, None) => {}
            }
        }
        self.endpoints = endpoints;
    }

    /// Whether an endpoint's leg had a media fault.
    pub fn has_fault_of(&self, endpoint: &Endpoint) -> bool {
        let by_role = || self.has_fault_at(endpoint.role == EndpointRole::Caller);
        endpoint.media.map_or_else(by_role, |media| media.has_fault)
    }

    /// The audio that arrived from an endpoint, if any did.
    pub fn audio_from(&self, endpoint: &Endpoint) -> Option<StreamQuality> {
        match endpoint.role {
            EndpointRole::Caller => self.quality.as_ref()?.from_caller,
            EndpointRole::Callee => self.quality.as_ref()?.from_callee,
            EndpointRole::Former => endpoint.media?.audio,
        }
    }

    /// An endpoint's last RTCP-XR report.
    pub fn xr_from(&self, endpoint: &Endpoint) -> Option<PhoneMetrics> {
        match endpoint.role {
            EndpointRole::Caller => self.quality.as_ref()?.caller_xr,
            EndpointRole::Callee => self.quality.as_ref()?.callee_xr,
            EndpointRole::Former => endpoint.media?.xr,
        }
    }
}

impl Call {
    /// The number of the attempt whose CDR gets the endpoints: the measured one, or else the last answered one.
    pub(crate) fn attempt_with_endpoints(&self) -> Option<u32> {
        let answered =
            self.attempts.values().filter(|attempt| attempt.answer.is_some() && !attempt.is_stream());
        answered.max_by_key(|attempt| attempt.quality.is_some()).map(|attempt| attempt.number)
    }

    /// Whether this is the caller's leg, unless one of the `known` endpoints is the caller.
    fn is_callers(&self, leg: &LegRecord, known: &[Endpoint]) -> bool {
        leg.party.number == self.from.number && known.iter().all(|one| one.role != EndpointRole::Caller)
    }
}

/// Remembers the endpoints of the answered legs that leave an active call.
pub(crate) fn remember_endpoints(
    common: &Common,
    calls: &Calls,
    registrations: &Registrations,
    call: &mut Call,
    leaving: &[LegId],
) {
    if legacy::predates_endpoints(common) || call.answer.is_none() {
        return;
    }
    for leg in leaving.iter().filter_map(|id| calls.legs().get(id)).filter(|leg| is_answered(leg)) {
        let is_caller = call.is_callers(leg, &call.former_endpoints);
        let role = if is_caller { EndpointRole::Caller } else { EndpointRole::Former };
        if call.former_endpoints.len() < FORMER_MAX {
            call.former_endpoints.extend(endpoint(common, registrations, call.tenant, leg, role));
        }
    }
}

/// The endpoints that have taken part in an active call.
pub(crate) fn endpoints(
    common: &Common,
    calls: &Calls,
    registrations: &Registrations,
    id: CallId,
) -> Vec<Endpoint> {
    let call =
        calls.active().get(&id).filter(|call| !legacy::predates_endpoints(common) && call.answer.is_some());
    let Some(call) = call else { return Vec::new() };
    let legs = call.legs.iter().filter_map(|id| calls.legs().get(id));
    let mut legs: Vec<&LegRecord> = legs.filter(|leg| is_answered(leg)).collect();
    legs.sort_by_key(|leg| (leg.direction == LegDirection::Out, leg.answered));
    let mut endpoints = call.former_endpoints.clone();
    let caller = legs.iter().find(|leg| call.is_callers(leg, &endpoints)).map(|leg| leg.id);
    let others = legs.iter().filter(|leg| Some(leg.id) != caller);
    let callee = others.max_by_key(|leg| (call.bridge.contains_key(&leg.id), leg.answered)).map(|leg| leg.id);
    for leg in legs {
        let role = match Some(leg.id) {
            id if id == caller => EndpointRole::Caller,
            id if id == callee => EndpointRole::Callee,
            _ => EndpointRole::Former,
        };
        endpoints.extend(endpoint(common, registrations, call.tenant, leg, role));
    }
    endpoints
}

/// `None` for a leg that only links two of the cluster's own calls.
fn endpoint(
    common: &Common,
    registrations: &Registrations,
    tenant: TenantId,
    leg: &LegRecord,
    role: EndpointRole,
) -> Option<Endpoint> {
    if is_loopback(&leg.flow) {
        return None;
    }
    let trunk = leg.trunk.clone();
    let media = (!legacy::predates_endpoint_media(common))
        .then(|| PartyMedia { party: PartyMedia::key(leg.id), ..PartyMedia::default() });
    let carrier =
        Endpoint { role, trunk, user_agent: String::new(), address: None, dialog: DialogKey(0), media };
    if !leg.trunk.is_empty() {
        return Some(carrier);
    }
    let site = tandem_fair_slots::network(leg.flow.remote.ip());
    Some(Endpoint {
        user_agent: user_agent(registrations, tenant, leg).to_owned(),
        address: (role != EndpointRole::Former).then_some(site),
        dialog: DialogKey::of(&leg.dialog.call_id),
        ..carrier
    })
}

/// Some phones name themselves only in requests, so a callee's name may come from its registration.
fn user_agent<'a>(registrations: &'a Registrations, tenant: TenantId, leg: &'a LegRecord) -> &'a str {
    if !leg.user_agent.is_empty() {
        return &leg.user_agent;
    }
    let mut bindings = registrations.bindings_of(tenant, &leg.party.number).map(|binding| &binding.spec);
    bindings.find(|spec| spec.flow.remote == leg.flow.remote).map_or("", |spec| &spec.user_agent)
}

/// The caller's leg is stored before it gets its 200, so it has no time of answer.
fn is_answered(leg: &LegRecord) -> bool {
    leg.answered.is_some() || leg.direction == LegDirection::In
}

fn is_loopback(flow: &Flow) -> bool {
    let (local, remote) = (flow.local, flow.remote);
    remote == local
        || (local.ip().is_unspecified() && remote.ip().is_loopback() && remote.port() == local.port())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::calls::{Attempt, CallChange, Quality};
    use crate::fixture::*;
    use crate::ids::ClusterTime;

    fn audio(mos_x100: u16) -> Option<StreamQuality> {
        Some(StreamQuality { mos_x100, ..StreamQuality::default() })
    }

    /// The MOS of each endpoint after the leg 2 has transferred the caller 1001 to the leg 3.
    fn scores(media: Vec<PartyMedia>) -> Vec<(EndpointRole, Option<u16>, bool)> {
        let (mut state, answered) = (started().at_version(5), Some(ClusterTime(1)));
        let callee = |id, number| LegRecord {
            direction: LegDirection::Out,
            party: party(number),
            answered,
            ..leg(id, 1)
        };
        let quality =
            Some(Quality { from_caller: audio(430), from_callee: audio(200), ..Quality::default() });
        let attempts = vec![Attempt { answer: answered, quality, ..attempt(1) }];
        let first = CallChange { legs: vec![callee(2, "102")], attempts, ..CallChange::default() };
        let second = CallChange {
            legs: vec![callee(3, "103")],
            legs_removed: vec![LegId(2)],
            ..CallChange::default()
        };
        for (seq, command) in (90..).zip([create_call(1), checkpoint(1, first), checkpoint(1, second)]) {
            assert!(run(&mut state, propose(1, seq, command)).outcomes[0].is_ok());
        }
        let ended =
            run(&mut state, propose(1, 93, end_call(1, CallChange { media, ..CallChange::default() })));
        let cdr = cdrs(&ended).remove(0);
        let score = |one: &Endpoint| {
            (one.role, cdr.audio_from(one).map(|audio| audio.mos_x100), cdr.has_fault_of(one))
        };
        cdr.endpoints.iter().map(score).collect()
    }

    #[test]
    fn each_party_of_a_transferred_call_has_its_own_quality() {
        use EndpointRole::{Callee, Caller, Former};
        let of =
            |party, mos| PartyMedia { party, audio: audio(mos), xr: None, has_fault: mos < POOR_MOS_X100 };
        assert_eq!(
            scores(vec![of(1001, 430), of(2, 200), of(3, 439)]),
            [(Former, Some(200), true), (Caller, Some(430), false), (Callee, Some(439), false)]
        );
        assert_eq!(
            scores(Vec::new()),
            [(Former, None, false), (Caller, Some(430), false), (Callee, Some(200), false)],
            "without measurements of each party, the quality stays as it is"
        );
    }
}
