//! The table reader: turns a CSV, XLSX or ZIP file into rows of trimmed text, in memory that is linear in their size.

mod archive;
mod delimited;
mod limits;
mod text;
mod workbook;

use std::collections::BTreeMap;

pub(crate) use self::archive::files_ending_in;
pub use self::limits::Limits;
use tandem_state::{Message, message};

use crate::errors::excerpt;
use crate::mapping::Mapping;
use crate::{Answer, advise};

/// The most bytes of a file, and of the text that it unpacks to.
pub const BYTES_MAX: usize = 256 * 1024 * 1024;
/// The most rows of a table.
pub const ROWS_MAX: usize = 1_500_000;
/// The most columns of a table.
const COLUMNS_MAX: usize = 256;
/// The rows in which the separator and the header are looked for.
pub(crate) const SAMPLE_ROWS: usize = 200;

/// The refusal of a file that has more than [`BYTES_MAX`] bytes.
pub fn too_large() -> String {
    larger_than(BYTES_MAX)
}

fn larger_than(bytes_max: usize) -> String {
    format!("the file exceeds the limit of {} MiB; remove the columns that are not needed", bytes_max >> 20)
}

/// Decodes a text file in whichever encoding it has.
pub(crate) fn decode_text(bytes: &[u8]) -> Result<std::borrow::Cow<'_, str>, Message> {
    text::decode(bytes, None)
}

/// The non-empty rows of a file.
#[derive(Debug, Default)]
pub(crate) struct Table {
    limits: Limits,
    /// The text of all cells, without separators.
    text: String,
    /// Where each cell ends in `text`.
    ends: Vec<u32>,
    rows: Vec<RowIndex>,
    /// The cells of `ends` that belong to finished rows.
    finished: usize,
    /// Messages that name the sheets and files that were not read.
    pub(crate) notes: Vec<Message>,
    /// The names of the sheet and of the archive's file that were read, each after its noun.
    pub(crate) names: Vec<(&'static str, String)>,
    /// The sheets and files that were not read.
    pub(crate) others: Vec<Part>,
    /// For each column, the line and the display of the first number whose thousands format looks like a list.
    pub(crate) grouped: BTreeMap<usize, (usize, String)>,
}

/// A sheet or a file beside the one that was read.
#[derive(Debug)]
pub(crate) struct Part {
    /// `sheet` or `file`.
    pub(crate) noun: &'static str,
    pub(crate) name: String,
    /// Its first rows.
    pub(crate) sample: Table,
    /// It has a header that the import knows.
    pub(crate) fits: bool,
}

#[derive(Debug)]
struct RowIndex {
    line: usize,
    cells: std::ops::Range<usize>,
    fields: Option<usize>,
}

/// One row of a [`Table`].
#[derive(Debug, Clone, Copy)]
pub(crate) struct Row<'a> {
    table: &'a Table,
    index: &'a RowIndex,
}

impl Table {
    fn new(limits: Limits) -> Table {
        Table { limits, ..Table::default() }
    }

    pub(crate) fn rows(&self) -> impl DoubleEndedIterator<Item = Row<'_>> + ExactSizeIterator {
        self.rows.iter().map(|index| Row { table: self, index })
    }

    pub(crate) fn row(&self, at: usize) -> Option<Row<'_>> {
        self.rows.get(at).map(|index| Row { table: self, index })
    }

    /// Sets a cell of the unfinished row. Columns must come in ascending order.
    fn push_cell(&mut self, column: usize, text: &str) -> Result<(), Message> {
        let text = text.trim();
        if text.is_empty() {
            return Ok(());
        }
        let Limits { cells, text: text_max, .. } = self.limits;
        if column >= COLUMNS_MAX || self.ends.len() >= cells {
            return Err(
                format!("the table exceeds the limit of {COLUMNS_MAX} columns or {cells} cells").into()
            );
        }
        if self.finished + column < self.ends.len() {
            return Err(message!(damaged_file, "the file is damaged: its cells are out of order"));
        }
        self.ends.resize(self.finished + column, self.ends.last().copied().unwrap_or(0));
        self.text.push_str(text);
        let end = u32::try_from(self.text.len()).ok().filter(|_| self.text.len() <= text_max);
        self.ends.push(end.ok_or_else(|| larger_than(text_max))?);
        Ok(())
    }

    /// Finishes a row, and drops it if it is empty.
    fn finish_row(&mut self, line: usize, fields: Option<usize>) -> Result<(), Message> {
        if self.ends.len() > self.finished {
            self.rows.push(RowIndex { line, cells: self.finished..self.ends.len(), fields });
            self.finished = self.ends.len();
        }
        self.limits.check_rows(self.rows.len())
    }

    fn cell(&self, at: usize) -> Option<&str> {
        let end = |at: usize| usize::try_from(*self.ends.get(at)?).ok();
        self.text.get(at.checked_sub(1).map_or(Some(0), end)?..end(at)?)
    }
}

impl<'a> Row<'a> {
    /// The line of the file on which the row starts, or its row number in a workbook.
    pub(crate) fn line(self) -> usize {
        self.index.line
    }

    /// The number of cells up to the last non-empty one.
    pub(crate) fn width(self) -> usize {
        self.index.cells.len()
    }

    /// The number of fields in a CSV record, including empty ones. `None` in a workbook.
    pub(crate) fn fields(self) -> Option<usize> {
        self.index.fields
    }

    /// The text of a cell, which is empty beyond the end of the row.
    pub(crate) fn cell(self, column: usize) -> &'a str {
        let at = (column < self.width()).then(|| self.index.cells.start + column);
        at.and_then(|at| self.table.cell(at)).unwrap_or_default()
    }

    pub(crate) fn cells(self) -> impl Iterator<Item = &'a str> {
        (0..self.width()).map(move |column| self.cell(column))
    }

    pub(crate) fn filled_cells(self) -> impl Iterator<Item = &'a str> {
        self.cells().filter(|cell| !cell.is_empty())
    }

    pub(crate) fn text(self) -> String {
        self.filled_cells().collect::<Vec<_>>().join(" ")
    }
}

/// Reads one file.
pub(crate) struct Reader<'a> {
    mapping: &'a Mapping,
    /// How well the start of a table fits the import; 0 if it has no usable header. It decides between separators,
    /// sheets and the files of an archive.
    fit: &'a dyn Fn(&Table) -> usize,
    /// The bytes that may still be unpacked.
    budget: usize,
    limits: Limits,
}

impl Reader<'_> {
    pub(crate) fn read(
        bytes: &[u8],
        mapping: &Mapping,
        limits: Limits,
        fit: &dyn Fn(&Table) -> usize,
    ) -> Result<Table, Message> {
        if bytes.len() > BYTES_MAX {
            return Err(too_large().into());
        }
        let mut reader = Reader { mapping, fit, budget: limits.unpacked, limits };
        match archive::is_zip(bytes) && !archive::is_workbook(bytes)? {
            true => reader.read_archive(bytes),
            false => reader.read_file(bytes, usize::MAX),
        }
    }

    /// Reads up to `rows_max` rows of a workbook or a text file.
    fn read_file(&mut self, bytes: &[u8], rows_max: usize) -> Result<Table, Message> {
        match archive::is_zip(bytes) {
            true => self.read_workbook(bytes, rows_max),
            false => delimited::read(
                &text::decode(bytes, self.mapping.get("encoding"))?,
                self.fit,
                self.limits,
                rows_max,
            ),
        }
    }
}

/// The sheets of a workbook, or the files of an archive.
struct Parts {
    /// `sheet` or `file`: what a part is called, and the option that selects one.
    noun: &'static str,
    names: Vec<String>,
}

impl Parts {
    /// Selects the part that the mapping names, or else the only one that fits.
    fn select(
        &self,
        mapping: &Mapping,
        mut fits: impl FnMut(&str) -> Result<bool, Message>,
    ) -> Result<&str, Message> {
        let mut found = Vec::new();
        for name in &self.names {
            let is_wanted = match mapping.get(self.noun) {
                Some(wanted) => name.trim().eq_ignore_ascii_case(wanted),
                None => self.names.len() == 1 || fits(name)?,
            };
            found.extend(is_wanted.then_some(name.as_str()));
        }
        let (noun, all) = (self.noun, self.list_without(""));
        match found.as_slice() {
            [only] => Ok(only),
            _ => Err(advise!(
                message!(unclear_part(found = all), "cannot tell which {noun} to read"),
                "; choose one with {}",
                Answer::open(noun, "NAME")
            )
            .between("", &format!("; found: {all}"))),
        }
    }

    /// Adds the name of the selected part and the first rows of the others to its table. Parts that cannot be read are
    /// only named.
    fn describe(
        &self,
        selected: &str,
        table: &mut Table,
        fit: &dyn Fn(&Table) -> usize,
        mut sample: impl FnMut(&str) -> Result<Table, Message>,
    ) {
        table.notes.extend(self.note(selected));
        table.names.push((self.noun, selected.to_owned()));
        let mut bytes = 0;
        for name in self.names.iter().filter(|name| *name != selected) {
            let Ok(sample) = sample(name) else { continue };
            bytes +=
                sample.text.len() + size_of_val(sample.ends.as_slice()) + size_of_val(sample.rows.as_slice());
            if bytes > table.limits.text {
                break;
            }
            table.others.push(Part { noun: self.noun, name: name.clone(), fits: fit(&sample) > 1, sample });
        }
    }

    fn note(&self, selected: &str) -> Option<Message> {
        let (noun, others) = (self.noun, self.list_without(selected));
        (self.names.len() > 1).then(|| {
            message!(
                one_part_read(name = excerpt(selected), others),
                "only the {noun} {name:?} is read, not: {others}"
            )
        })
    }

    fn list_without(&self, omitted: &str) -> String {
        let names = self.names.iter().filter(|name| *name != omitted).map(|name| excerpt(name));
        names.collect::<Vec<_>>().join(", ")
    }
}
