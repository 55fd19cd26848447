//! The `transfer` step: a blind transfer to an extension, another call flow or the PSTN.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Action, Dial, Event, Kind};
use crate::graph::Then;
use crate::{Reason, reason};

/// Transfers the caller to an extension, an internal number, a PSTN number or another call flow. The call flow
/// ends when the transfer succeeds.
///
/// Outcomes:
///
/// - `no_answer`: the destination did not answer within 60 seconds.
/// - `busy`: the destination was busy.
/// - `declined`: the destination rejected the call.
/// - `unreachable`: the destination could not be reached.
///
/// An outcome without a next step uses that of `no_answer`.
///
/// Example: `{"to": "+442079460000"}`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Transfer {
    /// Destination. The number as an extension would dial it: up to 20 digits or `*`, optionally after a `+`.
    /// Required without `flow`. Example: `"+442079460000"`.
    #[n(1)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub to: String,
    /// Call flow. The name of the call flow in which the caller continues, in place of `to`. Example: `"front-desk"`.
    #[n(110, since = 5)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub flow: String,
}

const FLOW_NAME_MAX: usize = 63;

impl Kind for Transfer {
    type StepState = ();

    const OUTCOMES: &'static str = Dial::OUTCOMES;

    fn check(&self, _: &Then) -> Result<(), Reason> {
        if !self.flow.is_empty() && (!self.to.is_empty() || self.flow.len() > FLOW_NAME_MAX) {
            Err(reason!(
                NotApplicable,
                "`flow` must be the name of a call flow, and cannot be combined with `to`"
            ))
        } else if !self.flow.is_empty() || is_number(&self.to) {
            Ok(())
        } else {
            Err(reason!(
                BadNumber as not_dialable(value = self.to),
                "{value:?} is not a dialable number",
                was = "{value:?} is no number to dial"
            ))
        }
    }

    fn fallback_outcome(outcome: &str) -> Option<&'static str> {
        super::dial::fallback_outcome(outcome)
    }

    fn is_immediate(outcome: &str) -> bool {
        outcome != "no_answer"
    }

    fn numbers(&self) -> &[String] {
        std::slice::from_ref(&self.to)
    }

    fn handle_event(&self, (): &mut (), event: Event, _: &Then) -> Vec<Action> {
        match event {
            Event::Started => {
                let target =
                    if self.flow.is_empty() { self.to.clone() } else { format!("flow:{}", self.flow) };
                vec![Action::Dial { to: vec![target], ring: None, is_screened: false, plays_ringback: true }]
            }
            Event::Unanswered(outcome) => vec![Action::End(outcome.to_owned())],
            _ => Vec::new(),
        }
    }
}

/// Whether `text` is a dialable number.
pub(super) fn is_number(text: &str) -> bool {
    let digits = text.strip_prefix('+').unwrap_or(text);
    (1..=20).contains(&digits.len()) && digits.bytes().all(|b| b.is_ascii_digit() || b == b'*')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_step_transfers_to_a_number() {
        let (to, then) = (Transfer { to: "+442079460000".into(), flow: String::new() }, Then::new());
        assert_eq!(to.check(&then), Ok(()));
        let dial =
            Action::Dial { to: vec![to.to.clone()], ring: None, is_screened: false, plays_ringback: true };
        assert_eq!(to.handle_event(&mut (), Event::Started, &then), [dial]);
        assert_eq!(to.handle_event(&mut (), Event::Unanswered("busy"), &then), [Action::End("busy".into())]);
        for invalid in ["", "+", "sales", "101 102", "0".repeat(21).as_str()] {
            assert!(Transfer { to: invalid.into(), flow: String::new() }.check(&then).is_err(), "{invalid}");
        }
    }
}
