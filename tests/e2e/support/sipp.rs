//! SIPp as a phone: one process for each scenario in `tests/data/sipp`, with one call by default.

use super::demo::Account;
use super::scratch;
use std::net::SocketAddrV4;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

/// The parameters of a scenario run.
pub struct Scenario<'a> {
    /// The file's name without `.xml`.
    pub name: &'a str,
    /// SIPp's own address.
    pub local: SocketAddrV4,
    /// The address that SIPp sends to.
    pub remote: SocketAddrV4,
    pub tcp: bool,
    /// The call's injection fields (`-inf`), in the order that the scenario's header comment lists them.
    pub fields: &'a [&'a str],
    /// Replaces `@STATUS@` in the file.
    pub status: &'a str,
}

pub struct Sipp {
    child: Child,
    name: String,
    dir: PathBuf,
}

/// The injection field with which SIPp answers a digest challenge.
pub fn authentication(account: &Account) -> String {
    format!("[authentication username={} password={}]", account.number, account.password)
}

impl Sipp {
    /// Starts a scenario.
    pub fn start(scenario: &Scenario<'_>) -> Sipp {
        Sipp::start_with_calls(scenario, 1)
    }

    /// Like `start`, with this many concurrent calls.
    pub fn start_with_calls(scenario: &Scenario<'_>, calls: u32) -> Sipp {
        let dir = scratch(&format!(
            "sipp-{}-{}",
            scenario.name,
            scenario.local.to_string().replace([':', '.'], "-")
        ));
        let csv = dir.join("fields.csv");
        std::fs::write(&csv, format!("SEQUENTIAL\n{}\n", scenario.fields.join(";"))).expect("the fields");
        let original =
            Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/data/sipp/{}.xml", scenario.name));
        let text = std::fs::read_to_string(&original).expect("the scenario");
        let file = dir.join(format!("{}.xml", scenario.name));
        std::fs::write(&file, text.replace("@STATUS@", scenario.status)).expect("the scenario's copy");
        let log = std::fs::File::create(dir.join("screen.log")).expect("a log");
        let child = Command::new("sipp")
            .current_dir(&dir)
            .arg("-sf")
            .arg(file)
            .arg("-inf")
            .arg(&csv)
            .args(["-i", &scenario.local.ip().to_string(), "-p", &scenario.local.port().to_string()])
            .args(["-t", if scenario.tcp { "t1" } else { "u1" }])
            .args(["-m", &calls.to_string(), "-l", &calls.to_string()])
            .args(["-nostdin", "-trace_err", "-trace_msg", "-timeout", "60s", "-timeout_error"])
            .args(["-default_behaviors", "all,-bye", "-recv_timeout", "40000"])
            .arg(scenario.remote.to_string())
            .stdin(Stdio::null())
            .stdout(log.try_clone().expect("a log"))
            .stderr(log)
            .spawn()
            .expect("sipp is installed: tests/tools/phones.sh");
        Sipp { child, name: scenario.name.to_owned(), dir }
    }

    /// Runs a scenario, which must succeed.
    #[track_caller]
    pub fn run(scenario: &Scenario<'_>) {
        Sipp::start(scenario).finish();
    }

    /// Waits for the scenario to finish, and panics if it fails.
    #[track_caller]
    pub fn finish(mut self) {
        let deadline = Instant::now() + Duration::from_secs(60);
        let status = loop {
            match self.child.try_wait().expect("SIPp's exit status") {
                Some(status) => break status,
                None if Instant::now() > deadline => {
                    panic!("SIPp scenario {} timed out\n{}", self.name, self.trace())
                }
                None => std::thread::sleep(Duration::from_millis(20)),
            }
        };
        assert!(status.success(), "SIPp scenario {} failed ({status})\n{}", self.name, self.trace());
    }

    /// SIPp's error and message logs, for failure messages.
    pub fn trace(&self) -> String {
        let mut text = String::new();
        for entry in std::fs::read_dir(&self.dir).into_iter().flatten().flatten() {
            let path = entry.path();
            if path.to_string_lossy().ends_with("errors.log")
                || path.to_string_lossy().ends_with("messages.log")
            {
                text.push_str(&std::fs::read_to_string(&path).unwrap_or_default());
            }
        }
        text
    }
}

impl Drop for Sipp {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
