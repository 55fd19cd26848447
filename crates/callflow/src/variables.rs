//! Call flow variables: DTMF input and values from webhooks. They last while the call is in its call flow. They can
//! hold PINs, so they are neither logged nor replicated, and a node that takes over the call collects them again.

use std::collections::BTreeMap;
use std::fmt;

use tandem_encoding::{DecodeError, Reader, Record, Shape, Writer};

/// The longest value, in bytes.
const VALUE_MAX: usize = 200;

/// A call's variables, by name.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Variables(BTreeMap<String, String>);

impl Variables {
    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }

    /// Iterates in order of name.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }

    /// The subset with these names. Unset variables are left out.
    pub(crate) fn subset(&self, names: &[String]) -> Variables {
        names
            .iter()
            .filter_map(|name| self.0.get_key_value(name))
            .map(|(n, v)| (n.clone(), v.clone()))
            .collect()
    }

    pub(crate) fn set(&mut self, name: String, value: String) {
        self.0.insert(name, value);
    }
}

/// Truncates each value to `VALUE_MAX` bytes.
impl FromIterator<(String, String)> for Variables {
    fn from_iter<T: IntoIterator<Item = (String, String)>>(values: T) -> Self {
        let truncated = |(name, value): (String, String)| {
            let end = (0..=VALUE_MAX.min(value.len())).rev().find(|end| value.is_char_boundary(*end));
            (name, value.get(..end.unwrap_or(0)).unwrap_or_default().to_owned())
        };
        Variables(values.into_iter().map(truncated).collect())
    }
}

/// Prints only the names.
impl fmt::Debug for Variables {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.0.keys()).finish()
    }
}

/// Whether `text` is a valid variable name.
pub(crate) fn is_name(text: &str) -> bool {
    (1..=32).contains(&text.len())
        && text.bytes().all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'_')
}

/// DTMF digits that are being entered. They are masked in `Debug` output and encoded as empty.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct MaskedDigits(pub(crate) String);

impl fmt::Debug for MaskedDigits {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("***")
    }
}

impl Record for MaskedDigits {
    const SHAPE: Shape = Shape::Bytes;

    fn put(&self, to: &mut Writer) {
        String::new().put(to);
    }

    fn take(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        String::take(from).map(|_| MaskedDigits::default())
    }

    fn absent() -> Option<Self> {
        Some(MaskedDigits::default())
    }

    fn is_absent(&self) -> bool {
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dtmf_input_is_neither_logged_nor_replicated() {
        let values: Variables = [("pin".to_owned(), "4711".to_owned())].into_iter().collect();
        assert_eq!((values.get("pin"), format!("{values:?}")), (Some("4711"), "{\"pin\"}".to_owned()));
        let digits = MaskedDigits("4711".to_owned());
        assert!(!format!("{digits:?}").contains("4711"));
        assert!(!String::from_utf8_lossy(&tandem_encoding::encode(&digits)).contains("4711"));
        assert!(is_name("exam_number") && !is_name("Exam") && !is_name("") && !is_name(&"a".repeat(33)));
    }
}
