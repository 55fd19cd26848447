//! One file of a stopped node is damaged, and the node is started again.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::{Writes, critical_alerts, seeds};
use crate::world::World;

#[derive(Debug, Clone, Copy)]
enum Damage {
    FlippedBit,
    Truncated,
    Deleted,
}

/// Each seed damages this many files, each in a cluster of its own.
const FILES_PER_SEED: u64 = 3;

#[test]
fn a_damaged_file_costs_no_write_and_no_other_node_and_is_repaired_or_alerted() {
    for seed in seeds() {
        (0..FILES_PER_SEED).for_each(|nth| run(seed, (seed - 1) * FILES_PER_SEED + nth));
    }
}

/// The files take turns, so that a few seeds cover all of them.
fn run(seed: u64, turn: u64) {
    let (mut world, mut writes) = (World::formed(turn + 1, 3).unwrap(), Writes::default());
    writes.run(&mut world, Duration::from_secs(3));
    let victim = world.random.between(0, 2) as usize;
    writes.kill(&mut world, victim);
    let files = files_in(world.machines[victim].data());
    let file = &files[(turn * 7) as usize % files.len()];
    let how = [Damage::FlippedBit, Damage::Truncated, Damage::Deleted][world.random.between(0, 2) as usize];
    let mut bytes = fs::read(file).unwrap();
    let at = world.random.between(0, bytes.len() as u64 - 1) as usize;
    match how {
        Damage::FlippedBit => {
            bytes[at] ^= 1 << world.random.between(0, 7);
            fs::write(file, bytes).unwrap();
        }
        Damage::Truncated => fs::write(file, &bytes[..at]).unwrap(),
        Damage::Deleted => fs::remove_file(file).unwrap(),
    }
    let what = format!("seed {seed}: {} is {how:?} at {at}", file.display());
    world.machines[victim].allow_stalls();
    world.restart(victim);
    writes.run(&mut world, Duration::from_secs(6));
    let since_us = world.network.now_us();
    writes.run(&mut world, Duration::from_secs(2));
    world.advance(Duration::from_secs(1));

    let serves = |at| writes.acknowledged.iter().any(|write| write.at == at && write.began_us >= since_us);
    let others = [(victim + 1) % 3, (victim + 2) % 3];
    assert!(others.into_iter().all(serves), "{what}: another node has stopped: {}", world.describe());
    for at in (0..3).filter(|at| serves(*at)) {
        assert_eq!(writes.missing_at(&world, at), [""; 0], "{what}: n{} lacks writes", at + 1);
    }
    let alerts = critical_alerts(&mut world, others[0]);
    let is_alerted = alerts.iter().any(|alert| alert.subject == format!("n{}", victim + 1));
    assert!(serves(victim) || is_alerted, "{what}: the node is out, and the alerts are {alerts:?}");
    println!("{what}: serves {}, alerted {is_alerted}", serves(victim));
}

/// The files that have any content, in a fixed order.
fn files_in(folder: &Path) -> Vec<PathBuf> {
    let mut paths: Vec<PathBuf> = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    let expand = |path: PathBuf| if path.is_dir() { files_in(&path) } else { vec![path] };
    paths.into_iter().flat_map(expand).filter(|file| file.metadata().unwrap().len() > 0).collect()
}
