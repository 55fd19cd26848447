//! The stored facts of a document's lines: their sums by kind, and the lines that a credit note reverses.

use tandem_encoding::Record;

use super::money::Money;
use super::{ChargeKind, TaxCategory};
use crate::numbers::class::NumberClass;

/// The net sum of a document's lines of one kind, or of one surcharge. The parts add up to the document's net amount.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct InvoicePart {
    #[n(1)]
    pub product: ChargeKind,
    #[n(2)]
    pub net: Money,
    /// For a surcharge: its name.
    #[n(3)]
    pub name: String,
    #[n(4)]
    pub place: String,
    /// For a surcharge: the amount for one line and month.
    #[n(5)]
    pub monthly: Money,
    /// For a surcharge: the number of lines.
    #[n(6)]
    pub lines: Money,
    /// For a surcharge without tax: the category of the document's untaxed lines.
    #[n(7)]
    pub untaxed: Option<TaxCategory>,
}

/// A line of an invoice that a credit note names. The amounts are those of the invoice's lines.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ReversedLine {
    /// The position on the invoice, from 0.
    #[n(1)]
    pub line: u32,
    #[n(2)]
    pub amount: Money,
    #[n(3)]
    pub subject: ReversedSubject,
    /// The sum of all lines with that subject.
    #[n(4)]
    pub whole: Money,
    /// The part of `whole` that is left after this note.
    #[n(5)]
    pub left: Money,
    /// The refunds of the invoice's charges before this note, with tax.
    #[n(6)]
    pub refunded: Money,
}

/// The charges of a line, as far as a later refund can concern them.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum ReversedSubject {
    /// Monthly fees and corrections, which only a credit note returns.
    #[n(1)]
    Other,
    /// The lines of an older invoice do not state their class.
    #[n(2)]
    Calls(#[n(1)] Option<NumberClass>),
    #[n(3)]
    Sms,
    /// A one-time fee with this text.
    #[n(4)]
    Fee(#[n(1)] String),
}

impl ReversedSubject {
    /// Whether a charge with the other subject can be on a line with this one.
    pub fn covers(&self, charge: &ReversedSubject) -> bool {
        match (self, charge) {
            (ReversedSubject::Calls(own), ReversedSubject::Calls(other)) => {
                own.zip(*other).is_none_or(|(a, b)| a == b)
            }
            _ => self == charge,
        }
    }
}
