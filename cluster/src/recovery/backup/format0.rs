//! Migrates a backup of format 0 (commit e41f597) while it is restored.
//!
//! Format 0 has the same encryption and framing as later formats, but its values are in postcard's encoding
//! ([`postcard`]). Its archive records are checked against their hash chain, encoded again, and given a new chain.

mod postcard;
mod records;
mod snapshot;

use std::collections::BTreeMap;

use tandem_encoding::encode;
use tandem_state::archive::{ArchiveRecord, Stream, StreamHead};
use tandem_storage::archive::record::StoredRecord;

use self::postcard::{Input, Malformed};
use super::{BackupHead, BackupPart};

/// Whether this first frame of a backup is of format 0. Later formats number their variants from 1.
pub(super) fn is_first_frame(frame: &[u8]) -> bool {
    frame.first() == Some(&0)
}

/// The hash chains of the archive records read so far.
#[derive(Default)]
pub(super) struct Migration {
    old: BTreeMap<Stream, StreamHead>,
    new: BTreeMap<Stream, StreamHead>,
}

impl Migration {
    /// Converts a frame. Chunks of the state pass unchanged, for [`Migration::state`].
    pub(super) fn part(&mut self, frame: &[u8]) -> Result<BackupPart, Malformed> {
        let mut from = Input::new(frame);
        let part = match from.variant()? {
            0 => BackupPart::Head(BackupHead {
                cluster_id: from.read()?,
                position: from.read()?,
                time: from.read()?,
                records: vec![from.read()?, from.read()?, from.read()?, 0],
            }),
            1 => BackupPart::Keys(from.read()?),
            2 => BackupPart::State(from.read()?),
            3 => {
                let (stream, records): (Stream, Vec<Vec<u8>>) = from.read()?;
                let converted = records.into_iter().map(|record| self.record(stream, &StoredRecord(record)));
                BackupPart::Records(stream, converted.collect::<Result<_, _>>()?)
            }
            4 => BackupPart::End(from.read()?),
            _ => return Err(Malformed::UNKNOWN_VARIANT),
        };
        from.finish(part)
    }

    fn record(&mut self, stream: Stream, stored: &StoredRecord) -> Result<Vec<u8>, Malformed> {
        let old = self.old.entry(stream).or_default();
        // `StoredRecord::record` would take the zero with which a CDR of format 0 starts for padding.
        let original = stored.0.get(old.chain.len()..).unwrap_or_default();
        *old = old.after(original);
        if stored.chain() != Some(old.chain) {
            return Err(Malformed("the hash chain of the archive is broken"));
        }
        let mut from = Input::new(original);
        let record: ArchiveRecord = from.read()?;
        let bytes = encode(&from.finish(record)?);
        let new = self.new.entry(stream).or_default();
        *new = new.after(&bytes);
        Ok(StoredRecord::new(new.chain, &bytes).0)
    }

    /// Converts the snapshot to the current format. Call it after the last archive record.
    pub(super) fn state(&self, snapshot: &[u8]) -> Result<Vec<u8>, Malformed> {
        let mut state = snapshot::decode(snapshot)?;
        if !state.heads.iter().filter(|(_, head)| head.count > 0).eq(&self.old) {
            return Err(Malformed("the archive does not match the state"));
        }
        state.heads = self.new.clone().into_iter().collect();
        Ok(state.encode_snapshot())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use tandem_state::State;

    /// Audit record 0 at position 7 and time 9: the token `t` did `x`.
    const AUDIT: [u8; 10] = [2, 0, 7, 2, 9, 1, 1, b't', 1, b'x'];

    #[test]
    fn a_record_is_converted_only_if_its_hash_chain_matches() {
        let chain = StreamHead::default().after(&AUDIT).chain;
        let converted =
            Migration::default().record(Stream::Audit, &StoredRecord::new(chain, &AUDIT)).unwrap();
        assert_eq!(StoredRecord(converted).decode().unwrap().position, 7);
        assert!(Migration::default().record(Stream::Audit, &StoredRecord::new([0; 32], &AUDIT)).is_err());
    }

    /// These are the golden snapshots of e41f597.
    #[test]
    fn each_snapshot_layout_converts_to_a_valid_state() {
        for layout in 1..=4 {
            let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/data/released");
            let bytes = std::fs::read(format!("{folder}/format-0-snapshot-{layout}.bin")).unwrap();
            let converted = snapshot::decode(&bytes).unwrap().encode_snapshot();
            let state = State::decode_snapshot(&converted, tandem_encoding::ApplyVersion(1)).unwrap();
            assert!(
                !state.config().extensions.is_empty() && !state.nodes.records().is_empty(),
                "layout {layout}"
            );
        }
    }

    proptest! {
        #[test]
        fn a_truncated_record_is_an_error(length in 0..AUDIT.len()) {
            prop_assert!(Input::new(&AUDIT[..length]).read::<ArchiveRecord>().is_err());
        }
    }
}
