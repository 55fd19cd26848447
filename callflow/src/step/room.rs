//! The `room` step: joins a conference, with PIN entry, name recording and DTMF controls.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Event, Kind, Named, Wish};
use crate::dtmf_input::Typing;
use crate::duration::Span;
use crate::graph::Then;
use crate::prompt::Prompt;

/// Joins the conference with this name, after asking for its PIN if it has one. In the conference, `*6` mutes or
/// unmutes the participant. A moderator can also lock or unlock the conference with `*5`, and mute the other
/// participants with `*8`.
///
/// Outcomes:
///
/// - `full`: the conference has its maximum number of participants.
/// - `locked`: a moderator has locked the conference, or it is in PIN lockout.
/// - `refused`: the caller gave a wrong PIN or none three times.
/// - `over`: the conference is a paging group, and the page has ended.
///
/// If `full` or `locked` has no next step, the caller hears an announcement before the call ends.
///
/// Example: `"board"`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(transparent)]
pub struct Meet(#[n(1)] pub String);

/// The decision on a caller's request to join a conference.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Door {
    Open {
        /// The caller is a moderator.
        moderates: bool,
        /// The conference has no other participant.
        is_first: bool,
        is_muted: bool,
        /// The conference plays join and leave tones.
        chimes: bool,
        /// The caller records a name first, which is announced to the participants.
        names: bool,
    },
    /// The page ended before the caller joined.
    Over,
    /// The digits so far are not a valid PIN.
    Asks {
        /// The input is complete and wrong, rather than incomplete.
        is_wrong: bool,
    },
    Full,
    Locked,
}

/// A participant's DTMF command in a conference.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RoomOrder {
    /// Mutes or unmutes the participant.
    Mute,
    /// Locks or unlocks the conference.
    Lock,
    MuteOthers,
}

/// A change that concerns a participant, or the result of the participant's command.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RoomNews {
    /// Whether the participant is muted.
    Muted(bool),
    /// Whether the conference is locked.
    Locked(bool),
    /// Other callers filled the conference before this join was committed.
    Full,
    /// The caller who paged has left.
    Over,
}

/// The replicated state of a `room` step. Committing it makes the caller a participant.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct Stand {
    /// The conference's name, or empty until the caller has joined.
    #[n(1)]
    pub room: String,
    /// The caller is a moderator.
    #[n(2)]
    pub moderates: bool,
    #[n(3)]
    typing: Typing,
    /// The outcome with which the step ends after the current announcement.
    #[n(4)]
    leaves: Option<String>,
    #[n(5)]
    naming: Naming,
}

/// The progress of recording the participant's name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
enum Naming {
    #[default]
    #[n(1)]
    Unasked,
    #[n(2)]
    Asked,
    #[n(3)]
    Says,
    #[n(4)]
    Said,
}

const TRIES: u32 = 3;
/// How long to wait after the PIN prompt and between digits.
const TIMEOUT: Span = Span::seconds(8);
/// The longest recording of a participant's name.
const NAME: Span = Span::seconds(3);
/// Waits for the end of the recorded name, which arrives slightly late.
const SETTLES: Span = Span(300);

impl Kind for Meet {
    type Stand = Stand;

    const OUTCOMES: &'static str = "full, locked, refused, over";

    fn check(&self, _: &Then) -> Result<(), String> {
        if self.0.is_empty() { Err("no room is named".to_owned()) } else { Ok(()) }
    }

    fn names(&self) -> Vec<Named<'_>> {
        vec![Named::Room(&self.0)]
    }

    fn take(&self, stand: &mut Stand, event: Event, then: &Then) -> Vec<Wish> {
        let play = |name| Wish::Play(vec![Prompt::of_product(name)]);
        let knock = |pin: &str| vec![Wish::Knock { room: self.0.clone(), pin: pin.to_owned() }];
        let ask = vec![Prompt::of_product("enter-pin")];
        match event {
            Event::Began => {
                (stand.typing, stand.naming) = (Typing::default(), Naming::default());
                knock("")
            }
            Event::Played if stand.naming == Naming::Asked => {
                stand.naming = Naming::Says;
                vec![Wish::RecordName, Wish::Wake(NAME)]
            }
            Event::Digit(_) | Event::Woke if stand.naming == Naming::Says => {
                stand.naming = Naming::Said;
                vec![Wish::StopRecording, Wish::Wake(SETTLES)]
            }
            Event::Woke if stand.naming == Naming::Said && !stand.is_in() => knock(stand.typing.typed()),
            Event::Digit(_) if stand.naming != Naming::Unasked && !stand.is_in() => Vec::new(),
            Event::Door(Door::Open { names: true, is_muted: false, .. })
                if stand.naming == Naming::Unasked && !stand.is_in() =>
            {
                stand.naming = Naming::Asked;
                vec![Wish::Play(["your-name", "beep"].map(Prompt::of_product).to_vec())]
            }
            Event::Door(Door::Open { moderates, is_first, is_muted, chimes, .. }) => {
                let sit = Wish::Sit { room: self.0.clone(), is_muted, chimes };
                if stand.is_in() {
                    return vec![sit];
                }
                (stand.room, stand.moderates) = (self.0.clone(), moderates);
                stand.typing.take();
                let alone = is_first.then(|| play("room-first"));
                [Wish::Hush, sit, Wish::Note].into_iter().chain(alone).collect()
            }
            Event::Door(Door::Asks { is_wrong: true }) => {
                let again = [vec![Prompt::of_product("invalid-entry")], ask].concat();
                stand.typing.missed(TRIES, "refused", again)
            }
            Event::Door(Door::Asks { .. }) if stand.typing.typed().is_empty() => vec![Wish::Play(ask)],
            Event::Door(Door::Asks { .. }) => vec![Wish::Wake(TIMEOUT)],
            Event::Door(Door::Over) | Event::Room(RoomNews::Over) => vec![Wish::End("over".to_owned())],
            Event::Door(Door::Full) => stand.leave("full", "room-full", then),
            Event::Door(Door::Locked) => stand.leave("locked", "room-locked", then),
            Event::Played => match stand.leaves.take() {
                Some(outcome) => vec![Wish::End(outcome)],
                None if stand.is_in() => vec![Wish::Hush],
                None => vec![Wish::Wake(TIMEOUT)],
            },
            Event::Digit(key) if stand.is_in() => stand.pressed(key),
            Event::Digit(_) if stand.leaves.is_some() => Vec::new(),
            Event::Digit('*') => {
                stand.typing.take();
                vec![Wish::Play(ask)]
            }
            Event::Digit(key) => {
                let hush = stand.typing.typed().is_empty().then_some(Wish::Hush);
                stand.typing.press(key);
                hush.into_iter().chain(knock(stand.typing.typed())).collect()
            }
            Event::Woke if !stand.is_in() => stand.typing.missed(TRIES, "refused", ask),
            Event::Room(RoomNews::Muted(is_muted)) => {
                let told = play(if is_muted { "room-muted" } else { "room-unmuted" });
                [vec![told], knock("")].concat()
            }
            Event::Room(RoomNews::Full) if stand.is_in() => {
                stand.room.clear();
                [vec![Wish::Rise, Wish::Note], stand.leave("full", "room-full", then)].concat()
            }
            Event::Room(RoomNews::Full) => Vec::new(),
            Event::Room(RoomNews::Locked(on)) => vec![play(if on { "room-closed" } else { "room-open" })],
            _ => Vec::new(),
        }
    }
}

impl Stand {
    /// The state of a participant in this conference.
    pub fn within(room: &str, moderates: bool) -> Stand {
        Stand { room: room.to_owned(), moderates, ..Stand::default() }
    }

    fn is_in(&self) -> bool {
        !self.room.is_empty()
    }

    /// Ends the step. If the outcome has no next step, first plays the reason.
    fn leave(&mut self, outcome: &str, prompt: &str, then: &Then) -> Vec<Wish> {
        if then.contains_key(outcome) {
            return vec![Wish::End(outcome.to_owned())];
        }
        self.leaves = Some(outcome.to_owned());
        vec![Wish::Play(vec![Prompt::of_product(prompt)])]
    }

    /// Handles DTMF in the conference: a command is `*` and a digit.
    fn pressed(&mut self, key: char) -> Vec<Wish> {
        let is_code = self.typing.take() == "*";
        let order = match key {
            '*' => {
                self.typing.press(key);
                return Vec::new();
            }
            '6' => RoomOrder::Mute,
            '5' if self.moderates => RoomOrder::Lock,
            '8' if self.moderates => RoomOrder::MuteOthers,
            _ => return Vec::new(),
        };
        if is_code { vec![Wish::Order(order)] } else { Vec::new() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Event::{Began, Digit, Played, Woke};

    fn board() -> Meet {
        Meet("board".into())
    }

    fn knock(pin: &str) -> Wish {
        Wish::Knock { room: "board".into(), pin: pin.into() }
    }

    fn play(names: &[&str]) -> Wish {
        Wish::Play(names.iter().map(|name| Prompt::of_product(name)).collect())
    }

    fn open(moderates: bool) -> Event {
        Event::Door(Door::Open { moderates, is_first: false, is_muted: false, chimes: true, names: false })
    }

    #[test]
    fn who_comes_in_says_his_name_where_all_want_to_hear_it() {
        let (then, mut stand) = (Then::new(), Stand::default());
        let mut take = |event| board().take(&mut stand, event, &then);
        let named = Event::Door(Door::Open {
            moderates: false,
            is_first: false,
            is_muted: false,
            chimes: true,
            names: true,
        });
        take(Began);
        assert_eq!(take(named.clone()), [play(&["your-name", "beep"])]);
        assert_eq!(take(Played), [Wish::RecordName, Wish::Wake(NAME)]);
        assert_eq!(take(Digit('#')), [Wish::StopRecording, Wish::Wake(SETTLES)]);
        assert_eq!(take(Woke), [knock("")]);
        let sit = Wish::Sit { room: "board".into(), is_muted: false, chimes: true };
        assert_eq!(take(named), [Wish::Hush, sit, Wish::Note]);
        assert_eq!(take(Event::Room(RoomNews::Over)), [Wish::End("over".into())]);
    }

    #[test]
    fn a_pin_is_asked_for_until_it_is_right() {
        let (then, mut stand) = (Then::new(), Stand::default());
        let mut take = |event| board().take(&mut stand, event, &then);
        let (asks, wrong) =
            (Event::Door(Door::Asks { is_wrong: false }), Event::Door(Door::Asks { is_wrong: true }));
        assert_eq!(take(Began), [knock("")]);
        assert_eq!(take(asks.clone()), [play(&["enter-pin"])]);
        assert_eq!(take(Digit('4')), [Wish::Hush, knock("4")]);
        assert_eq!(take(asks.clone()), [Wish::Wake(TIMEOUT)]);
        assert_eq!(take(Digit('8')), [knock("48")]);
        assert_eq!(take(wrong.clone()), [play(&["invalid-entry", "enter-pin"])]);
        assert_eq!(take(Played), [Wish::Wake(TIMEOUT)]);
        assert_eq!(take(Woke), [play(&["enter-pin"])]);
        take(Digit('4'));
        assert_eq!(take(Digit('7')), [knock("47")]);
        let sit = Wish::Sit { room: "board".into(), is_muted: false, chimes: true };
        assert_eq!(take(open(false)), [Wish::Hush, sit, Wish::Note]);
        assert_eq!(stand.room, "board");
        let mut hopeless = Stand::default();
        let tries: Vec<_> = (0..3).map(|_| board().take(&mut hopeless, wrong.clone(), &then)).collect();
        assert_eq!(tries[2], [Wish::End("refused".into())]);
    }

    #[test]
    fn keys_behind_a_star_are_orders_and_a_moderator_has_more_of_them() {
        let then = Then::new();
        for (moderates, keys, order) in [
            (false, "*6", Some(RoomOrder::Mute)),
            (false, "6", None),
            (false, "*5", None),
            (true, "*5", Some(RoomOrder::Lock)),
            (true, "1*8", Some(RoomOrder::MuteOthers)),
        ] {
            let mut stand = Stand::default();
            board().take(&mut stand, open(moderates), &then);
            let wishes = keys.chars().flat_map(|key| board().take(&mut stand, Digit(key), &then));
            assert_eq!(wishes.collect::<Vec<_>>(), order.map(Wish::Order).into_iter().collect::<Vec<_>>());
        }
    }

    #[test]
    fn who_was_not_quick_enough_rises_again() {
        let (then, mut stand) = (Then::new(), Stand::default());
        board().take(&mut stand, open(false), &then);
        let told = board().take(&mut stand, Event::Room(RoomNews::Full), &then);
        assert_eq!(told, [Wish::Rise, Wish::Note, play(&["room-full"])]);
        assert_eq!(board().take(&mut stand, Played, &then), [Wish::End("full".into())]);
    }

    #[test]
    fn who_finds_it_locked_is_told_so_or_led_on() {
        let (mut then, mut stand) = (Then::new(), Stand::default());
        let locked = || Event::Door(Door::Locked);
        assert_eq!(board().take(&mut stand, locked(), &then), [play(&["room-locked"])]);
        assert_eq!(board().take(&mut stand, Digit('1'), &then), []);
        assert_eq!(board().take(&mut stand, Played, &then), [Wish::End("locked".into())]);
        then.insert("locked".into(), "box".into());
        assert_eq!(board().take(&mut Stand::default(), locked(), &then), [Wish::End("locked".into())]);
    }
}
