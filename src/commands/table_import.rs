//! The upload and the column report of the commands that import a table.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use anyhow::Context;
use serde::de::DeserializeOwned;
use tandem_api::views::ImportColumnView;
use tandem_sheets::{BYTES_MAX, too_large};

use crate::client::Client;
use crate::failure::refused;
use crate::output::{escape_controls, table};

/// Uploads a table. Every error names the file.
pub(super) async fn upload<T: DeserializeOwned>(
    client: &Client,
    path: &str,
    query: &[(&str, &str)],
    file: &Path,
) -> anyhow::Result<T> {
    let name = || file.display().to_string();
    client.post_file(path, query, read(file).with_context(name)?).await.with_context(name)
}

/// Reads a file within the size limit. A pipe has no size, so the read itself is limited too.
fn read(path: &Path) -> anyhow::Result<Vec<u8>> {
    let (file, limit, mut bytes) = (File::open(path)?, u64::try_from(BYTES_MAX)?, Vec::new());
    if file.metadata()?.len() > limit || file.take(limit + 1).read_to_end(&mut bytes)? > BYTES_MAX {
        return Err(refused(too_large(), ""));
    }
    Ok(bytes)
}

/// A table of how each column was understood, and an empty line.
pub(super) fn format_columns(columns: &[ImportColumnView]) -> String {
    let row = |ImportColumnView { number, header, field, first_value }| {
        let field = Option::unwrap_or_else(field, || "(not read)".to_owned());
        [number.to_string(), escape_controls(&header), field, escape_controls(&first_value)]
    };
    table(["COLUMN", "HEADER", "READ AS", "FIRST VALUE"], columns.iter().cloned().map(row)) + "\n"
}

pub(super) fn format_notes(notes: &[String]) -> String {
    notes.iter().map(|note| format!("note: {}\n", escape_controls(note))).collect()
}

/// The line that names the columns that were not read, if there are any.
pub(super) fn format_ignored(columns: &[ImportColumnView]) -> String {
    let name = |column: &ImportColumnView| match column.header.as_str() {
        "" => column.number.to_string(),
        header => escape_controls(header),
    };
    let ignored: Vec<String> = columns.iter().filter(|column| column.field.is_none()).map(name).collect();
    if ignored.is_empty() { String::new() } else { format!("ignored columns: {}\n", ignored.join(", ")) }
}
