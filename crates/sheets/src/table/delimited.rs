//! Reads CSV, and detects its separator.

use std::collections::BTreeMap;
use std::io::Read as _;

use csv::{ReaderBuilder, StringRecord};

use tandem_state::{Message, message};

use super::{Limits, SAMPLE_ROWS, Table};
use crate::errors::Examples;

/// The usual separators. The last one wins a tie, because a comma may also be a decimal mark.
const SEPARATORS: [u8; 4] = *b",|;\t";
/// Separators that count only if they yield a header, because they also occur inside values.
const RARE_SEPARATORS: [u8; 4] = *b" :^~";

pub(super) fn read(
    text: &str,
    fit: &dyn Fn(&Table) -> usize,
    limits: Limits,
    rows_max: usize,
) -> Result<Table, Message> {
    match declared_separator(text) {
        Some((separator, rest)) => parse(rest, separator, limits, rows_max),
        None => parse(text, detect_separator(text, fit, limits), limits, rows_max),
    }
}

/// Excel's first line `sep=;`. The rest keeps that line's end, so that line numbers stay right.
fn declared_separator(text: &str) -> Option<(u8, &str)> {
    let declared = text.trim_start_matches('"').strip_prefix("sep=")?;
    let separator = declared.bytes().next().filter(u8::is_ascii)?;
    Some((separator, declared.get(declared.find(['\r', '\n'])?..)?))
}

/// The separator that yields the best header, and then the most rows of equal width.
fn detect_separator(text: &str, fit: &dyn Fn(&Table) -> usize, limits: Limits) -> u8 {
    let scored = |separator: u8| {
        let mut sample = Table::new(limits);
        // The rows before a fault are a valid sample. Reading the whole file reports the fault.
        let _ = parse_into(&mut sample, text, separator, SAMPLE_ROWS);
        let regularity = regularity(&sample);
        ((fit(&sample), regularity, regularity.0 == 0 && separator == b','), separator)
    };
    let best = |separators: [u8; 4]| separators.map(scored).into_iter().max_by_key(|(score, _)| *score);
    match best(SEPARATORS) {
        // The words of a header such as `Dst Code,Dst Code Name,Rate` can be known ones.
        Some(((0, (regular, _), _), usual)) => best(RARE_SEPARATORS)
            .filter(|((fit, (rows, _), _), _)| *fit > 1 && *rows > regular)
            .map_or(usual, |(_, rare)| rare),
        usual => usual.map_or(b',', |(_, separator)| separator),
    }
}

/// How many rows have the most common number of fields above one, and that number.
fn regularity(sample: &Table) -> (usize, usize) {
    let mut counts = BTreeMap::<usize, usize>::new();
    for fields in sample.rows().filter_map(|row| row.fields()).filter(|fields| *fields > 1) {
        *counts.entry(fields).or_default() += 1;
    }
    counts.into_iter().map(|(fields, rows)| (rows, fields)).max().unwrap_or_default()
}

fn parse(text: &str, separator: u8, limits: Limits, rows_max: usize) -> Result<Table, Message> {
    let mut table = Table::new(limits);
    parse_into(&mut table, text, separator, rows_max).map(|()| table)
}

fn parse_into(table: &mut Table, text: &str, separator: u8, rows_max: usize) -> Result<(), Message> {
    // The reader keeps eight bytes for each separator of a record, so it gets only so much text for each.
    let record_max = u64::try_from(table.limits.record).unwrap_or(u64::MAX);
    let mut reader = ReaderBuilder::new()
        .delimiter(separator)
        .has_headers(false)
        .flexible(true)
        .from_reader(text.as_bytes().take(record_max));
    let (mut record, mut start, mut line) = (StringRecord::new(), 0, 1);
    // The number of fields in the last record that needed no repair.
    let (mut usual, mut repaired) = (0, Examples::default());
    let line_end = if text.contains('\n') { '\n' } else { '\r' };
    while table.rows.len() < rows_max
        && reader.read_record(&mut record).map_err(|error| format!("invalid CSV: {error}"))?
    {
        let end = usize::try_from(reader.position().byte()).unwrap_or(usize::MAX);
        let raw = text.get(start..end).unwrap_or_default();
        let source = raw.trim_start_matches(['\r', '\n']);
        let first_line = line + raw.chars().take(raw.len() - source.len()).filter(|c| *c == line_end).count();
        if reader.get_ref().limit() == 0 {
            return Err(format!(
                "line {first_line}: the row exceeds the limit of {} KiB, or a quote is not closed",
                record_max >> 10
            )
            .into());
        }
        reader.get_mut().set_limit(record_max);
        if record.as_slice().contains(line_end) && swallows_rows(source, &record, separator) {
            return Err(format!(
                "line {first_line}: a quote is not closed, so the field would include the following rows"
            )
            .into());
        }
        if let Some(inner) = unwrapped(source, &record, (separator, usual)) {
            record = inner;
        }
        match rejoined(&record, usual).filter(|_| separator == b',') {
            Some(whole) => {
                repaired.add(|| first_line.to_string());
                record = whole;
            }
            None => usual = record.len(),
        }
        record.iter().enumerate().try_for_each(|(column, cell)| table.push_cell(column, cell))?;
        table.finish_row(first_line, Some(record.len()))?;
        (start, line) = (end, line + raw.matches(line_end).count());
    }
    table.notes.extend(
        repaired.after(message!(commas_kept, "a comma before a space is read as text in these lines")),
    );
    Ok(())
}

/// The fields of a line that a spreadsheet has saved as one quoted cell, because it expected another separator.
fn unwrapped(source: &str, record: &StringRecord, (separator, usual): (u8, usize)) -> Option<StringRecord> {
    let line = record.get(0).filter(|_| record.len() == 1 && source.starts_with('"'))?;
    // A reader takes long to set up, and a list with one column has many such lines.
    line.matches(char::from(separator)).nth(1)?;
    let mut reader =
        ReaderBuilder::new().delimiter(separator).has_headers(false).from_reader(line.as_bytes());
    let inner =
        reader.records().next()?.ok().filter(|_| SEPARATORS.contains(&separator) && !line.contains('\n'))?;
    // A title can have commas too.
    let is_row =
        if usual > 1 { inner.len() == usual } else { !inner.iter().any(|field| field.starts_with(' ')) };
    (is_row && inner.len() > 2).then_some(inner)
}

/// Repairs a record that has too many fields because of unquoted text such as `Lee, Ann`.
fn rejoined(record: &StringRecord, usual: usize) -> Option<StringRecord> {
    if record.len() <= usual || usual < 2 || !crate::cells::has_digit(record.as_slice()) {
        return None;
    }
    let mut fields: Vec<String> = Vec::new();
    for field in record {
        let is_prose = |text: &str| text.contains(char::is_alphabetic);
        match fields.last_mut() {
            Some(last) if field.starts_with(' ') && is_prose(last) && is_prose(field) => {
                *last += &format!(",{field}")
            }
            _ if field.starts_with(' ') && !field.trim().is_empty() => return None,
            _ => fields.push(field.to_owned()),
        }
    }
    (fields.len() == usual).then(|| fields.into())
}

/// Whether a record of several lines results from a stray quote rather than from a line break in a cell.
fn swallows_rows(source: &str, record: &StringRecord, separator: u8) -> bool {
    let separator = char::from(separator);
    let is_row = |line: &str| {
        let is_number = |cell: &str| cell.starts_with(|c: char| c.is_ascii_digit());
        let is_list = line.chars().all(|c| c.is_ascii_digit() || c == ' ' || c == separator);
        !is_list
            && line.split(separator).count() >= record.len().max(2)
            && line.split(separator).any(is_number)
    };
    record.iter().filter(|cell| cell.contains(['\r', '\n'])).any(|cell| {
        let quoted = format!("\"{}\"", cell.replace('"', "\"\""));
        !source.contains(&quoted) || cell.split(['\r', '\n']).skip(1).any(is_row)
    })
}
