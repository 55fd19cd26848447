//! Taxes that customers share by their place.

use tandem_state::config::TaxRule;

use super::contracts::{customer, in_advance};
use super::*;

impl Provider {
    pub(super) fn try_rule(&mut self, rule: Value) -> Outcome {
        self.try_run(Command::Configure { changes: vec![ConfigChange::put("", of::<TaxRule>(rule))] })
    }
}

/// An account with net prices, and with these further invoice settings.
pub(super) fn living_in([country, region, postcode]: [&str; 3], more: &Value) -> Value {
    let address = json!({"name": "Acme", "street": "1 Main St", "city": "Town", "country": country, "region": region,
        "postcode": postcode});
    let mut invoices = json!({"issuer": "us", "pricing": "net", "postal_address": address});
    invoices.as_object_mut().unwrap().extend(more.as_object().cloned().unwrap());
    json!({"invoices": invoices})
}

fn rate(percent: &str) -> Value {
    json!([{"percent": percent}])
}

#[test]
fn the_narrowest_rule_of_each_tax_applies_also_to_other_taxes() {
    let rules = [
        json!({"name": "fr", "general": true, "place": "FR", "rates": rate("20"), "reverse_charge": true}),
        json!({"name": "es", "general": true, "place": "ES", "rates": rate("21")}),
        json!({"name": "canaries", "general": true, "place": "ES", "postcodes": ["35", "38"], "rates": rate("0")}),
        json!({"name": "usf", "title": "USF", "place": "US", "rates": rate("30"), "on": ["interstate_calls"]}),
        json!({"name": "texas", "title": "Sales", "place": "US-TX", "rates": rate("5"), "on": ["calls"],
            "on_taxes": ["USF"]}),
    ];
    let own_sales = json!({"taxes": [{"name": "Sales", "percent": "1"}]});
    for (place, more, expected) in [
        (["FR", "", "75001"], json!({"tax_percent": "19"}), "Tax, 20 % of 110.00: 22.00"),
        (
            ["FR", "", "75001"],
            json!({"tax_percent": "19", "vat_id": "FR12345678901"}),
            ", 0 % of 110.00: 0.00",
        ),
        (["DE", "", "10115"], json!({"tax_percent": "19"}), "Tax, 19 % of 110.00: 20.90"),
        (["ES", "", "28001"], json!({"vat_id": "ESB12345678"}), "Tax, 21 % of 110.00: 23.10"),
        (["ES", "", "35001"], json!({"tax_percent": "19"}), ", 0 % of 110.00: 0.00"),
        (["ES", "", "28001"], json!({"tax_category": "export"}), ", 0 % of 110.00: 0.00"),
        (
            ["US", "tx", "78701"],
            json!({}),
            "Sales on USF, 1.5 % of 100.00: 1.50; Sales, 5 % of 110.00: 5.50; USF, 30 % of 100.00: 30.00",
        ),
        (["US", "TX", "78701"], own_sales, "Sales, 1 % of 110.00: 1.10; USF, 30 % of 100.00: 30.00"),
    ] {
        let mut provider = Provider::open(7, living_in(place, &more));
        rules.iter().for_each(|rule| drop(provider.try_rule(rule.clone()).unwrap()));
        for (jurisdiction, cost) in [(Jurisdiction::Interstate, "100"), (Jurisdiction::Intrastate, "10")] {
            provider.call_in(ACME, (provider.state.time, Some(jurisdiction)), cost);
        }
        provider.bill_at("02-01T00");
        let mut taxes = provider.taxes(0);
        taxes.sort();
        assert_eq!(taxes.join("; "), expected, "{place:?} {more}");
    }
}

#[test]
fn a_dated_rate_applies_to_the_calls_and_the_advance_from_its_day() {
    let mut provider = customer(&in_advance(1), &living_in(["DE", "", "10115"], &json!({})));
    let rates = json!([{"percent": "10"}, {"from": "2027-02-01", "percent": "20"}]);
    provider.try_rule(json!({"name": "de", "general": true, "place": "DE", "rates": rates})).unwrap();
    provider.call("9");
    provider.bill_at("02-01T00");
    provider.call("9");
    provider.configure(ConfigChange::remove::<TaxRule>("", "de"));
    provider.bill_at("03-01T00");
    assert_eq!(provider.taxes(0), ["Tax, 10 % of 30.00: 3.00", "Tax, 20 % of 31.00: 6.20"]);
    assert_eq!(provider.taxes(1), [", 0 % of 31.00: 0.00", "Tax, 20 % of 9.00: 1.80"]);
}

#[test]
fn wrong_rules_are_refused_with_their_field() {
    let mut provider = Provider::open(7, invoiced());
    provider.try_rule(json!({"name": "first", "general": true, "place": "DE", "rates": rate("19")})).unwrap();
    for (more, why) in [
        (json!({"place": "Texas"}), "place: must be a place"),
        (json!({"rates": []}), "rates: must have a rate"),
        (json!({"rates": [{"from": "2027-01-01", "percent": "1"}, {"percent": "2"}]}), "in the order"),
        (json!({"rates": rate("101")}), "0 to 100 percent"),
        (json!({"reverse_charge": true}), "needs `general: true`"),
        (json!({"title": "Tax"}), "title: "),
        (json!({"general": true}), "by rule first already"),
        (json!({"issuers": ["nobody"]}), "issuer nobody"),
    ] {
        let mut rule = json!({"name": "other", "place": "DE", "rates": rate("5")});
        rule.as_object_mut().unwrap().extend(more.as_object().cloned().unwrap());
        let refusal = provider.try_rule(rule).unwrap_err().to_string();
        assert!(refusal.contains(why), "{more}: {refusal}");
    }
}
