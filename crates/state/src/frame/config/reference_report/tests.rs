use serde_json::{Value, json};
use tandem_callflow::reason;

use super::*;
use crate::fixture::{extension, put_extension, started, tenant};

const ACME: TenantId = TenantId(1);

fn report(state: &State) -> ReferenceReport<'_> {
    ReferenceReport { state, is_for_operator: true }
}

/// Makes the changes, and returns their warnings.
fn change(state: &mut State, changes: &[ConfigChange]) -> Vec<String> {
    let after = report(state).preview(changes.iter()).unwrap();
    let warnings = report(&after).warnings(state, changes.iter());
    *state = after;
    crate::Message::texts(&warnings)
}

fn put<T: ResourceTable>(fields: Value) -> ConfigChange {
    ConfigChange::put("acme", serde_json::from_value::<T>(fields).unwrap())
}

fn forwarding(to: &str) -> ConfigChange {
    let forward = Forward { busy: to.into(), no_answer: VOICEMAIL.into(), ..Forward::default() };
    ConfigChange::put("acme", Extension { forward: Some(Box::new(forward)), ..extension("101") })
}

fn with_dial_rules() -> State {
    let rules = json!({"country": "44", "international": "00", "national": "0", "emergency": ["999"]});
    let acme = Tenant { dial_rules: serde_json::from_value(rules).unwrap(), ..tenant("acme") };
    let number = |number: &str| put::<Number>(json!({"number": number, "to": {"extension": "101"}}));
    let mut state = started();
    change(&mut state, &[ConfigChange::tenant(acme), number("600"), number("+442079460100")]);
    state
}

/// One resource of each type, which names `to` in each field that needs a target.
fn naming(to: &str) -> Vec<ConfigChange> {
    let forward = Some(Box::new(Forward { always: to.into(), ..Forward::default() }));
    let speed_dials = [("1".to_owned(), to.to_owned())].into();
    vec![
        ConfigChange::put("acme", Extension { forward, speed_dials, ..extension("101") }),
        put::<Conference>(json!({"name": "board", "calls": [to]})),
        put::<Callflow>(json!({"name": "desk", "start": "find", "steps": {
            "find": {"follow": {"to": [to]}, "then": {"no_answer": "pass"}},
            "pass": {"transfer": {"to": to}, "then": {"no_answer": "watch"}},
            "watch": {"supervise": to}}})),
        put::<Device>(json!({"mac": "001565aabbcc", "vendor": "yealink", "model": "t54w", "keys": [to],
            "secret": "0123456789abcdef"})),
        put::<ScheduledCall>(json!({"id": "crm", "by": "101", "calls": to, "to": {"number": to}})),
    ]
}

const FIELDS: [&str; 9] = [
    "appointment acme/crm: calls",
    "appointment acme/crm: to.number",
    "device acme/001565aabbcc: keys",
    "extension acme/101: forward.always",
    "extension acme/101: speed_dials.1",
    "flow acme/desk: steps.find",
    "flow acme/desk: steps.pass",
    "flow acme/desk: steps.watch",
    "room acme/board: calls",
];

#[test]
fn a_number_that_leads_nowhere_is_stored_with_a_warning() {
    let mut state = started();
    let warnings = change(&mut state, &naming("777"));
    let fields: Vec<&str> =
        warnings.iter().filter_map(|text| text.split(" names 777, which is not").next()).collect();
    assert_eq!(fields, FIELDS);
    assert_eq!(report(&state).dangling(ACME).len(), FIELDS.len());
    assert!(change(&mut state, &[ConfigChange::tenant(tenant("acme"))]).is_empty());
    assert!(change(&mut state, &[put_extension("acme", "777")]).is_empty());
    assert!(report(&state).dangling(ACME).is_empty());
}

#[test]
fn a_number_that_routing_finds_gets_no_warning() {
    for to in ["102", "600", "999", "02079460100", "02079460999", "+33123456789"] {
        assert_eq!(change(&mut with_dial_rules(), &[forwarding(to)]), Vec::<String>::new(), "{to}");
    }
    assert!(change(&mut started(), &[forwarding("103"), put_extension("acme", "103")]).is_empty());
}

#[test]
fn a_removal_warns_of_every_field_that_names_the_resource() {
    let mut state = started();
    assert!(change(&mut state, &naming("102")).is_empty());
    let expected = FIELDS.map(|field| format!("{field} names extension 102, which this change deletes"));
    assert_eq!(change(&mut state, &[ConfigChange::remove::<Extension>("acme", "102")]), expected);
}

#[test]
fn a_did_is_found_as_users_dial_it() {
    let mut state = with_dial_rules();
    change(&mut state, &[forwarding("02079460100")]);
    assert_eq!(
        change(&mut state, &[ConfigChange::remove::<Number>("acme", "+442079460100")]),
        ["extension acme/101: forward.busy names number +442079460100, which this change deletes"]
    );
    let without_rules = change(&mut state, &[ConfigChange::tenant(tenant("acme"))]);
    assert!(
        without_rules.concat().contains("forward.busy names 02079460100, which is not"),
        "{without_rules:?}"
    );
}

#[test]
fn a_scheduled_call_that_is_deleted_with_its_target_is_named() {
    let mut state = started();
    let call = put::<ScheduledCall>(json!({"id": "crm", "calls": "101", "to": {"room": "board"}}));
    change(&mut state, &[put::<Conference>(json!({"name": "board"})), call]);
    let warnings = change(&mut state, &[ConfigChange::remove::<Conference>("acme", "board")]);
    assert_eq!(warnings, ["appointment acme/crm is deleted with room board"]);
}

#[test]
fn a_scheduled_call_that_passes_to_a_successor_is_not_reported_as_deleted() {
    let mut state = started();
    let call = |by: &str| put::<ScheduledCall>(json!({"id": "crm", "calls": "101", "by": by}));
    change(&mut state, &[call("102")]);
    let warnings = change(&mut state, &[call("101"), ConfigChange::remove::<Extension>("acme", "102")]);
    assert_eq!(warnings, [""; 0]);
}

#[test]
fn a_rota_that_overflows_to_itself_and_a_paging_group_without_phones_get_a_warning() {
    let rota = |overflow| put::<Rota>(json!({"name": "duty", "members": ["101"], "overflow": overflow}));
    let group =
        put::<RingGroup>(json!({"name": "all", "members": [{"to": "101"}], "overflow": {"rota": "duty"}}));
    for (changes, warned) in [
        (vec![rota(json!({"rota": "duty"}))], vec!["rota acme/duty"]),
        (
            vec![rota(json!({"ring_group": "all"})), group.clone()],
            vec!["ring group acme/all", "rota acme/duty"],
        ),
        (vec![rota(json!({"extension": "102"})), group], vec![]),
        (vec![put::<Conference>(json!({"name": "hall", "pages": true}))], vec!["room acme/hall"]),
        (vec![put::<Conference>(json!({"name": "board"}))], vec![]),
    ] {
        let mut state = started().at_version(crate::tables::NEWEST_APPLY_VERSION);
        let warnings = change(&mut state, &changes);
        assert_eq!(Vec::from_iter(warnings.iter().filter_map(|text| text.split(':').next())), warned);
        assert_eq!(report(&state).dangling(ACME).len(), warned.len());
    }
}

#[test]
fn a_refused_removal_names_every_reference() {
    let mut state = started();
    let queue = |number| put::<Queue>(json!({"name": format!("q{number}"), "agents": ["102"]}));
    let changes: Vec<ConfigChange> = (1..=7).map(queue).chain([forwarding("102")]).collect();
    change(&mut state, &changes);
    let refusal = report(&state).preview([ConfigChange::remove::<Extension>("acme", "102")].iter()).err();
    let why = "is referred to by queue q1, queue q2, queue q3, queue q4, queue q5, queue q6, queue q7; \
        it is also named by extension 101 (forward.busy)";
    assert_eq!(
        refusal,
        Some(Refusal::Invalid { field: "extension acme/102".into(), why: reason!(InUse, "{why}") })
    );
}

#[test]
fn only_an_operator_learns_of_the_providers_users() {
    let mut state = started();
    for (email, extension) in [("ann@provider.example", "102"), ("ben@provider.example", "777")] {
        let user = json!({"email": email, "role": "operator", "tenant": "acme", "extension": extension});
        state.common.put_resource(TenantId::PROVIDER, serde_json::from_value::<User>(user).unwrap());
    }
    let warning = "user ben@provider.example: extension names 777, which is not an extension";
    assert_eq!(report(&state).dangling(ACME), [warning]);
    assert!(ReferenceReport { state: &state, is_for_operator: false }.dangling(ACME).is_empty());
    let refusal = report(&state).preview([ConfigChange::remove::<Tenant>("acme", "acme")].iter()).err();
    let why = "is referred to by user ann@provider.example (tenant), user ben@provider.example (tenant)";
    assert_eq!(refusal, Some(Refusal::Invalid { field: "tenant acme".into(), why: reason!(InUse, "{why}") }));
}
