use serde_json::{Value, json};

use super::*;
use crate::command::{Command, Principal};
use crate::config::{ConfigChange, Extension, ReferenceReport, Resource, diff};
use crate::fixture::*;
use crate::tables::State;
use crate::trash::TrashAction;

fn act(state: &mut State, command: Command) -> Result<(), String> {
    let mut proposal = propose(1, state.position + 100, command);
    proposal.principal = Principal::Token("ops".into());
    let outcome = run(state, proposal).outcomes.remove(0);
    state.check_invariants().unwrap();
    outcome.map(drop).map_err(|refusal| refusal.to_string())
}

/// A dry run has the text of a refusal, which the stored outcome lacks.
#[track_caller]
fn assert_refused(state: &State, change: ConfigChange, text: &str) {
    let refusal = ReferenceReport { state, is_for_operator: true }.preview([change].iter()).err();
    let why = refusal.map(|refusal| refusal.to_string()).unwrap_or_default();
    assert!(why.contains(text), "{why:?} lacks {text:?}");
}

fn trunk(name: &str, fields: Value) -> ConfigChange {
    let given: Trunk = serde_json::from_value(fields).unwrap();
    ConfigChange::put("", Trunk { name: name.into(), proxy: "192.0.2.1".into(), ..given })
}

fn pbx(number: &str, fields: Value) -> ConfigChange {
    ConfigChange::put("acme", Extension { pbx: serde_json::from_value(fields).unwrap(), ..extension(number) })
}

fn with_rule(name: &str, trunk: &str) -> ConfigChange {
    let outbound_rules = serde_json::from_value(json!([{"match": "X.", "trunks": [trunk]}])).unwrap();
    ConfigChange::tenant(Tenant { outbound_rules, ..tenant(name) })
}

/// The provider has the trunk `shared`. acme has the trunk `own`, which a rule names, and the PBX 102.
fn state() -> State {
    let mut state = started().at_version(5);
    let changes = vec![
        ConfigChange::tenant(tenant("globex")),
        with_rule("acme", "own"),
        trunk("shared", json!({"from": ["192.0.2.0/28"]})),
        trunk("own", json!({"tenant": "acme", "from": ["192.0.2.16/28"]})),
        pbx("102", json!({"address": "203.0.113.7:5060", "networks": ["198.51.100.0/25", "2001:db8::/32"]})),
    ];
    act(&mut state, configure(changes)).unwrap();
    state
}

#[test]
fn a_tenant_names_only_trunks_that_it_may_use() {
    let mut state = state();
    assert_refused(
        &state,
        with_rule("globex", "own"),
        "names own, which is not a trunk that the tenant may use",
    );
    assert_refused(
        &state,
        with_rule("globex", "gone"),
        "names gone, which is not a trunk that the tenant may use",
    );
    let fallback = Tenant { fallback_trunk: Some("shared".into()), ..tenant("globex") };
    assert_refused(
        &state,
        ConfigChange::tenant(fallback),
        "names shared, which is not a trunk of the tenant",
    );
    assert_refused(
        &state,
        trunk("own", json!({"tenant": "globex"})),
        "does not let tenant acme use the trunk",
    );
    assert_refused(&state, trunk("new", json!({"tenant": "nobody"})), "is not a tenant");
    assert_refused(&state, ConfigChange::remove::<Trunk>("", "own"), "of tenant acme");
    let more = (1..OWN_TRUNKS_MAX).map(|nth| trunk(&format!("t{nth}"), json!({"tenant": "acme"})));
    act(&mut state, configure(more.chain([with_rule("globex", "shared")]).collect())).unwrap();
    assert_refused(&state, trunk("new", json!({"tenant": "acme"})), "has 16 trunks already");
}

#[test]
fn overlapping_source_addresses_are_refused_by_name() {
    let mut state = state();
    for (change, other) in [
        (trunk("new", json!({"tenant": "globex", "from": ["192.0.2.3"]})), "trunk shared"),
        (trunk("new", json!({"from": ["192.0.2.0/24"]})), "trunk own"),
        (
            trunk("new", json!({"tenant": "globex", "from": ["192.0.2.17"], "domain": "g.example"})),
            "trunk own",
        ),
        (trunk("new", json!({"from": ["198.51.100.9"]})), "PBX acme/102"),
        (trunk("new", json!({"tenant": "globex", "from": ["203.0.113.0/24"]})), "PBX acme/102"),
        (pbx("101", json!({"networks": ["198.51.0.0/16"]})), "PBX acme/102"),
        (pbx("101", json!({"networks": ["203.0.113.7"]})), "PBX acme/102"),
        (pbx("101", json!({"address": "[2001:db8::1]:5060"})), "PBX acme/102"),
        (pbx("101", json!({"networks": ["192.0.2.1"]})), "trunk shared"),
        (pbx("101", json!({"address": "192.0.2.17:5060"})), "trunk own"),
    ] {
        assert_refused(&state, change, &format!("overlaps the addresses of {other}"));
    }
    assert_refused(&state, pbx("101", json!({"networks": ["10.0.0.0/8", "10.1.0.0/16"]})), "`networks`");
    let changes = vec![
        trunk("new", json!({"tenant": "globex", "from": ["192.0.2.3"], "brings": ["+49"]})),
        pbx("102", json!({"networks": ["198.51.100.0/26"]})),
        pbx("101", json!({"networks": ["198.51.100.64/26"]})),
    ];
    act(&mut state, configure(changes)).unwrap();
    let at =
        |address: &str| state.index().pbx_networks.find(address.parse().unwrap()).map(|(_, number)| number);
    let found = ["198.51.100.63", "::ffff:198.51.100.64", "198.51.100.128", "2001:db8::1"].map(at);
    assert_eq!(found, [Some("102"), Some("101"), None, None]);
}

#[test]
fn an_edit_that_omits_the_networks_keeps_them_and_only_an_operator_changes_them() {
    let state = state();
    let former = state.extension(TenantId(1), "102").unwrap();
    let edited = |pbx: Value| Extension { pbx: serde_json::from_value(pbx).unwrap(), ..former.clone() };
    assert!(edited(json!({"address": "203.0.113.7:5060", "networks": []})).needs_operator(Some(former)));
    let mut omitted = edited(json!({"address": "203.0.113.7:5060"}));
    assert!(!omitted.needs_operator(Some(former)));
    omitted.complete(Some(former), "acme.example", &FakeEnv).unwrap();
    assert_eq!(omitted.pbx, former.pbx);
}

#[test]
fn a_trunk_goes_to_the_trash_with_its_tenant_and_returns_with_it() {
    let mut state = state();
    let before = state.config().trunks.clone();
    act(&mut state, configure(vec![ConfigChange::remove::<Tenant>("acme", "acme")])).unwrap();
    assert!(!state.is_own_trunk("own") && state.config().trunks.len() == 1);
    let id = state.trash.ids_of(TenantId(1)).next().unwrap();
    let mut taken = state.clone();
    act(&mut taken, configure(vec![trunk("own", json!({}))])).unwrap();
    assert!(act(&mut taken, TrashAction::Restore(id).into()).is_err(), "another trunk has the name");
    act(&mut state, TrashAction::Restore(id).into()).unwrap();
    assert_eq!(state.config().trunks, before);
}

#[test]
fn a_tenant_and_its_trunk_are_pruned_together() {
    let mut state = state();
    let file = json!({"tenants": [{"name": "globex"}], "trunks": [{"name": "shared"}]});
    let plan = diff::plan(&serde_json::from_str(&file.to_string()).unwrap(), &state, true, &FakeEnv).unwrap();
    assert!(
        plan.lines.iter().any(|line| line == "- tenant acme (2 extensions, 1 trunk)"),
        "{:?}",
        plan.lines
    );
    act(&mut state, configure(plan.changes)).unwrap();
    assert_eq!(state.config().trunks.len(), 1);
}

#[test]
fn tenants_trunks_do_not_count_against_the_providers_limit() {
    let mut state = state();
    for nth in 2..TRUNKS_MAX {
        let shared = Trunk { name: format!("t{nth}"), proxy: "192.0.2.1".into(), ..Trunk::default() };
        state.common.put_resource(TenantId::PROVIDER, shared);
    }
    act(&mut state, configure(vec![trunk("last", json!({})), trunk("new", json!({"tenant": "globex"}))]))
        .unwrap();
    assert!(act(&mut state, configure(vec![trunk("excess", json!({}))])).is_err());

    assert_refused(&state, trunk("new", json!({})), "cannot be removed: the provider has 1000 trunks");
    let edits = vec![trunk("last", json!({"weight": 2})), trunk("new", json!({"tenant": "acme"}))];
    act(&mut state, configure(edits)).unwrap();
    let swap = vec![trunk("last", json!({"tenant": "globex"})), trunk("new", json!({}))];
    act(&mut state, configure(swap)).unwrap();
}
