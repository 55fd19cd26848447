//! Alerts reach operators, and the alerts whose conditions no other test provokes begin and end.

use std::sync::Arc;
use std::sync::atomic::{AtomicU16, Ordering};
use std::time::Duration;

use serde_json::{Value, json};
use tandem_state::alerts::AlertKind;

use crate::support::alerts::{await_cleared, await_raised, skip_hold_time};
use crate::support::carrier::{add_carrier, answer_next_call};
use crate::support::demo::Demo;
use crate::support::mails::{MailServer, header};
use crate::support::phone::{Call, Phone};
use crate::support::rtp::RtpEndpoint;
use crate::support::webhook_receiver::{PATIENCE, WebhookReceiver};
use crate::support::{SOON, eventually, web};

const OPERATOR: &str = "ops@provider.example";
const SECRET: &str = "whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3";

#[track_caller]
fn run(demo: &Demo, node: u8, arguments: &[&str]) {
    let (code, out, error) = demo.cli(node, arguments);
    assert_eq!(code, 0, "{arguments:?}: {out}{error}");
}

fn add_relay(demo: &Demo, name: &str) -> MailServer {
    let mails = MailServer::start(name);
    let server = format!("smtp://127.0.0.1:{}", mails.port);
    demo.apply(&json!({"mail_relays": [{"name": "main", "server": server, "from": "pbx@provider.example"}]}));
    mails
}

#[track_caller]
fn await_mail(mails: &MailServer, to: &str, part: &str) {
    eventually(PATIENCE, &format!("an e-mail to {to} with {part:?}"), || {
        mails.mails().into_iter().find(|mail| header(mail, "To").contains(to) && mail.contains(part))
    });
}

/// An operator's mailbox, and a webhook of the provider.
struct OnCall {
    mails: MailServer,
    receiver: WebhookReceiver,
}

impl OnCall {
    fn start(demo: &Demo) -> OnCall {
        let mails = add_relay(demo, &format!("alert-mails-{}", demo.host()));
        let receiver = WebhookReceiver::start(demo);
        receiver.try_secrets(&[SECRET]);
        demo.apply(&json!({
            "users": [{"email": OPERATOR, "role": "operator"}],
            "webhooks": [{"name": "pager", "url": receiver.url("/in"), "secret": SECRET, "events": ["alert.*"]}],
        }));
        OnCall { mails, receiver }
    }

    /// Waits for the e-mail that lists a critical alert as raised or cleared, and for the signed request.
    #[track_caller]
    fn await_notice(&self, event: &str, kind: &str, subject: &str) {
        let state = if event == "alert.raised" { "CRITICAL" } else { "Cleared" };
        await_mail(&self.mails, OPERATOR, &format!("{state}: {kind} ({subject})"));
        let is_wanted = |request: &Value| {
            let (body, alert) = (&request["body"], &request["body"]["data"]);
            body["type"] == event && alert["kind"] == kind && alert["subject"] == subject
        };
        let request = eventually(PATIENCE, &format!("{event} for {kind}"), || {
            self.receiver.received("/in").into_iter().find(is_wanted)
        });
        assert_eq!(request["signers"], json!([SECRET]));
    }
}

#[test]
fn operators_and_emergency_contacts_are_notified_also_without_a_quorum() {
    let demo = Demo::start();
    let on_call = OnCall::start(&demo);
    let address = json!({"name": "Acme Ltd", "street": "2 Main Street", "postcode": "EC1A 1BB", "city": "London",
        "country": "GB"});
    let location = json!({"name": "london", "callback": "+442079460100", "address": address,
        "notify": ["desk@acme.example"]});
    let tenant = json!({"name": "acme", "dial_rules": {"country": "44"}, "default_location": "london",
        "locations": [location], "numbers": [{"number": "+442079460100", "to": {"extension": "101"}}]});
    let mut psap = add_carrier(&demo, json!({"tenants": [tenant]}));
    let survivor = eventually(SOON, "a leader", || demo.leader(1));
    let [first, second] = [survivor % 3 + 1, (survivor + 1) % 3 + 1];
    psap.set_server(demo.sip(survivor));
    let mut phone = Phone::registered(&demo, &demo.account_of("acme", "101"), survivor);

    demo.kill(first);
    on_call.await_notice("alert.raised", "node_down", &format!("n{first}"));
    demo.kill(second);
    on_call.await_notice("alert.raised", "no_quorum", "cluster");

    let mut out = phone.call("999");
    let inc = answer_next_call(&mut psap);
    phone.expect(&mut out, 200);
    await_mail(&on_call.mails, "desk@acme.example", "Main Street");
    phone.hang_up(&mut out);
    psap.await_bye(&inc);

    [first, second].into_iter().for_each(|node| demo.restart(node));
    on_call.await_notice("alert.cleared", "no_quorum", "cluster");
    on_call.await_notice("alert.cleared", "node_down", &format!("n{first}"));
}

#[test]
fn a_silenced_alert_is_sent_when_its_silence_ends_and_the_history_outlives_a_time_without_a_quorum() {
    let demo = Demo::start();
    let on_call = OnCall::start(&demo);
    let survivor = eventually(SOON, "a leader", || demo.leader(1));
    let [first, second] = [survivor % 3 + 1, (survivor + 1) % 3 + 1];
    let send = |method: &str, path: &str, body: &str| demo.request(survivor, method, path, body).unwrap();
    let await_entry = |kind: &str, is_wanted: fn(&Value) -> bool| {
        eventually(PATIENCE, &format!("{kind} in the history"), || {
            demo.items(survivor, "/v1/alerts/history")
                .into_iter()
                .find(|one| one["kind"] == kind && is_wanted(one))
        })
    };
    let silence =
        json!({"kind": "node_down", "subject": format!("n{first}"), "reason": "A new disk", "minutes": 30});
    let (status, silence) = send("POST", "/v1/alerts/silences", &silence.to_string());
    assert_eq!(status, 201, "{silence}");

    demo.kill(first);
    let id = await_entry("node_down", |_| true)["id"].clone();
    for (subject, tenant) in [("n9".to_owned(), None), (format!("n{first}"), Some("acme"))] {
        let miss =
            json!({"kind": "node_down", "subject": subject, "tenant": tenant, "reason": "x", "minutes": 5});
        assert_eq!(send("POST", "/v1/alerts/silences", &miss.to_string()).0, 422, "{miss}");
    }
    assert_eq!(send("POST", &format!("/v1/alerts/history/{id}/acknowledge"), "").0, 204);
    let listed = demo.items(survivor, "/v1/alerts").into_iter().find(|one| one["id"] == id).unwrap();
    assert!(listed["acknowledged_by"].is_string() && listed["silenced_until"].is_string(), "{listed}");
    assert_eq!(demo.metric(survivor, "tandem_alerts{kind=\"node_down\"}"), Some(0.0));
    assert!(
        on_call.receiver.received("/in").iter().all(|request| request["body"]["data"]["kind"] != "node_down")
    );
    let silence: Value = serde_json::from_str(&silence).unwrap();
    assert_eq!(send("DELETE", &format!("/v1/alerts/silences/{}", silence["id"]), "").0, 204);
    on_call.await_notice("alert.raised", "node_down", &format!("n{first}"));

    demo.kill(second);
    on_call.await_notice("alert.raised", "no_quorum", "cluster");
    [first, second].into_iter().for_each(|node| demo.restart(node));
    await_entry("no_quorum", |one| one["cleared"].is_string());
    await_entry("node_down", |one| one["cleared"].is_string() && one["acknowledged_by"].is_string());
}

#[test]
fn a_new_leader_repeats_no_alert_and_clears_those_of_the_dead_one() {
    let demo = Demo::start();
    let on_call = OnCall::start(&demo);
    let leader = eventually(SOON, "a leader", || demo.leader(1));
    let (low, name) = (leader % 3 + 1, format!("n{}", leader % 3 + 1));
    assert_eq!(demo.fault(low, "disk free 1900"), "done");
    on_call.await_notice("alert.raised", "disk_low", &name);
    // The other nodes fetch what was sent every 2 s, and nothing shows that they have.
    std::thread::sleep(Duration::from_secs(6));

    demo.kill(leader);
    on_call.await_notice("alert.raised", "node_down", &format!("n{leader}"));
    assert_eq!(demo.fault(low, "disk free 100000"), "done");
    on_call.await_notice("alert.cleared", "disk_low", &name);
    let raised = format!("CRITICAL: disk_low ({name})");
    assert_eq!(on_call.mails.mails().iter().filter(|mail| mail.contains(&raised)).count(), 1);
}

#[test]
fn the_end_of_an_alert_is_sent_after_all_nodes_have_restarted() {
    let demo = Demo::start();
    let on_call = OnCall::start(&demo);
    assert_eq!(demo.fault(2, "disk free 1900"), "done");
    on_call.await_notice("alert.raised", "disk_low", "n2");
    eventually(PATIENCE, "the alert is in the history", || {
        demo.items(1, "/v1/alerts/history").into_iter().find(|one| one["kind"] == "disk_low")
    });

    demo.kill_watchdogs(&[1, 2, 3]);
    (1..=3).for_each(|node| demo.restart(node));
    on_call.await_notice("alert.cleared", "disk_low", "n2");
}

#[test]
fn a_cluster_whose_nodes_are_all_drained_raises_an_alert() {
    let demo = Demo::start();
    ["n1", "n2", "n3"].into_iter().for_each(|node| run(&demo, 1, &["node", "drain", node]));
    await_raised(&demo, 2, AlertKind::NoNodeReady);
    run(&demo, 1, &["node", "undrain", "n3"]);
    await_cleared(&demo, 2, AlertKind::NoNodeReady);
}

#[test]
fn a_feed_whose_server_is_down_raises_three_alerts_until_it_delivers() {
    let (demo, status) = (Demo::start(), Arc::new(AtomicU16::new(503)));
    let served = Arc::clone(&status);
    let (at, _requests) = web::serve(move |_| (served.load(Ordering::SeqCst), "{}".to_owned()));
    demo.apply(
        &json!({"cdr_feeds": [{"name": "billing", "url": format!("http://{at}/cdrs"), "secret": SECRET}]}),
    );
    let mut phone = Phone::registered(&demo, &demo.account(), 1);
    let mut call = phone.call("555");
    phone.expect(&mut call, 404);

    assert_eq!(await_raised(&demo, 2, AlertKind::IntegrationFailing)["subject"], "billing");
    assert_eq!(await_raised(&demo, 2, AlertKind::JobFailing)["subject"], "cdr-feeds");
    demo.set_clocks_ahead(&[1, 2, 3], Duration::from_secs(6 * 60));
    assert_eq!(await_raised(&demo, 2, AlertKind::FeedBacklog)["subject"], "billing");

    status.store(200, Ordering::SeqCst);
    await_cleared(&demo, 2, AlertKind::FeedBacklog);
    await_cleared(&demo, 2, AlertKind::JobFailing);
    await_cleared(&demo, 2, AlertKind::IntegrationFailing);
}

#[test]
fn an_erasure_that_waits_half_a_day_for_a_node_raises_an_alert() {
    let (demo, half_a_day) = (Demo::start(), Duration::from_secs(13 * 3_600));
    demo.kill(3);
    eventually(SOON, "a leader", || demo.leader(1).filter(|leader| *leader != 3));
    run(&demo, 1, &["erase", "--tenant", "acme", "--number", "101", "--yes"]);
    demo.set_clocks_ahead(&[1, 2], half_a_day);
    await_raised(&demo, 2, AlertKind::ErasureStalled);
    demo.restart(3);
    demo.set_wall_clocks(&[3], half_a_day);
    await_cleared(&demo, 2, AlertKind::ErasureStalled);
}

#[test]
fn low_disk_space_raises_an_alert_and_so_does_the_voicemail_that_it_costs() {
    let demo = Demo::start();
    let steps = json!({"box": {"voicemail": {"of": "102", "greeting": "beep"}}});
    demo.apply(&json!({"tenants": [{"name": "acme", "numbers": [{"number": "600", "to": {"flow": "box"}}],
        "flows": [{"name": "box", "start": "box", "steps": steps}]}]}));
    let leave_free = |mb: u32| {
        (1..=3).for_each(|node| assert_eq!(demo.fault(node, &format!("disk free {mb}")), "done"));
    };
    leave_free(2_500);
    assert_eq!(await_raised(&demo, 2, AlertKind::DiskLow)["severity"], "warning");

    leave_free(1_900);
    let mut caller = Phone::registered(&demo, &demo.account_of("acme", "101"), 1);
    let mut call = caller.call("600");
    let answer = caller.expect(&mut call, 200);
    RtpEndpoint::new(caller.rtp_address(), Call::rtp_address_of(&answer)).send_for(Duration::from_secs(6));
    caller.hang_up(&mut call);
    assert_eq!(await_raised(&demo, 2, AlertKind::AudioLost)["severity"], "critical");
    assert_eq!(await_raised(&demo, 2, AlertKind::DiskLow)["severity"], "critical");

    leave_free(100_000);
    await_cleared(&demo, 2, AlertKind::DiskLow);
    demo.await_no_calls(&caller.account);
    skip_hold_time(&demo);
    await_cleared(&demo, 2, AlertKind::AudioLost);
}

#[test]
fn a_password_reset_that_the_relay_refuses_raises_an_alert() {
    let demo = Demo::start();
    let mails = add_relay(&demo, "alert-reset");
    std::fs::write(mails.folder.join("refuse"), "").expect("a file");
    demo.apply(&json!({"tenants": [{"name": "acme", "users": [{"email": "ann@acme.example"}]}]}));
    let body = json!({"email": "ann@acme.example"}).to_string();
    let (status, text) =
        demo.request(1, "POST", "/v1/session/password-reset", &body).expect("the node answers");
    assert_eq!(status, 202, "{text}");
    assert_eq!(await_raised(&demo, 2, AlertKind::MessageLost)["subject"], "n1");
    skip_hold_time(&demo);
    await_cleared(&demo, 2, AlertKind::MessageLost);
}

#[test]
fn a_rate_deck_that_no_node_can_load_raises_an_alert_until_it_is_imported_again() {
    let demo = Demo::start();
    demo.apply(&json!({"rate_decks": [{"name": "retail", "currency": "USD"}]}));
    let csv = demo.dir.join("retail.csv").display().to_string();
    std::fs::write(&csv, "Destination;Dial code;Rate\nGermany;49;0.05\n").expect("a file");
    let import = ["rates", "import", csv.as_str(), "--deck", "retail"];
    run(&demo, 1, &import);
    demo.await_applied();
    demo.stop();
    for node in 1..=3 {
        std::fs::remove_dir_all(demo.dir.join(format!("n{node}/data/files"))).expect("the stored files");
    }
    let demo = Demo::start_existing(demo.net, demo.dir.clone());
    await_raised(&demo, 2, AlertKind::MoneyAtRisk);
    skip_hold_time(&demo);
    await_raised(&demo, 2, AlertKind::MoneyAtRisk);
    run(&demo, 1, &["rates", "rollback", "--deck", "retail", "--force"]);
    run(&demo, 1, &import);
    // A node that has logged its failure late still holds that incident.
    demo.set_clocks_ahead(&[1, 2, 3], Duration::from_secs(3 * 3_600));
    await_cleared(&demo, 2, AlertKind::MoneyAtRisk);
}
