//! Attended and semi-attended transfers towards each kind of target, with what phones, BLF and the API then show.

use std::time::Duration;

use serde_json::{Value, json};
use tandem_test_phones::message::{Message, tag_of};

use crate::support::demo::Demo;
use crate::support::phone::{Call, Phone};
use crate::support::{SOON, eventually};

/// Three desk phones at different nodes. Ben has answered Ann's call.
struct Office {
    demo: Demo,
    ann: Phone,
    ben: Phone,
    carla: Phone,
    /// The call as Ann and as Ben see it.
    calls: (Call, Call),
}

impl Office {
    /// `tenant` has further settings of the tenant.
    fn open(mut tenant: Value) -> Office {
        let demo = Demo::start();
        let [mut ann, mut ben, carla] = [1, 2, 3].map(|node| {
            let mut phone = Phone::registered(&demo, &demo.account(), node);
            phone.invite_headers.push(("Allow", "INVITE, ACK, BYE, CANCEL, REFER, NOTIFY, UPDATE".into()));
            phone
        });
        tenant["name"] = json!("acme");
        demo.apply(&json!({"tenants": [tenant]}));
        let mut out = ann.call(&ben.account.number);
        let mut inc = ben.incoming();
        ben.answer(&mut inc, 200, "OK");
        ann.expect(&mut out, 200);
        ben.await_ack(&inc);
        Office { demo, ann, ben, carla, calls: (out, inc) }
    }

    /// Ben calls a number, which responds with this status, and then transfers Ann to that call.
    fn consult_and_transfer(
        &mut self,
        number: &str,
        status: u16,
        meanwhile: impl FnOnce(&mut Phone),
    ) -> Call {
        let mut consultation = self.ben.call(number);
        meanwhile(&mut self.carla);
        let response = self.ben.await_response(&mut consultation, status);
        assert_eq!(response.status(), Some(status), "{}", Phone::history());
        self.transfer_to(&consultation, &response);
        consultation
    }

    /// Ben transfers Ann to the call that got this response.
    fn transfer_to(&mut self, consultation: &Call, response: &Message) {
        let theirs = tag_of(response.get("To").expect("a To header")).expect("the switch's tag");
        let tags = format!("to-tag%3D{theirs}%3Bfrom-tag%3D{}", consultation.leg.tag());
        let call_id = consultation.leg.call_id.replace('@', "%40");
        // Like most phones, Ben names the consultation call's Contact, not the number.
        let to = format!("<sip:{theirs}@{}?Replaces={call_id}%3B{tags}>", self.ben.account.domain);
        self.ben.refer(&mut self.calls.1, &to);
    }

    /// Ben is told that the transfer succeeded, and gets this many BYEs.
    fn await_release(&mut self, byes: usize) {
        self.ben.await_refer_notify("SIP/2.0 200 ");
        for _ in 0..byes {
            let bye = self.ben.await_request("BYE");
            self.ben.reply(&bye, 200, "OK");
        }
    }

    /// Waits until every active call lists Ann and this number.
    fn await_listed(&self, to: &str) {
        eventually(SOON, "the present parties", || {
            let calls = self.demo.items(3, "/v1/tenants/acme/calls");
            let is_right = |call: &Value| call["from"] == self.ann.account.number && call["to"] == to;
            (!calls.is_empty() && calls.iter().all(is_right)).then_some(())
        });
    }

    /// Waits for the end of all calls, and checks that their CDRs are one call of Ann's in the history.
    fn assert_one_interaction(&self, answered_by: &Phone) {
        eventually(SOON, "the end of all calls", || {
            self.demo.items(1, "/v1/tenants/acme/calls").is_empty().then_some(())
        });
        let cdrs = self.demo.items(1, "/v1/cdrs");
        assert!(cdrs.iter().any(|cdr| cdr["call"] != cdrs[0]["call"]), "{cdrs:#?}");
        assert!(cdrs.iter().all(|cdr| cdr["interaction"] == cdrs[0]["interaction"]), "{cdrs:#?}");
        let history = self.demo.items(1, "/v1/tenants/acme/interactions");
        let parties = |call: &Value| json!([call["from"], call["dialled"], call["answered_by"]]);
        let expected = [&self.ann, &self.ben, answered_by].map(|phone| &phone.account.number);
        assert_eq!(history.iter().map(parties).collect::<Value>(), json!([expected]), "{cdrs:#?}");
    }
}

/// Waits for the UPDATE that tells a phone that it is connected to this number.
#[track_caller]
fn await_connected_line(phone: &mut Phone, number: &str) {
    let update = phone.await_request("UPDATE");
    phone.reply(&update, 200, "OK");
    let identity = update.get("P-Asserted-Identity").unwrap_or_default();
    assert!(identity.contains(&format!("<sip:{number}@")), "{}", Phone::history());
}

#[test]
fn a_semi_attended_transfer_connects_the_caller_when_the_ringing_phone_answers() {
    let mut office = Office::open(json!({}));
    let (number, mut ring) = (office.carla.account.number.clone(), None);
    let mut consultation =
        office.consult_and_transfer(&number, 180, |carla| ring = Some(carla.ring_incoming()));
    office.ben.expect(&mut consultation, 487);
    let mut ring = ring.expect("Carla's call");
    assert!(!office.carla.receives("CANCEL", Duration::from_millis(200)), "the phone keeps ringing");
    office.carla.answer(&mut ring, 200, "OK");
    office.await_release(1);
    await_connected_line(&mut office.carla, &office.ann.account.number);
    await_connected_line(&mut office.ann, &office.carla.account.number);
    office.await_listed(&office.carla.account.number);
    office.ann.hang_up(&mut office.calls.0);
    office.carla.await_bye(&ring);
    office.assert_one_interaction(&office.carla);
}

#[test]
fn a_semi_attended_transfer_joins_a_consultation_whose_node_lags_behind_the_log() {
    let mut office = Office::open(json!({}));
    office.carla = Phone::registered(&office.demo, &office.demo.account(), 2);
    eventually(SOON, "n3 leads", || {
        let _ = office.demo.request(3, "POST", "/v1/cluster/nodes/n3/lead", "");
        office.demo.leader(3).filter(|leader| *leader == 3)
    });
    assert_eq!(office.demo.fault(2, "delay n3 150"), "done");
    let number = office.carla.account.number.clone();
    let mut consultation = office.consult_and_transfer(&number, 180, |carla| drop(carla.ring_incoming()));
    office.ben.expect(&mut consultation, 487);
    assert!(!office.carla.receives("CANCEL", Duration::from_millis(200)), "the phone keeps ringing");
}

#[test]
fn a_phone_that_ignores_replaces_is_joined_by_a_link() {
    let mut office = Office::open(json!({}));
    let (number, mut consulted) = (office.carla.account.number.clone(), None);
    office.consult_and_transfer(&number, 200, |carla| {
        let call = consulted.insert(carla.incoming());
        carla.answer(call, 200, "OK");
    });
    let second = office.carla.ring_incoming();
    office.carla.await_cancel(&second);
    office.await_release(2);
    await_connected_line(&mut office.carla, &office.ann.account.number);
    office.await_listed(&number);
    eventually(SOON, "Carla's own leg in the one listed call", || {
        let calls = office.demo.items(3, "/v1/calls");
        let [call] = calls.as_slice() else { return None };
        let [leg] = call["linked_legs"].as_array()?.as_slice() else { return None };
        (leg["party"] == number && leg["connected"] == true && leg["call"] != call["id"]).then_some(())
    });
    office.ann.hang_up(&mut office.calls.0);
    office.carla.await_bye(&consulted.expect("Carla's call"));
    office.assert_one_interaction(&office.carla);
}

#[test]
fn an_attended_transfer_brings_the_caller_into_a_conference_without_its_pin() {
    let mut office = Office::open(json!({"rooms": [{"name": "board", "pin": "4711"}],
            "numbers": [{"number": "800", "to": {"room": "board"}}]}));
    let members = |demo: &Demo| {
        let (_, body) = demo.get(1, "/v1/tenants/acme/rooms/board").expect("the node answers");
        serde_json::from_str::<Value>(&body).expect("JSON")["present"].as_array().cloned().unwrap_or_default()
    };
    let mut consultation = office.ben.call("800");
    let response = office.ben.expect(&mut consultation, 200);
    "4711#".chars().for_each(|key| office.ben.send_dtmf(&mut consultation, key));
    eventually(SOON, "Ben in the conference", || (members(&office.demo).len() == 1).then_some(()));
    office.transfer_to(&consultation, &response);
    office.await_release(2);
    let ann = office.ann.account.number.clone();
    eventually(SOON, "Ann alone in the conference", || {
        matches!(&members(&office.demo)[..], [only] if only.to_string().contains(&format!("\"{ann}\"")))
            .then_some(())
    });
}

#[test]
fn an_attended_transfer_sends_the_caller_to_voicemail() {
    let mut office = Office::open(json!({}));
    let code = format!("*99{}", office.carla.account.number);
    office.consult_and_transfer(&code, 200, |_| {});
    office.await_release(2);
    await_connected_line(&mut office.ann, &code);
    office.await_listed(&code);
    assert!(!office.carla.receives("INVITE", Duration::from_millis(200)));
    office.ann.hang_up(&mut office.calls.0);
    office.assert_one_interaction(&office.ben);
}

#[test]
fn an_attended_transfer_parks_the_caller_and_blf_follows() {
    const IDLE: &str = "<state>terminated</state>";
    let mut office = Office::open(json!({}));
    let mut watcher = Phone::registered(&office.demo, &office.demo.account(), 1);
    watcher.subscribe(&office.ben.account.number, "dialog");
    watcher.await_notify("<state>confirmed</state>");
    office.carla.subscribe("*51", "dialog");
    assert!(office.carla.await_notify(IDLE).body.contains("version=\"0\""));
    office.consult_and_transfer("*51", 200, |_| {});
    office.await_release(2);
    watcher.await_notify(IDLE);
    let occupied = office.carla.await_notify("<state>confirmed</state>").body;
    let ann = format!("sip:{}@", office.ann.account.number);
    assert!(occupied.contains("version=\"1\"") && occupied.contains(&ann), "{occupied}");
    let mut retrieval = office.carla.call("*51");
    let answer = office.carla.expect(&mut retrieval, 200);
    assert!(answer.get("P-Asserted-Identity").is_some_and(|identity| identity.contains(&ann)), "{answer:?}");
    office.carla.await_notify(IDLE);
}

#[test]
fn a_blf_key_picks_up_a_transferred_call_by_replaces() {
    let mut office = Office::open(json!({}));
    let mut watcher = Phone::registered(&office.demo, &office.demo.account(), 2);
    let carla = office.carla.account.clone();
    watcher.subscribe(&carla.number, "dialog");
    office.ben.refer(&mut office.calls.1, &format!("<sip:{}@{}>", carla.number, carla.domain));
    let ring = office.carla.ring_incoming();
    let dialog = watcher.await_notify("<state>early</state>").body;
    let attribute = |name: &str| {
        let (_, rest) = dialog.split_once(&format!(" {name}=\"")).expect("the attribute");
        rest.split('"').next().unwrap_or_default().to_owned()
    };
    let [call_id, local, remote] = ["call-id", "local-tag", "remote-tag"].map(attribute);
    assert_ne!(local, ring.leg.tag(), "the phone's tag stays secret");
    watcher.invite_headers = vec![
        ("Replaces", format!("{call_id};to-tag={remote};from-tag={local};early-only")),
        ("Require", "replaces".into()),
    ];
    let mut pickup = watcher.call(&office.ann.account.number);
    watcher.expect(&mut pickup, 200);
    office.carla.await_cancel(&ring);
    office.await_release(1);
    await_connected_line(&mut office.ann, &watcher.account.number);
}

#[test]
fn a_blind_transfer_follows_the_targets_forward_to_voicemail() {
    let mut office = Office::open(json!({}));
    let carla = office.carla.account.clone();
    let mut setting = office.carla.call("*43*97");
    office.carla.expect(&mut setting, 200);
    office.carla.hang_up(&mut setting);
    office.demo.await_applied();
    office.ben.refer(&mut office.calls.1, &format!("<sip:{}@{}>", carla.number, carla.domain));
    let mut ring = office.carla.ring_incoming();
    assert!(!office.ben.receives("BYE", Duration::from_millis(200)), "the transfer can still fail");
    office.carla.answer(&mut ring, 486, "Busy Here");
    office.await_release(1);
    office.await_listed(&carla.number);
}

#[test]
fn a_transferred_caller_changes_its_own_settings_and_not_the_transferors() {
    let flow = json!({"name": "quiet", "start": "dnd", "steps": {"dnd": {"set": "do_not_disturb"}}});
    let mut office =
        Office::open(json!({"flows": [flow], "numbers": [{"number": "600", "to": {"flow": "quiet"}}]}));
    office.ann.refer(&mut office.calls.0, &format!("<sip:600@{}>", office.ann.account.domain));
    let has_dnd = |phone: &Phone| {
        let path = format!("/v1/tenants/acme/extensions/{}", phone.account.number);
        let (_, body) = office.demo.get(1, &path).expect("the node answers");
        serde_json::from_str::<Value>(&body).expect("JSON")["do_not_disturb"] == true
    };
    eventually(SOON, "Ben's DND", || has_dnd(&office.ben).then_some(()));
    assert!(!has_dnd(&office.ann));
}
