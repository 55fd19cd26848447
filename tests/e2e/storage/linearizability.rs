//! Number ownership and registrations are linearizable, whichever node is queried and whichever dies meanwhile. The
//! checker from `chaos` verifies the histories of clients of real nodes.
#![allow(
    clippy::indexing_slicing,
    clippy::print_stdout,
    reason = "a test may panic, and prints its measurements"
)]

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use crate::support::demo::{Account, Demo};
use crate::support::eventually;
use crate::support::phone::Phone;
use tandem_chaos::oracle::{
    Binding, BindingOp, BindingResponse, Linearizability, Model, Number, NumberOp, NumberResponse, Operation,
    check,
};

/// The operations on each key.
type Histories<O, S> = Mutex<BTreeMap<String, Vec<Operation<O, S>>>>;

const CLIENTS: u64 = 5;
const NUMBERS: u64 = 6;
const EXTENSIONS: u64 = 4;
/// Phones per extension. They share one contact, and each has its own Call-ID.
const PHONES: u64 = 2;

/// A small deterministic random number generator.
struct SeededRng(u64);

impl SeededRng {
    fn below(&mut self, bound: u64) -> u64 {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) % bound
    }
}

/// Picks a random operation. Returns its key, the operation, and the HTTP method, path and body.
fn random_operation(rng: &mut SeededRng) -> (String, NumberOp, &'static str, String, String) {
    let number = format!("+44207000000{}", rng.below(NUMBERS));
    let tenant = ["acme", "globex"][usize::from(rng.below(2) == 1)].to_owned();
    let path = format!("/v1/tenants/{tenant}/numbers/%2B{}", &number[1..]);
    match rng.below(10) {
        0..4 => {
            let to = (101 + rng.below(8)).to_string();
            let body = format!(r#"{{"to":{{"extension":"{to}"}}}}"#);
            (number, NumberOp::Take((tenant, to)), "PUT", path, body)
        }
        4 => (number, NumberOp::Free(tenant), "DELETE", path, String::new()),
        _ => (number, NumberOp::Read(tenant), "GET", path + "?consistent=true", String::new()),
    }
}

/// The outcome of an operation according to its HTTP response: a known result, no effect (left out of the history), or
/// unknown.
enum HttpOutcome {
    Known(NumberResponse),
    NoEffect,
    Unknown,
}

fn outcome_of(op: &NumberOp, answer: &std::io::Result<(u16, String)>) -> HttpOutcome {
    match (op, answer) {
        (_, Err(error)) if error.kind() == std::io::ErrorKind::ConnectionRefused => HttpOutcome::NoEffect,
        (NumberOp::Read(_), Ok((200, body))) => {
            let number: serde_json::Value = serde_json::from_str(body).expect("JSON");
            HttpOutcome::Known(NumberResponse::Destination(
                number["to"]["extension"].as_str().map(str::to_owned),
            ))
        }
        (NumberOp::Read(_), Ok((404, _))) => HttpOutcome::Known(NumberResponse::Destination(None)),
        (NumberOp::Read(_), _) => HttpOutcome::NoEffect,
        (_, Ok((200 | 204, _))) => HttpOutcome::Known(NumberResponse::Done),
        (NumberOp::Take(_), Ok((409, _))) => HttpOutcome::Known(NumberResponse::Refused),
        // Answered from the node's own view, which may be stale. Nothing was proposed to Raft.
        (NumberOp::Free(_), Ok((404, _))) => HttpOutcome::NoEffect,
        _ => HttpOutcome::Unknown,
    }
}

fn client(
    demo: &Demo,
    seed: u64,
    begun: Instant,
    histories: &Histories<NumberOp, NumberResponse>,
    stop: &AtomicBool,
) {
    let mut rng = SeededRng(seed);
    let now = || u64::try_from(begun.elapsed().as_micros()).expect("a short test");
    while !stop.load(Ordering::Relaxed) {
        let node = u8::try_from(1 + rng.below(3)).expect("a node");
        let (number, op, method, path, body) = random_operation(&mut rng);
        let invoked_at = now();
        let answer = demo.request(node, method, &path, &body);
        let response = match outcome_of(&op, &answer) {
            HttpOutcome::Known(result) => Some((now(), result)),
            HttpOutcome::Unknown => None,
            HttpOutcome::NoEffect => {
                std::thread::sleep(Duration::from_millis(20));
                continue;
            }
        };
        let operation = Operation { invoked_at, response, op };
        histories.lock().expect("not poisoned").entry(number).or_default().push(operation);
        std::thread::sleep(Duration::from_millis(15));
    }
}

fn leader(demo: &Demo) -> u8 {
    eventually(Duration::from_secs(20), "a leader", || (1..=3).find_map(|node| demo.leader(node)))
}

fn sleep_s(seconds: u64) {
    std::thread::sleep(Duration::from_secs(seconds));
}

/// Kills the leader, pauses the next leader, then kills a follower. Each node is back before the next fault.
fn inject_faults(demo: &Demo) {
    sleep_s(2);
    let first = leader(demo);
    demo.kill(first);
    sleep_s(3);
    demo.restart(first);
    sleep_s(3);
    let second = leader(demo);
    demo.signal(second, "-STOP");
    sleep_s(3);
    demo.signal(second, "-CONT");
    sleep_s(2);
    let follower = if leader(demo) == 3 { 2 } else { 3 };
    demo.kill(follower);
    sleep_s(2);
    demo.restart(follower);
    sleep_s(3);
}

fn operation_count<O, S>(histories: &Histories<O, S>) -> usize {
    histories.lock().expect("not poisoned").values().map(Vec::len).sum()
}

/// Checks that every history is linearizable, and that there are enough operations.
fn assert_linearizable<M: Model>(histories: Histories<M::Op, M::Response>, keys: u64)
where
    M::Op: std::fmt::Debug,
    M::Response: std::fmt::Debug,
{
    let histories = histories.into_inner().expect("not poisoned");
    let (mut count, mut unknown) = (0, 0);
    for (key, history) in &histories {
        count += history.len();
        unknown += history.iter().filter(|operation| operation.response.is_none()).count();
        assert_eq!(check::<M>(history), Linearizability::Linearizable, "{key}: {history:#?}");
    }
    println!("{count} operations on {} keys, {unknown} with an unknown outcome", histories.len());
    assert!(count > 500 && histories.len() as u64 == keys, "too few operations: {count}");
}

#[test]
fn number_ownership_is_linearizable_while_nodes_are_killed_and_paused() {
    let demo = Demo::start();
    let (histories, stop, begun) = (Histories::default(), AtomicBool::new(false), Instant::now());
    std::thread::scope(|scope| {
        for seed in 1..=CLIENTS {
            let (demo, histories, stop) = (&demo, &histories, &stop);
            scope.spawn(move || client(demo, seed, begun, histories, stop));
        }
        inject_faults(&demo);
        eventually(Duration::from_secs(60), "enough operations", || {
            (operation_count(&histories) > 500).then_some(())
        });
        stop.store(true, Ordering::Relaxed);
    });
    assert_linearizable::<Number>(histories, NUMBERS);
}

/// State shared by the registration clients.
struct Registrations<'a> {
    demo: &'a Demo,
    begun: Instant,
    histories: Histories<BindingOp, BindingResponse>,
    stop: AtomicBool,
}

impl Registrations<'_> {
    fn now(&self) -> u64 {
        u64::try_from(self.begun.elapsed().as_micros()).expect("a short test")
    }

    fn record(&self, account: &Account, invoked_at: u64, result: Option<BindingResponse>, op: BindingOp) {
        let operation = Operation { invoked_at, response: result.map(|result| (self.now(), result)), op };
        let mut histories = self.histories.lock().expect("not poisoned");
        histories.entry(account.number.clone()).or_default().push(operation);
    }

    /// Registers and unregisters a contact at random nodes. The q value changes each time, because a node answers a
    /// REGISTER that changes nothing from its local view, which need not be linearizable.
    fn phone(&self, index: u64, account: &Account, contact: &str) {
        let number: u64 = account.number.parse().expect("digits");
        let mut rng = SeededRng(number * PHONES + index);
        let mut phone = Phone::new(self.demo, account, 1);
        for round in 0_u64.. {
            if self.stop.load(Ordering::Relaxed) {
                return;
            }
            phone.set_server(self.demo.sip(u8::try_from(1 + rng.below(3)).expect("a node")));
            let (op, expires) =
                if rng.below(3) == 0 { (BindingOp::Unbind, 0) } else { (BindingOp::Bind, 600) };
            let contact = format!("{contact};q=0.{:03}", (round * PHONES + index) % 1000);
            let called = self.now();
            let answer = phone.try_register(&contact, expires, Duration::from_secs(2));
            match answer.and_then(|answer| answer.status()) {
                Some(200) => self.record(account, called, Some(BindingResponse::Done), op),
                // Every proposal lost a race with other writers and was refused.
                Some(500) => {}
                _ if phone.last_challenge.is_some() => self.record(account, called, None, op),
                _ => {}
            }
            std::thread::sleep(Duration::from_millis(rng.below(20)));
        }
    }

    /// Repeatedly reads whether a random extension is registered.
    fn reader(&self, seed: u64, accounts: &[Account]) {
        let mut rng = SeededRng(seed);
        while !self.stop.load(Ordering::Relaxed) {
            let account = &accounts[usize::try_from(rng.below(EXTENSIONS)).expect("an index")];
            let node = u8::try_from(1 + rng.below(3)).expect("a node");
            let called = self.now();
            let answer = self.demo.get(node, "/v1/tenants/acme/registrations?consistent=true");
            if let Ok((200, body)) = answer {
                let list: serde_json::Value = serde_json::from_str(&body).expect("JSON");
                let mut items = list["items"].as_array().expect("a list").iter();
                let is_bound = items.any(|item| item["number"] == account.number.as_str());
                self.record(account, called, Some(BindingResponse::Exists(is_bound)), BindingOp::Read);
            }
            std::thread::sleep(Duration::from_millis(15));
        }
    }
}

#[test]
fn whether_a_phone_is_registered_is_linearizable_while_nodes_die_and_stop() {
    let demo = Demo::start();
    let accounts: Vec<Account> = (0..EXTENSIONS).map(|_| demo.account()).collect();
    let (histories, stop) = (Histories::default(), AtomicBool::new(false));
    let shared = Registrations { demo: &demo, begun: Instant::now(), histories, stop };
    std::thread::scope(|scope| {
        for (account, host) in accounts.iter().zip(1..) {
            for index in 0..PHONES {
                let contact = format!("<sip:{}@127.0.{}.200:{}>", account.number, demo.net, 5060 + host);
                let shared = &shared;
                scope.spawn(move || shared.phone(index, account, &contact));
            }
        }
        for seed in 7..9 {
            let (shared, accounts) = (&shared, &accounts);
            scope.spawn(move || shared.reader(seed, accounts));
        }
        inject_faults(&demo);
        eventually(Duration::from_secs(60), "enough operations", || {
            (operation_count(&shared.histories) > 500).then_some(())
        });
        shared.stop.store(true, Ordering::Relaxed);
    });
    assert_linearizable::<Binding>(shared.histories, EXTENSIONS);
}

fn is_registered(demo: &Demo, node: u8, account: &Account, query: &str) -> bool {
    let items = demo.items(node, &format!("/v1/tenants/acme/registrations{query}"));
    items.iter().any(|item| item["number"] == account.number.as_str())
}

/// A briefly paused node has not applied the registration yet. It must not confirm the unregistration just because it
/// finds no binding.
#[test]
fn an_unregistration_that_a_lagging_node_confirms_has_removed_the_binding() {
    let demo = Demo::start();
    let lagging = if leader(&demo) == 3 { 2 } else { 3 };
    let account = demo.account();
    let mut phone = Phone::registered(&demo, &account, 1);
    let contact = phone.contact();
    let mut done = 0;
    eventually(Duration::from_secs(60), "the contact is unregistered three times", || {
        phone.set_server(demo.sip(1));
        phone
            .try_register(&contact, 0, Duration::from_secs(5))
            .filter(|answer| answer.status() == Some(200))?;
        eventually(Duration::from_secs(20), "the lagging node applies the unregistration", || {
            (!is_registered(&demo, lagging, &account, "")).then_some(())
        });
        demo.signal(lagging, "-STOP");
        let answer = phone.try_register(&contact, 600, Duration::from_secs(5));
        phone.set_server(demo.sip(lagging));
        phone.send_register(&contact, 0);
        demo.signal(lagging, "-CONT");
        let mut unregistered = phone.await_register_response(Duration::from_secs(5));
        // The node accepts another node's nonce only once it knows the phone.
        if unregistered.as_ref().is_some_and(|answer| answer.status() == Some(401)) {
            unregistered = phone.try_register(&contact, 0, Duration::from_secs(5));
        }
        // The node's lease may have expired meanwhile. It then answers with an error.
        if let (Some(200), Some(200)) = (answer?.status(), unregistered?.status()) {
            assert!(!is_registered(&demo, 1, &account, "?consistent=true"), "{}", Phone::history());
            done += 1;
        }
        (done == 3).then_some(())
    });
}
