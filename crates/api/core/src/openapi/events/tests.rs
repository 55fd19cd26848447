//! Checks an event of every name against its schema.

use std::collections::BTreeSet;

use tandem_encoding::{ApplyVersion, decode};
use tandem_state::calls::{ControlEventKind, MoveKind, MoveOutcome, PartyMove};
use tandem_state::commerce::{CommerceEvent, OrderState, PaymentState};
use tandem_state::event::{ConferenceEventKind, QueueEventKind, RecordingEventKind};
use tandem_state::messaging::chat::{ChatEventKind, DeliveryState};
use tandem_state::streams::{StreamCause, StreamEventKind};
use tandem_state::tables::NEWEST_APPLY_VERSION;
use tandem_state::{Absence, Batch, Cause, ClusterTime, EventKind, State};

use super::*;
use crate::views::EventView;

/// The entries of a state machine version's golden log.
fn golden_log(version: u16) -> Vec<Batch> {
    let path = format!("{}/../../../tests/data/state/log-v{version}.hex", env!("CARGO_MANIFEST_DIR"));
    let entry = |line: &str| {
        let byte = |at: usize| u8::from_str_radix(line.get(at..at + 2).unwrap(), 16).unwrap();
        let bytes: Vec<u8> = (0..line.len()).step_by(2).map(byte).collect();
        decode::<Batch>(&bytes, ApplyVersion(NEWEST_APPLY_VERSION)).unwrap()
    };
    std::fs::read_to_string(path).unwrap().lines().map(entry).collect()
}

/// Copies of an event's details, each with another value in one field.
macro_rules! each {
    ($variant:ident, $details:expr, $($field:ident).+, $values:expr) => {
        $values
            .into_iter()
            .map(|value| {
                let mut copy = $details.clone();
                copy.$($field).+ = value;
                EventKind::$variant(copy)
            })
            .collect()
    };
}

/// The events that the golden logs lack, made from a related one that they have.
fn relatives(kind: &EventKind) -> Vec<EventKind> {
    match kind {
        EventKind::CallAnswered(call) => vec![
            EventKind::CallHeld(call.clone()),
            EventKind::CallResumed(call.clone()),
            EventKind::LimitHit("calls".into()),
            EventKind::ScheduledCallMissed("wake-up".into()),
            EventKind::Agent("101".into(), None),
            EventKind::QueueLogin(Box::new(tandem_state::queues::QueueLogin {
                agent: "101".into(),
                queue: "support".into(),
                is_logged_in: true,
            })),
            EventKind::QueueLogin(Box::new(tandem_state::queues::QueueLogin {
                agent: "101".into(),
                queue: "support".into(),
                is_logged_in: false,
            })),
            EventKind::Agent("101".into(), Some(Absence::LoggedOut)),
            EventKind::Agent("101".into(), Some(Absence::Paused(String::new()))),
        ],
        EventKind::NodeUp(node) => {
            vec![EventKind::NodeReturned(node.clone(), true), EventKind::NodeDraining(node.id, false)]
        }
        EventKind::Queue(event) => each!(Queue, event, kind, queue_kinds()),
        EventKind::Control(event) => each!(Control, event, kind, control_kinds()),
        EventKind::Monitor(event) => each!(Monitor, event, mode, [None]),
        EventKind::Chat(event) => each!(Chat, event, kind, [ChatEventKind::Read, ChatEventKind::Updated]),
        EventKind::Conference(event) => {
            use ConferenceEventKind::*;
            each!(Conference, event, kind, [Muted(true), Muted(false), Locked(false), Full, Over])
        }
        EventKind::Recording(event) => {
            each!(
                Recording,
                event,
                kind,
                [RecordingEventKind::Stopped, RecordingEventKind::Refused("storage".into())]
            )
        }
        EventKind::Stream(event) => {
            use StreamEventKind::*;
            each!(Stream, event, kind, [Started, Resumed, Stopped(StreamCause::Hangup)])
        }
        EventKind::Sms(event) => {
            use DeliveryState::*;
            each!(Sms, event, details.state, [Sent, Delivered, Failed, Unknown, Received])
        }
        EventKind::Commerce(CommerceEvent::Payment { id, amount, .. }) => {
            let (id, amount) = (*id, *amount);
            let events = [
                CommerceEvent::Order { id, state: OrderState::Failed },
                CommerceEvent::Order { id, state: OrderState::Cancelled },
                CommerceEvent::Payment { id, amount, state: PaymentState::Failed },
                CommerceEvent::Payment { id, amount, state: PaymentState::Cancelled },
                CommerceEvent::PaymentReversed { id, amount },
                CommerceEvent::Shipment { id, is_shipped: false },
                CommerceEvent::Shipment { id, is_shipped: true },
                CommerceEvent::Frozen(true),
                CommerceEvent::Frozen(false),
                CommerceEvent::Notice(true),
                CommerceEvent::Notice(false),
                CommerceEvent::Staged(true),
                CommerceEvent::Staged(false),
                CommerceEvent::InvoicePaid { number: "00000017".into() },
            ];
            events.map(EventKind::Commerce).into()
        }
        _ => Vec::new(),
    }
}

fn queue_kinds() -> Vec<QueueEventKind> {
    vec![
        QueueEventKind::Offered { number: 1, to: vec!["101".into()], ring_ms: 15_000 },
        QueueEventKind::Missed(vec!["101".into()]),
        QueueEventKind::Answered { by: "101".into(), in_time: true },
        QueueEventKind::Served { by: "101".into(), answered: ClusterTime(0), wrap_up_ms: 0 },
        QueueEventKind::TurnedAway("full".into()),
        QueueEventKind::Abandoned,
        QueueEventKind::CallbackRequested,
        QueueEventKind::CallbackAnswered,
        QueueEventKind::Transferred(vec!["101".into()]),
        QueueEventKind::Transferred(Vec::new()),
    ]
}

fn control_kinds() -> Vec<ControlEventKind> {
    let mut kinds = vec![ControlEventKind::Muted(false), ControlEventKind::Playing(false)];
    for kind in [MoveKind::Transfer, MoveKind::Handover] {
        let outcomes = [MoveOutcome::Pending, MoveOutcome::Done, MoveOutcome::Failed(Cause::Busy)];
        kinds.extend(
            outcomes.map(|outcome| {
                ControlEventKind::Move(PartyMove { count: 1, kind, to: "102".into(), outcome })
            }),
        );
    }
    kinds
}

/// Whether a value fits a schema. Stricter than JSON Schema, an object may have no undeclared field.
fn fits(value: &Value, schema: &Value, document: &Value) -> bool {
    let list = |keyword: &str| schema.get(keyword).and_then(Value::as_array);
    if let Some(path) = schema.get("$ref").and_then(Value::as_str) {
        return fits(value, document.pointer(path.trim_start_matches('#')).unwrap(), document);
    }
    if let Some(alternatives) = list("oneOf") {
        return alternatives.iter().filter(|one| fits(value, one, document)).count() == 1;
    }
    let part_fits =
        |part: &Value, schema: Option<&Value>| schema.is_some_and(|schema| fits(part, schema, document));
    let (kind, parts_fit) = match value {
        Value::Null => ("null", true),
        Value::Bool(_) => ("boolean", true),
        Value::Number(_) => ("integer", true),
        Value::String(_) => ("string", list("enum").is_none_or(|values| values.contains(value))),
        Value::Array(items) => ("array", items.iter().all(|item| part_fits(item, schema.get("items")))),
        Value::Object(fields) => {
            let mut required = list("required").into_iter().flatten().filter_map(Value::as_str);
            let is_declared =
                |(name, field): (&String, &Value)| part_fits(field, schema["properties"].get(name));
            ("object", required.all(|name| fields.contains_key(name)) && fields.iter().all(is_declared))
        }
    };
    parts_fit && (schema["type"] == kind || list("type").is_some_and(|kinds| kinds.contains(&kind.into())))
}

#[test]
fn an_event_of_every_name_fits_its_schema() {
    let mut document = crate::openapi::committed().clone();
    describe(&mut document);
    let mut seen = BTreeSet::new();
    for version in 1..=NEWEST_APPLY_VERSION {
        let mut state = State::default();
        for (entry, position) in golden_log(version).iter().zip(1..) {
            for event in state.apply(position, entry).events {
                for kind in relatives(&event.kind).into_iter().chain([event.kind.clone()]) {
                    let name = kind.name();
                    let json = json!(EventView::of(&state, &tandem_state::Event { kind, ..event.clone() }));
                    let schema = &document["components"]["schemas"][schema_name(name).unwrap()];
                    assert!(fits(&json, schema, &document), "{json} does not fit {schema}");
                    seen.insert(name);
                }
            }
        }
    }
    let names = GROUPS.iter().flat_map(|(_, events)| *events).map(|(name, ..)| *name);
    let unseen: Vec<&str> =
        names.filter(|name| schema_name(name).is_some() && !seen.contains(name)).collect();
    assert!(unseen.is_empty(), "add {unseen:?} to a golden log, or to `relatives`");
}

#[test]
fn a_description_keeps_only_the_text_of_a_link() {
    assert_eq!(without_links("An [SMS](../guide/sms.md) (RFC 5724)."), "An SMS (RFC 5724).");
}
