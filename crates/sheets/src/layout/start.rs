//! Finds the header of a table by its shape, where its words are unknown.

use crate::table::{Row, SAMPLE_ROWS, Table};

/// The header's index, if there is one, and that of the first row after the titles and the header.
pub(crate) fn by_shape(table: &Table, is_data: fn(&str) -> bool) -> (Option<usize>, usize) {
    if let Some(header) = widest_header(table, is_data) {
        return (Some(header), header + 1);
    }
    let is_data = |row: Row<'_>| !is_label(row) && row.cells().any(is_data);
    let first = table.rows().take(SAMPLE_ROWS).position(is_data).unwrap_or(1);
    let width = table.row(first).map_or(0, |row| row.filled_cells().count());
    let is_header = |at: &usize| table.row(*at).is_some_and(|row| row.filled_cells().count() >= width);
    // Notes can stand between the header and the first row.
    let is_wide = |row: Row<'_>| !is_label(row) && row.filled_cells().count() >= width.max(3);
    let above_notes = || (0..first).rfind(|at| table.row(*at).is_some_and(is_wide));
    let header = first.checked_sub(1).filter(is_header).or_else(above_notes);
    (header, header.map_or(first, |at| at + 1))
}

/// The last row of words that is wider than all rows above it, and that data of its width follows. The titles can have
/// dates and amounts too.
pub(super) fn widest_header(table: &Table, is_data: fn(&str) -> bool) -> Option<usize> {
    let (mut header, mut widest) = (None, 2);
    for (at, (row, next)) in table.rows().zip(table.rows().skip(1)).take(SAMPLE_ROWS).enumerate() {
        let filled = row.filled_cells().count();
        let is_words =
            !row.cells().any(|cell| is_data(cell) || (is_value(cell) && !cell.contains(char::is_alphabetic)));
        let heads = next.cells().any(is_data) && next.width() <= row.fields().unwrap_or(row.width()) + 1;
        header = if filled > widest && is_words && heads { Some(at) } else { header };
        widest = widest.max(filled);
    }
    header
}

/// Whether a cell looks like a number, a code or an address rather than like prose.
pub(super) fn is_value(cell: &str) -> bool {
    let is_prose = || {
        cell.contains(' ') && cell.chars().filter(|c| c.is_alphabetic() && !c.is_ascii_hexdigit()).count() > 3
    };
    cell.bytes().any(|byte| byte.is_ascii_digit()) && !is_prose()
}

/// Whether a row is like `Currency:,GBP` or `Total,250`.
pub(super) fn is_label(row: Row<'_>) -> bool {
    let first = row.filled_cells().next().unwrap_or_default();
    let is_total = first.split(' ').next().is_some_and(|word| word.eq_ignore_ascii_case("total"));
    first.ends_with(':') || (is_total && row.filled_cells().count() <= 2)
}
