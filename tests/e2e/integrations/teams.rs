//! Microsoft Teams Direct Routing, against a scripted fake.

use std::net::IpAddr;

use serde_json::json;

use crate::support::carrier::{add_carrier, answer_next_call, deck};
use crate::support::demo::{Account, Demo};
use crate::support::phone::{Message, Phone};
use crate::support::teams::{FQDN, Received, Teams};
use crate::support::{SOON, eventually};

const TEAMS_NUMBER: &str = "+442079460101";
const SUITE: &str = "AES_CM_128_HMAC_SHA1_80";

/// Makes a new extension a Teams user.
fn add_teams_user(teams: &Teams, demo: &Demo) -> Account {
    let (user, [first, others @ ..]) =
        (demo.account(), teams.hosts.map(|host| format!("sip:{host};transport=tls")));
    // The fake's own connections come from 127.0.0.1.
    let from: Vec<String> =
        teams.hosts.iter().map(|host| host.ip().to_string()).chain(["127.0.0.1".into()]).collect();
    let trunk = json!({"name": "teams", "preset": "teams", "teams": {"fqdn": FQDN, "tenant": "acme"},
        "proxy": first, "backup_proxies": others, "from": from});
    let extension = json!({"number": user.number, "teams_number": TEAMS_NUMBER});
    demo.apply(&json!({"trunks": [trunk], "tenants": [{"name": "acme", "extensions": [extension],
        "numbers": [{"number": TEAMS_NUMBER, "to": {"extension": user.number}}]}]}));
    demo.await_applied();
    user
}

#[track_caller]
fn assert_is_for_teams(message: &Message) {
    let contact = message.get("Contact").unwrap_or_default();
    assert!(contact.contains(&format!("{FQDN}:5061;transport=tls")), "{message:?}");
    assert!(
        message.get("Allow").is_none_or(|all| all.contains("NOTIFY") && !all.contains("REFER")),
        "{message:?}"
    );
}

/// Teams' SDP answer to an offer.
fn answer_to(teams: &Teams, offer: &Received) -> String {
    let mut cryptos = offer.message.body.lines().filter_map(|line| line.strip_prefix("a=crypto:"));
    let tag = cryptos
        .find(|line| line.contains(SUITE))
        .and_then(|line| line.split(' ').next())
        .expect("an SDES offer");
    teams.sdp(&[&format!("{tag} {SUITE}")])
}

/// A request from Teams that starts a dialog or a transaction.
fn request(method: &str, from: &str, to: &str) -> Message {
    let uri = format!("sip:{to}@{FQDN}:5061;user=phone;transport=tls");
    Message::request(method, &uri)
        .with("Via", &format!("SIP/2.0/TLS 127.0.0.1:5061;branch=z9hG4bK{method}{from}{to}"))
        .with("Max-Forwards", "68")
        .with("From", &format!("<sip:{from}@sip.pstnhub.example:5061;user=phone>;tag=1"))
        .with("To", &format!("<sip:{to}@{FQDN}:5061;user=phone>"))
        .with("Call-ID", &format!("{method}{from}{to}"))
        .with("CSeq", &format!("1 {method}"))
        .with("Contact", "<sip:api.pstnhub.example:5061;transport=tls>")
}

/// The ACK or BYE in the dialog of this 200.
fn in_dialog(method: &str, cseq: u32, answer: &Message) -> Message {
    let target = tandem_test_phones::message::uri_of(answer.get("Contact").expect("a Contact"));
    let via = format!("SIP/2.0/TLS 127.0.0.1:5061;branch={}{method}", answer.branch().expect("a branch"));
    let request =
        Message::request(method, target).with("Via", &via).with("CSeq", &format!("{cseq} {method}"));
    ["From", "To", "Call-ID"]
        .into_iter()
        .fold(request, |request, name| request.with(name, answer.get(name).expect(name)))
}

#[test]
fn calls_reach_a_teams_user_over_the_hosts_in_order_and_survive_a_takeover() {
    let (teams, demo) = Teams::start();
    let user = add_teams_user(&teams, &demo);
    for host in 0..3 {
        let ping =
            teams.next("a ping", |one| one.host == Some(host) && one.message.method() == Some("OPTIONS"));
        assert_is_for_teams(&ping.message);
    }
    let mut carrier = add_carrier(&demo, json!({}));
    let mut declined = carrier.call_as("+49301234", &format!("sip:{TEAMS_NUMBER}@{}", demo.sip(1)));
    let invite = teams.request("INVITE");
    assert!(
        invite.message.get("From").is_some_and(|from| from.contains(&format!("+49301234@{FQDN};user=phone")))
    );
    invite.respond(603, "a", None);
    assert_eq!((invite.host, carrier.await_response(&mut declined, 200).status()), (Some(0), Some(603)));

    let mut ann = Phone::registered(&demo, &demo.account(), 1);
    ann.sends_offer = false;
    let mut call = ann.call(&user.number);
    for host in 0..2 {
        let invite = teams.request("INVITE");
        assert_eq!(invite.host, Some(host));
        invite.respond(503, "a", None);
    }
    let invite = teams.request("INVITE");
    let uri = format!("sip:{TEAMS_NUMBER}@{};user=phone;transport=tls", teams.hosts[2]);
    assert_eq!(invite.message.uri(), Some(uri.as_str()));
    assert_is_for_teams(&invite.message);
    let sdp = answer_to(&teams, &invite);
    [(180, "desktop", None), (180, "mobile", None), (200, "mobile", Some(sdp.as_str()))]
        .into_iter()
        .for_each(|(status, tag, sdp)| invite.respond(status, tag, sdp));
    assert!(ann.expect(&mut call, 200).body.contains("RTP/AVP"));
    let ack = teams.next("the ACK", |one| one.host == Some(2) && one.message.method() == Some("ACK")).message;
    assert!(ack.body.is_empty() && ack.get("To").is_some_and(|to| to.ends_with("mobile")), "{ack:?}");

    demo.kill(1);
    let reinvite = teams.request("INVITE");
    assert_eq!((reinvite.host, reinvite.message.get("Call-ID")), (Some(2), invite.message.get("Call-ID")));
    assert_is_for_teams(&reinvite.message);
}

#[test]
fn a_trunk_whose_name_teams_refuses_shows_the_error() {
    let (teams, demo) = Teams::start();
    demo.apply(&json!({"trunks": [{"name": "teams", "preset": "teams", "options_ping": "5s",
        "teams": {"fqdn": "unknown.sbc.example", "tenant": "acme"},
        "proxy": format!("sips:{}", teams.hosts[0]), "from": [teams.hosts[0].ip()]}]}));
    eventually(SOON * 3, "the trunk shows the error", || {
        demo.items(2, "/v1/trunks").pop()?["last_error"].as_str()?.contains("OPTIONS with 403").then_some(())
    });
    let [first, second] = [(); 2].map(|()| teams.request("OPTIONS").node);
    assert_eq!(first, second, "one node pings for all");
    demo.kill((1..=3).find(|node| IpAddr::from(*demo.sip(*node).ip()) == first).expect("a node"));
    teams.next("a ping from the next node", |one| one.node != first);
}

#[test]
fn a_teams_user_calls_extensions_and_the_pstn_at_the_tenants_cost() {
    let (teams, demo) = Teams::start();
    let user = add_teams_user(&teams, &demo);
    let account = json!({"rate_deck": "retail", "balance": "10"});
    let config = json!({"rate_decks": [deck("retail", "+49", "0.60", "60/60")],
        "tenants": [{"name": "acme", "account": account}]});
    let (mut carrier, mut ben) = (add_carrier(&demo, config), Phone::registered(&demo, &demo.account(), 2));
    let connection = teams.connect(&demo, 1);
    let send = |message: &Message| connection.send(message.clone()).expect("an open connection");
    let (ping, unknown) = (request("OPTIONS", "teams", "sbc"), request("INVITE", "+15550100", "+49301234"));
    [&ping, &unknown].into_iter().for_each(send);
    assert_is_for_teams(&teams.response_to(&ping));
    assert_eq!(teams.response_to(&unknown).status(), Some(403));

    let offer = teams.sdp(&["1 AES_CM_128_HMAC_SHA1_32", &format!("2 {SUITE}")]);
    let short = format!("+{}", ben.account.number);
    for (callee, dialled, presented) in
        [(&mut ben, &*short, &*user.number), (&mut carrier, "+49301234", TEAMS_NUMBER)]
    {
        let invite = request("INVITE", TEAMS_NUMBER, dialled).with_sdp(&offer);
        send(&invite);
        let call = answer_next_call(callee);
        assert!(call.invite.get("From").is_some_and(|from| from.contains(&format!("sip:{presented}@"))));
        let answer = teams.response_to(&invite);
        assert_is_for_teams(&answer);
        assert!(answer.body.contains("RTP/SAVP") && answer.body.contains("a=crypto:"), "{answer:?}");
        send(&in_dialog("ACK", 1, &answer));
        send(&in_dialog("BYE", 2, &answer));
        callee.await_bye(&call);
    }
    let cdr = demo.cdr(&user, "+49301234");
    assert!(
        cdr["trunk"] == "carrier" && cdr["cost"].as_str().is_some_and(|cost| cost.starts_with("0.6")),
        "{cdr}"
    );
}
