//! Tests the logins, domain aliases and shared hosts that phones keep from another system.

use std::collections::BTreeSet;

use tandem_state::config::{Digests, Extension, SipLogin};

use super::*;

const OLD: &str = "old.example";
const SHARED: &str = "198.51.100.7";

/// An extension whose logins have the realm, an MD5 digest alone, and the password `old`.
fn moved(number: &str, realm: &str, names: &[&str]) -> Extension {
    let login = |name: &&str| {
        let secret = Digests { md5: ha1_md5(name, realm, "old"), sha256: String::new() };
        SipLogin { username: (*name).to_owned(), realm: realm.to_owned(), secret, ..SipLogin::default() }
    };
    Extension {
        number: number.into(),
        logins: Some(names.iter().map(login).collect()),
        ..Extension::default()
    }
}

fn change(harness: &mut Harness, changes: Vec<ConfigChange>) {
    apply(&mut harness.state, 2_000, Command::Configure { changes });
}

/// Both tenants share a host, and have the extension 103 with logins only. acme keeps 101 and 102, and has an alias.
fn migrated() -> Harness {
    let mut harness = Harness::with_a_carrier();
    harness.state.common.apply_version = 5;
    let sharing = |id: u32| Tenant {
        shared_hosts: Some(vec![SHARED.into()]),
        ..harness.state.tenant(TenantId(id)).unwrap().clone()
    };
    let changes = vec![
        ConfigChange::remove::<Extension>("globex", "101"),
        ConfigChange::remove::<Extension>("globex", "102"),
        ConfigChange::tenant(Tenant { domain_aliases: Some(vec![OLD.into()]), ..sharing(1) }),
        ConfigChange::tenant(sharing(2)),
        ConfigChange::put("acme", moved("103", "asterisk", &["ann", "103-2"])),
        ConfigChange::put("globex", moved("103", "3CXPhoneSystem", &["bob"])),
    ];
    change(&mut harness, changes);
    harness
}

/// A phone with an address of record, a login and a password.
#[derive(Clone, Copy)]
struct Phone<'a>(&'a str, &'a str, &'a str);

impl Phone<'_> {
    fn request(self, method: &str, target: &str, more: &str) -> Message {
        let (Phone(record, login, _), n) = (self, next_branch() + 1);
        let to = if method == "REGISTER" { record } else { target };
        let text = format!(
            "{method} sip:{target} SIP/2.0\r\nVia: SIP/2.0/UDP 192.0.2.1;branch=z9hG4bK{n}\r\n\
             From: <sip:{record}>;tag=a\r\nTo: <sip:{to}>\r\nCall-ID: c{login}\r\nCSeq: {n} {method}\r\n\
             {more}Contact: <sip:{login}-phone@192.0.2.1>\r\nContent-Length: 0\r\n\r\n"
        );
        Message::parse(text.into()).unwrap()
    }

    /// Answers up to two challenges, and keeps the first answer as PJSIP does. Returns the realms and the outputs.
    fn sends(
        self,
        harness: &mut Harness,
        method: &str,
        target: &str,
        more: &str,
    ) -> (Vec<String>, Vec<Output>) {
        let (mut more, mut realms) = (more.to_owned(), Vec::new());
        loop {
            let outputs = harness.receive(self.request(method, target, &more));
            let Some(offered) = challenges_in(&outputs).pop().filter(|_| realms.len() < 2) else {
                return (realms, outputs);
            };
            assert_eq!(offered.contains("stale=true"), !realms.is_empty());
            let realm = offered.split('"').nth(1).unwrap().to_owned();
            harness.uses += 1;
            let ha1 = ha1_md5(self.1, &realm, self.2);
            let client = ClientCredentials { username: self.1, ha1: &ha1, cnonce: "c", nc: harness.uses };
            let answer = ServerChallenge::parse(&offered).unwrap().authorization(
                client,
                method,
                &format!("sip:{target}"),
            );
            more.push_str(&format!("Authorization: {answer}\r\n"));
            realms.push(realm);
        }
    }

    /// Registers, and returns the realms of the challenges and the binding's tenant, extension and login.
    fn registers(self, harness: &mut Harness) -> (Vec<String>, String) {
        let (realms, mut outputs) = self.sends(harness, "REGISTER", self.0.split_once('@').unwrap().1, "");
        let refusal = format!("{:?}", status(&outputs));
        let Some(Output::QueueTask(mut task)) = outputs.pop() else { return (realms, refusal) };
        task.handle_input(&harness.node.context(&harness.state, 2_000), task::Input::Start);
        let Some(task::Output::Propose(command)) = task.poll_output() else { panic!("expected a proposal") };
        let Command::Bind { binding, .. } = &*command else { panic!("expected a Bind") };
        let bound = format!("{}/{} {}", binding.tenant.0, binding.number, binding.login);
        apply(&mut harness.state, 2_000, *command);
        (realms, bound)
    }
}

fn challenges_in(outputs: &[Output]) -> Vec<String> {
    match outputs {
        [Output::Answer(_, answer)] if answer.status == 401 => {
            answer.headers.iter().map(|(_, value)| value.clone()).collect()
        }
        _ => Vec::new(),
    }
}

/// The algorithm and realm of each challenge to a first REGISTER.
fn offer_to(harness: &mut Harness, user: &str, host: &str) -> Vec<String> {
    let offered = challenges_in(&harness.receive(register(user, host, 1, &[])));
    offered.iter().map(|one| one.split(", nonce").next().unwrap().to_owned()).collect()
}

#[test]
fn a_phone_registers_with_its_old_login_at_each_host() {
    let cases: [(Phone<'_>, &[&str], &str); 9] = [
        (Phone("ann@acme.example", "ann", "old"), &["asterisk"], "1/103 ann"),
        (Phone("103@OLD.example", "ann", "old"), &["asterisk"], "1/103 ann"),
        (Phone("103-2@old.example", "103-2", "old"), &["asterisk"], "1/103 103-2"),
        (Phone("101@old.example", "101", "pw-acme-101"), &["acme.example"], "1/101 "),
        (Phone("bob@198.51.100.7", "bob", "old"), &["3CXPhoneSystem"], "2/103 bob"),
        (Phone("103@198.51.100.7", "ann", "old"), &["asterisk"], "1/103 ann"),
        (Phone("103@198.51.100.7", "bob", "old"), &["asterisk", "3CXPhoneSystem"], "2/103 bob"),
        (Phone("ann@old.example", "ann", "wrong"), &["asterisk"], "Some(403)"),
        (Phone("101@old.example", "ann", "old"), &["acme.example", "asterisk"], "Some(403)"),
    ];
    for (phone, realms, bound) in cases {
        let found = phone.registers(&mut migrated());
        assert_eq!(found.0, realms, "{}", phone.0);
        assert_eq!(found.1, bound, "{}", phone.0);
    }
    for foreign in [Phone("bob@old.example", "bob", "old"), Phone("103@acme.example", "103", "")] {
        assert_eq!(foreign.registers(&mut migrated()).1, "Some(403)");
    }
}

#[test]
fn a_registered_phone_gets_its_own_realm_at_once_and_calls_as_its_extension() {
    let (mut harness, bob) = (migrated(), Phone("103@198.51.100.7", "bob", "old"));
    change(&mut harness, vec![ConfigChange::put("globex", moved("104", "3CXPhoneSystem", &["eve"]))]);
    bob.registers(&mut harness);
    Phone("eve@198.51.100.7", "eve", "old").registers(&mut harness);
    let (realms, outputs) = bob.sends(&mut harness, "INVITE", "104@198.51.100.7", "");
    let [Output::Begin(call)] = &outputs[..] else { panic!("{outputs:?}") };
    assert_eq!(realms, ["3CXPhoneSystem"]);
    assert_eq!((call.user.tenant, call.user.party.number.as_str()), (TenantId(2), "103"));
    let unsigned = bob.request("INVITE", "104@198.51.100.7", "");
    let sender = crate::routing::pbx::registered_sender(&harness.state, &flow(0), &unsigned);
    assert_eq!(
        sender,
        Some((TenantId(2), "103".to_owned())),
        "a PBX behind the same NAT does not get the call"
    );
    let is_own = |host| crate::routing::is_tenant_host(&harness.state, TenantId(2), host);
    assert_eq!([SHARED, OLD].map(is_own), [true, false], "also for the target of a transfer");
}

#[test]
fn another_tenants_login_does_not_give_a_phone_the_wrong_realm_at_a_known_site() {
    let mut harness = migrated();
    let changes = vec![
        ConfigChange::put("acme", moved("105", "asterisk", &["104"])),
        ConfigChange::put("globex", moved("104", "3CXPhoneSystem", &["eve"])),
    ];
    change(&mut harness, changes);
    Phone("bob@198.51.100.7", "bob", "old").registers(&mut harness);
    let (realms, bound) = Phone("104@198.51.100.7", "eve", "old").registers(&mut harness);
    assert_eq!(realms, ["3CXPhoneSystem"]);
    assert_eq!(bound, "2/104 eve");
}

#[test]
fn a_login_subscribes_sends_messages_and_makes_an_emergency_call_without_a_quorum() {
    let (mut harness, ann) = (migrated(), Phone("ann@old.example", "ann", "old"));
    for event in ["message-summary", "presence"] {
        let (_, outputs) =
            ann.sends(&mut harness, "SUBSCRIBE", "ann@old.example", &format!("Event: {event}\r\n"));
        assert!(matches!(outputs[..], [Output::QueueTask(_)]), "{outputs:?}");
    }
    // Without a body, neither request has anything to store.
    for (method, more) in [("MESSAGE", ""), ("PUBLISH", "Event: vq-rtcpxr\r\n")] {
        assert_eq!(
            status(&ann.sends(&mut harness, method, "101@old.example", more).1),
            Some(200),
            "{method}"
        );
    }
    harness.node.has_quorum = false;
    let withheld = Phone("anonymous@anonymous.invalid", "ann", "old");
    assert_eq!(status(&withheld.sends(&mut harness, "INVITE", "102@198.51.100.7", "").1), Some(503));
    let (_, outputs) = withheld.sends(&mut harness, "INVITE", "999@198.51.100.7", "");
    assert!(matches!(outputs[..], [Output::Begin(_)]), "{outputs:?}");
}

#[test]
fn an_unknown_name_always_gets_the_same_challenge_as_some_real_one() {
    let mut harness = migrated();
    let md5_only = offer_to(&mut harness, "ann", OLD);
    assert_eq!(md5_only, ["Digest algorithm=MD5, realm=\"asterisk\""]);
    let real = BTreeSet::from([md5_only, offer_to(&mut harness, "101", OLD)]);
    let mut decoys = || -> Vec<Vec<String>> {
        (0..40).map(|n| offer_to(&mut harness, &format!("nobody{n}"), OLD)).collect()
    };
    let first = decoys();
    assert_eq!(first, decoys());
    assert_eq!(BTreeSet::from_iter(first), real);
}

#[test]
fn wrong_passwords_for_one_login_throttle_the_extension_at_every_host() {
    let mut harness = migrated();
    for _ in 0..5 {
        assert_eq!(Phone("ann@old.example", "ann", "wrong").registers(&mut harness).1, "Some(403)");
    }
    let (_, outputs) =
        Phone("103-2@198.51.100.7", "103-2", "wrong").sends(&mut harness, "REGISTER", SHARED, "");
    assert!(matches!(outputs[..], [Output::Drop(_)]), "{outputs:?}");
}
