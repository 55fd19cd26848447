use super::CertificateAction::{Announce, Begin, Fail, Remove, Renew, Request, SetAccount, Store};
use super::*;
use crate::alerts::AlertSeverity;
use crate::billing::money::Money;
use crate::bounds::DAY_MS;
use crate::command::Command;
use crate::commerce::Probation;
use crate::config::{ConfigChange, DirectRouting, Tenant, Trunk};
use crate::fixture::{configure, node, propose, run, started, tenant};
use crate::nodes::NodeRecord;
use crate::outcome::{Outcome, Refusal};

const PROVIDER: TenantId = TenantId::PROVIDER;
const ACME: TenantId = TenantId(1);
const DIRECTORY: &str = "https://ca.example/directory";
const N1: &str = "n1.provider.example";

fn commit(state: &mut State, command: impl Into<Command>) -> Outcome {
    let proposal = propose(1, state.position + 100, command.into());
    run(state, proposal).outcomes.remove(0)
}

fn settings(names: &[&str]) -> AcmeSettings {
    let names = names.iter().map(|name| (*name).to_owned()).collect();
    AcmeSettings { directory: DIRECTORY.into(), names, ..AcmeSettings::default() }
}

fn announced() -> State {
    let mut state = started().at_version(5);
    commit(&mut state, Announce(NodeId(1), Some(settings(&[N1])))).unwrap();
    state
}

fn issue(state: &mut State, owner: TenantId, name: &str, days: u64) {
    let (not_before, not_after) = (state.time, state.time.plus_ms(days * DAY_MS));
    let issued =
        IssuedCertificate { not_before, not_after, directory: DIRECTORY.into(), ..Default::default() };
    commit(state, Begin(owner, name.into())).unwrap();
    commit(state, Store(owner, name.into(), issued)).unwrap();
}

fn wait(state: &mut State, ms: u64) {
    state.common.time = state.time.plus_ms(ms);
}

fn is_due(state: &State, owner: TenantId, name: &str) -> bool {
    state.certificates.is_due(&state.common, &state.nodes, &(owner, name.to_owned()))
}

fn alerts(state: &State) -> Vec<(AlertSeverity, bool)> {
    let all = state.certificates.alerts(state, |_| true);
    all.iter().map(|alert| (alert.severity, alert.is_for_operators())).collect()
}

/// Adds a tenant with this domain, which requests its certificate.
fn requester(state: &mut State, name: &str, domain: &str) -> TenantId {
    let config = Tenant { domain: domain.into(), ..tenant(name) };
    commit(state, configure(vec![ConfigChange::tenant(config)])).unwrap();
    let id = state.tenant_by_name(name).unwrap().0;
    commit(state, Request(id, domain.into())).unwrap();
    id
}

fn limit_of(outcome: Outcome) -> u32 {
    match outcome {
        Err(Refusal::LimitReached { limit, .. }) => limit,
        other => panic!("{other:?}"),
    }
}

#[test]
fn renewal_and_alerts_go_by_the_share_of_the_lifetime() {
    for days in [6, 45, 90] {
        let mut state = announced();
        issue(&mut state, PROVIDER, N1, days);
        let mut seen = Vec::new();
        for percent in [66, 1, 9, 18] {
            wait(&mut state, days * DAY_MS / 100 * percent);
            seen.push((is_due(&state, PROVIDER, N1), alerts(&state)));
        }
        let (warning, critical) = ((AlertSeverity::Warning, true), (AlertSeverity::Critical, true));
        assert_eq!(seen, [(false, vec![]), (true, vec![]), (true, vec![warning]), (true, vec![critical])]);
        issue(&mut state, PROVIDER, N1, days);
        assert!(!is_due(&state, PROVIDER, N1) && alerts(&state).is_empty());
        let renewed = state.certificates.clone();
        commit(&mut state, Fail(PROVIDER, N1.into(), "late".into(), 0)).unwrap();
        assert_eq!(state.certificates, renewed);
    }
}

#[test]
fn a_failing_name_is_tried_five_times_in_an_hour_even_if_no_leader_reports() {
    for is_reported in [true, false] {
        let (mut state, mut attempts) = (announced(), 0);
        for _ in 0..120 {
            if commit(&mut state, Begin(PROVIDER, N1.into())).is_ok() {
                attempts += 1;
                if is_reported {
                    commit(&mut state, Fail(PROVIDER, N1.into(), "refused".into(), 0)).unwrap();
                }
            }
            wait(&mut state, 30_000);
        }
        assert_eq!((attempts, alerts(&state).len()), (5, usize::from(is_reported)));
        commit(&mut state, Renew(PROVIDER, N1.into())).unwrap();
        assert!(is_due(&state, PROVIDER, N1));
    }
}

#[test]
fn the_wait_that_the_ca_asks_for_is_kept() {
    let mut state = announced();
    commit(&mut state, Fail(PROVIDER, N1.into(), "rate limit".into(), 3_600)).unwrap();
    wait(&mut state, 3_599_000);
    assert!(!is_due(&state, PROVIDER, N1));
    wait(&mut state, 1_000);
    assert!(is_due(&state, PROVIDER, N1));
}

#[test]
fn another_directory_or_an_rsa_key_replaces_a_certificate_at_once() {
    let other_ca = AcmeSettings { directory: "https://other.example".into(), ..settings(&["n2.example"]) };
    let rsa = AcmeSettings { rsa_key: Some(Secret("key".into())), ..settings(&[N1]) };
    for (changed, is_replaced) in [(settings(&[N1]), false), (other_ca, true), (rsa, true)] {
        let mut state = announced();
        issue(&mut state, PROVIDER, N1, 90);
        commit(&mut state, Announce(NodeId(2), Some(changed))).unwrap();
        assert_eq!(is_due(&state, PROVIDER, N1), is_replaced);
    }
}

#[test]
fn one_node_that_wants_rsa_replaces_the_ecdsa_certificates_of_tenants_too() {
    let mut state = announced().at_version(6);
    let tenant = requester(&mut state, "initech", "initech.example");
    issue(&mut state, tenant, "initech.example", 90);
    commit(&mut state, Announce(NodeId(2), Some(AcmeSettings { wants_rsa: true, ..settings(&[N1]) })))
        .unwrap();
    commit(&mut state, Announce(NodeId(1), Some(settings(&[N1])))).unwrap();
    wait(&mut state, 9 * DAY_MS);
    assert!(is_due(&state, tenant, "initech.example"));
}

#[test]
fn a_name_that_no_node_lists_is_not_renewed_but_serves_its_successor() {
    let mut state = announced();
    issue(&mut state, PROVIDER, N1, 90);
    assert!(commit(&mut state, Remove(PROVIDER, N1.into())).is_err());
    commit(&mut state, Announce(NodeId(1), None)).unwrap();
    assert_eq!(state.certificates.wanted(&state.nodes).count(), 0);
    commit(&mut state, Announce(NodeId(2), Some(settings(&[N1])))).unwrap();
    assert!(!is_due(&state, PROVIDER, N1));
    wait(&mut state, 90 * DAY_MS);
    commit(&mut state, Announce(NodeId(2), None)).unwrap();
    assert!(state.certificates.by_name().is_empty());
}

#[test]
fn a_tenant_gets_only_its_own_names_and_loses_one_that_it_gives_up() {
    let mut state = announced();
    requester(&mut state, "globex", "globex.example");
    for name in ["globex.example", N1, "other.example", "*.acme.example", "192.0.2.1", "ACME.example"] {
        assert!(commit(&mut state, Request(ACME, name.into())).is_err(), "{name}");
    }
    commit(&mut state, Request(ACME, "acme.example".into())).unwrap();
    commit(&mut state, Fail(ACME, "acme.example".into(), "no address".into(), 0)).unwrap();
    assert_eq!(alerts(&state), [(AlertSeverity::Warning, false)]);

    let renamed = Tenant { domain: N1.into(), ..tenant("acme") };
    commit(&mut state, configure(vec![ConfigChange::tenant(renamed)])).unwrap();
    assert_eq!(state.certificates.of_owner(ACME).count(), 0);
    assert!(matches!(commit(&mut state, Request(ACME, N1.into())), Err(Refusal::Conflict(_))));
}

#[test]
fn a_domain_does_not_take_the_host_of_a_sign_up_page() {
    for reseller in ["", "acme"] {
        let mut state = announced();
        let rival = requester(&mut state, "globex", "join.example");
        // The page is incomplete, so no command may follow it.
        let url = "https://join.example:8443".to_owned();
        let page = SignupPage { name: "a".into(), url, reseller: reseller.into(), ..SignupPage::default() };
        state.common.put_resource(PROVIDER, page);
        let is_eligible =
            |owner: TenantId| eligible_names(&state.common, owner).contains(&"join.example".to_owned());
        assert_eq!((is_eligible(rival), is_eligible(ACME)), (false, reseller == "acme"));
    }
}

#[test]
fn a_tenant_gets_no_certificate_for_a_name_that_the_provider_serves_from_files() {
    let fills: [fn(&mut State); 3] = [
        |state| {
            let record = NodeRecord { sip_advertise: "Acme.example".into(), ..node(2) };
            state.nodes.edit().records.insert(NodeId(2), record);
        },
        |state| {
            let record = NodeRecord { api_url: "https://acme.example:8080".into(), ..node(2) };
            state.nodes.edit().records.insert(NodeId(2), record);
        },
        |state| {
            let teams = Some(Box::new(DirectRouting { fqdn: "acme.example".into(), tenant: "acme".into() }));
            state.common.put_resource(PROVIDER, Trunk { name: "teams".into(), teams, ..Trunk::default() });
        },
    ];
    for fill in fills {
        let mut state = announced();
        fill(&mut state);
        assert!(matches!(
            commit(&mut state, Request(ACME, "acme.example".into())),
            Err(Refusal::Conflict(_))
        ));
        commit(&mut state, Request(PROVIDER, "acme.example".into())).unwrap();
    }
}

fn follow_creation(state: &mut State, owner: TenantId, kind: Kind, key: &str) {
    follow_change(state, ResourceChange { owner, kind, key, effect: Effect::Created });
}

fn add_page(state: &mut State, reseller: &str) {
    let url = "https://acme.example:8443".to_owned();
    let page = SignupPage { name: "a".into(), url, reseller: reseller.into(), ..SignupPage::default() };
    state.common.put_resource(PROVIDER, page);
    follow_creation(state, PROVIDER, Kind::SignupPage, "a");
}

#[test]
fn a_tenant_loses_a_name_that_the_provider_takes_over() {
    let takeovers: [fn(&mut State); 6] = [
        |state| {
            let node = NodeRecord { sip_advertise: "Acme.example".into(), apply_version: 5, ..node(1) };
            commit(state, Command::NodeStarted { node }).unwrap();
        },
        |state| {
            commit(state, Announce(NodeId(2), Some(settings(&["acme.example"])))).unwrap();
        },
        |state| {
            commit(state, Request(PROVIDER, "acme.example".into())).unwrap();
        },
        |state| add_page(state, ""),
        |state| {
            let teams = Some(Box::new(DirectRouting { fqdn: "acme.example".into(), tenant: "acme".into() }));
            state.common.put_resource(PROVIDER, Trunk { name: "teams".into(), teams, ..Trunk::default() });
            follow_creation(state, PROVIDER, Kind::Trunk, "teams");
        },
        // The tenant returns from the trash after the takeover.
        |state| {
            let record = NodeRecord { api_url: "https://acme.example:8080".into(), ..node(2) };
            state.nodes.edit().records.insert(NodeId(2), record);
            follow_creation(state, ACME, Kind::Tenant, "acme");
        },
    ];
    for (nth, take_over) in takeovers.into_iter().enumerate() {
        let mut state = announced();
        let other = requester(&mut state, "globex", "globex.example");
        commit(&mut state, Request(ACME, "acme.example".into())).unwrap();
        issue(&mut state, ACME, "acme.example", 90);
        take_over(&mut state);
        let names =
            |of: TenantId| (state.certificates.of_owner(of).count(), requestable_names(&state, of).len());
        assert_eq!([names(ACME), names(other)], [(0, 0), (1, 1)], "takeover {nth}");
    }
}

#[test]
fn a_reseller_keeps_its_certificate_for_the_host_of_its_own_page() {
    let mut state = announced();
    commit(&mut state, Request(ACME, "acme.example".into())).unwrap();
    add_page(&mut state, "acme");
    assert_eq!(state.certificates.of_owner(ACME).count(), 1);
}

#[test]
fn requests_to_repeat_a_failing_renewal_count_for_the_tenant() {
    let (mut state, name) = (announced(), "acme.example");
    commit(&mut state, Request(ACME, name.into())).unwrap();
    issue(&mut state, ACME, name, 90);
    wait(&mut state, 61 * DAY_MS);
    for _ in 0..10 {
        commit(&mut state, Renew(ACME, name.into())).unwrap();
        commit(&mut state, Begin(ACME, name.into())).unwrap();
        commit(&mut state, Fail(ACME, name.into(), "refused".into(), 0)).unwrap();
    }
    assert_eq!(limit_of(commit(&mut state, Renew(ACME, name.into()))), 10);
    wait(&mut state, DAY_MS);
    issue(&mut state, ACME, name, 90);
    assert_eq!(state.certificates.orders().values().filter(|one| one.by == Some(ACME)).count(), 10);
}

#[test]
fn a_tenant_on_probation_gets_no_certificate() {
    let mut state = announced();
    let probation = Probation { until: None, daily_spend: Money(0), numbers: 1 };
    state.commerce.edit().customers.entry(ACME).or_default().probation = Some(probation);
    assert_eq!(limit_of(commit(&mut state, Request(ACME, "acme.example".into()))), 0);
}

#[test]
fn removing_a_name_does_not_restore_a_tenants_orders() {
    let mut state = announced();
    for _ in 0..10 {
        commit(&mut state, Request(ACME, "acme.example".into())).unwrap();
        issue(&mut state, ACME, "acme.example", 90);
        commit(&mut state, Remove(ACME, "acme.example".into())).unwrap();
    }
    commit(&mut state, Request(ACME, "acme.example".into())).unwrap();
    assert_eq!(limit_of(commit(&mut state, Begin(ACME, "acme.example".into()))), 10);
    assert_eq!(limit_of(commit(&mut state, Renew(ACME, "acme.example".into()))), 10);
    wait(&mut state, 7 * DAY_MS);
    issue(&mut state, ACME, "acme.example", 90);
    assert_eq!(state.certificates.orders().len(), 1);
}

#[test]
fn many_tenants_leave_room_for_the_provider_and_for_renewals() {
    let mut state = announced();
    let old = requester(&mut state, "old", "old.example");
    issue(&mut state, old, "old.example", 90);
    wait(&mut state, 61 * DAY_MS);
    let mut order = |nth: u32, suffix: &str| {
        let (name, domain) = (format!("t{nth}"), format!("t{nth}.{suffix}"));
        let id = requester(&mut state, &name, &domain);
        let outcome = commit(&mut state, Begin(id, domain));
        commit(&mut state, configure(vec![ConfigChange::remove::<Tenant>(&name, &name)])).unwrap();
        outcome
    };
    assert!((0..40).all(|nth| order(nth, "provider.example").is_ok()));
    assert_eq!(limit_of(order(40, "provider.example")), 40);
    assert!((41..101).all(|nth| order(nth, "example").is_ok()));
    assert_eq!(limit_of(order(101, "example")), 100);
    issue(&mut state, old, "old.example", 90);
    issue(&mut state, PROVIDER, N1, 90);
}

#[test]
fn a_challenge_is_answered_only_for_a_token_and_with_an_account() {
    let mut state = announced();
    assert_eq!(state.certificates.key_authorization("a-_1"), None);
    for (directory, thumbprint) in [("https://a.example", "old"), (DIRECTORY, "new")] {
        let account = AcmeAccount { thumbprint: thumbprint.into(), ..AcmeAccount::default() };
        commit(&mut state, SetAccount(directory.into(), account)).unwrap();
    }
    assert_eq!(state.certificates.key_authorization("a-_1").as_deref(), Some("a-_1.new"));
    assert_eq!(state.certificates.key_authorization("<b>"), None);
}

#[test]
fn before_version_5_a_node_announces_nothing() {
    let outcome = commit(&mut started().at_version(4), Announce(NodeId(1), Some(settings(&[N1]))));
    assert_eq!(outcome, Err(Refusal::NotInForce { needs: 5, current: 4 }));
}
