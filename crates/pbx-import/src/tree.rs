//! The files of the source system, from folders, archives or single files, by their path with `/`.
//!
//! A path is only a key. Whatever is unpacked goes into a scratch folder under a serial number, so the names in an
//! archive never reach the file system. Links are not followed, and the report lists each file that no reader has used.

mod archives;

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Cursor, Read};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use encoding_rs::{Encoding, WINDOWS_1252};
use flate2::bufread::MultiGzDecoder;

use crate::error::{Error, Result};
use crate::report::Report;

/// The most bytes of a file that is held in memory.
pub const FILE_MAX: u64 = 128 << 20;
const PATH_MAX: usize = 1024;
/// The endings of audio files, best first.
const AUDIO: [&str; 18] = [
    "wav", "wav16", "sln48", "sln32", "sln16", "sln", "slin", "ulaw", "alaw", "ul", "al", "pcm", "flac",
    "ogg", "mp3", "m4a", "WAV", "gsm",
];

#[derive(Debug, Clone, Copy)]
pub struct Limits {
    pub files: usize,
    /// The bytes that archives and gzip files may really unpack to, in all. The sizes that they declare are ignored.
    pub unpacked: u64,
    /// The name of folders on the disk that are not entered, such as FusionPBX's `archive` of call recordings.
    pub skipped: &'static str,
}

impl Default for Limits {
    fn default() -> Limits {
        Limits { files: 1_000_000, unpacked: 64 << 30, skipped: "" }
    }
}

#[derive(Debug, Clone)]
enum Content {
    Disk(PathBuf),
    Memory(Rc<[u8]>),
    /// A link, a device or the like, or a folder that is skipped.
    Special,
}

#[derive(Debug, Default)]
pub struct Tree {
    /// Each with whether a reader or the writer has used it.
    files: RefCell<BTreeMap<String, (Content, bool)>>,
    /// `None` keeps unpacked files in memory.
    scratch: Option<PathBuf>,
    stored: Cell<usize>,
    limits: Limits,
    unpacked: Rc<Cell<u64>>,
}

impl Tree {
    /// An empty tree. The caller creates `scratch`, and deletes it after the import.
    pub fn new(scratch: Option<&Path>, limits: Limits) -> Tree {
        Tree { scratch: scratch.map(Path::to_owned), limits, ..Tree::default() }
    }

    /// A tree in memory.
    pub fn of<T: AsRef<[u8]>>(files: &[(&str, T)]) -> Tree {
        let tree = Tree::new(None, Limits { files: 1_000, unpacked: 16 << 20, skipped: "" });
        let entry =
            |(path, bytes): &(&str, T)| (clean(path), (Content::Memory(bytes.as_ref().into()), false));
        tree.files.borrow_mut().extend(files.iter().map(entry));
        tree
    }

    /// Adds the files of a folder or of an archive, or a single file, with `prefix` before their paths.
    pub fn add(&self, source: &Path, prefix: &str) -> Result<()> {
        let name = source.display().to_string();
        if source.metadata().map_err(|error| Error::of(&name, error))?.is_dir() {
            return self.add_folder(source, prefix);
        }
        let own = source.file_name().unwrap_or_default().to_string_lossy();
        let content = Content::Disk(source.to_owned());
        if !self.add_archive(&own, &content, prefix)? {
            self.insert(&format!("{prefix}/{own}"), content)?;
        }
        Ok(())
    }

    fn add_folder(&self, root: &Path, prefix: &str) -> Result<()> {
        let mut folders = vec![(root.to_owned(), prefix.to_owned())];
        // The output folder may be inside the source.
        let output = self.scratch.as_deref().and_then(|scratch| scratch.parent()?.canonicalize().ok());
        while let Some((folder, prefix)) = folders.pop() {
            let failed = |error| Error::of(&folder.display().to_string(), error);
            for entry in folder.read_dir().map_err(failed)? {
                let entry = entry.map_err(failed)?;
                let path = format!("{prefix}/{}", entry.file_name().to_string_lossy());
                match entry.file_type().map_err(failed)? {
                    kind if kind.is_dir() && entry.path().canonicalize().ok() == output => {}
                    kind if kind.is_dir() && entry.file_name() != self.limits.skipped => {
                        folders.push((entry.path(), path))
                    }
                    kind if kind.is_file() => self.insert(&path, Content::Disk(entry.path()))?,
                    _ => self.insert(&path, Content::Special)?,
                }
            }
        }
        Ok(())
    }

    /// If this file is an archive, adds its files as `path/…` and returns true.
    pub fn unpack(&self, path: &str) -> Result<bool> {
        let content = self.content(path)?;
        let is_archive = self.add_archive(path, &content, path)?;
        if is_archive {
            self.mark_used(path);
        }
        Ok(is_archive)
    }

    /// Adds a file, such as audio that a dump holds in Base64.
    pub fn store(&self, path: &str, from: &mut dyn Read) -> Result<()> {
        let failed = |error| Error::of(path, error);
        let content = match &self.scratch {
            Some(scratch) => {
                let file = scratch.join(self.stored.replace(self.stored.get() + 1).to_string());
                io::copy(from, &mut File::create_new(&file).map_err(failed)?).map_err(failed)?;
                Content::Disk(file)
            }
            None => {
                let mut bytes = Vec::new();
                from.read_to_end(&mut bytes).map_err(failed)?;
                Content::Memory(bytes.into())
            }
        };
        self.insert(path, content)
    }

    fn insert(&self, path: &str, content: Content) -> Result<()> {
        let mut files = self.files.borrow_mut();
        if path.len() > PATH_MAX {
            let start: String = path.chars().take(80).collect();
            return Err(Error::of(&start, format!("has a path of more than {PATH_MAX} bytes")));
        }
        if files.len().max(self.stored.get()) > self.limits.files {
            return Err(Error::of(path, format!("exceeds the limit of {} files", self.limits.files)));
        }
        files.insert(clean(path), (content, false));
        Ok(())
    }

    /// The paths of all files, sorted.
    pub fn paths(&self) -> Vec<String> {
        self.under("")
    }

    /// The sorted paths that start with `prefix`.
    pub fn under(&self, prefix: &str) -> Vec<String> {
        let files = self.files.borrow();
        let found = files.range(prefix.to_owned()..).take_while(|(path, _)| path.starts_with(prefix));
        found.filter(|(_, file)| !matches!(file.0, Content::Special)).map(|(path, _)| path.clone()).collect()
    }

    /// The paths that end with `suffix`, the shortest first.
    pub fn ending(&self, suffix: &str) -> Vec<String> {
        let mut paths = self.paths();
        paths.retain(|path| path.ends_with(suffix));
        paths.sort_by_key(String::len);
        paths
    }

    pub fn has(&self, path: &str) -> bool {
        self.content(path).is_ok()
    }

    /// The best of the audio files that are named `stem` and an ending, or an empty path. All count as used.
    pub fn audio(&self, stem: &str) -> String {
        let all: Vec<String> =
            AUDIO.iter().map(|end| format!("{stem}.{end}")).filter(|one| self.has(one)).collect();
        all.iter().for_each(|path| self.mark_used(path));
        all.into_iter().next().unwrap_or_default()
    }

    /// Keeps a file out of the report's list of unused files.
    pub fn mark_used(&self, path: &str) {
        if let Some(file) = self.files.borrow_mut().get_mut(path) {
            file.1 = true;
        }
    }

    /// Streams a file, and unpacks it if it is compressed with gzip. The file counts as used.
    pub fn reader(&self, path: &str) -> Result<Box<dyn BufRead>> {
        let content = self.content(path)?;
        self.mark_used(path);
        self.open(&content).map_err(|error| Error::of(path, error))
    }

    /// The first bytes of a file, to recognise its format. The file does not count as used.
    pub fn start(&self, path: &str, length: u64) -> Vec<u8> {
        let mut start = Vec::new();
        let reader = self.content(path).ok().and_then(|content| self.open(&content).ok());
        // A damaged file gets its error when it is read.
        let _ = reader.map(|reader| reader.take(length).read_to_end(&mut start));
        start
    }

    /// Whether a file is too large for [`Tree::bytes`] even before it is unpacked.
    pub fn is_too_large(&self, path: &str) -> bool {
        let Ok(Content::Disk(file)) = self.content(path) else { return false };
        file.metadata().is_ok_and(|found| found.len() > FILE_MAX)
    }

    /// A file of up to [`FILE_MAX`] bytes.
    pub fn bytes(&self, path: &str) -> Result<Vec<u8>> {
        let mut bytes = Vec::new();
        let mut reader = self.reader(path)?.take(FILE_MAX + 1);
        reader.read_to_end(&mut bytes).map_err(|error| Error::of(path, error))?;
        if reader.limit() == 0 {
            return Err(Error::of(path, format!("exceeds the limit of {} MiB", FILE_MAX >> 20)));
        }
        Ok(bytes)
    }

    /// A text file in UTF-8, Windows-1252, or UTF-16 with a byte order mark.
    pub fn text(&self, path: &str) -> Result<String> {
        let bytes = self.bytes(path)?;
        Ok(match Encoding::for_bom(&bytes) {
            Some((encoding, _)) => encoding.decode_with_bom_removal(&bytes).0.into_owned(),
            None => bytes.split_inclusive(|byte| *byte == b'\n').map(decode).collect(),
        })
    }

    fn content(&self, path: &str) -> Result<Content> {
        match self.files.borrow().get(path) {
            None | Some((Content::Special, _)) => Err(Error::of(path, "does not exist")),
            Some((content, _)) => Ok(content.clone()),
        }
    }

    fn open(&self, content: &Content) -> io::Result<Box<dyn BufRead>> {
        let mut plain = BufReader::with_capacity(1 << 16, content.open()?);
        if !plain.fill_buf()?.starts_with(&[0x1f, 0x8b, 8]) {
            return Ok(Box::new(plain));
        }
        Ok(Box::new(BufReader::with_capacity(1 << 16, self.counted(MultiGzDecoder::new(plain)))))
    }

    /// Lists the unused files, with one line for each folder that has several.
    pub(crate) fn report_unused(&self, report: &Report) {
        let files = self.files.borrow();
        let mut folders: BTreeMap<(&str, &str), Vec<&str>> = BTreeMap::new();
        for (path, (content, _)) in files.iter().filter(|(_, file)| !file.1) {
            let why = match content {
                Content::Special => "Links, special files and archived call recordings are not read.",
                Content::Disk(_) | Content::Memory(_) => "Nothing that the importer reads refers to it.",
            };
            let (folder, name) = path.split_at(path.rfind('/').map_or(0, |at| at + 1));
            folders.entry((folder, why)).or_default().push(name);
        }
        for ((folder, why), names) in folders {
            let more = names.len().saturating_sub(100);
            let more = if more > 0 { format!(" and {more} more") } else { String::new() };
            let listed = names.get(..100).unwrap_or(&names).join(", ");
            let source = if names.len() == 1 {
                format!("{folder}{listed}")
            } else {
                format!("{folder}{{{listed}{more}}}")
            };
            report.reject(report.add("file", source), why);
        }
    }
}

trait Seekable: Read + io::Seek {}

impl<T: Read + io::Seek> Seekable for T {}

impl Content {
    fn open(&self) -> io::Result<Box<dyn Seekable>> {
        match self {
            Content::Disk(file) => Ok(Box::new(File::open(file)?)),
            Content::Memory(bytes) => Ok(Box::new(Cursor::new(Rc::clone(bytes)))),
            Content::Special => Err(io::ErrorKind::NotFound.into()),
        }
    }
}

/// Decodes UTF-8, or Windows-1252 if the bytes are not valid UTF-8.
pub fn decode(bytes: &[u8]) -> String {
    str::from_utf8(bytes)
        .map_or_else(|_| WINDOWS_1252.decode_without_bom_handling(bytes).0.into_owned(), str::to_owned)
}

/// The path without its ending, if it is that of an audio file.
pub fn audio_stem(path: &str) -> Option<&str> {
    path.rsplit_once('.').filter(|(_, ending)| AUDIO.contains(ending)).map(|(stem, _)| stem)
}

fn clean(path: &str) -> String {
    path.split(['/', '\\']).filter(|part| !["", "."].contains(part)).collect::<Vec<&str>>().join("/")
}

#[cfg(test)]
mod tests;
