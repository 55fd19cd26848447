//! Unpacks ZIP, tar and tar.gz archives into the tree.

use std::cell::Cell;
use std::io::{self, Read};
use std::rc::Rc;

use super::{Content, Tree};
use crate::error::{Error, Result};

/// The most bytes between two files of a tar archive. The library holds long names and extended headers in memory.
const HEADERS_MAX: u64 = 1 << 20;

/// Fails when the bytes that pass through it, and through the others with the same counter, exceed a limit.
pub(super) struct Counted<R> {
    from: R,
    count: Rc<Cell<u64>>,
    limit: u64,
}

impl<R: Read> Read for Counted<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let is_cut = |error: &io::Error| error.kind() == io::ErrorKind::UnexpectedEof;
        let length = self.from.read(buffer).map_err(|error| {
            if is_cut(&error) { io::Error::other("the file is truncated") } else { error }
        })?;
        self.count.set(self.count.get().saturating_add(u64::try_from(length).unwrap_or(u64::MAX)));
        if self.count.get() > self.limit {
            return Err(io::Error::other(format!(
                "unpacks to more than the limit of {} MiB",
                self.limit >> 20
            )));
        }
        Ok(length)
    }
}

/// Resets a counter whenever a file's content is read, so that it counts only headers.
struct Resetting<'a, R>(R, &'a Cell<u64>);

impl<R: Read> Read for Resetting<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.1.set(0);
        let length = buffer.len().min(1 << 16);
        self.0.read(buffer.get_mut(..length).unwrap_or_default())
    }
}

impl Tree {
    pub(super) fn counted<R>(&self, from: R) -> Counted<R> {
        Counted { from, count: Rc::clone(&self.unpacked), limit: self.limits.unpacked }
    }

    /// Returns false if the file is no archive.
    pub(super) fn add_archive(&self, name: &str, content: &Content, prefix: &str) -> Result<bool> {
        let mut start = Vec::new();
        let read = self.open(content).and_then(|file| file.take(512).read_to_end(&mut start));
        read.map_err(|error| damaged(name, error))?;
        if start.starts_with(b"PK\x03\x04") {
            self.add_zip(name, content, prefix)?;
        } else if start.get(257..262) == Some(b"ustar") {
            self.add_tar(name, content, prefix)?;
        } else {
            return Ok(false);
        }
        Ok(true)
    }

    fn add_zip(&self, name: &str, content: &Content, prefix: &str) -> Result<()> {
        let file = io::BufReader::new(content.open().map_err(|error| damaged(name, error))?);
        let mut archive = zip::ZipArchive::new(file).map_err(|error| damaged(name, error))?;
        for index in 0..archive.len() {
            let entry = archive.by_index(index).map_err(|error| damaged(name, error))?;
            let path = format!("{prefix}/{}", super::decode(entry.name_raw()));
            if entry.is_symlink() {
                self.insert(&path, Content::Special)?;
            } else if !entry.is_dir() {
                self.store(&path, &mut self.counted(entry)).map_err(|error| within(name, &error))?;
            }
        }
        Ok(())
    }

    fn add_tar(&self, name: &str, content: &Content, prefix: &str) -> Result<()> {
        let failed = |error| damaged(name, error);
        let headers = Rc::new(Cell::new(0));
        let from = self.open(content).map_err(failed)?;
        let mut archive = tar::Archive::new(Counted { from, count: Rc::clone(&headers), limit: HEADERS_MAX });
        for entry in archive.entries().map_err(failed)? {
            let entry = entry.map_err(failed)?;
            headers.set(0);
            let (path, kind) =
                (format!("{prefix}/{}", super::decode(&entry.path_bytes())), entry.header().entry_type());
            if kind.is_file() {
                self.store(&path, &mut Resetting(entry, &headers)).map_err(|error| within(name, &error))?;
            } else if !kind.is_dir() && !kind.is_pax_global_extensions() {
                self.insert(&path, Content::Special)?;
            }
        }
        // The checksum of a gzip file follows the archive's padding.
        io::copy(&mut archive.into_inner().from, &mut io::sink()).map(drop).map_err(failed)
    }
}

fn damaged(name: &str, error: impl std::fmt::Display) -> Error {
    Error::of(name, format!("cannot be unpacked, and may be truncated or have a password: {error}"))
}

fn within(archive: &str, error: &Error) -> Error {
    Error::of(&format!("{archive}/{}", super::clean(&error.file)), &error.why)
}
