//! Queues with many callers and agents, from a seed: callers come, hang up, are answered or not; agents talk, rest, pause and call somebody
//! themselves; some callers hang up and are called when it is their turn. What must hold: callers are offered in the order in which they came,
//! nobody is offered two of them, nobody who has no time is offered any, and the figures are what the events add up to.

mod observer;
mod people;
mod records;

use self::observer::Caller;
use self::people::People;

/// How large a run is.
#[derive(Debug, Clone, Copy)]
pub struct Options {
    /// Extensions, each of which serves some of the queues.
    pub agents: u32,
    /// Queues.
    pub queues: u32,
    /// Things that happen.
    pub steps: u32,
    /// Of a hundred of them, how many are callers who come.
    pub callers_percent: u64,
    /// How long agents rest after a call.
    pub wrap_up_s: u64,
}

impl Default for Options {
    fn default() -> Self {
        Options { agents: 12, queues: 4, steps: 3_000, callers_percent: 30, wrap_up_s: 10 }
    }
}

/// How a run went.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Report {
    /// Callers.
    pub joined: u32,
    /// Of them, those who were answered.
    pub answered: u32,
    /// Offers.
    pub offers: u32,
    /// The most who waited at once.
    pub most: usize,
    /// Those who were called for it, and came back to their places.
    pub returned: u32,
}

/// Many wait in one queue, all of whose agents talk.
pub struct Crowd(People);

impl Crowd {
    /// So many of both.
    pub fn new(waiting: u32, agents: u32) -> Result<Crowd, String> {
        let options = Options { agents, queues: 1, steps: 0, callers_percent: 0, wrap_up_s: 0 };
        let mut people = People::new(1, options);
        people.open()?;
        for _ in 0..agents {
            people.comes()?;
        }
        let mut crowd = Crowd(people);
        crowd.all_answer()?;
        for _ in 0..waiting {
            crowd.0.comes()?;
        }
        Ok(crowd)
    }

    fn all_answer(&mut self) -> Result<(), String> {
        while self.0.some_caller(|one| matches!(one, Caller::Offered(_))).is_some() {
            self.0.is_rung()?;
        }
        Ok(())
    }

    /// Somebody who is answered hangs up, so that his agent is offered the next caller.
    pub fn one_hangs_up(&mut self) -> Result<(), String> {
        match self.0.some_caller(|one| matches!(one, Caller::Answered(_))) {
            Some((id, ..)) => self.0.hangs_up(id),
            None => Err("nobody talks".to_owned()),
        }
    }

    /// Callers who wait, and offers that were made.
    pub fn counts(&self) -> (usize, u32) {
        (self.0.witness.waiting(), self.0.witness.report.offers)
    }
}

/// Runs one seed; gives what did not hold.
pub fn run(seed: u64, options: Options) -> Result<Report, String> {
    let mut people = People::new(seed, options);
    people.open()?;
    for _ in 0..options.steps {
        people.step()?;
    }
    people.witness.check_figures(&people.state)?;
    Ok(people.witness.report)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::seeds::seeds;

    #[test]
    fn callers_are_served_in_order_and_nobody_is_offered_two() {
        let mut all = Report::default();
        for seed in seeds(60) {
            let report = run(seed, Options::default()).unwrap_or_else(|what| panic!("SEED={seed}: {what}"));
            (all.joined, all.answered) = (all.joined + report.joined, all.answered + report.answered);
            (all.offers, all.most) = (all.offers + report.offers, all.most.max(report.most));
            all.returned += report.returned;
        }
        println!("queues: {all:?}");
        assert!(all.answered > 100 && all.offers > all.answered && all.returned > 100, "{all:?}");
    }

    #[test]
    fn thousands_wait_for_hundreds() {
        let options = Options { agents: 300, queues: 6, steps: 6_000, callers_percent: 85, wrap_up_s: 10 };
        for seed in seeds(1) {
            let report = run(seed, options).unwrap_or_else(|what| panic!("SEED={seed}: {what}"));
            println!("queues: {report:?}");
            assert!(report.most > 1_000, "{report:?}");
        }
    }
}
