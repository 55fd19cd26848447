//! Speaks variables such as numbers, dates and amounts by concatenating prompts, following the grammar of a language.

mod english;
mod french;
mod german;
mod grammar;
mod language;
mod sentence;
mod spanish;
#[cfg(test)]
mod translations;

use std::fmt;

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;

use crate::prompt::Prompt;
use crate::variables::{Variables, is_name};

pub use language::Language;
pub use sentence::{Sentence, Utterance};

/// A sequence of prompt names and variables, such as `the-answer-is {mark:number}`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Text {
    #[n(1)]
    parts: Vec<Part>,
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
enum Part {
    #[n(1)]
    Prompt(#[n(1)] Prompt),
    #[n(2)]
    Variable(#[n(1)] String, #[n(2)] SayFormat),
}

/// How a variable is spoken.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
enum SayFormat {
    /// Spelled letter by letter. Also the fallback for a value that does not match its format.
    #[n(1)]
    Characters,
    /// `342`, `-7.5`
    #[n(2)]
    Number,
    /// `2026-12-21`
    #[n(3)]
    Date,
    /// `14:05`
    #[n(4)]
    Time,
    /// `12.50 GBP`
    #[n(5)]
    Amount,
}

const FORMATS: [(&str, SayFormat); 5] = [
    ("characters", SayFormat::Characters),
    ("number", SayFormat::Number),
    ("date", SayFormat::Date),
    ("time", SayFormat::Time),
    ("amount", SayFormat::Amount),
];

/// The most prompts and variables in one text.
const PARTS_MAX: usize = 50;

impl Text {
    pub(crate) fn is_empty(&self) -> bool {
        self.parts.is_empty()
    }

    pub(crate) fn prompts(&self) -> impl Iterator<Item = &Prompt> {
        self.parts.iter().filter_map(|part| match part {
            Part::Prompt(prompt) => Some(prompt),
            Part::Variable(..) => None,
        })
    }

    /// The names of the variables in the text.
    pub(crate) fn variables(&self) -> impl Iterator<Item = &str> {
        self.parts.iter().filter_map(|part| match part {
            Part::Prompt(_) => None,
            Part::Variable(name, _) => Some(name.as_str()),
        })
    }

    /// The prompts to play, or `None` if a variable is unset.
    pub(crate) fn render(&self, values: &Variables, language: Language) -> Option<Vec<Prompt>> {
        let rendered = self.parts.iter().map(|part| match part {
            Part::Prompt(prompt) => Some(vec![prompt.clone()]),
            Part::Variable(name, format) => Some(speak(language, *format, values.get(name)?.trim())),
        });
        rendered.collect::<Option<Vec<Vec<Prompt>>>>().map(|rendered| rendered.concat())
    }
}

/// The announcement of a caller's queue position and estimated wait.
pub(crate) fn queue_position(position: u32, minutes: Option<u32>) -> Vec<Prompt> {
    let announce =
        |prompt, number: u32| vec![Prompt::built_in(prompt), placeholder("number", &number.to_string())];
    let position =
        if position <= 1 { vec![Prompt::built_in("queue-next")] } else { announce("queue-place", position) };
    position
        .into_iter()
        .chain(minutes.into_iter().flat_map(|minutes| announce("queue-minutes", minutes)))
        .collect()
}

/// The confirmation of a wake-up call.
pub(crate) fn wake_up_confirmation(time: &str) -> Vec<Prompt> {
    vec![Prompt::built_in("wake-up-at"), placeholder("time", time)]
}

/// A text, letter by letter.
pub(crate) fn spelled(text: &str) -> Prompt {
    placeholder("characters", text)
}

/// Stands for a value until [`localize`] speaks it, because steps do not know the language. No real prompt has a space
/// in its name.
fn placeholder(format: &str, value: &str) -> Prompt {
    Prompt::built_in(&format!("{format} {value}"))
}

/// Replaces the placeholders among a step's prompts with the words of a language.
pub(crate) fn localize(prompts: Vec<Prompt>, language: Language) -> Vec<Prompt> {
    let spoken = |prompt: &Prompt| {
        let (format, value) = prompt.name().split_once(' ')?;
        Some(speak(language, format_named(format)?, value))
    };
    prompts.into_iter().flat_map(|prompt| spoken(&prompt).unwrap_or_else(|| vec![prompt])).collect()
}

fn format_named(name: &str) -> Option<SayFormat> {
    FORMATS.into_iter().find(|(known, _)| *known == name).map(|(_, format)| format)
}

fn speak(language: Language, format: SayFormat, value: &str) -> Vec<Prompt> {
    let grammar = language.grammar();
    let words = match format {
        SayFormat::Characters => None,
        SayFormat::Number => grammar.number(value),
        SayFormat::Date => grammar.date(value),
        SayFormat::Time => grammar.time(value),
        SayFormat::Amount => grammar.amount(value),
    };
    let words = words.unwrap_or_else(|| grammar::characters(value));
    words.iter().map(|word| Prompt::built_in(&format!("say-{word}"))).collect()
}

impl TryFrom<String> for Text {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let parts: Vec<Part> = text.split_whitespace().map(part).collect::<Result<_, _>>()?;
        if parts.len() > PARTS_MAX {
            Err(format!("the text has more than {PARTS_MAX} prompts and variables"))
        } else {
            Ok(Text { parts })
        }
    }
}

fn part(word: &str) -> Result<Part, String> {
    let Some(value) = word.strip_prefix('{') else { return Ok(Part::Prompt(word.to_owned().into())) };
    let why = || {
        let formats = FORMATS.map(|(name, _)| name).join(", ");
        format!("{word:?} is not a variable such as {{mark:number}}; the formats are {formats}")
    };
    let value = value.strip_suffix('}').ok_or_else(why)?;
    let (name, format) = value.split_once(':').unwrap_or((value, "characters"));
    let format = format_named(format).filter(|_| is_name(name));
    format.map(|format| Part::Variable(name.to_owned(), format)).ok_or_else(why)
}

impl From<Text> for String {
    fn from(text: Text) -> String {
        text.to_string()
    }
}

impl fmt::Display for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let word = |part: &Part| match part {
            Part::Prompt(prompt) => prompt.name().to_owned(),
            Part::Variable(name, SayFormat::Characters) => format!("{{{name}}}"),
            Part::Variable(name, format) => {
                let known = FORMATS.into_iter().find(|(_, known)| known == format);
                format!("{{{name}:{}}}", known.map(|(name, _)| name).unwrap_or_default())
            }
        };
        f.write_str(&self.parts.iter().map(word).collect::<Vec<_>>().join(" "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_is_a_sequence_of_prompts_and_variables() {
        let text = Text::try_from("the-answer-is  {mark:number} {grade}".to_owned()).unwrap();
        assert_eq!(text.to_string(), "the-answer-is {mark:number} {grade}");
        assert_eq!(text.variables().collect::<Vec<_>>(), ["mark", "grade"]);
        let values =
            [("mark", "42"), ("grade", "B+")].map(|(name, value)| (name.to_owned(), value.to_owned()));
        let rendered = text.render(&values.into_iter().collect(), Language::ENGLISH).unwrap();
        let names: Vec<&str> = rendered.iter().map(Prompt::name).collect();
        assert_eq!(names, ["the-answer-is", "say-40", "say-2", "say-b"]);
        assert_eq!(text.render(&Variables::default(), Language::ENGLISH), None);
        for invalid in ["{mark", "{Mark}", "{}", "{mark:roman}", "{mark:}"] {
            assert!(Text::try_from(invalid.to_owned()).is_err(), "{invalid}");
        }
    }
}
