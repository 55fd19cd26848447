//! Elections on links with 80 ms of one-way delay, where opening a connection takes longer than the election timeout.

use std::time::Duration;

use crate::clients::{genesis, propose};
use crate::world::World;

/// The highest Raft term that this node can see.
fn term(world: &mut World, at: usize) -> u64 {
    let node = world.node(at).unwrap();
    let status = world.run_on(at, async move { node.status().await });
    status.nodes.iter().map(|member| member.term).max().unwrap()
}

/// Kills the leader, or cuts it off. Returns the number of terms, and the simulated times until each survivor
/// has committed.
///
/// Both survivors propose, because the seed does not decide the winner, and the loser's proposal has further to go.
fn failover(seed: u64, is_killed: bool) -> (u64, [Duration; 2]) {
    let mut world = World::formed_with(seed, 3, Duration::from_millis(1_800)).unwrap();
    world.network.set_delay_us(80_000, 82_000);
    for pair in [(0, 1), (0, 2), (1, 2)] {
        world.network.reset(world.machines[pair.0].id, world.machines[pair.1].id);
    }
    // A new cluster compares its hashes in its first seconds, at a time that the seed does not decide. A failure
    // during that exchange costs two more round trips.
    world.advance(Duration::from_secs(20));
    let leader = world.leader().unwrap();
    let others = [(leader + 1) % 3, (leader + 2) % 3];
    let (first_term, began_us) = (term(&mut world, others[0]), world.network.now_us());
    if is_killed {
        world.machines[leader].kill();
    }
    for other in others.into_iter().filter(|_| !is_killed) {
        world.cut((leader, other), true);
        world.cut((other, leader), true);
    }
    let commits = others.map(|at| {
        let node = world.node(at).unwrap();
        world.machines[at].spawn(async move { while propose(&node, genesis()).await.is_none() {} })
    });
    let mut took = Vec::new();
    while took.len() < commits.len() {
        world.tick();
        assert!(world.network.now_us() - began_us < 30_000_000, "seed {seed}: {}", world.describe());
        let finished = commits.iter().filter(|commit| commit.is_finished()).count();
        took.resize(finished, Duration::from_micros(world.network.now_us() - began_us));
    }
    (term(&mut world, others[0]) - first_term, [took[0], took[1]])
}

/// The limits are those of the winner's commit. They leave no room for a second round of pre-votes, which raises no
/// term.
#[test]
fn a_leader_is_replaced_in_one_round() {
    for (is_killed, limit_ms) in [(true, 1_250), (false, 2_000)] {
        for seed in 1..=4 {
            let (terms, took) = failover(seed, is_killed);
            println!("seed {seed}, killed {is_killed}: next commit after {took:?}");
            assert!(
                terms == 1 && took[0] < Duration::from_millis(limit_ms),
                "seed {seed}: {terms} terms, {took:?}"
            );
        }
    }
}
