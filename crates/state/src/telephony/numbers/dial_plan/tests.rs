use serde_json::{Value, json};

use super::*;
use crate::config::{ConfigChange, Resource};
use crate::emergency::numbers::resolve;
use crate::fixture::{configure, propose, put_extension, run, started};
use crate::tables::State;

const ACME: TenantId = TenantId(1);

/// acme with British dial rules, unless `fields` has others.
fn acme(mut fields: Value) -> Tenant {
    let british = json!({"country": "44", "international": "00", "national": "0", "emergency": ["999"]});
    fields.as_object_mut().unwrap().entry("dial_rules").or_insert(british);
    Tenant { name: "acme".into(), domain: "acme.example".into(), ..serde_json::from_value(fields).unwrap() }
}

/// acme also has the trunk `own`, and the extensions 012345 and 8999.
fn state(fields: Value) -> State {
    let mut state = started().at_version(5);
    let own = json!({"name": "own", "proxy": "192.0.2.9", "tenant": "acme"});
    let changes = vec![
        put_extension("acme", "012345"),
        put_extension("acme", "8999"),
        ConfigChange::tenant(acme(fields)),
        ConfigChange::put("", serde_json::from_value::<Trunk>(own).unwrap()),
    ];
    run(&mut state, propose(1, 100, configure(changes))).outcomes[0].clone().unwrap();
    state
}

/// Each case is the dialled keys, then the number and the rule's pattern as far as there are any.
#[track_caller]
fn assert_reads(state: &State, cases: &[&str]) {
    for case in cases {
        let dialled = case.split(' ').next().unwrap();
        let found = external(state, ACME, dialled).map_or_else(String::new, |found| {
            format!("{} {}", found.number, found.rule.map_or("", |rule| rule.pattern.as_str()))
        });
        assert_eq!(format!("{dialled} {found}").trim(), *case);
    }
}

#[test]
fn an_exact_extension_wins_over_an_external_number() {
    assert_reads(&state(json!({})), &["012345", "012346 +4412346", "101", "555"]);
}

#[test]
fn the_outside_prefix_is_optional_and_a_local_number_gets_the_area_code() {
    let state = state(json!({"outside_prefix": "9", "local_dialing": {"area_code": "20", "lengths": [8]}}));
    assert_reads(&state, &["902079460000 +442079460000", "02079460000 +442079460000", "9004930123 +4930123"]);
    assert_reads(
        &state,
        &["979460000 +442079460000", "79460000 +442079460000", "08001111 +448001111", "9101"],
    );
}

#[test]
fn a_north_american_area_code_may_start_like_the_outside_prefix() {
    let state = state(json!({"outside_prefix": "9", "dial_rules": {"country": "1", "national": "1"}}));
    assert_reads(
        &state,
        &["9175550100 +19175550100", "919175550100 +19175550100", "92125550100 +12125550100"],
    );
}

#[test]
fn the_first_matching_rule_rewrites_and_only_an_own_trunk_takes_a_short_number() {
    let state = state(json!({"outside_prefix": "9", "outbound_rules": [
        {"match": "7XXX", "strip": 1, "prepend": "+442079460"},
        {"match": "2XX", "trunks": ["own"]},
        {"match": "3XX", "trunks": ["shared"]},
        {"match": "0[78].", "trunks": ["own"]},
        {"match": "[0-8*].", "trunks": ["own"]},
    ]}));
    assert_reads(&state, &["7123 +442079460123 7XXX", "201 201 2XX", "9201 201 2XX", "301"]);
    assert_reads(&state, &["07700900123 +447700900123 0[78].", "+447700900123 +447700900123 0[78]."]);
    assert_reads(&state, &["101", "*97", "449098790000"]);
}

#[test]
fn a_rule_with_an_access_code_takes_no_other_calls() {
    let state = state(json!({"outbound_rules": [{"match": "8.", "strip": 1, "trunks": ["own"]}]}));
    assert_reads(&state, &["802079460000 +442079460000 8.", "02079460000 +442079460000"]);
}

#[test]
fn a_listed_emergency_number_matches_behind_the_prefix_and_after_a_rule() {
    let rules = json!([{"match": "5.", "strip": 1}, {"match": "911", "strip": 3, "prepend": "999"},
        {"match": "9.", "strip": 1}]);
    let state = state(json!({"outside_prefix": "8", "outbound_rules": rules}));
    for dialled in ["999", "8999", "5999", "911", "8911"] {
        assert_eq!(resolve(&state, ACME, dialled), Some("999"), "{dialled}");
    }
    assert_eq!(resolve(&state, ACME, "59990"), None);
}

#[test]
fn invalid_settings_name_their_field() {
    for (field, value) in [
        ("outside_prefix", json!("+9")),
        ("local_dialing", json!({"area_code": "20"})),
        ("outbound_rules", json!([{"match": "_9X."}])),
        ("outbound_rules", json!([{"match": "X.", "prepend": "1#"}])),
        ("outbound_rules", json!([{"match": "X.", "trunks": [""]}])),
        ("fallback_trunk", json!("a b")),
    ] {
        assert_eq!(acme(json!({field: value})).check().map_err(|error| error.field), Err(field));
    }
}

#[test]
fn omitted_settings_stay_and_empty_ones_go() {
    let former = acme(json!({"outside_prefix": "9", "local_dialing": {"area_code": "20", "lengths": [8]},
        "outbound_rules": [{"match": "X."}], "fallback_trunk": "own"}));
    let completed = |mut tenant: Tenant| {
        crate::Record::keep_omitted(&mut tenant, Some(&former));
        tenant
    };
    assert_eq!(completed(acme(json!({}))), former);
    let empty =
        json!({"outside_prefix": "", "local_dialing": {}, "outbound_rules": [], "fallback_trunk": ""});
    assert_eq!(completed(acme(empty)), acme(json!({})));
}

fn in_country(country: &str, national: &str, more: Value) -> State {
    let mut fields = json!({"dial_rules": {"country": country, "international": "", "national": national}});
    fields.as_object_mut().unwrap().extend(more.as_object().cloned().unwrap());
    state(fields).at_version(7)
}

#[test]
fn each_countrys_example_numbers_are_read_in_their_national_form() {
    let mut misread = Vec::new();
    for line in rows(include_str!("../../../../data/examples.txt")) {
        let mut words = line.split(' ');
        let (code, prefix) = (words.next().unwrap(), words.next().unwrap().trim_matches('-'));
        let state = in_country(code, prefix, json!({}));
        for example in words.filter(|one| one.len() >= SHORT_DIGITS_MAX) {
            let plain = (example, example.strip_prefix(prefix).filter(|_| code != "1").unwrap_or(example));
            let (dialled, national) = example.split_once(':').unwrap_or(plain);
            if external(&state, ACME, dialled)
                .is_none_or(|found| found.number != format!("+{code}{national}"))
            {
                misread.push(format!("{code} {dialled}"));
            }
        }
    }
    // Canada's 310 numbers have no E.164 form, and Argentina's 15 stands for a 9 before the area code.
    assert_eq!(misread, ["1 3101234", "54 0111523456789"]);
}

#[test]
fn a_short_number_without_a_prefix_yields_to_other_meanings() {
    let australian = |more| in_country("61", "0", more);
    assert_reads(
        &australian(json!({"outside_prefix": "9"})),
        &["132221 +61132221", "9132221 +61132221", "131114", "1322"],
    );
    assert_reads(&australian(json!({"fallback_trunk": "own"})), &["132221", "1800160401 +611800160401"]);
    let rules = json!({"outbound_rules": [{"match": "13XXXX", "trunks": ["own"]}]});
    assert_reads(&australian(rules), &["132221 132221 13XXXX"]);
}
