//! Tests the comparison of a carrier's CDR file with the archive. The crate `tandem-sheets` tests the file formats.

use crate::node::Node;
use crate::node::bill::{HEADER, line};
use crate::node::cdrs::cdr;
use serde_json::json;
use tandem_state::billing::money::Money;
use tandem_state::{CallDirection, CarrierCost, Cdr};

const MONTH: &str = "since=2026-11-01T00:00:00Z&until=2026-12-01T00:00:00Z";

/// A node with 400 calls, and those that `north` has answered.
async fn with_calls() -> (Node, Vec<Cdr>) {
    let node = Node::with_tenants().await;
    node.add_carriers().await;
    let tenants = [node.tenant_id("acme"), node.tenant_id("globex")];
    let mut cdrs: Vec<Cdr> = (0..400).map(|nth| cdr(nth, &tenants)).collect();
    node.archive(cdrs.iter().cloned()).await;
    cdrs.retain(|cdr| cdr.trunk == "north" && cdr.answer.is_some());
    (node, cdrs)
}

fn file(cdrs: &[Cdr]) -> String {
    cdrs.iter().fold(HEADER.to_owned(), |file, cdr| file + &line(cdr))
}

#[tokio::test(flavor = "multi_thread")]
async fn a_bill_differs_by_exactly_the_faults_that_it_has() {
    let (node, mut cdrs) = with_calls().await;
    let right = node.reconcile("north", MONTH, &file(&cdrs)).await;
    assert_eq!(right.status, 200, "{}", right.text);
    let total = &right.body["total"];
    assert_eq!(
        json!([right.body["difference_count"], total["tandem_calls"], total["difference"]]),
        json!([0, cdrs.len(), "0.00"])
    );

    let missing = cdrs.pop().unwrap();
    cdrs[0].billed_s += 30;
    cdrs[1].carrier_cost.as_mut().unwrap().amount.0 += 5_000_000;
    let dear = CarrierCost { amount: Money(9_000_000), ..CarrierCost::default() };
    let mut foreign = Cdr { carrier_cost: Some(dear), ..cdrs[2].clone() };
    foreign.to.number = "+5352345678".into();
    cdrs.push(foreign);
    let wrong = node.reconcile("north", MONTH, &file(&cdrs)).await.body;
    let listed: Vec<_> = wrong["differences"]
        .as_array()
        .unwrap()
        .iter()
        .map(|one| json!([one["kind"], one["line"], one["cdr"]]))
        .collect();
    let expected = [
        json!(["only_carrier", cdrs.len() + 1, null]),
        json!(["price", 3, cdrs[1].id]),
        json!(["only_tandem", null, missing.id]),
        json!(["seconds", 2, cdrs[0].id]),
    ];
    assert_eq!(listed, expected);
    let worst = &wrong["destinations"][0];
    assert_eq!(json!([worst["destination"], worst["difference"]]), json!(["+53", "9.00"]));

    let page = node.reconcile("north", &format!("{MONTH}&skip=1&max_differences=1"), &file(&cdrs)).await.body;
    assert_eq!(json!([page["difference_count"], page["differences"]]), json!([4, [wrong["differences"][1]]]));
    assert!(node.reconcile("south", MONTH, &file(&cdrs)).await.text.contains("no call of the file matches"));
    assert_eq!(node.reconcile("west", MONTH, &file(&cdrs)).await.status, 404);
    node.reconcile("north", "max_differences=100001", "").await.assert_problem(400, "skip");
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_inbound_call_counts_once_and_only_in_its_direction() {
    let (node, cdrs) = with_calls().await;
    let call = cdr(9_999, &[node.tenant_id("acme")]).call;
    let direction = CallDirection::Inbound;
    let mut menu = Cdr { id: format!("{call}-1"), call, direction, carriers: Vec::new(), ..cdrs[0].clone() };
    menu.to.number = "+448001234567".into();
    let mut agent = Cdr { id: format!("{call}-2"), attempt: 2, carrier_cost: None, ..menu.clone() };
    agent.to.number = "101".into();
    let bill = format!("{HEADER}{}", line(&menu));
    node.archive([menu, agent].into_iter()).await;
    for (direction, expected) in
        [("inbound", [1, 0]), ("both", [cdrs.len() + 1, 0]), ("outbound", [cdrs.len(), 1])]
    {
        let reply = node.reconcile("north", &format!("{MONTH}&direction={direction}"), &bill).await;
        let total = &reply.body["total"];
        assert_eq!(json!([total["tandem_calls"], total["only_carrier"]]), json!(expected), "{}", reply.text);
    }
    let attempts = async |direction: &str| {
        let path = format!("/v1/reports/traffic?by=trunk&trunk=north&direction={direction}");
        node.get(&path).await.body["items"][0]["answered"].clone()
    };
    assert_eq!(json!([attempts("inbound").await, attempts("outbound").await]), json!([2, cdrs.len()]));
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reconciliation_may_take_longer_than_other_requests() {
    use std::time::Duration;

    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

    let request_timeout = Duration::from_secs(2);
    let node = Node::start_with(tandem_api::Limits { request_timeout, ..Default::default() }).await;
    node.add_carriers().await;
    let file = "to,start,seconds\n+442079460000,2026-11-22T13:00:00Z,65\n";
    let head = format!(
        "POST /v1/trunks/north/reconciliation HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\
         authorization: Bearer {}\r\ncontent-length: {}\r\n\r\n",
        node.operator,
        file.len()
    );
    let mut stream = tokio::net::TcpStream::connect(node.address).await.unwrap();
    stream.write_all(head.as_bytes()).await.unwrap();
    tokio::time::sleep(request_timeout + Duration::from_millis(500)).await;
    stream.write_all(file.as_bytes()).await.unwrap();
    let mut response = String::new();
    stream.read_to_string(&mut response).await.unwrap();
    assert!(response.starts_with("HTTP/1.1 200"), "{response}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_saved_mapping_reads_the_trunks_later_files_until_it_is_forgotten() {
    let (node, cdrs) = with_calls().await;
    // The header speaks against called numbers, so only a mapping reads them.
    let file = file(&cdrs).replace("Called number", "Source");
    let status = async |trunk: &str, query: &str| node.reconcile(trunk, query, &file).await.status;
    assert_eq!(
        status("north", "map=to%3DNothing&save_map=true").await,
        422,
        "a refused mapping is not saved"
    );
    assert_eq!(status("north", "map=to%3DSource&save_map=true").await, 200);
    let later = node.reconcile("north", "", &file).await;
    assert!(later.text.contains("the saved mapping applies: to=Source"), "{}", later.text);
    assert_eq!(status("south", "").await, 422);
    assert_eq!(node.reconcile("north", "save_map=true", &file.replace("Source", "To")).await.status, 200);
    assert_eq!(status("north", "").await, 422);
    node.stop().await;
}
