//! Sentences for people, with a code and parameters from which the console makes its own words and buttons.
//!
//! [`message!`] declares all three where the sentence arises (decision 0084).

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;
use std::ops::Deref;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

/// Makes a [`Message`] from a code, its parameters, and a format string that can name them.
///
/// Sentences that mean the same share a code, and then have the same parameters.
///
/// ```
/// let (least, limit) = (4, 12);
/// let why = tandem_callflow::message!(digits_between(least, most = limit), "is not {least} to {most} digits");
/// assert_eq!((why.text.as_str(), &why.params["most"]), ("is not 4 to 12 digits", &12.into()));
/// ```
#[macro_export]
macro_rules! message {
    ($code:ident $(($($params:tt)*))?, $($format:tt)+) => {
        $crate::with_params!(($($($params)*)?), |params| {
            $crate::Message::new(stringify!($code), params, format_args!($($format)+))
        })
    };
}

/// Evaluates each parameter once, and gives `$body` their names and their list.
#[doc(hidden)]
#[macro_export]
macro_rules! with_params {
    (@value $name:ident) => { $name };
    (@value $name:ident = $value:expr) => { $value };
    (($($name:ident $(= $value:expr)?),* $(,)?), |$params:ident| $body:block) => {{
        let ($($name,)*) = ($(&$crate::with_params!(@value $name $(= $value)?),)*);
        let $params: &[(&str, &dyn $crate::Param)] = &[$((stringify!($name), $name)),*];
        $body
    }};
}

/// A value that a [`Message`] carries in the form that it has in the API.
pub trait Param {
    fn to_value(&self) -> Value;
}

impl<T: Serialize> Param for T {
    fn to_value(&self) -> Value {
        serde_json::to_value(self).unwrap_or_default()
    }
}

/// An English sentence, with a code and parameters for a client that words it by itself.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = CodedMessage)]
pub struct Message {
    /// Text. The sentence, whose wording may change. Example: `"is not 4 to 12 digits"`.
    pub text: String,
    /// Code. The meaning of the sentence, or `other`. Later releases add codes, so show `text` for an unknown one.
    /// Example: `"digits_between"`.
    #[schema(value_type = String)]
    pub code: Cow<'static, str>,
    /// Parameters. The values that the code has, and any that say where the message applies, such as `line`.
    /// Example: `{"least": 4, "most": 12}`.
    #[schema(value_type = HashMap<String, Value>)]
    pub params: BTreeMap<String, Value>,
}

const OTHER: &str = "other";

impl Message {
    #[doc(hidden)]
    pub fn new(code: &'static str, params: &[(&str, &dyn Param)], text: fmt::Arguments<'_>) -> Message {
        let params = params.iter().map(|(name, value)| ((*name).to_owned(), value.to_value())).collect();
        Message { text: fmt::format(text), code: code.into(), params }
    }

    pub fn has_code(&self) -> bool {
        self.code != OTHER
    }

    /// Adds a parameter that says where the message applies.
    #[must_use]
    pub fn with(mut self, name: &str, value: &dyn Param) -> Message {
        self.params.insert(name.to_owned(), value.to_value());
        self
    }

    /// Puts words around the text.
    #[must_use]
    pub fn between(self, before: &str, after: &str) -> Message {
        Message { text: format!("{before}{}{after}", self.text), ..self }
    }

    /// Puts a resource before the text, as in `queue acme/sales: …`. `owner` may be empty.
    #[must_use]
    pub fn about(self, noun: &str, owner: &str, key: &str) -> Message {
        let slash = if owner.is_empty() { "" } else { "/" };
        self.with("noun", &noun).with("key", &key).between(&format!("{noun} {owner}{slash}{key}: "), "")
    }

    pub fn texts(messages: &[Message]) -> Vec<String> {
        messages.iter().map(|message| message.text.clone()).collect()
    }
}

impl From<String> for Message {
    fn from(text: String) -> Message {
        Message { text, code: OTHER.into(), params: BTreeMap::new() }
    }
}

impl From<&str> for Message {
    fn from(text: &str) -> Message {
        text.to_owned().into()
    }
}

impl Default for Message {
    fn default() -> Message {
        String::new().into()
    }
}

impl Deref for Message {
    type Target = str;

    fn deref(&self) -> &str {
        &self.text
    }
}

impl fmt::Display for Message {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.text)
    }
}

impl PartialEq<&str> for Message {
    fn eq(&self, text: &&str) -> bool {
        self.text == *text
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    #[test]
    fn parameters_keep_their_types_and_a_resource_is_added_to_both_forms() {
        let (numbers, ring) = (["101", "102"], crate::Span(20_000));
        let found = message!(rings(numbers, ring, tries = 1 + 1), "{} ring for {ring}", numbers.join(", "));
        let params = json!({"numbers": numbers, "ring": "20s", "tries": 2, "noun": "queue", "key": "sales"});
        assert_eq!(
            json!(found.about("queue", "acme", "sales")),
            json!({"text": "queue acme/sales: 101, 102 ring for 20s", "code": "rings", "params": params})
        );
    }
}
