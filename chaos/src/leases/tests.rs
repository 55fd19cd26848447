use super::*;
use crate::seeds::{scaled, seed_from_env, seeds};

/// The number of seeds in the suite `sim`.
const SEEDS: u64 = 300;

fn run_all_seeds(options: Options) -> Report {
    let mut sum = Report::default();
    for seed in seeds(scaled(SEEDS)) {
        let report = run(seed, options).unwrap_or_else(|failure| {
            panic!("seed {}: {}; repeat it: make sim SEED={}", failure.seed, failure.message, failure.seed)
        });
        sum.entries += report.entries;
        sum.renewals += report.renewals;
        sum.downs += report.downs;
        sum.expired += report.expired;
        sum.observed += report.observed;
        sum.elections += report.elections;
        sum.lapses += report.lapses;
    }
    println!("{:?}: {sum:?}", options.faults);
    sum
}

#[test]
fn no_lease_overlaps_its_successor_under_any_fault() {
    let sum = run_all_seeds(Options::default());
    let too_mild = sum.expired < scaled(500) || sum.lapses < scaled(500) || sum.renewals < scaled(10_000);
    assert!(seed_from_env().is_some() || !too_mild, "the faults are too mild to prove anything: {sum:?}");
}

#[test]
fn no_lease_overlaps_its_successor_with_fast_detection() {
    let sum = run_all_seeds(Options { has_fast_detection: true, ..Options::default() });
    assert!(seed_from_env().is_some() || sum.observed >= scaled(300), "too few early expiries: {sum:?}");
}

#[test]
fn elections_and_a_slow_log_fence_no_healthy_node() {
    for has_fast_detection in [false, true] {
        let sum =
            run_all_seeds(Options { faults: Faults::Elections, has_fast_detection, ..Options::default() });
        assert_eq!((sum.expired, sum.lapses), (0, 0));
        assert!(seed_from_env().is_some() || sum.elections > scaled(1_000), "{sum:?}");
    }
}

#[test]
fn only_the_node_with_a_full_disk_is_declared_down() {
    let sum = run_all_seeds(Options { faults: Faults::FullDisk, ..Options::default() });
    let runs = seeds(scaled(SEEDS)).count();
    assert_eq!((sum.expired, sum.lapses), (runs, runs));
}

#[test]
fn a_seed_repeats_exactly() {
    for seed in 1..=5 {
        assert_eq!(run(seed, Options::default()), run(seed, Options::default()));
    }
}

/// Asserts that one of the normal seeds detects the mutant.
fn assert_caught(mutant: Mutant) {
    assert_caught_with(Options { mutant, ..Options::default() });
}

fn assert_caught_with(options @ Options { mutant, .. }: Options) {
    for seed in 1..=SEEDS {
        if let Err(failure) = run(seed, options) {
            println!("{mutant:?} is caught by seed {seed}: {}", failure.message);
            assert!(failure.message.contains("holds lease epoch"), "{}", failure.message);
            return;
        }
    }
    panic!("{mutant:?} survives {SEEDS} seeds")
}

#[test]
fn a_renewal_that_is_deduplicated_is_caught() {
    assert_caught(Mutant::RenewalDeduplicated);
}

#[test]
fn a_lease_counted_from_the_reply_is_caught() {
    assert_caught(Mutant::CountedFromTheReply);
}

#[test]
fn an_expiry_without_compare_and_set_is_caught() {
    assert_caught(Mutant::ExpiryWithoutCompareAndSet);
}

#[test]
fn a_leader_that_acknowledges_before_it_synced_is_caught() {
    assert_caught(Mutant::AcknowledgedBeforeSync);
}

#[test]
fn each_planted_bug_of_fast_detection_is_caught() {
    for mutant in [Mutant::OneObserver, Mutant::PromiseFromItsArrival, Mutant::ObserversAtTwoTimes] {
        assert_caught_with(Options { mutant, has_fast_detection: true, ..Options::default() });
    }
}
