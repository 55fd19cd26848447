//! Follows a call through the dialplan on paper, into each branch that the time or the result of a `Dial` opens.

use std::collections::BTreeSet;
use std::rc::Rc;

use super::call::{Call, Devices, Node};
use super::variables::{self, is_fixed};
use super::{Dialplan, Exten, Include, Step};
use crate::pattern::Pattern;
use crate::report::{Item, Report};

/// The steps of one call in all its branches, and of all calls.
const STEPS_MAX: usize = 5_000;
const ALL_STEPS_MAX: usize = 1_000_000;
const STEPS_PER_PHONE: usize = 500;
pub(super) const DEPTH_MAX: usize = 24;

/// The result of following one call.
pub(super) struct Trace {
    pub(super) node: Node,
    /// The extens that it has passed.
    pub(super) passed: BTreeSet<Item>,
    /// The parts of the dialled pattern that go elsewhere.
    pub(super) narrower: Vec<Pattern>,
}

pub(super) struct Tracer<'a> {
    pub(super) dialplan: &'a Dialplan,
    pub(super) devices: Devices,
    pub(super) report: &'a Report,
    dialled: Pattern,
    /// The context in which the call has started.
    origin: String,
    passed: BTreeSet<Item>,
    narrower: Vec<Pattern>,
    steps: usize,
    all_steps: usize,
    depth: usize,
}

pub(super) enum Found<'a> {
    Step(Rc<Step>),
    /// The result depends on the times of this include.
    Times(&'a Include),
    Nothing,
}

pub(super) fn unknown(step: &Rc<Step>, why: &str) -> Node {
    Node::Unknown(step.clone(), format!("{} at {} {why}.", step.name(), step.place))
}

impl<'a> Tracer<'a> {
    pub(super) fn new(dialplan: &'a Dialplan, devices: Devices, report: &'a Report) -> Tracer<'a> {
        let (dialled, origin, passed, narrower) = Default::default();
        Tracer {
            dialplan,
            devices,
            report,
            dialled,
            origin,
            passed,
            narrower,
            steps: 0,
            all_steps: 0,
            depth: 0,
        }
    }

    /// Follows a call to all numbers of a pattern.
    pub(super) fn dial(&mut self, from: &Call, dialled: &Pattern) -> Trace {
        self.dialled = dialled.clone();
        self.resume(from.to(&variables::symbols(dialled)))
    }

    pub(super) fn resume(&mut self, call: Call) -> Trace {
        (self.steps, self.origin) = (0, call.at.context.clone());
        let mut node = self.follow(call);
        if self.is_spent() {
            let why = "Its calls take too many steps and branches to follow.";
            node = Node::Unknown(Rc::default(), why.to_owned());
        }
        Trace { node, passed: std::mem::take(&mut self.passed), narrower: std::mem::take(&mut self.narrower) }
    }

    pub(super) fn has_step(&mut self, call: &Call) -> bool {
        !matches!(self.find(call), Found::Nothing)
    }

    pub(super) fn is_spent(&self) -> bool {
        self.steps > STEPS_MAX || self.all_steps > ALL_STEPS_MAX + STEPS_PER_PHONE * self.devices.phones.len()
    }

    pub(super) fn follow(&mut self, call: Call) -> Node {
        self.depth += 1;
        let node = self.follow_steps(call);
        self.depth -= 1;
        node
    }

    fn follow_steps(&mut self, mut call: Call) -> Node {
        let (mut seen, mut last) = (BTreeSet::new(), None::<Rc<Step>>);
        loop {
            (self.steps, self.all_steps) = (self.steps + 1, self.all_steps + 1);
            if self.is_spent() {
                return Node::End;
            }
            let step = match self.find(&call) {
                Found::Step(step) => step,
                Found::Times(include) => {
                    let branches = [true, false].map(|holds| {
                        let mut call = call.clone();
                        call.times.insert(include.times.clone(), holds);
                        call
                    });
                    let node = self.branch(&include.step, &include.times, branches);
                    return node.unwrap_or_else(|why| unknown(&include.step, &why));
                }
                Found::Nothing if call.is_in_macro() && call.at.priority > 1 => {
                    call.at = call.pop().unwrap_or_default();
                    continue;
                }
                Found::Nothing => match last.filter(|_| call.at.priority <= 1) {
                    Some(jump) => return unknown(&jump, "leads to an exten that the files lack"),
                    None => return Node::End,
                },
            };
            self.passed.insert(step.item);
            if self.depth > DEPTH_MAX || !seen.insert(call.clone()) {
                return unknown(&step, "is part of a loop");
            }
            (call.at.priority, call.at.label) = (step.priority.saturating_add(1), String::new());
            match self.run(&step, &step.application, &step.arguments, &mut call) {
                Ok(None) => last = Some(step),
                Ok(Some(node)) => return node,
                Err(why) => return unknown(&step, &why),
            }
        }
    }

    /// Each priority is looked up on its own, so a pattern can continue what a number has begun.
    pub(super) fn find(&mut self, call: &Call) -> Found<'a> {
        let (at, dialplan) = (&call.at, self.dialplan);
        let rewrite = variables::rewrite(&self.dialled, &at.exten).filter(|_| !is_fixed(&at.exten));
        let wanted = match &rewrite {
            Some((strip, prepend)) => {
                let kept = self.dialled.sets.iter().skip(*strip).copied();
                let sets = Pattern::literal(prepend).sets.into_iter().chain(kept).collect();
                Pattern { sets, is_open: self.dialled.is_open }
            }
            None if is_fixed(&at.exten) => Pattern::literal(&at.exten),
            None => return Found::Nothing,
        };
        // The caller of the tracer goes through the extens of the first context itself.
        let is_first = at.context == self.origin && rewrite == Some((0, String::new()));
        for scope in dialplan.scopes(&at.context) {
            if scope.conditions.iter().any(|include| call.times.get(&include.times) == Some(&false)) {
                continue;
            }
            let extens: Vec<&Exten> = match rewrite {
                Some(_) if !is_first => scope.context.in_order().collect(),
                _ => scope.context.candidates(&at.exten).collect(),
            };
            for exten in extens {
                let is_for = |callers: &Pattern| call.caller.as_ref().is_some_and(|one| callers.matches(one));
                let step = match at.label.as_str() {
                    "" => exten.steps.get(&at.priority),
                    label => exten.steps.values().find(|step| step.label == label),
                };
                let Some(step) = step.filter(|_| exten.caller.as_ref().is_none_or(is_for)) else { continue };
                if exten.pattern.covers(&wanted) {
                    let open = scope.conditions.iter().find(|one| !call.times.contains_key(&one.times));
                    return open.map_or_else(|| Found::Step(step.clone()), |include| Found::Times(include));
                }
                let part = exten.pattern.and(&wanted).zip(rewrite.as_ref()).filter(|_| !is_first);
                if let Some((part, (strip, prepend))) = part {
                    let stripped = self.dialled.sets.iter().take(*strip).copied();
                    let sets = stripped.chain(part.sets.into_iter().skip(prepend.len())).collect();
                    self.narrower.push(Pattern { sets, is_open: part.is_open });
                }
            }
        }
        Found::Nothing
    }

    pub(super) fn branch(&mut self, step: &Rc<Step>, times: &str, calls: [Call; 2]) -> Result<Node, String> {
        if super::destinations::periods(times).is_none() || self.depth > DEPTH_MAX {
            return Err("has times that cannot be read".to_owned());
        }
        Ok(Node::Time(step.clone(), times.to_owned(), Box::new(calls.map(|call| self.follow(call)))))
    }
}
