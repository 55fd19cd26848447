//! The fault script format: a workload, fault steps, invariants and bounds. Validation errors give the file and line.

mod expand;
mod layout;
mod step;
#[cfg(test)]
mod tests;

use crate::invariants;
use crate::world::content::{GROUP_MAX, GROUPS_MAX};
use serde::{Deserialize, Deserializer, de};
use serde_saphyr::Spanned;
use std::path::Path;
use std::time::Duration;

pub(crate) use layout::{Layout, Site};
use step::check_step;
pub(crate) use step::{Direction, Fault, Step, Target};

/// A fault script.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Script {
    /// The file name without its extension.
    #[serde(skip)]
    pub(crate) name: String,
    /// The nodes' sites and roles.
    #[serde(default)]
    pub(crate) layout: Layout,
    /// The one-way delay of cluster traffic between sites, for the whole run.
    #[serde(default)]
    pub(crate) site_delay_ms: u32,
    /// Sets `cluster.fast_detection` on all nodes.
    #[serde(default)]
    pub(crate) fast_detection: bool,
    /// The RTP/RTCP port pairs of each node. With few, a restarted node soon reuses a port.
    #[serde(default = "crate::world::rtp_pairs_max")]
    pub(crate) rtp_pairs: u16,
    /// Puts the nodes behind a cloud's 1:1 NAT, which takes this long to move a service address.
    #[serde(default)]
    pub(crate) cloud_move_ms: Option<u32>,
    /// The load that runs during the faults.
    pub(crate) workload: Workload,
    /// The faults, in any order.
    steps: Vec<Spanned<Step>>,
    /// Names of invariants, or `all`.
    invariants: Spanned<Vec<Spanned<String>>>,
    /// Thresholds for the invariants.
    #[serde(default)]
    bounds: Option<Spanned<Bounds>>,
}

/// The next owner of a silently lost node's call cannot know when a phone hung up, and bills to the last evidence.
const UNBILLED_AFTER_LOSS_S: u64 = 4;
/// The largest bound for a gap. Anything longer is an outage.
const GAP_MAX_MS: u64 = 600_000;
/// The largest bound for recovery time and billing error.
const LATE_MAX_S: u64 = 600;
/// The largest bound for memory growth. With more, the machine would run out of memory first.
const GROWTH_MAX_MB: u64 = 1_024;

/// The load on the cluster.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Workload {
    /// The duration, counted from when all long calls are up.
    #[serde(deserialize_with = "positive")]
    pub(crate) for_s: f64,
    /// Groups of long calls with audio. Every second group belongs to a second tenant with the same extension numbers.
    #[serde(default)]
    pub(crate) calls: Vec<Spanned<Group>>,
    /// A stream of short calls.
    #[serde(default)]
    pub(crate) short_calls: Option<ShortCalls>,
    /// New registrations per second, sent to the nodes in turn.
    #[serde(default, deserialize_with = "positive")]
    pub(crate) registrations_per_second: f64,
    /// API writes per second in total, from one client per node.
    #[serde(default, deserialize_with = "positive")]
    pub(crate) writes_per_second: f64,
}

/// A group of long calls.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Group {
    /// The number of calls.
    pub(crate) count: usize,
    /// The node that the callers use, which owns the calls.
    pub(crate) from: NodeName,
    /// The node where the callees register.
    pub(crate) to: NodeName,
    /// The phones are behind NAT and use the nodes' service addresses.
    #[serde(default)]
    pub(crate) nat: bool,
    /// How callers reach callees.
    #[serde(default)]
    pub(crate) by: RouteBy,
    /// The calls are recorded.
    #[serde(default)]
    pub(crate) recorded: bool,
}

/// How a caller reaches the callee.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum RouteBy {
    /// By dialling the callee's extension.
    #[default]
    Number,
    /// Through a queue whose agent is the callee.
    Queue,
    /// Through a conference that dials out to the callee.
    Room,
}

impl RouteBy {
    /// The prefix that is dialled before the callee's extension.
    pub(crate) fn prefix(self) -> &'static str {
        match self {
            RouteBy::Number => "",
            RouteBy::Queue => "7",
            RouteBy::Room => "8",
        }
    }
}

/// A stream of short calls.
#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ShortCalls {
    /// New calls per second.
    #[serde(deserialize_with = "positive")]
    pub(crate) per_second: f64,
    /// The talk time of each call.
    #[serde(deserialize_with = "positive")]
    pub(crate) talk_s: f64,
    /// The node that the callers use.
    pub(crate) from: NodeName,
    /// The node where the callees register.
    pub(crate) to: NodeName,
}

/// A node by name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum NodeName {
    /// The first node.
    N1,
    /// The second node.
    N2,
    /// The third node.
    N3,
}

/// The thresholds above which an invariant is violated.
#[derive(Debug, Clone, Copy, PartialEq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(crate) struct Bounds {
    /// The longest audio gap at any phone in a long call.
    pub(crate) audio_gap_ms: u64,
    /// An optional, tighter bound for the 99th percentile of phones.
    pub(crate) audio_gap_p99_ms: Option<u64>,
    /// The number of long calls that may fail.
    pub(crate) calls_lost: usize,
    /// The number of short calls that may fail. Not checked by default.
    pub(crate) short_calls_lost: Option<usize>,
    /// The longest time between two acknowledged registrations, or two acknowledged writes.
    pub(crate) service_gap_ms: u64,
    /// The longest time from the end of a fault until its node is up.
    pub(crate) back_s: u64,
    /// How much shorter than its talk time a bill may be. No script can allow a longer bill.
    pub(crate) billed_short_s: u64,
    /// The largest growth of a node's memory from before the first fault to the end.
    pub(crate) memory_growth_mb: u64,
}

impl Default for Bounds {
    fn default() -> Bounds {
        Bounds {
            audio_gap_ms: 1_500,
            audio_gap_p99_ms: None,
            calls_lost: 0,
            short_calls_lost: None,
            service_gap_ms: 5_000,
            back_s: 10,
            billed_short_s: 1,
            memory_growth_mb: 64,
        }
    }
}

impl NodeName {
    /// The node's index: 0, 1 or 2.
    pub(crate) fn index(self) -> usize {
        match self {
            NodeName::N1 => 0,
            NodeName::N2 => 1,
            NodeName::N3 => 2,
        }
    }
}

impl Script {
    /// Reads a script. Errors give the file and line.
    pub(crate) fn read(path: &Path, seed: u64) -> anyhow::Result<Script> {
        let shown = path.display();
        let text = std::fs::read_to_string(path).map_err(|error| anyhow::anyhow!("{shown}: {error}"))?;
        let name = path.file_stem().map(|stem| stem.to_string_lossy().into_owned()).unwrap_or_default();
        Script::parse(&name, &text, seed).map_err(|(line, why)| anyhow::anyhow!("{shown}:{line}: {why}"))
    }

    pub(crate) fn parse(name: &str, text: &str, seed: u64) -> Result<Script, (u64, String)> {
        let options = serde_saphyr::options! { with_snippet: false };
        let mut script: Script = serde_saphyr::from_str_with_options(text, options).map_err(|error| {
            let line = error.location().map_or(1, |location| location.line());
            let why = error.without_snippet().to_string();
            (line, why.split(" at line ").next().unwrap_or_default().to_owned())
        })?;
        name.clone_into(&mut script.name);
        for (number, group) in script.workload.calls.iter().enumerate() {
            check_group(number, group.value).map_err(|why| (group.referenced.line(), why))?;
            let nodes = [group.value.from, group.value.to];
            script.layout.check_phones(nodes).map_err(|why| (group.referenced.line(), why))?;
        }
        if let Some(short) = script.workload.short_calls {
            script
                .layout
                .check_phones([short.from, short.to])
                .map_err(|why| (1, format!("short_calls: {why}")))?;
        }
        for step in &script.steps {
            check_step(&step.value, script.workload.for_s).map_err(|why| (step.referenced.line(), why))?;
            if step.value.site.is_some_and(|site| script.layout.nodes_at(site).is_empty()) {
                return Err((step.referenced.line(), "the site north needs `layout: witness`".to_owned()));
            }
        }
        if script.invariants.value.is_empty() {
            let line = script.invariants.referenced.line();
            return Err((line, "invariants is empty: list at least one, or all".to_owned()));
        }
        for named in &script.invariants.value {
            if named.value != "all" && invariants::by_name(&named.value).is_none() {
                return Err((named.referenced.line(), format!("unknown invariant {}", named.value)));
            }
        }
        if let Some(bounds) = &script.bounds {
            check_bounds(&bounds.value, &script).map_err(|why| (bounds.referenced.line(), why))?;
        }
        expand::expand_random(&mut script.steps, seed);
        Ok(script)
    }

    /// The script's thresholds, or the defaults.
    pub(crate) fn bounds(&self) -> Bounds {
        let bounds = self.bounds.as_ref().map_or_else(Bounds::default, |bounds| bounds.value);
        match self.steps.iter().any(|step| step.value.fault.can_end_a_lease()) {
            true => Bounds { billed_short_s: bounds.billed_short_s.max(UNBILLED_AFTER_LOSS_S), ..bounds },
            false => bounds,
        }
    }

    /// The steps in time order, with random steps expanded.
    pub(crate) fn steps(&self) -> Vec<Step> {
        let mut steps: Vec<Step> = self.steps.iter().map(|step| step.value.clone()).collect();
        steps.sort_by(|a, b| a.at_s.total_cmp(&b.at_s));
        steps
    }

    /// The invariants to check.
    pub(crate) fn invariants(&self) -> Vec<&'static invariants::Invariant> {
        let is_selected =
            |name: &str| self.invariants.value.iter().any(|one| one.value == "all" || one.value == name);
        invariants::ALL.iter().filter(|one| is_selected(one.name)).collect()
    }

    /// The workload's duration.
    pub(crate) fn duration(&self) -> Duration {
        Duration::from_secs_f64(self.workload.for_s)
    }

    /// Whether any phones are behind NAT.
    pub(crate) fn has_nat(&self) -> bool {
        self.workload.calls.iter().any(|group| group.value.nat)
    }

    /// Whether any calls are recorded.
    pub(crate) fn has_recordings(&self) -> bool {
        self.workload.calls.iter().any(|group| group.value.recorded)
    }

    /// The total number of long calls.
    pub(crate) fn long_call_count(&self) -> usize {
        self.workload.calls.iter().map(|group| group.value.count).sum()
    }
}

/// Deserializes a finite number above zero.
fn positive<'de, D: Deserializer<'de>>(from: D) -> Result<f64, D::Error> {
    let number = f64::deserialize(from)?;
    if number.is_finite() && number > 0.0 {
        return Ok(number);
    }
    Err(de::Error::custom(format!("{number} is not a number above 0")))
}

/// Checks that there are enough extensions for a group.
fn check_group(number: usize, group: Group) -> Result<(), String> {
    if number >= GROUPS_MAX {
        return Err(format!("at most {GROUPS_MAX} groups of calls are allowed"));
    }
    if group.count == 0 || group.count > GROUP_MAX {
        return Err(format!("a group has 1 to {GROUP_MAX} calls, not {}", group.count));
    }
    Ok(())
}

/// Rejects bounds that no run could exceed, because their invariants would always hold.
fn check_bounds(bounds: &Bounds, script: &Script) -> Result<(), String> {
    let (standing, hold_ms) = (script.long_call_count(), u64::try_from(script.duration().as_millis()));
    let gap_max_ms = GAP_MAX_MS.min(hold_ms.unwrap_or(u64::MAX));
    let limits = [
        ("audio_gap_ms", bounds.audio_gap_ms, gap_max_ms),
        ("audio_gap_p99_ms", bounds.audio_gap_p99_ms.unwrap_or(0), gap_max_ms),
        ("service_gap_ms", bounds.service_gap_ms, gap_max_ms),
        ("back_s", bounds.back_s, LATE_MAX_S),
        ("billed_short_s", bounds.billed_short_s, LATE_MAX_S),
        ("memory_growth_mb", bounds.memory_growth_mb, GROWTH_MAX_MB),
    ];
    if let Some((name, value, limit)) = limits.into_iter().find(|(_, value, limit)| value > limit) {
        return Err(format!("{name} must be at most {limit}: no run could exceed {value}"));
    }
    if bounds.calls_lost > 0 && bounds.calls_lost >= standing {
        return Err(format!(
            "calls_lost must be below {standing} (all long calls), not {}",
            bounds.calls_lost
        ));
    }
    Ok(())
}
