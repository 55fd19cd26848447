use serde_json::{Value, json};

use super::*;
use crate::command::Command;
use crate::config::*;
use crate::fixture::*;
use crate::ids::TenantId;
use crate::outcome::Refusal;
use crate::registrations::{BindingKey, NewBinding};
use crate::tables::State;
use crate::trash::TrashAction;

const HOST: &str = "sip.provider.example";
const MAC: &str = "001565aabbcc";

fn commit(state: &mut State, command: Command) -> Result<(), Refusal> {
    let seq = 100 + state.position;
    run(state, propose(1, seq, command)).outcomes.remove(0).map(drop)
}

fn change(state: &mut State, changes: Vec<ConfigChange>) -> Result<(), String> {
    commit(state, configure(changes)).map_err(|refusal| refusal.to_string())
}

fn login(username: &str) -> SipLogin {
    let secret = Digests { md5: "1".repeat(32), sha256: String::new() };
    SipLogin { username: username.into(), realm: "asterisk".into(), secret, ..SipLogin::default() }
}

/// An extension that has only these logins.
fn with_logins(number: &str, names: &[&str]) -> Extension {
    let logins = Some(names.iter().copied().map(login).collect());
    Extension { number: number.into(), logins, ..Extension::default() }
}

fn put(tenant: &str, number: &str, names: &[&str]) -> ConfigChange {
    ConfigChange::put(tenant, with_logins(number, names))
}

fn hosts(name: &str, aliases: &[&str], shared: &[&str]) -> ConfigChange {
    let list =
        |hosts: &[&str]| (!hosts.is_empty()).then(|| hosts.iter().map(|host| (*host).to_owned()).collect());
    ConfigChange::tenant(Tenant { domain_aliases: list(aliases), shared_hosts: list(shared), ..tenant(name) })
}

fn device(tenant: &str) -> ConfigChange {
    let (vendor, model, secret) = ("yealink".into(), "t54w".into(), Secret("s".repeat(16)));
    ConfigChange::put(tenant, Device { mac: MAC.into(), vendor, model, secret, ..Device::default() })
}

/// acme has the extensions 101 and 102 with passwords. Both tenants have 103, with logins only.
fn sharing() -> State {
    let mut state = started().at_version(5);
    let changes = vec![
        put("acme", "103", &["ann"]),
        device("acme"),
        hosts("acme", &["old.example", "2001:db8::7"], &[HOST]),
        hosts("globex", &[], &[HOST]),
        put("globex", "103", &["bob"]),
    ];
    change(&mut state, changes).unwrap();
    state
}

fn holder(state: &State, host: &str, name: &str) -> Option<String> {
    let found = state.index().logins.holders(&Scope::of(state, host)?, name).next()?;
    Some(format!("{}/{}", state.tenant_name(found.tenant), found.holder))
}

#[test]
fn a_host_and_a_login_lead_to_one_extension_until_the_tenant_gives_up_the_host() {
    let mut state = sharing();
    for host in ["acme.example", "OLD.example", "[2001:DB8:0::7]", HOST] {
        assert_eq!(holder(&state, host, "ann").as_deref(), Some("acme/103"), "{host}");
    }
    assert_eq!(holder(&state, HOST, "bob").as_deref(), Some("globex/103"));
    assert_eq!((holder(&state, "old.example", "bob"), holder(&state, HOST, "Bob")), (None, None));
    change(&mut state, vec![hosts("acme", &[], &[])]).unwrap();
    assert_eq!((holder(&state, HOST, "ann"), Scope::of(&state, "old.example")), (None, None));
    change(&mut state, vec![ConfigChange::remove::<Tenant>("globex", "globex")]).unwrap();
    let mut rebuilt = state.clone();
    rebuilt.common.rebuild_references();
    assert_eq!((Scope::of(&state, HOST), rebuilt.index()), (None, state.index()));
}

#[test]
fn a_refusal_names_the_collision() {
    let with_domain = |domain: &str| ConfigChange::tenant(Tenant { domain: domain.into(), ..tenant("new") });
    let shared = |name: &str, of: &str, owner: &str| {
        format!("login {name} of extension globex/{of} at {HOST} belongs to {owner}")
    };
    let own = |name: &str, owner: &str| format!("login {name} of extension acme/104 belongs to {owner}");
    let cases = [
        (put("globex", "104", &["ann"]), shared("ann", "104", "extension acme/103")),
        (put("globex", "104", &["101"]), shared("101", "104", "extension acme/101")),
        (put("globex", "104", &[MAC]), shared(MAC, "104", &format!("device acme/{MAC}"))),
        (put_extension("globex", "101"), shared("101", "101", "extension acme/101")),
        (put("acme", "104", &["ann"]), own("ann", "extension acme/103")),
        (put("acme", "104", &["103"]), own("103", "extension acme/103")),
        (put("acme", "104", &[MAC]), own(MAC, &format!("device acme/{MAC}"))),
        (with_domain("old.example"), "domain old.example belongs to tenant acme".to_owned()),
        (with_domain(HOST), format!("domain {HOST} belongs to tenant acme")),
        (hosts("new", &["acme.example"], &[]), "domain alias acme.example belongs to tenant acme".to_owned()),
        (hosts("new", &[HOST], &[]), format!("domain alias {HOST} belongs to tenant acme")),
        (hosts("new", &[], &["old.example"]), "shared host old.example belongs to tenant acme".to_owned()),
    ];
    for (wanted, expected) in cases {
        let mut state = sharing();
        let before = state.index().clone();
        assert_eq!(state.check_changes([&wanted].into_iter()).unwrap_err().to_string(), expected);
        assert_eq!(change(&mut state, vec![wanted]), Err(expected));
        assert_eq!(*state.index(), before);
    }
}

#[test]
fn a_later_extension_device_or_shared_host_cannot_take_a_login() {
    let mut state = started().at_version(5);
    let first =
        vec![put("acme", "103", &["500", MAC]), hosts("acme", &[], &[HOST]), hosts("globex", &[], &[])];
    change(&mut state, first).unwrap();
    change(&mut state, vec![put("globex", "7", &["500"])]).unwrap();
    for late in [put_extension("acme", "500"), device("acme"), hosts("globex", &[], &[HOST])] {
        assert!(change(&mut state, vec![late]).unwrap_err().ends_with("belongs to extension acme/103"));
    }
}

#[test]
fn one_command_can_move_a_login_or_an_alias_in_any_order() {
    let mut state = sharing();
    let swapped = vec![
        put("globex", "103", &["ann"]),
        hosts("globex", &["old.example"], &[HOST]),
        put("acme", "103", &["bob"]),
        hosts("acme", &[], &[HOST]),
    ];
    change(&mut state, swapped).unwrap();
    assert_eq!(holder(&state, "old.example", "ann").as_deref(), Some("globex/103"));
}

#[test]
fn a_preview_names_all_collisions() {
    let state = sharing();
    let twin =
        Tenant { domain: "acme.example".into(), shared_hosts: Some(vec![HOST.into()]), ..tenant("new") };
    let changes =
        [ConfigChange::tenant(twin), put("new", "1", &["ann"]), put("new", "2", &["bob"]), device("new")];
    let text = ReferenceReport { state: &state, is_for_operator: true }
        .preview(changes.iter())
        .unwrap_err()
        .to_string();
    assert_eq!(text.split("; ").count(), 4, "{text}");
    for part in ["domain acme.example", MAC, "extension acme/103", "extension globex/103"] {
        assert!(text.contains(part), "{text}");
    }
}

#[test]
fn a_restore_does_not_take_back_a_login_or_an_alias() {
    let cases = [
        (ConfigChange::remove::<Extension>("acme", "103"), put("globex", "104", &["ann"]), "login ann"),
        (
            ConfigChange::remove::<Tenant>("acme", "acme"),
            hosts("new", &["old.example"], &[]),
            "alias old.example",
        ),
    ];
    for (removal, taker, expected) in cases {
        let mut state = sharing();
        let principal = crate::Principal::Token("ops".into());
        let proposal =
            crate::Proposal { principal, ..propose(1, 100 + state.position, configure(vec![removal])) };
        run(&mut state, proposal);
        change(&mut state, vec![taker]).unwrap();
        let id = state.trash.ids_of(TenantId(1)).next().unwrap();
        let refusal = commit(&mut state, TrashAction::Restore(id).into()).unwrap_err();
        let Refusal::RestoreConflicts { first, .. } = refusal else { panic!("{refusal:?}") };
        assert!(first[0].to_string().contains(expected), "{first:?}");
    }
}

#[test]
fn only_the_phones_of_a_changed_password_are_unregistered() {
    let both = Extension { logins: with_logins("101", &["a", "b"]).logins, ..extension("101") };
    let register = |name: &str| {
        let Command::Bind { node_epoch, binding, replaces } = bind("101", 1) else { panic!("not a Bind") };
        let key = BindingKey::Contact(format!("sip:{name}"));
        Command::Bind { node_epoch, binding: NewBinding { key, login: name.into(), ..binding }, replaces }
    };
    let other_realm = Some(vec![SipLogin { realm: "other".into(), ..login("a") }, login("b")]);
    let cases = [
        (Extension { name: "Ann".into(), ..both.clone() }, vec!["", "a", "b"]),
        (Extension { logins: Some(vec![login("b")]), ..both.clone() }, vec!["", "b"]),
        (Extension { logins: other_realm, ..both.clone() }, vec!["", "b"]),
        (Extension { secret: login("").secret, ..both.clone() }, vec!["a", "b"]),
        (extension("101"), vec![""]),
    ];
    for (changed, left) in cases {
        let mut state = started().at_version(5);
        change(&mut state, vec![ConfigChange::put("acme", both.clone())]).unwrap();
        ["", "a", "b"].into_iter().for_each(|name| commit(&mut state, register(name)).unwrap());
        change(&mut state, vec![ConfigChange::put("acme", changed)]).unwrap();
        let found: Vec<&str> =
            state.registrations.bindings().values().map(|one| one.spec.login.as_str()).collect();
        assert_eq!(found, left);
        assert!(matches!(commit(&mut state, register("removed")), Err(Refusal::NoExtension(_))));
    }
}

fn completed(fields: Value, former: &Extension) -> Extension {
    let mut now = Extension { number: "101".into(), ..serde_json::from_value(fields).unwrap() };
    now.complete(Some(former), "acme.example", &FakeEnv).unwrap();
    now
}

#[test]
fn omitted_logins_and_passwords_stay_and_empty_ones_are_removed() {
    let former = Extension { logins: Some(vec![login("ann")]), ..extension("101") };
    assert_eq!(completed(json!({}), &former), former);
    assert_eq!(completed(json!({"logins": [{"username": "ann"}]}), &former), former);
    assert_eq!(completed(json!({"logins": []}), &former), extension("101"));
    assert_eq!(completed(json!({"password": ""}), &former), with_logins("101", &["ann"]));
    assert_eq!(completed(json!({"logins": [login("101")]}), &former), with_logins("101", &["101"]));
    let new = completed(json!({"logins": [{"username": "bob", "password": "hush-hush-hush"}]}), &former);
    assert_eq!(new.logins()[0].secret.md5, "bob:acme.example:hush-hush-hush");
    let moved = completed(json!({"logins": [{"username": "ann", "realm": "other"}]}), &former);
    assert_eq!(moved.check().unwrap_err().why.to_string(), "login ann: password is missing");
}

#[test]
fn validation_errors_name_the_field() {
    let odd = |login: SipLogin| Extension { logins: Some(vec![login]), ..extension("101") };
    let extensions = [
        (odd(login("a b")), "logins"),
        (odd(SipLogin { realm: "a\"b".into(), ..login("a") }), "logins"),
        (
            odd(SipLogin { secret: Digests { md5: "x".into(), sha256: String::new() }, ..login("a") }),
            "logins",
        ),
        (with_logins("101", &["a", "a"]), "logins"),
        (odd(login("101")), "password"),
    ];
    for (one, field) in extensions {
        assert_eq!(one.check().map_err(|error| error.field), Err(field));
    }
    for (field, value) in [
        ("domain_aliases", json!(["old.example:5060"])),
        ("domain_aliases", json!(["acme.example"])),
        ("shared_hosts", json!(["a.example", "A.example"])),
        ("old_provisioning", json!({"username": "phones", "password": "x"})),
    ] {
        let fields = json!({"name": "acme", "domain": "acme.example", field: value});
        let mut one: Tenant = serde_json::from_value(fields).unwrap();
        one.complete(None, "", &FakeEnv).unwrap();
        assert_eq!(one.check().map_err(|error| error.field), Err(field));
    }
}
