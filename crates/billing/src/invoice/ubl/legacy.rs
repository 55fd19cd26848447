//! The e-invoice of a document from before version 5. Customers have these files, so the output must never change.

use tandem_state::billing::money::Money;

use super::requirements::of_parties;
use super::xml::Xml;
use super::{CREDIT_NOTE, INVOICE, Names, PLACES_MAX, postal_address, vat_scheme};
use crate::invoice::{Amount, Line, Party, Statement};

const REVERSE_CHARGE: &str = "Reverse charge: the recipient is liable for the VAT.";

/// The e-invoice, or the settings that it lacks.
pub(super) fn write(statement: &Statement, number: &str) -> Result<String, Vec<String>> {
    let (seller, category) = (&statement.seller, TaxCategory::of(statement));
    let mut missing = of_parties(statement);
    match category {
        TaxCategory::Standard | TaxCategory::ReverseCharge if seller.vat_id.is_empty() => {
            missing.push("the issuer's `vat_id`".to_owned());
        }
        TaxCategory::NotSubject if seller.registration_number.trim().is_empty() => {
            missing.push("the issuer's `vat_id` or `registration_number`".to_owned());
        }
        _ => {}
    }
    if !missing.is_empty() {
        return Err(missing);
    }
    let names = if statement.corrects.is_some() { &CREDIT_NOTE } else { &INVOICE };
    let ubl = Ubl { statement, number, names, category, sums: Sums::of(statement) };
    Ok(Xml::document(names.root, |xml| ubl.write(xml)))
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum TaxCategory {
    Standard,
    ReverseCharge,
    ZeroRated,
    /// The seller has no VAT ID and charges no tax.
    NotSubject,
}

impl TaxCategory {
    fn of(statement: &Statement) -> TaxCategory {
        match statement {
            Statement { reverse_charge: true, .. } => TaxCategory::ReverseCharge,
            _ if statement.tax_percent > Money(0) => TaxCategory::Standard,
            _ if statement.seller.vat_id.is_empty() => TaxCategory::NotSubject,
            _ => TaxCategory::ZeroRated,
        }
    }

    /// The code (UNTDID 5305), and the code and text of the exemption reason.
    fn codes(self) -> [&'static str; 3] {
        match self {
            TaxCategory::Standard => ["S", "", ""],
            TaxCategory::ReverseCharge => ["AE", "VATEX-EU-AE", REVERSE_CHARGE],
            TaxCategory::ZeroRated => ["Z", "", ""],
            TaxCategory::NotSubject => ["O", "VATEX-EU-O", "Not subject to VAT"],
        }
    }
}

/// The amounts with at most two decimal places. Those of a credit note are positive.
struct Sums {
    lines: Vec<Amount>,
    net: Amount,
    total: Amount,
    prepaid: Amount,
    payable: Amount,
}

impl Sums {
    fn of(statement: &Statement) -> Sums {
        let places = statement.total.places().min(PLACES_MAX);
        let signed =
            |amount: Amount| if statement.corrects.is_some() { amount.negated() } else { amount }.value();
        let shortened = |amount: Amount| Amount::rounded(signed(amount), places);
        let (net, mut payable) = (shortened(statement.net), shortened(statement.amount_due));
        // The payable amount is rounded up, so that paying it settles an invoice with three decimal places.
        if statement.corrects.is_none() && payable.value() < statement.amount_due.value() {
            payable = payable.plus(Amount::rounded(Money(10_000), places));
        }
        let lines = net.apportion(&statement.lines.iter().map(|line| signed(line.net)).collect::<Vec<_>>());
        Sums { lines, net, total: shortened(statement.total), prepaid: shortened(statement.prepaid), payable }
    }
}

struct Ubl<'a> {
    statement: &'a Statement,
    number: &'a str,
    names: &'a Names,
    category: TaxCategory,
    sums: Sums,
}

impl Ubl<'_> {
    fn write(&self, xml: &mut Xml) {
        self.header(xml);
        self.references(xml);
        xml.group("AccountingSupplierParty", |xml| self.party(xml, &self.statement.seller));
        xml.group("AccountingCustomerParty", |xml| self.party(xml, &self.statement.buyer));
        self.payment(xml);
        xml.group("TaxTotal", |xml| self.tax(xml));
        xml.group("LegalMonetaryTotal", |xml| self.totals(xml));
        for (nth, (line, net)) in (1..).zip(self.statement.lines.iter().zip(&self.sums.lines)) {
            xml.group(&format!("{}Line", self.names.root), |xml| self.line(xml, nth, line, *net));
        }
    }

    fn header(&self, xml: &mut Xml) {
        let Statement { issued, due, currency, total, buyer_reference, .. } = self.statement;
        xml.value("CustomizationID", "urn:cen.eu:en16931:2017");
        xml.value("ID", self.number);
        xml.value("IssueDate", issued);
        xml.value("DueDate", due.as_deref().unwrap_or_default());
        xml.value(&format!("{}TypeCode", self.names.root), self.names.type_code);
        if total.places() > PLACES_MAX {
            xml.value(
                "Note",
                &format!("EN 16931 allows two decimal places. The exact total is {currency} {total}."),
            );
        }
        xml.value("DocumentCurrencyCode", currency);
        xml.value("BuyerReference", buyer_reference);
    }

    fn references(&self, xml: &mut Xml) {
        xml.group("InvoicePeriod", |xml| {
            xml.value("StartDate", &self.statement.from);
            xml.value("EndDate", &self.statement.until);
        });
        let Some(corrected) = &self.statement.corrects else { return };
        xml.group("BillingReference", |xml| {
            xml.group("InvoiceDocumentReference", |xml| {
                xml.value("ID", &corrected.number);
                xml.value("IssueDate", &corrected.issued);
            });
        });
    }

    fn party(&self, xml: &mut Xml, party: &Party) {
        let Some(address) = &party.postal_address else { return };
        xml.group("Party", |xml| {
            xml.group("PostalAddress", |xml| postal_address(xml, address));
            // Rule BR-O-02 forbids VAT IDs on an invoice that is not subject to VAT.
            if !party.vat_id.is_empty() && self.category != TaxCategory::NotSubject {
                xml.group("PartyTaxScheme", |xml| {
                    xml.value("CompanyID", &party.vat_id);
                    vat_scheme(xml);
                });
            }
            xml.group("PartyLegalEntity", |xml| {
                xml.value("RegistrationName", &address.name);
                xml.value("CompanyID", &party.registration_number);
            });
            if !party.email.is_empty() {
                xml.group("Contact", |xml| xml.value("ElectronicMail", &party.email));
            }
        });
    }

    fn payment(&self, xml: &mut Xml) {
        let Statement { iban, bic, corrects, .. } = self.statement;
        if !iban.is_empty() && corrects.is_none() {
            xml.group("PaymentMeans", |xml| {
                // Credit transfer (UNTDID 4461).
                xml.value("PaymentMeansCode", "30");
                xml.value("PaymentID", self.number);
                xml.group("PayeeFinancialAccount", |xml| {
                    xml.value("ID", &iban.replace(' ', ""));
                    if !bic.trim().is_empty() {
                        xml.group("FinancialInstitutionBranch", |xml| xml.value("ID", bic));
                    }
                });
            });
        }
        xml.group("PaymentTerms", |xml| xml.value("Note", &self.statement.payment_terms()));
    }

    fn tax(&self, xml: &mut Xml) {
        let tax = self.sums.total.minus(self.sums.net);
        let [_, reason_code, reason] = self.category.codes();
        self.amount(xml, "TaxAmount", tax);
        xml.group("TaxSubtotal", |xml| {
            self.amount(xml, "TaxableAmount", self.sums.net);
            self.amount(xml, "TaxAmount", tax);
            xml.group("TaxCategory", |xml| self.tax_category(xml, reason_code, reason));
        });
    }

    fn tax_category(&self, xml: &mut Xml, reason_code: &str, reason: &str) {
        let [code, ..] = self.category.codes();
        xml.value("ID", code);
        if self.category != TaxCategory::NotSubject {
            xml.value("Percent", &self.statement.tax_rate());
        }
        xml.value("TaxExemptionReasonCode", reason_code);
        xml.value("TaxExemptionReason", reason);
        vat_scheme(xml);
    }

    fn totals(&self, xml: &mut Xml) {
        let Sums { net, total, prepaid, payable, .. } = self.sums;
        self.amount(xml, "LineExtensionAmount", net);
        self.amount(xml, "TaxExclusiveAmount", net);
        self.amount(xml, "TaxInclusiveAmount", total);
        let rounding = payable.minus(total.minus(prepaid));
        for (name, amount) in [("PrepaidAmount", prepaid), ("PayableRoundingAmount", rounding)] {
            if !amount.value().is_zero() {
                self.amount(xml, name, amount);
            }
        }
        self.amount(xml, "PayableAmount", payable);
    }

    /// A line is one unit at its net amount, because prorated fees and calls have no exact unit price. A price must not
    /// be negative (BR-27), so a refund has the quantity -1.
    fn line(&self, xml: &mut Xml, nth: u32, line: &Line, net: Amount) {
        let (quantity, price) = if net.value() < Money(0) { ("-1", net.negated()) } else { ("1", net) };
        let Line { quantity: count, detail, .. } = line;
        let description = if count == "1" { detail.clone() } else { format!("Quantity {count}; {detail}") };
        xml.value("ID", &nth.to_string());
        xml.measure(self.names.quantity, ("unitCode", "C62"), quantity);
        self.amount(xml, "LineExtensionAmount", net);
        xml.group("Item", |xml| {
            xml.value("Description", &description);
            xml.value("Name", &line.description);
            xml.group("ClassifiedTaxCategory", |xml| self.tax_category(xml, "", ""));
        });
        xml.group("Price", |xml| self.amount(xml, "PriceAmount", price));
    }

    fn amount(&self, xml: &mut Xml, name: &str, amount: Amount) {
        xml.measure(name, ("currencyID", &self.statement.currency), &amount.to_string());
    }
}
