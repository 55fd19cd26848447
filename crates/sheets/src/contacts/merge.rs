//! Merges imported contacts into a phone book. An entry with a known name and company adds its numbers to that contact,
//! so importing a file twice changes nothing, and an import never removes a number.

use std::collections::{BTreeMap, BTreeSet};

use tandem_state::config::{Contact, DialRules};
use tandem_state::crm::{ContactNumber, NUMBERS_PER_CONTACT_MAX};
use tandem_state::e164;

const ID_BYTES_MAX: usize = 48;

/// The contacts that an import creates or changes.
#[derive(Debug, Default)]
pub struct Merged {
    pub added: Vec<Contact>,
    pub updated: Vec<Contact>,
}

fn identity(contact: &Contact) -> (String, String) {
    (contact.name.to_lowercase(), contact.company.to_lowercase())
}

pub fn merge(stored: &[&Contact], imported: Vec<Contact>, rules: Option<&DialRules>) -> Merged {
    let before: BTreeMap<&str, &Contact> =
        stored.iter().map(|contact| (contact.id.as_str(), *contact)).collect();
    let mut book: Vec<Contact> = stored.iter().copied().cloned().collect();
    let mut known: BTreeMap<(String, String), Vec<usize>> = BTreeMap::new();
    book.iter().enumerate().for_each(|(at, contact)| known.entry(identity(contact)).or_default().push(at));
    let mut ids = Ids { taken: before.keys().map(|&id| id.to_owned()).collect(), next: BTreeMap::new() };
    for contact in imported {
        let namesakes = known.entry(identity(&contact)).or_default();
        let fewest = |at: &usize| book.get(*at).map(|own| new_numbers(own, &contact, rules).len());
        let best = namesakes.iter().copied().min_by_key(fewest).and_then(|at| book.get_mut(at));
        if !best.is_some_and(|own| absorb(own, &contact, rules)) {
            namesakes.push(book.len());
            book.push(Contact { id: ids.generate(contact.display_name()), ..contact });
        }
    }
    book.retain(|contact| before.get(contact.id.as_str()) != Some(&contact));
    let (updated, added) = book.into_iter().partition(|contact| before.contains_key(contact.id.as_str()));
    Merged { added, updated }
}

fn new_numbers(own: &Contact, other: &Contact, rules: Option<&DialRules>) -> Vec<ContactNumber> {
    let normal = |one: &ContactNumber| e164(rules, &one.number).unwrap_or_else(|| one.number.clone());
    let has: Vec<String> = own.numbers.iter().map(normal).collect();
    other.numbers.iter().filter(|one| !has.contains(&normal(one))).cloned().collect()
}

/// Returns false if the contact has no room for the numbers.
fn absorb(own: &mut Contact, other: &Contact, rules: Option<&DialRules>) -> bool {
    let more = new_numbers(own, other, rules);
    if own.numbers.len() + more.len() > NUMBERS_PER_CONTACT_MAX {
        return false;
    }
    own.numbers.extend(more);
    if own.email.is_empty() {
        own.email.clone_from(&other.email);
    }
    true
}

struct Ids {
    taken: BTreeSet<String>,
    /// The next suffix to try for each stem.
    next: BTreeMap<String, usize>,
}

impl Ids {
    /// An unused ID such as `dana-reyes` or `dana-reyes-2`.
    fn generate(&mut self, name: &str) -> String {
        let words: Vec<&str> =
            name.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty()).collect();
        let stem: String = words.join("-").to_lowercase().chars().take(ID_BYTES_MAX).collect();
        let stem = if stem.is_empty() { "contact".to_owned() } else { stem };
        let next = self.next.entry(stem.clone()).or_default();
        loop {
            *next += 1;
            let id = if *next == 1 { stem.clone() } else { format!("{stem}-{next}") };
            if self.taken.insert(id.clone()) {
                return id;
            }
        }
    }
}
