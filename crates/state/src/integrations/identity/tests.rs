//! Tests of identity providers in the state machine.

use super::*;
use crate::IntegrationAction;
use crate::command::Command;
use crate::config::{ConfigChange, Tenant, User};
use crate::fixture::*;

const ACME: TenantId = TenantId(1);
const GLOBEX: TenantId = TenantId(2);
const ANN: &str = "ann@acme.example";

fn provider() -> IdentityProvider {
    IdentityProvider {
        name: "sso".into(),
        issuer: "https://id.example".into(),
        client_id: "tandem".into(),
        domains: vec!["acme.example".into()],
        ..IdentityProvider::default()
    }
}

fn apply(state: &mut State, command: Command) -> bool {
    let seq = 100 + state.position;
    run(state, propose(1, seq, command)).outcomes[0].is_ok()
}

/// Ann is Acme's user. Acme, Globex and the provider each have an identity provider, and Globex's creates users.
fn configured() -> State {
    let mut state = started().at_version(4);
    let changes = [
        ConfigChange::put("acme", User { email: ANN.into(), ..User::default() }),
        ConfigChange::put("acme", provider()),
        ConfigChange::put(
            "globex",
            IdentityProvider { default_role: Some(UserRole::Supervisor), ..provider() },
        ),
        ConfigChange::put("", provider()),
    ];
    assert!(apply(&mut state, configure(globex().into_iter().chain(changes).collect())));
    state
}

fn link(state: &mut State, owner: TenantId, email: &str, subject: Option<&str>) -> bool {
    let (email, subject) = (email.to_owned(), subject.map(str::to_owned));
    let action = IdentityAction { owner, provider: "sso".into(), email, subject, name: "Sam".into() };
    apply(state, IntegrationAction::Identity(action).into())
}

#[test]
fn an_unconfirmed_user_neither_logs_in_nor_affects_the_links_of_the_address() {
    let mut state = configured().at_version(5);
    assert!(link(&mut state, TenantId::PROVIDER, ANN, Some("1")));
    let unconfirmed = User { email: ANN.into(), unconfirmed: true, ..User::default() };
    assert!(apply(&mut state, configure(vec![ConfigChange::put("globex", unconfirmed)])));
    assert!(!link(&mut state, GLOBEX, ANN, Some("2")));
    assert!(apply(&mut state, configure(vec![ConfigChange::remove::<User>("globex", ANN)])));
    assert_eq!(state.identities.linked_user(TenantId::PROVIDER, &provider(), "1"), Some(ANN));
}

#[test]
fn on_probation_an_identity_provider_creates_no_user() {
    let mut state = configured().at_version(5);
    let probation = crate::commerce::Probation { until: None, daily_spend: Default::default(), numbers: 0 };
    state.commerce.edit().customers.entry(GLOBEX).or_default().probation = Some(probation);
    assert!(!link(&mut state, GLOBEX, "sam@acme.example", Some("1")));
}

#[test]
fn a_tenants_identity_provider_reaches_only_its_own_users() {
    let mut state = configured();
    assert_eq!(
        [GLOBEX, ACME, TenantId::PROVIDER].map(|owner| link(&mut state, owner, ANN, Some("1"))),
        [false, true, true]
    );
    assert_eq!(state.identities.linked_user(GLOBEX, &provider(), "1"), None);
    assert_eq!(state.identities.links_of(ACME, &provider()).collect::<Vec<_>>(), [(ANN, "1")]);
}

#[test]
fn a_linked_user_takes_no_other_subject_until_it_is_unlinked() {
    let mut state = configured();
    let subjects = [Some("1"), Some("2"), None, Some("2")];
    assert_eq!(subjects.map(|subject| link(&mut state, ACME, ANN, subject)), [true, false, true, true]);
    assert_eq!(
        ["1", "2"].map(|subject| state.identities.linked_user(ACME, &provider(), subject)),
        [None, Some(ANN)]
    );
}

#[test]
fn a_user_is_created_only_with_a_default_role_and_in_a_listed_domain() {
    let mut state = configured();
    assert!(!link(&mut state, ACME, "sam@acme.example", Some("1")));
    assert!(!link(&mut state, GLOBEX, "sam@other.example", Some("1")));
    assert!(link(&mut state, GLOBEX, "sam@acme.example", Some("1")));
    assert_eq!(state.find::<User>(GLOBEX, "sam@acme.example").unwrap().role, UserRole::Supervisor);
}

#[test]
fn links_go_with_their_user_their_issuer_and_their_tenant() {
    let moved = IdentityProvider { issuer: "https://new.example".into(), ..provider() };
    for (change, rows_left) in [
        (ConfigChange::remove::<User>("acme", ANN), 0),
        (ConfigChange::remove::<Tenant>("acme", "acme"), 0),
        (ConfigChange::put("acme", moved), 2),
        (ConfigChange::put("acme", IdentityProvider { label: "Work".into(), ..provider() }), 4),
    ] {
        let mut state = configured();
        assert!(
            link(&mut state, ACME, ANN, Some("1")) && link(&mut state, TenantId::PROVIDER, ANN, Some("1"))
        );
        assert!(apply(&mut state, configure(vec![change])));
        assert_eq!(state.identities.links.len(), rows_left);
    }
}

#[test]
fn passwords_are_off_only_for_the_identity_providers_own_users() {
    let is_off = |owner: &str, domains: &[&str]| {
        let (mut state, domains) =
            (configured(), domains.iter().map(|domain| (*domain).to_owned()).collect());
        let strict = IdentityProvider { disable_passwords: true, domains, ..provider() };
        assert!(apply(&mut state, configure(vec![ConfigChange::put(owner, strict)])));
        state.required_identity_provider(ACME, ANN).is_some()
    };
    assert!(is_off("acme", &[]) && is_off("acme", &["acme.example"]) && is_off("", &["acme.example"]));
    assert!(!is_off("acme", &["other.example"]) && !is_off("globex", &["acme.example"]) && !is_off("", &[]));
}

#[test]
fn validation_errors_name_the_field() {
    let field =
        |one: IdentityProvider| one.check().and_then(|()| one.check_owner(false)).err().map(|why| why.field);
    assert_eq!(field(IdentityProvider { issuer: "http://127.0.0.1:9400".into(), ..provider() }), None);
    for issuer in ["", "http://id.example", "http://127.0.0.1.example", "https://id.example?a"] {
        assert_eq!(
            field(IdentityProvider { issuer: issuer.into(), ..provider() }),
            Some("issuer"),
            "{issuer}"
        );
    }
    assert_eq!(
        field(IdentityProvider { domains: vec!["@acme.example".into()], ..provider() }),
        Some("domains")
    );
    assert_eq!(
        field(IdentityProvider { domains: Vec::new(), trust_email: true, ..provider() }),
        Some("domains")
    );
    assert_eq!(
        field(IdentityProvider { default_role: Some(UserRole::Operator), ..provider() }),
        Some("default_role")
    );
}
