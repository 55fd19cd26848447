//! Writes JSON values as CSV (RFC 4180).

use csv::{Terminator, WriterBuilder};
use serde_json::Value;
use tandem_state::escape::{escape_controls, escape_controls_multiline, escape_formula};

/// The header line.
pub fn header(columns: &[impl AsRef<str>]) -> String {
    let names: Vec<Value> = columns.iter().map(|name| name.as_ref().into()).collect();
    line(names.iter().map(Some))
}

/// One line. A missing value gives an empty field.
pub fn line<'a>(values: impl Iterator<Item = Option<&'a Value>>) -> String {
    record(values.map(field))
}

/// The record of a list's item, from each column's name and value. A `note` keeps its line breaks, within quotes.
pub fn row<'a>(cells: impl Iterator<Item = (&'a str, Option<&'a Value>)>) -> String {
    record(cells.map(|(column, value)| match value.and_then(Value::as_str) {
        Some(text) if column == "note" => {
            escape_formula(&escape_controls_multiline(&text.replace("\r\n", "\n")))
        }
        _ => field(value),
    }))
}

fn record(fields: impl Iterator<Item = String>) -> String {
    let mut writer =
        WriterBuilder::new().terminator(Terminator::CRLF).buffer_capacity(256).from_writer(Vec::new());
    // Writing to memory cannot fail.
    let bytes = writer.write_record(fields).ok().and_then(|()| writer.into_inner().ok());
    // `csv` quotes a lone empty field.
    let line = bytes.and_then(|bytes| String::from_utf8(bytes).ok()).filter(|line| line != "\"\"\r\n");
    line.unwrap_or_else(|| "\r\n".to_owned())
}

/// The value at a dotted path, such as `quality.mos_x100`.
pub fn at_path<'a>(item: &'a Value, path: &str) -> Option<&'a Value> {
    path.split('.').try_fold(item, |value, name| value.get(name))
}

/// The text of a field, always on one line. Text that a spreadsheet would run as a formula is
/// escaped (CSV injection).
fn field(value: Option<&Value>) -> String {
    let text = match value {
        None | Some(Value::Null) => String::new(),
        Some(Value::String(text)) => escape_controls(text),
        Some(other) => other.to_string(),
    };
    escape_formula(&text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_are_quoted_and_formulas_are_escaped() {
        let of = |text: &str| line([Some(&text.into())].into_iter()).replace("\r\n", "");
        assert_eq!(of("Doe, \"John\""), "\"Doe, \"\"John\"\"\"");
        assert_eq!(of("=cmd()"), "'=cmd()");
        assert_eq!(of("0\r\nforged,row"), "\"0\\r\\nforged,row\"");
        assert_eq!(of("+442075866660"), "+442075866660");
    }

    #[test]
    fn lines_end_with_crlf_and_missing_values_are_empty() {
        let values = [Value::Null, serde_json::json!([1, 2]), "a; b".into(), "é".repeat(300).into()];
        assert_eq!(line(values.iter().map(Some)), format!(",\"[1,2]\",a; b,{}\r\n", "é".repeat(300)));
        assert_eq!(line([None, None].into_iter()), ",\r\n");
        assert_eq!(line([None].into_iter()), "\r\n");
    }

    #[test]
    fn only_a_note_keeps_its_line_breaks() {
        let text = Value::from("=a\r\nb\n\u{1b}");
        let cells = [("note", Some(&text)), ("caller", Some(&text)), ("note", None)];
        assert_eq!(row(cells.into_iter()), "\"'=a\nb\n\\u001b\",'=a\\r\\nb\\n\\u001b,\r\n");
    }
}
