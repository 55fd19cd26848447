//! Call flow simulation (dry run). Runs the real steps against a scripted caller, without a call, media or HTTP
//! requests.

use std::collections::BTreeMap;

use jiff::civil::DateTime;

use crate::graph::Progress;
use crate::prompt::Prompt;
use crate::step::{
    Action, AdmissionResult, Event, MailboxAction, MailboxRequest, QueueDecision, Step, WebhookReply,
};
use crate::step::{ExtensionSearch, SearchResult};
use crate::step::{ROTA_TARGET, RingTurn, Setting, TurnRequest, WantedTurn};
use crate::{Fact, Lookup, Message, QueueExits, QueueStatus, message};

/// The outcome of dialling these numbers in this step, such as `busy`, or `None` if one of them answers. A queue dials
/// no number.
pub type Unanswered<'a> = &'a dyn Fn(&[String], &Progress) -> Option<&'static str>;

/// The script of a simulated call.
#[derive(Clone, Copy)]
pub struct SimulatedCaller<'a> {
    /// The time in the tenant's time zone.
    pub at: DateTime,
    /// DTMF input: the caller presses the next key each time that a step waits.
    pub keys: &'a str,
    pub unanswered: Unanswered<'a>,
    /// The members of a ring group that ring next.
    pub ring_group: &'a dyn Fn(&TurnRequest) -> RingTurn,
    /// Searches the tenant's extensions.
    pub extensions: &'a dyn Fn(ExtensionSearch) -> SearchResult,
    /// The outcome that webhooks return. `None` uses the first outcome in the step's `then` other than `failed`.
    pub webhook_outcome: Option<&'a str>,
    /// Answers the questions about night modes, holidays and the caller's number.
    pub look_up: &'a dyn Fn(&Lookup) -> Fact,
}

/// One line of the simulation's transcript.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TranscriptLine {
    pub step: String,
    pub text: Message,
    /// The numbers or the named target that this action dials.
    pub dialled: Vec<String>,
    /// The members that a ring group passes over.
    pub logged_out: Vec<String>,
    /// Where the call is once the action has begun.
    pub progress: Progress,
}

/// How the simulation continues after an action.
enum Next {
    Event(Event),
    /// The caller presses the next key. If none is left, the timer expires.
    AwaitInput,
    End,
}

/// Bounds the simulation, because a call flow can loop until the caller hangs up.
const EVENTS_MAX: usize = 200;

/// Simulates a call through a call flow and returns the transcript.
pub fn simulate(
    start: &str,
    steps: &BTreeMap<String, Step>,
    caller: &SimulatedCaller<'_>,
) -> Vec<TranscriptLine> {
    let mut transcript = Vec::new();
    let Some(mut progress) = Progress::at(steps, start, None) else { return transcript };
    let (mut keys, mut event) = (caller.keys.chars(), Event::Started);
    for _ in 0..EVENTS_MAX {
        let mut step = progress.step().to_owned();
        let mut next = None;
        let actions = progress.handle_event(steps, event);
        let line = |step, text, dialled| TranscriptLine {
            step,
            text,
            dialled,
            logged_out: Vec::new(),
            progress: progress.clone(),
        };
        for action in actions {
            if let Action::Enter { outcome, step: entered } = action {
                transcript.push(line(step, message!(step_ends(outcome), "ends with {outcome}"), Vec::new()));
                (step, next) = (entered, None);
                continue;
            }
            let (dialled, logged_out) = match &action {
                Action::Dial { to, .. } => (to.clone(), Vec::new()),
                Action::NoteMembers { logged_out, .. } => (Vec::new(), logged_out.clone()),
                _ => (Vec::new(), Vec::new()),
            };
            let (what, then) = simulate_action(action, caller, steps.get(&step), &progress);
            transcript
                .extend(what.map(|text| TranscriptLine { logged_out, ..line(step.clone(), text, dialled) }));
            next = match (then, next) {
                (None, next) => next,
                // The result of a dial takes precedence over a timer that was set after it.
                (Some(Next::AwaitInput), next @ Some(Next::End | Next::Event(Event::Unanswered(_)))) => next,
                (then, _) => then,
            };
        }
        event = match next {
            Some(Next::Event(event)) => event,
            Some(Next::End) | None => return transcript,
            Some(Next::AwaitInput) => match keys.next() {
                Some(key) => {
                    transcript.push(line(
                        step,
                        message!(presses(digit = key), "the caller presses {key}"),
                        Vec::new(),
                    ));
                    Event::Digit(key)
                }
                None => Event::TimerExpired,
            },
        };
    }
    let (step, text) =
        (progress.step().to_owned(), message!(event_limit, "the simulation stops at its event limit"));
    transcript.push(TranscriptLine { step, text, dialled: Vec::new(), logged_out: Vec::new(), progress });
    transcript
}

/// Returns the transcript text for an action, and how the simulation continues.
fn simulate_action(
    action: Action,
    caller: &SimulatedCaller,
    step: Option<&Step>,
    progress: &Progress,
) -> (Option<Message>, Option<Next>) {
    let event = |event| Some(Next::Event(event));
    match action {
        Action::Play(prompts) => (
            Some(message!(hears(prompts = names(&prompts)), "the caller hears {}", prompts.join(", "))),
            event(Event::Played),
        ),
        Action::PlayLoop(prompts) => (
            Some(message!(
                hears(prompts = names(&prompts)),
                "the caller hears {} in a loop",
                prompts.join(", ")
            )),
            None,
        ),
        Action::PlayMessage(..) => {
            (Some(message!(hears_voicemail, "the caller hears a voicemail message")), event(Event::Played))
        }
        Action::SetTimer(_) => (None, Some(Next::AwaitInput)),
        Action::FindExtension(search) => {
            let result = (caller.extensions)(search);
            let by_name =
                result.entry.as_ref().filter(|_| matches!(result.search, ExtensionSearch::Name { .. }));
            let what = by_name.map(|entry| {
                message!(
                    directory_finds(extension = entry.number),
                    "the directory finds extension {}",
                    entry.number
                )
            });
            (what, event(Event::ExtensionSearched(Box::new(result))))
        }
        Action::RequestTurn(request) => {
            let is_first = request.cursor.passed == 0 && request.wanted == WantedTurn::Next;
            let what = is_first.then(|| match request.group.strip_prefix(ROTA_TARGET) {
                Some(rota) => message!(reaches_rota(rota), "the call reaches the rota {rota}"),
                None => {
                    message!(reaches_group(group = request.group), "the call reaches the ring group {group}")
                }
            });
            (what, event(Event::RingTurn(Box::new((caller.ring_group)(&request)))))
        }
        Action::NoteMembers { logged_out, .. } => (
            (!logged_out.is_empty())
                .then(|| message!(logged_out(members = logged_out), "logged out: {}", logged_out.join(", "))),
            None,
        ),
        Action::Overflow { group, .. } => {
            let what = match group.strip_prefix(ROTA_TARGET) {
                Some(rota) => message!(rota_overflows(rota), "nobody answers, so the rota {rota} overflows"),
                None => message!(overflows(group), "no member answers, so the ring group {group} overflows"),
            };
            (Some(what), None)
        }
        Action::Dial { to, .. } => {
            if let Some(target) = named_target(&to) {
                return (Some(target), Some(Next::End));
            }
            match (caller.unanswered)(&to, progress) {
                Some(why) => (Some(ringing_text(&to, false)), event(Event::Unanswered(why))),
                None => (Some(ringing_text(&to, true)), Some(Next::End)),
            }
        }
        Action::Record(extension) => (
            Some(message!(
                leaves_voicemail(mailbox = extension),
                "the caller leaves a voicemail for {extension}"
            )),
            None,
        ),
        Action::RecordName => (Some(message!(records_name, "the caller records a name")), None),
        Action::Mailbox(MailboxAction::Ask(MailboxRequest::LogIn { mailbox, .. })) => (
            Some(message!(pin_assumed, "the PIN is assumed to be right")),
            event(Event::MailboxReply(Some(mailbox))),
        ),
        Action::Mailbox(MailboxAction::Ask(_)) => (None, event(Event::MailboxReply(None))),
        Action::Mailbox(MailboxAction::Open(_) | MailboxAction::Next) => (
            Some(message!(mailbox_empty, "the mailbox is empty in a simulation")),
            event(Event::NextMessage(false)),
        ),
        Action::ChangeSetting(
            Setting::Forward { to: value, .. }
            | Setting::SpeedDial { to: value, .. }
            | Setting::WakeUp(value)
            | Setting::Sit(value),
        ) if value.is_empty() => (
            Some(message!(setting_changes, "a setting of the caller's extension would be cancelled")),
            event(Event::SettingChanged(Some("switched-off"))),
        ),
        Action::ChangeSetting(_) => (
            Some(message!(setting_changes, "a setting of the caller's extension would change")),
            event(Event::SettingChanged(Some("switched-on"))),
        ),
        Action::GetLocalTime => (
            Some(message!(
                local_time(time = caller.at.strftime("%H:%M").to_string()),
                "the local time is {}",
                caller.at.strftime("%a %H:%M")
            )),
            event(Event::LocalTime(caller.at)),
        ),
        Action::LookUp(lookup) => {
            let fact = (caller.look_up)(&lookup);
            (Some(fact.describe()), event(Event::Fact(fact)))
        }
        Action::SendWebhook(request) => {
            let returns = step.map(Step::sets_variables).unwrap_or_default();
            let values = returns.iter().map(|name| ((*name).to_owned(), "1".to_owned())).collect();
            let known = step.and_then(|step| step.then.keys().find(|outcome| *outcome != "failed"));
            let outcome = caller.webhook_outcome.or(known.map(String::as_str)).unwrap_or("done").to_owned();
            let what = message!(
                webhook_assumed(url = request.url, outcome),
                "the webhook {} is assumed to return {outcome:?}",
                request.url
            );
            (Some(what), event(Event::WebhookReply(WebhookReply { outcome, values })))
        }
        Action::QueryQueue(queue) => simulate_queue(&queue, caller, step, progress),
        Action::LeaveQueue { queue, .. } => {
            (Some(message!(leaves_queue(queue), "the caller leaves the queue {queue}")), None)
        }
        Action::RequestAdmission { conference, .. } => {
            let open = AdmissionResult::Admitted {
                is_moderator: false,
                is_first: false,
                is_muted: false,
                chimes: true,
                records_name: false,
            };
            (
                Some(message!(
                    asks_to_join(conference),
                    "the caller asks to join the conference {conference}"
                )),
                event(Event::Admission(open)),
            )
        }
        Action::Speak(utterance) => (
            Some(message!(hears_speech(words = utterance.text), "the caller hears \"{}\"", utterance.text)),
            event(Event::Played),
        ),
        Action::JoinConference { .. } => {
            (Some(message!(joins_conference, "the caller joins the conference")), Some(Next::End))
        }
        Action::Fax(fax) => (
            Some(message!(receives_fax(extension = fax.of), "a fax is received for {}", fax.of)),
            event(Event::FaxFinished(true)),
        ),
        Action::Stream(stream) => {
            let (what, update) = crate::step::simulate_stream(&stream, caller.webhook_outcome);
            (Some(what), event(Event::Stream(update)))
        }
        Action::FindMonitorTarget(of) => (
            Some(message!(monitors(extension = of), "the caller monitors the call of {of}")),
            Some(Next::End),
        ),
        Action::End(outcome) => {
            (Some(message!(call_ends(outcome), "ends with {outcome}, and the call ends")), Some(Next::End))
        }
        Action::StopPlayback
        | Action::StopRinging
        | Action::CancelDial
        | Action::StopRecording
        | Action::Mailbox(_)
        | Action::Checkpoint
        | Action::ControlConference(_)
        | Action::LeaveConference
        | Action::Monitor { .. }
        | Action::ReplaceLeg(_)
        | Action::StreamDigit(_)
        | Action::PrepareWebhook(..)
        | Action::Say(_)
        | Action::PrepareSpeech(_)
        | Action::SetVariable(..)
        | Action::Enter { .. } => (None, None),
    }
}

/// The transcript's text for these numbers ringing.
pub fn ringing_text(numbers: &[String], is_answered: bool) -> Message {
    let answer = if is_answered { ", and the call is answered" } else { "" };
    match numbers {
        [] => message!(nobody_rings, "nobody rings"),
        [one] => message!(rings(numbers), "{one} rings{answer}"),
        _ => message!(rings(numbers), "{} ring{answer}", numbers.join(", ")),
    }
}

/// The end of the text about a queue in which the caller is served.
pub const AGENT_ANSWERS: &str = ", and an agent answers";

fn waiting_text(queue: &str, end: &str) -> Message {
    message!(waits_in_queue(queue), "the caller waits in the queue {queue}{end}")
}

fn simulate_queue(
    queue: &str,
    caller: &SimulatedCaller,
    step: Option<&Step>,
    progress: &Progress,
) -> (Option<Message>, Option<Next>) {
    let (fact, mut status) = ((caller.look_up)(&Lookup::Queue(queue.to_owned())), QueueStatus::default());
    if let Fact::Queue { exits, is_full, is_unstaffed } = fact.clone() {
        status.decision = is_full.then(|| QueueDecision::Ended(QueueExits::FULL.to_owned()));
        (status.exits, status.is_unstaffed) = (exits, is_unstaffed);
    }
    let may_leave = step.is_some_and(|step| status.exits.leads_on(QueueExits::UNSTAFFED, &step.then));
    let text = if status.decision.is_some() || (status.is_unstaffed && may_leave) {
        fact.describe().with("queue", &queue).between("", &format!(" at the queue {queue}"))
    } else if (caller.unanswered)(&[], progress).is_some() {
        status.decision = Some(QueueDecision::Ended(QueueExits::TIMEOUT.to_owned()));
        waiting_text(queue, " until the maximum wait time is reached")
    } else {
        return (Some(waiting_text(queue, AGENT_ANSWERS)), Some(Next::End));
    };
    (Some(text), Some(Next::Event(Event::QueueStatus(status))))
}

/// Describes a target such as `queue:support`, at which no phone rings. `None` for numbers.
fn named_target(to: &[String]) -> Option<Message> {
    let (kind, name) = to.first()?.split_once(':')?;
    continuing_text(kind, name)
}

/// The transcript's text for a call that goes on in a resource. `kind` is as in a target such as `queue:support`.
pub fn continuing_text(kind: &str, name: &str) -> Option<Message> {
    let noun = match kind {
        "flow" => "call flow",
        "queue" => "queue",
        "ring_group" => "ring group",
        "rota" => "rota",
        "room" => "conference",
        "voicemail" => "mailbox",
        _ => return None,
    };
    Some(message!(continues_in(kind, name), "the call continues in the {noun} {name}"))
}

fn names(prompts: &[Prompt]) -> Vec<String> {
    prompts.iter().map(|prompt| prompt.name().to_string()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use jiff::civil::date;

    const FRONT_DESK: &str = r#"{
        "hours": {"schedule": {"open": ["Mon-Fri 09:00-17:00"]}, "then": {"open": "menu", "closed": "message"}},
        "menu": {"menu": {"prompt": "welcome"}, "then": {"1": "sales", "timeout": "message"}},
        "sales": {"dial": {"to": ["101", "102"], "delay": "5s"}, "then": {"no_answer": "message"}},
        "message": {"voicemail": {"of": "101"}}}"#;

    fn walk(flow: &str, start: &str, caller: &SimulatedCaller<'_>) -> Vec<String> {
        let steps = serde_json::from_str(flow).unwrap();
        let transcript = simulate(start, &steps, caller);
        transcript.into_iter().map(|TranscriptLine { step, text, .. }| format!("{step}: {text}")).collect()
    }

    fn caller(keys: &str) -> SimulatedCaller<'_> {
        SimulatedCaller {
            at: date(2026, 12, 24).at(10, 30, 0, 0),
            keys,
            unanswered: &|_, _| None,
            ring_group: &|_| RingTurn::default(),
            extensions: &SearchResult::nothing,
            webhook_outcome: None,
            look_up: &Lookup::default_fact,
        }
    }

    #[test]
    fn the_time_dtmf_and_dial_results_route_the_caller() {
        let transcript = walk(FRONT_DESK, "hours", &caller("1"));
        let expected = [
            "hours: the local time is Thu 10:30",
            "hours: ends with open",
            "menu: the caller hears welcome",
            "menu: the caller presses 1",
            "menu: ends with 1",
            "sales: 101 rings, and the call is answered",
        ];
        assert_eq!(transcript, expected);
        let transcript =
            walk(FRONT_DESK, "hours", &SimulatedCaller { unanswered: &|_, _| Some("busy"), ..caller("1") });
        let expected = [
            "sales: 101 rings",
            "sales: 102 rings",
            "sales: ends with busy",
            "message: the caller hears leave-a-message, beep",
            "message: the caller leaves a voicemail for 101",
            "message: the caller hears message-saved",
            "message: ends with done, and the call ends",
        ];
        assert_eq!(transcript[5..], expected);
        let night = SimulatedCaller { at: date(2026, 12, 24).at(23, 0, 0, 0), ..caller("") };
        assert_eq!(walk(FRONT_DESK, "hours", &night)[1], "hours: ends with closed");
    }

    #[test]
    fn a_webhook_is_not_called_and_returns_the_scripted_outcome() {
        let exams = r#"{
            "number": {"collect": {"prompt": "enter-number", "as": "number"}, "then": {"done": "ask"}},
            "ask": {"http": {"url": "https://exams.example", "sends": ["number"], "returns": ["mark"]},
                "then": {"passed": "read"}},
            "read": {"say": {"text": "the-answer-is {mark:number}"}}}"#;
        let transcript = walk(exams, "number", &caller("42#"));
        assert!(
            transcript.contains(
                &r#"ask: the webhook https://exams.example is assumed to return "passed""#.to_owned()
            ),
            "{transcript:?}"
        );
        assert_eq!(transcript[transcript.len() - 2], "read: the caller hears the-answer-is, say-1");
    }

    #[test]
    fn an_endless_loop_stops_at_the_event_limit() {
        let endless = r#"{"a": {"play": {"prompt": "welcome"}, "then": {"done": "a"}}}"#;
        let transcript = walk(endless, "a", &caller(""));
        assert_eq!(
            (transcript.len(), transcript.last().unwrap().as_str()),
            (2 * EVENTS_MAX, "a: the simulation stops at its event limit")
        );
    }
}
