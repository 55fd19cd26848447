//! Payments, refunds and write-offs, and what they leave unpaid.

use super::*;
use crate::accounting::ledger::Ledger;
use crate::accounting::period::Cut;
use crate::accounting::reports::Aged;

#[test]
fn a_payment_of_the_exact_balance_leaves_nothing_unpaid_beside_a_refund() {
    let mut provider = Provider::open(5, invoiced());
    provider.call("10.00");
    provider.bill_at("02-01T00");
    provider.rerate("0.081");
    provider.post(EntryKind::TopUp, "9.919");
    assert_eq!(provider.status(0), PaymentStatus::Paid);
}

#[test]
fn a_refund_leaves_less_for_credit_notes_also_before_its_charge_is_invoiced() {
    for is_billed in [true, false] {
        let mut provider = Provider::open(5, taxed("20", "net"));
        provider.call("10.00");
        provider.travel(hour("02-01T00"));
        if is_billed {
            provider.bill();
        }
        provider.rerate("4.00");
        provider.bill();
        assert_eq!(provider.state.billing.creditable(&provider.state, provider.invoice(0)), money("7.20"));
    }
}

#[test]
fn each_issuers_share_of_the_balance_is_its_unpaid_invoices() {
    let by = |issuer: &str| json!({"plans": ["basic"], "invoices": {"issuer": issuer}});
    let shares = |provider: &Provider| {
        ["us", "them"].map(|issuer| {
            let own = provider.ledger.entries(ACME).iter().filter(|one| one.issuer() == issuer);
            own.map(|one| one.entry.amount).sum::<Money>().to_string()
        })
    };
    let mut provider = Provider::open(5, by("us"));
    provider.put_issuer(json!({"name": "them"}));
    provider.travel(hour("01-11T00"));
    provider.put("acme", by("them"), json!({}));
    provider.bill_at("02-01T00");
    let (invoice, reason) = ("00000001".to_owned(), "goodwill".to_owned());
    provider.run(Action::Ledger(ACME, LedgerAction::WriteOff { invoice, amount: Some(money("4")), reason }));
    assert_eq!(provider.ledger.entries(ACME).last().unwrap().issuer(), "us");
    assert_eq!(shares(&provider), ["-6.00", "-21.00"]);
    provider.post(EntryKind::TopUp, "7");
    assert_eq!(shares(&provider), ["0.00", "-20.00"]);
}

#[test]
fn receivables_are_aged_as_they_were_at_a_closing_date() {
    let mut provider = Provider::open(5, json!({"plans": ["basic"], "invoices": {"issuer": "us"}}));
    provider.bill_at("02-01T00");
    provider.bill_at("03-01T00");
    provider.call("5.00");
    provider.travel(hour("03-10T00"));
    provider.post(EntryKind::TopUp, "40");
    let aged = |time: &str| {
        let ledger = Ledger { source: &provider.ledger, tenant: ACME, now: provider.state.time };
        let cut = Cut::at(hour(time));
        let aged = Aged::before(&provider.state, ACME, (cut, &ledger.position(cut).unwrap()), &|_| true);
        [aged.not_due, aged.overdue[0], aged.total()].map(|sum| sum.to_string())
    };
    assert_eq!(aged("03-01T00"), ["0.00", "31.00", "31.00"]);
    assert_eq!(aged("03-05T00"), ["31.00", "31.00", "62.00"]);
    assert_eq!(aged("03-11T00"), ["22.00", "0.00", "22.00"]);
}

#[test]
fn an_unpaid_invoice_ages_with_its_own_seller_after_the_tenant_has_left() {
    let by = |issuer: &str| json!({"plans": ["basic"], "invoices": {"issuer": issuer}});
    let mut provider = Provider::open(5, by("us"));
    provider.put_issuer(json!({"name": "them"}));
    provider.put("partner", json!({}), json!({}));
    provider.travel(hour("01-11T00"));
    provider.put("acme", by("them"), json!({"reseller": "partner"}));
    provider.bill_at("02-01T00");
    provider.travel(hour("02-03T00"));
    let (state, closing) = (&provider.state, Cut::at(hour("02-02T00")));
    let ledger = Ledger { source: &provider.ledger, tenant: ACME, now: state.time };
    let last = ledger.position(closing).unwrap();
    for (seller, owed) in [(None, "10.00"), (Some(TenantId(2)), "21.00")] {
        let is_own = |one: Option<TenantId>| one == seller;
        let both = [Aged::of(state, ACME, &is_own), Aged::before(state, ACME, (closing, &last), &is_own)];
        assert_eq!(both.map(|aged| aged.total()), [money(owed); 2]);
    }
}

#[test]
fn an_unpaid_invoice_stays_with_its_seller_if_only_the_reseller_changes() {
    let account = json!({"plans": ["basic"], "invoices": {"issuer": "us"}});
    let sellers = [None, Some(TenantId(2))];
    let assert_owed = |provider: &Provider, expected: [&str; 2]| {
        for (seller, owed) in sellers.into_iter().zip(expected.map(money)) {
            let entries = provider.ledger.entries(ACME).iter();
            let own = entries.filter(|one| one.booking.as_ref().unwrap().reseller == seller);
            let in_journal: Money = own.map(|one| one.entry.amount.negated()).sum();
            let aged = Aged::of(&provider.state, ACME, &|one| one == seller);
            assert_eq!([aged.total(), in_journal], [owed; 2], "{seller:?}");
        }
    };
    let mut provider = Provider::open(5, account.clone());
    provider.put("partner", json!({}), json!({}));
    provider.bill_at("02-01T00");
    provider.put("acme", account, json!({"reseller": "partner"}));
    assert_owed(&provider, ["31", "0"]);
    provider.bill_at("03-01T00");
    assert_owed(&provider, ["31", "31"]);

    let (invoice, reason) = ("00000001".to_owned(), "goodwill".to_owned());
    let (amount, number) = (money("4"), provider.state.next_number_of("us", 0));
    let write_off =
        LedgerAction::WriteOff { invoice: invoice.clone(), amount: Some(amount), reason: reason.clone() };
    provider.run(Action::Ledger(ACME, write_off));
    let files = Box::new(InvoiceFiles { number: number.clone(), ..InvoiceFiles::default() });
    provider.run(Action::Tenant(ACME, TenantAction::IssueCreditNote { invoice, amount, reason, files }));
    assert_owed(&provider, ["23", "31"]);
    assert_eq!(provider.state.find::<Invoice>(TenantId::PROVIDER, &number).unwrap().reseller, None);
    let is_moved = |one: &LedgerEntry| one.entry.kind == EntryKind::IssuerTransfer;
    assert!(!provider.ledger.entries(ACME).iter().any(is_moved), "each entry is in the right books");
    provider.post(EntryKind::TopUp, "24");
    assert_owed(&provider, ["0", "30"]);
}

#[test]
fn a_write_off_beside_a_refund_leaves_nothing_unpaid_once_the_refund_is_invoiced() {
    for (refund, balance) in [("0.0001", "0.00"), ("0.0801", "0.00"), ("0.08", "0.00"), ("0.0899", "0.01")] {
        let mut provider = Provider::open(5, invoiced());
        provider.call("10.00");
        provider.bill_at("02-01T00");
        provider.rerate(refund);
        let all = LedgerAction::WriteOff { invoice: String::new(), amount: None, reason: "insolvent".into() };
        provider.run(Action::Ledger(ACME, all));
        provider.bill_at("03-01T00");
        assert_eq!(provider.state.billing.total_open(ACME), Money(0), "{refund}");
        assert_eq!((provider.status(0), provider.balance()), (PaymentStatus::WrittenOff, balance.into()));
    }
}

#[test]
fn an_invoices_payment_page_closes_when_it_would_overpay() {
    for (way, is_closed) in [("transfer", true), ("part", true), ("credit note", true), ("call", false)] {
        let mut provider = Provider::open(7, invoiced());
        let gateway = of::<config::PaymentGateway>(json!({"name": "card", "secret_key": "key"}));
        provider.configure(ConfigChange::put("", gateway));
        provider.call("120");
        provider.bill_at("02-01T00");
        let (invoice, return_url) = (provider.invoice(0).number.clone(), "https://acme.example/".to_owned());
        let page = NewPayment { amount: money("120"), invoice, return_url, ..NewPayment::default() };
        provider.run(Action::Tenant(ACME, TenantAction::StartPayment(page)));
        match way {
            "transfer" => provider.post(EntryKind::TopUp, "120"),
            "part" => provider.post(EntryKind::TopUp, "100"),
            "credit note" => provider.issue(0, provider.remainder(0).credit(money("120"), "x")),
            _ => provider.call("1"),
        }
        assert_eq!(
            provider.state.commerce.payments_of(ACME).next().unwrap().is_cancelling,
            is_closed,
            "{way}"
        );
    }
}

#[test]
fn a_reversed_refund_leaves_all_of_its_invoice_to_credit() {
    let mut provider = Provider::open(7, taxed("20", "net"));
    provider.call("10");
    provider.bill_at("02-01T00");
    let call = provider.ledger.entries(ACME).iter().find(|one| one.entry.is_cost_of_call()).unwrap();
    let (cdr, corrects) = (call.entry.cdr.clone(), Corrected::of(call));
    provider.run(Action::Ledger(
        ACME,
        LedgerAction::RefundCall { amount: money("4"), cdr, reason: "x".into(), corrects },
    ));
    let refund = provider.ledger.entries(ACME).last().unwrap().clone();
    provider.run(Action::Ledger(ACME, LedgerAction::Reverse(Box::new(refund), "mistake".into())));
    provider.issue(0, provider.remainder(0).credit(money("12"), "x"));
    assert_eq!((provider.balance(), provider.status(0)), ("0.00".to_owned(), PaymentStatus::Credited));
}

#[test]
fn a_reversed_credit_note_is_charged_again_with_its_own_tax() {
    for pricing in ["net", "gross"] {
        let mut provider = Provider::open(7, taxed("20", pricing));
        provider.call("60");
        provider.bill_at("02-01T00");
        let owed = provider.balance();
        provider.issue(0, provider.remainder(0).credit(money("12"), "wrong customer"));
        provider.put("acme", taxed("5", pricing), json!({}));
        let note =
            provider.ledger.entries(ACME).iter().find(|one| one.entry.kind == EntryKind::CreditNote).unwrap();
        assert!(note.is_reversible());
        let reverse = Action::Ledger(ACME, LedgerAction::Reverse(Box::new(note.clone()), "mistake".into()));
        provider.run(reverse.clone());
        assert!(provider.try_run(reverse).is_err());
        provider.bill_at("03-01T00");
        assert_eq!(
            (provider.taxes(1), provider.balance()),
            (vec!["Tax, 20 % of 10.00: 2.00".to_owned()], owed)
        );
    }
}

#[test]
fn the_fees_of_a_month_with_a_negative_total_can_be_credited_once() {
    let mut provider = Provider::open(7, json!({"plans": ["basic"], "invoices": {"issuer": "us"}}));
    provider.call("50");
    provider.bill_at("02-01T00");
    provider.rerate("50");
    provider.bill_at("03-01T00");
    let fee = [crate::invoice::NamedLine { line: 1, amount: None }];
    provider.issue(1, provider.remainder(1).credit_lines(&fee, "outage").unwrap());
    assert_eq!(
        (provider.totals().join(" "), provider.balance()),
        ("81.00 -19.00".to_owned(), "-31.00".to_owned())
    );
    assert!(provider.remainder(1).credit_lines(&fee, "again").is_err());
}
