use super::*;

const SCRIPT: &str = "\
workload:
  for_s: 20
  calls:
    - {count: 4, from: n1, to: n3}
steps:
  - {at_s: 2, fault: kill-worker, node: owner, for_s: 5}
invariants: [all]
bounds: {audio_gap_ms: 1500}
";

fn refused(from: &str, to: &str) -> (u64, String) {
    assert!(SCRIPT.contains(from));
    Script::parse("x", &SCRIPT.replace(from, to), 1).map(|_| ()).unwrap_err()
}

#[test]
fn a_script_is_read_with_its_defaults() {
    let script = Script::parse("x", SCRIPT, 1).unwrap();
    assert_eq!((script.name.as_str(), script.long_call_count()), ("x", 4));
    let groups: Vec<Group> = script.workload.calls.iter().map(|group| group.value).collect();
    assert_eq!(
        groups,
        [Group {
            count: 4,
            from: NodeName::N1,
            to: NodeName::N3,
            nat: false,
            by: RouteBy::Number,
            recorded: false
        }]
    );
    assert_eq!(script.steps().len(), 1);
    assert_eq!(script.bounds(), Bounds::default());
    assert_eq!(script.invariants().len(), invariants::ALL.len());
}

#[test]
fn an_unknown_key_is_an_error_with_its_line() {
    let (line, why) = refused("for_s: 5", "for_s: 5, nodes: n2");
    assert_eq!(line, 6);
    assert!(why.contains("nodes"), "{why}");
    assert!(refused("bounds", "bound").1.contains("bound"));
    assert_eq!(refused("audio_gap_ms", "audio_gap").0, 8);
}

#[test]
fn a_fault_with_missing_or_extra_parameters_is_refused() {
    assert_eq!(refused("node: owner, ", ""), (6, "KillWorker needs node".to_owned()));
    assert_eq!(refused("for_s: 5", "for_s: 5, by_s: 3"), (6, "KillWorker takes no by_s".to_owned()));
    let (line, why) = refused("for_s: 5", "for_s: 50");
    assert!(line == 6 && why.contains("within the workload"), "{line} {why}");
    assert_eq!(refused("kill-worker, node: owner", "partition").1, "Partition needs node or site");
    assert_eq!(refused("[all]", "[no-such]"), (7, "unknown invariant no-such".to_owned()));
}

#[test]
fn a_fault_with_invalid_parameter_values_is_refused() {
    let fault = |to: &str| refused("kill-worker, node: owner", to);
    assert_eq!(fault("link, node: n1"), (6, "Link needs delay_ms, loss_percent or rate_kbit".to_owned()));
    assert_eq!(
        fault("link, node: n1, loss_percent: 101"),
        (6, "Link needs a loss_percent of at most 100".to_owned())
    );
    for target in ["leader", "follower", "owner"] {
        let found = fault(&format!("restored-directory, node: {target}"));
        assert_eq!(found, (6, "RestoredDirectory takes n1, n2 or n3".to_owned()));
    }
    assert_eq!(fault("overload, node: n1, per_second: -5").1, "Overload needs a per_second above 0");
    assert_eq!(fault("random, faults: 0").1, "Random needs at least one fault");
    assert_eq!(refused("at_s: 2", "at_s: .nan").0, 6);
}

#[test]
fn more_calls_than_there_are_phones_for_are_refused() {
    let group = "    - {count: 4, from: n1, to: n3}\n";
    assert_eq!(refused("count: 4", "count: 201"), (4, "a group has 1 to 200 calls, not 201".to_owned()));
    assert_eq!(refused("count: 4", "count: 0").0, 4);
    assert_eq!(refused(group, &group.repeat(5)), (8, "at most 4 groups of calls are allowed".to_owned()));
    assert!(Script::parse("x", &SCRIPT.replace(group, &group.repeat(4)), 1).is_ok());
}

#[test]
fn a_script_without_invariants_is_refused() {
    assert_eq!(refused("[all]", "[]"), (7, "invariants is empty: list at least one, or all".to_owned()));
    assert!(refused("invariants: [all]\n", "").1.contains("invariants"));
}

#[test]
fn bounds_that_nothing_exceeds_are_refused() {
    let bound = |to: &str| refused("audio_gap_ms: 1500", to);
    let (line, why) = bound("audio_gap_ms: 20001");
    assert_eq!((line, why.as_str()), (8, "audio_gap_ms must be at most 20000: no run could exceed 20001"));
    for odd in ["audio_gap_p99_ms", "service_gap_ms", "back_s", "billed_short_s", "memory_growth_mb"] {
        let (line, why) = bound(&format!("{odd}: 700000"));
        assert!(line == 8 && why.starts_with(odd), "{line} {why}");
    }
    assert_eq!(bound("calls_lost: 4").1, "calls_lost must be below 4 (all long calls), not 4");
    let long = SCRIPT.replace("for_s: 20", "for_s: 3600").replace("1500", "600001");
    assert!(Script::parse("x", &long, 1).unwrap_err().1.starts_with("audio_gap_ms must be at most 600000"));
}

#[test]
fn times_and_rates_that_are_not_above_zero_are_refused() {
    for number in ["0", "-20", ".nan", ".inf"] {
        let (line, why) = refused("for_s: 20", &format!("for_s: {number}"));
        assert!(line == 2 && why.contains("is not a number above 0"), "{line} {why}");
    }
    let short =
        |talk_s| format!("for_s: 20\n  short_calls: {{per_second: 1, talk_s: {talk_s}, from: n1, to: n2}}");
    assert_eq!(refused("for_s: 20", &short("-2")), (3, "-2 is not a number above 0".to_owned()));
    assert_eq!(refused("for_s: 20", "for_s: 20\n  writes_per_second: -1").0, 3);
}

#[test]
fn only_a_fault_that_ends_a_lease_allows_a_shorter_bill() {
    let allowed = |fault| Script::parse("x", &SCRIPT.replace("kill-worker", fault), 1).unwrap().bounds();
    assert_eq!(
        ["kill-worker", "drain", "disk-full", "pause"].map(|one| allowed(one).billed_short_s),
        [1, 1, 4, 4]
    );
}

#[test]
fn random_faults_are_the_same_for_the_same_seed_and_do_not_overlap() {
    let text = SCRIPT.replace("kill-worker, node: owner, for_s: 5", "random, faults: 4, for_s: 12");
    let steps = |seed| Script::parse("x", &text, seed).unwrap().steps();
    let generated = steps(7);
    assert_eq!(generated.len(), 4);
    assert_eq!(generated, steps(7));
    assert!((8..20).any(|seed| steps(seed) != generated));
    assert!(generated.is_sorted_by(|a, b| a.at_s + a.for_s <= b.at_s));
    for step in &generated {
        assert_eq!(check_step(step, 20.0), Ok(()));
    }
}

#[test]
fn eleven_seeds_in_a_row_have_every_kind_of_partial_fault() {
    let text = SCRIPT.replace("kill-worker, node: owner, for_s: 5", "random-partial, faults: 1, for_s: 12");
    let steps: Vec<Step> =
        (1..=11).flat_map(|seed| Script::parse("x", &text, seed).unwrap().steps()).collect();
    assert!(steps.iter().all(|step| check_step(step, 20.0).is_ok()));
    let kinds: std::collections::BTreeSet<String> =
        steps.iter().map(|step| format!("{:?}", step.fault)).collect();
    assert_eq!(kinds.len(), 8, "{kinds:?}");
}

#[test]
fn a_witness_takes_no_calls_and_only_its_layout_has_a_third_site() {
    let witness = "layout: witness\nworkload:";
    assert_eq!(refused("workload:", witness), (5, "n3 is a witness and takes no calls".to_owned()));
    let north = "partition, site: north";
    assert_eq!(refused("kill-worker, node: owner", north).1, "the site north needs `layout: witness`");
    let text =
        SCRIPT.replace("workload:", witness).replace("n3", "n2").replace("kill-worker, node: owner", north);
    let layout = Script::parse("x", &text, 1).unwrap().layout;
    assert_eq!([Site::East, Site::West, Site::North].map(|site| layout.nodes_at(site)), [[0], [1], [2]]);
}
