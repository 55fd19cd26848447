//! Hooks for what nodes do besides renewing their leases.

use tandem_state::{Applied, Batch, Command, NodeId, State};

use super::World;

/// The workload of all nodes.
pub(crate) trait Work: Sized {
    /// The workload's own events.
    type Event;
    /// The length of the fault-free period, within which the cluster must recover.
    const SETTLE_MS: u64;

    /// Commands for the first log entry.
    fn genesis(&self) -> Vec<Command>;
    /// Called when the simulation starts.
    fn begin(world: &mut World<Self>);
    /// Handles one of the workload's events.
    fn dispatch(world: &mut World<Self>, event: Self::Event) -> Result<(), String>;
    /// Lets a mutant alter an entry before a replica applies it.
    fn mutate_entry(&self, _: &State, entry: &Batch) -> Batch {
        entry.clone()
    }
    /// Called after a replica applied an entry.
    fn applied(world: &mut World<Self>, id: NodeId, entry: &Batch, applied: &Applied) -> Result<(), String>;
    /// Called when a node's process starts. The process keeps only its replica.
    fn started(world: &mut World<Self>, id: NodeId);
    /// Called when a node's process dies.
    fn died(world: &mut World<Self>, id: NodeId);
    /// May inject a workload-specific fault. If it returns `false`, the simulator injects one of its own.
    fn fault(world: &mut World<Self>) -> bool;
    /// Checks the final state after the fault-free period.
    fn check_settled(world: &World<Self>) -> Result<(), String>;
}

/// The empty workload.
pub(crate) struct Idle;

impl Work for Idle {
    type Event = ();
    const SETTLE_MS: u64 = 12_000;

    fn genesis(&self) -> Vec<Command> {
        Vec::new()
    }

    fn begin(_: &mut World<Self>) {}

    fn dispatch(_: &mut World<Self>, (): ()) -> Result<(), String> {
        Ok(())
    }

    fn applied(_: &mut World<Self>, _: NodeId, _: &Batch, _: &Applied) -> Result<(), String> {
        Ok(())
    }

    fn started(_: &mut World<Self>, _: NodeId) {}

    fn died(_: &mut World<Self>, _: NodeId) {}

    fn fault(_: &mut World<Self>) -> bool {
        false
    }

    fn check_settled(_: &World<Self>) -> Result<(), String> {
        Ok(())
    }
}
