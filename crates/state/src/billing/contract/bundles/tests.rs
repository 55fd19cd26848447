use serde_json::{Value, json};

use super::*;
use crate::billing::PeriodBounds;
use crate::bounds::DAY_MS;
use crate::calls::{Attempt, CallChange};
use crate::command::Command;
use crate::config::{ConfigChange, Plan};
use crate::fixture::*;
use crate::outcome::Outcome;
use crate::tables::{NEWEST_APPLY_VERSION, State};

const ACME: TenantId = TenantId(1);
const START: u64 = 20_000;

/// An account whose months have ten days. A minute costs 0.10.
struct Customer(State);

impl Customer {
    fn with(bundles: &Value, free_minutes: u32) -> Customer {
        let mut customer = Customer(with_account("100"));
        customer.0.common.apply_version = NEWEST_APPLY_VERSION;
        customer.put_plan(bundles, free_minutes).unwrap();
        let mut config = customer.0.tenant(ACME).unwrap().clone();
        config.account.as_mut().unwrap().plans = vec!["office".into()];
        customer.run(0, configure(vec![ConfigChange::tenant(config)])).unwrap();
        customer.open(0);
        customer
    }

    fn run(&mut self, stamp: u64, command: Command) -> Outcome {
        let seq = self.0.position + 500;
        run_at(&mut self.0, stamp, propose(1, seq, command)).outcomes.remove(0)
    }

    fn put_plan(&mut self, bundles: &Value, free_minutes: u32) -> Outcome {
        let plan = json!({"name": "office", "currency": "GBP", "minute_bundles": bundles, "free_minutes": free_minutes,
            "free_classes": ["international"]});
        self.run(0, configure(vec![ConfigChange::put("", serde_json::from_value::<Plan>(plan).unwrap())]))
    }

    fn open(&mut self, month: u64) {
        let begins = ClusterTime(START + month * 10 * DAY_MS);
        let (day_ends, month_ends) = (begins.plus_ms(DAY_MS), begins.plus_ms(10 * DAY_MS));
        let bounds = PeriodBounds { tenant: ACME, day_ends, month_ends, month_begins: begins, days: None };
        self.run(begins.0, Command::OpenPeriods { periods: vec![bounds] }).unwrap();
    }

    fn dial(&mut self, id: u64, number: &str, paid_s: u32) -> Attempt {
        let attempt = Attempt { start: self.0.time, ..paid_attempt(&self.0, number, paid_s) };
        self.run(0, create_paid(id, attempt.clone())).unwrap();
        Attempt { answer: Some(attempt.start), ..attempt }
    }

    /// Returns the call's cost.
    fn hang_up(&mut self, id: u64, attempt: Attempt, seconds: u64) -> String {
        let (end, seq) = (attempt.start.0 + seconds * 1_000, self.0.position + 500);
        let change = CallChange { attempts: vec![attempt], ..CallChange::default() };
        cdrs(&run_at(&mut self.0, end, propose(1, seq, end_call(id.into(), change))))[0]
            .cost
            .unwrap()
            .to_string()
    }

    fn bundles(&self) -> String {
        let all = self.0.billing.accounts[&ACME].bundles();
        all.map(|one| format!("{} {}/{}", one.name, one.used_s, one.seconds)).collect::<Vec<_>>().join(", ")
    }
}

#[test]
fn a_call_uses_each_bundle_that_covers_it_and_then_the_free_minutes() {
    let bundles = json!([{"name": "de", "minutes": 1, "prefixes": ["+49"]},
        {"name": "world", "minutes": 1, "classes": ["international"]}, {"name": "home", "minutes": 9}]);
    let mut customer = Customer::with(&bundles, 1);
    let call = customer.dial(10, "+4930", 180);
    assert_eq!(customer.hang_up(10, call, 90), "0.00");
    assert_eq!(customer.bundles(), "de 60/60, home 0/540, world 30/60");
    let call = customer.dial(11, "+4130", 180);
    assert_eq!(customer.hang_up(11, call, 100), "0.10");
    assert_eq!(
        (customer.bundles().as_str(), customer.0.billing.accounts[&ACME].free_s),
        ("de 60/60, home 0/540, world 60/60", 60)
    );
    customer.open(1);
    assert_eq!(customer.bundles(), "de 0/60, home 0/540, world 0/60");
}

#[test]
fn two_calls_never_get_the_same_seconds() {
    let mut customer = Customer::with(&json!([{"name": "de", "minutes": 1, "prefixes": ["+49"]}]), 0);
    let [first, second] = [10, 11].map(|id| customer.dial(id, "+4930", 60));
    assert_eq!([customer.hang_up(11, second, 20), customer.hang_up(10, first, 20)], ["0.10", "0.00"]);
    assert!(customer.0.billing.reserved_bundles.is_empty());
    assert_eq!(customer.bundles(), "de 20/60");
}

#[test]
fn an_extension_or_a_new_size_counts_for_the_rest_of_the_month() {
    let seats = |minutes: u32| json!([{"name": "uk", "minutes": minutes, "per": "extension"}]);
    let mut customer = Customer::with(&seats(100), 0);
    let each = 6_000;
    let whole = each * customer.0.all_of::<Extension>(ACME).count();
    assert_eq!(customer.bundles(), format!("uk 0/{whole}"));
    customer.run(START + 5 * DAY_MS, configure(vec![ConfigChange::put("acme", extension("777"))])).unwrap();
    assert_eq!(customer.bundles(), format!("uk 0/{}", whole + each / 2));
    customer.put_plan(&seats(200), 0).unwrap();
    assert_eq!(customer.bundles(), format!("uk 0/{}", whole / 2 + whole + each));
    customer.open(1);
    assert_eq!(customer.bundles(), format!("uk 0/{}", 2 * (whole + each)));
}

#[test]
fn a_bundle_covers_a_mobile_number_only_if_it_says_so() {
    use NumberClass::{Domestic, International, Mobile, Premium};
    let numbers = [
        ("+442079460000", Domestic),
        ("+447700900123", Domestic),
        ("+447700900123", Mobile),
        ("+4930123456", International),
        ("+4917012345678", International),
        ("+499001234567", Premium),
    ];
    for (rule, expected) in [
        (json!({}), "x....."),
        (json!({"classes": ["domestic", "mobile"]}), "xxx..."),
        (json!({"classes": ["international"]}), "...xx."),
        (json!({"prefixes": ["+49"]}), "...xx."),
        (json!({"prefixes": ["+49"], "classes": ["international"]}), "...x.."),
        (json!({"prefixes": ["+49"], "classes": ["mobile"]}), "....x."),
    ] {
        let mut bundle = rule.clone();
        (bundle["name"], bundle["minutes"]) = ("any".into(), 1.into());
        let bundle: MinuteBundle = serde_json::from_value(bundle).unwrap();
        let is_covered = |(number, class)| {
            bundle.covers(
                Destination { number, class, is_mobile: crate::numbers::class::is_mobile(number) },
                "44",
            )
        };
        assert_eq!(
            String::from_iter(numbers.map(|one| if is_covered(one) { 'x' } else { '.' })),
            expected,
            "{rule}"
        );
    }
}

#[test]
fn wrong_bundles_are_refused() {
    let mut customer = Customer::with(&json!([]), 0);
    for (bundles, why) in [
        (json!([{"name": "a", "minutes": 0}]), "1 to 50000000 minutes"),
        (json!([{"name": "a", "minutes": 1}, {"name": "a", "minutes": 1}]), "a name of their own"),
        (json!([{"name": "a", "minutes": 1, "prefixes": ["49"]}]), "such as +49"),
    ] {
        let refusal = customer.put_plan(&bundles, 0).unwrap_err().to_string();
        assert!(refusal.contains("minute_bundles") && refusal.contains(why), "{refusal}");
    }
}
