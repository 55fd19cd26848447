//! Rolling replacement of all three machines while phones register and call. The new nodes have every acknowledged
//! write, including the old nodes' CDRs.
#![allow(
    clippy::indexing_slicing,
    clippy::print_stdout,
    reason = "a test may panic, and prints its measurements"
)]

use crate::support::demo::{Account, Demo};
use crate::support::eventually;
use crate::support::phone::Phone;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

const LONG: Duration = Duration::from_secs(30);

/// The nodes that phones use, and the requests that those nodes acknowledged.
struct Load {
    serving: Mutex<Vec<u8>>,
    /// Node, number and Contact user.
    registrations: Mutex<BTreeSet<(u8, String, String)>>,
    /// Completed calls, by caller and callee number.
    calls: Mutex<BTreeMap<(String, String), usize>>,
    stop: AtomicBool,
    next: AtomicUsize,
}

impl Load {
    /// Picks a serving node, round robin.
    fn node(&self, round: usize) -> u8 {
        let serving = self.serving.lock().expect("not poisoned");
        serving[round % serving.len()]
    }

    fn counts(&self) -> (usize, usize) {
        let calls = self.calls.lock().expect("not poisoned").values().sum();
        (self.registrations.lock().expect("not poisoned").len(), calls)
    }

    fn stopped(&self) -> bool {
        self.stop.load(Ordering::Relaxed)
    }
}

impl Drop for StopOnDrop<'_> {
    fn drop(&mut self) {
        self.0.stop.store(true, Ordering::Relaxed);
    }
}

struct StopOnDrop<'a>(&'a Load);

fn keep_registering(demo: &Demo, load: &Load) {
    let pool: Vec<&Account> = demo.accounts().iter().filter(|account| account.tenant == "globex").collect();
    let local = std::net::SocketAddrV4::new(demo.host(), 5060);
    while !load.stopped() {
        let serial = load.next.fetch_add(1, Ordering::Relaxed);
        let (node, Some(account)) = (load.node(serial), pool.get(serial / 8)) else { return };
        let mut phone = Phone::at(account, local, demo.sip(node));
        let user = format!("c{serial}");
        let answer = phone.try_register(&format!("<sip:{user}@{local}>"), 3600, Duration::from_secs(2));
        if answer.is_some_and(|answer| answer.status() == Some(200)) {
            let known = (node, account.number.clone(), user);
            load.registrations.lock().expect("not poisoned").insert(known);
        }
        std::thread::sleep(Duration::from_millis(150));
    }
}

fn keep_calling(demo: &Demo, load: &Load, (caller, callee): (Account, Account)) {
    let hosts = [demo.host(), demo.host()].map(|host| std::net::SocketAddrV4::new(host, 5060));
    let mut round = 0;
    while !load.stopped() {
        round += 1;
        let mut a = Phone::at(&caller, hosts[0], demo.sip(load.node(round)));
        let mut b = Phone::at(&callee, hosts[1], demo.sip(load.node(round + 1)));
        let contact = b.contact();
        let is_registered = b.try_register(&contact, 60, Duration::from_secs(2));
        let is_registered = is_registered.is_some_and(|answer| answer.status() == Some(200));
        if is_registered && a.try_call(&mut b, Duration::from_secs(3)).is_ok() {
            let numbers = (caller.number.clone(), callee.number.clone());
            *load.calls.lock().expect("not poisoned").entry(numbers).or_default() += 1;
        }
        std::thread::sleep(Duration::from_millis(100));
    }
}

/// Follows the runbook: the new node joins and becomes a voter, then the old node is removed.
fn replace(demo: &Demo, load: &Load, old: u8, new: u8) {
    let began = Instant::now();
    demo.join_node(new, old);
    demo.restart(new);
    eventually(LONG, &format!("n{new} is a voter and ready"), || {
        let ready = demo.get(new, "/readyz").is_ok_and(|(status, _)| status == 200);
        (ready && demo.voters(new).contains(&format!("n{new}"))).then_some(())
    });
    {
        let mut serving = load.serving.lock().expect("not poisoned");
        serving.retain(|node| *node != old);
        serving.push(new);
    }
    if eventually(LONG, "a leader", || demo.leader(new)) == old {
        let (code, _, error) = demo.cli(new, &["cluster", "transfer-leader", &format!("n{new}")]);
        assert_eq!(code, 0, "{error}");
    }
    demo.kill(old);
    eventually(LONG, &format!("n{old} is removed"), || {
        let (code, _, error) = demo.cli(new, &["cluster", "remove", &format!("n{old}")]);
        if code != 0 {
            eprintln!("not yet: {error}");
        }
        (code == 0).then_some(())
    });
    let file = demo.dir.join(format!("tenant-{new}.yaml"));
    let tenant = format!("tenants:\n  - {{name: made-by-n{new}, domain: n{new}.example, timezone: UTC}}\n");
    std::fs::write(&file, tenant).expect("a file");
    let (code, _, error) = demo.cli(new, &["apply", "-f", &file.to_string_lossy()]);
    assert_eq!(code, 0, "{error}");
    println!("n{old} replaced by n{new} in {:?}", began.elapsed());
    let (registrations, calls) = load.counts();
    eventually(LONG, "registrations and calls continue", || {
        let now = load.counts();
        (now.0 > registrations + 5 && now.1 > calls + 2).then_some(())
    });
}

#[test]
fn rolling_replacement_of_all_nodes_under_load_loses_no_acknowledged_write() {
    let demo = Demo::start();
    let load = Load {
        serving: Mutex::new(vec![1, 2, 3]),
        registrations: Mutex::default(),
        calls: Mutex::default(),
        stop: AtomicBool::new(false),
        next: AtomicUsize::new(0),
    };
    std::thread::scope(|scope| {
        let _stop = StopOnDrop(&load);
        scope.spawn(|| keep_registering(&demo, &load));
        for _ in 0..2 {
            let pair = (demo.account(), demo.account());
            let (demo, load) = (&demo, &load);
            scope.spawn(move || keep_calling(demo, load, pair));
        }
        eventually(LONG, "the first registrations and calls succeed", || {
            let (registrations, calls) = load.counts();
            (registrations > 10 && calls > 3).then_some(())
        });
        for (old, new) in [(1, 4), (2, 5), (3, 6)] {
            replace(&demo, &load, old, new);
        }
    });

    let (registrations, calls) = load.counts();
    println!("{registrations} registrations and {calls} calls were acknowledged");
    assert_eq!(demo.voters(4), ["n4", "n5", "n6"]);
    let (code, out, error) = demo.cli(5, &["cluster", "hash"]);
    assert_eq!(code, 0, "{out}{error}");
    // A removed node's bindings are deleted with it. Those that the new nodes accepted must remain.
    let acknowledged = load.registrations.into_inner().expect("not poisoned");
    let acknowledged: BTreeSet<(String, String)> = acknowledged
        .into_iter()
        .filter(|(node, ..)| *node > 3)
        .map(|(_, number, user)| (number, user))
        .collect();
    let calls = load.calls.into_inner().expect("not poisoned");
    for node in 4..=6 {
        let tenants: BTreeSet<String> = demo
            .items(node, "/v1/tenants")
            .iter()
            .map(|item| item["name"].as_str().unwrap_or("").to_owned())
            .collect();
        for creator in 4..=6 {
            assert!(tenants.contains(&format!("made-by-n{creator}")), "n{node}: {tenants:?}");
        }
        let known: BTreeSet<(String, String)> = demo
            .items(node, "/v1/registrations?limit=1000")
            .iter()
            .filter_map(|item| {
                let uri = item["contact"].as_str()?.split_once("sip:")?.1;
                Some((item["number"].as_str()?.to_owned(), uri.split_once('@')?.0.to_owned()))
            })
            .collect();
        let missing: Vec<_> = acknowledged.difference(&known).collect();
        assert!(missing.is_empty(), "n{node} lacks {missing:?}");
        for ((caller, callee), count) in &calls {
            let cdrs = count_answered_cdrs(&demo, node, caller, callee);
            assert!(cdrs >= *count, "n{node}: {cdrs} answered CDRs of {caller} for {count} calls");
        }
    }
}

/// Counts the answered CDRs from one number to another across all pages, and checks that none is duplicated.
fn count_answered_cdrs(demo: &Demo, node: u8, from: &str, to: &str) -> usize {
    let (mut ids, mut cursor) = (BTreeSet::new(), String::new());
    loop {
        let (_, body) =
            demo.get(node, &format!("/v1/tenants/acme/cdrs?limit=500{cursor}")).expect("an answer");
        let page: serde_json::Value = serde_json::from_str(&body).expect("JSON");
        for cdr in page["items"].as_array().expect("items") {
            if cdr["from"] == from && cdr["to"] == to && cdr["status"] == "answered" {
                assert!(ids.insert(cdr["id"].to_string()), "duplicate CDR");
            }
        }
        match page["next_cursor"].as_str() {
            Some(next) => cursor = format!("&cursor={next}"),
            None => return ids.len(),
        }
    }
}
