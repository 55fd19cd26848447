//! A quorum is forced, and the old majority returns. Its nodes are started again after each exit.

use std::time::Duration;

use super::{MEETING, Writes, critical_alerts, seeds, set_link};
use crate::world::World;

#[test]
fn an_old_majority_that_has_met_the_survivor_stays_out_and_its_writes_are_named() {
    seeds().for_each(run);
}

fn run(seed: u64) {
    let count = if seed.is_multiple_of(2) { 5 } else { 3 };
    let (mut world, mut writes) = (World::formed(seed, count as u8).unwrap(), Writes::default());
    let survivor = world.random.between(0, count as u64 - 1) as usize;
    let lost: Vec<usize> = (0..count).filter(|at| *at != survivor).collect();
    let span =
        |world: &mut World, most_s: u64| Duration::from_millis(world.random.between(0, most_s * 1_000));
    let link = |world: &World, nodes: &[usize], is_cut| {
        nodes.iter().for_each(|at| set_link(world, (survivor, *at), is_cut));
    };
    writes.run(&mut world, Duration::from_secs(1));
    link(&world, &lost, true);
    let lag = span(&mut world, 3);
    writes.run(&mut world, lag);
    (0..count).for_each(|at| writes.kill(&mut world, at));
    force(&mut world, survivor, &lost);
    world.restart(survivor);

    let mut supervise = |world: &mut World, span: Duration| {
        for _ in 0..span.as_secs().div_ceil(2) {
            lost.iter().for_each(|at| world.restart(*at));
            writes.run(world, Duration::from_secs(2));
        }
    };
    let apart = span(&mut world, 6) + Duration::from_secs(4);
    supervise(&mut world, apart);
    // The link may return for only some of the nodes.
    let linked = world.random.between(1, lost.len() as u64) as usize;
    link(&world, &lost[..linked], false);
    supervise(&mut world, MEETING);
    let met_us = world.network.now_us();
    link(&world, &lost, true);
    supervise(&mut world, Duration::from_secs(8));

    let late = writes.acknowledged.iter().find(|write| write.at != survivor && write.began_us >= met_us);
    assert!(late.is_none(), "seed {seed}: both sides acknowledge writes after they have met: {late:?}");
    let is_serving = writes.acknowledged.iter().any(|write| write.at == survivor && write.began_us >= met_us);
    assert!(is_serving, "seed {seed}: the survivor has stopped: {}", world.describe());

    // The survivor's restart forgets nothing.
    writes.kill(&mut world, survivor);
    world.restart(survivor);
    writes.run(&mut world, Duration::from_secs(4));
    let missing = writes.missing_at(&world, survivor);
    assert!(!missing.is_empty(), "seed {seed}: the old majority has never served");
    let alerts = critical_alerts(&mut world, survivor);
    let is_named = |at: &usize| alerts.iter().any(|alert| alert.subject == format!("n{}", at + 1));
    assert!(lost.iter().any(is_named), "seed {seed}: {missing:?} are missing, and the alerts are {alerts:?}");
}

fn force(world: &mut World, survivor: usize, lost: &[usize]) {
    let names: Vec<String> = lost.iter().map(|at| format!("n{}", at + 1)).collect();
    let data = world.machines[survivor].data().to_owned();
    world
        .run_on(survivor, async move {
            tandem_cluster::force_quorum(&data, &names, tandem_cluster::MissingHistory::Refuse).await
        })
        .unwrap();
    world.machines[survivor].kill();
}
