//! The `supervise` step: monitor, whisper and barge, like Asterisk's ChanSpy.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Action, Event, Kind};
use crate::graph::Then;
use crate::prompt::Prompt;
use crate::{Reason, reason};

/// Lets a supervisor monitor the current call of the extension with this number. The supervisor starts by listening,
/// and switches modes by DTMF: 1 to monitor, 2 to whisper to the extension, 3 to barge in and speak to both parties,
/// and 4 to take over the call from the extension.
///
/// Outcome:
///
/// - `done`: the monitored call has ended, or there is no call that the caller may monitor.
///
/// Example: `"101"`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(transparent)]
pub struct Supervise(#[n(1)] pub String);

/// How a supervisor takes part in a call, ordered from least to most intrusive.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Record)]
pub enum MonitorMode {
    /// Neither party hears the supervisor.
    #[default]
    #[n(1)]
    Listen,
    /// Only the agent hears the supervisor.
    #[n(2)]
    Whisper,
    /// Both parties hear the supervisor.
    #[n(3)]
    Barge,
}

/// The call that a supervisor monitors.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct MonitorTarget {
    #[n(1)]
    pub call: u128,
    /// The monitored agent's leg.
    #[n(2)]
    pub leg: u128,
}

/// The replicated state of a `supervise` step. The monitored call learns of the supervisor through it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct StepState {
    /// `None` until the call has been found.
    #[n(1)]
    pub target: Option<MonitorTarget>,
    #[n(2)]
    pub mode: MonitorMode,
}

impl Kind for Supervise {
    type StepState = StepState;

    const OUTCOMES: &'static str = "done";

    fn check(&self, _: &Then) -> Result<(), Reason> {
        if self.0.is_empty() { Err(reason!(Required as required, "no extension is named")) } else { Ok(()) }
    }

    fn numbers(&self) -> &[String] {
        std::slice::from_ref(&self.0)
    }

    fn handle_event(&self, state: &mut StepState, event: Event, _: &Then) -> Vec<Action> {
        let end = || vec![Action::End("done".to_owned())];
        match event {
            Event::Started => vec![Action::FindMonitorTarget(self.0.clone())],
            Event::MonitorTarget(None) => vec![Action::Play(vec![Prompt::built_in("no-call")])],
            Event::MonitorTarget(Some(target)) => {
                state.target = Some(target);
                state.join(state.mode)
            }
            Event::Played => end(),
            // The call may go on without its agent, and a next step must not keep the supervisor in its mix.
            Event::MonitoredCallEnded => [vec![Action::LeaveConference, Action::Checkpoint], end()].concat(),
            Event::Digit('1') => state.join(MonitorMode::Listen),
            Event::Digit('2') => state.join(MonitorMode::Whisper),
            Event::Digit('3') => state.join(MonitorMode::Barge),
            Event::Digit('4') => {
                state.target.map(|target| Action::ReplaceLeg(target.leg)).into_iter().collect()
            }
            _ => Vec::new(),
        }
    }
}

impl StepState {
    fn join(&mut self, mode: MonitorMode) -> Vec<Action> {
        let Some(MonitorTarget { call, .. }) = self.target else { return Vec::new() };
        self.mode = mode;
        vec![Action::Monitor { call, mode }, Action::Checkpoint]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_supervisor_starts_by_listening_and_changes_mode_by_dtmf() {
        let (then, mut state) = (Then::new(), StepState::default());
        let mut take = |event| Supervise("101".into()).handle_event(&mut state, event, &then);
        assert_eq!(take(Event::Started), [Action::FindMonitorTarget("101".into())]);
        assert_eq!(take(Event::Digit('3')), [], "no call is monitored yet");
        let join = |mode| [Action::Monitor { call: 7, mode }, Action::Checkpoint];
        assert_eq!(
            take(Event::MonitorTarget(Some(MonitorTarget { call: 7, leg: 8 }))),
            join(MonitorMode::Listen)
        );
        assert_eq!(take(Event::Digit('2')), join(MonitorMode::Whisper));
        assert_eq!(take(Event::Digit('3')), join(MonitorMode::Barge));
        assert_eq!(take(Event::Digit('4')), [Action::ReplaceLeg(8)]);
        let leaves = [Action::LeaveConference, Action::Checkpoint, Action::End("done".into())];
        assert_eq!(take(Event::MonitoredCallEnded), leaves);
    }
}
