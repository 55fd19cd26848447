//! A step of a fault script: one fault, its node and its parameters.

use super::Site;
use serde::Deserialize;

/// A node by name, or by its role when the step starts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Target {
    /// The first node.
    N1,
    /// The second node.
    N2,
    /// The third node.
    N3,
    /// The Raft leader.
    Leader,
    /// One of the followers.
    Follower,
    /// The node that owns the most calls.
    Owner,
}

/// The direction that a filter blocks.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Direction {
    /// Traffic to the node.
    In,
    /// Traffic from the node.
    Out,
}

/// The kinds of fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Fault {
    /// SIGKILL to the worker process.
    KillWorker,
    /// SIGKILL to the watchdog. The worker dies with it.
    KillGuard,
    /// SIGTERM: a graceful shutdown.
    Stop,
    /// The node is drained, and undrained at the end.
    Drain,
    /// SIGSTOP to the worker, and SIGCONT at the end.
    Pause,
    /// Like `Pause`, for both the worker and the watchdog.
    Freeze,
    /// The node's machine loses all links, also to phones.
    Cable,
    /// The node or site is cut off from all other nodes.
    Partition,
    /// A partition in one direction.
    OneWay,
    /// The node's cluster links have delay, loss or a rate limit.
    Link,
    /// All disk writes fail.
    DiskFull,
    /// Each sync is delayed.
    SlowDisk,
    /// A power failure that keeps only part of the unsynced data.
    TornTail,
    /// The node dies and loses its data directory.
    WipedDirectory,
    /// The node dies and its data directory is restored from an old backup.
    RestoredDirectory,
    /// The node dies, and one of its files is damaged.
    DamagedFile,
    /// The node is cut off, and is made the only voter while the old majority serves.
    ForcedQuorum,
    /// A backup is restored on the node's machine, and runs beside its original.
    RestoredCopy,
    /// The wall clock jumps.
    ClockJump,
    /// A tenant exceeds its call rate limit.
    Overload,
    /// A flood of unauthenticated INVITEs from many source ports.
    Strangers,
    /// The node loses all traffic but that of the cluster and the API, as when its public interface fails.
    PublicLink,
    /// A range of the node's UDP and TCP ports is filtered.
    Ports,
    /// The worker can open no more files or sockets.
    FileLimit,
    /// The carrier answers pings, and never gets the calls to even numbers.
    HalfCarrier,
    /// The name server stops responding, and the trunk's proxy is a name.
    HungResolver,
    /// The trunk is applied with a wrong port.
    WrongTrunk,
    /// Several faults, chosen by the seed.
    Random,
    /// Like `Random`, with faults that leave a part of the service working.
    RandomPartial,
    /// Like `Random`, with a damaged file, a restored copy and a forced quorum.
    RandomDisaster,
}

impl Fault {
    /// Whether the node's lease can run out, with no notice of its death.
    pub(super) fn can_end_a_lease(self) -> bool {
        matches!(
            self,
            Fault::KillGuard
                | Fault::Pause
                | Fault::Freeze
                | Fault::Cable
                | Fault::Partition
                | Fault::OneWay
                | Fault::DiskFull
                | Fault::WipedDirectory
                | Fault::RestoredDirectory
                | Fault::DamagedFile
        )
    }
}

/// One fault with its start, duration and parameters.
#[derive(Debug, Clone, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Step {
    /// The start, in seconds after all long calls are up.
    pub(crate) at_s: f64,
    /// The kind of fault.
    pub(crate) fault: Fault,
    /// The duration. The fault is then undone, and a killed node is restarted.
    pub(crate) for_s: f64,
    /// The affected node.
    #[serde(default)]
    pub(crate) node: Option<Target>,
    /// The site that is cut off.
    #[serde(default)]
    pub(crate) site: Option<Site>,
    /// The blocked direction.
    #[serde(default)]
    pub(crate) direction: Option<Direction>,
    /// The delay of a link or of each sync.
    #[serde(default)]
    pub(crate) delay_ms: Option<u32>,
    /// A link's loss rate. Lost data is retransmitted.
    #[serde(default)]
    pub(crate) loss_percent: Option<u32>,
    /// A link's bandwidth.
    #[serde(default)]
    pub(crate) rate_kbit: Option<u32>,
    /// The size of a clock jump.
    #[serde(default)]
    pub(crate) by_s: Option<i64>,
    /// Calls offered per second.
    #[serde(default)]
    pub(crate) per_second: Option<f64>,
    /// The first and the last filtered port.
    #[serde(default)]
    pub(crate) ports: Option<(u16, u16)>,
    /// The number of random faults.
    #[serde(default)]
    pub(crate) faults: Option<u32>,
    /// From the seed. Selects the file that is damaged, and the damage.
    #[serde(skip)]
    pub(crate) draw: u64,
}

impl Step {
    /// A step without parameters.
    pub(crate) fn new(fault: Fault, at_s: f64, for_s: f64) -> Step {
        Step {
            at_s,
            fault,
            for_s,
            node: None,
            site: None,
            direction: None,
            delay_ms: None,
            loss_percent: None,
            rate_kbit: None,
            by_s: None,
            per_second: None,
            ports: None,
            faults: None,
            draw: 0,
        }
    }
}

/// Checks that a step has all required parameters and no others.
pub(super) fn check_step(step: &Step, for_s: f64) -> Result<(), String> {
    let is_within = step.at_s >= 0.0 && step.for_s > 0.0 && step.at_s + step.for_s <= for_s;
    if !is_within {
        return Err(format!("a fault must start and end within the workload, which lasts {for_s} s"));
    }
    let (needed, allowed) = parameters(step.fault);
    let given = [
        ("node", step.node.is_some()),
        ("site", step.site.is_some()),
        ("direction", step.direction.is_some()),
        ("delay_ms", step.delay_ms.is_some()),
        ("loss_percent", step.loss_percent.is_some()),
        ("rate_kbit", step.rate_kbit.is_some()),
        ("by_s", step.by_s.is_some()),
        ("per_second", step.per_second.is_some()),
        ("ports", step.ports.is_some()),
        ("faults", step.faults.is_some()),
    ];
    for (name, is_given) in given {
        if is_given && !needed.contains(&name) && !allowed.contains(&name) {
            return Err(format!("{:?} takes no {name}", step.fault));
        }
        if !is_given && needed.contains(&name) {
            return Err(format!("{:?} needs {name}", step.fault));
        }
    }
    check_values(step).map_err(|why| format!("{:?} {why}", step.fault))
}

/// Checks parameter values and combinations.
fn check_values(step: &Step) -> Result<(), &'static str> {
    let sizes = [step.delay_ms, step.loss_percent, step.rate_kbit];
    match (step.fault, step.node, step.site) {
        (Fault::Partition, None, None) => Err("needs node or site"),
        (Fault::Partition, Some(_), Some(_)) => Err("takes node or site, not both"),
        (Fault::Link, ..) if sizes == [None; 3] => Err("needs delay_ms, loss_percent or rate_kbit"),
        (Fault::Link, ..) if step.loss_percent.is_some_and(|share| share > 100) => {
            Err("needs a loss_percent of at most 100")
        }
        // The backup is taken before the workload starts, and roles may change before the step runs.
        (Fault::RestoredDirectory, Some(Target::Leader | Target::Follower | Target::Owner), _) => {
            Err("takes n1, n2 or n3")
        }
        (Fault::Overload | Fault::Strangers, ..)
            if !step.per_second.is_some_and(|rate| rate.is_finite() && rate > 0.0) =>
        {
            Err("needs a per_second above 0")
        }
        (Fault::Ports, ..) if step.ports.is_some_and(|(first, last)| first > last) => {
            Err("needs its first port before its last")
        }
        (Fault::Random | Fault::RandomPartial | Fault::RandomDisaster, ..) if step.faults == Some(0) => {
            Err("needs at least one fault")
        }
        _ => Ok(()),
    }
}

/// A fault's required and optional parameters.
fn parameters(fault: Fault) -> (&'static [&'static str], &'static [&'static str]) {
    match fault {
        Fault::KillWorker
        | Fault::KillGuard
        | Fault::Stop
        | Fault::Drain
        | Fault::Pause
        | Fault::Freeze
        | Fault::Cable
        | Fault::DiskFull
        | Fault::FileLimit
        | Fault::TornTail
        | Fault::WipedDirectory
        | Fault::DamagedFile
        | Fault::ForcedQuorum
        | Fault::RestoredCopy
        | Fault::RestoredDirectory => (&["node"], &[]),
        Fault::Partition => (&[], &["node", "site"]),
        Fault::OneWay => (&["node", "direction"], &[]),
        Fault::Link => (&["node"], &["delay_ms", "loss_percent", "rate_kbit"]),
        Fault::SlowDisk => (&["node", "delay_ms"], &[]),
        Fault::ClockJump => (&["node", "by_s"], &[]),
        Fault::Overload | Fault::Strangers => (&["node", "per_second"], &[]),
        Fault::PublicLink => (&["node"], &["direction"]),
        Fault::Ports => (&["node", "ports"], &["direction"]),
        Fault::HalfCarrier | Fault::HungResolver => (&[], &["node"]),
        Fault::WrongTrunk => (&[], &[]),
        Fault::Random | Fault::RandomPartial | Fault::RandomDisaster => (&["faults"], &[]),
    }
}
