//! CRMs with a real Tryton, across the loss of the leader, and when they fail.

use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicU16, Ordering};
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use crate::integrations::crm::fake::{FakeCrm, Gate};
use crate::integrations::crm::{DANA, DIRECT, Office, connect, espocrm, espocrm_response, from_of};
use crate::support::carrier::answer_next_call;
use crate::support::demo::{ChildGuard, Demo};
use crate::support::{SOON, eventually, scratch, timing};

pub(crate) fn test_lookup(demo: &Demo, crm: &str, number: &str) -> Value {
    let (path, body) = (format!("/v1/tenants/acme/crms/{crm}/lookup"), json!({"number": number}));
    let (status, text) = demo.request(1, "POST", &path, &body.to_string()).expect("the node answers");
    assert_eq!(status, 200, "{text}");
    serde_json::from_str(&text).expect("JSON")
}

fn await_error(demo: &Demo, node: u8, part: Option<&str>) {
    eventually(6 * SOON, &format!("the last error has {part:?}"), || {
        let error = demo.items(node, "/v1/tenants/acme/crms").first()?["last_error"].clone();
        part.map_or(error.is_null(), |part| error.to_string().contains(part)).then_some(())
    });
}

/// Kills the leader, and returns a node that lives.
fn kill_leader(demo: &Demo) -> u8 {
    let leader = eventually(SOON, "a leader", || demo.leader(1));
    demo.kill(leader);
    leader % 3 + 1
}

/// A Tryton server that has the party Dana Reyes.
struct Tryton {
    python: PathBuf,
    script: String,
    data: PathBuf,
}

impl Tryton {
    const PORT: u16 = 8069;
    const KEY: &str = "tryton-application-key";

    fn install() -> Tryton {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/e2e/integrations/tryton");
        let environment = Path::new(env!("CARGO_TARGET_TMPDIR")).join("../tryton");
        let script = r#"cmp -s "$1" "$2/requirements.txt" || { python3 -m venv --clear "$2" &&
            "$2/bin/pip" install --quiet --no-compile --disable-pip-version-check -r "$1" && cp "$1" "$2/"; }"#;
        let mut shell = Command::new("sh");
        let status =
            shell.args(["-c", script, "sh"]).arg(folder.join("requirements.txt")).arg(&environment).status();
        assert!(status.expect("a shell").success(), "cannot install Tryton");
        let script = folder.join("server.py").display().to_string();
        let tryton = Tryton { python: environment.join("bin/python"), script, data: scratch("tryton") };
        tryton.run(&["create", Tryton::KEY]);
        tryton
    }

    fn run(&self, arguments: &[&str]) -> Vec<u8> {
        let output = Command::new(&self.python).arg(&self.script).arg(&self.data).args(arguments).output();
        let output = output.expect("Python");
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        output.stdout
    }

    fn serve(&self, address: &str) -> ChildGuard {
        let log = std::fs::File::create(self.data.join("log")).expect("a log");
        let data = self.data.display().to_string();
        let arguments = [self.script.as_str(), &data, "serve", address];
        let guard =
            ChildGuard::start(&self.python, &arguments, log.try_clone().expect("a log").into(), log.into());
        eventually(12 * SOON, "Tryton listens", || TcpStream::connect(address).ok());
        guard
    }

    fn await_notes(&self, count: usize) -> Vec<String> {
        eventually(12 * SOON, &format!("{count} notes"), || {
            let notes: Vec<String> = serde_json::from_slice(&self.run(&["notes"])).expect("JSON");
            (notes.len() >= count).then_some(notes)
        })
    }
}

#[test]
fn tryton_names_callers_and_gets_each_call_once_across_its_outage_and_a_new_leader() {
    let (tryton, demo) = (Tryton::install(), Demo::start());
    let address = format!("{}:{}", demo.host(), Tryton::PORT);
    let (mut office, server) = (Office::open(&demo), tryton.serve(&address));
    let url = format!("http://{address}");
    let crm = |key: &str| json!([{"name": "erp", "template": "tryton", "url": url, "parameters": {"database": "crm"}, "secrets": {"key": key}}]);
    connect(&demo, &crm("wrong"));
    let refused = "the CRM responded with 401 Unauthorized; check the key or the password";
    assert_eq!(test_lookup(&demo, "erp", DANA)["error"], refused);
    connect(&demo, &crm(Tryton::KEY));
    let record = test_lookup(&demo, "erp", DANA)["record"].clone();
    assert_eq!(
        [&record["name"], &record["link"]],
        ["Dana Reyes", &format!("{url}/#crm/model/party.party/1")]
    );
    assert_eq!(
        test_lookup(&demo, "erp", "+12079460321")["record"],
        Value::Null,
        "only the last digits match"
    );

    let mut out = office.carrier.call_as(DANA, DIRECT);
    let taken = answer_next_call(&mut office.desk);
    // On a loaded machine, the lookup may take longer than the hold.
    assert!(from_of(&taken).starts_with("\"Dana Reyes\"") || !timing::is_exact(), "{}", from_of(&taken));
    office.carrier.expect(&mut out, 200);
    office.carrier.hang_up(&mut out);
    office.desk.await_bye(&taken);
    let note = tryton.await_notes(1).remove(0);
    assert!(note.starts_with("Call from +442079460321\nDirection: inbound\nOutcome: answered\n"), "{note}");
    assert!(note.contains(&format!("{}\nCall ID: ", office.desk.account.number)), "{note}");

    drop(server);
    office.missed_call(DANA);
    let mut out = office.desk.call(DANA);
    let mut ringing = office.carrier.ring_incoming();
    office.carrier.answer(&mut ringing, 486, "Busy Here");
    office.desk.expect(&mut out, 486);
    await_error(&demo, 1, Some("calls wait to be logged"));
    demo.cdr(&office.desk.account, DANA);
    let survivor = kill_leader(&demo);
    let _server = tryton.serve(&address);
    let notes = tryton.await_notes(3);
    await_error(&demo, survivor, None);
    let outcomes: Vec<Vec<&str>> =
        notes.iter().skip(1).map(|note| note.lines().skip(1).take(2).collect()).collect();
    assert_eq!(
        outcomes,
        [["Direction: inbound", "Outcome: missed"], ["Direction: outbound", "Outcome: busy"]]
    );
}

#[test]
fn a_call_that_the_old_leader_wrote_without_committing_is_not_written_again() {
    let demo = Demo::start();
    let mut office = Office::open(&demo);
    let espo = FakeCrm::start(demo.host(), |request, before| {
        if request.line.starts_with("POST ") && before.iter().all(|other| !other.line.starts_with("POST ")) {
            Gate::default().wait();
        }
        espocrm_response(request, before)
    });
    connect(&demo, &json!([espocrm(&espo)]));
    office.missed_call(DANA);
    office.missed_call("+4930123456");
    eventually(SOON, "both CDRs", || (demo.items(1, "/v1/tenants/acme/cdrs").len() == 2).then_some(()));
    eventually(SOON, "the first call is written", || espo.requests("POST ").pop());
    kill_leader(&demo);
    let posts = eventually(4 * SOON, "the next call is written", || {
        Some(espo.requests("POST ")).filter(|all| all.len() > 1)
    });
    let names: Vec<Value> = posts.iter().map(|post| post.json()["name"].clone()).collect();
    assert_eq!(names, ["Missed call from +442079460321", "Missed call from +4930123456"]);
}

#[test]
fn a_crm_that_sends_garbage_refuses_a_call_or_hangs_delays_no_call() {
    let (demo, mode) = (Demo::start(), Arc::new(AtomicU16::new(200)));
    let (mut office, shared) = (Office::open(&demo), Arc::clone(&mode));
    let espo = FakeCrm::start(demo.host(), move |request, before| match shared.load(Ordering::SeqCst) {
        200 => (200, json!("<html>")),
        400 if request.body.contains(DANA) => (400, json!({"message": "espo-key may not do that"})),
        400 => espocrm_response(request, &before[..0]),
        _ => {
            Gate::default().wait();
            (500, Value::Null)
        }
    });
    connect(&demo, &json!([espocrm(&espo)]));
    assert!(!office.missed_call(DANA).contains("Dana"));
    await_error(&demo, 1, Some("the response has no list"));

    // A call that the CRM refuses does not hold up the next one.
    mode.store(400, Ordering::SeqCst);
    await_error(&demo, 1, Some("400 Bad Request: *** may not do that"));
    office.missed_call("+4930123456");
    eventually(12 * SOON, "the next call", || {
        espo.requests("POST ").into_iter().find(|post| post.body.contains("+4930"))
    });

    // A caller who gives up during the hold gets the usual response and CDR.
    mode.store(0, Ordering::SeqCst);
    let mut out = office.carrier.call_as("+4930100000", DIRECT);
    office.carrier.cancel(&out);
    office.carrier.expect(&mut out, 487);
    let ringing = office.desk.ring_incoming();
    office.desk.await_cancel(&ringing);
    eventually(SOON, "a CDR", || {
        demo.items(1, "/v1/tenants/acme/cdrs")
            .into_iter()
            .find(|cdr| cdr["from"] == "+4930100000" && cdr["cause"] == "cancelled")
    });
    for caller in 0..10 {
        let began = Instant::now();
        let mut out = office.carrier.call_as(&format!("+493010001{caller}"), DIRECT);
        let mut ringing = office.desk.ring_incoming();
        assert!(began.elapsed() < timing::limit(Duration::from_millis(500)));
        office.desk.answer(&mut ringing, 486, "Busy Here");
        office.carrier.expect(&mut out, 486);
    }
    await_error(&demo, 1, Some("did not respond within 5 s"));
}

#[test]
fn a_call_that_gets_403_is_skipped_once_the_crm_takes_a_later_one() {
    let demo = Demo::start();
    let mut office = Office::open(&demo);
    let refusal = Arc::new(AtomicU16::new(403));
    let status = Arc::clone(&refusal);
    let espo = FakeCrm::start(demo.host(), move |request, before| {
        // The CRM does not remember a call that it has refused.
        let taken: Vec<_> = before.iter().filter(|one| !one.body.contains(DANA)).cloned().collect();
        match status.load(Ordering::SeqCst) {
            status @ 400.. if request.body.contains(DANA) => (status, Value::Null),
            _ => espocrm_response(request, &taken),
        }
    });
    connect(&demo, &json!([espocrm(&espo)]));
    office.missed_call(DANA);
    office.missed_call("+4930123456");
    eventually(12 * SOON, "the later call", || {
        espo.requests("POST ").into_iter().find(|post| post.body.contains("+4930"))
    });
    let list = "/v1/tenants/acme/skipped-deliveries";
    let skipped = eventually(SOON, "the skipped call", || demo.items(1, list).pop());
    assert_eq!((&skipped["kind"], &skipped["receiver"]), (&json!("crm"), &json!("espo")));

    let tries = || espo.requests("POST ").into_iter().filter(|post| post.body.contains(DANA)).count();
    let (before, body) = (tries(), json!({"ids": [skipped["id"]]}).to_string());
    refusal.store(200, Ordering::SeqCst);
    assert_eq!(demo.request(1, "POST", &format!("{list}/retry"), &body).expect("the node answers").0, 204);
    eventually(SOON, "an empty list", || demo.items(1, list).is_empty().then_some(()));
    assert_eq!(tries(), before + 1);
}
