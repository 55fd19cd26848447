//! The `dial` step: rings a ring group, or a list of extensions in parallel, in sequence or staggered.

pub(super) mod group;

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Action, Event, Kind, ResourceRef};
use crate::duration::Span;
use crate::graph::Then;
use crate::{Reason, reason};

/// Rings a ring group, a rota, or up to ten extensions: all together, one after another, or staggered. The first to answer gets
/// the call, and the call flow ends.
///
/// An extension's forwards for `always`, `busy` and `unreachable` ring their target in its place. In a group, a forward
/// to voicemail or to another call flow is not followed. A step with one extension and no `then` is like a direct call.
///
/// If no extension answers, the outcome is the first of these that applies:
///
/// - `no_answer`: an extension rang until the ring time expired.
/// - `declined`: an extension rejected the call.
/// - `busy`: an extension was busy.
/// - `unreachable`: no extension could be reached, for example because none is registered.
///
/// An outcome without a next step uses that of `no_answer`. Without either, the group's or the rota's `overflow` applies.
///
/// Example: `{"to": ["101", "102"], "ring": "20s"}`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Dial {
    /// Extensions. The numbers of 1 to 10 extensions, in the order in which they start to ring.
    /// Example: `["101", "102"]`.
    #[n(1)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub to: Vec<String>,
    /// Ring time. From 1s to 10m; 60s if omitted. With `in_turn` it applies to each extension, and with `delay` it
    /// counts from when the last one starts to ring. Example: `"20s"`.
    #[n(2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub ring: Option<Span>,
    /// Ring in sequence. Each extension stops ringing before the next one starts. Cannot be combined with `delay`.
    #[n(3)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub in_turn: bool,
    /// Stagger delay. Each extension starts to ring this long after the previous one, which keeps ringing. From 1s to
    /// 2m. If omitted, the extensions are not staggered. Example: `"5s"`.
    #[n(4)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub delay: Option<Span>,
    /// Ignore call forwarding. The extensions' own phones ring, whatever forwards their users have set.
    #[n(5, since = 3)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub ignore_forwarding: bool,
    /// Ring group. The name of the ring group to ring, in place of all other settings. Example: `"front"`.
    #[n(110, since = 5)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub ring_group: String,
    /// Rota. The name of the on-call rota to ring, in place of all other settings. Example: `"on-call"`.
    #[n(111, since = 7)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub rota: String,
}

/// Before a name, it makes a target or a [`group::TurnRequest`] mean a rota. No ring group's name has a colon.
pub const ROTA_TARGET: &str = "rota:";

/// How far a step follows the call forwarding of the extensions that it rings.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Forwarding {
    Ignored,
    /// Forwards that apply before any phone rings are followed, if they lead to a phone or an external number.
    #[default]
    Group,
    /// Like `Group`, and an unconditional forward may lead to voicemail or another call flow.
    Single,
    /// As for a direct call.
    Full,
}

/// The replicated state of a `dial` step. The ringing phones are stored with the call's legs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct StepState {
    /// How many of the extensions have been dialled.
    #[n(1)]
    dialled: u32,
    #[n(2)]
    was_unanswered: bool,
    #[n(3)]
    was_busy: bool,
    #[n(4)]
    was_declined: bool,
    #[n(110, since = 5)]
    group: Option<group::GroupProgress>,
}

impl StepState {
    fn note_failure(&mut self, outcome: &str) {
        self.was_unanswered |= outcome == "no_answer";
        self.was_busy |= outcome == "busy";
        self.was_declined |= outcome == "declined";
    }

    /// The step's outcome if nobody else answers.
    fn outcome(&self) -> &'static str {
        match self {
            StepState { was_unanswered: true, .. } => "no_answer",
            StepState { was_declined: true, .. } => "declined",
            StepState { was_busy: true, .. } => "busy",
            _ => "unreachable",
        }
    }
}

/// The most targets of one step.
const TARGETS_MAX: usize = 10;

/// Validates the settings that `dial` and `follow` share.
pub(super) fn check(targets: usize, ring: Option<Span>) -> Result<(), Reason> {
    if !(1..=TARGETS_MAX).contains(&targets) {
        return Err(reason!(
            BadList as bad_number_count(most = TARGETS_MAX),
            "`to` must list 1 to {TARGETS_MAX} numbers",
            was = "`to` names 1 to {TARGETS_MAX} numbers"
        ));
    }
    let is_invalid = |ring: Span| !(Span::seconds(1)..=Span::seconds(600)).contains(&ring);
    if ring.is_some_and(is_invalid) {
        Err(reason!(
            OutOfRange as out_of_range(least = "1s", most = "10m"),
            "`ring` must be {least} to {most}",
            was = "`ring` is 1s to 10m"
        ))
    } else {
        Ok(())
    }
}

/// Every other dial failure falls back to `no_answer`.
pub(super) fn fallback_outcome(outcome: &str) -> Option<&'static str> {
    matches!(outcome, "busy" | "declined" | "unreachable").then_some("no_answer")
}

impl Kind for Dial {
    type StepState = StepState;

    const OUTCOMES: &'static str = "busy, declined, no_answer, unreachable";

    fn check(&self, _: &Then) -> Result<(), Reason> {
        if !self.rota.is_empty() {
            let is_alone = *self == Dial { rota: self.rota.clone(), ..Dial::default() };
            let why = || reason!(NotApplicable, "`rota` cannot be combined with other settings");
            return if is_alone { Ok(()) } else { Err(why()) };
        }
        if !self.ring_group.is_empty() {
            let is_alone = *self == Dial { ring_group: self.ring_group.clone(), ..Dial::default() };
            let why = || reason!(NotApplicable, "`ring_group` cannot be combined with other settings");
            return if is_alone { Ok(()) } else { Err(why()) };
        }
        check(self.to.len(), self.ring)?;
        if self.in_turn && self.delay.is_some() {
            return Err(reason!(
                NotApplicable,
                "`in_turn` and `delay` cannot be combined",
                was = "either `in_turn`, or a `delay`"
            ));
        }
        let is_invalid = |delay: Span| !(Span::seconds(1)..=Span::seconds(120)).contains(&delay);
        if self.delay.is_some_and(is_invalid) {
            Err(reason!(
                OutOfRange as out_of_range(least = "1s", most = "2m"),
                "`delay` must be {least} to {most}",
                was = "`delay` is 1s to 2m"
            ))
        } else {
            Ok(())
        }
    }

    fn fallback_outcome(outcome: &str) -> Option<&'static str> {
        fallback_outcome(outcome)
    }

    fn is_immediate(outcome: &str) -> bool {
        !matches!(outcome, "no_answer" | "declined")
    }

    fn references(&self) -> Vec<ResourceRef<'_>> {
        let group = (!self.ring_group.is_empty()).then_some(ResourceRef::RingGroup(&self.ring_group));
        let rota = (!self.rota.is_empty()).then_some(ResourceRef::Rota(&self.rota));
        self.to.iter().map(|number| ResourceRef::Extension(number)).chain(group).chain(rota).collect()
    }

    fn handle_event(&self, state: &mut StepState, event: Event, then: &Then) -> Vec<Action> {
        if !self.ring_group.is_empty() {
            return group::handle_event(&self.ring_group, state, event, then);
        }
        if !self.rota.is_empty() {
            return group::handle_event(&format!("{ROTA_TARGET}{}", self.rota), state, event, then);
        }
        let begun = usize::try_from(state.dialled).unwrap_or(usize::MAX);
        match event {
            // After a takeover nothing rings, so the current extensions are dialled again.
            Event::Started if self.in_turn => self.ring(state, begun.saturating_sub(1), begun.max(1)),
            Event::Started if self.delay.is_some() => self.ring(state, 0, begun.max(1)),
            Event::Started => self.ring(state, 0, self.to.len()),
            Event::TimerExpired if self.delay.is_some() && begun < self.to.len() => {
                self.ring(state, begun, begun + 1)
            }
            Event::Unanswered(outcome) => {
                state.note_failure(outcome);
                if begun < self.to.len() {
                    return self.ring(state, begun, begun + 1);
                }
                vec![Action::End(state.outcome().to_owned())]
            }
            _ => Vec::new(),
        }
    }
}

impl Dial {
    /// Dials the extensions with the indices `from..to`.
    fn ring(&self, state: &mut StepState, from: usize, to: usize) -> Vec<Action> {
        state.dialled = u32::try_from(to).unwrap_or(u32::MAX);
        let targets = self.to.get(from..to).unwrap_or_default().to_vec();
        let dial = Action::Dial { to: targets, ring: self.ring, is_screened: false, plays_ringback: true };
        let next = self.delay.filter(|_| to < self.to.len()).map(Action::SetTimer);
        [dial].into_iter().chain(next).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Event::{Started, TimerExpired, Unanswered};

    fn dial() -> Dial {
        Dial { to: vec!["101".into(), "102".into(), "103".into()], ..Dial::default() }
    }

    fn ring(to: &[&str]) -> Action {
        Action::Dial {
            to: to.iter().map(|to| (*to).to_owned()).collect(),
            ring: None,
            is_screened: false,
            plays_ringback: true,
        }
    }

    fn end(outcome: &str) -> Vec<Action> {
        vec![Action::End(outcome.into())]
    }

    #[test]
    fn a_ring_group_rings_in_parallel_and_reports_why_it_failed() {
        let (then, mut state) = (Then::new(), StepState::default());
        assert_eq!(dial().handle_event(&mut state, Started, &then), [ring(&["101", "102", "103"])]);
        assert_eq!(dial().handle_event(&mut state, Unanswered("busy"), &then), end("busy"));
    }

    #[test]
    fn a_hunt_group_rings_one_extension_at_a_time() {
        let (then, mut state) = (Then::new(), StepState::default());
        let dial = Dial { in_turn: true, ..dial() };
        let mut take = |event| dial.handle_event(&mut state, event, &then);
        assert_eq!(take(Started), [ring(&["101"])]);
        assert_eq!(take(Unanswered("busy")), [ring(&["102"])]);
        assert_eq!(take(Started), [ring(&["102"])], "after a takeover");
        assert_eq!(take(Unanswered("no_answer")), [ring(&["103"])]);
        assert_eq!(take(Unanswered("unreachable")), end("no_answer"));
    }

    #[test]
    fn staggered_ringing_keeps_earlier_extensions_ringing() {
        let (then, mut state) = (Then::new(), StepState::default());
        let delay = Span::seconds(5);
        let dial = Dial { delay: Some(delay), ..dial() };
        let mut take = |event| dial.handle_event(&mut state, event, &then);
        assert_eq!(take(Started), [ring(&["101"]), Action::SetTimer(delay)]);
        assert_eq!(take(TimerExpired), [ring(&["102"]), Action::SetTimer(delay)]);
        assert_eq!(take(Started), [ring(&["101", "102"]), Action::SetTimer(delay)], "after a takeover");
        assert_eq!(take(Unanswered("busy")), [ring(&["103"])], "the delay is skipped when nothing rings");
        assert_eq!(take(Unanswered("unreachable")), end("busy"));
    }

    #[test]
    fn invalid_settings_are_rejected() {
        let then = Then::new();
        assert_eq!(dial().check(&then), Ok(()));
        assert!(Dial::default().check(&then).is_err());
        assert_eq!(Dial { ring_group: "front".into(), ..Dial::default() }.check(&then), Ok(()));
        assert!(Dial { ring_group: "front".into(), ..dial() }.check(&then).is_err());
        assert!(Dial { ring: Some(Span(10)), ..dial() }.check(&then).is_err());
        assert!(Dial { in_turn: true, delay: Some(Span::seconds(5)), ..dial() }.check(&then).is_err());
        assert!(Dial { delay: Some(Span(1)), ..dial() }.check(&then).is_err());
    }
}
