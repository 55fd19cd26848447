//! A tenant moves between two clusters while it has calls, also when either leader dies.
#![allow(
    clippy::indexing_slicing,
    clippy::print_stdout,
    reason = "a test may panic, and prints its measurements"
)]

use std::collections::BTreeSet;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{Ipv4Addr, SocketAddrV4, TcpListener, TcpStream};
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use crate::support::baresip::Baresip;
use crate::support::carrier::deck;
use crate::support::demo::{Account, Demo};
use crate::support::phone::{Call, Message, Phone};
use crate::support::{SOON, eventually};

const DID: &str = "+442079460100";
const OUTSIDE: &str = "02079460123";
const PATIENCE: Duration = Duration::from_secs(60);

/// Two clusters with one carrier. The first has acme, whose outbound calls cost 0.60 each.
struct Provider {
    clusters: [Demo; 2],
    /// An API token of acme.
    token: String,
}

impl Provider {
    fn start() -> Provider {
        let others = json!({"tenants": [{"name": "other", "domain": "other.example"}]}).to_string();
        let mut provider =
            Provider { clusters: [Demo::start(), Demo::start_with(&others)], token: String::new() };
        let home = &provider.clusters[0];
        home.apply(&provider.shared());
        home.apply(&json!({"tenants": [{"name": "acme", "account": {"balance": "50.00", "rate_deck": "retail"},
            "dial_rules": {"country": "44", "international": "00", "national": "0", "emergency": ["999"]},
            "numbers": [{"number": DID, "to": {"extension": "102"}}, {"number": "600", "to": {"flow": "box"}}],
            "flows": [{"name": "box", "start": "box",
                "steps": {"box": {"voicemail": {"of": "101", "greeting": "beep"}}}}]}]}));
        let made = call_api(home, 1, "POST", "/v1/tokens", &json!({"tenant": "acme"}).to_string());
        provider.token = made["token"].as_str().expect("a token").to_owned();
        provider
    }

    fn carrier_address(&self) -> SocketAddrV4 {
        SocketAddrV4::new(Ipv4Addr::new(127, 0, self.clusters[0].net, 200), 5060)
    }

    fn carrier(&self) -> Phone {
        Phone::at(
            &self.clusters[0].account_of("acme", "220"),
            self.carrier_address(),
            self.clusters[0].sip(1),
        )
    }

    fn shared(&self) -> Value {
        let at = self.carrier_address();
        json!({"rate_decks": [deck("retail", "+44", "0.06", "600/600")],
            "trunks": [{"name": "carrier", "proxy": format!("sip:{at}"), "from": [at.ip()], "prefixes": ["+"]}]})
    }

    fn account(&self) -> Account {
        self.clusters[0].account()
    }

    /// Runs `tandem tenant move` out of one cluster. Returns the exit code and the output.
    fn run_move(&self, from: usize) -> (i32, String) {
        let (old, new) = (&self.clusters[from], &self.clusters[1 - from]);
        let settings = [format!("TANDEM_API={}", urls(old)), format!("TANDEM_TARGET_TOKEN={}", new.token())];
        let (code, out, error) = old.cli_with_env(&settings, &["tenant", "move", "acme", "--to", &urls(new)]);
        (code, out + &error)
    }

    /// Checks that only this cluster has the tenant, with each of its CDRs, charges and messages once.
    #[track_caller]
    fn assert_home(&self, home: usize, nodes: [u8; 2], (cdrs, charged, messages): (usize, usize, usize)) {
        let (demo, node) = (&self.clusters[home], nodes[home]);
        let list = |what: &str| demo.items(node, &format!("/v1/tenants/acme/{what}?consistent=true"));
        eventually(PATIENCE, &format!("{cdrs} CDRs and {messages} messages"), || {
            (list("cdrs").len() >= cdrs && list("messages").len() >= messages).then_some(())
        });
        let ids: BTreeSet<String> = list("cdrs").iter().map(|cdr| cdr["id"].to_string()).collect();
        let charges = list("ledger").iter().filter(|entry| entry["kind"] == "call").count();
        assert_eq!(
            (list("cdrs").len(), ids.len(), charges, list("messages").len()),
            (cdrs, cdrs, charged, messages)
        );
        let cents = 5_000 - 60 * charged;
        let account = call_api(demo, node, "GET", "/v1/tenants/acme/account", "");
        assert_eq!(account["balance"], format!("{}.{:02}", cents / 100, cents % 100));
        for message in list("messages") {
            let path = format!("/v1/tenants/acme/messages/{}/sound", message["id"].as_str().expect("an ID"));
            assert!(demo.download(node, &path).starts_with(b"RIFF"));
        }
        let status =
            |at: usize| self.clusters[at].status_for(&self.token, nodes[at], "GET", "/v1/tenants/acme");
        assert_eq!((status(home), status(1 - home)), (200, 409));
    }
}

fn urls(demo: &Demo) -> String {
    [1, 2, 3].map(|node| format!("http://{}:8080", demo.sip(node).ip())).join(",")
}

#[track_caller]
fn call_api(demo: &Demo, node: u8, method: &str, path: &str, body: &str) -> Value {
    let (status, text) = demo.request(node, method, path, body).expect("the node answers");
    assert!((200..300).contains(&status), "{method} {path}: {status} {text}");
    serde_json::from_str(&text).expect("JSON")
}

/// The phase of acme's move. Empty during an election.
fn phase(demo: &Demo, node: u8) -> String {
    let (_, text) = demo.get(node, "/v1/tenant-moves?consistent=true").unwrap_or_default();
    let all: Value = serde_json::from_str(&text).unwrap_or_default();
    all["moves"][0]["phase"].as_str().unwrap_or_default().to_owned()
}

fn await_phase(demo: &Demo, node: u8, wanted: &str) {
    eventually(PATIENCE, wanted, || (phase(demo, node) == wanted).then_some(()));
}

fn accept(caller: &mut Phone, mut out: Call, callee: &mut Phone, mut incoming: Call) -> (Call, Call) {
    // The carrier gets calls from both clusters.
    let via = incoming.invite.get("Via").and_then(|via| via.split([' ', ';']).nth(1)?.parse().ok());
    callee.set_server(via.expect("a Via with an address"));
    callee.answer(&mut incoming, 200, "OK");
    caller.expect(&mut out, 200);
    (out, incoming)
}

/// If the handover comes between a challenge and its answer, the new cluster challenges again, as for an old nonce.
fn connect(caller: &mut Phone, number: &str, callee: &mut Phone) -> (Call, Call) {
    let (mut out, moment) = (caller.call(number), Duration::from_millis(10));
    let incoming = eventually(SOON, "the callee rings", || {
        let is_final = |one: &Message| {
            (one.get("Call-ID"), one.cseq()) == (out.invite.get("Call-ID"), out.invite.cseq())
                && one.status().is_some_and(|status| status >= 300)
        };
        if let Some(refusal) = caller.next(moment, is_final) {
            let challenge = refusal.get("WWW-Authenticate").unwrap_or_default().to_ascii_lowercase();
            assert!(challenge.contains("stale=true"), "{}\n{}", refusal.start, Phone::history());
            out = caller.call(number);
        }
        callee.incoming_within(moment)
    });
    accept(caller, out, callee, incoming)
}

fn hang_up(caller: &mut Phone, (mut out, incoming): (Call, Call), callee: &mut Phone) {
    caller.hang_up(&mut out);
    callee.await_bye(&incoming);
}

fn whole_call(caller: &mut Phone, number: &str, callee: &mut Phone) {
    let call = connect(caller, number, callee);
    hang_up(caller, call, callee);
}

fn start_message(demo: &Demo, account: &Account, node: u8) -> Baresip {
    let speaker = Baresip::start(account, demo.host(), demo.sip(node), 500.0);
    speaker.command("dial", &format!("sip:600@{}", account.domain));
    // This is the length of the message.
    std::thread::sleep(Duration::from_secs(4));
    speaker
}

#[test]
fn a_tenant_moves_and_returns_while_its_phones_and_its_carrier_keep_their_addresses() {
    let provider = Provider::start();
    let ([old, new], mut carrier) = (&provider.clusters, provider.carrier());
    let (code, text) = provider.run_move(0);
    assert!(code != 0 && text.contains("no rate deck retail"), "{text}");
    new.apply(&provider.shared());

    let device = json!({"vendor": "yealink", "model": "t54w", "extension": "210", "secret": "s".repeat(32)});
    call_api(old, 1, "PUT", "/v1/tenants/acme/devices/02a1b2c3d4e5", &device.to_string());
    let mut phones = [1, 2, 3].map(|node| Phone::registered(old, &provider.account(), node));
    let [ann, bob, talker] = &mut phones;
    let long_call = connect(talker, OUTSIDE, &mut carrier);
    let (mut calls, mut forwarded, mut slowest) = (0, 0, Duration::ZERO);
    std::thread::scope(|scope| {
        let command = scope.spawn(|| provider.run_move(0));
        while forwarded < 2 && !command.is_finished() {
            forwarded += usize::from(phase(old, 1) == "draining");
            let dialled = Instant::now();
            let call = connect(ann, "102", bob);
            (calls, slowest) = (calls + 1, slowest.max(dialled.elapsed()));
            hang_up(ann, call, bob);
            // An extension's call rate is limited.
            std::thread::sleep(Duration::from_millis(300));
        }
        hang_up(talker, long_call, &mut carrier);
        let (code, text) = command.join().expect("the command");
        assert!(code == 0 && text.contains("acme has moved"), "{text}");
    });
    println!("the slowest of {calls} calls during the move was connected after {slowest:?}");
    assert!(forwarded == 2 && slowest < Duration::from_secs(5), "{forwarded} forwarded calls; {slowest:?}");
    provider.assert_home(1, [1, 1], (calls + 1, 1, 0));

    bob.register();
    let inbound = carrier.call_as("+442079460999", &format!("sip:{DID}@{}", old.sip(1)));
    let incoming = bob.incoming();
    let call = accept(&mut carrier, inbound, bob, incoming);
    hang_up(&mut carrier, call, bob);
    whole_call(ann, OUTSIDE, &mut carrier);
    let emergency = connect(ann, "999", &mut carrier);
    assert_eq!((old.items(1, "/v1/calls").len(), new.items(1, "/v1/calls?consistent=true").len()), (0, 1));
    hang_up(ann, emergency, &mut carrier);
    let mut over_tcp = Phone::over_tcp(old, &provider.account(), 1);
    over_tcp.register();
    whole_call(ann, "104", &mut over_tcp);
    whole_call(&mut over_tcp, "102", bob);
    let speaker = start_message(old, &provider.account(), 2);
    speaker.hang_up();
    provider.assert_home(1, [1, 1], (calls + 7, 2, 1));
    let charges =
        old.items(1, "/v1/tenants/acme/ledger").iter().filter(|entry| entry["kind"] == "call").count();
    assert_eq!(charges, 0, "the old cluster has charged the tenant");
    let settings = [format!("TANDEM_API={}", urls(old)), format!("TANDEM_TOKEN={}", provider.token)];
    let (_, _, error) = old.cli_with_env(&settings, &["balance", "acme"]);
    assert!(error.contains(&format!("has moved to http://{}", new.sip(1).ip())), "{error}");
    let (_, _, error) = old.cli_with_env(&settings[..1], &["tenant", "status", "acme"]);
    assert!(error.contains("has moved to"), "{error}");

    let file = format!("/provision/{}/02a1b2c3d4e5.cfg", "s".repeat(32));
    assert_eq!([old, new].map(|demo| demo.get(1, &file).expect("the node answers").0), [307, 200]);
    let book = format!("/provision/{}/02a1b2c3d4e5/phonebook.xml", "s".repeat(32));
    assert_eq!([old, new].map(|demo| demo.get(1, &book).expect("the node answers").0), [307, 200]);

    let (code, text) = provider.run_move(1);
    assert_eq!(code, 0, "{text}");
    whole_call(ann, "102", bob);
    whole_call(ann, OUTSIDE, &mut carrier);
    provider.assert_home(0, [1, 1], (calls + 9, 3, 1));
}

/// The next request of the old cluster, as one that closes its connection.
fn next_request(gate: &TcpListener) -> (TcpStream, Vec<u8>) {
    let (stream, _) = eventually(PATIENCE, "a request of the old cluster", || gate.accept().ok());
    stream.set_read_timeout(Some(SOON)).expect("a timeout");
    let (mut reader, mut head) = (BufReader::new(&stream), String::new());
    while !head.ends_with("\r\n\r\n") {
        assert_ne!(reader.read_line(&mut head).expect("a header"), 0);
    }
    let length = head.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    let mut body = vec![0; length.expect("a length")];
    reader.read_exact(&mut body).expect("the body");
    (stream, [closing(&head).into_bytes(), body].concat())
}

fn closing(message: &str) -> String {
    message.replacen("\r\n", "\r\nconnection: close\r\n", 1)
}

fn deliver(demo: &Demo, node: u8, request: &[u8]) -> String {
    let (mut stream, mut response) =
        (TcpStream::connect((*demo.sip(node).ip(), 8080)).expect("the API"), String::new());
    stream.set_read_timeout(Some(PATIENCE)).expect("a timeout");
    stream.write_all(request).expect("the request");
    stream.read_to_string(&mut response).expect("a response");
    response
}

fn restart(demo: &Demo, node: u8) {
    demo.restart(node);
    eventually(PATIENCE, "the node is ready", || (demo.get(node, "/readyz").ok()?.0 == 200).then_some(()));
}

/// Moves acme out of the cluster `from`, and kills the leader of the cluster `victim` in the phase `at`. A call and a
/// voicemail message end just before that, and another call after the handover. The requests pass through this thread
/// until then, and the response to the last one is lost.
fn interrupted_move(
    provider: &Provider,
    carrier: &mut Phone,
    from: usize,
    (at, victim): (&str, usize),
) -> [u8; 2] {
    let (old, new) = (&provider.clusters[from], &provider.clusters[1 - from]);
    let leaders = provider.clusters.each_ref().map(|demo| eventually(SOON, "a leader", || demo.leader(1)));
    let nodes = leaders.map(|leader| leader % 3 + 1);
    let (here, there) = (nodes[from], nodes[1 - from]);

    let (mut phone, account) = (Phone::new(old, &provider.account(), here), provider.account());
    let (early, late) = (connect(&mut phone, OUTSIDE, carrier), connect(&mut phone, OUTSIDE, carrier));
    let speaker = start_message(old, &account, here);

    let gate = TcpListener::bind((old.host(), 0)).expect("a port");
    gate.set_nonblocking(true).expect("a listener");
    let to = format!("http://{},{}", gate.local_addr().expect("an address"), urls(new));
    let sip = call_api(new, there, "GET", "/v1/tenant-moves", "")["sip"].clone();
    let body = json!({"to": to, "token": new.token(), "sip": sip}).to_string();
    call_api(old, here, "POST", "/v1/tenants/acme/move", &body);
    let is_undone = at == "withdrawing";
    let held_in = if is_undone { "offered" } else { at };
    let (stream, last) = loop {
        let (mut stream, request) = next_request(&gate);
        if phase(old, here) == held_in {
            break (stream, request);
        }
        stream.write_all(closing(&deliver(new, there, &request)).as_bytes()).expect("the response");
    };
    speaker.hang_up();
    hang_up(&mut phone, early, carrier);
    if is_undone {
        assert_eq!(call_api(old, here, "DELETE", "/v1/tenants/acme/move", "")["phase"], at);
    } else {
        assert!(deliver(new, there, &last).starts_with("HTTP/1.1 200"));
    }
    provider.clusters[victim].kill(leaders[victim]);
    drop((gate, stream));

    await_phase(old, here, if is_undone { "undone" } else { "draining" });
    // The request was only delayed, and arrives long after its repetition or its withdrawal.
    deliver(new, there, &last);
    hang_up(&mut phone, late, carrier);
    await_phase(old, here, if is_undone { "undone" } else { "moved" });
    restart(&provider.clusters[victim], leaders[victim]);
    nodes
}

#[test]
fn whichever_leader_dies_in_whichever_phase_one_cluster_has_the_tenant_with_all_its_records() {
    let provider = Provider::start();
    provider.clusters[1].apply(&provider.shared());
    let (mut carrier, mut home, mut moves) = (provider.carrier(), 0, 0);
    for at in ["copying", "frozen", "withdrawing", "offered", "draining"] {
        for is_old in [true, false] {
            println!("the {} cluster's leader dies in the phase {at}", if is_old { "old" } else { "new" });
            let nodes =
                interrupted_move(&provider, &mut carrier, home, (at, if is_old { home } else { 1 - home }));
            (home, moves) = (if at == "withdrawing" { home } else { 1 - home }, moves + 1);
            provider.assert_home(home, nodes, (3 * moves, 2 * moves, moves));
        }
    }
    // A node that has just started reconciles all of its records.
    for demo in &provider.clusters {
        let pid = demo.pid(3);
        demo.kill(3);
        demo.await_exit(pid);
        restart(demo, 3);
        let found = eventually(PATIENCE, "a reconciliation", || {
            demo.doctor_finding(1, 3, "books")
                .map(|(_, text)| text)
                .filter(|text| !text.contains("in progress"))
        });
        assert!(found.contains("agree"), "{found}");
    }
}
