//! The `stream` step: connects the caller to a voice agent, or forks the call's audio to a listener.
//!
//! The step only says in its replicated state that it wants a stream. The state machine then opens one, and the call's
//! owner connects it.

mod settings;

use tandem_encoding::Record;

use super::{Action, Event, Kind, ResourceRef};
use crate::duration::Span;
use crate::graph::Then;
use crate::{Message, Reason, message, reason};

pub use settings::{Stream, StreamFormat, StreamTracks};

/// A change of the step's stream.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum StreamUpdate {
    /// A listen-only stream exists, and runs by itself from now on.
    Forked,
    /// The bot has accepted the WebSocket.
    Connected,
    /// The bot closed the WebSocket normally, or the API stopped the stream.
    Closed,
    Failed,
    HungUp,
    /// The bot transfers the caller to this number.
    Transfer(String),
}

/// The replicated state of a `stream` step.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct StepState {
    /// The step needs its stream.
    #[n(1)]
    pub is_streaming: bool,
    /// The number that rings after the bot's transfer.
    #[n(2)]
    transfer_to: String,
}

/// Ends a step that hears nothing of its stream. It exceeds the timeout for connecting.
const START_TIMEOUT: Span = Span::seconds(8);
/// Replaces that timer for good.
const NEVER: Span = Span(u64::MAX);

impl Kind for Stream {
    type StepState = StepState;

    const OUTCOMES: &'static str = "done, failed, hangup, no_answer";

    fn check(&self, then: &Then) -> Result<(), Reason> {
        if self.listen_only && ["hangup", "no_answer"].iter().any(|outcome| then.contains_key(*outcome)) {
            return Err(reason!(NotApplicable, "a step with `listen_only` ends only with done or failed"));
        }
        self.validate().map_err(|(field, why)| why.prefixed(&format!("`{field}` ")))
    }

    fn fallback_outcome(outcome: &str) -> Option<&'static str> {
        (outcome == "no_answer").then_some("failed")
    }

    /// A transfer that nobody answers may lead back to the bot.
    fn is_immediate(outcome: &str) -> bool {
        outcome != "no_answer"
    }

    fn references(&self) -> Vec<ResourceRef<'_>> {
        (!self.token.is_empty()).then_some(ResourceRef::StreamToken(&self.token)).into_iter().collect()
    }

    fn handle_event(&self, state: &mut StepState, event: Event, _: &Then) -> Vec<Action> {
        match event {
            Event::Started => self.start(state),
            Event::Unanswered(_) => end("no_answer"),
            _ if !state.is_streaming => Vec::new(),
            Event::Digit(digit) if !self.listen_only => vec![Action::StreamDigit(digit)],
            Event::TimerExpired => end("failed"),
            Event::Stream(update) => self.follow(state, update),
            _ => Vec::new(),
        }
    }
}

impl Stream {
    fn start(&self, state: &mut StepState) -> Vec<Action> {
        if !state.transfer_to.is_empty() {
            return vec![dial(&state.transfer_to)];
        }
        // After a takeover: the entry that replicated this state has also opened the fork.
        if self.listen_only && state.is_streaming {
            return end("done");
        }
        state.is_streaming = true;
        vec![Action::Checkpoint, Action::SetTimer(START_TIMEOUT), Action::Stream(Box::new(self.clone()))]
    }

    fn follow(&self, state: &mut StepState, update: StreamUpdate) -> Vec<Action> {
        match update {
            StreamUpdate::Failed => end("failed"),
            StreamUpdate::Forked if self.listen_only => end("done"),
            StreamUpdate::Forked => Vec::new(),
            _ if self.listen_only => Vec::new(),
            StreamUpdate::Connected => vec![Action::SetTimer(NEVER)],
            StreamUpdate::Closed => end("done"),
            StreamUpdate::HungUp => end("hangup"),
            StreamUpdate::Transfer(to) => {
                (state.is_streaming, state.transfer_to) = (false, to);
                vec![Action::Checkpoint, dial(&state.transfer_to)]
            }
        }
    }
}

fn end(outcome: &str) -> Vec<Action> {
    vec![Action::End(outcome.to_owned())]
}

fn dial(number: &str) -> Action {
    Action::Dial { to: vec![number.to_owned()], ring: None, is_screened: false, plays_ringback: true }
}

/// The line of a simulation's transcript, and the update that follows. `outcome` is the one that the bot is to cause.
pub(crate) fn simulate(stream: &Stream, outcome: Option<&str>) -> (Message, StreamUpdate) {
    let url = &stream.url;
    match outcome {
        Some("failed") => {
            (message!(stream_fails(url), "the stream to {url} is assumed to fail"), StreamUpdate::Failed)
        }
        _ if stream.listen_only => {
            (message!(stream_listens(url), "{url} listens to the rest of the call"), StreamUpdate::Forked)
        }
        Some("hangup") => (
            message!(talks_to_bot(url), "the caller talks to the bot {url}, which hangs up"),
            StreamUpdate::HungUp,
        ),
        _ => (
            message!(talks_to_bot(url), "the caller talks to the bot {url}, which ends the stream"),
            StreamUpdate::Closed,
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bot() -> Stream {
        Stream { url: "wss://bot.example/ws".into(), ..Stream::default() }
    }

    /// The actions for the last event of a step that has started.
    fn after(stream: &Stream, events: &[Event]) -> Vec<Action> {
        let (mut state, then) = (StepState::default(), Then::new());
        let events = [Event::Started].into_iter().chain(events.iter().cloned());
        events.fold(Vec::new(), |_, event| stream.handle_event(&mut state, event, &then))
    }

    #[test]
    fn the_way_in_which_the_bot_ends_is_the_outcome() {
        use StreamUpdate::{Closed, Failed, HungUp};
        for (update, outcome) in [(Closed, "done"), (Failed, "failed"), (HungUp, "hangup")] {
            assert_eq!(after(&bot(), &[Event::Stream(update)]), end(outcome));
        }
        assert_eq!(after(&bot(), &[Event::Digit('5')]), [Action::StreamDigit('5')]);
    }

    #[test]
    fn only_a_stream_that_never_connects_times_out() {
        let connected = Event::Stream(StreamUpdate::Connected);
        assert_eq!(after(&bot(), &[Event::TimerExpired]), end("failed"));
        assert_eq!(after(&bot(), &[connected]), [Action::SetTimer(NEVER)]);
    }

    #[test]
    fn a_transfer_ends_the_stream_and_rings_again_after_a_takeover() {
        let transfer = || Event::Stream(StreamUpdate::Transfer("101".into()));
        assert_eq!(after(&bot(), &[transfer()]), [Action::Checkpoint, dial("101")]);
        assert_eq!(after(&bot(), &[transfer(), Event::Stream(StreamUpdate::Failed)]), []);
        assert_eq!(after(&bot(), &[transfer(), Event::Started]), [dial("101")]);
        assert_eq!(after(&bot(), &[transfer(), Event::Unanswered("busy")]), end("no_answer"));
    }

    #[test]
    fn a_fork_lets_the_flow_go_on_and_gets_no_dtmf() {
        let fork = Stream { listen_only: true, ..bot() };
        assert_eq!(after(&fork, &[Event::Stream(StreamUpdate::Forked)]), end("done"));
        assert_eq!(after(&fork, &[Event::Started]), end("done"), "after a takeover");
        assert_eq!(after(&fork, &[Event::Digit('5')]), []);
    }
}
