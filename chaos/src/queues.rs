//! Simulates call queues with many callers and agents, from a seed. Callers join, hang up, request a callback, and are
//! answered or missed. Agents talk, are in wrap-up, pause, and make calls of their own.
//!
//! The invariants: calls are offered in arrival order, no agent is offered two calls at once, no unavailable agent is
//! offered a call, and the statistics match the events.

mod observer;
mod people;
mod records;

use self::observer::Caller;
use self::people::QueueSimulation;

/// The size of a run.
#[derive(Debug, Clone, Copy)]
pub struct Options {
    /// The number of agents. Each is a member of some of the queues.
    pub agents: u32,
    /// The number of queues.
    pub queues: u32,
    /// The number of simulation steps.
    pub steps: u32,
    /// The percentage of steps in which a caller arrives.
    pub callers_percent: u64,
    /// The agents' wrap-up time.
    pub wrap_up_s: u64,
}

impl Default for Options {
    fn default() -> Self {
        Options { agents: 12, queues: 4, steps: 3_000, callers_percent: 30, wrap_up_s: 10 }
    }
}

/// Statistics of a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Report {
    /// Callers who joined a queue.
    pub joined: u32,
    /// Callers who were answered.
    pub answered: u32,
    /// Offers to agents.
    pub offers: u32,
    /// The peak number of waiting callers.
    pub peak_waiting: usize,
    /// Callers who were called back and resumed their position.
    pub returned: u32,
}

/// A benchmark fixture: one queue with many waiting callers, whose agents are all busy.
pub struct FullQueue(QueueSimulation);

impl FullQueue {
    /// Creates a queue with these numbers of waiting callers and agents.
    pub fn new(waiting: u32, agents: u32) -> Result<FullQueue, String> {
        let options = Options { agents, queues: 1, steps: 0, callers_percent: 0, wrap_up_s: 0 };
        let mut simulation = QueueSimulation::new(1, options);
        simulation.set_up()?;
        for _ in 0..agents {
            simulation.caller_arrives()?;
        }
        let mut queue = FullQueue(simulation);
        queue.all_answer()?;
        for _ in 0..waiting {
            queue.0.caller_arrives()?;
        }
        Ok(queue)
    }

    fn all_answer(&mut self) -> Result<(), String> {
        while self.0.random_caller(|one| matches!(one, Caller::Offered(_))).is_some() {
            self.0.resolve_offer()?;
        }
        Ok(())
    }

    /// Ends one answered call, so that its agent is offered the next caller.
    pub fn one_hangs_up(&mut self) -> Result<(), String> {
        match self.0.random_caller(|one| matches!(one, Caller::Answered(_))) {
            Some((id, ..)) => self.0.hang_up(id),
            None => Err("no call is answered".to_owned()),
        }
    }

    /// The numbers of waiting callers and of offers made.
    pub fn counts(&self) -> (usize, u32) {
        (self.0.observer.waiting(), self.0.observer.report.offers)
    }
}

/// Runs one seed. An error describes the violation.
pub fn run(seed: u64, options: Options) -> Result<Report, String> {
    let mut simulation = QueueSimulation::new(seed, options);
    simulation.set_up()?;
    for _ in 0..options.steps {
        simulation.step()?;
    }
    simulation.observer.check_stats(&simulation.state)?;
    Ok(simulation.observer.report)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::seeds::{scaled, seeds};

    #[test]
    fn callers_are_served_in_order_and_no_agent_is_offered_two() {
        let mut all = Report::default();
        for seed in seeds(scaled(60)) {
            let report = run(seed, Options::default()).unwrap_or_else(|what| panic!("SEED={seed}: {what}"));
            (all.joined, all.answered) = (all.joined + report.joined, all.answered + report.answered);
            (all.offers, all.peak_waiting) =
                (all.offers + report.offers, all.peak_waiting.max(report.peak_waiting));
            all.returned += report.returned;
        }
        println!("queues: {all:?}");
        assert!(
            all.answered > scaled(100) && all.offers > all.answered && all.returned > scaled(100),
            "{all:?}"
        );
    }

    #[test]
    fn the_invariants_hold_with_thousands_of_callers_and_hundreds_of_agents() {
        let options = Options { agents: 300, queues: 6, steps: 6_000, callers_percent: 85, wrap_up_s: 10 };
        for seed in seeds(1) {
            let report = run(seed, options).unwrap_or_else(|what| panic!("SEED={seed}: {what}"));
            println!("queues: {report:?}");
            assert!(report.peak_waiting > 1_000, "{report:?}");
        }
    }
}
