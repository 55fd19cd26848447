//! An emergency call presents the number and address of the place where the phone is, and somebody is told.

use std::net::{Ipv4Addr, SocketAddrV4};

use serde_json::{Value, json};
use tandem_state::alerts::AlertKind;

use crate::support::alerts::await_raised;
use crate::support::carrier::answer_next_call;
use crate::support::demo::Demo;
use crate::support::mails::{MailServer, header};
use crate::support::phone::{Call, Phone};
use crate::support::{SOON, eventually};

const LONDON: &str = "+442079460100";
const LEEDS: &str = "+441134960700";

struct Office {
    demo: Demo,
    mails: MailServer,
    /// The carrier that is preferred for emergency calls and takes a location, and the other one.
    psap: Phone,
    other: Phone,
}

impl Office {
    /// Extension 101 is in London, the default, and 102 in Leeds. Both DIDs ring 101.
    fn open(name: &str) -> Office {
        let (demo, mails) = (Demo::start(), MailServer::start(name));
        let [first, second] =
            [91, 92].map(|host| SocketAddrV4::new(Ipv4Addr::new(127, 0, demo.net, host), 5060));
        let location = |name: &str, callback, street| {
            let address = json!({"name": "Acme & Co", "street": street, "street_2": "3rd floor", "postcode": "LS1 5HD",
                "city": name, "country": "GB"});
            json!({"name": name, "callback": callback, "address": address, "notify": [format!("{name}@acme.example")]})
        };
        demo.apply(&json!({
            "mail_relays": [{"name": "main", "server": format!("smtp://127.0.0.1:{}", mails.port), "from": "a@p.example"}],
            "trunks": [
                {"name": "a-cheap", "proxy": format!("sip:{second}"), "prefixes": ["+44"]},
                {"name": "psap", "proxy": format!("sip:{first}"), "from": [first.ip()], "emergency_location": "pidf_lo",
                 "emergency_preferred": true},
            ],
            "tenants": [{
                "name": "acme", "dial_rules": {"country": "44", "national": "0"}, "default_location": "london",
                "main_number": LONDON,
                "locations": [location("london", LONDON, "2 Main Street"), location("leeds", LEEDS, "4 Park Row")],
                "extensions": [{"number": "102", "location": "leeds", "caller_id": "+442079460555", "do_not_disturb": true}],
                "numbers": [{"number": LONDON, "to": {"extension": "101"}}, {"number": LEEDS, "to": {"extension": "101"}}],
            }],
        }));
        let [psap, other] = [first, second].map(|at| Phone::at(&demo.account(), at, demo.sip(3)));
        Office { demo, mails, psap, other }
    }

    fn phone(&self, number: &str) -> Phone {
        Phone::registered(&self.demo, &self.demo.account_of("acme", number), 3)
    }

    fn await_mail(&self, to: &str) -> String {
        eventually(SOON, "the e-mail", || {
            self.mails.mails().into_iter().find(|mail| header(mail, "To").contains(to))
        })
    }
}

fn text(call: &Call) -> String {
    String::from_utf8_lossy(&call.invite.to_bytes()).into_owned()
}

#[test]
fn an_emergency_call_has_its_location_is_reported_and_can_be_called_back() {
    let mut office = Office::open("locations");
    let events = office.demo.events(3);
    let (mut reception, mut leeds) = (office.phone("101"), office.phone("102"));
    let mut out = leeds.call("9999");
    let mut located = office.psap.incoming();
    let invite = text(&located);
    for part in [
        "INVITE sip:999@",
        "Geolocation: <cid:",
        "<ca:RD>Park Row</ca:RD><ca:HNO>4<",
        "Acme &amp; Co",
        "m=audio",
    ] {
        assert!(invite.contains(part), "{part} is missing in {invite}");
    }
    assert!(invite.contains(&format!("P-Asserted-Identity: <sip:{LEEDS}@")), "{invite}");
    office.psap.answer(&mut located, 424, "Bad Location Information");
    let plain = answer_next_call(&mut office.psap);
    assert!(!text(&plain).contains("Geolocation") && text(&plain).contains(LEEDS), "{}", text(&plain));
    leeds.expect(&mut out, 200);
    leeds.hang_up(&mut out);
    office.psap.await_bye(&plain);

    let mail = office.await_mail("leeds@acme.example");
    assert!(mail.contains("4 Park Row") && mail.contains(LEEDS), "{mail}");
    let is_emergency = |event: &Value| event["event"] == "call.emergency";
    let event = eventually(SOON, "the event", || events.received().into_iter().find(is_emergency));
    assert_eq!([&event["extension"], &event["callback"], &event["location"]], ["102", LEEDS, "leeds"]);

    // The caller has DND, and the DID rings another extension.
    let mut back = office.psap.call_as("+44999", &format!("sip:{LEEDS}@{}", office.demo.sip(3)));
    let beside = reception.ring_incoming();
    let answered = answer_next_call(&mut leeds);
    office.psap.expect(&mut back, 200);
    reception.await_cancel(&beside);
    office.psap.hang_up(&mut back);
    leeds.await_bye(&answered);
    assert_eq!(office.mails.mails().len(), 1);

    let forwarded = json!([{"number": "101", "forward": {"always": "+447700900124"}}]);
    office.demo.apply(&json!({"tenants": [{"name": "acme", "extensions": forwarded}]}));
    eventually(SOON, "node 3 has the forward", || {
        office.demo.get(3, "/v1/tenants/acme/extensions/101").ok()?.1.contains("+447700900124").then_some(())
    });
    let mut back = office.psap.call_as("+44999", &format!("sip:{LEEDS}@{}", office.demo.sip(3)));
    let mut ringing = leeds.ring_incoming();
    assert!(!office.other.receives("INVITE", SOON / 10), "a colleague's forward must not take the callback");
    leeds.answer(&mut ringing, 200, "OK");
    office.psap.expect(&mut back, 200);
    office.psap.hang_up(&mut back);

    // The caller rejects a callback to a DID that routes to the caller.
    office.demo.apply(
        &json!({"tenants": [{"name": "acme", "extensions": [{"number": "102", "do_not_disturb": false}],
        "numbers": [{"number": LEEDS, "to": {"extension": "102"}}]}]}),
    );
    office.demo.await_applied();
    let mut back = office.psap.call_as("+44999", &format!("sip:{LEEDS}@{}", office.demo.sip(3)));
    let mut ringing = leeds.ring_incoming();
    leeds.answer(&mut ringing, 486, "Busy Here");
    office.psap.expect(&mut back, 486);

    let mut back = office.psap.call_as("+44999", &format!("sip:{LEEDS}@{}", office.demo.sip(3)));
    let ringing = leeds.ring_incoming();
    leeds.redirect(&ringing, "<sip:+447700900124@acme.example>");
    assert!(!office.other.receives("INVITE", SOON / 10), "a phone's 302 must not take the callback");
    let mut again = leeds.ring_incoming();
    leeds.answer(&mut again, 200, "OK");
    office.psap.expect(&mut back, 200);
    office.psap.hang_up(&mut back);

    let explained =
        office.demo.cli(1, &["explain", "call", "--tenant", "acme", "--from", "102", "--to", "999"]).1;
    assert!(explained.contains(LEEDS) && explained.contains("4 Park Row"), "{explained}");
}

#[test]
fn a_node_that_starts_without_a_quorum_routes_and_reports_an_emergency_call() {
    let mut office = Office::open("locations-alone");
    let mut phone = office.phone("101");
    let pid = office.demo.pid(3);
    office.demo.kill_watchdogs(&[1, 2, 3]);
    office.demo.await_exit(pid);
    office.demo.restart(3);
    eventually(3 * SOON, "the node serves SIP", || phone.try_register("", 0, SOON / 20));

    let mut out = phone.call("999");
    let inc = answer_next_call(&mut office.psap);
    assert!(text(&inc).contains("Main Street") && text(&inc).contains(LONDON), "{}", text(&inc));
    phone.expect(&mut out, 200);
    office.await_mail("london@acme.example");
    phone.hang_up(&mut out);
    office.psap.await_bye(&inc);

    // Every trunk is tried, and the failure is an alert at once.
    let mut out = phone.call("999");
    for _with_and_without_location in 0..2 {
        let mut refused = office.psap.incoming();
        office.psap.answer(&mut refused, 403, "Forbidden");
    }
    let mut refused = office.other.incoming();
    office.other.answer(&mut refused, 500, "Server Error");
    assert!(phone.await_response(&mut out, 200).status() >= Some(400));
    let alert = await_raised(&office.demo, 3, AlertKind::EmergencyCallFailed);
    assert_eq!(alert["severity"], "critical");
    assert!(alert["message"].to_string().contains("Trunks tried: psap, a-cheap."), "{alert}");
    eventually(SOON, "the e-mail about the failure", || {
        office.mails.mails().into_iter().find(|mail| header(mail, "Subject").contains("FAILED"))
    });

    [1, 2].into_iter().for_each(|node| office.demo.restart(node));
    eventually(3 * SOON, "both calls are recorded, and have their CDRs", || {
        let (_, body) = office.demo.get(3, "/v1/tenants/acme/emergency").ok()?;
        let calls = serde_json::from_str::<Value>(&body).ok()?["calls"].as_array()?.len();
        (calls == 2 && office.demo.items(3, "/v1/cdrs").len() == 2).then_some(())
    });
    let cdrs = office.demo.items(3, "/v1/cdrs");
    assert!(cdrs.iter().any(|cdr| cdr["status"] == "answered" && cdr["trunk"] == "psap"), "{cdrs:?}");
}

#[test]
fn a_callback_reaches_the_caller_without_a_quorum_and_without_survival_mode() {
    let mut office = Office::open("locations-callback");
    let mut leeds = office.phone("102");
    office.demo.kill_watchdogs(&[1, 2]);
    let lease_s = || office.demo.metric(3, "tandem_lease_remaining_seconds");
    eventually(SOON, "the lease expires", || (lease_s() == Some(0.0)).then_some(()));
    let uri = format!("sip:{LEEDS}@{}", office.demo.sip(3));
    let mut ordinary = office.psap.call_as("+44999", &uri);
    office.psap.expect(&mut ordinary, 503);

    let mut out = leeds.call("999");
    let inc = answer_next_call(&mut office.psap);
    leeds.expect(&mut out, 200);
    leeds.hang_up(&mut out);
    office.psap.await_bye(&inc);
    let mut back = office.psap.call_as("+44999", &uri);
    let answered = answer_next_call(&mut leeds);
    office.psap.expect(&mut back, 200);
    office.psap.hang_up(&mut back);
    leeds.await_bye(&answered);

    office.demo.restart(1);
    eventually(3 * SOON, "the callback has its CDR", || {
        let is_callback = |cdr: &Value| cdr["direction"] == "inbound" && cdr["status"] == "answered";
        (office.demo.items(3, "/v1/cdrs").iter().filter(|cdr| is_callback(cdr)).count() == 1).then_some(())
    });
}

#[test]
fn a_cut_off_node_sends_a_callback_to_the_site_that_has_the_phone() {
    let mut office = Office::open("locations-cut-off");
    let mut leeds = Phone::over_tcp(&office.demo, &office.demo.account_of("acme", "102"), 1);
    leeds.register();
    let mut out = leeds.call("999");
    let inc = answer_next_call(&mut office.psap);
    leeds.expect(&mut out, 200);
    leeds.hang_up(&mut out);
    office.psap.await_bye(&inc);
    office.demo.await_applied();
    ["cut n1", "cut n2"].into_iter().for_each(|fault| drop(office.demo.fault(3, fault)));
    // The node asks its peers twice a second once its lease has ended.
    std::thread::sleep(SOON / 2);
    office.psap.set_server(office.demo.sip(3));
    let mut back = office.psap.call_as("+44999", &format!("sip:{LEEDS}@{}", office.demo.sip(3)));
    office.psap.expect(&mut back, 503);
}

#[test]
fn nobody_is_told_that_a_call_has_failed_which_another_node_has_connected() {
    let mut office = Office::open("locations-passed-on");
    let mut phone = office.phone("101");
    let mut out = phone.call("999");
    for _with_and_without_location in 0..2 {
        let mut refused = office.psap.incoming();
        office.psap.answer(&mut refused, 403, "Forbidden");
    }
    let mut refused = office.other.incoming();
    office.other.answer(&mut refused, 403, "Forbidden");
    let _connected = answer_next_call(&mut office.psap);
    phone.expect(&mut out, 200);
    eventually(SOON, "the alert names the second attempt", || {
        let alert = await_raised(&office.demo, 3, AlertKind::EmergencyCallFailed);
        alert["message"].to_string().contains("A further attempt").then_some(())
    });
    office.await_mail("london@acme.example");
    std::thread::sleep(std::time::Duration::from_secs(3));
    let mails = office.mails.mails();
    assert!(mails.iter().all(|mail| !header(mail, "Subject").contains("FAILED")), "{mails:?}");
}

#[test]
fn an_emergency_call_has_failed_if_its_caller_gives_up_on_silent_carriers() {
    let office = Office::open("locations-silent");
    let mut phone = office.phone("101");
    let mut out = phone.call("999");
    phone.await_response(&mut out, 100);
    std::thread::sleep(std::time::Duration::from_secs(6));
    phone.cancel(&out);
    assert_eq!(await_raised(&office.demo, 1, AlertKind::EmergencyCallFailed)["subject"], "101");
}

#[test]
fn a_flood_of_failing_emergency_calls_raises_two_alerts_that_end() {
    use crate::support::alerts::await_cleared;
    let demo = Demo::start();
    demo.apply(&json!({"tenants": [{"name": "acme", "dial_rules": {"country": "44"}}]}));
    let mut phone = Phone::registered(&demo, &demo.account_of("acme", "101"), 1);
    for _ in 0..10 {
        let mut out = phone.call("999");
        phone.expect(&mut out, 503);
    }
    await_raised(&demo, 2, AlertKind::EmergencyCallFlood);
    assert_eq!(await_raised(&demo, 2, AlertKind::EmergencyCallFailed)["subject"], "101");
    // The hour of a call begins when its report arrives.
    eventually(SOON, "all reports have arrived", || {
        let (_, body) = demo.get(1, "/v1/tenants/acme/emergency").ok()?;
        let all = serde_json::from_str::<Value>(&body).ok()?;
        (all["calls"].as_array()?.iter().filter(|call| call["notified"] == true).count() == 10).then_some(())
    });
    demo.set_clocks_ahead(&[1, 2, 3], std::time::Duration::from_secs(3_700));
    await_cleared(&demo, 2, AlertKind::EmergencyCallFlood);
    await_cleared(&demo, 2, AlertKind::EmergencyCallFailed);
}
