//! Encodes, decodes and hashes snapshots of the state.
//!
//! A snapshot consists of the magic, the layout number (2 bytes, big endian), the SHA-256 of the body (which is also
//! [`State::hash`]) and the body. The body is the [`SnapshotHead`], then the rows, each prefixed with its table's
//! number. An empty table writes nothing, and fields of versions above the active state machine version have their
//! defaults. So until the version is raised, an older release can read the snapshot and computes the same hash.

use std::io::{BufWriter, Write};

use imbl::OrdMap;
use sha2::{Digest, Sha256};
use tandem_encoding::{ApplyVersion, DecodeError, Reader, Record, Writer};

use crate::config::Resources;
use crate::ids::*;
use crate::tables::{SharedRows, State};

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
#[derive(Record)]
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
}

/// Generates the encoder and decoder of the primary (not derived) tables, each with its number.
macro_rules! tables {
    ($($number:literal $($table:ident).+,)*) => {
        fn write_tables(state: &State, to: &mut RowWriter<impl Write>) -> std::io::Result<()> {
            $(state.$($table).+.iter().try_for_each(|(key, value)| to.row($number, key, value))?;)*
            Ok(())
        }

        fn read_row(state: &mut State, table: u64, from: &mut Reader<'_>) -> Result<(), SnapshotError> {
            match table {
                $($number => Ok(state.$($table).+.read_row(from)?),)*
                other => read_resource(&mut state.config, other, from),
            }
        }
    };
}

tables! {
    1 nodes.records,
    2 nodes.leases,
    3 registrations.bindings,
    4 calls.active,
    5 calls.legs,
    6 nodes.windows,
    7 nodes.idempotency,
    8 streams,
    9 nodes.service_addresses,
    10 registrations.failures,
    11 registrations.failing_hosts,
    12 billing.accounts,
    13 billing.feed_positions,
    14 trunks.health,
    15 billing.provider_spend,
    16 queues.agents,
    17 queues.statistics,
    18 recordings.daily_ms,
    19 billing.meters,
    20 billing.receivables,
    21 commerce.numbers,
    22 commerce.aging,
    23 commerce.orders,
    24 commerce.holds,
    25 commerce.ports,
    26 commerce.payments,
    27 commerce.payment_references,
    28 commerce.customers,
    29 commerce.work,
    30 integrations.errors,
    34 integrations.streams,
    31 integrations.webhook_backlogs,
    32 integrations.webhook_logs,
    33 integrations.identities,
    36 integrations.transcripts,
    37 integrations.pending_transcripts,
    38 integrations.crm.cursors,
    39 integrations.crm.announced,
    46 integrations.push_bindings,
    40 chat.conversations,
    41 chat.memberships,
    42 chat.senders,
    43 integrations.sms.outbound,
    44 integrations.sms.fragments,
    45 integrations.sms.daily_parts,
    53 integrations.sms.seen,
    54 integrations.sms.early_receipts,
    61 privacy.erasures,
    62 privacy.streams,
    63 privacy.expired_costs,
    72 integrations.line_tests,
    65 integrations.moved_files,
    66 integrations.store_contents,
    80 emergency_calls,
    81 tenants.did_added_at,
    84 tenants.address_registrations,
}

/// A resource table's number is this offset plus the number of its resource type.
const RESOURCES: u64 = 100;

macro_rules! resources {
    ($($number:tt $list:ident $type:ident,)*) => {
        fn write_resources(of: &Resources, to: &mut RowWriter<impl Write>) -> std::io::Result<()> {
            $(of.$list.iter().try_for_each(|(key, one)| to.row(RESOURCES + $number, key, one))?;)*
            Ok(())
        }

        fn read_resource(to: &mut Resources, table: u64, from: &mut Reader<'_>) -> Result<(), SnapshotError> {
            match table.saturating_sub(RESOURCES) {
                $($number => Ok(to.$list.read_row(from)?),)*
                _ => Err(SnapshotError::UnknownTable(table)),
            }
        }
    };
}

crate::for_each_resource!(resources);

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
        self.write_body(&mut to)?;
        to.flush()
    }

    /// The SHA-256 of the state without its derived tables. It is equal on all nodes at the same log position.
    pub fn hash(&self) -> [u8; 32] {
        let mut hasher = BufWriter::with_capacity(16 * 1024, HashWriter(Sha256::new()));
        self.write_body(&mut hasher).expect("writing to a hasher cannot fail");
        hasher.into_inner().expect("writing to a hasher cannot fail").0.finalize().into()
    }

    fn write_body(&self, to: impl Write) -> std::io::Result<()> {
        let mut rows = RowWriter { to, row: Vec::new() };
        let head = SnapshotHead {
            apply_version: self.apply_version,
            position: self.position,
            time: self.time,
            last_tenant: self.tenants.last_id,
            cluster_key: self.nodes.cluster_key,
            restored_cdrs: self.billing.restored_cdrs,
            last_queue_position: self.queues.last_position,
            last_commerce_id: self.commerce.last_id,
            clock: self.nodes.clock,
            recovered_at: self.integrations.recovered_at,
        };
        rows.write(|row| head.put(row))?;
        write_tables(self, &mut rows)?;
        write_resources(&self.config, &mut rows)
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

/// Writes rows through one reused buffer.
struct RowWriter<W> {
    to: W,
    row: Vec<u8>,
}

impl<W: Write> RowWriter<W> {
    fn row(&mut self, table: u64, key: &impl Record, value: &impl Record) -> std::io::Result<()> {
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
    } = SnapshotHead::take(&mut from)?;
    if apply_version > newest.0 {
        return Err(SnapshotError::UnknownApplyVersion(apply_version));
    }
    let mut state = State { apply_version, position, time, ..State::default() };
    state.billing.restored_cdrs = restored_cdrs;
    state.tenants.last_id = last_tenant;
    state.nodes.cluster_key = cluster_key;
    state.queues.last_position = last_queue_position;
    state.commerce.last_id = last_commerce_id;
    state.nodes.clock = clock;
    state.integrations.recovered_at = recovered_at;
    while !from.is_at_end() {
        let table = from.number()?;
        read_row(&mut state, table, &mut from)?;
    }
    state.rebuild_derived();
    state.check_invariants().map_err(|broken| damaged(broken.to_string()))?;
    Ok(state)
}

/// A table that a snapshot fills in key order.
trait Table {
    fn read_row(&mut self, from: &mut Reader<'_>) -> Result<(), DecodeError>;
}

impl<K: Record + Ord + Clone, V: Record + Clone> Table for OrdMap<K, V> {
    fn read_row(&mut self, from: &mut Reader<'_>) -> Result<(), DecodeError> {
        let (key, value) = (K::take(from)?, V::take(from)?);
        if self.get_max().is_some_and(|(last, _)| *last >= key) {
            return Err(DecodeError::Malformed("rows are out of order"));
        }
        self.insert(key, value);
        Ok(())
    }
}

impl<K: Record + Ord + Clone, V: Record + Clone> Table for SharedRows<K, V> {
    fn read_row(&mut self, from: &mut Reader<'_>) -> Result<(), DecodeError> {
        self.0.read_row(from)
    }
}

impl Table for crate::emergency::RecentCalls {
    fn read_row(&mut self, from: &mut Reader<'_>) -> Result<(), DecodeError> {
        self.0.read_row(from)
    }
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
        state.apply_version = crate::tables::NEWEST_APPLY_VERSION;
        assert_eq!(State::decode_snapshot(&state.encode_snapshot(), NEWEST), Ok(state.clone()));
        state.apply_version += 1;
        let refused = Err(SnapshotError::UnknownApplyVersion(state.apply_version));
        assert_eq!(State::decode_snapshot(&state.encode_snapshot(), NEWEST), refused);
    }

    #[test]
    fn the_hash_covers_rows_time_and_position_but_no_derived_table() {
        let state = filled();
        let mut other = state.clone();
        other.tenants.usage.clear();
        assert_eq!(other.hash(), state.hash());
        let edits: [fn(&mut State); 4] = [
            |s| s.position += 1,
            |s| s.time = s.time.plus_ms(1),
            |s| drop(s.calls.active.remove(&CallId(1))),
            |s| s.streams.clear(),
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
        broken.config.tenants.clear();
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
