//! Closed files that have moved to an object store (decision 0160). A *stub* takes the place of such a file, and names
//! its object. The object has the file's bytes, so every location stays valid.

use std::fmt;
use std::io::{self, ErrorKind};
use std::ops::Range;
use std::path::Path;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use arc_swap::ArcSwap;
use tandem_encoding::{Record, encode};
use tandem_state::config::{ObjectStore, Rows};
use tandem_state::tables::OrdMap;
use tandem_state::{NodeId, State, TenantId};

use super::{Reader, SegmentError, frame, scan};
use crate::version::read_stored;

pub(super) const STUB_MAGIC: [u8; 8] = *b"TANDEMM1";
/// A stub is never longer.
pub(super) const STUB_MAX: usize = 4_096;
/// Reads are widened to such blocks, because the next one often wants a record nearby.
const BLOCK: u64 = 64 * 1024;

/// The objects of object stores. Each method blocks for a bounded time, and fails with `NotFound` only if the object
/// does not exist.
pub trait Objects: Send + Sync {
    /// A part of an object.
    fn read(&self, store: &ObjectStore, key: &str, range: Range<u64>) -> io::Result<Vec<u8>>;
    /// Writes an object, and reads it back.
    fn put(&self, store: &ObjectStore, key: &str, bytes: Vec<u8>) -> io::Result<()>;
    /// The names and sizes of the objects in a folder.
    fn list(&self, store: &ObjectStore, folder: &str) -> io::Result<Vec<(String, u64)>>;
    /// Succeeds also if the object does not exist.
    fn delete(&self, store: &ObjectStore, key: &str) -> io::Result<()>;
}

/// The object stores of the newest state, and the client that reaches them.
#[derive(Default)]
pub struct Stores {
    known: ArcSwap<Rows<ObjectStore>>,
    folders: ArcSwap<OrdMap<(String, NodeId), ()>>,
    objects: OnceLock<Arc<dyn Objects>>,
}

impl fmt::Debug for Stores {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        to.write_str("Stores")
    }
}

impl Stores {
    pub fn follow(&self, state: &State) {
        if !self.known.load().ptr_eq(&state.config().object_stores) {
            self.known.store(Arc::new(state.config().object_stores.clone()));
        }
        if !self.folders.load().ptr_eq(state.object_stores.history_folders()) {
            self.folders.store(Arc::new(state.object_stores.history_folders().clone()));
        }
    }

    /// The names of the stores in which a node has a folder.
    pub(crate) fn used_by(&self, node: NodeId) -> Vec<String> {
        self.folders
            .load()
            .keys()
            .filter(|(_, owner)| *owner == node)
            .map(|(store, _)| store.clone())
            .collect()
    }

    /// Only the first call has an effect.
    pub fn connect(&self, objects: Arc<dyn Objects>) {
        self.objects.get_or_init(|| objects);
    }

    /// Only an object that does not exist counts as damage.
    pub fn exchange<T>(
        &self,
        name: &str,
        exchange: impl FnOnce(&dyn Objects, &ObjectStore) -> io::Result<T>,
    ) -> Result<T, SegmentError> {
        let unavailable = |why: String| SegmentError::Unavailable { store: name.to_owned(), why };
        let store = self.known.load().get_shared(&(TenantId::PROVIDER, name.to_owned()));
        let (objects, store) =
            self.objects.get().zip(store).ok_or_else(|| unavailable("it is not known yet".into()))?;
        exchange(&**objects, &store).map_err(|error| match error.kind() {
            ErrorKind::NotFound => SegmentError::io(Path::new(name), error),
            _ => unavailable(error.to_string()),
        })
    }

    fn read(&self, stub: &Stub, range: Range<u64>) -> Result<Vec<u8>, SegmentError> {
        self.exchange(&stub.store, |objects, store| objects.read(store, &stub.key, range))
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Stub {
    #[n(1)]
    pub store: String,
    /// The object's name below the store's prefix.
    #[n(2)]
    pub key: String,
    #[n(3)]
    pub bytes: u64,
}

impl Stub {
    /// `None` if the bytes are not those of a stub.
    pub(super) fn in_file(path: &Path, bytes: &[u8]) -> Result<Option<Stub>, SegmentError> {
        let Some(rest) = bytes.strip_prefix(&STUB_MAGIC) else { return Ok(None) };
        let frame = frame::read(rest).map_err(|what| SegmentError::corrupt(path, 0, what))?;
        read_stored(frame.payload.unwrap_or_default())
            .map(Some)
            .map_err(|error| SegmentError::unreadable(path, 0, &error))
    }

    fn to_file(&self) -> Vec<u8> {
        let mut bytes = STUB_MAGIC.to_vec();
        // No repair must take the frame for a record.
        frame::put_record(&mut bytes, u64::MAX, 0, &encode(self));
        bytes
    }
}

/// A moved file that is being read.
#[derive(Debug)]
pub(super) struct MovedFile {
    pub(super) stub: Stub,
    /// The last small download, and its offset.
    window: Mutex<(u64, Vec<u8>)>,
}

impl MovedFile {
    pub(super) fn new(stub: Stub) -> MovedFile {
        MovedFile { stub, window: Mutex::default() }
    }

    /// Fewer than `size` bytes at the end of the file.
    pub(super) fn read(&self, stores: &Stores, offset: u64, size: usize) -> Result<Vec<u8>, SegmentError> {
        let end = offset.saturating_add(size as u64).min(self.stub.bytes);
        let part_of = |(start, bytes): &(u64, Vec<u8>)| {
            let at = |offset: u64| usize::try_from(offset.checked_sub(*start)?).ok();
            Some(bytes.get(at(offset)?..at(end)?)?.to_vec())
        };
        let window = || self.window.lock().unwrap_or_else(PoisonError::into_inner);
        let known = if offset < end { part_of(&window()) } else { Some(Vec::new()) };
        if let Some(known) = known {
            return Ok(known);
        }
        let wide = offset / BLOCK * BLOCK..end.next_multiple_of(BLOCK).min(self.stub.bytes);
        let downloaded = (wide.start, stores.read(&self.stub, wide.clone())?);
        // The check of the frames reports an object that is too short.
        let part = part_of(&downloaded).unwrap_or_default();
        if wide.end - wide.start <= 2 * BLOCK {
            *window() = downloaded;
        }
        Ok(part)
    }
}

impl Reader {
    /// All bytes of the file that starts with this record, wherever they are.
    pub(crate) fn whole_file(&self, first: u64) -> Result<Vec<u8>, SegmentError> {
        let path = scan::file_path(&self.directory, first);
        let bytes = self.disk.read(&path).map_err(|error| SegmentError::io(&path, error))?;
        match Stub::in_file(&path, &bytes)? {
            Some(stub) => self.stores.read(&stub, 0..stub.bytes),
            None => Ok(bytes),
        }
    }

    /// Where the bytes of a file are, for an operator.
    pub fn place_of(&self, first: u64) -> String {
        match self.stub(first) {
            Ok(Some(Stub { store, key, .. })) => format!("the object {key} in the object store {store}"),
            Ok(None) | Err(_) => self.path(first).display().to_string(),
        }
    }

    /// Gives up the bytes of a closed file, which the stub's object has.
    pub(crate) fn replace_with_stub(&self, first: u64, stub: &Stub) -> Result<(), SegmentError> {
        self.replace_file(first, &stub.to_file())
    }
}
