//! Undoes a step that panics, without a copy of the machine for each step.
//!
//! A machine is deterministic, so an earlier copy of it and the steps since then reproduce its state.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

use tandem_switching::{Machine, Now};

/// A machine that runs its steps in place.
pub(super) struct Journaled<M: Machine> {
    machine: M,
    /// The machine before the first of `steps`.
    base: Option<Box<M>>,
    /// The time and the input of each completed step. A timeout has no input.
    steps: Vec<(Now, Option<M::Input>)>,
    poison: Option<Box<M::Input>>,
}

impl<M: Machine> Journaled<M> {
    pub(super) fn new(machine: M) -> Self {
        Journaled { machine, base: None, steps: Vec::new(), poison: None }
    }

    pub(super) fn machine(&self) -> &M {
        &self.machine
    }

    /// The outputs that the machine was created with. A step leaves none behind.
    pub(super) fn take_initial_outputs(&mut self) -> Vec<M::Output> {
        take_outputs(&mut self.machine)
    }

    /// Handles an input, or a timeout for `None`, and returns the outputs. One copy of the machine serves
    /// `steps_per_copy` steps. If the step panics, the machine is restored before the panic continues.
    pub(super) fn step(
        &mut self,
        now: Now,
        input: Option<M::Input>,
        steps_per_copy: usize,
    ) -> Vec<M::Output> {
        if self.base.is_none() {
            self.base = Some(Box::new(self.machine.clone()));
        }
        let recorded = input.clone();
        let outputs = match catch_unwind(AssertUnwindSafe(|| run(&mut self.machine, now, input))) {
            Ok(outputs) => outputs,
            Err(panic) => {
                self.poison = recorded.map(Box::new);
                self.restore();
                resume_unwind(panic)
            }
        };
        if self.steps.len() + 1 < steps_per_copy {
            self.steps.push((now, recorded));
        } else {
            self.base = None;
            self.steps.clear();
        }
        outputs
    }

    /// The input whose step panicked.
    pub(super) fn take_poison(&mut self) -> Option<M::Input> {
        self.poison.take().map(|input| *input)
    }

    /// Repeats the completed steps on the copy. Their outputs have been executed already.
    fn restore(&mut self) {
        let Some(base) = self.base.take() else { return };
        self.machine = *base;
        for (now, input) in self.steps.drain(..) {
            run(&mut self.machine, now, input);
        }
    }
}

fn run<M: Machine>(machine: &mut M, now: Now, input: Option<M::Input>) -> Vec<M::Output> {
    match input {
        Some(input) => machine.handle_input(now, input),
        None => machine.handle_timeout(now),
    }
    take_outputs(machine)
}

fn take_outputs<M: Machine>(machine: &mut M) -> Vec<M::Output> {
    std::iter::from_fn(|| machine.poll_output()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const POISON: u64 = 99;

    /// Records and echoes each input, and the time of each timeout. It panics after it has recorded the poison.
    #[derive(Clone, Default)]
    struct Echo {
        seen: Vec<u64>,
        outputs: Vec<u64>,
    }

    impl Machine for Echo {
        type Input = u64;
        type Output = u64;

        fn handle_input(&mut self, _: Now, input: u64) {
            self.seen.push(input);
            self.outputs.push(input);
            assert_ne!(input, POISON);
        }

        fn poll_output(&mut self) -> Option<u64> {
            self.outputs.pop()
        }

        fn poll_timeout(&self) -> Option<u64> {
            None
        }

        fn handle_timeout(&mut self, now: Now) {
            self.handle_input(now, now.steady_ms);
        }

        fn is_finished(&self) -> bool {
            false
        }
    }

    #[test]
    fn a_panic_undoes_only_its_own_step_and_repeats_no_output() {
        for (steps_per_copy, count) in [(1, 0), (1, 3), (4, 3), (4, 4), (4, 6)] {
            let mut echo = Journaled::new(Echo { seen: Vec::new(), outputs: vec![7] });
            assert_eq!(echo.take_initial_outputs(), [7]);
            let mut expected = Vec::new();
            for _ in 0..2 {
                for number in 0..count {
                    let now = Now { steady_ms: number, ..Now::default() };
                    assert_eq!(echo.step(now, (number != 1).then_some(number), steps_per_copy), [number]);
                    assert!(echo.steps.len() < steps_per_copy);
                    expected.push(number);
                }
                let poisoned = AssertUnwindSafe(|| echo.step(Now::default(), Some(POISON), steps_per_copy));
                assert!(catch_unwind(poisoned).is_err());
                assert_eq!(echo.machine().seen, expected);
                assert_eq!((echo.take_poison(), echo.take_poison()), (Some(POISON), None));
            }
        }
    }
}
