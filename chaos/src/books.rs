//! Generates a provider's year, and checks its ledger and invoices against a model of what an accountant expects.
//!
//! | Module | Job |
//! |---|---|
//! | [`scenario`] | The steps of a year, and their transcript |
//! | [`generate()`] | Makes a year from a seed |
//! | `settings` | The prices and terms that the steps have set |
//! | `shell` | Turns steps into commands for the production `state` and `billing` code |
//! | `shell::rules` | The rules that need no model |
//! | `facts` | The shell's reports, in plain numbers |
//! | `model` | The expected charges, fees and taxes, and their comparison with the actual ones |
//!
//! Only the shell knows Tandem's code.

mod coverage;
mod facts;
mod generate;
mod model;
mod run;
pub mod scenario;
mod settings;
mod shell;
mod shrink;
#[cfg(test)]
mod tests;

pub use coverage::Coverage;
pub use generate::generate;
pub use model::Violation;
pub use run::{Failure, simulate, simulate_round_trip, trace};
pub use shell::Mutant;
pub use shrink::shrink;
