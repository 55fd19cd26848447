//! The lines, taxes and payment status of monthly invoices.

use super::*;

#[test]
fn a_change_of_time_zone_repeats_no_call_and_no_fee() {
    for zone in ["America/New_York", "Pacific/Kiritimati", "Pacific/Pago_Pago"] {
        let account = json!({"plans": ["basic"], "invoices": {"issuer": "us"}});
        let mut provider = Provider::open(5, account.clone());
        provider.call("0.60");
        provider.put("acme", account, json!({"timezone": zone}));
        provider.bill_at("02-01T00");
        provider.call("0.20");
        for time in ["02-01T05", "02-01T12", "03-02T00"] {
            provider.bill_at(time);
        }
        assert_eq!(provider.totals(), ["31.60", "31.20"], "{zone}");
        assert_eq!(provider.invoice(0).until, provider.invoice(1).from);
    }
}

#[test]
fn a_call_is_refunded_only_as_far_as_a_write_off_has_left_its_invoice() {
    let mut provider = Provider::open(6, taxed("20", "net"));
    provider.call("6.00");
    provider.bill_at("02-01T00");
    let (invoice, amount) = (provider.invoice(0).number.clone(), Some(money("6.00")));
    provider.run(Action::Ledger(ACME, LedgerAction::WriteOff { invoice, amount, reason: "disputed".into() }));
    let call = provider.ledger.entries(ACME).iter().find(|one| one.entry.is_cost_of_call()).unwrap().clone();
    let (cdr, corrects) = (call.entry.cdr.clone(), Corrected::of(&call));
    assert_eq!(billing::RefundRoom::new(&provider.state).take(ACME, &corrects, money("5.40")), money("1.00"));
    let refund = |amount: &str| {
        let (amount, cdr, reason, corrects) = (money(amount), cdr.clone(), "wrong".into(), corrects.clone());
        Action::Ledger(ACME, LedgerAction::RefundCall { amount, cdr, reason, corrects })
    };
    assert!(provider.try_run(refund("5.40")).is_err());
    provider.rerate("1.00");
    assert!(provider.try_run(refund("0.10")).is_err());
    provider.bill_at("03-01T00");
    assert_eq!(provider.balance(), "0.00");
}

#[test]
fn each_charge_keeps_its_tax_and_a_correction_names_its_invoice() {
    let mut provider = Provider::open(5, taxed("20", "net"));
    provider.call("6.00");
    provider.bill_at("02-01T00");
    provider.call("10.00");
    provider.put("acme", taxed("25", "gross"), json!({}));
    provider.call("10.00");
    provider.rerate("5.40");
    provider.bill_at("03-01T00");
    let mut taxes = provider.taxes(1);
    taxes.sort();
    assert_eq!(taxes, ["Tax, 20 % of 4.60: 0.92", "Tax, 25 % of 8.00: 2.00"]);
    let correction = provider.issued[1].statement.lines.last().unwrap();
    assert_eq!(
        (correction.detail.as_str(), correction.net.value()),
        ("Corrects invoice 00000001", money("-5.40"))
    );
    assert_eq!(provider.totals(), ["7.20", "15.52"]);
    assert_eq!([provider.balance(), provider.tax_in_ledger()], ["-22.72", "4.12"]);
}

#[test]
fn each_issuer_invoices_its_part_of_a_month_in_its_own_series() {
    let by = |issuer: &str| json!({"plans": ["basic"], "invoices": {"issuer": issuer}});
    let mut provider = Provider::open(5, by("us"));
    provider.put_issuer(json!({"name": "them", "series": {"prefix": "T-", "first": 1001}}));
    provider.call("0.60");
    provider.travel(hour("01-11T00"));
    provider.put("acme", by("them"), json!({}));
    let removal = Command::Configure { changes: vec![ConfigChange::remove::<Issuer>("", "us")] };
    assert!(provider.try_run(removal).unwrap_err().to_string().contains("still has to invoice"));
    provider.call("0.20");
    provider.rerate("0.10");
    provider.travel(hour("01-21T00"));
    provider.put("acme", json!({"plans": ["basic"]}), json!({}));
    provider.call("0.40");
    provider.bill_at("02-01T00");
    let numbers: Vec<&str> = provider.issued.iter().map(|one| one.number.as_str()).collect();
    assert_eq!(numbers, ["00000001", "T-00001001", "00000002"]);
    assert_eq!(provider.totals(), ["10.60", "10.20", "-0.10"]);
    assert_eq!(provider.issued[2].statement.title(), "Credit note");
    assert_eq!([provider.itemised(0), provider.itemised(1)], [["0.60"], ["0.20"]]);
    assert_eq!(provider.balance(), "-32.10");
}

#[test]
fn a_clock_that_is_set_back_loses_no_call() {
    let mut provider = Provider::open(5, invoiced());
    provider.call("1.00");
    provider.bill_at("05-02T00");
    provider.call("2.00");
    provider.travel(hour("06-02T00"));
    provider.call("4.00");
    provider.run(Command::Time(TimeStep::Set(hour("01-10T00"))));
    provider.bill_at("01-10T00");
    provider.call("8.00");
    for time in ["02-01T00", "03-01T00", "04-01T00", "05-01T00", "06-01T00", "07-01T00"] {
        provider.bill_at(time);
    }
    assert_eq!(provider.totals(), ["1.00", "2.00", "12.00"]);
}

#[test]
fn no_month_is_dropped_however_many_wait() {
    let mut provider = Provider::open(5, json!({"plans": ["basic"], "invoices": {"issuer": "us"}}));
    for _ in 0..30 {
        provider.travel(provider.state.billing.accounts()[&ACME].month.ends);
    }
    provider.bill();
    assert_eq!(provider.totals(), ["31.00"; 30]);
}

#[test]
fn a_bill_that_lacks_a_charge_or_is_repeated_is_refused() {
    let mut provider = Provider::open(5, invoiced());
    let lagging = provider.ledger.clone();
    provider.call("1.00");
    provider.travel(hour("02-01T00"));
    let close = |ledger: &MemoryLedger| Closing::of(&provider.state, ledger, ACME, &mut Numbering::default());
    assert!(close(&lagging).unwrap_err().contains("not archived yet"));
    let bill = close(&provider.ledger).unwrap().into_bill(FileHash::default(), FileHash::default(), None);
    let short = MonthBill { booked: Money(0), total: Some(Money(0)), ..bill.clone() };
    let accepted =
        [short, bill.clone(), bill].map(|bill| provider.try_run(Action::BillMonths(vec![bill])).is_ok());
    assert_eq!(accepted, [false, true, false]);
}

#[test]
fn a_reseller_pays_for_each_customer_also_one_that_has_left() {
    let mut provider = Provider::open(5, invoiced());
    for (name, id) in [("north", 2), ("south", 3)] {
        provider.put(name, json!({}), json!({"reseller": "acme"}));
        provider.call_since(TenantId(id), provider.state.time, "0.60");
    }
    provider.put("north", json!({}), json!({}));
    provider.bill_at("02-01T00");
    let lines = &provider.issued[0].statement.lines;
    let lines: Vec<String> =
        lines.iter().map(|line| format!("{} {}", line.description, line.amount)).collect();
    assert_eq!(lines, ["north: Domestic calls 0.30", "south: Domestic calls 0.30"]);
    assert_eq!(provider.itemised(0), ["0.30", "0.30"]);
}

#[test]
fn each_tax_and_surcharge_has_its_own_line_and_a_credit_note_reverses_them() {
    let taxes = json!([{"name": "Federal", "percent": "3", "on": ["calls"]},
        {"name": "State", "percent": "6.25", "on": ["calls", "plan", "hardware"]}]);
    let surcharges = json!([{"name": "E911", "monthly": "1.50", "per": "extension"}]);
    let invoices = json!({"issuer": "us", "pricing": "net", "taxes": taxes, "surcharges": surcharges});
    let mut provider = Provider::open(5, json!({"plans": ["basic"], "invoices": invoices}));
    let digests = json!({"md5": "0".repeat(32), "sha256": "0".repeat(64)});
    let extension = of::<config::Extension>(json!({"number": "101", "password_digest": digests}));
    provider.configure(ConfigChange::put("acme", extension));
    provider.call("9.00");
    provider.charge("40", ChargeKind::Hardware);
    provider.charge("50", ChargeKind::OneTime);
    provider.bill_at("02-01T00");
    let expected = ["State, 6.25 % of 80.00: 5.00", ", 0 % of 51.50: 0.00", "Federal, 3 % of 9.00: 0.27"];
    assert_eq!(provider.taxes(0), expected);
    assert_eq!(provider.issued[0].statement.lines[1].description, "E911");
    assert_eq!([provider.balance(), provider.tax_in_ledger()], ["-136.77", "5.27"]);

    for amount in ["33.33", "103.44"].map(money) {
        let note = provider.remainder(0).credit(amount, "outage");
        assert_eq!(note.statement.total.value(), amount.negated());
        provider.issue(0, note);
    }
    assert_eq!([provider.balance(), provider.tax_in_ledger()], ["0.00", "0.00"]);
    assert_eq!(provider.status(0), PaymentStatus::Credited);
}

#[test]
fn an_opening_debt_is_brought_forward_once_and_is_due_with_the_invoice() {
    let mut provider = Provider::open(5, json!({"balance": "-100", "invoices": {"issuer": "us"}}));
    provider.bill_at("02-01T00");
    provider.bill_at("03-01T00");
    provider.charge("50", ChargeKind::OneTime);
    provider.bill_at("04-01T00");
    assert_eq!(provider.totals(), ["0.00", "50.00"]);
    let terms = provider.issued[1].statement.payment_terms();
    assert_eq!(
        terms,
        "Please pay USD 50.00 by 2027-04-15. USD 100.00 from earlier invoices is overdue. Please pay that at once."
    );
    let first = provider.issued[0].statement.payment_terms();
    assert_eq!(first, "Please pay USD 100.00 by 2027-02-15. That includes USD 100.00 brought forward.");
    let open: Vec<Money> = provider.state.billing.receivables_of(ACME).map(|(_, one)| one.open).collect();
    assert_eq!(open, ["100", "50"].map(money));
}

#[test]
fn an_invoice_does_not_extend_the_due_date_of_an_earlier_one() {
    let mut provider = Provider::open(5, json!({"invoices": {"issuer": "us", "due_days": 45}}));
    for (amount, time) in [("10", "02-01T00"), ("20", "03-01T00"), ("40", "04-01T00")] {
        provider.charge(amount, ChargeKind::OneTime);
        provider.bill_at(time);
    }
    let terms: Vec<String> = provider.issued.iter().map(|one| one.statement.payment_terms()).collect();
    assert_eq!(
        terms,
        [
            "Please pay USD 10.00 by 2027-03-18.",
            "Please pay USD 20.00 by 2027-04-15. USD 10.00 from earlier invoices remains due by 2027-03-18.",
            "Please pay USD 40.00 by 2027-05-16. USD 10.00 from earlier invoices is overdue. Please pay that at \
             once. USD 20.00 from earlier invoices remains due by 2027-04-15."
        ]
    );
}

#[test]
fn an_invoice_is_paid_only_if_money_has_covered_it() {
    let mut provider = Provider::open(5, json!({"plans": ["basic"], "invoices": {"issuer": "us"}}));
    for time in ["02-01T00", "03-01T00", "04-01T00"] {
        provider.bill_at(time);
    }
    let write_off = |invoice: &str, amount: Option<Money>| {
        Action::Ledger(
            ACME,
            LedgerAction::WriteOff { invoice: invoice.into(), amount, reason: "insolvent".into() },
        )
    };
    assert!(provider.try_run(write_off("00000002", Some(money("31.01")))).is_err());
    provider.run(write_off("00000002", None));
    provider.post(EntryKind::TopUp, "31");
    provider.post(EntryKind::Adjustment, "40");
    assert!(provider.try_run(write_off("", None)).is_err(), "nothing is owed");
    // The rest of the adjustment is used only when the money has run out.
    provider.post(EntryKind::TopUp, "53");
    provider.bill_at("05-01T00");
    provider.bill_at("06-01T00");
    let (paid, written_off) = (PaymentStatus::Paid, PaymentStatus::WrittenOff);
    assert_eq!(
        [0, 1, 2, 3, 4].map(|nth| provider.status(nth)),
        [paid, written_off, written_off, paid, written_off]
    );
    assert_eq!(provider.state.billing.creditable(&provider.state, provider.invoice(1)), Money(0));
}

#[test]
fn an_invoice_whose_payment_went_back_is_not_paid_by_an_adjustment() {
    let mut provider = Provider::open(5, json!({"plans": ["basic"], "invoices": {"issuer": "us"}}));
    let amount = money("31");
    let transfer = NewPayment { method: PaymentMethod::BankTransfer, amount, ..NewPayment::default() };
    let Ok(Reply::Placed(payment)) =
        provider.try_run(Action::Tenant(ACME, TenantAction::StartPayment(transfer)))
    else {
        panic!("the transfer is refused");
    };
    provider.post(EntryKind::Adjustment, "31");
    provider.bill_at("02-01T00");
    assert_eq!(provider.status(0), PaymentStatus::Paid);
    provider
        .run(Action::Tenant(ACME, TenantAction::RefundPayment { payment, amount, reason: "mistake".into() }));
    assert_eq!(provider.status(0), PaymentStatus::WrittenOff);
}

#[test]
fn a_refund_between_a_months_end_and_its_invoice_counts_once() {
    let mut provider = Provider::open(5, json!({"plans": ["basic"], "invoices": {"issuer": "us"}}));
    provider.travel(hour("02-01T00"));
    provider.post(EntryKind::Refund, "31");
    provider.call("10.00");
    provider.bill();
    provider.bill_at("03-01T00");
    let open: Vec<Money> = provider.state.billing.receivables_of(ACME).map(|(_, one)| one.open).collect();
    assert_eq!((open, provider.invoice(1).carried), (vec![money("31"), money("10")], Money(0)));
}

#[test]
fn a_payment_of_the_exact_debt_leaves_nothing_unpaid() {
    let mut provider = Provider::open(5, json!({"balance": "-0.00621", "invoices": {"issuer": "us"}}));
    provider.bill_at("02-01T00");
    provider.post(EntryKind::TopUp, "0.00621");
    assert_eq!(provider.status(0), PaymentStatus::Paid);
}

#[test]
fn an_adjustment_that_takes_the_place_of_a_refund_is_written_off() {
    let mut provider = Provider::open(5, json!({"plans": ["basic"], "invoices": {"issuer": "us"}}));
    provider.bill_at("02-01T00");
    provider.post(EntryKind::Refund, "1");
    provider.post(EntryKind::Adjustment, "100");
    provider.bill_at("03-01T00");
    let written_off: Vec<Money> = provider.state.billing.written_off().values().copied().collect();
    assert_eq!(written_off, ["31", "30"].map(money));
}

#[test]
fn the_fees_of_a_tenant_without_invoices_are_rounded() {
    let mut provider = Provider::open(5, json!({}));
    provider.travel(hour("01-10T07"));
    provider.put("acme", json!({"plans": ["basic"]}), json!({}));
    provider.bill_at("02-01T00");
    assert_eq!((provider.balance(), provider.issued.len()), ("-21.71".into(), 0));
}

#[test]
fn the_tax_on_net_prices_is_reserved() {
    let mut provider = Provider::open(5, taxed("25", "net"));
    let spendable = |state: &State| state.billing.spendable(state, &state.commerce, ACME, "101").to_string();
    assert_eq!(spendable(&provider.state), "800.00");
    provider.call("400.00");
    assert_eq!(spendable(&provider.state), "400.00");
    provider.bill_at("02-01T00");
    assert_eq!(spendable(&provider.state), "400.00");
}

#[test]
fn an_invoice_in_a_foreign_currency_waits_for_the_rate_of_its_tax() {
    let mut provider = Provider::open(5, taxed("20", "net"));
    provider.put_issuer(json!({"name": "us", "currency": "EUR"}));
    provider.call("10.00");
    provider.travel(hour("02-01T00"));
    assert!(Closing::of(&provider.state, &provider.ledger, ACME, &mut Numbering::default()).is_err());
    assert_eq!(provider.differences(), ["its invoice waits for the exchange rate USD-EUR"]);
    provider.configure(ConfigChange::put("", ExchangeRate { name: "USD-EUR".into(), rate: money("0.9") }));
    provider.bill();
    let converted = json!(provider.issued[0].statement.converted_tax);
    assert_eq!(converted, json!({"currency": "EUR", "tax": "1.80", "rate": "0.90"}));
    let row = taxes([provider.invoice(0)].into_iter(), Default::default()).into_values().next().unwrap();
    assert_eq!([row.issuer_net, row.issuer_tax], ["9", "1.80"].map(money));
}

#[test]
fn the_audit_finds_each_kind_of_difference() {
    let mut provider = Provider::open(5, taxed("20", "gross"));
    provider.call("6.00");
    provider.bill_at("02-01T00");
    let (intact, invoice) = (provider.state.clone(), provider.invoice(0).clone());
    let key = |number: &str| (TenantId::PROVIDER, number.to_owned());

    let again = Invoice { number: "00000002".into(), ..invoice };
    provider.state.common.edit().0.invoices.insert(key("00000002"), again.into());
    provider.state.common.edit().1.invoices.insert((ACME, invoice.made, "00000002".into()), ());
    let found = provider.differences().join("; ");
    for part in ["charges by 6.00", "00000001 and 00000002 cover", "ledger's by 1.00"] {
        assert!(found.contains(part), "{found}");
    }

    provider.state = intact;
    provider.state.billing.edit().receivables.clear();
    assert_eq!(provider.differences(), ["6.00 of its invoices count as paid without a payment"]);
    let unpaid = Receivable { open: money("7"), due: ClusterTime(0), attempts: 0 };
    provider.state.billing.edit().receivables.insert((ACME, "00000001".into()), unpaid);
    assert_eq!(provider.differences(), ["its invoices have 1.00 more unpaid than it owes"]);
}

#[test]
fn a_change_of_issuer_under_a_clock_that_is_set_back_repeats_no_fee() {
    let by = |issuer: &str| json!({"plans": ["basic"], "invoices": {"issuer": issuer}});
    let mut provider = Provider::open(5, by("us"));
    provider.put_issuer(json!({"name": "them"}));
    provider.bill_at("05-02T00");
    provider.travel(hour("05-11T00"));
    provider.put("acme", by("them"), json!({}));
    provider.bill();
    provider.run(Command::Time(TimeStep::Set(hour("01-10T00"))));
    for time in ["01-10T00", "02-01T00", "03-01T00", "04-01T00", "05-01T00", "06-01T00"] {
        provider.bill_at(time);
    }
    assert_eq!(provider.totals(), ["31.00", "10.00", "31.00", "31.00", "31.00", "21.00"]);
}
