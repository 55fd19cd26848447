use super::*;
use crate::config::{Device, Resource};

fn state_of(shop: &Shop, id: u64) -> OrderState {
    shop.state.commerce.order(ACME, id).unwrap().state
}

pub(super) fn handset() -> OrderLine {
    let device = json!({"mac": "001565000001", "vendor": "yealink", "model": "t54w", "extension": "101"});
    let mut device: Device = serde_json::from_value(device).unwrap();
    device.complete(None, "acme.example", &FakeEnv).unwrap();
    OrderLine { devices: vec![device], ..product("t54w") }
}

#[test]
fn only_the_first_tenant_gets_a_number_and_pays() {
    let mut shop = Shop::open();
    let id = shop.order(ACME, &[number(OWN)]).unwrap();
    assert!(matches!(shop.order(PARTNER, &[number(OWN)]), Err(Refusal::Conflict(_))));
    assert_eq!((state_of(&shop, id), shop.state.find_did(OWN).unwrap().0), (OrderState::Completed, ACME));
    assert_eq!([shop.balance(ACME), shop.balance(PARTNER)], ["8.00", "10.00"]);
}

#[test]
fn a_refused_order_changes_nothing() {
    let mut shop = Shop::open();
    let nowhere = OrderLine { to: Some(NumberTarget::Extension("999".into())), ..number(SUPPLIED) };
    let underpriced = OrderLine { product: "did".into(), ..number("+448001234567") };
    for (lines, message) in [
        (vec![number(OWN), number("+448001234567")], "lacks 1.00 GBP"),
        (vec![number(OWN), nowhere], "no extension acme/999"),
        (vec![number(OWN), number(OWN)], "not available"),
        (vec![underpriced], "is freephone"),
        (vec![number("+4930231250")], "has no price"),
        (vec![handset(), handset()], "out of stock"),
        (vec![product("ivr"), product("ivr")], "already has"),
    ] {
        let before = (shop.state.commerce.clone(), shop.state.config().clone());
        let refusal = shop.order(ACME, &lines).unwrap_err().to_string();
        assert!(refusal.contains(message), "{refusal}");
        assert!(before == (shop.state.commerce.clone(), shop.state.config().clone()), "{message}");
    }
}

#[test]
fn a_supplied_number_reserves_money_and_is_charged_once_on_delivery() {
    let mut shop = Shop::open();
    let id = shop.order(ACME, &[number(SUPPLIED)]).unwrap();
    assert_eq!(
        (
            shop.balance(ACME),
            shop.state.billing.available_credit(&shop.state.common, &shop.state.commerce, ACME)
        ),
        ("10.00".into(), money("8"))
    );
    assert!(shop.state.find_did(SUPPLIED).is_none());
    shop.assert_snapshot_keeps_everything();
    shop.act(ACME, delivery(id, 0, DeliveryReport::Sending)).unwrap();
    for report in [
        DeliveryReport::Delivered("7".into()),
        DeliveryReport::Delivered("7".into()),
        DeliveryReport::Failed("late".into()),
    ] {
        shop.act(ACME, delivery(id, 0, report)).unwrap();
    }
    assert_eq!(
        (
            state_of(&shop, id),
            shop.state.billing.available_credit(&shop.state.common, &shop.state.commerce, ACME)
        ),
        (OrderState::Completed, money("8"))
    );
    assert_eq!((shop.balance(ACME), shop.state.outbox.work().count()), ("8.00".into(), 0));
}

#[test]
fn one_failed_item_gives_everything_back() {
    let (mut shop, second) = (Shop::open(), "+441614960001");
    let id = shop.order(ACME, &[number(OWN), number(SUPPLIED), number(second), handset()]).unwrap();
    shop.act(ACME, delivery(id, 1, DeliveryReport::Delivered("7".into()))).unwrap();
    shop.act(ACME, delivery(id, 2, DeliveryReport::Failed("sold".into()))).unwrap();
    assert_eq!(
        (
            state_of(&shop, id),
            shop.state.billing.available_credit(&shop.state.common, &shop.state.commerce, ACME)
        ),
        (OrderState::Failed, money("10"))
    );
    assert_eq!((shop.number_state(OWN), shop.number_state(second)), (Some(NumberState::Available), None));
    assert_eq!(shop.state.handsets_in_stock("t54w").count(), 1);
    assert!(shop.order(PARTNER, &[number(SUPPLIED)]).is_err(), "nobody gets a number that is being released");
    shop.finish(Work::Release(SUPPLIED.into()));
    assert_eq!(shop.number_state(SUPPLIED), None);
}

#[test]
fn a_number_that_arrives_after_the_cancellation_is_released() {
    let mut shop = Shop::open();
    let id = shop.order(ACME, &[number(SUPPLIED)]).unwrap();
    shop.act(ACME, delivery(id, 0, DeliveryReport::Sending)).unwrap();
    shop.act(ACME, TenantAction::CancelOrder { order: id, undo: false }).unwrap();
    assert!(shop.act(ACME, delivery(id, 0, DeliveryReport::Sending)).is_err());
    assert_eq!(shop.state.outbox.work().map(|(work, _)| work).collect::<Vec<_>>(), [&Work::Order(ACME, id)]);
    shop.act(ACME, delivery(id, 0, DeliveryReport::Delivered("7".into()))).unwrap();
    assert_eq!(
        shop.state.outbox.work().map(|(work, _)| work).collect::<Vec<_>>(),
        [&Work::Release(SUPPLIED.into())]
    );
    assert_eq!(
        (
            shop.state.billing.available_credit(&shop.state.common, &shop.state.commerce, ACME),
            shop.state.find_did(SUPPLIED)
        ),
        (money("10"), None)
    );
}

#[test]
fn staff_can_take_back_a_completed_order() {
    let mut shop = Shop::open();
    let id = shop.order(ACME, &[number(OWN), handset(), product("ivr")]).unwrap();
    assert!(shop.act(ACME, TenantAction::CancelOrder { order: id, undo: false }).is_err());
    for _ in 0..2 {
        shop.act(ACME, TenantAction::CancelOrder { order: id, undo: true }).unwrap();
    }
    assert_eq!((shop.balance(ACME), shop.number_state(OWN)), ("10.00".into(), Some(NumberState::Aging)));
    assert_eq!((shop.state.handsets_in_stock("t54w").count(), shop.state.config().addons.len()), (1, 0));
}

#[test]
fn pruning_keeps_what_a_customer_ordered() {
    let mut shop = Shop::open();
    shop.order(ACME, &[number(OWN), handset(), product("ivr")]).unwrap();
    shop.apply(
        json!({"tenants": [{"name": "acme", "numbers": [{"number": "+4410", "to": {"extension": "101"}}]}]}),
    )
    .unwrap();
    let emptied = json!({"handsets": [], "tenants": [{"name": "acme", "numbers": [], "devices": [], "addons": []},
        {"name": "partner"}, {"name": "resold"}]});
    assert_eq!(shop.plan(emptied, true), [ConfigChange::remove::<Number>("acme", "+4410")]);
    assert_eq!(shop.plan(json!({"tenants": [{"name": "partner"}, {"name": "resold"}]}), true), []);
}

#[test]
fn an_addon_switches_its_feature_on() {
    let mut shop = Shop::open();
    let flow = json!({"name": "ivr", "start": "a", "steps": {"a": {"menu": {"prompt": "hello"}}}});
    let flow: crate::config::Callflow = serde_json::from_value(flow).unwrap();
    assert_eq!(shop.state.missing_paid_feature(ACME, &flow), Some("menu"));
    shop.order(ACME, &[product("ivr")]).unwrap();
    assert_eq!(shop.state.missing_paid_feature(ACME, &flow), None);
    assert!(shop.run(configure(vec![ConfigChange::remove::<crate::config::Product>("", "ivr")])).is_err());
}

#[test]
fn a_new_customers_order_waits_for_the_payment_and_then_expires() {
    for pays in [true, false] {
        let mut shop = Shop::open();
        let page = json!({"name": "main", "sip_domain": "example", "currency": "GBP", "account": {"rate_deck": "retail"},
            "dial_rules": {"country": "44", "emergency": ["999"]}, "probation": {"days": 1}});
        shop.apply(json!({"signup_pages": [page]})).unwrap();
        let signup = Signup {
            page: "main".into(),
            tenant: shop.state.signup_page_at("any.example").unwrap().tenant("new"),
            changes: vec![put_extension("new", "101")],
            lines: vec![number(OWN), OrderLine { plan: "office".into(), ..OrderLine::default() }],
            payment: Some(NewPayment { amount: money("13"), ..NewPayment::default() }),
        };
        let (payment, new) = (shop.run(Action::SignUp(Box::new(signup)).into()).unwrap(), TenantId(4));
        assert_eq!(shop.number_state(OWN), Some(NumberState::Reserved));
        let bars = |shop: &Shop, number| {
            shop.state.commerce.probation_bars(&shop.state.common, new, crate::NumberClass::Mobile, number)
        };
        assert_eq!((bars(&shop, "+447400123456"), bars(&shop, "+4917012345678")), (false, true));
        if pays {
            shop.act(new, report(payment, paid())).unwrap();
            assert_eq!(
                (
                    shop.balance(new),
                    shop.state.billing.spendable(&shop.state.common, &shop.state.commerce, new, "101")
                ),
                ("11.00".into(), money("5"))
            );
        }
        shop.wait(DAY_MS);
        assert_eq!(
            shop.number_state(OWN),
            Some(if pays { NumberState::InService } else { NumberState::Available })
        );
        assert_eq!(shop.state.billing.accounts()[&new].subscriptions.len(), usize::from(pays));
        assert!(!bars(&shop, "+4917012345678"));
    }
}

#[test]
fn a_failed_order_stores_fixed_words_and_shows_the_reason() {
    let mut shop = Shop::open();
    shop.state.common.apply_version = 5;
    let id = shop.order(ACME, &[number(SUPPLIED)]).unwrap();
    let mut order = shop.state.commerce.order(ACME, id).unwrap().clone();
    order.items[0].line.to = None;
    shop.state.commerce.orders.insert((ACME, id), std::sync::Arc::new(order));
    for report in [DeliveryReport::Sending, DeliveryReport::Delivered("7".into())] {
        shop.act(ACME, delivery(id, 0, report)).unwrap();
    }
    let order = shop.state.commerce.order(ACME, id).unwrap();
    assert_eq!(order.failure, "to: is invalid");
    assert_eq!(order.failure_text(&shop.state, ACME), "to: is missing");
}

#[test]
fn a_number_is_quoted_without_a_destination() {
    let shop = Shop::open();
    let quote =
        |line: OrderLine| Quote::of(&shop.state, ACME, QuoteRequest { order: &[line], ..Default::default() });
    let routed = quote(number(OWN)).unwrap();
    assert!(routed.monthly_after > routed.monthly_before);
    assert_eq!(quote(OrderLine { to: None, ..number(OWN) }), Ok(routed));
}
