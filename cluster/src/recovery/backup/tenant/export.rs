//! Writes a tenant's archive from a running node, or from a backup. It holds one part of the records and one file at a
//! time.

use std::collections::BTreeSet;
use std::io::{Read, Write};

use tandem_encoding::encode;
use tandem_state::archive::Stream;
use tandem_state::bundles::{BundleKey, BundleRow, FileRef};
use tandem_state::config::ObjectStore;
use tandem_state::object_store::StoredObject;
use tandem_state::tenant_archive::{ArchiveId, Row, STREAMS, Selection, unfinished};
use tandem_state::{FileHash, State, TenantId};
use tandem_storage::archive::record::StoredRecord;
use tandem_storage::files::hash_of;

use super::{ArchiveTotals, Content, Part, Sink, TenantArchiveError, damaged, decode, write_file};
use crate::Cluster;
use crate::bundles::row_in;
use crate::recovery::backup::pieces::PieceSource;
use crate::recovery::backup::{BackupPart, PartReader, decode_state};

/// The bytes of rows or records in one part, which becomes one log entry.
const PART_BYTES: usize = 256 * 1024;

/// The rows of bundles in one part.
const PART_ROWS: usize = 500;

/// Reads an object of a store.
type Download<'a> = &'a mut dyn FnMut(&ObjectStore, StoredObject) -> Option<Vec<u8>>;

/// An archive that was written. A later one can leave out its records and files.
#[derive(Debug, Clone)]
pub struct Copied {
    pub id: ArchiveId,
    /// A sentence for each thing that stays behind.
    pub notes: Vec<String>,
    /// The number of records in each of the streams.
    pub(super) until: [u64; STREAMS.len()],
    pub(super) files: BTreeSet<FileHash>,
}

/// Turns a selection into parts.
struct PartWriter<'a, 'b> {
    state: &'a State,
    selection: Selection,
    to: Sink<'b>,
    records: Vec<Vec<u8>>,
    /// The size of `records`.
    bytes: usize,
    /// The rows of bundles. They follow the check, so only the installation finds their conflicts.
    rows: Vec<Row>,
    totals: ArchiveTotals,
}

impl<'a, 'b> PartWriter<'a, 'b> {
    /// Writes the head and the rows.
    fn start(state: &'a State, selection: Selection, to: Sink<'b>) -> Result<Self, TenantArchiveError> {
        let open = unfinished(state, selection.head.id.tenant);
        let notes = open.iter().map(|one| format!("the unfinished {one} stays behind")).collect();
        let totals = ArchiveTotals { rows: selection.rows.len() as u64, notes, ..ArchiveTotals::default() };
        let mut writer =
            PartWriter { state, selection, to, records: Vec::new(), bytes: 0, rows: Vec::new(), totals };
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

    fn bundled(&mut self, tenant: TenantId, row: BundleRow) -> Result<(), TenantArchiveError> {
        self.selection.files.extend(row.files());
        self.rows.extend(Selection::rows_of(tenant, row));
        if self.rows.len() >= PART_ROWS { self.flush_rows() } else { Ok(()) }
    }

    fn flush_rows(&mut self) -> Result<(), TenantArchiveError> {
        let rows = std::mem::take(&mut self.rows);
        self.totals.rows += rows.len() as u64;
        if rows.is_empty() { Ok(()) } else { self.put(Content::Rows(rows)) }
    }

    /// Takes a row of any bundle in a backup. Returns whether the files that follow it in the backup are wanted, or
    /// `None` if its object store does not supply them.
    fn bundled_of_backup(
        &mut self,
        key: BundleKey,
        frame: &[u8],
        download: Download<'_>,
    ) -> Result<Option<bool>, TenantArchiveError> {
        let state = self.state;
        let is_live = state.bundles.get(key).is_some_and(|bundle| bundle.deleted.is_none());
        let row = (is_live && self.selection.has_tenant(key.0)).then(|| row_in(frame)).transpose()?;
        let Some(row) = row.filter(|row| !row.is_hidden(state, key)) else {
            return Ok(Some(false));
        };
        for file in
            row.files().map(|hash| row.file_in(key, hash)).filter(|file| state.object_of(*file).is_some())
        {
            let Some(bytes) = object(state, file, download) else { return Ok(None) };
            self.file(file.hash, bytes)?;
        }
        self.bundled(key.0, row).map(|()| Some(true))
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
        self.flush_rows()?;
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
        let read = |file: FileRef| {
            node.read_anywhere(file)?.ok_or_else(|| {
                let hash = file.hash;
                let name =
                    tandem_state::alerts::files::name(&state, hash).unwrap_or_else(|| "older audio".into());
                TenantArchiveError::Unavailable(format!(
                    "no reachable node or object store has file {hash} ({name})"
                ))
            })
        };
        for hash in files {
            writer.file(hash, read(hash.into())?)?;
        }
        let members = Vec::from_iter(writer.selection.head.tenants.iter().map(|one| one.id));
        for (key, bundle) in members
            .into_iter()
            .flat_map(|id| state.bundles.of_tenant(id))
            .filter(|(_, one)| one.deleted.is_none())
        {
            for one in self.audio().of_bundle(&state, key, bundle)? {
                for hash in one.row.files().filter(is_new) {
                    writer.file(hash, read(one.file(hash))?)?;
                }
                writer.bundled(key.0, one.row)?;
            }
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
    download: Download<'_>,
    to: &mut dyn Write,
) -> Result<Copied, TenantArchiveError> {
    let mut parts = PartReader::open(backup, passphrase)?.with(pieces);
    let BackupPart::Head(head) = parts.first()? else { return Err(damaged("it has no header")) };
    if parts.migration.is_some() {
        let why = "the backup is of format 0: restore it as a cluster, and export the tenant from there";
        return Err(TenantArchiveError::Damaged(why.to_owned()));
    }
    let (snapshot, mut part) = parts.state()?;
    let state = decode_state(&snapshot)?;
    drop(snapshot);
    let selection =
        state.tenant_by_name(tenant).and_then(|(id, _)| Selection::new(&state, head.cluster_id, id));
    let selection = selection.ok_or_else(|| no_tenant(&format!("{tenant} in the backup")))?;
    write_file(to, passphrase, |sink| {
        let (mut wanted, mut file) = (selection.files.clone(), Vec::new());
        let mut writer = PartWriter::start(&state, selection, sink)?;
        let (mut is_row_wanted, mut missing) = (false, 0);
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
                BackupPart::BundleRow(key, _, frame) => {
                    let taken = writer.bundled_of_backup(key, &frame, download)?;
                    (is_row_wanted, missing) = (taken == Some(true), missing + u64::from(taken.is_none()));
                }
                BackupPart::BundledFile(_, hash, chunk, is_last) if is_row_wanted => {
                    file.extend(chunk);
                    if is_last {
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
        add_moved_files(&mut writer, (&wanted, missing), download)?;
        writer.finish()
    })
}

fn object(state: &State, file: FileRef, download: Download<'_>) -> Option<Vec<u8>> {
    let (store, object) = state.object_of(file)?;
    let store = state.object_store(store)?;
    download(store, object).or_else(|| download(store, state.later_object_of(file.hash)?))
}

fn add_moved_files(
    writer: &mut PartWriter<'_, '_>,
    (files, mut missing): (&BTreeSet<FileHash>, u64),
    download: Download<'_>,
) -> Result<(), TenantArchiveError> {
    let state = writer.state;
    for hash in files.iter().copied() {
        state.object_stores.moved_file(hash).ok_or_else(|| damaged("it lacks a file of the tenant"))?;
        match object(state, hash.into(), download) {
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
