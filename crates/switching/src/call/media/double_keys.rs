//! Some phones and carriers send each key twice: in their media, and by INFO. Such a key counts once.

use crate::machine::Now;

/// The longest time between a key's two copies. An event begins when the key is pressed, and INFO follows its release.
const PAIR_MS: u64 = 2_000;

/// The keys of one peer.
#[derive(Debug, Clone, Default)]
pub(super) struct DoubleKeys {
    /// The last key that has come only once.
    single: Option<Key>,
    has_seen_pair: bool,
}

#[derive(Debug, Clone, Copy)]
struct Key {
    digit: char,
    is_info: bool,
    at_ms: u64,
}

impl DoubleKeys {
    /// Notes a key in the media. Returns whether INFO has already brought it.
    pub(super) fn is_second_in_media(&mut self, now: Now, digit: char) -> bool {
        self.completes_pair(Key { digit, is_info: false, at_ms: now.steady_ms })
    }

    /// Notes a key by INFO. Returns whether the media brings it too. After the first pair only events count, because
    /// the relay passes them on by itself.
    pub(super) fn is_second_by_info(&mut self, now: Now, digit: char, has_events: bool) -> bool {
        (self.has_seen_pair && has_events)
            || self.completes_pair(Key { digit, is_info: true, at_ms: now.steady_ms })
    }

    /// Notes a key. Returns whether it is the second copy of the last one.
    fn completes_pair(&mut self, key: Key) -> bool {
        let is_pair = self.single.is_some_and(|first| {
            first.digit == key.digit
                && first.is_info != key.is_info
                && key.at_ms.saturating_sub(first.at_ms) <= PAIR_MS
        });
        self.has_seen_pair |= is_pair;
        self.single = Some(key).filter(|_| !is_pair);
        is_pair
    }
}
