//! The stored facts of a document's lines: their sums by kind, and the lines that a credit note reverses.

use tandem_encoding::Record;

use super::money::Money;
use super::{ChargeKind, Corrected, EntryKind, NewEntry, TaxCategory};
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
}

/// The part of an invoice's line of calls or SMS that is not returned yet, with tax.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct UsageRest {
    #[n(1)]
    pub subject: ReversedSubject,
    #[n(2)]
    pub gross: Money,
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
    /// Monthly fees in advance.
    #[n(5, since = 7)]
    Advance,
}

impl ReversedSubject {
    /// The subject of the line that has the charge which this entry refunds.
    pub fn of_refund(entry: &NewEntry, charge: &Corrected) -> ReversedSubject {
        match entry.kind {
            EntryKind::Sms => ReversedSubject::Sms,
            EntryKind::Order => ReversedSubject::Fee(entry.reason.clone()),
            _ => ReversedSubject::Calls(charge.call.map(|(_, class)| class)),
        }
    }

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

impl UsageRest {
    /// Takes a refund from the lines that can have its charge, and returns the part that fits. An older invoice can
    /// lack such a line, and then sets no limit.
    pub(super) fn take(rests: &mut [UsageRest], charge: &ReversedSubject, gross: Money) -> Money {
        let mut fitting: Option<Money> = None;
        for rest in rests.iter_mut().filter(|rest| rest.subject.covers(charge)) {
            let sum = fitting.get_or_insert_default();
            let taken = gross.minus(*sum).min(rest.gross).max(Money(0));
            (*sum, rest.gross) = (sum.plus(taken), rest.gross.minus(taken));
        }
        fitting.unwrap_or(gross)
    }
}
