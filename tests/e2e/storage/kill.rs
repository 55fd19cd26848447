//! SIGKILL under a load of registrations and calls. Every acknowledged write ends up on all nodes, the survivors serve
//! again within two seconds, and killed nodes rejoin.
#![allow(
    clippy::indexing_slicing,
    clippy::print_stdout,
    reason = "a test may panic, and prints its measurements"
)]

use crate::support::demo::{Account, Demo};
use crate::support::phone::Phone;
use crate::support::{eventually, timing};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

/// The requests that Tandem acknowledged.
#[derive(Default)]
struct Acknowledged {
    /// Number and Contact user of each registration.
    registrations: Mutex<BTreeSet<(String, String)>>,
    /// Calls ended with a 200 to BYE, by caller's number.
    calls: Mutex<BTreeMap<String, usize>>,
    /// Each caller's last failure, for the assertion message.
    failures: Mutex<BTreeMap<String, String>>,
}

impl Acknowledged {
    /// The number of registrations and of calls so far.
    fn counts(&self) -> (usize, usize) {
        let calls = self.calls.lock().expect("not poisoned").values().sum();
        (self.registrations.lock().expect("not poisoned").len(), calls)
    }
}

const CONTACTS_PER_EXTENSION: usize = 8;

/// Registers about five new contacts per second at one node. There are enough extensions for three minutes.
fn keep_registering(demo: &Demo, node: u8, next: &AtomicUsize, acked: &Acknowledged, stop: &AtomicBool) {
    let pool: Vec<&Account> = demo.accounts().iter().filter(|account| account.tenant == "globex").collect();
    let local = std::net::SocketAddrV4::new(demo.host(), 5060);
    while !stop.load(Ordering::Relaxed) {
        let serial = next.fetch_add(1, Ordering::Relaxed);
        let Some(account) = pool.get(serial / CONTACTS_PER_EXTENSION) else { return };
        let mut phone = Phone::at(account, local, demo.sip(node));
        let user = format!("c{serial}");
        let contact = format!("<sip:{user}@{local}>");
        let answer = phone.try_register(&contact, 3600, Duration::from_secs(3));
        if answer.is_some_and(|answer| answer.status() == Some(200)) {
            acked.registrations.lock().expect("not poisoned").insert((account.number.clone(), user));
        }
        std::thread::sleep(Duration::from_millis(200));
    }
}

/// Repeatedly calls from one node to a phone at another. Calls may fail while nodes die.
fn keep_calling(
    demo: &Demo,
    caller: Account,
    callee: Account,
    nodes: (u8, u8),
    acked: &Acknowledged,
    stop: &AtomicBool,
) {
    let mut a = Phone::new(demo, &caller, nodes.0);
    let mut b = Phone::registered(demo, &callee, nodes.1);
    let timeout = Duration::from_secs(4);
    while !stop.load(Ordering::Relaxed) {
        match a.try_call(&mut b, timeout) {
            Ok(()) => {
                *acked.calls.lock().expect("not poisoned").entry(caller.number.clone()).or_default() += 1;
            }
            Err(why) => {
                let why = format!("n{} to n{}: {why}", nodes.0, nodes.1);
                acked.failures.lock().expect("not poisoned").insert(caller.number.clone(), why);
            }
        }
        std::thread::sleep(Duration::from_millis(50));
    }
}

/// Measures the time until a survivor accepts a registration, and until it completes a call.
fn measure_recovery(
    demo: &Demo,
    node: u8,
    accounts: (&Account, &Account),
    other: u8,
) -> (Duration, Duration) {
    let began = Instant::now();
    let mut callee = Phone::new(demo, accounts.1, other);
    eventually(Duration::from_secs(30), "a survivor accepts registrations", || {
        let contact = callee.contact();
        let answer = callee.try_register(&contact, 600, Duration::from_millis(300))?;
        (answer.status() == Some(200)).then_some(())
    });
    let registered = began.elapsed();
    let mut caller = Phone::new(demo, accounts.0, node);
    eventually(Duration::from_secs(30), "a survivor accepts calls", || {
        caller.try_call(&mut callee, Duration::from_millis(700)).ok()
    });
    (registered, began.elapsed())
}

fn kill_and_restart(demo: &Demo, node: u8, acked: &Acknowledged) {
    let survivors: Vec<u8> = (1..=3).filter(|other| *other != node).collect();
    let (a, b) = (demo.account(), demo.account());
    demo.kill(node);
    let (registered, called) = measure_recovery(demo, survivors[0], (&a, &b), survivors[1]);
    // On shared cores the short attempts above time out, and each one adds to the time.
    if timing::is_exact() {
        let limit = Duration::from_secs(2);
        assert!(registered < limit, "registrations again after {registered:?}");
        assert!(called < limit, "calls again after {called:?}");
    }
    println!("n{node} killed: registrations again after {registered:?}, calls after {called:?}");

    let (registrations, calls) = acked.counts();
    eventually(Duration::from_secs(15), "registrations continue without the node", || {
        (acked.counts().0 > registrations + 10).then_some(())
    });
    let deadline = Instant::now() + Duration::from_secs(15);
    while acked.counts().1 <= calls + 3 {
        let failures = acked.failures.lock().expect("not poisoned").clone();
        assert!(Instant::now() < deadline, "calls stopped without n{node}; last failures: {failures:?}");
        std::thread::sleep(Duration::from_millis(20));
    }
    demo.restart(node);
    eventually(Duration::from_secs(20), "the others see the killed node up again", || {
        let status = demo.status(survivors[0])?;
        let nodes = status["nodes"].as_array()?;
        (nodes.len() == 3 && nodes.iter().all(|item| item["state"] == "up")).then_some(())
    });
    let mut phone = Phone::new(demo, &demo.account(), node);
    eventually(Duration::from_secs(20), "the restarted node accepts registrations", || {
        let contact = phone.contact();
        let answer = phone.try_register(&contact, 600, Duration::from_millis(500))?;
        (answer.status() == Some(200)).then_some(())
    });
}

fn registered(demo: &Demo, node: u8) -> BTreeSet<(String, String)> {
    let items = demo.items(node, "/v1/registrations");
    items.iter().filter_map(|item| Some((item["number"].as_str()?.to_owned(), contact_user(item)?))).collect()
}

fn contact_user(registration: &Value) -> Option<String> {
    let uri = registration["contact"].as_str()?;
    Some(uri.split_once("sip:")?.1.split_once('@')?.0.to_owned())
}

#[test]
fn no_acknowledged_write_is_lost_when_the_leader_and_then_a_follower_are_killed() {
    let demo = Demo::start();
    let acked = Acknowledged::default();
    let (stop, next) = (AtomicBool::new(false), AtomicUsize::new(0));
    let pairs: Vec<(Account, Account)> = (0..3).map(|_| (demo.account(), demo.account())).collect();
    std::thread::scope(|scope| {
        let _stop = StopOnDrop(&stop);
        for node in 1..=3 {
            let (demo, acked, stop, next) = (&demo, &acked, &stop, &next);
            scope.spawn(move || keep_registering(demo, node, next, acked, stop));
        }
        for ((caller, callee), nodes) in pairs.iter().cloned().zip([(1, 2), (2, 3), (3, 1)]) {
            let (demo, acked, stop) = (&demo, &acked, &stop);
            scope.spawn(move || keep_calling(demo, caller, callee, nodes, acked, stop));
        }
        eventually(Duration::from_secs(20), "the first registrations and calls succeed", || {
            let (registrations, calls) = acked.counts();
            (registrations > 10 && calls > 3).then_some(())
        });
        let first = eventually(Duration::from_secs(10), "a leader", || demo.leader(1));
        kill_and_restart(&demo, first, &acked);
        let leader = eventually(Duration::from_secs(10), "a leader", || demo.leader(first));
        let follower = (1..=3).find(|node| *node != leader && *node != first);
        kill_and_restart(&demo, follower.unwrap_or(first % 3 + 1), &acked);
    });

    let acknowledged = acked.registrations.into_inner().expect("not poisoned");
    for node in 1..=3 {
        eventually(
            Duration::from_secs(10),
            &format!("n{node} knows every acknowledged registration"),
            || {
                let known = registered(&demo, node);
                let missing: Vec<_> = acknowledged.difference(&known).collect();
                if !missing.is_empty() {
                    eprintln!("n{node} lacks {} of {}: {missing:?}", missing.len(), acknowledged.len());
                }
                missing.is_empty().then_some(())
            },
        );
    }
    let (code, out, error) = demo.cli(1, &["cluster", "hash"]);
    assert_eq!(code, 0, "{out}{error}");

    let calls = acked.calls.into_inner().expect("not poisoned");
    for (number, count) in calls {
        let account = demo.account_of("acme", &number);
        let callee = pairs
            .iter()
            .find(|(caller, _)| caller.number == number)
            .map(|(_, callee)| callee)
            .expect("a pair");
        for node in 1..=3 {
            let cdrs = demo.cdrs(node, &account, &callee.number);
            let answered: BTreeSet<String> = cdrs
                .iter()
                .filter(|cdr| cdr["status"] == "answered")
                .map(|cdr| cdr["id"].to_string())
                .collect();
            assert!(
                answered.len() >= count,
                "n{node}: {} answered CDRs of {number} for {count} calls",
                answered.len()
            );
            let ids: BTreeSet<String> = cdrs.iter().map(|cdr| cdr["id"].to_string()).collect();
            assert_eq!(ids.len(), cdrs.len(), "duplicate CDR");
        }
    }
    let logs = demo.logs();
    assert!(!logs.contains(demo.token()), "the operator's token is in a log");
    assert!(
        demo.accounts().iter().all(|account| !logs.contains(&account.password)),
        "a password is in a log"
    );
}

struct StopOnDrop<'a>(&'a AtomicBool);

impl Drop for StopOnDrop<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

#[test]
fn a_stopped_demo_restarts_with_its_state() {
    let mut demo = Demo::start();
    let account = demo.account();
    Phone::registered(&demo, &account, 2);
    demo.await_registrations(1, &account, 1);
    demo.stop();
    let dir = demo.dir.clone();
    demo = Demo::start_existing(demo.net, dir);
    for node in 1..=3 {
        demo.await_registrations(node, &account, 1);
    }
    let (code, out, error) = demo.cli(2, &["cluster", "hash"]);
    assert_eq!(code, 0, "{out}{error}");
}
