//! Counts the steps that Tandem has accepted, and the pairs of them that have met in one tenant's month.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use super::model::Model;
use super::scenario::{Step, Verb};
use super::shell::commands::GENERATED;

/// A step this close to its tenant's month's end counts as being at it.
const NEAR_MS: u64 = 10_000;

/// The actions and commands that a set of years has exercised.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Coverage {
    /// How often each verb was accepted: in all, near a month's end, and at version 4.
    counts: BTreeMap<Verb, [u64; 3]>,
    pairs: BTreeSet<(Verb, Verb)>,
    commands: BTreeSet<&'static str>,
    /// The end of each tenant's latest month in the running year, and its verbs.
    months: BTreeMap<String, (u64, BTreeSet<Verb>)>,
}

/// The verbs that act on an existing tenant. The list of verbs has them last.
fn of_tenants() -> impl Iterator<Item = Verb> + Clone {
    Verb::ALL.iter().copied().filter(|verb| *verb > Verb::Delete)
}

impl Coverage {
    pub(super) fn note_step(&mut self, step: &Step, model: &Model) {
        let end = model.month_end_of(&step.subject);
        let is_near = end.is_some_and(|end| end.abs_diff(model.now) <= NEAR_MS);
        self.add(step.verb, [1, is_near.into(), model.is_version_4.into()]);
        let Some(end) = end else { return };
        let (known, verbs) = self.months.entry(step.subject.clone()).or_default();
        if std::mem::replace(known, end) != end {
            verbs.clear();
        }
        self.pairs.extend(verbs.iter().map(|earlier| (*earlier, step.verb)));
        verbs.insert(step.verb);
    }

    pub(super) fn note_commands(&mut self, commands: &BTreeSet<&'static str>) {
        self.commands.extend(commands);
    }

    fn add(&mut self, verb: Verb, more: [u64; 3]) {
        self.counts.entry(verb).or_default().iter_mut().zip(more).for_each(|(count, more)| *count += more);
    }

    pub fn merge(&mut self, other: &Coverage) {
        other.counts.iter().for_each(|(verb, counts)| self.add(*verb, *counts));
        self.pairs.extend(&other.pairs);
        self.note_commands(&other.commands);
    }

    /// How many steps were accepted, apart from `at`.
    pub fn steps(&self) -> u64 {
        self.counts.values().map(|[all, ..]| all).sum()
    }

    /// The verbs and the commands about money that Tandem has never accepted.
    pub fn unused(&self) -> Vec<&'static str> {
        let verbs = Verb::ALL.iter().filter(|verb| **verb != Verb::At && !self.counts.contains_key(verb));
        let commands = GENERATED.iter().copied().filter(|name| !self.commands.contains(name));
        verbs.map(|verb| verb.word()).chain(commands).collect()
    }

    /// The verbs that were never accepted within seconds of a month's end.
    pub fn never_at_a_months_end(&self) -> Vec<&'static str> {
        let is_missing = |verb: &Verb| self.counts.get(verb).is_none_or(|[_, near, _]| *near == 0);
        of_tenants().filter(is_missing).map(Verb::word).collect()
    }

    /// How many ordered pairs of verbs have met, and how many there are.
    pub fn pairs(&self) -> (usize, usize) {
        let all = of_tenants().flat_map(|first| of_tenants().map(move |second| (first, second)));
        (all.clone().filter(|pair| self.pairs.contains(pair)).count(), all.count())
    }
}

impl fmt::Display for Coverage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{:14} {:>9} {:>12} {:>10}", "step", "accepted", "month's end", "version 4")?;
        for (verb, [all, near, older]) in &self.counts {
            writeln!(f, "{:14} {all:9} {near:12} {older:10}", verb.word())?;
        }
        let (met, all) = self.pairs();
        write!(f, "{met} of {all} ordered pairs of steps have met in one tenant's month")
    }
}
