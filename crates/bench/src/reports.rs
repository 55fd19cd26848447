//! Measures CDR searches, traffic reports and the call history over HTTP, and the Raft commits that run beside the
//! first two. Prints one JSON line.
//!
//! `tandem-bench reports [CDRS] [CSV_FILE | --reconcile | --queues CSV_FILE]`
//!
//! One node holds a month of CDRs from 100 tenants. `CSV_FILE` gets their export, for a peer to load. With
//! `--reconcile`, it measures the check of a carrier's bill of that many calls instead. With `--queues`, it
//! measures the reports of a call centre that has that many calls in a year.
#![allow(clippy::unwrap_used, clippy::print_stdout, reason = "a benchmark")]

#[path = "../../api/tests/node/mod.rs"]
mod node;

use std::time::{Duration, Instant};

use node::Node;
use serde_json::{Map, Value, json};
use tandem_state::{CallDirection, Cdr, Command, Principal, TenantId};

/// A local month that starts and ends in the middle of UTC days.
const MONTH: &str = "since=2026-11-01T05:00:00Z&until=2026-11-30T05:00:00Z";
const ROUNDS: usize = 9;

#[tokio::main]
pub(crate) async fn main() {
    let mut args = crate::arguments();
    let count: u64 = args.next().map_or(1_000_000, |text| text.parse().unwrap());
    let file = args.next();
    if file.as_deref() == Some("--reconcile") {
        println!("{}", reconcile(count).await);
        return;
    }
    if file.as_deref() == Some("--queues") {
        println!("{}", queues(count, &args.next().unwrap()).await);
        return;
    }
    let node = Node::start().await;
    let catalog_s = fill(&node, count).await;
    let mut result =
        Map::from_iter([("cdrs".to_owned(), json!(count)), ("catalog_s".to_owned(), json!(catalog_s))]);
    for (name, path) in queries() {
        result.insert(name.to_owned(), measure(&node, &path).await);
    }
    let mut history = Map::new();
    for (name, path) in history_queries() {
        history.insert(name.to_owned(), measure(&node, &path).await);
    }
    result.insert("history".to_owned(), history.into());
    result.insert("commit_idle_p99_ms".to_owned(), commit_p99_ms(&node).await.into());
    let busy = tokio::select! {
        p99 = commit_p99_ms(&node) => p99,
        () = query_for_ever(&node) => 0.0,
    };
    result.insert("commit_busy_p99_ms".to_owned(), busy.into());
    if let Some(file) = file {
        std::fs::write(file, export(&node).await).unwrap();
    }
    println!("{}", Value::Object(result));
    node.stop().await;
}

/// Reconciles a bill of `count` calls, of which one in a hundred is too long. The memory is what the request adds to
/// the process, including the client's copy of the request.
async fn reconcile(count: u64) -> Value {
    let node = Node::with_tenants().await;
    node.add_carriers().await;
    let tenants = [node.tenant_id("acme")];
    let billable = |nth: &u64| node::cdrs::cdr(*nth, &tenants).answer.is_some();
    let mut order: Vec<u64> = (0..).filter(billable).take(usize::try_from(count).unwrap()).collect();
    let call = |nth: &u64| {
        let mut cdr = Cdr { trunk: "north".into(), ..node::cdrs::cdr(*nth, &tenants) };
        cdr.carrier_cost.iter_mut().for_each(|cost| cost.currency = "GBP".into());
        cdr
    };
    order.sort_by_cached_key(|nth| call(nth).start);
    node.archive(order.iter().map(call)).await;
    let mut file = node::bill::HEADER.to_owned();
    for (at, mut cdr) in order.iter().map(call).enumerate() {
        cdr.billed_s += if at.is_multiple_of(100) { 30 } else { 0 };
        file += &node::bill::line(&cdr);
    }
    let archive = node.cluster.archive();
    tokio::task::spawn_blocking(move || while archive.update_catalog().unwrap() > 0 {}).await.unwrap();
    // This resets the peak of the resident memory.
    std::fs::write("/proc/self/clear_refs", "5").unwrap();
    let (before_mb, began) = (peak_mb(), Instant::now());
    let reply = node.reconcile("north", "", &file).await;
    let result = json!({"seconds": began.elapsed().as_secs_f64(), "memory_mb": peak_mb() - before_mb});
    assert_eq!(reply.status, 200, "{}", reply.text);
    assert_eq!(reply.body.get("difference_count"), Some(&json!(count.div_ceil(100))));
    node.stop().await;
    result
}

/// Each of the 25 agents also has ten spans of work or pause a day.
async fn queues(count: u64, file: &str) -> Value {
    use node::queue_log::{call, record};
    use tandem_state::queues::log::QueueEntry;
    const YEAR_MS: u64 = 365 * 86_400_000;
    const SPAN_MS: u64 = 8_640_000;
    let mut log = Vec::from_iter((0..count).map(|nth| call(nth, YEAR_MS / count)));
    let lines = log.iter().filter_map(|one| Some((one.counted_at().0, &one.agent, one.call()?))).map(
        |(at, agent, one)| {
            format!(
                "{at},{},{agent},{},{},{},{}\n",
                one.queue, one.dialled, one.outcome, one.waited_ms, one.talked_ms
            )
        },
    );
    std::fs::write(file, String::from_iter(lines)).unwrap();
    for (nth, agent) in (1..YEAR_MS / SPAN_MS).flat_map(|nth| (101..126).map(move |agent| (nth, agent))) {
        let pause = nth.is_multiple_of(2).then(|| "lunch".to_owned());
        log.push(record(
            nth * SPAN_MS,
            agent.to_string(),
            QueueEntry::Presence { length_ms: SPAN_MS, pause },
        ));
    }
    log.sort_by_key(|one| one.at);
    let (node, mut result) = (Node::with_tenants().await, Map::new());
    node.add_queue_log("acme", &log).await;
    node.close_periods().await;
    let year = "since=2026-01-01T05:0ROUND:00Z&until=2026-12-31T17:00:00Z&timezone=America/New_York";
    for by in ["queue", "agent", "hour", "number", "outcome"] {
        result.insert(
            by.to_owned(),
            measure(&node, &format!("/v1/tenants/acme/reports/queues?by={by}&{year}")).await,
        );
    }
    result.insert(
        "calls".to_owned(),
        measure(&node, &format!("/v1/tenants/acme/queue-calls?by=agent&key=11ROUND&{year}")).await,
    );
    node.stop().await;
    result.into()
}

fn peak_mb() -> f64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap();
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).unwrap();
    peak.trim().trim_end_matches(" kB").parse::<f64>().unwrap() * 1_024.0 / 1e6
}

/// One call in four is inbound.
fn cdr(nth: u64, tenants: &[TenantId]) -> Cdr {
    let mut cdr = node::cdrs::cdr(nth, tenants);
    if nth.is_multiple_of(4) {
        std::mem::swap(&mut cdr.from, &mut cdr.to);
        (cdr.direction, cdr.cost, cdr.carrier_cost) = (CallDirection::Inbound, None, None);
        cdr.carriers.clear();
    }
    cdr
}

/// Archives the CDRs in the order of their start. Returns the seconds that building the catalogue then takes.
async fn fill(node: &Node, count: u64) -> f64 {
    let names: Vec<String> = (0..100).map(|nth| format!("t{nth}")).collect();
    let tenant = |name| json!({"name": name, "domain": format!("{name}.example")});
    node.apply(json!({"tenants": names.iter().map(tenant).collect::<Value>()})).await;
    let tenants: Vec<_> = names.iter().map(|name| node.tenant_id(name)).collect();
    let mut order: Vec<u64> = (0..count).collect();
    order.sort_by_cached_key(|nth| cdr(*nth, &tenants).start);
    node.archive(order.into_iter().map(|nth| cdr(nth, &tenants))).await;
    let (archive, began) = (node.cluster.archive(), Instant::now());
    tokio::task::spawn_blocking(move || while archive.update_catalog().unwrap() > 0 {}).await.unwrap();
    began.elapsed().as_secs_f64()
}

/// Each round asks for another number or tenant, so that it does not find the last round's pages in the cache.
fn queries() -> Vec<(&'static str, String)> {
    let report = |by: &str| format!("/v1/reports/traffic?by={by}&{MONTH}");
    vec![
        ("number", "/v1/cdrs?number=4420000ROUND123".to_owned()),
        ("extension", "/v1/tenants/t1ROUND/cdrs?number=11ROUND".to_owned()),
        ("by_trunk", report("trunk")),
        ("by_tenant", report("tenant")),
        ("by_day", report("day&timezone=America/New_York")),
        ("by_destination", report("destination")),
        ("one_tenant", report("destination&tenant=t2ROUND")),
    ]
}

/// Pages of 100 calls, and one report.
fn history_queries() -> Vec<(&'static str, String)> {
    let page = |tenants: u8, query: &str| format!("/v1/tenants/t{tenants}ROUND/interactions?{query}");
    vec![
        ("page", page(3, "")),
        ("extension", page(4, "extension=11ROUND")),
        ("not_called_back", page(5, "called_back=false")),
        ("no_match", page(6, "q=nobody")),
        ("report", format!("/v1/tenants/t7ROUND/reports/missed-calls?{MONTH}")),
    ]
}

async fn measure(node: &Node, path: &str) -> Value {
    let mut times = Vec::new();
    for round in 0..ROUNDS {
        times.push(timed(node, &path.replace("ROUND", &round.to_string())).await);
    }
    times.sort();
    json!({"median_ms": percentile_ms(&times, 50), "max_ms": percentile_ms(&times, 100)})
}

async fn timed(node: &Node, path: &str) -> Duration {
    let began = Instant::now();
    let reply = node.get(path).await;
    assert_eq!(reply.status, 200, "{path}: {}", reply.text);
    began.elapsed()
}

async fn query_for_ever(node: &Node) {
    for (_, path) in queries().iter().cycle() {
        timed(node, &path.replace("ROUND", "3")).await;
    }
}

/// A call's set-up waits for commits like these.
async fn commit_p99_ms(node: &Node) -> f64 {
    let mut times = Vec::new();
    for _ in 0..1_000 {
        let began = Instant::now();
        node.cluster.propose(Principal::Node(node.cluster.node_id()), None, Command::Tick).await.unwrap();
        times.push(began.elapsed());
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    times.sort();
    percentile_ms(&times, 99)
}

fn percentile_ms(sorted: &[Duration], percent: usize) -> f64 {
    sorted.get((sorted.len() - 1) * percent / 100).unwrap().as_secs_f64() * 1_000.0
}

async fn export(node: &Node) -> String {
    let columns = "start,tenant,from,to,trunk,status,billed_s,cost,carrier_cost,carrier_currency";
    // An HTTP/1.0 response has no chunks.
    let token = &node.operator;
    let request = format!(
        "GET /v1/cdrs?format=csv&columns={columns} HTTP/1.0\r\nauthorization: Bearer {token}\r\n\r\n"
    );
    node.raw(request.as_bytes()).await.text
}
