//! The cursor of a searched or sorted list. It names the last row of a page by its keys, so that a change between two
//! pages neither repeats nor skips another row.

use std::fmt;

use crate::token::hex;

/// The longest sort key that a cursor holds, because a URL is limited.
pub(super) const KEY_BYTES_MAX: usize = 1_024;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Cursor {
    /// The number of matches to skip. Earlier releases issue it, and so does a row whose sort key is too long.
    Offset(usize),
    /// A sort key, and the list's own cursor after the row, which decides among rows with that key.
    Row(String, String),
    /// A sort key, and how many rows with that key follow. An archive grows at its start, so that number is stable.
    Remaining(String, usize),
}

impl Cursor {
    pub(super) fn parse(text: &str) -> Option<Cursor> {
        if let Some(offset) = text.strip_prefix("at") {
            return offset.parse().ok().map(Cursor::Offset);
        }
        let (key, rest) = text.strip_prefix('k')?.split_once('-')?;
        let key = String::from_utf8(base16ct::mixed::decode_vec(key).ok()?).ok()?;
        match rest.split_at_checked(1)? {
            ("r", own) => Some(Cursor::Row(key, own.to_owned())),
            ("n", count) => Some(Cursor::Remaining(key, count.parse().ok()?)),
            _ => None,
        }
    }
}

impl fmt::Display for Cursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Cursor::Offset(offset) => write!(f, "at{offset}"),
            Cursor::Row(key, own) => write!(f, "k{}-r{own}", hex(key.as_bytes())),
            Cursor::Remaining(key, count) => write!(f, "k{}-n{count}", hex(key.as_bytes())),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cursor_is_read_as_it_was_written() {
        for cursor in [
            Cursor::Offset(7),
            Cursor::Row(String::new(), "a-b".into()),
            Cursor::Remaining("zoë-1".into(), 0),
        ] {
            assert_eq!(Cursor::parse(&cursor.to_string()), Some(cursor));
        }
        for text in ["", "at", "k", "k-", "k-é", "kff-n1", "k61-nx", "6161"] {
            assert_eq!(Cursor::parse(text), None, "{text}");
        }
    }
}
