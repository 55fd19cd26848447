//! Writes audit records for actions that do not change the state.

use crate::apply::{ApplyStep, Publication};
use crate::bounds::{ACTION_MAX, check_non_blank_len};
use crate::outcome::{Outcome, Reply};

pub(crate) fn audit(step: &mut ApplyStep<'_>, action: &str) -> Outcome {
    check_non_blank_len("action", action, ACTION_MAX)?;
    step.effects.push(Publication::Audit(action.to_owned()));
    Ok(Reply::Done)
}

#[cfg(test)]
mod tests {
    use crate::archive::ArchivePayload;
    use crate::command::Command;
    use crate::fixture::*;
    use crate::*;

    #[test]
    fn an_action_is_audited_with_its_principal_and_an_overlong_one_is_refused() {
        let mut state = leased();
        let action = "hang up call 1".to_owned();
        let applied = run(&mut state, propose(1, 900, Command::Audit { action: action.clone() }));
        assert_eq!(applied.outcomes, [Ok(Reply::Done)]);
        let ArchivePayload::Audit(audit) = &applied.archive[0].record.payload else { panic!("{applied:?}") };
        assert_eq!((applied.archive.len(), &audit.action), (1, &action));
        assert_eq!(audit.principal, Principal::Node(NodeId(1)));
        let endless = run(&mut state, propose(1, 901, Command::Audit { action: "x".repeat(257) }));
        assert!(matches!(endless.outcomes[..], [Err(Refusal::Invalid { .. })]), "{endless:?}");
        assert!(endless.archive.is_empty());
    }
}
