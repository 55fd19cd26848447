//! CDR feeds to Debian's PostgreSQL server: each CDR becomes one row, whatever fails.

use std::net::TcpListener;

use serde_json::{Value, json};

use crate::support::demo::Demo;
use crate::support::phone::Phone;
use crate::support::postgres::{PORT, Postgres};
use crate::support::talk::ConnectedCall;
use crate::support::{SOON, eventually};

const PASSWORD: &str = "p@ss:word/é";

fn start() -> (Demo, Postgres) {
    let demo = Demo::start();
    let server = Postgres::start(demo.host());
    server.query(&format!("CREATE USER tandem PASSWORD '{PASSWORD}'"));
    (demo, server)
}

fn feed(server: &Postgres, name: &str, query: &str) -> Value {
    json!({"name": name, "url": format!("postgres://tandem@{}:{PORT}/postgres{query}", server.host), "secret": PASSWORD})
}

fn with(mut feed: Value, field: &str, value: &str) -> Value {
    feed[field] = value.into();
    feed
}

/// Waits until the feed's last error contains `part`, or until it has none.
#[track_caller]
fn await_error(demo: &Demo, node: u8, name: &str, part: Option<&str>) {
    eventually(6 * SOON, &format!("the last error of {name} is {part:?}"), || {
        let feed = demo.items(node, "/v1/cdr-feeds").into_iter().find(|feed| feed["name"] == name)?;
        let error = feed["last_error"].as_str();
        part.map_or(error.is_none(), |part| error.is_some_and(|error| error.contains(part))).then_some(())
    });
}

/// An unknown number gives one CDR.
fn call_nobody(phone: &mut Phone) {
    let mut call = phone.call("555");
    phone.expect(&mut call, 404);
}

/// Waits until the table has exactly the cluster's `count` CDRs.
#[track_caller]
fn await_rows(demo: &Demo, node: u8, server: &Postgres, table: &str, count: usize) {
    eventually(6 * SOON, &format!("{table} has the cluster's {count} CDRs"), || {
        let mut rows = server.try_query(&format!("SELECT id FROM {table}")).ok()?;
        let cdrs = demo.items(node, "/v1/cdrs");
        let mut ids: Vec<&str> = cdrs.iter().filter_map(|cdr| cdr["id"].as_str()).collect();
        rows.sort();
        ids.sort_unstable();
        (rows == ids && ids.len() == count).then_some(())
    });
}

#[test]
fn each_cdr_becomes_one_row_despite_a_database_crash_and_the_loss_of_the_leader() {
    let (demo, mut server) = start();
    server.query("GRANT CREATE ON SCHEMA public TO tandem");
    demo.apply(&json!({"cdr_feeds": [feed(&server, "billing", "")]}));
    await_rows(&demo, 1, &server, "cdrs", 0);
    // A second feed to the same table repeats every batch, as a new leader may.
    demo.apply(&json!({"cdr_feeds": [feed(&server, "again", "?sslmode=disable")]}));
    let mut call = ConnectedCall::begin(&demo, (1, 2));
    call.hang_up();
    await_rows(&demo, 1, &server, "cdrs", 1);
    let cdr = demo.cdr(&call.caller.account, &call.callee.account.number);
    let columns =
        "tenant, to_number, sip_code + 1, answered_at BETWEEN started_at AND ended_at, cost IS NULL";
    let expected = format!("{}|{}|201|t|t", cdr["tenant"].as_str().unwrap(), cdr["to"].as_str().unwrap());
    assert_eq!(server.query(&format!("SELECT {columns} FROM cdrs")), [expected]);
    assert_eq!(serde_json::from_str::<Value>(&server.query("SELECT cdr FROM cdrs")[0]).unwrap(), cdr);

    server.crash();
    let leader = demo.leader(1).unwrap();
    let survivor = leader % 3 + 1;
    let mut phone = Phone::registered(&demo, &demo.account(), survivor);
    call_nobody(&mut phone);
    await_error(&demo, survivor, "billing", Some("cannot connect to the database"));
    demo.kill(leader);
    eventually(3 * SOON, "another leader", || demo.leader(survivor).filter(|next| *next != leader));
    eventually(3 * SOON, "the survivor is ready", || {
        demo.get(survivor, "/readyz").ok().filter(|got| got.0 == 200)
    });
    call_nobody(&mut phone);
    server.resume(true);
    await_rows(&demo, survivor, &server, "cdrs", 3);
    for name in ["billing", "again"] {
        await_error(&demo, survivor, name, None);
    }

    server.query("DROP TABLE cdrs");
    call_nobody(&mut phone);
    eventually(6 * SOON, "the table is created again", || {
        server.try_query("SELECT id FROM cdrs").ok().filter(|rows| !rows.is_empty())
    });
}

#[test]
fn wrong_settings_show_as_the_last_error_and_the_cdrs_wait_for_the_right_ones() {
    let (demo, mut server) = start();
    let put = |feed: &Value| demo.request(1, "PUT", "/v1/cdr-feeds/billing", &feed.to_string()).unwrap();
    let (status, body) = put(&json!({"url": "postgres://tandem:hunter2@db.example/cdrs"}));
    assert!(status >= 400 && body.contains("give it in `secret`") && !body.contains("hunter2"), "{body}");

    let verified = with(feed(&server, "billing", "?sslmode=verify-full"), "table", "calls.order");
    let trusted = with(verified.clone(), "ca", &server.certificate);
    let fails = |feed: &Value, why: &str| {
        assert_eq!(put(feed).0, 200);
        await_error(&demo, 1, "billing", Some(why));
    };
    fails(&verified, "TLS failed");
    call_nobody(&mut Phone::registered(&demo, &demo.account(), 1));
    fails(&with(trusted.clone(), "secret", "wrong"), "password authentication failed");
    server.query("CREATE SCHEMA calls; GRANT USAGE ON SCHEMA calls TO tandem");
    fails(&trusted, "permission denied for schema calls");

    server.query("CREATE DATABASE latin ENCODING 'LATIN1' TEMPLATE template0");
    let latin = format!("postgres://tandem@{}:{PORT}/latin", server.host);
    fails(&json!({"url": latin, "secret": PASSWORD}), "does not use UTF-8");

    let other = TcpListener::bind((server.host, 0)).unwrap();
    let url = format!("postgres://tandem@{}", other.local_addr().unwrap());
    std::thread::spawn(move || {
        for mut stream in other.incoming().flatten() {
            let _ = std::io::Write::write_all(&mut stream, b"220 mail.example ESMTP\r\n");
            let _ = std::io::copy(&mut stream, &mut std::io::sink());
        }
    });
    fails(&json!({"url": url, "secret": "any"}), "does not answer as PostgreSQL does");

    server.query("GRANT CREATE ON SCHEMA calls TO tandem");
    assert_eq!(put(&trusted).0, 200);
    await_rows(&demo, 1, &server, "calls.order", 1);
    assert!(!demo.get(1, "/v1/config").unwrap().1.contains("p@ss"));

    // An existing table needs no right to create one.
    server.query("REVOKE CREATE ON SCHEMA calls FROM tandem");
    server.crash();
    server.resume(false);
    let to_table = |query| with(feed(&server, "billing", query), "table", "calls.order");
    fails(&to_table("?sslmode=require"), "does not offer TLS");
    assert_eq!(put(&to_table("?sslmode=prefer")).0, 200);
    call_nobody(&mut Phone::registered(&demo, &demo.account(), 1));
    await_rows(&demo, 1, &server, "calls.order", 2);
}
