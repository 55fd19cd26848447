//! The text around a sheet's table: titles, headings, footers, cover sheets, and the names of the sheet and the file.

use tandem_state::{Message, message};

use super::columns::{Sheet, words};
use super::{amount, prefix};
use crate::errors::excerpt;
use crate::table::{Part, Row, Table};
use crate::{Answer, advise};

/// Starts of words in the header of a column of prices.
const PRICE_HEADERS: [&str; 9] =
    ["rate", "price", "cost", "fee", "charge", "surcharge", "tarif", "preis", "min"];

/// One line of text outside the table.
pub(super) struct Remark {
    /// How messages and `ignore` refer to it.
    pub(super) name: String,
    pub(super) text: String,
}

impl Remark {
    pub(super) fn describe(&self) -> String {
        format!("{} ({:?})", self.name, excerpt(&self.text))
    }

    pub(super) fn refusal(&self, fault: Message) -> Message {
        let question = fault.between(&format!("{} ", self.describe()), "");
        advise!(question, "; if that text does not apply, use {}", Answer::text("ignore", &self.name))
    }
}

/// The remarks that the mapping does not ignore.
pub(super) fn of(sheet: &Sheet<'_>, table: &Table) -> Vec<Remark> {
    let is_heeded = |name: &str| {
        !sheet.mapping.iter().any(|(key, value)| key == "ignore" && value.eq_ignore_ascii_case(name))
    };
    let line =
        |place: &str, row: Row<'_>| Remark { name: format!("{place}line {}", row.line()), text: row.text() };
    let mut all: Vec<Remark> = sheet.remarks.iter().map(|row| line("", *row)).collect();
    // A header that repeats on each page is examined as a header.
    all.retain(|remark| sheet.header.is_none_or(|header| header.text() != remark.text));
    let name = |(noun, name): &(&str, String)| Remark { name: format!("{noun} name"), text: name.clone() };
    all.extend(table.names.iter().map(name));
    for cover in table.others.iter().filter(|part| !has_prices(part)) {
        let place = format!("{} ", cover.name.trim());
        all.extend(cover.sample.rows().filter(|_| is_heeded(cover.name.trim())).map(|row| line(&place, row)));
    }
    all.retain(|remark| is_heeded(&remark.name));
    all
}

/// One refusal for each other sheet or file with prices, unless the mapping chooses the one to read.
pub(super) fn check_other_parts(sheet: &Sheet<'_>, table: &Table) -> impl Iterator<Item = Message> {
    let unread =
        table.others.iter().filter(|part| sheet.mapping.get(part.noun).is_none() && has_prices(part));
    unread.filter_map(|Part { noun, name, .. }| {
        let (_, read) = table.names.iter().find(|(other, _)| other == noun)?;
        Some(advise!(
            message!(
                other_prices(name = excerpt(name)),
                "the {noun} {name:?} also has prices, and an import reads one {noun}"
            ),
            "; merge the prices into one table, or choose one, as in {}",
            Answer::text(noun, excerpt(read))
        ))
    })
}

/// Whether a part is a table of prices rather than a cover, which can have a number such as the version `1.2`.
fn has_prices(part: &Part) -> bool {
    let is_price_header =
        |cell: &str| words(cell).any(|word| PRICE_HEADERS.iter().any(|key| word.starts_with(key)));
    let is_priced = |row: &Row<'_>| row.cells().any(amount::is_fraction);
    let is_in_table = |row: Row<'_>| {
        let above = || part.sample.rows().take_while(|other| other.line() < row.line());
        let mut amounts = (0..row.width()).filter(|column| amount::is_fraction(row.cell(*column)));
        row.cells().any(prefix::is_prefix)
            || amounts.any(|column| above().any(|header| is_price_header(header.cell(column))))
    };
    let priced = || part.sample.rows().filter(is_priced);
    part.fits || priced().count() > 3 || priced().any(is_in_table)
}
