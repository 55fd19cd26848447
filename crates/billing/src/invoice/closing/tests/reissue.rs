//! An invoice that is issued again, and the statement of account.

use super::contracts::{customer, in_advance};
use super::periods::{day, period};
use super::*;
use crate::accounting::period::{Cut, Period};
use crate::invoice::Replacing;

impl Provider {
    pub(super) fn reissue(&mut self, nth: usize) -> Outcome {
        self.state.billing.check_reissue(&self.state, &self.state.commerce, self.invoice(nth))?;
        let document = StoredDocument::Rounded(Box::new(self.issued[nth].statement.clone()));
        let Replacing { invoice, action, .. } =
            document.replacing(&self.state, &self.ledger, self.invoice(nth), "wrong").unwrap();
        self.issued.push(Draft {
            number: action.files.number.clone(),
            statement: invoice,
            due: action.files.due,
        });
        self.try_run(Action::Tenant(ACME, TenantAction::Reissue(Box::new(action))))
    }

    /// The opening balance, and each row.
    pub(super) fn account_statement(&self, first: &str, last: &str) -> Vec<String> {
        let period = Period { since: Cut::before_day(day(first), None), until: Cut::END, zone: None };
        let statement = self.books(&period).account_statement(ACME, &[], day(last)).unwrap();
        let rows = statement
            .rows
            .iter()
            .map(|row| format!("{} {} {} {}", row.date, row.description, row.amount, row.balance));
        std::iter::once(statement.opening.to_string()).chain(rows).collect()
    }
}

fn reverse_charge() -> Value {
    json!({"invoices": {"issuer": "us", "pricing": "net", "vat_id": "FR12345678901", "reverse_charge": true,
        "address": ["Acme SA"], "customer_number": "K-7"}})
}

#[test]
fn the_new_invoice_has_the_present_taxes_and_the_payments_of_the_wrong_one() {
    for (paid, due, status, balance) in
        [("120", "0.00", PaymentStatus::Paid, "20.00"), ("30", "70.00", PaymentStatus::Open, "-70.00")]
    {
        let mut provider = Provider::open(7, taxed("20", "net"));
        provider.call("100");
        provider.bill_at("02-01T00");
        provider.post(EntryKind::TopUp, paid);
        provider.put("acme", reverse_charge(), json!({}));
        provider.reissue(0).unwrap();
        let new = &provider.issued[1].statement;
        assert_eq!(
            [&*provider.issued[1].number, &new.address[0], &new.customer_number],
            ["00000003", "Acme SA", "K-7"]
        );
        assert_eq!((new.reverse_charge, new.amount_due.to_string()), (true, due.to_owned()));
        assert_eq!([provider.status(0), provider.status(1)], [PaymentStatus::Credited, status]);
        assert_eq!([provider.balance(), provider.tax_in_ledger()], [balance, "0.00"]);
        assert_eq!(provider.itemised(1), provider.itemised(0));
        let revenue = ["revenues:call_revenue", "revenues"]
            .map(|name| provider.credited(name, &period("01-01", "12-31")));
        assert_eq!(revenue, ["100.00", "100.00"]);
        assert!(provider.reissue(0).is_err());
    }
}

#[test]
fn the_payment_of_the_wrong_invoice_does_not_go_to_another_one() {
    let mut provider = customer(&json!({}), &invoiced());
    provider.bill_months(2..=3);
    provider.post(EntryKind::TopUp, "21");
    provider.reissue(0).unwrap();
    assert_eq!([1, 2].map(|nth| provider.status(nth)), [PaymentStatus::Open, PaymentStatus::Paid]);
}

#[test]
fn an_invoice_that_is_being_collected_is_not_issued_again() {
    use tandem_state::commerce::{Card, GatewayReport, PaymentState};
    let mut provider = customer(&json!({}), &invoiced());
    let gateway = of::<config::PaymentGateway>(json!({"name": "card", "secret_key": "key"}));
    provider.configure(ConfigChange::put("", gateway));
    let act = |action| Action::Tenant(ACME, action);
    let (method, return_url) = (PaymentMethod::CardSetup, "https://acme.example/".to_owned());
    provider.run(act(TenantAction::StartPayment(NewPayment { method, return_url, ..NewPayment::default() })));
    let report = |provider: &mut Provider, card| {
        let id = provider.state.commerce.payments_of(ACME).next_back().unwrap().id;
        let report = GatewayReport { state: Some(PaymentState::Succeeded), card, ..GatewayReport::default() };
        provider.run(act(TenantAction::ReportPayment(id, Box::new(report))));
    };
    report(&mut provider, Some(Card { id: "pm_1".into(), ..Card::default() }));
    provider.bill_months(2..=2);
    provider.run(Action::Review(vec![ACME]));
    assert!(provider.reissue(0).unwrap_err().to_string().contains("is being collected"));
    report(&mut provider, None);
    provider.reissue(0).unwrap();
    assert_eq!(provider.status(1), PaymentStatus::Paid);
}

#[test]
fn a_refund_and_the_credit_for_unused_time_follow_the_new_invoice() {
    let mut provider = customer(&in_advance(3), &taxed("20", "net"));
    provider.call("10");
    provider.bill_at("02-01T00");
    provider.subscribe(&reverse_charge(), &["office"]);
    provider.reissue(0).unwrap();
    assert_eq!(provider.deferred(), "93.00");
    provider.rerate("4");
    provider.bill_at("03-01T00");
    provider.subscribe(&reverse_charge(), &[]);
    provider.bill_at("04-01T00");
    assert_eq!(provider.totals(), ["148.80", "124.00", "-4.00", "-62.00"]);
    let mut corrections = provider.issued[2..].iter().flat_map(|one| &one.statement.lines);
    assert!(corrections.all(|line| line.corrects.as_deref() == Some("00000003")));
    assert_eq!(
        [provider.balance(), provider.tax_in_ledger(), provider.deferred()],
        ["-58.00", "0.00", "0.00"]
    );
}

#[test]
fn a_statement_has_documents_and_payments_and_no_charge_that_awaits_its_invoice() {
    let mut provider = customer(&in_advance(1), &taxed("10", "net"));
    provider.bill_months(2..=3);
    provider.travel(hour("03-05T12"));
    provider.post(EntryKind::TopUp, "50");
    provider.bill_months(4..=4);
    provider.call("7");
    assert_eq!(
        provider.account_statement("02-02", "03-31"),
        ["57.20", "2027-03-01 Invoice 00000002 34.10 91.30", "2027-03-05 Payment -50.00 41.30"]
    );
    provider.post(EntryKind::Refund, "5");
    let rows = provider.account_statement("02-02", "04-30");
    let open = provider.state.billing.total_open(ACME);
    assert_eq!(*rows.last().unwrap(), format!("2027-04-01 Credits for the next invoice -5.50 {open}"));
}
