//! Bounds what a plain call costs, so that a rise shows in the change that causes it. The simulation repeats exactly.
//! Its allocations include those of the simulated phones, and none of the actors, the sockets or Raft.

use tandem_state::tables::count_rows_visited;

use super::scenario::Scenario;
use super::system::System;
use super::{Mutant, Simulation};

/// Commits, their bytes in the Raft log, allocations, and the rows that scans visit.
fn cost_of(transcript: &str) -> [u64; 4] {
    let scenario: Scenario = transcript.parse().unwrap();
    let mut simulation = Simulation::new(&scenario.setup, Mutant::None).without_explain().without_jobs();
    let (before, mut rows) = (simulation.committed(), 0);
    let call = || {
        for step in &scenario.steps {
            simulation.begin(step).unwrap();
            simulation.pass(200);
        }
    };
    let allocations = allocation_counter::measure(|| rows = count_rows_visited(call)).count_total;
    assert_eq!((simulation.observe().calls_begun, simulation.remains().leftovers), (1, vec![]));
    [simulation.committed().0 - before.0, simulation.committed().1 - before.1, allocations, rows]
}

#[test]
fn a_plain_call_costs_no_more_than_its_budget() {
    // Each budget but that of the commits is a twentieth above the cost. Raise one only on purpose.
    let budgets = [
        ("dial 104 102\nanswer 102\nhangup 104", [4, 3_520, 1_430, 182]),
        ("dial 104 p1\nanswer p1\nhangup 104", [4, 4_050, 1_390, 176]),
    ];
    // A process builds its numbering tables at its first call.
    for (transcript, _) in budgets {
        cost_of(transcript);
    }
    let costs = budgets.map(|(transcript, _)| cost_of(transcript));
    for ((transcript, budget), cost) in budgets.into_iter().zip(costs) {
        assert!(cost.iter().zip(budget).all(|(cost, most)| *cost <= most), "{transcript}\n{costs:?}");
    }
}
