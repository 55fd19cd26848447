//! Shortens a scenario that fails.

use super::run::{Failure, Passed};
use super::scenario::Scenario;

/// Removes settings, steps and faults for as long as the same check fails.
pub fn shrink(mut failure: Failure, mut run: impl FnMut(&Scenario) -> Result<Passed, Failure>) -> Failure {
    let size = |scenario: &Scenario| {
        scenario.setup.0.len()
            + scenario.steps.len()
            + scenario.steps.iter().filter(|step| step.fault.is_some()).count()
    };
    loop {
        let before = size(&failure.scenario);
        for (cut, width) in [
            (Cut::Settings, 8),
            (Cut::Steps, 4),
            (Cut::Faults, 1),
            (Cut::Settings, 3),
            (Cut::Steps, 1),
            (Cut::Settings, 1),
        ] {
            let mut at = 0;
            while let Some(smaller) = cut.apply(&failure.scenario, at, width) {
                let shorter = (smaller != failure.scenario).then(|| run(&smaller).err()).flatten();
                let is_same = |other: &Failure| other.violation.check == failure.violation.check;
                match shorter
                    .filter(|other| is_same(other) && size(&other.scenario) < size(&failure.scenario))
                {
                    Some(shorter) => failure = shorter,
                    None => at += width,
                }
            }
        }
        if size(&failure.scenario) == before {
            return failure;
        }
    }
}

#[derive(Debug, Clone, Copy)]
enum Cut {
    Settings,
    Steps,
    Faults,
}

impl Cut {
    /// `None` if `at` is past the end.
    fn apply(self, scenario: &Scenario, at: usize, width: usize) -> Option<Scenario> {
        fn remove<T>(list: &mut Vec<T>, at: usize, width: usize) -> Option<()> {
            (at < list.len()).then(|| drop(list.drain(at..list.len().min(at + width))))
        }
        let mut smaller = scenario.clone();
        match self {
            Cut::Settings => remove(&mut smaller.setup.0, at, width)?,
            Cut::Steps => remove(&mut smaller.steps, at, width)?,
            Cut::Faults => smaller.steps.get_mut(at)?.fault = None,
        }
        Some(smaller)
    }
}
