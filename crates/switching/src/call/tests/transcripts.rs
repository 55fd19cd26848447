//! Golden tests: whole calls as transcripts in `tests/data/flows`.
//!
//! A line that begins with a time is an event. The indented lines below it are all of the call's outputs, in order.
//! `TANDEM_REWRITE=1` regenerates the indented lines; review the diff.

use std::fs;
use std::path::{Path, PathBuf};

use super::harness::Harness;

fn folder() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../tests/data/flows")
}

/// Plays a transcript and returns it with the actual outputs.
fn play(text: &str) -> String {
    let (mut harness, mut played) = (Harness::new(), String::new());
    for line in text.lines().filter(|line| !line.starts_with("  ")) {
        played.push_str(line);
        played.push('\n');
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        for shown in harness.line(line) {
            played.push_str(&format!("  {shown}\n"));
        }
    }
    played
}

fn transcripts() -> Vec<PathBuf> {
    let files = fs::read_dir(folder()).unwrap().map(|entry| entry.unwrap().path());
    let mut files: Vec<PathBuf> = files.filter(|path| path.extension().is_some_and(|e| e == "txt")).collect();
    files.sort();
    files
}

fn difference(path: &Path, expected: &str, played: &str) -> String {
    let at = expected.lines().zip(played.lines()).take_while(|(a, b)| a == b).count();
    let line = |text: &str| text.lines().nth(at).unwrap_or("(the end)").to_owned();
    format!("{}:{}:\n  wanted {}\n  played {}", path.display(), at + 1, line(expected), line(played))
}

#[test]
fn every_call_transcript_matches_its_golden_file() {
    let rewrite = std::env::var_os("TANDEM_REWRITE").is_some();
    let files = transcripts();
    assert!(files.len() >= 20, "only {} transcripts", files.len());
    let mut wrong = Vec::new();
    for path in files {
        let expected = fs::read_to_string(&path).unwrap();
        let played = play(&expected);
        if rewrite {
            fs::write(&path, &played).unwrap();
        } else if expected != played {
            wrong.push(difference(&path, &expected, &played));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// Transcripts that also run as tests of their own, mostly for takeover and handover.
macro_rules! named {
    ($($name:ident),* $(,)?) => {
        $(
            #[test]
            fn $name() {
                if std::env::var_os("TANDEM_REWRITE").is_some() {
                    return;
                }
                let path = folder().join(concat!(stringify!($name), ".txt"));
                let wanted = fs::read_to_string(&path).unwrap();
                let played = play(&wanted);
                assert!(wanted == played, "{}", difference(&path, &wanted, &played));
            }
        )*
    };
}

named! {
    carrier_failover_on_503,
    carrier_failover_on_403,
    network_blocked,
    carrier_challenges,
    carrier_rejects_credentials,
    carrier_stalls_after_100,
    carrier_responds_after_failover,
    bye_while_moving,
    move_outcome_unknown,
    second_takeover,
    takeover_200_lost,
    takeover_ack_never_sent,
    takeover_cseq_monotonic,
    takeover_early_call,
    takeover_flow_node_dies,
    takeover_flow_node_dies_mid_request,
    takeover_call_flow_ringing,
    takeover_held_call,
    takeover_held_call_unreachable,
    takeover_keeps_transport,
    takeover_menu,
    takeover_caller_unreachable,
    takeover_route_set_order,
    takeover_sdp_version_rises,
    takeover_max_duration,
}

#[test]
fn every_transcript_has_a_comment_and_ends_its_call() {
    for path in transcripts() {
        let text = fs::read_to_string(&path).unwrap();
        if std::env::var_os("TANDEM_REWRITE").is_some() {
            return;
        }
        assert!(text.starts_with("# "), "{}", path.display());
        assert_eq!(text.lines().last(), Some("  over"), "{}", path.display());
    }
}
