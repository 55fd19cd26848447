//! Metrics that the machines emit as outputs.

use std::collections::HashMap;

use metrics::{Counter, Label};
use tandem_switching::metric::Count;

/// The handles of the counters that an actor has used. A lookup in the recorder allocates and takes a shared lock.
/// Labels have few values, which bounds the size.
#[derive(Default)]
pub(crate) struct Counters(HashMap<Count, Counter>);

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
}
