use std::fs;
use std::path::{Path, PathBuf};

use super::*;
use crate::archive::fixture::{CDRS, DANA, OTHER, Replica, cdr};

/// The CDRs of [`node`].
const ALL: u64 = 2 * CDRS;

/// Each restart leaves a mark between two records, so the files differ from those of a peer.
fn node() -> Replica {
    let mut node = Replica::filled();
    for seq in CDRS..ALL {
        node.add(cdr(seq, 1, OTHER), Stream::Cdrs);
        node.archive().shared.wait_indexed();
        if seq % 10 == 5 {
            node.restart();
        }
    }
    node
}

/// The file that has this CDR.
fn file(node: &Replica, seq: u64) -> PathBuf {
    let archive = node.archive();
    let reader = archive.shared.reader(Stream::Cdrs).unwrap();
    reader.path(reader.file_of(seq).unwrap().start)
}

fn flip(node: &Replica, seq: u64) {
    let location = node.archive().shared.index().unwrap().location(Stream::Cdrs, seq).unwrap().unwrap();
    let mut bytes = fs::read(file(node, seq)).unwrap();
    bytes[usize::try_from(location.offset + location.size).unwrap() - 1] ^= 1;
    fs::write(file(node, seq), bytes).unwrap();
}

fn truncate(path: &Path) {
    fs::File::options().write(true).open(path).unwrap().set_len(20).unwrap();
}

/// The segment at which a read of all CDRs fails.
fn find_damage(node: &Replica) -> SegmentId {
    let archive = node.archive();
    match archive.cdrs_from(archive.first_retained(Stream::Cdrs), 1_000) {
        Err(ArchiveError::Damaged { stream, first, .. }) => (stream, first),
        other => panic!("{other:?}"),
    }
}

fn repair(node: &Replica, segment: SegmentId, peer: &Replica) -> Result<(), ArchiveError> {
    let fetch = |seq| Vec::from_iter(peer.archive().shared.stored_from_local(segment.0, seq, 500));
    node.archive().repair(segment, &fetch)?;
    node.archive().shared.damage.note_repaired(segment);
    Ok(())
}

/// Also shows that the index has stayed in use.
fn assert_same(node: &Replica, peer: &Replica) {
    assert_eq!(node.callers(None), peer.callers(None));
    node.assert_verifies();
    assert!(node.archive().shared.damage.all().is_empty());
}

#[test]
fn a_changed_truncated_or_lost_segment_is_repaired_and_the_index_stays_valid() {
    let mut node = node();
    let peer = node.joined();
    for seq in [0, 36, ALL - 1] {
        for kind in 0..3 {
            match kind {
                0 => flip(&node, seq),
                1 => truncate(&file(&node, seq)),
                // Readers keep the file open, so it is emptied first.
                _ => {
                    truncate(&file(&node, seq));
                    fs::remove_file(file(&node, seq)).unwrap();
                }
            }
            repair(&node, find_damage(&node), &peer).unwrap();
            assert_same(&node, &peer);
        }
    }
    node.add(cdr(ALL, 1, OTHER), Stream::Cdrs);
    node.restart();
    node.assert_verifies();
}

#[test]
fn a_scan_reports_damage_in_the_file_that_is_being_written() {
    let node = node();
    flip(&node, ALL - 1);
    let read = node.archive().shared.stored_from(Stream::Cdrs, ALL - 1, 500);
    assert!(matches!(read, Err(ArchiveError::Damaged { .. })), "{read:?}");
}

#[test]
fn a_node_starts_with_a_damaged_last_file_and_repairs_it() {
    let mut node = Replica::filled();
    node.archive().shared.change_store(Stream::Cdrs, Segments::close_file).unwrap();
    (CDRS..CDRS + 3).for_each(|seq| node.add(cdr(seq, 1, OTHER), Stream::Cdrs));
    let peer = node.joined();
    flip(&node, CDRS + 1);
    node.restart();
    assert_eq!(node.archive().shared.damage.all(), [(Stream::Cdrs, CDRS)]);
    node.restart();
    repair(&node, find_damage(&node), &peer).unwrap();
    assert_same(&node, &peer);
}

#[test]
fn two_nodes_with_different_damage_in_one_segment_repair_each_other() {
    let (one, other) = (node(), node());
    flip(&one, 2);
    flip(&other, 4);
    repair(&one, find_damage(&one), &other).unwrap();
    repair(&other, find_damage(&other), &one).unwrap();
    assert_same(&one, &other);
}

#[test]
fn a_peer_with_another_history_repairs_nothing() {
    let (node, mut other) = (node(), Replica::filled());
    (CDRS..ALL).for_each(|seq| other.add(cdr(seq, 2, OTHER), Stream::Cdrs));
    flip(&node, CDRS);
    let before = fs::read(file(&node, CDRS)).unwrap();
    let error = repair(&node, find_damage(&node), &other).unwrap_err().to_string();
    assert!(error.contains("that fits the hash chain"), "{error}");
    assert_eq!(fs::read(file(&node, CDRS)).unwrap(), before);
}

#[test]
fn a_repair_does_not_bring_back_an_erased_person_from_a_peer_that_lags() {
    let mut node = node();
    node.start_erasure();
    let lagging = node.joined();
    node.archive().remove_erased(&node.state).unwrap();
    truncate(&file(&node, 0));
    repair(&node, find_damage(&node), &lagging).unwrap();
    assert_eq!(node.files_with(DANA), Vec::<PathBuf>::new());
    node.complete_erasure();
    node.assert_verifies();
}

#[test]
fn a_segment_whose_first_records_have_expired_is_repaired() {
    let mut node = node();
    node.expire(3);
    node.archive().remove_expired(&node.state).unwrap();
    let peer = node.joined();
    truncate(&file(&node, 3));
    repair(&node, find_damage(&node), &peer).unwrap();
    assert_same(&node, &peer);
}
