//! The mappings that answer an import's question. The text shows them as flags, and the console makes buttons of them.

use std::fmt;

use serde_json::{Value, json};
use tandem_state::Message;

/// Appends advice to a [`Message`]. Each `{}` of the format string takes an [`Answer`].
#[macro_export]
macro_rules! advise {
    ($question:expr, $advice:literal $(, $answer:expr)+ $(,)?) => {
        $crate::Answer::offer($question, format!($advice $(, $answer)+), &[$($answer),+])
    };
}

/// The settings of a mapping that together answer a question.
#[derive(Debug, Clone)]
pub struct Answer {
    flags: String,
    /// Pairs of a name and a value. The value is null if the user has to choose it.
    settings: Vec<Value>,
}

impl Answer {
    /// An option with one of its fixed values, or a column by its number.
    pub fn word(name: &str, value: &str) -> Answer {
        Answer { flags: format!("--map {name}={value}"), settings: vec![json!([name, value])] }
    }

    /// A value that may need quotes, such as a header.
    pub fn text(name: &str, value: &str) -> Answer {
        Answer { flags: format!("--map {name}={value:?}"), ..Answer::word(name, value) }
    }

    /// A setting whose value the user has to choose. `shown` is an example or a placeholder, or empty.
    pub fn open(name: &str, shown: &str) -> Answer {
        let equals = if shown.is_empty() { "" } else { "=" };
        Answer { flags: format!("--map {name}{equals}{shown}"), settings: vec![json!([name, null])] }
    }

    #[must_use]
    pub fn and(self, other: Answer) -> Answer {
        Answer { flags: format!("{self} {other}"), settings: [self.settings, other.settings].concat() }
    }

    /// Adds to the parameters `advice`, which is the part of the text that names flags, and `answers`.
    #[doc(hidden)]
    pub fn offer(question: Message, advice: String, answers: &[Answer]) -> Message {
        let known = |name: &str| question.params.get(name);
        let earlier = known("answers").and_then(Value::as_array).into_iter().flatten().cloned();
        let all: Vec<Value> = earlier.chain(answers.iter().map(|answer| json!(answer.settings))).collect();
        let whole = format!("{}{advice}", known("advice").and_then(Value::as_str).unwrap_or_default());
        question.with("advice", &whole).with("answers", &all).between("", &advice)
    }
}

impl fmt::Display for Answer {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.flags)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_answer_is_in_the_text_and_in_the_parameters() {
        let both = || Answer::text("prefix", "Code, long").and(Answer::word("unit", "cents"));
        let asked =
            advise!(advise!("unclear".into(), "; use {}", both()), ", or {}", Answer::open("sheet", "NAME"));
        let advice = r#"; use --map prefix="Code, long" --map unit=cents, or --map sheet=NAME"#;
        assert_eq!(asked.text, format!("unclear{advice}"));
        let answers = json!([[["prefix", "Code, long"], ["unit", "cents"]], [["sheet", null]]]);
        assert_eq!(json!(asked.params), json!({"advice": advice, "answers": answers}));
    }
}
