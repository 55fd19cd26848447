//! Maps a statement's taxes to the model of EN 16931, in which each line has one VAT category and rate.
//!
//! A tax that is not a VAT is a levy: a charge on the document, which itself bears no VAT.

use std::collections::{BTreeMap, BTreeSet};

use tandem_state::billing::money::Money;
use tandem_state::billing::{GENERAL_TAX, TaxCategory};

use super::PLACES_MAX;
use crate::invoice::tax::category_title;
use crate::invoice::{Amount, Line, LineKind, Statement, TaxLine};
use crate::texts::Locale;

/// A VAT category and its rate.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Vat {
    pub(super) category: TaxCategory,
    pub(super) percent: Money,
}

impl Vat {
    fn without_tax(category: TaxCategory) -> Vat {
        Vat { category, percent: Money(0) }
    }

    pub(super) fn is_outside_scope(self) -> bool {
        self.category == TaxCategory::OutsideScope
    }

    /// UNTDID 5305.
    pub(super) fn code(self) -> &'static str {
        match self.category {
            TaxCategory::Standard => "S",
            TaxCategory::ZeroRated => "Z",
            TaxCategory::Exempt => "E",
            TaxCategory::OutsideScope => "O",
            TaxCategory::Export => "G",
            TaxCategory::ReverseCharge => "AE",
        }
    }

    /// The code in the VATEX list, or empty.
    pub(super) fn reason_code(self) -> &'static str {
        match self.category {
            TaxCategory::Standard | TaxCategory::ZeroRated | TaxCategory::Exempt => "",
            TaxCategory::OutsideScope => "VATEX-EU-O",
            TaxCategory::Export => "VATEX-EU-G",
            TaxCategory::ReverseCharge => "VATEX-EU-AE",
        }
    }
}

/// The sums of one category and rate.
pub(super) struct Breakdown {
    pub(super) net: Amount,
    pub(super) tax: Amount,
    reasons: BTreeSet<String>,
}

impl Breakdown {
    /// Empty for the categories that must have none (BR-S-10, BR-Z-10).
    pub(super) fn reason(&self, vat: Vat) -> String {
        match vat.category {
            TaxCategory::Standard | TaxCategory::ZeroRated => String::new(),
            _ if self.reasons.is_empty() => category_title(Locale::default(), vat.category).to_owned(),
            _ => self.reasons.iter().map(String::as_str).collect::<Vec<_>>().join(" "),
        }
    }
}

/// The amounts with at most two decimal places. Those of a credit note are positive.
pub(super) struct Sums {
    /// There is at least one (BR-16).
    pub(super) lines: Vec<(Line, Vat)>,
    /// The label and amount of each tax that is not a VAT.
    pub(super) levies: Vec<(String, Amount)>,
    /// The category of the levies, and of lines without a VAT or a reason for that.
    pub(super) untaxed: Vat,
    pub(super) breakdown: BTreeMap<Vat, Breakdown>,
    /// The sum of the lines.
    pub(super) net: Amount,
    pub(super) vat: Amount,
    /// The issuer's currency, and the VAT in it (BT-6, BT-111).
    pub(super) converted_vat: Option<(String, Amount)>,
    pub(super) total: Amount,
    pub(super) prepaid: Amount,
    pub(super) payable: Amount,
}

impl Sums {
    pub(super) fn of(statement: &Statement) -> Sums {
        let places = statement.total.places().min(PLACES_MAX);
        let shortened = |amount: Amount| Amount::rounded(signed(statement, amount), places);
        let mut payable = shortened(statement.amount_due);
        // The payable amount is rounded up, so that paying it settles an invoice with three decimal places.
        if !statement.is_credit_note() && payable.value() < statement.amount_due.value() {
            payable = payable.plus(Amount::rounded(Money(10_000), places));
        }
        let has_vat_id = !statement.seller.vat_id.is_empty();
        let mut sums = Sums {
            lines: Vec::new(),
            levies: Vec::new(),
            untaxed: Vat::without_tax(if has_vat_id {
                TaxCategory::ZeroRated
            } else {
                TaxCategory::OutsideScope
            }),
            breakdown: BTreeMap::new(),
            net: shortened(statement.net),
            vat: Amount::rounded(Money(0), places),
            converted_vat: None,
            total: shortened(statement.total),
            prepaid: shortened(statement.prepaid),
            payable,
        };
        let rows = statement.tax_lines();
        sums.add_lines(statement, &rows);
        sums.add_taxes(statement, &rows);
        sums.converted_vat = convert(statement, sums.vat);
        sums
    }

    /// Whether the document is not subject to VAT. It has no other category then.
    pub(super) fn is_outside_scope(&self) -> bool {
        self.breakdown.keys().all(|vat| vat.is_outside_scope())
    }

    fn add_lines(&mut self, statement: &Statement, rows: &[TaxLine]) {
        let mut lines = statement.lines.clone();
        if lines.is_empty() {
            lines.push(Line::new(
                LineKind::OneTime,
                "No charges in this period".into(),
                String::new(),
                Money(0),
            ));
        }
        let nets =
            self.net.apportion(&lines.iter().map(|line| signed(statement, line.net)).collect::<Vec<_>>());
        let vat_row = |line: &Line| {
            let mut own =
                rows.iter().enumerate().filter(|(at, _)| line.taxes.is_empty() || line.taxes.contains(at));
            own.find(|(at, row)| row.percent.is_zero() || is_vat(statement, *at, row)).map(|(_, row)| row)
        };
        let vats: Vec<Vat> = lines.iter().map(|line| self.vat_of(vat_row(line))).collect();
        // BR-O-11 allows no other category beside O, so such lines of a mixed document are exempt for that reason.
        let is_mixed = vats.iter().any(|vat| !vat.is_outside_scope());
        for ((line, net), own) in lines.into_iter().zip(nets).zip(vats) {
            let is_moved = is_mixed && own.is_outside_scope();
            let vat = if is_moved { Vat::without_tax(TaxCategory::Exempt) } else { own };
            let reason = vat_row(&line).and_then(TaxLine::exemption);
            self.add_net(vat, net).reasons.extend(reason);
            self.lines.push((Line { net, ..line }, vat));
        }
    }

    fn vat_of(&self, row: Option<&TaxLine>) -> Vat {
        let row = row.filter(|row| row.category != TaxCategory::Standard || !row.percent.is_zero());
        row.map_or(self.untaxed, |row| Vat { category: row.category, percent: row.percent })
    }

    fn add_taxes(&mut self, statement: &Statement, rows: &[TaxLine]) {
        let taxed: Vec<(usize, &TaxLine)> =
            rows.iter().enumerate().filter(|(_, row)| !row.percent.is_zero()).collect();
        let exact: Vec<Money> = taxed.iter().map(|(_, row)| signed(statement, row.tax)).collect();
        for ((at, row), tax) in taxed.into_iter().zip(self.total.minus(self.net).apportion(&exact)) {
            if !is_vat(statement, at, row) {
                let base = Amount::rounded(signed(statement, row.net), row.net.places());
                self.levies.push((format!("{} of {base}", row.label()), tax));
                self.add_net(self.untaxed, tax);
            } else if !tax.value().is_zero() {
                let own = self.add_net(self.vat_of(Some(row)), tax.minus(tax));
                own.tax = own.tax.plus(tax);
                self.vat = self.vat.plus(tax);
            }
        }
    }

    fn add_net(&mut self, vat: Vat, net: Amount) -> &mut Breakdown {
        let zero = net.minus(net);
        let own =
            self.breakdown.entry(vat).or_insert(Breakdown { net: zero, tax: zero, reasons: BTreeSet::new() });
        own.net = own.net.plus(net);
        own
    }
}

fn signed(statement: &Statement, amount: Amount) -> Money {
    if statement.is_credit_note() { amount.value().negated() } else { amount.value() }
}

/// The general tax is a VAT. So is a named one of a seller with a VAT ID, if no line has it beside another tax.
fn is_vat(statement: &Statement, at: usize, row: &TaxLine) -> bool {
    let is_alone = || statement.lines.iter().all(|line| line.taxes.len() == 1 || !line.taxes.contains(&at));
    row.name == GENERAL_TAX || (!statement.seller.vat_id.is_empty() && is_alone())
}

fn convert(statement: &Statement, vat: Amount) -> Option<(String, Amount)> {
    let converted = statement.converted_tax.as_ref().filter(|_| !vat.value().is_zero())?;
    let is_all = vat.value() == signed(statement, statement.tax);
    let exact = if is_all {
        signed(statement, converted.tax)
    } else {
        vat.value().share(converted.rate, Money(1_000_000))
    };
    Some((converted.currency.clone(), Amount::rounded(exact, converted.tax.places().min(PLACES_MAX))))
}
