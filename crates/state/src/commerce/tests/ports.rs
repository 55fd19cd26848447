use super::*;

const FIRST: &str = "+441134960001";
const SECOND: &str = "+441134960002";

pub(super) fn form(direction: PortDirection, numbers: &[&str]) -> TenantAction {
    let holder = json!({"contact": "Ann", "address": {"name": "Acme", "street": "1 Road", "city": "Leeds", "country": "GB"}});
    let numbers = numbers.iter().map(|number| ((*number).to_owned(), to_101())).collect();
    let holder = serde_json::from_value(holder).unwrap();
    TenantAction::CreatePort(Box::new(PortForm { direction, numbers, holder, ..PortForm::default() }))
}

pub(super) fn submit(shop: &mut Shop, tenant: TenantId, form: TenantAction) -> Result<u64, Refusal> {
    let id = shop.act(tenant, form)?;
    for kind in [PortDocumentKind::Loa, PortDocumentKind::Bill] {
        let (name, media_type) = Default::default();
        let document = PortDocument { kind, name, media_type, bytes: 1, file: FileHash([9; 32]) };
        shop.act(tenant, TenantAction::AddPortDocument(id, document))?;
    }
    shop.act(tenant, TenantAction::SubmitPort(id)).map(|_| id)
}

pub(super) fn news(port: u64, number: &str, state: PortState) -> TenantAction {
    let (supplier_ref, reason) = Default::default();
    let update = PortUpdate { number: number.into(), state, foc: Some(ClusterTime(9)), supplier_ref, reason };
    TenantAction::UpdatePort { port, revision: None, updates: vec![update] }
}

#[test]
fn each_number_is_routed_at_its_foc_and_billed_from_its_cut_over() {
    let mut shop = Shop::open();
    let draft = shop.act(ACME, form(PortDirection::In, &[FIRST])).unwrap();
    assert!(shop.act(ACME, TenantAction::SubmitPort(draft)).unwrap_err().to_string().contains("LOA"));
    let id = submit(&mut shop, ACME, form(PortDirection::In, &[FIRST, SECOND])).unwrap();
    assert!(submit(&mut shop, PARTNER, form(PortDirection::In, &[FIRST])).is_err());
    assert!(shop.state.find_did(FIRST).is_none() && shop.state.files().any(|file| file == FileHash([9; 32])));
    shop.act(ACME, news(id, FIRST, PortState::Scheduled)).unwrap();
    assert!(
        shop.state.find_did(FIRST).is_some()
            && shop.state.numbers.find_hosted_did(&shop.state.common, FIRST).is_none()
    );
    assert!(shop.release(ACME, FIRST).is_err());
    assert_eq!((shop.balance(ACME), shop.state.billing.meters_of(ACME).count()), ("10.00".into(), 0));
    shop.assert_snapshot_keeps_everything();
    for state in [PortState::Completed, PortState::Completed, PortState::Scheduled] {
        shop.act(ACME, news(id, FIRST, state)).unwrap();
    }
    assert_eq!((shop.balance(ACME), shop.state.billing.meters_of(ACME).count()), ("7.00".into(), 1));
    assert_eq!(shop.state.commerce.port_order(ACME, id).unwrap().state(), PortState::Submitted);
    shop.act(ACME, news(id, SECOND, PortState::Scheduled)).unwrap();
    shop.act(ACME, news(id, SECOND, PortState::Rejected)).unwrap();
    assert_eq!([shop.number_state(FIRST), shop.number_state(SECOND)], [Some(NumberState::InService), None]);
    assert!(shop.state.outbox.work().next().is_none());
}

#[test]
fn a_ported_out_number_is_neither_billed_nor_sold_again() {
    let mut shop = Shop::open();
    shop.order(ACME, &[number(OWN)]).unwrap();
    let id = submit(&mut shop, ACME, form(PortDirection::Out, &[OWN])).unwrap();
    assert!(shop.state.numbers.find_hosted_did(&shop.state.common, OWN).is_some());
    shop.act(ACME, news(id, OWN, PortState::Completed)).unwrap();
    shop.end_month();
    assert_eq!(
        (shop.number_state(OWN), shop.state.billing.meters_of(ACME).count()),
        (Some(NumberState::PortedOut), 0)
    );
    assert!(shop.order(PARTNER, &[number(OWN)]).is_err() && shop.state.find_did(OWN).is_none());
}

#[test]
fn porting_fees_are_reserved_from_the_submission_until_each_number_has_moved_or_stays() {
    let mut shop = Shop::open();
    shop.state.common.apply_version = 5;
    let credit =
        |shop: &Shop| shop.state.billing.available_credit(&shop.state.common, &shop.state.commerce, ACME);
    let id = submit(&mut shop, ACME, form(PortDirection::In, &[FIRST, SECOND])).unwrap();
    assert_eq!(credit(&shop), money("4"));
    let more = submit(&mut shop, ACME, form(PortDirection::In, &["+441134960003", "+441134960004"]));
    assert!(matches!(more, Err(Refusal::PaymentRequired(_))));
    for number in [FIRST, SECOND] {
        shop.act(ACME, news(id, number, PortState::ActionRequired)).unwrap();
    }
    shop.act(ACME, TenantAction::SubmitPort(id)).expect("its own reservation covers it");
    shop.act(ACME, news(id, FIRST, PortState::Completed)).unwrap();
    assert_eq!((credit(&shop), shop.balance(ACME)), (money("4"), "7.00".into()));
    shop.act(ACME, news(id, SECOND, PortState::Rejected)).unwrap();
    assert_eq!((credit(&shop), shop.state.commerce.holds().len()), (money("7"), 0));
}

#[test]
fn a_status_that_staff_set_lasts_until_the_supplier_has_news() {
    let mut shop = Shop::open();
    shop.state.common.apply_version = 5;
    let id = submit(&mut shop, ACME, form(PortDirection::In, &[FIRST])).unwrap();
    let poll = |shop: &mut Shop, state| {
        let (number, supplier_ref, reason) = (FIRST.into(), "order-1".into(), String::new());
        let updates = vec![PortUpdate { number, state, foc: None, supplier_ref, reason }];
        shop.act(ACME, TenantAction::UpdatePort { port: id, revision: Some(1), updates }).unwrap();
        shop.state.commerce.port_order(ACME, id).unwrap().numbers[0].clone()
    };
    shop.act(ACME, news(id, FIRST, PortState::Scheduled)).unwrap();
    for _ in 0..2 {
        let kept = poll(&mut shop, PortState::Submitted);
        assert_eq!((kept.state, kept.supplier_ref.as_str()), (PortState::Scheduled, "order-1"));
    }
    assert_eq!(poll(&mut shop, PortState::ActionRequired).state, PortState::ActionRequired);
    assert_eq!(poll(&mut shop, PortState::Submitted).state, PortState::Submitted);
}

#[test]
fn a_partial_port_leaves_the_account_a_billing_number() {
    let mut shop = Shop::open();
    shop.state.common.apply_version = 5;
    let mut is_accepted = |billing: &str, new: &str| {
        let holder =
            json!({"remaining_numbers": "keep", "billing_number": billing, "new_billing_number": new});
        let holder = serde_json::from_value(holder).unwrap();
        let form = PortForm { numbers: vec![(FIRST.into(), to_101())], holder, ..PortForm::default() };
        shop.act(ACME, TenantAction::CreatePort(Box::new(form))).is_ok()
    };
    assert!(is_accepted(SECOND, "") && is_accepted(FIRST, SECOND) && is_accepted("", SECOND));
    assert!(!is_accepted("", "") && !is_accepted(FIRST, FIRST) && !is_accepted("main", SECOND));
}

#[test]
fn a_requirement_is_added_once() {
    let mut shop = Shop::open();
    shop.state.common.apply_version = 5;
    let id = submit(&mut shop, ACME, form(PortDirection::In, &[FIRST])).unwrap();
    let asked = vec![PortRequirement { id: "tax-id".into(), ..PortRequirement::default() }];
    for _ in 0..2 {
        shop.act(ACME, TenantAction::AddPortRequirements(id, asked.clone())).unwrap();
    }
    assert_eq!(shop.state.commerce.port_order(ACME, id).unwrap().requirements, asked);
}

#[test]
fn a_port_order_needs_credit_for_a_month_of_its_numbers_and_later_orders_count_them() {
    let mut shop = Shop::open();
    shop.state.common.apply_version = 5;
    let lacks_credit = |outcome: Result<u64, Refusal>| matches!(outcome, Err(Refusal::PaymentRequired(_)));
    // Each number needs 3.00 for its port and 1.00 for a month.
    let three = form(PortDirection::In, &[FIRST, SECOND, "+441134960003"]);
    assert!(lacks_credit(submit(&mut shop, ACME, three)));
    submit(&mut shop, ACME, form(PortDirection::In, &["+441134960004", "+441134960005"])).unwrap();
    assert!(lacks_credit(submit(&mut shop, ACME, form(PortDirection::In, &["+441134960006"]))));
    assert!(lacks_credit(shop.order(ACME, &[number(OWN)])));
}
