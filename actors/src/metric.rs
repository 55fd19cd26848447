//! What machines say that is to be counted.

use metrics::Label;
use tandem_switching::metric::Count;

/// Counts one more.
pub(crate) fn counted(count: Count) {
    let labels = count.labels.into_iter().flatten().map(|(name, value)| Label::new(name, value));
    metrics::counter!(count.counter, labels.collect::<Vec<Label>>()).increment(1);
}
