//! [`TextKey`], the key type for text in derived tables that change with every call.

use sha2::{Digest, Sha256};

/// The longest text that is stored as it is.
const INLINE_MAX: usize = 23;
/// Takes the place of the length in the key of a longer text.
const HASHED: u8 = u8::MAX;

/// Stands for a text in exact lookups: the text itself if it is short, and otherwise its truncated SHA-256.
///
/// The key owns no heap memory, so a lookup allocates nothing and follows no pointer, and copying a tree node changes
/// no reference count. Keys do not sort like their texts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct TextKey {
    length: u8,
    bytes: [u8; INLINE_MAX],
}

impl From<&str> for TextKey {
    fn from(text: &str) -> Self {
        let mut bytes = [0; INLINE_MAX];
        if let Some(start) = bytes.get_mut(..text.len()) {
            start.copy_from_slice(text.as_bytes());
            return TextKey { length: text.len() as u8, bytes };
        }
        let hash: [u8; 32] = Sha256::digest(text.as_bytes()).into();
        TextKey { length: HASHED, bytes: hash.first_chunk().copied().unwrap_or(bytes) }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn only_equal_texts_have_equal_keys() {
        let full = "7".repeat(INLINE_MAX);
        let (long, other) = (format!("{full}1"), format!("{full}2"));
        let texts = ["", "\0", "101", "101\0", full.as_str(), long.as_str(), other.as_str()];
        let keys: BTreeSet<TextKey> = texts.into_iter().chain(texts).map(TextKey::from).collect();
        assert_eq!(keys.len(), texts.len());
    }
}
