//! Replays generated call scenarios on real nodes, with real SIP and RTP.
//!
//! `REPLAY=n tests/run e2e replay::scenario_01` replays the seed `n` instead, or the transcript in the file `n`.
#![allow(clippy::print_stdout, reason = "the scenario and its late observations")]

mod api;
mod cluster;
mod history;
mod phones;
mod rtp;
mod seeds;
mod tones;

use tandem_chaos::calls::replay;
use tandem_chaos::calls::scenario::Scenario;

use self::cluster::Cluster;

fn replay_nth(nth: usize) {
    match std::env::var("REPLAY") {
        Ok(name) if nth == 1 => check(&name, &scenario_named(&name)),
        _ => {
            let seed = seeds::chosen()[nth - 1];
            check(&seed.to_string(), &seeds::scenario_of(seed));
        }
    }
}

fn scenario_named(name: &str) -> Scenario {
    match name.parse() {
        Ok(seed) => seeds::scenario_of(seed),
        Err(_) => std::fs::read_to_string(name).expect("a file").parse().expect("a transcript"),
    }
}

/// A recording can be read only when it has ended. So the model sees the run twice: live without the recordings, and
/// then again with the voices that their files have.
fn check(name: &str, scenario: &Scenario) {
    println!("REPLAY={name}\n{scenario}");
    let mut cluster = Cluster::start(&scenario.setup);
    let result = replay(&mut cluster, scenario).and_then(|passed| {
        println!("the run took these steps:");
        passed.scenario.steps.iter().for_each(|step| println!("{step}"));
        let mut playback = cluster.playback();
        let steps = playback.steps();
        replay(&mut playback, &Scenario { setup: scenario.setup.clone(), steps })
    });
    if let Err(failure) = result {
        let dir = cluster.dir().display();
        panic!(
            "REPLAY={name} fails:\n{failure}\nthe nodes' logs, devices.log and the recordings are in {dir}"
        );
    }
}

macro_rules! scenarios {
    ($($name:ident $nth:literal)*) => {
        const SCENARIOS: usize = [$($nth),*].len();
        $(
            #[test]
            fn $name() {
                replay_nth($nth);
            }
        )*
    };
}

scenarios! {
    scenario_01 1 scenario_02 2 scenario_03 3 scenario_04 4 scenario_05 5 scenario_06 6
    scenario_07 7 scenario_08 8 scenario_09 9 scenario_10 10 scenario_11 11 scenario_12 12
    scenario_13 13 scenario_14 14 scenario_15 15 scenario_16 16 scenario_17 17 scenario_18 18
    scenario_19 19 scenario_20 20 scenario_21 21 scenario_22 22 scenario_23 23 scenario_24 24
    scenario_25 25 scenario_26 26 scenario_27 27 scenario_28 28 scenario_29 29 scenario_30 30
}
