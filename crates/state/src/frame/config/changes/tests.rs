use crate::archive::ArchivePayload;
use crate::config::*;
use crate::fixture::*;
use crate::*;

fn outcome(state: &mut State, seq: u64, changes: Vec<ConfigChange>) -> Outcome {
    run(state, propose(1, seq, configure(changes))).outcomes.remove(0)
}

fn configured(names: &[&str]) -> Outcome {
    Ok(Reply::Configured(names.iter().map(|name| (*name).to_owned()).collect()))
}

fn put_number(tenant: &str, number: &str, to: &str) -> ConfigChange {
    let to = NumberTarget::Extension(to.into());
    ConfigChange::put(tenant, Number { number: number.into(), to, ..Number::default() })
}

fn put_token(tenant: &str, id: &str, secret: u8) -> ConfigChange {
    ConfigChange::put(
        tenant,
        Token { id: id.into(), hash: [secret; 32], created: ClusterTime(7), ..Token::default() },
    )
}

fn remove_extension(tenant: &str, number: &str) -> ConfigChange {
    ConfigChange::remove::<Extension>(tenant, number)
}

fn remove_tenant(name: &str) -> ConfigChange {
    ConfigChange::remove::<Tenant>(name, name)
}

#[test]
fn changes_are_named_audited_and_notified_once_per_tenant() {
    let mut state = State::default();
    let changes = vec![
        ConfigChange::tenant(tenant("acme")),
        put_extension("acme", "101"),
        put_number("acme", "+4420", "101"),
    ];
    let applied = run(&mut state, propose(1, 1, configure(changes.clone())));
    let names = ["tenant acme", "extension acme/101", "number acme/+4420"];
    assert_eq!(applied.outcomes, [configured(&names)]);
    let kinds: Vec<EventKind> = applied.events.into_iter().map(|e| e.kind).collect();
    assert_eq!(kinds, [EventKind::TenantChanged("acme".into())]);
    let audit: Vec<&str> = applied
        .archive
        .iter()
        .filter_map(|r| {
            if let ArchivePayload::Audit(audit) = &r.record.payload {
                Some(audit.action.as_str())
            } else {
                None
            }
        })
        .collect();
    assert_eq!(audit, ["put tenant acme", "put extension acme/101", "put number acme/+4420"]);

    let again = run(&mut state, propose(1, 2, configure(changes)));
    assert_eq!(again, Applied { outcomes: vec![configured(&[])], ..Applied::default() });
}

#[test]
fn the_first_refusal_undoes_everything() {
    let mut state = started();
    run(&mut state, propose(1, 80, bind("101", 1)));
    let before = state.clone();
    let changes = vec![
        ConfigChange::tenant(tenant("new")),
        remove_extension("acme", "101"),
        put_extension("nobody", "1"),
    ];
    let applied = run(&mut state, propose(1, 90, configure(changes)));
    assert_eq!(applied.outcomes, [Err(Refusal::NoTenant("nobody".into()))]);
    assert_eq!((applied.events.len(), applied.archive.len()), (0, 0));
    assert_eq!((&state.config, &state.index.by_name), (&before.config, &before.index.by_name));
    assert_eq!(
        (state.registrations.bindings(), &state.index.claims),
        (before.registrations.bindings(), &before.index.claims)
    );
}

#[test]
fn domains_and_numbers_are_unique_over_all_tenants() {
    let mut state = started();
    let twin = Tenant { domain: "acme.example".into(), ..tenant("globex") };
    let taken = Refusal::Taken { what: "domain acme.example".into(), owner: "tenant acme".into() };
    assert_eq!(outcome(&mut state, 90, vec![ConfigChange::tenant(twin)]), Err(taken));
    outcome(&mut state, 91, vec![put_number("acme", "+4420", "101")]).unwrap();
    let theirs = vec![
        ConfigChange::tenant(tenant("globex")),
        put_extension("globex", "101"),
        put_number("globex", "+4420", "101"),
    ];
    let taken = Refusal::Taken { what: "number +4420".into(), owner: "tenant acme".into() };
    assert_eq!(outcome(&mut state, 92, theirs), Err(taken));
}

#[test]
fn a_changed_secret_removes_the_bindings_and_a_changed_name_does_not() {
    let mut state = started();
    run(&mut state, propose(1, 80, bind("101", 1)));
    run(&mut state, propose(1, 81, bind("102", 1)));
    let renamed = Extension { name: "Jane".into(), ..extension("101") };
    let put = |extension| ConfigChange::put("acme", extension);
    assert_eq!(outcome(&mut state, 90, vec![put(renamed.clone())]), configured(&["extension acme/101"]));
    assert_eq!(state.registrations.bindings().len(), 2);
    let secret = Digests { md5: "e".repeat(32), ..renamed.secret.clone() };
    let applied = run(&mut state, propose(1, 91, configure(vec![put(Extension { secret, ..renamed })])));
    assert_eq!(applied.events[0].kind.name(), "registration.removed");
    assert_eq!(state.registrations.bindings().keys().map(|row| row.1.as_str()).collect::<Vec<_>>(), ["102"]);
}

#[test]
fn a_changed_domain_removes_the_bindings_and_frees_the_old_one() {
    let mut state = started();
    run(&mut state, propose(1, 80, bind("101", 1)));
    let moved = Tenant { domain: "new.example".into(), ..tenant("acme") };
    assert_eq!(outcome(&mut state, 90, vec![ConfigChange::tenant(moved)]), configured(&["tenant acme"]));
    assert!(state.registrations.bindings().is_empty());
    assert_eq!(state.tenant_by_domain("ACME.example"), None);
    assert_eq!(state.tenant_by_domain("NEW.example").unwrap().0, TenantId(1));
}

#[test]
fn an_extension_that_a_number_routes_to_cannot_be_removed() {
    let mut state = started();
    state.common.apply_version = crate::tables::NEWEST_APPLY_VERSION;
    outcome(&mut state, 90, vec![put_number("acme", "+4420", "101")]).unwrap();
    let refused = outcome(&mut state, 91, vec![remove_extension("acme", "101")]);
    assert_eq!(refused.unwrap_err().to_string(), "extension acme/101: is referred to by number +4420");
    let off = ConfigChange::remove::<Number>("acme", "+4420");
    let both = outcome(&mut state, 92, vec![off.clone(), remove_extension("acme", "101")]);
    assert_eq!(both, configured(&["number acme/+4420", "extension acme/101"]));
    assert_eq!(outcome(&mut state, 93, vec![off]), Err(Refusal::NoSuch("number acme/+4420".into())));
    let gone = |by: &str| Err(Refusal::NoSuch(format!("extension acme/101{by}")));
    assert_eq!(outcome(&mut state, 94, vec![remove_extension("acme", "101")]), gone(""));
    let by = ", which number acme/+4420 names";
    assert_eq!(outcome(&mut state, 95, vec![put_number("acme", "+4420", "101")]), gone(by));
}

#[test]
fn removing_a_tenant_removes_its_resources_and_is_refused_during_calls() {
    let mut state = started();
    run(&mut state, propose(1, 80, bind("101", 1)));
    outcome(&mut state, 81, vec![put_number("acme", "+4420", "101")]).unwrap();
    outcome(&mut state, 82, vec![put_token("acme", "t", 1)]).unwrap();
    run(&mut state, propose(1, 83, create_call(1)));
    assert_eq!(
        outcome(&mut state, 90, vec![remove_tenant("acme")]),
        Err(Refusal::Busy("tenant acme".into()))
    );
    run(&mut state, propose(1, 91, end_call(1, CallChange::default())));
    let applied = run(&mut state, propose(1, 92, configure(vec![remove_tenant("acme")])));
    let names: Vec<&str> = applied.events.iter().map(|e| e.kind.name()).collect();
    assert_eq!(names, ["registration.removed", "tenant.removed"]);
    assert!(state.index.by_name.is_empty() && state.config.is_empty() && state.index.claims.is_empty());
    assert!(state.registrations.bindings().is_empty());
    assert_eq!(outcome(&mut state, 93, vec![remove_tenant("acme")]), Err(Refusal::NoTenant("acme".into())));
}

#[test]
fn a_tenant_id_is_never_used_again() {
    let mut state = started();
    outcome(&mut state, 90, vec![remove_tenant("acme"), ConfigChange::tenant(tenant("acme"))]).unwrap();
    assert_eq!(state.index.by_name.values().collect::<Vec<_>>(), [&TenantId(2)]);
}

#[test]
fn a_token_put_again_changes_nothing_and_another_under_its_id_is_refused() {
    let mut state = started();
    assert_eq!(outcome(&mut state, 90, vec![put_token("", "ops", 1)]), configured(&["token ops"]));
    assert_eq!(outcome(&mut state, 91, vec![put_token("", "ops", 1)]), configured(&[]));
    let exists = Err(Refusal::Exists("token ops".into()));
    assert_eq!(outcome(&mut state, 92, vec![put_token("", "ops", 2)]), exists);
    let taken = Refusal::Taken { what: "token ops".into(), owner: "the provider".into() };
    assert_eq!(outcome(&mut state, 93, vec![put_token("acme", "ops", 3)]), Err(taken));
    assert_eq!(state.token_by_hash(&[1; 32]).unwrap().1.id, "ops");
    outcome(&mut state, 94, vec![ConfigChange::remove::<Token>("", "ops")]).unwrap();
    assert_eq!(state.token_by_hash(&[1; 32]), None);
}

#[test]
fn tenant_resources_are_refused_for_the_provider() {
    let mut state = started();
    assert_eq!(
        outcome(&mut state, 90, vec![put_extension("", "101")]),
        Err(Refusal::NoTenant(String::new()))
    );
}

#[test]
fn voicemail_and_its_files_are_kept_until_the_extension_is_removed() {
    let mut state = started();
    state.common.apply_version = crate::tables::NEWEST_APPLY_VERSION;
    let message =
        VoicemailMessage { id: "1a".into(), extension: "101".into(), ..VoicemailMessage::default() };
    let put = |extension: &str| {
        ConfigChange::put("acme", VoicemailMessage { extension: extension.into(), ..message.clone() })
    };
    let refused = outcome(&mut state, 80, vec![put("999")]).unwrap_err();
    assert_eq!(refused.to_string(), "no extension acme/999, which message acme/1a names");
    assert_eq!(outcome(&mut state, 81, vec![put("101")]), configured(&["message acme/1a"]));
    assert_eq!(state.files().count(), 1);
    let removed = outcome(&mut state, 82, vec![remove_extension("acme", "101")]);
    assert_eq!(removed, configured(&["extension acme/101"]));
    assert_eq!(state.files().count(), 0);
}

#[test]
fn from_version_6_on_a_phones_subscription_is_not_audited_and_changes_no_tenant() {
    let published = |version| {
        let blf = Subscription::from(SubscriptionFields {
            id: "w".into(),
            by: "101".into(),
            of: "102".into(),
            ..Default::default()
        });
        let mut state = started().at_version(version);
        let changes = [ConfigChange::put("acme", blf), ConfigChange::remove::<Subscription>("acme", "w")];
        let mut count = 0;
        for (change, seq) in changes.into_iter().zip(100..) {
            let applied = run(&mut state, propose(1, seq, configure(vec![change])));
            assert_eq!(applied.outcomes, [configured(&["watch acme/w"])]);
            count += applied.archive.len();
        }
        count
    };
    assert_eq!([5, 6].map(published), [4, 0]);
}

#[test]
fn a_recording_that_a_node_stores_has_an_event_and_from_version_6_no_audit_record() {
    let published = |version: u16, change: ConfigChange| {
        let mut state = started().at_version(version);
        let known = Recording { id: "known".into(), ..Recording::default() };
        run(&mut state, propose(1, 90, configure(vec![ConfigChange::put("acme", known)])));
        let applied = run(&mut state, propose(1, 91, configure(vec![change])));
        let audit = applied.archive.iter().filter(|one| one.record.stream == crate::archive::Stream::Audit);
        (audit.count(), applied.events.len())
    };
    let new = || ConfigChange::put("acme", Recording { id: "new".into(), ..Recording::default() });
    assert_eq!([published(5, new()), published(6, new())], [(1, 1), (0, 1)]);
    assert_eq!(published(6, ConfigChange::remove::<Recording>("acme", "known")), (1, 1));
}

#[test]
fn from_version_6_on_a_calendars_busy_time_is_not_audited() {
    let audited = |version: u16, name: &str| {
        let mut state = started().at_version(version);
        let calendar = Calendar { url: "https://calendar.example/ann.ics".into(), ..Calendar::default() };
        let own = state.extension(TenantId(1), "101").unwrap().clone();
        let own = Extension { name: "Ann".into(), calendar: Some(Box::new(calendar)), ..own };
        run(&mut state, propose(1, 90, configure(vec![ConfigChange::put("acme", own.clone())])));
        let busy = Extension { name: name.into(), busy_until: ClusterTime(9_000_000), ..own };
        let applied = run(&mut state, propose(1, 91, configure(vec![ConfigChange::put("acme", busy)])));
        assert_eq!(applied.events.len(), 1);
        applied.archive.iter().filter(|one| one.record.stream == crate::archive::Stream::Audit).count()
    };
    assert_eq!([audited(5, "Ann"), audited(6, "Ann"), audited(6, "Anne")], [1, 0, 1]);
}
