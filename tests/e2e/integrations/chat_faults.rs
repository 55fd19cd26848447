//! Chat history and unread counts after a node failure, on a node that joins later, and in a restored backup.

use std::process::Stdio;

use crate::support::chat::ChatUser;
use crate::support::demo::{ChildGuard, Demo, tandem};
use crate::support::phone::Phone;
use crate::support::{SOON, eventually, subnet};

#[test]
fn history_survives_the_loss_of_a_node_and_reaches_a_new_one() {
    let demo = Demo::start();
    let (a, b) = (demo.account(), demo.account());
    let (ann, ben) = (ChatUser::of(&demo, &a), ChatUser::of(&demo, &b));
    let pair = format!("direct:{}:{}", a.number, b.number);
    ann.say(1, &pair, "Before");
    demo.kill(1);
    eventually(SOON * 4, "a new leader", || demo.leader(2).filter(|leader| *leader != 1));
    ann.say(2, &pair, "After");
    ben.await_history(3, &pair, &["Before", "After"]);
    let mut phone = Phone::registered(&demo, &b, 3);
    for text in ["Before", "After"] {
        let message = phone.await_request("MESSAGE");
        assert_eq!(message.body, text);
        phone.reply(&message, 200, "OK");
    }
    demo.restart(1);
    demo.join_node(4, 2);
    demo.restart(4);
    for node in [1, 4] {
        ben.await_history(node, &pair, &["Before", "After"]);
        ben.await_unread(node, 2);
    }
}

#[test]
fn a_restored_backup_has_the_history_and_the_unread_counts() {
    let demo = Demo::start();
    let (a, b) = (demo.account(), demo.account());
    let (ann, mut ben) = (ChatUser::of(&demo, &a), ChatUser::of(&demo, &b));
    let pair = format!("direct:{}:{}", a.number, b.number);
    ann.say(1, &pair, "Kept");

    let (old, new) = (format!("127.0.{}.", demo.net), subnet());
    let (file, config) = (demo.dir.join("backup"), demo.dir.join("restored/tandem.toml"));
    let settings = std::fs::read_to_string(demo.config_of(1)).expect("a config");
    std::fs::create_dir_all(demo.dir.join("restored")).expect("a folder");
    std::fs::write(&config, settings.replace(&old, &format!("127.0.{new}."))).expect("a config");
    let (file, config) = (file.to_str().expect("a path"), config.to_str().expect("a path"));
    run(&demo, &["backup", file, "--api", &format!("http://{old}1:8080")]);
    assert!(run(&demo, &["restore", file, "--config", config]).contains("1 chat records"));
    let _node =
        ChildGuard::start(&tandem(), &["node", "run", "--config", config], Stdio::null(), Stdio::null());

    ben.net = new;
    ben.await_history(1, &pair, &["Kept"]);
    ben.await_unread(1, 1);
}

/// Runs a command that must succeed, and returns its messages.
fn run(demo: &Demo, arguments: &[&str]) -> String {
    let settings = [("TANDEM_TOKEN", demo.token()), ("TANDEM_PASSPHRASE", "open sesame, please")];
    let output =
        std::process::Command::new(tandem()).args(arguments).envs(settings).output().expect("tandem runs");
    let messages = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(output.status.success(), "{messages}");
    messages
}
