//! Voicemail to email and password links, through a real SMTP server that sometimes rejects mail.

use crate::support::baresip::Baresip;
use crate::support::demo::Demo;
use crate::support::mails::{MailServer, header};
use crate::support::phone::{Call, Phone};
use crate::support::rtp::RtpEndpoint;
use crate::support::{SOON, eventually, ivr, tone, web};
use serde_json::json;
use std::net::TcpListener;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

#[test]
fn voicemail_is_emailed_despite_smtp_rejections_and_a_node_failure() {
    let demo = Demo::start();
    let (desk, a) = (demo.account(), demo.account());
    ivr::apply_menu(&demo, &desk.number);
    let server = MailServer::start("mails");
    let (port, folder) = (server.port, &server.folder);
    std::fs::write(folder.join("refuse"), "").expect("a file");

    let config = serde_json::json!({
        "mail_relays": [{"name": "main", "server": format!("smtp://127.0.0.1:{port}"),
            "from": "voicemail@provider.example"}],
        "tenants": [{"name": "acme", "extensions": [{"number": desk.number, "email": "ann@acme.example"}]}],
    });
    let (code, text) = demo.request(1, "POST", "/v1/config", &config.to_string()).expect("the node answers");
    assert_eq!(code, 200, "{text}");

    let caller = Baresip::start(&a, demo.host(), demo.sip(1), 500.0);
    demo.await_registrations(1, &a, 1);
    caller.command("dial", &format!("sip:600@{}", a.domain));
    let greeting = tone::prompt("leave-a-message");
    ivr::send_dtmf_until(&caller, "2", |heard| heard.similarity_to(&greeting) > 0.8);
    std::thread::sleep(Duration::from_secs(7));
    caller.hang_up();
    let leader = demo.leader(1).expect("a leader");
    eventually(Duration::from_secs(30), "the mail is refused", || {
        demo.metric(leader, "tandem_mails_refused_total").filter(|refused| *refused >= 1.0)
    });

    // The sending node dies. The server accepts the next node's mail, but does not confirm it.
    demo.kill(leader);
    std::fs::write(folder.join("forget"), "").expect("a file");
    std::fs::remove_file(folder.join("refuse")).expect("a file");
    eventually(Duration::from_secs(60), "the mail", || (!server.mails().is_empty()).then_some(()));
    std::fs::remove_file(folder.join("forget")).expect("a file");
    let mails = eventually(Duration::from_secs(60), "the mail again", || {
        Some(server.mails()).filter(|mails| mails.len() >= 2)
    });
    assert_eq!(header(&mails[0], "Message-ID"), header(&mails[1], "Message-ID"));
    assert_eq!(header(&mails[1], "To"), "<ann@acme.example>");
    assert!(
        header(&mails[1], "Subject").starts_with(&format!("Message from acme {}", a.number)),
        "{}",
        mails[1]
    );
    assert!(mails[1].contains("Content-Type: audio/wav") && mails[1].contains("UklGR"), "{}", mails[1]);
    let other = if leader == 1 { 2 } else { 1 };
    let sent = || {
        (1..=3).filter(|node| *node != leader).filter_map(|node| demo.metric(node, "tandem_mails_sent_total"))
    };
    eventually(Duration::from_secs(20), "the mail is counted as sent", || {
        sent().any(|sent| sent >= 1.0).then_some(())
    });
    assert_eq!(demo.items(other, "/v1/tenants/acme/messages").len(), 1, "the message itself stays");
}

#[test]
fn an_unresponsive_relay_is_skipped_and_then_tried_last() {
    let demo = Demo::start();
    let (desk, a) = (demo.account(), demo.account());
    let (silent, server) =
        (TcpListener::bind("127.0.0.1:0").expect("a port"), MailServer::start("second-relay"));
    let relay = |name, port| {
        json!({"name": name, "server": format!("smtp://127.0.0.1:{port}"),
        "from": "vm@provider.example"})
    };
    demo.apply(&json!({
        "mail_relays": [relay("first", silent.local_addr().expect("an address").port()), relay("second", server.port)],
        "tenants": [{"name": "acme", "extensions": [{"number": desk.number, "email": "ann@acme.example"}],
            "numbers": [{"number": "600", "to": {"flow": "box"}}],
            "flows": [{"name": "box", "start": "box", "steps": {"box": {"voicemail": {"of": desk.number}}}}]}],
    }));
    let mut caller = Phone::registered(&demo, &a, 1);
    for count in 1..=2 {
        let mut call = caller.call("600");
        let answer = caller.expect(&mut call, 200);
        // Send audio through the greeting and for a few seconds more.
        RtpEndpoint::new(caller.rtp_address(), Call::rtp_address_of(&answer))
            .send_for(Duration::from_secs(9));
        caller.hang_up(&mut call);
        eventually(SOON * 4, "the second relay has the mail", || {
            (server.mails().len() == count).then_some(())
        });
    }
    silent.set_nonblocking(true).expect("a socket");
    assert_eq!(
        silent.incoming().map_while(Result::ok).count(),
        1,
        "only the first mail waited for the silent relay"
    );
    let warning =
        demo.doctor_finding(1, demo.leader(1).expect("a leader"), "e-mail").expect("the doctor's warning");
    assert!(warning.1.contains("relay first timed out"), "{warning:?}");
}

#[test]
fn a_mailed_password_link_works_after_its_node_has_failed() {
    let demo = Demo::start();
    let server = MailServer::start("password-links");
    demo.apply(&json!({
        "mail_relays": [{"name": "main", "server": format!("smtp://127.0.0.1:{}", server.port),
            "from": "pbx@provider.example"}],
        "tenants": [{"name": "acme", "brand": {"name": "Acme Voice"},
            "users": [{"email": "invited@acme.example"}, {"email": "forgetful@acme.example"}]}],
    }));
    let post = |node, path: &str, body: serde_json::Value| {
        demo.request(node, "POST", path, &body.to_string()).expect("the node answers")
    };
    let (status, text) = post(1, "/v1/tenants/acme/users/invited@acme.example/invitation", json!({}));
    assert!(status == 201 && text.contains(r#""mailed":true"#), "{status} {text}");
    assert_eq!(post(1, "/v1/session/password-reset", json!({"email": "forgetful@acme.example"})).0, 202);
    let mails = eventually(SOON * 4, "both mails", || Some(server.mails()).filter(|mails| mails.len() == 2));
    assert_eq!(header(&mails[0], "Subject"), "Your invitation to Acme Voice");
    assert_eq!(header(&mails[1], "Subject"), "Reset your Acme Voice password");

    demo.kill(1);
    eventually(SOON * 4, "another node leads", || demo.leader(2).filter(|leader| *leader != 1));
    for (mail, email) in mails.iter().zip(["invited@acme.example", "forgetful@acme.example"]) {
        assert_eq!(header(mail, "To"), format!("<{email}>"));
        let text = mail.replace("=\r\n", "").replace("=3D", "=");
        let token =
            text.split_once("/#reset=").and_then(|(_, rest)| rest.split_whitespace().next()).expect("a link");
        let confirmation = json!({"token": token, "password": "a-long-one-please"});
        assert_eq!(post(2, "/v1/session/password-reset/confirm", confirmation.clone()).0, 204);
        assert_eq!(post(3, "/v1/session/password-reset/confirm", confirmation).0, 401);
        assert_eq!(post(3, "/v1/session", json!({"email": email, "password": "a-long-one-please"})).0, 201);
    }
}

#[test]
fn a_welcome_mail_outlasts_a_failing_relay_a_key_rotation_and_the_loss_of_its_node() {
    let demo = Demo::start();
    let server = MailServer::start("welcome-mails");
    std::fs::write(server.folder.join("refuse"), "").expect("a file");
    demo.apply(
        &json!({"mail_relays": [{"name": "main", "server": format!("smtp://127.0.0.1:{}", server.port),
        "from": "pbx@provider.example"}]}),
    );
    let post = |node, path: &str, body: serde_json::Value| {
        demo.request(node, "POST", path, &body.to_string()).expect("the node answers")
    };
    let person = json!({"extension": "7345", "name": "Zoe", "email": "zoe@acme.example"});
    let (status, text) = post(1, "/v1/tenants/acme/people", person);
    assert!(status == 201 && text.contains(r#""retrying":true"#), "{status} {text}");
    assert!(post(1, "/v1/cluster/key", json!({})).0 < 300);

    demo.kill(1);
    eventually(SOON * 4, "another node leads", || demo.leader(2).filter(|leader| *leader != 1));
    let task = || demo.items(2, "/v1/tasks").into_iter().find(|task| task["kind"] == "invitation");
    eventually(Duration::from_secs(60), "a failed retry", || task().filter(|task| task["error"].is_string()));
    std::fs::remove_file(server.folder.join("refuse")).expect("the file");
    eventually(Duration::from_secs(60), "the end of the task", || task().is_none().then_some(()));

    let mails = server.mails();
    assert_eq!((mails.len(), header(&mails[0], "To")), (1, "<zoe@acme.example>"));
    let text = mails[0].replace("=\r\n", "").replace("=3D", "=");
    let token = text.split_once("/#reset=").and_then(|(_, rest)| rest.split_whitespace().next());
    let choice = json!({"token": token, "password": "a-long-one-please"});
    assert_eq!(post(2, "/v1/session/password-reset/confirm", choice).0, 204);
}

#[test]
fn a_relay_takes_an_oauth_token_and_its_failure_is_an_alert() {
    let demo = Demo::start();
    let server = MailServer::start("oauth-relay");
    let issued = AtomicU32::new(1);
    let (at, requests) = web::serve(move |_| {
        let token = format!("token-{}", issued.fetch_add(1, Ordering::SeqCst));
        (200, json!({"access_token": token, "expires_in": 3600}).to_string())
    });
    let oauth = json!({"username": "pbx@provider.example", "token_url": format!("http://{at}/token"),
        "client_id": "tandem", "client_secret": "of-the-client", "scope": "smtp"});
    demo.apply(&json!({
        "mail_relays": [{"name": "main", "server": format!("smtp://127.0.0.1:{}", server.port),
            "from": "pbx@provider.example", "oauth": oauth}],
        "tenants": [{"name": "acme", "users": [{"email": "invited@acme.example"}]}],
    }));
    let write = |name: &str, text: &str| std::fs::write(server.folder.join(name), text).expect("a file");
    let accept =
        |token: &str| write("login", &format!("user=pbx@provider.example\x01auth=Bearer {token}\x01\x01"));
    let is_mailed = || {
        let path = "/v1/tenants/acme/users/invited@acme.example/invitation";
        demo.request(1, "POST", path, "{}").expect("the node answers").1.contains(r#""mailed":true"#)
    };
    let await_alert = |code: Option<&str>| {
        eventually(SOON, "the relay's alert", || {
            let alerts = demo.items(2, "/v1/alerts");
            let message =
                alerts.iter().find(|one| one["subject"] == "main").and_then(|one| one["message"].as_str());
            code.map_or(message.is_none(), |code| message.is_some_and(|text| text.contains(code)))
                .then_some(())
        });
    };

    accept("token-1");
    assert!(is_mailed() && is_mailed());
    let form = requests.recv_timeout(SOON).expect("a token request").body;
    assert_eq!(form, "grant_type=client_credentials&client_id=tandem&client_secret=of-the-client&scope=smtp");

    // The relay revokes the token, so the next mail needs a new one.
    accept("token-2");
    assert!(!is_mailed());
    await_alert(Some("535"));
    assert!(is_mailed());
    await_alert(None);

    write("reply", "550 5.4.5 daily quota exceeded");
    assert!(!is_mailed());
    await_alert(Some("5.4.5"));
    write("reply", "550 5.1.1 no such user");
    assert!(!is_mailed());
    await_alert(None);
    assert_eq!(server.mails().len(), 3);

    let (_, shown) = demo.get(1, "/v1/mail-relays/main").expect("the node answers");
    assert!(shown.contains("token_url") && !shown.contains("of-the-client"), "{shown}");
    let (status, text) = demo.request(1, "PUT", "/v1/mail-relays/main", &shown).expect("the node answers");
    assert_eq!(status, 200, "the stored secret stays: {text}");
    let moved = demo.request(1, "PUT", "/v1/mail-relays/main", &shown.replace("/token", "/other"));
    assert!(moved.expect("the node answers").1.contains("client_secret"), "it goes to no other URL");
}
