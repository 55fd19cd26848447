//! The JSON type that shows how an import understood a column.

use serde::{Deserialize, Serialize};
use tandem_sheets::ColumnReport;
use utoipa::ToSchema;

/// How an import understood one column of a file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ImportColumnView {
    /// Number. The column's position, starting at 1. A mapping can use it in place of the header. Example: `2`.
    pub number: usize,
    /// Header. The column's header. Empty if it has none. Example: `"Dial code"`.
    pub header: String,
    /// Field. The field that the column was read as. `null` if it was not read. Example: `"prefix"`.
    pub field: Option<String>,
    /// First value. The first value in the column. Example: `"4420"`.
    pub first_value: String,
}

impl ImportColumnView {
    pub fn of(column: ColumnReport) -> ImportColumnView {
        let ColumnReport { number, header, field, example } = column;
        ImportColumnView { number, header, field: field.map(str::to_owned), first_value: example }
    }
}
