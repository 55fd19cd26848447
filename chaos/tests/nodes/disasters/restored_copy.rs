//! A backup is restored while some nodes of its cluster run.

use std::time::Duration;

use tandem_cluster::{MissingFiles, Reach, RestoreOptions};
use tandem_state::alerts::AlertKind;

use super::{MEETING, Writes, critical_alerts, seeds, set_link};
use crate::world::World;

const PASSPHRASE: &str = "open sesame, please";

#[test]
fn a_copy_that_meets_its_original_holds_back_or_alerts() {
    seeds().for_each(run);
}

fn run(seed: u64) {
    let (mut world, mut writes) = (World::formed(seed, 3).unwrap(), Writes::default());
    writes.run(&mut world, Duration::from_secs(1));
    let copy = restore(&mut world);
    let reach = |world: &World| world.node(copy).expect("the copy runs").reach();
    let is_alerted = |world: &mut World| {
        critical_alerts(world, copy).iter().any(|alert| alert.kind == AlertKind::RestoredCopy)
    };
    // The copy reaches this many of the three old nodes when it starts.
    let reached = (seed % 4) as usize;
    (reached..3).for_each(|at| set_link(&world, (copy, at), true));
    world.restart(copy);
    for _ in 0..40 {
        world.advance(Duration::from_millis(100));
        let acts = world.node(copy).is_some_and(|node| node.reach() == Reach::Everything);
        assert!(reached < 2 || !acts, "seed {seed}: the copy acts beside its original");
    }
    let expected = if reached < 2 { Reach::Everything } else { Reach::Urgent };
    assert_eq!(reach(&world), expected, "seed {seed}");

    (0..3).for_each(|at| set_link(&world, (copy, at), false));
    world.advance(MEETING);
    assert!(is_alerted(&mut world), "seed {seed}: the two have met, and the copy has no alert");
    assert!(world.all_hold_leases(), "seed {seed}: {}", world.describe());

    // Neither a restart nor the original's silence ends a hold.
    (0..=copy).for_each(|at| writes.kill(&mut world, at));
    world.restart(copy);
    world.advance(Duration::from_secs(4));
    assert_eq!((reach(&world), is_alerted(&mut world)), (expected, expected == Reach::Urgent), "seed {seed}");
}

/// Returns the index of a new machine, which has a backup of n1 in its data directory.
fn restore(world: &mut World) -> usize {
    let (node, mut backup) = (world.node(0).expect("n1 runs"), Vec::new());
    world.machines[0].allow_stalls();
    let write = move || node.backup(PASSPHRASE, MissingFiles::Fail, &mut backup).map(|_| backup);
    let backup = world.run_on(0, async move { tokio::task::spawn_blocking(write).await }).unwrap().unwrap();
    let copy = world.add_machine();
    let machine = &world.machines[copy];
    let (directory, _entered) = ((&machine.data().to_owned()).into(), machine.host.enter());
    let restored = tandem_cluster::restore(
        &directory,
        &backup[..],
        &|_| unreachable!(),
        PASSPHRASE,
        RestoreOptions::default(),
    );
    tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap().block_on(restored).unwrap();
    copy
}
