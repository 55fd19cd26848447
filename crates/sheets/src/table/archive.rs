//! Reads ZIP archives. Limits apply to the bytes that are really unpacked, because the declared sizes may be false.

use std::io::{self, Cursor, Read, Write};

use zip::ZipArchive;

use tandem_state::Message;

use super::{Limits, Parts, Reader, SAMPLE_ROWS, Table};
use crate::mapping::Mapping;

/// The most files in an archive or a workbook.
const FILES_MAX: usize = 1_000;
const TABLE_SUFFIXES: [&str; 5] = [".csv", ".tsv", ".txt", ".xlsx", ".xlsm"];

pub(super) type Archive<'a> = ZipArchive<Cursor<&'a [u8]>>;

pub(super) fn is_zip(bytes: &[u8]) -> bool {
    bytes.starts_with(b"PK\x03\x04") || bytes.starts_with(b"PK\x05\x06")
}

pub(super) fn is_workbook(bytes: &[u8]) -> Result<bool, Message> {
    Ok(names(&open(bytes)?).iter().any(|name| name.eq_ignore_ascii_case("xl/workbook.xml")))
}

pub(super) fn open(bytes: &[u8]) -> Result<Archive<'_>, Message> {
    let archive = ZipArchive::new(Cursor::new(bytes)).map_err(unreadable)?;
    match archive.len() > FILES_MAX {
        true => Err(format!("the archive exceeds the limit of {FILES_MAX} files").into()),
        false => Ok(archive),
    }
}

pub(super) fn names(archive: &Archive<'_>) -> Vec<String> {
    archive.file_names().map(|name| name.map(String::from).unwrap_or_default()).collect()
}

fn unreadable(error: impl std::fmt::Display) -> String {
    format!("cannot unpack the file, which may be truncated or have a password: {error}")
}

fn is_table(name: &str) -> bool {
    let lower = name.to_ascii_lowercase();
    !name.starts_with("__MACOSX/") && TABLE_SUFFIXES.iter().any(|suffix| lower.ends_with(suffix))
}

/// The files of an archive with the first of these endings that occurs, by their names, with at most `bytes_max` bytes
/// in all. A workbook has none.
pub(crate) fn files_ending_in(
    endings: &[&str],
    bytes: &[u8],
    bytes_max: usize,
) -> Result<Vec<(String, Vec<u8>)>, Message> {
    if !is_zip(bytes) || is_workbook(bytes)? {
        return Ok(Vec::new());
    }
    let (mut archive, mut files) = (open(bytes)?, Vec::new());
    let limits = Limits { unpacked_file: bytes_max, unpacked: bytes_max, ..Limits::OPERATOR };
    let mut reader = Reader { mapping: &Mapping::default(), fit: &|_| 0, budget: bytes_max, limits };
    let all = names(&archive);
    // OpenDocument files are archives of XML too.
    let is_document = all.iter().any(|name| name == "mimetype");
    let has = |name: &str, ending: &str| {
        !name.starts_with("__MACOSX/") && name.to_ascii_lowercase().ends_with(ending)
    };
    let ending = endings.iter().find(|ending| all.iter().any(|name| has(name, ending)));
    for (at, name) in all.into_iter().enumerate() {
        if !is_document && ending.is_some_and(|ending| has(&name, ending)) {
            let mut unpacked = Vec::new();
            reader.unpack(&mut archive, at, bytes_max, &mut unpacked)?;
            files.push((name, unpacked));
        }
    }
    files.sort();
    Ok(files)
}

/// Counts the lines that have a letter or a digit, and that end outside quotes. A table has at least as many rows.
#[derive(Default)]
struct RowCounter {
    is_workbook: Option<bool>,
    is_quoted: bool,
    has_text: bool,
    rows: usize,
}

impl Write for RowCounter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.is_workbook.get_or_insert_with(|| is_zip(bytes));
        for byte in bytes {
            match byte {
                b'"' => self.is_quoted = !self.is_quoted,
                b'\n' if !self.is_quoted => self.rows += usize::from(std::mem::take(&mut self.has_text)),
                _ => self.has_text |= byte.is_ascii_alphanumeric(),
            }
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Reader<'_> {
    pub(super) fn read_archive(&mut self, bytes: &[u8]) -> Result<Table, Message> {
        let mut archive = open(bytes)?;
        let all = names(&archive);
        let files =
            Parts { noun: "file", names: all.iter().filter(|name| is_table(name)).cloned().collect() };
        if files.names.is_empty() {
            return Err("the archive contains no CSV or XLSX file; save the table as CSV or XLSX".into());
        }
        let (mapping, fit) = (self.mapping, self.fit);
        let mut read = |name: &str, rows_max: usize| {
            let (at, mut unpacked) =
                (all.iter().position(|other| other == name).unwrap_or_default(), Vec::new());
            if rows_max > self.limits.rows {
                self.check_row_count(&mut archive, at)?;
            }
            self.unpack(&mut archive, at, self.limits.unpacked_file, &mut unpacked)?;
            self.read_file(&unpacked, rows_max)
        };
        let name = files.select(mapping, |name| Ok(fit(&read(name, SAMPLE_ROWS)?) > 0))?;
        let mut table = read(name, usize::MAX)?;
        files.describe(name, &mut table, fit, |name| read(name, SAMPLE_ROWS));
        Ok(table)
    }

    /// Refuses a text file with too many rows before it takes any memory.
    fn check_row_count(&mut self, archive: &mut Archive<'_>, at: usize) -> Result<(), Message> {
        let (budget, mut counter) = (self.budget, RowCounter::default());
        self.unpack(archive, at, self.limits.unpacked_file, &mut counter)?;
        self.budget = budget;
        match counter.is_workbook {
            Some(false) => self.limits.check_rows(counter.rows),
            Some(true) | None => Ok(()),
        }
    }

    /// Checks the unpacked size of a workbook before it is parsed. Worksheets are streamed, and the other parts are
    /// held in memory.
    pub(super) fn check_unpacked_size(&mut self, bytes: &[u8]) -> Result<(), Message> {
        let mut archive = open(bytes)?;
        for (at, name) in names(&archive).iter().enumerate() {
            let bytes_max =
                if name.starts_with("xl/worksheets/") { usize::MAX } else { self.limits.unpacked_file };
            self.unpack(&mut archive, at, bytes_max, &mut io::sink())?;
        }
        Ok(())
    }

    fn unpack(
        &mut self,
        archive: &mut Archive<'_>,
        at: usize,
        bytes_max: usize,
        to: &mut impl Write,
    ) -> Result<(), Message> {
        let limit = u64::try_from(self.budget.min(bytes_max)).unwrap_or_default();
        let file = archive.by_index(at).map_err(unreadable)?;
        let size = match file.size() {
            declared if declared > limit => declared,
            _ => io::copy(&mut file.take(limit + 1), to).map_err(unreadable)?,
        };
        if size > limit {
            let (file, all) = (self.limits.unpacked_file >> 20, self.limits.unpacked >> 20);
            return Err(format!(
                "the unpacked data exceeds the limit of {file} MiB for a file or {all} MiB in all"
            )
            .into());
        }
        self.budget -= usize::try_from(size).unwrap_or(self.budget);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::BYTES_MAX;

    #[test]
    fn a_file_that_unpacks_to_more_than_it_declares_stops_at_the_limit() {
        let mut zip = zip::ZipWriter::new(Cursor::new(Vec::new()));
        zip.start_file("a.csv", zip::write::SimpleFileOptions::default()).unwrap();
        zip.write_all(&[b'1'; 50_000]).unwrap();
        let mut bytes = zip.finish().unwrap().into_inner();
        while let Some(at) = bytes.windows(4).position(|size| size == 50_000_u32.to_le_bytes()) {
            bytes[at..at + 4].copy_from_slice(&10_u32.to_le_bytes());
        }
        let mut reader =
            Reader { mapping: &Mapping::default(), fit: &|_| 0, budget: 1_000, limits: Limits::OPERATOR };
        let mut unpacked = Vec::new();
        assert!(reader.unpack(&mut open(&bytes).unwrap(), 0, BYTES_MAX, &mut unpacked).is_err());
        assert!(unpacked.len() <= 1_001, "{}", unpacked.len());
    }

    #[test]
    fn too_many_rows_are_refused_before_the_file_is_unpacked_into_memory() {
        let read = |text: &str| {
            let mut zip = zip::ZipWriter::new(Cursor::new(Vec::new()));
            zip.start_file("a.csv", zip::write::SimpleFileOptions::default()).unwrap();
            zip.write_all(text.as_bytes()).unwrap();
            let limits = Limits { rows: 3, ..Limits::OPERATOR };
            let mut reader = Reader { mapping: &Mapping::default(), fit: &|_| 0, budget: 1_000, limits };
            let rows =
                reader.read_archive(&zip.finish().unwrap().into_inner()).map(|table| table.rows().len());
            (rows, 1_000 - reader.budget)
        };
        assert_eq!(read("a,b\n".repeat(4).as_str()), (Err("the file exceeds the limit of 3 rows".into()), 0));
        assert_eq!(read("a,\"b\nc\nd\"\n\n,\ne,f\ng,h\n").0, Ok(3));
    }
}
