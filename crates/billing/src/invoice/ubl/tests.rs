//! Checks sample documents. With `TANDEM_UBL_SAMPLES` set to a folder, they are also written there for a validator.

use std::path::Path;
use std::sync::Arc;

use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use tandem_state::billing::{ChargeKind, Treatment};
use tandem_state::config::InvoiceSettings;

use super::*;
use crate::invoice::line::Item;
use crate::invoice::printer::lay_out;
use crate::invoice::sheet::Fonts;
use crate::invoice::{ConvertedTax, LineKind, Printer, StoredDocument};

const NUMBER: &str = "INV-00000017";

fn money(text: &str) -> Money {
    text.parse().unwrap()
}

fn party(country: &str, vat_id: &str, peppol_id: &str) -> Party {
    let address = json!({"name": "Müller & <Søn>", "street": "Ring 1", "postcode": "10115", "city": "Town",
        "country": country});
    let (postal_address, email) = (serde_json::from_value(address).unwrap(), "billing@example.com".into());
    Party { postal_address, vat_id: vat_id.into(), peppol_id: peppol_id.into(), email, ..Party::default() }
}

/// An unpaid invoice within Germany. Each line is a kind of charge, its price, and the tenant's tax settings then.
fn statement(currency: &str, lines: &[(ChargeKind, &str, &Value)]) -> Statement {
    let item = |&(product, price, settings): &(ChargeKind, &str, &Value)| {
        let mut settings = settings.clone();
        settings["issuer"] = "us".into();
        let treatment = Treatment::of(Some(&serde_json::from_value::<InvoiceSettings>(settings).unwrap()));
        let line = Line::new(LineKind::OneTime, format!("{product:?}"), String::new(), money(price));
        Item { line, product, treatment: Arc::new(treatment) }
    };
    let mut statement = Statement {
        issued: "2027-01-01".into(),
        from: "2026-12-01".into(),
        until: "2026-12-31".into(),
        seller: Party { telephone: "+49 30 123456".into(), ..party("DE", "DE 123456789", "") },
        buyer: party("DE", "DE987654321", "0088:5790000435968"),
        iban: "DE89 3704 0044 0532 0130 00".into(),
        issuer_name: "us".into(),
        ..Statement::blank("acme", currency)
    };
    statement.add_up(lines.iter().map(item).collect(), &Treatment::default());
    with_debt(statement, "0")
}

fn with_debt(mut statement: Statement, earlier: &str) -> Statement {
    let debt = statement.total.value().plus(money(earlier)).max(Money(0));
    statement.set_terms("2027-01-15".into(), debt);
    statement
}

fn simple(currency: &str, settings: &Value) -> Statement {
    statement(currency, &[(ChargeKind::Plan, "100.004", settings), (ChargeKind::Calls, "23.457", settings)])
}

fn vat(percent: &str) -> Value {
    json!({"tax_percent": percent, "pricing": "net"})
}

fn untaxed(category: &str) -> Value {
    json!({"tax_category": category, "tax_exemption_reason": "Article 44"})
}

fn with_levies() -> Statement {
    let settings = json!({"pricing": "net", "taxes": [{"name": "State tax", "percent": "6.25"},
        {"name": "Federal fee", "percent": "30", "on": ["calls"]}]});
    let seller = Party { registration_number: "123".into(), ..party("US", "", "9959:12-3456789") };
    Statement { seller, buyer: party("US", "", "0060:123456789"), ..simple("USD", &settings) }
}

fn converted() -> Statement {
    let tax = Amount::rounded(money("21.11"), 2);
    let converted_tax = Some(ConvertedTax { currency: "EUR".into(), tax, rate: money("0.9") });
    Statement { converted_tax, ..simple("USD", &vat("19")) }
}

fn negative_month() -> Statement {
    statement("EUR", &[(ChargeKind::Plan, "10", &vat("19")), (ChargeKind::Calls, "-30", &vat("19"))])
}

fn domestic(country: &str, vat_id: &str, registration_number: &str, peppol_id: &str) -> Statement {
    let buyer = party(country, vat_id, peppol_id);
    let seller = Party { registration_number: registration_number.into(), ..buyer.clone() };
    Statement { seller, buyer, ..simple("EUR", &vat("25")) }
}

/// Documents that meet Peppol's rules.
fn samples() -> Vec<(&'static str, Statement)> {
    let credited = |invoice: Statement| invoice.reversal("INV-00000016", (Money(0), money("50")), "Outage");
    let reverse = json!({"reverse_charge": true, "vat_id": "FR12345678901"});
    let levied = json!({"tax_percent": "19", "taxes": [{"name": "Levy", "percent": "2", "on": ["calls"]}]});
    let mixed = [vat("19"), vat("7"), vat("0"), untaxed("outside_scope"), untaxed("exempt"), reverse.clone()];
    let mixed = statement("EUR", &mixed.each_ref().map(|settings| (ChargeKind::Calls, "20.005", settings)));
    vec![
        ("net", simple("EUR", &vat("19"))),
        ("gross", simple("EUR", &json!({"tax_percent": "7.7"}))),
        ("yen", simple("JPY", &json!({"tax_percent": "10"}))),
        ("dinar", simple("KWD", &levied)),
        ("reverse-charge", Statement { buyer: party("FR", "FR12345678901", ""), ..simple("EUR", &reverse) }),
        ("zero-rated", simple("EUR", &untaxed("zero_rated"))),
        ("exempt", simple("EUR", &untaxed("exempt"))),
        ("export", simple("EUR", &untaxed("export"))),
        ("outside-scope", simple("EUR", &untaxed("outside_scope"))),
        ("mixed-credit-note", credited(mixed.clone())),
        ("mixed", mixed),
        ("vat-and-levy", simple("EUR", &levied)),
        ("levies", with_levies()),
        ("levies-credit-note", credited(with_levies())),
        ("converted", converted()),
        ("converted-credit-note", credited(converted())),
        ("negative-month", negative_month()),
        ("brought-forward", with_debt(simple("EUR", &vat("19")), "40")),
        ("prepaid", with_debt(simple("EUR", &vat("19")), "-40")),
        ("only-debt", with_debt(statement("EUR", &[]), "40")),
        ("denmark", domestic("DK", "DK12345678", "12345678", "0184:12345678")),
        ("iceland", domestic("IS", "IS123456", "550169-2829", "0196:5501692829")),
        ("italy", domestic("IT", "IT01234567897", "", "")),
        ("netherlands", domestic("NL", "NL123456789B01", "12345678", "0106:12345678")),
        ("norway", domestic("NO", "NO974760673MVA", "974760673", "0192:974760673")),
        ("sweden", domestic("SE", "SE556036079301", "556036-0793", "0007:5560360793")),
    ]
}

/// The content of each element with this name.
fn all<'a>(xml: &'a str, name: &str) -> Vec<&'a str> {
    let (open, close) = (format!("<{name}"), format!("</{name}>"));
    let starts = xml.split(open.as_str()).skip(1).filter(|rest| rest.starts_with([' ', '>']));
    starts.map(|rest| rest.split_once('>').unwrap().1.split_once(close.as_str()).unwrap().0).collect()
}

fn sum(xml: &str, name: &str) -> Money {
    all(xml, name).into_iter().map(money).sum()
}

/// The values in each group with this name.
fn groups(statement: &Statement, name: &str) -> Vec<String> {
    let values = |group: &str| {
        let texts = group.split('>').filter_map(|part| part.split('<').next()).map(str::trim);
        texts.filter(|text| !text.is_empty()).collect::<Vec<_>>().join("|")
    };
    all(&statement.ubl(NUMBER).unwrap(), name).into_iter().map(values).collect()
}

fn printed(statement: &Statement) -> String {
    let (pages, _) = lay_out(&Fonts::load().unwrap(), statement, Some(NUMBER));
    pages.iter().flat_map(|page| page.texts()).map(|(text, ..)| text).collect::<Vec<_>>().join(" ")
}

#[test]
fn each_sample_is_addressed_for_peppol_and_adds_up() {
    for (name, statement) in samples() {
        let xml = statement.ubl(NUMBER).unwrap();
        if let Some(folder) = std::env::var_os("TANDEM_UBL_SAMPLES") {
            let pdf = Printer::load().unwrap().print(&statement, Some(NUMBER), "").unwrap().pdf;
            std::fs::write(Path::new(&folder).join(format!("{name}.pdf")), pdf).unwrap();
            std::fs::write(Path::new(&folder).join(format!("{name}.xml")), &xml).unwrap();
        }
        assert_eq!(all(&xml, "cbc:CustomizationID"), [peppol::CUSTOMIZATION], "{name}");
        assert_eq!(all(&xml, "cbc:ProfileID"), [peppol::PROFILE], "{name}");
        assert_eq!((all(&xml, "cbc:EndpointID").len(), all(&xml, "cbc:BuyerReference")), (2, vec!["acme"]));
        let totals = all(&xml, "cac:LegalMonetaryTotal")[0];
        let total = |name: &str| sum(totals, &format!("cbc:{name}Amount"));
        let lines = [all(&xml, "cac:InvoiceLine"), all(&xml, "cac:CreditNoteLine")].concat().concat();
        assert!(
            !lines.is_empty() && sum(&lines, "cbc:LineExtensionAmount") == total("LineExtension"),
            "{xml}"
        );
        assert_eq!(total("LineExtension").plus(sum(&xml, "cbc:Amount")), total("TaxExclusive"), "{xml}");
        assert_eq!(sum(&xml, "cbc:TaxableAmount"), total("TaxExclusive"), "{xml}");
        let tax = sum(&all(&xml, "cac:TaxSubtotal").concat(), "cbc:TaxAmount");
        assert_eq!(money(all(&xml, "cbc:TaxAmount")[0]), tax, "{xml}");
        assert_eq!(total("TaxExclusive").plus(tax), total("TaxInclusive"), "{xml}");
        let payable = total("TaxInclusive").minus(total("Prepaid")).plus(total("PayableRounding"));
        assert!(payable == total("Payable") && payable >= Money(0), "{xml}");
    }
}

#[test]
fn each_category_has_its_code_and_its_reason() {
    for (category, expected) in [
        ("zero_rated", "123.46|0.00|Z|0|VAT"),
        ("exempt", "123.46|0.00|E|0|Exempt from VAT: Article 44.|VAT"),
        ("export", "123.46|0.00|G|0|VATEX-EU-G|Export, free of VAT: Article 44.|VAT"),
        ("outside_scope", "123.46|0.00|O|0|VATEX-EU-O|Not subject to VAT: Article 44.|VAT"),
    ] {
        let statement = simple("EUR", &untaxed(category));
        assert_eq!(groups(&statement, "cac:TaxSubtotal"), [expected]);
        assert_eq!(groups(&statement, "cac:PartyTaxScheme").is_empty(), category == "outside_scope");
        assert!(printed(&statement).contains(": Article 44."), "{category}");
    }
}

#[test]
fn lines_outside_the_scope_of_vat_are_exempt_beside_taxed_ones() {
    let lines = [(ChargeKind::Plan, "10", &vat("19")), (ChargeKind::Calls, "5", &untaxed("outside_scope"))];
    let statement = statement("EUR", &lines);
    let expected = ["10.00|1.90|S|19|VAT", "5.00|0.00|E|0|Not subject to VAT: Article 44.|VAT"];
    assert_eq!(groups(&statement, "cac:TaxSubtotal"), expected);
    let text = printed(&statement);
    assert!(text.contains("VAT, 19 % of 10.00 1.90") && text.contains("This applies to EUR 5.00."), "{text}");
}

#[test]
fn each_tax_has_its_own_line() {
    let expected =
        ["true|State tax, 6.25 % of 123.46|7.72|O|VAT", "true|Federal fee, 30 % of 23.46|7.04|O|VAT"];
    assert_eq!(groups(&with_levies(), "cac:AllowanceCharge"), expected);
    let text = printed(&with_levies());
    let rows = "Net amount 123.46 State tax, 6.25 % 7.72 Federal fee, 30 % of 23.46 7.04 Total USD 138.22";
    assert!(text.contains(rows), "{text}");
}

#[test]
fn the_tax_is_also_stated_in_the_issuers_currency() {
    let xml = converted().ubl(NUMBER).unwrap();
    assert_eq!(all(&xml, "cbc:TaxCurrencyCode"), ["EUR"]);
    assert!(xml.contains("<cbc:TaxAmount currencyID=\"EUR\">21.11<"), "{xml}");
    assert!(
        printed(&converted()).contains("The tax is EUR 21.11, at the exchange rate of EUR 0.90 for USD 1.")
    );
}

#[test]
fn earlier_debt_is_brought_forward_outside_the_totals() {
    let statement = with_debt(simple("EUR", &vat("19")), "40");
    assert_eq!(groups(&statement, "cbc:PayableAmount"), ["146.92"]);
    assert!(groups(&statement, "cbc:Note")[0].starts_with("Balance brought forward: EUR 40.00."));
    let text = printed(&statement);
    assert!(text.contains("Total EUR 146.92 Balance brought forward 40.00 Amount due EUR 186.92"), "{text}");
}

#[test]
fn a_negative_month_is_a_credit_note() {
    let statement = negative_month();
    assert_eq!(groups(&statement, "cbc:CreditNoteTypeCode"), ["381"]);
    assert_eq!(groups(&statement, "cbc:PayableAmount"), ["23.80"]);
    assert!(groups(&statement, "cbc:DueDate").is_empty());
    assert!(printed(&statement).contains("Credit note INV-00000017"));
}

#[test]
fn a_document_that_lacks_data_for_peppol_claims_only_en_16931() {
    let mut statement = Statement { buyer: party("DE", "", ""), ..simple("EUR", &vat("19")) };
    statement.seller.telephone.clear();
    assert_eq!(statement.missing_for_peppol(), ["the customer's `peppol_id`", "the issuer's `telephone`"]);
    assert_eq!(groups(&statement, "cbc:CustomizationID"), [EN_16931]);
    assert_eq!(groups(&statement, "cbc:EndpointID"), ["DE123456789"]);
}

/// Each digest is that of the e-invoice that commit ea98c74e served for the document.
#[test]
fn a_document_of_format_4_keeps_its_e_invoice() {
    let file =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/data/released/format-4-invoices.jsonl");
    let text = std::fs::read_to_string(file).unwrap();
    assert!(text.lines().count() >= 10);
    for line in text.lines() {
        let served: Value = serde_json::from_str(line).unwrap();
        let stored = StoredDocument::from_bytes(served["document"].to_string().as_bytes());
        let Some(StoredDocument::Rounded(statement)) = stored else { panic!("{line}") };
        let xml = statement.ubl(served["number"].as_str().unwrap()).ok();
        let digest =
            xml.map(|xml| Sha256::digest(xml).iter().map(|byte| format!("{byte:02x}")).collect::<String>());
        assert_eq!((json!(digest), json!(statement)), (served["ubl"].clone(), served["document"].clone()));
        assert_eq!(statement.title() == "Invoice", statement.corrects.is_none());
    }
}
