//! Bounds what a call, a refresh and a ping cost the Raft leader, and the memory of a phone. These are counts, so they
//! need no quiet machine. The development build also counts its checks of the state.

#![allow(clippy::print_stdout, reason = "a test prints its measurements")]

use crate::support::demo::Demo;
use crate::support::{SOON, eventually};
use serde_json::json;
use std::io::{BufRead, BufReader, Read};
use std::net::{SocketAddrV4, UdpSocket};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use tandem_test_phones::digest::Algorithm;
use tandem_test_phones::{calls, register};

const PHONES: usize = 2_000;
const CALLS: usize = 300;
const PASSWORD: &str = "phones-Secret-1";

/// Log entries, system calls and allocations.
type Counts = [f64; 3];

/// A node's allocations so far, and its live bytes.
fn heap(demo: &Demo, node: u8) -> (f64, f64) {
    let answer = demo.fault(node, "heap");
    let (allocations, live) = answer.split_once(' ').expect("two numbers");
    (allocations.parse().unwrap(), live.parse().unwrap())
}

/// n1's counts during `work`, and its seconds. A thread's waits depend on the scheduler, so they do not count.
fn count(demo: &Demo, work: impl FnOnce()) -> (Counts, f64) {
    let position = || demo.metric(1, "tandem_raft_applied").expect("the metric");
    let first_position = position();
    let mut strace = Command::new("strace");
    strace.args(["-f", "-c", "-U", "calls,name", "-e", "trace=!futex,?epoll_wait,epoll_pwait,sched_yield"]);
    let mut strace =
        strace.args(["-p", &demo.pid(1).to_string()]).stderr(Stdio::piped()).spawn().expect("strace");
    let (mut lines, mut report) = (BufReader::new(strace.stderr.take().unwrap()), String::new());
    lines.read_line(&mut report).unwrap();
    assert!(report.contains("attached"), "strace needs root: {report}");
    let (began, first_allocation) = (Instant::now(), heap(demo, 1).0);
    work();
    let (seconds, allocations) = (began.elapsed().as_secs_f64(), heap(demo, 1).0 - first_allocation);
    assert!(Command::new("kill").args(["-INT", &strace.id().to_string()]).status().unwrap().success());
    lines.read_to_string(&mut report).unwrap();
    strace.wait().unwrap();
    report.lines().filter(|line| !line.starts_with("strace")).for_each(|line| println!("{line}"));
    let total = report.lines().find_map(|line| line.strip_suffix("total")?.trim().parse().ok());
    ([position() - first_position, total.expect("strace's sum"), allocations], seconds)
}

fn phones(demo: &Demo, first: u64, count: usize) -> register::Phones {
    register::Phones {
        local: SocketAddrV4::new(demo.host(), 5070),
        targets: vec![demo.sip(1)],
        domain: "town.example".to_owned(),
        first,
        count,
        password: PASSWORD.to_owned(),
        algorithm: Algorithm::First,
    }
}

fn add_extensions(demo: &Demo, count: usize) {
    let extensions = (1_000..1_000 + count).map(|n| json!({"number": n.to_string(), "password": PASSWORD}));
    let extensions: Vec<_> = extensions.collect();
    demo.apply(&json!({"tenants": [{"name": "town", "domain": "town.example", "extensions": extensions}]}));
}

/// Each phone registers, and then refreshes its binding. It answers a challenge each time.
fn register(phones: &register::Phones, refreshes: u32) {
    let options = register::Options {
        phones: phones.clone(),
        rate: 250.0,
        rounds: refreshes,
        fresh: false,
        avalanche: None,
        keep_nonce: false,
        unregister: false,
        expires: 600,
        pids: Vec::new(),
    };
    let report = register::run(&options).unwrap();
    assert_eq!(report["failed"], 0, "{report}");
}

fn answer_pings(socket: &UdpSocket, count: usize) {
    let mut buffer = [0; 2_048];
    for _ in 0..count {
        let (length, node) = socket.recv_from(&mut buffer).expect("a ping");
        let (_, headers) = std::str::from_utf8(&buffer[..length]).unwrap().split_once("\r\n").unwrap();
        socket.send_to(format!("SIP/2.0 200 OK\r\n{headers}").as_bytes(), node).unwrap();
    }
}

fn place_calls(callers: register::Phones, callees: register::Phones) {
    let options = calls::Options {
        callers,
        callees,
        prefix: String::new(),
        calls: CALLS,
        rate: 25.0,
        hold: Duration::from_millis(200),
        plateau: false,
        rtp: false,
        browsers: false,
        rtp_port: 30_000,
        ring: Duration::ZERO,
        hangup_side: calls::HangupSide::Caller,
        register: false,
        pids: Vec::new(),
        timeout: Duration::from_secs(32),
        monitor: None,
    };
    let report = calls::run(&options).unwrap();
    assert_eq!(report["ok"], CALLS, "{report}");
}

#[test]
fn a_call_a_refresh_and_a_ping_cost_no_more_than_their_budgets() {
    let demo = Demo::start();
    eventually(SOON, "n1 leads", || {
        let _ = demo.request(1, "POST", "/v1/cluster/nodes/n1/lead", "");
        demo.leader(1).filter(|leader| *leader == 1)
    });
    add_extensions(&demo, PHONES);

    let all = phones(&demo, 1_000, PHONES);
    let metric = |name: &str| demo.metric(1, name).unwrap_or(0.0);
    let registers = || metric("tandem_sip_requests_total{method=\"REGISTER\",transport=\"udp\"}");
    let (refreshing, refreshes) = std::thread::scope(|scope| {
        let phones = scope.spawn(|| register(&all, 1));
        eventually(3 * SOON, "the refreshes begin", || (registers() > 2.1 * PHONES as f64).then_some(()));
        let mut before = 0.0;
        let counts = count(&demo, || {
            before = registers();
            phones.join().unwrap();
        });
        (counts, (registers() - before) / 2.0)
    });
    // The first ping comes 24 s after its phone's refresh.
    let socket = UdpSocket::bind(all.local).unwrap();
    let (idle, idle_s) = count(&demo, || std::thread::sleep(Duration::from_secs(10)));
    let net = |(counts, seconds): (Counts, f64), units: f64| -> Counts {
        std::array::from_fn(|at| (counts[at] - idle[at] * seconds / idle_s) / units)
    };
    let each = |units: usize, work: &dyn Fn()| net(count(&demo, work), units as f64);
    let refresh = net(refreshing, refreshes);
    socket.set_read_timeout(Some(Duration::from_secs(40))).unwrap();
    answer_pings(&socket, 1);
    let ping = each(PHONES - 1, &|| answer_pings(&socket, PHONES - 1));
    drop(socket);
    let (callers, callees) = (phones(&demo, 1_000, 100), register::Phones { count: 100, ..all });
    let call =
        each(CALLS, &|| place_calls(register::Phones { first: 2_000, ..callers.clone() }, callees.clone()));

    println!("call {call:.2?}, refresh {refresh:.2?}, ping {ping:.2?}");
    // A quiet machine batches less, so it makes the most system calls. Raise a budget only on purpose.
    let budgets = [(call, [2.6, 70.0, 1_350.0]), (refresh, [0.05, 7.0, 125.0]), (ping, [0.05, 3.5, 45.0])];
    for (cost, budget) in budgets {
        assert!(cost.iter().zip(budget).all(|(cost, most)| *cost <= most), "{cost:?} of {budget:?}");
    }
}

#[test]
fn a_phone_takes_no_more_memory_than_its_budget() {
    // The heap varies by about 2 MB between runs, which is 250 bytes for each of this many phones.
    const MANY: usize = 8_000;
    let demo = Demo::start();
    // This node has no SIP trace and no transactions, which would hide the phones' own memory.
    let empty = heap(&demo, 2).1;
    add_extensions(&demo, MANY);
    register(&phones(&demo, 1_000, MANY), 0);
    // A node retains its states of the last seconds.
    eventually(2 * SOON, "the heap is within its budget", || {
        let phone = (heap(&demo, 2).1 - empty) / MANY as f64;
        println!("{phone:.0} bytes");
        (phone <= 3_300.0).then_some(())
    });
}
