//! The `dial` step with a ring group. The step asks for each turn when it is due, so it follows changes of the members
//! and keeps no list of them.

use tandem_encoding::Record;

use super::{Action, Event, Forwarding, StepState};
use crate::duration::Span;
use crate::graph::Then;
use crate::prompt::Prompt;

/// How far a call has come through a ring group. Only the group interprets it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct RingCursor {
    /// The group's rotation when the call's first turn began.
    #[n(1)]
    pub first: u64,
    /// Zero before the first turn.
    #[n(2)]
    pub passed: u64,
}

/// The turn that a step asks for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WantedTurn {
    /// The members after the cursor.
    Next,
    /// The members that were ringing before a takeover.
    Again,
    /// No member, but only the overflow.
    Overflow,
}

/// A step's request for a [`RingTurn`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TurnRequest {
    pub group: String,
    pub cursor: RingCursor,
    pub wanted: WantedTurn,
}

/// The members of a ring group that start to ring together.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct RingTurn {
    /// Empty if no member is left.
    pub to: Vec<String>,
    /// Those of `to` who must press 1 to accept the call.
    pub confirming: Vec<String>,
    /// The members that this turn has passed over.
    pub logged_out: Vec<String>,
    pub ring: Span,
    /// When the next members join in. `None` if they wait until these have stopped ringing.
    pub next_after: Option<Span>,
    /// The limit on all turns together, if `ring` does not contain it.
    pub timeout: Option<Span>,
    pub cursor: RingCursor,
    /// A person can still take the call if these members do not.
    pub has_later_takers: bool,
    pub ignores_forwarding: bool,
    /// The number or named target that takes unanswered calls.
    pub overflow: Option<String>,
    /// The caller hears this in place of ringback.
    pub music: Option<Prompt>,
}

/// The replicated state of a step that rings a group.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub(super) struct GroupProgress {
    #[n(1)]
    cursor: RingCursor,
    #[n(2)]
    is_ringing: bool,
    /// A request has no answer yet.
    #[n(3)]
    is_waiting: bool,
    /// The timer is the group's timeout, and not a member's delay.
    #[n(4)]
    has_timeout: bool,
    /// No further member rings.
    #[n(5)]
    is_over: bool,
    #[n(6)]
    is_overflowing: bool,
    #[n(7)]
    has_later_takers: bool,
    #[n(8)]
    ignores_forwarding: bool,
    /// The group's music is playing.
    #[n(150)]
    has_music: bool,
}

impl StepState {
    /// How far call forwarding is followed at present, if the step rings a group.
    pub fn group_forwarding(&self) -> Option<Forwarding> {
        self.group.map(|group| match group {
            GroupProgress { is_overflowing: true, .. } => Forwarding::Full,
            GroupProgress { ignores_forwarding: true, .. } => Forwarding::Ignored,
            _ => Forwarding::Group,
        })
    }

    /// Whether the step dials a group's members, and not its overflow.
    pub fn rings_members(&self) -> bool {
        self.group.is_some_and(|group| !group.is_overflowing)
    }

    /// Whether a person can take the call after the members that ring.
    pub fn has_later_members(&self) -> bool {
        self.rings_members() && self.group.is_some_and(|group| group.has_later_takers)
    }
}

pub(super) fn handle_event(name: &str, state: &mut StepState, event: Event, then: &Then) -> Vec<Action> {
    if let Event::Unanswered(outcome) = event {
        state.note_failure(outcome);
    }
    let outcome = state.outcome();
    let group = state.group.get_or_insert_default();
    match event {
        Event::Started => {
            let wanted = if group.is_ringing { WantedTurn::Again } else { WantedTurn::Next };
            *group =
                GroupProgress { cursor: group.cursor, is_over: group.is_over, ..GroupProgress::default() };
            group.request(name, wanted)
        }
        Event::Unanswered(_) if group.is_overflowing => vec![Action::End(outcome.to_owned())],
        Event::Unanswered(_) => {
            group.is_ringing = false;
            group.request(name, WantedTurn::Next)
        }
        Event::TimerExpired if group.is_over => Vec::new(),
        Event::TimerExpired if group.has_timeout => {
            group.is_over = true;
            Vec::from_iter(group.is_ringing.then_some(Action::StopRinging))
        }
        Event::TimerExpired => group.request(name, WantedTurn::Next),
        Event::RingTurn(turn) if group.is_waiting => {
            group.is_waiting = false;
            let RingTurn { confirming, logged_out, .. } = (*turn).clone();
            let mut actions = vec![Action::NoteMembers { confirming, logged_out }];
            if !turn.to.is_empty() && !group.is_over {
                actions.extend(group.ring(*turn));
            } else if !group.is_ringing {
                let has_next_step = then.contains_key(outcome) || then.contains_key("no_answer");
                actions.extend(group.give_up(name, turn.overflow.filter(|_| !has_next_step), outcome));
            }
            actions
        }
        _ => Vec::new(),
    }
}

impl GroupProgress {
    /// Asks for a turn, unless a request is open. Two requests with one cursor would ring the same members twice.
    fn request(&mut self, name: &str, wanted: WantedTurn) -> Vec<Action> {
        if std::mem::replace(&mut self.is_waiting, true) {
            return Vec::new();
        }
        let wanted = if self.is_over { WantedTurn::Overflow } else { wanted };
        vec![Action::RequestTurn(TurnRequest { group: name.to_owned(), cursor: self.cursor, wanted })]
    }

    fn ring(&mut self, turn: RingTurn) -> Vec<Action> {
        // The music answers the caller and cancels the timer, so it starts only while nothing else goes on.
        let music = turn.music.filter(|_| !(self.has_music || self.is_ringing || self.has_timeout));
        self.has_music |= music.is_some();
        let timeout = turn.timeout.filter(|_| !self.has_timeout);
        self.has_timeout |= timeout.is_some();
        (self.cursor, self.is_ringing) = (turn.cursor, true);
        (self.has_later_takers, self.ignores_forwarding) = (turn.has_later_takers, turn.ignores_forwarding);
        let plays_ringback = !self.has_music;
        let dial = Action::Dial { to: turn.to, ring: Some(turn.ring), is_screened: false, plays_ringback };
        let music = music.map(|music| Action::PlayLoop(vec![music]));
        music.into_iter().chain([dial]).chain(timeout.or(turn.next_after).map(Action::SetTimer)).collect()
    }

    fn give_up(&mut self, name: &str, overflow: Option<String>, outcome: &str) -> Vec<Action> {
        let Some(to) = overflow else { return vec![Action::End(outcome.to_owned())] };
        (self.is_over, self.is_overflowing) = (true, true);
        let dial =
            Action::Dial { to: vec![to.clone()], ring: None, is_screened: false, plays_ringback: true };
        vec![Action::Overflow { group: name.to_owned(), to }, dial]
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Event::{Started, TimerExpired, Unanswered};

    fn turn(to: &[&str]) -> RingTurn {
        let (to, overflow) = (to.iter().map(|to| (*to).to_owned()).collect(), Some("queue:sales".to_owned()));
        RingTurn { to, overflow, cursor: RingCursor { first: 0, passed: 1 }, ..RingTurn::default() }
    }

    fn answer(turn: RingTurn) -> Event {
        Event::RingTurn(Box::new(turn))
    }

    /// The actions for each event, in words.
    fn run(then: &Then, events: Vec<Event>) -> Vec<String> {
        let word = |action: Action| match action {
            Action::RequestTurn(request) => Some(format!("{:?}", request.wanted)),
            Action::Dial { to, .. } => Some(to.join(",")),
            Action::SetTimer(span) => Some(span.to_string()),
            Action::StopRinging => Some("stop".to_owned()),
            Action::PlayLoop(_) => Some("music".to_owned()),
            Action::End(outcome) => Some(outcome),
            _ => None,
        };
        let mut state = StepState::default();
        let actions = events.into_iter().map(|event| handle_event("front", &mut state, event, then));
        actions.map(|all| all.into_iter().filter_map(word).collect::<Vec<_>>().join(" ")).collect()
    }

    #[test]
    fn a_delay_and_a_failure_at_the_same_time_ask_for_one_turn() {
        let first = RingTurn { next_after: Some(Span::seconds(5)), ..turn(&["101"]) };
        let events = vec![Started, answer(first), TimerExpired, Unanswered("busy"), answer(turn(&["102"]))];
        assert_eq!(run(&Then::new(), events), ["Next", "101 5s", "Next", "", "102"]);
    }

    #[test]
    fn members_ring_on_if_the_delayed_ones_have_logged_out() {
        let events = vec![Started, answer(turn(&["101"])), TimerExpired, answer(turn(&[]))];
        assert_eq!(run(&Then::new(), events), ["Next", "101", "Next", ""]);
    }

    #[test]
    fn the_timeout_ends_a_turn_and_the_overflow_follows_also_after_a_takeover() {
        let timed = || answer(RingTurn { timeout: Some(Span::seconds(30)), ..turn(&["101"]) });
        let mut events = vec![Started, timed(), Started, timed(), Unanswered("busy"), timed(), TimerExpired];
        events.extend([Unanswered("no_answer"), answer(turn(&[])), Started, answer(turn(&[]))]);
        events.push(Unanswered("unreachable"));
        let members = ["Next", "101 30s", "Again", "101 30s", "Next", "101", "stop"];
        let overflow = ["Overflow", "queue:sales", "Overflow", "queue:sales", "no_answer"];
        assert_eq!(run(&Then::new(), events), [&members[..], &overflow[..]].concat());
    }

    #[test]
    fn the_music_plays_on_through_the_turns_and_starts_again_after_a_takeover() {
        let with_music = |to| answer(RingTurn { music: Some(Prompt::built_in("hold-music")), ..turn(&[to]) });
        let events = vec![
            Started,
            with_music("101"),
            Unanswered("busy"),
            with_music("102"),
            Started,
            with_music("102"),
        ];
        assert_eq!(run(&Then::new(), events), ["Next", "music 101", "Next", "102", "Again", "music 102"]);
    }

    #[test]
    fn a_next_step_takes_the_place_of_the_overflow() {
        let then = Then::from([("no_answer".to_owned(), "box".to_owned())]);
        assert_eq!(run(&then, vec![Started, answer(turn(&[]))]), ["Next", "unreachable"]);
    }
}
