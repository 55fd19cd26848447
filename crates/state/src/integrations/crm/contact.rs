//! The shared phone book of a tenant.

use imbl::OrdSet;
use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::billing::address::check_line;
use crate::bounds::excerpt;
use crate::config::{Common, DialRules, Resource, ResourceEnv, ValidationError, check_email, check_name};
use crate::crm::Crms;
use crate::ids::TenantId;
use crate::tables::OrdMap;
use crate::tables::State;

pub const CONTACTS_PER_TENANT_MAX: usize = 10_000;
pub const NUMBERS_PER_CONTACT_MAX: usize = 10;
const DIGITS_MAX: usize = 32;

/// An entry of a tenant's shared phone book. Desk phones and the softphone list it, and incoming calls show its name.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Contact {
    /// ID. Identifies the contact: 1 to 63 letters, digits, `.`, `_` or `-`. Example: `"dana-reyes"`.
    #[n(1)]
    pub id: String,
    /// Name. The person's name. It may be empty if there is a company. Example: `"Dana Reyes"`.
    #[n(2)]
    pub name: String,
    /// Company. The person's organisation. Example: `"Northwind"`.
    #[n(3)]
    pub company: String,
    /// Numbers. 1 to 10 phone numbers.
    #[n(4)]
    pub numbers: Vec<ContactNumber>,
    /// E-mail address. Kept for exports. Example: `"dana@northwind.example"`.
    #[n(5)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub email: String,
}

/// A phone number of a contact.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ContactNumber {
    /// Number. In E.164, or as the tenant's people dial it. Spaces and punctuation are removed.
    /// Example: `"+442079460321"`.
    #[n(1)]
    pub number: String,
    /// Label. The kind of phone.
    #[n(2)]
    pub label: PhoneLabel,
}

/// The kind of a contact's phone: `work`, `mobile`, `home`, `fax` or `other`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum PhoneLabel {
    #[default]
    #[n(1)]
    Work,
    #[n(2)]
    Mobile,
    #[n(3)]
    Home,
    #[n(4)]
    Fax,
    #[n(5)]
    Other,
}

impl ContactNumber {
    /// Removes the formatting from a number, including the `(0)` that some write after a country code.
    pub fn plain(written: &str) -> String {
        // Address books pad numbers with directional marks, and use typographic dashes.
        let is_formatting = |c: char| {
            c.is_whitespace()
                || matches!(c, '-' | '.' | '/' | '(' | ')' | '\u{200e}'..='\u{2015}' | '\u{202a}'..='\u{202e}')
        };
        let is_international = written.contains('+') || written.trim_start().starts_with("00");
        let written = if is_international { written.replace("(0)", "") } else { written.to_owned() };
        written.replace(is_formatting, "")
    }

    /// Whether a plain number can be dialled.
    pub fn is_valid(number: &str) -> bool {
        let digits = number.strip_prefix('+').unwrap_or(number);
        let is_key = |b: u8| b.is_ascii_digit() || b == b'*' || b == b'#';
        (1..=DIGITS_MAX).contains(&digits.len()) && digits.bytes().all(is_key)
    }
}

impl Contact {
    /// The name, or else the company.
    pub fn display_name(&self) -> &str {
        if self.name.is_empty() { &self.company } else { &self.name }
    }

    fn check_numbers(&self) -> Result<(), ValidationError> {
        if !(1..=NUMBERS_PER_CONTACT_MAX).contains(&self.numbers.len()) {
            let why = reason!(
                BadList as bad_number_count(most = NUMBERS_PER_CONTACT_MAX),
                "must have 1 to {NUMBERS_PER_CONTACT_MAX} phone numbers"
            );
            return Err(ValidationError::new("numbers", why));
        }
        let bad = self.numbers.iter().find(|one| !ContactNumber::is_valid(&one.number));
        let why = |number: String| {
            reason!(
                BadNumber as bad_value(value = number, example = "+44 20 7946 0321"),
                "has {number:?}, which is no phone number; write it like {example}"
            )
        };
        bad.map_or(Ok(()), |one| Err(ValidationError::new("numbers", why(excerpt(&one.number)))))
    }
}

impl Resource for Contact {
    const NOUN: &'static str = "contact";
    const KEY: &'static str = "id";
    const MAX: usize = 1_000_000;

    fn key(&self) -> &str {
        &self.id
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("id", &self.id)?;
        check_line("name", &self.name)?;
        check_line("company", &self.company)?;
        if self.display_name().trim().is_empty() {
            return Err(ValidationError::new(
                "name",
                reason!(Required as needs_contact_name, "is missing; give a name or a company"),
            ));
        }
        self.check_numbers()?;
        if self.email.is_empty() { Ok(()) } else { check_email("email", &self.email) }
    }

    fn prepare(&mut self, _: Option<&Self>, _: &str, _: &dyn ResourceEnv) -> Result<(), ValidationError> {
        (self.name, self.company) = (self.name.trim().to_owned(), self.company.trim().to_owned());
        self.numbers.iter_mut().for_each(|one| one.number = ContactNumber::plain(&one.number));
        Ok(())
    }

    fn check_against_state(&self, state: &State, tenant: TenantId) -> Result<(), ValidationError> {
        let book = state.crms.books.get(&tenant).map(|book| &book.of_contact);
        if book.is_none_or(|book| book.len() < CONTACTS_PER_TENANT_MAX || book.contains_key(&self.id)) {
            return Ok(());
        }
        let why = reason!(
            TooMany as limit_reached(most = CONTACTS_PER_TENANT_MAX),
            "is one too many: a phone book holds {CONTACTS_PER_TENANT_MAX} contacts; remove some"
        );
        Err(ValidationError::new("id", why))
    }
}

/// The numbers of one phone book.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct NumberIndex {
    of_contact: OrdMap<String, Vec<String>>,
    /// Pairs of a number and a contact's ID.
    by_number: OrdSet<(String, String)>,
}

/// An E.164 number, and the ways in which a tenant's people dial it.
fn spellings(number: &str, rules: Option<&DialRules>) -> Vec<String> {
    let mut all = vec![number.to_owned()];
    if let (Some(digits), Some(rules)) = (number.strip_prefix('+'), rules) {
        all.push(format!("{}{digits}", rules.international));
        if let Some(national) = digits.strip_prefix(&rules.country) {
            all.extend([format!("{}{national}", rules.national), national.to_owned()]);
        }
    }
    all
}

impl Crms {
    /// The contact with this number. Of several, the first by ID.
    pub fn contact_with_number<'a>(
        &'a self,
        common: &'a Common,
        tenant: TenantId,
        number: &str,
    ) -> Option<&'a Contact> {
        let book = self.books.get(&tenant)?;
        let rules = common.tenant(tenant)?.dial_rules.as_ref();
        spellings(number, rules).into_iter().find_map(|spelling| {
            let (found, id) = book.by_number.range((spelling.clone(), String::new())..).next()?;
            common.find(tenant, id).filter(|_| *found == spelling)
        })
    }

    pub(super) fn index_contact(&mut self, common: &Common, tenant: TenantId, id: &str) {
        let mut book = self.books.remove(&tenant).unwrap_or_default();
        for number in book.of_contact.remove(id).unwrap_or_default() {
            book.by_number.remove(&(number, id.to_owned()));
        }
        if let Some(contact) = common.find::<Contact>(tenant, id) {
            let numbers: Vec<String> = contact.numbers.iter().map(|one| one.number.clone()).collect();
            book.by_number.extend(numbers.iter().map(|number| (number.clone(), id.to_owned())));
            book.of_contact.insert(id.to_owned(), numbers);
        }
        if !book.of_contact.is_empty() {
            self.books.insert(tenant, book);
        }
    }

    pub(crate) fn rebuild_phone_books(&mut self, common: &Common) {
        self.books.clear();
        let contacts = common.config().contacts.clone();
        contacts.keys().for_each(|(tenant, id)| self.index_contact(common, *tenant, id));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::{ConfigChange, Tenant};
    use crate::fixture::*;

    #[test]
    fn formatting_is_removed_from_numbers() {
        for (written, plain) in [
            ("+44 (0)20 7946-0321", "+442079460321"),
            ("(020) 7946.0321", "02079460321"),
            ("\u{202a}+1\u{a0}212\u{2011}555\u{2011}0100\u{202c}", "+12125550100"),
        ] {
            assert_eq!(ContactNumber::plain(written), plain);
        }
    }

    #[test]
    fn a_caller_is_found_by_any_spelling_until_the_contact_changes() {
        let (mut state, acme) = (started().at_version(4), TenantId(1));
        let rules =
            serde_json::from_str(r#"{"country": "44", "international": "00", "national": "0"}"#).unwrap();
        let tenant = Tenant { dial_rules: Some(rules), ..state.tenant(acme).unwrap().clone() };
        let put = |numbers: &[&str]| {
            let numbers =
                numbers.iter().map(|&one| ContactNumber { number: one.into(), label: PhoneLabel::Work });
            let dana = Contact {
                id: "d".into(),
                name: "D".into(),
                numbers: numbers.collect(),
                ..Contact::default()
            };
            ConfigChange::put("acme", dana)
        };
        let changes = vec![ConfigChange::tenant(tenant), put(&["02079460321", "004930123", "+3312"])];
        run(&mut state, propose(1, 90, configure(changes)));
        let known = |state: &State| {
            ["+442079460321", "+4930123", "+3312", "+331"]
                .map(|one| state.crms.contact_with_number(&state.common, acme, one).is_some())
        };
        assert_eq!(known(&state), [true, true, true, false]);
        run(&mut state, propose(1, 91, configure(vec![put(&["+331"])])));
        assert_eq!(known(&state), [false, false, false, true]);
        assert_eq!(state.check_invariants(), Ok(()));
    }
}
