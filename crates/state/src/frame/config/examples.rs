//! Adds an example to the parser's error for a value that must be an object with one key.

/// The first keys that the error lists as expected, and an example of the right form.
const EXAMPLES: [(&str, &str); 3] = [
    ("extension, flow", r#"to: {extension: "101"}"#),
    ("wake_up, number", r#"to: {number: "101"}"#),
    ("pause, log_in", r#"set: {wake_up: "07:30"}"#),
];

/// Completes an error of the JSON or YAML parser. Only the former quotes the expected keys.
pub fn with_example(error: &str) -> String {
    let unquoted = error.replace('`', "");
    let example = EXAMPLES.iter().find(|(keys, _)| unquoted.contains(&format!("expected one of {keys}")));
    match example {
        Some((_, example)) => format!("{error}; write the key with its value, such as `{example}`"),
        None if error.contains("invalid type: unit variant") => {
            format!("{error}; write the key with its value, as `{{KEY: VALUE}}`")
        }
        None => error.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use serde::de::DeserializeOwned;
    use tandem_callflow::Setting;

    use super::*;
    use crate::config::{NumberTarget, QueueStrategy, ScheduledTarget};

    fn error<T: DeserializeOwned>(word: &str) -> String {
        with_example(&serde_json::from_value::<T>(word.into()).err().unwrap().to_string())
    }

    #[test]
    fn a_bare_value_gets_the_form_with_a_key() {
        assert!(error::<NumberTarget>("101").ends_with(r#"such as `to: {extension: "101"}`"#));
        assert!(error::<ScheduledTarget>("101").ends_with(r#"such as `to: {number: "101"}`"#));
        assert!(error::<Setting>("07:30").ends_with(r#"such as `set: {wake_up: "07:30"}`"#));
        assert!(error::<NumberTarget>("extension").ends_with("as `{KEY: VALUE}`"));
        assert!(!error::<QueueStrategy>("101").contains("write the key"));
    }
}
