//! The predicted effect of a change, against the same generated scenario in a cluster that has the change.

use tandem_state::billing::money::Money;
use tandem_state::config::RateDeck;
use tandem_state::{CallDirection, Cause};
use tandem_switching::routing::impact::{AffectedCall, Effect, Fate, Impact};

use super::*;
use crate::calls::Generator;
use crate::seeds::{scaled, seeds};

const SEEDS: u64 = 600;

/// Takes the steps for as long as the devices can.
fn after_steps(mut simulation: Simulation, scenario: &Scenario) -> Simulation {
    for step in &scenario.steps {
        if simulation.begin(step).is_err() {
            break;
        }
        simulation.pass(STEP_MS);
    }
    simulation
}

/// Gives `compare` the prediction from one run, that run, and a run with the change. It returns whether the change has
/// affected a call.
fn with_and_without(
    edit: fn(&mut RateDeck),
    compare: fn(&Impact, &Simulation, &Simulation) -> Result<bool, String>,
) {
    let (mut wrong, mut affected) = (Vec::new(), 0);
    for seed in seeds(scaled(SEEDS)) {
        let Ok(passed) = crate::calls::simulate_seed(seed, Mutant::None) else { continue };
        let (scenario, start) =
            (passed.scenario, || Simulation::new(&Generator::new(seed).setup, Mutant::None));
        let change = start().edited_deck(edit);
        // Both logs get an entry, so that both runs make the same choices.
        let without = after_steps(start().after(start().edited_deck(|_| ())), &scenario);
        let with = after_steps(start().after(change.clone()), &scenario);
        match compare(&without.impact(&change), &without, &with) {
            Ok(is_affected) => affected += u64::from(is_affected),
            Err(what) => wrong.push(format!("# seed {seed}: {what}\n{scenario}")),
        }
    }
    assert_none(&wrong);
    assert!(50 * affected >= seeds(scaled(SEEDS)).count() as u64, "only {affected} scenarios were affected");
}

#[test]
fn the_predicted_change_in_revenue_is_what_the_calls_then_cost() {
    let raise = |deck: &mut RateDeck| {
        for rate in &mut deck.rates {
            (rate.per_minute, rate.connect) = (Money(rate.per_minute.0 * 3), Money(12_345));
        }
    };
    with_and_without(raise, |impact, without, with| {
        let predicted = impact.tenants.values().fold(Money(0), |sum, one| sum.plus(one.revenue_change));
        let actual = with.revenue().minus(without.revenue());
        let is_right = predicted == actual && impact.calls.iter().all(|one| one.effect == Effect::Repriced);
        if is_right { Ok(!actual.is_zero()) } else { Err(format!("revenue changes by {actual}: {impact:?}")) }
    });
}

/// Whether a dialled number, in any form, is this E.164 number.
fn is_to(number: &str, dialled: &str) -> bool {
    number.chars().rev().take(9).eq(dialled.chars().rev().take(9))
}

/// Later steps of the scenario depend on the refused call, so only the first refusal is compared.
#[test]
fn the_first_call_that_is_predicted_to_be_refused_is_then_refused() {
    let bar = |deck: &mut RateDeck| deck.rates.iter_mut().for_each(|rate| rate.barred = true);
    with_and_without(bar, |impact, _, with| {
        let refused = impact.calls.iter().filter(|one| one.effect == Effect::Refused);
        let first = refused.min_by_key(|one| one.call.start);
        let Some(AffectedCall { call: first, before, .. }) =
            first.filter(|one| one.call.direction == CallDirection::Outbound)
        else {
            return Ok(false);
        };
        let own = || with.ended_calls().iter().filter(|cdr| cdr.tenant == first.tenant);
        let is_refused = match before {
            // The call's own number is on-net, and its forward is refused.
            Fate::Outbound { number, trunk } if !trunk.is_empty() && !is_to(number, &first.dialled) => {
                with.has_refused(number)
            }
            _ => own().any(|cdr| cdr.cause == Cause::NoRate && cdr.from.number == first.from),
        };
        match is_refused {
            true => Ok(true),
            false => Err(format!("{first:?} is not refused")),
        }
    });
}
