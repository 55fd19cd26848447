//! Applies each application of the dialplan to a call that is being traced.

use std::rc::Rc;

use super::call::{Call, Dial, Leg, Menu, Node};
use super::trace::{DEPTH_MAX, Found, Tracer, unknown};
use super::variables::{self, CALLER, is_fixed};
use super::{Step, split_action};
use crate::asterisk::conf::fields;
use crate::asterisk::peers::caller_id;

/// Asterisk's default for `TIMEOUT(response)`.
const RESPONSE_SECONDS: u32 = 10;
/// Dialplans pause this long after `Answer`, so that the audio is through.
const USUAL_PAUSE_SECONDS: u32 = 2;
/// The applications that change nothing about where a call goes or what is kept of it.
const WITHOUT_EFFECT: &str = "noop verbose log answer ringing progress proceeding wait dumpchan";
/// The applications that do something beside the call, which goes on.
const BESIDE: &str = "mixmonitor monitor stopmixmonitor system trysystem userevent celgenuserevent queuelog \
    sipaddheader sipremoveheader sipdtmfmode setmusiconhold playtones stopplaytones nocdr resetcdr forkcdr sendtext";
/// The options of `Dial` and `Queue` that allow transfers, parking and the like, which Tandem has for all calls.
const USUAL_OPTIONS: &str = "tTkKhHxXwWrR";

/// `None` if the call goes on with its next step. An error ends a sentence about the step.
type Outcome = Result<Option<Node>, String>;

fn is_listed(list: &str, name: &str) -> bool {
    list.split(' ').any(|one| one == name)
}

fn seconds(text: &str) -> Result<Option<u32>, String> {
    let [whole] = fields(text, '.');
    let parsed = if whole.is_empty() { Ok(0) } else { whole.parse() };
    parsed.map(|seconds| Some(seconds).filter(|one| *one > 0)).map_err(|_| "has no valid timeout".to_owned())
}

impl Tracer<'_> {
    fn note(&self, step: &Step, what: &str) {
        self.report.approximate(step.item, format!("{what} at {} is not taken.", step.place));
    }

    pub(super) fn run(
        &mut self,
        step: &Rc<Step>,
        application: &str,
        written: &str,
        call: &mut Call,
    ) -> Outcome {
        let name = application.to_ascii_lowercase();
        if written.to_ascii_lowercase().contains("${device_state(") && !is_listed(WITHOUT_EFFECT, &name) {
            self.note(step, "What happens to a phone that is not idle");
        }
        match name.as_str() {
            "hangup" | "busy" | "congestion" => return Ok(Some(Node::End)),
            "set" => return self.set(step, written, call).map(|()| None),
            "execif" => return self.run_if(step, written, call),
            "return" | "macroexit" => {
                call.variables.remove("gosub_retval");
                call.at = call.pop().ok_or("is outside a subroutine")?;
                return Ok(None);
            }
            "wait" => {
                let pause = call.expand(written, self.dialplan).and_then(|text| seconds(&text));
                if !pause.is_ok_and(|seconds| seconds <= Some(USUAL_PAUSE_SECONDS)) {
                    self.note(step, "The pause");
                }
                return Ok(None);
            }
            _ if is_listed(WITHOUT_EFFECT, &name) => return Ok(None),
            _ if is_listed(BESIDE, &name) => {
                self.note(step, application);
                return Ok(None);
            }
            _ => {}
        }
        let text = call.expand(written, self.dialplan);
        let text = || text.as_deref().map_err(String::clone);
        match name.as_str() {
            "goto" => call.go(text()?).map(|()| None),
            "gosub" => call.enter_subroutine(text()?).map(|()| None),
            "macro" => call.enter_macro(&variables::split(text()?)).map(|()| None),
            "gotoif" | "gosubif" => {
                let (condition, targets) = choice(text()?)?;
                match targets.into_iter().nth(usize::from(!variables::is_true(condition)?)) {
                    None | Some("") => Ok(None),
                    Some(target) if name == "gotoif" => call.go(target).map(|()| None),
                    Some(target) => call.enter_subroutine(target).map(|()| None),
                }
            }
            "gotoiftime" => {
                let (times, targets) = choice(text()?)?;
                let [inside, outside] = targets.map(|target| {
                    let mut call = call.clone();
                    if target.is_empty() { Ok(call) } else { call.go(target).map(|()| call) }
                });
                self.branch(step, &times.replace('|', ","), [inside?, outside?]).map(Some)
            }
            "dial" => self.ring(step, &variables::split(text()?), call).map(Some),
            "background" | "waitexten" => self.menu(step, call).map(Some),
            "playback" | "queue" | "voicemail" | "voicemailmain" | "confbridge" | "meetme" | "directory" => {
                self.destination(step, &name, text()?, call).map(Some)
            }
            _ => Err("is not translated".to_owned()),
        }
    }

    fn run_if(&mut self, step: &Rc<Step>, written: &str, call: &mut Call) -> Outcome {
        let text = call.expand(written, self.dialplan)?;
        let (condition, actions) = choice(&text)?;
        let action = actions.into_iter().nth(usize::from(!variables::is_true(condition)?));
        match split_action(action.unwrap_or_default()) {
            ("", _) => Ok(None),
            (name, _)
                if ["execif", "background", "waitexten"].contains(&name.to_ascii_lowercase().as_str()) =>
            {
                Err("is not translated".to_owned())
            }
            (name, arguments) => self.run(step, name, arguments, call),
        }
    }

    fn set(&mut self, step: &Step, written: &str, call: &mut Call) -> Result<(), String> {
        let (name, value) = written.split_once('=').ok_or("has no value")?;
        let name = call.expand(name, self.dialplan)?.trim().trim_start_matches('_').to_ascii_lowercase();
        let value = call.expand(value, self.dialplan);
        match split_action(&name) {
            (_, "") | ("timeout", "response" | "digit") => _ = call.variables.insert(name.clone(), value),
            ("local", name) => call.set_local(name, value),
            ("callerid", "num" | "number" | "all") => {
                let is_all = name.ends_with("(all)");
                if is_all {
                    self.note(step, "The caller's name");
                }
                let number = value.map(|text| if is_all { caller_id(&text).1.to_owned() } else { text });
                call.variables.insert("callerid(num)".to_owned(), number);
            }
            ("global" | "db" | "device_state", _) => return Err("stores a state for later calls".to_owned()),
            (function, _) => {
                let function: String = function.chars().take(40).collect();
                self.note(step, &format!("Setting {}", function.to_ascii_uppercase()));
            }
        }
        Ok(())
    }

    fn note_options(&self, step: &Step, options: &str) {
        let outside = options.split('(').map(|part| part.rsplit(')').next().unwrap_or_default());
        let letters = outside.flat_map(str::chars).filter(char::is_ascii_alphabetic);
        for letter in letters.filter(|letter| !USUAL_OPTIONS.contains(*letter)) {
            self.note(step, &format!("The option {letter}"));
        }
    }

    fn ring(&mut self, step: &Rc<Step>, arguments: &[&str], call: &Call) -> Result<Node, String> {
        let argument = |nth: usize| arguments.get(nth).copied().unwrap_or_default();
        let mut legs = Vec::new();
        for device in argument(0).split('&').map(str::trim).filter(|device| !device.is_empty()) {
            match fields(device, '/') {
                [technology, target] if technology.eq_ignore_ascii_case("local") => {
                    legs.extend(self.local(step, target, call)?);
                }
                _ => legs.push(self.devices.leg(device)),
            }
        }
        if legs.iter().any(|leg| matches!(leg, Leg::Missing(name) if !is_fixed(name))) {
            return Err("calls no device that is configured".to_owned());
        }
        self.note_options(step, argument(2));
        let seconds = seconds(argument(1))?;
        let mut after = |status: &str| {
            let mut call = call.clone();
            call.variables.insert("dialstatus".to_owned(), Ok(status.to_owned()));
            self.follow(call)
        };
        let no_answer = if seconds.is_some() { after("NOANSWER") } else { Node::End };
        let after = [no_answer, after("BUSY"), after("CHANUNAVAIL")];
        let caller_id =
            call.variables.get("callerid(num)").filter(|own| own.as_deref() != Ok(CALLER)).cloned();
        Ok(Node::Dial(Box::new(Dial { step: step.clone(), legs, seconds, caller_id, after })))
    }

    /// The legs of `Local/NUMBER@CONTEXT`, if that starts with a `Dial`.
    fn local(&mut self, step: &Step, target: &str, call: &Call) -> Result<Vec<Leg>, String> {
        let (number, context) = target.split_once('@').unwrap_or((target, "default"));
        let node = self.follow(Call::new(context, call.caller.as_deref()).to(number));
        let Node::Dial(dial) = node else {
            return Err("calls a Local channel that does more than dial".into());
        };
        if dial.seconds.is_some() || dial.after.iter().any(|next| *next != Node::End) {
            self.note(step, "What a Local channel does after its Dial");
        }
        Ok(dial.legs)
    }

    fn destination(&mut self, step: &Rc<Step>, name: &str, text: &str, call: &Call) -> Result<Node, String> {
        let arguments = variables::split(text);
        let argument = |nth: usize| arguments.get(nth).copied().unwrap_or_default();
        let ([first, _], step) = (fields(argument(0), '&'), step.clone());
        let [mailbox, context] = fields(first, '@');
        // Before version 1.4, the options stood before the number.
        let number = mailbox.trim_start_matches(['u', 'b', 's']);
        let mailbox =
            if number.starts_with(|one: char| one.is_ascii_alphabetic()) { mailbox } else { number };
        let own = (mailbox.to_owned(), if context.is_empty() { "default" } else { context }.to_owned());
        if name.starts_with("voicemail") && self.dialplan.lost_mailboxes.contains(&own) {
            return Err("names a mailbox whose number another voicemail context has too".to_owned());
        }
        if !is_fixed(text) && (name, mailbox) != ("voicemailmain", CALLER) {
            return Err("has arguments that depend on the call".to_owned());
        }
        Ok(match name {
            "playback" => with_prompts(&step, argument(0).split('&'), self.follow(call.clone())),
            "queue" => {
                self.note_options(&step, argument(1));
                if arguments.iter().enumerate().any(|(nth, one)| ![0, 1, 4].contains(&nth) && !one.is_empty())
                {
                    self.note(&step, "Each argument but the queue and its timeout");
                }
                Node::Queue(
                    step,
                    first.to_owned(),
                    seconds(argument(4))?,
                    Box::new(self.follow(call.clone())),
                )
            }
            "voicemail" if mailbox.is_empty() => return Err("asks the caller for a mailbox".to_owned()),
            "voicemail" => {
                if argument(0).contains('&') {
                    self.note(&step, "The copy for further mailboxes");
                }
                Node::Mailbox(mailbox.to_owned())
            }
            "voicemailmain" => Node::Login(step, mailbox.to_owned()),
            "directory" => {
                self.report.approximate(step.item, "Dial-by-name offers all listed extensions.");
                Node::Directory
            }
            _ if first.is_empty() => return Err("asks the caller for a conference".to_owned()),
            _ => Node::Room(step, arguments.iter().map(|one| (*one).to_owned()).collect()),
        })
    }

    /// Reads a run of `Background` steps, and the `WaitExten` that ends it.
    fn menu(&mut self, first: &Rc<Step>, call: &mut Call) -> Result<Node, String> {
        if !call.stack.is_empty() {
            return Err("is in a subroutine or a macro".to_owned());
        }
        let (mut step, mut prompts, mut wait) = (first.clone(), Vec::new(), None);
        let is_menu = |step: &Step| is_listed("background waitexten", &step.application.to_ascii_lowercase());
        loop {
            let text = call.expand(&step.arguments, self.dialplan)?;
            let arguments = variables::split(&text);
            let argument = |nth: usize| arguments.get(nth).copied().unwrap_or_default();
            if !is_fixed(&text) || !argument(3).is_empty() {
                return Err("takes its prompt or its choices from elsewhere".to_owned());
            }
            if step.application.eq_ignore_ascii_case("waitexten") {
                wait = Some(seconds(argument(0))?);
                break;
            }
            prompts.extend(argument(0).split('&').filter(|one| !is_silence(one)).map(str::to_owned));
            match self.find(call) {
                Found::Step(next) if is_menu(&next) && next.priority < u32::MAX => step = next,
                Found::Nothing if self.dialplan.waits_at_end => {
                    wait = Some(None);
                    break;
                }
                _ => break,
            }
            call.at.priority = step.priority + 1;
        }
        let response =
            call.variables.get("timeout(response)").and_then(|one| one.as_ref().ok()?.parse().ok());
        let seconds = wait.map_or(1, |own| own.or(response).unwrap_or(RESPONSE_SECONDS));
        let prompt = prompts.pop().unwrap_or_default();
        if !prompts.is_empty() {
            let how = format!("A key interrupts only the last prompt at {}.", first.place);
            self.report.approximate(first.item, how);
        }
        call.variables.remove("dialstatus");
        let menu =
            Menu { step: first.clone(), prompt, seconds, is_brief: wait.is_none(), call: call.clone() };
        Ok(with_prompts(first, prompts.iter().map(String::as_str), Node::Menu(Rc::new(menu))))
    }
}

fn is_silence(prompt: &str) -> bool {
    prompt.is_empty() || prompt.starts_with("silence/")
}

fn with_prompts<'p>(step: &Rc<Step>, prompts: impl Iterator<Item = &'p str>, next: Node) -> Node {
    let prompts: Vec<&str> = prompts.filter(|one| !is_silence(one)).collect();
    if prompts.len() > DEPTH_MAX {
        return unknown(step, "has too many prompts");
    }
    prompts
        .into_iter()
        .rfold(next, |next, prompt| Node::Play(step.clone(), prompt.to_owned(), Box::new(next)))
}

/// Splits `CONDITION?IF TRUE:IF FALSE`.
fn choice(text: &str) -> Result<(&str, [&str; 2]), String> {
    let (condition, targets) = text.split_once('?').ok_or("has no `?`")?;
    let mut depth = 0;
    let targets = targets
        .split_once(|one| {
            depth += i32::from(one == '(') - i32::from(one == ')');
            one == ':' && depth == 0
        })
        .unwrap_or((targets, ""));
    Ok((condition, [targets.0.trim(), targets.1.trim()]))
}
