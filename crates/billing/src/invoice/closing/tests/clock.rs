//! An operator sets cluster time back.

use super::*;

#[test]
fn an_invoiced_month_is_not_billed_again_and_keeps_its_invoice() {
    let mut provider = Provider::open(5, json!({"plans": ["basic"], "invoices": {"issuer": "us"}}));
    provider.bill_at("02-02T00");
    let issued = provider.invoice(0).clone();
    provider.run(Command::Time(TimeStep::Set(hour("01-20T00"))));
    provider.bill_at("01-20T00");
    provider.call("1.00");
    for time in ["02-01T00", "02-02T00", "03-01T00"] {
        provider.bill_at(time);
    }
    assert_eq!(provider.totals(), ["31.00", "32.00"]);
    assert_eq!((provider.invoice(0), provider.balance()), (&issued, "-63.00".into()));
}

#[test]
fn a_change_of_plan_in_the_repeated_days_bills_none_of_them_twice() {
    let mut provider = Provider::open(5, invoiced());
    let assign = |provider: &mut Provider, name: &str| {
        let plan = json!({"name": name, "currency": "USD", "monthly": "62", "reseller_monthly": "31"});
        provider.configure(ConfigChange::put("", of::<Plan>(plan)));
        provider.put("north", json!({"plans": [name]}), json!({"reseller": "acme"}));
    };
    assign(&mut provider, "first");
    provider.travel(hour("01-21T00"));
    assign(&mut provider, "second");
    provider.run(Command::Time(TimeStep::Set(hour("01-11T00"))));
    assign(&mut provider, "third");
    provider.bill_at("02-01T00");
    assert_eq!(provider.state.billing.accounts()[&TenantId(2)].balance, money("-62"));
    assert_eq!(provider.totals(), ["31.00"]);
}
