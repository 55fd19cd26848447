//! Damaged data as an operator meets it: downloads, backups, alerts and `cluster hash`.

use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use tandem_state::alerts::AlertKind;

use crate::support::alerts::{await_cleared, await_raised};
use crate::support::demo::Demo;
use crate::support::{eventually, tone};

/// Longer than two pauses between attempts to repair.
const LONG: Duration = Duration::from_secs(70);
const PROMPT: &str = "/v1/tenants/acme/objects/our-hello";

/// Uploads a prompt. Returns its content, and each node's file.
fn upload(demo: &Demo) -> (Vec<u8>, [PathBuf; 3]) {
    let wav = demo.dir.join("hello.wav");
    tone::write(&wav, 700.0, 2);
    let put = ["objects", "put", "--tenant", "acme", "our-hello", wav.to_str().expect("a path")];
    assert_eq!(demo.cli(1, &put).0, 0);
    let whole = demo.download(1, PROMPT);
    let files = [1, 2, 3].map(|node| {
        assert!(demo.download(node, PROMPT) == whole);
        let all = fs::read_dir(demo.dir.join(format!("n{node}/data/files"))).expect("a folder").flatten();
        let is_prompt = |path: &PathBuf| fs::read(path).is_ok_and(|bytes| bytes == whole);
        all.map(|file| file.path()).find(is_prompt).expect("the prompt's file")
    });
    (whole, files)
}

fn back_up(demo: &Demo, name: &str) -> (i32, String) {
    let api = format!("TANDEM_API=http://127.0.{}.1:8080", demo.net);
    let (settings, file) = ([api, "TANDEM_PASSPHRASE=open sesame, please".to_owned()], demo.dir.join(name));
    let (code, _, error) = demo.cli_with_env(&settings, &["backup", &file.to_string_lossy()]);
    assert_eq!(file.exists(), code == 0, "{error}");
    (code, error)
}

#[test]
fn damage_is_repaired_or_else_reported_until_it_is() {
    let demo = Demo::start();
    let (whole, files) = upload(&demo);
    fs::write(&files[0], &whole[..1_000]).expect("the file is writable");
    assert!(demo.download(1, PROMPT) == whole && fs::read(&files[0]).expect("the file") == whole);
    assert_eq!(demo.metric(1, "tandem_damage_repaired_total{kind=\"file\"}"), Some(1.0));

    for file in &files {
        fs::write(file, &whole[..1_000]).expect("the file is writable");
    }
    let (code, error) = back_up(&demo, "failed");
    assert!(code == 1 && error.contains("could not finish the backup: file "), "{error}");
    assert_eq!(demo.get(1, PROMPT).expect("the node answers").0, 503);
    let (code, out, error) = demo.cli(2, &["cluster", "hash"]);
    assert!(code == 1 && out.contains("NOT EQUAL") && error.contains("n1 has damaged data"), "{out}{error}");
    let alert = await_raised(&demo, 2, AlertKind::DataDamaged);
    assert!(alert["message"].to_string().contains("(prompt or document "), "{alert}");
    assert!(back_up(&demo, "failed-again").1.contains("tandem runbook disk-rot"));

    fs::write(&files[2], &whole).expect("the file is writable");
    eventually(LONG, "all nodes have repaired the file", || {
        (demo.cli(2, &["cluster", "hash"]).0 == 0).then_some(())
    });
    await_cleared(&demo, 2, AlertKind::DataDamaged);
    assert_eq!(back_up(&demo, "backup").0, 0);
}
