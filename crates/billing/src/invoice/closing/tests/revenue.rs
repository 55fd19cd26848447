//! The customers' recurring fees at the end of each month.

use tandem_state::billing::{Day, NoticeGiver, RecurringRevenue};

use super::contracts::{customer, in_advance};
use super::periods::day;
use super::*;

impl Provider {
    /// Each month of the report, with the fees of its customers.
    fn recurring(&self) -> Vec<String> {
        let revenue = RecurringRevenue::of(&self.state, TenantId::PROVIDER);
        let row = |month: Day| {
            let fees = Vec::from_iter(revenue.customers(month).values().map(|one| one.revenue.to_string()));
            format!("{month}: {}", fees.join(" "))
        };
        revenue.months().into_iter().map(row).collect()
    }
}

#[test]
fn a_month_keeps_the_fees_at_its_end_and_a_customer_is_lost_after_its_last_day() {
    let mut provider = customer(&json!({}), &invoiced());
    provider.bill_at("02-01T00");
    provider.subscribe(&invoiced(), &["office", "basic"]);
    provider.give_notice(NoticeGiver::Provider, "02-28", "0").unwrap();
    assert_eq!(provider.recurring(), ["2027-01-01: 31.00", "2027-02-01: 62.00"]);
    provider.bill_at("03-01T00");
    assert_eq!(provider.recurring(), ["2027-01-01: 31.00", "2027-02-01: 62.00", "2027-03-01: "]);
    let revenue = RecurringRevenue::of(&provider.state, TenantId::PROVIDER);
    assert_eq!(revenue.customers_before(day("01-01")), None);
    assert_eq!(revenue.customers_before(day("03-01")).map(|all| all.len()), Some(1));
}

#[test]
fn a_quarter_in_advance_counts_by_the_month_less_its_discount_and_included_tax() {
    let mut account = taxed("24", "gross");
    account["discounts"] = json!([{"percent": "20"}]);
    let mut provider = customer(&in_advance(3), &account);
    provider.bill_at("02-01T00");
    assert_eq!(provider.recurring(), ["2027-01-01: 20.00", "2027-02-01: 20.00"]);
}

#[test]
fn a_customer_whose_month_ends_later_is_not_lost_meanwhile() {
    let mut provider = customer(&json!({}), &invoiced());
    provider.put("globex", json!({"plans": ["basic"]}), json!({"timezone": "America/New_York"}));
    provider.travel(hour("01-11T00"));
    provider.travel(hour("02-01T00"));
    assert_eq!(provider.recurring(), ["2027-01-01: 31.00 31.00", "2027-02-01: 31.00 31.00"]);
}

#[test]
fn old_months_are_removed_and_version_6_records_none() {
    for (version, rows, months) in [(7, 26, 24), (6, 0, 1)] {
        let mut provider = Provider::open(version, json!({}));
        let mut month = day("01-01");
        for _ in 0..30 {
            month = Day::from(month.date().last_of_month()).plus(1);
            provider.travel(month.start_in(&jiff::tz::TimeZone::UTC));
            provider.bill();
        }
        assert_eq!((provider.state.billing.month_ends().len(), provider.recurring().len()), (rows, months));
    }
}
