//! Helpers for CSV imports: byte order marks, delimiter detection and the error type.

/// Why a CSV file was rejected: one message for the whole file, or one for each invalid row.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct CsvError(pub(crate) Vec<String>);

impl From<String> for CsvError {
    fn from(why: String) -> CsvError {
        CsvError(vec![why])
    }
}

impl std::fmt::Display for CsvError {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.write_str(&self.0.join("; "))
    }
}

/// Strips a UTF-8 byte order mark, and rejects UTF-16.
pub(crate) fn strip_bom(text: &[u8]) -> Result<&[u8], String> {
    match text {
        [0xff, 0xfe, ..] | [0xfe, 0xff, ..] => Err("the file is UTF-16; save it as CSV in UTF-8".to_owned()),
        _ => Ok(text.strip_prefix("\u{feff}".as_bytes()).unwrap_or(text)),
    }
}

/// Detects the delimiter: the candidate that is most frequent in the first non-empty line.
pub(crate) fn delimiter(text: &[u8]) -> u8 {
    let first =
        text.split(|byte| *byte == b'\n').find(|line| !line.trim_ascii().is_empty()).unwrap_or_default();
    let count = |delimiter: &u8| first.iter().filter(|byte| *byte == delimiter).count();
    b"|\t;,".iter().copied().max_by_key(count).unwrap_or(b',')
}
