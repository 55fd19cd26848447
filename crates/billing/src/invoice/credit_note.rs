//! Credit notes. A credit note has the parties of the invoice that it corrects, and reverses the lines that it
//! names, or else a share of each.

use std::collections::BTreeMap;

use tandem_state::billing::money::Money;
use tandem_state::billing::{InvoiceFiles, LedgerSource, ReversedLine, Tax, TaxSum, Treatment};
use tandem_state::config::{Invoice, Issuer, Pricing};
use tandem_state::{State, TenantId};

use super::amount::Amount;
use super::line::{Line, LineKind};
use super::remainder::{NamedLine, Remainder};
use super::statement::CorrectedInvoice;
use super::{ConvertedTax, Document, Statement, StoredDocument, TaxLine};
use crate::accounting::creditors::creditor_of_invoice;
use crate::accounting::period::date_at;

/// A credit note that is not issued yet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CreditNote {
    pub statement: Statement,
    /// It has no number and no files yet.
    pub facts: InvoiceFiles,
}

impl Remainder<'_> {
    /// The credit note for an amount that includes tax.
    pub fn credit(&self, amount: Money, reason: &str) -> CreditNote {
        let (state, invoice, original) = self.subject();
        let note = if self.is_proportional() {
            original.clone().reversal(&invoice.number, (state.credited(&invoice.number), amount), reason)
        } else {
            let note = self.statement().reversal(&invoice.number, (Money(0), amount), reason);
            original.clone().correction(&invoice.number, note.lines, note.taxes)
        };
        let CreditNote { statement, facts } = self.complete(note, Vec::new());
        CreditNote { facts: InvoiceFiles { parts: self.parts_of(statement.net), ..facts }, statement }
    }

    /// The credit note for some lines, each with its own taxes. An error says which line is wrong.
    pub fn credit_lines(&self, named: &[NamedLine], reason: &str) -> Result<CreditNote, String> {
        let (note, reversed) = self.reverse(named, reason)?;
        let CreditNote { statement, mut facts } = self.complete(note, reversed);
        if self.ends_with(statement.total) {
            facts.parts = self.parts_of(statement.net);
        }
        Ok(CreditNote { statement, facts })
    }

    fn complete(&self, mut statement: Statement, reversed: Vec<ReversedLine>) -> CreditNote {
        let (state, invoice, _) = self.subject();
        statement.issued =
            date_at(state, invoice.tenant, &creditor_of_invoice(state, invoice), state.time).to_string();
        statement.update_addressing(state, invoice);
        let note = Invoice {
            total: statement.total.value(),
            taxes: statement.tax_sums(),
            reversed,
            ..Invoice::default()
        };
        let (earlier_refunds, usage_left) = (state.billing.refunded(invoice), self.usage_after(&note));
        let facts =
            InvoiceFiles { earlier_refunds, usage_left, reversed: note.reversed, ..statement.facts() };
        CreditNote { facts, statement }
    }
}

impl StoredDocument {
    /// The part that credit notes and refunds have left of `invoice`, whose content this is.
    pub fn remainder<'a>(
        &self,
        state: &'a State,
        source: &dyn LedgerSource,
        invoice: &'a Invoice,
    ) -> Result<Remainder<'a>, String> {
        Remainder::new(state, source, invoice, self.rounded())
    }

    /// The taxes as the state keeps them. Those of an unrounded invoice are rounded.
    pub fn tax_sums(&self) -> Vec<TaxSum> {
        self.rounded().tax_sums()
    }

    /// The treatment of the charges on an invoice from before version 5, which has one rate.
    pub fn treatment(&self, issuer: &str) -> Treatment {
        let statement = self.rounded();
        let rows = statement.tax_lines();
        let category = rows.first().map(|one| one.category).unwrap_or_default();
        let taxed = rows.into_iter().filter(|one| !one.percent.is_zero());
        let taxes = taxed.map(|one| Tax { name: one.name, percent: one.percent, ..Tax::default() }).collect();
        Treatment {
            issuer: issuer.to_owned(),
            pricing: statement.pricing,
            category,
            taxes,
            ..Treatment::default()
        }
    }

    pub(super) fn rounded(&self) -> Statement {
        match self {
            StoredDocument::Rounded(statement) => Statement::clone(statement),
            StoredDocument::Unrounded(document) => rounded_header(document),
        }
    }
}

impl Statement {
    /// The parties' Peppol IDs and the telephone say how to reach them, so a credit note has the present ones.
    fn update_addressing(&mut self, state: &State, invoice: &Invoice) {
        if let Some(issuer) = state.find::<Issuer>(TenantId::PROVIDER, &invoice.issuer) {
            self.seller.peppol_id = issuer.peppol_id.clone().unwrap_or_default();
            self.seller.telephone = issuer.telephone.clone().unwrap_or_default();
        }
        if let Some(settings) = state.billing.recipient(state, invoice.tenant) {
            self.buyer.peppol_id = settings.peppol_id.clone().unwrap_or_default();
        }
    }

    /// Reverses `amount` after `credited` has been reversed. The taxes of all parts add up to the invoice's taxes.
    pub(super) fn reversal(
        self,
        number: &str,
        (credited, amount): (Money, Money),
        reason: &str,
    ) -> Statement {
        let (places, whole) = (self.total.places(), self.total.value());
        let reversed = |tax: Amount| {
            let tax_of = |part: Money| Amount::share(tax.value(), (part, whole), tax.places());
            tax_of(credited).minus(tax_of(credited.plus(amount)))
        };
        let reversed_tax =
            |one: TaxLine| TaxLine { tax: reversed(one.tax), included: reversed(one.tax), ..one };
        let taxes: Vec<TaxLine> = self.tax_lines().into_iter().map(reversed_tax).collect();
        let total = Amount::rounded(amount.negated(), places);
        let net = taxes.iter().fold(total, |rest, one| rest.minus(one.tax));
        let detail = self.locale().tr_with("Corrects invoice {number}", &[("number", &number)]);
        let line = Line::new(LineKind::Correction, reason.to_owned(), detail, amount);
        let lines = self.reversed_lines(&Line { corrects: Some(number.to_owned()), ..line }, total, net);
        let converted_tax =
            self.converted_tax.clone().map(|one| ConvertedTax { tax: reversed(one.tax), ..one });
        Statement { converted_tax, ..self.into_note(number, lines, taxes) }
    }

    /// The credit note with these lines and taxes. It omits the taxes that it does not concern.
    pub(super) fn correction(self, number: &str, mut lines: Vec<Line>, taxes: Vec<TaxLine>) -> Statement {
        let mut kept = Vec::new();
        for (row, tax) in taxes.into_iter().enumerate() {
            let at = kept.len();
            let uses = lines.iter_mut().flat_map(|line| &mut line.taxes).filter(|own| **own == row);
            if uses.fold(!tax.tax.value().is_zero(), |_, own| {
                *own = at;
                true
            }) {
                kept.push(tax);
            }
        }
        let (whole, converted) = (self.tax.value(), self.converted_tax.clone());
        let note = self.into_note(number, lines, kept);
        let share = |tax: Amount| Amount::share(tax.value(), (note.tax.value(), whole), tax.places());
        Statement { converted_tax: converted.map(|one| ConvertedTax { tax: share(one.tax), ..one }), ..note }
    }

    fn into_note(self, number: &str, lines: Vec<Line>, taxes: Vec<TaxLine>) -> Statement {
        let mut note = Statement {
            lines,
            taxes,
            corrects: Some(CorrectedInvoice { number: number.to_owned(), issued: self.issued.clone() }),
            usage: Vec::new(),
            plans: Vec::new(),
            rated_anew: None,
            refunds: None,
            due: None,
            prepaid: Amount::rounded(Money(0), self.total.places()),
            brought_forward: None,
            overdue: None,
            replaces: None,
            debited_account: None,
            due_earlier: Default::default(),
            ..self
        };
        note.sum_lines();
        note
    }

    /// One line for each combination of taxes on this invoice, with its share of the note's `total` and `net` amount.
    fn reversed_lines(&self, line: &Line, total: Amount, net: Amount) -> Vec<Line> {
        let mut groups: BTreeMap<&[usize], [Money; 2]> = BTreeMap::new();
        for one in self.lines.iter().filter(|one| !one.taxes.is_empty() && !one.net.value().is_zero()) {
            let [gross, net] = groups.entry(one.taxes.as_slice()).or_default();
            (*gross, *net) = (gross.plus(one.amount.value()), net.plus(one.net.value()));
        }
        if groups.is_empty() {
            groups.insert(&[0], [Money(0); 2]);
        }
        let share = |sum: &Money| sum.share(total.value(), self.total.value());
        let nets = net.apportion(&groups.values().map(|[_, net]| share(net)).collect::<Vec<_>>());
        let amounts = match self.pricing {
            Pricing::Gross => {
                total.apportion(&groups.values().map(|[gross, _]| share(gross)).collect::<Vec<_>>())
            }
            Pricing::Net => nets.clone(),
        };
        let sums = amounts.into_iter().zip(nets);
        let of_group = |(taxes, (amount, net)): (&[usize], (Amount, Amount))| Line {
            amount,
            net,
            taxes: taxes.to_vec(),
            ..line.clone()
        };
        groups.into_keys().zip(sums).map(of_group).collect()
    }
}

/// The parties, dates and rounded sums of an unrounded invoice.
fn rounded_header(document: &Document) -> Statement {
    let blank = Statement::blank(&document.tenant, &document.currency);
    let Document { issuer, foot, address, issued, from, until, total, tax_percent, tax, .. } =
        document.clone();
    let [total, tax] = [total, tax].map(|amount| Amount::rounded(amount, blank.total.places()));
    let net = total.minus(tax);
    Statement { issuer, foot, address, issued, from, until, total, tax_percent, tax, net, ..blank }
}
