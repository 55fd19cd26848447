//! Speaks variables such as numbers, dates and amounts by concatenating prompts, following the grammar of a language.

mod english;

use std::fmt;

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;

use crate::prompt::Prompt;
use crate::variables::{Values, is_name};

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
    Value(#[n(1)] String, #[n(2)] Sort),
}

/// How a variable is spoken.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
enum Sort {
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

const SORTS: [(&str, Sort); 5] = [
    ("characters", Sort::Characters),
    ("number", Sort::Number),
    ("date", Sort::Date),
    ("time", Sort::Time),
    ("amount", Sort::Amount),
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
            Part::Value(..) => None,
        })
    }

    /// The names of the variables in the text.
    pub(crate) fn values(&self) -> impl Iterator<Item = &str> {
        self.parts.iter().filter_map(|part| match part {
            Part::Prompt(_) => None,
            Part::Value(name, _) => Some(name.as_str()),
        })
    }

    /// The prompts to play, or `None` if a variable is unset.
    pub(crate) fn said(&self, values: &Values) -> Option<Vec<Prompt>> {
        let said = self.parts.iter().map(|part| match part {
            Part::Prompt(prompt) => Some(vec![prompt.clone()]),
            Part::Value(name, sort) => Some(spoken(*sort, values.get(name)?.trim())),
        });
        said.collect::<Option<Vec<Vec<Prompt>>>>().map(|said| said.concat())
    }
}

/// The announcement of a caller's queue position and estimated wait.
pub(crate) fn place_in_queue(place: u32, minutes: Option<u32>) -> Vec<Prompt> {
    let told = |prompt, number: u32| {
        let number = spoken(Sort::Number, &number.to_string());
        [Prompt::of_product(prompt)].into_iter().chain(number)
    };
    let place = if place <= 1 {
        vec![Prompt::of_product("queue-next")]
    } else {
        told("queue-place", place).collect()
    };
    place.into_iter().chain(minutes.into_iter().flat_map(|minutes| told("queue-minutes", minutes))).collect()
}

/// The confirmation of a wake-up call.
pub(crate) fn wake_up_at(time: &str) -> Vec<Prompt> {
    [Prompt::of_product("wake-up-at")].into_iter().chain(spoken(Sort::Time, time)).collect()
}

fn spoken(sort: Sort, value: &str) -> Vec<Prompt> {
    let words = match sort {
        Sort::Characters => None,
        Sort::Number => english::number(value),
        Sort::Date => english::date(value),
        Sort::Time => english::time(value),
        Sort::Amount => english::amount(value),
    };
    let words = words.unwrap_or_else(|| english::characters(value));
    words.iter().map(|word| Prompt::of_product(&format!("say-{word}"))).collect()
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
        let sorts = SORTS.map(|(name, _)| name).join(", ");
        format!("{word:?} is not a variable such as {{mark:number}}; the formats are {sorts}")
    };
    let value = value.strip_suffix('}').ok_or_else(why)?;
    let (name, sort) = value.split_once(':').unwrap_or((value, "characters"));
    let sort = SORTS.into_iter().find(|(known, _)| *known == sort).filter(|_| is_name(name));
    sort.map(|(_, sort)| Part::Value(name.to_owned(), sort)).ok_or_else(why)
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
            Part::Value(name, Sort::Characters) => format!("{{{name}}}"),
            Part::Value(name, sort) => {
                let known = SORTS.into_iter().find(|(_, known)| known == sort);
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
    fn a_text_is_recordings_and_values_between_them() {
        let text = Text::try_from("the-answer-is  {mark:number} {grade}".to_owned()).unwrap();
        assert_eq!(text.to_string(), "the-answer-is {mark:number} {grade}");
        assert_eq!(text.values().collect::<Vec<_>>(), ["mark", "grade"]);
        let values =
            [("mark", "42"), ("grade", "B+")].map(|(name, value)| (name.to_owned(), value.to_owned()));
        let said = text.said(&values.into_iter().collect()).unwrap();
        let names: Vec<&str> = said.iter().map(Prompt::name).collect();
        assert_eq!(names, ["the-answer-is", "say-40", "say-2", "say-b"]);
        assert_eq!(text.said(&Values::default()), None);
        for odd in ["{mark", "{Mark}", "{}", "{mark:roman}", "{mark:}"] {
            assert!(Text::try_from(odd.to_owned()).is_err(), "{odd}");
        }
    }
}
