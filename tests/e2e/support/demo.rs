//! A three-node cluster of real processes, as `tandem demo` starts it, on 127.0.N.1 to 127.0.N.3.

mod clients;
mod positions;
mod process;

use super::{SOON, eventually, scratch, subnet};
use serde_json::Value;
use std::fmt::Write as _;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{Ipv4Addr, SocketAddrV4, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicU8, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

pub use process::{ChildGuard, EnvVars, clock_offset, other_binary, release_with_apply_version, tandem};
use process::{is_stopped, parent_pid, spawn_tandem};

/// Extensions per tenant in the tests' apply file, numbered from 101.
const EXTENSIONS: usize = 120;

/// An extension and its SIP credentials.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Account {
    pub tenant: String,
    pub domain: String,
    pub number: String,
    pub password: String,
}

/// The events received so far from a node's event stream.
#[derive(Clone, Default)]
pub struct Events(Arc<Mutex<Vec<Value>>>);

impl Events {
    pub fn received(&self) -> Vec<Value> {
        self.0.lock().expect("not poisoned").clone()
    }
}

pub struct Demo {
    pub dir: PathBuf,
    /// The third octet of its addresses.
    pub net: u8,
    token: String,
    accounts: Vec<Account>,
    next_account: AtomicUsize,
    next_host: AtomicU8,
    positions: positions::Positions,
    process: Mutex<ChildGuard>,
    restarted: Mutex<Vec<ChildGuard>>,
}

fn apply_file() -> String {
    let mut text = String::from("tenants:\n");
    for (tenant, domain) in [("acme", "acme.example"), ("globex", "globex.example")] {
        let _ = writeln!(
            text,
            "  - name: {tenant}\n    domain: {domain}\n    timezone: Europe/London\n    extensions:"
        );
        for number in 101..101 + EXTENSIONS {
            let _ = writeln!(
                text,
                "      - {{number: \"{number}\", name: {tenant} {number}, password: \"{tenant}-Secret-{number}\"}}"
            );
        }
    }
    text
}

impl Demo {
    /// Starts a cluster on a free subnet and waits until it is ready. Its two tenants have the same extension numbers.
    pub fn start() -> Demo {
        Demo::start_with(&apply_file())
    }

    /// Like [`Demo::start`], with this apply file.
    pub fn start_with(apply_file: &str) -> Demo {
        let net = subnet();
        let dir = scratch(&format!("demo-{net}"));
        std::fs::write(dir.join("apply.yaml"), apply_file).expect("the apply file");
        Demo::start_existing(net, dir)
    }

    /// Stops the cluster, changes each node's `tandem.toml`, and starts it again.
    pub fn reconfigured(self, change: impl Fn(u8, String) -> String) -> Demo {
        self.stop();
        for node in 1..=3 {
            let file = self.dir.join(format!("n{node}/tandem.toml"));
            let config = std::fs::read_to_string(&file).expect("the node's config");
            std::fs::write(&file, change(node, config)).expect("the node's config");
        }
        Demo::start_existing(self.net, self.dir.clone())
    }

    /// Applies a configuration, which must be accepted, and waits until the nodes have it.
    #[track_caller]
    pub fn apply(&self, config: &Value) {
        let (status, body) =
            self.request(1, "POST", "/v1/config", &config.to_string()).expect("the node answers");
        assert_eq!(status, 200, "{body}");
        (2..=3).for_each(|node| self.catch_up(node));
    }

    /// Waits until each running node has applied everything committed so far. Skips nodes that are paused or have no
    /// quorum.
    pub fn await_applied(&self) {
        let is_paused = |node: u8| {
            let pid =
                std::fs::read_to_string(self.dir.join(format!("n{node}/tandem.pid"))).unwrap_or_default();
            let stat = std::fs::read_to_string(format!("/proc/{}/stat", pid.trim())).unwrap_or_default();
            stat.contains(") T ")
        };
        for node in (1..=3).filter(|node| !is_paused(*node)) {
            let _ = self.get(node, "/v1/tenants?limit=1&consistent=true");
        }
    }

    /// Like [`Demo::start`], in a directory that the test has prepared.
    pub fn start_in(net: u8, dir: PathBuf) -> Demo {
        std::fs::write(dir.join("apply.yaml"), apply_file()).expect("the apply file");
        Demo::start_existing(net, dir)
    }

    /// Like [`Demo::start`], with these environment settings on all nodes.
    pub fn start_new_with_env(net: u8, settings: &EnvVars) -> Demo {
        let dir = scratch(&format!("demo-{net}"));
        std::fs::write(dir.join("apply.yaml"), apply_file()).expect("the apply file");
        Demo::start_with_env(net, dir, settings)
    }

    /// Restarts a stopped cluster from its directory.
    pub fn start_existing(net: u8, dir: PathBuf) -> Demo {
        Demo::start_with_env(net, dir, &EnvVars::new())
    }

    /// Starts `tandem demo` as users do, with its built-in tenants and users.
    pub fn start_with_builtin_tenants() -> Demo {
        let net = subnet();
        Demo::start_with_env(net, scratch(&format!("demo-{net}")), &EnvVars::new())
    }

    /// Starts `tandem demo --sample-data` without its simulated people, so that no call is active.
    pub fn start_with_sample_data() -> Demo {
        let net = subnet();
        let flags = ["--sample-data", "--no-people"];
        Demo::start_with_flags(net, scratch(&format!("demo-{net}")), &EnvVars::new(), &flags)
    }

    /// Like [`Demo::start`], with this value of `--layout`.
    pub fn start_with_layout(layout: &str) -> Demo {
        let net = subnet();
        let dir = scratch(&format!("demo-{net}"));
        std::fs::write(dir.join("apply.yaml"), apply_file()).expect("the apply file");
        Demo::start_with_flags(net, dir, &EnvVars::new(), &["--layout", layout])
    }

    /// Like [`Demo::start_existing`], with these environment settings on all nodes.
    pub fn start_with_env(net: u8, dir: PathBuf, settings: &EnvVars) -> Demo {
        Demo::start_with_flags(net, dir, settings, &[])
    }

    fn start_with_flags(net: u8, dir: PathBuf, settings: &EnvVars, flags: &[&str]) -> Demo {
        let (text, file) =
            (dir.to_string_lossy().into_owned(), dir.join("apply.yaml").to_string_lossy().into_owned());
        let octets = format!("127.0.{net}");
        let mut arguments = vec!["demo", "--dir", &text, "--subnet", &octets];
        arguments.extend_from_slice(flags);
        if dir.join("apply.yaml").exists() {
            arguments.extend(["--file", &file]);
        }
        let mut process = spawn_tandem(&arguments, settings, Stdio::piped(), Stdio::inherit());
        #[allow(clippy::print_stdout, reason = "shown when the test fails")]
        let () = println!("the logs of the cluster on {octets}.x are in {text}");
        await_ready(&mut process.child, &dir);
        let credentials = std::fs::read_to_string(dir.join("credentials.json")).expect("credentials.json");
        let credentials: Value = serde_json::from_str(&credentials).expect("credentials.json is JSON");
        let text = |value: &Value, key: &str| {
            value[key].as_str().unwrap_or_else(|| panic!("{key} in {value}")).to_owned()
        };
        let accounts = credentials["extensions"].as_array().expect("extensions").iter().map(|item| Account {
            tenant: text(item, "tenant"),
            domain: text(item, "domain"),
            number: text(item, "number"),
            password: text(item, "password"),
        });
        Demo {
            accounts: accounts.collect(),
            token: text(&credentials, "admin_token"),
            dir,
            net,
            next_account: AtomicUsize::new(0),
            next_host: AtomicU8::new(50),
            positions: positions::Positions::default(),
            process: Mutex::new(process),
            restarted: Mutex::new(Vec::new()),
        }
    }

    /// Starts the prepared node in `dir/n1` as a cluster of one, and waits until it is ready.
    pub fn start_single(net: u8, dir: PathBuf, token: &str, settings: &EnvVars) -> Demo {
        let config = dir.join("n1/tandem.toml").to_string_lossy().into_owned();
        let log = std::fs::File::create(dir.join("n1/tandem.log")).expect("a log");
        let process =
            spawn_tandem(&["node", "run", "--config", &config], settings, Stdio::null(), log.into());
        let demo = Demo {
            accounts: Vec::new(),
            token: token.to_owned(),
            dir,
            net,
            next_account: AtomicUsize::new(0),
            next_host: AtomicU8::new(50),
            positions: positions::Positions::default(),
            process: Mutex::new(process),
            restarted: Mutex::new(Vec::new()),
        };
        let what = format!("the node in {} is ready", demo.dir.display());
        eventually(SOON * 3, &what, || (demo.get(1, "/readyz").ok()?.0 == 200).then_some(()));
        demo
    }

    pub fn accounts(&self) -> &[Account] {
        &self.accounts
    }

    pub fn token(&self) -> &str {
        &self.token
    }

    /// An extension of acme that no other test uses.
    pub fn account(&self) -> Account {
        let number = 101 + self.next_account.fetch_add(1, Ordering::Relaxed);
        self.account_of("acme", &number.to_string())
    }

    pub fn account_of(&self, tenant: &str, number: &str) -> Account {
        let found = self.accounts.iter().find(|account| account.tenant == tenant && account.number == number);
        found.unwrap_or_else(|| panic!("no extension {number} of {tenant}")).clone()
    }

    /// The same unused extension number in both tenants.
    pub fn same_number_accounts(&self) -> (Account, Account) {
        let first = self.account();
        let second = self.account_of("globex", &first.number);
        (first, second)
    }

    /// A fresh loopback address for a phone or another program.
    pub fn host(&self) -> Ipv4Addr {
        Ipv4Addr::new(127, 0, self.net, self.next_host.fetch_add(1, Ordering::Relaxed))
    }

    /// The node's SIP address.
    pub fn sip(&self, node: u8) -> SocketAddrV4 {
        SocketAddrV4::new(Ipv4Addr::new(127, 0, self.net, node), 5060)
    }

    /// Runs `tandem cluster status --watch` against these nodes until the process is dropped. The returned file
    /// receives its output.
    pub fn watch_status(&self, nodes: &[u8]) -> (ChildGuard, PathBuf) {
        let urls: Vec<String> =
            nodes.iter().map(|node| format!("http://127.0.{}.{node}:8080", self.net)).collect();
        let settings = vec![format!("TANDEM_API={}", urls.join(",")), format!("TANDEM_TOKEN={}", self.token)];
        let path = self.dir.join(format!("watched-at-n{}.txt", nodes[0]));
        let file = std::fs::File::create(&path).expect("a file");
        let arguments = ["cluster", "status", "--watch"];
        (spawn_tandem(&arguments, &settings, file.into(), Stdio::null()), path)
    }

    /// Waits until node `node` shows `count` registrations of this extension.
    pub fn await_registrations(&self, node: u8, account: &Account, count: usize) {
        let path = format!("/v1/tenants/{}/registrations", account.tenant);
        eventually(SOON, &format!("{count} registrations of {} at n{node}", account.number), || {
            let all = self.items(node, &path);
            (all.iter().filter(|item| item["number"] == account.number.as_str()).count() == count)
                .then_some(())
        });
    }

    /// The CDRs of calls from `from` to `to`, according to one node.
    pub fn cdrs(&self, node: u8, from: &Account, to: &str) -> Vec<Value> {
        let all = self.items(node, &format!("/v1/tenants/{}/cdrs", from.tenant));
        all.into_iter().filter(|cdr| cdr["from"] == from.number.as_str() && cdr["to"] == to).collect()
    }

    /// Waits for a call's CDR, and fails if there is more than one.
    #[track_caller]
    pub fn cdr(&self, from: &Account, to: &str) -> Value {
        let found = eventually(SOON, &format!("a CDR from {} to {to}", from.number), || {
            let found = self.cdrs(1, from, to);
            (!found.is_empty()).then_some(found)
        });
        assert_eq!(found.len(), 1, "{found:?}");
        found[0].clone()
    }

    /// Waits until no call of this extension is left on any node.
    pub fn await_no_calls(&self, account: &Account) {
        eventually(SOON, "all calls gone", || {
            let calls = self.items(1, &format!("/v1/tenants/{}/calls", account.tenant));
            let ours = |call: &Value| {
                call["from"] == account.number.as_str() || call["to"] == account.number.as_str()
            };
            (!calls.iter().any(ours)).then_some(())
        });
    }

    /// The cluster status, if this node answers.
    pub fn status(&self, node: u8) -> Option<Value> {
        let (200, body) = self.get(node, "/v1/cluster").ok()? else { return None };
        serde_json::from_str(&body).ok()
    }

    /// The leader's number, according to this node.
    pub fn leader(&self, node: u8) -> Option<u8> {
        let status = self.status(node)?;
        status["leader"].as_str()?.strip_prefix('n')?.parse().ok()
    }

    /// The PID of the node's worker process.
    pub fn pid(&self, node: u8) -> u32 {
        let path = self.dir.join(format!("n{node}/tandem.pid"));
        let text =
            std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        text.trim().parse().expect("a pid")
    }

    /// Kills a node's worker with SIGKILL.
    pub fn kill(&self, node: u8) {
        let pid = self.pid(node).to_string();
        let status = Command::new("kill").args(["-9", &pid]).status().expect("kill");
        assert!(status.success(), "kill -9 {pid}");
    }

    /// Kills the watchdogs of these nodes at once. Their workers die with them, so no death notice is sent.
    pub fn kill_watchdogs(&self, nodes: &[u8]) {
        let workers: Vec<u32> = nodes.iter().map(|node| self.pid(*node)).collect();
        let watchdogs = workers.iter().map(|worker| parent_pid(*worker).to_string());
        let status = Command::new("kill").arg("-KILL").args(watchdogs).status().expect("kill");
        assert!(status.success());
        workers.into_iter().for_each(|worker| self.await_exit(worker));
    }

    /// Waits until a process has exited, even if it is still a zombie. The main thread becomes a zombie before
    /// the others have ended, and the sockets stay open until the last one has.
    #[track_caller]
    pub fn await_exit(&self, pid: u32) {
        eventually(SOON * 3, "the process has ended", || {
            let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
            let state = stat.rsplit_once(") ").and_then(|(_, rest)| rest.chars().next());
            let threads = std::fs::read_dir(format!("/proc/{pid}/task")).map_or(0, Iterator::count);
            (matches!(state, None | Some('Z')) && threads <= 1).then_some(())
        });
    }

    /// Starts a killed node manually, as an operator would.
    pub fn restart(&self, node: u8) {
        self.restart_with_env(node, &EnvVars::new());
    }

    /// Like [`Demo::restart`], with these environment settings.
    pub fn restart_with_env(&self, node: u8, settings: &EnvVars) {
        let config = self.dir.join(format!("n{node}/tandem.toml")).to_string_lossy().into_owned();
        let log = self.dir.join(format!("n{node}/by-hand.log"));
        let log = std::fs::File::options().create(true).append(true).open(log).expect("a log");
        let out = log.try_clone().expect("a log");
        let arguments = ["node", "run", "--config", &config];
        let process = spawn_tandem(&arguments, settings, out.into(), log.into());
        self.restarted.lock().expect("not poisoned").push(process);
    }

    /// The level and text of one doctor check of `node`, queried through the node `via`.
    pub fn doctor_finding(&self, via: u8, node: u8, check: &str) -> Option<(String, String)> {
        // doctor exits with an error if a check fails, but still prints its findings.
        let (_, out, _) = self.cli(via, &["doctor", "-o", "json"]);
        let reports: Value = serde_json::from_str(&out).ok()?;
        let name = format!("n{node}");
        let report = reports.as_array()?.iter().find(|item| item["node"] == name.as_str())?;
        let finding = report["findings"].as_array()?.iter().find(|item| item["check"] == check)?;
        Some((finding["level"].as_str()?.to_owned(), finding["what"].as_str()?.to_owned()))
    }

    /// Writes the config for another node, copied from n3's, into its own directory.
    pub fn config_of(&self, node: u8) -> PathBuf {
        let folder = self.dir.join(format!("n{node}"));
        std::fs::create_dir_all(&folder).expect("a folder");
        let template = std::fs::read_to_string(self.dir.join("n3/tandem.toml")).expect("n3's config");
        let config = template
            .replace("\"n3\"", &format!("\"n{node}\""))
            .replace(&format!("127.0.{}.3", self.net), &format!("127.0.{}.{node}", self.net));
        let path = folder.join("tandem.toml");
        std::fs::write(&path, config).expect("a config");
        path
    }

    /// Prepares a new node with `cluster invite` at the node `via` and `cluster join`. Start it with [`Demo::restart`].
    pub fn join_node(&self, node: u8, via: u8) {
        let path = self.config_of(node);
        let (code, token, error) = self.cli(via, &["cluster", "invite"]);
        assert_eq!(code, 0, "{error}");
        let (code, _, error) =
            self.cli(via, &["cluster", "join", token.trim(), "--config", &path.to_string_lossy()]);
        assert_eq!(code, 0, "{error}");
    }

    /// A sample from the node's `/metrics`, or `None` if it is absent.
    pub fn metric(&self, node: u8, name: &str) -> Option<f64> {
        let (200, page) = self.get(node, "/metrics").ok()? else { return None };
        page.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' ')?.trim().parse().ok())
    }

    /// Sends a signal, such as `-STOP`, to a node's process.
    pub fn signal(&self, node: u8, name: &str) {
        let pid = self.pid(node).to_string();
        let status = Command::new("kill").args([name, &pid]).status().expect("kill");
        assert!(status.success(), "kill {name} {pid}");
        if name == "-STOP" {
            // On a busy machine, the threads keep running until one of them handles the signal.
            eventually(SOON, "the process is stopped", || is_stopped(&pid).then_some(()));
        }
    }

    /// The names of the Raft voters, according to the node `via`.
    pub fn voters(&self, via: u8) -> Vec<String> {
        let status = self.status(via).unwrap_or_default();
        let votes = |node: &&Value| matches!(node["raft"].as_str(), Some("leader" | "follower"));
        let nodes = status["nodes"].as_array().cloned().unwrap_or_default();
        nodes.iter().filter(votes).filter_map(|node| Some(node["name"].as_str()?.to_owned())).collect()
    }

    /// The cluster status entry of `node`, according to the node `via`.
    pub fn member(&self, via: u8, node: u8) -> Option<Value> {
        let status = self.status(via)?;
        let name = format!("n{node}");
        status["nodes"].as_array()?.iter().find(|item| item["name"] == name.as_str()).cloned()
    }

    /// Sends a fault injection command to a node's test build, and returns the reply.
    pub fn fault(&self, node: u8, command: &str) -> String {
        use std::io::{BufRead, BufReader, Write};
        let socket = self.dir.join(format!("n{node}/data/faults.sock"));
        let mut stream = eventually(SOON, "the test build's fault injection socket", || {
            std::os::unix::net::UnixStream::connect(&socket).ok()
        });
        writeln!(stream, "{command}").expect("the command is sent");
        let mut response = String::new();
        BufReader::new(stream).read_line(&mut response).expect("an answer");
        response.trim().to_owned()
    }

    /// Sets the wall clocks of these test builds ahead of their initial setting, and cluster time to them. The
    /// test so controls when a point in time is reached, however slow the machine is.
    pub fn set_clocks_ahead(&self, nodes: &[u8], by: Duration) {
        self.set_wall_clocks(nodes, by);
        let node = nodes[0];
        eventually(SOON, "cluster time is set", || {
            (self.cli(node, &["cluster", "time", "--set"]).0 == 0).then_some(())
        });
    }

    /// Sets only the wall clocks, as a bad time source would.
    pub fn set_wall_clocks(&self, nodes: &[u8], by: Duration) {
        for node in nodes {
            assert_eq!(self.fault(*node, &format!("clock {}", by.as_millis())), "done");
        }
    }

    /// Simulates a power cut in a node's test build: the process exits and unsynced data is lost.
    pub fn power_cut(&self, node: u8) {
        use std::io::{Read, Write};
        let socket = self.dir.join(format!("n{node}/data/faults.sock"));
        let mut stream = std::os::unix::net::UnixStream::connect(socket).expect("the fault injection socket");
        writeln!(stream, "power").expect("the command is sent");
        let _ = stream.read(&mut [0; 16]);
    }

    /// The text of all nodes' logs.
    pub fn logs(&self) -> String {
        (1..=3)
            .map(|node| {
                std::fs::read_to_string(self.dir.join(format!("n{node}/tandem.log"))).unwrap_or_default()
            })
            .collect()
    }

    /// Stops the cluster as Ctrl-C does, and waits for it to exit.
    pub fn stop(&self) {
        self.process.lock().expect("not poisoned").stop();
    }
}

/// Reads the demo's output up to the line that starts with `ready`, then keeps draining the pipe.
fn await_ready(child: &mut Child, dir: &Path) {
    let out = child.stdout.take().expect("a pipe");
    let (line, lines) = std::sync::mpsc::channel();
    std::thread::spawn(move || {
        for text in BufReader::new(out).lines().map_while(Result::ok) {
            let _ = line.send(text);
        }
    });
    let deadline = Instant::now() + Duration::from_secs(60);
    let mut output = Vec::new();
    loop {
        let wait = deadline.saturating_duration_since(Instant::now());
        match lines.recv_timeout(wait) {
            Ok(text) if text.starts_with("ready") => return,
            Ok(text) => output.push(text),
            Err(error) => panic!(
                "the demo in {} never became ready ({error}); its output:\n{}",
                dir.display(),
                output.join("\n")
            ),
        }
    }
}
