use proptest::prelude::*;

use super::*;

pub(super) fn save_card(shop: &mut Shop) {
    let id = shop.act(ACME, pay(PaymentMethod::CardSetup, "0")).unwrap();
    let card = Some(Card { id: format!("pm_{id}"), last4: "4242".into(), ..Card::default() });
    shop.act(ACME, report(id, GatewayReport { card, ..paid() })).unwrap();
}

fn refund(reference: &str, amount: &str, state: PaymentState) -> GatewayReport {
    let refund =
        Refund { id: 0, reference: reference.into(), amount: money(amount), state, reason: String::new() };
    GatewayReport { refunds: vec![refund], ..GatewayReport::default() }
}

fn history() -> Vec<GatewayReport> {
    let dispute = |is_reinstated| {
        let disputes = vec![Dispute { reference: "dp_1".into(), amount: money("6"), is_reinstated }];
        GatewayReport { disputes, ..GatewayReport::default() }
    };
    let once = [
        GatewayReport { state: Some(PaymentState::Failed), ..GatewayReport::default() },
        paid(),
        refund("re_1", "3", PaymentState::Succeeded),
        GatewayReport { refunded: money("3"), ..GatewayReport::default() },
        refund("re_2", "4", PaymentState::Succeeded),
        refund("re_2", "4", PaymentState::Failed),
        dispute(false),
        dispute(true),
    ];
    once.iter().chain(&once).cloned().collect()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]
    #[test]
    fn repeated_reports_in_any_order_give_the_same_balance(reports in Just(history()).prop_shuffle()) {
        let mut shop = Shop::open();
        let id = shop.act(ACME, pay(PaymentMethod::Checkout, "20")).unwrap();
        for one in reports {
            shop.act(ACME, report(id, one)).unwrap();
        }
        prop_assert_eq!(shop.balance(ACME), "27.00");
    }
}

#[test]
fn a_payment_intent_pays_only_one_payment() {
    let mut shop = Shop::open();
    let [first, second] = [0; 2].map(|_| shop.act(ACME, pay(PaymentMethod::Checkout, "20")).unwrap());
    let by = |intent: &str| GatewayReport { intent: intent.into(), ..paid() };
    shop.act(ACME, report(first, by("pi_1"))).unwrap();
    assert!(
        shop.act(ACME, report(second, by("pi_1"))).is_err()
            && shop.act(ACME, report(first, by("pi_2"))).is_err()
    );
    assert_eq!(shop.balance(ACME), "30.00");
    shop.assert_snapshot_keeps_everything();
}

#[test]
fn refunds_cannot_exceed_the_payment() {
    let mut shop = Shop::open();
    let payment = shop.act(ACME, pay(PaymentMethod::Checkout, "20")).unwrap();
    let give_back =
        |amount| TenantAction::RefundPayment { payment, amount: money(amount), reason: "asked".into() };
    assert!(shop.act(ACME, give_back("1")).is_err(), "it is not paid yet");
    shop.act(ACME, report(payment, paid())).unwrap();
    let id = shop.act(ACME, give_back("15")).unwrap();
    assert!(shop.act(ACME, give_back("5.01")).is_err() && shop.act(ACME, give_back("0.001")).is_err());
    shop.finish(Work::Payment(ACME, payment));
    assert_eq!(
        (shop.balance(ACME), shop.state.outbox.work().count()),
        ("30.00".into(), 1),
        "the refund is pending"
    );
    let mut done = refund("re_1", "15", PaymentState::Succeeded);
    done.refunds[0].id = id;
    shop.act(ACME, report(payment, done)).unwrap();
    shop.finish(Work::Payment(ACME, payment));
    assert_eq!((shop.balance(ACME), shop.state.outbox.work().count()), ("15.00".into(), 0));
}

#[test]
fn automatic_top_ups_keep_to_the_daily_limit_and_stop_when_the_bank_wants_the_customer() {
    let mut shop = Shop::open();
    save_card(&mut shop);
    let auto_top_up = Some(AutoTopUp { below: money("100"), amount: money("10"), daily_limit: money("25") });
    let settings =
        TenantAction::SetPaymentSettings { auto_top_up, pays_manually: false, default_card: String::new() };
    shop.act(ACME, settings).unwrap();
    let answer = |shop: &mut Shop, wait_ms, answer: GatewayReport| {
        shop.wait(wait_ms);
        shop.wait(1);
        let pending: Vec<u64> = shop
            .state
            .commerce
            .payments_of(ACME)
            .filter(|one| one.awaits_gateway())
            .map(|one| one.id)
            .collect();
        pending.iter().for_each(|id| assert!(shop.act(ACME, report(*id, answer.clone())).is_ok()));
        pending.len()
    };
    assert_eq!([1, 1, 1, DAY_MS].map(|ms| answer(&mut shop, ms, paid())), [1, 1, 0, 1]);
    let sca =
        GatewayReport { state: Some(PaymentState::Failed), needs_customer: true, ..GatewayReport::default() };
    assert_eq!([answer(&mut shop, 1, sca), answer(&mut shop, 3 * DAY_MS, paid())], [1, 0]);
    save_card(&mut shop);
    assert_eq!((answer(&mut shop, 1, paid()), shop.balance(ACME)), (1, "50.00".into()));
}

#[test]
fn a_bank_transfer_is_entered_once() {
    let mut shop = Shop::open();
    let (method, reference) = (PaymentMethod::BankTransfer, "4711".into());
    let transfer = TenantAction::StartPayment(NewPayment {
        method,
        amount: money("5"),
        reference,
        ..NewPayment::default()
    });
    assert!(shop.act(ACME, transfer.clone()).is_ok() && shop.act(ACME, transfer).is_err());
    assert_eq!(shop.balance(ACME), "15.00");
}

#[test]
fn references_are_compared_without_case_and_spacing() {
    let mut shop = Shop::open();
    shop.state.common.apply_version = 4;
    let is_booked = ["st 1/1", "ST 1/1 ", "St1 / 1", "st 1/2"].map(|reference| {
        let (method, amount, reference) = (PaymentMethod::BankTransfer, money("5"), reference.to_owned());
        let transfer = NewPayment { method, amount, reference, ..NewPayment::default() };
        shop.act(ACME, TenantAction::StartPayment(transfer)).is_ok()
    });
    assert_eq!(is_booked, [true, false, false, true]);
}

#[test]
fn a_lost_dispute_keeps_the_part_that_did_not_come_back_in_any_order() {
    for amounts in [["20", "12"], ["12", "20"]] {
        let mut shop = Shop::open();
        shop.state.common.apply_version = 5;
        let id = shop.act(ACME, pay(PaymentMethod::Checkout, "20")).unwrap();
        for amount in amounts.map(money) {
            let disputes = vec![Dispute { reference: "dp_1".into(), amount, is_reinstated: false }];
            shop.act(ACME, report(id, GatewayReport { disputes, ..GatewayReport::default() })).unwrap();
        }
        assert_eq!(shop.balance(ACME), "18.00");
    }
}

#[test]
fn a_chargeback_of_refunded_money_is_booked_in_full() {
    for (version, lost, won) in [(6, "10.00", "27.00"), (7, "7.00", "27.00")] {
        let mut shop = Shop::open();
        shop.state.common.apply_version = version;
        let id = shop.act(ACME, pay(PaymentMethod::Checkout, "20")).unwrap();
        shop.act(ACME, report(id, refund("re_1", "3", PaymentState::Succeeded))).unwrap();
        let balances = [false, true].map(|is_reinstated| {
            let disputes = vec![Dispute { reference: "dp_1".into(), amount: money("20"), is_reinstated }];
            shop.act(ACME, report(id, GatewayReport { disputes, ..GatewayReport::default() })).unwrap();
            shop.balance(ACME)
        });
        assert_eq!(balances, [lost, won]);
    }
}

#[test]
fn automatic_top_ups_stop_after_four_declines_in_a_row() {
    let mut shop = Shop::open();
    shop.state.common.apply_version = 5;
    save_card(&mut shop);
    let auto_top_up = Some(AutoTopUp { below: money("100"), amount: money("10"), daily_limit: money("25") });
    let settings =
        TenantAction::SetPaymentSettings { auto_top_up, pays_manually: false, default_card: String::new() };
    shop.act(ACME, settings).unwrap();
    let declined = GatewayReport { state: Some(PaymentState::Failed), ..GatewayReport::default() };
    let attempts = [0; 6].map(|_| {
        shop.wait(DAY_MS);
        let pending =
            shop.state.commerce.payments_of(ACME).find(|one| one.awaits_gateway()).map(|one| one.id);
        pending.is_some_and(|id| shop.act(ACME, report(id, declined.clone())).is_ok())
    });
    assert_eq!(attempts, [true, true, true, true, false, false]);
}

#[test]
fn a_collection_is_raised_to_the_gateways_minimum_and_step() {
    let mut shop = Shop::open();
    shop.state.common.apply_version = 5;
    let gateway = shop.state.gateway_for(ACME).unwrap().clone();
    for (due, currency, collected) in [
        ("0.02", "GBP", "0.30"),
        ("0.02", "USD", "0.50"),
        ("12.341", "KWD", "12.35"),
        ("900.01", "MGA", "901"),
    ] {
        assert_eq!(
            gateway.collected(&shop.state.common, money(due), currency),
            money(collected),
            "{currency}"
        );
    }
    assert!(gateway.check_amount(&shop.state.common, "amount", money("12.341"), "KWD").is_err());
    assert!(shop.act(ACME, pay(PaymentMethod::Checkout, "0.29")).is_err());
}

#[test]
fn a_full_list_of_payments_loses_only_those_that_moved_no_money() {
    for (version, keeps_paid) in [(5, false), (6, true)] {
        let mut shop = Shop::open();
        shop.state.common.apply_version = version;
        let first = shop.act(ACME, pay(PaymentMethod::BankTransfer, "5")).unwrap();
        let paid = shop.state.commerce.payment(ACME, first).unwrap().clone();
        for id in (first + 1..).take(crate::bounds::RECORDS_KEPT - 1) {
            shop.state
                .commerce
                .payments
                .insert((ACME, id), Payment { id, state: PaymentState::Failed, ..paid.clone() }.into());
        }
        shop.wait(2 * DAY_MS);
        shop.act(ACME, pay(PaymentMethod::BankTransfer, "5")).unwrap();
        assert_eq!(
            [first, first + 1].map(|id| shop.state.commerce.payment(ACME, id).is_some()),
            [keeps_paid, !keeps_paid]
        );
    }
}
