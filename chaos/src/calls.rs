//! Generates calls in which features meet, and checks them against a model of what users expect.
//!
//! | Module | Job |
//! |---|---|
//! | [`scenario`] | The settings and steps of a scenario, its transcript and its apply file |
//! | [`Generator`] | Makes a scenario from a seed |
//! | `model`, `checks` | The expected behaviour, and its comparison with the actual one |
//! | `owed` | Rules from the caller's side, which need no model |
//! | `witness` | The call history, against what the devices have seen |
//! | [`devices`] | Phones, PBXs and carriers, without I/O |
//! | [`system`] | A scenario's interface to a cluster |
//! | [`Simulation`] | Such a cluster: three nodes with the production `switching` and `state` code |
//!
//! Only the simulation knows Tandem's code, so [`replay`] can run a scenario on real processes too.

mod checks;
#[cfg(test)]
mod cost;
mod coverage;
pub mod devices;
mod generate;
mod model;
#[cfg(test)]
mod owed;
mod run;
pub mod scenario;
mod shell;
mod shrink;
pub mod system;
#[cfg(test)]
mod tests;
mod witness;

pub use checks::Violation;
pub use coverage::{Coverage, features};
pub use generate::Generator;
pub use run::{Failure, Passed, replay};
pub use shell::{Mutant, Simulation};
pub use shrink::shrink;

/// Generates and simulates the scenario of a seed.
pub fn simulate_seed(seed: u64, mutant: Mutant) -> Result<Passed, Failure> {
    let generator = Generator::new(seed);
    let mut simulation = Simulation::new(&generator.setup, mutant);
    generator.run(&mut simulation)
}

pub fn simulate(scenario: &scenario::Scenario, mutant: Mutant) -> Result<Passed, Failure> {
    replay(&mut Simulation::new(&scenario.setup, mutant), scenario)
}
