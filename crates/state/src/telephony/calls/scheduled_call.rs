//! Scheduled calls, which Tandem originates: click-to-call, wake-up calls, outbound faxes, conference dial-out and
//! queue callbacks.

use std::collections::BTreeSet;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::{Value, json};
use tandem_callflow::reason;
use tandem_callflow::step::Timetable;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::{PARTY_NUMBER_MAX, SCHEDULED_CALLS_MAX};
use crate::calls::Party;
use crate::config::{
    Kind, LiveField, Reference, Resource, ResourceEnv, ValidationError, check_name, is_number,
};
use crate::ids::{CallId, ClusterTime, InteractionId, TenantId};
use crate::queues::Queued;
use crate::tables::State;

/// A call that Tandem originates immediately, at a set time, or on a timetable. Tandem calls the first party and, on
/// answer, connects it to a destination. Use it for click-to-call, wake-up calls, bells and sending faxes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
#[schema(as = Appointment)]
pub struct ScheduledCall {
    /// ID. Identifies the scheduled call: 1 to 63 letters, digits, `.`, `_` or `-`. Example: `"crm-4711"`.
    #[n(1)]
    pub id: String,
    /// First party. The extension to call, or a number as an extension would dial it. The number of a paging group
    /// calls each of its phones. Emergency numbers are refused. Example: `"101"`.
    #[n(2)]
    pub calls: String,
    /// Time. When to place the call, as an RFC 3339 time up to a year ahead. If omitted, the call is placed at once.
    #[n(3)]
    #[serde(with = "written")]
    #[schema(value_type = Option<String>, format = DateTime)]
    #[calendar_date]
    pub at: ClusterTime,
    /// Destination. The target that the first party is connected to on answer.
    #[n(4)]
    pub to: ScheduledTarget,
    /// Calling extension. The extension that places the call and pays for it. If empty, it is the first party. Example:
    /// `"102"`.
    #[n(5)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub by: String,
    /// The number of unsuccessful calls so far.
    #[n(6)]
    #[serde(skip)]
    pub tries: u32,
    /// When a node was last instructed to place the call. A time in the future holds the call back after a restore.
    #[n(7)]
    #[field(deadline)]
    #[serde(skip)]
    pub dispatched_at: Option<ClusterTime>,
    /// The active call, once it exists.
    #[n(8)]
    #[serde(skip)]
    pub call: Option<CallId>,
    /// Set for a queue callback.
    #[n(9)]
    #[field(deadline)]
    #[serde(skip)]
    pub callback: Option<Box<Callback>>,
    /// Whether a conference dials out to this party.
    #[n(10)]
    #[serde(skip)]
    pub is_conference_dial_out: bool,
    /// Whether another party triggered the call: the paying extension only forwarded or transferred that party into the
    /// conference.
    #[n(11)]
    #[serde(skip)]
    pub is_forwarded: bool,
    /// The interaction that the API has told the program that asked for the call.
    #[n(12, since = 4)]
    #[serde(skip)]
    pub interaction: Option<InteractionId>,
    /// Only the mobile of the extension in `calls` rings.
    #[n(13, since = 6)]
    #[serde(skip)]
    pub is_at_mobile: bool,
    /// Repeats. The timetable of a call that is placed again and again, from `at` on, until it is deleted. If omitted,
    /// an existing call keeps its timetable.
    #[n(14, since = 7)]
    #[field(kept(even_empty))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub repeats: Option<Box<Timetable>>,
    /// With `repeats`: when the present occurrence is due. `None` between occurrences.
    #[n(15, since = 7)]
    #[serde(skip)]
    #[calendar_date]
    pub due: Option<ClusterTime>,
    /// With `repeats`: the last occurrence that has begun.
    #[n(16, since = 7)]
    #[serde(skip)]
    #[calendar_date]
    pub last_occurrence: Option<ClusterTime>,
    /// Set for a page to one phone of a paging group.
    #[n(17, since = 7)]
    #[serde(skip)]
    pub page: Option<Page>,
}

/// The standing of a page to one phone.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum Page {
    #[n(1)]
    Ordinary,
    /// It passes DND, and a call that the phone is in.
    #[n(2)]
    Emergency,
    /// An emergency page needs the phone, so the call's node hangs up.
    #[n(3)]
    Preempted,
}

/// The destination of a scheduled call. `"wake_up"` plays a wake-up announcement. The other values are objects with one
/// key: `number` dials a number as an extension would; `flow`, `queue` and `room` name a call flow, a queue and a
/// conference room; `play` names a recording; `fax` names a PDF among the tenant's objects, which is sent as a fax.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = Purpose)]
pub enum ScheduledTarget {
    /// Plays a wake-up announcement.
    #[default]
    #[n(1)]
    WakeUp,
    /// Dials this number, as an extension would. Example: `"+442079460000"`.
    #[n(2)]
    Number(#[n(1)] String),
    /// Enters this call flow. Example: `"front-desk"`.
    #[n(3)]
    Flow(#[n(1)] String),
    /// Joins this queue. Example: `"support"`.
    #[n(4)]
    Queue(#[n(1)] String),
    /// Joins this conference room. Example: `"board"`.
    #[n(5)]
    Room(#[n(1)] String),
    /// Sends this document, a PDF among the tenant's objects, as a fax. Example: `"offer"`.
    #[n(6)]
    Fax(#[n(1)] String),
    /// Rings this ring group. Example: `"front"`.
    #[n(110, since = 5)]
    RingGroup(#[n(1)] String),
    /// Rings this on-call rota. Example: `"on-call"`.
    #[n(111, since = 7)]
    Rota(#[n(1)] String),
    /// Plays this prompt, an audio file among the tenant's objects, and hangs up. Example: `"bell"`.
    #[n(112, since = 7)]
    Play(#[n(1)] String),
}

/// A queue callback: the caller has hung up, and keeps a position in the queue.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Callback {
    /// The caller's queue entry.
    #[n(1)]
    pub queued: Queued,
    /// The skill that the agent needs.
    #[n(2)]
    pub skill: String,
    /// The minimum level of that skill.
    #[n(3)]
    pub level: u32,
    /// Shared by the original call and all callbacks.
    #[n(4)]
    pub interaction: InteractionId,
    /// The caller.
    #[n(5)]
    pub party: Party,
}

/// A call can be scheduled at most a year ahead.
const AHEAD_MS_MAX: u64 = 366 * 24 * 3_600_000;
/// Limits that keep one extension or tenant from using up the cluster's scheduled calls.
const PER_EXTENSION_MAX: usize = 500;
const PER_TENANT_MAX: usize = 5_000;

impl ScheduledCall {
    /// Marks the ID of a queue callback. User-chosen IDs cannot contain it, and sort before it.
    pub(crate) const CALLBACK_MARK: char = '~';

    /// The ID of a queue callback. Callbacks sort after the tenant's other scheduled calls, in queue order.
    pub fn callback_id(queue: &str, position: u64) -> String {
        let mark = ScheduledCall::CALLBACK_MARK;
        format!("{mark}{queue}{mark}{position:020}")
    }

    /// When the call is to be placed. `None` between the occurrences of a timetable.
    pub(crate) fn due_at(&self) -> Option<ClusterTime> {
        if self.repeats.is_some() { self.due } else { Some(self.at) }
    }

    /// The extension that places the call.
    pub fn calling_extension(&self) -> &str {
        if self.by.is_empty() { &self.calls } else { &self.by }
    }
}

impl Resource for ScheduledCall {
    const NOUN: &'static str = "appointment";
    const KEY: &'static str = "id";
    const MAX: usize = SCHEDULED_CALLS_MAX;
    const CASCADES: bool = true;
    const LIVE_FIELDS: &'static [LiveField] = &[
        LiveField {
            name: "tries",
            description: "Failed tries. The number of unsuccessful calls so far. Example: `1`.",
            value: tries,
        },
        LiveField {
            name: "call",
            description: "Call ID. The active call, or null. Example: `\"3f2a9c0e5b7d41e8a6c4d2f0b1e39a57\"`.",
            value: call,
        },
        LiveField {
            name: "waits_since",
            description: "Queued at. When a callback joined its queue. Example: `\"2026-12-24T09:30:00.000Z\"`.",
            value: waits_since,
        },
        LiveField {
            name: "next",
            description: "Next call. The next time of the timetable within a year, or null. \
                Example: `\"2027-01-11T08:55:00.000Z\"`.",
            value: super::repeats::next,
        },
    ];
    const LISTS_LIVE_FIELDS: bool = true;

    fn key(&self) -> &str {
        &self.id
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("id", &self.id)?;
        if !is_number(&self.calls) {
            return Err(ValidationError::new("calls", reason!(BadNumber as needs_number, "is no number")));
        }
        if let Some(timetable) = &self.repeats {
            timetable.validate().map_err(|why| ValidationError::new("repeats", why))?;
        }
        let is_dialled = |number: &str| {
            let fits = |b: u8| b.is_ascii_digit() || b"+*#".contains(&b);
            (1..=PARTY_NUMBER_MAX).contains(&number.len()) && number.bytes().all(fits)
        };
        match &self.to {
            ScheduledTarget::Number(number) if !is_dialled(number) => {
                Err(ValidationError::new("to", reason!(UnknownReference as needs_number, "names no number")))
            }
            _ => Ok(()),
        }
    }

    fn prepare(
        &mut self,
        _: Option<&ScheduledCall>,
        _domain: &str,
        edge: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        let now = edge.now();
        self.at = self.at.max(now);
        if self.at.since_ms(now) > AHEAD_MS_MAX {
            Err(ValidationError::new("at", reason!(OutOfRange as too_far_ahead, "is more than a year ahead")))
        } else {
            Ok(())
        }
    }

    fn refers_to(&self) -> Vec<Reference> {
        let to = match &self.to {
            ScheduledTarget::Flow(flow) => Some((Kind::Callflow, flow.clone())),
            ScheduledTarget::Queue(queue) => Some((Kind::Queue, queue.clone())),
            ScheduledTarget::RingGroup(group) => Some((Kind::RingGroup, group.clone())),
            ScheduledTarget::Rota(rota) => Some((Kind::Rota, rota.clone())),
            ScheduledTarget::Room(room) => Some((Kind::Conference, room.clone())),
            ScheduledTarget::Fax(file) | ScheduledTarget::Play(file) => Some((Kind::Object, file.clone())),
            ScheduledTarget::WakeUp | ScheduledTarget::Number(_) => None,
        };
        let by = self.callback.is_none().then(|| (Kind::Extension, self.calling_extension().to_owned()));
        let lists = self.repeats.iter().flat_map(|timetable| &timetable.holiday_lists);
        let lists = BTreeSet::from_iter(lists).into_iter().map(|name| (Kind::HolidayList, name.clone()));
        by.into_iter().chain(to).chain(lists).map(|(kind, key)| Reference { kind, key }).collect()
    }

    /// Keeps the progress, so that a repeated request does not place a second call.
    fn keep_runtime_fields(&mut self, former: &ScheduledCall) {
        (self.tries, self.dispatched_at, self.call) = (former.tries, former.dispatched_at, former.call);
        (self.due, self.last_occurrence) = (former.due, former.last_occurrence);
    }

    fn check_against_state(&self, state: &State, tenant: TenantId) -> Result<(), ValidationError> {
        let others = state.all_of::<ScheduledCall>(tenant).filter(|other| other.id != self.id);
        let (all, own) = others.fold((0, 0), |(all, own), other| {
            (all + 1, own + usize::from(other.concerns_extension(self.calling_extension())))
        });
        if own >= PER_EXTENSION_MAX || all >= PER_TENANT_MAX {
            let why = reason!(
                TooMany as scheduled_calls_limit(per_extension = PER_EXTENSION_MAX, per_tenant = PER_TENANT_MAX),
                "exceeds the limit: an extension can have {PER_EXTENSION_MAX} at most, a tenant {PER_TENANT_MAX}",
                was = "is one too many: an extension has {PER_EXTENSION_MAX} at most, a tenant {PER_TENANT_MAX}"
            );
            return Err(ValidationError::new("id", why));
        }
        super::paging::check(state, tenant, self)?;
        match state.is_emergency(tenant, &self.calls) {
            true => Err(ValidationError::new(
                "calls",
                reason!(
                    EmergencyNumber as emergency_number,
                    "is an emergency number, which cannot be called automatically",
                    was = "is a number for help: only people call there"
                ),
            )),
            false => Ok(()),
        }
    }

    fn queue(&self) -> Option<&str> {
        self.callback.as_ref().map(|callback| callback.queued.queue.as_str())
    }

    fn concerns_extension(&self, extension: &str) -> bool {
        self.calling_extension() == extension && self.callback.is_none()
    }
}

fn tries(state: &State, tenant: TenantId, id: &str) -> Value {
    state.find::<ScheduledCall>(tenant, id).map_or(Value::Null, |one| one.tries.into())
}

fn call(state: &State, tenant: TenantId, id: &str) -> Value {
    let call = state.find::<ScheduledCall>(tenant, id).and_then(|one| one.call);
    json!(call.map(|call| call.to_string()))
}

fn waits_since(state: &State, tenant: TenantId, id: &str) -> Value {
    let callback = state.find::<ScheduledCall>(tenant, id).and_then(|one| one.callback.as_ref());
    json!(callback.map(|callback| callback.queued.since.rfc3339()))
}

/// Serialises times as RFC 3339.
mod written {
    use super::*;

    pub(crate) fn serialize<S: Serializer>(at: &ClusterTime, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&at.rfc3339())
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<ClusterTime, D::Error> {
        let Some(text) = Option::<String>::deserialize(deserializer)? else { return Ok(ClusterTime(0)) };
        let odd = || serde::de::Error::custom("expected an RFC 3339 time, such as 2026-12-25T07:00:00+01:00");
        let at: jiff::Timestamp = text.parse().map_err(|_| odd())?;
        u64::try_from(at.as_millisecond()).map(ClusterTime).map_err(|_| odd())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_scheduled_call_round_trips_through_json() {
        let text =
            r#"{"id": "early", "calls": "101", "at": "2026-12-25T07:00:00+01:00", "to": {"room": "board"}}"#;
        let one: ScheduledCall = serde_json::from_str(text).unwrap();
        assert_eq!(
            (one.at, one.to.clone()),
            (ClusterTime(1_798_178_400_000), ScheduledTarget::Room("board".into()))
        );
        assert_eq!((one.check(), one.calling_extension()), (Ok(()), "101"));
        assert_eq!(serde_json::to_value(&one).unwrap()["at"], "2026-12-25T06:00:00.000Z");
        let wake_up: ScheduledCall = serde_json::from_str(r#"{"id": "early", "calls": "101"}"#).unwrap();
        assert_eq!(wake_up.to, ScheduledTarget::WakeUp);
        assert!(serde_json::from_str::<ScheduledCall>(r#"{"at": "tomorrow"}"#).is_err());
    }

    #[test]
    fn invalid_numbers_and_names_are_refused() {
        let one = |id: &str, calls: &str| ScheduledCall {
            id: id.into(),
            calls: calls.into(),
            ..ScheduledCall::default()
        };
        assert_eq!(one("early", "+44207946").check(), Ok(()));
        assert!(one("early", "").check().is_err() && one("early", "Bob").check().is_err());
        assert!(
            one(&ScheduledCall::callback_id("support", 7), "101").check().is_err(),
            "reserved for queue callbacks"
        );
    }
}
