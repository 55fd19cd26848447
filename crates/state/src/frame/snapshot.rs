//! Encodes, decodes and hashes snapshots of the state.
//!
//! A snapshot consists of the magic, the layout number (2 bytes, big endian), the SHA-256 of the body (which is also
//! [`State::hash`]) and the body. The body is the [`SnapshotHead`], then the rows, each prefixed with its table's
//! number. An empty table writes nothing, and fields of versions above the active state machine version have their
//! defaults. So until the version is raised, an older release can read the snapshot and computes the same hash.

mod format0;

use std::io::{BufWriter, Write};

use sha2::{Digest, Sha256};
use tandem_encoding::{ApplyVersion, DecodeError, Reader, Record, Writer};

use crate::config::{Kind, Resources};
use crate::cursors::legacy::SeparateCursors;
use crate::ids::*;
use crate::outbox::legacy::SeparateTasks;
use crate::tables::{State, TABLE_NUMBERS, Table};

pub use format0::Format0Tables;

const MAGIC: &[u8; 8] = b"TANDEMST";
const LAYOUT: u16 = 1;

/// The reason why a snapshot cannot be read.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SnapshotError {
    /// A later release wrote the snapshot.
    #[error("snapshot layout {0} is newer than this release supports")]
    UnknownLayout(u16),
    /// The snapshot's state machine version needs a later release.
    #[error("the snapshot has state machine version {0}, which is newer than this release supports")]
    UnknownApplyVersion(u16),
    /// A later release wrote the snapshot.
    #[error("the snapshot has table {0}, which this release does not support: install a newer one")]
    UnknownTable(u64),
    /// A row cannot be decoded, or comes from a later release.
    #[error("cannot read the snapshot: {0}")]
    Unreadable(#[from] DecodeError),
    /// The snapshot is corrupt.
    #[error("the snapshot is damaged: {0}")]
    Corrupt(String),
}

/// The scalar fields of the state, which precede the tables.
#[derive(Default, Record)]
struct SnapshotHead {
    #[n(1)]
    apply_version: u16,
    #[n(2)]
    position: u64,
    #[n(3)]
    time: ClusterTime,
    #[n(4)]
    last_tenant: TenantId,
    #[n(5)]
    cluster_key: Option<KeyId>,
    #[n(6, since = 2)]
    last_queue_position: u64,
    #[n(7, since = 3)]
    last_commerce_id: u64,
    #[n(8, since = 5)]
    clock: crate::nodes::clock::ClockSteps,
    #[n(12, since = 5)]
    recovered_at: Option<u64>,
    #[n(20, since = 5)]
    restored_cdrs: Option<(u64, u64)>,
    #[n(24, since = 5)]
    last_trash_id: u64,
    #[n(28, since = 5)]
    last_skipped_id: u64,
}

/// The tables of format 4, in the order in which its hash covers them. Later tables follow by number.
const FIRST_TABLES: [u64; 53] = [
    1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 27, 28,
    29, 30, 34, 31, 32, 33, 36, 37, 38, 39, 46, 40, 41, 42, 43, 44, 45, 53, 54, 61, 62, 63, 72, 65, 66,
];

/// A resource table's number is this offset plus the number of its resource type.
const RESOURCES: u64 = *TABLE_NUMBERS.end();

fn write_resources(of: &Resources, to: &mut RowWriter<'_>) -> std::io::Result<()> {
    for &kind in Kind::ALL {
        for (key, one) in of.table(kind) {
            to.write(|row| {
                row.number(RESOURCES + kind.number());
                key.put(row);
                one.encode_to(row);
            })?;
        }
    }
    Ok(())
}

fn read_resource(to: &mut Resources, table: u64, from: &mut Reader<'_>) -> Result<(), SnapshotError> {
    let kind =
        Kind::with_number(table.saturating_sub(RESOURCES)).ok_or(SnapshotError::UnknownTable(table))?;
    let (key, one) = (<(TenantId, String)>::take(from)?, (kind.info().decode)(from)?);
    let rows = to.table_mut(kind);
    if rows.get_max().is_some_and(|(last, _)| *last >= key) {
        return Err(DecodeError::Malformed("rows are out of order").into());
    }
    rows.insert(key, one);
    Ok(())
}

impl State {
    pub fn encode_snapshot(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        self.write_snapshot(&mut bytes).expect("writing to a Vec cannot fail");
        bytes
    }

    /// Streams a snapshot row by row, without buffering all of it in memory.
    pub fn write_snapshot(&self, mut to: impl Write) -> std::io::Result<()> {
        to.write_all(MAGIC)?;
        to.write_all(&LAYOUT.to_be_bytes())?;
        to.write_all(&self.hash())?;
        write_body(self, &mut to)?;
        to.flush()
    }

    /// The SHA-256 of the state without its derived tables. It is equal on all nodes at the same log position.
    pub fn hash(&self) -> [u8; 32] {
        let mut hasher = BufWriter::with_capacity(16 * 1024, HashWriter(Sha256::new()));
        write_body(self, &mut hasher).expect("writing to a hasher cannot fail");
        hasher.into_inner().expect("writing to a hasher cannot fail").0.finalize().into()
    }

    /// Decodes a snapshot for a process that supports state machine versions up to `newest`. Rebuilds the derived
    /// tables and checks the invariants.
    pub fn decode_snapshot(bytes: &[u8], newest: ApplyVersion) -> Result<State, SnapshotError> {
        let damaged = |why: &str| SnapshotError::Corrupt(why.to_owned());
        let (magic, rest) = bytes.split_first_chunk::<8>().ok_or_else(|| damaged("it is too short"))?;
        if magic != MAGIC {
            return Err(damaged("it does not start with the snapshot magic"));
        }
        let (layout, rest) = rest.split_first_chunk::<2>().ok_or_else(|| damaged("it is too short"))?;
        let (hash, body) = rest.split_first_chunk::<32>().ok_or_else(|| damaged("it is too short"))?;
        match u16::from_be_bytes(*layout) {
            LAYOUT => {}
            0 => return Err(damaged("layout 0 is invalid")),
            later => return Err(SnapshotError::UnknownLayout(later)),
        }
        if Sha256::digest(body).as_slice() != hash {
            return Err(damaged("checksum mismatch"));
        }
        decode_body(body, newest)
    }
}

fn write_body(state: &State, to: &mut dyn Write) -> std::io::Result<()> {
    let head = SnapshotHead {
        apply_version: state.apply_version,
        position: state.position,
        time: state.time,
        last_tenant: state.last_tenant,
        cluster_key: state.nodes.cluster_key(),
        restored_cdrs: state.billing.restored_cdrs(),
        last_queue_position: state.queues.last_position(),
        last_commerce_id: state.commerce.last_id(),
        clock: state.clock,
        recovered_at: state.archive.recovered_at(),
        last_trash_id: state.trash.last_id(),
        last_skipped_id: state.outbox.last_skipped_id(),
    };
    let separate = SeparateCursors::of(&state.common, &state.cursors);
    let tasks = SeparateTasks::of(&state.common, &state.outbox);
    let mut tables: Vec<(u64, &dyn Table)> = state.subjects().flat_map(|subject| subject.tables()).collect();
    if let Some(separate) = &separate {
        separate.replace_in(&mut tables);
    }
    if let Some(tasks) = &tasks {
        tasks.replace_in(&mut tables);
    }
    write_tables(to, &head, tables, state.config())
}

fn write_tables(
    to: &mut dyn Write,
    head: &SnapshotHead,
    mut tables: Vec<(u64, &dyn Table)>,
    config: &Resources,
) -> std::io::Result<()> {
    let mut rows = RowWriter { to, row: Vec::new() };
    rows.write(|row| head.put(row))?;
    let place = |number| FIRST_TABLES.iter().position(|first| *first == number).unwrap_or(usize::MAX);
    tables.sort_by_cached_key(|(number, _)| (place(*number), *number));
    tables.into_iter().try_for_each(|(number, table)| table.write_rows(number, &mut rows))?;
    write_resources(config, &mut rows)
}

/// Writes rows through one reused buffer.
pub(crate) struct RowWriter<'a> {
    to: &'a mut dyn Write,
    row: Vec<u8>,
}

impl RowWriter<'_> {
    pub(crate) fn row(&mut self, table: u64, key: &impl Record, value: &impl Record) -> std::io::Result<()> {
        self.write(|row| {
            row.number(table);
            key.put(row);
            value.put(row);
        })
    }

    fn write(&mut self, put: impl FnOnce(&mut Writer)) -> std::io::Result<()> {
        let mut row = std::mem::take(&mut self.row);
        row.clear();
        let mut writer = Writer::appending_to(row);
        put(&mut writer);
        self.row = writer.into_bytes();
        self.to.write_all(&self.row)
    }
}

fn decode_body(body: &[u8], newest: ApplyVersion) -> Result<State, SnapshotError> {
    let damaged = |why: String| SnapshotError::Corrupt(why);
    let mut from = Reader::strict(body, newest);
    let SnapshotHead {
        apply_version,
        position,
        time,
        last_tenant,
        cluster_key,
        restored_cdrs,
        last_queue_position,
        last_commerce_id,
        clock,
        recovered_at,
        last_trash_id,
        last_skipped_id,
    } = SnapshotHead::take(&mut from)?;
    if apply_version > newest.0 {
        return Err(SnapshotError::UnknownApplyVersion(apply_version));
    }
    let mut state = State {
        archive: crate::archive::Archive::with_head(recovered_at),
        nodes: crate::nodes::Nodes::with_head(cluster_key),
        queues: crate::queues::Queues::with_head(last_queue_position),
        billing: crate::billing::Billing::with_head(restored_cdrs),
        commerce: crate::commerce::Commerce::with_head(last_commerce_id),
        trash: crate::trash::Trash::with_head(last_trash_id),
        outbox: crate::outbox::Outbox::with_head(last_skipped_id),
        ..State::default()
    };
    (state.common.apply_version, state.common.position, state.common.time) = (apply_version, position, time);
    (state.common.clock, state.common.last_tenant) = (clock, last_tenant);
    let (mut separate, mut tasks) = (SeparateCursors::default(), SeparateTasks::default());
    while !from.is_at_end() {
        let number = from.number()?;
        if let Some(table) = separate.table_mut(number).or(tasks.table_mut(number)) {
            table.read_row(&mut from)?;
            continue;
        }
        let (common, mut subjects) = state.subjects_mut();
        match subjects.find_map(|subject| subject.table_mut(number)) {
            Some(table) => table.read_row(&mut from)?,
            None => read_resource(common.load_into(), number, &mut from)?,
        }
    }
    separate.move_into(&mut state.cursors);
    tasks.move_into(&state.common, &mut state.outbox);
    state.rebuild_derived();
    state.check_invariants().map_err(|broken| damaged(broken.to_string()))?;
    Ok(state)
}

/// A writer that hashes its input.
#[derive(Debug)]
struct HashWriter(Sha256);

impl Write for HashWriter {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0.update(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::*;

    /// Magic, layout and hash.
    const HEADER_LEN: usize = 8 + 2 + 32;
    const NEWEST: ApplyVersion = ApplyVersion(crate::tables::NEWEST_APPLY_VERSION);

    fn filled() -> State {
        let mut state = started();
        run(&mut state, propose(1, 80, bind("101", 1)));
        run(&mut state, propose(1, 81, create_call(1)));
        run(&mut state, propose(2, 80, create_call(2)));
        state
    }

    fn is_corrupt(bytes: &[u8]) -> bool {
        matches!(State::decode_snapshot(bytes, NEWEST), Err(SnapshotError::Corrupt(_)))
    }

    #[test]
    fn a_snapshot_is_read_back_equal_with_its_derived_tables() {
        let state = filled();
        let bytes = state.encode_snapshot();
        let read = State::decode_snapshot(&bytes, NEWEST).unwrap();
        assert_eq!(read, state);
        assert_eq!(read.encode_snapshot(), bytes);
        assert_eq!(&bytes[10..42], state.hash());
        let mut streamed = Vec::new();
        state.write_snapshot(&mut streamed).unwrap();
        assert_eq!(streamed, bytes);
    }

    #[test]
    fn a_snapshot_of_an_unknown_state_machine_version_is_refused() {
        let mut state = started();
        state.common.apply_version = crate::tables::NEWEST_APPLY_VERSION;
        assert_eq!(State::decode_snapshot(&state.encode_snapshot(), NEWEST), Ok(state.clone()));
        state.common.apply_version += 1;
        let refused = Err(SnapshotError::UnknownApplyVersion(state.apply_version));
        assert_eq!(State::decode_snapshot(&state.encode_snapshot(), NEWEST), refused);
    }

    #[test]
    fn the_hash_covers_rows_time_and_position_but_no_derived_table() {
        let state = filled();
        let mut other = state.clone();
        other.calls.edit().per_tenant.clear();
        assert_eq!(other.hash(), state.hash());
        let edits: [fn(&mut State); 4] = [
            |s| s.common.position += 1,
            |s| s.common.time = s.time.plus_ms(1),
            |s| drop(s.calls.edit().active.remove(&CallId(1))),
            |s| s.archive.edit().heads.clear(),
        ];
        for edit in edits {
            let mut other = state.clone();
            edit(&mut other);
            assert_ne!(other.hash(), state.hash());
        }
    }

    #[test]
    fn a_later_layout_is_named_and_corruption_is_refused() {
        let bytes = filled().encode_snapshot();
        let mut later = bytes.clone();
        later[9] = 5;
        assert_eq!(State::decode_snapshot(&later, NEWEST), Err(SnapshotError::UnknownLayout(5)));
        let mut none = bytes.clone();
        none[9] = 0;
        assert!(is_corrupt(&none));
        for len in [0, 7, 9, 41, 42, bytes.len() - 1] {
            assert!(is_corrupt(&bytes[..len]), "{len}");
        }
        for at in [0, 12, 50, bytes.len() - 1] {
            let mut flipped = bytes.clone();
            flipped[at] ^= 1;
            assert!(is_corrupt(&flipped), "{at}");
        }
    }

    #[test]
    fn trailing_rows_or_invariant_violations_are_corruption() {
        let state = filled();
        let mut body = state.encode_snapshot().split_off(HEADER_LEN);
        body.push(127);
        assert_eq!(decode_body(&body, NEWEST), Err(SnapshotError::UnknownTable(127)));
        let mut broken = state;
        broken.common.edit().0.tenants = Default::default();
        assert!(is_corrupt(&broken.encode_snapshot()));
    }

    proptest::proptest! {
        #[test]
        fn mutated_bodies_never_panic(at in 0usize..2000, with: u8, cut in 0usize..2000) {
            let mut body = filled().encode_snapshot().split_off(HEADER_LEN);
            let offset = at % body.len();
            body[offset] = with;
            let cut = body[..cut % body.len()].to_vec();
            // Only the checksum detects a truncation between two rows.
            for state in [body, cut].iter().filter_map(|body| decode_body(body, NEWEST).ok()) {
                proptest::prop_assert_eq!(state.check_invariants(), Ok(()));
            }
        }

        #[test]
        fn arbitrary_bytes_never_panic(bytes in proptest::collection::vec(proptest::num::u8::ANY, 0..200)) {
            let _ = decode_body(&bytes, NEWEST);
            let _ = State::decode_snapshot(&bytes, NEWEST);
        }
    }

    use crate::ids::CallId;
}
