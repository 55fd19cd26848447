//! Runs the real cluster in simulation: three `tandem_cluster` nodes with openraft, the log, the archive, RPC over TLS,
//! leases and elections, on simulated machines, in one thread and in simulated time.
//!
//! Time, clocks, the network and power are simulated. The seed determines the faults and the clients' operations. It
//! does not determine openraft's election timeouts, keys, or the order of tasks that are ready at the same instant, so
//! a seed reproduces the faults but not always their result. Start at [`run::run`].

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::panic,
    reason = "a test"
)]
#![allow(clippy::cast_possible_truncation, clippy::cast_possible_wrap, reason = "small numbers")]
#![allow(clippy::print_stdout, reason = "the test prints its statistics")]
#![allow(clippy::disallowed_methods, reason = "the seed to repeat comes from the environment")]

mod checks;
mod clients;
mod disasters;
mod faults;
mod machine;
mod record;
mod run;
mod slow_disks;
mod slow_links;
mod stalls;
mod world;

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use run::{Failure, Mutant, Options, Report, run};
use world::World;

/// The seeds of `make test`. `NODES_SEEDS` sets another number, or a range such as `201-400`.
const SEEDS: u64 = 5;
/// A mutant must be caught within this number of seeds.
const MUTANT_SEEDS: u64 = 80;

fn number(variable: &str) -> Option<u64> {
    std::env::var(variable).ok()?.parse().ok()
}

/// Runs seeds on all cores, and returns the failures and the reports. Prints each failure immediately.
fn run_seeds(seeds: std::ops::RangeInclusive<u64>) -> (Vec<Failure>, Vec<Report>) {
    let next = AtomicU64::new(*seeds.start());
    let work = || {
        let mut ended = Vec::new();
        loop {
            let seed = next.fetch_add(1, Ordering::Relaxed);
            if seed > *seeds.end() {
                return ended;
            }
            let result = run(seed, Options::default());
            if let Err(failure) = &result {
                println!("{failure}");
            }
            ended.push(result);
        }
    };
    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    let ended: Vec<_> = std::thread::scope(|scope| {
        let running: Vec<_> = (0..threads).map(|_| scope.spawn(work)).collect();
        running.into_iter().flat_map(|thread| thread.join().unwrap()).collect()
    });
    let (mut failed, mut passed) = (Vec::new(), Vec::new());
    for result in ended {
        match result {
            Ok(report) => passed.push(report),
            Err(failure) => failed.push(failure),
        }
    }
    (failed, passed)
}

#[test]
fn all_invariants_hold_on_real_nodes_under_random_faults() {
    let seeds = match number("SEED") {
        Some(seed) => seed..=seed,
        None => match std::env::var("NODES_SEEDS").unwrap_or_default().split_once('-') {
            Some((first, last)) => first.parse().unwrap()..=last.parse().unwrap(),
            None => 1..=number("NODES_SEEDS").unwrap_or(SEEDS),
        },
    };
    let begun = Instant::now();
    let (failed, passed) = run_seeds(seeds);
    let mut faults = faults::Count::default();
    passed.iter().for_each(|report| faults.add(report.faults));
    let sum = |of: fn(&Report) -> usize| passed.iter().map(of).sum::<usize>();
    println!(
        "{} seeds in {:?}: {} operations, {} unanswered, {} calls, {} entries, recovered in {} ms at most, {faults:?}",
        passed.len(),
        begun.elapsed(),
        sum(|report| report.operations),
        sum(|report| report.unanswered),
        sum(|report| report.calls),
        sum(|report| report.applied as usize),
        passed.iter().map(|report| report.recovered_ms).max().unwrap_or(0),
    );
    assert!(failed.is_empty(), "{} seeds failed", failed.len());
}

#[test]
fn three_nodes_form_a_cluster() {
    World::formed(1, 3).unwrap();
}

/// Asserts that one of the checks in `by` detects the mutant.
fn assert_caught(mutant: Mutant, by: &[&str]) {
    for seed in 1..=MUTANT_SEEDS {
        if let Err(failure) = run(seed, Options { mutant, ..Options::default() }) {
            println!("{mutant:?} is caught by seed {seed}: {}: {:.300}", failure.check, failure.what);
            assert!(by.contains(&failure.check), "{failure}");
            return;
        }
    }
    panic!("{mutant:?} survives {MUTANT_SEEDS} seeds")
}

#[test]
fn a_log_that_is_acknowledged_before_its_sync_is_caught() {
    assert_caught(Mutant::AcknowledgedBeforeSync, &["linear", "once", "recovery", "replicas"]);
}

#[test]
fn a_read_without_a_quorum_is_caught() {
    assert_caught(Mutant::ReadWithoutQuorum, &["linear"]);
}

#[test]
fn a_lease_that_is_counted_for_too_long_is_caught() {
    assert_caught(Mutant::LeaseCountedTooLong, &["leases"]);
}
