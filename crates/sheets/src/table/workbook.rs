//! Reads XLSX workbooks (ECMA-376) cell by cell, so that a sparse sheet needs no memory for its empty cells. Decision
//! 0050 says why no spreadsheet library does this.

mod marks;
mod styles;
mod xml;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

use tandem_state::Message;

use self::marks::Marks;
use self::styles::{Format, Style};
use self::xml::{CellText, Node, unreadable};
use super::archive::{self, Archive};
use super::{Limits, Parts, Reader, SAMPLE_ROWS, Table};

/// The most visible sheets in a workbook.
const SHEETS_MAX: usize = 100;

impl Reader<'_> {
    pub(super) fn read_workbook(&mut self, bytes: &[u8], rows_max: usize) -> Result<Table, Message> {
        self.check_unpacked_size(bytes)?;
        let mut workbook = Workbook::open(bytes, self.limits)?;
        let sheets =
            Parts { noun: "sheet", names: workbook.sheets.iter().map(|(name, _)| name.clone()).collect() };
        let fits = |name: &str| Ok((self.fit)(&workbook.read_sheet(name, SAMPLE_ROWS)?.0) > 0);
        let name = sheets.select(self.mapping, fits)?;
        let (mut table, marks) = workbook.read_sheet(name, rows_max)?;
        marks.apply(&mut table, self.mapping.get("struck"))?;
        sheets.describe(name, &mut table, self.fit, |name| Ok(workbook.read_sheet(name, SAMPLE_ROWS)?.0));
        Ok(table)
    }
}

struct Workbook<'a> {
    archive: Archive<'a>,
    /// The name and the part of each visible worksheet.
    sheets: Vec<(String, String)>,
    values: Values,
    limits: Limits,
}

/// The tables that a cell's stored value refers to.
struct Values {
    /// The shared strings in one buffer, and where each ends.
    strings: (String, Vec<usize>),
    styles: Vec<Style>,
    is_1904: bool,
}

/// The cell that is being read.
#[derive(Default)]
struct Cell {
    column: usize,
    /// The `t` attribute; empty for a number.
    kind: String,
    style: usize,
}

impl<'a> Workbook<'a> {
    fn open(bytes: &'a [u8], limits: Limits) -> Result<Workbook<'a>, Message> {
        let mut archive = archive::open(bytes)?;
        let mut parts = worksheet_parts(&mut archive)?;
        let (mut sheets, mut is_1904) = (Vec::new(), false);
        xml::read(&mut archive, "xl/workbook.xml", |node| match node {
            Node::Open("sheet", sheet) if sheet.get("state").is_none_or(|state| state == "visible") => {
                sheets.extend(sheet.get("name").zip(sheet.get("id").and_then(|id| parts.remove(&id))));
            }
            Node::Open("workbookPr", properties) => {
                is_1904 |= properties.is_set("date1904");
            }
            _ => {}
        })?;
        check_sheets(&sheets)?;
        let values =
            Values { strings: shared_strings(&mut archive)?, styles: styles::read(&mut archive)?, is_1904 };
        Ok(Workbook { archive, sheets, values, limits })
    }

    fn read_sheet(&mut self, name: &str, rows_max: usize) -> Result<(Table, Marks), Message> {
        let part = self.sheets.iter().find(|(other, _)| other == name).map_or("", |(_, part)| part);
        let (mut table, mut text) = (Table::new(self.limits), CellText::default());
        // A row or a cell without a reference follows the previous one.
        let (mut line, mut next_column, mut cell) = (0_usize, 0, Cell::default());
        let (mut marks, mut is_hidden, mut is_struck) = (Marks::default(), false, false);
        let exists = xml::scan(&mut self.archive, part, |node| {
            text.follow(&node);
            match node {
                Node::Open("row", _) if table.rows.len() >= rows_max => return Ok(ControlFlow::Break(())),
                Node::Open("row", row) => {
                    (line, next_column) = (row.number("r").unwrap_or(line.saturating_add(1)), 0);
                    (is_hidden, is_struck) = (row.is_set("hidden"), false);
                }
                Node::Open("col", columns) => marks.see_columns(&columns),
                Node::Close("row") if table.ends.len() > table.finished => {
                    marks.see_row(line, is_hidden, is_struck);
                    table.finish_row(line, None)?;
                }
                Node::Open("c", attributes) => {
                    let column = attributes.get("r").and_then(|at| column_of(&at)).unwrap_or(next_column);
                    let (kind, style) = (attributes.get("t").unwrap_or_default(), attributes.number("s"));
                    (cell, next_column) =
                        (Cell { column, kind, style: style.unwrap_or(0) }, column.saturating_add(1));
                }
                Node::Close("c") => is_struck |= self.values.push(&mut table, line, &cell, text.take())?,
                _ => {}
            }
            Ok(ControlFlow::Continue(()))
        })?;
        if exists {
            Ok((table, marks))
        } else {
            Err(unreadable(format_args!("the sheet {name} is missing")).into())
        }
    }
}

impl Values {
    /// Adds a cell to the table, and tells whether it has struck-out text.
    fn push(&self, table: &mut Table, line: usize, cell: &Cell, stored: String) -> Result<bool, Message> {
        let (style, shown) = (self.styles.get(cell.style), self.show(cell, stored)?);
        table.push_cell(cell.column, &shown)?;
        if style.is_some_and(|style| style.format == Format::Grouped)
            && ["", "n"].contains(&cell.kind.as_str())
            && let Some(list) = styles::as_list(&shown)
        {
            table.grouped.entry(cell.column).or_insert((line, list));
        }
        Ok(style.is_some_and(|style| style.is_struck) && !shown.trim().is_empty())
    }

    fn show(&self, cell: &Cell, stored: String) -> Result<String, Message> {
        Ok(match cell.kind.as_str() {
            _ if stored.is_empty() => stored,
            "s" => self.string(&stored).ok_or_else(|| unreadable("a cell's text is missing"))?.to_owned(),
            "b" => (stored != "0").to_string(),
            "" | "n" => match stored.trim().parse() {
                Ok(number) => self
                    .styles
                    .get(cell.style)
                    .map_or(&Format::Plain, |style| &style.format)
                    .show(number, self.is_1904),
                Err(_) => stored,
            },
            _ => stored,
        })
    }

    fn string(&self, index: &str) -> Option<&str> {
        let ((text, ends), index) = (&self.strings, index.trim().parse::<usize>().ok()?);
        let start = index.checked_sub(1).map_or(Some(&0), |before| ends.get(before))?;
        text.get(*start..*ends.get(index)?)
    }
}

/// Each sheet needs a name and a part of its own, or one large part would be read once for each.
fn check_sheets(sheets: &[(String, String)]) -> Result<(), Message> {
    let names: BTreeSet<_> = sheets.iter().map(|(name, _)| name).collect();
    let parts: BTreeSet<_> = sheets.iter().map(|(_, part)| part.to_ascii_lowercase()).collect();
    match sheets.len() {
        0 => Err(unreadable("it has no visible worksheet").into()),
        count if count > SHEETS_MAX => {
            Err(format!("the workbook exceeds the limit of {SHEETS_MAX} sheets").into())
        }
        count if count > names.len().min(parts.len()) => Err(unreadable("it lists a sheet twice").into()),
        _ => Ok(()),
    }
}

/// The part of each worksheet, by the ID of its relationship.
fn worksheet_parts(archive: &mut Archive<'_>) -> Result<BTreeMap<String, String>, Message> {
    let mut parts = BTreeMap::new();
    xml::read(archive, "xl/_rels/workbook.xml.rels", |node| {
        if let Node::Open("Relationship", link) = node
            && link.get("Type").is_some_and(|kind| kind.ends_with("/worksheet"))
        {
            let part = |target: String| {
                target.strip_prefix('/').map_or_else(|| format!("xl/{target}"), str::to_owned)
            };
            parts.extend(link.get("Id").zip(link.get("Target").map(part)));
        }
    })?;
    Ok(parts)
}

fn shared_strings(archive: &mut Archive<'_>) -> Result<(String, Vec<usize>), Message> {
    let (mut strings, mut ends, mut text) = (String::new(), Vec::new(), CellText::default());
    xml::read(archive, "xl/sharedStrings.xml", |node| {
        text.follow(&node);
        if matches!(node, Node::Close("si")) {
            // Blanks count towards no limit of the table, so each cell could copy any number of them.
            strings.push_str(text.take().trim());
            ends.push(strings.len());
        }
    })?;
    Ok((strings, ends))
}

/// The column index of a reference such as `AB12`.
fn column_of(reference: &str) -> Option<usize> {
    let mut letters = reference.bytes().take_while(u8::is_ascii_alphabetic);
    let add = |sum: usize, letter: u8| {
        sum.checked_mul(26)?.checked_add(usize::from(letter.to_ascii_uppercase() - b'@'))
    };
    letters.try_fold(0, add)?.checked_sub(1)
}
