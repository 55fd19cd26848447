//! The cluster under test: creates three node processes, kills and restarts them, and stops them when the run ends.

mod cloud;
pub(crate) mod content;
mod copy;
mod process;
mod site_delay;

use crate::api::{Api, ApiRequest};
use crate::network::NetworkMode;
use crate::script::{Group, Layout, Script};
use crate::workload::PREPAID_HOST;
use anyhow::{Context, bail};
use process::Process;
use serde_json::Value;
use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::net::SocketAddrV4;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// The cluster under test.
pub(crate) struct World {
    network_mode: NetworkMode,
    program: PathBuf,
    dir: PathBuf,
    token: String,
    /// Phones use service addresses instead of the nodes' own addresses.
    has_service: bool,
    /// Set if the nodes are behind a cloud's 1:1 NAT.
    cloud_move_ms: Option<u32>,
    layout: Layout,
    /// The one-way delay between sites.
    site_delay_ms: u32,
    has_fast_detection: bool,
    rtp_pairs: u16,
    nodes: [Mutex<Node>; 3],
}

/// One node.
struct Node {
    /// n1, n2 or n3. A replacement node gets a new name.
    name: String,
    /// All processes started for this node, oldest first.
    processes: Vec<Process>,
}

/// How long a new cluster may take to form.
const FORMATION_TIMEOUT: Duration = Duration::from_secs(90);
/// How long a node may take to apply a write that another node acknowledged.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(50);
const FIRST_RTP_PORT: u16 = 20_000;

/// The RTP/RTCP port pairs of each node, unless the script has fewer. Each call leg uses one pair.
pub(crate) fn rtp_pairs_max() -> u16 {
    5_000
}

impl World {
    /// Creates a cluster in an empty directory, with extensions for `calls` calls in each group.
    pub(crate) fn create(
        (network_mode, script): (NetworkMode, &Script),
        program: &Path,
        dir: &Path,
        (calls, groups): (u64, &[Group]),
    ) -> anyhow::Result<World> {
        let _ = fs::remove_dir_all(dir);
        fs::create_dir_all(dir).with_context(|| dir.display().to_string())?;
        let dir = dir.canonicalize()?;
        let program = program.canonicalize().with_context(|| program.display().to_string())?;
        let node = |number: usize| Mutex::new(Node { name: format!("n{number}"), processes: Vec::new() });
        let nodes = [node(1), node(2), node(3)];
        let (has_service, layout, site_delay_ms) = (script.has_nat(), script.layout, script.site_delay_ms);
        let (token, cloud_move_ms) = (String::new(), script.cloud_move_ms);
        let mut world = World {
            network_mode,
            program,
            dir,
            token,
            has_service,
            cloud_move_ms,
            layout,
            site_delay_ms,
            has_fast_detection: script.fast_detection,
            rtp_pairs: script.rtp_pairs.clamp(1, rtp_pairs_max()),
            nodes,
        };
        for index in 0..3 {
            world.write_config(index)?;
        }
        let config = world.config(0).to_string_lossy().into_owned();
        let made = world.cli(0, &["cluster", "init", "--config", &config, "-o", "json"])?;
        let made: Value = serde_json::from_slice(&made.stdout).context("invalid JSON from `cluster init`")?;
        made.get("admin_token")
            .and_then(Value::as_str)
            .context("no admin token")?
            .clone_into(&mut world.token);
        world.start(0)?;
        for index in 1..3 {
            world.join(index, 0)?;
            world.start(index)?;
        }
        world.await_healthy(FORMATION_TIMEOUT)?;
        fs::write(world.dir.join("apply.yaml"), content::apply_file((calls, groups), world.carrier()))?;
        let file = world.dir.join("apply.yaml").to_string_lossy().into_owned();
        world.cli(0, &["apply", "-f", &file])?;
        // A lagging node would answer 403 to a phone that it does not know yet.
        for index in 0..3 {
            let caught_up = world.api(index).get("/v1/tenants?consistent=true", CATCH_UP_TIMEOUT)?;
            anyhow::ensure!(caught_up.0 == 200, "{} has not caught up: {caught_up:?}", world.name(index));
        }
        (0..3).try_for_each(|index| world.delay_other_sites(index))?;
        Ok(world)
    }

    /// The nodes' sites and roles.
    pub(crate) fn layout(&self) -> Layout {
        self.layout
    }

    pub(crate) fn rtp_pairs(&self) -> u16 {
        self.rtp_pairs
    }

    /// The first and last RTP port of each node.
    fn rtp_ports(&self) -> (u16, u16) {
        (FIRST_RTP_PORT, FIRST_RTP_PORT + 2 * self.rtp_pairs - 1)
    }

    /// The run's network.
    pub(crate) fn network_mode(&self) -> &NetworkMode {
        &self.network_mode
    }

    /// A node's current name.
    pub(crate) fn name(&self, index: usize) -> String {
        self.node(index).name.clone()
    }

    /// A node's SIP address.
    pub(crate) fn sip(&self, index: usize) -> SocketAddrV4 {
        let host = match self.cloud_move_ms {
            Some(_) => cloud::service(index),
            None if self.has_service => self.network_mode.service(index),
            None => self.network_mode.node(index),
        };
        SocketAddrV4::new(host, 5060)
    }

    /// The SIP address of the carrier for outbound calls.
    pub(crate) fn carrier(&self) -> SocketAddrV4 {
        SocketAddrV4::new(self.network_mode.phones(PREPAID_HOST), 5060)
    }

    /// A node's API.
    pub(crate) fn api(&self, index: usize) -> Api {
        Api { address: SocketAddrV4::new(self.network_mode.node(index), 8080), token: self.token.clone() }
    }

    /// The folder with a node's config, log and data.
    pub(crate) fn folder(&self, index: usize) -> PathBuf {
        self.dir.join(format!("n{}", index + 1))
    }

    /// A node's data directory.
    pub(crate) fn data(&self, index: usize) -> PathBuf {
        self.folder(index).join("data")
    }

    pub(crate) fn config(&self, index: usize) -> PathBuf {
        self.folder(index).join("tandem.toml")
    }

    fn node(&self, index: usize) -> MutexGuard<'_, Node> {
        let node = self.nodes.get(index).expect("there are three nodes");
        node.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Writes a node's `tandem.toml`.
    fn write_config(&self, index: usize) -> anyhow::Result<()> {
        let (name, host) = (self.name(index), self.network_mode.node(index));
        let site = self.layout.site(index).name();
        let (first, last) = self.rtp_ports();
        // An older release does not know the key.
        let fast = if self.has_fast_detection { "fast_detection = true\n" } else { "" };
        fs::create_dir_all(self.folder(index))?;
        let service = format!(
            "[service]\naddresses = [\"{}\"]\ninterface = \"eth0\"\n",
            self.network_mode.service(index)
        );
        let text = format!(
            "[node]\nname = \"{name}\"\nsite = \"{site}\"\ndata = \"data\"\n\
             [cluster]\nlisten = \"{host}:7400\"\n{fast}\
             [api]\nlisten = \"{host}:8080\"\n"
        );
        let telephony = format!(
            "[sip]\nudp = [\"{host}:5060\"]\ntcp = [\"{host}:5060\"]\n\
             [rtp]\nlisten = \"{host}\"\nports = \"{first}-{last}\"\n"
        );
        let telephony = match self.cloud_move_ms {
            Some(move_ms) => self.write_cloud_config(index, move_ms)?,
            None if self.has_service => telephony + &service,
            None => telephony,
        };
        let text = if self.layout.is_witness(index) { text } else { text + &telephony };
        fs::write(self.config(index), text).with_context(|| self.config(index).display().to_string())
    }

    /// Runs the CLI against a node, in that node's namespace. A non-zero exit status is an error.
    pub(crate) fn cli(&self, index: usize, arguments: &[&str]) -> anyhow::Result<Output> {
        let output = self.try_cli(index, arguments, "")?;
        if output.status.success() {
            return Ok(output);
        }
        let stderr_text = String::from_utf8_lossy(&output.stderr).into_owned();
        bail!("tandem {}: {}", arguments.join(" "), stderr_text.trim())
    }

    /// Like [`World::cli`], with a line of input and any exit status.
    pub(crate) fn try_cli(&self, index: usize, arguments: &[&str], input: &str) -> anyhow::Result<Output> {
        let mut words =
            self.network_mode.command_prefix(index).into_iter().chain([self.program.clone().into()]);
        let first = words.next().context("empty command line")?;
        let mut child = Command::new(first)
            .args(words)
            .args(arguments)
            .env("TANDEM_API", format!("http://{}:8080", self.network_mode.node(index)))
            .env("TANDEM_TOKEN", &self.token)
            .env("TANDEM_PASSPHRASE", &self.token)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .with_context(|| self.program.display().to_string())?;
        // A command that reads nothing may have exited already.
        let _ = writeln!(child.stdin.take().context("no standard input")?, "{input}");
        Ok(child.wait_with_output()?)
    }

    /// Starts a node.
    pub(crate) fn start(&self, index: usize) -> anyhow::Result<()> {
        self.start_in(index, &self.folder(index))
    }

    /// Starts the node of a folder, on the machine of node `index`.
    fn start_in(&self, index: usize, folder: &Path) -> anyhow::Result<()> {
        let words = self.network_mode.command_prefix(index).into_iter().chain([
            self.program.clone().into(),
            "node".into(),
            "run".into(),
            "--config".into(),
            folder.join("tandem.toml").into_os_string(),
        ]);
        let process = Process::start(&words.collect::<Vec<_>>(), &folder.join("tandem.log"))?;
        self.node(index).processes.push(process);
        Ok(())
    }

    /// Joins a node without data to the cluster, with an invitation from node `via`.
    fn join(&self, index: usize, via: usize) -> anyhow::Result<()> {
        let deadline = Instant::now() + FORMATION_TIMEOUT;
        let role = if self.layout.is_witness(index) { "witness" } else { "full" };
        let request_body = format!(r#"{{"role":"{role}","valid_s":300}}"#);
        let invite = ApiRequest {
            method: "POST",
            path: "/v1/cluster/invite",
            body: &request_body,
            idempotency_key: "",
        };
        let token = loop {
            let invited = self.api(via).request(invite, Duration::from_secs(5));
            let token = invited.ok().and_then(|(_, body)| {
                Some(serde_json::from_str::<Value>(&body).ok()?.get("token")?.as_str()?.to_owned())
            });
            match token {
                Some(token) => break token,
                None if Instant::now() > deadline => bail!("n{} did not issue a join token", via + 1),
                None => std::thread::sleep(POLL_INTERVAL),
            }
        };
        let config = self.config(index).to_string_lossy().into_owned();
        while let Err(error) = self.cli(index, &["cluster", "join", &token, "--config", &config]) {
            if Instant::now() > deadline {
                return Err(error);
            }
            std::thread::sleep(POLL_INTERVAL * 4);
        }
        Ok(())
    }

    /// Replaces a permanently lost node with a new one, following `deploy/runbooks/node-lost.md`.
    pub(crate) fn replace(&self, index: usize) -> anyhow::Result<()> {
        let via = (index + 1) % self.layout.full_nodes();
        self.cli(via, &["cluster", "remove", &self.name(index)])?;
        self.join_anew(index, via)
    }

    /// Wipes a machine whose node is no longer a member, and joins it under a new name.
    pub(crate) fn join_anew(&self, index: usize, via: usize) -> anyhow::Result<()> {
        self.node(index).name.push('b');
        let _ = fs::remove_dir_all(self.data(index));
        self.write_config(index)?;
        self.join(index, via)?;
        self.start(index)
    }

    /// The pid of the node's worker, if it is running.
    pub(crate) fn worker(&self, index: usize) -> Option<u32> {
        worker_in(&self.folder(index))
    }

    /// The pid of the node's watchdog, which is the worker's parent.
    pub(crate) fn watchdog(&self, index: usize) -> Option<u32> {
        let status = fs::read_to_string(format!("/proc/{}/status", self.worker(index)?)).ok()?;
        status.lines().find_map(|line| line.strip_prefix("PPid:"))?.trim().parse().ok()
    }

    /// Sends a command to the fault injection socket of a node's test build.
    pub(crate) fn inject_fault(&self, index: usize, order: &str) -> anyhow::Result<()> {
        let path = self.data(index).join("faults.sock");
        let mut stream = UnixStream::connect(&path).with_context(|| {
            format!("{}: the node must be a running test build (--features faults)", path.display())
        })?;
        stream.set_read_timeout(Some(Duration::from_secs(2)))?;
        writeln!(stream, "{order}")?;
        let mut answer = String::new();
        let read = BufReader::new(stream).read_line(&mut answer);
        match (read, answer.trim()) {
            (_, "done") => Ok(()),
            // This command kills the process before it can answer.
            _ if order.starts_with("power") => Ok(()),
            (read, stderr_text) => {
                bail!("{order}: {stderr_text} {}", read.err().map(|e| e.to_string()).unwrap_or_default())
            }
        }
    }

    /// The cluster status according to a node.
    pub(crate) fn status(&self, index: usize) -> Option<Value> {
        let (200, body) = self.api(index).get("/v1/cluster", Duration::from_secs(1)).ok()? else {
            return None;
        };
        serde_json::from_str(&body).ok()
    }

    /// Waits until all three nodes are up and are voters, and the full nodes are ready for calls.
    pub(crate) fn await_healthy(&self, wait: Duration) -> anyhow::Result<()> {
        let deadline = Instant::now() + wait;
        while !self.is_healthy() {
            if Instant::now() > deadline {
                let stderr_text: Vec<String> =
                    (0..3).filter_map(|index| Some(self.status(index)?.to_string())).collect();
                bail!("the nodes are not all up within {wait:?}: {}", stderr_text.join("\n"));
            }
            std::thread::sleep(POLL_INTERVAL * 2);
        }
        Ok(())
    }

    fn is_healthy(&self) -> bool {
        (0..3).all(|index| {
            let ready = self.api(index).get("/readyz", Duration::from_secs(1));
            ready.is_ok_and(|(status, _)| status == 200 || self.layout.is_witness(index))
                && self.status(index).is_some_and(|status| shows_healthy(&status))
        })
    }
}

fn worker_in(folder: &Path) -> Option<u32> {
    let pid = fs::read_to_string(folder.join("tandem.pid")).ok()?.trim().parse().ok()?;
    is_alive(pid).then_some(pid)
}

fn shows_healthy(status: &Value) -> bool {
    let nodes = status.get("nodes").and_then(Value::as_array).cloned().unwrap_or_default();
    let text = |node: &Value, key: &str| node.get(key).and_then(Value::as_str).unwrap_or_default().to_owned();
    let votes = |node: &Value| ["leader", "follower"].contains(&text(node, "raft").as_str());
    nodes.len() == 3 && nodes.iter().all(|node| text(node, "state") == "up" && votes(node))
}

/// Whether a process exists and is not a zombie.
pub(crate) fn is_alive(pid: u32) -> bool {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
    let state = stat.rsplit_once(") ").and_then(|(_, rest)| rest.chars().next());
    !matches!(state, None | Some('Z' | 'X'))
}

impl Drop for World {
    fn drop(&mut self) {
        let mut processes: Vec<Process> =
            (0..3).flat_map(|index| std::mem::take(&mut self.node(index).processes)).collect();
        processes.iter_mut().for_each(Process::request_stop);
        processes.into_iter().for_each(Process::await_exit);
    }
}

pub(crate) use process::signal;
