//! Tests that sealing old invoices changes no result of `apply`.

use super::*;
use crate::billing::{Audit, Corrected, InvoiceBuyer, LedgerSums};
use crate::bundles::plan::due_invoices;
use crate::bundles::{
    BundleAction, BundleChange, BundleCommand, BundleContents, BundleKey, BundleRow, view_with,
};
use crate::config::{Invoice, InvoiceSettings, Issuer};

/// An empty invoice from before the books, and seven of 5.00. The credit pays two of them. The others are paid half a
/// day later, except for the `unpaid` last ones. Then 400 days pass.
fn shop_with(unpaid: usize) -> Shop {
    let mut shop = Shop::open();
    shop.state.common.apply_version = 6;
    let mut acme = shop.state.tenant(ACME).unwrap().clone();
    acme.account.as_mut().unwrap().invoices =
        Some(InvoiceSettings { issuer: "us".into(), ..Default::default() });
    let issuer = Issuer { name: "us".into(), address: vec!["We".into()], ..Issuer::default() };
    shop.run(configure(vec![ConfigChange::put("", issuer), ConfigChange::tenant(acme)])).unwrap();
    shop.order(ACME, &[product("ivr")]).unwrap();
    for month in 0..8 {
        shop.end_month();
        issue(&mut shop);
        shop.wait(DAY_MS / 2);
        if (3..8 - unpaid).contains(&month) {
            shop.act(ACME, pay(PaymentMethod::BankTransfer, "5")).unwrap();
        }
    }
    shop.wait(400 * DAY_MS);
    shop
}

fn issue(shop: &mut Shop) -> String {
    let account = &shop.state.billing.accounts()[&ACME];
    let (month, files) = (&account.closed_months[0], files(shop));
    let (until, total, number) = (month.until, Some(month.cost().rounded("GBP")), files.number.clone());
    let (booked, added_tax, nth) = (Money(0), Money(0), account.books.next_bill());
    let bill = MonthBill { tenant: ACME, until, booked, added_tax, total, files: Some(files), nth };
    shop.run(Action::BillMonths(vec![bill]).into()).unwrap();
    number
}

fn files(shop: &Shop) -> InvoiceFiles {
    InvoiceFiles { buyer: Some(InvoiceBuyer::default()), ..shop.files() }
}

fn credit(shop: &mut Shop, invoice: &str) -> Result<u64, Refusal> {
    let (invoice, reason, files) = (invoice.to_owned(), "why".to_owned(), Box::new(files(shop)));
    shop.act(ACME, TenantAction::IssueCreditNote { invoice, amount: money("1"), reason, files })
}

fn replace(
    shop: &mut Shop,
    key: BundleKey,
    left: &[BundleRow],
    change: BundleChange,
) -> Result<u64, Refusal> {
    let revision = shop.state.bundles.get(key).map_or(0, |bundle| bundle.revision);
    let action = BundleAction::Replace(BundleContents::of(FileHash([9; 32]), left), change);
    shop.run(BundleCommand { key, revision, action }.into())
}

fn seal(shop: &mut Shop) -> (BundleKey, Vec<BundleRow>) {
    let (key, rows) = due_invoices(&shop.state, ACME).unwrap();
    replace(shop, key, &rows, BundleChange::add(&rows)).unwrap();
    (key, rows)
}

fn in_state(shop: &Shop) -> Vec<u32> {
    shop.state.invoices_of(ACME).map(|one| one.number.parse().unwrap()).collect()
}

fn differences(shop: &Shop) -> Vec<(TenantId, String)> {
    let of = |tenant| {
        shop.ledger
            .iter()
            .filter(|one| one.tenant == tenant)
            .map(LedgerSums::of)
            .fold(LedgerSums::default(), LedgerSums::plus)
    };
    Audit::default().differences(&shop.state, of)
}

#[test]
fn paid_invoices_leave_the_state_and_the_books_and_the_numbers_go_on() {
    let mut shop = shop_with(0);
    let (before, found) = (shop.state.clone(), differences(&shop));
    let (_, rows) = seal(&mut shop);
    assert_eq!((in_state(&shop), rows.len(), differences(&shop)), (vec![1, 8], 6 + 4, found));
    assert!(due_invoices(&shop.state, ACME).is_none());
    let sealed = Vec::from_iter(shop.state.billing.sealed_after("00000005"));
    assert_eq!(sealed, [("00000006".to_owned(), ACME), ("00000007".to_owned(), ACME)]);
    shop.assert_snapshot_keeps_everything();

    // The row of the fourth invoice has taken along when it was unpaid.
    let fourth = rows[2].invoice().unwrap();
    let claims = |state: &State| {
        state.billing.claims_on(ACME).unwrap().unpaid().filter(|(_, all)| all[0].since <= fourth.made).count()
    };
    assert_eq!((claims(&before), claims(&shop.state)), (1, 0));
    assert_eq!(fourth.unpaid[0].open, money("5"));
    assert!(view_with(&shop.state, ACME, &rows).billing.sealed().is_empty());

    shop.open_month();
    assert_eq!(issue(&mut shop), "00000009");
}

#[test]
fn an_unpaid_credited_or_recent_invoice_stays() {
    let mut shop = shop_with(2);
    credit(&mut shop, "00000002").unwrap();
    assert_eq!(seal(&mut shop).1.iter().filter_map(BundleRow::invoice).count(), 4);
    assert_eq!(in_state(&shop), [1, 2, 7, 8, 9]);
    let mut young = shop_with(0);
    young.state.common.time = ClusterTime(400 * DAY_MS);
    assert!(due_invoices(&young.state, ACME).is_none());
}

#[test]
fn a_change_between_the_plan_and_the_command_keeps_all_in_the_state() {
    let mut shop = shop_with(0);
    let (key, rows) = due_invoices(&shop.state, ACME).unwrap();
    credit(&mut shop, "00000002").unwrap();
    assert_eq!(replace(&mut shop, key, &rows, BundleChange::add(&rows)), Err(Refusal::ResourceChanged));
    assert_eq!((in_state(&shop).len(), shop.state.billing.sealed().len()), (9, 0));
}

#[test]
fn a_credit_note_needs_its_invoice_back_in_the_state_and_that_happens_once() {
    let mut shop = shop_with(0);
    let (found, (key, mut rows)) = (differences(&shop), seal(&mut shop));
    assert!(matches!(credit(&mut shop, "00000002"), Err(Refusal::NoSuch(_))));
    let second = vec![rows.remove(0)];
    replace(&mut shop, key, &rows, BundleChange::Reopen(second.clone())).unwrap();
    assert_eq!(replace(&mut shop, key, &rows, BundleChange::Reopen(second)), Err(Refusal::ResourceChanged));
    assert_eq!(differences(&shop), found);
    credit(&mut shop, "00000002").unwrap();
    assert_eq!(in_state(&shop), [1, 2, 8, 9]);
}

#[test]
fn a_payment_and_a_correction_find_a_sealed_invoice() {
    let mut shop = shop_with(0);
    let last =
        shop.state.find::<Invoice>(TenantId::PROVIDER, "00000004").unwrap().coverage.clone().unwrap().last;
    let charge = Corrected { entry: last, ..Corrected::default() };
    let number = |shop: &Shop| shop.state.billing.number_with(&shop.state, ACME, &charge);
    let before = number(&shop);
    seal(&mut shop);
    assert_eq!([before, number(&shop)], [Some("00000004".to_owned()), Some("00000004".to_owned())]);
    let paying = |invoice: &str| {
        let (method, amount) = (PaymentMethod::BankTransfer, money("1"));
        TenantAction::StartPayment(NewPayment {
            method,
            amount,
            invoice: invoice.into(),
            ..NewPayment::default()
        })
    };
    assert!(shop.act(ACME, paying("00000004")).is_ok());
    assert!(shop.act(PARTNER, paying("00000004")).is_err() && shop.act(ACME, paying("00000044")).is_err());
}

#[test]
fn old_payments_leave_the_state_except_the_first_and_those_with_a_refund() {
    let mut shop = Shop::open();
    shop.state.common.apply_version = 6;
    let ids = Vec::from_iter((0..6).map(|nth| {
        let id = shop.act(ACME, pay(PaymentMethod::Checkout, "20")).unwrap();
        let (session, intent) = (format!("cs_{nth}"), format!("pi_{nth}"));
        shop.act(ACME, report(id, GatewayReport { session, intent, ..paid() })).unwrap();
        shop.finish(Work::Payment(ACME, id));
        id
    }));
    let refunded = || GatewayReport { refunded: money("3"), ..GatewayReport::default() };
    shop.act(ACME, report(ids[5], refunded())).unwrap();
    shop.wait(399 * DAY_MS);
    assert!(due_invoices(&shop.state, ACME).is_none());
    shop.wait(2 * DAY_MS);
    let (key, mut rows) = seal(&mut shop);
    let in_state = |shop: &Shop| Vec::from_iter(shop.state.commerce.payments_of(ACME).map(|one| one.id));
    assert_eq!(in_state(&shop), [ids[0], ids[5]]);
    let sealed = |shop: &Shop, reference| shop.state.commerce.sealed_by_reference(reference);
    assert_eq!(["pi_0", "pi_1", "cs_1"].map(|one| sealed(&shop, one)), [None, Some((ACME, ids[1])), None]);
    shop.assert_snapshot_keeps_everything();

    // A late refund at the gateway is booked once the payment is back.
    assert!(matches!(shop.act(ACME, report(ids[1], refunded())), Err(Refusal::NoSuch(_))));
    let second = vec![rows.remove(0)];
    replace(&mut shop, key, &rows, BundleChange::Reopen(second.clone())).unwrap();
    shop.act(ACME, report(ids[1], refunded())).unwrap();
    assert_eq!(replace(&mut shop, key, &rows, BundleChange::Reopen(second)), Err(Refusal::ResourceChanged));
    assert_eq!((shop.balance(ACME), in_state(&shop).len()), ("124.00".into(), 3));

    // The events of a tenant that has left are not this cluster's.
    let entry = crate::billing::NewEntry::of(
        crate::billing::EntryKind::Adjustment,
        money("-124"),
        "paid out".to_owned(),
    );
    shop.run(Command::PostEntry { tenant: ACME, entry }).unwrap();
    shop.run(configure(vec![ConfigChange::remove::<Tenant>("", "acme")])).unwrap();
    assert_eq!(sealed(&shop, "pi_2"), None);
}
