//! Writes a [`Statement`] as an e-invoice in the syntax UBL 2.1. The schema fixes the order of elements.
//!
//! The document meets Peppol BIS Billing 3 if the parties have what that needs, and otherwise EN 16931.

mod legacy;
mod peppol;
mod requirements;
mod sums;
pub(super) mod xml;

use std::collections::BTreeSet;

use tandem_state::billing::money::Money;
use tandem_state::config::PostalAddress;

use self::sums::{Breakdown, Sums, Vat};
use self::xml::Xml;
use super::amount::trimmed;
use super::{Amount, Line, Party, Statement};

/// EN 16931 allows no more decimal places in an amount.
const PLACES_MAX: u32 = 2;
const EN_16931: &str = "urn:cen.eu:en16931:2017";

impl Statement {
    /// The e-invoice, or the settings that it lacks.
    pub fn ubl(&self, number: &str) -> Result<String, Vec<String>> {
        if self.is_of_format_4() {
            return legacy::write(self, number);
        }
        let sums = Sums::of(self);
        let missing = requirements::missing(self, &sums);
        if !missing.is_empty() {
            return Err(missing);
        }
        let names = if self.is_credit_note() { &CREDIT_NOTE } else { &INVOICE };
        let ubl = Ubl { statement: self, number, names, is_peppol: peppol::missing(self).is_empty(), sums };
        Ok(Xml::document(names.root, |xml| ubl.write(xml)))
    }

    /// The data that the e-invoice lacks for Peppol BIS Billing 3.
    pub fn missing_for_peppol(&self) -> Vec<String> {
        [requirements::missing(self, &Sums::of(self)), peppol::missing(self)].concat()
    }

    /// The numbers of the invoices that the document or its lines correct.
    fn corrected_numbers(&self) -> BTreeSet<&str> {
        let of_lines = self.lines.iter().filter_map(|line| line.corrects.as_deref());
        of_lines.chain(self.corrects.as_ref().map(|one| one.number.as_str())).collect()
    }
}

/// The element names and the type code (UNTDID 1001) of a kind of document.
struct Names {
    root: &'static str,
    type_code: &'static str,
    quantity: &'static str,
}

const INVOICE: Names = Names { root: "Invoice", type_code: "380", quantity: "InvoicedQuantity" };
const CREDIT_NOTE: Names = Names { root: "CreditNote", type_code: "381", quantity: "CreditedQuantity" };

struct Ubl<'a> {
    statement: &'a Statement,
    number: &'a str,
    names: &'a Names,
    is_peppol: bool,
    sums: Sums,
}

impl Ubl<'_> {
    fn write(&self, xml: &mut Xml) {
        self.header(xml);
        self.references(xml);
        xml.group("AccountingSupplierParty", |xml| self.party(xml, &self.statement.seller, true));
        xml.group("AccountingCustomerParty", |xml| self.party(xml, &self.statement.buyer, false));
        self.payment(xml);
        self.levies(xml);
        self.tax(xml);
        xml.group("LegalMonetaryTotal", |xml| self.totals(xml));
        for (nth, (line, vat)) in (1..).zip(&self.sums.lines) {
            xml.group(&format!("{}Line", self.names.root), |xml| self.line(xml, nth, line, *vat));
        }
    }

    fn header(&self, xml: &mut Xml) {
        let Statement { tenant, issued, due, currency, buyer_reference, .. } = self.statement;
        xml.value("CustomizationID", if self.is_peppol { peppol::CUSTOMIZATION } else { EN_16931 });
        if self.is_peppol {
            xml.value("ProfileID", peppol::PROFILE);
        }
        xml.value("ID", self.number);
        xml.value("IssueDate", issued);
        if !self.statement.is_credit_note() {
            xml.value("DueDate", due.as_deref().unwrap_or_default());
        }
        xml.value(&format!("{}TypeCode", self.names.root), self.names.type_code);
        xml.value("Note", &self.note());
        xml.value("DocumentCurrencyCode", currency);
        if let Some((currency, _)) = &self.sums.converted_vat {
            xml.value("TaxCurrencyCode", currency);
        }
        // Peppol requires a reference (R003), and the buyer knows its account's name.
        let needs_default = self.is_peppol && buyer_reference.trim().is_empty();
        xml.value("BuyerReference", if needs_default { tenant } else { buyer_reference });
    }

    /// The facts that have no element. Peppol allows one note (R002).
    fn note(&self) -> String {
        let Statement { currency, total, taxes, brought_forward, .. } = self.statement;
        let exact = (total.places() > PLACES_MAX)
            .then(|| format!("EN 16931 allows two decimal places. The exact total is {currency} {total}."));
        let earlier = brought_forward.map(|earlier| {
            format!(
                "Balance brought forward: {currency} {earlier}. It is not a part of this document's totals."
            )
        });
        let exemptions = taxes.iter().filter_map(|one| one.exemption());
        let notes: Vec<String> = exact.into_iter().chain(earlier).chain(exemptions).collect();
        notes.join(" ")
    }

    fn references(&self, xml: &mut Xml) {
        xml.group("InvoicePeriod", |xml| {
            xml.value("StartDate", &self.statement.from);
            xml.value("EndDate", &self.statement.until);
        });
        for number in self.statement.corrected_numbers() {
            let corrected = self.statement.corrects.as_ref().filter(|one| one.number == number);
            xml.group("BillingReference", |xml| {
                xml.group("InvoiceDocumentReference", |xml| {
                    xml.value("ID", number);
                    xml.value("IssueDate", corrected.map_or("", |one| one.issued.as_str()));
                });
            });
        }
    }

    fn party(&self, xml: &mut Xml, party: &Party, is_seller: bool) {
        let Some(address) = &party.postal_address else { return };
        // Rule BR-O-02 forbids VAT IDs on a document that is not subject to VAT. BR-CO-26 still needs the seller's ID.
        let (vat_id, may_name_vat_id) = (peppol::vat_id(party), !self.sums.is_outside_scope());
        xml.group("Party", |xml| {
            if let Some((scheme, id)) = peppol::endpoint(party) {
                xml.measure("EndpointID", ("schemeID", scheme), &id);
            }
            if is_seller && !may_name_vat_id && party.registration_number.trim().is_empty() {
                xml.group("PartyIdentification", |xml| xml.value("ID", &vat_id));
            }
            xml.group("PostalAddress", |xml| postal_address(xml, address));
            if !vat_id.is_empty() && may_name_vat_id {
                xml.group("PartyTaxScheme", |xml| {
                    xml.value("CompanyID", &vat_id);
                    vat_scheme(xml);
                });
            }
            xml.group("PartyLegalEntity", |xml| {
                xml.value("RegistrationName", &address.name);
                match peppol::legal_id(party) {
                    (Some(scheme), id) => xml.measure("CompanyID", ("schemeID", scheme), &id),
                    (None, id) => xml.value("CompanyID", &id),
                }
            });
            if !party.email.is_empty() || !party.telephone.trim().is_empty() {
                xml.group("Contact", |xml| {
                    xml.value("Name", &address.name);
                    xml.value("Telephone", &party.telephone);
                    xml.value("ElectronicMail", &party.email);
                });
            }
        });
    }

    /// The codes are those of UNTDID 4461.
    fn payment(&self, xml: &mut Xml) {
        let Statement { iban, bic, .. } = self.statement;
        // The buyer's software would transfer an amount that a direct debit collects as well.
        if !iban.is_empty() && !self.statement.is_credit_note() && self.statement.debited().is_none() {
            xml.group("PaymentMeans", |xml| {
                // A credit transfer. Within Denmark it must be named a SEPA credit transfer (DK-R-005).
                xml.value(
                    "PaymentMeansCode",
                    if peppol::is_within(self.statement, "DK") { "58" } else { "30" },
                );
                xml.value("PaymentID", self.number);
                xml.group("PayeeFinancialAccount", |xml| {
                    xml.value("ID", &iban.replace(' ', ""));
                    if !bic.trim().is_empty() {
                        xml.group("FinancialInstitutionBranch", |xml| xml.value("ID", bic));
                    }
                });
            });
        } else if peppol::is_within(self.statement, "DE") {
            // DE-R-001 requires a means of payment on every document. This one is "not defined".
            xml.group("PaymentMeans", |xml| xml.value("PaymentMeansCode", "1"));
        }
        xml.group("PaymentTerms", |xml| xml.value("Note", &self.statement.payment_terms()));
    }

    fn levies(&self, xml: &mut Xml) {
        for (name, amount) in &self.sums.levies {
            xml.group("AllowanceCharge", |xml| {
                xml.value("ChargeIndicator", "true");
                xml.value("AllowanceChargeReason", name);
                self.amount(xml, "Amount", *amount);
                xml.group("TaxCategory", |xml| item_category(xml, self.sums.untaxed));
            });
        }
    }

    fn tax(&self, xml: &mut Xml) {
        xml.group("TaxTotal", |xml| {
            self.amount(xml, "TaxAmount", self.sums.vat);
            for (vat, breakdown) in &self.sums.breakdown {
                xml.group("TaxSubtotal", |xml| self.subtotal(xml, *vat, breakdown));
            }
        });
        if let Some((currency, amount)) = &self.sums.converted_vat {
            let text = amount.to_string();
            xml.group("TaxTotal", |xml| xml.measure("TaxAmount", ("currencyID", currency), &text));
        }
    }

    fn subtotal(&self, xml: &mut Xml, vat: Vat, breakdown: &Breakdown) {
        self.amount(xml, "TaxableAmount", breakdown.net);
        self.amount(xml, "TaxAmount", breakdown.tax);
        xml.group("TaxCategory", |xml| {
            xml.value("ID", vat.code());
            xml.value("Percent", &trimmed(vat.percent));
            xml.value("TaxExemptionReasonCode", vat.reason_code());
            xml.value("TaxExemptionReason", &breakdown.reason(vat));
            vat_scheme(xml);
        });
    }

    fn totals(&self, xml: &mut Xml) {
        let Sums { net, total, vat, prepaid, payable, .. } = self.sums;
        let without_vat = total.minus(vat);
        self.amount(xml, "LineExtensionAmount", net);
        self.amount(xml, "TaxExclusiveAmount", without_vat);
        self.amount(xml, "TaxInclusiveAmount", total);
        if !self.sums.levies.is_empty() {
            self.amount(xml, "ChargeTotalAmount", without_vat.minus(net));
        }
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
    fn line(&self, xml: &mut Xml, nth: u32, line: &Line, vat: Vat) {
        let Line { quantity: count, detail, net, .. } = line;
        let (quantity, price) = if net.value() < Money(0) { ("-1", net.negated()) } else { ("1", *net) };
        let description = if count == "1" { detail.clone() } else { format!("Quantity {count}; {detail}") };
        xml.value("ID", &nth.to_string());
        xml.measure(self.names.quantity, ("unitCode", "C62"), quantity);
        self.amount(xml, "LineExtensionAmount", *net);
        xml.group("Item", |xml| {
            xml.value("Description", &description);
            xml.value("Name", &line.description);
            xml.group("ClassifiedTaxCategory", |xml| item_category(xml, vat));
        });
        xml.group("Price", |xml| self.amount(xml, "PriceAmount", price));
    }

    fn amount(&self, xml: &mut Xml, name: &str, amount: Amount) {
        xml.measure(name, ("currencyID", &self.statement.currency), &amount.to_string());
    }
}

/// The category of a line or a charge. One that is not subject to VAT has no rate (BR-O-05, BR-O-07).
fn item_category(xml: &mut Xml, vat: Vat) {
    xml.value("ID", vat.code());
    if !vat.is_outside_scope() {
        xml.value("Percent", &trimmed(vat.percent));
    }
    vat_scheme(xml);
}

fn postal_address(xml: &mut Xml, address: &PostalAddress) {
    xml.value("StreetName", &address.street);
    xml.value("AdditionalStreetName", &address.street_2);
    xml.value("CityName", &address.city);
    xml.value("PostalZone", &address.postcode);
    xml.value("CountrySubentity", &address.region);
    xml.group("Country", |xml| xml.value("IdentificationCode", &address.country));
}

fn vat_scheme(xml: &mut Xml) {
    xml.group("TaxScheme", |xml| xml.value("ID", "VAT"));
}

#[cfg(test)]
mod tests;
