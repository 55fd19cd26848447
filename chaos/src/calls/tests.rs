#![allow(clippy::disallowed_methods, reason = "the number of seeds comes from the environment")]

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

use tandem_state::calls::ControlAction;

use super::scenario::{Action, OFFICE_FEATURES, Scenario, VARIANTS};
use super::*;
use crate::seeds::{seed_from_env, seeds};

/// The number of scenarios, unless `CALL_SEEDS` sets another.
const SEEDS: u64 = 500;

fn shrunk(failure: Failure, mutant: Mutant) -> Failure {
    shrink(failure, |scenario| simulate(scenario, mutant))
}

/// The seeds to run. `CALL_SEEDS` is their number, or a range such as `14001-50000`.
fn chosen_seeds() -> RangeInclusive<u64> {
    let chosen = std::env::var("CALL_SEEDS").unwrap_or_else(|_| SEEDS.to_string());
    match chosen.split_once('-').filter(|_| seed_from_env().is_none()) {
        Some((first, last)) => first.parse().unwrap()..=last.parse().unwrap(),
        None => seeds(chosen.parse().unwrap_or(SEEDS)),
    }
}

/// Runs the seeds, and prints each failure as a shrunk transcript as soon as it is found.
fn run_seeds(seeds: &RangeInclusive<u64>) -> (Coverage, BTreeMap<u64, Failure>) {
    let is_long = seeds.end() - seeds.start() > SEEDS;
    let threads = if is_long { std::thread::available_parallelism().unwrap().get() } else { 1 };
    let (next, results) =
        (AtomicU64::new(*seeds.start()), Mutex::new((Coverage::default(), BTreeMap::new())));
    let work = || {
        let taken = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed));
        for seed in taken.take_while(|seed| seeds.contains(seed)) {
            match simulate_seed(seed, Mutant::None).map_err(|failure| shrunk(failure, Mutant::None)) {
                Ok(passed) => results.lock().unwrap().0.merge(&passed.coverage),
                Err(failure) => {
                    println!("# seed {seed}\n{failure}");
                    results.lock().unwrap().1.insert(seed, failure);
                }
            }
        }
    };
    std::thread::scope(|scope| (0..threads).for_each(|_| drop(scope.spawn(work))));
    results.into_inner().unwrap()
}

fn trace_of(scenario: &Scenario) -> String {
    let mut simulation = Simulation::new(&scenario.setup, Mutant::None).with_trace();
    let _ = replay(&mut simulation, scenario);
    simulation.trace()
}

#[test]
fn features_work_in_any_combination() {
    let seeds = chosen_seeds();
    let (coverage, failures) = run_seeds(&seeds);
    let mut by_check = BTreeMap::<&str, Vec<u64>>::new();
    for (seed, failure) in &failures {
        by_check.entry(failure.violation.check).or_default().push(*seed);
        if seed_from_env().is_some() {
            println!("{}", trace_of(&failure.scenario));
        }
    }
    assert!(by_check.is_empty(), "these seeds fail; for a trace: make sim SEED=n\n{by_check:?}");

    if seeds.count() >= usize::try_from(SEEDS).unwrap() {
        println!("{coverage}");
        assert_eq!(coverage.unused(), [""; 0], "no call has had these features");
        // Only every fifth seed has the office features, and some of them are short calls of their own.
        let (office, others): (Vec<_>, Vec<_>) = coverage.pairs().partition(|(one, other, _)| {
            [one, other].iter().any(|name| OFFICE_FEATURES.contains(name) || VARIANTS.contains(name))
        });
        for (pairs, percent) in [(others, 80), (office, 25)] {
            let met = pairs.iter().filter(|(.., has_met)| *has_met).count();
            assert!(100 * met >= percent * pairs.len(), "only {met} of {} pairs meet", pairs.len());
        }
    }
}

#[test]
fn the_faults_that_the_generator_has_found_stay_fixed() {
    let Some(file) = std::env::var_os("CALL_TRANSCRIPT") else {
        return assert_pass(include_str!("found.txt"));
    };
    let transcript = std::fs::read_to_string(file).unwrap();
    println!("{}", trace_of(&transcript.parse().unwrap()));
    assert_pass(&transcript);
}

#[test]
fn the_variants_of_features_work() {
    assert_pass(include_str!("variants.txt"));
}

#[test]
fn a_transfer_is_made_whole_or_not_at_all_whether_its_proposal_outlives_its_node_or_not() {
    let transfers = [
        "blind-transfer 102 103 KILL; answer 103",
        "park 102 KILL; retrieve 103",
        "monitor 104 102; press 104 4 KILL",
        "blind-transfer 102 131 KILL",
        "blind-transfer 102 121 KILL",
        "hold 102; dial 102 103; answer 103; attended-transfer 102 KILL",
        "hold 102; dial 102 p2; answer p2; attended-transfer 102 KILL",
        "hold 102; dial 102 131; attended-transfer 102 KILL",
        "hold 102; dial 102 p2; semi-attended-transfer 102 KILL; answer p2",
        "no-replaces 103; hold 102; dial 102 103; answer 103; attended-transfer 102 KILL",
    ];
    let kills = || (1..=3).flat_map(|node| (6..44).step_by(3).map(move |ms| format!("& kill {node} {ms}")));
    let fails = |steps: String| {
        let scenario: Scenario =
            format!("dial p1 +102; answer 102; {steps}").replace("; ", "\n").parse().unwrap();
        let mut losing = Simulation::new(&scenario.setup, Mutant::None).losing_proposals();
        let lost = replay(&mut losing, &scenario).err().map(|failure| ("lost", failure));
        let (how, failure) =
            lost.or_else(|| Some(("committed", simulate(&scenario, Mutant::None).err()?)))?;
        Some(format!("{steps} ({how}): {}", failure.violation.detail))
    };
    let scenarios = transfers.iter().flat_map(|steps| kills().map(|kill| steps.replace("KILL", &kill)));
    let failures: Vec<String> = scenarios.filter_map(fails).collect();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

fn assert_pass(transcripts: &str) {
    let fails = |transcript: &str| {
        let scenario: Scenario = transcript.parse().unwrap();
        match simulate(&scenario, Mutant::None) {
            Ok(passed) if passed.scenario.steps.starts_with(&scenario.steps) => None,
            Ok(_) => Some(format!("a step was left out of\n{transcript}")),
            Err(failure) => Some(failure.to_string()),
        }
    };
    let failures: Vec<String> = transcripts.split("\n\n").filter_map(fails).collect();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn a_transcript_repeats_its_scenario_exactly() {
    for seed in 1..=5 {
        let generated = simulate_seed(seed, Mutant::None);
        let scenario = generated.as_ref().map_or_else(|failure| &failure.scenario, |passed| &passed.scenario);
        assert_eq!(simulate(&scenario.to_string().parse().unwrap(), Mutant::None), generated);
    }
}

/// A new feature code, call-flow step or order of call control needs a decision here.
#[test]
fn each_feature_of_the_product_is_generated_or_known_to_be_left_out() {
    let of_code = |code: &str| match code {
        "*99" => Some("voicemail"),
        "*8" => Some("group-pickup"),
        "**" => Some("pickup"),
        "*50" => Some("park"),
        "*40" => Some("pull"),
        "*3" => Some("monitor"),
        "*1" => Some("toggle-recording"),
        "*2" => Some("dtmf-transfer"),
        // The mailbox's menu, intercom, speed dials and a conference's own keys.
        "*97" | "*80" | "*7" | "*5" | "*6" => None,
        "*98" => Some("mailbox-login"),
        "*411" => Some("dial-by-name"),
        "*64" => Some("toggle-groups"),
        "*69" => Some("return-call"),
        "*67" => Some("dial-withheld"),
        // One changes the blocklist, and the other only the caller ID.
        "*60" | "*65" => None,
        "*63" => Some("account-codes"),
        "*41" | "*49" => Some("toggle"),
        "*42" | "*43" | "*44" => Some("set-forward"),
        // Only `owed` switches these on and off.
        "*45" | "*46" | "*47" | "*48" => None,
        "*0" => None,
        // A phone test involves no second party.
        "*8378" => None,
        _ => panic!("the generator does not know the feature code {code}"),
    };
    let of_step = |step: &str| match step {
        "menu" | "queue" | "voicemail" => Some(step.to_owned()),
        "dial" => Some("group".to_owned()),
        "play" => Some("greeting".to_owned()),
        "transfer" => Some("menu-key".to_owned()),
        "directory" => Some("dial-by-name".to_owned()),
        "mailbox" => Some("mailbox-login".to_owned()),
        "room" => Some("conference".to_owned()),
        "hold" => Some("park".to_owned()),
        "supervise" => Some("monitor".to_owned()),
        "caller" | "night_mode" | "schedule" => Some("hours".to_owned()),
        // These involve no second party.
        "hangup" | "collect" | "say" | "http" | "set" | "wait" => None,
        // Only `owed` calls the first two.
        "follow" | "fax" | "stream" => None,
        _ => panic!("the generator does not know the step {step}"),
    };
    let of_order = |order: ControlAction| match order {
        ControlAction::Hold(_) => Some("api-hold"),
        ControlAction::Mute(_) => Some("api-mute"),
        ControlAction::Transfer { .. } => Some("api-transfer"),
        // It runs the code of a phone's attended transfer.
        ControlAction::AttendedTransfer { .. } => None,
        ControlAction::Play(_)
        | ControlAction::Dtmf(_)
        | ControlAction::ToMobile(_)
        | ControlAction::ToPhones => None,
    };

    let page = include_str!("../../../docs/reference/feature-codes.md");
    let codes = page.lines().filter_map(|row| row.strip_prefix("| `")?.split('`').next());
    let codes = codes.filter(|code| code.starts_with('*')).filter_map(of_code);
    let transfer = ControlAction::Transfer { to: String::new(), domain: String::new() };
    let orders =
        [ControlAction::Hold(true), ControlAction::Mute(true), transfer].into_iter().filter_map(of_order);
    let page = include_str!("../../../docs/reference/call-flow-steps.md");
    let steps: Vec<String> = page
        .lines()
        .filter_map(|line| line.strip_prefix("## "))
        .filter(|name| name.starts_with(char::is_lowercase))
        .filter_map(of_step)
        .collect();
    assert!(!steps.is_empty());
    for name in codes.chain(orders).map(str::to_owned).chain(steps) {
        assert!(features().any(|known| known == name), "{name} is not generated");
    }
    assert!(Action::KEYWORDS.iter().all(|keyword| features().filter(|known| known == keyword).count() <= 1));
}

/// Asserts that a scenario which passes without the planted bug fails one of these checks with it.
fn assert_caught(mutant: Mutant, checks: &[&str]) {
    let mut failures = (1..=SEEDS).filter_map(|seed| Some((seed, simulate_seed(seed, mutant).err()?)));
    let found = failures.find(|(seed, _)| simulate_seed(*seed, Mutant::None).is_ok());
    let (seed, failure) = found.unwrap_or_else(|| panic!("{mutant:?} survives {SEEDS} scenarios"));
    println!("{mutant:?} is caught by seed {seed}: {}", failure.violation.detail);
    assert!(checks.contains(&failure.violation.check), "{failure}");
}

#[test]
fn a_recording_that_goes_on_in_a_pause_is_caught() {
    assert_caught(Mutant::PauseIgnored, &["recording"]);
}

#[test]
fn a_supervisor_whom_the_caller_hears_is_caught() {
    assert_caught(Mutant::WhisperIsHeard, &["audio"]);
}

#[test]
fn a_charge_to_the_wrong_payer_is_caught() {
    assert_caught(Mutant::CallerPays, &["charges"]);
}

#[test]
fn a_group_that_ignores_forwards_is_caught() {
    assert_caught(Mutant::MemberForwardsIgnored, &["lines"]);
}

#[test]
fn a_call_that_outlives_its_parties_is_caught() {
    assert_caught(Mutant::EndLostAfterTakeover, &["blf", "agents", "slots", "lines"]);
}

#[test]
fn a_failure_shrinks_to_the_lines_that_matter() {
    let padded = "dnd 203\nrecord 102\ncodecs p2 g722\ndial p2 +141\ndial p1 +102\nhold p2\nanswer 102 & drain 1 900\n\
                  dial 201 202\napi-pause-recording p1";
    let failure = simulate(&padded.parse().unwrap(), Mutant::PauseIgnored).unwrap_err();
    let short = shrunk(failure, Mutant::PauseIgnored).scenario.to_string();
    assert_eq!(short, "record 102\ndial p1 +102\nanswer 102\napi-pause-recording p1\n");
}
