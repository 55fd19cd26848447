//! A histogram of durations with logarithmic buckets about 3% wide. Adding a sample does not allocate.

use std::time::Duration;

const PER_OCTAVE: f64 = 24.0;
const BUCKETS: usize = 24 * 40;

/// The count of each bucket and the largest sample, in nanoseconds.
#[derive(Debug, Clone)]
pub struct Histogram {
    buckets: Vec<u64>,
    count: u64,
    max_ns: u64,
}

impl Default for Histogram {
    fn default() -> Self {
        Histogram { buckets: vec![0; BUCKETS], count: 0, max_ns: 0 }
    }
}

impl Histogram {
    /// Adds a sample in nanoseconds.
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        clippy::cast_precision_loss,
        reason = "bounded by BUCKETS"
    )]
    pub fn add(&mut self, ns: u64) {
        let bucket = ((ns.max(1) as f64).log2() * PER_OCTAVE) as usize;
        if let Some(slot) = self.buckets.get_mut(bucket.min(BUCKETS - 1)) {
            *slot += 1;
        }
        self.count += 1;
        self.max_ns = self.max_ns.max(ns);
    }

    /// Adds a sample.
    pub fn add_duration(&mut self, duration: Duration) {
        self.add(u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX));
    }

    /// Adds the samples of another histogram.
    pub fn merge(&mut self, other: &Histogram) {
        self.buckets.iter_mut().zip(&other.buckets).for_each(|(own, more)| *own += more);
        self.count += other.count;
        self.max_ns = self.max_ns.max(other.max_ns);
    }

    /// The number of samples.
    pub fn count(&self) -> u64 {
        self.count
    }

    /// The percentile `share` (0 to 1) in milliseconds, or 0 without samples.
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        clippy::cast_precision_loss,
        reason = "bounded by count"
    )]
    pub fn percentile_ms(&self, share: f64) -> f64 {
        let rank = ((self.count as f64 * share).ceil() as u64).max(1);
        let mut seen = 0;
        for (bucket, number) in self.buckets.iter().enumerate() {
            seen += number;
            if seen >= rank {
                return (((bucket + 1) as f64 / PER_OCTAVE).exp2()).min(self.max_ns as f64) / 1e6;
            }
        }
        0.0
    }

    /// The largest sample in milliseconds.
    #[expect(clippy::cast_precision_loss, reason = "a report")]
    pub fn max_ms(&self) -> f64 {
        self.max_ns as f64 / 1e6
    }

    /// The count, p50, p99 and maximum as JSON, in milliseconds with three decimals.
    pub fn json(&self) -> serde_json::Value {
        let round = |ms: f64| (ms * 1000.0).round() / 1000.0;
        serde_json::json!({
            "count": self.count,
            "p50": round(self.percentile_ms(0.5)),
            "p99": round(self.percentile_ms(0.99)),
            "max": round(self.max_ms()),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn percentiles_are_accurate_to_one_bucket() {
        let mut histogram = Histogram::default();
        (1..=1000).for_each(|n| histogram.add(n * 1_000_000));
        assert!((histogram.percentile_ms(0.5) - 500.0).abs() < 20.0);
        assert!((histogram.percentile_ms(0.99) - 990.0).abs() < 35.0);
        assert!((histogram.max_ms() - 1000.0).abs() < f64::EPSILON);
        assert!(Histogram::default().percentile_ms(0.5).abs() < f64::EPSILON);
    }
}
