//! CDR feeds: the provider's server gets every CDR, including those written while the server or the sending node was
//! down.

use crate::support::alerts::{await_cleared, await_raised};
use crate::support::demo::Demo;
use crate::support::phone::Phone;
use crate::support::web::{self, ReceivedRequest};
use crate::support::{SOON, eventually};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU16, Ordering};
use std::sync::mpsc::channel;
use tandem_state::alerts::AlertKind;

#[test]
fn every_cdr_is_posted_with_a_signature_despite_server_and_node_outages() {
    let demo = Demo::start();
    let is_down = Arc::new(AtomicBool::new(false));
    let down = Arc::clone(&is_down);
    let (accept, accepted) = channel();
    let (at, _all_requests) = web::serve(move |request| {
        let is_accepted = !down.load(Ordering::SeqCst) && accept.send(request.clone()).is_ok();
        (if is_accepted { 200 } else { 503 }, "{}".to_owned())
    });
    let account = demo.account();
    let mut phones = [1, 2, 3].map(|node| Phone::registered(&demo, &account, node));
    let mut calls = |nodes: &[usize]| {
        for node in nodes {
            // An unknown number produces one CDR.
            let mut call = phones[node - 1].call("555");
            phones[node - 1].expect(&mut call, 404);
        }
    };
    // A caller gets its 404 before the CDR is committed.
    let await_cdrs = |node: u8, count: usize| {
        let cdrs = || Some(demo.items(node, "/v1/cdrs")).filter(|cdrs| cdrs.len() == count);
        ids_of(&eventually(SOON, &format!("{count} CDRs"), cdrs))
    };
    calls(&[1]);
    let before_the_feed = await_cdrs(1, 1);
    let feed = json!({"cdr_feeds": [{"name": "billing", "url": format!("http://{at}/cdrs"),
        "secret": "a-secret-of-the-provider"}]});
    let (code, text) = demo.request(1, "POST", "/v1/config", &feed.to_string()).expect("the node answers");
    assert_eq!(code, 200, "{text}");

    calls(&[1, 2, 3]);
    let first = accepted.recv_timeout(SOON).expect("the first CDRs");
    assert_eq!(first.header("x-tandem-feed"), Some("billing"));
    let signed = format!("{}.{}", first.header("x-tandem-time").expect("a time"), first.body);
    let signature = first.header("x-tandem-signature").expect("a signature");
    assert_eq!(signature, hmac(&demo, "a-secret-of-the-provider", &signed));
    assert_eq!(first.header("webhook-timestamp"), first.header("x-tandem-time"));
    assert!(first.header("webhook-id").is_some_and(|id| id.starts_with("billing_")), "{first:?}");
    assert!(first.header("webhook-signature").is_some_and(|value| value.starts_with("v1,")), "{first:?}");

    is_down.store(true, Ordering::SeqCst);
    calls(&[1, 2]);
    await_cdrs(1, 6);
    let leader = demo.leader(1).expect("a leader");
    let warning =
        eventually(3 * SOON, "the doctor's warning", || demo.doctor_finding(leader, leader, "CDR feeds"));
    assert!(warning.1.starts_with("billing: the server returned 503"), "{warning:?}");
    demo.kill(leader);
    let others: Vec<usize> = (1..=3).filter(|node| *node != usize::from(leader)).collect();
    eventually(SOON, "another leader", || demo.leader(others[0] as u8).filter(|next| *next != leader));
    calls(&others);
    is_down.store(false, Ordering::SeqCst);

    let expected = &await_cdrs(others[0] as u8, 8) - &before_the_feed;
    let ids_in = |request: &ReceivedRequest| {
        let body: Value = serde_json::from_str(&request.body).expect("JSON");
        ids_of(body["items"].as_array().expect("CDRs"))
    };
    let mut delivered = ids_in(&first);
    while !delivered.is_superset(&expected) {
        let Ok(request) = accepted.recv_timeout(6 * SOON) else { break };
        delivered.extend(ids_in(&request));
    }
    assert_eq!(delivered, expected);
}

fn ids_of(cdrs: &[Value]) -> BTreeSet<String> {
    cdrs.iter().map(|cdr| cdr["id"].as_str().expect("an id").to_owned()).collect()
}

#[test]
fn a_rejected_cdr_is_listed_until_a_retry_delivers_it() {
    let (demo, is_repaired) = (Demo::start(), Arc::new(AtomicBool::new(false)));
    let repaired = Arc::clone(&is_repaired);
    let (accept, accepted) = channel();
    let (at, _all_requests) = web::serve(move |request| {
        let is_welcome = repaired.load(Ordering::SeqCst) || !request.body.contains("\"555\"");
        let is_accepted = is_welcome && accept.send(request.body.clone()).is_ok();
        (if is_accepted { 200 } else { 422 }, "{}".to_owned())
    });
    let url = format!("http://{at}/cdrs");
    demo.apply(
        &json!({"cdr_feeds": [{"name": "billing", "url": url, "secret": "a-secret-of-the-provider"}]}),
    );
    let mut phone = Phone::registered(&demo, &demo.account(), 1);
    for (index, number) in ["555", "556"].into_iter().enumerate() {
        let mut call = phone.call(number);
        phone.expect(&mut call, 404);
        eventually(SOON, "the CDR", || (demo.items(1, "/v1/cdrs").len() > index).then_some(()));
    }
    assert!(accepted.recv_timeout(6 * SOON).expect("the later CDR").contains("\"556\""));
    let rejected = demo.items(1, "/v1/cdrs").into_iter().find(|cdr| cdr["to"] == "555").expect("a CDR");
    assert_eq!(await_raised(&demo, 1, AlertKind::DeliveriesSkipped)["subject"], "billing");
    let skipped = demo.items(1, "/v1/skipped-deliveries").pop().expect("a skipped CDR");
    assert_eq!((&skipped["kind"], &skipped["item"]), (&json!("cdr_feed"), &rejected["id"]));
    let retry = || {
        let body = json!({"ids": [skipped["id"]]}).to_string();
        assert_eq!(
            demo.request(1, "POST", "/v1/skipped-deliveries/retry", &body).expect("the node answers").0,
            204
        );
        demo.await_applied();
    };

    // A retry that fails leaves the item in the list.
    retry();
    eventually(SOON, "the end of the retry", || {
        demo.items(1, "/v1/skipped-deliveries").pop().filter(|item| item["retrying"] == false)
    });
    is_repaired.store(true, Ordering::SeqCst);
    retry();
    await_cleared(&demo, 1, AlertKind::DeliveriesSkipped);
    assert!(accepted.try_iter().any(|body| body.contains("\"555\"")));
}

#[test]
fn neither_a_redirect_nor_another_feeds_silent_server_loses_or_delays_a_cdr() {
    let demo = Demo::start();
    let status = Arc::new(AtomicU16::new(301));
    let redirect = Arc::clone(&status);
    let (at, requests) = web::serve(move |request| match request.request_line() {
        "POST /old" => (redirect.load(Ordering::SeqCst), "/new".to_owned()),
        _ => (200, "{}".to_owned()),
    });
    let silent = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    let feed = |name, url| json!({"name": name, "url": url, "secret": "a-secret-of-the-provider"});
    let silent_url = format!("http://{}/", silent.local_addr().expect("an address"));
    demo.apply(
        &json!({"cdr_feeds": [feed("billing", format!("http://{at}/old")), feed("silent", silent_url)]}),
    );
    let mut phone = Phone::registered(&demo, &demo.account(), 1);
    let mut call = phone.call("555");
    phone.expect(&mut call, 404);

    // Each retry happens while the silent feed's request is still pending; that request times out after 20 s.
    for next in [302, 308] {
        assert_eq!(requests.recv_timeout(SOON).expect("the CDR is posted").request_line(), "POST /old");
        status.store(next, Ordering::SeqCst);
    }
    let warning =
        eventually(SOON, "the doctor's warning", || demo.doctor_finding(1, demo.leader(1)?, "CDR feeds"));
    assert!(warning.1.contains(&format!("redirects to http://{at}/new")), "{warning:?}");
    let [first, second] = [(); 2].map(|()| requests.recv_timeout(SOON).expect("the CDR is posted"));
    assert_eq!((first.request_line(), second.request_line()), ("POST /old", "POST /new"));
    assert!(second.body.contains("\"555\"") && second.body == first.body, "{second:?}");
}

#[test]
fn the_command_line_reports_a_redirect_that_would_lose_its_request() {
    let (at, _requests) = web::serve(|request| match request.request_line() {
        "GET /new" => (200, r#"{"changes": [], "dry_run": false}"#.to_owned()),
        _ => (302, "/new".to_owned()),
    });
    let file = crate::support::scratch("redirected-apply").join("apply.yaml");
    std::fs::write(&file, "tenants: [{name: acme, domain: acme.example}]").expect("a file");
    let mut apply = std::process::Command::new(crate::support::demo::tandem());
    apply.args(["apply", "--api", &format!("http://{at}"), "-f"]).arg(file).env("TANDEM_TOKEN", "any");
    let output = apply.output().expect("tandem runs");
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(
        output.status.code() == Some(1) && error.contains(&format!("redirects to http://{at}/new")),
        "{error}"
    );
}

#[test]
fn each_node_writes_every_cdr_into_files_once() {
    let demo = Demo::start();
    let feed = json!({"cdr_feeds": [{"name": "files", "format": "csv"}]});
    let (code, text) = demo.request(1, "POST", "/v1/config", &feed.to_string()).expect("the node answers");
    assert_eq!(code, 200, "{text}");
    let account = demo.account();
    let mut phones = [1, 2].map(|node| Phone::registered(&demo, &account, node));
    let mut calls = |count: usize| {
        for nth in 0..count {
            let phone = &mut phones[nth % 2];
            let mut call = phone.call("555");
            phone.expect(&mut call, 404);
        }
    };
    let written = |node: u8, count: usize| {
        let folder = demo.dir.join(format!("n{node}/data/cdrs/files"));
        let lines = || {
            let days = std::fs::read_dir(&folder).ok()?.flatten().map(|entry| entry.path());
            let days = days.filter(|path| path.extension().is_some_and(|kind| kind == "csv"));
            let texts = days.map(|path| std::fs::read_to_string(path).unwrap_or_default());
            let rows: Vec<String> =
                texts.flat_map(|text| text.lines().skip(1).map(str::to_owned).collect::<Vec<_>>()).collect();
            let ids: BTreeSet<&str> = rows.iter().filter_map(|row| row.split(',').next()).collect();
            assert_eq!(ids.len(), rows.len(), "a CDR is duplicated");
            (rows.len() == count).then_some(())
        };
        eventually(4 * SOON, "all CDRs", lines);
    };
    calls(3);
    (1..=3).for_each(|node| written(node, 3));
    demo.kill(3);
    calls(2);
    demo.restart(3);
    (1..=3).for_each(|node| written(node, 5));
}

fn hmac(demo: &Demo, secret: &str, text: &str) -> String {
    let file = demo.dir.join("signed");
    std::fs::write(&file, text).expect("a file");
    let by = std::process::Command::new("openssl")
        .args(["dgst", "-sha256", "-hmac", secret, "-r"])
        .arg(&file)
        .output()
        .expect("openssl");
    let stdout = String::from_utf8_lossy(&by.stdout).into_owned();
    stdout.split_whitespace().next().unwrap_or_default().to_owned()
}
