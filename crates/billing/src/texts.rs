//! Translates the texts of invoices, and of the e-mails to customers and users.
//!
//! The English text is in the code, and is the key in each catalogue under `crates/billing/texts`. A language without a
//! catalogue gets English. A language model has translated the catalogues.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::sync::LazyLock;

use jiff::civil::Date;
use tandem_state::config::{Resource, User};
use tandem_state::{Common, Language, TenantId};

type Catalogue = BTreeMap<String, String>;

const COUNTRIES: &str = include_str!("../texts/countries.txt");

static CATALOGUES: LazyLock<BTreeMap<Language, Catalogue>> = LazyLock::new(|| {
    let files = [
        (Language::GERMAN, include_str!("../texts/de.json")),
        (Language::FRENCH, include_str!("../texts/fr.json")),
        (Language::SPANISH, include_str!("../texts/es.json")),
    ];
    files.map(|(language, json)| (language, serde_json::from_str(json).unwrap_or_default())).into()
});

/// Writes texts, days and amounts in one language. The default is English.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Locale {
    /// `None` for English.
    language: Option<Language>,
}

impl Locale {
    pub fn new(language: Option<Language>) -> Locale {
        Locale { language: language.filter(|language| CATALOGUES.contains_key(language)) }
    }

    /// For an ISO 639-1 code. Any other text gives English.
    pub fn of_code(code: &str) -> Locale {
        Locale::new(Language::try_from(code.to_owned()).ok())
    }

    pub fn of_tenant(state: &Common, tenant: TenantId) -> Locale {
        Locale::new(state.tenant(tenant).and_then(|tenant| tenant.language))
    }

    /// In the language of the owner's user who has this e-mail address, or else in the tenant's.
    pub fn of_recipient(state: &Common, owner: TenantId, to: &str) -> Locale {
        let user = state.find::<User>(owner, &User::normalize_key(to));
        let own = user.and_then(|user| user.language.as_deref());
        own.map_or_else(|| Locale::of_tenant(state, owner), Locale::of_code)
    }

    /// `None` for English.
    pub fn language(self) -> Option<Language> {
        self.language
    }

    /// Translates a text, or a `strftime` format. Pass a literal, so that the test of the catalogues finds it.
    pub fn tr(self, english: &'static str) -> &'static str {
        let catalogue = self.language.and_then(|language| CATALOGUES.get(&language));
        catalogue.and_then(|texts| texts.get(english)).map_or(english, String::as_str)
    }

    /// Like [`Locale::tr`], and replaces each `{name}` with its value.
    pub fn tr_with(self, english: &'static str, values: &[(&str, &dyn Display)]) -> String {
        let mut parts = Locale::tr(self, english).split('{');
        let mut text = parts.next().unwrap_or_default().to_owned();
        for (name, rest) in parts.filter_map(|part| part.split_once('}')) {
            text.extend(values.iter().find(|(known, _)| *known == name).map(|(_, value)| value.to_string()));
            text.push_str(rest);
        }
        text
    }

    /// A day that is given as `2026-12-31`.
    pub fn day(self, iso: &str) -> String {
        let day = self.language.and_then(|_| iso.parse::<Date>().ok());
        day.map_or_else(|| iso.to_owned(), |day| day.strftime(self.tr("%Y-%m-%d")).to_string())
    }

    /// The name of the country with this ISO 3166 code.
    pub fn country(self, code: &str) -> Option<&'static str> {
        let row = |key: &str| {
            COUNTRIES.lines().map(|row| row.split('|')).find(|row| row.clone().next() == Some(key))
        };
        let language = self.language.unwrap_or(Language::ENGLISH);
        row(code)?.nth(row("code")?.position(|column| column == language.code())?)
    }

    /// A decimal number. All languages with a catalogue have a decimal comma.
    pub fn number(self, number: &dyn Display) -> String {
        let text = number.to_string();
        if self.language.is_some() { text.replace('.', ",") } else { text }
    }

    /// An amount with its currency.
    pub fn money(self, currency: &str, amount: &dyn Display) -> String {
        self.tr_with("{currency} {amount}", &[("currency", &currency), ("amount", &self.number(amount))])
    }
}

#[cfg(test)]
mod tests;
