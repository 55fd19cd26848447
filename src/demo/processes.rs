//! Starts, monitors and stops the demo's node processes, including nodes that the user restarted manually.

use std::fs::{self, OpenOptions};
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::{ExitStatus, Stdio};
use std::time::{Duration, Instant};

use anyhow::Context;
use rustix::process::{Pid, Signal, kill_process};
use tokio::process::{Child, Command};
use tokio::sync::mpsc::Receiver;

use super::controls::{NodeControl, NodeOperation};
use super::layout::{Layout, Node};
use crate::failure::refused;
use crate::node::pid::RUNTIME_DIRECTORY;
use crate::output::progress;

/// The time that nodes get to end calls and close files before they are killed.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(12);
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// How long a frozen node stays stopped.
const FREEZE_DURATION: Duration = Duration::from_secs(30);

/// The nodes that this demo started.
#[derive(Default)]
pub(super) struct Processes {
    children: Vec<(String, Child)>,
}

/// Fails if nodes of an earlier demo are still running in this directory.
pub(super) fn ensure_none_running(layout: &Layout) -> anyhow::Result<()> {
    let running: Vec<String> = layout
        .nodes
        .iter()
        .filter_map(|node| Some(format!("{} (process {})", node.name, running(node)?)))
        .collect();
    if running.is_empty() {
        return Ok(());
    }
    let what = format!("nodes of {} run already: {}", layout.dir.display(), running.join(", "));
    Err(refused(what, "stop them first: kill PROCESS"))
}

impl Processes {
    /// Starts a node.
    pub(super) fn start(&mut self, node: &Node) -> anyhow::Result<()> {
        progress(&format!("starting {} on {} ...", node.name, node.address));
        let log = OpenOptions::new().create(true).append(true).open(node.log());
        let log = log.with_context(|| node.log().display().to_string())?;
        let program = std::env::current_exe().context("cannot find the tandem executable")?;
        let mut command = Command::new(program);
        command.args(["node", "run", "--config"]).arg(node.config()).env_remove("TANDEM_TOKEN");
        // Under systemd, the three nodes would otherwise share one PID file.
        command.env_remove(RUNTIME_DIRECTORY);
        command.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log);
        // In a separate process group, the node does not get Ctrl-C. The demo stops it gracefully instead.
        let child = command.process_group(0).spawn().with_context(|| node.name.clone())?;
        self.children.push((node.name.clone(), child));
        Ok(())
    }

    /// Waits for a startup step. If a node exits meanwhile, the step fails at once with that node's error.
    pub(super) async fn unless_one_exits(
        &mut self,
        layout: &Layout,
        step: impl Future<Output = anyhow::Result<()>>,
    ) -> anyhow::Result<()> {
        tokio::select! {
            done = step => done,
            error = self.first_exit(layout) => Err(error),
        }
    }

    async fn first_exit(&mut self, layout: &Layout) -> anyhow::Error {
        loop {
            for (name, child) in &mut self.children {
                let Ok(Some(status)) = child.try_wait() else { continue };
                let Some(node) = layout.nodes.iter().find(|node| node.name == *name) else { continue };
                let what = last_error(node).unwrap_or_else(|| describe_exit(status));
                return refused(
                    format!("{name} did not start: {what}"),
                    format!("see {}", node.log().display()),
                );
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Reports each node that exits, and runs the commands from the demo controls. Never returns.
    pub(super) async fn watch(&mut self, layout: &Layout, mut commands: Option<&mut Receiver<NodeControl>>) {
        loop {
            while let Some(Ok((name, act))) = commands.as_mut().map(|commands| commands.try_recv()) {
                let node = layout.nodes.iter().find(|node| node.name == name);
                node.into_iter().for_each(|node| self.act(node, act));
            }
            let mut ended = Vec::new();
            self.children.retain_mut(|(name, child)| match child.try_wait() {
                Ok(Some(status)) => {
                    ended.push((name.clone(), status));
                    false
                }
                Ok(None) | Err(_) => true,
            });
            for (name, status) in ended {
                let node = layout.nodes.iter().find(|node| node.name == name);
                let config = node.map(|node| node.config().display().to_string()).unwrap_or_default();
                let how = describe_exit(status);
                progress(&format!("{name} {how}; start it again: tandem node run --config {config}"));
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    fn act(&mut self, node: &Node, act: NodeOperation) {
        match (running(node), act) {
            (Some(pid), NodeOperation::Kill) => signal(pid, Signal::KILL),
            (Some(pid), NodeOperation::Freeze) => {
                signal(pid, Signal::STOP);
                tokio::spawn(async move {
                    tokio::time::sleep(FREEZE_DURATION).await;
                    signal(pid, Signal::CONT);
                });
            }
            (None, NodeOperation::Start) => {
                if let Err(error) = self.start(node) {
                    progress(&format!("cannot start {}: {error:#}", node.name));
                }
            }
            (None, NodeOperation::Kill | NodeOperation::Freeze) | (Some(_), NodeOperation::Start) => {}
        }
    }

    /// Stops every node in the directory, including manually started ones.
    pub(super) async fn stop_all(mut self, layout: &Layout) {
        let deadline = Instant::now() + SHUTDOWN_TIMEOUT;
        self.signal_all(layout, Signal::TERM);
        while self.any_runs(layout) && Instant::now() < deadline {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        if self.any_runs(layout) {
            progress("a node did not stop in time; killing it");
            self.signal_all(layout, Signal::KILL);
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        self.any_runs(layout);
    }

    fn signal_all(&mut self, layout: &Layout, with: Signal) {
        // Signal the watchdogs, which forward to their workers. For a manually restarted node, only the worker's PID is
        // known.
        let own: Vec<u32> = self.children.iter().filter_map(|(_, child)| child.id()).collect();
        let by_hand = layout.nodes.iter().filter_map(running);
        let by_hand = by_hand.filter(|pid| !parent(*pid).is_some_and(|parent| own.contains(&parent)));
        own.iter().copied().chain(by_hand).for_each(|pid| signal(pid, with));
        // A stopped process handles SIGTERM only after SIGCONT.
        layout.nodes.iter().filter_map(running).for_each(|pid| signal(pid, Signal::CONT));
    }

    fn any_runs(&mut self, layout: &Layout) -> bool {
        self.children.retain_mut(|(_, child)| matches!(child.try_wait(), Ok(None)));
        !self.children.is_empty() || layout.nodes.iter().any(|node| running(node).is_some())
    }
}

fn signal(pid: u32, signal: Signal) {
    let pid = i32::try_from(pid).ok().and_then(Pid::from_raw);
    let _is_gone = pid.map(|pid| kill_process(pid, signal));
}

/// The error with which the node's latest run ended. The log also holds earlier runs.
fn last_error(node: &Node) -> Option<String> {
    let log = fs::read_to_string(node.log()).ok()?;
    let mut latest_run = log.lines().rev().take_while(|line| !line.contains("tandem::node: starting"));
    latest_run.find_map(|line| line.strip_prefix("tandem: ")).map(str::to_owned)
}

fn describe_exit(status: ExitStatus) -> String {
    match (status.signal(), status.code()) {
        (Some(signal), _) => format!("was killed by signal {signal}"),
        (None, Some(0)) => "has stopped".to_owned(),
        (None, code) => format!("failed (status {}), see its tandem.log", code.unwrap_or_default()),
    }
}

/// The PID in the node's PID file, if that process really is this node.
fn running(node: &Node) -> Option<u32> {
    let pid: u32 = fs::read_to_string(node.pid_file()).ok()?.trim().parse().ok()?;
    let proc = PathBuf::from(format!("/proc/{pid}"));
    let line = fs::read(proc.join("cmdline")).ok()?;
    let arguments: Vec<String> =
        line.split(|byte| *byte == 0).map(|part| String::from_utf8_lossy(part).into_owned()).collect();
    let folder = fs::read_link(proc.join("cwd")).ok()?;
    is_node_of(&arguments, &folder, &node.config()).then_some(pid)
}

fn parent(pid: u32) -> Option<u32> {
    let status = fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
    status.lines().find_map(|line| line.strip_prefix("PPid:"))?.trim().parse().ok()
}

/// Whether a command line runs the node of this config.
fn is_node_of(arguments: &[String], folder: &Path, config: &Path) -> bool {
    let mut rest = arguments.iter().skip(1).map(String::as_str);
    if rest.next() != Some("node") || rest.next() != Some("run") {
        return false;
    }
    let options: Vec<&str> = rest.collect();
    let mut given = options.iter().filter_map(|option| option.strip_prefix("--config="));
    let apart =
        options.iter().position(|option| *option == "--config").and_then(|at| options.get(at + 1).copied());
    let path = given.next().or(apart).map(|path| folder.join(path));
    path.and_then(|path| path.canonicalize().ok()).is_some_and(|path| path == config)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::Scratch;

    #[test]
    fn a_process_counts_as_the_node_only_if_it_runs_the_same_config() {
        let dir = Scratch::new();
        let folder = dir.path().canonicalize().unwrap();
        let config = folder.join("tandem.toml");
        fs::write(&config, "").unwrap();
        let is = |line: &str, config: &Path| {
            is_node_of(&line.split(' ').map(str::to_owned).collect::<Vec<_>>(), &folder, config)
        };
        assert!(is("tandem node run --config tandem.toml", &config));
        assert!(is("/usr/bin/tandem node run --log-json --config=./tandem.toml", &config));
        assert!(!is("tandem node run --config other.toml", &config));
        assert!(!is("vi node run --config", &config));
        assert!(!is("tandem demo --config tandem.toml", &config));
    }
}
