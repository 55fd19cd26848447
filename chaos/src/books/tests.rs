#![allow(clippy::disallowed_methods, reason = "the number of seeds comes from the environment")]

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

use super::scenario::Scenario;
use super::*;
use crate::seeds::{seed_from_env, seeds};

/// The number of years, unless `BOOKS_SEEDS` sets another.
const SEEDS: u64 = 200;
/// The failures of each check that are shrunk and printed.
const SHOWN_MAX: usize = 3;

/// The seeds to run. `BOOKS_SEEDS` is their number, or a range such as `201-5000`.
fn chosen_seeds() -> RangeInclusive<u64> {
    let chosen = std::env::var("BOOKS_SEEDS").unwrap_or_else(|_| SEEDS.to_string());
    match chosen.split_once('-').filter(|_| seed_from_env().is_none()) {
        Some((first, last)) => first.parse().unwrap()..=last.parse().unwrap(),
        None => seeds(chosen.parse().unwrap_or(SEEDS)),
    }
}

fn run_seeds(seeds: &RangeInclusive<u64>) -> (Coverage, BTreeMap<u64, Failure>) {
    let threads = std::thread::available_parallelism().unwrap().get();
    let (next, results) =
        (AtomicU64::new(*seeds.start()), Mutex::new((Coverage::default(), BTreeMap::new())));
    let work = || {
        let taken = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed));
        for seed in taken.take_while(|seed| seeds.contains(seed)) {
            match simulate(&generate(seed), Mutant::None) {
                Ok(coverage) => results.lock().unwrap().0.merge(&coverage),
                Err(failure) => results.lock().unwrap().1.extend([(seed, failure)]),
            }
        }
    };
    std::thread::scope(|scope| (0..threads).for_each(|_| drop(scope.spawn(work))));
    results.into_inner().unwrap()
}

#[test]
fn the_books_of_any_year_agree_with_the_model() {
    let seeds = chosen_seeds();
    let (coverage, failures) = run_seeds(&seeds);
    let mut by_check = BTreeMap::<&str, Vec<u64>>::new();
    for (seed, failure) in failures {
        let same = by_check.entry(failure.violation.check).or_default();
        same.push(seed);
        if same.len() <= SHOWN_MAX {
            let shrunk = shrink(failure, Mutant::None);
            println!("# seed {seed}\n{shrunk}");
            if seed_from_env().is_some() {
                println!("{}", trace(&shrunk.scenario));
            }
        }
    }
    assert!(by_check.is_empty(), "these seeds fail; for a trace: make sim SEED=n\n{by_check:?}");

    if seeds.count() >= usize::try_from(SEEDS).unwrap() {
        println!("{coverage}");
        assert_eq!(coverage.unused(), [""; 0], "no year has had these steps and commands");
        assert_eq!(coverage.never_at_a_months_end(), [""; 0], "no month has ended with these steps");
        let (met, all) = coverage.pairs();
        assert!(10 * met >= 9 * all, "too few steps meet");
    }
}

#[test]
fn a_charge_and_its_full_correction_leave_every_account_at_zero() {
    // In these, the cents of a share and of a line meet.
    let failures: Vec<_> = chosen_seeds()
        .chain([985, 1439])
        .filter_map(|seed| Some((seed, simulate_round_trip(seed, Mutant::None).err()?)))
        .collect();
    failures.iter().take(SHOWN_MAX).for_each(|(seed, failure)| println!("# seed {seed}\n{failure}"));
    assert!(failures.is_empty(), "{} round trips fail", failures.len());
}

#[test]
fn the_rules_without_a_model_find_the_faults_of_version_5() {
    for (check, steps) in [
        (
            "gain",
            "salvage acme 6000\nat 2027-02-01T01:00:00Z\nbill\ncredit-note acme #0 100\nrefund-call acme #0 3",
        ),
        (
            "dunned",
            "tax acme net 20\nsalvage acme 6000\nat 2027-02-01T01:00:00Z\nbill\nrefund-call acme #0\n\
             at 2027-02-20T00:00:00Z",
        ),
        (
            "bank",
            "join partner\ncharge acme plan 9\nat 2027-02-01T01:00:00Z\nbill\nreseller acme partner\nstatement acme #0",
        ),
    ] {
        let scenario: Scenario = format!("join acme\n{steps}").parse().unwrap();
        let found = simulate(&scenario, Mutant::StaysAtVersion5).err().map(|failure| failure.violation.check);
        assert_eq!(found, Some(check));
        simulate(&scenario, Mutant::None).unwrap_or_else(|failure| panic!("{failure}"));
    }
}

#[test]
fn the_faults_that_the_generator_has_found_stay_fixed() {
    for transcript in include_str!("found.txt").split("\n\n") {
        let scenario: Scenario = transcript.parse().unwrap();
        simulate(&scenario, Mutant::None).unwrap_or_else(|failure| panic!("{transcript}\n\n{failure}"));
        let is_refusal_expected = transcript.contains("is refused");
        assert_eq!(trace(&scenario).contains("refused:"), is_refusal_expected, "{}", trace(&scenario));
    }
}

#[test]
fn a_transcript_repeats_its_year_exactly() {
    for scenario in (1..=8).map(generate) {
        assert_eq!(scenario.to_string().parse().as_ref(), Ok(&scenario));
    }
}

#[test]
fn a_planted_fault_is_found_and_shrunk_to_a_few_steps() {
    for (mutant, checks) in [
        (Mutant::CorrectsAtTodaysTax, &["tax", "charges", "reference"][..]),
        (Mutant::AssignsOrderedPlans, &["service"]),
        (Mutant::TakesAdjustmentsForMoney, &["paid"]),
        (Mutant::SparesTheReseller, &["reseller"]),
    ] {
        let mut failures = (1..=40).filter_map(|seed| simulate(&generate(seed), mutant).err());
        let found = failures.find(|failure| checks.contains(&failure.violation.check));
        let shrunk = shrink(found.unwrap_or_else(|| panic!("{mutant:?} goes unnoticed")), mutant);
        assert!(shrunk.scenario.steps.len() <= 12, "{shrunk}");
        assert!(simulate(&shrunk.scenario, Mutant::None).is_ok(), "{shrunk}");
    }
}
