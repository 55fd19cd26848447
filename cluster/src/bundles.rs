//! Bundles of older audio (decision 0164): the format of an index, and changes to one. [`reader`] lists
//! recordings and messages, and [`upkeep`] keeps this node's folders in line with the state.

pub(crate) mod invoices;
pub(crate) mod reader;
pub(crate) mod upkeep;

use std::io;
use std::sync::Arc;

use tandem_encoding::encode;
use tandem_state::bundles::{
    Bundle, BundleAction, BundleChange, BundleCommand, BundleContents, BundleKey, BundleRow, BundledItem,
};
use tandem_state::config::{AnyResource, ConfigChange};
use tandem_state::{Command, FileHash, State};

use self::reader::FoundAudio;
use crate::node::Node;
use crate::version::read_stored;
use crate::{Cluster, StoreFileError};

/// A row as an index has it: `length u32 | record`. An addition thus only appends to an index, which backups use.
pub(crate) fn frame_of(row: &BundleRow) -> Vec<u8> {
    let bytes = encode(row);
    [&u32::try_from(bytes.len()).unwrap_or(u32::MAX).to_le_bytes()[..], &bytes].concat()
}

/// The frames of an index.
pub(crate) fn frames_in(mut index: &[u8]) -> impl Iterator<Item = &[u8]> {
    std::iter::from_fn(move || {
        let length = u32::from_le_bytes(*index.first_chunk()?) as usize;
        let (frame, rest) = index.split_at(length.saturating_add(4).min(index.len()));
        index = rest;
        Some(frame)
    })
}

pub(crate) fn row_in(frame: &[u8]) -> io::Result<BundleRow> {
    read_stored(frame.get(4..).unwrap_or_default()).map_err(io::Error::other)
}

pub(crate) fn rows_in(index: &[u8]) -> io::Result<Vec<BundleRow>> {
    frames_in(index).map(row_in).collect()
}

impl Node {
    pub(crate) async fn bundle_rows(self: &Arc<Self>, bundle: &Bundle) -> io::Result<Vec<BundleRow>> {
        let Some(contents) = &bundle.contents else { return Ok(Vec::new()) };
        let missing =
            || io::Error::other(format!("no reachable node has the index {} of a bundle", contents.index));
        rows_in(&self.file(contents.index).await?.ok_or_else(missing)?)
    }
}

/// A change to a bundle, based on one revision of it.
pub struct BundleEdit {
    cluster: Cluster,
    key: BundleKey,
    revision: u64,
    index: Option<FileHash>,
    rows: Vec<BundleRow>,
}

impl Cluster {
    /// Reads a bundle as `view` has it. One that does not exist is empty.
    pub async fn edit_bundle(&self, view: &State, key: BundleKey) -> io::Result<BundleEdit> {
        let bundle = view.bundles.get(key).cloned().unwrap_or_default();
        let (rows, index) = (self.node().bundle_rows(&bundle).await?, bundle.contents.map(|one| one.index));
        Ok(BundleEdit { cluster: self.clone(), key, revision: bundle.revision, index, rows })
    }

    /// Takes changes that were made on a view [with](tandem_state::bundles::view_with) this row, and returns the
    /// command for the real state. The changes delete the row, mark it as heard, or copy it.
    pub async fn command_for(
        &self,
        view: &State,
        found: &FoundAudio,
        changes: Vec<ConfigChange>,
    ) -> Result<Command, StoreFileError> {
        let Some(bundle) = found.bundle else { return Ok(Command::Configure { changes }) };
        let (mut edit, id) = (self.edit_bundle(view, bundle).await?, found.row.id());
        match changes.as_slice() {
            [ConfigChange::Remove { key, .. }] if key == id => {
                // A message whose audio cannot be read must still be deletable.
                let is_kept = found.row.message().is_some() && edit.bring_back(&found.row).await.is_ok();
                edit.remove(|row| row.id() == id);
                let discard = is_kept.then(|| BundleChange::Discard(Box::new(found.row.clone())));
                edit.finish(discard.unwrap_or_else(|| BundleChange::Delete(id.to_owned()))).await
            }
            [ConfigChange::Put { resource: AnyResource::VoicemailMessage(heard), .. }] if heard.id == id => {
                for row in edit.rows.iter_mut().filter(|row| row.id() == id) {
                    row.item = BundledItem::Message(heard.clone());
                }
                edit.finish(BundleChange::Hear(id.to_owned())).await
            }
            _ => edit.bring_back(&found.row).await.map(|()| Command::Configure { changes }),
        }
    }

    /// Whether this node's disk has a file that is in no bundle.
    pub fn has_file(&self, hash: FileHash) -> bool {
        self.node().files.has(hash)
    }
}

impl BundleEdit {
    pub fn rows(&self) -> &[BundleRow] {
        &self.rows
    }

    /// The index before the change.
    pub fn index(&self) -> Option<FileHash> {
        self.index
    }

    pub fn revision(&self) -> u64 {
        self.revision
    }

    /// The bundle's next command. Later ones build on it, so the caller must commit it.
    pub fn command(&mut self, action: BundleAction) -> Command {
        self.revision += 1;
        BundleCommand { key: self.key, revision: self.revision - 1, action }.into()
    }

    /// Takes rows out, and returns them.
    pub fn remove(&mut self, mut is_removed: impl FnMut(&BundleRow) -> bool) -> Vec<BundleRow> {
        self.rows.extract_if(.., |row| is_removed(row)).collect()
    }

    /// Stores the files of a row on two nodes, so that it can return to the state.
    pub async fn bring_back(&self, row: &BundleRow) -> Result<(), StoreFileError> {
        for hash in row.files() {
            let missing = || {
                io::Error::other(format!("no reachable node or object store has the files of {}", row.id()))
            };
            let bytes = self.cluster.file(row.file_in(self.key, hash)).await?.ok_or_else(missing)?;
            self.cluster.store_file(bytes).await?;
        }
        Ok(())
    }

    /// Stores the index with these rows too, and returns the command that takes them from the state.
    pub async fn add(mut self, rows: Vec<BundleRow>) -> Result<Command, StoreFileError> {
        let change = BundleChange::add(&rows);
        // A message that is forwarded again replaces its copy.
        self.rows.retain(|known| rows.iter().all(|new| new.id() != known.id()));
        self.rows.extend(rows);
        self.finish(change).await
    }

    /// Stores the new index, and returns the command that takes it.
    pub async fn finish(mut self, change: BundleChange) -> Result<Command, StoreFileError> {
        let bytes: Vec<u8> = self.rows.iter().flat_map(frame_of).collect();
        let index = tandem_storage::files::hash_of(&bytes);
        if !bytes.is_empty() && Some(index) != self.index {
            self.cluster.store_file(bytes).await?;
        }
        let contents = BundleContents::of(index, &self.rows);
        Ok(self.command(BundleAction::Replace(contents, change)))
    }
}
