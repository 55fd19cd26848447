//! Measures how long a three-node cluster accepts no writes after its leader is killed. Prints one JSON line.
//!
//! `tandem-bench failover [KILLS] [DELAY_MS]`
//!
//! Each node is a separate process on 127.0.0.1. Right after `kill -9` of the leader, a write is proposed on a
//! survivor; the result is the time from the kill to that commit. The killed node is restarted and must catch up before
//! the next kill. With a delay, a proxy in this program adds that one-way latency between nodes. The proxy of a killed
//! node refuses connections, as the node itself would.

mod link;
mod node;

use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};
use std::time::{Duration, Instant};

use link::Link;

use crate::support::Failed;

pub(crate) fn main() -> Result<(), Failed> {
    let mut args = crate::arguments();
    let first = args.next().unwrap_or_else(|| "100".into());
    if first == "node" {
        return node::run(args);
    }
    let kills: usize = first.parse()?;
    let delay = Duration::from_millis(args.next().map_or(Ok(0), |text| text.parse())?);
    let scratch = tempfile::tempdir()?;
    let mut cluster = Cluster::start(scratch.path(), delay)?;
    let mut outages = Vec::new();
    for _ in 0..kills {
        outages.push(cluster.kill_leader()?);
    }
    outages.sort_unstable();
    let at = |percent: usize| {
        let at = (outages.len() * percent / 100).min(outages.len().saturating_sub(1));
        outages.get(at).map_or(0.0, |outage| outage.as_secs_f64() * 1000.0)
    };
    let line = format!(
        "{{\"bench\":\"failover\",\"kills\":{kills},\"delay_ms\":{},\"median_ms\":{:.1},\"p99_ms\":{:.1},\
         \"max_ms\":{:.1}}}",
        delay.as_millis(),
        at(50),
        at(99),
        at(100)
    );
    #[expect(clippy::print_stdout, reason = "the result")]
    {
        println!("{line}");
    }
    Ok(())
}

struct Cluster {
    nodes: Vec<Node>,
}

impl Cluster {
    fn start(directory: &Path, delay: Duration) -> Result<Cluster, Failed> {
        let mut nodes: Vec<Node> = Vec::new();
        for at in 0..3 {
            let token = match nodes.first_mut() {
                Some(first) => first.command("invite")?,
                None => "first".into(),
            };
            let mut node = Node::prepare(directory.join(format!("n{at}")), delay)?;
            node.start(&token)?;
            nodes.push(node);
        }
        let mut cluster = Cluster { nodes };
        cluster.settle()?;
        Ok(cluster)
    }

    /// Waits until all three nodes are voters, have caught up and agree on the leader. Returns the leader's index.
    fn settle(&mut self) -> Result<usize, Failed> {
        let deadline = Instant::now() + Duration::from_secs(60);
        let mut last_statuses = Vec::new();
        while Instant::now() < deadline {
            let statuses =
                self.nodes.iter_mut().map(|node| node.command("status")).collect::<Result<Vec<_>, _>>()?;
            let leader = statuses.iter().position(|status| status.starts_with("leader voters=3"));
            let same = statuses.iter().filter_map(|status| status.split_once(' ')).map(|(_, rest)| rest);
            let mut same = same.collect::<Vec<_>>();
            same.dedup();
            let settled = (leader, same.len());
            if let (Some(leader), 1) = settled {
                return Ok(leader);
            }
            last_statuses = statuses;
            std::thread::sleep(Duration::from_millis(50));
        }
        Err(format!("the cluster did not converge within a minute: {last_statuses:?}").into())
    }

    fn kill_leader(&mut self) -> Result<Duration, Failed> {
        let leader = self.settle()?;
        let killed = Instant::now();
        self.nodes.get_mut(leader).ok_or("no leader")?.kill()?;
        let survivor = self.nodes.get_mut((leader + 1) % 3).ok_or("no survivor")?;
        if survivor.command("write")? != "written" {
            return Err("a survivor refused a write".into());
        }
        let outage = killed.elapsed();
        self.nodes.get_mut(leader).ok_or("no leader")?.start("again")?;
        Ok(outage)
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        for node in &mut self.nodes {
            // The node may be down already.
            let _ = node.kill();
        }
    }
}

/// A node's process and the network path to it.
struct Node {
    data: PathBuf,
    link: Link,
    process: Option<(Child, ChildStdin, BufReader<ChildStdout>)>,
}

impl Node {
    fn prepare(data: PathBuf, delay: Duration) -> Result<Node, Failed> {
        Ok(Node { data, link: Link::new(delay)?, process: None })
    }

    fn start(&mut self, token: &str) -> Result<(), Failed> {
        self.link.open()?;
        let mut child = Command::new(std::env::current_exe()?)
            .arg("failover")
            .args(["node".as_ref(), self.data.as_os_str()])
            .args([self.link.listen().to_string(), self.link.advertise().to_string()])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        let stdin = child.stdin.take().ok_or("no stdin")?;
        let stdout = BufReader::new(child.stdout.take().ok_or("no stdout")?);
        self.process = Some((child, stdin, stdout));
        match self.command(token)?.as_str() {
            "ready" => Ok(()),
            other => Err(format!("a node did not start: {other}").into()),
        }
    }

    fn command(&mut self, question: &str) -> Result<String, Failed> {
        let (_, stdin, stdout) = self.process.as_mut().ok_or("the node is down")?;
        writeln!(stdin, "{question}")?;
        let mut answer = String::new();
        stdout.read_line(&mut answer)?;
        Ok(answer.trim_end().to_owned())
    }

    fn kill(&mut self) -> Result<(), Failed> {
        if let Some((mut child, ..)) = self.process.take() {
            child.kill()?;
            self.link.close();
            child.wait()?;
        }
        Ok(())
    }
}
