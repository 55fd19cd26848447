//! The recordings, messages and other files of a stopped node.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;

use tandem_state::bundles::{BundledItem, FileRef};
use tandem_state::config::{ConfigChange, ObjectStore, Recording, VoicemailMessage};
use tandem_state::object_store::StoredObject;
use tandem_state::{CallId, ClusterTime, State, TenantId};
use tandem_storage::files::Files;

use super::Salvaged;
use crate::bundles::{frames_in, row_in};

/// A recording or a voicemail message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SalvagedAudio {
    pub row: ConfigChange,
    pub call: CallId,
    pub file: FileRef,
    /// Set if the file has moved to a bucket.
    pub object: Option<(ObjectStore, StoredObject)>,
}

fn files_in(data: &Path) -> io::Result<Files> {
    Files::open(&tandem_storage::disk::system(), data.join("files"))
}

impl Salvaged {
    /// The recordings and messages that have begun since this time, also those in bundles.
    pub fn audio_since(&self, data: &Path, since: ClusterTime) -> io::Result<Vec<SalvagedAudio>> {
        let Some(state) = &self.state else { return Ok(Vec::new()) };
        let (config, files) = (state.config(), files_in(data)?);
        let recordings = config
            .recordings
            .iter()
            .map(|((of, _), one)| (*of, BundledItem::Recording(Recording::clone(one))));
        let messages = config
            .messages
            .iter()
            .map(|((of, _), one)| (*of, BundledItem::Message(VoicemailMessage::clone(one))));
        let mut found = Vec::from_iter(
            recordings.chain(messages).filter_map(|(of, item)| audio(state, of, item, None, since)),
        );
        for (key, bundle) in state.bundles.all().iter().filter(|(_, bundle)| bundle.deleted.is_none()) {
            let Some(contents) = bundle.contents.as_ref().filter(|contents| contents.newest >= since) else {
                continue;
            };
            let index = files.find(contents.index.into())?.unwrap_or_default();
            let rows = frames_in(&index).filter_map(|frame| row_in(frame).ok());
            found.extend(
                rows.filter_map(|row| audio(state, key.0, row.item, Some((*key, row.serial)), since)),
            );
        }
        Ok(found)
    }
}

fn audio(
    state: &State,
    tenant: TenantId,
    item: BundledItem,
    bundle: Option<(tandem_state::bundles::BundleKey, u64)>,
    since: ClusterTime,
) -> Option<SalvagedAudio> {
    let (hash, call, row) = match item {
        BundledItem::Recording(one) if one.start >= since => {
            (one.sound, one.call, ConfigChange::put(state.tenant_name(tenant), one))
        }
        BundledItem::Message(one) if one.time >= since => {
            (one.sound, one.call, ConfigChange::put(state.tenant_name(tenant), one))
        }
        _ => return None,
    };
    let file = FileRef { hash, bundle };
    let object =
        state.object_of(file).and_then(|(store, object)| Some((state.object_store(store)?.clone(), object)));
    Some(SalvagedAudio { row, call, file, object })
}

/// Reads those of these files, named by their hashes, that a stopped node has intact. It finds the files of a bundle
/// only through `audio`.
pub fn salvage_files(
    data: &Path,
    hashes: &BTreeSet<String>,
    audio: &[SalvagedAudio],
) -> io::Result<impl Iterator<Item = Vec<u8>> + use<>> {
    let files = files_in(data)?;
    let bundled = audio.iter().map(|one| one.file).filter(|file| file.bundle.is_some());
    let all = files.all().into_iter().map(FileRef::from).chain(bundled);
    let wanted = Vec::from_iter(all.filter(|file| hashes.contains(&file.hash.to_string())));
    // A file can be in a bundle and beside it.
    let mut found = BTreeSet::new();
    Ok(wanted.into_iter().filter_map(move |file| files.find(file).ok()?.filter(|_| found.insert(file.hash))))
}
