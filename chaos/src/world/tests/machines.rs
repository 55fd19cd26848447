use super::*;
use crate::seeds::seed_from_env;
use crate::world::workload::Machines;

fn run_machines(seed: u64, options: Options) -> Result<Report, Box<Failure>> {
    run_with(seed, options, Machines::default())
}

#[test]
fn real_call_and_registration_machines_end_cleanly_for_hundreds_of_seeds() {
    if let Some(seed) = seed_from_env() {
        let result = run_machines(seed, Options { trace: true, ..Options::default() });
        let trace = result.as_ref().map_or_else(|failure| &failure.trace, |report| &report.trace);
        trace.iter().for_each(|line| println!("{line}"));
        assert!(result.is_ok(), "{}", result.unwrap_err());
        return;
    }
    let (failed, passed) = run_seeds(SEEDS, Options::default(), run_machines);
    for failure in &failed {
        println!("{failure}");
    }
    assert!(failed.is_empty(), "{} of {SEEDS} seeds failed", failed.len());
    let sum = |of: fn(&Report) -> usize| passed.iter().map(of).sum::<usize>();
    println!(
        "{} seeds: {} entries, {} CDRs, {} crashes",
        passed.len(),
        sum(|r| r.entries),
        sum(|r| r.cdrs),
        sum(|r| r.crashes as usize),
    );
    assert!(sum(|r| r.cdrs) > 2_000, "too few calls to prove anything");
}

#[test]
fn a_seed_of_the_machines_repeats_exactly() {
    for seed in 1..=3 {
        assert_eq!(run_machines(seed, Options::default()), run_machines(seed, Options::default()));
    }
}
