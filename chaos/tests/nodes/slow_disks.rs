//! Elections where a flush takes as long as the election timeout, or longer.

use std::time::Duration;

use crate::clients::{genesis, propose};
use crate::world::World;

/// Slows the disks to these flush times, in the order leader, follower, follower. Kills the leader, or cuts it off.
/// Returns the simulated time until another node has committed an entry.
fn failover(seed: u64, lease: Duration, flushes_ms: [u64; 3], is_killed: bool) -> Duration {
    let mut world = World::formed_with(seed, 3, lease).unwrap();
    let leader = world.leader().unwrap();
    for (nth, flush_ms) in flushes_ms.into_iter().enumerate() {
        world.machines[(leader + nth) % 3].host.faults().slow_sync(Duration::from_millis(flush_ms));
    }
    world.advance(Duration::from_secs(3));
    let leader = world.leader().expect("slow disks alone must not depose the leader");
    let others = [(leader + 1) % 3, (leader + 2) % 3];
    if is_killed {
        world.machines[leader].kill();
    }
    for other in others.into_iter().filter(|_| !is_killed) {
        world.cut((leader, other), true);
        world.cut((other, leader), true);
    }
    let (began_us, node) = (world.network.now_us(), world.node(others[0]).unwrap());
    let commit =
        world.machines[others[0]].spawn(async move { while propose(&node, genesis()).await.is_none() {} });
    while !commit.is_finished() {
        world.tick();
        assert!(
            world.network.now_us() - began_us < 30_000_000,
            "seed {seed}: no commit: {}",
            world.describe()
        );
    }
    Duration::from_micros(world.network.now_us() - began_us)
}

#[test]
fn a_leader_is_elected_within_ten_seconds_with_flushes_of_300_ms() {
    for (seed, flushes_ms) in (1..).zip([[300, 300, 300], [0, 0, 300], [0, 300, 0], [300, 300, 300]]) {
        for is_killed in [true, false] {
            let took = failover(seed, Duration::from_millis(1_800), flushes_ms, is_killed);
            println!("flushes of {flushes_ms:?} ms, killed {is_killed}: next commit after {took:?}");
            assert!(took < Duration::from_secs(10), "seed {seed}: {took:?}");
        }
    }
}

#[test]
fn with_a_longer_lease_a_leader_is_elected_with_flushes_of_a_second() {
    for is_killed in [true, false] {
        let took = failover(1, Duration::from_secs(15), [1_000; 3], is_killed);
        println!("flushes of 1 s, killed {is_killed}: next commit after {took:?}");
        assert!(took < Duration::from_secs(15), "{took:?}");
    }
}
