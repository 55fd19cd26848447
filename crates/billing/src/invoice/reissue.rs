//! Issues a wrong invoice again: the same lines and prices, with the parties' present details and taxes.

use std::sync::Arc;

use tandem_state::billing::money::Money;
use tandem_state::billing::{ChargeKind, InvoiceFiles, LedgerSource, Reissue, Replacement, Tax, Treatment};
use tandem_state::bounds::DAY_MS;
use tandem_state::config::Invoice;
use tandem_state::{ClusterTime, State};

use super::line::{Item, Line, LineKind};
use super::{CorrectedInvoice, CreditNote, Statement, StoredDocument};
use crate::accounting::creditors::creditor_of_invoice;
use crate::accounting::period::{date_at, date_of};

/// A credit note and a new invoice that are not issued yet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Replacing {
    pub credit_note: Statement,
    pub invoice: Statement,
    /// It has its numbers, and no files yet.
    pub action: Reissue,
}

impl StoredDocument {
    /// The documents that replace `wrong`, whose content this is. An error says what they have to wait for.
    pub fn replacing(
        &self,
        state: &State,
        source: &dyn LedgerSource,
        wrong: &Invoice,
        reason: &str,
    ) -> Result<Replacing, String> {
        let CreditNote { statement: credit_note, facts } =
            self.remainder(state, source, wrong)?.credit(wrong.total, reason);
        let (original, settings) = (self.rounded(), state.billing.recipient(state, wrong.tenant));
        let on_day = |day| Arc::new(Treatment::on_day(state, settings, day));
        let (treatment, in_advance) = (on_day(original.until.parse()?), on_day(date_of(wrong)));
        if let Some(pair) = state.missing_exchange_rate(wrong.tenant, &treatment) {
            return Err(format!("the invoice needs the exchange rate {pair}"));
        }
        let item = |line: &Line| Item {
            line: line.clone(),
            product: line.product.unwrap_or(ChargeKind::OneTime),
            treatment: match line.kind {
                _ if line.corrects.is_some() => Arc::new(original.treatment_of(line)),
                LineKind::Advance => Arc::clone(&in_advance),
                _ => Arc::clone(&treatment),
            },
        };
        let Statement { from, until, usage, rated_anew, refunds, plans, language, .. } = original.clone();
        let mut invoice = Statement {
            issued: credit_note.issued.clone(),
            replaces: Some(CorrectedInvoice {
                number: wrong.number.clone(),
                issued: original.issued.clone(),
            }),
            from,
            until,
            usage,
            rated_anew,
            refunds,
            plans,
            language,
            ..Statement::blank(&original.tenant, &original.currency)
        };
        invoice.add_up(original.lines.iter().map(item).collect(), &treatment);
        invoice.set_parties(state, wrong.tenant, &wrong.issuer);
        let due = invoice.keep_payments(state, wrong);
        invoice.follow_mandate(state, wrong.tenant);
        let number = |nth| state.next_number_of(&wrong.issuer, nth);
        let action = Reissue {
            replaces: Replacement { invoice: wrong.number.clone(), treatment },
            reason: reason.to_owned(),
            credit_note: InvoiceFiles { number: number(0), due: state.time, ..facts },
            files: InvoiceFiles { number: number(1), due, ..invoice.facts() },
            total: invoice.total.value(),
            in_advance,
        };
        Ok(Replacing { credit_note, invoice, action })
    }
}

impl Statement {
    /// The taxes that a line has here. A correction keeps those of the charge that it corrects.
    fn treatment_of(&self, line: &Line) -> Treatment {
        let rows = Vec::from_iter(line.taxes.iter().filter_map(|row| self.taxes.get(*row)));
        let taxed = rows.iter().filter(|row| !row.percent.is_zero());
        let tax = |row: &&super::TaxLine| Tax {
            name: row.name.clone(),
            percent: row.percent,
            on: Vec::new(),
            place: row.place.clone(),
        };
        Treatment {
            issuer: self.issuer_name.clone(),
            pricing: self.pricing,
            category: rows.first().map(|row| row.category).unwrap_or_default(),
            exemption_reason: rows.first().map(|row| row.exemption_reason.clone()).unwrap_or_default(),
            taxes: taxed.map(tax).collect(),
        }
    }

    /// Asks only for what the payments of the wrong invoice and the account's credit leave. Returns the due time.
    fn keep_payments(&mut self, state: &State, wrong: &Invoice) -> ClusterTime {
        let (billing, total) = (&state.billing, self.total.value());
        let days = billing.recipient(state, wrong.tenant).map_or(0, |settings| settings.payment_term_days());
        let due = state.time.plus_ms(u64::from(days) * DAY_MS);
        let debt = billing.debt_after(state, wrong.tenant, total.minus(wrong.total));
        let unpaid = total.minus(billing.settled_part(wrong)).min(debt).max(Money(0));
        self.set_terms(
            date_at(state, wrong.tenant, &creditor_of_invoice(state, wrong), due).to_string(),
            unpaid,
        );
        due
    }
}
