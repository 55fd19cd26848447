//! Reads the tables that users import: carriers' rate sheets and CDRs, dealers' lists of phones, [`people`],
//! [`contacts`], and [`bank`] statements.
//!
//! An import has three steps. `table` turns a CSV, XLSX or ZIP file into rows of text. `layout` finds the header, the
//! meaning of each column, and the title and footer lines. [`rates`] and [`phones`] then interpret the cells; start
//! reading there.

mod answer;
pub mod bank;
pub mod carrier_cdrs;
mod cells;
pub mod contacts;
mod decimal;
mod errors;
mod layout;
mod mapping;
pub mod old_cdrs;
pub mod people;
pub mod phones;
pub mod rates;
mod report;
mod table;

pub use answer::Answer;
pub use errors::{ImportError, RowErrors};
pub use mapping::Mapping;
pub use report::{ColumnReport, Report};
pub use table::{BYTES_MAX, Limits, ROWS_MAX, too_large};
