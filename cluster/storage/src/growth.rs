//! Tells when a node's disk will be full, from one sample of its used space for each day.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use super::files::{DiskSpace, RESERVE};

const FILE: &str = "disk-growth.json";
const DAY_S: u64 = 86_400;
/// Whole weeks, because a weekend adds less than a working day.
const DAYS_KEPT: u64 = 28;
const SAMPLES_MIN: usize = 3;
/// A later date means nothing.
const HORIZON_DAYS: u64 = 3_650;

/// The used bytes of the data directory's disk, by the day since 1970.
#[derive(Debug, Default)]
pub struct Growth(BTreeMap<u64, u64>);

/// When a disk will have only [`RESERVE`] left.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Forecast {
    /// There are too few samples.
    Unknown,
    Never,
    In {
        days: u64,
        bytes_per_day: u64,
    },
}

impl Growth {
    /// A file that is missing or damaged has no samples.
    pub fn load(data: &Path) -> Growth {
        let stored = std::fs::read(data.join(FILE)).unwrap_or_default();
        Growth(serde_json::from_slice(&stored).unwrap_or_default())
    }

    /// Stores the first sample of each day.
    pub fn record(&mut self, data: &Path, space: DiskSpace, now_s: u64) -> io::Result<()> {
        let today = now_s / DAY_S;
        if self.0.contains_key(&today) {
            return Ok(());
        }
        // Samples of the future come from a clock that was wrong.
        self.0.retain(|day, _| (today.saturating_sub(DAYS_KEPT)..today).contains(day));
        self.0.insert(today, space.total.saturating_sub(space.free));
        let temporary = data.join(FILE).with_extension("tmp");
        std::fs::write(&temporary, serde_json::to_vec(&self.0)?)?;
        std::fs::rename(temporary, data.join(FILE))
    }

    pub fn forecast(&self, space: DiskSpace) -> Forecast {
        let Some(bytes_per_day) = self.bytes_per_day() else { return Forecast::Unknown };
        match space.free.saturating_sub(RESERVE).checked_div(bytes_per_day) {
            Some(days) if days <= HORIZON_DAYS => Forecast::In { days, bytes_per_day },
            _ => Forecast::Never,
        }
    }

    /// The median growth between samples that are up to a week apart. One large copy or deletion thus changes little.
    /// 0 if the disk does not fill.
    fn bytes_per_day(&self) -> Option<u64> {
        let samples: Vec<(u64, u64)> = self.0.iter().map(|(day, used)| (*day, *used)).collect();
        let apart = if samples.len() >= 14 { 7 } else { 1 };
        let pairs = samples.iter().zip(samples.iter().skip(apart));
        let mut rates: Vec<u64> =
            pairs.map(|((day, used), (later, then))| then.saturating_sub(*used) / (later - day)).collect();
        rates.sort_unstable();
        rates.get(rates.len().saturating_sub(1) / 2).copied().filter(|_| samples.len() >= SAMPLES_MIN)
    }
}

impl Forecast {
    /// The clause for `tandem doctor`.
    pub fn describe(self, now_s: u64) -> String {
        match self {
            Forecast::Unknown => format!("a forecast needs {SAMPLES_MIN} days of operation"),
            Forecast::Never => "it will not be full within ten years".to_owned(),
            Forecast::In { days, bytes_per_day } => {
                let at = i64::try_from(now_s + days * DAY_S).ok();
                let at = at.and_then(|at| jiff::Timestamp::from_second(at).ok()).unwrap_or_default();
                let (date, rate) = (at.strftime("%Y-%m-%d"), bytes_per_day as f64 / 1e9);
                format!("at {rate:.2} GB a day, it will be full on {date}")
            }
        }
    }

    /// Infinite if the disk does not fill, or if that is not known yet.
    pub fn seconds(self) -> f64 {
        match self {
            Forecast::In { days, .. } => (days * DAY_S) as f64,
            Forecast::Unknown | Forecast::Never => f64::INFINITY,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const GB: u64 = 1_000_000_000;
    /// 2027-01-04, a Monday.
    const MONDAY_S: u64 = 1_799_020_800;

    /// The forecast of a restarted node after one sample for each day. 72 GB are free at the end.
    fn forecast(used_gb: impl IntoIterator<Item = u64>) -> Forecast {
        let data = tempfile::tempdir().unwrap();
        for (day, used) in (0..).zip(used_gb) {
            let space = DiskSpace { free: (5_000 - used) * GB, total: 5_000 * GB };
            Growth::load(data.path()).record(data.path(), space, MONDAY_S + day * DAY_S).unwrap();
        }
        let growth = Growth::load(data.path());
        assert!(growth.0.len() <= 29);
        growth.forecast(DiskSpace { free: 72 * GB, total: 5_000 * GB })
    }

    /// 7 GB on each working day, and nothing at the weekend.
    fn working_days(day: u64) -> u64 {
        1_000 + day / 7 * 35 + (day % 7).min(5) * 7
    }

    #[test]
    fn the_date_follows_the_weekly_growth() {
        let found = forecast((0..100).map(working_days));
        assert_eq!(found, Forecast::In { days: 14, bytes_per_day: 5 * GB });
        assert_eq!(found.describe(MONDAY_S), "at 5.00 GB a day, it will be full on 2027-01-18");
    }

    #[test]
    fn one_large_copy_or_deletion_leaves_the_date() {
        let steady = forecast((0..28).map(working_days));
        assert_eq!(forecast((0..28).map(|day| working_days(day) + u64::from(day > 15) * 900)), steady);
        assert_eq!(forecast((0..28).map(|day| working_days(day) - u64::from(day > 15) * 900)), steady);
    }

    #[test]
    fn a_new_or_steady_disk_has_no_date() {
        assert_eq!(forecast([10, 20]), Forecast::Unknown);
        assert_eq!(forecast([10, 11, 12]), Forecast::In { days: 70, bytes_per_day: GB });
        assert_eq!(forecast([30, 30, 29, 30, 30]), Forecast::Never);
    }
}
