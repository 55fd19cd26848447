//! Credit notes. A credit note has the parties of the invoice that it corrects, and a share of each of its taxes.

use std::collections::BTreeMap;

use tandem_state::billing::money::Money;
use tandem_state::billing::{Tax, TaxSum, Treatment};
use tandem_state::config::{Invoice, Issuer, Pricing};
use tandem_state::{State, TenantId};

use super::amount::Amount;
use super::line::{Line, LineKind};
use super::statement::{CorrectedInvoice, local_date};
use super::{ConvertedTax, Document, Statement, StoredDocument, TaxLine};

impl StoredDocument {
    /// The credit note for `amount`, including tax, of `invoice`, whose content this is.
    pub fn credit_note(&self, state: &State, invoice: &Invoice, amount: Money, reason: &str) -> Statement {
        let mut note =
            self.rounded().reversal(&invoice.number, (state.credited(&invoice.number), amount), reason);
        note.issued = local_date(state, invoice.tenant, state.time);
        note.update_addressing(state, invoice);
        note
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
        let taxes = taxed.map(|one| Tax { name: one.name, percent: one.percent, on: Vec::new() }).collect();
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
        let converted = self.converted_tax.clone();
        let mut note = Statement {
            lines,
            taxes,
            corrects: Some(CorrectedInvoice { number: number.to_owned(), issued: self.issued.clone() }),
            usage: Vec::new(),
            plans: Vec::new(),
            rated_anew: None,
            refunds: None,
            due: None,
            prepaid: Amount::rounded(Money(0), places),
            brought_forward: None,
            converted_tax: converted.map(|one| ConvertedTax { tax: reversed(one.tax), ..one }),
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
