//! Reads XLSX workbooks cell by cell, so that a sparse sheet needs no memory for its empty cells.

use std::borrow::Cow;
use std::io::Cursor;

use calamine::{DataRef, Reader as _, SheetType, SheetVisible, Style, Xlsx};

use super::{Parts, Reader, SAMPLE_ROWS, Table};

/// The most visible sheets in a workbook.
const SHEETS_MAX: usize = 100;

type Workbook<'a> = Xlsx<Cursor<&'a [u8]>>;

impl Reader<'_> {
    pub(super) fn read_workbook(&mut self, bytes: &[u8], rows_max: usize) -> Result<Table, String> {
        self.check_unpacked_size(bytes)?;
        let mut workbook = Xlsx::new(Cursor::new(bytes)).map_err(unreadable)?;
        let visible = workbook.sheets_metadata().iter();
        let visible = visible
            .filter(|sheet| sheet.visible == SheetVisible::Visible && sheet.typ == SheetType::WorkSheet);
        let sheets = Parts { noun: "sheet", names: visible.map(|sheet| sheet.name.clone()).collect() };
        if sheets.names.len() > SHEETS_MAX {
            return Err(format!("the workbook exceeds the limit of {SHEETS_MAX} sheets"));
        }
        let fits = |name: &str| Ok((self.fit)(&read_sheet(&mut workbook, name, SAMPLE_ROWS)?) > 0);
        let name = sheets.select(self.mapping, fits)?;
        let mut table = read_sheet(&mut workbook, name, rows_max)?;
        table.notes.extend(sheets.note(name));
        Ok(table)
    }
}

fn unreadable(error: calamine::XlsxError) -> String {
    format!("cannot read the workbook; save it again as XLSX or CSV: {error}")
}

fn read_sheet(workbook: &mut Workbook<'_>, name: &str, rows_max: usize) -> Result<Table, String> {
    let mut cells = workbook.worksheet_cells_reader(name).map_err(unreadable)?;
    let (mut table, mut line) = (Table::default(), 1);
    let index = |number: u32| usize::try_from(number).unwrap_or(usize::MAX);
    let currencies: Vec<Option<String>> = cells.styles().iter().map(currency).collect();
    while let Some((cell, style)) = cells.next_cell_with_style_id().map_err(unreadable)? {
        let (row, column) = cell.get_position();
        if index(row).saturating_add(1) != line {
            table.finish_row(line, None)?;
            line = index(row).saturating_add(1);
        }
        if table.rows.len() >= rows_max {
            break;
        }
        let shown = match (cell.get_value(), currencies.get(style)) {
            (value @ (DataRef::Float(_) | DataRef::Int(_)), Some(Some(sign))) => {
                format!("{} {sign}", text(value)).into()
            }
            (value, _) => text(value),
        };
        table.push_cell(index(column), &shown)?;
    }
    table.finish_row(line, None).map(|()| table)
}

/// The currency that a cell's format shows, as in `0.00 [$€-407]` or `"$"0.00`. The built-in formats are written with
/// `$` but show the reader's own currency, so they name none.
fn currency(style: &Style) -> Option<String> {
    const FIRST_CUSTOM_FORMAT: u32 = 164;
    let format = style.number_format.as_ref()?;
    let sign = match format.format_code.split_once("[$") {
        Some((_, rest)) => rest.split(['-', ']']).next()?.trim(),
        None => format.format_code.matches(['$', '€', '£', '¥', '₹', '¢']).next()?,
    };
    let is_built_in = sign == "$" && format.format_id.is_some_and(|id| id < FIRST_CUSTOM_FORMAT);
    (!sign.is_empty() && !is_built_in).then(|| sign.to_owned())
}

fn text<'a>(value: &'a DataRef<'_>) -> Cow<'a, str> {
    match value {
        DataRef::Empty => "".into(),
        DataRef::SharedString(text) => (*text).into(),
        DataRef::String(text) | DataRef::DateTimeIso(text) | DataRef::DurationIso(text) => text.into(),
        DataRef::Int(number) => number.to_string().into(),
        // Spreadsheets show 15 significant digits. Further digits are the error of binary fractions.
        DataRef::Float(number) => format!("{number:.14e}").parse().unwrap_or(*number).to_string().into(),
        DataRef::Bool(value) => value.to_string().into(),
        DataRef::Error(error) => error.to_string().into(),
        DataRef::DateTime(time) => match time.to_ymd_hms_milli() {
            (.., hour, minute, second, _) if time.as_f64() < 1.0 => {
                format!("{hour:02}:{minute:02}:{second:02}")
            }
            (year, month, day, 0, 0, 0, _) => format!("{year}-{month:02}-{day:02}"),
            (year, month, day, hour, minute, second, _) => {
                format!("{year}-{month:02}-{day:02} {hour:02}:{minute:02}:{second:02}")
            }
        }
        .into(),
    }
}
