//! Accounting dates, closed periods, and the reports that go by them.

use std::collections::BTreeMap;

use tandem_state::billing::Day;
use tandem_state::config::Number;

use super::*;
use crate::accounting::journal::Books;
use crate::accounting::ledger::Ledger;
use crate::accounting::period::{Cut, Period, date_of};
use crate::accounting::reports::{Aged, Levy};
use crate::accounting::transaction::{Subject, Transaction};

pub(super) fn day(text: &str) -> Day {
    format!("2027-{text}").parse().unwrap()
}

pub(super) fn period(since: &str, until: &str) -> Period {
    let [since, until] = [since, until].map(|text| Cut::before_day(day(text), None));
    Period { since, until, zone: None }
}

/// The credit of each account.
pub(super) fn sums(all: impl IntoIterator<Item = Transaction>) -> BTreeMap<String, Money> {
    let mut sums = BTreeMap::<String, Money>::new();
    for (account, amount) in
        all.into_iter().filter(|one| one.subject != Subject::BroughtForward).flat_map(|one| one.postings)
    {
        let sum = sums.entry(account).or_default();
        *sum = sum.minus(amount);
    }
    sums
}

impl Provider {
    pub(super) fn books<'a>(&'a self, period: &'a Period) -> Books<'a> {
        Books { state: &self.state, source: &self.ledger, period, now: self.state.time }
    }

    /// The sum that the journal of a period credits to the accounts that begin so.
    pub(super) fn credited(&self, accounts: &str, period: &Period) -> String {
        let all = self.books(period).journal([ACME].into_iter(), None).flat_map(|item| item.unwrap().1);
        sums(all)
            .into_iter()
            .filter(|(name, _)| name.starts_with(accounts))
            .map(|(_, sum)| sum)
            .sum::<Money>()
            .to_string()
    }

    fn owed_before(&self, until: &str) -> String {
        let cut = Cut::before_day(day(until), None);
        let position =
            Ledger { source: &self.ledger, tenant: ACME, now: self.state.time }.position(cut).unwrap();
        Aged::before(&self.state, ACME, (cut, &position), &|_| true).total().to_string()
    }

    fn transfer(&mut self, amount: &str, date: &str) {
        let (method, value_date) = (PaymentMethod::BankTransfer, day(date).to_string());
        let payment = NewPayment { method, amount: money(amount), value_date, ..NewPayment::default() };
        self.run(Action::Tenant(ACME, TenantAction::StartPayment(payment)));
    }

    fn close(&mut self, until: &str) -> Outcome {
        self.try_run(Action::CloseBooks(TenantId::PROVIDER, "us".into(), day(until)))
    }
}

#[test]
fn an_invoices_revenue_is_in_its_month_and_its_tax_on_its_date() {
    for (zone, midnight) in [("Europe/Berlin", "02-28T23"), ("America/Los_Angeles", "03-01T08")] {
        let account = json!({"plans": ["basic"], "invoices": {"issuer": "us", "tax_percent": "20"}});
        let mut provider = Provider::open(6, account.clone());
        provider.put("acme", account, json!({"timezone": zone}));
        provider.bill_at("02-01T00");
        provider.travel(hour("02-01T09"));
        provider.charge("120", ChargeKind::OneTime);
        provider.travel(ClusterTime(hour(midnight).0 - 1_000));
        provider.call("1.20");
        provider.bill_at(midnight);
        let (invoice, [february, march]) =
            (provider.invoice(1), [period("02-01", "03-01"), period("03-01", "04-01")]);
        assert_eq!(provider.credited("revenues", &february), invoice.net().to_string(), "{zone}");
        assert_eq!(provider.credited("liabilities:tax", &march), invoice.tax().to_string(), "{zone}");
        assert!(march.has_document(invoice) && !february.has_document(invoice), "{zone}");
        assert_eq!(
            date_of(&Invoice { date: None, ..invoice.clone() }),
            day("03-01"),
            "an older document in {zone}"
        );
    }
}

#[test]
fn an_issuer_with_a_time_zone_dates_its_documents_and_payments_in_it() {
    let mut provider = Provider::open(6, invoiced());
    provider.put_issuer(json!({"name": "us", "timezone": "America/New_York"}));
    provider.call("10.00");
    provider.bill_at("02-01T00");
    provider.post(EntryKind::TopUp, "10");
    assert_eq!(provider.issued[0].statement.issued, "2027-01-31");
    assert_eq!(provider.credited("assets:payments", &period("01-01", "02-01")), "-10.00");
}

#[test]
fn a_transfer_counts_on_the_banks_date_until_that_period_is_closed() {
    let mut provider = Provider::open(6, taxed("20", "net"));
    provider.charge("100", ChargeKind::OneTime);
    provider.bill_at("02-01T00");
    provider.travel(hour("03-02T10"));
    provider.call("1.00");
    provider.transfer("70", "02-13");
    let february = |provider: &Provider| {
        [provider.credited("assets:payments", &period("02-01", "03-01")), provider.owed_before("03-01")]
    };
    assert_eq!(
        (february(&provider), provider.owed_before("02-13")),
        (["-70.00", "50.00"].map(String::from), "120.00".into())
    );
    assert!(provider.close("03-04").is_err(), "the future");
    provider.close("03-01").unwrap();
    assert!(provider.close("02-01").is_err(), "it would open February again");
    provider.transfer("50", "02-20");
    assert_eq!(february(&provider), ["-70.00", "50.00"]);
    assert_eq!(provider.credited("assets:payments", &period("03-01", "03-02")), "-50.00");
}

#[test]
fn a_month_that_is_billed_after_its_closing_counts_in_the_next() {
    let mut provider = Provider::open(6, json!({"plans": ["basic"], "invoices": {"issuer": "us"}}));
    provider.travel(hour("02-01T00"));
    provider.close("02-01").unwrap();
    provider.bill();
    let revenue =
        [period("01-01", "02-01"), period("02-01", "03-01")].map(|one| provider.credited("revenues", &one));
    assert_eq!(revenue, ["0.00", "31.00"]);
}

#[test]
fn each_levy_has_its_row_and_its_account() {
    let invoices = json!({"issuer": "us", "pricing": "net",
        "taxes": [{"name": "USF", "percent": "30", "on": ["interstate_calls"]},
            {"name": "Sales", "percent": "5", "on": ["calls"], "place": "US-TX"}],
        "surcharges": [{"name": "E911", "monthly": "0.50", "per": "number", "place": "US-TX", "whole_months": true},
            {"name": "Relay", "monthly": "3.10", "per": "number"}]});
    let mut provider = Provider::open(6, json!({ "invoices": invoices }));
    provider.travel(hour("01-22T00"));
    provider.configure(ConfigChange::put("acme", of::<config::Conference>(json!({"name": "lobby"}))));
    provider.configure(ConfigChange::put(
        "acme",
        of::<Number>(json!({"number": "+15125550100", "to": {"room": "lobby"}})),
    ));
    provider.call_in(ACME, (provider.state.time, Some(Jurisdiction::Interstate)), "10.00");
    provider.call_in(ACME, (provider.state.time, Some(Jurisdiction::Intrastate)), "20.00");
    provider.bill_at("02-01T00");
    provider.rerate("1.00");
    provider.bill_at("03-01T00");
    assert_eq!(provider.taxes(1).iter().filter(|row| row.starts_with("USF, 30 % of -1.00")).count(), 1);

    let row =
        |(key, sums): (&crate::accounting::reports::TaxKey<'_>, &crate::accounting::reports::TaxTotals)| {
            match key.levy {
                Levy::Tax { name, place, .. } => format!("{name} {place}: {} of {}", sums.owed, sums.net),
                Levy::Surcharge { name, place, .. } => {
                    format!("{name} {place}: {} for {}", sums.owed, sums.lines)
                }
                other => format!("{other:?}: {}", sums.net),
            }
        };
    let detail = crate::accounting::reports::TaxDetail { calls: true, countries: false };
    let rows: Vec<String> = taxes([provider.invoice(0)].into_iter(), detail).iter().map(row).collect();
    let expected = [
        "Sales US-TX: 1.50 of 30.00",
        "USF : 3.00 of 10.00",
        "E911 US-TX: 0.50 for 1.00",
        "Relay : 1.00 for 0.32",
        "Calls(InterstateCalls): 10.00",
        "Calls(IntrastateCalls): 20.00",
    ];
    assert_eq!(rows, expected);

    let february = period("02-01", "02-02");
    let summary = provider.books(&february).summary(ACME, &[]).unwrap();
    assert_eq!(summary.iter().map(|one| one.id.as_str()).collect::<Vec<_>>(), ["00000001"]);
    let summary = sums(summary);
    assert_eq!(summary["revenues:call_revenue:interstate"], money("10"));
    for account in
        ["liabilities:tax:USF", "liabilities:tax:Sales (US-TX)", "liabilities:surcharges:E911 (US-TX)"]
    {
        assert_eq!(provider.credited(account, &february), summary[account].to_string(), "{account}");
    }
}
