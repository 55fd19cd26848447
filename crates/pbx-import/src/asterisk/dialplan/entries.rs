//! Lists all that can be dialled in a context, each with its trace.

use std::collections::BTreeSet;

use super::call::{Call, Leg, Node};
use super::trace::{Trace, Tracer};
use crate::pattern::Pattern;
use crate::report::Item;

/// A pattern of up to this many numbers is traced number by number.
const NUMBERS_MAX: usize = 100;
const NARROWING_MAX: usize = 8;

/// A number, or a pattern whose numbers all go one way.
pub(super) struct Entry {
    /// The `exten` that has brought it up.
    pub(super) item: Item,
    pub(super) context: String,
    pub(super) pattern: Pattern,
    /// Empty for a pattern.
    pub(super) number: String,
    /// A pattern has brought up the number, so it need not lead anywhere.
    pub(super) is_derived: bool,
    /// Earlier entries are parts of its pattern.
    pub(super) is_divided: bool,
    pub(super) node: Node,
    pub(super) passed: BTreeSet<Item>,
}

impl Entry {
    /// Whether it goes straight to a trunk.
    pub(super) fn is_outbound(&self) -> bool {
        self.node.after_prompts().dial().is_some_and(|dial| dial.outbound().is_some())
    }
}

struct Lister<'a, 'b> {
    tracer: &'b mut Tracer<'a>,
    from: &'b Call,
    known: &'b BTreeSet<String>,
    seen: BTreeSet<Pattern>,
    entries: Vec<Entry>,
}

/// In the order in which Asterisk tries them. `known` has the numbers of phones, mailboxes and conferences.
pub(super) fn of(tracer: &mut Tracer<'_>, from: &Call, known: &BTreeSet<String>) -> Vec<Entry> {
    let dialplan = tracer.dialplan;
    let mut lister = Lister { tracer, from, known, seen: BTreeSet::new(), entries: Vec::new() };
    for scope in dialplan.scopes(&from.at.context) {
        for exten in scope.context.in_order().filter(|one| one.steps.contains_key(&1)) {
            let is_for = |callers: &Pattern| from.caller.as_ref().is_some_and(|one| callers.matches(one));
            if exten.pattern.is_dialable() && exten.caller.as_ref().is_none_or(is_for) {
                lister.add(&exten.pattern, (exten.item, scope.name), 0);
            }
        }
    }
    lister.entries
}

impl Lister<'_, '_> {
    fn add(&mut self, pattern: &Pattern, exten: (Item, &str), depth: usize) {
        if depth > NARROWING_MAX || !pattern.is_dialable() || !self.seen.insert(pattern.clone()) {
            return;
        }
        let Trace { node, passed, narrower } = self.tracer.dial(self.from, pattern);
        let (is_spent, before) = (self.tracer.is_spent(), self.entries.len());
        narrower.iter().for_each(|part| self.add(part, exten, depth + 1));
        let mut entry = Entry {
            item: exten.0,
            context: exten.1.to_owned(),
            pattern: pattern.clone(),
            number: pattern.as_literal().unwrap_or_default(),
            is_derived: depth > 0,
            is_divided: false,
            node,
            passed,
        };
        if entry.number.is_empty()
            && !is_spent
            && !entry.is_outbound()
            && entry.node.after_prompts() != &Node::End
        {
            let is_unknown = matches!(entry.node, Node::Unknown(..));
            let numbers = pattern.numbers(NUMBERS_MAX).or_else(|| is_unknown.then(|| self.known_in(pattern)));
            for number in numbers.unwrap_or_default() {
                self.add(&Pattern::literal(&number), exten, depth + 1);
            }
        }
        entry.is_divided = self.entries.len() > before;
        if !entry.is_derived || !self.leads_nowhere(&entry) {
            self.entries.push(entry);
        }
    }

    /// The known numbers that the pattern matches, behind its fixed digits.
    fn known_in(&self, pattern: &Pattern) -> Vec<String> {
        let with_start = |number: &String| {
            let length = if pattern.is_open { 0 } else { pattern.sets.len().checked_sub(number.len())? };
            let start = Pattern { sets: pattern.sets.get(..length)?.to_vec(), is_open: false };
            Some(start.as_literal()? + number).filter(|number| pattern.matches(number))
        };
        self.known.iter().filter_map(with_start).collect()
    }

    /// Whether a number of a pattern has no device, mailbox or conference of its own.
    fn leads_nowhere(&self, entry: &Entry) -> bool {
        match &entry.node {
            _ if entry.number.is_empty() => false,
            Node::Dial(dial) => dial.legs.iter().all(|leg| matches!(leg, Leg::Missing(_))),
            Node::Mailbox(number) => !self.known.contains(number),
            Node::Unknown(..) | Node::End => !self.known.contains(&entry.number),
            _ => false,
        }
    }
}
