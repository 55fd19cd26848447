//! The verdicts of the feature code `phone_test`, by model and firmware.
//!
//! The test is a built-in call flow whose step IDs carry the results so far. They therefore move with the call, and the
//! call's end stores them, however early it comes.

use tandem_encoding::Record;

use crate::calls::Call;
use crate::ids::{CallEpoch, CallId, ClusterTime, TenantId};
use crate::phones::PhoneModel;
use crate::tables::State;
use crate::trunks::test_runs::CheckResult;

/// A step ID is a stage, `/`, and a letter for each finished check.
pub const PHONE_TEST_FLOW: &str = "(phone test)";
/// The stages in which the call moves, and in which the user confirms its audio afterwards.
pub const MOVE_STAGES: [&str; 2] = ["move", "moved"];
/// The letters of a passed, a failed and a skipped check.
pub const RESULT_LETTERS: [char; 3] = ['p', 'f', 's'];
/// The most pairs of model and firmware for one tenant. The oldest verdict makes room.
const VERDICTS_MAX: usize = 200;

/// The tenant, the model and the firmware.
pub type VerdictKey = (TenantId, String, String);

/// The last test of one model with one firmware.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct PhoneVerdict {
    #[n(1)]
    pub at: ClusterTime,
    /// In the order of [`PhoneVerdict::CHECKS`].
    #[n(2)]
    pub results: Vec<CheckResult>,
    /// The number of tests, including this one.
    #[n(3)]
    pub tests: u32,
    /// How many of them had a failed check.
    #[n(4)]
    pub failures: u32,
}

impl PhoneVerdict {
    pub const CHECKS: [&str; 4] = ["dtmf", "echo", "hold", "move"];
}

/// The results of a call that ends in a phone test. `None` if no check was finished.
fn results_of(call: &Call) -> Option<Vec<CheckResult>> {
    let step = call.program.path.last().filter(|_| call.program.flow == PHONE_TEST_FLOW)?;
    results_at(&step.id, call.epoch > CallEpoch(1))
}

fn results_at(step: &str, has_moved: bool) -> Option<Vec<CheckResult>> {
    let (stage, letters) = step.split_once('/').filter(|(_, letters)| !letters.is_empty())?;
    let [passed, failed, _] = RESULT_LETTERS;
    let mut letters = letters.chars().chain(MOVE_STAGES.contains(&stage).then_some(failed));
    let results = PhoneVerdict::CHECKS.map(|check| match letters.next() {
        // No other node has taken the call.
        _ if check == "move" && !has_moved => CheckResult::Skipped,
        Some(letter) if letter == passed => CheckResult::Pass,
        Some(letter) if letter == failed => CheckResult::Fail,
        _ => CheckResult::Skipped,
    });
    Some(results.into())
}

/// Stores the verdict of a call that is about to end, if it is a phone's test.
pub(crate) fn note_end(state: &mut State, id: CallId, at: ClusterTime) {
    let Some((call, results)) =
        state.calls.active().get(&id).and_then(|call| Some((call, results_of(call)?)))
    else {
        return;
    };
    let mut legs = call.legs.iter().filter_map(|leg| state.calls.legs().get(leg));
    let Some(phone) = legs.find(|leg| leg.trunk.is_empty()) else { return };
    let (tenant, PhoneModel { name, firmware }) = (call.tenant, PhoneModel::of(&phone.user_agent));
    let row = state.registrations.verdicts.entry((tenant, name, firmware)).or_default();
    let failures = row.failures.saturating_add(results.contains(&CheckResult::Fail).into());
    *row = PhoneVerdict { at, results, tests: row.tests.saturating_add(1), failures };
    let own = || verdicts_of(state, tenant);
    let oldest = own().min_by_key(|(_, one)| one.at).filter(|_| own().count() > VERDICTS_MAX);
    if let Some(key) = oldest.map(|(key, _)| key.clone()) {
        state.registrations.verdicts.remove(&key);
    }
}

pub fn verdicts_of(state: &State, tenant: TenantId) -> impl Iterator<Item = (&VerdictKey, &PhoneVerdict)> {
    let rows = state.registrations.verdicts.range((tenant, String::new(), String::new())..);
    rows.take_while(move |((of, ..), _)| *of == tenant)
}

#[cfg(test)]
mod tests {
    use super::*;
    use CheckResult::{Fail, Pass, Skipped};

    #[test]
    fn the_step_at_which_a_test_ends_gives_its_results() {
        for (step, has_moved, results) in [
            ("keys/", false, None),
            ("done/f", false, Some([Fail, Skipped, Skipped, Skipped])),
            ("hold/pf", true, Some([Pass, Fail, Skipped, Skipped])),
            ("move/pps", true, Some([Pass, Pass, Skipped, Fail])),
            ("done/pppp", false, Some([Pass, Pass, Pass, Skipped])),
            ("done/pppp", true, Some([Pass; 4])),
        ] {
            assert_eq!(results_at(step, has_moved), results.map(Vec::from), "{step}");
        }
    }
}
