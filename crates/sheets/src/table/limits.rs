//! How much memory a table may take. A compressed file can expand a thousandfold, and a row of two bytes takes forty.

use tandem_state::Message;

use super::{BYTES_MAX, ROWS_MAX};

const MIB: usize = 1 << 20;

/// The limits of one import.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    /// The bytes of an unpacked file that is held in memory.
    pub(super) unpacked_file: usize,
    /// The bytes that are unpacked in all. A worksheet's XML is streamed, and is several times as large as its text.
    pub(super) unpacked: usize,
    /// The bytes of the text in all cells.
    pub(super) text: usize,
    /// The bytes of one CSV record.
    pub(super) record: usize,
    pub(crate) rows: usize,
    pub(super) cells: usize,
}

impl Limits {
    /// For a carrier's rate deck or a provider's whole stock of phones.
    pub const OPERATOR: Limits = Limits {
        unpacked_file: BYTES_MAX,
        unpacked: 1024 * MIB,
        text: BYTES_MAX,
        record: 2 * BYTES_MAX,
        rows: ROWS_MAX,
        cells: 64_000_000,
    };

    /// For a tenant's file of `size` bytes. A phone book has at most 10,000 rows, each of up to 256 cells.
    pub fn of_tenant(size: usize) -> Limits {
        Limits {
            unpacked_file: 4 * MIB,
            unpacked: 12 * MIB,
            text: size.saturating_mul(3).max(4 * MIB),
            record: MIB / 2,
            rows: 30_000,
            cells: 2_600_000,
        }
    }

    pub(super) fn check_rows(&self, rows: usize) -> Result<(), Message> {
        match rows > self.rows {
            true => Err(format!("the file exceeds the limit of {} rows", self.rows).into()),
            false => Ok(()),
        }
    }
}

impl Default for Limits {
    fn default() -> Limits {
        Limits::OPERATOR
    }
}
