use super::*;
use crate::CallDirection;
use crate::config::Extension;

fn fees(shop: &Shop, tenant: TenantId) -> Vec<String> {
    let month = shop.state.billing.accounts[&tenant].closed_months.last().unwrap();
    month.fees.iter().map(|fee| format!("{} {}", fee.item.name, month.cost_of_fee(fee))).collect()
}

fn open_amounts(shop: &Shop) -> Vec<String> {
    shop.state.receivables(ACME).map(|(_, one)| one.open.to_string()).collect()
}

/// An account with 10.00 of credit has had a month of fees of 15.00.
fn in_debt() -> (Shop, String) {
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
    let until = shop.state.billing.accounts[&ACME].closed_months[0].until;
    let (added_tax, total, files) = (money("0.67"), Some(money("4.00")), Some(shop.files()));
    let bill = Action::BillMonths(vec![MonthBill {
        tenant: ACME,
        until,
        booked: Money(0),
        added_tax,
        total,
        files,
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
        assert_eq!(shop.state.standing(ACME), standing);
    }
    let is_refused = |to| shop.state.is_call_suspended(ACME, CallDirection::Outbound, to);
    assert_eq!((is_refused("102"), is_refused("999")), (true, false));
    assert_eq!(shop.order(ACME, &[number(OWN)]), Err(Refusal::Suspended));
    shop.act(ACME, pay(PaymentMethod::BankTransfer, "4.99")).unwrap();
    assert_eq!(shop.state.standing(ACME), Standing::Suspended);
    shop.act(ACME, pay(PaymentMethod::BankTransfer, "0.01")).unwrap();
    assert_eq!((shop.state.standing(ACME), open_amounts(&shop).len()), (Standing::Active, 0));
}

#[test]
fn payment_does_not_lift_a_suspension_by_staff_and_termination_ends_all_fees() {
    let (mut shop, _) = in_debt();
    let set =
        |standing, by_operator| TenantAction::SetStanding { standing, reason: "fraud".into(), by_operator };
    shop.act(ACME, set(Standing::Suspended, true)).unwrap();
    shop.act(ACME, pay(PaymentMethod::BankTransfer, "5")).unwrap();
    assert!(shop.act(ACME, set(Standing::Active, false)).is_err());
    assert_eq!(shop.state.standing(ACME), Standing::Suspended);
    shop.act(ACME, set(Standing::Terminated, true)).unwrap();
    shop.end_month();
    assert_eq!(shop.state.billing.accounts[&ACME].closed_months[0].cost(), Money(0));
    shop.act(PARTNER, set(Standing::Suspended, true)).unwrap();
    assert_eq!(shop.state.standing(RESOLD), Standing::Restricted);
}

#[test]
fn credit_notes_reduce_an_invoice_up_to_its_total() {
    let (mut shop, invoice) = in_debt();
    let mut credit = |amount| {
        let (invoice, amount, files) = (invoice.clone(), money(amount), shop.files());
        let done =
            shop.act(ACME, TenantAction::IssueCreditNote { invoice, amount, reason: "outage".into(), files });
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
    let payment = shop.state.payments(ACME).next_back().unwrap().clone();
    assert_eq!((payment.request.amount, &payment.request.invoice), (money("5"), &invoice));
    shop.act(ACME, report(payment.id, paid())).unwrap();
    assert_eq!(open_amounts(&shop).len(), 0);
    let disputes = vec![Dispute { reference: "dp_1".into(), amount: money("5"), is_reinstated: false }];
    shop.act(ACME, report(payment.id, GatewayReport { disputes, ..GatewayReport::default() })).unwrap();
    shop.wait(DAY_MS);
    assert_eq!((open_amounts(&shop), shop.state.payments(ACME).count()), (vec!["5.00".to_owned()], 2));
}
