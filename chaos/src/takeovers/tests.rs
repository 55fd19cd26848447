use super::*;
use crate::seeds::{scaled, seed_from_env, seeds};

/// The number of seeds in the suite `sim`.
const SEEDS: u64 = 200;

#[test]
fn a_call_has_one_owner_and_survives_until_a_phone_hangs_up() {
    let mut sum = Report::default();
    for seed in seeds(scaled(SEEDS)) {
        let report = run(seed, Options::default()).unwrap_or_else(|failure| {
            panic!("seed {}: {}; repeat it: make sim SEED={}", failure.seed, failure.message, failure.seed)
        });
        sum.calls += report.calls;
        sum.answered += report.answered;
        sum.moved += report.moved;
        sum.handed_over += report.handed_over;
        sum.taken_over += report.taken_over;
        sum.waited += report.waited;
        sum.owner_messages += report.owner_messages;
        sum.fenced += report.fenced;
        sum.unknown += report.unknown;
    }
    println!("{sum:?}");
    let too_mild = sum.answered < scaled(1_000)
        || sum.handed_over < scaled(300)
        || sum.taken_over < scaled(1_000)
        || sum.fenced < scaled(1_000);
    // A call waits for a node too rarely to expect that of a tenth of the seeds.
    let too_mild = too_mild || (scaled(SEEDS) == SEEDS && sum.waited < 10);
    assert!(seed_from_env().is_some() || !too_mild, "the faults are too mild to prove anything: {sum:?}");
}

#[test]
fn a_seed_repeats_exactly() {
    for seed in 1..=5 {
        assert_eq!(run(seed, Options::default()), run(seed, Options::default()));
    }
}

/// Asserts that one of the normal seeds detects the mutant, with a message that contains one of `by`.
fn assert_caught(mutant: Mutant, by: &[&str]) {
    for seed in 1..=SEEDS {
        if let Err(failure) = run(seed, Options { mutant, ..Options::default() }) {
            println!("{mutant:?} is caught by seed {seed}: {}", failure.message);
            if by.iter().any(|what| failure.message.contains(what)) {
                return;
            }
            // Another check has seen the harm first, which must be the mutant's.
            assert_eq!(run(seed, Options::default()).err(), None);
        }
    }
    panic!("{mutant:?} survives {SEEDS} seeds")
}

/// The messages for a phone that receives SIP from a stale owner.
const STALE_OWNER: &[&str] = &["acts for call", "is not linearizable", "comes after"];

#[test]
fn skipped_fencing_is_caught() {
    assert_caught(Mutant::FencingSkipped, STALE_OWNER);
}

#[test]
fn fencing_checked_at_message_creation_is_caught() {
    assert_caught(Mutant::FencingCheckedTooEarly, STALE_OWNER);
}

#[test]
fn fencing_without_an_ownership_check_is_caught() {
    assert_caught(Mutant::OwnershipNotChecked, STALE_OWNER);
}

#[test]
fn a_move_without_a_freeze_is_caught() {
    assert_caught(Mutant::FreezeSkipped, STALE_OWNER);
}

#[test]
fn a_cseq_reused_by_a_successor_is_caught() {
    assert_caught(Mutant::CseqReused, &["a CSeq is reused"]);
}

#[test]
fn an_end_under_any_epoch_is_caught() {
    assert_caught(Mutant::EndOfAnyEpoch, &["while both parties are connected"]);
}
