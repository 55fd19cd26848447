//! One run: forms a cluster, runs clients under faults, undoes the faults, and checks the invariants.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use crate::checks::{CheckResult, leases, linearizability, once, recovery, replicas};
use crate::clients::{Clients, genesis, propose, read};
use crate::faults::{Count, Faults};
use crate::record::Recorder;
use crate::world::World;

/// A planted bug.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mutant {
    None,
    /// Disks ignore syncs, so log entries and votes are acknowledged before they are durable.
    AcknowledgedBeforeSync,
    /// A linearizable read uses the local state without asking the leader.
    ReadWithoutQuorum,
    /// One node's clock is much slower than the others, so it considers its lease valid for too long.
    LeaseCountedTooLong,
}

/// The parameters of a run, apart from its seed.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Options {
    /// How long faults are injected, in simulated time.
    pub(crate) length: Duration,
    pub(crate) mutant: Mutant,
}

impl Default for Options {
    fn default() -> Options {
        Options { length: Duration::from_secs(12), mutant: Mutant::None }
    }
}

/// Statistics of a run that passed.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Report {
    pub(crate) operations: usize,
    pub(crate) unanswered: usize,
    pub(crate) calls: usize,
    pub(crate) applied: u64,
    pub(crate) faults: Count,
    /// The recovery time after the last fault was undone, in simulated milliseconds.
    pub(crate) recovered_ms: u64,
}

/// A failed run.
#[derive(Debug)]
pub(crate) struct Failure {
    pub(crate) seed: u64,
    /// The name of the failed check.
    pub(crate) check: &'static str,
    pub(crate) what: String,
}

impl std::fmt::Display for Failure {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Failure { seed, check, what } = self;
        write!(f, "seed {seed}: check {check} failed: {what}\n  run it alone: make sim SEED={seed}")
    }
}

pub(crate) fn run(seed: u64, options: Options) -> Result<Report, Failure> {
    let of = |check| move |what| Failure { seed, check, what };
    let mut world = World::formed(seed, 3).map_err(of("recovery"))?;
    let record = Recorder::new(&world.network);
    let stop = Arc::new(AtomicBool::new(false));
    let reads_own_view = options.mutant == Mutant::ReadWithoutQuorum;
    let node = world.node(0).expect("n1 is not running");
    let made = world.run_on(0, async move { propose(&node, genesis()).await });
    assert!(matches!(made, Some(Ok(_))), "{made:?}");
    world.start_clients(&Clients { record: record.clone(), stop: Arc::clone(&stop), reads_own_view });

    let faults = with_faults(seed, options, &mut world)?;
    let faults_ended_us = world.network.now_us();
    let recovered = recovery::recovers(&mut world, leases::check_no_split_brain);
    // The world has stopped at the failure, so an overlap of leases is still there, and gets its own name.
    leases::check_no_split_brain(&world).map_err(of("leases"))?;
    recovered.map_err(of("recovery"))?;
    let recovered_ms = (world.network.now_us() - faults_ended_us) / 1_000;
    stop.store(true, Ordering::Relaxed);
    // Let the clients' last proposals finish.
    world.advance(Duration::from_secs(2));

    world.no_node_failed().map_err(of("recovery"))?;
    let node = world.node(0).expect("n1 is not running");
    let view = world.run_on(0, async move { read(&node).await });
    let view = view.ok_or_else(|| of("recovery")("a read failed after recovery".into()))?;
    record.read_all(&view);
    let (operations, unanswered) = linearizability::histories(&record).map_err(of("linear"))?;
    replicas::same_state(&mut world).map_err(of("replicas"))?;
    let archived = replicas::same_archive(&mut world).map_err(of("replicas"))?;
    let state = world.node(0).expect("n1 is not running").view();
    once::applied_once(&record, &archived, &state).map_err(of("once"))?;
    let (calls, applied) = (record.recorded().created.len(), state.position);
    Ok(Report { operations, unanswered, calls, applied, faults, recovered_ms })
}

fn with_faults(seed: u64, options: Options, world: &mut World) -> Result<Count, Failure> {
    let mut faults = Faults::begin(seed, world);
    plant_bug(options.mutant, world);
    for at_ms in 0..options.length.as_millis() as u64 {
        faults.run_until(at_ms, world);
        world.tick();
        let held: CheckResult = leases::check_no_split_brain(world);
        held.map_err(|what| Failure { seed, check: "leases", what })?;
        world.no_node_failed().map_err(|what| Failure { seed, check: "recovery", what })?;
    }
    faults.end(world);
    Ok(faults.count)
}

fn plant_bug(mutant: Mutant, world: &World) {
    for machine in &world.machines {
        match mutant {
            Mutant::None | Mutant::ReadWithoutQuorum => {}
            Mutant::AcknowledgedBeforeSync => machine.host.faults().ignore_syncs(true),
            Mutant::LeaseCountedTooLong => {
                let slow = if machine.id.0 == 1 { -500_000 } else { 0 };
                machine.host.set_clocks(|clocks| clocks.drift_ppm = slow);
            }
        }
    }
}
