//! Chromium running the console, for WebRTC tests: a tone feeds its microphone, and the received audio is measured.
//! `console/tests/driver.mjs` drives it.

use super::demo::{Account, Demo};
use super::{eventually, scratch, tone};
use serde_json::{Value, json};
use std::io::{BufRead as _, BufReader, Write as _};
use std::path::Path;
use std::process::{Child, ChildStdout, Command, Stdio};
use std::sync::Mutex;
use std::time::Duration;

pub struct Browser {
    child: Child,
    stdout: Mutex<BufReader<ChildStdout>>,
}

impl Browser {
    /// Starts the browser with an empty page. `name` must be unique among the running browsers.
    pub fn start(name: &str, hertz: f64) -> Browser {
        Browser::start_with_flags(name, hertz, &[])
    }

    /// Like [`Browser::start`], with further flags for Chromium.
    pub fn start_with_flags(name: &str, hertz: f64, flags: &[&str]) -> Browser {
        super::namespace::await_stable_addresses();
        let dir = scratch(&format!("browser-{name}"));
        let wav = dir.join("tone.wav");
        tone::write_with_format(&wav, hertz, 60, (48_000, 1));
        let driver = Path::new(env!("CARGO_MANIFEST_DIR")).join("console/tests/driver.mjs");
        let log = std::fs::File::create(dir.join("browser.log")).expect("a log");
        let mut child = Command::new("node")
            .arg(driver)
            .arg(wav)
            .args(flags)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(log)
            .spawn()
            .expect("Node.js is installed");
        let stdout = Mutex::new(BufReader::new(child.stdout.take().expect("its output")));
        Browser { child, stdout }
    }

    /// Logs in as this extension's user with a one-time link.
    pub fn log_in(&mut self, demo: &Demo, node: u8, account: &Account) {
        self.log_in_as(
            demo,
            node,
            &json!({"tenant": account.tenant, "extension": account.number, "once": true}),
        );
    }

    /// Logs in with a link for the token that this `POST /v1/tokens` body creates.
    pub fn log_in_as(&mut self, demo: &Demo, node: u8, token_request: &Value) {
        let (code, text) =
            demo.request(node, "POST", "/v1/tokens", &token_request.to_string()).expect("the node answers");
        assert_eq!(code, 201, "{text}");
        let created: Value = serde_json::from_str(&text).expect("JSON");
        let token = created["token"].as_str().expect("a token");
        let [a, b, c, d] = demo.sip(node).ip().octets();
        self.command(&json!({"do": "open", "url": format!("http://{a}.{b}.{c}.{d}:8080/#link={token}")}));
    }

    pub fn click(&mut self, name: &str) {
        self.command(&json!({"do": "click", "name": name}));
    }

    pub fn type_in(&mut self, name: &str, text: &str) {
        self.command(&json!({"do": "type", "name": name, "text": text}));
    }

    pub fn await_text(&mut self, text: &str) {
        self.command(&json!({"do": "sees", "text": text}));
    }

    /// Waits until this tone is the loudest in the received audio.
    pub fn await_tone(&mut self, hertz: f64) {
        eventually(Duration::from_secs(20), &format!("{hertz} Hz in the browser"), || {
            let loudest = self.command(&json!({"do": "tone"})).as_f64()?;
            ((loudest - hertz).abs() < 20.0).then_some(())
        });
    }

    /// Sends a driver command that has no arguments.
    pub fn simple_command(&mut self, command: &str) {
        self.command(&json!({"do": command}));
    }

    pub fn command(&mut self, command: &Value) -> Value {
        let input = self.child.stdin.as_mut().expect("its input");
        writeln!(input, "{command}").expect("the browser runs");
        let mut line = String::new();
        self.stdout.lock().expect("not poisoned").read_line(&mut line).expect("an answer");
        let reply: Value =
            serde_json::from_str(&line).unwrap_or_else(|_| panic!("the browser ended at {command}"));
        assert!(reply["error"].is_null(), "{command}: {}", reply["error"].as_str().unwrap_or_default());
        reply["value"].clone()
    }
}

impl Drop for Browser {
    fn drop(&mut self) {
        // The driver exits when its stdin closes.
        drop(self.child.stdin.take());
        let _ = self.child.wait();
    }
}
