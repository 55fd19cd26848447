use std::ops::Div;

use super::{Mutant, Report, run};
use crate::seeds::{scaled, seed_from_env, seeds};

/// A seed takes long, so `make test` runs a hundredth.
fn few<N: From<u8> + Div<Output = N>>(all: N) -> N {
    scaled(scaled(all))
}

#[test]
fn lone_nodes_share_no_call_overspend_nothing_and_book_each_cdr_once() {
    let one = |seed| run(seed, Mutant::None).unwrap_or_else(|why| panic!("make sim SEED={seed}: {why}"));
    let reports: Vec<Report> = seeds(few(2_000)).map(one).collect();
    let sum = |of: fn(&Report) -> u32| reports.iter().map(of).sum::<u32>();
    let sums = [
        ("lone calls", sum(|one| one.lone_calls), 10_000),
        ("interrupted", sum(|one| one.interrupted), 1_000),
        ("refused", sum(|one| one.refused), 10_000),
        ("divided steps", sum(|one| one.divided_steps), 50_000),
        ("limits reached", sum(|one| one.is_limit_reached.into()), 500),
    ];
    println!("{sums:?}");
    assert!(seed_from_env().is_some() || sums.iter().all(|(_, sum, least)| *sum >= few(*least)), "{sums:?}");
}

#[test]
fn the_checks_notice_each_planted_fault() {
    for (mutant, expected) in [
        (Mutant::KeepsLoggedCalls, "two owners"),
        (Mutant::ReleasesOnExpiry, "is overspent"),
        (Mutant::ReportsWithoutSerials, "has 2 CDRs"),
        (Mutant::JournalsOnlyEnds, "has 0 CDRs"),
    ] {
        let is_noticed = |seed| run(seed, mutant).is_err_and(|why| why.contains(expected));
        assert!((1..=100).any(is_noticed), "{mutant:?}");
    }
}
