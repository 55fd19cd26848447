//! Disasters that an operator recovers from, and damaged disks. The rules know no cause:
//!
//! - Once two sides have met, only one of them goes on.
//! - Whatever was acknowledged is there, or an alert or the recovery's output names it.

mod damaged_file;
mod forced_quorum;
mod restored_copy;

use std::ops::RangeInclusive;
use std::time::Duration;

use tandem_state::Command;
use tandem_state::alerts::{Alert, AlertSeverity};
use tokio::task::JoinHandle;

use crate::clients::{propose, put_tenant};
use crate::world::World;

/// Two sides have met if they run and are connected for this long.
const MEETING: Duration = Duration::from_secs(12);
const WRITE_INTERVAL: Duration = Duration::from_millis(500);

/// `DISASTER_SEEDS` sets another number of seeds than that of `make test`.
fn seeds() -> RangeInclusive<u64> {
    crate::number("SEED").map_or(1..=crate::number("DISASTER_SEEDS").unwrap_or(2), |seed| seed..=seed)
}

/// Creates tenants at every node that runs, and keeps those that a node has acknowledged.
#[derive(Default)]
struct Writes {
    count: usize,
    pending: Vec<(Write, JoinHandle<bool>)>,
    acknowledged: Vec<Write>,
}

#[derive(Debug, Clone)]
struct Write {
    tenant: String,
    at: usize,
    began_us: u64,
}

impl Writes {
    /// Writes for this long. A node that fails exits.
    fn run(&mut self, world: &mut World, span: Duration) {
        for _ in 0..span.as_millis().div_ceil(WRITE_INTERVAL.as_millis()) {
            for at in 0..world.machines.len() {
                let Some(node) = world.node(at) else { continue };
                self.count += 1;
                let write =
                    Write { tenant: format!("w{}x", self.count), at, began_us: world.network.now_us() };
                let command = Command::Configure { changes: vec![put_tenant(&write.tenant)] };
                let written = async move { matches!(propose(&node, command).await, Some(Ok(_))) };
                self.pending.push((write, world.machines[at].spawn(written)));
            }
            world.advance(WRITE_INTERVAL);
            self.collect(world);
            for at in 0..world.machines.len() {
                if world.machines[at].failure().is_some() {
                    self.kill(world, at);
                }
            }
        }
    }

    fn collect(&mut self, world: &World) {
        for (write, done) in self.pending.extract_if(.., |(_, done)| done.is_finished()) {
            if world.machines[write.at].take(done) {
                self.acknowledged.push(write);
            }
        }
    }

    fn kill(&mut self, world: &mut World, at: usize) {
        self.collect(world);
        self.pending.retain(|(write, _)| write.at != at);
        world.machines[at].kill();
    }

    /// The acknowledged tenants that this node lacks.
    fn missing_at(&self, world: &World, at: usize) -> Vec<String> {
        let view = world.node(at).expect("the node runs").view();
        let names = self.acknowledged.iter().map(|write| write.tenant.clone());
        names.filter(|name| view.tenant_by_name(name).is_none()).collect()
    }
}

fn set_link(world: &World, (one, other): (usize, usize), is_cut: bool) {
    world.cut((one, other), is_cut);
    world.cut((other, one), is_cut);
}

fn critical_alerts(world: &mut World, at: usize) -> Vec<Alert> {
    let node = world.node(at).expect("the node runs");
    let mut alerts = world.run_on(at, async move { node.status().await.alerts });
    alerts.retain(|alert| alert.severity == AlertSeverity::Critical);
    alerts
}
