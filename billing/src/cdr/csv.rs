//! CDRs as CSV (RFC 4180).

use serde_json::Value;
use tandem_state::escape::{escape_controls, escape_formula};

use super::CdrView;

/// A header and one line per CDR. The columns follow the JSON fields, with those of `quality` last.
pub fn layout(cdrs: &[CdrView]) -> serde_json::Result<String> {
    const QUALITY: [&str; 6] =
        ["mos_x100", "loss_ppm", "jitter_us", "longest_gap_ms", "caller_packets", "callee_packets"];
    const COLUMNS: [&str; 22] = [
        "id",
        "interaction",
        "call",
        "attempt",
        "tenant",
        "direction",
        "from",
        "from_name",
        "to",
        "to_name",
        "start",
        "answer",
        "end",
        "duration_s",
        "billed_s",
        "cost",
        "currency",
        "status",
        "cause",
        "trunk",
        "node",
        "epoch",
    ];
    let mut text = [&COLUMNS[..], &QUALITY[..]].concat().join(",") + "\r\n";
    for cdr in cdrs {
        let cdr = serde_json::to_value(cdr)?;
        let outer = COLUMNS.iter().map(|name| cdr.get(name));
        let inner = QUALITY.iter().map(|name| cdr.get("quality").and_then(|quality| quality.get(name)));
        let fields: Vec<String> = outer.chain(inner).map(field).collect();
        text += &(fields.join(",") + "\r\n");
    }
    Ok(text)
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
    use crate::cdr::classic;

    #[test]
    fn fields_are_quoted_and_formulas_are_escaped() {
        let of = |text: &str| field(Some(&text.into()));
        assert_eq!(of("Doe, \"John\""), "\"Doe, \"\"John\"\"\"");
        assert_eq!(of("=cmd()"), "'=cmd()");
        assert_eq!(of("0\r\nforged,row"), "\"0\\r\\nforged,row\"");
        assert_eq!(of("+442075866660"), "+442075866660");
        assert_eq!(field(None), "");
    }

    #[test]
    fn csv_has_a_column_for_every_json_field() {
        let text = layout(&[classic::tests::cdr()]).unwrap();
        let mut lines = text.lines();
        let (head, row) = (lines.next().unwrap(), lines.next().unwrap());
        assert_eq!(head.split(',').count(), row.split(',').count());
        assert!(row.contains(",101,John Doe,102,,2014-09-21T12:16:22.000Z,"), "{row}");
    }
}
