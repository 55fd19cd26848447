use super::*;
use crate::CallDirection;
use crate::config::Extension;
use crate::tenants::brand::seller_brand;

fn fees(shop: &Shop, tenant: TenantId) -> Vec<String> {
    let month = shop.state.billing.accounts()[&tenant].closed_months.last().unwrap();
    month.fees.iter().map(|fee| format!("{} {}", fee.item.name, month.cost_of_fee(fee))).collect()
}

pub(super) fn open_amounts(shop: &Shop) -> Vec<String> {
    shop.state.billing.receivables_of(ACME).map(|(_, one)| one.open.to_string()).collect()
}

/// An account with 10.00 of credit has had a month of fees of 15.00.
pub(super) fn in_debt() -> (Shop, String) {
    let mut shop = Shop::open();
    shop.order(ACME, &[product("ivr"), OrderLine { plan: "office".into(), ..OrderLine::default() }]).unwrap();
    shop.end_month();
    let invoice = shop.invoice(ACME);
    assert_eq!((open_amounts(&shop), shop.balance(ACME)), (vec!["5.00".to_owned()], "-5.00".into()));
    (shop, invoice)
}

#[test]
fn fees_follow_the_configuration_pro_rata_and_new_prices_wait_for_the_next_month() {
    let mut shop = Shop::open();
    shop.order(
        ACME,
        &[number(OWN), product("ivr"), OrderLine { plan: "office".into(), ..OrderLine::default() }],
    )
    .unwrap();
    shop.wait(2 * DAY_MS);
    shop.run(configure(vec![put_extension("acme", "103"), put_extension("acme", "104")])).unwrap();
    shop.apply(json!({"products": [{"name": "ivr", "monthly": "7"}]})).unwrap();
    shop.wait(3 * DAY_MS);
    shop.release(ACME, OWN).unwrap();
    shop.run(configure(vec![ConfigChange::remove::<Extension>("acme", "104")])).unwrap();
    shop.end_month();
    // Two further extensions for three days and one for five, at 2.00 for ten days.
    assert_eq!(fees(&shop, ACME), ["office 2.20", "did 0.50", "ivr 5.00"]);
    shop.assert_snapshot_keeps_everything();
    shop.end_month();
    assert_eq!(fees(&shop, ACME), ["office 2.00", "ivr 7.00"]);
}

#[test]
fn a_reseller_and_its_customer_each_pay_their_own_price() {
    let mut shop = Shop::open();
    shop.apply(
        json!({"tenants": [{"name": "partner", "prices": [{"name": "did", "setup": "5", "monthly": "3"}]}]}),
    )
    .unwrap();
    shop.order(RESOLD, &[number(OWN)]).unwrap();
    assert_eq!([shop.balance(RESOLD), shop.balance(PARTNER)], ["5.00", "8.50"]);
    shop.end_month();
    assert_eq!([fees(&shop, RESOLD), fees(&shop, PARTNER)], [["did 3.00"], ["did 0.50"]]);
    shop.wait(5 * DAY_MS);
    shop.apply(json!({"tenants": [{"name": "resold", "reseller": ""}]})).unwrap();
    shop.end_month();
    assert_eq!(fees(&shop, PARTNER), ["did 0.25"]);
}

#[test]
fn the_ledger_gets_the_tax_and_the_rounding() {
    let mut shop = Shop::open();
    shop.wait(MONTH_MS / 3);
    shop.order(ACME, &[product("ivr")]).unwrap();
    shop.end_month();
    let until = shop.state.billing.accounts()[&ACME].closed_months[0].until;
    let (added_tax, total, files) = (money("0.67"), Some(money("4.00")), Some(shop.files()));
    let bill = Action::BillMonths(vec![MonthBill {
        tenant: ACME,
        until,
        booked: Money(0),
        added_tax,
        total,
        files,
        nth: 0,
    }]);
    shop.ledger.clear();
    shop.run(bill.clone().into()).unwrap();
    assert!(shop.run(bill.into()).is_err(), "a month is invoiced once");
    let amounts: Vec<String> = shop.ledger.iter().map(|one| one.entry.amount.to_string()).collect();
    assert_eq!(amounts, ["-3.333333", "-0.67", "0.003333"]);
    assert_eq!((shop.balance(ACME), open_amounts(&shop).len()), ("6.00".into(), 0), "the credit has paid it");
}

#[test]
fn dunning_escalates_and_payment_lifts_it_at_once() {
    let (mut shop, _) = in_debt();
    shop.apply(json!({"tenants": [{"name": "acme", "dial_rules": {"country": "44", "emergency": ["999"]}}]}))
        .unwrap();
    for standing in [Standing::Restricted, Standing::Suspended] {
        shop.wait(DAY_MS);
        assert_eq!(shop.state.commerce.standing(&shop.state.common, ACME), standing);
    }
    let is_refused = |to| {
        shop.state.commerce.is_call_suspended(
            &shop.state.common,
            &shop.state.emergency,
            ACME,
            CallDirection::Outbound,
            to,
        )
    };
    assert_eq!((is_refused("102"), is_refused("999")), (true, false));
    assert_eq!(shop.order(ACME, &[number(OWN)]), Err(Refusal::Suspended));
    shop.act(ACME, pay(PaymentMethod::BankTransfer, "4.99")).unwrap();
    assert_eq!(shop.state.commerce.standing(&shop.state.common, ACME), Standing::Suspended);
    shop.act(ACME, pay(PaymentMethod::BankTransfer, "0.01")).unwrap();
    assert_eq!(
        (shop.state.commerce.standing(&shop.state.common, ACME), open_amounts(&shop).len()),
        (Standing::Active, 0)
    );
}

#[test]
fn payment_does_not_lift_a_suspension_by_staff_and_termination_ends_all_fees() {
    let (mut shop, _) = in_debt();
    let set =
        |standing, by_operator| TenantAction::SetStanding { standing, reason: "fraud".into(), by_operator };
    shop.act(ACME, set(Standing::Suspended, true)).unwrap();
    shop.act(ACME, pay(PaymentMethod::BankTransfer, "5")).unwrap();
    assert!(shop.act(ACME, set(Standing::Active, false)).is_err());
    assert_eq!(shop.state.commerce.standing(&shop.state.common, ACME), Standing::Suspended);
    shop.act(ACME, set(Standing::Terminated, true)).unwrap();
    shop.end_month();
    assert_eq!(shop.state.billing.accounts()[&ACME].closed_months[0].cost(), Money(0));
    shop.act(PARTNER, set(Standing::Suspended, true)).unwrap();
    assert_eq!(shop.state.commerce.standing(&shop.state.common, RESOLD), Standing::Restricted);
}

#[test]
fn extensions_have_their_surcharge_without_a_plan_or_a_did_until_the_termination() {
    for (version, expected) in [(5, [false; 3]), (6, [true, false, true])] {
        let mut shop = Shop::open();
        shop.state.common.apply_version = version;
        let mut acme = shop.state.tenant(ACME).unwrap().clone();
        let fee = json!({"name": "E911", "monthly": "1.50", "per": "extension"});
        acme.account.as_mut().unwrap().invoices =
            serde_json::from_value(json!({"issuer": "us", "surcharges": [fee]})).unwrap();
        let issuer =
            crate::config::Issuer { name: "us".into(), address: vec!["We".into()], ..Default::default() };
        shop.run(configure(vec![ConfigChange::put("", issuer), ConfigChange::tenant(acme)])).unwrap();
        let is_metered = [Standing::Suspended, Standing::Terminated, Standing::Active].map(|standing| {
            shop.act(ACME, TenantAction::SetStanding { standing, reason: String::new(), by_operator: true })
                .unwrap();
            shop.state
                .billing
                .meters_of(ACME)
                .any(|((.., item), meter)| item.name == "E911" && meter.quantity > 0)
        });
        assert_eq!(is_metered, expected);
    }
}

#[test]
fn credit_notes_reduce_an_invoice_up_to_its_total() {
    let (mut shop, invoice) = in_debt();
    let mut credit = |amount| {
        let (invoice, amount, files) = (invoice.clone(), money(amount), shop.files());
        let done = shop.act(
            ACME,
            TenantAction::IssueCreditNote {
                invoice,
                amount,
                reason: "outage".into(),
                files: Box::new(files),
            },
        );
        done.map(|_| open_amounts(&shop)).ok()
    };
    assert_eq!(
        [credit("3"), credit("12.01"), credit("12")],
        [Some(vec!["2.00".to_owned()]), None, Some(vec![])]
    );
    assert_eq!(shop.balance(ACME), "10.00");
}

#[test]
fn an_invoice_is_collected_from_the_saved_card_and_a_chargeback_reopens_it() {
    let (mut shop, invoice) = in_debt();
    super::payments::save_card(&mut shop);
    shop.wait(1);
    let payment = shop.state.commerce.payments_of(ACME).next_back().unwrap().clone();
    assert_eq!((payment.request.amount, &payment.request.invoice), (money("5"), &invoice));
    shop.act(ACME, report(payment.id, paid())).unwrap();
    assert_eq!(open_amounts(&shop).len(), 0);
    let disputes = vec![Dispute { reference: "dp_1".into(), amount: money("5"), is_reinstated: false }];
    shop.act(ACME, report(payment.id, GatewayReport { disputes, ..GatewayReport::default() })).unwrap();
    shop.wait(DAY_MS);
    assert_eq!(
        (open_amounts(&shop), shop.state.commerce.payments_of(ACME).count()),
        (vec!["5.00".to_owned()], 2)
    );
}

/// An account has ordered a number for 2.00, and leaves 5.00 of its invoice of 15.00 unpaid.
fn in_debt_for_an_order() -> (Shop, u64, String) {
    let mut shop = Shop::open();
    shop.state.common.apply_version = 4;
    shop.apply(json!({"products": [{"name": "did", "monthly": "0"}, {"name": "ivr", "monthly": "13"}]}))
        .unwrap();
    shop.order(ACME, &[product("ivr")]).unwrap();
    let order = shop.order(ACME, &[number(OWN)]).unwrap();
    shop.end_month();
    let invoice = bill(&mut shop, "2");
    assert_eq!(open_amounts(&shop), ["5.00"]);
    (shop, order, invoice)
}

/// Invoices the monthly fees and an amount that the ledger already has.
fn bill(shop: &mut Shop, booked: &str) -> String {
    let (month, files) = (&shop.state.billing.accounts()[&ACME].closed_months[0], shop.files());
    let (until, booked, number) = (month.until, money(booked), files.number.clone());
    let total = Some(month.cost().plus(booked).rounded("GBP"));
    let bill =
        MonthBill { tenant: ACME, until, booked, added_tax: Money(0), total, files: Some(files), nth: 0 };
    shop.run(Action::BillMonths(vec![bill]).into()).unwrap();
    number
}

fn undo(shop: &mut Shop, order: u64) {
    shop.act(ACME, TenantAction::CancelOrder { order, undo: true }).unwrap();
}

#[test]
fn every_credit_settles_unpaid_invoices() {
    use crate::billing::{Correction, EntryKind, NewEntry};
    let (mut shop, order, _) = in_debt_for_an_order();
    shop.wait(DAY_MS);
    undo(&mut shop, order);
    assert_eq!(open_amounts(&shop), ["3.00"]);
    let entry =
        NewEntry { kind: EntryKind::Refund, amount: money("1"), cdr: String::new(), reason: "noise".into() };
    shop.run(Command::PostEntry { tenant: ACME, entry }).unwrap();
    assert_eq!(
        (open_amounts(&shop), shop.state.commerce.standing(&shop.state.common, ACME)),
        (vec!["2.00".to_owned()], Standing::Restricted)
    );
    let corrections = vec![Correction { payer: ACME, cdr: "1-1".into(), amount: money("2"), corrects: None }];
    shop.run(Command::Rerate { tenant: ACME, after: 0, corrections, reason: "new rates".into() }).unwrap();
    assert_eq!(
        (open_amounts(&shop).len(), shop.state.commerce.standing(&shop.state.common, ACME)),
        (0, Standing::Active)
    );
}

#[test]
fn a_refund_that_also_reduces_the_next_invoice_counts_once() {
    let (mut shop, order, _) = in_debt_for_an_order();
    undo(&mut shop, order);
    shop.end_month();
    bill(&mut shop, "-2");
    assert_eq!(open_amounts(&shop), ["5.00", "11.00"]);
    assert_eq!(shop.balance(ACME), "-16.00");
}

#[test]
fn undoing_an_order_refunds_nothing_if_its_invoice_is_credited_in_full() {
    let (mut shop, order, invoice) = in_debt_for_an_order();
    let (amount, files) = (money("15"), shop.files());
    shop.act(
        ACME,
        TenantAction::IssueCreditNote { invoice, amount, reason: "goodwill".into(), files: Box::new(files) },
    )
    .unwrap();
    undo(&mut shop, order);
    assert_eq!((shop.balance(ACME), shop.state.find_did(OWN).is_none()), ("10.00".into(), true));
}

#[test]
fn undoing_an_order_refunds_the_share_of_its_fee_that_is_not_credited() {
    let (mut shop, order, invoice) = in_debt_for_an_order();
    let (amount, files) = (money("6"), shop.files());
    shop.act(
        ACME,
        TenantAction::IssueCreditNote { invoice, amount, reason: "goodwill".into(), files: Box::new(files) },
    )
    .unwrap();
    shop.state.common.apply_version = 5;
    undo(&mut shop, order);
    // The note has returned 6 of 15, so 9 fifteenths of the fee of 2.00 are left.
    assert_eq!(shop.ledger.last().unwrap().entry.amount, money("1.20"));
}

#[test]
fn only_a_card_that_will_be_charged_collects_invoices() {
    let (mut shop, _) = in_debt();
    assert!(shop.state.commerce.collecting_card(&shop.state.common, ACME).is_none());
    super::payments::save_card(&mut shop);
    assert_eq!(shop.state.commerce.collecting_card(&shop.state.common, ACME).unwrap().last4, "4242");
    let manual = TenantAction::SetPaymentSettings {
        auto_top_up: None,
        pays_manually: true,
        default_card: String::new(),
    };
    shop.act(ACME, manual).unwrap();
    assert!(shop.state.commerce.collecting_card(&shop.state.common, ACME).is_none());
}

#[test]
fn a_resellers_brand_is_not_that_of_its_own_seller() {
    let mut shop = Shop::open();
    shop.apply(json!({"tenants": [{"name": "partner", "brand": {"name": "Partner Voice"}}]})).unwrap();
    let name = |tenant| {
        seller_brand(&shop.state.common, &shop.state.commerce, tenant).map(|brand| brand.name.as_str())
    };
    assert_eq!([name(PARTNER), name(RESOLD)], [None, Some("Partner Voice")]);
}

#[test]
fn a_one_time_fee_must_be_a_payable_amount() {
    use crate::config::{Product, Resource};
    let product = |porting| Product {
        name: "did".into(),
        currency: "GBP".into(),
        porting: money(porting),
        ..Product::default()
    };
    assert_eq!(product("7.777").check().unwrap_err().field, "porting");
    assert!(product("7.77").check().is_ok());
}

#[test]
fn a_backfill_completes_an_invoice_once_and_replaces_no_file() {
    use crate::billing::InvoiceBackfill;
    use crate::config::Invoice;

    let (mut shop, number) = in_debt();
    shop.state.common.apply_version = 5;
    let stored = |shop: &Shop| shop.state.find::<Invoice>(TenantId::PROVIDER, &number).unwrap().clone();
    let backfill = |file: u8| -> Command {
        let (invoice, file, fault) = (number.clone(), Some(FileHash([file; 32])), "is wrong".to_owned());
        let one = InvoiceBackfill { invoice, pdf: file, ubl: file, fault, ..InvoiceBackfill::default() };
        Action::BackfillInvoices(vec![one]).into()
    };
    assert!(stored(&shop).awaits_backfill());
    shop.run(backfill(8)).unwrap();
    let first = stored(&shop);
    assert_eq!((first.pdf, first.ubl), (Some(FileHash([7; 32])), Some(FileHash([8; 32]))));
    assert!(first.has_open_fault() && shop.state.files().any(|file| file == FileHash([8; 32])));
    shop.run(backfill(9)).unwrap();
    assert_eq!(stored(&shop), first);
    shop.run(Action::AcknowledgeInvoiceFault(number.clone()).into()).unwrap();
    assert_eq!(stored(&shop), Invoice { is_fault_acknowledged: true, ..first });
}
