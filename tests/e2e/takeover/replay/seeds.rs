//! The rule that chooses the scenarios. It follows the generator, and knows nothing of the results on real nodes.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{Read, Write};
use std::ops::RangeInclusive;
use std::path::Path;

use tandem_chaos::calls::scenario::{Action, Scenario, Step};
use tandem_chaos::calls::{Mutant, Passed, features, simulate_seed};

use super::SCENARIOS;

/// The seeds of `make test`.
const SEEDS: RangeInclusive<u64> = 1..=500;
/// The longest scenario, by [`seconds_of`].
const SECONDS_MAX: usize = 120;
/// These actions send DTMF a fixed time after the answer, and the model times their prompts as in the simulation. So
/// they and their settings are not replayed. The replay's phones have only IPv4 and UDP. A cleared forward is too
/// rare for the short scenarios of these seeds.
const SIMULATED_ONLY: [&str; 10] = [
    "clear-forward",
    "dial-reception",
    "reception",
    "dial-by-name",
    "names",
    "mailbox-login",
    "mailbox-pin",
    "tcp",
    "tls",
    "ipv6",
];

struct Candidate {
    seed: u64,
    seconds: usize,
    features: BTreeSet<&'static str>,
    /// The pairs of features that meet in a call, by their position among all pairs.
    pairs: BTreeSet<usize>,
}

impl Candidate {
    fn new(seed: u64, Passed { scenario, coverage, .. }: &Passed) -> Candidate {
        let unused = coverage.unused();
        Candidate {
            seed,
            seconds: scenario.steps.iter().map(seconds_of).sum(),
            features: features().filter(|feature| !unused.contains(feature)).collect(),
            pairs: coverage.pairs().enumerate().filter(|(_, pair)| pair.2).map(|(nth, _)| nth).collect(),
        }
    }
}

/// An estimate of a step's real time.
fn seconds_of(step: &Step) -> usize {
    match step.action {
        Action::Wait { seconds } => seconds.into(),
        _ if step.fault.is_some() => 6,
        _ => 2,
    }
}

pub(super) fn scenario_of(seed: u64) -> Scenario {
    simulate_seed(seed, Mutant::None).map_or_else(|failure| failure.scenario, |passed| passed.scenario)
}

/// Each choice adds the most features, and then the most pairs of features per second. Kills and drains are features.
fn choose() -> Vec<u64> {
    let is_replayable =
        |passed: &Passed| !passed.scenario.steps.iter().any(|step| step.action.types_at_prompt());
    let simulated = SEEDS.filter_map(|seed| {
        Some(Candidate::new(seed, &simulate_seed(seed, Mutant::None).ok().filter(is_replayable)?))
    });
    let mut left: Vec<Candidate> = simulated.filter(|one| (1..=SECONDS_MAX).contains(&one.seconds)).collect();
    let (mut seeds, mut unused, mut met) = (Vec::new(), features().collect::<BTreeSet<_>>(), BTreeSet::new());
    unused.retain(|feature| !SIMULATED_ONLY.contains(feature));
    for _ in 0..SCENARIOS {
        let gain = |one: &Candidate| {
            (
                one.features.intersection(&unused).count(),
                1_000 * one.pairs.difference(&met).count() / one.seconds,
            )
        };
        let best = (0..left.len()).max_by_key(|at| gain(&left[*at])).expect("enough scenarios");
        let best = left.remove(best);
        unused.retain(|feature| !best.features.contains(feature));
        met.extend(best.pairs);
        seeds.push(best.seed);
    }
    assert!(unused.is_empty(), "the scenarios {seeds:?} leave out {unused:?}");
    seeds
}

/// Each test is a process, so the first one of a build keeps the choice for the others.
pub(super) fn chosen() -> Vec<u64> {
    let built =
        std::env::current_exe().and_then(|program| program.metadata()?.modified()).expect("a program");
    let built = built.duration_since(std::time::UNIX_EPOCH).expect("a recent build").as_nanos();
    let dir = Path::new(env!("CARGO_TARGET_TMPDIR"));
    std::fs::create_dir_all(dir).expect("a directory");
    let path = dir.join(format!("replay-seeds-{built}"));
    let mut file = File::options().read(true).append(true).create(true).open(path).expect("a file");
    file.lock().expect("a lock");
    let mut text = String::new();
    file.read_to_string(&mut text).expect("a readable file");
    if text.is_empty() {
        text = serde_json::to_string(&choose()).expect("JSON");
        file.write_all(text.as_bytes()).expect("a writable file");
    }
    serde_json::from_str(&text).expect("a list of seeds")
}
