//! While a node considers its lease valid, no other node has applied the end of that lease.

use super::CheckResult;
use crate::world::World;

pub(crate) fn check_no_split_brain(world: &World) -> CheckResult {
    for machine in &world.machines {
        let _entered = machine.host.enter();
        let Some(node) = machine.cluster() else { continue };
        let lease = node.lease();
        let (Some(epoch), left) = (lease.epoch(), lease.remaining()) else { continue };
        if left.is_zero() {
            continue;
        }
        let others = world.machines.iter().filter(|other| other.id != machine.id);
        for other in others {
            let known = other.cluster().map(|other| other.view());
            let known_epoch =
                known.and_then(|view| view.nodes.records().get(&node.node_id()).map(|record| record.epoch));
            if known_epoch.is_some_and(|known_epoch| known_epoch > epoch) {
                let (us, machine, other) = (world.network.now_us(), machine.id.0, other.id.0);
                return Err(format!(
                    "at {us} us n{machine} holds lease epoch {epoch} for {left:?} more, but n{other} has ended it"
                ));
            }
        }
    }
    Ok(())
}
