//! Tests the prices of outbound calls, and least-cost routing.

use super::*;

#[test]
fn a_price_is_the_carriers_plus_markup_unless_the_deck_has_its_own_rate() {
    let mut state = state();
    state.common.apply_version = tandem_state::tables::NEWEST_APPLY_VERSION;
    let deck = |text: &str| ConfigChange::put("", serde_json::from_str::<RateDeck>(text).unwrap());
    let acme = state.tenant(TenantId(1)).unwrap().clone();
    let account = serde_json::from_str(r#"{"balance": "5.00", "rate_deck": "retail"}"#).unwrap();
    let carrier = r#"{"name": "carrier", "currency": "USD", "rates": [
        {"prefix": "+49", "per_minute": "0.02"}, {"prefix": "+4930", "per_minute": "0.04"}]}"#;
    let retail = r#"{"name": "retail", "currency": "USD", "markup": {"on": "carrier", "percent": "25"},
        "rates": [{"prefix": "+4", "per_minute": "1"}, {"prefix": "+4930", "per_minute": "0.03"}]}"#;
    let acme = Tenant { currency: "USD".into(), account: Some(account), ..acme };
    let changes = vec![deck(carrier), deck(retail), ConfigChange::tenant(acme)];
    fixture::apply(&mut state, 2_000, Command::Configure { changes });
    let price = |dialled: &str| {
        let route = route_dialled(&state, dialled).unwrap();
        let line = route.targets[0].trunk_line.clone().unwrap();
        line.charge.as_ref().unwrap().tariff.per_minute.to_string()
    };
    assert_eq!(["004989123", "004930123999", "0041123456"].map(price), ["0.025", "0.03", "1.00"]);
}

/// acme's price per minute of a dialled number, if it pays by the last of these decks.
fn price_by(decks: &[&str], dialled: &str) -> String {
    let mut state = state().at_version(tandem_state::tables::NEWEST_APPLY_VERSION);
    let decks = Vec::from_iter(decks.iter().map(|text| serde_json::from_str::<RateDeck>(text).unwrap()));
    let account = format!(r#"{{"balance": "5.00", "rate_deck": "{}"}}"#, decks.last().unwrap().name);
    let account = Some(serde_json::from_str(&account).unwrap());
    let acme = Tenant { currency: "USD".into(), account, ..state.tenant(TenantId(1)).unwrap().clone() };
    let changes =
        decks.into_iter().map(|deck| ConfigChange::put("", deck)).chain([ConfigChange::tenant(acme)]);
    fixture::apply(&mut state, 2_000, Command::Configure { changes: changes.collect() });
    let line = route_dialled(&state, dialled).unwrap().targets[0].trunk_line.clone().unwrap();
    line.charge.as_ref().unwrap().tariff.per_minute.to_string()
}

#[test]
fn a_special_price_builds_on_a_deck_that_has_a_markup_itself() {
    let decks = [
        r#"{"name": "carrier", "currency": "USD", "rates": [{"prefix": "+49", "per_minute": "0.02"}]}"#,
        r#"{"name": "retail", "currency": "USD", "markup": {"on": "carrier", "percent": "25"},
            "rates": [{"prefix": "+41", "per_minute": "1"}]}"#,
        r#"{"name": "special", "currency": "USD", "markup": {"on": "retail", "percent": "10"},
            "rates": [{"prefix": "+4930", "per_minute": "0.021"}]}"#,
    ];
    let prices = ["004989123", "0041123456", "004930123999"].map(|dialled| price_by(&decks, dialled));
    assert_eq!(prices, ["0.0275", "1.10", "0.021"]);
}

#[test]
fn a_price_change_that_has_begun_reaches_the_decks_that_are_built_on_its_deck() {
    let decks = [
        r#"{"name": "retail", "currency": "USD", "rates": [{"prefix": "+49", "per_minute": "0.02"}],
            "price_changes": [{"from": "1970-01-01T00:00:01Z", "percent": "5"},
                {"from": "2100-01-01T00:00:00Z", "percent": "50"}]}"#,
        r#"{"name": "special", "currency": "USD", "markup": {"on": "retail", "percent": "0"},
            "rates": [{"prefix": "+4930", "per_minute": "0.01"}]}"#,
    ];
    assert_eq!(["004989123", "004930123999"].map(|dialled| price_by(&decks, dialled)), ["0.021", "0.01"]);
}

#[test]
fn a_bundle_knows_mobile_numbers_from_the_numbering_plan_unless_the_rate_states_a_class() {
    let mut state = state();
    state.common.apply_version = tandem_state::tables::NEWEST_APPLY_VERSION;
    let deck = r#"{"name": "retail", "currency": "USD", "rates": [{"prefix": "+49", "per_minute": "0.1"},
        {"prefix": "+4915", "per_minute": "0.1", "class": "international"}]}"#;
    let plan = r#"{"name": "office", "currency": "USD",
        "minute_bundles": [{"name": "fixed", "minutes": 9, "prefixes": ["+49"], "classes": ["international"]}]}"#;
    let account =
        serde_json::from_str(r#"{"balance": "9", "rate_deck": "retail", "plans": ["office"]}"#).unwrap();
    let acme = Tenant {
        currency: "USD".into(),
        account: Some(account),
        ..state.tenant(TenantId(1)).unwrap().clone()
    };
    let changes = vec![
        ConfigChange::put("", serde_json::from_str::<RateDeck>(deck).unwrap()),
        ConfigChange::put("", serde_json::from_str::<tandem_state::config::Plan>(plan).unwrap()),
        ConfigChange::tenant(acme),
    ];
    fixture::apply(&mut state, 2_000, Command::Configure { changes });
    let free = |dialled: &str| {
        let line = route_dialled(&state, dialled).unwrap().targets[0].trunk_line.clone().unwrap();
        line.charge.as_ref().map(|charge| (charge.free_s, charge.bundles.is_mobile)).unwrap()
    };
    assert_eq!(
        ["004930123456", "004917112345", "004915112345"].map(free),
        [(60, false), (0, true), (60, false)]
    );
}

#[test]
fn a_rate_without_a_class_inherits_that_of_a_shorter_prefix_unless_the_tables_know_better() {
    use tandem_state::NumberClass::{Domestic, International, Mobile, Premium};
    let mut state = state();
    state.common.apply_version = tandem_state::tables::NEWEST_APPLY_VERSION;
    let deck = |text: &str| ConfigChange::put("", serde_json::from_str::<RateDeck>(text).unwrap());
    let allow = r#"["domestic", "international", "mobile", "premium"]"#;
    let account =
        serde_json::from_str(&format!(r#"{{"balance": "9", "rate_deck": "retail", "allow": {allow}}}"#));
    let carrier = r#"{"name": "carrier", "currency": "USD", "rates": [{"prefix": "+4", "per_minute": "0.02"},
        {"prefix": "+49151", "per_minute": "0.2"}, {"prefix": "+4917", "per_minute": "0.2", "class": "mobile"},
        {"prefix": "+4930", "per_minute": "0.02"}, {"prefix": "+499001", "per_minute": "1"}]}"#;
    let retail = r#"{"name": "retail", "currency": "USD", "markup": {"on": "carrier", "percent": "25"}, "rates": [
        {"prefix": "+49", "per_minute": "0.03", "class": "domestic"},
        {"prefix": "+4915", "per_minute": "0.3", "class": "mobile"}, {"prefix": "+49171", "per_minute": "0.3"}]}"#;
    let acme = state.tenant(TenantId(1)).unwrap().clone();
    let acme = Tenant { currency: "USD".into(), account: Some(account.unwrap()), ..acme };
    let changes = vec![deck(carrier), deck(retail), ConfigChange::tenant(acme)];
    fixture::apply(&mut state, 2_000, Command::Configure { changes });
    let class = |dialled: &str| {
        let route = route_dialled(&state, dialled).unwrap();
        route.targets[0].trunk_line.clone().unwrap().charge.as_ref().unwrap().class
    };
    let numbers = ["004930123456", "004915112345", "004917112345", "004990012345", "0041123456"];
    assert_eq!(numbers.map(class), [Domestic, Mobile, Mobile, Premium, International]);
}

/// The tenant pays 0.10 per minute and a connection fee of 0.05. `rates` are the costs of `london` and `world`.
fn priced(rates: [&str; 2]) -> State {
    let mut state = state();
    state.common.apply_version = tandem_state::tables::NEWEST_APPLY_VERSION;
    let deck = |name: &str, rate: &str| {
        let text = format!(r#"{{"name":"{name}","currency":"USD","rates":[{{"prefix":"+4",{rate}}}]}}"#);
        ConfigChange::put("", serde_json::from_str::<RateDeck>(&text).unwrap())
    };
    let account = serde_json::from_str(r#"{"balance": "5.00", "rate_deck": "retail"}"#).unwrap();
    let acme = Tenant { currency: "USD".into(), account, ..state.tenant(TenantId(1)).unwrap().clone() };
    let mut changes =
        vec![deck("retail", r#""per_minute":"0.10","connect":"0.05""#), ConfigChange::tenant(acme)];
    for (trunk, rate) in state.all_of::<Trunk>(TenantId::PROVIDER).zip(rates) {
        changes.push(deck(&trunk.name, rate));
        changes.push(ConfigChange::put("", Trunk { rate_deck: trunk.name.clone(), ..trunk.clone() }));
    }
    fixture::apply(&mut state, 2_000, Command::Configure { changes });
    state
}

#[test]
fn lcr_prefers_the_cheapest_carrier_to_the_longest_prefix() {
    let route =
        route_dialled(&priced([r#""per_minute":"0.02""#, r#""per_minute":"0.01""#]), "02071234567").unwrap();
    assert_eq!(route.targets[0].trunk_line.as_ref().unwrap().trunk, "world");
}

#[test]
fn lcr_skips_a_carrier_that_makes_a_loss_on_a_short_or_a_long_call() {
    let state = priced([r#""per_minute":"0.01","connect":"0.25""#, r#""per_minute":"0.11""#]);
    assert_eq!(route_dialled(&state, "02071234567").unwrap_err(), Cause::BelowCost);
}

/// Replaces the rates of a deck of [`priced`].
fn put_deck(state: &mut State, name: &str, currency: &str, rates: serde_json::Value) {
    let deck = serde_json::json!({"name": name, "currency": currency, "rates": rates});
    let changes = vec![ConfigChange::put("", serde_json::from_value::<RateDeck>(deck).unwrap())];
    fixture::apply(state, 2_000, Command::Configure { changes });
}

fn first_line(state: &State) -> Result<Arc<TrunkLine>, Cause> {
    route_dialled(state, "02071234567").map(|mut route| route.targets.remove(0).trunk_line.unwrap())
}

#[test]
fn the_caller_id_selects_the_retail_price_and_the_carrier() {
    let mut state = priced([r#""per_minute":"0.02""#, r#""per_minute":"0.03""#]);
    let by_origin = |all: &str, british: &str| {
        serde_json::json!([{"prefix": "+4", "per_minute": all},
            {"prefix": "+4", "per_minute": british, "origins": ["+44"]}])
    };
    put_deck(&mut state, "world", "USD", by_origin("0.03", "0.01"));
    put_deck(&mut state, "retail", "USD", by_origin("0.50", "0.20"));
    let line = first_line(&state).unwrap();
    assert_eq!([line.trunk.as_str(), line.rated_from.as_str()], ["world", "+442075866660"]);
    assert_eq!(line.charge.as_ref().unwrap().tariff.per_minute.to_string(), "0.20");
    assert_eq!(line.carrier_rate.as_ref().unwrap().charge.tariff.per_minute.to_string(), "0.01");
}

#[test]
fn a_barred_prefix_skips_its_carrier_or_refuses_the_call() {
    let cheap_london = || priced([r#""per_minute":"0.01""#, r#""per_minute":"0.02""#]);
    let barred =
        || serde_json::json!([{"prefix": "+4", "per_minute": "0.01"}, {"prefix": "+4420", "barred": true}]);
    let mut state = cheap_london();
    put_deck(&mut state, "london", "USD", barred());
    assert_eq!(first_line(&state).unwrap().trunk, "world");
    put_deck(&mut state, "world", "USD", barred());
    assert_eq!(first_line(&state), Err(Cause::NoRate));
    let mut state = cheap_london();
    put_deck(&mut state, "retail", "USD", barred());
    assert_eq!(first_line(&state), Err(Cause::NoRate));
}

#[test]
fn lcr_compares_carriers_in_one_currency() {
    let mut state = priced([r#""per_minute":"0.02""#, r#""per_minute":"0.02""#]);
    put_deck(&mut state, "world", "JPY", serde_json::json!([{"prefix": "+4", "per_minute": "1"}]));
    assert_eq!(first_line(&state).unwrap().trunk, "london", "no exchange rate");
    let rate = tandem_state::config::ExchangeRate { name: "USD-JPY".into(), rate: "100".parse().unwrap() };
    fixture::apply(&mut state, 2_000, Command::Configure { changes: vec![ConfigChange::put("", rate)] });
    assert_eq!(first_line(&state).unwrap().trunk, "world");
}
