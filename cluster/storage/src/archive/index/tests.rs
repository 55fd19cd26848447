use std::path::Path;

use tandem_encoding::encode;
use tandem_state::CallId;

use super::*;
use crate::archive::runs::Position;

const COUNT: u64 = 600;
/// Where batches end. Some are longer than a run.
const BATCH_ENDS: [u64; 8] = [101, 103, 167, 232, 233, 400, 410, COUNT];
/// The records below this number are in the layout of one row per record.
const SINGLE_ROWS: u64 = 100;

/// Start times are out of order, repeat, and cross windows.
fn start(n: u64) -> ClusterTime {
    ClusterTime(3_000 + n / 2 * 16 - n * 7_919 % 5 * (n % 3) * 256)
}

fn tenant(n: u64) -> TenantId {
    TenantId(if n.is_multiple_of(5) { 2 } else { 1 })
}

fn id(n: u64) -> EventId {
    EventId { position: 2 + n / 3 * 2, index: u32::try_from(n % 3).unwrap() }
}

/// Files have 250 records, and a gap after every 90.
fn place(n: u64) -> Location {
    let offset = (0..n).map(|earlier| 50 + earlier % 7).sum::<u64>() + n / 90 * 28;
    Location { segment: n / 250 * 250, offset, size: 50 + n % 7 }
}

/// A CDR and an event for each number.
fn entries(numbers: Range<u64>, place: impl Fn(u64) -> Location) -> Vec<IndexEntry> {
    let both = |n: u64| {
        let cdr = IndexKey::Cdr { tenant: tenant(n), start: start(n), call: CallId(n.into()), attempt: 0 };
        [(Stream::Cdrs, cdr), (Stream::Events, IndexKey::Event(id(n)))].map(|(stream, key)| IndexEntry {
            stream,
            seq: n,
            location: place(n),
            key,
        })
    };
    numbers.flat_map(both).collect()
}

fn whole(open: &Arc<SledIndex>, first: u64) -> Index {
    Index::new(Arc::clone(open), Arc::default(), [first; 6])
}

fn filled(directory: &Path) -> Arc<SledIndex> {
    let (index, mut rows) = (SledIndex::open(directory).unwrap(), Vec::new());
    for n in 0..SINGLE_ROWS {
        for stream in [Stream::Cdrs, Stream::Events] {
            rows.push((keys::location(stream, n), encode(&place(n))));
            rows.push((keys::of_stream(b'N', stream), (n + 1).to_be_bytes().to_vec()));
        }
        rows.extend(
            [None, Some(tenant(n))]
                .map(|scope| (keys::cdr(&keys::cdr_prefix(scope), (start(n), n)), Vec::new())),
        );
        rows.push((keys::event(id(n)), n.to_be_bytes().to_vec()));
    }
    index.insert_all(rows).unwrap();
    assert_eq!(index.range(Stream::Cdrs).unwrap(), (0, SINGLE_ROWS));
    let mut from = SINGLE_ROWS;
    for end in BATCH_ENDS {
        index.put(&entries(from..end, place)).unwrap();
        from = end;
    }
    Arc::new(index)
}

fn check_locations(index: &Index, place: impl Fn(u64) -> Location) {
    for stream in [Stream::Cdrs, Stream::Events] {
        assert_eq!(index.open().range(stream).unwrap(), (0, COUNT));
        for n in 0..COUNT + 2 {
            assert_eq!(index.location(stream, n).unwrap(), (n < COUNT).then(|| place(n)), "{n}");
        }
    }
    assert_eq!(index.location(Stream::Audit, 0).unwrap(), None);
}

fn check_events(index: &Index) {
    let between = (0..COUNT).map(|n| EventId { position: n, index: 7 });
    for after in (0..COUNT).map(id).chain(between).map(Some).chain([None]) {
        for limit in [0, 1, 70] {
            let later = (0..COUNT).map(|n| (id(n), n)).filter(|(id, _)| Some(*id) > after);
            assert_eq!(index.events_after(after, limit).unwrap(), later.take(limit).collect::<Vec<_>>());
        }
    }
}

fn check_cdrs(index: &Index, first: u64) {
    let starts = || (first..COUNT).map(start);
    let span = starts().min().zip(starts().max()).map(|(first, last)| first..last.plus_ms(1));
    assert_eq!(index.cdr_span().unwrap(), span);
    for scope in [None, Some(TenantId(1)), Some(TenantId(2))] {
        for (since, until) in [(0, u64::MAX), (3_072, 4_096), (3_400, 6_200), (5_000, 5_000)] {
            let (since, until) = (Some(ClusterTime(since)), Some(ClusterTime(until)));
            let whole = CdrRange { tenant: scope, since, until, before: None };
            let is_wanted = |n: &u64| scope.is_none_or(|one| one == tenant(*n)) && whole.contains(start(*n));
            let mut model: Vec<Position> = (first..COUNT).filter(is_wanted).map(|n| (start(n), n)).collect();
            model.sort_by_key(|position| std::cmp::Reverse(*position));
            for limit in [7, 100] {
                let mut range = whole;
                for page in model.chunks(limit) {
                    assert_eq!(index.cdrs(&range, limit).unwrap(), page);
                    range.before = page.last().copied();
                }
                assert!(index.cdrs(&range, limit).unwrap().is_empty());
            }
        }
    }
}

#[test]
fn queries_match_a_model_across_batches_and_layouts() {
    let dir = tempfile::tempdir().unwrap();
    let index = filled(dir.path());
    check_locations(&whole(&index, 0), place);
    check_events(&whole(&index, 0));
    for first in [0, 50, 190, COUNT - 1, COUNT] {
        check_cdrs(&whole(&index, first), first);
    }
}

#[test]
fn moved_records_change_only_their_locations() {
    for first in [50, 190, 233] {
        let dir = tempfile::tempdir().unwrap();
        let index = filled(dir.path());
        let moved =
            |n: u64| if n < first { place(n) } else { Location { segment: first, offset: n * 9, size: 9 } };
        index.put(&entries(first..COUNT, moved)).unwrap();
        check_locations(&whole(&index, 0), moved);
        check_events(&whole(&index, 0));
        check_cdrs(&whole(&index, 0), 0);
    }
}

#[test]
fn records_that_a_floor_skipped_have_no_location() {
    let dir = tempfile::tempdir().unwrap();
    let index = Arc::new(SledIndex::open(dir.path()).unwrap());
    let records: Vec<_> = [5..8, 20..22].into_iter().flat_map(|numbers| entries(numbers, place)).collect();
    index.put(&records).unwrap();
    let found: Vec<u64> =
        (0..30).filter(|n| whole(&index, 0).location(Stream::Cdrs, *n).unwrap().is_some()).collect();
    assert_eq!(found, [5, 6, 7, 20, 21]);
    assert_eq!(index.range(Stream::Cdrs).unwrap(), (5, 22));
}

#[test]
fn a_batch_needs_few_rows_besides_one_for_each_call() {
    let dir = tempfile::tempdir().unwrap();
    let index = SledIndex::open(dir.path()).unwrap();
    index.put(&entries(0..COUNT, place)).unwrap();
    let rows = index.rows(vec![0]..vec![u8::MAX]).count();
    assert!(rows < 700, "{rows} rows");
}

#[test]
fn a_release_without_runs_finds_the_index_ahead_of_its_records() {
    let dir = tempfile::tempdir().unwrap();
    assert_eq!(filled(dir.path()).get_u64(&keys::of_stream(b'N', Stream::Cdrs)).unwrap(), Some(u64::MAX));
}
