//! Reads and writes phone books: tables as Outlook, Google Contacts and Thunderbird export them, and vCards.
//!
//! Address books are untidy, so a bad entry does not fail an import. It is left out, and a note names it.

mod columns;
mod merge;
mod numbers;
mod vcard;
mod write;

use tandem_state::bounds::{DISPLAY_NAME_MAX, truncate};
use tandem_state::config::{Contact, check_email};
use tandem_state::crm::{ContactNumber, NUMBERS_PER_CONTACT_MAX, PhoneLabel};
use tandem_state::{Message, message};

use crate::errors::{Examples, ImportError, excerpt};
use crate::table::decode_text;

pub use merge::{Merged, merge};
pub use write::{to_csv, to_vcards};

/// The usable entries of a file.
#[derive(Debug, Default)]
pub struct ContactList {
    /// The contacts, without IDs.
    pub contacts: Vec<Contact>,
    /// The number of entries that were left out.
    pub skipped: usize,
    /// Messages about all that was left out.
    pub notes: Vec<Message>,
}

/// An entry as the file has it.
#[derive(Debug, Default)]
struct Entry {
    name: String,
    /// Used if the entry has no name and no company.
    nickname: String,
    company: String,
    email: String,
    numbers: Vec<(PhoneLabel, String)>,
}

/// Reads a CSV, XLSX or vCard file.
pub fn read(bytes: &[u8]) -> Result<ContactList, ImportError> {
    let text = decode_text(bytes).ok().filter(|text| vcard::is_vcard(text));
    let (entries, notes) = match text {
        Some(text) => {
            vcard::check_size(&text)?;
            (vcard::read(&text), Vec::new())
        }
        None => columns::read(bytes)?,
    };
    let (mut omissions, count) = (Omissions::default(), entries.len());
    let contacts: Vec<Contact> = entries.into_iter().filter_map(|entry| omissions.contact(entry)).collect();
    let notes: Vec<Message> = notes.into_iter().chain(omissions.notes()).collect();
    if contacts.is_empty() {
        let why = message!(no_contacts, "the file has no contact with a name and a phone number");
        return Err(ImportError([why].into_iter().chain(notes).collect()));
    }
    Ok(ContactList { skipped: count - contacts.len(), contacts, notes })
}

/// The parts of a file that the phone book cannot take.
#[derive(Default)]
struct Omissions {
    nameless: Examples,
    numberless: Examples,
    bad_numbers: Examples,
    extensions: Examples,
    surplus: Examples,
    bad_emails: Examples,
}

impl Omissions {
    fn contact(&mut self, entry: Entry) -> Option<Contact> {
        let mut contact =
            Contact { name: line(&entry.name), company: line(&entry.company), ..Contact::default() };
        // A company's vCard repeats the company as its name.
        if contact.name == contact.company {
            contact.name.clear();
        }
        if contact.display_name().is_empty() {
            contact.name = line(&entry.nickname);
        }
        let name = contact.display_name().to_owned();
        if name.is_empty() {
            self.nameless
                .add(|| entry.numbers.first().map_or("an empty entry", |(_, one)| excerpt(one)).to_owned());
            return None;
        }
        for (label, cell) in &entry.numbers {
            // Each number is compared with all that are kept. One beyond the limit shows the surplus.
            contact.numbers.truncate(NUMBERS_PER_CONTACT_MAX + 1);
            for written in numbers::split(cell) {
                let number = self
                    .number(&name, written)
                    .filter(|one| contact.numbers.iter().all(|has| has.number != *one));
                contact.numbers.extend(number.map(|number| ContactNumber { number, label: *label }));
            }
        }
        if contact.numbers.is_empty() {
            self.numberless.add(|| name);
            return None;
        }
        if contact.numbers.len() > NUMBERS_PER_CONTACT_MAX {
            contact.numbers.truncate(NUMBERS_PER_CONTACT_MAX);
            self.surplus.add(|| name.clone());
        }
        match entry.email.is_empty() || check_email("email", &entry.email).is_ok() {
            true => contact.email = entry.email,
            false => self.bad_emails.add(|| name),
        }
        Some(contact)
    }

    fn number(&mut self, name: &str, written: &str) -> Option<String> {
        let lower = written.to_lowercase();
        let end =
            ["ext", "x", ",", ";"].iter().filter_map(|mark| lower.find(mark)).min().unwrap_or(lower.len());
        // A spreadsheet that took a number for an amount writes it as 4,42E+11.
        let is_amount = lower.contains("e+");
        let dialled = lower.get(..end).unwrap_or_default();
        let number = ContactNumber::plain(dialled);
        let example = || format!("{name} ({})", excerpt(written));
        if is_amount || numbers::is_several(dialled) || !ContactNumber::is_valid(&number) {
            self.bad_numbers.add(example);
            return None;
        }
        if end < lower.len() {
            self.extensions.add(example);
        }
        Some(number)
    }

    fn notes(&self) -> Vec<Message> {
        let all = [
            (message!(nameless_skipped, "entries without a name or a company are skipped"), &self.nameless),
            (message!(numberless_skipped, "contacts without a phone number are skipped"), &self.numberless),
            (message!(invalid_left_out, "numbers that cannot be dialled are left out"), &self.bad_numbers),
            (message!(extensions_left_out, "the extension after a number is left out"), &self.extensions),
            (message!(surplus_numbers, "only the first ten numbers of a contact are kept"), &self.surplus),
            (message!(invalid_left_out, "invalid e-mail addresses are left out"), &self.bad_emails),
        ];
        all.into_iter().filter_map(|(note, examples)| examples.after(note)).collect()
    }
}

fn line(text: &str) -> String {
    let words: Vec<&str> =
        text.split(|c: char| c.is_whitespace() || c.is_control()).filter(|word| !word.is_empty()).collect();
    truncate(&words.join(" "), DISPLAY_NAME_MAX).trim_end().to_owned()
}

/// The label that a column's header, or a vCard's types, describe. The text is in lower case.
fn label_of(text: &str) -> PhoneLabel {
    let labels: [(&[&str], PhoneLabel); 4] = [
        (&["fax", "télécopie"], PhoneLabel::Fax),
        (&["mobil", "móvil", "cell", "iphone", "handy", "portable"], PhoneLabel::Mobile),
        (&["home", "privat", "domicile", "particular"], PhoneLabel::Home),
        (&["other", "pager", "weitere", "autre", "otro"], PhoneLabel::Other),
    ];
    let found = labels.into_iter().find(|(words, _)| words.iter().any(|word| text.contains(word)));
    found.map_or(PhoneLabel::Work, |(_, label)| label)
}

#[cfg(test)]
mod tests;
