//! Credit notes that name lines, and refunds with their tax.

use super::*;
use crate::invoice::NamedLine;

fn whole(line: usize) -> NamedLine {
    NamedLine { line, amount: None }
}

/// January's invoice has calls of 20.00 with two taxes, and a router of 89.00 with one.
fn with_router(pricing: &str) -> Provider {
    let taxes =
        json!([{"name": "Sales", "percent": "8.875"}, {"name": "USF", "percent": "34", "on": ["calls"]}]);
    let mut provider =
        Provider::open(6, json!({"invoices": {"issuer": "us", "pricing": pricing, "taxes": taxes}}));
    provider.call("20.00");
    provider.charge("89", ChargeKind::Hardware);
    provider.bill_at("02-01T00");
    provider
}

#[test]
fn a_named_line_returns_its_own_taxes_and_only_once() {
    let mut provider = with_router("net");
    let note = provider.remainder(0).credit_lines(&[whole(2)], "Returned").unwrap();
    let taxes: Vec<String> =
        note.statement.taxes.iter().map(|one| format!("{} {}", one.name, one.tax)).collect();
    assert_eq!(
        (note.statement.total.to_string(), taxes),
        ("-96.90".to_owned(), vec!["Sales -7.90".to_owned()])
    );
    provider.issue(0, note);
    let refusal = |named| provider.remainder(0).credit_lines(&[named], "again").unwrap_err();
    assert_eq!(refusal(whole(2)), "nothing is left of line 2");
    assert!(refusal(whole(3)).contains("no line 3") && refusal(whole(0)).contains("no line 0"));
    assert!(refusal(NamedLine { line: 1, amount: Some(money("20.01")) }).contains("20.00"));
}

#[test]
fn lines_and_amounts_in_any_order_return_the_whole_invoice() {
    for (pricing, order) in
        [("net", [1, 0, 2]), ("gross", [0, 2, 1]), ("gross", [2, 1, 0]), ("net", [0, 1, 2])]
    {
        let mut provider = with_router(pricing);
        for line in order {
            let rest = provider.remainder(0);
            let most = provider.state.billing.creditable(&provider.state, provider.invoice(0));
            let note = if line == 0 {
                rest.credit(most.min(money("3.33")), "x")
            } else {
                rest.credit_lines(&[whole(line)], "x").unwrap()
            };
            if !most.is_zero() {
                provider.issue(0, note);
            }
        }
        assert_eq!([provider.balance(), provider.tax_in_ledger()], ["0.00", "0.00"], "{pricing} {order:?}");
    }
}

#[test]
fn a_call_is_returned_once_by_its_line_and_by_a_refund() {
    let mut provider = with_router("net");
    provider.rerate("15.00");
    assert_eq!(
        provider.remainder(0).lines().map(|left| left.to_string()).collect::<Vec<_>>(),
        ["5.00", "89.00"]
    );
    let note = provider.remainder(0).credit_lines(&[whole(1)], "Outage").unwrap();
    provider.issue(0, note);
    let call = provider.ledger.entries(ACME).iter().find(|one| one.entry.is_cost_of_call()).unwrap();
    assert_eq!(
        billing::RefundRoom::new(&provider.state).take(ACME, &Corrected::of(call), money("5")),
        Money(0)
    );
}

#[test]
fn a_refund_settles_its_invoice_together_with_its_tax() {
    for (version, cost, open) in [(5, "60.00", "11.40"), (6, "60.00", "0.00"), (6, "0.346", "0.00")] {
        let mut provider = Provider::open(version, taxed("19", "net"));
        provider.call(cost);
        provider.bill_at("02-01T00");
        provider.rerate(cost);
        assert_eq!(provider.state.billing.total_open(ACME), money(open), "{cost} at version {version}");
        provider.bill_at("03-01T00");
        assert_eq!((provider.balance(), provider.status(0)), ("0.00".to_owned(), PaymentStatus::Paid));
    }
}

#[test]
fn a_call_is_refunded_only_as_far_as_a_share_has_left_its_line() {
    let mut provider = with_router("gross");
    let note = provider.remainder(0).credit(money("54.50"), "Half");
    provider.issue(0, note);
    provider.rerate("4.00");
    let call = provider.ledger.entries(ACME).iter().find(|one| one.entry.is_cost_of_call()).unwrap();
    let room = billing::RefundRoom::new(&provider.state).take(ACME, &Corrected::of(call), money("16"));
    assert_eq!(room, money("6.00"));
}

#[test]
fn a_reversed_charge_is_on_no_invoice_and_settles_none() {
    for pricing in ["net", "gross"] {
        let mut provider = with_router(pricing);
        provider.state.common.apply_version = 7;
        let reversal = |entry: Option<&LedgerEntry>| {
            Action::Ledger(ACME, LedgerAction::Reverse(Box::new(entry.unwrap().clone()), "mistyped".into()))
        };
        let router =
            reversal(provider.ledger.entries(ACME).iter().find(|one| one.entry.kind == EntryKind::Charge));
        assert!(provider.try_run(router).is_err(), "an invoiced charge needs a credit note");
        let unpaid = provider.state.billing.total_open(ACME);
        for month in ["03-01T00", "04-01T00"] {
            provider.charge("899", ChargeKind::Hardware);
            provider.run(reversal(provider.ledger.entries(ACME).last()));
            assert_eq!(provider.state.billing.total_open(ACME), unpaid);
            if month == "04-01T00" {
                provider.call("1.00");
            }
            provider.bill_at(month);
        }
        let lines = Vec::from_iter(provider.issued.iter().map(|one| one.statement.lines.len()));
        assert_eq!(lines, [2, 1], "February has no invoice, and March only its call");
    }
}
