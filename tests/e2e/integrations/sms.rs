//! SMS by SMPP, with npm `smpp` as the SMSC.

#![expect(clippy::indexing_slicing, clippy::unwrap_used, reason = "the steps of a test fail by panicking")]

use serde_json::json;

use crate::support::demo::{Account, Demo};
use crate::support::eventually;
use crate::support::phone::Phone;
use crate::support::sms::{DID, PATIENCE, Smsc, Texter};

const MOBILE: &str = "+447700900101";

#[test]
fn a_tenant_sends_and_receives_sms_by_smpp() {
    let demo = Demo::start();
    let (smsc, texter) = (Smsc::start(&demo, true), Texter(&demo, 2));
    texter.create();
    let events = demo.all_events(3);
    demo.apply(&json!({"sms_gateways": [smsc.gateway]}));
    smsc.await_count("binds", 1);
    demo.await_applied();

    long_messages_are_split_and_confirmed(&demo, &smsc);
    failed_messages_cost_nothing(texter, &smsc);
    inbound_parts_are_joined(texter, &smsc);
    a_phone_takes_part(&demo, &smsc);

    texter.await_balance("9.70");
    let lines = texter.get("/invoice-preview")["lines"].clone();
    assert_eq!(
        [&lines[0]["description"], &lines[0]["quantity"], &lines[0]["amount"]],
        ["SMS", "4", "0.30"],
        "{lines}"
    );
    let received = eventually(PATIENCE, "the event", || {
        events.received().into_iter().find(|event| event["sms"]["state"] == "received")
    });
    assert_eq!(
        [&received["sms"]["from"], &received["sms"]["to"], &received["sms"]["text"]],
        [MOBILE, DID, "Hi 😀"]
    );
    smsc.await_count("enquiries", 1);
}

fn long_messages_are_split_and_confirmed(demo: &Demo, smsc: &Smsc) {
    let (plain, emoji) = (format!("{}€ @end", "a".repeat(155)), "😀".repeat(36));
    for text in [&plain, &emoji] {
        let sms =
            demo.json(1, &["sms", "send", "--tenant", "texter", "--from", DID, "--to", "07700 900101", text]);
        assert_eq!((&sms["parts"], &sms["price"]), (&json!(2), &json!("0.10")));
        Texter(demo, 3).await_state(sms["id"].as_str().unwrap(), "delivered");
    }
    let parts = smsc.submissions(MOBILE);
    for (parts, (text, coding)) in parts.chunks(2).zip([(plain, 0), (emoji, 8)]) {
        assert_eq!(parts.iter().map(|part| part["text"].as_str().unwrap()).collect::<String>(), text);
        let reference = &parts[0]["header"][2];
        assert_eq!(
            (&parts[1]["header"], &parts[1]["coding"]),
            (&json!([0, 3, reference, 2, 2]), &json!(coding))
        );
    }
    assert_eq!(parts.len(), 4);
}

fn failed_messages_cost_nothing(texter: Texter<'_>, smsc: &Smsc) {
    let [undeliverable, throttled, refused] =
        [2, 3, 5].map(|fate| texter.send(&format!("+44770090010{fate}"), "Hi"));
    assert_eq!(texter.await_state(&undeliverable, "failed")["price"], json!(null));
    assert!(
        texter.await_state(&refused, "failed")["error"].as_str().unwrap().contains("invalid destination")
    );
    texter.await_state(&throttled, "delivered");
    assert_eq!(smsc.submissions("+447700900103").len(), 1);
}

fn inbound_parts_are_joined(texter: Texter<'_>, smsc: &Smsc) {
    let sar = |number: u8, text: &str| json!({"sar_msg_ref_num": 300, "sar_total_segments": 2, "sar_segment_seqnum": number, "short_message": text});
    let long = "x".repeat(400);
    for fields in [
        json!({"esm_class": 0x40, "data_coding": 8, "short_message": [5, 0, 3, 7, 2, 2, 0xde, 0]}),
        json!({"esm_class": 0x40, "data_coding": 8, "short_message": [5, 0, 3, 7, 2, 1, 0, 72, 0, 105, 0, 32, 0xd8, 0x3d]}),
        sar(1, "one "),
        sar(2, "two"),
        json!({"message_payload": long}),
    ] {
        assert_eq!(smsc.deliver(MOBILE, fields), 0);
    }
    texter.await_received(MOBILE, &["Hi 😀", "one two", &long]);
    assert_eq!(
        smsc.deliver(MOBILE, json!({"destination_addr": "447700900501", "short_message": "Hi"})),
        0x0b
    );
}

fn a_phone_takes_part(demo: &Demo, smsc: &Smsc) {
    let [tenant, domain, number, password] =
        ["texter", "texter.example", "101", "texter-password"].map(str::to_owned);
    let mut phone = Phone::registered(demo, &Account { tenant, domain, number, password }, 1);
    for _ in 0..3 {
        let message = phone.await_request("MESSAGE");
        assert!(message.get("From").is_some_and(|from| from.contains("447700900101")), "{message:?}");
        phone.reply(&message, 200, "OK");
    }
    assert_eq!(phone.send_message("07700900106", "From my desk").status(), Some(202));
    let part = eventually(PATIENCE, "the submission", || smsc.submissions("+447700900106").pop());
    assert_eq!([&part["from"], &part["text"]], ["447700900500", "From my desk"]);

    assert_eq!(smsc.deliver("+447700900106", json!({"short_message": "Stop"})), 0);
    assert_eq!(phone.send_message("07700900106", "Why?").status(), Some(403));
}
