use super::*;
use crate::config::{ConfigChange, Extension, Resource, Secret};
use crate::fixture::*;
use crate::tables::State;

const ACME: TenantId = TenantId(1);

struct Cluster {
    state: State,
    seq: u64,
}

impl Cluster {
    fn new() -> Cluster {
        let mut cluster = Cluster { state: started(), seq: 100 };
        cluster.state.common.apply_version = 4;
        let service =
            PushService { name: "web".into(), private_key: Secret("key".into()), ..Default::default() };
        cluster.run(configure(vec![ConfigChange::put("", service)])).unwrap();
        cluster
    }

    fn run(&mut self, command: Command) -> Outcome {
        self.seq += 1;
        run(&mut self.state, propose(1, self.seq, command)).outcomes.remove(0)
    }

    /// Commits both commands of a REGISTER of extension 101.
    fn register(&mut self, contact: &str, token: &str) {
        let Command::Bind { node_epoch, binding, replaces } = bind("101", 1) else { panic!("not a Bind") };
        let binding = NewBinding { key: BindingKey::Contact(contact.into()), ..binding };
        self.run(PushAction::Register(Box::new(binding.clone()), address(token)).into()).unwrap();
        self.run(Command::Bind { node_epoch, binding, replaces }).unwrap();
    }

    fn tokens(&self) -> Vec<&str> {
        self.state
            .push
            .push_bindings_of(&self.state.common, ACME, "101")
            .map(|one| one.address.token.as_str())
            .collect()
    }
}

fn address(token: &str) -> PushAddress {
    PushAddress { service: "web".into(), token: token.into(), keys: String::new() }
}

#[test]
fn a_push_binding_outlives_its_binding_until_it_expires_itself() {
    let mut cluster = Cluster::new();
    cluster.register("sip:a", "one");
    cluster
        .state
        .registrations
        .take_binding(&(ACME, "101".into(), BindingKey::Contact("sip:a".into())))
        .unwrap();
    assert_eq!(cluster.tokens(), ["one"]);
    assert!(
        cluster
            .state
            .push
            .reachable_since(&cluster.state.common, &cluster.state.registrations, ACME, "101")
            .is_some()
    );
    cluster.state.common.time = cluster.state.time.plus_ms(PUSH_BINDING_MS);
    assert_eq!(
        cluster.state.push.reachable_since(&cluster.state.common, &cluster.state.registrations, ACME, "101"),
        None
    );
}

#[test]
fn a_token_with_a_new_contact_replaces_its_former_bindings() {
    let mut cluster = Cluster::new();
    cluster.register("sip:a", "one");
    cluster.register("sip:b", "one");
    let keys: Vec<_> =
        cluster.state.registrations.bindings_of(ACME, "101").map(|one| one.spec.key.clone()).collect();
    assert_eq!((cluster.tokens(), keys), (vec!["one"], vec![BindingKey::Contact("sip:b".into())]));
}

#[test]
fn the_oldest_push_binding_makes_room_for_a_new_one() {
    let mut cluster = Cluster::new();
    (0..=PUSH_BINDINGS_PER_EXTENSION_MAX).for_each(|n| cluster.register(&format!("sip:{n}"), &n.to_string()));
    assert_eq!(cluster.tokens().len(), PUSH_BINDINGS_PER_EXTENSION_MAX);
    assert!(!cluster.tokens().contains(&"0"));
}

#[test]
fn a_dead_token_a_new_password_and_a_removed_service_each_remove_push_bindings() {
    let mut cluster = Cluster::new();
    cluster.register("sip:a", "one");
    cluster.register("sip:b", "two");
    cluster.run(PushAction::Forget(ACME, "101".into(), address("one")).into()).unwrap();
    assert_eq!(cluster.tokens(), ["two"]);
    let mut changed: Extension = extension("101");
    changed.secret.md5 = "f".repeat(32);
    cluster.run(configure(vec![ConfigChange::put("acme", changed)])).unwrap();
    assert!(cluster.tokens().is_empty());
    cluster.register("sip:c", "three");
    let remove = ConfigChange::Remove { tenant: String::new(), kind: Kind::PushService, key: "web".into() };
    cluster.run(configure(vec![remove])).unwrap();
    assert!(cluster.tokens().is_empty());
}

#[test]
fn a_user_who_loses_the_extension_or_is_removed_gets_no_more_notifications() {
    let ann = User { email: "ann@acme.example".into(), extension: Some("101".into()), ..User::default() };
    let moved = ConfigChange::put("acme", User { extension: None, ..ann.clone() });
    for change in [moved, ConfigChange::remove::<User>("acme", ann.email.clone())] {
        let mut cluster = Cluster::new();
        cluster.run(configure(vec![ConfigChange::put("acme", ann.clone())])).unwrap();
        cluster.register("sip:a", "one");
        cluster.run(configure(vec![change])).unwrap();
        assert!(cluster.tokens().is_empty());
    }
}

#[test]
fn each_kind_of_service_names_its_missing_field() {
    for (fields, missing) in [
        (r#""kind":"apns""#, "app"),
        (r#""kind":"apns","app":"a.b","team_id":"T""#, "key_id"),
        (r#""kind":"fcm","app":"a/../b""#, "app"),
        (r#""kind":"fcm","app":"p""#, "email"),
        (r#""kind":"fcm","app":"p","email":"a@b""#, "private_key"),
        (r#""wait":"1s""#, "wait"),
    ] {
        let service: PushService = serde_json::from_str(&format!(r#"{{"name":"a",{fields}}}"#)).unwrap();
        assert_eq!(service.check().map_err(|unfit| unfit.field), Err(missing), "{fields}");
    }
}

#[test]
fn from_version_5_a_sleeping_phone_keeps_its_place_in_the_limit_of_registrations() {
    for version in [4, 5] {
        let mut cluster = Cluster::new();
        cluster.state.common.apply_version = version;
        cluster.run(configure(vec![limited("acme", None, Some(1))])).unwrap();
        // It wakes up with the same Contact, and then with a new one.
        for contact in ["sip:a", "sip:a", "sip:b"] {
            cluster.register(contact, "one");
            let row = (ACME, "101".into(), BindingKey::Contact(contact.into()));
            cluster.state.registrations.take_binding(&row).unwrap();
        }
        let Command::Bind { binding, .. } = bind("102", 1) else { panic!("not a Bind") };
        let commands = [PushAction::Register(Box::new(binding), address("two")).into(), bind("102", 1)];
        assert_eq!(commands.map(|command| cluster.run(command).is_ok()), [version == 4; 2]);
    }
}
