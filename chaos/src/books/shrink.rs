//! Shortens a year that fails.

use super::run::{Failure, simulate};
use super::scenario::Scenario;
use super::shell::Mutant;

/// Removes steps, and the start at version 4, for as long as the same check fails.
pub fn shrink(mut failure: Failure, mutant: Mutant) -> Failure {
    let check = failure.violation.check;
    let fails =
        |scenario: &Scenario| simulate(scenario, mutant).err().filter(|other| other.violation.check == check);
    loop {
        let before = failure.scenario.clone();
        for width in [64, 16, 4, 2, 1] {
            let mut end = failure.scenario.steps.len();
            while end > 0 {
                let (mut smaller, start) = (failure.scenario.clone(), end.saturating_sub(width));
                smaller.steps.drain(start..end);
                failure = fails(&smaller).unwrap_or(failure);
                end = start.min(failure.scenario.steps.len());
            }
        }
        failure =
            fails(&Scenario { starts_at_version_4: false, ..failure.scenario.clone() }).unwrap_or(failure);
        if failure.scenario == before {
            return failure;
        }
    }
}
