//! Metrics by tenant and trunk across a failover and a restart, the token for `/metrics`, and the Grafana dashboard's
//! queries in a real Prometheus.

use crate::support::carrier::{add_carrier, answer_next_call};
use crate::support::demo::{ChildGuard, Demo};
use crate::support::phone::{Call, Phone};
use crate::support::rtp::{RtpEndpoint, exchange_rtp};
use crate::support::talk::ConnectedCall;
use crate::support::{SOON, eventually};
use serde_json::{Value, json};
use std::io::{Read as _, Write as _};
use std::net::{SocketAddrV4, TcpStream};
use std::path::Path;
use std::process::Stdio;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

const TOKEN: &str = "the-token-of-prometheus";
const DASHBOARD: &str = include_str!("../../../deploy/grafana/tandem.json");
const DID: &str = "+442075866660";

/// Sends a GET without a token. Returns the response's head and body.
fn get(server: SocketAddrV4, path: &str) -> Option<(String, String)> {
    let (mut stream, mut response) = (TcpStream::connect(server).ok()?, String::new());
    write!(stream, "GET {path} HTTP/1.0\r\nHost: {server}\r\n\r\n").ok()?;
    stream.read_to_string(&mut response).ok()?;
    response.split_once("\r\n\r\n").map(|(head, body)| (head.to_owned(), body.to_owned()))
}

fn api(demo: &Demo, node: u8) -> SocketAddrV4 {
    SocketAddrV4::new(*demo.sip(node).ip(), 8080)
}

fn now_s() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs()
}

struct Prometheus {
    address: SocketAddrV4,
    started_s: u64,
    _process: ChildGuard,
}

impl Prometheus {
    fn scraping(demo: &Demo) -> Prometheus {
        let (address, file) = (SocketAddrV4::new(demo.host(), 9090), demo.dir.join("prometheus.yaml"));
        let config = json!({"scrape_configs": [{
            "job_name": "tandem", "scrape_interval": "1s", "authorization": {"credentials": TOKEN},
            "static_configs": [{"targets": ([1, 2, 3].map(|node| api(demo, node).to_string()))}],
        }]});
        std::fs::write(&file, config.to_string()).unwrap();
        let arguments = [
            format!("--config.file={}", file.display()),
            format!("--storage.tsdb.path={}", demo.dir.join("prometheus").display()),
            format!("--web.listen-address={address}"),
            "--log.level=warn".to_owned(),
        ];
        let arguments = arguments.each_ref().map(String::as_str);
        let process = ChildGuard::start(Path::new("prometheus"), &arguments, Stdio::null(), Stdio::inherit());
        let prometheus = Prometheus { address, started_s: now_s(), _process: process };
        prometheus.await_data("count(tandem_tenant_calls_active{tenant=\"acme\"}) == 3");
        prometheus
    }

    /// Waits until a query has had a number as its result at some time since the start.
    #[track_caller]
    fn await_data(&self, query: &str) {
        let encoded: String =
            query.bytes().flat_map(|byte| format!("%{byte:02x}").into_bytes()).map(char::from).collect();
        eventually(SOON * 4, query, || {
            let path = format!(
                "/api/v1/query_range?start={}&end={}&step=0.5&query={encoded}",
                self.started_s,
                now_s()
            );
            let answer: Value = serde_json::from_str(&get(self.address, &path)?.1).ok()?;
            assert_ne!(answer["errorType"], "bad_data", "{query}: {answer}");
            let series = answer["data"]["result"].as_array()?;
            let mut samples = series.iter().flat_map(|one| one["values"].as_array().unwrap());
            samples
                .any(|sample| sample[1].as_str().unwrap().parse::<f64>().is_ok_and(f64::is_finite))
                .then_some(())
        });
    }
}

/// Every query of the dashboard, with values for Grafana's variables.
fn dashboard_queries() -> Vec<String> {
    let dashboard: Value = serde_json::from_str(DASHBOARD).unwrap();
    let panels = dashboard["panels"].as_array().unwrap().iter().filter(|panel| panel["type"] != "row");
    let targets = panels.flat_map(|panel| panel["targets"].as_array().unwrap());
    let of_panels = targets.map(|target| target["expr"].as_str().unwrap());
    let variables = dashboard["templating"]["list"].as_array().unwrap().iter();
    let of_variables = variables.filter_map(|variable| {
        Some(variable["query"].as_str()?.strip_prefix("label_values(")?.rsplit_once(',')?.0)
    });
    let values = [("$__rate_interval", "1m"), ("$__range", "5m"), ("$tenant", "acme"), ("$trunk", "carrier")];
    let fill =
        |query: &str| values.iter().fold(query.to_owned(), |query, (name, value)| query.replace(name, value));
    of_panels.chain(of_variables).map(fill).collect()
}

#[track_caller]
fn await_sum(demo: &Demo, series: &str, expected: f64) {
    eventually(SOON, &format!("{series} is {expected}"), || {
        ((1..=3).filter_map(|node| demo.metric(node, series)).sum::<f64>() == expected).then_some(())
    });
}

/// An answered outbound call with audio, an inbound call to a busy phone, and a call to an unknown number, all at n1.
fn make_calls(demo: &Demo, prometheus: &Prometheus, ann: &mut Phone, carrier: &mut Phone) {
    let mut out = ann.call("01632960111");
    let inc = answer_next_call(carrier);
    let answer = ann.expect(&mut out, 200);
    let ends = [
        RtpEndpoint::new(ann.rtp_address(), Call::rtp_address_of(&answer)),
        RtpEndpoint::new(carrier.rtp_address(), Call::rtp_address_of(&inc.invite)),
    ];
    exchange_rtp(&[ends], 0, Duration::from_secs(2));
    await_sum(demo, "tandem_trunk_channels_active{trunk=\"carrier\"}", 1.0);
    prometheus.await_data("sum(tandem_tenant_calls_active{tenant=\"acme\"}) == 1");
    ann.hang_up(&mut out);
    carrier.await_bye(&inc);

    let mut out = carrier.call_as("+441632960111", &format!("sip:{DID}@carrier.example"));
    let mut inc = ann.ring_incoming();
    ann.answer(&mut inc, 486, "Busy Here");
    carrier.expect(&mut out, 486);
    let mut out = ann.call("7");
    ann.expect(&mut out, 404);
}

/// Gives the panel of media faults its data.
fn make_call_with_one_way_audio(demo: &Demo) {
    let mut call = ConnectedCall::begin(demo, (1, 1));
    let audio = RtpEndpoint::new(call.caller.rtp_address(), Call::rtp_address_of(&call.answer));
    audio.send_for(Duration::from_secs(7));
    call.hang_up();
}

fn acme(outcome: &str) -> String {
    format!("tandem_tenant_calls_total{{tenant=\"acme\",outcome=\"{outcome}\"}}")
}

#[test]
fn calls_are_counted_by_tenant_and_trunk_and_every_dashboard_query_has_data() {
    let demo = Demo::start();
    std::fs::write(demo.dir.join("metrics-token"), format!("{TOKEN}\n")).unwrap();
    let demo = demo.reconfigured(|_, config| {
        config.replace("[api]\n", "[api]\nmetrics_token_file = \"../metrics-token\"\n")
    });
    let (head, body) = get(api(&demo, 1), "/metrics").unwrap();
    assert!(head.contains(" 401 ") && body.contains("metrics_token_file"), "{head}{body}");

    let mut ann = Phone::registered(&demo, &demo.account(), 1);
    let tenant = json!({"name": "acme", "dial_rules": {"country": "44", "international": "00", "national": "0"},
        "numbers": [{"number": DID, "to": {"extension": ann.account.number}}]});
    let mut carrier = add_carrier(&demo, json!({"tenants": [tenant]}));
    let prometheus = Prometheus::scraping(&demo);
    make_calls(&demo, &prometheus, &mut ann, &mut carrier);

    for outcome in ["answered", "busy", "rejected"] {
        await_sum(&demo, &acme(outcome), 1.0);
    }
    let seconds = demo.cdr(&ann.account, "+441632960111")["billed_s"].as_f64().unwrap();
    for (series, expected) in [
        ("tandem_calls_total{result=\"normal_clearing\"}", 1.0),
        ("tandem_calls_total{result=\"unknown_number\"}", 1.0),
        ("tandem_trunk_calls_total{trunk=\"carrier\",direction=\"outbound\",outcome=\"answered\"}", 1.0),
        ("tandem_trunk_calls_total{trunk=\"carrier\",direction=\"inbound\",outcome=\"busy\"}", 1.0),
        ("tandem_trunk_answered_seconds_total{trunk=\"carrier\",direction=\"outbound\"}", seconds),
        ("tandem_tenant_answered_seconds_total{tenant=\"acme\"}", seconds),
        ("tandem_trunk_mos_calls_total{trunk=\"carrier\"}", 1.0),
        ("tandem_trunk_channels_active{trunk=\"carrier\"}", 0.0),
        ("tandem_proposals_pending", 0.0),
    ] {
        await_sum(&demo, series, expected);
    }
    make_call_with_one_way_audio(&demo);
    let queries = dashboard_queries();
    assert!(queries.len() > 30, "{queries:?}");
    queries.iter().for_each(|query| prometheus.await_data(query));
}

#[test]
fn a_call_is_counted_once_after_a_takeover_and_not_again_when_the_log_is_replayed() {
    let demo = Demo::start();
    ConnectedCall::begin(&demo, (2, 3)).hang_up();
    await_sum(&demo, &acme("answered"), 1.0);
    let mut moved = ConnectedCall::begin(&demo, (2, 3));
    await_sum(&demo, "tandem_tenant_calls_active{tenant=\"acme\"}", 1.0);
    assert_eq!(demo.metric(2, &acme("answered")), Some(1.0));

    moved.callee.await_ack(&moved.inc);
    demo.kill(2);
    moved.caller.set_server(demo.sip(1));
    std::thread::scope(|scope| {
        scope.spawn(|| moved.caller.accept_takeover_reinvite(&moved.out));
        moved.callee.accept_takeover_reinvite(&moved.inc);
    });
    await_sum(&demo, "tandem_tenant_calls_active{tenant=\"acme\"}", 1.0);
    moved.callee.hang_up(&mut moved.inc);
    moved.caller.await_bye(&moved.out);
    await_sum(&demo, &acme("answered"), 1.0);

    demo.restart(2);
    eventually(SOON * 3, "n2 is ready", || demo.get(2, "/readyz").ok().filter(|(status, _)| *status == 200));
    demo.await_applied();
    assert_eq!(demo.metric(2, &acme("answered")), Some(0.0));
    await_sum(&demo, &acme("answered"), 1.0);
    await_sum(&demo, "tandem_tenant_calls_active{tenant=\"acme\"}", 0.0);
}
