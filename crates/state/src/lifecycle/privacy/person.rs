//! The person whose data is exported or erased: one number of one tenant, in all its spellings.

use tandem_callflow::reason;
use tandem_encoding::Record;

use super::holdings::conversations_with;
use crate::bounds::invalid;
use crate::config::{DialRules, is_number};
use crate::crm::ContactNumber;
use crate::ids::TenantId;
use crate::numbers::dialled::e164;
use crate::outcome::Refusal;
use crate::privacy::legacy;
use crate::tables::State;

/// Shorter numbers are extensions or short codes. They occur by chance in longer texts, so only a whole field matches.
const PSTN_DIGITS_MIN: usize = 7;
/// The digits of a national number in the North American plan, which people write without any prefix.
const NANP_DIGITS: usize = 10;

/// The default feature codes that a number follows, besides that of a speed dial.
const CODES: [&str; 12] = ["**", "*0", "*3", "*42", "*43", "*44", "*47", "*48", "*67", "*80", "*98", "*99"];

/// Everything by which a record is recognised as the person's. It is fixed when the erasure starts.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Person {
    #[n(1)]
    pub tenant: TenantId,
    /// The tenant's name, as audit records have it.
    #[n(2)]
    pub tenant_name: String,
    /// The spellings of the number, the canonical one first.
    #[n(3)]
    pub numbers: Vec<String>,
    /// The addresses of the extension's users.
    #[n(4)]
    pub emails: Vec<String>,
    /// The IDs of the contacts with the number.
    #[n(5)]
    pub contacts: Vec<String>,
    /// The threads of the person's conversations.
    #[n(6)]
    pub threads: Vec<u64>,
    /// Whether a feature code with the number, such as `*99101`, names the person too.
    #[n(9, since = 5)]
    pub includes_feature_codes: bool,
    /// The tenant's own codes that a number follows, if it has changed any.
    #[n(120, since = 5)]
    pub codes: Vec<String>,
}

impl Person {
    /// The extension, or the number in E.164 form if the tenant's dial rules give one.
    pub fn number(&self) -> &str {
        self.numbers.first().map_or("", String::as_str)
    }

    /// Whether the text is the person's number, is a feature code with that number, or contains the PSTN number.
    pub fn is_in(&self, text: &str) -> bool {
        let is_number = |word: &str| self.numbers.iter().any(|number| number == word);
        let mut words = text.split(|c: char| !c.is_ascii_digit() && c != '+');
        is_number(text)
            || words.any(|word| word.len() >= PSTN_DIGITS_MIN && is_number(word))
            || (self.includes_feature_codes && number_in_code(text).is_some_and(is_number))
            || self.codes.iter().any(|code| text.strip_prefix(code.as_str()).is_some_and(is_number))
    }
}

/// The number that a feature code takes: `101` in `*99101`, and in `*71*101`, which sets speed dial 1.
fn number_in_code(dialled: &str) -> Option<&str> {
    let of_speed_dial = || Some(dialled.strip_prefix("*7")?.split_once('*')?.1);
    CODES.iter().find_map(|code| dialled.strip_prefix(*code)).or_else(of_speed_dial)
}

impl State {
    /// The person with this number, as a user wrote it. No refusal repeats the number, because outcomes are stored.
    pub fn person(&self, tenant: TenantId, written: &str) -> Result<Person, Refusal> {
        let config = self.tenant(tenant).ok_or_else(|| Refusal::NoTenant(tenant.to_string()))?;
        let plain = ContactNumber::plain(written.trim().trim_start_matches("tel:"));
        if !is_number(&plain) || (plain.starts_with('+') && plain.len() < PSTN_DIGITS_MIN) {
            return Err(invalid(
                "number",
                reason!(
                    BadNumber as expects(example = "101"),
                    "is neither an extension, such as {example}, nor a number, such as +442079460123"
                ),
            ));
        }
        let is_extension = |number: &str| self.extension(tenant, number).is_some();
        let numbers = if plain.len() < PSTN_DIGITS_MIN || is_extension(&plain) {
            vec![plain]
        } else {
            spellings(config.dial_rules.as_ref(), plain)
                .into_iter()
                .filter(|one| !is_extension(one))
                .collect()
        };
        let mut person = Person { tenant, tenant_name: config.name.clone(), numbers, ..Person::default() };
        person.includes_feature_codes = !legacy::ignores_feature_codes(self);
        person.codes = config.feature_codes.as_ref().map(|codes| codes.before_numbers()).unwrap_or_default();
        person.emails = self.users_of(&person).map(|user| user.email.clone()).collect();
        person.contacts = self.contacts_of(&person).map(|contact| contact.id.clone()).collect();
        self.trash.identify(&mut person);
        person.threads =
            conversations_with(&self.chat, &person).map(|(_, conversation)| conversation.thread).collect();
        Ok(person)
    }
}

/// The E.164 form of a PSTN number, then the other forms in which a phone or a carrier may have sent it.
fn spellings(rules: Option<&DialRules>, plain: String) -> Vec<String> {
    let Some(canonical) = canonical(rules, &plain) else { return vec![plain] };
    let digits = canonical.trim_start_matches('+');
    let mut others = vec![plain, digits.to_owned(), format!("00{digits}")];
    if let Some(rules) = rules {
        others.push(format!("{}{digits}", rules.international));
        if let Some(national) = digits.strip_prefix(&rules.country) {
            others.extend([format!("{}{national}", rules.national), national.to_owned()]);
        }
    }
    // A spelling that the dial rules read as another number belongs to another person.
    others
        .retain(|one| one.len() >= PSTN_DIGITS_MIN && e164(rules, one).is_none_or(|read| read == canonical));
    others.retain(|one| *one != canonical);
    others.sort();
    others.dedup();
    std::iter::once(canonical).chain(others).collect()
}

/// Digits that the dial rules do not explain are an international number without its plus sign.
fn canonical(rules: Option<&DialRules>, plain: &str) -> Option<String> {
    e164(rules, plain).or_else(|| {
        let is_nanp = plain.len() == NANP_DIGITS && rules.is_some_and(|rules| rules.country == "1");
        let digits = plain.strip_prefix("00").unwrap_or(plain);
        (!digits.starts_with(['0', '+'])).then(|| format!("+{}{digits}", if is_nanp { "1" } else { "" }))
    })
}
