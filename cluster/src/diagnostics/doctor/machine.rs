//! The checks of a node's disk, and of its limit on open files.

use std::fs::{File, OpenOptions};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use tandem_storage::files::{DiskSpace, RESERVE};
use tandem_storage::growth::{Forecast, Growth};

use super::{Finding, Level};
use crate::leadership::clock::wall_s;

const FLUSH_GOOD: Duration = Duration::from_millis(20);
/// A flush this slow uses up the whole p99 target for commit latency.
const FLUSH_BAD: Duration = Duration::from_millis(250);
/// The measurement of the disk starts no flush after half of this time, and a disk that hangs is reported after it.
const DISK_TIMEOUT: Duration = Duration::from_secs(3);
/// The time that an operator gets to enlarge a disk.
const FULL_NOTICE_DAYS: u64 = 30;
/// Each call uses two sockets, and each TCP phone one.
const FILES_GOOD: u64 = 65_536;
/// The limit on open files that the packaged systemd unit sets.
const FILES_ADVISED: u64 = 262_144;

pub(super) async fn check(data: PathBuf) -> Vec<Finding> {
    let measured = tokio::task::spawn_blocking(move || [flush(&measure_flush(&data)), space(&data), files()]);
    match tokio::time::timeout(DISK_TIMEOUT, measured).await {
        Ok(found) => found.into_iter().flatten().collect(),
        Err(_) => vec![flush(&Err(io::Error::other(format!("the disk hangs for over {DISK_TIMEOUT:?}"))))],
    }
}

/// Measures the latency of several small synced appends.
fn measure_flush(data: &Path) -> io::Result<Vec<Duration>> {
    const TIMES: usize = 9;
    let path = data.join("checkup.tmp");
    let mut file: File = OpenOptions::new().create(true).truncate(true).write(true).open(&path)?;
    // Unlink at once: the file needs no name. A concurrent check may already have removed it.
    let _ = std::fs::remove_file(&path);
    let began = Instant::now();
    let took = (0..TIMES).take_while(|_| began.elapsed() < DISK_TIMEOUT / 2).map(|_| {
        let started = Instant::now();
        file.write_all(&[0; 4096])?;
        file.sync_data()?;
        Ok(started.elapsed())
    });
    took.collect()
}

fn flush(took: &io::Result<Vec<Duration>>) -> Finding {
    let mut took = match took {
        Ok(took) => took.clone(),
        Err(error) => {
            let todo = "this node cannot write durably: check the disk";
            return Finding::bad("disk flush", Level::Failure, error.to_string(), todo);
        }
    };
    took.sort_unstable();
    let median = took.get(took.len() / 2).copied().unwrap_or_default();
    let worst = took.last().copied().unwrap_or_default();
    let what = format!("{:.1} ms, at worst {:.1} ms", median.as_secs_f64() * 1e3, worst.as_secs_f64() * 1e3);
    let todo = "every commit waits for a flush: use a dedicated disk with a power-loss-protected write cache";
    match median {
        good if good <= FLUSH_GOOD => Finding::ok("disk flush", what),
        slow if slow <= FLUSH_BAD => Finding::bad("disk flush", Level::Warning, what, todo),
        _ => Finding::bad("disk flush", Level::Failure, what, todo),
    }
}

fn space(data: &Path) -> Finding {
    match DiskSpace::of(data) {
        Ok(space) => evaluate_space(space, Growth::load(data).forecast(space)),
        Err(error) => Finding::bad(
            "disk space",
            Level::Failure,
            error.to_string(),
            "check the disk of the data directory",
        ),
    }
}

fn evaluate_space(space @ DiskSpace { free, total }: DiskSpace, forecast: Forecast) -> Finding {
    let what = format!("{:.1} of {:.1} GB free", free as f64 / 1e9, total as f64 / 1e9);
    let todo = "free up space or enlarge the data directory's disk: below 2 GB a node stores no recordings or voicemail";
    if free <= RESERVE {
        return Finding::bad("disk space", Level::Failure, what, todo);
    }
    let what = format!("{what}; {}", forecast.describe(wall_s()));
    if space.is_low() || matches!(forecast, Forecast::In { days, .. } if days <= FULL_NOTICE_DAYS) {
        return Finding::bad("disk space", Level::Warning, what, todo);
    }
    Finding::ok("disk space", what)
}

/// Checks the process's limit on open files.
fn files() -> Finding {
    let limits = std::fs::read_to_string("/proc/self/limits").unwrap_or_default();
    evaluate_files(&limits)
}

fn evaluate_files(limits: &str) -> Finding {
    let line = limits.lines().find(|line| line.starts_with("Max open files"));
    let soft = line.and_then(|line| line.split_whitespace().nth(3));
    match soft.map(str::parse::<u64>) {
        Some(Ok(soft)) if soft < FILES_GOOD => Finding::bad(
            "open files",
            Level::Warning,
            format!("the limit is {soft}, below {FILES_GOOD}; each call uses four, each TCP phone one"),
            format!(
                "set LimitNOFILE={FILES_ADVISED} in the unit, or run `ulimit -n {FILES_ADVISED}` before the start"
            ),
        ),
        Some(_) => Finding::ok("open files", soft.unwrap_or_default()),
        None => Finding::ok("open files", "the limit is unknown on this system"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn levels(findings: impl IntoIterator<Item = Finding>) -> Vec<Level> {
        findings.into_iter().map(|finding| finding.level).collect()
    }

    #[test]
    fn a_disk_is_judged_by_the_median_of_its_flushes() {
        let ms = Duration::from_millis;
        let found = [vec![ms(1), ms(900), ms(2)], vec![ms(30), ms(40), ms(1)], vec![ms(300); 3]];
        assert_eq!(levels(found.map(|took| flush(&Ok(took)))), [Level::Ok, Level::Warning, Level::Failure]);
        assert_eq!(flush(&Err(io::ErrorKind::StorageFull.into())).level, Level::Failure);
    }

    #[test]
    fn low_disk_space_is_a_warning_and_almost_none_a_failure() {
        let gb = 1_000_000_000;
        assert_eq!(
            levels(
                [(50 * gb, 100 * gb), (24 * gb, 271 * gb), (5 * gb, 100 * gb), (2 * gb, 8 * gb)]
                    .map(|(free, total)| evaluate_space(DiskSpace { free, total }, Forecast::Unknown))
            ),
            [Level::Ok, Level::Ok, Level::Warning, Level::Failure]
        );
    }

    #[test]
    fn a_disk_that_is_full_within_a_month_is_a_warning() {
        let space = DiskSpace { free: 500_000_000_000, total: 1_000_000_000_000 };
        let found = [31, 30].map(|days| evaluate_space(space, Forecast::In { days, bytes_per_day: 1 }));
        assert!(found.iter().all(|one| one.what.contains("will be full on 2")), "{found:?}");
        assert_eq!(levels(found), [Level::Ok, Level::Warning]);
    }

    #[test]
    fn a_low_limit_on_open_files_gets_a_target_value() {
        let low = evaluate_files("Max open files 1024 1024 files");
        assert!(low.todo.contains("LimitNOFILE=262144"), "{low:?}");
        assert_eq!(
            levels([low, evaluate_files("Max open files 65536 65536 files")]),
            [Level::Warning, Level::Ok]
        );
    }
}
