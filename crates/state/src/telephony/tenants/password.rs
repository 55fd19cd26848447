//! Password strength: rejects passwords that a brute-force attack finds in its first few thousand attempts.

use tandem_callflow::{Reason, reason};

const CHARACTERS_MIN: usize = 10;
const BYTES_MAX: usize = 256;

/// Words that dictionary attacks try first. They match in any case, and with any trailing digits or symbols.
const COMMON: [&str; 28] = [
    "abcdefghij",
    "admin",
    "administrator",
    "asterisk",
    "autumn",
    "baseball",
    "changeme",
    "extension",
    "football",
    "freeswitch",
    "iloveyou",
    "letmein",
    "password",
    "passwort",
    "princess",
    "q1w2e3r4t5",
    "qazwsxedc",
    "qwerty",
    "qwertyuiop",
    "secret",
    "spring",
    "summer",
    "sunshine",
    "superman",
    "telephone",
    "voicemail",
    "welcome",
    "winter",
];

/// Why a password is too weak for this extension number, or `None` if it is acceptable.
pub(crate) fn weakness(password: &str, number: &str) -> Option<Reason> {
    if password.len() > BYTES_MAX {
        return Some(reason!(TooLong as too_long(most = 256), "is longer than {most} bytes"));
    }
    if password.chars().count() < CHARACTERS_MIN {
        return Some(reason!(WeakPassword, "has fewer than 10 characters"));
    }
    if !number.is_empty() && password.replace(number, "").is_empty() {
        return Some(reason!(WeakPassword, "is the number"));
    }
    let plain = password.to_lowercase();
    let word = plain.trim_end_matches(|c: char| !c.is_alphabetic());
    if is_sequence(password) || COMMON.contains(&word) || COMMON.contains(&plain.as_str()) {
        return Some(reason!(WeakPassword, "is too common", was = "is one that everybody tries first"));
    }
    None
}

/// Whether the text is a repeated, ascending or descending sequence: `0000000000`, `1234567890`, `9876543210`.
fn is_sequence(text: &str) -> bool {
    let steps = text.as_bytes().windows(2).map(|two| match two {
        [b'9', b'0'] => 1,
        [b'0', b'9'] => -1,
        [one, next] => i16::from(*next) - i16::from(*one),
        _ => 0,
    });
    let steps: std::collections::BTreeSet<i16> = steps.collect();
    steps.len() == 1 && steps.iter().all(|step| step.abs() <= 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn common_and_predictable_passwords_are_refused() {
        for weak in [
            "",
            "4711",
            "ninechars",
            "0000000000",
            "1234567890",
            "98765432109",
            "Password123!",
            "QWERTYUIOP",
            "q1w2e3r4t5",
            "101101101101",
        ] {
            let code = weakness(weak, "101").and_then(|why| why.code());
            assert_eq!(code, Some(tandem_callflow::ReasonCode::WeakPassword), "{weak}");
        }
        assert_eq!(weakness(&"ab".repeat(200), "101"), Some(reason!(TooLong, "is longer than 256 bytes")));
        for good in ["a-long-one-please", "xk27-fjw9-pq", "phones-Secret-1", "ten letters"] {
            assert_eq!(weakness(good, "101"), None, "{good}");
        }
    }
}
