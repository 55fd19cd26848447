//! Compatibility with backups and data directories of released binaries. `tests/tools/released/make_fixture.py`
//! generates the fixtures.

use std::collections::BTreeMap;
use std::fs;
use std::net::SocketAddrV4;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use serde_json::Value;

use crate::support::demo::{Account, Demo, EnvVars, clock_offset, tandem};
use crate::support::phone::Phone;
use crate::support::{SOON, eventually, scratch, subnet};

/// An unpacked fixture, as the node n1 on a free subnet.
struct Fixture {
    net: u8,
    dir: PathBuf,
    /// The answers of the released binary.
    expected: Value,
    /// The clock continues from the time of the backup, so that nothing expires and no further invoice is due.
    settings: EnvVars,
}

impl Fixture {
    fn unpack(format: u8) -> Fixture {
        let net = subnet();
        let dir = scratch(&format!("released-{net}"));
        let node = dir.join("n1");
        fs::create_dir(&node).expect("a folder");
        let archive = format!("{}/tests/data/released/format-{format}.tar.gz", env!("CARGO_MANIFEST_DIR"));
        let tar = Command::new("tar").args(["--no-same-owner", "-xzf", &archive, "-C"]).arg(&node).status();
        assert!(tar.expect("tar runs").success());
        let read = |name| fs::read_to_string(node.join(name)).expect("a file of the fixture");
        let config = read("tandem.toml");
        let host = config.lines().find_map(|line| line.strip_prefix("advertise = ")).expect("an address");
        let config = config.replace(host.trim_matches('"'), &format!("127.0.{net}.1"));
        fs::write(node.join("tandem.toml"), config).expect("a config");
        // The released binaries show the id of a removed node.
        let text = read("expected.json");
        let raw: Value = serde_json::from_str(&text).expect("JSON");
        let id = raw["former_node_id"].as_str().expect("an id");
        let text =
            text.replace(&format!("\"{id}\""), "\"former\"").replace(&format!("node:{id}"), "node:former");
        let offset = raw["time"].as_i64().expect("a time") + 5 - jiff::Timestamp::now().as_second();
        let settings = clock_offset(&format!("{offset:+}s"));
        Fixture { net, dir, expected: serde_json::from_str(&text).expect("JSON"), settings }
    }

    fn text(&self, key: &str) -> &str {
        self.expected[key].as_str().expect("a string")
    }

    fn data(&self) -> PathBuf {
        self.dir.join("n1/data")
    }

    /// Runs the CLI in the node's folder. Returns whether it succeeded, and its standard error.
    fn run(&self, arguments: &str) -> (bool, String) {
        let output = Command::new(tandem())
            .args(arguments.split(' '))
            .current_dir(self.dir.join("n1"))
            .envs(self.settings.iter().filter_map(|setting| setting.split_once('=')))
            .env("TANDEM_PASSPHRASE", self.text("passphrase"))
            .env("TANDEM_TOKEN", self.text("token"))
            .stdin(Stdio::null())
            .output()
            .expect("tandem runs");
        (output.status.success(), String::from_utf8_lossy(&output.stderr).into_owned())
    }

    fn restore(&self) -> (bool, String) {
        fs::remove_dir_all(self.data()).expect("the fixture's data directory");
        self.run("restore backup --config tandem.toml")
    }

    fn start(&self) -> Demo {
        Demo::start_single(self.net, self.dir.clone(), self.text("token"), &self.settings)
    }

    /// Starts on the fixture's own directory, whose events the node scans for names in the background.
    fn open(&self) -> Demo {
        let demo = self.start();
        let is_named = || demo.items(1, "/v1/cdrs").iter().any(|cdr| cdr["node"] == "former");
        eventually(SOON, "the former node has its name", || is_named().then_some(()));
        demo
    }

    /// Checks the lists below this path, and all downloads.
    fn assert_lists_and_files(&self, demo: &Demo, below: &str) {
        let lists = self.expected["lists"].as_object().expect("lists");
        for (path, old) in lists.iter().filter(|(path, _)| path.starts_with(below)) {
            assert_has_all(path, &demo.items(1, &format!("{path}?limit=200")), old);
        }
        for (path, hash) in self.expected["downloads"].as_object().expect("downloads") {
            let digest = ring::digest::digest(&ring::digest::SHA256, &demo.download(1, path));
            let digest: String = digest.as_ref().iter().map(|byte| format!("{byte:02x}")).collect();
            assert_eq!(*hash, digest, "{path}");
        }
    }

    /// Checks that the node returns all the data that the released binary returned.
    fn assert_data_intact(&self, demo: &Demo) {
        self.assert_lists_and_files(demo, "/");
        let config: Value =
            serde_json::from_str(&demo.get(1, "/v1/config").expect("an answer").1).expect("JSON");
        assert!(
            includes(&config, &self.expected["config"]),
            "{config}\nlacks part of\n{}",
            self.expected["config"]
        );
        let (events, old) = (demo.all_events(1), &self.expected["events"]);
        let count = old.as_array().expect("events").len();
        eventually(SOON, "all old events", || (events.received().len() >= count).then_some(()));
        assert_has_all("events", &events.received(), old);
        self.assert_credentials_work(demo);
        // This also verifies the hash chains of the archive.
        let (code, out, error) = demo.cli(1, &["cluster", "hash"]);
        assert_eq!(code, 0, "{out}{error}");
    }

    fn assert_credentials_work(&self, demo: &Demo) {
        let as_tenant = [
            format!("TANDEM_API=http://127.0.{}.1:8080", self.net),
            format!("TANDEM_TOKEN={}", self.text("tenant_token")),
        ];
        assert_eq!(demo.cli_with_env(&as_tenant, &["cdrs", "--tenant", "acme"]).0, 0);
        assert_eq!(demo.cli_with_env(&as_tenant, &["cdrs", "--tenant", "globex"]).0, 1);
        register(demo, "101");
    }

    /// The call that was active during the backup has its CDR.
    fn assert_active_call_ended(&self, demo: &Demo) {
        let cdrs = demo.items(1, "/v1/cdrs");
        let is_active = |cdr: &&Value| cdr["call"] == self.text("active_call");
        let found: Vec<_> = cdrs.iter().filter(is_active).map(|cdr| (&cdr["cause"], &cdr["node"])).collect();
        assert_eq!(found, [(&"node_lost".into(), &"n1".into())], "{cdrs:?}");
    }

    /// A node, `force-quorum` and `salvage` all refuse the directory with `reason`, and none advises a removal.
    fn assert_refused(&self, reason: &[&str]) {
        let force = "cluster force-quorum --config tandem.toml --lost n2";
        for command in ["node run --config tandem.toml", force, "salvage data"] {
            let (succeeded, error) = self.run(command);
            assert!(!succeeded && reason.iter().all(|part| error.contains(part)), "{command}: {error}");
            assert!(
                ["remove", "node-lost", "is damaged"].iter().all(|bad| !error.contains(bad)),
                "{command}: {error}"
            );
        }
    }
}

/// Registers an extension with the password that it has in the fixtures.
fn register(demo: &Demo, number: &str) -> Phone {
    let password = format!("secret-of-{number}");
    let account =
        Account { tenant: "acme".into(), domain: "acme.example".into(), number: number.into(), password };
    let mut phone = Phone::at(&account, SocketAddrV4::new(demo.host(), 5060), demo.sip(1));
    let contact = phone.contact();
    assert_eq!(phone.try_register(&contact, 600, SOON).and_then(|answer| answer.status()), Some(200));
    phone
}

/// Whether `new` is `old`, apart from added fields.
fn includes(new: &Value, old: &Value) -> bool {
    match (new, old) {
        (Value::Object(new), Value::Object(old)) => {
            old.iter().all(|(key, old)| new.get(key).is_some_and(|new| includes(new, old)))
        }
        (Value::Array(new), Value::Array(old)) => {
            new.len() == old.len() && new.iter().zip(old).all(|(new, old)| includes(new, old))
        }
        _ => new == old,
    }
}

#[track_caller]
fn assert_has_all(what: &str, new: &[Value], old: &Value) {
    let old = old.as_array().expect("a list");
    assert!(!old.is_empty(), "the fixture has no {what}");
    for item in old {
        assert!(
            new.iter().any(|new| includes(new, item)),
            "{what} lacks\n{item}\nand has\n{}",
            Value::from(new)
        );
    }
}

fn contents(directory: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut found = BTreeMap::new();
    for path in fs::read_dir(directory).expect("a directory").map(|entry| entry.expect("an entry").path()) {
        if path.is_dir() {
            found.extend(contents(&path));
        }
        found.insert(path.clone(), fs::read(path).unwrap_or_default());
    }
    found
}

#[test]
fn a_backup_of_format_2_restores_all_data() {
    assert_backup_restores(&Fixture::unpack(2));
}

#[test]
fn a_backup_of_format_4_restores_all_data() {
    assert_backup_restores(&Fixture::unpack(4));
}

#[test]
fn a_backup_of_format_5_restores_all_data() {
    assert_backup_restores(&Fixture::unpack(5));
}

#[test]
fn a_backup_of_format_6_restores_all_data() {
    assert_backup_restores(&Fixture::unpack(6));
}

#[test]
fn a_backup_of_format_7_restores_all_data() {
    assert_backup_restores(&Fixture::unpack(7));
}

fn assert_backup_restores(fixture: &Fixture) {
    let (succeeded, stderr) = fixture.restore();
    assert!(succeeded && !stderr.contains("migrated"), "{stderr}");
    let demo = fixture.start();
    fixture.assert_data_intact(&demo);
    fixture.assert_active_call_ended(&demo);
    assert!(register(&demo, "103").receives("MESSAGE", SOON), "the stored text message is delivered");
}

#[test]
fn a_data_directory_of_format_2_opens_with_all_data() {
    assert_directory_opens(&Fixture::unpack(2), assert_invoice_is_backfilled);
}

#[test]
fn a_data_directory_of_format_4_opens_with_all_data() {
    assert_directory_opens(&Fixture::unpack(4), assert_invoice_is_backfilled);
}

#[test]
fn a_data_directory_of_format_5_opens_with_all_data() {
    assert_directory_opens(&Fixture::unpack(5), |_| ());
}

#[test]
fn a_data_directory_of_format_6_opens_with_all_data() {
    assert_directory_opens(&Fixture::unpack(6), |_| ());
}

#[test]
fn a_data_directory_of_format_7_opens_with_all_data() {
    assert_directory_opens(&Fixture::unpack(7), |_| ());
}

#[test]
fn a_tenant_archive_of_format_5_is_imported_with_all_data() {
    assert_archive_imports(Fixture::unpack(5));
}

#[test]
fn a_tenant_archive_of_format_6_is_imported_with_all_data() {
    assert_archive_imports(Fixture::unpack(6));
}

#[test]
fn a_tenant_archive_of_format_7_is_imported_with_all_data() {
    assert_archive_imports(Fixture::unpack(7));
}

/// Release 1.0.0 has exported acme at the time below, after 101 had taken a call from the PSTN. That left a row, which
/// it has written among the resources.
#[test]
fn a_tenant_archive_of_format_6_with_a_last_caller_is_imported_whole() {
    let (net, file) =
        (subnet(), concat!(env!("CARGO_MANIFEST_DIR"), "/tests/data/released/format-6-called.tandem"));
    let dir = scratch(&format!("demo-{net}"));
    fs::write(dir.join("apply.yaml"), "{}").expect("the apply file");
    let offset = 1_799_088_400 - jiff::Timestamp::now().as_second();
    let demo = Demo::start_with_env(net, dir, &clock_offset(&format!("{offset:+}s")));
    let settings = [
        format!("TANDEM_API=http://127.0.{net}.1:8080"),
        "TANDEM_PASSPHRASE=a passphrase for the archive".to_owned(),
    ];
    let (code, out, error) = demo.cli_with_env(&settings, &["tenant", "import", file]);
    assert_eq!(code, 0, "{out}{error}");
    assert_eq!(demo.items(1, "/v1/tenants/acme/extensions?consistent=true").len(), 3);
    // The code that blocks the latest caller reads that row.
    let [tenant, domain, number, password] =
        ["acme", "acme.example", "101", "pw-101-Xk29d"].map(String::from);
    let mut phone = Phone::registered(&demo, &Account { tenant, domain, number, password }, 1);
    let _call = phone.call("*60");
    eventually(SOON * 2, "the caller is blocked", || {
        demo.get(1, "/v1/tenants/acme/blocklist").ok().filter(|(_, list)| list.contains("+441632960111"))
    });
}

fn assert_archive_imports(mut fixture: Fixture) {
    // The tenant gets another ID, and this cluster knows the other's nodes only by theirs.
    for entry in fixture.expected["lists"]["/v1/tenants/acme/ledger"].as_array_mut().unwrap() {
        entry.as_object_mut().unwrap().retain(|field, _| field != "id" && field != "author");
    }
    let mut provider = fixture.expected["config"].clone();
    provider
        .as_object_mut()
        .unwrap()
        .retain(|list, _| ["rate_decks", "plans", "issuers"].contains(&list.as_str()));
    let net = subnet();
    let dir = scratch(&format!("demo-{net}"));
    fs::write(dir.join("apply.yaml"), provider.to_string()).expect("the apply file");
    let demo = Demo::start_with_env(net, dir, &fixture.settings);
    let settings = [
        format!("TANDEM_API=http://127.0.{net}.1:8080"),
        format!("TANDEM_PASSPHRASE={}", fixture.text("passphrase")),
    ];
    let file = fixture.dir.join("n1/acme.tandem");
    let (code, out, error) = demo.cli_with_env(&settings, &["tenant", "import", &file.to_string_lossy()]);
    assert_eq!(code, 0, "{out}{error}");
    fixture.assert_lists_and_files(&demo, "/v1/tenants/acme/");
    assert_eq!(
        demo.items(1, "/v1/tenants/acme/cdrs").len(),
        fixture.expected["lists"]["/v1/cdrs"].as_array().unwrap().len()
    );
    register(&demo, "101");
}

fn assert_directory_opens(fixture: &Fixture, await_migration: fn(&Demo)) {
    let demo = fixture.open();
    let contacts = |list: &[Value]| list.iter().map(|binding| binding["contact"].clone()).collect::<Vec<_>>();
    let old = fixture.expected["registrations"].as_array().expect("registrations");
    assert_eq!(contacts(&demo.items(1, "/v1/registrations")), contacts(old));
    await_migration(&demo);
    fixture.assert_data_intact(&demo);
}

/// Waits for the backfill, after which the invoice's PDF is served from its stored file.
fn assert_invoice_is_backfilled(demo: &Demo) {
    let invoice = eventually(SOON * 3, "the invoice is backfilled", || {
        demo.items(1, "/v1/invoices").into_iter().find(|invoice| !invoice["tax"].is_null())
    });
    assert_eq!([&invoice["issuer"], &invoice["tax_percent"]], ["us", "20"], "{invoice}");
    let (level, text) = demo.doctor_finding(1, 1, "older invoices").expect("a finding");
    assert!(level == "ok" && text.starts_with("all 1 are stored"), "{text}");
}

#[test]
fn the_secrets_in_a_data_directory_of_format_2_are_encrypted_after_it_is_opened() {
    let fixture = Fixture::unpack(2);
    // A room's name and its PIN, as the Raft log encodes them.
    let has_pin =
        |bytes: &Vec<u8>| bytes.windows(11).any(|part| part.starts_with(b"board") && part.ends_with(b"4711"));
    assert!(contents(&fixture.data()).values().any(has_pin));
    let demo = fixture.start();
    eventually(SOON * 3, "the migration ends", || {
        demo.doctor_finding(1, 1, "storage key")
            .filter(|(_, text)| text.contains("lies in the data directory"))
    });
    demo.stop();
    assert!(!contents(&fixture.data()).values().any(has_pin));
    assert!(fixture.start().cli(1, &["export", "--with-secrets"]).1.contains("4711"));
}

#[test]
fn a_backup_of_format_0_is_migrated_with_all_data() {
    let fixture = Fixture::unpack(0);
    let (succeeded, stderr) = fixture.restore();
    assert!(succeeded && stderr.contains("migrated the backup from format 0"), "{stderr}");
    let demo = fixture.start();
    fixture.assert_data_intact(&demo);
    fixture.assert_active_call_ended(&demo);
}

#[test]
fn a_data_directory_of_format_0_is_refused_with_the_migration_steps_and_stays_unchanged() {
    let fixture = Fixture::unpack(0);
    // Either the archive or the Raft log is enough to recognise the format.
    for hidden in ["archive", "raft"] {
        let (inside, outside) = (fixture.data().join(hidden), fixture.dir.join(hidden));
        fs::rename(&inside, &outside).expect("a rename");
        fixture.assert_refused(&["format 0"]);
        fs::rename(&outside, &inside).expect("a rename");
    }
    let before = contents(&fixture.data());
    fixture.assert_refused(&["format 0 (commit e41f597)", "tandem backup", "tandem restore"]);
    assert!(contents(&fixture.data()) == before, "the directory was changed");
}

#[test]
fn the_demo_exits_with_the_error_of_a_node_that_does_not_start() {
    let fixture = Fixture::unpack(0);
    let (succeeded, error) = fixture.run(&format!("demo --dir .. --subnet 127.0.{}", fixture.net));
    assert!(!succeeded && error.contains("n1 did not start") && error.contains("format 0"), "{error}");
}

#[test]
fn data_of_a_newer_release_is_reported_as_newer_and_not_as_corrupt() {
    let mut fixture = Fixture::unpack(2);
    let current = fixture.settings.clone();
    fixture.settings.extend(crate::support::demo::release_with_apply_version(1));
    fixture.assert_refused(&["written by a newer release"]);
    let older = std::mem::replace(&mut fixture.settings, current);
    fixture.assert_data_intact(&fixture.open());

    let identity = fixture.data().join("identity.json");
    fs::write(identity, r#"{"layout": 3, "unknown": true}"#).expect("a file");
    fixture.assert_refused(&["written by a newer release"]);

    fixture.settings = older;
    let (succeeded, error) = fixture.restore();
    assert!(
        !succeeded && error.contains("written by a newer release") && !error.contains("damaged"),
        "{error}"
    );
    assert!(contents(&fixture.data()).is_empty());
}
