//! Call flow simulation (dry run). Runs the real steps against a scripted caller, without a call, media or HTTP
//! requests.

use std::collections::BTreeMap;

use jiff::civil::DateTime;

use crate::graph::Progress;
use crate::prompt::Prompt;
use crate::step::{Answer, Door, Event, Mail, Step, Turn, Wish};

/// The script of a simulated call.
#[derive(Clone, Copy)]
pub struct Caller<'a> {
    /// The time in the tenant's time zone.
    pub at: DateTime,
    /// DTMF input: the caller presses the next key each time that a step waits.
    pub keys: &'a str,
    /// The outcome of dialling these numbers, such as `busy`, or `None` if one of them answers.
    pub unanswered: &'a dyn Fn(&[String]) -> Option<&'static str>,
    /// The outcome that webhooks return. `None` uses the first outcome in the step's `then` other than `failed`.
    pub server: Option<&'a str>,
}

/// One line of the simulation's transcript.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Happening {
    pub step: String,
    /// Human-readable text.
    pub what: String,
    /// The numbers that this action dials.
    pub rung: Vec<String>,
}

/// How the simulation continues after an action.
enum Next {
    Event(Event),
    /// The caller presses the next key. If none is left, the timer expires.
    Waits,
    Over,
}

/// Bounds the simulation, because a call flow can loop until the caller hangs up.
const EVENTS_MAX: usize = 200;

/// Simulates a call through a call flow and returns the transcript.
pub fn rehearse(start: &str, steps: &BTreeMap<String, Step>, caller: &Caller<'_>) -> Vec<Happening> {
    let mut told = Vec::new();
    let Some(mut progress) = Progress::at(steps, start, None) else { return told };
    let (mut keys, mut event) = (caller.keys.chars(), Event::Began);
    for _ in 0..EVENTS_MAX {
        let mut step = progress.step().to_owned();
        let mut next = None;
        for wish in progress.take(steps, event) {
            if let Wish::Enter { outcome, step: entered } = wish {
                told.push(Happening { step, what: format!("ends with {outcome}"), rung: Vec::new() });
                (step, next) = (entered, None);
                continue;
            }
            let rung = if let Wish::Dial { to, .. } = &wish { to.clone() } else { Vec::new() };
            let (what, then) = happens(wish, caller, steps.get(&step));
            told.extend(what.map(|what| Happening { step: step.clone(), what, rung }));
            next = match (then, next) {
                (None, next) => next,
                // The result of a dial takes precedence over a timer that was set after it.
                (Some(Next::Waits), next @ Some(Next::Over | Next::Event(Event::Unanswered(_)))) => next,
                (then, _) => then,
            };
        }
        event = match next {
            Some(Next::Event(event)) => event,
            Some(Next::Over) | None => return told,
            Some(Next::Waits) => match keys.next() {
                Some(key) => {
                    told.push(Happening {
                        step,
                        what: format!("the caller presses {key}"),
                        rung: Vec::new(),
                    });
                    Event::Digit(key)
                }
                None => Event::Woke,
            },
        };
    }
    let step = progress.step().to_owned();
    told.push(Happening {
        step,
        what: "the simulation stops at its event limit".to_owned(),
        rung: Vec::new(),
    });
    told
}

/// Returns the transcript text for an action, and how the simulation continues.
fn happens(wish: Wish, caller: &Caller, step: Option<&Step>) -> (Option<String>, Option<Next>) {
    let event = |event| Some(Next::Event(event));
    match wish {
        Wish::Play(prompts) => (Some(format!("the caller hears {}", names(&prompts))), event(Event::Played)),
        Wish::PlayOn(prompts) => (Some(format!("the caller hears {} in a loop", names(&prompts))), None),
        Wish::PlayMessage(..) => {
            (Some("the caller hears a voicemail message".to_owned()), event(Event::Played))
        }
        Wish::Wake(_) => (None, Some(Next::Waits)),
        Wish::Dial { to, .. } => {
            let ring = format!("{} {}", to.join(", "), if to.len() == 1 { "rings" } else { "ring" });
            match (caller.unanswered)(&to) {
                Some(why) => (Some(ring), event(Event::Unanswered(why))),
                None => (Some(format!("{ring}, and the call is answered")), Some(Next::Over)),
            }
        }
        Wish::Record(extension) => (Some(format!("the caller leaves a voicemail for {extension}")), None),
        Wish::RecordName => (Some("the caller records a name".to_owned()), None),
        Wish::Mail(Mail::Next) => {
            (Some("the mailbox is empty in a simulation".to_owned()), event(Event::Mail(false)))
        }
        Wish::Set(_) => (
            Some("a setting of the caller's extension would change".to_owned()),
            event(Event::IsSet(Some("switched-on"))),
        ),
        Wish::Time => (
            Some(format!("the local time is {}", caller.at.strftime("%a %H:%M"))),
            event(Event::Time(caller.at)),
        ),
        Wish::Question(question) => {
            let returns = step.map(Step::gives).unwrap_or_default();
            let values = returns.iter().map(|name| ((*name).to_owned(), "1".to_owned())).collect();
            let known = step.and_then(|step| step.then.keys().find(|outcome| *outcome != "failed"));
            let outcome = caller.server.or(known.map(String::as_str)).unwrap_or("done").to_owned();
            let what = format!("the webhook {} is assumed to return {outcome:?}", question.url);
            (Some(what), event(Event::Answered(Answer { outcome, values })))
        }
        Wish::Queue(queue) => {
            let ended = (caller.unanswered)(&[]).map(|_| Event::Turn(Turn::Over("timeout".to_owned())));
            let what = format!("the caller waits in the queue {queue}");
            match ended {
                Some(event) => {
                    (Some(format!("{what} until the maximum wait time is reached")), Some(Next::Event(event)))
                }
                None => (Some(format!("{what}, and an agent answers")), Some(Next::Over)),
            }
        }
        Wish::Knock { room, .. } => {
            let open =
                Door::Open { moderates: false, is_first: false, is_muted: false, chimes: true, names: false };
            (Some(format!("the caller asks to join the conference {room}")), event(Event::Door(open)))
        }
        Wish::Sit { .. } => (Some("the caller joins the conference".to_owned()), Some(Next::Over)),
        Wish::Fax(fax) => (Some(format!("a fax is received for {}", fax.of)), event(Event::Faxed(true))),
        Wish::Observe(of) => (Some(format!("the caller monitors the call of {of}")), Some(Next::Over)),
        Wish::End(outcome) => (Some(format!("ends with {outcome}, and the call ends")), Some(Next::Over)),
        Wish::Hush
        | Wish::StopRecording
        | Wish::Mail(Mail::Heard | Mail::Delete)
        | Wish::Note
        | Wish::Order(_)
        | Wish::Rise
        | Wish::Join { .. }
        | Wish::TakeOver(_)
        | Wish::Ask(..)
        | Wish::Say(_)
        | Wish::Keep(..)
        | Wish::Enter { .. } => (None, None),
    }
}

fn names(prompts: &[Prompt]) -> String {
    prompts.iter().map(Prompt::name).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use jiff::civil::date;

    const DESK: &str = r#"{
        "hours": {"schedule": {"open": ["Mon-Fri 09:00-17:00"]}, "then": {"open": "menu", "closed": "message"}},
        "menu": {"menu": {"prompt": "welcome"}, "then": {"1": "sales", "timeout": "message"}},
        "sales": {"dial": {"to": ["101", "102"], "delay": "5s"}, "then": {"no_answer": "message"}},
        "message": {"voicemail": {"of": "101"}}}"#;

    fn walk(flow: &str, start: &str, caller: &Caller<'_>) -> Vec<String> {
        let steps = serde_json::from_str(flow).unwrap();
        let told = rehearse(start, &steps, caller);
        told.into_iter().map(|Happening { step, what, .. }| format!("{step}: {what}")).collect()
    }

    fn caller(keys: &str) -> Caller<'_> {
        Caller { at: date(2026, 12, 24).at(10, 30, 0, 0), keys, unanswered: &|_| None, server: None }
    }

    #[test]
    fn a_caller_is_led_by_the_clock_his_keys_and_who_answers() {
        let told = walk(DESK, "hours", &caller("1"));
        let expected = [
            "hours: the local time is Thu 10:30",
            "hours: ends with open",
            "menu: the caller hears welcome",
            "menu: the caller presses 1",
            "menu: ends with 1",
            "sales: 101 rings, and the call is answered",
        ];
        assert_eq!(told, expected);
        let told = walk(DESK, "hours", &Caller { unanswered: &|_| Some("busy"), ..caller("1") });
        let expected = [
            "sales: 101 rings",
            "sales: 102 rings",
            "sales: ends with busy",
            "message: the caller hears leave-a-message, beep",
            "message: the caller leaves a voicemail for 101",
            "message: the caller hears message-saved",
            "message: ends with done, and the call ends",
        ];
        assert_eq!(told[5..], expected);
        let night = Caller { at: date(2026, 12, 24).at(23, 0, 0, 0), ..caller("") };
        assert_eq!(walk(DESK, "hours", &night)[1], "hours: ends with closed");
    }

    #[test]
    fn a_server_is_not_asked_and_says_what_is_wished() {
        let exams = r#"{
            "number": {"collect": {"prompt": "enter-number", "as": "number"}, "then": {"done": "ask"}},
            "ask": {"http": {"url": "https://exams.example", "sends": ["number"], "returns": ["mark"]}, "then": {"passed": "read"}},
            "read": {"say": {"text": "the-answer-is {mark:number}"}}}"#;
        let told = walk(exams, "number", &caller("42#"));
        assert!(
            told.contains(
                &r#"ask: the webhook https://exams.example is assumed to return "passed""#.to_owned()
            ),
            "{told:?}"
        );
        assert_eq!(told[told.len() - 2], "read: the caller hears the-answer-is, say-1");
    }

    #[test]
    fn who_goes_round_and_round_is_left_there() {
        let circle = r#"{"a": {"play": {"prompt": "welcome"}, "then": {"done": "a"}}}"#;
        let told = walk(circle, "a", &caller(""));
        assert_eq!(
            (told.len(), told.last().unwrap().as_str()),
            (2 * EVENTS_MAX, "a: the simulation stops at its event limit")
        );
    }
}
