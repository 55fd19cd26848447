//! Minimum terms, notice periods, and a termination on a date.

use tandem_state::billing::{Notice, NoticeGiver};
use tandem_state::commerce::{OrderLine, Standing};

use super::contracts::{customer, in_advance};
use super::periods::day;
use super::*;

impl Provider {
    pub(super) fn give_notice(&mut self, by: NoticeGiver, last_day: &str, charge: &str) -> Outcome {
        let (last_day, charge, text) = (day(last_day), money(charge), "Early termination".to_owned());
        let notice = Notice { by, given: last_day, last_day, charge, text, reason: String::new() };
        self.try_run(Action::Tenant(ACME, TenantAction::GiveNotice(Box::new(notice))))
    }

    /// The first free day, and the charge for ending with a day.
    fn quote(&self, last_day: &str) -> String {
        let quote = self.state.billing.termination_quote(&self.state, ACME, Some(day(last_day)));
        format!("{} {}", quote.free_day, quote.charge)
    }

    fn set_standing(&mut self, standing: Standing) {
        self.run(Action::Tenant(
            ACME,
            TenantAction::SetStanding { standing, reason: String::new(), by_operator: true },
        ));
    }

    fn standing(&self) -> Standing {
        self.state.commerce.standing(&self.state, ACME)
    }
}

fn bound() -> Value {
    json!({"minimum_months": 3, "notice_days": 30, "per_extension": "3.10", "public": true})
}

fn refusal(outcome: Outcome) -> String {
    outcome.unwrap_err().to_string()
}

#[test]
fn the_service_and_its_fees_end_at_midnight_and_the_rest_of_the_term_is_charged() {
    let mut provider = customer(&bound(), &invoiced());
    provider.set_extensions(0, 1);
    provider.bill_at("02-01T00");
    assert_eq!(provider.quote("03-10"), "2027-04-10 34.47");
    assert!(refusal(provider.give_notice(NoticeGiver::Customer, "03-02", "43.27")).contains("2027-03-03"));
    assert!(refusal(provider.give_notice(NoticeGiver::Customer, "03-10", "0")).contains("the quoted 34.47"));
    provider.give_notice(NoticeGiver::Customer, "03-10", "34.47").unwrap();
    provider.bill_at("03-01T00");
    provider.travel(hour("03-10T23"));
    assert_eq!(provider.standing(), Standing::Active);
    provider.travel(hour("03-11T05"));
    assert_eq!(provider.standing(), Standing::Terminated);
    provider.bill_months(4..=5);
    assert_eq!(
        provider.lines(2),
        [
            "Plan office, 2027-03-01 to 2027-03-10, 31.00 per month: 10.00",
            "Extensions on plan office, 2027-03-01 to 2027-03-10, 3.10 per month: 1.00",
            "Early termination, One-time fee, 2027-03-11: 34.47",
        ]
    );
    assert_eq!(provider.issued.len(), 3);
}

#[test]
fn a_termination_at_the_end_of_a_period_in_advance_starts_no_new_one() {
    let mut provider = customer(&in_advance(3), &invoiced());
    assert!(refusal(provider.give_notice(NoticeGiver::Customer, "04-30", "0")).contains("ask your provider"));
    provider.give_notice(NoticeGiver::Provider, "04-30", "0").unwrap();
    provider.bill_months(2..=6);
    assert_eq!((provider.totals(), provider.standing()), (vec!["114.00".to_owned()], Standing::Terminated));
}

#[test]
fn only_its_giver_or_one_above_changes_a_notice_and_its_period_counts_from_the_first() {
    let mut provider = customer(&json!({"notice_days": 30}), &invoiced());
    provider.give_notice(NoticeGiver::Customer, "03-31", "0").unwrap();
    provider.travel(hour("01-25T00"));
    provider.give_notice(NoticeGiver::Customer, "02-10", "0").unwrap();
    provider.give_notice(NoticeGiver::Provider, "01-31", "5").unwrap();
    let withdraw = |by| Action::Tenant(ACME, TenantAction::WithdrawNotice(by));
    for by in [NoticeGiver::Customer, NoticeGiver::Reseller] {
        assert!(provider.try_run(withdraw(by)).is_err() && provider.give_notice(by, "03-31", "0").is_err());
    }
    assert!(refusal(provider.give_notice(NoticeGiver::Provider, "01-24", "0")).contains("before today"));
    provider.run(withdraw(NoticeGiver::Provider));
    provider.bill_months(2..=3);
    assert_eq!(
        (provider.totals().join(" "), provider.standing()),
        ("21.00 31.00".to_owned(), Standing::Active)
    );
}

#[test]
fn no_change_of_plan_shortens_a_term_but_staff_can_set_its_end() {
    let mut provider = customer(&bound(), &invoiced());
    for (name, monthly) in [("small", "10"), ("big", "62")] {
        let plan = json!({"name": name, "currency": "USD", "monthly": monthly, "public": true});
        provider.configure(ConfigChange::put("", of::<Plan>(plan)));
    }
    let order = |plan: &str| {
        Action::Tenant(
            ACME,
            TenantAction::PlaceOrder(vec![OrderLine { plan: plan.into(), ..OrderLine::default() }]),
        )
    };
    assert!(refusal(provider.try_run(order("small"))).contains("until 2027-04-10"));
    provider.run(order("big"));
    assert_eq!(provider.quote("03-31"), "2027-04-10 20.67");
    provider.bill_months(2..=4);
    provider.run(order("small"));
    let account = json!({"invoices": {"issuer": "us"}, "minimum_terms": [{"plan": "big", "until": "2027-06-30"}],
        "discounts": [{"percent": "50", "from": "2027-06-01"}]});
    provider.subscribe(&account, &["big"]);
    assert_eq!(provider.quote("04-30"), "2027-06-30 93.00");
}

#[test]
fn a_terminated_tenant_pays_for_plans_that_are_applied_again_only_once_it_is_resumed() {
    let mut provider = customer(&json!({"per_extension": "2.80"}), &invoiced());
    provider.bill_months(2..=2);
    provider.set_extensions(0, 1);
    provider.set_standing(Standing::Terminated);
    provider.subscribe(&invoiced(), &["office"]);
    provider.bill_months(3..=3);
    provider.set_standing(Standing::Active);
    provider.bill_months(4..=4);
    assert_eq!(provider.totals(), ["21.00", "33.80"]);
}

#[test]
fn a_plan_keeps_an_omitted_notice_period_until_it_is_removed() {
    use tandem_state::Record;
    let plan = |days| tandem_state::config::Plan { notice_days: days, ..Default::default() };
    for (given, expected) in [(None, Some(0)), (Some(-1), None)] {
        let mut wanted = plan(given);
        wanted.keep_omitted(Some(&plan(Some(0))));
        assert_eq!(wanted.notice_days, expected);
    }
}
