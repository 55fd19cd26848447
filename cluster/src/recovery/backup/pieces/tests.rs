use std::cell::RefCell;

use tandem_state::ClusterId;
use tandem_state::bundles::{Bundle, BundleContents, BundleRow, FileRef};
use tandem_state::config::Object;
use tandem_state::config::Recording;
use tandem_storage::archive::fixture::{CDRS, DANA, OTHER, Replica, cdr};
use tandem_storage::archive::record::StoredRecord;

use super::*;
use crate::bundles::frame_of;

const PASSPHRASE: &str = "open sesame";

#[derive(Default)]
struct Bucket {
    objects: RefCell<BTreeMap<PieceName, Vec<u8>>>,
    known: Pieces,
    /// The size from which a rest becomes a piece.
    rest: Option<usize>,
}

fn content(nth: u8) -> Vec<u8> {
    vec![nth; 300]
}

fn row(nth: u8) -> BundleRow {
    let recording = Recording { id: nth.to_string(), sound: hash_of(&content(nth)), ..Recording::default() };
    tandem_state::bundles::BundledItem::Recording(recording).into()
}

fn index_of(rows: &[u8]) -> Vec<u8> {
    rows.iter().flat_map(|nth| frame_of(&row(*nth))).collect()
}

fn node() -> Replica {
    let mut node = Replica::filled();
    node.state.common.apply_version = 6;
    node
}

/// The records and the files in a backup.
type Contents = (Vec<Vec<u8>>, BTreeSet<Vec<u8>>);

fn read(backup: &[u8], source: PieceSource<'_>) -> Result<Contents, RestoreError> {
    let (mut parts, mut found) =
        (PartReader::open(backup, PASSPHRASE)?.with(source), (Vec::new(), BTreeSet::new()));
    loop {
        match parts.next()? {
            BackupPart::Records(_, records) => found.0.extend(records),
            BackupPart::BundleRow(_, _, bytes)
            | BackupPart::BundledFile(_, _, bytes, _)
            | BackupPart::File(_, bytes, _) => assert!(found.1.insert(bytes)),
            BackupPart::End(_) => return Ok(found),
            _ => {}
        }
    }
}

impl Bucket {
    /// Makes a backup, and compares it with a whole one. Returns it, and the numbers of its old and new pieces.
    fn back_up(&mut self, node: &Replica) -> (Vec<u8>, [usize; 2]) {
        let (backup, counts, [incremental, whole]) = self.back_up_both_ways(node);
        assert!(incremental == whole);
        (backup, counts)
    }

    fn back_up_both_ways(&mut self, node: &Replica) -> (Vec<u8>, [usize; 2], [Contents; 2]) {
        let index = |rows: u8| (0..rows).flat_map(|nth| frame_of(&row(nth))).collect();
        let all = || (0..9).map(content).chain((0..9).map(index)).chain([index_of(&[1, 2, 3, 4, 5])]);
        let read_file = |file: FileRef| Ok(all().find(|bytes| hash_of(bytes) == file.hash));
        let (archive, state, (keys, unarchived)) = (&node.archive(), &node.state, Default::default());
        let source = Source {
            cluster_id: ClusterId(7),
            keys,
            state,
            archive,
            unarchived,
            read_file: &read_file,
            omitted: None,
            damaged: Some(RefCell::default()),
        };
        let (before, mut backup, mut whole) = (self.objects.borrow().len(), Vec::new(), Vec::new());
        let mut sink = |name: &PieceName, bytes| {
            self.objects.borrow_mut().insert(name.clone(), bytes);
            Ok(())
        };
        let pieces = source.cut(&mut self.known, &mut sink, self.rest.unwrap_or(600)..600).unwrap();
        source.write(PASSPHRASE, &pieces, &mut backup).unwrap();
        source.write(PASSPHRASE, &Pieces::default(), &mut whole).unwrap();

        // It restores with the pieces of its own list alone.
        let listed = PieceName::listed_in(&backup[..]).unwrap();
        let own = |name: &PieceName| {
            Ok(self.objects.borrow()[listed.iter().find(|one| *one == name).unwrap()].clone())
        };
        let contents = [read(&backup, &own).unwrap(), read(&whole, &own).unwrap()];
        self.known = Pieces::of_backup(&backup[..], PASSPHRASE).unwrap();
        let new = self.objects.borrow().len() - before;
        (backup, [listed.len() - new, new], contents)
    }

    fn counts(&mut self, node: &Replica) -> [usize; 2] {
        self.back_up(node).1
    }
}

fn add_cdrs(node: &mut Replica, numbers: Range<u64>, number: &str) {
    numbers.for_each(|seq| node.add(cdr(seq, 1, number), Stream::Cdrs));
}

#[test]
fn a_backup_stores_only_new_records_and_the_rest_of_a_piece_with_expired_ones() {
    let (mut node, mut bucket) = (node(), Bucket::default());
    assert_eq!(bucket.counts(&node), [0, 2]);
    add_cdrs(&mut node, CDRS..CDRS + 1, OTHER);
    assert_eq!(bucket.counts(&node), [2, 0]);
    add_cdrs(&mut node, CDRS + 1..2 * CDRS, OTHER);
    assert_eq!(bucket.counts(&node), [2, 1]);
    node.expire(CDRS - 1);
    node.archive().remove_expired(&node.state).unwrap();
    assert_eq!(bucket.counts(&node), [1, 1]);
}

#[test]
fn a_backup_reuses_nothing_from_before_or_during_an_erasure() {
    let (mut node, mut bucket) = (node(), Bucket::default());
    bucket.counts(&node);
    node.start_erasure();
    assert_eq!(bucket.counts(&node), [0, 2]);
    let open = node.state.privacy.erasures().get(&1).unwrap().clone();
    node.complete_erasure();
    let completed = tandem_state::privacy::Erasure { person: None, ..(*open).clone() };
    node.state.privacy.edit().erasures.insert(1, completed.into());
    assert_eq!([bucket.counts(&node), bucket.counts(&node)], [[0, 2], [2, 0]]);
}

#[test]
fn a_piece_with_records_that_the_cluster_has_lost_is_not_reused() {
    let (mut lost, mut rolled_back, mut bucket) = (node(), node(), Bucket::default());
    bucket.counts(&lost);
    add_cdrs(&mut lost, CDRS..2 * CDRS, OTHER);
    bucket.counts(&lost);
    add_cdrs(&mut rolled_back, CDRS..2 * CDRS, DANA);
    assert_eq!(bucket.counts(&rolled_back), [2, 1]);
}

#[test]
fn a_deleted_file_leaves_the_next_backup_with_its_pack_alone() {
    let (mut node, mut bucket) = (node(), Bucket::default());
    let store = |node: &mut Replica, files: &[u8]| {
        let objects = &mut node.state.common.edit().0.objects;
        *objects = Default::default();
        for nth in files {
            let object = Object { name: nth.to_string(), hash: hash_of(&content(*nth)), ..Object::default() };
            objects.insert((tandem_state::TenantId(1), nth.to_string()), object.into());
        }
    };
    store(&mut node, &[0, 1, 2, 3, 4, 5]);
    assert_eq!(bucket.counts(&node), [0, 2 + 3]);
    store(&mut node, &[0, 1, 2, 4, 5]);
    assert_eq!(bucket.counts(&node), [2 + 2, 0]);
}

#[test]
fn a_missing_or_changed_piece_is_named_and_is_made_again() {
    let (node, mut bucket) = (node(), Bucket::default());
    let (backup, _) = bucket.back_up(&node);
    let missing = read(&backup, &|name| Err(io::Error::other(name.to_string()))).unwrap_err().to_string();
    let changed = read(&backup, &|_| Ok(vec![0; 99])).unwrap_err().to_string();
    let first = bucket.known.names().next().unwrap();
    assert!([missing, changed].iter().all(|error| error.contains(&first.to_string())));
    let mut sizes: BTreeMap<_, _> =
        bucket.objects.borrow().iter().map(|(name, all)| (name.clone(), all.len() as u64)).collect();
    sizes.remove(&first);
    bucket.known.retain_stored(&sizes);
    assert_eq!(bucket.counts(&node), [1, 1]);
    assert_eq!(PieceName::parse(&format!("../1-{}", first.hash)), None);
}

#[test]
fn a_skipped_piece_costs_only_its_own_records_and_the_chain_goes_on() {
    let (node, mut bucket) = (node(), Bucket::default());
    let (backup, _) = bucket.back_up(&node);
    for (piece, numbers) in bucket.known.of_stream(Stream::Cdrs) {
        let source = |name: &PieceName| match *name == piece.name().unwrap() {
            true => Err(io::ErrorKind::NotFound.into()),
            false => Ok(bucket.objects.borrow()[name].clone()),
        };
        assert!(matches!(read(&backup, &source), Err(RestoreError::DamagedPiece(..))));
        let mut parts = PartReader::open(&backup[..], PASSPHRASE).unwrap().with(&source);
        parts.skip_damaged(node.state.position);
        let mut head = StreamHead::default();
        loop {
            match parts.next().unwrap() {
                BackupPart::Records(Stream::Cdrs, records) => {
                    records.into_iter().map(StoredRecord).for_each(|stored| {
                        assert_eq!(stored.is_lost(), numbers.contains(&head.count));
                        head = stored.follow(head).unwrap();
                    })
                }
                BackupPart::End(_) => break,
                _ => {}
            }
        }
        assert_eq!((head, parts.skipped().len()), (node.state.archive.head(Stream::Cdrs), 1));
    }
    assert_ne!(bucket.known.of_stream(Stream::Cdrs).count(), 0);
}

#[test]
fn a_damaged_segment_stops_no_backup_and_neither_enters_nor_displaces_a_piece() {
    let (node, mut earlier, mut later) = (node(), Bucket::default(), Bucket::default());
    earlier.counts(&node);
    let lost = |bucket: &mut Bucket| {
        let (_, _, [(records, _), _]) = bucket.back_up_both_ways(&node);
        assert_eq!(records.len() as u64, 2 * CDRS);
        records.into_iter().filter(|record| StoredRecord(record.clone()).is_lost()).count()
    };
    let segments = std::fs::read_dir(node.dir.path().join("cdrs")).unwrap();
    for path in
        segments.map(|entry| entry.unwrap().path()).filter(|path| path.extension() == Some("seg".as_ref()))
    {
        let intact = std::fs::read(&path).unwrap();
        let mut damaged = intact.clone();
        let last_caller = intact.windows(4).rposition(|bytes| bytes == b"Name").unwrap();
        damaged[last_caller] ^= 1;
        std::fs::write(&path, damaged).unwrap();
        later.known = Pieces::default();
        assert_eq!([lost(&mut earlier), lost(&mut later)], [0, 1]);
        std::fs::write(&path, intact).unwrap();
        assert_eq!([lost(&mut earlier), lost(&mut later)], [0, 0]);
    }
}

#[test]
fn a_backup_is_whole_while_the_version_is_held() {
    let mut node = node();
    node.state.common.apply_version = 5;
    assert!(Bucket::default().back_up(&node).0.starts_with(b"TANDEMB1"));
}

#[test]
fn a_bundle_that_grows_keeps_its_pieces_and_one_that_loses_a_row_does_not() {
    let (mut node, mut bucket) = (node(), Bucket::default());
    let mut with = |rows: &[u8]| {
        let contents =
            BundleContents::of(hash_of(&index_of(rows)), &Vec::from_iter(rows.iter().copied().map(row)));
        node.state
            .bundles
            .edit()
            .all
            .insert((tandem_state::TenantId(1), 1), Bundle { contents, ..Bundle::default() }.into());
        bucket.counts(&node)
    };
    // Two pieces have the CDRs, and each further one two recordings.
    assert_eq!([with(&[0, 1, 2]), with(&[0, 1, 2]), with(&[0, 1, 2, 3, 4, 5])], [[0, 3], [3, 0], [3, 2]]);
    assert_eq!([with(&[0, 1, 2, 3, 4]), with(&[1, 2, 3, 4, 5])], [[4, 0], [2, 2]]);
}

#[test]
fn a_large_rest_is_uploaded_only_once() {
    let (mut node, mut bucket) = (node(), Bucket { rest: Some(1), ..Bucket::default() });
    let [_, first] = bucket.counts(&node);
    add_cdrs(&mut node, CDRS..CDRS + 1, OTHER);
    assert_eq!(bucket.counts(&node), [first, 1]);
    assert_eq!(bucket.counts(&node), [first + 1, 0]);
}
