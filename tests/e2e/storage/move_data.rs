//! `tandem node move-data` moves a stopped node's data directory.

use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
use std::path::Path;
use std::process::Command;

use crate::support::demo::{Demo, tandem};
use crate::support::standing_calls::restart_and_await_up;
use crate::support::{is_root, scratch};

/// Runs a shell script in `folder`, with the program as `$TANDEM`. Returns whether it succeeded, and its output.
fn shell(folder: &Path, script: &str) -> (bool, String) {
    let output =
        Command::new("bash").args(["-c", script]).env("TANDEM", tandem()).current_dir(folder).output();
    let output = output.expect("bash runs");
    (output.status.success(), String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned())
}

#[track_caller]
fn assert_fails(folder: &Path, script: &str, reason: &str) {
    let (succeeded, output) = shell(folder, script);
    assert!(!succeeded && output.contains(reason), "{script}: {output}");
}

/// Starts the node of `folder` on another data directory.
fn run_on(data: &str) -> String {
    format!(
        r#"sed 's/^data = .*/data = "{data}"/' tandem.toml >other.toml; $TANDEM node run --config other.toml"#
    )
}

#[test]
fn a_node_runs_from_its_new_directory_and_never_again_from_the_old_one() {
    let demo = Demo::start();
    let node = demo.dir.join("n3");
    assert_fails(&node, "$TANDEM node move-data data new", "stop the node first");
    let process = demo.pid(3);
    demo.signal(3, "-TERM");
    demo.await_exit(process);

    assert_fails(&node, &format!("cp -a data copy; {}", run_on("copy")), "tandem node move-data");
    assert_fails(&node, "$TANDEM node move-data copy new", "is a copy");
    assert_fails(
        &node,
        "mkdir used; touch used/notes; $TANDEM node move-data data used",
        "used is not empty",
    );
    assert!(node.join("used/notes").exists());
    assert_fails(&node, "$TANDEM node move-data data data/inner", "is inside the data directory");

    // SIGXFSZ kills the command in the middle of a file.
    let notes = node.join("data/notes");
    fs::write(&notes, vec![7; 100_000]).expect("a file");
    assert!(!shell(&node, "ulimit -c 0 -f 50; exec $TANDEM node move-data data new").0);
    assert_fails(&node, &run_on("new"), "was interrupted");
    assert!(node.join("data/identity.json").exists());

    fs::set_permissions(&notes, fs::Permissions::from_mode(0o640)).expect("a mode");
    if is_root() {
        chown(&notes, Some(1234), Some(1234)).expect("an owner");
    }
    let (succeeded, output) = shell(&node, "$TANDEM node move-data data new");
    assert!(succeeded && output.contains("moved data to"), "{output}");
    for name in ["", "notes", "raft", "secrets.json"] {
        let [old, new] = ["data", "new"].map(|data| node.join(data).join(name).metadata().expect("a file"));
        assert_eq!((old.uid(), old.gid(), old.mode()), (new.uid(), new.gid(), new.mode()), "{name}");
    }
    assert_fails(&node, &run_on("data"), "was moved to");
    assert_fails(&node, "$TANDEM node move-data data second", "was moved to");

    assert!(shell(&node, r#"sed -i 's/^data = .*/data = "new"/' tandem.toml && rm -r data"#).0);
    restart_and_await_up(&demo, 3);
    let (code, out, error) = demo.cli(3, &["cluster", "hash"]);
    assert_eq!(code, 0, "{out}{error}");
}

#[test]
fn a_full_target_disk_is_an_error_and_the_node_stays_where_it_is() {
    let folder = scratch("move-to-full-disk");
    let mount = "unshare --map-root-user --mount sh -c 'mount -t tmpfs -o size=64k tmpfs small";
    assert!(shell(&folder, &format!("mkdir small && {mount}'")).0, "this test needs a mount namespace");
    fs::write(folder.join("tandem.toml"), "[node]\nname = \"n1\"\n").expect("a config");
    assert!(shell(&folder, "$TANDEM cluster init --config tandem.toml").0);
    fs::write(folder.join("data/notes"), vec![7; 100_000]).expect("a file");
    let (_, output) =
        shell(&folder, &format!("{mount}; $TANDEM node move-data data small; echo left: $(ls small).'"));
    assert!(
        ["No space left", "nothing was moved", "left: ."].iter().all(|part| output.contains(part)),
        "{output}"
    );
    assert!(shell(&folder, "$TANDEM node move-data data large").0);
}
