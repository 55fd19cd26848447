use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;

use super::*;
use crate::seeds::{scaled, seed_from_env};

mod machines;

/// The number of seeds in the suite `sim`.
const SEEDS: u64 = 200;

type RunOne = fn(u64, Options) -> Result<Report, Box<Failure>>;

/// Runs seeds on all cores. Returns the failures, sorted by seed, and the reports of the other seeds.
fn run_seeds(seeds: u64, options: Options, run: RunOne) -> (Vec<Failure>, Vec<Report>) {
    let next = AtomicU64::new(1);
    let work = || {
        let (mut failed, mut passed) = (Vec::new(), Vec::new());
        loop {
            let seed = next.fetch_add(1, Ordering::Relaxed);
            if seed > seeds {
                return (failed, passed);
            }
            match run(seed, options) {
                Ok(report) => passed.push(report),
                Err(failure) => failed.push(*failure),
            }
        }
    };
    let (mut failed, mut passed) = (Vec::new(), Vec::new());
    thread::scope(|scope| {
        let threads = thread::available_parallelism().map_or(1, usize::from);
        let running: Vec<_> = (0..threads).map(|_| scope.spawn(work)).collect();
        for thread in running {
            let (more_failed, more_passed) = thread.join().unwrap();
            failed.extend(more_failed);
            passed.extend(more_passed);
        }
    });
    failed.sort_by_key(|failure| failure.seed);
    (failed, passed)
}

#[test]
fn all_invariants_hold_under_random_faults() {
    if let Some(seed) = seed_from_env() {
        let result = run(seed, Options { trace: true, ..Options::default() });
        let trace = result.as_ref().map_or_else(|failure| &failure.trace, |report| &report.trace);
        trace.iter().for_each(|line| println!("{line}"));
        assert!(result.is_ok(), "{}", result.unwrap_err());
        return;
    }
    let (failed, passed) = run_seeds(scaled(SEEDS), Options::default(), run);
    for failure in &failed {
        println!("{failure}");
    }
    assert!(failed.is_empty(), "{} seeds failed", failed.len());
    let sum = |of: fn(&Report) -> usize| passed.iter().map(of).sum::<usize>();
    println!(
        "{} seeds: {} entries, {} proposals acknowledged, {} duplicates, {} CDRs, {} crashes, {} elections",
        passed.len(),
        sum(|r| r.entries),
        sum(|r| r.acknowledged),
        sum(|r| r.repeated),
        sum(|r| r.cdrs),
        sum(|r| r.crashes as usize),
        sum(|r| r.elections as usize),
    );
    assert!(
        sum(|r| r.repeated) > scaled(1000) && sum(|r| r.cdrs) > scaled(1000),
        "the faults are too mild to prove anything"
    );
}

#[test]
fn a_seed_repeats_exactly() {
    let options = Options { trace: true, ..Options::default() };
    for seed in 1..=5 {
        let (first, again) = (run(seed, options).unwrap(), run(seed, options).unwrap());
        assert_eq!(first, again);
        assert!(!first.trace.is_empty());
        let quiet = run(seed, Options::default()).unwrap();
        assert_eq!(quiet.trace_hash, first.trace_hash);
    }
    assert_ne!(run(1, options).unwrap().trace_hash, run(2, options).unwrap().trace_hash);
}

/// Asserts that one of the normal seeds detects the mutant, and returns the first check that did.
fn caught(mutant: Mutant) -> &'static str {
    for seed in 1..=SEEDS {
        if let Err(failure) = run(seed, Options { mutant, ..Options::default() }) {
            println!("{mutant:?} is caught by seed {seed}: {}: {}", failure.check, failure.message);
            return failure.check;
        }
    }
    panic!("{mutant:?} survives {SEEDS} seeds")
}

#[test]
fn a_retry_that_is_applied_again_is_caught() {
    assert_eq!(caught(Mutant::RetryNotDeduplicated), "an acknowledged proposal is applied exactly once");
}

#[test]
fn a_window_that_is_trimmed_too_early_is_caught() {
    assert_eq!(caught(Mutant::WindowTrimmedTooEarly), "in-flight outcomes are kept");
}

#[test]
fn time_that_goes_back_is_caught() {
    assert_eq!(caught(Mutant::TimeGoesBack), "time never goes back");
}

#[test]
fn a_replica_with_its_own_time_is_caught() {
    assert_eq!(caught(Mutant::OneReplicaHasItsOwnTime), "replicas are equal");
}

#[test]
fn a_snapshot_without_its_windows_is_caught() {
    assert_eq!(caught(Mutant::SnapshotWithoutWindows), "replicas are equal");
}

#[test]
fn an_entry_that_is_skipped_after_a_restart_is_caught() {
    caught(Mutant::EntrySkippedAfterRestart);
}
