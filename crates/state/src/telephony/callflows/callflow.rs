//! The call flow resource: a tenant's IVR or dialplan, as a graph of steps.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tandem_callflow::{Prompt, QueueExits, ResourceRef, Step, graph, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::CounterpartError;
use crate::config::{Kind, LiveField, Reference, Resource, ValidationError, check_name};
use crate::ids::TenantId;
use crate::tables::State;

/// A call flow (IVR, dialplan): a graph of named steps. Each step performs one action and ends with an outcome. The
/// step's `then` maps outcomes to next steps, and an outcome without a next step ends the call.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Callflow {
    /// Name. Identifies the call flow in the tenant; numbers route to it by this name. 1 to 63 letters, digits, `.`,
    /// `_` and `-`. Example: `"front-desk"`.
    #[n(1)]
    pub name: String,
    /// Display name. The name that the console shows, up to 128 bytes. Without one, it is `name`. If omitted, it keeps
    /// its value; an empty string removes it. Example: `"Front Desk"`.
    #[n(160, since = 5)]
    #[field(kept(by = crate::names::complete))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub display_name: Option<String>,
    /// First step. The name of the step at which a call enters the flow. Example: `"greet"`.
    #[n(2)]
    pub start: String,
    /// Steps. All steps of the flow, keyed by step name. Example: `{"greet":{"play":{"prompt":"welcome"}}}`.
    #[n(3)]
    #[field(for_admins, with = conceal_pins)]
    pub steps: BTreeMap<String, Step>,
}

fn conceal_pins(steps: &mut BTreeMap<String, Step>) {
    steps.values_mut().for_each(Step::conceal_pins);
}

impl Callflow {
    /// The name that people see.
    pub fn label(&self) -> &str {
        self.display_name.as_deref().unwrap_or(&self.name)
    }

    /// Removes all steps of one kind, and the transitions to them.
    pub(crate) fn remove_steps(&mut self, kind: &str) {
        let gone = self.steps.extract_if(.., |_, step| step.kind() == kind);
        let gone: Vec<String> = gone.map(|(name, _)| name).collect();
        for step in self.steps.values_mut() {
            step.then.retain(|_, next| !gone.contains(next));
        }
    }
}

impl Resource for Callflow {
    const NOUN: &'static str = "flow";
    const KEY: &'static str = "name";
    const LIVE_FIELDS: &'static [LiveField] = &[CounterpartError::field::<Self>()];
    const LISTS_LIVE_FIELDS: bool = true;

    fn key(&self) -> &str {
        &self.name
    }

    fn check(&self) -> Result<(), ValidationError> {
        crate::names::check(self.display_name.as_deref())?;
        check_name("name", &self.name)?;
        graph::check(&self.start, &self.steps).map_err(|(field, why)| ValidationError::new(field, why))
    }

    fn features(&self) -> Vec<&'static str> {
        self.steps.values().map(Step::kind).collect()
    }

    fn check_against_state(&self, state: &State, _: TenantId) -> Result<(), ValidationError> {
        let is_new = |step: &Step| step.kind() == "queue" && step.then.contains_key(QueueExits::UNSTAFFED);
        if crate::queues::legacy::predates_unstaffed(state) && self.steps.values().any(is_new) {
            let why = reason!(
                NotApplicable as ask_provider,
                "can have the outcome `unstaffed` when all nodes are upgraded"
            );
            return Err(ValidationError::new("steps", why));
        }
        Ok(())
    }

    fn takes_mailbox(&self, number: &str) -> bool {
        !self.steps.values().flat_map(Step::references).any(|named| named == ResourceRef::Extension(number))
    }

    fn refers_to(&self) -> Vec<Reference> {
        let named = self.steps.values().flat_map(Step::references).filter_map(|named| match named {
            ResourceRef::Extension(number) | ResourceRef::Mailbox(number) => {
                Some(Reference { kind: Kind::Extension, key: number.to_owned() })
            }
            ResourceRef::Queue(name) => Some(Reference { kind: Kind::Queue, key: name.to_owned() }),
            ResourceRef::RingGroup(name) => Some(Reference { kind: Kind::RingGroup, key: name.to_owned() }),
            ResourceRef::Rota(name) => Some(Reference { kind: Kind::Rota, key: name.to_owned() }),
            ResourceRef::NightMode(name) => Some(Reference { kind: Kind::NightMode, key: name.to_owned() }),
            ResourceRef::HolidayList(name) => {
                Some(Reference { kind: Kind::HolidayList, key: name.to_owned() })
            }
            ResourceRef::StreamToken(name) => {
                Some(Reference { kind: Kind::StreamToken, key: name.to_owned() })
            }
            ResourceRef::Conference(name) => Some(Reference { kind: Kind::Conference, key: name.to_owned() }),
            ResourceRef::Prompt(Prompt::Uploaded(name)) => {
                Some(Reference { kind: Kind::Object, key: name.clone() })
            }
            ResourceRef::Prompt(Prompt::Shipped(_)) => None,
        });
        named.collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_call_flow_refers_to_the_resources_that_its_steps_name() {
        let text = r#"{"name": "desk", "start": "ring", "steps": {
            "ring": {"dial": {"to": ["101", "102"]}, "then": {"busy": "sorry"}},
            "sorry": {"play": {"prompt": "we-are-busy"}, "then": {"done": "bye"}},
            "bye": {"play": {"prompt": "goodbye"}}}}"#;
        let flow: Callflow = serde_json::from_str(text).unwrap();
        assert_eq!(flow.check(), Ok(()));
        let named: Vec<String> =
            flow.refers_to().iter().map(|to| format!("{} {}", to.kind.noun(), to.key)).collect();
        assert_eq!(named, ["extension 101", "extension 102", "object we-are-busy"]);
        let lost = Callflow { start: "hello".into(), ..flow };
        assert_eq!(lost.check().map_err(|unfit| unfit.field), Err("start"));
    }
}
