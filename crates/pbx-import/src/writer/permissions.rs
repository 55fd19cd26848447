//! Gives each extension only the number classes that its outbound routes reached.
//!
//! A source allows what its patterns match. Tandem allows whole classes, whatever its rules match. So each class is
//! probed with numbers from all over it, and with one of each pattern.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use tandem_state::NumberClass;

use super::Writer;
use super::numbers::{Plan, sent};
use crate::model::{DialRule, Extension};
use crate::pattern::Pattern;
use crate::table::LOST;

/// The beginnings of numbers from each zone of the world, and of a satellite network.
const ABROAD: [&str; 11] =
    ["+1212", "+2711", "+331", "+3491", "+4420", "+4930", "+5511", "+612", "+7495", "+813", "+8816"];
/// The lengths that a probe can have, with its `+`. The first stands for it in the report.
const LENGTHS: [usize; 7] = [13, 12, 11, 14, 10, 15, 9];

struct Rule<'a> {
    own: &'a DialRule,
    pattern: Pattern,
    /// Digits that it strips.
    stripped: String,
}

impl Rule<'_> {
    fn new(own: &DialRule) -> Rule<'_> {
        let pattern = Pattern::new(&own.pattern);
        Rule { own, stripped: pattern.sample().chars().take(own.strip).collect(), pattern }
    }
}

/// Numbers that differ only in their length. A pattern reaches the probe if it reaches any.
struct Probe {
    numbers: Vec<String>,
    class: NumberClass,
}

/// The number classes of some extensions.
#[derive(Default)]
struct Permission {
    /// `null` for all classes.
    allow: Value,
    /// The classes that are barred although a part of them was not.
    narrowed: Vec<&'static str>,
    /// A domestic number that only Tandem lets them call.
    gained: Option<String>,
}

fn lengths(start: &str) -> impl Iterator<Item = String> {
    LENGTHS.into_iter().map(move |length| format!("{start:5<length$}"))
}

impl Plan<'_> {
    fn probes(&self, rules: &[Rule<'_>], country: &str) -> Vec<Probe> {
        let starts = (10..100).map(|digits| format!("+{country}{digits}0")).chain(ABROAD.map(str::to_owned));
        let is_possible = |number: &String| match number.strip_prefix("+1") {
            Some(national) => national.len() == 10 && !national.starts_with(['0', '1']),
            None => true,
        };
        let mut all: BTreeSet<Vec<String>> =
            starts.map(|start| lengths(&start).filter(is_possible).collect()).collect();
        for pattern in rules.iter().map(|rule| &rule.pattern).collect::<BTreeSet<&Pattern>>() {
            let sample = pattern.sample();
            let dialled = if pattern.is_open { lengths(&sample).collect() } else { vec![sample] };
            let number = |dialled: &String| {
                let rule = rules.iter().find(|rule| !rule.own.bars && rule.pattern.matches(dialled))?;
                self.public(&sent(rule.own, dialled)?)
            };
            all.insert(dialled.iter().filter_map(number).filter(is_possible).collect());
        }
        let probe = |numbers: Vec<String>| {
            Some(Probe { class: NumberClass::of(numbers.first()?, None, country), numbers })
        };
        all.into_iter().filter_map(probe).collect()
    }

    /// Whether some digits made the rules call this E.164 number. With `obeys_bars`, the first match decides.
    fn reaches(&self, rules: &[&Rule<'_>], number: &str, obeys_bars: bool) -> bool {
        let Some(plan) = &self.rules else { return false };
        let digits = number.trim_start_matches('+');
        let national = digits.strip_prefix(&plan.country);
        let mut forms = vec![number.to_owned(), digits.to_owned(), format!("{}{digits}", plan.international)];
        forms
            .extend(national.into_iter().flat_map(|own| [format!("{}{own}", plan.national), own.to_owned()]));
        let calls = |Rule { own, pattern, stripped }: &Rule<'_>, form: &String| {
            let rest = form.strip_prefix(&own.prepend)?;
            let length = stripped.len() + rest.len();
            let fits = length == pattern.sets.len() || pattern.is_open;
            let dialled = fits
                .then(|| [stripped.as_str(), rest].concat())
                .filter(|dialled| pattern.matches(dialled))?;
            // A carrier reads digits without a prefix as a foreign number only if its routes strip that prefix.
            let has_prefix =
                stripped.ends_with(&plan.international) || stripped.ends_with('+') || rest.is_empty();
            let first =
                rules.iter().find(|one| (obeys_bars || !one.own.bars) && one.pattern.matches(&dialled))?.own;
            let is_open = !first.bars && (form != digits || national.is_some() || has_prefix);
            Some(is_open && self.public(&sent(first, &dialled)?)? == number)
        };
        let mut open = rules.iter().filter(|rule| !rule.own.bars);
        open.any(|rule| forms.iter().any(|form| calls(rule, form) == Some(true)))
    }

    fn reached(&self, rules: &[&Rule<'_>], probes: &[Probe], obeys_bars: bool) -> Vec<bool> {
        let reached = |probe: &Probe| probe.numbers.iter().any(|one| self.reaches(rules, one, obeys_bars));
        probes.iter().map(reached).collect()
    }
}

/// `own` says which probes these extensions reached, and `widest` which of them any route did.
fn permission(probes: &[Probe], own: &[bool], widest: &[bool]) -> Permission {
    let of = |class| probes.iter().zip(own).zip(widest).filter(move |((probe, _), _)| probe.class == class);
    let [(some_domestic, all_domestic), (some_abroad, all_abroad)] =
        [NumberClass::Domestic, NumberClass::International]
            .map(|class| (of(class).any(|((_, own), _)| *own), of(class).all(|((_, own), _)| *own)));
    // To bar the class for a gap that all phones share would leave the office without its calls.
    let domestic = some_domestic && of(NumberClass::Domestic).all(|((_, own), widest)| own == widest);
    let abroad = some_abroad && all_abroad;
    let classes = [("domestic", domestic), ("mobile", domestic), ("international", abroad)];
    let classes: Vec<&str> = classes.into_iter().filter(|(_, is_in)| *is_in).map(|(name, _)| name).collect();
    let narrowed = [("domestic", some_domestic && !domestic), ("international", some_abroad && !abroad)];
    let gap = of(NumberClass::Domestic).find(|((_, own), _)| !**own).filter(|_| domestic && !all_domestic);
    Permission {
        allow: if own.iter().all(|is_reached| *is_reached) { Value::Null } else { json!(classes) },
        narrowed: narrowed.into_iter().filter(|(_, is_in)| *is_in).map(|(name, _)| name).collect(),
        gained: gap.and_then(|((probe, _), _)| probe.numbers.first().cloned()),
    }
}

impl<'a> Writer<'a> {
    /// The `allow` of each extension. A source without outbound routes says nothing about it.
    pub(super) fn permissions(&mut self) -> BTreeMap<&'a str, Value> {
        let pbx = self.pbx;
        let rules: Vec<Rule<'_>> = pbx.dial_rules.iter().map(Rule::new).collect();
        let mut groups: BTreeMap<Vec<bool>, Vec<&Extension>> = BTreeMap::new();
        let mut all = BTreeMap::new();
        for extension in &pbx.extensions {
            if extension.no_pstn {
                all.insert(extension.number.as_str(), json!([]));
            } else if !rules.is_empty() {
                let applies =
                    |rule: &DialRule| rule.only.as_ref().is_none_or(|only| only.contains(&extension.number));
                groups.entry(pbx.dial_rules.iter().map(applies).collect()).or_default().push(extension);
            }
        }
        if self.plan.rules.is_none() {
            // Without a country no number has a class, so only those who could use every route keep their calls.
            let limited = groups.iter().filter(|(applies, _)| {
                pbx.dial_rules.iter().zip(applies.iter()).any(|(rule, applies)| rule.bars == *applies)
            });
            for extension in limited.flat_map(|(_, extensions)| extensions) {
                self.note(
                    extension.item,
                    "Its routes are restricted, so without --country it calls no PSTN number.",
                );
                all.insert(extension.number.as_str(), json!([]));
            }
            return all;
        }
        let probes = if groups.is_empty() { Vec::new() } else { self.plan.probes(&rules, &pbx.country) };
        let own = |applies: &Vec<bool>| {
            let own = rules.iter().zip(applies).filter(|(_, applies)| **applies).map(|(rule, _)| rule);
            self.plan.reached(&own.collect::<Vec<_>>(), &probes, true)
        };
        let reached: Vec<Vec<bool>> = groups.keys().map(own).collect();
        // A route that nobody may use, such as one with a PIN, is a restriction on purpose too.
        let unused = rules.iter().filter(|rule| rule.own.only.as_ref().is_some_and(|only| only.is_empty()));
        let mut widest = self.plan.reached(&unused.collect::<Vec<_>>(), &probes, false);
        reached.iter().for_each(|own| widest.iter_mut().zip(own).for_each(|(any, own)| *any |= own));
        let mut barred = 0;
        for (extensions, own) in groups.values().zip(&reached) {
            let Permission { allow, narrowed, gained } = permission(&probes, own, &widest);
            if let Some(number) = gained {
                let how = format!(
                    "{LOST}: phones can call the domestic numbers that no route took, such as {number}."
                );
                self.note(pbx.item, how);
            }
            barred += if narrowed.is_empty() && allow != json!([]) { 0 } else { extensions.len() };
            for extension in extensions {
                for class in &narrowed {
                    let how =
                        format!("It could call only some {class} numbers, so its `allow` bars them all.");
                    self.note(extension.item, how);
                }
                all.insert(extension.number.as_str(), allow.clone());
            }
        }
        if barred > 0 {
            self.warn(&format!(
                "extensions whose `allow` bars all PSTN calls, or more than before: {barred}"
            ));
        }
        all
    }
}
