//! Tests the form and the import that add people. The crate `tandem-sheets` tests the file formats.

use crate::node::{Node, Reply};
use serde_json::json;

const STAFF: &str = "Ext.;Name;E-mail;MAC;Model;DID;Location\n\
    201;Jörg Müller;Jorg@acme.example;00:15:65:AA:BB:01;Yealink T54W;020 7946 0123;Leeds office\n\
    202;Kitchen;;;;;\n";

/// Returns the node and a token of acme's administrator.
async fn with_office() -> (Node, String) {
    let node = Node::with_tenants().await;
    let address = json!({"name": "Acme Ltd", "street": "4 Park Row", "city": "Leeds", "country": "GB"});
    let acme = json!({"name": "acme", "display_name": "Müller & Söhne", "language": "de",
        "dial_rules": {"country": "44", "national": "0", "emergency": ["999"]},
        "numbers": [{"number": "+442079460123", "to": {"extension": "101"}}],
        "locations": [{"name": "leeds", "display_name": "Leeds Office", "callback": "+441", "address": address}]});
    let globex = json!({"name": "globex", "users": [{"email": "gil@other.example"}]});
    let relay = json!({"name": "main", "server": "smtp://127.0.0.1:1", "from": "pbx@provider.example"});
    node.apply(json!({"mail_relays": [relay], "tenants": [acme, globex]})).await;
    let admin = node.tenant_token("acme").await;
    (node, admin)
}

async fn import(node: &Node, token: &str, query: &str, file: &str) -> Reply {
    let head = format!("POST /v1/tenants/acme/people/import{query} HTTP/1.1\r\nhost: x\r\nconnection: close");
    let request =
        format!("{head}\r\nauthorization: Bearer {token}\r\ncontent-length: {}\r\n\r\n{file}", file.len());
    node.raw(request.as_bytes()).await
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_creates_everything_once_and_welcomes_in_the_tenants_language() {
    let (node, admin) = with_office().await;
    let get = async |path: &str| node.get(&format!("/v1/tenants/acme/{path}")).await;
    let preview = import(&node, &admin, "?dry_run=true", STAFF).await;
    assert_eq!(preview.body["people"][0]["did"], "+442079460123", "{}", preview.text);
    assert_eq!(get("extensions/201").await.status, 404);

    let done = import(&node, &admin, "", STAFF).await;
    assert_eq!([&done.body["people"][0]["mailed"], &done.body["people"][1]["new_user"]], [true, false]);
    let extension = get("extensions/201").await.body;
    let found = [&extension["forward"]["no_answer"], &extension["email"], &extension["location"]];
    assert_eq!(found, ["voicemail", "jorg@acme.example", "leeds"]);
    assert_eq!(get("users/jorg@acme.example").await.field("extension"), "201");
    assert_eq!(get("devices/001565aabb01").await.field("vendor"), "yealink");
    assert_eq!(get("numbers/+442079460123").await.body["to"], json!({"extension": "201"}));

    let again = import(&node, &admin, "", STAFF).await;
    assert_eq!(again.body["people"][0]["new_extension"], false, "{}", again.text);
    let mails = node.mailbox.wait_for(1).await;
    assert_eq!((mails.len(), mails[0].subject.as_str()), (1, "Ihre Einladung zu Tandem"));
    for text in ["201", "+442079460123", "Müller & Söhne", "#reset="] {
        assert!(mails[0].text.contains(text), "{}", mails[0].text);
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn every_fault_is_named_and_nothing_is_created() {
    let (node, admin) = with_office().await;
    let before = node.get("/v1/config").await.body;
    let bad = "201;Twin;jorg@acme.example\n101;Bob;gil@other.example\n2o4;;no-address;0015;;+442;York\n";
    let refused = import(&node, &admin, "", &format!("{STAFF}{bad}")).await;
    let expected = [
        "line 4: the extension \"201\" is also in an earlier row",
        "line 4: the e-mail address \"jorg@acme.example\" is also in an earlier row",
        "line 5: the extension \"101\" belongs to Ann",
        "line 5: the e-mail address \"gil@other.example\" is already in use",
        "line 6: the extension \"2o4\" is not 1 to 15 digits",
        "line 6: the name is missing",
        "line 6: the e-mail address \"no-address\" is not valid",
        "line 6: the MAC address \"0015\" is not 12 hexadecimal digits, such as 00:15:65:aa:bb:cc",
        "line 6: the DID \"+442\" is not one of the tenant's numbers",
        "line 6: the location \"York\" does not exist; add it first",
    ];
    assert_eq!((refused.status, &refused.body["errors"]), (422, &json!(expected)));
    assert_eq!(node.get("/v1/config").await.body, before);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_form_names_a_faulty_field_and_returns_the_link_if_the_mail_fails() {
    let (node, admin) = with_office().await;
    let add = async |extension: &str, email: &str| {
        let person = json!({"extension": extension, "name": "Zoé", "email": email, "language": "fr"});
        node.send("POST", "/v1/tenants/acme/people", &admin, person).await
    };
    assert_eq!(add("101", "zoe@acme.example").await.body["field"], "extension");
    assert_eq!(add("203", "zoe@acme.example").await.field("link"), "");
    assert_eq!(node.mailbox.wait_for(1).await[0].subject, "Votre invitation à Tandem");
    *node.mailbox.error.lock().unwrap() = Some("down".to_owned());
    let unsent = add("204", "zoe2@acme.example").await;
    assert!(unsent.field("link").contains("#reset=") && unsent.body["mailed"] == false, "{}", unsent.text);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn only_an_unsent_welcome_mail_stays_in_the_outbox_until_its_link_is_used() {
    let (node, admin) = with_office().await;
    let queued = || node.cluster.view().outbox.invitations().count();
    let sent = import(&node, &admin, "", STAFF).await;
    assert_eq!((&sent.body["people"][0]["retrying"], queued()), (&json!(false), 0), "{}", sent.text);

    *node.mailbox.error.lock().unwrap() = Some("down".to_owned());
    let person = json!({"extension": "203", "name": "Zoé", "email": "zoe@acme.example"});
    let unsent = node.send("POST", "/v1/tenants/acme/people", &admin, person).await;
    assert_eq!((&unsent.body["retrying"], queued()), (&json!(true), 1), "{}", unsent.text);
    let (view, link) = (node.cluster.view(), unsent.field("link"));
    let ((acme, _), stored) =
        view.config().tokens.iter().find(|(_, token)| token.user == "zoe@acme.example").unwrap();
    let (token, mail) = tandem_api::invitation_mail(&node.cluster, &view, *acme, stored).unwrap();
    assert!(token.hash == stored.hash && mail.text.contains(&link), "a retry has the same link");

    let choice = json!({"token": link.split_once("#reset=").unwrap().1, "password": "a-long-one-please"});
    assert_eq!(node.send("POST", "/v1/session/password-reset/confirm", "", choice).await.status, 204);
    assert_eq!(queued(), 0);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_person_who_is_added_at_two_nodes_at_once_has_one_link_and_both_responses_show_it() {
    let (node, admin) = with_office().await;
    let other = node.twin().await;
    *node.mailbox.error.lock().unwrap() = Some("down".to_owned());
    let person = json!({"extension": "203", "name": "Zoé", "email": "zoe@acme.example"});
    let add = async |at: &Node| {
        at.request("POST", "/v1/tenants/acme/people", &admin, Some(&person), &[("idempotency-key", "k")])
            .await
    };
    let (first, second) = tokio::join!(add(&node), add(&other));
    assert!(first.field("link").contains("#reset="), "{}", first.text);
    assert_eq!(
        (second.field("link"), node.cluster.view().outbox.invitations().count()),
        (first.field("link"), 1)
    );
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_preview_refuses_an_emergency_number_and_that_of_a_shared_mailbox() {
    let (node, admin) = with_office().await;
    node.apply(json!({"tenants": [{"name": "acme", "mailboxes": [{"number": "290"}]}]})).await;
    let refused = import(&node, &admin, "?dry_run=true", "Ext.;Name;E-mail\n999;Bob;\n290;Eve;\n").await;
    let expected = [
        "line 2: the extension \"999\" is an emergency number",
        "line 3: the extension \"290\" is the number of a shared mailbox",
    ];
    assert_eq!(refused.body["errors"], json!(expected), "{}", refused.text);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_administrator_sees_the_parts_of_a_street_before_a_location_is_saved() {
    let (node, admin) = with_office().await;
    let path = "/v1/tenants/acme/emergency/street-parts?street=Unit%205,%2020a%20Mill%20Lane";
    let guess = node.request("GET", path, &admin, None, &[]).await.body;
    let found = [
        &guess["parts"]["house_number"],
        &guess["parts"]["house_suffix"],
        &guess["parts"]["road"],
        &guess["rest"],
    ];
    assert_eq!(found, ["20", "a", "Mill Lane", "Unit 5"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_sets_mobiles_roles_and_memberships_and_only_notes_unknown_ones() {
    let (node, admin) = with_office().await;
    let lists = json!({"name": "acme", "queues": [{"name": "desk"}], "ring_groups": [{"name": "sales", "members": [{"to": "101"}]}]});
    node.apply(json!({"tenants": [lists]})).await;
    let file = "Extension,Name,Email,Mobile,Role,Group,Queue\n\
        201,Ida Ash,ida@acme.example,07700 900123,supervisor,Sales,desk\n\
        202,Joe Elm,joe@acme.example,ask Ida,Supervisor,Workshop,Desk\n";
    let done = import(&node, &admin, "?no_mail=true", file).await;
    assert!(done.text.contains("Workshop, which is no ring group"), "{}", done.text);
    for (path, field, expected) in [
        ("extensions/201", "/mobile", "+447700900123"),
        ("users/ida@acme.example", "/role", "supervisor"),
        ("users/joe@acme.example", "/role", "user"),
        ("queues/desk", "/agents/1/extension", "202"),
        ("ring-groups/sales", "/members/1/to", "201"),
    ] {
        assert_eq!(
            node.get(&format!("/v1/tenants/acme/{path}")).await.body.pointer(field),
            Some(&json!(expected))
        );
    }
    node.stop().await;
}
