//! Makes outbound rules of the entries that go to a trunk, each for the phones of its context.

use std::collections::BTreeSet;
use std::rc::Rc;

use tandem_state::numbers::barring::RULES_MAX;

use super::call::{Dial, Node};
use super::entries::Entry;
use super::numbering::DIGITS_MAX;
use super::translation::Translation;
use super::variables::{self, Known};
use crate::asterisk::conf::is_digits;
use crate::model::DialRule;

impl Translation<'_> {
    /// Bars those of `all` internal numbers that a context's entries lack.
    pub(super) fn bar_internal_numbers(
        &mut self,
        entries: &[Entry],
        all: &BTreeSet<String>,
        users: &BTreeSet<String>,
    ) {
        let known: BTreeSet<&String> =
            entries.iter().filter(|one| one.node != Node::End).map(|one| &one.number).collect();
        let (open, lacking): (Vec<&String>, Vec<&String>) =
            all.iter().partition(|number| known.contains(number));
        // The other half is for PSTN numbers.
        let most = RULES_MAX / 2;
        let rules: Vec<String> = if lacking.len() <= most {
            lacking.iter().map(|number| format!("deny {number}")).collect()
        } else {
            open.iter()
                .take(most)
                .map(|number| format!("permit {number}"))
                .chain(["deny X!".to_owned()])
                .collect()
        };
        for extension in self.pbx.extensions.iter_mut().filter(|one| users.contains(&one.number)) {
            extension.internal_barring.clone_from(&rules);
            if lacking.len().min(open.len()) > most {
                let how = format!(
                    "Its `call_barring` permits only {most} of its internal numbers. Use patterns there."
                );
                self.report.approximate(extension.item, how);
            }
        }
    }

    /// An entry that does not go to a trunk bars its numbers, because it hides the later ones.
    pub(super) fn add_rules(&mut self, entries: &[Entry], users: BTreeSet<String>) {
        let (users, mut caller_ids) = (Rc::new(users), BTreeSet::new());
        for entry in entries {
            let (pattern, only) = (entry.pattern.text(), Some(users.clone()));
            let mut rule = DialRule { pattern, only, bars: true, ..DialRule::default() };
            let dial = entry.node.after_prompts().dial().filter(|_| entry.is_outbound());
            let number = dial.and_then(Dial::outbound).map(|(_, number)| number);
            match dial.zip(number.and_then(|number| variables::rewrite(&entry.pattern, number))) {
                Some((dial, (strip, prepend))) if !self.is_own_number(&entry.number) => {
                    let trunks = self.trunks(entry, dial);
                    rule = DialRule { item: entry.item, strip, prepend, trunks, bars: false, ..rule };
                    self.adopt(&entry.passed, entry.item);
                    // An emergency call has a rule of its own for the caller ID.
                    if entry.number.is_empty() {
                        caller_ids.insert((dial.caller_id.clone(), entry.item));
                    }
                }
                None if dial.is_some() => self.explain(
                    entry.item,
                    "The trunk gets more than the end of the number behind fixed digits.",
                ),
                _ if !entry.pattern.is_open && entry.pattern.sets.len() <= DIGITS_MAX => continue,
                _ if entry.node == Node::End => self.explain(
                    entry.item,
                    "It only ends the call. The extensions' `call_barring` keeps its PSTN numbers barred.",
                ),
                _ => {}
            }
            self.pbx.dial_rules.push(rule);
        }
        let distinct: BTreeSet<&Option<Known>> = caller_ids.iter().map(|(number, _)| number).collect();
        match Vec::from_iter(distinct).as_slice() {
            [Some(Ok(number))] if is_digits(number.trim_start_matches('+')) => {
                let extensions = self.pbx.extensions.iter_mut().filter(|one| users.contains(&one.number));
                extensions.for_each(|extension| number.clone_into(&mut extension.caller_id));
            }
            _ => {
                for (_, item) in caller_ids.iter().filter(|(number, _)| number.is_some()) {
                    let how = "The caller ID that it sets is not taken. Set the extensions' `caller_id`.";
                    self.report.approximate(*item, how);
                }
            }
        }
    }

    /// The trunk of a `Dial`, and those that get the same number if it fails.
    fn trunks(&self, entry: &Entry, first: &Dial) -> Vec<String> {
        let (mut trunks, mut next) = (Vec::new(), Some(first));
        let mut is_plain = entry.node.dial().is_some();
        let is_same = |dial: &&Dial| dial.outbound().map(|one| one.1) == first.outbound().map(|one| one.1);
        while let Some(dial) = next {
            trunks
                .extend(dial.outbound().map(|(trunk, _)| trunk.clone()).filter(|one| !trunks.contains(one)));
            let [.., unreachable] = &dial.after;
            next = unreachable.dial().filter(is_same);
            is_plain &=
                dial.after.iter().all(|node| *node == Node::End || node.dial().filter(is_same).is_some());
        }
        if !is_plain {
            self.report
                .approximate(entry.item, "Its steps before and after the call to the trunk are not taken.");
        }
        trunks
    }
}
