//! Tenant isolation: two tenants with the same extension numbers share nodes, but no calls, credentials or listings.

use crate::support::demo::{Account, Demo};
use crate::support::phone::{Call, Phone};
use crate::support::{SOON, eventually};
use serde_json::Value;
use std::sync::LazyLock;
use std::time::Duration;
use tandem_test_phones::message::Message;

static DEMO: LazyLock<Demo> = LazyLock::new(Demo::start);

#[test]
fn an_extension_number_rings_only_in_the_callers_tenant() {
    let caller = DEMO.account();
    let (ours, theirs) = DEMO.same_number_accounts();
    let mut caller = Phone::registered(&DEMO, &caller, 1);
    let mut acme = Phone::registered(&DEMO, &ours, 2);
    let mut globex = Phone::registered(&DEMO, &theirs, 2);
    DEMO.await_registrations(1, &ours, 1);
    DEMO.await_registrations(1, &theirs, 1);

    let mut out = caller.call(&ours.number);
    let mut inc = acme.incoming();
    assert!(!globex.receives("INVITE", Duration::from_millis(500)), "the other tenant's phone rang");
    acme.answer(&mut inc, 200, "OK");
    caller.expect(&mut out, 200);
    caller.hang_up(&mut out);
    acme.await_bye(&inc);
    assert_eq!(DEMO.cdr(&caller.account, &ours.number)["tenant"], "acme");
    assert!(DEMO.cdrs(1, &theirs, &ours.number).is_empty());
}

#[test]
fn a_phone_cannot_call_extensions_in_another_tenants_domain() {
    let (ours, theirs) = DEMO.same_number_accounts();
    let mut acme = Phone::registered(&DEMO, &ours, 1);
    let mut globex = Phone::registered(&DEMO, &theirs, 2);
    DEMO.await_registrations(1, &theirs, 1);
    let mut out = acme.call_uri(&format!("sip:{}@{}", theirs.number, theirs.domain));
    let refusal = acme.await_response(&mut out, 200);
    assert!(refusal.status().is_some_and(|status| status >= 400), "{}", refusal.start);
    assert!(!globex.receives("INVITE", Duration::from_millis(500)), "the other tenant's phone rang");
}

/// Gives each of the two accounts a DID.
fn give_numbers(demo: &Demo, ours: &Account, theirs: &Account) {
    let numbers = [(ours, OURS), (theirs, THEIRS)].map(|(account, number)| {
        let to = serde_json::json!({"extension": account.number});
        serde_json::json!({"name": account.tenant, "numbers": [{"number": number, "to": to}]})
    });
    let body = serde_json::json!({ "tenants": numbers });
    let (code, text) = demo.request(1, "POST", "/v1/config", &body.to_string()).expect("the node answers");
    assert_eq!(code, 200, "{text}");
}

const OURS: &str = "+442075866661";
const THEIRS: &str = "+493012345678";

#[test]
fn a_phone_of_another_tenant_rings_once_when_the_node_of_both_calls_dies() {
    let demo = Demo::start();
    let (ours, theirs) = demo.same_number_accounts();
    give_numbers(&demo, &ours, &theirs);
    let (mut acme, mut globex) = (Phone::registered(&demo, &ours, 1), Phone::registered(&demo, &theirs, 2));
    demo.await_registrations(1, &theirs, 1);
    let mut out = acme.call(THEIRS);
    let before = globex.ring_incoming();
    eventually(SOON, "both calls are committed", || (demo.items(3, "/v1/calls").len() == 2).then_some(()));
    demo.kill(1);
    acme.set_server(demo.sip(2));
    let mut inc = globex.ring_incoming();
    globex.send_487(&before);
    globex.answer(&mut inc, 200, "OK");
    acme.expect(&mut out, 200);
    assert!(!globex.receives("INVITE", Duration::from_secs(2)), "the phone rang a second time");
    acme.hang_up(&mut out);
    globex.await_bye(&inc);
}

/// Sends a re-INVITE and returns it as the other phone receives it. Retries after 491, which occurs while the two
/// on-net calls are still negotiating with each other.
fn reinvite_through(
    one: &mut Phone,
    call: &mut Call,
    other: &mut Phone,
    to: &Call,
    direction: &str,
) -> Message {
    let answering = if direction == "sendonly" { "recvonly" } else { "sendrecv" };
    eventually(SOON, "the re-INVITE is passed on", || {
        let sdp = one.sdp(direction);
        one.send_reinvite(call, &sdp);
        let Some(invite) = other.next(Duration::from_secs(3), |m| m.method() == Some("INVITE")) else {
            assert_eq!(one.await_response(call, 200).status(), Some(491));
            return None;
        };
        let mut again = Call { leg: to.leg.clone(), invite };
        let sdp = other.sdp(answering);
        other.answer_with(&mut again, &sdp);
        one.expect(call, 200);
        Some(again.invite)
    })
}

#[test]
fn a_held_on_net_call_is_resumed_after_a_takeover() {
    let demo = Demo::start();
    let (ours, theirs) = demo.same_number_accounts();
    give_numbers(&demo, &ours, &theirs);
    let (mut acme, mut globex) = (Phone::registered(&demo, &ours, 1), Phone::registered(&demo, &theirs, 2));
    demo.await_registrations(1, &theirs, 1);
    let mut out = acme.call(THEIRS);
    let mut inc = globex.ring_incoming();
    globex.answer(&mut inc, 200, "OK");
    acme.expect(&mut out, 200);
    globex.await_ack(&inc);
    let held = reinvite_through(&mut globex, &mut inc, &mut acme, &out, "sendonly");
    assert!(held.body.contains("a=sendonly"), "{}", held.body);

    demo.kill(1);
    acme.set_server(demo.sip(2));
    for (phone, call, direction) in [(&mut acme, &mut out, "recvonly"), (&mut globex, &mut inc, "sendonly")] {
        let mut again = phone.incoming();
        again.leg = call.leg.clone();
        let sdp = phone.sdp(direction);
        phone.answer_with(&mut again, &sdp);
        phone.await_ack(&again);
        call.leg.refresh(&again.invite);
    }
    let resumed = reinvite_through(&mut globex, &mut inc, &mut acme, &out, "sendrecv");
    assert!(resumed.body.contains("a=sendrecv"), "{}", resumed.body);
    acme.hang_up(&mut out);
    globex.await_bye(&inc);
}

#[test]
fn an_on_net_call_to_a_did_rings_the_other_tenant_and_both_get_a_cdr() {
    let (ours, theirs) = DEMO.same_number_accounts();
    give_numbers(&DEMO, &ours, &theirs);
    let mut acme = Phone::registered(&DEMO, &ours, 1);
    let mut globex = Phone::registered(&DEMO, &theirs, 2);
    DEMO.await_registrations(1, &theirs, 1);

    let mut out = acme.call(THEIRS);
    let mut inc = globex.ring_incoming();
    let shown = inc.invite.get("From").unwrap_or_default().to_owned();
    assert!(shown.contains(OURS) && !shown.contains(&format!("sip:{}@", ours.number)), "{shown}");
    globex.answer(&mut inc, 200, "OK");
    acme.expect(&mut out, 200);
    acme.hang_up(&mut out);
    globex.await_bye(&inc);
    DEMO.await_no_calls(&ours);
    let cdr = DEMO.cdr(&ours, THEIRS);
    assert_eq!((&cdr["direction"], &cdr["status"]), (&"outbound".into(), &"answered".into()), "{cdr}");
    let is_theirs = |cdr: &Value| cdr["tenant"] == "globex" && cdr["from"] == OURS;
    let cdrs =
        eventually(SOON, "the other tenant's CDR", || DEMO.items(1, "/v1/cdrs").into_iter().find(is_theirs));
    assert_eq!(
        (&cdrs["direction"], &cdrs["to"]),
        (&"inbound".into(), &theirs.number.clone().into()),
        "{cdrs}"
    );
}

#[test]
fn a_password_of_one_tenant_is_rejected_in_another() {
    let (ours, theirs) = DEMO.same_number_accounts();
    let mut mixed = theirs.clone();
    mixed.password = ours.password;
    let mut phone = Phone::new(&DEMO, &mixed, 1);
    let response = phone.register_as(&phone.contact(), 600);
    assert!(matches!(response.status(), Some(401 | 403)), "{}", response.start);
}

#[test]
fn a_tenants_listings_show_no_other_tenant() {
    let (ours, theirs) = DEMO.same_number_accounts();
    let _acme = Phone::registered(&DEMO, &ours, 1);
    DEMO.await_registrations(3, &ours, 1);
    DEMO.await_registrations(3, &theirs, 0);
    let all = DEMO.items(3, "/v1/tenants/globex/registrations");
    assert!(all.iter().all(|one: &Value| one["tenant"] == "globex"), "{all:?}");
}

#[test]
fn apply_keeps_omitted_resources_and_prune_removes_them_once_their_calls_end() {
    let (_, caller) = DEMO.same_number_accounts();
    let (_, callee) = DEMO.same_number_accounts();
    let mut file = DEMO.json(1, &["export"]);
    for tenant in file["tenants"].as_array_mut().expect("tenants") {
        let ours = tenant["name"] == callee.tenant.as_str();
        let extensions = tenant["extensions"].as_array_mut().expect("extensions");
        extensions.retain(|one| !ours || one["number"] != callee.number.as_str());
    }
    let path = DEMO.dir.join("without-one.yaml");
    std::fs::write(&path, file.to_string()).expect("a file");
    let apply = |more: &[&str]| DEMO.cli(2, &[&["apply", "-f", &path.to_string_lossy()], more].concat());
    let gone = format!("- extension globex/{}", callee.number);

    let (mut a, mut b) = (Phone::registered(&DEMO, &caller, 1), Phone::registered(&DEMO, &callee, 2));
    DEMO.await_registrations(1, &callee, 1);
    let mut out = a.call(&callee.number);
    let mut inc = b.incoming();
    b.answer(&mut inc, 200, "OK");
    a.expect(&mut out, 200);
    assert_eq!(apply(&[]), (0, "nothing to change\n".to_owned(), String::new()));
    assert!(apply(&["--prune", "--dry-run"]).1.starts_with(&gone));
    let (code, _, error) = apply(&["--prune"]);
    assert!(code == 1 && error.contains("cannot delete resources that have active calls"), "{error}");

    a.hang_up(&mut out);
    b.await_bye(&inc);
    DEMO.await_no_calls(&caller);
    let (code, stdout, first) = apply(&["--prune"]);
    let changes: Vec<&str> = stdout.lines().filter(|line| !line.starts_with("warning: ")).collect();
    assert_eq!((code, changes), (0, vec![gone.as_str(), "1 changed"]));
    assert!(first.contains(&gone[2..]), "{first}");
    DEMO.await_registrations(3, &callee, 0);
}
