//! Borderless tables. Each column is as wide as the display width of its widest cell.

use unicode_width::UnicodeWidthStr;

use super::{bold, escape_controls};

/// The spaces between two columns.
const GAP: usize = 2;

/// A table cell. Control characters are escaped, so that untrusted text cannot break the layout.
#[derive(Debug, Clone)]
pub(crate) struct Cell {
    text: String,
    bold: bool,
}

impl Cell {
    /// A cell in bold.
    pub(crate) fn bold(text: &str) -> Cell {
        Cell { text: escape_controls(text), bold: true }
    }

    /// The cell's text, padded up to the next column.
    fn padded(&self, width: usize) -> String {
        let shown = if self.bold { bold(&self.text) } else { self.text.clone() };
        shown + &" ".repeat(GAP + width.saturating_sub(self.text.width()))
    }
}

impl From<String> for Cell {
    fn from(text: String) -> Cell {
        Cell { text: escape_controls(&text), bold: false }
    }
}

/// A table headed by column names.
pub(crate) fn table<const N: usize, C: Into<Cell>>(
    head: [&str; N],
    rows: impl Iterator<Item = [C; N]>,
) -> String {
    columns(head.into_iter().collect(), rows.map(|row| row.map(Into::into).into()))
}

/// Like [`table`], for a number of columns that is known only at run time.
pub(crate) fn columns(head: Vec<&str>, rows: impl Iterator<Item = Vec<Cell>>) -> String {
    let mut widths = vec![0; head.len()];
    let head = head.into_iter().map(Cell::bold).collect();
    let rows: Vec<Vec<Cell>> = std::iter::once(head).chain(rows).collect();
    for row in &rows {
        for (width, cell) in widths.iter_mut().zip(row) {
            *width = cell.text.width().max(*width);
        }
    }
    rows.iter().map(|row| line(row, &widths)).collect()
}

fn line(row: &[Cell], widths: &[usize]) -> String {
    let cells: String = row.iter().zip(widths).map(|(cell, width)| cell.padded(*width)).collect();
    cells.trim_end_matches(' ').to_owned() + "\n"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn column_widths_follow_the_display_width() {
        let rows = [["1", "日本", ""], ["", "b", "c\nd"]].map(|row| row.map(str::to_owned));
        assert_eq!(table(["N", "NAME", "TO"], rows.into_iter()), "N  NAME  TO\n1  日本\n   b     c\\nd\n");
    }
}
