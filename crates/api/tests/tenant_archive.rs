//! Tests the export and import of a tenant's archive between two clusters.

use serde_json::{Value, json};
use tandem_cluster::{Copied, install_part};

use crate::node::{Node, Reply};

const PASSPHRASE: &str = "correct-horse-battery-staple";
/// Never replace it: every later release must open it. It has the reseller northwind, whose ledger includes the call of
/// a former customer, and its customer acme with three calls, a voicemail, a recording, a chat message and an invoice.
const FORMAT_5: &[u8] = include_bytes!("data/format-5.tenant-archive");

async fn export(node: &Node, tenant: &str) -> Vec<u8> {
    let (cluster, tenant) = (node.cluster.clone(), node.cluster.view().tenant_by_name(tenant).unwrap().0);
    let written = tokio::task::spawn_blocking(move || {
        let mut file = Vec::<u8>::new();
        cluster.export_tenant(tenant, PASSPHRASE, &mut file).unwrap();
        file
    });
    written.await.unwrap()
}

/// Without a passphrase, the body is one part.
async fn post(node: &Node, query: &str, passphrase: Option<&str>, body: &[u8]) -> Reply {
    let header = passphrase.map(|text| format!("x-tandem-passphrase: {text}\r\n")).unwrap_or_default();
    let head = format!(
        "POST /v1/tenant-archives{query} HTTP/1.1\r\nhost: x\r\nconnection: close\r\n{header}\
         authorization: Bearer {}\r\ncontent-length: {}\r\n\r\n",
        node.operator,
        body.len()
    );
    node.raw(&[head.as_bytes(), body].concat()).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_damaged_file_changes_nothing_and_a_conflict_leaves_no_tenant() {
    let (source, target) = (Node::with_tenants().await, Node::start().await);
    assert_eq!(source.get("/v1/tenants/acme/archive").await.status, 400, "it needs a passphrase");
    let file = export(&source, "acme").await;
    let mut modified = file.clone();
    *modified.last_mut().unwrap() ^= 1;
    for (passphrase, body) in
        [(Some(PASSPHRASE), &file[..file.len() - 1]), (Some(PASSPHRASE), &modified[..]), (None, &file[..])]
    {
        assert_eq!(post(&target, "", passphrase, body).await.status, 400);
    }
    assert!(target.cluster.view().imports.all().is_empty());

    let other = json!({"name": "other", "domain": "acme.example",
        "extensions": [{"number": "1", "password": "very-secret"}],
        "numbers": [{"number": "+441", "to": {"extension": "1"}}]});
    target.apply(json!({"tenants": [other]})).await;
    let refused = post(&target, "", Some(PASSPHRASE), &file).await;
    let errors =
        json!(["domain acme.example belongs to tenant other", "number +441 belongs to tenant other"]);
    assert_eq!((refused.status, &refused.body["errors"]), (409, &errors), "{}", refused.text);
    assert_eq!(target.get("/v1/tenants/acme").await.status, 404);

    assert_eq!(target.request("DELETE", "/v1/tenants/other", &target.operator, None, &[]).await.status, 204);
    assert_eq!(post(&target, "", Some(PASSPHRASE), &file).await.body["stage"], "installed");
    assert_eq!(target.get("/v1/tenants/acme").await.body["staged"], true);
    source.stop().await;
    target.stop().await;
}

/// A cluster with the shared resources that [`FORMAT_5`] names, and other tenants under the IDs that it has.
async fn provider() -> Node {
    let node = Node::start().await;
    let address =
        json!({"name": "Provider Ltd.", "street": "1 Exchange Street", "city": "London", "country": "GB"});
    let tenants = ["a", "b", "c", "d"].map(|name| json!({"name": name, "domain": format!("{name}.example")}));
    node.apply(json!({
        "rate_decks": [{"name": "retail", "currency": "GBP"}],
        "plans": [{"name": "basic", "currency": "GBP", "monthly": "10.00"}],
        "issuers": [{"name": "us", "postal_address": address}],
        "tenants": tenants,
    }))
    .await;
    node
}

/// The numbers of acme's CDRs, ledger entries, invoices, messages and recordings, once its books have reconciled.
async fn history(node: &Node) -> Vec<usize> {
    let mut counts = Vec::new();
    for list in ["cdrs", "ledger", "invoices", "messages", "recordings"] {
        counts.push(
            node.get(&format!("/v1/tenants/acme/{list}")).await.body["items"].as_array().unwrap().len(),
        );
    }
    let (archive, view) = (node.cluster.archive(), node.cluster.view());
    let differences = tokio::task::spawn_blocking(move || archive.reconcile(&view)).await.unwrap();
    assert_eq!(differences, Ok(Vec::new()));
    counts
}

/// Sends northwind's archive part by part, each twice. Returns it with the number of its parts.
async fn copy(from: &Node, to: &Node, since: Option<Copied>) -> (Copied, usize) {
    let (cluster, tenant) =
        (from.cluster.clone(), from.cluster.view().tenant_by_name("northwind").unwrap().0);
    let exported = tokio::task::spawn_blocking(move || {
        let mut parts = Vec::new();
        let mut keep = |part: Vec<u8>| -> std::io::Result<()> {
            parts.push(part);
            Ok(())
        };
        let copied = cluster.export_tenant_parts(tenant, since.as_ref(), &mut keep).unwrap();
        (copied, parts)
    });
    let (copied, parts) = exported.await.unwrap();
    for part in parts.iter().flat_map(|part| [part, part]) {
        take(to, part).await;
    }
    (copied, parts.len())
}

async fn take(node: &Node, part: &[u8]) -> Value {
    let reply = post(node, "?replace=true", None, part).await;
    assert_eq!(reply.status, 200, "{}", reply.text);
    reply.body["stage"].clone()
}

#[tokio::test(flavor = "multi_thread")]
async fn an_archive_of_format_5_opens_and_its_tenants_travel_on_and_back_without_a_doubled_record() {
    let (home, away) = (provider().await, provider().await);
    let imported = post(&home, "", Some(PASSPHRASE), FORMAT_5).await;
    assert_eq!(imported.body["stage"], "installed", "{}", imported.text);
    assert_eq!(history(&home).await, [3, 6, 1, 1, 1]);
    assert_eq!(home.get("/v1/tenants/acme/account").await.body["balance"], "47.15");
    for (query, rows) in [("", 0), ("&direction=outbound", 0), ("&tenant=acme", 1)] {
        let report = home.get(&format!("/v1/reports/traffic?by=tenant{query}")).await;
        let found = report.body["items"].as_array().unwrap().len().min(1);
        assert_eq!(found, rows, "another cluster has carried the calls: {}", report.text);
    }
    for (imported, rows) in [(true, 3), (false, 0)] {
        let list = home.get(&format!("/v1/tenants/acme/cdrs?imported={imported}")).await;
        assert_eq!(list.body["items"].as_array().unwrap().len(), rows, "{}", list.text);
    }
    assert_eq!(home.get("/v1/cdrs?imported=false").await.body["items"], json!([]));
    assert!(home.get("/v1/tenants/acme/invoices/NW-00000001/pdf").await.text.contains("%PDF"));
    assert_eq!(home.get("/v1/trunks/acme-pbx").await.body["tenant"], "acme");
    assert_eq!(home.log_in("nora@northwind.example", "a-long-one-please").await.body["role"], "reseller");

    let calls = [0, 1, 2].map(|nth| crate::node::queue_log::call(nth, 60_000));
    home.add_queue_log("acme", &calls[..2]).await;
    let (first, all_parts) = copy(&home, &away, None).await;
    assert_eq!(away.get("/v1/tenants/acme").await.status, 404);
    home.apply(json!({"tenants": [{"name": "acme", "rooms": [{"name": "board"}]}]})).await;
    let (second, later_parts) = copy(&home, &away, Some(first)).await;
    assert_eq!((all_parts, later_parts), (14, 4), "the second copy has no records and no files");
    assert_eq!(take(&away, &install_part(second.id)).await, "installed");
    assert_eq!(history(&away).await, [3, 6, 1, 1, 1]);
    assert_eq!(away.get("/v1/tenants/acme/rooms/board").await.status, 200);

    let entry = json!({"kind": "top_up", "amount": "5.00", "reason": "a test"});
    assert_eq!(away.send("POST", "/v1/tenants/acme/ledger", &away.operator, entry).await.status, 201);
    away.add_queue_log("acme", &calls[2..]).await;
    let (back, _) = copy(&away, &home, None).await;
    assert_eq!(take(&home, &install_part(back.id)).await, "installed");
    assert_eq!(history(&home).await, [3, 7, 1, 1, 1]);
    assert_eq!(home.cluster.view().archive.count(tandem_state::archive::Stream::Chat), 1);
    for node in [&home, &away] {
        let report = node.get("/v1/tenants/acme/reports/queues?by=total&since=2026-01-01T00:00:00Z").await;
        assert_eq!(report.body["items"][0]["offered"], 3, "{}", report.text);
    }
    home.stop().await;
    away.stop().await;
}
