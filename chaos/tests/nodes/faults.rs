//! Injects and undoes faults on a schedule generated from the seed.

use std::time::Duration;

use tandem_chaos::scheduler::Scheduler;
use tandem_chaos::world::Random;

use crate::world::World;

/// The fault schedule of a run.
pub(crate) struct Faults {
    scheduler: Scheduler<FaultEvent>,
    random: Random,
    pub(crate) count: Count,
}

/// The number of faults of each kind.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Count {
    pub(crate) kills: usize,
    pub(crate) power_cuts: usize,
    pub(crate) stops: usize,
    pub(crate) partitions: usize,
    pub(crate) resets: usize,
    pub(crate) slow: usize,
    pub(crate) failed_syncs: usize,
    pub(crate) clocks: usize,
}

impl Count {
    pub(crate) fn add(&mut self, other: Count) {
        self.kills += other.kills;
        self.power_cuts += other.power_cuts;
        self.stops += other.stops;
        self.partitions += other.partitions;
        self.resets += other.resets;
        self.slow += other.slow;
        self.failed_syncs += other.failed_syncs;
        self.clocks += other.clocks;
    }
}

enum FaultEvent {
    Inject,
    Restart(usize),
    Resume(usize),
    Heal(Vec<(usize, usize)>),
    ResetDelay,
    ResetSync(usize),
}

const NODES: usize = 3;
/// The range of network delays without a fault.
const DELAY_US: (u64, u64) = (500, 3_000);
const SYNC: Duration = Duration::from_millis(1);
/// Clock drift within the bound that leases allow: 1% between any two clocks.
const DRIFT_PPM: u64 = 4_900;

impl Faults {
    pub(crate) fn begin(seed: u64, world: &mut World) -> Faults {
        let mut faults =
            Faults { scheduler: Scheduler::new(), random: Random::new(seed), count: Count::default() };
        for machine in &world.machines {
            let drift = faults.random.between(0, 2 * DRIFT_PPM) as i64 - DRIFT_PPM as i64;
            machine.host.set_clocks(|clocks| clocks.drift_ppm = drift);
            machine.host.faults().slow_sync(SYNC);
        }
        world.network.set_delay_us(DELAY_US.0, DELAY_US.1);
        faults.scheduler.schedule(200, FaultEvent::Inject);
        faults
    }

    /// Runs the events that are due by `at_ms` after the start.
    pub(crate) fn run_until(&mut self, at_ms: u64, world: &mut World) {
        while let Some(event) = self.scheduler.next(at_ms) {
            match event {
                FaultEvent::Inject => {
                    self.inject(world);
                    let pause = self.random.between(100, 1_800);
                    self.scheduler.schedule(pause, FaultEvent::Inject);
                }
                other => self.undo(other, world),
            }
        }
    }

    /// Undoes all faults.
    pub(crate) fn end(&mut self, world: &mut World) {
        for from in 0..NODES {
            self.undo(FaultEvent::Heal((0..NODES).map(|to| (from, to)).collect()), world);
            self.undo(FaultEvent::Resume(from), world);
            self.undo(FaultEvent::ResetSync(from), world);
            self.undo(FaultEvent::Restart(from), world);
            world.machines[from].host.set_clocks(|clocks| clocks.wall_ahead_ms = 0);
        }
        self.undo(FaultEvent::ResetDelay, world);
    }

    fn undo(&mut self, event: FaultEvent, world: &mut World) {
        match event {
            FaultEvent::Inject => {}
            FaultEvent::Restart(at) => world.restart(at),
            FaultEvent::Resume(at) => world.machines[at].stop(false),
            FaultEvent::Heal(links) => links.into_iter().for_each(|link| world.cut(link, false)),
            FaultEvent::ResetDelay => world.network.set_delay_us(DELAY_US.0, DELAY_US.1),
            FaultEvent::ResetSync(at) => {
                world.machines[at].host.faults().slow_sync(SYNC);
            }
        }
    }

    fn inject(&mut self, world: &mut World) {
        let at = self.victim(world);
        match self.random.between(0, 99) {
            0..=14 => self.kill(at, world),
            15..=39 => self.cut_power(at, world),
            40..=42 => (0..NODES).for_each(|at| self.cut_power(at, world)),
            43..=56 => self.stop(at, world),
            57..=76 => self.partition(at, world),
            77..=84 => self.reset(at, world),
            85..=91 => self.slow(at, world),
            92..=95 => self.fail_syncs(at, world),
            _ => self.set_clock(at, world),
        }
    }

    /// A random node, biased towards the leader.
    fn victim(&mut self, world: &World) -> usize {
        let any = self.random.between(0, NODES as u64 - 1) as usize;
        let leader = self.random.chance(400).then(|| world.leader()).flatten();
        leader.unwrap_or(any)
    }

    fn down_for(&mut self) -> u64 {
        if self.random.chance(300) {
            self.random.between(1_500, 5_000)
        } else {
            self.random.between(1, 1_200)
        }
    }

    fn kill(&mut self, at: usize, world: &mut World) {
        self.count.kills += 1;
        world.machines[at].kill();
        let down = self.down_for();
        self.scheduler.schedule(down, FaultEvent::Restart(at));
    }

    fn cut_power(&mut self, at: usize, world: &mut World) {
        self.count.power_cuts += 1;
        let torn = if self.random.chance(500) { self.random.between(0, 2_000) } else { 0 };
        world.machines[at].cut_power(torn);
        let down = self.down_for();
        self.scheduler.schedule(down, FaultEvent::Restart(at));
    }

    fn stop(&mut self, at: usize, world: &mut World) {
        self.count.stops += 1;
        world.machines[at].stop(true);
        let pause = self.down_for();
        self.scheduler.schedule(pause, FaultEvent::Resume(at));
    }

    /// Blocks one or all of a machine's links, in one or both directions.
    fn partition(&mut self, at: usize, world: &mut World) {
        self.count.partitions += 1;
        let all = self.random.chance(500);
        let others = (1..NODES).map(|step| (at + step) % NODES).take(if all { NODES } else { 1 });
        let kind = self.random.between(0, 3);
        let links = others.flat_map(|other| match kind {
            0 => vec![(at, other)],
            1 => vec![(other, at)],
            _ => vec![(at, other), (other, at)],
        });
        let links: Vec<_> = links.collect();
        links.iter().for_each(|link| world.cut(*link, true));
        let outlives_leases = self.random.chance(400);
        let down = if outlives_leases { self.random.between(2_500, 6_000) } else { self.down_for() };
        self.scheduler.schedule(down, FaultEvent::Heal(links));
    }

    fn reset(&mut self, at: usize, world: &World) {
        self.count.resets += 1;
        for other in (0..NODES).filter(|other| *other != at) {
            world.network.reset(world.machines[at].id, world.machines[other].id);
        }
    }

    /// Slows down the network or a disk.
    fn slow(&mut self, at: usize, world: &World) {
        self.count.slow += 1;
        if self.random.chance(500) {
            let high = self.random.between(10_000, 200_000);
            world.network.set_delay_us(high / 10, high);
            self.scheduler.schedule(800, FaultEvent::ResetDelay);
        } else {
            let delay = Duration::from_millis(self.random.between(5, 150));
            world.machines[at].host.faults().slow_sync(delay);
            self.scheduler.schedule(1_500, FaultEvent::ResetSync(at));
        }
    }

    fn fail_syncs(&mut self, at: usize, world: &World) {
        self.count.failed_syncs += 1;
        let syncs = self.random.between(1, 3) as u32;
        world.machines[at].host.faults().fail_syncs(syncs);
    }

    /// Sets a machine's wall clock to a wrong time.
    fn set_clock(&mut self, at: usize, world: &World) {
        self.count.clocks += 1;
        let ahead = self.random.between(0, 20_000) as i64 - 10_000;
        world.machines[at].host.set_clocks(|clocks| clocks.wall_ahead_ms = ahead);
    }
}
