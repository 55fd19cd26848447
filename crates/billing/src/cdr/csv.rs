//! CDRs as CSV (RFC 4180).

use serde_json::Value;

use super::CdrView;
use crate::csv;

/// The columns of the `csv` layout. They never change, because programs read them by position.
pub const COLUMNS: [&str; 28] = [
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
    "mos_x100",
    "loss_ppm",
    "jitter_us",
    "longest_gap_ms",
    "caller_packets",
    "callee_packets",
];

/// A header and one line per CDR, with the columns of the `csv` layout.
pub fn layout(cdrs: &[CdrView]) -> serde_json::Result<String> {
    with_columns(cdrs, &COLUMNS)
}

/// A header and one line per CDR. A column is a JSON field, or a field of `quality`.
pub fn with_columns(cdrs: &[CdrView], columns: &[impl AsRef<str>]) -> serde_json::Result<String> {
    let mut text = csv::header(columns);
    for cdr in cdrs {
        let cdr = serde_json::to_value(cdr)?;
        text += &csv::line(columns.iter().map(|name| column(&cdr, name.as_ref())));
    }
    Ok(text)
}

/// The value of a column in a CDR's JSON.
pub fn column<'a>(cdr: &'a Value, name: &str) -> Option<&'a Value> {
    csv::at_path(cdr, name).or_else(|| cdr.get("quality")?.get(name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cdr::classic;

    #[test]
    fn each_line_has_a_field_for_every_column() {
        let text = layout(&[classic::tests::cdr()]).unwrap();
        let mut lines = text.lines();
        let (head, row) = (lines.next().unwrap(), lines.next().unwrap());
        assert_eq!(head.split(',').count(), row.split(',').count());
        assert!(row.contains(",101,John Doe,102,,2014-09-21T12:16:22.000Z,"), "{row}");
    }
}
