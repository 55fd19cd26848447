//! A call on paper: where it is in the dialplan, and the tree of what can happen to it.

use std::collections::BTreeMap;
use std::rc::Rc;

use super::numbering::DIGITS_MAX;
use super::variables::{self, Known, Variables};
use super::{Dialplan, Step};
use crate::asterisk::conf::{fields, is_digits};

const STACK_MAX: usize = 16;

/// The course of a call from one step on.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Node {
    End,
    /// A step that is not translated, and a sentence that says why.
    Unknown(Rc<Step>, String),
    Play(Rc<Step>, String, Box<Node>),
    Dial(Box<Dial>),
    /// A queue with its longest wait, and what follows it.
    Queue(Rc<Step>, String, Option<u32>, Box<Node>),
    Mailbox(String),
    /// The mailbox is empty if the caller enters it, and [`variables::CALLER`] for the caller's own.
    Login(Rc<Step>, String),
    Directory,
    /// `ConfBridge` or `MeetMe`, with its arguments.
    Room(Rc<Step>, Vec<String>),
    /// The arguments of `GotoIfTime`, and what happens inside and outside those times.
    Time(Rc<Step>, String, Box<[Node; 2]>),
    /// Its choices are traced later, because they can lead back to it.
    Menu(Rc<Menu>),
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Dial {
    pub(super) step: Rc<Step>,
    pub(super) legs: Vec<Leg>,
    pub(super) seconds: Option<u32>,
    /// The number that an earlier step has made the caller ID.
    pub(super) caller_id: Option<Known>,
    /// The next steps after no answer, a busy callee, and one that cannot be reached.
    pub(super) after: [Node; 3],
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Leg {
    /// By its name.
    Phone(String),
    /// The `id` of a trunk, and the number that it gets.
    Trunk(String, String),
    /// A SIP device that is not configured, by its name.
    Missing(String),
    /// A channel of another kind, by its technology.
    Other(String),
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Menu {
    pub(super) step: Rc<Step>,
    pub(super) prompt: String,
    pub(super) seconds: u32,
    /// It has no `WaitExten`, so it takes digits only during its prompt.
    pub(super) is_brief: bool,
    /// The call after the menu's last step.
    pub(super) call: Call,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Position {
    pub(super) context: String,
    pub(super) exten: String,
    pub(super) priority: u32,
    /// If it is not empty, it stands for the priority.
    pub(super) label: String,
}

/// Where a subroutine or a macro returns to.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Frame {
    back: Position,
    /// The former values of its arguments and local variables.
    saved: BTreeMap<String, Option<Known>>,
    /// The context of a macro. Empty for a subroutine.
    macro_context: String,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Call {
    pub(super) at: Position,
    /// The caller's number, if an `exten` is limited to it.
    pub(super) caller: Option<String>,
    pub(super) variables: BTreeMap<String, Known>,
    pub(super) stack: Vec<Frame>,
    /// Whether the call is within the times of an include, once that has been asked.
    pub(super) times: BTreeMap<String, bool>,
}

impl Call {
    pub(super) fn new(context: &str, caller: Option<&str>) -> Call {
        let at = Position { context: context.to_owned(), ..Position::default() };
        Call { at, caller: caller.map(str::to_owned), ..Call::default() }
    }

    /// The call at the first step of another `exten` of its context.
    pub(super) fn to(&self, exten: &str) -> Call {
        let (context, exten) = (self.at.context.clone(), exten.to_owned());
        Call { at: Position { context, exten, priority: 1, label: String::new() }, ..self.clone() }
    }

    pub(super) fn expand(&self, text: &str, dialplan: &Dialplan) -> Known {
        let Position { context, exten, .. } = &self.at;
        Variables { dialplan, own: &self.variables, context, exten: Some(exten) }.expand(text)
    }

    /// Goes to `[[CONTEXT,]EXTEN,]PRIORITY`. Leaving the context of a macro ends the macro.
    pub(super) fn go(&mut self, target: &str) -> Result<(), String> {
        let parts = variables::split(target);
        let mut parts = parts.into_iter().rev();
        let priority = parts.next().unwrap_or_default();
        for field in [&mut self.at.exten, &mut self.at.context] {
            parts.next().filter(|part| !part.is_empty()).inspect(|part| (*part).clone_into(field));
        }
        if priority.is_empty() || priority.starts_with(['+', '-']) || !variables::is_fixed(priority) {
            return Err("has no fixed priority".to_owned());
        }
        (self.at.priority, self.at.label) = match priority.parse() {
            Ok(number) if is_digits(priority) => (number, String::new()),
            _ => (0, priority.to_owned()),
        };
        while self.is_in_macro() && self.stack.last().is_some_and(|one| one.macro_context != self.at.context)
        {
            self.pop();
        }
        Ok(())
    }

    pub(super) fn is_in_macro(&self) -> bool {
        self.stack.last().is_some_and(|frame| !frame.macro_context.is_empty())
    }

    /// Enters `[[CONTEXT,]EXTEN,]PRIORITY(ARGUMENTS)`.
    pub(super) fn enter_subroutine(&mut self, target: &str) -> Result<(), String> {
        let (target, arguments) = if target.contains('(') {
            let (target, rest) = target.split_once('(').unwrap_or_default();
            (target, rest.trim_end().strip_suffix(')').unwrap_or(rest))
        } else {
            (target, "")
        };
        self.push(String::new())?;
        // A subroutine does not see the arguments of the one that has called it.
        let former: Vec<String> =
            self.variables.keys().filter(|key| variables::is_argument(key)).cloned().collect();
        former.iter().for_each(|key| self.set_local(key, Ok(String::new())));
        self.set_arguments(&variables::split(arguments));
        self.go(target)
    }

    /// Enters `NAME,ARGUMENTS`.
    pub(super) fn enter_macro(&mut self, arguments: &[&str]) -> Result<(), String> {
        let (name, arguments) = arguments.split_first().ok_or("names no macro")?;
        let context = format!("macro-{name}");
        self.push(context.clone())?;
        self.set_local("macro_exten", Ok(self.at.exten.clone()));
        self.set_local("macro_context", Ok(self.at.context.clone()));
        self.set_arguments(arguments);
        self.at = Position { context, exten: "s".to_owned(), priority: 1, label: String::new() };
        Ok(())
    }

    fn push(&mut self, macro_context: String) -> Result<(), String> {
        self.stack.push(Frame { back: self.at.clone(), saved: BTreeMap::new(), macro_context });
        if self.stack.len() > STACK_MAX { Err("is nested too deeply".to_owned()) } else { Ok(()) }
    }

    fn set_arguments(&mut self, arguments: &[&str]) {
        for (value, number) in arguments.iter().zip(1..) {
            self.set_local(&format!("arg{number}"), Ok((*value).to_owned()));
        }
    }

    pub(super) fn set_local(&mut self, key: &str, value: Known) {
        let former = self.variables.insert(key.to_owned(), value);
        if let Some(frame) = self.stack.last_mut() {
            frame.saved.entry(key.to_owned()).or_insert(former);
        }
    }

    /// Ends a subroutine or a macro, and says where it was called.
    pub(super) fn pop(&mut self) -> Option<Position> {
        let frame = self.stack.pop()?;
        for (key, former) in frame.saved {
            match former {
                Some(value) => self.variables.insert(key, value),
                None => self.variables.remove(&key),
            };
        }
        Some(frame.back)
    }
}

/// The SIP devices by their lower-case names. A trunk is also there by its host.
#[derive(Default)]
pub(super) struct Devices {
    pub(super) phones: BTreeMap<String, String>,
    pub(super) trunks: BTreeMap<String, String>,
}

impl Devices {
    /// Reads `SIP/NAME`, `SIP/TRUNK/NUMBER`, `SIP/NUMBER@TRUNK` and `PJSIP/TRUNK/sip:NUMBER@HOST`.
    pub(super) fn leg(&self, device: &str) -> Leg {
        let [technology, first, second] = fields(device, '/');
        if !["sip", "pjsip"].contains(&technology.to_ascii_lowercase().as_str()) {
            return Leg::Other(technology.chars().take_while(char::is_ascii_alphanumeric).take(20).collect());
        }
        let [user] = fields(second.trim_start_matches("sip:"), '@');
        let (number, name) = first.rsplit_once('@').unwrap_or((user, first));
        let key = name.to_ascii_lowercase();
        match (self.phones.get(&key), self.trunks.get(&key)) {
            (Some(phone), _) if number.is_empty() || number == name => Leg::Phone(phone.clone()),
            (None, Some(trunk)) if !number.is_empty() => Leg::Trunk(trunk.clone(), number.to_owned()),
            (None, None) => Leg::Missing(name.to_owned()),
            _ => Leg::Other(technology.to_owned()),
        }
    }
}

impl Dial {
    /// Whether both ring equally long, and go on in the same way.
    pub(super) fn ends_like(&self, other: &Dial) -> bool {
        self.seconds == other.seconds
            && self.after.iter().zip(&other.after).all(|(own, other)| own.is_like(other))
    }

    /// The trunk and the number, if it calls nothing else.
    pub(super) fn outbound(&self) -> Option<(&String, &String)> {
        if let [Leg::Trunk(trunk, number)] = self.legs.as_slice() { Some((trunk, number)) } else { None }
    }
}

impl Node {
    /// The node behind the prompts with which it starts.
    pub(super) fn after_prompts(&self) -> &Node {
        if let Node::Play(_, _, next) = self { next.after_prompts() } else { self }
    }

    /// Whether both do the same, wherever their steps are written.
    pub(super) fn is_like(&self, other: &Node) -> bool {
        match (self, other) {
            (Node::Play(_, own, next), Node::Play(_, prompt, then)) => own == prompt && next.is_like(then),
            (Node::Dial(own), Node::Dial(other)) => own.legs == other.legs && own.ends_like(other),
            _ => self == other,
        }
    }

    /// Whether one of its branches sends a trunk a short number, such as an emergency number.
    pub(super) fn sends_short_number(&self) -> bool {
        let is_short = |leg: &Leg| matches!(leg, Leg::Trunk(_, number) if number.len() <= DIGITS_MAX);
        match self {
            Node::Play(_, _, next) | Node::Queue(.., next) => next.sends_short_number(),
            Node::Time(.., branches) => branches.iter().any(Node::sends_short_number),
            Node::Dial(dial) => {
                dial.legs.iter().any(is_short) || dial.after.iter().any(Node::sends_short_number)
            }
            _ => false,
        }
    }

    /// The `Dial` with which it starts.
    pub(super) fn dial(&self) -> Option<&Dial> {
        if let Node::Dial(dial) = self { Some(dial) } else { None }
    }
}
