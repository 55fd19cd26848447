//! Tests the call centre's reports, their calls, and the wallboard's display links.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use tandem_state::ClusterTime;
use tandem_state::queues::log::{QueueEntry, QueueRecord};

use crate::node::Node;
use crate::node::queue_log::{START_MS, call, record};

const ACME: &str = "/v1/tenants/acme";
const HOUR_MS: u64 = 3_600_000;
const PASSWORD: &str = "a long and good password";

/// Ten weeks of calls in two tenants.
async fn call_centre() -> (Node, Vec<QueueRecord>) {
    let node = Node::with_tenants().await;
    node.apply(json!({"tenants": [{"name": "acme", "timezone": "Asia/Kathmandu",
        "extensions": [{"number": "102", "password": "very-secret"}],
        "queues": [{"name": "q0", "agents": ["101"]}, {"name": "q1", "agents": ["101", "102"]}],
        "users": [{"email": "sue@acme.example", "role": "supervisor", "queues": ["q0"], "password": PASSWORD}]}]}))
    .await;
    let log = Vec::from_iter((0..600).map(|nth| call(nth, 10_007_000)));
    node.add_queue_log("globex", &log[..50]).await;
    node.add_queue_log("acme", &log).await;
    (node, log)
}

fn period(from_ms: u64, until_ms: u64) -> String {
    let [since, until] = [from_ms, until_ms].map(|ms| ClusterTime(START_MS + ms).rfc3339());
    format!("since={since}&until={until}")
}

async fn items(node: &Node, token: &str, path: &str) -> Vec<Value> {
    let (mut all, mut cursor) = (Vec::new(), String::new());
    loop {
        let reply = node.request("GET", &format!("{ACME}/{path}{cursor}"), token, None, &[]).await;
        all.extend(reply.body["items"].as_array().expect(&reply.text).clone());
        let Some(next) = reply.body["next_cursor"].as_str() else { return all };
        cursor = format!("&cursor={next}");
    }
}

/// The time zone is 5:45 ahead.
fn key_of(by: &str, record: &QueueRecord) -> String {
    let (call, local) = (record.call().unwrap(), record.counted_at().plus_ms(23 * HOUR_MS / 4).rfc3339());
    let keys = [
        ("queue", &*call.queue),
        ("agent", &record.agent),
        ("number", &call.dialled),
        ("outcome", &call.outcome),
        ("day", local.get(..10).unwrap()),
        ("hour", local.get(11..13).unwrap()),
    ];
    BTreeMap::from(keys)[by].to_owned()
}

#[tokio::test(flavor = "multi_thread")]
async fn each_row_sums_the_calls_that_it_lists_in_open_and_closed_months() {
    let (node, log) = call_centre().await;
    let (from_ms, until_ms) = (31 * 10_007_000, 555 * 10_007_000);
    for _ in 0..2 {
        for by in ["queue", "agent", "hour", "number", "outcome", "day"] {
            let mut expected = BTreeMap::<String, Vec<&QueueRecord>>::new();
            log[31..555].iter().rev().for_each(|one| expected.entry(key_of(by, one)).or_default().push(one));
            expected.remove("");
            let query = format!("by={by}&{}", period(from_ms, until_ms));
            let rows = items(&node, &node.operator, &format!("reports/queues?{query}")).await;
            let talk_s = |all: &[&QueueRecord]| {
                all.iter().map(|one| one.call().unwrap().talked_ms / 1_000).sum::<u64>()
            };
            assert_eq!(
                Vec::from_iter(rows.iter().map(|row| json!([row["key"], row["offered"], row["talk_s"]]))),
                Vec::from_iter(expected.iter().map(|(key, all)| json!([key, all.len(), talk_s(all)])))
            );
            let (key, calls) = expected.pop_last().unwrap();
            let path = format!("queue-calls?{query}&limit=7&key={}", key.replace('+', "%2B"));
            let listed = Vec::from_iter(
                items(&node, &node.operator, &path).await.into_iter().map(|one| one["caller"].clone()),
            );
            assert_eq!(
                listed,
                Vec::from_iter(calls.iter().map(|one| json!(one.call().unwrap().caller))),
                "{by}"
            );
        }
        node.close_periods().await;
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_agents_time_is_cut_at_both_ends_of_the_period() {
    let node = Node::with_tenants().await;
    let span = |from: u64, until: u64, pause: Option<&str>| {
        let entry =
            QueueEntry::Presence { length_ms: (until - from) * HOUR_MS, pause: pause.map(str::to_owned) };
        record(until * HOUR_MS, "101".into(), entry)
    };
    node.add_queue_log("acme", &[span(0, 3, None), span(3, 5, Some("lunch")), span(5, 2_000, None)]).await;
    node.close_periods().await;
    for (from, until, expected) in [(2, 4, json!([3_600, {"lunch": 3_600}])), (100, 102, json!([7_200, {}]))]
    {
        let path = format!("reports/queues?by=agent&{}", period(from * HOUR_MS, until * HOUR_MS));
        let row = items(&node, &node.operator, &path).await.remove(0);
        assert_eq!(json!([row["available_s"], row["pauses"]]), expected);
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_erasure_takes_the_caller_and_the_note_and_leaves_the_sums() {
    let (node, _) = call_centre().await;
    let erase = tandem_state::privacy::PrivacyAction::Erase(node.tenant_id("acme"), "+447700900001".into());
    node.cluster
        .propose(tandem_state::Principal::Token("a".into()), None, erase.into())
        .await
        .unwrap()
        .outcome
        .unwrap();
    let (archive, view) = (node.cluster.archive(), node.cluster.view());
    let calls = items(&node, &node.operator, &format!("queue-calls?{}", period(1, 6 * HOUR_MS))).await;
    assert_eq!(json!([calls[0]["note"], calls[1]["caller"], calls[1]["note"]]), json!(["note 2", "", ""]));
    tokio::task::spawn_blocking(move || archive.remove_erased(&view)).await.unwrap().unwrap();
    let path = format!("reports/queues?by=total&{}", period(0, 2_000 * HOUR_MS));
    assert_eq!(items(&node, &node.operator, &path).await[0]["offered"], 600);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_supervisor_and_her_display_get_only_her_queues() {
    let (node, log) = call_centre().await;
    let sue = node.log_in("sue@acme.example", PASSWORD).await.field("token");
    let (all, own) =
        (period(0, 2_000 * HOUR_MS), log.iter().filter(|one| key_of("queue", one) == "q0").count());
    assert_eq!(items(&node, &sue, &format!("reports/queues?by=total&{all}")).await[0]["offered"], own);
    assert_eq!(items(&node, &sue, &format!("queue-calls?{all}")).await.len(), own);
    assert_eq!(
        items(&node, &sue, "reports/queues?by=agent").await.iter().find(|row| row["key"] == "102"),
        None
    );
    let links = format!("{ACME}/display-links");
    let others = node.send("POST", &links, &node.operator, json!({"name": "All"})).await.field("id");
    for (method, path, body, status) in [
        ("GET", "reports/queues?queue=q1", None, 404),
        ("POST", "display-links", Some(json!({"name": "Hall", "queues": ["q1"]})), 404),
        ("DELETE", &format!("display-links/{others}"), None, 404),
        ("PUT", "agents/101/queues/q1", Some(json!({"logged_in": false})), 404),
        ("PUT", "agents/101/queues/q0", Some(json!({"logged_in": false})), 200),
        ("PUT", "queues/q0/agents/102", None, 403),
    ] {
        let reply = node.request(method, &format!("{ACME}/{path}"), &sue, body.as_ref(), &[]).await;
        assert_eq!(reply.status, status, "{path}: {}", reply.text);
    }
    let link = node.send("POST", &links, &sue, json!({"name": "Hall"})).await;
    let secret = link.field("url").split_once('#').unwrap().1.to_owned();
    let show = async |tenant: &str| {
        node.request("GET", &format!("/v1/displays/{tenant}/{secret}"), "", None, &[]).await
    };
    let board = show("acme").await;
    assert!(
        board.text.contains("\"q0\"") && !board.text.contains("\"q1\"") && !board.text.contains("\"102\""),
        "{}",
        board.text
    );
    assert_eq!(
        [show("globex").await.status, node.request("GET", &links, &secret, None, &[]).await.status],
        [404, 401]
    );
    node.request("DELETE", &format!("{links}/{}", link.field("id")), &sue, None, &[]).await;
    assert_eq!(show("acme").await.status, 404);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn deleting_a_supervisor_warns_of_the_display_links() {
    let (node, _) = call_centre().await;
    node.send("POST", &format!("{ACME}/display-links"), &node.operator, json!({"name": "Hall"})).await;
    let sue = format!("{ACME}/users/sue@acme.example");
    let deleted = node.request("DELETE", &sue, &node.operator, None, &[]).await;
    assert!(deleted.header("x-tandem-warning").unwrap().contains("display links keep working"));
    node.stop().await;
}
