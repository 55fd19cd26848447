//! Writes a tenant's archive from a running node, or from a backup. It holds one part of the records and one file at a
//! time.

use std::collections::BTreeSet;
use std::io::{Read, Write};

use tandem_encoding::encode;
use tandem_state::archive::Stream;
use tandem_state::config::ObjectStore;
use tandem_state::object_store::ObjectId;
use tandem_state::tenant_archive::{ArchiveId, STREAMS, Selection, unfinished};
use tandem_state::{FileHash, State, TenantId};

use super::{ArchiveTotals, Content, Part, Sink, TenantArchiveError, damaged, decode, write_file};
use crate::Cluster;
use crate::recovery::backup::{BackupPart, PartReader, PieceSource, decode_state};
use crate::storage::archive::record::StoredRecord;
use crate::storage::files::hash_of;

/// The bytes of rows or records in one part, which becomes one log entry.
const PART_BYTES: usize = 256 * 1024;

/// An archive that was written. A later one can leave out its records and files.
#[derive(Debug, Clone)]
pub struct Copied {
    pub id: ArchiveId,
    /// A sentence for each thing that stays behind.
    pub notes: Vec<String>,
    /// The number of records in each of the streams.
    until: [u64; STREAMS.len()],
    files: BTreeSet<FileHash>,
}

/// Turns a selection into parts.
struct PartWriter<'a, 'b> {
    state: &'a State,
    selection: Selection,
    to: Sink<'b>,
    records: Vec<Vec<u8>>,
    /// The size of `records`.
    bytes: usize,
    totals: ArchiveTotals,
}

impl<'a, 'b> PartWriter<'a, 'b> {
    /// Writes the head and the rows.
    fn start(state: &'a State, selection: Selection, to: Sink<'b>) -> Result<Self, TenantArchiveError> {
        let open = unfinished(state, selection.head.id.tenant);
        let notes = open.iter().map(|one| format!("the unfinished {one} stays behind")).collect();
        let totals = ArchiveTotals { rows: selection.rows.len() as u64, notes, ..ArchiveTotals::default() };
        let mut writer = PartWriter { state, selection, to, records: Vec::new(), bytes: 0, totals };
        writer.put(Content::Head(writer.selection.head.clone()))?;
        let (mut rows, mut bytes) = (Vec::new(), 0);
        for row in std::mem::take(&mut writer.selection.rows) {
            bytes += row.1.len();
            rows.push(row);
            if bytes >= PART_BYTES {
                writer.put(Content::Rows(std::mem::take(&mut rows)))?;
                bytes = 0;
            }
        }
        writer.put(Content::Rows(rows))?;
        writer.put(Content::Check)?;
        Ok(writer)
    }

    fn put(&mut self, content: Content) -> Result<(), TenantArchiveError> {
        let part = encode(&Part { of: self.selection.head.id, content });
        Ok((self.to)(part)?)
    }

    /// Takes any record of a stream, and keeps the tenant's.
    fn record(&mut self, stream: Stream, stored: &StoredRecord) -> Result<(), TenantArchiveError> {
        let Some(record) = self.selection.pick(self.state, decode(stored.record())?) else { return Ok(()) };
        match stream {
            Stream::Cdrs => self.totals.cdrs += 1,
            Stream::Ledger => self.totals.ledger_entries += 1,
            _ => self.totals.chat_records += 1,
        }
        self.bytes += record.len();
        self.records.push(record);
        if self.bytes >= PART_BYTES { self.flush() } else { Ok(()) }
    }

    fn flush(&mut self) -> Result<(), TenantArchiveError> {
        let records = std::mem::take(&mut self.records);
        self.bytes = 0;
        if records.is_empty() { Ok(()) } else { self.put(Content::Records(records)) }
    }

    fn file(&mut self, hash: FileHash, bytes: Vec<u8>) -> Result<(), TenantArchiveError> {
        if hash_of(&bytes) != hash {
            return Err(damaged("a file in it does not match its hash"));
        }
        self.totals.files += 1;
        self.put(Content::File(bytes))
    }

    fn finish(mut self) -> Result<Copied, TenantArchiveError> {
        self.flush()?;
        self.put(Content::End(self.totals.clone()))?;
        let until = STREAMS.map(|stream| self.state.archive.count(stream));
        Ok(Copied {
            id: self.selection.head.id,
            notes: self.totals.notes,
            until,
            files: self.selection.files,
        })
    }
}

fn no_tenant(name: &str) -> TenantArchiveError {
    TenantArchiveError::Conflicts(vec![format!("there is no tenant {name}")])
}

impl Cluster {
    /// Writes a tenant's archive, encrypted with a passphrase. Blocks the calling thread.
    pub fn export_tenant(
        &self,
        tenant: TenantId,
        passphrase: &str,
        to: &mut dyn Write,
    ) -> Result<Copied, TenantArchiveError> {
        write_file(to, passphrase, |sink| self.export_tenant_parts(tenant, None, sink))
    }

    /// Passes on the parts of a tenant's archive, without the records and files of an earlier one. Blocks the calling
    /// thread, which must belong to the runtime.
    pub fn export_tenant_parts(
        &self,
        tenant: TenantId,
        since: Option<&Copied>,
        to: &mut dyn FnMut(Vec<u8>) -> std::io::Result<()>,
    ) -> Result<Copied, TenantArchiveError> {
        let node = self.node();
        let (_pin, state) = node.archive.pin(&node.shared.view)?;
        let selection = Selection::new(&state, self.cluster_id(), tenant);
        let mut selection = selection.ok_or_else(|| no_tenant(&state.tenant_name(tenant)))?;
        selection.head.since = since.map(|earlier| earlier.id.position);
        let is_new = |hash: &FileHash| since.is_none_or(|earlier| !earlier.files.contains(hash));
        let files: Vec<FileHash> = selection.files.iter().copied().filter(is_new).collect();
        let mut writer = PartWriter::start(&state, selection, to)?;
        for (stream, first) in STREAMS.into_iter().zip(since.map(|earlier| earlier.until).unwrap_or_default())
        {
            let (mut seq, end) =
                (first.max(state.privacy.first_retained(stream)), state.archive.count(stream));
            while seq < end {
                let found = node.archive.shared.stored_from(stream, seq, PART_BYTES)?;
                if found.first().is_none_or(|first| first.as_floor().is_some()) {
                    return Err(TenantArchiveError::Unavailable(format!(
                        "this node lacks {stream:?} record {seq}"
                    )));
                }
                for (_, stored) in (seq..end).zip(&found) {
                    writer.record(stream, stored)?;
                }
                seq += found.len() as u64;
            }
        }
        for hash in files {
            let bytes = node.files.read(hash)?.or_else(|| node.read_elsewhere(hash)).ok_or_else(|| {
                let name = tandem_state::alerts::files::name(&state, hash).unwrap_or_default();
                TenantArchiveError::Unavailable(format!(
                    "no reachable node or object store has file {hash} ({name})"
                ))
            })?;
            writer.file(hash, bytes)?;
        }
        metrics::counter!("tandem_tenant_exports_total").increment(1);
        writer.finish()
    }
}

/// Writes the archive of a tenant that is in a backup, with the backup's passphrase. `download` reads the messages and
/// recordings that had moved to an object store; those that it cannot read are left out.
pub fn export_tenant_of_backup(
    (backup, pieces): (&mut dyn Read, PieceSource<'_>),
    passphrase: &str,
    tenant: &str,
    download: &mut dyn FnMut(&ObjectStore, ObjectId) -> Option<Vec<u8>>,
    to: &mut dyn Write,
) -> Result<Copied, TenantArchiveError> {
    let mut parts = PartReader::open(backup, passphrase)?.with(pieces);
    let BackupPart::Head(head) = parts.first()? else { return Err(damaged("it has no header")) };
    if parts.migration.is_some() {
        let why = "the backup is of format 0: restore it as a cluster, and export the tenant from there";
        return Err(TenantArchiveError::Damaged(why.to_owned()));
    }
    let mut snapshot = Vec::new();
    let mut part = loop {
        match parts.next()? {
            BackupPart::Keys(_) => {}
            BackupPart::State(chunk) => snapshot.extend(chunk),
            other => break other,
        }
    };
    let state = decode_state(&snapshot)?;
    drop(snapshot);
    let selection =
        state.tenant_by_name(tenant).and_then(|(id, _)| Selection::new(&state, head.cluster_id, id));
    let selection = selection.ok_or_else(|| no_tenant(&format!("{tenant} in the backup")))?;
    write_file(to, passphrase, |sink| {
        let (mut wanted, mut file) = (selection.files.clone(), Vec::new());
        let mut writer = PartWriter::start(&state, selection, sink)?;
        loop {
            match part {
                BackupPart::Records(stream, records) if STREAMS.contains(&stream) => {
                    let first = state.privacy.first_retained(stream);
                    for stored in records.into_iter().map(StoredRecord).filter(|one| one.as_floor().is_none())
                    {
                        // The node may not have removed an expired record from its disk yet.
                        if first == 0 || stored.decode()?.seq >= first {
                            writer.record(stream, &stored)?;
                        }
                    }
                }
                BackupPart::File(hash, chunk, is_last) if wanted.contains(&hash) => {
                    file.extend(chunk);
                    if is_last {
                        wanted.remove(&hash);
                        writer.file(hash, std::mem::take(&mut file))?;
                    }
                }
                BackupPart::End(_) => break,
                _ => {}
            }
            part = parts.next()?;
        }
        if !parts.is_at_end()? {
            return Err(damaged("more follows its end"));
        }
        add_moved_files(&mut writer, &wanted, download)?;
        writer.finish()
    })
}

fn add_moved_files(
    writer: &mut PartWriter<'_, '_>,
    files: &BTreeSet<FileHash>,
    download: &mut dyn FnMut(&ObjectStore, ObjectId) -> Option<Vec<u8>>,
) -> Result<(), TenantArchiveError> {
    let (state, mut missing) = (writer.state, 0_u64);
    for hash in files.iter().copied() {
        let moved =
            state.object_stores.moved_file(hash).ok_or_else(|| damaged("it lacks a file of the tenant"))?;
        let store = state.object_store(&moved.store);
        match store.and_then(|store| download(store, ObjectId { hash, serial: moved.serial })) {
            Some(bytes) => writer.file(hash, bytes)?,
            None => missing += 1,
        }
    }
    if missing > 0 {
        let note =
            format!("{missing} messages and recordings stay behind: their object store does not supply them");
        writer.totals.notes.push(note);
    }
    Ok(())
}
