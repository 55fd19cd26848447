//! Active calls: legs, attempts, CDRs, failover, monitoring and scheduled calls.

pub(crate) mod after_restore;
pub(crate) mod attempt;
pub(crate) mod call;
pub(crate) mod cause_response;
pub(crate) mod cdr;
pub(crate) mod control;
pub(crate) mod control_order;
mod dtmf;
pub(crate) mod event_parties;
pub(crate) mod failover;
mod index;
pub(crate) mod invite;
pub(crate) mod label;
mod last_callers;
mod last_parties;
pub(crate) mod leg;
pub mod legacy;
pub(crate) mod lifecycle;
pub(crate) mod links;
pub(crate) mod media_fault;
mod merged;
pub mod missed;
pub(crate) mod monitor;
pub(crate) mod monitoring;
pub(crate) mod paging;
pub(crate) mod parties;
mod provenance;
pub mod repeats;
pub(crate) mod salvage;
pub(crate) mod scheduled_call;
pub(crate) mod scheduler;
mod steps;
mod tenure;
pub(crate) mod timeline;
pub(crate) mod trail;

use crate::bounds::EXTENSION_CALLS;
use crate::config::{Common, Kind, Pbx};
use crate::ids::{CallId, LegId, TenantId};
use crate::privacy::Person;
use crate::tables::{OrdMap, Owner, ResourceChange, SharedRows, State, Subject, TextKey, subject_tables};
use tandem_encoding::Record;

pub use after_restore::hold_scheduled_calls;
pub use attempt::{Attempt, AttemptEnd, Cause, Cdr, Measured, Quality, RefusedCall, StreamQuality};
pub use call::{
    BridgeRole, Call, CallChange, CallDirection, CallEvent, CallPhase, Initiator, NewCall, ORIGINATE_FLOW,
    PARKED_FLOW, PIN_STEP_PREFIX, Party, Program, ProgramStep, StepKind, TRANSFER_FLOW,
};
pub use cause_response::{CauseResponse, response_for, response_for_direction};
pub use cdr::refused_cdr;
pub use control::{ControlEvent, ControlEventKind, LegControl, MoveKind, MoveOutcome, PartyMove, Playback};
pub use control_order::{
    ControlAction, ControlOrder, ControlRefusal, DTMF_DIGITS_MAX, FLOW_TARGET, QUEUE_TARGET,
    RING_GROUP_TARGET, ROOM_TARGET, VOICEMAIL_TARGET,
};
pub use dtmf::DtmfFallback;
pub use invite::Invite;
pub use label::CallLabel;
pub use leg::{DialogRecord, LegDirection, LegRecord, MediaRecord};
pub use links::Conversation;
pub use monitor::MonitorSession;
pub use monitoring::{audited_extension, audited_supervisor};
pub use provenance::Provenance;
pub use tandem_callflow::step::ROTA_TARGET;
pub use timeline::{CallSummary, Decision, DecisionKind, TIMELINE_MAX, Timeline, TimelineEntry};
pub use trail::{DIVERSIONS_MAX, Diversion, DiversionReason, Trail};

subject_tables! {
    /// The replicated call tables. Rows are shared and keys are inline, because every call copies tree nodes of each table.
    pub struct Calls {
        stored {
            4 active: SharedRows<CallId, Call> =>
                Owner::Row(|call| Some(call.tenant)),
                Bound::Share(Share::Calls),
                Travel::Stays("pending work finishes where it is");
            /// The legs of the active calls.
            5 legs: SharedRows<LegId, LegRecord> =>
                Owner::Call, Bound::Follows(Share::Calls), Travel::Stays("pending work finishes where it is");
            /// The last caller for whom each extension has rung.
            59 last_callers: OrdMap<(TenantId, String), String> =>
                Owner::Key(|tenant| (tenant, String::new())),
                Bound::Follows(Share::Extensions),
                Travel::Archive(Restore::Backup, "the rows count for a short time");
            /// The PSTN caller of each extension's latest call.
            100 last_parties: OrdMap<(TenantId, String), String> =>
                Owner::Key(|tenant| (tenant, String::new())),
                Bound::Follows(Share::Extensions),
                Travel::Archive(Restore::Backup, "the rows count for a short time");
            /// See [`Calls::tenure_of`].
            56 tenures: OrdMap<(TenantId, String), crate::ClusterTime> =>
                Owner::Key(|tenant| (tenant, String::new())),
                Bound::Follows(Share::Extensions),
                Travel::ArchiveAndTrash(Restore::Backup);
        }
        derived {
            /// Callers' legs by the Call-ID of their INVITEs.
            by_sip_call_id: OrdMap<(TextKey, LegId), ()>,
            /// The number of active calls that each extension has placed.
            per_extension: OrdMap<(TenantId, TextKey), u32>,
            /// The number of legs of each number. Of the carrier legs, only an extension's mobile counts.
            legs_per_number: OrdMap<(TenantId, TextKey), u32>,
            /// How many of those legs are links, which only stand for a party whose own leg is in another call.
            links_per_number: OrdMap<(TenantId, TextKey), u32>,
            /// Pairs of a monitored call and a supervisor's call that monitors it.
            monitors: OrdMap<(CallId, CallId), ()>,
            /// The number of active calls of each tenant.
            per_tenant: OrdMap<TenantId, u32>,
            /// The active calls of each tenant.
            by_tenant: OrdMap<(TenantId, CallId), ()>,
            /// The number of links between each tenant's calls.
            links: OrdMap<TenantId, u32>,
            /// The number of legs that stand for each extension, which has forwarded its call to them.
            forwarded_legs: OrdMap<(TenantId, TextKey), u32>,
            /// The calls in which an outbound attempt of a forward or transfer rings.
            forwarding: OrdMap<(TenantId, CallId), ()>,
        }
    }
}

impl Subject for Calls {
    fn follow_resource(&mut self, common: &Common, change: ResourceChange<'_>) {
        if change.kind == Kind::Extension {
            self.follow_extension(common, change);
        }
        if change.removes(Kind::Extension) {
            self.last_callers.remove(&(change.owner, change.key.to_owned()));
            self.last_parties.remove(&(change.owner, change.key.to_owned()));
        }
    }

    fn removal_blocker(&self, state: &State, tenant: TenantId, kind: Kind, key: &str) -> Option<String> {
        repeats::removal_blocker(state, tenant, kind, key)
    }

    fn erase(&mut self, _: &Common, person: &Person) {
        self.erase_last_callers(person);
    }

    fn shift_times(&mut self, common: &Common, by_ms: i64) {
        self.cap_tenures(common.time);
        self.active.0.shift_times(by_ms);
        self.legs.0.shift_times(by_ms);
    }
}

impl Calls {
    /// The number of active calls that an extension has placed, and its limit.
    pub fn calls_placed(&self, common: &Common, tenant: TenantId, number: &str) -> (u32, u32) {
        let placed = self.per_extension.get(&(tenant, TextKey::from(number))).copied().unwrap_or(0);
        let limit = common
            .extension(tenant, number)
            .and_then(|extension| extension.calls.or(extension.pbx.as_deref().map(Pbx::calls_max)));
        (placed, limit.unwrap_or(EXTENSION_CALLS))
    }

    /// Whether the extension rings or talks, at one of its phones or at the number to which it has forwarded a call.
    pub fn is_on_call(&self, common: &Common, tenant: TenantId, number: &str) -> bool {
        self.has_leg(common, tenant, number) || self.forwarded_legs.contains_key(&(tenant, number.into()))
    }

    /// Whether one of the extension's phones, or its mobile, is in a call. A link keeps its party's number for a while
    /// after that party has left the other call.
    pub fn has_leg(&self, common: &Common, tenant: TenantId, number: &str) -> bool {
        self.has_other_leg(common, (tenant, number), &[])
    }

    /// Like [`Calls::has_leg`], without the legs that ring for these calls or for calls that are linked to them, and
    /// without the caller of the first while that is unanswered.
    pub fn has_other_leg(&self, common: &Common, (tenant, number): (TenantId, &str), own: &[CallId]) -> bool {
        let row = (tenant, TextKey::from(number));
        let links = self.links_per_number.get(&row).filter(|_| !legacy::counts_links_as_calls(common));
        let rings = |id: &&LegId| {
            self.legs.get(*id).is_some_and(|leg| {
                let is_unanswered = leg.direction == LegDirection::Out && leg.answered.is_none();
                is_unanswered && leg.party.number == number && leg.is_own_party() && !leg.is_transfer_link()
            })
        };
        let calls = own.iter().filter_map(|id| self.active.get(id));
        let calls = calls.flat_map(|call| self.conversation(call).calls().to_vec());
        let ringing = std::collections::BTreeSet::from_iter(calls.flat_map(|call| &call.legs).filter(rings));
        let count = |legs: Option<&u32>| legs.map_or(0, |legs| *legs as usize);
        let call = own.first().and_then(|id| self.active.get(id)).filter(|call| call.answer.is_none());
        let is_caller = |leg: &&LegRecord| {
            leg.direction == LegDirection::In
                && leg.party.number == number
                && leg.is_own_party()
                && !leg.is_transfer_link()
        };
        let calling =
            call.iter().flat_map(|call| &call.legs).filter_map(|id| self.legs.get(id)).filter(is_caller);
        count(self.legs_per_number.get(&row)) > count(links) + ringing.len() + calling.count()
    }

    /// Whether the extension's phones ring, and are in no other call. This scans the tenant's calls.
    pub fn only_rings(&self, common: &Common, tenant: TenantId, number: &str) -> bool {
        let is_ringing = |leg: &LegRecord| leg.direction == LegDirection::Out && leg.answered.is_none();
        let legs = self.of_tenant(tenant).flat_map(|call| &call.legs).filter_map(|id| self.legs.get(id));
        let mut own = legs.filter(|leg| leg.party.number == number && leg.is_own_party());
        self.has_leg(common, tenant, number) && own.all(is_ringing)
    }

    /// Whether the number has more than one leg, as it does if it is in two calls.
    pub(crate) fn has_several_legs(&self, tenant: TenantId, number: &str) -> bool {
        self.legs_per_number.get(&(tenant, TextKey::from(number))).is_some_and(|legs| *legs > 1)
    }

    /// The tenant's unanswered outbound attempts that a forward or transfer has made, each with its call.
    pub fn forwarded_out(&self, tenant: TenantId) -> impl Iterator<Item = (&Call, &Attempt)> {
        let rows = self.forwarding.range((tenant, CallId(0))..=(tenant, CallId(u128::MAX)));
        let calls = rows.filter_map(|((_, call), ())| self.active.get(call));
        calls.flat_map(|call| index::ringing_forwards(call).map(move |attempt| (call, attempt)))
    }

    /// The call that a leg belongs to.
    pub fn call_of(&self, leg: LegId) -> Option<&Call> {
        self.active.get(&self.legs.get(&leg)?.call)
    }

    /// The party that is in the call flow: the caller, or the party that was transferred into it.
    pub fn party_in_flow<'a>(&'a self, call: &'a Call) -> &'a Party {
        let leg = call.bridge.keys().next().filter(|_| call.is_in_flow()).and_then(|leg| self.legs.get(leg));
        leg.map_or(&call.from, |leg| &leg.party)
    }

    /// The calls that began with an INVITE with this Call-ID. There is rarely more than one.
    pub fn calls_by_sip_call_id(&self, call_id: &str) -> impl Iterator<Item = &Call> {
        let key = TextKey::from(call_id);
        let legs = self.by_sip_call_id.range((key, LegId(0))..=(key, LegId(u128::MAX)));
        legs.filter_map(|((_, leg), ())| self.call_of(*leg))
    }
}

impl Calls {
    /// Whether the person is in an active call, whose CDR and recording would come after an erasure.
    pub fn is_in_call(&self, person: &Person) -> bool {
        let has_person = |call: &Call| {
            let attempts = call.attempts.values().flat_map(|attempt| attempt.by.iter().chain([&attempt.to]));
            let legs = call.legs.iter().filter_map(|leg| self.legs.get(leg)).map(|leg| &leg.party);
            [&call.from, &call.to].into_iter().chain(attempts).chain(legs).any(|party| person.is_party(party))
                || call.timeline.numbers().any(|number| person.is_in(number))
        };
        self.of_tenant(person.tenant).any(has_person)
    }
}
