//! Tests the configuration of CRMs, and the phone book with its import, export and the desk phones' files.

use crate::node::{Node, Reply};
use serde_json::json;

const SECRET: &str = "0123456789abcdef";
const MAC: &str = "001565aabbcc";

async fn import(node: &Node, query: &str, file: &str) -> Reply {
    let (token, length) = (&node.operator, file.len());
    let request = format!(
        "POST /v1/tenants/acme/phone-book{query} HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\
         authorization: Bearer {token}\r\ncontent-length: {length}\r\n\r\n{file}"
    );
    node.raw(request.as_bytes()).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_connection_is_checked_against_its_template_and_keeps_its_secret_to_itself() {
    let node = Node::with_tenants().await;
    let (admin, path) = (node.tenant_token("acme").await, "/v1/tenants/acme/crms/sales");
    let put = async |body| node.send("PUT", path, &admin, body).await;
    let url = "http://127.0.0.1:9";
    let refused = put(json!({"template": "espocrm", "url": url})).await;
    assert!(refused.status == 422 && refused.text.contains("secrets lacks api_key"), "{}", refused.text);
    assert!(put(json!({"template": "nothing", "url": url})).await.text.contains("CRM template nothing"));
    let stored = put(json!({"template": "espocrm", "url": url, "secrets": {"api_key": "hush"}})).await;
    assert!(stored.status == 200 && !stored.text.contains("hush"), "{}", stored.text);
    assert_eq!(put(json!({"template": "espocrm", "url": url, "log_calls": false})).await.status, 200);
    assert_eq!(put(json!({"template": "espocrm", "url": "http://127.0.0.1:10"})).await.status, 422);
    let moved =
        json!({"tenants": [{"name": "acme", "crms": [{"name": "sales", "url": "http://127.0.0.1:10"}]}]});
    assert_eq!(node.send("POST", "/v1/config", &node.operator, moved).await.status, 422);
    assert!(!node.get("/v1/config").await.text.contains("hush"));
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_tenants_crm_cannot_be_on_an_inner_network() {
    let node = Node::with_tenants().await;
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let crm = json!({"name": "a", "template": "espocrm", "url": url, "secrets": {"api_key": "k"}});
    node.apply(json!({"tenants": [{"name": "acme", "crms": [crm]}]})).await;
    let test = async |number| {
        node.send("POST", "/v1/tenants/acme/crms/a/lookup", &node.operator, json!({"number": number})).await
    };
    assert_eq!(test("1' OR '1").await.status, 422);
    assert!(test("+442079460321").await.body["error"].is_string());
    listener.set_nonblocking(true).unwrap();
    assert!(listener.accept().is_err(), "nothing connected");
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_providers_template_is_validated_and_offered_without_its_requests() {
    let node = Node::with_tenants().await;
    let put = async |text: &str| {
        let template =
            json!({"title": "Desk", "log": [{"method": "POST", "path": "/private", "json": {"id": text}}]});
        node.send("PUT", "/v1/crm-templates/desk", &node.operator, template).await
    };
    assert!(put("{{callid}}").await.text.contains(r#"log step 1: the variable \"callid\" is not set here"#));
    assert_eq!(put("{{call_id}}").await.status, 200);
    let offers = node.get("/v1/tenants/acme/crm-catalog").await;
    assert_eq!((offers.column("name").len(), offers.text.contains("/private")), (9, false));
    node.apply(json!({"tenants": [{"name": "acme", "crms": [{"name": "a", "template": "desk", "url": "https://desk.invalid"}]}]})).await;
    assert_eq!(node.request("DELETE", "/v1/crm-templates/desk", &node.operator, None, &[]).await.status, 422);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_is_previewed_merged_and_exported() {
    let node = Node::with_tenants().await;
    let file = "Name,Mobile\nDana Reyes,+44 7700 900123\nBob,\n";
    let preview = import(&node, "?dry_run=true", file).await;
    assert_eq!([&preview.body["added"], &preview.body["skipped"]], [1, 1], "{}", preview.text);
    assert!(node.get("/v1/tenants/acme/contacts").await.column("id").is_empty());
    assert_eq!(import(&node, "", file).await.body["added"], 1);
    assert_eq!(node.get("/v1/tenants/acme/contacts?q=900123").await.column("id"), ["dana-reyes"]);
    let cards = node.get("/v1/tenants/acme/phone-book?format=vcard").await.text;
    assert!(cards.contains("TEL;TYPE=CELL:+447700900123"), "{cards}");
    assert_eq!(import(&node, "", &cards).await.body["unchanged"], 1);
    assert!(!node.get("/v1/tenants/globex/phone-book").await.text.contains("Dana"));
    assert_eq!(import(&node, "", "nonsense").await.status, 422);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_user_adds_contacts_and_numbers_but_renames_no_caller() {
    let node = Node::with_tenants().await;
    let user = json!({"tenant": "acme", "role": "user", "extension": "101"});
    let user = node.send("POST", "/v1/tokens", &node.operator, user).await.field("token");
    let add = async |tenant: &str, name: &str, number: &str| {
        let contact = json!({"id": "dana", "name": name, "numbers": [{"number": number}]});
        node.send("POST", &format!("/v1/tenants/{tenant}/contacts"), &user, contact).await
    };
    assert_eq!(add("acme", " Dana ", "+44 7700 900123").await.field("id"), "dana");
    assert_eq!(add("acme", "dana", "+442079460321").await.body["numbers"][1]["number"], "+442079460321");
    let eve = json!({"name": "Eve", "numbers": [{"number": "+442079460999"}]});
    for _ in 0..2 {
        let key = [("idempotency-key", "k")];
        let reply = node.request("POST", "/v1/tenants/acme/contacts", &user, Some(&eve), &key).await;
        assert_eq!(reply.field("id"), "eve");
    }
    add("acme", "Aaron", "+447700900123").await.assert_problem(409, "as Dana");
    add("acme", "Dana", "call me").await.assert_problem(422, "no phone number");
    assert_eq!(add("globex", "Dana", "+447700900123").await.status, 404);
    assert_eq!(node.get("/v1/tenants/acme/contacts").await.column("name"), ["Dana", "Eve"]);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn each_vendors_phone_gets_its_tenants_phone_book_with_its_own_secret() {
    let node = Node::with_tenants().await;
    let get = async |path: String| node.request("GET", &format!("/provision/{path}"), "", None, &[]).await;
    import(&node, "", "Name,Mobile,Fax\nD <&> Co,+447700900123,+44999\n").await;
    for (vendor, settings, points_to, root) in [
        (
            "yealink",
            format!("{MAC}.cfg"),
            format!("{SECRET}/{MAC}/phonebook.xml\n"),
            "<YealinkIPPhoneDirectory>",
        ),
        ("grandstream", format!("cfg{MAC}.xml"), format!("{SECRET}/{MAC}</P331>"), "<AddressBook>"),
        ("poly", format!("{MAC}.cfg"), format!("CONTACTS_DIRECTORY=\"{MAC}\""), "<item_list>"),
        (
            "snom",
            format!("snomD785-{MAC}.htm"),
            format!("{SECRET}/{MAC}/phonebook.xml<"),
            "<SnomIPPhoneDirectory>",
        ),
        ("cisco", format!("{MAC}.xml"), format!("{SECRET}/{MAC}/phonebook.xml<"), "<CiscoIPPhoneDirectory>"),
    ] {
        let device =
            json!({"mac": MAC, "vendor": vendor, "model": "m", "extension": "101", "secret": SECRET});
        node.apply(json!({"tenants": [{"name": "acme", "devices": [device]}]})).await;
        assert!(get(format!("{SECRET}/{settings}")).await.text.contains(&points_to), "{vendor}");
        let file = if vendor == "poly" { "000000000000-directory.xml" } else { "phonebook.xml" };
        let book = get(format!("{SECRET}/{MAC}/{file}")).await.text;
        for part in [root, ">Ann<", ">101<", ">D &lt;&amp;&gt; Co<", ">+447700900123<"] {
            assert!(book.contains(part) && !book.contains("+44999"), "{part} in {book}");
        }
        assert_eq!(get(format!("fedcba9876543210/{MAC}/{file}")).await.status, 404);
    }
    let rows: String = (0..40).map(|row| format!("Z{row:02},{row}00\n")).collect();
    import(&node, "", &format!("Name,Phone\n{rows}")).await;
    let menu = get(format!("{SECRET}/{MAC}/phonebook.xml")).await.text;
    assert!(menu.contains("<Name>Z30 - Z39</Name>") && menu.contains("phonebook.xml?page=1<"), "{menu}");
    assert_eq!(
        get(format!("{SECRET}/{MAC}/phonebook.xml?page=1")).await.text.matches("<Telephone>").count(),
        10
    );
    node.stop().await;
}
