//! Metrics that the machines emit as outputs.

use std::collections::HashMap;
use std::hash::{BuildHasherDefault, Hasher};

use metrics::{Counter, Label};
use tandem_switching::metric::Count;

/// The handles of the counters that an actor has used. A lookup in the recorder allocates and takes a shared lock.
/// Labels have few values, which bounds the size.
#[derive(Default)]
pub(crate) struct Counters(HashMap<Count, Counter, BuildHasherDefault<NameHasher>>);

/// Hashes only the length and the last eight bytes of each name. That tells most metrics and labels apart, and remote
/// peers cannot add any.
#[derive(Default)]
struct NameHasher(u64);

impl Hasher for NameHasher {
    fn write(&mut self, bytes: &[u8]) {
        let tail = bytes.iter().rev().take(8).fold(0, |word: u64, byte| (word << 8) | u64::from(*byte));
        self.0 = (self.0 ^ tail ^ bytes.len() as u64).wrapping_mul(0x9e37_79b9_7f4a_7c15).rotate_left(26);
    }

    fn finish(&self) -> u64 {
        self.0
    }
}

impl Counters {
    /// Increments the counter that a machine named.
    pub(crate) fn increment(&mut self, count: Count) {
        self.0.entry(count).or_insert_with_key(register).increment(1);
    }
}

fn register(count: &Count) -> Counter {
    let labels = count.labels.iter().flatten().map(|(name, value)| Label::new(*name, value.clone()));
    metrics::counter!(count.counter, labels.collect::<Vec<Label>>())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_set_of_labels_has_one_handle() {
        let mut counters = Counters::default();
        for code in ["200", "401", "200"] {
            counters.increment(Count::of("tandem_sip_responses_total").by("code", code));
        }
        assert_eq!(counters.0.len(), 2);
    }

    #[test]
    fn names_with_the_same_hash_have_separate_handles() {
        let mut counters = Counters::default();
        for name in ["tandem_a_dropped_total", "tandem_b_dropped_total"] {
            counters.increment(Count::of(name));
        }
        assert_eq!(counters.0.len(), 2);
    }
}
