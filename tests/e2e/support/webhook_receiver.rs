//! A webhook receiver that verifies each request with the `standardwebhooks` library.

use std::net::{SocketAddrV4, TcpStream};
use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;

use serde_json::{Value, json};

use super::demo::{ChildGuard, Demo};
use super::wan_link::{python, script};
use super::{eventually, scratch};

/// The limit for a delivery, which may include a back-off and an election.
pub const PATIENCE: Duration = Duration::from_secs(60);

pub struct WebhookReceiver {
    address: SocketAddrV4,
    dir: PathBuf,
    _process: ChildGuard,
}

impl WebhookReceiver {
    /// Starts the receiver, and lets the tenants reach it.
    pub fn start(demo: &Demo) -> WebhookReceiver {
        let address = SocketAddrV4::new(demo.host(), 9401);
        let host = address.ip().to_string();
        let dir = scratch(&format!("webhooks-{host}"));
        let program = script("webhook_receiver.py");
        let arguments = [program.as_str(), &host, "9401", dir.to_str().expect("a path")];
        let log = std::fs::File::create(dir.join("log")).expect("a log");
        let _process = ChildGuard::start(&python(), &arguments, Stdio::null(), log.into());
        let receiver = WebhookReceiver { address, dir, _process };
        receiver.respond_with(200);
        receiver.try_secrets(&[]);
        demo.apply(&json!({"inner_networks": [{"network": format!("{host}/32")}]}));
        eventually(PATIENCE, "the receiver listens", || TcpStream::connect(address).ok());
        receiver
    }

    pub fn url(&self, path: &str) -> String {
        format!("http://{}{path}", self.address)
    }

    /// Sets the status for the path `/in`. A 429 asks for a wait of 30 minutes.
    pub fn respond_with(&self, status: u16) {
        self.write("status", &status.to_string());
    }

    pub fn try_secrets(&self, secrets: &[&str]) {
        self.write("secrets", &secrets.join("\n"));
    }

    fn write(&self, name: &str, text: &str) {
        std::fs::write(self.dir.join("new"), text).expect("a file");
        std::fs::rename(self.dir.join("new"), self.dir.join(name)).expect("a file");
    }

    /// The requests to a path so far, each with its `id`, `body`, `signers` and the response's `status`.
    pub fn received(&self, path: &str) -> Vec<Value> {
        let text = std::fs::read_to_string(self.dir.join("received")).unwrap_or_default();
        let requests = text.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
        requests.filter(|request| request["path"] == path).collect()
    }

    /// Waits until a path has had at least this many requests.
    #[track_caller]
    pub fn await_requests(&self, path: &str, count: usize) -> Vec<Value> {
        eventually(PATIENCE, &format!("{count} requests to {path}"), || {
            Some(self.received(path)).filter(|requests| requests.len() >= count)
        })
    }
}
