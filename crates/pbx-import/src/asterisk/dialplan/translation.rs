//! Translates what phones and trunks can dial: extensions with their forwards, internal numbers and DIDs.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use super::call::{Call, Devices, Dial, Menu, Node};
use super::entries::{self, Entry};
use super::numbering::{self, DIGITS_MAX};
use super::trace::Tracer;
use super::variables::CALLER;
use super::{Dialplan, Step};
use crate::asterisk::conf::{Section, is_digits};
use crate::asterisk::peers::{self, Peers, Phone};
use crate::asterisk::queues;
use crate::asterisk::sounds::Sounds;
use crate::model::{Action, Did, FeatureCode, Group, Member, Pbx, Target};
use crate::report::{Item, Report};

/// The files beside the dialplan that its steps refer to.
pub(crate) struct Sources<'a> {
    pub(crate) queues: &'a [Section],
    /// Those of `confbridge.conf`.
    pub(crate) profiles: &'a [Section],
    pub(crate) sounds: &'a Sounds<'a>,
}

pub(super) struct Translation<'a> {
    pub(super) pbx: &'a mut Pbx,
    pub(super) report: &'a Report,
    pub(super) tracer: Tracer<'a>,
    pub(super) profiles: &'a [Section],
    pub(super) sounds: &'a Sounds<'a>,
    /// The numbers that a pattern may stand for.
    pub(super) known: BTreeSet<String>,
    /// The number of each phone, by its name.
    pub(super) numbers: BTreeMap<String, String>,
    /// The `Dial` of each extension's own number.
    pub(super) own: BTreeMap<String, Dial>,
    pub(super) targets: BTreeMap<Node, Target>,
    /// How many routes have wanted each `id`.
    pub(super) ids: BTreeMap<String, usize>,
    pub(super) menus: Vec<(Rc<Menu>, Target, String)>,
    /// The queues that a step has entered.
    pub(super) queues: BTreeSet<String>,
    /// The position of each extension in the model.
    extensions: BTreeMap<String, usize>,
    /// The extens that are part of something.
    adopted: BTreeSet<Item>,
    /// Why an exten is not translated, in whole or in part.
    reasons: BTreeMap<Item, BTreeSet<String>>,
}

/// The phones that start in one context, and what they can dial.
struct Users {
    phones: Vec<(String, Item)>,
    entries: Vec<Entry>,
}

pub(crate) fn translate(
    dialplan: &Dialplan,
    peers: Peers,
    sources: &Sources<'_>,
    pbx: &mut Pbx,
    report: &Report,
) {
    let names = peers.phones.iter().map(|one| &one.name).chain(pbx.mailboxes.iter().map(|one| &one.number));
    let known =
        names.chain(pbx.routes.iter().map(|one| &one.name)).filter(|one| is_digits(one)).cloned().collect();
    let mut translation = Translation {
        tracer: Tracer::new(dialplan, devices(&peers.phones, pbx), report),
        pbx,
        report,
        profiles: sources.profiles,
        sounds: sources.sounds,
        known,
        numbers: BTreeMap::new(),
        own: BTreeMap::new(),
        targets: BTreeMap::new(),
        ids: BTreeMap::new(),
        menus: Vec::new(),
        queues: BTreeSet::new(),
        extensions: BTreeMap::new(),
        adopted: BTreeSet::new(),
        reasons: BTreeMap::new(),
    };
    translation.run(peers, sources.queues);
}

fn devices(phones: &[Phone], pbx: &Pbx) -> Devices {
    let hosts = pbx.trunks.iter().map(|trunk| (&trunk.host, trunk));
    let trunks = hosts.chain(pbx.trunks.iter().map(|trunk| (&trunk.id, trunk)));
    Devices {
        phones: phones.iter().map(|one| (one.name.to_ascii_lowercase(), one.name.clone())).collect(),
        trunks: trunks.map(|(name, trunk)| (name.to_ascii_lowercase(), trunk.id.clone())).collect(),
    }
}

impl Translation<'_> {
    fn run(&mut self, peers: Peers, queues: &[Section]) {
        let (users, dialplan) = (self.users(&peers.phones), self.tracer.dialplan);
        let internal: Vec<&Entry> = users.iter().flat_map(|one| &one.entries).collect();
        self.numbers =
            numbering::numbers(&peers.phones, (dialplan, &self.tracer.devices), &internal, self.report);
        peers::add_extensions(peers.phones, &self.numbers, self.pbx, self.report);
        self.extensions = self.pbx.extensions.iter().map(|one| one.number.clone()).zip(0..).collect();
        self.pbx.routes.extend(queues::routes(queues, &self.numbers, self.report));
        if dialplan.is_empty() {
            return self.bar_without_dialplan(&users);
        }
        let inbound: Vec<(String, Entry)> = peers.inbound.iter().flat_map(|one| self.inbound(one)).collect();
        let dids: BTreeSet<&String> = inbound.iter().map(|(_, entry)| &entry.number).collect();
        let is_did = |entry: &Entry| entry.number.len() > DIGITS_MAX && dids.contains(&entry.number);
        self.add_internal(&internal.iter().copied().filter(|one| !is_did(one)).collect::<Vec<&Entry>>());
        self.add_dids(&inbound, &internal);
        self.fill_menus();
        self.note_unused_routes();
        self.add_permissions(&users);
        self.report_extens();
    }

    /// Those that can dial most come first, because Tandem has one list of numbers and rules for all.
    fn users(&mut self, phones: &[Phone]) -> Vec<Users> {
        let callers: Vec<_> = self.tracer.dialplan.extens().filter_map(|one| one.caller.as_ref()).collect();
        let mut groups: BTreeMap<Call, Vec<(String, Item)>> = BTreeMap::new();
        for phone in phones {
            let number = Some(peers::caller_id(&phone.caller_id).1).filter(|one| !one.is_empty());
            let caller =
                number.or(Some(&phone.name)).filter(|own| callers.iter().any(|one| one.matches(own)));
            groups
                .entry(Call::new(&phone.context, caller))
                .or_default()
                .push((phone.name.clone(), phone.item));
        }
        let users = groups.into_iter();
        let mut users: Vec<Users> = users
            .map(|(call, phones)| Users {
                phones,
                entries: entries::of(&mut self.tracer, &call, &self.known),
            })
            .collect();
        users.sort_by_key(|one| {
            std::cmp::Reverse((
                one.entries.iter().filter(|entry| entry.is_outbound()).count(),
                one.entries.len(),
            ))
        });
        users
    }

    /// Several contexts mean that some phones are restricted, and only the dialplan says which.
    fn bar_without_dialplan(&mut self, users: &[Users]) {
        for extension in self.pbx.extensions.iter_mut().filter(|_| users.len() > 1) {
            extension.no_pstn = true;
            let how = "The dialplan is missing, so it cannot call PSTN numbers until you change its `allow`.";
            self.report.approximate(extension.item, how);
        }
    }

    pub(super) fn is_own_number(&self, number: &str) -> bool {
        self.extensions.contains_key(number)
    }

    /// Makes extens part of an object, unless they are part of one already.
    pub(super) fn adopt(&mut self, extens: &BTreeSet<Item>, whole: Item) {
        for exten in extens {
            if self.adopted.insert(*exten) && *exten != whole {
                self.report.part_of(*exten, whole);
            }
        }
    }

    pub(super) fn explain(&mut self, exten: Item, why: &str) {
        self.reasons.entry(exten).or_default().insert(why.to_owned());
    }

    /// Whether the entry has a destination. If not, the reason is kept for the report.
    fn is_translated(&mut self, entry: &Entry) -> bool {
        match entry.node.after_prompts() {
            Node::Unknown(_, why) => {
                entry.passed.iter().chain([&entry.item]).for_each(|one| self.explain(*one, why))
            }
            Node::End if entry.node == Node::End => self.explain(entry.item, "It only ends the call."),
            _ => return true,
        }
        false
    }

    fn add_internal(&mut self, entries: &[&Entry]) {
        let mut first: BTreeMap<&str, &Entry> = BTreeMap::new();
        let outbound: BTreeSet<&String> =
            entries.iter().filter(|one| one.is_outbound()).map(|one| &one.number).collect();
        for entry in entries.iter().filter(|one| !one.is_outbound()) {
            // An internal number would come before the trunk, also for an emergency number.
            if entry.node.sends_short_number()
                || (!entry.number.is_empty() && outbound.contains(&entry.number))
            {
                self.explain(
                    entry.item,
                    "It would hide a number that goes to a trunk, such as an emergency number.",
                );
            } else if entry.number.is_empty() {
                if !entry.is_divided && self.is_translated(entry) {
                    self.explain(
                        entry.item,
                        "Its pattern goes to no trunk, and an internal number is no pattern.",
                    );
                }
            } else if first.entry(&entry.number).or_insert(entry).node != entry.node {
                let why = format!("{} leads elsewhere in another context, which comes first.", entry.number);
                self.explain(entry.item, &why);
            }
        }
        // A call flow can name an extension only when it is known what its own number does.
        let (own, others): (Vec<&Entry>, Vec<&Entry>) =
            first.values().partition(|one| self.is_own_number(&one.number));
        for entry in &own {
            let dial = entry.node.dial().filter(|dial| self.members(dial).contains(&entry.number));
            self.own.extend(dial.map(|dial| (entry.number.clone(), dial.clone())));
        }
        own.into_iter().for_each(|entry| self.add_forwards(entry));
        others.into_iter().for_each(|entry| self.add_number(entry));
    }

    fn add_forwards(&mut self, entry: &Entry) {
        let Some(dial) = self.own.get(&entry.number).cloned() else {
            if self.is_translated(entry) {
                self.explain(entry.item, &format!("The extension {} has its number.", entry.number));
            }
            return;
        };
        // A forward goes one hop, so the next phone's own steps need a ring group.
        let mut made: BTreeMap<&Node, Target> = BTreeMap::new();
        let [no_answer, busy, unreachable] = dial.after.each_ref().map(|node| {
            let make = || match node.dial().filter(|next| next.outbound().is_none()) {
                Some(next) => self.group(next, &entry.number),
                None => self.target(node, &entry.number),
            };
            made.entry(node).or_insert_with(make).clone()
        });
        let members = self.members(&dial);
        let index = self.extensions.get(&entry.number);
        let Some(extension) = index.and_then(|index| self.pbx.extensions.get_mut(*index)) else { return };
        (extension.forward_no_answer, extension.forward_busy) = (no_answer, busy);
        (extension.forward_unreachable, extension.ring) = (unreachable, dial.seconds);
        extension.has_all_forwards = true;
        if members.len() > 1 {
            let members = members.into_iter().map(|number| Member { number, ..Default::default() });
            let (members, ring) = (members.collect(), dial.seconds);
            extension.follow_me = Some(Group { members, ring, ..Default::default() });
        }
        let item = extension.item;
        self.report.depends_on(entry.item, item);
        self.adopt(&entry.passed, item);
    }

    fn add_number(&mut self, entry: &Entry) {
        if !self.is_translated(entry) {
            return;
        }
        let number = &entry.number;
        if !is_digits(number) {
            return self.add_code(entry);
        }
        let mut target = self.target(&entry.node, number);
        let alias = if let Target::Number(own) = &target { self.extensions.get(own) } else { None };
        let item = match alias.and_then(|index| self.pbx.extensions.get_mut(*index)) {
            Some(extension) => {
                extension.aliases.push(number.clone());
                extension.item
            }
            None if target == Target::None => {
                return self.explain(entry.item, "Nothing that it calls is taken.");
            }
            None => {
                if !matches!(target, Target::Route(_)) {
                    let step = Step { item: entry.item, place: entry.context.clone(), ..Step::default() };
                    let action = Action::Play { prompt: String::new(), then: target };
                    target = self.add_route(&step, ("internal number", "number"), number, action);
                }
                let Some(route) = self.route(&target) else { return };
                route.numbers.push(number.clone());
                route.item
            }
        };
        self.adopt(&entry.passed, item);
    }

    fn add_code(&mut self, entry: &Entry) {
        let feature = match &entry.node {
            Node::Login(_, mailbox) if mailbox == CALLER => "voicemail",
            Node::Login(_, mailbox) if mailbox.is_empty() => "mailbox_login",
            _ => "",
        };
        if feature.is_empty() || self.pbx.codes.iter().any(|code| code.feature == feature) {
            return self.explain(
                entry.item,
                "An internal number has only digits. Tandem has its own feature codes.",
            );
        }
        if feature == "voicemail" {
            self.report.approximate(entry.item, "A phone opens its own mailbox without the PIN.");
        }
        self.pbx.codes.push(FeatureCode {
            item: entry.item,
            feature: feature.into(),
            code: entry.number.clone(),
        });
        self.adopt(&entry.passed, entry.item);
    }

    /// The entries of a trunk's context, each with the caller to which it is limited.
    fn inbound(&mut self, context: &str) -> Vec<(String, Entry)> {
        let call = Call::new(context, None);
        let mut all: Vec<(String, Entry)> = entries::of(&mut self.tracer, &call, &self.known)
            .into_iter()
            .map(|one| (String::new(), one))
            .collect();
        for scope in self.tracer.dialplan.scopes(context) {
            for exten in scope.context.extens.values().filter(|one| !one.is_pattern()) {
                let caller =
                    exten.caller.as_ref().and_then(|one| one.as_literal()).filter(|one| !one.is_empty());
                if caller.is_none() && (exten.name != "s" || exten.caller.is_some()) {
                    continue;
                }
                let trace = self.tracer.dial(&Call::new(context, caller.as_deref()), &exten.pattern);
                let entry = Entry {
                    item: exten.item,
                    context: scope.name.to_owned(),
                    pattern: exten.pattern.clone(),
                    number: exten.name.clone(),
                    is_derived: false,
                    is_divided: false,
                    node: trace.node,
                    passed: trace.passed,
                };
                all.push((caller.unwrap_or_default(), entry));
            }
        }
        all
    }

    fn add_dids(&mut self, inbound: &[(String, Entry)], internal: &[&Entry]) {
        let dialled: BTreeSet<(Item, &String)> = internal.iter().map(|one| (one.item, &one.number)).collect();
        let mut seen = BTreeSet::new();
        for (caller, entry) in inbound {
            let is_whole = entry.number.len() > DIGITS_MAX;
            let is_internal =
                dialled.contains(&(entry.item, &entry.number)) && (!is_whole || entry.is_outbound());
            let is_listed =
                entry.is_divided && (!entry.pattern.is_open || matches!(entry.node, Node::Unknown(..)));
            if is_internal || is_listed || !seen.insert((entry.item, &entry.pattern, caller)) {
                continue;
            }
            if entry.number.is_empty() && entry.is_outbound() {
                self.explain(entry.item, "It passes a trunk's calls on to a trunk.");
                continue;
            }
            let is_barred = !caller.is_empty() && entry.node == Node::End;
            if !is_barred && !self.is_translated(entry) {
                continue;
            }
            let name = if entry.number.is_empty() { &entry.context } else { &entry.number };
            let to = self.target(&entry.node, name.trim_start_matches('+'));
            if is_whole {
                let from = if caller.is_empty() { String::new() } else { format!(" from {caller}") };
                let item = self.report.add("DID", format!("{}{from} in [{}]", entry.number, entry.context));
                self.report.depends_on(entry.item, item);
                let (number, caller) = (entry.number.clone(), caller.clone());
                self.pbx.dids.push(Did { item, number, caller, to, ..Did::default() });
                self.adopt(&entry.passed, item);
                continue;
            }
            let whole = self.route(&to).map(|route| route.item);
            let rest = entry.passed.iter().copied().filter(|one| *one != entry.item).collect();
            whole.into_iter().for_each(|whole| self.adopt(&rest, whole));
            let to = match &to {
                Target::Route(name) | Target::Number(name) => name.clone(),
                Target::Mailbox(number) => format!("the mailbox {number}"),
                _ => "its destination".to_owned(),
            };
            let why =
                format!("It names no whole DID. Add each DID that it stands for, and route it to {to}.");
            self.explain(entry.item, &why);
        }
    }

    fn add_permissions(&mut self, users: &[Users]) {
        let numbers = |one: &Users| -> BTreeSet<String> {
            let is_taken =
                |entry: &&Entry| !entry.is_outbound() && !matches!(entry.node, Node::Unknown(..) | Node::End);
            one.entries
                .iter()
                .filter(is_taken)
                .map(|entry| entry.number.clone())
                .filter(|one| is_digits(one))
                .collect()
        };
        let all: BTreeSet<String> = users.iter().flat_map(numbers).collect();
        // An extension whose phones differ gets the context that can dial least, which is the last.
        let mut group_of = BTreeMap::new();
        for (nth, group) in users.iter().enumerate() {
            for (name, item) in &group.phones {
                let Some(number) = self.numbers.get(name) else { continue };
                if group_of.insert(number.clone(), nth).is_some_and(|other| other != nth) {
                    self.report.approximate(*item, "Its context limits the extension's other phones too.");
                }
            }
        }
        for (nth, group) in users.iter().enumerate() {
            let own = group_of.iter().filter(|(_, own)| **own == nth).map(|(number, _)| number.clone());
            let own: BTreeSet<String> = own.collect();
            self.bar_internal_numbers(&group.entries, &all, &own);
            self.add_rules(&group.entries, own);
        }
        if self.pbx.dial_rules.iter().all(|rule| rule.bars) {
            self.pbx.extensions.iter_mut().for_each(|extension| extension.no_pstn = true);
            let why =
                "no outbound route is translated, so no extension can call PSTN numbers; see their `allow`";
            self.pbx.warnings.push(why.to_owned());
        }
    }

    fn note_unused_routes(&self) {
        let used: BTreeSet<&String> = self
            .targets
            .values()
            .filter_map(|one| if let Target::Route(id) = one { Some(id) } else { None })
            .collect();
        let given = self
            .pbx
            .routes
            .iter()
            .filter(|one| matches!(one.action, Action::Queue(_) | Action::Conference(_)));
        for route in given.filter(|route| !used.contains(&route.id)) {
            self.report.approximate(route.item, "No translated step leads to it, so it has no number.");
        }
    }

    fn report_extens(&mut self) {
        let (dialplan, mut lost) = (self.tracer.dialplan, 0);
        for exten in dialplan.extens() {
            let reasons = self.reasons.remove(&exten.item).unwrap_or_default();
            let reasons = reasons.into_iter().take(3).collect::<Vec<String>>().join(" ");
            let is_hint = exten.steps.is_empty() && !exten.hint.is_empty();
            let mut extensions = self.extensions.iter().filter(|(number, _)| exten.pattern.matches(number));
            let watched = if is_hint { extensions.next() } else { None };
            if let Some(extension) = watched.and_then(|(_, index)| self.pbx.extensions.get(*index)) {
                self.report.part_of(exten.item, extension.item);
            } else if !self.adopted.contains(&exten.item) {
                let unused = "No translated call of a phone or a trunk reaches it.";
                self.report.reject(exten.item, if reasons.is_empty() { unused } else { &reasons });
                lost += 1;
            } else if !reasons.is_empty() {
                self.report.approximate(exten.item, reasons);
            }
        }
        if lost > 0 {
            let all = dialplan.extens().count();
            self.pbx
                .warnings
                .push(format!("{lost} of {all} extens are not translated; the report has their lines"));
        }
    }
}
