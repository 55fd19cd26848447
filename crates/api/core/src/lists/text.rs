//! Compares texts without regard to case and accents. The buffers are reused, because a search examines every row.

use tandem_state::names::fold_into;

/// The text that `q` looks for.
#[derive(Debug)]
pub struct Needle {
    /// In lower case, without accents.
    text: String,
    /// The text without punctuation, if it can be part of a phone number or MAC address.
    code: Option<String>,
    buffer: String,
}

impl Needle {
    pub(super) fn new(typed: &str) -> Needle {
        let mut text = String::new();
        fold_into(&mut text, typed);
        // A plus sign only starts a phone number.
        let has_inner_plus = text.trim_start_matches(is_punctuation).contains('+');
        let code = (is_code(&text) && !has_inner_plus).then(|| text.replace(is_punctuation, ""));
        Needle { text, code, buffer: String::new() }
    }

    pub(super) fn is_in(&mut self, text: &str) -> bool {
        fold_into(&mut self.buffer, text);
        if self.buffer.contains(&self.text) {
            return true;
        }
        let Some(code) = self.code.as_ref().filter(|_| is_code(text)) else { return false };
        self.buffer.retain(|c| !is_punctuation(c));
        self.buffer.contains(code)
    }
}

fn is_punctuation(c: char) -> bool {
    matches!(c, '+' | ' ' | '-' | ':' | '(' | ')')
}

fn is_code(text: &str) -> bool {
    text.chars().all(|c| c.is_ascii_hexdigit() || is_punctuation(c)) && !text.chars().all(is_punctuation)
}

/// Sets `buffer` to a JSON value as text in lower case, without accents. `null` is empty.
pub(super) fn set_text_of(buffer: &mut String, json: &[u8]) {
    let json = str::from_utf8(json).unwrap_or_default();
    match json.strip_prefix('"').and_then(|quoted| quoted.strip_suffix('"')) {
        Some(text) if text.contains('\\') => {
            fold_into(buffer, &serde_json::from_str::<String>(json).unwrap_or_default());
        }
        Some(text) => fold_into(buffer, text),
        None => fold_into(buffer, if json == "null" { "" } else { json }),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::lists::Row;

    #[test]
    fn a_search_matches_values_in_any_case_and_numbers_however_they_are_typed() {
        let item =
            json!({"name": "Zoë Ångström", "mac": "001565aabbcc", "to": {"numbers": ["+442079460100"]}});
        let finds = |text: &str| item.has_text(&mut Needle::new(text));
        for text in ["ÅNG", "zoe angstrom", "00:15:65:AA", "20 7946 0100", "(20) 7946-01"] {
            assert!(finds(text), "{text}");
        }
        for text in ["name", "numbers", "7947", "-", "79+46"] {
            assert!(!finds(text), "{text}");
        }
    }

    #[test]
    fn a_value_is_compared_without_its_quotes_and_escapes() {
        for (json, text) in
            [(r#""Ann""#, "ann"), (r#""\"A\"""#, "\"a\""), ("null", ""), ("", ""), ("1.5", "1.5")]
        {
            let mut buffer = "stale".to_owned();
            set_text_of(&mut buffer, json.as_bytes());
            assert_eq!(buffer, text);
        }
    }
}
