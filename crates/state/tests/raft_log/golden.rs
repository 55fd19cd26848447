//! Golden tests. Released encodings and state machine versions are frozen: the same log must always encode to the same
//! bytes, and give the same outcomes, hash, snapshot and archive.
//!
//! The files are in `tests/data/state`, and `TANDEM_REWRITE=1 tests/run unit state` rewrites those of a version
//! that is not released yet.

use std::collections::BTreeSet;
use std::fmt::Write;
use std::fs;
use std::path::PathBuf;

use crate::{sample_log, sample_log_v3, sample_log_v4, sample_log_v5, sample_log_v6, sample_log_v7};

use tandem_callflow::Step;
use tandem_encoding::{ApplyVersion, DecodeError, Record, decode, encode};
use tandem_state::config::{ConfigChange, Kind};
use tandem_state::tables::{FIRST_APPLY_VERSION, NEWEST_APPLY_VERSION};
use tandem_state::{Batch, Command, EventKind, State};

const FIRST: ApplyVersion = ApplyVersion(FIRST_APPLY_VERSION);
const NEWEST: ApplyVersion = ApplyVersion(NEWEST_APPLY_VERSION);

/// Compares `bytes` with a golden file, after rewriting it if `TANDEM_REWRITE` is set and its version is open.
fn matches_golden(name: &str, bytes: &[u8]) {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../tests/data/state").join(name);
    let is_closed = path.with_file_name(format!("fields-v{NEWEST_APPLY_VERSION}.txt")).exists();
    let is_open = !is_closed && name.contains(&format!("-v{NEWEST_APPLY_VERSION}."));
    if is_open && std::env::var_os("TANDEM_REWRITE").is_some() {
        fs::write(&path, bytes).unwrap();
    }
    let golden = fs::read(&path).unwrap();
    assert!(golden == bytes, "{name} differs:\n{}", String::from_utf8_lossy(bytes));
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// A sample log for each state machine version.
fn sample_logs() -> [(&'static str, Vec<Batch>); 7] {
    [
        ("v1", sample_log::entries()),
        ("v2", sample_log::entries_v2()),
        ("v3", sample_log_v3::entries()),
        ("v4", sample_log_v4::entries()),
        ("v5", sample_log_v5::entries()),
        ("v6", sample_log_v6::entries()),
        ("v7", sample_log_v7::entries()),
    ]
}

/// Applies the entries from position 1. Returns the state and a transcript.
fn replayed(entries: &[Batch]) -> (State, String) {
    let (mut state, mut text) = (State::default(), String::new());
    for (entry, position) in entries.iter().zip(1..) {
        let applied = state.apply(position, entry);
        for outcome in &applied.outcomes {
            match outcome {
                Ok(reply) => writeln!(text, "{position} ok {reply:?}").unwrap(),
                Err(refusal) => writeln!(text, "{position} refused: {refusal}").unwrap(),
            }
        }
        for event in &applied.events {
            writeln!(text, "{position}   event {} {}", event.id, event.kind.name()).unwrap();
        }
        for archived in &applied.archive {
            writeln!(text, "{position}   {:?} {}", archived.record.stream, hex(&archived.bytes)).unwrap();
        }
        writeln!(text, "{position}   hash {}", hex(&state.hash())).unwrap();
    }
    for (stream, head) in state.archive.heads() {
        writeln!(text, "{stream:?}: {} records, chain {}", head.count, hex(&head.chain)).unwrap();
    }
    (state, text)
}

#[test]
fn replay_matches_the_golden_transcript() {
    for (name, entries) in sample_logs() {
        matches_golden(&format!("replay-{name}.txt"), replayed(&entries).1.as_bytes());
    }
}

#[test]
fn snapshots_match_the_golden_files() {
    for (name, entries) in sample_logs() {
        let (state, _) = replayed(&entries);
        let bytes = state.encode_snapshot();
        matches_golden(&format!("snapshot-{name}.bin"), &bytes);
        assert_eq!(State::decode_snapshot(&bytes, NEWEST), Ok(state));
    }
}

/// The file has one entry per line, so that a diff shows which one changed.
#[test]
fn log_entries_match_the_golden_encoding() {
    for (name, entries) in sample_logs() {
        let lines: String = entries.iter().map(|entry| hex(&encode(entry)) + "\n").collect();
        matches_golden(&format!("log-{name}.hex"), lines.as_bytes());
        for entry in entries {
            assert_eq!(decode::<Batch>(&encode(&entry), NEWEST), Ok(entry));
        }
    }
}

#[test]
fn releases_agree_under_version_1_and_the_old_one_names_unknown_fields() {
    let entries = sample_log::entries_v2();
    let (early, late) = (entries.get(..2).unwrap(), entries.get(3).unwrap());
    let (new, _) = replayed(early);
    // A new release proposes only fields that the old release can decode.
    let downgraded = |entry: &Batch| {
        let mut entry = entry.clone();
        entry.proposals.iter_mut().for_each(|proposal| proposal.command.downgrade(FIRST).unwrap());
        decode::<Batch>(&encode(&entry), FIRST).unwrap()
    };
    let (old, _) = replayed(&early.iter().map(downgraded).collect::<Vec<Batch>>());
    assert_eq!(old.hash(), new.hash());
    assert_eq!(State::decode_snapshot(&new.encode_snapshot(), FIRST), Ok(old));
    let text = decode::<Batch>(&encode(late), FIRST).unwrap_err().to_string();
    assert_eq!(text, "Command::Drain has a field 3, which this release does not know: install a newer one");
}

/// The encoding of a variant without fields.
fn tag(number: u8) -> Vec<u8> {
    if number < 64 { vec![number << 1] } else { vec![number << 1, 1] }
}

/// Finds all variant numbers by probing the decoder. Only `UnknownVariant` matters, so no payload is needed.
fn variants<T: Record>() -> BTreeSet<u8> {
    let is_known =
        |number: &u8| !matches!(decode::<T>(&tag(*number), NEWEST), Err(DecodeError::UnknownVariant { .. }));
    (1..128).filter(is_known).collect()
}

/// A row that is copied with its version would send a node of that version an entry that it cannot decode.
#[test]
fn a_closed_version_gains_no_resource_type_and_no_step() {
    let types =
        |version| (1..128).filter(|n| decode::<Kind>(&tag(*n), ApplyVersion(version)).is_ok()).count();
    let steps = |version| Step::KINDS.iter().filter(|kind| Step::kind_since(kind) <= version).count();
    assert_eq!([1, 2, 3, 4, 5, 6, 7].map(types), [26, 26, 37, 54, 64, 64, 75]);
    assert_eq!([1, 2, 3, 4, 5, 6, 7].map(steps), [18, 18, 18, 19, 22, 22, 22]);
}

/// The variant number in a value's encoding.
fn variant<T: Record>(value: &T) -> u8 {
    encode(value)[0] >> 1
}

#[test]
fn the_entries_cover_every_command_change_and_nearly_every_event() {
    let sample_logs = sample_logs();
    let commands = || {
        sample_logs
            .iter()
            .flat_map(|(_, entries)| entries)
            .flat_map(|entry| &entry.proposals)
            .map(|proposal| &proposal.command)
    };
    assert_eq!(commands().map(variant).collect::<BTreeSet<u8>>(), variants::<Command>());
    let changes = commands().filter_map(|command| match command {
        Command::Configure { changes } => Some(changes),
        _ => None,
    });
    assert_eq!(changes.flatten().map(variant).collect::<BTreeSet<u8>>(), variants::<ConfigChange>());
    let mut events = BTreeSet::new();
    for (_, entries) in &sample_logs {
        let mut state = State::default();
        let applied =
            entries.iter().zip(1..).flat_map(|(entry, position)| state.apply(position, entry).events);
        events.extend(applied.map(|event| variant(&event.kind)));
    }
    let missing: Vec<u8> = variants::<EventKind>().difference(&events).copied().collect();
    // The crate's unit tests cover these events.
    let rare = ["appointment.missed", "call.held", "call.resumed", "node.returned"];
    assert_eq!(missing.len(), rare.len(), "{missing:?} and not {rare:?}");
}
