//! An acknowledged proposal is applied exactly once. It is in the log, its node received the outcome of its first copy,
//! and every later copy had the same outcome or no effect.

use tandem_state::{Command, EventKind, Outcome, Refusal};

use super::CheckResult;
use crate::world::history::{History, request};

pub(super) fn applied_once(history: &History) -> CheckResult {
    let first = history.first_outcomes();
    for (request, acknowledged_outcome) in &history.acknowledged {
        let found = first.get(request).ok_or_else(|| format!("{request:?} is not in the log"))?;
        let (_, proposal, outcome) = found;
        // Renewals use compare-and-set, so a duplicate is refused.
        if !is_same(outcome, acknowledged_outcome) && !proposal.command.is_lease_command() {
            return Err(format!(
                "{request:?} had the outcome {outcome:?} but was answered {acknowledged_outcome:?}"
            ));
        }
    }
    for (position, proposal, outcome) in history.outcomes() {
        let (at, _, before) = first.get(&request(proposal)).ok_or("a proposal has no first copy")?;
        if *at < position && !proposal.command.is_lease_command() && !is_valid_duplicate(before, outcome) {
            let request = request(proposal);
            return Err(format!("{request:?} gave {before:?} at {at} but {outcome:?} at {position}"));
        }
    }
    let made = |(_, proposal, outcome): &(u64, &_, &Outcome)| is_new_call(proposal) && outcome.is_ok();
    let made = first.values().filter(|first| made(first)).count();
    let acknowledged_outcome =
        history.events().filter(|event| matches!(event.kind, EventKind::CallCreated(_))).count();
    if made == acknowledged_outcome {
        Ok(())
    } else {
        Err(format!("{made} calls were created, with {acknowledged_outcome} events"))
    }
}

/// The state keeps no text of a refusal, so a duplicate may lack it.
fn is_same(one: &Outcome, other: &Outcome) -> bool {
    one.as_ref().map_err(Refusal::without_text) == other.as_ref().map_err(Refusal::without_text)
}

fn is_valid_duplicate(before: &Outcome, again: &Outcome) -> bool {
    is_same(before, again) || matches!(again, Err(Refusal::OutcomeForgotten | Refusal::StaleIncarnation))
}

fn is_new_call(proposal: &tandem_state::Proposal) -> bool {
    matches!(proposal.command, Command::CreateCall { .. })
}
