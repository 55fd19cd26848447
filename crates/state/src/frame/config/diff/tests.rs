use super::*;
use crate::fixture::*;
use crate::{Reply, State};

fn read(text: &str) -> ApplyFile {
    serde_json::from_str(text).unwrap()
}

fn planned(state: &State, text: &str) -> Vec<String> {
    plan(&read(text), state, false, &FakeEnv).unwrap().lines
}

/// Applies a file, and checks that applying it again would change nothing.
fn applied(state: &mut State, file: &ApplyFile, prune: bool) -> Vec<String> {
    let plan_of = plan(file, state, prune, &FakeEnv).unwrap();
    let changes = plan_of.changes.len();
    let outcome = run(state, propose(1, 500 + state.position, configure(plan_of.changes))).outcomes.remove(0);
    let Ok(Reply::Configured(names)) = outcome else { panic!("{outcome:?}") };
    assert_eq!(names.len(), changes);
    assert_eq!(plan(file, state, prune, &FakeEnv), Ok(ConfigDiff::default()));
    plan_of.lines
}

const ACME: &str = r#"{"tenants": [{"name": "acme", "domain": "acme.example", "timezone": "Europe/London",
    "currency": "GBP", "limits": {"calls": 100},
    "extensions": [
        {"number": "101", "name": "John Doe", "caller_id": "+442075866660",
         "password_digest": {"md5": "00000000000000000000000000000000"}},
        {"number": "103", "password_digest": {"md5": "11111111111111111111111111111111"}}],
    "numbers": [{"number": "+442075866660", "to": {"extension": "103"}}]}]}"#;

#[test]
fn a_new_tenant_is_created_with_its_resources() {
    let mut state = State::default();
    let lines = applied(&mut state, &read(ACME), false);
    let expected =
        ["+ tenant acme", "+ extension acme/101", "+ extension acme/103", "+ number acme/+442075866660"];
    assert_eq!(lines, expected);
}

#[test]
fn an_existing_tenant_is_updated_and_unlisted_resources_stay() {
    let mut state = started();
    let expected = [
        "~ tenant acme limits",
        "~ extension acme/101 caller_id, name, password_digest",
        "+ extension acme/103",
        "+ number acme/+442075866660",
    ];
    assert_eq!(applied(&mut state, &read(ACME), false), expected);
    let one = r#"{"tenants": [{"name": "acme", "extensions": [{"number": "101", "name": "Jane Doe",
        "caller_id": "+442075866660"}], "numbers": []}]}"#;
    assert_eq!(applied(&mut state, &read(one), false), ["~ extension acme/101 name"]);
    assert_eq!((state.config.extensions.len(), state.config.numbers.len()), (3, 1));
}

#[test]
fn prune_removes_unlisted_resources_at_every_level_and_lists_them_first() {
    let mut state = started();
    applied(&mut state, &read(ACME), false);
    applied(&mut state, &read(r#"{"tenants": [{"name": "globex", "domain": "globex.example"}]}"#), false);
    let one = r#"{"tenants": [{"name": "acme", "extensions": [{"number": "101", "name": "Jane Doe",
        "caller_id": "+442075866660"}], "numbers": []}]}"#;
    let expected = [
        "- number acme/+442075866660",
        "- tenant globex",
        "- extension acme/102",
        "- extension acme/103",
        "~ extension acme/101 name",
    ];
    assert_eq!(applied(&mut state, &read(one), true), expected);
}

#[test]
fn the_plan_names_removed_resources_that_have_active_calls() {
    let mut state = started();
    applied(&mut state, &read(ACME), false);
    run(&mut state, propose(1, 400, create_call(1)));
    let busy = |text: &str| plan(&read(text), &state, true, &FakeEnv).unwrap().busy;
    // A call from 101 to 102 is active.
    let of_extensions = |kept: &str| {
        busy(&format!(r#"{{"tenants": [{{"name": "acme", "extensions": [{kept}], "numbers": []}}]}}"#))
    };
    assert_eq!(of_extensions(""), ["extension acme/101", "extension acme/102"]);
    assert_eq!(of_extensions(r#"{"number": "101"}"#), ["extension acme/102"]);
    assert_eq!(of_extensions(r#"{"number": "101"}, {"number": "102"}"#), [""; 0]);
    assert_eq!(busy(r#"{"tenants": []}"#), ["tenant acme"]);
    assert_eq!(plan(&read(r#"{"tenants": []}"#), &state, false, &FakeEnv).unwrap(), ConfigDiff::default());
}

#[test]
fn omitted_fields_are_untouched_and_an_omitted_limit_is_unlimited() {
    let mut state = State::default();
    applied(&mut state, &read(ACME), false);
    assert_eq!(planned(&state, r#"{"tenants": [{"name": "acme"}]}"#), [""; 0]);
    assert_eq!(planned(&state, r#"{"tenants": []}"#), [""; 0]);
    assert_eq!(planned(&state, r#"{}"#), [""; 0]);
    let file = read(r#"{"tenants": [{"name": "acme", "limits": {"registrations": 5}}]}"#);
    assert_eq!(applied(&mut state, &file, false), ["~ tenant acme limits (removes calls)"]);
    let limits = Limits { registrations: Some(5), ..Limits::default() };
    assert_eq!(state.tenant_by_name("acme").unwrap().1.limits, limits);
}

#[test]
fn an_extension_without_a_password_keeps_its_own() {
    let mut state = started();
    let file = r#"{"tenants": [{"name": "acme", "extensions": [{"number": "101"}, {"number": "102", "name": "B"}]}]}"#;
    assert_eq!(applied(&mut state, &read(file), false), ["~ extension acme/102 name"]);
}

#[test]
fn passwords_are_hashed_for_the_domain_that_the_tenant_will_have() {
    let file = read(
        r#"{"tenants": [{"name": "acme", "extensions": [{"number": "101", "password": "pppppppp-1"}]},
            {"name": "new", "domain": "new.example",
            "extensions": [{"number": "1", "password": "qqqqqqqq-1"}]}]}"#,
    );
    let changes = plan(&file, &started(), false, &FakeEnv).unwrap().changes;
    let digests = changes.into_iter().filter_map(|change| match change {
        ConfigChange::Put { resource: AnyResource::Extension(extension), .. } => Some(extension.secret.md5),
        _ => None,
    });
    assert_eq!(digests.collect::<Vec<_>>(), ["101:acme.example:pppppppp-1", "1:new.example:qqqqqqqq-1"]);
}

#[test]
fn a_desk_phone_gets_a_password_for_a_new_domain_and_keeps_its_former_one_for_a_while() {
    let mut state = started();
    state.common.apply_version = 2;
    let phone = r#"{"tenants": [{"name": "acme", "devices": [{"mac": "001565aabbcc", "vendor": "yealink",
        "model": "t54w"}]}]}"#;
    applied(&mut state, &read(phone), false);
    let (acme, _) = state.tenant_by_name("acme").unwrap();
    let before = state.find::<Device>(acme, "001565aabbcc").unwrap().phone.clone();
    let moved = r#"{"tenants": [{"name": "acme", "domain": "new.example"}]}"#;
    let lines = applied(&mut state, &read(moved), false);
    assert!(
        lines.contains(&"~ device acme/001565aabbcc (new SIP password for the new domain)".to_owned()),
        "{lines:?}"
    );
    let now = state.find::<Device>(acme, "001565aabbcc").unwrap();
    assert!(now.phone != before && now.former == before && now.former_until.is_some());
}

#[test]
fn a_domain_change_reports_the_invalidated_passwords() {
    let file = read(
        r#"{"tenants": [{"name": "acme", "domain": "new.example",
            "extensions": [{"number": "101", "password": "pppppppp-1"}]}]}"#,
    );
    let lines = plan(&file, &started(), false, &FakeEnv).unwrap().lines;
    assert_eq!(lines[0], "~ tenant acme domain; extensions that need a new password: 1");
}

#[test]
fn a_number_moves_between_tenants_in_one_file() {
    let mut state = State::default();
    applied(&mut state, &read(ACME), false);
    let file = read(
        r#"{"tenants": [{"name": "a-new", "domain": "a.example",
             "extensions": [{"number": "1", "password_digest": {"md5": "00000000000000000000000000000000"}}],
             "numbers": [{"number": "+442075866660", "to": {"extension": "1"}}]},
            {"name": "acme", "numbers": []}]}"#,
    );
    let lines = applied(&mut state, &file, true);
    let expected = [
        "- number acme/+442075866660",
        "+ tenant a-new",
        "+ extension a-new/1",
        "+ number a-new/+442075866660",
    ];
    assert_eq!(lines, expected);
}

#[test]
fn an_extension_is_removed_after_its_number_is_rerouted() {
    let mut state = State::default();
    applied(&mut state, &read(ACME), false);
    let file = read(
        r#"{"tenants": [{"name": "acme", "extensions": [{"number": "101", "name": "John Doe",
            "caller_id": "+442075866660"}], "numbers": [{"number": "+442075866660", "to": {"extension": "101"}}]}]}"#,
    );
    let lines = applied(&mut state, &file, true);
    assert_eq!(lines, ["- extension acme/103", "~ number acme/+442075866660 to"]);
}

#[test]
fn prune_removes_tenants_that_a_given_list_leaves_out() {
    let mut state = started();
    applied(&mut state, &read(r#"{"tenants": [{"name": "globex", "domain": "globex.example"}]}"#), false);
    assert_eq!(plan(&read("{}"), &state, true, &FakeEnv), Ok(ConfigDiff::default()));
    let file = read(r#"{"tenants": [{"name": "globex"}]}"#);
    assert_eq!(applied(&mut state, &file, true), ["- tenant acme (2 extensions)"]);
}

#[test]
fn a_plan_error_names_the_offending_path() {
    let state = started();
    let error = |text: &str| plan(&read(text), &state, false, &FakeEnv).unwrap_err().to_string();
    assert_eq!(error(r#"{"tenants": [{"name": "a"}, {"name": "a"}]}"#), "tenants.a: is listed twice");
    let of_extensions =
        |fields: &str| format!(r#"{{"tenants": [{{"name": "acme", "extensions": [{fields}]}}]}}"#);
    let twice = of_extensions(r#"{"number": "101"}, {"number": "101"}"#);
    assert_eq!(error(&twice), "tenants.acme.extensions.101: is listed twice");
    let unfit = plan(&read(&of_extensions(r#"{"number": "9"}"#)), &state, false, &FakeEnv).unwrap();
    let refused = state.check_changes(unfit.changes.iter()).unwrap_err().to_string();
    assert_eq!(refused, "extension acme/9 password: is missing");
    let nowhere = r#"{"tenants": [{"name": "acme", "timezone": "Europe/Nowhere"}]}"#;
    let expected =
        "tenants.acme.timezone: no time zone Europe/Nowhere: give an IANA name such as Europe/London";
    assert_eq!(error(nowhere), expected);
}

#[test]
fn an_export_is_a_no_op_at_its_source_and_recreates_the_config_elsewhere() {
    let mut state = State::default();
    applied(&mut state, &read(ACME), false);
    let rules = r#"{"tenants": [{"name": "acme", "dial_rules": {"country": "44", "national": "0"}}]}"#;
    assert_eq!(applied(&mut state, &read(rules), false), ["~ tenant acme dial_rules"]);
    let text = serde_json::to_string(&state.export_config(false)).unwrap();
    assert!(!text.contains("\"password\""));
    let file = read(&text);
    assert_eq!(plan(&file, &state, true, &FakeEnv), Ok(ConfigDiff::default()));
    let mut copy = State::default();
    applied(&mut copy, &file, false);
    assert_eq!(&copy.config, &state.config);
    let bare = r#"{"tenants": [{"name": "acme", "dial_rules": null}]}"#;
    assert_eq!(applied(&mut state, &read(bare), false), ["~ tenant acme dial_rules"]);
}

#[test]
fn provider_resources_are_applied_and_pruned_like_tenants() {
    let mut state = started();
    let file =
        r#"{"trunks": [{"name": "a", "proxy": "sip:a.example"}, {"name": "b", "proxy": "sip:b.example"}]}"#;
    assert_eq!(applied(&mut state, &read(file), false), ["+ trunk a", "+ trunk b"]);
    let one = r#"{"trunks": [{"name": "a", "prefixes": ["+44"]}]}"#;
    assert_eq!(applied(&mut state, &read(one), true), ["- trunk b", "~ trunk a prefixes"]);
    assert_eq!(planned(&state, r#"{"tenants": [{"name": "acme"}]}"#), [""; 0]);
    assert_eq!(planned(&state, &serde_json::to_string(&state.export_config(true)).unwrap()), [""; 0]);
}

#[test]
fn neither_an_earlier_plan_nor_an_earlier_export_switches_a_night_mode() {
    let (mut state, acme) = (started().at_version(5), TenantId(1));
    let off = NightMode { name: "main".into(), active: Some(false), ..NightMode::default() };
    state.common.put_resource(acme, off.clone());
    let export = state.export_config(true);
    let file = read(r#"{"tenants": [{"name": "acme", "night_modes": [{"name": "main", "code": "*281"}]}]}"#);
    let changes = plan(&file, &state, false, &FakeEnv).unwrap().changes;
    state.common.put_resource(acme, off.switched(true, None));
    assert!(run(&mut state, propose(1, 500, configure(changes))).outcomes[0].is_ok());
    let stored = state.find::<NightMode>(acme, "main").unwrap();
    assert_eq!((stored.code.as_str(), stored.active), ("*281", Some(true)));
    let lines = plan(&export, &state, false, &FakeEnv).unwrap().lines;
    assert!(!lines.iter().any(|line| line.contains("night mode")), "{lines:?}");
}
