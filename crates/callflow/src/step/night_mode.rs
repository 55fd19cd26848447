//! The `night_mode` step: routes by a switch that people set by hand (day/night control).

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Action, Event, Fact, Kind, Lookup, ResourceRef};
use crate::graph::Then;
use crate::{Reason, reason};

/// Routes the call by the state that one of the tenant's night modes has when the call reaches this step.
///
/// Outcomes:
///
/// - `active`: the night mode is on.
/// - `inactive`: the night mode is off.
///
/// Example: `{"name": "main"}`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct NightModeStep {
    /// Night mode. The name of one of the tenant's `night_modes`. Required. Example: `"main"`.
    #[n(1)]
    pub name: String,
}

impl Kind for NightModeStep {
    type StepState = ();

    const OUTCOMES: &'static str = "active, inactive";

    fn check(&self, _: &Then) -> Result<(), Reason> {
        if self.name.is_empty() { Err(reason!(Required, "needs the `name` of a night mode")) } else { Ok(()) }
    }

    fn is_immediate(_outcome: &str) -> bool {
        true
    }

    fn references(&self) -> Vec<ResourceRef<'_>> {
        vec![ResourceRef::NightMode(&self.name)]
    }

    fn handle_event(&self, (): &mut (), event: Event, _: &Then) -> Vec<Action> {
        match event {
            Event::Started => vec![Action::LookUp(Lookup::NightMode(self.name.clone()))],
            Event::Fact(Fact::NightMode { is_active: true }) => vec![Action::End("active".to_owned())],
            Event::Fact(Fact::NightMode { is_active: false }) => vec![Action::End("inactive".to_owned())],
            _ => Vec::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_state_of_the_night_mode_is_the_outcome() {
        let (step, then) = (NightModeStep { name: "main".into() }, Then::new());
        let take = |event| step.handle_event(&mut (), event, &then);
        assert_eq!(take(Event::Started), [Action::LookUp(Lookup::NightMode("main".into()))]);
        assert_eq!(take(Event::Fact(Fact::NightMode { is_active: true })), [Action::End("active".into())]);
        assert_eq!(take(Event::Fact(Fact::NightMode { is_active: false })), [Action::End("inactive".into())]);
        assert!(take(Event::Digit('1')).is_empty());
        assert!(NightModeStep::default().check(&then).is_err());
    }
}
