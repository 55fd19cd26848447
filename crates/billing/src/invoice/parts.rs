//! The facts of a document that the state keeps.

use tandem_state::billing::money::Money;
use tandem_state::billing::{InvoiceFiles, InvoicePart};

use super::{Line, Statement};

impl Statement {
    /// All of [`InvoiceFiles`] but the number, the files and the due time.
    pub fn facts(&self) -> InvoiceFiles {
        InvoiceFiles {
            taxes: self.tax_sums(),
            issuer_tax: self.issuer_tax(),
            buyer: Some(self.buyer.summary()),
            date: self.issued.parse().ok(),
            parts: self
                .lines
                .iter()
                .map(|line| self.part_of(line))
                .collect::<Option<Vec<_>>>()
                .map(sum)
                .unwrap_or_default(),
            ..InvoiceFiles::default()
        }
    }

    /// `None` for the line of an older document.
    pub(super) fn part_of(&self, line: &Line) -> Option<InvoicePart> {
        let (name, place) = Default::default();
        let (monthly, lines, untaxed) = (Money(0), Money(0), None);
        let part = InvoicePart {
            product: line.product?,
            net: line.net.value(),
            name,
            place,
            monthly,
            lines,
            untaxed,
        };
        let Some(surcharge) = line.surcharge.clone() else { return Some(part) };
        let row = line.taxes.first().and_then(|row| self.taxes.get(*row));
        Some(InvoicePart {
            name: line.description.clone(),
            place: surcharge.place,
            monthly: surcharge.monthly,
            lines: surcharge.lines,
            untaxed: row.filter(|tax| tax.name.is_empty()).map(|tax| tax.category),
            ..part
        })
    }
}

/// Adds up the parts that differ only in their amounts, and drops those that come to zero.
pub(super) fn sum(parts: Vec<InvoicePart>) -> Vec<InvoicePart> {
    let mut sums: Vec<InvoicePart> = Vec::new();
    for part in parts {
        let is_same =
            |sum: &&mut InvoicePart| **sum == InvoicePart { net: sum.net, lines: sum.lines, ..part.clone() };
        match sums.iter_mut().find(is_same) {
            Some(sum) => (sum.net, sum.lines) = (sum.net.plus(part.net), sum.lines.plus(part.lines)),
            None => sums.push(part),
        }
    }
    sums.retain(|part| !part.net.is_zero());
    sums
}
