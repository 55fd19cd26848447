//! Writes JSON values as CSV (RFC 4180).

use serde_json::Value;
use tandem_state::escape::{escape_controls, escape_formula};

/// The header line.
pub fn header(columns: &[impl AsRef<str>]) -> String {
    let names: Vec<Value> = columns.iter().map(|name| name.as_ref().into()).collect();
    line(names.iter().map(Some))
}

/// One line. A missing value gives an empty field.
pub fn line<'a>(values: impl Iterator<Item = Option<&'a Value>>) -> String {
    values.map(field).collect::<Vec<_>>().join(",") + "\r\n"
}

/// The value at a dotted path, such as `quality.mos_x100`.
pub fn at_path<'a>(item: &'a Value, path: &str) -> Option<&'a Value> {
    path.split('.').try_fold(item, |value, name| value.get(name))
}

/// Formats a value as a CSV field (RFC 4180), always on one line. Text that a spreadsheet would run as a formula is
/// escaped (CSV injection).
fn field(value: Option<&Value>) -> String {
    let text = match value {
        None | Some(Value::Null) => String::new(),
        Some(Value::String(text)) => escape_controls(text),
        Some(other) => other.to_string(),
    };
    let text = escape_formula(&text);
    if text.contains(['"', ',']) { format!("\"{}\"", text.replace('"', "\"\"")) } else { text }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_are_quoted_and_formulas_are_escaped() {
        let of = |text: &str| field(Some(&text.into()));
        assert_eq!(of("Doe, \"John\""), "\"Doe, \"\"John\"\"\"");
        assert_eq!(of("=cmd()"), "'=cmd()");
        assert_eq!(of("0\r\nforged,row"), "\"0\\r\\nforged,row\"");
        assert_eq!(of("+442075866660"), "+442075866660");
        assert_eq!(field(None), "");
    }
}
