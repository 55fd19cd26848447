//! Tests of reversed entries, and of written-off invoices that are paid after all.

use super::*;
use crate::billing::{EntryKind, LedgerAction, NewEntry, PaymentStatus};
use crate::config::Invoice;

/// Acme has an invoice of which 10.00 are unpaid.
fn owing() -> (Shop, String) {
    let mut shop = Shop::open();
    shop.state.common.apply_version = 7;
    shop.order(ACME, &[OrderLine { plan: "office".into(), ..OrderLine::default() }]).unwrap();
    shop.end_month();
    shop.invoice(ACME);
    shop.end_month();
    let number = shop.invoice(ACME);
    assert_eq!(open(&shop), "10.00");
    (shop, number)
}

fn open(shop: &Shop) -> String {
    shop.state.billing.total_open(ACME).to_string()
}

fn status(shop: &Shop, number: &str) -> PaymentStatus {
    shop.state.billing.status_of(&shop.state, shop.state.find::<Invoice>(TenantId::PROVIDER, number).unwrap())
}

fn manual(kind: EntryKind, amount: &str) -> Command {
    Command::PostEntry { tenant: ACME, entry: NewEntry::of(kind, money(amount), "by hand".into()) }
}

fn write_off(invoice: &str) -> Command {
    let action = LedgerAction::WriteOff { invoice: invoice.into(), amount: None, reason: "no answer".into() };
    Action::Ledger(ACME, action).into()
}

fn transfer(invoice: &str, amount: &str) -> Command {
    let (method, amount, invoice) = (PaymentMethod::BankTransfer, money(amount), invoice.into());
    Action::Tenant(
        ACME,
        TenantAction::StartPayment(NewPayment { method, amount, invoice, ..Default::default() }),
    )
    .into()
}

fn reverse(shop: &mut Shop, entry: &LedgerEntry) -> Result<u64, Refusal> {
    shop.run(Action::Ledger(ACME, LedgerAction::Reverse(Box::new(entry.clone()), "a mistake".into())).into())
}

#[test]
fn each_credit_that_staff_enter_is_reversed_once_and_its_invoice_is_unpaid_again() {
    let credits: [fn(&str) -> Command; 6] = [
        |_| manual(EntryKind::TopUp, "10"),
        |_| manual(EntryKind::Adjustment, "10"),
        |_| write_off(""),
        write_off,
        |_| transfer("", "10"),
        |invoice| transfer(invoice, "25"),
    ];
    for credit in credits {
        let (mut shop, number) = owing();
        shop.run(credit(&number)).unwrap();
        let entry = shop.ledger.last().unwrap().clone();
        assert_eq!(open(&shop), "0.00");
        reverse(&mut shop, &entry).unwrap();
        assert_eq!([shop.balance(ACME), open(&shop)], ["-10.00", "10.00"], "{entry:?}");
        assert!(shop.state.billing.written_off().is_empty(), "{entry:?}");
        let reversal = shop.ledger.last().unwrap().clone();
        assert!(reverse(&mut shop, &entry).is_err() && reverse(&mut shop, &reversal).is_err(), "{entry:?}");
        shop.assert_snapshot_keeps_everything();
    }
}

#[test]
fn a_refund_is_reversed_before_its_payment() {
    let (mut shop, number) = owing();
    let payment = shop.run(transfer(&number, "10")).unwrap();
    let paid = shop.ledger.last().unwrap().clone();
    shop.act(ACME, TenantAction::RefundPayment { payment, amount: money("4"), reason: "asked".into() })
        .unwrap();
    let refunded = shop.ledger.last().unwrap().clone();
    assert!(reverse(&mut shop, &paid).is_err());
    reverse(&mut shop, &refunded).unwrap();
    assert_eq!(status(&shop, &number), PaymentStatus::Paid);
    reverse(&mut shop, &paid).unwrap();
    assert_eq!(open(&shop), "10.00");
}

#[test]
fn a_payment_for_a_written_off_invoice_reverses_the_write_off_and_gives_no_credit() {
    for named in [true, false] {
        let (mut shop, number) = owing();
        shop.run(write_off(if named { &number } else { "" })).unwrap();
        let entry = shop.ledger.last().unwrap().clone();
        shop.run(transfer(&number, "4")).unwrap();
        assert_eq!(
            (shop.balance(ACME).as_str(), status(&shop, &number)),
            ("0.00", PaymentStatus::WrittenOff)
        );
        shop.run(transfer(&number, "7")).unwrap();
        assert_eq!((shop.balance(ACME).as_str(), status(&shop, &number)), ("1.00", PaymentStatus::Paid));
        assert!(reverse(&mut shop, &entry).is_err());
    }
}

#[test]
fn a_payment_takes_no_adjustment_back() {
    let (mut shop, number) = owing();
    shop.run(manual(EntryKind::Adjustment, "10")).unwrap();
    shop.run(transfer(&number, "10")).unwrap();
    assert_eq!(shop.balance(ACME), "10.00");
}
