//! Rounds an invoice's lines, and computes its taxes.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tandem_state::billing::money::Money;
use tandem_state::billing::{GENERAL_TAX, IssuerTax, Tax, TaxCategory, TaxSum, Treatment};
use tandem_state::config::Pricing;
use utoipa::ToSchema;

use super::Statement;
use super::amount::{Amount, WHOLE, trimmed};
use super::line::Item;
use crate::texts::Locale;

/// One tax at one rate. The lines without tax have a row that has no name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = InvoiceTax)]
pub struct TaxLine {
    /// Name. `Tax` for the rate in `tax_percent`. Example: `"State sales tax"`.
    pub name: String,
    /// Rate. In percent. Example: `"6.25"`.
    #[schema(value_type = String)]
    pub percent: Money,
    /// Category. `standard`, or why there is no tax.
    pub category: TaxCategory,
    /// Exemption reason. The legal reason why there is no tax. Example: `""`.
    pub exemption_reason: String,
    /// Net amount. The sum of the lines that the tax applies to. Example: `"8.00"`.
    #[schema(value_type = String)]
    pub net: Amount,
    /// Tax. The amount of the tax. Example: `"0.50"`.
    #[schema(value_type = String)]
    pub tax: Amount,
    /// Included tax. The part of the tax that gross prices include. Example: `"0.00"`.
    #[schema(value_type = String)]
    pub included: Amount,
    /// Place. The authority that gets the tax. Omitted if the tax has none. Example: `"US-TX"`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub place: String,
}

/// An invoice's tax in the national currency of its issuer (Article 230 of the VAT Directive).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConvertedTax {
    pub currency: String,
    pub tax: Amount,
    /// The price of one unit of the invoice's currency.
    pub rate: Money,
}

impl TaxLine {
    /// The name and the rate, such as `Tax, 20 %`.
    pub fn label(&self) -> String {
        self.label_in(Locale::default())
    }

    pub(super) fn label_in(&self, t: Locale) -> String {
        let name = if self.name == GENERAL_TAX { t.tr("Tax") } else { self.name.as_str() };
        format!("{name}, {} %", t.number(&trimmed(self.percent)))
    }

    /// The sentences that say why there is no tax. `None` for the standard category.
    pub fn exemption(&self) -> Option<String> {
        self.exemption_in(Locale::default())
    }

    pub(super) fn exemption_in(&self, t: Locale) -> Option<String> {
        let (title, reason) =
            (category_title(t, self.category), self.exemption_reason.trim().trim_end_matches('.'));
        let text = if reason.is_empty() { format!("{title}.") } else { format!("{title}: {reason}.") };
        (self.category != TaxCategory::Standard).then_some(text)
    }

    fn blank(name: &str, percent: Money, treatment: &Treatment, zero: Amount) -> TaxLine {
        let (category, exemption_reason) = (treatment.category, treatment.exemption_reason.clone());
        TaxLine {
            name: name.to_owned(),
            percent,
            category,
            exemption_reason,
            net: zero,
            tax: zero,
            included: zero,
            place: String::new(),
        }
    }
}

/// Why lines of this category have no tax.
pub(super) fn category_title(t: Locale, category: TaxCategory) -> &'static str {
    match category {
        TaxCategory::Standard => t.tr("No tax"),
        TaxCategory::ZeroRated => t.tr("Zero-rated"),
        TaxCategory::Exempt => t.tr("Exempt from VAT"),
        TaxCategory::OutsideScope => t.tr("Not subject to VAT"),
        TaxCategory::Export => t.tr("Export, free of VAT"),
        TaxCategory::ReverseCharge => t.tr("Reverse charge: the recipient is liable for the VAT"),
    }
}

/// The rows of the taxes, while the lines are added.
#[derive(Default)]
struct Rows {
    blanks: Vec<TaxLine>,
    /// The sum of the rounded lines, by row, pricing and [`Item::whole`].
    bases: BTreeMap<(usize, Pricing, Money), Money>,
}

impl Rows {
    /// Returns the rows that the item is a part of.
    fn add(&mut self, item: &Item, zero: Amount) -> Vec<usize> {
        let taxes = item.treatment.taxes_on(item.product);
        let blank = |tax: &Tax| TaxLine {
            place: tax.place.clone(),
            ..TaxLine::blank(&tax.name, tax.percent, &item.treatment, zero)
        };
        let mut own: Vec<TaxLine> = taxes.map(blank).collect();
        if own.is_empty() {
            own.push(TaxLine::blank("", Money(0), &item.treatment, zero));
        }
        let mut rows = Vec::new();
        for blank in own {
            let row = self.blanks.iter().position(|known| *known == blank).unwrap_or(self.blanks.len());
            if row == self.blanks.len() {
                self.blanks.push(blank);
            }
            let base = self.bases.entry((row, item.treatment.pricing, item.whole())).or_default();
            *base = base.plus(item.line.amount.value());
            rows.push(row);
        }
        rows
    }

    /// Rounds each tax once.
    fn into_taxes(self, places: u32) -> Vec<TaxLine> {
        let Rows { blanks, bases } = self;
        let computed = |(row, blank): (usize, TaxLine)| {
            let [included, added] = [Pricing::Gross, Pricing::Net].map(|pricing| {
                let own = bases.iter().filter(|((of, priced, _), _)| (*of, *priced) == (row, pricing));
                Amount::rounded(own.map(|((.., whole), sum)| sum.share(blank.percent, *whole)).sum(), places)
            });
            TaxLine { tax: included.plus(added), included, ..blank }
        };
        blanks.into_iter().enumerate().map(computed).collect()
    }
}

impl Item {
    /// The line's amount in percent of its net amount.
    fn whole(&self) -> Money {
        match self.treatment.pricing {
            Pricing::Gross => WHOLE.plus(self.treatment.percent_on(self.product)),
            Pricing::Net => WHOLE,
        }
    }
}

/// Takes `included` tax out of the lines that have some, so that their net amounts add up.
fn deduct_included_tax(items: &mut [Item], included: Amount) {
    let mut gross: Vec<&mut Item> = items.iter_mut().filter(|item| item.whole() > WHOLE).collect();
    let net = gross.iter().fold(included.negated(), |sum, item| sum.plus(item.line.amount));
    let exact: Vec<Money> =
        gross.iter().map(|item| item.line.amount.value().share(WHOLE, item.whole())).collect();
    for (item, net) in gross.iter_mut().zip(net.apportion(&exact)) {
        item.line.net = net;
    }
}

impl Statement {
    /// Rounds the sum of the exact lines once, rounds the lines to match, and computes the taxes from them. `current`
    /// is the treatment of the period.
    pub(super) fn add_up(&mut self, mut items: Vec<Item>, current: &Treatment) {
        let places = self.total.places();
        let (zero, mut rows) = (Amount::rounded(Money(0), places), Rows::default());
        let exact: Vec<Money> = items.iter().map(|item| item.line.amount.value()).collect();
        let amounts = Amount::rounded(exact.iter().copied().sum(), places).apportion(&exact);
        for (item, amount) in items.iter_mut().zip(amounts) {
            (item.line.amount, item.line.net) = (amount, amount);
            item.line.taxes = rows.add(item, zero);
        }
        self.taxes = rows.into_taxes(places);
        deduct_included_tax(&mut items, self.taxes.iter().fold(zero, |sum, one| sum.plus(one.included)));
        self.describe_taxes(&items, current);
        self.lines = items.into_iter().map(|item| item.line).collect();
        if self.pricing == Pricing::Net {
            self.lines.iter_mut().for_each(|line| line.amount = line.net);
        }
        self.sum_lines();
    }

    /// Fills the fields that describe a document with one tax.
    fn describe_taxes(&mut self, items: &[Item], current: &Treatment) {
        let has_net_prices = items.iter().any(|item| item.treatment.pricing == Pricing::Net);
        self.pricing = match (items.is_empty(), has_net_prices) {
            (true, _) => current.pricing,
            (false, true) => Pricing::Net,
            (false, false) => Pricing::Gross,
        };
        let categories = self.taxes.iter().map(|one| one.category);
        let mut categories = categories.chain(items.is_empty().then_some(current.category));
        self.reverse_charge = categories.any(|category| category == TaxCategory::ReverseCharge);
        let rates: Vec<Money> =
            self.taxes.iter().map(|one| one.percent).filter(|rate| !rate.is_zero()).collect();
        let general = current.taxes.iter().find(|tax| tax.name == GENERAL_TAX).map(|tax| tax.percent);
        self.tax_percent = match rates.as_slice() {
            [only] => *only,
            _ => general.unwrap_or_default(),
        };
    }

    /// Sums the net amounts of the lines, for each tax and for the document, and adds the taxes.
    pub(super) fn sum_lines(&mut self) {
        let zero = Amount::rounded(Money(0), self.total.places());
        for (row, one) in self.taxes.iter_mut().enumerate() {
            let own = self.lines.iter().filter(|line| line.taxes.contains(&row));
            one.net = own.fold(zero, |sum, line| sum.plus(line.net));
        }
        self.net = self.lines.iter().fold(zero, |sum, line| sum.plus(line.net));
        self.tax = self.taxes.iter().fold(zero, |sum, one| sum.plus(one.tax));
        self.total = self.net.plus(self.tax);
        self.amount_due = self.total;
    }

    /// A tax's label on the PDF. The general tax of a seller with a VAT ID is VAT, unless its country says GST.
    pub(super) fn label_of(&self, tax: &TaxLine) -> String {
        let t = self.locale();
        if !self.is_vat(tax) {
            return tax.label_in(t);
        }
        format!("{}, {} %", t.tr("VAT"), t.number(&trimmed(tax.percent)))
    }

    pub(super) fn is_vat(&self, tax: &TaxLine) -> bool {
        let prefix = self.seller.vat_id.get(..2);
        tax.name == GENERAL_TAX
            && prefix.is_some_and(|code| !["AU", "CA", "IN", "NZ", "SG", "US"].contains(&code))
    }

    /// The taxes. An older document has one rate, and gets one row.
    pub fn tax_lines(&self) -> Vec<TaxLine> {
        if !self.taxes.is_empty() {
            return self.taxes.clone();
        }
        let is_included = self.pricing == Pricing::Gross || self.corrects.is_some();
        vec![TaxLine {
            name: if self.tax_percent.is_zero() { String::new() } else { GENERAL_TAX.to_owned() },
            percent: self.tax_percent,
            category: if self.reverse_charge { TaxCategory::ReverseCharge } else { TaxCategory::Standard },
            exemption_reason: String::new(),
            net: self.net,
            tax: self.tax,
            included: if is_included { self.tax } else { self.tax.minus(self.tax) },
            place: String::new(),
        }]
    }

    /// The tax in the issuer's currency, as the state keeps it.
    pub fn issuer_tax(&self) -> Option<IssuerTax> {
        let ConvertedTax { currency, tax, rate } = self.converted_tax.clone()?;
        Some(IssuerTax { currency, tax: tax.value(), rate })
    }

    /// The taxes as the state keeps them.
    pub fn tax_sums(&self) -> Vec<TaxSum> {
        let has_net_prices = self.pricing == Pricing::Net && self.corrects.is_none();
        let sum = |TaxLine { name, percent, category, net, tax, included, place, .. }: TaxLine| TaxSum {
            hides_net_prices: has_net_prices && tax.value().is_zero() && !percent.is_zero(),
            place,
            name,
            percent,
            category,
            net: net.value(),
            tax: tax.value(),
            included: included.value(),
        };
        self.tax_lines().into_iter().map(sum).collect()
    }
}
