//! SMS when the leader dies or a gateway fails, and through the sandbox's Telnyx and Twilio.

#![expect(clippy::indexing_slicing, clippy::unwrap_used, reason = "the steps of a test fail by panicking")]

use serde_json::json;
use tandem_sandbox::sms::{SentSms, UNSUBSCRIBED, Webhook, telnyx_public_key};
use tandem_sandbox::supplier::Supplier;
use tandem_sandbox::{Effect, Fault, Sandbox, telnyx, twilio};

use crate::support::demo::Demo;
use crate::support::eventually;
use crate::support::sms::{DID, PATIENCE, Smsc, Texter, http};

const MOBILE: &str = "+447700900101";
/// The SMSC does not respond to submissions for this number.
const SILENT: &str = "+447700900104";

#[test]
fn a_new_leader_sends_nothing_twice_and_joins_the_parts() {
    let demo = Demo::start();
    let smsc = Smsc::start(&demo, false);
    let leader = eventually(PATIENCE, "a leader", || demo.leader(1));
    let texter = Texter(&demo, leader % 3 + 1);
    texter.create();
    demo.apply(&json!({"sms_gateways": [smsc.gateway]}));
    smsc.await_count("binds", 1);
    demo.await_applied();
    let part =
        |number: u8, letter: u8| json!({"esm_class": 0x40, "short_message": [5, 0, 3, 9, 2, number, letter]});
    let single = json!({"short_message": "once"});
    assert_eq!([smsc.deliver(MOBILE, part(1, b'o')), smsc.deliver(MOBILE, single.clone())], [0, 0]);
    let unanswered = texter.send(SILENT, "first");
    // It waits behind the first, in the same conversation.
    texter.send(SILENT, "second");
    eventually(PATIENCE, "the first submission", || smsc.submissions(SILENT).pop());

    demo.kill(leader);
    smsc.await_count("binds", 2);
    assert_eq!(texter.await_state(&unanswered, "unknown")["price"], "0.05");
    // An SMSC repeats a message whose response it did not get.
    assert_eq!([smsc.deliver(MOBILE, single), smsc.deliver(MOBILE, part(2, b'k'))], [0, 0]);
    texter.await_received(MOBILE, &["once", "ok"]);
    texter.await_state(&texter.send(MOBILE, "third"), "delivered");
    let parts =
        eventually(PATIENCE, "the second", || Some(smsc.submissions(SILENT)).filter(|all| all.len() > 1));
    assert_eq!(parts.iter().map(|part| &part["text"]).collect::<Vec<_>>(), ["first", "second"]);
    texter.await_balance("9.85");

    // A restarted node reconciles its whole archive.
    demo.restart(leader);
    let (_, books) = eventually(PATIENCE, "the reconciliation", || {
        demo.doctor_finding(leader, leader, "books").filter(|(_, text)| !text.contains("in progress"))
    });
    assert!(books.contains("agree"), "{books}");
}

#[test]
fn messages_wait_for_a_gateway_that_cannot_bind() {
    let demo = Demo::start();
    let (smsc, texter) = (Smsc::start(&demo, true), Texter(&demo, 1));
    texter.create();
    let apply_with = |field: &str, value: &str| {
        let mut gateway = smsc.gateway.clone();
        gateway[field] = value.into();
        demo.apply(&json!({"sms_gateways": [gateway]}));
    };
    apply_with("ca", "");
    texter.await_gateway_error("smsc", "TLS failed");
    apply_with("secret", "wrong");
    texter.await_gateway_error("smsc", "wrong password");
    let id = texter.send(MOBILE, "Hi");
    assert!(texter.await_state(&id, "queued")["error"].as_str().unwrap().contains("wrong password"));
    apply_with("secret", "secret");
    texter.await_state(&id, "delivered");
    assert_eq!(smsc.submissions(MOBILE).len(), 1);
}

fn post(sms: &SentSms, Webhook { headers, body }: &Webhook) -> u16 {
    http("POST", &sms.webhook_url, headers, body).0
}

#[test]
fn telnyx_and_twilio_send_report_and_deliver() {
    let (demo, sandbox) = (Demo::start(), Sandbox::start(([127, 0, 0, 1], 0).into()).unwrap());
    let (texter, public_url) = (Texter(&demo, 1), format!("http://127.0.{}.2:8080", demo.net));
    texter.create();
    let by_telnyx = json!({"name": "api", "kind": "telnyx", "url": sandbox.url("/telnyx/v2"), "public_url": public_url,
        "secret": telnyx::API_KEY, "public_key": telnyx_public_key()});
    let by_twilio = json!({"name": "api", "kind": "twilio", "url": sandbox.url("/twilio"), "public_url": public_url,
        "account": twilio::ACCOUNT_SID, "secret": twilio::AUTH_TOKEN});
    for (supplier, gateway, from) in
        [(Supplier::Telnyx, by_telnyx, "+447700900201"), (Supplier::Twilio, by_twilio, "+447700900202")]
    {
        demo.apply(&json!({"sms_gateways": [gateway]}));
        demo.await_applied();
        outbound(texter, &sandbox, supplier);
        let webhook_url = format!("{public_url}/v1/sms-gateways/api/webhook");
        let sms = SentSms {
            id: from.into(),
            from: from.into(),
            to: DID.into(),
            text: "a+b & 😀".into(),
            webhook_url,
        };
        let webhook = sms.inbound(supplier);
        let altered = Webhook { body: webhook.body.replace("4477009002", "4477009003"), ..webhook.clone() };
        assert_eq!([post(&sms, &altered), post(&sms, &webhook), post(&sms, &webhook)], [400, 204, 204]);
        Texter(&demo, 2).await_received(from, &["a+b & 😀"]);
    }
    texter.await_balance("9.80");
}

fn outbound(texter: Texter<'_>, sandbox: &Sandbox, supplier: Supplier) {
    let report = |id: &str, before: &str, is_delivered: bool| {
        texter.await_state(id, before);
        let sms = sandbox.account(supplier).messages.pop().unwrap();
        assert_eq!(post(&sms, &sms.report(supplier, is_delivered)), 204);
        texter.await_state(id, if is_delivered { "delivered" } else { "failed" });
    };
    for status in [429, 503] {
        sandbox.inject(Fault::before("POST", "essages", Effect::Status(status)));
    }
    report(&texter.send(MOBILE, "retried"), "sent", true);
    report(&texter.send(MOBILE, "undeliverable"), "sent", false);
    sandbox.inject(Fault::after("POST", "essages", Effect::Drop));
    report(&texter.send(MOBILE, "response lost"), "unknown", true);
    let refused = texter.await_state(&texter.send(UNSUBSCRIBED, "refused"), "failed");
    assert_eq!(refused["error"], "the recipient has opted out");
    let listed = format!("/v1/tenants/texter/sms-opt-outs/{UNSUBSCRIBED}");
    let (status, _) = texter.0.request(texter.1, "DELETE", &listed, "").unwrap();
    assert_eq!(status, 204, "the tenant's list has had the number");
    let sent: Vec<String> = sandbox.account(supplier).messages.into_iter().map(|sms| sms.text).collect();
    assert_eq!(sent, ["retried", "undeliverable", "response lost"]);
}
