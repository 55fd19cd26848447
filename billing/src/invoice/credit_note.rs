//! Credit notes. A credit note has the parties and the tax rate of the invoice that it corrects.

use tandem_state::State;
use tandem_state::billing::money::Money;
use tandem_state::config::{Invoice, Pricing};

use super::amount::Amount;
use super::line::{Line, LineKind};
use super::statement::{CorrectedInvoice, local_date};
use super::{Document, Statement, StoredDocument};

impl StoredDocument {
    /// The credit note for `amount`, including tax, of `invoice`, whose content this is.
    pub fn credit_note(&self, state: &State, invoice: &Invoice, amount: Money, reason: &str) -> Statement {
        let original = match self {
            StoredDocument::Rounded(statement) => Statement::clone(statement),
            StoredDocument::Unrounded(document) => rounded_header(document),
        };
        let mut note = original.reversal(&invoice.number, (state.credited(&invoice.number), amount), reason);
        note.issued = local_date(state, invoice.tenant, state.time);
        note
    }
}

impl Statement {
    /// Reverses `amount` after `credited` has been reversed. The taxes of all parts add up to the invoice's tax.
    pub(super) fn reversal(
        self,
        number: &str,
        (credited, amount): (Money, Money),
        reason: &str,
    ) -> Statement {
        let places = self.total.places();
        let tax_of = |part: Money| Amount::share(self.tax.value(), (part, self.total.value()), places);
        let total = Amount::rounded(amount.negated(), places);
        let tax = tax_of(credited).minus(tax_of(credited.plus(amount)));
        let net = total.minus(tax);
        let line =
            Line::new(LineKind::Correction, reason.to_owned(), format!("Corrects invoice {number}"), amount);
        Statement {
            lines: vec![Line { amount: if self.pricing == Pricing::Net { net } else { total }, net, ..line }],
            corrects: Some(CorrectedInvoice { number: number.to_owned(), issued: self.issued.clone() }),
            usage: Vec::new(),
            plans: Vec::new(),
            rated_anew: None,
            refunds: None,
            total,
            tax,
            net,
            due: None,
            prepaid: Amount::rounded(Money(0), places),
            amount_due: total,
            ..self
        }
    }
}

/// The parties, dates and rounded sums of an unrounded invoice.
fn rounded_header(document: &Document) -> Statement {
    let blank = Statement::blank(&document.tenant, &document.currency);
    let Document { issuer, foot, address, issued, from, until, total, tax_percent, tax, .. } =
        document.clone();
    let [total, tax] = [total, tax].map(|amount| Amount::rounded(amount, blank.total.places()));
    Statement { issuer, foot, address, issued, from, until, total, tax_percent, tax, ..blank }
}
