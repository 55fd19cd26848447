//! The `queue` step: the caller waits in a queue (ACD) for an agent, with position announcements and callbacks.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::{PartialSchema, ToSchema};

use super::{Event, Kind, Named, Wish};
use crate::duration::Span;
use crate::graph::Then;
use crate::prompt::Prompt;
use crate::speech;

/// The settings of the `queue` step. `Written` is their JSON form, and has the reference text.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize)]
#[serde(from = "Written", into = "Written")]
pub struct Wait {
    #[n(1)]
    pub queue: String,
    /// The skill that the agent must have, or empty for any agent.
    #[n(2)]
    pub skill: String,
    /// The minimum level of that skill.
    #[n(3)]
    pub level: u32,
}

/// Puts the caller in a queue (ACD). The value is the queue's name, or an object that also requires a skill of the
/// agent (skills-based routing). Callers are served in order of arrival, whichever call flow they came from. The call
/// flow ends when an agent answers.
///
/// Outcomes:
///
/// - `timeout`: the caller has waited for the queue's `longest_wait`.
/// - `full`: the queue already has its maximum number of waiting callers.
/// - `called_back`: the caller pressed 1 to request a callback, in a queue that offers them.
/// - a key (`0` to `9`, `*` or `#`) that `then` lists: the caller pressed it while no agent was ringing.
///
/// Example: `{"name": "support", "skill": "german", "level": 3}`.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(untagged, expecting = "a queue name, or an object such as {name: support, skill: german, level: 3}")]
enum Written {
    Name(String),
    Skilled {
        /// Queue. The name of the queue. Example: `"support"`.
        name: String,
        /// Skill. A skill that the agent must have in this queue. Example: `"german"`.
        skill: String,
        /// Skill level. The agent's minimum level in that skill; 0 if omitted. Example: `3`.
        #[serde(default)]
        level: u32,
    },
}

impl From<Written> for Wait {
    fn from(written: Written) -> Wait {
        match written {
            Written::Name(queue) => Wait::in_queue(&queue),
            Written::Skilled { name, skill, level } => Wait { queue: name, skill, level },
        }
    }
}

impl From<Wait> for Written {
    fn from(Wait { queue, skill, level }: Wait) -> Written {
        if skill.is_empty() { Written::Name(queue) } else { Written::Skilled { name: queue, skill, level } }
    }
}

impl PartialSchema for Wait {
    fn schema() -> utoipa::openapi::RefOr<utoipa::openapi::schema::Schema> {
        Written::schema()
    }
}

impl ToSchema for Wait {}

impl Wait {
    /// Waits for any agent, without a required skill.
    pub fn in_queue(queue: &str) -> Wait {
        Wait { queue: queue.to_owned(), ..Wait::default() }
    }
}

/// A caller's current status in a queue, with the queue's settings.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Standing {
    /// Music on hold.
    pub music: Prompt,
    /// The interval between position announcements.
    pub announce: Option<Span>,
    /// Starts at 1.
    pub place: u32,
    /// The estimated wait. `None` if it is unknown or under a minute.
    pub minutes: Option<u32>,
    /// The caller may request a callback.
    pub calls_back: bool,
    /// The latest update, in case the step has missed it.
    pub turn: Option<Turn>,
}

/// A queue's decision about a waiting caller.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Turn {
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
    Over(String),
}

/// The replicated state of a `queue` step. Committing it puts the caller in the queue, and the position is stored with
/// the call.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct Stand {
    #[n(1)]
    pub queue: String,
    #[n(2)]
    pub in_vain: u32,
    #[n(3)]
    rings: bool,
    #[n(4)]
    hears: Hears,
    /// The skill that the agent must have.
    #[n(5)]
    pub skill: String,
    /// The minimum level of that skill.
    #[n(6)]
    pub level: u32,
    #[n(7)]
    may_hang_up: bool,
    /// The caller hangs up and keeps the position for a callback.
    #[n(8)]
    pub is_called_back: bool,
}

impl Stand {
    /// The state of a caller in this queue after a number of unanswered offers.
    pub fn after(queue: &str, in_vain: u32) -> Stand {
        Stand { queue: queue.to_owned(), in_vain, ..Stand::default() }
    }

    /// The state of a caller who has requested a callback.
    pub fn called_back(queue: &str) -> Stand {
        Stand { queue: queue.to_owned(), is_called_back: true, ..Stand::default() }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
enum Hears {
    #[default]
    #[n(1)]
    Nothing,
    #[n(2)]
    Place,
    #[n(3)]
    Music,
}

/// How often the status is polled in a queue without announcements. Polling recovers an update that was lost in a node
/// failure.
const LOOK: Span = Span::seconds(30);
/// Requests a callback, if the queue offers them.
const CALL_ME: char = '1';
const CALLED_BACK: &str = "called_back";

impl Kind for Wait {
    type Stand = Stand;

    const OUTCOMES: &'static str = "timeout, full, called_back, or a key";

    fn check(&self, _: &Then) -> Result<(), String> {
        if self.queue.is_empty() { Err("no queue is named".to_owned()) } else { Ok(()) }
    }

    fn ends_with(&self, outcome: &str) -> bool {
        matches!(outcome, "timeout" | "full" | CALLED_BACK) || is_key(outcome)
    }

    fn is_at_once(outcome: &str) -> bool {
        outcome == "full"
    }

    fn names(&self) -> Vec<Named<'_>> {
        vec![Named::Queue(&self.queue)]
    }

    fn take(&self, stand: &mut Stand, event: Event, then: &Then) -> Vec<Wish> {
        let look = || vec![Wish::Queue(self.queue.clone())];
        match event {
            Event::Began | Event::Played if stand.is_called_back => vec![Wish::End(CALLED_BACK.to_owned())],
            _ if stand.is_called_back => Vec::new(),
            Event::Began => {
                (stand.queue, stand.rings, stand.hears) = (self.queue.clone(), false, Hears::Nothing);
                (stand.skill, stand.level) = (self.skill.clone(), self.level);
                look()
            }
            Event::Standing(Standing { music, announce, place, minutes, calls_back, turn }) => {
                let is_new = calls_back && stand.hears == Hears::Nothing;
                let is_told = stand.hears != Hears::Place
                    && (announce.is_some() || is_new)
                    && turn.is_none()
                    && !stand.rings;
                stand.may_hang_up = calls_back;
                let mut wishes = if is_told {
                    stand.hears = Hears::Place;
                    let place = announce.map(|_| speech::place_in_queue(place, minutes));
                    let offer = calls_back.then(|| Prompt::of_product("call-back-offer"));
                    vec![Wish::Play(place.into_iter().flatten().chain(offer).collect())]
                } else {
                    let music = (stand.hears != Hears::Music).then(|| Wish::PlayOn(vec![music]));
                    stand.hears = Hears::Music;
                    music.into_iter().chain([Wish::Wake(announce.unwrap_or(LOOK))]).collect()
                };
                wishes.extend(turn.into_iter().flat_map(|turn| turned(stand, turn)));
                wishes
            }
            Event::Turn(turn) => turned(stand, turn),
            Event::Played | Event::Woke => look(),
            Event::Unanswered(_) => {
                (stand.rings, stand.in_vain) = (false, stand.in_vain.saturating_add(1));
                if stand.may_hang_up {
                    // The agent's ringing may have cut off the callback offer, so repeat it.
                    stand.hears = Hears::Nothing;
                }
                vec![Wish::Note]
            }
            Event::Digit(CALL_ME) if !stand.rings && stand.may_hang_up => {
                stand.is_called_back = true;
                vec![Wish::Play(vec![Prompt::of_product("call-back-noted")]), Wish::Note]
            }
            // Exit keys are ignored while an agent is ringing.
            Event::Digit(key) if !stand.rings && then.contains_key(&key.to_string()) => {
                vec![Wish::End(key.to_string())]
            }
            _ => Vec::new(),
        }
    }
}

fn is_key(outcome: &str) -> bool {
    matches!(outcome.as_bytes(), [b'0'..=b'9' | b'*' | b'#'])
}

/// Ignores a duplicate or stale offer.
fn turned(stand: &mut Stand, turn: Turn) -> Vec<Wish> {
    match turn {
        Turn::Offered { number, to, ring } if number == stand.in_vain && !stand.rings => {
            stand.rings = true;
            let dial = Wish::Dial { to, ring: Some(ring), is_asked: false, is_heard: false };
            // Keys are ignored while an agent rings, so replace the announcement with music.
            let look = (stand.hears == Hears::Place).then(|| Wish::Queue(stand.queue.clone()));
            look.into_iter().chain([dial]).collect()
        }
        Turn::Offered { .. } => Vec::new(),
        Turn::Over(outcome) => vec![Wish::End(outcome)],
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Event::{Began, Digit, Played, Unanswered, Woke};

    fn standing(place: u32, announce: Option<Span>, turn: Option<Turn>) -> Event {
        let music = Prompt::of_product("hold-music");
        Event::Standing(Standing { music, announce, place, minutes: None, calls_back: false, turn })
    }

    fn offered(number: u32) -> Turn {
        Turn::Offered { number, to: vec!["101".into()], ring: Span::seconds(15) }
    }

    fn music() -> Wish {
        Wish::PlayOn(vec![Prompt::of_product("hold-music")])
    }

    fn dial() -> Wish {
        Wish::Dial { to: vec!["101".into()], ring: Some(Span::seconds(15)), is_asked: false, is_heard: false }
    }

    #[test]
    fn a_caller_hears_music_until_somebody_has_time_for_him() {
        let (wait, then, mut stand) = (Wait::in_queue("support"), Then::new(), Stand::default());
        let mut take = |event| wait.take(&mut stand, event, &then);
        let look = [Wish::Queue("support".into())];
        assert_eq!(take(Began), look);
        assert_eq!(take(standing(2, None, None)), [music(), Wish::Wake(LOOK)]);
        assert_eq!(take(Woke), look);
        assert_eq!(take(standing(1, None, None)), [Wish::Wake(LOOK)], "the music continues");
        assert_eq!(take(Event::Turn(offered(0))), [dial()]);
        assert_eq!(take(Event::Turn(offered(0))), [], "a duplicate offer");
        assert_eq!(take(Unanswered("no_answer")), [Wish::Note]);
        assert_eq!(take(Event::Turn(offered(0))), [], "a stale offer");
        assert_eq!(take(Event::Turn(offered(1))), [dial()]);
        assert_eq!(take(Unanswered("busy")), [Wish::Note]);
        assert_eq!(take(Event::Turn(Turn::Over("timeout".into()))), [Wish::End("timeout".into())]);
    }

    #[test]
    fn he_is_told_his_place_now_and_then() {
        let (wait, then, mut stand) = (Wait::in_queue("support"), Then::new(), Stand::default());
        let mut take = |event| wait.take(&mut stand, event, &then);
        let minute = Some(Span::seconds(60));
        take(Began);
        let told = take(standing(3, minute, None));
        assert_eq!(told, [Wish::Play(speech::place_in_queue(3, None))]);
        assert_eq!(take(Played), [Wish::Queue("support".into())]);
        assert_eq!(take(standing(3, minute, None)), [music(), Wish::Wake(Span::seconds(60))]);
        take(Woke);
        assert_eq!(take(standing(2, minute, None)), [Wish::Play(speech::place_in_queue(2, None))]);
    }

    #[test]
    fn who_wants_to_be_called_back_hangs_up_and_keeps_his_place() {
        let (wait, then, mut stand) = (Wait::in_queue("support"), Then::new(), Stand::default());
        let mut take = |event| wait.take(&mut stand, event, &then);
        let music = Prompt::of_product("hold-music");
        let standing =
            Standing { music, announce: None, place: 2, minutes: None, calls_back: true, turn: None };
        let say = |prompt| Wish::Play(vec![Prompt::of_product(prompt)]);
        take(Began);
        assert_eq!(take(Event::Standing(standing.clone())), [say("call-back-offer")]);
        assert_eq!(take(Played), [Wish::Queue("support".into())]);
        assert_eq!(take(Event::Standing(standing)), [self::music(), Wish::Wake(LOOK)]);
        assert_eq!(take(Digit('1')), [say("call-back-noted"), Wish::Note]);
        assert_eq!(take(Event::Turn(offered(0))), [], "the caller is leaving");
        assert_eq!(take(Played), [Wish::End("called_back".into())]);
        assert!(stand.is_called_back);
    }

    #[test]
    fn another_node_goes_on_where_he_stands() {
        let (wait, then) = (Wait::in_queue("support"), Then::new());
        let mut stand = Stand {
            queue: "support".into(),
            in_vain: 1,
            rings: true,
            hears: Hears::Music,
            ..Stand::default()
        };
        wait.take(&mut stand, Began, &then);
        let wishes = wait.take(&mut stand, standing(1, None, Some(offered(1))), &then);
        assert_eq!(wishes, [music(), Wish::Wake(LOOK), dial()]);
    }

    #[test]
    fn a_skill_is_written_beside_the_queue() {
        let read = |text: &str| serde_json::from_str::<Wait>(text).unwrap();
        assert_eq!(read("\"support\""), Wait::in_queue("support"));
        let text = r#"{"name":"support","skill":"german","level":3}"#;
        assert_eq!((read(text).level, serde_json::to_string(&read(text)).unwrap()), (3, text.to_owned()));
    }

    #[test]
    fn a_key_takes_him_out_where_the_flow_says_so() {
        let (wait, mut stand) = (Wait::in_queue("support"), Stand::default());
        let then = Then::from([("1".to_owned(), "box".to_owned())]);
        assert_eq!(wait.take(&mut stand, Digit('2'), &then), []);
        assert_eq!(wait.take(&mut stand, Digit('1'), &then), [Wish::End("1".into())]);
        assert!(wait.ends_with("1") && wait.ends_with("full") && !wait.ends_with("busy"));
    }
}
