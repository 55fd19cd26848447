//! Tests the search box, alerts, a deck's rates, parking slots and a trunk's status.

use crate::node::Node;
use serde_json::{Value, json};
use tandem_state::{CallDirection, CallId, Cause, ClusterTime, Command, Party, Principal, RefusedCall};

async fn apply(node: &Node, file: Value) {
    let reply = node.request("POST", "/v1/config", &node.operator, Some(&file), &[]).await;
    assert_eq!(reply.status, 200, "{}", reply.text);
}

async fn token(node: &Node, body: Value) -> String {
    let reply = node.request("POST", "/v1/tokens", &node.operator, Some(&body), &[]).await;
    reply.body["token"].as_str().unwrap_or_else(|| panic!("{}", reply.text)).to_owned()
}

/// These fields of each item, joined by spaces.
async fn rows(node: &Node, token: &str, path: &str, fields: &[&str]) -> Vec<String> {
    let reply = node.request("GET", path, token, None, &[]).await;
    let items = reply.body["items"].as_array().unwrap_or_else(|| panic!("{path}: {}", reply.text));
    let row = |item: &Value| {
        let texts: Vec<&str> = fields.iter().map(|field| item[*field].as_str().unwrap_or("-")).collect();
        texts.join(" ")
    };
    items.iter().map(row).collect()
}

async fn search(node: &Node, token: &str, term: &str) -> Vec<String> {
    let term: Vec<String> = term.bytes().map(|byte| format!("%{byte:02X}")).collect();
    rows(node, token, &format!("/v1/search?q={}", term.concat()), &["kind", "tenant", "key"]).await
}

#[tokio::test(flavor = "multi_thread")]
async fn search_finds_numbers_and_macs_as_typed_and_only_what_the_role_may_read() {
    let node = Node::with_tenants().await;
    let acme = json!({"name": "acme", "numbers": [{"number": "+442079460123", "to": {"extension": "101"}}],
        "devices": [{"mac": "001565aabbcc", "vendor": "yealink", "model": "t54w"}],
        "rotas": [{"name": "duty", "display_name": "Night vet", "members": ["101"]}],
        "users": [{"email": "ann@acme.example", "role": "tenant_admin"}]});
    let trunk = json!({"name": "annex", "proxy": "sip:127.0.0.9"});
    apply(&node, json!({"tenants": [acme], "trunks": [trunk]})).await;
    let (operator, admin) = (&node.operator, &node.tenant_token("acme").await);
    let user = &token(&node, json!({"tenant": "acme", "role": "user", "extension": "101"})).await;
    let other_tenant = &node.tenant_token("globex").await;

    let all = ["extension acme 101", "extension globex 101", "user acme ann@acme.example", "trunk - annex"];
    assert_eq!(search(&node, operator, "ANN").await, all);
    assert_eq!(search(&node, admin, "ann").await, ["extension acme 101", "user acme ann@acme.example"]);
    assert_eq!(search(&node, user, "ann").await, ["extension acme 101"]);
    for (term, found) in [
        ("020 7946 0123", "number acme +442079460123"),
        ("+44 (0)20 7946-0123", "number acme +442079460123"),
        ("00:15:65:AA:BB:CC", "device acme 001565aabbcc"),
    ] {
        assert_eq!(search(&node, admin, term).await, [found], "{term}");
        assert!(search(&node, user, term).await.is_empty(), "{term}");
        assert!(search(&node, other_tenant, term).await.is_empty(), "{term}");
    }
    assert_eq!(search(&node, admin, "night").await, ["rota acme duty"]);
    assert_eq!(search(&node, operator, "globex").await, ["tenant globex globex"]);
    assert!(search(&node, admin, "globex").await.is_empty());
    assert!(search(&node, operator, " ").await.is_empty());
    assert_eq!(node.get(&format!("/v1/search?q={}", "a".repeat(201))).await.status, 400);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn searches_find_display_names_without_their_accents() {
    let node = Node::with_tenants().await;
    let admin = &node.tenant_token("acme").await;
    let name = json!({"display_name": "Müller & Söhne"});
    assert_eq!(node.send("PUT", "/v1/tenants/acme/display-name", admin, name).await.status, 204);
    let queue = "/v1/tenants/acme/queues/desk";
    node.send("PUT", queue, admin, json!({"display_name": "Réception"})).await;
    assert_eq!(node.send("PUT", queue, admin, json!({})).await.field("display_name"), "Réception");
    assert_eq!(search(&node, admin, "sohne").await, ["tenant acme acme"]);
    assert_eq!(search(&node, admin, "RECEPTION").await, ["queue acme desk"]);
    assert_eq!(node.get("/v1/tokens?q=sohne").await.column("tenant"), ["acme"]);
    assert_eq!(node.get("/v1/tenants?q=muller").await.column("name"), ["acme"]);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn search_returns_ten_of_a_kind_with_the_exact_match_first() {
    let node = Node::with_tenants().await;
    let extension = |number: u32| json!({"number": number.to_string(), "password": "a-long-one-please"});
    let extensions: Vec<Value> = (1_770..1_780).chain(2_770..2_780).chain([77]).map(extension).collect();
    apply(&node, json!({"tenants": [{"name": "acme", "extensions": extensions}]})).await;
    let found = search(&node, &node.operator, "77").await;
    assert_eq!((found.len(), found[0].as_str()), (10, "extension acme 77"));
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_call_id_finds_an_ended_call_for_its_tenant_and_its_parties_only() {
    let node = Node::with_tenants().await;
    let party = |number: &str| Party { number: number.to_owned(), name: String::new() };
    let (id, own) = (CallId(0xabc), node.cluster.node_id());
    let view = node.cluster.view();
    let refused = RefusedCall {
        verification: None,
        trunk: String::new(),
        id,
        tenant: view.tenant_by_name("acme").unwrap().0,
        direction: CallDirection::Internal,
        from: party("102"),
        to: party("103"),
        start: ClusterTime(1),
        cause: Cause::UnknownNumber,
        faults: Vec::new(),
        answer: None,
        end: None,
        dialled: String::new(),
        measured: None,
        provenance: None,
    };
    // Only a node with a lease may write a CDR.
    while node.cluster.view().nodes.is_down(own) {
        let next = node.cluster.applied() + 1;
        assert!(node.cluster.wait_applied(next, std::time::Duration::from_secs(20)).await);
    }
    let node_epoch = node.cluster.view().nodes.records()[&own].epoch;
    let command = Command::RefuseCall { node_epoch, refused };
    node.cluster.propose(Principal::Node(own), None, command).await.unwrap().outcome.unwrap();

    let admin = node.tenant_token("acme").await;
    for term in [id.to_string(), format!("{id}-1").to_uppercase()] {
        assert_eq!(search(&node, &admin, &term).await, [format!("call acme {id}")]);
    }
    let user = token(&node, json!({"tenant": "acme", "role": "user", "extension": "101"})).await;
    for outsider in [user, node.tenant_token("globex").await] {
        assert!(search(&node, &outsider, &id.to_string()).await.is_empty());
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn alerts_follow_their_cause_and_a_tenant_sees_only_its_own() {
    let node = Node::with_tenants().await;
    let tenant = |name: &str, balance: &str| {
        let account = json!({"balance": balance, "rate_deck": "retail", "warn_below": "5.00"});
        json!({"name": name, "currency": "GBP", "account": account})
    };
    let auth = json!({"username": "us", "password": "a-long-one-please", "register": true});
    let file = json!({"rate_decks": [{"name": "retail", "currency": "GBP"}],
        "trunks": [{"name": "carrier", "proxy": "sip:127.0.0.9", "auth": auth}],
        "tenants": [tenant("acme", "4.00"), tenant("globex", "0.00")]});
    apply(&node, file).await;
    let trunk = async || node.get("/v1/trunks").await.body["items"][0].clone();
    let register = async |failure: Option<u16>| {
        let command = Command::SetTrunkRegistration { trunk: "carrier".into(), failure, flow: None };
        let principal = Principal::Node(node.cluster.node_id());
        node.cluster.propose(principal, None, command).await.unwrap().outcome.unwrap();
    };
    let alerts = async |token: &str| {
        let mut all = rows(&node, token, "/v1/alerts", &["severity", "kind", "subject"]).await;
        // The node counts as down until its first lease.
        all.retain(|alert| !alert.contains("node_"));
        all
    };
    let new = trunk().await;
    assert_eq!((&new["registration"], new.get("asr_percent")), (&json!("pending"), Some(&Value::Null)));

    register(Some(403)).await;
    assert!(trunk().await["registration_error"].as_str().unwrap().contains("password"));
    let all =
        ["critical trunk_unregistered carrier", "critical low_balance globex", "warning low_balance acme"];
    assert_eq!(alerts(&node.operator).await, all);
    assert_eq!(alerts(&node.tenant_token("acme").await).await, ["warning low_balance acme"]);

    register(None).await;
    let entry = json!({"kind": "top_up", "amount": "1.00", "reason": "cash"});
    node.request("POST", "/v1/tenants/acme/ledger", &node.operator, Some(&entry), &[]).await;
    assert_eq!(alerts(&node.operator).await, ["critical low_balance globex"]);
    let registered = trunk().await;
    assert_eq!(registered["registration"], "registered");
    let saved = node.request("PUT", "/v1/trunks/carrier", &node.operator, Some(&registered), &[]).await;
    assert_eq!(saved.status, 200, "a trunk can be sent back as it was read: {}", saved.text);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_decks_rates_include_imported_versions_and_markup() {
    let node = Node::start().await;
    let rate = |prefix: &str, price: &str| json!({"prefix": prefix, "per_minute": price});
    let carrier = json!({"name": "carrier", "currency": "GBP", "rates": [rate("+44", "0.10")]});
    let retail = json!({"name": "retail", "currency": "GBP", "markup": {"on": "carrier", "percent": "50"},
        "rates": [rate("+33", "0.07"), rate("+447", "0.09")]});
    apply(&node, json!({"rate_decks": [carrier]})).await;
    apply(&node, json!({"rate_decks": [retail]})).await;
    let sheet = "prefix,per_minute\n1,0.02\n44,0.04\n4420,0.06\n447,0.08\n";
    let path = "/v1/rate-decks/carrier/versions?since=2060-01-01T00:00:00Z";
    let head = format!("POST {path} HTTP/1.1\r\nhost: x\r\nconnection: close");
    let length = sheet.len();
    let request = format!(
        "{head}\r\ncontent-length: {length}\r\nauthorization: Bearer {}\r\n\r\n{sheet}",
        node.operator
    );
    assert_eq!(node.raw(request.as_bytes()).await.status, 200);

    let rates = async |path: &str| rows(&node, &node.operator, path, &["prefix", "per_minute"]).await;
    assert_eq!(rates("/v1/rate-decks/carrier/rates").await, ["+44 0.10"]);
    let later = "/v1/rate-decks/retail/rates?at=2061-01-01T00:00:00Z";
    let first = node.get(&format!("{later}&limit=3")).await.body;
    assert_eq!((&first["total"], &first["items"][2]["per_minute"]), (&json!(5), &json!("0.06")));
    let rest = format!("{later}&cursor={}", first["next_cursor"].as_str().unwrap());
    assert_eq!(rates(&rest).await, ["+4420 0.09", "+447 0.09"]);
    assert_eq!(rates(&format!("{later}&q=0044")).await, ["+44 0.06", "+4420 0.09", "+447 0.09"]);
    assert_eq!(rates(&format!("{later}&q=441614960")).await, ["+44 0.06"]);
    assert_eq!(rates(&format!("{later}&number=%2B447700900123")).await, ["+447 0.09"]);
    assert!(rates(&format!("{later}&number=%2B49301")).await.is_empty());
    for (path, status) in
        [("retail/rates?at=soon", 400), ("retail/rates?number=home", 400), ("none/rates", 404)]
    {
        assert_eq!(node.get(&format!("/v1/rate-decks/{path}")).await.status, status, "{path}");
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_user_reads_the_parking_slots_of_its_own_tenant_only() {
    let node = Node::with_tenants().await;
    let user = token(&node, json!({"tenant": "acme", "role": "user", "extension": "101"})).await;
    assert!(rows(&node, &user, "/v1/tenants/acme/parking", &["slot"]).await.is_empty());
    assert_eq!(node.request("GET", "/v1/tenants/globex/parking", &user, None, &[]).await.status, 404);
    node.stop().await;
}
