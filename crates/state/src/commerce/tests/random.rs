use proptest::prelude::*;

use super::*;

const NUMBERS: [&str; 4] = [OWN, "+442079460101", SUPPLIED, "+441614960001"];

/// One step, which may be refused. It concerns the tenant's latest record.
fn step(shop: &mut Shop, (kind, tenant, pick): (u8, u32, usize)) -> Result<u64, Refusal> {
    let (tenant, did) = (TenantId(tenant), NUMBERS[pick]);
    let order = shop.state.commerce.orders_of(tenant).next_back().map_or(0, |one| one.id);
    let port = shop.state.commerce.port_orders(tenant).next_back().map_or(0, |one| one.id);
    let item = u32::from(pick == 0);
    let states = [PortState::Scheduled, PortState::Completed, PortState::Rejected, PortState::ActionRequired];
    let action = match kind {
        0 | 1 => TenantAction::PlaceOrder(vec![number(did)]),
        2 => TenantAction::PlaceOrder(vec![number(did), number(NUMBERS[(pick + 1) % 4])]),
        3 => delivery(order, item, DeliveryReport::Sending),
        4 | 5 => delivery(order, item, DeliveryReport::Delivered("7".into())),
        6 => delivery(order, item, DeliveryReport::Failed("no".into())),
        7 => TenantAction::CancelOrder { order, undo: pick == 0 },
        8 => return shop.release(tenant, did),
        9 => return ports::submit(shop, tenant, ports::form(PortDirection::In, &[did])),
        10 => return ports::submit(shop, tenant, ports::form(PortDirection::Out, &[did])),
        11..=13 => {
            let number =
                shop.state.commerce.port_order(tenant, port).map_or(did, |one| &one.numbers[0].number);
            ports::news(port, number, states[pick])
        }
        14 => TenantAction::CancelPort(port),
        15 => pay(PaymentMethod::BankTransfer, "5"),
        16 => {
            let standing = if pick == 0 { Standing::Terminated } else { Standing::Active };
            TenantAction::SetStanding { standing, reason: String::new(), by_operator: true }
        }
        17 => {
            let numbers = json!([{"number": did, "to": {"extension": "101"}}]);
            return shop
                .apply(json!({"tenants": [{"name": shop.state.tenant_name(tenant), "numbers": numbers}]}));
        }
        _ => {
            shop.wait(DAY_MS);
            let release = Work::Release(did.into());
            let version = shop.state.outbox.work_status(&release).map_or(0, |status| status.version);
            return shop.run(Action::Finish(release, version).into());
        }
    };
    shop.act(tenant, action)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]
    #[test]
    fn any_history_keeps_the_invariants_and_bills_exactly_the_numbers_in_service(
        steps in prop::collection::vec((0..21_u8, 1..=3_u32, 0..4_usize), 1..60),
    ) {
        let mut shop = Shop::open();
        for one in steps {
            let _ = step(&mut shop, one);
            prop_assert_eq!(shop.state.check_invariants(), Ok(()));
        }
        for tenant in [ACME, PARTNER, RESOLD] {
            let metered = shop.state.billing.meters_of(tenant).filter(|(key, meter)| key.1 == tenant && meter.quantity > 0);
            let priced = shop.state.all_of::<Number>(tenant).filter(|one| one.product.is_some());
            prop_assert!(metered.map(|(key, _)| &key.2.number).eq(priced.map(|one| &one.number)));
        }
        shop.assert_snapshot_keeps_everything();
    }
}
