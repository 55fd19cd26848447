//! Chat between the console's API, baresip, and a phone that sends what Linphone does.

use serde_json::json;

use crate::support::baresip::Baresip;
use crate::support::chat::ChatUser;
use crate::support::demo::Demo;
use crate::support::phone::Phone;
use crate::support::{SOON, eventually};

const ACCEPTED: &str = r#"tandem_chat_phone_deliveries_total{result="accepted"}"#;
const CPIM: &str = "From: <sip:anonymous@anonymous.invalid>\r\nNS: imdn <urn:ietf:params:imdn>\r\n\
                    imdn.Message-ID: a1\r\n\r\nContent-Type: text/plain\r\nContent-Length: 6\r\n\r\nMe too";

#[test]
fn phones_and_the_console_share_their_conversations() {
    let demo = Demo::start();
    let (a, b, c) = (demo.account(), demo.account(), demo.account());
    let group = json!({"members": [a.number, b.number, c.number]}).to_string();
    assert_eq!(
        demo.request(1, "PUT", "/v1/tenants/acme/chat-groups/sales", &group).expect("a response").0,
        200
    );
    let (ann, ben) = (ChatUser::of(&demo, &a), Baresip::start(&b, demo.host(), demo.sip(2), 500.0));
    let mut cy = Phone::registered(&demo, &c, 3);
    (1..=3).for_each(|node| demo.await_registrations(node, &b, 1));
    demo.await_applied();
    let people = ann.request(1, "GET", "/people?filter=presence:online", "").expect("a list");
    assert!(people.to_string().contains(&b.number) && !people.to_string().contains(&a.number), "{people}");

    let pair = format!("direct:{}:{}", a.number, b.number);
    ben.send_message(&a, "Lunch?");
    for node in 1..=3 {
        ann.await_history(node, &pair, &["Lunch?"]);
        ann.await_unread(node, 1);
    }
    ann.request(3, "PUT", &format!("/conversations/{pair}/read"), r#"{"number": 1}"#).expect("a response");
    (1..=3).for_each(|node| ann.await_unread(node, 0));

    ann.say(1, "group:sales", "At one");
    let received = cy.await_request("MESSAGE");
    assert!(received.body.ends_with(": At one"), "{received:?}");
    assert!(received.get("From").is_some_and(|from| from.contains("sip:sales@")), "{received:?}");
    cy.reply(&received, 200, "OK");
    eventually(SOON, "baresip accepts the message", || {
        demo.metric(2, ACCEPTED).filter(|count| *count >= 1.0)
    });

    let typing = cy.send_message_as("sales", "application/im-iscomposing+xml", "<isComposing/>");
    assert_eq!(typing.status(), Some(200));
    assert_eq!(cy.send_message_as(&a.number, "message/imdn+xml", "<imdn/>").status(), Some(202));
    assert_eq!(cy.send_message_as("sales", "Message/CPIM", CPIM).status(), Some(202));
    ann.await_history(1, "group:sales", &["At one", "Me too"]);
    ann.await_unread(1, 1);
}
