//! Turns the tree of a traced call into ring groups, time conditions, IVRs and announcements.

use std::collections::BTreeMap;
use std::rc::Rc;

use super::call::{self, Dial, Leg, Node};
use super::numbering::DIGITS_MAX;
use super::translation::Translation;
use super::variables::{CALLER, is_fixed};
use super::{Step, entries};
use crate::asterisk::conf::{fields, is_digits};
use crate::asterisk::rooms;
use crate::model::{Action, Audio, Group, Hours, Member, Menu, Period, Route, Target};
use crate::report::Item;

/// Tandem's longest ring time, for a `Dial` without a timeout.
const RING_MAX: u32 = 600;
/// A counter in a variable makes another menu of each round.
const MENUS_MAX: usize = 1_000;

/// Reads `TIMES,WEEKDAYS,DAYS,MONTHS`.
pub(super) fn periods(times: &str) -> Option<Vec<Period>> {
    crate::freepbx::hours::periods(&fields::<4>(times, ',').join("|"))
}

impl Translation<'_> {
    /// `name` says how the call has got here, and names the routes that are new.
    pub(super) fn target(&mut self, node: &Node, name: &str) -> Target {
        if let Some(known) = self.targets.get(node) {
            return known.clone();
        }
        let target = match node {
            Node::End => Target::None,
            Node::Unknown(step, why) => {
                self.explain(step.item, why);
                Target::Unknown(format!("{} at {}", step.name(), step.place))
            }
            Node::Mailbox(number) => Target::Mailbox(number.clone()),
            Node::Login(step, number) if number == CALLER => {
                self.report.approximate(step.item, "It asks for the number of the mailbox.");
                Target::MailboxLogin(String::new())
            }
            Node::Login(_, number) => Target::MailboxLogin(number.clone()),
            Node::Directory => Target::Directory,
            Node::Play(step, prompt, next) => {
                let action = Action::Play { prompt: self.prompt(prompt), then: self.target(next, name) };
                self.add_route(step, ("announcement", "announcement"), name, action)
            }
            Node::Time(step, times, branches) => self.hours(step, times, branches, name),
            Node::Dial(dial) => self.extension(dial).unwrap_or_else(|| self.group(dial, name)),
            Node::Queue(step, queue, seconds, next) => self.queue(step, queue, *seconds, next),
            Node::Room(step, arguments) => self.room(step, arguments),
            Node::Menu(menu) => self.reserve_menu(menu),
        };
        self.targets.insert(node.clone(), target.clone());
        target
    }

    /// `kind` is the report's word, and the start of the route's `id`.
    pub(super) fn add_route(
        &mut self,
        step: &Step,
        kind: (&str, &str),
        name: &str,
        action: Action,
    ) -> Target {
        let first = format!("{}-{name}", kind.1);
        let count = self.ids.entry(first.clone()).or_default();
        *count += 1;
        let id = if *count == 1 { first } else { format!("{first}.{count}") };
        let item = self.report.add(kind.0, format!("{name} ({})", step.place));
        self.report.depends_on(step.item, item);
        self.pbx.routes.push(Route {
            item,
            id: id.clone(),
            name: name.to_owned(),
            numbers: Vec::new(),
            action,
        });
        Target::Route(id)
    }

    pub(super) fn route(&mut self, target: &Target) -> Option<&mut Route> {
        let Target::Route(id) = target else { return None };
        self.pbx.routes.iter_mut().rfind(|route| route.id == *id)
    }

    /// Adds a prompt, and returns its name.
    fn prompt(&mut self, written: &str) -> String {
        let name = written.rsplit_once("/sounds/").map_or(written, |(_, name)| name).trim_start_matches('/');
        if !name.is_empty() && !self.pbx.prompts.iter().any(|known| known.name == name) {
            let (item, audio) = (self.report.add("prompt", name), self.sounds.find(name, "en"));
            self.pbx.prompts.push(Audio { item, name: name.to_owned(), audio });
        }
        name.to_owned()
    }

    /// A run of `GotoIfTime` steps is one time condition.
    fn hours(&mut self, step: &Step, times: &str, branches: &[Node; 2], name: &str) -> Target {
        let (mut cases, mut next) = (Vec::new(), (step, times, branches));
        let otherwise = loop {
            let (step, times, [inside, outside]) = next;
            let [_, _, _, _, zone] = fields(times, ',');
            if !zone.is_empty() {
                let how =
                    format!("The times at {} are in the tenant's time zone, and not in {zone}.", step.place);
                self.report.approximate(step.item, how);
            }
            cases.push((periods(times).unwrap_or_default(), self.target(inside, name)));
            match outside {
                Node::Time(step, times, branches) => next = (step, times, branches),
                _ => break self.target(outside, name),
            }
        };
        self.add_route(step, ("time condition", "hours"), name, Action::Hours(Hours { cases, otherwise }))
    }

    /// The numbers that a `Dial` rings. The others are reported.
    pub(super) fn members(&mut self, dial: &Dial) -> Vec<String> {
        let (Step { item, place, .. }, mut members) = (&*dial.step, Vec::new());
        let note = |how: String| self.report.approximate(*item, how);
        for leg in &dial.legs {
            match leg {
                Leg::Phone(name) if self.numbers.contains_key(name) => {
                    members.extend(self.numbers.get(name).filter(|one| !members.contains(*one)).cloned());
                }
                Leg::Trunk(_, number) if number.len() > DIGITS_MAX && is_fixed(number) => {
                    if self.pbx.trunks.len() > 1 {
                        note(format!("The outbound rules choose the trunk for the Dial at {place}."));
                    }
                    self.pbx.carrier_numbers.insert(number.clone());
                    members.push(number.clone());
                }
                Leg::Trunk(..) => note(format!("The Dial at {place} sends no phone number to a trunk.")),
                Leg::Phone(_) | Leg::Missing(_) => {
                    note(format!("A device of the Dial at {place} is not taken."))
                }
                Leg::Other(kind) => note(format!("The {kind} channel of the Dial at {place} is not taken.")),
            }
        }
        if dial.caller_id.is_some() {
            note(format!("The caller ID that is set for the Dial at {place} is not taken."));
        }
        members
    }

    /// A `Dial` that is the same as a call to one number.
    fn extension(&mut self, dial: &Dial) -> Option<Target> {
        let [number] = self.members(dial).try_into().ok()?;
        let is_same = match self.own.get(&number) {
            Some(own) => own.legs.len() == dial.legs.len() && own.ends_like(dial),
            None => dial.outbound().is_some() && dial.after.iter().all(|next| *next == Node::End),
        };
        is_same.then_some(Target::Number(number))
    }

    pub(super) fn group(&mut self, dial: &Dial, name: &str) -> Target {
        let (members, [no_answer, busy, unreachable]) = (self.members(dial), &dial.after);
        if members.is_empty() {
            return self.target(unreachable, name);
        }
        let overflow = if dial.seconds.is_some() { no_answer } else { unreachable };
        if [busy, unreachable].iter().any(|other| *other != overflow) {
            let how =
                format!("After the Dial at {}, busy and unanswered calls go the same way.", dial.step.place);
            self.report.approximate(dial.step.item, how);
        }
        let group = Group {
            members: members.into_iter().map(|number| Member { number, ..Member::default() }).collect(),
            ring: dial.seconds.or(Some(RING_MAX)),
            // The forwards of an extension come from the steps of its own exten, which this `Dial` does not pass.
            ignore_forwarding: true,
            ..Group::default()
        };
        let target = self.add_route(&dial.step, ("ring group", "group"), name, Action::Group(group));
        let overflow = self.target(overflow, name);
        if let Some(Route { action: Action::Group(group), .. }) = self.route(&target) {
            group.overflow = overflow;
        }
        target
    }

    /// A queue has one longest wait and one overflow, which its first `Queue` step gives.
    fn queue(&mut self, step: &Step, name: &str, seconds: Option<u32>, next: &Node) -> Target {
        let target = Target::Route(format!("queue-{name}"));
        let is_first = self.queues.insert(name.to_owned());
        let (overflow, report) = (self.target(next, name), self.report);
        let Some(Route { item, action: Action::Queue(queue), .. }) = self.route(&target) else {
            report.approximate(step.item, format!("The queue at {} is not in `queues.conf`.", step.place));
            return overflow;
        };
        report.depends_on(step.item, *item);
        if is_first {
            (queue.longest_wait, queue.overflow) = (seconds, overflow);
        } else if (queue.longest_wait, &queue.overflow) != (seconds, &overflow) {
            let how = format!("The Queue at {} has the timeout and the next steps of another.", step.place);
            report.approximate(step.item, how);
        }
        target
    }

    pub(super) fn room(&mut self, step: &Step, arguments: &[String]) -> Target {
        let argument = |nth: usize| arguments.get(nth).map_or("", String::as_str);
        let (target, report) = (Target::Route(format!("conference-{}", argument(0))), self.report);
        let is_meetme = step.application.eq_ignore_ascii_case("meetme");
        if self.route(&target).is_none() {
            if is_meetme && !argument(1).contains(['d', 'D']) {
                report.approximate(step.item, format!("The room at {} is not in `meetme.conf`.", step.place));
                return Target::None;
            }
            let room = Action::Conference(Default::default());
            self.add_route(step, ("conference", "conference"), argument(0), room);
        }
        let profiles = self.profiles;
        if let Some(Route { item, action: Action::Conference(room), .. }) = self.route(&target) {
            if !is_meetme {
                rooms::apply_profiles(room, *item, [argument(1), argument(2)], profiles, report);
            } else if !argument(1).is_empty() {
                report.approximate(*item, format!("The options at {} are not taken.", step.place));
            }
            if is_meetme && room.pin.is_empty() {
                argument(2).clone_into(&mut room.pin);
            }
        }
        target
    }

    fn reserve_menu(&mut self, menu: &Rc<call::Menu>) -> Target {
        if self.menus.len() >= MENUS_MAX {
            return Target::Unknown(format!("one of too many IVRs, at {}", menu.step.place));
        }
        let at = &menu.call.at;
        let name =
            if is_digits(&at.exten) { format!("{}-{}", at.context, at.exten) } else { at.context.clone() };
        let target = self.add_route(&menu.step, ("IVR", "ivr"), &name, Action::Menu(Menu::default()));
        self.menus.push((menu.clone(), target.clone(), name));
        target
    }

    /// Traces the choices of all menus, which can bring up further ones.
    pub(super) fn fill_menus(&mut self) {
        let mut done = 0;
        while let Some((menu, target, name)) = self.menus.get(done).cloned() {
            let item = self.route(&target).map(|route| route.item).unwrap_or_default();
            let action = self.menu(&menu, item, &name);
            if let Some(route) = self.route(&target) {
                route.action = action;
            }
            done += 1;
        }
    }

    fn menu(&mut self, menu: &call::Menu, item: Item, name: &str) -> Action {
        let mut choices = BTreeMap::new();
        let entries = entries::of(&mut self.tracer, &menu.call, &self.known);
        for entry in &entries {
            if entry.number.is_empty() || entry.node.sends_short_number() {
                if entry.is_outbound() || entry.node.sends_short_number() {
                    self.report.approximate(item, "Its callers cannot dial out through its context.");
                } else if !entry.is_divided {
                    self.report
                        .approximate(item, format!("The pattern {} is no choice.", entry.pattern.text()));
                }
                continue;
            }
            let target = self.target(&entry.node, &format!("{name}-{}", entry.number));
            if !matches!(entry.node, Node::Unknown(..)) {
                self.adopt(&entry.passed, item);
            }
            choices.insert(entry.number.clone(), target);
        }
        let is_own = |number: &String, target: &Target| *target == Target::Number(number.clone());
        let mut extensions = self.pbx.extensions.iter().map(|one| &one.number).peekable();
        let direct_dial = extensions.peek().is_some()
            && extensions.all(|number| choices.get(number).is_some_and(|target| is_own(number, target)));
        choices.retain(|number, target| !(direct_dial && is_own(number, target)));
        let goes_on = menu.is_brief || self.tracer.has_step(&menu.call);
        let calls = [if goes_on { menu.call.clone() } else { menu.call.to("t") }, menu.call.to("i")];
        let [on_timeout, on_invalid] = calls.map(|call| {
            let call = if self.tracer.has_step(&call) || call == menu.call { call } else { call.to("e") };
            let name = format!("{name}-{}", call.at.exten);
            let trace = self.tracer.resume(call);
            if !matches!(trace.node, Node::Unknown(..)) {
                self.adopt(&trace.passed, item);
            }
            self.target(&trace.node, &name)
        });
        let prompt = self.prompt(&menu.prompt);
        if menu.is_brief && choices.is_empty() && !direct_dial {
            return Action::Play { prompt, then: on_timeout };
        }
        let (choices, timeout, tries) = (choices.into_iter().collect(), Some(menu.seconds), Some(1));
        Action::Menu(Menu { prompt, choices, timeout, tries, direct_dial, on_timeout, on_invalid })
    }
}
