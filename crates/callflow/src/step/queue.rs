//! The `queue` step: the caller waits in a queue (ACD) for an agent, with position announcements and callbacks.

mod exits;

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::{PartialSchema, ToSchema};

use super::{Action, Event, Kind, ResourceRef};
use crate::duration::Span;
use crate::graph::Then;
use crate::prompt::Prompt;
use crate::speech;
use crate::{Reason, reason};

pub use exits::QueueExits;

/// The settings of the `queue` step. `Written` is their JSON form, and has the reference text.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize)]
#[serde(from = "QueueStepJson", into = "QueueStepJson")]
pub struct QueueStep {
    #[n(1)]
    pub queue: String,
    /// The skill that the agent must have, or empty for any agent.
    #[n(2)]
    pub skill: String,
    /// The minimum level of that skill.
    #[n(3)]
    pub level: u32,
    /// The caller goes ahead of those with a lower one.
    #[n(110, since = 5)]
    pub priority: u32,
}

/// Puts the caller in a queue (ACD). The value is the queue's name, or an object that also requires a skill of the
/// agent (skills-based routing) or gives the caller a priority. Callers of one priority are served in order of arrival,
/// whichever call flow they came from. The call flow ends when an agent answers.
///
/// Outcomes:
///
/// - `timeout`: the caller has waited for the queue's `longest_wait`.
/// - `full`: the queue already has its maximum number of waiting callers.
/// - `unstaffed`: no agent is logged in. Without a next step or a destination, the caller waits.
/// - `called_back`: the caller pressed 1 to request a callback, in a queue that offers them.
/// - a key (`0` to `9`, `*` or `#`) that `then` lists: the caller pressed it.
///
/// An outcome without a next step leads to the queue's own destination, if it has one.
///
/// Example: `{"name": "support", "skill": "german", "level": 3}`.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(untagged, expecting = "a queue name, or an object such as {name: support, skill: german, level: 3}")]
#[schema(as = Written)]
enum QueueStepJson {
    Name(String),
    Skilled {
        /// Queue. The name of the queue. Example: `"support"`.
        name: String,
        /// Skill. A skill that the agent must have in this queue. Example: `"german"`.
        skill: String,
        /// Skill level. The agent's minimum level in that skill; 0 if omitted. Example: `3`.
        #[serde(default)]
        level: u32,
        /// Priority. From 0 to 9; 0 if omitted. The caller goes ahead of those with a lower one. Example: `5`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        priority: Option<u32>,
    },
    Prioritised {
        /// Queue. The name of the queue. Example: `"support"`.
        name: String,
        /// Priority. From 0 to 9. The caller goes ahead of those with a lower one. Example: `5`.
        priority: u32,
    },
}

impl From<QueueStepJson> for QueueStep {
    fn from(json: QueueStepJson) -> QueueStep {
        match json {
            QueueStepJson::Name(queue) => QueueStep::in_queue(&queue),
            QueueStepJson::Skilled { name, skill, level, priority } => {
                QueueStep { queue: name, skill, level, priority: priority.unwrap_or_default() }
            }
            QueueStepJson::Prioritised { name, priority } => {
                QueueStep { priority, ..QueueStep::in_queue(&name) }
            }
        }
    }
}

impl From<QueueStep> for QueueStepJson {
    fn from(QueueStep { queue: name, skill, level, priority }: QueueStep) -> QueueStepJson {
        match (skill.is_empty(), (priority > 0).then_some(priority)) {
            (true, None) => QueueStepJson::Name(name),
            (true, Some(priority)) => QueueStepJson::Prioritised { name, priority },
            (false, priority) => QueueStepJson::Skilled { name, skill, level, priority },
        }
    }
}

impl PartialSchema for QueueStep {
    fn schema() -> utoipa::openapi::RefOr<utoipa::openapi::schema::Schema> {
        QueueStepJson::schema()
    }
}

impl ToSchema for QueueStep {
    fn name() -> std::borrow::Cow<'static, str> {
        "Wait".into()
    }
}

impl QueueStep {
    /// The highest priority of a caller or a queue.
    pub const PRIORITY_MAX: u32 = 9;

    /// Waits for any agent, without a required skill.
    pub fn in_queue(queue: &str) -> QueueStep {
        QueueStep { queue: queue.to_owned(), ..QueueStep::default() }
    }
}

/// A caller's current status in a queue, with the queue's settings.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct QueueStatus {
    /// Music on hold.
    pub music: Prompt,
    /// The interval between position announcements.
    pub announce: Option<Span>,
    /// Starts at 1.
    pub position: u32,
    /// The estimated wait. `None` if it is unknown or under a minute.
    pub minutes: Option<u32>,
    /// The caller may request a callback.
    pub offers_callback: bool,
    /// The latest update, in case the step has missed it.
    pub decision: Option<QueueDecision>,
    /// The prompt that interrupts the music with each announcement.
    pub message: Option<Prompt>,
    /// The question that follows the agent's hang-up.
    pub survey: Option<Prompt>,
    pub is_unstaffed: bool,
    pub exits: QueueExits,
}

impl Default for QueueStatus {
    fn default() -> Self {
        QueueStatus {
            music: Prompt::built_in("hold-music"),
            announce: None,
            position: 1,
            minutes: None,
            offers_callback: false,
            decision: None,
            message: None,
            survey: None,
            is_unstaffed: false,
            exits: QueueExits::default(),
        }
    }
}

/// A queue's decision about a waiting caller.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum QueueDecision {
    /// The caller is offered to agents.
    Offered {
        /// The number of earlier unanswered offers, which identifies this offer.
        number: u32,
        /// The agents' extensions. The first to answer gets the call.
        to: Vec<String>,
        /// The ring timeout.
        ring: Span,
    },
    /// The wait has ended, with the outcome `timeout` or `full`.
    Ended(String),
}

/// The replicated state of a `queue` step. Committing it puts the caller in the queue, and the position is stored with
/// the call.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct StepState {
    #[n(1)]
    pub queue: String,
    #[n(2)]
    pub unanswered_offers: u32,
    #[n(3)]
    is_ringing: bool,
    #[n(4)]
    playback: Playback,
    /// The skill that the agent must have.
    #[n(5)]
    pub skill: String,
    /// The minimum level of that skill.
    #[n(6)]
    pub level: u32,
    #[n(7)]
    may_request_callback: bool,
    /// The caller hangs up and keeps the position for a callback.
    #[n(8)]
    pub wants_callback: bool,
    #[n(110, since = 5)]
    pub priority: u32,
    /// The queue's destinations at the last status. `None` if it has none.
    #[n(111, since = 6)]
    exits: Option<QueueExits>,
    /// The destination for which the caller has left the queue.
    #[n(112, since = 6)]
    left_for: Option<String>,
    /// The key that the caller has pressed while an agent rings. It counts once the ringing has stopped.
    #[n(113, since = 6)]
    pressed: Option<String>,
}

impl StepState {
    /// False once the step dials one of the queue's destinations.
    pub fn is_in_queue(&self) -> bool {
        self.left_for.is_none()
    }

    fn leads_on(&self, outcome: &str, then: &Then) -> bool {
        self.exits.as_ref().unwrap_or(&QueueExits::default()).leads_on(outcome, then)
    }

    fn takes_key(&self, key: char, then: &Then) -> bool {
        (key == CALLBACK_KEY && self.may_request_callback) || self.leads_on(&key.to_string(), then)
    }

    fn follow_key(&mut self, key: String, then: &Then) -> Vec<Action> {
        if key.starts_with(CALLBACK_KEY) && self.may_request_callback {
            self.wants_callback = true;
            return vec![Action::Play(vec![Prompt::built_in("call-back-noted")]), Action::Checkpoint];
        }
        self.leave(key, then)
    }

    fn leave(&mut self, outcome: String, then: &Then) -> Vec<Action> {
        self.left_for = self.exits.as_ref().and_then(|exits| exits.target(&outcome, then)).cloned();
        let Some(to) = self.left_for.clone() else { return vec![Action::End(outcome)] };
        vec![Action::LeaveQueue { queue: self.queue.clone(), outcome, to: to.clone() }, dial_exit(to)]
    }

    fn on_status(&mut self, status: QueueStatus, then: &Then) -> Vec<Action> {
        let QueueStatus { music, announce, position, minutes, offers_callback, decision, message, .. } =
            status;
        self.exits = Some(status.exits).filter(|exits| !exits.targets.is_empty());
        let is_waiting = decision.is_none() && !self.is_ringing;
        if let Some(QueueDecision::Ended(outcome)) = decision {
            return self.leave(outcome, then);
        }
        if status.is_unstaffed && is_waiting && self.leads_on(QueueExits::UNSTAFFED, then) {
            return self.leave(QueueExits::UNSTAFFED.to_owned(), then);
        }
        let is_new = offers_callback && self.playback == Playback::Nothing;
        let message = message.filter(|_| self.playback == Playback::Music);
        let has_news = announce.is_some() || is_new || message.is_some();
        self.may_request_callback = offers_callback;
        if has_news && is_waiting && self.playback != Playback::Announcement {
            self.playback = Playback::Announcement;
            let position = announce.map(|_| speech::queue_position(position, minutes));
            let offer = offers_callback.then(|| Prompt::built_in("call-back-offer"));
            return vec![Action::Play(
                message.into_iter().chain(position.into_iter().flatten()).chain(offer).collect(),
            )];
        }
        let music = (self.playback != Playback::Music).then(|| Action::PlayLoop(vec![music]));
        self.playback = Playback::Music;
        let offer = decision.into_iter().flat_map(|decision| on_decision(self, decision, then));
        music.into_iter().chain([Action::SetTimer(announce.unwrap_or(POLL_INTERVAL))]).chain(offer).collect()
    }

    /// The state of a caller in this queue after a number of unanswered offers.
    pub fn after_offers(queue: &str, unanswered_offers: u32) -> StepState {
        StepState { queue: queue.to_owned(), unanswered_offers, ..StepState::default() }
    }

    /// The state of a caller who has requested a callback.
    pub fn awaiting_callback(queue: &str) -> StepState {
        StepState { queue: queue.to_owned(), wants_callback: true, ..StepState::default() }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
enum Playback {
    #[default]
    #[n(1)]
    Nothing,
    #[n(2)]
    Announcement,
    #[n(3)]
    Music,
}

/// How often the status is polled in a queue without announcements. Polling recovers an update that was lost in a node
/// failure.
const POLL_INTERVAL: Span = Span::seconds(30);
/// Requests a callback, if the queue offers them.
const CALLBACK_KEY: char = '1';
const CALLED_BACK: &str = "called_back";

impl Kind for QueueStep {
    type StepState = StepState;

    const OUTCOMES: &'static str = "timeout, full, unstaffed, called_back, or a key";

    fn check(&self, _: &Then) -> Result<(), Reason> {
        if self.priority > QueueStep::PRIORITY_MAX {
            return Err(reason!(
                OutOfRange as out_of_range(least = 0, most = QueueStep::PRIORITY_MAX),
                "`priority` must be {least} to {most}"
            ));
        }
        if self.queue.is_empty() { Err(reason!(Required as required, "no queue is named")) } else { Ok(()) }
    }

    fn ends_with(&self, outcome: &str) -> bool {
        matches!(outcome, QueueExits::TIMEOUT | QueueExits::FULL | QueueExits::UNSTAFFED | CALLED_BACK)
            || is_key(outcome)
    }

    fn is_immediate(outcome: &str) -> bool {
        matches!(outcome, QueueExits::FULL | QueueExits::UNSTAFFED)
    }

    fn references(&self) -> Vec<ResourceRef<'_>> {
        vec![ResourceRef::Queue(&self.queue)]
    }

    fn handle_event(&self, state: &mut StepState, event: Event, then: &Then) -> Vec<Action> {
        let query = || vec![Action::QueryQueue(self.queue.clone())];
        if let Some(to) = &state.left_for {
            return match event {
                Event::Started => vec![dial_exit(to.clone())],
                Event::Unanswered(outcome) => vec![Action::End(outcome.to_owned())],
                _ => Vec::new(),
            };
        }
        match event {
            Event::Started | Event::Played if state.wants_callback => {
                vec![Action::End(CALLED_BACK.to_owned())]
            }
            _ if state.wants_callback => Vec::new(),
            Event::Started | Event::Unanswered(_) if state.pressed.is_some() => {
                state.is_ringing = false;
                state.pressed.take().map(|key| state.follow_key(key, then)).unwrap_or_default()
            }
            Event::Started => {
                (state.queue, state.is_ringing, state.playback) =
                    (self.queue.clone(), false, Playback::Nothing);
                (state.skill, state.level, state.priority) = (self.skill.clone(), self.level, self.priority);
                query()
            }
            Event::QueueStatus(status) => state.on_status(status, then),
            Event::QueueDecision(decision) => on_decision(state, decision, then),
            Event::Played | Event::TimerExpired => query(),
            Event::Unanswered(_) => {
                (state.is_ringing, state.unanswered_offers) =
                    (false, state.unanswered_offers.saturating_add(1));
                if state.may_request_callback {
                    // The agent's ringing may have cut off the callback offer, so repeat it.
                    state.playback = Playback::Nothing;
                }
                vec![Action::Checkpoint]
            }
            Event::Digit(key) if state.takes_key(key, then) && state.is_ringing => {
                state.pressed = Some(key.to_string());
                vec![Action::CancelDial, Action::Checkpoint]
            }
            Event::Digit(key) if state.takes_key(key, then) => state.follow_key(key.to_string(), then),
            _ => Vec::new(),
        }
    }
}

fn dial_exit(to: String) -> Action {
    Action::Dial { to: vec![to], ring: None, is_screened: false, plays_ringback: true }
}

fn is_key(outcome: &str) -> bool {
    matches!(outcome.as_bytes(), [b'0'..=b'9' | b'*' | b'#'])
}

/// Ignores a duplicate or stale offer.
fn on_decision(state: &mut StepState, decision: QueueDecision, then: &Then) -> Vec<Action> {
    match decision {
        QueueDecision::Offered { number, to, ring }
            if number == state.unanswered_offers && !state.is_ringing =>
        {
            state.is_ringing = true;
            let dial = Action::Dial { to, ring: Some(ring), is_screened: false, plays_ringback: false };
            // The position is of no interest while an agent rings, so music replaces the announcement.
            let query =
                (state.playback == Playback::Announcement).then(|| Action::QueryQueue(state.queue.clone()));
            query.into_iter().chain([dial]).collect()
        }
        QueueDecision::Offered { .. } => Vec::new(),
        QueueDecision::Ended(outcome) => state.leave(outcome, then),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Event::{Digit, Played, Started, TimerExpired, Unanswered};

    fn status(position: u32, announce: Option<Span>, decision: Option<QueueDecision>) -> Event {
        Event::QueueStatus(QueueStatus { announce, position, decision, ..QueueStatus::default() })
    }

    #[test]
    fn a_next_step_wins_over_the_queues_destination() {
        let overflow = QueueExits { targets: [("timeout".into(), "101".into())].into() };
        for (next, ended, expected) in [
            ("", Some("timeout"), dial_exit("101".into())),
            ("timeout", Some("full"), dial_exit("101".into())),
            ("", None, dial_exit("101".into())),
            ("timeout", Some("timeout"), Action::End("timeout".into())),
            ("unstaffed", None, Action::End("unstaffed".into())),
            ("timeout", None, Action::SetTimer(POLL_INTERVAL)),
        ] {
            let decision = ended.map(|why: &str| QueueDecision::Ended(why.into()));
            let status = QueueStatus {
                decision,
                is_unstaffed: true,
                exits: overflow.clone(),
                ..QueueStatus::default()
            };
            let actions = StepState::default().on_status(status, &[(next.into(), "box".into())].into());
            assert_eq!(actions.last(), Some(&expected), "{next} {ended:?}");
        }
    }

    #[test]
    fn the_message_interrupts_the_music_and_does_not_greet() {
        let (mut state, message) = (StepState::default(), Prompt::built_in("please-hold"));
        let status = QueueStatus { message: Some(message.clone()), ..QueueStatus::default() };
        let played = [(); 3].map(|()| state.on_status(status.clone(), &Then::new()).remove(0));
        assert_eq!(played, [music(), Action::Play(vec![message]), music()]);
    }

    fn offered(number: u32) -> QueueDecision {
        QueueDecision::Offered { number, to: vec!["101".into()], ring: Span::seconds(15) }
    }

    fn music() -> Action {
        Action::PlayLoop(vec![Prompt::built_in("hold-music")])
    }

    fn dial() -> Action {
        Action::Dial {
            to: vec!["101".into()],
            ring: Some(Span::seconds(15)),
            is_screened: false,
            plays_ringback: false,
        }
    }

    #[test]
    fn the_caller_hears_music_until_an_agent_is_available() {
        let (wait, then, mut state) = (QueueStep::in_queue("support"), Then::new(), StepState::default());
        let mut take = |event| wait.handle_event(&mut state, event, &then);
        let query = [Action::QueryQueue("support".into())];
        assert_eq!(take(Started), query);
        assert_eq!(take(status(2, None, None)), [music(), Action::SetTimer(POLL_INTERVAL)]);
        assert_eq!(take(TimerExpired), query);
        assert_eq!(take(status(1, None, None)), [Action::SetTimer(POLL_INTERVAL)], "the music continues");
        assert_eq!(take(Event::QueueDecision(offered(0))), [dial()]);
        assert_eq!(take(Event::QueueDecision(offered(0))), [], "a duplicate offer");
        assert_eq!(take(Unanswered("no_answer")), [Action::Checkpoint]);
        assert_eq!(take(Event::QueueDecision(offered(0))), [], "a stale offer");
        assert_eq!(take(Event::QueueDecision(offered(1))), [dial()]);
        assert_eq!(take(Unanswered("busy")), [Action::Checkpoint]);
        assert_eq!(
            take(Event::QueueDecision(QueueDecision::Ended("timeout".into()))),
            [Action::End("timeout".into())]
        );
    }

    #[test]
    fn the_position_is_announced_periodically() {
        let (wait, then, mut state) = (QueueStep::in_queue("support"), Then::new(), StepState::default());
        let mut take = |event| wait.handle_event(&mut state, event, &then);
        let minute = Some(Span::seconds(60));
        take(Started);
        let actions = take(status(3, minute, None));
        assert_eq!(actions, [Action::Play(speech::queue_position(3, None))]);
        assert_eq!(take(Played), [Action::QueryQueue("support".into())]);
        assert_eq!(take(status(3, minute, None)), [music(), Action::SetTimer(Span::seconds(60))]);
        take(TimerExpired);
        assert_eq!(take(status(2, minute, None)), [Action::Play(speech::queue_position(2, None))]);
    }

    #[test]
    fn a_callback_request_ends_the_call_and_keeps_the_position() {
        let (wait, then, mut state) = (QueueStep::in_queue("support"), Then::new(), StepState::default());
        let mut take = |event| wait.handle_event(&mut state, event, &then);
        let status = QueueStatus { position: 2, offers_callback: true, ..QueueStatus::default() };
        let say = |prompt| Action::Play(vec![Prompt::built_in(prompt)]);
        take(Started);
        assert_eq!(take(Event::QueueStatus(status.clone())), [say("call-back-offer")]);
        assert_eq!(take(Played), [Action::QueryQueue("support".into())]);
        assert_eq!(take(Event::QueueStatus(status)), [self::music(), Action::SetTimer(POLL_INTERVAL)]);
        assert_eq!(take(Digit('1')), [say("call-back-noted"), Action::Checkpoint]);
        assert_eq!(take(Event::QueueDecision(offered(0))), [], "the caller is leaving");
        assert_eq!(take(Played), [Action::End("called_back".into())]);
        assert!(state.wants_callback);
    }

    #[test]
    fn the_wait_resumes_after_a_takeover() {
        let (wait, then) = (QueueStep::in_queue("support"), Then::new());
        let mut state = StepState {
            queue: "support".into(),
            unanswered_offers: 1,
            is_ringing: true,
            playback: Playback::Music,
            ..StepState::default()
        };
        wait.handle_event(&mut state, Started, &then);
        let actions = wait.handle_event(&mut state, status(1, None, Some(offered(1))), &then);
        assert_eq!(actions, [music(), Action::SetTimer(POLL_INTERVAL), dial()]);
    }

    #[test]
    fn the_json_form_can_require_a_skill() {
        let read = |text: &str| serde_json::from_str::<QueueStep>(text).unwrap();
        assert_eq!(read("\"support\""), QueueStep::in_queue("support"));
        let text = r#"{"name":"support","skill":"german","level":3}"#;
        assert_eq!((read(text).level, serde_json::to_string(&read(text)).unwrap()), (3, text.to_owned()));
    }

    #[test]
    fn a_configured_exit_key_leaves_the_queue() {
        let (wait, mut state) = (QueueStep::in_queue("support"), StepState::default());
        let then = Then::from([("1".to_owned(), "box".to_owned())]);
        assert_eq!(wait.handle_event(&mut state, Digit('2'), &then), []);
        assert_eq!(wait.handle_event(&mut state, Digit('1'), &then), [Action::End("1".into())]);
        assert!(wait.ends_with("1") && wait.ends_with("full") && !wait.ends_with("busy"));
    }
}
