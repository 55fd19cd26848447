//! Metrics that the machines emit as outputs.

use metrics::Label;
use tandem_switching::metric::Count;

/// Increments the counter that a machine named.
pub(crate) fn increment_counter(count: Count) {
    let labels = count.labels.into_iter().flatten().map(|(name, value)| Label::new(name, value));
    metrics::counter!(count.counter, labels.collect::<Vec<Label>>()).increment(1);
}
