//! Generates random faults from a seed. The faults do not overlap, and each can be undone.

use super::{Direction, Fault, Step, Target};
use serde_saphyr::Spanned;

/// A deterministic random number generator.
struct Rng(u64);

impl Rng {
    fn below(&mut self, bound: u64) -> u64 {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) % bound.max(1)
    }

    fn pick<T: Copy>(&mut self, all: &[T]) -> Option<T> {
        let at = self.below(u64::try_from(all.len()).unwrap_or(1));
        all.get(usize::try_from(at).unwrap_or(0)).copied()
    }
}

const KINDS: [Fault; 9] = [
    Fault::KillWorker,
    Fault::KillGuard,
    Fault::Pause,
    Fault::Partition,
    Fault::OneWay,
    Fault::Link,
    Fault::DiskFull,
    Fault::SlowDisk,
    Fault::ClockJump,
];
const TARGETS: [Target; 6] =
    [Target::N1, Target::N2, Target::N3, Target::Leader, Target::Follower, Target::Owner];

/// Replaces each `random` step with generated steps.
pub(super) fn expand_random(steps: &mut Vec<Spanned<Step>>, seed: u64) {
    let mut rng = Rng(seed);
    for step in steps.iter_mut().filter(|step| step.value.fault == Fault::DamagedFile) {
        // The first numbers of neighbouring seeds are alike.
        rng.below(1);
        step.value.draw = rng.below(u64::MAX);
    }
    let is_random = |step: &mut Spanned<Step>| {
        matches!(step.value.fault, Fault::Random | Fault::RandomPartial | Fault::RandomDisaster)
    };
    let random: Vec<Spanned<Step>> = steps.extract_if(.., is_random).collect();
    for step in random {
        let count = step.value.faults.unwrap_or(1);
        let each_s = step.value.for_s / f64::from(count);
        for number in 0..count {
            let at_s = step.value.at_s + each_s * f64::from(number);
            let value = match step.value.fault {
                Fault::Random => random_step(&mut rng, at_s, each_s),
                Fault::RandomDisaster => {
                    disaster_step(&mut rng, seed.wrapping_add(number.into()), at_s, each_s)
                }
                _ => partial_step(&mut rng, seed.wrapping_add(number.into()), at_s, each_s),
            };
            steps.push(Spanned { value, ..step.clone() });
        }
    }
}

/// Generates one fault that lasts a third of its time slot. The node has the rest of the slot to recover.
fn random_step(rng: &mut Rng, at_s: f64, each_s: f64) -> Step {
    let fault = rng.pick(&KINDS).unwrap_or(Fault::KillWorker);
    let node = rng.pick(&TARGETS);
    let direction = rng.pick(&[Direction::In, Direction::Out]);
    // Link delays as within one continent, and sync times of a slow disk.
    let (late_ms, slow_ms) = (10 + rng.below(70), 100 + rng.below(300));
    let delay_ms = u32::try_from(if fault == Fault::SlowDisk { slow_ms } else { late_ms }).ok();
    let loss_percent = u32::try_from(rng.below(5)).ok();
    let by_s = rng.pick(&[-7_200, -60, 60, 7_200]);
    let of = |wanted: &[Fault]| wanted.contains(&fault);
    Step {
        node,
        direction: direction.filter(|_| of(&[Fault::OneWay])),
        delay_ms: delay_ms.filter(|_| of(&[Fault::Link, Fault::SlowDisk])),
        loss_percent: loss_percent.filter(|_| of(&[Fault::Link])),
        by_s: by_s.filter(|_| of(&[Fault::ClockJump])),
        ..Step::new(fault, at_s, each_s / 3.0)
    }
}

/// Generates one partial fault that lasts a third of its time slot. Successive seeds take the kinds in turn.
fn partial_step(rng: &mut Rng, turn: u64, at_s: f64, each_s: f64) -> Step {
    // The first numbers of neighbouring seeds are alike.
    rng.below(1);
    let node = rng.pick(&[Target::N1, Target::N2, Target::N3]);
    let direction = rng.pick(&[None, Some(Direction::In), Some(Direction::Out)]).flatten();
    let at_node = |fault| Step { node, ..Step::new(fault, at_s, each_s / 3.0) };
    let filter = |first, last| Step { direction, ports: Some((first, last)), ..at_node(Fault::Ports) };
    match turn % 11 {
        0 => Step { direction, ..at_node(Fault::PublicLink) },
        1 => filter(5_060, 5_060),
        2 => filter(20_000, 29_999),
        3 => filter(20_000, 24_999),
        4 => Step { delay_ms: u32::try_from(500 + rng.below(2_000)).ok(), ..at_node(Fault::SlowDisk) },
        5 => at_node(Fault::FileLimit),
        6 => at_node(Fault::RestoredDirectory),
        7 => at_node(Fault::HalfCarrier),
        8 => Step { node: None, ..at_node(Fault::HalfCarrier) },
        9 => Step { node: None, ..at_node(Fault::WrongTrunk) },
        _ => Step { node: None, ..at_node(Fault::HungResolver) },
    }
}

/// Generates one disaster that lasts a third of its time slot. The kinds come in turn.
fn disaster_step(rng: &mut Rng, turn: u64, at_s: f64, each_s: f64) -> Step {
    // The first numbers of neighbouring seeds are alike.
    rng.below(1);
    let fault = match turn % 3 {
        0 => Fault::DamagedFile,
        1 => Fault::RestoredCopy,
        _ => Fault::ForcedQuorum,
    };
    Step { node: rng.pick(&TARGETS), draw: rng.below(u64::MAX), ..Step::new(fault, at_s, each_s / 3.0) }
}
