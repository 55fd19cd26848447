use super::*;
use crate::fixture::{FakeEnv, tenant};

#[test]
fn valid_values_pass() {
    assert_eq!(tenant("acme").check(), Ok(()));
    let rules = DialRules {
        country: "44".into(),
        international: "00".into(),
        national: "0".into(),
        emergency: vec!["999".into(), "112".into()],
        service_numbers: None,
    };
    let dials = Tenant { dial_rules: Some(rules), ..tenant("acme") };
    assert_eq!(dials.check(), Ok(()));
}

#[test]
fn validation_errors_name_the_field() {
    type Edit = (&'static str, fn(&mut Tenant));
    let edits: [Edit; 11] = [
        ("name", |t| t.name.clear()),
        ("name", |t| t.name = "Acme".into()),
        ("name", |t| t.name = "a".repeat(64)),
        ("domain", |t| t.domain.clear()),
        ("domain", |t| t.domain = "acme..example".into()),
        ("domain", |t| t.domain = "-acme.example".into()),
        ("domain", |t| t.domain = "acme example".into()),
        ("timezone", |t| t.timezone.clear()),
        ("timezone", |t| t.timezone = "Europe London".into()),
        ("currency", |t| t.currency = "pounds".into()),
        ("dial_rules", |t| t.dial_rules = Some(DialRules { country: "+44".into(), ..DialRules::default() })),
    ];
    for (field, edit) in edits {
        let mut odd = tenant("acme");
        edit(&mut odd);
        assert_eq!(odd.check().map_err(|error| error.field), Err(field));
    }
}

#[test]
fn an_unknown_time_zone_is_refused_before_it_is_proposed() {
    let mut odd =
        Tenant { timezone: "Europe/Nowhere".into(), domain: "Acme.Example".into(), ..tenant("acme") };
    assert_eq!(odd.complete(None, "", &FakeEnv).map_err(|error| error.field), Err("timezone"));
    assert_eq!(odd.domain, "acme.example");
}
