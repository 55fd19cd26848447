//! Changes of plan, free minutes, and the credit that orders need.

use super::*;
use crate::NumberClass;
use crate::billing::{EntryKind, NewEntry};

const BIG_S: u32 = 1_000 * 60;

/// `ACME` has 100.00. Beside `office` at 10.00, the plans are `small` at 1.00, and `big` at 30.00 with free minutes.
pub(super) fn shop() -> Shop {
    let mut shop = Shop::open();
    shop.state.common.apply_version = 5;
    let plans = json!([
        {"name": "small", "currency": "GBP", "monthly": "1", "public": true},
        {"name": "big", "currency": "GBP", "monthly": "30", "public": true, "free_minutes": 1000},
    ]);
    shop.apply(json!({"plans": plans})).unwrap();
    adjust(&mut shop, ACME, "90");
    shop
}

fn adjust(shop: &mut Shop, tenant: TenantId, amount: &str) {
    let entry = NewEntry {
        kind: EntryKind::Adjustment,
        amount: money(amount),
        cdr: String::new(),
        reason: "test".into(),
    };
    shop.run(Command::PostEntry { tenant, entry }).unwrap();
}

pub(super) fn plan(name: &str) -> OrderLine {
    OrderLine { plan: name.into(), ..OrderLine::default() }
}

fn plans(shop: &Shop) -> Vec<&str> {
    shop.state.plans_of(ACME).map(|plan| plan.name.as_str()).collect()
}

fn next_plan(shop: &Shop) -> Option<&str> {
    shop.state.commerce.next_plan(&shop.state.common, ACME).map(|next| next.plan.as_str())
}

fn free_s(shop: &Shop) -> u32 {
    let to = crate::billing::Destination { class: NumberClass::Domestic, ..Default::default() };
    shop.state.billing.free_seconds_left(&shop.state.common, ACME, to)
}

fn last_month_cost(shop: &Shop) -> String {
    shop.state.billing.accounts()[&ACME].closed_months.last().unwrap().cost().rounded("GBP").to_string()
}

fn is_short_of_credit(outcome: Result<u64, Refusal>) -> bool {
    matches!(outcome, Err(Refusal::PaymentRequired(_)))
}

#[test]
fn a_downgrade_starts_with_the_next_month() {
    let mut shop = shop();
    shop.order(ACME, &[plan("big")]).unwrap();
    shop.order(ACME, &[plan("small")]).unwrap();
    assert_eq!((plans(&shop), next_plan(&shop)), (vec!["big"], Some("small")));
    let removal = ConfigChange::remove::<crate::config::Plan>("", "small");
    assert!(shop.run(configure(vec![removal])).is_err());
    shop.end_month();
    assert_eq!((plans(&shop), next_plan(&shop), free_s(&shop)), (vec!["small"], None, 0));
    assert_eq!(last_month_cost(&shop), "30.00");
    shop.end_month();
    assert_eq!(last_month_cost(&shop), "1.00");
}

#[test]
fn a_downgrade_can_be_withdrawn_in_three_ways() {
    let mut shop = shop();
    shop.order(ACME, &[plan("big")]).unwrap();
    for way in 0..3 {
        let order = shop.order(ACME, &[plan("small")]).unwrap();
        let action = match way {
            0 => TenantAction::CancelNextPlan,
            1 => TenantAction::CancelOrder { order, undo: false },
            _ => TenantAction::PlaceOrder(vec![plan("big")]),
        };
        shop.act(ACME, action).unwrap();
        assert_eq!(next_plan(&shop), None, "way {way}");
    }
    assert!(matches!(shop.act(ACME, TenantAction::CancelNextPlan), Err(Refusal::Conflict(_))));
    shop.end_month();
    assert_eq!((plans(&shop), free_s(&shop)), (vec!["big"], BIG_S));
}

#[test]
fn a_termination_ends_a_downgrade() {
    let mut shop = shop();
    shop.order(ACME, &[plan("big")]).unwrap();
    shop.order(ACME, &[plan("small")]).unwrap();
    let (standing, reason) = (Standing::Terminated, String::new());
    shop.act(ACME, TenantAction::SetStanding { standing, reason, by_operator: true }).unwrap();
    shop.end_month();
    assert!(plans(&shop).is_empty());
}

#[test]
fn an_upgrade_gives_the_free_minutes_that_it_pays_for() {
    let mut shop = shop();
    let plans =
        json!([{"name": "huge", "currency": "GBP", "monthly": "40", "public": true, "free_minutes": 3000}]);
    shop.apply(json!({"plans": plans})).unwrap();
    shop.wait(8 * DAY_MS);
    shop.order(ACME, &[plan("big")]).unwrap();
    assert!(free_s(&shop).abs_diff(BIG_S / 5) <= 2, "{}", free_s(&shop));
    shop.wait(DAY_MS);
    shop.order(ACME, &[plan("huge")]).unwrap();
    assert!(free_s(&shop).abs_diff(BIG_S / 10 + 3 * BIG_S / 10) <= 2, "{}", free_s(&shop));
    shop.end_month();
    assert_eq!((last_month_cost(&shop).as_str(), free_s(&shop)), ("7.00", 3 * BIG_S));
}

#[test]
fn extensions_do_not_disguise_a_downgrade() {
    let mut shop = shop();
    shop.order(ACME, &[plan("big")]).unwrap();
    shop.run(configure((200..220).map(|number| put_extension("acme", &number.to_string())).collect()))
        .unwrap();
    shop.order(ACME, &[plan("office")]).unwrap();
    assert_eq!((plans(&shop), next_plan(&shop)), (vec!["big"], Some("office")));
}

#[test]
fn the_same_credit_does_not_cover_two_monthly_fees() {
    let mut shop = shop();
    adjust(&mut shop, ACME, "-70.01");
    assert!(is_short_of_credit(shop.order(ACME, &[plan("big")])));
    adjust(&mut shop, ACME, "0.01");
    shop.order(ACME, &[plan("big")]).unwrap();
    assert!(is_short_of_credit(shop.order(ACME, &[product("ivr")])));
    adjust(&mut shop, ACME, "5");
    shop.order(ACME, &[product("ivr")]).unwrap();
    adjust(&mut shop, ACME, "-35");
    shop.order(ACME, &[plan("small")]).expect("a downgrade needs no credit");
}

#[test]
fn the_credit_for_a_monthly_fee_does_not_cover_a_set_up_fee() {
    let mut shop = shop();
    let install = json!({"name": "install", "kind": "addon", "currency": "GBP", "setup": "71"});
    shop.apply(json!({"products": [install]})).unwrap();
    shop.order(ACME, &[plan("big")]).unwrap();
    assert!(is_short_of_credit(shop.order(ACME, &[product("install")])));
    adjust(&mut shop, ACME, "1");
    shop.order(ACME, &[product("install")]).unwrap();
}

#[test]
fn a_resellers_credit_does_not_cover_both_its_own_and_its_customers_monthly_fees() {
    for (first, second) in [(RESOLD, PARTNER), (PARTNER, RESOLD)] {
        let mut shop = shop();
        let addon = json!({"name": "crm", "kind": "addon", "currency": "GBP", "monthly": "7", "reseller_monthly": "6"});
        shop.apply(json!({"products": [addon]})).unwrap();
        shop.order(first, &[product("crm")]).unwrap();
        assert!(is_short_of_credit(shop.order(second, &[product("crm")])));
        adjust(&mut shop, PARTNER, "3");
        shop.order(second, &[product("crm")]).unwrap();
    }
}

#[test]
fn an_add_on_with_a_monthly_quota_is_billed_for_the_whole_month_in_which_it_ends() {
    let mut shop = shop();
    let addon = json!({"name": "rec", "kind": "addon", "currency": "GBP", "monthly": "8",
        "recording": {"minutes_monthly": 500}});
    shop.apply(json!({"products": [addon]})).unwrap();
    shop.wait(DAY_MS);
    for _ in 0..2 {
        shop.order(ACME, &[product("rec")]).unwrap();
        shop.wait(DAY_MS);
        shop.run(configure(vec![ConfigChange::remove::<crate::config::Addon>("acme", "rec")])).unwrap();
    }
    shop.end_month();
    assert_eq!(last_month_cost(&shop), "8.00");
}

#[test]
fn an_overdrawn_account_has_no_free_minutes_and_is_dunned_if_the_policy_says_so() {
    let mut shop = shop();
    shop.order(ACME, &[plan("big")]).unwrap();
    shop.end_month();
    shop.state.billing.edit().accounts.get_mut(&ACME).unwrap().balance = money("-1");
    let standing = |shop: &Shop| shop.state.commerce.standing(&shop.state.common, ACME);
    shop.wait(3 * DAY_MS);
    assert_eq!((free_s(&shop), standing(&shop)), (0, Standing::Active));
    shop.apply(json!({"dunning_policies": [{"name": "default", "on_balance": true,
        "steps": [{"after_days": 1, "action": "restrict"}, {"after_days": 2, "action": "suspend"}]}]}))
        .unwrap();
    for expected in [Standing::Active, Standing::Restricted, Standing::Suspended] {
        shop.wait(DAY_MS);
        assert_eq!(standing(&shop), expected);
    }
    shop.act(ACME, pay(PaymentMethod::BankTransfer, "1")).unwrap();
    shop.wait(1);
    assert_eq!((free_s(&shop), standing(&shop)), (BIG_S, Standing::Active));
}

#[test]
fn a_sign_up_gets_the_free_minutes_of_a_fixed_plan_when_it_has_paid() {
    let mut shop = shop();
    let rules = json!({"country": "44", "emergency": ["999"]});
    let page = json!({"name": "main", "sip_domain": "sip.example", "currency": "GBP", "dial_rules": rules,
        "account": {"rate_deck": "retail", "plans": ["big"]}});
    shop.apply(json!({"signup_pages": [page]})).unwrap();
    let tenant = shop.state.find::<SignupPage>(TenantId::PROVIDER, "main").unwrap().tenant("new");
    let signup =
        Signup { page: "main".into(), tenant, changes: Vec::new(), lines: Vec::new(), payment: None };
    shop.run(Action::SignUp(Box::new(signup)).into()).unwrap();
    let (tenant, now) = (shop.state.last_tenant, shop.state.time);
    let (day_ends, month_ends) = (now.plus_ms(DAY_MS), now.plus_ms(MONTH_MS));
    let periods = vec![PeriodBounds { tenant, day_ends, month_ends, month_begins: now, days: None }];
    shop.run(Command::OpenPeriods { periods }).unwrap();
    for (paid, expected) in [("29", 0), ("1", BIG_S)] {
        shop.act(tenant, pay(PaymentMethod::BankTransfer, paid)).unwrap();
        assert_eq!(shop.state.billing.free_seconds(&shop.state.common, tenant), expected);
    }
}
