//! `queue`: the caller waits until somebody has time for him.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::{PartialSchema, ToSchema};

use super::{Event, Kind, Named, Wish};
use crate::duration::Span;
use crate::graph::Then;
use crate::prompt::Prompt;
use crate::speech;

/// Puts the caller into the queue of this name. Whoever waits there longest is served first, whatever flow he came by. A key that `then` names
/// takes him out. `{"name": "support", "skill": "german", "level": 3}` wants an agent of whom the queue says that he has it so well.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize)]
#[serde(from = "Written", into = "Written")]
pub struct Wait {
    /// Which.
    #[n(1)]
    pub queue: String,
    /// What an agent has to know; empty: nothing more than others.
    #[n(2)]
    pub skill: String,
    /// How well, at least.
    #[n(3)]
    pub level: u32,
}

#[derive(Serialize, Deserialize, ToSchema)]
#[serde(untagged, expecting = "a queue's name, or {name: support, skill: german, level: 3}")]
enum Written {
    Name(String),
    Skilled {
        name: String,
        skill: String,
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
    /// For whoever has time first.
    pub fn in_queue(queue: &str) -> Wait {
        Wait { queue: queue.to_owned(), ..Wait::default() }
    }
}

/// How a caller stands in his queue.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Standing {
    /// What he hears.
    pub music: Prompt,
    /// So often he is told his place.
    pub announce: Option<Span>,
    /// The next one has 1.
    pub place: u32,
    /// So long he will wait, as it seems; `None`: less than one, or nobody knows.
    pub minutes: Option<u32>,
    /// He can hang up and be called when it is his turn.
    pub calls_back: bool,
    /// What he has not been told yet, perhaps.
    pub turn: Option<Turn>,
}

/// What becomes of a caller in a queue.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Turn {
    /// Somebody has time for him.
    Offered {
        /// So many offers came to nothing before.
        number: u32,
        /// Extensions; the first that answers has him.
        to: Vec<String>,
        /// For how long they ring.
        ring: Span,
    },
    /// He waits no longer: `timeout` or `full`.
    Over(String),
}

/// What the log keeps of a caller in a queue. By this he is in it: his place is kept beside his call.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct Stand {
    /// Which.
    #[n(1)]
    pub queue: String,
    /// So many offers came to nothing.
    #[n(2)]
    pub in_vain: u32,
    #[n(3)]
    rings: bool,
    #[n(4)]
    hears: Hears,
    /// What who takes him has to know, and how well.
    #[n(5)]
    pub skill: String,
    /// See [`Stand::skill`].
    #[n(6)]
    pub level: u32,
    #[n(7)]
    may_hang_up: bool,
    /// He hangs up, and is called when it is his turn.
    #[n(8)]
    pub is_called_back: bool,
}

impl Stand {
    /// Of a caller in this queue, after so many offers that came to nothing.
    pub fn after(queue: &str, in_vain: u32) -> Stand {
        Stand { queue: queue.to_owned(), in_vain, ..Stand::default() }
    }

    /// Of one who hangs up now, and keeps his place.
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

/// So often who is told nothing looks how he stands: a word that was lost with its node is made good.
const LOOK: Span = Span::seconds(30);
/// Who presses it where the queue calls back keeps his place without waiting.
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
                    // It was cut short, perhaps.
                    stand.hears = Hears::Nothing;
                }
                vec![Wish::Note]
            }
            Event::Digit(CALL_ME) if !stand.rings && stand.may_hang_up => {
                stand.is_called_back = true;
                vec![Wish::Play(vec![Prompt::of_product("call-back-noted")]), Wish::Note]
            }
            // Somebody is on his way to him otherwise.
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

/// He may hear of it twice.
fn turned(stand: &mut Stand, turn: Turn) -> Vec<Wish> {
    match turn {
        Turn::Offered { number, to, ring } if number == stand.in_vain && !stand.rings => {
            stand.rings = true;
            let dial = Wish::Dial { to, ring: Some(ring), is_asked: false, is_heard: false };
            // No key leads out now: music instead of what says so.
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
        assert_eq!(take(standing(1, None, None)), [Wish::Wake(LOOK)], "the music goes on");
        assert_eq!(take(Event::Turn(offered(0))), [dial()]);
        assert_eq!(take(Event::Turn(offered(0))), [], "it is the same one");
        assert_eq!(take(Unanswered("no_answer")), [Wish::Note]);
        assert_eq!(take(Event::Turn(offered(0))), [], "it is an old one");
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
        assert_eq!(take(Event::Turn(offered(0))), [], "he is leaving");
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
