//! Backup and restore: takes a backup of a running cluster, and restores it as a new cluster next to the old one.

use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use crate::support::demo::{ChildGuard, Demo, tandem};
use crate::support::eventually;
use crate::support::phone::Phone;
use crate::support::subnet;
use crate::support::{tone, web};
use serde_json::Value;

const LONG: Duration = Duration::from_secs(20);

/// Runs `tandem` with a token and a passphrase. Returns the exit code, stdout and stderr.
fn run(token: &str, passphrase: &str, arguments: &[&str]) -> (i32, String, String) {
    let output = Command::new(tandem())
        .args(arguments)
        .env("TANDEM_TOKEN", token)
        .env("TANDEM_PASSPHRASE", passphrase)
        .output()
        .expect("tandem runs");
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    (output.status.code().unwrap_or(-1), text(&output.stdout), text(&output.stderr))
}

fn api(net: u8) -> String {
    format!("http://127.0.{net}.1:8080")
}

fn cli_json(net: u8, token: &str, arguments: &[&str]) -> Option<Value> {
    let (api, json) = (api(net), ["-o", "json"]);
    let arguments = [arguments, &["--api", &api], &json].concat();
    let (code, out, _) = run(token, "", &arguments);
    (code == 0).then(|| serde_json::from_str(&out).expect("JSON"))
}

/// Writes the config of a first node on the subnet `new`, and returns its path.
fn write_new_config(demo: &Demo, new: u8) -> String {
    let old = demo.net;
    let folder = demo.dir.join("new");
    fs::create_dir_all(&folder).expect("a folder");
    let config = fs::read_to_string(demo.dir.join("n1/tandem.toml")).expect("n1's config");
    let path = folder.join("tandem.toml");
    fs::write(&path, config.replace(&format!("127.0.{old}."), &format!("127.0.{new}."))).expect("a config");
    path.to_string_lossy().into_owned()
}

fn start(config: &str) -> ChildGuard {
    let log = fs::File::create(Path::new(config).with_file_name("node.log")).expect("a log");
    let out: Stdio = log.try_clone().expect("a log").into();
    ChildGuard::start(&tandem(), &["node", "run", "--config", config], out, log.into())
}

#[test]
fn a_backup_becomes_a_new_cluster_with_the_same_tenants_and_records() {
    let demo = Demo::start();
    let (old, new) = (demo.net, subnet());
    let (a, b) = (demo.account(), demo.account());
    let mut callee = Phone::registered(&demo, &b, 2);
    demo.await_registrations(1, &b, 1);
    Phone::new(&demo, &a, 1).try_call(&mut callee, Duration::from_secs(5)).expect("a call");
    let cdr = demo.cdr(&a, &b.number);
    let wav = demo.dir.join("hello.wav");
    tone::write(&wav, 700.0, 2);
    let put = ["objects", "put", "--tenant", "acme", "our-hello", wav.to_str().expect("a path")];
    assert_eq!(demo.cli(2, &put).0, 0);
    let file = demo.dir.join("backup").to_string_lossy().into_owned();
    let (old_api, passphrase) = (api(old), "open sesame, please");

    let (code, _, error) = run(demo.token(), "short", &["backup", &file, "--api", &old_api]);
    assert!(code == 1 && error.contains("at least 12 characters"), "{error}");
    assert!(!Path::new(&file).exists());
    let (code, out, error) = run(demo.token(), passphrase, &["backup", &file, "--api", &old_api]);
    assert!(code == 0 && out.contains("bytes"), "{out}{error}");
    let (code, _, error) = run(demo.token(), passphrase, &["backup", &file, "--api", &old_api]);
    assert!(code == 1 && error.contains("is there already"), "{error}");
    let encrypted = fs::read(&file).expect("the backup");
    assert!(!encrypted.windows(12).any(|bytes| bytes == b"acme.example"), "the backup is encrypted");

    let config = write_new_config(&demo, new);
    let (code, _, error) = run("", "another passphrase", &["restore", &file, "--config", &config]);
    assert!(code == 1 && error.contains("the passphrase is wrong"), "{error}");
    let (code, id, error) = run("", passphrase, &["restore", &file, "--config", &config]);
    assert!(code == 0 && error.contains("1 CDRs"), "{error}");
    let (code, _, error) = run("", passphrase, &["restore", &file, "--config", &config]);
    assert!(code == 1 && error.contains("holds a node already"), "{error}");
    let (other, kept) = (demo.dir.join("other"), demo.dir.join("other/data/precious"));
    fs::create_dir_all(kept.parent().expect("a folder")).expect("a folder");
    fs::write(&kept, "the operator's").expect("a file");
    let other_config = other.join("tandem.toml");
    fs::copy(&config, &other_config).expect("a config");
    let (code, _, error) =
        run("", passphrase, &["restore", &file, "--config", &other_config.to_string_lossy()]);
    assert!(code == 1 && error.contains("is not empty") && kept.exists(), "{error}");
    fs::write(demo.dir.join("longer"), [&encrypted[..], b"x"].concat()).expect("a file");
    fs::remove_file(&kept).expect("the file exists");
    let longer = demo.dir.join("longer").to_string_lossy().into_owned();
    let (code, _, error) =
        run("", passphrase, &["restore", &longer, "--config", &other_config.to_string_lossy()]);
    assert!(code == 1 && error.contains("more follows its end"), "{error}");
    assert_eq!(
        fs::read_dir(other.join("data")).expect("a folder").count(),
        0,
        "a failed restore leaves no files"
    );

    let _node = start(&config);
    let status = eventually(LONG, "the new cluster is up", || {
        let status = cli_json(new, demo.token(), &["cluster", "status"])?;
        (status["quorum"] == true && status["nodes"][0]["state"] == "up").then_some(status)
    });
    let old = demo.json(1, &["cluster", "status"]);
    assert_eq!(status["cluster_id"], id.trim());
    assert_ne!(status["cluster_id"], old["cluster_id"]);
    assert_eq!(status["nodes"].as_array().expect("nodes").len(), 1);
    let exported = |net| run(demo.token(), "", &["export", "--api", &api(net)]).1;
    assert_eq!(exported(new), exported(demo.net));
    let cdrs = eventually(LONG, "its CDRs", || {
        let found = cli_json(new, demo.token(), &["cdrs", "--tenant", &a.tenant])?;
        found["items"].as_array().or(found.as_array()).cloned().filter(|cdrs| !cdrs.is_empty())
    });
    assert_eq!(cdrs.len(), 1);
    assert_eq!(cdrs[0]["id"], cdr["id"]);
    let kept =
        fs::read_dir(Path::new(&config).with_file_name("data").join("files")).expect("a folder").flatten();
    let kept: Vec<Vec<u8>> = kept.filter_map(|file| fs::read(file.path()).ok()).collect();
    assert!(kept.contains(&fs::read(&wav).expect("the WAV file")), "the backup contains prompts");
    let registrations = cli_json(new, demo.token(), &["registrations"]).expect("a list");
    assert_eq!(registrations["items"].as_array().or(registrations.as_array()).map(Vec::len), Some(0));

    let local = std::net::SocketAddrV4::new(demo.host(), 5060);
    let mut phone = Phone::at(&a, local, std::net::SocketAddrV4::new([127, 0, new, 1].into(), 5060));
    eventually(LONG, "a phone registers with its old password", || {
        let contact = phone.contact();
        let answer = phone.try_register(&contact, 600, Duration::from_millis(500))?;
        (answer.status() == Some(200)).then_some(())
    });

    assert_eq!(status["recovery"]["restore"]["original_cluster_id"], old["cluster_id"]);
    assert_eq!(
        cli_json(new, demo.token(), &["cluster", "drill", "--end"]).expect("a view")["state"],
        "in_service"
    );

    // The old cluster goes on using the same log positions, so the IDs of new events have a further part.
    let (at, requests) = web::serve(|_| (200, "{}".to_owned()));
    let url = format!("http://{at}/");
    let webhook = serde_json::json!({"webhooks": [{"name": "all", "url": url, "events": ["tenant.*"]}]});
    let room = serde_json::json!({"tenants": [{"name": "acme", "rooms": [{"name": "new"}]}]});
    for (net, parts) in [(demo.net, 3), (new, 4)] {
        for change in [&webhook, &room] {
            let file = demo.dir.join("change.json");
            fs::write(&file, change.to_string()).expect("a file");
            let (code, _, error) =
                run(demo.token(), "", &["apply", "-f", &file.to_string_lossy(), "--api", &api(net)]);
            assert_eq!(code, 0, "{error}");
        }
        eventually(LONG, "an event with such an ID", || {
            requests
                .try_iter()
                .find(|one| one.header("webhook-id").is_some_and(|id| id.split('_').count() == parts))
        });
    }
}
