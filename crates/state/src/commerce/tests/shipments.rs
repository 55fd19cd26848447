//! The parcels of handset orders.

use super::orders::handset;
use super::plans::shop;
use super::*;
use crate::config::PostalAddress;

fn address(city: &str) -> PostalAddress {
    let (name, street, country) = ("Acme".into(), "2 Main Street".into(), "GB".into());
    PostalAddress { name, street, city: city.into(), country, ..PostalAddress::default() }
}

fn ship(order: u64) -> TenantAction {
    TenantAction::ShipOrder(order, Tracking { number: "JD01".into(), ..Tracking::default() })
}

#[test]
fn a_handset_without_an_address_is_ordered_and_waits_until_staff_ship_it() {
    let mut shop = shop();
    let id = shop.order(ACME, &[handset()]).unwrap();
    assert!(shop.state.commerce.order(ACME, id).unwrap().is_to_ship());
    let move_to = |city| TenantAction::SetDeliveryAddress(id, Box::new(address(city)));
    assert!(shop.act(ACME, move_to("")).is_err());
    shop.act(ACME, move_to("Leeds")).unwrap();
    shop.act(ACME, ship(id)).unwrap();
    assert!(matches!(shop.act(ACME, move_to("York")), Err(Refusal::Conflict(_))));
    let order = shop.state.commerce.order(ACME, id).unwrap();
    let shipment = order.shipment.clone().unwrap();
    assert!(!order.is_to_ship());
    assert_eq!((shipment.address, shipment.tracking.number.as_str()), (Some(address("Leeds")), "JD01"));
}

#[test]
fn only_a_completed_order_with_a_handset_is_shipped() {
    let mut shop = shop();
    let delivery_address = Some(address("Leeds"));
    assert!(
        shop.order(ACME, &[OrderLine { delivery_address: delivery_address.clone(), ..product("ivr") }])
            .is_err()
    );
    let addon = shop.order(ACME, &[product("ivr")]).unwrap();
    let pending = shop.order(ACME, &[OrderLine { delivery_address, ..handset() }, number(SUPPLIED)]).unwrap();
    for order in [addon, pending] {
        assert!(matches!(shop.act(ACME, ship(order)), Err(Refusal::Conflict(_))));
    }
    shop.act(ACME, delivery(pending, 1, DeliveryReport::Delivered("id".into()))).unwrap();
    assert!(shop.state.commerce.order(ACME, pending).unwrap().is_to_ship());
    shop.act(ACME, TenantAction::CancelOrder { order: pending, undo: true }).unwrap();
    assert!(!shop.state.commerce.order(ACME, pending).unwrap().is_to_ship());
}
