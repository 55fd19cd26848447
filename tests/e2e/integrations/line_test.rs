//! Line tests from `tandem line-test` and from Chromium, on a line that nftables impairs.

use std::process::Command;
use std::time::Duration;

use serde_json::{Value, json};

use crate::support::browser::Browser;
use crate::support::demo::Demo;
use crate::support::{eventually, namespace};

const RAMP: Duration = Duration::from_secs(120);
/// The SRTP packets of G.711, and neither ICE checks nor RTCP.
const MEDIA: &str = "meta l4proto udp meta length 205-240";

/// Adds a rule that every packet passes.
pub(crate) fn filter(rule: &str) {
    let table =
        format!("table ip line {{ chain impair {{ type filter hook prerouting priority 0; {rule}; }}; }}");
    assert!(Command::new("nft").arg(table).status().expect("nft (Debian's nftables)").success(), "{rule}");
}

fn nodes(demo: &Demo) -> String {
    format!("{}-{}", demo.sip(1).ip(), demo.sip(3).ip())
}

/// Creates a link at n1, and returns its URL and its path for staff.
fn create(demo: &Demo, calls: u32) -> (String, String) {
    let body = json!({"name": "Baker Street Bakery", "calls": calls}).to_string();
    let (status, text) = demo.request(1, "POST", "/v1/line-tests", &body).unwrap();
    assert_eq!(status, 201, "{text}");
    let link: Value = serde_json::from_str(&text).unwrap();
    (link["url"].as_str().unwrap().to_owned(), format!("/v1/line-tests/{}", link["id"].as_str().unwrap()))
}

/// Waits until the link's newest run, as n3 has stored it, meets a condition.
fn await_run(demo: &Demo, path: &str, what: &str, is_wanted: fn(&Value) -> bool) -> Value {
    eventually(RAMP, what, || {
        let link: Value = serde_json::from_str(&demo.get(3, path).ok()?.1).ok()?;
        Some(link["runs"][0].clone()).filter(is_wanted)
    })
}

fn loss(sample: &Value, direction: &str) -> f64 {
    sample[direction]["loss_percent"].as_f64().unwrap()
}

#[test]
fn a_probe_finds_the_capacity_and_the_lossy_direction_and_outlives_its_node() {
    namespace::isolated(|| {
        let demo = Demo::start();
        let (url, path) = create(&demo, 4);
        filter(&format!(
            "ip saddr {} {MEDIA} limit rate over 160/second burst 20 packets drop",
            nodes(&demo)
        ));
        let (code, text, error) = std::thread::scope(|scope| {
            let arguments = ["line-test", &url, "--duration", "30s", "-o", "json"];
            let demo = &demo;
            let probe = scope.spawn(move || demo.cli_with_env(&[], &arguments));
            await_run(demo, &path, "the ramp's end", |run| run["calls_fit"].is_number());
            filter(&format!("ip daddr {} {MEDIA} numgen inc mod 10 0 drop", nodes(demo)));
            await_run(demo, &path, "the first period", |run| run["periods"][0].is_object());
            demo.kill(1);
            probe.join().unwrap()
        });
        assert_eq!(code, 0, "{error}");
        let run: Value = serde_json::from_str(&text).unwrap();
        assert_eq!((&run["calls_fit"], &run["interruptions"]), (&json!(3), &json!(1)), "{run}");
        assert!(
            loss(&run["steps"][2], "downstream") > 10.0 && loss(&run["steps"][2], "upstream") < 2.0,
            "{run}"
        );
        let quality = &run["quality"];
        assert!(
            (7.0..13.0).contains(&loss(quality, "upstream")) && loss(quality, "downstream") < 2.0,
            "{run}"
        );
        assert!(quality["upstream"]["mos"].as_f64() < Some(3.7), "{run}");
        assert!(quality["downstream"]["mos"].as_f64() > Some(4.0), "{run}");
        assert_eq!(await_run(&demo, &path, "the stored result", |run| run["status"] == "finished"), run);
    });
}

#[test]
fn a_browser_finds_the_capacity_of_the_upstream_and_the_loss_of_the_downstream() {
    namespace::isolated(|| {
        // Chromium gathers no candidate on a machine without a default route.
        namespace::ip("link add lan type veth peer name router");
        for setting in ["address add 192.168.1.2/24 dev lan", "link set lan up", "link set router up"] {
            namespace::ip(setting);
        }
        namespace::ip("route add default via 192.168.1.1");
        let demo = Demo::start();
        let (url, path) = create(&demo, 4);
        filter(&format!(
            "ip daddr {} {MEDIA} limit rate over 160/second burst 20 packets drop",
            nodes(&demo)
        ));
        filter(&format!("ip saddr {} {MEDIA} numgen inc mod 100 0 drop", nodes(&demo)));
        let mut browser = Browser::start(&format!("line-test-{}", demo.net), 440.0);
        browser.command(&json!({"do": "open", "url": url}));
        browser.click("Start the test");
        let run = await_run(&demo, &path, "the result", |run| run["status"] == "finished");
        assert_eq!(run["calls_fit"], 3, "{run}");
        assert!((0.5..1.5).contains(&loss(&run["quality"], "downstream")), "{run}");
        assert!(
            loss(&run["quality"], "upstream") < 0.5 && loss(&run["steps"][2], "upstream") > 10.0,
            "{run}"
        );
        browser.await_text("Your connection carries 3 calls at the same time");
    });
}

#[test]
fn a_probe_says_so_when_a_firewall_blocks_udp() {
    namespace::isolated(|| {
        let demo = Demo::start();
        let (url, _) = create(&demo, 1);
        filter(&format!("ip daddr {} meta l4proto udp drop", nodes(&demo)));
        let (code, text, error) = demo.cli_with_env(&[], &["line-test", &url]);
        assert!(
            code == 1 && text.is_empty() && error.contains("no answer over UDP"),
            "{code} {text} {error}"
        );
    });
}
