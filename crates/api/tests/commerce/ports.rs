//! Port orders and their documents.

use serde_json::{Value, json};

use crate::node::Reply;
use crate::node::shop::{Shop, address, did};

const ONE: &str = "+441134960001";
const TWO: &str = "+441134960002";
const PDF: &[u8] = b"%PDF-1.4 signed";

fn form() -> Value {
    json!({"numbers": [ONE, "0113 496 0002"], "to": {"extension": "101"},
        "holder": {"address": address(), "contact": "Ann Baker", "pin": "PAC-4711"}})
}

async fn upload(shop: &Shop, token: &str, port: &str, query: &str, bytes: &[u8]) -> Reply {
    let head = format!(
        "POST /v1/tenants/{port}/documents?{query} HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\
         authorization: Bearer {token}\r\ncontent-length: {}\r\n\r\n",
        bytes.len()
    );
    shop.node.raw(&[head.as_bytes(), bytes].concat()).await
}

/// Creates a draft of acme, and returns its path.
async fn draft(shop: &Shop, token: &str, form: Value) -> String {
    format!("acme/port-orders/{}", shop.send("POST", token, "acme/port-orders", form).await.field("id"))
}

#[tokio::test(flavor = "multi_thread")]
async fn each_number_of_a_port_in_has_its_own_state_and_only_a_completed_one_is_charged() {
    let shop = Shop::open().await;
    let port = draft(&shop, &shop.acme, form()).await;
    let submit = async || shop.call("POST", &shop.acme, &format!("{port}/submit")).await;
    let progress =
        async |news: Value| shop.send("POST", &shop.operator, &format!("{port}/progress"), news).await;
    let created = shop.get(&shop.acme, &port).await;
    assert_eq!((&created.body["missing"], created.field("fee")), (&json!(["loa", "bill"]), "20.00".into()));
    assert!(created.body["has_pin"] == true && !created.text.contains("PAC-4711"), "{}", created.text);
    submit().await.assert_problem(422, "LOA");
    for query in ["kind=loa", "kind=bill"] {
        assert_eq!(upload(&shop, &shop.acme, &port, query, PDF).await.status, 201);
    }
    assert_eq!(submit().await.field("state"), "submitted");
    shop.send("PUT", &shop.acme, &port, form()).await.assert_problem(409, "draft");

    progress(json!({"state": "action_required"})).await.assert_problem(422, "reason");
    assert_eq!(progress(json!({"state": "action_required", "reason": "Wrong name"})).await.status, 200);
    let mut corrected = form();
    corrected["holder"] = json!({"address": address(), "contact": "Bob Baker"});
    assert_eq!(shop.send("PUT", &shop.acme, &port, corrected).await.body["has_pin"], true);
    assert_eq!(submit().await.field("state"), "submitted");

    progress(json!({"state": "scheduled"})).await.assert_problem(422, "foc");
    let scheduled =
        progress(json!({"state": "scheduled", "numbers": [ONE], "foc": "2099-01-15T09:00:00Z"})).await;
    assert_eq!([scheduled.field("state"), scheduled.field("foc")], ["submitted", "2099-01-15T09:00:00.000Z"]);
    assert_eq!(shop.get(&shop.acme, "acme/numbers").await.column("number"), [ONE], "the routing is ready");
    assert_eq!(
        progress(json!({"state": "rejected", "numbers": [TWO], "reason": "Ceased"})).await.status,
        200
    );
    let done = progress(json!({"state": "completed"})).await.body;
    assert_eq!([&done["numbers"][0]["state"], &done["numbers"][1]["state"]], ["completed", "rejected"]);
    assert_eq!(shop.balance("acme").await, "90.00");
    progress(json!({"state": "submitted"})).await.assert_problem(409, "ended");
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn documents_are_checked_by_content_and_no_other_tenant_reaches_a_port_order() {
    let shop = Shop::open().await;
    let port = draft(&shop, &shop.acme, form()).await;
    upload(&shop, &shop.acme, &port, "kind=loa&name=loa.pdf", b"Dear Sirs").await.assert_problem(422, "PNG");
    let large = [PDF, &vec![0; 10 * 1024 * 1024]].concat();
    upload(&shop, &shop.acme, &port, "kind=loa", &large).await.assert_problem(413, "10 MiB");
    assert_eq!(upload(&shop, &shop.acme, &port, "kind=loa&name=our%20%22LOA%22.txt", PDF).await.status, 201);
    assert_eq!(upload(&shop, &shop.acme, &port, "kind=bill", b"\xff\xd8\xff\xe0").await.status, 201);
    let file = shop.get(&shop.acme, &format!("{port}/documents/0")).await;
    assert_eq!(file.text.as_bytes(), PDF);
    assert_eq!(file.header("content-disposition"), Some("attachment; filename=\"our__loa_.pdf\""));
    assert_eq!(
        shop.get(&shop.acme, &format!("{port}/documents/1")).await.header("content-type"),
        Some("image/jpeg")
    );
    assert_eq!(shop.get(&shop.acme, &format!("{port}/documents/2")).await.status, 404);

    let comment = async |token: &str, port: &str| {
        shop.send("POST", token, &format!("{port}/comments"), json!({"text": "Any news?"})).await
    };
    assert_eq!(comment(&shop.acme, &port).await.body["comments"][0]["party"], "customer");
    assert_eq!(comment(&shop.operator, &port).await.body["comments"][1]["party"], "staff");
    for foreign in [port.clone(), port.replace("acme", "kiosk")] {
        for (method, rest) in [("GET", ""), ("GET", "/documents/0"), ("POST", "/submit"), ("POST", "/cancel")]
        {
            assert_eq!(
                shop.call(method, &shop.kiosk, &format!("{foreign}{rest}")).await.status,
                404,
                "{rest}"
            );
        }
        assert_eq!(shop.send("PUT", &shop.kiosk, &foreign, form()).await.status, 404);
        assert_eq!(comment(&shop.kiosk, &foreign).await.status, 404);
        assert_eq!(upload(&shop, &shop.kiosk, &foreign, "kind=loa", PDF).await.status, 404);
    }
    assert_eq!(shop.node.get("/v1/port-orders").await.column("tenant"), ["acme"]);
    assert!(shop.node.request("GET", "/v1/port-orders", &shop.rita, None, &[]).await.column("id").is_empty());
    assert_eq!(shop.call("POST", &shop.acme, &format!("{port}/cancel")).await.field("state"), "cancelled");
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_form_is_checked_and_only_an_operator_chooses_the_supplier() {
    let shop = Shop::open().await;
    shop.add_supplier("north", &[]).await;
    shop.add_supplier("south", &[]).await;
    for (status, field, value) in [
        (422, "numbers", json!(["4960001"])),
        (422, "to", json!(null)),
        (422, "to", json!({"extension": "199"})),
        (422, "destinations", json!({"+441134960009": {"extension": "101"}})),
        (422, "requested", json!("2001-01-15")),
        (403, "supplier", json!("south")),
    ] {
        let mut bad = form();
        bad[field] = value;
        shop.send("POST", &shop.acme, "acme/port-orders", bad).await.assert_problem(status, field);
    }
    let mut chosen = form();
    chosen["supplier"] = "south".into();
    let key = [("idempotency-key", "port-1")];
    let create = async || {
        shop.node.request("POST", "/v1/tenants/acme/port-orders", &shop.operator, Some(&chosen), &key).await
    };
    let id = create().await.field("id");
    assert_eq!(create().await.field("id"), id);
    let edited = shop.send("PUT", &shop.acme, &format!("acme/port-orders/{id}"), form()).await;
    assert!(edited.status == 200 && !edited.text.contains("south"), "{}", edited.text);
    assert_eq!(shop.get(&shop.operator, "acme/port-orders").await.column("supplier"), ["south"]);
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn only_an_operator_ports_a_number_out() {
    let shop = Shop::open().await;
    let number = "+442079460100";
    assert_eq!(shop.order(&shop.acme, "acme", json!([did(number)])).await.status, 201);
    let form = json!({"direction": "out", "numbers": [number]});
    assert_eq!(shop.send("POST", &shop.acme, "acme/port-orders", form.clone()).await.status, 403);
    let port = draft(&shop, &shop.operator, form).await;
    for verb in ["submit", "cancel"] {
        assert_eq!(shop.call("POST", &shop.acme, &format!("{port}/{verb}")).await.status, 403);
    }
    assert_eq!(shop.call("POST", &shop.operator, &format!("{port}/submit")).await.status, 200);
    assert_eq!(shop.state_of(number).await, "porting_out");
    for (token, status) in [(&shop.acme, 403), (&shop.operator, 200)] {
        let reply =
            shop.send("POST", token, &format!("{port}/progress"), json!({"state": "completed"})).await;
        assert_eq!(reply.status, status, "{}", reply.text);
    }
    assert_eq!(shop.state_of(number).await, "ported_out");
    assert!(shop.get(&shop.acme, "acme/subscriptions").await.column("name").is_empty());
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_list_of_numbers_is_refused_with_all_of_its_bad_entries() {
    let shop = Shop::open().await;
    let mut bad = form();
    bad["numbers"] = json!(["fax", ONE, "0113 496 0001", "+442079460100", TWO, "4960001", "+442079460101"]);
    let reply = shop.send("POST", &shop.acme, "acme/port-orders", bad).await;
    for entry in ["fax", "4960001", "twice: +441134960001", "+442079460100, +442079460101"] {
        assert!(reply.text.contains(entry), "{entry} in {}", reply.text);
    }
    assert!(reply.status == 422 && !reply.text.contains(TWO), "{}", reply.text);
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_document_for_an_order_goes_to_the_numbers_supplier() {
    let shop = Shop::open().await;
    shop.add_supplier("north", &[ONE]).await;
    let send = async |number: &str, bytes: &[u8]| {
        let head = format!(
            "POST /v1/tenants/acme/number-documents?number={number} HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\
             authorization: Bearer {}\r\ncontent-length: {}\r\n\r\n",
            shop.acme,
            bytes.len()
        );
        shop.node.raw(&[head.as_bytes(), bytes].concat()).await
    };
    assert_eq!(send(ONE, PDF).await.field("id"), "id-of-document.pdf");
    send(ONE, b"Dear Sirs").await.assert_problem(422, "PNG");
    send(TWO, PDF).await.assert_problem(409, "not available");
    shop.node.stop().await;
}
