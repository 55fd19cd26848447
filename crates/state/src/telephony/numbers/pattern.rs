//! Dial patterns in Asterisk's notation, without the leading underscore.

/// The longest pattern, in bytes.
pub(crate) const PATTERN_MAX: usize = 64;

/// One position of a pattern.
#[derive(Clone, Copy)]
enum Element<'a> {
    /// One key of a set, written as between brackets: `1-5`, `089`.
    OneOf(&'a str),
    /// The rest of the number, with at least this many keys.
    Rest(usize),
}

/// Whether a phone can dial this character.
pub(crate) fn is_key(byte: u8) -> bool {
    byte.is_ascii_digit() || b"+*#".contains(&byte)
}

/// The first element and what follows it. `None` if the pattern is empty or malformed there.
fn split_first(pattern: &str) -> Option<(Element<'_>, &str)> {
    let (first, rest) = pattern.split_at_checked(1)?;
    let element = match first {
        "X" | "x" => Element::OneOf("0-9"),
        "Z" | "z" => Element::OneOf("1-9"),
        "N" | "n" => Element::OneOf("2-9"),
        "." if rest.is_empty() => Element::Rest(1),
        "!" if rest.is_empty() => Element::Rest(0),
        "[" => {
            let (set, rest) = rest.split_once(']')?;
            return is_set(set.as_bytes()).then_some((Element::OneOf(set), rest));
        }
        key if key.bytes().all(is_key) => Element::OneOf(key),
        _ => return None,
    };
    Some((element, rest))
}

fn is_set(set: &[u8]) -> bool {
    let rest = match set {
        [low @ b'0'..=b'9', b'-', high @ b'0'..=b'9', rest @ ..] if low <= high => rest,
        [key, rest @ ..] if is_key(*key) => rest,
        _ => return false,
    };
    rest.is_empty() || is_set(rest)
}

fn contains(set: &[u8], key: u8) -> bool {
    match set {
        [low, b'-', high, rest @ ..] => (*low..=*high).contains(&key) || contains(rest, key),
        [one, rest @ ..] => *one == key || contains(rest, key),
        [] => false,
    }
}

pub(crate) fn is_valid(pattern: &str) -> bool {
    pattern.len() <= PATTERN_MAX
        && split_first(pattern).is_some_and(|(_, rest)| rest.is_empty() || is_valid(rest))
}

/// Whether the pattern matches the whole of `dialled`.
pub(crate) fn matches(pattern: &str, dialled: &[u8]) -> bool {
    match (split_first(pattern), dialled.split_first()) {
        (Some((Element::Rest(least), _)), _) => dialled.len() >= least,
        (Some((Element::OneOf(set), rest)), Some((key, keys))) => {
            contains(set.as_bytes(), *key) && matches(rest, keys)
        }
        _ => pattern.is_empty() && dialled.is_empty(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pattern_matches_the_whole_number() {
        for (pattern, matching, others) in [
            ("NXXXXXX", "2000000 9999999", "1000000 200000 20000000"),
            ("0Z.", "012 0987654", "01 002"),
            ("9!", "9 91", "19"),
            ("[1-37*]x", "10 39 75 *1", "40 -1 1"),
            ("+44.", "+441", "441"),
        ] {
            assert!(is_valid(pattern), "{pattern}");
            assert!(matching.split(' ').all(|number| matches(pattern, number.as_bytes())), "{pattern}");
            assert!(!others.split(' ').any(|number| matches(pattern, number.as_bytes())), "{pattern}");
        }
    }

    #[test]
    fn a_malformed_pattern_is_invalid() {
        for pattern in ["", "_9X", "9.1", "[1-", "[]", "[5-1]", "[1-]", "9 X", "é", &"X".repeat(65)] {
            assert!(!is_valid(pattern), "{pattern}");
        }
    }
}
