//! A node whose standard error nobody reads, as under a hung journal or container runtime.

use std::io::Write;
use std::process::Stdio;

use crate::support::demo::{ChildGuard, Demo, tandem};
use crate::support::talk::ConnectedCall;
use crate::support::{SOON, eventually};

#[test]
fn calls_go_on_while_nobody_reads_the_log() {
    let demo = Demo::start();
    let pid = demo.pid(3);
    demo.signal(3, "-TERM");
    demo.await_exit(pid);
    let (reader, mut writer) = std::io::pipe().expect("a pipe");
    // Linux gives a pipe 16 pages.
    writer.write_all(&[b'\n'; 65_536]).expect("the pipe is filled");
    let config = demo.dir.join("n3/tandem.toml").to_string_lossy().into_owned();
    let node =
        ChildGuard::start(&tandem(), &["node", "run", "--config", &config], Stdio::null(), writer.into());
    eventually(3 * SOON, "n3 is ready", || (demo.get(3, "/readyz").ok()?.0 == 200).then_some(()));
    ConnectedCall::begin(&demo, (3, 3)).hang_up();
    drop(reader);
    drop(node);
}
