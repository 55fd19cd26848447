//! Invoices from before version 5, and the faults that their backfill finds.

use std::collections::BTreeMap;

use super::*;
use crate::invoice::{Backfill, faults_of};

impl Provider {
    /// Invoices the oldest closed month as an earlier release did, with charges of this amount.
    fn issue_with(&mut self, usage: &str) {
        let until = self.state.billing.accounts()[&ACME].closed_months[0].until;
        self.run(Command::Invoice {
            tenant: ACME,
            until,
            document: Some(FileHash::default()),
            usage: money(usage),
        });
    }

    /// Starts a month in another time zone.
    fn open_month_at(&mut self, now: &str, month_begins: &str, month_ends: &str) {
        let (month_begins, month_ends) = (hour(month_begins), hour(month_ends));
        let periods =
            vec![PeriodBounds { tenant: ACME, day_ends: month_ends, month_ends, month_begins, days: None }];
        self.try_at(hour(now), Command::OpenPeriods { periods }).unwrap();
    }

    /// `rates` has the tax rate of each invoice.
    fn faults(&self, rates: &[&str]) -> Vec<String> {
        let rates: BTreeMap<String, Money> =
            (1..).zip(rates).map(|(nth, rate): (u32, _)| (format!("{nth:08}"), money(rate))).collect();
        let found = faults_of(&self.state, &self.ledger, ACME, &rates).unwrap();
        found.into_iter().map(|(number, fault)| format!("{number}: {fault}")).collect()
    }
}

#[test]
fn right_invoices_have_no_fault() {
    let mut account = taxed("20", "net");
    account["plans"] = json!(["basic"]);
    let mut provider = Provider::open(4, account);
    provider.call("1.004");
    provider.travel(hour("02-01T00"));
    provider.call_since(ACME, hour("01-31T23"), "2.00");
    provider.bill();
    provider.call("4.00");
    provider.post(EntryKind::Refund, "0.50");
    provider.post(EntryKind::TopUp, "10");
    provider.bill_at("03-01T00");
    assert_eq!((provider.issued.len(), provider.faults(&["20", "20"])), (2, Vec::new()));
}

#[test]
fn the_second_invoice_of_a_month_is_named() {
    let mut provider = Provider::open(4, invoiced());
    provider.travel(hour("01-10T00"));
    provider.call("0.60");
    provider.open_month_at("02-01T00", "01-01T05", "02-01T05");
    provider.issue_with("0.60");
    provider.travel(hour("02-01T05"));
    provider.issue_with("0.60");
    assert_eq!(provider.faults(&[]), ["00000002: its period overlaps that of invoice 00000001"]);
}

#[test]
fn an_invoice_that_lacks_a_charge_is_named() {
    let mut provider = Provider::open(4, invoiced());
    provider.travel(hour("01-10T00"));
    provider.call("0.60");
    provider.call("0.20");
    provider.travel(hour("02-01T00"));
    provider.issue_with("0.60");
    let expected = "00000001: it has charges of USD 0.60, but the ledger has 0.80 for its period";
    assert_eq!(provider.faults(&[]), [expected]);
    assert!(faults_of(&provider.state, &MemoryLedger::default(), ACME, &BTreeMap::new()).is_err(), "it lags");
}

#[test]
fn a_correction_at_another_tax_rate_is_named() {
    let mut provider = Provider::open(4, invoiced());
    provider.travel(hour("01-10T00"));
    provider.call("6.00");
    provider.bill_at("02-10T00");
    let cdr = provider
        .ledger
        .entries(ACME)
        .iter()
        .find(|one| one.entry.is_cost_of_call())
        .unwrap()
        .entry
        .cdr
        .clone();
    let corrections = vec![Correction { payer: ACME, cdr, amount: money("5.40"), corrects: None }];
    provider.run(Command::Rerate { tenant: ACME, after: 0, corrections, reason: "new rates".into() });
    provider.bill_at("03-01T00");
    assert_eq!(provider.faults(&["20", "20"]), Vec::<String>::new());
    let expected = "00000002: it corrects a call of invoice 00000001 with 25 % of tax, not 20 %";
    assert_eq!(provider.faults(&["20", "25"]), [expected]);
}

#[test]
fn an_unrounded_invoice_gets_its_pdf_its_tax_and_the_issuer_of_its_letterhead() {
    let mut provider = Provider::open(4, invoiced());
    provider.configure(ConfigChange::put(
        "",
        of::<Issuer>(json!({"name": "old", "address": ["Old Ltd", "Leeds"]})),
    ));
    let document: StoredDocument = of(json!({
        "tenant": "acme", "issuer": ["Old Ltd", "York"], "foot": "", "address": ["Acme Ltd."], "currency": "USD",
        "from": "2026-11-01", "until": "2026-11-30", "usage": [], "plans": [], "total": "3.214238",
        "tax_percent": "20.00", "tax": "0.535706",
    }));
    let invoice = Invoice { number: "00000001".into(), tenant: ACME, ..Invoice::default() };
    let Backfill { facts, pdf, ubl } = Backfill::of(&provider.state, &invoice, &document).unwrap();
    let StoredDocument::Unrounded(document) = document else { panic!("a rounded invoice") };
    assert!(pdf.is_some() && pdf == document.pdf("00000001") && ubl.is_none());
    assert_eq!((facts.issuer.as_str(), facts.taxes[0].tax), ("old", money("0.54")));
}
