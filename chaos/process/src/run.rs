//! Runs one script, from an empty directory to a checked history.

use crate::faults::{self, Undo};
use crate::history::{FinalNodeState, History};
use crate::invariants::{CheckResult, Invariant, nothing_left};
use crate::network::NetworkMode;
use crate::observe::Observed;
use crate::script::{Fault, Group, Script, Step};
use crate::workload::{self, ClientLog, Workload};
use crate::world::World;
use crate::world::content::{SHOP, TENANTS};
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::Path;
use std::thread::Scope;
use std::time::{Duration, Instant};
use tandem_test_phones::measure;

/// The result of one script.
pub(crate) struct RunResult {
    /// The script's name.
    pub(crate) name: String,
    /// The seed for random faults.
    pub(crate) seed: u64,
    /// The duration of the whole run.
    pub(crate) took: Duration,
    /// The observations.
    pub(crate) history: History,
    /// The result of each invariant.
    pub(crate) results: Vec<(&'static Invariant, CheckResult)>,
}

impl RunResult {
    /// Whether all invariants hold and the run had no errors.
    pub(crate) fn passed(&self) -> bool {
        self.history.run_errors.is_empty() && self.results.iter().all(|(_, result)| result.holds())
    }
}

/// How long to wait for all nodes to be up at the end. The `comes-back` invariant checks each node's recovery time.
const HEALTHY_TIMEOUT: Duration = Duration::from_secs(45);
/// How long to wait for calls to be cleaned up. A leg waits up to 64*T1 = 32 s for late messages (RFC 3261).
const IDLE_TIMEOUT: Duration = Duration::from_secs(40);
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// How long the other nodes wait for a lost node before they finish its call recordings.
const RECORDING_WAIT: Duration = Duration::from_secs(12);

/// Runs a script, with the nodes' files in `dir`.
pub(crate) fn run(
    script: &Script,
    seed: u64,
    network_mode: &NetworkMode,
    program: &Path,
    dir: &Path,
) -> RunResult {
    let began = Instant::now();
    let mut history = match history(script, network_mode, program, dir) {
        Ok(history) => history,
        Err(error) => History { run_errors: vec![format!("{error:#}")], ..History::default() },
    };
    let results = check_invariants(script, &mut history);
    RunResult { name: script.name.clone(), seed, took: began.elapsed(), history, results }
}

/// Checks the script's invariants. It is a run error if all of them are inconclusive.
fn check_invariants(script: &Script, history: &mut History) -> Vec<(&'static Invariant, CheckResult)> {
    let results: Vec<_> = script.invariants().into_iter().map(|one| (one, (one.check)(history))).collect();
    if !results.iter().any(|(_, result)| result.is_conclusive()) {
        history.run_errors.push("nothing was checked".to_owned());
    }
    results
}

fn history(
    script: &Script,
    network_mode: &NetworkMode,
    program: &Path,
    dir: &Path,
) -> anyhow::Result<History> {
    let steps = script.steps();
    let largest = script.workload.calls.iter().map(|group| group.value.count).max().unwrap_or(0);
    anyhow::ensure!(
        !script.has_nat() || network_mode.phones_behind_nat(0).is_some(),
        "phones behind NAT need --namespaces yes, which needs root"
    );
    anyhow::ensure!(
        steps.iter().all(|step| step.fault != Fault::ForcedQuorum)
            || network_mode.phones_behind_nat(0).is_some(),
        "a forced quorum needs --namespaces yes, which needs root"
    );
    let groups: Vec<Group> = script.workload.calls.iter().map(|group| group.value).collect();
    let size = (u64::try_from(largest)?, &groups[..]);
    let world = World::create((network_mode.clone(), script), program, dir, size)?;
    faults::prepare(&world, &steps)?;
    let (clock, clients, observed) = (Instant::now(), ClientLog::default(), Observed::default());
    let hosts = (0..3).map(|index| network_mode.node(index)).collect();
    let mut history =
        History { bounds: script.bounds(), rtp_pairs: world.rtp_pairs(), hosts, ..History::default() };
    let done = std::thread::scope(|scope| {
        for index in 0..3 {
            let (world, observed) = (&world, &observed);
            scope.spawn(move || observed.poll_status(world, index, clock));
            scope.spawn(move || observed.poll_alerts(world, index, clock));
            scope.spawn(move || observed.follow_events(world, index, clock));
        }
        scope.spawn(|| world.keep_site_delay(|| clients.is_stopped()));
        let running = Runner { scope, world: &world, script, clients: &clients, clock };
        let done = running.execute(&steps, &mut history);
        clients.stop();
        observed.stop();
        done
    });
    done?;
    clients.into_history(&mut history);
    observed.into_history(&mut history);
    history.run_errors.extend(history.missing_observations());
    collect(&world, &mut history);
    Ok(history)
}

struct Runner<'scope, 'env> {
    scope: &'scope Scope<'scope, 'env>,
    world: &'env World,
    script: &'env Script,
    clients: &'env ClientLog,
    clock: Instant,
}

/// A scheduled action of the script.
enum ScriptAction {
    Begin(Step),
    End(usize),
}

impl<'scope> Runner<'scope, '_> {
    fn now_ms(&self) -> u64 {
        u64::try_from(self.clock.elapsed().as_millis()).unwrap_or(u64::MAX)
    }

    fn execute(&self, steps: &[Step], history: &mut History) -> anyhow::Result<()> {
        let Runner { scope, world, script, clients, clock } = *self;
        let mut workload = Workload::start(scope, world, script, clock)?;
        let from = Instant::now();
        history.from_ms = self.now_ms();
        history.memory_before_kb = (0..3).map(|index| memory_kb(world, index)).collect();
        workload.start_background_load(scope, world, script, clients, clock);
        self.faults(steps, from, &mut workload, history);
        std::thread::sleep((from + script.duration()).saturating_duration_since(Instant::now()));
        history.until_ms = self.now_ms();
        clients.stop();
        let outcome = workload.join();
        history.phones = outcome.phones;
        history.run_errors.extend(outcome.run_errors);
        if let Err(error) = world.await_healthy(HEALTHY_TIMEOUT) {
            history.run_errors.push(format!("{error:#}"));
        }
        await_idle(world);
        if script.has_recordings() {
            std::thread::sleep(RECORDING_WAIT);
        }
        Ok(())
    }

    /// Injects and undoes each fault on schedule.
    fn faults(&self, steps: &[Step], from: Instant, workload: &mut Workload<'scope>, history: &mut History) {
        let mut schedule: Vec<(f64, ScriptAction)> =
            steps.iter().map(|step| (step.at_s, ScriptAction::Begin(step.clone()))).collect();
        let mut undos: Vec<Undo> = Vec::new();
        while !schedule.is_empty() {
            schedule.sort_by(|(a, _), (b, _)| a.total_cmp(b));
            let (at_s, act) = schedule.remove(0);
            let at = from + Duration::from_secs_f64(at_s);
            std::thread::sleep(at.saturating_duration_since(Instant::now()));
            match act {
                ScriptAction::Begin(step) => match faults::inject(self.world, &step, self.now_ms()) {
                    Ok(active) => {
                        self.flood(&step, workload, &active.record.nodes);
                        schedule.push((step.at_s + step.for_s, ScriptAction::End(undos.len())));
                        undos.push(active.undo);
                        history.faults.push(active.record);
                    }
                    Err(error) => history.run_errors.push(format!("{:?}: {error:#}", step.fault)),
                },
                ScriptAction::End(index) => {
                    let undone =
                        undos.get(index).map(|undo| faults::undo(self.world, undo, || self.now_ms()));
                    let now = self.now_ms();
                    if let Some(fault) = history.faults.get_mut(index) {
                        fault.until_ms = now;
                        match undone.transpose() {
                            Ok(recovery) => history.recoveries.extend(recovery.flatten()),
                            Err(error) => {
                                history.run_errors.push(format!("undoing {}: {error:#}", fault.label))
                            }
                        }
                    }
                }
            }
        }
    }

    fn flood(&self, step: &Step, workload: &mut Workload<'scope>, nodes: &[usize]) {
        if step.fault == Fault::Strangers {
            let to = self.world.sip(nodes.first().copied().unwrap_or(0));
            let (host, rate) = (
                self.world.network_mode().phones(workload::UNAUTHENTICATED_HOST),
                step.per_second.unwrap_or(1.0),
            );
            let wait = Duration::from_secs_f64(step.for_s);
            self.scope.spawn(move || workload::unauthenticated_flood(host, to, rate, wait));
        }
        if step.fault == Fault::Overload {
            let node = nodes.first().copied().unwrap_or(0);
            let size = (node, step.per_second.unwrap_or(1.0), Duration::from_secs_f64(step.for_s));
            workload.add(workload::flood(self.scope, self.world, size, self.clock));
        }
    }
}

fn memory_kb(world: &World, index: usize) -> u64 {
    world.worker(index).map_or(0, |pid| measure::usage(&[pid]).rss_kb)
}

/// Waits until no node has a call or an allocated RTP port.
fn await_idle(world: &World) {
    let deadline = Instant::now() + IDLE_TIMEOUT;
    while Instant::now() < deadline {
        let calls =
            (0..3).all(|index| world.api(index).items("/v1/calls").is_some_and(|calls| calls.is_empty()));
        let is_idle =
            |index| nothing_left::leaks_in_metrics(&metrics(world, index), world.rtp_pairs()).is_empty();
        if calls && (0..world.layout().full_nodes()).all(is_idle) {
            return;
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

fn collect(world: &World, history: &mut History) {
    for index in 0..3 {
        let final_state = final_state(world, index, &mut history.run_errors);
        history.final_states.push(final_state);
    }
    history.hash = Some(match world.cli(0, &["cluster", "hash", "-o", "json"]) {
        Ok(output) => {
            let json: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
            let position = json.get("position").cloned().unwrap_or_default();
            Ok(format!("the same on all nodes at log position {position}"))
        }
        Err(error) => Err(format!("{error:#}")),
    });
}

/// Reads a node's final state. A list that cannot be fetched is a run error, because an empty list could pass a check.
fn final_state(world: &World, index: usize, run_errors: &mut Vec<String>) -> FinalNodeState {
    let (api, name) = (world.api(index), world.name(index));
    let mut items = |path: &str| {
        let items = api.items(path);
        if items.is_none() {
            run_errors.push(format!("{name} did not return all of {path} at the end"));
        }
        items.unwrap_or_default()
    };
    FinalNodeState {
        registrations: items("/v1/registrations"),
        tokens: texts(&items("/v1/tokens"), "id"),
        audit: texts(&items("/v1/audit"), "action"),
        cdrs: TENANTS
            .into_iter()
            .flat_map(|tenant| items(&format!("/v1/tenants/{}/cdrs", tenant.name)))
            .collect(),
        recordings: TENANTS
            .into_iter()
            .flat_map(|tenant| {
                let mut own = items(&format!("/v1/tenants/{}/recordings", tenant.name));
                own.iter_mut().for_each(|one| one["tenant"] = tenant.name.into());
                own
            })
            .collect(),
        ledger: items(&format!("/v1/tenants/{}/ledger", SHOP.name)),
        account: api.value(&format!("/v1/tenants/{}/account", SHOP.name)).unwrap_or_default(),
        calls: items("/v1/calls"),
        metrics: metrics(world, index),
        memory_kb: memory_kb(world, index),
        is_witness: world.layout().is_witness(index),
        name,
    }
}

fn texts(items: &[Value], key: &str) -> Vec<String> {
    items.iter().filter_map(|one| Some(one.get(key)?.as_str()?.to_owned())).collect()
}

/// A node's metrics. Empty if the request fails.
fn metrics(world: &World, index: usize) -> BTreeMap<String, f64> {
    let Ok((200, page)) = world.api(index).get("/metrics", Duration::from_secs(2)) else {
        return BTreeMap::new();
    };
    let sample = |line: &str| {
        let (name, value) = line.rsplit_once(' ')?;
        Some((name.to_owned(), value.parse().ok()?))
    };
    page.lines().filter(|line| !line.starts_with('#')).filter_map(sample).collect()
}

/// Deletes the data directories of a run that passed, and keeps the logs.
pub(crate) fn remove_data(dir: &Path) {
    for node in ["n1", "n2", "n3", "copy"] {
        for folder in ["data", "kept"] {
            let _ = std::fs::remove_dir_all(dir.join(node).join(folder));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::fixture;

    #[test]
    fn a_run_with_only_inconclusive_invariants_is_an_error() {
        let text = "workload: {for_s: 5}\nsteps: []\ninvariants: [audio-gap, one-cdr, nothing-left]\n";
        let script = Script::parse("x", text, 1).unwrap();
        let mut quiet = fixture::history();
        quiet.phones.clear();
        quiet.final_states.iter_mut().for_each(|node| node.cdrs.clear());
        check_invariants(&script, &mut quiet);
        assert_eq!(quiet.run_errors, ["nothing was checked"]);
        let mut whole = fixture::history();
        check_invariants(&script, &mut whole);
        assert_eq!(whole.run_errors, [""; 0]);
    }
}
