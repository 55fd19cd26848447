//! The rows of a database dump, of a CSV file or of a JSON export, read by column name.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::str::FromStr;

use crate::error::{Error, Result};
use crate::model::is_on;
use crate::report::{Item, Report};

/// The words with which the report marks a lost restriction.
pub const LOST: &str = "A restriction is lost";
/// The settings that keep somebody from registering or calling.
const RESTRICTIONS: [&str; 6] =
    ["cidr", "auth_acl", "ivr_menu_pin_number", "call_flow_pin_number", "allowlanonly", "pinprotect"];

/// The position of each column by its lower-case name, shared by the rows of a table.
#[derive(Debug, Clone, Default)]
pub struct Columns(Rc<BTreeMap<String, usize>>);

impl Columns {
    pub fn new<'a>(names: impl IntoIterator<Item = &'a str>) -> Columns {
        Columns(Rc::new(names.into_iter().map(|name| name.trim().to_ascii_lowercase()).zip(0..).collect()))
    }

    pub fn has(&self, name: &str) -> bool {
        self.0.contains_key(name)
    }
}

/// A row, with its entry in the report.
#[derive(Debug)]
pub struct Row {
    pub item: Item,
    columns: Columns,
    /// All values in one allocation, because a large dump has millions.
    text: Box<str>,
    ends: Box<[u32]>,
}

impl Row {
    /// `source` says where the row is, such as `dump.sql:120`. NULL is an empty value.
    pub fn new(report: &Report, table: &str, source: String, columns: &Columns, values: &[String]) -> Row {
        Row { item: report.add(table, source), ..Row::part(columns, values) }
    }

    /// A row that the report covers with the object that it is a line of.
    pub(crate) fn part(columns: &Columns, values: &[String]) -> Row {
        let ends = values.iter().scan(0_u32, |end, value| {
            *end = end.checked_add(u32::try_from(value.len()).ok()?)?;
            Some(*end)
        });
        let (item, columns) = (Item::default(), columns.clone());
        Row { item, columns, text: values.concat().into(), ends: ends.collect() }
    }

    /// The value of the column with this lower-case name. Empty if it is NULL, or the table has no such column.
    pub fn get(&self, column: &str) -> &str {
        let end = |index: usize| usize::try_from(*self.ends.get(index)?).ok();
        let value = |index: &usize| self.text.get(index.checked_sub(1).map_or(Some(0), end)?..end(*index)?);
        self.columns.0.get(column).and_then(value).unwrap_or_default()
    }

    pub fn text(&self, column: &str) -> String {
        self.get(column).trim().to_owned()
    }

    /// The first of these columns that has a value, for a column whose name differs between versions.
    pub fn first(&self, columns: &[&str]) -> &str {
        columns
            .iter()
            .map(|column| self.get(column).trim())
            .find(|value| !value.is_empty())
            .unwrap_or_default()
    }

    pub fn is_on(&self, column: &str) -> bool {
        is_on(self.get(column))
    }

    pub fn number<T: FromStr>(&self, column: &str) -> Option<T> {
        self.get(column).trim().parse().ok()
    }

    /// All values without separators, to sort rows by.
    pub(crate) fn content(&self) -> &str {
        &self.text
    }

    pub fn columns(&self) -> &Columns {
        &self.columns
    }

    /// Reports those of these settings without an equivalent that are in use: neither empty nor switched off.
    pub fn report_unused(&self, report: &Report, columns: &[&str]) {
        let is_off = |value: &str| {
            ["", "0", "f", "false", "no", "off", "none", "disabled"]
                .iter()
                .any(|off| value.eq_ignore_ascii_case(off))
        };
        let used: Vec<&str> = columns.iter().copied().filter(|one| !is_off(self.get(one).trim())).collect();
        let (restrictions, used): (Vec<&str>, Vec<&str>) =
            used.into_iter().partition(|one| RESTRICTIONS.contains(one));
        if !restrictions.is_empty() {
            report.approximate(self.item, format!("{LOST}: {}.", restrictions.join(", ")));
        }
        if !used.is_empty() {
            report.approximate(self.item, format!("These settings are not taken: {}.", used.join(", ")));
        }
    }
}

/// Reads a CSV file with a header, separated by commas, semicolons or tabs. Each row is reported as a `kind`.
pub fn csv(report: &Report, file: &str, kind: &str, text: &str) -> Result<Vec<Row>> {
    let header = text.lines().next().unwrap_or_default();
    let count = |separator: &u8| header.bytes().filter(|byte| byte == separator).count();
    let separator = [b'\t', b';', b','].into_iter().max_by_key(count).unwrap_or(b',');
    let mut reader =
        csv::ReaderBuilder::new().delimiter(separator).flexible(true).from_reader(text.as_bytes());
    let columns = Columns::new(reader.headers().map_err(|error| Error::at(file, 1, error))?);
    let width = reader.headers().map_or(0, csv::StringRecord::len);
    let (mut rows, mut line, mut counted) = (Vec::new(), 1, 0);
    let mut records = reader.records().peekable();
    while let Some(record) = records.next() {
        let record = record.map_err(|error| Error::of(file, error))?;
        // The reader's own line number is that before the empty lines and the LF of a CRLF.
        let start = record.position().and_then(|at| usize::try_from(at.byte()).ok()).unwrap_or(counted);
        let breaks = text.bytes().skip(start).take_while(|byte| b"\r\n".contains(byte)).count();
        line += text.get(counted..start + breaks).map_or(0, |passed| passed.matches('\n').count());
        counted = start + breaks;
        if record.iter().skip(width).any(|value| !value.is_empty()) {
            return Err(Error::at(
                file,
                line,
                format!("has {} values, but the header has {width}", record.len()),
            ));
        }
        if record.len() < width && records.peek().is_none() && !text.ends_with(['\n', '\r']) {
            return Err(Error::at(file, line, "the last row is incomplete, so the file is truncated"));
        }
        let values: Vec<String> = record.iter().map(str::to_owned).collect();
        if values.iter().any(|value| !value.trim().is_empty()) {
            rows.push(Row::new(report, kind, format!("{file}:{line}"), &columns, &values));
        }
    }
    Ok(rows)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn csv_rows_are_read_by_column_name_and_reported_with_their_line() {
        let report = Report::default();
        let rows =
            csv(&report, "a.csv", "extension", "Number;Name\r\n101;\"Zoë;\r\nB\"\r\n\r\n102\r\n").unwrap();
        assert_eq!((rows[0].get("name"), rows[0].number("number")), ("Zoë;\r\nB", Some(101)));
        assert_eq!((rows[1].get("name"), rows[1].get("other")), ("", ""));
        let sources: Vec<String> = report.objects(None).into_iter().map(|one| one.source).collect();
        assert_eq!(sources, ["a.csv:2", "a.csv:5"]);
        assert!(csv(&report, "a.csv", "row", "a,b,c\n1,2").unwrap_err().why.ends_with("truncated"));
        let error = csv(&report, "a.csv", "extension", "a,b\n1,2\n1,2,3\n").unwrap_err();
        assert_eq!(error.to_string(), "a.csv:3: has 3 values, but the header has 2");
    }
}
