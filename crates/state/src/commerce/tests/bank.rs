//! Tests of imported bank transfers.

use super::*;
use crate::billing::Day;
use crate::commerce::bank::*;

fn shop() -> Shop {
    let mut shop = Shop::open();
    shop.state.common.apply_version = 5;
    shop
}

fn today(shop: &Shop) -> String {
    importable_dates(shop.state.time.plus_ms(KEPT_DAYS * DAY_MS)).0
}

fn part(tenant: TenantId, amount: &str) -> TransferPart {
    TransferPart { tenant, invoice: String::new(), amount: money(amount) }
}

/// Imports a transfer of 5.00.
fn import(
    shop: &mut Shop,
    owner: TenantId,
    (date, number): (&str, u32),
    parts: Vec<TransferPart>,
) -> Result<u64, Refusal> {
    let credit = BankCredit {
        date: date.into(),
        value_date: date.into(),
        amount: money("5"),
        currency: "GBP".into(),
        reference: "4711".into(),
        ..BankCredit::default()
    };
    let transfer = NewTransfer { number, credit, parts, ..NewTransfer::default() };
    shop.run(Action::Bank(owner, BankAction::Import(vec![transfer])).into())
}

#[test]
fn a_repeated_import_is_refused_and_an_equal_transfer_is_booked() {
    let mut shop = shop();
    let date = today(&shop);
    import(&mut shop, TenantId::PROVIDER, (&date, 1), vec![part(ACME, "5")]).unwrap();
    assert!(import(&mut shop, TenantId::PROVIDER, (&date, 1), vec![part(ACME, "5")]).is_err());
    import(&mut shop, TenantId::PROVIDER, (&date, 2), vec![part(ACME, "5")]).unwrap();
    assert_eq!(shop.balance(ACME), "20.00");
    assert_eq!(shop.ledger.last().unwrap().booking.as_ref().unwrap().value_date, date);
}

#[test]
fn a_transfer_is_assigned_in_full_and_again_only_after_a_refund() {
    let mut shop = shop();
    let date = today(&shop);
    import(&mut shop, TenantId::PROVIDER, (&date, 1), Vec::new()).unwrap();
    let assign =
        |parts| Command::from(Action::Bank(TenantId::PROVIDER, BankAction::Assign(date.clone(), 1, parts)));
    assert!(shop.run(assign(vec![part(ACME, "4")])).is_err());
    assert!(shop.run(assign(vec![part(ACME, "6"), part(PARTNER, "-1")])).is_err());
    shop.run(assign(vec![part(ACME, "5")])).unwrap();
    assert!(shop.run(assign(vec![part(PARTNER, "5")])).is_err());
    assert!(shop.run(Action::Bank(TenantId::PROVIDER, BankAction::Ignore(date.clone(), 1)).into()).is_err());

    let payment = shop.state.commerce.payments_of(ACME).next().unwrap().id;
    shop.act(
        ACME,
        TenantAction::RefundPayment { payment, amount: money("5"), reason: "wrong tenant".into() },
    )
    .unwrap();
    shop.run(assign(vec![part(PARTNER, "2"), part(RESOLD, "3")])).unwrap();
    assert_eq!([ACME, PARTNER, RESOLD].map(|tenant| shop.balance(tenant)), ["10.00", "12.00", "13.00"]);
}

#[test]
fn a_line_from_before_the_books_enters_them_once_when_a_statement_or_staff_touch_it() {
    let mut shop = shop();
    let (date, owner) = (today(&shop), TenantId::PROVIDER);
    import(&mut shop, owner, (&date, 1), vec![part(ACME, "5")]).unwrap();
    import(&mut shop, owner, (&date, 2), Vec::new()).unwrap();
    import(&mut shop, owner, (&date, 3), Vec::new()).unwrap();
    shop.state.common.apply_version = 7;
    let balances = |shop: &Shop| {
        let (bank, suspense) =
            shop.state.commerce.bank_books_of(owner).next().unwrap().1.balances_before(Day(9_999));
        [bank, suspense].map(|sum| sum.to_string())
    };
    shop.run(Action::Bank(owner, BankAction::Ignore(date.clone(), 2)).into()).unwrap();
    assert_eq!(balances(&shop), ["5.00", "0.00"]);
    let (account, _) = shop.state.commerce.bank_account_for(&shop.state, owner, ("", "GBP"));
    let unbooked = Vec::from_iter((1..=3).map(|number| (date.clone(), number)));
    let part = StatementPart { account, unbooked, ..StatementPart::default() };
    for _ in 0..2 {
        shop.run(Action::Bank(owner, BankAction::Statement(Box::new(part.clone()))).into()).unwrap();
        assert_eq!(balances(&shop), ["15.00", "-5.00"]);
    }
    shop.run(Action::Bank(owner, BankAction::Unassign(date, 1)).into()).unwrap();
    assert_eq!(
        (balances(&shop), shop.balance(ACME)),
        (["15.00", "-10.00"].map(String::from), "10.00".into())
    );
    assert_eq!(differences(&shop.state), [""; 0]);
    shop.assert_snapshot_keeps_everything();
}

#[test]
fn a_reseller_books_only_for_its_customers() {
    let mut shop = shop();
    let date = today(&shop);
    for tenant in [ACME, PARTNER] {
        assert!(import(&mut shop, PARTNER, (&date, 1), vec![part(tenant, "5")]).is_err());
    }
    import(&mut shop, PARTNER, (&date, 1), vec![part(RESOLD, "5")]).unwrap();
    assert_eq!(shop.state.commerce.transfers_of(TenantId::PROVIDER).count(), 0);
}

#[test]
fn a_forgotten_transfer_cannot_be_imported_again_and_an_unassigned_one_stays() {
    let mut shop = shop();
    let old = today(&shop);
    import(&mut shop, TenantId::PROVIDER, (&old, 1), Vec::new()).unwrap();
    import(&mut shop, TenantId::PROVIDER, (&old, 2), vec![part(ACME, "5")]).unwrap();
    shop.state.common.time = shop.state.time.plus_ms((KEPT_DAYS + 1) * DAY_MS);
    let date = today(&shop);
    import(&mut shop, TenantId::PROVIDER, (&date, 1), Vec::new()).unwrap();
    let kept: Vec<u32> =
        shop.state.commerce.transfers_on(TenantId::PROVIDER, &old).map(|one| one.0).collect();
    assert_eq!(kept, [1]);
    assert!(import(&mut shop, TenantId::PROVIDER, (&old, 2), vec![part(ACME, "5")]).is_err());
}
