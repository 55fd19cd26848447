//! The month in which version 5 becomes active.

use super::*;

#[test]
fn the_month_of_the_upgrade_repeats_and_skips_nothing() {
    let mut provider = Provider::open(4, taxed("20", "net"));
    provider.call("1.00");
    provider.travel(hour("02-01T00"));
    provider.call_since(ACME, hour("01-31T23"), "2.00");
    provider.call("4.00");
    provider.call("0");
    provider.post(EntryKind::Refund, "0.50");
    provider.state.common.apply_version = 5;
    provider.call_since(ACME, hour("01-31T23"), "8.00");
    provider.call("0");
    provider.put("acme", taxed("10", "net"), json!({}));
    provider.call("16.00");
    provider.bill();
    provider.bill_at("03-01T00");
    assert_eq!(provider.totals(), ["3.60", "31.40"]);
    assert_eq!(provider.itemised(0), ["2.00", "1.00"]);
    assert_eq!(provider.itemised(1), ["16.00", "0.00", "8.00", "4.00", "0.00"]);
    assert_eq!((provider.issued[1].statement.usage[0].calls, provider.balance()), (5, "-35.00".into()));
}

#[test]
fn before_version_5_a_call_belongs_to_the_month_of_its_start() {
    let mut provider = Provider::open(4, invoiced());
    provider.travel(hour("02-01T00"));
    provider.call_since(ACME, hour("01-31T23"), "2.00");
    provider.bill();
    provider.call("0.50");
    provider.state.common.apply_version = 5;
    provider.bill_at("03-01T00");
    assert_eq!(provider.totals(), ["2.00", "0.50"]);
}

#[test]
fn an_adjustment_in_the_month_of_the_upgrade_pays_no_invoice() {
    let mut provider = Provider::open(4, invoiced());
    provider.call("5.00");
    // The state does not count a one-time fee from before the upgrade either.
    provider.state.billing.edit().accounts.get_mut(&ACME).unwrap().month.spent = Money(0);
    provider.state.common.apply_version = 5;
    provider.post(EntryKind::Adjustment, "5");
    provider.bill_at("02-01T00");
    assert_eq!(provider.status(0), PaymentStatus::WrittenOff);
}

#[test]
fn a_tenant_stays_until_a_refund_from_before_the_upgrade_is_on_a_document() {
    let mut provider = Provider::open(4, invoiced());
    provider.post(EntryKind::Refund, "4.60");
    provider.post(EntryKind::Adjustment, "-4.60");
    provider.state.common.apply_version = 5;
    let removal = || Command::Configure { changes: vec![ConfigChange::remove::<Tenant>("acme", "acme")] };
    assert!(provider.try_run(removal()).is_err());
    provider.put("acme", json!({}), json!({}));
    provider.bill();
    assert_eq!(provider.totals(), ["-4.60"]);
    provider.run(removal());
}
