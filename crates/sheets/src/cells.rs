//! The forms in which all imports find dates and amounts.

pub(crate) mod amount;
pub(crate) mod date;

/// The first IBAN in a text, without the spaces that may group it.
pub(crate) fn iban_in(text: &str) -> Option<String> {
    let words: Vec<&str> = text.split(|c: char| !c.is_ascii_alphanumeric()).take(64).collect();
    let spans = (0..words.len()).flat_map(|start| (1..=9).map(move |length| start..start + length));
    spans.filter_map(|span| Some(words.get(span)?.concat())).find(|joined| is_iban(joined))
}

/// Checks the form and the check digits (ISO 13616).
fn is_iban(text: &str) -> bool {
    let Some((head, rest)) = text.split_at_checked(4).filter(|_| (15..=34).contains(&text.len())) else {
        return false;
    };
    let append = |sum: u32, digit: u32| (sum * if digit < 10 { 10 } else { 100 } + digit) % 97;
    matches!(head.as_bytes(), [b'A'..=b'Z', b'A'..=b'Z', b'0'..=b'9', b'0'..=b'9'])
        && !rest.contains(char::is_lowercase)
        && rest.chars().chain(head.chars()).filter_map(|c| c.to_digit(36)).fold(0, append) == 1
}
