//! Erasure and retention on real disks: with a node that is down, a node that joins later, and a restored backup.

use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use serde_json::{Value, json};

use crate::support::baresip::Baresip;
use crate::support::chat::ChatUser;
use crate::support::demo::{Account, ChildGuard, Demo, clock_offset, tandem};
use crate::support::phone::Phone;
use crate::support::speech::hang_up_after;
use crate::support::talk::ConnectedCall;
use crate::support::{SOON, eventually, scratch, subnet};

const LONG: Duration = Duration::from_secs(90);
const NAME: &str = "Zelda Quimby";
const OUTSIDE: &str = "+442079460321";
const CHAT_TEXT: &str = "my private remark";
/// The texts that an erasure of the extension and of the outside number must remove.
const TRACES: [&str; 3] = [NAME, "2079460321", CHAT_TEXT];
const CDRS: &str = "/v1/tenants/acme/cdrs";

fn start() -> Demo {
    let demo = Demo::start();
    let feed = |format: &str| json!({"name": format, "format": format});
    let rules = json!({"country": "44", "international": "00", "national": "0", "emergency": ["999"]});
    demo.apply(&json!({"cdr_feeds": [feed("json"), feed("csv"), feed("classic")],
        "tenants": [{"name": "acme", "dial_rules": rules}]}));
    demo
}

#[track_caller]
fn run(demo: &Demo, node: u8, arguments: &[&str]) -> String {
    let (code, out, error) = demo.cli(node, arguments);
    assert_eq!(code, 0, "{arguments:?}: {out}{error}");
    out
}

/// The files below a node's folder that contain one of the texts.
fn files_with(demo: &Demo, folder: &str, texts: &[&str]) -> String {
    crate::support::disk_search::files_with(&demo.dir.join(folder), texts).join("\n")
}

fn stop(demo: &Demo, node: u8) {
    let process = demo.pid(node);
    demo.signal(node, "-TERM");
    demo.await_exit(process);
}

/// Dials a number that has no route, which leaves a CDR.
fn dial_out(demo: &Demo, account: &Account, number: &str) {
    let (path, mut phone) = (format!("/v1/tenants/{}/cdrs", account.tenant), Phone::new(demo, account, 1));
    let before = demo.items(1, &path).len();
    let _call = phone.call(number);
    eventually(SOON, "the CDR", || (demo.items(1, &path).len() > before).then_some(()));
}

fn stored_files(demo: &Demo, node: u8) -> usize {
    std::fs::read_dir(demo.dir.join(format!("n{node}/data/files"))).unwrap().count()
}

fn dial_mailbox(demo: &Demo, from: &Account, mailbox: &Account) -> Baresip {
    let steps = json!({"start": {"voicemail": {"of": mailbox.number, "greeting": "beep"}}});
    demo.apply(&json!({"tenants": [{"name": "acme", "numbers": [{"number": "600", "to": {"flow": "box"}}],
        "flows": [{"name": "box", "start": "start", "steps": steps}]}]}));
    let caller = Baresip::start(from, demo.host(), demo.sip(1), 440.0);
    demo.await_registrations(1, from, 1);
    caller.command("dial", &format!("sip:600@{}", from.domain));
    caller
}

/// Leaves a message in the mailbox, and waits until every node has its file.
fn leave_voicemail(demo: &Demo, from: &Account, mailbox: &Account) {
    let caller = dial_mailbox(demo, from, mailbox);
    hang_up_after(&caller, 7.0);
    eventually(SOON * 3, "the message", || demo.items(1, "/v1/tenants/acme/messages").pop());
    demo.await_no_calls(from);
    eventually(LONG, "its file", || (1..=3).all(|node| stored_files(demo, node) == 1).then_some(()));
}

/// A new voter proves that its archive verifies, because the leader promotes no other.
fn replace_n3_with_n4(demo: &Demo) {
    stop(demo, 3);
    eventually(LONG, "n3 is removed", || (demo.cli(1, &["cluster", "remove", "n3"]).0 == 0).then_some(()));
    demo.join_node(4, 1);
    demo.restart(4);
    eventually(LONG, "n4 votes", || (demo.voters(1) == ["n1", "n2", "n4"]).then_some(()));
    eventually(LONG, "equal hashes", || (demo.cli(1, &["cluster", "hash"]).0 == 0).then_some(()));
}

/// The CDRs of a new cluster that is restored from a backup.
fn restored_cdrs(demo: &Demo) -> Value {
    let (old, new) = (format!("127.0.{}.", demo.net), format!("127.0.{}.", subnet()));
    let (file, config) = (demo.dir.join("backup"), demo.dir.join("restored/tandem.toml"));
    let settings = std::fs::read_to_string(demo.dir.join("n1/tandem.toml")).unwrap();
    std::fs::create_dir_all(demo.dir.join("restored")).unwrap();
    std::fs::write(&config, settings.replace(&old, &new)).unwrap();
    let (file, config) = (file.to_str().unwrap(), config.to_str().unwrap());
    let cli = |net: &str, arguments: &[&str]| {
        let settings =
            ["TANDEM_PASSPHRASE=open sesame, please".to_owned(), format!("TANDEM_API=http://{net}1:8080")];
        demo.cli_with_env(&settings, arguments)
    };
    for arguments in [&["backup", file][..], &["restore", file, "--config", config]] {
        let (code, _, error) = cli(&old, arguments);
        assert_eq!(code, 0, "{error}");
    }
    let _node =
        ChildGuard::start(&tandem(), &["node", "run", "--config", config], Stdio::null(), Stdio::null());
    eventually(LONG, "the restored CDRs", || {
        let (_, out, _) = cli(&new, &["cdrs", "--tenant", "acme", "-o", "json"]);
        serde_json::from_str::<Value>(&out).ok()?.get("items").cloned()
    })
}

fn exported(demo: &Demo, number: &str, file: &Path) -> String {
    run(demo, 2, &["export-person", "--tenant", "acme", "--number", number, file.to_str().unwrap()]);
    let script = "import sys, zipfile; z = zipfile.ZipFile(sys.argv[1]); assert z.testzip() is None; \
        import json; print(z.namelist(), [json.loads(z.read(n)) for n in z.namelist() if n.endswith('.json')])";
    let read = Command::new("python3").args(["-c", script]).arg(file).output().unwrap();
    assert!(read.status.success(), "{}", String::from_utf8_lossy(&read.stderr));
    String::from_utf8_lossy(&read.stdout).into_owned()
}

#[test]
fn a_person_leaves_the_api_at_once_and_every_disk_even_that_of_a_node_that_was_down() {
    let demo = start();
    let (zelda, namesake) = demo.same_number_accounts();
    let ben = demo.account();
    demo.apply(&json!({"tenants": [{"name": "acme", "extensions": [{"number": zelda.number, "name": NAME}],
        "contacts": [{"id": "dana", "name": "Dana", "numbers": [{"number": "020 7946 0321"}]}]}]}));
    leave_voicemail(&demo, &zelda, &ben);
    let phones = (Phone::new(&demo, &zelda, 1), Phone::registered(&demo, &ben, 1));
    let mut call = ConnectedCall::between(phones.0, phones.1);
    let erase =
        |node, number: &str| demo.cli(node, &["erase", "--tenant", "acme", "--number", number, "--yes"]);
    let (code, _, error) = erase(1, zelda.number.as_str());
    assert!(code == 1 && error.contains("is in a call"), "{error}");
    call.hang_up();
    demo.cdr(&zelda, &ben.number);
    dial_out(&demo, &ben, "02079460321");
    dial_out(&demo, &namesake, "+4930123456");
    ChatUser::of(&demo, &zelda).say(1, &format!("direct:{}:{}", zelda.number, ben.number), CHAT_TEXT);
    eventually(SOON * 3, "the feed files", || {
        (files_with(&demo, "n3/data/cdrs", &["4930123456"]).lines().count() == 3).then_some(())
    });

    let export = exported(&demo, &zelda.number, &demo.dir.join("zelda.zip"));
    assert!(
        [NAME, CHAT_TEXT, "voicemail/", "'to': '600'"].iter().all(|part| export.contains(part)),
        "{export}"
    );
    assert!(!export.contains("2079460321") && !export.contains("globex"), "{export}");
    let preview = demo.json(1, &["erase", "--tenant", "acme", "--number", "+44 (0)20 7946-0321"]);
    assert_eq!(
        [&preview["number"], &preview["cdrs"], &preview["contacts"]],
        [&json!(OUTSIDE), &json!(1), &json!(1)]
    );
    let before = demo.items(1, CDRS);
    assert!(json!(before).to_string().contains("2079460321"), "a preview changes nothing");

    let sip_trace = || demo.cli(1, &["sip", "trace", "--number", &ben.number, "--full"]).1;
    assert!(sip_trace().contains("2079460321"), "{}", sip_trace());

    stop(&demo, 3);
    eventually(LONG, "a leader", || demo.leader(1).filter(|leader| *leader != 3));
    for number in [zelda.number.as_str(), "020 7946 0321"] {
        let (code, _, error) = erase(2, number);
        assert_eq!(code, 0, "{error}");
    }
    for list in ["cdrs", "messages", "extensions", "contacts"] {
        let shown = json!(demo.items(2, &format!("/v1/tenants/acme/{list}"))).to_string();
        assert!(TRACES.iter().all(|trace| !shown.contains(trace)), "{shown}");
    }
    let latest = |node| demo.items(node, "/v1/tenants/acme/erasures").into_iter().next();
    let open = eventually(LONG, "n1 and n2 are clean", || {
        latest(1)
            .filter(|one| one["nodes"][0]["cleaned"].is_string() && one["nodes"][1]["cleaned"].is_string())
    });
    assert!(open["completed"].is_null() && !files_with(&demo, "n3/data", &TRACES).is_empty(), "{open}");
    let trace = sip_trace();
    assert!(!trace.contains("2079460321") && !trace.contains(CHAT_TEXT), "{trace}");
    demo.restart(3);
    eventually(LONG, "the completion", || latest(1).filter(|one| one["completed"].is_string()));
    for node in 1..=3 {
        // A snapshot has the open erasure, and with it the number, until the purge that follows the completion.
        let holders = || files_with(&demo, &format!("n{node}/data"), &TRACES);
        assert!(holders().lines().all(|file| file.contains("/snapshots/")), "{}", holders());
        eventually(LONG, "the last purge", || holders().is_empty().then_some(()));
        assert_eq!(stored_files(&demo, node), 0);
        assert_eq!(files_with(&demo, &format!("n{node}/data/cdrs"), &["4930123456"]).lines().count(), 3);
    }

    let kept =
        |cdrs: &[Value]| json!(cdrs.iter().map(|cdr| [&cdr["id"], &cdr["billed_s"]]).collect::<Vec<_>>());
    assert_eq!(kept(&demo.items(1, CDRS)), kept(&before));
    assert_eq!(demo.cdrs(1, &namesake, "+4930123456").len(), 1, "the other tenant's extension is untouched");
    dial_out(&demo, &zelda, "+4930123456");
    assert_eq!(demo.cdrs(1, &zelda, "+4930123456").len(), 1, "a later call of the number is not erased");
    replace_n3_with_n4(&demo);
    assert_eq!(files_with(&demo, "n4/data", &TRACES), "");
    assert_eq!(restored_cdrs(&demo), demo.json(4, &["cdrs", "--tenant", "acme"]));
}

#[test]
fn a_node_that_went_down_during_a_voicemail_deletes_its_spooled_audio_and_its_panic_fixtures() {
    let demo = start();
    let (zelda, ben) = (demo.account(), demo.account());
    let count = |folder: &str| std::fs::read_dir(demo.dir.join("n3/data").join(folder)).unwrap().count();
    let caller = dial_mailbox(&demo, &zelda, &ben);
    eventually(SOON * 3, "the spooled audio", || (count("recordings") == 1).then_some(()));
    stop(&demo, 3);
    hang_up_after(&caller, 7.0);
    eventually(LONG, "the message", || demo.items(1, "/v1/tenants/acme/messages").pop());
    demo.await_no_calls(&zelda);
    std::fs::create_dir_all(demo.dir.join("n3/data/fixtures")).unwrap();
    std::fs::write(demo.dir.join("n3/data/fixtures/call-1-0.txt"), NAME).unwrap();

    run(&demo, 1, &["erase", "--tenant", "acme", "--number", &zelda.number, "--yes"]);
    assert_eq!(count("recordings"), 1);
    demo.restart(3);
    eventually(LONG, "the completion", || {
        demo.items(1, "/v1/tenants/acme/erasures").into_iter().find(|one| one["completed"].is_string())
    });
    assert_eq!(["recordings", "fixtures", "files"].map(count), [0; 3]);
}

#[test]
fn old_records_expire_on_every_disk_but_wait_for_their_feed() {
    let demo = start();
    let (ann, ben) = (demo.account(), demo.account());
    leave_voicemail(&demo, &ann, &ben);
    // Nothing listens at this address, which belongs to the test.
    demo.apply(&json!({"cdr_feeds": [{"name": "late", "url": format!("http://{}:8080/", demo.host())}]}));
    dial_out(&demo, &ann, OUTSIDE);
    stop(&demo, 3);
    eventually(LONG, "a leader", || demo.leader(1).filter(|leader| *leader != 3));
    let rule = |name: &str| json!({"name": name, "keep": "2s", "allow_short": true});
    demo.apply(&json!({"retention": [rule("cdrs"), rule("events"), rule("audit"), rule("voicemail")]}));
    let await_count = |node, path: &str, count: usize| {
        eventually(LONG, &format!("{count} of {path}"), || {
            let page: Value = serde_json::from_str(&demo.get(node, path).ok()?.1).ok()?;
            (page["items"].as_array()?.len() == count).then_some(())
        });
    };
    await_count(1, "/v1/tenants/acme/messages", 0);
    await_count(1, "/v1/audit", 0);
    await_count(1, CDRS, 1);
    assert!(json!(demo.items(1, CDRS)).to_string().contains("2079460321"), "the feed has not had this CDR");

    assert_eq!(demo.request(1, "DELETE", "/v1/cdr-feeds/late", "").unwrap().0, 204);
    demo.restart(3);
    for node in 1..=3 {
        await_count(node, CDRS, 0);
        eventually(LONG, "a clean archive", || {
            files_with(&demo, &format!("n{node}/data/archive"), &["2079460321"]).is_empty().then_some(())
        });
    }
    assert_eq!(demo.request(1, "DELETE", "/v1/retention/cdrs", "").unwrap().0, 204);
    dial_out(&demo, &ann, "+4930123456");
    replace_n3_with_n4(&demo);
    await_count(4, CDRS, 1);
    eventually(LONG, "the reconciliation", || {
        demo.doctor_finding(4, 4, "books").filter(|found| found.1.contains("agree"))
    });
    assert_eq!(restored_cdrs(&demo), demo.json(4, &["cdrs", "--tenant", "acme"]));
}

#[test]
fn an_erasure_deletes_the_file_of_a_message_that_was_purged_just_before() {
    let demo = start();
    let (zelda, ben) = (demo.account(), demo.account());
    leave_voicemail(&demo, &zelda, &ben);
    eventually(SOON, "the copies", || (1..=3).all(|node| stored_files(&demo, node) == 1).then_some(()));
    for list in ["/v1/tenants/acme/messages", "/v1/tenants/acme/trash"] {
        let id = demo.items(1, list)[0]["id"].to_string().replace('"', "");
        assert_eq!(demo.request(1, "DELETE", &format!("{list}/{id}"), "").unwrap().0, 204, "{list}");
    }
    run(&demo, 1, &["erase", "--tenant", "acme", "--number", &zelda.number, "--yes", "--wait"]);
    assert_eq!([1, 2, 3].map(|node| stored_files(&demo, node)), [0; 3]);
}

/// The archive is of release 1.0.0, and has one inbound call.
#[test]
fn an_imported_cdr_loses_its_numbers_at_its_retention_time_although_a_younger_one_precedes_it() {
    let (net, file) =
        (subnet(), concat!(env!("CARGO_MANIFEST_DIR"), "/tests/data/released/format-6-called.tandem"));
    let dir = scratch(&format!("demo-{net}"));
    let extension = json!({"number": "101", "password": "a-long-one-please"});
    let globex = json!({"name": "globex", "domain": "globex.example", "extensions": [extension]});
    let setup = json!({"tenants": [globex], "retention": [{"name": "cdrs", "keep": "30d"}]});
    std::fs::write(dir.join("apply.yaml"), setup.to_string()).unwrap();
    let offset = 1_799_088_400 + 40 * 86_400 - jiff::Timestamp::now().as_second();
    let demo = Demo::start_with_env(net, dir, &clock_offset(&format!("{offset:+}s")));
    let [tenant, domain, number, password] =
        ["globex", "globex.example", "101", "a-long-one-please"].map(String::from);
    dial_out(&demo, &Account { tenant, domain, number, password }, OUTSIDE);
    let settings = [
        format!("TANDEM_API=http://127.0.{net}.1:8080"),
        "TANDEM_PASSPHRASE=a passphrase for the archive".to_owned(),
    ];
    let (code, _, error) = demo.cli_with_env(&settings, &["tenant", "import", file]);
    assert_eq!(code, 0, "{error}");
    assert!(json!(demo.items(1, CDRS)).to_string().contains("1632960111"));
    // A changed rule is applied at once, and not with the next hour.
    demo.apply(&json!({"retention": [{"name": "cdrs", "keep": "31d"}]}));
    for node in 1..=3 {
        eventually(LONG, "a clean archive", || {
            files_with(&demo, &format!("n{node}/data/archive"), &["1632960111"]).is_empty().then_some(())
        });
        assert_eq!(demo.items(node, CDRS)[0]["from"], "");
    }
    assert!(json!(demo.items(1, "/v1/tenants/globex/cdrs")).to_string().contains("2079460321"));
    run(&demo, 1, &["cluster", "hash"]);
}
