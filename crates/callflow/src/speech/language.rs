//! The languages of the built-in prompts.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;

use super::grammar::Grammar;
use super::{english, french, german, spanish};

/// A language, by its ISO 639-1 code. One that is not [built in](Language::BUILT_IN) has the English script and
/// grammar, and the prompts that the provider uploads.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Record, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Language {
    /// Two lower-case ASCII letters.
    #[n(1)]
    letters: u16,
}

impl Language {
    pub const ENGLISH: Language = Language::of(*b"en");
    pub const SPANISH: Language = Language::of(*b"es");
    pub const FRENCH: Language = Language::of(*b"fr");
    pub const GERMAN: Language = Language::of(*b"de");
    /// The languages whose sounds and grammar ship with Tandem.
    pub const BUILT_IN: [Language; 4] =
        [Language::ENGLISH, Language::SPANISH, Language::FRENCH, Language::GERMAN];

    const fn of(letters: [u8; 2]) -> Language {
        Language { letters: u16::from_be_bytes(letters) }
    }

    pub fn code(self) -> String {
        String::from_utf8_lossy(&self.letters.to_be_bytes()).into_owned()
    }

    pub fn is_built_in(self) -> bool {
        Language::BUILT_IN.contains(&self)
    }

    /// The name and the text of each spoken prompt of the language.
    pub fn script(self) -> impl Iterator<Item = (&'static str, &'static str)> {
        let script = match self {
            Language::SPANISH => include_str!("../../../prompts/es.txt"),
            Language::FRENCH => include_str!("../../../prompts/fr.txt"),
            Language::GERMAN => include_str!("../../../prompts/de.txt"),
            _ => include_str!("../../../prompts/en.txt"),
        };
        let lines = script.lines().filter_map(|line| line.split_once(": "));
        // The demo's colleague is no built-in prompt.
        lines.filter(|(name, text)| *text != "(a tone)" && *name != "colleague")
    }

    /// The text of a prompt.
    pub fn text_of(self, name: &str) -> Option<&'static str> {
        self.script().find(|(known, _)| *known == name).map(|(_, text)| text)
    }

    pub(super) fn grammar(self) -> &'static Grammar {
        match self {
            Language::SPANISH => &spanish::GRAMMAR,
            Language::FRENCH => &french::GRAMMAR,
            Language::GERMAN => &german::GRAMMAR,
            _ => &english::GRAMMAR,
        }
    }
}

impl Default for Language {
    fn default() -> Language {
        Language::ENGLISH
    }
}

impl TryFrom<String> for Language {
    type Error = String;

    fn try_from(code: String) -> Result<Language, String> {
        let letters =
            <[u8; 2]>::try_from(code.as_bytes()).ok().filter(|both| both.iter().all(u8::is_ascii_lowercase));
        letters
            .map(Language::of)
            .ok_or_else(|| "a language is two lower-case letters: en, es, fr, de, …".to_owned())
    }
}

impl From<Language> for String {
    fn from(language: Language) -> String {
        language.code()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_language_has_every_sentence() {
        for (name, _) in Language::ENGLISH.script().filter(|(name, _)| !name.starts_with("say-")) {
            for language in Language::BUILT_IN {
                assert!(language.text_of(name).is_some(), "{} {name}", language.code());
            }
        }
    }

    #[test]
    fn a_language_is_two_lower_case_letters() {
        assert_eq!(Language::try_from("it".to_owned()).map(Language::code), Ok("it".to_owned()));
        for invalid in ["", "EN", "en-GB", "é"] {
            assert!(Language::try_from(invalid.to_owned()).is_err(), "{invalid}");
        }
    }
}
