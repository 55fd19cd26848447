//! The tenant archive: a tenant with its history goes to a second cluster, and returns from a backup.

use std::net::{Ipv4Addr, SocketAddrV4};
use std::time::Duration;

use serde_json::{Value, json};

use crate::calls::{recordings, voicemail};
use crate::commerce::invoices::until_the_month_ends;
use crate::support::demo::{self, Account, Demo, EnvVars};
use crate::support::phone::Phone;
use crate::support::{SOON, eventually, ivr, scratch, subnet, web};

/// The time left in the month at the start.
const LEFT: Duration = Duration::from_secs(600);

/// Runs the CLI with all nodes' addresses.
fn tandem(demo: &Demo, arguments: &[&str]) -> (i32, String) {
    let nodes = [1, 2, 3].map(|node| format!("http://127.0.{}.{node}:8080", demo.net)).join(",");
    let settings = [format!("TANDEM_API={nodes}"), "TANDEM_PASSPHRASE=open sesame, please".to_owned()];
    let (code, out, error) = demo.cli_with_env(&settings, arguments);
    (code, out + &error)
}

#[track_caller]
fn succeeds(demo: &Demo, arguments: &[&str]) -> String {
    let (code, text) = tandem(demo, arguments);
    assert_eq!(code, 0, "{text}");
    text
}

fn carrier(demo: &Demo) -> SocketAddrV4 {
    SocketAddrV4::new(Ipv4Addr::new(127, 0, demo.net, 91), 5060)
}

fn address(name: &str) -> Value {
    json!({"name": name, "street": "1 Exchange Street", "city": "London", "country": "GB"})
}

/// The shared resources that a provider has in each of its clusters.
fn shared(demo: &Demo) -> Value {
    json!({
        "rate_decks": [{"name": "retail", "currency": "USD", "rates": [{"prefix": "+44", "per_minute": "0.60"}]}],
        "plans": [{"name": "basic", "currency": "USD", "monthly": "1000.00"}],
        "issuers": [{"name": "us", "postal_address": address("Provider Ltd."), "vat_id": "GB123456789"}],
        "trunks": [{"name": "carrier", "proxy": format!("sip:{}", carrier(demo)), "prefixes": ["+"]}],
    })
}

fn with_account(demo: &Demo) {
    demo.apply(&shared(demo));
    let invoices = json!({"issuer": "us", "postal_address": address("Acme Ltd."), "tax_percent": "20"});
    let account =
        json!({"balance": "50.00", "rate_deck": "retail", "plans": ["basic"], "invoices": invoices});
    let rules = json!({"country": "44", "international": "00", "national": "0"});
    demo.apply(&json!({"tenants": [{"name": "acme", "dial_rules": rules, "account": account}]}));
}

/// Registers with the account's password, and makes a charged call.
fn call_out(demo: &Demo, account: &Account, node: u8, pstn: &mut Phone) {
    let mut phone = Phone::registered(demo, account, node);
    let mut out = phone.call("02079460123");
    let mut incoming = pstn.ring_incoming();
    pstn.answer(&mut incoming, 200, "OK");
    phone.expect(&mut out, 200);
    phone.hang_up(&mut out);
    pstn.await_bye(&incoming);
    eventually(SOON, "the call's end", || demo.items(node, "/v1/calls").is_empty().then_some(()));
}

fn list(demo: &Demo, node: u8, what: &str, field: &str) -> Vec<Value> {
    let items = demo.items(node, &format!("/v1/tenants/acme/{what}?consistent=true"));
    items.iter().map(|item| item[field].clone()).collect()
}

/// A node that has just started reconciles all of its records.
fn books_agree_after_restart(demo: &Demo, node: u8, settings: &EnvVars) {
    demo.restart_with_env(node, settings);
    let via = node % 3 + 1;
    let found = eventually(6 * SOON, "a reconciliation", || {
        demo.doctor_finding(via, node, "books")
            .map(|(_, text)| text)
            .filter(|text| !text.contains("in progress"))
    });
    assert!(found.contains("agree"), "{found}");
}

#[test]
fn a_tenant_with_its_history_works_in_another_cluster() {
    let ahead = until_the_month_ends().as_secs() - i64::try_from(LEFT.as_secs()).expect("seconds");
    let source = Demo::start_new_with_env(subnet(), &demo::clock_offset(&format!("{ahead:+}s")));
    let (desk, ann, bob, caller) = (source.account(), source.account(), source.account(), source.account());
    with_account(&source);
    call_out(&source, &desk, 1, &mut Phone::at(&desk, carrier(&source), source.sip(1)));
    ivr::apply_menu(&source, &desk.number);
    let speaker = voicemail::start_message(&source, &caller, 1);
    // This is the length of the message.
    std::thread::sleep(Duration::from_secs(3));
    speaker.hang_up();
    let message = voicemail::message(&source, 1);
    recordings::enable_recording(&source, &ann, &json!({}));
    let phones = recordings::talk(&source, &ann, &bob, (1, 2));
    // And this is the length of the recording.
    std::thread::sleep(Duration::from_secs(3));
    phones.0.hang_up();
    let recording = eventually(3 * SOON, "the recording", || list(&source, 1, "recordings", "id").pop());
    source.await_no_calls(&ann);
    source.set_clocks_ahead(&[1, 2, 3], LEFT);
    eventually(6 * SOON, "an invoice", || list(&source, 1, "invoices", "number").pop());
    let file = source.dir.join("acme.tandem").display().to_string();
    succeeds(&source, &["tenant", "export", "acme", &file]);

    let (net, later) = (subnet(), demo::clock_offset(&format!("{:+}s", ahead + 700)));
    let dir = scratch(&format!("demo-{net}"));
    let others = json!({"tenants": [{"name": "other", "domain": "other.example"}]});
    std::fs::write(dir.join("apply.yaml"), others.to_string()).expect("the apply file");
    let target = Demo::start_with_env(net, dir, &later);
    let (code, text) = tandem(&target, &["tenant", "import", &file]);
    assert!(
        code == 1
            && ["no plan basic", "no rate deck retail", "no issuer us"].iter().all(|one| text.contains(one)),
        "{text}"
    );
    target.apply(&shared(&target));
    let (at, posted) = web::serve(|_| (200, "{}".to_owned()));
    let webhook =
        json!({"name": "posts", "url": format!("http://{at}/"), "secret": "a-secret-of-the-provider"});
    target.apply(&json!({"cdr_feeds": [webhook, {"name": "files", "format": "json"}]}));
    let (bytes, cut) = (std::fs::read(&file).expect("the archive"), format!("{file}.cut"));
    std::fs::write(&cut, &bytes[..bytes.len() / 2]).expect("a file");
    let (code, text) = tandem(&target, &["tenant", "import", &cut]);
    assert!(code == 1 && text.contains("truncated"), "{text}");
    assert!(succeeds(&target, &["tenant", "import", &file, "--dry-run"]).contains("would import"));
    assert!(target.items(1, "/v1/cdrs").is_empty());

    // The import outlives its node, and the leader.
    let victim = target.leader(1).expect("a leader");
    let node = victim % 3 + 1;
    std::thread::scope(|scope| {
        let import = scope.spawn(|| succeeds(&target, &["tenant", "import", &file]));
        eventually(3 * SOON, "the first CDRs", || target.items(node, "/v1/cdrs").pop());
        target.kill(victim);
        import.join().expect("the import");
    });
    assert!(succeeds(&target, &["tenant", "import", &file]).contains("imported already"));
    for (what, field) in
        [("cdrs", "id"), ("ledger", "balance"), ("invoices", "number"), ("extensions", "number")]
    {
        let exported = list(&source, 1, what, field);
        assert!(!exported.is_empty(), "{what}");
        assert_eq!(list(&target, node, what, field), exported, "{what}");
    }
    let id = |value: &Value| value.as_str().expect("an ID").to_owned();
    for path in [
        format!("messages/{}/sound", id(&message["id"])),
        format!("recordings/{}/sound", id(&recording)),
        "invoices/00000001/pdf".to_owned(),
    ] {
        let path = format!("/v1/tenants/acme/{path}");
        assert!(target.download(node, &path) == source.download(1, &path), "{path}");
    }

    succeeds(&target, &["tenant", "activate", "acme"]);
    let entries = list(&target, node, "ledger", "kind").len();
    call_out(&target, &desk, node, &mut Phone::at(&desk, carrier(&target), target.sip(node)));
    let kinds = list(&target, node, "ledger", "kind");
    assert_eq!((kinds.len(), &kinds[0]), (entries + 1, &json!("call")));
    // The feeds get the new CDR, and none that the source has delivered.
    let new = id(&list(&target, node, "cdrs", "id")[0]);
    let body: Value =
        serde_json::from_str(&posted.recv_timeout(3 * SOON).expect("a post").body).expect("JSON");
    assert_eq!(body["items"][0]["id"], new);
    let written = eventually(3 * SOON, "the feed's file", || {
        let files = std::fs::read_dir(target.dir.join(format!("n{node}/data/cdrs/files"))).ok()?.flatten();
        let text: String = files.filter_map(|file| std::fs::read_to_string(file.path()).ok()).collect();
        text.contains(&new).then_some(text)
    });
    assert!(list(&source, 1, "cdrs", "id").iter().all(|old| !written.contains(&id(old))), "{written}");
    books_agree_after_restart(&target, victim, &later);
}

#[test]
fn a_tenant_returns_from_a_backup_and_keeps_its_later_books() {
    let demo = Demo::start();
    let (ann, bob) = (demo.account(), demo.account());
    with_account(&demo);
    let mut pstn = Phone::at(&ann, carrier(&demo), demo.sip(1));
    call_out(&demo, &ann, 1, &mut pstn);
    let [backup, file] = ["backup", "acme.tandem"].map(|name| demo.dir.join(name).display().to_string());
    succeeds(&demo, &["backup", &backup]);
    call_out(&demo, &ann, 1, &mut pstn);
    let path = format!("/v1/tenants/acme/extensions/{}", bob.number);
    assert_eq!(demo.request(1, "DELETE", &path, "").expect("the node answers").0, 204);

    let (code, text) = tandem(&demo, &["tenant", "export", "nobody", &file, "--from-backup", &backup]);
    assert!(code == 1 && text.contains("no tenant nobody"), "{text}");
    assert!(
        succeeds(&demo, &["tenant", "export", "acme", &file, "--from-backup", &backup]).contains("CDRs: 1")
    );
    let (code, text) = tandem(&demo, &["tenant", "import", &file, "--replace"]);
    assert!(code == 1 && text.contains("tenant acme already exists"), "it is active: {text}");
    succeeds(&demo, &["tenant", "stage", "acme"]);
    succeeds(&demo, &["tenant", "import", &file, "--replace"]);
    succeeds(&demo, &["tenant", "activate", "acme"]);
    call_out(&demo, &bob, 1, &mut pstn);
    assert_eq!(list(&demo, 1, "ledger", "kind"), ["call", "call", "call", "opening"]);
    assert_eq!(list(&demo, 1, "cdrs", "id").len(), 3);
    demo.kill(3);
    books_agree_after_restart(&demo, 3, &EnvVars::new());
}

#[test]
fn a_tenant_returns_from_the_backup_of_which_its_cluster_is_a_restored_copy() {
    let original = Demo::start();
    with_account(&original);
    let [backup, file] = ["backup", "acme.tandem"].map(|name| original.dir.join(name).display().to_string());
    succeeds(&original, &["backup", &backup]);
    let net = subnet();
    let dir = scratch(&format!("copy-{net}"));
    let config = std::fs::read_to_string(original.dir.join("n1/tandem.toml")).unwrap();
    let config = config.replace(&format!("127.0.{}.", original.net), &format!("127.0.{net}."));
    std::fs::create_dir(dir.join("n1")).unwrap();
    std::fs::write(dir.join("n1/tandem.toml"), config).unwrap();
    succeeds(&original, &["restore", &backup, "--config", &dir.join("n1/tandem.toml").to_string_lossy()]);
    let copy = Demo::start_single(net, dir, original.token(), &EnvVars::new());

    let extensions = list(&copy, 1, "extensions", "number");
    succeeds(&copy, &["account", "top-up", "acme", "5.00", "--reason", "later"]);
    assert_eq!(copy.request(1, "DELETE", "/v1/tenants/acme/extensions/102", "").unwrap().0, 204);
    succeeds(&copy, &["tenant", "export", "acme", &file, "--from-backup", &backup]);
    succeeds(&copy, &["tenant", "stage", "acme"]);
    succeeds(&copy, &["tenant", "import", &file, "--replace"]);
    succeeds(&copy, &["tenant", "activate", "acme"]);
    assert_eq!(list(&copy, 1, "extensions", "number"), extensions);
    assert_eq!(list(&copy, 1, "ledger", "kind").len(), 2, "the later top-up stays");
}
