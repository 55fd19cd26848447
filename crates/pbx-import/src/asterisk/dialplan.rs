//! Reads `extensions.conf` into contexts, and finds the step that Asterisk would run for a number.
//!
//! Nothing is run. [`trace`] follows a call through the steps on paper, [`entries`] does so for each number of a
//! context, and [`translation`] makes the model of the results. An `exten` counts as taken only if a call that is
//! taken passes it.

mod applications;
mod call;
mod destinations;
mod entries;
mod numbering;
mod outbound;
mod trace;
pub(super) mod translation;
mod variables;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use super::conf::{Entry, Section, fields};
use crate::pattern::Pattern;
use crate::report::{Item, Report};

/// One priority of an `exten`.
#[derive(Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Step {
    /// Its `exten`.
    item: Item,
    priority: u32,
    label: String,
    /// As it is written.
    application: String,
    /// They can hold a secret, so the report never quotes them.
    arguments: String,
    place: String,
}

impl Step {
    /// The application for the report, without anything that a damaged line has behind it.
    fn name(&self) -> &str {
        let name = self.application.split(|one: char| !one.is_ascii_alphanumeric()).next();
        name.filter(|name| (1..=40).contains(&name.len())).unwrap_or("The line")
    }
}

#[derive(Default)]
struct Exten {
    item: Item,
    /// The number or the pattern, without a caller.
    name: String,
    pattern: Pattern,
    /// The callers to which `NUMBER/CALLER` limits it.
    caller: Option<Pattern>,
    steps: BTreeMap<u32, Rc<Step>>,
    hint: String,
}

struct Include {
    context: String,
    /// The arguments of `GotoIfTime`. Empty if it always applies.
    times: String,
    /// The line, for the report.
    step: Rc<Step>,
}

#[derive(Default)]
struct Context {
    /// By the name as it is written.
    extens: BTreeMap<String, Exten>,
    /// The keys of the extens with a pattern or a caller, in the order in which Asterisk tries them.
    patterns: Vec<String>,
    includes: Vec<Include>,
}

#[derive(Default)]
pub(super) struct Dialplan {
    contexts: BTreeMap<String, Context>,
    /// By their lower-case name. Those that a step changes are left out.
    globals: BTreeMap<String, String>,
    /// The names that `[globals]` and `Set` give a value, as they are written, by their lower-case form.
    spellings: BTreeMap<String, BTreeSet<String>>,
    /// The number and the context of each mailbox that is left out, as one in another context has its number.
    pub(super) lost_mailboxes: BTreeSet<(String, String)>,
    /// `autofallthrough=no`: after its last step, an `exten` waits for digits.
    waits_at_end: bool,
    /// The context in which the users of `users.conf` get their extens.
    pub(super) users_context: String,
}

/// A place in which Asterisk looks for a number, and the includes with times that lead to it.
struct Scope<'a> {
    name: &'a str,
    context: &'a Context,
    conditions: Vec<&'a Include>,
}

fn pattern_of(name: &str) -> Pattern {
    name.strip_prefix('_').map_or_else(|| Pattern::literal(name), Pattern::new)
}

impl Dialplan {
    pub(super) fn read(sections: &[Section], system: Item, report: &Report) -> Dialplan {
        let mut dialplan = Dialplan { users_context: "default".to_owned(), ..Dialplan::default() };
        let is = |section: &Section, name: &str| section.name.eq_ignore_ascii_case(name);
        for section in sections {
            for entry in section.entries() {
                let is_global = is(section, "globals");
                let name = if is_global {
                    Some(entry.written_key.as_str())
                } else {
                    variables::set_by(&entry.value)
                };
                if let Some(name) = name {
                    dialplan.spellings.entry(name.to_ascii_lowercase()).or_default().insert(name.to_owned());
                }
            }
        }
        for section in sections.iter().filter(|one| is(one, "globals") || is(one, "general")) {
            report.describe(section.item, "dialplan", "");
            report.part_of(section.item, system);
            for Entry { key, value, .. } in section.entries() {
                match key.as_str() {
                    _ if is(section, "globals") => {
                        let value = variables::with_globals(value, &dialplan);
                        dialplan.globals.extend(value.map(|value| (key.clone(), value)));
                    }
                    "autofallthrough" => dialplan.waits_at_end = !crate::model::is_on(value),
                    "userscontext" => value.clone_into(&mut dialplan.users_context),
                    _ => {}
                }
            }
        }
        for section in sections.iter().filter(|one| !is(one, "globals") && !is(one, "general")) {
            // Each of its extens has a line of its own.
            report.exclude(section.item);
            dialplan.add(section, report);
        }
        for entry in sections.iter().flat_map(Section::entries) {
            for rest in entry.value.to_ascii_lowercase().split("global(").skip(1) {
                if let Some((name, _)) = rest.split_once(')').filter(|(_, after)| after.starts_with('=')) {
                    dialplan.globals.remove(name);
                }
            }
        }
        dialplan
    }

    /// Adds the lines of a section to the context of its name.
    pub(super) fn add(&mut self, section: &Section, report: &Report) {
        let mut context = self.contexts.remove(&section.name).unwrap_or_default();
        let (mut name, mut priority) = (String::new(), 0);
        for Entry { key, value, place, .. } in section.entries() {
            let reject = |why: &str| report.reject(report.add("dialplan", format!("{key} ({place})")), why);
            let line = match (key.as_str(), value.split_once(',')) {
                ("exten", Some((written, line))) => {
                    let written = written.trim();
                    name = variables::with_globals(written, self).unwrap_or_else(|| written.to_owned());
                    line
                }
                ("same", _) if !name.is_empty() => value,
                ("include", _) => {
                    let (included, times) = value.split_once([',', '|']).unwrap_or((value, ""));
                    let step = Rc::new(Step { place: place.clone(), ..Step::default() });
                    let (included, times) = (included.trim().to_owned(), times.replace('|', ","));
                    context.includes.push(Include { context: included, times, step });
                    continue;
                }
                ("ignorepat", _) => continue,
                ("switch" | "lswitch" | "eswitch", _) => {
                    reject("It asks a database or another server for extens, which are not taken.");
                    continue;
                }
                _ => {
                    reject("It is no line of a dialplan, so Asterisk ignores it too.");
                    continue;
                }
            };
            let exten = context.extens.entry(name.clone()).or_insert_with(|| {
                Exten::new(&name, report.add("exten", format!("{name}@{} ({place})", section.name)))
            });
            if exten.add(line, place, &mut priority).is_none() {
                reject("It has no valid priority, so Asterisk ignores it too.");
            }
        }
        let mut patterns: Vec<(&String, &Exten)> =
            context.extens.iter().filter(|(key, _)| key.starts_with('_') || key.contains('/')).collect();
        patterns.sort_by_cached_key(|(_, one)| {
            (one.pattern.rank(), one.caller.is_none(), one.caller.as_ref().map(Pattern::rank))
        });
        context.patterns = patterns.into_iter().map(|(key, _)| key.clone()).collect();
        self.contexts.insert(section.name.clone(), context);
    }

    /// A device's `setvar` hides the global variable of that name, so its value depends on the call.
    pub(super) fn forget_variables_of<'a>(&mut self, devices: impl Iterator<Item = &'a Section>) {
        let settings = devices.flat_map(Section::entries);
        for entry in
            settings.filter(|one| ["setvar", "set_var", "endpoint/set_var"].contains(&one.key.as_str()))
        {
            let [name] = fields(&entry.value, '=');
            self.globals.remove(&name.trim_start_matches('_').to_ascii_lowercase());
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.contexts.is_empty()
    }

    pub(super) fn has_context(&self, name: &str) -> bool {
        self.contexts.contains_key(name)
    }

    fn extens(&self) -> impl Iterator<Item = &Exten> {
        self.contexts.values().flat_map(|context| context.extens.values())
    }

    /// A context and all that it includes, in the order in which Asterisk searches them.
    fn scopes(&self, name: &str) -> Vec<Scope<'_>> {
        let (mut scopes, mut seen) = (Vec::new(), BTreeSet::new());
        let mut waiting: Vec<(&str, Vec<&Include>)> = vec![(name, Vec::new())];
        while let Some((name, conditions)) = waiting.pop() {
            let Some((name, context)) = self.contexts.get_key_value(name) else { continue };
            // One context can be included for several ranges of times.
            if !seen.insert((name, conditions.last().map(|include| &include.step.place))) {
                continue;
            }
            for include in context.includes.iter().rev() {
                let own = (!include.times.is_empty()).then_some(include);
                waiting.push((&include.context, conditions.iter().copied().chain(own).collect()));
            }
            scopes.push(Scope { name, context, conditions });
        }
        scopes
    }

    /// The devices in the hint of a number.
    fn hint(&self, context: &str, number: &str) -> Option<&str> {
        let (scopes, wanted) = (self.scopes(context), Pattern::literal(number));
        let mut extens = scopes.iter().flat_map(|scope| scope.context.candidates(number));
        let found = extens.find(|one| !one.hint.is_empty() && one.pattern.covers(&wanted))?;
        Some(&found.hint)
    }
}

impl Context {
    /// The extens that may match a number, in the order in which Asterisk tries them.
    fn candidates<'a>(&'a self, number: &str) -> impl Iterator<Item = &'a Exten> + use<'a> {
        let listed = || self.patterns.iter().filter_map(|key| self.extens.get(key));
        let exact = self.extens.get(number).filter(|one| !one.is_pattern() && one.caller.is_none());
        listed().filter(|one| !one.is_pattern()).chain(exact).chain(listed().filter(|one| one.is_pattern()))
    }

    /// All extens, in the order in which Asterisk tries them.
    fn in_order(&self) -> impl Iterator<Item = &Exten> {
        let literals = self.extens.values().filter(|one| !one.is_pattern());
        literals.chain(self.candidates("").filter(|one| one.is_pattern()))
    }
}

impl Exten {
    fn new(written: &str, item: Item) -> Exten {
        let [name, caller] = fields(written, '/');
        let caller = written.contains('/').then(|| pattern_of(caller));
        Exten { item, name: name.to_owned(), pattern: pattern_of(name), caller, ..Exten::default() }
    }

    fn is_pattern(&self) -> bool {
        self.name.starts_with('_')
    }

    /// Reads `PRIORITY(LABEL),APPLICATION(ARGUMENTS)`. `last` is the priority of the line before.
    fn add(&mut self, line: &str, place: &str, last: &mut u32) -> Option<()> {
        let (priority, action) = line.split_once(',')?;
        let [priority, label] = fields(priority, '(');
        let [base, offset] = fields(priority, '+');
        let base = match base {
            "hint" => {
                let [devices] = fields(action, ',');
                devices.clone_into(&mut self.hint);
                return Some(());
            }
            "n" | "next" => last.checked_add(1)?,
            "s" | "same" => *last,
            number => number.parse().ok()?,
        };
        *last = base.checked_add(if offset.is_empty() { 0 } else { offset.parse().ok()? })?;
        let (application, arguments) = split_action(action);
        let step = Step {
            item: self.item,
            priority: *last,
            label: label.trim_end_matches(')').to_owned(),
            application: application.to_owned(),
            arguments: arguments.to_owned(),
            place: place.to_owned(),
        };
        self.steps.entry(*last).or_insert_with(|| Rc::new(step));
        Some(())
    }
}

/// Splits `Dial(SIP/101,20)`, and the old form `Dial,SIP/101|20`.
fn split_action(action: &str) -> (&str, &str) {
    let action = action.trim();
    match action.split_at_checked(action.find(['(', ',']).unwrap_or(action.len())) {
        Some((name, rest)) if rest.starts_with('(') => {
            let rest = rest.get(1..).unwrap_or_default();
            (name.trim(), rest.rsplit_once(')').map_or(rest, |(arguments, _)| arguments))
        }
        Some((name, rest)) => (name.trim(), rest.get(1..).unwrap_or_default()),
        None => (action, ""),
    }
}

#[cfg(test)]
mod tests;
