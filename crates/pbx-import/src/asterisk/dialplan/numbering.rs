//! Finds the number of each phone: the one that its colleagues dial. Any other source is reported as a guess.

use std::collections::{BTreeMap, BTreeSet};

use super::call::{Devices, Leg, Node};
use super::entries::Entry;
use super::{Dialplan, Exten, variables};
use crate::asterisk::conf::is_digits;
use crate::asterisk::peers::{Phone, caller_id, mailbox_number};
use crate::report::{Item, Report};

/// A longer number is a DID or a phone's login.
pub(super) const DIGITS_MAX: usize = 6;

/// The numbers that the dialplan connects with each phone, by the phone's name.
#[derive(Default)]
struct Clues<'a> {
    /// They ring only this phone.
    dialled: BTreeMap<String, Vec<&'a str>>,
    hinted: BTreeMap<String, Vec<&'a str>>,
    /// Their steps name only this phone, but are not translated.
    named: BTreeMap<String, Vec<&'a str>>,
    /// Where each number leads.
    nodes: BTreeMap<&'a str, &'a Node>,
}

fn phones_of(node: &Node) -> impl Iterator<Item = &String> {
    let legs = node.after_prompts().dial().into_iter().flat_map(|dial| &dial.legs);
    legs.filter_map(|leg| if let Leg::Phone(name) = leg { Some(name) } else { None })
}

/// The phones that a text names.
fn phones_in(text: &str, dialplan: &Dialplan, devices: &Devices) -> Vec<String> {
    let words = text.split([',', '&', '(', ')', '|']);
    let words = words.filter_map(|word| variables::with_globals(word, dialplan));
    let legs = words.flat_map(|word| word.split('&').map(|one| devices.leg(one)).collect::<Vec<Leg>>());
    legs.filter_map(|leg| if let Leg::Phone(name) = leg { Some(name) } else { None }).collect()
}

impl<'a> Clues<'a> {
    fn of(dialplan: &'a Dialplan, devices: &Devices, entries: &[&'a Entry]) -> Clues<'a> {
        let mut clues = Clues::default();
        let extens: BTreeMap<Item, &Exten> = dialplan.extens().map(|one| (one.item, one)).collect();
        for entry in entries.iter().filter(|one| is_digits(&one.number)) {
            clues.nodes.entry(&entry.number).or_insert(&entry.node);
            let (list, phones): (_, BTreeSet<String>) = match entry.node.after_prompts() {
                Node::Dial(_) => (&mut clues.dialled, phones_of(&entry.node).cloned().collect()),
                Node::Unknown(..) | Node::Time(..) => {
                    let steps = extens.get(&entry.item).into_iter().flat_map(|exten| exten.steps.values());
                    let phones = steps.flat_map(|step| phones_in(&step.arguments, dialplan, devices));
                    (&mut clues.named, phones.collect())
                }
                _ => continue,
            };
            if let Some(phone) = phones.first().filter(|_| phones.len() == 1) {
                list.entry(phone.clone()).or_default().push(&entry.number);
            }
        }
        for exten in extens.values().filter(|one| is_digits(&one.name)) {
            for phone in phones_in(&exten.hint, dialplan, devices) {
                clues.hinted.entry(phone).or_default().push(&exten.name);
            }
        }
        clues
    }

    /// The number, and where it is from if that is a guess.
    fn number<'p>(&self, phone: &'p Phone) -> Option<(&'p str, &'static str)>
    where
        'a: 'p,
    {
        let of = |list: &BTreeMap<String, Vec<&'a str>>| list.get(&phone.name).cloned().unwrap_or_default();
        let (dialled, hinted) = (of(&self.dialled), of(&self.hinted));
        let short = |number: &'p str| if number.len() <= DIGITS_MAX { number } else { "" };
        let mut clues = vec![(phone.number.as_str(), "")];
        clues.extend(hinted.iter().map(|number| (*number, "")));
        clues.extend([
            (short(&phone.name), ""),
            (of(&self.named).first().copied().unwrap_or_default(), "an exten that names it"),
            (short(caller_id(&phone.caller_id).1), "its caller ID"),
            (phone.mailboxes.first().map_or("", |one| mailbox_number(one)), "its mailbox"),
            (&phone.name, "its name"),
        ]);
        clues.retain(|(number, _)| is_digits(number));
        let confirmed = clues.iter().map(|(number, _)| *number).find(|number| dialled.contains(number));
        // One digit is the operator's key, which leads to a phone that has a number of its own.
        let usual: Vec<&str> =
            dialled.iter().copied().filter(|one| (2..=DIGITS_MAX).contains(&one.len())).collect();
        let source =
            if usual.iter().all(|one| Some(one) == usual.first()) { "" } else { "the numbers that ring it" };
        let usual = usual.first().map(|number| (*number, source));
        // Its own exten can be one that is not translated, beside a plain one such as that of a hotline.
        let is_unknown = |(number, _): &(&str, &str)| {
            self.nodes
                .get(number)
                .is_some_and(|one| matches!(one.after_prompts(), Node::Unknown(..) | Node::Time(..)))
        };
        let untranslated = clues.iter().copied().filter(|(_, source)| source.is_empty()).find(is_unknown);
        let is_free = |(number, _): &(&str, &str)| match self.nodes.get(number).map(|one| one.after_prompts())
        {
            None | Some(Node::Unknown(..) | Node::Time(..)) => true,
            Some(node) => phones_of(node).any(|name| *name == phone.name) && hinted.contains(number),
        };
        let sure = |number| (number, "");
        let name = is_digits(&phone.name).then_some((phone.name.as_str(), "its name"));
        let clue = || clues.into_iter().find(is_free).or(dialled.first().copied().map(sure)).or(name);
        confirmed.map(sure).or(untranslated).or(usual).or_else(clue)
    }
}

/// The number of each phone that has one, by its name. `entries` are those of the phones' contexts.
pub(super) fn numbers(
    phones: &[Phone],
    (dialplan, devices): (&Dialplan, &Devices),
    entries: &[&Entry],
    report: &Report,
) -> BTreeMap<String, String> {
    let (clues, mut numbers) = (Clues::of(dialplan, devices, entries), BTreeMap::new());
    for phone in phones {
        let Some((number, source)) = clues.number(phone) else { continue };
        if !source.is_empty() {
            report.approximate(phone.item, format!("Its number {number} is a guess from {source}."));
        }
        match clues.nodes.get(number) {
            _ if dialplan.is_empty() => {}
            None => report.approximate(phone.item, format!("No phone's context has an exten for {number}.")),
            Some(node) if node.dial().is_some() && phones_of(node).any(|name| *name == phone.name) => {}
            Some(_) => {
                let how = format!("{number} rings it at once, without the steps of that exten.");
                report.approximate(phone.item, how);
            }
        }
        numbers.insert(phone.name.clone(), number.to_owned());
    }
    numbers
}
