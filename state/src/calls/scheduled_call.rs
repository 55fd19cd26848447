//! Calls that the switch makes itself.

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::{Value, json};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::{APPOINTMENTS_MAX, PARTY_NUMBER_MAX};
use crate::calls::Party;
use crate::config::{Edge, Kind, Live, Reference, Resource, Unfit, check_name, is_number};
use crate::ids::{CallId, ClusterTime, InteractionId, TenantId};
use crate::queues::Queued;
use crate::tables::State;

/// A call that the switch makes itself when it is time, and once: it calls somebody, and puts him through when he answers.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Appointment {
    /// Its name.
    #[n(1)]
    pub id: String,
    /// Whom it calls: an extension, or a number as extensions dial it.
    #[n(2)]
    pub calls: String,
    /// When, such as `2026-12-25T07:00:00+01:00`; left out, at once.
    #[n(3)]
    #[serde(with = "written")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub at: ClusterTime,
    /// What he hears when he answers.
    #[n(4)]
    pub to: Purpose,
    /// The extension that makes the call, and pays for it; left out, the one that is called.
    #[n(5)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub by: String,
    /// So many calls came to nothing.
    #[n(6)]
    #[serde(skip)]
    pub tries: u32,
    /// A node was told then to make the call.
    #[n(7)]
    #[serde(skip)]
    pub told: Option<ClusterTime>,
    /// The call.
    #[n(8)]
    #[serde(skip)]
    pub call: Option<CallId>,
    /// He has waited in a queue, and wants to be called when it is his turn.
    #[n(9)]
    #[serde(skip)]
    pub callback: Option<Box<Callback>>,
    /// A room has him called.
    #[n(10)]
    #[serde(skip)]
    pub is_of_room: bool,
    /// Its maker has not asked for it: he led somebody else's call into that room.
    #[n(11)]
    #[serde(skip)]
    pub is_led_on: bool,
}

/// Where somebody is put through whom the switch has called.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Purpose {
    /// Nowhere: he hears that it is time.
    #[default]
    #[n(1)]
    WakeUp,
    /// To this number, as he would dial it.
    #[n(2)]
    Number(#[n(1)] String),
    /// Into this callflow.
    #[n(3)]
    Flow(#[n(1)] String),
    /// Into this queue.
    #[n(4)]
    Queue(#[n(1)] String),
    /// Into this room.
    #[n(5)]
    Room(#[n(1)] String),
    /// To a machine that sends him this document, a PDF among the tenant's objects.
    #[n(6)]
    Fax(#[n(1)] String),
}

/// Somebody who has left a queue and keeps his place.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Callback {
    /// How he stood there.
    #[n(1)]
    pub queued: Queued,
    /// What an agent has to know for him.
    #[n(2)]
    pub skill: String,
    /// How well.
    #[n(3)]
    pub level: u32,
    /// Of his first call, and of all that follow.
    #[n(4)]
    pub interaction: InteractionId,
    /// Who he is.
    #[n(5)]
    pub party: Party,
}

/// An appointment is made a year ahead at most.
const AHEAD_MS: u64 = 366 * 24 * 3_600_000;
/// Nobody uses up the appointments that the cluster has for all.
const OF_EXTENSION_MAX: usize = 500;
const OF_TENANT_MAX: usize = 5_000;

impl Appointment {
    /// No name that somebody gives has it, and all come before it.
    pub(crate) const IN_QUEUE: char = '~';

    /// The id of somebody who keeps his place in a queue: behind all others of a tenant they follow each other as they stood there.
    pub fn id_in_queue(queue: &str, place: u64) -> String {
        let mark = Appointment::IN_QUEUE;
        format!("{mark}{queue}{mark}{place:020}")
    }

    /// Who makes the call.
    pub fn maker(&self) -> &str {
        if self.by.is_empty() { &self.calls } else { &self.by }
    }
}

impl Resource for Appointment {
    const NOUN: &'static str = "appointment";
    const KEY: &'static str = "id";
    const MAX: usize = APPOINTMENTS_MAX;
    const GOES_ALONG: bool = true;
    const LIVE: &'static [Live] = &[
        Live { name: "tries", what: "how many calls came to nothing", value: tries },
        Live { name: "call", what: "the call, once it is there", value: call },
        Live {
            name: "waits_since",
            what: "since when a caller waits who left his queue",
            value: waits_since,
        },
    ];

    fn key(&self) -> &str {
        &self.id
    }

    fn check(&self) -> Result<(), Unfit> {
        check_name("id", &self.id)?;
        if !is_number(&self.calls) {
            return Err(Unfit::new("calls", "is no number"));
        }
        let is_dialled = |number: &str| {
            let fits = |b: u8| b.is_ascii_digit() || b"+*#".contains(&b);
            (1..=PARTY_NUMBER_MAX).contains(&number.len()) && number.bytes().all(fits)
        };
        match &self.to {
            Purpose::Number(number) if !is_dialled(number) => Err(Unfit::new("to", "names no number")),
            _ => Ok(()),
        }
    }

    fn complete(
        &mut self,
        _former: Option<&Appointment>,
        _domain: &str,
        edge: &dyn Edge,
    ) -> Result<(), Unfit> {
        let now = edge.now();
        self.at = self.at.max(now);
        if self.at.since_ms(now) > AHEAD_MS {
            Err(Unfit::new("at", "is more than a year ahead"))
        } else {
            Ok(())
        }
    }

    fn refers_to(&self) -> Vec<Reference> {
        let to = match &self.to {
            Purpose::Flow(flow) => Some((Kind::Callflow, flow.clone())),
            Purpose::Queue(queue) => Some((Kind::Queue, queue.clone())),
            Purpose::Room(room) => Some((Kind::Room, room.clone())),
            Purpose::Fax(document) => Some((Kind::Object, document.clone())),
            Purpose::WakeUp | Purpose::Number(_) => None,
        };
        let by = self.callback.is_none().then(|| (Kind::Extension, self.maker().to_owned()));
        by.into_iter().chain(to).map(|(kind, key)| Reference { kind, key }).collect()
    }

    /// Nobody is called twice because it was said twice.
    fn keeps(&mut self, former: &Appointment) {
        (self.tries, self.told, self.call) = (former.tries, former.told, former.call);
    }

    fn goes_with(&self, state: &State, tenant: TenantId) -> Result<(), Unfit> {
        let others = state.all_of::<Appointment>(tenant).filter(|other| other.id != self.id);
        let (all, own) =
            others.fold((0, 0), |(all, own), other| (all + 1, own + usize::from(other.is_of(self.maker()))));
        if own >= OF_EXTENSION_MAX || all >= OF_TENANT_MAX {
            let why = format!(
                "is one too many: an extension has {OF_EXTENSION_MAX} at most, a tenant {OF_TENANT_MAX}"
            );
            return Err(Unfit::new("id", why));
        }
        match state.is_emergency(tenant, &self.calls) {
            true => Err(Unfit::new("calls", "is a number for help: only people call there")),
            false => Ok(()),
        }
    }

    fn queue(&self) -> Option<&str> {
        self.callback.as_ref().map(|callback| callback.queued.queue.as_str())
    }

    fn is_of(&self, extension: &str) -> bool {
        self.maker() == extension && self.callback.is_none()
    }
}

fn tries(state: &State, tenant: TenantId, id: &str) -> Value {
    state.find::<Appointment>(tenant, id).map_or(Value::Null, |one| one.tries.into())
}

fn call(state: &State, tenant: TenantId, id: &str) -> Value {
    let call = state.find::<Appointment>(tenant, id).and_then(|one| one.call);
    json!(call.map(|call| call.to_string()))
}

fn waits_since(state: &State, tenant: TenantId, id: &str) -> Value {
    let callback = state.find::<Appointment>(tenant, id).and_then(|one| one.callback.as_ref());
    json!(callback.map(|callback| callback.queued.since.rfc3339()))
}

/// Times as people write them.
mod written {
    use super::*;

    pub(crate) fn serialize<S: Serializer>(at: &ClusterTime, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&at.rfc3339())
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<ClusterTime, D::Error> {
        let Some(text) = Option::<String>::deserialize(deserializer)? else { return Ok(ClusterTime(0)) };
        let odd = || serde::de::Error::custom("a time is written such as 2026-12-25T07:00:00+01:00");
        let at: jiff::Timestamp = text.parse().map_err(|_| odd())?;
        u64::try_from(at.as_millisecond()).map(ClusterTime).map_err(|_| odd())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_is_written_as_people_write_it() {
        let text =
            r#"{"id": "early", "calls": "101", "at": "2026-12-25T07:00:00+01:00", "to": {"room": "board"}}"#;
        let one: Appointment = serde_json::from_str(text).unwrap();
        assert_eq!((one.at, one.to.clone()), (ClusterTime(1_798_178_400_000), Purpose::Room("board".into())));
        assert_eq!((one.check(), one.maker()), (Ok(()), "101"));
        assert_eq!(serde_json::to_value(&one).unwrap()["at"], "2026-12-25T06:00:00.000Z");
        let wake_up: Appointment = serde_json::from_str(r#"{"id": "early", "calls": "101"}"#).unwrap();
        assert_eq!(wake_up.to, Purpose::WakeUp);
        assert!(serde_json::from_str::<Appointment>(r#"{"at": "tomorrow"}"#).is_err());
    }

    #[test]
    fn odd_numbers_and_names_are_refused() {
        let one = |id: &str, calls: &str| Appointment {
            id: id.into(),
            calls: calls.into(),
            ..Appointment::default()
        };
        assert_eq!(one("early", "+44207946").check(), Ok(()));
        assert!(one("early", "").check().is_err() && one("early", "Bob").check().is_err());
        assert!(one(&Appointment::id_in_queue("support", 7), "101").check().is_err(), "a queue's own");
    }
}
