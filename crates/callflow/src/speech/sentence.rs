//! Free text with variables, for text-to-speech.

use std::fmt;

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;

use super::{FORMATS, Language, SayFormat, format_named, speak};
use crate::variables::{Variables, is_name};

const CHARACTERS_MAX: usize = 1_000;
/// The limit of the speech API, after the variables are inserted.
const UTTERANCE_CHARACTERS_MAX: usize = 4_096;

/// A text such as `Your balance is {balance:amount}.`
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Sentence {
    #[n(1)]
    text: String,
}

/// A sentence with its variables inserted.
#[derive(Clone, PartialEq, Eq)]
pub struct Utterance {
    pub text: String,
    /// The text holds variables, which can be PINs. Neither it nor its audio may be stored or logged.
    pub is_private: bool,
}

/// Omits a private text.
impl fmt::Debug for Utterance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.is_private { "***" } else { &self.text })
    }
}

/// A variable, and the literal text that follows it.
struct Field<'a> {
    name: &'a str,
    format: Option<SayFormat>,
    after: &'a str,
}

impl Field<'_> {
    /// Parses the text after a `{`.
    fn parse(text: &str) -> Option<Field<'_>> {
        let (variable, after) = text.split_once('}')?;
        let (name, format) = match variable.split_once(':') {
            Some((name, format)) => (name, Some(format_named(format)?)),
            None => (variable, None),
        };
        is_name(name).then_some(Field { name, format, after })
    }
}

impl Sentence {
    pub(crate) fn is_empty(&self) -> bool {
        self.text.is_empty()
    }

    fn fields(&self) -> impl Iterator<Item = Field<'_>> {
        self.text.split('{').skip(1).filter_map(Field::parse)
    }

    /// The names of the variables in the text.
    pub(crate) fn variables(&self) -> impl Iterator<Item = &str> {
        self.fields().map(|field| field.name)
    }

    /// Inserts the variables. Returns `None` if one is unset.
    pub(crate) fn render(&self, values: &Variables, language: Language) -> Option<Utterance> {
        let mut text = self.text.split('{').next().unwrap_or_default().to_owned();
        for Field { name, format, after } in self.fields() {
            let value = values.get(name)?.trim();
            text += &format.map_or_else(|| value.to_owned(), |format| in_words(language, format, value));
            text += after;
        }
        let text = text.chars().take(UTTERANCE_CHARACTERS_MAX).collect();
        Some(Utterance { text, is_private: self.fields().next().is_some() })
    }
}

/// Writes a value out, because speech servers read dates, codes and amounts unreliably.
pub(super) fn in_words(language: Language, format: SayFormat, value: &str) -> String {
    match format {
        _ if language.is_built_in() => {}
        SayFormat::Characters => return super::grammar::characters(value).join(", "),
        _ => return value.to_owned(),
    }
    let prompts = speak(language, format, value);
    let texts = prompts.iter().map(|prompt| language.text_of(prompt.name()).unwrap_or(prompt.name()));
    let words: Vec<&str> = texts.map(|text| text.trim_end_matches('.')).collect();
    words.join(if format == SayFormat::Characters { ", " } else { " " })
}

impl TryFrom<String> for Sentence {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        if text.chars().count() > CHARACTERS_MAX {
            return Err(format!("the text to speak has more than {CHARACTERS_MAX} characters"));
        }
        if text.split('{').skip(1).any(|rest| Field::parse(rest).is_none()) {
            let formats = FORMATS.map(|(name, _)| name).join(", ");
            return Err(format!(
                "a {{ must start a variable such as {{mark:number}}; the formats are {formats}"
            ));
        }
        Ok(Sentence { text: text.trim().to_owned() })
    }
}

impl From<Sentence> for String {
    fn from(sentence: Sentence) -> String {
        sentence.text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_with_variables_is_private() {
        let sentence = Sentence::try_from("Hola {name}: {pin:characters}, {due:amount}.".to_owned()).unwrap();
        let values = [("name", "Ana"), ("pin", "47"), ("due", "21 EUR")];
        let values = values.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
        let utterance = sentence.render(&values, Language::SPANISH).unwrap();
        assert_eq!(utterance.text, "Hola Ana: cuatro, siete, veintiún euros.");
        assert_eq!(format!("{utterance:?}"), "***");
        assert_eq!(sentence.render(&Variables::default(), Language::SPANISH), None);
        for invalid in ["{mark", "{Mark}", "a {} b", "{mark:roman}", &"a".repeat(1_001)] {
            assert!(Sentence::try_from(invalid.to_owned()).is_err(), "{invalid}");
        }
    }
}
